//! Exposes a run's metrics with the names and labels that a real monitoring stack, such as Strimzi
//! or the JMX exporter, would give them in Prometheus.
//!
//! A [`Profile`] selects a catalog of [`Family`]s. Each [`Target`] is one scraped process, which
//! reports the families of its role. Scraping only reads, and needs no sampled series.

mod catalog;
mod target;

use std::fmt;
use std::str::FromStr;

use strum::VariantNames;

use crate::insight::observation::metrics::reading::Reading;
use crate::promql::Labels;
use crate::sim::Simulation;
use crate::text::strings::{escaped, listed};

pub(crate) use catalog::{Family, Kind, Role};
pub(crate) use target::Target;

/// Prometheus' own series for each target.
pub(crate) const UP: &str = "up";
/// The name prefix of series that only a simulator can report.
pub(crate) const SIMULATOR_PREFIX: &str = "kdrill_";

/// The label that tells the kinds of target apart.
const JOB: &str = "job";

const PROFILES: [(&str, Profile); 6] = [
    ("kdrill", Profile::Kdrill),
    ("strimzi", Profile::Strimzi),
    ("jmx", Profile::Jmx),
    ("confluent", Profile::Jmx),
    ("grafana", Profile::Jmx),
    ("wikimedia", Profile::Wikimedia),
];

/// Overriding one of these would merge distinct series.
const IDENTIFYING: [&str; 17] = [
    "instance",
    "scenario",
    "broker",
    "topic",
    "partition",
    "request",
    "quantile",
    "clientId",
    "clientid",
    "client_type",
    "node_id",
    "producer",
    "member",
    "group",
    "consumergroup",
    "transactional_id",
    "client_id",
];

/// A monitoring stack's conventions for names and labels.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, strum::VariantArray)]
pub(crate) enum Profile {
    /// The names in the metric reference; all are gauges.
    #[default]
    Kdrill,
    /// Lower case; `PerSec` becomes `_total` and `Percent` becomes `_percent`.
    Strimzi,
    /// The lower-case `MBean` name, as in Confluent's and Grafana's rules.
    Jmx,
    /// Strimzi's suffixes with the `MBean`'s capitals.
    Wikimedia,
}

impl Profile {
    /// The accepted profile names, including aliases.
    pub(crate) const NAMES: &[&str] = &{
        let mut names = [""; PROFILES.len()];
        let mut index = 0;
        while index < names.len() {
            names[index] = PROFILES[index].0;
            index += 1;
        }
        names
    };
}

impl FromStr for Profile {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let found = PROFILES.iter().find(|(name, _)| *name == text);
        found.map(|&(_, profile)| profile).ok_or_else(|| {
            let known = listed(Self::NAMES, "or");
            format!(
                "unknown naming profile `{}`; expected {known}",
                escaped(text)
            )
        })
    }
}

impl fmt::Display for Profile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let found = PROFILES.iter().find(|(_, profile)| profile == self);
        f.write_str(found.map_or("", |(name, _)| name))
    }
}

/// A profile, and the labels that the user adds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Naming {
    pub(crate) profile: Profile,
    /// Each passes [`check_label`]. They override the profile's; an empty value removes one.
    pub(crate) labels: Vec<(String, String)>,
}

/// Receives a series' name, its labels in no particular order, and its value.
type Sink<'a> = dyn FnMut(&str, &[(&str, &str)], f64) + 'a;

impl Naming {
    /// Adds `[TARGET:]NAME=VALUE`, unless the label has another value already.
    pub(crate) fn set_label(&mut self, label: &str) -> Result<(), String> {
        let (name, value) = label
            .split_once('=')
            .ok_or("expected NAME=VALUE, such as env=prod")?;
        check_label(name)?;
        match self.labels.iter().find(|(known, _)| known == name) {
            None => self.labels.push((name.to_owned(), value.to_owned())),
            Some((_, earlier)) if earlier == value => {}
            Some((_, earlier)) => {
                return Err(escaped(&format!(
                    "label `{name}` cannot be both `{earlier}` and `{value}`"
                )));
            }
        }
        Ok(())
    }

