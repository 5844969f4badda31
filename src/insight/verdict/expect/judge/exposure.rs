//! Notes where a run could have gone differently with its fault at another instant: producers that
//! met a disruption without the guarantee for it, and brokers that fell silent between heartbeats.

use super::Judge;
use crate::compact::SortedMap;
use crate::insight::observation::names;
use crate::insight::observation::outcome::RecordOutcome;
use crate::kafka::settings::Acks;
use crate::sim::Simulation;
use crate::sim::command::{BrokerFault, Command, LinkFault, ProducerFault};
use crate::sim::config::{Config, Peer};
use crate::sim::fact::{Disconnect, Fact, Node, Stamped};
use crate::sim::ids::{BrokerIndex, ProducerIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};

/// The most phases of heartbeats that are tried.
const PHASES_MAX: usize = 5;

#[derive(Clone, Debug, Default)]
pub(super) struct Exposure {
    /// The disruptions that could have given a producer's records this outcome.
    chances: SortedMap<(RecordOutcome, ProducerIndex), Chance>,
    /// The topic that has last changed a leader. One election changes many at once.
    election: Option<(SimTime, TopicIndex)>,
    /// The connections that have broken since the last reading, and the brokers that fell silent.
    broken: Vec<(SimTime, ProducerIndex, BrokerIndex)>,
    silenced: Vec<(SimTime, BrokerIndex)>,
    phases: Vec<Shift>,
}

#[derive(Clone, Copy, Debug)]
struct Chance {
    first: SimTime,
    /// The first of them.
    disruption: Disruption,
    last: SimTime,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Disruption {
    LeaderChange,
    BrokenConnection,
    /// The producer's process died.
    Exit,
}

/// Moves all commands from one time on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Shift {
    pub(crate) from: SimTime,
    pub(crate) by: SimSpan,
}

impl Shift {
    /// The new time of a command or a window in a run that ends at `end`.
    pub(crate) fn apply(self, at: SimTime, end: SimTime) -> SimTime {
        if (self.from..end).contains(&at) {
            (at + self.by).min(end)
        } else {
            at
        }
    }
}

/// The outcomes that a client's settings do not rule out.
fn unpromised(
    producer: ProducerIndex,
    disruption: Disruption,
    config: &Config,
) -> Vec<RecordOutcome> {
    let client = &config.producers[producer.index()].client;
    if disruption == Disruption::Exit {
        // Only a transaction commits a source's offsets together with their records.
        let has_source = config.sources.iter().any(|it| it.producer == producer);
        return match client.transactional_id() {
            None if has_source => vec![RecordOutcome::Abandoned, RecordOutcome::Repeat],
            _ if has_source => vec![RecordOutcome::Abandoned],
            _ => vec![RecordOutcome::Abandoned, RecordOutcome::Unwritten],
        };
    }

    let can_lose = match client.acks() {
        Some(Acks::None) => true,
        Some(Acks::All) | None => false,
        Some(Acks::Leader) => disruption == Disruption::LeaderChange,
    };
    // Without responses, a client never learns of a reason to send a batch again.
    let retries = client.retries() > 0 && client.acks() != Some(Acks::None);
    let can_repeat = retries && !client.is_idempotent();
    let can_overtake = can_repeat && !client.mutes_partitions();

    let all = [
        (RecordOutcome::AcknowledgedLoss, can_lose),
        (RecordOutcome::Duplicate, can_repeat),
        (RecordOutcome::Reorder, can_overtake),
        (RecordOutcome::OutOfOrderRead, can_overtake),
    ];
    all.into_iter().filter(|it| it.1).map(|it| it.0).collect()
}

/// The broker whose heartbeats a command may end without notice.
fn silenced_by(command: &Command) -> Option<BrokerIndex> {
    use BrokerFault::{DiskFull, Kill, Pause};
    match *command {
        Command::Broker(broker, Kill { .. } | Pause | DiskFull) => Some(broker),
        Command::KillCoordinator(ref kill) => kill.found,
        Command::Link(a, b, LinkFault::Cut | LinkFault::Refuse) => match (a, b) {
            (Peer::Broker(broker), Peer::Controller | Peer::Any)
            | (Peer::Controller | Peer::Any, Peer::Broker(broker)) => Some(broker),
            _ => None,
        },
        _ => None,
    }
}

impl Exposure {
    pub(super) fn observe(&mut self, &Stamped { at, ref fact, .. }: &Stamped, config: &Config) {
        match *fact {
            Fact::CommandApplied(ref command) => {
                use ProducerFault::{Crash, Restart};
                if let Command::Producer(producer, Crash | Restart) = **command {
                    self.note(at, Disruption::Exit, producer, config);
                }
                self.silenced
                    .extend(silenced_by(command).map(|it| (at, it)));
            }
            Fact::Disconnected {
                producer,
                node: Node::Broker(broker),
                why: Disconnect::Reset | Disconnect::RequestTimeout,
            } => self.broken.push((at, producer, broker)),
            Fact::LeaderChanged {
                partition,
                leader: Some(_),
                epoch: 1..,
                ..
            } => self.note_election(at, partition.name().topic, config),
            _ => {}
        }
    }

