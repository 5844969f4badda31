//! The transaction coordinator's completion of a transaction: writes COMMIT or ABORT markers to its
//! partitions, then its Complete record.
//!
//! Source: `TransactionMarkerChannelManager`, `TransactionMarkerRequestCompletionHandler`,
//! `KafkaApis.handleWriteTxnMarkersRequest`. Each pair of brokers has one request in flight, with
//! the markers of many transactions.
//!
//! Simplification: a failed marker is retried after [`MARKER_RETRY`], where Kafka retries at once.

use crate::compact::SortedMap;
use crate::kafka::error::ErrorCode;
use crate::kafka::transaction::{ProducerIdAndEpoch, TransactionResult, TransactionVersion};
use crate::sim::cluster::Cluster;
use crate::sim::cluster::transaction::metadata::Participant;
use crate::sim::cluster::transaction::peers::PeerRequest;
use crate::sim::cluster::transaction::state_log::Continuation;
use crate::sim::cluster::transaction::{IdIndex, Transactions};
use crate::sim::fact::Fact;
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::log::transactions::producer_states::Marker;
use crate::sim::protocol::PeerCallId;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::SimSpan;

/// A marker that could not be written is sent again after this long.
const MARKER_RETRY: SimSpan = SimSpan::from_millis(10);

/// A prepared commit or abort whose markers are being written.
#[derive(Clone, Debug)]
pub(crate) struct Completion {
    id_index: IdIndex,
    /// The coordinator.
    pub at: BrokerIndex,
    /// The participants that still lack their marker.
    left: SortedMap<Participant, MarkerStage>,
}

/// The progress of one marker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum MarkerStage {
    /// Waiting for a leader, or for a retry.
    Waiting,
    /// Queued for its leader, or in flight.
    Sent,
}

impl Transactions {
    /// The participants that still lack a marker; `None` unless the transaction is completing.
    pub(super) fn participants_left(&self, id_index: IdIndex) -> Option<Vec<Participant>> {
        let mut completions = self.completions.iter();
        let found = completions.find(|completion| completion.id_index == id_index)?;
        Some(found.left.keys().copied().collect())
    }
}

/// Markers from one broker for another.
#[derive(Clone, Debug, Default)]
pub(crate) struct MarkerQueue {
    waiting: Vec<MarkerOrder>,
    in_flight: u32,
}

/// One marker to be written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct MarkerOrder {
    id_index: IdIndex,
    participant: Participant,
    control: ControlRecord,
}

/// The contents of a control record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ControlRecord {
    /// The transaction's producer id, and the epoch that the marker carries.
    pub producer: ProducerIdAndEpoch,
    /// How the transaction ends.
    pub result: TransactionResult,
    /// The epoch of the coordinator that sends it.
    pub(crate) coordinator_epoch: u32,
    /// The transaction version under which the transaction ran.
    pub version: TransactionVersion,
}

/// A marker that waits for its replicas.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MarkerWait {
    partition: PartitionIndex,
    required_offset: u64,
    /// The call that it belongs to.
    pub call: PeerCallId,
    at: BrokerIndex,
}

impl Cluster {
    /// Starts sending markers to all participants, once the Prepare record is replicated.
    pub(super) fn begin_completion(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        id_index: IdIndex,
    ) {
        let Some(loaded) = &mut self.transactions.id_mut(id_index).loaded else {
            return;
        };
        loaded.pending = Some(loaded.metadata.complete(ctx.now).state);
        let participants = loaded.metadata.participants.iter();
        let left = participants.map(|&p| (p, MarkerStage::Waiting)).collect();
        let completions = &mut self.transactions.completions;
        completions.retain(|completion| completion.id_index != id_index);
        completions.push(Completion { id_index, at, left });
        self.go_on_completing(ctx, id_index);
    }

    /// Sends the waiting markers, or writes the Complete record if none is left.
    pub(in crate::sim::cluster) fn go_on_completing(
        &mut self,
        ctx: &mut Context<'_>,
        id_index: IdIndex,
    ) {
        let completions = &mut self.transactions.completions;
        let Some(completion) = completions
            .iter_mut()
            .find(|known| known.id_index == id_index)
        else {
            return;
        };
        // A deleted partition needs no marker.
        completion
            .left
            .retain(|participant, stage| match participant {
                Participant::Partition(index) if *stage == MarkerStage::Waiting => {
                    !self.partitions[index.index()].is_deleted()
                }
                _ => true,
            });
        let waiting = completion.left.iter();
        let waiting = waiting.filter(|(_, stage)| **stage == MarkerStage::Waiting);
        let waiting: Vec<Participant> = waiting.map(|(participant, _)| *participant).collect();
        let at = completion.at;
        let index = self.transactions.id(id_index).partition;
        if !self.partitions[index.index()].is_led_by(at) {
            // The new coordinator resumes the completion.
            self.forget_completion(id_index);
            return;
        }
        if !self.brokers[at.index()].is_serving() {
            return Self::complete_later(ctx, at, id_index);
        }
        let skips = ctx.config.kafka.skips_markers_without_leader();
        let mut has_leaderless = false;
        for participant in waiting {
            match (self.leader_of(ctx, at, participant), participant) {
                (Some(leader), _) => self.order_marker(ctx, (at, leader), id_index, participant),
                (None, Participant::Partition(index)) if skips => {
                    self.skip_marker(ctx, (at, id_index), index);
                    let completions = self.transactions.completions.iter_mut();
                    for completion in completions.filter(|known| known.id_index == id_index) {
                        completion.left.remove(&participant);
                    }
                }
                (None, _) => has_leaderless = true,
            }
        }
        let is_done = |known: &Completion| known.id_index == id_index && known.left.is_empty();
        if self.transactions.completions.iter().any(is_done) {
            self.complete(ctx, at, id_index);
        } else if has_leaderless {
            Self::complete_later(ctx, at, id_index);
        }
    }

