//! Subcommands that run no simulation: `list`, `show`, `metrics` and `check`.

use std::fmt::Write as _;
use std::io::IsTerminal;
use std::path::{Path, PathBuf};

use clap::Args;

use super::placement::ClusterOptions;
use super::{options, print, refuse, symptoms};
use crate::compact::Sort;
use crate::explain;
use crate::insight::observation::metrics::listing;
use crate::os::{Exit, paint_for, print_error};
use crate::scenario::library::{self, Entry, Match, Reason};
use crate::scenario::transplant::standalone;
use crate::scenario::{self, Overrides, Verdict, select};
use crate::text::strings::{abridged, escaped};
use crate::text::wrap::{labelled, wrapped_command};

/// The most matches of a search that a terminal shows.
const MATCHES_MAX: usize = 15;

/// Print the TOML source of a built-in scenario.
#[derive(Args)]
pub(crate) struct ShowArgs {
    /// Scenario name, or with any option also a file.
    name: String,
    /// Apply `extends`, `set` and producers' `config-file`, and print one document.
    #[arg(long)]
    merged: bool,
    #[command(flatten)]
    cluster: ClusterOptions,
    /// Override the random seed.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Override a scenario value, such as producer.trips.config.linger.ms=20.
    #[arg(long, value_name = "PATH=VALUE")]
    set: Vec<String>,
}

impl ShowArgs {
    pub(crate) fn run(&self) -> Exit {
        let overrides = options::overrides(self.seed, &self.set, &[self.cluster.overrides()]);
        let is_moved = !self.cluster.is_as_written();
        if self.merged || is_moved || self.seed.is_some() || !overrides.set.is_empty() {
            return match self.cluster.open(Path::new(&self.name), &overrides) {
                Ok(it) if is_moved && !self.merged => print(&standalone::text(&it)),
                Ok(it) => print(&scenario::merged::text(&it)),
                Err(problem) => refuse(problem),
            };
        }
        match library::find(&self.name) {
            Ok(text) => print(text),
            Err(_) if select::is_message(&self.name) => refuse(
                "error: unknown built-in scenario\n\n\
                 to explain an error message, run `kdrill explain 'MESSAGE'`",
            ),
            Err(missing) => {
                let hint = match missing.nearest {
                    Some(nearest) => format!("did you mean `{nearest}`?"),
                    None => "`kdrill list` lists the built-in scenarios".to_owned(),
                };
                refuse(format!(
                    "error: unknown built-in scenario `{}`\n\n{hint}",
                    escaped(&self.name)
                ))
            }
        }
    }
}

/// List the metrics available to expectations, alerts and --metric.
#[derive(Args)]
pub(crate) struct MetricsArgs {
    /// List only the metric paths of this scenario file or built-in name.
    scenario: Option<PathBuf>,
}

impl MetricsArgs {
    pub(crate) fn run(&self) -> Exit {
        let open = |path| select::open_one(path, &Overrides::default());
        match self.scenario.as_deref().map(open) {
            None => print(&listing(None)),
            Some(Ok(scenario)) => print(&listing(Some(&scenario.config))),
            Some(Err(error)) => refuse(error),
        }
    }
}

/// Validate scenario files without running them.
#[derive(Args)]
pub(crate) struct CheckArgs {
    /// Scenario files, built-in names, or folders of `*.toml` files.
    #[arg(required = true, value_name = "FILE|FOLDER")]
    paths: Vec<PathBuf>,
}

impl CheckArgs {
    pub(crate) fn run(&self) -> Exit {
        let checked = scenario::check(&self.paths, paint_for(&std::io::stdout()));
        let exit = match checked.verdict {
            Verdict::Sound => Exit::Held,
            Verdict::Faulty => Exit::Usage,
        };
        exit.merge(print(&checked.text))
    }
}

/// List or search the built-in scenarios.
#[derive(Default, Args)]
pub(crate) struct ListArgs {
    /// List only this group, the scenarios with these words in their name, title, question,
    /// description or captions, or those for this symptom, error message or class.
    #[arg(value_name = "TERM", allow_negative_numbers = true)]
    terms: Vec<String>,
}

