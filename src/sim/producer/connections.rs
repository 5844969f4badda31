//! The TCP connections of a producer client: one per bootstrap address and one per broker.
//!
//! Source: `NetworkClient`, `ClusterConnectionStates`, `InFlightRequests`. Connecting takes a TCP
//! round trip, then those of TLS, `ApiVersions` and SASL. Up to
//! `max.in.flight.requests.per.connection` requests are then in flight, each sent only when the
//! socket's send buffer has taken all of the previous one.

use std::collections::VecDeque;

use smallvec::SmallVec;

use crate::kafka::transport::ClientTransport;
use crate::sim::cache::prefetch_from;
use crate::sim::command::operation::Address;
use crate::sim::fact::Node;
use crate::sim::fact::symptom::Logins;
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::protocol::request::{ApiKey, RequestId};
use crate::sim::runtime::access::Handshake;
use crate::sim::runtime::network::{Direction, Network};
use crate::sim::runtime::queue::Rank;
use crate::sim::time::SimTime;
use crate::sim::view::ConnectionState;

/// All connections of one client.
#[derive(Clone, Debug)]
pub(crate) struct Connections {
    pub(super) me: ProducerIndex,
    pub(super) rank: Rank,
    pub(super) transport: ClientTransport,
    pub(super) logins: Logins,
    /// The correlation id of the latest request.
    pub(super) correlation_id: u32,
    list: Vec<Connection>,
    /// Slots that may have changed since `busy` and `idlest` were brought up to date.
    touched: SmallVec<[Slot; 8]>,
    /// Slots that are waiting, with the time of their oldest request or connection attempt.
    busy: SmallVec<[(Slot, SimTime); 4]>,
    /// The least recently used idle connection, with its `used_ms`.
    idlest: Option<(u64, Slot)>,
    brokers: usize,
}

/// A connection's index: bootstrap addresses first, then brokers.
pub(crate) type Slot = u16;

/// One connection. The fields that every request reads share the first cache line.
#[derive(Clone, Debug)]
#[repr(C, align(64))]
pub(crate) struct Connection {
    /// Bytes written so far.
    pub written: u64,
    /// In-flight requests, oldest first.
    pub in_flight: VecDeque<InFlight>,
    /// When the send buffer has taken all of the last request.
    pub(crate) writable_at: SimTime,
    /// Bytes that the broker is known to have read.
    pub read: u64,
    /// Bytes that the socket buffers at both ends hold together.
    pub capacity: u32,
    /// When it was last used.
    pub(crate) used_ms: u64,
    /// Java: the end of a broker's quota throttle (KIP-219), on the client's clock.
    pub(crate) throttled_until_ms: u64,
    /// Counts connection attempts, so that messages for an earlier one can be dropped.
    pub generation: u32,
    /// The connection state.
    pub state: ConnectionState,
    /// Disconnects since it was last ready.
    pub(crate) failed_attempts: u32,
    /// Attempts since it was last ready that ended in the setup timeout.
    pub(crate) setup_failures: u32,
    /// The end of the reconnect backoff, on the client's clock.
    pub(crate) retry_at_ms: u64,
    /// When the connection attempt times out.
    pub(crate) setup_deadline_ms: u64,
    /// The address of the latest attempt, and how many SYNs were sent to it.
    pub(crate) syn: (Address, u8),
    /// When it was last attempted.
    pub(crate) attempted: SimTime,
    pub(super) latency_stats: NodeLatencyStats,
    pub(crate) handshake: Handshake,
}

/// The times by which the Java partitioner detects an unavailable node, on the client's clock.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct NodeLatencyStats {
    /// When the sender last had data ready for the node.
    pub(super) ready_ms: u64,
    /// When the sender last could drain to the node.
    pub(super) drained_ms: u64,
}

/// A request that awaits its response or, with `acks=0`, the end of its write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InFlight {
    /// The request's id in the request pool.
    pub request: RequestId,
    /// The request's API key.
    pub(crate) api: ApiKey,
    /// Whether it has `acks=0`. Such a request is always the last on its connection.
    pub(super) is_unanswered: bool,
    /// Its number among all requests of its client.
    pub(crate) correlation_id: u32,
    /// The offset in the connection's byte stream at which the request ends.
    pub(crate) stream_end: u64,
    /// When the client began to write the request. Java measures its latency from then.
    pub sent: SimTime,
    /// When the send buffer took the last byte. librdkafka measures its latency from then.
    pub(super) written: SimTime,
    /// Java: throttle time since it was sent, which does not count towards its timeout.
    pub(crate) throttled_ms: u64,
    /// librdkafka: when the request times out.
    pub deadline: SimTime,
}

/// Whether and when a request can be sent to a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Usable {
    /// A request can be sent now.
    Now,
    /// Not connected, and a connect may start now.
    Connectable,
    /// Not before this moment, when the previous request is written.
    At(SimTime),
    /// Not before the client's clock reads this, when a backoff is over.
    AtMs(u64),
    /// Not until a response arrives or the connection is set up.
    Later,
}

