//! Whether a backlog is steady, rising or draining at the end of a run.
//! `docs/reference/rules.md` states the rule for users.
//!
//! Sizes count in seconds of the backlog's own traffic, so the rule does not depend on the rate.
//!
//! A backlog that has risen and drained before counts as rising only in a window twice as long as
//! that cycle.

mod keys;
pub(crate) mod recorder;
#[cfg(test)]
mod tests;

use crate::insight::measurement::curve::{Bucket, Curve, parts};
use crate::sim::time::SimSpan;

/// The shortest window in which a backlog can be found to rise.
const WINDOW_SECONDS_MIN: f32 = 10.0;
/// Two for each quarter of a window.
const WINDOW_BUCKETS_MIN: usize = 8;
/// The least backlog that is notable, however low the rate.
const NOTABLE_RECORDS_MIN: f32 = 10.0;
/// The least growth that is not a matter of timing.
const GROWTH_RECORDS_MIN: f32 = 2.0;
/// The seconds of its own traffic that a backlog must gain for its growth to be measured exactly.
const RECENT_GAIN: f32 = 5.0;
/// A backlog is periodic if it resembles two of this many recent cycles.
const CYCLES_COMPARED: usize = 4;
/// How much longer or higher than the earlier ones a cycle of the same pattern can be.
const CYCLE_FACTOR: f32 = 1.5;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Trend {
    Steady,
    /// At its present pace, it is empty after this many more seconds.
    Draining(f32),
    /// The run is too short to tell, or its last change too recent.
    Undecided,
    /// It grows steadily, but has not yet gained enough to count as rising.
    Creeping,
    /// It does not rise, but there is no capacity to drain it.
    Saturated,
    Rising(Rise),
}

impl Trend {
    /// Whether the backlog grows, or has no capacity to drain.
    pub(crate) const fn persists(self) -> bool {
        matches!(self, Self::Rising(_) | Self::Creeping | Self::Saturated)
    }
}

/// For how long a run has been left alone.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Calm {
    /// Since the load or the cluster last changed.
    pub(crate) unchanged: SimSpan,
    /// Since the last command that did more than change a rate.
    pub(crate) undisturbed: SimSpan,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Rise {
    /// The growth and the traffic, in records per second.
    pub(crate) growth: f32,
    pub(crate) traffic: f32,
    /// The time since the backlog was last at its lowest.
    pub(crate) seconds: f32,
}

/// A notable backlog that has built up, and of which at least half has drained.
#[derive(Clone, Copy)]
struct Cycle {
    /// The indexes of its first, highest and last buckets.
    start: usize,
    top: usize,
    end: usize,
    peak: f32,
    /// How much higher the level was after it than before.
    left: f32,
}

impl Cycle {
    const fn length(&self) -> usize {
        self.end - self.start
    }

    const fn ascent(&self) -> usize {
        self.top - self.start
    }

    /// Whether it is not much higher or longer than an earlier one.
    fn repeats(&self, earlier: &Self) -> bool {
        self.peak <= CYCLE_FACTOR * earlier.peak
            && self.length() as f32 <= CYCLE_FACTOR * (earlier.length() + 1) as f32
    }
}

impl Curve {
    /// One second of the mean traffic.
    pub(crate) fn notable_level(&self) -> f32 {
        self.rate(self.whole()).max(NOTABLE_RECORDS_MIN)
    }

    pub(crate) fn trend(&self, calm: Calm) -> Trend {
        if self.last() <= GROWTH_RECORDS_MIN {
            return Trend::Steady;
        }
        if let Some(rise) = self.rise(calm, 1.0) {
            return Trend::Rising(rise);
        }

        let notable = self.notable_level();
        let (cycles, present) = cycles(self.buckets(), notable);
        let is_like = |it: &Cycle| it.left <= notable && present.repeats(it);
        let is_periodic = cycles
            .iter()
            .rev()
            .take(CYCLES_COMPARED)
            .filter(|it| is_like(it))
            .count()
            >= 2;

        let longest = cycles.iter().map(Cycle::length).max().unwrap_or(0);
        let recent = self.recent(calm.unchanged.as_seconds());
        if creeps(recent, notable) && !(is_periodic && recent.len() <= 2 * longest) {
            return Trend::Creeping;
        }
        if is_periodic || self.last() <= notable {
            return Trend::Steady;
        }
        self.trend_of_notable(recent, notable)
    }

