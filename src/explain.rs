//! The core of `kdrill explain`: recognizes Kafka error messages and symptoms in any text, and
//! ranks their causes.
//!
//! All three are data, in the TOML files of this folder. A diagnosis quotes only the
//! matched phrase, numbers and a topic name, so it never contains payloads or credentials from a
//! log.

mod catalog;
mod class;
pub(crate) mod client;
mod diagnosis;
mod evidence;

mod phrases;
pub(crate) mod platform;
mod scan;
mod search;
mod values;

pub(crate) use diagnosis::{Basis, Diagnosis, Suspect, Verdict};
pub(crate) use evidence::{Revealed, Settings};
pub(crate) use platform::{ClientLibrary, unread_client};
use scan::{Detection, detections};
pub(crate) use search::{Symptom, has_words, symptoms};

/// The errors and symptoms in a text.
pub(crate) struct Recognized {
    /// What to diagnose, the most specific first.
    pub(crate) detections: Vec<Detection>,
    /// The id of the best symptom, if it is the first detection.
    pub(crate) symptom: Option<&'static str>,
    /// The remaining symptoms: weaker matches, or all if the text may not be about Kafka.
    pub(crate) others: Vec<Symptom>,
}

/// Finds the errors in `text`, or else up to `symptoms_max` of the symptoms that it describes.
pub(crate) fn recognize(text: &str, symptoms_max: usize) -> Recognized {
    let mut found = detections(text);
    let mut others = if found.is_empty() {
        symptoms(text)
    } else {
        Vec::new()
    };
    let is_kafka = !others.is_empty() && search::is_about_kafka(text, &others);
    let count = others.len().min(if is_kafka { symptoms_max } else { 0 });
    let symptom = others[..count].first().map(|it| it.id);
    found.extend(others.drain(..count).map(|it| it.detection(text)));
    if found.is_empty() && others.is_empty() && symptoms_max > 0 {
        found.extend(class::detection(text));
    }
    Recognized {
        detections: found,
        symptom,
        others,
    }
}

/// The title of the symptom with this id.
pub(crate) fn symptom_title(id: &str) -> Option<&'static str> {
    Some(&catalog::symptoms().iter().find(|it| it.id == id)?.title)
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
    detections(text).into_iter().next().map(|it| it.matched)
}

/// The scenario name in an argument string from [`runs`].
pub(crate) fn scenario_of(run: &str) -> &str {
    run.split(' ').next().unwrap_or(run)
}
