//! A simulated consumer's connections to brokers: connecting, sending, disconnects and timeouts.
//!
//! It has at most two connections to a broker: one for fetches and metadata, and one for the group
//! coordinator, which Kafka treats as a separate node so that a waiting fetch cannot block
//! heartbeats.
//!
//! Simplifications: a bootstrap connection is also used for records, unless the broker's advertised
//! address is broken; only the broker closes idle connections.

use crate::compact::Sort;
use crate::kafka::listeners::Disagreement;
use crate::sim::command::operation::{Address, AddressFault};
use crate::sim::config::host::ClientIndex;
use crate::sim::consumer::Consumer;
use crate::sim::consumer::in_flight::{InFlight, Sent};
use crate::sim::fact::Disconnect;
use crate::sim::fact::log_event::NetworkEvent;
use crate::sim::ids::BrokerIndex;
use crate::sim::protocol::SEGMENT_BYTES;
use crate::sim::protocol::consumer::{
    CallId, ConnectionId, ConsumerRequest, ConsumerResponse, RequestKind,
};
use crate::sim::runtime::access::{Handshake, Progress};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::{Event, Message};
use crate::sim::runtime::network::{Direction, Lane};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ConnectionState;

/// The `JoinGroup` timeout's margin above `max.poll.interval.ms`
/// (`AbstractCoordinator.JOIN_GROUP_TIMEOUT_LAPSE`).
const JOIN_TIMEOUT_LAPSE: SimSpan = SimSpan::from_seconds(5);

/// The client's clock ticks in milliseconds: a timeout of 0 is over at its next tick.
const TIMEOUT_MIN: SimSpan = SimSpan::from_millis(1);

/// One connection.
#[derive(Clone, Debug)]
pub(super) struct Connection {
    pub(super) state: ConnectionState,
    generation: u32,
    /// Disconnects since it was last ready.
    failed_attempts: u32,
    /// The end of the reconnect backoff.
    retry_at: SimTime,
    /// When the connection attempt times out.
    setup_deadline: SimTime,
    handshake: Handshake,
}

impl Connection {
    pub(super) fn none() -> Self {
        Self {
            state: ConnectionState::Disconnected,
            generation: 0,
            failed_attempts: 0,
            retry_at: SimTime::ZERO,
            setup_deadline: SimTime::NEVER,
            handshake: Handshake::default(),
        }
    }
}

impl Consumer {
    /// Whether a request of this kind is in flight.
    pub(super) fn has_pending_request(&self, kind: RequestKind) -> bool {
        self.sent.has(kind)
    }

    /// Whether a request of this kind is in flight to this broker.
    pub(super) fn has_pending_request_to(&self, kind: RequestKind, broker: BrokerIndex) -> bool {
        let is_it = |sent: &Sent| sent.kind == kind && sent.broker == broker;
        self.sent.has(kind) && self.sent.iter().any(is_it)
    }

    fn wire(&self, broker: BrokerIndex, lane: Lane) -> ConnectionId {
        let generation = self.connections[connection_index(broker, lane)].generation;
        ConnectionId::new(self.me, (broker, lane), generation)
    }

    /// Whether a connection is ready. If not, starts connecting, or wakes up after the backoff.
    pub(super) fn approach(
        &mut self,
        ctx: &mut Context<'_>,
        broker: BrokerIndex,
        lane: Lane,
    ) -> bool {
        let connection = &mut self.connections[connection_index(broker, lane)];
        match connection.state {
            ConnectionState::Ready if connection.handshake.begin_renewal(ctx.now) => {
                self.shake_hands(ctx, broker, lane);
            }
            ConnectionState::Ready => return true,
            ConnectionState::Connecting | ConnectionState::CheckingApiVersions => {}
            ConnectionState::Disconnected if connection.retry_at > ctx.now => {
                let retry_at = connection.retry_at;
                self.wake_by(retry_at);
            }
            ConnectionState::Disconnected => {
                connection.state = ConnectionState::Connecting;
                connection.generation += 1;
                let failed = connection.failed_attempts;
                let timeout = self.settings.connection_setup_timeout;
                let wait_ms = timeout.backoff_ms(failed, self.draws.bits32());
                let deadline = ctx.now + SimSpan::from_millis(wait_ms);
                connection.setup_deadline = deadline;
                connection.handshake = Handshake::default();
                self.connect(ctx, broker, lane);
            }
        }
        false
    }