    /// Drops a completion that has finished or moved to another coordinator.
    pub(super) fn forget_completion(&mut self, id_index: IdIndex) {
        let completions = &mut self.transactions.completions;
        completions.retain(|completion| completion.id_index != id_index);
    }

    fn complete_later(ctx: &mut Context<'_>, at: BrokerIndex, id_index: IdIndex) {
        let event = Event::TransactionCompletion(id_index);
        let later = ctx.now + MARKER_RETRY;
        ctx.queue.push(later, Rank::broker(at), event);
    }

    /// Writes the Complete record, once every participant has its marker.
    fn complete(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, id_index: IdIndex) {
        let appends = &self.transactions.appends;
        let is_writing = appends.iter().any(|append| append.completes(id_index));
        let Some(loaded) = &self.transactions.id(id_index).loaded else {
            return;
        };
        if is_writing || loaded.metadata.state.prepared().is_none() {
            return;
        }
        let target = Box::new(loaded.metadata.complete(ctx.now));
        self.write_state(ctx, (at, id_index), target, Continuation::Completed);
    }

    fn leader_of(
        &self,
        ctx: &Context<'_>,
        at: BrokerIndex,
        participant: Participant,
    ) -> Option<BrokerIndex> {
        match participant {
            Participant::Partition(index) => self.brokers[at.index()].image.find(index)?.leader,
            Participant::Offsets(group) => self.coordinator_of(ctx.config, group),
        }
    }

    fn order_marker(
        &mut self,
        ctx: &mut Context<'_>,
        (at, leader): (BrokerIndex, BrokerIndex),
        id_index: IdIndex,
        participant: Participant,
    ) {
        let id = self.transactions.id(id_index);
        let epoch = self.partitions[id.partition.index()].serving;
        let Some(loaded) = &id.loaded else { return };
        let metadata = &loaded.metadata;
        let Some(result) = metadata.state.prepared() else {
            return;
        };
        let control = ControlRecord {
            producer: metadata.producer(),
            result,
            coordinator_epoch: epoch.map_or(0, |(_, epoch)| epoch),
            version: metadata.version,
        };
        let order = MarkerOrder {
            id_index,
            participant,
            control,
        };
        let completions = self.transactions.completions.iter_mut();
        for completion in completions.filter(|known| known.id_index == id_index) {
            completion.left.insert(participant, MarkerStage::Sent);
        }
        let queue = self.transactions.queues.entry((at, leader)).or_default();
        queue.waiting.push(order);
        self.send_markers(ctx, (at, leader));
    }

    /// Sends the markers queued for a broker, unless a request is in flight.
    fn send_markers(&mut self, ctx: &mut Context<'_>, ends: (BrokerIndex, BrokerIndex)) {
        let queue = self.transactions.queues.entry(ends).or_default();
        if queue.in_flight > 0 || queue.waiting.is_empty() {
            return;
        }
        queue.in_flight = 1;
        let orders = std::mem::take(&mut queue.waiting);
        self.send_to_peer(ctx, ends, PeerRequest::Markers(orders));
    }

    /// Handles `WriteTxnMarkers` at a partition leader.
    pub(super) fn write_markers(
        &mut self,
        ctx: &mut Context<'_>,
        (at, call): (BrokerIndex, PeerCallId),
        orders: &[MarkerOrder],
    ) {
        let errors: Vec<_> = orders
            .iter()
            .map(|order| self.write_marker(ctx, (at, call), order).err())
            .collect();
        if let Some(kept) = self.transactions.peers.get_mut(call) {
            kept.errors.clone_from(&errors);
        }
        self.serve_fetchers_of(ctx, at);
        for index in orders.iter().filter_map(|it| it.participant.partition()) {
            self.check_purgatory(ctx, index);
        }
        self.respond_to_written_markers(ctx, call);
    }

