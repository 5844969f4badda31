//! CPU cache prefetching of the consumer state that each response will read. It affects only the
//! simulator's speed; see `simulation::prefetch`.

use std::mem::offset_of;

use super::Consumer;
use crate::sim::cache::{prefetch_at, prefetch_from};
use crate::sim::protocol::consumer::{Call, ConsumerRequest};

impl Consumer {
    pub(crate) fn prefetch<const STEP: u8>(&self, call: &Call) {
        let broker = call.wire.broker();
        if STEP == 1 {
            prefetch_from(&self.wake_at, offset_of!(Self, metrics));
        } else if STEP == 2 {
            self.sent.prefetch(broker);
            prefetch_at(&self.connections, broker.index() * 2);
            prefetch_at(self.buffered.as_slices().0, 0);
            if let ConsumerRequest::Fetch(fetch) = &call.request {
                self.subscription.prefetch(broker, &fetch.parts);
            }
        } else {
            self.metrics.prefetch();
        }
    }
}
