//! Handles the `FindCoordinator`, `InitProducerId`, `AddPartitionsToTxn`, `AddOffsetsToTxn`,
//! `EndTxn` and `TxnOffsetCommit` requests of real clients.

use kafka_protocol::ResponseError;
use kafka_protocol::messages::add_partitions_to_txn_response::{
    AddPartitionsToTxnPartitionResult, AddPartitionsToTxnTopicResult,
};
use kafka_protocol::messages::find_coordinator_response::Coordinator;
use kafka_protocol::messages::txn_offset_commit_response::{
    TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
};
use kafka_protocol::messages::{
    AddOffsetsToTxnRequest, AddOffsetsToTxnResponse, AddPartitionsToTxnRequest,
    AddPartitionsToTxnResponse, BrokerId, EndTxnRequest, EndTxnResponse, FindCoordinatorRequest,
    FindCoordinatorResponse, InitProducerIdRequest, InitProducerIdResponse, ProducerId,
    TxnOffsetCommitRequest, TxnOffsetCommitResponse,
};
use kafka_protocol::protocol::StrBytes;

use super::context::{Code, Context, Plan, code, unsigned};
use super::groups::identity;
use super::offsets::commit_of;
use crate::kafka::error::ErrorCode;
use crate::kafka::transaction::TransactionResult;
use crate::sim::external::{
    CoordinatorKey, Details, ExternalRequest, KnownErrors, Owner, Request, TxnAnswer, TxnAsk,
};

/// The first version of `FindCoordinator` with several keys.
const BATCHED_KEYS: i16 = 4;
/// The first version of `EndTxn` and `TxnOffsetCommit` under transaction version 2.
const TRANSACTIONS_V2: i16 = 5;

/// `fenced` and `abortable` are the first versions of the API that know these errors.
fn transactional(
    context: &Context<'_>,
    ask: TxnAsk,
    fenced: i16,
    abortable: i16,
) -> ExternalRequest {
    let known = match context.version {
        version if version >= abortable => KnownErrors::TransactionAbortable,
        version if version >= fenced => KnownErrors::ProducerFenced,
        _ => KnownErrors::InvalidProducerEpoch,
    };
    ExternalRequest::Transactional(ask, Details::Errors(known))
}

fn answer(done: Result<Request, Code>) -> Result<TxnAnswer, Code> {
    let done = done?;
    match (done.transaction.map(|it| it.answer), done.producer_id) {
        (Some(TxnAnswer::Error(error)), _) => Err(error.into()),
        (Some(answer), _) => Ok(answer),
        (None, Some(producer)) => Ok(TxnAnswer::Producer(producer)),
        (None, None) => Err(ErrorCode::ClusterAuthorizationFailed.into()),
    }
}

fn producer_of(answer: Result<TxnAnswer, Code>) -> (ProducerId, i16) {
    match answer {
        Ok(TxnAnswer::Producer((id, epoch))) => (ProducerId(id), epoch),
        _ => (ProducerId(-1), -1),
    }
}

fn owner(id: &str, producer_id: ProducerId, epoch: i16) -> Owner {
    Owner {
        transactional_id: id.into(),
        producer: (producer_id.0, epoch),
    }
}

pub(super) fn find_coordinator(
    context: &mut Context<'_>,
    request: FindCoordinatorRequest,
) -> Plan<FindCoordinatorResponse> {
    let response = FindCoordinatorResponse::default();
    if context.version < BATCHED_KEYS {
        return coordinator(context, request.key_type, request.key).map(|_, it| {
            let response = response
                .with_error_code(it.error_code)
                .with_node_id(it.node_id);
            response.with_host(it.host).with_port(it.port)
        });
    }
    let keys = request.coordinator_keys.into_iter();
    let plans = keys.map(|it| coordinator(context, request.key_type, it));
    Plan::all(plans).map(|_, all| response.with_coordinators(all))
}

fn coordinator(context: &mut Context<'_>, key_type: i8, name: StrBytes) -> Plan<Coordinator> {
    let key = match key_type {
        0 => context.group(&name).map(CoordinatorKey::Group),
        1 => Ok(CoordinatorKey::Transaction(name.as_str().into())),
        _ => Err(ResponseError::InvalidRequest.into()),
    };
    let ask = key.map(|it| transactional(context, TxnAsk::FindCoordinator(it), 0, 0));
    Plan::unless_refused(ask, |context, done| {
        let answer = answer(done);
        let found = Coordinator::default().with_key(name);
        let Ok(TxnAnswer::Coordinator(broker)) = answer else {
            let found = found.with_node_id(BrokerId(-1)).with_port(-1);
            return found.with_error_code(code(&answer));
        };
        let (host, port) = context.address(broker);
        let found = found.with_node_id(context.broker_id(broker));
        found.with_host(host).with_port(port)
    })
}

pub(super) fn init_producer_id(
    context: &mut Context<'_>,
    request: InitProducerIdRequest,
) -> Plan<InitProducerIdResponse> {
    let current = Some((request.producer_id.0, request.producer_epoch));
    let ask = match request.transactional_id {
        None => Ok(ExternalRequest::InitProducerId),
        Some(id) if id.is_empty() => Err(ResponseError::InvalidRequest.into()),
        Some(id) => {
            let ask = TxnAsk::InitProducerId {
                transactional_id: id.as_str().into(),
                timeout_ms: unsigned(request.transaction_timeout_ms).into(),
                current: current.filter(|it| it.0 >= 0),
            };
            Ok(transactional(context, ask, 4, 5))
        }
    };
    Plan::unless_refused(ask, |_, done| {
        let answer = answer(done);
        let (id, epoch) = producer_of(answer);
        let response = InitProducerIdResponse::default().with_error_code(code(&answer));
        response.with_producer_id(id).with_producer_epoch(epoch)
    })
}

