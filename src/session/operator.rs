//! Operator mode in a session: real actions and their delays, `wait`, `escalate` and `diagnose`.

use crate::command::tools::FOREGROUND_MAX;
use crate::command::units::{self, show_duration};
use crate::command::{self, CommandProblem};
use crate::compact::Sort;
use crate::rehearsal::attempt::{Attempt, Performed};
use crate::rehearsal::meaning::{Effect, Meaning, is_part};
use crate::rehearsal::operator::{self, BROKER_START, CAUSES, ESCALATION, STOP_TIMEOUT, TEAMS};
use crate::rehearsal::typed::{DEEDS_MAX, DeedKind};
use crate::rehearsal::{Loss, Mode, Verdict};
use crate::sim::extension::Action;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;
use crate::text::strings::{append, escaped, listed, nearest};

use super::Session;
use super::until::Stride;

/// How often a tool in the foreground is checked.
const TOOL_STRIDE: SimSpan = SimSpan::from_millis(10);

/// Actions with their delays.
type Schedule = Vec<(SimSpan, Action)>;

impl Session {
    /// Chooses the mode of a rehearsal, before any command is given.
    pub fn set_mode(&mut self, mode: Mode) {
        self.attempt.mode = mode;
    }

    /// The mode of the rehearsal.
    pub fn mode(&self) -> Mode {
        self.attempt.mode
    }

    /// Starts operator mode for a person: records the overview, and runs until the first page.
    /// `false` if the run ends without one.
    pub fn go_on_call(&mut self) -> bool {
        self.set_mode(Mode::Operator);
        self.insight.start_overview();
        self.restart_snapshots();
        self.skip_to_page()
    }

    /// Whether operator mode still hides what only a simulator knows.
    pub(crate) fn is_on_call(&self) -> bool {
        self.mode() == Mode::Operator && !self.attempt.is_revealed
    }

    pub(crate) const fn attempt(&self) -> &Attempt {
        &self.attempt
    }

    /// The cause has been shown: a diagnosis no longer counts.
    pub(crate) const fn reveal(&mut self) {
        self.attempt.is_revealed = true;
    }

    /// Makes an attempt in operator mode unscored practice.
    pub(crate) fn unscore(&mut self) {
        self.attempt.is_unscored |= self.mode() == Mode::Operator;
    }

    /// When the operator was called: at the first page, or when an incident without alerts begins.
    pub(crate) fn called_at(&self) -> Option<SimTime> {
        self.rehearsal.as_ref()?.called_at()
    }

    /// Runs until the operator is called. `false` if the run ends without a page.
    pub fn skip_to_page(&mut self) -> bool {
        let is_called = |it: &Self| it.called_at().is_some();
        let activity = "waiting for the first page";
        let _stopped = self.advance_until(activity, SimTime::NEVER, Stride::Samples, &is_called);
        is_called(self)
    }

    /// Lets time pass until a tool's producer exits or goes to the background, as in a terminal.
    pub(super) fn await_tool(&mut self, producer: ProducerIndex) {
        let from = self.now();
        // An earlier run of the tool has left its state behind.
        let has_exited = |it: &Self| {
            from < it.now() && it.simulation.producer(producer).state == ProcessState::Exited
        };
        let (latest, stride) = (from + FOREGROUND_MAX, Stride::Every(TOOL_STRIDE));
        let _stopped = self.advance_until("running the tool", latest, stride, &has_exited);
    }

    /// Runs the line if it is `wait`, `escalate` or `diagnose`.
    pub(super) fn operator_command(
        &mut self,
        line: &str,
    ) -> Option<Result<String, CommandProblem>> {
        let words: Vec<&str> = line.split_whitespace().collect();
        let is_rehearsal = self.rehearsal.is_some();
        Some(match words[..] {
            ["wait", ..] => wait_time(line)?.map(|span| self.wait(span)),
            ["escalate"] if is_rehearsal => Ok(self.escalations()),
            ["escalate", "to", team, ..] | ["escalate", team, ..] if is_rehearsal => {
                self.escalate(team, line)
            }
            ["diagnose"] if is_rehearsal => Ok(self.causes_table()),
            ["diagnose", ref cause @ ..] if is_rehearsal => self.diagnose(cause, line),
            ["escalate" | "diagnose", ..] => {
                Err(problem("only a rehearsal has this command", line))
            }
            _ => return None,
        })
    }

