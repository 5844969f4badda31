//! A stale partition leader, which is cut off or paused and so has not seen the new leader epoch.
//!
//! It keeps accepting `acks=0` and `acks=1` writes. `acks=all` writes wait for its old ISR, which
//! stops confirming once it follows the new leader. When the stale leader applies the new metadata,
//! it fails waiting requests with `NOT_LEADER_OR_FOLLOWER` and truncates its divergent tail.
//!
//! Simplification: consumers that still read from it do not get the records appended since then.

use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::log::batches::{Content, LogBatch};
use crate::sim::protocol::request::Part;
use crate::sim::time::SimTime;

use super::memory::{batch_of, remember};
use super::{Partition, Producers, Purgatory, Replica, Verdict};

/// The state of a stale leader.
#[derive(Clone, Debug)]
pub(crate) struct StaleLeader {
    /// The broker.
    pub broker: BrokerIndex,
    /// Its outdated leader epoch.
    pub epoch: u32,
    /// Its high watermark.
    pub high_watermark: u64,
    /// The in-sync replicas that it knows of.
    pub isr: Vec<BrokerIndex>,
    /// The ISR that it had proposed, which may have been accepted, so it waits for these too.
    pending_isr: Vec<BrokerIndex>,
    /// acks=all requests that wait at it.
    pub(crate) purgatory: Purgatory,
    /// Each replica's log end offset, as known from its fetches.
    known_ends: Vec<(BrokerIndex, Option<u64>)>,
    producers: Producers,
}

impl StaleLeader {
    /// Whether as many replicas are in sync as a write needs.
    pub(crate) fn has_enough(&self, min_isr: usize) -> bool {
        self.isr.len() >= min_isr
    }

    /// Whether the high watermark waits for this replica.
    fn awaits(&self, replica: BrokerIndex) -> bool {
        self.isr.contains(&replica) || self.pending_isr.contains(&replica)
    }

    fn know(&mut self, replica: BrokerIndex, end_offset: u64) {
        for (broker, known) in &mut self.known_ends {
            if *broker == replica {
                *known = Some(end_offset);
            }
        }
    }
}

impl Partition {
    /// Ends the current leadership. The broker keeps its high watermark as a follower.
    pub(crate) fn vacate(&mut self) {
        let Some((broker, _)) = self.serving.take() else {
            return;
        };
        let high_watermark = self.high_watermark;
        if let Some(replica) = self.replica_mut(broker) {
            replica.high_watermark = high_watermark;
        }
        self.pending_isr = None;
    }

    /// Turns the current leader into a stale leader, with a copy of its state.
    pub(crate) fn depose(&mut self) {
        let Some((broker, epoch)) = self.serving else {
            return;
        };
        let known_end = |replica: &Replica| (replica.broker, replica.known_end_offset);
        let known_ends = self.replicas.iter().map(known_end).collect();
        self.stale.push(StaleLeader {
            broker,
            epoch,
            high_watermark: self.high_watermark,
            isr: self.isr.clone(),
            pending_isr: self.pending_isr.take().unwrap_or_default(),
            purgatory: std::mem::take(&mut self.purgatory),
            known_ends,
            producers: self.producers.clone(),
        });
        self.vacate();
    }

    /// Removes and returns a stale leader that has learnt of its successor, or died.
    pub(crate) fn step_down(&mut self, broker: BrokerIndex) -> Option<StaleLeader> {
        let index = self
            .stale
            .iter()
            .position(|leader| leader.broker == broker)?;
        let leader = self.stale.remove(index);
        if let Some(replica) = self.replica_mut(broker) {
            replica.high_watermark = leader.high_watermark.min(replica.end_offset);
        }
        Some(leader)
    }

    /// Whether this broker acts as leader, current or stale.
    #[inline]
    pub(crate) fn leads(&self, broker: BrokerIndex) -> bool {
        self.is_led_by(broker) || self.stale_leader(broker).is_some()
    }

    /// The epoch in which this broker acts as leader, current or stale.
    pub(crate) fn leadership_of(&self, broker: BrokerIndex) -> Option<u32> {
        match self.serving {
            Some((leader, epoch)) if leader == broker => Some(epoch),
            _ => self.stale_leader(broker).map(|leader| leader.epoch),
        }
    }

