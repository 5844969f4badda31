//! The Prometheus name and labels of a metric.

use crate::insight::metrics::MetricId;
use crate::sim::config::Config;

/// The identity of a Prometheus series.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Exposed {
    /// The metric's name.
    pub name: String,
    /// Its labels with their values, in order.
    pub labels: Vec<(&'static str, String)>,
}

pub(super) fn exposed(metric: MetricId, config: &Config) -> Exposed {
    Exposed {
        name: metric.definition().prometheus.clone(),
        labels: metric.labels(config),
    }
}
