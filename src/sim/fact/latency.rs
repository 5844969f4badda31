//! [`RecordLatency`]: the time from the call of `send()` to a record's result, or to now if it has
//! none yet. It is not part of the digest.

use super::Acknowledged;
use crate::sim::config::ClientConfig;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};

/// The latency of records that were sent at about the same time and have the same state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RecordLatency {
    pub(crate) producer: ProducerIndex,
    pub(crate) records: u32,
    /// When the first of them was passed to `send()`, or was due for that if it is backlogged.
    pub(crate) called: SimTime,
    /// That of the first of them.
    pub(crate) latency: SimSpan,
    pub(crate) state: RecordState,
    /// Whether they exceed the [`LatencyLimit`]. Failed and unsent records are outcomes of their
    /// own, and never late.
    pub(crate) is_late: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RecordState {
    /// A record of an open load was late before `send()` was called. The time counts from its
    /// arrival, and is no part of its latency.
    Backlogged,
    /// `send()` is blocked, or has refused a record that the application will send again.
    Unsent,
    /// Queued or in flight.
    Pending,
    Acknowledged,
    /// Failed, dropped after a refusal, or abandoned.
    Failed,
}

impl RecordLatency {
    pub(crate) const fn backlogged(
        producer: ProducerIndex,
        records: u32,
        due: SimTime,
        now: SimTime,
    ) -> Self {
        Self {
            producer,
            records,
            called: due,
            latency: now.since(due),
            state: RecordState::Backlogged,
            is_late: true,
        }
    }

    /// For a batch whose `send()` calls are unknown, such as a real client's.
    pub(crate) fn of_batch(batch: &Acknowledged) -> Self {
        Self {
            producer: batch.producer,
            records: batch.records,
            called: batch.created,
            latency: batch.at.since(batch.created),
            state: RecordState::Acknowledged,
            is_late: false,
        }
    }
}

/// Decides which of a producer's records are late.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct LatencyLimit {
    pub(crate) latency: SimSpan,
    /// The end of the process's start-up, before which waiting does not count.
    pub(crate) from: SimTime,
}

impl LatencyLimit {
    /// Far above a healthy broker's processing time.
    const MARGIN: SimSpan = SimSpan::from_millis(100);
    /// A request can wait for the one before it, and then for a follower's next two fetches.
    const ROUND_TRIPS: u64 = 4;
    /// librdkafka's timers take up to a second to find leaders and a producer id.
    const START_UP: SimSpan = SimSpan::from_seconds(1);
    /// TCP, TLS, `ApiVersions` and SASL on two connections, `Metadata` and `InitProducerId`.
    const START_UP_ROUND_TRIPS: u64 = 14;

    pub(crate) fn new(client: &ClientConfig, round_trip: SimSpan, process_start: SimTime) -> Self {
        let start_up = Self::START_UP + round_trip.times(Self::START_UP_ROUND_TRIPS);
        // A transactional client sets up its coordinator before it connects to leaders.
        let stages = 1 + u64::from(client.transactional_id().is_some());
        Self {
            latency: client.linger() + Self::MARGIN + round_trip.times(Self::ROUND_TRIPS),
            from: process_start + start_up.times(stages),
        }
    }

    /// Whether a record is late if it has no response before `until`.
    #[inline]
    pub(crate) fn is_exceeded(self, called: SimTime, until: SimTime) -> bool {
        until.since(called) > self.latency && until.since(self.from) > self.latency
    }
}