impl Connections {
    /// A producer's connections to a cluster of `brokers` brokers, all disconnected.
    pub(crate) fn new(
        (me, rank): (ProducerIndex, Rank),
        brokers: usize,
        transport: ClientTransport,
    ) -> Self {
        let none = Connection {
            state: ConnectionState::Disconnected,
            generation: 0,
            in_flight: VecDeque::new(),
            failed_attempts: 0,
            setup_failures: 0,
            retry_at_ms: 0,
            setup_deadline_ms: u64::MAX,
            syn: (Address::Bootstrap, 0),
            writable_at: SimTime::ZERO,
            used_ms: 0,
            attempted: SimTime::ZERO,
            throttled_until_ms: 0,
            latency_stats: NodeLatencyStats::default(),
            written: 0,
            read: 0,
            capacity: 0,
            handshake: Handshake::default(),
        };
        Self {
            me,
            rank,
            transport,
            logins: Logins::default(),
            correlation_id: 0,
            list: vec![none; brokers * 2],
            touched: SmallVec::new(),
            busy: SmallVec::new(),
            idlest: None,
            brokers,
        }
    }

    /// All connections with their slots.
    pub fn iter(&self) -> impl Iterator<Item = (Slot, &Connection)> {
        self.list
            .iter()
            .enumerate()
            .map(|(slot, connection)| (slot as Slot, connection))
    }

    /// The number of slots.
    pub fn count(&self) -> Slot {
        self.list.len() as Slot
    }

    /// The connection in a slot.
    #[inline]
    pub fn get(&self, slot: Slot) -> &Connection {
        &self.list[slot as usize]
    }

    /// The connection in a slot, which is marked as changed.
    #[inline]
    pub fn get_mut(&mut self, slot: Slot) -> &mut Connection {
        if self.touched.last() != Some(&slot) {
            self.touch(slot);
        }
        &mut self.list[slot as usize]
    }

    /// No timeout depends on these, so the connection is not marked as changed.
    #[inline]
    pub(super) fn latency_stats_mut(&mut self, slot: Slot) -> &mut NodeLatencyStats {
        &mut self.list[slot as usize].latency_stats
    }

    #[inline(never)]
    fn touch(&mut self, slot: Slot) {
        if !self.touched.contains(&slot) {
            self.touched.push(slot);
        }
    }

    #[inline]
    pub(super) fn prefetch(&self, slot: Slot) {
        prefetch_from(&self.get(slot).written, size_of::<Connection>());
    }

    /// Prefetches the connection and the link to a broker.
    #[inline]
    pub(super) fn prefetch_sending(&self, network: &Network, broker: BrokerIndex) {
        self.prefetch(self.slot_of(broker));
        network.prefetch(network.client(self.me, broker), Some(Direction::Forward));
    }

    /// The connection to a broker from metadata.
    #[inline]
    pub(crate) fn slot_of(&self, broker: BrokerIndex) -> Slot {
        (self.brokers + broker.index()) as Slot
    }

    /// The connection to a bootstrap address.
    pub(crate) fn bootstrap_slot(broker: BrokerIndex) -> Slot {
        broker.0
    }

    /// The broker that a slot connects to.
    pub(crate) fn broker_of(&self, slot: Slot) -> BrokerIndex {
        BrokerIndex((slot as usize % self.brokers) as u16)
    }

    /// The node behind a connection, as metrics and messages name it.
    pub(crate) fn node_of(&self, slot: Slot) -> Node {
        let broker = self.broker_of(slot);
        if (slot as usize) < self.brokers {
            Node::Bootstrap(broker)
        } else {
            Node::Broker(broker)
        }
    }

    /// The number of in-flight requests on all connections.
    pub fn in_flight(&self) -> usize {
        self.list
            .iter()
            .map(|connection| connection.in_flight.len())
            .sum()
    }

    /// When the oldest in-flight request or pending connection attempt started.
    #[inline]
    pub(crate) fn oldest_request(&mut self) -> Option<SimTime> {
        self.settle();
        let busy = self.busy.iter();
        let oldest = busy.fold(SimTime::NEVER, |oldest, it| oldest.min(it.1));
        (oldest != SimTime::NEVER).then_some(oldest)
    }

    /// The candidates for the next timeout: the busy connections and the longest idle one.
    pub(super) fn timing_out(&mut self) -> impl Iterator<Item = &Connection> {
        self.settle();
        let busy = self.busy.iter().map(|it| it.0);
        busy.chain(self.idlest.map(|it| it.1))
            .map(|slot| self.get(slot))
    }

    #[inline]
    fn settle(&mut self) {
        while let Some(slot) = self.touched.pop() {
            self.settle_slot(slot);
        }
    }

