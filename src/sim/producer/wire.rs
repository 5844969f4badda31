//! Socket operations shared by the Java and librdkafka producers: connecting, handshakes, writing
//! requests to the simulated network, and closing.

use crate::compact::Sort;
use crate::sim::command::operation::{Address, AddressFault};
use crate::sim::config::host::ClientIndex;
use crate::sim::producer::connections::{Connections, InFlight, Slot};
use crate::sim::protocol::SEGMENT_BYTES;
use crate::sim::protocol::request::{ApiKey, Part, RequestId};
use crate::sim::runtime::access::{Handshake, Progress};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::{Channel, Event, Message};
use crate::sim::runtime::network::{Direction, Lane};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ConnectionState;

/// `net.ipv4.tcp_syn_retries`.
const SYN_RETRIES: u8 = 6;
/// A client fills its socket at 1 Gbit/s, or at the rate of a faster link. If writes took no time,
/// librdkafka would build its requests in another order than the recorded one.
const WRITE_TIME_PER_BYTE: SimSpan = SimSpan::from_nanos(8);

/// Which end of a connection closed it.
#[derive(Clone, Copy, Debug)]
pub(super) enum ClosedBy {
    Client,
    Peer,
}

impl Connections {
    /// The identifier of a slot's current connection, which network messages carry.
    pub fn channel(&self, slot: Slot) -> Channel {
        Channel {
            producer: self.me,
            slot,
            generation: self.get(slot).generation,
        }
    }

    /// Whether `channel` is the current, open connection of its slot.
    #[inline]
    pub(crate) fn is_current(&self, channel: Channel) -> bool {
        let connection = self.get(channel.slot);
        connection.generation == channel.generation
            && connection.state != ConnectionState::Disconnected
    }

    /// Starts a new connection in a slot, to this address of its broker.
    pub(super) fn connect(&mut self, ctx: &mut Context<'_>, slot: Slot, address: Address) {
        let broker = self.broker_of(slot);
        let capacity = self.transport.buffers.send_window
            + ctx.config.broker_transport(broker).listener.receive_window;
        let connection = self.get_mut(slot);
        connection.state = ConnectionState::Connecting;
        connection.generation += 1;
        connection.attempted = ctx.now;
        connection.used_ms = ctx.now.as_millis();
        connection.writable_at = SimTime::ZERO;
        connection.written = 0;
        connection.read = 0;
        connection.capacity = capacity;
        connection.handshake = Handshake::default();
        connection.syn = (address, 0);
        self.send_syn(ctx, slot);
    }

    /// Sends or retransmits a SYN. Linux waits 1 s, and twice as long after each retransmission.
    pub(super) fn send_syn(&mut self, ctx: &mut Context<'_>, slot: Slot) {
        let broker = self.broker_of(slot);
        let channel = self.channel(slot);
        let (address, sent) = self.get(slot).syn;
        self.get_mut(slot).syn.1 += 1;
        let latency = ctx.network.latency(ctx.network.client(self.me, broker));
        let (delay, message) =
            match ctx.try_address((ClientIndex::Producer(self.me), broker), address) {
                None => return self.emit(ctx, slot, Message::Connect(channel)),
                Some(AddressFault::Dropped) if sent <= SYN_RETRIES => (
                    SimSpan::from_seconds(1 << sent),
                    Message::SynTimeout(channel),
                ),
                // A DNS query takes a round trip, too.
                Some(_) => (latency.times(2), Message::Refused(channel)),
            };
        ctx.network.expect(self.me, ctx.now + delay);
        ctx.queue
            .push(ctx.now + delay, self.rank, Event::Deliver(message));
    }

    /// Moves a connection's setup or re-authentication on. A failure closes the socket.
    pub(super) fn shake_hands(&mut self, ctx: &mut Context<'_>, slot: Slot) -> Progress {
        let ends = (ClientIndex::Producer(self.me), self.broker_of(slot));
        let transport = self.transport;
        let connection = self.get_mut(slot);
        let progress = connection.handshake.advance(ctx, ends, transport);
        connection.state = match progress {
            Progress::Ready => ConnectionState::Ready,
            _ => ConnectionState::CheckingApiVersions,
        };
        let outcomes = if connection.handshake.is_renewal() {
            &mut self.logins.reauthentication
        } else {
            &mut self.logins.authentication
        };
        match progress {
            Progress::Exchange(_) => {}
            Progress::Closed(_) => self.close(ctx, slot),
            Progress::Ready => outcomes.successful += 1,
            Progress::Failed(_) => {
                outcomes.failed += 1;
                self.close(ctx, slot);
            }
        }
        progress
    }

