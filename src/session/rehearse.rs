//! Session methods for incident rehearsals: input transcript, hints, pages, verdict and debrief.

use std::sync::Arc;

use crate::command::prompt::table::{Line, SessionCommand};
use crate::command::{self, Parsed, prompt};
use crate::compact::Sort;
use crate::insight::observation::events::action;
use crate::insight::observation::monitor::and_more;
use crate::os::interrupt;
use crate::rehearsal::debrief::{Debrief, FaultLine, Played};
use crate::rehearsal::handover::Handover;
use crate::rehearsal::log::{Entry, Kind};
use crate::rehearsal::playbook::{Playbook, Predicate};
use crate::rehearsal::script::ScriptLine;
use crate::rehearsal::transcript::Input;
use crate::rehearsal::{AlertState, Mode, Rehearsal, Verdict};
use crate::secrets::Syntax;
use crate::sim::command::{Command, ProducerFault};
use crate::sim::time::SimTime;

use super::Session;

impl Session {
    /// Whether the run is a rehearsal that has been won.
    pub(crate) fn is_won(&self) -> bool {
        matches!(self.verdict(), Verdict::Won { .. })
    }

    /// The rehearsal; `None` if the scenario is not one.
    #[doc(hidden)]
    pub fn rehearsal(&self) -> Option<&Rehearsal> {
        self.rehearsal.as_ref()
    }

    /// The rehearsal's playbook; empty in any other run.
    pub(crate) fn playbook(&self) -> &Playbook {
        &self.spec.scenario.playbook
    }

    /// Hides the incident's name until its cause is revealed.
    pub(crate) const fn hide_name(&mut self) {
        self.spec.attempt.alias = Some("incident");
    }

    /// Records that the terminal already shows the briefing.
    pub(crate) const fn mark_briefed(&mut self) {
        self.spec.attempt.is_briefed = true;
    }

    /// Attributes the following entries to an input, which an undo removes and a debrief quotes.
    pub(super) fn begin_input(&mut self, text: &str) {
        if self.secrets().learn(text, Syntax::Command).is_ok() {
            self.spec.attempt.log.input = Some(self.secrets().mask_command(text).trim().into());
        }
    }

    /// Adds the input to the transcript. Of an interrupted one, only the commands that ran count.
    pub(super) fn end_input(&mut self, began: SimTime, text: &str) {
        // The times of a script replace its waits.
        let is_wait = self.rehearsal.is_some() && self.is_wait(text);
        let log = &mut self.spec.attempt.log;
        let Some(input) = log.input.take() else {
            return;
        };
        let is_of_input = |entry: &&Entry| {
            entry
                .input
                .as_ref()
                .is_some_and(|it| Arc::ptr_eq(it, &input))
        };
        let mut entries = log.entries().iter().rev().filter(is_of_input);

        if interrupt::check().is_err() {
            let inputs: Vec<_> = entries.rev().filter_map(Entry::as_input).collect();
            for input in inputs {
                log.transcript.add(input);
            }
        } else if !is_wait && !text.trim().is_empty() {
            let is_logged = entries.next().is_some();
            log.transcript.add(Input {
                at: began,
                text: text.trim().into(),
                is_logged,
            });
        }
    }

    /// A text without the secrets that are known by now.
    pub(crate) fn masked(&self, text: &str) -> String {
        self.shell.secrets.mask(text)
    }

    /// Whether an input is a `wait` and nothing else.
    pub(super) fn is_wait(&self, input: &str) -> bool {
        matches!(
            prompt::parse(input, &self.names, &[]),
            Line::Session(SessionCommand::Wait(_))
        )
    }

    /// Sets the command with which the debrief says to replay the incident.
    pub(crate) fn set_replay(&mut self, command: Option<String>) {
        self.spec.attempt.replay = command;
    }

    /// The scenario's name, as the player may see it.
    pub(crate) fn shown_name(&self) -> &str {
        let is_secret = self.is_on_call() || self.verdict() == Verdict::UnderWay;
        let alias = self.spec.attempt.alias.filter(|_| is_secret);
        alias.unwrap_or(&self.spec.scenario.name)
    }

