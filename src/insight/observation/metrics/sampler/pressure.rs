//! Scores each producer's backpressure from its buffer fill, blocking and errors, and chooses the
//! producer that the dashboard follows.
//!
//! The choice depends only on samples, so it is the same at any frame rate and after a rewind.

use std::cmp::Reverse;

use crate::insight::observation::ledger::Ledger;
use crate::insight::observation::metrics::latency::by_record::RecordLatencies;
use crate::insight::observation::metrics::reading::Reading;
use crate::sim::Simulation;
use crate::sim::fact::BlockedOn;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{ProcessState, ProducerTotals, ProducerView, ThreadState};

/// Rates cover the last complete interval of this length.
pub(super) const RATE_INTERVAL: SimSpan = SimSpan::from_seconds(1);
/// A producer is followed for at least this long, unless it exits.
const HOLD: SimSpan = SimSpan::from_seconds(3);
/// Scores that differ by less than this are equal.
const NOISE: f64 = 0.05;
/// Another producer takes over once its score is this many times higher.
const LEAD: f64 = 1.25;
/// A buffer that never reaches this fill is idle.
const IDLE_FILL: f64 = 0.02;
/// At or above this fill, a refusal is attributed to a full buffer.
const NEARLY_FULL: f64 = 0.9;
/// The batch age that scores highest, in seconds.
const AGE_MAX: f64 = 10.0;
/// From this score on, present pressure outranks another producer's past harm.
const PRESSING: f64 = 0.25;
/// For this long, late records outrank another producer's earlier ones.
const RECENT: SimSpan = SimSpan::from_seconds(10);
/// Up to this many producers are compared by their applications' behaviour too.
pub(crate) const COMPARED_MAX: usize = 8;

/// The worst that has happened to a producer, in ascending order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Harm {
    None,
    /// Its records were late although it has a rate limit. The peak latency is in powers of two, so
    /// that producers with the same problem do not take turns.
    Late {
        is_recent: bool,
        peak: u32,
    },
    /// It has created more clients than one restart explains.
    ClientChurn,
    Behind,
    DuplicatedOrReordered,
    FailedOrRefused,
    LostOrAbandoned,
}

/// The load on one producer.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Load {
    /// Used share of the buffer or queue.
    pub(crate) fill: f64,
    /// Share of thread time spent waiting for buffer space.
    pub(crate) wait_ratio: f64,
    /// Failed and refused records per second.
    pub(crate) error_rate: f64,
    /// Accepted records per second.
    pub(crate) send_rate: f64,
    /// `None` while the producer has no client.
    pub(crate) score: Option<f64>,
    /// The first sample by which the buffer or queue had been full.
    pub(crate) first_full: Option<SimTime>,
    baseline: ProducerTotals,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Pressure {
    /// By producer index.
    pub(crate) loads: Vec<Load>,
    pub(crate) followed: usize,
    /// Whether any buffer has filled noticeably, or any `send()` has blocked, so far.
    pub(crate) was_seen: bool,
    held_until: SimTime,
    interval_start: SimTime,
}

impl Pressure {
    pub(super) fn sample(&mut self, reading: &Reading<'_>, now: SimTime) {
        self.loads.resize(reading.producers.len(), Load::default());
        let elapsed = now.since(self.interval_start);
        for producer in reading.simulation.exact_producers() {
            let load = &mut self.loads[producer.index()];
            let view = &reading.producers[producer.index()];
            if elapsed >= RATE_INTERVAL {
                load.end_interval(view, elapsed.as_seconds());
                self.interval_start = now;
            }
            let blocked = load.wait_ratio.max(is_stuck(view, now).into());
            load.fill = view.fill().0;
            load.score = matches!(view.state, ProcessState::Running | ProcessState::Paused)
                .then(|| load.fill + blocked + load.delivery_score(view));
            if load.first_full.is_none() && has_been_full(view, load.fill) {
                load.first_full = Some(now);
            }
            self.was_seen |= load.fill >= IDLE_FILL || blocked > 0.0;
        }
        self.follow(now);
    }

