//! Finds out whether the records that are pending at the end of a run will be delivered, by
//! continuing a copy of the engine. Their number or age cannot tell: a healthy run has records in
//! flight, and a fault may have begun just before the end.

use std::sync::Arc;

use crate::insight::observation::ledger::{Ledger, Tally};
use crate::insight::observation::outcome::RecordOutcome;
use crate::kafka::transaction::TransactionState;
use crate::os::interrupt::{self, Status};
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::latency::RecordState;
use crate::sim::fact::{BlockedOn, Fact};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ThreadState;
use crate::sim::{Progress, Simulation};

/// A record that has waited this long beyond `linger.ms` counts as stuck.
pub(crate) const STUCK: SimSpan = SimSpan::from_seconds(5);
/// The longest that the copy continues, for a backlog that keeps draining.
const CONTINUATION_MAX: SimSpan = SimSpan::from_seconds(60);
const STEP: SimSpan = SimSpan::from_millis(100);
/// The events between two checkpoints.
const SLICE_EVENTS: u64 = 20_000;

/// What became of the work that one producer had unfinished at the end.
#[derive(Clone, Debug)]
pub(crate) struct Unfinished {
    pub(crate) producer: ProducerIndex,
    pub(crate) at_end: Waiting,
    /// What still waited when the copy stopped.
    left: Waiting,
    /// When `left` last fell.
    progressed: SimTime,
    is_idempotent: bool,
    /// The producer's outcomes at the end, and when its pending records were last observed.
    before: Tally,
    after: Tally,
    /// The `send()` calls that were refused while those of `at_end` were blocked.
    refusals: u64,
    /// The highest latency of a record that was acknowledged meanwhile.
    slowest: SimSpan,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Waiting {
    pub(crate) records: u64,
    /// Threads that are blocked in `send()`.
    pub(crate) calls: u64,
}

impl Waiting {
    /// What has been waiting since `end` or earlier.
    pub(crate) fn since(end: SimTime, producer: ProducerIndex, simulation: &Simulation) -> Self {
        let threads = simulation.producer(producer).threads.into_iter();
        let blocked = threads.filter(|thread| {
            let ThreadState::Blocked { on, since } = thread.state else {
                return false;
            };
            since <= end && matches!(on, BlockedOn::Memory { .. } | BlockedOn::Metadata { .. })
        });
        Self {
            records: simulation.records_waiting_since(producer, end),
            calls: blocked.count() as u64,
        }
    }
}

impl Unfinished {
    /// How many more records than at the end have or may get this outcome.
    pub(crate) fn at_stake(&self, outcome: RecordOutcome) -> u64 {
        use RecordOutcome as O;
        let gained =
            |count: fn(&Tally) -> u64| count(&self.after).saturating_sub(count(&self.before));
        let stuck = self.left.records;
        let unprotected = if self.is_idempotent { 0 } else { stuck };
        match outcome {
            O::Failed => stuck + gained(Tally::failed),
            O::FailedPresent => stuck + gained(|it| it.failed_present),
            O::Abandoned => gained(Tally::abandoned),
            O::Refused => self.left.calls + self.refusals,
            O::Unwritten => [O::Failed, O::Abandoned, O::Refused]
                .map(|it| self.at_stake(it))
                .iter()
                .sum(),
            O::Duplicate => unprotected + gained(|it| it.duplicated),
            O::Reorder => unprotected + gained(|it| it.reordered),
            O::AcknowledgedLoss => gained(|it| it.acknowledged_lost),
            // These do not depend on pending records.
            O::SplitKey
            | O::OutOfOrderRead
            | O::OpenTransaction
            | O::Aborted
            | O::Repeat
            | O::Skipped => 0,
        }
    }

    /// How many of its pending records were not seen to be delivered.
    pub(crate) fn undelivered(&self) -> u64 {
        self.at_stake(RecordOutcome::Unwritten)
            .min(self.at_end.records)
    }

    pub(crate) fn is_delivered_within(&self, limit: SimSpan) -> bool {
        self.at_stake(RecordOutcome::Unwritten) == 0 && self.slowest < limit
    }