    /// Tells the broker that the client has closed its end.
    pub fn close(&self, ctx: &mut Context<'_>, slot: Slot) {
        self.discard_unsent(ctx, slot, ClosedBy::Client);
        self.emit(ctx, slot, Message::Closed(self.channel(slot)));
    }

    /// Discards the requests in an ending connection's send buffer that will never arrive.
    ///
    /// The kernel goes on sending after `close()`, until the broker's next response makes it reset
    /// the connection. A request that the client has not finished writing stays incomplete.
    #[cold]
    pub(super) fn discard_unsent(&self, ctx: &mut Context<'_>, slot: Slot, by: ClosedBy) {
        let channel = self.channel(slot);
        let socket = ctx.network.producer_socket(channel);
        let latency = ctx.network.latency(socket.link);
        if socket.lane != Lane::Regular || ctx.network.unsent(socket, ctx.now) <= latency.times(2) {
            return;
        }

        // Each request that has not left, with the time at which its last byte would.
        let mut unsent = Vec::new();
        for (arrives, event) in ctx.queue.iter() {
            if let Event::Deliver(Message::Request(id)) = event
                && ctx.requests.get(id).channel == channel
                && ctx.now < arrives - latency
            {
                unsent.push((arrives - latency, id));
            }
        }
        unsent.stable_sort_by_key(|&(_, id)| ctx.requests.get(id).stream_end);

        let mut reset_at = match by {
            ClosedBy::Client => SimTime::NEVER,
            ClosedBy::Peer => ctx.now,
        };
        let mut end = ctx.now;
        let mut discarded = Vec::new();
        for (leaves, id) in unsent {
            let request = ctx.requests.get(id);
            if request.abandoned <= ctx.now || reset_at < leaves {
                discarded.push(id);
                continue;
            }
            end = leaves;
            if !request.is_unanswered() {
                reset_at = reset_at.min(leaves + latency.times(2));
            }
        }
        if discarded.is_empty() {
            return;
        }

        ctx.queue.remove(|event| match event {
            Event::Deliver(Message::Request(id)) => discarded.contains(&id),
            _ => false,
        });
        let mut bytes = 0_u32;
        for id in discarded {
            bytes = bytes.saturating_add(ctx.requests.get(id).bytes);
            ctx.requests.release(id);
        }
        ctx.network.truncate(socket.link, ctx.now, end, bytes);
    }

    fn emit(&self, ctx: &mut Context<'_>, slot: Slot, message: Message) {
        let socket = ctx.network.producer_socket(self.channel(slot));
        let transit = ctx
            .network
            .transmit(socket, Direction::Forward, ctx.now, SEGMENT_BYTES);
        ctx.queue
            .push(transit.arrives, self.rank, Event::Deliver(message));
    }

    /// Writes a request from `start` on, and returns when the socket has taken its last byte.
    /// `deadline` is librdkafka's timeout for it.
    pub fn write(
        &mut self,
        ctx: &mut Context<'_>,
        (id, bytes): (RequestId, u32),
        start: SimTime,
        deadline: SimTime,
    ) -> SimTime {
        let request = ctx.requests.get_mut(id);
        let listener = ctx.config.broker_transport(request.broker).listener;
        let buffers = self.transport.buffers;
        let window = buffers.send_window.min(listener.receive_window);
        let socket = ctx.network.producer_socket(request.channel);
        let connection = self.get(request.channel.slot);
        let unread = connection.written - connection.read + u64::from(bytes);

        let network = &mut *ctx.network;
        let (transit, space_at) = if unread <= u64::from(buffers.send_buffer.bytes_min) {
            let stream = (socket, Direction::Forward);
            let transit = network.transmit_within(Some(window), stream, start, bytes);
            (transit, start)
        } else {
            network.write(socket, buffers.send_buffer, window, start, bytes)
        };
        let copied = start + WRITE_TIME_PER_BYTE.times(bytes.into());
        let written = copied.max(space_at).min(transit.written);
        ctx.queue.push(
            transit.arrives,
            self.rank,
            Event::Deliver(Message::Request(id)),
        );

        self.correlation_id = self.correlation_id.wrapping_add(1);
        let correlation_id = self.correlation_id;
        let connection = self.get_mut(request.channel.slot);
        connection.written += u64::from(bytes);
        connection.writable_at = written;
        connection.used_ms = ctx.now.as_millis();
        request.bytes = bytes;
        request.sent = ctx.now;
        request.stream_end = connection.written;
        // With `acks=0`, only a wait for space delays the delivery result.
        let is_unanswered = request.is_unanswered();
        let is_done = is_unanswered && written <= copied;
        connection.in_flight.push_back(InFlight {
            request: id,
            api: request.api,
            is_unanswered,
            correlation_id,
            stream_end: connection.written,
            sent: ctx.now,
            written: if is_done { ctx.now } else { written },
            throttled_ms: 0,
            deadline,
        });
        written
    }

