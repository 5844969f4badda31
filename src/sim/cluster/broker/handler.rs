//! The broker's request path for producers: connections, request handlers and produce purgatory.
//!
//! Source: `SocketServer.Processor`, `KafkaApis.handleProduceRequest`, `ReplicaManager`,
//! `DelayedProduce`.

use smallvec::SmallVec;

use crate::kafka::error::ErrorCode;
use crate::kafka::wire::{
    API_VERSIONS_RESPONSE_BYTES, PRODUCER_ID_RESPONSE_BYTES, TopicMetadataSize,
    metadata_response_bytes,
};
use crate::sim::cluster::Cluster;
use crate::sim::cluster::broker::sockets::Write;
use crate::sim::cluster::broker::{Process, authorize};
use crate::sim::config::host::ClientIndex;
use crate::sim::config::{Config, MovedLeader};
use crate::sim::fact::symptom::Detail;
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicIndex};
use crate::sim::log::partition::{Purgatory, Waiting};
use crate::sim::protocol::SEGMENT_BYTES;
use crate::sim::protocol::metadata::Image;
use crate::sim::protocol::request::{ApiKey, RequestId};
use crate::sim::protocol::transaction::TxnAnswer;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::{Channel, Event, Message};
use crate::sim::runtime::network::Direction;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::SimSpan;

impl Cluster {
    /// Accepts or refuses a producer's connection attempt.
    pub(crate) fn on_connect(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, channel: Channel) {
        let broker = &mut self.brokers[at.index()];
        if matches!(broker.process, Process::Down | Process::Starting) {
            send(ctx, at, Message::Refused(channel), SEGMENT_BYTES);
            return;
        }
        broker.producers.open(channel, ctx.now);
        send(ctx, at, Message::Accepted(channel), SEGMENT_BYTES);
    }

    /// Closes the broker's end. Unread requests are dropped; the one in progress continues.
    fn close(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, channel: Channel) {
        let broker = &mut self.brokers[at.index()];
        for request in broker.producers.close(channel) {
            broker.requests -= 1;
            ctx.requests.release(request);
        }
    }

    /// Handles the arrival of a request in the socket buffer.
    pub(crate) fn on_request(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, id: RequestId) {
        let request = ctx.requests.get_mut(id);
        request.arrived = ctx.now;
        let channel = request.channel;
        if request.abandoned < ctx.now {
            return ctx.requests.release(id);
        }

        let broker = &mut self.brokers[at.index()];
        let Some(socket) = broker.producers.get_mut(channel) else {
            ctx.requests.release(id);
            return send_reset(ctx, at, channel);
        };
        let next = socket.receive(id);
        broker.requests += 1;
        // A real application has many connections to one broker.
        if broker.producers.is_replaced(channel) && request.external.is_none() {
            let api = ctx.requests.get(id).protocol_api();
            let client = ClientIndex::Producer(channel.producer);
            ctx.symptom((client, at), Detail::LateRequest(api));
        }
        if let Some(id) = next {
            self.start_request(ctx, at, id);
        }
    }

    /// Queues the request for a handler. A Produce occupies it for `request-time`, for any
    /// recompression and until the disk has written; other requests only if the broker is slowed.
    fn start_request(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, id: RequestId) {
        let request = ctx.requests.get(id);
        if request.abandoned < ctx.now {
            let channel = request.channel;
            ctx.requests.release(id);
            return self.unmute(ctx, (at, 0), channel);
        }

        let broker = &mut self.brokers[at.index()];
        let start = broker.handlers.acquire(ctx.now, broker.handler_threads());
        let mut done = start + broker.slowed_by;
        if ctx.requests.get(id).api == ApiKey::Produce {
            let (bytes, took) = self.recompress(ctx, at, id);
            let fits = self.reserve_space(ctx, at, bytes);
            let broker = &mut self.brokers[at.index()];
            done = broker.disk.write(
                ctx.now,
                done + broker.request_time + took,
                if fits { bytes } else { 0 },
            );
            let request = ctx.requests.get_mut(id);
            request.queued = ctx.now;
            request.dequeued = start;
        }
        let broker = &mut self.brokers[at.index()];
        broker.handlers.occupy(start, done);
        let incarnation = broker.incarnation;
        let event = Event::RequestHandled {
            broker: at,
            incarnation,
            request: id,
        };
        ctx.queue.push(done, Rank::broker(at), event);
    }

