//! A simulated consumer: an application that calls `poll()` in a loop, and its Java client, which
//! is a member of a group.
//!
//! Methods are getters (`&self`: views and metrics), `on_*` event handlers, commands
//! ([`Consumer::on_fault`]), and [`Consumer::act`], which does all work that is due. A consumer
//! never runs ahead of the event queue. It uses a few events per fetch and one per processed batch,
//! never one per record.
//!
//! Source: `ClassicKafkaConsumer`, `AbstractCoordinator`, `ConsumerCoordinator`, `AbstractFetch`,
//! `OffsetFetcher`. The classic protocol only; fetching from followers is absent.
//!
//! Each of the two messages between a `source` load's consumer and producer takes 1 µs in the event
//! queue, which limits how far that producer runs ahead.

mod application;
mod assignor;
mod connections;
mod deploy;
mod fetcher;
mod in_flight;
mod log_events;
mod membership;
mod metadata;
mod metrics;
mod offsets;
mod prefetch;
mod source;
mod subscription;
#[cfg(test)]
mod tests;
mod truncation;
mod view;

use std::collections::VecDeque;
use std::sync::Arc;

use crate::sim::config::host::ClientIndex;
use crate::sim::fact::log_event::{ConsumerEvent, NetworkEvent};
use crate::sim::fact::{Disconnect, Exception, Fact};
use crate::sim::protocol::consumer::{ConsumerRequest, ConsumerResponse, Leaving, RequestKind};

use crate::kafka::settings::ConsumerSettings;
use crate::sim::command::ConsumerFault;
use crate::sim::config::Config;
use crate::sim::consumer::application::Application;
use crate::sim::consumer::connections::Connection;
use crate::sim::consumer::fetcher::Buffered;
use crate::sim::consumer::in_flight::{InFlight, Sent};
use crate::sim::consumer::membership::Membership;
use crate::sim::consumer::metadata::Metadata;
use crate::sim::consumer::metrics::Metrics;
use crate::sim::consumer::subscription::Subscription;
use crate::sim::ids::{ConsumerIndex, GroupIndex, TopicIndex};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::{Event, Message};
use crate::sim::runtime::queue::{Rank, Timer};
use crate::sim::runtime::rng::{Purpose, Stream};
use crate::sim::time::SimTime;
use crate::sim::view::{ConsumerTotals, ProcessState};

/// One consumer.
#[derive(Clone, Debug)]
#[repr(C, align(64))]
pub(crate) struct Consumer {
    wake_at: SimTime,
    /// The earliest wake-up time that has been requested.
    next_at: SimTime,
    me: ConsumerIndex,
    rank: Rank,
    group: GroupIndex,
    settings: ConsumerSettings,
    topics: Vec<TopicIndex>,
    micro_records_per_second: Option<u64>,
    start: SimTime,
    client_id: Arc<str>,
    /// `group.instance.id`.
    instance: Option<Arc<str>>,
    source: Option<Box<source::Source>>,
    state: ProcessState,
    paused_at: SimTime,
    /// Identifies the valid `Event::ConsumerTurn`, which is due at `wake_at`.
    turn: u32,
    connections: Vec<Connection>,
    sent: InFlight,
    stalled: VecDeque<Message>,
    metadata: Metadata,
    membership: Membership,
    application: Application,
    subscription: Subscription,
    /// Records fetched but not yet returned by `poll()`, in order of arrival.
    buffered: VecDeque<Buffered>,
    /// The exception that the next `poll()` throws.
    exception: Option<Arc<Exception>>,
    draws: Stream,
    totals: ConsumerTotals,
    metrics: Metrics,
}

impl Consumer {
    /// `client.id`.
    pub(crate) fn client_id(&self) -> &str {
        &self.client_id
    }

