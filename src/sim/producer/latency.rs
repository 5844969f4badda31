//! The age of a producer's records that have no result yet, in the client and in the application.

use super::Producer;
use super::application::Application;
use super::dialect::{Dialect, Library, with_client};
use super::send_times::{Stopwatch, group_by_age};
use crate::sim::LongQueue;
use crate::sim::fact::latency::{LatencyLimit, RecordLatency, RecordState};
use crate::sim::runtime::context::Context;
use crate::sim::time::SimTime;

impl Producer {
    /// That of its current or last client.
    pub(crate) fn latency_limit(&self) -> LatencyLimit {
        let of = |client: &Library| with_client!(client, client => client.thread_time().limit);
        self.client.as_ref().map(of).unwrap_or_default()
    }

    pub(crate) fn is_unpaced(&self, now: SimTime) -> bool {
        let application = self.application.as_ref().or(self.ended.as_deref());
        application.is_some_and(|it| it.is_unpaced(now))
    }

    pub(crate) fn has_unscheduled_work(&self, now: SimTime) -> bool {
        let application = self.application.as_ref().or(self.ended.as_deref());
        application.is_some_and(|it| it.has_unscheduled_work(now))
    }

    pub(crate) fn backlog(&self, now: SimTime) -> impl Iterator<Item = RecordLatency> {
        self.application
            .iter()
            .flat_map(move |it| it.backlog(self.latency_limit(), now))
    }

    /// Visits every record for which `send()` was called, and whose result the application lacks,
    /// except those in the returned queues.
    pub(crate) fn waiting_records(
        &self,
        now: SimTime,
        visit: &mut dyn FnMut(RecordLatency),
    ) -> Vec<LongQueue<'_>> {
        if let Some(application) = &self.application {
            let stopwatch = Stopwatch::new(self.me, self.latency_limit(), RecordState::Unsent, now);
            application.waiting_records(stopwatch, visit);
        }
        self.waiting_in_client(now, visit)
    }

    fn waiting_in_client(
        &self,
        now: SimTime,
        visit: &mut dyn FnMut(RecordLatency),
    ) -> Vec<LongQueue<'_>> {
        let stopwatch = Stopwatch::new(self.me, self.latency_limit(), RecordState::Pending, now);
        match &self.client {
            Some(client) if !with_client!(client, client => client.is_closed()) => {
                with_client!(client, client => client.waiting_records(stopwatch, visit))
            }
            _ => Vec::new(),
        }
    }

    /// Emits the age of the records that are abandoned with the client.
    pub(super) fn time_abandoned(&self, ctx: &mut Context<'_>) {
        let mut emit = |waiting| {
            ctx.outbox.latency(RecordLatency {
                state: RecordState::Failed,
                is_late: false,
                ..waiting
            });
        };
        for queue in self.waiting_in_client(ctx.now, &mut emit) {
            queue.for_each(&mut emit);
        }
    }

    /// Emits the age of the records that the application still holds when it exits.
    pub(super) fn time_unsent(&self, ctx: &mut Context<'_>) {
        self.time_backlog(ctx);
        if let Some(application) = &self.application {
            let stopwatch =
                Stopwatch::new(self.me, self.latency_limit(), RecordState::Failed, ctx.now);
            application.waiting_records(stopwatch, &mut |it| ctx.outbox.latency(it));
        }
    }

    /// Emits the wait of an open load's backlog, which an exit discards.
    pub(super) fn time_backlog(&self, ctx: &mut Context<'_>) {
        for waiting in self.backlog(ctx.now) {
            ctx.outbox.latency(waiting);
        }
    }

    /// The memory that the Java client's send times take.
    pub(crate) fn send_times_bytes(&self) -> usize {
        let client = self.client.as_ref().and_then(Library::java);
        client.map_or(0, |it| it.accumulator.send_times_bytes())
    }
}

impl Application {
    fn waiting_records(&self, stopwatch: Stopwatch, visit: &mut dyn FnMut(RecordLatency)) {
        let mut add = |called, records: usize| {
            if called != SimTime::NEVER {
                visit(stopwatch.read(called, records as u32));
            }
        };
        for thread in &self.threads {
            if let Some(record) = &thread.pending_record {
                add(record.called, 1);
            }
            let called = |index: usize| thread.backlog[index].called;
            group_by_age(
                0..thread.backlog.len(),
                stopwatch.now,
                &called,
                &mut |called, records| add(called, records.len()),
            );
        }
    }
}
