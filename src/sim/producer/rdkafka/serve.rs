//! librdkafka's main thread and broker threads. A broker thread visits its partitions in turn,
//! builds Produce requests up to the backpressure limit, and writes them.
//!
//! Source: `rd_kafka_thread_main`, `rd_kafka_broker_producer_serve`,
//! `rd_kafka_toppar_producer_serve`, `rd_kafka_msgq_allow_wakeup_at`.

use std::collections::VecDeque;

use smallvec::SmallVec;

use crate::kafka::settings::RdkafkaProducerSettings;
use crate::sim::ids::BrokerIndex;
use crate::sim::producer::api::Closing;
use crate::sim::producer::connections::Slot;
use crate::sim::producer::rdkafka::toppar::{Drain, OnFirstMessage, Signal, WakeRule};
use crate::sim::producer::rdkafka::{Rdkafka, SCAN_INTERVAL};
use crate::sim::protocol::request::{ApiKey, RequestId};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::sparse::IndexSet;
use crate::sim::time::{NANOS_PER_MILLI, SimSpan, SimTime};
use crate::sim::view::ConnectionState;

/// An idempotent producer builds a request only while the partition has fewer messages than this in
/// flight (`RD_KAFKA_IDEMP_MAX_INFLIGHT`).
const IDEMPOTENT_IN_FLIGHT_MAX: u64 = 5;
/// Limit on a thread's passes at one instant. Each builds a request, so it is reached only if links
/// take no time.
const PASSES_MAX: u32 = 100_000;

/// One broker's thread.
#[derive(Clone, Debug)]
#[repr(C, align(64))]
pub(crate) struct BrokerThread {
    /// The time of its next timeout scan.
    pub(crate) scan_at: SimTime,
    /// Sorted indexes of the partitions that it serves.
    pub(crate) toppars: SmallVec<[u32; 4]>,
    /// Those of them that a pass has to visit.
    pub(super) active: IndexSet,
    /// The time of the last pass, plus the linger.
    pub(super) lingered_at: SimTime,
    /// Where the next pass begins.
    start: u32,
    /// Requests that are not on the wire yet.
    pub(crate) outbufs: VecDeque<Outgoing>,
    /// Whether it tries to connect. Only an attempt ends that, even if the need has passed.
    pub(crate) try_connect: TryConnect,
    /// Whether its last connection failed.
    pub(crate) health: Health,
    /// When it may connect again.
    pub(crate) reconnect_at: Option<SimTime>,
    /// The next wait before that, without jitter.
    pub backoff_ms: u64,
    /// Requests that timed out on the current connection.
    pub(crate) timed_out: u32,
    /// When it is done with the batches that it is compressing, and how long the last one takes.
    pub(crate) compressing: (SimTime, SimSpan),
    /// Whether its connection reached the broker by a bootstrap address, though the advertised one
    /// is broken. Such a connection carries no messages.
    pub(crate) is_bootstrap_only: bool,
    /// Whether it scans for expired messages when it next wakes.
    pub(super) is_scan_due: bool,
    /// Round trips that its connection has begun for handshakes.
    pub(super) handshake_steps: u8,
}

/// A request that waits for its socket.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Outgoing {
    /// The request's id in the request pool.
    pub request: RequestId,
    /// The request's API key.
    pub(crate) api: ApiKey,
    /// Bytes on the wire.
    pub bytes: u32,
    /// When it was queued.
    pub(crate) queued: SimTime,
    /// When it times out.
    pub deadline: SimTime,
}

/// Whether a thread tries to connect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TryConnect {
    /// It is up, or in state `INIT`.
    No,
    /// It waits for the end of its backoff, or is connecting.
    Yes,
}

/// The outcome of a broker's last connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Health {
    /// It has not failed since any broker last came up.
    Fine,
    /// It could not be made, or ended unexpectedly.
    Down,
    /// The latest metadata does not list the broker.
    Decommissioned,
}

/// What a visit to a partition found.
enum Visit {
    /// A request was built.
    Built,
    /// Nothing to do before this moment.
    NotBefore(SimTime),
    /// Messages are blocked by the socket, a response, the connection or another partition.
    Held,
}

