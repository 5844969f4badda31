//! The partition leader's handling of a Produce request: validates and appends its batches.
//!
//! Source: `KafkaApis.handleProduceRequest`, `ReplicaManager.appendRecords`, `UnifiedLog.append`.

use crate::kafka::error::ErrorCode;
use crate::kafka::transaction::TransactionVersion;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::broker::Space;
use crate::sim::cluster::broker::key_watch::{lacks_key, remember_keys};
use crate::sim::cluster::log_events::log_small_isr;
use crate::sim::fact::{Appended, Flow};
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::log::partition::{Partition, Verdict, Waiting};
use crate::sim::log::transactions::producer_states::Verifying;
use crate::sim::protocol::external::Details;
use crate::sim::protocol::request::{Part, Request, RequestId};
use crate::sim::protocol::transaction::TxnAsk;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::trace::{Trace, TraceStep};

/// Whether records belong to a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Membership {
    None,
    OfTransaction(Verifying),
}

impl Cluster {
    /// Handles a Produce request, after verification by the transaction coordinator if required.
    pub(crate) fn handle_produce(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, id: RequestId) {
        let is_transactional = ctx.requests.get(id).transaction.is_some();
        if !is_transactional || !self.must_verify(ctx, at, id) {
            self.append_parts(ctx, at, id);
        }
    }

    /// Appends a request's batches, and responds now or, with `acks=all`, after replication.
    pub(crate) fn append_parts(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, id: RequestId) {
        let mut parts = std::mem::take(&mut ctx.requests.get_mut(id).parts);
        let (acks, producer, membership) = {
            let request = ctx.requests.get_mut(id);
            request.appended = ctx.now;
            let membership = self.membership(at, request);
            (request.acks, request.channel.producer, membership)
        };
        let mut waiting = 0;
        let mut released = Vec::new();
        for (part_index, part) in parts.iter_mut().enumerate() {
            let invalid = match ctx.requests.get(id).details() {
                Some(Details::Produce(invalid, _)) => invalid[part_index],
                _ => None,
            };
            self.append(ctx, (at, acks, membership), producer, part, invalid);
            let partition = &mut self.partitions[part.partition.index()];
            // Requests can wait at a lone leader once `min.insync.replicas` is lowered.
            if part.base_offset.is_some()
                && partition.is_led_by(at)
                && partition.advance_high_watermark()
                && (!partition.purgatory.is_empty() || self.transactions.waits_for_replicas())
            {
                released.push(part.partition);
            }
            let is_committed = partition.high_watermark_at(at) >= part.required_offset;
            if acks == -1 && part.error.is_none() && !is_committed {
                waiting += 1;
                partition.purgatory_at(at).push(Waiting {
                    request: id,
                    part: part_index as u16,
                    required_offset: part.required_offset,
                });
            }
        }
        let is_refused = parts.iter().any(|part| part.error.is_some());
        let request = ctx.requests.get_mut(id);
        request.parts = parts;
        request.waiting = waiting;
        if acks == 0 {
            self.finish_without_response(ctx, at, id, is_refused);
        } else if waiting == 0 {
            self.respond_to_produce(ctx, at, id);
        } else {
            let deadline = ctx.now + SimSpan::from_millis(u64::from(request.timeout_ms));
            let event = Event::PurgatoryExpired(id);
            ctx.queue
                .push_latest(id.timer(), (deadline, Rank::broker(at)), event);
        }
        self.kick_followers(ctx, at, id);
        if !ctx.config.consumers.is_empty() || self.fetch_sessions.has_any() {
            self.wake_fetches_of(ctx, id);
        }
        for index in released {
            self.check_purgatory(ctx, index);
        }
    }

    /// Wakes consumer fetches, since appended records may be readable at once.
    fn wake_fetches_of(&mut self, ctx: &mut Context<'_>, id: RequestId) {
        if !ctx.requests.is_live(id) {
            return;
        }
        for part_index in 0..ctx.requests.get(id).parts.len() {
            let partition = ctx.requests.get(id).parts[part_index].partition;
            self.wake_fetches(ctx, partition);
        }
    }

