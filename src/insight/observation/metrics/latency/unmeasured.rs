//! Counts the records whose latency says nothing about their delivery: those that failed or were
//! refused, and those that were held up before `send()`.

use super::windowed::{Period, Windowed, micros};
use crate::kafka::histogram::Union;
use crate::sim::Simulation;
use crate::sim::fact::latency::{RecordLatency, RecordState};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{MemberStage, ProcessState, ProducerView, ThreadState};

/// A wait this much longer than usual is a stall. It ends after this long without a skip.
const STALL: SimSpan = SimSpan::from_seconds(1);
/// An ordinary rebalance takes less, since members learn of it from a heartbeat every 3 s.
const REBALANCE: SimSpan = SimSpan::from_seconds(5);
/// A commit flushes, and then has round trips of its own. It usually takes less than this many
/// times the limit for late records.
const USUAL_WAIT_LIMITS: u64 = 2;

/// Kept only for a producer whose latency an expectation limits.
#[derive(Clone, Debug, Default)]
pub(crate) struct Unmeasured {
    /// Failed, refused and abandoned records, by their latency.
    undelivered: Windowed,
    /// The records that an open load sent late, by their wait before `send()`.
    backlogged: Windowed,
    /// The records that a closed load did not send, by how long it had been held up.
    skipped: Windowed,
    stall: Option<Stall>,
    /// The producer's counts at the last sample.
    sent: u64,
    behind: u64,
    longest_stall: SimSpan,
    /// The last sample at which it had sent a record, or no thread was waiting.
    progressed: SimTime,
    /// The last sample at which the consumer of its `source`, if any, was not rebalancing.
    joined: SimTime,
}

/// A stall that has not ended. Its skipped records count as waiting for its whole length.
#[derive(Clone, Debug)]
struct Stall {
    since: SimTime,
    length: SimSpan,
    /// The last sample at which the application was held up.
    last: SimTime,
    skipped: Windowed,
}

/// The records that could break a limit on latency, although no measured latency does.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Missing {
    /// These two are among the measured records.
    pub(crate) undelivered: u64,
    pub(crate) sent_late: u64,
    pub(crate) unsent: u64,
    /// The unsent records of a stall that is within the limit so far, but has not ended.
    pub(crate) stalled: u64,
}

impl Unmeasured {
    pub(super) fn observe(&mut self, group: &RecordLatency) {
        match group.state {
            RecordState::Failed => self.undelivered.add(group.latency, group.records),
            RecordState::Backlogged => self.backlogged.add(group.latency, group.records),
            RecordState::Unsent | RecordState::Pending | RecordState::Acknowledged => {}
        }
    }

    /// `late` is the highest latency of a record that has been late since the last sample.
    pub(super) fn sample(&mut self, view: &ProducerView, late: SimSpan, simulation: &Simulation) {
        let now = simulation.now();
        let sent = view.totals.records_sent;
        let is_free = view
            .threads
            .iter()
            .all(|it| matches!(it.state, ThreadState::Working | ThreadState::Done));
        let has_sent = std::mem::replace(&mut self.sent, sent) < sent;
        if has_sent || (is_free && view.state == ProcessState::Running) {
            self.progressed = now;
        }
        if has_sent
            || simulation
                .source_consumer(view.index)
                .is_none_or(|it| it.stage == MemberStage::Stable)
        {
            self.joined = now;
        }
        let unsent = simulation.records_unsent(view.index);
        let skipped = unsent.missed().saturating_sub(self.behind);
        self.behind += skipped;
        // A stall in a commit can begin and end between two samples, and makes no record late.
        let is_longer = self.longest_stall < unsent.longest_stall;
        let own_wait = is_longer.then_some(unsent.longest_stall);
        self.longest_stall = unsent.longest_stall;

        let limit = simulation.latency_limit(view.index);
        let usual = limit.latency.times(USUAL_WAIT_LIMITS);
        let since = view
            .longest_wait()
            .map_or(now, |(_, since)| since)
            .min(self.progressed);
        let blocked = now.since(since.max(limit.from));
        let is_stopped = view.state != ProcessState::Running;
        let interval = simulation.config().sample;
        let is_stalled = usual + STALL < blocked || REBALANCE < now.since(self.joined);
        let is_halted = is_stalled || (is_stopped && view.state != ProcessState::NotStarted);

        let mut held_up = 0;
        if (is_stopped || is_stalled) && simulation.has_unscheduled_work(view.index) {
            // Without a schedule, the rate so far stands for the records that were due.
            let samples = self.progressed.min(self.joined).as_nanos() / interval.as_nanos().max(1);
            held_up += sent.div_ceil(samples.max(1));
        }
        let wait = blocked.max(late).max(own_wait.unwrap_or_default());
        let keeps_pace = limit.from + interval < now && !waits_for_results(view.index, simulation);
        if is_stopped || keeps_pace || usual + STALL < wait {
            held_up += skipped;
        } else if usual < wait {
            self.skipped.add(wait, saturated(skipped));
        }

        if held_up > 0 || is_halted {
            self.extend_stall(held_up, wait.max(interval), now);
        } else if let Some(stall) = self.stall.take_if(|it| STALL <= now.since(it.last)) {
            self.skipped.add_all(&stall.skipped, stall.length);
        }
    }

    fn extend_stall(&mut self, records: u64, wait: SimSpan, now: SimTime) {
        let stall = self.stall.get_or_insert_with(|| Stall {
            since: now - wait,
            length: wait,
            last: now,
            skipped: Windowed::default(),
        });
        stall.length = now.since(stall.since).max(stall.length).max(wait);
        stall.last = now;
        stall.skipped.add(SimSpan::ZERO, saturated(records));
    }

    /// The records of `period` that could break `limit`. Undelivered ones count if their latency is
    /// below `counted_from`.
    pub(crate) fn missing(
        &self,
        period: Period,
        limit: SimSpan,
        counted_from: Option<SimSpan>,
    ) -> Missing {
        let from = |all: &Windowed, least| Union::of(all.over(period)).count_from(micros(least));
        let counted = counted_from.map_or(0, |it| from(&self.undelivered, it));
        let mut missing = Missing {
            undelivered: from(&self.undelivered, SimSpan::ZERO) - counted,
            sent_late: from(&self.backlogged, limit),
            unsent: from(&self.skipped, limit),
            stalled: 0,
        };
        match &self.stall {
            Some(it) if limit <= it.length => missing.unsent += from(&it.skipped, SimSpan::ZERO),
            Some(it) => missing.stalled = from(&it.skipped, SimSpan::ZERO),
            None => {}
        }
        missing
    }

    pub(super) fn roll(&mut self) {
        self.undelivered.roll();
        self.backlogged.roll();
        self.skipped.roll();
        if let Some(stall) = &mut self.stall {
            stall.skipped.roll();
        }
    }

    pub(super) fn bytes(&self) -> usize {
        self.undelivered.bytes() + self.backlogged.bytes() + self.skipped.bytes()
    }
}

fn saturated(records: u64) -> u32 {
    u32::try_from(records).unwrap_or(u32::MAX)
}

/// Whether an application falls behind its rate even on a healthy cluster: it waits for its
/// acknowledgements, its commits or its new clients.
fn waits_for_results(producer: ProducerIndex, simulation: &Simulation) -> bool {
    let producer = &simulation.config().producers[producer.index()];
    producer.waits_for_results() || producer.churns_clients()
}
