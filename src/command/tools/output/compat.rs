//! Released entry points that the product no longer uses.

use crate::command::{Command, CommandProblem, Reply};
use crate::sim::Simulation;

/// The output or error of a tool invocation that can fail; `None` for other commands.
pub fn outcome(
    command: &Command,
    line: &str,
    simulation: &Simulation,
) -> Option<Result<String, CommandProblem>> {
    Some(super::command_outcome(command, line, simulation)?.map(Reply::text))
}
