//! The entries of the log view's close-ups: a record, a batch, a run of like offsets, a marker or a
//! gap that compaction left. Each is found by its offset, so a close-up reads only what it shows.

use std::ops::Range;

use ratatui::style::{Modifier, Style};

use super::log::{Log, length, overlap};
use crate::insight::observation::events::message;
use crate::insight::observation::ledger::sites::SiteKind;
use crate::kafka::transaction::{ProducerIdAndEpoch, TransactionResult};
use crate::sim::ids::{PartitionIndex, ProducerIndex};
use crate::sim::log::transactions::lane::RunKind;
use crate::sim::log::transactions::producer_states::Fate;
use crate::sim::simulation::files::StoredRecord;
use crate::text::number;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

const KEY_CELLS_MAX: u16 = 16;

/// The most that one entry stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Grain {
    Record,
    Batch,
    /// Adjacent records of one transaction, or of none.
    Run,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Content {
    /// Records, with the producer and ordinal of the first if they are consecutive ones of a batch.
    Records(Option<(ProducerIndex, u64)>),
    /// Offsets whose records compaction removed.
    Gap,
    /// Offsets outside the log.
    Nothing,
}

pub(super) struct Entry {
    pub(super) offsets: Range<u64>,
    grain: Grain,
    pub(super) content: Content,
    pub(super) run: RunKind,
    /// The producer id and epoch in its batch header, if it has them and they are kept.
    pub(super) stamp: Option<ProducerIdAndEpoch>,
    pub(super) text: String,
    pub(super) style: Style,
}

impl Entry {
    /// The entry that has `offset`.
    pub(super) fn at(log: &Log<'_>, grain: Grain, offset: u64) -> Self {
        let start = log.view.log_start_offset;
        let end = log.view.log_end_offset;
        let mut entry = Self {
            offsets: if offset < start {
                0..start
            } else {
                end..u64::MAX
            },
            grain,
            content: Content::Nothing,
            run: RunKind::Plain,
            stamp: None,
            text: String::new(),
            style: log.scene.theme().styles.text.plain,
        };
        if !(start..end).contains(&offset) {
            let bounds = log.bounds();
            entry.offsets =
                entry.offsets.start.max(bounds.start)..entry.offsets.end.min(bounds.end);
            return entry;
        }
        let run = log.partition.run_at(offset);
        entry.offsets = run.offset..run.end_offset();
        entry.run = run.what;
        if offset < log.cleaned_end() {
            entry.read_cleaned(log, offset);
        } else {
            entry.read_batch(log, offset);
        }
        if let RunKind::Records(stamp, _) | RunKind::Marker(stamp, _) = entry.run {
            entry.stamp = Some(stamp);
        }
        (entry.text, entry.style) = entry.appearance(log);
        entry
    }

    fn read_cleaned(&mut self, log: &Log<'_>, offset: u64) {
        let clean = log.partition.clean_records();
        let (before, after) = clean.split_at(clean.partition_point(|kept| kept.offset < offset));
        match after.first() {
            Some(kept) if kept.offset == offset => {
                self.offsets = offset..offset + 1;
                self.content = Content::Records(Some((kept.producer, kept.ordinal)));
            }
            next => {
                let start = before
                    .last()
                    .map_or(log.view.log_start_offset, |kept| kept.offset + 1);
                self.offsets = start..next.map_or(log.cleaned_end(), |kept| kept.offset);
                self.content = Content::Gap;
                self.run = RunKind::Plain;
            }
        }
    }

    fn read_batch(&mut self, log: &Log<'_>, offset: u64) {
        self.content = Content::Records(None);
        self.offsets.start = self.offsets.start.max(log.cleaned_end());
        let batch = log.partition.batches_from(offset).next();
        let Some(batch) = batch.filter(|batch| batch.base_offset <= offset) else {
            if self.grain != Grain::Run {
                self.offsets.end = self.offsets.end.min(log.partition.oldest_remembered());
            }
            return;
        };
        self.offsets = match self.grain {
            Grain::Record => offset..offset + 1,
            Grain::Batch => batch.base_offset.max(log.view.log_start_offset)..batch.end_offset(),
            Grain::Run => self.offsets.clone(),
        };
        let is_within =
            batch.base_offset <= self.offsets.start && self.offsets.end <= batch.end_offset();
        if is_within && batch.producer != ProducerIndex::NOBODY {
            let ordinal = batch.first_ordinal + (self.offsets.start - batch.base_offset);
            self.content = Content::Records(Some((batch.producer, ordinal)));
            let stamp = (batch.stamp.producer_id, batch.stamp.epoch);
            self.stamp = (stamp.0 >= 0).then_some(stamp);
        }
    }

