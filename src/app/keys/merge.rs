//! Merges the equal keys of `kdrill keys` in bounded memory.
//!
//! Keys are collected in a block, and reach the output in the order of their first lines. If the
//! input needs more than one block, the record counts stay exact, but a key gets a row in each
//! block that has it, and the numbers of keys come from a [`Sample`].

use std::io;

use super::block::{Block, Keys, hash};
use super::place::Placed;
use super::rows::Rows;
use super::sample::Sample;
use super::tally::Tally;

/// The lines that are looked up together.
const BATCH_LINES: usize = 32;

pub(super) struct Merger<'a> {
    rows: &'a mut Rows,
    tally: Tally,
    batch: Keys,
    block: Block,
    /// `None` while the first block has room.
    sample: Option<Sample>,
}

impl<'a> Merger<'a> {
    pub(super) fn new(rows: &'a mut Rows, tally: Tally) -> Self {
        Self {
            rows,
            tally,
            batch: Keys::default(),
            block: Block::new(),
            sample: None,
        }
    }

    pub(super) fn is_unread(&self) -> bool {
        self.rows.is_unread()
    }

    pub(super) fn add(&mut self, placed: &Placed<'_>) -> io::Result<()> {
        self.batch.push(placed, hash(placed.key));
        if self.batch.len() < BATCH_LINES {
            return Ok(());
        }
        self.end_batch()
    }

    fn end_batch(&mut self) -> io::Result<()> {
        let mut batch = std::mem::take(&mut self.batch);
        self.block.prefetch(&batch);
        for (placed, hash) in batch.iter() {
            if self.block.merge(&placed, hash) {
                self.tally.repeats += 1;
                continue;
            }
            if self.block.is_full() {
                self.sample.get_or_insert_default();
                self.end_block()?;
            }
            self.block.insert(&placed, hash);
        }

        batch.clear();
        self.batch = batch;
        Ok(())
    }

    fn end_block(&mut self) -> io::Result<()> {
        for (placed, _) in self.block.keys.iter() {
            self.rows.take(&placed, &mut self.tally)?;
        }
        if let Some(sample) = &mut self.sample {
            sample.add_block(&self.block.keys);
        }
        self.block.clear();
        Ok(())
    }

    pub(super) fn finish(mut self) -> io::Result<Tally> {
        self.end_batch()?;
        self.end_block()?;
        if let Some(sample) = self.sample {
            sample.correct(&mut self.tally);
        }
        Ok(self.tally)
    }
}