impl ListArgs {
    pub(crate) fn run(&self) -> Exit {
        let is_terminal = std::io::stdout().is_terminal();
        let mut entries = library::list();
        let term = self.terms.join(" ");
        let term = term.trim();
        let mut text = if term.is_empty() {
            path(&entries)
        } else {
            String::new()
        };
        entries.stable_sort_by_key(|it| (!is_incident(it), it.level.filter(|_| is_incident(it))));
        if is_terminal && term.is_empty() {
            return print(&(text + &groups(&entries)));
        }

        // A terminal shows a group whole, and of any other search about a screen and a half.
        let is_group = is_terminal && entries.iter().any(|it| it.category == term);
        entries.retain(|it| !is_group || it.category == term);
        let shown_max = if is_terminal && !is_group {
            MATCHES_MAX
        } else {
            usize::MAX
        };
        let results = library::search(&entries, term);
        let matches = results.matches;
        let first = results.diagnoses.first();
        if matches.is_empty() {
            let advice = match first {
                Some(error) => format!("\n{}", symptoms::summary(error)),
                None => symptoms::suggestions(&explain::symptoms(term)),
            };
            print_error(format!("no scenario matches\n{advice}").trim_end());
            return Exit::Failed;
        }
        text.extend(
            first
                .filter(|_| results.is_symptom && !is_group)
                .map(symptoms::summary),
        );
        let mut heading = "";
        for found in matches.iter().take(shown_max) {
            let own = match found.reason {
                _ if is_group => term,
                Reason::Error => "scenarios for this error (`kdrill explain` tells them apart)",
                Reason::Title if results.is_symptom => "scenarios with these words",
                Reason::Title => &found.entry.category,
                Reason::Text => "examples that mention these words",
                Reason::Symptom => "scenarios for this symptom",
            };
            if own != heading {
                let _written = writeln!(text, "\n{own}");
                heading = own;
            }
            describe(found, &mut text);
        }
        if let Some(more @ 1..) = matches.len().checked_sub(shown_max) {
            let _written = writeln!(
                text,
                "\n{more} more match; add a word, or pipe the list to see all"
            );
        }
        print(text.trim_start())
    }
}

/// The first lessons, in their order.
fn path(entries: &[Entry]) -> String {
    let mut text = "start here\n".to_owned();
    for (number, (name, subject)) in (1..).zip(library::PATH) {
        let entry = entries.iter().find(|it| it.name == name);
        let title = entry.map_or("", |it| &it.title);
        let _written = writeln!(text, "  {number}. kdrill {name:<14}  {subject}: {title}");
    }
    text
}

/// Each group with its first names. `entries` are sorted by group.
fn groups(entries: &[Entry]) -> String {
    let mut text = "\ngroups\n".to_owned();
    for group in entries.chunk_by(|one, other| one.category == other.category) {
        let names: Vec<_> = group.iter().map(|it| &it.name).collect();
        let label = format!("  {}", group[0].category);
        labelled(&mut text, &label, 18..80, &abridged(&names));
    }
    text + "\n`kdrill list GROUP` describes a group, and `kdrill list WORDS` searches them all.\n"
}

fn is_incident(entry: &Entry) -> bool {
    entry.category == "incidents"
}

fn describe(found: &Match<'_>, text: &mut String) {
    let entry = found.entry;
    let level = entry.level.filter(|_| is_incident(entry));
    let _written = writeln!(
        text,
        "  {:<24}  {} ({:.0} s){}\n      {}",
        entry.name,
        escaped(&entry.title),
        entry.duration.as_seconds(),
        level
            .map(|it| format!(", {}", it.word()))
            .unwrap_or_default(),
        escaped(&entry.question),
    );
    if let Some(run) = found.run.filter(|run| *run != entry.name) {
        let _written = writeln!(text, "{}", wrapped_command(&format!("kdrill {run}"), 6));
    }
}
