//! The extension point for [`Expectation`], which is exhaustive and never gains a field.

use std::sync::Arc;

use strum::VariantArray;

use super::expectation::Expectation;
use crate::insight::events::kind::FactKind;
use crate::insight::events::row::OccurrenceKind;
use crate::insight::metrics::series::Bucket;
use crate::sim::symptom::SymptomKind;

/// One `[[expect]]` with all of its keys.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Spec {
    pub(crate) expectation: Expectation,
    pub(crate) options: Options,
}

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
    pub(crate) fn all(expectations: &[Expectation]) -> Arc<[Self]> {
        let plain = |expectation| Self {
            expectation,
            options: Options::default(),
        };
        expectations.iter().cloned().map(plain).collect()
    }

    /// The released form, if that means the same.
    pub(crate) fn released(&self) -> Option<Expectation> {
        (self.options == Options::default()).then(|| self.expectation.clone())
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
    let facts = FactKind::ALL.iter().map(|kind| kind.name());
    facts
        .chain(OccurrenceKind::VARIANTS.iter().map(|&kind| kind.into()))
        .chain(SymptomKind::VARIANTS.iter().map(|&kind| kind.into()))
}
