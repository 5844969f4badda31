//! The group coordinator's support for real (external) clients as members, whose protocol metadata
//! and assignments are opaque bytes.

use std::sync::Arc;

use super::{Group, Member};
use crate::kafka::error::ErrorCode;
use crate::sim::cluster::Cluster;
use crate::sim::config::Config;
use crate::sim::ids::{BrokerIndex, ConsumerIndex, GroupIndex};
use crate::sim::protocol::consumer::{
    CallId, ConsumerRequest, ConsumerResponse, Identity, Join, MemberId,
};
use crate::sim::protocol::external::{
    CONSUMER_PROTOCOL, Details, Exchange, Generation, GroupDescription, MemberDescription,
    Protocols,
};
use crate::sim::runtime::context::Context;
use crate::sim::time::SimTime;
use crate::sim::view::GroupState;

impl Group {
    fn protocols(&self) -> impl Iterator<Item = &Protocols> + Clone {
        let members = self.members.iter();
        members.filter_map(|it| it.join.protocols.as_deref())
    }

    /// The protocol that all members support and most prefer.
    pub(super) fn choose_protocol(&self) -> Option<Arc<str>> {
        let is_shared = |name: &str| self.protocols().all(|it| it.metadata(name).is_some());
        let votes = self.protocols().filter_map(|member| {
            let mut names = member.offers.iter().map(|it| &it.0);
            names.find(|name| is_shared(name))
        });
        let count = |name: &&Arc<str>| votes.clone().filter(|vote| vote == name).count();
        votes.clone().max_by_key(count).cloned()
    }

    /// The previous id of a static leader that has rejoined without a rebalance.
    fn replaced_leader(&self, member: MemberId) -> Option<MemberId> {
        let is_back = self.state == GroupState::Stable && self.leader == Some(member);
        let instance = self.instances.get(&member).filter(|_| is_back)?;
        let mut earlier = self.instances.iter().rev().filter(|it| *it.0 < member);
        earlier.find(|it| it.1 == instance).map(|it| *it.0)
    }

    /// Like [`Group::validate`], but a consumer that assigns its own partitions may commit to an
    /// empty group.
    pub(super) fn validate_commit(&self, identity: Identity) -> Option<ErrorCode> {
        let is_standalone = identity == Identity::standalone(identity.group);
        self.validate(identity)
            .filter(|_| !(is_standalone && self.state == GroupState::Empty))
    }
}

impl Identity {
    /// The identity of a real consumer outside any group. No simulated one has this generation.
    pub(crate) const fn standalone(group: GroupIndex) -> Self {
        Self {
            group,
            member: 0,
            generation: i32::MIN,
        }
    }
}

/// Whether an `OffsetFetch` waits for open transactions, as Java's do from 2.5 (KIP-447).
pub(super) fn requires_stable_offsets(ctx: &Context<'_>, id: CallId) -> bool {
    ctx.calls.get(id).is_some_and(|call| match call.origin {
        Some(origin) => matches!(
            ctx.requests.get(origin).details(),
            Some(Details::OffsetFetch {
                requires_stable: true
            })
        ),
        None => ctx.config.consumers[call.wire.consumer.index()]
            .settings
            .version
            .at_least(2, 5),
    })
}

impl Cluster {
    /// Drops a call. A real client gets `error` instead, so that its connection is not blocked.
    pub(super) fn drop_call(&mut self, ctx: &mut Context<'_>, id: CallId, error: ErrorCode) {
        if ctx.calls.get(id).is_some_and(|it| it.origin.is_some()) {
            self.refuse(ctx, id, error);
        } else {
            ctx.calls.take(id);
        }
    }

    /// Applies the parts of a real member's request that simulated members do not send.
    pub(in crate::sim::cluster) fn prepare_group_request(
        &mut self,
        config: &Config,
        at: BrokerIndex,
        request: &mut ConsumerRequest,
        details: &Details,
    ) {
        let is_coordinator = |group| self.coordinator_of(config, group) == Some(at);
        match (request, details) {
            (
                ConsumerRequest::Join(join),
                Details::Join {
                    needs_member_id: false,
                    ..
                },
            ) if join.member == 0 && join.instance.is_none() && is_coordinator(join.group) => {
                let group = &mut self.groups[join.group.index()];
                group.last_member += 1;
                group.pending.push((group.last_member, SimTime::ZERO));
                join.member = group.last_member;
            }
            (ConsumerRequest::Sync(identity, _), Details::Sync(assignments))
                if is_coordinator(identity.group) =>
            {
                let group = &mut self.groups[identity.group.index()];
                if group.state == GroupState::CompletingRebalance
                    && group.leader == Some(identity.member)
                    && group.validate(*identity).is_none()
                {
                    group.opaque_assignments = assignments.iter().cloned().collect();
                }
            }
            _ => {}
        }
    }

