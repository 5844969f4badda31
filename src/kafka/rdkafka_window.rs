//! librdkafka's rolling statistics windows, such as `rtt`: a histogram with two significant digits
//! that is reset at every emit.
//!
//! Invariants: a window without samples is all zeros; sums saturate.
//!
//! Simplification: the range is fixed, and larger values go into its last bucket. The real client
//! leaves them out of the histogram and widens the range for the next interval.
//!
//! Source: `rdavg.h`, `rdhdrhistogram.c`.

use smallvec::SmallVec;

use super::histogram::{HALF, bucket_of, largest_of, smallest_of};

const LISTED_MAX: usize = 256;

/// Buckets of the range 0 to 2^33 − 1.
const BUCKETS_MAX: usize = 27 * HALF as usize;

/// A window that is collecting samples.
#[derive(Clone, Debug, Default)]
pub(crate) struct RdkafkaWindow {
    min: u64,
    max: u64,
    sum: u64,
    count: u64,
    /// The buckets of the first [`LISTED_MAX`] samples; a quiet window never needs a histogram.
    listed: SmallVec<[u16; 20]>,
    /// Counts of the later samples, up to the highest bucket used.
    buckets: Vec<u32>,
}

/// The summary of a window in one statistics emit.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct RdkafkaWindowFigures {
    /// The smallest value; 0 counts as none.
    pub(crate) min: u64,
    /// The largest value.
    pub(crate) max: u64,
    /// The mean, truncated.
    pub(crate) avg: u64,
    /// The sum.
    pub sum: u64,
    /// The number of values.
    pub(crate) cnt: u64,
    /// Their standard deviation.
    pub(crate) stddev: f64,
    /// The values at the 50th, 75th, 90th, 95th, 99th and 99.99th percentiles.
    pub(crate) quantiles: [u64; 6],
}

/// The quantiles of [`RdkafkaWindowFigures::quantiles`], in hundredths of a percent.
const QUANTILES: [u64; 6] = [5_000, 7_500, 9_000, 9_500, 9_900, 9_999];

impl RdkafkaWindow {
    /// Takes one value.
    #[inline]
    pub fn add(&mut self, value: u64) {
        if value > self.max {
            self.max = value;
        }
        // The client treats a minimum of 0 as unset.
        if self.min == 0 || value < self.min {
            self.min = value;
        }
        self.sum = self.sum.saturating_add(value);
        self.count += 1;
        let bucket = bucket_of(value).min(BUCKETS_MAX - 1);
        if self.count <= LISTED_MAX as u64 {
            return self.listed.push(bucket as u16);
        }
        if self.buckets.len() <= bucket {
            self.buckets.resize(bucket + 1, 0);
        }
        self.buckets[bucket] += 1;
    }

    /// The summary that an emit would report now.
    pub fn figures(&self) -> RdkafkaWindowFigures {
        if self.count == 0 {
            return RdkafkaWindowFigures::default();
        }
        let filled = self.filled();
        RdkafkaWindowFigures {
            min: self.min,
            max: self.max,
            avg: self.sum / self.count,
            sum: self.sum,
            cnt: self.count,
            stddev: self.stddev(&filled),
            quantiles: QUANTILES.map(|quantile| self.quantile(&filled, quantile)),
        }
    }

    /// Empties the window.
    pub fn reset(&mut self) {
        self.min = 0;
        self.max = 0;
        self.sum = 0;
        self.count = 0;
        self.listed.clear();
        self.buckets.clear();
    }

    /// The buckets that have samples, in order, and how many each has.
    fn filled(&self) -> Vec<(u64, u64)> {
        let mut listed = self.listed.to_vec();
        listed.sort_unstable();
        let runs = listed.chunk_by(|one, next| one == next);
        let runs = runs.map(|run| (u64::from(run[0]), run.len() as u64));
        if self.buckets.is_empty() {
            return runs.collect();
        }
        let mut counts: Vec<u64> = self.buckets.iter().map(|&count| count.into()).collect();
        for (bucket, count) in runs {
            counts.resize(counts.len().max(bucket as usize + 1), 0);
            counts[bucket as usize] += count;
        }
        (0..).zip(counts).filter(|(_, count)| *count > 0).collect()
    }

    fn quantile(&self, filled: &[(u64, u64)], hundredths: u64) -> u64 {
        let wanted = (self.count * hundredths + 5_000) / 10_000;
        let mut seen = 0;
        for &(bucket, count) in filled {
            seen += count;
            if seen >= wanted.max(1) {
                return largest_of(bucket);
            }
        }
        self.max
    }

    fn stddev(&self, filled: &[(u64, u64)]) -> f64 {
        let count = self.count as f64;
        let middle = |bucket| u64::midpoint(smallest_of(bucket), largest_of(bucket)) as f64;
        let sum: f64 = filled.iter().map(|&(b, n)| middle(b) * n as f64).sum();
        let mean = sum / count;
        let variance: f64 = filled
            .iter()
            .map(|&(b, n)| (middle(b) - mean) * (middle(b) - mean) * n as f64)
            .sum();
        libm::sqrt(variance / count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn window_quantiles_are_accurate_within_one_percent() {
        let mut window = RdkafkaWindow::default();
        for value in 1..=10_000 {
            window.add(value);
        }
        let figures = window.figures();
        assert_eq!((figures.min, figures.max, figures.avg), (1, 10_000, 5_000));
        for (quantile, exact) in figures.quantiles.iter().zip([5_000, 7_500, 9_000, 9_500]) {
            assert!(quantile.abs_diff(exact) * 100 <= exact, "{figures:?}");
        }
        assert!((figures.stddev - 2_887.0).abs() < 30.0, "{figures:?}");
    }

    #[test]
    fn a_reset_window_reports_all_zeros() {
        let mut window = RdkafkaWindow::default();
        window.add(7);
        window.reset();
        assert_eq!(window.figures(), RdkafkaWindowFigures::default());
    }

    #[test]
    fn a_minimum_of_zero_counts_as_unset_and_is_replaced_by_the_next_value() {
        let mut window = RdkafkaWindow::default();
        window.add(0);
        window.add(9);
        assert_eq!(window.figures().min, 9);
    }

    #[test]
    fn every_value_lies_in_its_bucket() {
        for value in (0..20_000).chain([u64::from(u32::MAX), 1 << 32]) {
            let bucket = bucket_of(value) as u64;
            assert!(smallest_of(bucket) <= value && value <= largest_of(bucket));
        }
        assert_eq!(bucket_of((1 << 33) - 1), BUCKETS_MAX - 1);
    }
}
