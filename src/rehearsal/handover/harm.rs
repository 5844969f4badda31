//! The records that an operator's commands destroy, skip, repeat or discard.

use std::cell::LazyCell;
use std::cmp::Ordering;

use super::effects::Effect;
use super::safety;
use super::state::{State, topics_of};
use crate::insight::Insight;
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::rehearsal::log::Entry;
use crate::sim::Simulation;
use crate::sim::command::property::{Property, PropertyOwner, Value};
use crate::sim::command::tool::ResetTarget;
use crate::sim::command::{BrokerFault, Command, ElectionType, ResetTo};
use crate::sim::config::{Config, Peer};
use crate::sim::ids::{GroupIndex, ProducerIndex, TopicIndex};
use crate::sim::simulation::backlog::Backlog;
use crate::sim::time::SimSpan;
use crate::sim::view::PartitionView;
use crate::text::pattern::is_in;

/// The settings whose weaker values can lose an acknowledged record.
const REPLICATION: &str = "acks min.insync.replicas unclean.leader.election.enable";

pub(crate) const NEW_PARTITIONS_ADVICE: &str = "A group finds new partitions only after \
    `metadata.max.age.ms`, and then begins at their end. Restart the consumers, and let them \
    rebalance before the producers restart, or set `auto.offset.reset=earliest`.";

/// A way in which a command can cost records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Risk {
    Deleted(TopicIndex),
    /// Removed by a changed retention or cleanup policy.
    Expired(TopicIndex),
    /// Acknowledged, and in no log.
    Lost,
    Skipped(GroupIndex),
    /// Written to an added partition before the group found it and began at its end.
    SkippedAtStart(GroupIndex),
    /// Consumed again after a rewind.
    Repeated(GroupIndex),
    /// Unacknowledged, in the buffer of a producer that exits.
    Abandoned(ProducerIndex),
}

/// A risk of a command, and its counter when the command was given.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Exposure {
    pub(super) risk: Risk,
    pub(super) before: u64,
    /// The stored records that are beyond a new retention.
    pub(super) purged: u64,
}

/// Records that a command has cost.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Harm {
    /// The command's index in the log.
    pub(crate) entry: usize,
    pub(crate) risk: Risk,
    pub(crate) records: u64,
}

impl Risk {
    /// The risks of a command that has these effects.
    pub(super) fn of(
        command: &Command,
        effects: &[Effect],
        healthy: &State,
        config: &Config,
    ) -> Vec<Self> {
        let of_reset = |group, to| match to {
            Some(ResetTo::Current) => Vec::new(),
            Some(ResetTo::Earliest) => vec![Self::Repeated(group)],
            Some(ResetTo::Latest) => vec![Self::Skipped(group)],
            _ => vec![Self::Skipped(group), Self::Repeated(group)],
        };
        let mut risks = match *command {
            Command::ResetGroups(ref reset) => {
                let to = match reset.to {
                    ResetTarget::Position(to) => Some(to),
                    _ => None,
                };
                reset
                    .groups
                    .iter()
                    .flat_map(|&it| of_reset(it, to))
                    .collect()
            }
            Command::ResetOffsets(ref reset) => of_reset(reset.group, Some(reset.to)),
            Command::DeleteOffsets { group, .. } | Command::DeleteGroup(group) => {
                of_reset(group, None)
            }
            Command::AddPartitions { topic, .. } | Command::PlacePartitions { topic, .. } => {
                let reads = |&it: &GroupIndex| topics_of(Peer::Group(it), config).contains(&topic);
                let groups = config.group_indices().filter(reads);
                groups.map(Self::SkippedAtStart).collect()
            }
            Command::ElectLeaders {
                election: ElectionType::Unclean,
                ..
            }
            | Command::Broker(_, BrokerFault::Kill { .. })
                if effects.iter().all(|it| !it.before.is_fault()) =>
            {
                vec![Self::Lost]
            }
            _ => Vec::new(),
        };
        for Effect {
            property, after, ..
        } in effects.iter().filter(|it| !safety::improves(it))
        {
            let is_weaker = safety::compare(property, after, healthy) == Some(Ordering::Less);
            let deletes_more = |key: &str| {
                safety::is_cleanup(key)
                    && (is_weaker
                        || (key.ends_with("cleanup.policy") && after != healthy.get(property)))
            };
            match *property {
                Property::Process(Peer::Producer(it)) => risks.push(Self::Abandoned(it)),
                Property::Partitions(it) if *after == Value::Unset => risks.push(Self::Deleted(it)),
                Property::Setting(part, ref key) if deletes_more(key) => match part {
                    PropertyOwner::Topic(it) => risks.push(Self::Expired(it)),
                    _ => risks.extend(config.topic_indices().map(Self::Expired)),
                },
                Property::Setting(_, ref key) if !is_in(key, REPLICATION) => {}
                _ if is_weaker => risks.push(Self::Lost),
                _ => {}
            }
        }
        risks
    }

