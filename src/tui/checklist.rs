//! A runbook as a checklist: which steps are ticked, and the keys and commands that work on it.

use std::sync::Arc;

use crate::compact::SortedSet;
use crate::runbook::{Entry, Kind, Runbook};
use crate::tui::model::{Detail, Layer, Model, Notice};
use crate::tui::msg::{Msg, Trouble};
use crate::tui::pane::Pane;
use crate::tui::run::Run;
use crate::tui::settings::Settings;
use crate::tui::text::visible;
use crate::tui::view::View;
use crate::tui::view::selection::RowKey;

/// The pane that has the checklist as one of its views.
pub(super) const PANE: Pane = Pane::Expectations;
pub(super) const USAGE: &str = "`runbook` shows the checklist; `runbook run [LINE]` runs a command \
    and `runbook tick [LINE]` ticks it, by default the next one";

/// A Markdown runbook, and the progress through it.
#[derive(Clone, Debug, PartialEq)]
pub struct Checklist {
    runbook: Arc<Runbook>,
    /// Indices of entries.
    ticked: SortedSet<usize>,
    /// The command that was copied to the prompt, where it may be edited.
    copied: Option<usize>,
}

impl Checklist {
    pub(crate) fn new(runbook: Runbook) -> Self {
        Self {
            runbook: Arc::new(runbook),
            ticked: SortedSet::new(),
            copied: None,
        }
    }

    /// Makes it part of the runs that are shown with these settings.
    pub fn attach(self, settings: &mut Settings) {
        settings.view.checklist = Some(self);
    }

    pub(super) fn entries(&self) -> &[Entry] {
        &self.runbook.entries
    }

    /// The commands to run that belong to an entry: itself, or those of its item or paragraph.
    fn commands_of(&self, index: usize) -> impl Iterator<Item = usize> {
        let (entries, own) = (self.entries(), &self.entries()[index]);
        let is_inside = move |it: &Entry| match (&own.kind, &it.kind) {
            (Kind::Item(_), Kind::Item(_)) => own.depth < it.depth,
            (Kind::Item(_), _) => own.depth <= it.depth,
            (Kind::Text, Kind::Command(_) | Kind::Listing) => true,
            _ => false,
        };
        let inside = (index + 1..entries.len()).take_while(move |it| is_inside(&entries[*it]));
        let all = std::iter::once(index).chain(inside);
        all.filter(|it| self.is_to_run(*it))
    }

    fn is_to_run(&self, index: usize) -> bool {
        (self.entries()[index].command()).is_some_and(|it| it.skip.is_none())
    }

    /// An item is done when its commands are.
    pub(super) fn is_done(&self, index: usize) -> bool {
        let mut commands = self.commands_of(index).peekable();
        match commands.peek() {
            Some(_) => commands.all(|it| self.ticked.contains(&it)),
            None => self.ticked.contains(&index),
        }
    }

    /// The first command that is still to run, from this entry on.
    fn next_from(&self, index: usize) -> Option<usize> {
        (index..self.entries().len()).find(|it| self.is_to_run(*it) && !self.ticked.contains(it))
    }

    /// The command after the furthest ticked entry, or else the first that was left out.
    pub(super) fn next(&self) -> Option<usize> {
        let furthest = self.ticked.last().copied().unwrap_or(0);
        self.next_from(furthest).or_else(|| self.next_from(0))
    }

    /// The number of ticked commands, and of all.
    pub(super) fn progress(&self) -> (usize, usize) {
        let all = || (0..self.entries().len()).filter(|it| self.is_to_run(*it));
        let done = all().filter(|it| self.ticked.contains(it));
        (done.count(), all().count())
    }

    /// The progress and the next command, for plain mode.
    pub(super) fn summary(&self) -> String {
        let (done, all) = self.progress();
        let next =
            (self.next()).map_or_else(String::new, |it| format!("; next, {}", self.said(it)));
        format!("runbook: {done} of {all} commands run{next}")
    }

    /// One entry as a line of plain mode.
    pub(super) fn said(&self, index: usize) -> String {
        let entry = &self.entries()[index];
        let state = match entry.command().and_then(|it| it.skip) {
            _ if self.is_done(index) => "done",
            Some(why) => why,
            None => "to do",
        };
        let spaced = entry.text.replace('\t', "  ");
        let lines: Vec<_> = spaced.lines().map(visible).collect();
        let text = lines.join("\n");
        match entry.kind {
            Kind::Command(_) => format!("line {} ({state}): $ {text}", entry.line),
            Kind::Item(_) => format!("line {} ({state}): {text}", entry.line),
            Kind::Heading(_) | Kind::Text | Kind::Listing => text,
        }
    }

