//! Topic deletion at the controller: removes the logs, configuration and committed offsets.
//!
//! Source: `ReplicationControlManager.deleteTopic`, `ReplicaManager.stopPartitions`.
//!
//! Simplifications: all replicas are deleted at once, and only the brokers' responses to clients
//! follow metadata propagation; a recreated topic continues its leader epochs, where Kafka starts
//! at 0 under a new topic id; as with retention, the ledger counts no record as lost.

use std::sync::Arc;

use crate::sim::cluster::Cluster;
use crate::sim::command::IfNeedless;
use crate::sim::config::{Config, HistoryDetail};
use crate::sim::ids::{PartitionIndex, TopicIndex};
use crate::sim::log::partition::Partition;
use crate::sim::protocol::metadata::{Image, PartitionImage};
use crate::sim::runtime::context::Context;

impl Cluster {
    /// Checks that a topic can be deleted. The error is the tool's message.
    pub(crate) fn check_deletion(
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
    pub(crate) fn delete_topic(&mut self, ctx: &mut Context<'_>, name: &str) {
        let Some((topic, _)) = self.existing(ctx.config).find(|(_, it)| *it == name) else {
            return;
        };
        for index in self.topics[topic.index()].iter() {
            self.records_deleted += self.partitions[index.index()].records_kept();
        }
        let mut image = self.remove_partitions(ctx, topic);
        image.topics[topic.index()].deletions += 1;
        self.topic_configs_mut(topic).clear();

        for group in &mut self.groups {
            group.remove_topic(topic);
        }
        self.publish(ctx, image);
    }

    /// Removes a topic's partitions from the brokers, and returns the metadata to publish.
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

    /// Fails the requests that wait at a partition, then deletes its log.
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
