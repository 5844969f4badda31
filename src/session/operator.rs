//! Operator mode of a rehearsal: allows only what a real on-call engineer can do, with realistic
//! delays, and implements the `wait` and `diagnose` commands.

mod actions;
mod escalate;
mod handover;
mod progress;

use std::borrow::Cow;

use super::Session;
use super::until::Stride;
use crate::command::tools::FOREGROUND_MAX;
use crate::command::units::show_duration;
use crate::command::{self, Problem, Reply};
use crate::compact::Sort;
use crate::insight::observation::overview::board::{Board, Table};
use crate::rehearsal::attempt::{Attempt, Replies};
use crate::rehearsal::log::{Entry, Kind};
use crate::rehearsal::operator::TEAMS;
use crate::rehearsal::{Loss, Mode, Rehearsal, Verdict};
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::command::operation::{Operation, Verb};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;
use crate::text::clock::Clock;
use crate::text::strings::{append, escaped, listed, nearest};

/// How often to check whether a foreground tool has exited.
const TOOL_STRIDE: SimSpan = SimSpan::from_millis(10);

impl Session {
    /// Chooses the mode of a rehearsal, before any command is given.
    #[doc(hidden)]
    pub fn set_mode(&mut self, mode: Mode) {
        self.spec.attempt.mode = mode;
    }

    /// The mode of the rehearsal.
    #[doc(hidden)]
    pub fn mode(&self) -> Mode {
        self.spec.attempt.mode
    }

    /// Starts interactive operator mode: begins recording the overview, and runs until the first
    /// page. Returns `false` if the run ends without one.
    #[doc(hidden)]
    pub fn go_on_call(&mut self) -> bool {
        self.set_mode(Mode::Operator);
        self.insight.start_overview();
        self.restart_snapshots();
        self.skip_to_page()
    }

    /// Whether operator mode still hides what only a simulator knows.
    pub(crate) fn is_on_call(&self) -> bool {
        self.mode() == Mode::Operator && !self.spec.attempt.is_revealed
    }

    /// The clock for displaying times. It shows the time of day if the scenario has a `start`, and
    /// in operator mode, as logs and tools do.
    pub(crate) fn clock(&self) -> Clock {
        let has_start = self.spec.scenario.document.has_start() && !self.is_live();
        let is_time_of_day = has_start || self.mode() == Mode::Operator;
        Clock(is_time_of_day.then(|| self.simulation.epoch_ms(SimTime::ZERO)))
    }

    /// The exported metrics that an operator sees; `None` unless the user is on call.
    pub(crate) fn board(&self) -> Option<&Board> {
        let overview = self.insight.overview().filter(|_| self.is_on_call());
        overview.map(|it| &it.board)
    }

    /// The index of the producer under most pressure or, without any, of the one that fared worst.
    /// On call it is a row of the board.
    pub(crate) fn producer_under_pressure(&self) -> usize {
        self.board().map_or_else(
            || {
                self.insight.sampler().pressure().worst(
                    self.insight.ledger(),
                    &self.insight.latency().by_record,
                    &self.simulation,
                    &|it| self.accounts().producer(it).is_behind(),
                )
            },
            |board| board.worst_first(Table::Fill).first().copied().unwrap_or(0),
        )
    }

    pub(crate) const fn attempt(&self) -> &Attempt {
        &self.spec.attempt
    }

    /// Leaves [`Session::completions`] and [`Session::outstanding`] out of replies, because the
    /// console displays them.
    pub(crate) const fn attach_console(&mut self) {
        self.spec.attempt.replies = Replies::InConsole;
    }

    pub(crate) const fn attach_prompt(&mut self) {
        self.spec.attempt.is_at_prompt = true;
    }

    /// Records that the cause has been shown, so that a diagnosis is no longer accepted.
    pub(crate) const fn reveal(&mut self) {
        self.spec.attempt.is_revealed = true;
    }

    /// Makes an attempt in operator mode unscored practice.
    pub(crate) fn unscore(&mut self) {
        self.spec.attempt.is_unscored |= self.mode() == Mode::Operator;
    }

