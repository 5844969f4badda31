//! Handles the Fetch, `ListOffsets` and `OffsetForLeaderEpoch` requests of real consumers.
//!
//! The engine decides which offsets a fetch gets, and when. The bytes are looked up in the store
//! for the batches currently in the log, so truncated records are never served.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use bytes::BytesMut;
use kafka_protocol::ResponseError;
use kafka_protocol::messages::fetch_request::{FetchPartition, FetchTopic};
use kafka_protocol::messages::fetch_response::{
    self, AbortedTransaction, FetchableTopicResponse, PartitionData,
};
use kafka_protocol::messages::list_offsets_request::ListOffsetsPartition;
use kafka_protocol::messages::list_offsets_response::{
    ListOffsetsPartitionResponse, ListOffsetsTopicResponse,
};
use kafka_protocol::messages::offset_for_leader_epoch_response::{
    EpochEndOffset, OffsetForLeaderTopicResult,
};
use kafka_protocol::messages::{
    FetchRequest, FetchResponse, ListOffsetsRequest, ListOffsetsResponse,
    OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse, ProducerId, TopicName,
};

use super::batch::{write_gap, write_marker};
use super::context::{Code, Context, Plan, code, repeated, unsigned};
use super::groups::exchange;
use super::records::summarize;
use crate::kafka::error::ErrorCode;
use crate::kafka::settings::{FetchSettings, IsolationLevel};
use crate::sim::external::{ConsumerRequest, Details, ExternalRequest, Fetch, FetchPart};
use crate::sim::ids::{PartitionIndex, TopicPartition};
use crate::sim::log::batches::{Content, LogBatch};
use crate::sim::log::partition::Partition;

/// Below the default `fetch.max.bytes`, to limit the memory of unread responses.
const RESPONSE_BYTES_MAX: u32 = 8 << 20;
/// The first version of Fetch that names topics by id.
const FETCH_BY_ID: i16 = 13;
/// The timestamps of `ListOffsets` that stand for the ends of a log.
const LATEST: i64 = -1;
const EARLIEST: i64 = -2;
const EARLIEST_LOCAL: i64 = -4;
/// Requests the first record with the highest timestamp.
const MAX_TIMESTAMP: i64 = -3;

const fn isolation(level: i8) -> IsolationLevel {
    match level {
        0 => IsolationLevel::ReadUncommitted,
        _ => IsolationLevel::ReadCommitted,
    }
}

/// A partition that this broker leads, in the leader epoch that the client expects.
struct Led<'a> {
    context: &'a Context<'a>,
    index: PartitionIndex,
    partition: &'a Partition,
    epoch: u32,
}

impl<'a> Led<'a> {
    /// A negative `known_epoch` is not checked.
    fn new(
        context: &'a Context<'a>,
        index: PartitionIndex,
        known_epoch: i32,
    ) -> Result<Self, Code> {
        let partition = context.simulation().partition_log(index);
        let epoch = partition.leadership_of(context.broker);
        let epoch = epoch.ok_or(ErrorCode::NotLeaderOrFollower)?;
        match u32::try_from(known_epoch).map(|it| it.cmp(&epoch)) {
            Ok(Ordering::Less) => Err(ResponseError::FencedLeaderEpoch.into()),
            Ok(Ordering::Greater) => Err(ResponseError::UnknownLeaderEpoch.into()),
            _ => Ok(Self {
                context,
                index,
                partition,
                epoch,
            }),
        }
    }

    fn is_real(&self, batch: &LogBatch) -> bool {
        Some(batch.producer) == self.context.simulation().external_producer()
    }

    /// The log start offset, as if retention had deleted what is no longer stored.
    fn start_offset(&self) -> u64 {
        let log = &self.partition.log;
        let store = &self.context.shared.store;
        let real = log.batches().take_while(|_| store.has_dropped(self.index));
        let dropped = real
            .filter(|it| self.is_real(it))
            .take_while(|it| store.get(self.index, it).is_none());
        let dropped_end = dropped.last().map_or(0, |it| it.end_offset());
        dropped_end.max(log.first_fetchable())
    }

    fn end_offset(&self, isolation: IsolationLevel) -> u64 {
        let end = self.partition.readable_by(self.context.broker, isolation);
        end.unwrap_or(0)
    }

