//! Time that a producer client's threads spend in delivery callbacks and in compression.

use crate::kafka::compression::compression_time_ns;
use crate::kafka::settings::CompressionType;
use crate::sim::fact::latency::LatencyLimit;
use crate::sim::fact::symptom::{BusyThreads, Utilization};
use crate::sim::ids::TopicIndex;
use crate::sim::time::{SimSpan, SimTime};

#[derive(Clone, Debug, Default)]
pub(crate) struct ThreadTime {
    /// Per record, for topics whose callbacks take any time.
    pub(super) callback_times: Vec<(TopicIndex, SimSpan)>,
    /// When the callbacks that have started are done.
    pub(super) callbacks_until: SimTime,
    /// When a record counts as late.
    pub(super) limit: LatencyLimit,
    pub(super) callbacks: Utilization,
    pub(super) compression: BusyThreads,
    /// When the client was created.
    pub(super) created: SimTime,
    /// The time that all callbacks take, including those that are still running.
    pub(super) callback_total: SimSpan,
}

impl ThreadTime {
    /// Runs the callbacks of so many records, after any that are still running.
    #[inline]
    pub(super) fn run_callbacks(&mut self, now: SimTime, topic: TopicIndex, records: u32) {
        if let Some((_, each)) = self.callback_times.iter().find(|(it, _)| *it == topic) {
            let took = each.times(records.into());
            self.callbacks_until = self.callbacks_until.max(now) + took;
            self.callbacks.add(now, took);
            self.callback_total += took;
        }
    }

    #[inline]
    pub(super) fn is_in_callback(&self, now: SimTime) -> bool {
        now < self.callbacks_until
    }

    /// The client's age, less the time spent in callbacks.
    pub(super) fn outside_callbacks(&self, now: SimTime) -> SimSpan {
        now.max(self.callbacks_until)
            .since(self.created + self.callback_total)
    }

    /// The recent share of time outside callbacks.
    pub(super) fn share_outside_callbacks(&self, now: SimTime) -> f64 {
        if self.callback_total == SimSpan::ZERO {
            return 1.0;
        }
        (1.0 - self.callbacks.share(now)).max(0.0)
    }

    /// Accounts for compressing a batch, and returns how long that takes.
    #[inline]
    pub(super) fn compress(
        &mut self,
        now: SimTime,
        codec: CompressionType,
        plain_bytes: u32,
    ) -> SimSpan {
        let took = SimSpan::from_nanos(compression_time_ns(codec, plain_bytes.into()));
        self.compression.add(now, took);
        took
    }
}
