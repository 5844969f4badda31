//! The public types of a scenario's `[[expect]]` assertions on metrics, events, logs and records.

use crate::sim::fact::ErrorClass;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};

/// One `[[expect]]` table.
#[derive(Clone, Debug, PartialEq)]
pub struct Expectation {
    /// The table's `name`, or a description generated from its fields.
    pub name: String,
    /// The condition to check.
    pub check: Check,
}

/// The condition of an expectation.
#[derive(Clone, Debug, PartialEq)]
pub enum Check {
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
    No(Vec<Harm>),
}

/// A sampled metric against bounds.
#[derive(Clone, Debug, PartialEq)]
pub struct MetricCheck {
    /// A metric path such as `ledger.records-acked`. With `*`, every match must satisfy the bound.
    pub path: String,
    /// The samples to check.
    pub window: Window,
    /// The bound that the value must satisfy.
    pub bound: Bound,
}

/// The samples that an expectation checks.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Window {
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
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reduce {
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
}

/// A condition on a metric's value.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Bound {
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
    pub fn holds(self, value: f64) -> bool {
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
pub struct EventCheck {
    /// The event to count.
    pub event: EventKind,
    /// If set, only this producer's events count.
    pub producer: Option<ProducerIndex>,
    /// The expected time of the first event, and the tolerance.
    pub first_at: Option<(SimTime, SimSpan)>,
    /// The minimum count over the run.
    pub at_least: u64,
    /// The maximum count over the run; `None` is unlimited.
    pub at_most: Option<u64>,
}

/// A kind of fact, or an exception that the application received.
#[derive(Clone, Debug, PartialEq)]
pub enum EventKind {
    /// An exception, thrown or passed to a callback. A superclass matches its subclasses. It counts
    /// once per `send()` or batch.
    Exception(ErrorClass),
    /// A kind of fact by its name, as `kdrill`'s event pane shows it: `leader-changed`.
    Fact(String),
}

/// A record outcome that a `no` list forbids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Harm {
    /// A record was acknowledged and no log holds it.
    AcknowledgedLoss,
    /// A record appears more than once in a log.
    Duplicate,
    /// A producer's records are in a partition's log in a different order than they were sent.
    Reorder,
    /// A key has records on more than one partition.
    SplitKey,
    /// A group reads a record after a later one of its key.
    OutOfOrderRead,
    /// A record's callback reported an error, but the record is in a log.
    FailedPresent,
}
