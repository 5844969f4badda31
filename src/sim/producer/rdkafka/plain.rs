//! Fast path for a generated load on librdkafka: enqueues messages in a loop, with one key draw,
//! one look-up and one addition each.
//!
//! Anything else (a full queue, an unknown topic, reports to serve) leaves the loop and becomes an
//! ordinary call. Times equal those of call-by-call simulation.

use crate::sim::config::{Arrival, AwaitAcks, HistoryDetail, Pacing, Polling, ValueConfig};
use crate::sim::ids::TopicIndex;
use crate::sim::producer::api::{Closing, Route};
use crate::sim::producer::application::{Application, Load};
use crate::sim::producer::rdkafka::Rdkafka;
use crate::sim::producer::rdkafka::partitioning::TopicState;
use crate::sim::producer::rdkafka::toppar::{Message, Signal};
use crate::sim::runtime::context::Context;
use crate::sim::time::SimTime;
use crate::sim::workload::{HashedKey, Target};

/// Whether the fast loop can run this load: generated records of one size at a constant closed-loop
/// pace, with no waits for acknowledgements and no per-record history.
pub(crate) fn takes(load: &Load) -> bool {
    load.detail != HistoryDetail::Records
        && load.config.replay.is_none()
        && load.config.pacing == Pacing::Closed
        && load.config.arrival == Arrival::Constant
        && load.config.await_acks == AwaitAcks::None
        && matches!(
            load.config.values,
            ValueConfig::Null | ValueConfig::Fixed(_)
        )
}

/// After how many calls a thread polls; practically never where it does not.
const fn calls_between_polls(load: &Load) -> u32 {
    match load.config.polling {
        Polling::Calls(calls) => calls,
        Polling::Interval(_) | Polling::Never => u32::MAX,
    }
}

impl Rdkafka {
    /// Enqueues one thread's messages, until `limit` or a message needs the slow path.
    pub(super) fn run_loop(
        &mut self,
        application: &mut Application,
        ctx: &mut Context<'_>,
        thread_index: usize,
        limit: SimTime,
    ) {
        let thread = &mut application.threads[thread_index];
        let Some(load) = thread.load.map(|at| &mut application.loads[at]) else {
            return;
        };
        let left = load.left();
        if left == 0 || !self.prepare(ctx, load) {
            application.act(ctx, self, thread_index);
            return;
        }
        let topic = load.config.topic;
        let value = load.config.values.fixed();
        let explicit = load.config.keys.explicit_partition.map(Route::Partition);
        let is_keyed = !load.keys.table.is_empty();
        let calls_max = calls_between_polls(load);
        thread.keys.use_table(&load.keys.table);
        let step = load.step(ctx.now);
        let limit = limit.min(step.until);
        let mut sent = 0;
        let mut stopped = None;
        let mut polls_at = None;
        let tally = ctx.key_tallies.records_mut(load.keys.tally);
        while sent < left {
            let now = thread.next_at;
            let drawn = is_keyed.then(|| thread.keys.draw_target());
            let message = Message {
                enqueued: now,
                called: now,
                key: drawn.map_or(0, |(key, _)| thread.keys.hashed(key).length),
                value: value.unwrap_or(0),
            };
            let key = drawn.map(|(key, _)| key);
            let hashed = drawn.map(|(key, target)| (thread.keys.hashed(key), target));
            let has_space = self.has_space(message.value);
            let queue = has_space.then(|| self.queue_of((topic, explicit), hashed, now));
            let Some(queue) = queue.flatten() else {
                stopped = Some(key);
                break;
            };
            let signal = self.enqueue(queue, message);
            sent += 1;
            if let Some(count) = key.and_then(|key| tally.get_mut(key as usize)) {
                *count += 1;
            }
            thread.advance(step.interval);
            thread.calls += 1;
            if thread.calls >= calls_max {
                thread.calls = 0;
                if self.has_waiting_reports() {
                    polls_at = Some(now);
                    break;
                }
            }
            if signal == Signal::On || thread.next_at >= limit {
                break;
            }
        }
        self.counts.sent += sent;
        load.begun += sent;
        thread.end_loop(&load.pace, step, ctx.now);
        // The poll and the slow-path call each run at their own time, as do their effects.
        if let Some(at) = polls_at {
            ctx.now = at;
            self.serve_reports(ctx);
        }
        if let Some(key) = stopped {
            load.begun += 1;
            thread.pending_record = Some(load.pending_record(self, key, value));
            ctx.now = thread.next_at;
            application.act(ctx, self, thread_index);
        }
    }

    /// The toppar index for a message of a known topic; `None` if its explicit partition does not
    /// exist.
    #[inline]
    fn queue_of(
        &mut self,
        (topic, explicit): (TopicIndex, Option<Route>),
        drawn: Option<(HashedKey, Target)>,
        now: SimTime,
    ) -> Option<u32> {
        let hashed = drawn.map(|(key, _)| key);
        let number = match explicit.unwrap_or_else(|| self.route_of(hashed)) {
            // The key table has already computed the partition.
            Route::Hash(hash) => {
                let known = drawn.map(|(_, target)| target.partition);
                known.unwrap_or_else(|| self.number_of(topic, Route::Hash(hash), now))
            }
            route => self.number_of(topic, route, now),
        };
        let toppars = &self.topics[topic.index()].toppars;
        toppars.get(number as usize).copied()
    }

    fn has_waiting_reports(&self) -> bool {
        !self.reports.is_empty()
    }

    /// Whether the fast loop can start: the topic is known and the client accepts every message
    /// size. Rebuilds the key table if the partition count has changed.
    fn prepare(&self, ctx: &mut Context<'_>, load: &mut Load) -> bool {
        let Some(topic) = self.topics.get(load.config.topic.index()) else {
            return false;
        };
        let is_open =
            self.closing == Closing::No && self.fatal.is_none() && self.transactions.is_none();
        if topic.metadata_state != TopicState::Known || !is_open {
            return false;
        }
        let count = topic.toppars.len() as u32;
        if load.keys.table.partitions != count {
            let hash = load.keys.table.hash;
            load.keys.table = ctx.key_tables.table(&load.config, hash, count);
        }
        let largest = Message {
            enqueued: SimTime::ZERO,
            called: SimTime::ZERO,
            key: load.keys.table.payload_max(),
            value: load.config.values.fixed().unwrap_or(0),
        };
        let bytes = u64::from(largest.key.max(largest.value)) + 36;
        bytes <= u64::from(self.settings.message_max_bytes)
    }
}
