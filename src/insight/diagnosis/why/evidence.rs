//! Remembers which faults recently delayed or interrupted a producer, so that root-cause analysis
//! can explain records that fail after their fault has ended.

use std::sync::Arc;

use super::actions::attribute_to;
use super::history::Applied;
use super::{Cause, Context, Effect, Explanation};
use crate::compact::SortedMap;
use crate::insight::observation::ledger::DuplicateCause;
use crate::kafka::error::ErrorCode;
use crate::sim::command::property::joins;
use crate::sim::command::{BrokerFault, Command, LinkFault};
use crate::sim::config::Peer;
use crate::sim::fact::BlockedOn;
use crate::sim::ids::{BrokerIndex, PartitionIndex, ProducerIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{ProcessState, ProducerView};

/// The time between two explanations of a delay.
const REVIEW: SimSpan = SimSpan::from_millis(200);
/// How long after a brief fault a client may notice it.
const AFTERMATH: SimSpan = SimSpan::from_seconds(2);
/// How long a fault accounts for further retries that have no cause of their own.
const RETRIES: SimSpan = SimSpan::from_seconds(30);
/// Faults that are remembered for one producer.
const DELAYS_MAX: usize = 4;

/// An event that made a client retry or lose records.
#[derive(Clone, Copy, Debug)]
pub(super) enum Interruption {
    /// A batch's attempt failed, with the broker's error if there was one.
    Error(PartitionIndex, Option<ErrorCode>),
    Disconnect(BrokerIndex),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Evidence {
    /// The latest interruption of each kind since the last update.
    unexplained: SortedMap<DuplicateCause, Interruption>,
    /// The partition that last lost records of this producer, and when.
    pub(super) truncated: Option<(PartitionIndex, SimTime)>,
    /// The fault behind the latest interruption of each kind.
    interrupted: SortedMap<DuplicateCause, (Explanation, SimTime)>,
    /// The fault behind the latest failure that had one.
    pub(super) failed: Option<(Explanation, SimTime)>,
    /// The cause of the latest failure or refusal.
    pub(super) last_error: Option<Explanation>,
    delays: Vec<Delay>,
    /// When a delay was last explained, and since when the producer had been waiting then.
    delayed: Option<(SimTime, SimTime)>,
    /// The fault that last added to the present delay, unless that began without a fault.
    origin: Option<Arc<Applied>>,
}

/// A fault that was seen to delay the producer.
#[derive(Clone, Debug)]
struct Delay {
    cause: Explanation,
    first: SimTime,
    last: SimTime,
}

impl Evidence {
    pub(super) fn is_due(&self, now: SimTime) -> bool {
        self.delayed.is_none_or(|(at, _)| REVIEW <= now.since(at))
    }

    pub(super) fn explain_delay(
        &mut self,
        context: Context<'_>,
        producer: ProducerIndex,
        since: SimTime,
    ) {
        let now = context.simulation.now();
        let is_new = self
            .delayed
            .replace((now, since))
            .is_none_or(|(at, _)| at < since && AFTERMATH < now.since(at));
        self.origin.take_if(|_| is_new);
        let Some(cause) = context.fault(context.delay_cause(producer)) else {
            return;
        };
        let is_onset = |fault: &Applied| is_new && fault.at <= since + REVIEW;
        if self.origin.is_some() || cause.command.as_deref().is_some_and(is_onset) {
            self.origin.clone_from(&cause.command);
        }
        let is_same = |it: &Delay| it.cause.ends_like(&cause);
        let known = self.delays.iter().position(is_same);
        let first = known.map_or(now, |index| self.delays.remove(index).first);
        if self.delays.len() == DELAYS_MAX {
            self.delays.remove(0);
        }
        self.delays.push(Delay {
            cause: cause.dated(now),
            first,
            last: now,
        });
    }

    /// The fault since which the producer has not caught up.
    pub(super) fn backlog_origin(&self, now: SimTime) -> Option<&Applied> {
        let (at, _) = self.delayed?;
        self.origin
            .as_deref()
            .filter(|_| now.since(at) <= AFTERMATH)
    }

    /// The chain of [`Evidence::backlog_origin`], unless the load has changed since.
    pub(super) fn draining(
        &self,
        context: Context<'_>,
        producer: ProducerIndex,
    ) -> Option<Explanation> {
        let origin = self
            .backlog_origin(context.simulation.now())
            .filter(|it| context.has_same_load(producer, it.at))?;
        let mut causes = self.delays.iter().map(|it| &it.cause);
        causes
            .find(|it| it.command() == Some((origin.at, &origin.step)))
            .cloned()
    }

    pub(super) fn note(&mut self, interruption: Interruption) {
        let kind = match interruption {
            Interruption::Error(_, Some(error)) => DuplicateCause::of_retry(error),
            _ => DuplicateCause::Disconnect,
        };
        self.unexplained.insert(kind, interruption);
    }

    pub(super) const fn has_unexplained(&self) -> bool {
        !self.unexplained.is_empty()
    }

    pub(super) fn explain_interruptions(&mut self, context: Context<'_>, producer: ProducerIndex) {
        let now = context.simulation.now();
        for (&kind, &interruption) in &std::mem::take(&mut self.unexplained) {
            match context.interruption(producer, interruption, self) {
                Some(cause) => drop(self.interrupted.insert(kind, (cause.dated(now), now))),
                // Retries can outlast their fault, but not by much.
                None => self
                    .interrupted
                    .retain(|it, (_, at)| *it != kind || now.since(*at) <= RETRIES),
            }
        }
    }

    /// The fault behind the latest interruption of this kind, or else of any, and when that was.
    pub(super) fn interrupted(
        &self,
        kind: Option<DuplicateCause>,
    ) -> Option<(Explanation, SimTime)> {
        let latest = || self.interrupted.values().max_by_key(|it| it.1);
        kind.and_then(|it| self.interrupted.get(&it))
            .or_else(latest)
            .cloned()
    }

    /// The fault that last delayed or interrupted the producer, and when.
    pub(super) fn latest(&self) -> Option<(Explanation, SimTime)> {
        let delay = self.delays.last().map(|it| (it.cause.clone(), it.last));
        delay
            .into_iter()
            .chain(self.interrupted(None))
            .max_by_key(|(_, at)| *at)
    }

    /// The fault that delayed the producer for the longest part of the time since `since`.
    pub(super) fn longest_delay(&self, since: SimTime) -> Option<Explanation> {
        let delays = self.delays.iter().filter(|it| since <= it.last);
        let longest = delays.max_by_key(|it| it.last.since(it.first.max(since)))?;
        Some(longest.cause.clone())
    }

    /// [`Evidence::longest_delay`] for the wait that is in progress or has just ended.
    pub(super) fn recent_delay(&self, now: SimTime) -> Option<Explanation> {
        let (at, since) = self.delayed?;
        self.longest_delay(since)
            .filter(|_| now.since(at) <= AFTERMATH)
    }
}

impl Context<'_> {
    /// The start of a producer's current wait, if that is long enough to be a delay.
    pub(super) fn delay(self, view: &ProducerView) -> Option<SimTime> {
        let now = self.simulation.now();
        let age = view.oldest_age();
        let waits = [age.map(|age| now - age), view.longest_wait().map(|it| it.1)];
        let since = waits.into_iter().flatten().min();
        if view.state == ProcessState::Paused {
            return since.or(Some(now));
        }
        since.filter(|&since| self.simulation.latency_limit(view.index).latency < now.since(since))
    }

    /// The cause of a producer's current delay.
    pub(super) fn delay_cause(self, producer: ProducerIndex) -> Cause {
        let view = self.simulation.producer(producer);
        match view.longest_wait() {
            _ if view.state != ProcessState::Running => {
                Cause::Effect(Effect::ProcessStopped(producer))
            }
            Some((BlockedOn::Metadata { .. }, _)) => Cause::Effect(Effect::NoMetadata(producer)),
            Some((BlockedOn::Transaction(_), _)) => Cause::Effect(Effect::Coordinator(producer)),
            _ => self.first_obstacle(&view),
        }
    }

    /// The chain from `cause`, if it ends at a fault.
    pub(super) fn fault(self, cause: Cause) -> Option<Explanation> {
        Some(self.follow(cause)).filter(|it| it.is_fault)
    }

    /// The fault behind an interruption that has just happened.
    pub(super) fn interruption(
        self,
        producer: ProducerIndex,
        interruption: Interruption,
        evidence: &Evidence,
    ) -> Option<Explanation> {
        let now = self.simulation.now();
        let (partition, error, broker) = match interruption {
            Interruption::Error(partition, error) => {
                let leader = self.simulation.partition_state(partition).leader;
                (Some(partition), error, leader)
            }
            Interruption::Disconnect(broker) => (None, None, Some(broker)),
        };
        let partitions = partition.as_slice();
        let injected = || self.fault(self.injected(partition, error, broker));
        let outage = || {
            let cause = match (broker, partition) {
                (Some(broker), _) => self.outage(producer, broker, partitions)?,
                (None, partition) => Cause::Effect(Effect::Leaderless(partition?)),
            };
            self.fault(cause)
        };
        let deposed = || {
            let (former, at) = self.insight.history.former_leader(partition?)?;
            let is_recent = now.since(at) <= AFTERMATH || self.is_unavailable(former);
            is_recent.then(|| self.fault(Cause::Effect(Effect::Deposed(partition?, former))))?
        };
        let finding = || self.fault(self.producer_condition(producer)?);
        let brief = || self.fault(self.brief_fault(producer, broker?));
        let delay = || evidence.recent_delay(now);
        let slow = || self.fault(self.obstacle(producer, broker?, partitions));
        let is_timeout = error == Some(ErrorCode::RequestTimedOut);
        injected()
            .filter(|it| it.is_recent(now))
            .or_else(|| delay().filter(|_| is_timeout))
            .or_else(outage)
            .or_else(finding)
            .or_else(brief)
            .or_else(deposed)
            .or_else(delay)
            .or_else(injected)
            .or_else(slow)
    }

    /// The `inject` command that gave this error, or that closed an `acks=0` connection.
    pub(super) fn injected(
        self,
        partition: Option<PartitionIndex>,
        error: Option<ErrorCode>,
        broker: Option<BrokerIndex>,
    ) -> Cause {
        self.caused_by(|command| {
            let Command::Inject {
                error: injected,
                partition: name,
                ..
            } = *command
            else {
                return false;
            };
            let target = self.simulation.find_partition(name);
            match partition {
                Some(_) => target == partition && error == Some(injected),
                None => {
                    target.is_some_and(|it| self.simulation.partition_state(it).leader == broker)
                }
            }
        })
    }

    /// A fault that closed this connection just now, and may be over already.
    fn brief_fault(self, producer: ProducerIndex, broker: BrokerIndex) -> Cause {
        let ends = (Peer::Producer(producer), Peer::Broker(broker));
        let change = self.last_change(|it| match it.step {
            Command::Link(a, b, LinkFault::Reset | LinkFault::Refuse) => {
                joins((a, b), ends).then_some(true)
            }
            Command::Broker(other, BrokerFault::DiskFull) => (other == broker).then_some(true),
            _ => it.takes_down(broker).then_some(true),
        });
        let now = self.simulation.now();
        attribute_to(change.filter(|it| now.since(it.applied.at) <= AFTERMATH))
    }
}

impl Explanation {
    /// Whether the root cause occurred within the last [`AFTERMATH`].
    pub(super) fn is_recent(&self, now: SimTime) -> bool {
        let at = self.chain.last().and_then(|root| root.at);
        at.is_some_and(|at| now.since(at) <= AFTERMATH)
    }
}
