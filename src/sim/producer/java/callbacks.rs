//! The Java producer's delivery callbacks, which run on its sender thread.
//!
//! While they run the sender neither reads nor writes. A batch completes, and frees its memory,
//! after its last callback. Source: `ProducerBatch.completeFutureAndFireCallbacks`.

use crate::sim::fact::latency::RecordState;
use crate::sim::producer::java::batch::BatchId;
use crate::sim::producer::java::client::Client;
use crate::sim::producer::java::sleep::Sleep;
use crate::sim::producer::send_times::Stopwatch;
use crate::sim::protocol::request::RequestId;
use crate::sim::runtime::context::Context;

impl Client {
    /// Starts the callbacks of the batches that a Produce request has delivered.
    pub(super) fn start_callbacks(&mut self, ctx: &Context<'_>, id: RequestId) {
        if self.time.callback_times.is_empty() {
            return;
        }
        for part in ctx
            .requests
            .get(id)
            .parts
            .iter()
            .filter(|part| part.error.is_none())
        {
            self.time
                .run_callbacks(ctx.now, part.partition.name().topic, part.records);
        }
    }

    /// Emits the latencies of a settled batch whose records get their result now.
    #[inline]
    pub(super) fn time_records(&self, ctx: &mut Context<'_>, id: BatchId, state: RecordState) {
        let stopwatch = Stopwatch::new(self.me, self.time.limit, state, ctx.now);
        let batch = self.accumulator.batches.get(id);
        batch
            .send_times
            .each(batch.created, batch.records, |called, records| {
                ctx.outbox.latency(stopwatch.read(called, records));
            });
    }

    /// Puts the sender to sleep until its callbacks are done, and says whether any are running.
    pub(super) fn waits_for_callbacks(&mut self, ctx: &Context<'_>) -> bool {
        let is_busy = self.time.is_in_callback(ctx.now);
        if is_busy {
            self.sleep = Sleep::none(self.time.callbacks_until);
        }
        is_busy
    }

    /// Completes the batches whose callbacks have run.
    pub(super) fn finish_callbacks(&mut self, ctx: &mut Context<'_>) {
        if let Some(id) = self.completing.take() {
            self.complete_produce(ctx, id);
            ctx.requests.release(id);
            ctx.requests.release(id);
        }
    }
}
