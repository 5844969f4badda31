//! What the picker offers beside the library, and the user's progress in all of it.

use crate::scenario::library::Entry;

/// A subcommand that the picker's caller starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Activity {
    Course,
    Rehearsal,
}

impl Activity {
    pub(super) const ALL: [Self; 2] = [Self::Course, Self::Rehearsal];

    /// The name of the subcommand.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Course => "learn",
            Self::Rehearsal => "rehearse",
        }
    }

    pub(super) const fn title(self) -> &'static str {
        match self {
            Self::Course => "The course",
            Self::Rehearsal => "A random rehearsal",
        }
    }

    pub(super) const fn question(self) -> &'static str {
        match self {
            Self::Course => "Can you predict what a run will do, and then fix it?",
            Self::Rehearsal => "You are on call, and an alert fires. Can you find the cause?",
        }
    }

    pub(super) const fn description(self) -> &'static str {
        match self {
            Self::Course => {
                "In each exercise you choose a prediction, watch the run, and change settings \
                 until its goals hold."
            }
            Self::Rehearsal => {
                "You have metrics, logs and Kafka's tools, and are not told which incident it is. \
                 A debrief reveals the cause and scores your response."
            }
        }
    }

    /// Whether all words of a search occur in its name or texts.
    pub(super) fn matches(self, search: &str) -> bool {
        let text = [self.name(), self.title(), self.question()].join(" ");
        crate::explain::has_words(&text, search)
    }
}

/// What the user has completed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Completed {
    /// The names of the lessons that were finished, and of the incidents that were won.
    pub(crate) scenarios: Vec<String>,
    pub(crate) challenges: Tally,
    /// The number, from 1, and the title of the first unsolved challenge.
    pub(crate) next_challenge: Option<(usize, String)>,
}

/// How many of a kind are completed.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Tally {
    pub(crate) done: usize,
    pub(crate) all: usize,
}

impl Completed {
    pub(super) fn has(&self, name: &str) -> bool {
        self.scenarios.iter().any(|done| done == name)
    }

    /// The tallies of the lessons and of the incidents among `entries`.
    pub(super) fn tallies(&self, entries: &[Entry]) -> [Tally; 2] {
        let mut tallies = [Tally::default(); 2];
        for entry in entries {
            let tally = &mut tallies[usize::from(entry.category == "incidents")];
            tally.all += 1;
            tally.done += usize::from(self.has(&entry.name));
        }
        tallies
    }
}

impl std::fmt::Display for Tally {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}", self.done, self.all)
    }
}
