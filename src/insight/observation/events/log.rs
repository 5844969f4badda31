//! The event log: a run's most recent events, and the markers for the dashboard's time axis.
//!
//! Invariants:
//! - At most `ENTRIES_MAX` entries and `MARKERS_MAX` markers are kept. Dropped ones are
//!   counted.
//! - A fact that repeats the previous entry (same kind, producer and exception) increments its
//!   count, so a flood of refusals does not evict the log. Likewise for a recent marker, unless
//!   more than `MARK_PAUSE` has passed since its last repeat.

mod bursts;

use std::collections::VecDeque;

use crate::sim::config::host::ClientIndex;
use crate::sim::fact::{BrokerState, Exception, Fact, MemberLoss, Precedence, Stamped};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};

use super::kind::{FactKind, Severity, severity};

pub(crate) use bursts::Burst;

/// The maximum number of log entries.
pub(crate) const ENTRIES_MAX: usize = 4_096;
/// The maximum number of markers on the time axis.
pub(crate) const MARKERS_MAX: usize = 1_024;

/// Repeats that are at most this far apart share one marker.
pub(crate) const MARK_PAUSE: SimSpan = SimSpan::from_seconds(30);
/// How many of the latest markers are searched for a repeat.
const MARKS_SEARCHED: usize = 8;

/// One log entry: a fact and its immediate repeats.
#[derive(Clone, Debug, PartialEq)]
pub struct Entry {
    /// The first fact of the entry.
    pub first: Stamped,
    /// The number of facts, at least 1.
    pub count: u64,
    /// The time of the last fact.
    pub last_at: SimTime,
}

/// A notable event, marked on the time axis.
#[derive(Clone, Debug, PartialEq)]
pub struct Marker {
    /// The time of the first occurrence.
    pub at: SimTime,
    /// The first fact.
    pub fact: Fact,
    /// The number of facts, at least 1.
    pub count: u64,
    /// The time of the last occurrence.
    pub last_at: SimTime,
}

/// A fact and its repeats, as a list of events shows it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Row<'a> {
    pub(crate) at: SimTime,
    pub(crate) count: u64,
    pub(crate) fact: &'a Fact,
}

impl Row<'_> {
    /// The engine's order, for rows from the log's separately folded lists.
    pub(crate) const fn order(&self) -> (SimTime, Precedence) {
        (self.at, self.fact.precedence())
    }
}

/// The latest facts of a run.
#[derive(Clone, Debug, Default)]
pub struct EventLog {
    entries: VecDeque<Entry>,
    bursts: VecDeque<Burst>,
    markers: Vec<Marker>,
    /// The facts that are [`Fact::is_aside`]. They explain the others, and a report lists them from
    /// the start of the run, so a flood of other facts must not evict them. In `entries`, one would
    /// also split a series of repeats.
    asides: VecDeque<(SimTime, Fact)>,
    asides_seen: usize,
    seen: u64,
}

impl EventLog {
    /// Appends a fact. Facts must arrive in order.
    pub fn push(&mut self, stamped: &Stamped) {
        if stamped.fact.is_aside() {
            return self.push_aside(stamped);
        }
        self.seen += 1;
        self.mark(stamped);
        bursts::push(&mut self.bursts, stamped);
        if let Some(last) = self.entries.back_mut()
            && repeats(&last.first.fact, &stamped.fact)
        {
            last.count += 1;
            last.last_at = stamped.at;
            return;
        }
        if self.entries.len() == ENTRIES_MAX {
            self.entries.pop_front();
        }
        self.entries.push_back(Entry {
            first: stamped.clone(),
            count: 1,
            last_at: stamped.at,
        });
    }

    fn push_aside(&mut self, stamped: &Stamped) {
        if self.asides.len() == ENTRIES_MAX {
            self.asides.pop_front();
        }
        self.asides.push_back((stamped.at, stamped.fact.clone()));
        self.asides_seen += 1;
    }

    pub(crate) fn asides_seen(&self) -> usize {
        self.asides_seen
    }

