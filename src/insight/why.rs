//! Why: from what is seen back to what the outside did, link by link.
//!
//! A chain begins with a symptom and ends with a command, or with a load that is too high. Each
//! link is one [`Effect`]; explaining it names the next. Everything is read from views, facts and
//! configuration of this moment, so a chain explains what holds now.
//!
//! Invariants: asking changes nothing; a chain never names an effect twice, so it ends.

mod aborts;
mod actions;
mod clues;
mod cluster;
mod consumers;
mod delivery;
mod diagnosis;
mod findings;
mod groups;
mod harm;
mod history;
pub(crate) mod page;
mod partitioning;
mod producer;
pub(crate) mod row;
mod symptoms;
mod warnings;

use std::sync::Arc;

use super::Insight;
use super::names::transactional_id;
use super::obstacle::Obstacle;
use super::warning::{Subject, WarningKind};
use crate::sim::Simulation;
use crate::sim::config::{Config, Peer};
use crate::sim::fact::Fact;
use crate::sim::fact::symptom::SymptomKind;
use crate::sim::ids::{BrokerIndex, GroupIndex, PartitionIndex, ProducerIndex};
use crate::sim::time::SimTime;

pub(crate) use diagnosis::{Diagnoses, Diagnosis};
pub(crate) use harm::{Family, Harm};
use history::Applied;
pub(super) use history::History;

/// Links of a chain at most.
pub const LINKS_MAX: usize = 12;
/// Chains of an answer at most.
pub const CHAINS_MAX: usize = 6;

/// What somebody wants to know the cause of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Question {
    /// What holds this producer up.
    Producer(ProducerIndex),
    /// Why records wait, or partitions are in danger.
    Partitions,
    /// Why transactions and those who read them do not get on.
    Transactions,
    /// What is wrong in the cluster.
    Cluster,
    /// What the warnings of now come from.
    Warnings,
    /// What the latest event came from that has a cause.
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

/// One link of a chain: what holds, or happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    /// Since when, or when; nothing where that is not known.
    pub at: Option<SimTime>,
    /// A sentence without a full stop.
    pub text: String,
}

/// The moments that an answer names, in the order in which it does: what can be gone to by number.
pub fn moments(chains: &[Chain]) -> Vec<SimTime> {
    let mut moments: Vec<SimTime> = Vec::new();
    for at in chains.iter().flatten().filter_map(|link| link.at) {
        if !moments.contains(&at) {
            moments.push(at);
        }
    }
    moments
}

/// From what is seen, first, to where it comes from, last. Never empty.
pub type Chain = Vec<Link>;

/// Something that has a cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Effect {
    /// Threads of a producer wait.
    Waits(ProducerIndex),
    /// A producer's new client waits for the old one to close.
    Restarting(ProducerIndex),
    /// A producer's pool or queue has no room.
    Full(ProducerIndex),
    /// A producer's records are on their way and do not come to an end.
    Unfinished(ProducerIndex),
    /// A producer's requests to a broker get no answer, or may not be sent.
    Unanswered(ProducerIndex, BrokerIndex, Obstacle),
    /// A producer exceeds its quota.
    Throttled(ProducerIndex),
    /// A client does not know its topics.
    NoMetadata(ProducerIndex),
    /// A client's calls wait for the coordinator of its transactions.
    Coordinator(ProducerIndex),
    /// More comes than goes.
    Load(ProducerIndex),
    /// Nobody leads a partition.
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
    /// A partition has fewer replicas in sync than acks=all needs.
    TooFewInSync(PartitionIndex),
    /// A request still waits although `min.insync.replicas` has been lowered.
    Stalled(PartitionIndex),
    /// A leader waits for a follower before it answers acks=all.
    FollowerBehind(PartitionIndex, Option<BrokerIndex>),
    /// A broker does not serve.
    Away(BrokerIndex),
    /// A broker halted by itself, or had to recover its logs.
    Halted(BrokerIndex, SymptomKind),
    /// A broker's disk is behind.
    DiskBehind(BrokerIndex),
    /// A broker's handlers take long for each request.
    SlowRequests(BrokerIndex),
    /// Nothing, or little, passes between two ends.
    LinkBroken(Peer, Peer),
    /// A group is behind.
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
    /// A transaction is open in a partition, and holds readers up.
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
    Finding(WarningKind, Subject),
    /// An active warning.
    Warned(WarningKind, Subject),
}

