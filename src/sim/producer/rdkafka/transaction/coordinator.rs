//! librdkafka's logical broker `TxnCoordinator`: a lasting connection to the coordinator.
//!
//! It is separate from that broker's own connection, so a quota or a stalled Produce request does
//! not delay it. It takes the broker's bootstrap slot, which librdkafka does not use otherwise.
//!
//! Source: `rd_kafka_txn_coord_set`, `rd_kafka_txn_coord_monitor_cb`,
//! `rd_kafka_broker_set_nodename`.

use crate::sim::fact::Disconnect;
use crate::sim::ids::BrokerIndex;
use crate::sim::producer::connections::{Connections, Slot};
use crate::sim::producer::rdkafka::Rdkafka;
use crate::sim::producer::rdkafka::idempotence::RETRY_INTERVAL;
use crate::sim::runtime::context::Context;
use crate::sim::time::SimTime;
use crate::sim::view::ConnectionState;

impl Rdkafka {
    fn coordinator_slot(&self) -> Option<Slot> {
        let broker = self.transactions.as_ref()?.coordinator?;
        Some(Connections::bootstrap_slot(broker))
    }

    /// The coordinator's connection, if it is up.
    pub(super) fn coordinator_up(&self) -> Option<Slot> {
        self.coordinator_slot()
            .filter(|&slot| self.connections.get(slot).state == ConnectionState::Ready)
    }

    /// Does the work of the logical broker's thread, and returns when there is more.
    pub(in crate::sim::producer::rdkafka) fn serve_coordinator(
        &mut self,
        ctx: &mut Context<'_>,
    ) -> SimTime {
        let Some(slot) = self.coordinator_slot() else {
            return SimTime::NEVER;
        };
        self.time_out_requests(ctx, slot);
        self.write(ctx, slot);
        let next = self.keep_connected(ctx, slot).min(self.next_scan(slot));
        let writable_at = self.connections.get(slot).writable_at;
        if writable_at > ctx.now && !self.thread(slot).outbufs.is_empty() {
            return next.min(writable_at);
        }
        next
    }

    /// Sets the coordinator. A change closes the old connection, and the new one has no backoff.
    pub(super) fn set_coordinator(&mut self, ctx: &mut Context<'_>, broker: Option<BrokerIndex>) {
        let Some(own) = &mut self.transactions else {
            return;
        };
        let before = std::mem::replace(&mut own.coordinator, broker);
        if broker.is_none() {
            own.schedule_query(ctx.now + RETRY_INTERVAL);
        }
        if before != broker
            && let Some(slot) = before.map(Connections::bootstrap_slot)
        {
            if self.connections.get(slot).state != ConnectionState::Disconnected {
                self.lose_connection(ctx, slot, Disconnect::Local);
            }
            self.thread_mut(slot).reconnect_at = None;
        }
    }

    /// Forgets a decommissioned broker as transaction and group coordinator.
    pub(in crate::sim::producer::rdkafka) fn forget_coordinator(
        &mut self,
        ctx: &mut Context<'_>,
        broker: BrokerIndex,
    ) {
        let Some(own) = &mut self.transactions else {
            return;
        };
        own.group_coordinator.take_if(|it| *it == broker);
        if own.coordinator == Some(broker) {
            self.set_coordinator(ctx, None);
        }
    }

    /// Resumes the requests that waited for the coordinator's connection.
    pub(in crate::sim::producer::rdkafka) fn coordinator_is_up(&mut self, now: SimTime) {
        if let Some(own) = &mut self.transactions {
            own.schedule_registration(now);
        }
        self.hasten_producer_id(now);
    }

    /// A connection failed. If it led to either coordinator, that one is looked up again.
    pub(in crate::sim::producer::rdkafka) fn coordinator_may_be_down(
        &mut self,
        slot: Slot,
        now: SimTime,
    ) {
        let broker = self.connections.broker_of(slot);
        let is_coordinator = self.is_coordinator(slot);
        let Some(own) = &mut self.transactions else {
            return;
        };
        if is_coordinator {
            own.schedule_query(now + RETRY_INTERVAL);
        } else {
            own.group_coordinator.take_if(|it| *it == broker);
        }
    }
}
