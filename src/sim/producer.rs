//! A simulated Kafka producer process: an application and its client, Java or librdkafka.
//!
//! Methods are getters (views and metrics), `on_*` event handlers, commands (`pause`, `crash`, …),
//! and [`Producer::run`], which advances the producer up to a time limit.
//!
//! A producer may run ahead of the global clock, because appending and draining affect nothing else
//! until a request reaches a broker. The engine sets the limit.
//!
//! A latency percentile finds the ages of a long backlog's records through an exact index, because
//! rounding them into groups could change the verdict of a limit.

mod api;
mod application;
mod clients;
mod clone;
mod compressor;
mod connections;
mod deploy;
mod dialect;
mod inbox;
mod java;
mod latency;
pub(super) mod long_queue;
mod memberships;
mod monitor;
mod prefetch;
mod rate;
mod rdkafka;
mod send_times;
mod source;
mod thread_time;
mod view;
mod wire;

use std::collections::VecDeque;

use crate::sim::command::ProducerFault;
use crate::sim::config::{ClientConfig, Config};
use crate::sim::fact::Fact;
use crate::sim::ids::ProducerIndex;
use crate::sim::producer::api::Counts;
use crate::sim::producer::application::{AppCounts, Application, ProcessRequest};
use crate::sim::producer::dialect::{Dialect, Library, with_client};
use crate::sim::producer::monitor::ScrapeSchedule;
use crate::sim::protocol::source::Signal;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::{Event, Message};
use crate::sim::runtime::network::Network;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;
use crate::sim::view::unsent::Unsent;
use crate::sim::workload::replay::{INBOX_RECORDS_MAX, ReplayPosition, Replayed};
use crate::sim::workload::{GivenRate, LoadKeys};

/// Limit on one producer's actions at one instant. More means a loop that takes no simulated time.
const ACTIONS_AT_ONE_MOMENT_MAX: u32 = 100_000;

/// One producer. The fields that every record needs come first.
#[derive(Clone, Debug)]
#[repr(C, align(64))]
pub struct Producer {
    /// When its next own action is due. It may be executed later: see [`Producer::run`].
    acts_at: SimTime,
    run_at: SimTime,
    lookahead: SimSpan,
    /// During a deploy: when the old process is killed, unless it has closed its client.
    kill_at: SimTime,
    /// The number of the current `Event::Run`, which is due at `run_at`. Earlier ones are stale.
    turn: u32,
    rank: Rank,
    me: ProducerIndex,
    state: ProcessState,
    has_source: bool,
    next_client: NextClient,
    client: Option<Library>,
    /// Messages left unread in its sockets while it is paused or its client is busy.
    stalled: VecDeque<Message>,
    scrapes: ScrapeSchedule,
    application: Option<Application>,
    /// The application of a crashed or exited process. Its loads still accrue unsent records.
    ended: Option<Box<Application>>,
    /// When they stop doing so. The load of a clone ends with its process.
    load_end: SimTime,
    turns: clone::Turns,
    settings: ClientConfig,
    given: Vec<(String, String)>,
    keys: Vec<LoadKeys>,
    start: SimTime,
    /// When its current or last process started.
    process_start: SimTime,
    incarnation: u16,
    clients_created: u64,
    /// By load index: the read position in the topic that the load replays.
    replays: Vec<ReplayPosition>,
    earlier: EarlierTotals,
    rate: GivenRate,
}

/// Whether another client follows when the present one is closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum NextClient {
    None,
    AfterClose,
    /// None, because the client's constructor threw an exception.
    Unconstructible,
    /// None, because the application exited at a failed send.
    NoneAfterFailedSend,
}

/// Whether a producer awaits a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum AwaitsResponse {
    No,
    Yes,
}

/// Totals of this producer's earlier clients and processes.
#[derive(Clone, Copy, Debug, Default)]
struct EarlierTotals {
    client: Counts,
    application: AppCounts,
    abandoned: u64,
    unsent: Unsent,
}