    /// Reads from the batch that contains offset `from` up to `to`. Simulated records have no
    /// bytes, so they become gaps.
    fn read(&self, from: u64, to: u64, isolation: IsolationLevel) -> Result<PartitionData, Code> {
        let log = &self.partition.log;
        let to = to.min(self.end_offset(isolation));
        if from < log.first_fetchable() {
            return Err(ErrorCode::OffsetOutOfRange.into());
        }
        let mut out = BytesMut::new();
        let mut aborted = BTreeMap::new();
        let mut next = from;
        for batch in log
            .batches_from(from)
            .take_while(|it| from < to && it.base_offset < to)
        {
            let is_marker = matches!(batch.stamp.content, Content::Marker(..));
            if !is_marker && !self.is_real(&batch) {
                continue;
            }
            if next < batch.base_offset {
                write_gap(next, batch.base_offset, batch.leader_epoch, &mut out);
            }
            next = batch.end_offset();
            if let Content::Marker(result, epoch) = batch.stamp.content {
                let timestamp = self.context.shared.start_ms + batch.appended.as_millis() as i64;
                write_marker(&batch, (result, epoch), timestamp, &mut out);
                continue;
            }
            let stored = self.context.shared.store.get(self.index, &batch);
            stored
                .ok_or(ErrorCode::OffsetOutOfRange)?
                .write(&batch, &mut out);
            let id = batch.stamp.producer_id;
            let states = self.partition.transactions();
            let first = states.and_then(|it| it.aborted_from(id, batch.base_offset));
            aborted.extend(first.map(|offset| (offset, id)));
        }
        if next < to {
            let epoch = self.partition.epochs.before(to).next_back();
            write_gap(next, to, epoch.map_or(self.epoch, |it| it.epoch), &mut out);
        }
        let aborted = aborted.into_iter().map(|(offset, id)| {
            let transaction = AbortedTransaction::default().with_producer_id(ProducerId(id));
            transaction.with_first_offset(offset as i64)
        });
        let lists_aborted = isolation == IsolationLevel::ReadCommitted;
        Ok(PartitionData::default()
            .with_high_watermark(self.end_offset(IsolationLevel::ReadUncommitted) as i64)
            .with_last_stable_offset(self.end_offset(IsolationLevel::ReadCommitted) as i64)
            .with_log_start_offset(log.first_fetchable() as i64)
            .with_aborted_transactions(lists_aborted.then(|| aborted.collect()))
            .with_records(Some(out.freeze())))
    }

    /// Where the epoch of a client's last fetched record ends, if its log differs from this one.
    fn divergence(&self, wanted: &FetchPartition) -> Option<PartitionData> {
        let last = u32::try_from(wanted.last_fetched_epoch).ok()?;
        let end = self
            .partition
            .epochs
            .end_of(last, self.partition.log.end_offset())?;
        let diverging = fetch_response::EpochEndOffset::default()
            .with_epoch(end.epoch as i32)
            .with_end_offset(end.end_offset as i64);
        (end.epoch < last || diverging.end_offset < wanted.fetch_offset).then(|| {
            PartitionData::default()
                .with_high_watermark(self.end_offset(IsolationLevel::ReadUncommitted) as i64)
                .with_diverging_epoch(diverging)
        })
    }

    /// The response for a partition of a fetch, given what the engine has decided about it.
    fn fetched(
        &self,
        wanted: &FetchPartition,
        part: Option<&FetchPart>,
        isolation: IsolationLevel,
    ) -> Result<PartitionData, Code> {
        if let Some(diverging) = self.divergence(wanted) {
            return Ok(diverging);
        }
        part.and_then(|it| it.error).map_or(Ok(()), Err)?;
        let from = wanted.fetch_offset as u64;
        let to = part.map_or(0, |it| it.to);
        self.read(from, to, isolation)
    }

    /// The offset and timestamp for a `ListOffsets` request.
    fn offset_at(&self, timestamp: i64, isolation: IsolationLevel) -> Option<(u64, i64)> {
        let end = self.end_offset(isolation);
        let store = &self.context.shared.store;
        let start = self.partition.log.start_offset();
        let batches = || {
            let readable = self
                .partition
                .log
                .batches_from(start)
                .take_while(|it| it.base_offset < end);
            let real = readable.filter(|it| self.is_real(it));
            real.filter_map(|it| Some((it.base_offset, store.get(self.index, &it)?)))
        };
        let wanted = match timestamp {
            LATEST => return Some((end, -1)),
            EARLIEST | EARLIEST_LOCAL => return Some((self.start_offset().min(end), -1)),
            MAX_TIMESTAMP => batches().map(|it| it.1.latest_timestamp()).max()?,
            _ => timestamp,
        };
        let mut late_enough = batches().filter(|it| it.1.latest_timestamp() >= wanted);
        late_enough.find_map(|(base_offset, batch)| {
            if let Some(timestamp) = batch.append_time {
                return Some((base_offset.max(start), timestamp));
            }
            let Some(records) = summarize(batch) else {
                return Some((base_offset.max(start), batch.first_timestamp));
            };
            let timestamps = records.into_iter().map(|it| it.timestamp);
            (base_offset..)
                .zip(timestamps)
                .find(|it| it.0 >= start && it.1 >= wanted)
        })
    }
}

