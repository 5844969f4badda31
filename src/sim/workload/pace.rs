//! The pacing of a generated producer load: computes each thread's interval between records from
//! the rate schedule and throttle.
//!
//! Intervals have 32 fractional bits of a nanosecond, so that 6,000 records/s stay 6,000 over
//! hours. A ramp changes in steps of 10 ms.

use crate::sim::config::{RATE_MAX, Rate, RateStep};
use crate::sim::time::{NANOS_PER_SECOND, SimSpan, SimTime};

/// The interval at which a ramp's rate is updated.
const RAMP_STEP: SimSpan = SimSpan::from_millis(10);
/// Millionths in one.
const MICRO: u64 = 1_000_000;

/// The pace of a load, as it is at present.
#[derive(Clone, Debug)]
pub(crate) struct Pace {
    rate: Rate,
    /// The replaced schedules by which queued records have arrived, each with its end. The oldest
    /// comes first.
    replaced: Vec<(Vec<RateStep>, SimTime)>,
    threads: u64,
    /// Rate factor of a throttle, in parts per million.
    factor_ppm: u32,
    /// The minimum time that each record takes its thread.
    interval_min: SimSpan,
    /// The time from which the rate is constant, and the interval from then on.
    steady: (SimTime, u128),
}

/// An interval between records, and the time until which it holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Step {
    /// Nanoseconds, with 32 fractional bits; `u64::MAX` nanoseconds when nothing is sent.
    pub(crate) interval: u128,
    /// When the interval changes.
    pub until: SimTime,
}

impl Pace {
    /// The pace of each of `threads` threads that share a rate.
    pub fn new(rate: &Rate, threads: u32) -> Self {
        let mut pace = Self {
            rate: rate.clone(),
            replaced: Vec::new(),
            threads: u64::from(threads.max(1)),
            factor_ppm: 1_000_000,
            interval_min: SimSpan::ZERO,
            steady: (SimTime::NEVER, 0),
        };
        pace.find_steady();
        pace
    }

    /// Scales the rate, and returns whether that changes anything.
    pub(crate) fn throttle(&mut self, factor_ppm: u32) -> bool {
        let before = std::mem::replace(&mut self.factor_ppm, factor_ppm);
        self.find_steady();
        before != factor_ppm
    }

    pub(crate) fn limit_interval(&mut self, interval_min: SimSpan) {
        self.interval_min = interval_min;
        self.find_steady();
    }

    fn find_steady(&mut self) {
        let from = match &self.rate {
            Rate::Max => SimTime::ZERO,
            Rate::Steps(steps) => steps.last().map_or(SimTime::ZERO, |it| it.from + it.ramp),
        };
        let from = self.replaced.last().map_or(from, |it| from.max(it.1));
        self.steady = (from, self.compute_step(from).interval);
    }

    /// Replaces the schedule at `now`. The earlier ones stay known from `queued_since`, when the
    /// oldest record that is still to be sent has arrived.
    pub fn set(&mut self, rate: Rate, now: SimTime, queued_since: Option<SimTime>) {
        if let Rate::Steps(steps) = std::mem::replace(&mut self.rate, rate) {
            self.replaced.push((steps, now));
        }
        self.replaced
            .retain(|it| queued_since.is_some_and(|since| since < it.1));
        self.find_steady();
    }

    /// Whether the rate has not been `"max"` between two times.
    pub(crate) fn has_schedule_since(&self, since: SimTime, now: SimTime) -> bool {
        self.paced_since(now) <= since && self.records_between(since, now).is_some()
    }

    /// The steps in force at a time, and until when; `None` for `"max"`.
    fn schedule_at(&self, at: SimTime) -> Option<(&[RateStep], SimTime)> {
        match (self.replaced.iter().find(|it| at < it.1), &self.rate) {
            (Some((steps, end)), _) => Some((steps, *end)),
            (None, Rate::Steps(steps)) => Some((steps, SimTime::NEVER)),
            (None, Rate::Max) => None,
        }
    }

    /// Millionths of records per second that all threads together try at `now`.
    pub(crate) fn micro_rate(&self, now: SimTime) -> u64 {
        let schedule = self.schedule_at(now);
        let base = schedule.map_or(RATE_MAX * MICRO, |(steps, _)| rate_of(steps, now).0);
        (u128::from(base) * u128::from(self.factor_ppm) / u128::from(MICRO)) as u64
    }

    /// The records that all threads together are to send between two times at the present
    /// throttle. `None` if the rate at `to` is `"max"`, which has no schedule.
    pub(crate) fn records_between(&self, from: SimTime, to: SimTime) -> Option<f64> {
        let Rate::Steps(steps) = &self.rate else {
            return None;
        };
        if rate_of(steps, to).0 >= RATE_MAX * MICRO {
            return None;
        }
        let factor = f64::from(self.factor_ppm) / MICRO as f64;
        let mut records = 0.0;
        let mut start = from;
        for (steps, end) in &self.replaced {
            let end = start.max(to.min(*end));
            records += records_until(steps, end) - records_until(steps, start);
            start = end;
        }
        Some((records + (records_until(steps, to) - records_until(steps, start))) * factor)
    }

    /// The end of the last step at `"max"` before `now`, or else time zero.
    pub(crate) fn paced_since(&self, now: SimTime) -> SimTime {
        let Rate::Steps(steps) = &self.rate else {
            return SimTime::ZERO;
        };
        let after_max = steps
            .windows(2)
            .filter(|it| it[0].micro_records_per_second >= RATE_MAX * MICRO);
        after_max
            .map(|it| it[1].from)
            .rfind(|&it| it <= now)
            .unwrap_or(SimTime::ZERO)
    }

