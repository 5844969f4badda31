//! Turns a variant into a game, for `--twist`: gives it the playbook, hint count and time limit
//! that all games share, and applies the twist.
//!
//! Times in a game count from its first page. So a game is written twice: once to find that page,
//! and then with everything that depends on it.

use std::sync::LazyLock;

use serde::Deserialize;
use toml::{Table, Value};

use super::roles::texts;
use super::twist::{Effect, Twist};
use super::{Host, Incident, Victims, extend, items, table, tables_mut};
use crate::command::units::{self, show_duration};
use crate::compact::Sort;
use crate::rehearsal::playbook::Playbook;
use crate::rehearsal::script::{Moment, ScriptLine, parse_line};
use crate::scenario::merged::document;
use crate::scenario::vary::Draws;
use crate::scenario::{Scenario, Source};
use crate::sim::command::{BrokerFault, Command};
use crate::sim::time::{SimSpan, SimTime};

/// The time from the first page to the deadline. In ten minutes, a stalled transaction would end.
pub(crate) const TIME_LIMIT: SimSpan = SimSpan::from_seconds(540);
const INSPECT: &str = "Find out what is affected, and why.";

static RULES: LazyLock<Rules> =
    LazyLock::new(|| toml::from_str(include_str!("game.toml")).expect("valid rules"));

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct Rules {
    /// Every game has this many hints. These come first if an incident has too few.
    general_hints: Vec<String>,
    /// The alerts that every game has, each for all brokers or clients. None gives the first page.
    alert: Vec<Value>,
    /// Alerts that only one library incident has, with that incident. Each joins half of all games.
    borrowed_alerts: Vec<(String, String)>,
    /// An incident with one of these shares its page already, and borrows no alert.
    shared_alerts: Vec<String>,
    /// Alerts that only one cause can fire. A game keeps one only if it has no other.
    revealing_alerts: Vec<String>,
    /// By alert: an `expr` that also fires for an idle connection.
    idle_exprs: Table,
}

/// A timeline with an entry this close to the end of its run describes a recurring fault.
const RECURRING: SimSpan = SimSpan::from_seconds(15);
/// The part of such a timeline that repeats until the deadline.
const PERIOD: SimSpan = SimSpan::from_seconds(60);
/// The time in which an unavailable team refers the operator to another.
const HANDOVER: SimSpan = SimSpan::from_seconds(30);

impl Incident {
    /// This game with an alert that also fires for an idle connection, if it has one that ignores
    /// them.
    pub(crate) fn paging_on_idle(&self) -> Option<Self> {
        let mut incident = self.clone();
        let mut alerts = incident
            .document
            .get_mut("alert")?
            .as_array_mut()?
            .iter_mut();
        let (idle, expr) = alerts.find_map(|alert| {
            let idle = RULES.idle_exprs.get(alert.get("name")?.as_str()?)?;
            let expr = alert.get_mut("expr")?;
            expr.as_str()?
                .contains("librdkafka_broker_txidle")
                .then_some((idle, expr))
        })?;
        expr.clone_from(idle);
        Some(incident)
    }

    /// This incident with the alerts and the fault time of a game.
    pub(crate) fn for_games(mut self) -> Result<Self, String> {
        if self.variant == 0 {
            return Err("a complication needs a variant from 1".to_owned());
        }
        let mut draws = Draws::new(self.variant, "alerts");
        let is_among = |alert: &Value, names: &[String]| {
            let name = alert.get("name").and_then(Value::as_str);
            names.iter().any(|it| Some(it.as_str()) == name)
        };
        let mut alerts = items(&self.document, "alert").to_vec();
        if alerts.len() > 1 {
            alerts.retain(|it| !is_among(it, &RULES.revealing_alerts));
        }
        let is_shared = alerts.iter().any(|it| is_among(it, &RULES.shared_alerts));
        for (name, owner) in RULES.borrowed_alerts.iter().filter(|_| !is_shared) {
            let is_lent = |it: &&Value| is_among(it, std::slice::from_ref(name));
            if draws.below(2) == 0 && !alerts.iter().any(|it| is_lent(&it)) {
                let owner = document(&Source::Embedded(owner.clone()));
                alerts.extend(items(&owner, "alert").iter().filter(is_lent).cloned());
            }
        }
        for alert in &RULES.alert {
            if !alerts.is_empty() && alerts.iter().all(|it| it.get("name") != alert.get("name")) {
                alerts.push(alert.clone());
            }
        }
        self.document.insert("alert".to_owned(), alerts.into());
        self.is_game = true;
        Ok(self)
    }
}

