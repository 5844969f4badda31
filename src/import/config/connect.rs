//! Configuration import for Kafka Connect: reads `errors.tolerance`, which decides whether a source
//! task skips a failed send or stops.
//!
//! Source: `WorkerSourceTask.producerSendFailed`, `ExactlyOnceWorkerSourceTask`.

use crate::import::document::Entry;
use crate::import::pattern;
use crate::sim::config::{ClientConfig, OnFailed};

use super::Imported;
use super::names::normalized;
use super::placeholders::Variables;

/// A connector's `errors.tolerance`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tolerance {
    None,
    All,
}

impl Tolerance {
    /// Tolerance covers the producer's errors from 3.2 (KIP-779), and never in a transaction.
    pub(crate) fn on_failed(self, client: &ClientConfig) -> OnFailed {
        let is_covered = client.transactional_id().is_none()
            && client.java().is_none_or(|it| it.version.at_least(3, 2));
        match self {
            Self::All if is_covered => OnFailed::Skip,
            _ => OnFailed::Exit,
        }
    }
}

impl Imported {
    /// Reads `errors.tolerance`, and removes it from the entries that are not the client's.
    pub(super) fn take_tolerance(&mut self, others: &mut Vec<&Entry>, variables: &Variables<'_>) {
        let key = pattern!(r"^(connect\.|config\.|spec\.config\.)?errors\.tolerance$");
        let entries = others.extract_if(.., |it| key.is_match(&normalized(&it.key)));
        let value = entries.last().and_then(|it| variables.resolve(&it.value));
        let (tolerance, note) = if value.is_some_and(|it| it.trim().eq_ignore_ascii_case("all")) {
            (
                Tolerance::All,
                "with errors.tolerance=all, a task skips failed records; before 3.2 or in \
                 transactions it still stops",
            )
        } else {
            (
                Tolerance::None,
                "a task stops at its first failed send, so loads default to on-failed = \"exit\"",
            )
        };
        self.tolerance = Some(tolerance);
        self.notes.push(note.to_owned());
    }
}