    /// The text of an alert's page at `at`. For a Prometheus rule, it is the expanded annotation.
    pub(crate) fn page_text(&self, alert: usize, at: SimTime) -> String {
        let Some(rule) = self.playbook().alerts.get(alert) else {
            return String::new();
        };
        let Predicate::Rule(id) = rule.check.predicate else {
            return rule.say.clone();
        };
        let mut firings = self.insight.monitor().firings().rev();
        let firing = firings.find(|it| it.rule == id && it.at <= at);
        firing.map_or_else(String::new, |it| and_more(&it.alerts[0].1, it.alerts.len()))
    }

    /// The text of an alert for the series that fire now.
    pub(crate) fn alert_text(&self, alert: usize) -> String {
        let summaries = match self
            .playbook()
            .alerts
            .get(alert)
            .map(|it| &it.check.predicate)
        {
            Some(&Predicate::Rule(id)) => self.insight.monitor().firing_summaries(id),
            _ => Vec::new(),
        };
        summaries.first().map_or_else(
            || self.page_text(alert, self.now()),
            |it| and_more(it, summaries.len()),
        )
    }

    /// Whether the operator may read a step. On call, a forbidden action would give the cause away.
    pub(crate) fn shows_step(&self, index: usize) -> bool {
        let terms = self.spec.scenario.playbook.steps.get(index);
        !self.is_on_call() || terms.is_none_or(|it| it.forbidden.is_empty())
    }

    /// The times at which commands changed the run. On call, other teams' actions are omitted.
    pub(crate) fn change_times(&self) -> Vec<SimTime> {
        let log = self.command_log();
        if !self.is_on_call() {
            return log.schedule().iter().map(|it| it.at).collect();
        }
        let changes = log
            .entries()
            .iter()
            .filter(|it| it.kind == Kind::Change && !it.meanings.is_empty());
        changes.map(|it| it.at).collect()
    }

    /// Whether the rehearsal is won, lost or still in progress.
    #[doc(hidden)]
    pub fn verdict(&self) -> Verdict {
        self.rehearsal
            .as_ref()
            .map_or(Verdict::UnderWay, |rehearsal| {
                rehearsal.verdict_after(self.command_log().entries())
            })
    }

    /// Whether the operator has changed something in a rehearsal that has goals.
    pub(crate) fn is_attempt(&self) -> bool {
        !self.playbook().victory.is_empty() && !self.command_log().schedule().is_empty()
    }

    pub(crate) fn debrief_with(&self, handover: Handover) -> Option<Debrief> {
        let rehearsal = self.rehearsal.as_ref()?;
        let solution = rehearsal.playbook().reference().iter();
        let solution = solution.map(|line| match self.mode() {
            Mode::Operator => self.as_operator(line).to_string(),
            Mode::Practice => line.to_string(),
        });
        Some(Debrief::of(Played {
            name: &self.spec.scenario.name,
            title: &self.spec.scenario.title,
            rehearsal,
            attempt: &self.spec.attempt,
            insight: &self.insight,
            simulation: &self.simulation,
            handover,
            clock: self.clock(),
            focus: self.focus_note(),
            faults: self.fault_lines(),
            solution: solution.collect(),
        }))
    }

    /// The timeline so far. Of one time, single commands come first, and clients that start last.
    fn fault_lines(&self) -> Vec<FaultLine> {
        let config = self.simulation.config();
        let mut commands = Vec::new();
        let mut operations = Vec::new();
        for (at, operation) in &config.timeline {
            if let Some(text) = operation.command().and_then(|it| action::words(it, config)) {
                commands.push((*at, text));
            } else {
                operations.push((*at, operation.line.clone()));
            }
        }
        let mut faults: Vec<_> = commands
            .into_iter()
            .chain(operations)
            .chain(self.late_starts())
            .collect();
        faults.retain(|it| it.0 <= self.now());
        faults.stable_sort_by_key(|it| it.0);
        let lines = faults.into_iter().map(|(at, text)| FaultLine {
            at: at.as_seconds(),
            text,
        });
        lines.collect()
    }

