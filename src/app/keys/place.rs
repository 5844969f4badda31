//! The hashes of one key in `kdrill keys`, and the partition that each partitioner chooses from
//! them.

use crate::kafka::rdkafka_partitioner::{Choice, KeyHash, RdkafkaPartitioner};

/// The partitions that the hashes choose for one key, in the order of [`KeyHash::ALL`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Places(pub [u32; KeyHash::ALL.len()]);

/// The hashes of one key.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Hashes([u32; KeyHash::ALL.len()]);

/// A key with its partitions.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Placed<'a> {
    /// The key as written in the input.
    pub text: &'a [u8],
    /// The serialized key; `None` is a NULL key.
    pub key: Option<&'a [u8]>,
    /// The number of records with this key.
    pub records: u64,
    /// Partitions before the topic grows.
    pub(crate) places: Places,
    /// Partitions after the topic grows.
    pub(crate) grown: Option<Places>,
}

impl Hashes {
    /// The hashes of a key; NULL hashes as an empty one.
    pub fn of(key: &[u8]) -> Self {
        Self(KeyHash::ALL.map(|hash| hash.of(key)))
    }

    /// Each hash modulo `partitions`, which must be at least 1.
    pub(crate) fn places(self, partitions: u32) -> Places {
        Places(self.0.map(|hash| hash % partitions))
    }
}

impl Places {
    /// The partition that `hash` chooses.
    pub fn by(&self, hash: KeyHash) -> u32 {
        self.0[hash as usize]
    }

    /// The partition to which `partitioner` sends a record with this key.
    pub fn choice(&self, partitioner: RdkafkaPartitioner, key: Option<&[u8]>) -> Choice {
        match partitioner.hash(key) {
            Some(hash) => Choice::Partition(self.by(hash)),
            None => Choice::Free,
        }
    }
}

impl Placed<'_> {
    /// The partition to which `partitioner` sends this key.
    pub fn choice(&self, partitioner: RdkafkaPartitioner) -> Choice {
        self.places.choice(partitioner, self.key)
    }

    /// The key's partition once the topic has grown; `None` without `--grow`.
    pub(crate) fn grown_choice(&self, partitioner: RdkafkaPartitioner) -> Option<Choice> {
        Some(self.grown?.choice(partitioner, self.key))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cached_hashes_choose_the_same_partition_as_each_partitioner() {
        for key in [None, Some(&b""[..]), Some(b"user-3"), Some(b"\x00\xff")] {
            let places = Hashes::of(key.unwrap_or_default()).places(12);
            for partitioner in RdkafkaPartitioner::ALL {
                let name = partitioner.name();
                let choice = partitioner.choice(key, 12);
                assert_eq!(places.choice(partitioner, key), choice, "{name} {key:?}");
            }
        }
    }
}
