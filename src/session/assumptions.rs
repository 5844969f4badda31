//! What a result takes for granted: values that an import has guessed, hardware without limits, and
//! the simplifications that decide a comparison.

use serde::{Deserialize, Serialize};

use super::Session;
use crate::command::units::duration;
use crate::compact::push_new;
use crate::insight::diagnosis::why::Demand;
use crate::kafka::settings::CompressionType;
use crate::scenario::{REQUEST_TIME_DEFAULT, RTT_DEFAULT};
use crate::sim::Simulation;
use crate::sim::ids::ProducerIndex;
use crate::sim::workload::payload;
use crate::text::strings::{escaped, listed};

/// From this load on each broker, modest hardware may be the limit. With three replicas, these
/// bytes per second are half of a 125 MB/s disk or of a 1 Gbit/s interface.
const HEAVY_BYTES: f64 = 20e6;
const HEAVY_RECORDS: f64 = 50e3;

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Assumptions {
    /// Such as `partitions=12`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    guesses: Vec<String>,
    /// Empty unless the result depends on them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unlimited: Vec<Resource>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    simplifications: Vec<Simplification>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Simplification {
    IncompressibleValues,
    CompressionLevelTime,
    DefaultRequestTime,
    DefaultRoundTrip,
}

impl Simplification {
    fn text(self) -> String {
        match self {
            Self::IncompressibleValues => {
                "Values are treated as incompressible; give them `compresses-to` or a `sample`."
                    .to_owned()
            }
            Self::CompressionLevelTime => {
                "The time that a compression level takes is not simulated.".to_owned()
            }
            Self::DefaultRequestTime => format!(
                "A broker handles a request in {REQUEST_TIME_DEFAULT}, the default \
                 `cluster.request-time`."
            ),
            Self::DefaultRoundTrip => {
                format!("A round trip takes {RTT_DEFAULT}, the default `cluster.link.rtt`.")
            }
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Resource {
    Disks,
    NetworkInterfaces,
    Cpus,
}

fn compresses(producer: ProducerIndex, simulation: &Simulation) -> bool {
    let codec = simulation.client_settings(producer).codec();
    codec.compression.codec != CompressionType::None
        || !simulation.config().producers[producer.index()]
            .curves
            .is_empty()
}

impl Assumptions {
    /// `is_sizing` says that the question is about capacity, whatever the load.
    pub(crate) fn of(session: &Session, is_sizing: bool) -> Self {
        let simulation = &session.simulation;
        let config = simulation.config();
        let demands = config
            .producer_indices()
            .map(|it| session.insight.demand(simulation, it, None));
        let demand: Demand = demands.sum();
        let brokers = config.brokers.len() as f64;
        let is_heavy = HEAVY_BYTES * brokers <= demand.bytes
            || HEAVY_RECORDS * brokers <= demand.records
            || simulation
                .exact_producers()
                .any(|it| simulation.is_unpaced(it));
        let mut unlimited = Vec::new();
        if (is_sizing || is_heavy) && !session.is_live() {
            if config.brokers.iter().any(|it| it.append_rate.is_none()) {
                unlimited.push(Resource::Disks);
            }
            let mut hosts = config
                .broker_indices()
                .map(|it| simulation.config().broker_host(it));
            if hosts.any(|it| it.bandwidth.is_none()) {
                unlimited.push(Resource::NetworkInterfaces);
            }
            unlimited.push(Resource::Cpus);
        }
        let is_level = |key: &str| key.starts_with("compression.") && key.ends_with("level");
        let has_level = simulation.exact_producers().any(|it| {
            let mut given = config.producers[it.index()].given.iter();
            compresses(it, simulation) && given.any(|(key, _)| is_level(key))
        });
        Self {
            guesses: session.scenario().guesses.clone(),
            unlimited,
            simplifications: Vec::from_iter(
                has_level.then_some(Simplification::CompressionLevelTime),
            ),
        }
    }

    /// [`Assumptions::of`] for a run that is compared with others.
    pub(crate) fn of_compared(session: &Session, is_sizing: bool) -> Self {
        let simulation = &session.simulation;
        let config = simulation.config();
        let mut all = Self::of(session, is_sizing);
        let mut add = |simplification, applies| {
            if applies {
                push_new(&mut all.simplifications, simplification);
            }
        };

        for index in simulation.exact_producers() {
            let producer = &config.producers[index.index()];
            add(
                Simplification::IncompressibleValues,
                compresses(index, simulation) && !producer.loads.iter().all(payload::is_known),
            );
            // These two limit the rate of a load that waits for its responses.
            if simulation.is_unpaced(index) || producer.waits_for_results() {
                let mut brokers = config.brokers.iter();
                add(
                    Simplification::DefaultRequestTime,
                    brokers.all(|it| duration(REQUEST_TIME_DEFAULT) == Ok(it.request_time)),
                );
                add(
                    Simplification::DefaultRoundTrip,
                    config.links.is_empty()
                        && duration(RTT_DEFAULT) == Ok(config.link.latency.times(2)),
                );
            }
        }
        all
    }

    /// What any of several runs assumes, in any order of them.
    pub(crate) fn union<'a>(runs: impl IntoIterator<Item = &'a Self>) -> Self {
        let mut all = Self::default();
        for run in runs.into_iter().collect::<crate::compact::SortedSet<_>>() {
            for guess in &run.guesses {
                push_new(&mut all.guesses, guess.clone());
            }
            for &resource in &run.unlimited {
                push_new(&mut all.unlimited, resource);
            }
            for &simplification in &run.simplifications {
                push_new(&mut all.simplifications, simplification);
            }
        }
        all
    }

    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Each label with its escaped text.
    pub(crate) fn rows(&self) -> Vec<(&'static str, String)> {
        let mut rows = Vec::new();
        if !self.guesses.is_empty() {
            let mark = crate::scenario::guesses::MARK;
            let guesses = escaped(&self.guesses.join(", "));
            rows.push((
                "Guessed",
                format!("{guesses}. To confirm one, remove its `{mark}`."),
            ));
        }
        let names = self.unlimited.iter().map(|it| match it {
            Resource::Disks => "disks",
            Resource::NetworkInterfaces => "network interfaces",
            Resource::Cpus => "CPUs",
        });
        let mut assumed = Vec::new();
        if !self.unlimited.is_empty() {
            let names = listed(&names.collect::<Vec<_>>(), "and");
            assumed.push(format!("Unlimited throughput of {names}."));
        }
        assumed.extend(self.simplifications.iter().map(|it| it.text()));
        if !assumed.is_empty() {
            rows.push(("Assumed", assumed.join(" ")));
        }
        rows
    }

    /// The rows as indented lines of 80 columns.
    pub(crate) fn text(&self) -> String {
        let mut text = String::new();
        for (label, row) in self.rows() {
            crate::text::wrap::labelled(&mut text, &format!("  {label}"), 11..80, &row);
        }
        text
    }

    /// The fields that it adds to a JSON report.
    pub(crate) fn fields(&self) -> serde_json::Map<String, serde_json::Value> {
        serde_json::json!(self)
            .as_object()
            .cloned()
            .unwrap_or_default()
    }
}
