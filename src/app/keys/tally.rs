//! The statistics of `kdrill keys`: for each partitioner, the records per partition, the skew, and
//! the keys that move when the topic grows.

use crate::kafka::rdkafka_partitioner::{KeyHash, RdkafkaPartitioner};

use super::place::{Hashes, Placed, Places};

/// The number of hottest keys that are remembered.
const LARGEST_MAX: usize = 5;

/// A number of keys and of their records.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Amount {
    /// The number of keys.
    pub keys: u64,
    /// The number of records.
    pub records: u64,
}

impl Amount {
    fn add(&mut self, records: u64) {
        self.keys += 1;
        self.records = self.records.saturating_add(records);
    }

    /// The sum of both amounts.
    #[must_use]
    pub(crate) fn plus(self, other: Self) -> Self {
        Self {
            keys: self.keys + other.keys,
            records: self.records.saturating_add(other.records),
        }
    }
}

/// A hot key: one with a large record count.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Large {
    /// The key as written in the input; `None` is a NULL key.
    pub text: Option<Vec<u8>>,
    /// The key's record count.
    pub records: u64,
    /// The partition that each hash chooses.
    pub(crate) places: Places,
}

impl Large {
    pub(super) fn of(placed: &Placed<'_>) -> Self {
        Self {
            text: placed.key.map(|_| placed.text.to_vec()),
            records: placed.records,
            places: placed.places,
        }
    }
}

/// Totals over all keys of a pass. Its size depends only on the partition count.
#[derive(Clone, Debug)]
pub struct Tally {
    now: Spreading,
    grown: Option<Spreading>,
    /// All keys.
    pub all: Amount,
    /// NULL keys.
    pub null: Amount,
    /// Empty keys.
    pub(crate) empty: Amount,
    /// By hash: the non-empty keys that move when the topic grows.
    moved: [Amount; KeyHash::ALL.len()],
    /// Keys that the Java client and librdkafka's default put on different partitions.
    pub(crate) apart: Amount,
    /// The keys with the largest counts, the largest first.
    pub(crate) largest: Vec<Large>,
    /// Whether the numbers of keys are estimates. Those of records never are.
    pub(super) is_estimate: bool,
    /// The lines that were merged into an earlier one.
    pub(super) repeats: u64,
}

/// Records of non-empty keys, by hash and partition.
#[derive(Clone, Debug)]
struct Spreading {
    partitions: u32,
    records: [Vec<u64>; KeyHash::ALL.len()],
}

/// The distribution of all records under one partitioner.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Spread {
    /// Records by partition, for the keys that are hashed.
    pub records: Vec<u64>,
    /// Keys that are not hashed: their partition is random or sticky.
    pub drawn: Amount,
}

impl Tally {
    /// An empty tally.
    pub fn new(partitions: u32, grow: Option<u32>) -> Self {
        Self {
            now: Spreading::new(partitions),
            grown: grow.map(Spreading::new),
            all: Amount::default(),
            null: Amount::default(),
            empty: Amount::default(),
            moved: [Amount::default(); KeyHash::ALL.len()],
            apart: Amount::default(),
            largest: Vec::new(),
            is_estimate: false,
            repeats: 0,
        }
    }

    /// Counts a key.
    pub fn count(&mut self, placed: &Placed<'_>) {
        let records = placed.records;
        self.all.add(records);
        match placed.key {
            None => self.null.add(records),
            Some([]) => self.empty.add(records),
            Some(_) => self.count_filled(placed.places, placed.grown, records),
        }
        let least = self.largest.last().map_or(0, |large| large.records);
        if least < records || self.largest.len() < LARGEST_MAX {
            self.remember(placed);
        }
    }

    fn count_filled(&mut self, places: Places, grown: Option<Places>, records: u64) {
        self.now.count(&places, records);
        if places.by(KeyHash::Murmur2) != places.by(KeyHash::Crc32) {
            self.apart.add(records);
        }
        if let (Some(spreading), Some(grown)) = (&mut self.grown, grown) {
            spreading.count(&grown, records);
            for (moved, (old, new)) in self.moved.iter_mut().zip(places.0.iter().zip(grown.0)) {
                if *old != new {
                    moved.add(records);
                }
            }
        }
    }

