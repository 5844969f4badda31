//! The partition leader's check with the transaction coordinator before it appends a transaction's
//! first batch (KIP-890).
//!
//! Source: `ReplicaManager.maybeSendPartitionsToTransactionCoordinator` and
//! `AddPartitionsToTxnManager`. In transaction version 2 the leader adds its partition; in version
//! 1 it only verifies that the client did. The whole Produce request waits for the response.
//!
//! Simplification: requests for several transactions are not batched into one call.

use crate::kafka::error::ErrorCode;
use crate::kafka::transaction::TransactionVersion;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::transaction::client_errors;
use crate::sim::cluster::transaction::metadata::Participant;
use crate::sim::cluster::transaction::peers::{AddPartitionsRequest, PeerRequest};
use crate::sim::cluster::transaction::state_log::AddRequester;
use crate::sim::ids::BrokerIndex;
use crate::sim::log::transactions::producer_states::Need;
use crate::sim::protocol::PeerCallId;
use crate::sim::protocol::request::RequestId;
use crate::sim::protocol::transaction::{Owner, TxnAsk};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::{SimSpan, SimTime};

/// A client request that waits for verification by the coordinator.
#[derive(Clone, Debug)]
pub(crate) struct Verification {
    request: RequestId,
    at: BrokerIndex,
    since: SimTime,
    add: AddPartitionsRequest,
    /// The index and verification guard of each batch; empty for `TxnOffsetCommit`.
    parts: Vec<(u16, u64)>,
}

impl Cluster {
    /// Starts verification if a Produce request needs it, and returns whether the request must
    /// wait. Batches with an old epoch fail at once.
    pub(in crate::sim::cluster) fn must_verify(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        id: RequestId,
    ) -> bool {
        let request = ctx.requests.get_mut(id);
        let Some(TxnAsk::Produce(transactional_id, version)) =
            request.transaction.as_ref().map(|transact| &transact.ask)
        else {
            return false;
        };
        let transactional_id = transactional_id.clone();
        let version = *version;
        let is_enabled = self.brokers[at.index()]
            .settings
            .transactions
            .partition_verification
            || version == TransactionVersion::Two;
        let image = &self.brokers[at.index()].image;
        let mut parts = Vec::new();
        let mut participants = Vec::new();
        let mut producer = (-1, -1);
        for (part_index, part) in (0..).zip(&mut request.parts) {
            let partition = &mut self.partitions[part.partition.index()];
            let is_here = image.find(part.partition).is_some() && partition.is_led_by(at);
            if !is_here || !is_enabled || part.error.is_some() {
                continue;
            }
            match partition.begin_verification(part, version) {
                Need::Nothing => {}
                Need::Refusal => part.error = Some(ErrorCode::InvalidProducerEpoch),
                Need::Verification(guard) => {
                    producer = (part.producer_id, part.epoch);
                    parts.push((part_index, guard));
                    participants.push(Participant::Partition(part.partition));
                }
            }
        }
        if parts.is_empty() {
            return false;
        }
        let add = AddPartitionsRequest {
            request: id,
            transactional_id,
            producer,
            participants,
            version,
        };
        self.send_to_coordinator(ctx, at, add, parts);
        true
    }

    /// Parks a client request, and sends `AddPartitionsToTxn` to its coordinator.
    pub(super) fn send_to_coordinator(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        add: AddPartitionsRequest,
        parts: Vec<(u16, u64)>,
    ) {
        self.transactions.verifications.push(Verification {
            request: add.request,
            at,
            since: ctx.now,
            add: add.clone(),
            parts,
        });
        self.send_add_partitions(ctx, at, add);
    }

    fn send_add_partitions(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        add: AddPartitionsRequest,
    ) {
        if let Some(coordinator) = self.transaction_coordinator(at, &add.transactional_id) {
            self.send_to_peer(ctx, (at, coordinator), PeerRequest::Add(add));
        } else {
            let errors = vec![Some(ErrorCode::CoordinatorNotAvailable); add.participants.len()];
            self.on_add_response(ctx, at, &add, &errors);
        }
    }