impl Producer {
    /// A producer whose process has not started.
    pub fn new(config: &Config, network: &Network, me: ProducerIndex, keys: Vec<LoadKeys>) -> Self {
        let producer = &config.producers[me.index()];
        Self {
            me,
            rank: Rank::producer(config, me),
            state: ProcessState::NotStarted,
            settings: producer.client.clone(),
            given: producer.given.clone(),
            client: None,
            application: None,
            ended: None,
            load_end: SimTime::NEVER,
            turns: clone::Turns::default(),
            keys,
            start: producer.start,
            process_start: producer.start,
            incarnation: 0,
            lookahead: network.lookahead(me),
            acts_at: SimTime::ZERO,
            turn: 0,
            run_at: SimTime::NEVER,
            kill_at: SimTime::NEVER,
            stalled: VecDeque::new(),
            clients_created: 0,
            replays: vec![ReplayPosition::default(); producer.loads.len()],
            has_source: false,
            next_client: NextClient::None,
            earlier: EarlierTotals::default(),
            scrapes: ScrapeSchedule::new(producer.monitor),
            rate: GivenRate::default(),
        }
    }

    /// Hands this producer over to real clients: it runs with no simulated application or client.
    pub(crate) fn give_way(&mut self, settings: ClientConfig) {
        self.state = ProcessState::Running;
        self.settings = settings;
    }

    /// Counts the records of real clients.
    pub(crate) fn count_external(&mut self, sent: u64, acked: u64) {
        self.earlier.client.sent += sent;
        self.earlier.client.acked += acked;
    }

    /// When the next action is due, if no message or command arrives.
    #[inline]
    fn next_at(&self) -> SimTime {
        match (self.state, &self.client, &self.application) {
            (ProcessState::NotStarted, ..) => self.start,
            (ProcessState::Running, Some(client), Some(application)) => {
                let client = with_client!(client, client => client.wakes_at());
                client
                    .min(application.next_at())
                    .min(self.scrapes.next_at())
                    .min(self.reads_at())
                    .min(self.kill_at)
            }
            (ProcessState::Running, None, Some(application)) => application.next_at(),
            _ => SimTime::NEVER,
        }
    }

    /// Schedules an `Event::Run` for the producer's next action.
    pub(crate) fn schedule(&mut self, ctx: &mut Context<'_>) {
        self.acts_at = self.next_at().max(ctx.now);
        self.wake_at(ctx, self.acts_at);
    }

    fn wake_at(&mut self, ctx: &mut Context<'_>, at: SimTime) {
        if at == SimTime::NEVER {
            // Idle until an outside event: invalidate the scheduled turn.
            if self.run_at != SimTime::NEVER {
                self.turn += 1;
                self.run_at = SimTime::NEVER;
            }
        } else if at != self.run_at {
            self.turn += 1;
            self.run_at = at;
            let event = Event::Run {
                producer: self.me,
                turn: self.turn,
            };
            ctx.queue
                .push_numbered(at, Rank::RUN, u64::from(self.me.0), event);
        }
    }

    /// Handles an `Event::Run`, unless it has been superseded.
    pub(crate) fn on_turn(&mut self, ctx: &mut Context<'_>, turn: u32, limit: SimTime) {
        if turn == self.turn {
            self.run_at = SimTime::NEVER;
            if ctx.prefetches {
                self.prefetch_route(ctx.network);
            }
            self.run(ctx, limit);
        }
    }

    /// Runs ahead: executes the actions before `limit` (exclusive) that no other component can
    /// observe or affect, and schedules the next turn.
    ///
    /// That turn may be late by less than the network latency. Usually a message arrives first and
    /// advances the producer ([`Producer::catch_up`]).
    pub fn run(&mut self, ctx: &mut Context<'_>, limit: SimTime) {
        self.live(ctx, limit);
        // Before anything that it sends could have arrived.
        let lateness = SimSpan::from_nanos(self.lookahead.as_nanos().saturating_sub(1));
        let latest = self.acts_at + lateness;
        let at = if latest < limit { latest } else { self.acts_at };
        self.wake_at(ctx, at);
    }

