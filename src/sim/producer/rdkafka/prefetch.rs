//! CPU cache prefetch hints for the librdkafka state that each message and response touches. They
//! affect only speed; see `simulation::prefetch`.

use super::Rdkafka;
use super::serve::BrokerThread;
use super::toppar::Toppar;
use crate::sim::cache::{prefetch_from, prefetch_start};
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::sim::producer::connections::Slot;
use crate::sim::runtime::network::Network;

impl Rdkafka {
    pub(in crate::sim::producer) fn prefetch(&self) {
        prefetch_from(&self.wakes_at, size_of::<Self>());
    }

    pub(in crate::sim::producer) fn prefetch_topic(&self, topic: TopicIndex) {
        if let Some(topic) = self.topics.get(topic.index()) {
            prefetch_start(&topic.toppars);
        }
        for toppar in self.active_toppars().take(3) {
            prefetch_from(&toppar.next_ordinal, size_of::<Toppar>());
        }
    }

    pub(in crate::sim::producer) fn prefetch_response(&self, slot: Slot, batch: Option<u32>) {
        self.connections.prefetch(slot);
        self.prefetch_thread(self.connections.broker_of(slot));
        if let Some(batch) = batch {
            self.batches.prefetch(batch);
        }
    }

    pub(in crate::sim::producer) fn prefetch_route(
        &self,
        network: &Network,
        (topic, hash): (TopicIndex, u32),
    ) {
        let toppar_indexes = self
            .topics
            .get(topic.index())
            .map_or(&[][..], |it| &it.toppars);
        if let Some(number) = hash.checked_rem(toppar_indexes.len() as u32) {
            let toppar = &self.toppars[toppar_indexes[number as usize] as usize];
            prefetch_from(&toppar.next_ordinal, size_of::<Toppar>());
            if let Some(broker) = toppar.thread {
                self.connections.prefetch_sending(network, broker);
                self.prefetch_thread(broker);
            }
        }
    }

    fn prefetch_thread(&self, broker: BrokerIndex) {
        let thread = &self.threads[broker.index()];
        prefetch_from(&thread.scan_at, size_of::<BrokerThread>());
        self.statistics.brokers[broker.index()].prefetch();
    }
}
