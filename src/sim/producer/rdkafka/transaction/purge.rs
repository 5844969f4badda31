//! Purges the messages of a failed or aborting librdkafka transaction: unsent ones fail, and
//! in-flight ones are left to complete.
//!
//! Source: `rd_kafka_purge` with `RD_KAFKA_PURGE_F_QUEUE` and `RD_KAFKA_PURGE_F_ABORT_TXN`,
//! `rd_kafka_broker_op_serve` (`RD_KAFKA_OP_PURGE`).

use crate::kafka::rdkafka_error::RdkafkaError;
use crate::sim::producer::rdkafka::{Rdkafka, exception};
use crate::sim::protocol::request::ApiKey;
use crate::sim::runtime::context::Context;

impl Rdkafka {
    /// Messages that wait fail. Later ones take their sequence numbers, except those of a request
    /// that was already built.
    pub(super) fn purge_transaction(&mut self, ctx: &mut Context<'_>) {
        let purged = || exception(RdkafkaError::PurgeQueue);
        for topic in self.used_topics() {
            let count = self.topics[topic.index()].unassigned.len();
            self.expire_unassigned(ctx, topic, count, purged());
        }
        for broker_index in 0..self.threads.len() {
            for out in std::mem::take(&mut self.threads[broker_index].outbufs) {
                if out.api != ApiKey::Produce {
                    self.threads[broker_index].outbufs.push_back(out);
                    continue;
                }
                let part = ctx.requests.get(out.request).parts.first().copied();
                if let Some(part) = part {
                    let batch = self.batches.take(part.batch);
                    self.land(&batch);
                    self.fail_batch(ctx, &batch, &purged());
                    self.batches.close(part.batch, batch);
                }
                ctx.requests.release(out.request);
                ctx.requests.release(out.request);
            }
        }
        for toppar_index in 0..self.toppars.len() as u32 {
            let count = self.fail_queued(ctx, toppar_index, RdkafkaError::PurgeQueue);
            self.toppars[toppar_index as usize].sequences.base += count;
        }
        self.wake_all_threads(ctx.now);
    }
}
