//! [`Simulation`], the engine's entry point: a pure function of configuration, seed and commands.
//!
//! Its methods are getters (`&self`), commands (`submit`), time ([`Simulation::advance_to`],
//! [`Simulation::step`]) and output (`drain`). How a run is sliced into calls of `advance_to`
//! does not change its result.

mod added;
pub(crate) mod admin;
pub(crate) mod backlog;
pub(crate) mod blocker;
mod commands;
mod delivery;
mod deploy;
mod dispatch;
mod external;
pub(crate) mod files;
mod group_views;
pub(crate) mod health;
mod key_views;
mod links;
pub(crate) mod monitoring;
mod operations;
mod outcomes;
mod partition_views;
mod prefetch;
pub(crate) mod reading;
mod replay;
pub(crate) mod revisions;
pub(crate) mod sample;
pub(crate) mod settling;
pub(crate) mod source;
pub(crate) mod tools;
mod views;
mod weight;

use std::collections::VecDeque;
use std::sync::Arc;

use crate::sim::cluster::Cluster;
use crate::sim::command::operation::{Operation, RequestDelay};
use crate::sim::command::tool::StoredQuotas;
use crate::sim::config::focus::Focus;
use crate::sim::config::{Config, Peer};
use crate::sim::consumer::Consumer;
use crate::sim::fact::Fact;
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::ids::{ConsumerIndex, ProducerIndex};
use crate::sim::producer::Producer;
use crate::sim::protocol::consumer::Calls;
use crate::sim::protocol::request::Requests;
use crate::sim::runtime::access::Access;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::network::Network;
use crate::sim::runtime::output::Outbox;
use crate::sim::runtime::queue::{EventQueue, Rank};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::tracking::coverage::Coverage;
use crate::sim::tracking::key_places::KeyPlaces;
use crate::sim::tracking::read_order::ReadOrder;
use crate::sim::tracking::records::RecordBook;
use crate::sim::workload::{KeyTables, KeyTallies, keys_of_loads};

/// The smallest step of time.
const TICK: SimSpan = SimSpan::from_nanos(1);

/// The state of one run. Clones are independent runs with the same past.
#[derive(Clone, Debug)]
pub struct Simulation {
    pub(super) config: Arc<Config>,
    /// Set if real clients take part.
    external: Option<Box<external::External>>,
    /// Deploys and `set producer` commands so far.
    reconfigurations: u64,
    /// Oldest first.
    releases: Vec<Arc<revisions::Release>>,
    pub(super) now: SimTime,
    pub(super) producers: Vec<Producer>,
    pub(super) consumers: Vec<Consumer>,
    pub(super) cluster: Cluster,
    pub(super) network: Network,
    pub(super) access: Access,
    /// `request delay` commands that have not met their request yet.
    pub(super) request_delays: Vec<RequestDelay>,
    /// The processes whose metrics endpoint is broken.
    pub(super) failing_scrapes: Vec<Peer>,
    pub(super) requests: Requests,
    pub(super) calls: Calls,
    pub(super) queue: EventQueue<Event>,
    pub(super) outbox: Outbox,
    pub(super) key_tallies: KeyTallies,
    pub(super) key_tables: KeyTables,
    pub(super) records: RecordBook,
    pub(super) key_places: KeyPlaces,
    pub(super) read_order: ReadOrder,
    coverage: Coverage,
    sources: source::Sources,
    stored_quotas: StoredQuotas,
    /// By group.
    rosters: Arc<[group_views::Roster]>,
    pub(super) actions: Vec<(SimTime, Arc<Operation>)>,
    /// The times of pending commands, earliest first. No producer runs ahead past the next one.
    pub(super) barriers: VecDeque<SimTime>,
    pub(super) ending: Ending,
    /// Events so far: what a replay of the run would have to handle again.
    pub(super) handled: u64,
}

/// Whether [`Fact::Ended`] has been emitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// The run is still going.
    Ahead,
    /// The run has ended.
    Emitted,
}

/// The result of advancing a simulation.
#[must_use]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Advance {
    /// All events up to and including this time have been handled.
    pub reached: SimTime,
    /// The reason that it stopped there.
    pub progress: Progress,
}

/// Why a call returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    /// The target is reached.
    Reached,
    /// The budget of events is used up.
    BudgetSpent,
    /// The run is over.
    Ended,
}

