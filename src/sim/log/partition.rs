//! The state of one partition: its log, each replica's progress, the high watermark and the
//! leader's producer state.
//!
//! The log is stored once, as the latest leader has it. Records that other replicas hold beyond the
//! point where they diverge are kept as divergent tails (`lines`). A replaced leader that does not
//! know it yet appends to such a tail (`stale`).

mod lines;
mod memory;
mod prefetch;
mod producer_state;
mod replica;
mod stale;
mod usage;

use std::collections::VecDeque;

use smallvec::SmallVec;

use crate::kafka::compression::decompression_time_ns;
use crate::kafka::error::ErrorCode;
use crate::kafka::settings::{StoredCompression, TopicSettings};
use crate::sim::Sparse;
use crate::sim::config::HistoryDetail;
use crate::sim::ids::{BrokerIndex, ProducerIndex, TopicIndex};
use crate::sim::log::batches::{Content, Log, LogBatch};
use crate::sim::log::compaction::{CleanRecord, Compaction};
use crate::sim::log::leader_epochs::LeaderEpochs;
use crate::sim::log::segments::{Retention, Segments};
use crate::sim::log::transactions::producer_states::ProducerStates;
use crate::sim::protocol::request::{Part, RequestId};
use crate::sim::time::{SimSpan, SimTime};

use lines::Line;
pub(crate) use memory::batch_of;
use memory::remember;
pub(crate) use producer_state::{ProducerState, Verdict, next_sequence};
pub(crate) use replica::Assignment;
pub(crate) use replica::{Replica, Source};
pub(crate) use stale::StaleLeader;

/// One partition. Its fields are in the order in which they are prefetched.
#[derive(Clone, Debug)]
#[repr(C, align(64))]
pub struct Partition {
    /// First offset that is not yet committed.
    pub high_watermark: u64,
    /// The broker that serves as leader, with its epoch, once it applied its election.
    pub serving: Option<(BrokerIndex, u32)>,
    /// Whether `min.insync.replicas` is capped at the replica count and also holds back the high
    /// watermark, as from 3.7 (KIP-966).
    pub(crate) has_strict_min_isr: bool,
    /// Whether any bit of `throttled` is set.
    pub(crate) is_throttled: bool,
    /// Its topic.
    pub topic: TopicIndex,
    /// Transactional producers, once there is one.
    pub(crate) transactions: Option<Box<ProducerStates>>,
    /// Replaced leaders that have not yet applied the change.
    pub(crate) stale: Vec<StaleLeader>,
    /// The committed ISR, as the leader knows it.
    pub isr: Vec<BrokerIndex>,
    /// The ISR that the leader has proposed to the controller, until the response arrives.
    pub(crate) pending_isr: Option<Vec<BrokerIndex>>,
    /// Brokers that were removed from the assignment, but have not yet deleted their replica.
    leaving: Vec<BrokerIndex>,
    /// acks=all requests that wait for the high watermark.
    pub(crate) purgatory: Purgatory,
    /// All replicas, in assignment order.
    pub replicas: SmallVec<[Replica; 3]>,
    /// The log.
    pub log: Log,
    /// Topic configuration.
    pub settings: TopicSettings,
    /// The decompression cost of all batches appended so far.
    decompression: Decompression,
    /// Its segments, where the topic is not compacted.
    pub(crate) segments: Segments,
    /// Its segments, and what the cleaner left, where the topic is compacted.
    pub(crate) compaction: Option<Box<Compaction>>,
    producers: Producers,
    /// Injected errors to return for the next batches.
    pub(crate) injected: VecDeque<ErrorCode>,
    /// Its number in the topic.
    pub number: u32,
    /// Set while a reassignment is in progress.
    pub(crate) reassignment: Option<Box<Assignment>>,
    /// One bit for each broker that its topic throttles as a leader, and as a follower.
    pub(crate) throttled: [u128; 2],
    /// Where each leader epoch began in it.
    pub(crate) epochs: LeaderEpochs,
    /// Divergent tails: records that replicas hold but this log lacks.
    lines: Vec<Line>,
    lines_made: u32,
    /// Producer ids whose state is only counted: when they last wrote, to a second, and how many.
    retired: VecDeque<(SimTime, u64)>,
    /// The producer ids of background services, which are also only counted.
    pub(crate) background_ids: u32,
}

