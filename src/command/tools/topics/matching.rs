//! `kafka-topics.sh --list` and `--describe` of the topics that a regular expression selects.

use super::describe_line;
use super::output::describe_topics;
use crate::command::names::Names;
use crate::command::reply::Reply;
use crate::command::tools::common::{all_topics, flag};
use crate::command::tools::query::Query;
use crate::compact::{Sort, SortedSet};
use crate::sim::Simulation;
use crate::sim::command::TopicFilter;
use crate::sim::command::operation::Verb;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::config::Config;
use crate::sim::ids::TopicIndex;

pub(super) struct Matching {
    /// `None` selects every topic.
    pub(super) pattern: Option<String>,
    pub(super) topics: Vec<TopicIndex>,
    pub(super) shown: Shown,
    pub(super) excludes_internal: bool,
}

#[derive(Clone, Copy)]
pub(super) enum Shown {
    Names,
    Partitions(Option<TopicFilter>),
}

impl Query for Matching {
    fn meaning(&self, config: &Config) -> Meaning {
        let verb = match self.shown {
            Shown::Names => Verb::ListTopics,
            Shown::Partitions(_) => Verb::DescribeTopics,
        };
        let Some(pattern) = &self.pattern else {
            return Meaning::read(verb);
        };
        Meaning::read(verb)
            .topic_named(pattern)
            .topics(&self.topics, config)
    }

    fn line(&self, names: &Names) -> String {
        let start = match self.shown {
            Shown::Names => super::LIST_LINE.to_owned(),
            Shown::Partitions(filter) => describe_line(None, filter, names),
        };
        let exclusion = self.excludes_internal.then_some(" --exclude-internal");
        start + &flag("--topic", self.pattern.as_ref()) + exclusion.unwrap_or("")
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        let all: SortedSet<_> = all_topics(simulation).collect();
        let exists = |it: &&TopicIndex| all.contains(*it);
        let topics = self.topics.iter().filter(exists);
        let mut parts: Vec<String> = topics
            .map(|&topic| match self.shown {
                Shown::Names => format!("{}\n", simulation.config().topic_name(topic)),
                Shown::Partitions(filter) => describe_topics(Some(topic), filter, simulation),
            })
            .collect();
        if matches!(self.shown, Shown::Names) {
            parts.stable_sort();
        }
        Ok(parts.concat().into())
    }
}
