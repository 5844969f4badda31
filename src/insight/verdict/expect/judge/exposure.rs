//! Notes where a run could have gone differently with its fault at another instant: producers that
//! met a disruption without the guarantee for it, and brokers that fell silent between heartbeats.
//! Checks, runbooks and real clients share this rule.

use super::Judge;
use crate::compact::{SortedMap, push_new};
use crate::insight::observation::names;
use crate::insight::observation::outcome::RecordOutcome;
use crate::kafka::settings::Acks;
use crate::sim::Simulation;
use crate::sim::command::{BrokerFault, Command, LinkFault, ProducerFault};
use crate::sim::config::{Config, Peer, TransactionEnd};
use crate::sim::fact::{Disconnect, Fact, Node, Stamped};
use crate::sim::ids::{BrokerIndex, ProducerIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};

/// The most phases of heartbeats that are tried.
const PHASES_MAX: usize = 5;

#[derive(Clone, Debug, Default)]
pub(super) struct Exposure {
    /// The disruptions that could have given a producer's records this outcome.
    chances: SortedMap<(RecordOutcome, ProducerIndex), Chance>,
    /// Since the last reading: the topics that have changed a leader, the connections that have
    /// broken, and the brokers that were killed or fell silent.
    elections: Vec<(SimTime, TopicIndex)>,
    broken: Vec<(SimTime, ProducerIndex, BrokerIndex)>,
    killed: Vec<(SimTime, BrokerIndex)>,
    silenced: Vec<(SimTime, BrokerIndex)>,
    phases: Vec<Shift>,
    paused: SortedMap<ProducerIndex, SimTime>,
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
    /// It was paused for this long.
    Pause(SimSpan),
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
        // A real application may keep its records elsewhere too.
        if config.external == Some(producer) {
            return Vec::new();
        }
        // Only a transaction commits a source's offsets together with their records.
        let has_source = config.has_source(producer);
        return match client.transactional_id() {
            None if has_source => vec![RecordOutcome::Abandoned, RecordOutcome::Repeat],
            _ if has_source => vec![RecordOutcome::Abandoned],
            _ => vec![RecordOutcome::Abandoned, RecordOutcome::Unwritten],
        };
    }

    if let Disruption::Pause(span) = disruption {
        // The pause can begin just before a commit.
        let loads = config.producers[producer.index()].loads.iter();
        let open = loads.filter_map(|it| match it.transaction?.ends {
            TransactionEnd::Every(interval) => Some(interval),
            TransactionEnd::Records(_) => Some(SimSpan::ZERO),
        });
        let longest = open.max().zip(client.transaction_timeout_ms());
        let can_expire = longest.is_some_and(|(open, ms)| SimSpan::from_millis(ms) < open + span);
        return Vec::from_iter(can_expire.then_some(RecordOutcome::Aborted));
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
        (RecordOutcome::Failed, client.retries() == 0),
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

/// The brokers whose responses a command can keep from the real clients. Their timeouts and
/// reconnections are not facts of the run.
fn cut_off(command: &Command, real: ProducerIndex, config: &Config) -> Vec<BrokerIndex> {
    let is_client = |it| it == Peer::Any || it == Peer::Producer(real);
    let is_cut_off = |&broker: &BrokerIndex| {
        let is_broker = |it| it == Peer::Any || it == Peer::Broker(broker);
        match *command {
            Command::Link(a, b, LinkFault::Cut | LinkFault::Refuse | LinkFault::Reset) => {
                is_client(a) && is_broker(b) || is_client(b) && is_broker(a)
            }
            Command::Broker(
                it,
                BrokerFault::Kill { .. } | BrokerFault::Stop | BrokerFault::Pause,
            )
            | Command::SwallowResponses { broker: it, .. } => it == broker,
            _ => false,
        }
    };
    config.broker_indices().filter(is_cut_off).collect()
}

/// The topics that a producer writes to.
fn topics(producer: ProducerIndex, simulation: &Simulation) -> Vec<TopicIndex> {
    let config = simulation.config();
    if config.external == Some(producer) {
        let all = config.topic_indices();
        return all.filter(|&it| simulation.has_real_records(it)).collect();
    }
    let loads = config.producers[producer.index()].loads.iter();
    loads.map(|it| it.topic).collect()
}

impl Exposure {
    pub(super) fn observe(&mut self, &Stamped { at, ref fact, .. }: &Stamped, config: &Config) {
        match *fact {
            Fact::CommandApplied(ref command) => {
                use ProducerFault::{Crash, Pause, Restart, Resume};
                match **command {
                    Command::Producer(producer, Crash | Restart) => {
                        self.note(at, Disruption::Exit, producer, config);
                    }
                    Command::Producer(producer, Pause) => {
                        self.paused.insert(producer, at);
                    }
                    Command::Producer(producer, Resume) => {
                        let since = self.paused.remove(&producer).unwrap_or(at);
                        self.note(since, Disruption::Pause(at.since(since)), producer, config);
                    }
                    Command::Broker(it, BrokerFault::Kill { .. }) => self.killed.push((at, it)),
                    _ => {}
                }
                self.silenced
                    .extend(silenced_by(command).map(|it| (at, it)));
                if let Some(real) = config.external {
                    let brokers = cut_off(command, real, config).into_iter();
                    self.broken.extend(brokers.map(|it| (at, real, it)));
                }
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
            } => push_new(&mut self.elections, (at, partition.name().topic)),
            _ => {}
        }
    }

    fn note_election(&mut self, at: SimTime, topic: TopicIndex, simulation: &Simulation) {
        let config = simulation.config();
        // The only replica of a partition has no successor that could lack its records.
        let existing = config.topics.get(topic.index()).map(|it| &it.existing);
        let mut existing = existing.into_iter().flatten();
        if !existing.all(|it| it.replicas.iter().any(|it| it.len() > 1)) {
            return;
        }
        for producer in config.focus.producers(config) {
            if topics(producer, simulation).contains(&topic) {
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
            // A source is read again only after its group has rebalanced, and a transaction is
            // aborted only at its coordinator's next check.
            let is_late = matches!(outcome, RecordOutcome::Repeat | RecordOutcome::Aborted);
            chance.last = chance.last.max(if is_late { SimTime::NEVER } else { at });
        }
    }

    /// A silent broker keeps its partitions and its last heartbeat until its session ends.
    pub(super) fn read(&mut self, simulation: &Simulation) {
        let config = simulation.config();
        for (at, producer, broker) in std::mem::take(&mut self.broken) {
            let leads = |it| simulation.leads_in(broker, it);
            if !config.producers[producer.index()].client.is_idempotent()
                && topics(producer, simulation).into_iter().any(leads)
            {
                self.note(at, Disruption::BrokenConnection, producer, config);
            }
        }
        // The run may end before the election that a kill makes certain.
        for (at, broker) in std::mem::take(&mut self.killed) {
            let led = config.topic_indices();
            let led = led.filter(|&it| simulation.leads_in(broker, it));
            self.elections.extend(led.map(|it| (at, it)));
        }
        for (at, topic) in std::mem::take(&mut self.elections) {
            self.note_election(at, topic, simulation);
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
        let (&key, chance) = first.filter(|_| self.allows_none(index))?;
        Some(chance.describe(key, run))
    }

    /// Why only chance can have kept acknowledged records from being lost at `since` or later.
    pub(crate) fn chance_of_loss(&self, since: SimTime, run: &Simulation) -> Option<String> {
        let mut all = self.exposure.chances.iter();
        let (&key, chance) = all.find(|((outcome, _), chance)| {
            *outcome == RecordOutcome::AcknowledgedLoss && since <= chance.last
        })?;
        Some(chance.describe(key, run))
    }
}

impl Chance {
    fn describe(
        &self,
        (outcome, producer): (RecordOutcome, ProducerIndex),
        run: &Simulation,
    ) -> String {
        let disruption = match self.disruption {
            Disruption::LeaderChange => "a change of leader",
            Disruption::BrokenConnection => "a broken connection",
            Disruption::Exit => "the death of its process",
            Disruption::Pause(_) => "a pause",
        };
        let (harm, lack) = match outcome {
            RecordOutcome::AcknowledgedLoss => ("lose", "lacks acks=all"),
            RecordOutcome::Failed => ("fail", "has retries=0"),
            RecordOutcome::Aborted => ("abort", "then exceeds transaction.timeout.ms"),
            RecordOutcome::Duplicate => ("duplicate", "lacks enable.idempotence=true"),
            RecordOutcome::Repeat => ("repeat", "reads its source without transactions"),
            RecordOutcome::Abandoned | RecordOutcome::Unwritten => {
                ("abandon", "keeps them only in memory")
            }
            _ => ("reorder", "lacks enable.idempotence=true"),
        };
        format!(
            "{disruption}, as at {}, can {harm} records of `{}`, which {lack}",
            super::wording::time(self.first),
            names::shown(names::service_of(run, producer)),
        )
    }
}
