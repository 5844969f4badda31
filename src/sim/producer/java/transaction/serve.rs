//! Sends the Java producer's transactional requests from its sender thread.
//!
//! Source: `Sender.runOnce`, `maybeSendAndPollTransactionalRequest`. While such a request is in
//! progress the thread only polls, so no record is sent. Before a retry it sleeps for
//! `retry.backoff.ms`.
//!
//! Simplification: the thread still reads its sockets while it sleeps.

use std::sync::Arc;

use crate::kafka::exception::ExceptionClass;
use crate::kafka::transaction_message as message;
use crate::sim::fact::Exception;
use crate::sim::producer::connections::Slot;
use crate::sim::producer::java::client::{Client, Wakeup};
use crate::sim::producer::java::expiry::Abort;
use crate::sim::producer::java::network::LeastLoaded;
use crate::sim::producer::java::transaction::TransactionManager;
use crate::sim::producer::java::transaction::requests::{
    Attempt, CoordinatorType, NextRequest, RequestProgress, TxnRequest, TxnRequestKind,
};
use crate::sim::producer::java::transaction::state::State;
use crate::sim::protocol::request::ApiKey;
use crate::sim::protocol::transaction::{CoordinatorKey, Owner, Transact, TxnAsk};
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ConnectionState;

/// Limit on steps at one instant. Each sends or drops a request.
const STEPS_MAX: u32 = 1_000;

/// Whether the sender may send Produce requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Serving {
    /// They may.
    Data,
    /// It may not: it is waiting on transactional work.
    OnlyTransaction,
}

/// What one step did.
enum Step {
    Data,
    Wait,
    Another,
}

impl Client {
    /// Does the sender's transactional work, which comes before Produce requests.
    pub(in crate::sim::producer) fn serve_transaction(&mut self, ctx: &mut Context<'_>) -> Serving {
        let Some(mut manager) = self.transaction.take() else {
            return Serving::Data;
        };
        let mut serving = Serving::OnlyTransaction;
        for _ in 0..STEPS_MAX {
            match self.step(ctx, &mut manager) {
                Step::Another => {}
                Step::Wait => break,
                Step::Data => {
                    serving = Serving::Data;
                    break;
                }
            }
        }
        self.log_transition(ctx, &mut manager);
        self.put_back(manager);
        serving
    }

    pub(super) fn log_transition(&self, ctx: &mut Context<'_>, manager: &mut TransactionManager) {
        if let Some(event) = manager.unlogged.take() {
            self.log(ctx, event);
        }
    }

    /// Restores the manager after a `take`, and wakes a call whose result is known.
    pub(in crate::sim::producer) fn put_back(&mut self, manager: Box<TransactionManager>) {
        let is_known = manager.awaited.as_ref();
        if is_known.is_some_and(|awaited| awaited.outcome.is_some()) {
            self.wakeups.push(Wakeup::Transaction);
        }
        self.transaction = Some(manager);
    }

    fn step(&mut self, ctx: &mut Context<'_>, manager: &mut TransactionManager) -> Step {
        self.resolve_sequences(manager);
        if manager.state == State::FatalError {
            if let Some(error) = manager.last_error.clone() {
                self.abort_batches(ctx, &error, Abort::All);
            }
            return Step::Wait;
        }
        if let Some(error) = manager.take_authorization_error() {
            self.abort_batches(ctx, &error, Abort::All);
        }
        if self.fails_authentication(manager) {
            return Step::Another;
        }
        match manager.current.take() {
            Some(RequestProgress::InFlight(request)) => {
                manager.current = Some(RequestProgress::InFlight(request));
                return Step::Wait;
            }
            Some(RequestProgress::Pausing(until)) if until > ctx.now => {
                self.sleep.wake_by(until);
                manager.current = Some(RequestProgress::Pausing(until));
                return Step::Wait;
            }
            None | Some(RequestProgress::Pausing(_)) => {}
            Some(RequestProgress::Sleeping(request, slot, until)) if until > ctx.now => {
                self.sleep.wake_by(until);
                manager.current = Some(RequestProgress::Sleeping(request, slot, until));
                return Step::Wait;
            }
            Some(RequestProgress::Sleeping(request, slot, _)) => {
                return self.send_after_backoff(ctx, manager, (request, slot));
            }
            Some(RequestProgress::AwaitingNode(request, slot, deadline)) => {
                return self.await_node(ctx, manager, (request, slot, deadline));
            }
            Some(RequestProgress::AwaitingAny(request, slot)) => {
                if self.connections.get(slot).state == ConnectionState::Disconnected {
                    return self.retry_elsewhere(ctx, manager, request);
                }
                return self.address(ctx, manager, request);
            }
        }
        if manager.state == State::AbortableError
            && let Some(error) = manager.last_error.clone()
        {
            self.abort_batches(ctx, &error, Abort::Undrained);
        } else if manager.state == State::AbortingTransaction {
            let class = if manager.client.at_least(2, 7) {
                ExceptionClass::TransactionAborted
            } else {
                ExceptionClass::Kafka
            };
            let error = Exception::shared(class, message::BATCH_ABORTED);
            self.abort_batches(ctx, &error, Abort::Undrained);
        }
        match manager.next_request(!self.accumulator.is_empty()) {
            NextRequest::Nothing => Step::Data,
            NextRequest::GivenUp => Step::Another,
            NextRequest::Request(request) => self.address(ctx, manager, request),
        }
    }

