//! The Java producer's idempotence state: producer id, epoch and per-partition sequence numbers
//! (`TransactionManager`, `TxnPartitionMap`). A non-transactional producer requests its id and
//! bumps its epoch here; a transactional one gets both from `transaction`.

use crate::kafka::transaction::ProducerIdAndEpoch;
use crate::sim::log::partition::next_sequence;
use crate::sim::producer::java::accumulator::{Accumulator, Queue, Sequences};
use crate::sim::producer::java::batch::BatchId;

/// The client's producer id, and pending epoch bumps.
#[derive(Clone, Debug)]
pub(crate) struct Idempotence {
    /// Whether the client has a producer id.
    pub state: ProducerIdState,
    /// Queues whose in-flight batches are renumbered under a bumped epoch.
    pub(crate) rewrite: Vec<u32>,
    /// Queues with an expired retry whose outcome is unknown.
    unresolved: Vec<u32>,
}

/// Whether there is a producer id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ProducerIdState {
    /// `enable.idempotence=false`.
    Off,
    /// None yet: no data is sent.
    Wanted,
    /// `InitProducerId` is in flight.
    Requested,
    /// The request was dropped by a failed authentication, and is never made again.
    Lost,
    /// The id has been assigned.
    Ready {
        /// The id.
        producer_id: i64,
        /// Its epoch.
        epoch: i16,
    },
    /// A fatal error has stopped all sending.
    Failed,
}

/// Whether a head batch may be drained now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Gate {
    /// The batch may be drained.
    Open,
    /// No, and the node's drain pass ends here.
    Shut,
}

impl Idempotence {
    /// The state of a new client.
    pub fn new(enabled: bool) -> Self {
        let state = if enabled {
            ProducerIdState::Wanted
        } else {
            ProducerIdState::Off
        };
        Self {
            state,
            rewrite: Vec::new(),
            unresolved: Vec::new(),
        }
    }

    /// Whether sequences are in use.
    pub fn is_on(&self) -> bool {
        self.state != ProducerIdState::Off
    }

    /// Whether the producer id state allows Produce requests.
    pub(crate) fn lets_data_pass(&self) -> bool {
        matches!(
            self.state,
            ProducerIdState::Off | ProducerIdState::Ready { .. }
        )
    }

    /// Whether the next sender pass has no producer id or sequence work to do.
    pub(crate) fn is_at_rest(&self) -> bool {
        self.lets_data_pass() && self.rewrite.is_empty() && self.unresolved.is_empty()
    }

    /// Producer id and epoch, or (-1, -1).
    pub fn current(&self) -> (i64, i16) {
        match self.state {
            ProducerIdState::Ready { producer_id, epoch } => (producer_id, epoch),
            _ => (-1, -1),
        }
    }

    /// Whether a queue's head may go (`shouldStopDrainBatchesForPartition`).
    pub fn gate(&self, queue: &Queue, accumulator: &Accumulator, head: BatchId) -> Gate {
        let ProducerIdState::Ready { producer_id, epoch } = self.state else {
            return if self.is_on() { Gate::Shut } else { Gate::Open };
        };
        let batch = accumulator.batches.get(head);
        let has_sequence = batch.base_sequence >= 0;
        let is_stale = queue.sequences.producer_id != (producer_id, epoch);
        let blocked = if has_sequence {
            queue.unfinished.front() != Some(&head)
        } else {
            (is_stale && !queue.unfinished.is_empty()) || queue.sequences.unresolved.is_some()
        };
        if blocked { Gate::Shut } else { Gate::Open }
    }

    /// Gives a batch its sequence, when it is drained for the first time.
    pub(crate) fn assign(&self, accumulator: &mut Accumulator, id: BatchId) {
        let ProducerIdState::Ready { producer_id, epoch } = self.state else {
            return;
        };
        let batch = accumulator.batches.get_mut(id);
        if batch.base_sequence >= 0 {
            return;
        }
        let sequences = &mut accumulator.queues[batch.queue as usize].sequences;
        if sequences.producer_id != (producer_id, epoch) {
            *sequences = Sequences::starting((producer_id, epoch), 0);
        }
        batch.base_sequence = sequences.next;
        batch.producer_id = producer_id;
        batch.epoch = epoch;
        sequences.next = next_sequence(sequences.next, batch.records as i32);
    }

