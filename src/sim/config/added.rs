//! Producers and topics that commands bring into a run.
//!
//! They get their places when the command becomes known, behind all others: those of a timeline in
//! the order in which they are written, then those that are typed. A saved run writes them in that
//! order too. Until its command is carried out, nothing in the run depends on such a place.

use super::{Config, ProducerConfig, TopicConfig};
use crate::sim::command::Command;
use crate::sim::time::SimTime;

/// How many of the last producers and topics of a [`Config`] are named by commands only.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Added {
    /// Clones.
    pub producers: usize,
    /// Topics that no client uses.
    pub topics: usize,
}

impl Config {
    /// The producers that are no clones.
    pub fn first_producers(&self) -> &[ProducerConfig] {
        &self.producers[..self.producers.len() - self.added.producers]
    }

    /// The topics that the cluster begins with, or that clients use.
    pub fn first_topics(&self) -> &[TopicConfig] {
        &self.topics[..self.topics.len() - self.added.topics]
    }

    /// Whether a command brings a producer or a topic that has no place yet.
    pub fn lacks_place_for(&self, command: &Command) -> bool {
        match command {
            Command::CloneProducer { clone, .. } => clone.index() == self.producers.len(),
            Command::CreateTopic(new) => new.topic.index() == self.topics.len(),
            _ => false,
        }
    }

    /// Gives a place to what a command brings.
    pub fn admit(&mut self, command: &Command) {
        match command {
            _ if !self.lacks_place_for(command) => {}
            Command::CloneProducer { original, .. } => {
                let original = &self.producers[original.index()];
                self.producers.push(ProducerConfig {
                    name: self.name_of_clone(&original.name),
                    start: SimTime::NEVER,
                    ..original.clone()
                });
                self.added.producers += 1;
            }
            Command::CreateTopic(new) => {
                self.topics.push(TopicConfig {
                    name: new.name.clone(),
                    existing: None,
                });
                self.added.topics += 1;
            }
            _ => {}
        }
    }

    /// The first of `trips-clone`, `trips-clone-2`, … that nobody is called.
    pub fn name_of_clone(&self, original: &str) -> String {
        let is_taken = |name: &str| {
            self.producers.iter().any(|producer| producer.name == name)
                || self.groups.iter().any(|group| group.name == name)
        };
        let (mut name, mut number) = (format!("{original}-clone"), 1);
        while is_taken(&name) {
            number += 1;
            name = format!("{original}-clone-{number}");
        }
        name
    }

    /// Takes back all places that commands were given.
    pub fn forget_added(&mut self) {
        self.producers.truncate(self.first_producers().len());
        self.topics.truncate(self.first_topics().len());
        self.added = Added::default();
    }
}