    fn note_election(&mut self, at: SimTime, topic: TopicIndex, config: &Config) {
        // The only replica of a partition has no successor that could lack its records.
        let existing = config.topics.get(topic.index()).map(|it| &it.existing);
        let mut existing = existing.into_iter().flatten();
        let is_replicated = existing.all(|it| it.replicas.iter().any(|it| it.len() > 1));
        if self.election.replace((at, topic)) == Some((at, topic)) || !is_replicated {
            return;
        }
        for producer in config.focus.producers(config) {
            let mut loads = config.producers[producer.index()].loads.iter();
            if loads.any(|it| it.topic == topic) {
                self.note(at, Disruption::LeaderChange, producer, config);
            }
        }
    }

    fn note(&mut self, at: SimTime, what: Disruption, producer: ProducerIndex, config: &Config) {
        // A script gives each call its time, so its result is no matter of chance.
        let own = config.producers.get(producer.index());
        if own.is_none_or(|it| !it.script.is_empty()) {
            return;
        }
        for outcome in unpromised(producer, what, config) {
            let chance = self.chances.entry((outcome, producer)).or_insert(Chance {
                first: at,
                disruption: what,
                last: at,
            });
            // A source is read again only after its group has rebalanced.
            let is_late = outcome == RecordOutcome::Repeat;
            chance.last = chance.last.max(if is_late { SimTime::NEVER } else { at });
        }
    }

    /// A silent broker keeps its partitions and its last heartbeat until its session ends.
    pub(super) fn read(&mut self, simulation: &Simulation) {
        let config = simulation.config();
        for (at, producer, broker) in std::mem::take(&mut self.broken) {
            let own = &config.producers[producer.index()];
            let mut topics = own.loads.iter().map(|it| it.topic);
            if !own.client.is_idempotent() && topics.any(|it| simulation.leads_in(broker, it)) {
                self.note(at, Disruption::BrokenConnection, producer, config);
            }
        }
        for (from, broker) in std::mem::take(&mut self.silenced) {
            let by = simulation.until_heartbeat(broker, from);
            // A shift also moves the later faults.
            let is_new = by > SimSpan::ZERO && self.phases.iter().all(|it| it.by != by);
            if is_new && self.phases.len() < PHASES_MAX {
                self.phases.push(Shift { from, by });
            }
        }
    }
}

impl Judge {
    /// The shifts that put a broker's crash or pause just after a heartbeat, where the controller
    /// takes longest to notice it.
    pub(crate) fn worst_phases(&self) -> &[Shift] {
        &self.exposure.phases
    }

    /// The chances of the outcomes that this expectation limits.
    fn chances(
        &self,
        index: usize,
        simulation: &Simulation,
    ) -> impl Iterator<Item = (&(RecordOutcome, ProducerIndex), &Chance)> {
        let limited = self.limited_outcomes(index);
        let all = self.exposure.chances.iter();
        all.filter(move |&(&(outcome, producer), chance)| {
            limited.contains(&outcome)
                && self.expectations[index].lasts_until(chance.first)
                && self.is_about(index, Peer::Producer(producer), simulation)
        })
    }

    /// When a disruption could last have given a record an outcome that this expectation limits.
    pub(crate) fn exposed_until(&self, index: usize, simulation: &Simulation) -> Option<SimTime> {
        self.chances(index, simulation).map(|(_, it)| it.last).max()
    }

    /// Why only chance can have spared an expectation that allows no such record.
    pub(crate) fn missing_guarantee(&self, index: usize, run: &Simulation) -> Option<String> {
        let first = self.chances(index, run).next();
        let (&(outcome, producer), chance) = first.filter(|_| self.allows_none(index))?;
        let disruption = match chance.disruption {
            Disruption::LeaderChange => "a change of leader",
            Disruption::BrokenConnection => "a broken connection",
            Disruption::Exit => "the death of its process",
        };
        let (harm, lack) = match outcome {
            RecordOutcome::AcknowledgedLoss => ("lose", "lacks acks=all"),
            RecordOutcome::Duplicate => ("duplicate", "lacks enable.idempotence=true"),
            RecordOutcome::Repeat => ("repeat", "reads its source without transactions"),
            RecordOutcome::Abandoned | RecordOutcome::Unwritten => {
                ("abandon", "keeps them only in memory")
            }
            _ => ("reorder", "lacks enable.idempotence=true"),
        };
        Some(format!(
            "{disruption}, as at {}, can {harm} records of `{}`, which {lack}",
            super::wording::time(chance.first),
            names::shown(names::service_of(run, producer)),
        ))
    }
}
