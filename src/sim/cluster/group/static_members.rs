//! Static membership (KIP-345) at the group coordinator: a member with a `group.instance.id` keeps
//! its assignment across restarts.
//!
//! Source: `GroupMetadataManager.classicGroupJoinNewStaticMember`,
//! `updateStaticMemberThenRebalanceOrCompleteJoin` and `ClassicGroup.replaceStaticMember`.

use std::sync::Arc;

use crate::kafka::error::ErrorCode;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::group::{Group, Member};
use crate::sim::fact::Fact;
use crate::sim::fact::log_event::{GroupEvent, Reason};
use crate::sim::ids::{BrokerIndex, GroupIndex};
use crate::sim::protocol::consumer::{CallId, Join, MemberId};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::view::GroupState;

impl Group {
    fn index_of_instance(&self, instance: &Arc<str>) -> Option<usize> {
        let holds = |member: &Member| member.join.instance.as_ref() == Some(instance);
        self.members.iter().position(holds)
    }

    /// The error for a member id that is not in the group.
    pub(super) fn absence_error(&self, member: MemberId) -> ErrorCode {
        let instance = self.instances.get(&member);
        match instance.and_then(|instance| self.index_of_instance(instance)) {
            Some(_) => ErrorCode::FencedInstanceId,
            None => ErrorCode::UnknownMemberId,
        }
    }
}

impl Cluster {
    /// `JoinGroup` with an instance id and no member id. It needs no `MEMBER_ID_REQUIRED` round.
    pub(super) fn on_static_join(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        (id, mut join): (CallId, Join),
        instance: Arc<str>,
    ) {
        let group = &mut self.groups[join.group.index()];
        group.last_member += 1;
        join.member = group.last_member;
        let member_index = group.index_of_instance(&instance);
        group.instances.insert(join.member, instance);
        match member_index {
            Some(member_index) => self.replace_member(ctx, at, (id, join), member_index),
            None => self.add_member(ctx, at, (id, join)),
        }
    }

    /// Restarts an expired rebalance timeout if no member has rejoined to lead, and returns whether
    /// it did. Otherwise absent static members get partitions, and one more timeout to claim them.
    pub(super) fn wait_for_static_members(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        index: GroupIndex,
    ) -> bool {
        let group = &self.groups[index.index()];
        let deadline = ctx.now + group.rebalance_timeout();
        if !group.members.is_empty() && group.members.iter().all(|it| it.joining.is_none()) {
            let turn = group.turn;
            let event = Event::GroupRebalance { group: index, turn };
            ctx.queue.push(deadline, Rank::broker(at), event);
            return true;
        }
        false
    }

    /// Gives a member's place and assignment to a new member id, which fences the old one.
    fn replace_member(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        (id, join): (CallId, Join),
        member_index: usize,
    ) {
        let Some(consumer) = ctx.calls.get(id).map(|call| call.wire.consumer) else {
            return;
        };
        let index = join.group;
        let member = join.member;
        let event = Event::GroupSession {
            group: index,
            member,
        };
        ctx.queue
            .push(ctx.now + join.session, Rank::broker(at), event);
        let group = &mut self.groups[index.index()];
        let new = Member {
            id: member,
            consumer,
            join,
            last_seen: ctx.now,
            joining: None,
            syncing: None,
            sync_deadline: None,
            assignment: group.members[member_index].assignment.clone(),
        };
        let protocol = group.choose_protocol();
        let old = std::mem::replace(&mut group.members[member_index], new);
        if let Some(assignment) = group.opaque_assignments.remove(&old.id) {
            group.opaque_assignments.insert(member, assignment);
        }
        if group.leader == Some(old.id) {
            group.leader = Some(member);
        }
        let is_same =
            group.assignor == Some(group.choose_assignor()) && protocol == group.choose_protocol();
        if group.state == GroupState::Stable && is_same {
            let mut joined = group.generation_for(member);
            // From 3.2 a returning leader gets the subscriptions, so that it notices new
            // partitions (KIP-814). A stable group ignores its assignment.
            let version = ctx.config.consumers[consumer.index()].settings.version;
            if group.leader == Some(member) && version.at_least(3, 2) {
                joined.members = group.member_infos();
            }
            let fact = Fact::StaticMemberRejoined(consumer);
            ctx.fact(Rank::broker(at), fact);
            self.log_group(ctx, index, GroupEvent::StaticRejoin);
            self.respond_to_join(ctx, id, joined);
        } else {
            group.members[member_index].joining = Some(id);
            self.log_reason(ctx, index, (consumer, member), Reason::Updated);
            self.prepare_rebalance(ctx, at, index);
        }
        for waiting in old.joining.into_iter().chain(old.syncing) {
            self.refuse(ctx, waiting, ErrorCode::FencedInstanceId);
        }
    }
}
