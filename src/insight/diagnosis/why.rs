//! Root-cause analysis for the `why` command: builds causal chains from a symptom, such as a
//! blocked producer, back to the fault, setting or excessive load behind it.
//!
//! Each link is one `Effect`, and explaining it yields the next. Chains are built from the
//! current views, facts and configuration, so they explain the present state.
//!
//! Invariants: a query changes nothing; a chain never names an effect twice, so it ends.

mod aborts;
mod actions;
mod cluster;
mod conditions;
mod consumers;
mod delays;
mod delivery;
mod demand;
mod diagnosis;
mod error_family;
mod evidence;
mod explanation;
mod groups;
mod harm;
mod harm_causes;
mod history;
mod loss;
mod mechanism;
pub(crate) mod notes;
mod partitioning;
mod peak_lag;
mod producer;
mod request_limit;
pub(crate) mod row;
mod shared_id;
mod symptoms;
mod threats;
mod throughput;
mod warnings;

use std::sync::Arc;

use crate::insight::Insight;
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::measurement::impact::Impact;
use crate::insight::measurement::obstacle::Obstacle;
use crate::insight::observation::names::{self, transactional_id};
use crate::sim::Simulation;
use crate::sim::config::{Config, Peer};
use crate::sim::fact::Fact;
use crate::sim::fact::symptom::SymptomKind;
use crate::sim::ids::{BrokerIndex, GroupIndex, PartitionIndex, ProducerIndex};
use crate::sim::time::SimTime;

pub(crate) use demand::{Demand, ValueSizes};
pub(crate) use diagnosis::{Diagnoses, Diagnosis};
pub(crate) use explanation::Explanation;
pub(crate) use harm::Harm;
use history::Applied;
pub(in crate::insight) use history::History;
pub(crate) use mechanism::Mechanism;
pub(crate) use request_limit::RequestLimit;
pub(crate) use threats::threat_cause;
pub(crate) use throughput::own_waiting;

/// The maximum number of effects in a chain.
pub(crate) const LINKS_MAX: usize = 12;
/// The maximum number of chains in a result.
pub const CHAINS_MAX: usize = 6;

/// The subject of a `why` query.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Question {
    /// The cause of this producer's delay.
    Producer(ProducerIndex),
    /// Why records wait, or partitions are at risk.
    Partitions,
    /// Why transactions or their consumers make no progress.
    Transactions,
    /// The causes of problems in the cluster.
    Cluster,
    /// The causes of the active warnings.
    Warnings,
    /// The cause of the latest event that has one.
    Events,
}

impl Question {
    pub(crate) const fn producer(self) -> Option<ProducerIndex> {
        match self {
            Self::Producer(producer) => Some(producer),
            _ => None,
        }
    }
}

/// One link of a causal chain: a state or an event.
#[derive(Clone, Debug, Eq)]
pub struct Link {
    /// The start of the state or the time of the event, if known.
    pub at: Option<SimTime>,
    /// The description, without a full stop.
    pub text: String,
    /// What a timeline says instead: it counts its subjects, and has no figure that soon changes.
    brief: Option<String>,
    /// When the state was observed.
    seen: Option<SimTime>,
}

/// The distinct times in these chains, in order of appearance. The user can jump to them by number.
pub(crate) fn moments(chains: &[Chain]) -> Vec<SimTime> {
    let mut moments: Vec<SimTime> = Vec::new();
    for at in chains.iter().flatten().filter_map(|link| link.at) {
        if !moments.contains(&at) {
            moments.push(at);
        }
    }
    moments
}

/// A causal chain, from the symptom to the root cause. Never empty.
pub type Chain = Vec<Link>;

