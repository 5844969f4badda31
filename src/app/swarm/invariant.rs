//! The invariants that `kdrill swarm` checks: guarantees of Kafka and of the simulator, with their
//! names in reports.

use std::fmt;

/// A guarantee of Kafka or of the simulator.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::VariantArray, strum::IntoStaticStr,
)]
#[strum(serialize_all = "kebab-case")]
#[cfg_attr(test, derive(strum::EnumIter))]
pub(crate) enum Invariant {
    /// Every record has at most one delivery result.
    Conservation,
    /// Callback errors match failed records, and sent plus refused records match the load.
    ToldOnce,
    /// Offsets are contiguous from the log start to the log end.
    OffsetsGapless,
    /// Within a leader epoch, the high watermark never decreases or exceeds the log end offset.
    HighWatermarkMonotone,
    /// With acks=all, `min.insync.replicas` of 2, clean elections and one failure at a time, no
    /// acknowledged record is lost unless its transaction was aborted.
    AcknowledgedStays,
    /// With idempotence, a record is written at most once per producer epoch.
    AtMostOnce,
    /// A record is duplicated only if its client retried.
    TwiceOnlyIfRetried,
    /// Every duplicate has a known cause.
    DuplicatesNamed,
    /// A producer's acknowledged records are stored in send order.
    OrderKept,
    /// All partitions of a transaction get the outcome that was decided, and no other.
    Atomicity,
    /// No record is committed twice.
    CommittedOnce,
    /// A `read_committed` consumer never reads an open or aborted transaction.
    OnlyCommittedRead,
    /// A producer id with an epoch belongs to one client.
    OneOwnerPerEpoch,
    /// Within a leader epoch, the last stable offset never decreases or exceeds the high watermark.
    LastStableOffsetMonotone,
    /// After recovery, no transaction is open.
    TransactionsEnd,
    /// After recovery, no record is pending.
    Drained,
    /// After recovery, every application finishes its load.
    ApplicationsDone,
    /// After recovery, every partition has a leader, a full ISR and no uncommitted records.
    ClusterHealed,
    /// After recovery, consumer groups have no lag.
    GroupsDone,
    /// A group that starts at the earliest offset consumes every record.
    EverythingRead,
    /// The ledger agrees with the logs and the delivery results.
    LedgerAgrees,
    /// The digest does not depend on how the run is sliced.
    SameDigest,
    /// Simulated time advances.
    TimePasses,
    /// The engine does not panic.
    NoPanic,
    /// The generated scenario is valid.
    Loads,
}

impl Invariant {
    /// Its name in reports.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// A violation of an invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Broken {
    /// The violated invariant.
    pub(crate) invariant: Invariant,
    /// A description of the violation.
    pub text: String,
}

impl fmt::Display for Broken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.invariant.name(), self.text)
    }
}

pub(super) fn violation(invariant: Invariant, text: String) -> Broken {
    Broken { invariant, text }
}
