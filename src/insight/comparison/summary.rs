//! A run's value of every comparison measure, by producer, topic, group or transactional id.

use std::sync::Arc;

use crate::compact::{Sort, SortedMap};
use crate::insight::Insight;
use crate::insight::measurement::delay::ServiceLatency;
use crate::insight::observation::measure::{Measure, Pair};
use crate::insight::observation::metrics::reading::{Spread, of_topic};
use crate::insight::observation::metrics::registry::consumer::consumed;
use crate::insight::observation::names;
use crate::insight::verdict::expect::expectation::Expectation;
use crate::insight::verdict::expect::judge::Outcome;
use crate::sim::Simulation;
use crate::sim::config::Config;
use crate::sim::ids::{GroupIndex, ProducerIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};

/// The minimum mean records per partition for a topic's skew to count.
const SKEW_RECORDS_MIN: u64 = 10;

#[derive(Clone, Debug)]
pub(in crate::insight) enum Subject {
    Cluster,
    Producer(ProducerIndex),

    Topic(TopicIndex),
    Group(GroupIndex),
    /// A transactional id or a service.
    Named(Arc<str>),
}

/// The measures of a run so far. Partitions and groups are as of the last sample.
#[derive(Clone, Debug)]
pub(crate) struct Summary {
    config: Arc<Config>,
    /// By measure.
    values: Vec<Vec<(Subject, Option<f64>)>>,
    pub(super) expectations: Arc<[Expectation]>,
    /// For each of `expectations`.
    pub(super) outcomes: Vec<Outcome>,
    pub(super) is_over: bool,
}

impl Summary {
    /// Without latency, which a comparison adds by service or by instance.
    pub(crate) fn of(simulation: &Simulation, insight: &Insight) -> Self {
        let judgements = insight.judgements().iter();
        let mut summary = Self {
            config: Arc::clone(simulation.shared_config()),
            values: vec![Vec::new(); Measure::ALL.len()],
            expectations: Arc::clone(insight.judge.expectations()),
            outcomes: judgements.map(|it| it.outcome).collect(),
            is_over: simulation.end() <= simulation.now(),
        };
        summary.add_producers(simulation, insight);
        summary.add_cluster(simulation, insight);
        summary.add_groups(simulation, insight);
        summary.add_transactions(simulation, insight);
        summary
    }

    /// Adds the p99 of each producer.
    pub(crate) fn with_instances(mut self, simulation: &Simulation, insight: &Insight) -> Self {
        for producer in simulation.exact_producers() {
            let p99 = insight
                .record_latency(simulation, [producer])
                .quantile(0.99);
            self.add(
                &Subject::Producer(producer),
                Measure::InstanceLatency,
                p99.map(SimSpan::as_seconds),
            );
        }
        self
    }

    /// Adds the p99 of each service, in an order that every run of a scenario shares.
    pub(crate) fn with_services(mut self, services: &[ServiceLatency]) -> Self {
        let mut measured: Vec<_> = services.iter().filter(|it| it.records > 0).collect();
        measured.stable_sort_by_cached_key(|it| it.producers.iter().min().copied());
        for service in measured {
            let subject = Subject::Named(service.name.as_str().into());
            let p99 = service.quantiles[2].as_seconds();
            self.add(&subject, Measure::Latency, Some(p99));
        }

        if !self.has(Measure::Latency) {
            self.add(&Subject::Cluster, Measure::Latency, None);
        }
        self
    }

    /// With several services, this has the delivered share of each instead of their total, which
    /// a healthy one would dilute.
    pub(super) fn with_delivery_by_service(&self) -> Self {
        let mut summary = self.clone();
        if self.has(Measure::LeastDelivered) {
            summary.values.swap(
                Measure::Delivered as usize,
                Measure::LeastDelivered as usize,
            );
        }
        summary
    }

    /// The value of the whole run: the sum over its subjects, or that of the worst one.
    pub(crate) fn value(&self, measure: Measure) -> Option<f64> {
        let values = self.values[measure as usize].iter();
        if values.len() == 0 {
            return Some(0.0);
        }
        values
            .filter_map(|(_, value)| *value)
            .reduce(|one, other| measure.combine(one, other))
    }

