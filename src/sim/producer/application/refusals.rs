//! Fast path for a producer thread whose `send()` is refused millions of times a second: the
//! refusals are counted in bulk.
//!
//! Simplification: after a refusal, the thread's calls in the next [`STEP`] count as refused for
//! the same reason. Memory that is freed meanwhile is used up to that much later.

use crate::sim::config::{OnRefused, Pacing};
use crate::sim::fact::Exception;
use crate::sim::producer::application::Application;
use crate::sim::producer::application::call::BACKLOG_MAX;
use crate::sim::producer::dialect::Dialect;
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};

/// A process's first refusals are always simulated one by one.
const SINGLE_REFUSALS: u64 = 100_000;
/// The time that one step stands for, over all threads of the load.
const STEP: SimSpan = SimSpan::from_micros(100);
/// Loads with fewer calls in a step, which is under a million a second, take no steps.
const CALLS_MIN: u64 = 100;

impl Application {
    /// Skips a step's worth of identical refusals, after `policy` has handled an immediate one.
    pub(super) fn repeat_refusal<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
        (exception, policy): (&Exception, OnRefused),
    ) {
        let thread = &mut self.threads[thread_index];
        let Some(load) = thread.load.map(|at| &mut self.loads[at]) else {
            return;
        };
        let drops = match policy {
            OnRefused::Drop => true,
            OnRefused::Spill if thread.backlog.len() >= BACKLOG_MAX => true,
            OnRefused::Retry | OnRefused::Block if !C::WAITS_BEFORE_A_RETRY => false,
            _ => return,
        };
        let is_repetitive = self.counts.refused > SINGLE_REFUSALS
            && (C::may_come_right(exception) || load.config.values.fixed().is_some())
            && self.transactions.is_none()
            && load.config.replay.is_none()
            && load.churn.is_none();
        if !is_repetitive {
            return;
        }
        let step = load.step(ctx.now);
        let end = step.until.min(SimTime::ZERO + ctx.config.duration);
        let calls_in = |span: SimSpan| ((u128::from(span.as_nanos()) << 32) / step.interval) as u64;
        let calls = calls_in(STEP.times(load.config.threads.max(1).into()));
        if calls < CALLS_MIN {
            return;
        }
        let calls = calls
            .min(calls_in(end.since(thread.next_at)))
            .min(if drops { load.left() } else { u64::MAX });
        let skipped = SimSpan::from_nanos(((u128::from(calls) * step.interval) >> 32) as u64);
        if drops || load.config.pacing == Pacing::Closed {
            thread.arrives_at += skipped;
        }
        thread.next_at = match load.config.pacing {
            Pacing::Open if drops => thread.next_at.max(thread.arrives_at),
            _ => thread.next_at + skipped,
        };
        self.counts.refused += calls;
        client.count_refusals(ctx.now, exception, calls);
        ctx.outbox
            .repeated_refusals(self.me, exception.class, calls);
        if drops && calls > 0 {
            load.begun += calls;
            let topic = load.config.topic;
            self.drop_records(ctx, topic, ctx.now, calls as u32);
        }
    }
}
