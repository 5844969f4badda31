//! The values of one run that a comparison needs.

use std::sync::Arc;

use super::{Measure, Pair};
use crate::compact::SortedMap;
use crate::insight::metrics::latency::{PRODUCERS_MAX, Stage};
use crate::insight::metrics::reading::{Spread, of_topic};
use crate::insight::{Insight, Outcome, names};
use crate::sim::Simulation;
use crate::sim::config::Config;
use crate::sim::fact::Fact;
use crate::sim::ids::{GroupIndex, ProducerIndex, TopicIndex};

#[derive(Clone, Copy, Debug)]
enum Subject {
    Cluster,
    Producer(ProducerIndex),
    /// The producers beyond [`PRODUCERS_MAX`], which share a latency histogram.
    OtherProducers,
    Topic(TopicIndex),
    Group(GroupIndex),
}

/// A run so far. Partitions and groups are as of the last sample.
#[derive(Clone, Debug)]
pub(crate) struct Summary {
    config: Arc<Config>,
    /// By measure.
    values: Vec<Vec<(Subject, Option<f64>)>>,
    pub(super) expectations: Vec<(String, Outcome)>,
}

impl Summary {
    pub(crate) fn of(simulation: &Simulation, insight: &Insight) -> Self {
        let judgements = insight.judgements().iter();
        let mut summary = Self {
            config: Arc::clone(simulation.shared_config()),
            values: vec![Vec::new(); Measure::ALL.len()],
            expectations: judgements.map(|it| (it.name.clone(), it.outcome)).collect(),
        };
        summary.add_producers(simulation, insight);
        summary.add_cluster(simulation, insight);
        summary
    }

    /// The value of the whole run: the sum over its subjects, or that of the worst one.
    pub(crate) fn value(&self, measure: Measure) -> Option<f64> {
        let values = self.values[measure as usize].iter();
        (values.filter_map(|(_, value)| *value)).reduce(|one, other| measure.combine(one, other))
    }

    /// The subjects of both runs with their values; empty if each run has only one.
    pub(super) fn paired_with(&self, after: &Self, measure: Measure) -> Vec<(&str, Pair)> {
        let (old, new) = (self.subjects(measure), after.subjects(measure));
        if old.len().max(new.len()) < 2 {
            return Vec::new();
        }
        if self.has_subjects_of(after, measure) {
            let pairs = old.zip(new);
            return (pairs.map(|((name, old), (_, new))| (name, [old, new]))).collect();
        }
        let new: SortedMap<_, _> = new.collect();
        (old.filter_map(|(name, old)| Some((name, [old, *new.get(&name)?])))).collect()
    }

    pub(super) fn has_subjects_of(&self, other: &Self, measure: Measure) -> bool {
        let [own, others] = [self, other].map(|it| it.subjects(measure).map(|(name, _)| name));
        own.eq(others)
    }

    fn subjects(&self, measure: Measure) -> impl ExactSizeIterator<Item = (&str, Option<f64>)> {
        let name = |subject| match subject {
            Subject::Cluster => "cluster",
            Subject::Producer(producer) => names::producer(&self.config, producer),
            Subject::OtherProducers => "other producers",
            Subject::Topic(topic) => names::topic(&self.config, topic),
            Subject::Group(group) => names::group(&self.config, group),
        };
        let values = self.values[measure as usize].iter();
        values.map(move |&(subject, value)| (name(subject), value))
    }

    fn add(&mut self, subject: Subject, measure: Measure, value: Option<f64>) {
        self.values[measure as usize].push((subject, value));
    }

    fn count<const N: usize>(&mut self, subject: Subject, counts: [(Measure, u64); N]) {
        for (measure, count) in counts {
            self.add(subject, measure, Some(count as f64));
        }
    }

    fn add_producers(&mut self, simulation: &Simulation, insight: &Insight) {
        // A sample dates a full buffer only if its event is no longer known.
        let mut exhausted = SortedMap::new();
        for marker in insight.log().markers() {
            if let Fact::PoolExhausted { producer } = marker.fact {
                exhausted.entry(producer).or_insert(marker.at);
            }
        }
        let p99 = |producer| {
            let percentiles = insight.latency().percentiles(producer, Stage::Total)?;
            Some(percentiles.p99.as_seconds())
        };
        let mut other = None;
        for producer in simulation.exact_producers() {
            let (subject, totals) = (
                Subject::Producer(producer),
                simulation.producer_totals(producer),
            );
            let account = insight.ledger().account_of(producer, totals.records_sent);
            let tally = account.tally;
            let counts = [
                (Measure::Lost, tally.acknowledged_lost),
                (Measure::Failed, tally.failed()),
                (Measure::Refused, totals.records_refused),
                (Measure::Dropped, tally.refused),
                (Measure::Abandoned, tally.abandoned()),
                (Measure::Aborted, insight.aborted().of(producer)),
                (Measure::Duplicated, tally.duplicated),
                (Measure::Reordered, tally.reordered),
                (Measure::Unsent, simulation.records_unsent(producer).total()),
                (Measure::Pending, account.under_way),
                (Measure::Acked, tally.acknowledged()),
            ];
            self.count(subject, counts);
            self.add(
                subject,
                Measure::Blocked,
                Some(totals.true_wait.as_seconds()),
            );
            let load = insight.sampler().pressure().loads.get(producer.index());
            let sampled = load.and_then(|load| load.first_full);
            let full = sampled.map(|at| exhausted.get(&producer).map_or(at, |it| at.min(*it)));
            self.add(subject, Measure::BufferFull, full.map(|at| at.as_seconds()));
            if producer.index() < PRODUCERS_MAX {
                self.add(subject, Measure::Latency, p99(producer));
            } else {
                other = Some(producer);
            }
        }
        if let Some(producer) = other {
            self.add(Subject::OtherProducers, Measure::Latency, p99(producer));
        }
    }

    fn add_cluster(&mut self, simulation: &Simulation, insight: &Insight) {
        let config = simulation.config();
        for topic in config.topic_indices() {
            let spread = Spread::of(of_topic(insight.partitions(), topic));
            let (subject, split) = (Subject::Topic(topic), simulation.split_keys(topic));
            self.add(subject, Measure::Skew, spread.map(|it| it.max_over_mean));
            self.add(subject, Measure::SplitKeys, split.map(|keys| keys as f64));
        }
        for group in insight.groups() {
            self.count(
                Subject::Group(group.index),
                [(Measure::Lag, group.lag().unwrap_or(0))],
            );
        }
        let (mut requests, mut written) = (0, 0);
        for broker in config.broker_indices().map(|it| simulation.broker(it)) {
            requests += broker.produce_requests;
            written += broker.bytes_appended;
        }
        self.count(
            Subject::Cluster,
            [(Measure::Requests, requests), (Measure::Written, written)],
        );
    }
}
