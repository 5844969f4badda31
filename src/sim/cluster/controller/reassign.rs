//! Partition reassignment (`kafka-reassign-partitions.sh`): replica moves and their throttles.
//!
//! Source: `ReplicationControlManager.alterPartitionReassignments`, `ReassignPartitionsCommand`.
//!
//! Simplification: leaders know of new replicas at once.

use std::borrow::Cow;

use crate::compact::{Sort, SortedMap, SortedSet};
use crate::kafka::config::topic::THROTTLED_REPLICAS;
use crate::kafka::message::REASSIGNMENT_EXISTS;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::controller::change::{Change, without};
use crate::sim::cluster::controller::quorum::NO_CONTROLLER;
use crate::sim::command::{EarlierMoves, Placement, Reassign, Throttles};
use crate::sim::config::Config;
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicPartition};
use crate::sim::log::partition::Assignment;
use crate::sim::runtime::context::Context;

/// The brokers that a partition is copied from, and those that it is copied to.
type Move = [Vec<BrokerIndex>; 2];

/// Why the tool fails after its own checks have passed.
pub(crate) struct ReassignFailure {
    pub(crate) message: String,
    /// Whether it has changed something by then.
    pub(crate) is_partial: bool,
}

impl Cluster {
    /// Applies as much of the command as the tool does before any failure.
    pub(crate) fn on_reassign(
        &mut self,
        ctx: &mut Context<'_>,
        command: &Reassign,
    ) -> Result<(), Cow<'static, str>> {
        if !self.is_controlled(ctx) {
            return Err(NO_CONTROLLER.into());
        }
        let failure = self.reassign_failure(ctx.config, command);
        match command {
            Reassign::Execute {
                plan,
                throttle_bytes_per_second,
                earlier,
            } => {
                if *earlier == EarlierMoves::Forbidden && self.moves().next().is_some() {
                    return Err(REASSIGNMENT_EXISTS.into());
                }
                if plan
                    .iter()
                    .any(|it| self.assignment_of(it.partition).is_none())
                {
                    return Err("the partition does not exist".into());
                }
                if let Some(rate) = *throttle_bytes_per_second {
                    self.throttle(ctx.config, plan, rate);
                }
                if failure.is_none() {
                    self.reassign(ctx, plan);
                }
            }
            Reassign::Verify { plan, throttles } => {
                if *throttles == Throttles::Lifted && self.moves().next().is_none() {
                    self.remove_throttles(ctx.config, plan);
                }
            }
            Reassign::Cancel { plan, throttles } => {
                let (allowed, refused) = self.cancellations(plan);
                self.cancel(ctx, &allowed);
                if *throttles == Throttles::Lifted && refused.is_empty() {
                    self.remove_throttles(ctx.config, plan);
                }
            }
        }
        failure.map_or(Ok(()), |it| Err(it.message.into()))
    }

    pub(crate) fn reassign_failure(
        &self,
        config: &Config,
        command: &Reassign,
    ) -> Option<ReassignFailure> {
        let (brokers, result) = match command {
            Reassign::Execute {
                plan,
                throttle_bytes_per_second: Some(_),
                ..
            } => (
                moving_brokers(&self.planned_moves(plan)),
                "nothing moves, but the other throttles are set. Leave out --throttle",
            ),
            Reassign::Verify { plan, throttles }
                if *throttles == Throttles::Lifted && self.moves().next().is_none() =>
            {
                let result = "the topics' throttles stay. Run it again when the broker is back";
                (self.brokers_to_clear(plan), result)
            }
            Reassign::Cancel { plan, throttles } => {
                let (allowed, refused) = self.cancellations(plan);
                if !refused.is_empty() {
                    return Some(ReassignFailure {
                        message: unclean_cancellation(config, &refused),
                        is_partial: !allowed.is_empty(),
                    });
                }
                let brokers =
                    (*throttles == Throttles::Lifted).then(|| self.brokers_to_clear(plan));
                (
                    brokers?,
                    "the moves are cancelled, but the topics' throttles stay",
                )
            }
            _ => return None,
        };
        let silent = |it: BrokerIndex| Some((it, self.check_answers(it).err()?));
        let (broker, exception) = brokers.into_iter().find_map(silent)?;
        let id = config.brokers[broker.index()].id;
        Some(ReassignFailure {
            message: format!(
                "Error: org.apache.kafka.common.errors.{exception} Call: incrementalAlterConfigs; \
                 # kdrill: broker {id} does not respond, so {result}"
            ),
            is_partial: true,
        })
    }

    /// The partitions with a reassignment in progress.
    pub(crate) fn moves(&self) -> impl Iterator<Item = PartitionIndex> + '_ {
        self.partitions_in(self.controller.image())
            .filter(|index| self.partitions[index.index()].reassignment.is_some())
    }

    fn assignment_of(&self, name: TopicPartition) -> Option<Assignment> {
        match self.find(name) {
            Some(index) => Some(self.partitions[index.index()].full_assignment()),
            None => Some(self.offsets_partition(name)?.0.to_vec().into()),
        }
    }

    fn reassign(&mut self, ctx: &mut Context<'_>, plan: &[Placement]) {
        let mut image = (*self.controller.image).clone();
        for placement in plan {
            let Some(index) = self.find(placement.partition) else {
                self.move_offsets_partition(placement.partition, &placement.replicas);
                continue;
            };
            let current = self.partitions[index.index()].full_assignment();
            let change = Change {
                assignment: Some(towards(current, &placement.replicas)),
                ..Change::default()
            };
            self.change_partition(&mut image, index, change);
        }
        self.publish(ctx, image);
    }

    /// The plan's moving partitions: those that can be cancelled, and those that would be left
    /// without an in-sync replica although their topic forbids unclean elections.
    fn cancellations(&self, plan: &[Placement]) -> (Vec<PartitionIndex>, Vec<PartitionIndex>) {
        let found = plan.iter().filter_map(|it| self.find(it.partition));
        let moving = found.filter(|it| self.partitions[it.index()].reassignment.is_some());
        moving.partition(|&index| {
            let partition = &self.partitions[index.index()];
            let isr = &self.controller.image.partition(index).isr;
            partition.settings.unclean_leader_election
                || !without(isr, partition.adding()).is_empty()
        })
    }

    /// Removes the added replicas. The others keep their order, not that from before the move.
    fn cancel(&mut self, ctx: &mut Context<'_>, partitions: &[PartitionIndex]) {
        let mut image = (*self.controller.image).clone();
        for &index in partitions {
            let current = self.partitions[index.index()].full_assignment();
            let replicas = without(&current.replicas, &current.adding);
            let mut isr = without(&image.partition(index).isr, &current.adding);
            if isr.is_empty() {
                isr.extend(replicas.first());
            }
            let change = Change {
                isr: Some(isr),
                assignment: Some(replicas.into()),
                ..self.automatic_election(index)
            };
            self.change_partition(&mut image, index, change);
        }
        self.publish(ctx, image);
    }

    /// The moves in progress, replaced or extended by those of the plan.
    fn planned_moves(&self, plan: &[Placement]) -> SortedMap<TopicPartition, Move> {
        let of = |name: TopicPartition, target: Option<&[BrokerIndex]>| {
            let current = self.assignment_of(name)?;
            let sources = without(&current.replicas, &current.adding);
            let destinations = without(target.unwrap_or(&current.adding), &sources);
            Some((name, [sources, destinations]))
        };
        let mut moves: SortedMap<_, _> =
            self.moves().filter_map(|it| of(it.name(), None)).collect();
        moves.extend(
            plan.iter()
                .filter_map(|it| of(it.partition, Some(&it.replicas))),
        );
        moves
    }

    /// `--throttle` lists the sources as leaders and the destinations as followers.
    fn throttle(&mut self, config: &Config, plan: &[Placement], rate: u64) {
        let moves = self.planned_moves(plan);
        let mut lists = SortedMap::<_, [SortedSet<String>; 2]>::new();
        for (name, roles) in &moves {
            for (list, brokers) in lists.entry(name.topic).or_default().iter_mut().zip(roles) {
                let ids = brokers.iter().map(|it| config.brokers[it.index()].id);
                list.extend(ids.map(|id| format!("{}:{id}", name.number)));
            }
        }
        for (topic, lists) in lists {
            let values = lists.map(|it| Some(Vec::from_iter(it).join(",")));
            let keys = THROTTLED_REPLICAS.map(str::to_owned);
            let changes: Vec<_> = keys.into_iter().zip(values).collect();
            self.store_topic_configs(config, topic, &changes);
        }
        self.set_throttle_rates(&moving_brokers(&moves), Some(rate));
    }

    /// The unfenced brokers and those of the plan, whose throttles the tool removes.
    pub(crate) fn brokers_to_clear(&self, plan: &[Placement]) -> Vec<BrokerIndex> {
        let all = (0..self.brokers.len() as u16).map(BrokerIndex);
        let is_planned = |broker| plan.iter().any(|it| it.replicas.contains(&broker));
        all.filter(|&it| self.is_unfenced(it) || is_planned(it))
            .collect()
    }

    /// The topics' lists are removed only if every broker has responded.
    fn remove_throttles(&mut self, config: &Config, plan: &[Placement]) {
        let brokers = self.brokers_to_clear(plan);
        self.set_throttle_rates(&brokers, None);
        if brokers.iter().all(|&it| self.check_answers(it).is_ok()) {
            let changes = THROTTLED_REPLICAS.map(|key| (key.to_owned(), None));
            for topic in plan
                .iter()
                .map(|it| it.partition.topic)
                .collect::<SortedSet<_>>()
            {
                self.store_topic_configs(config, topic, &changes);
            }
        }
    }
}

