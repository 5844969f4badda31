//! The group coordinator: joins, syncs, heartbeats and rebalances.
//!
//! Source: `GroupMetadataManager` and `ClassicGroup` (classic protocol).

use crate::kafka::error::ErrorCode;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::group::{FirstJoin, Member, NewMemberAdded};
use crate::sim::config::Config;
use crate::sim::fact::log_event::Reason;
use crate::sim::fact::{Fact, MemberLoss};
use crate::sim::ids::{BrokerIndex, GroupIndex, PartitionIndex};
use crate::sim::protocol::consumer::{
    CallId, ConsumerRequest, ConsumerResponse, Identity, Join, Joined, Leaving, MemberId,
};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::SimSpan;
use crate::sim::view::GroupState;

/// The retry interval of a group's timers while it has no live coordinator.
const UNCOORDINATED: SimSpan = SimSpan::from_seconds(1);
/// Bytes of a response about a group without its lists: an estimate.
pub(super) const GROUP_RESPONSE_BYTES: u32 = 60;
/// Bytes of a member and of a partition in such a response.
const MEMBER_BYTES: u32 = 80;
pub(super) const PARTITION_BYTES: u32 = 12;

impl Cluster {
    /// Dispatches a group request, or rejects it if this broker is not the coordinator.
    pub(crate) fn on_group_request(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        (id, request): (CallId, ConsumerRequest),
    ) {
        let group = match &request {
            ConsumerRequest::Join(join) => join.group,
            ConsumerRequest::Sync(identity, _)
            | ConsumerRequest::Heartbeat(identity)
            | ConsumerRequest::Leave(identity, _)
            | ConsumerRequest::Commit(identity, _) => identity.group,
            ConsumerRequest::Committed(group, _) => *group,
            _ => return,
        };
        if self.coordinator_of(ctx.config, group) != Some(at) {
            return self.refuse(ctx, id, ErrorCode::NotCoordinator);
        }
        self.load_group(ctx, at, group);
        match request {
            ConsumerRequest::Join(join) => self.on_join(ctx, at, (id, *join)),
            ConsumerRequest::Sync(identity, assignments) => {
                self.on_sync(ctx, id, identity, assignments);
            }
            ConsumerRequest::Heartbeat(identity) => self.on_member_heartbeat(ctx, id, identity),
            ConsumerRequest::Leave(identity, why) => {
                let why = match why {
                    Leaving::Closed => MemberLoss::Left,
                    Leaving::PollInterval => MemberLoss::PollInterval,
                };
                self.on_leave(ctx, (at, id), identity, why);
            }
            ConsumerRequest::Commit(identity, offsets) => {
                self.on_commit(ctx, id, identity, offsets);
            }
            ConsumerRequest::Committed(group, partitions) => {
                self.on_committed(ctx, id, group, &partitions);
            }
            _ => {}
        }
    }

    pub(super) fn refuse(&mut self, ctx: &mut Context<'_>, id: CallId, error: ErrorCode) {
        self.respond_to_consumer(
            ctx,
            id,
            ConsumerResponse::Error(error),
            GROUP_RESPONSE_BYTES,
        );
    }

    pub(super) fn initial_rebalance_delay(&self, at: BrokerIndex) -> SimSpan {
        let groups = &self.brokers[at.index()].settings.groups;
        SimSpan::from_millis(groups.initial_rebalance_delay_ms)
    }

