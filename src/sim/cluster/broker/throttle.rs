//! Replication throttles (KIP-73).
//!
//! A topic lists the replicas that are throttled as leaders and as followers, and a broker has one
//! rate for each role. All traffic of the listed replicas counts towards the rate, but only a
//! follower that is out of sync has to wait.
//!
//! Source: `ReplicationQuotaManager`, `ReplicaManager.shouldLeaderThrottle`,
//! `RemoteLeaderEndPoint.shouldFollowerThrottle`.

use std::collections::VecDeque;

use crate::kafka::config::topic::{THROTTLED_REPLICAS, throttled_replicas};
use crate::sim::cluster::Cluster;
use crate::sim::config::Config;
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicIndex};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::{NANOS_PER_SECOND, SimSpan, SimTime};

/// The defaults of `replication.quota.window.size.seconds` and `replication.quota.window.num`.
const SAMPLE: SimSpan = SimSpan::from_seconds(1);
const WINDOW: SimSpan = SimSpan::from_seconds(11);
/// Indexes of the two roles, in the order of their configuration keys.
const LEADER: usize = 0;
const FOLLOWER: usize = 1;

/// One broker's replication quotas.
#[derive(Clone, Debug, Default)]
pub(super) struct Throttle {
    /// By role.
    pub(super) quotas: [Quota; 2],
    /// When it next checks the fetches that it holds back.
    wakes: SimTime,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Quota {
    /// Bytes per second.
    pub(super) rate: Option<u64>,
    /// Oldest first.
    samples: VecDeque<Sample>,
}

#[derive(Clone, Copy, Debug)]
struct Sample {
    start: SimTime,
    last: SimTime,
    bytes: u64,
}

impl Throttle {
    /// Clears the samples when the process ends. The rates stay, as they are in the metadata log.
    pub(super) fn reset(&mut self) {
        self.wakes = SimTime::ZERO;
        self.quotas.iter_mut().for_each(|it| it.samples.clear());
    }
}

impl Quota {
    fn record(&mut self, now: SimTime, bytes: u64) {
        match self.samples.back_mut() {
            Some(it) if now.since(it.start) < SAMPLE => {
                it.last = now;
                it.bytes += bytes;
            }
            _ => {
                self.samples.retain(|it| now.since(it.last) < WINDOW);
                let start = now;
                let last = now;
                self.samples.push_back(Sample { start, last, bytes });
            }
        }
    }

    /// Compares the rate with the mean since the oldest sample, but over at least `shortest`.
    fn is_exceeded(&self, now: SimTime, shortest: SimSpan) -> bool {
        let recent = self.samples.iter().filter(|it| now.since(it.last) < WINDOW);
        let (Some(rate), Some(oldest)) = (self.rate, recent.clone().next()) else {
            return false;
        };
        let bytes: u128 = recent.map(|it| u128::from(it.bytes)).sum();
        let elapsed = now.since(oldest.start).max(shortest);
        bytes * u128::from(NANOS_PER_SECOND) > u128::from(rate) * u128::from(elapsed.as_nanos())
    }
}

impl Cluster {
    /// Reads a topic's two lists of throttled replicas into its partitions.
    pub(crate) fn list_throttled_replicas(&mut self, config: &Config, topic: TopicIndex) {
        let partitions = self.partitions_of(topic).to_vec();
        let mut masks = vec![[0_u128; 2]; partitions.len()];
        for (role, key) in THROTTLED_REPLICAS.into_iter().enumerate() {
            let list = self
                .topic_configs(topic)
                .get(key)
                .map_or("", |it| it.trim());
            if list == "*" {
                for mask in &mut *masks {
                    mask[role] = u128::MAX;
                }
            }
            for (number, id) in throttled_replicas(list).unwrap_or_default() {
                let broker = config.brokers.iter().position(|it| it.id == id);
                if let Some((mask, broker)) = masks.get_mut(number as usize).zip(broker) {
                    mask[role] |= 1 << broker;
                }
            }
        }
        for (index, masks) in partitions.into_iter().zip(masks) {
            let partition = self.partitions.untracked(index.index());
            partition.throttled = masks;
            partition.is_throttled = masks != [0; 2];
        }
    }

    fn is_listed_as(&self, role: usize, broker: BrokerIndex, index: PartitionIndex) -> bool {
        self.partitions[index.index()].throttled[role] >> broker.0 & 1 == 1
    }

    fn is_over_quota(
        &self,
        now: SimTime,
        (role, broker): (usize, BrokerIndex),
        index: PartitionIndex,
    ) -> bool {
        // A leader also records its empty responses, so its window is always full.
        let shortest = if role == LEADER { WINDOW } else { SAMPLE };
        self.is_listed_as(role, broker, index)
            && self.brokers[broker.index()].throttle.quotas[role].is_exceeded(now, shortest)
    }

    /// A follower counts as out of sync until its first fetch from a leader, even in the ISR.
    pub(super) fn may_start_fetching(
        &self,
        now: SimTime,
        follower: BrokerIndex,
        index: PartitionIndex,
    ) -> bool {
        !self.partitions[index.index()].is_throttled
            || !self.is_over_quota(now, (FOLLOWER, follower), index)
    }

    /// Whether a follower's fetch gets a throttled partition now. If not, the leader checks again
    /// when the fetch would be renewed.
    pub(super) fn may_send(
        &mut self,
        ctx: &mut Context<'_>,
        (follower, leader): (BrokerIndex, BrokerIndex),
        index: PartitionIndex,
    ) -> bool {
        let partition = &self.partitions[index.index()];
        let lags = partition.replica_end(follower) < partition.high_watermark_at(leader);
        let is_held = (lags && self.is_over_quota(ctx.now, (FOLLOWER, follower), index))
            || (!partition.isr.contains(&follower)
                && self.is_over_quota(ctx.now, (LEADER, leader), index));
        let wait_ms = self.brokers[follower.index()]
            .settings
            .replication
            .fetch_wait_max_ms;
        let broker = &mut self.brokers[leader.index()];
        if is_held && broker.throttle.wakes <= ctx.now {
            broker.throttle.wakes = ctx.now + SimSpan::from_millis(wait_ms.max(1));
            let event = Event::ReplicationQuota {
                broker: leader,
                incarnation: broker.incarnation,
            };
            let wakes = broker.throttle.wakes;
            ctx.queue.push(wakes, Rank::broker(leader), event);
        }
        !is_held
    }

    /// Counts the bytes of one partition in a response that is complete.
    pub(super) fn record_throttled(
        &mut self,
        now: SimTime,
        (follower, leader): (BrokerIndex, BrokerIndex),
        (index, bytes): (PartitionIndex, u64),
    ) {
        for (role, broker) in [(LEADER, leader), (FOLLOWER, follower)] {
            if self.is_listed_as(role, broker, index) {
                self.brokers[broker.index()].throttle.quotas[role].record(now, bytes);
            }
        }
    }

    /// A leader checks the fetches that it holds back.
    pub(crate) fn on_replication_quota(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        incarnation: u32,
    ) {
        let broker = &self.brokers[at.index()];
        if broker.incarnation == incarnation && broker.is_serving() {
            self.serve_fetchers_of(ctx, at);
        }
    }
}
