//! librdkafka's broker list: choosing a broker for a request, connecting when none is up,
//! decommissioning brokers, and rebootstrapping.
//!
//! Source: `rd_kafka_broker_any_usable`, `rd_kafka_broker_any_up`, `rd_kafka_connect_any`,
//! `rd_kafka_broker_decommission`, `rd_kafka_broker_set_state`, `rd_kafka_rebootstrap_tmr_cb`.
//!
//! librdkafka has not logged its hint about `security.protocol` since 2.11.1.

use crate::kafka::settings::RecoveryStrategy;
use crate::sim::fact::log_event::RdkafkaEvent;
use crate::sim::fact::{Disconnect, Fact};
use crate::sim::ids::BrokerIndex;
use crate::sim::producer::rdkafka::Rdkafka;
use crate::sim::producer::rdkafka::serve::{BrokerThread, Health, TryConnect};
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ConnectionState;

/// The main thread's timers for reaching the cluster.
#[derive(Clone, Copy, Debug)]
pub(super) struct Bootstrap {
    /// Whether new connections go to the bootstrap addresses.
    pub(super) is_active: bool,
    /// Whether a rebootstrap has ever dropped the learned brokers.
    has_restarted: bool,
    /// When `connect_any` last looked for a broker.
    selected_at: Option<SimTime>,
    /// When a suppressed `connect_any` is repeated.
    select_at: SimTime,
    /// When the client rebootstraps, unless metadata arrives first.
    restart_at: SimTime,
    /// When `_ALL_BROKERS_DOWN` was last reported in the current outage.
    pub(super) reported_at: Option<SimTime>,
}

impl Bootstrap {
    pub(super) const NEW: Self = Self {
        is_active: true,
        has_restarted: false,
        selected_at: None,
        select_at: SimTime::NEVER,
        restart_at: SimTime::NEVER,
        reported_at: None,
    };

    pub(super) fn next_timer(&self) -> SimTime {
        self.restart_at.min(self.select_at)
    }
}

impl Rdkafka {
    pub(super) fn brokers(&self) -> impl Iterator<Item = BrokerIndex> + Clone + use<> {
        (0..self.broker_count).map(BrokerIndex)
    }

    pub(super) fn state_of(&self, broker: BrokerIndex) -> ConnectionState {
        let slot = self.connections.slot_of(broker);
        self.connections.get(slot).state
    }

    fn brokers_up(&self) -> impl Iterator<Item = BrokerIndex> + Clone {
        self.brokers()
            .filter(|&broker| self.state_of(broker) == ConnectionState::Ready)
    }

    /// A random broker that is up. If there is none, the client connects to one.
    pub(super) fn any_broker_up(&mut self, now: SimTime) -> Option<BrokerIndex> {
        let up: Vec<_> = self.brokers_up().collect();
        self.choose_or_connect(&up, now)
    }

    /// Like [`Self::any_broker_up`], but among those that were sent to most recently, in whole
    /// seconds. That can be a broker that has stopped responding.
    pub(super) fn usable_broker(&mut self, now: SimTime) -> Option<BrokerIndex> {
        let idle_seconds = |broker: BrokerIndex| {
            let sent = self.statistics.brokers[broker.index()].last_tx;
            now.since(sent.unwrap_or(self.start)).as_millis() / 1_000
        };
        let least = self.brokers_up().map(idle_seconds).min();
        let is_recent = |&broker: &BrokerIndex| Some(idle_seconds(broker)) == least;
        let recent: Vec<_> = self.brokers_up().filter(is_recent).collect();
        self.choose_or_connect(&recent, now)
    }

    fn choose_or_connect(&mut self, up: &[BrokerIndex], now: SimTime) -> Option<BrokerIndex> {
        if up.is_empty() {
            self.connect_any(now);
        }
        self.choose(up)
    }

    fn choose(&mut self, brokers: &[BrokerIndex]) -> Option<BrokerIndex> {
        let count = brokers.len() as u64;
        (count > 0).then(|| brokers[self.draws.broker.below(count) as usize])
    }

    /// The least time between two selections of a broker to connect to (`sparse_connect_intvl`).
    pub(super) fn selection_interval(&self) -> SimSpan {
        let backoff_ms = self.settings.connections.reconnect_backoff_ms;
        SimSpan::from_millis((backoff_ms / 2).clamp(11, 1_000))
    }

    /// While no broker is up, connects to one more, without reconnect backoff. Brokers that were
    /// never tried come first.
    fn connect_any(&mut self, now: SimTime) {
        if self.brokers_up().next().is_some() {
            return;
        }
        let interval = self.selection_interval();
        if let Some(last) = self.bootstrap.selected_at
            && now.since(last) <= interval
        {
            self.bootstrap.select_at = last + interval + SimSpan::from_millis(1);
            return self.wake_by(self.bootstrap.select_at);
        }
        self.bootstrap.selected_at = Some(now);
        let is_idle = |&broker: &BrokerIndex| {
            let thread = &self.threads[broker.index()];
            thread.health != Health::Decommissioned
                && thread.try_connect == TryConnect::No
                && self.state_of(broker) == ConnectionState::Disconnected
        };
        let is_untried = |it: &BrokerIndex| self.threads[it.index()].reconnect_at.is_none();
        let mut candidates: Vec<_> = self.brokers().filter(is_idle).collect();
        if candidates.iter().any(is_untried) {
            candidates.retain(is_untried);
        }
        if let Some(broker) = self.choose(&candidates) {
            self.threads[broker.index()].reconnect_at = None;
            self.want_connection(broker, now);
        }
    }

    /// Once a second: a client that has needed the cluster keeps one connection to it.
    pub(super) fn keep_cluster_connection(&mut self, now: SimTime) {
        if self.bootstrap.selected_at.is_some() {
            self.connect_any(now);
        }
    }

