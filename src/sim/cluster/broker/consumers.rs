//! Requests of consumers at a broker: connections, metadata, offsets, fetches.
//!
//! Source: `KafkaApis.handleFetchRequest`, `DelayedFetch`, `ReplicaManager.fetchMessages`. Like all
//! others, a connection has one request in hand at a time: a fetch that waits for records holds up
//! what comes behind it.
//!
//! Simplification: reading takes no time at the disk, however old the records are.

use crate::kafka::error::ErrorCode;
use crate::kafka::settings::{IsolationLevel, OffsetReset, TopicCreation};
use crate::kafka::wire::API_VERSIONS_RESPONSE_BYTES;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::broker::sockets::Write;
use crate::sim::cluster::broker::{Process, authorize};
use crate::sim::environment::ClientIndex;
use crate::sim::ids::{BrokerIndex, ConsumerIndex, PartitionIndex, TopicIndex};
use crate::sim::log::batches::FetchMinimum;
use crate::sim::log::transactions::producer_states::Hide;
use crate::sim::protocol::consumer::{
    CallId, ConnectionId, ConsumerRequest, ConsumerResponse, Fetch,
};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::{Event, Message};
use crate::sim::runtime::network::Way;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::SimSpan;

/// Bytes of a TCP segment without payload.
const SEGMENT_BYTES: u32 = 40;
/// Bytes of a response to a fetch without records, and of each partition that has any.
const FETCH_RESPONSE_BYTES: u32 = 60;
const FETCH_RESPONSE_PARTITION_BYTES: u32 = 45;
/// Bytes of a small answer.
const SMALL_RESPONSE_BYTES: u32 = 50;
/// Bytes of a partition in a response about offsets.
const OFFSET_BYTES: u32 = 26;

impl Cluster {
    /// A consumer's request, or its connection attempt, is there.
    pub(crate) fn on_call(&mut self, ctx: &mut Context<'_>, id: CallId) {
        let Some(call) = ctx.calls.get(id) else {
            return;
        };
        let wire = call.wire;
        let broker = &mut self.brokers[wire.broker().index()];
        if matches!(call.ask, ConsumerRequest::Connect) {
            if matches!(broker.process, Process::Down | Process::Starting) {
                return transmit(ctx, id, ConsumerResponse::Refused, SEGMENT_BYTES);
            }
            broker.consumers.open(wire, ctx.now);
            return transmit(ctx, id, ConsumerResponse::Accepted, SEGMENT_BYTES);
        }
        let Some(socket) = broker.consumers.get_mut(wire) else {
            ctx.calls.take(id);
            return send_reset(ctx, wire);
        };
        if let Some(id) = socket.receive(id) {
            self.start_call(ctx, wire.broker(), id);
        }
    }

    /// Resets the connections of some consumers at a broker.
    pub fn reset_consumers(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        whose: impl Fn(ConsumerIndex) -> bool,
    ) {
        for wire in self.close_consumers(ctx, at, whose) {
            send_reset(ctx, wire);
        }
    }

    /// Closes a broker's ends of the connections of some consumers, and returns which they were;
    /// nobody is told.
    pub fn close_consumers(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        whose: impl Fn(ConsumerIndex) -> bool,
    ) -> Vec<ConnectionId> {
        let closed = self.brokers[at.index()]
            .consumers
            .close_all(|it| whose(it.key.consumer));
        for &id in closed.iter().flat_map(|socket| &socket.pending) {
            ctx.calls.take(id);
        }
        closed.iter().map(|socket| socket.key).collect()
    }

    /// A broker's process is gone: what it owed to consumers is lost.
    pub(crate) fn drop_calls(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        self.drop_group_calls(ctx, at);
        for index in self.brokers[at.index()].replica_of.clone() {
            let is_led = self.partitions[index.index()].is_led_by(at);
            if is_led {
                for id in std::mem::take(&mut self.partitions[index.index()].readers) {
                    ctx.calls.take(id);
                }
            }
        }
        self.reset_consumers(ctx, at, |_| true);
    }

    /// Queues the request for a handler, which it occupies only if the broker is slowed down.
    fn start_call(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, id: CallId) {
        let broker = &mut self.brokers[at.index()];
        let start = broker.handlers.acquire(ctx.now, broker.handler_threads());
        let done = start + broker.slowed_by;
        broker.handlers.occupy(start, done);
        if done == ctx.now {
            return self.handle_call(ctx, id);
        }
        let event = Event::CallHandled {
            broker: at,
            incarnation: broker.incarnation,
            call: id,
        };
        ctx.queue.push(done, Rank::broker(at), event);
    }

