//! librdkafka's retries: which errors are retried, and with what backoff. Messages are requeued
//! individually; the request itself is never resent.
//!
//! Source: `rd_kafka_handle_Produce_error`, `rd_kafka_retry_msgq`, `rd_kafka_msgq_insert_msgq`.

use std::sync::Arc;

use crate::kafka::backoff::{JITTER_PERCENT, rdkafka_backoff_us};
use crate::kafka::error::ErrorCode;
use crate::kafka::rdkafka_error::RdkafkaError;
use crate::sim::fact::{Exception, Fact};
use crate::sim::ids::PartitionIndex;
use crate::sim::producer::rdkafka::batch::{Batch, Run};
use crate::sim::producer::rdkafka::toppar::{Message, Persisted, Returned};
use crate::sim::producer::rdkafka::{Rdkafka, exception};
use crate::sim::protocol::request::{ApiKey, RequestId};
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::trace::TraceStep;

/// Why a request gets no response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lost {
    /// Its connection ended after it was sent.
    Transport,
    /// Its connection ended, or its partition moved, before it was sent.
    NeverSent,
    /// It timed out in flight.
    TimedOut,
    /// It timed out before it was sent.
    TimedOutQueue,
    /// Its broker left the client's list.
    Decommissioned,
}

/// The terms of a retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RetryTerms {
    /// Whether it counts against `retries`.
    pub counts: Counts,
    /// Whether the messages may already be in the log.
    pub(crate) persisted: Persisted,
    /// Whether the leader may have changed.
    pub leader: Leader,
    /// The error to report once `retries` is exhausted.
    pub error: RdkafkaError,
    /// The error code shown in facts and traces. Messages that are only taken back have none.
    pub code: Option<ErrorCode>,
}

/// Whether a retry counts against `retries`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Counts {
    /// It does.
    Yes,
    /// It does not.
    No,
}

/// What an error says of the partition's leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Leader {
    /// The leader is not in doubt.
    Same,
    /// The leader may have changed, so metadata is refreshed.
    Suspect,
}

impl Lost {
    fn retry_terms(self) -> RetryTerms {
        let (counts, persisted, leader, error, code) = match self {
            Self::Transport => (
                Counts::Yes,
                Persisted::Possibly,
                Leader::Suspect,
                RdkafkaError::Transport,
                ErrorCode::NetworkException,
            ),
            Self::NeverSent | Self::Decommissioned => (
                Counts::No,
                Persisted::No,
                Leader::Suspect,
                RdkafkaError::Transport,
                ErrorCode::NetworkException,
            ),
            Self::TimedOut => (
                Counts::Yes,
                Persisted::Possibly,
                Leader::Same,
                RdkafkaError::MsgTimedOut,
                ErrorCode::RequestTimedOut,
            ),
            Self::TimedOutQueue => (
                Counts::No,
                Persisted::No,
                Leader::Same,
                RdkafkaError::MsgTimedOut,
                ErrorCode::RequestTimedOut,
            ),
        };
        RetryTerms {
            counts,
            persisted,
            leader,
            error,
            code: Some(code),
        }
    }
}

/// How messages are retried after a broker error, or `None` if they fail. Idempotence overrides
/// this for some errors.
pub(crate) fn retry_terms(code: ErrorCode) -> Option<RetryTerms> {
    use ErrorCode as E;
    let (counts, persisted, leader) = match code {
        E::RequestTimedOut | E::NotEnoughReplicasAfterAppend => {
            (Counts::Yes, Persisted::Possibly, Leader::Same)
        }
        E::NotEnoughReplicas | E::CorruptMessage | E::CoordinatorLoadInProgress => {
            (Counts::Yes, Persisted::No, Leader::Same)
        }
        E::NotLeaderOrFollower
        | E::LeaderNotAvailable
        | E::ReplicaNotAvailable
        | E::UnknownTopicOrPartition => (Counts::No, Persisted::No, Leader::Suspect),
        E::KafkaStorageError => (Counts::Yes, Persisted::No, Leader::Suspect),
        _ => return None,
    };
    Some(RetryTerms {
        counts,
        persisted,
        leader,
        error: RdkafkaError::of_broker(code),
        code: Some(code),
    })
}

