//! The rates that `rate` commands give a producer, as a schedule above that of its loads.

use super::pace::rate_of;
use crate::sim::config::{RATE_MAX, Rate, RateStep};
use crate::sim::time::{SimSpan, SimTime};

/// Rates are those of all loads together, in millionths of records per second.
#[derive(Clone, Debug, Default)]
pub(crate) struct GivenRate {
    /// The rate without `--for`. It belongs to the process, so a restart ends it.
    pub(crate) lasting: Option<u64>,
    /// The rates with `--for`. The newest is last, and hides the others.
    bursts: Vec<Burst>,
}

#[derive(Clone, Copy, Debug)]
struct Burst {
    rate: u64,
    from: SimTime,
    until: SimTime,
}

impl GivenRate {
    pub(crate) const fn lasting(rate: Option<u64>) -> Self {
        Self {
            lasting: rate,
            bursts: Vec::new(),
        }
    }

    /// A rate without an end replaces all earlier ones.
    pub(crate) fn give(&mut self, rate: u64, from: SimTime, until: Option<SimTime>) {
        self.bursts
            .retain(|it| until.is_some_and(|end| end < it.until));
        match until {
            Some(until) => self.bursts.push(Burst { rate, from, until }),
            None => self.lasting = Some(rate),
        }
    }

    /// What a rollback to the rates `before` a release leaves. Later bursts are no part of it.
    pub(crate) fn rolled_back(&self, before: &Self, released: SimTime) -> Self {
        let mut restored = before.clone();
        for it in self.bursts.iter().filter(|it| released < it.from) {
            restored.give(it.rate, it.from, Some(it.until));
        }
        restored
    }

    fn bursts_from(&self, now: SimTime) -> impl Iterator<Item = &Burst> {
        self.bursts.iter().rev().filter(move |it| now < it.until)
    }

    /// `None` if the loads' own schedules apply.
    pub(crate) fn at(&self, now: SimTime) -> Option<u64> {
        self.bursts_from(now)
            .next()
            .map(|it| it.rate)
            .or(self.lasting)
    }

    /// The schedule from `now` on of one of several `loads`, which share a given rate equally.
    pub(crate) fn schedule(&self, own: &Rate, loads: u64, now: SimTime) -> Rate {
        let step = |from, micro_records_per_second| RateStep {
            from,
            micro_records_per_second,
            ramp: SimSpan::ZERO,
        };
        let mut steps = Vec::new();
        let mut from = now;
        for &Burst { rate, until, .. } in self.bursts_from(now) {
            steps.push(step(from, rate / loads));
            from = until;
        }

        match (self.lasting, own) {
            (Some(rate), _) => steps.push(step(from, rate / loads)),
            (None, _) if steps.is_empty() => return own.clone(),
            (None, Rate::Max) => steps.push(step(from, RATE_MAX * 1_000_000)),
            (None, Rate::Steps(own)) => {
                steps.push(step(from, rate_of(own, from).0));
                let (begun, later) = own.split_at(own.partition_point(|it| it.from <= from));
                // The rest of a ramp starts from the rate that it has reached.
                let ramping = begun.last().filter(|it| from < it.from + it.ramp);
                steps.extend(ramping.map(|it| RateStep {
                    ramp: (it.from + it.ramp).since(from),
                    ..step(from, it.micro_records_per_second)
                }));
                steps.extend_from_slice(later);
            }
        }
        Rate::Steps(steps)
    }
}
