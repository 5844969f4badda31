//! librdkafka's delivery reports: the queue that `rd_kafka_poll()` serves, and their effects.
//!
//! A message frees its space in the producer queue when its report is served, not when it is
//! acknowledged, so an application that does not poll fills the queue of a healthy client.
//!
//! Source: `rd_kafka_dr_msgq`, `rd_kafka_poll_cb`, `rd_kafka_msg_destroy`.

mod queue;

use std::sync::Arc;

use crate::kafka::rdkafka_error::RdkafkaError;
use crate::kafka::settings::DeliveryReports;
use crate::sim::fact::latency::{RecordLatency, RecordState};
use crate::sim::fact::{Acknowledged, Exception, Fact, Flow, UnassignedEnd};
use crate::sim::ids::{PartitionIndex, TopicIndex};
use crate::sim::producer::api::Route;
use crate::sim::producer::dialect::Receipt;
use crate::sim::producer::rdkafka::toppar::Message;
use crate::sim::producer::rdkafka::{Rdkafka, Wakeup, exception};
use crate::sim::producer::send_times::{SendTimes, Stopwatch};
use crate::sim::runtime::context::Context;
use crate::sim::time::SimTime;
use crate::sim::trace::TraceStep;

/// Unserved delivery reports, and tickets for the messages that threads await.
#[derive(Clone, Debug, Default)]
pub(crate) struct Reports {
    pub(super) waiting: queue::ReportQueue,
    tickets: Vec<Ticket>,
    next_ticket: u64,
    /// Whether `poll()` is inside the callbacks of an earlier report.
    pub(crate) is_in_callback: bool,
    /// Waiting reports that the current `poll()` still has to serve.
    pub(crate) polled: usize,
}

/// The delivery report of a run of consecutive messages.
#[derive(Clone, Debug)]
pub struct Report {
    /// Whether it shares an operation with the previous report.
    pub(crate) operation: Operation,
    /// The toppar index and first ordinal, if the messages had a partition.
    pub at: Option<(u32, u64)>,
    /// The number of messages.
    pub records: u32,
    /// Bytes of their values.
    pub value_bytes: u64,
    /// Their delivery result.
    pub outcome: Outcome,
    /// When they were produced, and when they got that result.
    pub timing: Timing,
}

/// The times from which the latencies of a report's messages follow.
#[derive(Clone, Debug)]
pub(crate) struct Timing {
    first_called: SimTime,
    send_times: SendTimes,
    responded: SimTime,
}

impl Timing {
    pub(super) fn of<'a>(
        messages: impl Iterator<Item = &'a Message> + Clone,
        now: SimTime,
    ) -> Self {
        let calls = messages.map(|it| it.called);
        let first_called = calls.clone().next().unwrap_or(now);
        Self {
            first_called,
            send_times: SendTimes::of(first_called, calls),
            responded: now,
        }
    }
}

impl Report {
    #[inline]
    pub(super) fn latencies(&self, mut stopwatch: Stopwatch, mut visit: impl FnMut(RecordLatency)) {
        stopwatch.responded = self.timing.responded;
        stopwatch.state = match self.outcome {
            Outcome::Delivered(_) => RecordState::Acknowledged,
            Outcome::Failed { .. } => RecordState::Failed,
        };
        let add = |called, records| visit(stopwatch.read(called, records));
        self.timing
            .send_times
            .each(self.timing.first_called, self.records, add);
    }
}

/// `poll()` counts operations: one for the messages of one request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Operation {
    /// The report starts an operation.
    Own,
    /// It belongs to the previous report's operation.
    Same,
}

/// The delivery result of messages.
#[derive(Clone, Debug)]
pub enum Outcome {
    /// They are acknowledged.
    Delivered(Acknowledged),
    /// They failed for good.
    Failed {
        /// The destination topic.
        topic: TopicIndex,
        /// The partition and its number, if one was chosen.
        partition: Option<(PartitionIndex, u32)>,
        /// The largest of them: payload and value, in bytes.
        largest: (u32, u32),
        /// The error.
        exception: Arc<Exception>,
    },
}

/// A message that the application waits for.
#[derive(Clone, Copy, Debug)]
struct Ticket {
    number: u64,
    at: (u32, u64),
}

impl Reports {
    /// Whether nothing waits for `poll()`.
    pub fn is_empty(&self) -> bool {
        self.waiting.len() == 0
    }