    /// The in-flight requests that the socket has not taken whole. They are the last ones.
    pub(super) fn unwritten<'a>(
        &'a self,
        ctx: &Context<'_>,
        slot: Slot,
    ) -> impl Iterator<Item = &'a InFlight> + use<'a> {
        let connection = self.get(slot);
        let capacity = u64::from(connection.capacity);
        let mut taken = connection.read + capacity;
        if taken < connection.written {
            taken = self.read_by_broker(ctx, slot) + capacity;
        }

        let now = ctx.now;
        let is_written = move |it: &&InFlight| it.written <= now && it.stream_end <= taken;
        connection.in_flight.iter().skip_while(is_written)
    }

    /// The offset in a connection's byte stream up to which its broker makes room for a write.
    #[cold]
    fn read_by_broker(&self, ctx: &Context<'_>, slot: Slot) -> u64 {
        let connection = self.get(slot);
        let link = ctx.network.client(self.me, self.broker_of(slot));
        // The client may run ahead of the broker by up to the link's latency.
        let known_at = ctx.now - ctx.network.latency(link);
        let is_slow = ctx.network.is_open(link) && ctx.network.is_saturated(link, ctx.now);

        let mut read = connection.read;
        for sent in &connection.in_flight {
            let request = ctx.requests.get(sent.request);
            let was_read = SimTime::ZERO < request.queued && request.queued < known_at;
            // On a slow link, the broker reads its next request as it arrives. Window updates
            // lag by less than half of the buffers.
            let start = sent.stream_end - u64::from(request.bytes);
            let is_next = start < connection.read + u64::from(connection.capacity / 2);
            if was_read || (is_slow && is_next) {
                read = read.max(sent.stream_end);
            }
        }
        read
    }

    /// Removes a request with `acks=0` once the socket has taken its last byte. The caller
    /// completes and releases the returned request.
    #[inline]
    pub(super) fn finish_write(&mut self, ctx: &mut Context<'_>, slot: Slot) -> Option<RequestId> {
        let sent = *self.get(slot).unanswered()?;
        if self.unwritten(ctx, slot).next().is_some() {
            return None;
        }

        let connection = self.get_mut(slot);
        connection.in_flight.pop_back();
        let made_room = sent.stream_end.saturating_sub(connection.capacity.into());
        connection.read = connection.read.max(made_room);
        if sent.sent == ctx.now {
            return Some(sent.request);
        }
        Some(self.without_results(ctx, slot, sent.request))
    }

    /// Exchanges the client's reference for a copy of the request without the broker's results,
    /// which a client with `acks=0` never learns.
    #[cold]
    fn without_results(&self, ctx: &mut Context<'_>, slot: Slot, id: RequestId) -> RequestId {
        let parts = ctx.requests.get(id).parts.clone();
        let as_sent = |part: Part| Part {
            error: None,
            current_leader: None,
            ..part
        };
        ctx.requests.release(id);

        let copy = self.open_request(ctx, slot, ApiKey::Produce);
        ctx.requests.get_mut(copy).parts = parts.into_iter().map(as_sent).collect();
        // The network does not hold the copy.
        ctx.requests.release(copy);
        copy
    }

    /// Gives up the writes of a connection that is about to close, so that no broker gets their
    /// requests. Returns how many of the last in-flight requests that concerns.
    #[cold]
    pub(super) fn abandon_writes(&self, ctx: &mut Context<'_>, slot: Slot) -> usize {
        let mut count = 0;
        for sent in self.unwritten(ctx, slot) {
            ctx.requests.get_mut(sent.request).abandoned = ctx.now;
            count += 1;
        }
        count
    }

    /// Allocates an empty request for a connection.
    pub(crate) fn open_request(&self, ctx: &mut Context<'_>, slot: Slot, api: ApiKey) -> RequestId {
        ctx.requests
            .open(self.channel(slot), self.broker_of(slot), api, ctx.now)
    }

    /// Handles process death: closes all sockets and drops their in-flight requests.
    pub(crate) fn hang_up(&mut self, ctx: &mut Context<'_>) {
        for slot in 0..self.count() {
            self.abandon_writes(ctx, slot);
            let connection = self.get_mut(slot);
            for sent in std::mem::take(&mut connection.in_flight) {
                ctx.requests.release(sent.request);
            }
            if connection.state == ConnectionState::Disconnected {
                continue;
            }
            connection.state = ConnectionState::Disconnected;
            self.close(ctx, slot);
        }
    }
}
