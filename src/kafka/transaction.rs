//! Basic types of Kafka transactions: producer id and epoch, protocol version, result and state.

use super::version::KafkaVersion;

/// A producer id with its epoch (`ProducerIdAndEpoch`).
pub(crate) type ProducerIdAndEpoch = (i64, i16);

/// No epoch (`RecordBatch.NO_PRODUCER_EPOCH`).
pub(crate) const NO_PRODUCER_EPOCH: i16 = -1;
/// No producer id (`RecordBatch.NO_PRODUCER_ID`).
pub(crate) const NO_PRODUCER_ID: i64 = -1;

/// How transactions run (`transaction.version`, KIP-890).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum TransactionVersion {
    /// The client adds partitions, and the epoch stays.
    One,
    /// Leaders add partitions, and every transaction ends with a higher epoch.
    Two,
}

impl TransactionVersion {
    /// The version that a Java client uses in a cluster of this one: clients before 4.0 use 1.
    #[must_use]
    pub(crate) fn of_client(self, client: KafkaVersion) -> Self {
        if client.at_least(4, 0) {
            self
        } else {
            Self::One
        }
    }
}

/// The transaction coordinators' state topic (`TRANSACTION_STATE_TOPIC_NAME`).
pub(crate) const TRANSACTION_STATE_TOPIC: &str = "__transaction_state";

/// How a transaction ends (`TransactionResult`, and the type of its control records).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum TransactionResult {
    /// Its records are hidden from `read_committed` consumers.
    Abort,
    /// Its records are visible to all consumers.
    Commit,
}

impl TransactionResult {
    /// The type of its control records.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Abort => "ABORT",
            Self::Commit => "COMMIT",
        }
    }
}

/// The state of a transactional id at its coordinator (`TransactionState`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, strum::IntoStaticStr)]
pub enum TransactionState {
    /// It has a producer id and no transaction.
    Empty,
    /// A transaction is open.
    Ongoing,
    /// The commit is decided, and markers are being written.
    PrepareCommit,
    /// The abort is decided, and markers are being written.
    PrepareAbort,
    /// Every partition has its COMMIT marker.
    CompleteCommit,
    /// Every partition has its ABORT marker.
    CompleteAbort,
}

impl TransactionState {
    /// The name, as Kafka's tools show it.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// The decision that is being carried out, if there is one.
    pub(crate) const fn prepared(self) -> Option<TransactionResult> {
        match self {
            Self::PrepareCommit => Some(TransactionResult::Commit),
            Self::PrepareAbort => Some(TransactionResult::Abort),
            _ => None,
        }
    }

    /// Whether nothing is open or being carried out.
    pub(crate) const fn is_settled(self) -> bool {
        matches!(
            self,
            Self::Empty | Self::CompleteCommit | Self::CompleteAbort
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_older_client_speaks_version_1_to_any_cluster() {
        let old = KafkaVersion::new(3, 9, 0);
        let new = KafkaVersion::new(4, 0, 0);
        let of = TransactionVersion::of_client;
        assert_eq!(of(TransactionVersion::Two, old), TransactionVersion::One);
        assert_eq!(of(TransactionVersion::Two, new), TransactionVersion::Two);
        assert_eq!(of(TransactionVersion::One, new), TransactionVersion::One);
    }
}
