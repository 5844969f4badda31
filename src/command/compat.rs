//! The released parser of fault and tool commands, `command::parse`. It is kept for API
//! compatibility; kdrill no longer calls it.

use super::{Command, CommandProblem, Names, parse_action};

/// Parses one line. Secret values are replaced with a mask.
pub fn parse(line: &str, names: &Names) -> Result<Command, CommandProblem> {
    let command = parse_action(line, names)?.command().cloned();
    let message = "this command is only available at the prompt and in the timeline";
    command.ok_or_else(|| CommandProblem::new(message, 0..line.len()))
}