/// Whether this is a partition of an internal topic, which clients see as empty.
fn is_internal(context: &Context<'_>, topic: &str, number: i32) -> bool {
    let number = number as u32;
    let name = context
        .internal_topic(topic)
        .map(|topic| TopicPartition { topic, number });
    name.is_some_and(|it| context.simulation().described_partition(it).is_some())
}

/// The partition of a fetch and whether its log diverges, unless the broker can refuse it at once.
fn check(
    context: &mut Context<'_>,
    topic: &str,
    wanted: &FetchPartition,
) -> Result<(PartitionIndex, bool), Code> {
    let index = context.partition(topic, wanted.partition)?;
    let led = Led::new(context, index, wanted.current_leader_epoch)?;
    if wanted.fetch_offset < 0 {
        return Err(ErrorCode::OffsetOutOfRange.into());
    }
    Ok((index, led.divergence(wanted).is_some()))
}

fn limits(request: &FetchRequest, partition_bytes: i32, may_wait: bool) -> FetchSettings {
    FetchSettings {
        min_bytes: unsigned(request.min_bytes),
        max_bytes: unsigned(request.max_bytes).clamp(1, RESPONSE_BYTES_MAX),
        max_wait_ms: u64::from(unsigned(request.max_wait_ms)) * u64::from(may_wait),
        max_partition_bytes: unsigned(partition_bytes),
        isolation: isolation(request.isolation_level),
    }
}

/// `None` for an unknown id.
fn name_of(context: &Context<'_>, topic: &FetchTopic) -> Option<TopicName> {
    if context.version < FETCH_BY_ID {
        return Some(topic.topic.clone());
    }
    Some(context.topic_name(context.topic_with_id(topic.topic_id)?))
}

pub(super) fn fetch(context: &mut Context<'_>, request: FetchRequest) -> Plan<FetchResponse> {
    let mut fetch = Fetch::without_session();
    let mut slots = Vec::new();
    let mut partition_bytes = 0;
    let mut any_diverges = false;
    for topic in &request.topics {
        let name = name_of(context, topic);
        for wanted in &topic.partitions {
            let Some(name) = &name else {
                slots.push(Err(ResponseError::UnknownTopicId.into()));
                continue;
            };
            if is_internal(context, name, wanted.partition) {
                slots.push(Ok(None));
                continue;
            }
            let slot = fetch.parts.len() as u32;
            slots.push(check(context, name, wanted).map(|(index, diverges)| {
                any_diverges |= diverges;
                let from = wanted.fetch_offset as u64;
                fetch
                    .parts
                    .push(FetchPart::new(index, (slot, (0, slot)), from));
                Some((slot, index))
            }));
            partition_bytes = partition_bytes.max(wanted.partition_max_bytes);
        }
    }
    let may_wait = slots.iter().all(Result::is_ok) && !slots.is_empty() && !any_diverges;
    let limits = limits(&request, partition_bytes, may_wait);
    let isolation = limits.isolation;
    let ask = ExternalRequest::Consumer(ConsumerRequest::Fetch(fetch), Details::Fetch(limits));
    Plan::new(ask, move |context, done| {
        let parts = exchange(Ok(done)).map(|it| match it.call {
            Some((_, ConsumerRequest::Fetch(fetch))) => {
                fetch.parts.into_iter().map(|it| (it.slot, it)).collect()
            }
            _ => BTreeMap::new(),
        });
        if parts.iter().flatten().any(|(_, part)| part.from < part.to) {
            context.note_records();
        }
        let mut slots = slots.into_iter();
        let topics = request.topics.into_iter().map(|topic| {
            let partitions = topic
                .partitions
                .iter()
                .zip(&mut slots)
                .map(|(wanted, slot)| {
                    let data = slot.and_then(|slot| {
                        let Some((slot, index)) = slot else {
                            return Ok(PartitionData::default().with_last_stable_offset(0));
                        };
                        let part = parts.as_ref().map_err(|error| *error)?.get(&slot);
                        Led::new(context, index, wanted.current_leader_epoch)?
                            .fetched(wanted, part, isolation)
                    });
                    let error = code(&data);
                    data.unwrap_or_else(|_| PartitionData::default().with_high_watermark(-1))
                        .with_partition_index(wanted.partition)
                        .with_error_code(error)
                });
            let response = FetchableTopicResponse::default();
            response
                .with_partitions(partitions.collect())
                .with_topic(topic.topic)
                .with_topic_id(topic.topic_id)
        });
        FetchResponse::default().with_responses(topics.collect())
    })
}

