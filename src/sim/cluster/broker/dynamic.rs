//! Dynamic broker configuration: validating changes and applying them to brokers and topics.
//!
//! Precedence: topic override, per-broker dynamic value, cluster-wide dynamic default, then the
//! broker's properties file. A change takes effect when the broker applies the metadata. Source:
//! `DynamicBrokerConfig`, `ConfigurationControlManager`.
//!
//! Simplifications: all replicas of a partition have the settings of its leader; replication
//! throttles apply at once; `num.io.threads` is the only thread count with an effect.

use std::sync::Arc;

use crate::kafka::config::broker::dynamic::{self, Level, THROTTLES};
use crate::kafka::config::{ConfigKey, broker, topic};
use crate::kafka::error::ErrorCode;
use crate::kafka::settings::{BrokerSettings, TopicSettings};
use crate::sim::cluster::Cluster;
use crate::sim::cluster::controller::configs::MIN_ISR;
use crate::sim::cluster::controller::election::Eligible;
use crate::sim::config::Config;
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::sim::runtime::context::Context;

/// The dynamic configurations of brokers, as the controller has them.
#[derive(Clone, Debug)]
pub(crate) struct Dynamic {
    /// The cluster-wide default, then the overrides of each broker.
    levels: Arc<Vec<Level>>,
    /// Whether any has been changed; until then brokers have nothing to apply.
    is_changed: bool,
}

impl Dynamic {
    /// Empty, except for the cluster-wide `min.insync.replicas` that ELR requires.
    pub(crate) fn new(config: &Config) -> Self {
        let mut levels = vec![Level::new(); 1 + config.brokers.len()];
        if let (Eligible::Tracked, Some(first)) = (Eligible::of(config), config.brokers.first()) {
            let least = first.settings.topic_defaults.min_insync_replicas;
            levels[0].insert(MIN_ISR.to_owned(), least.to_string());
        }
        Self {
            levels: Arc::new(levels),
            is_changed: false,
        }
    }

    fn change(&mut self, broker: Option<BrokerIndex>, changes: &[(String, Option<String>)]) {
        dynamic::apply(
            &mut Arc::make_mut(&mut self.levels)[config_index(broker)],
            changes,
        );
        self.is_changed = true;
    }

    /// The properties in `file`, overridden by the dynamic configuration.
    fn over(
        &self,
        file: &[(String, String)],
        broker: Option<BrokerIndex>,
    ) -> Vec<(String, String)> {
        let mut all: Level = file.iter().cloned().collect();
        all.extend(self.levels[0].clone());
        all.extend(self.levels[config_index(broker)].clone());
        all.into_iter().collect()
    }
}

fn config_index(broker: Option<BrokerIndex>) -> usize {
    broker.map_or(0, |broker| 1 + broker.index())
}

/// Parses properties that have already been validated.
fn settings(config: &Config, mut pairs: Vec<(String, String)>) -> BrokerSettings {
    pairs.retain(|(name, _)| broker::find(name).is_some());
    let checked = broker::validate(config.kafka, &pairs);
    checked.map_or_else(|_| config.brokers[0].settings.clone(), |(it, _)| it)
}

impl Cluster {
    /// The dynamic configuration of a broker, or the default of the cluster.
    pub(crate) fn broker_configs(&self, broker: Option<BrokerIndex>) -> &Level {
        &self.dynamic.levels[config_index(broker)]
    }

    /// Fails with an admin tool's timeout if the broker is not serving. A real tool retries first.
    pub(crate) fn check_answers(&self, broker: BrokerIndex) -> Result<(), String> {
        if self.brokers[broker.index()].is_serving() {
            return Ok(());
        }
        Err("TimeoutException: Timed out waiting for a node assignment.".to_owned())
    }

    /// Checks well-formed changes against the cluster's state. The error is the exception text.
    pub(crate) fn check_broker(
        &self,
        config: &Config,
        broker: Option<BrokerIndex>,
        changes: &[(String, Option<String>)],
    ) -> Result<(), String> {
        let serving = broker.map_or(Ok(()), |broker| self.check_answers(broker));
        serving.map_err(|timeout| format!("{timeout} Call: incrementalAlterConfigs"))?;
        let checked = self.check_broker_changes(config, broker, changes);
        checked.map_err(|(error, why)| format!("{}: {why}", error.exception().simple_name()))
    }

    /// The error and message with which the cluster refuses well-formed changes.
    pub(crate) fn check_broker_changes(
        &self,
        config: &Config,
        broker: Option<BrokerIndex>,
        changes: &[(String, Option<String>)],
    ) -> Result<(), (ErrorCode, String)> {
        let is_tracked = self.controller.tracks_elr();
        for (_, value) in changes
            .iter()
            .filter(|(key, _)| is_tracked && key == MIN_ISR)
        {
            let (level, action) = match (broker, value) {
                (Some(_), _) => ("Broker", "altered"),
                (None, None) => ("Cluster", "removed"),
                (None, Some(_)) => continue,
            };
            let why = format!("{level}-level {MIN_ISR} cannot be {action} while ELR is enabled.");
            return Err((ErrorCode::InvalidConfig, why));
        }
        let mut after = self.dynamic.clone();
        after.change(broker, changes);
        let file = &config.brokers[broker.map_or(0, BrokerIndex::index)].given;
        dynamic::check_command(&self.dynamic.over(file, broker), &after.over(file, broker))
            .map_err(|why| (ErrorCode::InvalidRequest, why))
    }

