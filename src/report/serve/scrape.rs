//! The content of `/metrics`: all sampled metrics, and those that the registry marks as served.

use std::sync::Arc;

use crate::insight::metrics::{MetricId, inventory};
use crate::report::Measured;
use crate::report::exposition::{Exposed, exposed};
use crate::report::openmetrics::Families;
use crate::session::Session;
use crate::sim::config::Config;
use crate::sim::time::SimTime;

/// The most metrics served in addition to the sampled ones.
const UNSAMPLED_MAX: usize = 4_096;

/// A run at one moment.
#[derive(Debug)]
pub(super) struct Scrape {
    scenario: String,
    config: Arc<Config>,
    at: SimTime,
    values: Vec<(MetricId, f64)>,
    /// Whether [`UNSAMPLED_MAX`] left some out.
    is_limited: bool,
}

impl Scrape {
    /// Copies the numbers.
    pub(super) fn of(session: &Session) -> Self {
        let (insight, config) = (session.insight(), session.simulation().shared_config());
        let sampled = insight.sampler().tracked().map(|(metric, _)| metric);
        // The limit drops added metrics before released ones.
        let mut unsampled = inventory::select(config, |it| it.is_served && it.is_released)
            .chain(inventory::select(config, |it| {
                it.is_served && !it.is_released
            }))
            .filter(|&metric| insight.sampler().series_of(metric).is_none());
        let values = sampled
            .chain(unsampled.by_ref().take(UNSAMPLED_MAX))
            .filter_map(|metric| Some((metric, insight.value(metric, session.simulation())?)))
            .collect();
        Self {
            scenario: session.scenario().name.clone(),
            config: Arc::clone(config),
            at: session.now(),
            values,
            is_limited: unsampled.next().is_some(),
        }
    }

    /// In Prometheus' text format, without timestamps: the scraper's clock counts.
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
