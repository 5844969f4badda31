//! Buffers the engine's output, and computes the run's digest from its facts and flows.
//!
//! Each entity (broker, client or controller) hashes its own facts and flows in order, and the
//! run's digest chains those hashes by rank. It therefore does not depend on which producers ran
//! ahead. Observing the engine never changes it.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use crate::compact::Sort;
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::latency::RecordLatency;
use crate::sim::fact::log_event::LogEntry;
use crate::sim::fact::symptom::{Symptom, Symptoms};
use crate::sim::fact::{ErrorClass, Fact, Flow, Role, Stamped};
use crate::sim::ids::ProducerIndex;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::SimTime;
use crate::sim::trace::Trace;

/// The flow buffer never shrinks below this capacity.
const FLOWS_KEPT: usize = 8_192;

/// Whether there is a [`Flow::Truncated`] among flows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Cuts {
    /// No log was truncated.
    #[default]
    None,
    /// At least one log was truncated.
    Some,
}

/// Collects the engine's output until it is drained.
#[derive(Clone, Debug)]
pub(crate) struct Outbox {
    facts: Vec<Stamped>,
    /// The other lists of the next batch.
    pending: EventBatch,
    pub(crate) symptoms: Symptoms,
    entities: Vec<Entity>,
    /// Entities from this rank on enter the digest only once they have emitted a fact.
    first_added: usize,
}

#[derive(Clone, Debug, Default)]
struct Entity {
    digest: Mix,
    facts: u64,
}

impl Outbox {
    /// An empty outbox for entities with ranks below `ranks`.
    pub fn new(ranks: usize) -> Self {
        Self {
            facts: Vec::new(),
            pending: EventBatch::default(),
            symptoms: Symptoms::default(),
            entities: vec![Entity::default(); ranks],
            first_added: ranks,
        }
    }

    /// Makes room for the entities with ranks below `ranks`.
    pub(crate) fn reserve_ranks(&mut self, ranks: usize) {
        self.entities.resize(ranks, Entity::default());
    }

    /// Emits a fact of the entity `rank`. Its [`Role`] decides whether it enters the digest.
    pub fn fact(&mut self, at: SimTime, rank: Rank, fact: Fact) {
        let number = match fact.role() {
            Role::Effect => {
                let entity = &mut self.entities[rank.0 as usize];
                (at, &fact).hash(&mut entity.digest);
                entity.facts += 1;
                entity.facts - 1
            }
            Role::TrackedEffect => self.entities[rank.0 as usize].facts,
            Role::Cause | Role::Notice => 0,
        };
        self.facts.push(Stamped {
            at,
            rank: rank.0,
            number,
            fact,
        });
    }

    /// Records a symptom, and reports it unless it repeats a recent one.
    pub(crate) fn symptom(&mut self, at: SimTime, rank: Rank, symptom: Symptom) {
        if self.symptoms.record(at, &symptom) {
            self.fact(at, rank, Fact::Symptom(Arc::new(symptom)));
        }
    }

    pub(crate) fn log(&mut self, entry: LogEntry) {
        self.pending.log.push(entry);
    }

    pub(crate) fn repeated_refusals(
        &mut self,
        producer: ProducerIndex,
        class: ErrorClass,
        calls: u64,
    ) {
        let refusals = &mut self.pending.repeated_refusals;
        *refusals.entry((producer, class)).or_default() += calls;
    }

    /// Emits a flow of the entity `rank`, and adds it to the digest.
    #[inline]
    pub(crate) fn flow(&mut self, rank: Rank, flow: Flow) {
        flow.hash(&mut self.entities[rank.0 as usize].digest);
        self.pending.flows.push(flow);
    }

    /// Emits the latency of records that have got their result.
    #[inline]
    pub(crate) fn latency(&mut self, latency: RecordLatency) {
        self.pending.latencies.push(latency);
    }

    /// Emits a truncation flow of the entity `rank`.
    pub fn cut(&mut self, rank: Rank, flow: Flow) {
        self.pending.cuts = Cuts::Some;
        self.flow(rank, flow);
    }

    /// Emits a step for record traces, which does not enter the digest.
    #[inline]
    pub fn trace(&mut self, trace: Trace) {
        self.pending.traces.push(trace);
    }

    /// Moves everything up to `now` into `out`. Later events from producers that ran ahead stay.
    pub(crate) fn drain(&mut self, now: SimTime, out: &mut EventBatch) {
        hand_over(&mut self.pending.flows, &mut out.flows);
        hand_over(&mut self.pending.latencies, &mut out.latencies);
        out.traces.clear();
        out.repeated_refusals = std::mem::take(&mut self.pending.repeated_refusals);
        out.cuts = std::mem::take(&mut self.pending.cuts);
        std::mem::swap(&mut self.pending.traces, &mut out.traces);
        out.log = self.pending.log.extract_if(.., |it| it.at <= now).collect();

        // A client and its broker both report symptoms under the client's rank.
        self.facts.stable_sort_by_key(|it| {
            let symptom = it.fact.symptom().map(|it| it.kind);
            (it.at, it.fact.precedence(), it.rank, it.number, symptom)
        });
        let ready = self.facts.partition_point(|it| it.at <= now);
        out.facts.clear();
        out.facts.extend(self.facts.drain(..ready));
    }

    /// The digest of all facts and flows so far.
    pub fn digest(&self) -> u64 {
        let mut all = Mix::default();
        let (first, added) = self.entities.split_at(self.first_added);
        for entity in first.iter().chain(added.iter().filter(|it| it.facts > 0)) {
            all.write_u64(entity.digest.finish());
        }
        all.finish()
    }
}

