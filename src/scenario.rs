//! Loads scenario files: turns TOML into a validated [`Scenario`], or reports all errors at once.
//!
//! [`open`] reads a file and those it refers to, parses them into trees with source spans, merges
//! `extends` chains, applies overrides, checks the result against the declarative field tables, and
//! lowers it to [`Config`] and expectations. Invariants: a `Scenario` exists only if it is
//! consistent; no input makes this module panic; no input reaches a terminal unescaped.

pub(crate) mod challenge;
mod changes;
pub(crate) mod check;
pub(crate) mod continued;
mod derive;
pub(crate) mod document;
pub(crate) mod drill;
mod extend;
mod fields;
pub(crate) mod guesses;
mod instant;
mod key_hints;
mod key_tracking;
pub(crate) mod lesson;
#[doc(hidden)]
pub mod library;
mod lower;
pub(crate) mod merged;
mod parse;
mod problem;

mod read;
mod reference;
pub(crate) mod relocate;
mod render;
mod schema;
pub(crate) mod secrets;
pub(crate) mod select;
pub(crate) mod served;
mod set;
mod shape;
pub(crate) mod short_name;
mod snapshot;
mod sources;
#[cfg(test)]
mod tests;
pub(crate) mod time_of_day;
mod timing;
pub(crate) mod transplant;
mod tree;
mod vary;
pub(crate) mod view;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::command::Names;
use crate::command::units::show_duration;
use crate::compact::SortedMap;
use crate::import::config::PythonClient;
use crate::insight::observation::exposition::Naming;
use crate::insight::observation::monitor;
use crate::insight::verdict::caveat::Caveat;
use crate::insight::verdict::expect::expectation::Expectation;
use crate::rehearsal::narration::Caption;
use crate::rehearsal::playbook::{Playbook, Purpose, Secrecy};
use crate::sim::config::{Config, DURATION_MAX};
use crate::sim::ids::{ProducerIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};

pub(crate) use check::{Verdict, check};
pub(crate) use derive::focus_override;
pub(crate) use fields::{REQUEST_TIME_DEFAULT, RTT_DEFAULT};
pub(crate) use lower::config_file::{ProducerFile, open_producer_file};
pub(crate) use lower::prometheus::BUILTIN as BUILTIN_RULES;
pub(crate) use lower::rehearsal::clients;
pub use problem::{Paint, Position, Problem, Problems};
#[doc(hidden)]
pub use reference::reference;
pub(crate) use schema::schema;
pub(crate) use set::set_value;
pub use sources::Source;
pub(crate) use tree::quoted;

use challenge::Challenge;
use changes::Changes;
use document::Document;
use fields::ROOT;
use lesson::Lesson;
use problem::Diagnostics;
use read::Fields;
use served::Served;
use shape::{Completeness, Shape};
use snapshot::FileSnapshot;
use sources::{Location, Sources};
use tree::Span;
use view::View;

/// Command-line overrides of a scenario.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Overrides {
    /// Replaces the random seed (`--seed`).
    pub seed: Option<u64>,
    /// Replaces the run's duration, with a shorter or a longer one (`--until`).
    pub until: Option<SimSpan>,
    /// `path=value`, in order (`--set`).
    pub set: Vec<String>,
    /// The seed for the values that a rehearsal randomizes (`[rehearsal] vary`).
    pub vary: Option<u64>,
}

/// A command-line flag and the `path=value` that it stands for.
pub(crate) struct Flag {
    pub(crate) name: &'static str,
    pub(crate) set: String,
}

impl Overrides {
    /// `--seed` and `--until`, if they are given.
    pub(crate) fn flags(&self) -> impl Iterator<Item = Flag> {
        let seed = self.seed.map(|it| Flag {
            name: "--seed",
            set: format!("scenario.seed={it}"),
        });
        let until = self.until.map(|it| Flag {
            name: "--until",
            set: format!("scenario.duration={}", show_duration(it)),
        });
        seed.into_iter().chain(until)
    }
}

