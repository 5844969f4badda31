//! A scenario's merged TOML tree, and the differences between two of them. They are the same
//! whether a change was a flag, a `set` entry, a table of an extending file or an edit.

use std::fmt;

use super::fields::Merge;
use super::merged::plain;
use super::problem::Diagnostics;
use super::secrets::redact_override;
use super::set;
use super::shape::written;
use super::short_name::{full_paths, short};
use super::sources::Sources;
use super::tree::{Node, Table, Value};
use crate::command::units::duration;
use crate::command::{Names, parse_operation, render_operation};
use crate::compact::{Sort, SortedMap, push_new};
use crate::secrets::masked;
use crate::sim::config::Config;
use crate::sim::time::SimTime;
use crate::text::pattern::pattern;

/// The tables that determine a run, apart from its timeline.
const SIMULATED: [&str; 9] = [
    "scenario", "cluster", "broker", "link", "topic", "producer", "consumer", "quota", "acl",
];
/// The keys of `[scenario]` and `[[topic]]` that only describe or observe the run.
const DESCRIPTIVE: [&str; 6] = [
    "format",
    "title",
    "description",
    "level",
    "blind",
    "history",
];
/// Later differences keep their full paths, because finding a short name visits every table.
const SHORTENED_MAX: usize = 20;

/// One way in which a run differs from another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Difference {
    pub(crate) kind: DifferenceKind,
    /// Such as `acks=all` or `without broker kill 2`. Secrets are masked.
    pub(crate) text: String,
    /// The runs are the same before this time, as far as this difference goes.
    pub(crate) from: SimTime,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DifferenceKind {
    /// A value or a table, or a command that is left out.
    Setting,
    Seed,
    Duration,
    Focus,
    AddedCommand,
}

impl Difference {
    pub(crate) fn added_command(at: SimTime, line: &str) -> Self {
        let time = short_time(at);
        Self {
            kind: DifferenceKind::AddedCommand,
            text: format!("{} at {time}", masked(line)),
            from: at,
        }
    }

    const fn setting(text: String) -> Self {
        Self {
            kind: DifferenceKind::Setting,
            text,
            from: SimTime::ZERO,
        }
    }
}

#[derive(Clone, Default)]
pub(crate) struct Document(pub(super) Table);

/// The values may hold secrets.
impl fmt::Debug for Document {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Document")
    }
}

impl Document {
    /// The full path of a short name, if it means exactly one setting.
    pub(crate) fn full_path(&self, name: &str) -> Option<String> {
        let [path] = full_paths(&self.0, name).try_into().ok()?;
        Some(path)
    }

