//! The application that drives a producer client: threads that call `send()`, block and retry.
//!
//! Generated loads append in a fast loop while only the open batch is affected. Everything else is
//! simulated one call at a time, in `call`.
//!
//! The application is generic over `Dialect`, so each client gets its own compiled hot loop.

mod blocking;
mod call;
mod demand;
mod events;
mod load_transaction;
mod long_waits;
mod note;
mod plain;
mod polling;
mod refusals;
mod replay;
pub(super) mod source;
mod thread;
mod transaction;
mod work;

pub(crate) use thread::{PendingRecord, Thread, Waiting};

use std::collections::VecDeque;
use std::sync::Arc;

use crate::kafka::size::payload_bytes;
use crate::sim::config::{Arrival, Config, HistoryDetail, LoadConfig, Polling, ProducerConfig};
use crate::sim::fact::Fact;
use crate::sim::fact::latency::LatencyLimit;
use crate::sim::ids::ProducerIndex;
use crate::sim::producer::api::Route;
use crate::sim::producer::application::load_transaction::TransactionLoop;
use crate::sim::producer::dialect::Dialect;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::queue::Rank;
use crate::sim::runtime::rng::{Purpose, Stream};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::workload::replay::Replayed;
use crate::sim::workload::{GivenRate, HashedKey, KeySource, LoadKeys, Pace, Step, value_bytes};

/// How often a load's throttle checks its metric.
const THROTTLE_PERIOD: SimSpan = SimSpan::from_seconds(1);

/// All threads of one application, and what they share.
#[derive(Clone, Debug)]
pub struct Application {
    pub(super) me: ProducerIndex,
    pub(super) rank: Rank,
    pub(super) loads: Vec<Load>,
    pub(super) threads: Vec<Thread>,
    /// When throttles are next checked; `NEVER` if there are none.
    throttle_at: SimTime,
    /// When a failed send ends the process. The fast loop can reach that failure ahead of time.
    exit_at: SimTime,
    /// The thread that does nothing but poll, if there is one.
    pub(super) poller: Poller,
    pub(super) counts: AppCounts,
    /// The pending request to exit or to replace the client.
    pub(super) process_request: ProcessRequest,
    /// When a thread last waited for memory.
    pub(super) memory_wait_ended: SimTime,
    /// The transaction loop, if any load is transactional.
    pub(super) transactions: Option<TransactionLoop>,
    pub(super) source: Option<Box<source::Source>>,
    /// That of its current client.
    pub(super) limit: LatencyLimit,
}

/// A thread that calls `rd_kafka_poll()` at a fixed interval.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Poller {
    /// The time of the first poll.
    start: SimTime,
    /// Zero means never.
    interval: SimSpan,
    /// The next poll that will find delivery reports; `NEVER` while there are none.
    at: SimTime,
}

impl Poller {
    fn new(producer: &ProducerConfig, start: SimTime) -> Self {
        let interval = |load: &LoadConfig| match load.polling {
            Polling::Interval(interval) => Some(interval.max(SimSpan::from_micros(1))),
            Polling::Calls(_) | Polling::Never => None,
        };
        Self {
            start,
            interval: producer
                .loads
                .iter()
                .filter_map(interval)
                .min()
                .unwrap_or(SimSpan::ZERO),
            at: SimTime::NEVER,
        }
    }

    /// Schedules the next poll, because delivery reports are queued.
    pub(super) fn expect_reports(&mut self, now: SimTime) {
        let interval = self.interval.as_nanos();
        if interval == 0 || self.at != SimTime::NEVER {
            return;
        }
        let calls = now.since(self.start).as_nanos().div_ceil(interval);
        self.at = self.start + self.interval.times(calls);
    }
}

/// Counts of an application since the start of the run.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct AppCounts {
    /// Refusals by `send()`.
    pub refused: u64,
    /// Finished waits for memory, over all threads.
    pub(crate) memory_wait: SimSpan,
    /// Finished waits for metadata that exceeded the limit for late records, without start-up.
    pub(crate) metadata_wait: SimSpan,
}