impl BrokerThread {
    /// A thread that has just started.
    pub fn new(now: SimTime, settings: &RdkafkaProducerSettings) -> Self {
        Self {
            toppars: SmallVec::new(),
            start: 0,
            outbufs: VecDeque::new(),
            active: IndexSet::default(),
            lingered_at: now,
            scan_at: now + SCAN_INTERVAL,
            try_connect: TryConnect::No,
            health: Health::Fine,
            reconnect_at: None,
            backoff_ms: settings.connections.reconnect_backoff_ms,
            timed_out: 0,
            compressing: (SimTime::ZERO, SimSpan::ZERO),
            is_bootstrap_only: false,
            is_scan_due: false,
            handshake_steps: 0,
        }
    }
}

impl Rdkafka {
    /// All threads do what is due now.
    pub(super) fn run(&mut self, ctx: &mut Context<'_>) {
        if self.closing == Closing::Done {
            self.wakes_at = SimTime::NEVER;
            return;
        }
        if self.reports.polled > 0 {
            self.continue_poll(ctx);
        }
        let mut wakes_at = self.run_main(ctx).min(self.watch_callbacks(ctx.now));
        let mut from = 0;
        loop {
            let (due, earliest) = self.alarms.next_due(from, ctx.now);
            wakes_at = wakes_at.min(earliest);
            let Some(broker) = due else { break };
            self.serve(ctx, broker);
            wakes_at = wakes_at.min(self.alarms.of(broker));
            from = broker.0 + 1;
        }
        if std::mem::take(&mut self.is_main_due) || self.is_drained() {
            // Something failed or the epoch ended: the main thread acts before anything else.
            wakes_at = ctx.now;
        }
        self.wakes_at = wakes_at;
        self.finish_closing(ctx);
    }

    /// Runs the main thread's timers, and returns the next one.
    fn run_main(&mut self, ctx: &mut Context<'_>) -> SimTime {
        self.statistics.run(ctx.now);
        self.serve_bootstrap(ctx);
        let mut next = self.statistics.emit_at.min(self.serve_metadata(ctx));
        next = next.min(self.serve_producer_id(ctx));
        next = next.min(self.serve_transaction(ctx));
        next = next.min(self.serve_coordinator(ctx));
        next.min(self.bootstrap.next_timer())
    }

    /// Runs one broker thread until it has to sleep.
    fn serve(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex) {
        self.statistics.brokers[broker.index()].wakeups += 1;
        let slot = self.connections.slot_of(broker);
        self.finish_write(ctx, slot);
        self.alarms.set(broker, SimTime::NEVER);
        self.time_out_requests(ctx, slot);
        if std::mem::take(&mut self.threads[broker.index()].is_scan_due) {
            self.expire_messages(ctx, broker);
        }
        let mut sleep = SimTime::NEVER;
        for _ in 0..PASSES_MAX {
            let (built, next) = self.pass(ctx, broker);
            sleep = next;
            self.write(ctx, slot);
            if built == 0 || self.space(ctx.now, broker) == 0 {
                break;
            }
        }
        let reconnect_at = self.keep_connected(ctx, slot);
        self.alarms.set_by(broker, reconnect_at);
        let sleep = sleep.min(self.next_scan(slot));
        self.sleep(broker, ctx.now, sleep);
        // Wake again when the socket is writable.
        let writable_at = self.connections.get(slot).writable_at;
        if writable_at > ctx.now {
            self.alarms.set_by(broker, writable_at);
        }
    }

    /// The thread's sleep is whole milliseconds from now, so it may end late.
    fn sleep(&mut self, broker: BrokerIndex, now: SimTime, until: SimTime) {
        if until == SimTime::NEVER {
            return;
        }
        let millis = until.since(now).as_nanos().div_ceil(NANOS_PER_MILLI);
        self.alarms
            .set_by(broker, now + SimSpan::from_millis(millis));
    }

    /// Visits every active partition once, from a rotating start. Returns how many built a request,
    /// and when the next becomes ready.
    fn pass(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex) -> (u32, SimTime) {
        let lingered_at = ctx.now + self.linger();
        let thread = &mut self.threads[broker.index()];
        let count = thread.toppars.len() as u32;
        let start = thread.start.checked_rem(count).unwrap_or(0);
        thread.start = if start + 1 < count { start + 1 } else { 0 };
        thread.lingered_at = lingered_at;
        let first = thread.toppars.get(start as usize).copied();
        let mut built = 0;
        let mut next = SimTime::NEVER;
        for toppar_index in thread.active.rotated(first.unwrap_or(0)) {
            match self.visit(ctx, broker, toppar_index) {
                Visit::Built => built += 1,
                Visit::NotBefore(at) => next = next.min(at),
                Visit::Held => {}
            }
        }
        (built, next)
    }

