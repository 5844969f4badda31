//! ISR shrinks and expansions: the leader's `AlterPartition` requests and the controller's checks.
//!
//! A leader proposes a whole new ISR. Each broker has one request in flight, with all queued
//! partitions. Until the response arrives, a partition's ISR cannot change again, and a replica
//! that is joining or leaving counts as a member. Source: `Partition.maybeShrinkIsr`,
//! `maybeExpandIsr`, `AlterPartitionManager`, `ReplicationControlManager.alterPartition`.
//!
//! Simplifications: a caught-up follower is added when the leader learns that it is unfenced, where
//! a real leader checks on the next fetch; a leader that cannot reach the controller checks again
//! after [`REACH_AGAIN`], where a real one retries its request until it gets a response.

use crate::sim::cluster::Cluster;
use crate::sim::cluster::controller::change::Change;
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::protocol::metadata::{Image, Recovery};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::SimSpan;

/// The backoff of a leader that could not reach the controller.
const REACH_AGAIN: SimSpan = SimSpan::from_millis(100);

/// The retry backoff while there is no active controller (`AlterPartitionManager`).
const REQUEST_AGAIN: SimSpan = SimSpan::from_millis(50);

/// The kind of ISR change that a leader proposes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IsrChange {
    /// Remove the lagging followers.
    Shrink,
    /// Add the followers that have caught up.
    Expand,
}

/// A broker's requests to change ISRs.
#[derive(Clone, Debug, Default)]
pub(crate) struct IsrRequests {
    /// The proposals in the request in flight; empty if there is none.
    sent: Vec<Proposal>,
    /// The proposals queued for the next request.
    waiting: Vec<Proposal>,
    /// Whether a new check is scheduled because the controller was unreachable.
    retry: RetryScheduled,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum RetryScheduled {
    #[default]
    No,
    Yes,
}

/// A leader's proposed ISR for one partition.
#[derive(Clone, Debug)]
struct Proposal {
    partition: PartitionIndex,
    leader_epoch: u32,
    isr: Vec<BrokerIndex>,
}

impl Cluster {
    /// Task `isr-expiration`: followers that have not caught up for `replica.lag.time.max.ms`
    /// leave the ISR.
    pub(crate) fn on_isr_expiration(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        incarnation: u32,
    ) {
        let broker = &self.brokers[at.index()];
        if broker.incarnation != incarnation {
            return;
        }
        let lag_time = SimSpan::from_millis(broker.settings.replication.lag_time_max_ms);
        let event = Event::IsrExpiration {
            broker: at,
            incarnation,
        };
        let period = SimSpan::from_nanos((lag_time.as_nanos() / 2).max(1_000_000));
        ctx.queue.push(ctx.now + period, Rank::broker(at), event);
        if !broker.is_serving() {
            return;
        }
        for index in broker.replica_of.clone() {
            let partition = &self.partitions[index.index()];
            if partition.is_led_by(at) && partition.laggards(ctx.now, lag_time).next().is_some() {
                self.propose_isr(ctx, (at, index), IsrChange::Shrink);
            }
        }
    }

    /// Computes the new ISR at the leader, and proposes it to the controller if it differs.
    pub(crate) fn propose_isr(
        &mut self,
        ctx: &mut Context<'_>,
        (at, index): (BrokerIndex, PartitionIndex),
        change: IsrChange,
    ) {
        let partition = &self.partitions[index.index()];
        let Some((_, leader_epoch)) = partition.serving else {
            return;
        };
        if partition.pending_isr.is_some() {
            return;
        }
        if !self.reaches_controller(ctx, at) {
            return self.reach_again(ctx, at);
        }
        let isr = match change {
            IsrChange::Shrink => self.without_laggards(ctx, at, index),
            IsrChange::Expand => self.with_caught_up(ctx, at, index),
        };
        if isr == self.partitions[index.index()].isr {
            return;
        }
        self.log_shrink(ctx, (at, index), &isr);
        self.partitions[index.index()].pending_isr = Some(isr.clone());
        let requests = &mut self.brokers[at.index()].isr_requests;
        requests.waiting.push(Proposal {
            partition: index,
            leader_epoch,
            isr,
        });
        if requests.sent.is_empty() {
            self.send_proposals(ctx, at);
        }
    }

