//! A common view of the engine's two event types, `Fact` and `Occurrence`, for code that lists
//! events. Also holds the table of occurrence kinds, and their messages.

use crate::insight::observation::names;
use crate::sim::config::Config;
use crate::sim::config::environment::ClientIndex;
use crate::sim::extension::{Occurrence, SkippedMarker};
use crate::sim::fact::Fact;
use crate::sim::fact::event_batch::{Emitted, Precedence};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;
use crate::text::strings::escaped;

use super::kind::{self, FactKind, Severity};
use super::message::sentence;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Event<'a> {
    Fact(&'a Fact),
    Occurrence(&'a Occurrence),
}

/// Defines [`OccurrenceKind`] from a table. A row has the variant, the occurrences that it covers,
/// their severity, the entities and the description.
macro_rules! occurrence_kinds {
    ($(
        $variant:ident, $pattern:pat => $severity:ident, [$($entity:ident),*], $description:literal;
    )+) => {
        #[derive(Clone, Copy, Debug, strum::IntoStaticStr, strum::VariantArray)]
        #[strum(serialize_all = "kebab-case")]
        pub(crate) enum OccurrenceKind {
            $($variant,)+
        }

        /// The rows of the table, for the reference page.
        #[cfg(test)]
        pub(super) const OCCURRENCES: &[(OccurrenceKind, Severity, &[kind::Entity], &str)] = &[$((
            OccurrenceKind::$variant,
            Severity::$severity,
            &[$(kind::Entity::$entity),*],
            $description,
        ),)+];

        /// The kind name and severity of an occurrence. Operations are reported as commands.
        fn classify(occurrence: &Occurrence) -> (&'static str, Severity) {
            use Occurrence::{OperationApplied, OperationRefused, Symptom};
            match occurrence {
                $($pattern => (OccurrenceKind::$variant.into(), Severity::$severity),)+
                OperationApplied(_) => (FactKind::CommandApplied.name(), Severity::Notice),
                OperationRefused(..) => (FactKind::CommandRefused.name(), Severity::Warning),
                Symptom(symptom) => (symptom.kind.into(), symptom.kind.definition().0),
            }
        }
    };
}

occurrence_kinds! {
    AlertFiring, Occurrence::AlertFiring(..) => Error, [],
        "A Prometheus rule began to fire. Not in traces.";
    AlertResolved, Occurrence::AlertResolved(_) => Notice, [],
        "It stopped firing. Not in traces.";
    ConfigNotSimulated, Occurrence::ConfigNotSimulated(_) => Notice, [],
        "A configuration key was accepted but is not simulated.";
    FaultEnded, Occurrence::OperationReverted(_) => Notice, [],
        "The `--for` of a fault is over.";
    MarkerSkipped, Occurrence::MarkerSkipped(_) => Warning, [Topic],
        "A coordinator sent no marker to a partition without a leader (from Kafka 4.3).";
    RuleProblem, Occurrence::RuleProblem(..) => Warning, [],
        "A Prometheus rule cannot be evaluated or finds no series. Not in traces.";
    StaticMemberRejoined, Occurrence::StaticMemberRejoined(_) => Notice, [Consumer],
        "A static member took its assignment back without a rebalance.";
    TopicAutoCreated, Occurrence::TopicAutoCreated(_) => Notice, [Topic],
        "Brokers created a topic because a client asked for its metadata.";
    TruncationDetected, Occurrence::TruncationDetected(_) => Warning, [Consumer, Topic],
        "A consumer went back to where a new leader's log diverges from what it had read.";
}

/// An event and its immediate repetitions.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Row<'a> {
    pub(crate) at: SimTime,
    pub(crate) count: u64,
    pub(crate) event: Event<'a>,
}