    /// Whether something waits, and has not yet stalled.
    fn is_draining(&self, copy: &Simulation) -> bool {
        let patience = copy.client_settings(self.producer).linger() + STUCK;
        self.left != Waiting::default() && copy.now().since(self.progressed) < patience
    }
}

/// Advances the copy of a run that ended at `end` by one step. Returns `false` if its time is up or
/// the user interrupts; whatever waits then has not settled.
fn step(copy: &mut Simulation, end: SimTime) -> bool {
    let until = end + CONTINUATION_MAX;
    let target = copy.now() + STEP;
    while copy.now() < until {
        let status = Status {
            activity: "settling pending records",
            from: end,
            now: copy.now(),
            until,
        };
        if interrupt::checkpoint(status).is_err() {
            break;
        }
        if copy.advance_to(target, SLICE_EVENTS).progress != Progress::BudgetSpent {
            return true;
        }
    }
    false
}

/// Follows the unfinished work of each producer until it is done or stalls. `producers` ascend, and
/// the result of one does not depend on the others.
pub(crate) fn follow(
    producers: &[ProducerIndex],
    simulation: &Simulation,
    ledger: &Ledger,
) -> Vec<Unfinished> {
    let end = simulation.now();
    let unfinished = |producer| {
        let waiting = Waiting::since(end, producer, simulation);
        (waiting != Waiting::default()).then(|| Unfinished {
            producer,
            at_end: waiting,
            left: waiting,
            progressed: end,
            is_idempotent: simulation.client_settings(producer).is_idempotent(),
            before: ledger.of(producer),
            after: ledger.of(producer),
            refusals: 0,
            slowest: SimSpan::ZERO,
        })
    };
    let mut all: Vec<_> = producers.iter().copied().filter_map(unfinished).collect();
    if all.is_empty() {
        return all;
    }
    let mut copy = simulation.prolonged(CONTINUATION_MAX);
    let mut ledger = ledger.clone();

    let mut batch = EventBatch::default();
    let mut draining: Vec<_> = all.iter_mut().collect();
    while !draining.is_empty() && step(&mut copy, end) {
        copy.drain(&mut batch);
        ledger.begin_batch(&batch);
        ledger.take(&batch.flows);
        ledger.count();
        for group in batch
            .latencies
            .iter()
            .filter(|it| it.state == RecordState::Acknowledged)
        {
            if let Ok(index) = draining.binary_search_by_key(&group.producer, |it| it.producer) {
                draining[index].slowest = draining[index].slowest.max(group.latency);
            }
        }

        draining.retain_mut(|it| {
            if it.left.calls > 0 {
                let refused = |run: &Simulation| run.producer_totals(it.producer).records_refused;
                it.refusals = refused(&copy).saturating_sub(refused(simulation));
            }
            it.after = ledger.of(it.producer);

            let mut left = Waiting::since(end, it.producer, &copy);
            // Later records join the batches that were open at the end.
            left.records = left.records.min(it.left.records);
            if std::mem::replace(&mut it.left, left) != left {
                it.progressed = copy.now();
            }
            it.is_draining(&copy)
        });
    }
    all
}

/// The ids of the transactions that are open at the end, and are not then seen to commit.
pub(crate) fn uncommitted(simulation: &Simulation) -> Vec<Arc<str>> {
    let views = simulation.transactions().into_iter();
    let views = views.filter(|it| {
        matches!(
            it.state,
            TransactionState::Ongoing | TransactionState::PrepareAbort
        )
    });
    let mut open: Vec<_> = views.map(|it| it.transactional_id).collect();
    if open.is_empty() {
        return open;
    }
    let mut aborted = Vec::new();
    let mut copy = simulation.prolonged(CONTINUATION_MAX);
    let mut batch = EventBatch::default();
    while !open.is_empty() && step(&mut copy, simulation.now()) {
        copy.drain(&mut batch);
        for stamped in &batch.facts {
            let Fact::TransactionChanged {
                transactional_id,
                state,
                ..
            } = &stamped.fact
            else {
                continue;
            };
            let ended = open.extract_if(.., |id| id == transactional_id && state.is_settled());
            aborted.extend(ended.filter(|_| *state != TransactionState::CompleteCommit));
        }
    }
    aborted.extend(open);
    aborted
}
