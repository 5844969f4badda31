//! The core of `kdrill explain`: recognizes Kafka error messages and symptoms in any text, and
//! ranks their causes.
//!
//! All three are data, in the TOML files of this folder. A diagnosis quotes only the
//! matched phrase, numbers and a topic name, so it never contains payloads or credentials from a
//! log.

mod catalog;
mod class;
mod diagnosis;
mod evidence;
mod passage;
mod phrases;
mod platform;
mod scan;
mod search;

use catalog::Rank;
pub(crate) use diagnosis::{Diagnosis, Revealed, Suspect, Verdict};
pub(crate) use evidence::Settings;
pub(crate) use platform::{spell_for_client, spell_setting, unread_client};
use scan::{Finding, findings};
pub(crate) use search::{Symptom, has_words, symptoms};

/// The errors and symptoms in a text.
pub(crate) struct Recognized {
    /// What to diagnose, the most specific first.
    pub(crate) findings: Vec<Finding>,
    /// The id of the best symptom, if it is the first finding.
    pub(crate) symptom: Option<&'static str>,
    /// The remaining symptoms: weaker matches, or all if the text may not be about Kafka.
    pub(crate) others: Vec<Symptom>,
}

/// Finds the errors in `text`, and up to `symptoms_max` of the symptoms that it describes.
pub(crate) fn recognize(text: &str, symptoms_max: usize) -> Recognized {
    let mut found = findings(text);
    let has_failure = found.iter().any(|it| it.error.rank < Rank::Wrapper);
    let mut prose = text;
    if let Some(first) = found.iter().map(|it| it.line).min() {
        // An error's own wording is no symptom, so only a report's opening is searched.
        let opening = text.lines().next().unwrap_or_default();
        let sentence = opening.split(". ").next().unwrap_or_default();
        let is_prose = first > 1 || findings(sentence).is_empty();
        prose = if is_prose { sentence } else { "" };
    }
    let mut others = symptoms(prose);
    others.retain(|it| !has_failure || it.entry.rank != Rank::Wrapper);
    let is_sure =
        !others.is_empty() && (!found.is_empty() || search::is_about_kafka(prose, &others));
    let count = others.len().min(if is_sure { symptoms_max } else { 0 });
    // A symptom says more than a notice, and less than any other error.
    let at = found.partition_point(|it| it.error.rank < Rank::Notice);
    let symptom = others[..count].first().filter(|_| at == 0).map(|it| it.id);
    found.splice(at..at, others.drain(..count).map(|it| it.finding(text)));
    if found.is_empty() && others.is_empty() && symptoms_max > 0 {
        found.extend(class::finding(text));
    }
    Recognized {
        findings: found,
        symptom,
        others,
    }
}

/// The ids of all symptoms.
pub(crate) fn symptom_ids() -> Vec<&'static str> {
    catalog::symptoms().iter().map(|it| &*it.id).collect()
}

/// The `kdrill` arguments of the scenarios that show these causes, most likely first.
pub(crate) fn runs(diagnoses: &[Diagnosis]) -> Vec<&'static str> {
    let causes = diagnoses.iter().flat_map(|it| &it.causes);
    causes.filter_map(|it| it.run.or(it.related)).collect()
}

/// Like [`runs`], for the errors whose exception class or code name contains `part`.
pub(crate) fn runs_by_name(part: &str) -> Vec<&'static str> {
    let causes = phrases::named(part).flat_map(|it| &it.causes);
    causes.filter_map(|it| it.run.as_deref()).collect()
}

/// The `--set` values in an argument string from [`runs`].
pub(crate) fn overrides_of(run: &str) -> Vec<String> {
    let words = shell_words::split(run).unwrap_or_default();
    words.into_iter().skip(2).step_by(2).collect()
}

/// The phrase that identifies the root error in `text`.
pub(crate) fn gist(text: &str) -> Option<String> {
    findings(text).into_iter().next().map(|it| it.matched)
}

/// The scenario name in an argument string from [`runs`].
pub(crate) fn scenario_of(run: &str) -> &str {
    run.split(' ').next().unwrap_or(run)
}
