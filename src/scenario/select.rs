//! Resolves command-line arguments (files, folders and built-in names) to scenario sources.
//!
//! An existing path wins over the name of a built-in scenario.

use std::fmt;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;

use crate::compact::Sort;
use crate::explain;
use crate::os::progress::loading;
use crate::scenario::served::suggest_serve;
use crate::scenario::{Clients, Overrides, Problems, Scenario, Source, library, open, open_for};
use crate::sim::time::SimSpan;
use crate::text::strings::escaped;

/// The maximum depth of nested folders that is searched.
const FOLDER_DEPTH_MAX: usize = 16;

/// The error for an argument that names no scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NothingThere {
    /// The argument as given.
    pub wanted: String,
    problem: String,
    hint: String,
}

impl fmt::Display for NothingThere {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "error: {}\n\n{}", self.problem, self.hint)
    }
}

impl std::error::Error for NothingThere {}

/// The scenarios that the arguments name, in order; a folder's files are sorted by path.
pub fn select(wanted: &[PathBuf]) -> Vec<Result<Source, NothingThere>> {
    wanted.iter().flat_map(|path| select_one(path)).collect()
}

/// Loads the single scenario that `wanted` names. The error is ready to print.
pub(crate) fn open_one(wanted: &Path, overrides: &Overrides) -> Result<Scenario, String> {
    open_source(Clients::Simulated, one(wanted)?, overrides)
}

/// Loads a scenario behind a spinner. The error is ready to print.
pub(crate) fn open_source(
    clients: Clients,
    source: Source,
    overrides: &Overrides,
) -> Result<Scenario, String> {
    let paint = crate::os::paint_for(&std::io::stderr());
    let name = shown(&source);
    let overrides = overrides.clone();
    let load = move || {
        let loaded = match clients {
            Clients::Simulated => open_simulated(&source, &overrides),
            Clients::Real => open_for(clients, source, &overrides),
        };
        loaded.map_err(|problems| problems.render(paint))
    };
    loading(&name, &AtomicBool::new(false), load).unwrap_or_else(|| Err("interrupted".to_owned()))
}

fn open_simulated(source: &Source, overrides: &Overrides) -> Result<Scenario, Problems> {
    open(source.clone(), overrides).map_err(|problems| suggest_serve(problems, source, overrides))
}

/// Resolves `wanted` to a single scenario. The error is ready to print.
pub(crate) fn one(wanted: &Path) -> Result<Source, String> {
    let mut found = select_one(wanted);
    let source = match (found.pop(), found.len()) {
        (Some(found), 0) => found,
        _ => Err(nothing(
            wanted,
            "contains more than one scenario",
            "specify a file instead of a directory",
        )),
    };
    source.map_err(|nothing| nothing.to_string())
}

/// Loads a scenario and extends it to `until` if it would end earlier. An earlier `until` leaves
/// the scenario alone, so that later expectations stay undecided.
pub(crate) fn open_until(
    source: &Source,
    mut overrides: Overrides,
    until: Option<SimSpan>,
) -> Result<Scenario, Problems> {
    let scenario = open_simulated(source, &overrides)?;
    overrides.until =
        until.filter(|until| *until == SimSpan::ZERO || scenario.config.duration < *until);
    match overrides.until {
        Some(_) => scenario.reopen(&overrides),
        None => Ok(scenario),
    }
}

/// Whether the arguments can name several scenarios, which the dashboard cannot show.
pub(crate) fn is_several(wanted: &[PathBuf]) -> bool {
    1 < wanted.len() || wanted.iter().any(|path| path.is_dir())
}

/// The display name of a source.
pub fn shown(source: &Source) -> String {
    match source {
        Source::Path(path) => escaped(&path.display().to_string()),
        Source::Embedded(name) | Source::Text { name, .. } => escaped(name),
    }
}

fn select_one(wanted: &Path) -> Vec<Result<Source, NothingThere>> {
    if wanted.is_dir() {
        let files = scenarios_in(wanted);
        if files.is_empty() {
            return vec![Err(nothing(
                wanted,
                "has no *.toml files",
                "specify a scenario file or a directory that contains one",
            ))];
        }
        return files
            .into_iter()
            .map(|file| Ok(Source::Path(file)))
            .collect();
    }
    if wanted.exists() || wanted == Path::new("-") {
        return vec![Ok(Source::Path(wanted.to_owned()))];
    }
    vec![by_name(wanted)]
}