    /// A script line as an operator types it: nobody crashes a service, but scales it to zero.
    fn as_operator(&self, line: &ScriptLine) -> ScriptLine {
        let mut line = line.clone();
        if let Ok(Parsed::Operation(operation, _)) = command::parse_line(&line.command, &self.names)
            && let Some(&Command::Producer(producer, ProducerFault::Crash)) = operation.command()
            && let Some(service) = self.spec.scenario.config.focus.service_of(producer)
            && service.producers.len() == 1
        {
            let name = shell_words::quote(&service.name);
            line.command = format!("kubectl scale deploy/{name} --replicas=0");
        }
        line
    }

    /// The clients that the scenario starts after time zero, with one line for each time.
    fn late_starts(&self) -> Vec<(SimTime, String)> {
        let config = &self.spec.scenario.config;
        let producers = config
            .producers
            .iter()
            .map(|it| (it.start, "producer", &it.name));
        let members = config.first_consumers().iter();
        let groups = members.map(|it| (it.start, "group", &config.groups[it.group.index()].name));
        let mut all: Vec<_> = producers.chain(groups).collect();
        all.retain(|it| it.0 > SimTime::ZERO);
        all.stable_sort_by_key(|it| it.0);
        all.dedup();
        let lines = all.chunk_by(|a, b| a.0 == b.0).map(|together| {
            let (at, kind, name) = together[0];
            (
                at,
                and_more(&format!("{kind} {name} starts"), together.len()),
            )
        });
        lines.collect()
    }

    /// The run at the time of its verdict, which a frame or a seek may have passed.
    pub(crate) fn at_verdict(&self) -> Option<Self> {
        let (Verdict::Won { at, .. } | Verdict::Lost { at, .. }) = self.verdict() else {
            return None;
        };
        let mut then = self.copy_near(at).unwrap_or_else(|| self.clone());
        if then.now() <= at {
            let _reached = then.advance_to(at, u64::MAX);
        }
        Some(then)
    }

    /// Takes the next hint, which lowers the score.
    pub(crate) fn take_hint(&mut self) -> Option<String> {
        let rehearsal = self.rehearsal.as_ref()?;
        let (id, text) = *rehearsal
            .available_hints(self.command_log().entries())
            .first()?;
        let text = text.to_owned();
        self.remember(&text, Kind::Hint(id));
        Some(text)
    }

    /// Acknowledges all firing alerts, and returns their names.
    pub(crate) fn acknowledge_all(&mut self) -> Vec<String> {
        let Some(rehearsal) = &self.rehearsal else {
            return Vec::new();
        };
        let alerts = rehearsal.playbook().alerts.iter().enumerate();
        let firing: Vec<String> = alerts
            .filter(|(index, _)| matches!(rehearsal.alert(*index), AlertState::Firing { .. }))
            .map(|(_, rule)| rule.name.clone())
            .collect();
        for name in &firing {
            self.remember(name, Kind::Acknowledged);
        }
        firing
    }

    /// Records that the operator opened a view. Only the first activity after a page is logged,
    /// because it marks when the page was noticed.
    pub(crate) fn viewed(&mut self, what: &str) {
        let Some(page) = self.rehearsal.as_ref().and_then(|all| all.pages().last()) else {
            return;
        };
        let mut past = self.command_log().until(self.now()).iter();
        if !past.any(|it| page.fired <= it.at && it.kind != Kind::GaveUp) {
            self.remember(what, Kind::Viewed);
        }
    }

    /// Gives up: the rehearsal is lost, and its cause may be revealed.
    #[doc(hidden)]
    pub fn give_up(&mut self) {
        if self.verdict() == Verdict::UnderWay {
            self.remember("give-up", Kind::GaveUp);
        }
    }
}