    fn reach_again(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        let broker = &mut self.brokers[at.index()];
        if std::mem::replace(&mut broker.isr_requests.retry, RetryScheduled::Yes)
            == RetryScheduled::No
        {
            let event = Event::IsrRetry {
                broker: at,
                incarnation: broker.incarnation,
            };
            ctx.queue
                .push(ctx.now + REACH_AGAIN, Rank::broker(at), event);
        }
    }

    /// Retries the ISR expansions of a broker that could not reach the controller.
    pub(crate) fn on_isr_retry(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        incarnation: u32,
    ) {
        let broker = &mut self.brokers[at.index()];
        if broker.incarnation != incarnation {
            return;
        }
        broker.isr_requests.retry = RetryScheduled::No;
        if !broker.is_serving() {
            return;
        }
        for index in broker.replica_of.clone() {
            let partition = &self.partitions[index.index()];
            if partition.is_led_by(at) && partition.isr.len() < partition.replicas.len() {
                self.propose_isr(ctx, (at, index), IsrChange::Expand);
            }
        }
    }

    /// The ISR without the lagging followers.
    fn without_laggards(
        &self,
        ctx: &Context<'_>,
        at: BrokerIndex,
        index: PartitionIndex,
    ) -> Vec<BrokerIndex> {
        let partition = &self.partitions[index.index()];
        let settings = &self.brokers[at.index()].settings.replication;
        let lag_time = SimSpan::from_millis(settings.lag_time_max_ms);
        let laggards: Vec<_> = partition.laggards(ctx.now, lag_time).collect();
        let members = partition.isr.iter();
        members
            .filter(|member| !laggards.contains(member))
            .copied()
            .collect()
    }

    /// The ISR plus the live followers that have reached both the high watermark and the start
    /// offset of the leader epoch. Only a fetch adds a follower, so one that has stopped fetching
    /// stays out, even if the high watermark has stopped with it.
    fn with_caught_up(
        &self,
        ctx: &Context<'_>,
        at: BrokerIndex,
        index: PartitionIndex,
    ) -> Vec<BrokerIndex> {
        let partition = &self.partitions[index.index()];
        let broker = &self.brokers[at.index()];
        let epoch_start = partition.epochs.latest().map_or(0, |e| e.start_offset);
        let needed = partition.high_watermark.max(epoch_start);
        let lag_time = SimSpan::from_millis(broker.settings.replication.lag_time_max_ms);
        let mut isr = partition.isr.clone();
        for replica in &partition.replicas {
            let has_caught_up = replica.known_end_offset.is_some_and(|end| end >= needed);
            let is_alive = broker.image.unfenced[replica.broker.index()]
                && !self.controller.is_in_controlled_shutdown(replica.broker);
            let is_silent = replica.known_end_offset != Some(partition.log.end_offset())
                && ctx.now.since(replica.previous_fetch.1) > lag_time;
            let is_wanted =
                has_caught_up && is_alive && !is_silent && !partition.is_leaving(replica.broker);
            if is_wanted && !isr.contains(&replica.broker) {
                isr.push(replica.broker);
            }
        }
        isr
    }

    fn send_proposals(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        let broker = &mut self.brokers[at.index()];
        broker.isr_requests.sent = std::mem::take(&mut broker.isr_requests.waiting);
        if broker.isr_requests.sent.is_empty() {
            return;
        }
        let event = Event::AlterPartition {
            broker: at,
            incarnation: broker.incarnation,
        };
        let arrives = ctx.now + ctx.network.latency(ctx.network.controller(at));
        ctx.queue.push(arrives, Rank::broker(at), event);
    }

