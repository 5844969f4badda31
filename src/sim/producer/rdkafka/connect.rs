//! The life of a librdkafka broker connection: connecting on demand, the handshake, failure, and
//! the reconnect backoff.
//!
//! Source: `rd_kafka_broker_thread_main`, `rd_kafka_broker_update_reconnect_backoff`,
//! `rd_kafka_broker_connect_up`, `rd_kafka_broker_fail`.

use crate::kafka::transport::HandshakeStep;
use crate::kafka::wire::api_versions_request_bytes;
use crate::sim::command::operation::Address;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::{Disconnect, Fact, Node, log_event};
use crate::sim::ids::BrokerIndex;
use crate::sim::producer::api::Closing;
use crate::sim::producer::connections::Slot;
use crate::sim::producer::rdkafka::retry::Lost;
use crate::sim::producer::rdkafka::serve::{Outgoing, TryConnect};
use crate::sim::producer::rdkafka::{Rdkafka, SCAN_INTERVAL};
use crate::sim::protocol::request::{ApiKey, RequestId};
use crate::sim::runtime::access::Progress;
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ConnectionState;

impl Rdkafka {
    /// The `socket.timeout.ms` deadline of a request queued now.
    pub(super) fn socket_deadline(&self, now: SimTime) -> SimTime {
        now + SimSpan::from_millis(self.settings.connections.socket_timeout_ms)
    }

    /// Opens a request of the main thread on a connection that is up. Metadata requests overtake
    /// the others.
    pub(super) fn queue_request(
        &mut self,
        ctx: &mut Context<'_>,
        slot: Slot,
        api: ApiKey,
        bytes: u32,
    ) -> RequestId {
        let request = self.connections.open_request(ctx, slot, api);
        let out = Outgoing {
            request,
            api,
            bytes,
            queued: ctx.now,
            deadline: self.socket_deadline(ctx.now),
        };
        let outbufs = &mut self.thread_mut(slot).outbufs;
        let at = outbufs.partition_point(|it| api != ApiKey::Metadata || it.api == api);
        outbufs.insert(at, out);
        self.interrupt_slot(slot, ctx.now);
        request
    }

    pub(super) fn want_connection(&mut self, broker: BrokerIndex, now: SimTime) {
        let is_down = self.state_of(broker) == ConnectionState::Disconnected;
        let thread = &mut self.threads[broker.index()];
        if is_down && std::mem::replace(&mut thread.try_connect, TryConnect::Yes) == TryConnect::No
        {
            self.wake_thread(broker, now);
        }
    }

    /// The step of the handshake that a connection waits for.
    pub(super) fn handshake_step(&self, slot: Slot) -> Option<HandshakeStep> {
        let done = self.thread(slot).handshake_steps.checked_sub(1)?;
        self.connections.transport.handshake().nth(done.into())
    }

    /// Whether a connection can carry Kafka requests, as it can from `ApiVersions` on.
    fn speaks_kafka(&self, slot: Slot) -> bool {
        match self.connections.get(slot).state {
            ConnectionState::Disconnected | ConnectionState::Connecting => false,
            _ => self.handshake_step(slot) != Some(HandshakeStep::Tls),
        }
    }

    /// Whether a connection is wanted and has not got as far as `ApiVersions`.
    pub(super) fn is_connecting(&self, broker: BrokerIndex) -> bool {
        self.threads[broker.index()].try_connect == TryConnect::Yes
            && !self.speaks_kafka(self.connections.slot_of(broker))
    }

    /// Connects if a connection is needed and the backoff is over; otherwise returns its end.
    pub(super) fn keep_connected(&mut self, ctx: &mut Context<'_>, slot: Slot) -> SimTime {
        if self.connections.get(slot).state != ConnectionState::Disconnected {
            return SimTime::NEVER;
        }
        let is_needed = self.is_coordinator(slot) || self.has_queued(slot);
        if is_needed && self.fatal.is_none() {
            self.thread_mut(slot).try_connect = TryConnect::Yes;
        }
        let thread = self.thread(slot);
        match (thread.try_connect, thread.reconnect_at) {
            (TryConnect::No, _) => {}
            (TryConnect::Yes, Some(at)) if at > ctx.now => return at,
            (TryConnect::Yes, _) => self.connect(ctx, slot),
        }
        SimTime::NEVER
    }

