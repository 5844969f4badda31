//! Broker handling of consumers' Fetch requests: reading, waiting for records and responding.
//!
//! Source: `KafkaApis.handleFetchRequest`, `DelayedFetch`, `ReplicaManager.fetchMessages`.
//!
//! Simplification: reads take no disk time, however old the records are.

use crate::kafka::error::ErrorCode;
use crate::kafka::settings::{FetchSettings, IsolationLevel};
use crate::sim::cluster::Cluster;
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::log::batches::FetchMinimum;
use crate::sim::log::leader_epochs::EpochEnd;
use crate::sim::log::partition::Partition;
use crate::sim::log::transactions::producer_states::Hide;
use crate::sim::protocol::consumer::{
    CallId, Calls, ConnectionId, ConsumerRequest, ConsumerResponse, Fetch, FetchPart, NO_EPOCH,
};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::SimSpan;

/// Bytes of a response without records, and of each partition that has any.
const FETCH_RESPONSE_BYTES: u32 = 60;
const FETCH_RESPONSE_PARTITION_BYTES: u32 = 45;

impl Cluster {
    /// Handles a fetch. It completes at once if `fetch.min.bytes` is met or the maximum wait is 0.
    pub(super) fn on_consumer_fetch(&mut self, ctx: &mut Context<'_>, id: CallId) {
        self.sweep_fetch_sessions(ctx.calls);
        let Some((wire, _)) = fetch_of(ctx.calls, id) else {
            return;
        };
        let Some(socket) = self.brokers[wire.broker().index()].consumers.get_mut(wire) else {
            return self.respond_to_consumer(ctx, id, ConsumerResponse::Nothing, 0);
        };
        let limits = || ctx.config.consumers[wire.consumer.index()].settings.fetch;
        let session = *socket
            .session
            .get_or_insert_with(|| self.fetch_sessions.open(wire, limits()));
        self.start_fetch(ctx, id, session);
    }

    pub(super) fn start_fetch(&mut self, ctx: &mut Context<'_>, id: CallId, session: u32) {
        let Some((wire, fetch)) = fetch_of(ctx.calls, id) else {
            return;
        };
        fetch.session = Some(session);
        self.fetch_sessions.update(session, fetch);
        let wait_ms = self.fetch_sessions.limits(session).max_wait_ms;
        if self.read(session, fetch) || wait_ms == 0 {
            return self.respond_to_fetch(ctx, session, id);
        }
        self.fetch_sessions.park(session, id);
        expire_after(ctx, (wire.broker(), id), wait_ms);
    }

    /// Fills a fetch with the available records, within its limits. Returns whether the response
    /// can be sent.
    fn read(&mut self, session: u32, fetch: &mut Fetch) -> bool {
        self.fetch_sessions.note_changes(&mut self.partitions);
        fetch.parts.clear();
        fetch.hidden.clear();
        let limits = self.fetch_sessions.limits(session);
        let mut total = 0;
        let mut available = 0;
        let mut is_refused = false;
        self.fetch_sessions.visit(session, |at, mut part| {
            let partition = &self.partitions[part.partition.index()];
            available += read_part(partition, (at, limits), total, &mut part);
            total += part.bytes;
            is_refused |= part.error.is_some();
            if part.to > part.from && partition.transactions().is_some() {
                let hide = match limits.isolation {
                    IsolationLevel::ReadUncommitted => Hide::Markers,
                    IsolationLevel::ReadCommitted => Hide::MarkersAndAborted,
                };
                let hidden = partition.hidden(part.from, part.to, hide).into_iter();
                let hidden = hidden.map(|(from, to)| (part.partition, from, to));
                fetch.hidden.extend(hidden);
            }
            if part.to > part.from || part.error.is_some() {
                fetch.parts.push(part);
            }
            part.error.is_none() && part.from == part.high_watermark
        });
        is_refused || available >= u64::from(limits.min_bytes.min(limits.max_bytes))
    }

    /// Retries the waiting fetches after the high watermark has moved or the leader has resigned.
    pub(crate) fn wake_fetches(&mut self, ctx: &mut Context<'_>, index: PartitionIndex) {
        self.fetch_sessions.note_changes(&mut self.partitions);
        if !self.fetch_sessions.has_wakeable() {
            return;
        }
        for (session, id) in self.fetch_sessions.parked_at(index) {
            if self.fetch_sessions.is_parked(session, id)
                && let Some((_, fetch)) = fetch_of(ctx.calls, id)
                && self.read(session, fetch)
            {
                self.respond_to_fetch(ctx, session, id);
            }
        }
    }

