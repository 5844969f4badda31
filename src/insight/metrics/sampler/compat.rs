//! The sampler's series by released [`Metric`].

use super::{Sampler, SeriesId, TooManySeries, reported};
use crate::insight::metrics::MetricId;
use crate::insight::metrics::metric::Metric;
use crate::insight::metrics::series::{Bucket, Series};
use crate::sim::config::Config;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;

impl Sampler {
    /// Samples `metric` from `start` (a multiple of the sample time) on, if it is not yet.
    pub fn ask(
        &mut self,
        metric: Metric,
        start: SimTime,
        config: &Config,
    ) -> Result<SeriesId, TooManySeries> {
        self.track(metric.into(), start, config)
    }

    /// All sampled metrics, in the order of their paths' parts.
    pub fn all(&self) -> impl Iterator<Item = (Metric, &Series)> {
        self.tracked()
            .filter_map(|(metric, series)| Some((metric.released()?, series)))
    }

    /// All samples of a client metric together, where they are summed up or kept as a series.
    pub fn summed(&self, metric: Metric) -> Option<&Bucket> {
        self.total(metric.into())
    }
}

/// Every metric of a producer's client, as far as a report lists them: of librdkafka's statistics
/// those of the client, of the first brokers and of the topics that its loads produce to.
pub fn client_metrics(config: &Config, producer: ProducerIndex) -> Vec<Metric> {
    reported(config, producer)
        .into_iter()
        .filter_map(MetricId::released)
        .collect()
}
