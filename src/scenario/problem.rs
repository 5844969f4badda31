//! Diagnostics from loading a scenario: errors and warnings with source spans and hints.
//!
//! Invariants: a title names the error and its subject, in lower case and without a full stop; each
//! hint is one line that suggests a fix; terminal control characters are always escaped.

use std::fmt;
use std::sync::Arc;

use crate::compact::Sort;
use crate::sim::ids::ProducerIndex;
use crate::text::strings::{append, escaped};

use super::render;
use super::sources::Sources;
use super::tree::Span;

pub use crate::os::Paint;

/// The maximum number of errors kept per scenario; further ones are only counted.
pub const PROBLEMS_MAX: usize = 100;
/// Validation may stop after this many further problems, because each suggestion costs time.
const OMITTED_MAX: usize = 2_000;

/// One error, or (in [`super::Scenario::notes`]) one warning.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    title: String,
    pub(crate) marks: Vec<Mark>,
    hints: Vec<String>,
    /// A key, name or path of `--set` does not exist, so the mistake is not in a quantity.
    pub(crate) is_about_path: bool,
    /// A warning that only says how a client's file was read, which runs do not repeat.
    pub(crate) is_routine: bool,
}

/// A labelled span to underline. A problem's first mark is its primary location.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Mark {
    pub(crate) span: Span,
    pub(crate) label: String,
}

impl Problem {
    pub(crate) fn new(title: impl AsRef<str>) -> Self {
        Self {
            title: escaped(title.as_ref()),
            marks: Vec::new(),
            hints: Vec::new(),
            is_about_path: false,
            is_routine: false,
        }
    }

    /// An unknown name: `what` follows "unknown " in the title.
    pub(crate) fn unknown(what: impl AsRef<str>) -> Self {
        Self::of_path(format!("unknown {}", what.as_ref()))
    }

    /// A key or a path of `--set` that does not exist.
    pub(crate) fn of_path(title: impl AsRef<str>) -> Self {
        Self {
            is_about_path: true,
            ..Self::new(title)
        }
    }

    pub(crate) fn routine(self) -> Self {
        Self {
            is_routine: true,
            ..self
        }
    }

    /// Underlines a span; the label may be empty.
    #[must_use]
    pub(crate) fn at(mut self, span: Span, label: impl AsRef<str>) -> Self {
        self.marks.push(Mark {
            span,
            label: escaped(label.as_ref()),
        });
        self
    }

    /// Adds a line that suggests a fix.
    #[must_use]
    pub(crate) fn hint(mut self, hint: impl AsRef<str>) -> Self {
        self.hints.push(escaped(hint.as_ref()));
        self
    }

    /// Adds a "did you mean …" hint if there is a similar name.
    #[must_use]
    pub(crate) fn maybe(self, nearest: Option<&str>) -> Self {
        match nearest {
            Some(word) => self.hint(format!("did you mean `{word}`?")),
            None => self,
        }
    }

    /// The one-line message.
    pub fn title(&self) -> &str {
        &self.title
    }

    /// Suggested fixes, one line each.
    pub fn hints(&self) -> &[String] {
        &self.hints
    }
}

/// The location of a problem, with lines and columns counted from 1.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Position {
    /// The file's path, or a label such as `--set`.
    pub path: String,
    /// Line.
    pub line: usize,
    /// Column, in characters.
    pub column: usize,
}

/// All errors of a scenario, in source order.
#[derive(Clone)]
pub struct Problems {
    list: Vec<Problem>,
    uncounted: usize,
    sources: Arc<Sources>,
}

impl Problems {
    /// The problems that are kept (see `PROBLEMS_MAX`).
    pub fn iter(&self) -> impl Iterator<Item = &Problem> {
        self.list.iter()
    }

    /// The number of errors, including those that are not kept. Never zero.
    pub fn count(&self) -> usize {
        self.list.len() + self.uncounted
    }

    /// Adds a hint to the last problem.
    #[must_use]
    pub(crate) fn hint(mut self, hint: &str) -> Self {
        let last = self.list.pop();
        self.list.extend(last.map(|problem| problem.hint(hint)));
        self
    }

    pub(crate) fn files(&self) -> Vec<std::path::PathBuf> {
        self.sources.files()
    }

    /// The fallback error for a load that failed without reporting any.
    pub(crate) fn unexplained(sources: &Arc<Sources>) -> Self {
        let problem = Problem::new("the scenario has no [scenario] table");
        Self {
            list: vec![problem],
            uncounted: 0,
            sources: Arc::clone(sources),
        }
    }

    /// The location of a problem; `None` if it has no span, as for a missing file.
    pub fn position(&self, problem: &Problem) -> Option<Position> {
        let mark = problem.marks.first()?;
        Some(self.sources.position(mark.span))
    }

    /// Renders all errors with carets for a terminal; ends with a line feed.
    pub fn render(&self, paint: Paint) -> String {
        let mut text = String::new();
        for problem in &self.list {
            text.push_str(&render::problem(problem, &self.sources, paint));
            text.push_str("\n\n");
        }
        if self.uncounted > 0 {
            let bound = if self.uncounted >= OMITTED_MAX {
                "at least "
            } else {
                ""
            };
            append(
                &mut text,
                format_args!("and {bound}{} more problems\n\n", self.uncounted),
            );
        }
        text.truncate(text.trim_end().len());
        text.push('\n');
        text
    }
}

impl fmt::Display for Problems {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.render(Paint::Plain).trim_end())
    }
}

impl fmt::Debug for Problems {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl std::error::Error for Problems {}

/// Collects errors and notes while a scenario loads.
#[derive(Debug, Default)]
pub(crate) struct Diagnostics {
    problems: Vec<Problem>,
    uncounted: usize,
    notes: Vec<Problem>,
    /// The first producer of the table that is being read.
    pub(crate) producer: Option<ProducerIndex>,
    /// For each note, the only such producer that it is about.
    pub(crate) note_producers: Vec<Option<ProducerIndex>>,
}

impl Diagnostics {
    pub(crate) fn problem(&mut self, problem: Problem) {
        if self.problems.len() < PROBLEMS_MAX {
            self.problems.push(problem);
        } else {
            self.uncounted += 1;
        }
    }

    pub(crate) fn note(&mut self, note: Problem) {
        // `extends` can read the same file twice, so drop duplicate notes.
        if let Some(index) = self.notes.iter().position(|it| *it == note) {
            self.note_producers[index].take_if(|it| Some(*it) != self.producer);
        } else if self.notes.len() < PROBLEMS_MAX {
            self.notes.push(note);
            self.note_producers.push(self.producer);
        }
    }

    /// Whether there are so many problems that looking for more is pointless.
    pub(crate) fn is_full(&self) -> bool {
        self.uncounted >= OMITTED_MAX
    }

    pub(crate) fn is_clean(&self) -> bool {
        self.problems.is_empty()
    }

    pub(crate) fn into_problems(self) -> Vec<Problem> {
        self.problems
    }

    /// The notes if there are no errors, else the errors in source order.
    pub(crate) fn finish(self, sources: &Arc<Sources>) -> Result<Vec<Problem>, Problems> {
        if self.problems.is_empty() {
            return Ok(self.notes);
        }
        let mut list = self.problems;
        list.stable_sort_by_key(|problem| problem.marks.first().map(|mark| mark.span));
        list.dedup();
        Err(Problems {
            list,
            uncounted: self.uncounted,
            sources: Arc::clone(sources),
        })
    }
}
