//! Handles the `OffsetCommit` and `OffsetFetch` requests of real consumers.

use std::collections::BTreeMap;

use kafka_protocol::ResponseError;
use kafka_protocol::messages::offset_commit_response::{
    OffsetCommitResponsePartition, OffsetCommitResponseTopic,
};
use kafka_protocol::messages::offset_fetch_request::{
    OffsetFetchRequestGroup, OffsetFetchRequestTopic, OffsetFetchRequestTopics,
};
use kafka_protocol::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartition, OffsetFetchResponsePartitions,
    OffsetFetchResponseTopic, OffsetFetchResponseTopics,
};
use kafka_protocol::messages::{
    OffsetCommitRequest, OffsetCommitResponse, OffsetFetchRequest, OffsetFetchResponse, TopicName,
};

use super::context::{Code, Context, Plan, code, text};
use super::groups::{exchange, identity};
use crate::sim::external::{Commit, ConsumerRequest, ConsumerResponse, Details, ExternalRequest};
use crate::sim::ids::{GroupIndex, PartitionIndex};

/// The first version of `OffsetFetch` with several groups.
const BATCHED_GROUPS: i16 = 8;

/// The default of `offset.metadata.max.bytes`.
const METADATA_BYTES_MAX: usize = 4096;

/// What the coordinator stores for a partition; `None` for a negative offset.
pub(super) fn commit_of(
    offset: i64,
    epoch: i32,
    metadata: Option<&str>,
) -> Result<Option<Commit>, Code> {
    let metadata = metadata.filter(|it| !it.is_empty());
    if metadata.is_some_and(|it| it.len() > METADATA_BYTES_MAX) {
        return Err(ResponseError::OffsetMetadataTooLarge.into());
    }
    Ok(u64::try_from(offset).ok().map(|offset| Commit {
        offset,
        epoch,
        metadata: metadata.map(Into::into),
    }))
}

pub(super) fn commit(
    context: &mut Context<'_>,
    request: OffsetCommitRequest,
) -> Plan<OffsetCommitResponse> {
    let mut offsets = Vec::new();
    let mut found = Vec::new();
    for topic in &request.topics {
        for partition in &topic.partitions {
            let index = context.partition(&topic.name, partition.partition_index);
            let commit = commit_of(
                partition.committed_offset,
                partition.committed_leader_epoch,
                partition.committed_metadata.as_deref(),
            );
            let entry = index.and_then(|index| Ok((index, commit?)));
            found.push(entry.as_ref().map(drop).map_err(|error| *error));
            offsets.extend(entry);
        }
    }
    let ask = context.group(&request.group_id).map(|group| {
        let member = identity(
            group,
            &request.member_id,
            request.generation_id_or_member_epoch,
        );
        ExternalRequest::Consumer(ConsumerRequest::Commit(member, offsets), Details::None)
    });
    Plan::unless_refused(ask, move |_, done| {
        let outcome = exchange(done).map(drop);
        let mut errors = found.into_iter().map(|it| code(&it.and(outcome)));
        let topics = request.topics.into_iter().map(|topic| {
            let partitions = topic.partitions.iter().zip(&mut errors).map(|(it, error)| {
                let result = OffsetCommitResponsePartition::default();
                result
                    .with_partition_index(it.partition_index)
                    .with_error_code(error)
            });
            let result = OffsetCommitResponseTopic::default();
            result
                .with_partitions(partitions.collect())
                .with_name(topic.name)
        });
        OffsetCommitResponse::default().with_topics(topics.collect())
    })
}

/// The requested partitions by topic and number; `None` for one that does not exist.
type Wanted = BTreeMap<TopicName, Vec<(i32, Option<PartitionIndex>)>>;

