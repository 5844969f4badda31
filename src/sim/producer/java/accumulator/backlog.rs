//! Reads the accumulator at a cost that does not grow with the number of queued batches.
//!
//! A queue's backlog is the batches that were never sent and have a newer batch behind them. They
//! are consecutive, immutable and leave in order, so running totals describe them. All other
//! batches are read one by one; `max.in.flight.requests.per.connection` bounds their number.

use std::ops::Range;

use super::Accumulator;
use crate::sim::fact::latency::RecordLatency;
use crate::sim::producer::java::batch::{Batch, BatchId, Origin, Stage};
use crate::sim::producer::long_queue::{CallIndex, Calls, LongQueue, Waiting};
use crate::sim::producer::send_times::Stopwatch;
use crate::sim::time::SimTime;

/// Up to this many batches of a backlog are quicker to walk than to index.
const UNINDEXED_MAX: u32 = 64;

/// Sums over some batches.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Totals {
    pub(crate) batches: u32,
    pub(crate) records: u64,
    pub(crate) written_bytes: u64,
    /// Their share of `buffer.memory`. The parts of a split batch have none.
    pub(crate) pool_bytes: u64,
}

impl Accumulator {
    /// Adds a queue's last batch to its backlog, unless it has been sent. It must be closed.
    #[inline]
    pub(super) fn extend_backlog(&mut self, queue: u32) {
        let Some(&last) = self.queues[queue as usize].deque.back() else {
            return;
        };
        let batch = self.batches.get_mut(last);
        if batch.stage == Stage::Closed && batch.origin == Origin::Appended {
            batch.is_backlog = true;
            let totals = &mut self.backlogs[queue as usize];
            totals.batches += 1;
            totals.records += u64::from(batch.records);
            totals.written_bytes += u64::from(batch.written);
            totals.pool_bytes += u64::from(batch.limit);
            if UNINDEXED_MAX < totals.batches || 0 < self.indexed(queue) {
                self.index_calls(last);
            }
        }
    }

    /// The number of batches at the end of a backlog that are in its [`CallIndex`].
    #[inline]
    fn indexed(&self, queue: u32) -> usize {
        let index = self.call_indexes.get(queue as usize);
        index.map_or(0, CallIndex::len)
    }

    #[cold]
    fn index_calls(&mut self, id: BatchId) {
        let batch = self.batches.get(id);
        let mut calls = Calls::NONE;
        let add = |called, records| calls.add(called, records);
        batch.send_times.each(batch.created, batch.records, add);
        let queues = self.queues.len();
        self.call_indexes.resize_with(queues, CallIndex::default);
        self.call_indexes[batch.queue as usize].push(calls);
    }

    /// Updates the totals for a batch that leaves its deque.
    #[inline]
    pub(super) fn leave_backlog(&mut self, id: BatchId) {
        let batch = self.batches.get_mut(id);
        if std::mem::take(&mut batch.is_backlog) {
            let totals = &mut self.backlogs[batch.queue as usize];
            totals.batches -= 1;
            totals.records -= u64::from(batch.records);
            totals.written_bytes -= u64::from(batch.written);
            totals.pool_bytes -= u64::from(batch.limit);
            if let Some(index) = self.call_indexes.get_mut(batch.queue as usize) {
                index.shorten_to(totals.batches as usize);
            }
        }
    }

    /// The positions of a queue's backlog in its deque: just before the last batch.
    fn backlog(&self, queue: u32) -> Range<usize> {
        let end = self.queues[queue as usize].deque.len().saturating_sub(1);
        end - self.backlogs[queue as usize].batches as usize..end
    }

    fn queued(&self, queue: u32, position: usize) -> &Batch {
        let id = self.queues[queue as usize].deque[position];
        self.batches.get(id)
    }

    /// The records at some positions of a backlog.
    fn records_at(&self, queue: u32, positions: Range<usize>) -> u64 {
        let ordinal = |position| self.queued(queue, position).first_ordinal;
        ordinal(positions.end) - ordinal(positions.start)
    }

    /// Visits each batch of a queue that has no result yet and is not in its backlog.
    fn for_each_outside_backlog(&self, queue: u32, mut visit: impl FnMut(BatchId)) {
        let backlog = self.backlog(queue);
        let queue = &self.queues[queue as usize];
        for &id in &queue.unfinished {
            // The others are in the deque too.
            if self.batches.get(id).stage == Stage::InFlight {
                visit(id);
            }
        }
        for &id in queue.deque.range(..backlog.start).chain(queue.deque.back()) {
            visit(id);
        }
    }

