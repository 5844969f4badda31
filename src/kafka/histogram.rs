//! An HDR histogram with two significant digits, the layout that librdkafka's statistics use.
//!
//! With the precision fixed, adding a value takes a fraction of the instructions of the
//! `hdrhistogram` crate. A test compares the two.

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
            self.counts
                .splice(..0, std::iter::repeat_n(0, self.first - first));
            self.first = first;
        }
        let start = first - self.first;
        self.counts.resize(self.counts.len().max(start + length), 0);
        &mut self.counts[start..start + length]
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.counts.is_empty()
    }

    /// The number of values.
    pub(crate) fn count(&self) -> u64 {
        self.counts.iter().sum()
    }

    /// The nearest-rank quantile, rounded up by less than 1/128.
    pub(crate) fn quantile(&self, quantile: f64) -> Option<u64> {
        let rank = ((quantile * self.count() as f64).ceil() as u64).max(1);
        let mut seen = 0;
        let index = self.counts.iter().position(|count| {
            seen += count;
            rank <= seen
        })?;
        Some(largest_of((self.first + index) as u64))
    }

    pub(crate) fn bytes(&self) -> usize {
        size_of_val(self.counts.as_slice())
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
        fn merged_halves_have_the_quantiles_of_the_hdrhistogram_crate(
            values in prop::collection::vec((0_u64..1_000, 0..30, 1_u64..50, 0_usize..2), 1..200),
        ) {
            let mut reference = hdrhistogram::Histogram::<u64>::new(2).unwrap();
            let mut halves = [Histogram::default(), Histogram::default()];
            for (digits, shift, count, half) in values {
                reference.record_n(digits << shift, count).unwrap();
                halves[half].add(digits << shift, count);
            }
            let [mut all, other] = halves;
            all.merge(&other);
            prop_assert_eq!(all.count(), reference.len());
            for quantile in [0.5, 0.95, 0.99, 0.999, 1.0] {
                let expected = reference.value_at_quantile(quantile);
                prop_assert_eq!(all.quantile(quantile), Some(expected));
            }
        }
    }
}
