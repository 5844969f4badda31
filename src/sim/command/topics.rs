//! The arguments of `kafka-topics.sh --create`, as an engine command.

use crate::sim::ids::{BrokerIndex, TopicIndex};

/// A topic to create.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct NewTopic {
    /// The index of its name; the next free one if the run does not know the name yet.
    pub topic: TopicIndex,
    /// The topic's name.
    pub name: String,
    /// Its partitions and replicas.
    pub layout: Layout,
    /// Its configuration overrides.
    pub(crate) given: Vec<(String, String)>,
    /// `--if-not-exists`.
    pub(crate) if_needless: IfNeedless,
}

/// The partitions of a new topic.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Layout {
    /// The controller assigns the replicas.
    Counted {
        /// The partition count; `None` means `num.partitions`.
        partitions: Option<u32>,
        /// The replication factor; `None` means `default.replication.factor`.
        factor: Option<u16>,
    },
    /// `--replica-assignment`: the brokers of each, the preferred leader first.
    Placed(Vec<Vec<BrokerIndex>>),
}

/// The behaviour when the topic is already in the requested state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum IfNeedless {
    /// The command fails.
    Fail,
    /// The command does nothing: `--if-exists`, `--if-not-exists`.
    Pass,
}

impl Layout {
    /// The partition count, if it is given.
    pub fn partitions(&self) -> Option<u32> {
        match self {
            Self::Counted { partitions, .. } => *partitions,
            Self::Placed(replicas) => Some(replicas.len() as u32),
        }
    }
}
