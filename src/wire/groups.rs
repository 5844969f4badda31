//! Handles the classic consumer group protocol for real clients: `JoinGroup`, `SyncGroup`,
//! `Heartbeat` and `LeaveGroup`.
//!
//! Subscriptions and assignments pass through unchanged. Those of consumers are also decoded, for
//! the dashboard.

use std::ops::RangeInclusive;
use std::sync::Arc;

use bytes::{Buf, Bytes};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::join_group_response::JoinGroupResponseMember;
use kafka_protocol::messages::leave_group_response::MemberResponse;
use kafka_protocol::messages::{
    ConsumerProtocolAssignment, ConsumerProtocolSubscription, HeartbeatRequest, HeartbeatResponse,
    JoinGroupRequest, JoinGroupResponse, LeaveGroupRequest, LeaveGroupResponse, SyncGroupRequest,
    SyncGroupResponse,
};
use kafka_protocol::protocol::{Decodable, StrBytes};

use super::context::{Code, Context, Plan, code, text, unsigned};
use super::decode::{Lengths, decode};
use crate::kafka::error::ErrorCode;
use crate::kafka::settings::Assignor;
use crate::sim::external::{
    ConsumerRequest, ConsumerResponse, Details, Exchange, ExternalRequest, Identity, Join, Leaving,
    MemberId, Protocols, Request,
};
use crate::sim::ids::{GroupIndex, PartitionIndex};
use crate::sim::time::SimSpan;

/// The defaults of `group.min.session.timeout.ms` and `group.max.session.timeout.ms`.
const SESSION_TIMEOUTS_MS: RangeInclusive<i32> = 6_000..=1_800_000;
const MEMBER_PREFIX: &str = "member-";
/// The first version of `JoinGroup` in which a new member joins twice (KIP-394).
const REQUIRES_MEMBER_ID: i16 = 4;
/// The first version that can tell a returning static leader not to assign (KIP-814).
const SKIPS_ASSIGNMENT: i16 = 9;

pub(super) fn member_name(member: MemberId) -> StrBytes {
    format!("{MEMBER_PREFIX}{member}").into()
}

/// Parses a member id. One that kdrill did not assign matches no member.
fn member_id(name: &str) -> MemberId {
    let number = name
        .strip_prefix(MEMBER_PREFIX)
        .and_then(|it| it.parse().ok());
    number.unwrap_or(if name.is_empty() { 0 } else { MemberId::MAX })
}

pub(super) fn identity(group: GroupIndex, member: &str, generation: i32) -> Identity {
    if member.is_empty() && generation < 0 {
        return Identity::standalone(group);
    }
    Identity {
        group,
        member: member_id(member),
        generation,
    }
}

/// The coordinator's response, unless it is an error.
pub(super) fn exchange(done: Result<Request, Code>) -> Result<Box<Exchange>, Code> {
    let exchange = done?.external.ok_or(ErrorCode::UnknownServerError)?;
    match exchange.response {
        ConsumerResponse::Error(error) => Err(error.into()),
        _ => Ok(exchange),
    }
}

/// The fields that all versions of a consumer's subscription or assignment begin with.
fn consumer_protocol<T: Decodable + Default>(mut bytes: Bytes) -> T {
    let version = bytes.try_get_i16().ok();
    version
        .and_then(|_| decode(&mut bytes, 0, Lengths::Int32))
        .unwrap_or_default()
}

fn assignor(protocol: &str) -> Option<Assignor> {
    match protocol {
        "range" => Some(Assignor::Range),
        "roundrobin" | "RoundRobinAssigner" => Some(Assignor::RoundRobin),
        "sticky" => Some(Assignor::Sticky),
        "cooperative-sticky" => Some(Assignor::CooperativeSticky),
        _ => None,
    }
}

fn join_of(context: &mut Context<'_>, request: &JoinGroupRequest) -> Result<Join, Code> {
    let group = context.group(&request.group_id)?;
    let first = request.protocols.first().map(|it| it.metadata.clone());
    let subscription: ConsumerProtocolSubscription = consumer_protocol(first.unwrap_or_default());
    let millis = |it| SimSpan::from_millis(unsigned(it).into());
    let offers = request.protocols.iter();
    let protocols = Protocols {
        kind: request.protocol_type.as_str().into(),
        offers: offers
            .clone()
            .map(|it| (it.name.as_str().into(), (*it.metadata).into()))
            .collect(),
    };
    let join = Join {
        group,
        member: member_id(&request.member_id),
        instance: request.group_instance_id.as_deref().map(Arc::from),
        topics: subscription
            .topics
            .iter()
            .filter_map(|it| context.topic(it))
            .collect(),
        assignors: offers.filter_map(|it| assignor(&it.name)).collect(),
        owned: Vec::new(),
        session: millis(request.session_timeout_ms),
        rebalance: match context.version {
            0 => millis(request.session_timeout_ms),
            // A rebalance that waits for absent static members repeats, so it has to take time.
            _ => millis(request.rebalance_timeout_ms.max(1)),
        },
        protocols: Some(Arc::new(protocols)),
    };
    let simulation = context.simulation();
    if !SESSION_TIMEOUTS_MS.contains(&request.session_timeout_ms) {
        Err(ResponseError::InvalidSessionTimeout.into())
    } else if !simulation.can_join(&join) {
        Err(ResponseError::InconsistentGroupProtocol.into())
    } else if join.member == 0 && simulation.is_full(group) {
        Err(ResponseError::GroupMaxSizeReached.into())
    } else {
        Ok(join)
    }
}