    /// `JoinGroup`.
    fn on_join(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, (id, join): (CallId, Join)) {
        let index = join.group;
        let group = &mut self.groups[index.index()];
        if join.member == 0 {
            if let Some(instance) = join.instance.clone() {
                return self.on_static_join(ctx, at, (id, join), instance);
            }
            group.last_member += 1;
            group
                .pending
                .push((group.last_member, ctx.now + join.session));
            let response = ConsumerResponse::MemberIdRequired(group.last_member);
            return self.respond_to_consumer(ctx, id, response, GROUP_RESPONSE_BYTES);
        }
        let member = join.member;
        if let Some(pending_index) = group.pending.iter().position(|it| it.0 == member) {
            group.pending.remove(pending_index);
            return self.add_member(ctx, at, (id, join));
        }
        let state = group.state;
        let is_leader = group.leader == Some(member);
        let Some(known) = group.member_mut(member) else {
            let error = group.absence_error(member);
            return self.refuse(ctx, id, error);
        };
        known.last_seen = ctx.now;
        let is_changed = known.join.owned != join.owned
            || known.join.topics != join.topics
            || known.join.protocols != join.protocols;
        known.join = join;
        let has_changed = match state {
            GroupState::Stable => is_changed || is_leader,
            GroupState::CompletingRebalance => is_changed,
            GroupState::Empty | GroupState::PreparingRebalance => true,
        };
        if !has_changed {
            let generation = self.groups[index.index()].generation_for(member);
            return self.respond_to_join(ctx, id, generation);
        }
        let earlier = known.joining.replace(id);
        let who = (known.consumer, member);
        let reason = if is_changed {
            Reason::Updated
        } else {
            Reason::LeaderRejoined
        };
        self.log_reason(ctx, index, who, reason);
        if let Some(earlier) = earlier {
            self.drop_call(ctx, earlier, ErrorCode::RebalanceInProgress);
        }
        self.prepare_rebalance(ctx, at, index);
    }

    pub(super) fn add_member(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        (id, join): (CallId, Join),
    ) {
        let Some(consumer) = ctx.calls.get(id).map(|call| call.wire.consumer) else {
            return;
        };
        let index = join.group;
        let session = join.session;
        let group = &mut self.groups[index.index()];
        let member = join.member;
        if let Some(protocols) = &join.protocols {
            group.protocol_type = Some(protocols.kind.clone());
        }
        group.members.push(Member {
            id: member,
            consumer,
            join,
            last_seen: ctx.now,
            joining: Some(id),
            syncing: None,
            sync_deadline: None,
            assignment: Vec::new(),
        });
        if let FirstJoin::Waiting {
            new_member_added, ..
        } = &mut group.first_join
        {
            *new_member_added = NewMemberAdded::Yes;
        }
        let event = Event::GroupSession {
            group: index,
            member,
        };
        ctx.queue.push(ctx.now + session, Rank::broker(at), event);
        self.log_reason(ctx, index, (consumer, member), Reason::Added);
        self.prepare_rebalance(ctx, at, index);
    }

    /// Starts a rebalance. Members learn from their heartbeats that they must rejoin.
    pub(super) fn prepare_rebalance(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        index: GroupIndex,
    ) {
        let initial = self.initial_rebalance_delay(at);
        let group = &mut self.groups[index.index()];
        if group.state == GroupState::PreparingRebalance {
            return self.complete_if_all_joined(ctx, index);
        }
        let mut syncing = Vec::new();
        for member in &mut group.members {
            member.sync_deadline = None;
            syncing.extend(member.syncing.take());
        }
        let delay = if group.state == GroupState::Empty && initial > SimSpan::ZERO {
            group.await_first_members(initial)
        } else {
            group.first_join = FirstJoin::No;
            group.rebalance_timeout()
        };
        group.state = GroupState::PreparingRebalance;
        group.turn += 1;
        let turn = group.turn;
        let members = group.members.len() as u32;
        let event = Event::GroupRebalance { group: index, turn };
        ctx.queue.push(ctx.now + delay, Rank::broker(at), event);
        let fact = Fact::GroupRebalancing {
            group: index,
            members,
        };
        ctx.fact(Rank::broker(at), fact);
        for id in syncing {
            self.refuse(ctx, id, ErrorCode::RebalanceInProgress);
        }
        self.complete_if_all_joined(ctx, index);
    }

    fn complete_if_all_joined(&mut self, ctx: &mut Context<'_>, index: GroupIndex) {
        let group = &self.groups[index.index()];
        let waits = group.first_join != FirstJoin::No;
        if group.state != GroupState::PreparingRebalance || waits || !group.is_complete() {
            return;
        }
        // A new member that has been given its id is about to join.
        match group.pending.iter().find(|it| it.1 > ctx.now) {
            Some(&(member, expires)) => {
                let event = Event::GroupSession {
                    group: index,
                    member,
                };
                ctx.queue.push(expires, Rank::CONTROLLER, event);
            }
            None => self.complete_join(ctx, index),
        }
    }

