//! A simulated consumer's group membership: finding the coordinator, joining, heartbeats, leaving.
//!
//! Source: `AbstractCoordinator`, `ConsumerCoordinator.onJoinPrepare` and `onJoinComplete`. Joining
//! happens inside `poll()`. A separate thread sends heartbeats, and leaves the group if `poll()`
//! has not been called for `max.poll.interval.ms`.

use std::sync::Arc;

use crate::compact::Sort;
use crate::kafka::error::ErrorCode;
use crate::kafka::settings::{Assignor, ConsumerSettings};
use crate::sim::consumer::Consumer;
use crate::sim::consumer::application::Stage as Loop;
use crate::sim::consumer::assignor::assign;
use crate::sim::consumer::in_flight::Sent;
use crate::sim::fact::Exception;
use crate::sim::fact::log_event::{ConsumerEvent, listed};
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicIndex};
use crate::sim::protocol::consumer::{
    ConsumerRequest, ConsumerResponse, Identity, Join, Joined, Leaving, MemberId, RequestKind,
};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::network::Lane;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::MemberStage;

/// Bytes of a group request without what it lists, of each member and of each partition in it:
/// estimates.
const GROUP_BYTES: u32 = 120;
const GROUP_MEMBER_BYTES: u32 = 60;
const GROUP_PARTITION_BYTES: u32 = 4;

/// A consumer's membership state.
#[derive(Clone, Debug)]
pub(super) struct Membership {
    pub(super) coordinator: Option<BrokerIndex>,
    pub(super) stage: MemberStage,
    member: MemberId,
    generation: i32,
    rejoin: Rejoin,
    held: Ownership,
    /// The partition count of each topic when this member, as leader, made the assignment.
    snapshot: Option<Vec<(TopicIndex, u32)>>,
    /// Its last assignment, which the sticky assignor remembers across an eager rebalance.
    last_assignment: Vec<PartitionIndex>,
    heartbeat_at: SimTime,
    pub(super) last_heartbeat: SimTime,
    /// When the coordinator was found, or last confirmed the membership.
    last_response: SimTime,
    not_before: SimTime,
    failed_attempts: u32,
    /// Requests about offsets wait until then.
    pub(super) offsets_not_before: SimTime,
    rebalance_since: Option<SimTime>,
    eagerness: RebalanceProtocol,
    /// Whether another process has taken over its `group.instance.id`.
    is_fenced: bool,
}

/// Whether the member has to join again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Rejoin {
    No,
    UpdateNeed,
}

/// Whether the member still owns its assigned partitions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Ownership {
    Kept,
    /// The group has removed the member, or moved to a newer generation.
    Lost,
}

/// Whether partitions are given up before a rebalance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RebalanceProtocol {
    Eager,
    Cooperative,
}

impl Membership {
    pub(super) fn new(settings: &ConsumerSettings) -> Self {
        Self {
            coordinator: None,
            stage: MemberStage::Unjoined,
            member: 0,
            generation: -1,
            rejoin: Rejoin::No,
            held: Ownership::Kept,
            snapshot: None,
            last_assignment: Vec::new(),
            heartbeat_at: SimTime::NEVER,
            last_heartbeat: SimTime::ZERO,
            last_response: SimTime::ZERO,
            not_before: SimTime::ZERO,
            failed_attempts: 0,
            offsets_not_before: SimTime::ZERO,
            rebalance_since: None,
            is_fenced: false,
            eagerness: if settings.is_eager() {
                RebalanceProtocol::Eager
            } else {
                RebalanceProtocol::Cooperative
            },
        }
    }

    /// The generation that it is in; -1 outside the group.
    pub(super) fn generation(&self) -> i32 {
        self.generation
    }

    fn forget(&mut self) {
        self.generation = -1;
        self.held = Ownership::Lost;
        self.stage = MemberStage::Unjoined;
        self.snapshot = None;
    }
}

impl Consumer {
    /// The group, member id and generation that its requests carry.
    pub(super) fn identity(&self) -> Identity {
        Identity {
            group: self.group,
            member: self.membership.member,
            generation: self.membership.generation,
        }
    }

    /// Whether `poll()` waits for the group and returns nothing.
    pub(super) fn is_held_up(&self) -> bool {
        let is_joining = self.membership.stage != MemberStage::Stable
            || self.membership.rejoin == Rejoin::UpdateNeed;
        let is_eager = self.membership.eagerness == RebalanceProtocol::Eager;
        is_joining && (is_eager || self.is_transactional_source())
    }