    fn connect(&mut self, ctx: &mut Context<'_>, slot: Slot) {
        self.update_backoff(ctx.now, slot);
        let setup_ms = self.settings.connections.setup_timeout_ms;
        let advertised = Address::Advertised(self.connections.broker_of(slot));
        let is_bootstrap = self.bootstrap.is_active && !self.is_coordinator(slot);
        let fault = ctx.address_fault(ClientIndex::Producer(self.me), advertised);
        let thread = self.thread_mut(slot);
        thread.is_bootstrap_only = is_bootstrap && fault.is_some();
        thread.handshake_steps = 0;
        let address = if is_bootstrap {
            Address::Bootstrap
        } else {
            advertised
        };
        self.connections.connect(ctx, slot, address);
        self.connections.get_mut(slot).setup_deadline_ms =
            ctx.now.as_millis().saturating_add(setup_ms);
        let statistics = self.statistics_of(slot);
        statistics.connects += 1;
        statistics.state_since = ctx.now;
    }

    /// Advances the reconnect backoff: once when an attempt starts, and again when it fails.
    fn update_backoff(&mut self, now: SimTime, slot: Slot) {
        let first_ms = self.settings.connections.reconnect_backoff_ms;
        let max_ms = self.settings.connections.reconnect_backoff_max_ms;
        let index = self.thread_index(slot);
        let thread = &mut self.threads[index];
        let is_long_ago = thread
            .reconnect_at
            .is_none_or(|at| at + SimSpan::from_millis(max_ms) < now);
        if is_long_ago {
            thread.backoff_ms = first_ms;
        }
        let base = thread.backoff_ms;
        let least = base * 3 / 4;
        let most = base * 3 / 2;
        let wait_ms = (least + self.draws.reconnect.below(most - least + 1)).min(max_ms);
        thread.reconnect_at = Some(now + SimSpan::from_millis(wait_ms));
        thread.backoff_ms = (base * 2).min(max_ms);
    }

    /// Starts the handshake once TCP is established.
    pub(super) fn accepted(&mut self, ctx: &mut Context<'_>, slot: Slot) {
        if self.connections.get(slot).state == ConnectionState::Connecting {
            self.shake_hands(ctx, slot);
        }
    }

    /// Re-authenticates if the connection's session is about to expire, and says whether it does.
    pub(super) fn renews_session(&mut self, ctx: &mut Context<'_>, slot: Slot) -> bool {
        let handshake = &mut self.connections.get_mut(slot).handshake;
        let renews = handshake.begin_renewal(ctx.now);
        if renews {
            self.shake_hands(ctx, slot);
        }
        renews
    }

    /// Advances the handshake. A failure only reaches the error callback; messages time out.
    pub(super) fn shake_hands(&mut self, ctx: &mut Context<'_>, slot: Slot) {
        match self.connections.shake_hands(ctx, slot) {
            Progress::Exchange(delay) => {
                let steps = &mut self.thread_mut(slot).handshake_steps;
                *steps = steps.saturating_add(1);
                let api_versions_ms = self.connections.transport.api_versions_timeout_ms;
                let deadline = match self.handshake_step(slot) {
                    Some(HandshakeStep::Tls) => SimTime::NEVER,
                    Some(HandshakeStep::ApiVersions) => {
                        let own = ctx.now + SimSpan::from_millis(api_versions_ms.into());
                        own.min(self.socket_deadline(ctx.now))
                    }
                    _ => self.socket_deadline(ctx.now),
                };
                let out = Outgoing {
                    request: self
                        .connections
                        .open_request(ctx, slot, ApiKey::ApiVersions),
                    api: ApiKey::ApiVersions,
                    bytes: api_versions_request_bytes(self.client_id.len() as u32),
                    queued: ctx.now + delay,
                    deadline,
                };
                self.transmit(ctx, slot, out);
            }
            Progress::Ready if self.connections.get(slot).handshake.is_renewal() => {}
            Progress::Ready => self.connected(ctx, slot),
            Progress::Closed(disagreement) => {
                self.log_failure(ctx, slot, log_event::Lost::Mismatch(disagreement));
                self.drop_connection(ctx, slot, Disconnect::Reset);
            }
            Progress::Failed(error) => {
                self.log_failure(ctx, slot, log_event::Lost::Rejected(error));
                self.drop_connection(ctx, slot, Disconnect::Reset);
            }
        }
    }

