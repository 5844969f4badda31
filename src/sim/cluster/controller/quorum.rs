//! Failover of the KRaft controller quorum in combined mode (`process.roles=broker,controller`).
//!
//! The active controller decides nothing without a majority. The other voters fetch from it, and
//! start an election after `controller.quorum.fetch.timeout.ms` without a response. A new
//! controller restarts every broker session. Source: `KafkaRaftClient`, `FollowerState`,
//! `LeaderState`, `ClusterControlManager.activate`.
//!
//! Without combined brokers, the controllers are dedicated machines that never fail.
//!
//! Simplifications: all voters' fetches complete together, every [`IDLE`], whatever the metadata
//! traffic; votes never split, and the lowest eligible id wins; changes that the last controller
//! had not yet replicated to a majority still take effect.

use crate::sim::cluster::Cluster;
use crate::sim::cluster::broker::{FIRST_INCARNATION, Process};
use crate::sim::fact::Fact;
use crate::sim::fact::log_event::ControllerEvent;
use crate::sim::ids::BrokerIndex;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::network::Network;
use crate::sim::runtime::queue::{EventQueue, Rank};
use crate::sim::runtime::rng::{Purpose, Stream};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::quorum::{QuorumNode, QuorumView};

/// The interval of an idle controller's no-op records (`metadata.max.idle.interval.ms`), and so of
/// its fetch responses.
const IDLE: SimSpan = SimSpan::from_millis(500);
/// The delay from restarting the sessions to a new controller's first task, which offsets all its
/// session checks.
pub(crate) const TASKS_BEGIN: SimSpan = SimSpan::from_millis(1);
/// One-way trips between controllers for a pre-vote (KIP-996) and a vote.
const VOTE_TRIPS: u64 = 4;
/// The error of a command that needs an active controller.
pub(crate) const NO_CONTROLLER: &str = "no controller is active";

/// The current time and network state.
type NetworkAt<'a> = (SimTime, &'a Network);

/// The state of the controller quorum.
#[derive(Clone, Debug)]
pub(crate) struct Quorum {
    /// The brokers that are also controllers; empty with dedicated controllers.
    voters: Vec<BrokerIndex>,
    leadership: Leadership,
    epoch: u32,
    /// When a majority was last in contact with the active controller.
    heard: SimTime,
    /// The time of the valid tick. Ticks scheduled for other times are stale.
    tick: SimTime,
    /// When the controller role of each broker's process is up.
    ready: Vec<SimTime>,
    draws: Stream,
}

/// The leadership of the active controller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Leadership {
    /// This broker process is the active controller.
    Held {
        broker: BrokerIndex,
        incarnation: u32,
    },
    /// No controller is active before the election at `until`.
    Vacant { until: SimTime },
}

impl Quorum {
    /// The first of the voters is active.
    pub(crate) fn new(voters: &[BrokerIndex], brokers: usize, seed: u64) -> Self {
        let broker = voters.first().copied().unwrap_or(BrokerIndex(0));
        Self {
            voters: voters.to_vec(),
            leadership: Leadership::Held {
                broker,
                incarnation: FIRST_INCARNATION,
            },
            epoch: 1,
            heard: SimTime::ZERO,
            tick: SimTime::ZERO,
            ready: vec![SimTime::ZERO; brokers],
            draws: Stream::new(seed, Purpose::ControllerElection, 0, 0),
        }
    }

    /// Schedules the first tick, unless the controllers are dedicated.
    pub(crate) fn schedule(&self, queue: &mut EventQueue<Event>) {
        if !self.voters.is_empty() {
            queue.push(self.tick, Rank::CONTROLLER, Event::QuorumTick);
        }
    }

    fn active(&self) -> Option<BrokerIndex> {
        match self.leadership {
            Leadership::Held { broker, .. } if !self.voters.is_empty() => Some(broker),
            _ => None,
        }
    }

    /// Records that a starting broker's controller role will be up at `ready`.
    pub(crate) fn starts(&mut self, broker: BrokerIndex, ready: SimTime) {
        self.ready[broker.index()] = ready;
    }
}

