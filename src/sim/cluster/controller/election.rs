//! The triggers of partition leader elections: a broker's departure, the controller's periodic
//! preferred and unclean elections, and an operator's command.
//!
//! Source: `ReplicationControlManager`.

use std::borrow::Cow;

use crate::kafka::version::KafkaVersion;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::controller::change::{Change, Election, without};
use crate::sim::cluster::controller::quorum::NO_CONTROLLER;
use crate::sim::command::ElectionType;
use crate::sim::config::Config;
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicPartition};
use crate::sim::protocol::metadata::Image;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::SimSpan;
use crate::sim::view::ElectionOutcome;

/// The first Kafka version whose new clusters track eligible leader replicas
/// (`eligible.leader.replicas.version`).
const ELIGIBLE_SINCE: KafkaVersion = KafkaVersion::new(4, 1, 0);

/// Whether the controller tracks eligible leader replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Eligible {
    /// ELR is enabled (KIP-966).
    Tracked,
    /// The last member of an ISR stays there instead.
    Untracked,
}

impl Eligible {
    /// The default of a new cluster of the configured Kafka version.
    pub(crate) fn of(config: &Config) -> Self {
        if config.kafka >= ELIGIBLE_SINCE {
            Self::Tracked
        } else {
            Self::Untracked
        }
    }
}

impl From<ElectionType> for Election {
    fn from(election: ElectionType) -> Self {
        match election {
            ElectionType::Preferred => Self::Preferred,
            ElectionType::Unclean => Self::Unclean,
        }
    }
}

/// Why a broker leaves ISRs and leaderships.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Retirement {
    /// It is fenced, or shuts down cleanly.
    Clean,
    /// It registers after a crash, and may have lost unflushed data.
    AfterCrash,
}

impl Cluster {
    /// Removes a broker from ISRs and moves its leaders. It must be inactive in `image` already.
    pub(crate) fn retire(&mut self, image: &mut Image, broker: BrokerIndex, why: Retirement) {
        let crashed = (why == Retirement::AfterCrash).then_some(broker);
        for index in self.brokers[broker.index()].replica_of.clone() {
            let state = image.partition(index);
            if state.isr.contains(&broker) || crashed.is_some() && state.elr.contains(&broker) {
                let change = Change {
                    isr: Some(without(&state.isr, &[broker])),
                    crashed,
                    ..self.automatic_election(index)
                };
                self.change_partition(image, index, change);
            }
        }
    }

    /// Leaders go back to preferred replicas that are in sync (`auto.leader.rebalance.enable`).
    pub(crate) fn on_leader_rebalance(&mut self, ctx: &mut Context<'_>) {
        let Some(first) = self.brokers.first() else {
            return;
        };
        let settings = &first.settings.controller;
        let period = SimSpan::from_seconds(settings.leader_imbalance_check_interval_seconds.max(1));
        ctx.queue
            .push(ctx.now + period, Rank::CONTROLLER, Event::LeaderRebalance);
        if !settings.auto_leader_rebalance {
            return;
        }
        let mut away: Vec<_> = self
            .partitions_in(&self.controller.image)
            .filter(|&index| {
                let leader = self.controller.image.partition(index).leader;
                let preferred = self.partitions[index.index()].assignment().next();
                leader.is_some() && leader != preferred
            })
            .map(PartitionIndex::name)
            .collect();
        away.extend(self.offsets_partitions());
        self.elect_all(ctx, &away, Election::Preferred);
    }

    /// Holds unclean elections for leaderless partitions whose topics allow them
    /// (`unclean.leader.election.interval.ms`).
    pub(crate) fn on_unclean_election(&mut self, ctx: &mut Context<'_>) {
        let is_periodic = ctx.config.kafka.elects_uncleanly_on_a_timer();
        let Some(first) = self.brokers.first().filter(|_| is_periodic) else {
            return;
        };
        let interval = first
            .settings
            .controller
            .unclean_leader_election_interval_ms;
        let next = ctx.now + SimSpan::from_millis(interval.max(1));
        ctx.queue
            .push(next, Rank::CONTROLLER, Event::UncleanElection);
        let leaderless: Vec<_> = self
            .partitions_in(&self.controller.image)
            .filter(|&index| {
                let settings = &self.partitions[index.index()].settings;
                let leader = self.controller.image.partition(index).leader;
                settings.unclean_leader_election && leader.is_none()
            })
            .map(PartitionIndex::name)
            .collect();
        self.elect_all(ctx, &leaderless, Election::Unclean);
    }

