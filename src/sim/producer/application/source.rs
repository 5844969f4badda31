//! The producer's half of a `source` load: it sends the records of one `poll()`, then flushes, or
//! commits them with their offsets, and reports back to the consumer.

use crate::sim::config::{Call, OnFailed};
use crate::sim::fact::exception::Remedy;
use crate::sim::ids::{GroupIndex, ProducerIndex};
use crate::sim::producer::api::Outcome;
use crate::sim::producer::application::load_transaction::{Open, Phase};
use crate::sim::producer::application::{Application, Waiting};
use crate::sim::producer::dialect::Dialect;
use crate::sim::protocol::source::{Completion, HANDOVER, Signal, Work};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::SimTime;
use crate::sim::workload::replay::Replayed;

/// The state of a source load, which is its application's only load and has one thread.
#[derive(Clone, Debug)]
pub struct Source {
    pub process: u16,
    /// Records of the current work that the client has accepted.
    pub sent: u32,
    /// What follows the records in the inbox.
    next: Step,
    has_failed: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Step {
    /// The thread is in the consumer.
    Poll,
    Flush,
    SendOffsets(Call),
    Commit,
    Report(Completion),
}

impl Source {
    pub fn new(process: u16) -> Self {
        Self {
            process,
            sent: 0,
            next: Step::Poll,
            has_failed: false,
        }
    }
}

/// Sends a signal to the consumer of `producer`.
pub fn signal(ctx: &mut Context<'_>, producer: ProducerIndex, signal: Signal) {
    let rank = Rank::producer(ctx.config, producer);
    let event = Event::SourceSignal(producer, signal);
    ctx.queue.push(ctx.now + HANDOVER, rank, event);
}

impl Application {
    /// `poll()` returned.
    pub(crate) fn on_work(
        &mut self,
        now: SimTime,
        group: GroupIndex,
        work: Work,
        records: Vec<Replayed>,
    ) {
        let Some(source) = &mut self.source else {
            return;
        };
        source.next = match work.offsets {
            Some(offsets) => Step::SendOffsets(Call::SendOffsets(group, offsets)),
            None if self.transactions.is_some() => Step::Report(Completion::Open),
            None => Step::Flush,
        };
        self.on_replayed(now, 0, records);
    }

    /// Whether the thread may send a record now. Otherwise it takes the step that comes first.
    pub(super) fn may_forward<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
    ) -> bool {
        let phase = self.transactions.map(|it| it.phase);
        if !matches!(phase, None | Some(Phase::Ready | Phase::Open { .. })) {
            return self.is_in_transaction(ctx, client, 0);
        }
        let Some(source) = &mut self.source else {
            return true;
        };
        let thread = &mut self.threads[0];
        let inbox = &mut self.loads[0].inbox;
        if source.next == Step::Poll {
            thread.next_at = SimTime::NEVER;
            return false;
        }
        let is_spoiled = matches!(phase, Some(Phase::Open { state, .. }) if state == Open::Spoiled);
        source.has_failed |= is_spoiled;
        if source.has_failed {
            inbox.clear();
            thread.pending_record = None;
            match phase {
                Some(Phase::Open { .. }) => {
                    self.call_of_loads(ctx, client, 0, &Call::AbortTransaction);
                }
                None if source.next == Step::Flush => self.flush(ctx, client, 0),
                _ => self.report(ctx, Completion::Failed),
            }
            return false;
        }
        let has_records = thread.pending_record.is_some() || !inbox.is_empty();
        let needs_transaction = has_records || matches!(source.next, Step::SendOffsets(_));
        if phase == Some(Phase::Ready) && needs_transaction {
            self.call_of_loads(ctx, client, 0, &Call::BeginTransaction);
        } else if thread.pending_record.is_none() && thread.arrives_at > ctx.now {
            // The previous record is still being processed.
            thread.next_at = thread.arrives_at;
        } else if has_records {
            return true;
        } else {
            match source.next.clone() {
                Step::Poll => {}
                Step::Flush => self.flush(ctx, client, 0),
                Step::SendOffsets(call) => self.call_of_loads(ctx, client, 0, &call),
                Step::Commit => {
                    source.next = Step::Report(Completion::Delivered);
                    self.call_of_loads(ctx, client, 0, &Call::CommitTransaction);
                }
                Step::Report(completion) => self.report(ctx, completion),
            }
        }
        false
    }

    fn report(&mut self, ctx: &mut Context<'_>, completion: Completion) {
        if let Some(source) = &mut self.source {
            signal(ctx, self.me, Signal::Done(completion, source.sent));
            **source = Source::new(source.process);
            self.threads[0].next_at = SimTime::NEVER;
        }
    }

    /// `flush()` returned. Returns whether this is a source load.
    pub(super) fn source_flushed(&mut self, now: SimTime) -> bool {
        let Some(source) = &mut self.source else {
            return false;
        };
        source.next = Step::Report(Completion::Delivered);
        self.threads[0].waiting = Waiting::Working;
        self.threads[0].next_at = now;
        true
    }

    /// `sendOffsetsToTransaction()` returned or threw.
    pub(super) fn offsets_sent(&mut self, ctx: &Context<'_>, outcome: &Outcome) {
        let state = match (outcome, &mut self.source) {
            (Ok(()), Some(source)) => {
                source.next = Step::Commit;
                Open::Whole
            }
            (Err(thrown), _) if thrown.remedy == Remedy::Retry => Open::Whole,
            _ => Open::Spoiled,
        };
        self.enter_open(ctx, state);
    }

    /// A record failed outside a transaction.
    pub(super) fn fail_source_record(&mut self) {
        if self.source.is_some() && self.loads[0].config.on_failed != OnFailed::Skip {
            self.fail_source();
        }
    }

    /// A send failed or the client was replaced, so unconfirmed records must be read again.
    pub(super) fn fail_source(&mut self) {
        let is_open = |phase| !matches!(phase, Phase::New | Phase::Ready);
        let in_transaction = self.transactions.is_some_and(|it| is_open(it.phase));
        if let Some(source) = &mut self.source {
            source.has_failed |= in_transaction || source.next != Step::Poll;
        }
    }
}
