//! Histograms of produce latency, per producer and per stage from the accumulator to the callback.
//!
//! Values are microseconds with two significant digits, so a histogram takes tens of kilobytes for
//! any run length. Producers beyond [`PRODUCERS_MAX`] share one set, and keep only their own total.
//! A batch counts once, however many records it holds.

use std::sync::Arc;

use hdrhistogram::Histogram;

use crate::sim::fact::{Acknowledged, Flow};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};

/// The maximum number of producers with their own stage histograms.
pub const PRODUCERS_MAX: usize = 100;
const DIGITS: u8 = 2;
/// Recent latencies cover between one and two of these windows.
const WINDOW: SimSpan = SimSpan::from_seconds(5);

/// A stage of a batch's life.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// In the accumulator, from its first record to its (last) drain.
    Accumulator,
    /// From the drain to the broker.
    NetworkOut,
    /// In the broker's request queue and in its append.
    Broker,
    /// Waiting for the other replicas.
    Replication,
    /// From the broker's response to the client's callbacks.
    NetworkBack,
    /// End to end: from the first record to the callbacks.
    Total,
}

impl Stage {
    /// All stages in the order of a batch's life, the total last.
    pub const ALL: [Self; 6] = [
        Self::Accumulator,
        Self::NetworkOut,
        Self::Broker,
        Self::Replication,
        Self::NetworkBack,
        Self::Total,
    ];

    /// A short name for tables.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Accumulator => "accumulator",
            Self::NetworkOut => "network out",
            Self::Broker => "broker",
            Self::Replication => "replication",
            Self::NetworkBack => "network back",
            Self::Total => "total",
        }
    }
}

/// The latency percentiles of one stage.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Percentiles {
    /// The number of batches.
    pub batches: u64,
    /// The median.
    pub p50: SimSpan,
    /// The 95th percentile.
    pub p95: SimSpan,
    /// The 99th percentile.
    pub p99: SimSpan,
    /// The maximum.
    pub max: SimSpan,
}

/// Histograms of all stages, per producer.
#[derive(Clone, Debug)]
pub struct Latency {
    /// One set per producer; the last one is shared by all further producers.
    sets: Vec<[Histogram<u32>; 6]>,
    /// Each producer's total latencies at the start of the previous and the current window.
    baselines: [Vec<Arc<Histogram<u32>>>; 2],
    window_start: SimTime,
    /// [`Stage::Total`] of each producer beyond [`PRODUCERS_MAX`].
    further_totals: Vec<Histogram<u32>>,
}

impl Latency {
    /// Empty histograms for `producers` producers.
    pub fn new(producers: usize) -> Self {
        let empty = std::array::from_fn(|_| empty());
        Self {
            sets: vec![empty; producers.min(PRODUCERS_MAX + 1)],
            baselines: Default::default(),
            window_start: SimTime::ZERO,
            further_totals: Vec::new(),
        }
    }

    /// Adds a producer.
    pub fn add_producer(&mut self) {
        if self.sets.len() <= PRODUCERS_MAX {
            self.sets.push(std::array::from_fn(|_| empty()));
        }
    }

    /// Records the acknowledged batches among `flows`. The batches of one request are adjacent, and
    /// differ only in their time in the accumulator.
    pub fn observe(&mut self, flows: &[Flow]) {
        let mut batches = flows
            .iter()
            .filter_map(|flow| match flow {
                Flow::Acknowledged(batch) => Some(batch),
                _ => None,
            })
            .peekable();
        // Most of a fleet shares the last set, and its requests mostly take the same time in a
        // stage. Equal values are counted here, by stage, and recorded together.
        let mut repeated = [Repeated::default(); Stage::ALL.len()];
        let last = self.sets.len().saturating_sub(1);
        while let Some(&first) = batches.peek() {
            let further = first.producer.index().checked_sub(PRODUCERS_MAX);
            let mut producer_histogram = further.map(|index| {
                if self.further_totals.len() <= index {
                    self.further_totals.resize(index + 1, empty());
                }
                &mut self.further_totals[index]
            });
            let Some(set) = self.sets.get_mut(first.producer.index().min(last)) else {
                return;
            };
            let mut together = 0;
            while let Some(batch) = batches.next_if(|it| of_one_request(first, it)) {
                together += 1;
                let total = (batch.created, batch.at);
                record(
                    &mut set[Stage::Accumulator as usize],
                    (batch.created, batch.drained),
                    1,
                );
                record(&mut set[Stage::Total as usize], total, 1);
                if let Some(producer_histogram) = &mut producer_histogram {
                    record(producer_histogram, total, 1);
                }
            }
            for (stage, from, to) in [
                (Stage::NetworkOut, first.drained, first.arrived),
                (Stage::Broker, first.arrived, first.appended),
                (Stage::Replication, first.appended, first.answered),
                (Stage::NetworkBack, first.answered, first.at),
            ] {
                let histogram = &mut set[stage as usize];
                match further {
                    Some(_) => repeated[stage as usize].add(histogram, micros(from, to), together),
                    None => record(histogram, (from, to), together),
                }
            }
        }
        for (rest, histogram) in repeated
            .iter_mut()
            .zip(self.sets.last_mut().into_iter().flatten())
        {
            rest.flush(histogram);
        }
    }