impl Rdkafka {
    /// Abandons a request that will get no response, and schedules any retry.
    pub(super) fn give_up(
        &mut self,
        ctx: &mut Context<'_>,
        (request, api): (RequestId, ApiKey),
        lost: Lost,
    ) {
        match api {
            ApiKey::Produce => {
                let batch = ctx
                    .requests
                    .get(request)
                    .parts
                    .first()
                    .map(|part| part.batch);
                if let Some(id) = batch {
                    let batch = self.batches.take(id);
                    self.land(&batch);
                    self.send_again(ctx, &batch, lost.retry_terms());
                    self.batches.close(id, batch);
                }
            }
            ApiKey::Metadata => {
                self.metadata_failed(ctx.requests.get(request).broker, lost, ctx.now);
            }
            ApiKey::InitProducerId => self.producer_id_failed(ctx.now),
            ApiKey::Transactional => self.transactional_lost(ctx, request, lost),
            ApiKey::ApiVersions => {}
        }
        ctx.requests.release(request);
    }

    /// Removes a batch from its partition's in-flight count, and wakes the broker thread.
    pub(super) fn land(&mut self, batch: &Batch) {
        let toppar = &mut self.toppars[batch.toppar as usize];
        toppar.in_flight -= batch.len();
        if let Some(broker) = toppar.thread {
            self.alarms.set(broker, SimTime::ZERO);
        }
        self.wakes_at = SimTime::ZERO;
    }

    /// All messages of a batch go back into their queue, or fail. That also holds in a failed
    /// transaction, whose abort then waits until they time out.
    ///
    /// Without idempotence, a request that is already built stays queued and overtakes them:
    /// `max.in.flight` limits only writing.
    pub(super) fn send_again(&mut self, ctx: &mut Context<'_>, batch: &Batch, terms: RetryTerms) {
        if self.is_removed(batch.toppar) {
            return self.fail_batch(ctx, batch, &exception(RdkafkaError::Destroy));
        }
        if self.settings.idempotence.is_on() {
            self.note_error(batch);
            self.drain(ctx, batch.toppar);
        }
        let jitter = self.jitter_percent();
        let parts: Vec<(Run, Vec<Message>)> = batch
            .parts()
            .map(|(run, messages)| (*run, messages.to_vec()))
            .collect();
        let last = batch
            .runs
            .last()
            .map_or(0, |run| run.first + u64::from(run.count) - 1);
        for (run, messages) in parts {
            self.return_run(ctx, batch.toppar, (&run, &messages, last), (terms, jitter));
        }
        if terms.leader == Leader::Suspect {
            self.suspect_leader(batch.toppar, ctx.now);
        }
    }

    /// Cancels a partition's unsent requests, and requeues their messages with a backoff.
    pub(super) fn pull_back(&mut self, ctx: &mut Context<'_>, toppar_index: u32) {
        let Some(broker) = self.toppars[toppar_index as usize].thread else {
            return;
        };
        let outbufs = std::mem::take(&mut self.threads[broker.index()].outbufs);
        for out in outbufs {
            let part = ctx.requests.get(out.request).parts.first().copied();
            let partition = self.toppars[toppar_index as usize].partition;
            let Some(part) = part.filter(|part| part.partition == partition) else {
                self.threads[broker.index()].outbufs.push_back(out);
                continue;
            };
            let batch = self.batches.take(part.batch);
            self.land(&batch);
            let terms = RetryTerms {
                counts: Counts::No,
                persisted: Persisted::No,
                leader: Leader::Same,
                error: RdkafkaError::MsgTimedOut,
                code: None,
            };
            let jitter = self.jitter_percent();
            let last = batch
                .runs
                .last()
                .map_or(0, |run| run.first + u64::from(run.count) - 1);
            for (run, messages) in batch.parts() {
                self.return_run(ctx, toppar_index, (run, messages, last), (terms, jitter));
            }
            self.batches.close(part.batch, batch);
            ctx.requests.release(out.request);
            ctx.requests.release(out.request);
        }
    }

