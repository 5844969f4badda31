//! What a report says about its scenario's question and lesson.

use super::harms;
use super::replays::sentence_case;
use crate::session::Session;
use crate::text::strings::{append, escaped};

#[derive(Clone, Debug)]
pub(super) struct Lesson {
    pub(super) question: String,
    /// The closing caption of a lesson that ran as it is written.
    pub(super) conclusion: Option<String>,
    /// The sentence on that lesson's measure, escaped.
    pub(super) measured: Option<String>,
}

impl Lesson {
    pub(super) fn of(session: &Session) -> Self {
        Self {
            question: session.scenario().asks().to_owned(),
            conclusion: session
                .closing_caption()
                .filter(|_| session.follows_its_lesson())
                .map(str::to_owned),
            measured: measured(session),
        }
    }
}

/// A lesson's measure, and its values for the subjects that the lesson compares.
fn measured(session: &Session) -> Option<String> {
    let (own, compared) = session
        .insight()
        .gauges
        .split_at_checked(session.lesson().measures.len())?;
    let gauge = own.first().filter(|_| session.follows_its_lesson())?;
    let compared = compared.iter().filter(|it| it.value().is_some());
    let others: Vec<_> = compared
        .map(|it| format!("`{}` has {}", it.label(), it.shown()))
        .collect();

    let mut text = format!("{}: {}.", sentence_case(gauge.label()), gauge.shown());
    if !others.is_empty() {
        append(
            &mut text,
            format_args!(" By comparison, {}.", harms::joined(&others)),
        );
    }
    Some(escaped(&text))
}
