//! Checks a producer's views, which read running totals, against a walk over everything it holds.

use std::collections::BTreeSet;

use super::*;
use crate::compact::{Sort, SortedMap};
use crate::sim::fact::latency::{RecordLatency, RecordState};
use crate::sim::producer::java::batch::Origin;
use crate::sim::producer::long_queue::{LongQueue, Waiting};
use crate::sim::producer::send_times::Stopwatch;

/// A batch, or one message of librdkafka.
pub(crate) struct Held {
    pub(crate) partition: PartitionIndex,
    pub(crate) stage: Stage,
    pub(crate) appended: SimTime,
    pub(crate) records: u64,
}

#[derive(Default)]
pub(crate) struct Walk {
    pub(crate) held: Vec<Held>,
    /// When the messages without a partition were enqueued.
    pub(crate) unassigned: Vec<SimTime>,
    pub(crate) queued: SortedMap<usize, Queued>,
    pub(crate) latencies: Vec<RecordLatency>,
}

impl Walk {
    pub(crate) fn add_batch(&mut self, partition: PartitionIndex, bytes: u64) {
        let queued = self.queued.entry(partition.index()).or_default();
        queued.add(Queued::one_batch(bytes));
    }
}

impl Client {
    /// Also checks the buffer's view.
    fn walk(&self, stopwatch: Stopwatch) -> Walk {
        let mut walk = Walk::default();
        // Each batch is taken out of the view, which must leave nothing.
        let mut left = self.buffer(stopwatch.now);
        for (id, batch) in self.accumulator.batches.in_use() {
            let partition = self.accumulator.queues[batch.queue as usize].partition;
            let (records, written) = self.accumulator.size_of(id);
            walk.add_batch(partition, written.into());
            walk.held.push(Held {
                partition,
                stage: batch.stage,
                appended: batch.created,
                records: records.into(),
            });
            if batch.stage != Stage::ExpiredInFlight {
                let add = |called, count| walk.latencies.push(stopwatch.read(called, count));
                batch.send_times.each(batch.created, records, add);
            }
            let pool_bytes = match batch.stage {
                Stage::Open => &mut left.open_bytes,
                Stage::Closed => &mut left.ready_bytes,
                Stage::Retrying => &mut left.retrying_bytes,
                _ => &mut left.in_flight_bytes,
            };
            if batch.origin == Origin::Appended {
                *pool_bytes -= u64::from(batch.limit);
            }
            left.batches -= 1;
            left.records -= u64::from(records);
            left.written_bytes -= u64::from(written);
        }
        let pool_bytes =
            left.open_bytes + left.ready_bytes + left.retrying_bytes + left.in_flight_bytes;
        let rest = [
            pool_bytes,
            left.batches.into(),
            left.records,
            left.written_bytes,
        ];
        assert_eq!(rest, [0; 4]);
        walk
    }
}

impl Producer {
    pub(crate) fn check_views(&self, network: &Network, requests: &Requests, now: SimTime) {
        let Some(client) = self.live_client() else {
            return;
        };
        let stopwatch = Stopwatch::new(self.me, self.latency_limit(), RecordState::Pending, now);
        let walk = match client {
            Library::Java(client) => client.walk(stopwatch),
            Library::Rdkafka(client) => client.walk(requests, stopwatch),
        };

        let mut queued = SortedMap::<usize, Queued>::new();
        self.for_each_queued(|partition, it| queued.entry(partition.index()).or_default().add(it));
        assert!(queued.iter().eq(walk.queued.iter()));

        let appended = walk.held.iter().map(|it| &it.appended);
        let oldest = appended.chain(&walk.unassigned).min();
        let age = oldest.map(|&it| now.since(it));
        assert_eq!(self.view(network, now).oldest_age(), age);

        self.check_queues(&walk.held);
        self.check_overdue(&walk.held);
        for quarter in 0..=4 {
            let time = now - SimSpan::from_nanos(age.unwrap_or_default().as_nanos() * quarter / 4);
            let waits = |it: &&Held| it.stage != Stage::ExpiredInFlight && it.appended <= time;
            let held: u64 = walk.held.iter().filter(waits).map(|it| it.records).sum();
            let unassigned = walk.unassigned.iter().filter(|&&it| it <= time).count();
            assert_eq!(self.records_waiting_since(time), held + unassigned as u64);
        }

        let mut groups = Vec::new();
        let mut add = |group| groups.push(group);
        for queue in with_client!(client, it => it.waiting_records(stopwatch, &mut add)) {
            check_counts(&queue);
            queue.for_each(&mut add);
        }
        check_ages(groups, walk.latencies);
    }

    fn check_queues(&self, held: &[Held]) {
        let queues = self.partition_queues();
        let total: u64 = queues.iter().map(PartitionQueue::len).sum();
        assert_eq!(total, held.len() as u64);
        for queue in queues {
            let own = || held.iter().filter(|it| it.partition == queue.partition);
            let count = |stage| own().filter(|it| it.stage == stage).count() as u64;
            let counts = [
                count(Stage::Open),
                count(Stage::Closed),
                count(Stage::Retrying),
                count(Stage::InFlight) + count(Stage::ExpiredInFlight),
            ];
            assert_eq!(queue.counts(), counts);
            let oldest = own().map(|it| it.appended).min();
            assert_eq!(queue.oldest, oldest.unwrap_or(SimTime::NEVER));
        }
    }

    fn check_overdue(&self, held: &[Held]) {
        let middle = held.get(held.len() / 2).map(|it| it.appended);
        for time in middle.into_iter().chain([SimTime::ZERO, SimTime::NEVER]) {
            let mut visited = BTreeSet::new();
            self.for_each_overdue(time, |partition| {
                visited.insert(partition);
            });

            let overdue = held.iter().filter(|it| it.appended < time);
            assert_eq!(visited, overdue.map(|it| it.partition).collect());
        }
    }
}

fn check_counts(queue: &LongQueue<'_>) {
    let walk = |is_counted: &dyn Fn(RecordLatency) -> bool| {
        let mut total = Waiting::default();
        queue.for_each(&mut |group| {
            if is_counted(group) {
                total.records += u64::from(group.records);
                total.age_max = total.age_max.max(group.latency);
            }
        });
        total
    };
    assert_eq!(queue.total(), walk(&|_| true));
    assert_eq!(queue.late, walk(&|it| it.is_late));
    for fifth in 0..=5 {
        let least = SimSpan::from_nanos(queue.total().age_max.as_nanos() * fifth / 5);
        let walked = walk(&|it| least <= it.latency);
        assert_eq!(queue.count(&|age| least <= age), walked.records);
    }
}

/// A group spans at most 1/64 of its age, so the ages at each rank differ by no more.
fn check_ages(grouped: Vec<RecordLatency>, exact: Vec<RecordLatency>) {
    let [grouped, exact] = [grouped, exact].map(|mut groups| {
        groups.stable_sort_by_key(|it| it.latency);
        let ages = |it: &RecordLatency| std::iter::repeat_n(it.latency, it.records as usize);
        groups.iter().flat_map(ages).collect::<Vec<_>>()
    });
    assert_eq!(grouped.len(), exact.len());
    for (grouped, exact) in grouped.into_iter().zip(exact) {
        let error = grouped.as_nanos().abs_diff(exact.as_nanos());
        let bound = grouped.as_nanos() / 64;
        assert!(error <= bound, "{grouped:?} for {exact:?}");
    }
}