impl Cluster {
    /// The broker that is the active controller, where brokers are controllers.
    pub(crate) fn active_controller(&self) -> Option<BrokerIndex> {
        self.quorum.active()
    }

    /// The quorum as its leader describes it. No metadata log is kept: the end offset counts
    /// metadata versions and no-op records, and an absent node stays at its last heartbeat.
    pub(crate) fn quorum_view(&self, network_at: NetworkAt<'_>) -> QuorumView {
        let end = |version: u64, at: SimTime| version + at.as_nanos() / IDLE.as_nanos();
        let high_watermark = end(self.controller.image.version, network_at.0);
        let node = |broker: BrokerIndex| {
            if self.takes_part(network_at, broker) {
                return QuorumNode {
                    end_offset: high_watermark,
                    fetched: network_at.0,
                };
            }
            let fetched = self.controller.last_heartbeat(broker);
            QuorumNode {
                end_offset: end(self.brokers[broker.index()].image.version, fetched),
                fetched,
            }
        };
        QuorumView {
            leader: self.quorum.active(),
            epoch: self.quorum.epoch,
            high_watermark,
            brokers: (0..self.brokers.len() as u16)
                .map(BrokerIndex)
                .map(node)
                .collect(),
        }
    }

    /// Whether a controller is active and has a majority.
    pub(crate) fn is_controlled(&self, ctx: &Context<'_>) -> bool {
        self.is_controlled_at((ctx.now, ctx.network))
    }

    /// Whether a controller is active and has a majority, at this time and network state.
    pub(crate) fn is_controlled_at(&self, network_at: NetworkAt<'_>) -> bool {
        self.quorum.voters.is_empty()
            || self.holder_takes_part(network_at) && self.has_majority(network_at)
    }

    /// Whether a broker can reach an active controller that has a majority.
    pub(crate) fn reaches_controller(&self, ctx: &Context<'_>, broker: BrokerIndex) -> bool {
        ctx.network.is_open(ctx.network.controller(broker)) && self.is_controlled(ctx)
    }

    /// Vacates the leadership if the active controller has crashed. The election follows the fetch
    /// timeout.
    pub(crate) fn lose_controller(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        if self.quorum.active() == Some(at) {
            let until = self.quorum.heard + self.fetch_timeout() + self.votes(ctx);
            self.vacate(ctx, until);
        }
    }

    /// Starts an election at once if the active controller shuts down cleanly (`EndQuorumEpoch`).
    pub(crate) fn hand_over_controller(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        if self.quorum.active() == Some(at) {
            let until = ctx.now + self.votes(ctx);
            self.vacate(ctx, until);
        }
    }

    fn vacate(&mut self, ctx: &mut Context<'_>, until: SimTime) {
        self.quorum.leadership = Leadership::Vacant { until };
        let epoch = self.quorum.epoch;
        let fact = Fact::ControllerChanged {
            broker: None,
            epoch,
        };
        ctx.fact(Rank::CONTROLLER, fact);
        self.plan_tick(ctx, until);
    }

    /// Checks the voters' contact with the active controller, and holds an election if due.
    pub(crate) fn on_quorum_tick(&mut self, ctx: &mut Context<'_>) {
        if self.quorum.tick != ctx.now {
            return;
        }
        match self.quorum.leadership {
            Leadership::Held { .. } => self.watch_holder(ctx),
            Leadership::Vacant { until } if ctx.now < until => self.plan_tick(ctx, until),
            Leadership::Vacant { .. } if self.has_majority((ctx.now, ctx.network)) => {
                self.elect_controller(ctx);
            }
            Leadership::Vacant { .. } => {
                let until = ctx.now + self.election_timeout();
                self.quorum.leadership = Leadership::Vacant { until };
                self.plan_tick(ctx, until);
            }
        }
    }