    /// `LeaveGroup`.
    fn on_leave(
        &mut self,
        ctx: &mut Context<'_>,
        (at, id): (BrokerIndex, CallId),
        identity: Identity,
        why: MemberLoss,
    ) {
        let group = &self.groups[identity.group.index()];
        let is_pending = group.pending.iter().any(|it| it.0 == identity.member);
        if !is_pending && group.member(identity.member).is_none() {
            return self.refuse(ctx, id, group.absence_error(identity.member));
        }
        self.respond_to_consumer(ctx, id, ConsumerResponse::Nothing, GROUP_RESPONSE_BYTES);
        self.remove_member(ctx, at, identity, why);
        self.drop_pending(ctx, identity.group, identity.member);
    }

    fn drop_pending(&mut self, ctx: &mut Context<'_>, index: GroupIndex, member: MemberId) {
        let pending = &mut self.groups[index.index()].pending;
        if let Some(pending_index) = pending.iter().position(|it| it.0 == member) {
            pending.remove(pending_index);
            self.complete_if_all_joined(ctx, index);
        }
    }

    /// Handles the rebalance timer: ends a new group's initial delay, or removes the dynamic
    /// members that have not rejoined. After the join, the same timeout applies to `SyncGroup`.
    pub(crate) fn on_group_rebalance(
        &mut self,
        ctx: &mut Context<'_>,
        index: GroupIndex,
        turn: u32,
    ) {
        let group = &self.groups[index.index()];
        let is_late = |it: &&Member| it.sync_deadline.is_some_and(|at| at <= ctx.now);
        let unsynced: Vec<_> = group
            .members
            .iter()
            .filter(is_late)
            .map(|it| it.id)
            .collect();
        let is_preparing = group.state == GroupState::PreparingRebalance;
        if group.turn != turn || (!is_preparing && unsynced.is_empty()) {
            return;
        }
        let Some(at) = self.live_host(ctx.config, index) else {
            let event = Event::GroupRebalance { group: index, turn };
            return ctx
                .queue
                .push(ctx.now + UNCOORDINATED, Rank::CONTROLLER, event);
        };
        if !is_preparing {
            for member in unsynced {
                let identity = self.groups[index.index()].identity(index, member);
                self.remove_member(ctx, at, identity, MemberLoss::RebalanceTimeout);
            }
            return;
        }
        let initial = self.initial_rebalance_delay(at);
        let group = &mut self.groups[index.index()];
        if let FirstJoin::Waiting {
            left,
            new_member_added,
        } = group.first_join
        {
            let delay = initial.min(left);
            if new_member_added == NewMemberAdded::Yes && delay > SimSpan::ZERO {
                let left = SimSpan::from_nanos(left.as_nanos() - delay.as_nanos());
                let new_member_added = NewMemberAdded::No;
                group.first_join = FirstJoin::Waiting {
                    left,
                    new_member_added,
                };
                let event = Event::GroupRebalance { group: index, turn };
                ctx.queue.push(ctx.now + delay, Rank::broker(at), event);
                return;
            }
            group.first_join = FirstJoin::No;
        }
        self.log_late(ctx, index);
        let group = &mut self.groups[index.index()];
        let mut late = Vec::new();
        group.members.retain(|member| {
            let stays = member.joining.is_some() || member.join.instance.is_some();
            if !stays {
                late.push(member.consumer);
            }
            stays
        });
        for consumer in late {
            let why = MemberLoss::RebalanceTimeout;
            let fact = Fact::MemberLeft { consumer, why };
            ctx.fact(Rank::broker(at), fact);
        }
        if self.wait_for_static_members(ctx, at, index) {
            return;
        }
        self.complete_join(ctx, index);
    }