    /// How many requests may be built: as many as may wait for the socket, less those that do.
    fn space(&self, now: SimTime, broker: BrokerIndex) -> usize {
        let slot = self.connections.slot_of(broker);
        let connection = self.connections.get(slot);
        let is_writing = connection.writable_at > now || connection.unanswered().is_some();
        let waiting = self.threads[broker.index()].outbufs.len() + usize::from(is_writing);
        (self.settings.backpressure_requests_max as usize).saturating_sub(waiting)
    }

    fn visit(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex, toppar_index: u32) -> Visit {
        if self.toppars[toppar_index as usize].queued.messages == 0 {
            let wake = self.wake_rule_when_empty(ctx.now);
            let toppar = &mut self.toppars[toppar_index as usize];
            toppar.take_over();
            toppar.wake = wake;
            // Further visits would change nothing that matters: its next message wakes the thread.
            toppar.is_active = false;
            self.threads[broker.index()].active.remove(toppar_index);
            self.active.remove(toppar_index);
            return Visit::NotBefore(SimTime::NEVER);
        }
        let may_send = self.fatal.is_none()
            && self.lets_pass(toppar_index)
            && self.adopt_producer_id(toppar_index);
        let mut space = if may_send {
            self.space(ctx.now, broker)
        } else {
            0
        };
        if space == 0 {
            return Visit::Held;
        }
        self.toppars[toppar_index as usize].take_over();
        let ready = self.ready_at(toppar_index, ctx.now);
        if self.settings.idempotence.is_on() {
            space = space.min(self.idempotent_space(toppar_index));
        }
        let slot = self.connections.slot_of(broker);
        let is_up = self.connections.get(slot).state == ConnectionState::Ready
            && !self.threads[broker.index()].is_bootstrap_only;
        match ready {
            Some(at) => return Visit::NotBefore(at),
            None if space == 0 || !is_up => return Visit::Held,
            None => {}
        }
        let mut built = false;
        for _ in 0..space {
            built |= self.build(ctx, broker, toppar_index).is_some();
            if self.toppars[toppar_index as usize].queued.messages == 0 {
                break;
            }
        }
        let rest = self.ready_at(toppar_index, ctx.now);
        match (built, rest) {
            (true, _) => Visit::Built,
            (false, Some(at)) => Visit::NotBefore(at),
            (false, None) => Visit::Held,
        }
    }

    /// When a partition will be ready to send, or `None` if it is now. Also sets its wake rule.
    fn ready_at(&mut self, toppar_index: u32, now: SimTime) -> Option<SimTime> {
        let linger = self.linger();
        let settings = &self.settings;
        let count_max = u64::from(settings.batch_messages_max);
        let size_max = u64::from(settings.batch_size_bytes);
        let when_empty = self.wake_rule_when_empty(now);
        let toppar = &mut self.toppars[toppar_index as usize];
        let Some((head, not_before)) = toppar.head() else {
            toppar.wake = when_empty;
            return Some(SimTime::NEVER);
        };
        let at = if not_before > now {
            not_before
        } else {
            now.max(head.enqueued + linger)
        };
        let queued = toppar.queued;
        let is_held = not_before > now;
        let is_full = queued.messages >= count_max || queued.bytes >= size_max;
        let is_ready = now >= at || (is_full && !is_held);
        let signals = is_ready || is_full;
        toppar.wake = WakeRule {
            at,
            first: OnFirstMessage::Waits,
            messages: count_max.saturating_sub(queued.messages),
            bytes: size_max.saturating_sub(queued.bytes),
            signal: if signals { Signal::On } else { Signal::Off },
        };
        (!is_ready).then_some(at)
    }

    /// Whether a partition takes part in the present transaction, if there are transactions.
    fn lets_pass(&self, toppar_index: u32) -> bool {
        let own = self.transactions.as_ref();
        own.is_none_or(|own| own.lets_pass(toppar_index))
    }