    /// Takes the numbers of keys from a `sample` of the non-empty ones, each of which stands for
    /// `weight` keys. The `heavy` keys are sorted, the largest first.
    pub(super) fn estimate(
        &mut self,
        sample: impl ExactSizeIterator<Item = (Places, Option<Places>)>,
        weight: u64,
        mut heavy: Vec<Large>,
    ) {
        self.is_estimate = true;
        self.null.keys = self.null.keys.min(1);
        self.empty.keys = self.empty.keys.min(1);
        let unsampled = self.null.keys + self.empty.keys;
        // No key is without a row, so the count so far is an upper bound.
        let sampled = sample.len() as u64;
        let filled = (sampled * weight).min(self.all.keys - unsampled);
        self.all.keys = filled + unsampled;

        self.apart.keys = 0;
        self.moved.iter_mut().for_each(|it| it.keys = 0);
        for (places, grown) in sample {
            self.count_filled(places, grown, 0);
        }
        for amount in self.moved.iter_mut().chain([&mut self.apart]) {
            amount.keys = amount.keys * filled / sampled.max(1);
        }

        heavy.truncate(LARGEST_MAX);
        self.largest = heavy;
    }

    fn remember(&mut self, placed: &Placed<'_>) {
        let place = self
            .largest
            .partition_point(|large| placed.records <= large.records);
        self.largest.truncate(LARGEST_MAX - 1);
        if place < LARGEST_MAX {
            let large = Large::of(placed);
            self.largest.insert(place.min(self.largest.len()), large);
        }
    }

    /// How `partitioner` spreads the records.
    pub fn spread(&self, partitioner: RdkafkaPartitioner) -> Spread {
        self.spread_over(&self.now, partitioner)
    }

    /// [`Tally::spread`] once the topic has grown; `None` without `--grow`.
    pub(crate) fn grown_spread(&self, partitioner: RdkafkaPartitioner) -> Option<Spread> {
        Some(self.spread_over(self.grown.as_ref()?, partitioner))
    }

    /// Keys that `partitioner` puts elsewhere once the topic has grown.
    pub fn moved(&self, partitioner: RdkafkaPartitioner) -> Option<Amount> {
        let grown = self.grown.as_ref()?;
        let mut moved = Amount::default();
        if let Some(hash) = partitioner.hash(Some(b"key")) {
            moved = self.moved[hash as usize];
        }
        for (kind, amount) in self.without_bytes() {
            let moves = partitioner.hash(kind).is_some_and(|hash| {
                let places = |spreading: &Spreading| empty_places(spreading).by(hash);
                places(&self.now) != places(grown)
            });
            if moves {
                moved = moved.plus(amount);
            }
        }
        Some(moved)
    }

    /// NULL and empty keys.
    pub(super) fn without_bytes(&self) -> [(Option<&'static [u8]>, Amount); 2] {
        [(None, self.null), (Some(b""), self.empty)]
    }

    fn spread_over(&self, spreading: &Spreading, partitioner: RdkafkaPartitioner) -> Spread {
        let Some(hash) = partitioner.hash(Some(b"key")) else {
            return Spread {
                records: vec![0; spreading.partitions as usize],
                drawn: self.all,
            };
        };
        let mut spread = Spread {
            records: spreading.records[hash as usize].clone(),
            drawn: Amount::default(),
        };
        for (kind, amount) in self.without_bytes() {
            match partitioner.hash(kind) {
                Some(hash) => {
                    let place = empty_places(spreading).by(hash) as usize;
                    let records = &mut spread.records[place];
                    *records = records.saturating_add(amount.records);
                }
                None => spread.drawn = spread.drawn.plus(amount),
            }
        }
        spread
    }
}

/// The partition that each hash chooses for an empty key.
fn empty_places(spreading: &Spreading) -> Places {
    Hashes::of(b"").places(spreading.partitions)
}

impl Spreading {
    fn new(partitions: u32) -> Self {
        Self {
            partitions,
            records: KeyHash::ALL.map(|_| vec![0; partitions as usize]),
        }
    }

    fn count(&mut self, places: &Places, records: u64) {
        for (sums, place) in self.records.iter_mut().zip(places.0) {
            let sum = &mut sums[place as usize];
            *sum = sum.saturating_add(records);
        }
    }
}

impl Spread {
    /// The records of all hashed keys.
    pub fn total(&self) -> u64 {
        self.records
            .iter()
            .fold(0_u64, |sum, &records| sum.saturating_add(records))
    }

    /// The mean number of records per partition; 0 if there are none.
    pub fn mean(&self) -> f64 {
        self.total() as f64 / self.records.len().max(1) as f64
    }

