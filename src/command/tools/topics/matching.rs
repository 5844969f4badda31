//! `kafka-topics.sh --list` and `--describe` of the topics that a regular expression selects.

use super::describe_line;
use super::output::describe_topics;
use crate::command::names::Names;
use crate::command::reply::Reply;
use crate::command::tools::query::Query;
use crate::compact::Sort;
use crate::sim::Simulation;
use crate::sim::command::TopicFilter;
use crate::sim::config::Config;
use crate::sim::ids::TopicIndex;
use crate::sim::operation::Verb;
use crate::sim::operation::meaning::Meaning;

pub(super) struct Matching {
    pub(super) pattern: String,
    pub(super) topics: Vec<TopicIndex>,
    pub(super) shown: Shown,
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
        Meaning::read(verb)
            .topic_named(&self.pattern)
            .topics(&self.topics, config)
    }

    fn line(&self, names: &Names) -> String {
        let start = match self.shown {
            Shown::Names => super::LIST_LINE.to_owned(),
            Shown::Partitions(filter) => describe_line(None, filter, names),
        };
        format!("{start} --topic {}", shell_words::quote(&self.pattern))
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        let topics = self.topics.iter();
        let mut parts: Vec<String> = topics
            .map(|&topic| match self.shown {
                Shown::Names => format!("{}\n", simulation.config().topics[topic.index()].name),
                Shown::Partitions(filter) => describe_topics(Some(topic), filter, simulation),
            })
            .collect();
        if matches!(self.shown, Shown::Names) {
            parts.stable_sort();
        }
        Ok(parts.concat().into())
    }
}
