//! Random numbers for the scenario generator of `kdrill swarm`. Each part of a plan has its own
//! stream, so generating another topic does not change the faults.

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

/// The streams. Renumbering them changes the plan of every seed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(super) enum Stream {
    /// Brokers and links.
    Cluster = 1,
    /// Topics.
    Topics = 2,
    /// Producers and their loads.
    Producers = 3,
    /// Consumer groups.
    Groups = 4,
    /// Faults.
    Faults = 5,
    /// Where a run is cut into slices.
    Slices = 6,
    /// Static members, `source` loads and broker versions.
    Features = 7,
    /// Host limits, security, racks and their faults.
    Environment = 8,
}

/// A random number generator for one stream.
#[derive(Clone, Debug)]
pub(super) struct Random(ChaCha8Rng);

impl Random {
    /// Seeds a stream.
    pub(super) fn new(seed: u64, stream: Stream) -> Self {
        let mut source = ChaCha8Rng::seed_from_u64(seed);
        source.set_stream(u64::from(stream as u8));
        Self(source)
    }

    /// A whole number below `bound`; 0 when `bound` is 0.
    pub(super) fn below(&mut self, bound: u64) -> u64 {
        ((u128::from(self.0.next_u64()) * u128::from(bound)) >> 64) as u64
    }

    /// A whole number from `least` to `most`, both included.
    pub(super) fn between(&mut self, least: u64, most: u64) -> u64 {
        least + self.below(most.saturating_sub(least) + 1)
    }

    /// True with the given probability in percent.
    pub(super) fn chance(&mut self, percent: u64) -> bool {
        self.below(100) < percent
    }

    /// An element of a list that is not empty.
    pub(super) fn choose<'a, T>(&mut self, of: &'a [T]) -> &'a T {
        &of[self.below(of.len() as u64) as usize]
    }

    /// One of a list that is not empty.
    pub(super) fn pick<T: Copy>(&mut self, of: &[T]) -> T {
        *self.choose(of)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn random_values_repeat_only_for_the_same_seed_and_stream() {
        let draw = |seed, stream| Random::new(seed, stream).below(u64::MAX);
        assert_eq!(draw(7, Stream::Faults), draw(7, Stream::Faults));
        assert_ne!(draw(7, Stream::Faults), draw(7, Stream::Topics));
        assert_ne!(draw(7, Stream::Faults), draw(8, Stream::Faults));
    }

    #[test]
    fn draws_stay_within_their_bounds_and_reach_them() {
        let mut rng = Random::new(1, Stream::Cluster);
        let drawn: Vec<u64> = (0..200).map(|_| rng.between(3, 5)).collect();
        assert!((3..=5).all(|number| drawn.contains(&number)));
        assert!(drawn.iter().all(|number| (3..=5).contains(number)));
    }
}
