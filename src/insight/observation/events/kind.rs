//! The table of event kinds: the name, severity, entities and description of each [`Fact`].
//! Filters, expectations, traces, the events pane and the reference page all read it.

use strum::VariantArray;

use crate::kafka::transaction::TransactionState;
use crate::sim::fact::MemberLoss::{PollInterval, RebalanceTimeout, SessionTimeout};
use crate::sim::fact::symptom::SymptomKind;
use crate::sim::fact::{BrokerState, Disconnect, Fact, LinkState};

/// The severity of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Severity {
    /// Routine activity.
    Info,
    /// An operator action or a recovery.
    Notice,
    /// A degraded state that may recover.
    Warning,
    /// A failure or data loss.
    Error,
}

impl Severity {
    /// The label shown in panes and traces.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Info => "info",
            Self::Notice => "note",
            Self::Warning => "warn",
            Self::Error => "error",
        }
    }
}

/// A type of entity that a trace filter can select, as in `producer.NAME`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub(super) enum Entity {
    Producer,
    Consumer,
    Broker,
    Topic,
    Txn,
}

/// Defines [`FactKind`] from a table. A row has the variant, its name, the facts that it covers,
/// their default severity, the entities and the description. Any further patterns override the
/// severity, each with its condition as the reference page words it.
macro_rules! fact_kinds {
    ($(
        $variant:ident = $name:literal, $pattern:pat => $severity:ident,
        [$($entity:ident),*], $description:literal
        $(, $case:pat => $case_severity:ident $condition:literal)*;
    )+) => {
        /// The kind of a fact.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum FactKind {
            $(#[doc = concat!("`", $name, "`: ", $description)] $variant,)+
            /// A failure of a connection, login, disk or heap.
            Symptom(SymptomKind),
        }

        impl FactKind {
            /// All kinds.
            pub fn all() -> impl Iterator<Item = Self> + Clone {
                let symptoms = SymptomKind::VARIANTS.iter().copied().map(Self::Symptom);
                [$(Self::$variant,)+].into_iter().chain(symptoms)
            }

            /// The kind of `fact`.
            pub fn of(fact: &Fact) -> Self {
                match fact {
                    $($pattern => Self::$variant,)+
                    Fact::Symptom(symptom) => Self::Symptom(symptom.kind),
                }
            }

            /// The kind's name, as in `event = "leader-changed"`.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)+
                    Self::Symptom(kind) => kind.into(),
                }
            }

            /// The types of entity whose trace filters can match facts of this kind.
            pub(super) const fn entities(self) -> &'static [Entity] {
                match self {
                    $(Self::$variant => &[$(Entity::$entity),*],)+
                    Self::Symptom(_) => &[Entity::Broker],
                }
            }

            /// The kind's severities and description, as the reference page words them.
            #[cfg(test)]
            pub(super) fn documentation(self) -> (String, &'static str) {
                match self {
                    $(Self::$variant => {
                        let severities = [
                            Severity::$severity.word(),
                            $("; ", Severity::$case_severity.word(), " ", $condition,)*
                        ];
                        (severities.concat(), $description)
                    })+
                    Self::Symptom(kind) => {
                        let (severity, description) = kind.definition();
                        (severity.word().to_owned(), description)
                    }
                }
            }
        }

        /// The severity of a fact.
        pub(crate) fn severity(fact: &Fact) -> Severity {
            match fact {
                $($($case => Severity::$case_severity,)* $pattern => Severity::$severity,)+
                Fact::Symptom(symptom) => symptom.kind.definition().0,
            }
        }
    };
}