/// The assignment on the way to `target`. As in Kafka, a list that this move leaves empty keeps the
/// brokers of the move that it replaces.
fn towards(current: Assignment, target: &[BrokerIndex]) -> Assignment {
    let mut removing = without(&current.replicas, target);
    let mut adding = without(target, &current.replicas);
    removing.stable_sort();
    adding.stable_sort();
    let or = |new: Vec<_>, old| if new.is_empty() { old } else { new };
    Assignment {
        replicas: [target, &removing].concat(),
        adding: or(adding, current.adding),
        removing: or(removing, current.removing),
    }
}

fn moving_brokers(moves: &SortedMap<TopicPartition, Move>) -> Vec<BrokerIndex> {
    let all = moves.values().flatten().flatten().copied();
    Vec::from_iter(all.collect::<SortedSet<_>>())
}

fn unclean_cancellation(config: &Config, refused: &[PartitionIndex]) -> String {
    let reason = |index: &PartitionIndex| {
        let topic = config.topic_name(index.name().topic);
        let number = index.name().number;
        format!(
            "{topic}-{number}: Unable to revert partition assignment for {topic}:{number} because \
             it would require an unclean leader election."
        )
    };
    let reasons: Vec<_> = refused.iter().map(reason).collect();
    let plural = if refused.len() == 1 { "" } else { "s" };
    format!(
        "Error cancelling partition reassignment{plural} for: {}",
        reasons.join(" ")
    )
}