    /// Lets time pass, at most until the rehearsal is decided.
    fn wait(&mut self, span: SimSpan) -> String {
        let (from, verdict) = (self.now(), self.verdict());
        self.perform_read(&format!("wait {}", show_duration(span)), "wait");
        let target = (from + span.min(self.end().since(from))).min(self.end());
        let is_decided = |it: &Self| it.verdict() != verdict;
        // The shell reports an interruption.
        let _stopped = self.advance_until("waiting", target, Stride::Samples, &is_decided);
        let mut text = format!("waited until {}", self.now());
        for (_, message) in self.completions().filter(|(at, _)| from < *at) {
            append(&mut text, format_args!("\n{}", escaped(message)));
        }
        text
    }

    /// What the operator has been told about delayed actions so far, with the times.
    pub(crate) fn completions(&self) -> impl Iterator<Item = (SimTime, &str)> {
        let all = self
            .attempt
            .actions
            .iter()
            .filter_map(|it| it.completion.as_ref());
        let mut due: Vec<_> = all.filter(|it| it.0 <= self.now()).collect();
        due.stable_sort_by_key(|it| it.0);
        due.into_iter().map(|(at, message)| (*at, message.as_str()))
    }

    /// The lines whose effect is still to come.
    pub(crate) fn in_progress(&self) -> impl Iterator<Item = &Performed> {
        let now = self.now();
        let is_pending = move |it: &&Performed| {
            it.at <= now && it.completion.as_ref().is_some_and(|(at, _)| now < *at)
        };
        self.attempt.actions.iter().filter(is_pending)
    }

    fn escalations(&self) -> String {
        let mut text = "usage: escalate TEAM. A team takes time, and asking one that has nothing \
                        to fix costs points.\n"
            .to_owned();
        for team in TEAMS {
            let status = match self
                .escalation_to(team)
                .and_then(|it| it.completion.as_ref())
            {
                Some((at, reply)) if *at <= self.now() => escaped(reply),
                Some(_) => "investigating".to_owned(),
                None => "not asked".to_owned(),
            };
            append(&mut text, format_args!("{team:12} {status}\n"));
        }
        text
    }

    fn escalation_to(&self, team: &str) -> Option<&Performed> {
        let mut past = self.attempt.actions.iter().filter(|it| it.at <= self.now());
        past.find(|it| it.meaning.verb() == "escalate" && it.meaning.target() == Some(team))
    }

    fn escalate(&mut self, team: &str, line: &str) -> Result<String, CommandProblem> {
        let team = operator::team(team, line)?;
        let line = format!("escalate {team}");
        self.check_called(&line)?;
        if self.escalation_to(team).is_some() {
            return Ok(format!("the {team} team has already been asked"));
        }
        let mut escalations = self.scenario.playbook.escalations.iter();
        let found = escalations.find(|it| it.team == team).cloned();
        let delay = found.as_ref().map_or(ESCALATION, |it| it.delay);
        let actions = found.iter().flat_map(|it| &it.actions);
        self.submit_all(actions.map(|it| (delay, it.clone())).collect(), &line)?;
        let reply = found
            .as_ref()
            .map_or("We found nothing wrong on our side.", |it| &it.reply);
        self.remember(&line, DeedKind::Viewed);
        self.perform(Performed {
            at: self.now(),
            meaning: Meaning::of(&line, Effect::Change),
            is_disruptive: found.is_none(),
            completion: Some((self.now() + delay, format!("{team} team: {reply}"))),
            line,
        });
        Ok(format!("the {team} team is investigating and will reply"))
    }

    /// The causes that `diagnose` accepts, by name, with their descriptions.
    pub(crate) fn causes(&self) -> Vec<(&str, &str)> {
        let own = self.scenario.playbook.diagnoses.iter();
        let own = own.filter(|it| CAUSES.iter().all(|known| known.0 != *it));
        let mut causes: Vec<_> = own.map(|it| (it.as_str(), "")).chain(CAUSES).collect();
        causes.stable_sort();
        causes
    }

    pub(crate) fn causes_table(&self) -> String {
        let mut text = "usage: diagnose CAUSE, or `diagnose unknown`\n".to_owned();
        for (name, description) in self.causes() {
            append(
                &mut text,
                format_args!("{:27} {description}\n", escaped(name)),
            );
        }
        text
    }

