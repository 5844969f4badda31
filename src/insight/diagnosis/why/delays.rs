//! Attributes a producer's delays and unsent records to their causes while they occur.
//!
//! The records that each cause made late or kept from being sent are estimated by inspecting each
//! affected producer about once a second, and less often with many producers.

use super::evidence::Evidence;
use super::{Cause, Context, Effect, Explanation, Link, Mechanism, own_waiting};
use crate::compact::Sort;
use crate::insight::diagnosis::warning::WarningKind;
use crate::sim::fact::BlockedOn;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};

/// The time between two reviews of a producer that stays behind.
const REVIEW: SimSpan = SimSpan::from_seconds(1);
/// The most causes that are kept for one producer.
const DELAYS_MAX: usize = 16;
/// A buffer with this fill has only just had a response free some space.
const FULL: f64 = 0.9;
/// Records of up to this much traffic are unsent at times in a healthy application too.
const JITTER: SimSpan = SimSpan::from_millis(50);

/// The times at which one causal chain held a producer up.
#[derive(Clone, Debug)]
pub(crate) struct Delay {
    pub(crate) cause: Explanation,
    pub(crate) first: SimTime,
    pub(crate) last: SimTime,
    /// For how long its records were late.
    pub(crate) late: SimSpan,
    /// The growth of its unsent records, in two parts.
    pub(crate) unsent: u64,
    pub(crate) excusable: u64,
    /// The start and the end of that growth, to within one review.
    pub(crate) growing: Option<(SimTime, SimTime)>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Delays {
    pub(super) all: Vec<Delay>,
    /// The last review that found the producer behind.
    pub(super) reviewed: SimTime,
    /// Its unsent records at that time, and the excusable part of them.
    pub(super) unsent: u64,
    excusable: u64,
    /// The time that its threads had waited for buffer space by then.
    waited: SimSpan,
}

impl Delays {
    pub(super) fn is_due(&self, now: SimTime) -> bool {
        REVIEW <= now.since(self.reviewed)
    }

    /// Attributes what has happened since the last review to the present cause.
    pub(super) fn review(
        &mut self,
        context: Context<'_>,
        producer: ProducerIndex,
        evidence: &Evidence,
    ) {
        let now = context.simulation.now();
        let all = context.simulation.records_unsent(producer);
        let unsent = all.total();
        let totals = context.simulation.producer_totals(producer);
        let waited = totals.true_wait;

        // A buffer that drains slowly blocks send() between two reviews too.
        let mut cause = context.holdup(producer, Some(evidence));
        let has_blocked = self.waited < waited && self.unsent < unsent;
        if has_blocked && FULL <= context.simulation.producer(producer).fill().0 {
            cause = context.with_full_buffer(cause, producer);
        }

        let growth = unsent.saturating_sub(self.unsent);
        let excusable = all.excusable().saturating_sub(self.excusable).min(growth);
        let jitter = totals.records_sent as f64 * JITTER.as_seconds() / now.as_seconds();
        let delay = Delay {
            cause: cause.dated(now),
            first: now,
            last: now,
            late: context
                .overdue(producer)
                .unwrap_or_default()
                .min(now.since(self.reviewed)),
            unsent: growth - excusable,
            excusable,
            growing: (jitter < growth as f64)
                .then(|| (now - REVIEW.min(now.since(self.reviewed)), now)),
        };
        self.unsent = unsent;
        self.excusable = all.excusable();
        self.waited = waited;
        self.add(delay);
    }

    /// Counts the time since the last review for a cause.
    pub(super) fn note(&mut self, cause: Explanation, now: SimTime) {
        self.add(Delay {
            cause,
            first: now,
            last: now,
            late: REVIEW,
            unsent: 0,
            excusable: 0,
            growing: None,
        });
    }

    pub(super) fn longest(&self) -> Option<&Explanation> {
        self.all
            .iter()
            .rev()
            .max_by_key(|it| (it.cause.is_conclusive(), it.late))
            .map(|it| &it.cause)
    }