/// Producer states by producer index.
type Producers = Sparse<ProducerState, 0>;

/// How long decompressing takes a consumer, on average over all that was appended.
///
/// Simplification: batches of several codecs or depths in one partition all take this average.
#[derive(Clone, Copy, Debug, Default)]
struct Decompression {
    stored_bytes: u64,
    nanos: u64,
}

/// The requests that wait at one leader of a partition.
pub(crate) type Purgatory = SmallVec<[Waiting; 2]>;

/// A request waiting for replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Waiting {
    /// The waiting request.
    pub request: RequestId,
    /// The index of its batch for this partition.
    pub part: u16,
    /// The high watermark that it needs.
    pub(crate) required_offset: u64,
}

impl Partition {
    /// An empty partition on these replicas, the first of them leading.
    pub fn new(
        (topic, number): (TopicIndex, u32),
        settings: &TopicSettings,
        replicas: &[BrokerIndex],
        start_offset: u64,
        detail: HistoryDetail,
    ) -> Self {
        let leader = replicas.first().copied();
        let replica = |&broker| {
            let mut replica = Replica::new(broker, start_offset);
            replica.known_end_offset = Some(start_offset);
            if let Some(leader) = leader.filter(|&leader| leader != broker) {
                replica.source = Source::Fetching(leader, 0);
            }
            replica
        };
        Self {
            topic,
            number,
            settings: settings.clone(),
            has_strict_min_isr: true,
            replicas: replicas.iter().map(replica).collect(),
            log: Log::new(start_offset, detail),
            epochs: LeaderEpochs::new(start_offset),
            lines: Vec::new(),
            lines_made: 0,
            segments: Segments::default(),
            compaction: (settings.cleanup_policy.compacts() && detail == HistoryDetail::Records)
                .then(Box::default),
            high_watermark: start_offset,
            serving: replicas.first().map(|&leader| (leader, 0)),
            stale: Vec::new(),
            isr: replicas.to_vec(),
            pending_isr: None,
            reassignment: None,
            is_throttled: false,
            throttled: [0; 2],
            leaving: Vec::new(),
            purgatory: Purgatory::new(),
            injected: VecDeque::new(),
            decompression: Decompression::default(),
            producers: Producers::default(),
            retired: VecDeque::new(),
            background_ids: 0,
            transactions: None,
        }
    }

    /// Whether the partition was deleted with its topic.
    #[inline]
    pub(crate) fn is_deleted(&self) -> bool {
        self.replicas.is_empty()
    }

    /// Whether this broker serves as leader.
    #[inline]
    pub(crate) fn is_led_by(&self, broker: BrokerIndex) -> bool {
        self.serving.is_some_and(|(leader, _)| leader == broker)
    }

    /// The replica on a broker.
    #[inline]
    pub(crate) fn replica_mut(&mut self, broker: BrokerIndex) -> Option<&mut Replica> {
        self.replicas
            .iter_mut()
            .find(|replica| replica.broker == broker)
    }

    /// The replica on a broker.
    #[inline]
    pub(crate) fn replica(&self, broker: BrokerIndex) -> Option<&Replica> {
        self.replicas
            .iter()
            .find(|replica| replica.broker == broker)
    }

    /// The log end offset of a broker's replica.
    #[inline]
    pub(crate) fn replica_end(&self, broker: BrokerIndex) -> u64 {
        self.replica(broker).map_or(0, |replica| replica.end_offset)
    }

