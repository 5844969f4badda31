//! CPU cache prefetching of the broker state that each kind of request will read. It affects only
//! the simulator's speed; see `simulation::prefetch`.

use crate::sim::cache::prefetch_at;
use crate::sim::cluster::Cluster;
use crate::sim::protocol::consumer::{Call, Calls, ConsumerRequest};
use crate::sim::protocol::request::{Request, Requests};
use crate::sim::runtime::event::Fetcher;
use crate::sim::runtime::network::{Direction, Network};

/// Only the first batches are prefetched: longer requests keep the CPU busy anyway.
const PARTS_MAX: usize = 4;

impl Cluster {
    pub(crate) fn prefetch_socket(&self, request: &Request) {
        let sockets = &self.brokers[request.broker.index()].producers;
        sockets.prefetch(request.channel);
    }

    pub(crate) fn prefetch_append<const STEP: u8>(&self, request: &Request) {
        for part in request.parts.iter().take(PARTS_MAX) {
            let index = part.partition.index();
            if STEP == 2 {
                self.partitions[index].prefetch_all();
                self.partitions.prefetch_version(index);
                self.fetch_sessions.prefetch_watch(part.partition);
            } else {
                self.partitions[index].prefetch_tail(request.channel.producer);
            }
        }
    }

    pub(crate) fn prefetch_fetcher<const STEP: u8>(&self, fetcher: Fetcher) {
        let state = &self.fetchers[self.fetcher_index(fetcher.follower, fetcher.leader)];
        if STEP == 0 {
            state.prefetch();
        } else if STEP == 1 {
            for partition in state.taking() {
                self.partitions[partition.index()].prefetch_replicas();
                self.fetch_sessions.prefetch_watch(partition);
            }
        }
    }

    /// Prefetches the Produce and Fetch requests that a follower's fetch may complete.
    pub(crate) fn prefetch_waiting<const STEP: u8>(
        &self,
        fetcher: Fetcher,
        (requests, calls): (&Requests, &Calls),
        network: &Network,
    ) {
        let broker = &self.brokers[fetcher.leader.index()];
        for index in self.fetchers[self.fetcher_index(fetcher.follower, fetcher.leader)].taking() {
            let partition = &self.partitions[index.index()];
            let request = partition
                .purgatory
                .first()
                .map(|it| requests.get(it.request));
            if STEP == 2 {
                request.map(Request::prefetch);
                prefetch_at(&partition.isr, 0);
                self.fetch_sessions.prefetch_readers(index);
                continue;
            }
            if let Some(request) = request {
                let producer = request.channel.producer;
                request.prefetch_parts();
                broker.producers.prefetch(request.channel);
                network.prefetch(
                    network.client(producer, request.broker),
                    Some(Direction::Reverse),
                );
                network.prefetch_inbound(producer);
            }
            for (wire, id) in self.fetch_sessions.waiting_readers(index) {
                calls.prefetch(id);
                broker.consumers.prefetch(wire);
                network.prefetch(network.consumer_socket(wire).link, Some(Direction::Reverse));
            }
        }
    }

    pub(crate) fn prefetch_call<const STEP: u8>(&self, call: &Call) {
        let sockets = &self.brokers[call.wire.broker().index()].consumers;
        if STEP == 1 {
            sockets.prefetch(call.wire);
        } else if STEP == 2
            && let ConsumerRequest::Fetch(fetch) = &call.request
        {
            if let Some(session) = sockets.get(call.wire).and_then(|it| it.session) {
                self.fetch_sessions.prefetch(session);
            }
            for part in fetch.parts.iter().take(PARTS_MAX) {
                self.partitions[part.partition.index()].prefetch_replicas();
            }
        }
    }
}