    /// Adds the opaque parts to the response to a real member.
    pub(in crate::sim::cluster) fn complete_group_response(&self, exchange: &mut Exchange) {
        match (&exchange.call, &exchange.response) {
            (Some((_, ConsumerRequest::Join(join))), ConsumerResponse::Joined(joined)) => {
                let group = &self.groups[join.group.index()];
                exchange.generation = group.choose_protocol().map(|protocol| {
                    let members = group.members.iter().filter(|_| !joined.members.is_empty());
                    let members = members.filter_map(|it| {
                        let metadata = it.join.protocols.as_ref()?.metadata(&protocol)?;
                        Some((it.id, it.join.instance.clone(), Arc::clone(metadata)))
                    });
                    Generation {
                        members: members.collect(),
                        leader: group.leader.unwrap_or(0),
                        replaced_leader: group.replaced_leader(joined.member),
                        protocol,
                    }
                });
            }
            (Some((_, ConsumerRequest::Sync(identity, _))), ConsumerResponse::Assigned(_)) => {
                let assignments = &self.groups[identity.group.index()].opaque_assignments;
                let own = assignments.get(&identity.member);
                exchange.assignment = own.cloned().unwrap_or_default();
            }
            _ => {}
        }
    }

    /// Whether a real member shares a protocol with all the others.
    pub(crate) fn supports(&self, join: &Join) -> bool {
        let members = self.groups[join.group.index()].members.iter();
        let others = members.filter(|it| it.id != join.member);
        let others = others.filter_map(|it| it.join.protocols.as_deref());
        let own = join.protocols.as_ref().filter(|it| !it.kind.is_empty());
        own.is_some_and(|own| {
            own.offers.iter().any(|(name, _)| {
                let mut others = others.clone();
                others.all(|it| it.kind == own.kind && it.metadata(name).is_some())
            })
        })
    }

    /// Whether a `SyncGroup` names another protocol type or protocol than its generation's.
    pub(crate) fn contradicts(&self, member: Identity, [kind, name]: [Option<&str>; 2]) -> bool {
        let group = &self.groups[member.group.index()];
        let is_other_kind = |kind| group.protocols().any(|it| &*it.kind != kind);
        let is_other_name = |name| group.choose_protocol().is_some_and(|it| &*it != name);
        group.validate(member).is_none()
            && group.state != GroupState::PreparingRebalance
            && (kind.is_some_and(is_other_kind) || name.is_some_and(is_other_name))
    }

    /// The members of a group, each with its slot and instance id.
    pub(crate) fn member_slots(
        &self,
        group: GroupIndex,
    ) -> impl Iterator<Item = (u32, ConsumerIndex, Option<&str>)> + Clone {
        let members = self.groups[group.index()].members.iter();
        members.map(|it| (it.id, it.consumer, it.join.instance.as_deref()))
    }

    /// The error for transactional offsets of a real member that has lost its partitions.
    pub(in crate::sim::cluster) fn validate_member(&self, identity: Identity) -> Option<ErrorCode> {
        self.groups[identity.group.index()].validate(identity)
    }

    pub(crate) fn describe_group(&self, index: GroupIndex) -> GroupDescription {
        let group = &self.groups[index.index()];
        let simulated = || group.assignor.map(|it| it.name().into());
        let is_stable = group.state == GroupState::Stable;
        let protocol = group
            .choose_protocol()
            .or_else(simulated)
            .filter(|_| is_stable);
        let opaque = |member: &Member| {
            let metadata = member
                .join
                .protocols
                .as_ref()?
                .metadata(protocol.as_ref()?)?;
            let assignment = group.opaque_assignments.get(&member.id).cloned();
            Some((Arc::clone(metadata), assignment.unwrap_or_default()))
        };
        let members = group.members.iter().map(|member| MemberDescription {
            id: member.id,
            instance: member.join.instance.clone(),
            consumer: member.consumer,
            topics: member.join.topics.clone(),
            assignment: member.assignment.clone(),
            opaque: opaque(member),
        });
        let had_members = group.generation > 0 || !group.members.is_empty();
        let unset = if had_members { CONSUMER_PROTOCOL } else { "" };
        GroupDescription {
            state: group.state,
            protocol_type: group.protocol_type.clone().unwrap_or_else(|| unset.into()),
            members: members.collect(),
            protocol,
        }
    }

    pub(crate) fn add_group(&mut self) {
        self.groups.push(Group::new());
    }
}