    /// Executes a request once its handler time and disk write have elapsed.
    pub(crate) fn on_request_handled(
        &mut self,
        ctx: &mut Context<'_>,
        (at, incarnation): (BrokerIndex, u32),
        id: RequestId,
    ) {
        let broker = &mut self.brokers[at.index()];
        if broker.incarnation != incarnation {
            ctx.requests.release(id);
            return;
        }
        if broker.process == Process::Paused {
            broker.stalled_handled.push_back(id);
            return;
        }
        let denied = ctx
            .access
            .authorizer
            .is_some()
            .then(|| authorize::request(ctx, id).err())
            .flatten();
        match ctx.requests.get(id).api {
            ApiKey::ApiVersions if ctx.requests.get(id).consumer_request().is_some() => {
                self.on_external_call(ctx, (at, id), denied);
            }
            ApiKey::ApiVersions => self.respond(ctx, at, id, API_VERSIONS_RESPONSE_BYTES),
            ApiKey::Metadata => self.respond_to_metadata(ctx, at, id),
            ApiKey::InitProducerId => {
                let assign = || (self.controller.next_producer_id(at), 0);
                ctx.requests.get_mut(id).producer_id = denied.is_none().then(assign);
                self.respond(ctx, at, id, PRODUCER_ID_RESPONSE_BYTES);
            }
            ApiKey::Transactional => match denied {
                Some(error) => self.reply(ctx, (at, id), TxnAnswer::Error(error)),
                None => self.on_transactional(ctx, at, id),
            },
            ApiKey::Produce => {
                let request = ctx.requests.get(id);
                broker
                    .meters
                    .queue_time
                    .record(request.dequeued.since(request.queued));
                broker
                    .meters
                    .local_time
                    .record(ctx.now.since(request.dequeued));
                self.handle_produce(ctx, at, id);
            }
        }
    }

    #[cold]
    fn respond_to_metadata(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, id: RequestId) {
        let image = self.brokers[at.index()].image.clone();
        let request = ctx.requests.get(id);
        let mut topics = request.topics.clone();
        topics.retain(|topic| !request.denied_topics.contains(topic));
        let bytes = self.metadata_bytes(ctx.config, &image, &topics);
        self.auto_create(ctx, &topics);
        ctx.requests.get_mut(id).image = Some(image);
        self.respond(ctx, at, id, bytes);
    }

    /// Bytes of a Metadata response for these topics.
    pub(crate) fn metadata_bytes(
        &self,
        config: &Config,
        image: &Image,
        topics: &[TopicIndex],
    ) -> u32 {
        let brokers = image.unfenced.iter().filter(|&&unfenced| unfenced).count() as u32;
        let racks = config.brokers.iter().zip(&image.unfenced);
        let racks = racks.filter(|(_, unfenced)| **unfenced);
        let rack_bytes = racks.map(|(broker, _)| broker.rack.as_ref().map_or(0, String::len));
        let rack_bytes = rack_bytes.sum::<usize>() as u32;
        let topics: Vec<_> = topics
            .iter()
            .map(|&topic| {
                let known = &image.topic(topic).partitions;
                let replicas = known.first().map_or(0, |first| {
                    self.partitions[first.index()].replicas.len() as u32
                });
                let partitions = known.len() as u32;
                TopicMetadataSize {
                    name_bytes: config.topics[topic.index()].name.len() as u32,
                    partitions,
                    replica_entries: replicas * 2,
                }
            })
            .collect();
        metadata_response_bytes(brokers, &topics).saturating_add(rack_bytes)
    }

    /// Completes waiting requests after the high watermark has moved or the leader has resigned.
    pub(crate) fn check_purgatory(&mut self, ctx: &mut Context<'_>, index: PartitionIndex) {
        self.wake_fetches(ctx, index);
        if self.transactions.waits_for_replicas() {
            self.complete_own_appends(ctx, index);
        }
        let partition = &mut self.partitions[index.index()];
        if partition.purgatory.is_empty() {
            return;
        }
        let leader = partition.serving.map(|(leader, _)| leader);
        let has_enough = partition.maximal_isr() >= partition.effective_min_isr();
        let high_watermark = partition.high_watermark;
        let verdict = |waiting: &Waiting, broker| {
            if leader == Some(broker) {
                committed(waiting, high_watermark, has_enough)
            } else {
                Some(End::Failed(ErrorCode::NotLeaderOrFollower))
            }
        };
        let done = leave(ctx, &mut partition.purgatory, verdict);
        for request in done {
            let at = ctx.requests.get(request).broker;
            self.respond_to_produce(ctx, at, request);
        }
    }

