//! What must hold (`[[expect]]`): the specification that a scenario lowers to.

use crate::sim::fact::ErrorClass;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};

/// One `[[expect]]`.
#[derive(Clone, Debug, PartialEq)]
pub struct Expectation {
    /// Its `name`, or a sentence made from its parts.
    pub name: String,
    /// What is looked at.
    pub check: Check,
}

/// What is looked at.
#[derive(Clone, Debug, PartialEq)]
pub enum Check {
    /// A sampled metric against bounds.
    Metric(MetricCheck),
    /// How often and when something happened.
    Event(EventCheck),
    /// The exact content of a partition's log, one line a record: `40 trip-9001`.
    Log {
        /// `TOPIC-N`.
        partition: String,
        /// The lines, in offset order.
        offsets: Vec<String>,
    },
    /// What must not be in the ledger.
    No(Vec<Harm>),
}

/// A sampled metric against bounds.
#[derive(Clone, Debug, PartialEq)]
pub struct MetricCheck {
    /// A metric path such as `ledger.records-acked`. With `*`, every match must satisfy the bound.
    pub path: String,
    /// Which samples.
    pub window: Window,
    /// What they must satisfy.
    pub bound: Bound,
}

/// Which samples an expectation looks at.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Window {
    /// The last sample at or before this time.
    At(SimTime),
    /// Samples from one time to another (both included), reduced to one value.
    Reduced {
        /// First time.
        from: SimTime,
        /// Last time.
        to: SimTime,
        /// How.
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

/// What a value must satisfy.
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
    /// Whether `value` satisfies it.
    pub fn holds(self, value: f64) -> bool {
        match self {
            Self::Below(limit) => value < limit,
            Self::Above(limit) => limit < value,
            Self::Between(low, high) => low <= value && value <= high,
            Self::Equals(0.0) => value == 0.0,
            Self::Equals(wanted) => (value - wanted).abs() <= half_of_digit(decimals(wanted)),
        }
    }

    /// Equality at the precision of `written`, where trailing zeros count: `0.40` or `4.0e-1`.
    pub(crate) fn equal_to(wanted: f64, written: &str) -> Self {
        let (digits, exponent) = written.split_once(['e', 'E']).unwrap_or((written, "0"));
        let fraction = digits.split_once('.').map_or(0, |(_, it)| it.len() as i64);
        let places = fraction.saturating_sub(exponent.parse().unwrap_or(0));
        if wanted == 0.0 || places <= decimals(wanted) {
            return Self::Equals(wanted);
        }
        let half = half_of_digit(places);
        Self::Between(wanted - half, wanted + half)
    }
}

/// The decimal places of a number's shortest form: 1 for 0.4, 0 for 30720.
fn decimals(number: f64) -> i64 {
    let text = format!("{number}");
    text.split_once('.').map_or(0, |(_, it)| it.len() as i64)
}

/// 0.05 for one decimal place.
fn half_of_digit(places: i64) -> f64 {
    // Slightly more, so that a value on the edge is not lost to its binary representation.
    0.5 * libm::pow(10.0, -places as f64) * (1.0 + 1e-9)
}

/// How often and when something happened.
#[derive(Clone, Debug, PartialEq)]
pub struct EventCheck {
    /// What.
    pub event: EventKind,
    /// Only at this producer.
    pub producer: Option<ProducerIndex>,
    /// When the first must come, and how far from it at most.
    pub first_at: Option<(SimTime, SimSpan)>,
    /// Fewest, in all.
    pub at_least: u64,
    /// Most, in all; `None` is any number.
    pub at_most: Option<u64>,
}

/// A kind of fact, or an exception that the application received.
#[derive(Clone, Debug, PartialEq)]
pub enum EventKind {
    /// Thrown or in a callback; a superclass matches its subclasses. One count a `send()` or batch.
    Exception(ErrorClass),
    /// A kind of fact by its name, as `kdrill`'s event pane shows it: `leader-changed`.
    Fact(String),
}

/// What must not be in the ledger.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Harm {
    /// A record was acknowledged and no log holds it.
    AcknowledgedLoss,
    /// A record stands more than once in a log.
    Duplicate,
    /// Records of one producer and partition stand in another order than they were sent in.
    Reorder,
    /// A key has records on more than one partition.
    SplitKey,
    /// A group reads a record after a later one of its key.
    OutOfOrderRead,
    /// A record's callback brought an error, and a log holds it all the same.
    FailedPresent,
}
