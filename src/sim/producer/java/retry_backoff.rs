//! The Java producer's jittered backoff before a batch is retried.
//!
//! Source: `RecordAccumulator.shouldBackoff`, `batchReady`. The jitter is redrawn at every check:
//! whether the wait is over, how long it still lasts, and again at the drain. So waits are longer
//! than one draw: with the default of 100 ms, half of first retries wait 109 ms or more.

use crate::kafka::backoff::ExponentialBackoff;
use crate::sim::producer::java::batch::{Batch, LeaderOfRetry};
use crate::sim::runtime::rng::Stream;

/// `retry.backoff.ms` and `retry.backoff.max.ms`, with the jitter's random stream.
pub(crate) struct RetryBackoff<'a> {
    /// The settings.
    pub(crate) backoff: ExponentialBackoff,
    /// The jitter, drawn once per check.
    pub(crate) draws: &'a mut Stream,
}

impl RetryBackoff<'_> {
    /// Whether a batch is still in backoff, by a fresh jitter draw.
    #[inline]
    pub(crate) fn holds_back(&mut self, batch: &Batch, now_ms: u64) -> bool {
        batch.attempts > 0 && batch.leader == LeaderOfRetry::Same && now_ms < self.over_at_ms(batch)
    }

    /// When a batch's backoff ends, by a fresh jitter draw.
    pub(crate) fn over_at_ms(&mut self, batch: &Batch) -> u64 {
        let attempts = batch.attempts.saturating_sub(1);
        let wait_ms = self.backoff.backoff_ms(attempts, self.draws.bits32());
        batch.last_attempt_ms.saturating_add(wait_ms)
    }
}