    fn appearance(&self, log: &Log<'_>) -> (String, Style) {
        let theme = log.scene.theme();
        let styles = theme.styles;
        let count = length(&self.offsets);
        if let RunKind::Marker(_, result) = self.run {
            let tone = match result {
                TransactionResult::Commit => styles.tone.good,
                TransactionResult::Abort => styles.tone.warn,
            };
            return (
                result.name().to_owned(),
                tone.add_modifier(Modifier::REVERSED),
            );
        }
        let text = match (self.record(log), self.identity()) {
            _ if self.content == Content::Gap => {
                return (theme.glyphs.free.repeat(3), styles.text.dim);
            }
            (
                Some(StoredRecord {
                    key: Some(key),
                    value_bytes,
                    ..
                }),
                _,
            ) => {
                let key = text::visible_bytes(key);
                let key = text::fit(&key, KEY_CELLS_MAX, theme.glyphs.ellipsis);
                let is_tombstone = value_bytes.is_none() && log.partition.is_compacted();
                format!("{key}{}", if is_tombstone { "=null" } else { "" })
            }
            (_, Some((_, first))) if self.is_numbered(log) && count == 1 => format!("#{first}"),
            (_, Some((_, first))) if self.is_numbered(log) => {
                format!("#{first}-{}", first + count - 1)
            }
            _ if log.partition.is_compacted() => {
                format!("{} uncompacted", number::count(count))
            }
            _ => message::count(count, "record"),
        };
        let site = log
            .sites
            .iter()
            .find(|site| overlap(&site.offsets, &self.offsets));
        let style = match (site, self.run) {
            (Some(site), _) if self.identity().is_some() => site_style(theme, site.kind),
            (_, RunKind::Records(_, fate)) => fate_style(theme, fate),
            _ if self.newer_in(log).is_some() => styles.tone.warn,
            _ => styles.text.strong,
        };
        (text, style)
    }

    /// Whether its records are named by their ordinals, for lack of a key.
    pub(super) fn is_numbered(&self, log: &Log<'_>) -> bool {
        self.grain != Grain::Run
            && self.identity().is_some()
            && self.record(log).is_none_or(|record| record.key.is_none())
    }

    /// The producer and ordinal of its first record.
    pub(super) const fn identity(&self) -> Option<(ProducerIndex, u64)> {
        match self.content {
            Content::Records(identity) => identity,
            Content::Gap | Content::Nothing => None,
        }
    }

    /// Its key and value, if it is a single record of a topic that tracks them.
    pub(super) fn record<'a>(&self, log: &Log<'a>) -> Option<StoredRecord<'a>> {
        let identity = self.identity().filter(|_| length(&self.offsets) == 1)?;
        log.simulation().noted_record(log.view.index, identity)
    }

    /// If this record is an outdated value that compaction keeps, the partition with a newer one.
    pub(super) fn newer_in(&self, log: &Log<'_>) -> Option<PartitionIndex> {
        let record = self.record(log)?;
        let mut stale = log.simulation().stale_values(log.view.topic, record.key?);
        let (_, newer) = stale.find(|(span, _)| {
            span.partition == log.view.index && span.last_offset == self.offsets.start
        })?;
        Some(newer)
    }
}

pub(super) const fn site_style(theme: &Theme, kind: SiteKind) -> Style {
    match kind {
        SiteKind::Duplicate(_) | SiteKind::Reordered => theme.styles.tone.bad,
        SiteKind::Unacknowledged => theme.styles.tone.warn,
        SiteKind::Deduplicated => theme.styles.tone.good,
    }
}

pub(super) const fn fate_style(theme: &Theme, fate: Fate) -> Style {
    match fate {
        Fate::Open => theme.styles.text.accent,
        Fate::Committed => theme.styles.tone.good,
        Fate::Aborted => theme.styles.tone.warn,
    }
}
