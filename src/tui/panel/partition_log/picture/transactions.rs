//! The log view's rows about writers: who produced each entry, and how its transaction ended.

use super::{Need, Picture};
use crate::insight::observation::names;
use crate::sim::log::transactions::lane::RunKind;
use crate::sim::log::transactions::producer_states::Fate;
use crate::tui::panel::partition_log::entry::{Content, fate_style};
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

/// The most runs of offsets that are read for one cell.
const RUNS_PER_CELL_MAX: usize = 8;

impl Picture<'_> {
    /// The sequence number of each entry's first record, by which a broker checks a retry.
    pub(super) fn sequences(&mut self) {
        if !self.is_retried() || !self.is_close_up() {
            return;
        }

        let strip = self.words(|entry| {
            entry.identity()?;
            let batch = self
                .log
                .partition
                .batches_from(entry.offsets.start)
                .next()?;
            let position = entry.offsets.start.checked_sub(batch.base_offset)?;
            let text = match u64::try_from(batch.stamp.base_sequence) {
                Ok(base) if entry.stamp.is_some() => (base + position).to_string(),
                _ => self.theme.glyphs.none.to_owned(),
            };
            Some((text, self.theme.styles.text.plain))
        });
        self.push(Need::Evidence, "sequence number", strip);
    }

    /// Who wrote the entries, if several producers did or the log has transactions.
    pub(super) fn producers(&mut self) {
        let config = self.log.scene.config();
        let dim = self.theme.styles.text.dim;
        let writers = self.entries().filter_map(|entry| Some(entry.identity()?.0));
        let writers: Vec<_> = writers.collect();
        if writers.iter().any(|writer| *writer != writers[0]) {
            let strip = self.words(|entry| {
                let name = names::producer(config, entry.identity()?.0);
                Some((text::visible(name).into_owned(), dim))
            });
            self.push(Need::Context, "producer", strip);
        }
        let stamps: Vec<_> = self.entries().filter_map(|entry| entry.stamp).collect();
        let is_mixed = stamps.iter().any(|stamp| *stamp != stamps[0]);
        if is_mixed || self.entries().any(|entry| entry.run != RunKind::Plain) {
            let strip = self.words(|entry| {
                entry
                    .stamp
                    .map(|(id, epoch)| (format!("{id}/{epoch}"), dim))
            });
            self.push(Need::Context, "producer id/epoch", strip);
        }
    }

    /// On an axis to scale: each cell of the log, with the outcome of its transactions that most
    /// needs attention.
    fn fates(&self) -> impl Iterator<Item = (u16, Option<Fate>)> {
        let partition = self.log.partition;
        let view = &self.log.view;
        let columns = self.axis.columns();
        let columns = columns.filter(|(_, offsets)| {
            (view.log_start_offset..view.log_end_offset).contains(&offsets.start)
        });
        columns.map(move |(x, offsets)| {
            let runs = std::iter::successors(Some(partition.run_at(offsets.start)), |run| {
                (run.end_offset() < offsets.end.min(view.log_end_offset))
                    .then(|| partition.run_at(run.end_offset()))
            });
            let fates = runs
                .take(RUNS_PER_CELL_MAX)
                .filter_map(|run| match run.what {
                    RunKind::Records(_, fate) => Some(fate),
                    RunKind::Plain | RunKind::Marker(..) => None,
                });
            (x, fates.max_by_key(|fate| *fate != Fate::Committed))
        })
    }

    pub(super) fn outcomes(&mut self) {
        let theme = self.theme;
        let log = self.log;
        if !log.partition.has_transactions() {
            return;
        }
        let mut strip = self.words(|entry| {
            let (word, style) = match (entry.run, entry.content) {
                (RunKind::Records(_, fate), _) => (outcome(theme, fate).0, fate_style(theme, fate)),
                (RunKind::Marker(..), _) => ("marker", theme.styles.text.dim),
                (RunKind::Plain, Content::Records(_)) => ("none", theme.styles.text.dim),
                (RunKind::Plain, _) => return None,
            };
            Some((word.to_owned(), style))
        });
        if !self.is_close_up() {
            for (x, fate) in self.fates() {
                if let Some(fate) = fate {
                    strip.fill(x..x + 1, outcome(theme, fate).1, fate_style(theme, fate));
                }
            }
        }
        self.push(Need::Evidence, "transaction", strip);
    }
}

/// The word and the glyph for the records of a transaction.
pub(super) const fn outcome(theme: &Theme, fate: Fate) -> (&'static str, &'static str) {
    match fate {
        Fate::Open => ("open", theme.glyphs.pending),
        Fate::Committed => ("committed", theme.glyphs.bar),
        Fate::Aborted => ("aborted", "A"),
    }
}