    /// Handles a broker's `AlterPartition` request at the controller.
    pub(crate) fn on_alter_partition(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        incarnation: u32,
    ) {
        let broker = &self.brokers[at.index()];
        if broker.incarnation != incarnation {
            return;
        }
        if !self.is_controlled(ctx) {
            let event = Event::AlterPartition {
                broker: at,
                incarnation,
            };
            let retry = ctx.now + REQUEST_AGAIN;
            return ctx.queue.push(retry, Rank::broker(at), event);
        }
        let mut image: Option<Image> = None;
        let linger = SimSpan::from_millis(broker.settings.controller.append_linger_ms);
        for proposal in &broker.isr_requests.sent.clone() {
            let current = image.as_ref().unwrap_or(self.controller.image());
            if !self.may_be_isr(current, at, proposal) {
                continue;
            }
            let image = image.get_or_insert_with(|| self.controller.image().clone());
            image.partitions[proposal.partition.index()].recovery = Recovery::Recovered;
            let change = Change {
                isr: Some(proposal.isr.clone()),
                ..Change::default()
            };
            self.change_partition(image, proposal.partition, change);
        }
        let responded = ctx.now + linger + ctx.network.latency(ctx.network.controller(at));
        let event = Event::IsrAltered {
            broker: at,
            incarnation,
        };
        if let Some(image) = image {
            self.publish(ctx, image);
        }
        ctx.queue.push(responded, Rank::CONTROLLER, event);
    }

    /// The controller's checks (`validateAlterPartitionData`): the broker leads in that epoch, and
    /// every added broker is an active, assigned replica.
    fn may_be_isr(&self, image: &Image, at: BrokerIndex, proposal: &Proposal) -> bool {
        let state = image.partition(proposal.partition);
        let partition = &self.partitions[proposal.partition.index()];
        let joins = proposal.isr.iter().filter(|b| !state.isr.contains(b));
        let mut joins = joins.copied();
        state.leader == Some(at)
            && state.epoch == proposal.leader_epoch
            && joins.all(|broker| {
                self.controller.is_active(image, broker)
                    && partition.assignment().any(|it| it == broker)
            })
    }

    /// Handles the `AlterPartition` response at the leader: applies the confirmed ISRs, and sends
    /// the proposals queued meanwhile.
    pub(crate) fn on_isr_altered(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        incarnation: u32,
    ) {
        let broker = &mut self.brokers[at.index()];
        if broker.incarnation != incarnation {
            return;
        }
        let sent = std::mem::take(&mut broker.isr_requests.sent);
        let is_controller = self.active_controller() == Some(at);
        for proposal in sent {
            let index = proposal.partition;
            let partition = &mut self.partitions[index.index()];
            if partition.serving != Some((at, proposal.leader_epoch)) {
                continue;
            }
            let state = self.controller.image().partition(index);
            // A deposed leader keeps its proposal until the new metadata arrives, so it commits
            // nothing that the proposed members lack (`NEW_LEADER_ELECTED`).
            if state.leader != Some(at) {
                continue;
            }
            partition.pending_isr = None;
            if state.epoch == proposal.leader_epoch {
                let meters = &mut self.brokers[at.index()].meters;
                // Kafka ignores a response that the new metadata overtook, as it does when the
                // leader is the active controller (`Partition.submitAlterPartition`).
                if state.isr == proposal.isr && !is_controller {
                    meters.isr_shrinks += u64::from(state.isr.len() < partition.isr.len());
                    meters.isr_expands += u64::from(state.isr.len() > partition.isr.len());
                }
                partition.isr.clone_from(&state.isr);
            }
            if partition.advance_high_watermark() {
                self.check_purgatory(ctx, index);
            }
            self.log_isr(ctx, (at, index), &proposal.isr);
            self.propose_isr(ctx, (at, index), IsrChange::Expand);
        }
        if self.brokers[at.index()].isr_requests.sent.is_empty() {
            self.send_proposals(ctx, at);
        }
    }
}