    /// The interval of one thread at `now`.
    #[inline]
    pub fn step(&self, now: SimTime) -> Step {
        let (from, interval) = self.steady;
        if now < from {
            return self.compute_step(now);
        }
        let until = SimTime::NEVER;
        Step { interval, until }
    }

    fn compute_step(&self, now: SimTime) -> Step {
        let schedule = self.schedule_at(now);
        let until = schedule.map_or(SimTime::NEVER, |(steps, end)| {
            rate_of(steps, now).1.min(end)
        });
        let rate = self.micro_rate(now);
        let interval = if rate == 0 {
            u128::from(u64::MAX) << 32
        } else {
            let numerator = u128::from(self.threads) * u128::from(NANOS_PER_SECOND * MICRO);
            (numerator << 32) / u128::from(rate)
        };
        let interval = interval.max(u128::from(self.interval_min.as_nanos()) << 32);
        Step { interval, until }
    }
}

/// The rate at `now`, and the time until which it holds.
pub(super) fn rate_of(steps: &[RateStep], now: SimTime) -> (u64, SimTime) {
    let next = steps.partition_point(|step| step.from <= now);
    let ends = steps.get(next).map_or(SimTime::NEVER, |step| step.from);
    let Some(step_index) = next.checked_sub(1) else {
        return (0, ends);
    };
    let step = steps[step_index];
    let ramp_ends = step.from + step.ramp;
    if now >= ramp_ends {
        return (step.micro_records_per_second, ends);
    }
    let before = step_index
        .checked_sub(1)
        .map_or(0, |at| steps[at].micro_records_per_second);
    let grid = RAMP_STEP.as_nanos();
    let into = now.since(step.from).as_nanos() / grid * grid;
    let from = i128::from(before);
    let to = i128::from(step.micro_records_per_second);
    let rate = from + (to - from) * i128::from(into) / i128::from(step.ramp.as_nanos().max(1));
    let until = step.from + SimSpan::from_nanos(into + grid);
    (rate.max(0) as u64, until.min(ends))
}

/// The integral of [`rate_of`] from time zero, in records.
fn records_until(steps: &[RateStep], now: SimTime) -> f64 {
    let mut records = 0.0;
    let mut before = 0.0;
    for (index, step) in steps.iter().enumerate() {
        let end = steps.get(index + 1).map_or(now, |next| next.from.min(now));
        let span = end.since(step.from);
        let rate = step.micro_records_per_second as f64;
        let ramp = span.min(step.ramp);
        if ramp > SimSpan::ZERO {
            let stairs = (ramp.as_nanos() / RAMP_STEP.as_nanos()) as f64;
            let width = RAMP_STEP.as_seconds();
            let seconds = ramp.as_seconds();
            let rise = (rate - before) * width / step.ramp.as_seconds();
            // The complete stairs have the heights 0 to `stairs - 1`, and the last has `stairs`.
            let area = width * stairs * (stairs - 1.0) / 2.0 + (seconds - width * stairs) * stairs;
            records += before * seconds + rise * area;
        }
        records += rate * (span.as_seconds() - ramp.as_seconds());
        before = rate;
    }
    records / MICRO as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    fn steps(list: &[(u64, u64, u64)]) -> Pace {
        let steps = list
            .iter()
            .map(|&(from, rate, ramp)| RateStep {
                from: SimTime::from_seconds(from),
                micro_records_per_second: rate * MICRO,
                ramp: SimSpan::from_seconds(ramp),
            })
            .collect();
        Pace::new(&Rate::Steps(steps), 1)
    }

    #[test]
    fn ten_thousand_records_a_second_are_a_tenth_of_a_millisecond_apart() {
        assert_eq!(
            steps(&[(0, 10_000, 0)]).step(SimTime::ZERO).interval >> 32,
            100_000
        );
    }

    #[test]
    fn threads_share_the_rate() {
        let rate = Rate::Steps(vec![RateStep {
            from: SimTime::ZERO,
            micro_records_per_second: 1000 * MICRO,
            ramp: SimSpan::ZERO,
        }]);
        assert_eq!(
            Pace::new(&rate, 4).step(SimTime::ZERO).interval >> 32,
            4_000_000
        );
    }

    #[test]
    fn a_ramp_rises_linearly_from_the_previous_rate() {
        let pace = steps(&[(0, 1000, 0), (10, 2000, 10)]);
        assert_eq!(pace.micro_rate(SimTime::from_seconds(15)), 1500 * MICRO);
        assert_eq!(pace.micro_rate(SimTime::from_seconds(20)), 2000 * MICRO);
    }

    #[test]
    fn the_records_between_two_times_are_the_sum_of_the_rates() {
        let pace = steps(&[(1, 1000, 0), (2, 3000, 2), (5, 0, 4), (7, 50, 0)]);
        let mut sum = 0.0;
        for millis in 0..8_000 {
            let now = SimTime::from_nanos(millis * 1_000_000);
            let records = pace.records_between(SimTime::ZERO, now).unwrap();
            assert!((records - sum).abs() < 1e-6, "{records} != {sum} at {now}");
            sum += pace.micro_rate(now) as f64 / 1e9;
        }
    }

    #[test]
    fn nothing_is_sent_before_the_first_step() {
        let step = steps(&[(31, 1000, 0)]).step(SimTime::ZERO);
        assert_eq!(step.until, SimTime::from_seconds(31));
        assert_eq!(step.interval >> 32, u128::from(u64::MAX));
    }
}
