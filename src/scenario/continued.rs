//! Saves a run: writes a scenario plus the commands typed during its run as a new scenario file
//! that reproduces the run.
//!
//! The file `extends` the original where it can, and otherwise repeats its text. Its timeline
//! replaces the original's, so it lists both the original and the typed commands, each at its exact
//! time. Commands with the same time keep their order: the original's first, then the typed ones.
//!
//! Invariant: every candidate text is verified. `continues` checks that the reloaded text gives the
//! same run.

use std::path::Path;

use crate::command::render_operation;
use crate::compact::Sort;
use crate::rehearsal::log::Scheduled;
use crate::sim::command::Command;
use crate::sim::command::operation::Operation;
use crate::sim::config::Config;
use crate::sim::time::{NANOS_PER_SECOND, SimTime};
use crate::text::strings::append;

use super::relocate::{Relocation, reference};
use super::tree::quoted;
use super::{Scenario, Source, library, secrets};

use crate::os::output::folder_of;

/// Candidate texts for a file at `path` that reproduces the run, best first.
pub(crate) fn candidates(scenario: &Scenario, typed: &[Scheduled], path: &Path) -> Vec<String> {
    let folder = folder_of(path);
    // A bare name resolves to a file in the same folder, and a file cannot extend itself.
    let is_itself = |parent: &String| {
        [parent.clone(), format!("{parent}.toml")]
            .iter()
            .any(|name| folder.join(name) == folder.join(path.file_name().unwrap_or_default()))
    };
    let relocation = Relocation {
        from: scenario.path.as_deref(),
        to: Some(folder),
    };
    let mut scenario = scenario.clone();
    scenario.text = relocation.document(&scenario.text);
    for set in &mut scenario.origin.overrides.set {
        *set = relocation.set(set);
    }
    let scenario = &mut scenario;
    let mut texts = Vec::new();
    let timeline = Timeline::of(scenario, typed);
    let mut parents = parents(&scenario.origin.source, folder);
    parents.retain(|parent| !is_itself(parent));
    for parent in &parents {
        texts.push(extending(scenario, parent, &timeline, Expected::Inherited));
        texts.push(extending(scenario, parent, &timeline, Expected::Nothing));
    }
    // Where the text has a timeline of its own, only what was typed is added.
    texts.push(whole(scenario, &timeline.typed));
    texts.push(whole(scenario, &timeline.all()));
    // A what-if can leave out commands of the original's timeline.
    scenario.origin.overrides.set.push(timeline.as_override());
    let none = Timeline::default();
    let extended = parents
        .iter()
        .map(|it| extending(scenario, it, &none, Expected::Inherited));
    texts.extend(extended.chain([whole(scenario, "")]));
    texts
}

/// Whether `read` gives the same run as `original` plus the `typed` commands.
pub(crate) fn continues(read: &Config, original: &Config, typed: &[Scheduled]) -> bool {
    // Members that the timeline adds must keep their indexes.
    if !read.consumers.starts_with(&original.consumers) {
        return false;
    }
    let mut wanted = essence(original);
    let timeline = &mut wanted.timeline;
    timeline.extend(
        typed
            .iter()
            .map(|it| (it.at, Operation::clone(&it.operation))),
    );
    timeline.stable_sort_by_key(|(at, _)| *at);
    // Commands after the end of the run never execute.
    let end = SimTime::ZERO + wanted.duration;
    let mut read = essence(read);
    for config in [&mut wanted, &mut read] {
        config.timeline.retain(|(at, _)| *at <= end);
    }
    read == wanted
}

/// Whether two scenarios give the same run.
pub(crate) fn is_same_run(one: &Scenario, other: &Scenario) -> bool {
    continues(&one.config, &other.config, &[])
}

/// The configuration without cached or derived data, for comparison.
fn essence(config: &Config) -> Config {
    let mut config = config.clone();
    // The commands that add topics and producers already carry their indexes.
    config.forget_added();

    for producer in &mut config.producers {
        producer.curves = [].into();
    }
    config
}

