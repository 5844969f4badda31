//! Broker handling of transactional producers' requests: `FindCoordinator`, `InitProducerId`,
//! `AddPartitionsToTxn`, `AddOffsetsToTxn` and `EndTxn`.
//!
//! Source: `KafkaApis`, `TransactionCoordinator`.

use std::sync::Arc;

use crate::kafka::error::ErrorCode;
use crate::kafka::transaction::{
    ProducerIdAndEpoch, TransactionResult, TransactionState, TransactionVersion,
};
use crate::sim::cluster::Cluster;
use crate::sim::cluster::transaction::metadata::{Decision, Participant, TransactionMetadata};
use crate::sim::cluster::transaction::state_log::{AddRequester, Continuation};
use crate::sim::cluster::transaction::{IdIndex, Loaded, client_errors};
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::protocol::request::RequestId;
use crate::sim::protocol::transaction::{CoordinatorKey, Owner, TxnAnswer, TxnAsk};
use crate::sim::runtime::context::Context;

/// Bytes of a response to a transactional request: an estimate.
const RESPONSE_BYTES: u32 = 50;

/// The result of looking up a transactional id at a broker.
enum IdLookup {
    /// The broker is not its coordinator, or there is none.
    Refused(ErrorCode),
    /// The id is loaded, and a transition is in flight.
    Busy(Box<TransactionMetadata>),
    /// The id is loaded and idle.
    Ready(IdIndex, Box<TransactionMetadata>),
    /// The coordinator has no state for the id.
    Unknown,
}

impl Cluster {
    /// Dispatches a transactional request other than Produce.
    pub(in crate::sim::cluster) fn on_transactional(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        id: RequestId,
    ) {
        let transaction = ctx.requests.get(id).transaction.as_ref();
        let Some(body) = transaction.map(|transact| transact.ask.clone()) else {
            return self.reply(ctx, (at, id), TxnAnswer::Done);
        };
        match body {
            TxnAsk::FindCoordinator(key) => self.find_coordinator(ctx, (at, id), &key),
            TxnAsk::InitProducerId {
                transactional_id,
                timeout_ms,
                current,
            } => self.init_producer_id(ctx, (at, id), &transactional_id, (timeout_ms, current)),
            TxnAsk::AddPartitions(owner, partitions) => {
                let partitions = partitions.into_iter().map(Participant::Partition);
                let partitions: Vec<_> = partitions.collect();
                self.add_by_client(ctx, (at, id), &owner, &partitions);
            }
            TxnAsk::AddOffsets(owner, group) => {
                self.add_by_client(ctx, (at, id), &owner, &[Participant::Offsets(group)]);
            }
            TxnAsk::CommitOffsets { .. } => self.commit_offsets(ctx, at, id),
            TxnAsk::EndTxn {
                owner,
                result,
                version,
            } => self.end_txn(ctx, (at, id), &owner, (result, version)),
            TxnAsk::Produce(..) => self.reply(ctx, (at, id), TxnAnswer::Done),
        }
    }

    /// Responds to a transactional request.
    pub(in crate::sim::cluster) fn reply(
        &mut self,
        ctx: &mut Context<'_>,
        (at, id): (BrokerIndex, RequestId),
        response: TxnAnswer,
    ) {
        if !ctx.requests.is_live(id) {
            return;
        }
        let response = match response {
            TxnAnswer::Error(error) => TxnAnswer::Error(client_errors::downgraded(ctx, id, error)),
            response => response,
        };
        if let Some(transact) = &mut ctx.requests.get_mut(id).transaction {
            transact.answer = response;
        }
        self.respond(ctx, at, id, RESPONSE_BYTES);
    }

    fn refuse_transaction(
        &mut self,
        ctx: &mut Context<'_>,
        request: (BrokerIndex, RequestId),
        error: ErrorCode,
    ) {
        self.reply(ctx, request, TxnAnswer::Error(error));
    }

    fn find_coordinator(
        &mut self,
        ctx: &mut Context<'_>,
        (at, id): (BrokerIndex, RequestId),
        key: &CoordinatorKey,
    ) {
        let coordinator = match key {
            CoordinatorKey::Group(group) => self.coordinator_of(ctx.config, *group),
            CoordinatorKey::Transaction(name) => self.transaction_coordinator(at, name),
        };
        let response = coordinator.map_or(
            TxnAnswer::Error(ErrorCode::CoordinatorNotAvailable),
            TxnAnswer::Coordinator,
        );
        self.reply(ctx, (at, id), response);
    }