    /// Starts a new generation with the members that have joined.
    fn complete_join(&mut self, ctx: &mut Context<'_>, index: GroupIndex) {
        self.log_generation(ctx, index);
        let group = &mut self.groups[index.index()];
        group.generation += 1;
        group.first_join = FirstJoin::No;
        if group.members.is_empty() {
            group.state = GroupState::Empty;
            group.leader = None;
            group.assignor = None;
            let rank = group.host.map_or(Rank::CONTROLLER, Rank::broker);
            ctx.fact(rank, Fact::GroupEmpty { group: index });
            return;
        }
        group.assignor = Some(group.choose_assignor());
        let present = group.members.iter().filter(|it| it.joining.is_some());
        let mut present = present.map(|member| member.id);
        let leader = present.clone().find(|&id| group.leader == Some(id));
        group.leader = leader.or_else(|| present.next());
        group.state = GroupState::CompletingRebalance;
        let deadline = ctx.now + group.rebalance_timeout();
        let turn = group.turn;
        let event = Event::GroupRebalance { group: index, turn };
        let rank = group.host.map_or(Rank::CONTROLLER, Rank::broker);
        ctx.queue.push(deadline, rank, event);
        let mut joined = Vec::new();
        for member in &mut group.members {
            member.last_seen = ctx.now;
            member.sync_deadline = Some(deadline);
            if let Some(id) = member.joining.take() {
                joined.push((id, member.id));
            }
        }
        for (id, member) in joined {
            let generation = self.groups[index.index()].generation_for(member);
            self.respond_to_join(ctx, id, generation);
        }
    }

    pub(super) fn respond_to_join(&mut self, ctx: &mut Context<'_>, id: CallId, joined: Joined) {
        let bytes = GROUP_RESPONSE_BYTES + MEMBER_BYTES * joined.members.len() as u32;
        self.respond_to_consumer(ctx, id, ConsumerResponse::Joined(Box::new(joined)), bytes);
    }

    /// `SyncGroup`.
    fn on_sync(
        &mut self,
        ctx: &mut Context<'_>,
        id: CallId,
        identity: Identity,
        assignments: Vec<(MemberId, Vec<PartitionIndex>)>,
    ) {
        if let Some(error) = self.groups[identity.group.index()].validate(identity) {
            return self.refuse(ctx, id, error);
        }
        let group = &mut self.groups[identity.group.index()];
        let state = group.state;
        let is_leader = group.leader == Some(identity.member);
        let Some(member) = group.member_mut(identity.member) else {
            return;
        };
        member.last_seen = ctx.now;
        member.sync_deadline = None;
        match state {
            GroupState::Empty | GroupState::PreparingRebalance => {
                self.refuse(ctx, id, ErrorCode::RebalanceInProgress);
            }
            GroupState::Stable => {
                let assignment = member.assignment.clone();
                self.respond_to_sync(ctx, id, assignment);
            }
            GroupState::CompletingRebalance => {
                member.syncing = Some(id);
                if is_leader {
                    self.spread(ctx, identity.group, assignments);
                }
            }
        }
    }

    /// Stores the leader's assignment, and responds to the waiting `SyncGroup` requests.
    fn spread(
        &mut self,
        ctx: &mut Context<'_>,
        index: GroupIndex,
        assignments: Vec<(MemberId, Vec<PartitionIndex>)>,
    ) {
        let group = &mut self.groups[index.index()];
        for member in &mut group.members {
            member.assignment.clear();
        }
        for (id, partitions) in assignments {
            if let Some(member) = group.member_mut(id) {
                member.assignment = partitions;
            }
        }
        group.state = GroupState::Stable;
        let fact = Fact::GroupStable {
            group: index,
            generation: group.generation,
            members: group.members.len() as u32,
            idle: group.idle(),
            assignor: group.assignor.unwrap_or_else(|| group.choose_assignor()),
        };
        let rank = group.host.map_or(Rank::CONTROLLER, Rank::broker);
        ctx.fact(rank, fact);
        let mut waiting = Vec::new();
        for member in &mut group.members {
            if let Some(id) = member.syncing.take() {
                waiting.push((id, member.assignment.clone()));
            }
        }
        for (id, assignment) in waiting {
            self.respond_to_sync(ctx, id, assignment);
        }
    }