    /// Members of the ISR that have not caught up for longer than `lag_time`.
    pub(crate) fn laggards(
        &self,
        now: SimTime,
        lag_time: SimSpan,
    ) -> impl Iterator<Item = BrokerIndex> {
        let leader = self.serving.map(|(leader, _)| leader);
        let end_offset = self.log.end_offset();
        self.replicas
            .iter()
            .filter(move |replica| {
                Some(replica.broker) != leader
                    && self.isr.contains(&replica.broker)
                    && replica.known_end_offset != Some(end_offset)
                    && now.since(replica.caught_up) > lag_time
            })
            .map(|replica| replica.broker)
    }

    /// `min.insync.replicas`, from 3.7 at most the number of replicas.
    #[inline]
    pub(crate) fn effective_min_isr(&self) -> usize {
        if !self.has_strict_min_isr {
            return self.settings.min_insync_replicas as usize;
        }
        let replicas = self.replicas.len() - self.leaving.len();
        (self.settings.min_insync_replicas as usize).min(replicas)
    }

    /// The error for a batch that exceeds `max.message.bytes` or `segment.bytes`.
    pub(crate) fn judge_size(&self, part: &Part) -> Option<ErrorCode> {
        if part.bytes.max(part.stored_bytes) > self.settings.max_message_bytes {
            Some(ErrorCode::MessageTooLarge)
        } else if part.stored_bytes > self.settings.segment_bytes {
            Some(ErrorCode::RecordListTooLarge)
        } else {
            None
        }
    }

    /// Validates a batch's size, epoch and sequence before the leader appends it.
    #[inline]
    pub fn judge(&self, producer: ProducerIndex, part: &Part) -> Verdict {
        self.judge_with(&self.producers, producer, part)
    }

    fn judge_with(&self, producers: &Producers, producer: ProducerIndex, part: &Part) -> Verdict {
        if let Some(error) = self.judge_size(part) {
            return Verdict::Refuse(error);
        }
        if part.base_sequence < 0 {
            return Verdict::Append;
        }
        if self
            .transactions()
            .is_some_and(|it| it.has_open(part.producer_id))
        {
            return Verdict::Refuse(ErrorCode::InvalidTxnState);
        }
        let latest = producers.get(producer.index());
        let state = latest.and_then(|it| it.find(part.producer_id));
        // Without state any sequence is accepted.
        state.map_or(Verdict::Append, |state| state.judge(part))
    }

    /// Appends a batch at the leader, and returns its base offset.
    pub fn append(&mut self, producer: ProducerIndex, part: &Part, now: SimTime) -> u64 {
        let batch = batch_of(producer, part, Content::Plain);
        let base_offset = self.extend_log(batch, now);
        self.note_compression(part);
        if part.base_sequence >= 0 {
            remember(&mut self.producers, producer, part, (base_offset, now));
            self.retire_oldest(producer);
        }
        base_offset
    }

    /// Adds an appended batch to the consumers' decompression cost.
    pub(crate) fn note_compression(&mut self, part: &Part) {
        self.decompression.add(self.settings.compression, part);
    }

    /// Appends any kind of batch at the leader, assigning its offset and leader epoch.
    pub(crate) fn extend_log(&mut self, batch: LogBatch, now: SimTime) -> u64 {
        let (leader, leader_epoch) = self.serving.unwrap_or((BrokerIndex(u16::MAX), 0));
        let replicated = match self.replicas.as_slice() {
            [_] => self.log.end_offset(),
            replicas => replicas
                .iter()
                .map(|r| self.shared_end(r))
                .min()
                .unwrap_or(0),
        };
        let bytes = batch.bytes;
        let batch = LogBatch {
            leader_epoch,
            codec: self.settings.compression.of_batch(batch.codec),
            appended: now,
            ..batch
        };
        let base_offset = self.log.append(batch, replicated);
        let end_offset = self.log.end_offset();
        if let Some(replica) = self.replica_mut(leader) {
            replica.end_offset = end_offset;
            replica.known_end_offset = Some(end_offset);
        }
        let extent = (base_offset, bytes);
        match &mut self.compaction {
            Some(compaction) => compaction.note_append(&self.settings, extent, now),
            None => self.segments.note_append(&self.settings, extent, now),
        }
        base_offset
    }

