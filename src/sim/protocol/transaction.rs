//! The requests and responses between transactional producers and brokers, such as
//! `InitProducerId`, `AddPartitionsToTxn` and `EndTxn`.

use std::sync::Arc;

use crate::kafka::error::ErrorCode;
use crate::kafka::transaction::{ProducerIdAndEpoch, TransactionResult, TransactionVersion};
use crate::kafka::wire::{end_txn_request_bytes, init_producer_id_request_bytes};
use crate::sim::ids::{BrokerIndex, GroupIndex, PartitionIndex, TopicPartition};

/// Bytes of a transactional request without the strings in it: an estimate.
const REQUEST_BYTES: u32 = 40;

/// The transactional part of a request. Except for Produce, that is the whole request.
#[derive(Clone, Debug)]
pub(crate) struct Transact {
    /// The request.
    pub(crate) ask: TxnAsk,
    /// The response.
    pub answer: TxnAnswer,
}

impl Transact {
    /// A request that has no response yet.
    pub(crate) fn asking(ask: TxnAsk) -> Self {
        let answer = TxnAnswer::Done;
        Self { ask, answer }
    }
}

/// A transactional producer's request.
#[derive(Clone, Debug)]
pub(crate) enum TxnAsk {
    /// A transactional Produce, with the transactional id and the transaction version.
    Produce(Arc<str>, TransactionVersion),
    /// `FindCoordinator`.
    FindCoordinator(CoordinatorKey),
    /// `InitProducerId`.
    InitProducerId {
        /// The transactional id to initialize.
        transactional_id: Arc<str>,
        /// `transaction.timeout.ms`.
        timeout_ms: u64,
        /// The client's current producer id and epoch, if it only wants an epoch bump.
        current: Option<ProducerIdAndEpoch>,
    },
    /// `AddPartitionsToTxn` of version 3 or before: the client adds them.
    AddPartitions(Owner, Vec<PartitionIndex>),
    /// `AddOffsetsToTxn`.
    AddOffsets(Owner, GroupIndex),
    /// `TxnOffsetCommit`.
    CommitOffsets {
        /// The transaction's owner.
        owner: Owner,
        /// The group whose offsets are committed.
        group: GroupIndex,
        /// The next offset to read of each partition.
        offsets: Vec<(TopicPartition, u64)>,
        /// Whether the coordinator of the group adds itself to the transaction.
        version: TransactionVersion,
    },
    /// `EndTxn`.
    EndTxn {
        /// The transaction's owner.
        owner: Owner,
        /// Commit or abort.
        result: TransactionResult,
        /// The transaction version under which it ran.
        version: TransactionVersion,
    },
}

impl TxnAsk {
    /// Bytes of its request, given those of the client id and of the transactional id.
    pub(crate) fn bytes(&self, client: u32, id: u32) -> u32 {
        match self {
            Self::InitProducerId { .. } => init_producer_id_request_bytes(client, Some(id)),
            Self::EndTxn { .. } => end_txn_request_bytes(client, id),
            _ => REQUEST_BYTES + client + id,
        }
    }
}

/// A producer's claim to a transactional id, as sent in its requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Owner {
    /// The transactional id.
    pub transactional_id: Arc<str>,
    /// Its producer id and epoch.
    pub producer: ProducerIdAndEpoch,
}

/// The key of a `FindCoordinator` request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum CoordinatorKey {
    /// A transactional id.
    Transaction(Arc<str>),
    /// A consumer group.
    Group(GroupIndex),
}

/// A broker's response to a transactional request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TxnAnswer {
    /// Success, or no response yet.
    Done,
    /// The request failed with this error.
    Error(ErrorCode),
    /// The coordinator that was found.
    Coordinator(BrokerIndex),
    /// The producer id and epoch to use from now on.
    Producer(ProducerIdAndEpoch),
}
