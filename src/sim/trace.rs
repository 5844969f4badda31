//! The engine's trace events for following individual records: send attempts, retries, failures,
//! truncations and application resends.
//!
//! Traces only observe: they do not enter a run's digest or affect it. Send attempts are traced
//! only for topics whose records are tracked; the other steps are rare, and always traced.

use crate::kafka::error::ErrorCode;
use crate::sim::fact::exception::ErrorClass;
use crate::sim::ids::{BrokerIndex, PartitionIndex, ProducerIndex};
use crate::sim::time::SimTime;

/// One step of consecutive records, identified by producer, partition and ordinal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Trace {
    /// The time of the step.
    pub at: SimTime,
    /// The producer of the records.
    pub producer: ProducerIndex,
    /// Their partition.
    pub partition: PartitionIndex,
    /// Ordinal of the first record.
    pub first_ordinal: u64,
    /// The number of records.
    pub records: u32,
    /// The step.
    pub step: TraceStep,
}

/// One step in the life of consecutive records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TraceStep {
    /// Their client wrote them to a connection.
    Sent {
        /// The destination broker.
        broker: BrokerIndex,
        /// The number of attempts so far.
        attempt: u32,
    },
    /// Their client requeued them for a retry.
    Retried {
        /// The error that caused the retry.
        error: ErrorCode,
    },
    /// Their client failed them.
    Failed {
        /// The error that their callbacks received.
        error: ErrorClass,
    },
    /// Their process ended while its client held them.
    Abandoned,
    /// They were truncated from the partition's log.
    Truncated {
        /// The offset that the first of them had.
        from_offset: u64,
    },
    /// A leader recognised them as duplicates of records in its log.
    Recognised {
        /// The leader.
        broker: BrokerIndex,
        /// The offset of the first of them.
        base_offset: u64,
    },
    /// This record is the application's resend of one that failed.
    SentAgain {
        /// The partition of the failed record.
        partition: PartitionIndex,
        /// Its ordinal there.
        ordinal: u64,
    },
}
