//! Records that a `replay` load has fetched from another topic.

use std::sync::Arc;

use crate::sim::tracking::records::NotedValue;

/// Fetching pauses while this many records wait in the application's inbox.
pub const INBOX_RECORDS_MAX: usize = 10_000;

/// A record that was read and is to be sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replayed {
    /// Its key.
    pub key: Option<Arc<[u8]>>,
    /// Its value.
    pub value: NotedValue,
}

/// How far a load has read.
#[derive(Clone, Debug, Default)]
pub struct ReplayPosition {
    /// By number of the partition: the next offset.
    pub offsets: Vec<u64>,
}