/// Moves `pending` to `out`, and reuses the buffer of `out`.
fn hand_over<T>(pending: &mut Vec<T>, out: &mut Vec<T>) {
    // The end of a stall brings a burst, whose memory is needed elsewhere afterwards.
    let usual = (4 * out.len()).max(FLOWS_KEPT);
    out.clear();
    out.shrink_to(usual);
    std::mem::swap(pending, out);
}

/// A small fixed hash (multiply and fold), the same on every platform and toolchain.
#[derive(Clone, Debug)]
pub(crate) struct Mix(u64);

impl Default for Mix {
    fn default() -> Self {
        Self(0x243f_6a88_85a3_08d3)
    }
}

impl Hasher for Mix {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        for chunk in bytes.chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.write_u64(u64::from_le_bytes(word));
        }
    }

    #[inline]
    fn write_u64(&mut self, word: u64) {
        // The added constant keeps a state of zero from swallowing words.
        let product = u128::from(self.0 ^ word) * 0x9e37_79b9_7f4a_7c15;
        self.0 = ((product >> 64) as u64 ^ product as u64).wrapping_add(0xf39c_c060_5ced_c835);
    }

    // Every width enters as one 64-bit word: the default methods would go through native bytes.
    fn write_u8(&mut self, word: u8) {
        self.write_u64(u64::from(word));
    }
    #[inline]
    fn write_u16(&mut self, word: u16) {
        self.write_u64(u64::from(word));
    }
    #[inline]
    fn write_u32(&mut self, word: u32) {
        self.write_u64(u64::from(word));
    }
    fn write_i16(&mut self, word: i16) {
        self.write_u64(word as u64);
    }
    fn write_i32(&mut self, word: i32) {
        self.write_u64(word as u64);
    }
    fn write_i64(&mut self, word: i64) {
        self.write_u64(word as u64);
    }
    fn write_usize(&mut self, word: usize) {
        self.write_u64(word as u64);
    }
    #[inline]
    fn write_isize(&mut self, word: isize) {
        self.write_u64(word as u64);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::command::Command;
    use crate::sim::fact::Precedence;
    use crate::sim::ids::{GroupIndex, TopicIndex};

    #[test]
    fn the_digest_does_not_depend_on_the_order_between_entities() {
        let one = Rank(0);
        let two = Rank(1);
        let mut first = Outbox::new(2);
        first.fact(SimTime::ZERO, one, Fact::Ended);
        first.fact(SimTime::ZERO, two, Fact::Ended);
        let mut second = Outbox::new(2);
        second.fact(SimTime::ZERO, two, Fact::Ended);
        second.fact(SimTime::ZERO, one, Fact::Ended);
        assert_eq!(first.digest(), second.digest());
    }

    #[test]
    fn a_tracked_effect_is_emitted_but_does_not_change_the_digest() {
        let mut looked_at = Outbox::new(1);
        let mut alone = Outbox::new(1);
        let split = Fact::KeySplit {
            topic: TopicIndex(0),
            key: [].into(),
            partitions: vec![0, 1],
        };
        looked_at.fact(SimTime::ZERO, Rank(0), split);
        looked_at.fact(SimTime::ZERO, Rank(0), Fact::Ended);
        alone.fact(SimTime::ZERO, Rank(0), Fact::Ended);
        assert_eq!(looked_at.digest(), alone.digest());
        let mut out = EventBatch::default();
        looked_at.drain(SimTime::ZERO, &mut out);
        assert_eq!(out.facts.len(), 2);
    }

    #[test]
    fn the_digest_depends_on_times() {
        let mut first = Outbox::new(1);
        first.fact(SimTime::ZERO, Rank(0), Fact::Ended);
        let mut second = Outbox::new(1);
        second.fact(SimTime::from_millis(1), Rank(0), Fact::Ended);
        assert_ne!(first.digest(), second.digest());
    }

    #[test]
    fn simultaneous_events_come_out_as_causes_effects_and_notices() {
        let early = SimTime::from_millis(1);
        let late = SimTime::from_millis(2);
        let notice = Fact::ConfigNotSimulated("key".to_owned());
        let mut outbox = Outbox::new(2);
        outbox.fact(late, Rank(0), notice.clone());
        outbox.fact(late, Rank(0), Fact::Ended);
        outbox.fact(
            late,
            Rank(1),
            Fact::OperationApplied(Arc::new(Command::DeleteGroup(GroupIndex(0)).into())),
        );
        outbox.fact(early, Rank(1), notice);
        let mut out = EventBatch::default();
        outbox.drain(late, &mut out);
        let order = out.facts.iter().map(|it| (it.at, it.fact.precedence()));
        assert!(order.eq([
            (early, Precedence::Notice),
            (late, Precedence::Cause),
            (late, Precedence::Effect),
            (late, Precedence::Notice),
        ]));
    }

    #[test]
    fn facts_come_out_in_order_and_not_before_their_time() {
        let mut outbox = Outbox::new(2);
        outbox.fact(SimTime::from_millis(9), Rank(1), Fact::Ended);
        outbox.fact(SimTime::from_millis(3), Rank(1), Fact::Ended);
        outbox.fact(SimTime::from_millis(3), Rank(0), Fact::Ended);
        let mut out = EventBatch::default();
        outbox.drain(SimTime::from_millis(5), &mut out);
        let order: Vec<_> = out
            .facts
            .iter()
            .map(|s| (s.at.as_millis(), s.rank))
            .collect();
        assert_eq!(order, [(3, 0), (3, 1)]);
    }
}
