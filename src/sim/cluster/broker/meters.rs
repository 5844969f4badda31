//! The JMX-style metrics (counters and timers) of one broker process. They are only reported, and
//! never affect the simulation.
//!
//! Source: `BrokerTopicMetrics`, `RequestMetrics`, `ReplicaManager`, `FetcherLagStats`.

use crate::kafka::error::ErrorCode;
use crate::sim::Sparse;
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::sim::protocol::request::{Part, Request};
use crate::sim::time::{SimSpan, SimTime};

/// The decay per second of Yammer's `ExponentiallyDecayingSample`.
const SAMPLE_DECAY: f64 = 0.015;
/// A timer has 2⁴ buckets per doubling, and is exact below 32 ms.
const PRECISION_BITS: u32 = 4;

#[derive(Clone, Debug, Default)]
pub(crate) struct Meters {
    topics: Sparse<Traffic, 0>,
    /// The traffic of topics that it no longer leads.
    former: Traffic,
    pub(crate) replication_bytes_in: u64,
    pub(crate) replication_bytes_out: u64,
    pub(crate) isr_shrinks: u64,
    pub(crate) isr_expands: u64,
    pub(crate) unclean_elections: u64,
    pub(crate) queue_time: Timer,
    pub(crate) local_time: Timer,
    pub(crate) remote_time: Timer,
    pub(crate) total_time: Timer,
    /// The leaders whose last response left this follower behind, with the largest lag.
    lags: Vec<(BrokerIndex, u64)>,
    /// The time and the handlers' busy time, at the start of the process and at the last tick.
    started: (SimTime, SimSpan),
    ticked: (SimTime, SimSpan),
    /// The handlers' idle share, as a one-minute moving average.
    pub(crate) recent_idle: Option<f64>,
}

/// `BrokerTopicMetrics`. Requests count once per partition.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Traffic {
    pub(crate) messages_in: u64,
    pub(crate) bytes_in: u64,
    pub(crate) bytes_out: u64,
    pub(crate) produce_requests: u64,
    pub(crate) failed_produce_requests: u64,
}

impl Traffic {
    const fn plus(self, other: &Self) -> Self {
        Self {
            messages_in: self.messages_in + other.messages_in,
            bytes_in: self.bytes_in + other.bytes_in,
            bytes_out: self.bytes_out + other.bytes_out,
            produce_requests: self.produce_requests + other.produce_requests,
            failed_produce_requests: self.failed_produce_requests + other.failed_produce_requests,
        }
    }
}

impl Meters {
    pub(super) fn starting(now: SimTime, busy: SimSpan) -> Self {
        Self {
            started: (now, busy),
            ticked: (now, busy),
            ..Self::default()
        }
    }

    /// Counts a batch that was appended, deduplicated or rejected.
    #[inline]
    pub(super) fn produced(&mut self, part: &Part) {
        let traffic = self.traffic_mut(part.partition.name().topic);
        traffic.produce_requests += 1;
        if part.base_offset.is_some() {
            traffic.messages_in += u64::from(part.records);
            traffic.bytes_in += u64::from(part.bytes);
        } else if part.error.is_some_and(counts_as_failed) {
            traffic.failed_produce_requests += 1;
        }
    }

    #[inline]
    pub(super) fn traffic_mut(&mut self, topic: TopicIndex) -> &mut Traffic {
        &mut self.topics[topic.index()]
    }

    #[inline]
    pub(super) fn consumed(&mut self, topic: TopicIndex, bytes: u64) {
        self.topics[topic.index()].bytes_out += bytes;
    }

    /// Records the times of a completed Produce request, whose connection was unmuted at `unmuted`.
    #[inline]
    pub(super) fn completed(&mut self, request: &Request, unmuted: SimTime, now: SimTime) {
        self.remote_time.record(now.since(request.appended));
        self.total_time
            .record(now.since(request.arrived.max(unmuted)));
    }

    #[inline]
    pub(super) fn set_lag(&mut self, leader: BrokerIndex, lag: u64) {
        self.lags.retain(|(from, _)| *from != leader);
        if lag > 0 {
            self.lags.push((leader, lag));
        }
    }

    /// `ReplicaManager.updateLeaderAndFollowerMetrics` removes the meters of other topics.
    pub(super) fn keep_topics(&mut self, is_led: impl Fn(usize) -> bool) {
        self.topics.retain(|topic, traffic| {
            let keeps = is_led(topic);
            if !keeps {
                self.former = self.former.plus(traffic);
            }
            keeps
        });
    }

