//! Handles the Produce requests of real clients: validates and stores their batches, passes them to
//! the simulated broker, and builds the response.

use std::ops::Range;

use bytes::Bytes;
use kafka_protocol::messages::produce_response::{
    LeaderIdAndEpoch, NodeEndpoint, PartitionProduceResponse, TopicProduceResponse,
};
use kafka_protocol::messages::{ProduceRequest, ProduceResponse, TopicName};

use super::batch::Batch;
use super::context::{Code, Context, Plan, unix_time, unsigned};
use super::store::{Fingerprint, Origin, RUNS_MAX, Stored};
use super::traffic::Arrival;
use super::validation::{Invalid, Validator};
use crate::kafka::error::ErrorCode;
use crate::kafka::settings::TimestampType;
use crate::sim::external::{ExternalRequest, KnownErrors, Part, Request, TxnAsk};
use crate::sim::ids::PartitionIndex;
use crate::sim::time::SimSpan;

/// The first version that can name the new leader (KIP-951).
const NAMES_LEADER: i16 = 10;
/// The first version that knows `TRANSACTION_ABORTABLE`.
const KNOWS_ABORTABLE: i16 = 11;
/// The first version of transaction version 2.
const TRANSACTIONS_V2: i16 = 12;
/// The engine numbers the batches of a request in 16 bits.
const PARTS_MAX: usize = u16::MAX as usize;

/// A batch that has been passed to the engine.
struct Sent {
    /// The indexes of the batch's parts in the engine's request.
    parts: Range<usize>,
    first_timestamp: i64,
    append_time: Option<i64>,
    invalid: Option<Invalid>,
}

/// The batches of one topic, with their partition numbers.
type Partitions = Vec<(i32, Result<Sent, Code>)>;

pub(super) fn produce(context: &mut Context<'_>, request: ProduceRequest) -> Plan<ProduceResponse> {
    let mut parts = Vec::new();
    let mut topics = Vec::new();
    let mut is_transactional = false;
    let mut fingerprints = Vec::new();
    let has_id = request.transactional_id.is_some();
    let now = unix_time().as_millis() as i64;
    let mut validator = Validator::new(now);
    let mut errors = Vec::new();
    let mut new_records = 0;
    for topic in request.topic_data {
        let mut partitions = Vec::new();
        for data in topic.partition_data {
            let found = context.partition(&topic.name, data.index);
            let bytes = data.records.unwrap_or_default();
            let sent = found.and_then(|partition| {
                let mut batch = Batch::parse(bytes.clone())?;
                if batch.is_transactional && !has_id {
                    return Err(ErrorCode::TransactionalIdAuthorizationFailed.into());
                }
                if parts.len() + RUNS_MAX > PARTS_MAX {
                    return Err(ErrorCode::RecordListTooLarge.into());
                }
                is_transactional |= batch.is_transactional;
                let settings = &context.simulation().partition_log(partition).settings;
                let invalid = validator.check(&batch, (&topic.name, data.index), settings);
                if settings.timestamp_type == TimestampType::LogAppendTime {
                    batch.set_append_time(now);
                }
                let first = parts.len();
                let arrival = Arrival {
                    topic: &topic.name,
                    partition: data.index,
                    batch: &batch,
                    acks: request.acks,
                    transactional_id: request.transactional_id.as_deref(),
                };
                for (part, fingerprint) in store(context, partition, &arrival, &mut new_records) {
                    parts.push(part);
                    errors.push(invalid.as_ref().map(|it| it.error));
                    fingerprints.push(fingerprint);
                }
                Ok(Sent {
                    parts: first..parts.len(),
                    first_timestamp: batch.first_timestamp,
                    append_time: batch.append_time,
                    invalid,
                })
            });
            if sent.is_err() {
                context.shared.store.keep_refused(&topic.name, &bytes);
            }
            partitions.push((data.index, sent));
        }
        topics.push((topic.name, partitions));
    }
    let id = request.transactional_id.filter(|_| is_transactional);
    context.session.note_produce(new_records);
    context.note_records();
    let version = context.transaction_version(TRANSACTIONS_V2);
    let external = ExternalRequest::Produce {
        acks: i8::try_from(request.acks).unwrap_or(i8::MAX),
        timeout_ms: unsigned(request.timeout_ms),
        parts,
        invalid: errors,
        known: known_errors(context.version),
        transaction: id.map(|it| TxnAsk::Produce(it.as_str().into(), version)),
    };
    Plan::new(external, move |context, done| {
        respond(context, &done, topics, &fingerprints)
    })
}

const fn known_errors(version: i16) -> KnownErrors {
    match version {
        KNOWS_ABORTABLE.. => KnownErrors::TransactionAbortable,
        _ => KnownErrors::InvalidProducerEpoch,
    }
}

/// Records a batch, and starts the suite's fault if it is due.
fn observe(context: &mut Context<'_>, arrival: &Arrival<'_>, new_records: u64) {
    let (Some(traffic), now) = (&mut context.shared.traffic, context.session.now()) else {
        return;
    };
    if let Some(victims) = traffic.note_batch(arrival, new_records, &context.client_id, now) {
        context.session.start_timeline_with(&victims.names());
    }
}