    /// Whether the awaited node has failed authentication since it was last ready. The request that
    /// waits for it is then dropped, and any other queued request makes the error fatal
    /// (`TransactionManager.authenticationFailed`).
    fn fails_authentication(&self, manager: &mut TransactionManager) -> bool {
        use RequestProgress::{AwaitingAny, AwaitingNode};
        let Some(AwaitingNode(_, slot, _) | AwaitingAny(_, slot)) = &manager.current else {
            return false;
        };
        // A re-authentication begins once the request is sent, so its failure is a disconnect.
        let is_new = !self.connections.get(*slot).handshake.is_renewal();
        let Some(error) = self.authentication_errors.get(slot).filter(|_| is_new) else {
            return false;
        };
        manager.current = None;
        if !manager.pending.is_empty() {
            manager.fatal(Arc::clone(error));
        }
        true
    }

    /// Chooses the node for a request, looking up its coordinator if needed.
    fn address(
        &mut self,
        ctx: &mut Context<'_>,
        manager: &mut TransactionManager,
        request: TxnRequest,
    ) -> Step {
        let Some(who) = request.coordinator() else {
            return match self.least_loaded_node(ctx) {
                LeastLoaded::Node(slot) => {
                    let deadline = self.node_deadline(ctx);
                    self.await_node(ctx, manager, (request, slot, deadline))
                }
                LeastLoaded::Connecting(slot) => {
                    manager.current = Some(RequestProgress::AwaitingAny(request, slot));
                    Step::Wait
                }
                LeastLoaded::Busy | LeastLoaded::Nobody => {
                    manager.reenqueue(request);
                    let poll = SimSpan::from_millis(manager.retry_backoff_ms.max(1));
                    self.sleep.wake_by(ctx.now + poll);
                    Step::Wait
                }
            };
        };
        if let Some(broker) = manager.known_coordinator(who) {
            let slot = self.connections.slot_of(broker);
            let deadline = self.node_deadline(ctx);
            self.await_node(ctx, manager, (request, slot, deadline))
        } else {
            manager.redirect(request);
            Step::Another
        }
    }

    fn node_deadline(&self, ctx: &Context<'_>) -> SimTime {
        ctx.now + SimSpan::from_millis(self.settings.request_timeout_ms)
    }

    /// Sleeps for `retry.backoff.ms`. If that is 0 the real thread spins, which 1 ms stands for.
    fn pause(&mut self, ctx: &Context<'_>, manager: &mut TransactionManager) {
        let until = ctx.now + SimSpan::from_millis(manager.retry_backoff_ms.max(1));
        self.sleep.wake_by(until);
        manager.current = Some(RequestProgress::Pausing(until));
    }

    /// `NetworkClientUtils.awaitReady`: connects, and waits until a request can be sent.
    fn await_node(
        &mut self,
        ctx: &mut Context<'_>,
        manager: &mut TransactionManager,
        (request, slot, deadline): (TxnRequest, Slot, SimTime),
    ) -> Step {
        let is_metadata_due = self.metadata.due_ms(&self.settings.metadata) <= ctx.now.as_millis();
        if self.approach(ctx, slot) && !is_metadata_due {
            if request.attempt == Attempt::First {
                return self.send_transactional(ctx, manager, (request, slot));
            }
            let backoff_ms = match &request.kind {
                TxnRequestKind::AddPartitions { backoff_ms, .. } => *backoff_ms,
                _ => manager.retry_backoff_ms,
            };
            let until = ctx.now + SimSpan::from_millis(backoff_ms);
            self.sleep.wake_by(until);
            manager.current = Some(RequestProgress::Sleeping(request, slot, until));
            return Step::Wait;
        }
        let state = self.connections.get(slot).state;
        if state != ConnectionState::Disconnected && ctx.now < deadline {
            self.sleep.wake_by(deadline);
            manager.current = Some(RequestProgress::AwaitingNode(request, slot, deadline));
            return Step::Wait;
        }
        self.retry_elsewhere(ctx, manager, request)
    }