/// An application's request to end its process or replace its client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ProcessRequest {
    /// No request.
    None,
    /// The process ends.
    Exit,
    /// The process ends because a send failed.
    ExitOnFailure,
    /// The client is replaced by a new one.
    NewClient,
}

/// One generated load, shared by its threads.
#[derive(Clone, Debug)]
#[repr(C, align(64))]
pub(crate) struct Load {
    /// Records generated so far, whether or not `send()` has accepted them.
    pub(in crate::sim::producer) begun: u64,
    /// How long `send()` takes to compress one record.
    compression_time: SimSpan,
    /// The history detail of its topic.
    pub(in crate::sim::producer) detail: HistoryDetail,
    pub(in crate::sim::producer) keys: LoadKeys,
    pub(in crate::sim::producer) config: LoadConfig,
    pub(in crate::sim::producer) pace: Pace,
    demand: demand::Demand,
    long_waits: long_waits::LongWaits,
    churn: Option<work::Churn>,
    /// The cached interval between records.
    step: Option<Step>,
    /// Records fetched from the replayed topic and not yet sent; `replayed` is the one being sent.
    inbox: VecDeque<Replayed>,
    replayed: Option<Replayed>,
    pub(super) threads_done: u32,
    /// The mean size of key plus value, computed on first use.
    record_bytes: Option<u64>,
}

impl Application {
    /// The application as configured, at the start of its `incarnation`th process.
    pub fn new(
        config: &Config,
        (me, keys): (ProducerIndex, &[LoadKeys]),
        start: SimTime,
        incarnation: u16,
    ) -> Self {
        let producer = &config.producers[me.index()];
        let of_load = |(load, keys): (&LoadConfig, _)| Load::new(load, keys, config, start);
        let loads: Vec<_> = producer.loads.iter().zip(keys).map(of_load).collect();
        let mut threads = Vec::new();
        for (load_index, load) in loads.iter().enumerate() {
            for number in 0..load.config.threads.max(1) {
                let seeds = (
                    config.seed,
                    u32::from(me.0) << 8 | load_index as u32,
                    number as u16,
                );
                let source = KeySource::new(
                    Arc::clone(&load.keys.table),
                    Stream::new(seeds.0, Purpose::Key, seeds.1, seeds.2),
                    (number, load.config.threads.max(1)),
                );
                threads.push(Thread::of_load(load_index, source, seeds, number));
            }
        }
        if has_script(producer) && incarnation == 0 {
            threads.push(Thread::of_script(config.seed, me));
        }
        let throttles = producer.loads.iter().any(|load| load.throttle.is_some());
        let mut application = Self {
            me,
            rank: Rank::producer(config, me),
            loads,
            threads,
            throttle_at: if throttles {
                start + THROTTLE_PERIOD
            } else {
                SimTime::NEVER
            },
            exit_at: SimTime::NEVER,
            poller: Poller::new(producer, start),
            counts: AppCounts::default(),
            process_request: ProcessRequest::None,
            memory_wait_ended: SimTime::ZERO,
            transactions: TransactionLoop::of(&producer.loads),
            source: None,
            limit: LatencyLimit::default(),
        };
        application.begin(producer, start);
        application
    }

    fn begin(&mut self, producer: &ProducerConfig, start: SimTime) {
        for thread in &mut self.threads {
            match thread.load {
                Some(load) => {
                    let pace = &self.loads[load].pace;
                    thread.next_at = start;
                    let step = thread.next_interval(pace, self.loads[load].config.arrival, start);
                    thread.arrives_at = step;
                    thread.next_at = step;
                }
                None => {
                    thread.next_at = producer
                        .script
                        .first()
                        .map_or(SimTime::NEVER, |s| start.max(s.at));
                }
            }
        }
        self.spread(start);
    }

