//! A simulated consumer's fetcher: keeps one Fetch request in flight per leader, for every
//! partition without buffered records, and buffers the responses.
//!
//! Source: `AbstractFetch`, `FetchCollector`. Requests are sent only from `poll()`, so no new one
//! starts while the application is processing.

use crate::kafka::error::ErrorCode;
use crate::sim::consumer::Consumer;
use crate::sim::consumer::in_flight::Sent;
use crate::sim::consumer::subscription::Position;
use crate::sim::ids::PartitionIndex;
use crate::sim::protocol::consumer::{ConsumerRequest, Fetch, FetchPart};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::network::Lane;
use crate::sim::time::{SimSpan, SimTime};

/// A fetch request whose session (KIP-227) lists nothing that changed, and each partition that did:
/// estimates.
const FETCH_REQUEST_BYTES: u32 = 110;
const FETCH_REQUEST_PARTITION_BYTES: u32 = 33;

/// A buffered offset range of one partition, from one response.
#[derive(Clone, Copy, Debug)]
pub(super) struct Buffered {
    pub(super) partition: PartitionIndex,
    pub(super) content: Content,
    pub(super) from: u64,
    pub(super) to: u64,
    pub(super) bytes: u64,
    /// How long decompressing them takes, in nanoseconds.
    pub(super) decompression_ns: u64,
    pub(super) high_watermark: u64,
}

/// The contents of an offset range.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Content {
    /// Records.
    Records,
    /// Control or aborted records, which the position skips.
    Hidden,
}

impl Consumer {
    /// Fetches from every leader that has no fetch in flight.
    pub(super) fn send_fetches(&mut self, ctx: &mut Context<'_>) {
        self.subscription.plan(&self.metadata);
        for broker in self.subscription.unfetched() {
            let (is_ready, backoff_ends) = self.subscription.readiness(broker, ctx.now);
            self.wake_by(backoff_ends);
            if is_ready && self.approach(ctx, broker, Lane::Regular) {
                let (fetch, partitions) = self.subscription.begin_fetch(broker, ctx.now);
                let bytes = FETCH_REQUEST_BYTES + FETCH_REQUEST_PARTITION_BYTES * partitions;
                let request = ConsumerRequest::Fetch(fetch);
                self.call(ctx, (broker, Lane::Regular), request, bytes);
            }
        }
        if self.subscription.plan(&self.metadata).has_leaderless {
            self.metadata.request_update();
        }
    }

    /// Handles a Fetch response.
    pub(super) fn on_fetched(&mut self, ctx: &mut Context<'_>, fetch: &Fetch, sent: Sent) {
        let mut records = 0;
        let mut bytes = 0;
        for part in &fetch.parts {
            let Some(index) = self.subscription.take_fetched(sent.broker, part) else {
                continue;
            };
            match part.error {
                None => {
                    self.subscription.make_buffered(index);
                    if self.settings.version.at_least(2, 3) {
                        self.subscription.set_epoch(index, part.epoch);
                    }
                    records += self.buffer(part, &fetch.hidden);
                    bytes += part.bytes;
                }
                Some(ErrorCode::OffsetOutOfRange) => {
                    self.on_invalid_position(ctx, index, part, sent.broker);
                }
                Some(_) => {
                    self.subscription.back_off(index, self.retry_at(ctx));
                    self.metadata.request_update();
                }
            }
        }
        self.subscription.end_fetch(sent.broker);
        let took = ctx.now.since(sent.at);
        self.metrics.fetched(records, bytes, took, ctx.now);
        self.totals.fetches += 1;
    }

    pub(super) fn retry_at(&self, ctx: &Context<'_>) -> SimTime {
        ctx.now + SimSpan::from_millis(self.settings.retry_backoff.initial_ms)
    }

    /// Buffers a partition's fetched range, and returns the number of records visible to `poll()`.
    fn buffer(&mut self, part: &FetchPart, hidden: &[(PartitionIndex, u64, u64)]) -> u64 {
        let mut from = part.from;
        let mut records = 0;
        let own = hidden
            .iter()
            .filter(|(partition, ..)| *partition == part.partition);
        for &(_, hidden_from, hidden_to) in own {
            records += self.buffer_stretch(part, (from, hidden_from), Content::Records);
            self.buffer_stretch(part, (hidden_from, hidden_to), Content::Hidden);
            from = hidden_to;
        }
        records + self.buffer_stretch(part, (from, part.to), Content::Records)
    }

    fn buffer_stretch(
        &mut self,
        part: &FetchPart,
        (from, to): (u64, u64),
        content: Content,
    ) -> u64 {
        if from >= to {
            return 0;
        }
        // A batch's bytes are spread evenly here.
        let share = |of| share(of, to - from, part.to - part.from);
        self.buffered.push_back(Buffered {
            partition: part.partition,
            content,
            from,
            to,
            bytes: share(part.bytes),
            decompression_ns: share(part.decompression.as_nanos()),
            high_watermark: part.high_watermark,
        });
        to - from
    }

    /// Moves a partition's position to `offset` after `poll()`. Once nothing is buffered for it, it
    /// is fetched again.
    pub(super) fn advance_position(&mut self, partition: PartitionIndex, offset: u64) {
        let Some(index) = self.subscription.find(partition) else {
            return;
        };
        self.subscription.seek(index, Position::At(offset));
        // A partition has one response buffered at a time, so its offsets stand together.
        let next = self.buffered.front();
        if next.is_none_or(|it| it.partition != partition) {
            self.subscription.make_idle(index);
        }
    }

    /// A fetch was lost with its connection.
    pub(super) fn on_fetch_lost(&mut self, ctx: &Context<'_>, sent: Sent) {
        self.subscription
            .lose_fetch(sent.broker, self.retry_at(ctx));
        self.metadata.request_update();
    }

    /// Gives up all partitions.
    pub(super) fn unassign(&mut self) {
        self.subscription.assign(&[], false);
        self.buffered.clear();
    }
}

/// `amount` · `part` / `whole`, rounded down.
#[inline]
pub(super) fn share(amount: u64, part: u64, whole: u64) -> u64 {
    if part == whole {
        return amount;
    }
    (u128::from(amount) * u128::from(part) / u128::from(whole)) as u64
}
