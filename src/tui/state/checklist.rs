//! The dashboard's checklist of a Markdown runbook: tracks which steps are ticked and which command
//! is next.

use std::sync::Arc;

use crate::compact::SortedSet;
use crate::runbook::{Command, Entry, Kind, Runbook};
use crate::tui::state::pane::Pane;
use crate::tui::style::text::visible;

/// The pane that has the checklist as one of its views.
pub(crate) const PANE: Pane = Pane::Expectations;
pub(crate) const NO_RUNBOOK: &str =
    "there is no runbook; start with `kdrill rehearse NAME --runbook FILE.md`";
pub(crate) const NO_MORE: &str = "the runbook has no further command";

/// A Markdown runbook, and the progress through it.
#[derive(Clone, Debug, PartialEq)]
pub struct Checklist {
    pub(crate) runbook: Arc<Runbook>,
    /// Indices of entries.
    pub(crate) ticked: SortedSet<usize>,
    /// The command that was copied to the prompt, where it may be edited.
    pub(crate) copied: Option<usize>,
}

impl Checklist {
    pub(crate) fn new(runbook: Runbook) -> Self {
        Self {
            runbook: Arc::new(runbook),
            ticked: SortedSet::new(),
            copied: None,
        }
    }

    pub(crate) fn entries(&self) -> &[Entry] {
        &self.runbook.entries
    }

    /// The commands to run that belong to an entry: itself, or those of its item or paragraph.
    pub(crate) fn commands_of(&self, index: usize) -> impl Iterator<Item = usize> {
        let entries = self.entries();
        let parent = &self.entries()[index];
        let is_inside = move |it: &Entry| match (&parent.kind, &it.kind) {
            (Kind::Item(_), Kind::Item(_)) => parent.depth < it.depth,
            (Kind::Item(_), _) => parent.depth <= it.depth,
            (Kind::Text, Kind::Command(_) | Kind::Listing) => true,
            _ => false,
        };
        let inside = (index + 1..entries.len()).take_while(move |it| is_inside(&entries[*it]));
        let all = std::iter::once(index).chain(inside);
        all.filter(|it| self.is_to_run(*it))
    }

    fn is_to_run(&self, index: usize) -> bool {
        self.entries()[index]
            .command()
            .is_some_and(|it| it.skip.is_none())
    }

    /// An item is done when its commands are.
    pub(crate) fn is_done(&self, index: usize) -> bool {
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
    pub(crate) fn next(&self) -> Option<usize> {
        let furthest = self.ticked.last().copied().unwrap_or(0);
        self.next_from(furthest).or_else(|| self.next_from(0))
    }

    /// The number of ticked commands, and of all.
    pub(crate) fn progress(&self) -> (usize, usize) {
        let all = || (0..self.entries().len()).filter(|it| self.is_to_run(*it));
        let done = all().filter(|it| self.ticked.contains(it));
        (done.count(), all().count())
    }

    /// The progress and the next command, for plain mode.
    pub(crate) fn summary(&self) -> String {
        let (done, all) = self.progress();
        let next = self
            .next()
            .map_or_else(String::new, |it| format!("; next, {}", self.plain_line(it)));
        format!("runbook: {done} of {all} commands run{next}")
    }

    /// One entry as a line of plain mode.
    pub(crate) fn plain_line(&self, index: usize) -> String {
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
    pub(crate) fn command_at(&self, index: usize) -> Option<usize> {
        if self.entries()[index].command().is_some() {
            return Some(index);
        }
        let open = self.commands_of(index).find(|it| !self.ticked.contains(it));
        open.or_else(|| self.commands_of(index).next())
            .or_else(|| self.next_from(index))
    }

    pub(crate) fn toggle(&mut self, index: usize) {
        let is_done = self.is_done(index);
        for index in self.commands_of(index).chain([index]).collect::<Vec<_>>() {
            if is_done {
                self.ticked.remove(&index);
            } else {
                self.ticked.insert(index);
            }
        }
    }

    /// Ticks the command that matches a typed line, and returns whether there was one.
    pub(crate) fn note(&mut self, typed: &str) -> bool {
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

/// A warning if the command is to be skipped or has unfilled placeholders.
pub(crate) fn warning(command: &Command) -> Option<String> {
    let missing = (!command.missing.is_empty())
        .then(|| format!("replace the placeholder: {}", command.missing.join(", ")));
    command.skip.map(str::to_owned).or(missing)
}
