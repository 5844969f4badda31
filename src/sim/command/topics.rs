//! What `kafka-topics.sh` makes.

use crate::sim::ids::{BrokerIndex, TopicIndex};

/// A topic that shall be made.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct NewTopic {
    /// The place of its name; the next free one where the run does not know the name yet.
    pub topic: TopicIndex,
    /// Its name.
    pub name: String,
    /// Its partitions.
    pub layout: Layout,
    /// Its own configuration, key by key.
    pub given: Vec<(String, String)>,
    /// `--if-not-exists`.
    pub if_needless: IfNeedless,
}

/// The partitions of a new topic.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Layout {
    /// The controller places them.
    Counted {
        /// How many; `num.partitions` where nothing is said.
        partitions: Option<u32>,
        /// Replicas of each; `default.replication.factor` where nothing is said.
        factor: Option<u16>,
    },
    /// `--replica-assignment`: the brokers of each, the preferred leader first.
    Placed(Vec<Vec<BrokerIndex>>),
}

/// What the tool does where things are as it shall make them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum IfNeedless {
    /// It fails.
    Fail,
    /// Nothing: `--if-exists`, `--if-not-exists`.
    Pass,
}

impl Layout {
    /// How many partitions it asks for, if it says so.
    pub fn partitions(&self) -> Option<u32> {
        match self {
            Self::Counted { partitions, .. } => *partitions,
            Self::Placed(replicas) => Some(replicas.len() as u32),
        }
    }
}