    /// A handler is done with a request that it could not serve at once.
    pub(crate) fn on_call_handled(
        &mut self,
        ctx: &mut Context<'_>,
        (at, incarnation): (BrokerIndex, u32),
        id: CallId,
    ) {
        let broker = &mut self.brokers[at.index()];
        if broker.incarnation != incarnation {
            ctx.calls.take(id);
        } else if broker.process == Process::Paused {
            broker.stalled_calls.push(id);
        } else {
            self.handle_call(ctx, id);
        }
    }

    /// A request takes effect.
    pub(crate) fn handle_call(&mut self, ctx: &mut Context<'_>, id: CallId) {
        if ctx.access.authorizer.is_some()
            && let Some(exception) = authorize::call(ctx, id)
        {
            let denied = ConsumerResponse::Denied(exception);
            return self.respond_to_consumer(ctx, id, denied, SMALL_RESPONSE_BYTES);
        }
        let Some(call) = ctx.calls.get_mut(id) else {
            return;
        };
        let at = call.wire.broker();
        if let ConsumerRequest::Fetch(fetch) = &mut call.ask {
            let mut fetch = Fetch {
                limits: fetch.limits,
                parts: std::mem::take(&mut fetch.parts),
                hidden: Vec::new(),
            };
            return self.on_consumer_fetch(ctx, (at, id), &mut fetch);
        }
        match std::mem::replace(&mut call.ask, ConsumerRequest::ApiVersions) {
            ConsumerRequest::Metadata(topics, creation) => {
                self.tell_metadata(ctx, id, &topics, creation);
            }
            ConsumerRequest::FindCoordinator(group) => {
                let coordinator = self.coordinator_of(ctx.config, group);
                let answer = ConsumerResponse::Coordinator(coordinator);
                self.respond_to_consumer(ctx, id, answer, SMALL_RESPONSE_BYTES);
            }
            ConsumerRequest::ListOffsets(reset, partitions) => {
                self.tell_offsets(ctx, (at, id), reset, &partitions);
            }
            ConsumerRequest::ApiVersions | ConsumerRequest::Connect | ConsumerRequest::Fetch(_) => {
                self.respond_to_consumer(
                    ctx,
                    id,
                    ConsumerResponse::Nothing,
                    API_VERSIONS_RESPONSE_BYTES,
                );
            }
            ask => self.on_group_request(ctx, at, (id, ask)),
        }
    }

    fn tell_metadata(
        &mut self,
        ctx: &mut Context<'_>,
        id: CallId,
        topics: &[TopicIndex],
        creation: TopicCreation,
    ) {
        let Some(at) = ctx.calls.get(id).map(|call| call.wire.broker()) else {
            return;
        };
        let image = self.brokers[at.index()].image.clone();
        let bytes = self.metadata_bytes(ctx.config, &image, topics);
        if creation == TopicCreation::Allowed {
            self.auto_create(ctx, topics);
        }
        self.respond_to_consumer(ctx, id, ConsumerResponse::Metadata(image), bytes);
    }

    /// `ListOffsets`: the first offset kept, or the one after the last that is committed.
    fn tell_offsets(
        &mut self,
        ctx: &mut Context<'_>,
        (at, id): (BrokerIndex, CallId),
        reset: OffsetReset,
        partitions: &[PartitionIndex],
    ) {
        let consumer = ctx.calls.get(id).map(|call| call.wire.consumer);
        let isolation = consumer.map_or(IsolationLevel::ReadUncommitted, |consumer| {
            let settings = &ctx.config.consumers[consumer.index()].settings;
            settings.fetch.isolation
        });
        let offsets = partitions
            .iter()
            .map(|&index| {
                let partition = &self.partitions[index.index()];
                let offset = match partition.readable_by(at, isolation) {
                    None => Err(ErrorCode::NotLeaderOrFollower),
                    Some(_) if reset == OffsetReset::Earliest => {
                        Ok(Some(partition.log.start_offset()))
                    }
                    Some(end) => Ok(Some(end)),
                };
                (index, offset)
            })
            .collect();
        let bytes = SMALL_RESPONSE_BYTES + OFFSET_BYTES * partitions.len() as u32;
        self.respond_to_consumer(ctx, id, ConsumerResponse::Offsets(offsets), bytes);
    }