    #[inline(never)]
    fn settle_slot(&mut self, slot: Slot) {
        let connection = &self.list[slot as usize];
        if let Some(index) = self.busy.iter().position(|it| it.0 == slot) {
            self.busy.swap_remove(index);
        }
        if let Some(waiting_since) = connection.waiting_since() {
            self.busy.push((slot, waiting_since));
        }
        let idle = |(slot, it): (Slot, &Connection)| it.is_idle().then_some((it.used_ms, slot));
        let own = idle((slot, connection));
        self.idlest = match self.idlest {
            Some(idlest) if idlest.1 == slot && own != Some(idlest) => {
                self.iter().filter_map(idle).min()
            }
            Some(idlest) => Some(own.map_or(idlest, |own| own.min(idlest))),
            None => own,
        };
    }
}

impl Connection {
    /// When the oldest in-flight request or the pending connection attempt started.
    fn waiting_since(&self) -> Option<SimTime> {
        let request = self.in_flight.front().map(|oldest| oldest.sent);
        let is_connecting = self.state == ConnectionState::Connecting;
        request.or(is_connecting.then_some(self.attempted))
    }

    /// Whether the socket buffers hold all that they can. The broker has read the oldest request
    /// that awaits a response, and reads no further until it has responded.
    pub(crate) fn is_socket_full(&self) -> bool {
        let oldest = self.in_flight.front().filter(|sent| !sent.is_unanswered);
        let oldest = oldest.map_or(0, |sent| sent.stream_end);
        self.written - self.read.max(oldest) > u64::from(self.capacity)
    }

    /// The request that the send buffer has not yet taken whole.
    pub(super) fn being_written(&self, now: SimTime) -> Option<&InFlight> {
        let last = self.in_flight.back();
        last.filter(|it| it.is_unanswered || now < it.written)
    }

    /// The request with `acks=0` whose write has not ended.
    #[inline]
    pub(super) fn unanswered(&self) -> Option<&InFlight> {
        self.in_flight.back().filter(|it| it.is_unanswered)
    }

    /// Whether a request may be sent to this node.
    pub(crate) fn usable(&self, in_flight_max: u32, now: SimTime) -> Usable {
        match self.state {
            ConnectionState::Ready if self.is_throttled(now) => {
                Usable::AtMs(self.throttled_until_ms)
            }
            ConnectionState::Ready if self.in_flight.len() >= in_flight_max as usize => {
                Usable::Later
            }
            ConnectionState::Ready if self.is_socket_full() => Usable::Later,
            ConnectionState::Ready if self.writable_at > now => Usable::At(self.writable_at),
            ConnectionState::Ready => Usable::Now,
            ConnectionState::Connecting | ConnectionState::CheckingApiVersions => Usable::Later,
            ConnectionState::Disconnected if self.retry_at_ms > now.as_millis() => {
                Usable::AtMs(self.retry_at_ms)
            }
            ConnectionState::Disconnected => Usable::Connectable,
        }
    }

    /// When a request or the connection attempt times out, on the client's clock.
    /// A request times out once it is strictly older than the timeout.
    pub(crate) fn deadline_ms(&self, request_timeout_ms: u64) -> u64 {
        let setup = match self.state {
            ConnectionState::Connecting => self.setup_deadline_ms,
            _ => u64::MAX,
        };
        // Nearly always the oldest; a younger one may have missed a throttle time.
        let deadline = |sent: &InFlight| {
            let sent_ms = sent.sent.as_millis() + sent.throttled_ms;
            sent_ms.saturating_add(request_timeout_ms + 1)
        };
        let request = self.in_flight.iter().map(deadline).min();
        setup.min(request.unwrap_or(u64::MAX))
    }

    fn is_idle(&self) -> bool {
        self.state == ConnectionState::Ready && self.in_flight.is_empty()
    }

    /// When `connections.max.idle.ms` expires, on the client's clock; `u64::MAX` unless idle.
    #[inline]
    pub(crate) fn idle_deadline_ms(&self, connections_max_idle_ms: u64) -> u64 {
        if self.is_idle() {
            self.used_ms.saturating_add(connections_max_idle_ms)
        } else {
            u64::MAX
        }
    }

    /// Whether a broker's throttle time keeps the client from sending.
    pub(crate) fn is_throttled(&self, now: SimTime) -> bool {
        self.throttled_until_ms > now.as_millis()
    }

    /// Applies the throttle time of a response. Source: `NetworkClient.maybeThrottle`.
    pub(crate) fn throttle(&mut self, throttle_ms: u32, now: SimTime) {
        let throttle_ms = u64::from(throttle_ms);
        for sent in &mut self.in_flight {
            sent.throttled_ms += throttle_ms;
        }
        let until_ms = now.as_millis() + throttle_ms;
        self.throttled_until_ms = self.throttled_until_ms.max(until_ms);
    }
}