    /// The handshake is complete: the connection may be used.
    fn connected(&mut self, ctx: &mut Context<'_>, slot: Slot) {
        let broker = self.connections.broker_of(slot);
        self.statistics_of(slot).state_since = ctx.now;
        self.thread_mut(slot).try_connect = TryConnect::No;
        let fact = Fact::Connected {
            producer: self.me,
            node: Node::Broker(broker),
        };
        ctx.fact(self.rank, fact);
        self.interrupt_slot(slot, ctx.now);
        if self.is_coordinator(slot) {
            return self.coordinator_is_up(ctx.now);
        }
        self.clear_down_reports();
        self.bootstrap.reported_at = None;
        self.refresh_uncached(ctx, broker);
        if let Some(at) = self.first_coordinator_query() {
            self.hasten_producer_id(at.max(ctx.now));
        }
    }

    /// A transactional client without topics requests the brokers, and the response starts the
    /// look-up of the coordinator. Only the connection that replaces the first one lasts long
    /// enough.
    pub(super) fn first_coordinator_query(&self) -> Option<SimTime> {
        (self.transactions.is_some() && self.used_topics().is_empty())
            .then(|| self.start + self.selection_interval())
    }

    /// Logs a closed or failed connection, and retries or fails its requests.
    pub(super) fn lose_connection(&mut self, ctx: &mut Context<'_>, slot: Slot, why: Disconnect) {
        self.log_disconnect(ctx, slot, why);
        self.drop_connection(ctx, slot, why);
    }

    fn drop_connection(&mut self, ctx: &mut Context<'_>, slot: Slot, why: Disconnect) {
        let broker = self.connections.broker_of(slot);
        let spoke_kafka = self.speaks_kafka(slot);
        self.finish_write(ctx, slot);
        self.take_back_writes(ctx, slot);
        if !matches!(why, Disconnect::Reset | Disconnect::Refused) {
            self.connections.close(ctx, slot);
        }
        let connection = self.connections.get_mut(slot);
        let was_up = connection.state == ConnectionState::Ready;
        connection.state = ConnectionState::Disconnected;
        connection.writable_at = SimTime::ZERO;
        if !was_up {
            self.update_backoff(ctx.now, slot);
        }
        let fact = Fact::Disconnected {
            producer: self.me,
            node: Node::Broker(broker),
            why,
        };
        ctx.fact(self.rank, fact);
        let statistics = self.statistics_of(slot);
        statistics.disconnects += 1;
        statistics.state_since = ctx.now;
        let is_destroyed = why == Disconnect::Local
            && (!self.is_coordinator(slot) || self.closing == Closing::Done);
        let lost = match why {
            _ if is_destroyed => (Lost::Decommissioned, Lost::Decommissioned),
            Disconnect::RequestTimeout => (Lost::TimedOut, Lost::TimedOutQueue),
            _ => (Lost::Transport, Lost::NeverSent),
        };
        self.give_up_all(ctx, slot, lost);
        if spoke_kafka && !is_destroyed {
            // Keeps `connect_any` from selecting the broker that is just failing.
            self.thread_mut(slot).try_connect = TryConnect::Yes;
            self.refresh(ctx, self.used_topics());
        }
        let thread = self.thread_mut(slot);
        thread.try_connect = TryConnect::No;
        thread.timed_out = 0;
        thread.scan_at = ctx.now + SCAN_INTERVAL;
        self.interrupt_slot(slot, ctx.now);
        self.is_main_due = true;
        self.coordinator_may_be_down(slot, ctx.now);
        let is_planned = matches!(why, Disconnect::Idle | Disconnect::Local)
            || (was_up && why == Disconnect::RequestTimeout);
        if !is_planned && !self.is_coordinator(slot) {
            self.report_down(ctx, broker);
        }
    }

    fn give_up_all(&mut self, ctx: &mut Context<'_>, slot: Slot, (sent, waiting): (Lost, Lost)) {
        let in_flight = std::mem::take(&mut self.connections.get_mut(slot).in_flight);
        let outbufs = std::mem::take(&mut self.thread_mut(slot).outbufs);
        for request in in_flight {
            self.give_up(ctx, (request.request, request.api), sent);
        }
        for out in outbufs {
            // It was never sent, so release the network's reference too.
            ctx.requests.release(out.request);
            self.give_up(ctx, (out.request, out.api), waiting);
        }
    }
}
