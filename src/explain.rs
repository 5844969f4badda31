//! Recognizes Kafka's error messages in any text, and ranks their causes.
//!
//! What is known about each error is data, in the TOML files of this folder. A diagnosis quotes only the words that
//! matched, numbers and a topic name, so payloads and credentials in a log never reach it.

mod catalog;
mod diagnosis;
mod phrases;
mod scan;

pub(crate) use diagnosis::{Diagnosis, Revealed, Settings, Suspect, Verdict};
pub(crate) use scan::findings;

/// The `kdrill` arguments of the scenarios for the errors in a text, most likely first.
pub(crate) fn runs(text: &str) -> Vec<&'static str> {
    let diagnoses = Diagnosis::all(&findings(text), &[]);
    let causes = diagnoses.iter().flat_map(|it| &it.causes);
    causes.filter_map(|it| it.run.or(it.related)).collect()
}

/// The same for the errors with a class or code name that contains `part`.
pub(crate) fn runs_by_name(part: &str) -> Vec<&'static str> {
    let causes = phrases::named(part).flat_map(|it| &it.causes);
    causes.filter_map(|it| it.run.as_deref()).collect()
}

/// The `--set` values in such arguments.
pub(crate) fn overrides_of(run: &str) -> Vec<String> {
    let words = shell_words::split(run).unwrap_or_default();
    words.into_iter().skip(2).step_by(2).collect()
}

/// The words that identify the root error in a text.
pub(crate) fn gist(text: &str) -> Option<String> {
    findings(text).into_iter().next().map(|it| it.matched)
}

/// The scenario's name in such arguments.
pub(crate) fn scenario_of(run: &str) -> &str {
    run.split(' ').next().unwrap_or(run)
}
