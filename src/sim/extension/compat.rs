//! The public [`Action`] type, through which library users schedule a released `Command` or any
//! [`Operation`] in the engine.

use crate::sim::Simulation;
use crate::sim::command::Command;
use crate::sim::command::operation::Operation;
use crate::sim::time::SimTime;

/// A command or operation that a program gives to the engine.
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
    /// The action as the released API shows it, if it can.
    pub fn command(&self) -> Option<&Command> {
        match self {
            Self::Command(command) => Some(command),
            Self::Operation(_) => None,
        }
    }
}

impl Simulation {
    /// Like [`Simulation::enqueue`], for any action.
    pub fn schedule(&mut self, at: SimTime, action: Action) {
        match action {
            Action::Command(command) => self.enqueue(at, command),
            Action::Operation(operation) => self.submit(at, operation),
        }
    }
}