impl Event<'_> {
    pub(crate) fn kind(self) -> &'static str {
        match self {
            Self::Fact(fact) => kind::kind_name(fact),
            Self::Occurrence(occurrence) => classify(occurrence).0,
        }
    }

    /// Whether a command was applied.
    pub(crate) const fn is_command(self) -> bool {
        matches!(
            self,
            Self::Fact(Fact::CommandApplied(_)) | Self::Occurrence(Occurrence::OperationApplied(_))
        )
    }

    pub(crate) fn severity(self) -> Severity {
        match self {
            Self::Fact(fact) => kind::severity(fact),
            Self::Occurrence(occurrence) => classify(occurrence).1,
        }
    }

    pub(crate) fn producer(self) -> Option<ProducerIndex> {
        match self {
            Self::Fact(fact) => super::log::producer_of(fact),
            Self::Occurrence(Occurrence::Symptom(symptom)) => match symptom.client? {
                ClientIndex::Producer(producer) => Some(producer),
                ClientIndex::Consumer(_) => None,
            },
            Self::Occurrence(_) => None,
        }
    }

    pub(crate) fn text(self, config: &Config) -> String {
        match self {
            Self::Fact(fact) => sentence(fact, config),
            Self::Occurrence(Occurrence::ConfigNotSimulated(key)) => {
                format!("{} is accepted, but not simulated", key.escape_debug())
            }
            Self::Occurrence(Occurrence::OperationApplied(line)) => escaped(line),
            Self::Occurrence(Occurrence::OperationReverted(line)) => {
                format!("ended: {}", escaped(line))
            }
            Self::Occurrence(Occurrence::OperationRefused(line, reason)) => {
                escaped(&format!("{line} was refused: {reason}"))
            }
            Self::Occurrence(Occurrence::Symptom(symptom)) => symptom.text(config),
            Self::Occurrence(Occurrence::StaticMemberRejoined(consumer)) => format!(
                "static member `{}` rejoined without a rebalance",
                names::consumer(config, *consumer)
            ),
            Self::Occurrence(Occurrence::AlertFiring(name, summary)) => {
                escaped(&format!("alert {name} is firing: {summary}"))
            }
            Self::Occurrence(Occurrence::AlertResolved(name)) => {
                escaped(&format!("alert {name} is resolved"))
            }
            Self::Occurrence(Occurrence::RuleProblem(name, problem)) => {
                escaped(&format!("rule {name} {problem}"))
            }
            Self::Occurrence(Occurrence::MarkerSkipped(skipped)) => skipped.text(config),
            Self::Occurrence(Occurrence::TopicAutoCreated(topic)) => format!(
                "topic {} was created automatically (auto.create.topics.enable); until it has \
                 leaders, clients warn of UNKNOWN_TOPIC_OR_PARTITION",
                names::topic(config, *topic)
            ),
            Self::Occurrence(Occurrence::TruncationDetected(it)) => format!(
                "truncation detected on {}: {} goes back to offset {}, and {} that it had read no \
                 longer exist",
                names::partition(config, it.partition),
                names::consumer(config, it.consumer),
                it.offset,
                super::message::count(it.position - it.offset, "offset"),
            ),
        }
    }
}

impl SkippedMarker {
    pub(crate) fn text(&self, config: &Config) -> String {
        format!(
            "the coordinator skipped the {} marker of transaction {} on {}, which had no leader",
            self.result.name(),
            names::shown(&self.transactional_id),
            names::partition(config, self.partition),
        )
    }
}

impl<'a> From<&'a Emitted> for Event<'a> {
    fn from(event: &'a Emitted) -> Self {
        match event {
            Emitted::Fact(stamped) => Self::Fact(&stamped.fact),
            Emitted::Occurrence(occurred) => Self::Occurrence(&occurred.occurrence),
        }
    }
}

impl Row<'_> {
    /// The engine's order, for rows from the log's separately folded lists.
    pub(crate) const fn order(&self) -> (SimTime, Precedence) {
        match self.event {
            Event::Fact(_) => (self.at, Precedence::Fact),
            Event::Occurrence(occurrence) => (self.at, occurrence.precedence()),
        }
    }
}
