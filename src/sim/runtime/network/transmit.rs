//! Computes when a message on the simulated network leaves and arrives, from the socket window,
//! link bandwidth, host bandwidth and latency.

use super::link::{RETRANSMISSION, resent};
use super::stream::{Path, Stream, wire_time};
use super::{Direction, Lane, LinkIndex, Network, Socket};
use crate::kafka::transport::SendBuffer;
use crate::sim::config::LinkConfig;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::symptom::Utilization;
use crate::sim::ids::BrokerIndex;
use crate::sim::runtime::rng::{self, Purpose};
use crate::sim::runtime::speedup::Speedup;
use crate::sim::time::{NANOS_PER_SECOND, SimSpan, SimTime};

/// After this many consecutive losses, a message gets through.
const LOSSES_MAX: u32 = 8;
/// Ethernet's largest IP packet.
const PACKET_BYTES: u32 = 1_500;
/// The shortest backlog that shows a saturated link.
const BACKLOG_MIN: SimSpan = SimSpan::from_millis(100);
/// How long a client may take to reconnect and fill its link again.
const RECONNECT_TIME: SimSpan = SimSpan::from_seconds(2);

/// One direction of a link, in one cache line.
#[derive(Clone, Debug)]
#[repr(align(64))]
pub(super) struct DirectionState {
    wire_free: SimTime,
    regular: Stream,
    cold: Option<Box<ColdState>>,
}

const _: () = assert!(size_of::<DirectionState>() == 64, "one cache line");

/// Rarely needed state, boxed to keep a direction in one cache line.
#[derive(Clone, Debug, Default)]
struct ColdState {
    /// The lanes after the regular one.
    streams: [Stream; 2],
    window_closed: Utilization,
    /// Until when a closed connection's backlog shows that the link is saturated.
    saturated_until: SimTime,
    draws: Option<rng::Stream>,
}

/// A machine's network interface.
#[derive(Clone, Debug)]
pub(super) struct Host {
    pub(super) bandwidth: Option<u64>,
    /// By [`Side`].
    queues: [Queue; 2],
}

/// A direction of a network interface.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Side {
    Egress,
    Ingress,
}

#[derive(Clone, Copy, Debug, Default)]
struct Queue {
    free_at: SimTime,
    busy: Utilization,
}

/// When a message leaves and arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Transit {
    /// The last byte is on the wire.
    pub written: SimTime,
    /// The last byte is at the other end.
    pub(crate) arrives: SimTime,
}

impl Queue {
    /// Adds work behind all other work, and returns when it is done.
    #[inline]
    fn push(&mut self, now: SimTime, span: SimSpan) -> SimTime {
        self.free_at = now.max(self.free_at) + span;
        self.busy.add(now, span);
        self.free_at
    }
}

impl Host {
    pub(super) fn new(bandwidth: Option<u64>) -> Self {
        Self {
            bandwidth,
            queues: [Queue::default(); 2],
        }
    }

    fn utilization(&self, now: SimTime) -> f64 {
        let [egress, ingress] = &self.queues;
        egress.busy.share(now).max(ingress.busy.share(now))
    }
}

impl DirectionState {
    pub(super) const NEW: Self = Self {
        wire_free: SimTime::ZERO,
        regular: Stream::NEW,
        cold: None,
    };

    /// Whether more than a round trip of data waits for the bandwidth, and not for the TCP window.
    fn is_backlogged(&self, now: SimTime, config: LinkConfig) -> bool {
        let round_trip = config.latency.times(2);
        self.wire_free.since(now) > BACKLOG_MIN.max(round_trip)
            && self.regular.written <= self.wire_free + round_trip
    }

    /// Whether a message waits for one packet only, because the link's backlog is in another
    /// connection's socket. Records wait for it, so that the link keeps to its bandwidth.
    fn overtakes(&self, socket: Socket, now: SimTime, bytes: u32) -> bool {
        let has_backlog = socket.lane == Lane::Regular
            && socket.generation <= self.regular.generation
            && now < self.regular.written;
        socket.lane == Lane::Bootstrap
            || (bytes <= PACKET_BYTES && !has_backlog && self.wire_free.since(now) > BACKLOG_MIN)
    }