    /// A consumer whose process has not started.
    pub fn new(config: &Config, me: ConsumerIndex) -> Self {
        let consumer = &config.consumers[me.index()];
        let group = &config.groups[consumer.group.index()].name;
        let settings = consumer.settings.clone();
        let named = |id: &String| Arc::from(id.as_str());
        let numbered = || Arc::from(format!("consumer-{group}-1"));
        Self {
            me,
            rank: Rank::consumer(config, me),
            group: consumer.group,
            client_id: settings.client_id.as_ref().map_or_else(numbered, named),
            instance: None,
            source: None,
            topics: consumer.topics.clone(),
            micro_records_per_second: consumer.micro_records_per_second,
            start: consumer.start,
            state: ProcessState::NotStarted,
            paused_at: SimTime::ZERO,
            turn: 0,
            wake_at: SimTime::NEVER,
            next_at: SimTime::NEVER,
            connections: vec![Connection::none(); config.brokers.len() * 2],
            sent: InFlight::new(config.brokers.len()),
            stalled: VecDeque::new(),
            metadata: Metadata::default(),
            membership: Membership::new(&settings),
            application: Application::new(),
            subscription: Subscription::new(config.brokers.len()),
            buffered: VecDeque::new(),
            exception: None,
            metrics: Metrics::new(&settings),
            draws: Stream::new(config.seed, Purpose::Consumer, u32::from(me.0), 0),
            totals: ConsumerTotals::default(),
            settings,
        }
    }

    /// Sets `group.instance.id`, which is also part of the default `client.id`.
    pub(crate) fn make_static(&mut self, config: &Config, instance: Arc<str>) {
        if self.settings.client_id.is_none() {
            let group = &config.groups[self.group.index()].name;
            self.client_id = format!("consumer-{group}-{instance}").into();
        }
        self.instance = Some(instance);
    }

    /// `group.instance.id`.
    pub(crate) fn instance_id(&self) -> Option<&str> {
        self.instance.as_deref()
    }

    /// Schedules the consumer's start.
    pub(crate) fn schedule(&mut self, ctx: &mut Context<'_>) {
        self.wake_by(self.start);
        self.sleep(ctx);
    }

    /// Handles the wake-up timer, unless a newer one has replaced it.
    pub(crate) fn on_turn(&mut self, ctx: &mut Context<'_>, turn: u32) {
        if turn == self.turn {
            self.wake_at = SimTime::NEVER;
            self.act(ctx);
        }
    }

    /// Does everything that is due now, and goes to sleep.
    fn act(&mut self, ctx: &mut Context<'_>) {
        if self.state == ProcessState::NotStarted && self.start <= ctx.now {
            self.start_process(ctx);
        }
        if self.state != ProcessState::Running {
            return self.sleep(ctx);
        }
        self.next_at = SimTime::NEVER;
        self.time_out(ctx);
        self.refresh_metadata(ctx);
        self.keep_membership(ctx);
        self.run_application(ctx);
        self.sleep(ctx);
    }

    /// Requests a wake-up no later than `at`.
    fn wake_by(&mut self, at: SimTime) {
        self.next_at = self.next_at.min(at);
    }

    fn sleep(&mut self, ctx: &mut Context<'_>) {
        let at = match self.state {
            ProcessState::NotStarted => self.start,
            ProcessState::Running => self
                .next_at
                .min(self.sent.first_deadline())
                .min(self.metadata_due().max(ctx.now)),
            _ => SimTime::NEVER,
        };
        // A metadata refresh that waits for a connection cannot proceed before that completes.
        let at = if at <= ctx.now && self.state == ProcessState::Running {
            self.next_at.min(self.sent.first_deadline())
        } else {
            at
        };
        if at == self.wake_at {
            return;
        }
        self.turn += 1;
        self.wake_at = at;
        if at != SimTime::NEVER {
            let event = Event::ConsumerTurn {
                consumer: self.me,
                turn: self.turn,
            };
            let timer = Timer::Consumer(self.me.0.into());
            ctx.queue
                .push_latest(timer, (at.max(ctx.now), self.rank), event);
        }
    }

