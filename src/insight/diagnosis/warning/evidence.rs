//! The recent history on which warning checks are based: each producer's counters for the last ten
//! seconds, and the evidence about groups, rebalances and aborts.

use std::collections::VecDeque;

use super::consumer::PollTimeouts;
use super::replication::Moves;
use crate::compact::SortedSet;
use crate::insight::measurement::obstacle;
use crate::insight::observation::events::log::{exception_of, producer_of};
use crate::kafka::exception::ExceptionClass;
use crate::kafka::metric_name::ProducerMetric;
use crate::kafka::rdkafka_error::RdkafkaError;
use crate::sim::Simulation;
use crate::sim::fact::{BlockedOn, ErrorClass, Fact, Flow, Stamped};
use crate::sim::ids::{GroupIndex, ProducerIndex};
use crate::sim::time::{NANOS_PER_SECOND, SimSpan, SimTime};
use crate::sim::view::{GroupView, LoopState, ProducerView, ThreadState};

use super::aborts::AbortEvidence;
use super::group_evidence::GroupEvidence;
use super::progress::{Blocker, Progress};
use super::rebalances::RebalanceEvidence;

/// The length of the history, in seconds.
pub(super) const SECONDS: usize = 10;

/// The recent history of all producers and groups.
#[derive(Clone, Debug)]
pub(crate) struct Evidence {
    producers: Vec<ProducerEvidence>,
    groups: Vec<GroupEvidence>,
    pub(super) rebalances: RebalanceEvidence,
    pub(super) aborts: AbortEvidence,
    pub(crate) moves: Moves,
    pub(crate) poll_timeouts: PollTimeouts,
    /// The first sample of the present second.
    second: Option<SimTime>,
    groups_noted: Option<SimTime>,
    /// The first sample of the second before it.
    pub(super) previous_second: SimTime,
}

/// The recent history of one producer.
#[derive(Clone, Debug, Default)]
pub(super) struct ProducerEvidence {
    /// At the first sample of each of the last seconds, oldest first; [`SECONDS`] + 1 at most.
    seconds: VecDeque<Counts>,
    pub(super) counts: Counts,
    /// The latest refusal or failed delivery.
    last_failure: Option<Stamped>,
    pub(super) progress: Progress,
    /// Its `producer_byte_rate`, and when that was last raised.
    pub(super) quota: Option<(u64, Option<SimTime>)>,
}

/// A snapshot of a producer's cumulative counters and gauges.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Counts {
    pub(super) at: SimTime,
    pub(super) true_wait: SimSpan,
    pub(super) used_bytes: u64,
    pub(super) records_sent: u64,
    pub(super) records_acked: u64,
    pub(super) batches_acked: u64,
    pub(super) bytes_acked: u64,
    /// The time that acknowledged batches spent in the client, in the network, until the leader's
    /// append and in replication.
    pub(super) stages: [SimSpan; 4],
    pub(super) batches_retried: u64,
    pub(super) records_expired: u64,
    pub(super) records_lost_at_exit: u64,
    /// Samples of unfinished threads, and those that waited for acknowledgements.
    pub(super) samples: u64,
    pub(super) samples_in_acks: u64,
    /// `bufferpool-wait-ratio`.
    pub(super) wait_ratio: Option<f64>,
}

impl Evidence {
    pub(crate) fn new(producers: usize) -> Self {
        Self {
            producers: vec![ProducerEvidence::default(); producers],
            groups: Vec::new(),
            rebalances: RebalanceEvidence::default(),
            aborts: AbortEvidence::default(),
            poll_timeouts: PollTimeouts::default(),
            moves: Moves::default(),
            second: None,
            groups_noted: None,
            previous_second: SimTime::ZERO,
        }
    }

    pub(crate) fn add_producer(&mut self) {
        self.producers.push(ProducerEvidence::default());
    }

    pub(super) fn of(&self, producer: ProducerIndex) -> Option<&ProducerEvidence> {
        self.producers.get(producer.index())
    }