fact_kinds! {
    CommandApplied = "command-applied", Fact::CommandApplied(_) | Fact::OperationApplied(_)
        => Notice,
        [], "A fault or operator command was applied.";
    CommandRefused = "command-refused",
        Fact::CommandRefused { .. } | Fact::OperationRefused { .. } => Warning,
        [], "A command was rejected and had no effect.";
    PoolExhausted = "pool-exhausted", Fact::PoolExhausted { .. } => Warning,
        [Producer], "`buffer.memory` is exhausted, so `send()` blocks.";
    ThreadBlocked = "thread-blocked", Fact::ThreadBlocked { .. } => Warning,
        [Producer], "An application thread is blocked in a client call.";
    ThreadUnblocked = "thread-unblocked", Fact::ThreadUnblocked { .. } => Info,
        [Producer], "A blocked application thread resumed.";
    RecordRefused = "record-refused", Fact::RecordRefused { .. } => Error,
        [Producer, Topic], "The client rejected a record before buffering it.";
    BatchFailed = "batch-failed", Fact::BatchFailed { .. } => Error,
        [Producer, Topic], "A batch failed permanently.";
    BatchRetried = "batch-retried", Fact::BatchRetried { .. } => Warning,
        [Producer, Topic], "A batch got a retriable error and will be retried.";
    BatchSplit = "batch-split", Fact::BatchSplit { .. } => Warning,
        [Producer, Topic], "An oversized batch was split.";
    LoadThrottled = "load-throttled", Fact::LoadThrottled { .. } => Notice,
        [Producer], "The application throttled or restored its send rate.";
    CallReturned = "call-returned", Fact::CallReturned { .. } => Info,
        [Producer], "A scripted call completed.",
        Fact::CallReturned { exception: Some(_), .. } => Error "with an exception";
    ApplicationExited = "application-exited", Fact::ApplicationExited { .. } => Notice,
        [Producer], "A producer process exited.",
        Fact::ApplicationExited { records_lost: 1.., .. } => Error "if records were abandoned";
    ClientStarted = "client-started", Fact::ClientStarted { .. } => Info,
        [Producer], "A producer client was created.";
    ClientClosed = "client-closed", Fact::ClientClosed { .. } => Info,
        [Producer], "A producer client was closed.";
    Connected = "connected", Fact::Connected { .. } => Info,
        [Producer, Broker], "A producer connected to a broker.";
    Disconnected = "disconnected", Fact::Disconnected { .. } => Warning,
        [Producer, Broker], "A connection failed or was closed.",
        Fact::Disconnected { why: Disconnect::Idle | Disconnect::Local, .. }
            => Info "if idle or closed by the client";
    MetadataUpdated = "metadata-updated", Fact::MetadataUpdated { .. } => Info,
        [Producer], "A producer received metadata.";
    Rebootstrapped = "rebootstrapped", Fact::Rebootstrapped { .. } => Warning,
        [Producer], "A producer returned to `bootstrap.servers`.";
    ProducerIdAssigned = "producer-id-assigned", Fact::ProducerIdAssigned { .. } => Info,
        [Producer], "A producer got a producer id or a new epoch.";
    ConsumerStarted = "consumer-started", Fact::ConsumerStarted { .. } => Info,
        [Consumer], "A consumer started.";
    ConsumerExited = "consumer-exited", Fact::ConsumerExited { .. } => Notice,
        [Consumer], "A consumer exited.";
    ConsumerFailed = "consumer-failed", Fact::ConsumerFailed { .. } => Error,
        [Consumer], "`poll()` threw an exception.";
    MemberLeft = "member-left", Fact::MemberLeft { .. } => Notice,
        [Consumer], "A consumer left its group or was removed.",
        Fact::MemberLeft { why: SessionTimeout | PollInterval | RebalanceTimeout, .. }
            => Warning "after a timeout";
    GroupRebalancing = "group-rebalancing", Fact::GroupRebalancing { .. } => Notice,
        [Consumer], "A rebalance started.";
    GroupStable = "group-stable", Fact::GroupStable { .. } => Notice,
        [Consumer], "A rebalance completed.",
        Fact::GroupStable { idle: 1.., .. } => Warning "with idle members";
    GroupEmpty = "group-empty", Fact::GroupEmpty { .. } => Warning,
        [Consumer], "A group lost its last member.";
    PartitionsDiscovered = "partitions-discovered", Fact::PartitionsDiscovered { .. } => Notice,
        [Consumer, Topic], "A consumer saw a new partition count.";
    OffsetReset = "offset-reset", Fact::OffsetReset { .. } => Info,
        [Consumer, Topic], "A consumer applied `auto.offset.reset`.";
    CommitFailed = "commit-failed", Fact::CommitFailed { .. } => Warning,
        [Consumer], "An offset commit failed.";
    BrokerChanged = "broker-changed", Fact::BrokerChanged { .. } => Warning,
        [Broker], "A broker changed state.",
        Fact::BrokerChanged { state: BrokerState::Running, .. } => Notice "if running",
        Fact::BrokerChanged { state: BrokerState::Dead | BrokerState::Fenced, .. }
            => Error "if down or fenced";
    PartitionsAdded = "partitions-added", Fact::PartitionsAdded { .. } => Notice,
        [Topic], "A topic was created or gained partitions.";
    PartitionsLearned = "partitions-learned", Fact::PartitionsLearned { .. } => Notice,
        [Producer, Topic], "A producer saw a new partition count, which remaps keys.";
    LeaderChanged = "leader-changed", Fact::LeaderChanged { .. } => Warning,
        [Broker, Topic], "A partition changed or lost its leader.",
        Fact::LeaderChanged { leader: None, .. } | Fact::LeaderChanged { unclean: true, .. }
            => Error "if offline or unclean";
    IsrChanged = "isr-changed", Fact::IsrChanged { .. } => Notice,
        [Broker, Topic], "The ISR shrank or expanded.";
    RecordsTruncated = "records-truncated", Fact::RecordsTruncated { .. } => Error,
        [Topic], "Truncation removed records from a partition.";
    LogCleaned = "log-cleaned", Fact::LogCleaned { .. } => Info,
        [Topic], "The log cleaner compacted a partition.";
    SplitKey = "split-key", Fact::KeySplit { .. } => Warning,
        [Topic], "A key has records on several partitions.";
    OutOfOrderRead = "out-of-order-read", Fact::OutOfOrderRead { .. } => Warning,
        [Consumer, Topic], "A group consumed a record after a newer one with the same key.";
    LinkChanged = "link-changed", Fact::LinkChanged { .. } => Error,
        [Producer, Consumer, Broker], "A network link changed state.",
        Fact::LinkChanged { state: LinkState::Degraded, .. } => Warning "if degraded",
        Fact::LinkChanged { state: LinkState::Up, .. } => Notice "if up";
    LimitReached = "limit-reached", Fact::LimitReached { .. } => Error,
        [], "A simulation limit was reached.";
    Ended = "ended", Fact::Ended => Notice,
        [], "The run ended.";
    ClientFailed = "client-failed", Fact::ClientFailed { .. } => Error,
        [Producer], "A producer client hit a fatal error.";
    UnassignedFailed = "unassigned-failed", Fact::UnassignedFailed { .. } => Error,
        [Producer, Topic], "Records failed before librdkafka assigned them a partition.";
    SegmentsDeleted = "segments-deleted", Fact::SegmentsDeleted { .. } => Notice,
        [Topic], "Retention deleted log segments.";
    ProducerForgotten = "producer-forgotten", Fact::ProducerForgotten { .. } => Info,
        [Producer, Topic], "Producer state expired after `producer.id.expiration.ms`.";
    TailCut = "tail-cut", Fact::TailCut { .. } => Warning,
        [Broker, Topic], "A follower truncated its divergent log tail.";
    TransactionChanged = "transaction-changed", Fact::TransactionChanged { .. } => Info,
        [Topic, Txn], "A transaction changed state at its coordinator.",
        Fact::TransactionChanged { state: TransactionState::PrepareAbort, .. }
            => Warning "for `PrepareAbort`";
    MarkerWritten = "marker-written", Fact::MarkerWritten { .. } => Info,
        [Topic], "A commit or abort marker was appended.";
    TransactionCallFailed = "transaction-call-failed", Fact::TransactionCallFailed { .. } => Error,
        [Producer], "A transactional call failed.";
    TransactionsShown = "transactions-shown", Fact::TransactionsShown { .. } => Notice,
        [], "`kafka-transactions.sh` returned a result.";
    TransactionFailed = "transaction-failed", Fact::TransactionFailed { .. } => Error,
        [Producer], "The current transaction failed in the client.";
    ControllerChanged = "controller-changed", Fact::ControllerChanged { .. } => Warning,
        [Broker], "The active controller changed.",
        Fact::ControllerChanged { broker: None, .. } => Error "if none is active";

    // The kinds from here on are asides.
    AlertFiring = "alert-firing", Fact::AlertFiring(..) => Error,
        [], "A Prometheus rule began to fire.";
    AlertResolved = "alert-resolved", Fact::AlertResolved(_) => Notice,
        [], "It stopped firing.";
    ConfigNotSimulated = "config-not-simulated", Fact::ConfigNotSimulated(_) => Notice,
        [], "A configuration key was accepted but is not simulated.";
    FaultEnded = "fault-ended", Fact::OperationReverted(_) => Notice,
        [], "The `--for` of a fault is over.";
    MarkerSkipped = "marker-skipped", Fact::MarkerSkipped(_) => Warning,
        [Topic], "A coordinator sent no marker to a partition without a leader (from Kafka 4.3).";
    RuleProblem = "rule-problem", Fact::RuleProblem(..) => Warning,
        [], "A Prometheus rule cannot be evaluated or finds no series.";
    StaticMemberRejoined = "static-member-rejoined", Fact::StaticMemberRejoined(_) => Notice,
        [Consumer], "A static member took its assignment back without a rebalance.";
    TopicAutoCreated = "topic-auto-created", Fact::TopicAutoCreated(_) => Notice,
        [Topic], "Brokers created a topic because a client asked for its metadata.";
    TruncationDetected = "truncation-detected", Fact::TruncationDetected { .. } => Warning,
        [Consumer, Topic], "A consumer went back to where a new leader's log diverges from what it had read.";
}

