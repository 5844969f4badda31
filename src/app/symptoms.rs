//! The texts that `kdrill explain` and `kdrill list` share about symptoms, and about input that
//! neither recognizes.

use std::path::Path;

use crate::explain::{self, Diagnosis, Symptom};
use crate::scenario::library;
use crate::text::strings::{append, escaped};
use crate::text::wrap::{labelled, wrapped};

const COLUMNS: usize = 80;
/// The most symptoms, causes or scenarios in a short list.
const LISTED_MAX: usize = 3;

/// An error or symptom with the titles of its first causes.
pub(super) fn summary(found: &Diagnosis) -> String {
    let how = if found.by_class {
        "only by class, from"
    } else {
        "matched"
    };
    let heading = format!("{} ({how} \"{}\")", found.title, escaped(&found.matched));
    let mut text = wrapped(&heading, COLUMNS).trim_end().to_owned() + "\n";
    for (number, cause) in (1..=LISTED_MAX).zip(&found.causes) {
        labelled(&mut text, &format!("   {number}."), 6..COLUMNS, cause.title);
    }
    text + "   `kdrill explain` with the same words gives all causes, checks and fixes.\n"
}

/// The symptoms that match besides the explained one.
pub(super) fn others(symptoms: &[Symptom]) -> String {
    commands(
        "The text also fits these symptoms; --all explains them:",
        symptoms,
    )
}

/// What to try after nothing was recognized. `possible` match a text that may not be about Kafka.
pub(super) fn suggestions(possible: &[Symptom]) -> String {
    if !possible.is_empty() {
        return commands("If this is about Kafka, it may be:", possible);
    }
    let advice = format!(
        "Give `kdrill explain` the whole stack trace with its `Caused by:` lines, the client's \
         log, or one of these symptoms: {}.",
        explain::symptom_ids().join(", ")
    );
    format!("\n{}\n", wrapped(&advice, COLUMNS).trim_end())
}

pub(super) fn not_recognized(arguments: &[String], possible: &[Symptom]) -> String {
    let mut text =
        "Not recognized: the input has no Kafka error or symptom that kdrill knows.\n".to_owned();
    if let [word] = arguments
        && !word.contains(char::is_whitespace)
        && word != "-"
        && !Path::new(word).exists()
    {
        text.push_str("No file has that name either.\n");
    }
    let entries = library::list();
    let term = arguments.join(" ");
    let matches = library::Query::of_words(&term).matches(&entries);
    if !matches.is_empty() && term.contains(char::is_alphabetic) {
        text.push_str("\nScenarios with these words:\n");
        for entry in matches.iter().take(LISTED_MAX).map(|it| it.entry) {
            let name = &entry.name;
            let title = &entry.title;
            append(&mut text, format_args!("  {title}\n    $ kdrill {name}\n"));
        }
    }
    text + &suggestions(possible)
}

fn commands(heading: &str, symptoms: &[Symptom]) -> String {
    let mut text = symptoms
        .first()
        .map_or_else(String::new, |_| format!("\n{heading}\n"));
    for symptom in symptoms.iter().take(LISTED_MAX) {
        let item = format!("{} (matched \"{}\")", symptom.title, symptom.matched);
        labelled(&mut text, "", 2..COLUMNS, &item);
        append(
            &mut text,
            format_args!("    $ kdrill explain {}\n", symptom.id),
        );
    }
    text
}
