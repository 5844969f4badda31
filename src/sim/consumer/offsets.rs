//! A simulated consumer's offsets: finding its start positions from committed offsets or
//! `auto.offset.reset`, and committing.
//!
//! Source: `ConsumerCoordinator` (`refreshCommittedOffsets`, `maybeAutoCommitOffsetsAsync`),
//! `OffsetFetcher`. A commit covers all records that earlier `poll()` calls returned, since the
//! next call implies that they have been processed.

use crate::kafka::error::ErrorCode;
use crate::kafka::exception::ExceptionClass;
use crate::kafka::settings::OffsetReset;
use crate::sim::consumer::Consumer;
use crate::sim::consumer::in_flight::Sent;
use crate::sim::consumer::subscription::{Assigned, Position};
use crate::sim::fact::log_event::ConsumerEvent;
use crate::sim::fact::{Exception, Fact};
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::protocol::consumer::{
    Commit, ConsumerRequest, ConsumerResponse, NO_EPOCH, RequestKind,
};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::network::Lane;
use crate::sim::time::{SimSpan, SimTime};

/// Bytes of requests about offsets without their partitions, and of each partition: estimates.
const OFFSETS_BYTES: u32 = 90;
const OFFSETS_PARTITION_BYTES: u32 = 20;

/// The result for each partition of a request.
type Results<T> = [(PartitionIndex, Result<T, ErrorCode>)];

impl Consumer {
    /// Requests the positions that are still unknown.
    pub(super) fn find_positions(&mut self, ctx: &mut Context<'_>) {
        if self.membership.offsets_not_before > ctx.now {
            let at = self.membership.offsets_not_before;
            return self.wake_by(at);
        }
        self.fetch_committed_offsets(ctx);
        if self.subscription.plan(&self.metadata).resets.is_empty() {
            return;
        }
        if self.settings.offset_reset == OffsetReset::None {
            return self.refuse_to_reset(ctx);
        }
        let resets = &self.subscription.plan(&self.metadata).resets_by_leader;
        let leaders: Vec<_> = resets.iter().map(|it| it.0).collect();
        for (index, leader) in leaders.into_iter().enumerate() {
            match leader {
                Some(broker) => self.list_offsets(ctx, broker, index),
                None => self.metadata.request_update(),
            }
        }
    }

    fn fetch_committed_offsets(&mut self, ctx: &mut Context<'_>) {
        if self.subscription.plan(&self.metadata).unknown.is_empty()
            || self.has_pending_request(RequestKind::Committed)
        {
            return;
        }
        let Some(coordinator) = self.membership.coordinator else {
            return;
        };
        if self.approach(ctx, coordinator, Lane::Bootstrap) {
            let unknown = self.subscription.plan(&self.metadata).unknown.clone();
            let bytes = OFFSETS_BYTES + OFFSETS_PARTITION_BYTES * unknown.len() as u32;
            let request = ConsumerRequest::Committed(self.group, unknown);
            let to = (coordinator, Lane::Bootstrap);
            self.call(ctx, to, request, bytes);
        }
    }

    /// Sends `ListOffsets` for the resets with this index in the plan.
    fn list_offsets(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex, index: usize) {
        if self.has_pending_request_to(RequestKind::ListOffsets, broker)
            || !self.is_running()
            || !self.approach(ctx, broker, Lane::Regular)
        {
            return;
        }
        let plan = self.subscription.plan(&self.metadata);
        let partitions = plan.resets_by_leader[index].1.clone();
        let bytes = OFFSETS_BYTES + OFFSETS_PARTITION_BYTES * partitions.len() as u32;
        let request = ConsumerRequest::ListOffsets(self.settings.offset_reset, partitions);
        let to = (broker, Lane::Regular);
        self.call(ctx, to, request, bytes);
    }

    /// `auto.offset.reset=none`: `poll()` throws.
    fn refuse_to_reset(&mut self, ctx: &mut Context<'_>) {
        let resets = self.subscription.plan(&self.metadata).resets.iter();
        let name = |it: &PartitionIndex| ctx.config.partition_name(it.name());
        let names: Vec<String> = resets.map(name).collect();
        let text = format!(
            "Undefined offset with no reset policy for partitions: [{}]",
            names.join(", ")
        );
        let class = ExceptionClass::NoOffsetForPartition;
        self.fail(ctx, Exception::shared(class, text));
    }