    /// Bytes of the histograms that a clone copies.
    pub(crate) fn bytes(&self) -> usize {
        let all = self.sets.iter().flatten().chain(&self.further_totals);
        all.map(|it| it.distinct_values() * size_of::<u32>()).sum()
    }

    /// The percentiles of one producer and stage; `None` until a batch is acknowledged. Producers
    /// beyond [`PRODUCERS_MAX`] get those of their shared histogram.
    pub fn percentiles(&self, producer: ProducerIndex, stage: Stage) -> Option<Percentiles> {
        let last = self.sets.len().saturating_sub(1);
        let set = self.sets.get(producer.index().min(last))?;
        percentiles_of(&set[stage as usize])
    }

    /// Starts a new window of recent latencies if one is due.
    pub(crate) fn roll(&mut self, now: SimTime) {
        if now.since(self.window_start) < WINDOW {
            return;
        }
        self.window_start = now;
        let previous = std::mem::take(&mut self.baselines[1]);
        let totals = self.sets.iter().map(|set| &set[Stage::Total as usize]);
        let current = totals
            .enumerate()
            .map(|(index, total)| match previous.get(index) {
                Some(unchanged) if unchanged.len() == total.len() => Arc::clone(unchanged),
                _ => Arc::new(total.clone()),
            })
            .collect();
        self.baselines = [previous, current];
    }

    /// A quantile of a producer's send-to-ack latency since the start.
    pub(super) fn quantile_ms(&self, producer: ProducerIndex, quantile: f64) -> Option<f64> {
        match producer.index().checked_sub(PRODUCERS_MAX) {
            Some(index) => quantile_ms(self.further_totals.get(index)?, quantile),
            None => quantile_ms(self.total(producer)?, quantile),
        }
    }

    /// The same over the previous and the current window.
    pub(super) fn recent_quantile_ms(&self, producer: ProducerIndex, quantile: f64) -> Option<f64> {
        let mut recent = self.total(producer)?.clone();
        if let Some(baseline) = self.baselines[0].get(producer.index()) {
            recent.subtract(&**baseline).ok()?;
        }
        quantile_ms(&recent, quantile)
    }

    /// `None` for producers that share a histogram.
    fn total(&self, producer: ProducerIndex) -> Option<&Histogram<u32>> {
        let set = self.sets.get(producer.index())?;
        (producer.index() < PRODUCERS_MAX).then(|| &set[Stage::Total as usize])
    }

    /// One stage over all producers; `None` while no batch was acknowledged.
    pub fn percentiles_of_all(&self, stage: Stage) -> Option<Percentiles> {
        let mut all = empty();
        for set in &self.sets {
            // Both resize themselves, so adding cannot fail; a failure would only leave some out.
            let _added = all.add(&set[stage as usize]);
        }
        percentiles_of(&all)
    }
}

fn quantile_ms(histogram: &Histogram<u32>, quantile: f64) -> Option<f64> {
    (!histogram.is_empty()).then(|| histogram.value_at_quantile(quantile) as f64 / 1e3)
}

fn of_one_request(a: &Acknowledged, b: &Acknowledged) -> bool {
    let trip = |batch: &Acknowledged| {
        (
            batch.producer,
            batch.drained,
            batch.arrived,
            batch.appended,
            batch.answered,
            batch.at,
        )
    };
    trip(a) == trip(b)
}

fn record(histogram: &mut Histogram<u32>, (from, to): (SimTime, SimTime), batches: u32) {
    // It resizes itself to any value, so recording cannot fail.
    let _recorded = histogram.record_n(micros(from, to), batches);
}

fn micros(from: SimTime, to: SimTime) -> u64 {
    to.since(from).as_nanos() / 1_000
}

/// Batches of equal latency that are not yet in their histogram.
#[derive(Clone, Copy, Default)]
struct Repeated {
    micros: u64,
    batches: u32,
}

impl Repeated {
    fn add(&mut self, histogram: &mut Histogram<u32>, micros: u64, batches: u32) {
        if micros != self.micros {
            self.flush(histogram);
            self.micros = micros;
        }
        self.batches += batches;
    }

