//! Released adapters that convert between metric paths and [`Metric`] values.

use super::{PathProblem, resolve};
use crate::insight::metrics::MetricId;
use crate::insight::metrics::metric::Metric;
use crate::sim::config::Config;

/// The metric that `path` names. Fails for metrics that [`Metric`] has no variant for.
pub fn parse(path: &str, config: &Config) -> Result<Metric, PathProblem> {
    let metric = resolve(path, config)?.released();
    metric.ok_or_else(|| PathProblem::plain(format!("`Metric` has no variant for `{path}`")))
}

/// The path of a metric.
pub fn show(metric: Metric, config: &Config) -> String {
    MetricId::from(metric).path(config)
}