/// The Kafka experience that a scenario assumes (`[scenario] level`).
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::EnumString, strum::IntoStaticStr,
)]
#[strum(serialize_all = "lowercase")]
pub enum Level {
    /// No Kafka experience.
    Beginner,
    /// Some Kafka experience.
    Intermediate,
    /// Extensive Kafka experience.
    Advanced,
}

impl Level {
    /// The level's keyword in a scenario file.
    pub fn word(self) -> &'static str {
        self.into()
    }
}

/// A scenario that can be run.
#[derive(Clone, Debug)]
pub struct Scenario {
    /// The file's stem, or the name in the built-in library.
    pub name: String,
    /// A short title.
    pub title: String,
    /// The question that it answers: the leading comment of its file, or of the one it extends.
    pub question: String,
    /// A paragraph on what the scenario demonstrates; may be empty.
    pub description: String,
    /// The Kafka experience that the scenario assumes.
    pub level: Option<Level>,
    /// Warnings, such as settings that change silently and keys without effect.
    pub notes: Vec<Note>,
    /// The file's own text, without those that it refers to.
    pub text: String,
    /// The file; `None` for built-in scenarios and in-memory text.
    pub path: Option<PathBuf>,
    /// The scenario's source and command-line overrides.
    pub origin: Origin,

    // What runs, and how it is judged.
    #[doc(hidden)]
    pub config: Arc<Config>,
    /// The assertions about the run, in file order.
    #[doc(hidden)]
    pub expectations: Arc<[Expectation]>,
    /// Empty unless the scenario is a rehearsal.
    #[doc(hidden)]
    pub playbook: Arc<Playbook>,
    pub(crate) monitor: Arc<monitor::Setup>,
    pub(crate) shell: crate::shell::Profile,
    /// Set if real clients take part.
    pub(crate) served: Option<Arc<Served>>,

    // How it is shown.
    #[doc(hidden)]
    pub view: View,
    #[doc(hidden)]
    pub narration: Arc<[Caption]>,
    #[doc(hidden)]
    pub lesson: Arc<Lesson>,
    /// Not set under `--set`, which could invalidate it. A what-if passes it on.
    #[doc(hidden)]
    pub challenge: Option<Arc<Challenge>>,
    /// How metrics are named for Prometheus.
    pub(crate) naming: Naming,

    // What it was read from.
    files: Vec<PathBuf>,
    pub(crate) snapshot: FileSnapshot,
    /// With all overrides applied.
    pub(crate) document: Arc<Document>,
    pub(crate) changes: Changes,
    /// What moving the scenario to another cluster has left out or changed.
    pub(crate) caveats: Vec<Caveat>,
    /// The settings in each `config-file` that the run cannot use.
    pub(crate) file_caveats: Vec<Caveat>,
    /// The values that are still marked as guessed, such as `partitions=12`.
    pub(crate) guesses: Vec<String>,
    /// The topics that have record history only if a command may move their keys.
    optional_history: Vec<TopicIndex>,
    /// By service: the library that the Java client stands in for.
    pub(crate) python_clients: SortedMap<String, PythonClient>,
    /// By service: the id of the framework whose file configures it.
    pub(crate) platforms: SortedMap<String, &'static str>,
}

/// Where a scenario came from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin {
    /// The file, built-in name or text that was loaded.
    pub source: Source,
    /// The command-line overrides that were applied.
    pub overrides: Overrides,
    /// The values that a rehearsal randomized, as `path=value`.
    pub drawn: Vec<String>,
}

/// A warning about a scenario that does not prevent it from loading.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    /// The one-line message.
    pub text: String,
    /// The source position, if there is one.
    pub position: Option<Position>,
    /// The message with source lines and carets, without colours.
    pub rendered: String,
    /// Whether it only says how a client's file was read.
    is_routine: bool,
    /// The first producer of the only table that it is about.
    producer: Option<ProducerIndex>,
}