    /// Asks for a bumped epoch because of this queue; it happens at the sender's next turn.
    pub(crate) fn request_bump(&mut self, queue: u32) {
        let is_alive = self.is_on() && self.state != ProducerIdState::Failed;
        if is_alive && !self.rewrite.contains(&queue) {
            self.rewrite.push(queue);
        }
    }

    /// Bumps the epoch if requested, renumbering in-flight batches from 0. Returns whether it did.
    pub(crate) fn bump(&mut self, accumulator: &mut Accumulator) -> bool {
        let ProducerIdState::Ready { producer_id, epoch } = &mut self.state else {
            return false;
        };
        if self.rewrite.is_empty() {
            return false;
        }
        if *epoch == i16::MAX {
            self.state = ProducerIdState::Wanted;
            return false;
        }
        *epoch += 1;
        let current = (*producer_id, *epoch);
        for queue_index in std::mem::take(&mut self.rewrite) {
            let mut next = 0;
            for id in accumulator.queues[queue_index as usize].unfinished.clone() {
                let batch = accumulator.batches.get_mut(id);
                batch.base_sequence = next;
                (batch.producer_id, batch.epoch) = current;
                next = next_sequence(next, batch.records as i32);
            }
            accumulator.queues[queue_index as usize].sequences = Sequences::starting(current, next);
        }
        true
    }

    /// Adopts the id and epoch that the coordinator assigned.
    pub(crate) fn adopt(&mut self, (producer_id, epoch): ProducerIdAndEpoch) {
        self.state = ProducerIdState::Ready { producer_id, epoch };
    }

    /// Forgets unresolved sequences (`resetSequenceNumbers`).
    pub(crate) fn reset_sequences(&mut self, accumulator: &mut Accumulator) {
        for queue_index in std::mem::take(&mut self.unresolved) {
            accumulator.queues[queue_index as usize]
                .sequences
                .unresolved = None;
        }
    }

    /// Lowers the sequences of the batches after a failed transactional batch
    /// (`adjustSequencesDueToFailedBatch`).
    pub(crate) fn close_gap(accumulator: &mut Accumulator, queue: u32, failed: (i32, u32)) {
        let base = failed.0;
        let records = failed.1 as i32;
        let unfinished = accumulator.queues[queue as usize].unfinished.clone();
        for id in unfinished {
            let batch = accumulator.batches.get_mut(id);
            if batch.base_sequence > base {
                batch.base_sequence -= records;
            }
        }
        let sequences = &mut accumulator.queues[queue as usize].sequences;
        if sequences.next > base {
            sequences.next -= records;
        }
    }

    /// Requests an epoch bump for partitions whose sequences cannot be resolved
    /// (`maybeResolveSequences`).
    pub fn resolve(&mut self, accumulator: &mut Accumulator) {
        if self.unresolved.is_empty() {
            return;
        }
        for queue_index in self.lost(accumulator) {
            self.request_bump(queue_index);
        }
    }

    /// Resolves sequences in a transaction. Returns whether any cannot be resolved.
    pub(crate) fn resolve_in_transaction(&mut self, accumulator: &mut Accumulator) -> bool {
        !self.lost(accumulator).is_empty()
    }

    /// Resolves queues with nothing in flight, and returns those with unacknowledged sequences.
    fn lost(&mut self, accumulator: &mut Accumulator) -> Vec<u32> {
        let mut lost = Vec::new();
        if self.unresolved.is_empty() {
            return lost;
        }
        for queue_index in std::mem::take(&mut self.unresolved) {
            let queue = &mut accumulator.queues[queue_index as usize];
            if queue.sequences.unresolved.is_none() {
                continue;
            }
            if !queue.unfinished.is_empty() {
                self.unresolved.push(queue_index);
                continue;
            }
            let is_acked = queue.sequences.next == next_sequence(queue.sequences.last_acked, 1);
            queue.sequences.unresolved = None;
            if !is_acked {
                lost.push(queue_index);
            }
        }
        lost
    }

    /// Marks the outcome of an expired retry as unknown (`markSequenceUnresolved`).
    pub(crate) fn leave_unresolved(&mut self, accumulator: &mut Accumulator, id: BatchId) {
        let batch = accumulator.batches.get(id);
        let next = next_sequence(batch.base_sequence, batch.records as i32);
        let sequences = &mut accumulator.queues[batch.queue as usize].sequences;
        let known = sequences.unresolved.map_or(next, |known| known.max(next));
        sequences.unresolved = Some(known);
        if !self.unresolved.contains(&batch.queue) {
            self.unresolved.push(batch.queue);
        }
    }
}
