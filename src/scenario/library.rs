//! The built-in scenario library: the files of `scenarios/`, embedded in the binary, with a folder
//! per category.
//!
//! Invariant: a name is a file's stem, and no two files share one (a test checks it).

mod head;
mod search;

use std::sync::LazyLock;

use include_dir::{Dir, include_dir};

use super::Level;
use crate::compact::Sort;
use crate::sim::time::SimSpan;
use crate::text::strings::nearest;

pub(crate) use head::title_of;
pub(crate) use search::{Match, Query, Reason, heading, search};

static FOLDER: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/scenarios");

/// The scenarios to start with, in order, and their subjects.
pub(crate) const PATH: [(&str, &str); 5] = [
    (TOUR, "All four"),
    ("full-buffer", "Buffers"),
    ("hot-key", "Partitions"),
    ("acks-1-loss", "Delivery"),
    ("zombie", "Transactions"),
];

/// The first lesson, and a time at which each of its four panes shows something happening.
pub(crate) const TOUR: &str = "tour";

/// The summary of a library scenario that `kdrill list` and the picker show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The scenario's name, which is its file's stem.
    pub name: String,
    /// The folder that contains the file.
    pub category: String,
    /// `[scenario] title`.
    pub title: String,
    /// The question that the scenario answers: its file's leading comment.
    pub question: String,
    /// The Kafka knowledge needed to follow the scenario.
    pub level: Option<Level>,
    /// How long a run takes in simulated time.
    pub duration: SimSpan,
}

/// All scenarios, by category and then by name. None of them is loaded.
pub fn list() -> Vec<Entry> {
    PATHS.iter().filter_map(|path| head::entry(path)).collect()
}

/// The scenarios of the `incidents` category, by name.
pub(crate) fn incidents() -> &'static [Entry] {
    static ENTRIES: LazyLock<Vec<Entry>> = LazyLock::new(|| {
        let incidents = PATHS.iter().filter(|path| folder(path) == "incidents");
        incidents.filter_map(|path| head::entry(path)).collect()
    });
    &ENTRIES
}

/// The names of all scenarios, by category and then by name.
pub fn names() -> Vec<String> {
    PATHS.iter().map(|path| stem(path).to_owned()).collect()
}

/// The text of a scenario by its name.
pub fn find(name: &str) -> Result<&'static str, NoSuchScenario> {
    path_of(name)
        .and_then(|path| text_at(&path))
        .ok_or_else(|| {
            let names = names();
            let near = nearest(name, names.iter().map(String::as_str)).map(str::to_owned);
            NoSuchScenario {
                name: name.to_owned(),
                nearest: near,
            }
        })
}

/// A name that the library does not have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoSuchScenario {
    /// The requested name.
    pub name: String,
    /// The most similar existing name.
    pub(crate) nearest: Option<String>,
}

impl std::fmt::Display for NoSuchScenario {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let name = crate::text::strings::escaped(&self.name);
        write!(f, "unknown built-in scenario `{name}`")?;
        match &self.nearest {
            Some(near) => write!(f, "\ndid you mean `{near}`?"),
            None => write!(f, "\nrun `kdrill list` to see the built-in scenarios"),
        }
    }
}

impl std::error::Error for NoSuchScenario {}

/// The path inside the library of a scenario's name.
pub(crate) fn path_of(name: &str) -> Option<String> {
    PATHS.iter().find(|path| stem(path) == name).cloned()
}

/// The text at a path inside the library: a scenario or a sample.
pub(crate) fn text_at(path: &str) -> Option<&'static str> {
    FOLDER
        .get_file(path)
        .and_then(include_dir::File::contents_utf8)
}

/// The paths of all scenario files, by category and then by name.
static PATHS: LazyLock<Vec<String>> = LazyLock::new(|| {
    let mut found = Vec::new();
    let mut folders = vec![&FOLDER];
    while let Some(folder) = folders.pop() {
        folders.extend(folder.dirs());
        found.extend(folder.files().filter_map(|file| {
            let path = file.path();
            let is_scenario = path
                .extension()
                .is_some_and(|extension| extension == "toml");
            is_scenario.then(|| path.to_string_lossy().replace('\\', "/"))
        }));
    }
    found.stable_sort_by(|one, other| (folder(one), stem(one)).cmp(&(folder(other), stem(other))));
    found
});

pub(super) fn folder(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(folder, _)| folder)
}

fn stem(path: &str) -> &str {
    let file = path.rsplit_once('/').map_or(path, |(_, file)| file);
    file.strip_suffix(".toml").unwrap_or(file)
}
