//! Adding partitions to a topic at the controller (`kafka-topics.sh --alter`).
//!
//! Source: `ReplicationControlManager.createPartitions`. Existing partitions and records are
//! unchanged; new partitions start empty at offset 0. Brokers create their logs when they apply the
//! metadata, and clients learn of them at their next metadata refresh.
//!
//! Simplification: the tool reaches the controller at once, over no simulated link.

use std::borrow::Cow;
use std::ops::Range;
use std::sync::Arc;

use crate::kafka::settings::TopicSettings;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::controller::placement::RackList;
use crate::sim::cluster::controller::quorum::NO_CONTROLLER;
use crate::sim::config::{Config, HistoryDetail, PARTITIONS_MAX};
use crate::sim::fact::Fact;
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicIndex, TopicPartition};
use crate::sim::log::partition::{Partition, Replica};
use crate::sim::protocol::metadata::{Image, PartitionImage};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::queue::Rank;
use crate::sim::runtime::rng::{Purpose, Stream};

impl Cluster {
    /// The partition of this name, if it exists and has a log.
    pub fn find(&self, name: TopicPartition) -> Option<PartitionIndex> {
        let partitions = self.partitions_of(name.topic);
        partitions.get(name.number as usize).copied()
    }

    /// A topic's partitions by number. This also covers `__transaction_state`.
    pub(crate) fn partitions_of(&self, topic: TopicIndex) -> &[PartitionIndex] {
        match self.topics.get(topic.index()) {
            Some(partitions) => partitions,
            None if topic == TopicIndex::TRANSACTION_STATE => self.transactions.state_log(),
            None => &[],
        }
    }

    /// Checks that a topic can grow to `partitions`. The error is the controller's message.
    pub fn check_growth(
        &self,
        config: &Config,
        topic: TopicIndex,
        partitions: u32,
    ) -> Result<(), String> {
        let image = self.controller.image();
        let name = &config.topics[topic.index()].name;
        let has = image.topic(topic).partitions.len() as u32;
        if has == 0 {
            return Err(format!("Topic '{name}' does not exist as expected"));
        }
        if partitions == has {
            return Err(format!("Topic already has {has} partition(s)."));
        }
        if partitions < has {
            return Err(format!(
                "The topic {name} currently has {has} partition(s); {partitions} would not be an \
                 increase."
            ));
        }
        if (self.partitions.len() as u32).saturating_add(partitions - has) > PARTITIONS_MAX {
            return Err(format!(
                "a run has at most {PARTITIONS_MAX} partitions over all topics."
            ));
        }
        if !image.unfenced.contains(&true) {
            return Err("All brokers are currently fenced.".to_owned());
        }
        Ok(())
    }

    /// Checks a manual replica assignment that adds partitions to a topic.
    pub(crate) fn check_placement(
        &self,
        config: &Config,
        topic: TopicIndex,
        replicas: &[Vec<BrokerIndex>],
    ) -> Result<(), String> {
        self.check_growth(config, topic, replicas.len() as u32)?;
        let image = &self.controller.image;
        let existing = &image.topic(topic).partitions;
        let factor = self.partitions[existing[0].index()].assignment().count();
        for (number, replicas) in replicas.iter().enumerate().skip(existing.len()) {
            if replicas.len() != factor {
                return Err(format!(
                    "The manual partition assignment includes a partition with {} replica(s), but \
                     this is not consistent with previous partitions, which have {factor} \
                     replica(s).",
                    replicas.len()
                ));
            }
            self.check_any_active(number, replicas)?;
        }
        Ok(())
    }

    /// A new partition needs a broker that can lead it.
    pub(super) fn check_any_active(
        &self,
        number: usize,
        replicas: &[BrokerIndex],
    ) -> Result<(), String> {
        let image = &self.controller.image;
        if replicas
            .iter()
            .any(|&it| self.controller.is_active(image, it))
        {
            return Ok(());
        }
        Err(format!(
            "All brokers specified in the manual partition assignment for partition {number} are \
             fenced or in controlled shutdown."
        ))
    }