    /// The records of the topic if it is to be deleted, or else those harmed in this way so far.
    pub(super) fn counter(self, simulation: &Simulation, insight: &Insight) -> u64 {
        let was_compacted = |topic: TopicIndex| {
            let existing = simulation
                .config()
                .topics
                .get(topic.index())
                .and_then(|it| it.existing.as_ref());
            existing.is_some_and(|it| it.settings.cleanup_policy.compacts())
        };
        let sum = |topic, of: fn(&PartitionView) -> u64| {
            simulation.described_partitions(topic).iter().map(of).sum()
        };
        let of_group = |group, of: fn(&Backlog) -> u64| {
            simulation
                .backlogs(&simulation.group(group))
                .values()
                .map(of)
                .sum()
        };
        match self {
            Self::Deleted(topic) => sum(topic, |it| it.records_kept),
            // The usual compaction is no harm.
            Self::Expired(topic) if was_compacted(topic) => sum(topic, |it| it.log_start_offset),
            Self::Expired(topic) => sum(topic, |it| it.records_in.saturating_sub(it.records_kept)),
            Self::Lost => insight.ledger().total().acknowledged_lost,
            Self::Skipped(group) => of_group(group, |it| it.skipped),
            Self::SkippedAtStart(group) => {
                let partitions = simulation.group(group).partitions.into_iter();
                partitions
                    .map(|it| simulation.skipped(group, it.partition).at_start)
                    .sum()
            }
            Self::Repeated(group) => of_group(group, |it| it.repeated),
            Self::Abandoned(producer) => insight.ledger().of(producer).abandoned_absent,
        }
    }

    /// The stored records that are older or more than a retention that `effect` sets. A real broker
    /// would delete them, but the log of a short run has no closed segment.
    pub(super) fn purged(self, effect: &Effect, simulation: &Simulation) -> Option<u64> {
        let (Self::Expired(topic), Property::Setting(part, key), Value::Text(limit)) =
            (self, &effect.property, &effect.after)
        else {
            return None;
        };
        let key = key.trim_start_matches("log.");
        let limit: u64 = limit.parse().ok()?;
        let applies = *part == PropertyOwner::Topic(topic)
            || !simulation.topic_configs(topic).contains_key(key);
        let beyond = |view: &PartitionView| match key {
            "retention.ms" if limit < simulation.now().as_nanos() / 1_000_000 => {
                let kept = simulation
                    .offset_at(view.index, simulation.now() - SimSpan::from_millis(limit));
                let first_kept = kept.map_or(view.high_watermark, |(offset, _)| offset);
                first_kept
                    .saturating_sub(view.log_start_offset)
                    .min(view.records_kept)
            }
            "retention.bytes" => {
                let record_bytes = (view.bytes_in / view.records_in.max(1)).max(1);
                view.records_kept.saturating_sub(limit / record_bytes)
            }
            _ => 0,
        };
        (applies && simulation.topic_settings(topic)?.cleanup_policy.deletes()).then(|| {
            simulation
                .described_partitions(topic)
                .iter()
                .map(beyond)
                .sum()
        })
    }

    /// Whether an incident that takes this risk also allows `other`, which does no more harm.
    pub(super) fn allows(self, other: Self, config: &Config) -> bool {
        match (self, other) {
            (Self::Deleted(topic) | Self::Expired(topic), Self::Skipped(group)) => {
                topics_of(Peer::Group(group), config).contains(&topic)
            }
            (Self::Deleted(topic), Self::Expired(other)) => topic == other,
            _ => self == other,
        }
    }

    /// Whether acknowledged records are destroyed or skipped.
    pub(super) const fn is_loss(self) -> bool {
        !matches!(self, Self::Abandoned(_) | Self::Repeated(_))
    }

