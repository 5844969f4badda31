//! The Java producer's `NetworkClient`: connects, sends requests, handles disconnects and timeouts,
//! and picks the least loaded node.

use crate::kafka::error::ErrorCode;
use crate::kafka::wire::init_producer_id_request_bytes;
use crate::sim::command::operation::Address;
use crate::sim::fact::{Disconnect, Fact, Node};
use crate::sim::producer::api::Closing;
use crate::sim::producer::connections::{Connection, InFlight, Slot, Usable};
use crate::sim::producer::java::client::{Client, Wakeup};
use crate::sim::producer::java::idempotence::ProducerIdState;
use crate::sim::protocol::request::{ApiKey, RequestId};
use crate::sim::runtime::context::Context;
use crate::sim::time::SimTime;
use crate::sim::view::ConnectionState;

/// What `leastLoadedNode` found.
pub(super) enum LeastLoaded {
    /// A node to send to, or to connect to.
    Node(Slot),
    /// No node can take a request, and this one is being connected.
    Connecting(Slot),
    /// No node can take a request or be connected, but a full connection is ready.
    Busy,
    /// Every known node is throttled, or disconnected and in backoff.
    Nobody,
}

/// When a connection times out. Until its TLS and SASL handshakes are done, that is the setup
/// timeout.
fn deadline_ms(connection: &Connection, request_timeout_ms: u64) -> u64 {
    match connection.setup_deadline_ms {
        u64::MAX => connection.deadline_ms(request_timeout_ms),
        setup_ms => setup_ms,
    }
}

impl Client {
    /// Starts to connect.
    #[cold]
    pub(super) fn connect(&mut self, ctx: &mut Context<'_>, slot: Slot) {
        let now_ms = ctx.now.as_millis();
        let draw = self.draws.reconnect.bits32();
        let address = match self.connections.node_of(slot) {
            Node::Bootstrap(_) => Address::Bootstrap,
            Node::Broker(broker) => Address::Advertised(broker),
        };
        self.connections.connect(ctx, slot, address);
        let connection = self.connections.get_mut(slot);
        let failures = connection.setup_failures;
        let timeout = self.settings.connection_setup_timeout;
        connection.setup_deadline_ms = timeout.map_or(u64::MAX, |timeout| {
            now_ms.saturating_add(timeout.backoff_ms(failures, draw) + 1)
        });
        let deadline_ms = connection.setup_deadline_ms;
        self.timeout_not_before_ms = self.timeout_not_before_ms.min(deadline_ms);
        self.metrics.connection_opened(now_ms);
    }

    /// Writes a request to the socket.
    pub(super) fn transmit(
        &mut self,
        ctx: &mut Context<'_>,
        slot: Slot,
        id: RequestId,
        bytes: u32,
    ) {
        self.connections
            .write(ctx, (id, bytes), ctx.now, SimTime::NEVER);
        self.metrics
            .request_sent(slot as usize, bytes, ctx.now.as_millis());
    }

    /// Handles a disconnect: fails in-flight requests, starts the backoff and requests metadata.
    #[cold]
    pub(crate) fn disconnect(&mut self, ctx: &mut Context<'_>, slot: Slot, why: Disconnect) {
        self.finish_write(ctx, slot);
        self.log_disconnect(ctx, slot, why);
        self.connections.abandon_writes(ctx, slot);
        let now_ms = ctx.now.as_millis();
        let draw = self.draws.reconnect.bits32();
        let backoff = self.settings.reconnect_backoff;
        let node = self.connections.node_of(slot);
        let connection = self.connections.get_mut(slot);
        if connection.setup_deadline_ms != u64::MAX {
            connection.setup_failures = connection.setup_failures.saturating_add(1);
        }
        connection.state = ConnectionState::Disconnected;
        connection.setup_deadline_ms = u64::MAX;
        // `lastConnectAttemptMs` also moves at a disconnect.
        connection.attempted = ctx.now;
        connection.retry_at_ms = now_ms + backoff.backoff_ms(connection.failed_attempts, draw);
        connection.failed_attempts = connection.failed_attempts.saturating_add(1);
        let in_flight = std::mem::take(&mut connection.in_flight);
        self.metrics.connection_closed(now_ms);
        let is_own_doing = !matches!(why, Disconnect::Reset | Disconnect::Refused);
        if is_own_doing {
            self.connections.close(ctx, slot);
        }
        ctx.fact(
            self.rank,
            Fact::Disconnected {
                producer: self.me,
                node,
                why,
            },
        );
        let error = match why {
            Disconnect::RequestTimeout if self.settings.version.at_least(3, 5) => {
                ErrorCode::RequestTimedOut
            }
            _ => ErrorCode::NetworkException,
        };
        for sent in in_flight {
            self.correlation_id = sent.correlation_id;
            self.give_up_request(ctx, sent, error);
        }
        // A disconnect while an update is due counts as a failed update: it backs off, which
        // gives the nodes time to become connectable again.
        if self.is_update_due(now_ms) {
            self.fail_metadata_update(ctx);
        }
        self.metadata.request_update();
    }