    /// The extra latency of a message from jitter and loss.
    #[inline(never)]
    fn delay(
        &mut self,
        config: LinkConfig,
        (seed, link, direction): (u64, u32, Direction),
    ) -> SimSpan {
        let purpose = [Purpose::LinkForward, Purpose::LinkReverse][direction as usize];
        let draws = &mut self.cold.get_or_insert_default().draws;
        let draws = draws.get_or_insert_with(|| rng::Stream::new(seed, purpose, link, 0));
        let mut late = SimSpan::ZERO;
        let mut timeout = RETRANSMISSION;
        if config.jitter > SimSpan::ZERO {
            late += SimSpan::from_nanos(draws.below(config.jitter.as_nanos() + 1));
        }
        for _ in 0..LOSSES_MAX {
            if config.loss_ppm == 0 || draws.below(1_000_000) >= u64::from(config.loss_ppm) {
                break;
            }
            late += timeout;
            timeout = timeout.times(2);
        }
        late
    }
}

impl Network {
    /// Sends a message without records, which no window holds up.
    #[inline]
    pub(crate) fn transmit(
        &mut self,
        socket: Socket,
        direction: Direction,
        now: SimTime,
        bytes: u32,
    ) -> Transit {
        self.transmit_within(None, (socket, direction), now, bytes)
    }

    /// Sends `bytes` at `now`, at most `window` of them per round trip.
    pub(crate) fn transmit_within(
        &mut self,
        window: Option<u32>,
        (socket, direction): (Socket, Direction),
        now: SimTime,
        bytes: u32,
    ) -> Transit {
        let link = &self.links[socket.link.0 as usize];
        let config = link.now;
        let state = &mut self.direction_states[socket.link.0 as usize * 2 + direction as usize];
        let mut written = now;
        if config.bandwidth.is_some() {
            let is_busy = now < state.wire_free;
            written = now.max(state.wire_free) + wire_time(bytes, config.bandwidth);
            state.wire_free = written;
            if is_busy && direction == Direction::Forward && state.overtakes(socket, now, bytes) {
                let ahead = wire_time(bytes.saturating_add(PACKET_BYTES), config.bandwidth);
                written = written.min(now + ahead);
            }
        }
        if self.has_limited_hosts
            && let host = &mut self.hosts[link.hosts[direction as usize] as usize]
            && host.bandwidth.is_some()
        {
            let span = wire_time(bytes, host.bandwidth);
            written = written.max(host.queues[Side::Egress as usize].push(now, span));
        }
        let mut delay = config.latency;
        if config.jitter > SimSpan::ZERO || config.loss_ppm > 0 {
            delay += state.delay(config, (self.seed, link.number, direction));
        }
        let stream = match socket.lane {
            Lane::Regular => &mut state.regular,
            lane => &mut state.cold.get_or_insert_default().streams[lane as usize - 1],
        };
        if socket.generation < stream.generation {
            // The receiver has replaced this connection and ignores it.
            return Transit {
                written,
                arrives: written + delay,
            };
        }
        if socket.generation > stream.generation {
            stream.reopen(socket.generation);
        }
        let mut waited = SimSpan::ZERO;
        if let Some(window) = window {
            let path = Path {
                window,
                round_trip: config.latency.times(2),
                bandwidth: config.bandwidth,
            };
            let sent = stream.send(now, bytes, path);
            written = written.max(sent.0);
            waited = sent.1;
        }
        stream.written = stream.written.max(written);
        stream.last_arrival = stream.last_arrival.max(written + delay);
        let arrives = stream.last_arrival;
        if waited > SimSpan::ZERO {
            let cold = state.cold.get_or_insert_default();
            cold.window_closed.add(now, waited);
            self.has_closed_windows = true;
        }
        Transit { written, arrives }
    }

