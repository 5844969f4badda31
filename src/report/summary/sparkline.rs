//! A curve as twenty heights. Its scale starts at zero and has a least size, so noise stays flat.

use crate::insight::measurement::curve::{Bucket, Curve, parts};

pub(super) const CELLS: usize = 20;
const HEIGHT_MAX: f32 = 7.0;

/// Heights from 0 to 7.
#[derive(Clone, Copy, Debug)]
pub(super) struct Sparkline(pub(super) [u8; CELLS]);

impl Sparkline {
    fn new(values: [f32; CELLS], least_scale: f32) -> Self {
        let scale = values.into_iter().fold(least_scale, f32::max);
        Self(values.map(|it| (HEIGHT_MAX * it / scale).round() as u8))
    }

    pub(super) fn of_peaks(curve: &Curve, least_scale: f32) -> Self {
        Self::new(parts(curve.buckets()).map(|it| it.max), least_scale)
    }

    /// For a share that should stay at 1.
    pub(super) fn of_lows(curve: &Curve) -> Self {
        Self::new(parts(curve.buckets()).map(|it| it.min), 1.0)
    }

    /// The total traffic in a run of `seconds`. Its mean has height 3, and a surge is cut off.
    pub(super) fn of_traffic<'a>(curves: impl Iterator<Item = &'a Curve>, seconds: f64) -> Self {
        let mut rates = [0.0; CELLS];
        for curve in curves {
            // A producer that a command has added has a shorter curve.
            let missing = curve
                .buckets_in(seconds)
                .saturating_sub(curve.buckets().len());
            let buckets = [&vec![Bucket::default(); missing], curve.buckets()].concat();
            for (rate, part) in rates.iter_mut().zip(parts::<CELLS>(&buckets)) {
                *rate += curve.rate(part);
            }
        }

        let scale = rates.iter().sum::<f32>() / CELLS as f32 * HEIGHT_MAX / 3.0;
        Self::new(rates.map(|it| it.min(scale)), scale)
    }
}