/// Whether the saved file keeps the original's expectations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Expected {
    /// They are kept.
    Inherited,
    /// They are all cleared, because the run ends before some of them.
    Nothing,
}

/// The original and the typed commands, each as `[[timeline]]` tables.
#[derive(Default)]
struct Timeline {
    original: String,
    typed: String,
}

impl Timeline {
    fn of(scenario: &Scenario, typed: &[Scheduled]) -> Self {
        // Commands may name partitions that other commands add.
        let mut names = scenario.names();
        let end = SimTime::ZERO + scenario.config.duration;
        let timeline = scenario.config.timeline.iter();
        let commands = timeline.clone().map(|(_, command)| command);
        for command in commands
            .chain(typed.iter().map(|it| &*it.operation))
            .filter_map(Operation::command)
        {
            if let Command::AddPartitions { topic, partitions } = command
                && names.partitions_of(*topic) < *partitions
            {
                names.set_partitions(*topic, *partitions);
            }
        }
        let written = timeline.zip(scenario.document.timeline_entries());
        let original = written
            .filter(|it| it.1.at <= end)
            .map(|((at, command), written)| {
                let labels = [
                    ("note", written.note.as_deref()),
                    ("role", written.role.map(<&str>::from)),
                ];
                let mut text = entry(*at, &render_operation(command, &names));
                for (key, value) in labels {
                    text.extend(value.map(|it| format!("{key} = {}\n", quoted(it))));
                }
                text
            });
        Self {
            original: original.collect(),
            typed: typed.iter().map(|it| entry(it.at, &it.line)).collect(),
        }
    }

    /// Both timelines as a `--set` value, which replaces any existing timeline.
    fn as_override(&self) -> String {
        let tables = format!("{}{}", self.original, self.typed).parse::<toml::Table>();
        let entries = tables.ok().and_then(|mut tables| tables.remove("timeline"));
        format!(
            "timeline={}",
            entries.unwrap_or(toml::Value::Array(Vec::new()))
        )
    }

    /// Both timelines, each under a heading comment.
    fn all(&self) -> String {
        let mut text = String::new();
        if !self.original.is_empty() {
            append(
                &mut text,
                format_args!("\n# Original timeline:\n{}", self.original),
            );
        }
        text + &self.typed()
    }

    fn typed(&self) -> String {
        match self.typed.as_str() {
            "" => String::new(),
            typed => format!("\n# Commands typed at the prompt:\n{typed}"),
        }
    }
}

/// One `[[timeline]]` table, with a time exact to the nanosecond.
fn entry(at: SimTime, line: &str) -> String {
    let at = moment(at);
    format!("\n[[timeline]]\nat = \"{at}\"\ndo = {}\n", quoted(line))
}

/// A time in seconds, with as many decimals as it needs.
pub(crate) fn moment(at: SimTime) -> String {
    let seconds = at.as_nanos() / NANOS_PER_SECOND;
    let nanos = at.as_nanos() % NANOS_PER_SECOND;
    if nanos == 0 {
        return format!("{seconds}s");
    }
    let decimals = format!("{nanos:09}");
    format!("{seconds}.{}s", decimals.trim_end_matches('0'))
}

/// The `extends` values by which a file in `folder` can refer to `source`.
fn parents(source: &Source, folder: &Path) -> Vec<String> {
    match source {
        Source::Text { .. } => Vec::new(),
        Source::Embedded(name) => {
            let path = library::path_of(name);
            let path = path.map(|path| path.trim_end_matches(".toml").to_owned());
            std::iter::once(name.clone()).chain(path).collect()
        }
        Source::Path(path) => Vec::from_iter(reference(folder, path)),
    }
}

