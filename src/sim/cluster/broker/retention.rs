//! The brokers' periodic log retention and producer id expiration.
//!
//! Source: `LogManager.cleanupLogs`, `UnifiedLog.deleteOldSegments`, `removeExpiredProducers`.
//! Simplifications: all brokers check at the same times, with the first broker's intervals;
//! segments are deleted on all replicas together, and leave the disk at once; a log is skipped
//! while its leader is not serving; retention skips a `compact,delete` topic whose records are
//! tracked.

use crate::sim::cluster::Cluster;
use crate::sim::fact::Fact;
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::log::segments::Retention;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::SimSpan;

/// The delay before a broker's first retention check (`log.initial.task.delay.ms`).
pub(crate) const RETENTION_DELAY: SimSpan = SimSpan::from_seconds(30);

impl Cluster {
    /// Deletes old segments, first by size and then by age.
    pub(crate) fn on_log_retention(&mut self, ctx: &mut Context<'_>) {
        let Some(first) = self.brokers.first() else {
            return;
        };
        let interval = SimSpan::from_millis(first.settings.retention_check_interval_ms.max(1));
        ctx.queue
            .push(ctx.now + interval, Rank::CONTROLLER, Event::LogRetention);
        for (index, leader) in self.served() {
            for limit in [Retention::Bytes, Retention::Time] {
                let partition = &mut self.partitions[index.index()];
                let Some(records) = partition.delete_old_segments(limit, ctx.now) else {
                    continue;
                };
                partition.trim_transaction_index();
                let fact = Fact::SegmentsDeleted {
                    partition: index,
                    log_start_offset: partition.log.start_offset(),
                    records,
                    limit,
                };
                ctx.fact(Rank::broker(leader), fact);
                // A fetch that waits at a deleted offset fails at once.
                self.wake_fetches(ctx, index);
            }
        }
    }

    /// Raises the log start offset of all replicas at once (`DeleteRecords`).
    pub(crate) fn delete_records(
        &mut self,
        ctx: &mut Context<'_>,
        index: PartitionIndex,
        offset: u64,
    ) {
        self.partitions[index.index()].log.raise_start(offset);
        self.wake_fetches(ctx, index);
    }

    /// Removes producer state that is older than `producer.id.expiration.ms`.
    pub(crate) fn on_producer_id_expiration(&mut self, ctx: &mut Context<'_>) {
        let Some(first) = self.brokers.first() else {
            return;
        };
        let settings = first.settings.transactions;
        let interval =
            SimSpan::from_millis(settings.producer_id_expiration_check_interval_ms.max(1));
        let next = ctx.now + interval;
        ctx.queue
            .push(next, Rank::CONTROLLER, Event::ProducerIdExpiration);
        for (index, leader) in self.served() {
            let settings = self.brokers[leader.index()].settings.transactions;
            let age = SimSpan::from_millis(settings.producer_id_expiration_ms);
            let partition = &mut self.partitions[index.index()];
            for producer in partition.expire_producers(age, ctx.now) {
                let fact = Fact::ProducerForgotten {
                    partition: index,
                    producer,
                };
                ctx.fact(Rank::broker(leader), fact);
            }
        }
    }

    /// The partitions whose leader is serving, with that leader.
    fn served(&self) -> Vec<(PartitionIndex, BrokerIndex)> {
        let indices = self.topics.iter().flat_map(|ids| ids.iter().copied());
        let led = indices.filter_map(|index| {
            let (leader, _) = self.partitions[index.index()].serving?;
            Some((index, leader))
        });
        led.filter(|(_, leader)| self.brokers[leader.index()].is_serving())
            .collect()
    }
}
