//! The history of applied faults and commands, in which root-cause analysis finds a chain's end.

use std::collections::VecDeque;
use std::sync::Arc;

use super::Link;
use crate::compact::SortedMap;
use crate::insight::Insight;
use crate::insight::observation::events::action;
use crate::sim::command::effects::{Aspect, Assignment};
use crate::sim::command::operation::Operation;
use crate::sim::command::property::{Property, Value};
use crate::sim::command::{BrokerFault, Command};
use crate::sim::config::{Config, Peer};
use crate::sim::fact::{BrokerState, Fact, Stamped};
use crate::sim::ids::{BrokerIndex, GroupIndex, PartitionIndex};
use crate::sim::time::SimTime;
use crate::sim::view::PartitionView;
use crate::text::strings::escaped;

const STEPS_MAX: usize = 4_096;

/// The latest steps, reverts included, oldest first. Clones share them until either adds one.
#[derive(Clone, Debug, Default)]
pub(in crate::insight) struct History {
    steps: Arc<VecDeque<Applied>>,
    /// By partition: the broker that last lost its leadership, and when it lost that or its tail.
    former_leaders: Arc<SortedMap<PartitionIndex, (BrokerIndex, SimTime)>>,
    /// By broker that has crashed: when it did, and when the controller fenced it.
    pub(super) outages: SortedMap<BrokerIndex, (SimTime, Option<SimTime>)>,
    /// The latest election of a controller: its time, its winner, and the winner of the one before.
    pub(super) election: Option<(SimTime, BrokerIndex, Option<BrokerIndex>)>,
    /// By group: its completed rebalances after the first.
    pub(super) rebalances: SortedMap<GroupIndex, u64>,
}

#[derive(Clone, Debug)]
pub(super) struct Applied {
    pub(super) at: SimTime,
    pub(super) step: Command,
    pub(super) assignments: Arc<[Assignment]>,
    /// `None` if the command has a fact of its own.
    pub(super) operation: Option<Arc<Operation>>,
}

impl Insight {
    /// The latest applied commands with their times, oldest first.
    pub(crate) fn applied_commands(
        &self,
    ) -> impl DoubleEndedIterator<Item = (SimTime, &Command)> + Clone {
        self.history.steps().map(|it| (it.at, &it.step))
    }

    /// The commands that were applied at this time, if they are among the latest.
    pub(crate) fn commands_at(&self, at: SimTime) -> impl Iterator<Item = &Command> {
        self.history
            .steps()
            .filter(move |it| it.at == at)
            .map(|it| &it.step)
    }
}

impl History {
    /// `partitions` are the views of the last sample, in order of their names.
    pub(in crate::insight) fn observe(
        &mut self,
        stamped: &Stamped,
        partitions: &[PartitionView],
        config: &Config,
    ) {
        let (partition, former) = match stamped.fact {
            Fact::CommandApplied(ref command) => {
                return self.push(stamped.at, Command::clone(command), None, config);
            }
            Fact::OperationApplied(ref operation) | Fact::OperationReverted(ref operation) => {
                for command in operation.commands.iter().filter(|it| !it.has_own_fact()) {
                    self.push(
                        stamped.at,
                        command.clone(),
                        Some(Arc::clone(operation)),
                        config,
                    );
                }
                return;
            }
            Fact::LeaderChanged {
                partition, leader, ..
            } => {
                let index = partitions.binary_search_by_key(&partition.name(), PartitionView::name);
                let before = index.ok().and_then(|index| partitions[index].leader);
                (partition, before.filter(|&it| Some(it) != leader))
            }
            Fact::TailCut {
                partition, broker, ..
            } => {
                // A follower also loses a tail, if it was ahead of the new leader.
                let former = self.former_leader(partition);
                (
                    partition,
                    former.is_none_or(|it| it.0 == broker).then_some(broker),
                )
            }
            _ => return self.observe_membership(stamped),
        };
        if let Some(broker) = former {
            Arc::make_mut(&mut self.former_leaders).insert(partition, (broker, stamped.at));
        }
    }

