//! Numeric kernels of `PromQL` functions: sums, means, quantiles, rate extrapolation and
//! regression. The order of operations gives bit-identical results to Prometheus.

use std::cmp::Ordering;

use crate::compact::Sort;
use crate::promql::Point;

pub(super) fn equal(a: f64, b: f64) -> bool {
    a.partial_cmp(&b) == Some(Ordering::Equal)
}

/// Orders by value, with NaN last in both directions.
pub(super) fn rank(a: f64, b: f64, descending: bool) -> Ordering {
    let order = if descending {
        b.partial_cmp(&a)
    } else {
        a.partial_cmp(&b)
    };
    order.unwrap_or_else(|| a.is_nan().cmp(&b.is_nan()))
}

pub(super) fn seconds(ms: i64) -> f64 {
    ms as f64 / 1000.0
}

/// A sum with Neumaier's compensation for rounding.
#[derive(Clone, Copy, Default)]
struct Sum {
    rough: f64,
    error: f64,
}

impl Sum {
    fn add(&mut self, value: f64) {
        let next = self.rough + value;
        self.error += if self.rough.abs() >= value.abs() {
            (self.rough - next) + value
        } else {
            (value - next) + self.rough
        };
        self.rough = next;
    }

    fn total(self) -> f64 {
        if self.rough.is_infinite() {
            self.rough
        } else {
            self.rough + self.error
        }
    }
}

pub(super) fn sum(values: impl Iterator<Item = f64>) -> f64 {
    let mut sum = Sum::default();
    values.for_each(|value| sum.add(value));
    sum.total()
}

/// The running mean. Prometheus compensates it over time, but not across series.
pub(super) fn mean(values: impl Iterator<Item = f64>, compensated: bool) -> f64 {
    let mut mean = Sum::default();
    let mut count = 0.0;
    for value in values {
        count += 1.0;
        if !(mean.rough.is_infinite() && (value.is_finite() || equal(value, mean.rough))) {
            mean.add(value / count - mean.rough / count);
        }
    }
    if compensated {
        mean.total()
    } else {
        mean.rough
    }
}

/// The population variance by Welford's method, compensated like [`mean`].
pub(super) fn variance(values: impl Iterator<Item = f64>, compensated: bool) -> f64 {
    let read = |sum: Sum| sum.rough + if compensated { sum.error } else { 0.0 };
    let mut mean = Sum::default();
    let mut squares = Sum::default();
    let mut count = 0.0;
    for value in values {
        count += 1.0;
        let distance = value - read(mean);
        mean.add(distance / count);
        if compensated || count > 1.0 {
            squares.add(distance * (value - read(mean)));
        }
    }
    read(squares) / count
}

/// The result for a quantile outside 0 to 1.
fn invalid_quantile(q: f64) -> Option<f64> {
    (!(0.0..=1.0).contains(&q)).then_some(q * f64::INFINITY)
}

/// `values` is not empty.
pub(super) fn quantile(q: f64, values: impl Iterator<Item = f64>) -> f64 {
    invalid_quantile(q).unwrap_or_else(|| {
        let mut values: Vec<_> = values.collect();
        values.stable_sort_by(|a, b| rank(*b, *a, true));
        let position = q * (values.len() - 1) as f64;
        let below = position as usize;
        let weight = position.fract();
        values[below] * (1.0 - weight) + values[(below + 1).min(values.len() - 1)] * weight
    })
}

