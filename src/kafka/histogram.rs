//! An HDR histogram with two significant digits, the layout that librdkafka's statistics use.
//!
//! The `hdrhistogram` crate gives the same quantiles, which a test checks. But it stores every
//! bucket from zero on, and not only the range in use. With it, `full-buffer` takes 4% more
//! instructions, and the benchmarks' medium fleet 9% more memory.

use std::ops::Range;

/// Buckets per power of two.
pub(super) const HALF: u64 = 128;

#[derive(Clone, Debug, Default)]
pub(crate) struct Histogram {
    /// The bucket of the first count. Only the range in use is stored.
    first: usize,
    counts: Vec<u64>,
}

impl Histogram {
    #[inline]
    pub(crate) fn add(&mut self, value: u64, count: u64) {
        let bucket = bucket_of(value);
        match self.counts.get_mut(bucket.wrapping_sub(self.first)) {
            Some(total) => *total += count,
            None => self.cover(bucket, 1)[0] += count,
        }
    }

    pub(crate) fn merge(&mut self, other: &Self) {
        if other.is_empty() {
            return;
        }
        let counts = self.cover(other.first, other.counts.len());
        for (total, count) in counts.iter_mut().zip(&other.counts) {
            *total += count;
        }
    }

    /// The counts of `length` buckets from `first` on, which are added if necessary.
    #[cold]
    fn cover(&mut self, first: usize, length: usize) -> &mut [u64] {
        if self.is_empty() {
            self.first = first;
        } else if first < self.first {
            // By whole octaves, so that falling values do not move the counts each time.
            let lowest = first - first % HALF as usize;
            self.counts
                .splice(..0, std::iter::repeat_n(0, self.first - lowest));
            self.first = lowest;
        }
        let start = first - self.first;
        self.counts.resize(self.counts.len().max(start + length), 0);
        &mut self.counts[start..start + length]
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.counts.is_empty()
    }

    fn count_in(&self, buckets: &Range<usize>) -> u64 {
        let index = |bucket: usize| bucket.saturating_sub(self.first).min(self.counts.len());
        self.counts[index(buckets.start)..index(buckets.end)]
            .iter()
            .sum()
    }

    pub(crate) fn bytes(&self) -> usize {
        size_of_val(self.counts.as_slice())
    }
}

/// Several histograms and single values, read as one distribution without copying them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Union<'a> {
    histograms: Vec<&'a Histogram>,
    /// The first single values, which would leave a histogram mostly empty, and the others.
    values: Vec<Bucket>,
    more_values: Histogram,
    count: u64,
}

#[derive(Clone, Copy, Debug)]
struct Bucket {
    index: u32,
    count: u32,
}

impl<'a> Union<'a> {
    const BUCKETS: Range<usize> = 0..bucket_of(u64::MAX) + 1;
    const LISTED_MAX: usize = 32;

    pub(crate) fn of(histograms: impl IntoIterator<Item = &'a Histogram>) -> Self {
        let mut union = Self::default();
        union.include(histograms);
        union
    }

    pub(crate) fn include(&mut self, histograms: impl IntoIterator<Item = &'a Histogram>) {
        for histogram in histograms {
            self.count += histogram.count_in(&Self::BUCKETS);
            self.histograms.push(histogram);
        }
    }

    #[inline]
    pub(crate) fn add(&mut self, value: u64, count: u32) {
        self.count += u64::from(count);
        if self.values.len() == Self::LISTED_MAX {
            return self.more_values.add(value, count.into());
        }
        self.values.push(Bucket {
            index: bucket_of(value) as u32,
            count,
        });
    }

    /// The number of values.
    pub(crate) const fn count(&self) -> u64 {
        self.count
    }

    /// The number of values in the bucket of `least` and above it.
    pub(crate) fn count_from(&self, least: u64) -> u64 {
        self.count_in(&(bucket_of(least)..Self::BUCKETS.end))
    }

