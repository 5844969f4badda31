//! The requests and responses between producers and brokers, and the pool of those in flight.
//!
//! A request has two holders: the client, until it completes or abandons it, and the network or
//! broker, until the response is delivered or lost. It is freed when neither holds it, so a broker
//! may still append a request that the client has abandoned.

use std::sync::Arc;

use crate::kafka::api::Api;
use crate::kafka::error::ErrorCode;
use crate::kafka::settings::CompressionType;
use crate::sim::cache::{prefetch_at, prefetch_from};
use crate::sim::ids::{BrokerIndex, PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::protocol::consumer::ConsumerRequest;
use crate::sim::protocol::external::{Details, Exchange};
use crate::sim::protocol::metadata::Image;
use crate::sim::protocol::transaction::{Transact, TxnAsk};
use crate::sim::runtime::event::Channel;
use crate::sim::runtime::pool::Pool;
use crate::sim::runtime::queue::Timer;
use crate::sim::time::SimTime;

/// A request's slot in its pool, and the slot's use count, which detects stale ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RequestId {
    slot: u32,
    uses: u32,
}

impl RequestId {
    pub(crate) const fn timer(self) -> Timer {
        Timer::Purgatory(self.slot)
    }
}

/// The kind of a producer's request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ApiKey {
    /// First on every connection; also stands for each TLS and SASL round trip.
    ApiVersions,
    /// Topics and brokers.
    Metadata,
    /// Producer id and epoch, idempotent producers only.
    InitProducerId,
    /// Records.
    Produce,
    /// Any request that only transactional producers send.
    Transactional,
}

/// One request and, later, its response.
#[derive(Clone, Debug)]
#[repr(C, align(64))]
pub struct Request {
    uses: u32,
    holders: u8,
    /// The kind of request.
    pub(crate) api: ApiKey,
    /// Produce: `acks` as on the wire, 0, 1 or -1.
    pub acks: i8,
    /// The destination broker.
    pub broker: BrokerIndex,
    /// Produce with acks=all: batches that still wait for replicas.
    pub waiting: u16,
    /// The connection that carries it.
    pub channel: Channel,
    /// Bytes of the request on the wire.
    pub bytes: u32,
    /// Produce: bytes of a response to all its batches.
    pub(crate) response_bytes: u32,
    /// `throttle_time_ms` of the response.
    pub(crate) throttle_ms: u32,
    /// Produce: how long the broker may wait for replicas, in milliseconds.
    pub timeout_ms: u32,
    /// Produce: one batch per partition.
    pub parts: Vec<Part>,
    /// Bytes written to its connection up to its end.
    pub(crate) stream_end: u64,
    /// When the client handed it to its socket.
    pub sent: SimTime,
    /// When the client gave up writing it; `NEVER` otherwise. No broker reads it after that.
    pub(crate) abandoned: SimTime,
    /// When the broker had received all of it.
    pub(crate) arrived: SimTime,
    /// Produce only: when it entered the request queue, and when a handler took it.
    pub(crate) queued: SimTime,
    pub(crate) dequeued: SimTime,
    /// When the leader's appends were done.
    pub appended: SimTime,
    /// When the broker responded.
    pub(crate) answered: SimTime,
    /// Metadata: the requested topics.
    pub topics: Vec<TopicIndex>,
    /// Metadata: those of them that the client may not describe.
    pub(crate) denied_topics: Vec<TopicIndex>,
    /// Metadata: the broker's image at the time of the response.
    pub(crate) image: Option<Arc<Image>>,
    /// `InitProducerId`: the id and epoch given, unless the client is not authorized.
    pub producer_id: Option<(i64, i16)>,
    /// The transactional part of the request and its response.
    pub(crate) transaction: Option<Box<Transact>>,
    /// Set if a real client sent it.
    pub(crate) external: Option<Box<Exchange>>,
}

impl Request {
    #[inline]
    pub(crate) fn prefetch(&self) {
        prefetch_from(&self.uses, size_of::<Self>());
    }

    #[inline]
    pub(crate) fn prefetch_parts(&self) {
        prefetch_at(&self.parts, 0);
        prefetch_at(&self.parts, 1);
    }

    /// Whether the broker sends no response: a Produce with `acks=0`.
    pub(crate) fn is_unanswered(&self) -> bool {
        self.api == ApiKey::Produce && self.acks == 0
    }

    /// The consumer request that a real client sent in it, if any.
    pub(crate) fn consumer_request(&self) -> Option<&ConsumerRequest> {
        Some(&self.external.as_ref()?.call.as_ref()?.1)
    }

    /// `None` for a simulated client.
    #[inline]
    pub(crate) fn details(&self) -> Option<&Details> {
        Some(&self.external.as_ref()?.details)
    }

    pub(crate) fn protocol_api(&self) -> Api {
        if let Some(api) = self.consumer_request().and_then(ConsumerRequest::api) {
            return api;
        }
        match (self.api, self.transaction.as_ref().map(|it| &it.ask)) {
            (ApiKey::ApiVersions, _) => Api::ApiVersions,
            (ApiKey::Metadata, _) => Api::Metadata,
            (ApiKey::InitProducerId, _) | (_, Some(TxnAsk::InitProducerId { .. })) => {
                Api::InitProducerId
            }
            (_, None | Some(TxnAsk::Produce(..))) => Api::Produce,
            (_, Some(TxnAsk::FindCoordinator(_))) => Api::FindCoordinator,
            (_, Some(TxnAsk::AddPartitions(..))) => Api::AddPartitionsToTxn,
            (_, Some(TxnAsk::AddOffsets(..))) => Api::AddOffsetsToTxn,
            (_, Some(TxnAsk::CommitOffsets { .. })) => Api::TxnOffsetCommit,
            (_, Some(TxnAsk::EndTxn { .. })) => Api::EndTxn,
        }
    }
}

