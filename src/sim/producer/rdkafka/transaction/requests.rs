//! Sends librdkafka's transactional requests from its main thread: coordinator look-ups,
//! `InitProducerId`, partition registration, offset commits and `EndTxn`.
//!
//! Source: `rd_kafka_txn_coord_query`, `rd_kafka_txn_register_partitions`, `rd_kafka_coord_req`,
//! `rd_kafka_idemp_pid_fsm`.

use crate::kafka::rdkafka_error::RdkafkaError;
use crate::kafka::transaction::TransactionVersion;
use crate::sim::producer::connections::Slot;
use crate::sim::producer::memberships::Membership;
use crate::sim::producer::rdkafka::Rdkafka;
use crate::sim::producer::rdkafka::idempotence::{RETRY_INTERVAL, State as IdState};
use crate::sim::producer::rdkafka::transaction::{CallRequestKind, RequestStage};
use crate::sim::protocol::request::ApiKey;
use crate::sim::protocol::transaction::{CoordinatorKey, Owner, Transact, TxnAsk};
use crate::sim::runtime::context::Context;
use crate::sim::time::SimTime;
use crate::sim::view::ConnectionState;

impl Rdkafka {
    /// Sends the requests that are due, and returns the next due time.
    pub(in crate::sim::producer::rdkafka) fn serve_transaction(
        &mut self,
        ctx: &mut Context<'_>,
    ) -> SimTime {
        if self.transactions.is_none() {
            return SimTime::NEVER;
        }
        self.finish_flush(ctx);
        if self.fatal.is_some() {
            return SimTime::NEVER;
        }
        let query = self.serve_query(ctx);
        let registration = self.serve_registration(ctx);
        query.min(registration).min(self.serve_call_request(ctx))
    }

    fn serve_query(&mut self, ctx: &mut Context<'_>) -> SimTime {
        let Some(own) = &self.transactions else {
            return SimTime::NEVER;
        };
        let at = match own.query {
            RequestStage::At(at) => at,
            RequestStage::Idle | RequestStage::Requested => return SimTime::NEVER,
        };
        if at > ctx.now {
            return at;
        }
        let key = CoordinatorKey::Transaction(own.id());
        let stage = match (self.any_broker_up(ctx.now), self.first_coordinator_query()) {
            (Some(_), Some(first)) if ctx.now < first => RequestStage::At(first),
            (Some(broker), _) => {
                let slot = self.connections.slot_of(broker);
                self.send_request(ctx, slot, TxnAsk::FindCoordinator(key));
                RequestStage::Requested
            }
            (None, _) => RequestStage::At(ctx.now + RETRY_INTERVAL),
        };
        if let Some(own) = &mut self.transactions {
            own.query = stage;
        }
        match stage {
            RequestStage::At(at) => at,
            RequestStage::Idle | RequestStage::Requested => SimTime::NEVER,
        }
    }

    fn serve_registration(&mut self, ctx: &mut Context<'_>) -> SimTime {
        let Some(own) = &mut self.transactions else {
            return SimTime::NEVER;
        };
        match own.registration {
            RequestStage::At(at) if at <= ctx.now => own.registration = RequestStage::Idle,
            RequestStage::At(at) => return at,
            RequestStage::Idle | RequestStage::Requested => return SimTime::NEVER,
        }
        let pending = own.memberships.queues_with(Membership::New);
        let has_pending_request = !own
            .memberships
            .queues_with(Membership::Requested)
            .is_empty();
        if !own.state.sends() || pending.is_empty() || has_pending_request {
            return SimTime::NEVER;
        }
        let (Some(slot), Some(owner)) = (self.coordinator_up(), self.owner()) else {
            // `coordinator_is_up` reschedules the registration.
            return SimTime::NEVER;
        };
        let toppar_indexes = pending.iter();
        let partitions =
            toppar_indexes.map(|&toppar_index| self.toppars[toppar_index as usize].partition);
        let body = TxnAsk::AddPartitions(owner, partitions.collect());
        self.send_request(ctx, slot, body);
        if let Some(own) = &mut self.transactions {
            own.memberships
                .replace(Membership::New, Membership::Requested);
            own.known += 1;
        }
        SimTime::NEVER
    }

    fn serve_call_request(&mut self, ctx: &mut Context<'_>) -> SimTime {
        let Some(own) = &mut self.transactions else {
            return SimTime::NEVER;
        };
        let Some(call_request) = &mut own.call_request else {
            return SimTime::NEVER;
        };
        let at = match call_request.stage {
            RequestStage::At(at) => at,
            RequestStage::Idle | RequestStage::Requested => return SimTime::NEVER,
        };
        if at > ctx.now {
            return at;
        }
        if call_request.kind == CallRequestKind::CommitOffsets && own.group_coordinator.is_none() {
            call_request.kind = CallRequestKind::FindGroupCoordinator;
        }
        let call_request = *call_request;
        let deadline = self.offsets_deadline(call_request.kind);
        if deadline <= ctx.now {
            self.handle_call_response(ctx, call_request.kind, Err(RdkafkaError::TimedOutQueue));
            return SimTime::NEVER;
        }
        let Some((slot, body)) = self.addressed(ctx, call_request.kind) else {
            return deadline;
        };
        self.send_request(ctx, slot, body);
        if let Some(own) = &mut self.transactions {
            own.known += u32::from(call_request.kind == CallRequestKind::AddOffsets);
            if let Some(call_request) = &mut own.call_request {
                call_request.stage = RequestStage::Requested;
            }
        }
        SimTime::NEVER
    }