    /// Sends a client's request through its send buffer. Also returns when the buffer has space
    /// for the last byte, which is when TCP acknowledges the byte one buffer's length ahead of it.
    pub(crate) fn write(
        &mut self,
        socket: Socket,
        buffer: SendBuffer,
        window: u32,
        now: SimTime,
        bytes: u32,
    ) -> (Transit, SimTime) {
        let started = now + self.unsent(socket, now);
        let transit = self.transmit_within(Some(window), (socket, Direction::Forward), now, bytes);

        // The request's own pace includes its share of the host's bandwidth. Within one window, it
        // does not show the limit of a window per round trip.
        let round_trip = self.latency(socket.link).times(2).as_seconds();
        let own_pace = transit.written.since(started).as_seconds() / f64::from(bytes);
        let seconds_per_byte = own_pace.max(round_trip / f64::from(window));

        let unsent_seconds = (buffer.seconds(seconds_per_byte) - round_trip).max(0.0);
        let unsent = SimSpan::from_nanos((unsent_seconds * NANOS_PER_SECOND as f64) as u64);
        (transit, transit.written - unsent)
    }

    /// Ends a client's regular connection early: its last byte leaves at `end`, and the `discarded`
    /// bytes behind it no longer need the link or the client's interface.
    pub(crate) fn truncate(
        &mut self,
        index: LinkIndex,
        now: SimTime,
        end: SimTime,
        discarded: u32,
    ) {
        let link = &self.links[index.0 as usize];
        let host = &mut self.hosts[link.hosts[Direction::Forward as usize] as usize];
        let egress = &mut host.queues[Side::Egress as usize];
        let saved = wire_time(discarded, host.bandwidth);
        egress.free_at = egress.free_at - saved;
        egress.busy.cancel(now, saved);

        let state = &mut self.direction_states[index.0 as usize * 2 + Direction::Forward as usize];
        if state.is_backlogged(now, link.now) {
            state.cold.get_or_insert_default().saturated_until = end + RECONNECT_TIME;
        }
        state.wire_free = state.wire_free.min(end);
        state.regular.written = end;
        state.regular.last_arrival = end + link.now.latency;
    }

    /// Whether a client's requests wait for the link's bandwidth, or did until their connection
    /// closed a moment ago.
    pub(crate) fn is_saturated(&self, link: LinkIndex, now: SimTime) -> bool {
        let state = &self.direction_states[link.0 as usize * 2 + Direction::Forward as usize];
        let cold = state.cold.as_ref();
        state.is_backlogged(now, self.link_config(link))
            || cold.is_some_and(|it| now < it.saturated_until)
    }

    /// Sends the rest of one direction's queue sooner, if the link is now faster than `before`. The
    /// caller applies the result to the messages in flight.
    pub(crate) fn speed_up(
        &mut self,
        index: LinkIndex,
        direction: Direction,
        before: LinkConfig,
        now: SimTime,
    ) -> Option<Speedup> {
        let link = &self.links[index.0 as usize];
        let sender = &self.hosts[link.hosts[direction as usize] as usize];
        let rate = link.now.bandwidth.into_iter().chain(sender.bandwidth).min();
        let state = &mut self.direction_states[index.0 as usize * 2 + direction as usize];
        let speedup = Speedup::new(now, Some(now..state.wire_free), before.bandwidth, rate)?;
        if let Some(cold) = &mut state.cold {
            cold.saturated_until = now;
        }
        state.wire_free = speedup.apply(state.wire_free);
        let others = state.cold.iter_mut().flat_map(|it| &mut it.streams);
        for stream in others.chain([&mut state.regular]) {
            stream.speed_up(&speedup, before.latency);
        }
        Some(speedup)
    }

    /// Whether the receiver's bandwidth is limited. A producer receives too little to notice.
    #[inline]
    pub(crate) fn limits_ingress(&self, link: LinkIndex, direction: Direction) -> bool {
        let host = || self.links[link.0 as usize].hosts[1 - direction as usize];
        self.has_limited_hosts
            && self.hosts[host() as usize].bandwidth.is_some()
            && self.receiving_producer(link, direction).is_none()
    }