    fn watch_holder(&mut self, ctx: &mut Context<'_>) {
        let network_at = (ctx.now, &*ctx.network);
        let takes_part = self.holder_takes_part(network_at);
        let majority = self.has_majority(network_at);
        let timeout = self.fetch_timeout();
        let due = match (takes_part, majority) {
            (true, true) => {
                self.quorum.heard = ctx.now;
                return self.plan_tick(ctx, ctx.now + IDLE);
            }
            (false, _) => self.quorum.heard + timeout + self.votes(ctx),
            // A leader without fetches from a majority resigns after 1.5 fetch timeouts.
            (true, false) => self.quorum.heard + SimSpan::from_nanos(timeout.as_nanos() / 2 * 3),
        };
        if ctx.now < due {
            self.plan_tick(ctx, due.min(ctx.now + IDLE));
        } else if majority {
            self.elect_controller(ctx);
        } else {
            if takes_part {
                let epoch = self.quorum.epoch;
                let timeout_ms = timeout.as_millis() * 3 / 2;
                self.log_controller(ctx, ControllerEvent::LostMajority { epoch, timeout_ms });
            }
            let until = ctx.now + self.election_timeout();
            self.vacate(ctx, until);
        }
    }

    /// Elects an active controller, which restarts broker sessions and its periodic tasks.
    fn elect_controller(&mut self, ctx: &mut Context<'_>) {
        let voters = self.quorum.voters.iter().copied();
        let Some(elected) = voters
            .filter(|&voter| self.takes_part((ctx.now, ctx.network), voter))
            .min()
        else {
            return;
        };
        self.quorum.leadership = Leadership::Held {
            broker: elected,
            incarnation: self.brokers[elected.index()].incarnation,
        };
        self.quorum.epoch += 1;
        self.quorum.heard = ctx.now;
        let fact = Fact::ControllerChanged {
            broker: Some(elected),
            epoch: self.quorum.epoch,
        };
        ctx.fact(Rank::CONTROLLER, fact);
        self.plan_tick(ctx, ctx.now + IDLE);
        self.begin_sessions(ctx);
    }

    fn plan_tick(&mut self, ctx: &mut Context<'_>, at: SimTime) {
        let at = at.max(ctx.now);
        self.quorum.tick = at;
        ctx.queue.push(at, Rank::CONTROLLER, Event::QuorumTick);
    }

    /// Whether a voter runs and reaches the others.
    pub(crate) fn takes_part(&self, (now, network): NetworkAt<'_>, voter: BrokerIndex) -> bool {
        let runs = match self.brokers[voter.index()].process {
            Process::Up | Process::ShuttingDown => true,
            Process::Starting => self.quorum.ready[voter.index()] <= now,
            Process::Paused | Process::Down => false,
        };
        runs && network.is_open(network.controller(voter))
    }

    fn holder_takes_part(&self, network_at: NetworkAt<'_>) -> bool {
        matches!(self.quorum.leadership, Leadership::Held { broker, incarnation }
            if self.brokers[broker.index()].incarnation == incarnation
                && self.takes_part(network_at, broker))
    }

    fn has_majority(&self, network_at: NetworkAt<'_>) -> bool {
        let voters = &self.quorum.voters;
        let present = voters
            .iter()
            .filter(|&&voter| self.takes_part(network_at, voter));
        present.count() * 2 > voters.len()
    }

    /// `controller.quorum.fetch.timeout.ms` of the voters.
    fn fetch_timeout(&self) -> SimSpan {
        let first = self.quorum.voters.first().copied();
        let settings = first.map(|voter| &self.brokers[voter.index()].settings.controller);
        SimSpan::from_millis(settings.map_or(0, |settings| settings.fetch_timeout_ms))
    }

    /// The wait before the next election attempt: `controller.quorum.election.timeout.ms`, plus a
    /// random jitter of up to as much again.
    fn election_timeout(&mut self) -> SimSpan {
        let Some(first) = self.quorum.voters.first() else {
            return IDLE;
        };
        let settings = &self.brokers[first.index()].settings.controller;
        let timeout_ms = settings.election_timeout_ms.max(1);
        let extra_ms = self.quorum.draws.below(timeout_ms);
        SimSpan::from_millis(timeout_ms.saturating_add(extra_ms))
    }

    fn votes(&self, ctx: &Context<'_>) -> SimSpan {
        let first = self.quorum.voters.first().copied();
        let link = ctx.network.controller(first.unwrap_or(BrokerIndex(0)));
        ctx.network.latency(link).times(VOTE_TRIPS)
    }
}