    /// Executes everything that is due before `ctx.now`.
    pub(crate) fn catch_up(&mut self, ctx: &mut Context<'_>) {
        if self.acts_at < ctx.now {
            self.live(ctx, ctx.now);
        }
    }

    fn live(&mut self, ctx: &mut Context<'_>, limit: SimTime) {
        let global = ctx.now;
        ctx.now = self.acts_at;
        let mut repeats = 0;
        let mut buffered = 0;
        let (mut alone, mut awaits_response) = self.horizon(ctx.network, global);
        loop {
            let at = self.next_at().max(ctx.now);
            let horizon = limit.min(alone);
            if at >= horizon {
                self.acts_at = at;
                break;
            }
            repeats = if at == ctx.now { repeats + 1 } else { 0 };
            ctx.now = at;
            if repeats > ACTIONS_AT_ONE_MOMENT_MAX {
                // An application that sends its backlog makes progress until the buffer is full.
                let before = std::mem::replace(&mut buffered, self.records_pending());
                if buffered > before {
                    repeats = 0;
                } else {
                    let limit = crate::sim::fact::Limit::EventsAtOneMoment;
                    ctx.fact(self.rank, Fact::LimitReached { limit });
                    self.state = ProcessState::Paused;
                }
            }
            self.act(ctx, horizon);
            // The oldest request sets the horizon, so later requests do not move it.
            if awaits_response == AwaitsResponse::No {
                (alone, awaits_response) = self.horizon(ctx.network, global);
            }
        }
        ctx.now = global;
    }

    /// The earliest time at which a message not yet sent at `global` could arrive, or one in flight
    /// does. A response takes a round trip from its request and at least one trip from `global`. A
    /// client that awaits nothing receives nothing.
    fn horizon(&mut self, network: &Network, global: SimTime) -> (SimTime, AwaitsResponse) {
        let Some(client) = &mut self.client else {
            return (SimTime::NEVER, AwaitsResponse::No);
        };
        let (oldest_request, is_unanswered) = with_client!(client, client => {
            (client.connections_mut().oldest_request(), client.is_unanswered())
        });
        let earliest_response =
            oldest_request.map_or(SimTime::NEVER, |sent| sent + self.lookahead.times(2));
        let next_trip = global + self.lookahead;
        let unasked = if is_unanswered || self.has_source {
            next_trip
        } else {
            SimTime::NEVER
        };
        let awaits_response = match oldest_request {
            Some(_) => AwaitsResponse::Yes,
            None => AwaitsResponse::No,
        };
        // At the horizon itself, outside events come first.
        let alone = earliest_response
            .max(next_trip)
            .min(unasked)
            .min(network.first_inbound(self.me));
        (alone, awaits_response)
    }

    fn act(&mut self, ctx: &mut Context<'_>, horizon: SimTime) {
        if self.state == ProcessState::NotStarted {
            self.start_process(ctx);
            return;
        }
        if self.kill_at <= ctx.now {
            return self.replace_process(ctx);
        }
        if self.read_stalled(ctx) {
            return;
        }
        let horizon = horizon.min(self.reads_at()).min(self.kill_at);
        let Some(application) = &mut self.application else {
            return;
        };
        let Some(client) = &mut self.client else {
            return;
        };
        if self.scrapes.next_at() <= ctx.now {
            if let Library::Java(client) = client {
                client.metrics.look(ctx.now.as_millis());
            }
            self.scrapes
                .go_on(ctx.now, monitor::EarliestScrape::AfterNow);
            return;
        }
        let horizon = horizon.min(self.scrapes.next_at());
        with_client!(client, client => step(application, ctx, &mut **client, horizon));
        self.after(ctx);
    }