    /// `poll()` throws `FencedInstanceIdException` once the member is fenced.
    pub(super) fn throw_if_fenced(&mut self, ctx: &mut Context<'_>) -> bool {
        if self.membership.is_fenced {
            let error = ErrorCode::FencedInstanceId;
            let exception = Exception::shared(error.exception(), error.default_message());
            self.membership.forget();
            self.fail(ctx, exception);
        }
        self.membership.is_fenced
    }

    /// Runs the due membership work: coordinator lookup, heartbeats and joining.
    pub(super) fn keep_membership(&mut self, ctx: &mut Context<'_>) {
        if self.membership.is_fenced {
            return;
        }
        self.watch_poll_interval(ctx);
        let Some(coordinator) = self.membership.coordinator else {
            return self.find_coordinator(ctx);
        };
        // A source ends its transaction before it gives up partitions.
        let is_polling = self.application.stage == Loop::Polling && !self.has_open_transaction();
        if is_polling {
            self.drop_lost(ctx);
        }
        if self.membership.stage == MemberStage::Stable {
            if self.gives_up_on(ctx, coordinator) {
                return;
            }
            self.heartbeat(ctx, coordinator);
            if is_polling && self.membership.rejoin == Rejoin::UpdateNeed {
                self.prepare_to_join(ctx);
            }
        }
        if is_polling && self.membership.stage == MemberStage::Unjoined {
            self.send_join(ctx, coordinator);
        }
    }

    fn find_coordinator(&mut self, ctx: &mut Context<'_>) {
        if self.has_pending_request(RequestKind::FindCoordinator) || self.metadata.image.is_none() {
            return;
        }
        if self.membership.not_before > ctx.now {
            let at = self.membership.not_before;
            return self.wake_by(at);
        }
        let Some(broker) = self.least_loaded() else {
            return;
        };
        if self.approach(ctx, broker, Lane::Regular) {
            let request = ConsumerRequest::FindCoordinator(self.group);
            self.call(ctx, (broker, Lane::Regular), request, GROUP_BYTES);
        }
    }

    /// Drops the assignment after the member was removed from the group (`onPartitionsLost`).
    fn drop_lost(&mut self, ctx: &mut Context<'_>) {
        if self.membership.held == Ownership::Lost {
            self.membership.held = Ownership::Kept;
            self.log_given_up(ctx, ConsumerEvent::Lost, self.subscription.partitions());
            self.unassign();
        }
    }

    /// `onJoinPrepare`: commits, and gives everything up unless the protocol is cooperative.
    fn prepare_to_join(&mut self, ctx: &mut Context<'_>) {
        self.membership.rebalance_since.get_or_insert(ctx.now);
        if self.has_pending_request(RequestKind::Commit) {
            return;
        }
        let is_sent = self.commit_positions(ctx);
        if is_sent && self.membership.eagerness == RebalanceProtocol::Eager {
            self.membership.stage = MemberStage::Preparing;
        } else {
            self.give_up_assignment(ctx);
        }
    }

    fn give_up_assignment(&mut self, ctx: &mut Context<'_>) {
        self.membership.stage = MemberStage::Unjoined;
        if self.membership.eagerness == RebalanceProtocol::Eager {
            self.log_given_up(ctx, ConsumerEvent::Revoked, self.subscription.partitions());
            self.unassign();
        }
    }

    /// Continues a join once the commit before it has succeeded or failed.
    pub(super) fn go_on_joining(&mut self, ctx: &mut Context<'_>) {
        if self.membership.stage == MemberStage::Preparing {
            self.give_up_assignment(ctx);
        }
    }