    fn connect(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex, lane: Lane) {
        let address = match self.metadata.image {
            None => Address::Bootstrap,
            Some(_) => Address::Advertised(broker),
        };
        let request = ConsumerRequest::Connect;
        let Some(fault) = ctx.try_address((ClientIndex::Consumer(self.me), broker), address) else {
            return self.call(ctx, (broker, lane), request, SEGMENT_BYTES);
        };
        let id = self.open_call(ctx, (broker, lane), request);
        if fault == AddressFault::Dropped {
            ctx.calls.take(id);
        } else if let Some(call) = ctx.calls.get_mut(id) {
            call.response = ConsumerResponse::Refused;
            let round_trip = ctx
                .network
                .latency(ctx.network.consumer(self.me, broker))
                .times(2);
            ctx.queue.push(
                ctx.now + round_trip,
                self.rank,
                Event::Deliver(Message::Refusal(id)),
            );
        }
    }

    /// Closes, after the first metadata, the connections to brokers whose advertised address is
    /// broken.
    pub(super) fn end_bootstrap(&mut self, ctx: &mut Context<'_>) {
        for broker in ctx.config.broker_indices() {
            let fault =
                ctx.address_fault(ClientIndex::Consumer(self.me), Address::Advertised(broker));
            let state = self.connections[connection_index(broker, Lane::Regular)].state;
            if fault.is_some() && state != ConnectionState::Disconnected {
                self.hang_up(ctx, broker, Lane::Regular);
                self.disconnect(ctx, broker, Lane::Regular);
            }
        }
    }

    /// Sends a request.
    pub(super) fn call(
        &mut self,
        ctx: &mut Context<'_>,
        to: (BrokerIndex, Lane),
        request: ConsumerRequest,
        bytes: u32,
    ) {
        let id = self.open_call(ctx, to, request);
        self.emit(ctx, to, (Message::Call(id), bytes), SimSpan::ZERO);
    }

    fn emit(
        &self,
        ctx: &mut Context<'_>,
        (broker, lane): (BrokerIndex, Lane),
        (message, bytes): (Message, u32),
        delay: SimSpan,
    ) {
        let socket = ctx.network.consumer_socket(self.wire(broker, lane));
        let transit = ctx
            .network
            .transmit(socket, Direction::Forward, ctx.now + delay, bytes);
        ctx.queue
            .push(transit.arrives, self.rank, Event::Deliver(message));
    }

    /// Starts to wait for the response to a call.
    fn open_call(
        &mut self,
        ctx: &mut Context<'_>,
        (broker, lane): (BrokerIndex, Lane),
        request: ConsumerRequest,
    ) -> CallId {
        let kind = RequestKind::from(&request);
        let timeout = match kind {
            RequestKind::Connect => {
                let deadline = self.connections[connection_index(broker, lane)].setup_deadline;
                deadline.since(ctx.now)
            }
            RequestKind::Join => {
                let rebalance = SimSpan::from_millis(self.settings.max_poll_interval_ms);
                self.request_timeout().max(rebalance + JOIN_TIMEOUT_LAPSE)
            }
            _ => self.request_timeout(),
        };
        let id = ctx.calls.open(self.wire(broker, lane), request);
        self.sent.push(Sent {
            number: 0,
            id,
            kind,
            broker,
            lane,
            at: ctx.now,
            identity: self.identity(),
            deadline: ctx.now + timeout.max(TIMEOUT_MIN),
        });
        id
    }

    fn request_timeout(&self) -> SimSpan {
        SimSpan::from_millis(self.settings.request_timeout_ms)
    }

    /// Advances a connection's handshake or re-authentication. `poll()` throws a failure.
    pub(super) fn shake_hands(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex, lane: Lane) {
        let me = ClientIndex::Consumer(self.me);
        let transport = ctx.access.transport(me);
        let connection = &mut self.connections[connection_index(broker, lane)];
        connection.state = ConnectionState::CheckingApiVersions;
        match connection.handshake.advance(ctx, (me, broker), transport) {
            Progress::Exchange(delay) => {
                let bytes = crate::kafka::wire::api_versions_request_bytes(self.client_id_bytes());
                let id = self.open_call(ctx, (broker, lane), ConsumerRequest::ApiVersions);
                self.emit(ctx, (broker, lane), (Message::Call(id), bytes), delay);
            }
            Progress::Ready => {
                connection.state = ConnectionState::Ready;
                connection.failed_attempts = 0;
            }
            Progress::Closed(disagreement) => {
                let to = self.endpoint(broker, lane);
                self.log_network(ctx, NetworkEvent::Disconnected(to, Disconnect::Reset, 0));
                if disagreement == Disagreement::TlsUnexpected {
                    self.log_network(ctx, NetworkEvent::ClosedInHandshake(to));
                }
                self.disconnect(ctx, broker, lane);
            }
            Progress::Failed(exception) => {
                let to = self.endpoint(broker, lane);
                self.log_network(
                    ctx,
                    NetworkEvent::AuthenticationFailed(to, exception.clone()),
                );
                self.fail(ctx, exception);
            }
        }
    }