    /// A fetch is answered at once if it finds enough or must not wait, or else waits.
    fn on_consumer_fetch(
        &mut self,
        ctx: &mut Context<'_>,
        (at, id): (BrokerIndex, CallId),
        fetch: &mut Fetch,
    ) {
        let bytes = self.read(at, fetch);
        let is_refused = fetch.parts.iter().any(|part| part.error.is_some());
        let is_enough = bytes >= u64::from(fetch.limits.min_bytes);
        if is_enough || is_refused || fetch.limits.max_wait_ms == 0 {
            return respond_to_fetch(self, ctx, id, fetch);
        }
        for part in &fetch.parts {
            self.partitions[part.partition.index()].readers.push(id);
        }
        let expires = ctx.now + SimSpan::from_millis(fetch.limits.max_wait_ms);
        put_back(ctx, id, fetch);
        ctx.queue
            .push(expires, Rank::broker(at), Event::FetchExpired(id));
    }

    /// Fills a fetch with what there is within its limits, and what of it is hidden; says how many
    /// bytes that are. The first partition that has records gets a batch, however large.
    fn read(&self, at: BrokerIndex, fetch: &mut Fetch) -> u64 {
        let mut total = 0;
        for part in &mut fetch.parts {
            let partition = &self.partitions[part.partition.index()];
            let log = &partition.log;
            (part.to, part.bytes, part.error) = (part.from, 0, None);
            part.decompression = SimSpan::ZERO;
            part.high_watermark = partition.high_watermark;
            let isolation = fetch.limits.isolation;
            let Some(readable_end) = partition.readable_by(at, isolation) else {
                part.error = Some(ErrorCode::NotLeaderOrFollower);
                continue;
            };
            part.high_watermark = readable_end;
            if part.from < log.start_offset() || part.from > log.end_offset() {
                part.error = Some(ErrorCode::OffsetOutOfRange);
                continue;
            }
            let room = u64::from(fetch.limits.max_bytes).saturating_sub(total);
            if room == 0 {
                continue;
            }
            let limit = room.min(u64::from(fetch.limits.max_partition_bytes));
            let least = if total == 0 {
                FetchMinimum::OneBatch
            } else {
                FetchMinimum::Nothing
            };
            let reach = (part.from, readable_end);
            (part.to, part.bytes) = log.read(reach, limit, least);
            part.decompression = partition.decompression_time(part.bytes);
            total += part.bytes;
            if partition.transactions().is_some() {
                let hide = match fetch.limits.isolation {
                    IsolationLevel::ReadUncommitted => Hide::Markers,
                    IsolationLevel::ReadCommitted => Hide::MarkersAndAborted,
                };
                let hidden = partition.hidden(part.from, part.to, hide).into_iter();
                let hidden = hidden.map(|(from, to)| (part.partition, from, to));
                fetch.hidden.extend(hidden);
            }
        }
        total
    }

    /// The high watermark of a partition moved, or its leader is gone: waiting fetches may be done.
    pub(crate) fn wake_fetches(&mut self, ctx: &mut Context<'_>, index: PartitionIndex) {
        if self.partitions[index.index()].readers.is_empty() {
            return;
        }
        for id in self.partitions[index.index()].readers.clone() {
            let Some(call) = ctx.calls.get_mut(id) else {
                self.forget_reader(id, index);
                continue;
            };
            let at = call.wire.broker();
            let ConsumerRequest::Fetch(fetch) = &mut call.ask else {
                continue;
            };
            let mut fetch = Fetch {
                limits: fetch.limits,
                parts: std::mem::take(&mut fetch.parts),
                hidden: Vec::new(),
            };
            let bytes = self.read(at, &mut fetch);
            let is_refused = fetch.parts.iter().any(|part| part.error.is_some());
            if is_refused || bytes >= u64::from(fetch.limits.min_bytes) {
                self.forget_fetch(id, &fetch);
                respond_to_fetch(self, ctx, id, &mut fetch);
            } else {
                put_back(ctx, id, &mut fetch);
            }
        }
    }

    fn forget_reader(&mut self, id: CallId, index: PartitionIndex) {
        let readers = &mut self.partitions[index.index()].readers;
        readers.retain(|&reader| reader != id);
    }

    fn forget_fetch(&mut self, id: CallId, fetch: &Fetch) {
        for part in &fetch.parts {
            self.forget_reader(id, part.partition);
        }
    }