    fn send_join(&mut self, ctx: &mut Context<'_>, coordinator: BrokerIndex) {
        self.membership.rebalance_since.get_or_insert(ctx.now);
        if self.membership.not_before > ctx.now {
            let at = self.membership.not_before;
            return self.wake_by(at);
        }
        if !self.approach(ctx, coordinator, Lane::Bootstrap) {
            return;
        }
        let assignors = self.settings.assignors.clone();
        let owned: Vec<PartitionIndex> = match self.membership.eagerness {
            RebalanceProtocol::Cooperative => self.subscription.partitions(),
            RebalanceProtocol::Eager if assignors.contains(&Assignor::Sticky) => {
                self.membership.last_assignment.clone()
            }
            RebalanceProtocol::Eager => Vec::new(),
        };
        let partitions = owned.len() as u32;
        let join = Join {
            group: self.group,
            member: self.membership.member,
            instance: self.instance.clone(),
            topics: self.topics.clone(),
            assignors,
            owned,
            session: SimSpan::from_millis(self.settings.session_timeout_ms),
            rebalance: SimSpan::from_millis(self.settings.max_poll_interval_ms),
            protocols: None,
        };
        self.log(ctx, ConsumerEvent::Joining);
        self.membership.stage = MemberStage::Joining;
        self.membership.rejoin = Rejoin::No;
        // Metadata that arrives during the join is used by it, and needs no second rebalance.
        self.membership.snapshot = None;
        let bytes = GROUP_BYTES + partitions * GROUP_PARTITION_BYTES;
        let request = ConsumerRequest::Join(Box::new(join));
        self.call(ctx, (coordinator, Lane::Bootstrap), request, bytes);
    }

    fn heartbeat(&mut self, ctx: &mut Context<'_>, coordinator: BrokerIndex) {
        if self.has_pending_request(RequestKind::Heartbeat) {
            return;
        }
        if self.membership.heartbeat_at > ctx.now {
            let at = self.membership.heartbeat_at;
            return self.wake_by(at);
        }
        if self.approach(ctx, coordinator, Lane::Bootstrap) {
            self.schedule_heartbeat(ctx);
            self.membership.last_heartbeat = ctx.now;
            let request = ConsumerRequest::Heartbeat(self.identity());
            self.call(ctx, (coordinator, Lane::Bootstrap), request, GROUP_BYTES);
        }
    }

    /// Drops the coordinator, and returns true, after `session.timeout.ms` without a response.
    fn gives_up_on(&mut self, ctx: &mut Context<'_>, coordinator: BrokerIndex) -> bool {
        let session = SimSpan::from_millis(self.settings.session_timeout_ms);
        let deadline = self.membership.last_response + session;
        if ctx.now < deadline {
            self.wake_by(deadline);
            return false;
        }
        self.membership.coordinator = None;
        self.log(ctx, ConsumerEvent::CoordinatorSilent(coordinator));
        self.hang_up(ctx, coordinator, Lane::Bootstrap);
        self.disconnect(ctx, coordinator, Lane::Bootstrap);
        self.find_coordinator(ctx);
        true
    }

    fn schedule_heartbeat(&mut self, ctx: &Context<'_>) {
        let interval = SimSpan::from_millis(self.settings.heartbeat_interval_ms);
        self.membership.heartbeat_at = ctx.now + interval;
    }

    /// Leaves the group, as the heartbeat thread does, if `max.poll.interval.ms` is exceeded.
    fn watch_poll_interval(&mut self, ctx: &mut Context<'_>) {
        let is_busy = matches!(self.application.stage, Loop::Processing { .. });
        if !is_busy || self.membership.generation < 0 {
            return;
        }
        let interval = SimSpan::from_millis(self.settings.max_poll_interval_ms);
        let deadline = self.application.last_poll + interval;
        if deadline > ctx.now {
            return self.wake_by(deadline);
        }
        self.log(ctx, ConsumerEvent::PollTimeout);
        self.leave(ctx, Leaving::PollInterval);
        self.membership.member = 0;
        self.membership.forget();
    }

    /// Sends `LeaveGroup` if possible. A static member sends none, and lets its session expire.
    pub(super) fn leave(&mut self, ctx: &mut Context<'_>, why: Leaving) {
        let Some(coordinator) = self.membership.coordinator else {
            return;
        };
        let is_dynamic = self.membership.member != 0 && self.instance.is_none();
        if is_dynamic && self.approach(ctx, coordinator, Lane::Bootstrap) {
            let member = self.membership.member;
            let is_closing = matches!(why, Leaving::Closed);
            self.log(
                ctx,
                ConsumerEvent::Leaving {
                    member,
                    coordinator,
                    is_closing,
                },
            );
            let request = ConsumerRequest::Leave(self.identity(), why);
            self.call(ctx, (coordinator, Lane::Bootstrap), request, GROUP_BYTES);
        }
    }