    fn add(&mut self, mut delay: Delay) {
        let now = delay.last;
        self.reviewed = now;
        let is_same = |it: &&mut Delay| {
            it.cause.has_root_of(&delay.cause)
                && delay.cause.mechanisms().all(|own| it.cause.has(own))
                && it.cause.mechanisms().all(|other| delay.cause.has(other))
        };
        if let Some(known) = self.all.iter_mut().find(is_same) {
            known.last = now;
            known.late += delay.late;
            known.unsent += delay.unsent;
            known.excusable += delay.excusable;
            if let Some((start, end)) = delay.growing {
                known.growing.get_or_insert((start, end)).1 = end;
            }
            return;
        }
        if self.all.len() == DELAYS_MAX {
            self.all
                .stable_sort_by_key(|it| (it.unsent + it.excusable, it.late));
            let smallest = self.all.remove(0);
            // Otherwise one slight, lasting cause would outweigh many short faults.
            let alike = self
                .all
                .iter_mut()
                .find(|it| it.cause.is_fault == smallest.cause.is_fault);
            if let Some(next) = alike {
                next.late += smallest.late;
                next.unsent += smallest.unsent;
                next.excusable += smallest.excusable;
            }
        }
        delay.first = now - delay.late;
        self.all.push(delay);
    }
}

impl Context<'_> {
    /// The age of a producer's oldest record, if that is late.
    pub(super) fn overdue(self, producer: ProducerIndex) -> Option<SimSpan> {
        self.insight.latency.by_record.producer(producer)?.overdue
    }

    /// Why a producer is behind now.
    pub(super) fn holdup(
        self,
        producer: ProducerIndex,
        evidence: Option<&Evidence>,
    ) -> Explanation {
        let now = self.simulation.now();
        let present = self.follow(self.delay_cause(producer));
        let mut cause = present.clone();
        if present.has(Mechanism::Stopped) {
            // An application that exits at an error has the cause of that error.
            let error = evidence
                .and_then(|it| it.last_error.clone())
                .filter(|_| !present.is_fault);
            return error.map_or(cause, |it| {
                it.after(Mechanism::Stopped, present.chain[0].clone())
            });
        }
        // A backlog outlasts its fault.
        let earlier = self
            .overdue(producer)
            .and_then(|age| evidence?.longest_delay(now - age));
        let earlier = earlier
            .or_else(|| evidence?.draining(self, producer))
            .filter(|it| {
                !present.is_fault
                    || present.command().map(|(at, _)| at) < it.command().map(|(at, _)| at)
            });
        if let Some(fault) = earlier {
            cause = fault;
        } else if present.is_fault {
            // A slight fault holds up only an application that waits.
            if self.delay(&self.simulation.producer(producer)).is_none()
                && let Some(text) = own_waiting(producer, self.simulation)
            {
                cause = cause.after(Mechanism::Synchronous, Link::now(text));
            }
        } else if self.id_shared_with(producer).is_some() {
            cause = self.follow(Cause::Effect(Effect::SharedId(producer)));
        } else if let Some(limit) = self.application_limit(producer) {
            cause = self.follow(limit);
        }
        let is_slow = cause
            .mechanisms()
            .any(|it| matches!(it, Mechanism::SlowBroker(_)))
            || (cause.is_fault && cause.has_condition(WarningKind::DiskBound));
        if is_slow && let Some(link) = self.rigid_partitioner(producer) {
            cause = cause.after(Mechanism::Partitioner, link);
        }
        if is_slow && let Some(link) = self.capped_requests(producer) {
            cause = cause.after(Mechanism::RoundTrips, link);
        }
        match self.simulation.producer(producer).longest_wait() {
            Some((BlockedOn::Memory { .. } | BlockedOn::Room, _)) => {
                self.with_full_buffer(cause, producer)
            }
            _ => cause,
        }
    }

    fn with_full_buffer(self, cause: Explanation, producer: ProducerIndex) -> Explanation {
        if cause.has_condition(WarningKind::BufferBound) {
            return cause;
        }
        let (link, _) = self.full(producer);
        cause.after(self.mechanism(Effect::Full(producer)), link)
    }
}
