//! Broker heap pressure from producer state: GC pauses and out-of-memory crashes.
//!
//! An approximation, not a model of a garbage collector: live data is a fixed base plus a fixed
//! size per producer id and replica. Above [`PRESSURE_FROM`] of the heap, handlers pause for a
//! growing share of each second. At 100% the process dies.

use crate::sim::cluster::Cluster;
use crate::sim::fact::symptom::Detail;
use crate::sim::ids::BrokerIndex;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::SimSpan;

/// Heap that one `ProducerStateEntry` retains. In the `threads` probe, a real broker used 270
/// bytes with one batch per producer id, and 414 with five.
const PRODUCER_ID_BYTES: u64 = 270;
const PRESSURE_FROM: f64 = 0.9;
/// The share of each second spent in pauses just before the heap runs out.
const PAUSE_SHARE_MAX: f64 = 0.9;
pub(crate) const HEAP_CHECK_INTERVAL: SimSpan = SimSpan::from_seconds(1);
pub(super) const UNLIMITED_HEAP: &str =
    "the broker's heap is unlimited; set `heap-size` in the scenario";

impl Cluster {
    /// `ProducerIdCount`: producer ids that the broker's replicas remember, counted per replica.
    pub(crate) fn producer_id_count(&self, at: BrokerIndex) -> u64 {
        let replicas = self.brokers[at.index()].replica_of.iter();
        replicas
            .map(|index| self.partitions[index.index()].producer_id_count())
            .sum()
    }

    /// The bytes of live data and of the heap, if the heap has a size.
    pub(crate) fn heap_bytes(&self, at: BrokerIndex) -> Option<(u64, u64)> {
        let heap = self.brokers[at.index()].heap;
        let size = heap.size?;
        let live = heap
            .used
            .saturating_add(self.producer_id_count(at) * PRODUCER_ID_BYTES);
        Some((live, size))
    }

    /// Live data as a share of the heap, if the heap has a size.
    pub(crate) fn heap_share(&self, at: BrokerIndex) -> Option<f64> {
        let (live, size) = self.heap_bytes(at)?;
        Some(live as f64 / size as f64)
    }

    pub(crate) fn on_heap_check(&mut self, ctx: &mut Context<'_>) {
        ctx.queue.push(
            ctx.now + HEAP_CHECK_INTERVAL,
            Rank::CONTROLLER,
            Event::HeapCheck,
        );
        self.continue_roll(ctx);
        for at in (0..self.brokers.len() as u16).map(BrokerIndex) {
            let share = self
                .heap_share(at)
                .filter(|_| self.brokers[at.index()].is_serving());
            match share {
                Some(share) if share >= 1.0 => {
                    let producer_ids = self.producer_id_count(at);
                    ctx.broker_symptom(at, Detail::OutOfMemory { producer_ids });
                    self.kill(ctx, at, 0);
                }
                Some(share) if share > PRESSURE_FROM => {
                    let pressure = (share - PRESSURE_FROM) / (1.0 - PRESSURE_FROM);
                    let nanos = HEAP_CHECK_INTERVAL.as_nanos() as f64
                        * PAUSE_SHARE_MAX
                        * pressure
                        * pressure;
                    let until = ctx.now + SimSpan::from_nanos(nanos as u64);
                    self.brokers[at.index()].handlers.pause_until(until);
                }
                _ => {}
            }
        }
    }

    pub(crate) fn resize_heap(&mut self, at: BrokerIndex, size: u64) -> Result<(), &'static str> {
        let heap = self.brokers[at.index()].heap.size.as_mut();
        *heap.ok_or(UNLIMITED_HEAP)? = size;
        Ok(())
    }
}