    /// Staggers the first calls of a load's threads, so that they do not all send at once.
    fn spread(&mut self, start: SimTime) {
        for thread in &mut self.threads {
            let Some(load) = thread.load else { continue };
            let count = u64::from(self.loads[load].config.threads.max(1));
            let is_even = self.loads[load].config.arrival == Arrival::Constant;
            if count > 1 && is_even && thread.next_at != SimTime::NEVER {
                let span = thread.next_at.since(start).as_nanos();
                let share = u128::from(span) * u128::from(thread.number + 1) / u128::from(count);
                thread.next_at = start + SimSpan::from_nanos(share as u64);
                thread.arrives_at = thread.next_at;
            }
        }
    }

    /// Resumes after a pause: overdue thread actions become due now.
    pub(crate) fn oversleep(&mut self, now: SimTime) {
        for thread in &mut self.threads {
            thread.next_at = thread.next_at.max(now);
        }
    }

    /// When the next thread action, throttle check, poll or exit is due.
    #[inline]
    pub fn next_at(&self) -> SimTime {
        let others = self.throttle_at.min(self.poller.at).min(self.exit_at);
        let threads = self.threads.iter();
        threads.fold(others, |first, thread| first.min(thread.next_at))
    }

    /// Executes the action due at `ctx.now`. The fast loop may continue up to `limit`.
    #[inline]
    pub fn run<C: Dialect>(&mut self, ctx: &mut Context<'_>, client: &mut C, limit: SimTime) {
        if self.exit_at <= ctx.now {
            self.process_request = ProcessRequest::ExitOnFailure;
            return;
        }
        if self.throttle_at <= ctx.now {
            self.check_throttles(ctx, client);
            return;
        }
        if self.poller.at <= ctx.now {
            self.poller.at = SimTime::NEVER;
            client.poll(ctx);
            return;
        }
        let due = |thread: &Thread| thread.next_at <= ctx.now;
        let Some(thread_index) = self.threads.iter().position(due) else {
            return;
        };
        if self.waits_for_callbacks(ctx, client, thread_index) {
            return;
        }
        let others = self
            .threads
            .iter()
            .enumerate()
            .filter(|(other, _)| *other != thread_index);
        let first_other = others.map(|(_, thread)| thread.next_at).min();
        let limit = limit
            .min(first_other.unwrap_or(SimTime::NEVER))
            .min(self.throttle_at)
            .min(self.poller.at);
        let is_plain = self.threads[thread_index].is_plain();
        match self.threads[thread_index].load {
            Some(load)
                if is_plain
                    && self.loads[load].churn.is_none()
                    && C::takes_in_a_loop(&self.loads[load]) =>
            {
                C::run_loop(self, ctx, client, thread_index, limit);
            }
            _ => self.act(ctx, client, thread_index),
        }
    }

    /// Checks each throttle's metric. The factor applies at once, and does not compound.
    fn check_throttles<C: Dialect>(&mut self, ctx: &mut Context<'_>, client: &C) {
        self.throttle_at = ctx.now + THROTTLE_PERIOD;
        for load_index in 0..self.loads.len() {
            let load = &self.loads[load_index];
            let Some(throttle) = load.config.throttle else {
                continue;
            };
            let value = client.metric(throttle.metric, ctx.now);
            let is_above = value.is_some_and(|value| value > throttle.above);
            let factor_ppm = if is_above {
                throttle.factor_ppm
            } else {
                1_000_000
            };
            let mut pace = load.pace.clone();
            if pace.throttle(factor_ppm) {
                self.change_pace(load_index, ctx.now, |own| *own = pace);
                let producer = self.me;
                let load = load_index as u32;
                ctx.fact(
                    self.rank,
                    Fact::LoadThrottled {
                        producer,
                        load,
                        factor_ppm,
                    },
                );
            }
        }
    }

