//! The `runbook` command of the prompt, which shows, runs or ticks the steps of the checklist.

use super::Run;
use crate::command::prompt::table::{Line, RunbookCommand};
use crate::command::{self, Problem};
use crate::runbook::{Command, Entry, Kind, Runbook};
use crate::tui::state::checklist::{Attempt, Checklist, MOVES_ON, NO_MORE, NO_RUNBOOK, warning};
use crate::tui::state::msg::parts::ChecklistMsg;

/// The result of a `runbook` command.
pub(super) enum Outcome {
    Reply(String),
    /// Run this step in its place.
    Step(String),
}

impl Run {
    /// Shows a runbook beside the run, with none of its steps done.
    pub fn open_checklist(&mut self, checklist: &Checklist) {
        let mut runbook = Runbook::clone(&checklist.runbook);
        if let Some(folder) = runbook.folder() {
            self.session.allow_folder(folder);
        }
        let _shown_at_each_command = runbook.mask(self.session.secrets());
        self.send(ChecklistMsg::Reset(Box::new(runbook)));
        self.share_secrets();
    }

    /// The input that the console echoes: for `runbook run`, the command that it stands for.
    pub(super) fn echoed(&self, input: &str) -> String {
        let step = match (self.parse(input), self.model.checklist()) {
            (Line::Runbook(RunbookCommand::Run(line)), Some(checklist)) => {
                command_to_run(checklist, line).ok()
            }
            _ => None,
        };
        step.map_or(input, |(_, command)| &command.input).to_owned()
    }

    /// Leaves out a command that cannot run as it is written, and returns the error to show.
    fn pass_over(&mut self, index: usize, line: usize, command: Command, warning: &str) -> String {
        if command.skip.is_none() {
            let attempt = Attempt {
                error: Some(Problem::new(warning, 0..0).of_kind(command::Kind::NeedsValue)),
                ..Attempt::default()
            };
            self.send(ChecklistMsg::Copied(index));
            self.send(ChecklistMsg::Ran(command.input, Box::new(attempt)));
        }
        format!("not run: {warning} (line {line}); type the command yourself, or else {MOVES_ON}")
    }

    pub(super) fn runbook_command(&mut self, command: RunbookCommand) -> Result<Outcome, String> {
        let checklist = self.model.checklist().ok_or(NO_RUNBOOK)?;
        let (message, outcome) = match command {
            RunbookCommand::Show => (
                ChecklistMsg::Show,
                Outcome::Reply("showing the runbook".to_owned()),
            ),
            RunbookCommand::Tick(line) => {
                let index = step(checklist, line)?;
                let verb = if checklist.is_done(index) {
                    "unticked"
                } else {
                    "ticked"
                };
                let reply = format!("{verb} line {}", checklist.entries()[index].line);
                (ChecklistMsg::Toggle(index), Outcome::Reply(reply))
            }
            RunbookCommand::Run(line) => {
                let (index, command) = command_to_run(checklist, line)?;
                if let Some(warning) = warning(command) {
                    let line = checklist.entries()[index].line;
                    return Err(self.pass_over(index, line, command.clone(), &warning));
                }
                (
                    ChecklistMsg::Copied(index),
                    Outcome::Step(command.input.clone()),
                )
            }
        };
        self.send(message);
        Ok(outcome)
    }
}

/// The command that `runbook run` runs, and the index of its entry.
fn command_to_run(
    checklist: &Checklist,
    line: Option<usize>,
) -> Result<(usize, &Command), &'static str> {
    let step = step(checklist, line)?;
    let command_at = |index: usize| Some((index, checklist.entries()[index].command()?));
    let nested = || {
        checklist
            .commands_of(step)
            .next()
            .and(checklist.command_at(step))
    };
    let found = command_at(step).or_else(|| command_at(nested()?));
    found.ok_or("that step has no command")
}

/// The index of the step that begins on this line of the file, or else of the next command.
fn step(checklist: &Checklist, line: Option<usize>) -> Result<usize, &'static str> {
    let Some(line) = line else {
        return checklist.next().ok_or(NO_MORE);
    };
    let is_step = |entry: &Entry| entry.command().is_some() || matches!(entry.kind, Kind::Item(_));
    let mut entries = checklist.entries().iter();
    let found = entries.position(|entry| is_step(entry) && entry.line == line);
    found.ok_or("no step begins on that line")
}
