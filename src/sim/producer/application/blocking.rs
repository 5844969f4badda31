//! Application threads that block in a call: the start of a wait, its timeout and its end.

use crate::sim::fact::latency::LatencyLimit;
use crate::sim::fact::{BlockedOn, Fact};
use crate::sim::producer::application::thread::{BlockReported, Thread, Waiting};
use crate::sim::producer::application::{AppCounts, Application};
use crate::sim::producer::dialect::Dialect;
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};

/// Waits shorter than this are not worth a fact.
pub(super) const WORTH_SAYING: SimSpan = SimSpan::from_seconds(1);

impl AppCounts {
    /// Adds the time for which a thread has been blocked in `send()`, if it is.
    #[inline]
    pub(in crate::sim::producer) fn add_wait(
        &mut self,
        thread: &Thread,
        limit: LatencyLimit,
        now: SimTime,
    ) {
        let Waiting::Blocked { on, since, .. } = thread.waiting else {
            return;
        };
        if thread.waits_for_space(on) {
            self.memory_wait += now.since(since);
        } else if matches!(on, BlockedOn::Metadata { .. }) && limit.is_exceeded(since, now) {
            self.metadata_wait += now.since(since.max(limit.from));
        }
    }
}

impl Application {
    pub(super) fn block(
        &mut self,
        ctx: &mut Context<'_>,
        thread_index: usize,
        on: BlockedOn,
        deadline: SimTime,
    ) {
        let thread = &mut self.threads[thread_index];
        let (since, reported) = match thread.waiting {
            Waiting::Blocked {
                on: before,
                since,
                reported,
                ..
            } if before == on => (since, reported),
            _ => (ctx.now, BlockReported::No),
        };
        thread.waiting = Waiting::Blocked {
            on,
            since,
            deadline,
            reported,
        };
        let next = if reported == BlockReported::No {
            since + WORTH_SAYING
        } else {
            deadline
        };
        thread.next_at = next.min(deadline);
    }

    /// Handles a blocked thread's timer: times the call out, or emits `ThreadBlocked`.
    pub(super) fn go_on_waiting<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
    ) {
        let thread = &mut self.threads[thread_index];
        let Waiting::Blocked {
            on,
            since,
            deadline,
            reported,
        } = thread.waiting
        else {
            return;
        };
        if ctx.now < deadline {
            if reported == BlockReported::No {
                let producer = self.me;
                let waited = ctx.now.since(since);
                let fact = Fact::ThreadBlocked {
                    producer,
                    thread: thread_index as u32,
                    on,
                    waited,
                };
                ctx.fact(self.rank, fact);
            }
            thread.waiting = Waiting::Blocked {
                on,
                since,
                deadline,
                reported: BlockReported::Yes,
            };
            thread.next_at = deadline;
            return;
        }
        self.unblock(ctx, thread_index);
        if on == BlockedOn::Reports {
            self.end_poll(ctx, thread_index);
            return;
        }
        if let BlockedOn::Transaction(operation) = on
            && self.threads[thread_index].load.is_some()
        {
            return self.call_timed_out(ctx, client, thread_index, operation);
        }
        if let BlockedOn::Transaction(operation) = on {
            let exception = client.transaction_timed_out(operation);
            self.call_returned(ctx, thread_index, Some(exception));
            return;
        }
        let Some(call) = self.threads[thread_index].call else {
            client.close_forcefully(ctx);
            self.call_returned(ctx, thread_index, None);
            return;
        };
        let exception = client.time_out(ctx, on, &call);
        self.refused(ctx, client, thread_index, &exception);
    }

    /// Wakes a blocked thread and accounts for its wait.
    pub(super) fn unblock(&mut self, ctx: &mut Context<'_>, thread_index: usize) {
        let thread = &mut self.threads[thread_index];
        let Waiting::Blocked {
            on,
            since,
            reported,
            ..
        } = thread.waiting
        else {
            return;
        };
        self.counts.add_wait(thread, self.limit, ctx.now);
        thread.waiting = Waiting::Working;
        thread.next_at = ctx.now;
        let waited = ctx.now.since(since);
        if thread.waits_for_space(on) {
            self.memory_wait_ended = ctx.now;
        }
        if reported == BlockReported::Yes {
            let producer = self.me;
            let thread = thread_index as u32;
            ctx.fact(
                self.rank,
                Fact::ThreadUnblocked {
                    producer,
                    thread,
                    on,
                    waited,
                },
            );
        }
    }
}
