//! Leader and follower transitions when a broker applies metadata.
//!
//! Source: `ReplicaManager.applyDelta`, `Partition.makeLeader` and `makeFollower`.
//!
//! A new leader keeps its whole log, including records above the high watermark, and starts from
//! the high watermark it knew as a follower. It learns its followers' offsets from their fetches.

use crate::sim::cluster::Cluster;
use crate::sim::cluster::broker::isr::IsrChange;
use crate::sim::fact::{Appended, Fact, Flow};
use crate::sim::ids::{BrokerIndex, PartitionIndex, ProducerIndex};
use crate::sim::log::batches::LogBatch;
use crate::sim::log::partition::Source;
use crate::sim::protocol::metadata::Image;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::SimTime;
use crate::sim::trace::{Trace, TraceStep};

impl Cluster {
    /// A broker applies the latest metadata: leaders first, then followers.
    pub(crate) fn on_metadata_applied(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        incarnation: u32,
    ) {
        let broker = &mut self.brokers[at.index()];
        let is_current = broker.image.version == self.controller.image().version;
        if broker.incarnation != incarnation || is_current || !broker.is_serving() {
            return;
        }
        let before = std::mem::replace(&mut broker.image, self.controller.shared_image());
        self.apply_configs(ctx.config, at);
        self.apply_leaders(ctx, at, &before);
        self.apply_followers(ctx, at);
        self.log_epochs(ctx, at, Some(&before));
        self.serve_fetchers_of(ctx, at);
        self.apply_coordinators(ctx, at);
    }

    fn apply_leaders(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, before: &Image) {
        let image = self.brokers[at.index()].image.clone();
        let mut is_led = vec![false; image.topics.len()];
        for index in self.brokers[at.index()].replica_of.clone() {
            let state = image.partition(index);
            if state.leader != Some(at) {
                continue;
            }
            if let Some(is_led) = is_led.get_mut(index.name().topic.index()) {
                *is_led = true;
            }
            let partition = &mut self.partitions[index.index()];
            let is_new = partition.serving != Some((at, state.epoch));
            if is_new {
                self.make_leader(ctx, (at, state.epoch), (index, &state.isr));
            } else if partition.pending_isr.is_none() {
                partition.isr.clone_from(&state.isr);
            }
            // A change of `min.insync.replicas` alone does not move the high watermark.
            let known = before.find(index).map(|it| it.partition_epoch);
            let is_changed = is_new || known != Some(state.partition_epoch);
            if is_changed && self.partitions[index.index()].advance_high_watermark() {
                self.check_purgatory(ctx, index);
            }
            self.propose_isr(ctx, (at, index), IsrChange::Expand);
        }
        let meters = &mut self.brokers[at.index()].meters;
        meters.keep_topics(|topic| is_led.get(topic) == Some(&true));
    }

    fn apply_followers(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        let image = self.brokers[at.index()].image.clone();
        let mut newly = Vec::new();
        for index in self.brokers[at.index()].replica_of.clone() {
            let state = image.partition(index);
            if state.leader == Some(at) {
                continue;
            }
            self.step_down(ctx, at, index);
            let source = self.partitions[index.index()].replica(at).map(|r| r.source);
            let follows = state
                .leader
                .zip(source)
                .is_some_and(|(leader, source)| source.is_of(leader, state.epoch));
            if !follows {
                newly.push(index);
            }
        }
        self.delete_replicas(at);
        newly.retain(|index| self.partitions[index.index()].replica(at).is_some());
        self.follow(ctx, at, &newly);
    }

    /// A broker deletes the replicas that a reassignment has taken from it.
    pub(super) fn delete_replicas(&mut self, at: BrokerIndex) {
        self.brokers[at.index()].replica_of.retain(|index| {
            let is_leaving = self.partitions[index.index()].is_leaving(at);
            if is_leaving {
                self.partitions[index.index()].delete_replica(at);
            }
            !is_leaving
        });
    }

    /// Ends a broker's leadership, if any, and fails the requests that wait at it.
    fn step_down(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, index: PartitionIndex) {
        let partition = &mut self.partitions[index.index()];
        if partition.is_led_by(at) {
            partition.vacate();
            self.check_purgatory(ctx, index);
        } else if partition.leads(at) {
            self.end_stale_leadership(ctx, (at, index));
        }
    }

