//! Samples a run's metrics into time series, for the dashboard, expectations and reports.
//!
//! The metrics on the dashboard's first screen ("shown") are always sampled, for the first
//! [`PRODUCERS_SHOWN_MAX`] producers and [`PARTITIONS_SHOWN_MAX`] partitions. Others are sampled
//! once an expectation or a pane requests them. With at most [`PRODUCERS_SUMMED_MAX`] producers,
//! every client metric is also aggregated for the report, without a series. Sampling only reads, so
//! it does not affect the digest.
//!
//! Invariants:
//! - The shown series together keep about [`BUCKETS_TOTAL_MAX`] buckets: the more there are, the
//!   coarser each may become.
//! - Beyond the shown ones, at most [`ASKED_MAX`] metrics have series.

mod acks;
mod defaults;
pub(crate) mod pressure;
pub(crate) mod traffic;

use std::collections::VecDeque;

use crate::compact::SortedMap;
use crate::sim::config::Config;
use crate::sim::config::focus::Focus;
use crate::sim::fact::Flow;
use crate::sim::ids::{BrokerIndex, ProducerIndex, TopicPartition};
use crate::sim::time::{SimSpan, SimTime};

use super::reading::Reading;
use super::registry::{Derivation, Metric};
use super::series::{Bucket, Series};
use super::subject::Subject;
use super::{GroupMetric, OwnMetric};
use acks::AckRates;
use defaults::{shown, shown_of};
use pressure::Pressure;
use traffic::Traffic;

pub(crate) use defaults::{reported, shown_of_producer};

/// The maximum number of producers whose shown metrics are always sampled.
pub(crate) const PRODUCERS_SHOWN_MAX: usize = 1_024;
/// The maximum number of consumer groups whose shown metrics are always sampled.
pub(crate) const GROUPS_SHOWN_MAX: usize = 64;
/// The maximum number of partitions whose shown metrics are always sampled.
pub(crate) const PARTITIONS_SHOWN_MAX: usize = 128;
/// The maximum number of producers for which all client metrics are aggregated for the report.
pub(crate) const PRODUCERS_SUMMED_MAX: usize = 10;
/// The maximum number of requested series, beyond the shown ones.
pub(crate) const ASKED_MAX: usize = 65_536;
/// The bucket budget of all series: 16 MiB.
pub(crate) const BUCKETS_TOTAL_MAX: usize = 16 * 1024 * 1024 / size_of::<Bucket>();
/// The maximum buckets of one series: enough for a sample every 100 ms for 400 s.
pub(crate) const BUCKETS_MAX: usize = 4_096;
/// The number of requested series that the bucket budget allows for.
const REQUESTED_EXPECTED: usize = 64;
/// Requested series beyond this many get progressively fewer buckets.
const REQUESTED_IN_FULL: usize = 1_024;
/// The minimum buckets of a shown series, so that its chart is still readable.
const SHOWN_BUCKETS_MIN: usize = 40;

/// The index of a series.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SeriesId(u32);

/// The error when [`ASKED_MAX`] series have already been requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TooManySeries;

/// All series of a run.
#[derive(Clone, Debug)]
pub struct Sampler {
    /// Metrics that are sampled without a series.
    probes: Vec<Probe>,
    /// For each of them, when its value is first needed.
    probe_starts: Vec<SimTime>,
    probe_of: SortedMap<Metric, usize>,
    entries: Vec<Entry>,
    by_metric: SortedMap<Metric, SeriesId>,
    sample: SimSpan,
    buckets_max: usize,
    /// The number of series beyond the shown ones.
    requested: usize,
    /// Every client metric of every producer; empty when there are too many producers.
    sums: Vec<(Metric, Bucket)>,
    pressure: Pressure,
    traffic: Traffic,
    ack_rates: AckRates,
    /// By broker: the samples at which it stopped and resumed serving, alternately.
    outages: Vec<Vec<SimTime>>,
}

/// Where to find the last sample of a watched metric.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Watched {
    Series(SeriesId),
    Probe(usize),
}

#[derive(Clone, Debug)]
struct Entry {
    probe: Probe,
    series: Series,
    /// Whether a condition reads it.
    is_watched: bool,
    /// See [`Sampler::reduce_to_replay`].
    is_stopped: bool,
}

/// Takes the samples of one metric.
#[derive(Clone, Debug)]
struct Probe {
    metric: Metric,
    transform: Transform,
    /// The last sample.
    value: Option<f64>,
}

