//! What a command means, apart from its spelling, so that a playbook can match it.

use crate::command::{self, CommandProblem, Names, Parsed, logs};
use crate::compact::SortedMap;
use crate::sim::command::Command;
use crate::sim::extension::Action;
use crate::sim::operation::Step;

/// Flags that choose what a Kafka tool does, and subcommands that do.
const TOOL_MODES: [&str; 20] = [
    "--alter",
    "--create",
    "--delete",
    "--delete-offsets",
    "--reset-offsets",
    "--execute",
    "--verify",
    "--cancel",
    "--generate",
    "--add",
    "--remove",
    "--describe",
    "--list",
    "list",
    "describe",
    "describe-producers",
    "find-hanging",
    "abort",
    "forceTerminateTransaction",
    "-L",
];
/// Flags that say what a tool acts on.
const TOOL_SUBJECTS: [&str; 12] = [
    "--topic",
    "--partition",
    "--group",
    "--broker",
    "--broker-id",
    "--client",
    "--user",
    "--transactional-id",
    "--transactionalId",
    "--election-type",
    "--allow-principal",
    "--deny-principal",
];
/// Reads that are outside the command grammar. The first argument, if any, is a broker.
const HOST_READS: [&str; 4] = ["df", "du", "iostat", "status"];
/// The subject of a command that names one process, team or principal.
const TARGET: &str = "";

/// Whether a command changes anything.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    Read,
    Change,
}

/// A command reduced to its verb, its subjects and the settings that it changes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Meaning {
    pub(crate) effect: Effect,
    verb: String,
    subjects: SortedMap<String, String>,
    /// A removed setting has an empty value.
    settings: SortedMap<String, String>,
}

impl Meaning {
    /// The meanings of a line in a scenario: one for each process that it acts on.
    pub(crate) fn parse(line: &str, names: &Names) -> Result<Vec<Self>, CommandProblem> {
        let first = line.split_whitespace().next().unwrap_or_default();
        if let Some(command) = logs::parse(line, names) {
            let source = command?.source.map(|it| names.peer_name(it));
            return Ok(vec![Self::read(&format!(
                "logs {}",
                source.unwrap_or_default()
            ))]);
        }
        if HOST_READS.contains(&first) || matches!(first, "query" | "wait" | "diagnose") {
            return Ok(vec![Self::read(line)]);
        }
        if first == "escalate" {
            let team = line.split_whitespace().nth(1).unwrap_or_default();
            super::operator::team(team, line)?;
            return Ok(vec![Self::of(line, Effect::Change)]);
        }
        Ok(match command::parse_line(line, names)? {
            Parsed::Query(query) => vec![Self::read(&query.line(names))],
            Parsed::Action(action) => Self::of_action(&action, names),
        })
    }

    /// One meaning for each process that the action affects.
    pub(crate) fn of_action(action: &Action, names: &Names) -> Vec<Self> {
        let effect = match action.command() {
            Some(Command::Inquire(_) | Command::Follow { .. }) => Effect::Read,
            _ => Effect::Change,
        };
        let mut lines = Vec::new();
        if let Action::Operation(operation) = action {
            lines.extend(operation.steps.iter().filter_map(|step| match step {
                Step::Command(command) => Some(command::render(command, names)),
                Step::Restart(it) => Some(format!("broker restart {}", names.broker_name(*it))),
                _ => None,
            }));
        }
        if lines.is_empty() {
            // A reset of several groups means a reset of each.
            lines.extend(
                action
                    .released_parts()
                    .iter()
                    .map(|it| command::render(it, names)),
            );
        }
        if lines.is_empty() {
            lines.push(command::render_action(action, names));
        }
        lines.iter().map(|line| Self::of(line, effect)).collect()
    }

    /// The meaning of a canonical line that changes nothing.
    pub(crate) fn read(line: &str) -> Self {
        Self::of(line, Effect::Read)
    }

    /// The meaning of a canonical line.
    pub(crate) fn of(line: &str, effect: Effect) -> Self {
        let words = shell_words::split(line).unwrap_or_default();
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let mut meaning = Self {
            effect,
            verb: String::new(),
            subjects: SortedMap::new(),
            settings: SortedMap::new(),
        };
        let (verb, target): (String, &str) = match words[..] {
            [] => (line.split(' ').next().unwrap_or_default().to_owned(), ""),
            [tool, ..] if tool.starts_with("kafka-") || tool == "kcat" => {
                (meaning.tool(&words), "")
            }
            ["broker", "start" | "restart", id, ..] => ("broker start".to_owned(), id),
            ["broker", "stop" | "kill", id, ..] => ("broker stop".to_owned(), id),
            ["producer" | "consumer", "restart", name, ..] => ("restart".to_owned(), name),
            ["producer" | "consumer", "crash" | "close", name, ..] => ("stop".to_owned(), name),
            ["rate", name, rate] | ["consumer", "rate", name, rate] => {
                meaning.add_settings(&[&format!("rate={rate}")]);
                ("deploy".to_owned(), name)
            }
            ["set", _, name, ref changes @ ..] | ["deploy", name, ref changes @ ..] => {
                meaning.add_settings(changes);
                ("deploy".to_owned(), name)
            }
            [verb @ ("query" | "wait" | "diagnose"), ..] | [verb] => (verb.to_owned(), ""),
            [verb, .., name] if HOST_READS.contains(&verb) && !name.starts_with('-') => {
                (verb.to_owned(), name)
            }
            [verb, ..] if HOST_READS.contains(&verb) => (verb.to_owned(), ""),
            [verb @ ("logs" | "escalate"), name, ..] | [verb, name] => (verb.to_owned(), name),
            [noun, verb, name, ..] => (format!("{noun} {verb}"), name),
        };
        meaning.verb = verb;
        if !matches!(target, "" | "*") {
            meaning
                .subjects
                .insert(TARGET.to_owned(), target.to_owned());
        }
        meaning
    }

