//! Renders the Prometheus exporter's pages from a copy of a run's metrics: `/metrics`, one page for
//! each scrape target, and the list of targets.

use std::sync::Arc;

use super::targets::{Scraped, Targets};
use crate::compact::{Sort, SortedSet};
use crate::insight::observation::exposition::{Kind, Naming, Profile, Role, Target, UP};
use crate::insight::observation::metrics::registry::Origin;
use crate::insight::observation::metrics::{Metric, inventory};
use crate::report::Measured;
use crate::report::openmetrics::{Families, labels};
use crate::session::Session;
use crate::sim::config::Config;
use crate::sim::time::SimTime;

/// The main scrape path.
pub(super) const PATH: &str = "/metrics";
/// The path of HTTP service discovery.
pub(super) const DISCOVERY_PATH: &str = "/targets";
/// The most metrics served in addition to the sampled ones.
const UNSAMPLED_MAX: usize = 8_192;
/// The most series of brokers, controllers and `kafka_exporter` that `/metrics` adds to those under
/// kdrill's own names.
const MERGED_MAX: usize = 4_096;

pub(super) enum Page {
    Metrics(String),
    Json(String),
    /// The target's process is dead or hangs.
    Down,
    Missing,
}

/// The metric values of a run at one time.
#[derive(Debug)]
pub(super) struct Scrape {
    scenario: String,
    naming: Naming,
    config: Arc<Config>,
    at: SimTime,
    /// All sampled metrics, and those that the registry marks as served; none on call.
    values: Vec<(Metric, f64)>,
    /// Whether [`UNSAMPLED_MAX`] left some out.
    is_limited: bool,
    targets: Arc<Targets>,
}

/// The labels common to all series of a page: the scenario's name, and any others.
type Common<'a> = (Option<&'a str>, &'a [(String, String)]);

impl Scrape {
    /// Copies the session's current metric values, without formatting them.
    pub(super) fn of(session: &Session, naming: Naming, previous: Option<&Self>) -> Self {
        let insight = session.insight();
        let simulation = session.simulation();
        let config = simulation.shared_config();
        let sampled = insight.sampler().tracked().map(|(metric, _)| metric);
        let mut unsampled = inventory::select(config, |it| it.is_served)
            .filter(|&metric| insight.series(metric).is_none());
        let values = sampled
            .chain(unsampled.by_ref().take(UNSAMPLED_MAX))
            .take_while(|_| !session.is_on_call())
            .filter(|metric| metric.is_exported(simulation))
            .filter_map(|metric| Some((metric, insight.value(metric, simulation)?)))
            .collect();
        let targets = previous
            .filter(|it| it.naming == naming && it.targets.can_be_reused(session))
            .map_or_else(
                || Arc::new(Targets::of(session, &naming)),
                |it| Arc::clone(&it.targets),
            );
        Self {
            scenario: session.shown_name().to_owned(),
            naming,
            config: Arc::clone(config),
            at: session.now(),
            values,
            is_limited: unsampled.next().is_some(),
            targets,
        }
    }

    /// The page at `path`. Metrics have no timestamps, so the scraper's clock applies.
    pub(super) fn page(&self, path: &str, host: &str) -> Page {
        if path == DISCOVERY_PATH {
            return Page::Json(self.targets.discovery(host, &self.scenario));
        }
        let mut families = Families::default();
        if path == PATH && self.naming.profile == Profile::Kdrill && !self.targets.is_on_call {
            self.push_own_names(&mut families);
        } else if path == PATH {
            for scraped in &self.targets.all {
                let common = (Some(self.scenario.as_str()), scraped.labels.as_slice());
                let up = scraped.is_up.into();
                push(&mut families, (UP, Kind::Gauge), &[], common, up);
                self.push_target(&mut families, scraped, common);
            }
        } else {
            match self.targets.find(path) {
                Some(it) if it.is_up => self.push_target(&mut families, it, (None, &[])),
                Some(_) => return Page::Down,
                None => return Page::Missing,
            }
        }
        Page::Metrics(families.scraped())
    }