    fn flush(&mut self, histogram: &mut Histogram<u32>) {
        if self.batches > 0 {
            let _recorded = histogram.record_n(self.micros, std::mem::take(&mut self.batches));
        }
    }
}

fn empty() -> Histogram<u32> {
    Histogram::new(DIGITS).expect("two significant digits are a valid precision")
}

fn percentiles_of(histogram: &Histogram<u32>) -> Option<Percentiles> {
    let at = |quantile| SimSpan::from_micros(histogram.value_at_quantile(quantile));
    (!histogram.is_empty()).then(|| Percentiles {
        batches: histogram.len(),
        p50: at(0.5),
        p95: at(0.95),
        p99: at(0.99),
        max: SimSpan::from_micros(histogram.max()),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::ids::PartitionIndex;

    fn batch(producer: u16, millis: [u64; 6]) -> Flow {
        let [created, drained, arrived, appended, answered, at] = millis.map(SimTime::from_millis);
        Flow::Acknowledged(Acknowledged {
            producer: ProducerIndex(producer),
            partition: PartitionIndex::of_first_topic(0),
            first_ordinal: 0,
            records: 15,
            bytes: 16_000,
            created,
            drained,
            arrived,
            appended,
            answered,
            at,
        })
    }

    #[test]
    fn producers_sharing_histograms_give_the_same_percentiles_as_one_producer() {
        let times = [
            [0, 5, 6, 26, 27, 28],
            [1, 6, 7, 27, 30, 31],
            [2, 7, 9, 29, 32, 33],
        ];
        let mut single = Latency::new(1);
        let mut fleet = Latency::new(PRODUCERS_MAX + 3);
        single.observe(&times.map(|millis| batch(0, millis)));
        let producers = PRODUCERS_MAX as u16..;
        let flows: Vec<_> = producers
            .zip(times)
            .map(|(index, millis)| batch(index, millis))
            .collect();
        fleet.observe(&flows);
        for stage in Stage::ALL {
            assert_eq!(
                fleet.percentiles_of_all(stage),
                single.percentiles_of_all(stage)
            );
        }
    }

    #[test]
    fn batch_latency_is_split_into_its_stages() {
        let mut latency = Latency::new(1);
        latency.observe(&[batch(0, [0, 5, 6, 26, 27, 28])]);
        let p50 = |stage| {
            latency
                .percentiles(ProducerIndex(0), stage)
                .unwrap()
                .p50
                .as_millis()
        };
        let spans: Vec<u64> = Stage::ALL.into_iter().map(p50).collect();
        assert_eq!(spans, [5, 1, 20, 1, 1, 28]);
    }

    #[test]
    fn every_batch_of_a_request_counts_in_every_stage() {
        let mut latency = Latency::new(1);
        let one = batch(0, [0, 5, 6, 26, 27, 28]);
        let earlier = batch(0, [1, 5, 6, 26, 27, 28]);
        let other_request = batch(0, [1, 5, 6, 26, 27, 29]);
        latency.observe(&[one, earlier, other_request]);
        for stage in Stage::ALL {
            let all = latency.percentiles_of_all(stage).unwrap();
            assert_eq!(all.batches, 3, "{}", stage.name());
        }
    }

    #[test]
    fn a_producer_without_acknowledgement_has_no_percentiles() {
        let mut latency = Latency::new(2);
        latency.observe(&[batch(0, [0, 1, 2, 3, 4, 5])]);
        assert_eq!(latency.percentiles(ProducerIndex(1), Stage::Total), None);
        assert_eq!(latency.percentiles_of_all(Stage::Total).unwrap().batches, 1);
    }

    #[test]
    fn a_thousand_producers_share_a_bounded_number_of_histograms() {
        let mut latency = Latency::new(1_000);
        latency.observe(&[batch(999, [0, 1, 2, 3, 4, 5])]);
        latency.observe(&[batch(100, [0, 1, 2, 3, 4, 5])]);
        assert_eq!(latency.sets.len(), PRODUCERS_MAX + 1);
        let shared = latency
            .percentiles(ProducerIndex(500), Stage::Total)
            .unwrap();
        assert_eq!(shared.batches, 2);
    }

    #[test]
    fn a_latency_of_one_month_is_recorded_without_clamping() {
        let mut latency = Latency::new(1);
        let month = 30 * 24 * 3_600_000;
        latency.observe(&[batch(0, [0, month, month, month, month, month])]);
        let max = latency
            .percentiles(ProducerIndex(0), Stage::Total)
            .unwrap()
            .max;
        assert!(SimSpan::from_millis(month) <= max);
    }
}