impl Simulation {
    /// A simulation at time zero.
    pub fn new(config: Arc<Config>) -> Self {
        let ranks = Rank::count(&config);
        let mut queue = EventQueue::new(ranks);
        let network = Network::new(&config);
        let cluster = Cluster::new(&config, &mut queue);

        let (keys, key_tallies, key_tables) = keys_of_loads(&config);
        let producers = (0_u16..)
            .zip(keys)
            .map(|(index, keys)| Producer::new(&config, &network, ProducerIndex(index), keys))
            .collect();
        let consumers = (0..config.consumers.len() as u16)
            .map(|index| Consumer::new(&config, ConsumerIndex(index)))
            .collect();

        let records = RecordBook::new(&config);
        let mut outbox = Outbox::new(Rank::first_added(&config));
        outbox.reserve_ranks(ranks);

        let mut simulation = Self {
            external: None,
            reconfigurations: 0,
            releases: Vec::new(),
            now: SimTime::ZERO,
            producers,
            consumers,
            cluster,
            network,
            access: Access::new(&config),
            request_delays: Vec::new(),
            failing_scrapes: Vec::new(),
            requests: Requests::default(),
            calls: Calls::default(),
            queue,
            outbox,
            key_tallies,
            key_tables,
            key_places: KeyPlaces::new(&config),
            read_order: ReadOrder::new(&config, |topic| records.notes(topic)),
            records,
            coverage: Coverage::new(config.groups.len()),
            sources: source::Sources::default(),
            stored_quotas: StoredQuotas::new(),
            rosters: group_views::Roster::of_groups(&config).into(),
            actions: Vec::new(),
            barriers: VecDeque::new(),
            ending: Ending::Ahead,
            handled: 0,
            config,
        };

        let config = Arc::clone(&simulation.config);
        simulation.connect_consumers(&config);
        match config.external {
            Some(producer) => simulation.admit_real_clients(producer, &config.timeline),
            None => simulation.submit_timeline(&config.timeline, SimSpan::ZERO),
        }
        simulation.start_clients();
        simulation
    }

    fn submit_timeline(&mut self, timeline: &[(SimTime, Operation)], delay: SimSpan) {
        for (at, action) in timeline {
            self.enqueue(*at + delay, action.clone());
        }
    }

    fn start_clients(&mut self) {
        let config = Arc::clone(&self.config);
        let focus = &config.focus;
        for index in 0..config.first_producers().len() as u16 {
            self.begin_replays(SimTime::ZERO, ProducerIndex(index));
        }
        let (mut ctx, _, producers, consumers) = self.split_all(SimTime::ZERO);
        for producer in focus.producers(&config) {
            producers[producer.index()].schedule(&mut ctx);
        }
        for (consumer, own) in consumers.iter_mut().zip(&config.consumers) {
            if focus.has_group(own.group) {
                consumer.schedule(&mut ctx);
            }
        }
    }

    #[inline]
    pub(crate) fn focus(&self) -> &Focus {
        &self.config.focus
    }

    /// The producers that are not in the background.
    pub(crate) fn exact_producers(&self) -> impl Iterator<Item = ProducerIndex> + Clone {
        self.config.focus.producers(&self.config)
    }

    /// The run's configuration, including the producers and topics that commands have added.
    #[inline]
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// The configuration as a shared pointer, which is replaced whenever a command changes it.
    pub(crate) fn shared_config(&self) -> &Arc<Config> {
        &self.config
    }

    /// The current time. All events up to and including it have been handled.
    #[inline]
    pub fn now(&self) -> SimTime {
        self.now
    }

    /// A copy that can continue for `span` beyond the end of the run.
    pub(crate) fn prolonged(&self, span: SimSpan) -> Self {
        let mut copy = self.clone();
        copy.end_at(SimTime::ZERO + self.config.duration + span);
        copy
    }

    pub(crate) fn end_at(&mut self, end: SimTime) {
        Arc::make_mut(&mut self.config).duration = end.since(SimTime::ZERO);
    }

    /// When the run ends.
    pub fn end(&self) -> SimTime {
        let external = self.external.as_ref();
        external.map_or(SimTime::ZERO + self.config.duration, |it| it.end)
    }

    /// The time of the next event, if there is any.
    pub fn next_at(&self) -> Option<SimTime> {
        self.queue.next_at()
    }

    /// Events handled so far. How a run is sliced may change it a little: it measures effort, and
    /// nothing else depends on it.
    pub fn events_handled(&self) -> u64 {
        self.handled
    }

    /// Applies an operation at `at`, after everything else of that time; a past time means now.
    pub(crate) fn enqueue(&mut self, at: SimTime, action: impl Into<Operation>) {
        let action = action.into();
        let at = at.max(self.now);
        if let Some(command) = action.command() {
            self.admit(command);
        }
        if let Some(tool) = action.tool_producer() {
            self.admit_tool(tool);
        }
        if let Some(count) = action.member_count() {
            self.admit_members(count);
        }
        self.push_action(at, action, Event::Command);
    }