    fn totals_of(&self, id: BatchId) -> Totals {
        let batch = self.batches.get(id);
        let (records, written) = self.size_of(id);
        Totals {
            batches: 1,
            records: records.into(),
            written_bytes: written.into(),
            pool_bytes: match batch.origin {
                Origin::Appended => batch.limit.into(),
                Origin::Split => 0,
            },
        }
    }

    /// Visits all batches in groups of one queue and stage, each with its oldest batch.
    pub(crate) fn for_each_group(&self, mut visit: impl FnMut(&Batch, Totals)) {
        for queue in self.active.iter() {
            self.for_each_outside_backlog(queue, |id| {
                visit(self.batches.get(id), self.totals_of(id));
            });
            if let Some(first) = self.backlog(queue).next() {
                visit(self.queued(queue, first), self.backlogs[queue as usize]);
            }
        }
        for id in self.expired_in_flight.iter() {
            visit(self.batches.get(id), self.totals_of(id));
        }
    }

    /// The records without a result.
    pub(crate) fn records_pending(&self) -> u64 {
        let mut records = 0;
        for queue in self.active.iter() {
            self.for_each_outside_backlog(queue, |id| records += u64::from(self.size_of(id).0));
            records += self.backlogs[queue as usize].records;
        }
        records
    }

    /// The records without a result in the batches that were created at `time` or earlier.
    pub(crate) fn records_waiting_since(&self, time: SimTime) -> u64 {
        let mut records = 0;
        for queue in self.active.iter() {
            self.for_each_outside_backlog(queue, |id| {
                if self.batches.get(id).created <= time {
                    records += self.totals_of(id).records;
                }
            });

            let backlog = self.backlog(queue);
            if !backlog.is_empty() && self.queued(queue, backlog.start).created <= time {
                // Retries precede the backlog in any order, but all are older than it.
                let deque = &self.queues[queue as usize].deque;
                let end = deque.partition_point(|&id| self.batches.get(id).created <= time);
                records += self.records_at(queue, backlog.start..end.min(backlog.end));
            }
        }
        records
    }

    fn read_ages(&self, id: BatchId, stopwatch: Stopwatch, visit: &mut dyn FnMut(RecordLatency)) {
        let batch = self.batches.get(id);
        let (records, _) = self.size_of(id);
        let add = |called, records| visit(stopwatch.read(called, records));
        let times = &batch.send_times;
        times.each_by_age(batch.created, records, stopwatch.now, add);
    }

    /// Visits the records without a result, except those in the returned queues.
    pub(crate) fn waiting_records(
        &self,
        stopwatch: Stopwatch,
        visit: &mut dyn FnMut(RecordLatency),
    ) -> Vec<LongQueue<'_>> {
        let Stopwatch { now, limit, .. } = stopwatch;
        let mut long_queues = Vec::new();
        for queue in self.active.iter() {
            self.for_each_outside_backlog(queue, |id| self.read_ages(id, stopwatch, visit));

            let deque = &self.queues[queue as usize].deque;
            let backlog = self.backlog(queue);
            let first_indexed = backlog.end - self.indexed(queue);
            for &id in deque.range(backlog.start..first_indexed) {
                self.read_ages(id, stopwatch, visit);
            }
            if first_indexed == backlog.end {
                continue;
            }

            let mut long = LongQueue {
                index: &self.call_indexes[queue as usize],
                read: Box::new(move |item, visit| {
                    self.read_ages(deque[first_indexed + item], stopwatch, visit);
                }),
                now,
                late: Waiting::default(),
                is_pending: true,
            };
            if let records @ 1.. = long.count(&|age| limit.is_exceeded(now - age, now)) {
                long.late = Waiting {
                    records,
                    ..long.total()
                };
            }
            long_queues.push(long);
        }
        long_queues
    }

    /// The memory that send times and their indexes take.
    pub(crate) fn send_times_bytes(&self) -> usize {
        let times = self.batches.iter().map(|it| it.send_times.bytes());
        times
            .chain(self.call_indexes.iter().map(CallIndex::bytes))
            .sum()
    }
}