    fn write_marker(
        &mut self,
        ctx: &mut Context<'_>,
        (at, call): (BrokerIndex, PeerCallId),
        order: &MarkerOrder,
    ) -> Result<(), ErrorCode> {
        let control = order.control;
        let index = match order.participant {
            Participant::Partition(index) => index,
            Participant::Offsets(group) => {
                return self.end_offsets(ctx, at, (group, control.producer), control.result);
            }
        };
        self.check_control_record((at, index), &control)?;
        let offset = self.write_control_record(ctx, (at, index), &control);
        self.transactions.marker_waits.push(MarkerWait {
            partition: index,
            required_offset: offset + 1,
            call,
            at,
        });
        Ok(())
    }

    /// Appends a control record at the leader, and returns its offset.
    pub(super) fn write_control_record(
        &mut self,
        ctx: &mut Context<'_>,
        (at, index): (BrokerIndex, PartitionIndex),
        control: &ControlRecord,
    ) -> u64 {
        let partition = &mut self.partitions[index.index()];
        let marker = Marker {
            offset: 0,
            producer: control.producer,
            result: control.result,
            coordinator_epoch: control.coordinator_epoch,
            at: ctx.now,
        };
        let offset = partition.append_marker(marker, control.version, ctx.now);
        if partition.advance_high_watermark() && !partition.purgatory.is_empty() {
            self.check_purgatory(ctx, index);
        }
        self.mark_dirty(index, at);
        let (producer_id, epoch) = control.producer;
        let fact = Fact::MarkerWritten {
            partition: index,
            offset,
            producer_id,
            epoch,
            result: control.result,
        };
        ctx.fact(Rank::broker(at), fact);
        offset
    }

    /// Completes waiting markers after the high watermark has moved or the leader has resigned.
    pub(super) fn complete_marker_waits(&mut self, ctx: &mut Context<'_>, index: PartitionIndex) {
        let partition = &self.partitions[index.index()];
        let high_watermark = partition.high_watermark;
        let serving = partition.serving;
        let mut done = Vec::new();
        let mut lost = Vec::new();
        self.transactions.marker_waits.retain(|wait| {
            if wait.partition != index {
                return true;
            }
            let is_led = serving.is_some_and(|(leader, _)| leader == wait.at);
            if is_led && high_watermark < wait.required_offset {
                return true;
            }
            done.push(wait.call);
            if !is_led {
                lost.push(*wait);
            }
            false
        });
        for wait in lost {
            self.refuse_marker(wait);
        }
        done.dedup();
        for call in done {
            self.respond_to_written_markers(ctx, call);
        }
    }

    /// Fails a marker whose leader resigned before replicating it, since it may be truncated.
    fn refuse_marker(&mut self, wait: MarkerWait) {
        let Some(call) = self.transactions.peers.get_mut(wait.call) else {
            return;
        };
        let PeerRequest::Markers(orders) = &call.request else {
            return;
        };
        let participant = Participant::Partition(wait.partition);
        for (order, error) in orders.iter().zip(&mut call.errors) {
            if order.participant == participant {
                error.get_or_insert(ErrorCode::NotLeaderOrFollower);
            }
        }
    }

    /// Responds to a call once none of its markers awaits replication.
    fn respond_to_written_markers(&mut self, ctx: &mut Context<'_>, call: PeerCallId) {
        let mut waits = self.transactions.marker_waits.iter();
        if waits.any(|wait| wait.call == call) {
            return;
        }
        if let Some(known) = self.transactions.peers.get(call) {
            let errors = known.errors.clone();
            self.respond_to_peer(ctx, call, errors);
        }
    }

    /// Handles the `WriteTxnMarkers` response at the coordinator.
    pub(super) fn on_markers_response(
        &mut self,
        ctx: &mut Context<'_>,
        (at, leader): (BrokerIndex, BrokerIndex),
        orders: &[MarkerOrder],
        errors: &[Option<ErrorCode>],
    ) {
        let queue = self.transactions.queues.entry((at, leader)).or_default();
        queue.in_flight = 0;
        let mut id_indexes: Vec<IdIndex> = Vec::new();
        let mut later: Vec<IdIndex> = Vec::new();
        for (order, error) in orders.iter().zip(errors) {
            let mut completions = self.transactions.completions.iter_mut();
            let own = |known: &&mut Completion| known.id_index == order.id_index && known.at == at;
            let Some(completion) = completions.find(own) else {
                continue;
            };
            match error {
                None => {
                    completion.left.remove(&order.participant);
                    id_indexes.push(order.id_index);
                }
                // A newer coordinator or producer epoch exists, so this coordinator stops.
                Some(ErrorCode::InvalidProducerEpoch | ErrorCode::TransactionCoordinatorFenced) => {
                }
                Some(_) => {
                    let stage = MarkerStage::Waiting;
                    completion.left.insert(order.participant, stage);
                    later.push(order.id_index);
                }
            }
        }
        self.send_markers(ctx, (at, leader));
        id_indexes.dedup();
        for id_index in id_indexes {
            let is_done = |known: &Completion| known.id_index == id_index && known.left.is_empty();
            if self.transactions.completions.iter().any(is_done) {
                self.go_on_completing(ctx, id_index);
            }
        }
        later.dedup();
        for id_index in later {
            Self::complete_later(ctx, at, id_index);
        }
    }
}
