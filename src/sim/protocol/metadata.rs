//! Cluster metadata as the controller publishes it: versioned images, shared and never changed.

use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicIndex};
use std::sync::{Arc, LazyLock};

/// One version of the cluster metadata.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Image {
    /// Grows by one with every change.
    pub version: u64,
    /// By [`PartitionIndex`].
    pub partitions: Vec<PartitionImage>,
    /// By [`BrokerIndex`]: registered and not fenced.
    pub(crate) unfenced: Vec<bool>,
    /// By [`TopicIndex`].
    pub topics: Vec<TopicImage>,
}

/// One topic in an image.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TopicImage {
    /// Its partitions by number; none while the cluster does not have the topic.
    pub partitions: Arc<[PartitionIndex]>,
    /// The number of times a topic of this name was deleted. It replaces Kafka's topic id.
    pub(crate) deletions: u32,
}

/// One partition in an image.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PartitionImage {
    /// Its leader.
    pub leader: Option<BrokerIndex>,
    /// Leader epoch.
    pub epoch: u32,
    /// Grows with every change of the leader, the ISR or the assignment.
    pub(crate) partition_epoch: u32,
    /// In-sync replicas.
    pub isr: Vec<BrokerIndex>,
    /// Replicas that left the ISR while too few remained, and may lead when it is empty.
    pub(crate) elr: Vec<BrokerIndex>,
    /// The last leader, while the partition has none.
    pub(crate) last_known_leader: Option<BrokerIndex>,
    /// Whether its leader was elected without being in sync.
    pub recovery: Recovery,
    /// Whether the partition was deleted with its topic.
    pub(crate) is_deleted: bool,
}

/// A leader's recovery state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Recovery {
    /// It was elected cleanly, or has changed the ISR since an unclean election.
    Recovered,
    /// It was elected uncleanly, and its ISR has not changed since.
    Recovering,
}

impl PartitionImage {
    /// A partition as it begins, led by the first of its in-sync replicas.
    pub fn new(isr: Vec<BrokerIndex>) -> Self {
        Self {
            leader: isr.first().copied(),
            epoch: 0,
            partition_epoch: 0,
            isr,
            elr: Vec::new(),
            last_known_leader: None,
            recovery: Recovery::Recovered,
            is_deleted: false,
        }
    }
}

impl Image {
    /// A topic. One that a command named after this version has no partitions.
    pub fn topic(&self, index: TopicIndex) -> &TopicImage {
        static UNKNOWN: LazyLock<TopicImage> = LazyLock::new(TopicImage::default);
        self.topics.get(index.index()).unwrap_or_else(|| &UNKNOWN)
    }

    /// All partitions of a topic that this version knows, in order of their numbers.
    pub(crate) fn partitions_of(&self, topic: TopicIndex) -> impl Iterator<Item = PartitionIndex> {
        self.topic(topic).partitions.iter().copied()
    }

    /// A partition that this image, or an earlier one, has.
    pub fn partition(&self, index: PartitionIndex) -> &PartitionImage {
        &self.partitions[index.index()]
    }

    /// A partition, unless it was added after this image.
    #[inline]
    pub fn find(&self, index: PartitionIndex) -> Option<&PartitionImage> {
        self.partitions.get(index.index())
    }
}