/// A variant and its twist, in the victims' names.
pub(crate) struct Game {
    variant: Scenario,
    root: Table,
    twist: Twist,
}

impl Game {
    /// `variant` is [`Incident::on`] these victims. Fails if the twist cannot apply.
    pub(crate) fn new(
        variant: Scenario,
        twist: &Twist,
        (incident, host, victims): (&Incident, &Host, &Victims),
    ) -> Result<Self, String> {
        let solution = &variant.playbook.solution;
        if twist.effect == Some(Effect::Handover)
            && solution.changes.iter().all(|it| it.1.is_none())
        {
            return Err("its solution asks no team for help".to_owned());
        }
        Ok(Self {
            root: variant.text.parse().unwrap_or_default(),
            twist: twist.filled(incident, host, victims)?,
            variant,
        })
    }

    /// Continues with `variant`, which may differ only in its focus and its unavoidable records.
    pub(crate) fn rebase(&mut self, variant: &Source) {
        if let Source::Text { text, .. } = variant {
            self.root = text.parse().unwrap_or_default();
        }
    }

    fn playbook(&self) -> &Playbook {
        &self.variant.playbook
    }

    /// The times of the twist's timeline entries.
    pub(crate) fn twist_times(&self, page: SimTime) -> impl Iterator<Item = SimTime> {
        let entries = self.twist.timeline.iter();
        entries.filter_map(move |it| self.time(&it.0, Some(page)))
    }

    /// The incident's solution without the twist.
    pub(crate) fn usual_solution(&self) -> &[ScriptLine] {
        &self.playbook().solution.lines
    }

    /// The lines that repair the twist's own fault, without the incident's solution.
    pub(crate) fn twist_solution(&self) -> Vec<ScriptLine> {
        let lines = self.twist.solution.iter();
        lines.filter_map(|it| parse_line(it, 0).ok()).collect()
    }

    /// Whether [`Playbook::trap`] is the twist's.
    pub(crate) const fn has_trap(&self) -> bool {
        !self.twist.trap.is_empty()
    }

    /// The scenario for a first page at `page`; without one, only as far as it precedes the page.
    pub(crate) fn source(&self, page: Option<SimTime>) -> Source {
        self.written(self.root.clone(), page)
    }

    /// [`Game::source`] with the twist's probe.
    pub(crate) fn trial_source(&self, page: SimTime) -> Source {
        let mut root = self.root.clone();
        extend(&mut root, "alert", self.twist.probe.clone());
        self.written(root, Some(page))
    }

    fn written(&self, mut root: Table, page: Option<SimTime>) -> Source {
        let entries = self.twist.timeline.iter();
        let entries = entries.filter_map(|(at, it)| Some(entry(self.time(at, page)?, it)));
        extend(&mut root, "timeline", entries);
        if let Some(page) = page {
            self.set_time_limit(&mut root, page + TIME_LIMIT);
            self.apply_twist(&mut root, page);
            root.insert("step".to_owned(), self.steps().into());
        }
        let question = self.variant.text.lines().next().unwrap_or_default();
        Source::Text {
            name: self.variant.name.clone(),
            text: format!("{question}\n\n{root}"),
        }
    }

    /// Evaluates `page+20s`, `page-2s` or `fault-8s`.
    fn time(&self, text: &str, page: Option<SimTime>) -> Option<SimTime> {
        let (anchor, offset) = text.split_at(text.find(['+', '-'])?);
        let fault = (anchor == "fault").then_some(self.playbook().begins);
        let from = fault.or(page)?;
        let span = units::duration(&offset[1..]).ok()?;
        Some(if offset.starts_with('+') {
            from + span
        } else {
            earlier(from, span)
        })
    }

    fn set_time_limit(&self, root: &mut Table, deadline: SimTime) {
        let end = SimTime::ZERO + self.variant.config.duration;
        let timed = |it: &Value| {
            let at = units::duration(it.get("at")?.as_str()?).ok()?;
            Some((SimTime::ZERO + at, it.clone()))
        };
        let mut timeline: Vec<_> = items(root, "timeline").iter().filter_map(timed).collect();
        if timeline.iter().any(|it| end <= it.0 + RECURRING) {
            let mut period = timeline.clone();
            period.retain(|it| end <= it.0 + PERIOD);
            while period.iter().any(|it| it.0 < deadline) {
                for (at, entry) in &mut period {
                    *at += PERIOD;
                    entry["at"] = shown(*at).into();
                }
                timeline.extend_from_slice(&period);
            }
        }
        timeline.retain(|it| it.0 < deadline);
        let timeline = timeline.into_iter().map(|it| it.1);
        root.insert("timeline".to_owned(), Value::Array(timeline.collect()));
        root["scenario"]["duration"] = shown(deadline).into();
        root["rehearsal"]["deadline"] = shown(deadline).into();
    }