    /// Grows a topic to `partitions`, with the replication factor of its first partition.
    pub(crate) fn add_partitions(
        &mut self,
        ctx: &mut Context<'_>,
        topic: TopicIndex,
        partitions: u32,
    ) -> Result<(), Cow<'static, str>> {
        self.check_growth(ctx.config, topic, partitions)?;
        if !self.is_controlled(ctx) {
            return Err(NO_CONTROLLER.into());
        }
        let image = &self.controller.image;
        let ids = &image.topic(topic).partitions;
        let from = ids.len() as u32;
        let factor = self.partitions[ids[0].index()].assignment().count();
        let placed = self.place(ctx.config, topic, from..partitions, factor);
        self.grow(ctx, topic, placed);
        Ok(())
    }

    /// Adds partitions by manual assignment. `replicas` also lists the existing ones.
    pub(crate) fn place_partitions(
        &mut self,
        ctx: &mut Context<'_>,
        topic: TopicIndex,
        replicas: &[Vec<BrokerIndex>],
    ) -> Result<(), Cow<'static, str>> {
        self.check_placement(ctx.config, topic, replicas)?;
        if !self.is_controlled(ctx) {
            return Err(NO_CONTROLLER.into());
        }
        let has = self.controller.image.topic(topic).partitions.len();
        let placed = replicas.iter().skip(has).cloned().collect();
        self.grow(ctx, topic, placed);
        Ok(())
    }

    /// Chooses the replicas of the partitions with these numbers.
    pub(crate) fn place(
        &self,
        config: &Config,
        topic: TopicIndex,
        numbers: Range<u32>,
        factor: usize,
    ) -> Vec<Vec<BrokerIndex>> {
        let from = numbers.start as u16;
        let mut draws = Stream::new(config.seed, Purpose::Placement, u32::from(topic.0), from);
        let mut racks = RackList::new(&config.brokers, &self.controller.image.unfenced, &mut draws);
        numbers.map(|_| racks.place(factor)).collect()
    }

    /// Adds partitions with these replicas and the settings of the topic's first partition.
    fn grow(&mut self, ctx: &mut Context<'_>, topic: TopicIndex, placed: Vec<Vec<BrokerIndex>>) {
        let first = self.topics[topic.index()][0];
        let settings = self.partitions[first.index()].settings.clone();
        self.grow_with(ctx, topic, placed, &settings);
    }

    /// Adds partitions with these replicas and settings, and publishes them.
    pub(crate) fn grow_with(
        &mut self,
        ctx: &mut Context<'_>,
        topic: TopicIndex,
        placed: Vec<Vec<BrokerIndex>>,
        settings: &TopicSettings,
    ) {
        let mut image = (*self.controller.image).clone();
        let mut ids = image.topic(topic).partitions.to_vec();
        let from = ids.len() as u32;
        let detail = detail_of(ctx.config, topic);
        for (number, replicas) in (from..).zip(placed) {
            let name = TopicPartition { topic, number };
            let mut partition = Partition::new((topic, number), settings, &replicas, 0, detail);
            partition.has_strict_min_isr = ctx.config.kafka.has_strict_min_isr();
            // It is not served until its leader applies the metadata.
            partition.serving = None;
            for replica in &mut partition.replicas {
                *replica = Replica::new(replica.broker, 0);
            }
            ids.push(self.add(&mut image, name, partition));
        }
        self.topics[topic.index()] = ids.into();
        image.topics[topic.index()].partitions = Arc::clone(&self.topics[topic.index()]);
        self.list_throttled_replicas(ctx.config, topic);
        let to = self.topics[topic.index()].len() as u32;
        ctx.fact(Rank::CONTROLLER, Fact::PartitionsAdded { topic, from, to });
        self.publish(ctx, image);
    }

    /// Adds one partition. Its unfenced replicas form the ISR, and the first of them leads.
    fn add(
        &mut self,
        image: &mut Image,
        name: TopicPartition,
        mut partition: Partition,
    ) -> PartitionIndex {
        let next = PartitionIndex::new(self.partitions.len() as u32, name);
        let index = self.deleted.remove(&name).unwrap_or(next);
        let replicas = partition.replicas.iter().map(|replica| replica.broker);
        let isr: Vec<BrokerIndex> = replicas.filter(|b| image.unfenced[b.index()]).collect();
        partition.isr.clone_from(&isr);
        for replica in &partition.replicas {
            self.brokers[replica.broker.index()].replica_of.push(index);
        }
        if index == next {
            image.partitions.push(PartitionImage::new(isr));
            self.partitions.push(partition);
        } else {
            let state = &mut image.partitions[index.index()];
            *state = PartitionImage {
                epoch: state.epoch + 1,
                ..PartitionImage::new(isr)
            };
            self.partitions[index.index()] = partition;
        }
        index
    }
}

/// The detail in which a topic's log history is tracked.
fn detail_of(config: &Config, topic: TopicIndex) -> HistoryDetail {
    let existing = config.topics[topic.index()].existing.as_ref();
    existing.map_or(HistoryDetail::Sums, |existing| existing.history)
}
