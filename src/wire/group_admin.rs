//! Handles the `ListGroups`, `DescribeGroups`, `DeleteGroups` and `OffsetDelete` requests of real
//! clients, with the checks and commands of the prompt's `kafka-consumer-groups.sh`.

use bytes::{BufMut, Bytes, BytesMut};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::consumer_protocol_assignment::TopicPartition;
use kafka_protocol::messages::delete_groups_response::DeletableGroupResult;
use kafka_protocol::messages::describe_groups_response::{DescribedGroup, DescribedGroupMember};
use kafka_protocol::messages::list_groups_response::ListedGroup;
use kafka_protocol::messages::offset_delete_response::{
    OffsetDeleteResponsePartition, OffsetDeleteResponseTopic,
};
use kafka_protocol::messages::{
    ConsumerProtocolAssignment, ConsumerProtocolSubscription, DeleteGroupsRequest,
    DeleteGroupsResponse, DescribeGroupsRequest, DescribeGroupsResponse, GroupId,
    ListGroupsRequest, ListGroupsResponse, OffsetDeleteRequest, OffsetDeleteResponse,
};
use kafka_protocol::protocol::{Encodable, StrBytes};

use super::acls::authorized_operations;
use super::context::{Code, Context, Plan, code, text};
use super::groups::member_name;
use crate::compact::Sort;
use crate::kafka::acl::ResourceType;
use crate::kafka::error::ErrorCode;
use crate::sim::command::{Command, GroupScope};
use crate::sim::external::{CONSUMER_PROTOCOL, MemberDescription};
use crate::sim::ids::{GroupIndex, PartitionIndex};
use crate::sim::view::GroupState;

/// The type of every group.
const CLASSIC: &str = "classic";
/// The first version of `DescribeGroups` in which an unknown group is an error (KIP-1043).
const REPORTS_UNKNOWN: i16 = 6;

pub(super) fn list(_: &mut Context<'_>, request: ListGroupsRequest) -> Plan<ListGroupsResponse> {
    Plan::read(move |context| {
        let simulation = context.simulation();
        let passes = |filter: &[StrBytes], value: &str| {
            let is_equal = |wanted: &StrBytes| wanted.trim().eq_ignore_ascii_case(value);
            filter.is_empty() || filter.iter().any(is_equal)
        };
        let groups = (0..).map(GroupIndex).zip(&simulation.config().groups);
        let listed = groups.filter_map(|(index, config)| {
            let is_here = simulation.group_coordinator(index) == Some(context.broker);
            let group = is_here.then(|| simulation.describe_group(index))??;
            let is_wanted = passes(&request.states_filter, group.state.name())
                && passes(&request.types_filter, CLASSIC);
            is_wanted.then(|| {
                ListedGroup::default()
                    .with_group_id(GroupId(text(&config.name)))
                    .with_protocol_type(text(&group.protocol_type))
                    .with_group_state(text(group.state.name()))
                    .with_group_type(text(CLASSIC))
            })
        });
        ListGroupsResponse::default().with_groups(listed.collect())
    })
}

/// An existing group that this broker coordinates.
fn coordinated(context: &mut Context<'_>, name: &str) -> Result<GroupIndex, Code> {
    let group = context
        .group(name)
        .map_err(|_| ResponseError::GroupIdNotFound)?;
    let simulation = context.simulation();
    if simulation.group_coordinator(group) != Some(context.broker) {
        Err(ErrorCode::NotCoordinator.into())
    } else if simulation.is_group_known(group) {
        Ok(group)
    } else {
        Err(ResponseError::GroupIdNotFound.into())
    }
}

/// A subscription or assignment in version 0 of the consumer protocol.
fn consumer_protocol(message: &impl Encodable) -> Bytes {
    let mut bytes = BytesMut::new();
    bytes.put_i16(0);
    let encoded = message.encode(&mut bytes, 0);
    encoded.map(|()| bytes.freeze()).unwrap_or_default()
}

/// A member's subscription and assignment. Those of a simulated member are encoded here.
fn protocol_bytes(context: &Context<'_>, member: &MemberDescription) -> (Bytes, Bytes) {
    if let Some((metadata, assignment)) = &member.opaque {
        return (metadata.to_vec().into(), assignment.to_vec().into());
    }
    let topics = member.topics.iter().map(|it| context.topic_name(*it).0);
    let subscription = ConsumerProtocolSubscription::default().with_topics(topics.collect());
    let mut assigned: Vec<_> = member.assignment.iter().map(|it| it.name()).collect();
    assigned.stable_sort();
    let by_topic = assigned.chunk_by(|a, b| a.topic == b.topic).map(|own| {
        TopicPartition::default()
            .with_topic(context.topic_name(own[0].topic))
            .with_partitions(own.iter().map(|it| it.number as i32).collect())
    });
    let assignment =
        ConsumerProtocolAssignment::default().with_assigned_partitions(by_topic.collect());
    (
        consumer_protocol(&subscription),
        consumer_protocol(&assignment),
    )
}

