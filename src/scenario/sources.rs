//! Reads and holds the source files of one scenario, and resolves the references between them.
//!
//! A file refers to others by paths relative to itself, and a built-in scenario to its neighbours
//! in the library. Invariants: files come through the input reader, with its size limits; each is
//! read once; paths are escaped before display.

use std::fs::{self};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::snapshot::FileSnapshot;
use crate::compact::Sort;
use crate::os::input::{self, FileKind};
use crate::text::strings::{escaped, nearest};

use super::library;
use super::problem::{Position, Problem};
use super::tree::{SourceId, Span};

/// The size limit of a scenario file, in bytes.
pub(crate) const FILE_BYTES_MAX: u64 = FileKind::Scenario.bytes_max();
/// The size limit of all files of one scenario together, in bytes.
const TOTAL_BYTES_MAX: usize = 256 << 20;
/// The maximum number of files and `set` entries in one scenario.
const SOURCES_MAX: usize = 10_000;

/// Where a scenario comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// A file.
    Path(PathBuf),
    /// A scenario of the embedded library, by its name.
    Embedded(String),
    /// In-memory text, for instance from a recording. It may refer to the embedded library, and to
    /// files only by absolute path.
    Text {
        /// The name that messages show in place of a path.
        name: String,
        /// The TOML text.
        text: String,
    },
}

/// The location of a source, used to read it only once and to resolve its references.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Location {
    File(PathBuf),
    /// By its path inside the library.
    Library(String),
    /// In-memory text without a location.
    Given,
}

struct Text {
    path: String,
    /// The text that spans refer to.
    content: Arc<str>,

    /// The byte ranges of `content` that hold secrets, sorted and disjoint.
    secrets: Vec<Range<usize>>,
    location: Location,
    /// The same for all paths that lead to one file.
    canonical: Option<PathBuf>,
}

/// All texts read so far.
#[derive(Default)]
pub(crate) struct Sources {
    list: Vec<Text>,
    /// Every file that was opened, readable or not.
    files: Vec<PathBuf>,
    /// Where the relative paths of a text without a file start.
    folder: Option<PathBuf>,
    pub(super) snapshot: FileSnapshot,
}

impl Sources {
    pub(crate) fn in_folder(folder: &Path) -> Self {
        Self {
            folder: Some(folder.to_owned()),
            ..Self::default()
        }
    }

    /// Sources that take the files of `snapshot` from there, and only others from the disk.
    pub(super) fn of(snapshot: &FileSnapshot) -> Self {
        Self {
            snapshot: snapshot.clone(),
            ..Self::default()
        }
    }

    /// The id that the next text will get.
    pub(super) fn next_id(&self) -> SourceId {
        SourceId(self.list.len() as u16)
    }

    pub(crate) fn files(&self) -> Vec<PathBuf> {
        self.files.clone()
    }

    /// Fails if no further text may be added.
    pub(crate) fn check_capacity(&self) -> Result<(), Problem> {
        if self.list.len() < SOURCES_MAX {
            return Ok(());
        }
        Err(Problem::new(format!(
            "too many files and `set` entries in the scenario (limit: {SOURCES_MAX})"
        )))
    }

    /// The path as shown in messages.
    pub(crate) fn path(&self, source: SourceId) -> &str {
        self.list
            .get(usize::from(source.0))
            .map_or("", |text| &text.path)
    }

    pub(crate) fn text(&self, source: SourceId) -> &str {
        self.list
            .get(usize::from(source.0))
            .map_or("", |text| &text.content)
    }

    /// All texts, in the order in which they were opened.
    pub(crate) fn texts(&self) -> impl Iterator<Item = &str> {
        self.list.iter().map(|text| &*text.content)
    }

    pub(crate) fn location(&self, source: SourceId) -> Location {
        self.list
            .get(usize::from(source.0))
            .map_or(Location::Given, |text| text.location.clone())
    }

    /// What opens this text as a scenario.
    pub(super) fn source(&self, id: SourceId) -> Source {
        match self.location(id) {
            Location::File(path) => Source::Path(path),
            Location::Library(_) => Source::Embedded(super::name(self, id)),
            Location::Given => Source::Text {
                name: self.path(id).to_owned(),
                text: self.text(id).to_owned(),
            },
        }
    }