    /// Draws a backoff factor, in percent. All messages of a batch share one.
    pub(super) fn jitter_percent(&mut self) -> u64 {
        let draw = self.draws.retry_backoff.below(2 * JITTER_PERCENT + 1);
        100 - JITTER_PERCENT + draw
    }

    /// Requeues a run of messages, or fails it if `retries` is exhausted.
    pub(super) fn return_run(
        &mut self,
        ctx: &mut Context<'_>,
        toppar_index: u32,
        (run, messages, batch_last): (&Run, &[Message], u64),
        (terms, jitter): (RetryTerms, u64),
    ) {
        let retries = run
            .retries
            .saturating_add(u32::from(terms.counts == Counts::Yes));
        let numbered = (run.first..).zip(messages.iter().copied());
        if terms.counts == Counts::Yes && retries > self.settings.retries {
            let failed: Vec<_> = numbered.collect();
            self.fail(ctx, toppar_index, &failed, &exception(terms.error));
            return;
        }
        let backoff_us = rdkafka_backoff_us(
            (
                self.settings.retry_backoff_ms,
                self.settings.retry_backoff_max_ms,
            ),
            retries,
            jitter,
        );
        let persisted = if run.persisted == Persisted::Possibly {
            run.persisted
        } else {
            terms.persisted
        };
        let returned: Vec<_> = numbered
            .map(|(ordinal, message)| Returned {
                ordinal,
                message,
                retries,
                not_before: ctx.now + SimSpan::from_micros(backoff_us),
                persisted,
                batch_last,
            })
            .collect();
        self.activate(toppar_index);
        self.toppars[toppar_index as usize].put_back(&returned);
        if self.toppars[toppar_index as usize].thread.is_none() {
            self.metadata.leaderless_expiry = ctx.now;
        }

        let Some(error) = terms.code else {
            return;
        };
        let partition = self.partition_at(toppar_index);
        let fact = Fact::BatchRetried {
            producer: self.me,
            partition,
            records: run.count,
            attempts: retries,
            error,
        };
        let step = TraceStep::Retried { error };
        ctx.trace_now(self.me, partition, run.first, run.count, step);
        ctx.fact(self.rank, fact);
    }

    pub(super) fn partition_at(&self, toppar_index: u32) -> PartitionIndex {
        self.toppars[toppar_index as usize].partition
    }

    /// All messages of a batch fail.
    pub(super) fn fail_batch(
        &mut self,
        ctx: &mut Context<'_>,
        batch: &Batch,
        exception: &Arc<Exception>,
    ) {
        let messages: Vec<_> = batch
            .parts()
            .flat_map(|(run, messages)| (run.first..).zip(messages.iter().copied()))
            .collect();
        self.fail(ctx, batch.toppar, &messages, exception);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_retry_waits_longer_each_time_and_never_longer_than_the_maximum() {
        let waits =
            [0, 1, 2, 3, 4, 5, 60].map(|retries| rdkafka_backoff_us((100, 1_000), retries, 100));
        let millis = waits.map(|wait| wait / 1_000);
        assert_eq!(millis, [100, 100, 200, 400, 800, 1_000, 1_000]);
        // Jitter does not go beyond the maximum.
        assert_eq!(rdkafka_backoff_us((100, 1_000), 5, 120), 1_000_000);
        assert_eq!(rdkafka_backoff_us((100, 1_000), 1, 80), 80_000);
    }

    #[test]
    fn not_leader_errors_do_not_count_against_the_retry_limit() {
        let moved = retry_terms(ErrorCode::NotLeaderOrFollower).unwrap();
        assert_eq!((moved.counts, moved.leader), (Counts::No, Leader::Suspect));
        let short = retry_terms(ErrorCode::NotEnoughReplicas).unwrap();
        assert_eq!(
            (short.counts, short.persisted),
            (Counts::Yes, Persisted::No)
        );
        assert_eq!(retry_terms(ErrorCode::MessageTooLarge), None);
    }
}