/// How a sample is derived from the raw readings.
#[derive(Clone, Debug)]
enum Transform {
    /// The reading itself.
    AsRead,
    /// From a counter: its increase over the last second, per second.
    PerSecond(Lookback),
    /// From waiting time: its increase since the last sample, per thread.
    WaitShare { before: Option<f64> },
}

/// The values of a counter over the last second.
#[derive(Clone, Debug)]
struct Lookback {
    values: VecDeque<f64>,
    values_max: usize,
}

impl Sampler {
    /// A sampler with the series that every run keeps, apart from those of background clients.
    pub(crate) fn new(config: &Config, focus: &Focus) -> Self {
        let shown = shown(config, focus);
        let planned = shown.len() + REQUESTED_EXPECTED;
        let summed = focus.producers(config).count() <= PRODUCERS_SUMMED_MAX;
        let producers = focus.producers(config).filter(|_| summed);
        let sums = producers.flat_map(|producer| reported(config, producer));
        let mut sampler = Self {
            entries: Vec::with_capacity(planned),
            by_metric: SortedMap::new(),
            probes: Vec::new(),
            probe_starts: Vec::new(),
            probe_of: SortedMap::new(),
            sample: config.sample,
            buckets_max: (BUCKETS_TOTAL_MAX / planned).clamp(SHOWN_BUCKETS_MIN, BUCKETS_MAX),
            requested: 0,
            pressure: Pressure::default(),
            traffic: Traffic::default(),
            ack_rates: AckRates::default(),
            outages: vec![Vec::new(); config.brokers.len()],
            sums: sums.map(|metric| (metric, Bucket::EMPTY)).collect(),
        };
        for metric in shown {
            sampler.add(metric, SimTime::ZERO, config);
        }
        sampler
    }

    /// Samples the metrics of a condition from the start. Only a single metric gets a series, so
    /// wildcards do not count towards [`ASKED_MAX`].
    pub(crate) fn watch(&mut self, metrics: &[Metric], config: &Config) -> Vec<Watched> {
        if let [metric] = *metrics
            && let Ok(id) = self.track(metric, SimTime::ZERO, config)
        {
            self.entries[id.0 as usize].is_watched = true;
            return vec![Watched::Series(id)];
        }
        self.probe(metrics, config)
    }

    /// Keeps only the latest value of each metric.
    pub(crate) fn probe(&mut self, metrics: &[Metric], config: &Config) -> Vec<Watched> {
        self.probe_from(SimTime::ZERO, metrics, config)
    }

    /// The same for a caller that reads no value before `from`.
    pub(crate) fn probe_from(
        &mut self,
        from: SimTime,
        metrics: &[Metric],
        config: &Config,
    ) -> Vec<Watched> {
        let probe = |&metric: &Metric| {
            let index = *self.probe_of.entry(metric).or_insert_with(|| {
                self.probes.push(Probe::new(metric, config));
                self.probe_starts.push(from);
                self.probes.len() - 1
            });
            self.probe_starts[index] = self.probe_starts[index].min(from);
            Watched::Probe(index)
        };
        metrics.iter().map(probe).collect()
    }

    pub(crate) fn watched(&self, watched: Watched) -> Option<f64> {
        match watched {
            Watched::Series(id) => self.value(id),
            Watched::Probe(index) => self.probes[index].value,
        }
    }

    /// Samples `metric` from `start`, a multiple of the sample interval, unless it already is.
    pub(crate) fn track(
        &mut self,
        metric: Metric,
        start: SimTime,
        config: &Config,
    ) -> Result<SeriesId, TooManySeries> {
        if let Some(&id) = self.by_metric.get(&metric) {
            return Ok(id);
        }
        if ASKED_MAX <= self.requested {
            return Err(TooManySeries);
        }
        self.requested += 1;
        Ok(self.add(metric, start, config))
    }

    /// Starts the shown series of added partitions at `start`, up to [`PARTITIONS_SHOWN_MAX`].
    pub(crate) fn show(
        &mut self,
        partitions: impl Iterator<Item = TopicPartition>,
        start: SimTime,
        config: &Config,
    ) {
        for metric in partitions.take(PARTITIONS_SHOWN_MAX).flat_map(shown_of) {
            if !self.by_metric.contains_key(&metric) {
                self.add(metric, start, config);
            }
        }
    }