    /// The line and column of a span, counted from 1.
    pub(crate) fn position(&self, span: Span) -> Position {
        let before = &self.text(span.source)[..self.range(span).start];
        let line_start = before.rfind('\n').map_or(0, |at| at + 1);
        Position {
            path: self.path(span.source).to_owned(),
            line: before.matches('\n').count() + 1,
            column: before[line_start..].chars().count() + 1,
        }
    }

    /// The byte range of a span, clamped to its text and to character boundaries.
    pub(crate) fn range(&self, span: Span) -> Range<usize> {
        let text = self.text(span.source);
        let boundary = |at: u32| {
            let at = (at as usize).min(text.len());
            (0..=at)
                .rev()
                .find(|at| text.is_char_boundary(*at))
                .unwrap_or(0)
        };
        let start = boundary(span.start);
        start..boundary(span.end).max(start)
    }

    /// Adds an in-memory text.
    pub(crate) fn give(&mut self, path: &str, text: String) -> SourceId {
        self.add(Text {
            path: escaped(path),
            content: text.into(),
            secrets: Vec::new(),
            location: Location::Given,
            canonical: None,
        })
    }

    /// Opens the main scenario source.
    pub(crate) fn open(&mut self, source: Source) -> Result<SourceId, Problem> {
        match source {
            Source::Text { name, text } if text.len() as u64 > FILE_BYTES_MAX => {
                Err(too_large(&name, text.len() as u64))
            }
            Source::Text { name, text } => Ok(self.give(&name, text)),
            Source::Path(path) => self.read(Location::File(path), FileKind::Scenario),
            Source::Embedded(name) => match library::path_of(&name) {
                Some(path) => self.read(Location::Library(path), FileKind::Scenario),
                None => Err(unknown_name(&name)),
            },
        }
    }

    /// Reads a source that `from` refers to: a neighbouring file, or a built-in scenario by name.
    pub(crate) fn follow(
        &mut self,
        from: SourceId,
        reference: &str,
        kind: FileKind,
    ) -> Result<SourceId, Problem> {
        let from = match (self.location(from), &self.folder, self.files.first()) {
            // Generated text, as of `--on`, takes the folder of the file that it extends.
            (Location::Given, None, Some(extended)) => Location::File(extended.clone()),
            (location, ..) => location,
        };
        let location = match from {
            Location::File(path) => neighbour(&path, reference)
                .map(Location::File)
                .or_else(|| in_library("", reference))
                .unwrap_or_else(|| Location::File(start_of(&path).join(reference))),
            Location::Library(path) => in_library(library::folder(&path), reference)
                .ok_or_else(|| unknown_name(reference))?,
            // In-memory text has no folder, so it can name files only by absolute path.
            Location::Given if Path::new(reference).is_absolute() => {
                Location::File(PathBuf::from(reference))
            }
            Location::Given => match &self.folder {
                Some(folder) => Location::File(folder.join(reference)),
                None => in_library("", reference).ok_or_else(|| unknown_name(reference))?,
            },
        };
        self.read(location, kind)
    }

    pub(crate) fn read(&mut self, location: Location, kind: FileKind) -> Result<SourceId, Problem> {
        let canonical = match &location {
            Location::File(path) => fs::canonicalize(path).ok(),
            Location::Library(_) | Location::Given => None,
        };
        let is_same = |text: &Text| {
            text.location == location || (canonical.is_some() && text.canonical == canonical)
        };
        if let Some(at) = self.list.iter().position(is_same) {
            return Ok(SourceId(at as u16));
        }
        self.check_capacity()?;
        let (path, text) = match &location {
            Location::File(path) => {
                self.files.push(path.clone());
                let text = self.snapshot.read(path, kind);
                (
                    path.display().to_string(),
                    text.map_err(|error| unreadable(path, kind, &error))?,
                )
            }
            Location::Library(path) => {
                let text = library::text_at(path).ok_or_else(|| unknown_name(path))?;
                (path.clone(), text.into())
            }
            Location::Given => return Err(Problem::new("this source is not a file")),
        };
        if self.texts().map(str::len).sum::<usize>() + text.len() > TOTAL_BYTES_MAX {
            return Err(Problem::new(format!(
                "the scenario's files exceed the total limit of {} MiB",
                TOTAL_BYTES_MAX >> 20
            )));
        }
        Ok(self.add(Text {
            path: escaped(&path),
            content: text,

            secrets: Vec::new(),
            location,
            canonical,
        }))
    }

