//! The effects of a step on a known state: with the values before it, and with those that depend on
//! that state.

use super::state::State;
use crate::sim::command::effects::{Aspect, Assignment};
use crate::sim::command::property::{Property, PropertyOwner, Value};
use crate::sim::command::{AbortTransaction, Command, ConsumerFault};
use crate::sim::config::{Config, Peer};
use crate::sim::ids::GroupIndex;

/// The part of a key that marks a replication throttle, on brokers and topics.
pub(super) const THROTTLED: &str = "replication.throttled";

#[derive(Clone, Debug)]
pub(crate) struct Effect {
    pub(crate) property: Property,
    pub(crate) before: Value,
    /// The intended value. A rollback is assumed to restore the healthy one.
    pub(crate) after: Value,
}

/// The effects of a command on `state`. Some may leave a value as it is.
pub(super) fn of(
    command: &Command,
    state: &State,
    healthy: &State,
    config: &Config,
) -> Vec<Effect> {
    let mut effects = Effects {
        state,
        healthy,
        config,
        all: Vec::new(),
    };
    effects.step(command);
    effects.all
}

struct Effects<'a> {
    state: &'a State,
    healthy: &'a State,
    config: &'a Config,
    all: Vec<Effect>,
}

impl Effects<'_> {
    fn add(&mut self, property: Property, after: Value) {
        let before = self.state.get(&property).clone();
        self.all.push(Effect {
            property,
            before,
            after,
        });
    }

    /// Gives `after` to each selected property that has or had a value.
    fn each(&mut self, is_selected: impl Fn(&Property) -> bool, after: &Value) {
        for property in self
            .state
            .properties(self.healthy)
            .filter(|it| is_selected(it))
        {
            self.add(property.clone(), after.clone());
        }
    }

    fn step(&mut self, command: &Command) {
        for assignment in command.effects(self.config).assignments {
            self.assign(assignment, command);
        }
        match *command {
            Command::RemoveAcls(ref filter) => self.each(
                |it| matches!(it, Property::Acl(acl) if filter.selects(acl)),
                &Value::Unset,
            ),
            Command::AbortTransaction(AbortTransaction { partition, .. }) => self.each(
                |it| matches!(*it, Property::Hanging(own, _) if own == partition),
                &Value::Unset,
            ),
            Command::Deploy(ref deploy) if deploy.rollback.is_some() => {
                let hosts = deploy.target.hosts();
                for property in self.state.properties(self.healthy) {
                    if let Property::Setting(PropertyOwner::Host(host), _) = property
                        && hosts.contains(host)
                    {
                        self.add(property.clone(), self.healthy.get(property).clone());
                    }
                }
            }
            _ => {}
        }
    }

    /// Adds an assignment in the form that a [`State`] has.
    fn assign(&mut self, assignment: Assignment, command: &Command) {
        let Assignment {
            property,
            aspect,
            value,
        } = assignment;
        match (&property, command) {
            (
                &Property::Process(Peer::Group(group)),
                &(Command::Group(_, fault) | Command::Consumer(_, fault)),
            ) => {
                let count = if aspect == Aspect::Whole { u64::MAX } else { 1 };
                self.members(group, fault, count);
            }
            (_, &Command::IdleTimeout(_, _, timeout)) => {
                self.add(property, Value::of_idle_timeout(timeout));
            }
            (Property::Credential(_), _) => {
                self.each(|it| *it != property && property.includes(it), &value);
                self.add(property, value);
            }
            // Deleting an override restores the inherited value.
            (Property::Setting(..), _) if value == *self.healthy.own(&property) => {
                let value = self.healthy.get(&property).clone();
                self.add(property, value);
            }
            _ => self.add(property, value),
        }
    }

    /// A fault of up to `count` members of a group.
    fn members(&mut self, group: GroupIndex, fault: ConsumerFault, count: u64) {
        let property = Property::Members(group);
        let [running, usual] = [self.state, self.healthy].map(|it| match *it.get(&property) {
            Value::Number(members) => members,
            _ => 0,
        });
        let after = match fault {
            ConsumerFault::Crash | ConsumerFault::Close => running.saturating_sub(count),
            ConsumerFault::Restart => running.saturating_add(count).min(usual).max(running),
            ConsumerFault::Pause | ConsumerFault::Resume => running,
        };
        self.add(property, Value::of_members(after as usize));
        self.add(
            Property::Process(Peer::Group(group)),
            Value::Hung.when(fault == ConsumerFault::Pause),
        );
    }
}
