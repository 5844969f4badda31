//! Searches the scenario library by words, symptom or error message, for `kdrill list TERM` and
//! the picker.

use super::{Entry, Level, PATH, head};
use crate::compact::Sort;
use crate::explain::{self, Diagnosis};

/// The shortest part of a class or code name that is looked up.
const NAME_PART_MIN: usize = 6;

#[derive(Clone, Copy)]
pub(crate) struct Match<'a> {
    pub(crate) entry: &'a Entry,
    /// The arguments of `kdrill` that show a cause of the error or symptom in the term.
    pub(crate) run: Option<&'static str>,
    pub(crate) reason: Reason,
}

/// Why a scenario is listed, the best reason first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Reason {
    /// It shows a cause of the error in the term.
    Error,
    /// Its name, title or question has the words.
    Title,
    /// Its description and captions have them.
    Text,
    /// The words suggest its symptom.
    Symptom,
}

pub(crate) struct Results<'a> {
    pub(crate) matches: Vec<Match<'a>>,
    /// The errors and the symptom in the term.
    pub(crate) diagnoses: Vec<Diagnosis>,
    /// Whether the first diagnosis is of a symptom.
    pub(crate) is_symptom: bool,
}

/// A search term, with the errors and the symptom that were recognized in it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Query {
    term: String,
    runs: Vec<&'static str>,
    symptom: Option<&'static str>,
}

pub(crate) fn search<'a>(entries: &'a [Entry], term: &str) -> Results<'a> {
    let (query, diagnoses) = Query::diagnosed(entries, term);
    Results {
        matches: query.matches(entries),
        diagnoses,
        is_symptom: query.symptom.is_some(),
    }
}

impl Query {
    /// A term in which no error or symptom is looked for.
    pub(crate) fn of_words(term: &str) -> Self {
        Self {
            term: term.trim().to_owned(),
            ..Self::default()
        }
    }

    fn diagnosed(entries: &[Entry], term: &str) -> (Self, Vec<Diagnosis>) {
        let mut query = Self::of_words(term);
        let term = term.trim();
        if term.is_empty() {
            return (query, Vec::new());
        }
        let is_name = term.contains('-') && entries.iter().any(|it| it.name.starts_with(term));
        let found = explain::recognize(term, usize::from(!is_name));
        let diagnoses = Diagnosis::all(&found.detections, Some(&[]));
        query.runs = explain::runs(&diagnoses);
        query.symptom = found.symptom;
        (query, diagnoses)
    }

    /// The query for `term`, which is diagnosed only if it differs from this one's.
    pub(crate) fn updated(&self, entries: &[Entry], term: &str) -> Self {
        if self.term == term.trim() {
            return self.clone();
        }
        Self::diagnosed(entries, term).0
    }

    /// The scenarios by [`Reason`], and then by likelihood or in their given order. If there are
    /// none, the term can be part of an error's name.
    pub(crate) fn matches<'a>(&self, entries: &'a [Entry]) -> Vec<Match<'a>> {
        let term = &self.term;
        let symptom = self.symptom;
        let mut matches = of_runs(entries, &self.runs);
        for found in matches.iter_mut().filter(|_| symptom.is_some()) {
            found.reason = Reason::Symptom;
        }
        for entry in entries {
            let level = entry.level.map_or("", Level::word);
            let parts = [
                &entry.name,
                &entry.category,
                heading(entry),
                &entry.title,
                &entry.question,
                level,
            ];
            // A rehearsal's cause is secret, so it is found by its public text alone.
            let is_about = |id| {
                let own = explain::symptoms(&format!("{}\n{}", entry.title, entry.question));
                own.first().is_some_and(|it| it.id == id)
            };
            let is_incident = entry.category == "incidents";
            let title = parts.join(" ");
            let reason = if explain::has_words(&title, term) {
                Reason::Title
            } else if !is_incident && explain::has_words(&(title + head::text(&entry.name)), term) {
                Reason::Text
            } else if is_incident && symptom.is_some_and(is_about) {
                Reason::Symptom
            } else {
                continue;
            };
            add(
                &mut matches,
                Match {
                    entry,
                    run: None,
                    reason,
                },
            );
        }
        matches.stable_sort_by_key(|it| it.reason);
        if matches.is_empty()
            && term.matches(|it: char| it.is_ascii_alphabetic()).count() >= NAME_PART_MIN
        {
            matches = of_runs(entries, &explain::runs_by_name(term));
        }
        matches
    }
}

/// The heading that the picker lists an entry under.
pub(crate) fn heading(entry: &Entry) -> &str {
    if PATH.iter().any(|(name, _)| *name == entry.name) {
        "start here"
    } else if entry.category == "incidents" {
        "on-call rehearsals"
    } else {
        &entry.category
    }
}

fn of_runs<'a>(entries: &'a [Entry], runs: &[&'static str]) -> Vec<Match<'a>> {
    let mut matches = Vec::new();
    for &run in runs {
        let name = explain::scenario_of(run);
        let run = Some(run);
        if let Some(entry) = entries.iter().find(|it| it.name == name) {
            add(
                &mut matches,
                Match {
                    entry,
                    run,
                    reason: Reason::Error,
                },
            );
        }
    }
    matches
}

fn add<'a>(matches: &mut Vec<Match<'a>>, found: Match<'a>) {
    match matches
        .iter_mut()
        .find(|it| it.entry.name == found.entry.name)
    {
        Some(known) => known.reason = known.reason.min(found.reason),
        None => matches.push(found),
    }
}