    fn push_target(&self, families: &mut Families, scraped: &Scraped, common: Common<'_>) {
        let profile = self.naming.profile;
        for &(family, subject, value) in &scraped.values {
            let own = family.labels(profile, subject, &self.targets.config);
            push(families, (&family.name, family.kind), &own, common, value);
        }
        if scraped.target == Target::Simulator && !self.targets.is_on_call {
            let role = |it: &Metric| profile.role(it.scope, it.definition());
            let values = self
                .values
                .iter()
                .filter(|it| role(&it.0) == Some(Role::Simulator));
            self.push_values(families, values, self.is_limited, common);
        }
    }

    /// Merges all targets under kdrill's own names. Scopes with many subjects are dropped first.
    fn push_own_names(&self, families: &mut Families) {
        let known: SortedSet<_> = self.values.iter().map(|it| it.0).collect();
        let scraped = self.targets.all.iter().flat_map(|it| &it.values);
        let mut more: Vec<_> = scraped
            .filter(|(family, ..)| family.name.starts_with("kafka_"))
            .map(|&(family, subject, value)| (family, family.metric(subject), value))
            .filter(|(_, it, _)| it.definition().origin != Origin::Other)
            .filter(|(family, it, _)| {
                let definition = it.definition();
                family.name != definition.prometheus
                    || !(definition.is_served || known.contains(it))
            })
            .collect();
        more.stable_sort_by_key(|(family, ..)| family.scope);
        let added: Vec<_> = self.naming.added_labels().cloned().collect();
        let common = (Some(self.scenario.as_str()), added.as_slice());
        for &(family, metric, value) in more.iter().take(MERGED_MAX) {
            let own = metric.labels(&self.targets.config);
            push(families, (&family.name, family.kind), &own, common, value);
        }
        let is_limited = self.is_limited || more.len() > MERGED_MAX;
        self.push_values(families, self.values.iter(), is_limited, common);
    }

    fn push_values<'a>(
        &self,
        families: &mut Families,
        values: impl Iterator<Item = &'a (Metric, f64)>,
        is_limited: bool,
        common: Common<'_>,
    ) {
        for &(metric, value) in values {
            let family = (metric.definition().prometheus.as_str(), Kind::Gauge);
            let own = metric.labels(&self.config);
            push(families, family, &own, common, value);
        }
        for (name, value) in [
            ("kdrill_simulated_seconds", self.at.as_seconds()),
            ("kdrill_scrape_limit_reached", is_limited.into()),
        ] {
            push(families, (name, Kind::Gauge), &[], common, value);
        }
    }
}

fn push(
    families: &mut Families,
    family: (&str, Kind),
    own: &[(&str, String)],
    (run, more): Common<'_>,
    value: f64,
) {
    families.push(
        family,
        labels(run, own, more),
        Measured::new(Some(value)),
        None,
    );
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::{self, Overrides, Source};
    use crate::session::Memory;

    fn is_limited(producers: u32) -> bool {
        let text = format!(
            "scenario = {{ title = 'Fleet', duration = '1s' }}
            cluster = {{ brokers = 1 }}
            topic = [{{ name = 't', partitions = 1, replication-factor = 1 }}]
            [[producer]]
            name = 'app'
            count = {producers}
            load = [{{ topic = 't', rate = 1 }}]"
        );
        let name = "fleet".to_owned();
        let scenario = scenario::open(Source::Text { name, text }, &Overrides::default()).unwrap();
        let session = Session::open(scenario, Memory::ForwardsOnly);
        Scrape::of(&session, session.naming().clone(), None).is_limited
    }

    #[test]
    fn only_a_large_fleet_reaches_the_limit_on_unsampled_series() {
        // Each producer has about 100.
        assert!(!is_limited(60));
        assert!(is_limited(120));
    }
}