    /// The producers that can lose records in this way, and the groups that can skip them.
    pub(super) fn losers(self, config: &Config) -> Vec<Peer> {
        let producers = config.producer_indices().map(Peer::Producer);
        let clients = producers.chain(config.group_indices().map(Peer::Group));
        match self {
            Self::Deleted(topic) | Self::Expired(topic) => clients
                .filter(|&it| topics_of(it, config).contains(&topic))
                .collect(),
            Self::Lost => clients.collect(),
            Self::Skipped(group) | Self::SkippedAtStart(group) => vec![Peer::Group(group)],
            Self::Repeated(_) | Self::Abandoned(_) => Vec::new(),
        }
    }

    /// Whether acknowledged records are gone for good.
    pub(crate) const fn is_final(self) -> bool {
        matches!(self, Self::Deleted(_) | Self::Expired(_) | Self::Lost)
    }
}

impl Harm {
    /// The harm so far, by the last command before which each counter was lower than now.
    pub(super) fn of(
        entries: &[Entry],
        simulation: &Simulation,
        insight: &Insight,
        is_counted: impl Fn(&Entry, Risk) -> bool,
    ) -> Vec<Self> {
        let mut harms = Vec::new();
        let mut later: Vec<Exposure> = Vec::new();
        for (index, entry) in entries.iter().enumerate().rev() {
            for &exposure in &entry.impact.exposures {
                let Exposure {
                    risk,
                    before,
                    purged,
                } = exposure;
                let now = LazyCell::new(|| risk.counter(simulation, insight));
                let after = || {
                    later
                        .iter()
                        .rfind(|it| it.risk == risk)
                        .map_or_else(|| *now, |it| it.before)
                };
                let records = match risk {
                    _ if !is_counted(entry, risk) => 0,
                    Risk::Deleted(_) => before,
                    // Another reset can take it back.
                    Risk::Skipped(_) | Risk::SkippedAtStart(_) | Risk::Repeated(_) => {
                        after().min(*now).saturating_sub(before)
                    }
                    _ => after().saturating_sub(before).max(purged),
                };
                harms.extend((records > 0).then_some(Self {
                    entry: index,
                    risk,
                    records,
                }));
                later.push(exposure);
            }
        }
        harms.reverse();
        harms
    }

    /// The acknowledged records that it deleted, which the ledger does not count as lost.
    pub(crate) const fn deleted(&self) -> u64 {
        match self.risk {
            Risk::Deleted(_) | Risk::Expired(_) => self.records,
            _ => 0,
        }
    }

    /// Sentences on how to avoid it, where its command does not make that obvious.
    pub(super) fn advice(&self, entry: &Entry, simulation: &Simulation) -> Option<&'static str> {
        let now = simulation.epoch_ms(entry.at);
        let is_future = |command: &Command| match command {
            Command::ResetGroups(it) => matches!(it.to, ResetTarget::Datetime(ms) if now < ms),
            _ => false,
        };
        let mut commands = entry.operation.iter().flat_map(|it| &it.commands);
        match self.risk {
            Risk::SkippedAtStart(_) => Some(NEW_PARTITIONS_ADVICE),
            Risk::Skipped(_) if commands.any(is_future) => Some(
                "Its date is in the simulation's future, so the group went to the end. \
                 To test a past date, give the scenario a later `start`.",
            ),
            _ => None,
        }
    }

    pub(crate) fn text(&self, config: &Config) -> String {
        let records = count(self.records, "record");
        match self.risk {
            Risk::Deleted(it) => format!(
                "topic {} was deleted with {records}",
                names::topic(config, it)
            ),
            Risk::Expired(it) => format!(
                "log cleanup deletes {records} of topic {}",
                names::topic(config, it)
            ),
            Risk::Lost => format!(
                "the cluster lost {}",
                count(self.records, "acknowledged record")
            ),
            Risk::Skipped(it) => format!("group {} skipped {records}", names::group(config, it)),
            Risk::SkippedAtStart(it) => format!(
                "group {} skipped {records} of the new partitions",
                names::group(config, it)
            ),
            Risk::Repeated(it) => {
                format!("group {} reads {records} again", names::group(config, it))
            }
            Risk::Abandoned(it) => format!(
                "producer {} exited with {records} in its buffer",
                names::producer(config, it)
            ),
        }
    }
}