    fn diagnose(&mut self, words: &[&str], line: &str) -> Result<String, CommandProblem> {
        if self.attempt.is_revealed {
            return Err(problem("the cause has already been revealed", line));
        }
        let typed = words.join("-").to_lowercase();
        let names: Vec<&str> = self
            .causes()
            .iter()
            .map(|it| it.0)
            .chain(["unknown"])
            .collect();
        // Words after the cause are a remark.
        let fits = |name: &&&str| {
            let rest = typed.strip_prefix(&name.to_lowercase());
            rest.is_some_and(|it| it.is_empty() || it.starts_with(['-', ':', ',']))
        };
        let cause = match names.iter().filter(fits).max_by_key(|it| it.len()) {
            Some(name) => (*name).to_owned(),
            None if self.scenario.playbook.diagnoses.is_empty() => words.join(" "),
            None => {
                let unknown = problem(&format!("unknown cause `{}`", words.join(" ")), line);
                let list = || "`diagnose` lists the causes".to_owned();
                return Err(unknown.maybe(nearest(&typed, names), list));
            }
        };
        self.perform_read(&format!("diagnose {cause}"), "diagnose");
        let reply = format!("diagnosis recorded: {}", escaped(&cause));
        self.attempt.diagnosis = Some(cause);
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
            && !self.scenario.playbook.diagnoses.is_empty()
            && self.attempt.diagnosis.is_none()
    }

    /// Refuses what an operator cannot do, and records the refusal.
    pub(super) fn check_real(&mut self, action: &Action, line: &str) -> Result<(), CommandProblem> {
        if !self.is_on_call() {
            return Ok(());
        }
        if operator::delay(&command::render_action(action, &self.names)).is_none() {
            const MESSAGE: &str = "no operator has this command: it is only available in practice \
                                   mode";
            self.remember(line, DeedKind::Refused(MESSAGE.to_owned()));
            let hint = format!(
                "other teams can be asked: escalate {}",
                listed(&TEAMS, "or")
            );
            return Err(problem(MESSAGE, line).hint(hint));
        }
        self.check_called(line)
    }

    fn check_called(&mut self, line: &str) -> Result<(), CommandProblem> {
        const MESSAGE: &str = "in operator mode, nothing can be done before the first page";
        if self.mode() == Mode::Operator && self.rehearsal.is_some() && self.called_at().is_none() {
            self.remember(line, DeedKind::Refused(MESSAGE.to_owned()));
            return Err(problem(MESSAGE, line));
        }
        Ok(())
    }

    /// Gives an accepted action to the engine: at once, or with an operator's delays. Returns what
    /// to tell the operator instead of the action's own reply.
    pub(super) fn act(
        &mut self,
        action: Action,
        line: &str,
    ) -> Result<Option<String>, CommandProblem> {
        let meanings = Meaning::of_action(&action, &self.names);
        let canonical = command::render_action(&action, &self.names);
        let delay = operator::delay(&canonical).filter(|_| self.mode() == Mode::Operator);
        let is_control = |it: &Meaning| matches!(it.verb(), "broker start" | "broker stop");
        // What the operator may expect; a broker that hangs takes longer.
        let expected = delay.unwrap_or_default();
        let disruptive: Vec<bool> = meanings
            .iter()
            .map(|it| self.disrupts(it, &canonical))
            .collect();
        if self.in_progress().any(|it| it.line == line.trim()) {
            return Ok(Some(format!("already in progress: {canonical}")));
        }
        let mut took = expected;
        if delay.is_some() && meanings.iter().all(is_control) && !canonical.contains(" kill ") {
            let schedule = self.broker_control(&meanings, &canonical)?;
            if schedule.is_empty() {
                return Ok(Some(format!("nothing to do: {canonical}")));
            }
            took = schedule.iter().map(|it| it.0).max().unwrap_or_default();
            self.submit_all(schedule, line)?;
        } else if expected > SimSpan::ZERO {
            self.submit_all(vec![(expected, action)], line)?;
        } else {
            self.submit(action, line)?;
        }
        let done = (self.now() + took, format!("finished: {canonical}"));
        let mut completion = (took > SimSpan::ZERO).then_some(done);
        for (meaning, is_disruptive) in meanings.into_iter().zip(disruptive) {
            self.perform(Performed {
                at: self.now(),
                line: line.trim().to_owned(),
                meaning,
                is_disruptive,
                completion: completion.take(),
            });
        }
        let reply = || format!("{canonical}: takes about {}", show_duration(expected));
        Ok(match (expected > SimSpan::ZERO, took > SimSpan::ZERO) {
            (true, _) => Some(reply()),
            (false, true) => Some(format!("{canonical}: waiting for the process to exit")),
            (false, false) => None,
        })
    }

