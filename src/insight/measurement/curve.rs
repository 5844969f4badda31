//! One level over a whole run, such as a group's backlog, in a bounded number of buckets.
//!
//! Unlike a metric's `Series`, it also counts the traffic, and its buckets form one slice that the
//! rules can divide.

use crate::sim::time::SimSpan;

/// Consecutive samples of a level.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Bucket {
    pub(crate) min: f32,
    pub(crate) max: f32,
    sum: f32,
    samples: u32,
    /// The traffic that was counted between these samples.
    traffic: f32,
}

impl Bucket {
    /// All zero without any bucket.
    pub(crate) fn of(buckets: &[Self]) -> Self {
        buckets
            .iter()
            .copied()
            .reduce(Self::merged)
            .unwrap_or_default()
    }

    pub(crate) fn mean(self) -> f32 {
        self.sum / self.samples.max(1) as f32
    }

    fn merged(self, other: Self) -> Self {
        Self {
            min: self.min.min(other.min),
            max: self.max.max(other.max),
            sum: self.sum + other.sum,
            samples: self.samples + other.samples,
            traffic: self.traffic + other.traffic,
        }
    }
}

/// When it is full, neighbouring buckets merge. All but the last have `width` samples.
#[derive(Clone, Debug, Default)]
pub(crate) struct Curve {
    buckets: Vec<Bucket>,
    capacity: usize,
    width: u32,
    sample_seconds: f32,
    /// The level and the total traffic at the last sample.
    last: f32,
    pub(crate) total: u64,
}

impl Curve {
    pub(crate) fn new(sample: SimSpan, capacity: usize) -> Self {
        Self {
            capacity: capacity.next_multiple_of(2),
            width: 1,
            sample_seconds: sample.as_seconds() as f32,
            ..Self::default()
        }
    }

    /// A curve with as many samples, all of which are zero.
    pub(crate) fn zeroed(&self) -> Self {
        let zero = |it: &Bucket| Bucket {
            samples: it.samples,
            ..Bucket::default()
        };
        Self {
            buckets: self.buckets.iter().map(zero).collect(),
            last: 0.0,
            total: 0,
            ..*self
        }
    }

    /// Adds a sample. `total` counts the traffic since the start.
    pub(crate) fn push(&mut self, level: f32, total: u64) {
        let sample = Bucket {
            min: level,
            max: level,
            sum: level,
            samples: 1,
            traffic: total.saturating_sub(self.total) as f32,
        };
        self.last = level;
        self.total = total;

        if let Some(open) = self.buckets.last_mut().filter(|it| it.samples < self.width) {
            *open = open.merged(sample);
            return;
        }
        if self.buckets.len() == self.capacity {
            self.buckets = self.buckets.chunks(2).map(Bucket::of).collect();
            self.width *= 2;
        }
        self.buckets.push(sample);
    }

    /// Adds a sample whose level is the traffic per second since the previous one.
    pub(crate) fn push_traffic(&mut self, total: u64) {
        let traffic = total.saturating_sub(self.total) as f32;
        self.push(traffic / self.sample_seconds, total);
    }

    pub(crate) const fn last(&self) -> f32 {
        self.last
    }

    pub(crate) fn buckets(&self) -> &[Bucket] {
        &self.buckets
    }

    pub(crate) fn whole(&self) -> Bucket {
        Bucket::of(&self.buckets)
    }

    pub(crate) fn bucket_seconds(&self) -> f32 {
        self.width as f32 * self.sample_seconds
    }

    pub(crate) fn buckets_in(&self, seconds: f64) -> usize {
        (seconds as f32 / self.bucket_seconds()) as usize
    }

    /// The buckets that lie within the last `seconds`.
    pub(crate) fn recent(&self, seconds: f64) -> &[Bucket] {
        &self.buckets[self.buckets.len().saturating_sub(self.buckets_in(seconds))..]
    }

    /// The traffic per second in some of its buckets.
    pub(crate) fn rate(&self, bucket: Bucket) -> f32 {
        bucket.traffic / (bucket.samples as f32 * self.sample_seconds).max(f32::MIN_POSITIVE)
    }

    pub(crate) fn bytes(&self) -> usize {
        size_of::<Self>() + size_of_val(self.buckets())
    }
}

/// Divides buckets into parts of equal length. If there are too few, parts share a bucket.
pub(crate) fn parts<const N: usize>(buckets: &[Bucket]) -> [Bucket; N] {
    std::array::from_fn(|index| {
        let start = index * buckets.len() / N;
        let end = ((index + 1) * buckets.len() / N).max(start + 1);
        Bucket::of(buckets.get(start..end).unwrap_or_default())
    })
}