fn respond(
    context: &mut Context<'_>,
    done: &Request,
    topics: Vec<(TopicName, Partitions)>,
    fingerprints: &[Fingerprint],
) -> ProduceResponse {
    let mut response = ProduceResponse::default();
    response.throttle_time_ms = done.throttle_ms as i32;
    context.note_records();
    if !done.is_unanswered() {
        context.session.live().acknowledge(done);
    }
    for (name, partitions) in topics {
        let partitions = partitions.into_iter().map(|(number, sent)| {
            // The engine closes the connection for the batches that it refuses itself.
            context.must_close |= sent.is_err() && done.is_unanswered();
            let all = (&done.parts[..], fingerprints);
            let created = sent.as_ref().map_or(0, |sent| sent.first_timestamp);
            let outcome = outcome(context, sent, all, &mut response.node_endpoints);
            if let Some(traffic) = &mut context.shared.traffic {
                let age = (unix_time().as_millis() as i64).saturating_sub(created);
                let age = SimSpan::from_millis(age.max(0) as u64);
                match outcome.error_code {
                    0 => traffic.note_ack((&name, number), age, context.session.now()),
                    code => traffic.note_error(Some(&name), code),
                }
            }
            if outcome.error_code != 0 {
                note_rejected(context, &name, outcome.error_code);
            }
            outcome.with_index(number)
        });
        let topic = TopicProduceResponse::default().with_partition_responses(partitions.collect());
        response.responses.push(topic.with_name(name));
    }
    response
}

/// Retriable errors are routine during faults, so they are only counted.
fn note_rejected(context: &mut Context<'_>, topic: &str, code: i16) {
    context.session.count_rejected(code);
    if let Some(error) = ErrorCode::from_code(code).filter(|it| !it.is_retriable()) {
        let text = format!(
            "a broker rejected a batch for `{topic}` with {}",
            error.name()
        );
        context.shared.note_problem(text);
    }
}

/// Stores a batch, and returns its engine parts: one, or several that share its size if split.
/// Adds its records that are no retries to `total_new`.
fn store(
    context: &mut Context<'_>,
    partition: PartitionIndex,
    arrival: &Arrival<'_>,
    total_new: &mut u64,
) -> Vec<(Part, Fingerprint)> {
    let mut batch = arrival.batch.clone();
    // Copy, so that dropping this batch frees its memory regardless of the frame's other batches.
    batch.bytes = Bytes::copy_from_slice(&batch.bytes);
    let origin = Origin {
        connection: context.connection,
        at: context.session.now(),
    };
    let pieces = context
        .shared
        .store
        .insert(partition, batch.clone(), origin);
    super::telemetry::estimate_queue_time(context, batch.first_timestamp);
    context
        .session
        .note_batch(partition, batch.producer_id >= 0);
    let new_records = pieces.iter().map(|it| it.new_records).sum();
    *total_new += new_records;
    observe(context, arrival, new_records);
    context
        .session
        .live()
        .count_sent(&context.client_id, new_records);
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
                stored.base_sequence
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

/// `parts` and `fingerprints` are those of the whole request.
fn outcome(
    context: &mut Context<'_>,
    sent: Result<Sent, Code>,
    (parts, fingerprints): (&[Part], &[Fingerprint]),
    endpoints: &mut Vec<NodeEndpoint>,
) -> PartitionProduceResponse {
    let mut response = PartitionProduceResponse::default().with_base_offset(-1);
    let sent = match sent {
        Ok(sent) => sent,
        Err(error) => return response.with_error_code(error.0),
    };
    let parts = &parts[sent.parts.clone()];
    let fingerprints = &fingerprints[sent.parts];
    for (part, fingerprint) in parts.iter().zip(fingerprints) {
        context.shared.store.settle(part, fingerprint);
    }
    let part = parts
        .iter()
        .find(|it| it.error.is_some())
        .unwrap_or(&parts[0]);
    let log = &context.simulation().partition_log(part.partition).log;
    response.log_start_offset = log.start_offset() as i64;
    let Some(error) = part.error else {
        response.log_append_time_ms = sent.append_time.unwrap_or(-1);
        return response.with_base_offset(part.base_offset.map_or(-1, |it| it as i64));
    };
    if let Some(invalid) = sent.invalid.filter(|it| it.error == error) {
        let first = invalid.records.first();
        response.error_message = first.and_then(|it| it.batch_index_error_message.clone());
        response.record_errors = invalid.records;
    }
    if let Some((leader, epoch)) = part
        .current_leader
        .filter(|_| context.version >= NAMES_LEADER)
    {
        let id = context.broker_id(leader);
        let (host, port) = context.address(leader);
        let named = LeaderIdAndEpoch::default().with_leader_id(id);
        response.current_leader = named.with_leader_epoch(epoch as i32);
        if endpoints.iter().all(|it| it.node_id != id) {
            let endpoint = NodeEndpoint::default().with_node_id(id).with_host(host);
            endpoints.push(endpoint.with_port(port).with_rack(context.rack(leader)));
        }
    }
    response.with_error_code(error as i16)
}