    /// The producer to show: the one under pressure, or else the first with the worst harm so far.
    /// `is_behind` tells whether a producer has left a remarkable share of its load unsent.
    pub(crate) fn worst(
        &self,
        ledger: &Ledger,
        latencies: &RecordLatencies,
        simulation: &Simulation,
        is_behind: &dyn Fn(ProducerIndex) -> bool,
    ) -> usize {
        let Some(load) = self.loads.get(self.followed) else {
            return self.followed;
        };
        let lateness = |producer| {
            let latency = latencies.producer(producer)?;
            let is_recent = simulation.now().since(latency.last_late?) < RECENT;
            let peak = latency.peak.as_nanos().checked_ilog2()?;
            (!simulation.is_unpaced(producer)).then_some(Harm::Late { is_recent, peak })
        };
        // A full buffer is normal without a rate limit, so the producers that it delays come first.
        let has_victim = || {
            load.error_rate <= 0.0
                && simulation.is_unpaced(ProducerIndex(self.followed as u16))
                && simulation.exact_producers().any(|it| {
                    matches!(
                        lateness(it),
                        Some(Harm::Late {
                            is_recent: true,
                            ..
                        })
                    )
                })
        };
        if load.score >= Some(PRESSING) && !has_victim() {
            return self.followed;
        }
        let is_compared = self.loads.len() <= COMPARED_MAX;
        let harm = |producer: ProducerIndex| {
            let tally = ledger.of(producer);
            if tally.acknowledged_lost + tally.abandoned() > 0 {
                Harm::LostOrAbandoned
            } else if tally.failed() + tally.refused > 0 {
                Harm::FailedOrRefused
            } else if tally.duplicated + tally.reordered > 0 {
                Harm::DuplicatedOrReordered
            } else if is_compared && !simulation.is_unpaced(producer) && is_behind(producer) {
                Harm::Behind
            } else if is_compared && simulation.clients_created(producer) > 2 {
                Harm::ClientChurn
            } else {
                lateness(producer).unwrap_or(Harm::None)
            }
        };
        let rank = |producer: ProducerIndex| {
            let index = producer.index();
            (harm(producer), index == self.followed, Reverse(index))
        };
        let worst = simulation.exact_producers().map(rank).max();
        worst.map_or(self.followed, |(.., Reverse(index))| index)
    }

    fn follow(&mut self, now: SimTime) {
        let scores = self.loads.iter().enumerate().rev();
        let scores = scores.filter_map(|(index, load)| Some((index, load.score?)));
        let Some((worst, score)) = scores.max_by(|a, b| a.1.total_cmp(&b.1)) else {
            return;
        };
        let current = self.loads[self.followed].score;
        if current.is_none_or(|it| now >= self.held_until && score > it * LEAD + NOISE) {
            self.followed = worst;
            self.held_until = now + HOLD;
        }
    }
}

impl Load {
    /// The score in steps, so that noise does not reorder a table.
    pub(crate) fn severity(&self) -> u32 {
        self.score.map_or(0, |score| 1 + (score / NOISE) as u32)
    }

    fn end_interval(&mut self, view: &ProducerView, seconds: f64) {
        let now = view.totals;
        let before = self.baseline;
        let rate = |of: fn(&ProducerTotals) -> f64| (of(&now) - of(&before)).max(0.0) / seconds;
        self.send_rate = rate(|it| it.records_sent as f64);
        self.error_rate = rate(|it| errors(it) as f64);
        self.wait_ratio = rate(|it| it.true_wait.as_seconds()) / view.threads.len().max(1) as f64;
        self.baseline = now;
    }

    /// Errors weigh as much as a full buffer, and old batches half as much. Merely sending is
    /// enough only to outrank an idle producer.
    fn delivery_score(&self, view: &ProducerView) -> f64 {
        let fails = self.error_rate > 0.0 || errors(&view.totals) > errors(&self.baseline);
        let age = view.oldest_age();
        let age = age.map_or(0.0, |age| (age.as_seconds() / AGE_MAX).min(1.0));
        f64::from(fails) + 0.5 * age + LEAD * NOISE * f64::from(self.send_rate > 0.0)
    }
}

/// With `max.block.ms=0`, a full buffer refuses records without any wait.
fn has_been_full(view: &ProducerView, fill: f64) -> bool {
    view.totals.true_wait > SimSpan::ZERO
        || view.queue.is_some_and(|queue| queue.full > 0)
        || (view.totals.records_refused > 0 && fill > NEARLY_FULL)
}

const fn errors(totals: &ProducerTotals) -> u64 {
    totals.records_failed + totals.records_refused
}

/// Whether a `send()` has long been waiting for metadata, which the wait ratio does not count.
fn is_stuck(view: &ProducerView, now: SimTime) -> bool {
    view.threads.iter().any(|thread| match thread.state {
        ThreadState::Blocked {
            on: BlockedOn::Metadata { .. },
            since,
        } => now.since(since) >= RATE_INTERVAL,
        _ => false,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn switching_takes_a_clear_lead_and_the_hold_time_or_an_exit() {
        let mut pressure = Pressure::default();
        for (second, scores, followed) in [
            (0, [Some(0.5), Some(0.6)], 0),
            (1, [Some(0.5), Some(1.0)], 1),
            (3, [Some(2.0), Some(1.0)], 1),
            (4, [Some(2.0), Some(1.0)], 0),
            (5, [None, Some(0.0)], 1),
            (9, [None, None], 1),
        ] {
            pressure.loads = scores
                .map(|score| Load {
                    score,
                    ..Load::default()
                })
                .to_vec();
            pressure.follow(SimTime::from_seconds(second));
            assert_eq!(pressure.followed, followed, "at {second} s");
        }
    }
}