    fn apply_twist(&self, root: &mut Table, page: SimTime) {
        let twist = &self.twist;
        let mut solution = match twist.effect {
            None => self.usual_lines(|_| twist.postpones),
            Some(Effect::Handover) => self.hand_over(root),
            Some(Effect::Repair) => self.repair(root, page),
        };
        solution.extend_from_slice(&twist.solution);
        solution.stable_sort_by_key(|line| match parse_line(line, 0).map(|it| it.when) {
            Ok(Moment::At(at)) => at,
            Ok(Moment::AfterPage(span)) => page + span,
            Err(_) => page,
        });
        for list in twist.adds.keys() {
            extend(root, list, items(&twist.adds, list).iter().cloned());
        }
        let mut rehearsal = table(root, "rehearsal");
        let summary = [
            ("name", twist.name.clone()),
            ("description", twist.description.clone()),
            ("until", shown(page + twist.until)),
        ];
        let summary = summary.map(|(key, value)| (key.to_owned(), value.into()));
        rehearsal.insert("solution".to_owned(), solution.into());
        rehearsal.insert("twist".to_owned(), Table::from_iter(summary).into());
        if self.has_trap() {
            rehearsal.insert("trap".to_owned(), twist.trap.clone().into());
        }
        root.insert("rehearsal".to_owned(), rehearsal.into());
    }

    /// The incident's solution, with each change postponed by what `delay` returns for its index.
    fn usual_lines(&self, delay: impl Fn(usize) -> SimSpan) -> Vec<String> {
        let solution = &self.playbook().solution;
        let line = |(index, line): (usize, &ScriptLine)| {
            let is_change = solution.changes.iter().any(|it| it.0 == index);
            let delay = if is_change {
                delay(index)
            } else {
                SimSpan::ZERO
            };
            timed_line(line.when, delay, &line.command)
        };
        solution.lines.iter().enumerate().map(line).collect()
    }

    /// Moves each team's fix to another team. Returns the solution, which asks both.
    fn hand_over(&self, root: &mut Table) -> Vec<String> {
        let solution = &self.playbook().solution;
        let requests: Vec<_> = solution
            .changes
            .iter()
            .filter_map(|&(index, team)| Some((index, team?)))
            .collect();
        let wait = HANDOVER + SimSpan::from_seconds(5);
        let mut lines = self.usual_lines(|index| {
            let is_later = requests.first().is_some_and(|it| it.0 < index);
            if is_later { wait } else { SimSpan::ZERO }
        });
        let mut moved = Vec::new();
        for escalation in tables_mut(root, "escalation") {
            let Some(&(index, team)) = requests.iter().find(|it| is_team(escalation, it.1)) else {
                continue;
            };
            let deputy = if team == "platform" {
                "application"
            } else {
                "platform"
            };
            let mut fix = escalation.clone();
            fix.insert("team".to_owned(), deputy.into());
            moved.push(fix.into());
            let reply =
                format!("We have nobody available. Ask the {deputy} team, which covers for us.");
            escalation.remove("do");
            escalation.insert("delay".to_owned(), show_duration(HANDOVER).into());
            escalation.insert("reply".to_owned(), reply.into());
            let subject = texts(escalation, "about").into_iter().next();
            let request = format!("escalate {deputy} {}", subject.unwrap_or_default());
            lines.push(timed_line(solution.lines[index].when, wait, &request));
        }
        extend(root, "escalation", moved);
        lines
    }

    /// Puts the solution's changes on the timeline. Returns the rest of the solution.
    fn repair(&self, root: &mut Table, page: SimTime) -> Vec<String> {
        let solution = &self.playbook().solution;
        let commands = |&(index, team): &(usize, Option<&str>)| match team {
            None => vec![solution.lines[index].command.clone()],
            Some(team) => {
                let escalations = items(root, "escalation").iter().filter_map(Value::as_table);
                let own = escalations.filter(|it| is_team(it, team));
                own.flat_map(|it| commands(it, "do")).collect()
            }
        };
        let commands: Vec<_> = solution.changes.iter().flat_map(commands).collect();
        // A slow disk's backlog drains within a second of its repair, which would prevent the page.
        let drains = self
            .variant
            .config
            .commands()
            .any(|(_, it)| matches!(it, Command::Broker(_, BrokerFault::DiskRate(_))));
        let at = earlier(page, SimSpan::from_millis(if drains { 1 } else { 1_000 }));
        let noted = |command: &String| {
            let mut entry = routine(at, command);
            if let Value::Table(table) = &mut entry {
                table.insert("note".to_owned(), "someone's fix".into());
            }
            entry
        };
        extend(root, "timeline", commands.iter().map(noted));
        // Without a written reply, each team answers from the state of the cluster.
        root.insert("escalation".to_owned(), Value::Array(Vec::new()));
        let lines = self.usual_lines(|_| SimSpan::ZERO).into_iter().enumerate();
        let rest = lines.filter(|(index, _)| solution.changes.iter().all(|it| it.0 != *index));
        rest.map(|it| it.1).collect()
    }

