//! Released adapters that access the metric sampler's series by [`Metric`].

use super::{Sampler, SeriesId, TooManySeries, reported};
use crate::insight::metrics::MetricId;
use crate::insight::metrics::metric::Metric;
use crate::insight::metrics::series::{Bucket, Series};
use crate::sim::config::Config;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;

impl Sampler {
    /// Samples `metric` from `start`, a multiple of the sample interval, unless it already is.
    pub fn ask(
        &mut self,
        metric: Metric,
        start: SimTime,
        config: &Config,
    ) -> Result<SeriesId, TooManySeries> {
        self.track(metric.into(), start, config)
    }

    /// All sampled metrics, ordered by subject.
    pub fn all(&self) -> impl Iterator<Item = (Metric, &Series)> {
        self.tracked()
            .filter_map(|(metric, series)| Some((metric.released()?, series)))
    }

    /// The aggregate of a metric's samples, if it has a series or is aggregated for the report.
    pub fn summed(&self, metric: Metric) -> Option<&Bucket> {
        self.total(metric.into())
    }
}

/// The client metrics of a producer that a report lists. For librdkafka, these are the statistics
/// of the client, of the first brokers, and of the topics that its loads produce to.
pub fn client_metrics(config: &Config, producer: ProducerIndex) -> Vec<Metric> {
    reported(config, producer)
        .into_iter()
        .filter_map(MetricId::released)
        .collect()
}