    /// This broker's state as a stale leader, if it is one.
    pub(crate) fn stale_leader(&self, broker: BrokerIndex) -> Option<&StaleLeader> {
        self.stale.iter().find(|leader| leader.broker == broker)
    }

    /// The offset up to which consumers may read at this broker; `None` if it does not lead.
    pub(crate) fn readable_end(&self, broker: BrokerIndex) -> Option<u64> {
        if self.is_led_by(broker) {
            return Some(self.high_watermark);
        }
        let leader = self.stale_leader(broker)?;
        let shared = self.replica(broker).map(|r| self.shared_end(r));
        Some(leader.high_watermark.min(shared.unwrap_or(0)))
    }

    /// The high watermark at this leader, current or stale.
    #[inline]
    pub(crate) fn high_watermark_at(&self, broker: BrokerIndex) -> u64 {
        let stale = self.stale_leader(broker);
        stale.map_or(self.high_watermark, |leader| leader.high_watermark)
    }

    /// The `acks=all` requests that wait at this leader, current or stale.
    pub(crate) fn purgatory_at(&mut self, broker: BrokerIndex) -> &mut Purgatory {
        let stale = self.stale.iter_mut().find(|leader| leader.broker == broker);
        match stale {
            Some(leader) => &mut leader.purgatory,
            None => &mut self.purgatory,
        }
    }

    /// Whether this leader knows of as many in-sync replicas as acks=all needs.
    #[inline]
    pub(crate) fn has_enough_in_sync(&self, broker: BrokerIndex) -> bool {
        let min_isr = self.effective_min_isr();
        match self.stale_leader(broker) {
            Some(leader) => leader.has_enough(min_isr),
            None => self.isr.len() >= min_isr,
        }
    }

    /// Validates a batch at a stale leader; `None` if the broker is not one.
    #[inline]
    pub(crate) fn judge_stale(
        &self,
        broker: BrokerIndex,
        producer: ProducerIndex,
        part: &Part,
    ) -> Option<Verdict> {
        let leader = self.stale_leader(broker)?;
        Some(self.judge_with(&leader.producers, producer, part))
    }

    /// Appends a batch at a stale leader, and returns its base offset.
    pub(crate) fn append_stale(
        &mut self,
        (at, now): (BrokerIndex, SimTime),
        producer: ProducerIndex,
        part: &Part,
    ) -> u64 {
        let epoch = self.stale_leader(at).map_or(0, |leader| leader.epoch);
        let batch = LogBatch {
            leader_epoch: epoch,
            codec: self.settings.compression.of_batch(part.codec),
            appended: now,
            ..batch_of(producer, part, Content::Plain)
        };
        let base_offset = self.append_apart(at, batch);
        let Some(leader) = self.stale.iter_mut().find(|leader| leader.broker == at) else {
            return base_offset;
        };
        if part.base_sequence >= 0 {
            remember(&mut leader.producers, producer, part, (base_offset, now));
        }
        leader.know(at, base_offset + u64::from(part.records));
        self.advance_stale(at);
        base_offset
    }

    /// Records a follower's fetch at a stale leader. Returns whether its high watermark moved.
    pub(crate) fn note_stale_fetch(&mut self, leader: BrokerIndex, follower: BrokerIndex) -> bool {
        let end_offset = self.replica_end(follower);
        if let Some(stale) = self.stale.iter_mut().find(|stale| stale.broker == leader) {
            stale.know(follower, end_offset);
        }
        self.advance_stale(leader)
    }

    fn advance_stale(&mut self, broker: BrokerIndex) -> bool {
        let min_isr = self.effective_min_isr();
        let Some(leader) = self.stale.iter_mut().find(|leader| leader.broker == broker) else {
            return false;
        };
        if self.has_strict_min_isr && !leader.has_enough(min_isr) {
            return false;
        }
        let ends = leader.known_ends.iter();
        let members = ends.filter(|&&(broker, _)| leader.awaits(broker));
        let candidate = members.map(|&(_, end)| end).min().flatten();
        let moved = candidate.is_some_and(|end| end > leader.high_watermark);
        if let (true, Some(end)) = (moved, candidate) {
            leader.high_watermark = end;
        }
        moved
    }
}
