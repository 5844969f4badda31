//! How the Java producer chooses a record's partition.
//!
//! In order: the record's explicit partition, `partitioner.class`, the key's hash, the sticky
//! choice. The built-in partitioner runs during the append. A class runs before it, and in clients
//! 2.4 to 3.9 once more if the record needs a new batch.
//!
//! Source: `KafkaProducer.partition`, `RecordAccumulator.append`.

use crate::kafka::partition_load::Leadership;
use crate::kafka::settings::{JavaProducerSettings, PartitionerClass};
use crate::sim::ids::{BrokerIndex, ProducerIndex, TopicIndex};
use crate::sim::producer::api::{Route, SendCall};
use crate::sim::producer::java::accumulator::Accumulator;
use crate::sim::producer::java::client::Client;
use crate::sim::producer::java::metadata::{ClientMetadata, RackLocality};
use crate::sim::producer::java::partitioner::{Backlog, Sticky};
use crate::sim::producer::java::round_robin::RoundRobin;
use crate::sim::producer::java::sticky_by_batch::StickyByBatch;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::rng::{Purpose, Stream};
use crate::sim::workload::HashedKey;

/// The per-topic state of a `partitioner.class`.
#[derive(Clone, Debug)]
pub(crate) enum ClassPartitioner {
    /// Cycles through the partitions.
    RoundRobin(RoundRobin),
    /// Sticks until a new batch is needed.
    StickyByBatch(StickyByBatch),
    /// A custom class, whose only state is its random stream.
    Custom(Stream),
}

impl Client {
    /// The index of the queue for this call.
    pub(super) fn choose(&mut self, ctx: &Context<'_>, call: &mut SendCall, count: u32) -> u32 {
        let number = match call.route {
            Route::Partition(number) => number,
            Route::Hash(hash) => {
                // Decided once per call, even if metadata changes during a wait for memory
                // (`KafkaProducer.doSend`).
                let number = hash % count.max(1);
                call.route = Route::Partition(number);
                number
            }
            Route::Sticky | Route::Drawn
                if self.settings.partitioner.class == PartitionerClass::BuiltIn =>
            {
                self.stick(ctx, call.topic)
            }
            Route::Sticky | Route::Drawn | Route::Custom(_) => self.chosen(ctx, call, count),
        };
        self.metadata.topic(call.topic).queues[number as usize]
    }

    /// The route of a record with no explicit partition. `key` has its bytes and
    /// `toPositive(murmur2(key))`.
    pub(super) fn route_of(&self, key: Option<(&[u8], HashedKey)>) -> Route {
        match (&self.settings.partitioner.class, key) {
            (PartitionerClass::Custom(class), key) => {
                Route::Custom(class.destination(key.map(|(bytes, _)| bytes)))
            }
            (_, Some((_, key))) if self.keys_decide() => Route::Hash(key.hash),
            _ => Route::Sticky,
        }
    }

    /// Whether keyed records are partitioned by the default murmur2 hash.
    pub(crate) fn keys_decide(&self) -> bool {
        let partitioner = &self.settings.partitioner;
        partitioner.class.hashes_keys() && !partitioner.ignore_keys
    }

    // === The built-in partitioner

    fn stick(&mut self, ctx: &Context<'_>, topic: TopicIndex) -> u32 {
        let threshold = self.settings.batch_size;
        let me = self.me;
        let sticky = self.sticky.get_or_insert_with(topic.index(), || {
            Box::new(Sticky::new(threshold, draws_of(ctx, me, topic)))
        });
        let seen = PartitionerView::by(&self.metadata, &self.accumulator, &self.settings);
        sticky.choose(seen.partitions(topic))
    }

    /// Before an append: switches the sticky partition if that is due, and returns whether it did.
    pub(super) fn moves_on(&mut self, call: &SendCall, queue: u32) -> bool {
        if call.route != Route::Sticky || !self.accumulator.is_last_batch_full(queue) {
            return false;
        }
        let seen = PartitionerView::by(&self.metadata, &self.accumulator, &self.settings);
        let sticky = self.sticky.get_mut(call.topic.index());
        sticky.is_some_and(|sticky| sticky.moves_on(true, seen.partitions(call.topic)))
    }

