//! Notes where a run could have gone differently with its fault at another instant: producers that
//! met a disruption without the guarantee for it, and brokers that fell silent between heartbeats.

use super::Judge;
use crate::compact::SortedMap;
use crate::insight::observation::names;
use crate::insight::observation::outcome::RecordOutcome;
use crate::kafka::settings::Acks;
use crate::sim::Simulation;
use crate::sim::command::{BrokerFault, Command, LinkFault};
use crate::sim::config::{ClientConfig, Config, Peer};
use crate::sim::fact::{Disconnect, Fact, Node, Stamped};
use crate::sim::ids::{BrokerIndex, ProducerIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};

/// The most phases of heartbeats that are tried.
const PHASES_MAX: usize = 5;

#[derive(Clone, Debug, Default)]
pub(super) struct Exposure {
    /// The first disruption that could have given a producer's records this outcome.
    first: SortedMap<(RecordOutcome, ProducerIndex), (SimTime, Disruption)>,
    /// When the last one was.
    last: SimTime,
    /// The topic that has last changed a leader. One election changes many at once.
    election: Option<(SimTime, TopicIndex)>,
    /// The connections that have broken since the last reading, and the brokers that fell silent.
    broken: Vec<(SimTime, ProducerIndex, BrokerIndex)>,
    silenced: Vec<(SimTime, BrokerIndex)>,
    phases: Vec<Shift>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Disruption {
    LeaderChange,
    BrokenConnection,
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
fn unpromised(client: &ClientConfig, disruption: Disruption) -> Vec<RecordOutcome> {
    let can_lose = match client.acks() {
        Some(Acks::None) => true,
        Some(Acks::All) | None => false,
        Some(Acks::Leader) => disruption == Disruption::LeaderChange,
    };
    // Without responses, a client never learns of a reason to send a batch again.
    let retries = client.retries() > 0 && client.acks() != Some(Acks::None);
    let can_repeat = retries && !client.is_idempotent();
    let can_overtake = can_repeat && client.max_in_flight() > 1;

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
        let Some(own) = own.filter(|it| it.script.is_empty()) else {
            return;
        };
        for outcome in unpromised(&own.client, what) {
            let _first = self
                .first
                .entry((outcome, producer))
                .or_insert_with(|| (at, what));
            self.last = self.last.max(at);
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

    /// When a producer last met a disruption without the guarantee for it.
    pub(crate) const fn last_exposure(&self) -> SimTime {
        self.exposure.last
    }

    /// The first producer that was exposed to an outcome which this expectation limits.
    fn exposed(
        &self,
        index: usize,
        simulation: &Simulation,
    ) -> Option<(RecordOutcome, ProducerIndex, SimTime, Disruption)> {
        let limited = self.limited_outcomes(index);
        let all = self.exposure.first.iter();
        let mut all = all.map(|(&(outcome, producer), &(at, what))| (outcome, producer, at, what));
        all.find(|&(outcome, producer, at, _)| {
            limited.contains(&outcome)
                && self.expectations[index].lasts_until(at)
                && self.is_about(index, Peer::Producer(producer), simulation)
        })
    }

    pub(crate) fn is_exposed(&self, index: usize, simulation: &Simulation) -> bool {
        self.exposed(index, simulation).is_some()
    }

    /// Why only chance can have spared an expectation that allows no such record.
    pub(crate) fn missing_guarantee(&self, index: usize, run: &Simulation) -> Option<String> {
        let exposed = self.exposed(index, run);
        let (outcome, producer, at, what) = exposed.filter(|_| self.allows_none(index))?;
        let disruption = match what {
            Disruption::LeaderChange => "a change of leader",
            Disruption::BrokenConnection => "a broken connection",
        };
        let (harm, setting) = match outcome {
            RecordOutcome::AcknowledgedLoss => ("lose", "acks=all"),
            RecordOutcome::Duplicate => ("duplicate", "enable.idempotence=true"),
            _ => ("reorder", "enable.idempotence=true"),
        };
        Some(format!(
            "{disruption}, as at {}, can {harm} records of `{}`, which lacks {setting}",
            super::wording::time(at),
            names::shown(names::service_of(run, producer)),
        ))
    }
}
