//! Feeds the producer loads that copy a topic: `replay = "old"` re-sends another topic's records
//! with the same keys, each partition in order.
//!
//! Committed records are fetched at a fixed interval into the application's inbox, and sent from
//! there at the load's own rate. A restarted process starts from the beginning.
//!
//! Simplifications: fetches cost no network or broker time, and there is no group or offset commit.
//! It models a tool that refills a topic, not a consumer.

use std::sync::Arc;

use crate::sim::cluster::Cluster;
use crate::sim::ids::{PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::simulation::Simulation;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::tracking::records::RecordBook;
use crate::sim::workload::replay::{ReplayPosition, Replayed};

/// Time between two fetches.
const FETCH_INTERVAL: SimSpan = SimSpan::from_millis(100);
/// The most records per partition in one fetch, like `max.poll.records`.
const FETCH_RECORDS_MAX: usize = 500;

impl Simulation {
    /// Schedules the first fetch of each of a producer's `replay` loads.
    pub(super) fn begin_replays(&mut self, now: SimTime, producer: ProducerIndex) {
        let config = Arc::clone(&self.config);
        for (load, number) in config.producers[producer.index()].loads.iter().zip(0..) {
            if load.replay.is_some() && !self.producers[producer.index()].has_source() {
                self.schedule_replay(now + FETCH_INTERVAL, producer, number);
            }
        }
    }

    /// Schedules a fetch, and keeps the producer from running ahead of it.
    fn schedule_replay(&mut self, at: SimTime, producer: ProducerIndex, load: u16) {
        self.network.expect(producer, at);
        let event = Event::ReplayFetch { producer, load };
        self.queue.push(at, Rank::CONTROLLER, event);
    }

    /// Passes the records committed since the last fetch to a `replay` load.
    pub(super) fn replay(&mut self, at: SimTime, producer: ProducerIndex, load: u16) {
        self.network.expected(producer, at);
        self.schedule_replay(at + FETCH_INTERVAL, producer, load);
        let loads = &self.config.producers[producer.index()].loads;
        let Some(source) = loads[load as usize].replay else {
            return;
        };
        let (mut ctx, cluster, producers) = self.split(at);
        let producer = &mut producers[producer.index()];
        producer.catch_up(&mut ctx);
        let Some((room, position)) = producer.replay_position(load as usize) else {
            return;
        };
        let fetched = fetch(cluster, ctx.records, (source, room), position);
        producer.on_replayed(&mut ctx, load as usize, fetched);
    }
}

/// The records from a position up to the high watermarks, partition by partition.
fn fetch(
    cluster: &Cluster,
    book: &RecordBook,
    (topic, room): (TopicIndex, usize),
    position: &mut ReplayPosition,
) -> Vec<Replayed> {
    let partitions = &cluster.topics()[topic.index()];
    position.offsets.resize(partitions.len(), 0);
    let mut fetched = Vec::new();
    for (offset, &index) in position.offsets.iter_mut().zip(partitions.iter()) {
        let left = room.saturating_sub(fetched.len()).min(FETCH_RECORDS_MAX);
        fetch_partition((cluster, book), index, (offset, left), &mut fetched);
    }
    fetched
}

fn fetch_partition(
    (cluster, book): (&Cluster, &RecordBook),
    index: PartitionIndex,
    (next, left): (&mut u64, usize),
    fetched: &mut Vec<Replayed>,
) {
    let partition = cluster.partition(index);
    for (offset, producer, ordinal) in partition.records_from(*next).take(left) {
        if offset >= partition.high_watermark {
            return;
        }
        *next = offset + 1;
        if let Some(noted) = book.find(producer, index, ordinal) {
            fetched.push(Replayed::of(book, noted));
        }
    }
}