    /// The rise in the longest window that has one, for a backlog of this `share` of the traffic.
    pub(crate) fn rise(&self, calm: Calm, share: f32) -> Option<Rise> {
        // A window covers two cycles, so that the rising part of a periodic burst does not count.
        // That is needless if the present rise is no repetition.
        let (cycles, present) = cycles(self.buckets(), self.notable_level());
        let command = self.buckets().len() - self.recent(calm.undisturbed.as_seconds()).len();
        let is_new = matches!(cycles[..], [only] if only.end < command)
            || cycles
                .iter()
                .all(|it| CYCLE_FACTOR * ((it.ascent() + 1) as f32) < present.ascent() as f32);
        let mut least = WINDOW_BUCKETS_MIN.max(self.buckets_in(WINDOW_SECONDS_MIN.into()));
        if !is_new {
            least = cycles
                .iter()
                .map(|it| 2 * it.length())
                .fold(least, usize::max);
        }

        let mut window = self.buckets();
        while least <= window.len() {
            let [_, second, third, fourth] = parts(window);
            let traffic = self.rate(Bucket::of(&[second, third, fourth]));
            let notable = (share * traffic).max(NOTABLE_RECORDS_MIN);
            let gained = fourth.min - second.min;
            let smaller_step = (third.min - second.min).min(fourth.min - third.min);
            if notable < gained && gained < 4.0 * smaller_step && goes_on(window, gained, notable) {
                let low = Bucket::of(window).min + GROWTH_RECORDS_MIN;
                let above = window.iter().rev().take_while(|it| low < it.min).count();
                let seconds = (above + 1) as f32 * self.bucket_seconds();
                let quarter = window.len() as f32 * self.bucket_seconds() / 4.0;
                return Some(Rise {
                    growth: self
                        .growth_per_cycle(&cycles)
                        .or_else(|| self.latest_growth(window, RECENT_GAIN * notable))
                        .unwrap_or((fourth.min - third.min) / quarter),
                    traffic,
                    seconds,
                });
            }
            window = &window[window.len() / 5..];
        }
        None
    }

    /// The growth per second in the last cycle, if the backlog still moves in cycles. Quarters
    /// would give a figure that depends on their phase.
    fn growth_per_cycle(&self, cycles: &[Cycle]) -> Option<f32> {
        let [before, last] = cycles.last_chunk()?;
        let period = (last.end - before.end) as f32;
        let is_current = (self.buckets().len() - last.end) as f32 <= CYCLE_FACTOR * period;
        (is_current && self.notable_level() < last.left)
            .then(|| last.left / (period * self.bucket_seconds()))
    }

    /// The growth per second while the level made its last `gain`, if the window has that much.
    /// Under a rising load, the mean of a longer time would be too low.
    fn latest_growth(&self, window: &[Bucket], gain: f32) -> Option<f32> {
        let end = window.last()?.min;
        let mut earlier = window.iter().rev().enumerate().skip(WINDOW_BUCKETS_MIN);
        let (buckets, start) = earlier.find(|(_, it)| it.min + gain <= end)?;
        Some((end - start.min) / (buckets as f32 * self.bucket_seconds()))
    }

    /// The mean traffic of whole cycles, if changes of the load have made the level move in cycles
    /// until the end. Any shorter time would give a rate that depends on the phase.
    pub(crate) fn periodic_rate(&self, unchanged: SimSpan) -> Option<f32> {
        let (cycles, present) = cycles(self.buckets(), self.rate(self.whole()) / 2.0);
        let recent = &cycles[cycles.len().saturating_sub(CYCLES_COMPARED)..];
        let [first, .., last] = recent else {
            return None;
        };

        let period = (last.end - first.end) as f32 / (recent.len() - 1) as f32;
        let quiet = (present.end - last.end).max(self.buckets_in(unchanged.as_seconds()));
        let is_current =
            quiet as f32 <= CYCLE_FACTOR * period && recent.iter().any(|it| present.repeats(it));
        is_current.then(|| self.rate(Bucket::of(&self.buckets()[first.end..last.end])))
    }