pub(super) fn join(
    context: &mut Context<'_>,
    request: JoinGroupRequest,
) -> Plan<JoinGroupResponse> {
    let details = Details::Join {
        needs_member_id: context.version >= REQUIRES_MEMBER_ID,
        client_id: context.client_id.as_str().into(),
    };
    let join = join_of(context, &request).map(|it| ConsumerRequest::Join(Box::new(it)));
    let ask = join.map(|it| ExternalRequest::Consumer(it, details));
    Plan::unless_refused(ask, move |context, done| {
        let response = JoinGroupResponse::default().with_member_id(request.member_id);
        let (joined, generation) = match exchange(done).map(|it| (it.response, it.generation)) {
            Ok((ConsumerResponse::Joined(joined), Some(generation))) => (joined, generation),
            Ok((ConsumerResponse::MemberIdRequired(member), _)) => {
                let response = response.with_member_id(member_name(member));
                return response.with_error_code(ResponseError::MemberIdRequired.code());
            }
            Ok(_) => {
                return response.with_error_code(ResponseError::InconsistentGroupProtocol.code());
            }
            Err(error) => return response.with_error_code(error.0),
        };
        let members = generation.members.iter().map(|(id, instance, metadata)| {
            JoinGroupResponseMember::default()
                .with_member_id(member_name(*id))
                .with_group_instance_id(instance.as_deref().map(text))
                .with_metadata(Bytes::copy_from_slice(metadata))
        });
        let response = response
            .with_generation_id(joined.generation)
            .with_protocol_type(Some(request.protocol_type))
            .with_protocol_name(Some(text(&generation.protocol)))
            .with_member_id(member_name(joined.member));
        match generation.replaced_leader {
            // Naming the old member id as leader keeps the client from assigning.
            Some(old) if context.version < SKIPS_ASSIGNMENT => {
                response.with_leader(member_name(old))
            }
            replaced => response
                .with_leader(member_name(generation.leader))
                .with_skip_assignment(replaced.is_some())
                .with_members(members.collect()),
        }
    })
}

fn assigned_partitions(context: &mut Context<'_>, assignment: Bytes) -> Vec<PartitionIndex> {
    let assignment: ConsumerProtocolAssignment = consumer_protocol(assignment);
    let topics = assignment.assigned_partitions.iter();
    let all = topics.flat_map(|topic| topic.partitions.iter().map(|it| (&topic.topic, *it)));
    all.filter_map(|(topic, number)| context.partition(topic, number).ok())
        .collect()
}

pub(super) fn sync(
    context: &mut Context<'_>,
    request: SyncGroupRequest,
) -> Plan<SyncGroupResponse> {
    let mut typed = Vec::new();
    let mut opaque = Vec::new();
    for it in request.assignments {
        opaque.push((member_id(&it.member_id), (*it.assignment).into()));
        typed.push((
            member_id(&it.member_id),
            assigned_partitions(context, it.assignment),
        ));
    }
    let ask = context.group(&request.group_id).and_then(|group| {
        let member = identity(group, &request.member_id, request.generation_id);
        let protocol = [&request.protocol_type, &request.protocol_name].map(Option::as_deref);
        if context.simulation().contradicts_group(member, protocol) {
            return Err(ResponseError::InconsistentGroupProtocol.into());
        }
        let sync = ConsumerRequest::Sync(member, typed);
        Ok(ExternalRequest::Consumer(sync, Details::Sync(opaque)))
    });
    Plan::unless_refused(ask, move |_, done| {
        let assignment = exchange(done).map(|it| Bytes::copy_from_slice(&it.assignment));
        SyncGroupResponse::default()
            .with_error_code(code(&assignment))
            .with_protocol_type(request.protocol_type)
            .with_protocol_name(request.protocol_name)
            .with_assignment(assignment.unwrap_or_default())
    })
}

pub(super) fn heartbeat(
    context: &mut Context<'_>,
    request: HeartbeatRequest,
) -> Plan<HeartbeatResponse> {
    let ask = context.group(&request.group_id).map(|group| {
        let member = identity(group, &request.member_id, request.generation_id);
        ExternalRequest::Consumer(ConsumerRequest::Heartbeat(member), Details::None)
    });
    Plan::unless_refused(ask, |_, done| {
        HeartbeatResponse::default().with_error_code(code(&exchange(done)))
    })
}

/// Removes the first member listed. Only admin tools list several, and the others are refused.
pub(super) fn leave(
    context: &mut Context<'_>,
    request: LeaveGroupRequest,
) -> Plan<LeaveGroupResponse> {
    let first = request.members.first();
    let name = first.map_or(&request.member_id, |it| &it.member_id);
    let ask = context.group(&request.group_id).map(|group| {
        let mut member = identity(group, name, 0);
        let instance = first.and_then(|it| it.group_instance_id.as_deref());
        let known = instance.and_then(|it| context.simulation().static_member(group, it));
        member.member = known.filter(|_| name.is_empty()).unwrap_or(member.member);
        ExternalRequest::Consumer(
            ConsumerRequest::Leave(member, Leaving::Closed),
            Details::None,
        )
    });
    Plan::unless_refused(ask, move |_, done| {
        // A version that lists members has their errors in that list.
        let error = code(&exchange(done));
        let is_own = !request.members.is_empty()
            && [ErrorCode::UnknownMemberId, ErrorCode::FencedInstanceId]
                .map(|it| it as i16)
                .contains(&error);
        let (own, shared) = if is_own { (error, 0) } else { (0, error) };
        let members = request.members.into_iter().enumerate().map(|(index, it)| {
            MemberResponse::default()
                .with_member_id(it.member_id)
                .with_group_instance_id(it.group_instance_id)
                .with_error_code(if index == 0 {
                    own
                } else {
                    ResponseError::InvalidRequest.code()
                })
        });
        let response = LeaveGroupResponse::default().with_members(members.collect());
        response.with_error_code(shared)
    })
}
