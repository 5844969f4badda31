//! Transactional calls by a producer application's threads: starts scripted ones, and wakes the
//! caller when a call completes.

use std::sync::Arc;

use crate::sim::config::Call;
use crate::sim::fact::{BlockedOn, Exception, Fact};
use crate::sim::producer::api::Transacted;
use crate::sim::producer::application::Application;
use crate::sim::producer::dialect::Dialect;
use crate::sim::runtime::context::Context;

impl Application {
    /// Starts a scripted transactional call, which returns, throws or waits for the coordinator.
    pub(super) fn transact<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
        call: &Call,
    ) {
        match client.transact(ctx, call) {
            Transacted::Returned => self.call_returned(ctx, thread_index, None),
            Transacted::Threw(exception) => self.call_returned(ctx, thread_index, Some(exception)),
            Transacted::Waits(operation, deadline) => {
                self.block(
                    ctx,
                    thread_index,
                    BlockedOn::Transaction(operation),
                    deadline,
                );
            }
        }
    }

    /// Wakes the thread that is blocked in a transactional call, if the result is known.
    pub(crate) fn on_transacted<C: Dialect>(&mut self, ctx: &mut Context<'_>, client: &mut C) {
        let mut threads = self.threads.iter().enumerate();
        let waits =
            threads.find_map(
                |(thread_index, thread)| match thread.waiting.blocked_on()? {
                    BlockedOn::Transaction(operation) => Some((thread_index, operation)),
                    _ => None,
                },
            );
        let Some((thread_index, operation)) = waits else {
            return;
        };
        let Some(outcome) = client.transacted(ctx) else {
            return;
        };
        self.unblock(ctx, thread_index);
        if self.threads[thread_index].load.is_some() {
            self.after_call(ctx, operation, outcome);
        } else {
            self.call_returned(ctx, thread_index, outcome.err());
        }
    }

    /// Handles a `send()` that threw after appending. The application counts the record as refused,
    /// but it may still be delivered.
    pub(super) fn taken_and_thrown<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
        (taken, exception): (u32, Arc<Exception>),
    ) {
        self.counts.refused += 1;
        self.spoil_transaction(ctx);
        if let Some(record) = self.threads[thread_index].pending_record {
            self.note_failed_send(ctx.now, record.topic);
            self.note_record(ctx, client, thread_index, (&record, taken));
        }
        let thread = &mut self.threads[thread_index];
        thread.pending_record = None;
        if let Some(call) = thread.call.take() {
            let fact = Fact::RecordRefused {
                producer: self.me,
                thread: thread_index as u32,
                topic: call.topic,
                partition: client.partition_of(&call),
                exception: Arc::clone(&exception),
            };
            ctx.fact(self.rank, fact);
        }
        self.call_returned(ctx, thread_index, Some(exception));
    }
}