    fn wake_rule_when_empty(&self, now: SimTime) -> WakeRule {
        WakeRule {
            at: now + self.linger(),
            first: OnFirstMessage::Wakes,
            messages: u64::from(self.settings.batch_messages_max),
            bytes: u64::from(self.settings.batch_size_bytes),
            signal: Signal::Off,
        }
    }

    /// How many requests idempotence allows. The limit counts messages in flight, not requests.
    fn idempotent_space(&mut self, toppar_index: u32) -> usize {
        let toppar = &mut self.toppars[toppar_index as usize];
        if toppar.sequences.drain == Drain::Until {
            if toppar.in_flight > 0 {
                return 0;
            }
            toppar.sequences.drain = Drain::No;
        }
        IDEMPOTENT_IN_FLIGHT_MAX.saturating_sub(toppar.in_flight) as usize
    }

    /// Writes queued requests while the socket and `max.in.flight` allow.
    pub(super) fn write(&mut self, ctx: &mut Context<'_>, slot: Slot) {
        loop {
            let connection = self.connections.get(slot);
            let is_ready = connection.state == ConnectionState::Ready;
            let is_full = connection.in_flight.len() >= self.settings.max_in_flight as usize;
            if !is_ready
                || is_full
                || connection.writable_at > ctx.now
                || connection.is_socket_full()
                || connection.unanswered().is_some()
            {
                return;
            }
            if self.renews_session(ctx, slot) {
                return;
            }
            let Some(out) = self.thread_mut(slot).outbufs.pop_front() else {
                return;
            };
            self.transmit(ctx, slot, out);
            if out.api == ApiKey::Produce {
                self.counts.batches.request_bytes += u64::from(out.bytes);
                self.count_cross_rack(ctx, ctx.requests.get(out.request).broker, out.bytes);
            }
            self.finish_write(ctx, slot);
        }
    }

    /// Completes a request with `acks=0` once the socket has taken its last byte (`rd_kafka_send`).
    #[inline]
    pub(super) fn finish_write(&mut self, ctx: &mut Context<'_>, slot: Slot) {
        if let Some(id) = self.connections.finish_write(ctx, slot) {
            self.complete_produce(ctx, id);
            ctx.requests.release(id);
        } else if let Some(&sent) = self.connections.get(slot).unanswered() {
            self.connections.get_mut(slot).writable_at = sent.written;
        }
    }

    /// Returns the requests that the socket has not taken whole to the output buffers, where
    /// librdkafka keeps them. The caller must close the connection if there are any.
    #[cold]
    pub(super) fn take_back_writes(&mut self, ctx: &mut Context<'_>, slot: Slot) -> bool {
        let count = self.connections.abandon_writes(ctx, slot);
        let in_flight = &mut self.connections.get_mut(slot).in_flight;
        let unwritten = in_flight.split_off(in_flight.len() - count);

        for sent in unwritten.into_iter().rev() {
            // The output buffers own two references, and the network still has its own.
            ctx.requests.hold(sent.request);
            self.thread_mut(slot).outbufs.push_front(Outgoing {
                request: sent.request,
                api: sent.api,
                bytes: ctx.requests.get(sent.request).bytes,
                queued: sent.sent,
                deadline: sent.deadline,
            });
        }
        count > 0
    }

    /// Bytes of a Produce request to a broker of another rack, where both racks are known.
    fn count_cross_rack(&mut self, ctx: &Context<'_>, broker: BrokerIndex, bytes: u32) {
        let own = ctx.config.producers[self.me.index()].rack.as_ref();
        let other = ctx.config.brokers[broker.index()].rack.as_ref();
        if own.zip(other).is_some_and(|(own, other)| own != other) {
            self.counts.cross_rack_bytes += u64::from(bytes);
        }
    }

    /// Writes a request to the socket.
    pub(super) fn transmit(&mut self, ctx: &mut Context<'_>, slot: Slot, out: Outgoing) {
        let (compressed, took) = self.thread(slot).compressing;
        let start = ctx.now.max(compressed).max(out.queued);
        let written = self
            .connections
            .write(ctx, (out.request, out.bytes), start, out.deadline);
        // The thread compresses its next batch while the kernel sends this one.
        self.connections.get_mut(slot).writable_at = start.max(written - took);
        let statistics = self.statistics_of(slot);
        statistics.written(out.api, out.bytes, (ctx.now, written.since(out.queued)));
    }
}