    /// The value of one group; `None` if it has none.
    pub(crate) fn of_group(&self, measure: Measure, group: GroupIndex) -> Option<f64> {
        let mut values = self.values[measure as usize].iter();
        let own = values.find(|(subject, _)| matches!(subject, &Subject::Group(it) if it == group));
        own?.1
    }

    /// The sum of a count over these ascending producers.
    pub(crate) fn sum_of(&self, measure: Measure, producers: &[ProducerIndex]) -> f64 {
        let values = self.values[measure as usize].iter();
        let own = values.filter_map(|(subject, value)| match subject {
            Subject::Producer(it) if producers.binary_search(it).is_ok() => *value,
            _ => None,
        });
        own.sum()
    }

    /// Forgets the values that are not `wanted`.
    pub(crate) fn retain(&mut self, is_wanted: impl Fn(Measure, f64) -> bool) {
        for (&measure, values) in Measure::ALL.iter().zip(&mut self.values) {
            for (_, value) in values {
                *value = value.filter(|&it| is_wanted(measure, it));
            }
        }
    }

    /// Whether the scenario has something for this measure to measure.
    pub(crate) fn has(&self, measure: Measure) -> bool {
        !self.values[measure as usize].is_empty()
    }

    /// The first subject with the worst value, if there are several subjects.
    pub(crate) fn worst(&self, measure: Measure) -> Option<&str> {
        let subjects = self.subjects(measure);
        if subjects.len() < 2 {
            return None;
        }

        let sign = if measure.is_more_better() == Some(true) {
            1.0
        } else {
            -1.0
        };
        let values = subjects.filter_map(|(name, value)| Some((name, sign * value?)));
        let (name, _) = values.min_by(|(_, one), (_, other)| one.total_cmp(other))?;
        Some(name)
    }

    /// The subjects of both runs with their values; empty if each run has only one.
    pub(super) fn paired_with(&self, after: &Self, measure: Measure) -> Vec<(&str, Pair)> {
        let old = self.subjects(measure);
        let new = after.subjects(measure);
        if old.len().max(new.len()) < 2 {
            return Vec::new();
        }
        if self.has_subjects_of(after, measure) {
            let pairs = old.zip(new);
            return pairs
                .map(|((name, old), (_, new))| (name, [old, new]))
                .collect();
        }
        let new: SortedMap<_, _> = new.collect();
        old.filter_map(|(name, old)| Some((name, [old, *new.get(&name)?])))
            .collect()
    }

    pub(super) fn has_subjects_of(&self, other: &Self, measure: Measure) -> bool {
        let [names, other_names] =
            [self, other].map(|it| it.subjects(measure).map(|(name, _)| name));
        names.eq(other_names)
    }

    fn subjects(&self, measure: Measure) -> impl ExactSizeIterator<Item = (&str, Option<f64>)> {
        let values = self.values[measure as usize].iter();
        values.map(|(subject, value)| {
            let name = match subject {
                Subject::Cluster => "cluster",
                Subject::Producer(producer) => names::producer(&self.config, *producer),

                Subject::Topic(topic) => names::topic(&self.config, *topic),
                Subject::Group(group) => names::group(&self.config, *group),
                Subject::Named(name) => name,
            };
            (name, *value)
        })
    }

    pub(in crate::insight) fn add(
        &mut self,
        subject: &Subject,
        measure: Measure,
        value: Option<f64>,
    ) {
        self.values[measure as usize].push((subject.clone(), value));
    }

    pub(in crate::insight) fn count(&mut self, subject: &Subject, counts: &[(Measure, u64)]) {
        for &(measure, count) in counts {
            self.add(subject, measure, Some(count as f64));
        }
    }