    /// When the operator was called: at the first page, or when an incident without alerts begins.
    pub(crate) fn called_at(&self) -> Option<SimTime> {
        self.rehearsal.as_ref()?.called_at()
    }

    /// Runs until the operator is called. `false` if the run ends without a page.
    #[doc(hidden)]
    pub fn skip_to_page(&mut self) -> bool {
        let is_called = |it: &Self| it.called_at().is_some();
        let activity = "waiting for the first page";
        let _stopped = self.advance_until(activity, SimTime::NEVER, Stride::Samples, &is_called);
        is_called(self)
    }

    /// Advances time until a tool's producer exits or goes to the background, as in a terminal.
    pub(super) fn await_tool(&mut self, producer: ProducerIndex) {
        let from = self.now();
        // The state may still be `Exited` from an earlier run of the tool.
        let has_exited = |it: &Self| {
            from < it.now() && it.simulation.producer(producer).state == ProcessState::Exited
        };
        let latest = from + FOREGROUND_MAX;
        let stride = Stride::Every(TOOL_STRIDE);
        let _stopped = self.advance_until("running the tool", latest, stride, &has_exited);
    }

    /// Advances time by `span`, or until the verdict. A new page or a team's reply also wakes a
    /// person on call.
    pub(super) fn wait(&mut self, span: SimSpan) -> Reply {
        let from = self.now();
        let verdict = self.verdict();
        let line = format!("wait {}", show_duration(span));
        self.record_read(&line, Meaning::read(Verb::Wait));
        let mut target = (from + span.min(self.end().since(from))).min(self.end());
        // A longer input is saved as typed, and so must take the same time in a replay.
        let is_woken = self.spec.attempt.is_at_prompt
            && self.is_on_call()
            && self
                .command_log()
                .input
                .as_ref()
                .is_some_and(|it| self.is_wait(it));
        let asked = self.in_progress().filter(|it| it.team().is_some());
        let reply = asked.filter_map(|it| Some(it.completion.as_ref()?.0)).min();
        let reply = reply.filter(|&it| is_woken && it < target);
        target = reply.unwrap_or(target);

        let pages = |it: &Self| it.rehearsal().map_or(0, |it| it.pages().len());
        let known = pages(self);
        let is_paged = |it: &Self| is_woken && known < pages(it);
        let is_reminded = |it: &Self| {
            is_woken
                && it
                    .rehearsal()
                    .and_then(Rehearsal::reminder)
                    .is_some_and(|(at, _)| from < at)
        };
        let is_over = |it: &Self| it.verdict() != verdict && !it.spec.attempt.outlasts_verdict;
        let is_decided = |it: &Self| is_over(it) || is_paged(it) || is_reminded(it);
        // The shell reports an interruption.
        let _stopped = self.advance_until("waiting", target, Stride::Samples, &is_decided);
        let mut text = format!("waited until {}", self.clock().time(self.now()));
        if is_paged(self) {
            text.push_str(", when a new page arrived");
        } else if reply == Some(self.now()) {
            text.push_str(", when a team replied");
        }
        let mut output = Reply::confirmation(text);
        let lists = self.spec.attempt.replies == Replies::InOutput;
        for (at, message) in self.completions().filter(|(at, _)| lists && from < *at) {
            let time = (self.mode() == Mode::Operator).then(|| self.clock().time(at) + " ");
            output.add_line(&(time.unwrap_or_default() + &escaped(&message)));
        }
        if let Some(note) = self.outstanding().filter(|_| lists) {
            output.add_line(&note);
        }
        output
    }

    /// The completion messages of delayed actions so far and the
    /// reminder of a handover, with their times.
    pub(crate) fn completions(&self) -> impl Iterator<Item = (SimTime, Cow<'_, str>)> {
        let log = self.command_log();
        let all = log
            .entries()
            .iter()
            .filter_map(|it| log.completion(it))
            .filter(|&(at, _)| at <= self.now());
        let reminder = self.rehearsal().and_then(Rehearsal::reminder);
        let mut due: Vec<_> = all
            .chain(reminder.map(|(at, it)| (at, it.into())))
            .collect();
        due.stable_sort_by_key(|it| it.0);
        due.into_iter()
    }