    /// Ages the timers and the moving average.
    pub(crate) fn tick(&mut self, now: SimTime, busy: SimSpan) {
        let (seconds, idle) = idle_since(self.ticked, (now, busy));
        if seconds <= 0.0 {
            return;
        }
        self.ticked = (now, busy);
        let share = idle / seconds;
        let kept = libm::exp(-seconds / 60.0);
        self.recent_idle = Some(share + (self.recent_idle.unwrap_or(share) - share) * kept);
        let decay = libm::exp(-seconds * SAMPLE_DECAY);
        for timer in [
            &mut self.queue_time,
            &mut self.local_time,
            &mut self.remote_time,
            &mut self.total_time,
        ] {
            timer.weights.iter_mut().for_each(|it| *it *= decay);
        }
    }

    /// Seconds since the process started, and how many of them the average handler was idle.
    pub(crate) fn idle(&self, now: SimTime, busy: SimSpan) -> (f64, f64) {
        idle_since(self.started, (now, busy))
    }

    pub(crate) fn lags(&self) -> &[(BrokerIndex, u64)] {
        &self.lags
    }

    pub(crate) fn topics(&self) -> impl Iterator<Item = TopicIndex> {
        self.topics.iter().map(|(it, _)| TopicIndex(it as u16))
    }

    pub(crate) fn topic(&self, topic: TopicIndex) -> Option<&Traffic> {
        self.topics.get(topic.index())
    }

    pub(crate) fn all_topics(&self) -> Traffic {
        self.topics.values().iter().fold(self.former, Traffic::plus)
    }
}

fn idle_since(from: (SimTime, SimSpan), to: (SimTime, SimSpan)) -> (f64, f64) {
    let seconds = to.0.since(from.0).as_seconds();
    let busy = to.1.as_seconds() - from.1.as_seconds();
    (seconds, (seconds - busy).clamp(0.0, seconds))
}

/// `ReplicaManager.appendToLocalLog` does not count the errors that it expects.
const fn counts_as_failed(error: ErrorCode) -> bool {
    !matches!(
        error,
        ErrorCode::UnknownTopicOrPartition
            | ErrorCode::NotLeaderOrFollower
            | ErrorCode::MessageTooLarge
            | ErrorCode::RecordListTooLarge
            | ErrorCode::CorruptMessage
            | ErrorCode::KafkaStorageError
            | ErrorCode::InvalidRequiredAcks
    )
}

/// A histogram of whole milliseconds in which older values weigh less.
#[derive(Clone, Debug, Default)]
pub(crate) struct Timer {
    pub(crate) count: u64,
    weights: Vec<f64>,
}

impl Timer {
    #[inline]
    pub(super) fn record(&mut self, time: SimSpan) {
        self.record_many(time, 1);
    }

    #[inline]
    pub(super) fn record_many(&mut self, time: SimSpan, count: u32) {
        let millis = (time.as_nanos() + 500_000) / 1_000_000;
        let shift = (millis | 1 << PRECISION_BITS).ilog2() - PRECISION_BITS;
        let bucket = ((shift as usize) << PRECISION_BITS) + (millis >> shift) as usize;
        if self.weights.len() <= bucket {
            self.weights.resize(bucket + 1, 0.0);
        }
        self.weights[bucket] += f64::from(count);
        self.count += u64::from(count);
    }

    /// In milliseconds; 0 before the first value.
    pub(crate) fn quantile(&self, quantile: f64) -> f64 {
        let mut left = self.weights.iter().sum::<f64>() * quantile;
        let reached = |weight: &f64| {
            left -= weight;
            left <= 0.0
        };
        let bucket = self.weights.iter().position(reached).unwrap_or(0);
        let shift = (bucket >> PRECISION_BITS).saturating_sub(1);
        ((bucket - (shift << PRECISION_BITS)) << shift) as f64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timer_is_exact_below_32_ms_and_within_a_sixteenth_above() {
        for millis in (0..100).chain([999, 1_024, 30_000, 86_400_000]) {
            let mut timer = Timer::default();
            timer.record(SimSpan::from_millis(millis));
            let error = millis - timer.quantile(0.5) as u64;
            assert!(error <= if millis < 32 { 0 } else { millis / 16 });
        }
    }

    #[test]
    fn old_requests_fade_from_the_percentiles() {
        let mut meters = Meters::default();
        let mut minute = |end, millis| {
            meters.tick(SimTime::from_seconds(end), SimSpan::ZERO);
            meters.total_time.record(SimSpan::from_millis(millis));
            meters.total_time.quantile(0.99) as u64
        };
        assert_eq!([minute(0, 20), minute(60, 1), minute(360, 1)], [20, 20, 1]);
    }
}
