//! The highest load that each topic should see, from its scenario alone. The dashboard scales its
//! load bars by it, so that a stall shortens them and a recovery restores them.

use std::sync::Arc;

use crate::compact::SortedMap;
use crate::insight::observation::placing::{Placer, Placing, placers};
use crate::kafka::settings::PartitionerClass;
use crate::sim::command::property::{Property, PropertyOwner, RATE, Value};
use crate::sim::config::{ClientConfig, Config, LoadConfig, Peer, RATE_MAX, Rate, TransactionEnd};
use crate::sim::ids::{ProducerIndex, TopicIndex};
use crate::sim::view::ProducerView;

/// A load ends early if it needs at most this share of the run.
const EARLY: f64 = 0.75;

/// The load of a topic's busiest partition, and of the whole topic.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Peak {
    pub(crate) partition: f64,
    pub(crate) topic: f64,
}

impl Peak {
    pub(crate) const fn max(self, other: Self) -> Self {
        Self {
            partition: self.partition.max(other.partition),
            topic: self.topic.max(other.topic),
        }
    }
}

#[derive(Debug)]
pub(crate) struct LoadScale {
    /// Whether the peaks are records in all, and not records per second. That suits a run whose
    /// traffic is over early.
    pub(crate) shows_totals: bool,
    /// By topic. A load without a scheduled rate adds nothing.
    peaks: Vec<Peak>,
}

/// The loads of one topic.
#[derive(Clone, Default)]
struct Offered {
    by_partition: Vec<f64>,
    /// The part that a partitioner may send anywhere, and the most that it sends in one go.
    unkeyed: f64,
    run_length: f64,
}

impl Offered {
    fn add(&mut self, amount: f64, shares: &[f64]) {
        self.by_partition.resize(shares.len(), 0.0);
        for (sum, share) in self.by_partition.iter_mut().zip(shares) {
            *sum += amount * share;
        }
    }

    /// Allows for two standard deviations of chance, and for unkeyed records that avoid half of the
    /// partitions.
    fn peak(&self) -> Peak {
        let topic: f64 = self.by_partition.iter().sum();
        let mean = self.by_partition.iter().copied().fold(0.0, f64::max);
        let run_length = self.run_length.max(1.0);
        let chance = 2.0 * (mean * run_length).sqrt() + run_length;
        let shifted = self.unkeyed / self.by_partition.len().max(1) as f64;
        Peak {
            partition: topic.min(mean + chance.max(shifted)),
            topic,
        }
    }
}

impl LoadScale {
    pub(crate) fn of_topic(&self, topic: TopicIndex) -> Peak {
        self.peaks.get(topic.index()).copied().unwrap_or_default()
    }

    /// With `is_secret`, only each load's first rate counts, since a surge can be a hidden fault.
    pub(crate) fn of(config: &Config, is_secret: bool) -> Self {
        let ends_early = |load: &LoadConfig| {
            let rate = scheduled_rate(load, false).unwrap_or(f64::INFINITY);
            let records = rate * config.duration.as_seconds() * EARLY;
            load.records_max.is_some_and(|it| it as f64 <= records)
        };
        let mut loads = config.producers.iter().flat_map(|it| &it.loads);
        let shows_totals = config.external.is_none() && loads.all(ends_early);
        let commanded = if is_secret {
            SortedMap::new()
        } else {
            commanded_rates(config)
        };

        let mut offered = vec![Offered::default(); config.topics.len()];
        // The instances of a service share their keys, which are slow to hash.
        let mut known = SortedMap::new();
        for (index, producer) in config.producer_indices().zip(&config.producers) {
            for load in &producer.loads {
                let count = config.partitions_of(load.topic).max(1);
                let topic = &mut offered[load.topic.index()];
                for (origin, source) in sources(config, index, load) {
                    let loads = config.producers[origin.index()].loads.len() as f64;
                    let commanded = commanded.get(&origin).unwrap_or(&0.0) / loads;
                    let amount = match source.records_max {
                        Some(records) if shows_totals => records as f64,
                        _ => scheduled_rate(source, is_secret)
                            .unwrap_or(0.0)
                            .max(commanded),
                    };
                    let (shares, is_keyed) = &*known
                        .entry((Arc::as_ptr(&source.keys), load.topic))
                        .or_insert_with(|| source.shares(&producer.client, count as usize));

                    topic.add(with_markers(load, amount, count), shares);
                    if !is_keyed {
                        let is_pinned = Placing::of(producer, source).place(None, count).is_some();
                        let run_length = if is_pinned {
                            amount
                        } else {
                            sticky_records(&producer.client, source).min(amount)
                        };
                        topic.unkeyed += amount;
                        topic.run_length = topic.run_length.max(run_length);
                    }
                }
            }
        }

        Self {
            shows_totals,
            peaks: offered.iter().map(Offered::peak).collect(),
        }
    }
}