    /// Starts the default series and aggregates of an added producer at `start`.
    pub(crate) fn add_producer(
        &mut self,
        producer: ProducerIndex,
        start: SimTime,
        config: &Config,
    ) {
        if producer.index() < PRODUCERS_SUMMED_MAX {
            let metrics = reported(config, producer).into_iter();
            self.sums.extend(metrics.map(|it| (it, Bucket::EMPTY)));
        }
        for metric in shown_of_producer(config, producer) {
            if producer.index() < PRODUCERS_SHOWN_MAX && !self.by_metric.contains_key(&metric) {
                self.add(metric, start, config);
            }
        }
    }

    /// The series of `metric`, if it is sampled.
    pub(crate) fn series_of(&self, metric: Metric) -> Option<&Series> {
        self.by_metric.get(&metric).map(|&id| self.series(id))
    }

    /// The series of this id.
    pub fn series(&self, id: SeriesId) -> &Series {
        &self.entries[id.0 as usize].series
    }

    /// The last sample of a series; `None` if the metric had no value then.
    pub fn value(&self, id: SeriesId) -> Option<f64> {
        self.entries[id.0 as usize].probe.value
    }

    /// The last sample of `metric`, or else its current value if that needs only one reading.
    pub(crate) fn latest(&self, metric: Metric, reading: &Reading<'_>) -> Option<f64> {
        if let Some(&id) = self.by_metric.get(&metric) {
            return self.value(id);
        }
        match metric.definition().derivation {
            Derivation::None => metric.read(reading),
            Derivation::PerSecond | Derivation::ThreadShare => None,
        }
    }

    /// All sampled metrics, ordered by subject.
    pub fn tracked(&self) -> impl Iterator<Item = (Metric, &Series)> {
        self.by_metric
            .iter()
            .map(|(&metric, &id)| (metric, self.series(id)))
    }

    /// The approximate bytes that a clone copies instead of sharing.
    pub fn bytes_copied(&self) -> usize {
        let series = self.entries.iter().map(|entry| entry.series.bytes_copied());
        series.sum::<usize>()
            + size_of_val(self.pressure.loads.as_slice())
            + self.ack_rates.bytes()
            + self.probes.len() * size_of::<Probe>()
            + self.sums.len() * size_of::<(Metric, Bucket)>()
    }

    /// The aggregate of a metric's samples, if it has a series or is aggregated for the report.
    pub(crate) fn total(&self, metric: Metric) -> Option<&Bucket> {
        let series = self.series_of(metric).map(Series::total);
        series.or_else(|| {
            let found = self.sums.iter().find(|(other, _)| *other == metric);
            found.map(|(_, sum)| sum)
        })
    }

    pub(crate) const fn pressure(&self) -> &Pressure {
        &self.pressure
    }

    pub(crate) const fn ack_rates(&self) -> &AckRates {
        &self.ack_rates
    }

    pub(crate) fn observe(&mut self, flows: &[Flow]) {
        self.ack_rates.observe(flows);
    }

    pub(crate) const fn traffic(&self) -> &Traffic {
        &self.traffic
    }

    /// Whether a broker served at the last sample up to `at`.
    pub(crate) fn was_serving(&self, broker: BrokerIndex, at: SimTime) -> bool {
        let changes = self.outages[broker.index()].partition_point(|&it| it <= at);
        changes.is_multiple_of(2)
    }

    pub(crate) fn sample(&mut self, reading: &Reading<'_>) {
        let now = reading.simulation.now();
        self.pressure.sample(reading, now);
        self.traffic.sample(reading, now);
        self.ack_rates.sample(reading, now);
        for (broker, changes) in (0..).map(BrokerIndex).zip(&mut self.outages) {
            if reading.simulation.is_serving(broker) != changes.len().is_multiple_of(2) {
                changes.push(now);
            }
        }
        for entry in self.entries.iter_mut().filter(|it| !it.is_stopped) {
            entry.probe.sample(reading, self.sample);
            entry.series.push(entry.probe.value);
        }
        for (probe, &start) in self.probes.iter_mut().zip(&self.probe_starts) {
            if start <= now {
                probe.sample(reading, self.sample);
            }
        }
        for (metric, sum) in &mut self.sums {
            sum.push(metric.read(reading));
        }
    }

    /// Stops the aggregates, and the series that no condition, diagnosis or comparison reads.
    pub(crate) fn reduce_to_replay(&mut self) {
        self.sums.clear();
        for entry in &mut self.entries {
            let metric = entry.probe.metric;
            let is_analysed = match metric.subject {
                Subject::Producer(it) => metric == Metric::own(it, OwnMetric::AckRate),
                Subject::Group(it) => metric == Metric::group(it, GroupMetric::Lag),
                _ => false,
            };
            entry.is_stopped = !entry.is_watched && !is_analysed;
        }
    }

