//! The Prometheus name and labels under which a report exports a sampled metric series.

/// The identity of a Prometheus series.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Exposed {
    /// The metric's name.
    pub name: String,
    /// Its labels with their values, in order.
    pub labels: Vec<(&'static str, String)>,
}
