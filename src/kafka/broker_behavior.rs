//! Behaviour of a `KRaft` broker that differs between Kafka releases, other than defaults.

use super::version::KafkaVersion;

impl KafkaVersion {
    /// Whether `min.insync.replicas` is capped at the replica count, and the high watermark stops
    /// while the ISR is smaller (KIP-966).
    pub(crate) fn has_strict_min_isr(self) -> bool {
        self.at_least(3, 7)
    }

    /// Whether `NOT_LEADER_OR_FOLLOWER` names the current leader (KIP-951).
    pub(crate) fn sends_leader_hints(self) -> bool {
        self.at_least(3, 7)
    }

    /// Whether a failed verification is `TRANSACTION_ABORTABLE` instead of `INVALID_TXN_STATE`.
    pub(crate) fn reports_transaction_abortable(self) -> bool {
        self.at_least(3, 8)
    }

    /// Whether a coordinator takes a partition without a leader for a deleted one, and skips its
    /// marker. `KRaftMetadataCache.getPartitionLeaderEndpoint` distinguishes the two up to 4.2.
    pub(crate) fn skips_markers_without_leader(self) -> bool {
        self.at_least(4, 3)
    }

    /// Whether the controller regularly looks for partitions that allow an unclean election.
    pub(crate) fn elects_uncleanly_on_a_timer(self) -> bool {
        self.at_least(3, 9)
    }

    /// Whether a reassignment waits for every target replica to be in sync, and not only for the
    /// added ones (`PartitionReassignmentReplicas.maybeCompleteReassignment`).
    pub(crate) fn reassignment_awaits_all_targets(self, is_shrinking: bool) -> bool {
        if self.at_least(4, 3) {
            is_shrinking
        } else {
            self.at_least(3, 8)
        }
    }
}