    fn give_up_request(&mut self, ctx: &mut Context<'_>, sent: InFlight, error: ErrorCode) {
        match sent.api {
            ApiKey::Produce => self.lose_produce(ctx, sent.request, error),
            ApiKey::Metadata => self.fail_metadata_update(ctx),
            ApiKey::InitProducerId => {
                if self.idempotence.state == ProducerIdState::Requested {
                    self.idempotence.state = ProducerIdState::Wanted;
                }
            }
            ApiKey::Transactional => self.lose_transactional(),
            ApiKey::ApiVersions => {}
        }
        ctx.requests.release(sent.request);
    }

    /// Disconnects on request, connection setup and idle timeouts.
    #[cold]
    pub(super) fn time_out(&mut self, ctx: &mut Context<'_>) {
        let now_ms = ctx.now.as_millis();
        let timeout_ms = self.settings.request_timeout_ms;
        let idle_ms = self.settings.connections_max_idle_ms;
        for slot in 0..self.leader_partitions.len() as Slot * 2 {
            let connection = self.connections.get(slot);
            if deadline_ms(connection, timeout_ms) <= now_ms {
                let why = if connection.setup_deadline_ms <= now_ms {
                    Disconnect::SetupTimeout
                } else {
                    Disconnect::RequestTimeout
                };
                self.disconnect(ctx, slot, why);
            } else if connection.idle_deadline_ms(idle_ms) <= now_ms {
                self.disconnect(ctx, slot, Disconnect::Idle);
            }
        }
        self.refresh_timeout(now_ms);
    }

    /// Recomputes the time before which nothing can time out. A later request or idle period lasts
    /// its full timeout, so only `connect` has to lower the bound.
    pub(super) fn refresh_timeout(&mut self, now_ms: u64) {
        let timeout_ms = self.settings.request_timeout_ms;
        let idle_ms = self.settings.connections_max_idle_ms;
        let of_connection = |connection: &Connection| {
            let idle_ms = connection.idle_deadline_ms(idle_ms);
            idle_ms.min(deadline_ms(connection, timeout_ms))
        };
        let first_ms = self.connections.timing_out().map(of_connection).min();
        let later_ms = now_ms.saturating_add(timeout_ms.min(idle_ms));
        self.timeout_not_before_ms = first_ms.unwrap_or(u64::MAX).min(later_ms);
    }

    /// Whether a node can take a request now. If not, connects or schedules a wake-up.
    pub(super) fn approach(&mut self, ctx: &mut Context<'_>, slot: Slot) -> bool {
        let max_in_flight = self.settings.max_in_flight;
        let usable = self.connections.get(slot).usable(max_in_flight, ctx.now);
        match usable {
            Usable::Connectable => self.connect(ctx, slot),
            Usable::At(at) => self.sleep.wake_by(at),
            Usable::AtMs(at_ms) => self.sleep.wake_by_ms(at_ms),
            Usable::Now | Usable::Later => {}
        }
        usable == Usable::Now && !self.renews_session(ctx, slot)
    }

    /// Sends `InitProducerId` if an id is needed. No data is sent without one.
    pub(super) fn init_producer_id(&mut self, ctx: &mut Context<'_>) {
        if self.idempotence.state != ProducerIdState::Wanted {
            return;
        }
        if ctx.now.as_millis() < self.producer_id_retry_ms {
            self.sleep.wake_by_ms(self.producer_id_retry_ms);
        } else {
            self.init_producer_id_now(ctx);
        }
    }

