//! The Java producer's estimate of an open batch's compressed size, and how it learns the ratio.
//!
//! It uses IEEE single precision, as the client does: addition, multiplication and comparison give
//! the same bits on every platform.

use std::num::NonZeroU32;

use crate::kafka::size::BATCH_OVERHEAD;

/// The safety factor on a batch's estimated size
/// (`MemoryRecordsBuilder.COMPRESSION_RATE_ESTIMATION_FACTOR`).
const ESTIMATION_FACTOR: f32 = 1.05;
/// The most that one batch can lower the ratio
/// (`CompressionRatioEstimator.COMPRESSION_RATIO_IMPROVING_STEP`).
const IMPROVING_STEP: f32 = 0.005;
/// The least that a batch which compresses worse raises the ratio
/// (`CompressionRatioEstimator.COMPRESSION_RATIO_DETERIORATE_STEP`).
const DETERIORATE_STEP: f32 = 0.05;

/// How an open batch's size is estimated: exactly, or by a ratio fixed when it was opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Estimate(Option<NonZeroU32>);

impl Estimate {
    /// Without compression nothing needs to be estimated.
    pub const EXACT: Self = Self(None);

    /// By this ratio of compressed to uncompressed bytes, above 0.
    pub(crate) const fn by_ratio(ratio: f32) -> Self {
        Self(NonZeroU32::new(ratio.to_bits()))
    }

    /// The estimated size of a batch of `bytes` uncompressed bytes, both with the header.
    ///
    /// Source: `MemoryRecordsBuilder.estimatedBytesWritten`.
    #[inline]
    pub const fn written(self, bytes: u32) -> u32 {
        match self.0 {
            None => bytes,
            Some(bits) => {
                let records = bytes.saturating_sub(BATCH_OVERHEAD) as f32;
                let estimated = records * f32::from_bits(bits.get()) * ESTIMATION_FACTOR;
                BATCH_OVERHEAD.saturating_add(estimated as u32)
            }
        }
    }
}

/// How well batches of one topic compress, as the client has learnt it
/// (`CompressionRatioEstimator`, one for each topic and codec of a process).
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RatioEstimate(f32);

impl RatioEstimate {
    /// The ratio before the first batch, which assumes no compression.
    pub const INITIAL: Self = Self(1.0);

    /// The estimate for a batch that is opened now.
    pub const fn estimate(self) -> Estimate {
        Estimate::by_ratio(self.0)
    }

    /// Adjusts to a closed batch's ratio (`CompressionRatioEstimator.updateEstimation`).
    pub fn learn(&mut self, observed: f32) {
        if observed > self.0 {
            self.0 = (self.0 + DETERIORATE_STEP).max(observed);
        } else if observed < self.0 {
            self.0 = (self.0 - IMPROVING_STEP).max(observed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_batch_is_taken_to_be_five_percent_larger_than_its_records() {
        let estimate = RatioEstimate::INITIAL.estimate();
        assert_eq!(estimate.written(61 + 1_000), 61 + 1_050);
        assert_eq!(Estimate::EXACT.written(1_061), 1_061);
    }

    #[test]
    fn an_estimate_falls_in_small_steps_and_rises_in_large_ones() {
        let mut ratio = RatioEstimate::INITIAL;
        ratio.learn(0.2);
        assert!((ratio.0 - 0.995).abs() < 1e-6);
        ratio.learn(0.996);
        assert!((ratio.0 - 1.045).abs() < 1e-6, "{ratio:?}");
        ratio.learn(1.5);
        assert!((ratio.0 - 1.5).abs() < 1e-6);
        ratio.learn(1.499);
        assert!((ratio.0 - 1.499).abs() < 1e-6);
    }
}
