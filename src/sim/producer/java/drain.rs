//! The Java producer's drain: builds one Produce request from the head batches of the partitions
//! that a broker leads.
//!
//! Source: `RecordAccumulator.drainBatchesForOneNode`, `Sender.sendProduceRequest`.

use smallvec::SmallVec;

use crate::kafka::settings::CompressionType;
use crate::kafka::transaction::TransactionVersion;
use crate::kafka::wire::{
    TopicNaming, produce_partition_bytes, produce_request_bytes, produce_response_bytes,
    produce_topic_bytes,
};
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::sim::producer::connections::Slot;
use crate::sim::producer::java::accumulator::Queue;
use crate::sim::producer::java::batch::{Batch, BatchId};
use crate::sim::producer::java::client::Client;
use crate::sim::producer::java::idempotence::Gate;
use crate::sim::producer::java::metadata::RackLocality;
use crate::sim::producer::java::metrics::Drained;
use crate::sim::producer::java::retry_backoff::RetryBackoff;
use crate::sim::protocol::request::{ApiKey, Part, RequestId};
use crate::sim::protocol::transaction::{Transact, TxnAsk};
use crate::sim::runtime::context::Context;
use crate::sim::trace::{Trace, TraceStep};

/// What a drain pass over one node's partitions did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Drain {
    /// No batch could be sent.
    Nothing,
    /// No batch could be sent, and one is in retry backoff by this pass's jitter draw.
    HeldBack,
    /// A request was sent, and these partitions have no more queued batches.
    NoneLeft,
    /// A request was sent, and more batches are queued.
    SomeLeft,
}

/// Whether a partition's head batch joins the request.
enum Pick {
    Take(BatchId),
    Skip,
    /// The batch is waiting for `retry.backoff.ms`.
    HeldBack,
    Stop,
}

impl Client {
    /// Sends one Produce request to a ready node. It takes the head of every partition that the
    /// node leads, regardless of linger.
    pub(super) fn drain_to(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex) -> Drain {
        let now_ms = ctx.now.as_millis();
        let mut batches = SmallVec::new();
        let lap = self.drain(ctx, broker, &mut batches);
        let records = batches
            .iter()
            .map(|&id| u64::from(self.accumulator.batches.get(id).records));
        self.metrics.node_drained(records.sum(), now_ms);
        if batches.is_empty() {
            lap
        } else {
            self.send_request(ctx, broker, &batches);
            self.what_is_left(broker)
        }
    }

    fn what_is_left(&self, broker: BrokerIndex) -> Drain {
        let active = self.accumulator.active().iter();
        let mut fronts = active.map(|queue_index| self.accumulator.front(queue_index));
        if fronts.all(|front| front.leader != Some(broker) || front.head().is_none()) {
            Drain::NoneLeft
        } else {
            Drain::SomeLeft
        }
    }

    /// Takes at most one batch from each of the node's partitions, starting at its cursor. Returns
    /// the reason to report if it took none.
    fn drain(
        &mut self,
        ctx: &Context<'_>,
        broker: BrokerIndex,
        drained: &mut SmallVec<[BatchId; 16]>,
    ) -> Drain {
        let mut lap = Drain::Nothing;
        let now_ms = ctx.now.as_millis();
        let led = &mut self.leader_partitions[broker.index()];
        let Some(&start) = led.queues.get(led.cursor) else {
            return lap;
        };
        // After a whole lap the cursor rests on the partition that was visited last.
        led.cursor = led.cursor.checked_sub(1).unwrap_or(led.queues.len() - 1);
        let mut bytes = 0_u64;
        let mut topic = None;
        let mut group = Drained::default();
        // A drained queue stays active while its batch is in flight.
        for position in self.accumulator.active().positions_from(start) {
            let queue_index = self.accumulator.active().as_slice()[position];
            if self.accumulator.front(queue_index).leader != Some(broker) {
                continue;
            }
            let head = match self.pick(queue_index, bytes, now_ms) {
                Pick::Take(head) => head,
                Pick::HeldBack => {
                    lap = Drain::HeldBack;
                    continue;
                }
                Pick::Skip => continue,
                Pick::Stop => {
                    let led = &mut self.leader_partitions[broker.index()];
                    led.cursor = led.queues.partition_point(|&other| other < queue_index);
                    break;
                }
            };
            self.idempotence.assign(&mut self.accumulator, head);
            self.accumulator.drain_head(queue_index, ctx.now);
            let batch = self.accumulator.batches.get(head);
            bytes += u64::from(batch.written);
            let of_topic = self.accumulator.queues[queue_index as usize].topic;
            if topic.is_some_and(|topic: TopicIndex| topic != of_topic) {
                let done = std::mem::take(&mut group);
                self.metrics
                    .drained(topic.map_or(0, TopicIndex::index), &done, now_ms);
            }
            topic = Some(of_topic);
            group.add(batch, now_ms);
            drained.push(head);
        }
        self.metrics
            .drained(topic.map_or(0, TopicIndex::index), &group, now_ms);
        lap
    }

    /// Whether the head of a queue may go into a request that has `bytes` already.
    fn pick(&mut self, queue_index: u32, bytes: u64, now_ms: u64) -> Pick {
        let front = self.accumulator.front(queue_index);
        let Some(head) = front.head().filter(|_| !front.is_muted) else {
            return Pick::Skip;
        };
        self.accumulator.settle(queue_index);
        let queue = &self.accumulator.queues[queue_index as usize];
        let batch = self.accumulator.batches.get(head);
        let mut backoff = RetryBackoff {
            backoff: self.settings.retry_backoff,
            draws: &mut self.draws.retry_backoff,
        };
        if backoff.holds_back(batch, now_ms) {
            return Pick::HeldBack;
        }
        let limit = u64::from(self.settings.max_request_size);
        if bytes > 0 && bytes + u64::from(batch.written) > limit {
            return Pick::Stop;
        }
        let is_member = match &self.transaction {
            None => true,
            Some(transaction) => transaction.lets_pass(queue_index),
        };
        match self.idempotence.gate(queue, &self.accumulator, head) {
            _ if !is_member => Pick::Stop,
            Gate::Open => Pick::Take(head),
            Gate::Shut => Pick::Stop,
        }
    }