    /// For a backlog that ends above the `notable` level, and neither rises nor repeats itself.
    fn trend_of_notable(&self, recent: &[Bucket], notable: f32) -> Trend {
        if recent.len() < WINDOW_BUCKETS_MIN {
            return Trend::Undecided;
        }

        let [.., third, fourth] = parts::<4>(recent);
        let quarter = recent.len() as f32 * self.bucket_seconds() / 4.0;
        let fallen = third.mean() - fourth.mean();
        let tolerance = notable * (quarter / WINDOW_SECONDS_MIN).min(1.0) / 4.0;
        // A backlog that has risen to a ceiling dips with each response, but does not drain.
        let dip = if fallen < 0.0 { notable } else { 0.0 };
        if fallen.abs() <= tolerance && self.last() <= third.max + tolerance {
            Trend::Steady
        } else if self.last() + dip < fourth.mean() {
            let pace = (fourth.max - self.last()) / quarter;
            Trend::Draining(self.last() / pace)
        } else {
            Trend::Undecided
        }
    }
}

/// Whether the lowest level grows from quarter to quarter, by more than the level fluctuates.
fn creeps(window: &[Bucket], notable: f32) -> bool {
    let [_, second, third, fourth] = parts(window);
    let gained = fourth.min - second.min;
    second.min < third.min
        && third.min < fourth.min
        && second.mean() + GROWTH_RECORDS_MIN < fourth.min
        && (gained <= notable || goes_on(window, gained, notable))
}

/// Whether a rise that has `gained` so much in half of its window lasts until the end.
fn goes_on(window: &[Bucket], gained: f32, notable: f32) -> bool {
    // An even rise gains an eighth of that in a sixteenth of the window.
    let [.., before, last] = parts::<16>(window);
    let fallen = last.max - window[window.len() - 1].max;
    keeps_peaking(window)
        || (gained < 16.0 * (last.mean() - before.mean()) && fallen < notable / 4.0)
}

/// Whether the last peak is no longer ago than is usual between the peaks of the window's second
/// half. Otherwise the rise has ended.
fn keeps_peaking(window: &[Bucket]) -> bool {
    let mut peak = f32::MIN;
    let mut pause = 0;
    let mut longest_pause = 1;
    for (index, bucket) in window.iter().enumerate().skip(window.len() / 4) {
        pause += 1;
        if peak < bucket.max {
            if window.len() <= 2 * index {
                longest_pause = longest_pause.max(pause);
            }
            peak = bucket.max;
            pause = 0;
        }
    }
    pause as f32 <= CYCLE_FACTOR * longest_pause as f32
}

/// The cycles that are over, in order, and the present one. A cycle is over once the level has
/// stopped falling.
fn cycles(buckets: &[Bucket], notable: f32) -> (Vec<Cycle>, Cycle) {
    let begin = |index, floor| Cycle {
        start: index,
        top: index,
        end: index,
        peak: floor,
        left: 0.0,
    };
    let mut cycles = Vec::new();
    let mut floor = 0.0_f32;
    let mut present = begin(0, floor);
    for (index, bucket) in buckets.iter().enumerate() {
        present.end = index;
        present.left = bucket.min - floor;
        if present.peak < bucket.max {
            present.peak = bucket.max;
            present.top = index;
        }
        if present.peak <= floor + notable {
            floor = floor.min(bucket.min);
            present = begin(index, floor);
            continue;
        }

        // Small fluctuations do not end a fall.
        let turns_up = || {
            let mut later = buckets[index + 1..].iter();
            let next = later.find(|it| it.min < bucket.min || bucket.min + notable < it.max);
            next.is_some_and(|it| bucket.min <= it.min)
        };
        let has_halved = bucket.min <= floor.midpoint(present.peak);
        if present.top < index && (present.left <= notable / 2.0 || (has_halved && turns_up())) {
            cycles.push(present);
            floor = bucket.min;
            present = begin(index, floor);
        }
    }
    (cycles, present)
}
