//! Samples the acknowledged records per second for each pair of producer and leader broker.

use super::pressure::RATE_INTERVAL;
use crate::insight::observation::metrics::reading::Reading;
use crate::sim::fact::Flow;
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::time::SimTime;

/// An acknowledgement counts for the partition's leader at the sample before it.
#[derive(Clone, Debug, Default)]
pub(crate) struct AckRates {
    /// By partition index. An offline partition keeps its last leader.
    leaders: Vec<u16>,
    brokers: usize,
    /// By producer, then broker: records since `interval_start`.
    counts: Vec<u32>,
    /// Indexed like `counts`: the rates of the last complete interval, or of the first one so far.
    rates: Vec<f32>,
    interval_start: SimTime,
}

impl AckRates {
    pub(crate) fn observe(&mut self, flows: &[Flow]) {
        for flow in flows {
            if let Flow::Acknowledged(batch) = flow
                && let Some(&leader) = self.leaders.get(batch.partition.index())
                && let index = batch.producer.index() * self.brokers + usize::from(leader)
                && let Some(count) = self.counts.get_mut(index)
            {
                *count = count.saturating_add(batch.records);
            }
        }
    }

    pub(super) fn sample(&mut self, reading: &Reading<'_>, now: SimTime) {
        self.brokers = reading.simulation.config().brokers.len();
        self.counts
            .resize(reading.producers.len() * self.brokers, 0);
        self.leaders.resize(reading.simulation.partition_count(), 0);
        for &position in reading.changed {
            let view = &reading.partitions[position as usize];
            if let Some(leader) = view.leader {
                self.leaders[view.index.index()] = leader.0;
            }
        }
        let elapsed = now.since(self.interval_start);
        let is_complete = elapsed >= RATE_INTERVAL;
        if is_complete || (self.interval_start == SimTime::ZERO && now > SimTime::ZERO) {
            let rate = |&count: &u32| (f64::from(count) / elapsed.as_seconds()) as f32;
            self.rates.clear();
            self.rates.extend(self.counts.iter().map(rate));
        }
        if is_complete {
            self.counts.fill(0);
            self.interval_start = now;
        }
    }

    pub(crate) fn rate(&self, producer: ProducerIndex, leader: BrokerIndex) -> f64 {
        let index = producer.index() * self.brokers + leader.index();
        self.rates.get(index).map_or(0.0, |&rate| rate.into())
    }

    pub(super) fn bytes(&self) -> usize {
        size_of_val(self.leaders.as_slice()) + 2 * size_of_val(self.counts.as_slice())
    }
}