    /// Lays the given rates over the schedules of its loads.
    pub(crate) fn set_rate(&mut self, given: &GivenRate, now: SimTime) {
        for index in 0..self.loads.len() {
            let own = &self.loads[index].config.rate;
            let rate = given.schedule(own, self.loads.len() as u64, now);
            let threads = self.threads.iter().filter(|it| it.load == Some(index));
            let queued = threads.filter(|it| self.loads[index].has_queue(it, now));
            let queued_since = queued.map(|it| it.arrives_at).min();
            self.change_pace(index, now, |pace| pace.set(rate, now, queued_since));
        }
        for thread in &mut self.threads {
            let Some(load) = thread.load else { continue };
            let is_idle = thread.waiting == Waiting::Working && thread.pending_record.is_none();
            if is_idle && !self.loads[load].has_queue(thread, now) {
                let pace = &self.loads[load].pace;
                let arrival = self.loads[load].config.arrival;
                let next = thread.next_interval(pace, arrival, now);
                thread.next_at = thread.next_at.min(next);
                thread.arrives_at = thread.next_at;
            }
        }
    }

    /// Counts what was due at the old pace, and then changes it.
    fn change_pace(&mut self, index: usize, now: SimTime, change: impl FnOnce(&mut Pace)) {
        self.loads[index].long_waits = self.long_waits(index, now);

        let load = &mut self.loads[index];
        load.close_demand(now);
        change(&mut load.pace);
        load.step = None;
    }

    /// The combined target rate at `now`, in records per second.
    pub(crate) fn rate_asked(&self, now: SimTime) -> f64 {
        self.loads
            .iter()
            .map(|load| load.pace.micro_rate(now) as f64 / 1e6)
            .sum()
    }
}

impl Load {
    fn new(config: &LoadConfig, keys: &LoadKeys, world: &Config, start: SimTime) -> Self {
        let topic = world.topics[config.topic.index()].existing.as_ref();
        let detail = topic.map_or(HistoryDetail::Sums, |topic| topic.history);
        Self {
            detail,
            pace: Pace::new(&config.rate, config.threads),
            keys: keys.clone(),
            inbox: VecDeque::new(),
            replayed: None,
            begun: 0,
            step: None,
            threads_done: 0,
            compression_time: SimSpan::ZERO,
            record_bytes: None,
            demand: demand::Demand::since(start),
            long_waits: long_waits::LongWaits::default(),
            churn: config.records_per_client.map(work::Churn::new),
            config: config.clone(),
        }
    }

    /// A record of this load.
    pub(in crate::sim::producer) fn pending_record<C: Dialect>(
        &self,
        client: &C,
        key: Option<u32>,
        value: Option<u32>,
    ) -> PendingRecord {
        let hashed = key.and_then(|key| self.keys.table.hashed(key));
        PendingRecord {
            topic: self.config.topic,
            route: self.route(client, key),
            payload: payload_bytes(hashed.map(|key| key.length), value, &[]),
            value: value.unwrap_or(0),
            key,
            await_ack: false,
            called: SimTime::NEVER,
            before: None,
        }
    }

    /// How a record is partitioned. `key` is an index into the key table.
    pub(in crate::sim::producer) fn route<C: Dialect>(
        &self,
        client: &C,
        key: Option<u32>,
    ) -> Route {
        match self.config.keys.explicit_partition {
            Some(number) => Route::Partition(number),
            None => client.route(key.and_then(|key| self.key(key))),
        }
    }

    /// A key's bytes and hash.
    #[inline]
    fn key(&self, key: u32) -> Option<(&[u8], HashedKey)> {
        let bytes = self.config.keys.keys.get(key as usize)?;
        Some((bytes, self.keys.table.hashed(key)?))
    }

    /// Draws the next record.
    fn draw<C: Dialect>(&self, thread: &mut Thread, client: &C) -> PendingRecord {
        let is_keyed = !self.keys.table.is_empty();
        let key = is_keyed.then(|| thread.keys.draw());
        // `begun` already includes this record.
        let nth = self.begun.saturating_sub(1);
        let value = value_bytes(&self.config.values, nth, &mut thread.value_draws);
        self.pending_record(client, key, value)
    }
}

fn has_script(producer: &ProducerConfig) -> bool {
    !producer.script.is_empty()
}
