//! A histogram of latencies in microseconds that can be read for the whole run or its last seconds.

use std::sync::Arc;

use crate::kafka::histogram::{Histogram, Union};
use crate::sim::time::SimSpan;

pub(super) const WINDOW: SimSpan = SimSpan::from_seconds(5);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Period {
    Run,
    /// The current [`WINDOW`] and the one before it.
    Recent,
}

/// What one of kdrill's own latency metrics measures.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Percentile {
    pub(crate) population: Population,
    pub(crate) period: Period,
    /// From 0 to 1, which is the maximum.
    pub(crate) quantile: f64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Population {
    /// Only those that were acknowledged.
    Batches,
    /// Also those that failed or still wait.
    Records,
}

/// Snapshots share the windows that have ended.
#[derive(Clone, Debug, Default)]
pub(super) struct Windowed {
    current: Histogram,
    previous: Arc<Histogram>,
    /// All windows before the current one.
    ended: Arc<Histogram>,
}

impl Windowed {
    #[inline]
    pub(super) fn add(&mut self, latency: SimSpan, count: u32) {
        self.current.add(micros(latency), count.into());
    }

    /// Adds the records of `other`, each in its own window, but all with this latency.
    pub(super) fn add_all(&mut self, other: &Self, latency: SimSpan) {
        let add = |own: &mut Histogram, other| own.add(micros(latency), Union::of([other]).count());
        add(&mut self.current, &other.current);
        add(Arc::make_mut(&mut self.previous), &other.previous);
        add(Arc::make_mut(&mut self.ended), &other.ended);
    }

    pub(super) fn roll(&mut self) {
        if !self.current.is_empty() {
            Arc::make_mut(&mut self.ended).merge(&self.current);
        }
        self.previous = Arc::new(std::mem::take(&mut self.current));
    }

    pub(super) fn over(&self, period: Period) -> [&Histogram; 2] {
        match period {
            Period::Run => [&self.ended, &self.current],
            Period::Recent => [&self.previous, &self.current],
        }
    }

    /// Includes the shared windows, because snapshots are seldom within one window of each other.
    pub(super) fn bytes(&self) -> usize {
        self.current.bytes() + self.previous.bytes() + self.ended.bytes()
    }
}

#[inline]
pub(crate) const fn micros(span: SimSpan) -> u64 {
    span.as_nanos() / 1_000
}
