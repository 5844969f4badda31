//! Transaction timeouts and transactional id expiration.
//!
//! Source: `TransactionCoordinator.abortTimedOutTransactions`,
//! `TransactionStateManager.enableTransactionalIdExpiration`.

use crate::kafka::transaction::TransactionState;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::broker::Broker;
use crate::sim::cluster::transaction::IdIndex;
use crate::sim::cluster::transaction::state_log::Continuation;
use crate::sim::ids::BrokerIndex;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::{EventQueue, Rank};
use crate::sim::time::{SimSpan, SimTime};

impl Cluster {
    /// Aborts a coordinator's transactions that exceed their timeout, and expires its unused ids.
    pub(in crate::sim::cluster) fn on_transaction_scan(
        &mut self,
        ctx: &mut Context<'_>,
        (at, incarnation): (BrokerIndex, u32),
    ) {
        let broker = &self.brokers[at.index()];
        if broker.incarnation != incarnation {
            return;
        }
        schedule_scan(ctx.queue, (at, broker), ctx.now);
        if !broker.is_serving() {
            return;
        }
        let expiration = SimSpan::from_millis(broker.settings.transactions.id_expiration_ms);
        let mut overdue = Vec::new();
        let mut unused = Vec::new();
        for (id_index, id) in (0..).zip(&self.transactions.ids) {
            let Some(loaded) = &id.loaded else { continue };
            let is_here = self.partitions[id.partition.index()].is_led_by(at);
            if !is_here || loaded.pending.is_some() {
                continue;
            }
            let metadata = &loaded.metadata;
            let timeout = SimSpan::from_millis(metadata.timeout_ms);
            if metadata.state == TransactionState::Ongoing {
                let is_overdue = |started: SimTime| started + timeout < ctx.now;
                if metadata.started.is_some_and(is_overdue) {
                    overdue.push(id_index);
                }
            } else if metadata.state.prepared().is_none()
                && ctx.now.since(metadata.updated) > expiration
            {
                unused.push(id_index);
            }
        }
        for id_index in overdue {
            self.fence_transaction(ctx, (at, id_index), Continuation::Fenced(None));
        }
        for id_index in unused {
            self.forget_id(id_index);
            self.transactions.id_mut(id_index).expired = Some((ctx.now, expiration));
        }
    }

    /// Expires an id. Simplification: no tombstone is awaited, and expiry is checked on every scan
    /// instead of hourly.
    fn forget_id(&mut self, id_index: IdIndex) {
        let id = self.transactions.id_mut(id_index);
        id.loaded = None;
        id.written = Vec::new();
    }
}

/// Schedules every broker's first transaction scan.
pub(in crate::sim::cluster) fn schedule_scans(queue: &mut EventQueue<Event>, brokers: &[Broker]) {
    for (at, broker) in (0..).map(BrokerIndex).zip(brokers) {
        schedule_scan(queue, (at, broker), SimTime::ZERO);
    }
}

/// Schedules a broker's next transaction scan.
pub(in crate::sim::cluster) fn schedule_scan(
    queue: &mut EventQueue<Event>,
    (at, broker): (BrokerIndex, &Broker),
    now: SimTime,
) {
    let interval_ms = broker.settings.transactions.abort_timed_out_interval_ms;
    let next = now + SimSpan::from_millis(interval_ms.max(1));
    let event = Event::TransactionScan {
        broker: at,
        incarnation: broker.incarnation,
    };
    queue.push(next, Rank::broker(at), event);
}
