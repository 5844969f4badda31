//! Root-cause analysis of the cluster: explains brokers that are down or slow, offline and
//! under-replicated partitions, and broken network links.

use super::actions::{attribute_to, ended};
use super::{CHAINS_MAX, Cause, Context, Effect, Link};
use crate::compact::{Sort, SortedMap, push_new};
use crate::insight::diagnosis::warning::Subject;
use crate::insight::diagnosis::warning::replication::leader_candidates;
use crate::insight::measurement::accounts::Health;
use crate::insight::measurement::impact::Impact;
use crate::insight::measurement::obstacle;
use crate::insight::observation::events::message::{count, state_words};
use crate::insight::observation::names;
use crate::sim::command::property::joins;
use crate::sim::command::{BrokerFault, Command, LinkFault, Reassign};
use crate::sim::config::Peer;
use crate::sim::fact::{BrokerState, Fact, LinkState};
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::time::SimTime;
use crate::sim::view::PartitionView;
use crate::text::number::bytes;

impl Context<'_> {
    pub(super) fn of_cluster(self) -> Vec<Effect> {
        let brokers = (0..self.config().brokers.len()).map(|index| BrokerIndex(index as u16));
        let mut effects: Vec<Effect> = brokers.flat_map(|broker| self.of_broker(broker)).collect();
        effects.extend(self.of_replication(&self.simulation.partition_views()));
        effects.extend(self.of_producers());
        effects.extend(self.of_warned_groups());
        let broken = self.changed_links().filter(|&ends| self.is_broken(ends));
        effects.extend(broken.map(|(a, b)| Effect::LinkBroken(a, b)));
        effects
    }

    /// The ends that each `link` command named, oldest first.
    pub(super) fn changed_links(self) -> impl DoubleEndedIterator<Item = (Peer, Peer)> {
        self.insight.history.steps().filter_map(|it| match it.step {
            Command::Link(a, b, _) => Some((a, b)),
            _ => None,
        })
    }

    pub(super) fn is_broken(self, (a, b): (Peer, Peer)) -> bool {
        self.simulation.link_state(a, b) != LinkState::Up
    }

    pub(super) fn of_broker(self, broker: BrokerIndex) -> Vec<Effect> {
        if self.is_unavailable(broker) {
            return vec![Effect::Unavailable(broker)];
        }
        let slow = obstacle::slow_broker(broker, self.simulation);
        let mut effects = match slow.map(|it| self.at_broker(None, broker, it)) {
            Some(Cause::Effect(effect)) => vec![effect],
            _ => Vec::new(),
        };
        effects.extend(self.conditions(Subject::Broker(broker)));
        effects
    }

    pub(super) fn of_producers(self) -> Vec<Effect> {
        let producers = self.insight.producers().iter();
        producers
            .flat_map(|view| self.of_producer(view.index))
            .collect()
    }

    /// Partitions at risk first, then producers whose records wait, lag, split keys and skew.
    pub(super) fn of_partitions(self) -> Vec<Effect> {
        let mut effects = self.of_replication(&self.simulation.partition_views());
        effects.extend(self.of_producers());
        effects.extend(self.of_warnings(|it| matches!(it, Subject::Group(_) | Subject::Topic(_))));
        if let Some(history) = &self.insight.lanes {
            for (group, periods) in history.partitions.unread.values() {
                if history.current(periods) != Impact::None {
                    push_new(&mut effects, Effect::GroupBehind(*group));
                }
            }
        }
        let hot = self
            .config()
            .topic_indices()
            .flat_map(|it| self.hot_partitions(it));
        effects.extend(hot.take(CHAINS_MAX).map(Effect::Skewed));
        effects
    }

    /// Offline partitions, those under min ISR, and one for each broker that is out of sync, in the
    /// order in which the brokers failed.
    pub(super) fn of_replication(self, views: &[PartitionView]) -> Vec<Effect> {
        let offline = views.iter().filter(|view| view.leader.is_none());
        let mut effects: Vec<_> = offline.map(|view| Effect::Leaderless(view.index)).collect();
        let mut missing = SortedMap::new();
        for view in views.iter().filter(|view| view.leader.is_some()) {
            if Health::of(view) == Health::UnderMinIsr {
                effects.push(Effect::TooFewInSync(view.index));
            }
            for &broker in view.replicas.iter().filter(|it| !view.isr.contains(it)) {
                missing.entry(broker).or_insert(view.index);
            }
        }
        let mut missing: Vec<_> = missing.into_iter().collect();
        missing.stable_sort_by_cached_key(|&(broker, _)| self.last_state_change(broker));
        effects.extend(
            missing
                .into_iter()
                .map(|(broker, it)| Effect::OutOfSync(it, broker)),
        );
        effects
    }

    pub(super) fn of_replicas(self, partition: PartitionIndex) -> Vec<Effect> {
        self.of_replication(&[self.simulation.partition_state(partition)])
    }

    pub(super) fn leaderless(self, partition: PartitionIndex) -> (Link, Cause) {
        let view = self.simulation.partition_state(partition);
        let name = names::partition(self.config(), partition);
        if self.simulation.find_partition(partition.name()).is_none() {
            let link = Link::now(format!("{name} no longer exists"));
            return (link, self.deletion(partition.name().topic));
        }
        let at = self.last(|fact| {
            matches!(fact, Fact::LeaderChanged { partition: other, leader: None, .. }
                if *other == partition)
        });
        let candidates = leader_candidates(&view);
        let ids = candidates
            .iter()
            .map(|&it| names::broker(self.config(), it));
        let text = match &ids.collect::<Vec<_>>()[..] {
            [] => format!("{name} is offline"),
            [id] if view.replicas.len() == 1 => {
                format!("{name} is offline: with replication factor 1, only broker {id} has it")
            }
            [id] => format!("{name} is offline: only broker {id} has all committed records"),
            ids => format!(
                "{name} is offline: only brokers {} have all committed records",
                ids.join(" and ")
            ),
        };
        let candidate = candidates.first().copied();
        let cause = candidate.map_or(Cause::Unknown, |candidate| {
            self.last_outage(candidate, None)
        });
        let brief = self.counted(Health::Offline, "offline");
        (
            Link {
                brief,
                ..Link::new(at, text)
            },
            cause,
        )
    }

    /// `4 partitions are offline`, if several have this health.
    fn counted(self, health: Health, state: &str) -> Option<String> {
        let views = self.insight.partitions().iter();
        let partitions = views.filter(|it| Health::of(it) == health).count() as u64;
        (partitions > 1).then(|| format!("{} are {state}", count(partitions, "partition")))
    }

    pub(super) fn deposed(self, partition: PartitionIndex, broker: BrokerIndex) -> (Link, Cause) {
        let text = format!(
            "broker {} lost the leadership of {}",
            names::broker(self.config(), broker),
            names::partition(self.config(), partition),
        );
        let leader = self.simulation.partition_state(partition).leader;
        match (self.last_outage(broker, None), leader) {
            (Cause::Unknown, Some(leader)) => {
                let name = names::broker(self.config(), leader);
                let text = format!("{text} to broker {name}, which had returned");
                (Link::now(text), self.last_outage(leader, None))
            }
            (cause, _) => (Link::now(text), cause),
        }
    }

    pub(super) fn truncated(self, partition: PartitionIndex) -> (Link, Cause) {
        let name = names::partition(self.config(), partition);
        let leader = self.simulation.partition_state(partition).leader;
        let former = self.insight.history.former_leader(partition);
        let cause = match (leader.filter(|&it| self.is_unavailable(it)), former) {
            (Some(leader), _) => Cause::Effect(Effect::Unavailable(leader)),
            (None, Some((former, _))) => Cause::Effect(Effect::Deposed(partition, former)),
            (None, None) => leader.map_or(Cause::Unknown, |it| self.last_outage(it, None)),
        };
        let at = self.last(|fact| {
            matches!(*fact, Fact::RecordsTruncated { partition: it, .. }
                | Fact::TailCut { partition: it, .. } if it == partition)
        });
        let text = format!("the end of the log of {name} was truncated");
        // Other partitions can lose records at the same time.
        let brief = "records are truncated from the end of the log".to_owned();
        (Link::new(at, text).briefly(brief), cause)
    }

    /// The latest cause that took a broker out of the cluster or cut it off from `leader`.
    fn last_outage(self, broker: BrokerIndex, leader: Option<BrokerIndex>) -> Cause {
        if self.is_unavailable(broker) {
            return Cause::Effect(Effect::Unavailable(broker));
        }
        let peers = [
            Peer::Controller,
            leader.map_or(Peer::Controller, Peer::Broker),
        ];
        let change = self.last_change(|it| match it.step {
            Command::Link(a, b, LinkFault::Cut | LinkFault::Refuse) => peers
                .iter()
                .any(|&peer| joins((a, b), (Peer::Broker(broker), peer)))
                .then_some(true),
            Command::ElectLeaders { .. } | Command::Reassign(Reassign::Execute { .. }) => {
                Some(true)
            }
            _ => it.takes_down(broker).then_some(true),
        });
        let failure = self.broker_failure(broker, change.map(|it| it.applied.at));
        failure.unwrap_or_else(|| attribute_to(change))
    }

    pub(super) fn too_few_in_sync(self, partition: PartitionIndex) -> (Link, Cause) {
        let view = self.simulation.partition_state(partition);
        let at = self.last(
            |fact| matches!(fact, Fact::IsrChanged { partition: other, .. } if *other == partition),
        );
        let text = format!(
            "{} is under min ISR (ISR size {}, min.insync.replicas={}): acks=all writes are \
             rejected",
            names::partition(self.config(), partition),
            view.isr.len(),
            view.min_isr,
        );
        // One outage is often too many only because of the one before it.
        let latest = self.replica_outside_isr(&view);
        let earlier = view
            .replicas
            .iter()
            .find(|&it| !view.isr.contains(it) && Some(*it) != latest);
        // Its state, and whether a command shows that.
        let other = earlier.zip(view.leader).map(|(&broker, leader)| {
            let rack = |it: BrokerIndex| self.config().brokers[it.index()].rack.as_ref();
            let is_same_rack = rack(broker).is_some() && rack(broker) == latest.and_then(rack);
            let obstacle = obstacle::of_follower(broker, leader, self.simulation);
            let is_down = obstacle.is_some_and(obstacle::Obstacle::is_outage);
            let state = match (is_down, is_same_rack) {
                (true, true) => "shares a rack with another missing replica",
                (true, false) => "is out of sync too",
                (false, _) => "is running, but has not caught up",
            };
            let name = names::broker(self.config(), broker);
            (format!("; broker {name} {state}"), is_down)
        });
        let (other, is_down) = other.unwrap_or_default();
        let state = format!("under min.insync.replicas={}", view.min_isr);
        let name = names::partition(self.config(), partition);
        let brief = self.counted(Health::UnderMinIsr, &state);
        let brief = brief.unwrap_or_else(|| format!("{name} is {state}"));
        (
            Link::new(at, text + &other).briefly(if is_down { brief } else { brief + &other }),
            self.lost_follower(&view),
        )
    }

    pub(super) fn stalled(self, partition: PartitionIndex) -> (Link, Cause) {
        let text = format!(
            "lowering min.insync.replicas did not complete the request that waits on {}: that \
             takes another append, a follower's fetch or the request's timeout",
            names::partition(self.config(), partition),
        );
        let view = self.simulation.partition_state(partition);
        (Link::now(text), self.lost_follower(&view))
    }

    /// The cause that took the latest missing replica out of the ISR.
    fn lost_follower(self, view: &PartitionView) -> Cause {
        match (self.replica_outside_isr(view), view.leader) {
            (Some(missing), Some(leader)) => self.replication_break(missing, leader),
            _ => Cause::Unknown,
        }
    }

    pub(super) fn out_of_sync(
        self,
        partition: PartitionIndex,
        broker: BrokerIndex,
    ) -> (Link, Cause) {
        let text = format!(
            "{} is under-replicated: broker {} is not in its ISR",
            names::partition(self.config(), partition),
            names::broker(self.config(), broker),
        );
        let leader = self.simulation.partition_state(partition).leader;
        (
            Link::now(text),
            self.replication_break(broker, leader.unwrap_or(broker)),
        )
    }

    pub(super) fn follower_behind(
        self,
        partition: PartitionIndex,
        follower: Option<BrokerIndex>,
    ) -> (Link, Cause) {
        let view = self.simulation.partition_state(partition);
        let name = names::partition(self.config(), partition);
        let Some(follower) = follower else {
            let text = format!("acks=all waits for the followers of {name}");
            return (Link::now(text), self.heaviest_load());
        };
        let brief = format!(
            "acks=all waits for broker {}",
            names::broker(self.config(), follower)
        );
        let text = format!(
            "{brief}, which is in the ISR but {} behind on {name}",
            count(
                view.log_end_offset.saturating_sub(view.high_watermark),
                "record"
            ),
        );
        let leader = view.leader.unwrap_or(follower);
        (
            Link::now(text).briefly(brief),
            self.replication_break(follower, leader),
        )
    }

    /// The cause that keeps a follower from its leader, or did so before it began to catch up.
    pub(super) fn replication_break(self, follower: BrokerIndex, leader: BrokerIndex) -> Cause {
        match obstacle::of_follower(follower, leader, self.simulation) {
            Some(obstacle) => self.at_broker(None, follower, obstacle),
            None => self.last_outage(follower, Some(leader)),
        }
    }

    /// A replica outside the ISR, preferring a broker that is down, then the latest to change.
    fn replica_outside_isr(self, view: &PartitionView) -> Option<BrokerIndex> {
        let missing = view
            .replicas
            .iter()
            .copied()
            .filter(|broker| !view.isr.contains(broker));
        missing.max_by_key(|broker| {
            (
                self.is_unavailable(*broker),
                self.last_state_change(*broker),
            )
        })
    }

    pub(super) fn is_unavailable(self, broker: BrokerIndex) -> bool {
        self.simulation.broker(broker).state != BrokerState::Running
    }

    pub(super) fn lacks_quorum(self) -> bool {
        let controllers = &self.config().controllers;
        let down = controllers
            .iter()
            .filter(|&&it| self.simulation.is_broker_down(it))
            .count();
        controllers.len() > 1 && controllers.len() <= 2 * down
    }

    /// When a broker's process or registration last changed.
    fn last_state_change(self, broker: BrokerIndex) -> Option<SimTime> {
        self.last(
            |fact| matches!(fact, Fact::BrokerChanged { broker: other, .. } if *other == broker),
        )
    }

    pub(super) fn broker_unavailable(self, broker: BrokerIndex) -> (Link, Cause) {
        let state = self.simulation.broker(broker).state;
        // A start is later than the effects of the outage that it ends.
        let at = self
            .last_state_change(broker)
            .filter(|_| state != BrokerState::Starting);
        let text = format!(
            "broker {} {}{}",
            names::broker(self.config(), broker),
            state_words(state),
            if self.lacks_quorum() {
                "; the controllers have no quorum, so nothing fails over"
            } else {
                ""
            }
        );
        let command = self.outage_command(broker);
        let commanded_at = match &command {
            Cause::Command(applied) => Some(applied.at),
            _ => None,
        };
        let cause = match self.broker_failure(broker, commanded_at).unwrap_or(command) {
            Cause::Unknown => {
                let broker_peer = Peer::Broker(broker);
                let controller = Peer::Controller;
                match self.simulation.link_state(broker_peer, controller) {
                    LinkState::Up => self.caused_by(|command| {
                        matches!(*command, Command::Link(a, b, LinkFault::Cut | LinkFault::Refuse)
                            if joins((a, b), (broker_peer, controller)))
                    }),
                    _ => Cause::Effect(Effect::LinkBroken(broker_peer, controller)),
                }
            }
            cause => cause,
        };
        let brief = (state == BrokerState::Dead && !self.lacks_quorum()).then(|| {
            let name = names::broker(self.config(), broker);
            format!("broker {name} is down, but not yet fenced")
        });
        (
            Link {
                brief,
                ..Link::new(at, text)
            },
            cause,
        )
    }

    pub(super) fn disk_behind(self, broker: BrokerIndex) -> (Link, Cause) {
        let backlog = self.simulation.broker(broker).disk_backlog;
        let limit = self.simulation.disk_rate(broker);
        let takes = limit.map_or(String::new(), |it| format!(" (limited to {}/s)", bytes(it)));
        let name = names::broker(self.config(), broker);
        let millis = backlog.as_millis();
        let text = format!("broker {name} has a disk write backlog of {millis} ms{takes}");
        let brief = format!("the disk of broker {name} is saturated{takes}");
        // Without a configured limit, a backlog can only be left over from a fault.
        let is_limited = self.config().brokers[broker.index()].append_rate.is_some();
        let cause = match self.disk_rate_change(broker) {
            Some(repair) if !repair.is_fault && !is_limited => {
                let slowed = self.caused_by(|command| {
                    matches!(*command, Command::Broker(it, BrokerFault::DiskRate(Some(_)))
                        if it == broker)
                });
                ended(repair, slowed)
            }
            change => attribute_to(change)
                .or_else(|| self.slow_requests_command(broker))
                .or_else(|| {
                    let copying = self.copying(|it| it.adding.contains(&broker));
                    copying.unwrap_or_else(|| self.heaviest_load())
                }),
        };
        (Link::now(text).briefly(brief), cause)
    }

    pub(super) fn slow_requests(self, broker: BrokerIndex) -> (Link, Cause) {
        let text = format!(
            "broker {} takes {} ms to handle a request",
            names::broker(self.config(), broker),
            self.simulation.broker(broker).request_time.as_millis(),
        );
        let setting = || Cause::remark(Link::now("the scenario sets that request-time".to_owned()));
        (
            Link::now(text),
            self.slow_requests_command(broker).or_else(setting),
        )
    }

    /// For an overload that no present fault explains, blames the largest backlog of an earlier
    /// one, or else the service that offers most bytes.
    pub(super) fn heaviest_load(self) -> Cause {
        let producers = self.insight.producers().iter().rev();
        let draining = producers
            .clone()
            .filter(|view| self.backlog_origin(view.index).is_some());
        let heaviest = draining
            .max_by(|a, b| a.fill().0.total_cmp(&b.fill().0))
            .or_else(|| producers.max_by_key(|it| self.service_bytes(it) as u64));
        heaviest.map_or(Cause::Unknown, |view| {
            Cause::Effect(Effect::Load(view.index))
        })
    }

    pub(super) fn link_broken(self, one: Peer, two: Peer) -> (Link, Cause) {
        let link_state = self.simulation.link_state(one, two);
        let state = match link_state {
            LinkState::Up => "is up",
            LinkState::Cut => "drops all packets",
            LinkState::Refusing => "refuses connections",
            LinkState::Degraded => "is degraded",
        };
        let [from, to] = [one, two].map(|it| names::quoted_peer(self.config(), it));
        let excess = self.excess_load(one, two).unwrap_or_default();

        let text = format!("the link between {from} and {to} {state}{excess}");
        let mut link = Link::now(text);
        if link_state == LinkState::Degraded && excess.is_empty() {
            link = link.briefly(format!("round trips of {from} take longer"));
        }
        (link, self.link_command(one, two))
    }
}
