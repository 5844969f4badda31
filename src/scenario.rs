//! Scenario files: from TOML to a validated [`Scenario`], or to all their problems at once.
//!
//! [`open`] reads a text and those it refers to, parses them into trees that know
//! their places, merges what they extend, applies overrides, checks the shape against the
//! declarative field tables, and lowers the result to [`Config`] and expectations. Invariants: a
//! `Scenario` exists only if it is consistent; no text makes this module panic; nothing of a text
//! reaches a terminal unescaped.

pub(crate) mod challenge;
pub(crate) mod check;
mod compat;
pub mod continued;
mod extend;
mod fields;
mod instant;
pub mod library;
mod loaded;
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
pub mod select;
pub(crate) mod served;
mod set;
mod shape;
mod sources;
#[cfg(test)]
mod tests;
pub(crate) mod transplant;
mod tree;
mod vary;
pub mod view;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::command::Names;
use crate::insight::expect::expectation::Expectation;
use crate::insight::expect::spec::Spec;
use crate::rehearsal::plan::{Plan, Secrecy};
use crate::sim::config::{Config, DURATION_MAX};
use crate::sim::time::SimSpan;

pub use check::{Checked, Verdict, check};
pub use compat::load;
pub use extend::EXTENDS_DEPTH_MAX;
pub use loaded::Loaded;
pub(crate) use loaded::focus_override;
pub(crate) use lower::config_file::{ProducerFile, open_producer_file};
pub(crate) use lower::prometheus::BUILTIN as BUILTIN_RULES;
pub use lower::{LOAD_ENTRIES_MAX, SAMPLE_MIN};
pub use problem::{PROBLEMS_MAX, Paint, Position, Problem, Problems};
pub use reference::reference;
pub use schema::schema;
pub(crate) use set::set_value;
pub use sources::{FILE_BYTES_MAX, Source};

use fields::ROOT;
use problem::Findings;
use read::Fields;
use shape::{Completeness, Shape};
use sources::{Location, Sources};
use tree::Place;

/// What a command line changes about a scenario.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Overrides {
    /// Another seed (`--seed`).
    pub seed: Option<u64>,
    /// Another end of the run (`--until`), before or after the scenario's own.
    pub until: Option<SimSpan>,
    /// `path=value`, in order (`--set`).
    pub set: Vec<String>,
    /// Draws the numbers that a rehearsal varies (`[rehearsal] vary`) by this seed.
    pub vary: Option<u64>,
}

/// How much Kafka it takes to follow a scenario (`[scenario] level`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// None.
    Beginner,
    /// Some.
    Intermediate,
    /// Much.
    Advanced,
}

impl Level {
    /// As a scenario file says it.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Beginner => "beginner",
            Self::Intermediate => "intermediate",
            Self::Advanced => "advanced",
        }
    }
}

/// A scenario that can be run.
#[derive(Clone, Debug)]
pub struct Scenario {
    /// Its name: the file's stem, or that of the library.
    pub name: String,
    /// A few words.
    pub title: String,
    /// The question that it answers: the leading comment of its file, or of the one it extends.
    pub question: String,
    /// What there is to see; may be empty.
    pub description: String,
    /// How much Kafka it takes to follow.
    pub level: Option<Level>,
    /// What the engine runs.
    pub config: Arc<Config>,
    /// What must hold, in the order of the file.
    pub expectations: Vec<Expectation>,
    /// What makes it a rehearsal, if anything does.
    pub plan: Option<Arc<Plan>>,
    /// What is worth knowing: settings that silently change, keys without effect.
    pub notes: Vec<Note>,
    /// The file's own text, without those that it refers to.
    pub text: String,
    /// The file; `None` for the library and for texts that were handed over.
    pub path: Option<PathBuf>,
    /// What it was loaded from, and what the command line changed about it.
    pub origin: Origin,
}

/// Where a scenario came from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin {
    /// What was named.
    pub source: Source,
    /// What the command line changed about it.
    pub overrides: Overrides,
    /// What a rehearsal drew by its seed, as `path=value`.
    pub drawn: Vec<String>,
}

/// Something worth knowing about a scenario that is not wrong.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    /// In one line.
    pub text: String,
    /// Where it stands, if anywhere.
    pub position: Option<Position>,
    /// With carets, as a terminal shows it (no colours).
    pub rendered: String,
}

impl Scenario {
    /// Its question alone, without the first answer that follows it.
    pub fn asks(&self) -> &str {
        self.question.split_inclusive('?').next().unwrap_or("")
    }

    /// Whether its cause is to be found out, and so is not told beforehand.
    pub fn is_blind(&self) -> bool {
        self.plan
            .as_ref()
            .is_some_and(|plan| plan.secrecy == Secrecy::Blind)
    }

    /// The names that commands use in this scenario.
    pub fn names(&self) -> Names {
        Names::of(&self.config)
    }
}

