//! Extension points for new engine inputs and events, beside the released [`Config`],
//! [`Command`](super::command::Command) and [`Fact`](super::fact::Fact).
//!
//! Those types are exhaustive, so they never gain a field or variant. New engine inputs go into
//! [`Setup`], new commands into [`Operation`] and new events into [`Occurrence`].

pub(crate) mod groups;

use std::sync::Arc;

use crate::compact::SortedMap;
use crate::kafka::transaction::TransactionResult;
use crate::sim::config::Config;
use crate::sim::config::environment::Environment;
use crate::sim::config::focus::Focus;
use crate::sim::ids::{BrokerIndex, ConsumerIndex, PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::log::transactions::producer_states::Fate;
use crate::sim::time::SimTime;

use crate::sim::fact::symptom::Symptom;

/// Everything that a simulation is built from.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Setup {
    pub(crate) config: Arc<Config>,
    /// Each partition's leader at time zero, for topics that override the preferred leaders.
    pub(crate) initial_leaders: SortedMap<TopicIndex, Vec<BrokerIndex>>,
    pub(crate) environment: Environment,
    pub(crate) groups: groups::GroupSetup,
    pub(crate) focus: Focus,
    /// The producer that real clients replace.
    pub(crate) external: Option<ProducerIndex>,
}

impl From<Arc<Config>> for Setup {
    fn from(config: Arc<Config>) -> Self {
        Self {
            initial_leaders: SortedMap::new(),
            environment: Environment::default(),
            groups: groups::GroupSetup::default(),
            focus: Focus::default(),
            external: None,
            config,
        }
    }
}

/// An event that `Fact` has no variant for. Occurrences do not enter the digest; their effects do.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Occurrence {
    /// A command set this configuration key, which the simulation does not model.
    ConfigNotSimulated(String),
    /// The [`Operation`] with this command line took effect.
    OperationApplied(String),
    /// The operation was reverted at the end of its `--for` duration.
    OperationReverted(String),
    /// The operation had no effect, for the reason in the second field.
    OperationRefused(String, String),
    /// A connection, login, disk or heap failed.
    Symptom(Symptom),
    /// A static member took its assignment back without a rebalance.
    StaticMemberRejoined(ConsumerIndex),
    /// The Prometheus rule of this name began to fire, with the summary in the second field.
    AlertFiring(String, String),
    /// The rule of this name has no firing alerts any more.
    AlertResolved(String),
    /// The rule cannot be evaluated or finds no series, as the second field says.
    RuleProblem(String, String),
    /// A coordinator completed a transaction without a partition that had no leader.
    MarkerSkipped(SkippedMarker),
    /// Brokers created a topic because a client asked for its metadata.
    TopicAutoCreated(TopicIndex),
    /// A consumer found that the leader lacks records which it has read (KIP-320).
    TruncationDetected(Truncation),
}

/// A consumer's step back to the offset at which the leader's log diverges from what it has read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Truncation {
    pub(crate) consumer: ConsumerIndex,
    pub(crate) partition: PartitionIndex,
    pub(crate) position: u64,
    pub(crate) offset: u64,
}

/// A transaction marker that was not sent, because its partition had no leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SkippedMarker {
    pub(crate) at: SimTime,
    pub(crate) transactional_id: Arc<str>,
    pub(crate) producer_id: i64,
    pub(crate) partition: PartitionIndex,
    pub(crate) result: TransactionResult,
}

impl SkippedMarker {
    /// Whether the state of the transaction's records in the log differs from the decision.
    pub(crate) fn is_harmful(&self, fate: Fate) -> bool {
        fate != match self.result {
            TransactionResult::Commit => Fate::Committed,
            TransactionResult::Abort => Fate::Aborted,
        }
    }
}
