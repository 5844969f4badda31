//! Emits the Java producer's log events, such as start-up, disconnects and retries.

use std::sync::Arc;

use crate::kafka::error::ErrorCode;
use crate::sim::command::operation::AddressFault;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::Disconnect;
use crate::sim::fact::log_event::{
    Endpoint, LogEvent, NetworkEvent, Process, ProducerEvent, Retry,
};
use crate::sim::ids::TopicIndex;
use crate::sim::producer::connections::Slot;
use crate::sim::producer::java::batch::BatchId;
use crate::sim::producer::java::client::Client;
use crate::sim::protocol::request::ApiKey;
use crate::sim::runtime::context::Context;
use crate::sim::view::ConnectionState;

impl Client {
    pub(in crate::sim::producer) fn log_start(&self, ctx: &mut Context<'_>) {
        let event = ProducerEvent::Started {
            version: self.settings.version,
            is_idempotent: self.settings.idempotence,
            is_transactional: self.transaction.is_some(),
        };
        self.log(ctx, event);
    }

    pub(super) fn log(&self, ctx: &mut Context<'_>, event: ProducerEvent) {
        self.log_event(ctx, LogEvent::Producer(event));
    }

    pub(super) fn log_network(&self, ctx: &mut Context<'_>, event: NetworkEvent) {
        self.log_event(ctx, LogEvent::Network(event));
    }

    #[cold]
    fn log_event(&self, ctx: &mut Context<'_>, event: LogEvent) {
        let client = match &self.settings.transactional_id {
            Some(id) => format!("{}, transactionalId={id}", self.client_id).into(),
            None => Arc::clone(&self.client_id),
        };
        ctx.log(Process::Producer(self.me), Some(client), event);
    }

    pub(super) fn log_topic_error(
        &self,
        ctx: &mut Context<'_>,
        topic: TopicIndex,
        error: ErrorCode,
    ) {
        self.log_network(
            ctx,
            NetworkEvent::TopicError(topic, error, self.correlation_id.into()),
        );
    }

    /// Logs a disconnect. Call before the connection's state is reset.
    pub(super) fn log_disconnect(&self, ctx: &mut Context<'_>, slot: Slot, why: Disconnect) {
        if why == Disconnect::Local {
            return;
        }
        let node = self.connections.node_of(slot);
        let connection = self.connections.get(slot);
        let fault = ctx.address_fault(ClientIndex::Producer(self.me), connection.syn.0);
        let event = if why == Disconnect::Refused && fault == Some(AddressFault::Unresolvable) {
            NetworkEvent::UnknownHost(Endpoint::Node(node))
        } else if why == Disconnect::Refused && connection.syn.0.is_wrong(fault) {
            NetworkEvent::WrongAddress(Endpoint::Node(node))
        } else {
            let took_ms = ctx.now.since(connection.attempted).as_millis();
            NetworkEvent::Disconnected(Endpoint::Node(node), why, took_ms)
        };
        self.log_network(ctx, event);
        for sent in &connection.in_flight {
            if sent.api == ApiKey::Produce {
                let event = ProducerEvent::Cancelled {
                    node,
                    correlation_id: sent.correlation_id.into(),
                    elapsed_ms: ctx.now.since(sent.sent).as_millis(),
                    timeout_ms: self.settings.request_timeout_ms,
                };
                self.log(ctx, event);
            }
        }
    }

    /// Logs a retry. Call before the batch is re-enqueued or split.
    pub(super) fn log_retry(
        &self,
        ctx: &mut Context<'_>,
        id: BatchId,
        error: ErrorCode,
        slot: Slot,
    ) {
        let batch = self.accumulator.batches.get(id);
        let is_split = error == ErrorCode::MessageTooLarge;
        let is_lost = self.connections.get(slot).state == ConnectionState::Disconnected;
        let attempts = batch.attempts + u32::from(!is_split);
        let retry = Retry {
            partition: self.accumulator.queues[batch.queue as usize].partition,
            correlation_id: self.correlation_id.into(),
            attempts_left: self.settings.retries.saturating_sub(attempts),
            error,
            lost: is_lost.then(|| self.connections.node_of(slot)),
            is_split,
        };
        self.log(ctx, ProducerEvent::Retry(retry));
    }
}