    /// After an append: counts the bytes towards the sticky partition's limit.
    pub(super) fn note_stickiness(&mut self, call: &SendCall, queue: u32, bytes: u32) {
        if call.route != Route::Sticky {
            return;
        }
        let is_full = self.accumulator.is_last_batch_full(queue);
        let seen = PartitionerView::by(&self.metadata, &self.accumulator, &self.settings);
        if let Some(sticky) = self.sticky.get_mut(call.topic.index()) {
            sticky.note_appended(bytes, is_full, seen.partitions(call.topic));
        }
    }

    /// Whether there are partition load tables, which every sender pass rebuilds.
    pub(super) fn weighs_partitions(&self) -> bool {
        !self.sticky.is_empty()
    }

    /// Rebuilds the load tables of adaptive partitioning after a sender pass. A topic has none
    /// until every partition has been produced to, so a rack-aware client has none unless keyed
    /// records reach the other racks.
    pub(super) fn weigh_partitions(&mut self) {
        let partitioner = &self.settings.partitioner;
        let is_adaptive = partitioner.adaptive && partitioner.class == PartitionerClass::BuiltIn;
        let timeout_ms = partitioner.availability_timeout_ms;
        let accumulator = &self.accumulator;
        for (topic, sticky) in self.sticky.iter_mut() {
            let queue_indexes = &self.metadata.topic(TopicIndex(topic as u16)).queues;
            let unchecked = queue_indexes.iter().skip(sticky.used);
            sticky.used += unchecked
                .take_while(|&&queue_index| accumulator.queues[queue_index as usize].is_used)
                .count();
            if !is_adaptive || sticky.used < queue_indexes.len() {
                sticky.forget_weights();
                continue;
            }
            let is_late = |leader: Option<BrokerIndex>| {
                leader.is_some_and(|leader| {
                    let slot = self.connections.slot_of(leader);
                    let stats = self.connections.get(slot).latency_stats;
                    timeout_ms > 0 && stats.ready_ms.saturating_sub(stats.drained_ms) > timeout_ms
                })
            };
            sticky.weigh(accumulator.active().iter().filter_map(|queue_index| {
                let queue = &accumulator.queues[queue_index as usize];
                let is_own = queue_indexes.get(queue.number as usize) == Some(&queue_index);
                is_own.then(|| Backlog {
                    number: queue.number,
                    batches: queue.deque.len() as u32,
                    is_late: is_late(accumulator.front(queue_index).leader),
                })
            }));
        }
    }

    /// Builds the last sender pass's load tables, before leaders or partitions change.
    pub(super) fn fix_weights(&mut self) {
        let seen = PartitionerView::by(&self.metadata, &self.accumulator, &self.settings);
        for (topic, sticky) in self.sticky.iter_mut() {
            sticky.fix_weights(seen.partitions(TopicIndex(topic as u16)));
        }
    }

    // === Classes

    /// The partition that the class returns for this call, cached in `call.chosen`.
    fn chosen(&mut self, ctx: &Context<'_>, call: &mut SendCall, count: u32) -> u32 {
        if let Some(number) = call.chosen.filter(|&number| number < count) {
            return number;
        }
        call.partitioner_calls += 1;
        *call.chosen.insert(self.call_partitioner(ctx, call, count))
    }

