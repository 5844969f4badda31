//! Extension points for [`Config`], [`Command`] and [`Fact`](super::fact::Fact).
//!
//! Those types are exhaustive and released, so they never gain a field or variant. New engine
//! inputs go into [`Setup`], new commands into [`Action`] and new events into [`Occurrence`].

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::sim::command::Command;
use crate::sim::config::Config;
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::sim::time::SimTime;

/// Everything that a simulation is built from.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Setup {
    pub(crate) config: Arc<Config>,
    /// The full timeline, in time order. `Config::timeline` lists only its [`Command`]s.
    pub(crate) timeline: Vec<(SimTime, Action)>,
    /// Each partition's leader at time zero, for topics that override the preferred leaders.
    pub(crate) initial_leaders: BTreeMap<TopicIndex, Vec<BrokerIndex>>,
}

impl From<Arc<Config>> for Setup {
    fn from(config: Arc<Config>) -> Self {
        let commands = config.timeline.iter().cloned();
        Self {
            timeline: commands.map(|(at, command)| (at, command.into())).collect(),
            initial_leaders: BTreeMap::new(),
            config,
        }
    }
}

/// What the timeline, the prompt and the journal give to the engine.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Action {
    /// One of the released commands.
    Command(Command),
}

impl From<Command> for Action {
    fn from(command: Command) -> Self {
        Self::Command(command)
    }
}

impl Action {
    /// The action as the released API shows it, if it can.
    pub fn command(&self) -> Option<&Command> {
        match self {
            Self::Command(command) => Some(command),
        }
    }
}

/// The part of a timeline that `Config::timeline` can hold.
pub(crate) fn commands_of(timeline: &[(SimTime, Action)]) -> Vec<(SimTime, Command)> {
    let entries = timeline.iter();
    entries
        .filter_map(|(at, action)| Some((*at, action.command()?.clone())))
        .collect()
}

/// An event that `Fact` has no variant for. Occurrences do not enter the digest; their effects do.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Occurrence {
    /// A command set this configuration key, which the simulation does not model.
    ConfigNotSimulated(String),
}