    /// Validates and appends one batch, with the checks in Kafka's order.
    fn append(
        &mut self,
        ctx: &mut Context<'_>,
        (at, acks, membership): (BrokerIndex, i8, Membership),
        producer: ProducerIndex,
        part: &mut Part,
        invalid: Option<ErrorCode>,
    ) {
        if part.error.is_some() {
            return;
        }
        let broker = &self.brokers[at.index()];
        let is_full = broker.disk.space == Space::Full;
        let is_known = broker.image.find(part.partition).is_some();
        let partition = &mut self.partitions[part.partition.index()];
        let is_judged = !is_full && is_known && partition.leads(at);
        let injected = if is_judged && matches!(acks, -1..=1) {
            partition.injected.pop_front()
        } else {
            None
        };
        // Injected errors that Kafka returns only after an append also follow the append here.
        let after_append = injected.filter(|error| is_returned_after_append(*error));
        let refused = if is_full {
            Some(ErrorCode::KafkaStorageError)
        } else if !is_known || partition.is_deleted() {
            Some(ErrorCode::UnknownTopicOrPartition)
        } else if !partition.leads(at) {
            Some(ErrorCode::NotLeaderOrFollower)
        } else if !matches!(acks, -1..=1) {
            Some(ErrorCode::InvalidRequiredAcks)
        } else if injected.is_some() && after_append.is_none() {
            injected
        } else if acks == -1 && !partition.has_enough_in_sync(at) {
            log_small_isr(ctx, (at, part.partition), partition);
            Some(ErrorCode::NotEnoughReplicas)
        } else if partition.compaction.is_some() && lacks_key(ctx, producer, part) {
            Some(ErrorCode::InvalidRecord)
        } else {
            invalid
        };
        let is_stale = !partition.is_led_by(at);
        let verdict = refused.map_or_else(
            || judge(partition, (at, membership), producer, part),
            Verdict::Refuse,
        );
        match verdict {
            Verdict::Refuse(error) => part.error = Some(error),
            Verdict::Duplicate(offset) => {
                part.base_offset = Some(offset);
                trace_duplicate(ctx, (at, offset), producer, part);
            }
            Verdict::Append if is_stale => {
                part.base_offset = Some(partition.append_stale((at, ctx.now), producer, part));
            }
            Verdict::Append => {
                let base_offset = append_batch(partition, membership, (producer, ctx.now), part);
                part.base_offset = Some(base_offset);
                remember_keys(ctx, (at, base_offset), producer, part);
                emit_appended(ctx, (at, base_offset), producer, part);
            }
        }
        part.required_offset = part
            .base_offset
            .map_or(0, |base| base + u64::from(part.records));
        part.error = part.error.or(after_append);
        self.brokers[at.index()].meters.produced(part);
    }

    /// Whether the records of a request belong to a transaction.
    fn membership(&self, at: BrokerIndex, request: &Request) -> Membership {
        let Some(TxnAsk::Produce(_, version)) =
            request.transaction.as_ref().map(|transact| &transact.ask)
        else {
            return Membership::None;
        };
        let settings = &self.brokers[at.index()].settings.transactions;
        let is_verified = *version == TransactionVersion::Two || settings.partition_verification;
        Membership::OfTransaction(if is_verified {
            Verifying::On
        } else {
            Verifying::Off
        })
    }
}

/// Checks a batch against the producer state. A stale leader rejects transactional batches.
fn judge(
    partition: &mut Partition,
    (at, membership): (BrokerIndex, Membership),
    producer: ProducerIndex,
    part: &Part,
) -> Verdict {
    let stale = partition.judge_stale(at, producer, part);
    match membership {
        Membership::None => stale.unwrap_or_else(|| partition.judge(producer, part)),
        Membership::OfTransaction(_) if stale.is_some() => {
            Verdict::Refuse(ErrorCode::NotLeaderOrFollower)
        }
        Membership::OfTransaction(verifying) => partition.judge_in_transaction(part, verifying),
    }
}

/// Appends a batch, and returns its base offset.
fn append_batch(
    partition: &mut Partition,
    membership: Membership,
    (producer, now): (ProducerIndex, SimTime),
    part: &Part,
) -> u64 {
    match membership {
        Membership::None => partition.append(producer, part, now),
        Membership::OfTransaction(_) => partition.append_in_transaction(producer, part, now),
    }
}

fn emit_appended(
    ctx: &mut Context<'_>,
    (broker, base_offset): (BrokerIndex, u64),
    producer: ProducerIndex,
    part: &Part,
) {
    let appended = Appended {
        producer,
        partition: part.partition,
        first_ordinal: part.first_ordinal,
        records: part.records,
        bytes: part.stored_bytes,
        base_offset,
        at: ctx.now,
    };
    ctx.flow(Rank::broker(broker), Flow::Appended(appended));
}

/// Traces a retried batch that the leader recognised as a duplicate.
#[cold]
fn trace_duplicate(
    ctx: &mut Context<'_>,
    (broker, base_offset): (BrokerIndex, u64),
    producer: ProducerIndex,
    part: &Part,
) {
    ctx.trace(Trace {
        at: ctx.now,
        producer,
        partition: part.partition,
        first_ordinal: part.first_ordinal,
        records: part.records,
        step: TraceStep::Recognised {
            broker,
            base_offset,
        },
    });
}

/// Whether a leader returns this error only after it has appended the batch.
const fn is_returned_after_append(error: ErrorCode) -> bool {
    matches!(
        error,
        ErrorCode::RequestTimedOut | ErrorCode::NotEnoughReplicasAfterAppend
    )
}