    /// Until when offsets may be sent; without limit for everything else.
    pub(super) fn offsets_deadline(&self, kind: CallRequestKind) -> SimTime {
        let own = self.transactions.as_ref();
        let sent = own.and_then(|own| own.offsets.as_ref());
        match kind {
            CallRequestKind::EndTxn(_) => SimTime::NEVER,
            _ => sent.map_or(SimTime::NEVER, |sent| sent.deadline),
        }
    }

    /// The connection and body of a request; `None` if its broker is not available.
    fn addressed(
        &mut self,
        ctx: &mut Context<'_>,
        kind: CallRequestKind,
    ) -> Option<(Slot, TxnAsk)> {
        let owner = self.owner()?;
        let own = self.transactions.as_ref()?;
        let group = own.offsets.as_ref().map(|sent| sent.group);
        match kind {
            CallRequestKind::EndTxn(result) => {
                let version = TransactionVersion::One;
                let body = TxnAsk::EndTxn {
                    owner,
                    result,
                    version,
                };
                Some((self.coordinator_up()?, body))
            }
            CallRequestKind::AddOffsets => {
                Some((self.coordinator_up()?, TxnAsk::AddOffsets(owner, group?)))
            }
            CallRequestKind::FindGroupCoordinator => {
                let key = CoordinatorKey::Group(group?);
                let broker = self.usable_broker(ctx.now)?;
                Some((
                    self.connections.slot_of(broker),
                    TxnAsk::FindCoordinator(key),
                ))
            }
            CallRequestKind::CommitOffsets => {
                let offsets = own.offsets.as_ref()?.offsets.clone();
                let broker = own.group_coordinator?;
                let body = TxnAsk::CommitOffsets {
                    owner,
                    group: group?,
                    offsets,
                    version: TransactionVersion::One,
                };
                self.want_connection(broker, ctx.now);
                let is_up = self.state_of(broker) == ConnectionState::Ready;
                is_up.then_some((self.connections.slot_of(broker), body))
            }
        }
    }

    /// The transactional id with its producer id and epoch; `None` without a usable producer id.
    fn owner(&self) -> Option<Owner> {
        let (IdState::Assigned { producer_id, epoch }
        | IdState::WaitTxnAbort { producer_id, epoch }) = self.producer_ids.state
        else {
            return None;
        };
        let own = self.transactions.as_ref()?;
        Some(Owner {
            transactional_id: own.id(),
            producer: (producer_id, epoch),
        })
    }

    /// Requests a producer id or new epoch from the coordinator. Returns whether it could.
    pub(in crate::sim::producer::rdkafka) fn request_transactional_producer_id(
        &mut self,
        ctx: &mut Context<'_>,
    ) -> bool {
        let Some(own) = &mut self.transactions else {
            return false;
        };
        if own.coordinator.is_none() {
            if own.query != RequestStage::Requested {
                own.query = RequestStage::At(ctx.now);
            }
            self.serve_query(ctx);
            return false;
        }
        let body = TxnAsk::InitProducerId {
            transactional_id: own.id(),
            timeout_ms: own.timeout_ms,
            current: own.latest,
        };
        let Some(slot) = self.coordinator_up() else {
            return false;
        };
        self.send_request(ctx, slot, body);
        true
    }

    fn send_request(&mut self, ctx: &mut Context<'_>, slot: Slot, body: TxnAsk) {
        let bytes = body.bytes(self.client_id.len() as u32, self.transactional_id_bytes());
        let request = self.queue_request(ctx, slot, ApiKey::Transactional, bytes);
        ctx.requests.get_mut(request).transaction = Some(Box::new(Transact::asking(body)));
    }

    /// The transactional fields of a Produce request.
    pub(in crate::sim::producer::rdkafka) fn produce_transaction(&self) -> Option<Box<Transact>> {
        let id = self.transactions.as_ref()?.id();
        let body = TxnAsk::Produce(id, TransactionVersion::One);
        Some(Box::new(Transact::asking(body)))
    }

    /// Bytes of the id in a Produce request.
    pub(in crate::sim::producer::rdkafka) fn transactional_id_bytes(&self) -> u32 {
        let own = self.transactions.as_ref();
        own.map_or(0, |own| own.id.len() as u32)
    }
}