    /// Applies changes that [`Cluster::check_broker`] has accepted.
    pub(crate) fn set_broker(
        &mut self,
        ctx: &mut Context<'_>,
        broker: Option<BrokerIndex>,
        changes: &[(String, Option<String>)],
    ) {
        self.dynamic.change(broker, changes);
        self.apply_throttle_rates();
        // Unlike that of a topic, a broker's setting is written even if its value stays.
        let clears_elr = self.controller.tracks_elr() && changes.iter().any(|it| it.0 == MIN_ISR);
        // The controller reads the cluster's default at once, also for partitions without a leader.
        let defaults = self.log_defaults(ctx.config, None);
        for (topic, partitions) in (0..).map(TopicIndex).zip(&self.topics) {
            let new = self.settings_over(ctx.config, topic, &defaults);
            for index in partitions.iter() {
                let settings = &mut self.partitions[index.index()].settings;
                settings.unclean_leader_election = new.unclean_leader_election;
                if clears_elr {
                    settings.min_insync_replicas = new.min_insync_replicas;
                }
            }
        }
        let mut image = self.controller.image().clone();
        if clears_elr {
            let all: Vec<_> = self.partitions_in(&image).collect();
            Self::clear_elr(&mut image, &all);
        }
        self.publish(ctx, image);
    }

    /// Sets or removes both replication throttles of these brokers, skipping any not serving.
    pub(crate) fn set_throttle_rates(&mut self, brokers: &[BrokerIndex], rate: Option<u64>) {
        let change = |key: &ConfigKey| (key.name.to_owned(), rate.map(|it| it.to_string()));
        let changes: Vec<_> = THROTTLES.iter().map(change).collect();
        for &broker in brokers {
            if self.brokers[broker.index()].is_serving() {
                let levels = Arc::make_mut(&mut self.dynamic.levels);
                dynamic::apply(&mut levels[config_index(Some(broker))], &changes);
            }
        }
        self.apply_throttle_rates();
    }

    fn apply_throttle_rates(&mut self) {
        let default = &self.dynamic.levels[0];
        let levels = &self.dynamic.levels[1..];
        for (broker, own) in self.brokers.iter_mut().zip(levels) {
            for (quota, key) in broker.throttle.quotas.iter_mut().zip(THROTTLES) {
                let rate = own.get(key.name).or_else(|| default.get(key.name));
                quota.rate = rate.and_then(|it| it.trim().parse().ok());
            }
        }
    }

    /// Applies the latest dynamic configuration to a broker and the partitions that it leads.
    pub(crate) fn apply_configs(&mut self, config: &Config, at: BrokerIndex) {
        if !self.dynamic.is_changed {
            return;
        }
        let pairs = self
            .dynamic
            .over(&config.brokers[at.index()].given, Some(at));
        let broker = &mut self.brokers[at.index()];
        let changed = settings(config, pairs);
        broker.settings.transactions = changed.transactions;
        broker.settings.requests.num_io_threads = changed.requests.num_io_threads;
        let defaults = self.log_defaults(config, Some(at));
        for (topic, partitions) in (0..).map(TopicIndex).zip(&self.topics) {
            let settings = self.settings_over(config, topic, &defaults);
            for &index in partitions.iter() {
                if self.controller.image().partition(index).leader == Some(at) {
                    self.partitions[index.index()].settings = settings.clone();
                }
            }
        }
    }

    /// The defaults for settings that a topic does not override, under this leader.
    pub(crate) fn log_defaults(
        &self,
        config: &Config,
        leader: Option<BrokerIndex>,
    ) -> TopicSettings {
        let first = &config.brokers[0];
        if !self.dynamic.is_changed {
            return first.settings.topic_defaults.clone();
        }
        let of = |broker| settings(config, self.dynamic.over(&first.given, broker)).topic_defaults;
        TopicSettings {
            unclean_leader_election: of(None).unclean_leader_election,
            ..of(leader)
        }
    }

    /// A topic's overrides, applied on top of `defaults`.
    pub(crate) fn settings_over(
        &self,
        config: &Config,
        topic: TopicIndex,
        defaults: &TopicSettings,
    ) -> TopicSettings {
        let own: Vec<_> = self.topic_configs(topic).clone().into_iter().collect();
        let checked = topic::validate(config.kafka, defaults, &own);
        checked.map_or_else(|_| defaults.clone(), |(settings, _)| settings)
    }
}