    /// Whether a call of `poll()` would serve anything now.
    pub(crate) fn can_be_served(&self) -> bool {
        !self.is_empty() && !self.is_in_callback
    }

    /// Remembers that the application waits for a message.
    pub(crate) fn open_ticket(&mut self, at: (u32, u64)) -> Receipt {
        self.next_ticket += 1;
        self.tickets.push(Ticket {
            number: self.next_ticket,
            at,
        });
        (0, self.next_ticket)
    }

    /// Whether the application still waits for it.
    pub(crate) fn is_open(&self, (_, number): Receipt) -> bool {
        self.tickets.iter().any(|ticket| ticket.number == number)
    }

    /// Updates a ticket when its message gets a partition, or closes it if `to` is `None`.
    pub(crate) fn move_ticket(&mut self, from: (u32, u64), to: Option<(u32, u64)>) {
        let Some(ticket_index) = self.tickets.iter().position(|ticket| ticket.at == from) else {
            return;
        };
        match to {
            Some(at) => self.tickets[ticket_index].at = at,
            None => {
                self.tickets.swap_remove(ticket_index);
            }
        }
    }

    fn close_tickets(&mut self, (toppar_index, first): (u32, u64), records: u32) {
        let range = first..first + u64::from(records);
        self.tickets
            .retain(|ticket| ticket.at.0 != toppar_index || !range.contains(&ticket.at.1));
    }
}

impl Rdkafka {
    /// Queues a delivery report for `poll()`, or completes the messages at once if none is wanted.
    pub(super) fn report(&mut self, ctx: &mut Context<'_>, report: Report) {
        let is_failure = matches!(report.outcome, Outcome::Failed { .. });
        let limit = self.time.limit;
        match self.settings.delivery_reports {
            DeliveryReports::All => self.reports.waiting.push(report, limit),
            DeliveryReports::OnlyErrors if is_failure => self.reports.waiting.push(report, limit),
            DeliveryReports::OnlyErrors | DeliveryReports::None => self.serve_report(ctx, report),
        }
    }

    /// `rd_kafka_poll()`: reports are served in order, each after the callbacks of the one before.
    pub(super) fn serve_reports(&mut self, ctx: &mut Context<'_>) {
        self.reports.polled = self.reports.waiting.len();
        self.continue_poll(ctx);
    }

    /// Serves the reports that the current `poll()` has found, until a callback takes time.
    pub(super) fn continue_poll(&mut self, ctx: &mut Context<'_>) {
        while self.reports.polled > 0
            && !self.time.is_in_callback(ctx.now)
            && let Some(report) = self.reports.waiting.pop()
        {
            self.reports.polled -= 1;
            let topic = match report.outcome {
                Outcome::Delivered(acknowledged) => acknowledged.partition.name().topic,
                Outcome::Failed { topic, .. } => topic,
            };
            self.time.run_callbacks(ctx.now, topic, report.records);
            self.serve_report(ctx, report);
        }
        let done = self.watch_callbacks(ctx.now);
        self.wake_by(done);
    }

    /// Notes whether callbacks are running, and returns when they are done.
    pub(super) fn watch_callbacks(&mut self, now: SimTime) -> SimTime {
        self.reports.is_in_callback = self.time.is_in_callback(now);
        if self.reports.is_in_callback {
            self.time.callbacks_until
        } else {
            SimTime::NEVER
        }
    }

    fn serve_report(&mut self, ctx: &mut Context<'_>, report: Report) {
        let records = report.records;
        let stopwatch = Stopwatch::new(self.me, self.time.limit, RecordState::Pending, ctx.now);
        report.latencies(stopwatch, |it| ctx.outbox.latency(it));
        if let Some(at) = report.at {
            self.reports.close_tickets(at, records);
        }
        self.notify(Wakeup::Completed);
        match report.outcome {
            Outcome::Delivered(mut acknowledged) => {
                acknowledged.at = ctx.now;
                self.counts.acked += u64::from(records);
                ctx.flow(self.rank, Flow::Acknowledged(acknowledged));
            }
            Outcome::Failed {
                topic,
                partition,
                largest,
                exception,
            } => {
                let route = partition.map_or(Route::Sticky, |(_, number)| Route::Partition(number));
                let at = (topic, partition.map(|(partition, _)| partition));
                let first = partition.zip(report.at);
                let first = first.map(|((partition, _), (_, ordinal))| (partition, ordinal));
                self.emit_failed(ctx, at, (report.at, records), exception);
                if self.settings.delivery_reports != DeliveryReports::None {
                    self.wakeups.push(Wakeup::Failed {
                        topic,
                        route,
                        records,
                        payload: largest.0,
                        value: largest.1,
                        first,
                    });
                }
            }
        }
        self.release_queue_space(u64::from(records), report.value_bytes);
    }