    #[cold]
    fn init_producer_id_now(&mut self, ctx: &mut Context<'_>) {
        let slot = match self.least_loaded_node(ctx) {
            LeastLoaded::Node(slot) => slot,
            LeastLoaded::Connecting(_) => return,
            LeastLoaded::Busy | LeastLoaded::Nobody => {
                let backoff_ms = self.settings.retry_backoff_ms.max(1);
                let retry_ms = ctx.now.as_millis().saturating_add(backoff_ms);
                return self.sleep.wake_by_ms(retry_ms);
            }
        };
        if self.approach(ctx, slot) {
            let id = self
                .connections
                .open_request(ctx, slot, ApiKey::InitProducerId);
            let client_id_bytes = self.client_id.len() as u32;
            let bytes = init_producer_id_request_bytes(client_id_bytes, None);
            self.transmit(ctx, slot, id, bytes);
            self.idempotence.state = ProducerIdState::Requested;
        }
    }

    /// `leastLoadedNode`: from a random start, a ready node with nothing in flight; else the one
    /// with the fewest; else one that connects; else the one whose last attempt is oldest.
    pub(super) fn least_loaded_node(&mut self, ctx: &Context<'_>) -> LeastLoaded {
        let slots = self.known_nodes();
        let start = self.draws.least_loaded_node.below(slots.len() as u64) as usize;
        let max_in_flight = self.settings.max_in_flight as usize;
        let mut fewest = None;
        let mut connecting = None;
        let mut oldest = None;
        let mut fallback = LeastLoaded::Nobody;
        for step in 0..slots.len() {
            let slot = slots[(start + step) % slots.len()];
            let connection = self.connections.get(slot);
            match connection.state {
                // A throttled node is neither a candidate nor ready. If all are throttled, a due
                // metadata update rebootstraps.
                ConnectionState::Ready if connection.is_throttled(ctx.now) => {}
                ConnectionState::Ready
                    if connection.in_flight.len() < max_in_flight
                        && !connection.is_socket_full() =>
                {
                    let load = connection.in_flight.len();
                    if fewest.is_none_or(|(least, _)| load < least) {
                        fewest = Some((load, slot));
                    }
                }
                ConnectionState::Ready => fallback = LeastLoaded::Busy,
                ConnectionState::Connecting | ConnectionState::CheckingApiVersions => {
                    connecting = Some(slot);
                }
                ConnectionState::Disconnected => {
                    let may = connection.retry_at_ms <= ctx.now.as_millis();
                    let attempted = connection.attempted;
                    if may && oldest.is_none_or(|(least, _)| attempted < least) {
                        oldest = Some((attempted, slot));
                    }
                }
            }
        }
        match (fewest, connecting, oldest) {
            (Some((_, slot)), _, _) | (None, None, Some((_, slot))) => LeastLoaded::Node(slot),
            (None, Some(slot), _) => LeastLoaded::Connecting(slot),
            (None, None, None) => fallback,
        }
    }

    /// The connections to the brokers in the metadata, or else to the bootstrap addresses.
    pub(super) fn known_nodes(&self) -> Vec<Slot> {
        if self.metadata.nodes.is_empty() {
            return (0..self.leader_partitions.len() as Slot).collect();
        }
        let brokers = self.metadata.nodes.iter();
        brokers.map(|&it| self.connections.slot_of(it)).collect()
    }

    /// Closes those of these connections that are open.
    pub(super) fn close_connections(
        &mut self,
        ctx: &mut Context<'_>,
        slots: impl IntoIterator<Item = Slot>,
    ) {
        for slot in slots {
            if self.connections.get(slot).state != ConnectionState::Disconnected {
                self.disconnect(ctx, slot, Disconnect::Local);
            }
        }
    }

    /// The client ends: connections close.
    pub(super) fn end(&mut self, ctx: &mut Context<'_>) {
        self.closing = Closing::Done;
        self.finish_callbacks(ctx);
        self.close_connections(ctx, 0..self.leader_partitions.len() as Slot * 2);
        self.wakeups.push(Wakeup::Completed);
        ctx.fact(self.rank, Fact::ClientClosed { producer: self.me });
    }
}