    /// Removes the commands of an operation that was submitted for this time and is still to come.
    pub(crate) fn cancel(&mut self, at: SimTime, operation: &Operation) {
        for (due, submitted) in &mut self.actions {
            if *due == at && **submitted == *operation {
                Arc::make_mut(submitted).commands.clear();
            }
        }
    }

    /// At equal times a revert precedes every command, so that a typed command keeps its order in a
    /// saved run. Otherwise actions keep the order in which they were scheduled.
    fn push_action(&mut self, at: SimTime, action: Operation, event: fn(u32) -> Event) {
        let number = self.actions.len() as u32;
        self.actions.push((at, Arc::new(action)));
        let event = event(number);
        let order = u64::from(matches!(event, Event::Command(_))) << u32::BITS | u64::from(number);
        self.queue.push_numbered(at, Rank::COMMAND, order, event);
        let index = self.barriers.partition_point(|&barrier| barrier <= at);
        self.barriers.insert(index, at);
    }

    /// Advances up to and including `target`, or until about `events_max` events are handled.
    pub fn advance_to(&mut self, target: SimTime, events_max: u64) -> Advance {
        let target = target.min(self.end());
        let mut left = events_max.max(1);
        let prefetches = self.is_worth_prefetching();

        while let Some((at, event)) = self.queue.pop_until(target) {
            if prefetches {
                self.prefetch();
            }
            left = left.saturating_sub(1);
            self.handled += 1;
            self.dispatch(at, event, target);

            // Never stop between two events of the same time.
            if left == 0 && self.queue.next_at().is_some_and(|next| next > at) {
                self.now = at;
                self.catch_up();
                return Advance {
                    reached: at,
                    progress: Progress::BudgetSpent,
                };
            }
        }

        self.now = self.now.max(target);
        self.finish()
    }

    /// Runs the producers that are behind up to the current time.
    fn catch_up(&mut self) {
        let limit = self.limit(self.now);
        let exact: Vec<_> = self.exact_producers().collect();
        let (mut ctx, _, producers) = self.split(self.now);
        for producer in exact {
            producers[producer.index()].run(&mut ctx, limit);
        }
    }

    /// Advances to the time of the next event.
    pub fn step(&mut self) -> Advance {
        match self.queue.next_at() {
            Some(next) => self.advance_to(next.max(self.now), u64::MAX),
            None => self.advance_to(self.end(), u64::MAX),
        }
    }

    fn finish(&mut self) -> Advance {
        let is_over = self.now >= self.end();
        if is_over && self.ending == Ending::Ahead {
            self.ending = Ending::Emitted;
            self.outbox.fact(self.now, Rank::CONTROLLER, Fact::Ended);
        }
        let progress = if is_over {
            Progress::Ended
        } else {
            Progress::Reached
        };
        Advance {
            reached: self.now,
            progress,
        }
    }

    /// Moves the output since the last call, up to `now`, into `out`.
    pub fn drain(&mut self, out: &mut EventBatch) {
        self.outbox.drain(self.now, out);
    }

    /// The digest of all facts and flows so far. Two runs with the same digest are the same run.
    pub fn digest(&self) -> u64 {
        self.outbox.digest()
    }

    /// The exclusive limit of producers' run-ahead: just after the target or the next command.
    pub(super) fn limit(&self, target: SimTime) -> SimTime {
        let barrier = self.barriers.front().copied().unwrap_or(SimTime::NEVER);
        target.min(barrier) + TICK
    }

    /// Borrows the shared context, the cluster and the producers separately.
    pub(super) fn split(&mut self, now: SimTime) -> (Context<'_>, &mut Cluster, &mut [Producer]) {
        let (context, cluster, producers, _) = self.split_all(now);
        (context, cluster, producers)
    }

    /// Borrows the shared context and the consumers separately.
    pub(super) fn split_consumers(&mut self, now: SimTime) -> (Context<'_>, &mut [Consumer]) {
        let (context, _, _, consumers) = self.split_all(now);
        (context, consumers)
    }

    fn split_all(
        &mut self,
        now: SimTime,
    ) -> (Context<'_>, &mut Cluster, &mut [Producer], &mut [Consumer]) {
        let context = Context {
            now,
            prefetches: self.is_worth_prefetching(),
            config: &self.config,
            network: &mut self.network,
            access: &mut self.access,
            requests: &mut self.requests,
            calls: &mut self.calls,
            queue: &mut self.queue,
            outbox: &mut self.outbox,
            key_tallies: &mut self.key_tallies,
            key_tables: &mut self.key_tables,
            records: &mut self.records,
            key_places: &mut self.key_places,
            read_order: &mut self.read_order,
            coverage: &mut self.coverage,
        };

        let cluster = &mut self.cluster;
        let producers = &mut self.producers;
        (context, cluster, producers, &mut self.consumers)
    }
}