/// A file that extends the original.
fn extending(scenario: &Scenario, parent: &str, timeline: &Timeline, expected: Expected) -> String {
    let overrides = &scenario.origin.overrides;
    let mut text = format!("extends = {}\n", quoted(parent));
    // Randomized timeline values are already in the timeline that is written here.
    let drawn = &scenario.origin.drawn;
    let changes = drawn.iter().filter(|set| !set.starts_with("timeline."));
    text.push_str(&sets(
        &changes.chain(&overrides.set).cloned().collect::<Vec<_>>(),
    ));
    if expected == Expected::Nothing {
        text.push_str(
            "# Expectations are cleared because some fall after the end of this \
                       run.\nexpect = []\n",
        );
    }
    let mut changed = String::new();
    if let Some(seed) = overrides.seed {
        append(&mut changed, format_args!("seed = {seed}\n"));
    }
    if overrides.until.is_some() {
        let end = moment(SimTime::ZERO + scenario.config.duration);
        append(&mut changed, format_args!("duration = \"{end}\"\n"));
    }
    if !changed.is_empty() {
        append(&mut text, format_args!("\n[scenario]\n{changed}"));
    }
    let end = SimTime::ZERO + scenario.config.duration;
    if scenario.playbook.deadline > Some(end) {
        append(
            &mut text,
            format_args!("\n[rehearsal]\ndeadline = \"{}\"\n", moment(end)),
        );
    }
    if !timeline.typed.is_empty() || overrides.until.is_some() || !drawn.is_empty() {
        text.push_str(&timeline.all());
    }
    text
}

/// The original's full text, with the overrides added and `timeline` appended.
fn whole(scenario: &Scenario, timeline: &str) -> String {
    let overrides = &scenario.origin.overrides;
    let mut changes = [&scenario.origin.drawn[..], &overrides.set].concat();
    changes.extend(overrides.seed.map(|seed| format!("scenario.seed={seed}")));
    changes.extend(overrides.until.map(|_| {
        let end = moment(SimTime::ZERO + scenario.config.duration);
        format!("scenario.duration={end}")
    }));
    let text = secrets::redact_toml(scenario.text.trim_end());
    if let Some(text) = with_more_sets(&text, &changes) {
        return format!("{text}\n{timeline}");
    }
    // The leading comment (the question) stays first; top-level keys must precede all tables.
    let is_opening = |line: &str| line.is_empty() || line.trim_start().starts_with('#');
    let opening = text.split_inclusive('\n');
    let opening: usize = opening
        .take_while(|line| is_opening(line.trim_end()))
        .map(str::len)
        .sum();
    let (opening, rest) = text.split_at(opening);
    format!("{opening}{}{rest}\n{timeline}", sets(&changes))
}

/// The text with `changes` at the end of its own `set`; `None` if it has none.
fn with_more_sets(text: &str, changes: &[String]) -> Option<String> {
    let mut document: toml_edit::DocumentMut = text.parse().ok()?;
    let own = document.get_mut("set")?.as_array_mut()?;
    own.extend(changes.iter().map(|it| secrets::redact_override(it)));
    Some(document.to_string())
}

fn sets(changes: &[String]) -> String {
    if changes.is_empty() {
        return String::new();
    }
    let changes: Vec<String> = changes
        .iter()
        .map(|change| quoted(&secrets::redact_override(change)))
        .collect();
    format!("set = [{}]\n", changes.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::units;
    use crate::sim::time::SimSpan;

    #[test]
    fn formatted_times_parse_back_exactly_to_the_nanosecond() {
        for nanos in [0, 1, 12_500_000_000, 61_234_567_891, 3_600_000_000_010] {
            let at = SimTime::from_nanos(nanos);
            assert_eq!(
                units::duration(&moment(at)),
                Ok(SimSpan::from_nanos(nanos)),
                "{}",
                moment(at)
            );
        }
        assert_eq!(moment(SimTime::from_millis(12_500)), "12.5s");
    }
}