fn described(context: &mut Context<'_>, name: &str) -> Result<DescribedGroup, Code> {
    let index = coordinated(context, name)?;
    let simulation = context.simulation();
    let group = simulation
        .describe_group(index)
        .ok_or(ResponseError::GroupIdNotFound)?;
    let members = group.members.iter().map(|member| {
        let bytes = group
            .protocol
            .as_ref()
            .map(|_| protocol_bytes(context, member));
        let (metadata, assignment) = bytes.unwrap_or_default();
        DescribedGroupMember::default()
            .with_member_id(member_name(member.id))
            .with_group_instance_id(member.instance.as_deref().map(text))
            .with_client_id(text(simulation.consumer_client_id(member.consumer)))
            .with_client_host(format!("/{}", &*context.address(context.broker).0).into())
            .with_member_metadata(metadata)
            .with_member_assignment(assignment)
    });
    Ok(DescribedGroup::default()
        .with_group_state(text(group.state.name()))
        .with_protocol_type(text(&group.protocol_type))
        .with_protocol_data(text(group.protocol.as_deref().unwrap_or_default()))
        .with_members(members.collect()))
}

pub(super) fn describe(
    _: &mut Context<'_>,
    request: DescribeGroupsRequest,
) -> Plan<DescribeGroupsResponse> {
    Plan::read(move |context| {
        let groups = request.groups.into_iter().map(|name| {
            let dead = || DescribedGroup::default().with_group_state(text("Dead"));
            let mut group = match described(context, &name) {
                Ok(group) => group,
                Err(error) if error != ResponseError::GroupIdNotFound.into() => {
                    DescribedGroup::default().with_error_code(error.0)
                }
                Err(_) if context.version < REPORTS_UNKNOWN => dead(),
                Err(error) => dead()
                    .with_error_code(error.0)
                    .with_error_message(Some(format!("Group {} not found.", &**name).into())),
            };
            if request.include_authorized_operations && group.error_code == 0 {
                let resource = (ResourceType::Group, name.as_str());
                group.authorized_operations = authorized_operations(context, resource);
            }
            group.with_group_id(name)
        });
        DescribeGroupsResponse::default().with_groups(groups.collect())
    })
}

fn delete_group(context: &mut Context<'_>, name: &str) -> Result<(), Code> {
    let group = coordinated(context, name)?;
    let checked = context.simulation().check_delete_group(group);
    checked.map_err(|_| ResponseError::NonEmptyGroup)?;
    context.session.apply_live(Command::DeleteGroup(group));
    Ok(())
}

pub(super) fn delete(
    _: &mut Context<'_>,
    request: DeleteGroupsRequest,
) -> Plan<DeleteGroupsResponse> {
    Plan::read(move |context| {
        let results = request.groups_names.into_iter().map(|name| {
            DeletableGroupResult::default()
                .with_error_code(code(&delete_group(context, &name)))
                .with_group_id(name)
        });
        DeleteGroupsResponse::default().with_results(results.collect())
    })
}

/// A group whose offsets may be deleted. Only a consumer's subscription can be read.
fn with_deletable_offsets(context: &mut Context<'_>, name: &str) -> Result<GroupIndex, Code> {
    context.group(name)?;
    let index = coordinated(context, name)?;
    let group = context.simulation().describe_group(index);
    if group
        .is_some_and(|it| it.state != GroupState::Empty && &*it.protocol_type != CONSUMER_PROTOCOL)
    {
        return Err(ResponseError::NonEmptyGroup.into());
    }
    Ok(index)
}

fn unsubscribed(
    context: &mut Context<'_>,
    group: GroupIndex,
    (topic, number): (&str, i32),
) -> Result<PartitionIndex, Code> {
    let partition = context.partition(topic, number)?;
    let checked = context
        .simulation()
        .check_delete_offsets(group, partition.name().topic);
    checked.map_err(|_| ResponseError::GroupSubscribedToTopic)?;
    Ok(partition)
}

pub(super) fn delete_offsets(
    _: &mut Context<'_>,
    request: OffsetDeleteRequest,
) -> Plan<OffsetDeleteResponse> {
    Plan::read(move |context| {
        let group = match with_deletable_offsets(context, &request.group_id) {
            Ok(group) => group,
            Err(error) => return OffsetDeleteResponse::default().with_error_code(error.0),
        };
        let mut deleted = Vec::new();
        let topics = request.topics.into_iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|wanted| {
                let partition = unsubscribed(context, group, (&topic.name, wanted.partition_index));
                deleted.extend(partition.map(PartitionIndex::name));
                OffsetDeleteResponsePartition::default()
                    .with_partition_index(wanted.partition_index)
                    .with_error_code(code(&partition))
            });
            OffsetDeleteResponseTopic::default()
                .with_partitions(partitions.collect())
                .with_name(topic.name)
        });
        let response = OffsetDeleteResponse::default().with_topics(topics.collect());
        if !deleted.is_empty() {
            let scope = GroupScope::Partitions(deleted);
            context
                .session
                .apply_live(Command::DeleteOffsets { group, scope });
        }
        response
    })
}
