//! Topic creation at the controller, by an admin tool or by auto-creation.
//!
//! Source: `ReplicationControlManager.createTopics`. Leaders serve when the metadata reaches them.
//!
//! Simplification: a topic's history detail comes from the scenario, and defaults to sums. A topic
//! created with `cleanup.policy=compact` is therefore compacted only if the scenario began with a
//! compacted topic of that name.

use crate::kafka::config::topic::check_release;
use crate::sim::cluster::Cluster;
use crate::sim::command::{IfNeedless, Layout, NewTopic};
use crate::sim::config::{Config, PARTITIONS_MAX};
use crate::sim::fact::Fact;
use crate::sim::ids::TopicIndex;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::queue::Rank;

impl Cluster {
    /// The topics that exist in the controller's metadata, with their names.
    pub(crate) fn existing<'a>(
        &'a self,
        config: &'a Config,
    ) -> impl Iterator<Item = (TopicIndex, &'a str)> {
        let topics = (0..).map(TopicIndex).zip(&config.topics);
        topics
            .filter(|(topic, _)| self.has(*topic))
            .map(|(topic, known)| (topic, known.name.as_str()))
    }

    fn has(&self, topic: TopicIndex) -> bool {
        let known = self.controller.image.topics.get(topic.index());
        known.is_some_and(|known| !known.partitions.is_empty())
    }

    /// Checks that a topic can be created. The error is the controller's message.
    pub(crate) fn check_creation(&self, config: &Config, new: &NewTopic) -> Result<(), String> {
        let name = &new.name;
        if self.has(new.topic) {
            return match new.if_needless {
                IfNeedless::Fail => Err(format!("Topic '{name}' already exists.")),
                IfNeedless::Pass => Ok(()),
            };
        }
        if let Some(other) = self.colliding_topic(config, name) {
            return Err(format!(
                "Topic '{name}' collides with existing topic: {other}"
            ));
        }
        check_release(config.kafka, new.given.iter().map(|(key, _)| key))?;
        let (partitions, factor) = self.counts(&new.layout);
        let kept = self
            .deleted
            .keys()
            .filter(|it| it.topic == new.topic)
            .count();
        if ((self.partitions.len() - kept) as u32).saturating_add(partitions) > PARTITIONS_MAX {
            return Err(format!(
                "a run has at most {PARTITIONS_MAX} partitions over all topics."
            ));
        }
        self.check_brokers(&new.layout, factor)
    }

    /// An existing topic with the same name in metrics, where `.` becomes `_`.
    pub(crate) fn colliding_topic<'a>(&'a self, config: &'a Config, name: &str) -> Option<&'a str> {
        let in_metrics = |name: &str| name.replace('.', "_");
        let mut others = self.existing(config).map(|it| it.1);
        others.find(|other| in_metrics(other) == in_metrics(name))
    }

    fn check_brokers(&self, layout: &Layout, factor: usize) -> Result<(), String> {
        let unfenced = &self.controller.image.unfenced;
        if let Layout::Placed(placed) = layout {
            for (number, replicas) in placed.iter().enumerate() {
                self.check_any_active(number, replicas)?;
            }
        }
        let unable = format!("Unable to replicate the partition {factor} time(s)");
        if !unfenced.contains(&true) {
            return Err(format!("{unable}: All brokers are currently fenced."));
        }
        if factor > unfenced.len() {
            return Err(format!(
                "{unable}: The target replication factor of {factor} cannot be reached because \
                 only {} broker(s) are registered or some brokers have all their log directories \
                 cordoned.",
                unfenced.len()
            ));
        }
        Ok(())
    }

    /// The partition count and replication factor of a layout, with the broker defaults applied.
    pub(crate) fn counts(&self, layout: &Layout) -> (u32, usize) {
        let defaults = &self.brokers[0].settings;
        let factor = match layout {
            Layout::Counted { factor, .. } => {
                factor.unwrap_or(defaults.default_replication_factor).into()
            }
            Layout::Placed(placed) => placed.first().map_or(0, Vec::len),
        };
        (
            layout.partitions().unwrap_or(defaults.num_partitions),
            factor,
        )
    }

    /// Creates a topic that [`Cluster::check_creation`] has accepted, unless it exists.
    pub(crate) fn create_topic(&mut self, ctx: &mut Context<'_>, new: &NewTopic) {
        let topic = new.topic;
        if self.has(topic) {
            return;
        }
        if !self.topics[topic.index()].is_empty() {
            // Discard the partitions that were preallocated for auto-creation.
            let image = self.remove_partitions(ctx, topic);
            self.publish(ctx, image);
        }
        let (partitions, factor) = self.counts(&new.layout);
        let placed = match &new.layout {
            Layout::Counted { .. } => self.place(ctx.config, topic, 0..partitions, factor),
            Layout::Placed(placed) => placed.clone(),
        };
        *self.topic_configs_mut(topic) = new.given.iter().cloned().collect();
        let settings = self.settings_over(ctx.config, topic, &self.log_defaults(ctx.config, None));
        self.grow_with(ctx, topic, placed, &settings);
    }

    /// Auto-creates, with the broker defaults, a requested topic that was deleted or is not
    /// declared in the scenario (`auto.create.topics.enable`).
    pub(crate) fn create_again(&mut self, ctx: &mut Context<'_>, topic: TopicIndex) {
        let was_deleted = self.controller.image.topic(topic).deletions > 0;
        let is_added = topic.index() >= ctx.config.first_topics().len();
        if !(was_deleted || is_added) || !self.brokers[0].settings.auto_create_topics {
            return;
        }
        let new = NewTopic {
            topic,
            name: ctx.config.topics[topic.index()].name.clone(),
            layout: Layout::Counted {
                partitions: None,
                factor: None,
            },
            given: Vec::new(),
            if_needless: IfNeedless::Pass,
        };
        if !self.has(topic) && self.check_creation(ctx.config, &new).is_ok() {
            self.create_topic(ctx, &new);
            let created = Fact::TopicAutoCreated(topic);
            ctx.fact(Rank::CONTROLLER, created);
        }
    }
}
