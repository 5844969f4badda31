//! The state of a run from which metric readers compute their values, and helpers that summarise
//! partition views: consumer lag and skew.

use std::collections::BTreeMap;

use super::latency::Latency;
use super::transactions::Transactions;
use crate::insight::ledger::Ledger;
use crate::sim::Simulation;
use crate::sim::ids::{GroupIndex, PartitionIndex, ProducerIndex, TopicIndex, TopicPartition};
use crate::sim::simulation::sample::Views;
use crate::sim::view::{
    ConsumerView, GroupPartitionView, GroupView, PartitionView, ProducerView, RdkafkaFigure,
};

/// Knows where the input of a partition begins for a group that has no offset in it.
pub(crate) trait GroupStarts {
    /// `None` until the group's start-up is over.
    fn lag_without_offset(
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
    starts: &'a dyn GroupStarts,
}

impl<'a> Reading<'a> {
    pub(crate) fn new(
        simulation: &'a Simulation,
        views: &'a Views,
        ledger: &'a Ledger,
        latency: &'a Latency,
        transactions: &'a Transactions,
        starts: &'a dyn GroupStarts,
    ) -> Self {
        Self {
            simulation,
            producers: &views.producers,
            partitions: &views.partitions,
            changed: &views.changed,
            groups: &views.groups,
            consumers: &views.consumers,
            ledger,
            latency,
            transactions,
            starts,
        }
    }

    /// A group's lag in a partition, even if it has no offset there.
    #[inline]
    pub(crate) fn lag(&self, group: GroupIndex, view: &GroupPartitionView) -> Option<u64> {
        view.lag()
            .or_else(|| self.starts.lag_without_offset(group, view, self.simulation))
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

/// The largest lag of any group, for each consumed partition.
pub fn lags(groups: &[GroupView]) -> BTreeMap<PartitionIndex, u64> {
    let mut lags = BTreeMap::new();
    for view in groups.iter().flat_map(|group| &group.partitions) {
        if let Some(lag) = view.lag() {
            let worst = lags.entry(view.partition).or_insert(0);
            *worst = lag.max(*worst);
        }
    }
    lags
}

/// The partitions of one topic, from views sorted by topic and partition number.
pub fn of_topic(partitions: &[PartitionView], topic: TopicIndex) -> &[PartitionView] {
    let first = partitions.partition_point(|partition| partition.topic < topic);
    let after = partitions.partition_point(|partition| partition.topic <= topic);
    &partitions[first..after]
}

/// How unevenly records are spread over the partitions of a topic.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Spread {
    /// The fullest partition.
    pub fullest: PartitionIndex,
    /// The fullest partition's records divided by the mean of all partitions.
    pub max_over_mean: f64,
    /// The coefficient of variation: standard deviation divided by mean.
    pub cv: f64,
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
