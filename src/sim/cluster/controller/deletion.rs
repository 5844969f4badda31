//! Topics that are deleted: their logs, their configuration, and what groups committed in them.
//!
//! Source: `ReplicationControlManager.deleteTopic`, `ReplicaManager.stopPartitions`.
//!
//! Simplifications: all replicas go at once, also on brokers that hear of it later, and only what
//! brokers tell clients follows the metadata; leader epochs of a recreated topic count on, where
//! Kafka's begin at 0 under another topic id; as after retention, the ledger counts no record as
//! lost.

use std::sync::Arc;

use crate::sim::cluster::Cluster;
use crate::sim::command::IfNeedless;
use crate::sim::config::{Config, HistoryDetail};
use crate::sim::ids::{PartitionIndex, TopicIndex};
use crate::sim::log::partition::Partition;
use crate::sim::protocol::metadata::{Image, PartitionImage};
use crate::sim::runtime::context::Context;

impl Cluster {
    /// Whether a topic can be deleted; if not, why, in the tool's words.
    pub fn check_deletion(
        &self,
        config: &Config,
        name: &str,
        if_needless: IfNeedless,
    ) -> Result<(), String> {
        if if_needless == IfNeedless::Fail && self.existing(config).all(|(_, it)| it != name) {
            return Err(format!("Topic '{name}' does not exist as expected"));
        }
        Ok(())
    }

    /// Deletes the topic of this name, if there is one.
    pub fn delete_topic(&mut self, ctx: &mut Context<'_>, name: &str) {
        let Some((topic, _)) = self.existing(ctx.config).find(|(_, it)| *it == name) else {
            return;
        };
        let mut image = self.remove_partitions(ctx, topic);
        image.topics[topic.index()].deletions += 1;
        self.topic_configs_mut(topic).clear();

        for group in &mut self.groups {
            group.remove_topic(topic);
        }
        self.publish(ctx, image);
    }

    /// Takes all partitions of a topic from the brokers; gives the metadata that says so.
    pub(crate) fn remove_partitions(&mut self, ctx: &mut Context<'_>, topic: TopicIndex) -> Image {
        let removed = Arc::clone(&self.topics[topic.index()]);
        for &index in removed.iter() {
            self.remove_partition(ctx, index);
        }
        for broker in &mut self.brokers {
            broker.replica_of.retain(|it| it.name().topic != topic);
        }
        self.topics[topic.index()] = Arc::default();
        let mut image = (*self.controller.image).clone();
        image.topics[topic.index()].partitions = Arc::default();
        for index in removed.iter() {
            let state = &mut image.partitions[index.index()];
            *state = PartitionImage {
                epoch: state.epoch + 1,
                is_deleted: true,
                ..PartitionImage::new(Vec::new())
            };
        }
        image
    }

    /// Whoever waits at a partition hears that nobody leads it; then its log is gone.
    fn remove_partition(&mut self, ctx: &mut Context<'_>, index: PartitionIndex) {
        while let Some(stale) = self.partitions[index.index()].stale.first() {
            self.end_stale_leadership(ctx, (stale.broker, index));
        }
        let end = self.partitions[index.index()].high_watermark;
        ctx.coverage.delete(index.name(), end);
        self.partitions[index.index()].vacate();
        self.check_purgatory(ctx, index);
        let partition = &mut self.partitions[index.index()];
        self.deleted_real.extend(partition.log.real_records());
        let name = (partition.topic, partition.number);
        *partition = Partition::new(name, &partition.settings, &[], 0, HistoryDetail::Sums);
        self.deleted.insert(index.name(), index);
    }
}