    fn add(&mut self, text: Text) -> SourceId {
        self.list.push(text);
        SourceId((self.list.len() - 1) as u16)
    }

    /// Records the ranges of a source that hold secrets. The text and its spans do not change.
    pub(crate) fn hide(&mut self, source: SourceId, mut secrets: Vec<Range<usize>>) {
        let Some(text) = self.list.get_mut(usize::from(source.0)) else {
            return;
        };
        secrets.stable_sort_by_key(|secret| secret.start);
        text.secrets.clear();
        for secret in secrets {
            match text.secrets.last_mut() {
                Some(last) if secret.start < last.end => last.end = last.end.max(secret.end),
                _ => text.secrets.push(secret),
            }
        }
    }

    /// The sorted byte ranges of a source that hold secrets.
    pub(crate) fn secrets(&self, source: SourceId) -> &[Range<usize>] {
        self.list
            .get(usize::from(source.0))
            .map_or(&[], |text| &text.secrets)
    }
}

/// Where the relative paths of a scenario file start: for a pipe, the working directory.
fn start_of(file: &Path) -> &Path {
    let folder = file.parent().filter(|_| !input::is_inherited(file));
    folder.unwrap_or(Path::new(""))
}

/// The existing file that `reference` names in the scenario `file`, with or without `.toml`. If
/// `file` is a symbolic link, the folder of its target is searched second.
pub(super) fn neighbour(file: &Path, reference: &str) -> Option<PathBuf> {
    let beside = |file: &Path| {
        [reference.to_owned(), format!("{reference}.toml")]
            .into_iter()
            .map(|name| start_of(file).join(name))
            .find(|path| path.exists())
    };
    beside(file).or_else(|| beside(&fs::canonicalize(file).ok()?))
}

/// A reference inside the library: a path from `folder`, from its root, or a scenario's name.
fn in_library(folder: &str, reference: &str) -> Option<Location> {
    let from_folder = normalized(&format!("{folder}/{reference}"))?;
    let candidates = [
        from_folder.clone(),
        format!("{from_folder}.toml"),
        reference.to_owned(),
    ];
    let path = candidates
        .into_iter()
        .find(|path| library::text_at(path).is_some())
        .or_else(|| library::path_of(reference))?;
    Some(Location::Library(path))
}

/// A path of the library without `.` and `..`; `None` when it leaves the library.
fn normalized(path: &str) -> Option<String> {
    let mut parts: Vec<&str> = Vec::new();
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." => {
                parts.pop()?;
            }
            name => parts.push(name),
        }
    }
    Some(parts.join("/"))
}

fn unreadable(path: &Path, kind: FileKind, error: &std::io::Error) -> Problem {
    let shown = path.display().to_string();
    if kind != FileKind::Scenario || error.kind() != std::io::ErrorKind::NotFound {
        return Problem::new(format!("cannot read {shown}: {error}"));
    }
    let problem = Problem::new(format!("file not found: {shown}"));
    let stem = path
        .file_stem()
        .map(|stem| stem.to_string_lossy().into_owned());
    let names = library::names();
    match stem.and_then(|stem| {
        let known = names.iter().map(String::as_str);
        known
            .clone()
            .find(|name| *name == stem)
            .or_else(|| nearest(&stem, known))
            .map(str::to_owned)
    }) {
        Some(name) => problem.hint(format!("did you mean the built-in scenario `{name}`?")),
        None => problem.hint("run `kdrill list` to see the built-in scenarios"),
    }
}

fn unknown_name(name: &str) -> Problem {
    let names = library::names();
    let near = nearest(name, names.iter().map(String::as_str)).map(str::to_owned);
    Problem::unknown(format!("built-in scenario `{name}`"))
        .maybe(near.as_deref())
        .hint("run `kdrill list` to see the built-in scenarios")
}

fn too_large(path: &str, bytes: u64) -> Problem {
    Problem::new(format!("{path} is too large: {bytes} bytes")).hint(format!(
        "the limit is {} MiB per file",
        FILE_BYTES_MAX >> 20
    ))
}