    /// `fetch.max.wait.ms` is over: the fetch gets what there is.
    pub(crate) fn on_fetch_expired(&mut self, ctx: &mut Context<'_>, id: CallId) {
        let Some(call) = ctx.calls.get_mut(id) else {
            return;
        };
        let at = call.wire.broker();
        let ConsumerRequest::Fetch(fetch) = &mut call.ask else {
            return;
        };
        let is_waiting = fetch.parts.first().is_some_and(|part| {
            let readers = &self.partitions[part.partition.index()].readers;
            readers.contains(&id)
        });
        if !is_waiting {
            return;
        }
        if !self.brokers[at.index()].is_serving() {
            let later = ctx.now + SimSpan::from_millis(fetch.limits.max_wait_ms.max(1));
            return ctx
                .queue
                .push(later, Rank::broker(at), Event::FetchExpired(id));
        }
        let mut fetch = Fetch {
            limits: fetch.limits,
            parts: std::mem::take(&mut fetch.parts),
            hidden: Vec::new(),
        };
        self.read(at, &mut fetch);
        self.forget_fetch(id, &fetch);
        respond_to_fetch(self, ctx, id, &mut fetch);
    }

    /// Answers a consumer and reads its connection's next request.
    pub(crate) fn respond_to_consumer(
        &mut self,
        ctx: &mut Context<'_>,
        id: CallId,
        answer: ConsumerResponse,
        bytes: u32,
    ) {
        let Some(wire) = ctx.calls.get(id).map(|call| call.wire) else {
            return;
        };
        let sockets = &mut self.brokers[wire.broker().index()].consumers;
        let round_trip = ctx
            .network
            .latency(ctx.network.consumer_socket(wire).link)
            .times(2);
        match sockets
            .get_mut(wire)
            .map(|socket| socket.write(ctx.now, round_trip))
        {
            Some(Write::Sent) => transmit(ctx, id, answer, bytes),
            Some(Write::Lost) => drop(ctx.calls.take(id)),
            Some(Write::Failed) | None => {
                for id in sockets.close(wire).into_iter().chain([id]) {
                    ctx.calls.take(id);
                }
            }
        }
        if let Some(next) = sockets.read_next(wire, ctx.now) {
            self.start_call(ctx, wire.broker(), next);
        }
    }
}

fn respond_to_fetch(cluster: &mut Cluster, ctx: &mut Context<'_>, id: CallId, fetch: &mut Fetch) {
    let mut bytes = u64::from(FETCH_RESPONSE_BYTES);
    for part in &fetch.parts {
        if part.to > part.from || part.error.is_some() {
            bytes += part.bytes + u64::from(FETCH_RESPONSE_PARTITION_BYTES);
        }
    }
    put_back(ctx, id, fetch);
    let bytes = u32::try_from(bytes).unwrap_or(u32::MAX);
    cluster.respond_to_consumer(ctx, id, ConsumerResponse::Nothing, bytes);
}

/// Gives a fetch that was looked at back to its call.
fn put_back(ctx: &mut Context<'_>, id: CallId, fetch: &mut Fetch) {
    if let Some(call) = ctx.calls.get_mut(id)
        && let ConsumerRequest::Fetch(kept) = &mut call.ask
    {
        kept.parts = std::mem::take(&mut fetch.parts);
        kept.hidden = std::mem::take(&mut fetch.hidden);
    }
}

/// Sends a response.
fn transmit(ctx: &mut Context<'_>, id: CallId, answer: ConsumerResponse, bytes: u32) {
    let Some(call) = ctx.calls.get_mut(id) else {
        return;
    };
    (call.answer, call.response_bytes) = (answer, bytes);
    let wire = call.wire;
    deliver(ctx, wire, Message::ConsumerResponse(id), bytes);
}

pub(super) fn send_reset(ctx: &mut Context<'_>, wire: ConnectionId) {
    deliver(ctx, wire, Message::ConsumerReset(wire), SEGMENT_BYTES);
}

fn deliver(ctx: &mut Context<'_>, wire: ConnectionId, message: Message, bytes: u32) {
    let consumer = ctx
        .access
        .transport(ClientIndex::Consumer(wire.consumer))
        .buffers;
    let broker = ctx.network.transport(wire.broker()).listener;
    let window = broker.send_window.min(consumer.receive_window);
    let stream = (ctx.network.consumer_socket(wire), Way::Back);
    let transit = ctx
        .network
        .transmit_within(Some(window), stream, ctx.now, bytes);
    let rank = Rank::broker(wire.broker());
    ctx.queue
        .push(transit.arrives, rank, Event::Deliver(message));
}