    /// Holds elections for these partitions, and publishes the result if it is new.
    fn elect_all(&mut self, ctx: &mut Context<'_>, partitions: &[TopicPartition], kind: Election) {
        if partitions.is_empty() || !self.is_controlled(ctx) {
            return;
        }
        let mut image = (*self.controller.image).clone();
        let mut has_moved = false;
        for &name in partitions {
            match self.find(name) {
                Some(index) => self.change_partition(&mut image, index, kind.into()),
                None => has_moved |= self.elect_preferred_coordinator(name),
            }
        }
        if has_moved || image != *self.controller.image {
            self.publish(ctx, image);
        }
    }

    /// The outcomes of an operator's election for one partition, or for all that need one.
    pub(crate) fn plan_election(
        &self,
        election: ElectionType,
        partition: Option<TopicPartition>,
    ) -> Vec<(TopicPartition, ElectionOutcome)> {
        let outcome = |name| Some((name, self.election_outcome(election, name)?));
        if let Some(name) = partition {
            return outcome(name).into_iter().collect();
        }
        let all = self.partitions_in(&self.controller.image);
        let all = all
            .map(PartitionIndex::name)
            .chain(self.offsets_partitions());
        all.filter_map(outcome)
            .filter(|(_, outcome)| *outcome != ElectionOutcome::NotNeeded)
            .collect()
    }

    /// `None` if the partition does not exist.
    fn election_outcome(
        &self,
        election: ElectionType,
        name: TopicPartition,
    ) -> Option<ElectionOutcome> {
        let image = &self.controller.image;
        let (leader, preferred, is_possible) = if let Some(index) = self.find(name) {
            (
                image.partition(index).leader,
                self.partitions[index.index()].assignment().next(),
                self.changed(image, index, Election::from(election).into())
                    .is_some(),
            )
        } else {
            let (replicas, leader) = self.offsets_partition(name)?;
            let is_active = self.controller.is_active(image, replicas[0]);
            (leader, Some(replicas[0]), is_active)
        };
        Some(match election {
            ElectionType::Preferred if leader == preferred => ElectionOutcome::NotNeeded,
            ElectionType::Unclean if leader.is_some() => ElectionOutcome::NotNeeded,
            _ if is_possible => ElectionOutcome::Elected,
            ElectionType::Preferred => ElectionOutcome::PreferredLeaderNotAvailable,
            ElectionType::Unclean => ElectionOutcome::EligibleLeadersNotAvailable,
        })
    }

    /// Runs an operator's election (`kafka-leader-election.sh`).
    pub(crate) fn run_election(
        &mut self,
        ctx: &mut Context<'_>,
        election: ElectionType,
        partition: Option<TopicPartition>,
    ) -> Result<(), Cow<'static, str>> {
        if !self.is_controlled(ctx) {
            return Err(NO_CONTROLLER.into());
        }
        let planned = self.plan_election(election, partition);
        let elected = planned
            .iter()
            .filter(|(_, outcome)| *outcome == ElectionOutcome::Elected);
        let elected: Vec<_> = elected.map(|&(name, _)| name).collect();
        if let (true, Some(error)) = (
            elected.is_empty(),
            planned.iter().find_map(|(_, outcome)| outcome.error()),
        ) {
            return Err(error.default_message().into());
        }
        self.elect_all(ctx, &elected, election.into());
        Ok(())
    }

    /// The partitions of all but the internal topics, in order of topics and numbers.
    pub(crate) fn indices(&self) -> impl Iterator<Item = PartitionIndex> + '_ {
        let image = &self.controller.image;
        let topics = image.topics.iter();
        topics.flat_map(|topic| topic.partitions.iter().copied())
    }
}
