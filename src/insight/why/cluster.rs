//! What is wrong with brokers, their partitions and the ways between them.

use super::actions::{ended, joins};
use super::producer::DISK_BEHIND;
use super::{Case, Cause, Effect, Link};
use crate::insight::events::action;
use crate::insight::events::message::{link_state, state_words};
use crate::insight::metrics::metric::{BrokerFigure, Metric};
use crate::insight::metrics::reading::{Spread, of_topic};
use crate::insight::metrics::series::Series;
use crate::insight::names;
use crate::insight::skew::{self, Finding};
use crate::insight::warning::{Subject, sticky};
use crate::sim::command::{Command, LinkFault, Reassign};
use crate::sim::config::Peer;
use crate::sim::fact::{BrokerState, Fact, LinkState};
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicIndex};
use crate::sim::operation::Step;
use crate::sim::time::SimTime;
use crate::sim::view::PartitionView;
use crate::text::number::bytes;

impl Case<'_> {
    pub(super) fn of_cluster(self) -> Vec<Effect> {
        let brokers = (0..self.config().brokers.len()).map(|place| BrokerIndex(place as u16));
        let mut effects: Vec<Effect> = brokers.flat_map(|broker| self.of_broker(broker)).collect();
        effects.extend(self.of_partitions());
        effects
    }

    pub(super) fn of_broker(self, broker: BrokerIndex) -> Vec<Effect> {
        let view = self.simulation.broker(broker);
        if view.state != BrokerState::Running {
            vec![Effect::Away(broker)]
        } else if view.disk_backlog >= DISK_BEHIND {
            vec![Effect::DiskBehind(broker)]
        } else {
            self.findings(Subject::Broker(broker))
        }
    }

    /// Partitions in danger first, then producers whose records wait.
    pub(super) fn of_partitions(self) -> Vec<Effect> {
        let views = self.simulation.partition_views();
        let leaderless = views.iter().filter(|view| view.leader.is_none());
        let mut effects: Vec<Effect> = leaderless
            .map(|view| Effect::Leaderless(view.index))
            .collect();
        let under = views
            .iter()
            .filter(|view| view.leader.is_some() && view.isr.len() < view.min_isr);
        effects.extend(under.map(|view| Effect::TooFewInSync(view.index)));
        let producers = self.insight.producers().iter();
        effects.extend(producers.flat_map(|view| self.of_producer(view.index)));
        effects.extend(self.of_warned_groups());
        effects
    }

    pub(super) fn of_replicas(self, partition: PartitionIndex) -> Vec<Effect> {
        let view = self.simulation.partition_state(partition);
        match view.leader {
            None => vec![Effect::Leaderless(partition)],
            Some(_) if view.isr.len() < view.min_isr => vec![Effect::TooFewInSync(partition)],
            Some(_) => {
                let missing = self.missing(&view);
                let away = missing.filter(|broker| self.is_away(*broker));
                away.map(Effect::Away).into_iter().collect()
            }
        }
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
        let mut heirs = view.isr.iter().chain(&view.elr).copied();
        let heir = heirs.next().or(view.last_known_leader);
        let text = match heir {
            Some(heir) => format!(
                "{name} is offline: only broker {} has all committed records",
                names::broker(self.config(), heir)
            ),
            None => format!("{name} is offline"),
        };
        let cause = heir.map_or(Cause::Unknown, |heir| Cause::Effect(Effect::Away(heir)));
        (Link { at, text }, cause)
    }

    pub(super) fn deposed(self, partition: PartitionIndex, broker: BrokerIndex) -> (Link, Cause) {
        let text = format!(
            "broker {} lost the leadership of {}",
            names::broker(self.config(), broker),
            names::partition(self.config(), partition),
        );
        (Link::now(text), self.last_outage(broker))
    }

    pub(super) fn truncated(self, partition: PartitionIndex) -> (Link, Cause) {
        let name = names::partition(self.config(), partition);
        let leader = self.simulation.partition_state(partition).leader;
        let former = self.insight.history.former_leader(partition);
        let cause = match (leader.filter(|&it| self.is_away(it)), former) {
            (Some(leader), _) => Cause::Effect(Effect::Away(leader)),
            (None, Some((former, _))) => Cause::Effect(Effect::Deposed(partition, former)),
            (None, None) => leader.map_or(Cause::Unknown, |it| self.last_outage(it)),
        };
        let at = self.last(|fact| {
            matches!(*fact, Fact::RecordsTruncated { partition: it, .. }
                | Fact::TailCut { partition: it, .. } if it == partition)
        });
        let text = format!("the end of the log of {name} was truncated");
        (Link { at, text }, cause)
    }

    /// What has taken a broker out of the cluster, or did so last.
    fn last_outage(self, broker: BrokerIndex) -> Cause {
        if self.is_away(broker) {
            return Cause::Effect(Effect::Away(broker));
        }
        let ends = (Peer::Broker(broker), Peer::Controller);
        let change = self.last_change(|it| match it.step {
            Step::Command(Command::Link(a, b, LinkFault::Cut | LinkFault::Refuse)) => {
                joins((a, b), ends).then_some(true)
            }
            Step::Command(
                Command::ElectLeaders { .. } | Command::Reassign(Reassign::Execute { .. }),
            ) => Some(true),
            _ => it.takes_down(broker).then_some(true),
        });
        let failure = self.broker_failure(broker, change.map(|it| it.applied.at));
        failure.unwrap_or_else(|| self.blame(change))
    }

    /// The largest partition of a skewed topic, and the reason for the skew.
    pub(super) fn skew(self, topic: TopicIndex) -> Option<(PartitionIndex, String)> {
        let partitions = of_topic(self.insight.partitions(), topic);
        let other = || match skew::find(self.simulation, topic, partitions) {
            Finding::Skewed(it) => Some((it.spread.fullest, it.words(self.simulation))),
            Finding::Even | Finding::TooFew => None,
        };
        sticky::find(self.simulation, partitions, self.insight.groups()).or_else(other)
    }

    pub(super) fn skewed(self, topic: TopicIndex) -> (Link, Cause) {
        let spread = Spread::of(of_topic(self.insight.partitions(), topic));
        let Some((spread, (fullest, reason))) = spread.zip(self.skew(topic)) else {
            let name = names::topic(self.config(), topic);
            return (Link::now(format!("{name} was skewed")), Cause::Unknown);
        };
        let (name, factor) = (
            names::partition(self.config(), fullest),
            spread.max_over_mean,
        );
        let text = format!("{name} has {factor:.2} times the mean record count");
        (Link::now(text), Cause::Root(Link::now(reason)))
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
        let cause = match (self.missing(&view), view.leader) {
            (Some(missing), Some(leader)) => self.parted(missing, leader),
            _ => Cause::Unknown,
        };
        (Link { at, text }, cause)
    }

    pub(super) fn follower_behind(
        self,
        partition: PartitionIndex,
        follower: BrokerIndex,
    ) -> (Link, Cause) {
        let view = self.simulation.partition_state(partition);
        let name = names::broker(self.config(), follower);
        let behind = view.log_end_offset.saturating_sub(view.high_watermark);
        let plural = if behind == 1 { "" } else { "s" };
        let text = format!(
            "acks=all waits for broker {name}, which is in the ISR but {behind} record{plural} behind \
             on {}",
            names::partition(self.config(), partition),
        );
        let leader = view.leader.unwrap_or(follower);
        (Link::now(text), self.parted(follower, leader))
    }

    /// What keeps a follower from its leader.
    fn parted(self, follower: BrokerIndex, leader: BrokerIndex) -> Cause {
        let (here, there) = (Peer::Broker(follower), Peer::Broker(leader));
        if self.is_away(follower) {
            Cause::Effect(Effect::Away(follower))
        } else if self.simulation.link_state(here, there) != LinkState::Up {
            Cause::Effect(Effect::LinkBroken(here, there))
        } else if self.simulation.link_state(here, Peer::Controller) != LinkState::Up {
            Cause::Effect(Effect::LinkBroken(here, Peer::Controller))
        } else if self.simulation.broker(follower).disk_backlog >= DISK_BEHIND {
            Cause::Effect(Effect::DiskBehind(follower))
        } else {
            self.broker_finding(follower).unwrap_or(Cause::Unknown)
        }
    }

    /// The in-sync follower that a partition's high watermark waits for, if something keeps it.
    pub(super) fn laggard(self, view: &PartitionView) -> Option<BrokerIndex> {
        let leader = view.leader?;
        let ends = self.simulation.replica_ends(view.index);
        let followers = ends
            .into_iter()
            .filter(|(broker, _)| *broker != leader && view.isr.contains(broker));
        let (slowest, end) = followers.min_by_key(|(_, end)| *end)?;
        let is_kept = !matches!(self.parted(slowest, leader), Cause::Unknown);
        (end < view.log_end_offset && is_kept).then_some(slowest)
    }

    /// A replica that should be in sync and is not: of those that are away the one that went last.
    fn missing(self, view: &PartitionView) -> Option<BrokerIndex> {
        let missing = view
            .replicas
            .iter()
            .copied()
            .filter(|broker| !view.isr.contains(broker));
        missing.max_by_key(|broker| (self.is_away(*broker), self.changed(*broker)))
    }

    pub(super) fn is_away(self, broker: BrokerIndex) -> bool {
        self.simulation.broker(broker).state != BrokerState::Running
    }

    /// When a broker's process or registration last changed.
    fn changed(self, broker: BrokerIndex) -> Option<SimTime> {
        self.last(
            |fact| matches!(fact, Fact::BrokerChanged { broker: other, .. } if *other == broker),
        )
    }

    pub(super) fn away(self, broker: BrokerIndex) -> (Link, Cause) {
        let state = self.simulation.broker(broker).state;
        let at = self.changed(broker);
        let text = format!(
            "broker {} {}",
            names::broker(self.config(), broker),
            state_words(state)
        );
        let command = self.deed_against(broker);
        let commanded_at = match &command {
            Cause::Command(applied) => Some(applied.at),
            _ => None,
        };
        let cause = match self.broker_failure(broker, commanded_at).unwrap_or(command) {
            Cause::Unknown => {
                let (here, there) = (Peer::Broker(broker), Peer::Controller);
                match self.simulation.link_state(here, there) {
                    LinkState::Up => Cause::Unknown,
                    _ => Cause::Effect(Effect::LinkBroken(here, there)),
                }
            }
            cause => cause,
        };
        (Link { at, text }, cause)
    }

    pub(super) fn disk_behind(self, broker: BrokerIndex) -> (Link, Cause) {
        let backlog = self.simulation.broker(broker).disk_backlog;
        let series = Metric::Broker(broker, BrokerFigure::AppendRate);
        let rate = self.insight.series(series).and_then(Series::last);
        let takes = rate
            .filter(|&rate| rate > 0.0)
            .map_or(String::new(), |rate| {
                format!(" (limited to {}/s)", bytes(rate as u64))
            });
        let text = format!(
            "broker {} has a disk write backlog of {} ms{takes}",
            names::broker(self.config(), broker),
            backlog.as_millis(),
        );
        // Without a configured limit, a backlog can only be left over from a fault.
        let is_limited = self.config().brokers[broker.index()].append_rate.is_some();
        let cause = match self.disk_rate_change(broker) {
            Some(cure) if !cure.is_fault && !is_limited => ended(cure),
            change => (self.blame(change))
                .or_else(|| self.deed_against_requests(broker))
                .or_else(|| self.heaviest_load()),
        };
        (Link::now(text), cause)
    }

    /// The producer that asks for most: with nothing done to the disk, it is simply too much.
    fn heaviest_load(self) -> Cause {
        let producers = self.insight.producers().iter();
        let heaviest = producers.max_by(|a, b| a.rate_asked.total_cmp(&b.rate_asked));
        heaviest.map_or(Cause::Unknown, |view| {
            Cause::Effect(Effect::Load(view.index))
        })
    }

    pub(super) fn link_broken(self, one: Peer, two: Peer) -> (Link, Cause) {
        let state = link_state(self.simulation.link_state(one, two));
        let text = action::link(state, one, two, self.config());
        (Link::now(text), self.deed_between(one, two))
    }
}