    /// Handles a lost or failed connection: starts the backoff and fails its requests.
    pub(super) fn disconnect(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex, lane: Lane) {
        let draw = self.draws.bits32();
        let connection = &mut self.connections[connection_index(broker, lane)];
        connection.state = ConnectionState::Disconnected;
        let backoff = self.settings.reconnect_backoff;
        let wait_ms = backoff.backoff_ms(connection.failed_attempts, draw);
        connection.retry_at = ctx.now + SimSpan::from_millis(wait_ms);
        connection.failed_attempts = connection.failed_attempts.saturating_add(1);
        let is_here = |sent: &Sent| sent.broker == broker && sent.lane == lane;
        let mut lost: Vec<Sent> = self.sent.iter().copied().filter(is_here).collect();
        lost.stable_sort_by_key(|sent| sent.number);
        for sent in &lost {
            self.sent.remove(sent.id, broker);
        }
        if lane == Lane::Regular {
            self.subscription.end_session(broker);
        }
        for sent in lost {
            self.on_lost(ctx, sent);
        }
        // Also when the connection was idle or refused (`checkAndGetCoordinator`).
        if lane == Lane::Bootstrap && self.membership.coordinator == Some(broker) {
            self.on_coordinator_lost(ctx, RequestKind::Connect);
        }
        self.metadata.request_update();
    }

    /// Sends the consumer's close of a connection.
    pub(super) fn hang_up(&self, ctx: &mut Context<'_>, broker: BrokerIndex, lane: Lane) {
        let closed = Message::ConsumerClosed(self.wire(broker, lane));
        self.emit(ctx, (broker, lane), (closed, SEGMENT_BYTES), SimSpan::ZERO);
    }

    /// Closes all connections and forgets their requests, when the process ends.
    pub(super) fn hang_up_all(&mut self, ctx: &mut Context<'_>) {
        for broker in 0..self.connections.len() / 2 {
            let broker = BrokerIndex(broker as u16);
            for lane in [Lane::Regular, Lane::Bootstrap] {
                if self.connections[connection_index(broker, lane)].state
                    != ConnectionState::Disconnected
                {
                    self.hang_up(ctx, broker, lane);
                }
                let generation = self.connections[connection_index(broker, lane)].generation;
                self.connections[connection_index(broker, lane)] = Connection {
                    generation,
                    ..Connection::none()
                };
            }
        }
        self.sent = InFlight::new(self.connections.len() / 2);
    }

    /// Disconnects every connection whose request or setup has timed out.
    pub(super) fn time_out(&mut self, ctx: &mut Context<'_>) {
        while self.sent.first_deadline() <= ctx.now {
            let late = self.sent.iter().filter(|sent| sent.deadline <= ctx.now);
            let Some(&sent @ Sent { broker, lane, .. }) = late.min_by_key(|it| it.number) else {
                return;
            };
            let why = match sent.kind {
                RequestKind::Connect => Disconnect::SetupTimeout,
                _ => Disconnect::RequestTimeout,
            };
            self.log_disconnect(ctx, sent, why);
            self.hang_up(ctx, broker, lane);
            self.disconnect(ctx, broker, lane);
        }
    }

    /// Whether this is the current connection, and not one that has been replaced.
    pub(super) fn is_current(&self, wire: ConnectionId) -> bool {
        self.connections[connection_index(wire.broker(), wire.lane())].generation == wire.generation
    }

    /// The least loaded broker, preferring connected ones, from a random start (`leastLoadedNode`).
    pub(super) fn least_loaded(&mut self) -> Option<BrokerIndex> {
        let count = self.connections.len() / 2;
        let known = |broker: &usize| {
            self.metadata
                .image
                .as_ref()
                .is_none_or(|image| image.unfenced[*broker])
        };
        let mut brokers: Vec<usize> = (0..count).filter(known).collect();
        if brokers.is_empty() {
            brokers = (0..count).collect();
        }
        let start = self.draws.below(brokers.len() as u64) as usize;
        brokers.rotate_left(start);
        let calls = |broker: usize| {
            let here = |sent: &&Sent| sent.broker.index() == broker && sent.lane == Lane::Regular;
            self.sent.iter().filter(here).count()
        };
        let rank = |&broker: &usize| {
            let index = BrokerIndex(broker as u16);
            let connection = &self.connections[connection_index(index, Lane::Regular)];
            match connection.state {
                ConnectionState::Ready => (0, calls(broker), SimTime::ZERO),
                ConnectionState::Connecting | ConnectionState::CheckingApiVersions => {
                    (1, 0, SimTime::ZERO)
                }
                ConnectionState::Disconnected => (2, 0, connection.retry_at),
            }
        };
        let best = brokers.into_iter().min_by_key(rank)?;
        Some(BrokerIndex(best as u16))
    }
}

#[inline]
fn connection_index(broker: BrokerIndex, lane: Lane) -> usize {
    broker.index() * 2 + lane as usize
}