    /// The nearest-rank quantile, rounded up by less than 1/128.
    pub(crate) fn quantile(&self, quantile: f64) -> Option<u64> {
        self.quantile_with(quantile, 0, &|_| 0)
    }

    /// The same with `others` further values, of which `at_least` counts those from a value on.
    pub(crate) fn quantile_with(
        &self,
        quantile: f64,
        others: u64,
        at_least: &dyn Fn(u64) -> u64,
    ) -> Option<u64> {
        let count = self.count + others;
        let rank = ((quantile * count as f64).ceil() as u64).max(1);
        // The values above the quantile. A bisection counts them, as they fill fewer buckets than
        // the others.
        let mut above = count.checked_sub(rank)?;
        let mut buckets = Self::BUCKETS;
        while buckets.len() > 1 {
            let upper = buckets.start.midpoint(buckets.end)..buckets.end;
            match above.checked_sub(self.count_in(&upper)) {
                Some(rest) if at_least(smallest_of(upper.start as u64)) <= rest => {
                    above = rest;
                    buckets.end = upper.start;
                }
                _ => buckets = upper,
            }
        }
        Some(largest_of(buckets.start as u64))
    }

    fn count_in(&self, buckets: &Range<usize>) -> u64 {
        let values = self
            .values
            .iter()
            .filter(|it| buckets.contains(&(it.index as usize)));
        let listed: u64 = values.map(|it| u64::from(it.count)).sum();
        let counted: u64 = self.histograms.iter().map(|it| it.count_in(buckets)).sum();
        listed + counted + self.more_values.count_in(buckets)
    }
}

/// Exact below 256, then 128 buckets an octave.
#[inline]
pub(super) const fn bucket_of(value: u64) -> usize {
    let octave = ((value | HALF).ilog2() - HALF.ilog2()) as u64;
    (octave * HALF + (value >> octave)) as usize
}

const fn octave_of(bucket: u64) -> u64 {
    (bucket / HALF).saturating_sub(1)
}

pub(super) const fn smallest_of(bucket: u64) -> u64 {
    let octave = octave_of(bucket);
    (bucket - octave * HALF) << octave
}

pub(super) const fn largest_of(bucket: u64) -> u64 {
    smallest_of(bucket) + (1 << octave_of(bucket)) - 1
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn counted_values_give_the_same_quantiles_as_added_ones(
            own in prop::collection::vec(0_u64..100_000, 0..50),
            others in prop::collection::vec(0_u64..100_000, 0..50),
            quantile in 0.0..=1.0,
        ) {
            let mut union = Union::default();
            for value in own {
                union.add(value, 1);
            }
            let at_least = |least| others.iter().filter(|&&it| least <= it).count() as u64;
            let counted = union.quantile_with(quantile, others.len() as u64, &at_least);
            for value in others {
                union.add(value, 1);
            }
            prop_assert_eq!(counted, union.quantile(quantile));
        }

        #[test]
        fn merged_halves_have_the_quantiles_of_the_hdrhistogram_crate(
            values in prop::collection::vec((0_u64..1_000, 0..30, 1_u64..50, 0_usize..2), 1..200),
        ) {
            let mut reference = hdrhistogram::Histogram::<u64>::new(2).unwrap();
            let mut halves = [Histogram::default(), Histogram::default()];
            for (digits, shift, count, half) in values {
                reference.record_n(digits << shift, count).unwrap();
                halves[half].add(digits << shift, count);
            }
            let [mut merged, other] = halves;
            merged.merge(&other);
            let mut all = Union::of([&merged]);
            for value in (0..50).map(|it| 9_000 - it * 170) {
                all.add(value, 7);
                reference.record_n(value, 7).unwrap();
            }
            prop_assert_eq!(all.count(), reference.len());
            for quantile in [0.5, 0.95, 0.99, 0.999, 1.0] {
                let expected = reference.value_at_quantile(quantile);
                prop_assert_eq!(all.quantile(quantile), Some(expected));
            }
        }
    }
}