    /// How long a consumer takes to decompress so many bytes of this log.
    pub(crate) fn decompression_time(&self, bytes: u64) -> SimSpan {
        let Decompression {
            stored_bytes,
            nanos,
        } = self.decompression;
        if nanos == 0 {
            return SimSpan::ZERO;
        }
        let nanos = u128::from(bytes) * u128::from(nanos) / u128::from(stored_bytes.max(1));
        SimSpan::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
    }

    /// Deletes the segments that exceed a retention limit. Returns the number of deleted records,
    /// if any.
    ///
    /// Source: `UnifiedLog.deleteOldSegments`.
    pub(crate) fn delete_old_segments(&mut self, limit: Retention, now: SimTime) -> Option<u64> {
        let start = self.start_after_retention(limit, now)?;
        self.segments.drop_before(start);
        Some(self.log.delete_before(start))
    }

    /// The log start offset that a retention check would set now; `None` if it deletes nothing.
    pub(crate) fn start_after_retention(&self, limit: Retention, now: SimTime) -> Option<u64> {
        if self.compaction.is_some() || !self.settings.cleanup_policy.deletes() {
            return None;
        }
        let ends = (self.high_watermark, self.log.end_offset());
        self.segments.too_much(limit, &self.settings, ends, now)
    }

    /// The states of the non-transactional producers.
    pub(crate) fn plain_producers(&self) -> impl Iterator<Item = &ProducerState> + '_ {
        self.producers
            .values()
            .iter()
            .flat_map(ProducerState::with_predecessors)
    }

    /// Removes the producers that have not written for `age` (`producer.id.expiration.ms`).
    pub(crate) fn expire_producers(&mut self, age: SimSpan, now: SimTime) -> Vec<ProducerIndex> {
        let mut expired = Vec::new();
        self.retired
            .retain(|(last_write, _)| now.since(*last_write) < age);
        self.producers.retain(|index, state| {
            let is_old = |state: &ProducerState| now.since(state.last_write()) >= age;
            state.predecessors.retain(|it| !is_old(it));
            let is_expired = is_old(state) && state.predecessors.is_empty();
            expired.extend(is_expired.then_some(ProducerIndex(index as u16)));
            !is_expired
        });
        expired
    }

    /// The records that survived compaction, at the start of the log.
    pub(crate) fn clean_records(&self) -> &[CleanRecord] {
        self.compaction
            .as_ref()
            .map_or(&[], |compaction| compaction.clean_records())
    }

    /// The records from an offset on that the log remembers: offset, producer and ordinal.
    pub(crate) fn records_from(
        &self,
        offset: u64,
    ) -> impl Iterator<Item = (u64, ProducerIndex, u64)> + '_ {
        let clean = self.clean_records();
        let first = clean.partition_point(|record| record.offset < offset);
        let clean = clean[first..].iter();
        let clean = clean.map(|record| (record.offset, record.producer, record.ordinal));
        let dirty = self.log.batches_from(offset).flat_map(move |batch| {
            let skipped = offset.saturating_sub(batch.base_offset);
            (skipped..u64::from(batch.records)).map(move |record_index| {
                let ordinal = batch.first_ordinal + record_index;
                (batch.base_offset + record_index, batch.producer, ordinal)
            })
        });
        clean.chain(dirty)
    }

    /// Records in the log now.
    pub(crate) fn records_kept(&self) -> u64 {
        match &self.compaction {
            None => self.log.end_offset() - self.log.start_offset(),
            Some(compaction) => {
                let dirty = self.log.end_offset() - self.log.oldest_remembered();
                compaction.clean_records().len() as u64 + dirty
            }
        }
    }

    /// Raises the high watermark as far as the ISR, including pending members, allows. Returns
    /// whether it moved. With strict min ISR, it stays while the ISR is below
    /// `min.insync.replicas`.
    pub(crate) fn advance_high_watermark(&mut self) -> bool {
        if self.has_strict_min_isr && self.isr.len() < self.effective_min_isr() {
            return false;
        }
        let Some(offset) = self.next_high_watermark() else {
            return false;
        };
        self.high_watermark = offset;
        if let Some(transactions) = &mut self.transactions {
            transactions.settle(offset);
        }
        true
    }

    /// Whether requests wait at a lone leader although the high watermark could move.
    pub(crate) fn is_stalled(&self) -> bool {
        self.isr.len() == 1
            && self.effective_min_isr() <= 1
            && !self.purgatory.is_empty()
            && self.next_high_watermark().is_some()
    }

    /// The lowest end offset that the leader knows of in the ISR, including pending members, if
    /// that is above the high watermark.
    fn next_high_watermark(&self) -> Option<u64> {
        let pending = self.pending_isr.as_deref().unwrap_or_default();
        let is_member = |broker| self.isr.iter().chain(pending).any(|it| *it == broker);
        let mut lowest = u64::MAX;
        for replica in self.replicas.as_slice() {
            // A follower that has not fetched yet holds the high watermark where it is.
            let end = replica.known_end_offset.unwrap_or(0);
            if end < lowest && is_member(replica.broker) {
                if end <= self.high_watermark {
                    return None;
                }
                lowest = end;
            }
        }
        (lowest < u64::MAX).then_some(lowest)
    }

    /// The size of the maximal ISR, which includes members that the controller has yet to confirm.
    pub(crate) fn maximal_isr(&self) -> usize {
        let pending = self.pending_isr.as_deref().unwrap_or_default();
        let joining = pending.iter().filter(|member| !self.isr.contains(member));
        self.isr.len() + joining.count()
    }

    /// Truncates the log and all state derived from it, and returns the removed batches.
    pub fn truncate(&mut self, offset: u64) -> Vec<LogBatch> {
        let gone = self.log.truncate(offset);
        self.epochs.truncate(self.log.end_offset());
        self.forget_beyond_end();
        self.recall_transactions(self.log.end_offset(), &[]);
        gone
    }

    /// Updates segments, replicas and producer state after the log was truncated or replaced.
    fn forget_beyond_end(&mut self) {
        let end_offset = self.log.end_offset();
        match &mut self.compaction {
            Some(compaction) => compaction.truncate(end_offset),
            None => self.segments.truncate(end_offset),
        }
        for replica in self.replicas.iter_mut().filter(|r| r.line.is_none()) {
            replica.end_offset = replica.end_offset.min(end_offset);
        }
        for replica in &mut self.replicas {
            replica.known_end_offset = replica.known_end_offset.map(|end| end.min(end_offset));
        }
        self.high_watermark = self.high_watermark.min(end_offset);
        self.recall_producers();
    }
}

