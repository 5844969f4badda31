//! Public function for a Kafka CLI tool's output, kept only for API compatibility.

use crate::command::{Bootstrap, Command, CommandProblem, Reply};
use crate::sim::Simulation;

/// The output or error of a tool invocation that can fail; `None` for other commands.
pub fn outcome(
    command: &Command,
    line: &str,
    simulation: &Simulation,
) -> Option<Result<String, CommandProblem>> {
    let tool = line.trim_start();
    let needs_broker = tool.starts_with("kafka-")
        && !tool.starts_with("kafka-dump-log")
        && !tool.contains("--bootstrap-controller");
    let bootstrap = if needs_broker {
        Bootstrap::Broker
    } else {
        Bootstrap::Other
    };
    Some(super::command_outcome(command, bootstrap, line, simulation)?.map(Reply::text))
}
