//! Broker handling of simulated consumers' connections, and their metadata and offset requests.
//!
//! A connection has one request in progress at a time, so a waiting fetch blocks those behind it.

use crate::kafka::error::ErrorCode;
use crate::kafka::settings::{IsolationLevel, OffsetReset, TopicCreation};
use crate::kafka::wire::API_VERSIONS_RESPONSE_BYTES;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::broker::sockets::Write;
use crate::sim::cluster::broker::{Process, authorize};
use crate::sim::ids::{BrokerIndex, ConsumerIndex, PartitionIndex, TopicIndex};
use crate::sim::protocol::SEGMENT_BYTES;
use crate::sim::protocol::consumer::{CallId, ConnectionId, ConsumerRequest, ConsumerResponse};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::{Event, Message};
use crate::sim::runtime::network::Direction;
use crate::sim::runtime::queue::Rank;

/// Bytes of a small response.
const SMALL_RESPONSE_BYTES: u32 = 50;
/// Bytes per partition in a `ListOffsets` response.
const OFFSET_BYTES: u32 = 26;

impl Cluster {
    /// Handles the arrival of a consumer's request or connection attempt.
    pub(crate) fn on_call(&mut self, ctx: &mut Context<'_>, id: CallId) {
        let Some(call) = ctx.calls.get(id) else {
            return;
        };
        let wire = call.wire;
        let broker = &mut self.brokers[wire.broker().index()];
        if matches!(call.request, ConsumerRequest::Connect) {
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
    pub(crate) fn reset_consumers(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        whose: impl Fn(ConsumerIndex) -> bool,
    ) {
        for wire in self.close_consumers(ctx, at, whose) {
            send_reset(ctx, wire);
        }
    }

    /// Closes the broker's end of the selected consumers' connections without notifying them, and
    /// returns those connections.
    pub(crate) fn close_consumers(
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

    /// Drops the pending consumer requests of a broker whose process has ended.
    pub(crate) fn drop_calls(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        self.drop_group_calls(ctx, at);
        for index in self.brokers[at.index()].replica_of.clone() {
            let is_led = self.partitions[index.index()].is_led_by(at);
            if is_led {
                for (_, id) in self.fetch_sessions.parked_at(index) {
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

    /// Completes a consumer request that had to wait for a handler.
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

    /// Authorizes and executes a consumer request.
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
        if matches!(call.request, ConsumerRequest::Fetch(_)) {
            return self.on_consumer_fetch(ctx, id);
        }
        match std::mem::replace(&mut call.request, ConsumerRequest::ApiVersions) {
            ConsumerRequest::Metadata(topics, creation) => {
                self.handle_metadata(ctx, id, &topics, creation);
            }
            ConsumerRequest::FindCoordinator(group) => {
                let coordinator = self.coordinator_of(ctx.config, group);
                let response = ConsumerResponse::Coordinator(coordinator);
                self.respond_to_consumer(ctx, id, response, SMALL_RESPONSE_BYTES);
            }
            ConsumerRequest::ListOffsets(reset, partitions) => {
                self.handle_list_offsets(ctx, (at, id), reset, &partitions);
            }
            ConsumerRequest::ApiVersions | ConsumerRequest::Connect | ConsumerRequest::Fetch(_) => {
                self.respond_to_consumer(
                    ctx,
                    id,
                    ConsumerResponse::Nothing,
                    API_VERSIONS_RESPONSE_BYTES,
                );
            }
            request => self.on_group_request(ctx, at, (id, request)),
        }
    }

    fn handle_metadata(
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

    /// Handles `ListOffsets`: the log start offset, or the end of the readable records.
    fn handle_list_offsets(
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
                    Some(_) if reset == OffsetReset::Earliest => Ok(partition.log.start_offset()),
                    Some(end) => Ok(end),
                };
                (index, offset)
            })
            .collect();
        let bytes = SMALL_RESPONSE_BYTES + OFFSET_BYTES * partitions.len() as u32;
        self.respond_to_consumer(ctx, id, ConsumerResponse::Offsets(offsets), bytes);
    }

    /// Responds to a consumer and reads its connection's next request.
    pub(crate) fn respond_to_consumer(
        &mut self,
        ctx: &mut Context<'_>,
        id: CallId,
        response: ConsumerResponse,
        bytes: u32,
    ) {
        let Some((wire, origin)) = ctx.calls.get(id).map(|call| (call.wire, call.origin)) else {
            return;
        };
        if let Some(origin) = origin {
            return self.respond_to_external(ctx, (id, origin), response, bytes);
        }
        let sockets = &mut self.brokers[wire.broker().index()].consumers;
        let round_trip = ctx
            .network
            .latency(ctx.network.consumer_socket(wire).link)
            .times(2);
        match sockets
            .get_mut(wire)
            .map(|socket| socket.write(ctx.now, round_trip))
        {
            Some(Write::Sent) => transmit(ctx, id, response, bytes),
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

/// Sends a response.
fn transmit(ctx: &mut Context<'_>, id: CallId, response: ConsumerResponse, bytes: u32) {
    let Some(call) = ctx.calls.get_mut(id) else {
        return;
    };
    call.response = response;
    call.response_bytes = bytes;
    let wire = call.wire;
    deliver(ctx, wire, Message::ConsumerResponse(id), bytes);
}

pub(super) fn send_reset(ctx: &mut Context<'_>, wire: ConnectionId) {
    deliver(ctx, wire, Message::ConsumerReset(wire), SEGMENT_BYTES);
}

fn deliver(ctx: &mut Context<'_>, wire: ConnectionId, message: Message, bytes: u32) {
    let broker = ctx.config.broker_transport(wire.broker()).listener;
    let window = broker
        .send_window
        .min(ctx.access.receive_window(wire.consumer));
    let stream = (ctx.network.consumer_socket(wire), Direction::Reverse);
    let transit = ctx
        .network
        .transmit_within(Some(window), stream, ctx.now, bytes);
    let rank = Rank::broker(wire.broker());
    ctx.queue
        .push(transit.arrives, rank, Event::Deliver(message));
}
