//! Released adapters that list a run's metrics as [`Metric`] values.

use super::select;
use crate::insight::metrics::MetricId;
use crate::insight::metrics::metric::Metric;
use crate::sim::config::Config;
use crate::text::pattern::matches;

/// Every [`Metric`] whose path matches `pattern`, in which `*` stands for any text.
pub fn matching(pattern: &str, config: &Config) -> impl Iterator<Item = Metric> {
    all(config).filter(move |&metric| matches(pattern, &MetricId::from(metric).path(config)))
}

/// Every [`Metric`]; kinds with few subjects come first.
pub fn all(config: &Config) -> impl Iterator<Item = Metric> {
    select(config, |_| true).filter_map(MetricId::released)
}
