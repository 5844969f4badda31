//! Handles the producer client's notifications to application threads: buffer memory granted,
//! metadata updated, and batches completed or failed.

use crate::sim::config::OnFailed;
use crate::sim::fact::{BlockedOn, Fact, Limit};
use crate::sim::ids::TopicIndex;
use crate::sim::producer::api::Route;
use crate::sim::producer::application::Application;
use crate::sim::producer::application::call::BACKLOG_MAX;
use crate::sim::producer::application::thread::{PendingRecord, Thread, Waiting};
use crate::sim::producer::dialect::Dialect;
use crate::sim::producer::java::buffer_pool::Waiter;
use crate::sim::producer::java::client::Client;
use crate::sim::runtime::context::Context;
use crate::sim::time::SimTime;

impl Application {
    /// A thread was given the memory that it waited for.
    pub(crate) fn on_memory(&mut self, ctx: &mut Context<'_>, waiter: &Waiter) {
        let thread_index = waiter.thread as usize;
        self.unblock(ctx, thread_index);
        if let Some(call) = &mut self.threads[thread_index].call {
            call.memory = Some(waiter.size);
        }
    }

    /// Rechecks the threads that wait for metadata, after an update.
    pub(crate) fn on_metadata(&mut self, ctx: &mut Context<'_>, client: &mut Client) {
        for thread_index in 0..self.threads.len() {
            let thread = &self.threads[thread_index];
            let Waiting::Blocked {
                on: BlockedOn::Metadata { topic },
                deadline,
                ..
            } = thread.waiting
            else {
                continue;
            };
            let wants = thread.pending_record.map(|record| record.route);
            let count = client.metadata.partitions(topic).map_or(0, <[u32]>::len) as u32;
            let is_there = match wants {
                Some(Route::Partition(number)) => number < count,
                _ => count > 0,
            };
            let started = thread.call.map_or(ctx.now, |call| call.started);
            let throws = client.metadata.has_error_for(topic, started)
                || client.rejects_missing_partition(topic, started);
            if is_there || throws {
                self.unblock(ctx, thread_index);
            } else if ctx.now < deadline {
                client.metadata.request_topic(topic);
                client.sleep.wake_by(ctx.now);
            }
        }
    }

    /// Wakes the threads whose acknowledgements, `flush()` or `close()` have completed.
    pub(crate) fn on_completed<C: Dialect>(&mut self, ctx: &mut Context<'_>, client: &mut C) {
        for thread_index in 0..self.threads.len() {
            let Waiting::Blocked { on, since, .. } = self.threads[thread_index].waiting else {
                continue;
            };
            let awaited = &mut self.threads[thread_index].awaited;
            match on {
                BlockedOn::Acks => {
                    awaited.retain(|&receipt| client.is_open(receipt));
                    if awaited.is_empty() {
                        self.unblock(ctx, thread_index);
                        self.call_returned(ctx, thread_index, None);
                    }
                }
                BlockedOn::Flush => {
                    let upto = awaited.first().map_or(0, |&(_, upto)| upto);
                    if client.is_flushed(upto) {
                        client.end_flush(ctx.now.since(since));
                        self.unblock(ctx, thread_index);
                        self.after_flush(ctx, thread_index);
                    }
                }
                BlockedOn::Close if client.is_closed() => {
                    self.unblock(ctx, thread_index);
                    self.after_flush(ctx, thread_index);
                }
                _ => {}
            }
        }
    }

    /// A record for `topic` has failed for good, which ends the process if its load says so.
    pub(super) fn note_failed_send(&mut self, now: SimTime, topic: TopicIndex) {
        let mut loads = self.loads.iter();
        if loads.any(|it| it.config.topic == topic && it.config.on_failed == OnFailed::Exit) {
            self.exit_at = self.exit_at.min(now);
        }
    }

    /// Handles records that failed with their batch. The load's first thread may resend them.
    pub(crate) fn on_failed(
        &mut self,
        ctx: &mut Context<'_>,
        record: &PendingRecord,
        records: u32,
    ) {
        self.note_failed_send(ctx.now, record.topic);
        self.spoil_transaction(ctx);
        let of_topic = |thread: &Thread| {
            thread
                .load
                .is_some_and(|at| self.loads[at].config.topic == record.topic)
        };
        let Some(thread_index) = self.threads.iter().position(of_topic) else {
            return;
        };
        let Some(load) = self.threads[thread_index].load.map(|at| &self.loads[at]) else {
            return;
        };
        let policy = load.config.on_failed;
        if !policy.keeps_record() {
            return;
        }
        let thread = &mut self.threads[thread_index];
        let room = BACKLOG_MAX.saturating_sub(thread.backlog.len());
        if room < records as usize {
            ctx.fact(
                self.rank,
                Fact::LimitReached {
                    limit: Limit::SpillQueue,
                },
            );
        }
        let again = (0..u64::from(records)).map(|number| PendingRecord {
            before: record.before.map(|(at, first)| (at, first + number)),
            ..*record
        });
        thread.backlog.extend(again.take(room));
        if policy == OnFailed::Resend {
            thread.backlog_open = true;
        }
        if thread.waiting == Waiting::Done {
            thread.waiting = Waiting::Working;
            thread.next_at = ctx.now;
        }
    }
}