    /// Makes a broker the leader: its replica becomes the partition's log.
    fn make_leader(
        &mut self,
        ctx: &mut Context<'_>,
        (at, epoch): (BrokerIndex, u32),
        (index, isr): (PartitionIndex, &[BrokerIndex]),
    ) {
        let partition = &mut self.partitions[index.index()];
        // A stale leader that is re-elected keeps the requests in its purgatory.
        let waiting = partition.step_down(at).map(|leader| leader.purgatory);
        if partition.serving.is_some_and(|(leader, _)| leader != at) {
            partition.depose();
        }
        let known = partition.replica(at).map_or(0, |r| r.high_watermark);
        let was_leading = partition.is_led_by(at);
        let switch = partition.switch_to(at);
        partition.serving = Some((at, epoch));
        partition.pending_isr = None;
        partition.isr = isr.to_vec();
        partition.purgatory.extend(waiting.into_iter().flatten());
        let end_offset = partition.log.end_offset();
        partition.epochs.begin(epoch, end_offset);
        if !was_leading {
            partition.high_watermark = known.min(end_offset);
        }
        for replica in &mut partition.replicas {
            let is_self = replica.broker == at;
            if is_self {
                // Ignore any fetch response still in flight from its time as a follower.
                replica.source = Source::Nobody;
            }
            replica.known_end_offset = is_self.then_some(end_offset);
            let is_in_sync = isr.contains(&replica.broker);
            replica.caught_up = if is_in_sync { ctx.now } else { SimTime::ZERO };
            replica.previous_fetch = (0, SimTime::ZERO);
        }
        emit_truncated(ctx, index, switch.gone);
        emit_restored(ctx, (at, index), &switch.back);
        self.check_purgatory(ctx, index);
        self.load_transactions(ctx, at, index);
    }

    /// Truncates a log at an offset that no replica exceeds, and reports the lost records.
    pub(crate) fn cut_log(&mut self, ctx: &mut Context<'_>, index: PartitionIndex, offset: u64) {
        let gone = self.partitions[index.index()].truncate(offset);
        emit_truncated(ctx, index, gone);
    }

    /// Drops all leaderships of a broker whose process has ended.
    pub(crate) fn resign_leadership(&mut self, at: BrokerIndex) {
        for index in self.brokers[at.index()].replica_of.clone() {
            let partition = &mut self.partitions[index.index()];
            partition.step_down(at);
            if partition.is_led_by(at) {
                partition.vacate();
            }
        }
    }
}

/// Emits the fact, traces and flows for truncated records.
fn emit_truncated(ctx: &mut Context<'_>, partition: PartitionIndex, gone: Vec<LogBatch>) {
    let Some(first) = gone.first() else { return };
    let records = gone.iter().map(|batch| u64::from(batch.records)).sum();
    let from_offset = first.base_offset;
    let fact = Fact::RecordsTruncated {
        partition,
        from_offset,
        records,
    };
    ctx.fact(Rank::CONTROLLER, fact);
    let is_record = |batch: &LogBatch| batch.producer != ProducerIndex::NOBODY;
    for batch in gone.into_iter().filter(is_record) {
        ctx.trace(Trace {
            at: ctx.now,
            producer: batch.producer,
            partition,
            first_ordinal: batch.first_ordinal,
            records: batch.records,
            step: TraceStep::Truncated {
                from_offset: batch.base_offset,
            },
        });
        let flow = Flow::Truncated {
            producer: batch.producer,
            partition,
            first_ordinal: batch.first_ordinal,
            records: batch.records,
        };
        ctx.outbox.cut(Rank::CONTROLLER, flow);
    }
}

/// Emits a stale leader's records as appended, because that broker has been re-elected.
fn emit_restored(
    ctx: &mut Context<'_>,
    (at, partition): (BrokerIndex, PartitionIndex),
    back: &[LogBatch],
) {
    let is_record = |batch: &&LogBatch| batch.producer != ProducerIndex::NOBODY;
    for batch in back.iter().filter(is_record) {
        let flow = Flow::Appended(Appended {
            producer: batch.producer,
            partition,
            first_ordinal: batch.first_ordinal,
            records: batch.records,
            bytes: batch.bytes,
            base_offset: batch.base_offset,
            at: ctx.now,
        });
        ctx.flow(Rank::broker(at), flow);
    }
}