    /// Takes a Kafka tool's subjects and settings, and returns its verb.
    fn tool(&mut self, words: &[&str]) -> String {
        for pair in words.windows(2) {
            match *pair {
                ["--add-config" | "--delete-config", list] => {
                    self.add_settings(&list.split(',').collect::<Vec<_>>());
                }
                [flag, value] if TOOL_SUBJECTS.contains(&flag) => {
                    self.subjects.insert(flag.to_owned(), value.to_owned());
                }
                _ => {}
            }
        }
        let is_dry_run = words.contains(&"--reset-offsets") && !words.contains(&"--execute");
        if is_dry_run {
            self.effect = Effect::Read;
            return "kafka-consumer-groups --dry-run".to_owned();
        }
        let mode = TOOL_MODES.iter().find(|mode| words.contains(mode));
        let tool = words[0].trim_end_matches(".sh");
        format!("{tool} {}", mode.unwrap_or(&""))
    }

    fn add_settings(&mut self, changes: &[&str]) {
        for change in changes {
            let (key, value) = change.split_once('=').unwrap_or((change, ""));
            self.settings.insert(key.to_owned(), value.to_owned());
        }
    }

    /// The process, team or principal that it names.
    pub(crate) fn target(&self) -> Option<&str> {
        self.subjects.get(TARGET).map(String::as_str)
    }

    pub(crate) fn verb(&self) -> &str {
        &self.verb
    }

    /// The number of members, if it is a deploy that only sets `replicas`.
    pub(crate) fn scales_to(&self) -> Option<usize> {
        let members = self.settings.get("replicas")?.parse().ok();
        members.filter(|_| self.verb == "deploy" && self.settings.len() == 1)
    }

    /// Whether `typed` does what this asks for. Numbers may differ: the outcome judges them.
    pub(crate) fn is_met_by(&self, typed: &Self) -> bool {
        let is_amount = |it: &str| it.is_empty() || it.starts_with(|c: char| c.is_ascii_digit());
        self.matches(typed, |a, b| a == b || is_amount(a) && is_amount(b))
    }

    /// Whether `typed` does what this forbids. Values must be equal.
    pub(crate) fn is_broken_by(&self, typed: &Self) -> bool {
        let spares_members = self.verb == "restart" && typed.scales_to().is_some();
        !spares_members && self.matches(typed, |a, b| a == b)
    }

    fn matches(&self, typed: &Self, is_same: impl Fn(&str, &str) -> bool) -> bool {
        let has_verb = match (self.verb(), typed.verb()) {
            // A deploy starts its client anew, unless it scales a group to zero.
            ("restart", "deploy") => typed.scales_to() != Some(0),
            ("stop", "deploy") => typed.scales_to() == Some(0),
            (own, other) => own == other,
        };
        // A command without a subject covers all of them.
        let has_subjects = self.subjects.iter().all(|(kind, name)| {
            let other = typed.subjects.get(kind);
            other.is_none_or(|other| {
                other == name || kind == TARGET && (is_part(name, other) || is_part(other, name))
            })
        });
        let has_setting = self.settings.is_empty()
            || (self.settings.iter())
                .any(|(key, value)| typed.settings.get(key).is_some_and(|it| is_same(value, it)));
        has_verb && has_subjects && has_setting
    }

    /// Whether it is a tool's change that interrupts clients or cannot be undone.
    pub(crate) fn is_risky_tool(&self) -> bool {
        let is_unclean = self.subjects.values().any(|it| it == "unclean");
        let mode = self.verb.split_once(' ').map_or("", |it| it.1);
        let is_risky = matches!(
            mode,
            "--delete"
                | "--delete-offsets"
                | "--reset-offsets"
                | "--execute"
                | "--remove"
                | "abort"
                | "forceTerminateTransaction"
        );
        self.effect == Effect::Change
            && (is_unclean || is_risky || self.verb == "kafka-topics --alter")
    }
}

/// Whether `part` is an instance (`fleet-2`) or a member (`billing/2`) of `whole`.
pub(crate) fn is_part(part: &str, whole: &str) -> bool {
    let number = part
        .strip_prefix(whole)
        .and_then(|it| it.strip_prefix(['-', '/']));
    number.is_some_and(|it| it.parse::<u32>().is_ok())
}
