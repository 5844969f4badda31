//! How a loaded scenario differs from its base, and from the lesson whose captions it has.
//!
//! A lesson is a file with a `[lesson]`. Its captions and expectations describe only the run of
//! that file. Those of any other file are the user's own, and apply to every run.

use std::ops::Range;

use super::Source;
use super::document::{Difference, DifferenceKind, Document};
use super::tree::{Node, SourceId};
use crate::sim::config::Config;
use crate::sim::time::SimTime;

/// What an `extends` chain was before its later files and overrides changed it.
#[derive(Default)]
pub(super) struct Ancestry {
    /// As of the last file that is a scenario in its own right.
    pub(super) base: Document,
    pub(super) lesson: Option<LessonFile>,
}

pub(super) struct LessonFile {
    pub(super) source: Source,
    pub(super) document: Document,
    /// The file, those that it extends, and their `set` entries.
    pub(super) texts: Range<SourceId>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Changes {
    /// The differences from the base scenario.
    pub(crate) from_base: Vec<Difference>,
    pub(crate) lesson: Option<LessonOrigin>,
}

/// The lesson that a scenario is or extends.
#[derive(Clone, Debug)]
pub(crate) struct LessonOrigin {
    pub(super) source: Source,
    /// From when the run differs from the lesson's; `None` if it does not.
    pub(crate) changed_from: Option<SimTime>,
    /// Whether the scenario's expectations are the lesson's.
    pub(crate) has_expectations: bool,
}

impl Ancestry {
    /// Whether the lesson wrote this text.
    pub(super) fn is_of_lesson(&self, text: SourceId) -> bool {
        self.lesson
            .as_ref()
            .is_some_and(|it| it.texts.contains(&text))
    }

    /// The changes that led to `document`, whose run has `config`.
    pub(super) fn changes(&self, document: &Document, config: &Config) -> Changes {
        let expectations = document
            .0
            .get("expect")
            .and_then(Node::as_array)
            .unwrap_or_default();
        let lesson = self.lesson.as_ref().map(|lesson| {
            let mut differences = document.differences(&lesson.document, config);
            differences.retain(|it| it.kind != DifferenceKind::Focus || config.focus.is_partial());
            LessonOrigin {
                source: lesson.source.clone(),
                changed_from: differences.iter().map(|it| it.from).min(),
                has_expectations: expectations
                    .iter()
                    .any(|it| self.is_of_lesson(it.span.source)),
            }
        });
        Changes {
            from_base: document.differences(&self.base, config),
            lesson,
        }
    }
}