    fn observe_membership(&mut self, &Stamped { at, ref fact, .. }: &Stamped) {
        match *fact {
            Fact::BrokerChanged { broker, state } => match (state, self.outages.get_mut(&broker)) {
                (BrokerState::Dead, None) => {
                    self.outages.insert(broker, (at, None));
                }
                (BrokerState::Fenced, Some((_, fenced @ None))) => *fenced = Some(at),
                (BrokerState::Running | BrokerState::Starting, _) => {
                    self.outages.remove(&broker);
                }
                _ => {}
            },
            Fact::ControllerChanged {
                broker: Some(active),
                ..
            } => {
                self.election = Some((at, active, self.election.map(|(_, former, _)| former)));
            }
            Fact::GroupStable { group, .. } => {
                let count = self.rebalances.get(&group).map_or(0, |count| count + 1);
                self.rebalances.insert(group, count);
            }

            _ => {}
        }
    }

    fn push(
        &mut self,
        at: SimTime,
        step: Command,
        operation: Option<Arc<Operation>>,
        config: &Config,
    ) {
        let commands = Arc::make_mut(&mut self.steps);
        if commands.len() == STEPS_MAX {
            commands.pop_front();
        }
        commands.push_back(Applied {
            at,
            assignments: step.effects(config).assignments.into(),
            step,
            operation,
        });
    }

    pub(super) fn steps(&self) -> impl DoubleEndedIterator<Item = &Applied> + Clone {
        self.steps.iter()
    }

    /// When the last step was applied; zero before the first.
    pub(in crate::insight) fn last_time(&self) -> SimTime {
        self.steps.back().map_or(SimTime::ZERO, |it| it.at)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.steps.is_empty()
    }

    pub(super) fn has_steps_after(&self, time: SimTime) -> bool {
        self.steps.back().is_some_and(|it| time < it.at)
    }

    pub(super) fn former_leader(
        &self,
        partition: PartitionIndex,
    ) -> Option<(BrokerIndex, SimTime)> {
        self.former_leaders.get(&partition).copied()
    }
}

impl Applied {
    /// Whether the step breaks or restores a property; `None` if it leaves that alone.
    pub(super) fn breaks(&self, property: &Property, aspect: Aspect) -> Option<bool> {
        let mut assignments = self.assignments.iter();
        Some(
            assignments
                .find(|it| it.applies_to(property, aspect))?
                .value
                .is_fault(),
        )
    }

    /// The number that the step assigns to a property.
    pub(super) fn number(&self, property: &Property) -> Option<u64> {
        self.assignments.iter().find_map(|it| match it.value {
            Value::Number(number) if it.property == *property => Some(number),
            _ => None,
        })
    }

    pub(super) fn rolls_back(&self, host: Peer) -> bool {
        let Command::Deploy(deploy) = &self.step else {
            return false;
        };
        deploy.rollback.is_some() && deploy.target.hosts().contains(&host)
    }

    /// Whether the command stops, pauses or fences a broker.
    pub(super) fn takes_down(&self, broker: BrokerIndex) -> bool {
        use BrokerFault::{Fence, Kill, Pause, Stop};
        match &self.step {
            Command::Broker(it, Kill { .. } | Stop | Pause | Fence)
            | Command::RestartBroker(it)
            | Command::RestartInTurn(it) => *it == broker,
            Command::KillCoordinator(kill) => kill.found == Some(broker),
            _ => false,
        }
    }

    /// The command, as the end of a chain.
    pub(super) fn link(&self, config: &Config) -> Link {
        let line = || escaped(self.operation.as_ref().map_or("", |it| &it.line));
        let text = action::words(&self.step, config).unwrap_or_else(line);
        Link::since(self.at, text)
    }
}
