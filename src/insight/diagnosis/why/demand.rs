//! The highest rate and the record sizes that a producer's loads have called for.

use std::sync::Arc;

use crate::insight::Insight;
use crate::insight::observation::placing::placers;
use crate::sim::Simulation;
use crate::sim::command::Command;
use crate::sim::config::{Call, Config, LoadConfig, Peer, RATE_MAX, Rate, ValueConfig};
use crate::sim::ids::{ProducerIndex, TopicIndex};

/// An estimate of the bytes of a record's key and framing.
const OVERHEAD_BYTES: f64 = 24.0;
/// The most copies from topic to topic that are followed.
const HOPS_MAX: u32 = 2;

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Demand {
    /// Per second, with every load at its peak. A load at `"max"` counts what it has achieved.
    pub(crate) records: f64,
    /// Likewise, before compression.
    pub(crate) bytes: f64,
    /// The bytes of the largest value.
    pub(crate) largest: u32,
}

impl Demand {
    pub(crate) fn mean_bytes(self) -> f64 {
        if self.records > 0.0 {
            self.bytes / self.records
        } else {
            self.largest.into()
        }
    }
}

impl std::iter::Sum for Demand {
    fn sum<I: Iterator<Item = Self>>(all: I) -> Self {
        all.fold(Self::default(), |sum, it| Self {
            records: sum.records + it.records,
            bytes: sum.bytes + it.bytes,
            largest: sum.largest.max(it.largest),
        })
    }
}

/// The bytes of a load's values.
#[derive(Clone, Copy, Debug)]
struct Sizes {
    mean: u32,
    largest: u32,
}

impl Sizes {
    fn of(values: &ValueConfig) -> Self {
        let [mean, largest] = match values {
            ValueConfig::Null => [0; 2],
            ValueConfig::Fixed(bytes) => [*bytes; 2],
            ValueConfig::Uniform(least, most) => [least.midpoint(*most), *most],
            ValueConfig::Sample(values) => {
                let sizes = values.iter().map(|it| it.len() as u32);
                [
                    sizes.clone().sum::<u32>() / values.len().max(1) as u32,
                    sizes.max().unwrap_or(0),
                ]
            }
        };
        Self { mean, largest }
    }
}

/// The sizes of a run's payload samples, which are too long to read for each diagnosis.
#[derive(Clone, Debug, Default)]
pub(crate) struct ValueSizes(Vec<Sample>);

#[derive(Clone, Debug)]
struct Sample {
    values: Arc<[Box<[u8]>]>,
    sizes: Sizes,
}

impl ValueSizes {
    pub(crate) fn new(config: &Config) -> Self {
        let mut all = Self::default();
        for load in config.producers.iter().flat_map(|it| &it.loads) {
            if let ValueConfig::Sample(values) = &load.values {
                all.0.push(Sample {
                    values: Arc::clone(values),
                    sizes: all.of(&load.values),
                });
            }
        }
        all
    }

    fn of(&self, values: &ValueConfig) -> Sizes {
        if let ValueConfig::Sample(values) = values
            && let Some(known) = self.0.iter().find(|it| Arc::ptr_eq(&it.values, values))
        {
            return known.sizes;
        }
        Sizes::of(values)
    }
}

impl Insight {
    /// The demand of one producer so far, on one topic or on all.
    pub(crate) fn demand(
        &self,
        simulation: &Simulation,
        producer: ProducerIndex,
        topic: Option<TopicIndex>,
    ) -> Demand {
        let config = &simulation.config().producers[producer.index()];
        let is_selected = |other| topic.is_none_or(|it| it == other);
        let scripted = config.script.iter().filter_map(|step| match &step.call {
            Call::Produce(record) if is_selected(record.topic) => Some(Demand {
                largest: record.value.as_ref()?.len() as u32,
                ..Demand::default()
            }),
            _ => None,
        });
        let loads = config.loads.iter().filter(|it| is_selected(it.topic));
        loads
            .map(|load| self.load_demand(simulation, producer, load, HOPS_MAX))
            .chain(scripted)
            .sum()
    }

    fn load_demand(
        &self,
        simulation: &Simulation,
        producer: ProducerIndex,
        load: &LoadConfig,
        hops: u32,
    ) -> Demand {
        let config = simulation.config();
        if let Some(source) = load.replay.filter(|_| hops > 0) {
            return placers(config, source)
                .map(|it| self.load_demand(simulation, it.producer, it.load, hops - 1))
                .sum();
        }
        let Sizes {
            mut mean,
            mut largest,
        } = self.value_sizes.of(&load.values);
        let mut micro_rate = match &load.rate {
            Rate::Max => u64::MAX,
            Rate::Steps(steps) => steps
                .iter()
                .map(|it| it.micro_records_per_second)
                .max()
                .unwrap_or(0),
        };
        let loads = config.producers[producer.index()].loads.len() as u64;
        for applied in self.history.steps() {
            match &applied.step {
                &Command::SetRate {
                    producer: it,
                    micro_records_per_second,
                } if it == producer => {
                    micro_rate = micro_rate.max(micro_records_per_second / loads);
                }
                Command::Deploy(deploy)
                    if deploy.target.hosts().contains(&Peer::Producer(producer)) =>
                {
                    let bytes = deploy.application.record_size.unwrap_or(0);
                    micro_rate = micro_rate.max(deploy.application.rate.unwrap_or(0) / loads);
                    mean = mean.max(bytes);
                    largest = largest.max(bytes);
                }
                _ => {}
            }
        }
        let records = match micro_rate as f64 / 1e6 {
            rate if rate < RATE_MAX as f64 => rate,
            _ => {
                simulation.producer_totals(producer).records_sent as f64
                    / simulation.now().as_seconds().max(1.0)
            }
        };
        Demand {
            records,
            bytes: records * (f64::from(mean) + OVERHEAD_BYTES),
            largest,
        }
    }
}