fn list_offset(
    context: &mut Context<'_>,
    topic: &str,
    wanted: &ListOffsetsPartition,
    isolation: IsolationLevel,
) -> Result<ListOffsetsPartitionResponse, Code> {
    let first_version = match wanted.timestamp {
        MAX_TIMESTAMP => 7,
        EARLIEST_LOCAL => 8,
        ..EARLIEST_LOCAL => i16::MAX,
        _ => 0,
    };
    if context.version < first_version {
        return Err(ErrorCode::UnsupportedVersion.into());
    }
    let mut response = ListOffsetsPartitionResponse::default();
    if is_internal(context, topic, wanted.partition_index) {
        let is_end = matches!(wanted.timestamp, LATEST | EARLIEST | EARLIEST_LOCAL);
        return Ok(response.with_offset(if is_end { 0 } else { -1 }));
    }
    let index = context.partition(topic, wanted.partition_index)?;
    let led = Led::new(context, index, wanted.current_leader_epoch)?;
    if let Some((offset, timestamp)) = led.offset_at(wanted.timestamp, isolation) {
        response.offset = offset as i64;
        response.timestamp = timestamp;
        if context.version >= 4 {
            let epoch = led.partition.epochs.before(offset + 1).next_back();
            response.leader_epoch = epoch.map_or(-1, |it| it.epoch as i32);
        }
    }
    Ok(response)
}

pub(super) fn list_offsets(
    _: &mut Context<'_>,
    request: ListOffsetsRequest,
) -> Plan<ListOffsetsResponse> {
    Plan::read(move |context| {
        let isolation = isolation(request.isolation_level);
        let named = request.topics.iter().flat_map(|topic| {
            let numbers = topic.partitions.iter().map(|it| it.partition_index);
            numbers.map(|it| (topic.name.clone(), it))
        });
        let twice = repeated(named);
        let topics = request.topics.into_iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|wanted| {
                let found = if twice.contains(&(topic.name.clone(), wanted.partition_index)) {
                    Err(ResponseError::InvalidRequest.into())
                } else {
                    list_offset(context, &topic.name, wanted, isolation)
                };
                let error = code(&found);
                let response = found.unwrap_or_default().with_error_code(error);
                response.with_partition_index(wanted.partition_index)
            });
            let response = ListOffsetsTopicResponse::default();
            response
                .with_partitions(partitions.collect())
                .with_name(topic.name)
        });
        ListOffsetsResponse::default().with_topics(topics.collect())
    })
}

/// `OffsetForLeaderEpoch`, from which a consumer learns that the log was truncated (KIP-320).
pub(super) fn end_of_epoch(
    _: &mut Context<'_>,
    request: OffsetForLeaderEpochRequest,
) -> Plan<OffsetForLeaderEpochResponse> {
    Plan::read(move |context| {
        let topics = request.topics.into_iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|wanted| {
                let end = context
                    .partition(&topic.topic, wanted.partition)
                    .and_then(|index| {
                        let led = Led::new(context, index, wanted.current_leader_epoch)?;
                        let epoch = u32::try_from(wanted.leader_epoch).ok();
                        let epochs = &led.partition.epochs;
                        let end = led.partition.log.end_offset();
                        Ok(epoch
                            .filter(|it| *it <= led.epoch)
                            .and_then(|it| epochs.end_of(it, end)))
                    });
                let mut response = EpochEndOffset::default().with_error_code(code(&end));
                if let Ok(Some(end)) = end {
                    response.leader_epoch = end.epoch as i32;
                    response.end_offset = end.end_offset as i64;
                }
                response.with_partition(wanted.partition)
            });
            let response = OffsetForLeaderTopicResult::default();
            response
                .with_partitions(partitions.collect())
                .with_topic(topic.topic)
        });
        OffsetForLeaderEpochResponse::default().with_topics(topics.collect())
    })
}