    /// An id's coordinator according to a broker's metadata.
    pub(super) fn transaction_coordinator(
        &self,
        at: BrokerIndex,
        transactional_id: &str,
    ) -> Option<BrokerIndex> {
        let index = self.transactions.partition_of(transactional_id)?;
        let image = &self.brokers[at.index()].image;
        let leader = image.find(index)?.leader;
        leader.filter(|leader| image.unfenced[leader.index()])
    }

    fn known(&self, at: BrokerIndex, transactional_id: &str) -> IdLookup {
        let Some(index) = self.transactions.partition_of(transactional_id) else {
            return IdLookup::Refused(ErrorCode::CoordinatorNotAvailable);
        };
        if !self.partitions[index.index()].is_led_by(at) {
            return IdLookup::Refused(ErrorCode::NotCoordinator);
        }
        let id_index = self.transactions.index_of(transactional_id);
        let loaded = id_index.and_then(|id_index| {
            let loaded = self.transactions.id(id_index).loaded.as_ref()?;
            Some((id_index, loaded))
        });
        match loaded {
            None => IdLookup::Unknown,
            Some((_, loaded)) if loaded.pending.is_some() => {
                IdLookup::Busy(Box::new(loaded.metadata.clone()))
            }
            Some((id_index, loaded)) => {
                IdLookup::Ready(id_index, Box::new(loaded.metadata.clone()))
            }
        }
    }

    fn init_producer_id(
        &mut self,
        ctx: &mut Context<'_>,
        (at, id): (BrokerIndex, RequestId),
        transactional_id: &Arc<str>,
        (timeout_ms, current): (u64, Option<ProducerIdAndEpoch>),
    ) {
        let request = (at, id);
        let max_ms = self.brokers[at.index()]
            .settings
            .transactions
            .max_timeout_ms;
        if timeout_ms == 0 || timeout_ms > max_ms {
            let error = ErrorCode::InvalidTransactionTimeout;
            return self.refuse_transaction(ctx, request, error);
        }
        let (id_index, metadata) = match self.known(at, transactional_id) {
            IdLookup::Refused(error) => return self.refuse_transaction(ctx, request, error),
            IdLookup::Busy(_) => {
                let error = ErrorCode::ConcurrentTransactions;
                return self.refuse_transaction(ctx, request, error);
            }
            IdLookup::Ready(id_index, metadata) => (id_index, metadata),
            IdLookup::Unknown => {
                let Some(index) = self.transactions.partition_of(transactional_id) else {
                    return;
                };
                self.enter_id(ctx, (at, index), transactional_id, timeout_ms)
            }
        };
        let new_producer_id = || self.controller.next_producer_id(at);
        match metadata.init_producer_id(current, timeout_ms, ctx.now, new_producer_id) {
            Decision::Refuse(ErrorCode::ConcurrentTransactions)
                if metadata.state == TransactionState::Ongoing =>
            {
                self.fence_transaction(ctx, (at, id_index), Continuation::Fenced(Some(id)));
            }
            Decision::Refuse(error) => self.refuse_transaction(ctx, request, error),
            Decision::Respond => {
                self.reply(ctx, request, TxnAnswer::Producer(metadata.producer()));
            }
            Decision::Write(target) => {
                self.write_state(ctx, (at, id_index), target, Continuation::Initialised(id));
            }
        }
    }

    /// Creates the coordinator's state for a new id, with a new producer id.
    pub(super) fn enter_id(
        &mut self,
        ctx: &Context<'_>,
        (at, home): (BrokerIndex, PartitionIndex),
        transactional_id: &Arc<str>,
        timeout_ms: u64,
    ) -> (IdIndex, Box<TransactionMetadata>) {
        let id_index = self.transactions.enter(transactional_id, home);
        let producer_id = self.controller.next_producer_id(at);
        let metadata = TransactionMetadata::new(producer_id, timeout_ms, ctx.now);
        self.transactions.id_mut(id_index).loaded = Some(Loaded {
            metadata: metadata.clone(),
            pending: None,
        });
        (id_index, Box::new(metadata))
    }

