//! The values behind the JMX gauges of brokers and controllers, each computed from that process's
//! own, possibly stale, view of the cluster.
//!
//! Source: the gauges of `Partition`, `ReplicaManager` and `ControllerMetadataMetrics`.

use super::Cluster;
use super::broker::Process;
use super::broker::meters::Meters;
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicIndex};
use crate::sim::log::partition::Partition;
use crate::sim::protocol::metadata::Image;

/// One replica, as its broker sees it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ReplicaState {
    pub(crate) broker: BrokerIndex,
    pub(crate) partition: PartitionIndex,
    /// Only if the broker believes that it leads.
    pub(crate) leader: Option<LeaderState>,
    pub(crate) start_offset: u64,
    pub(crate) end_offset: u64,
    pub(crate) last_stable_offset_lag: u64,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct LeaderState {
    pub(crate) isr: usize,
    pub(crate) min_isr: usize,
    /// Without the replicas that a reassignment adds.
    pub(crate) replication_factor: usize,
    pub(crate) is_reassigning: bool,
}

impl LeaderState {
    fn of(partition: &Partition, at: BrokerIndex) -> Option<Self> {
        let isr = if partition.is_led_by(at) {
            &partition.isr
        } else {
            &partition.stale_leader(at)?.isr
        };
        Some(Self {
            isr: isr.len(),
            min_isr: partition.effective_min_isr(),
            replication_factor: partition.assignment().count() - partition.adding().len(),
            is_reassigning: partition.reassignment.is_some(),
        })
    }
}

impl Cluster {
    /// The meters of a broker that serves.
    pub(crate) fn meters(&self, at: BrokerIndex) -> Option<&Meters> {
        let broker = &self.brokers[at.index()];
        broker.is_serving().then_some(&broker.meters)
    }

    /// Kafka's `BrokerState`, unless the process is dead or hangs.
    pub(crate) fn broker_state_code(&self, at: BrokerIndex) -> Option<u8> {
        match self.brokers[at.index()].process {
            Process::Starting => Some(1),
            Process::Up => Some(3),
            Process::ShuttingDown => Some(6),
            Process::Paused | Process::Down => None,
        }
    }

    pub(crate) fn has_offline_log_directory(&self, at: BrokerIndex) -> bool {
        self.brokers[at.index()].is_halting
    }

    pub(crate) fn replica_state(
        &self,
        at: BrokerIndex,
        index: PartitionIndex,
    ) -> Option<ReplicaState> {
        let broker = &self.brokers[at.index()];
        let partition = &self.partitions[index.index()];
        let replica = partition.replica(at)?;
        if !broker.is_serving() || !has_partition(&broker.image, index) {
            return None;
        }
        let leader = LeaderState::of(partition, at);
        let high_watermark =
            leader.map_or(replica.high_watermark, |_| partition.high_watermark_at(at));
        Some(ReplicaState {
            broker: at,
            partition: index,
            leader,
            start_offset: partition.log.start_offset().min(replica.end_offset),
            end_offset: replica.end_offset,
            last_stable_offset_lag: high_watermark
                .min(partition.high_watermark)
                .saturating_sub(partition.last_stable_offset()),
        })
    }

    pub(crate) fn replicas_of(&self, at: BrokerIndex) -> &[PartitionIndex] {
        &self.brokers[at.index()].replica_of
    }

    /// The largest lag that a follower saw in a response of a leader that it still follows.
    pub(crate) fn max_fetcher_lag(&self, at: BrokerIndex) -> Option<u64> {
        let follows = |leader| {
            let partitions = self.replicas_of(at).iter();
            let mut replicas = partitions.filter_map(|it| self.partitions[it.index()].replica(at));
            replicas.any(|replica| replica.source.is_from(leader))
        };
        let lags = self.meters(at)?.lags().iter().filter(|it| follows(it.0));
        Some(lags.map(|it| it.1).max().unwrap_or(0))
    }

    /// Whether all of a partition's replicas are in its ISR, according to the controller.
    pub(super) fn is_fully_replicated(&self, index: PartitionIndex) -> bool {
        let isr = &self.controller.image().partition(index).isr;
        isr.len() >= self.partition(index).assignment().count()
    }

    /// The metadata that a broker has applied.
    pub(crate) fn applied_image(&self, at: BrokerIndex) -> &Image {
        &self.brokers[at.index()].image
    }

    /// The unclean elections that the controller in a broker's process has seen.
    pub(crate) fn unclean_elections_at(&self, at: BrokerIndex) -> u64 {
        self.brokers[at.index()].meters.unclean_elections
    }

    /// The partitions in some metadata, with those of `__transaction_state`.
    pub(crate) fn partitions_in<'a>(
        &'a self,
        image: &'a Image,
    ) -> impl Iterator<Item = PartitionIndex> + 'a {
        let of_topics = image.topics.iter().flat_map(|it| it.partitions.iter());
        of_topics.chain(self.transactions.state_log()).copied()
    }
}

fn has_partition(image: &Image, index: PartitionIndex) -> bool {
    let name = index.name();
    let topic = image.topics.get(name.topic.index());
    name.topic == TopicIndex::TRANSACTION_STATE
        || topic.is_some_and(|it| (name.number as usize) < it.partitions.len())
}