    /// The retained asides after the run's first `skipped`, oldest first.
    pub(crate) fn asides(&self, skipped: usize) -> impl DoubleEndedIterator<Item = Row<'_>> {
        let dropped = self.asides_seen - self.asides.len();
        let retained = self.asides.iter().skip(skipped.saturating_sub(dropped));
        retained.map(|(at, fact)| Row {
            at: *at,
            count: 1,
            fact,
        })
    }

    /// Entries and asides, merged lazily.
    pub(crate) fn rows_newest_first(&self) -> impl Iterator<Item = Row<'_>> {
        let facts = self.entries().map(|entry| Row {
            at: entry.first.at,
            count: entry.count,
            fact: &entry.first.fact,
        });
        let mut facts = facts.rev().peekable();
        let mut asides = self.asides(0).rev().peekable();
        std::iter::from_fn(move || {
            asides
                .next_if(|row| facts.peek().is_none_or(|fact| fact.order() < row.order()))
                .or_else(|| facts.next())
        })
    }

    /// The facts with repeats folded, oldest first.
    pub(crate) fn bursts(&self) -> impl DoubleEndedIterator<Item = &Burst> {
        self.bursts.iter()
    }

    /// The retained entries, oldest first.
    pub fn entries(&self) -> impl DoubleEndedIterator<Item = &Entry> + ExactSizeIterator {
        self.entries.iter()
    }

    /// The markers, oldest first.
    pub fn markers(&self) -> &[Marker] {
        &self.markers
    }

    /// The number of facts so far, retained or not.
    pub fn seen(&self) -> u64 {
        self.seen
    }

    fn mark(&mut self, stamped: &Stamped) {
        if !needs_mark(&stamped.fact) {
            return;
        }
        let latest = self.markers.iter_mut().rev().take(MARKS_SEARCHED);
        let mut same = latest.filter(|marker| repeats(&marker.fact, &stamped.fact));
        if let Some(marker) = same.find(|marker| stamped.at.since(marker.last_at) <= MARK_PAUSE) {
            marker.count += 1;
            marker.last_at = stamped.at;
            return;
        }
        if MARKERS_MAX <= self.markers.len() {
            return;
        }
        self.markers.push(Marker {
            at: stamped.at,
            fact: stamped.fact.clone(),
            count: 1,
            last_at: stamped.at,
        });
    }
}

/// Whether a fact gets a marker: commands, the cluster's reactions to them, and errors do. The
/// direct effect of a command does not, since the command has one.
fn needs_mark(fact: &Fact) -> bool {
    match fact {
        Fact::CommandApplied(_)
        | Fact::TransactionsShown { .. }
        | Fact::LeaderChanged { .. }
        | Fact::ControllerChanged { .. }
        | Fact::GroupStable { .. }
        | Fact::PoolExhausted { .. }
        | Fact::BrokerChanged {
            state: BrokerState::Fenced,
            ..
        }
        | Fact::Ended => true,
        Fact::MemberLeft { why, .. } => *why != MemberLoss::Left,
        Fact::LinkChanged { .. } | Fact::BrokerChanged { .. } => false,
        _ => severity(fact) == Severity::Error,
    }
}

/// Whether `next` has the same kind, producer and details as `fact`.
fn repeats(fact: &Fact, next: &Fact) -> bool {
    FactKind::of(fact) == FactKind::of(next)
        && producer_of(fact) == producer_of(next)
        && has_same_details(fact, next)
}

/// Whether two facts of a repetitive kind agree, apart from their producer.
fn has_same_details(fact: &Fact, next: &Fact) -> bool {
    match (fact, next) {
        (
            Fact::RecordRefused { exception: one, .. },
            Fact::RecordRefused { exception: two, .. },
        )
        | (Fact::BatchFailed { exception: one, .. }, Fact::BatchFailed { exception: two, .. })
        | (
            Fact::UnassignedFailed { exception: one, .. },
            Fact::UnassignedFailed { exception: two, .. },
        ) => one.class == two.class,
        (Fact::BatchRetried { error: one, .. }, Fact::BatchRetried { error: two, .. }) => {
            one == two
        }
        (
            Fact::Disconnected {
                node: one,
                why: why_one,
                ..
            },
            Fact::Disconnected {
                node: two,
                why: why_two,
                ..
            },
        ) => (one, why_one) == (two, why_two),
        (Fact::KeySplit { topic: one, .. }, Fact::KeySplit { topic: two, .. }) => one == two,
        (
            Fact::OffsetReset { consumer: one, .. }
            | Fact::CommitFailed { consumer: one, .. }
            | Fact::OutOfOrderRead { consumer: one, .. },
            Fact::OffsetReset { consumer: two, .. }
            | Fact::CommitFailed { consumer: two, .. }
            | Fact::OutOfOrderRead { consumer: two, .. },
        ) => one == two,
        (Fact::MetadataUpdated { .. }, Fact::MetadataUpdated { .. })
        | (Fact::BatchSplit { .. }, Fact::BatchSplit { .. })
        | (Fact::PoolExhausted { .. }, Fact::PoolExhausted { .. }) => true,
        _ => false,
    }
}