    /// The partition with the most records, and their number. The first one wins a tie.
    pub(crate) fn fullest(&self) -> Option<(u32, u64)> {
        let full = |(_, records): &(usize, &u64)| **records;
        let most = self.records.iter().enumerate().rev().max_by_key(full)?;
        Some((most.0 as u32, *most.1))
    }

    /// The number of partitions without records.
    pub fn idle(&self) -> usize {
        self.records.iter().filter(|&&records| records == 0).count()
    }

    /// The fullest partition's records divided by the mean; `None` without records.
    pub(crate) fn max_over_mean(&self) -> Option<f64> {
        let mean = self.mean();
        let (_, most) = self.fullest()?;
        (mean > 0.0).then(|| most as f64 / mean)
    }

    /// The coefficient of variation: standard deviation divided by the mean; `None` without
    /// records.
    pub(crate) fn cv(&self) -> Option<f64> {
        let mean = self.mean();
        let squares = self.records.iter().map(|&records| {
            let off = records as f64 - mean;
            off * off
        });
        let variance = squares.sum::<f64>() / self.records.len().max(1) as f64;
        (mean > 0.0).then(|| libm::sqrt(variance) / mean)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tally(keys: &[(Option<&[u8]>, u64)], partitions: u32, grow: Option<u32>) -> Tally {
        let mut tally = Tally::new(partitions, grow);
        for &(key, records) in keys {
            let hashes = Hashes::of(key.unwrap_or_default());
            tally.count(&Placed {
                text: key.unwrap_or_default(),
                key,
                records,
                places: hashes.places(partitions),
                grown: grow.map(|grow| hashes.places(grow)),
            });
        }
        tally
    }

    fn users() -> Vec<Vec<u8>> {
        (1..=6).map(|n| format!("user-{n}").into_bytes()).collect()
    }

    #[test]
    fn three_of_six_users_move_from_three_to_six_partitions() {
        let users = users();
        let keys: Vec<_> = users.iter().map(|key| (Some(&key[..]), 10)).collect();
        let tally = tally(&keys, 3, Some(6));
        let moved = Amount {
            keys: 3,
            records: 30,
        };
        assert_eq!(tally.moved(RdkafkaPartitioner::Murmur2Random), Some(moved));
        let nothing = Some(Amount::default());
        assert_eq!(tally.moved(RdkafkaPartitioner::Random), nothing);
    }

    #[test]
    fn randomly_partitioned_keys_are_counted_separately_from_partitions() {
        let tally = tally(&[(None, 5), (Some(b""), 3), (Some(b"user-1"), 2)], 6, None);
        let drawn = |partitioner| tally.spread(partitioner).drawn.records;
        assert_eq!(drawn(RdkafkaPartitioner::ConsistentRandom), 8);
        assert_eq!(drawn(RdkafkaPartitioner::Murmur2Random), 5);
        assert_eq!(drawn(RdkafkaPartitioner::Murmur2), 0);
        assert_eq!(drawn(RdkafkaPartitioner::Random), 10);
        let java = tally.spread(RdkafkaPartitioner::Murmur2Random).records;
        assert_eq!(java, [0, 0, 2, 3, 0, 0]);
        let plain = tally.spread(RdkafkaPartitioner::Murmur2).records;
        assert_eq!(plain, [0, 0, 2, 8, 0, 0]);
    }

    #[test]
    fn partition_skew_is_measured_in_records_not_keys() {
        let tally = tally(&[(Some(b"user-1"), 3), (Some(b"user-3"), 1)], 6, None);
        let spread = tally.spread(RdkafkaPartitioner::Murmur2Random);
        assert_eq!(spread.fullest(), Some((2, 3)));
        assert_eq!(spread.max_over_mean(), Some(4.5));
        assert_eq!(spread.idle(), 4);
        assert!((spread.cv().unwrap() - 1.658).abs() < 0.001);
    }

    #[test]
    fn the_five_most_frequent_keys_are_listed_in_descending_order() {
        let keys: [(Option<&[u8]>, u64); 7] = [
            (Some(b"a"), 1),
            (Some(b"b"), 9),
            (None, 4),
            (Some(b"c"), 9),
            (Some(b"d"), 2),
            (Some(b"e"), 3),
            (Some(b"f"), 1),
        ];
        let tally = tally(&keys, 6, None);
        let records: Vec<u64> = tally.largest.iter().map(|large| large.records).collect();
        assert_eq!(records, [9, 9, 4, 3, 2]);
        assert_eq!(tally.largest[0].text.as_deref(), Some(&b"b"[..]));
        assert_eq!(tally.largest[2].text, None);
    }
}