    /// `PATH=VALUE` with the path's short name, if that means exactly this setting.
    pub(crate) fn shortened<'a>(&self, set: &'a str) -> &'a str {
        let name_of = |set: &'a str| set.split_once('=').map_or(set, |(name, _)| name);
        let is_exact = self
            .full_path(name_of(short(set)))
            .is_some_and(|it| it == name_of(set));
        if is_exact { short(set) } else { set }
    }

    /// The document with these values of `--set`. Invalid ones are ignored.
    pub(crate) fn with(mut self, sets: &[String]) -> Self {
        for value in sets {
            set::apply(
                &mut self.0,
                value,
                &mut Sources::default(),
                &mut Diagnostics::default(),
            );
        }
        super::time_of_day::resolve(&mut self.0, &mut Diagnostics::default());
        self
    }

    /// These values of `--set` without the tables that they are in, such as `acks=all`. Changes to
    /// the timeline or a script are in words. Secrets are masked.
    pub(crate) fn describe(&self, sets: &[String], config: &Config) -> String {
        let (steps, settings): (Vec<_>, Vec<_>) = sets.iter().cloned().partition(|set| {
            pattern!(r"^(timeline|producer\.[^=]+\.(script|start))[.=]").is_match(set)
        });
        let mut shown = Vec::new();
        for set in settings {
            push_new(&mut shown, short(&redact_override(&set)).to_owned());
        }
        let mut parts = Vec::from_iter((!shown.is_empty()).then(|| shown.join(" ")));
        if !steps.is_empty() {
            let differences = self.clone().with(&steps).differences(self, config);
            parts.extend(differences.into_iter().map(|it| it.text));
        }
        parts.join(", ")
    }

    /// How this document's run, which has `config`, differs from that of `before`.
    pub(crate) fn differences(&self, before: &Self, config: &Config) -> Vec<Difference> {
        let mut found = Vec::new();
        for key in SIMULATED {
            self.compare(key, before.0.get(key), self.0.get(key), &mut found);
        }
        let mut old = before.timeline();
        let mut new = self.timeline();
        if old != new {
            // A saved run spells each command in the standard way.
            let names = Names::planned(config);
            for (_, line) in old.iter_mut().chain(&mut new) {
                if let Ok(operation) = parse_operation(line, &names) {
                    *line = render_operation(&operation, &names);
                }
            }
            found.extend(timeline_differences(
                &old,
                &new,
                SimTime::ZERO + config.duration,
            ));
        }
        found
    }

    fn compare(
        &self,
        path: &str,
        old: Option<&Node>,
        new: Option<&Node>,
        found: &mut Vec<Difference>,
    ) {
        if let Some(text) = application_change(path, old, new) {
            found.push(Difference::setting(text));
        } else if let (Some(old), Some(new)) = (children(old), children(new)) {
            let earlier: SortedMap<_, _> = old.iter().cloned().collect();
            let later: SortedMap<_, _> = new.iter().cloned().collect();
            let removed = old.iter().filter(|(key, _)| !later.contains_key(key));
            for (key, node) in new.iter().chain(removed) {
                let is_own_key = matches!(path.split('.').next(), Some("scenario" | "topic"));
                if is_own_key && node.as_table().is_none() && DESCRIPTIVE.contains(&key.as_str()) {
                    continue;
                }
                let path = format!("{path}.{key}");
                let is_named = node.as_table().is_some_and(|it| it.get("name").is_some());
                match (earlier.get(key).copied(), later.get(key).copied()) {
                    (None, _) if is_named => {
                        found.push(Difference::setting(format!("with {path}")));
                    }
                    (_, None) if is_named => {
                        found.push(Difference::setting(format!("without {path}")));
                    }
                    (old, new) => self.compare(&path, old, new, found),
                }
            }
        } else if old.map(value_text) != new.map(value_text) {
            let name = short(path);
            let is_clear =
                found.len() < SHORTENED_MAX && self.full_path(name).as_deref() == Some(path);
            let start = if is_clear { path.len() - name.len() } else { 0 };
            let mut difference = Difference::setting(match new {
                Some(new) => {
                    redact_override(&format!("{path}={}", value_text(new))).split_off(start)
                }
                None => format!("without {}", &path[start..]),
            });
            match path {
                "scenario.seed" => difference.kind = DifferenceKind::Seed,
                "scenario.focus" => difference.kind = DifferenceKind::Focus,
                "scenario.duration" if time(old) == time(new) => return,
                "scenario.duration" => {
                    difference.kind = DifferenceKind::Duration;
                    difference.from = time(old).min(time(new)).unwrap_or_default();
                }
                _ => {}
            }
            found.push(difference);
        }
    }

    /// The paths of the tables of one kind whose `key` has this text, such as `consumer.1`.
    pub(crate) fn tables_with(&self, kind: &str, key: &str, text: &str) -> Vec<String> {
        let tables = children(self.0.get(kind)).unwrap_or_default().into_iter();
        let path = |(name, node): (String, &Node)| {
            (written(&node.as_table()?.get(key)?.value) == text).then(|| format!("{kind}.{name}"))
        };
        tables.filter_map(path).collect()
    }

    /// The paths of the tables of one kind that have `key`.
    pub(crate) fn tables_having(&self, kind: &str, key: &str) -> Vec<String> {
        let tables = children(self.0.get(kind)).unwrap_or_default().into_iter();
        tables
            .filter_map(|(name, node)| node.as_table()?.get(key).map(|_| format!("{kind}.{name}")))
            .collect()
    }

    /// Splits a path below `kind` after its table's name, which may have dots.
    pub(crate) fn split_name<'a>(&self, kind: &str, path: &'a str) -> Option<(&'a str, &'a str)> {
        let tables = children(self.0.get(kind).filter(|it| it.as_array().is_some()))?;
        let mut splits = path
            .rmatch_indices('.')
            .map(|(dot, _)| (&path[..dot], &path[dot + 1..]));
        splits.find(|(name, _)| tables.iter().any(|(known, _)| known == name))
    }

    /// A value of the table with this name, as it is written.
    pub(crate) fn text(&self, kind: &str, name: &str, key: &str) -> Option<String> {
        let (_, node) = children(self.0.get(kind))?
            .into_iter()
            .find(|it| it.0 == name)?;
        Some(written(&node.as_table()?.get(key)?.value))
    }

    /// Whether a load of this producer table has `key`.
    pub(crate) fn has_load_key(&self, producer: &str, key: &str) -> bool {
        let tables = children(self.0.get("producer")).unwrap_or_default();
        let own = tables.into_iter().filter(|(name, _)| name == producer);
        own.filter_map(|(_, node)| node.as_table()?.get("load")?.as_array())
            .flatten()
            .any(|load| load.as_table().is_some_and(|it| it.get(key).is_some()))
    }

    /// The number of tables of one kind.
    pub(crate) fn count(&self, kind: &str) -> usize {
        self.0
            .get(kind)
            .and_then(Node::as_array)
            .map_or(0, <[_]>::len)
    }

    /// Whether it gives the date and time at which the run begins.
    pub(crate) fn has_start(&self) -> bool {
        let scenario = self.0.get("scenario").and_then(Node::as_table);
        scenario.is_some_and(|it| it.get("start").is_some())
    }

    /// The times and commands of `[[timeline]]`, in file order.
    pub(crate) fn timeline(&self) -> Vec<(SimTime, String)> {
        self.entries().map(|it| (it.at, it.line)).collect()
    }

    /// The tables of `[[timeline]]` in time order, as the configuration has their commands.
    pub(crate) fn timeline_entries(&self) -> Vec<TimelineEntry> {
        let mut entries: Vec<_> = self.entries().collect();
        entries.stable_sort_by_key(|it| it.at);
        entries
    }

    fn entries(&self) -> impl Iterator<Item = TimelineEntry> {
        let tables = self.0.get("timeline").and_then(Node::as_array);
        (1..)
            .zip(tables.unwrap_or_default())
            .filter_map(|(number, node)| {
                let table = node.as_table()?;
                let text = |key| table.get(key)?.as_text();
                let routine = table.get("routine").map(|it| &it.value);
                Some(TimelineEntry {
                    number,
                    at: time(table.get("at"))?,
                    line: text("do")?.to_owned(),
                    note: text("note")
                        .filter(|it| !it.trim().is_empty())
                        .map(str::to_owned),
                    role: text("role").and_then(|it| it.parse().ok()),
                    is_routine: matches!(routine, Some(Value::Boolean(true))),
                })
            })
    }
}