/// The producer that a fact is about, if it is about one.
pub(crate) fn producer_of(fact: &Fact) -> Option<ProducerIndex> {
    match *fact {
        Fact::PoolExhausted { producer }
        | Fact::ThreadBlocked { producer, .. }
        | Fact::ThreadUnblocked { producer, .. }
        | Fact::RecordRefused { producer, .. }
        | Fact::BatchFailed { producer, .. }
        | Fact::BatchRetried { producer, .. }
        | Fact::BatchSplit { producer, .. }
        | Fact::LoadThrottled { producer, .. }
        | Fact::CallReturned { producer, .. }
        | Fact::ApplicationExited { producer, .. }
        | Fact::ClientStarted { producer, .. }
        | Fact::ClientClosed { producer }
        | Fact::Connected { producer, .. }
        | Fact::Disconnected { producer, .. }
        | Fact::MetadataUpdated { producer, .. }
        | Fact::PartitionsLearned { producer, .. }
        | Fact::Rebootstrapped { producer }
        | Fact::ProducerIdAssigned { producer, .. }
        | Fact::ClientFailed { producer, .. }
        | Fact::ProducerForgotten { producer, .. }
        | Fact::TransactionCallFailed { producer, .. }
        | Fact::TransactionFailed { producer, .. }
        | Fact::UnassignedFailed { producer, .. } => Some(producer),
        Fact::Symptom(ref symptom) => match symptom.client? {
            ClientIndex::Producer(producer) => Some(producer),
            ClientIndex::Consumer(_) => None,
        },
        _ => None,
    }
}

/// The exception that a fact reports, if any.
pub(crate) fn exception_of(fact: &Fact) -> Option<&Exception> {
    match fact {
        Fact::RecordRefused { exception, .. }
        | Fact::BatchFailed { exception, .. }
        | Fact::ConsumerFailed { exception, .. }
        | Fact::UnassignedFailed { exception, .. }
        | Fact::TransactionCallFailed { exception, .. }
        | Fact::TransactionFailed { exception, .. }
        | Fact::ClientFailed { exception, .. } => Some(exception),
        Fact::CallReturned { exception, .. } => exception.as_deref(),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kafka::exception::ExceptionClass;
    use crate::sim::ids::{PartitionIndex, TopicIndex};

    fn stamped(number: u64, fact: Fact) -> Stamped {
        Stamped {
            at: SimTime::from_millis(number),
            rank: 1,
            number,
            fact,
        }
    }

    fn refusal() -> Fact {
        Fact::RecordRefused {
            producer: ProducerIndex(0),
            thread: 0,
            topic: TopicIndex(0),
            partition: None,
            exception: Exception::shared(ExceptionClass::BufferExhausted, "Failed to allocate"),
        }
    }

    #[test]
    fn entries_and_asides_are_merged_newest_first() {
        let mut log = EventLog::default();
        for millis in [2, 4] {
            log.push(&stamped(millis, Fact::Ended));
        }
        for millis in [1, 4] {
            let aside = Fact::ConfigNotSimulated("key".to_owned());
            log.push(&stamped(millis, aside));
        }
        let rows: Vec<_> = log
            .rows_newest_first()
            .map(|row| (row.at.as_millis(), !row.fact.is_aside()))
            .collect();
        assert_eq!(rows, [(4, false), (4, true), (2, true), (1, false)]);
    }

    #[test]
    fn repeated_identical_events_merge_into_one_entry_and_one_marker() {
        let mut log = EventLog::default();
        (0..100_000).for_each(|n| log.push(&stamped(n, refusal())));
        assert_eq!(log.entries().len(), 1);
        assert_eq!(log.entries().next().unwrap().count, 100_000);
        assert_eq!(log.markers().len(), 1);
        assert_eq!(log.markers()[0].count, 100_000);
    }

    #[test]
    fn an_event_that_recurs_after_a_long_gap_gets_a_new_marker() {
        let mut log = EventLog::default();
        let full = Fact::PoolExhausted {
            producer: ProducerIndex(0),
        };
        for millis in [0, 20_000, 40_000, 90_000] {
            log.push(&stamped(millis, full.clone()));
            log.push(&stamped(millis, refusal()));
        }
        let counts: Vec<u64> = log.markers().iter().map(|marker| marker.count).collect();
        assert_eq!(counts, [3, 3, 1, 1]);
    }

    #[test]
    fn the_log_keeps_the_latest_lines_and_counts_the_rest() {
        let mut log = EventLog::default();
        for n in 0..10_000 {
            let partition = PartitionIndex::of_first_topic(n as u32);
            log.push(&stamped(
                n,
                Fact::IsrChanged {
                    partition,
                    isr: Vec::new(),
                },
            ));
        }
        assert_eq!(log.entries().len(), ENTRIES_MAX);
        assert!(log.seen() > ENTRIES_MAX as u64);
    }
}