    /// Makes the group leader rejoin if a topic's partition count has changed since it assigned.
    pub(super) fn notice_partitions(&mut self) {
        let Some(image) = &self.metadata.image else {
            return;
        };
        let Some(snapshot) = &self.membership.snapshot else {
            return;
        };
        let is_same = snapshot
            .iter()
            .all(|&(topic, partitions)| image.topic(topic).partitions.len() as u32 == partitions);
        if !is_same {
            self.membership.rejoin = Rejoin::UpdateNeed;
        }
    }

    /// Handles the response to a group request.
    pub(super) fn on_group_response(
        &mut self,
        ctx: &mut Context<'_>,
        sent: Sent,
        response: ConsumerResponse,
    ) {
        let took = ctx.now.since(sent.at);
        if !matches!(response, ConsumerResponse::Error(it) if it != ErrorCode::RebalanceInProgress)
        {
            self.membership.last_response = ctx.now;
        }
        match (sent.kind, response) {
            (RequestKind::FindCoordinator, ConsumerResponse::Coordinator(Some(broker))) => {
                self.log(ctx, ConsumerEvent::CoordinatorFound(broker));
                self.membership.coordinator = Some(broker);
                self.membership.failed_attempts = 0;
            }
            (RequestKind::FindCoordinator, _) => self.back_off_group(ctx),
            (RequestKind::Join, ConsumerResponse::MemberIdRequired(member)) => {
                self.membership.member = member;
                self.membership.stage = MemberStage::Unjoined;
            }
            (RequestKind::Join, ConsumerResponse::Joined(joined)) => {
                self.metrics.joined(took, ctx.now);
                let Joined {
                    generation,
                    member,
                    assignor,
                    ..
                } = *joined;
                self.log(
                    ctx,
                    ConsumerEvent::Joined {
                        generation,
                        member,
                        assignor,
                    },
                );
                self.send_sync(ctx, &joined);
            }
            (RequestKind::Sync, ConsumerResponse::Assigned(partitions)) => {
                self.on_assigned(ctx, partitions);
            }
            (RequestKind::Heartbeat, ConsumerResponse::Nothing) => {
                self.metrics.heartbeat(took, ctx.now);
            }
            (RequestKind::Join | RequestKind::Sync, ConsumerResponse::Error(error)) => {
                self.membership.stage = MemberStage::Unjoined;
                self.on_group_error(ctx, sent, error);
            }
            (_, ConsumerResponse::Error(error)) => self.on_group_error(ctx, sent, error),
            _ => {}
        }
    }

    /// Handles a group error. Membership errors for an earlier member id or generation are ignored
    /// (`generationUnchanged`).
    pub(super) fn on_group_error(&mut self, ctx: &mut Context<'_>, sent: Sent, error: ErrorCode) {
        let is_current = sent.identity == self.identity();
        match error {
            ErrorCode::RebalanceInProgress => {
                if is_current && self.membership.stage == MemberStage::Stable {
                    self.log(ctx, ConsumerEvent::Rebalancing);
                    self.membership.rejoin = Rejoin::UpdateNeed;
                }
            }
            ErrorCode::UnknownMemberId
            | ErrorCode::IllegalGeneration
            | ErrorCode::FencedInstanceId
                if !is_current => {}
            ErrorCode::FencedInstanceId => self.membership.is_fenced = true,
            ErrorCode::UnknownMemberId | ErrorCode::IllegalGeneration => {
                let api = match sent.kind {
                    RequestKind::Join => "JOIN_GROUP",
                    RequestKind::Sync => "SYNC_GROUP",
                    RequestKind::Commit => "OFFSET_COMMIT",
                    _ => "HEARTBEAT",
                };
                self.log(ctx, ConsumerEvent::Expelled(error, api));
                if error == ErrorCode::UnknownMemberId {
                    self.membership.member = 0;
                }
                self.membership.forget();
            }
            _ => {
                self.forget_coordinator(ctx, Some(error));
                self.back_off_group(ctx);
            }
        }
    }

    /// Forgets the coordinator after a disconnect, so that it is looked up again.
    pub(super) fn on_coordinator_lost(&mut self, ctx: &mut Context<'_>, kind: RequestKind) {
        self.forget_coordinator(ctx, None);
        self.back_off_group(ctx);
        match kind {
            RequestKind::Join | RequestKind::Sync => self.membership.stage = MemberStage::Unjoined,
            RequestKind::Commit => self.go_on_joining(ctx),
            _ => {}
        }
    }

