//! The Prometheus scrape targets of a run (brokers, clients and exporters): their current metric
//! values, and their list for HTTP service discovery.

use std::sync::Arc;

use serde_json::{Map, Value, json};

use crate::compact::SortedSet;
use crate::insight::observation::exposition::{Family, Naming, SIMULATOR_PREFIX, Target};
use crate::insight::observation::metrics::subject::Subject;
use crate::session::Session;
use crate::sim::config::Config;
use crate::sim::time::{SimSpan, SimTime};

/// With more series than this, targets are read only once per [`LARGE_INTERVAL`].
const LARGE: usize = 10_000;
const LARGE_INTERVAL: SimSpan = SimSpan::from_seconds(1);

#[derive(Debug)]
pub(crate) struct Targets {
    pub(super) config: Arc<Config>,
    at: SimTime,
    /// Whether the targets are limited to what a real operator could scrape.
    pub(super) is_on_call: bool,
    pub(crate) all: Vec<Scraped>,
}

#[derive(Debug)]
pub(crate) struct Scraped {
    pub(super) target: Target,
    pub(crate) is_up: bool,
    pub(crate) labels: Vec<(String, String)>,
    pub(crate) values: Vec<(&'static Family, Subject, f64)>,
}

impl Targets {
    pub(crate) fn of(session: &Session, naming: &Naming) -> Self {
        let simulation = session.simulation();
        let profile = naming.profile;
        let reading = session.insight().reading(simulation);
        let is_on_call = session.is_on_call();
        let families = if is_on_call {
            let all = profile.catalog().iter();
            all.filter(|it| !it.name.starts_with(SIMULATOR_PREFIX))
                .collect()
        } else {
            profile.real_families()
        };
        let scrape = |(target, is_up): (Target, bool)| Scraped {
            target,
            is_up,
            labels: naming.target_labels(target, simulation),
            values: if is_up {
                target.read(profile, &families, &reading)
            } else {
                Vec::new()
            },
        };
        let mut all: Vec<_> = Target::all(profile, &reading)
            .into_iter()
            .map(scrape)
            .collect();
        if is_on_call {
            // Under kdrill's own names, the simulator reports in place of each partition's leader.
            let views = reading.partitions.iter();
            let led = views.filter(|it| it.leader.is_some_and(|it| simulation.is_serving(it)));
            let led: SortedSet<_> = led.map(|it| Subject::Partition(it.name())).collect();
            all.retain_mut(|it| {
                if it.target == Target::Simulator {
                    it.values.retain(|(_, subject, _)| led.contains(subject));
                }
                it.target != Target::Simulator || !it.values.is_empty()
            });
        }
        Self {
            config: Arc::clone(simulation.shared_config()),
            at: session.now(),
            is_on_call,
            all,
        }
    }

    /// Whether this is a large reading that is still recent enough to serve again.
    pub(super) fn can_be_reused(&self, session: &Session) -> bool {
        self.all.iter().map(|it| it.values.len()).sum::<usize>() > LARGE
            && Arc::ptr_eq(&self.config, session.simulation().shared_config())
            && (self.at..self.at + LARGE_INTERVAL).contains(&session.now())
            && !session.is_over()
            && self.is_on_call == session.is_on_call()
    }

    pub(super) fn find(&self, path: &str) -> Option<&Scraped> {
        self.all.iter().find(|it| self.path(it.target) == path)
    }

    /// The JSON for `http_sd_configs`. All targets are at `host`, under different paths.
    pub(super) fn discovery(&self, host: &str, scenario: &str) -> String {
        let group = |scraped: &Scraped| {
            let labels = scraped.labels.iter().cloned();
            let mut labels: Map<_, _> = labels.map(|(name, value)| (name, value.into())).collect();
            labels.insert("scenario".to_owned(), scenario.into());
            labels.insert(
                "__metrics_path__".to_owned(),
                self.path(scraped.target).into(),
            );
            json!({ "targets": [host], "labels": labels })
        };
        format!("{:#}\n", self.all.iter().map(group).collect::<Value>())
    }

    fn path(&self, target: Target) -> String {
        let id = |broker: usize| self.config.brokers[broker].id;
        match target {
            Target::Broker(it) => format!("/metrics/broker/{}", id(it.index())),
            Target::Disk(it) => format!("/metrics/disk/{}", id(it.index())),
            Target::Controller(it) => format!("/metrics/controller/{it}"),
            Target::Producer(it) => format!("/metrics/producer/{it}"),
            Target::Consumer(it) => format!("/metrics/consumer/{it}"),
            Target::KafkaExporter => "/metrics/kafka-exporter".to_owned(),
            Target::Burrow => "/metrics/burrow".to_owned(),
            Target::Simulator => "/metrics/kdrill".to_owned(),
        }
    }
}
