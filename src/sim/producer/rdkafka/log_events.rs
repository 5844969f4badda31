//! Emits librdkafka's log lines at the default `log_level`, such as disconnects and timeouts.
//!
//! Source: `rd_kafka_broker_set_error`, `rd_kafka_broker_bufq_timeout_scan`.

use std::sync::Arc;

use crate::kafka::listeners::Disagreement;
use crate::kafka::rdkafka_error::RdkafkaError;
use crate::kafka::transport::HandshakeStep;
use crate::sim::command::operation::{Address, AddressFault};
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::log_event::{LogEvent, Lost, Process, RdkafkaEvent, ThreadEvent};
use crate::sim::fact::{Disconnect, Node};
use crate::sim::producer::connections::{InFlight, Slot};
use crate::sim::producer::rdkafka::Rdkafka;
use crate::sim::protocol::request::ApiKey;
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ConnectionState;

/// A broker's error is logged this often while it repeats.
const REPEAT_INTERVAL: SimSpan = SimSpan::from_seconds(30);
/// Of requests that time out together, so many get a line each.
const TIMEOUTS_LOGGED: usize = 5;

/// The last error of a broker.
#[derive(Clone, Debug)]
pub(super) struct LastError {
    why: Lost,
    count: u32,
    quiet_until: SimTime,
}

impl Rdkafka {
    #[cold]
    pub(super) fn log(&self, ctx: &mut Context<'_>, event: RdkafkaEvent) {
        let client = Some(Arc::clone(&self.client_id));
        ctx.log(Process::Producer(self.me), client, LogEvent::Rdkafka(event));
    }

    fn log_thread(&self, ctx: &mut Context<'_>, slot: Slot, event: ThreadEvent) {
        let broker = self.connections.broker_of(slot);
        let connection = self.connections.get(slot);
        // A bootstrap connection that is up stands for the one to the advertised address.
        let node = if connection.syn.0 == Address::Bootstrap && self.bootstrap.is_active {
            Node::Bootstrap(broker)
        } else {
            Node::Broker(broker)
        };
        self.log(
            ctx,
            RdkafkaEvent::Thread(Arc::new((node, self.connections.transport, event))),
        );
    }

    /// Logs a disconnect. Call before the connection's state is reset.
    pub(super) fn log_disconnect(&mut self, ctx: &mut Context<'_>, slot: Slot, why: Disconnect) {
        let connection = self.connections.get(slot);
        let fault = ctx.address_fault(ClientIndex::Producer(self.me), connection.syn.0);
        let is_up = connection.state == ConnectionState::Ready;
        let why = match why {
            Disconnect::Refused if fault == Some(AddressFault::Unresolvable) => Lost::Unresolvable,
            Disconnect::Refused if connection.syn.0.is_wrong(fault) => Lost::WrongAddress,
            Disconnect::Refused => Lost::Refused,
            Disconnect::SetupTimeout => Lost::SetupTimeout,
            Disconnect::RequestTimeout if !is_up => Lost::ApiVersionsTimeout,
            Disconnect::Reset if is_up && !connection.in_flight.is_empty() => Lost::Reset,
            Disconnect::Reset => Lost::Closed,
            Disconnect::RequestTimeout | Disconnect::Idle | Disconnect::Local => return,
        };
        self.log_failure(ctx, slot, why);
    }

    pub(super) fn log_failure(&mut self, ctx: &mut Context<'_>, slot: Slot, why: Lost) {
        let thread = self.thread_index(slot);
        let state = match (&why, self.connections.get(slot).state) {
            (Lost::Rejected(it), _) if it.class == RdkafkaError::Authentication.into() => {
                match self.handshake_step(slot) {
                    Some(HandshakeStep::SaslProof) | None => "AUTH_REQ",
                    Some(_) => "AUTH_HANDSHAKE",
                }
            }
            (Lost::Mismatch(Disagreement::TlsUnexpected), _) => "SSL_HANDSHAKE",
            (Lost::Rejected(it), _) if it.class == RdkafkaError::Ssl.into() => "SSL_HANDSHAKE",
            (Lost::Mismatch(Disagreement::SaslMissing), _) | (_, ConnectionState::Ready) => "UP",
            (_, ConnectionState::CheckingApiVersions) => "APIVERSION_QUERY",
            _ => "CONNECT",
        };
        let since = self.statistics.brokers[thread].state_since;
        let last = self.last_errors.entry(thread).or_insert_with(|| LastError {
            why: why.clone(),
            count: 0,
            quiet_until: SimTime::ZERO,
        });
        if last.why != why {
            last.why = why.clone();
            last.count = 0;
        }
        if last.count > 0 {
            if ctx.now < last.quiet_until {
                last.count += 1;
                return;
            }
            last.quiet_until = ctx.now + REPEAT_INTERVAL;
        }
        let event = ThreadEvent::Failed {
            why,
            state,
            after_ms: ctx.now.since(since).as_millis(),
            suppressed: std::mem::replace(&mut last.count, 1),
        };
        self.log_thread(ctx, slot, event);
    }

    pub(super) fn log_timeouts(
        &self,
        ctx: &mut Context<'_>,
        slot: Slot,
        late: &[InFlight],
        queued: usize,
        has_partial: bool,
    ) {
        let named = |it: &InFlight| {
            let api = match it.api {
                ApiKey::ApiVersions => "ApiVersion",
                ApiKey::Metadata => "Metadata",
                ApiKey::InitProducerId => "InitProducerId",
                ApiKey::Produce => "Produce",
                ApiKey::Transactional => return None,
            };
            Some((api, ctx.now.since(it.sent).as_millis()))
        };
        let first = late
            .iter()
            .filter_map(named)
            .take(TIMEOUTS_LOGGED)
            .collect();
        self.log_thread(
            ctx,
            slot,
            ThreadEvent::TimedOut {
                first,
                in_flight: late.len(),
                queued,
                has_partial,
            },
        );
    }
}