impl FactKind {
    /// The kind with this name.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::all().find(|kind| kind.name() == name)
    }

    /// Whether facts of this kind come from a producer, its records or its transactions.
    pub(crate) fn is_about_producers(self) -> bool {
        self.has_producer()
            || matches!(
                self,
                Self::SplitKey | Self::TransactionChanged | Self::MarkerWritten
            )
    }

    /// Whether all facts of this kind are [`Fact::is_aside`].
    pub(crate) fn is_aside(self) -> bool {
        Self::AlertFiring <= self
    }

    /// Whether every fact of this kind names a producer. A link need not have one at either end.
    pub(crate) fn has_producer(self) -> bool {
        self != Self::LinkChanged && self.entities().contains(&Entity::Producer)
    }
}

/// The kind's name, as filters and expectations write it: `leader-changed`.
pub(crate) fn kind_name(fact: &Fact) -> &'static str {
    FactKind::of(fact).name()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kind_is_found_by_the_name_that_the_pane_shows() {
        assert!(FactKind::all().all(|kind| FactKind::from_name(kind.name()) == Some(kind)));
        assert_eq!(
            FactKind::from_name("leader-changed"),
            Some(FactKind::LeaderChanged)
        );
        assert_eq!(FactKind::from_name("LeaderChanged"), None);
    }
}