    /// Like `check_purgatory`, for a stale leader that does not know it was replaced.
    pub(crate) fn check_stale_purgatory(
        &mut self,
        ctx: &mut Context<'_>,
        (at, index): (BrokerIndex, PartitionIndex),
    ) {
        let partition = &mut self.partitions[index.index()];
        let min_isr = partition.effective_min_isr();
        let Some(leader) = partition.stale.iter_mut().find(|l| l.broker == at) else {
            return;
        };
        let high_watermark = leader.high_watermark;
        let has_enough = leader.has_enough(min_isr);
        let done = leave(ctx, &mut leader.purgatory, |waiting, _| {
            committed(waiting, high_watermark, has_enough)
        });
        for request in done {
            self.respond_to_produce(ctx, at, request);
        }
    }

    /// Makes a stale leader step down, and fails the requests that wait at it.
    pub(crate) fn end_stale_leadership(
        &mut self,
        ctx: &mut Context<'_>,
        (at, index): (BrokerIndex, PartitionIndex),
    ) {
        let Some(mut leader) = self.partitions[index.index()].step_down(at) else {
            return;
        };
        let refused = |_: &Waiting, _| Some(End::Failed(ErrorCode::NotLeaderOrFollower));
        let done = leave(ctx, &mut leader.purgatory, refused);
        for request in done {
            self.respond_to_produce(ctx, at, request);
        }
        self.wake_fetches(ctx, index);
    }

    /// Expires an `acks=all` request after its `timeoutMs`. Unreplicated batches fail with
    /// `REQUEST_TIMED_OUT` but stay in the log.
    pub(crate) fn on_purgatory_expired(&mut self, ctx: &mut Context<'_>, id: RequestId) {
        if !ctx.requests.is_live(id) || ctx.requests.get(id).waiting == 0 {
            return;
        }
        self.leave_purgatory(ctx, id, ErrorCode::RequestTimedOut);
        let at = ctx.requests.get(id).broker;
        self.respond_to_produce(ctx, at, id);
    }

    /// Takes a request out of every purgatory it waits in.
    pub(crate) fn leave_purgatory(
        &mut self,
        ctx: &mut Context<'_>,
        id: RequestId,
        error: ErrorCode,
    ) {
        let request = ctx.requests.get_mut(id);
        for part in &mut request.parts {
            let partition = &mut self.partitions[part.partition.index()];
            let stale = partition.stale.iter_mut().map(|l| &mut l.purgatory);
            for purgatory in std::iter::once(&mut partition.purgatory).chain(stale) {
                let before = purgatory.len();
                purgatory.retain(|waiting| waiting.request != id);
                if purgatory.len() < before {
                    part.error = Some(error);
                }
            }
        }
        request.waiting = 0;
    }

    pub(crate) fn respond_to_produce(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        id: RequestId,
    ) {
        let request = ctx.requests.get_mut(id);
        let image = &self.brokers[at.index()].image;
        let is_named = ctx.config.moved_leader == MovedLeader::Named;
        for part in &mut request.parts {
            if is_named && part.error == Some(ErrorCode::NotLeaderOrFollower) {
                part.current_leader = current_leader(image, at, part.partition);
            }
        }
        let bytes = request.response_bytes;
        self.respond(ctx, at, id, bytes);
    }

    /// Completes an `acks=0` request. There is no response; an error closes the connection.
    pub(crate) fn finish_without_response(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        id: RequestId,
        is_refused: bool,
    ) {
        let request = ctx.requests.get(id);
        let channel = request.channel;
        let bytes = request.bytes;
        if is_refused {
            self.close(ctx, at, channel);
            send_reset(ctx, at, channel);
        }
        let throttle_ms = self.throttle_ms(ctx, at, id);
        let window = ctx.config.broker_transport(at).listener.receive_window;
        let broker = &mut self.brokers[at.index()];
        broker.requests_without_response += 1;
        let reopens_window = broker.producers.get_mut(channel).is_some_and(|socket| {
            let request = ctx.requests.get(id);
            broker.meters.completed(request, socket.last_used, ctx.now);
            socket.unreported = socket.unreported.saturating_add(bytes);
            socket.unreported >= window / 2 && std::mem::take(&mut socket.unreported) > 0
        });
        if reopens_window || ctx.requests.get(id).external.is_some() {
            // Only TCP's window update tells the client how far the broker has read.
            send(ctx, at, Message::Response(id), SEGMENT_BYTES);
        } else {
            ctx.requests.release(id);
        }
        self.unmute(ctx, (at, throttle_ms), channel);
    }