impl Decompression {
    fn add(&mut self, stored: StoredCompression, part: &Part) {
        let codec = stored.of_batch(part.codec);
        let nanos = decompression_time_ns(codec, part.plain_bytes.into());
        self.stored_bytes += u64::from(part.stored_bytes);
        self.nanos = self.nanos.saturating_add(nanos);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kafka::settings::CompressionType;
    use crate::sim::ids::PartitionIndex;

    const P: ProducerIndex = ProducerIndex(0);

    fn partition() -> Partition {
        let topic = (TopicIndex(0), 0);
        let settings = TopicSettings::defaults();
        Partition::new(topic, &settings, &[BrokerIndex(0)], 0, HistoryDetail::Sums)
    }

    fn batch(epoch: i16, base_sequence: i32, records: u32) -> Part {
        Part {
            partition: PartitionIndex::of_first_topic(0),
            batch: 0,
            producer_id: 9,
            epoch,
            base_sequence,
            records,
            bytes: 100,
            plain_bytes: 100,
            stored_bytes: 100,
            codec: CompressionType::None,
            first_ordinal: 0,
            error: None,
            current_leader: None,
            base_offset: None,
            required_offset: 0,
        }
    }

    #[test]
    fn a_batch_sent_twice_is_a_duplicate_at_its_first_offset() {
        let mut partition = partition();
        partition.append(P, &batch(0, 0, 10), SimTime::ZERO);
        partition.append(P, &batch(0, 10, 5), SimTime::ZERO);
        assert_eq!(partition.judge(P, &batch(0, 10, 5)), Verdict::Duplicate(10));
    }

    #[test]
    fn the_sixth_last_batch_is_no_longer_recognised() {
        let mut partition = partition();
        for i in 0..6 {
            partition.append(P, &batch(0, i, 1), SimTime::ZERO);
        }
        assert_eq!(partition.judge(P, &batch(0, 1, 1)), Verdict::Duplicate(1));
        let refused = Verdict::Refuse(ErrorCode::OutOfOrderSequenceNumber);
        assert_eq!(partition.judge(P, &batch(0, 0, 1)), refused);
    }

    #[test]
    fn a_gap_in_the_sequence_is_refused() {
        let mut partition = partition();
        partition.append(P, &batch(0, 0, 1), SimTime::ZERO);
        let refused = Verdict::Refuse(ErrorCode::OutOfOrderSequenceNumber);
        assert_eq!(partition.judge(P, &batch(0, 2, 1)), refused);
    }

    #[test]
    fn a_new_producer_epoch_must_start_at_sequence_zero() {
        let mut partition = partition();
        partition.append(P, &batch(0, 0, 1), SimTime::ZERO);
        let refused = Verdict::Refuse(ErrorCode::OutOfOrderSequenceNumber);
        assert_eq!(partition.judge(P, &batch(1, 1, 1)), refused);
        assert_eq!(partition.judge(P, &batch(1, 0, 1)), Verdict::Append);
    }

    #[test]
    fn sequences_wrap_to_zero() {
        assert_eq!(next_sequence(i32::MAX, 1), 0);
        assert_eq!(next_sequence(i32::MAX - 1, 3), 1);
    }

    #[test]
    fn an_expired_producer_may_use_any_sequence_and_its_duplicates_are_not_detected() {
        let mut partition = partition();
        partition.append(P, &batch(0, 0, 2), SimTime::ZERO);
        let day = SimSpan::from_seconds(86_400);
        let almost = SimTime::from_seconds(86_399);
        assert_eq!(partition.expire_producers(day, almost), []);
        assert_eq!(partition.judge(P, &batch(0, 0, 2)), Verdict::Duplicate(0));
        assert_eq!(
            partition.expire_producers(day, SimTime::from_seconds(86_400)),
            [P]
        );
        assert_eq!(partition.judge(P, &batch(0, 7, 2)), Verdict::Append);
        assert_eq!(partition.judge(P, &batch(0, 0, 2)), Verdict::Append);
    }

    #[test]
    fn a_batch_above_segment_bytes_is_refused_with_record_list_too_large() {
        let mut partition = partition();
        partition.settings.segment_bytes = 99;
        let refused = Verdict::Refuse(ErrorCode::RecordListTooLarge);
        assert_eq!(partition.judge(P, &batch(0, 0, 2)), refused);
    }

    #[test]
    fn the_high_watermark_waits_for_every_replica_in_sync() {
        let topic = (TopicIndex(0), 0);
        let replicas = [BrokerIndex(0), BrokerIndex(1)];
        let settings = TopicSettings::defaults();
        let mut partition = Partition::new(topic, &settings, &replicas, 0, HistoryDetail::Sums);
        partition.append(P, &batch(0, 0, 10), SimTime::ZERO);
        assert!(!partition.advance_high_watermark());
        partition.replicas[1].known_end_offset = Some(4);
        assert!(partition.advance_high_watermark());
        assert_eq!(partition.high_watermark, 4);
    }
}
