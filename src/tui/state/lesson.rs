//! The state of a `kdrill learn` lesson: the course's challenges, and the learner's phase in the
//! current one.

mod progress;

use std::sync::Arc;

use crate::scenario::challenge::Challenge;
use crate::scenario::{self, Overrides, Paint, Scenario, Source, select};
use crate::session::challenge::{Assessment, Check};
use crate::tui::state::pace::Speed;

pub(crate) use progress::Progress;

/// One challenge of a course.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Entry {
    /// The file's stem, without its number.
    pub(crate) name: String,
    pub(crate) source: Source,
    pub(crate) is_solved: bool,
}

/// A course, and the learner's progress in its current challenge.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Lesson {
    pub(crate) entries: Vec<Entry>,
    pub(crate) progress: Progress,
    /// The speed that the user asked for.
    pub(crate) speed: Option<Speed>,
    /// An index into `entries`.
    pub(crate) current: usize,
    pub(crate) phase: Phase,
    /// What the briefing sheet shows.
    pub(crate) page: Page,
    /// The index of the learner's choice.
    pub(crate) prediction: usize,
    /// Whether each prediction choice held in the unchanged run, once it has been watched.
    pub(crate) choices: Vec<Check>,
    /// The last check.
    pub(crate) assessment: Assessment,
    /// A warning from saving the progress.
    pub(crate) warning: Option<String>,
    pub(crate) hints_shown: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Phase {
    Predicting,
    Watching,
    Solving,
    Solved,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Page {
    Question,
    Goals,
    Assessment,
    Explanation,
}

impl Entry {
    /// Loads the scenario and its challenge. The error is the text to show.
    pub(crate) fn open(&self, paint: Paint) -> Result<(Scenario, Arc<Challenge>), String> {
        let loaded = scenario::open(self.source.clone(), &Overrides::default());
        let loaded = loaded.map_err(|problems| problems.render(paint))?;
        let missing = || format!("error: {} has no [challenge]", select::shown(&self.source));
        let challenge = loaded.challenge.clone().ok_or_else(missing)?;
        Ok((loaded, challenge))
    }
}

impl Lesson {
    /// The start of the challenge at the index `current`.
    pub(crate) fn new(
        entries: Vec<Entry>,
        current: usize,
        progress: Progress,
        speed: Option<Speed>,
    ) -> Self {
        Self {
            entries,
            progress,
            speed,
            current,
            phase: Phase::Predicting,
            page: Page::Question,
            prediction: 0,
            choices: Vec::new(),
            assessment: Assessment::default(),
            warning: None,
            hints_shown: 0,
        }
    }

    pub(crate) fn entry(&self) -> &Entry {
        &self.entries[self.current]
    }

    /// The index of the next unsolved challenge, or else of the following one.
    pub(crate) fn next(&self) -> Option<usize> {
        let mut later = self.current + 1..self.entries.len();
        let mut others = later.clone().chain(0..self.current);
        let unsolved = others.find(|&it| !self.entries[it].is_solved);
        unsolved.or_else(|| later.next())
    }
}
