//! A simulated consumer's application loop: `poll()`, process the returned records, and repeat.
//!
//! The thread is either inside `poll()`, where it joins, commits, fetches and waits, or processing
//! records, while the client only sends heartbeats. A slow application therefore rejoins late.
//!
//! Simplifications: the `poll()` timeout never expires, so waiting for records is one wait;
//! deserialization takes no extra time; decompression takes its codec's time, counted as processing
//! after `poll()` returns.

use std::sync::Arc;

use smallvec::SmallVec;

use crate::sim::consumer::Consumer;
use crate::sim::consumer::fetcher::{Content, share};
use crate::sim::fact::{Consumed, Fact, Flow};
use crate::sim::ids::PartitionIndex;
use crate::sim::protocol::source::Polled;
use crate::sim::runtime::context::Context;
use crate::sim::time::{NANOS_PER_SECOND, SimSpan, SimTime};

/// Millionths of a record in a record.
const MICRO: u128 = 1_000_000;

/// The application's thread.
#[derive(Clone, Debug)]
pub(super) struct Application {
    pub(super) stage: Stage,
    /// When it last called `poll()`.
    pub(super) last_poll: SimTime,
    /// When `poll()` commits next (`auto.commit.interval.ms`).
    pub(super) commit_at: SimTime,
}

/// The thread's current activity.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// It is inside `poll()`.
    Polling,
    /// It processes what `poll()` returned.
    Processing {
        /// The time at which it finishes.
        until: SimTime,
    },
}

impl Application {
    pub(super) fn new() -> Self {
        Self {
            stage: Stage::Polling,
            last_poll: SimTime::ZERO,
            commit_at: SimTime::ZERO,
        }
    }

    /// Delays the end of processing by the length of a pause.
    pub(super) fn shift(&mut self, by: SimSpan) {
        if let Stage::Processing { until } = &mut self.stage {
            *until += by;
        }
    }
}

impl Consumer {
    /// Runs the loop until it has to wait.
    pub(super) fn run_application(&mut self, ctx: &mut Context<'_>) {
        loop {
            match self.application.stage {
                Stage::Processing { .. } if self.is_producing() => return,
                Stage::Processing { until } if until > ctx.now => {
                    self.wake_by(until);
                    return;
                }
                Stage::Processing { .. } => {
                    self.application.stage = Stage::Polling;
                    let between = ctx.now.since(self.application.last_poll);
                    self.metrics.polled(between, ctx.now);
                    self.application.last_poll = ctx.now;
                    self.totals.polls += 1;
                    self.keep_membership(ctx);
                }
                Stage::Polling => {
                    self.application.last_poll = ctx.now;
                    if self.is_running() && !self.poll(ctx) {
                        return;
                    }
                }
            }
            if !self.is_running() {
                return;
            }
        }
    }

    pub(crate) fn is_running(&self) -> bool {
        self.state == crate::sim::view::ProcessState::Running
    }

    /// Runs one iteration inside `poll()`, and returns whether `poll()` has returned.
    fn poll(&mut self, ctx: &mut Context<'_>) -> bool {
        if self.commit_if_due(ctx) {
            return true;
        }
        if self.close_if_stopping(ctx) || self.throw_if_fenced(ctx) || self.is_held_up() {
            return false;
        }
        if let Some(exception) = self.exception.take() {
            self.fail(ctx, exception);
            return false;
        }
        self.auto_commit(ctx);
        self.repeat_commit(ctx);
        self.find_positions(ctx);
        if !self.is_running() {
            return false;
        }
        let records = self.return_records(ctx);
        self.send_fetches(ctx);
        records > 0
    }

    /// Passes up to `max.poll.records` buffered records to the application, and returns the count.
    fn return_records(&mut self, ctx: &mut Context<'_>) -> u64 {
        let mut left = self.poll_limit();
        let from_before = left;
        let mut ranges = SmallVec::<[Polled; 4]>::new();
        let mut decompression = SimSpan::ZERO;
        while left > 0 {
            let Some(front) = self.buffered.front_mut() else {
                break;
            };
            if front.content == Content::Hidden {
                let partition = front.partition;
                let to = front.to;
                ctx.coverage
                    .read(self.group, partition.name(), front.from..to, true);
                self.buffered.pop_front();
                self.advance_position(partition, to);
                continue;
            }
            let there = front.to - front.from;
            let taken = there.min(left);
            let share = |of| share(of, taken, there);
            let bytes = share(front.bytes);
            let decompression_ns = share(front.decompression_ns);
            let partition = front.partition;
            let from = front.from;
            let high_watermark = front.high_watermark;
            front.from += taken;
            front.bytes -= bytes;
            front.decompression_ns -= decompression_ns;
            decompression += SimSpan::from_nanos(decompression_ns);
            left -= taken;
            if front.from == front.to {
                self.buffered.pop_front();
            }
            self.advance_position(partition, from + taken);
            ctx.coverage
                .read(self.group, partition.name(), from..from + taken, false);
            let lag = high_watermark.saturating_sub(from + taken);
            self.metrics.consumed(taken, bytes, lag, ctx.now);
            self.totals.records += taken;
            self.totals.bytes += bytes;
            ranges.push(Polled {
                partition,
                from,
                to: from + taken,
                bytes,
            });
        }
        let records = from_before - left;
        if records > 0 {
            let processed = ctx.now + decompression + self.processing_time(records);
            self.application.stage = Stage::Processing { until: processed };
            for range in &ranges {
                let partition = range.partition;
                let from_offset = range.from;
                let to_offset = range.to;
                let flow = Flow::Consumed(Consumed {
                    consumer: self.me,
                    group: self.group,
                    partition,
                    from_offset,
                    to_offset,
                    at: ctx.now,
                    processed,
                });
                ctx.flow(self.rank, flow);
                self.judge_order(ctx, partition, (from_offset, to_offset));
            }
            self.hand_over(ctx, processed, &ranges);
        }
        records
    }

    /// Reports the keys that the group reads out of order, in topics whose records are tracked.
    fn judge_order(&self, ctx: &mut Context<'_>, partition: PartitionIndex, offsets: (u64, u64)) {
        for late in ctx.read_order.read(self.group, partition, offsets) {
            let fact = Fact::OutOfOrderRead {
                consumer: self.me,
                key: Arc::clone(ctx.records.key(late.key)),
                partition,
                offset: late.offset,
                overtaken_on: late.overtaken_on,
                by: late.overtaken_by.since(late.written),
            };
            ctx.fact(self.rank, fact);
        }
    }

    /// How long the application takes for so many records.
    fn processing_time(&self, records: u64) -> SimSpan {
        let Some(rate) = self.micro_records_per_second else {
            return SimSpan::ZERO;
        };
        let nanos =
            u128::from(records) * MICRO * u128::from(NANOS_PER_SECOND) / u128::from(rate.max(1));
        SimSpan::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
    }
}
