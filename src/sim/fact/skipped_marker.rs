//! A transaction marker that its coordinator did not send.

use std::sync::Arc;

use crate::kafka::transaction::TransactionResult;
use crate::sim::ids::PartitionIndex;
use crate::sim::log::transactions::producer_states::Fate;
use crate::sim::time::SimTime;

/// A transaction marker that was not sent, because its partition had no leader.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct SkippedMarker {
    pub(crate) at: SimTime,
    pub(crate) transactional_id: Arc<str>,
    pub(crate) producer_id: i64,
    pub(crate) partition: PartitionIndex,
    pub(crate) result: TransactionResult,
}

impl SkippedMarker {
    /// Whether the state of the transaction's records in the log differs from the decision.
    pub(crate) fn is_harmful(&self, fate: Fate) -> bool {
        fate != match self.result {
            TransactionResult::Commit => Fate::Committed,
            TransactionResult::Abort => Fate::Aborted,
        }
    }
}