/// A state or event that has a cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Effect {
    /// Threads of a producer wait.
    Waits(ProducerIndex),
    /// A producer's new client waits for the old one to close.
    Restarting(ProducerIndex),
    /// A producer's buffer pool or queue is full.
    Full(ProducerIndex),
    /// A producer's records stay unacknowledged.
    Unfinished(ProducerIndex),
    /// A producer's requests to a broker get no response, or cannot be sent.
    NoResponse(ProducerIndex, BrokerIndex, Obstacle),
    /// A producer exceeds its quota.
    Throttled(ProducerIndex),
    /// A client lacks the metadata of its topics.
    NoMetadata(ProducerIndex),
    /// A client's calls wait for the coordinator of its transactions.
    Coordinator(ProducerIndex),
    /// A producer's send rate exceeds its throughput.
    Load(ProducerIndex),
    /// All in-flight slots of a healthy connection are taken.
    RoundTrips(ProducerIndex, BrokerIndex),
    /// A producer offers more than the bandwidth of its link to a broker.
    LinkSaturated(ProducerIndex, BrokerIndex),
    /// A partition has no leader.
    Leaderless(PartitionIndex),
    /// A broker has lost the leadership of a partition.
    Deposed(PartitionIndex, BrokerIndex),
    /// A partition has lost the end of its log.
    Truncated(PartitionIndex),
    /// A partition gets far more records than the others of its topic.
    Skewed(PartitionIndex),
    /// Keys or partitioners prefer a partition.
    Favored(PartitionIndex),
    /// A replica is not in the ISR.
    OutOfSync(PartitionIndex, BrokerIndex),
    /// A partition's ISR is smaller than `min.insync.replicas`.
    TooFewInSync(PartitionIndex),
    /// A request still waits although `min.insync.replicas` has been lowered.
    Stalled(PartitionIndex),
    /// A leader waits for a follower before it responds to an `acks=all` request.
    FollowerBehind(PartitionIndex, Option<BrokerIndex>),
    /// A broker is not running normally.
    Unavailable(BrokerIndex),
    /// A broker halted by itself, or had to recover its logs.
    Halted(BrokerIndex, SymptomKind),
    /// A broker's disk has a write backlog.
    DiskBehind(BrokerIndex),
    /// A broker's handlers take long for each request.
    SlowRequests(BrokerIndex),
    /// A network link is down or degraded.
    LinkBroken(Peer, Peer),
    /// A consumer group lags.
    GroupBehind(GroupIndex),
    /// A group processes less than is produced.
    SlowConsumers(GroupIndex),
    /// A group rebalances repeatedly.
    Rebalances(GroupIndex),
    /// Restarts of a group's members cause rebalances.
    Restarts(GroupIndex),
    /// A group's source loads sent records twice.
    SourceDuplicates(GroupIndex),
    /// A group's source loads returned to the committed offsets.
    SourceRewound(GroupIndex),
    /// An open transaction blocks the `read_committed` consumers of a partition.
    OpenTransaction(PartitionIndex),
    /// No coordinator tracks a partition's open transaction.
    Hanging(PartitionIndex),
    /// A partition lacks a transaction's marker.
    MarkerSkipped(PartitionIndex),
    /// Another producer has the same transactional id.
    SharedId(ProducerIndex),
    /// An application process is stopped, or gone.
    ProcessStopped(ProducerIndex),
    /// A problem with a socket, host, address, login, thread, disk or heap.
    Condition(WarningKind, Subject),
    /// An active warning.
    Warned(WarningKind, Subject),
}

/// The cause of an effect.
enum Cause {
    /// Another effect, which has a cause in turn.
    Effect(Effect),
    /// The command at which the chain ends.
    Command(Applied),
    /// A setting or circumstance at which the chain ends.
    Root(Link),
    /// One more link, and the command behind it. That command is not a fault in force.
    Via(Mechanism, Link, Box<Self>),
    /// No further cause is known.
    Unknown,
}

impl Cause {
    /// A root that has remedies.
    fn setting(mechanism: Mechanism, text: String) -> Self {
        Self::Via(mechanism, Link::now(text), Box::new(Self::Unknown))
    }

    /// A root that adds nothing to a summary.
    fn remark(link: Link) -> Self {
        Self::Via(Mechanism::Detail, link, Box::new(Self::Unknown))
    }

