//! The producer application's threads, simulated one call at a time: `send()`, `flush()` and
//! `close()`, and the handling of refused records.

use std::sync::Arc;

use crate::kafka::size::payload_bytes;
use crate::sim::config::{AtEnd, AwaitAcks, Call, OnRefused, Pacing, ScriptRecord};
use crate::sim::fact::latency::{RecordLatency, RecordState};
use crate::sim::fact::{BlockedOn, Exception, Fact, Flow, Limit};
use crate::sim::ids::TopicIndex;
use crate::sim::producer::api::{Route, SendCall, Sent};
use crate::sim::producer::application::blocking::WORTH_SAYING;
use crate::sim::producer::application::thread::{PendingRecord, Thread, Waiting};
use crate::sim::producer::application::{Application, ProcessRequest};
use crate::sim::producer::dialect::Dialect;
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};

/// Limit on one thread's backlog. Further records are dropped, with a `LimitReached` fact.
pub(super) const BACKLOG_MAX: usize = 1_000_000;

impl Application {
    /// Executes the due action of the thread with index `thread_index`.
    pub(in crate::sim::producer) fn act<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
    ) {
        let thread = &mut self.threads[thread_index];
        match thread.waiting {
            Waiting::Done | Waiting::NewClient => thread.next_at = SimTime::NEVER,
            Waiting::Blocked { .. } => self.go_on_waiting(ctx, client, thread_index),
            Waiting::Working | Waiting::Pausing => {
                thread.waiting = Waiting::Working;
                if thread.call.is_some() {
                    self.send(ctx, client, thread_index);
                } else if thread.load.is_some() && !self.may_send(ctx, client, thread_index) {
                    // A transactional call or the source task must go first.
                } else if self.threads[thread_index].pending_record.is_some() {
                    self.send(ctx, client, thread_index);
                } else if self.threads[thread_index].load.is_some() {
                    self.next_record(ctx, client, thread_index);
                } else {
                    self.next_call(ctx, client, thread_index);
                }
            }
        }
    }

    fn may_send<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
    ) -> bool {
        match self.source {
            Some(_) => self.may_forward(ctx, client),
            None => self.is_in_transaction(ctx, client, thread_index),
        }
    }

    /// A load's thread takes the next record: from its backlog, or a new one.
    fn next_record<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
    ) {
        let thread = &mut self.threads[thread_index];
        let Some(load) = thread.load.map(|at| &mut self.loads[at]) else {
            return;
        };
        if load.is_client_spent() {
            return self.close(ctx, client, thread_index, None);
        }
        if (load.left() > 0 || !thread.backlog.is_empty()) && load.take_new_client() {
            self.process_request = ProcessRequest::NewClient;
            return;
        }
        if thread.backlog_open
            && let Some(record) = thread.backlog.pop_front()
        {
            thread.pending_record = Some(record);
            thread.from_backlog = true;
        } else if load.waits_for_replay() {
            // Woken when the next fetch returns records.
            thread.next_at = SimTime::NEVER;
            return;
        } else if load.config.records_max.is_none_or(|max| load.begun < max) {
            load.follow_steps(ctx.now);
            if thread.arrives_at < ctx.now
                && self.source.is_none()
                && load.is_backlogged(thread, client.thread_time().limit, ctx.now)
            {
                ctx.outbox.latency(RecordLatency::backlogged(
                    self.me,
                    1,
                    thread.arrives_at,
                    ctx.now,
                ));
            }
            load.begun += 1;
            thread.pending_record = Some(load.next(thread, client));
            thread.from_backlog = false;
        } else if thread.backlog.is_empty() {
            self.end_of_load(ctx, client, thread_index);
            return;
        } else {
            // Nothing new to send: the backlog is all that is left.
            thread.backlog_open = true;
            thread.next_at = ctx.now;
            return;
        }
        self.send(ctx, client, thread_index);
    }

    /// Calls `send()` with the thread's current record, or resumes a blocked call.
    fn send<C: Dialect>(&mut self, ctx: &mut Context<'_>, client: &mut C, thread_index: usize) {
        let on_full = self.on_full(thread_index);
        let thread = &mut self.threads[thread_index];
        let Some(record) = &mut thread.pending_record else {
            return;
        };
        record.called = record.called.min(ctx.now);
        let call = thread.call.get_or_insert(SendCall {
            thread: thread_index as u32,
            topic: record.topic,
            route: record.route,
            payload: record.payload,
            value: record.value,
            started: ctx.now,
            first_called: record.called,
            has_metadata: None,
            memory: None,
            chosen: None,
            partitioner_calls: 0,
            on_full,
        });
        match client.send(ctx, call) {
            Sent::Appended(taken) => self.sent(ctx, client, thread_index, taken),
            Sent::WaitsForMetadata(deadline) => {
                let on = BlockedOn::Metadata {
                    topic: record.topic,
                };
                self.block(ctx, thread_index, on, deadline);
            }
            Sent::WaitsForMemory(bytes, deadline) => {
                if ctx.now.since(self.memory_wait_ended) >= WORTH_SAYING {
                    ctx.fact(self.rank, Fact::PoolExhausted { producer: self.me });
                }
                self.memory_wait_ended = ctx.now;
                self.block(ctx, thread_index, BlockedOn::Memory { bytes }, deadline);
            }
            Sent::WaitsForSpace => self.block(ctx, thread_index, BlockedOn::Room, SimTime::NEVER),
            Sent::Failed(exception) => self.refused(ctx, client, thread_index, &exception),
            Sent::TakenAndThrown(taken, exception) => {
                self.taken_and_thrown(ctx, client, thread_index, (taken, exception));
            }
        }
    }

    /// Handles an accepted record: the thread moves on, or waits for acknowledgements.
    fn sent<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
        taken: u32,
    ) {
        if let Some(record) = self.threads[thread_index].pending_record {
            self.note_record(ctx, client, thread_index, (&record, taken));
            self.trace_again(ctx, client.identity(taken), record.before);
        }
        if self.threads[thread_index].load.is_some() {
            self.count_in_transaction();
        }
        let thread = &mut self.threads[thread_index];
        let record = thread.pending_record.take();
        thread.call = None;
        thread.waiting = Waiting::Working;
        thread.backlog_open = true;
        let load = thread.load.map(|at| &mut self.loads[at]);
        let mut waits_for_acks = record.is_some_and(|record| record.await_ack);
        if let Some(load) = load {
            load.note_accepted(ctx.now);
            let key = record.and_then(|record| record.key);
            let tally = ctx.key_tallies.records_mut(load.keys.tally);
            if let Some(count) = key.and_then(|key| tally.get_mut(key as usize)) {
                *count += 1;
            }
            if let AwaitAcks::Every(every) = load.config.await_acks {
                thread.since_await += 1;
                thread.note_awaited(client, taken);
                waits_for_acks = thread.since_await >= every;
            }
        } else {
            thread.note_awaited(client, taken);
        }
        self.count_call(ctx, client, thread_index);
        if waits_for_acks {
            self.await_acks(ctx, client, thread_index);
        } else {
            self.call_returned(ctx, thread_index, None);
        }
    }

    fn await_acks<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
    ) {
        let thread = &mut self.threads[thread_index];
        thread.since_await = 0;
        thread.awaited.retain(|&receipt| client.is_open(receipt));
        if thread.awaited.is_empty() {
            self.call_returned(ctx, thread_index, None);
        } else {
            self.block(ctx, thread_index, BlockedOn::Acks, SimTime::NEVER);
        }
    }

    /// Counts a refused `send()` and applies the load's `on_refused` policy.
    pub(super) fn refused<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
        exception: &Arc<Exception>,
    ) {
        self.counts.refused += 1;
        // librdkafka's full queue does not fail the transaction.
        if !(C::WAITS_BEFORE_A_RETRY && C::may_come_right(exception)) {
            self.spoil_transaction(ctx);
            if self.source.is_some() {
                self.note_failed_send(ctx.now, self.loads[0].config.topic);
            }
        }
        let thread = &mut self.threads[thread_index];
        let Some(call) = thread.call.take() else {
            return;
        };
        let partition = client.partition_of(&call);
        let producer = self.me;
        let topic = call.topic;
        ctx.fact(
            self.rank,
            Fact::RecordRefused {
                producer,
                thread: thread_index as u32,
                topic,
                partition,
                exception: exception.clone(),
            },
        );
        let Some(load) = thread.load.map(|at| &self.loads[at]) else {
            thread.pending_record = None;
            self.drop_records(ctx, topic, call.first_called, 1);
            self.call_returned(ctx, thread_index, Some(exception.clone()));
            return;
        };
        // A record that can never succeed is dropped, whatever the policy.
        let policy = if C::may_come_right(exception) {
            load.config.on_refused
        } else {
            OnRefused::Drop
        };
        self.count_call(ctx, client, thread_index);
        if C::WAITS_BEFORE_A_RETRY && policy == OnRefused::Retry {
            self.wait_and_retry(ctx, thread_index);
        } else {
            self.apply(ctx, thread_index, policy);
            if call.started == ctx.now {
                self.repeat_refusal(ctx, client, thread_index, (exception, policy));
            }
        }
    }

    fn apply(&mut self, ctx: &mut Context<'_>, thread_index: usize, policy: OnRefused) {
        let thread = &mut self.threads[thread_index];
        thread.waiting = Waiting::Working;
        match policy {
            OnRefused::Drop => {
                if let Some(record) = thread.pending_record.take() {
                    self.note_failed_send(ctx.now, record.topic);
                    self.drop_records(ctx, record.topic, record.called, 1);
                }
                self.call_returned(ctx, thread_index, None);
            }
            // `Block` never occurs with the Java client.
            OnRefused::Retry | OnRefused::Block => self.pace_retry(ctx, thread_index),
            OnRefused::Pause(span) => {
                thread.waiting = Waiting::Pausing;
                thread.next_at = ctx.now + span;
            }
            OnRefused::Spill => {
                thread.backlog_open = false;
                let Some(record) = thread.pending_record.take() else {
                    return;
                };
                if thread.backlog.len() >= BACKLOG_MAX {
                    ctx.fact(
                        self.rank,
                        Fact::LimitReached {
                            limit: Limit::SpillQueue,
                        },
                    );
                    self.drop_records(ctx, record.topic, record.called, 1);
                } else if thread.from_backlog {
                    thread.backlog.push_front(record);
                } else {
                    thread.backlog.push_back(record);
                }
                self.call_returned(ctx, thread_index, None);
            }
        }
    }

    /// Gives up refused records, for which `send()` was first called at `called`.
    pub(super) fn drop_records(
        &self,
        ctx: &mut Context<'_>,
        topic: TopicIndex,
        called: SimTime,
        records: u32,
    ) {
        let producer = self.me;
        ctx.flow(
            self.rank,
            Flow::Refused {
                producer,
                topic,
                records,
            },
        );
        ctx.outbox.latency(RecordLatency {
            producer,
            records,
            called,
            latency: ctx.now.since(called),
            state: RecordState::Failed,
            is_late: false,
        });
    }

    /// Ends the current call and schedules the thread's next action.
    pub(super) fn call_returned(
        &mut self,
        ctx: &mut Context<'_>,
        thread_index: usize,
        exception: Option<Arc<Exception>>,
    ) {
        let thread = &mut self.threads[thread_index];
        thread.waiting = Waiting::Working;
        if let Some(load) = thread.load {
            if self.loads[load].count_for_client() {
                thread.next_at = ctx.now;
                return;
            }
            self.pace_on(ctx, thread_index);
            self.wake_for_commit(ctx, thread_index);
            return;
        }
        let call = thread.next_call as u32;
        ctx.fact(
            self.rank,
            Fact::CallReturned {
                producer: self.me,
                call,
                exception,
            },
        );
        thread.next_call += 1;
        let script = &ctx.config.producers[self.me.index()].script;
        thread.next_at = script
            .get(thread.next_call)
            .map_or(SimTime::NEVER, |s| s.at.max(ctx.now));
        if thread.next_at == SimTime::NEVER {
            thread.waiting = Waiting::Done;
        }
    }

    /// Schedules the next attempt of a refused record, at the load's rate. In an open load, that
    /// attempt takes no later record's place.
    fn pace_retry(&mut self, ctx: &Context<'_>, thread_index: usize) {
        let thread = &mut self.threads[thread_index];
        let load = thread.load.map(|at| &self.loads[at]);
        let Some(load) =
            load.filter(|it| it.config.pacing == Pacing::Open && it.config.replay.is_none())
        else {
            return self.pace_on(ctx, thread_index);
        };
        let interval =
            SimSpan::from_nanos((load.pace.step(thread.arrives_at).interval >> 32) as u64);
        thread.next_at = ctx.now + interval.min(SimSpan::from_seconds(1));
    }

    /// A load's thread goes on to its next record, by its pacing.
    fn pace_on(&mut self, ctx: &Context<'_>, thread_index: usize) {
        let Some(index) = self.threads[thread_index].load else {
            return;
        };
        let skips = self.skips_while_waiting(&self.loads[index]);
        let thread = &mut self.threads[thread_index];
        let load = &mut self.loads[index];
        if thread.backlog_open && !thread.backlog.is_empty() {
            // The backlog is sent as fast as the client takes it.
            thread.next_at = ctx.now + load.compression_time;
            return;
        }
        if skips {
            load.long_waits = load.with_wait(load.long_waits, thread, self.limit, ctx.now);
        }

        let pace = &load.pace;
        let arrival = load.config.arrival;
        match load.config.pacing {
            Pacing::Closed => {
                thread.next_at = thread.next_interval(pace, arrival, ctx.now);
                thread.arrives_at = thread.next_at;
            }
            Pacing::Open => {
                thread.arrives_at = thread.next_interval(pace, arrival, thread.arrives_at);
                thread.next_at = thread.arrives_at.max(ctx.now + load.compression_time);
            }
        }
    }

    /// A load's thread has sent its last record.
    fn end_of_load<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
    ) {
        let thread = &mut self.threads[thread_index];
        thread.waiting = Waiting::Done;
        thread.next_at = SimTime::NEVER;
        let Some(load) = thread.load.map(|at| &mut self.loads[at]) else {
            return;
        };
        load.threads_done += 1;
        if load.threads_done < load.config.threads.max(1) {
            return;
        }
        match load.config.at_end {
            AtEnd::Idle => {}
            AtEnd::Flush => self.flush(ctx, client, thread_index),
            AtEnd::Close => self.close(ctx, client, thread_index, None),
            AtEnd::Exit => self.process_request = ProcessRequest::Exit,
        }
    }

    /// The script's thread makes its next call.
    fn next_call<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
    ) {
        let script = &ctx.config.producers[self.me.index()].script;
        let thread = &mut self.threads[thread_index];
        let Some(step) = script.get(thread.next_call) else {
            thread.waiting = Waiting::Done;
            thread.next_at = SimTime::NEVER;
            return;
        };
        match &step.call {
            Call::Produce(record) => {
                thread.pending_record = Some(pending_record(record, client));
                self.send(ctx, client, thread_index);
            }
            Call::Poll(timeout) => self.poll(ctx, client, (thread_index, *timeout)),
            Call::Flush => self.flush(ctx, client, thread_index),
            Call::Close(timeout) => self.close(ctx, client, thread_index, *timeout),
            Call::NewProducer => {
                self.process_request = ProcessRequest::NewClient;
                self.call_returned(ctx, thread_index, None);
            }
            Call::Exit => {
                self.process_request = ProcessRequest::Exit;
                self.call_returned(ctx, thread_index, None);
            }
            Call::InitTransactions
            | Call::BeginTransaction
            | Call::SendOffsets(..)
            | Call::CommitTransaction
            | Call::AbortTransaction
            | Call::Within(..) => self.transact(ctx, client, thread_index, &step.call),
        }
    }

    pub(super) fn flush<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
    ) {
        let Some(upto) = client.begin_flush(ctx.now) else {
            self.after_flush(ctx, thread_index);
            return;
        };
        self.threads[thread_index].awaited = vec![(u32::MAX, upto)];
        self.block(ctx, thread_index, BlockedOn::Flush, SimTime::NEVER);
    }

    pub(super) fn after_flush(&mut self, ctx: &mut Context<'_>, thread_index: usize) {
        // `awaited` held a flush marker, not record receipts.
        self.threads[thread_index].awaited.clear();
        if self.source_flushed(ctx.now) {
            return;
        }
        if let Some(load) = self.threads[thread_index].load {
            if self.loads[load].note_client_closed() {
                self.threads[thread_index].waiting = Waiting::Working;
                return self.pace_on(ctx, thread_index);
            }
            if ctx.config.is_tool(self.me) {
                self.process_request = super::ProcessRequest::Exit;
            }
            let thread = &mut self.threads[thread_index];
            let is_open = self.loads[load].config.at_end == AtEnd::Flush;
            // Records that failed during the flush are resent after it.
            (thread.waiting, thread.next_at) = if is_open && !thread.backlog.is_empty() {
                (Waiting::Working, ctx.now)
            } else {
                (Waiting::Done, SimTime::NEVER)
            };
        } else {
            self.call_returned(ctx, thread_index, None);
        }
    }

    fn close<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
        timeout: Option<SimSpan>,
    ) {
        client.close(ctx);
        if client.is_closed() {
            // Another thread closed it before: there is nothing to wait for.
            self.after_flush(ctx, thread_index);
            return;
        }
        let deadline = timeout.map_or(SimTime::NEVER, |timeout| ctx.now + timeout);
        self.block(ctx, thread_index, BlockedOn::Close, deadline);
    }
}

impl Thread {
    fn note_awaited<C: Dialect>(&mut self, client: &mut C, taken: u32) {
        let receipt = client.receipt(taken);
        if self.awaited.last() != Some(&receipt) {
            self.awaited.push(receipt);
        }
    }
}

fn pending_record<C: Dialect>(record: &ScriptRecord, client: &C) -> PendingRecord {
    let length = |bytes: &Option<Vec<u8>>| bytes.as_ref().map(|bytes| bytes.len() as u32);
    let key = record.key.as_deref();
    let route = match record.partition {
        Some(number) => Route::Partition(number),
        None => client.route(key.map(|key| (key, client.hash(key)))),
    };
    PendingRecord {
        topic: record.topic,
        route,
        payload: payload_bytes(length(&record.key), length(&record.value), &[]),
        value: length(&record.value).unwrap_or(0),
        key: None,
        await_ack: record.await_ack != AwaitAcks::None,
        called: SimTime::NEVER,
        before: None,
    }
}