/// The loads whose records a load sends: itself, or those of the topic that it copies.
fn sources<'a>(
    config: &'a Config,
    producer: ProducerIndex,
    load: &'a LoadConfig,
) -> Vec<(ProducerIndex, &'a LoadConfig)> {
    match load.replay {
        Some(topic) => placers(config, topic)
            .map(|it| (it.producer, it.load))
            .collect(),
        None => vec![(producer, load)],
    }
}

/// A rate of records, with the markers that their transactions write to this many partitions.
fn with_markers(load: &LoadConfig, rate: f64, partitions: u32) -> f64 {
    let markers = match load.transaction.map(|it| it.ends) {
        None => 0.0,
        Some(TransactionEnd::Records(records)) => rate * f64::from(partitions) / f64::from(records),
        Some(TransactionEnd::Every(span)) => f64::from(partitions) / span.as_seconds(),
    };
    rate + markers.min(rate)
}

/// The records and markers per second that a topic is offered now, or at most. It is 0 if its
/// writers have no known rate.
pub(in crate::insight) fn offered_now(
    config: &Config,
    producers: &[ProducerView],
    topic: TopicIndex,
    partitions: u32,
) -> f64 {
    let asked = |it: ProducerIndex| {
        producers
            .get(it.index())
            .map_or(0.0, |view| view.rate_asked)
    };
    let of_load = |it: Placer<'_>| {
        let rate = sources(config, it.producer, it.load)
            .into_iter()
            .map(|(origin, _)| asked(origin))
            .sum();
        with_markers(it.load, rate, partitions)
    };
    placers(config, topic).map(of_load).sum()
}

fn per_second(micro_records: u64) -> Option<f64> {
    Some(micro_records as f64 / 1e6).filter(|&it| it < RATE_MAX as f64)
}

/// A load's highest rate, or its first.
pub(crate) fn scheduled_rate(load: &LoadConfig, is_first: bool) -> Option<f64> {
    let Rate::Steps(steps) = &load.rate else {
        return None;
    };
    let steps = steps.iter().take(if is_first { 1 } else { usize::MAX });
    per_second(steps.map(|it| it.micro_records_per_second).max()?)
}

/// The highest rate that the timeline gives each producer.
fn commanded_rates(config: &Config) -> SortedMap<ProducerIndex, f64> {
    let mut rates = SortedMap::new();
    let steps = config
        .timeline
        .iter()
        .flat_map(|(_, it)| it.commands.iter());
    for assignment in steps.flat_map(|it| it.effects(config).assignments) {
        if let Property::Setting(PropertyOwner::Host(Peer::Producer(producer)), key) =
            assignment.property
            && key == RATE
            && let Value::Rate(rate) = assignment.value
        {
            let highest: &mut f64 = rates.entry(producer).or_default();
            *highest = highest.max(per_second(rate).unwrap_or(0.0));
        }
    }
    rates
}

/// The unkeyed records that a client sends to one partition before it chooses another.
fn sticky_records(client: &ClientConfig, load: &LoadConfig) -> f64 {
    match client.java().map(|it| &it.partitioner.class) {
        None | Some(PartitionerClass::RoundRobin | PartitionerClass::KeylessRoundRobin) => 1.0,
        Some(_) => f64::from(client.batch_size()) / load.mean_sizes().1,
    }
}