    /// Sends the response and reads the connection's next request.
    pub(crate) fn respond(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        id: RequestId,
        bytes: u32,
    ) {
        let throttle_ms = self.throttle_ms(ctx, at, id);
        let (channel, api) = {
            let request = ctx.requests.get_mut(id);
            request.answered = ctx.now;
            request.throttle_ms = throttle_ms;
            (request.channel, request.api)
        };
        let broker = &mut self.brokers[at.index()];
        let Some(socket) = broker.producers.get_mut(channel) else {
            broker.requests -= 1;
            ctx.requests.release(id);
            return;
        };
        if api == ApiKey::Produce {
            let request = ctx.requests.get(id);
            broker.meters.completed(request, socket.last_used, ctx.now);
        }
        if broker.swallow > 0 && api == ApiKey::Produce && !socket.swallows {
            socket.swallows = true;
            broker.swallow -= 1;
        }
        let latency = ctx
            .network
            .latency(ctx.network.client(channel.producer, at));
        match socket.write(ctx.now, latency.times(2)) {
            Write::Sent => send(ctx, at, Message::Response(id), bytes),
            Write::Lost => ctx.requests.release(id),
            Write::Failed => {
                ctx.requests.release(id);
                self.close(ctx, at, channel);
            }
        }
        self.brokers[at.index()].produce_requests += u64::from(api == ApiKey::Produce);
        self.unmute(ctx, (at, throttle_ms), channel);
    }

    /// Reads the connection's next request: at once, or after the throttle time if the client
    /// exceeded its quota (KIP-219).
    fn unmute(
        &mut self,
        ctx: &mut Context<'_>,
        (at, throttle_ms): (BrokerIndex, u32),
        channel: Channel,
    ) {
        self.brokers[at.index()].requests -= 1;
        if throttle_ms == 0 {
            self.read_next(ctx, at, channel);
        } else {
            let over = ctx.now + SimSpan::from_millis(u64::from(throttle_ms));
            let event = Event::ThrottleOver {
                broker: at,
                channel,
            };
            ctx.queue.push(over, Rank::broker(at), event);
        }
    }

    /// Starts the connection's next request, if there is one.
    pub(crate) fn read_next(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, channel: Channel) {
        if let Some(next) = self.brokers[at.index()]
            .producers
            .read_next(channel, ctx.now)
        {
            self.start_request(ctx, at, next);
        }
    }
}

/// The partition's leader and epoch in this broker's metadata, if that is another broker.
fn current_leader(
    image: &Image,
    at: BrokerIndex,
    partition: PartitionIndex,
) -> Option<(BrokerIndex, u32)> {
    let state = image.find(partition)?;
    let leader = state.leader.filter(|&leader| leader != at)?;
    Some((leader, state.epoch))
}

/// The outcome of a batch in purgatory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    /// Its records are committed.
    Committed,
    /// It failed with this error.
    Failed(ErrorCode),
}

/// The outcome of a waiting batch once the high watermark has passed it: an error if the ISR is
/// below its minimum (`DelayedProduce`).
fn committed(waiting: &Waiting, high_watermark: u64, has_enough: bool) -> Option<End> {
    let is_committed = high_watermark >= waiting.required_offset;
    is_committed.then_some(if has_enough {
        End::Committed
    } else {
        End::Failed(ErrorCode::NotEnoughReplicasAfterAppend)
    })
}

/// Removes completed batches from a purgatory, and returns the requests that are now complete.
fn leave(
    ctx: &mut Context<'_>,
    purgatory: &mut Purgatory,
    verdict: impl Fn(&Waiting, BrokerIndex) -> Option<End>,
) -> SmallVec<[RequestId; 4]> {
    let mut done = SmallVec::new();
    purgatory.retain(|waiting| {
        let request = ctx.requests.get_mut(waiting.request);
        let Some(end) = verdict(waiting, request.broker) else {
            return true;
        };
        if let End::Failed(error) = end {
            request.parts[waiting.part as usize].error = Some(error);
        }
        request.waiting -= 1;
        if request.waiting == 0 {
            done.push(waiting.request);
        }
        false
    });
    done
}

pub(super) fn send_reset(ctx: &mut Context<'_>, at: BrokerIndex, channel: Channel) {
    send(ctx, at, Message::Reset(channel), SEGMENT_BYTES);
}

/// Sends a message from a broker to a client.
fn send(ctx: &mut Context<'_>, at: BrokerIndex, message: Message, bytes: u32) {
    let channel = match message {
        Message::Response(id) => ctx.requests.get(id).channel,
        Message::Accepted(channel)
        | Message::Refused(channel)
        | Message::SynTimeout(channel)
        | Message::Reset(channel) => channel,
        _ => return,
    };
    let socket = ctx.network.producer_socket(channel);
    let transit = ctx
        .network
        .transmit(socket, Direction::Reverse, ctx.now, bytes);
    ctx.network.expect(channel.producer, transit.arrives);
    ctx.queue
        .push(transit.arrives, Rank::broker(at), Event::Deliver(message));
}