impl Scenario {
    /// Puts the parts together, without notes.
    fn of(
        whole: extend::Whole,
        lowered: lower::Lowered,
        (origin, question): (Origin, String),
        (sources, main): (&Sources, tree::SourceId),
    ) -> Option<Self> {
        let root = Fields {
            spec: &ROOT,
            table: &whole.table,
            span: Span::new(main, &(0..0)),
        };
        let head = root.table("scenario")?;
        let name = name(sources, main);
        let title = head.text("title").unwrap_or(&name).to_owned();
        let description = head.text("description").unwrap_or("").trim().to_owned();
        let level = head.text("level").and_then(|it| it.parse().ok());

        let mut overrides = origin.overrides.clone();
        // The document keeps the duration that its timeline needs.
        overrides.until = overrides.until.map(|_| lowered.end.since(SimTime::ZERO));
        let flags: Vec<_> = overrides.flags().map(|it| it.set).collect();
        let document = Document(whole.table).with(&flags);

        Some(Self {
            name,
            title,
            question,
            description,
            level,
            notes: Vec::new(),
            text: sources.text(main).to_owned(),
            path: match sources.location(main) {
                Location::File(path) => Some(path),
                Location::Library(_) | Location::Given => None,
            },
            origin,
            changes: whole.ancestry.changes(&document, &lowered.config),
            config: Arc::new(lowered.config),
            expectations: lowered.expectations.into(),
            playbook: Arc::new(lowered.playbook),
            monitor: lowered.monitor,
            shell: lowered.shell,
            served: None,
            view: lowered.view,
            narration: lowered.narration.into(),
            lesson: Arc::new(lowered.lesson),
            challenge: lowered.challenge.map(Arc::new),
            naming: lowered.naming,
            files: sources.files(),
            snapshot: sources.snapshot.clone(),
            caveats: Vec::new(),
            file_caveats: lowered.file_caveats,
            guesses: guesses::of(&document.0, sources),
            document: Arc::new(document),
            optional_history: lowered.optional_history,
            python_clients: lowered.python_clients,
            platforms: lowered.platforms,
        })
    }

    /// The question up to its `?`, without the short answer that follows.
    #[doc(hidden)]
    pub fn asks(&self) -> &str {
        self.question.split_inclusive('?').next().unwrap_or("")
    }

    /// Whether this is a blind rehearsal, whose root cause is hidden until the debrief.
    #[doc(hidden)]
    pub fn is_blind(&self) -> bool {
        self.playbook.secrecy == Secrecy::Blind
    }

    /// Whether the scenario has alerts, playbook steps, goals or a `[rehearsal]` table.
    #[doc(hidden)]
    pub fn is_rehearsal(&self) -> bool {
        self.playbook.purpose == Purpose::Rehearsal
    }

    /// The names that commands use in this scenario.
    #[doc(hidden)]
    pub fn names(&self) -> Names {
        Names::of(&self.config)
    }
}

/// Loads a scenario, or reports everything that is wrong with it.
pub fn open(source: Source, overrides: &Overrides) -> Result<Scenario, Problems> {
    open_for(Clients::Simulated, source, overrides)
}

/// The clients that a scenario is loaded for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Clients {
    Simulated,
    /// Real clients take part, so the timeline may name the topics, groups and transactional ids
    /// that they create.
    Real,
}

pub(crate) fn open_for(
    clients: Clients,
    source: Source,
    overrides: &Overrides,
) -> Result<Scenario, Problems> {
    open_with(Sources::default(), source, (overrides, clients))
}

/// Like [`open`], for a text that will become a file in `folder`.
pub(crate) fn open_in(folder: &Path, source: Source) -> Result<Scenario, Problems> {
    let options = (&Overrides::default(), Clients::Simulated);
    open_with(Sources::in_folder(folder), source, options)
}