    fn respond_to_sync(
        &mut self,
        ctx: &mut Context<'_>,
        id: CallId,
        assignment: Vec<PartitionIndex>,
    ) {
        let bytes = GROUP_RESPONSE_BYTES + PARTITION_BYTES * assignment.len() as u32;
        self.respond_to_consumer(ctx, id, ConsumerResponse::Assigned(assignment), bytes);
    }

    /// `Heartbeat`.
    fn on_member_heartbeat(&mut self, ctx: &mut Context<'_>, id: CallId, identity: Identity) {
        if let Some(error) = self.groups[identity.group.index()].validate(identity) {
            return self.refuse(ctx, id, error);
        }
        let group = &mut self.groups[identity.group.index()];
        if let Some(member) = group.member_mut(identity.member) {
            member.last_seen = ctx.now;
        }
        if group.state == GroupState::PreparingRebalance {
            return self.refuse(ctx, id, ErrorCode::RebalanceInProgress);
        }
        self.respond_to_consumer(ctx, id, ConsumerResponse::Nothing, GROUP_RESPONSE_BYTES);
    }

    /// Handles a session timer: removes the member if its session has expired, or else reschedules.
    pub(crate) fn on_group_session(
        &mut self,
        ctx: &mut Context<'_>,
        index: GroupIndex,
        id: MemberId,
    ) {
        let host = self.live_host(ctx.config, index);
        let group = &self.groups[index.index()];
        let Some(member) = group.member(id) else {
            return self.drop_pending(ctx, index, id);
        };
        let event = Event::GroupSession {
            group: index,
            member: id,
        };
        let Some(at) = host else {
            return ctx
                .queue
                .push(ctx.now + UNCOORDINATED, Rank::CONTROLLER, event);
        };
        let is_waiting = member.joining.is_some() || member.syncing.is_some();
        let session = member.join.session;
        let expires = member.last_seen + session;
        if is_waiting || expires > ctx.now {
            let next = if is_waiting {
                ctx.now + session
            } else {
                expires
            };
            return ctx.queue.push(next, Rank::broker(at), event);
        }
        let identity = group.identity(index, id);
        self.remove_member(ctx, at, identity, MemberLoss::SessionTimeout);
    }

    /// A group's coordinator, if it is serving and has loaded the group.
    fn live_host(&self, config: &Config, index: GroupIndex) -> Option<BrokerIndex> {
        let host = self.coordinator_of(config, index)?;
        let is_loaded = self.groups[index.index()].host == Some(host);
        (is_loaded && self.brokers[host.index()].is_serving()).then_some(host)
    }

    fn remove_member(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        identity: Identity,
        why: MemberLoss,
    ) {
        let index = identity.group;
        let group = &mut self.groups[index.index()];
        let Some(member_index) = group.members.iter().position(|m| m.id == identity.member) else {
            return;
        };
        let member = group.members.remove(member_index);
        for id in member.joining.into_iter().chain(member.syncing) {
            self.drop_call(ctx, id, ErrorCode::UnknownMemberId);
        }
        let consumer = member.consumer;
        self.log_reason(ctx, index, (consumer, member.id), Reason::Left(why));
        ctx.fact(Rank::broker(at), Fact::MemberLeft { consumer, why });
        if self.groups[index.index()].members.is_empty() {
            self.groups[index.index()].turn += 1;
            return self.complete_join(ctx, index);
        }
        self.prepare_rebalance(ctx, at, index);
    }

    /// Drops the `JoinGroup` and `SyncGroup` requests that wait at a dead broker.
    pub(crate) fn drop_group_calls(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        for group in &mut self.groups {
            let is_here = |id: &mut _| ctx.calls.get(*id).is_none_or(|it| it.wire.broker() == at);
            for id in group.abandoned.extract_if(.., is_here).collect::<Vec<_>>() {
                ctx.calls.take(id);
            }
            for member in &mut group.members {
                for slot in [&mut member.joining, &mut member.syncing] {
                    let is_here = slot
                        .and_then(|id| ctx.calls.get(id))
                        .is_some_and(|call| call.wire.broker() == at);
                    if is_here && let Some(id) = slot.take() {
                        ctx.calls.take(id);
                    }
                }
            }
        }
    }
}
