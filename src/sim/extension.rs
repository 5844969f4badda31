//! Extension points for [`Config`], [`Command`] and [`Fact`](super::fact::Fact).
//!
//! Those types are exhaustive and released, so they never gain a field or variant. New engine
//! inputs go into [`Setup`], new commands into [`Action`] and new events into [`Occurrence`].

pub(crate) mod groups;

use std::sync::Arc;

use crate::compact::SortedMap;
use crate::sim::command::{BrokerFault, Command};
use crate::sim::config::Config;
use crate::sim::deploy::{ApplicationChanges, Deploy, Target};
use crate::sim::environment::Environment;
use crate::sim::ids::{BrokerIndex, ConsumerIndex, GroupIndex, TopicIndex};
use crate::sim::operation::Step;
use crate::sim::time::SimTime;
use crate::sim::tool::ToolProducer;

pub use crate::sim::operation::Operation;
pub use crate::sim::symptom::Symptom;

/// Everything that a simulation is built from.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Setup {
    pub(crate) config: Arc<Config>,
    /// The full timeline, in time order. `Config::timeline` lists only its [`Command`]s.
    pub(crate) timeline: Vec<(SimTime, Action)>,
    /// Each partition's leader at time zero, for topics that override the preferred leaders.
    pub(crate) initial_leaders: SortedMap<TopicIndex, Vec<BrokerIndex>>,
    pub(crate) environment: Environment,
    pub(crate) groups: groups::GroupSetup,
}

impl From<Arc<Config>> for Setup {
    fn from(config: Arc<Config>) -> Self {
        let commands = config.timeline.iter().cloned();
        Self {
            timeline: commands.map(|(at, command)| (at, command.into())).collect(),
            initial_leaders: SortedMap::new(),
            environment: Environment::default(),
            groups: groups::GroupSetup::default(),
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
    /// Any other command.
    Operation(Operation),
}

impl From<Command> for Action {
    fn from(command: Command) -> Self {
        Self::Command(command)
    }
}

impl Action {
    /// The released commands that it applies at once.
    pub(crate) fn released_parts(&self) -> Vec<Command> {
        let part = |step: &Step| match *step {
            Step::Command(ref command) => vec![command.clone()],
            Step::ResetGroups(ref reset) => {
                let groups = reset.groups.iter();
                groups.filter_map(|&it| reset.command(it)).collect()
            }
            Step::Restart(broker) => vec![Command::Broker(broker, BrokerFault::Stop)],
            _ => Vec::new(),
        };
        match self {
            Self::Command(command) => vec![command.clone()],
            Self::Operation(operation) => operation.steps.iter().flat_map(part).collect(),
        }
    }

    /// The producer that it starts, if it is a tool that produces.
    pub(crate) fn tool_producer(&self) -> Option<&ToolProducer> {
        let Self::Operation(operation) = self else {
            return None;
        };
        match operation.steps.first()? {
            Step::Produce(tool) => Some(tool),
            _ => None,
        }
    }

    /// The group that it scales, and the number of members that it asks for.
    pub(crate) fn member_count(&self) -> Option<(GroupIndex, u16)> {
        let Self::Operation(operation) = self else {
            return None;
        };
        match operation.steps.first()? {
            Step::Deploy(Deploy {
                target: Target::Group(group),
                application,
                ..
            }) => Some((*group, application.members?)),
            _ => None,
        }
    }

    /// Its deploys, or its `set producer` in the form of one.
    pub(crate) fn client_changes(&self) -> Vec<Deploy> {
        let deploy = |step: &Step| match step {
            Step::Deploy(deploy) => Some(deploy.clone()),
            _ => None,
        };
        match self {
            Self::Command(Command::SetClient {
                producer,
                key,
                value,
            }) => vec![Deploy {
                target: Target::Producers(vec![*producer]),
                settings: vec![(key.clone(), Some(value.clone()))],
                application: ApplicationChanges::default(),
            }],
            Self::Command(_) => Vec::new(),
            Self::Operation(operation) => operation.steps.iter().filter_map(deploy).collect(),
        }
    }

    /// The action as the released API shows it, if it can.
    pub fn command(&self) -> Option<&Command> {
        match self {
            Self::Command(command) => Some(command),
            Self::Operation(_) => None,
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
    /// The [`Operation`] with this command line took effect.
    OperationApplied(String),
    /// The time that its `--for` gave is over.
    OperationReverted(String),
    /// It had no effect, for the reason in the second field.
    OperationRefused(String, String),
    /// A connection, login, disk or heap failed.
    Symptom(Symptom),
    /// A static member took its assignment back without a rebalance.
    StaticMemberRejoined(ConsumerIndex),
    /// The Prometheus rule of this name began to fire, with the summary in the second field.
    AlertFiring(String, String),
    /// None of its alerts fires any more.
    AlertResolved(String),
    /// It cannot be evaluated or finds no series, as the second field says.
    RuleProblem(String, String),
}
