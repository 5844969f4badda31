//! Tracks which partitions are in a producer's current transaction, for both Java and librdkafka.

/// Whether a partition takes part in the transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Membership {
    /// Not in the transaction.
    Out,
    /// It has records, but no request to add it yet (librdkafka's `txn_pending_rktps`).
    New,
    /// `AddPartitionsToTxn` is queued or in flight (`txn_waitresp_rktps`).
    Requested,
    /// In the transaction (`RD_KAFKA_TOPPAR_F_IN_TXN`).
    In,
}

/// Membership by the client's partition index.
#[derive(Clone, Debug, Default)]
pub(super) struct Memberships(Vec<Membership>);

impl Memberships {
    #[inline]
    pub(super) fn of(&self, queue_index: u32) -> Membership {
        let known = self.0.get(queue_index as usize);
        known.copied().unwrap_or(Membership::Out)
    }

    pub(super) fn set(&mut self, queue_index: u32, membership: Membership) {
        let queue_index = queue_index as usize;
        if self.0.len() <= queue_index {
            self.0.resize(queue_index + 1, Membership::Out);
        }
        self.0[queue_index] = membership;
    }

    /// The indexes of all partitions in this state.
    pub(super) fn queues_with(&self, membership: Membership) -> Vec<u32> {
        let all = (0..).zip(&self.0);
        let own = all.filter(|(_, known)| **known == membership);
        own.map(|(queue_index, _)| queue_index).collect()
    }

    pub(super) fn replace(&mut self, from: Membership, to: Membership) {
        for known in self.0.iter_mut().filter(|known| **known == from) {
            *known = to;
        }
    }

    pub(super) fn clear(&mut self) {
        self.0.fill(Membership::Out);
    }
}