    /// Runs the timers that are due.
    pub(super) fn serve_bootstrap(&mut self, ctx: &mut Context<'_>) {
        if self.bootstrap.restart_at <= ctx.now {
            self.rebootstrap(ctx);
        }
        if self.bootstrap.select_at <= ctx.now {
            self.bootstrap.select_at = SimTime::NEVER;
            self.connect_any(ctx.now);
        }
    }

    /// Applies the broker list of a Metadata response, which omits fenced brokers.
    pub(super) fn learn_brokers(&mut self, ctx: &mut Context<'_>, listed: &[bool]) {
        self.bootstrap.restart_at = SimTime::NEVER;
        let was_bootstrapping = std::mem::take(&mut self.bootstrap.is_active);
        for (broker, &is_listed) in self.brokers().zip(listed) {
            // The client's first connection stands for the one to the advertised address, if that
            // works. Other bootstrap connections close.
            let is_replaced = was_bootstrapping
                && (self.bootstrap.has_restarted
                    || self.threads[broker.index()].is_bootstrap_only
                    || self.state_of(broker) == ConnectionState::Disconnected);
            if !is_listed {
                self.decommission(ctx, broker);
            } else if is_replaced {
                self.reset_broker(ctx, broker);
            } else {
                self.add_broker(broker);
            }
        }
        if !listed.contains(&true) {
            self.bootstrap.restart_at = ctx.now + super::SCAN_INTERVAL;
        }
    }

    /// Whether the client has a broker from metadata. At first it is assumed to have them all.
    pub(super) fn is_learned(&self, broker: BrokerIndex) -> bool {
        self.threads[broker.index()].health != Health::Decommissioned
            && !(self.bootstrap.is_active && self.bootstrap.has_restarted)
    }

    /// A response named this broker.
    pub(super) fn add_broker(&mut self, broker: BrokerIndex) {
        let thread = &mut self.threads[broker.index()];
        if thread.health == Health::Decommissioned {
            thread.health = Health::Fine;
        }
    }

    /// Closes a broker's connection and forgets its failures.
    fn reset_broker(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex) {
        if self.state_of(broker) != ConnectionState::Disconnected {
            self.lose_connection(ctx, self.connections.slot_of(broker), Disconnect::Local);
        }
        let thread = &mut self.threads[broker.index()];
        thread.health = Health::Fine;
        thread.try_connect = TryConnect::No;
        thread.reconnect_at = None;
        thread.is_bootstrap_only = false;
    }

    /// Removes a broker from the list. Its partitions have no leader until the next metadata.
    fn decommission(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex) {
        if self.threads[broker.index()].health == Health::Decommissioned {
            return;
        }
        for toppar_index in self.threads[broker.index()].toppars.clone() {
            self.move_to(ctx, toppar_index, None);
            self.toppars[toppar_index as usize].leader_epoch = 0;
        }
        self.reset_broker(ctx, broker);
        self.threads[broker.index()].health = Health::Decommissioned;
        self.last_errors.remove(&broker.index());
        self.metadata.retries.retain(|it| it.0 != broker);
        self.forget_coordinator(ctx, broker);
    }

    /// A connection failed unexpectedly. When that holds for every broker, the client reports it
    /// and rebootstraps.
    pub(super) fn report_down(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex) {
        let before = std::mem::replace(&mut self.threads[broker.index()].health, Health::Down);
        let is_fine = |it: BrokerIndex| self.threads[it.index()].health == Health::Fine;
        if before == Health::Down || self.brokers().any(is_fine) {
            return;
        }
        let quiet = SimSpan::from_millis(self.settings.connections.reconnect_backoff_max_ms);
        let reported_at = self.bootstrap.reported_at;
        if !self.settings.version.at_least(2, 16)
            || reported_at.is_none_or(|at| at + quiet < ctx.now)
        {
            self.bootstrap.reported_at = Some(ctx.now);
            self.log(ctx, RdkafkaEvent::AllBrokersDown);
        }
        self.rebootstrap_by(ctx.now);
    }

    /// Any broker that comes up clears the failures of all.
    pub(super) fn clear_down_reports(&mut self) {
        let is_down = |thread: &&mut BrokerThread| thread.health == Health::Down;
        for thread in self.threads.iter_mut().filter(is_down) {
            thread.health = Health::Fine;
        }
    }

    pub(super) fn rebootstrap_by(&mut self, at: SimTime) {
        if self.settings.metadata.recovery == RecoveryStrategy::Rebootstrap {
            self.bootstrap.restart_at = self.bootstrap.restart_at.min(at);
        }
    }

    /// Goes back to `bootstrap.servers`. Before 2.16 the learned brokers keep their partitions.
    fn rebootstrap(&mut self, ctx: &mut Context<'_>) {
        let first_ms = self.settings.connections.reconnect_backoff_ms;
        let latest = ctx.now + SimSpan::from_millis(2 * first_ms);
        let drops_learned = self.settings.version.expires_while_disconnected();
        for broker in self.brokers() {
            if drops_learned {
                self.decommission(ctx, broker);
            }
            // The bootstrap brokers are new objects, whose backoff starts over.
            let thread = &mut self.threads[broker.index()];
            thread.health = Health::Fine;
            thread.backoff_ms = first_ms;
            thread.reconnect_at = thread.reconnect_at.map(|at| at.min(latest));
        }
        self.bootstrap.is_active = true;
        self.bootstrap.restart_at = SimTime::NEVER;
        self.bootstrap.has_restarted = drops_learned;
        ctx.fact(self.rank, Fact::Rebootstrapped { producer: self.me });
    }
}