    fn start_process(&mut self, ctx: &mut Context<'_>) {
        self.state = ProcessState::Running;
        self.start = self.start.min(ctx.now);
        self.metadata = Metadata::default();
        self.membership = Membership::new(&self.settings);
        self.application = Application::new();
        self.application.last_poll = ctx.now;
        self.metrics = Metrics::new(&self.settings);
        self.unassign();
        let fact = Fact::ConsumerStarted { consumer: self.me };
        ctx.fact(self.rank, fact);
        if let Err(exception) = ctx.construct_java_client(ClientIndex::Consumer(self.me)) {
            return self.fail(ctx, exception);
        }
        self.log(ctx, ConsumerEvent::Subscribed);
    }

    /// Ends the process, without committing or leaving the group.
    fn end_process(&mut self, ctx: &mut Context<'_>, state: ProcessState) {
        self.hang_up_all(ctx);
        for message in std::mem::take(&mut self.stalled) {
            if let Message::ConsumerResponse(id) | Message::Refusal(id) = message {
                ctx.calls.take(id);
            }
        }
        self.subscription.reset();
        self.buffered.clear();
        self.exception = None;
        self.state = state;
        let fact = Fact::ConsumerExited { consumer: self.me };
        ctx.fact(self.rank, fact);
    }

    /// Ends the application after `poll()` has thrown, and closes its client.
    fn fail(&mut self, ctx: &mut Context<'_>, exception: Arc<Exception>) {
        let fact = Fact::ConsumerFailed {
            consumer: self.me,
            exception,
        };
        ctx.fact(self.rank, fact);
        self.close(ctx);
        self.wake_producer(ctx, ctx.now);
    }

    /// `close()`: commits, leaves the group and ends.
    fn close(&mut self, ctx: &mut Context<'_>) {
        self.commit_positions(ctx);
        self.leave(ctx, Leaving::Closed);
        self.end_process(ctx, ProcessState::Closed);
    }

    /// A message reached this consumer.
    pub(crate) fn on_message(&mut self, ctx: &mut Context<'_>, message: Message) {
        if self.state == ProcessState::Paused {
            self.stalled.push_back(message);
            return;
        }
        self.take_message(ctx, message);
        self.act(ctx);
    }

    fn take_message(&mut self, ctx: &mut Context<'_>, message: Message) {
        match message {
            Message::ConsumerResponse(id) | Message::Refusal(id) => {
                let Some(call) = ctx.calls.take(id) else {
                    return;
                };
                if let Some(sent) = self.sent.remove(id, call.wire.broker()) {
                    self.on_response(ctx, sent, call);
                }
            }
            Message::ConsumerReset(wire) if self.is_current(wire) => {
                let to = self.endpoint(wire.broker(), wire.lane());
                self.log_network(ctx, NetworkEvent::Disconnected(to, Disconnect::Reset, 0));
                self.disconnect(ctx, wire.broker(), wire.lane());
            }
            _ => {}
        }
    }

    fn on_response(
        &mut self,
        ctx: &mut Context<'_>,
        sent: Sent,
        call: super::protocol::consumer::Call,
    ) {
        match (sent.kind, call.response) {
            (_, ConsumerResponse::Denied(exception)) => self.fail(ctx, exception),
            (RequestKind::Connect, ConsumerResponse::Accepted) | (RequestKind::ApiVersions, _) => {
                self.shake_hands(ctx, sent.broker, sent.lane);
            }
            (RequestKind::Connect, _) => {
                self.log_disconnect(ctx, sent, Disconnect::Refused);
                self.disconnect(ctx, sent.broker, sent.lane);
            }
            (RequestKind::Metadata, ConsumerResponse::Metadata(image)) => {
                self.on_metadata(ctx, &image);
            }
            (RequestKind::Metadata, _) => self.on_metadata_failed(ctx),
            (RequestKind::Fetch, _) => {
                if let ConsumerRequest::Fetch(fetch) = call.request {
                    self.on_fetched(ctx, &fetch, sent);
                }
            }
            (RequestKind::ListOffsets, ConsumerResponse::Offsets(offsets)) => {
                self.on_list_offsets(ctx, &offsets, sent.broker);
            }
            (RequestKind::Committed, ConsumerResponse::Committed(offsets)) => {
                self.on_committed(ctx, &offsets);
            }
            (RequestKind::Commit, response) => {
                if let (ConsumerResponse::Error(error), ConsumerRequest::Commit(_, offsets)) =
                    (&response, &call.request)
                    && let Some((partition, Some(commit))) = offsets.first()
                {
                    self.log(
                        ctx,
                        ConsumerEvent::CommitFailed(*partition, commit.offset, *error),
                    );
                }
                self.on_commit_response(ctx, sent, &response);
            }
            (_, response) => self.on_group_response(ctx, sent, response),
        }
    }

