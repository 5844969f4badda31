//! The dashboard's keys and `runbook` command for working through a runbook checklist: showing it,
//! copying a step to the prompt, running it and ticking it off.

use std::sync::Arc;

use super::Run;
use crate::runbook::{Entry, Kind};
use crate::tui::state::checklist::{Checklist, PANE, USAGE};
use crate::tui::state::model::{Detail, Layer, Model, Notice};
use crate::tui::state::msg::{Msg, Trouble};
use crate::tui::state::view::View;
use crate::tui::state::view::selection::RowKey;

impl Model {
    /// The selected entry, or else the next command.
    fn current_step(&self) -> Option<usize> {
        match self.view().selected {
            Some(RowKey::Step(index)) => Some(index),
            _ => self.checklist()?.next(),
        }
    }

    fn select_next_step(&mut self) {
        if self.is_reading_checklist() {
            let next = self.checklist().and_then(Checklist::next);
            self.view_mut().selected = next.map(RowKey::Step);
        }
    }

    fn show_checklist(&mut self) {
        self.show(PANE, View::Runbook);
        self.detail = Detail::Expanded;
        self.select_next_step();
    }

    fn refuse(&mut self, text: &str) {
        self.notice = Some(Notice::Failed(Trouble::new(text)));
    }

    /// Expands the checklist, or returns to the dashboard.
    pub(super) fn turn_checklist(&mut self) {
        if self.checklist().is_none() {
            self.refuse(NONE);
        } else if self.is_reading_checklist() && self.detail == Detail::Expanded {
            self.detail = Detail::Dashboard;
        } else {
            self.show_checklist();
        }
    }

    pub(super) fn copy_step(&mut self) {
        let index = self.current_step();
        let Some(checklist) = &mut self.settings.checklist else {
            return self.refuse(NONE);
        };
        checklist.copied = index.and_then(|it| checklist.command_at(it));
        let Some(command) = (checklist.copied).and_then(|it| checklist.entries()[it].command())
        else {
            return self.refuse(NO_MORE);
        };
        let (input, warning) = (command.input.clone(), warning(command));
        self.prompt.clear();
        self.prompt.paste(&input);
        self.prompt.trouble = self.prompt.trouble.take().or(warning);
        self.layer = Layer::Prompt;
    }

    pub(super) fn tick_step(&mut self) {
        match (self.current_step(), &mut self.settings.checklist) {
            (Some(index), Some(checklist)) => checklist.toggle(index),
            (None, Some(_)) => self.refuse(NO_MORE),
            (_, None) => self.refuse(NONE),
        }
    }

    /// Ticks the step that matches a prompt line, unless the line failed.
    pub(super) fn tick_command(&mut self, line: &str, outcome: &Msg) {
        let has_failed = matches!(outcome, Msg::Answered(Err(_)) | Msg::Refused(_));
        let checklist = self.settings.checklist.as_mut().filter(|_| !has_failed);
        if checklist.is_some_and(|it| it.note(line)) {
            self.select_next_step();
        }
    }
}

const NONE: &str = "there is no runbook; start with `kdrill rehearse NAME --runbook FILE.md`";
const NO_MORE: &str = "the runbook has no further command";

/// A warning if the command is to be skipped or has unfilled placeholders.
fn warning(command: &crate::runbook::Command) -> Option<Trouble> {
    let missing = (!command.missing.is_empty())
        .then(|| format!("replace the placeholder: {}", command.missing.join(", ")));
    let text = command.skip.map(str::to_owned).or(missing)?;
    Some(Trouble::new(text))
}

impl Run {
    /// Resets the checklist at the start or restart of a run.
    pub(super) fn open_checklist(&mut self) {
        if let Some(checklist) = &mut self.model.settings.checklist {
            checklist.ticked.clear();
            if let Some(folder) = checklist.runbook.folder() {
                self.session.allow_folder(folder);
            }
            let _shown_at_each_command =
                Arc::make_mut(&mut checklist.runbook).mask(self.session.secrets());
        }
    }

    /// Handles `runbook`; `None` for any other line. `Err` is a command to run in its place.
    pub(super) fn runbook_command(&mut self, line: &str) -> Option<Result<Msg, String>> {
        let mut words = line.split_whitespace();
        words.next().filter(|it| *it == "runbook")?;
        let refused = |text: &str| Some(Ok(Msg::Answered(Err(Trouble::new(text)))));
        let Some(checklist) = &mut self.model.settings.checklist else {
            return refused(NONE);
        };
        let (verb, number) = match (words.next(), words.next(), words.next()) {
            (None, ..) => {
                self.model.show_checklist();
                return Some(Ok(Msg::Answered(Ok("showing the runbook".to_owned()))));
            }
            (Some(verb @ ("run" | "tick")), number, None) => (verb, number),
            _ => return refused(USAGE),
        };
        let is_step = |it: &Entry| it.command().is_some() || matches!(it.kind, Kind::Item(_));
        let at = |number: &str| {
            let mut entries = checklist.entries().iter();
            entries.position(|it| is_step(it) && number.parse() == Ok(it.line))
        };
        let Some(index) = number.map_or_else(|| checklist.next(), at) else {
            return refused(number.map_or(NO_MORE, |_| "no step begins on that line"));
        };
        if verb == "tick" {
            checklist.toggle(index);
            let word = if checklist.is_done(index) {
                "ticked"
            } else {
                "unticked"
            };
            let text = format!("{word} line {}", checklist.entries()[index].line);
            return Some(Ok(Msg::Answered(Ok(text))));
        }
        let own = checklist.entries()[index].command().map(|_| index);
        let index = own.or_else(|| {
            checklist
                .commands_of(index)
                .next()
                .and(checklist.command_at(index))
        });
        let Some(command) = index.and_then(|it| checklist.entries()[it].command()) else {
            return refused("that step has no command");
        };
        if let Some(warning) = warning(command) {
            return refused(&format!("not run: {}", warning.text));
        }
        let input = command.input.clone();
        checklist.copied = index;
        Some(Err(input))
    }
}
