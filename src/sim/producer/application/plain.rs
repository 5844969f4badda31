//! Fast path for a generated load on the Java producer: appends records to open batches in a loop,
//! with one key draw, one look-up and one addition each.
//!
//! Anything else (a full batch, an unknown topic, a wait) leaves the loop and becomes an ordinary
//! call. Times and batch boundaries equal those of call-by-call simulation.

use crate::kafka::size::upper_bound_estimate;
use crate::sim::config::{Arrival, AwaitAcks, HistoryDetail, Pacing, ValueConfig};
use crate::sim::producer::application::{Application, Load};
use crate::sim::producer::java::accumulator::AppendResult;
use crate::sim::producer::java::client::Client;
use crate::sim::runtime::context::Context;
use crate::sim::time::SimTime;
use crate::sim::workload::Step;

impl Application {
    /// Appends one thread's records to open batches, until `limit` or a record needs the slow path.
    pub(in crate::sim::producer) fn run_plain(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut Client,
        thread_index: usize,
        limit: SimTime,
    ) {
        let thread = &mut self.threads[thread_index];
        let Some(load) = thread.load.map(|at| &mut self.loads[at]) else {
            return;
        };
        let left = load.left();
        if left == 0 || !load.prepare(ctx, client) {
            self.act(ctx, client, thread_index);
            return;
        }
        thread.keys.use_table(&load.keys.table);
        client
            .metadata
            .touch(load.config.topic, ctx.now.as_millis());
        let topic = load.config.topic;
        // Moved out to satisfy the borrow checker; the loop does not read it from the metadata.
        let queues = std::mem::take(&mut client.metadata.topic_mut(topic).queues);
        let step = load.step(ctx.now);
        let mut limit = limit.min(step.until);
        let mut sent = 0;
        let mut stopped = None;
        let tally = ctx.key_tallies.records_mut(load.keys.tally);
        while sent < left {
            let (key, target) = thread.keys.draw_target();
            let queue = queues[target.partition as usize];
            let now = thread.next_at;
            let mut room = client.accumulator.append_to_open(queue, target.size, now);
            if room == AppendResult::None {
                room = client.open_at_once(queue, target.size.payload, now);
                limit = limit.min(client.sleep.wakes_at());
            }
            if room == AppendResult::None {
                stopped = Some(key);
                break;
            }
            sent += 1;
            if let Some(count) = tally.get_mut(key as usize) {
                *count += 1;
            }
            thread.advance(step.interval);
            if room == AppendResult::Filled {
                client.sleep.wake_by(now);
                break;
            }
            if thread.next_at >= limit {
                break;
            }
        }
        client.metadata.topic_mut(topic).queues = queues;
        client.counts.sent += sent;
        load.begun += sent;
        thread.end_loop(&load.pace, step, ctx.now);
        if let Some(key) = stopped {
            load.begun += 1;
            thread.pending_record =
                Some(load.pending_record(client, Some(key), load.config.values.fixed()));
            let before = ctx.now;
            ctx.now = thread.next_at;
            self.act(ctx, client, thread_index);
            ctx.now = before;
        }
    }
}

impl Load {
    /// The number of records left to generate.
    pub(in crate::sim::producer) fn left(&self) -> u64 {
        let max = self.config.records_max;
        max.map_or(u64::MAX, |max| max.saturating_sub(self.begun))
    }

    /// The interval between records at `now`, cached until it changes.
    #[inline]
    pub(in crate::sim::producer) fn step(&mut self, now: SimTime) -> Step {
        self.follow_steps(now);
        let known = self.step.filter(|step| now < step.until);
        *self
            .step
            .insert(known.unwrap_or_else(|| self.pace.step(now)))
    }

    /// Whether the fast loop can run this load: keyed records of one size at a constant closed-loop
    /// pace, with no waits for acknowledgements and no per-record history.
    pub(in crate::sim::producer) fn is_plain(&self) -> bool {
        self.detail != HistoryDetail::Records
            && self.config.pacing == Pacing::Closed
            && self.config.arrival == Arrival::Constant
            && self.config.await_acks == AwaitAcks::None
            && self.config.keys.explicit_partition.is_none()
            && matches!(
                self.config.values,
                ValueConfig::Null | ValueConfig::Fixed(_)
            )
            && !self.keys.table.is_empty()
    }

    /// Whether the fast loop can start: the topic is known and the client accepts every record
    /// size. Rebuilds the key table if the partition count has changed.
    fn prepare(&mut self, ctx: &mut Context<'_>, client: &Client) -> bool {
        let count = client
            .metadata
            .partitions(self.config.topic)
            .map_or(0, <[u32]>::len) as u32;
        let is_free = client.keys_decide() && client.transaction.is_none();
        if count == 0 || !is_free || client.is_closing() {
            return false;
        }
        if self.keys.table.partitions != count {
            let hash = self.keys.table.hash;
            self.keys.table = ctx.key_tables.table(&self.config, hash, count);
        }
        let largest = u64::from(upper_bound_estimate(self.keys.table.payload_max()));
        let limit = u64::from(client.settings.max_request_size);
        largest <= limit.min(client.settings.buffer_memory)
    }
}