    /// What a service manager does for `broker stop`, `start` and `restart`.
    fn broker_control(&self, meanings: &[Meaning], line: &str) -> Result<Schedule, CommandProblem> {
        let mut schedule = Vec::new();
        for id in meanings.iter().filter_map(Meaning::target) {
            let Some(broker) = self.names.broker(id) else {
                continue;
            };
            let mut plan = |delay, verb: &str| {
                let action = command::parse_action(&format!("broker {verb} {id}"), &self.names);
                action.map(|it| schedule.push((delay, it)))
            };
            let is_down = self.simulation.is_stopping_or_down(broker);
            let mut stopped = SimSpan::ZERO;
            if line.starts_with("broker start") && !is_down {
                continue;
            }
            if !is_down && self.simulation.is_serving(broker) {
                plan(stopped, "stop")?;
            } else if !is_down {
                stopped = STOP_TIMEOUT;
                plan(stopped, "kill")?;
            }
            if !line.starts_with("broker stop") {
                // `restart` also waits for a shutdown that is still in progress.
                plan(stopped + BROKER_START, "restart")?;
            }
        }
        Ok(schedule)
    }

    fn disrupts(&self, meaning: &Meaning, line: &str) -> bool {
        let target = meaning.target().unwrap_or_default();
        let (names, simulation) = (&self.names, &self.simulation);
        let runs = |state| !matches!(state, ProcessState::Exited | ProcessState::NotStarted);
        match meaning.verb() {
            "broker start" | "broker stop" => {
                let is_up = |it| !simulation.is_stopping_or_down(it);
                !line.starts_with("broker start") && names.broker(target).is_some_and(is_up)
            }
            "restart" | "stop" | "deploy" => {
                let group = names.group(target).into_iter();
                let members = group.flat_map(|it| simulation.members_of(it));
                let members = members.skip(meaning.scales_to().unwrap_or(0));
                let mut members = members.chain(names.member(target).map(|it| it.consumer));
                let named = names
                    .producers()
                    .filter(|it| *it == target || is_part(it, target));
                let mut producers = named.filter_map(|it| names.producer(it));
                producers.any(|it| runs(simulation.producer(it).state))
                    || members.any(|it| runs(simulation.consumer(it).state))
            }
            _ => meaning.is_risky_tool(),
        }
    }

    /// Records a read that has no released command, by the line as typed and its canonical form.
    pub(super) fn perform_read(&mut self, line: &str, canonical: &str) {
        let line = crate::secrets::masked(line.trim());
        self.remember(&line, DeedKind::Viewed);
        self.note_read(line, Meaning::read(canonical));
    }

    pub(super) fn note_read(&mut self, line: String, meaning: Meaning) {
        self.perform(Performed {
            at: self.now(),
            line,
            meaning,
            is_disruptive: false,
            completion: None,
        });
    }

    fn perform(&mut self, performed: Performed) {
        let actions = &mut self.attempt.actions;
        // Reads cannot crowd out the changes, which are graded.
        let is_read = performed.meaning.effect == Effect::Read;
        if self.rehearsal.is_some() && !(is_read && actions.len() >= DEEDS_MAX) {
            let index = actions.partition_point(|it| it.at <= performed.at);
            actions.insert(index, performed);
        }
    }
}

/// The duration of a `wait` line; `None` for any other command.
pub(crate) fn wait_time(line: &str) -> Option<Result<SimSpan, CommandProblem>> {
    let usage = |text: &str| problem(text, line).hint("usage: wait DURATION, such as `wait 5m`");
    Some(match line.split_whitespace().collect::<Vec<_>>()[..] {
        ["wait", span] => units::duration(span).map_err(|why| usage(&why.to_string())),
        ["wait", ..] => Err(usage("`wait` takes one duration")),
        _ => return None,
    })
}

fn problem(message: &str, line: &str) -> CommandProblem {
    CommandProblem::new(message, 0..line.trim_end().len())
}