    fn forget_coordinator(&mut self, ctx: &mut Context<'_>, error: Option<ErrorCode>) {
        if let Some(coordinator) = self.membership.coordinator.take() {
            self.log(ctx, ConsumerEvent::CoordinatorLost(coordinator, error));
        }
    }

    fn log_given_up(
        &self,
        ctx: &mut Context<'_>,
        event: fn(Arc<[PartitionIndex]>) -> ConsumerEvent,
        partitions: Vec<PartitionIndex>,
    ) {
        if !partitions.is_empty() {
            self.log(ctx, event(listed(partitions)));
        }
    }

    fn back_off_group(&mut self, ctx: &Context<'_>) {
        let attempts = self.membership.failed_attempts;
        let draw = self.draws.bits32();
        let wait_ms = self.settings.retry_backoff.backoff_ms(attempts, draw);
        self.membership.failed_attempts = attempts.saturating_add(1);
        self.membership.not_before = ctx.now + SimSpan::from_millis(wait_ms);
        let at = self.membership.not_before;
        self.wake_by(at);
    }

    /// Sends `SyncGroup` after a join. The group leader computes the assignment first.
    fn send_sync(&mut self, ctx: &mut Context<'_>, joined: &Joined) {
        self.membership.member = joined.member;
        self.membership.generation = joined.generation;
        self.membership.stage = MemberStage::Syncing;
        self.membership.snapshot = None;
        let mut assignments = Vec::new();
        if let Some(image) = self.metadata.image.clone()
            && !joined.members.is_empty()
        {
            assignments = assign(joined.assignor, &joined.members, &image);
            let topics = joined.members.iter().flat_map(|member| &member.topics);
            let mut snapshot: Vec<(TopicIndex, u32)> = topics
                .map(|&topic| (topic, image.topic(topic).partitions.len() as u32))
                .collect();
            snapshot.stable_sort();
            snapshot.dedup();
            self.membership.snapshot = Some(snapshot);
        }
        let Some(coordinator) = self.membership.coordinator else {
            self.membership.stage = MemberStage::Unjoined;
            return;
        };
        let partitions: usize = assignments.iter().map(|(_, list)| list.len()).sum();
        let bytes = GROUP_BYTES
            + GROUP_MEMBER_BYTES * assignments.len() as u32
            + GROUP_PARTITION_BYTES * partitions as u32;
        let request = ConsumerRequest::Sync(self.identity(), assignments);
        self.call(ctx, (coordinator, Lane::Bootstrap), request, bytes);
    }

    /// `onJoinComplete`: applies the member's new assignment.
    fn on_assigned(&mut self, ctx: &mut Context<'_>, partitions: Vec<PartitionIndex>) {
        let is_cooperative = self.membership.eagerness == RebalanceProtocol::Cooperative;
        let before = self.subscription.partitions();
        self.subscription.assign(&partitions, is_cooperative);
        let is_revoked = |partition| self.subscription.find(partition).is_none();
        let (revoked, mut kept): (Vec<_>, Vec<_>) =
            before.into_iter().partition(|&it| is_revoked(it));
        kept.stable_sort();
        let added = listed(
            partitions
                .iter()
                .copied()
                .filter(|it| kept.binary_search(it).is_err()),
        );
        if is_cooperative && !revoked.is_empty() {
            self.log_given_up(ctx, ConsumerEvent::Revoked, revoked);
            // A second rebalance assigns the revoked partitions to other members.
            self.membership.rejoin = Rejoin::UpdateNeed;
        }
        self.log(ctx, ConsumerEvent::Assigned(added));
        self.buffered.retain(|it| !is_revoked(it.partition));
        self.membership.last_assignment = partitions;
        self.membership.stage = MemberStage::Stable;
        self.membership.failed_attempts = 0;
        self.schedule_heartbeat(ctx);
        if let Some(since) = self.membership.rebalance_since.take() {
            self.metrics.rebalanced(ctx.now.since(since), ctx.now);
        }
        if let Some(interval_ms) = self.settings.auto_commit_interval_ms {
            self.application.commit_at = ctx.now + SimSpan::from_millis(interval_ms.max(1));
        }
    }
}
