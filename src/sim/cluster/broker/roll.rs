//! Rolling restarts of brokers. No broker is stopped while another is down or a partition is
//! under-replicated.

use super::Process;
use super::heap::{HEAP_CHECK_INTERVAL, UNLIMITED_HEAP};
use crate::compact::{Sort, push_new};
use crate::sim::cluster::Cluster;
use crate::sim::command::BrokerFault;
use crate::sim::command::operation::BROKER_START;
use crate::sim::ids::BrokerIndex;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::{SimSpan, SimTime};

/// The waits of one broker's restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Pace {
    /// From its stop to its start.
    down: SimSpan,
    /// How long the cluster must have been healthy again before it is stopped.
    ready: SimSpan,
}

/// Kubernetes after a change to a `StatefulSet`, with `minReadySeconds` of 45.
const KUBERNETES: Pace = Pace {
    down: BROKER_START,
    ready: SimSpan::from_seconds(45),
};

/// A script that polls for under-replicated partitions.
const SCRIPT: Pace = Pace {
    down: SimSpan::ZERO,
    ready: SimSpan::from_seconds(2),
};

#[derive(Clone, Debug, Default)]
pub(in crate::sim::cluster) struct Roll {
    /// The next comes last.
    waiting: Vec<(BrokerIndex, Pace)>,
    /// The broker that it has stopped, and when it starts again.
    down: Option<(BrokerIndex, SimTime)>,
    /// The earliest time of the next stop.
    resumes: SimTime,
    /// Every stop so far.
    stops: Vec<(BrokerIndex, SimTime)>,
    /// Whether it has started the heap checks, which a cluster with unlimited heaps lacks.
    has_started_checks: bool,
}

impl Cluster {
    /// Adds a broker to the roll of Kubernetes, in which the last broker goes first. One that is
    /// down needs only its next start.
    pub(crate) fn roll(&mut self, at: BrokerIndex) -> Result<(), &'static str> {
        self.broker(at).heap.size.ok_or(UNLIMITED_HEAP)?;
        if !self.broker(at).is_stopping_or_down() {
            push_new(&mut self.roll.waiting, (at, KUBERNETES));
            self.roll.waiting.stable_sort_by_key(|&(broker, _)| broker);
        }
        Ok(())
    }

    /// Restarts a broker after those that wait already. One that is down is started at once,
    /// because the others could otherwise wait for it forever.
    pub(crate) fn restart_in_turn(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        if self.broker(at).is_stopping_or_down() {
            // It fails only if the broker cannot start, which then holds the roll up.
            let _started = self.start_when_down(ctx, at);
        } else if self.roll.waiting.iter().all(|&(broker, _)| broker != at) {
            self.roll.waiting.insert(0, (at, SCRIPT));
        }

        let has_checks = self.brokers.iter().any(|it| it.heap.size.is_some());
        if !has_checks && !std::mem::replace(&mut self.roll.has_started_checks, true) {
            let first = ctx.now + HEAP_CHECK_INTERVAL;
            ctx.queue.push(first, Rank::CONTROLLER, Event::HeapCheck);
        }
        self.continue_roll(ctx);
    }

    /// The brokers that the roll has yet to stop.
    pub(crate) fn brokers_to_roll(&self) -> usize {
        self.roll.waiting.len()
    }

    /// Whether a roll has a broker to stop, or waits for the last one to serve again.
    pub(crate) fn is_rolling(&self) -> bool {
        let is_back = |at| self.broker(at).process == Process::Up && self.is_unfenced(at);
        let last = self.roll.stops.last();
        !self.roll.waiting.is_empty() || last.is_some_and(|&(it, _)| !is_back(it))
    }

    /// How long the roll needs at its pace so far, with one turn to spare; zero without a roll.
    pub(crate) fn roll_time_left(&self, now: SimTime) -> SimSpan {
        let Roll { waiting, stops, .. } = &self.roll;
        let Some(&(_, start)) = stops.first().filter(|_| !waiting.is_empty()) else {
            return SimSpan::ZERO;
        };
        let finished = (stops.len() as u64 - 1).max(1);
        let turn = SimSpan::from_nanos(now.since(start).as_nanos() / finished);
        turn.times(waiting.len() as u64 + 2)
    }

    /// The times at which a roll stopped a broker.
    pub(crate) fn rolled_at(&self, at: BrokerIndex) -> impl Iterator<Item = SimTime> {
        let stops = self.roll.stops.iter();
        stops.filter(move |it| it.0 == at).map(|it| it.1)
    }

    /// Runs with each heap check.
    pub(super) fn continue_roll(&mut self, ctx: &mut Context<'_>) {
        if let Some((broker, _)) = self.roll.down.take_if(|it| it.1 <= ctx.now) {
            // It fails only if an operator has started the broker already.
            let _started = self.start_when_down(ctx, broker);
        }
        let Some(&(next, pace)) = self.roll.waiting.last() else {
            return;
        };
        if self.roll.down.is_some() || !self.is_healthy() {
            self.roll.resumes = ctx.now + pace.ready;
        } else if self.roll.resumes <= ctx.now
            && self.on_fault(ctx, next, BrokerFault::Stop).is_ok()
        {
            self.roll.waiting.pop();
            self.roll.stops.push((next, ctx.now));
            self.roll.down = Some((next, ctx.now + pace.down));
            self.roll.resumes = ctx.now + pace.down + pace.ready;
        }
    }

    fn is_healthy(&self) -> bool {
        let image = self.controller.image();
        let mut brokers = (0..self.brokers.len() as u16).map(BrokerIndex);
        brokers.all(|it| self.broker(it).is_serving() && self.is_unfenced(it))
            && self
                .partitions_in(image)
                .all(|it| self.is_fully_replicated(it))
    }
}