    /// Responds with the available records when `fetch.max.wait.ms` expires.
    pub(crate) fn on_fetch_expired(&mut self, ctx: &mut Context<'_>, id: CallId) {
        let Some((wire, fetch)) = fetch_of(ctx.calls, id) else {
            return;
        };
        let Some(session) = fetch
            .session
            .filter(|&it| self.fetch_sessions.is_parked(it, id))
        else {
            return;
        };
        if self.brokers[wire.broker().index()].is_serving() {
            self.read(session, fetch);
            self.respond_to_fetch(ctx, session, id);
        } else {
            let wait_ms = self.fetch_sessions.limits(session).max_wait_ms;
            expire_after(ctx, (wire.broker(), id), wait_ms.max(1));
        }
    }

    fn respond_to_fetch(&mut self, ctx: &mut Context<'_>, session: u32, id: CallId) {
        let Some((wire, fetch)) = fetch_of(ctx.calls, id) else {
            return;
        };
        self.fetch_sessions.complete(session, &fetch.parts);
        let meters = &mut self.brokers[wire.broker().index()].meters;
        for part in fetch.parts.iter().filter(|part| part.bytes > 0) {
            meters.consumed(part.partition.name().topic, part.bytes);
        }
        let parts = fetch.parts.iter();
        let parts = parts.map(|part| part.bytes + u64::from(FETCH_RESPONSE_PARTITION_BYTES));
        let bytes = u64::from(FETCH_RESPONSE_BYTES) + parts.sum::<u64>();
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX);
        self.respond_to_consumer(ctx, id, ConsumerResponse::Nothing, bytes);
    }

    /// Occasionally frees the sessions of closed connections.
    #[inline]
    pub(super) fn sweep_fetch_sessions(&mut self, calls: &Calls) {
        self.fetch_sessions.sweep(|wire, parked| {
            let sockets = &mut self.brokers[wire.broker().index()].consumers;
            sockets.get_mut(wire).is_some() || parked.is_some_and(|id| calls.get(id).is_some())
        });
    }
}

/// Reads one partition, after `total` bytes of others. The first one that has records gets a batch,
/// however large. Returns the bytes that count towards `fetch.min.bytes`: a real broker fills the
/// limit with the beginning of the next batch.
fn read_part(
    partition: &Partition,
    (at, limits): (BrokerIndex, FetchSettings),
    total: u64,
    part: &mut FetchPart,
) -> u64 {
    let Some(readable_end) = partition.readable_by(at, limits.isolation) else {
        part.error = Some(ErrorCode::NotLeaderOrFollower);
        return 0;
    };
    part.high_watermark = readable_end;
    let log = &partition.log;
    let leader_epoch = partition.serving.map(|it| it.1 as i32);
    let is_current = leader_epoch == Some(part.epoch);
    if !is_current && let Some(end) = truncation(partition, at, part) {
        part.to = end.end_offset;
        part.epoch = end.epoch as i32;
        part.error = Some(ErrorCode::OffsetOutOfRange);
        return 0;
    }
    if part.from < log.start_offset() || part.from > log.end_offset() {
        part.error = Some(ErrorCode::OffsetOutOfRange);
        return 0;
    }
    let room = u64::from(limits.max_bytes).saturating_sub(total);
    if room == 0 || part.from >= readable_end {
        return 0;
    }
    let limit = room.min(u64::from(limits.max_partition_bytes));
    let least = if total == 0 {
        FetchMinimum::OneBatch
    } else {
        FetchMinimum::Nothing
    };
    (part.to, part.bytes) = log.read((part.from, readable_end), limit, least);
    part.decompression = partition.decompression_time(part.bytes);
    if !is_current && part.to > part.from {
        let last = partition.epochs.before(part.to).next_back();
        part.epoch = last.map_or(NO_EPOCH, |it| it.epoch as i32);
    }
    if part.to < readable_end {
        part.bytes.max(limit)
    } else {
        part.bytes
    }
}

/// Where the consumer's last epoch ends in the leader's log, if that is before its position
/// (KIP-320). A real consumer asks with `OffsetsForLeaderEpoch` before its first fetch.
fn truncation(partition: &Partition, at: BrokerIndex, part: &FetchPart) -> Option<EpochEnd> {
    let epoch = u32::try_from(part.epoch)
        .ok()
        .filter(|_| partition.is_led_by(at))?;
    let end = partition.epochs.end_of(epoch, partition.log.end_offset())?;
    (end.end_offset < part.from).then_some(end)
}

#[inline]
fn fetch_of(calls: &mut Calls, id: CallId) -> Option<(ConnectionId, &mut Fetch)> {
    let call = calls.get_mut(id)?;
    match &mut call.request {
        ConsumerRequest::Fetch(fetch) => Some((call.wire, fetch)),
        _ => None,
    }
}

fn expire_after(ctx: &mut Context<'_>, (at, id): (BrokerIndex, CallId), millis: u64) {
    let due = (ctx.now + SimSpan::from_millis(millis), Rank::broker(at));
    ctx.queue
        .push_latest(id.timer(), due, Event::FetchExpired(id));
}
