//! The state of a producer load that copies another topic (the scenario key `replay`): the records
//! that it has read and will send, and its read position. It is unrelated to replaying a run.

use std::sync::Arc;

use crate::sim::tracking::records::{Noted, NotedValue, RecordBook};

/// Fetching pauses while this many records wait in the application's inbox.
pub(crate) const INBOX_RECORDS_MAX: usize = 10_000;

/// A record that was read and is to be sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Replayed {
    /// Its key.
    pub key: Option<Arc<[u8]>>,
    /// Its value.
    pub value: NotedValue,
}

impl Replayed {
    /// The copy of a tracked record.
    pub fn of(book: &RecordBook, noted: Noted) -> Self {
        Self {
            key: noted.key.map(|key| Arc::clone(book.key(key))),
            value: match noted.value {
                // The call number refers to another producer's script.
                NotedValue::Scripted(bytes, _) => NotedValue::Payload(bytes),
                value => value,
            },
        }
    }
}

/// A `replay` load's read position.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReplayPosition {
    /// By number of the partition: the next offset.
    pub(crate) offsets: Vec<u64>,
}