    /// A request's node cannot be reached; another may be the coordinator by now
    /// (`Sender.maybeFindCoordinatorAndRetry`).
    fn retry_elsewhere(
        &mut self,
        ctx: &Context<'_>,
        manager: &mut TransactionManager,
        request: TxnRequest,
    ) -> Step {
        if request.coordinator().is_some() {
            manager.redirect(request);
            return Step::Another;
        }
        self.metadata.request_update();
        manager.reenqueue(request);
        self.pause(ctx, manager);
        Step::Wait
    }

    /// If the connection closed during the backoff, the request fails as on any disconnect.
    fn send_after_backoff(
        &mut self,
        ctx: &mut Context<'_>,
        manager: &mut TransactionManager,
        (request, slot): (TxnRequest, Slot),
    ) -> Step {
        if self.connections.get(slot).state == ConnectionState::Ready {
            return self.send_transactional(ctx, manager, (request, slot));
        }
        manager.redirect(request);
        Step::Another
    }

    fn send_transactional(
        &mut self,
        ctx: &mut Context<'_>,
        manager: &mut TransactionManager,
        (request, slot): (TxnRequest, Slot),
    ) -> Step {
        let id = self
            .connections
            .open_request(ctx, slot, ApiKey::Transactional);
        let body = self.body_of(manager, &request);
        let bytes = body.bytes(self.client_id.len() as u32, manager.id().len() as u32);
        ctx.requests.get_mut(id).transaction = Some(Box::new(Transact::asking(body)));
        self.transmit(ctx, slot, id, bytes);
        manager.current = Some(RequestProgress::InFlight(request));
        Step::Wait
    }

    fn body_of(&self, manager: &TransactionManager, request: &TxnRequest) -> TxnAsk {
        let transactional_id = manager.id();
        let producer = manager.producer.unwrap_or((-1, -1));
        let owner = Owner {
            transactional_id: Arc::clone(&transactional_id),
            producer,
        };
        let group = manager.offsets.as_ref().map(|(group, _)| *group);
        match &request.kind {
            TxnRequestKind::FindCoordinator(who) => TxnAsk::FindCoordinator(match (who, group) {
                (CoordinatorType::Group, Some(group)) => CoordinatorKey::Group(group),
                _ => CoordinatorKey::Transaction(transactional_id),
            }),
            TxnRequestKind::InitProducerId(current) => TxnAsk::InitProducerId {
                transactional_id,
                timeout_ms: manager.timeout_ms,
                current: current.and(manager.producer),
            },
            TxnRequestKind::AddPartitions { queues, .. } => {
                let queues = queues.iter();
                let partitions =
                    queues.map(|&queue| self.accumulator.queues[queue as usize].partition);
                TxnAsk::AddPartitions(owner, partitions.collect())
            }
            TxnRequestKind::AddOffsets => match group {
                Some(group) => TxnAsk::AddOffsets(owner, group),
                None => TxnAsk::AddPartitions(owner, Vec::new()),
            },
            TxnRequestKind::CommitOffsets => match manager.offsets.clone() {
                Some((group, offsets)) => TxnAsk::CommitOffsets {
                    owner,
                    group,
                    offsets,
                    version: manager.version,
                },
                None => TxnAsk::AddPartitions(owner, Vec::new()),
            },
            TxnRequestKind::EndTxn {
                result,
                producer,
                version,
            } => TxnAsk::EndTxn {
                owner: Owner {
                    producer: *producer,
                    ..owner
                },
                result: *result,
                version: *version,
            },
        }
    }

    /// Fails the transaction if sequences cannot be resolved (`maybeResolveSequences`).
    fn resolve_sequences(&mut self, manager: &mut TransactionManager) {
        if self
            .idempotence
            .resolve_in_transaction(&mut self.accumulator)
        {
            manager.lose_sequences();
        }
    }

    /// After a disconnect, looks up the coordinator again and retries the in-flight request.
    pub(in crate::sim::producer) fn lose_transactional(&mut self) {
        let Some(mut manager) = self.transaction.take() else {
            return;
        };
        match manager.current.take() {
            Some(RequestProgress::InFlight(request)) => manager.redirect(request),
            other => manager.current = other,
        }
        self.put_back(manager);
    }
}
