//! What one producer did within the window of a plain limit.

use crate::insight::measurement::accounts::Missed;
use crate::insight::observation::metrics::latency::unmeasured::Missing;
use crate::insight::observation::metrics::latency::windowed::{Period, micros};
use crate::insight::verdict::expect::judge::Records;
use crate::insight::verdict::expect::limit::{Limit, LimitKind};
use crate::kafka::histogram::Histogram;
use crate::sim::Simulation;
use crate::sim::fact::latency::{RecordLatency, RecordState};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;
use crate::sim::view::unsent::Unsent;

#[derive(Clone, Debug, Default)]
pub(super) struct Selection {
    /// In microseconds; only for a p99 over part of the run.
    pub(super) latencies: Histogram,
    pub(super) latency_max: SimSpan,
    pub(super) counts: RecordCounts,
    /// The producer's totals at the start of the window, and at its end or the last reading.
    pub(super) start: Totals,
    pub(super) end: Totals,
}

/// The records whose `send()` call lies in the window.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RecordCounts {
    pub(super) acknowledged: u64,
    pub(super) failed: u64,
    pub(super) pending: u64,
    /// Those with a latency, and those whose latency exceeds the limit.
    pub(super) measured: u64,
    pub(super) slow: u64,
    /// Those that are late and still wait, but are within the limit so far.
    pub(super) waiting: u64,
    pub(super) missing: Missing,
}

/// Counts since the start of the run.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Totals {
    sent: u64,
    unsent: Unsent,
    /// The unsent records that a stall held up for longer than the limit on latency.
    held_up: u64,
    /// Acknowledged records that were lost or aborted.
    pub(super) gone: u64,
    blocked: SimSpan,
}

impl Totals {
    pub(super) fn of(producer: ProducerIndex, limit: &Limit, records: Records<'_>) -> Self {
        let account = records.accounts.producer(producer);
        let unmeasured = records.accounts.latencies.unmeasured(producer);
        let missing = unmeasured.map(|it| it.missing(Period::Run, limit.latency(), None));
        Self {
            sent: account.sent,
            unsent: records.simulation.records_unsent(producer),
            held_up: missing.map_or(0, |it| it.unsent + it.stalled),
            gone: account.lost + account.aborted,
            blocked: records.accounts.blocked(producer),
        }
    }
}

impl Limit {
    /// The highest allowed latency; zero unless it limits that.
    pub(super) fn latency(&self) -> SimSpan {
        match self.kind {
            LimitKind::MaxP99 => SimSpan::from_nanos((self.value * 1e9) as u64),
            _ => SimSpan::ZERO,
        }
    }
}

impl Selection {
    /// Adds records that have their result, or that still wait at the end of the run.
    pub(super) fn add(&mut self, group: &RecordLatency, limit: &Limit) {
        if !limit.covers(group.called) {
            return;
        }

        let counts = &mut self.counts;
        let records = u64::from(group.records);
        let is_slow = limit.latency() < group.latency;
        match group.state {
            RecordState::Backlogged if is_slow => return counts.missing.sent_late += records,
            RecordState::Backlogged => return,
            RecordState::Acknowledged => counts.acknowledged += records,
            RecordState::Failed => counts.failed += records,
            RecordState::Pending => counts.pending += records,
            RecordState::Unsent => {}
        }

        counts.measured += records;
        match group.state {
            _ if is_slow => counts.slow += records,
            RecordState::Failed => counts.missing.undelivered += records,
            RecordState::Pending if group.is_late => counts.waiting += records,
            _ => {}
        }
        if limit.kind == LimitKind::MaxP99 && !limit.is_of_whole_run() {
            self.latencies.add(micros(group.latency), records);
            self.latency_max = self.latency_max.max(group.latency);
        }
    }

    /// Adds the records that have no result at the end of the run.
    pub(super) fn add_waiting(&mut self, producer: ProducerIndex, limit: &Limit, run: &Simulation) {
        for queue in run.waiting_records(producer, |group| self.add(&group, limit)) {
            queue.for_each(&mut |group| self.add(&group, limit));
        }

        // Such a group has the time of its oldest record, and lasts until now.
        for group in run.backlogged_records(producer) {
            if group.called <= limit.to {
                let called = group.called.max(limit.from);
                self.add(&RecordLatency { called, ..group }, limit);
            }
        }
    }

    pub(super) const fn held_up(&self) -> u64 {
        self.end.held_up.saturating_sub(self.start.held_up)
    }

    pub(super) const fn gone(&self) -> u64 {
        self.end.gone.saturating_sub(self.start.gone)
    }

    pub(super) fn blocked_seconds(&self) -> f64 {
        let [start, end] = [self.start, self.end].map(|it| it.blocked.as_nanos());
        SimSpan::from_nanos(end.saturating_sub(start)).as_seconds()
    }

    /// The records that were due in the window, and that closed loads did not generate.
    pub(super) fn missed(&self) -> Missed {
        let growth = |count: fn(Unsent) -> u64| {
            count(self.end.unsent).saturating_sub(count(self.start.unsent))
        };
        let unsent = Unsent {
            skipped: growth(Unsent::missed),
            in_start_up: growth(|it| it.in_start_up),
            in_ordinary_waits: growth(|it| it.in_ordinary_waits),
            ..Unsent::default()
        };
        Missed::of(unsent, self.end.sent.saturating_sub(self.start.sent))
    }

    /// The records that have arrived in the window, and still wait in the application at its end.
    pub(super) fn backlog(&self) -> u64 {
        let [start, end] = [self.start, self.end].map(|it| it.unsent);
        let arrived = (self.end.sent + end.total()).saturating_sub(self.start.sent + start.total());
        arrived.min(end.total() - end.missed())
    }
}
