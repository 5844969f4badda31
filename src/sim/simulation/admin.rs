//! The simulation's interface for Kafka's admin tools: validates their requests, and reads
//! configurations and the controller quorum.
//!
//! Simplification: requests reach the controller without network delay.

use crate::kafka::config::broker::dynamic::Level;
use crate::kafka::config::topic::check_release;
use crate::kafka::error::ErrorCode;
use crate::sim::cluster::{NO_CONTROLLER, ReassignFailure};
use crate::sim::command::{Command, Layout, Placement, Reassign};
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::sim::simulation::Simulation;
use crate::sim::time::SimTime;

pub(crate) use crate::sim::view::quorum::QuorumView;

impl Simulation {
    /// The state of the controller quorum; an error if no controller is active.
    pub(crate) fn quorum(&self) -> Result<QuorumView, &'static str> {
        let network_at = (self.now, &self.network);
        let is_led = self.cluster.is_controlled_at(network_at);
        is_led
            .then(|| self.cluster.quorum_view(network_at))
            .ok_or(NO_CONTROLLER)
    }

    /// Checks that the controller would accept a topic creation, deletion or broker configuration.
    pub(crate) fn check_admin(&self, command: &Command) -> Result<(), String> {
        self.check_admin_at(self.now, command)
    }

    pub(super) fn check_admin_at(&self, at: SimTime, command: &Command) -> Result<(), String> {
        let cluster = &self.cluster;
        let config = &*self.config;
        if !cluster.is_controlled_at((at, &self.network)) {
            return Err(NO_CONTROLLER.to_owned());
        }
        match command {
            Command::SetBroker { broker, changes } => {
                cluster.check_broker(config, *broker, changes)
            }
            Command::SetTopic { changes, .. } => {
                let set = changes
                    .iter()
                    .filter_map(|(key, value)| value.as_ref().and(Some(key)));
                check_release(config.kafka, set)
                    .map_err(|text| format!("InvalidConfigurationException: {text}"))
            }
            Command::CreateTopic(new) => cluster.check_creation(config, new),
            Command::DeleteTopic(name, if_needless) => {
                cluster.check_deletion(config, name, *if_needless)
            }
            _ => Ok(()),
        }
    }

    /// The error and message with which the cluster refuses a change of a serving broker.
    pub(crate) fn check_broker_changes(
        &self,
        broker: Option<BrokerIndex>,
        changes: &[(String, Option<String>)],
    ) -> Result<(), (ErrorCode, String)> {
        self.cluster
            .check_broker_changes(&self.config, broker, changes)
    }

    /// The existing topic that a new name collides with.
    pub(crate) fn colliding_topic(&self, name: &str) -> Option<&str> {
        self.cluster.colliding_topic(&self.config, name)
    }

    /// The partition count and replication factor that a new topic gets.
    pub(crate) fn layout_counts(&self, layout: &Layout) -> (u32, usize) {
        self.cluster.counts(layout)
    }

    /// Why `kafka-reassign-partitions.sh` would fail now, although its own checks pass.
    pub(crate) fn reassign_failure(&self, command: &Reassign) -> Option<ReassignFailure> {
        self.cluster.reassign_failure(&self.config, command)
    }

    /// The brokers whose throttles that tool removes for a plan.
    pub(crate) fn brokers_to_clear(&self, plan: &[Placement]) -> Vec<BrokerIndex> {
        self.cluster.brokers_to_clear(plan)
    }

    /// The dynamic configuration of a broker, or the default of the cluster.
    pub(crate) fn broker_configs(&self, broker: Option<BrokerIndex>) -> &Level {
        self.cluster.broker_configs(broker)
    }

    /// Fails with an admin tool's timeout if the broker is not serving.
    pub(crate) fn check_answers(&self, broker: BrokerIndex) -> Result<(), String> {
        self.cluster.check_answers(broker)
    }

    /// A topic's configuration overrides.
    pub(crate) fn topic_configs(&self, topic: TopicIndex) -> &Level {
        self.cluster.topic_configs(topic)
    }

    /// Grows with every change of the cluster's metadata.
    pub(crate) fn metadata_version(&self) -> u64 {
        self.cluster.controller().image().version
    }

    /// How often a topic of this name was deleted.
    pub(crate) fn deletions_of(&self, topic: TopicIndex) -> u32 {
        self.cluster.controller().image().topic(topic).deletions
    }
}