/// Interpolates in buckets, each an upper bound and a cumulative count.
pub(super) fn bucket_quantile(q: f64, mut buckets: Vec<(f64, f64)>) -> f64 {
    if let Some(result) = invalid_quantile(q) {
        return result;
    }
    buckets.stable_sort_by(|a, b| rank(a.0, b.0, false));
    buckets.dedup_by(|next, kept| {
        let is_same = equal(next.0, kept.0);
        kept.1 += if is_same { next.1 } else { 0.0 };
        is_same
    });
    for at in 1..buckets.len() {
        buckets[at].1 = buckets[at].1.max(buckets[at - 1].1);
    }
    let [.., (highest, _), (f64::INFINITY, total)] = buckets[..] else {
        return f64::NAN;
    };
    if total == 0.0 {
        return f64::NAN;
    }
    let wanted = q * total;
    let finite = &buckets[..buckets.len() - 1];
    let Some(at) = finite.iter().position(|(_, count)| *count >= wanted) else {
        return highest;
    };
    let (upper, count) = finite[at];
    if at == 0 && upper <= 0.0 {
        return upper;
    }
    let (lower, before) = at.checked_sub(1).map_or((0.0, 0.0), |at| finite[at]);
    lower + (upper - lower) * ((wanted - before) / (count - before))
}

/// The samples of one series in a range, of which there is at least one.
pub(in crate::promql) struct Span<'a> {
    pub(super) points: &'a [Point],
    pub(super) start_ms: i64,
    pub(super) end_ms: i64,
    /// The time of evaluation, which an offset does not move.
    pub(super) at_ms: i64,
    /// The function's scalar argument, if it has one.
    pub(super) parameter: f64,
}

impl Span<'_> {
    pub(super) fn values(&self) -> impl Iterator<Item = f64> {
        self.points.iter().map(|(_, value)| *value)
    }

    fn steps(&self) -> impl Iterator<Item = (f64, f64)> {
        self.points.windows(2).map(|pair| (pair[0].1, pair[1].1))
    }

    pub(super) fn count_steps(&self, counts: fn(f64, f64) -> bool) -> f64 {
        self.steps().filter(|(a, b)| counts(*a, *b)).count() as f64
    }

    /// The change between the first and last sample, and the factor that extrapolates it.
    pub(super) fn change(&self, is_counter: bool) -> Option<(f64, f64)> {
        let [(first_ms, first), .., (last_ms, last)] = *self.points else {
            return None;
        };
        let mut change = last - first;
        let covered = seconds(last_ms - first_ms);
        let mut before = seconds(first_ms - self.start_ms);
        if is_counter {
            for (peak, _) in self.steps().filter(|(a, b)| b < a) {
                change += peak;
            }
            // A counter is not extrapolated to below zero.
            if change > 0.0 && first >= 0.0 {
                before = before.min(covered * (first / change));
            }
        }
        // A series that starts or ends inside the range extends by half an interval.
        let interval = covered / (self.points.len() - 1) as f64;
        let extend = |gap: f64| {
            if gap < interval * 1.1 {
                gap
            } else {
                interval / 2.0
            }
        };
        let extended = covered + extend(before) + extend(seconds(self.end_ms - last_ms));
        Some((change, extended / covered))
    }

    /// The slope per second of the least-squares line, and its value at `origin_ms`.
    pub(super) fn line(&self, origin_ms: i64) -> Option<(f64, f64)> {
        let [(_, first), _, ..] = *self.points else {
            return None;
        };
        if first.is_finite() && self.values().all(|value| equal(value, first)) {
            return Some((0.0, first));
        }
        let mut sums = [Sum::default(); 4];
        for (at_ms, y) in self.points {
            let x = seconds(at_ms - origin_ms);
            for (sum, term) in sums.iter_mut().zip([x, *y, x * y, x * x]) {
                sum.add(term);
            }
        }
        let [x, y, xy, xx] = sums.map(|sum| sum.rough + sum.error);
        let count = self.points.len() as f64;
        let slope = (xy - x * y / count) / (xx - x * x / count);
        Some((slope, y / count - slope * x / count))
    }
}

pub(super) fn rate(span: &Span<'_>) -> Option<f64> {
    let (change, factor) = span.change(true)?;
    Some(change * (factor / seconds(span.end_ms - span.start_ms)))
}

pub(super) fn last_rate(span: &Span<'_>) -> Option<f64> {
    let [(before_ms, before), (last_ms, last)] = *span.points.last_chunk()?;
    let change = if last < before { last } else { last - before };
    Some(change / seconds(last_ms - before_ms))
}