/// `topics` is `None` for all partitions with a committed offset.
fn wanted(
    context: &mut Context<'_>,
    topics: Option<&[OffsetFetchRequestTopics]>,
    group: Option<GroupIndex>,
) -> Wanted {
    let mut wanted = Wanted::new();
    for topic in topics.into_iter().flatten() {
        let found = |it: &i32| (*it, context.partition(&topic.name, *it).ok());
        let partitions = topic.partition_indexes.iter().map(found);
        wanted
            .entry(topic.name.clone())
            .or_default()
            .extend(partitions);
    }
    let all = group.filter(|_| topics.is_none());
    for index in all.map_or_else(Vec::new, |it| context.simulation().committed_partitions(it)) {
        let topic = wanted.entry(context.topic_name(index.name().topic));
        topic
            .or_default()
            .push((index.name().number as i32, Some(index)));
    }
    wanted
}

pub(super) fn fetch(
    context: &mut Context<'_>,
    request: OffsetFetchRequest,
) -> Plan<OffsetFetchResponse> {
    let requires_stable = request.require_stable;
    let response = OffsetFetchResponse::default();
    if context.version >= BATCHED_GROUPS {
        let groups = request.groups.into_iter();
        let plans = groups.map(|it| fetch_group(context, it, requires_stable));
        return Plan::all(plans).map(|_, all| response.with_groups(all));
    }

    let batched = |it: OffsetFetchRequestTopic| {
        let topic = OffsetFetchRequestTopics::default().with_name(it.name);
        topic.with_partition_indexes(it.partition_indexes)
    };
    let group = OffsetFetchRequestGroup::default()
        .with_group_id(request.group_id)
        .with_topics(
            request
                .topics
                .map(|it| it.into_iter().map(batched).collect()),
        );
    fetch_group(context, group, requires_stable).map(|_, group| {
        let topics = group.topics.into_iter().map(unbatched).collect();
        response
            .with_error_code(group.error_code)
            .with_topics(topics)
    })
}

fn unbatched(topic: OffsetFetchResponseTopics) -> OffsetFetchResponseTopic {
    let partitions = topic.partitions.into_iter().map(|it| {
        OffsetFetchResponsePartition::default()
            .with_partition_index(it.partition_index)
            .with_error_code(it.error_code)
            .with_committed_offset(it.committed_offset)
            .with_committed_leader_epoch(it.committed_leader_epoch)
            .with_metadata(it.metadata)
    });
    let unbatched = OffsetFetchResponseTopic::default().with_name(topic.name);
    unbatched.with_partitions(partitions.collect())
}

fn fetch_group(
    context: &mut Context<'_>,
    request: OffsetFetchRequestGroup,
    requires_stable: bool,
) -> Plan<OffsetFetchResponseGroup> {
    let group = context.group(&request.group_id);
    let wanted = wanted(context, request.topics.as_deref(), group.ok());
    let partitions = wanted.values().flatten().filter_map(|it| it.1).collect();
    let details = Details::OffsetFetch { requires_stable };
    let ask = group.map(|it| ConsumerRequest::Committed(it, partitions));
    let ask = ask.map(|it| ExternalRequest::Consumer(it, details));
    Plan::unless_refused(ask, move |context, done| {
        let offsets = exchange(done).map(|it| match it.response {
            ConsumerResponse::Committed(offsets) => offsets.into_iter().collect(),
            _ => BTreeMap::new(),
        });
        let partition = |(number, index): (i32, Option<PartitionIndex>)| {
            let offset = offsets.as_ref().map_err(|error| *error).and_then(|all| {
                let known = index.and_then(|it| all.get(&it));
                known.map_or(Ok(None), |it| it.clone().map_err(Code::from))
            });
            let mut response = OffsetFetchResponsePartitions::default()
                .with_partition_index(number)
                .with_error_code(code(&offset))
                .with_committed_offset(-1);
            if let Ok(Some(commit)) = offset {
                response.committed_offset = commit.offset as i64;
                response.metadata = Some(text(commit.metadata.as_deref().unwrap_or("")));
                if context.version >= 5 {
                    response.committed_leader_epoch = commit.epoch;
                }
            }
            response
        };
        let topics = wanted.into_iter().map(|(name, partitions)| {
            let topic = OffsetFetchResponseTopics::default().with_name(name);
            topic.with_partitions(partitions.into_iter().map(partition).collect())
        });
        OffsetFetchResponseGroup::default()
            .with_group_id(request.group_id)
            .with_topics(topics.collect())
            .with_error_code(code(&offsets))
    })
}
