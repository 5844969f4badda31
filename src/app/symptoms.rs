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
/// The symptoms that producers most often have.
const COMMON: &str = "missing-records nothing-arrives duplicates wrong-order split-key \
    uneven-partitions cannot-connect failed-sends blocked-send high-latency low-throughput \
    growing-memory";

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

/// What to try after nothing was recognized. `possible` match a text that may not be about Kafka.
pub(super) fn suggestions(possible: &[Symptom]) -> String {
    if !possible.is_empty() {
        let listed = possible
            .iter()
            .take(LISTED_MAX)
            .map(|it| candidate(it.id, it.title, &it.matched));
        return format!(
            "\nIf this is about Kafka, it may be:\n{}",
            listed.collect::<String>()
        );
    }
    let mut text =
        "\nGive `kdrill explain` the whole stack trace, the client's log, or a symptom:\n"
            .to_owned();
    for id in COMMON.split(' ') {
        labelled(
            &mut text,
            &format!("  {id}"),
            22..COLUMNS,
            explain::symptom_title(id).unwrap_or_default(),
        );
    }
    text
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

/// A problem that some words suggest, and the command that explains it.
pub(super) fn candidate(id: &str, title: &str, matched: &str) -> String {
    let mut text = String::new();
    labelled(
        &mut text,
        "",
        2..COLUMNS,
        &format!("{title} (matched \"{matched}\")"),
    );
    text.extend(explain::symptom_title(id).map(|_| format!("    $ kdrill explain {id}\n")));
    text
}