/// What an effect comes from.
enum Cause {
    /// Something that has a cause itself.
    Effect(Effect),
    /// The command at which the chain ends.
    Command(Applied),
    /// A setting or circumstance at which the chain ends.
    Root(Link),
    /// One more link, and the command behind it. That command is not a fault in force.
    Via(Link, Box<Self>),
    /// Nothing more that is known.
    Unknown,
}

impl Cause {
    fn or_else(self, other: impl FnOnce() -> Self) -> Self {
        match self {
            Self::Unknown => other(),
            cause => cause,
        }
    }
}

/// A chain that may be empty, and where it ends.
#[derive(Clone, Debug)]
pub(crate) struct Explanation {
    chain: Arc<[Link]>,
    /// It ends at a command that broke something; otherwise at the load, a setting, or nothing.
    is_fault: bool,
    /// The command that the last link describes, if it is one.
    command: Option<Arc<Applied>>,
}

/// What is looked at.
#[derive(Clone, Copy)]
struct Case<'a> {
    simulation: &'a Simulation,
    insight: &'a Insight,
}

/// The chains that answer a question; none where nothing is wrong.
pub fn why(question: Question, simulation: &Simulation, insight: &Insight) -> Vec<Chain> {
    let case = Case {
        simulation,
        insight,
    };
    case.chains(case.asked(question))
}

/// The same, followed by the diagnoses of the harm so far. Without either, the warnings, or
/// else the partitions.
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
            Question::Producer(asked) => asked == producer,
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

/// What holds a producer up now.
pub(crate) fn holdup(
    producer: ProducerIndex,
    simulation: &Simulation,
    insight: &Insight,
) -> Explanation {
    let case = Case {
        simulation,
        insight,
    };
    case.follow(case.holdup(producer))
}

/// Adds the diagnoses of some producers. One whose root is shown already keeps only its harm, its
/// direct cause and its root.
fn add_diagnoses(
    chains: &mut Vec<Chain>,
    simulation: &Simulation,
    insight: &Insight,
    is_asked: impl Fn(ProducerIndex) -> bool,
) {
    let all = insight.diagnoses().all().into_iter();
    for diagnosis in all
        .filter(|it| it.producers.iter().copied().any(&is_asked))
        .take(CHAINS_MAX)
    {
        let mut chain = diagnosis.chain(simulation.config());
        if chain.len() > 3 && chains.iter().any(|it| it.last() == chain.last()) {
            chain.drain(2..chain.len() - 1);
        }
        chains.push(chain);
    }
}

impl<'a> Case<'a> {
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
                Some(place) if chains[place].len() < chain.len() => chains[place] = chain,
                None if chains.len() < CHAINS_MAX => chains.push(chain),
                _ => {}
            }
        }
        chains
    }

    fn config(self) -> &'a Config {
        self.simulation.config()
    }

    /// Where the chains of an answer begin.
    fn asked(self, question: Question) -> Vec<Effect> {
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

    /// Also says whether the chain ends at a setting that is a problem by itself.
    fn trace(self, mut cause: Cause) -> (Explanation, bool) {
        let (mut chain, mut explained) = (Vec::new(), Vec::new());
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
        if let Cause::Via(link, fault) = cause {
            chain.push(link);
            cause = *fault;
        }
        let is_setting = matches!(
            explained.last(),
            Some(
                Effect::Finding(..)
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
            }
            Cause::Root(link) => chain.push(link),
            Cause::Effect(_) | Cause::Via(..) | Cause::Unknown => {}
        }
        let explanation = Explanation {
            chain: chain.into(),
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
            Effect::Unanswered(producer, broker, it) => self.unanswered(producer, broker, it),
            Effect::Throttled(producer) => self.throttled(producer),
            Effect::NoMetadata(producer) => self.no_metadata(producer),
            Effect::Coordinator(producer) => self.coordinator(producer),
            Effect::Load(producer) => self.load(producer),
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
            Effect::Away(broker) => self.away(broker),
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
            Effect::Finding(finding, subject) => self.finding(finding, subject),
            Effect::Warned(kind, subject) => self.warned(kind, subject),
        }
    }
}

impl Link {
    fn since(at: SimTime, text: String) -> Self {
        Self { at: Some(at), text }
    }

    fn now(text: String) -> Self {
        Self { at: None, text }
    }
}
