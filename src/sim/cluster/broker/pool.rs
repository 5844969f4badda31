//! A broker's request queue and the `num.io.threads` handlers that serve it in order.
//!
//! A request's service time is known when it is queued, so the pool needs no events of its own.
//! Source: `RequestChannel`, `KafkaRequestHandlerPool`.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};

use crate::sim::runtime::speedup::Speedup;
use crate::sim::time::{SimSpan, SimTime};

#[derive(Clone, Debug, Default)]
pub(crate) struct HandlerPool {
    /// When each busy handler is done with everything assigned to it.
    busy_until: BinaryHeap<Reverse<SimTime>>,
    /// When queued requests get a handler, and how many they are.
    queued_until: VecDeque<(SimTime, u32)>,
    /// The end of a garbage collection pause.
    paused_until: SimTime,
    threads: u32,
    /// The service time per handler so far, including what is still to be done.
    assigned: SimSpan,
}

impl HandlerPool {
    /// When a request that arrives now gets one of the handlers. [`HandlerPool::occupy`] follows.
    #[inline]
    pub(super) fn acquire(&mut self, now: SimTime, threads: u32) -> SimTime {
        self.acquire_for(1, now, threads)
    }

    /// Serves a number of requests that each take `service`, on as few handlers as finish them
    /// within `span`. `work` gets the first start, and returns until when it blocks that handler.
    /// Returns when all are done.
    pub(super) fn serve_many(
        &mut self,
        now: SimTime,
        threads: u32,
        (requests, service, span): (f64, SimSpan, SimSpan),
        work: impl FnOnce(SimTime) -> SimTime,
    ) -> SimTime {
        let nanos = requests * service.as_nanos() as f64;
        let handlers = (nanos / span.as_nanos() as f64).min(requests).ceil() as u32;
        let handlers = handlers.min(threads).max(1);
        let each = SimSpan::from_nanos(nanos as u64 / u64::from(handlers));
        let mut work = Some(work);
        let mut last = now;
        for _ in 0..handlers {
            let start = self.acquire_for(
                (requests / f64::from(handlers)).round() as u32,
                now,
                threads,
            );
            let done = (start + each).max(work.take().map_or(start, |it| it(start)));
            self.occupy(start, done);
            last = last.max(done);
        }
        last
    }

    #[inline]
    fn acquire_for(&mut self, requests: u32, now: SimTime, threads: u32) -> SimTime {
        self.threads = threads;
        let earliest = now.max(self.paused_until);
        let mut start = earliest;
        while let Some(&Reverse(free)) = self.busy_until.peek()
            && (free <= earliest || self.busy_until.len() >= threads as usize)
        {
            start = start.max(free);
            self.busy_until.pop();
        }
        while self.queued_until.front().is_some_and(|it| it.0 <= now) {
            self.queued_until.pop_front();
        }
        if start > now {
            self.queued_until.push_back((start, requests));
        }
        start
    }

    #[inline]
    pub(super) fn occupy(&mut self, start: SimTime, done: SimTime) {
        self.assigned += self.per_handler(done.since(start).as_nanos());
        self.busy_until.push(Reverse(done));
    }

    pub(super) fn speed_up(&mut self, now: SimTime, speedup: &Speedup) {
        let worked = self.busy(now);
        self.busy_until = self
            .busy_until
            .iter()
            .map(|&Reverse(done)| Reverse(speedup.apply(done)))
            .collect();
        for (start, _) in &mut self.queued_until {
            *start = speedup.apply(*start);
        }
        self.assigned = worked + self.remaining(now);
    }

    pub(super) fn pause_until(&mut self, until: SimTime) {
        self.paused_until = until;
    }

    /// Drops the queue when the process ends.
    pub(super) fn clear(&mut self, now: SimTime) {
        *self = Self {
            assigned: self.busy(now),
            ..Self::default()
        };
    }

    /// Requests that wait for a handler.
    pub fn queued(&self, now: SimTime) -> usize {
        let queued = self.queued_until.iter().filter(|it| it.0 > now);
        queued.map(|it| it.1 as usize).sum()
    }

    /// How long the last request in the queue still waits.
    pub(crate) fn queue_time(&self, now: SimTime) -> SimSpan {
        self.queued_until
            .back()
            .map_or(SimSpan::ZERO, |it| it.0.since(now))
    }

    /// The time that the average handler has worked so far.
    pub fn busy(&self, now: SimTime) -> SimSpan {
        SimSpan::from_nanos(
            self.assigned
                .as_nanos()
                .saturating_sub(self.remaining(now).as_nanos()),
        )
    }

    fn remaining(&self, now: SimTime) -> SimSpan {
        let from = now.max(self.paused_until);
        self.per_handler(
            self.busy_until
                .iter()
                .map(|it| it.0.since(from).as_nanos())
                .sum(),
        )
    }

    fn per_handler(&self, nanos: u64) -> SimSpan {
        SimSpan::from_nanos(nanos / u64::from(self.threads.max(1)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_waits_for_the_first_free_handler_when_all_are_busy() {
        let mut pool = HandlerPool::default();
        let starts = [30, 10, 10, 10].map(|millis| {
            let start = pool.acquire(SimTime::ZERO, 2);
            pool.occupy(start, start + SimSpan::from_millis(millis));
            start.as_millis()
        });
        assert_eq!(starts, [0, 0, 10, 20]);
        let now = SimTime::from_millis(15);
        assert_eq!((pool.queued(now), pool.busy(now).as_millis()), (1, 15));
    }
}
