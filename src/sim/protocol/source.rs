//! The messages between the consumer and the producer of a consume-transform-produce application (a
//! `source` load).
//!
//! They share one application thread. The consumer's `poll()` creates [`Work`], and is not called
//! again until the producer reports [`Signal::Done`].

use crate::sim::ids::{PartitionIndex, TopicPartition};
use crate::sim::protocol::consumer::Identity;
use crate::sim::time::SimSpan;

/// The delay of every handover. It bounds how far the producer runs ahead or behind.
pub(crate) const HANDOVER: SimSpan = SimSpan::from_micros(1);

/// The records of one `poll()`, and what to do after sending them.
#[derive(Clone, Debug)]
pub(crate) struct Work {
    /// The process that polled; a restarted producer ignores older work.
    pub process: u16,
    pub(crate) ranges: Vec<Polled>,
    /// The next offset of each partition, if the transaction ends with this work.
    pub(crate) offsets: Option<Vec<(TopicPartition, u64)>>,
    /// The member and generation under which the transaction's first record was read.
    pub(crate) identity: Identity,
}

/// Consecutive records of one partition.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Polled {
    pub partition: PartitionIndex,
    pub from: u64,
    pub to: u64,
    pub bytes: u64,
}

/// From the producer to the consumer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    /// The process with this number started.
    Started(u16),
    Paused,
    Resumed,
    /// A deploy asks the process to finish its work, commit it and leave its group.
    Stopping,
    /// The process ended, after sending this many records of its work.
    Exited(u32),
    /// The work is finished, and this many of its records were sent.
    Done(Completion, u32),
}

/// How work ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Completion {
    /// The records are in a transaction that stays open.
    Open,
    /// The output was flushed or committed.
    Delivered,
    /// A send failed or the transaction aborted: the records must be read again.
    Failed,
}
