//! Behaviour of the Java client that differs between Kafka releases, other than defaults.
//!
//! Each predicate cites the change that introduced the behaviour. Back-ports count from the patch
//! release that has them.

use super::transaction_message::AwaitedOperation;
use super::version::KafkaVersion;

impl KafkaVersion {
    /// Whether a producer is idempotent when `enable.idempotence` is unset (KIP-679).
    ///
    /// A bug kept that default from taking effect in 3.0.0 and 3.1.0 (KAFKA-13598).
    pub(crate) fn is_idempotent_by_default(self) -> bool {
        self.at_least(3, 0) && self != Self::new(3, 0, 0) && self != Self::new(3, 1, 0)
    }

    /// Whether more than five in-flight requests are rejected even when idempotence is only the
    /// default (4.0). 3.x disabled idempotence instead.
    pub(crate) fn refuses_deep_pipelines(self) -> bool {
        self.at_least(4, 0)
    }

    /// Whether a batch that expires in flight keeps its memory until the response (KAFKA-19012).
    pub(crate) fn keeps_memory_of_expired_requests(self) -> bool {
        self.at_least(4, 2)
            || self.is_patched(4, 1, 2)
            || self.is_patched(4, 0, 2)
            || self.is_patched(3, 9, 2)
    }

    /// Whether a batch that was split before is halved when it is split again; older clients cut
    /// to `batch.size` each time and could loop (4.2).
    pub(crate) fn halves_split_batches(self) -> bool {
        self.at_least(4, 2)
    }

    /// Whether a retry skips its backoff once a newer leader is known, and Produce responses name
    /// that leader (KIP-951).
    #[inline]
    pub(crate) fn skips_backoff_for_new_leaders(self) -> bool {
        self.at_least(3, 7)
    }

    /// Whether a class in `partitioner.class` is asked once more when its record needs a new batch
    /// (KIP-480; gone with `Partitioner.onNewBatch` in 4.0).
    pub(crate) fn asks_partitioners_again(self) -> bool {
        self.at_least(2, 4) && !self.at_least(4, 0)
    }

    /// Whether `RoundRobinPartitioner` skips a partition for every new batch (KAFKA-9965, gone
    /// with KAFKA-17632).
    pub(crate) fn round_robin_skips(self) -> bool {
        self.asks_partitioners_again() && !self.is_patched(3, 9, 2)
    }

    /// Whether retriable errors of a transaction reach the application as
    /// `TransactionAbortableException` (KIP-1050).
    pub(crate) fn wraps_retriable_as_abortable(self) -> bool {
        self.at_least(4, 1)
    }

    /// Whether `flush()` also waits for the parts of a batch that is split meanwhile (4.2).
    pub(crate) fn flush_awaits_split_batches(self) -> bool {
        self.at_least(4, 2)
    }

    /// Whether a wait for memory ends in `BufferExhaustedException` (2.6). Older clients throw a
    /// plain `TimeoutException`.
    pub(crate) fn throws_buffer_exhausted(self) -> bool {
        self.at_least(2, 6)
    }

    /// Whether the message of a failed wait for memory gives the pool's sizes (3.1).
    pub(crate) fn reports_pool_sizes(self) -> bool {
        self.at_least(3, 1)
    }

    /// Whether a denied `InitProducerId` can be repeated; before 3.6 it is fatal.
    pub(crate) fn survives_denied_producer_id(self) -> bool {
        self.at_least(3, 6)
    }

    /// Whether `INVALID_PRODUCER_ID_MAPPING` is always fatal (4.0).
    pub(crate) fn treats_pid_mapping_as_fatal(self) -> bool {
        self.at_least(4, 0)
    }

    /// Whether `send()` checks the error state after the append, and also for a producer that is
    /// only idempotent (3.1.1). Older clients check transactional producers, before the append.
    pub(crate) fn checks_state_after_append(self) -> bool {
        self >= Self::new(3, 1, 1)
    }

    /// Whether a timed-out `initTransactions()`, commit or abort must be repeated before any other
    /// call (3.1.1). Older clients check only the state, and throw a plain `KafkaException`.
    pub(crate) fn requires_repeated_calls(self) -> bool {
        self >= Self::new(3, 1, 1)
    }

    /// Whether `max.block.ms` limits the wait for this operation.
    pub(crate) fn limits_wait_for(self, operation: AwaitedOperation) -> bool {
        use AwaitedOperation as O;
        match operation {
            O::InitProducerId => true,
            O::Commit | O::Abort => self.at_least(2, 3),
            O::AddOffsetsToTxn | O::TxnOffsetCommit => self.at_least(2, 7),
        }
    }

    /// Whether `send()` waits for a partition that its topic lacks (2.1.1). Older clients throw
    /// after one metadata update.
    pub(crate) fn waits_for_missing_partitions(self) -> bool {
        self >= Self::new(2, 1, 1)
    }

    /// Whether the timeout of that wait names the partition, and not only the topic (3.9.1).
    pub(crate) fn names_missing_partitions(self) -> bool {
        self >= Self::new(3, 9, 1)
    }

    /// Whether a producer raises its own epoch after a failure instead of stopping (KIP-360).
    pub(crate) fn bumps_epochs(self) -> bool {
        self.at_least(2, 5)
    }

    fn is_patched(self, major: u16, minor: u16, patch: u16) -> bool {
        self.major == major && self.minor == minor && self.patch >= patch
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn version(text: &str) -> KafkaVersion {
        text.parse().unwrap()
    }

    #[test]
    fn idempotence_is_on_by_default_since_3_0_except_in_3_0_0_and_3_1_0() {
        let idempotent = |text| version(text).is_idempotent_by_default();
        assert!(
            ["3.0.1", "3.1.1", "3.2.0", "4.3.0"]
                .into_iter()
                .all(idempotent)
        );
        assert!(!["2.8.2", "3.0.0", "3.1.0"].into_iter().any(idempotent));
    }

    #[test]
    fn memory_of_expired_requests_is_kept_since_4_2_and_in_three_patches() {
        let keeps = |text| version(text).keeps_memory_of_expired_requests();
        assert!(
            ["3.9.2", "4.0.2", "4.1.2", "4.2.0", "4.4.0"]
                .into_iter()
                .all(keeps)
        );
        assert!(!["3.8.1", "3.9.1", "4.0.1", "4.1.1"].into_iter().any(keeps));
    }

    #[test]
    fn round_robin_skipped_partitions_from_2_4_to_3_9_1() {
        let skips = |text| version(text).round_robin_skips();
        assert!(["2.4.0", "3.9.1"].into_iter().all(skips));
        assert!(!["2.3.1", "3.9.2", "4.0.0"].into_iter().any(skips));
    }
}