    /// The send at which the process exited, while it is down for that reason.
    pub(crate) fn fatal_send(
        &self,
        producer: ProducerIndex,
        simulation: &Simulation,
    ) -> Option<&Stamped> {
        let failure = self.of(producer)?.last_failure.as_ref();
        failure.filter(|_| simulation.has_exited_on_failure(producer))
    }

    pub(super) fn of_group(&self, group: GroupIndex) -> Option<&GroupEvidence> {
        self.groups.get(group.index())
    }

    /// The records per second written to a group's partitions, and the time that this covers.
    pub(crate) fn arrivals(&self, group: GroupIndex) -> Option<(f64, SimSpan)> {
        let evidence = self.of_group(group)?;
        (1..=SECONDS).rev().find_map(|seconds| {
            let (first, last) = evidence.over(seconds)?;
            let rate = last.written.saturating_sub(first.written) as f64 / seconds as f64;
            Some((rate, SimSpan::from_seconds(seconds as u64)))
        })
    }

    /// Samples the consumer groups, once per second.
    pub(crate) fn note_groups(&mut self, views: &[GroupView]) {
        // The end of a run is checked again.
        if self.second.is_some() && self.groups_noted == self.second {
            return;
        }
        self.groups_noted = self.second;
        self.groups.resize(views.len(), GroupEvidence::default());
        for (group, view) in self.groups.iter_mut().zip(views) {
            group.note(view);
        }
    }

    /// Records a fact. The order across entities does not matter.
    pub(crate) fn observe(&mut self, stamped: &Stamped) {
        self.rebalances.observe(stamped);
        self.aborts.observe(stamped);
        self.poll_timeouts.observe(stamped);
        if let Some((producer, _)) = producer_of(&stamped.fact).zip(exception_of(&stamped.fact))
            && let Some(evidence) = self.producers.get_mut(producer.index())
        {
            evidence.progress.last_error = Some(stamped.clone());
        }
        if let Fact::RecordRefused { producer, .. }
        | Fact::BatchFailed { producer, .. }
        | Fact::UnassignedFailed { producer, .. } = stamped.fact
            && let Some(evidence) = self.producers.get_mut(producer.index())
        {
            evidence.last_failure = Some(stamped.clone());
        }
        match stamped.fact {
            Fact::BatchRetried { producer, .. } => {
                self.count(producer, |counts| counts.batches_retried += 1);
            }
            Fact::BatchFailed {
                producer,
                records,
                ref exception,
                ..
            }
            | Fact::UnassignedFailed {
                producer,
                records,
                ref exception,
                ..
            } if is_expiry(exception.class) && !exception.is_request_timeout() => {
                self.count(producer, |counts| {
                    counts.records_expired += u64::from(records);
                });
            }
            Fact::ApplicationExited {
                producer,
                records_lost,
            } => {
                self.count(producer, |counts| {
                    counts.records_lost_at_exit += records_lost;
                });
            }
            _ => {}
        }
    }

    /// Records flows. The order across entities does not matter.
    pub(crate) fn observe_flows(&mut self, flows: &[Flow]) {
        for flow in flows {
            if let Flow::Appended(batch) = flow
                && let Some(evidence) = self.producers.get_mut(batch.producer.index())
            {
                evidence.progress.last_append = Some(batch.at);
            } else if let Flow::Acknowledged(batch) = flow
                && let Some(evidence) = self.producers.get_mut(batch.producer.index())
            {
                evidence.progress.last_ack = Some(batch.at);
                let counts = &mut evidence.counts;
                counts.batches_acked += 1;
                counts.records_acked += u64::from(batch.records);
                counts.bytes_acked += u64::from(batch.bytes);
                let [queued, network, append, replication] = &mut counts.stages;
                *queued += batch.drained.since(batch.created);
                *network += batch.arrived.since(batch.drained) + batch.at.since(batch.answered);
                *append += batch.appended.since(batch.arrived);
                *replication += batch.answered.since(batch.appended);
            }
        }
    }

