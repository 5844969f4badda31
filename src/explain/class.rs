//! Recognizes the class of an error or symptom by its keywords, if no phrase matches.

use std::cmp::Reverse;

use super::catalog::{self, Error, Rank};
use super::scan::{self, Detection};
use super::search;
use crate::text::pattern::pattern;

/// The entry with the most different keywords in `text`, if that is short and about Kafka. Of two
/// with as many, a wrapper loses, and then the later one.
pub(super) fn detection(text: &str) -> Option<Detection> {
    let is_about_kafka = scan::is_kafka_line(text) || search::is_about_kafka(text, &[]);
    (is_about_kafka && scan::is_excerpt(text)).then_some(())?;
    // Routine log lines and settings describe no problem.
    let said = pattern!(r".*\b(?:INFO|DEBUG|TRACE)\b.*|\S+=\S+").replace_all(text, "");
    let is_foreign = search::names_other_system(text);
    let errors = catalog::errors().iter().filter(|_| !is_foreign);
    let prose = search::prose(text);
    let symptoms = catalog::symptoms().iter();
    let all = errors
        .map(|it| (it, it.keywords_in(&said)))
        .chain(symptoms.map(|it| (it, it.keywords_in(&prose))));
    let order = |it: &(&Error, Vec<_>)| (Reverse(it.1.len()), it.0.rank == Rank::Wrapper);
    let (entry, found) = all.filter(|it| !it.1.is_empty()).min_by_key(order)?;
    Some(Detection {
        is_by_class: true,
        assumes_kafka: !scan::names_kafka(text) || search::Pattern::Handler.is_in(text),
        ..Detection::of_symptom(entry, found.join(", "), text)
    })
}