    fn or_else(self, other: impl FnOnce() -> Self) -> Self {
        match self {
            Self::Unknown => other(),
            cause => cause,
        }
    }
}

/// The context of an analysis: the engine's state and the run's history.
#[derive(Clone, Copy)]
struct Context<'a> {
    simulation: &'a Simulation,
    insight: &'a Insight,
}

/// The chains that answer a question; none where nothing is wrong.
pub fn why(question: Question, simulation: &Simulation, insight: &Insight) -> Vec<Chain> {
    let context = Context {
        simulation,
        insight,
    };
    context.chains(context.initial_effects(question))
}

/// [`why`], followed by the diagnoses of the harm so far. If both are empty, explains the warnings,
/// or else the partitions.
pub(crate) fn with_diagnoses(
    question: Question,
    simulation: &Simulation,
    insight: &Insight,
) -> Vec<Chain> {
    let config = simulation.config();
    let mut chains = why(question, simulation, insight);
    add_diagnoses(
        &mut chains,
        simulation,
        insight,
        |producer| match question {
            Question::Producer(selected) => selected == producer,
            Question::Transactions => transactional_id(config, producer).is_some(),
            Question::Partitions | Question::Warnings | Question::Events => true,
            Question::Cluster => false,
        },
    );
    if chains.is_empty() && question != Question::Warnings {
        return with_diagnoses(Question::Warnings, simulation, insight);
    }
    if chains.is_empty() {
        // A producer can be held up on some partitions without a warning.
        return why(Question::Partitions, simulation, insight);
    }
    chains
}

/// A partition keeps its mark for a second, even if no record waits any more.
pub(super) fn marked_partition(simulation: &Simulation, insight: &Insight) -> Option<Chain> {
    let history = insight.lanes.as_deref()?;
    let is_marked = |periods| history.current(periods) != Impact::None;
    let mut delays = history.partitions.delays.iter();
    let (&partition, _) = delays.find(|it| is_marked(it.1))?;
    let name = names::partition(simulation.config(), partition);
    let text = format!("{name} was slow or unavailable within the last second");
    Some(vec![Link::now(text)])
}

/// The cause of a producer's current delay.
pub(crate) fn delay_cause(
    producer: ProducerIndex,
    simulation: &Simulation,
    insight: &Insight,
) -> Explanation {
    let context = Context {
        simulation,
        insight,
    };
    context.holdup(producer, insight.diagnoses().evidence(producer))
}

/// Adds the diagnoses of some producers. One whose root is shown already keeps only its harm, its
/// direct cause and its root.
fn add_diagnoses(
    chains: &mut Vec<Chain>,
    simulation: &Simulation,
    insight: &Insight,
    is_selected: impl Fn(ProducerIndex) -> bool,
) {
    let all = insight.diagnoses().all().into_iter();
    for diagnosis in all
        .filter(|it| it.producers.iter().copied().any(&is_selected))
        .take(CHAINS_MAX)
    {
        let mut chain = diagnosis.chain(simulation.config());
        if chain.len() > 3 && chains.iter().any(|it| it.last() == chain.last()) {
            chain.drain(2..chain.len() - 1);
        }
        chains.push(chain);
    }
}

impl<'a> Context<'a> {
    fn chains(self, effects: Vec<Effect>) -> Vec<Chain> {
        let mut chains: Vec<Chain> = Vec::new();
        for effect in effects {
            let chain = self.follow(Cause::Effect(effect)).chain.to_vec();
            // Of the chains that end at the same command, keep the longest. Each hot partition
            // keeps its own.
            let is_same = |other: &Chain| match effect {
                Effect::Skewed(_) => other.contains(&chain[0]),
                _ => other.last() == chain.last(),
            };
            match chains.iter().position(is_same) {
                Some(index) if chains[index].len() < chain.len() => chains[index] = chain,
                None if chains.len() < CHAINS_MAX => chains.push(chain),
                _ => {}
            }
        }
        chains
    }