    pub(crate) fn sample(&mut self, simulation: &Simulation, views: &[ProducerView]) {
        let now = simulation.now();
        let second = |at: SimTime| at.as_nanos() / NANOS_PER_SECOND;
        let is_new = self.second.map(second) != Some(second(now));
        self.aborts.sample(simulation);
        if is_new {
            self.previous_second = self.second.replace(now).unwrap_or(now);
            self.note_progress(simulation, views);
        }
        for index in simulation.exact_producers().map(ProducerIndex::index) {
            let (Some(producer), Some(view)) = (self.producers.get_mut(index), views.get(index))
            else {
                continue;
            };
            let counts = &mut producer.counts;
            for thread in &view.threads {
                counts.samples += u64::from(thread.state != ThreadState::Done);
                if let ThreadState::Blocked { on, .. } = thread.state {
                    counts.samples_in_acks += u64::from(on == BlockedOn::Acks);
                }
            }
            if is_new {
                counts.at = now;
                counts.true_wait = view.totals.true_wait;
                counts.used_bytes = view
                    .buffer
                    .total_bytes
                    .saturating_sub(view.buffer.available_bytes);
                counts.records_sent = view.totals.records_sent;
                counts.wait_ratio =
                    simulation.producer_metric(view.index, ProducerMetric::BufferpoolWaitRatio);
                if SECONDS < producer.seconds.len() {
                    producer.seconds.pop_front();
                }
                producer.seconds.push_back(producer.counts);
                producer.note_quota(view.index, simulation);
            }
        }
    }

    fn note_progress(&mut self, simulation: &Simulation, views: &[ProducerView]) {
        let stuck = (0..)
            .map(GroupIndex)
            .zip(&self.groups)
            .filter(|(_, it)| it.is_stuck);
        let starved: SortedSet<ProducerIndex> = stuck
            .flat_map(|(group, _)| simulation.sources_of(group))
            .filter(|it| simulation.consumer(it.consumer).application == LoopState::Polling)
            .map(|it| it.producer)
            .collect();
        let all = self.producers.iter_mut().zip(views);
        for (ProducerEvidence { progress, .. }, view) in
            all.filter(|it| simulation.focus().has_producer(it.1.index))
        {
            let error = progress.last_error.as_ref();
            let blocker =
                if error.is_some_and(|it| self.aborts.keeps_failing(view.index, it, simulation)) {
                    Some(Blocker::Aborts)
                } else {
                    starved.contains(&view.index).then_some(Blocker::Source)
                };
            progress.note(view, blocker, self.previous_second, simulation);
        }
    }

    fn count(&mut self, producer: ProducerIndex, change: impl FnOnce(&mut Counts)) {
        if let Some(producer) = self.producers.get_mut(producer.index()) {
            change(&mut producer.counts);
        }
    }
}

impl ProducerEvidence {
    fn note_quota(&mut self, producer: ProducerIndex, simulation: &Simulation) {
        let has_quotas = !simulation.quotas().is_empty();
        let quota = has_quotas.then(|| obstacle::quota(producer, simulation));
        self.quota = quota.flatten().map(|quota| {
            let rate = quota.producer_byte_rate;
            match self.quota {
                Some((before, _)) if before < rate => (rate, Some(simulation.now())),
                known => (rate, known.and_then(|(_, raised)| raised)),
            }
        });
    }

    /// The snapshot `seconds` before the latest one, and the latest; `None` if the run is younger.
    pub(super) fn over(&self, seconds: usize) -> Option<(&Counts, &Counts)> {
        let latest = self.seconds.back()?;
        let index = self.seconds.len().checked_sub(seconds + 1)?;
        Some((self.seconds.get(index)?, latest))
    }

    /// The increase of a counter over the retained history.
    pub(super) fn increase(&self, count: fn(&Counts) -> u64) -> u64 {
        count(&self.counts) - self.last(SECONDS).next().map_or(0, count)
    }

    /// The states of the last `seconds` + 1 seconds, oldest first.
    pub(super) fn last(&self, seconds: usize) -> impl Iterator<Item = &Counts> {
        self.seconds
            .iter()
            .skip(self.seconds.len().saturating_sub(seconds + 1))
    }
}

/// Whether this error means that the delivery timeout expired.
fn is_expiry(class: ErrorClass) -> bool {
    class == ExceptionClass::Timeout.into() || class == RdkafkaError::MsgTimedOut.into()
}