pub(super) fn add_partitions(
    context: &mut Context<'_>,
    request: AddPartitionsToTxnRequest,
) -> Plan<AddPartitionsToTxnResponse> {
    let owner = owner(
        &request.v3_and_below_transactional_id,
        request.v3_and_below_producer_id,
        request.v3_and_below_producer_epoch,
    );
    let topics = request.v3_and_below_topics;
    let all = topics
        .iter()
        .flat_map(|topic| topic.partitions.iter().map(|it| (&topic.name, *it)));
    let found: Vec<_> = all
        .map(|(topic, number)| context.partition(topic, number))
        .collect();
    let partitions: Result<Vec<_>, _> = found.iter().copied().collect();
    let ask = partitions
        .map(|it| transactional(context, TxnAsk::AddPartitions(owner, it), 2, 4))
        .map_err(|_unknown| ResponseError::OperationNotAttempted.into());
    Plan::unless_refused(ask, move |_, done| {
        let answer = answer(done);
        let mut errors = found.into_iter().map(|it| code(&it.and(answer)));
        let results = topics.into_iter().map(|topic| {
            let partitions =
                topic
                    .partitions
                    .into_iter()
                    .zip(&mut errors)
                    .map(|(number, error)| {
                        let result = AddPartitionsToTxnPartitionResult::default();
                        result
                            .with_partition_index(number)
                            .with_partition_error_code(error)
                    });
            let result = AddPartitionsToTxnTopicResult::default().with_name(topic.name);
            result.with_results_by_partition(partitions.collect())
        });
        AddPartitionsToTxnResponse::default().with_results_by_topic_v3_and_below(results.collect())
    })
}

pub(super) fn add_offsets(
    context: &mut Context<'_>,
    request: AddOffsetsToTxnRequest,
) -> Plan<AddOffsetsToTxnResponse> {
    let owner = owner(
        &request.transactional_id,
        request.producer_id,
        request.producer_epoch,
    );
    let group = context.group(&request.group_id);
    let ask = group.map(|it| transactional(context, TxnAsk::AddOffsets(owner, it), 2, 4));
    Plan::unless_refused(ask, |_, done| {
        AddOffsetsToTxnResponse::default().with_error_code(code(&answer(done)))
    })
}

pub(super) fn end(context: &mut Context<'_>, request: EndTxnRequest) -> Plan<EndTxnResponse> {
    context.note_records();
    if !request.committed {
        let producer = (request.producer_id.0, request.producer_epoch);
        context
            .shared
            .store
            .aborts
            .insert(producer, context.session.now());
    }
    let ask = TxnAsk::EndTxn {
        owner: owner(
            &request.transactional_id,
            request.producer_id,
            request.producer_epoch,
        ),
        result: if request.committed {
            TransactionResult::Commit
        } else {
            TransactionResult::Abort
        },
        version: context.transaction_version(TRANSACTIONS_V2),
    };
    Plan::new(transactional(context, ask, 2, 4), |context, done| {
        context.note_records();
        let answer = answer(Ok(done));
        if let Some(traffic) = &mut context.shared.traffic {
            traffic.note_error(None, code(&answer));
        }
        let (id, epoch) = producer_of(answer);
        let response = EndTxnResponse::default().with_error_code(code(&answer));
        response.with_producer_id(id).with_producer_epoch(epoch)
    })
}

pub(super) fn commit_offsets(
    context: &mut Context<'_>,
    request: TxnOffsetCommitRequest,
) -> Plan<TxnOffsetCommitResponse> {
    let mut commits = Vec::new();
    let mut found = Vec::new();
    for topic in &request.topics {
        for partition in &topic.partitions {
            let index = context.partition(&topic.name, partition.partition_index);
            let commit = commit_of(
                partition.committed_offset,
                partition.committed_leader_epoch,
                partition.committed_metadata.as_deref(),
            );
            found.push(index.and_then(|index| {
                commits.extend(commit?.map(|it| (index, it)));
                Ok(())
            }));
        }
    }
    let ask = context.group(&request.group_id).map(|group| {
        let ask = TxnAsk::CommitOffsets {
            owner: owner(
                &request.transactional_id,
                request.producer_id,
                request.producer_epoch,
            ),
            group,
            offsets: commits
                .iter()
                .map(|(index, commit)| (index.name(), commit.offset))
                .collect(),
            version: context.transaction_version(TRANSACTIONS_V2),
        };
        let member = identity(group, &request.member_id, request.generation_id);
        let is_member = request.generation_id >= 0 || !request.member_id.is_empty();
        let details = Details::Offsets(is_member.then_some(member), commits);
        ExternalRequest::Transactional(ask, details)
    });
    Plan::unless_refused(ask, move |_, done| {
        let answer = answer(done);
        let mut errors = found.into_iter().map(|it| code(&it.and(answer)));
        let topics = request.topics.into_iter().map(|topic| {
            let partitions = topic.partitions.iter().zip(&mut errors).map(|(it, error)| {
                let result = TxnOffsetCommitResponsePartition::default();
                result
                    .with_partition_index(it.partition_index)
                    .with_error_code(error)
            });
            let result = TxnOffsetCommitResponseTopic::default();
            result
                .with_partitions(partitions.collect())
                .with_name(topic.name)
        });
        TxnOffsetCommitResponse::default().with_topics(topics.collect())
    })
}