    /// Updates only the values that conditions read, and adds no sample to a series.
    pub(crate) fn sample_watched(&mut self, reading: &Reading<'_>) {
        let watched = self.entries.iter_mut().filter(|it| it.is_watched);
        for probe in watched.map(|it| &mut it.probe).chain(&mut self.probes) {
            probe.sample(reading, self.sample);
        }
    }

    /// Updates the current values that need no interval, and adds no sample to a series.
    pub(crate) fn refresh(&mut self, reading: &Reading<'_>) {
        let tracked = self.entries.iter_mut().map(|it| &mut it.probe);
        for probe in tracked.chain(&mut self.probes) {
            if probe.metric.is_instant() {
                probe.value = probe.metric.read(reading);
            }
        }
    }

    /// Bytes that all series hold.
    pub fn bytes(&self) -> usize {
        self.entries.iter().map(|entry| entry.series.bytes()).sum()
    }

    fn add(&mut self, metric: Metric, start: SimTime, config: &Config) -> SeriesId {
        let id = SeriesId(self.entries.len() as u32);
        let buckets_max = match self.requested {
            ..=REQUESTED_IN_FULL => self.buckets_max,
            requested => self.buckets_max.min(BUCKETS_TOTAL_MAX / requested),
        };
        let series = Series::new(start, self.sample, buckets_max);
        self.entries.push(Entry {
            probe: Probe::new(metric, config),
            series,
            is_watched: false,
            is_stopped: false,
        });
        self.by_metric.insert(metric, id);
        id
    }
}

impl Probe {
    fn new(metric: Metric, config: &Config) -> Self {
        let transform = match metric.definition().derivation {
            Derivation::None => Transform::AsRead,
            Derivation::PerSecond => Transform::PerSecond(Lookback::new(config.sample)),
            Derivation::ThreadShare => Transform::WaitShare { before: None },
        };
        Self {
            metric,
            transform,
            value: None,
        }
    }

    #[inline]
    fn sample(&mut self, reading: &Reading<'_>, interval: SimSpan) {
        self.value = self.next_value(reading, interval);
    }

    /// Reads the metric one `interval` after the previous reading, and derives the sample.
    fn next_value(&mut self, reading: &Reading<'_>, interval: SimSpan) -> Option<f64> {
        let raw = self.metric.read(reading)?;
        match &mut self.transform {
            Transform::AsRead => Some(raw),
            Transform::PerSecond(lookback) => lookback.per_second(raw, interval),
            Transform::WaitShare { before } => {
                let increase = raw - before.replace(raw)?;
                let threads = match self.metric.subject {
                    Subject::Producer(producer) => reading
                        .producers
                        .get(producer.index())
                        .map_or(1, |view| view.threads.len()),
                    _ => 1,
                };
                Some(increase / (interval.as_nanos() as f64 * threads.max(1) as f64))
            }
        }
    }
}

impl Lookback {
    fn new(sample: SimSpan) -> Self {
        let second = SimSpan::from_seconds(1).as_nanos();
        let intervals = (second / sample.as_nanos().max(1)).clamp(1, 1_000) as usize;
        Self {
            values: VecDeque::with_capacity(intervals + 1),
            values_max: intervals + 1,
        }
    }

    fn per_second(&mut self, value: f64, sample: SimSpan) -> Option<f64> {
        if self.values.len() == self.values_max {
            self.values.pop_front();
        }
        self.values.push_back(value);
        let intervals = self.values.len() - 1;
        let seconds = intervals as f64 * sample.as_seconds();
        let oldest = self.values.front().copied()?;
        // The counters of a deleted topic restart at zero.
        (0 < intervals).then(|| (value - oldest).max(0.0) / seconds)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::observation::metrics::registry::Scope;
    use crate::insight::testing::config;
    use crate::sim::ids::TopicIndex;

    #[test]
    fn all_kinds_of_metric_share_one_quota_of_series() {
        let config = config();
        let mut sampler = Sampler::new(&config, &Focus::default());
        let topic = TopicIndex(0);
        let partitions = (1_000..).map(|number| TopicPartition { topic, number });
        let mut metrics =
            partitions.flat_map(|it| Scope::Partition.metrics(Subject::Partition(it)));
        let mut track = |metric| sampler.track(metric, SimTime::ZERO, &config);
        assert!(metrics.by_ref().take(65_536).all(|it| track(it).is_ok()));
        assert_eq!(track(metrics.next().unwrap()), Err(TooManySeries));
    }
}
