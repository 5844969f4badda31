//! The internal form of a scenario's `[[expect]]` table. It wraps the released [`Expectation`],
//! which cannot gain a field, and adds the newer keys.

use super::expectation::{Bound, Check, Expectation, Harm};
use super::limit::Limit;
use crate::insight::observation::events::kind::FactKind;
use crate::insight::observation::metrics::series::Bucket;
use crate::insight::observation::outcome::RecordOutcome;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;

/// One `[[expect]]` with all of its keys.
#[derive(Clone, Debug, PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct Spec {
    pub(crate) expectation: Expectation,
    pub(crate) options: Options,
    /// The items of a `no` list. [`Check::No`] has only the released ones.
    pub(crate) forbidden: Vec<RecordOutcome>,
    /// A plain limit. Its released check is an empty `no` list.
    pub(crate) limit: Option<Limit>,
    /// The position of its table among the scenario's. A table can have several limits.
    pub(crate) table: usize,
    /// The only producer whose records the `no` list is about.
    pub(crate) only: Option<ProducerIndex>,
    /// Whether the table has `from` but no `reduce`, so that only the window's last sample counts.
    pub(crate) ignores_from: bool,
    /// Whether the table has neither `at` nor `reduce`.
    pub(crate) is_last_by_default: bool,
    /// Whether the table belongs to a library scenario, and describes that scenario's own clients.
    pub(crate) is_lesson: bool,
    /// The metric or event, if the name is generated. That name changes with the bound and window.
    pub(crate) unnamed_subject: Option<String>,
    /// The end of the scenario, which a run with an earlier `--until` does not reach.
    pub(crate) end: SimTime,
}

/// The items that [`Harm`] can express.
const RELEASED: [(RecordOutcome, Harm); 6] = [
    (RecordOutcome::AcknowledgedLoss, Harm::AcknowledgedLoss),
    (RecordOutcome::Duplicate, Harm::Duplicate),
    (RecordOutcome::Reorder, Harm::Reorder),
    (RecordOutcome::SplitKey, Harm::SplitKey),
    (RecordOutcome::OutOfOrderRead, Harm::OutOfOrderRead),
    (RecordOutcome::FailedPresent, Harm::FailedPresent),
];

/// The keys that the released checks and conditions have no field for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Options {
    pub(crate) across: Across,
    /// A pattern for the name of an event's producer.
    pub(crate) producers: Option<String>,
    /// A pattern for part of an event's message.
    pub(crate) message: Option<String>,
    /// The name of an exception's subclass that `ExceptionClass` lacks.
    pub(crate) subclass: Option<&'static str>,
}

/// How the metrics that a wildcard matches are compared with a bound.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    strum::Display,
    strum::EnumString,
    strum::VariantNames,
)]
#[strum(serialize_all = "lowercase")]
pub(crate) enum Across {
    #[default]
    All,
    Any,
    Sum,
    Min,
    Max,
    Mean,
}

impl Spec {
    /// Whether it forbids or bounds something. Any other expectation may describe a fault's harm.
    pub(crate) const fn is_upper_limit(&self) -> bool {
        match &self.expectation.check {
            Check::No(_) => true,
            Check::Event(it) => it.at_least == 0,
            Check::Metric(it) => matches!(it.bound, Bound::Below(_)),
            Check::Log { .. } => false,
        }
    }

    pub(crate) fn new(expectation: Expectation) -> Self {
        let item = |harm: &Harm| Some(RELEASED.iter().find(|(_, it)| it == harm)?.0);
        Self {
            forbidden: match &expectation.check {
                Check::No(harms) => harms.iter().filter_map(item).collect(),
                _ => Vec::new(),
            },
            expectation,
            options: Options::default(),
            limit: None,
            table: 0,
            only: None,
            ignores_from: false,
            is_last_by_default: false,
            is_lesson: false,
            unnamed_subject: None,
            end: SimTime::ZERO,
        }
    }

    /// A `no` list under its generated name.
    pub(crate) fn forbidding(forbidden: Vec<RecordOutcome>) -> Self {
        let harm = |item: &RecordOutcome| Some(RELEASED.iter().find(|(it, _)| it == item)?.1);
        let expectation = Expectation {
            name: RecordOutcome::describe(&forbidden),
            check: Check::No(forbidden.iter().filter_map(harm).collect()),
        };
        Self {
            forbidden,
            ..Self::new(expectation)
        }
    }

    pub(crate) fn limiting(name: String, limit: Limit) -> Self {
        let check = Check::No(Vec::new());
        Self {
            limit: Some(limit),
            ..Self::new(Expectation { name, check })
        }
    }
}

impl Across {
    /// Whether the matches are combined into one value before the comparison.
    pub(crate) const fn is_aggregate(self) -> bool {
        !matches!(self, Self::All | Self::Any)
    }

    /// Splits the matches into groups, each of which yields one value per sample.
    pub(crate) fn groups<T>(self, matches: &[T]) -> impl Iterator<Item = &[T]> {
        let size = if self.is_aggregate() {
            matches.len()
        } else {
            1
        };
        matches.chunks(size.max(1))
    }

    /// The value of a group. Members without a value are ignored.
    pub(crate) fn combine(self, values: impl Iterator<Item = Option<f64>>) -> Option<f64> {
        let mut all = Bucket::EMPTY;
        values.for_each(|value| all.push(value));
        let mean = all.mean()?;
        Some(match self {
            Self::All | Self::Any => all.last,
            Self::Sum => all.sum,
            Self::Min => all.min,
            Self::Max => all.max,
            Self::Mean => mean,
        })
    }
}

/// The kinds that `event` accepts besides exceptions.
pub(crate) fn event_kinds() -> impl Iterator<Item = &'static str> {
    FactKind::all().map(FactKind::name)
}