    /// Counts failed messages, with or without a partition, and emits their flow and fact.
    fn emit_failed(
        &mut self,
        ctx: &mut Context<'_>,
        (topic, partition): (TopicIndex, Option<PartitionIndex>),
        (at, records): (Option<(u32, u64)>, u32),
        exception: Arc<Exception>,
    ) {
        let producer = self.me;
        self.counts.failed += u64::from(records);
        let (flow, fact) = if let (Some(partition), Some((_, first_ordinal))) = (partition, at) {
            let error = exception.class;
            let step = TraceStep::Failed { error };
            ctx.trace_now(producer, partition, first_ordinal, records, step);
            let flow = Flow::Failed {
                producer,
                partition,
                first_ordinal,
                records,
            };
            let fact = Fact::BatchFailed {
                producer,
                partition,
                records,
                exception,
            };
            (flow, fact)
        } else {
            let flow = Flow::Unassigned {
                producer,
                topic,
                records,
                end: UnassignedEnd::Failed,
            };
            let fact = Fact::UnassignedFailed {
                producer,
                topic,
                records,
                exception,
            };
            (flow, fact)
        };
        ctx.flow(self.rank, flow);
        ctx.fact(self.rank, fact);
    }

    /// Fails messages of one partition, with one report per consecutive run.
    pub(super) fn fail(
        &mut self,
        ctx: &mut Context<'_>,
        toppar_index: u32,
        messages: &[(u64, Message)],
        exception: &Arc<Exception>,
    ) {
        let toppar = &self.toppars[toppar_index as usize];
        let topic = toppar.topic;
        let partition = Some((toppar.partition, toppar.number));
        if let Some(own) = &mut self.transactions {
            own.count_failed(messages.len() as u64);
        }
        let mut operation = Operation::Own;
        for run in messages.chunk_by(|(one, _), (two, _)| one + 1 == *two) {
            let Some((first, _)) = run.first() else {
                continue;
            };
            let values = run.iter().map(|(_, message)| message);
            let report = Report {
                operation,
                at: Some((toppar_index, *first)),
                records: run.len() as u32,
                timing: Timing::of(values.clone(), ctx.now),
                value_bytes: values.clone().map(|message| u64::from(message.value)).sum(),
                outcome: Outcome::Failed {
                    topic,
                    partition,
                    largest: largest(values),
                    exception: Arc::clone(exception),
                },
            };
            self.report(ctx, report);
            operation = Operation::Same;
        }
    }

    /// Fails all queued messages of a partition, and returns their number.
    pub(super) fn fail_queued(
        &mut self,
        ctx: &mut Context<'_>,
        toppar_index: u32,
        error: RdkafkaError,
    ) -> u64 {
        let toppar = &mut self.toppars[toppar_index as usize];
        let gone: Vec<_> = std::iter::from_fn(|| toppar.pop()).collect();
        if !gone.is_empty() {
            self.fail(ctx, toppar_index, &gone, &exception(error));
        }
        gone.len() as u64
    }

    /// Messages that never had a partition fail.
    pub(super) fn fail_unassigned(
        &mut self,
        ctx: &mut Context<'_>,
        topic: TopicIndex,
        messages: &[Message],
        exception: Arc<Exception>,
    ) {
        if messages.is_empty() {
            return;
        }
        if let Some(own) = &mut self.transactions {
            own.count_failed(messages.len() as u64);
        }
        let report = Report {
            operation: Operation::Own,
            at: None,
            records: messages.len() as u32,
            timing: Timing::of(messages.iter(), ctx.now),
            value_bytes: messages.iter().map(|m| u64::from(m.value)).sum(),
            outcome: Outcome::Failed {
                topic,
                partition: None,
                largest: largest(messages.iter()),
                exception,
            },
        };
        self.report(ctx, report);
    }
}

fn largest<'a>(messages: impl Iterator<Item = &'a Message>) -> (u32, u32) {
    messages
        .max_by_key(|message| message.payload())
        .map_or((0, 0), |message| (message.payload(), message.value))
}
