//! A scenario's `[[expect]]` assertions on metrics, events, logs, records and limits.

use super::limit::Limit;
use crate::insight::observation::events::kind::FactKind;
use crate::insight::observation::metrics::series::Bucket;
use crate::insight::observation::outcome::RecordOutcome;
use crate::sim::fact::ErrorClass;
use crate::sim::fact::exception::Subclass;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};

/// One assertion of an `[[expect]]` table.
#[derive(Clone, Debug, PartialEq)]
pub struct Expectation {
    /// The table's `name`, or a description generated from its fields.
    pub name: String,
    /// The condition to check.
    pub(crate) check: Check,
    /// The position of its table among the scenario's. A table can have several limits.
    pub(crate) table: usize,
    /// Whether the table belongs to a library scenario, and describes that scenario's own clients.
    pub(crate) is_lesson: bool,
    /// The metric or event, if the name is generated. That name changes with the bound and window.
    pub(crate) unnamed_subject: Option<String>,
    /// The end of the scenario, which a run with an earlier `--until` does not reach.
    pub(crate) end: SimTime,
    /// Whether its table has neither `at` nor `to`.
    pub(crate) is_open_ended: bool,
}

impl Expectation {
    pub(crate) const fn new(name: String, check: Check) -> Self {
        Self {
            name,
            check,
            table: 0,
            is_lesson: false,
            unnamed_subject: None,
            end: SimTime::ZERO,
            is_open_ended: true,
        }
    }

    /// A `no` list under its generated name.
    pub(crate) fn forbidding(outcomes: Vec<RecordOutcome>, only: Option<ProducerIndex>) -> Self {
        Self::new(
            RecordOutcome::describe(&outcomes),
            Check::No { outcomes, only },
        )
    }

    /// The items of its `no` list; empty for any other check.
    pub(crate) fn forbidden(&self) -> &[RecordOutcome] {
        match &self.check {
            Check::No { outcomes, .. } => outcomes,
            _ => &[],
        }
    }

    /// Whether it forbids or bounds something. Any other expectation may describe a fault's harm.
    pub(crate) fn is_upper_limit(&self) -> bool {
        match &self.check {
            Check::No { .. } | Check::Limit(_) => true,
            Check::Event(it) => it.at_least == 0,
            Check::Metric(it) => it.bound.is_upper(),
            Check::Log { .. } | Check::LeftOut(_) => false,
        }
    }

    /// Whether a fix may fail it by curing a harm: it requires something, or an exact value.
    pub(crate) fn may_describe_harm(&self) -> bool {
        match &self.check {
            Check::Metric(it) => !matches!(it.bound, Bound::Below(_)),
            _ => !self.is_upper_limit(),
        }
    }

    /// The times that its table gives, each with its key.
    pub(crate) fn times(&self) -> Vec<(&'static str, SimTime)> {
        let (from, to) = match &self.check {
            Check::Limit(it) => (it.from, it.to),
            Check::Metric(it) => match it.window {
                Window::At(at) => return vec![("at", at)],
                Window::Reduced { from, to, .. } => (from, to),
            },
            _ => return Vec::new(),
        };
        let from = (SimTime::ZERO < from).then_some(("from", from));
        let to = (!self.is_open_ended).then_some(("to", to));
        from.into_iter().chain(to).collect()
    }

    /// Whether what happens at this time can still affect it.
    pub(crate) fn lasts_until(&self, at: SimTime) -> bool {
        self.is_open_ended || self.times().last().is_some_and(|&(_, end)| at <= end)
    }
}

/// The condition of an expectation.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Check {
    /// A sampled metric against bounds.
    Metric(MetricCheck),
    /// The count and timing of an event.
    Event(EventCheck),
    /// The exact content of a partition's log, one line a record: `40 trip-9001`.
    Log {
        /// `TOPIC-N`.
        partition: String,
        /// The lines, in offset order.
        offsets: Vec<String>,
    },
    /// Record outcomes that must not occur.
    No {
        outcomes: Vec<RecordOutcome>,
        /// If set, only this producer's records count.
        only: Option<ProducerIndex>,
    },
    /// A limit on one value of the run's summary.
    Limit(Limit),
    /// It cannot be judged on this timeline, for this reason.
    LeftOut(String),
}

/// A sampled metric against bounds.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct MetricCheck {
    /// A metric path such as `ledger.records-acked`. With `*`, it can match several metrics.
    pub(crate) path: String,
    pub(crate) across: Across,
    /// The samples to check.
    pub(crate) window: Window,
    /// The bound that the value must satisfy.
    pub(crate) bound: Bound,
    /// Whether only the last sample counts, although the table has neither `at` nor `reduce`.
    pub(crate) is_last_by_default: bool,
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