    /// When a message whose last byte is due at `now` has passed the receiver's interface.
    pub(crate) fn receive(
        &mut self,
        (link, direction): (LinkIndex, Direction),
        now: SimTime,
        bytes: u32,
    ) -> SimTime {
        let host = self.links[link.0 as usize].hosts[1 - direction as usize];
        let host = &mut self.hosts[host as usize];
        let span = wire_time(bytes, host.bandwidth);
        let ingress = &mut host.queues[Side::Ingress as usize];
        ingress.free_at = now.max(ingress.free_at + span);
        ingress.busy.add(now, span);
        ingress.free_at
    }

    /// When a bulk of background records has passed a broker's interface.
    pub(crate) fn pass_bulk(
        &mut self,
        (broker, side): (BrokerIndex, Side),
        now: SimTime,
        bytes: u64,
    ) -> SimTime {
        let host = &mut self.hosts[1 + broker.index()];
        let span = wire_time(bytes.try_into().unwrap_or(u32::MAX), host.bandwidth);
        host.queues[side as usize].push(now, span)
    }

    /// How long a broker's interface needs for what is queued on one side.
    pub(crate) fn host_backlog(
        &self,
        (broker, side): (BrokerIndex, Side),
        now: SimTime,
    ) -> SimSpan {
        let queue = self.hosts[1 + broker.index()].queues[side as usize];
        queue.free_at.since(now)
    }

    /// When TCP next retransmits on a connection that was busy when its link was cut.
    pub(crate) fn next_retransmission(&self, link: LinkIndex, now: SimTime) -> SimTime {
        resent(self.links[link.0 as usize].stopped, now)
    }

    pub(crate) fn awaits_retransmission(&self, link: LinkIndex) -> bool {
        self.links[link.0 as usize].awaits_retransmission()
    }

    /// How long it takes until everything that was sent on a connection has arrived.
    pub(crate) fn backlog(&self, socket: Socket, direction: Direction, now: SimTime) -> SimSpan {
        let stream = self.stream(socket, direction);
        stream.map_or(SimSpan::ZERO, |it| it.last_arrival.since(now))
    }

    /// How long it takes until a client's socket has sent all that it was given.
    pub(crate) fn unsent(&self, socket: Socket, now: SimTime) -> SimSpan {
        let stream = self.stream(socket, Direction::Forward);
        stream.map_or(SimSpan::ZERO, |it| it.written.since(now))
    }

    fn stream(&self, socket: Socket, direction: Direction) -> Option<&Stream> {
        let state = &self.direction_states[socket.link.0 as usize * 2 + direction as usize];
        match socket.lane {
            Lane::Regular => Some(&state.regular),
            lane => state.cold.as_ref().map(|it| &it.streams[lane as usize - 1]),
        }
    }

    /// A link's latency, bandwidth and loss, with its faults.
    pub(crate) fn link_config(&self, link: LinkIndex) -> LinkConfig {
        self.links[link.0 as usize].now
    }

    /// The share of recent time in which a sender waited for its window to open.
    #[inline]
    pub(crate) fn window_closed_share(
        &self,
        link: LinkIndex,
        direction: Direction,
        now: SimTime,
    ) -> f64 {
        let state = &self.direction_states[link.0 as usize * 2 + direction as usize];
        let cold = self.has_closed_windows.then_some(&state.cold);
        let cold = cold.and_then(Option::as_ref);
        cold.map_or(0.0, |it| it.window_closed.share(now))
    }

    /// How busy a client's interface has been, in its busier direction.
    pub(crate) fn client_utilization(&self, client: ClientIndex, now: SimTime) -> f64 {
        self.hosts[self.host_of(client)].utilization(now)
    }

    /// How busy a broker's interface has been, in its busier direction.
    pub(crate) fn broker_utilization(&self, broker: BrokerIndex, now: SimTime) -> f64 {
        self.hosts[1 + broker.index()].utilization(now)
    }
}
