//! Counts a producer's unsent records: those that a load's rate called for, but that `send()` has
//! neither accepted nor finally refused.
//!
//! They are the integral of the rate less the records begun, so the send loops do no work for them.
//! Simplification: a load may be one record per thread behind schedule without that being counted.

use super::thread::Thread;
use super::{Application, Load, PendingRecord};
use crate::sim::config::Pacing;
use crate::sim::fact::latency::{LatencyLimit, RecordLatency};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::unsent::Unsent;

/// A load whose first record is accepted within this time has not fallen behind: every client
/// connects and fetches metadata first.
const START_UP: SimSpan = SimSpan::from_seconds(1);

/// The integral of one load's rate.
#[derive(Clone, Copy, Debug)]
pub(super) struct Demand {
    /// The records that were due by `at`.
    records: f64,
    pub(super) at: SimTime,
    /// When the rate next changes.
    step_until: SimTime,
}

impl Demand {
    pub(super) fn since(start: SimTime) -> Self {
        Self {
            records: 0.0,
            at: start,
            step_until: start,
        }
    }
}

impl Load {
    /// The records that were due by `now`, if arrivals were evenly spaced.
    fn due(&self, now: SimTime) -> f64 {
        let demand = self.demand_at(now);
        let since = self.pace.records_between(demand.at, now);
        since.map_or(self.begun as f64, |since| demand.records + since)
    }

    /// After a step at `"max"`, the schedule starts again from the records begun by then.
    fn demand_at(&self, now: SimTime) -> Demand {
        let at = self.pace.paced_since(now);
        if at <= self.demand.at {
            return self.demand;
        }
        Demand {
            records: self.begun as f64,
            at,
            ..self.demand
        }
    }

    /// Call this before a record is begun.
    #[inline]
    pub(super) fn follow_steps(&mut self, now: SimTime) {
        if self.demand.step_until <= now {
            self.demand = Demand {
                step_until: self.pace.step(now).until,
                ..self.demand_at(now)
            };
        }
    }

    /// Call this before the pace changes. Each thread's current interval is excused, because the
    /// change may restart it.
    pub(super) fn close_demand(&mut self, now: SimTime) {
        self.demand.records = self.due(now) - f64::from(self.config.threads);
        self.demand.at = now;
        self.demand.step_until = now;
    }

    /// Whether records that have arrived on a schedule wait for a thread.
    pub(super) fn has_queue(&self, thread: &Thread, now: SimTime) -> bool {
        self.config.pacing == Pacing::Open
            && thread.arrives_at < now
            && self.pace.has_schedule_since(thread.arrives_at, now)
    }

    /// Whether a thread's latest record has arrived on a schedule, and is late before it is
    /// accepted.
    pub(super) fn is_backlogged(&self, thread: &Thread, limit: LatencyLimit, now: SimTime) -> bool {
        self.config.pacing == Pacing::Open
            && limit.is_exceeded(thread.arrives_at, now)
            && self.left() > 0
            && self.config.replay.is_none()
            && self.pace.records_between(now, now).is_some()
            && self.pace.paced_since(now) <= thread.arrives_at
    }

    fn is_unpaced(&self, now: SimTime) -> bool {
        self.pace.records_between(now, now).is_none() || self.pace.paced_since(now) > SimTime::ZERO
    }

    /// Whether it has yet to send a second record per thread, and is not late for that.
    fn is_starting(&self, now: SimTime) -> bool {
        let is_prompt = |excused| self.due(now) <= self.begun as f64 + excused;
        self.begun <= self.config.threads.into()
            && self
                .pace
                .records_between(now - START_UP, now)
                .is_some_and(is_prompt)
    }

    /// `send()` has accepted a record.
    #[inline]
    pub(super) fn note_accepted(&mut self, now: SimTime) {
        if self.is_starting(now) && self.config.pacing == Pacing::Closed {
            self.demand.records = self.due(now).min(self.begun as f64);
            self.demand.at = now;
            self.long_waits.in_start_up = 0.0;
        }
    }
}

impl Application {
    /// Whether a generated load has had `rate = "max"` by `now`.
    pub(in crate::sim::producer) fn is_unpaced(&self, now: SimTime) -> bool {
        self.source.is_none() && self.loads.iter().any(|it| it.is_unpaced(now))
    }

    /// Whether a load has records left that no rate schedules, so that none counts as unsent.
    pub(in crate::sim::producer) fn has_unscheduled_work(&self, now: SimTime) -> bool {
        let is_at_max = |it: &Load| {
            it.config.replay.is_none()
                && it.left() > 0
                && it.pace.records_between(now, now).is_none()
        };
        self.source.is_some() || self.loads.iter().any(is_at_max)
    }

    /// For each thread, the records that still wait for it and are late, with the age of the
    /// oldest.
    pub(in crate::sim::producer) fn backlog(
        &self,
        limit: LatencyLimit,
        now: SimTime,
    ) -> impl Iterator<Item = RecordLatency> {
        self.threads.iter().filter_map(move |thread| {
            let load = &self.loads[thread.load?];
            if self.source.is_some() || !load.is_backlogged(thread, limit, now) {
                return None;
            }
            let arrived = load
                .pace
                .records_between(thread.arrives_at, now - limit.latency)?;
            let records = (arrived as u64).min(load.left()) / u64::from(load.config.threads.max(1));
            let records = u32::try_from(records).unwrap_or(u32::MAX);
            (records > 0)
                .then(|| RecordLatency::backlogged(self.me, records, thread.arrives_at, now))
        })
    }

    pub(in crate::sim::producer) fn unsent(&self, now: SimTime) -> Unsent {
        let mut unsent = Unsent::default();
        // These loads send what they read, so their backlog is consumer lag.
        let is_generated = |load: &Load| self.source.is_none() && load.config.replay.is_none();
        for (index, load) in self.loads.iter().enumerate() {
            let has_schedule = load.pace.records_between(now, now).is_some();
            if !is_generated(load) || load.is_starting(now) {
                continue;
            }
            let mut due = load.due(now);
            for thread in self.threads.iter().filter(|it| it.load == Some(index)) {
                due -= 1.0 + thread.extra_intervals;
                let is_new = |record: &&PendingRecord| record.before.is_none();
                let spilled = if load.config.on_failed.keeps_record() {
                    thread.backlog.iter().filter(is_new).count()
                } else {
                    thread.backlog.len()
                };
                // At `rate = "max"`, a thread always waits with its next record.
                let waiting = thread
                    .pending_record
                    .iter()
                    .filter(|it| has_schedule && is_new(it));
                unsent.backlog += (spilled + waiting.count()) as u64;
            }
            let behind = (due as u64).saturating_sub(load.begun).min(load.left());
            match (load.config.pacing, load.config.records_max) {
                (Pacing::Closed, None) => unsent.skipped += behind,
                (Pacing::Closed, Some(_)) => {
                    unsent.backlog += behind;
                    unsent.postponed += behind;
                }
                (Pacing::Open, _) => unsent.backlog += behind,
            }

            if self.skips_while_waiting(load) {
                let waits = self.long_waits(index, now);
                let excusable = behind.saturating_sub(waits.in_stalls as u64);
                let in_start_up = excusable.min(waits.in_start_up as u64);
                unsent.in_start_up += in_start_up;
                unsent.in_ordinary_waits += excusable - in_start_up;
                unsent.longest_stall = unsent.longest_stall.max(waits.longest);
            }
        }
        unsent
    }
}
