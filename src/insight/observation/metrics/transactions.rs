//! Statistics per transactional ID, from the state changes that coordinators have replicated.

use std::sync::Arc;

use crate::compact::SortedMap;
use crate::kafka::transaction::{ProducerIdAndEpoch, TransactionState};
use crate::sim::fact::{Fact, Stamped};
use crate::sim::time::{SimSpan, SimTime};

#[derive(Clone, Debug, Default)]
pub(crate) struct Transactions {
    by_id: SortedMap<Arc<str>, TransactionStats>,
    /// The statistics of any ID that is not initialized yet.
    unused: TransactionStats,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct TransactionStats {
    pub(crate) commits: u64,
    pub(crate) aborts: u64,
    pub(crate) opened: Option<SimTime>,
    pub(super) last_duration: Option<SimSpan>,
    pub(crate) longest_duration: Option<SimSpan>,
    pub(super) partitions: usize,
    pub(super) producer: Option<ProducerIdAndEpoch>,
}

impl Transactions {
    pub(crate) fn observe(&mut self, stamped: &Stamped) {
        use TransactionState::{
            CompleteAbort, CompleteCommit, Empty, Ongoing, PrepareAbort, PrepareCommit,
        };
        let Fact::TransactionChanged {
            transactional_id,
            state,
            producer_id,
            epoch,
            partitions,
        } = &stamped.fact
        else {
            return;
        };
        let stats = self.by_id.entry(Arc::clone(transactional_id)).or_default();
        stats.producer = Some((*producer_id, *epoch));
        match state {
            Ongoing | PrepareCommit | PrepareAbort => {
                stats.opened.get_or_insert(stamped.at);
                stats.partitions = partitions.len();
            }
            Empty | CompleteCommit | CompleteAbort => {
                stats.partitions = 0;
                if let Some(opened) = stats.opened.take() {
                    stats.commits += u64::from(*state == CompleteCommit);
                    stats.aborts += u64::from(*state == CompleteAbort);
                    stats.last_duration = Some(stamped.at.since(opened));
                    stats.longest_duration = stats.longest_duration.max(stats.last_duration);
                }
            }
        }
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = (&Arc<str>, &TransactionStats)> {
        self.by_id.iter()
    }

    pub(super) fn of(&self, transactional_id: &str) -> &TransactionStats {
        self.by_id.get(transactional_id).unwrap_or(&self.unused)
    }
}