/// One batch of a produce request and its response.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Part {
    /// The destination partition.
    pub partition: PartitionIndex,
    /// The client's id for the batch.
    pub batch: u32,
    /// Producer id, -1 without idempotence.
    pub producer_id: i64,
    /// Producer epoch.
    pub epoch: i16,
    /// Sequence of the first record, -1 without idempotence.
    pub base_sequence: i32,
    /// The number of records.
    pub records: u32,
    /// Bytes with header, as they are sent.
    pub bytes: u32,
    /// Bytes with header, before compression.
    pub(crate) plain_bytes: u32,
    /// Bytes with header in the log, after any recompression by the broker.
    pub(crate) stored_bytes: u32,
    /// How the batch is compressed.
    pub codec: CompressionType,
    /// Ordinal of the first record.
    pub first_ordinal: u64,
    /// The error in the response; `None` is success.
    pub error: Option<ErrorCode>,
    /// The current leader and its epoch, as a former leader reports them (KIP-951).
    pub(crate) current_leader: Option<(BrokerIndex, u32)>,
    /// Offset of the first record, once appended.
    pub base_offset: Option<u64>,
    /// For acks=all: the high watermark that must be reached.
    pub(crate) required_offset: u64,
}

/// All requests in flight.
#[derive(Clone, Debug, Default)]
pub(crate) struct Requests {
    slots: Pool<Request>,
}

impl Requests {
    /// A fresh request with two holders and empty lists.
    pub fn open(
        &mut self,
        channel: Channel,
        broker: BrokerIndex,
        api: ApiKey,
        now: SimTime,
    ) -> RequestId {
        let slot = self.slots.acquire(Self::blank);
        let request = &mut self.slots[slot];
        request.parts.clear();
        request.topics.clear();
        request.denied_topics.clear();
        request.image = None;
        request.transaction = None;
        request.external = None;
        request.channel = channel;
        request.broker = broker;
        request.api = api;
        request.sent = now;
        request.waiting = 0;
        request.holders = 2;
        let not_yet = SimTime::ZERO;
        request.abandoned = SimTime::NEVER;
        request.arrived = not_yet;
        request.queued = not_yet;
        request.appended = not_yet;
        request.answered = not_yet;
        request.throttle_ms = 0;
        request.uses += 1;
        RequestId {
            slot,
            uses: request.uses,
        }
    }

    /// The request.
    #[inline]
    pub fn get(&self, id: RequestId) -> &Request {
        &self.slots[id.slot]
    }

    /// The request, to write its response or its size.
    #[inline]
    pub fn get_mut(&mut self, id: RequestId) -> &mut Request {
        &mut self.slots[id.slot]
    }

    /// Whether this request still has a holder, and its slot has not been reused.
    pub(crate) fn is_live(&self, id: RequestId) -> bool {
        let request = self.get(id);
        request.uses == id.uses && request.holders > 0
    }

    /// Whether the network or broker has dropped a request that its client still waits for.
    pub(crate) fn is_lost(&self, id: RequestId) -> bool {
        self.get(id).holders == 1
    }

    /// Adds a holder's reference.
    pub(crate) fn hold(&mut self, id: RequestId) {
        self.get_mut(id).holders += 1;
    }

    /// Releases one holder's reference.
    pub(crate) fn release(&mut self, id: RequestId) {
        let request = self.get_mut(id);
        assert!(
            request.uses == id.uses,
            "a request was released after it was freed"
        );
        assert!(
            request.holders > 0,
            "a request was released more often than it was held"
        );
        request.holders -= 1;
        if request.holders == 0 {
            self.slots.release(id.slot);
        }
    }

    /// The most requests that were ever in flight at once.
    pub(crate) fn slots(&self) -> usize {
        self.slots.capacity()
    }

    /// The number of requests that have a holder, for detecting leaks.
    #[cfg(test)]
    pub(crate) fn live(&self) -> usize {
        self.slots.in_use()
    }

    fn blank() -> Request {
        let nobody = Channel {
            producer: ProducerIndex(0),
            slot: 0,
            generation: 0,
        };
        Request {
            channel: nobody,
            broker: BrokerIndex(0),
            api: ApiKey::Produce,
            bytes: 0,
            response_bytes: 0,
            sent: SimTime::ZERO,
            abandoned: SimTime::NEVER,
            arrived: SimTime::ZERO,
            queued: SimTime::ZERO,
            dequeued: SimTime::ZERO,
            appended: SimTime::ZERO,
            answered: SimTime::ZERO,
            acks: 0,
            timeout_ms: 0,
            parts: Vec::new(),
            topics: Vec::new(),
            image: None,
            producer_id: None,
            stream_end: 0,
            denied_topics: Vec::new(),
            waiting: 0,
            throttle_ms: 0,
            transaction: None,
            external: None,
            holders: 0,
            uses: 0,
        }
    }
}
