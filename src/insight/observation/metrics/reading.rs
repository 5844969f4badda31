//! The state of a run from which metric readers compute their values, and helpers that summarise
//! partition views: consumer lag and skew.

use super::latency::Latency;
use super::transactions::Transactions;
use crate::insight::observation::ledger::Ledger;
use crate::sim::Simulation;
use crate::sim::ids::{GroupIndex, PartitionIndex, ProducerIndex, TopicIndex, TopicPartition};
use crate::sim::view::{
    ConsumerView, GroupPartitionView, GroupView, PartitionView, ProducerView, RdkafkaFigure,
};

/// The source of lag for metrics: the groups' accounts, which belong to a later stage.
pub(crate) trait GroupLags {
    /// A group's lag in one partition; `None` while it is unknown.
    fn partition_lag(
        &self,
        group: GroupIndex,
        view: &GroupPartitionView,
        simulation: &Simulation,
    ) -> Option<u64>;
}

/// Everything that a metric's reader can use. The views are those of the last sample.
#[derive(Clone, Copy)]
pub(crate) struct Reading<'a> {
    pub(crate) simulation: &'a Simulation,
    pub(crate) producers: &'a [ProducerView],
    pub(crate) partitions: &'a [PartitionView],
    /// The indices in `partitions` of those that may have changed since the previous sample.
    pub(crate) changed: &'a [u32],
    pub(crate) groups: &'a [GroupView],
    pub(crate) consumers: &'a [ConsumerView],
    pub(crate) ledger: &'a Ledger,
    pub(crate) latency: &'a Latency,
    pub(crate) transactions: &'a Transactions,
    pub(crate) lags: &'a dyn GroupLags,
}

/// The [`Reading`] of an `Insight`. Unlike a method, this leaves its other fields free to change.
macro_rules! reading_of {
    ($insight:expr, $simulation:expr) => {
        $crate::insight::observation::metrics::reading::Reading {
            simulation: $simulation,
            producers: &$insight.views.producers,
            partitions: &$insight.views.partitions,
            changed: &$insight.views.changed,
            groups: &$insight.views.groups,
            consumers: &$insight.views.consumers,
            ledger: &$insight.ledger,
            latency: &$insight.latency,
            transactions: &$insight.transactions,
            lags: &$insight.group_accounts,
        }
    };
}
pub(crate) use reading_of;

impl Reading<'_> {
    /// A group's lag in a partition, even if it has no offset there.
    #[inline]
    pub(crate) fn lag(&self, group: GroupIndex, view: &GroupPartitionView) -> Option<u64> {
        self.lags.partition_lag(group, view, self.simulation)
    }

    /// `producer`, unless it is a clone that a rewind has removed.
    #[inline]
    pub(super) fn existing(&self, producer: ProducerIndex) -> Option<ProducerIndex> {
        (producer.index() < self.simulation.config().producers.len()).then_some(producer)
    }

    #[inline]
    pub(super) fn statistic(
        &self,
        producer: ProducerIndex,
        statistic: RdkafkaFigure,
    ) -> Option<f64> {
        self.simulation
            .rdkafka_figure(self.existing(producer)?, statistic)
    }

    #[inline]
    pub(super) fn partition(&self, name: TopicPartition) -> Option<&PartitionView> {
        let index = self
            .partitions
            .binary_search_by_key(&name, PartitionView::name);
        self.partitions.get(index.ok()?)
    }
}

/// The partitions of one topic, from views sorted by topic and partition number.
pub(crate) fn of_topic(partitions: &[PartitionView], topic: TopicIndex) -> &[PartitionView] {
    let first = partitions.partition_point(|partition| partition.topic < topic);
    let after = partitions.partition_point(|partition| partition.topic <= topic);
    &partitions[first..after]
}

/// How unevenly records are spread over the partitions of a topic.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Spread {
    /// The fullest partition.
    pub(crate) fullest: PartitionIndex,
    /// The fullest partition's records divided by the mean of all partitions.
    pub max_over_mean: f64,
    /// The coefficient of variation: standard deviation divided by mean.
    pub(crate) cv: f64,
}

impl Spread {
    /// The spread over these partitions; `None` while they have no records.
    pub fn of(partitions: &[PartitionView]) -> Option<Self> {
        let fullest = partitions
            .iter()
            .max_by_key(|partition| partition.records_in)?;
        let total: u64 = partitions
            .iter()
            .map(|partition| partition.records_in)
            .sum();
        if total == 0 {
            return None;
        }
        let mean = total as f64 / partitions.len() as f64;
        let variance = partitions
            .iter()
            .map(|partition| partition.records_in as f64 - mean)
            .map(|difference| difference * difference)
            .sum::<f64>()
            / partitions.len() as f64;
        Some(Self {
            fullest: fullest.index,
            max_over_mean: fullest.records_in as f64 / mean,
            cv: libm::sqrt(variance) / mean,
        })
    }
}
