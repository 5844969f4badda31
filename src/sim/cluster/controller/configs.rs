//! Topics whose configuration changes while the cluster runs.
//!
//! Simplification: a change reaches all brokers at once.

use std::sync::Arc;

use crate::kafka::config::broker::dynamic::{self, Level};
use crate::kafka::config::topic::altered;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::controller::quorum::NO_CONTROLLER;
use crate::sim::ids::TopicIndex;
use crate::sim::runtime::context::Context;

impl Cluster {
    /// What was set on a topic itself.
    pub fn topic_configs(&self, topic: TopicIndex) -> &Level {
        &self.topic_configs[topic.index()]
    }

    /// `kafka-configs.sh --alter` of a topic: what has no value is the brokers' default again.
    pub fn set_topic(
        &mut self,
        ctx: &mut Context<'_>,
        topic: TopicIndex,
        changes: &[(String, Option<String>)],
    ) -> Result<(), &'static str> {
        if !self.is_controlled(ctx) {
            return Err(NO_CONTROLLER);
        }
        if self.controller.image().topic(topic).partitions.is_empty() {
            return Err("the topic does not exist");
        }
        for &index in self.topics[topic.index()].clone().iter() {
            let leader = self.controller.image.partition(index).leader;
            let defaults = self.log_defaults(ctx.config, leader);
            let partition = &mut self.partitions[index.index()];
            partition.settings = altered(ctx.config.kafka, &partition.settings, &defaults, changes)
                .map_err(|_| "the broker rejects this configuration")?;
            // A lower min.insync.replicas may commit what waited for it.
            if partition.advance_high_watermark() {
                self.check_purgatory(ctx, index);
            }
        }
        let own = &mut Arc::make_mut(&mut self.topic_configs)[topic.index()];
        dynamic::apply(own, changes);
        Ok(())
    }
}