    /// Handles a leader's `AddPartitionsToTxn` at the coordinator.
    pub(super) fn on_add(
        &mut self,
        ctx: &mut Context<'_>,
        (at, call): (BrokerIndex, PeerCallId),
        add: AddPartitionsRequest,
    ) {
        let owner = Owner {
            transactional_id: add.transactional_id,
            producer: add.producer,
        };
        if add.version == TransactionVersion::One {
            let participants = add.participants.iter();
            let errors = participants
                .map(|&participant| self.verify_participant(at, &owner, participant).err())
                .collect();
            return self.respond_to_peer(ctx, call, errors);
        }
        let requester = AddRequester::Peer(call);
        let version = add.version;
        let outcome =
            self.add_participants(ctx, (at, requester), &owner, (&add.participants, version));
        if let Some(outcome) = outcome {
            self.respond_to_add(ctx, call, outcome.err());
        }
    }

    /// Responds to a leader's `AddPartitionsToTxn`, with one result for all participants.
    pub(super) fn respond_to_add(
        &mut self,
        ctx: &mut Context<'_>,
        call: PeerCallId,
        error: Option<ErrorCode>,
    ) {
        let parts = self.transactions.peers.get(call);
        let parts = parts.map_or(0, |call| call.errors.len());
        self.respond_to_peer(ctx, call, vec![error; parts]);
    }

    /// Handles the coordinator's response at the leader.
    pub(super) fn on_add_response(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        add: &AddPartitionsRequest,
        errors: &[Option<ErrorCode>],
    ) {
        let verifications = &mut self.transactions.verifications;
        let known = verifications
            .iter()
            .position(|known| known.request == add.request && known.at == at);
        let Some(index) = known else { return };
        let settings = &self.brokers[at.index()].settings.transactions;
        let backoff = SimSpan::from_millis(settings.add_partitions_retry_backoff_ms.max(1));
        let timeout = SimSpan::from_millis(settings.add_partitions_retry_backoff_max_ms);
        let is_concurrent = errors.contains(&Some(ErrorCode::ConcurrentTransactions));
        let again_at = ctx.now + backoff;
        let is_patient = again_at.since(verifications[index].since) <= timeout;
        if is_concurrent && is_patient && add.version == TransactionVersion::Two {
            let event = Event::VerifyAgain(add.request);
            return ctx.queue.push(again_at, Rank::broker(at), event);
        }
        let verification = verifications.remove(index);
        if verification.parts.is_empty() {
            let error = errors.first().copied().flatten();
            let error = error.map(client_errors::for_offsets);
            return self.offsets_verified(ctx, (at, add.request), error);
        }
        self.produce_verified(ctx, at, &verification, errors);
    }

    fn produce_verified(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        verification: &Verification,
        errors: &[Option<ErrorCode>],
    ) {
        let id = verification.request;
        let version = verification.add.version;
        for (&(part_index, guard), result) in verification.parts.iter().zip(errors) {
            let error = result.map(|error| client_errors::downgraded(ctx, id, error));
            let part = &mut ctx.requests.get_mut(id).parts[part_index as usize];
            if let Some(error) = error {
                part.error = Some(client_errors::for_produce(error, version));
            } else {
                let partition = &mut self.partitions[part.partition.index()];
                partition.end_verification(part.producer_id, guard);
            }
        }
        self.append_parts(ctx, at, id);
    }

    /// Retries a verification that failed with `CONCURRENT_TRANSACTIONS`.
    pub(in crate::sim::cluster) fn on_verify_again(
        &mut self,
        ctx: &mut Context<'_>,
        id: RequestId,
    ) {
        let mut verifications = self.transactions.verifications.iter();
        let found = verifications
            .find(|known| known.request == id)
            .map(|known| (known.at, known.add.clone()));
        if let Some((at, add)) = found {
            self.send_add_partitions(ctx, at, add);
        }
    }

    /// Drops the requests that awaited verification at a dead broker.
    pub(super) fn drop_verifications(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        self.transactions.verifications.retain(|known| {
            if known.at == at {
                ctx.requests.release(known.request);
            }
            known.at != at
        });
    }
}