    /// Passes the client's notifications to the application, and acts on its `ProcessRequest`.
    fn after(&mut self, ctx: &mut Context<'_>) {
        let (Some(client), Some(application)) = (&mut self.client, &mut self.application) else {
            return;
        };
        with_client!(client, client => client.hand_over(ctx, application));
        let process_request =
            std::mem::replace(&mut application.process_request, ProcessRequest::None);
        let is_closed = with_client!(client, client => client.is_closed());
        match process_request {
            _ if self.is_deploying() && (is_closed || process_request != ProcessRequest::None) => {
                self.replace_process(ctx);
            }
            ProcessRequest::Exit => self.end_process(ctx, ProcessState::Exited),
            ProcessRequest::ExitOnFailure => {
                self.next_client = NextClient::NoneAfterFailedSend;
                self.end_process(ctx, ProcessState::Exited);
            }
            ProcessRequest::NewClient => self.replace_client(ctx),
            ProcessRequest::None if is_closed && self.next_client == NextClient::AfterClose => {
                self.replace_client(ctx);
            }
            ProcessRequest::None => {}
        }
    }

    fn start_process(&mut self, ctx: &mut Context<'_>) {
        self.end_demand(ctx.now);
        self.process_start = ctx.now;
        self.state = ProcessState::Running;
        self.scrapes.go_on(ctx.now, monitor::EarliestScrape::Now);
        self.replays.fill(ReplayPosition::default());
        let application =
            Application::new(ctx.config, (self.me, &self.keys), ctx.now, self.incarnation);
        let application = self.application.insert(application);
        if self.rate.at(ctx.now).is_some() {
            application.set_rate(&self.rate, ctx.now);
        }
        self.start_source(ctx);
        self.start_client(ctx);
        self.rehash_keys();
    }

    /// Delivers a message, then runs ahead up to `limit` (exclusive).
    pub(crate) fn on_message(&mut self, ctx: &mut Context<'_>, message: Message, limit: SimTime) {
        if ctx.prefetches {
            self.prefetch_route(ctx.network);
        }
        self.catch_up(ctx);
        self.receive(ctx, message);
        self.acts_at = self.next_at().max(ctx.now);
        self.run(ctx, limit);
    }