/// A `[[timeline]]` table.
#[derive(Clone, Debug)]
pub(crate) struct TimelineEntry {
    /// Its place in the file, from 1.
    pub(crate) number: usize,
    pub(crate) at: SimTime,
    pub(crate) line: String,
    pub(crate) note: Option<String>,
    pub(crate) role: Option<Role>,
    pub(crate) is_routine: bool,
}

/// What a timeline entry is to the incident.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::EnumString, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum Role {
    Action,
    Cause,
}

/// A change to a producer's start or script in words; `None` for any other path, or no change.
fn application_change(path: &str, old: Option<&Node>, new: Option<&Node>) -> Option<String> {
    let (owner, last) = path.strip_prefix("producer.")?.rsplit_once('.')?;
    if let Some(name) = owner.strip_suffix(".script") {
        let [before, call] = [old, new].map(|it| it?.as_table()?.get("do")?.as_text());
        let [earlier, at] = [old, new].map(|it| time(it?.as_table()?.get("at")));
        let when = at.map_or_else(String::new, |at| format!(" at {}", short_time(at)));
        return match call? {
            "exit" if before != call => Some(format!("{name} exits{when}")),
            new if before != call || earlier != at => {
                Some(format!("{name} calls {}{when}", masked(new)))
            }
            _ => None,
        };
    }
    let [old_steps, new_steps] = [old, new].map(|it| Some(it?.as_array()?.len()));
    match last {
        // An inserted step renumbers all later ones.
        "script" if old_steps != new_steps => Some(format!("{owner} has another script")),
        "start" if !owner.contains('.') && time(old) != time(new) => {
            Some(format!("{owner} starts at {}", short_time(time(new)?)))
        }
        _ => None,
    }
}

/// The commands up to `end` that only one of the timelines has.
fn timeline_differences(
    old: &[(SimTime, String)],
    new: &[(SimTime, String)],
    end: SimTime,
) -> Vec<Difference> {
    let mut removed: Vec<_> = old.iter().filter(|(at, _)| *at <= end).collect();
    let mut added = Vec::new();
    for command in new.iter().filter(|(at, _)| *at <= end) {
        match removed.iter().position(|it| *it == command) {
            Some(index) => drop(removed.remove(index)),
            None => added.push(command),
        }
    }
    let mut found = Vec::new();
    for (at, line) in added {
        let difference = Difference::added_command(*at, line);
        // A command that has moved, or that replaces another, is one change of the scenario.
        match removed
            .iter()
            .position(|(time, other)| time == at || other == line)
        {
            Some(index) => {
                removed.remove(index);
                found.push(Difference::setting(difference.text));
            }
            None => found.push(difference),
        }
    }
    let omitted = removed
        .iter()
        .map(|(_, line)| format!("without {}", masked(line)));
    found.extend(omitted.map(Difference::setting));
    found
}

/// The parts of a table or an array of tables, by their names in a path; `None` for a plain value.
fn children(node: Option<&Node>) -> Option<Vec<(String, &Node)>> {
    match node.map(|it| &it.value) {
        None => Some(Vec::new()),
        Some(Value::Table(table)) => Some(
            table
                .entries
                .iter()
                .map(|it| (it.key.clone(), &it.node))
                .collect(),
        ),
        Some(Value::Array(items)) => {
            let named = items.iter().enumerate().map(|(index, item)| {
                let key = item.as_table()?.get("id").map_or("name", |_| "id");
                Some((set::name_of(item, index, Merge::By(key)), item))
            });
            named.collect()
        }
        Some(_) => None,
    }
}

fn value_text(node: &Node) -> String {
    match &node.value {
        value @ (Value::Array(_) | Value::Table(_)) => plain(value).to_string(),
        value => written(value),
    }
}

fn time(node: Option<&Node>) -> Option<SimTime> {
    Some(SimTime::ZERO + duration(&written(&node?.value)).ok()?)
}

/// A time to the millisecond, as a timeline has it: `12.5s`.
pub(crate) fn short_time(at: SimTime) -> String {
    super::continued::moment(SimTime::from_millis(at.as_millis()))
}