/// Loads a scenario, or reports everything that is wrong with it.
pub fn open(source: Source, overrides: &Overrides) -> Result<Loaded, Problems> {
    open_with(Sources::default(), source, overrides)
}

/// Like [`open`], for a text that will become a file in `folder`.
pub(crate) fn open_in(folder: &Path, source: Source) -> Result<Loaded, Problems> {
    open_with(Sources::in_folder(folder), source, &Overrides::default())
}

fn open_with(
    mut sources: Sources,
    source: Source,
    overrides: &Overrides,
) -> Result<Loaded, Problems> {
    let mut findings = Findings::default();
    let scenario = read(source, overrides, &mut sources, &mut findings);
    let sources = Arc::new(sources);
    let note_producers = std::mem::take(&mut findings.note_producers);
    let notes = findings.finish(&sources)?;
    let (mut scenario, lowered) = scenario.ok_or_else(|| Problems::unexplained(&sources))?;
    scenario.notes = notes
        .iter()
        .map(|note| Note {
            text: note.title().to_owned(),
            position: note.marks.first().map(|mark| sources.position(mark.place)),
            rendered: render::note(note, &sources, Paint::Plain),
        })
        .collect();
    Ok(Loaded {
        scenario: Arc::new(scenario),
        setup: lowered.setup,
        specs: lowered.expectations.into(),
        playbook: Arc::new(lowered.playbook),
        view: lowered.view,
        shell: lowered.shell,
        narration: lowered.narration.into(),
        challenge: lowered.challenge.map(Arc::new),
        monitor: lowered.monitor,
        naming: lowered.naming,
        served: None,
        note_producers,
        files: sources.files(),
    })
}

fn read(
    source: Source,
    overrides: &Overrides,
    sources: &mut Sources,
    findings: &mut Findings,
) -> Option<(Scenario, lower::Lowered)> {
    if overrides
        .until
        .is_some_and(|until| until > DURATION_MAX || until == SimSpan::ZERO)
    {
        let days = DURATION_MAX.as_seconds() / 86_400.0;
        findings.problem(Problem::new(format!(
            "--until must be greater than 0 and at most {days} days"
        )));
    }
    let mut origin = Origin {
        source: source.clone(),
        overrides: overrides.clone(),
        drawn: Vec::new(),
    };
    let main = match sources.open(source) {
        Ok(main) => main,
        Err(problem) => {
            findings.problem(problem);
            return None;
        }
    };
    let mut whole = extend::read(sources, main, findings);
    origin.drawn = vary::apply(&mut whole.table, overrides.vary, findings);
    for set in &overrides.set {
        set::apply(&mut whole.table, set, sources, findings);
    }
    let place = Place::new(main, &(0..0));
    if !whole.torn.is_empty() {
        shape_of_torn(&whole, place, sources, findings);
        return None;
    }
    Shape {
        findings,
        completeness: Completeness::Whole,
    }
    .table(&ROOT, &whole.table, place);
    let root = Fields {
        spec: &ROOT,
        table: &whole.table,
        place,
    };
    // Before lowering opens configuration files, whose comments may hold secrets.
    let question = lower::challenge::own(root, main).and_then(|it| it.text("question"));
    let question = question.map_or_else(|| self::question(sources), str::to_owned);
    let lowered = lower::lower(root, overrides, (sources, main), findings)?;
    let scenario = root.table("scenario")?;
    let scenario = Scenario {
        name: name(sources, main),
        title: scenario.text("title")?.to_owned(),
        question,
        description: scenario.text("description").unwrap_or("").trim().to_owned(),
        level: [Level::Beginner, Level::Intermediate, Level::Advanced]
            .into_iter()
            .find(|level| Some(level.word()) == scenario.text("level")),
        config: Arc::clone(&lowered.setup.config),
        expectations: lowered
            .expectations
            .iter()
            .filter_map(Spec::released)
            .collect(),
        plan: lowered.plan.clone(),
        notes: Vec::new(),
        text: sources.text(main).to_owned(),
        path: match sources.location(main) {
            Location::File(path) => Some(path),
            Location::Library(_) | Location::Given => None,
        },
        origin,
    };
    Some((scenario, lowered))
}

/// What can still be said about a text that is not whole: not about the lines at fault.
fn shape_of_torn(whole: &extend::Whole, place: Place, sources: &Sources, findings: &mut Findings) {
    let mut rest = Findings::default();
    let mut shape = Shape {
        findings: &mut rest,
        completeness: Completeness::Torn,
    };
    shape.table(&ROOT, &whole.table, place);
    let line = |place: Place| {
        (
            place.source,
            parse::line_of(sources.text(place.source), place),
        )
    };
    let torn: Vec<_> = whole.torn.iter().map(|place| line(*place)).collect();
    for problem in rest.into_problems() {
        let is_torn = problem
            .marks
            .iter()
            .any(|mark| torn.contains(&line(mark.place)));
        if !is_torn {
            findings.problem(problem);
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