    /// Every name that [`Naming::scrape`] can produce, some of them more than once.
    pub(crate) fn metric_names(&self) -> impl Iterator<Item = &'static str> + use<> {
        let families = self.profile.catalog().iter();
        families.map(|it| it.name.as_str()).chain([UP])
    }

    /// The current value of every series whose name is wanted, with its target's labels.
    pub(crate) fn scrape(
        &self,
        run: &Reading<'_>,
        is_selected: &dyn Fn(&str) -> bool,
    ) -> Vec<(Labels, f64)> {
        let mut series = Vec::new();
        self.each_series(run, is_selected, &mut |name, labels, value| {
            let labels = labels.iter().copied().chain([("__name__", name)]);
            series.push((Labels::new(labels), value));
        });
        series
    }

    fn each_series(
        &self,
        run: &Reading<'_>,
        is_selected: &dyn Fn(&str) -> bool,
        out: &mut Sink<'_>,
    ) {
        let simulation = run.simulation;
        let catalog = self.profile.catalog().iter();
        let families: Vec<_> = catalog.filter(|it| is_selected(&it.name)).collect();
        let includes_up = is_selected(UP);
        for (target, is_up) in Target::all(self.profile, run) {
            if !includes_up && !families.iter().any(|it| it.role == target.role()) {
                continue;
            }
            let target_labels = self.target_labels(target, simulation);
            let mut target_labels: Vec<_> = target_labels
                .iter()
                .map(|(k, v)| (k.as_str(), v.as_str()))
                .collect();
            if includes_up {
                out(UP, &target_labels, is_up.into());
            }
            if let Some(job) = self.borrowed_job(target) {
                target_labels.retain(|it| it.0 != JOB);
                target_labels.push((JOB, job));
            }
            if is_up {
                for (family, subject, value) in target.read(self.profile, &families, run) {
                    let more = family.labels(self.profile, subject, simulation.config());
                    let mut all = Vec::with_capacity(target_labels.len() + more.len());
                    all.extend_from_slice(&target_labels);
                    all.extend(more.iter().map(|(k, v)| (*k, v.as_str())));
                    out(&family.name, &all, value);
                }
            }
        }
    }

    /// The labels that Prometheus attaches to everything it scrapes from a target.
    pub(crate) fn target_labels(
        &self,
        target: Target,
        simulation: &Simulation,
    ) -> Vec<(String, String)> {
        let set = self.labels_of(target);
        let defaults = target.labels(self.profile, simulation).into_iter();
        let kept = defaults.filter(|(name, _)| set.iter().all(|it| it.0 != *name));
        let kept = kept.map(|(name, value)| (name.to_owned(), value));
        let added = set.iter().filter(|it| !it.1.is_empty());
        kept.chain(added.map(|it| (it.0.to_owned(), it.1.to_owned())))
            .collect()
    }

    /// The user's labels for a target. One scoped to the target's kind overrides an unscoped one.
    fn labels_of(&self, target: Target) -> Vec<(&str, &str)> {
        let scoped = self.labels.iter().filter_map(|(key, value)| {
            let name = key.strip_prefix(target.kind())?.strip_prefix(':')?;
            Some((name, value.as_str()))
        });
        let mut labels: Vec<_> = scoped.collect();
        for (name, value) in self.labels.iter().filter(|it| !it.0.contains(':')) {
            let applies = name != JOB || value.is_empty() || matches!(target, Target::Broker(_));
            if applies && labels.iter().all(|it| it.0 != name) {
                labels.push((name, value));
            }
        }
        labels
    }

    /// The brokers' `job`, for the metrics of a dedicated controller that has none of its own.
    /// Rules that were written for combined nodes look for controller metrics there.
    fn borrowed_job(&self, target: Target) -> Option<&str> {
        let job = self.labels.iter().find(|it| it.0 == JOB)?;
        let borrows = matches!(target, Target::Controller(_))
            && self.labels_of(target).iter().all(|it| it.0 != JOB);
        borrows.then_some(&job.1)
    }

    /// The user's labels for sampled series, which have no target. In kdrill's own profile, those
    /// include the brokers' series.
    pub(crate) fn added_labels(&self) -> impl Iterator<Item = &(String, String)> {
        self.labels.iter().filter(|(name, value)| {
            let applies = name != JOB || self.profile == Profile::Kdrill;
            applies && !name.contains(':') && !value.is_empty()
        })
    }
}

/// Validates the `[TARGET:]NAME` of a label that the user adds.
fn check_label(key: &str) -> Result<(), String> {
    let name = match key.split_once(':') {
        None => key,
        Some((kind, name)) if Target::VARIANTS.contains(&kind) => name,
        Some((kind, _)) => {
            let kind = escaped(kind);
            let known = listed(Target::VARIANTS, "or");
            return Err(format!("unknown kind of target `{kind}`; expected {known}"));
        }
    };
    let is_valid = name.starts_with(|c: char| !c.is_ascii_digit())
        && !name.starts_with("__")
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    if !is_valid {
        Err(format!(
            "invalid label name `{}`; use letters, digits and `_`, and begin with neither a digit nor `__`",
            escaped(name)
        ))
    } else if IDENTIFYING.contains(&name) {
        Err(format!(
            "label `{name}` tells series apart and cannot be set"
        ))
    } else {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::sync::Arc;

    use strum::VariantArray;

    use super::*;
    use crate::insight::Insight;
    use crate::sim::tests::support::{rdkafka, world};
    use crate::sim::time::SimTime;

    #[test]
    fn every_scraped_series_is_unique_wanted_and_announced() {
        let mut config = world();
        config.producers.push(rdkafka("clicks", |_| {}));
        let config = Arc::new(config);
        let mut simulation = Simulation::new(Arc::clone(&config));
        let _ = simulation.advance_to(SimTime::from_seconds(1), u64::MAX);
        let mut insight = Insight::new(&config, simulation.focus(), &Arc::default());
        insight.sample(&simulation);
        for &profile in Profile::VARIANTS {
            let mut naming = Naming {
                profile,
                labels: Vec::new(),
            };
            naming.set_label("env=ours").unwrap();
            let names: BTreeSet<_> = naming.metric_names().collect();
            let mut seen = BTreeSet::new();
            let is_selected = |name: &str| !name.starts_with("kafka_log");
            naming.each_series(
                &insight.reading(&simulation),
                &is_selected,
                &mut |name, labels, _| {
                    let keys: BTreeSet<_> = labels.iter().map(|it| it.0).collect();
                    assert!(keys.len() == labels.len() && labels.contains(&("env", "ours")));
                    assert!(is_selected(name) && names.contains(name), "{name}");
                    assert!(
                        seen.insert(format!("{name} {labels:?}")),
                        "{profile}: {name}"
                    );
                },
            );
            for name in [
                "up ",
                "kafka_brokers ",
                "librdkafka_msg_cnt ",
                "kdrill_ledger_",
            ] {
                assert!(
                    seen.iter().any(|it| it.starts_with(name)),
                    "{profile}: {name}"
                );
            }
        }
    }
}
