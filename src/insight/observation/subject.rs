//! The entity that a warning, a backlog or a harm belongs to.

use crate::insight::observation::names;
use crate::sim::config::Config;
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex, TopicIndex};

/// The entity that a warning is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subject {
    /// One producer.
    Producer(ProducerIndex),
    /// One broker.
    Broker(BrokerIndex),
    /// One topic.
    Topic(TopicIndex),
    /// One consumer group.
    Group(GroupIndex),
    /// The whole run.
    Run,
}

impl Subject {
    /// Its kind and its name, such as ``group `billing` ``. It is not escaped.
    pub(crate) fn label(self, config: &Config) -> String {
        match self {
            Self::Producer(it) => format!("producer `{}`", names::producer(config, it)),
            Self::Broker(it) => format!("broker {}", names::broker(config, it)),
            Self::Topic(it) => format!("topic `{}`", names::topic(config, it)),
            Self::Group(it) => format!("group `{}`", names::group(config, it)),
            Self::Run => "the run".to_owned(),
        }
    }
}
