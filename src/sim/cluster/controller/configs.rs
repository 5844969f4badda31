//! The controller's store of per-topic configuration overrides, and changes to them.
//!
//! Simplification: a change reaches all brokers at once.

use std::sync::Arc;

use crate::kafka::config::broker::dynamic::{self, Level};
use crate::kafka::config::topic::altered;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::controller::quorum::NO_CONTROLLER;
use crate::sim::config::Config;
use crate::sim::ids::TopicIndex;
use crate::sim::runtime::context::Context;

pub(in crate::sim::cluster) const MIN_ISR: &str = "min.insync.replicas";

/// The overrides of every topic.
#[derive(Clone, Debug)]
pub(in crate::sim::cluster) struct TopicConfigs {
    /// By topic.
    own: Vec<Level>,
    consumer_offsets: Level,
    transaction_state: Level,
}

impl TopicConfigs {
    pub(in crate::sim::cluster) fn new(config: &Config) -> Self {
        let level = |pairs: &[(&str, &str)]| -> Level {
            let compacted = [
                ("cleanup.policy", "compact"),
                ("segment.bytes", "104857600"),
            ];
            let all = compacted.iter().chain(pairs);
            all.map(|&(key, value)| (key.into(), value.into()))
                .collect()
        };
        let first = config.brokers.first();
        let min_isr = first.map_or(1, |it| it.settings.transactions.state_log_min_isr);
        let own = config.topics.iter().map(|topic| {
            let given = topic.existing.iter().flat_map(|it| it.given.clone());
            given.collect()
        });
        Self {
            own: own.collect(),
            consumer_offsets: level(&[("compression.type", "producer")]),
            transaction_state: level(&[
                ("compression.type", "uncompressed"),
                (MIN_ISR, &min_isr.to_string()),
                ("unclean.leader.election.enable", "false"),
            ]),
        }
    }

    pub(in crate::sim::cluster) fn reserve(&mut self, topics: usize) {
        self.own.resize(topics, Level::new());
    }
}

impl Cluster {
    /// A topic's configuration overrides.
    pub(crate) fn topic_configs(&self, topic: TopicIndex) -> &Level {
        match topic {
            TopicIndex::CONSUMER_OFFSETS => &self.topic_configs.consumer_offsets,
            TopicIndex::TRANSACTION_STATE => &self.topic_configs.transaction_state,
            _ => &self.topic_configs.own[topic.index()],
        }
    }

    pub(super) fn topic_configs_mut(&mut self, topic: TopicIndex) -> &mut Level {
        let all = Arc::make_mut(&mut self.topic_configs);
        match topic {
            TopicIndex::CONSUMER_OFFSETS => &mut all.consumer_offsets,
            TopicIndex::TRANSACTION_STATE => &mut all.transaction_state,
            _ => &mut all.own[topic.index()],
        }
    }

    /// `kafka-configs.sh --alter` of a topic. A key without a value reverts to the broker default.
    ///
    /// The high watermark stays. After a lower `min.insync.replicas`, waiting requests complete
    /// only with the next append, fetch or ISR change (`TopicConfigHandler.updateLogConfig`).
    pub(crate) fn set_topic(
        &mut self,
        ctx: &mut Context<'_>,
        topic: TopicIndex,
        changes: &[(String, Option<String>)],
    ) -> Result<(), &'static str> {
        if !self.is_controlled(ctx) {
            return Err(NO_CONTROLLER);
        }
        let image = self.controller.image();
        if image.topic(topic).partitions.is_empty() && topic.internal_name().is_none() {
            return Err("the topic does not exist");
        }
        let partitions = self.partitions_of(topic).to_vec();
        for &index in &partitions {
            let leader = self.controller.image.partition(index).leader;
            let defaults = self.log_defaults(ctx.config, leader);
            let partition = &mut self.partitions[index.index()];
            partition.settings = altered(ctx.config.kafka, &partition.settings, &defaults, changes)
                .map_err(|_| "the broker rejects this configuration")?;
        }
        let old_min_isr = self.topic_configs(topic).get(MIN_ISR).cloned();
        self.store_topic_configs(ctx.config, topic, changes);
        if self.topic_configs(topic).get(MIN_ISR) != old_min_isr.as_ref() {
            let mut image = (*self.controller.image).clone();
            if Self::clear_elr(&mut image, &partitions) {
                self.publish(ctx, image);
            }
        }
        Ok(())
    }

    pub(super) fn store_topic_configs(
        &mut self,
        config: &Config,
        topic: TopicIndex,
        changes: &[(String, Option<String>)],
    ) {
        dynamic::apply(self.topic_configs_mut(topic), changes);
        self.list_throttled_replicas(config, topic);
    }
}