    /// Handles an `OffsetFetch` response.
    pub(super) fn on_committed(
        &mut self,
        ctx: &mut Context<'_>,
        offsets: &Results<Option<Commit>>,
    ) {
        for &(partition, ref commit) in offsets {
            let first = self.first_offset(partition);
            let Some(index) = self.find_at(partition, Position::Unknown) else {
                continue;
            };
            match commit {
                Ok(commit) => {
                    let offset = commit.as_ref().map(|it| it.offset);
                    let epoch = commit.as_ref().map_or(NO_EPOCH, |it| it.epoch);
                    self.subscription.set_epoch(index, epoch);
                    if let (None, Some(first)) = (offset, first) {
                        ctx.coverage.begin(self.group, partition.name(), first);
                    }
                    let position = offset.or(first).map_or(Position::Reset, Position::At);
                    self.subscription.seek(index, position);
                }
                Err(_) => self.back_off_offsets(ctx),
            }
        }
    }

    /// Handles a `ListOffsets` response, which completes an offset reset.
    pub(super) fn on_list_offsets(
        &mut self,
        ctx: &mut Context<'_>,
        offsets: &Results<u64>,
        leader: BrokerIndex,
    ) {
        for &(partition, offset) in offsets {
            let Some(index) = self.find_at(partition, Position::Reset) else {
                continue;
            };
            let Ok(offset) = offset else {
                self.metadata.request_update();
                self.back_off_offsets(ctx);
                continue;
            };
            self.subscription.seek(index, Position::At(offset));
            ctx.coverage.begin(self.group, partition.name(), offset);
            self.log(
                ctx,
                ConsumerEvent::Reset(self.position(partition, offset, leader)),
            );
            let fact = Fact::OffsetReset {
                consumer: self.me,
                partition,
                offset,
            };
            ctx.fact(self.rank, fact);
        }
    }

    fn find_at(&self, partition: PartitionIndex, position: Position) -> Option<usize> {
        let index = self.subscription.find(partition)?;
        (self.subscription.assigned()[index].position == position).then_some(index)
    }

    pub(super) fn back_off_offsets(&mut self, ctx: &Context<'_>) {
        self.membership.offsets_not_before = self.retry_at(ctx);
        self.wake_by(self.retry_at(ctx));
    }

    /// `poll()` commits every `auto.commit.interval.ms`.
    pub(super) fn auto_commit(&mut self, ctx: &mut Context<'_>) {
        let Some(interval_ms) = self.settings.auto_commit_interval_ms else {
            return;
        };
        if self.subscription.assigned().is_empty() {
            return;
        }
        if self.application.commit_at <= ctx.now {
            let interval = SimSpan::from_millis(interval_ms.max(1));
            let is_first = self.application.commit_at == SimTime::ZERO;
            self.application.commit_at = ctx.now + interval;
            if !is_first {
                self.commit_positions(ctx);
            }
        }
        let at = self.application.commit_at;
        self.wake_by(at);
    }

    /// Commits the current positions if auto commit is on. Returns whether a request was sent.
    pub(super) fn commit_positions(&mut self, ctx: &mut Context<'_>) -> bool {
        self.settings.auto_commit_interval_ms.is_some() && self.send_commit(ctx)
    }

    /// Sends `OffsetCommit` with the current positions, if possible.
    pub(super) fn send_commit(&mut self, ctx: &mut Context<'_>) -> bool {
        let Some(coordinator) = self.membership.coordinator else {
            return false;
        };
        let identity = self.identity();
        if identity.generation < 0 {
            return false;
        }
        let commit = |assigned: &Assigned| {
            let commit = Commit {
                epoch: assigned.epoch,
                ..assigned.next_offset()?.into()
            };
            Some((assigned.partition, Some(commit)))
        };
        let offsets: Vec<_> = self
            .subscription
            .assigned()
            .iter()
            .filter_map(commit)
            .collect();
        if offsets.is_empty() || !self.approach(ctx, coordinator, Lane::Bootstrap) {
            return false;
        }
        let bytes = OFFSETS_BYTES + OFFSETS_PARTITION_BYTES * offsets.len() as u32;
        let request = ConsumerRequest::Commit(identity, offsets);
        let to = (coordinator, Lane::Bootstrap);
        self.call(ctx, to, request, bytes);
        true
    }

    /// Handles an `OffsetCommit` response.
    pub(super) fn on_commit_response(
        &mut self,
        ctx: &mut Context<'_>,
        sent: Sent,
        response: &ConsumerResponse,
    ) {
        let took = ctx.now.since(sent.at);
        let ConsumerResponse::Error(error) = *response else {
            self.metrics.committed(took, ctx.now);
            self.note_committed(sent.at);
            return self.go_on_joining(ctx);
        };
        let fact = Fact::CommitFailed {
            consumer: self.me,
            error,
        };
        ctx.fact(self.rank, fact);
        self.on_group_error(ctx, sent, error);
        self.go_on_joining(ctx);
    }
}