    /// The commands that have not yet taken effect.
    pub(crate) fn in_progress(&self) -> impl Iterator<Item = &Entry> {
        let entries = self.command_log().entries().iter();
        entries.filter(|it| it.is_in_progress(self.now()))
    }

    /// The causes that `diagnose` accepts, by name, with their descriptions.
    pub(crate) fn causes(&self) -> Vec<(&str, &str)> {
        self.spec.scenario.playbook.offered_causes()
    }

    pub(crate) fn causes_table(&self) -> String {
        let mut text = "usage: diagnose CAUSE, or `diagnose unknown`\n".to_owned();
        for (name, description) in self.causes() {
            let line = format!("{:27} {}", escaped(name), escaped(description));
            append(&mut text, format_args!("{}\n", line.trim_end()));
        }
        text
    }

    pub(super) fn diagnose(&mut self, words: &[&str], line: &str) -> Result<String, Problem> {
        if self.spec.attempt.is_revealed {
            return Err(Problem::on_line(
                "the cause has already been revealed",
                line,
            ));
        }
        let typed = words.join("-").to_lowercase();
        let names: Vec<&str> = self
            .causes()
            .iter()
            .map(|it| it.0)
            .chain(["unknown"])
            .collect();
        // Any text after the cause is a free-form remark.
        let fits = |name: &&&str| {
            let rest = typed.strip_prefix(&name.to_lowercase());
            rest.is_some_and(|it| it.is_empty() || it.starts_with(['-', ':', ',']))
        };
        let cause = match names.iter().filter(fits).max_by_key(|it| it.len()) {
            Some(name) => (*name).to_owned(),
            None if self.spec.scenario.playbook.diagnoses.is_empty() => words.join(" "),
            None => {
                let unknown =
                    Problem::on_line(format!("unknown cause `{}`", words.join(" ")), line);
                let list = || "`diagnose` lists the causes".to_owned();
                return Err(unknown.maybe(nearest(&typed, names), list));
            }
        };
        self.record_read(&format!("diagnose {cause}"), Meaning::read(Verb::Diagnose));
        let reply = format!("diagnosis recorded: {}", escaped(&cause));
        self.spec.attempt.diagnosis = Some(cause);
        Ok(reply)
    }

    /// Whether the debrief waits for the operator to name the cause.
    pub(crate) fn awaits_diagnosis(&self) -> bool {
        let has_given_up = matches!(
            self.verdict(),
            Verdict::Lost {
                how: Loss::GaveUp,
                ..
            }
        );
        self.is_on_call()
            && self.verdict() != Verdict::UnderWay
            && !has_given_up
            && !self.spec.scenario.playbook.diagnoses.is_empty()
            && self.spec.attempt.diagnosis.is_none()
    }

    /// Refuses what an operator cannot do, and records the refusal.
    pub(super) fn check_real(&mut self, operation: &Operation, line: &str) -> Result<(), Problem> {
        let unsupported = |problem: Problem| problem.of_kind(command::Kind::Unsupported);
        let simulated = self.simulation.check_operation_is_simulated(operation);
        simulated.map_err(|why| unsupported(Problem::on_line(why, line)))?;
        if !self.is_on_call() {
            return Ok(());
        }
        if operation.delay(self.simulation.config()).is_none() {
            const MESSAGE: &str = "no operator has this command: it is only available in practice \
                                   mode";
            self.remember(line, Kind::Refused(MESSAGE.to_owned()));
            let hint = format!(
                "other teams can be asked: escalate {}",
                listed(&TEAMS, "or")
            );
            return Err(Problem::on_line(MESSAGE, line).hint(hint));
        }
        self.check_called(line).map_err(unsupported)
    }

    fn check_called(&mut self, line: &str) -> Result<(), Problem> {
        const MESSAGE: &str = "in operator mode, nothing can be done before the first page";
        let is_incident = self.rehearsal.is_some() && self.spec.maintenance.is_none();
        if self.mode() == Mode::Operator && is_incident && self.called_at().is_none() {
            self.remember(line, Kind::Refused(MESSAGE.to_owned()));
            return Err(Problem::on_line(MESSAGE, line));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