fn open_with(
    mut sources: Sources,
    source: Source,
    options: (&Overrides, Clients),
) -> Result<Scenario, Problems> {
    let mut diagnostics = Diagnostics::default();
    let scenario = read(source, options, &mut sources, &mut diagnostics);
    let sources = Arc::new(sources);
    let producers = std::mem::take(&mut diagnostics.note_producers);
    let notes = diagnostics.finish(&sources)?;

    let mut scenario = scenario.ok_or_else(|| Problems::unexplained(&sources))?;
    let notes = notes.iter().zip(producers).map(|(note, producer)| Note {
        text: note.title().to_owned(),
        position: note.marks.first().map(|mark| sources.position(mark.span)),
        rendered: render::note(note, &sources, Paint::Plain),
        is_routine: note.is_routine,
        producer,
    });
    scenario.notes = notes.collect();
    Ok(scenario)
}

fn read(
    source: Source,
    (overrides, clients): (&Overrides, Clients),
    sources: &mut Sources,
    diagnostics: &mut Diagnostics,
) -> Option<Scenario> {
    check_until(overrides, diagnostics);
    let mut origin = Origin {
        source: source.clone(),
        overrides: overrides.clone(),
        drawn: Vec::new(),
    };
    let main = match sources.open(source) {
        Ok(main) => main,
        Err(problem) => {
            diagnostics.problem(problem);
            return None;
        }
    };
    let mut whole = extend::read(sources, main, diagnostics);
    origin.drawn = vary::apply(&mut whole.table, overrides.vary, diagnostics);
    for set in &mut origin.overrides.set {
        *set = set::apply(&mut whole.table, set, sources, diagnostics);
    }
    time_of_day::resolve(&mut whole.table, diagnostics);
    let span = Span::new(main, &(0..0));
    if !whole.torn.is_empty() {
        shape_of_torn(&whole, span, sources, diagnostics);
        return None;
    }
    Shape {
        diagnostics,
        completeness: Completeness::Whole,
    }
    .table(&ROOT, &whole.table, span);
    let root = Fields {
        spec: &ROOT,
        table: &whole.table,
        span,
    };
    // Before lowering opens configuration files, whose comments may hold secrets.
    let question = lower::challenge::own(root, main).and_then(|it| it.text("question"));
    let question = question.map_or_else(|| self::question(sources), str::to_owned);
    let lowered = lower::lower(
        root,
        &whole.ancestry,
        (overrides, clients),
        (sources, main),
        diagnostics,
    )?;
    // Only a valid document can be compared with those that it extends.
    if !diagnostics.is_clean() {
        return None;
    }
    Scenario::of(whole, lowered, (origin, question), (sources, main))
}

fn check_until(overrides: &Overrides, diagnostics: &mut Diagnostics) {
    if overrides
        .until
        .is_some_and(|until| until > DURATION_MAX || until == SimSpan::ZERO)
    {
        let days = DURATION_MAX.as_seconds() / 86_400.0;
        diagnostics.problem(Problem::new(format!(
            "--until must be greater than 0 and at most {days} days"
        )));
    }
}

/// Checks the shape of a file with syntax errors, dropping errors on the lines already reported.
fn shape_of_torn(
    whole: &extend::Whole,
    span: Span,
    sources: &Sources,
    diagnostics: &mut Diagnostics,
) {
    let mut rest = Diagnostics::default();
    let mut shape = Shape {
        diagnostics: &mut rest,
        completeness: Completeness::Torn,
    };
    shape.table(&ROOT, &whole.table, span);
    let line = |span: Span| (span.source, parse::line_of(sources.text(span.source), span));
    let torn: Vec<_> = whole.torn.iter().map(|span| line(*span)).collect();
    for problem in rest.into_problems() {
        let is_torn = problem
            .marks
            .iter()
            .any(|mark| torn.contains(&line(mark.span)));
        if !is_torn {
            diagnostics.problem(problem);
        }
    }
}

fn name(sources: &Sources, main: tree::SourceId) -> String {
    let path = sources.path(main);
    let file = path.rsplit_once(['/', '\\']).map_or(path, |(_, file)| file);
    file.strip_suffix(".toml").unwrap_or(file).to_owned()
}

/// The leading comment of the first file in a chain of `extends` that has one.
fn question(sources: &Sources) -> String {
    sources
        .texts()
        .map(parse::question)
        .find(|question| !question.is_empty())
        .unwrap_or_default()
}
