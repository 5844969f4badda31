//! Produce.

use bytes::Bytes;
use kafka_protocol::messages::produce_response::{
    LeaderIdAndEpoch, NodeEndpoint, PartitionProduceResponse, TopicProduceResponse,
};
use kafka_protocol::messages::{ProduceRequest, ProduceResponse};

use super::batch::Batch;
use super::context::{Code, Context, Plan, unsigned};
use super::store::{Fingerprint, Origin, RUNS_MAX, Stored};
use crate::kafka::error::ErrorCode;
use crate::kafka::transaction::TransactionVersion;
use crate::sim::external::{ExternalRequest, Part, TxnAsk};
use crate::sim::ids::PartitionIndex;

/// The first version that can name the new leader (KIP-951).
const NAMES_LEADER: i16 = 10;
/// The first version of transaction version 2.
const TRANSACTIONS_V2: i16 = 12;
/// The engine numbers the batches of a request in 16 bits.
const PARTS_MAX: usize = u16::MAX as usize;

pub(super) fn produce(context: &mut Context<'_>, request: ProduceRequest) -> Plan<ProduceResponse> {
    let (mut parts, mut topics, mut is_transactional) = (Vec::new(), Vec::new(), false);
    let (mut fingerprints, has_id) = (Vec::new(), request.transactional_id.is_some());
    for topic in request.topic_data {
        let mut partitions = Vec::new();
        for data in topic.partition_data {
            let found = context.partition(&topic.name, data.index);
            let accepted = found.and_then(|partition| {
                let batch = Batch::parse(data.records.unwrap_or_default())?;
                if batch.is_transactional && !has_id {
                    return Err(ErrorCode::TransactionalIdAuthorizationFailed.into());
                }
                if parts.len() + RUNS_MAX > PARTS_MAX {
                    return Err(ErrorCode::RecordListTooLarge.into());
                }
                is_transactional |= batch.is_transactional;
                let first = parts.len();
                for (part, fingerprint) in store(context, partition, batch) {
                    parts.push(part);
                    fingerprints.push(fingerprint);
                }
                Ok(first..parts.len())
            });
            partitions.push((data.index, accepted));
        }
        topics.push((topic.name, partitions));
    }
    let version = match context.version {
        TRANSACTIONS_V2.. => context.simulation().config().transactions.version,
        _ => TransactionVersion::One,
    };
    let id = request.transactional_id.filter(|_| is_transactional);
    context.session.start_timeline();
    let external = ExternalRequest::Produce {
        acks: i8::try_from(request.acks).unwrap_or(i8::MAX),
        timeout_ms: unsigned(request.timeout_ms),
        parts,
        transaction: id.map(|it| TxnAsk::Produce(it.as_str().into(), version)),
    };
    Plan::new(external, move |context, done| {
        let mut response = ProduceResponse::default();
        response.throttle_time_ms = done.throttle_ms as i32;
        if !done.is_unanswered() {
            context.session.live().acknowledge(&done);
        }
        for (name, partitions) in topics {
            let partitions = partitions.into_iter().map(|(number, accepted)| {
                let accepted = accepted.map(|it| (&done.parts[it.clone()], &fingerprints[it]));
                let outcome = outcome(context, accepted, &mut response.node_endpoints);
                if outcome.error_code != 0 {
                    context.session.count_rejected(outcome.error_code);
                }
                outcome.with_index(number)
            });
            let topic = TopicProduceResponse::default().with_name(name);
            let topic = topic.with_partition_responses(partitions.collect());
            response.responses.push(topic);
        }
        response
    })
}

/// One part, unless the store has cut the batch. The parts then share its size.
fn store(
    context: &mut Context<'_>,
    partition: PartitionIndex,
    mut batch: Batch,
) -> Vec<(Part, Fingerprint)> {
    // A copy, so that dropping it frees its memory whatever becomes of the frame's other batches.
    batch.bytes = Bytes::copy_from_slice(&batch.bytes);
    let origin = Origin {
        connection: context.connection,
        at: context.session.now(),
    };
    let pieces = (context.shared.store).insert(partition, batch.clone(), origin);
    super::telemetry::estimate_queue_time(context, batch.first_timestamp);
    let new_records = pieces.iter().map(|it| it.new_records).sum();
    (context.session.live()).count_sent(&context.client_id, new_records);
    let part = |stored: Stored| {
        let share = batch.bytes.len() as u64 * u64::from(stored.records);
        let bytes = share.div_ceil(batch.records.into()) as u32;
        let part = Part {
            partition,
            batch: 0,
            producer_id: batch.producer_id,
            epoch: batch.epoch,
            base_sequence: if batch.producer_id < 0 {
                -1
            } else {
                batch.base_sequence
            },
            records: stored.records,
            bytes,
            plain_bytes: bytes,
            stored_bytes: bytes,
            codec: batch.codec,
            first_ordinal: stored.ordinal,
            error: None,
            current_leader: None,
            base_offset: None,
            required_offset: 0,
        };
        (part, stored.fingerprint)
    };
    pieces.into_iter().map(part).collect()
}

/// `accepted` has the parts of one batch.
fn outcome(
    context: &mut Context<'_>,
    accepted: Result<(&[Part], &[Fingerprint]), Code>,
    endpoints: &mut Vec<NodeEndpoint>,
) -> PartitionProduceResponse {
    let mut response = PartitionProduceResponse::default().with_base_offset(-1);
    let (parts, fingerprints) = match accepted {
        Ok(accepted) => accepted,
        Err(error) => return response.with_error_code(error.0),
    };
    for (part, fingerprint) in parts.iter().zip(fingerprints) {
        context.shared.store.settle(part, fingerprint);
    }
    let part = (parts.iter().find(|it| it.error.is_some())).unwrap_or(&parts[0]);
    let log = &context.simulation().partition_log(part.partition).log;
    response.log_start_offset = log.start_offset() as i64;
    let Some(error) = part.error else {
        return response.with_base_offset(part.base_offset.map_or(-1, |it| it as i64));
    };
    if let Some((leader, epoch)) = part
        .current_leader
        .filter(|_| context.version >= NAMES_LEADER)
    {
        let (id, (host, port)) = (context.broker_id(leader), context.address(leader));
        let named = LeaderIdAndEpoch::default().with_leader_id(id);
        response.current_leader = named.with_leader_epoch(epoch as i32);
        if endpoints.iter().all(|it| it.node_id != id) {
            let endpoint = NodeEndpoint::default().with_node_id(id).with_host(host);
            endpoints.push(endpoint.with_port(port).with_rack(context.rack(leader)));
        }
    }
    response.with_error_code(error as i16)
}