    /// Aborts an open transaction and fences its owner, for a new producer or after a timeout.
    pub(super) fn fence_transaction(
        &mut self,
        ctx: &mut Context<'_>,
        (at, id_index): (BrokerIndex, IdIndex),
        continuation: Continuation,
    ) {
        let version = ctx.config.transactions.version;
        let loaded = self.transactions.id(id_index).loaded.as_ref();
        let target = loaded.and_then(|loaded| loaded.metadata.fence(version, ctx.now));
        if let Some(target) = target {
            self.write_state(ctx, (at, id_index), Box::new(target), continuation);
        }
    }

    fn add_by_client(
        &mut self,
        ctx: &mut Context<'_>,
        (at, id): (BrokerIndex, RequestId),
        owner: &Owner,
        participants: &[Participant],
    ) {
        let requester = AddRequester::Client(id);
        let outcome = self.add_participants(
            ctx,
            (at, requester),
            owner,
            (participants, TransactionVersion::One),
        );
        if let Some(outcome) = outcome {
            let response = outcome.map_or_else(TxnAnswer::Error, |()| TxnAnswer::Done);
            self.reply(ctx, (at, id), response);
        }
    }

    /// Adds participants to a transaction. Returns `None` if the result awaits a state write.
    pub(super) fn add_participants(
        &mut self,
        ctx: &mut Context<'_>,
        (at, requester): (BrokerIndex, AddRequester),
        owner: &Owner,
        (participants, version): (&[Participant], TransactionVersion),
    ) -> Option<Result<(), ErrorCode>> {
        let (id_index, metadata) = match self.known_owner(at, owner) {
            Ok(known) => known,
            Err(error) => return Some(Err(error)),
        };
        match metadata.add(owner.producer, participants, version, ctx.now) {
            Decision::Refuse(error) => Some(Err(error)),
            Decision::Respond => Some(Ok(())),
            Decision::Write(target) => {
                self.write_state(ctx, (at, id_index), target, Continuation::Added(requester));
                None
            }
        }
    }

    /// Checks that a participant is in the owner's transaction.
    pub(super) fn verify_participant(
        &self,
        at: BrokerIndex,
        owner: &Owner,
        participant: Participant,
    ) -> Result<(), ErrorCode> {
        let metadata = match self.known(at, &owner.transactional_id) {
            // A pending transition may add partitions, but those already added still count.
            IdLookup::Ready(_, metadata) | IdLookup::Busy(metadata) => metadata,
            IdLookup::Refused(error) => return Err(error),
            IdLookup::Unknown => return Err(ErrorCode::InvalidProducerIdMapping),
        };
        let error = metadata.verify(owner.producer, participant);
        error.map_or(Ok(()), Err)
    }

    fn known_owner(
        &self,
        at: BrokerIndex,
        owner: &Owner,
    ) -> Result<(IdIndex, Box<TransactionMetadata>), ErrorCode> {
        match self.known(at, &owner.transactional_id) {
            IdLookup::Refused(error) => Err(error),
            IdLookup::Unknown => Err(ErrorCode::InvalidProducerIdMapping),
            IdLookup::Busy(_) => Err(ErrorCode::ConcurrentTransactions),
            IdLookup::Ready(id_index, metadata) => Ok((id_index, metadata)),
        }
    }

    fn end_txn(
        &mut self,
        ctx: &mut Context<'_>,
        (at, id): (BrokerIndex, RequestId),
        owner: &Owner,
        how: (TransactionResult, TransactionVersion),
    ) {
        let (id_index, metadata) = match self.known_owner(at, owner) {
            Ok(known) => known,
            Err(error) => return self.refuse_transaction(ctx, (at, id), error),
        };
        let new_producer_id = || self.controller.next_producer_id(at);
        match metadata.end(
            owner.producer,
            how,
            (ctx.now, ctx.config.kafka),
            new_producer_id,
        ) {
            Decision::Refuse(error) => self.refuse_transaction(ctx, (at, id), error),
            Decision::Respond => {
                let response = TxnAnswer::Producer(metadata.producer());
                self.reply(ctx, (at, id), response);
            }
            Decision::Write(target) => {
                self.write_state(ctx, (at, id_index), target, Continuation::Ended(id));
            }
        }
    }
}
