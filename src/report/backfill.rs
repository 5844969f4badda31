//! Collects the series of headless runs for `--format openmetrics`, which backfills Prometheus,
//! under the chosen naming profile.
//!
//! With kdrill's own names, these are the sampled series. Any other profile scrapes every target
//! during the run, and adds the sampled series that only the simulator has.

use super::Measured;
use super::build::series;
use super::openmetrics::{Families, RunNames, labels};
use super::serve::targets::Targets;
use crate::insight::observation::exposition::{Kind, Profile, Role, UP};
use crate::insight::observation::metrics::Metric;
use crate::session::Session;
use crate::sim::time::{SimSpan, SimTime};

const INTERVAL_SECONDS_MIN: u64 = 5;
/// The scrape interval grows so that a run has at most about this many samples.
const SAMPLES_MAX: u64 = 500_000;

#[derive(Default)]
pub(crate) struct Backfill {
    families: Families,
    names: RunNames,
    /// The current run's `scenario` label.
    run: String,
    next_scrape: SimTime,
}

impl Backfill {
    pub(crate) fn begin(&mut self, session: &Session) {
        self.run = self.names.next(&session.scenario().name);
        self.next_scrape = match session.naming().profile {
            Profile::Kdrill => SimTime::NEVER,
            _ => SimTime::ZERO,
        };
    }

    /// The run has to stop here for [`Backfill::scrape_if_due`].
    pub(crate) const fn next_scrape(&self) -> SimTime {
        self.next_scrape
    }

    pub(crate) fn scrape_if_due(&mut self, session: &Session) {
        if session.now() < self.next_scrape {
            return;
        }
        let naming = session.naming();
        let profile = naming.profile;
        let config = session.simulation().config();
        let at = Some(config.start_epoch_ms as f64 / 1e3 + session.now().as_seconds());
        let mut samples = 0;
        for target in Targets::of(session, naming).all {
            let mut push = |family, more: &[_], value| {
                let labels = labels(Some(&self.run), more, &target.labels);
                self.families
                    .push(family, labels, Measured::new(Some(value)), at);
                samples += 1;
            };
            push((UP, Kind::Gauge), &[], target.is_up.into());
            for (family, subject, value) in target.values {
                let more = family.labels(profile, subject, config);
                push((&family.name, family.kind), &more, value);
            }
        }
        let seconds = (session.end().as_millis() / 1000).saturating_mul(samples) / SAMPLES_MAX;
        self.next_scrape = session.now() + SimSpan::from_seconds(seconds.max(INTERVAL_SECONDS_MIN));
    }

    /// Adds the sampled series of a run that is over.
    pub(crate) fn end(&mut self, session: &Session) {
        let naming = session.naming();
        let sampler = session.insight().sampler();
        let keeps = |metric: Metric, at| match naming.profile {
            Profile::Kdrill => metric
                .exporting_broker()
                .is_none_or(|it| sampler.was_serving(it, at)),
            profile => profile.role(metric.scope, metric.definition()) == Some(Role::Simulator),
        };
        let added: Vec<_> = naming.added_labels().cloned().collect();
        let start_epoch_ms = session.simulation().config().start_epoch_ms;
        for row in series(session, keeps) {
            self.families
                .push_row((&self.run, &added), start_epoch_ms, &row);
        }
    }

    pub(crate) fn text(self) -> String {
        self.families.openmetrics()
    }
}