/// The samples that an expectation checks.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Window {
    /// The last sample at or before this time.
    At(SimTime),
    /// Samples from one time to another (both included), reduced to one value.
    Reduced {
        /// The start of the window.
        from: SimTime,
        /// The end of the window.
        to: SimTime,
        /// The function that reduces the samples.
        reduce: Reduce,
    },
}

/// How samples become one value.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Reduce {
    /// The smallest.
    Min,
    /// The largest.
    Max,
    /// The mean over samples.
    Mean,
    /// The last one.
    Last,
    /// The 99th percentile (nearest rank).
    P99,
    /// The sum over samples.
    Sum,
    /// The one that is furthest from this value.
    FurthestFrom(f64),
}

/// A condition on a metric's value.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Bound {
    /// Strictly below.
    Below(f64),
    /// Strictly above.
    Above(f64),
    /// Equal after rounding to the last digit of the number's shortest form. Zero is exact.
    Equals(f64),
    /// Within, both ends included.
    Between(f64, f64),
}

impl Bound {
    /// Whether `value` satisfies the bound.
    pub(crate) fn holds(self, value: f64) -> bool {
        match self {
            Self::Below(limit) => value < limit,
            Self::Above(limit) => limit < value,
            Self::Between(low, high) => low <= value && value <= high,
            Self::Equals(0.0) => value == 0.0,
            Self::Equals(expected) => (value - expected).abs() <= half_of_digit(decimals(expected)),
        }
    }

    /// Whether it allows zero, and no more than a limit.
    pub(crate) fn is_upper(self) -> bool {
        self.holds(0.0) && !matches!(self, Self::Above(_))
    }

    /// The reduction that passes only if every sample does.
    pub(crate) fn for_every_sample(self) -> Reduce {
        match self {
            Self::Below(_) => Reduce::Max,
            Self::Above(_) => Reduce::Min,
            Self::Equals(value) => Reduce::FurthestFrom(value),
            Self::Between(low, high) => Reduce::FurthestFrom(low.midpoint(high)),
        }
    }

    /// Equality at the precision of `written`, where trailing zeros count: `0.40` or `4.0e-1`.
    pub(crate) fn equal_to(expected: f64, written: &str) -> Self {
        let (digits, exponent) = written.split_once(['e', 'E']).unwrap_or((written, "0"));
        let fraction = digits.split_once('.').map_or(0, |(_, it)| it.len() as i64);
        let decimal_places = fraction.saturating_sub(exponent.parse().unwrap_or(0));
        if expected == 0.0 || decimal_places <= decimals(expected) {
            return Self::Equals(expected);
        }
        let half = half_of_digit(decimal_places);
        Self::Between(expected - half, expected + half)
    }
}

/// The decimal places of a number's shortest form: 1 for 0.4, 0 for 30720.
fn decimals(number: f64) -> i64 {
    let text = format!("{number}");
    text.split_once('.').map_or(0, |(_, it)| it.len() as i64)
}

/// 0.05 for one decimal place.
fn half_of_digit(digits: i64) -> f64 {
    // Slightly more, so that a value on the edge is not lost to its binary representation.
    0.5 * libm::pow(10.0, -digits as f64) * (1.0 + 1e-9)
}

/// A check on the count and timing of an event.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct EventCheck {
    /// The event to count.
    pub(crate) event: EventKind,
    /// If set, only this subclass of the exception counts.
    pub(crate) subclass: Option<Subclass>,
    /// If set, only this producer's events count.
    pub(crate) producer: Option<ProducerIndex>,
    /// If set, only the events of producers whose name matches this pattern count.
    pub(crate) producers: Option<String>,
    /// A pattern for part of an event's message.
    pub(crate) message: Option<String>,
    /// The expected time of the first event, and the tolerance.
    pub(crate) first_at: Option<(SimTime, SimSpan)>,
    /// The minimum count over the run.
    pub(crate) at_least: u64,
    /// The maximum count over the run; `None` is unlimited.
    pub(crate) at_most: Option<u64>,
}

/// A kind of fact, or an exception that the application received.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum EventKind {
    /// An exception, thrown or passed to a callback. A superclass matches its subclasses. It counts
    /// once per `send()` or batch.
    Exception(ErrorClass),
    Fact(FactKind),
}
