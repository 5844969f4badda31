//! Reads the measures of a lesson. A gauge samples like an expectation, but has no bound and
//! yields a number.

use super::matches;
use super::metric::MetricState;
use crate::insight::observation::metrics::sampler::Sampler;
use crate::insight::observation::names;
use crate::insight::observation::subject::Subject;
use crate::insight::verdict::expect::expectation::{
    Across, Bound, EventCheck, MetricCheck, Window,
};
use crate::kafka::metric_name::MetricUnit;
use crate::sim::config::Config;
use crate::sim::fact::Stamped;
use crate::sim::time::SimTime;
use crate::text::number;

/// The most subjects that a lesson compares.
const COMPARED_MAX: usize = 8;

/// A `measure` table of a scenario.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct GaugeSpec {
    pub(crate) label: String,
    pub(crate) source: Source,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Source {
    /// A path that gives one value per sample, and the samples that count.
    Metric(String, Across, Window),
    Event(EventCheck),
}

impl GaugeSpec {
    /// If its label names its producer, topic or group: the same measure for each of the others,
    /// labelled with that one's name.
    pub(crate) fn compared(&self, config: &Config) -> Option<Vec<Self>> {
        let Source::Metric(path, across, window) = &self.source else {
            return None;
        };
        let (kind, rest) = path.split_once('.')?;
        let names: Vec<&str> = match kind {
            "producer" | "ledger" => config.producers.iter().map(|it| &*it.name).collect(),
            "topic" => config.topics.iter().map(|it| &*it.name).collect(),
            "consumer" => config.groups.iter().map(|it| &*it.name).collect(),
            _ => return None,
        };
        let is_own = |name: &str| {
            rest.strip_prefix(name)
                .is_some_and(|it| it.starts_with('.'))
                && self.label.split([' ', ',', '\'']).any(|word| word == name)
        };
        let own = *names.iter().find(|it| is_own(it))?;

        let others = names.iter().filter(|&&it| it != own).map(|&name| Self {
            label: name.to_owned(),
            source: Source::Metric(
                format!("{kind}.{name}{}", &rest[own.len()..]),
                *across,
                *window,
            ),
        });
        (names.len() <= COMPARED_MAX).then(|| others.collect())
    }
}

/// The observations of one measure so far.
#[derive(Clone, Debug)]
pub(crate) struct Gauge {
    spec: GaugeSpec,
    metric: Option<MetricState>,
    events: u64,
}

impl Gauge {
    pub(crate) fn new(spec: &GaugeSpec, sampler: &mut Sampler, config: &Config) -> Self {
        let metric = match &spec.source {
            Source::Event(_) => None,
            Source::Metric(path, across, window) => {
                let check = MetricCheck {
                    path: path.clone(),
                    across: *across,
                    window: *window,
                    bound: Bound::Between(f64::NEG_INFINITY, f64::INFINITY),
                    is_last_by_default: false,
                };
                MetricState::open(&check, false, sampler, config).ok()
            }
        };
        Self {
            spec: spec.clone(),
            metric,
            events: 0,
        }
    }

    pub(crate) fn observe(&mut self, events: &[Stamped], config: &Config) {
        if let Source::Event(check) = &self.spec.source {
            let counts = |event: &&Stamped| matches(check, &event.fact, config);
            self.events += events.iter().filter(counts).count() as u64;
        }
    }

    pub(crate) fn sample(&mut self, sampler: &Sampler, now: SimTime) {
        if let Some(metric) = &mut self.metric {
            metric.sample(sampler, now);
        }
    }

    /// Takes the reading at the end of a run that ends between two samples.
    pub(crate) fn read_end(&mut self, sampler: &Sampler, now: SimTime) {
        if self.metric.as_ref().is_some_and(|it| it.reads_end) {
            self.sample(sampler, now);
        }
    }

    pub(crate) fn label(&self) -> &str {
        &self.spec.label
    }

    /// Whether it reads a metric of this subject.
    pub(crate) fn is_about(&self, subject: Subject, config: &Config) -> bool {
        let prefix = match subject {
            Subject::Producer(it) => format!("producer.{}.", names::producer(config, it)),
            Subject::Topic(it) => format!("topic.{}.", names::topic(config, it)),
            Subject::Group(it) => format!("consumer.{}.", names::group(config, it)),
            Subject::Broker(it) => format!("broker.{}.", names::broker(config, it)),
            Subject::Run => return false,
        };
        matches!(&self.spec.source, Source::Metric(path, ..) if path.starts_with(&prefix))
    }

    /// Whether the measure covers only part of a run that ends at `end`, and `now` is before the
    /// end of that part. Its label, which names the whole part, is not true of its value then.
    pub(crate) fn is_incomplete(&self, now: SimTime, end: SimTime) -> bool {
        match self.spec.source {
            Source::Metric(_, _, Window::Reduced { to, .. }) => now < to && to < end,
            _ => false,
        }
    }

    /// `None` until the metric has had a value in its window.
    pub(crate) fn value(&self) -> Option<f64> {
        match self.spec.source {
            Source::Event(_) => Some(self.events as f64),
            Source::Metric(..) => self.metric.as_ref()?.value(),
        }
    }

    /// The value with its unit.
    pub(crate) fn shown(&self) -> String {
        let Some(value) = self.value() else {
            return "no value".to_owned();
        };
        match self
            .metric
            .as_ref()
            .map_or(MetricUnit::Count, MetricState::unit)
        {
            MetricUnit::Bytes => number::bytes_f64(value),
            MetricUnit::BytesPerSecond => number::byte_rate(value),
            MetricUnit::Records | MetricUnit::Count => count(value),
            MetricUnit::RecordsPerSecond | MetricUnit::PerSecond => count(value) + "/s",
            MetricUnit::Seconds => duration(value),
            MetricUnit::Milliseconds => duration(value / 1e3),
            MetricUnit::Microseconds => duration(value / 1e6),
            MetricUnit::Nanoseconds => duration(value / 1e9),
            MetricUnit::Ratio => number::ratio(value),
        }
    }
}

/// A small mean keeps its fraction.
fn count(value: f64) -> String {
    if value.abs() < 10.0 && value.fract() != 0.0 {
        number::ratio(value)
    } else {
        number::signed_count(value)
    }
}

/// A few milliseconds keep their fraction.
fn duration(seconds: f64) -> String {
    if 0.0 < seconds && seconds < 0.01 {
        format!("{:.1} ms", seconds * 1e3)
    } else {
        number::seconds(seconds)
    }
}