    fn call_partitioner(&mut self, ctx: &Context<'_>, call: &SendCall, count: u32) -> u32 {
        let class = &self.settings.partitioner.class;
        let me = self.me;
        let topic = call.topic;
        let partitioner = self
            .class_partitioners
            .get_or_insert_with(topic.index(), || {
                ClassPartitioner::new(class, || draws_of(ctx, me, topic))
            });
        let seen = PartitionerView::by(&self.metadata, &self.accumulator, &self.settings);
        match (partitioner, call.route) {
            (ClassPartitioner::RoundRobin(round), _) => round.choose(seen.partitions(topic)),
            (ClassPartitioner::StickyByBatch(sticky), _) => sticky.choose(seen.partitions(topic)),
            (ClassPartitioner::Custom(draws), Route::Custom(destination)) => {
                let draw = match destination.choices(count) {
                    0 | 1 => 0,
                    choices => draws.below(u64::from(choices)) as u32,
                };
                destination.partition(count, draw)
            }
            (ClassPartitioner::Custom(_), _) => 0,
        }
    }

    /// Whether the partitioner is called again because the record needs a new batch, as in clients
    /// 2.4 to 3.9. That makes `RoundRobinPartitioner` skip a partition (KAFKA-9965).
    pub(super) fn repeats_partitioner(&mut self, call: &mut SendCall) -> bool {
        let version = self.settings.version;
        let is_first_time = call.partitioner_calls == 1 && call.memory.is_none();
        let Some(previous) = call.chosen.filter(|_| is_first_time) else {
            return false;
        };
        let seen = PartitionerView::by(&self.metadata, &self.accumulator, &self.settings);
        match self.class_partitioners.get_mut(call.topic.index()) {
            Some(ClassPartitioner::StickyByBatch(sticky)) => {
                sticky.on_new_batch(previous, seen.partitions(call.topic));
            }
            Some(ClassPartitioner::RoundRobin(_))
                if self.settings.partitioner.class == PartitionerClass::RoundRobin
                    && version.round_robin_skips() => {}
            Some(ClassPartitioner::Custom(_)) if version.asks_partitioners_again() => {}
            Some(ClassPartitioner::RoundRobin(_) | ClassPartitioner::Custom(_)) | None => {
                return false;
            }
        }
        call.chosen = None;
        true
    }
}

impl ClassPartitioner {
    fn new(class: &PartitionerClass, draws: impl FnOnce() -> Stream) -> Self {
        match class {
            PartitionerClass::StickyByBatch | PartitionerClass::UniformSticky => {
                Self::StickyByBatch(StickyByBatch::new(draws()))
            }
            // Before 2.4 the counter starts at a random value.
            PartitionerClass::KeylessRoundRobin => {
                Self::RoundRobin(RoundRobin::starting_at(draws().bits32()))
            }
            PartitionerClass::RoundRobin | PartitionerClass::BuiltIn => {
                Self::RoundRobin(RoundRobin::default())
            }
            PartitionerClass::Custom(_) => Self::Custom(draws()),
        }
    }
}

/// What a partitioner sees of its client.
#[derive(Clone, Copy)]
struct PartitionerView<'a> {
    metadata: &'a ClientMetadata,
    accumulator: &'a Accumulator,
    prefers_rack: bool,
}

impl<'a> PartitionerView<'a> {
    #[inline]
    fn by(
        metadata: &'a ClientMetadata,
        accumulator: &'a Accumulator,
        settings: &JavaProducerSettings,
    ) -> Self {
        Self {
            metadata,
            accumulator,
            prefers_rack: settings.partitioner.preferred_rack.is_some(),
        }
    }

    /// The partitions of a topic, in order of their numbers.
    fn partitions(self, topic: TopicIndex) -> impl Iterator<Item = Leadership> + Clone + 'a {
        let queues = self.metadata.topic(topic).queues.iter();
        queues.map(move |&queue_index| {
            let Some(leader) = self.accumulator.front(queue_index).leader else {
                return Leadership::Leaderless;
            };
            if self.prefers_rack && self.metadata.rack_locality(leader) == RackLocality::SameRack {
                Leadership::InRack
            } else {
                Leadership::Elsewhere
            }
        })
    }
}

fn draws_of(ctx: &Context<'_>, me: ProducerIndex, topic: TopicIndex) -> Stream {
    Stream::new(ctx.config.seed, Purpose::Sticky, u32::from(me.0), topic.0)
}
