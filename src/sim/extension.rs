//! Extension points for new engine inputs and events, beside the released [`Config`],
//! [`Command`](super::command::Command) and [`Fact`](super::fact::Fact).
//!
//! Those types are exhaustive, so they never gain a field or variant. New engine inputs go into
//! [`Setup`], new commands into [`Operation`] and new events into [`Occurrence`].

pub(crate) mod groups;

use std::sync::Arc;

use crate::compact::SortedMap;
use crate::sim::config::Config;
use crate::sim::config::environment::Environment;
use crate::sim::config::focus::Focus;
use crate::sim::ids::{BrokerIndex, ProducerIndex, TopicIndex};

/// Everything that a simulation is built from.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Setup {
    pub(crate) config: Arc<Config>,
    /// Each partition's leader at time zero, for topics that override the preferred leaders.
    pub(crate) initial_leaders: SortedMap<TopicIndex, Vec<BrokerIndex>>,
    pub(crate) environment: Environment,
    pub(crate) groups: groups::GroupSetup,
    pub(crate) focus: Focus,
    /// The producer that real clients replace.
    pub(crate) external: Option<ProducerIndex>,
}

impl From<Arc<Config>> for Setup {
    fn from(config: Arc<Config>) -> Self {
        Self {
            initial_leaders: SortedMap::new(),
            environment: Environment::default(),
            groups: groups::GroupSetup::default(),
            focus: Focus::default(),
            external: None,
            config,
        }
    }
}
