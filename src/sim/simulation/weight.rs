//! Estimates the memory that a clone of the simulation takes. The estimate decides only how many
//! earlier states of a run are kept.
//!
//! It counts copied data that grows with the run: kept batches, log index marks, transactional
//! state, client buffers, and events and requests in flight. The rest is a constant per actor.
//! Shared chunks count as nothing.

use crate::sim::log::transactions::producer_states::ProducerStates;
use crate::sim::simulation::Simulation;

/// Bytes of a producer or consumer without its buffer: a fixed part, and a part per broker for
/// links, connections, sockets and metrics.
const PRODUCER_BYTES: (usize, usize) = (8 << 10, 1_600);
const CONSUMER_BYTES: (usize, usize) = (4 << 10, 1_000);
/// A broker, and each of its fetchers, in bytes.
const BROKER_BYTES: (usize, usize) = (8 << 10, 700);
/// A partition without its log, in bytes.
const PARTITION_BYTES: usize = 1_500;
/// A partition at one of its producers, with that producer's state at the leader, in bytes.
const QUEUE_BYTES: usize = 400;
/// A batch in an accumulator, in bytes.
const BATCH_BYTES: usize = 160;
/// A message in a queue of librdkafka, in bytes.
const MESSAGE_BYTES: usize = 24;
/// An event, or a request in flight, in bytes.
const IN_FLIGHT_BYTES: usize = 256;

impl Simulation {
    /// Becomes a clone of `other`. The largest parts are freed first, so that both are never in
    /// memory.
    pub(crate) fn restore(&mut self, other: &Self) {
        self.producers.clear();
        self.consumers.clear();
        *self = other.clone();
    }

    /// The bytes that cloning this state copies, to within a factor of about two.
    pub fn bytes_copied(&self) -> usize {
        let partitions = self.cluster.partitions();
        let logs: usize = partitions
            .iter()
            .map(|partition| {
                PARTITION_BYTES
                    + partition.log.bytes_copied()
                    + partition
                        .transactions()
                        .map_or(0, ProducerStates::bytes_copied)
            })
            .sum();
        let brokers = self.config.brokers.len();
        let actors = |count, (fixed, each): (usize, usize)| count * (fixed + each * brokers);
        let loads = self
            .exact_producers()
            .flat_map(|it| &self.config.producers[it.index()].loads);
        let queues: usize = loads.map(|it| self.partitions_of(it.topic) as usize).sum();
        let buffered: usize = self
            .exact_producers()
            .map(|producer| {
                let view = self.producer(producer);
                let messages = view.queue.map_or(0, |queue| queue.messages as usize);
                view.buffer.batches as usize * BATCH_BYTES
                    + messages * MESSAGE_BYTES
                    + self.producers[producer.index()].send_times_bytes()
            })
            .sum();
        logs + buffered
            + actors(self.producers.len(), PRODUCER_BYTES)
            + actors(self.consumers.len(), CONSUMER_BYTES)
            + actors(brokers, BROKER_BYTES)
            + queues * QUEUE_BYTES
            + self.key_tallies.bytes()
            + self.coverage.bytes()
            + self.cluster.background_bytes()
            + (self.queue.len() + self.requests.slots()) * IN_FLIGHT_BYTES
    }
}
