//! One view of facts and occurrences, for everything that lists events.

use crate::insight::names;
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

#[derive(Clone, Copy, Debug, strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum OccurrenceKind {
    AlertFiring,
    AlertResolved,
    ConfigNotSimulated,
    FaultEnded,
    MarkerSkipped,
    RuleProblem,
    StaticMemberRejoined,
    TopicAutoCreated,
    TruncationDetected,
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
            Self::Occurrence(Occurrence::ConfigNotSimulated(_)) => {
                OccurrenceKind::ConfigNotSimulated.into()
            }
            Self::Occurrence(Occurrence::OperationApplied(_)) => FactKind::CommandApplied.name(),
            Self::Occurrence(Occurrence::OperationRefused(..)) => FactKind::CommandRefused.name(),
            Self::Occurrence(Occurrence::OperationReverted(_)) => OccurrenceKind::FaultEnded.into(),
            Self::Occurrence(Occurrence::Symptom(symptom)) => symptom.kind.into(),
            Self::Occurrence(Occurrence::StaticMemberRejoined(_)) => {
                OccurrenceKind::StaticMemberRejoined.into()
            }
            Self::Occurrence(Occurrence::AlertFiring(..)) => OccurrenceKind::AlertFiring.into(),
            Self::Occurrence(Occurrence::AlertResolved(_)) => OccurrenceKind::AlertResolved.into(),
            Self::Occurrence(Occurrence::RuleProblem(..)) => OccurrenceKind::RuleProblem.into(),
            Self::Occurrence(Occurrence::MarkerSkipped(_)) => OccurrenceKind::MarkerSkipped.into(),
            Self::Occurrence(Occurrence::TopicAutoCreated(_)) => {
                OccurrenceKind::TopicAutoCreated.into()
            }
            Self::Occurrence(Occurrence::TruncationDetected(_)) => {
                OccurrenceKind::TruncationDetected.into()
            }
        }
    }

    pub(crate) fn severity(self) -> Severity {
        match self {
            Self::Fact(fact) => kind::severity(fact),
            Self::Occurrence(
                Occurrence::ConfigNotSimulated(_)
                | Occurrence::OperationApplied(_)
                | Occurrence::OperationReverted(_)
                | Occurrence::StaticMemberRejoined(_)
                | Occurrence::TopicAutoCreated(_)
                | Occurrence::AlertResolved(_),
            ) => Severity::Notice,
            Self::Occurrence(
                Occurrence::OperationRefused(..)
                | Occurrence::RuleProblem(..)
                | Occurrence::MarkerSkipped(_)
                | Occurrence::TruncationDetected(_),
            ) => Severity::Warning,
            Self::Occurrence(Occurrence::AlertFiring(..)) => Severity::Error,
            Self::Occurrence(Occurrence::Symptom(symptom)) => symptom.kind.definition().0,
        }
    }

    /// The producer that it is about.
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
