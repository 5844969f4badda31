//! CPU cache prefetch hints for the Java producer state that each record and response touches. They
//! affect only speed; see `simulation::prefetch`.

use std::mem::offset_of;

use super::client::Client;
use crate::sim::cache::{prefetch, prefetch_at, prefetch_from, prefetch_start};
use crate::sim::ids::TopicIndex;
use crate::sim::producer::connections::Slot;
use crate::sim::runtime::network::Network;

impl Client {
    pub(in crate::sim::producer) fn prefetch(&self) {
        prefetch_from(&self.expiry_not_before_ms, offset_of!(Self, metrics) + 128);
    }

    pub(in crate::sim::producer) fn prefetch_topic(&self, topic: TopicIndex) {
        prefetch_start(&self.metadata.topic(topic).queues);
        prefetch_start(self.accumulator.fronts());
        self.metrics.prefetch();
    }

    #[inline]
    pub(in crate::sim::producer) fn prefetch_response(&self, slot: Slot, batch: Option<u32>) {
        self.connections.prefetch(slot);
        if let Some(batch) = batch {
            self.accumulator.batches.prefetch(batch);
        }
        for queue_index in self.accumulator.active().iter().take(3) {
            self.accumulator.prefetch(queue_index);
        }
    }

    #[inline]
    pub(in crate::sim::producer) fn prefetch_route(
        &self,
        network: &Network,
        (topic, hash): (TopicIndex, u32),
    ) {
        for queue_index in self.accumulator.active().iter().take(3) {
            let unfinished = &self.accumulator.queues[queue_index as usize].unfinished;
            unfinished.front().map(prefetch);
            self.prefetch_leader(network, queue_index);
        }
        let queues = &self.metadata.topic(topic).queues;
        if let Some(number) = hash.checked_rem(queues.len() as u32) {
            self.accumulator.prefetch(queues[number as usize]);
            self.prefetch_leader(network, queues[number as usize]);
        }
    }

    fn prefetch_leader(&self, network: &Network, queue_index: u32) {
        if let Some(leader) = self.accumulator.front(queue_index).leader {
            self.connections.prefetch_sending(network, leader);
            prefetch_at(&self.leader_partitions, leader.index());
            self.metrics
                .prefetch_node(self.connections.slot_of(leader).into());
        }
    }
}