    /// One step each to inspect, to diagnose and to restore, and the incident's forbidden actions.
    fn steps(&self) -> Vec<Table> {
        // `kubectl get events` meets `status`.
        let mut inspections = vec!["status".to_owned()];
        let mut fixes = Vec::new();
        let mut hints = Vec::new();
        let mut forbidding = Vec::new();
        let written = items(&self.root, "step").iter().filter_map(Value::as_table);
        for (table, step) in written.zip(&self.playbook().steps) {
            if step.requires_change() && self.twist.effect == Some(Effect::Repair) {
                continue;
            }
            if step.requires_change() {
                fixes.extend(commands(table, "require"));
            } else if step.needs_command() {
                inspections.extend(commands(table, "require"));
            }
            hints.extend_from_slice(&step.hints);
            if !step.forbidden.is_empty() {
                let mut table = table.clone();
                table.retain(|key, _| ["say", "forbid"].contains(&key));
                forbidding.push(table);
            }
        }

        hints.extend(self.twist.hint.clone());
        // The last hints are the most specific.
        let general = &RULES.general_hints;
        let mut hints: Vec<_> = general.iter().rev().cloned().chain(hints).collect();
        hints.drain(..hints.len() - general.len());

        let step = |say: &str, require: Vec<String>, more: &[(&str, Value)]| {
            let mut step = Table::from_iter([("say".to_owned(), say.into())]);
            step.extend((!require.is_empty()).then(|| ("require".to_owned(), require.into())));
            step.extend(more.iter().map(|it| (it.0.to_owned(), it.1.clone())));
            step
        };
        let causes = self.playbook().diagnoses.iter();
        let diagnoses = causes.map(|it| format!("diagnose {it}")).collect();
        if fixes.is_empty() {
            // A step without a requirement would be done at once.
            fixes.push("wait".to_owned());
        }
        let after = ("after", Value::from("inspect"));
        let first = [("name", "inspect".into()), ("hints", hints.into())];
        let steps = [
            step(INSPECT, inspections, &first),
            step(
                "Name the cause with `diagnose`.",
                diagnoses,
                std::slice::from_ref(&after),
            ),
            step(
                "Restore service.",
                fixes,
                &[after, ("optional", true.into())],
            ),
        ];
        steps.into_iter().chain(forbidding).collect()
    }
}

fn is_team(escalation: &Table, team: &str) -> bool {
    escalation.get("team").and_then(Value::as_str) == Some(team)
}

/// The value of a key that takes one command or a list.
fn commands(table: &Table, key: &str) -> Vec<String> {
    match table.get(key) {
        Some(Value::String(one)) => vec![one.clone()],
        _ => texts(table, key),
    }
}

/// An entry of `[[timeline]]`.
fn entry(at: SimTime, command: &str) -> Value {
    let values = [("at", shown(at)), ("do", command.to_owned())];
    Table::from_iter(values.map(|(key, it)| (key.to_owned(), it.into()))).into()
}

/// An entry of `[[timeline]]` that is no fault.
pub(super) fn routine(at: SimTime, command: &str) -> Value {
    let mut entry = entry(at, command);
    if let Value::Table(table) = &mut entry {
        table.insert("routine".to_owned(), true.into());
    }
    entry
}

fn timed_line(when: Moment, delay: SimSpan, command: &str) -> String {
    match when {
        Moment::At(at) => format!("at {} {command}", shown(at + delay)),
        Moment::AfterPage(span) => format!("at page+{} {command}", show_duration(span + delay)),
    }
}

fn earlier(at: SimTime, span: SimSpan) -> SimTime {
    SimTime::ZERO + at.since(SimTime::ZERO + span)
}

fn shown(at: SimTime) -> String {
    show_duration(at.since(SimTime::ZERO))
}