    fn add_producers(&mut self, simulation: &Simulation, insight: &Insight) {
        let accounts = insight.accounts(simulation);
        for producer in simulation.exact_producers() {
            let subject = &Subject::Producer(producer);
            let account = accounts.producer(producer);
            let counts = [
                (Measure::Lost, account.lost),
                (Measure::Failed, account.failed),
                (Measure::Refused, account.refusals),
                (Measure::Dropped, account.dropped),
                (Measure::Abandoned, account.abandoned),
                (Measure::Aborted, account.aborted),
                (Measure::Duplicated, account.duplicated),
                (Measure::Reordered, account.reordered),
                (Measure::Unsent, simulation.records_unsent(producer).total()),
                (Measure::Pending, account.pending),
                (Measure::Acked, account.acknowledged),
            ];
            self.count(subject, &counts);
            self.add(
                subject,
                Measure::Blocked,
                Some(simulation.producer_totals(producer).true_wait.as_seconds()),
            );
            let full = insight.first_full(producer);
            self.add(subject, Measure::BufferFull, full.map(SimTime::as_seconds));
            let latency = insight.record_latency(simulation, [producer]);
            self.add(
                subject,
                Measure::BacklogWait,
                Some(latency.backlog.max.as_seconds()),
            );
            self.count(
                subject,
                &[
                    (Measure::Late, latency.late.records),
                    (Measure::Backlogged, latency.backlog.records),
                ],
            );
        }
    }

    fn add_cluster(&mut self, simulation: &Simulation, insight: &Insight) {
        let config = simulation.config();
        for topic in config.topic_indices() {
            let partitions = of_topic(insight.partitions(), topic);
            let records: u64 = partitions.iter().map(|it| it.records_in).sum();
            let is_enough = records >= SKEW_RECORDS_MIN * partitions.len() as u64;
            let spread = Spread::of(partitions).filter(|_| is_enough);
            let subject = &Subject::Topic(topic);
            let split = simulation.split_keys(topic);
            self.add(subject, Measure::Skew, spread.map(|it| it.max_over_mean));
            self.add(subject, Measure::SplitKeys, split.map(|keys| keys as f64));
        }
        let brokers = || config.broker_indices();
        let requests = brokers().map(|it| simulation.produce_requests_handled(it));
        let written = brokers().map(|it| simulation.broker(it).bytes_appended);
        let counts = [
            (Measure::Hanging, simulation.hanging_transactions() as u64),
            (Measure::Requests, requests.sum()),
            (Measure::Written, written.sum()),
        ];
        self.count(&Subject::Cluster, &counts);
    }

    fn add_groups(&mut self, simulation: &Simulation, insight: &Insight) {
        let reading = insight.reading(simulation);
        let accounts = insight.accounts(simulation);
        for group in insight.groups() {
            let out_of_order = simulation.reads_out_of_order(group.index);
            let source = simulation.source_totals(group.index);
            let counts = [
                (Measure::Repeated, source.map_or(0, |it| it.duplicates)),
                (Measure::OutOfOrder, out_of_order.map_or(0, |it| it.records)),
                (Measure::Rebalances, group.generation.max(0) as u64),
                (Measure::Consumed, consumed(&reading, group) as u64),
            ];
            let subject = &Subject::Group(group.index);
            self.count(subject, &counts);

            let lag = accounts.lag(group);
            let peak = accounts
                .group(group.index)
                .and_then(|it| it.peak_lag)
                .max(lag);
            self.add(subject, Measure::Lag, lag.map(|lag| lag as f64));
            self.add(subject, Measure::PeakLag, peak.map(|lag| lag as f64));
        }
    }

    fn add_transactions(&mut self, simulation: &Simulation, insight: &Insight) {
        for (id, stats) in insight.transactions.all() {
            let subject = &Subject::Named(Arc::clone(id));
            let timeouts = simulation.transaction_timeouts(id);
            let counts = [
                (Measure::Timeouts, timeouts),
                (Measure::Aborts, stats.aborts.saturating_sub(timeouts)),
                (Measure::Commits, stats.commits),
            ];
            self.count(subject, &counts);
            let open = stats.opened.map(|at| simulation.now().since(at));
            let longest = open.max(stats.longest_duration).unwrap_or_default();
            self.add(subject, Measure::OpenTime, Some(longest.as_seconds()));
        }
    }
}