fn by_name(wanted: &Path) -> Result<Source, NothingThere> {
    let name = wanted.to_string_lossy();
    if is_message(&name) {
        // The text is not repeated: it can be long, and can hold secrets.
        return Err(NothingThere {
            wanted: escaped(&name),
            problem: "the argument is neither a file nor a built-in scenario".to_owned(),
            hint: "to explain an error or a symptom, run `kdrill explain 'TEXT'`".to_owned(),
        });
    }
    let looks_like_path = name.contains(['/', '\\']) || name.ends_with(".toml");
    if looks_like_path {
        return Err(nothing(
            wanted,
            "does not exist",
            "run `kdrill list` to see the built-in scenarios",
        ));
    }
    match library::find(&name) {
        Ok(_) => Ok(Source::Embedded(name.into_owned())),
        Err(missing) => {
            let hint = match missing.nearest {
                Some(nearest) => format!("did you mean `{nearest}`?"),
                None if explain::recognize(&name, 1).symptom.is_some() => {
                    "to find the causes of a symptom, run `kdrill explain 'SYMPTOM'`".to_owned()
                }
                None => "run `kdrill list` to see the built-in scenarios".to_owned(),
            };
            Err(nothing(
                wanted,
                "is neither a file nor a built-in scenario",
                &hint,
            ))
        }
    }
}

/// The error for a word that names no scenario, but is one of `commands` with a typing mistake.
pub(crate) fn misspelt_command(word: &str, commands: &[&str]) -> Option<NothingThere> {
    if word == "import" && !Path::new(word).exists() {
        let hint = "`kdrill new --properties FILE --describe FILE` imports a client and a cluster";
        return Some(nothing(Path::new(word), "is not a subcommand", hint));
    }
    let distance = |name: &str| strsim::osa_distance(&word.to_lowercase(), name);
    let near = commands.iter().min_by_key(|name| distance(name))?;
    let is_near = |name: &str| distance(name) <= distance(near);
    let is_misspelt = !commands.contains(&word)
        && distance(near) <= 1 + word.len().min(near.len()) / 6
        && !word.starts_with('-')
        && !Path::new(word).exists()
        && !library::names().iter().any(|name| is_near(name));
    is_misspelt.then(|| {
        let problem = "is neither a subcommand, a file nor a built-in scenario";
        nothing(
            Path::new(word),
            problem,
            &format!("did you mean `kdrill {near}`?"),
        )
    })
}

/// Whether a name that is no file looks like an error message, or like a word of one.
pub(crate) fn is_message(name: &str) -> bool {
    let is_sentence = name.split_whitespace().count() > 3 || name.ends_with(':');
    library::path_of(name).is_none()
        && Path::new(name).extension().is_none_or(|it| it != "toml")
        && (is_sentence || name.ends_with("Exception") || explain::gist(name).is_some())
}

fn nothing(wanted: &Path, problem: &str, hint: &str) -> NothingThere {
    let wanted = escaped(&wanted.display().to_string());
    NothingThere {
        problem: format!("'{wanted}' {problem}"),
        hint: hint.to_owned(),
        wanted,
    }
}

/// Every scenario file in a folder and those inside it, sorted.
pub(super) fn scenarios_in(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    collect(folder, FOLDER_DEPTH_MAX, &mut files);
    files.stable_sort();
    files
}

fn collect(folder: &Path, depth: usize, files: &mut Vec<PathBuf>) {
    // A folder that cannot be read has no files.
    let Ok(entries) = fs::read_dir(folder) else {
        return;
    };
    for path in entries.flatten().map(|entry| entry.path()) {
        let is_scenario = path
            .extension()
            .is_some_and(|extension| extension == "toml");
        if is_scenario && path.is_file() {
            files.push(path);
        } else if 0 < depth && path.is_dir() && !path.is_symlink() {
            collect(&path, depth - 1, files);
        }
    }
}