    fn config(self) -> &'a Config {
        self.simulation.config()
    }

    /// The effects at which a question's chains begin.
    fn initial_effects(self, question: Question) -> Vec<Effect> {
        match question {
            Question::Producer(producer) => self.of_producer(producer),
            Question::Partitions => self.of_partitions(),
            Question::Transactions => self.of_transactions(),
            Question::Cluster => self.of_cluster(),
            Question::Warnings => self.of_warnings(|_| true),
            Question::Events => self.of_events(),
        }
    }

    fn of_events(self) -> Vec<Effect> {
        let entries = self.insight.log().entries().rev();
        let mut effects = entries.map(|entry| self.of_fact(&entry.first.fact));
        effects
            .find(|effects| !effects.is_empty())
            .unwrap_or_default()
    }

    fn of_fact(self, fact: &Fact) -> Vec<Effect> {
        match *fact {
            Fact::PoolExhausted { producer } => vec![Effect::Full(producer)],
            Fact::ThreadBlocked { producer, .. }
            | Fact::RecordRefused { producer, .. }
            | Fact::BatchFailed { producer, .. }
            | Fact::BatchRetried { producer, .. }
            | Fact::UnassignedFailed { producer, .. }
            | Fact::Disconnected { producer, .. }
            | Fact::TransactionCallFailed { producer, .. }
            | Fact::TransactionFailed { producer, .. } => self.of_producer(producer),
            Fact::Rebootstrapped { producer } => vec![Effect::NoMetadata(producer)],
            Fact::LeaderChanged {
                partition,
                leader: None,
                ..
            } => vec![Effect::Leaderless(partition)],
            Fact::LeaderChanged { partition, .. } | Fact::IsrChanged { partition, .. } => {
                self.of_replicas(partition)
            }
            Fact::BrokerChanged { broker, .. } => self.of_broker(broker),
            _ => Vec::new(),
        }
    }

    fn follow(self, cause: Cause) -> Explanation {
        self.trace(cause).0
    }

    /// Follows a cause to its root, and returns whether that is a setting that is itself a problem.
    fn trace(self, mut cause: Cause) -> (Explanation, bool) {
        let mut chain = Vec::new();
        let mut explained = Vec::new();
        while let Cause::Effect(effect) = cause {
            if explained.contains(&effect) || LINKS_MAX <= chain.len() {
                break;
            }
            explained.push(effect);
            let link;
            (link, cause) = self.explain(effect);
            chain.push(link);
        }
        let is_load = matches!(explained.last(), Some(Effect::Load(_)));
        let is_fault = matches!(cause, Cause::Command(_)) && !is_load;
        let mut mechanisms: Vec<_> = explained.iter().map(|&it| self.mechanism(it)).collect();
        if let [before @ .., Effect::Load(producer)] = &explained[..]
            && before.iter().any(Effect::is_saturation)
            && self.draining(*producer).is_none()
        {
            mechanisms[before.len()] = Mechanism::Overload(*producer);
        }
        if let Cause::Via(mechanism, link, fault) = cause {
            mechanisms.push(mechanism);
            chain.push(link);
            cause = *fault;
        }
        let is_setting = matches!(
            explained.last(),
            Some(
                Effect::Condition(..)
                    | Effect::Warned(..)
                    | Effect::Throttled(_)
                    | Effect::SlowRequests(_)
                    | Effect::SlowConsumers(_)
                    | Effect::Favored(_)
                    | Effect::Hanging(_)
                    | Effect::MarkerSkipped(_)
                    | Effect::SharedId(_)
            )
        );
        let mut command = None;
        match cause {
            Cause::Command(applied) => {
                chain.push(applied.link(self.config()));
                command = Some(Arc::new(applied));
                mechanisms.push(Mechanism::Detail);
            }
            Cause::Root(link) => {
                chain.push(link);
                mechanisms.push(Mechanism::Reason);
            }
            Cause::Effect(_) | Cause::Via(..) | Cause::Unknown => {}
        }
        for link in &mut chain {
            link.seen = Some(self.simulation.now());
        }
        let explanation = Explanation {
            chain: chain.into(),
            mechanisms: mechanisms.into(),
            is_fault,
            command,
        };
        (explanation, is_setting)
    }

    fn explain(self, effect: Effect) -> (Link, Cause) {
        match effect {
            Effect::Waits(producer) => self.waits(producer),
            Effect::Restarting(producer) => self.restarting(producer),
            Effect::Full(producer) => self.full(producer),
            Effect::Unfinished(producer) => self.unfinished(producer),
            Effect::NoResponse(producer, broker, it) => self.no_response(producer, broker, it),
            Effect::Throttled(producer) => self.throttled(producer),
            Effect::NoMetadata(producer) => self.no_metadata(producer),
            Effect::Coordinator(producer) => self.coordinator(producer),
            Effect::Load(producer) => self.load(producer),
            Effect::RoundTrips(producer, broker) => self.round_trips(producer, broker),
            Effect::LinkSaturated(producer, broker) => self.link_saturated(producer, broker),
            Effect::Leaderless(partition) => self.leaderless(partition),
            Effect::Deposed(partition, broker) => self.deposed(partition, broker),
            Effect::Truncated(partition) => self.truncated(partition),
            Effect::Skewed(partition) => self.skewed(partition),
            Effect::Favored(partition) => self.favored(partition),
            Effect::OutOfSync(partition, broker) => self.out_of_sync(partition, broker),
            Effect::TooFewInSync(partition) => self.too_few_in_sync(partition),
            Effect::Stalled(partition) => self.stalled(partition),
            Effect::FollowerBehind(partition, follower) => {
                self.follower_behind(partition, follower)
            }
            Effect::Unavailable(broker) => self.broker_unavailable(broker),
            Effect::Halted(broker, kind) => self.halted(broker, kind),
            Effect::DiskBehind(broker) => self.disk_behind(broker),
            Effect::SlowRequests(broker) => self.slow_requests(broker),
            Effect::LinkBroken(a, b) => self.link_broken(a, b),
            Effect::GroupBehind(group) => self.group_behind(group),
            Effect::SlowConsumers(group) => self.slow_consumers(group),
            Effect::Rebalances(group) => self.rebalances(group),
            Effect::Restarts(group) => self.restarts(group),
            Effect::SourceDuplicates(group) => self.source_duplicates(group),
            Effect::SourceRewound(group) => self.source_rewound(group),
            Effect::OpenTransaction(partition) => self.open_transaction(partition),
            Effect::Hanging(partition) => self.hanging(partition),
            Effect::MarkerSkipped(partition) => self.marker_skipped(partition),
            Effect::SharedId(producer) => self.shared_id(producer),
            Effect::ProcessStopped(producer) => self.process_stopped(producer),
            Effect::Condition(finding, subject) => self.condition(finding, subject),
            Effect::Warned(kind, subject) => self.warned(kind, subject),
        }
    }
}

impl Link {
    pub(crate) const fn new(at: Option<SimTime>, text: String) -> Self {
        Self {
            at,
            text,
            brief: None,
            seen: None,
        }
    }

    const fn since(at: SimTime, text: String) -> Self {
        Self::new(Some(at), text)
    }

    const fn now(text: String) -> Self {
        Self::new(None, text)
    }

    fn briefly(mut self, brief: String) -> Self {
        self.brief = Some(brief);
        self
    }

    /// Its text in a timeline.
    pub(crate) fn brief(&self) -> &str {
        self.brief.as_ref().unwrap_or(&self.text)
    }

    /// A time at which it held, and when it was observed. `None` if it only explains a harm.
    pub(crate) fn sighting(&self) -> Option<(SimTime, SimTime)> {
        let at = self.at.or(self.seen)?;
        Some((at, self.seen.unwrap_or(at)))
    }
}

impl PartialEq for Link {
    fn eq(&self, other: &Self) -> bool {
        self.at == other.at && self.text == other.text
    }
}
