//! CPU cache prefetch hints for the state that a producer touches on its next record or response.
//! They affect only speed; see `simulation::prefetch`.

use std::mem::offset_of;

use super::Producer;
use super::application::{Load, Thread};
use super::dialect::with_client;
use crate::sim::cache::{prefetch_at, prefetch_from};
use crate::sim::protocol::request::Request;
use crate::sim::runtime::network::Network;
use crate::sim::workload::KeyTallies;

impl Producer {
    #[inline]
    pub(crate) fn prefetch<const STEP: u8>(&self, tallies: &KeyTallies) {
        if STEP == 1 {
            return prefetch_from(&self.acts_at, offset_of!(Self, settings));
        }
        let (Some(client), Some((thread, load))) = (&self.client, self.first_thread()) else {
            return;
        };
        if STEP == 2 {
            with_client!(client, client => client.prefetch());
            prefetch_from(&thread.next_at, size_of::<Thread>());
            prefetch_from(&load.begun, size_of::<Load>());
        } else {
            let key = thread.keys.peek();
            load.keys.table.prefetch(key);
            prefetch_at(&load.config.keys.keys, key as usize);
            tallies.prefetch(load.keys.tally, key);
            with_client!(client, client => client.prefetch_topic(load.config.topic));
        }
    }

    pub(crate) fn prefetch_response(&self, request: &Request) {
        if let Some(client) = &self.client {
            let batch = request.parts.first().map(|part| part.batch);
            with_client!(client, client => client.prefetch_response(request.channel.slot, batch));
        }
    }

    /// The partition of the next keyed record, and the connection to its leader.
    pub(super) fn prefetch_route(&self, network: &Network) {
        if let (Some(client), Some((thread, load))) = (&self.client, self.first_thread())
            && let Some(key) = load.keys.table.hashed(thread.keys.peek())
        {
            let route = (load.config.topic, key.hash);
            with_client!(client, client => client.prefetch_route(network, route));
        }
    }

    fn first_thread(&self) -> Option<(&Thread, &Load)> {
        let application = self.application.as_ref()?;
        application.threads.first().zip(application.loads.first())
    }
}