    /// The command that a key copies when this entry is selected.
    fn command_at(&self, index: usize) -> Option<usize> {
        if self.entries()[index].command().is_some() {
            return Some(index);
        }
        let open = self.commands_of(index).find(|it| !self.ticked.contains(it));
        (open.or_else(|| self.commands_of(index).next())).or_else(|| self.next_from(index))
    }

    fn toggle(&mut self, index: usize) {
        let is_done = self.is_done(index);
        for index in self.commands_of(index).chain([index]).collect::<Vec<_>>() {
            if is_done {
                self.ticked.remove(&index);
            } else {
                self.ticked.insert(index);
            }
        }
    }

    /// Ticks the command that a line was; whether there is one.
    fn note(&mut self, typed: &str) -> bool {
        let command = |index: &usize| self.entries()[*index].command();
        let program = |it: &str| it.split_whitespace().next().map(str::to_owned);
        let copied = self
            .copied
            .filter(|index| command(index).is_some_and(|it| program(&it.input) == program(typed)));
        let from = self.next().unwrap_or(0);
        let mut all = (from..self.entries().len()).chain(0..from);
        let is_it = |index: &usize| {
            !self.ticked.contains(index) && command(index).is_some_and(|it| it.is_like(typed))
        };
        let index = copied.or_else(|| all.find(is_it));
        self.copied = None;
        self.ticked.extend(index);
        index.is_some()
    }
}

impl Model {
    pub(super) const fn checklist(&self) -> Option<&Checklist> {
        self.view().checklist.as_ref()
    }

    pub(super) fn is_reading_checklist(&self) -> bool {
        let chosen = self.view().chosen[PANE.index()];
        self.checklist().is_some()
            && self.focus == PANE
            && chosen.is_none_or(|it| it == View::Runbook)
    }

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
        self.notice = Some(Notice::Failed(trouble(text)));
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
        let Some(checklist) = &mut self.view_mut().checklist else {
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
        match (self.current_step(), &mut self.view_mut().checklist) {
            (Some(index), Some(checklist)) => checklist.toggle(index),
            (None, Some(_)) => self.refuse(NO_MORE),
            (_, None) => self.refuse(NONE),
        }
    }

    /// A line from the prompt has run.
    pub(super) fn tick_command(&mut self, line: &str, outcome: &Msg) {
        let has_failed = matches!(outcome, Msg::Answered(Err(_)) | Msg::Refused(_));
        let checklist = self.view_mut().checklist.as_mut().filter(|_| !has_failed);
        if checklist.is_some_and(|it| it.note(line)) {
            self.select_next_step();
        }
    }

    /// The prompt opens empty, so nothing in it is a copy.
    pub(super) const fn forget_copied_step(&mut self) {
        if let Some(checklist) = &mut self.view_mut().checklist {
            checklist.copied = None;
        }
    }
}

const NONE: &str = "there is no runbook; start with `kdrill rehearse NAME --runbook FILE.md`";
const NO_MORE: &str = "the runbook has no further command";

fn trouble(text: &str) -> Trouble {
    Trouble {
        text: text.to_owned(),
        hint: None,
    }
}

/// What to know before running a command.
fn warning(command: &crate::runbook::Command) -> Option<Trouble> {
    let missing = (!command.missing.is_empty())
        .then(|| format!("replace the placeholder: {}", command.missing.join(", ")));
    let text = command.skip.map(str::to_owned).or(missing)?;
    Some(trouble(&text))
}

impl Run {
    /// A run begins, or begins again.
    pub(super) fn open_checklist(&mut self) {
        if let Some(checklist) = &mut self.model.view_mut().checklist {
            checklist.ticked.clear();
            if let Some(folder) = checklist.runbook.folder() {
                self.session.allow_folder(folder);
            }
            Arc::make_mut(&mut checklist.runbook).mask(self.session.secrets());
        }
    }

    /// Handles `runbook`; `None` for any other line. `Err` is a command to run in its place.
    pub(super) fn runbook_command(&mut self, line: &str) -> Option<Result<Msg, String>> {
        let mut words = line.split_whitespace();
        words.next().filter(|it| *it == "runbook")?;
        let refused = |text: &str| Some(Ok(Msg::Answered(Err(trouble(text)))));
        let Some(checklist) = &mut self.model.view_mut().checklist else {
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
