//! Histograms of produce latency, per producer and per stage from the accumulator to the callback.
//!
//! Values are microseconds with two significant digits, so a histogram takes tens of kilobytes for
//! any run length. Producers beyond [`PRODUCERS_MAX`] share one set, and keep only their own total.
//! A batch counts once, however many records it holds; `by_record` has what records experience.

pub(crate) mod by_record;
pub(crate) mod unmeasured;
pub(crate) mod windowed;

use crate::kafka::histogram::{Histogram, Union};
use crate::sim::fact::Flow;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use by_record::RecordLatencies;
use windowed::{Period, WINDOW, Windowed, micros};

/// The maximum number of producers with their own stage histograms.
pub(crate) const PRODUCERS_MAX: usize = 100;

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
pub(crate) struct Percentiles {
    /// The number of batches.
    pub batches: u64,
    /// The median.
    pub(crate) p50: SimSpan,
    /// The 95th percentile.
    pub(crate) p95: SimSpan,
    /// The 99th percentile.
    pub(crate) p99: SimSpan,
    /// The maximum.
    pub(crate) max: SimSpan,
}

/// Histograms of all stages, per producer.
#[derive(Clone, Debug, Default)]
pub struct Latency {
    /// The stages before [`Stage::Total`], by producer. All further producers share the last set.
    sets: Vec<[Histogram; Stage::Total as usize]>,
    /// [`Stage::Total`], by producer.
    totals: Vec<Windowed>,
    /// The same for all producers that share the last set.
    shared_total: Histogram,
    pub(crate) by_record: RecordLatencies,
    window_start: SimTime,
}

impl Latency {
    /// Empty histograms for `producers` producers.
    pub fn new(producers: usize) -> Self {
        let mut latency = Self::default();
        for _ in 0..producers {
            latency.add_producer();
        }
        latency
    }

    /// Adds a producer.
    pub(crate) fn add_producer(&mut self) {
        if self.sets.len() <= PRODUCERS_MAX {
            self.sets.push(Default::default());
        }
        self.totals.push(Windowed::default());
        self.by_record.add_producer();
    }

    /// Records the acknowledged batches among `flows`.
    pub(crate) fn observe(&mut self, flows: &[Flow]) {
        for flow in flows {
            let Flow::Acknowledged(batch) = flow else {
                continue;
            };
            let Some(index) = self.index_of(batch.producer) else {
                return;
            };
            self.totals[index].add(batch.at.since(batch.created), 1);
            if index >= PRODUCERS_MAX {
                self.shared_total
                    .add(micros(batch.at.since(batch.created)), 1);
            }
            let Some(stages) = self.sets.get_mut(index.min(PRODUCERS_MAX)) else {
                continue;
            };
            let [accumulator, network_out, broker, replication, network_back] = stages;
            accumulator.add(micros(batch.drained.since(batch.created)), 1);
            network_out.add(micros(batch.arrived.since(batch.drained)), 1);
            broker.add(micros(batch.appended.since(batch.arrived)), 1);
            replication.add(micros(batch.answered.since(batch.appended)), 1);
            network_back.add(micros(batch.at.since(batch.answered)), 1);
        }
    }

    /// Keeps only [`Stage::Total`] from now on. No other stage may be read afterwards.
    pub(crate) fn drop_stages(&mut self) {
        self.sets.clear();
    }

    /// An unknown producer counts as the last one.
    fn index_of(&self, producer: ProducerIndex) -> Option<usize> {
        Some(producer.index().min(self.totals.len().checked_sub(1)?))
    }

    /// Bytes of the histograms that a clone copies.
    pub(crate) fn bytes(&self) -> usize {
        let stages = self.sets.iter().flatten().map(Histogram::bytes);
        stages
            .chain(self.totals.iter().map(Windowed::bytes))
            .sum::<usize>()
            + self.by_record.bytes()
    }

    /// The percentiles of one producer and stage; `None` until a batch is acknowledged. Producers
    /// beyond [`PRODUCERS_MAX`] get those of their shared histogram.
    pub(crate) fn percentiles(&self, producer: ProducerIndex, stage: Stage) -> Option<Percentiles> {
        let index = self.index_of(producer)?;
        match stage {
            Stage::Total if index >= PRODUCERS_MAX => percentiles_of([&self.shared_total]),
            Stage::Total => percentiles_of(self.totals[index].over(Period::Run)),
            _ => percentiles_of([&self.sets[index.min(PRODUCERS_MAX)][stage as usize]]),
        }
    }

    /// Starts a new window of recent latencies if one is due.
    pub(crate) fn roll(&mut self, now: SimTime) {
        if now.since(self.window_start) >= WINDOW {
            self.window_start = now;
            self.totals.iter_mut().for_each(Windowed::roll);
            self.by_record.roll();
        }
    }

    /// A quantile of the send-to-ack latency of a producer's batches.
    pub(super) fn quantile_ms(
        &self,
        producer: ProducerIndex,
        period: Period,
        quantile: f64,
    ) -> Option<f64> {
        let micros =
            Union::of(self.totals.get(producer.index())?.over(period)).quantile(quantile)?;
        Some(micros as f64 / 1e3)
    }

    /// One stage over all producers; `None` while no batch was acknowledged.
    #[cfg(test)]
    fn percentiles_of_all(&self, stage: Stage) -> Option<Percentiles> {
        match stage {
            Stage::Total => percentiles_of(self.totals.iter().flat_map(|it| it.over(Period::Run))),
            _ => percentiles_of(self.sets.iter().map(|it| &it[stage as usize])),
        }
    }
}

fn percentiles_of<'a>(parts: impl IntoIterator<Item = &'a Histogram>) -> Option<Percentiles> {
    let histogram = Union::of(parts);
    let at = |quantile| histogram.quantile(quantile).map(SimSpan::from_micros);
    Some(Percentiles {
        batches: histogram.count(),
        p50: at(0.5)?,
        p95: at(0.95)?,
        p99: at(0.99)?,
        max: at(1.0)?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::fact::Acknowledged;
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