    /// Pauses, resumes, crashes or restarts the process.
    pub(crate) fn on_fault(
        &mut self,
        ctx: &mut Context<'_>,
        fault: ProducerFault,
    ) -> Result<(), &'static str> {
        fault.check(self.state)?;
        match fault {
            ProducerFault::Pause => {
                self.state = ProcessState::Paused;
                self.signal_source(ctx, Signal::Paused);
            }
            ProducerFault::Resume => self.resume(ctx),
            ProducerFault::Crash => self.end_process(ctx, ProcessState::Exited),
            ProducerFault::Restart => {
                if self.state != ProcessState::Exited {
                    self.end_process(ctx, ProcessState::Exited);
                }
                self.rate.lasting = None;
                self.start_process(ctx);
            }
        }
        self.schedule(ctx);
        Ok(())
    }

    fn resume(&mut self, ctx: &mut Context<'_>) {
        self.state = ProcessState::Running;
        self.signal_source(ctx, Signal::Resumed);
        if let Some(application) = &mut self.application {
            application.oversleep(ctx.now);
        }
        for message in std::mem::take(&mut self.stalled) {
            self.receive(ctx, message);
        }
        if let Some(client) = &mut self.client {
            with_client!(client, client => client.run_threads(ctx));
        }
        self.after(ctx);
    }

    /// The free inbox capacity, in records, and the read position of a load that replays a topic.
    /// `None` unless the process is running.
    pub(crate) fn replay_position(&mut self, load: usize) -> Option<(usize, &mut ReplayPosition)> {
        let application = self.application.as_ref();
        let application = application.filter(|_| self.state == ProcessState::Running)?;
        let room = INBOX_RECORDS_MAX.saturating_sub(application.inbox_records(load));
        Some((room, self.replays.get_mut(load)?))
    }

    /// Delivers the records that a replaying load has fetched to the application.
    pub(crate) fn on_replayed(
        &mut self,
        ctx: &mut Context<'_>,
        load: usize,
        records: Vec<Replayed>,
    ) {
        if let Some(application) = &mut self.application
            && !records.is_empty()
        {
            application.on_replayed(ctx.now, load, records);
            self.schedule(ctx);
        }
    }

    /// Changes one client property: the application closes its client and creates another.
    pub(crate) fn set_client(
        &mut self,
        ctx: &mut Context<'_>,
        (key, value): (&str, &str),
    ) -> Result<(), &'static str> {
        let mut given = self.given.clone();
        given.retain(|(known, _)| known != key);
        given.push((key.to_string(), value.to_string()));
        self.settings = self
            .settings
            .with(&given)
            .ok_or("the client rejects this configuration")?;
        self.given = given;
        if self.state == ProcessState::Running {
            self.close_client(ctx);
        }
        self.schedule(ctx);
        Ok(())
    }

    /// The process ends without `flush()` or `close()`.
    fn end_process(&mut self, ctx: &mut Context<'_>, state: ProcessState) {
        let records_lost = self.abandon(ctx);
        self.exit(ctx, state, records_lost);
    }

    fn exit(&mut self, ctx: &mut Context<'_>, state: ProcessState, records_lost: u64) {
        self.kill_at = SimTime::NEVER;
        self.stop_source(ctx);
        self.time_unsent(ctx);
        if let Some(mut application) = self.application.take() {
            self.earlier.application.add(application.counts_at(ctx.now));
            let stall = &mut self.earlier.unsent.longest_stall;
            *stall = application.end_waits(ctx.now).max(*stall);
            self.ended = Some(Box::new(application));
            if ctx.config.original_of(self.me) != self.me {
                self.load_end = ctx.now;
            }
        }
        self.state = state;
        for message in std::mem::take(&mut self.stalled) {
            if let Message::Response(id) = message {
                ctx.requests.release(id);
            }
        }
        ctx.fact(
            self.rank,
            Fact::ApplicationExited {
                producer: self.me,
                records_lost,
            },
        );
    }

    /// Stops the ended process's loads from accruing unsent records.
    fn end_demand(&mut self, now: SimTime) {
        self.earlier.unsent = self.earlier_unsent(now);
        self.ended = None;
    }

    /// Drops the client's pending records and closes its sockets. Returns the number lost.
    fn abandon(&mut self, ctx: &mut Context<'_>) -> u64 {
        self.time_abandoned(ctx);
        let Some(client) = &mut self.client else {
            return 0;
        };
        let lost = with_client!(client, client => client.abandon(ctx));
        self.earlier.abandoned += lost;
        lost
    }
}

/// Runs whichever is due first: the application or the client's background threads.
fn step<C: Dialect>(
    application: &mut Application,
    ctx: &mut Context<'_>,
    client: &mut C,
    horizon: SimTime,
) {
    // The application wins a tie, because a sleeping client thread takes time to wake.
    if application.next_at() <= ctx.now {
        let limit = horizon.min(client.wakes_at());
        application.run(ctx, client, limit);
    } else {
        client.run_threads(ctx);
    }
}

impl Counts {
    fn add(&mut self, other: Self) {
        self.sent += other.sent;
        self.acked += other.acked;
        self.failed += other.failed;
        self.cross_rack_bytes += other.cross_rack_bytes;
        self.batches.add(other.batches);
    }
}

impl AppCounts {
    fn add(&mut self, other: Self) {
        self.refused += other.refused;
        self.memory_wait += other.memory_wait;
        self.metadata_wait += other.metadata_wait;
    }
}