    /// A call was lost with its connection.
    fn on_lost(&mut self, ctx: &mut Context<'_>, sent: Sent) {
        match sent.kind {
            RequestKind::Metadata => self.on_metadata_failed(ctx),
            RequestKind::Fetch => {
                self.log(ctx, ConsumerEvent::FetchLost(sent.broker));
                self.on_fetch_lost(ctx, sent);
            }
            RequestKind::ListOffsets => self.back_off_offsets(ctx),
            RequestKind::Connect | RequestKind::ApiVersions
                if sent.lane == crate::sim::runtime::network::Lane::Regular =>
            {
                self.on_metadata_failed(ctx);
            }
            _ => self.on_coordinator_lost(ctx, sent.kind),
        }
    }

    /// Applies a fault command to the process.
    pub(crate) fn on_fault(
        &mut self,
        ctx: &mut Context<'_>,
        fault: ConsumerFault,
    ) -> Result<(), &'static str> {
        self.check_standalone()?;
        self.apply_fault(ctx, fault)
    }

    fn apply_fault(
        &mut self,
        ctx: &mut Context<'_>,
        fault: ConsumerFault,
    ) -> Result<(), &'static str> {
        match (fault, self.state) {
            (ConsumerFault::Pause, ProcessState::Running) => {
                self.state = ProcessState::Paused;
                self.paused_at = ctx.now;
            }
            (ConsumerFault::Pause, _) => return Err("the consumer is not running"),
            (ConsumerFault::Resume, ProcessState::Paused) => self.resume(ctx),
            (ConsumerFault::Resume, _) => return Err("the consumer is not paused"),
            (ConsumerFault::Restart, ProcessState::Closed | ProcessState::Exited) => {
                self.start_process(ctx);
            }
            (_, ProcessState::NotStarted) => return Err("the consumer has not started yet"),
            (_, ProcessState::Closed | ProcessState::Exited) => {
                return Err("the consumer has already exited");
            }
            (ConsumerFault::Crash, _) => self.end_process(ctx, ProcessState::Exited),
            (ConsumerFault::Close, ProcessState::Paused) => {
                return Err("the consumer is paused");
            }
            (ConsumerFault::Close, _) => self.close(ctx),
            (ConsumerFault::Restart, _) => {
                self.end_process(ctx, ProcessState::Exited);
                self.start_process(ctx);
            }
        }
        self.act(ctx);
        Ok(())
    }

    /// Resumes a paused process: processing is delayed by the pause, and queued messages are
    /// handled.
    fn resume(&mut self, ctx: &mut Context<'_>) {
        self.state = ProcessState::Running;
        self.application.shift(ctx.now.since(self.paused_at));
        for message in std::mem::take(&mut self.stalled) {
            self.take_message(ctx, message);
        }
    }

    /// Changes the application's processing rate.
    pub(crate) fn set_rate(
        &mut self,
        ctx: &mut Context<'_>,
        micro_records_per_second: u64,
    ) -> Result<(), &'static str> {
        self.check_standalone()?;
        if micro_records_per_second == 0 {
            return Err("the rate must be above 0; pause the consumer instead");
        }
        self.micro_records_per_second = Some(micro_records_per_second);
        self.act(ctx);
        Ok(())
    }

    fn client_id_bytes(&self) -> u32 {
        self.client_id.len() as u32
    }
}
