//! Speeds up the engine by prefetching into the CPU cache the state that the next events read.
//!
//! Finding that state means following pointers, so each event is prepared in four steps as it nears
//! the head of the queue. A step reads only what the one before has requested.

use crate::sim::protocol::consumer::CallId;
use crate::sim::protocol::request::RequestId;
use crate::sim::runtime::event::{Event, Fetcher, Message};
use crate::sim::runtime::network::Direction;
use crate::sim::simulation::Simulation;

/// With fewer clients, everything stays in the cache anyway.
const CLIENTS_MIN: usize = 48;

impl Simulation {
    pub(super) fn is_worth_prefetching(&self) -> bool {
        self.producers.len() + self.consumers.len() >= CLIENTS_MIN
    }

    pub(super) fn prefetch(&self) {
        self.prepare::<3>(0);
        self.prepare::<2>(1);
        self.prepare::<1>(3);
        self.prepare::<0>(5);
    }

    #[inline]
    fn prepare<const STEP: u8>(&self, after: usize) {
        match self.queue.upcoming(after) {
            Some(&Event::Run { producer, .. }) if STEP > 0 => {
                self.producers[producer.index()].prefetch::<STEP>(&self.key_tallies);
            }
            Some(&Event::Deliver(message)) => match message {
                Message::Request(id) => self.prepare_request::<STEP>(id),
                Message::Response(id) => self.prepare_response::<STEP>(id),
                Message::Fetch(fetcher) => self.prepare_replica_fetch::<STEP>(fetcher),
                Message::Fetched(fetcher) => self.prepare_replica_fetched::<STEP>(fetcher),
                Message::Call(id) => self.prepare_call::<STEP>(id),
                Message::ConsumerResponse(id) => self.prepare_consumer::<STEP>(id),
                _ => {}
            },
            _ => {}
        }
    }

    fn prepare_request<const STEP: u8>(&self, id: RequestId) {
        let request = self.requests.get(id);
        match STEP {
            0 => request.prefetch(),
            1 => {
                request.prefetch_parts();
                self.queue.prefetch_timer(id.timer());
                let link = self
                    .network
                    .client(request.channel.producer, request.broker);
                self.network.prefetch(link, None);
                self.cluster.prefetch_socket(request);
            }
            _ => self.cluster.prefetch_append::<STEP>(request),
        }
    }

    fn prepare_response<const STEP: u8>(&self, id: RequestId) {
        let request = self.requests.get(id);
        if STEP == 0 {
            return request.prefetch();
        }
        let producer = request.channel.producer;
        if STEP == 1 {
            request.prefetch_parts();
            self.network
                .prefetch(self.network.client(producer, request.broker), None);
            self.network.prefetch_inbound(producer);
        }
        let producer = &self.producers[producer.index()];
        producer.prefetch::<STEP>(&self.key_tallies);
        if STEP == 3 {
            producer.prefetch_response(request);
        }
    }

    fn prepare_replica_fetch<const STEP: u8>(&self, fetcher: Fetcher) {
        self.cluster.prefetch_fetcher::<STEP>(fetcher);
        if STEP == 0 {
            self.network
                .prefetch(self.network.fetcher_socket(fetcher).link, None);
        } else if STEP > 1 {
            let pools = (&self.requests, &self.calls);
            self.cluster
                .prefetch_waiting::<STEP>(fetcher, pools, &self.network);
        }
    }

    fn prepare_replica_fetched<const STEP: u8>(&self, fetcher: Fetcher) {
        self.cluster.prefetch_fetcher::<STEP>(fetcher);
        if STEP == 0 {
            let direction = Direction::between(fetcher.follower, fetcher.leader);
            self.network
                .prefetch(self.network.fetcher_socket(fetcher).link, Some(direction));
        }
    }

    fn prepare_call<const STEP: u8>(&self, id: CallId) {
        if STEP == 0 {
            self.calls.prefetch(id);
            self.queue.prefetch_timer(id.timer());
        } else if let Some(call) = self.calls.get(id) {
            if STEP == 1 {
                self.network
                    .prefetch(self.network.consumer_socket(call.wire).link, None);
            }
            self.cluster.prefetch_call::<STEP>(call);
        }
    }

    fn prepare_consumer<const STEP: u8>(&self, id: CallId) {
        if STEP == 0 {
            self.calls.prefetch(id);
        } else if let Some(call) = self.calls.get(id) {
            if STEP == 1 {
                let link = self.network.consumer_socket(call.wire).link;
                self.network.prefetch(link, Some(Direction::Forward));
            }
            self.consumers[call.wire.consumer.index()].prefetch::<STEP>(call);
        }
    }
}