    fn send_request(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex, batches: &[BatchId]) {
        let slot = self.connections.slot_of(broker);
        let id = self.connections.open_request(ctx, slot, ApiKey::Produce);
        let mutes = self.settings.max_in_flight == 1;
        let request = ctx.requests.get_mut(id);
        request.acks = self.settings.acks.code() as i8;
        request.timeout_ms = self.settings.request_timeout_ms.min(u64::from(u32::MAX)) as u32;
        if let Some(transaction) = &self.transaction {
            let (transactional_id, version) = transaction.produces();
            let body = TxnAsk::Produce(transactional_id, version);
            request.transaction = Some(Box::new(Transact::asking(body)));
        }
        request.parts.reserve_exact(batches.len());
        for &batch_id in batches {
            let batch = self.accumulator.batches.get(batch_id);
            let codec = self.settings.compression.codec;
            let queue = &self.accumulator.queues[batch.queue as usize];
            request.parts.push(part(queue, batch, (batch_id, codec)));
            self.counts.batches.count(batch.written, batch.plain);
            if batch.attempts == 0 {
                // `send()` has already spent this time.
                self.time.compress(ctx.now, codec, batch.plain);
            }
            if ctx.records.notes(queue.topic) {
                let attempt = batch.attempts + 1;
                ctx.outbox.trace(Trace {
                    at: ctx.now,
                    producer: self.me,
                    partition: queue.partition,
                    first_ordinal: batch.first_ordinal,
                    records: batch.records,
                    step: TraceStep::Sent { broker, attempt },
                });
            }
            if mutes {
                let queue_index = batch.queue;
                self.accumulator.front_mut(queue_index).is_muted = true;
            }
        }
        let bytes = self.measure(ctx, id, batches);
        self.counts.batches.request_bytes += u64::from(bytes);
        if self.metadata.rack_locality(broker) == RackLocality::OtherRack {
            self.counts.cross_rack_bytes += u64::from(bytes);
        }
        self.transmit(ctx, slot, id, bytes);
        if self.settings.acks.code() == 0 {
            self.finish_write(ctx, slot);
        }
    }

    /// Returns the request's size on the wire, and stores that of its response.
    fn measure(&self, ctx: &mut Context<'_>, id: RequestId, batches: &[BatchId]) -> u32 {
        // By topic: name length in bytes, and partition count.
        let mut topics = SmallVec::<[(TopicIndex, (u32, u32)); 4]>::new();
        let mut bytes = 0_u32;
        for &batch in batches {
            let batch = self.accumulator.batches.get(batch);
            let topic = self.accumulator.queues[batch.queue as usize].topic;
            bytes = bytes.saturating_add(produce_partition_bytes(batch.written));
            let name_bytes = ctx.config.topics[topic.index()].name.len() as u32;
            match topics.iter_mut().find(|(known, ..)| *known == topic) {
                Some((_, (_, partitions))) => *partitions += 1,
                None => topics.push((topic, (name_bytes, 1))),
            }
        }
        let mut naming = TopicNaming::negotiated(self.settings.version, ctx.config.kafka);
        let mut transactional_id_bytes = None;
        if let Some(transaction) = &self.transaction {
            let (transactional_id, version) = transaction.produces();
            transactional_id_bytes = Some(transactional_id.len() as u32);
            if version == TransactionVersion::One {
                naming = TopicNaming::Names;
            }
        }
        let client_id_bytes = self.client_id.len() as u32;
        let count = topics.len() as u32;
        let envelope = produce_request_bytes(client_id_bytes, transactional_id_bytes, count);
        bytes = bytes.saturating_add(envelope);
        let mut response_bytes = produce_response_bytes(naming, &[]);
        for &(_, (name_bytes, partitions)) in &topics {
            bytes = bytes.saturating_add(produce_topic_bytes(naming, name_bytes, partitions));
            let with = produce_response_bytes(naming, &[(name_bytes, partitions)]);
            response_bytes += with - produce_response_bytes(naming, &[]);
        }
        ctx.requests.get_mut(id).response_bytes = response_bytes;
        bytes
    }

    /// Completes a request with `acks=0` once the socket has taken its last byte
    /// (`NetworkClient.handleCompletedSends`). Until then, it can time out.
    pub(super) fn finish_write(&mut self, ctx: &mut Context<'_>, slot: Slot) {
        if let Some(id) = self.connections.finish_write(ctx, slot) {
            self.start_callbacks(ctx, id);
            self.complete_produce(ctx, id);
            ctx.requests.release(id);
        } else if let Some(sent) = self.connections.get(slot).unanswered() {
            self.has_blocked_write = true;
            if ctx.now < sent.written {
                self.sleep.wake_by(sent.written);
            }
        }
    }
}

fn part(queue: &Queue, batch: &Batch, (id, codec): (BatchId, CompressionType)) -> Part {
    Part {
        partition: queue.partition,
        batch: id,
        producer_id: batch.producer_id,
        epoch: batch.epoch,
        base_sequence: batch.base_sequence,
        records: batch.records,
        bytes: batch.written,
        plain_bytes: batch.plain,
        stored_bytes: batch.written,
        codec,
        first_ordinal: batch.first_ordinal,
        error: None,
        current_leader: None,
        base_offset: None,
        required_offset: 0,
    }
}
