//! Measures how long a load that awaits its acknowledgements or commits is held up beyond the limit
//! for late records. That tells a stall from the ordinary waits, which skip records too.

use super::thread::Thread;
use super::{Application, Load};
use crate::sim::config::{AwaitAcks, Pacing};
use crate::sim::fact::latency::LatencyLimit;
use crate::sim::time::{SimSpan, SimTime};

/// The records that were due in the parts of waits beyond the limit.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct LongWaits {
    pub(super) in_start_up: f64,
    pub(super) in_stalls: f64,
    /// The longest such part after start-up.
    pub(super) longest: SimSpan,
}

impl Load {
    /// Adds the wait of a thread that has been busy with one record from its due time until `now`.
    #[inline]
    pub(super) fn with_wait(
        &self,
        waits: LongWaits,
        thread: &Thread,
        limit: LatencyLimit,
        now: SimTime,
    ) -> LongWaits {
        if now.since(thread.arrives_at) <= limit.latency || self.left() == 0 {
            return waits;
        }

        let late_from = thread.arrives_at + limit.latency;
        let stalled_from = late_from.max(limit.from + limit.latency).min(now);
        // The time before a change of the rate was counted at that change.
        let due = |from: SimTime, to: SimTime| {
            let records = self.pace.records_between(from.max(self.demand.at), to);
            records.unwrap_or(0.0).max(0.0) / f64::from(self.config.threads.max(1))
        };
        LongWaits {
            in_start_up: waits.in_start_up + due(late_from, stalled_from),
            in_stalls: waits.in_stalls + due(stalled_from, now),
            longest: waits.longest.max(now.since(stalled_from)),
        }
    }
}

impl Application {
    /// Whether a load falls behind its schedule even on a healthy cluster. All loads of an
    /// application share its transactions.
    pub(super) fn skips_while_waiting(&self, load: &Load) -> bool {
        load.config.pacing == Pacing::Closed
            && (load.config.await_acks != AwaitAcks::None || self.transactions.is_some())
    }

    /// Ends the waits of a process that exits, and returns the longest stall. No part of the time
    /// for which it is then down is an ordinary wait.
    pub(in crate::sim::producer) fn end_waits(&mut self, now: SimTime) -> SimSpan {
        for index in 0..self.loads.len() {
            self.loads[index].long_waits = self.long_waits(index, now);
        }
        for thread in &mut self.threads {
            thread.arrives_at = thread.arrives_at.max(now);
        }
        self.limit = LatencyLimit::default();

        let stalls = self.loads.iter().map(|it| it.long_waits.longest);
        stalls.max().unwrap_or_default()
    }

    /// A load's long waits, with those that are in progress.
    pub(super) fn long_waits(&self, index: usize, now: SimTime) -> LongWaits {
        let load = &self.loads[index];
        let mut waits = load.long_waits;
        if self.skips_while_waiting(load) {
            for thread in self.threads.iter().filter(|it| it.load == Some(index)) {
                waits = load.with_wait(waits, thread, self.limit, now);
            }
        }
        waits
    }
}
