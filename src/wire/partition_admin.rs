//! Handles the `DeleteRecords` and `ElectLeaders` requests of real clients.

use std::collections::BTreeMap;

use kafka_protocol::ResponseError;
use kafka_protocol::messages::delete_records_request::DeleteRecordsPartition;
use kafka_protocol::messages::delete_records_response::{
    DeleteRecordsPartitionResult, DeleteRecordsTopicResult,
};
use kafka_protocol::messages::elect_leaders_response::{PartitionResult, ReplicaElectionResult};
use kafka_protocol::messages::{
    DeleteRecordsRequest, DeleteRecordsResponse, ElectLeadersRequest, ElectLeadersResponse,
    TopicName,
};

use super::admin::{Refusal, check_controller, refusal, status};
use super::context::{Code, Context, Plan, code};
use crate::kafka::error::ErrorCode;
use crate::kafka::settings::{CleanupPolicy, IsolationLevel};
use crate::sim::command::{Command, ElectionType};
use crate::sim::ids::TopicPartition;
use crate::sim::view::ElectionOutcome;

/// The offset that stands for the high watermark.
const HIGH_WATERMARK: i64 = -1;

/// Returns the new log start offset.
fn delete_before(
    context: &mut Context<'_>,
    topic: &str,
    wanted: &DeleteRecordsPartition,
) -> Result<u64, Code> {
    if context.internal_topic(topic).is_some() {
        return Err(ErrorCode::InvalidTopicException.into());
    }
    let index = context.partition(topic, wanted.partition_index)?;
    let partition = context.simulation().partition_log(index);
    partition
        .leadership_of(context.broker)
        .ok_or(ErrorCode::NotLeaderOrFollower)?;
    // The cleaner of simulated records cannot follow a change of the log start offset.
    let is_cleaned = partition.compaction.is_some() && partition.log.records_in() > 0;
    if is_cleaned || partition.settings.cleanup_policy == CleanupPolicy::Compact {
        return Err(ResponseError::PolicyViolation.into());
    }
    let readable = partition.readable_by(context.broker, IsolationLevel::ReadUncommitted);
    let high_watermark = readable.unwrap_or(0);
    let offset = match wanted.offset {
        HIGH_WATERMARK => Some(high_watermark),
        offset => u64::try_from(offset).ok(),
    };
    let offset = offset.filter(|it| *it <= high_watermark);
    let offset = offset.ok_or(ErrorCode::OffsetOutOfRange)?;
    Ok(context.session.live().delete_records(index, offset))
}

pub(super) fn delete_records(
    _: &mut Context<'_>,
    request: DeleteRecordsRequest,
) -> Plan<DeleteRecordsResponse> {
    Plan::read(move |context| {
        let topics = request.topics.into_iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|wanted| {
                let start = delete_before(context, &topic.name, wanted);
                DeleteRecordsPartitionResult::default()
                    .with_partition_index(wanted.partition_index)
                    .with_low_watermark(start.map_or(-1, |it| it as i64))
                    .with_error_code(code(&start))
            });
            DeleteRecordsTopicResult::default()
                .with_partitions(partitions.collect())
                .with_name(topic.name)
        });
        DeleteRecordsResponse::default().with_topics(topics.collect())
    })
}

fn election_type(context: &Context<'_>, code: i8) -> Result<ElectionType, Refusal> {
    check_controller(context)?;
    match code {
        0 => Ok(ElectionType::Preferred),
        1 => Ok(ElectionType::Unclean),
        _ => {
            let why = format!("Unknown election type {code}");
            Err(refusal(ResponseError::InvalidRequest, why))
        }
    }
}

/// Holds the election for one partition, or for all that need it, and returns their results.
fn run_election(
    context: &mut Context<'_>,
    election: ElectionType,
    partition: Option<TopicPartition>,
) -> Vec<(TopicPartition, Result<(), Refusal>)> {
    let mut planned = context.simulation().plan_election(election, partition);
    planned.retain(|(name, _)| {
        let internal = name.topic.internal_name();
        internal.is_none_or(|it| context.internal_topic(it).is_some())
    });
    if planned.iter().any(|it| it.1 == ElectionOutcome::Elected) {
        context.session.apply_live(Command::ElectLeaders {
            election,
            partition,
        });
    }
    let result = |outcome: ElectionOutcome| match outcome.error() {
        Some(error) => Err(refusal(error, error.default_message())),
        None if outcome == ElectionOutcome::Elected => Ok(()),
        None => Err(Code::from(ResponseError::ElectionNotNeeded).into()),
    };
    let results = planned.into_iter();
    results
        .map(|(name, outcome)| (name, result(outcome)))
        .collect()
}

fn elect_named(
    context: &mut Context<'_>,
    election: ElectionType,
    (name, number): (&str, i32),
) -> Result<(), Refusal> {
    let unknown = |why| refusal(ErrorCode::UnknownTopicOrPartition, why);
    let topic = context.described_topic(name);
    let partition = TopicPartition {
        topic: topic.map_err(|_| unknown(format!("No such topic as {name}")))?,
        number: number as u32,
    };
    let result = run_election(context, election, Some(partition)).pop();
    let result = result.ok_or_else(|| unknown(format!("No such partition as {name}-{number}")))?;
    result.1
}

pub(super) fn elect_leaders(
    _: &mut Context<'_>,
    request: ElectLeadersRequest,
) -> Plan<ElectLeadersResponse> {
    Plan::read(move |context| {
        let election = election_type(context, request.election_type);
        let mut by_topic = BTreeMap::<TopicName, Vec<_>>::new();
        let mut add = |topic, number, result: Result<(), Refusal>| {
            let mut partition = PartitionResult::default().with_partition_id(number);
            (partition.error_code, partition.error_message) = status(&result);
            by_topic.entry(topic).or_default().push(partition);
        };
        for named in request.topic_partitions.iter().flatten() {
            for &number in &named.partitions {
                let election = election.clone();
                let result =
                    election.and_then(|it| elect_named(context, it, (&named.topic, number)));
                add(named.topic.clone(), number, result);
            }
        }
        if let (None, Ok(election)) = (&request.topic_partitions, &election) {
            for (name, result) in run_election(context, *election, None) {
                add(context.topic_name(name.topic), name.number as i32, result);
            }
        }
        let results = by_topic.into_iter().map(|(topic, partitions)| {
            let result = ReplicaElectionResult::default().with_topic(topic);
            result.with_partition_result(partitions)
        });
        let mut response = ElectLeadersResponse::default();
        if context.version > 0 {
            response.error_code = status(&election).0;
        }
        response.with_replica_election_results(results.collect())
    })
}
