//! The dashboard's checklist of a Markdown runbook: tracks which steps are ticked and which command
//! is next.

use std::ops::Range;
use std::sync::Arc;

use crate::command::screen::pane::Pane;
use crate::command::{self, Problem};
use crate::compact::{SortedMap, SortedSet};
use crate::runbook::{Command, Entry, Kind, Runbook, with_placeholders};
use crate::session::Session;
use crate::shell::{Caveats, Halt};
use crate::sim::time::SimTime;
use crate::tui::style::text::visible;

/// The pane that has the checklist as one of its views.
pub(crate) const PANE: Pane = Pane::Expectations;
pub(crate) const NO_RUNBOOK: &str =
    "there is no runbook; start with `kdrill rehearse NAME --runbook FILE.md`";
pub(crate) const MOVES_ON: &str = "`runbook run` goes on with the next command";
pub(crate) const NO_MORE: &str = "the runbook has no further command";

/// A Markdown runbook, and the progress through it.
#[derive(Clone, Debug, PartialEq)]
pub struct Checklist {
    pub(crate) runbook: Arc<Runbook>,
    /// Indices of entries.
    pub(crate) ticked: SortedSet<usize>,
    /// The command that was copied to the prompt, where it may be edited.
    pub(crate) copied: Option<usize>,
    /// The last attempt at each command, by the index of its entry.
    pub(crate) attempts: SortedMap<usize, Attempt>,
}

/// The result of an input.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Attempt {
    pub(crate) at: SimTime,
    pub(crate) error: Option<Problem>,
    /// Its indexes in the command log.
    pub(crate) actions: Range<usize>,
    pub(crate) caveats: Caveats,
    /// Whether the end of the run, or the limit for a loop that waits, has stopped it.
    pub(crate) is_cut_short: bool,
}

impl Attempt {
    /// The input that `session` has just run. It began `at` this time, after `logged` entries.
    pub(crate) fn of(
        session: &Session,
        at: SimTime,
        logged: usize,
        error: Option<Problem>,
    ) -> Self {
        let caveats = session.input_caveats().clone();
        Self {
            at,
            error,
            actions: logged..session.command_log().entries().len(),
            is_cut_short: session.is_over()
                || caveats.halt == Some(Halt::Limit) && at < session.now(),
            caveats,
        }
    }
}

impl Checklist {
    pub(crate) fn new(runbook: Runbook) -> Self {
        Self {
            runbook: Arc::new(runbook),
            ticked: SortedSet::new(),
            copied: None,
            attempts: SortedMap::new(),
        }
    }

    pub(crate) fn has_begun(&self) -> bool {
        !self.attempts.is_empty()
    }

    /// Whether the last attempt at a command has failed, and nobody has ticked it since.
    pub(crate) fn has_failed(&self, index: usize) -> bool {
        let has_error = self
            .attempts
            .get(&index)
            .is_some_and(|it| it.error.is_some());
        has_error && !self.ticked.contains(&index)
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

    /// The first command that nobody has tried or ticked, from this entry on.
    fn next_from(&self, index: usize) -> Option<usize> {
        let is_open = |&it: &usize| !self.ticked.contains(&it) && !self.has_failed(it);
        (index..self.entries().len()).find(|it| self.is_to_run(*it) && is_open(it))
    }

    /// The command after the furthest entry that is ticked or has failed, or else the first that
    /// was left out.
    pub(crate) fn next(&self) -> Option<usize> {
        let failed = self.attempts.keys().filter(|&&it| self.has_failed(it));
        let furthest = self.ticked.iter().chain(failed).copied().max().unwrap_or(0);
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
            _ if self.has_failed(index) => "failed",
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

    /// Records an attempt at the command that matches a typed line, and ticks it unless it has
    /// failed. Returns whether there was such a command.
    pub(crate) fn note(&mut self, typed: &str, mut attempt: Attempt) -> bool {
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
        let found = copied.or_else(|| all.find(is_it));
        self.copied = None;
        let Some(index) = found else {
            return false;
        };

        let has_placeholder = self.entries()[index]
            .command()
            .is_some_and(|it| !it.missing.is_empty())
            && with_placeholders(typed, "") != typed;
        match &mut attempt.error {
            None => {
                self.ticked.insert(index);
            }
            Some(error) if has_placeholder => error.kind = command::Kind::NeedsValue,
            Some(_) => {}
        }
        self.attempts.insert(index, attempt);
        true
    }
}

/// A warning if the command is to be skipped or has unfilled placeholders.
pub(crate) fn warning(command: &Command) -> Option<String> {
    let missing = (!command.missing.is_empty())
        .then(|| format!("replace the placeholder: {}", command.missing.join(", ")));
    command.skip.map(str::to_owned).or(missing)
}
