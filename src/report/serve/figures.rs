//! What a scrape sees: all that is sampled, all that Kafka's own monitoring has, and the ledger.

use std::sync::Arc;

use crate::insight::metrics::inventory;
use crate::insight::metrics::metric::{BrokerFigure, Metric, PartitionFigure, ProducerFigure};
use crate::report::Measured;
use crate::report::exposition::{Exposed, exposed};
use crate::report::openmetrics::Families;
use crate::session::Session;
use crate::sim::config::Config;
use crate::sim::time::SimTime;

/// Figures that are read beside the sampled ones at most.
const UNSAMPLED_MAX: usize = 4_096;

/// A run at one moment.
#[derive(Debug)]
pub(super) struct Figures {
    scenario: String,
    config: Arc<Config>,
    at: SimTime,
    values: Vec<(Metric, f64)>,
    /// Whether [`UNSAMPLED_MAX`] left some out.
    is_limited: bool,
}

impl Figures {
    /// Copies the numbers.
    pub(super) fn of(session: &Session) -> Self {
        let (insight, config) = (session.insight(), session.simulation().shared_config());
        let sampled = insight.sampler().all().map(|(metric, _)| metric);
        let mut unsampled = inventory::all(config)
            .filter(|&metric| is_monitored(metric) && insight.series(metric).is_none());
        let values = sampled
            .chain(unsampled.by_ref().take(UNSAMPLED_MAX))
            .filter_map(|metric| Some((metric, insight.latest(metric, session.simulation())?)))
            .collect();
        Self {
            scenario: session.scenario().name.clone(),
            config: Arc::clone(config),
            at: session.now(),
            values,
            is_limited: unsampled.next().is_some(),
        }
    }

    /// In Prometheus' text format, without moments: the scraper's clock counts.
    pub(super) fn text(&self) -> String {
        let of_run = [
            ("kdrill_simulated_seconds", self.at.as_seconds()),
            ("kdrill_scrape_limit_reached", f64::from(self.is_limited)),
        ];
        let of_run = of_run.map(|(name, value)| {
            let (name, labels) = (name.to_owned(), Vec::new());
            (Exposed { name, labels }, value)
        });
        let values = self.values.iter();
        let named = values.map(|&(metric, value)| (exposed(metric, &self.config), value));
        let mut families = Families::default();
        for (exposed, value) in named.chain(of_run) {
            families.push(&self.scenario, &exposed, Measured::new(Some(value)), None);
        }
        families.text()
    }
}

/// Whether a figure is served although nobody asked for it.
const fn is_monitored(metric: Metric) -> bool {
    use PartitionFigure::{InSyncReplicas, LogEndOffset, LogStartOffset};
    matches!(
        metric,
        Metric::Producer(_, ProducerFigure::Client(_))
            | Metric::ProducerTopic(..)
            | Metric::ProducerNode(..)
            | Metric::Rdkafka(..)
            | Metric::Member(..)
            | Metric::Ledger(_)
            | Metric::Broker(_, BrokerFigure::LeaderCount)
            | Metric::Partition(_, InSyncReplicas | LogEndOffset | LogStartOffset)
    )
}
