//! How a librdkafka application calls `rd_kafka_poll()` to serve delivery reports, and how it waits
//! and retries when the producer queue is full.

use crate::sim::config::{OnRefused, Polling};
use crate::sim::fact::BlockedOn;
use crate::sim::producer::api::OnFull;
use crate::sim::producer::application::thread::{Thread, Waiting};
use crate::sim::producer::application::{Application, Load};
use crate::sim::producer::dialect::Dialect;
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};

/// How long a thread polls, or sleeps if another thread polls, before retrying a full queue. From
/// the examples in librdkafka's documentation.
const FULL_QUEUE_PAUSE: SimSpan = SimSpan::from_millis(10);

impl Application {
    /// Serves queued delivery reports if a thread is polling, or else schedules the poller.
    pub(crate) fn on_reports<C: Dialect>(&mut self, ctx: &mut Context<'_>, client: &mut C) {
        let loads = &self.loads;
        let polls = |thread: &Thread| thread.is_polling() || is_done_and_polls(thread, loads);
        if !self.threads.iter().any(polls) {
            self.poller.expect_reports(ctx.now);
            return;
        }
        client.poll(ctx);
        for thread_index in 0..self.threads.len() {
            if self.threads[thread_index].waiting.blocked_on() == Some(BlockedOn::Reports) {
                self.unblock(ctx, thread_index);
                self.end_poll(ctx, thread_index);
            }
        }
    }

    /// Wakes the threads that are blocked on a full queue.
    pub(crate) fn on_queue_space(&mut self, ctx: &mut Context<'_>) {
        for thread_index in 0..self.threads.len() {
            if self.threads[thread_index].waiting.blocked_on() == Some(BlockedOn::Room) {
                self.unblock(ctx, thread_index);
            }
        }
    }

    /// Counts a `produce()` call, and polls after every configured number of calls.
    pub(super) fn count_call<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
    ) {
        let thread = &mut self.threads[thread_index];
        let Some(Polling::Calls(calls)) = thread.load.map(|at| self.loads[at].config.polling)
        else {
            return;
        };
        thread.calls += 1;
        if thread.calls >= calls {
            thread.calls = 0;
            client.poll(ctx);
        }
    }

    /// The queue is full, and the thread tries the same record again: after a poll, or a sleep
    /// where it does not poll by itself.
    pub(super) fn wait_and_retry(&mut self, ctx: &mut Context<'_>, thread_index: usize) {
        let deadline = ctx.now + FULL_QUEUE_PAUSE;
        let thread = &mut self.threads[thread_index];
        let polling = thread.load.map(|at| self.loads[at].config.polling);
        if let Some(Polling::Calls(_)) = polling {
            self.block(ctx, thread_index, BlockedOn::Reports, deadline);
        } else {
            thread.waiting = Waiting::Pausing;
            thread.next_at = deadline;
        }
    }

    /// A scripted `poll()`: serves queued reports, or waits up to `timeout` for the first.
    pub(super) fn poll<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        (thread_index, timeout): (usize, SimSpan),
    ) {
        if client.has_reports() || timeout == SimSpan::ZERO {
            client.poll(ctx);
            self.call_returned(ctx, thread_index, None);
        } else {
            self.block(ctx, thread_index, BlockedOn::Reports, ctx.now + timeout);
        }
    }

    /// Ends a `poll()`: a script continues, and a load retries its record.
    pub(super) fn end_poll(&mut self, ctx: &mut Context<'_>, thread_index: usize) {
        if self.threads[thread_index].load.is_none() {
            self.call_returned(ctx, thread_index, None);
        }
    }

    /// Whether this thread's calls block or fail on a full queue.
    #[inline]
    pub(super) fn on_full(&self, thread_index: usize) -> OnFull {
        let load = self.threads[thread_index].load.map(|at| &self.loads[at]);
        match load {
            Some(load) if load.config.on_refused == OnRefused::Block => OnFull::Wait,
            _ => OnFull::Refuse,
        }
    }
}

/// Whether a thread has sent its last record and keeps polling, as self-polling threads do.
fn is_done_and_polls(thread: &Thread, loads: &[Load]) -> bool {
    let polls_by_itself = |at: usize| matches!(loads[at].config.polling, Polling::Calls(_));
    thread.waiting == Waiting::Done
        && thread.next_at == SimTime::NEVER
        && thread.load.is_some_and(polls_by_itself)
}
