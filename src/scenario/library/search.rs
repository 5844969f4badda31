//! Searches the scenario library by words or by error message, for `kdrill list TERM` and the
//! picker.

use super::{Entry, Level, PATH};
use crate::explain;

/// The shortest part of a class or code name that is looked up.
const NAME_PART_MIN: usize = 6;

#[derive(Clone, Copy)]
pub(crate) struct Match<'a> {
    pub(crate) entry: &'a Entry,
    /// The arguments of `kdrill` that show the error, if the term is an error.
    pub(crate) run: Option<&'static str>,
}

/// The scenarios for the error in `term`, most likely first; then, in their given order,
/// those that contain all its words. If there are none, `term` can be part of an error's name.
pub(crate) fn search<'a>(entries: &'a [Entry], term: &str) -> Vec<Match<'a>> {
    let term = term.trim();
    let mut matches = match term {
        "" => Vec::new(),
        _ => of_runs(entries, &explain::runs(term)),
    };
    let words = term.to_lowercase();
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
        let text = parts.join(" ").to_lowercase();
        if words.split_whitespace().all(|word| text.contains(word)) {
            add(&mut matches, Match { entry, run: None });
        }
    }
    if matches.is_empty()
        && term.matches(|it: char| it.is_ascii_alphabetic()).count() >= NAME_PART_MIN
    {
        return of_runs(entries, &explain::runs_by_name(term));
    }
    matches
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
        let (name, run) = (explain::scenario_of(run), Some(run));
        if let Some(entry) = entries.iter().find(|it| it.name == name) {
            add(&mut matches, Match { entry, run });
        }
    }
    matches
}

fn add<'a>(matches: &mut Vec<Match<'a>>, found: Match<'a>) {
    if matches.iter().all(|it| it.entry.name != found.entry.name) {
        matches.push(found);
    }
}
