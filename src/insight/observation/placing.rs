//! Predicts how each load (a stream of produced records) is partitioned: by key, by an explicit
//! partition, or freely by the Java or librdkafka partitioner. Skew analysis builds on this.

pub(crate) mod family;
pub(crate) mod key_map;

use crate::kafka::custom_partitioner::CustomPartitioner;
use crate::kafka::rdkafka_partitioner::{Choice, KeyHash, RdkafkaPartitioner};
use crate::kafka::settings::{PartitionerClass, PartitionerSettings};
use crate::sim::Simulation;
use crate::sim::config::{ClientConfig, Config, KeyConfig, LoadConfig, ProducerConfig};
use crate::sim::ids::{ProducerIndex, TopicIndex};

/// The maximum number of a load's keys that are tested to see whether keys decide the partition.
/// One is not enough, because a partitioner may spread some keys and hash others.
const KEYS_SAMPLED_MAX: usize = 64;

/// How a load chooses the partition of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Placing<'a> {
    /// The Java client's partitioner.
    Java(&'a PartitionerSettings),
    /// librdkafka's partitioner.
    Librdkafka(RdkafkaPartitioner),
    /// The application sets this partition explicitly.
    Named(u32),
}

impl<'a> Placing<'a> {
    /// The partitioning of one load of this producer.
    pub fn of(producer: &'a ProducerConfig, load: &LoadConfig) -> Self {
        if let Some(number) = load.keys.explicit_partition {
            return Self::Named(number);
        }
        Self::of_client(&producer.client)
    }

    pub(crate) fn of_client(client: &'a ClientConfig) -> Self {
        match client {
            ClientConfig::Java(settings) => Self::Java(&settings.partitioner),
            ClientConfig::Rdkafka(settings) => Self::Librdkafka(settings.partitioner),
        }
    }

    /// The partition of all records with this key, where `None` is the null key. Returns `None` if
    /// they are spread over several.
    pub fn place(self, key: Option<&[u8]>, partitions: u32) -> Option<u32> {
        match (self, key) {
            (Self::Java(settings), Some(key)) => settings.partition_of(key, partitions),
            // No Java partitioner sends all records without a key to one partition.
            (Self::Java(_), None) => None,
            (Self::Librdkafka(partitioner), key) => match partitioner.choice(key, partitions) {
                Choice::Partition(number) => Some(number),
                Choice::Free => None,
            },
            (Self::Named(number), _) => Some(number),
        }
    }

    /// The partitions that records with this key go to; `None` if that is any of them.
    pub(crate) fn destinations(self, key: &[u8], partitions: u32) -> Option<Vec<u32>> {
        if let Self::Java(settings) = self
            && let PartitionerClass::Custom(class) = &settings.class
        {
            let destination = class.destination(Some(key));
            let draws = 0..destination.choices(partitions);
            return Some(
                draws
                    .map(|it| destination.partition(partitions, it))
                    .collect(),
            );
        }
        self.place(Some(key), partitions).map(|number| vec![number])
    }

    /// The name of the hash or strategy that places a record with this key: `murmur2`.
    pub(crate) fn method(self, key: Option<&[u8]>) -> &'static str {
        let settings = match self {
            Self::Java(settings) => settings,
            Self::Named(_) => return "explicit partition",
            Self::Librdkafka(partitioner) => {
                return match partitioner.hash(key) {
                    Some(KeyHash::Murmur2) => "murmur2",
                    Some(KeyHash::Crc32) => "CRC32",
                    Some(KeyHash::Fnv1a) => "FNV-1a",
                    None => "random",
                };
            }
        };
        match &settings.class {
            PartitionerClass::Custom(class) => match **class {
                CustomPartitioner::HotKeySpread { .. } => "HotKeySpread",
                CustomPartitioner::VipRouting { .. } => "VipRouting",
                CustomPartitioner::Crc32 if key.is_none_or(<[u8]>::is_empty) => "random",
                CustomPartitioner::Crc32 => "CRC32",
            },
            class if class.hashes_keys() && key.is_some() && !settings.ignore_keys => "murmur2",
            PartitionerClass::RoundRobin | PartitionerClass::KeylessRoundRobin => "round robin",
            PartitionerClass::StickyByBatch | PartitionerClass::UniformSticky => "sticky by batch",
            PartitionerClass::BuiltIn if settings.preferred_rack.is_some() => "rack-aware sticky",
            PartitionerClass::BuiltIn if settings.adaptive => "adaptive sticky",
            PartitionerClass::BuiltIn => "sticky by bytes",
        }
    }

    /// Describes where records with this key go: `maps it to partition 4`.
    pub fn words(self, key: &[u8], partitions: u32) -> String {
        match (self, self.place(Some(key), partitions)) {
            (Self::Named(number), _) => format!("sets partition {number} explicitly"),
            (_, Some(partition)) => format!("maps it to partition {partition}"),
            (_, None) => "maps it to any partition".to_owned(),
        }
    }

    /// Whether any of these keys determines its records' partition.
    fn is_decided_by(self, keys: &KeyConfig, partitions: u32) -> bool {
        let mut sampled = keys.keys.iter().take(KEYS_SAMPLED_MAX);
        match self {
            Self::Named(_) => false,
            _ if keys.keys.is_empty() => self.place(None, partitions).is_some(),
            _ => sampled.any(|key| self.place(Some(key), partitions).is_some()),
        }
    }
}

/// A load that writes to a topic, with its partitioning.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Placer<'a> {
    /// The producer that runs the load.
    pub producer: ProducerIndex,
    /// How the load's records are partitioned.
    pub(crate) placing: Placing<'a>,
    /// The load's configuration.
    pub load: &'a LoadConfig,
}

impl<'a> Placer<'a> {
    /// The same load with the partitioner that its client has now.
    pub(crate) fn current(mut self, simulation: &'a Simulation) -> Self {
        if !matches!(self.placing, Placing::Named(_)) {
            self.placing = Placing::of_client(simulation.client_settings(self.producer));
        }
        self
    }

    /// The first of its keys; `None` if its records have none.
    pub(crate) fn first_key(&self) -> Option<&'a [u8]> {
        self.load.keys.keys.first().map(Vec::as_slice)
    }

    /// Whether keys determine the partition, in a topic with this many partitions.
    pub(crate) fn is_keyed(&self, partitions: u32) -> bool {
        self.placing.is_decided_by(&self.load.keys, partitions)
    }

    /// Whether neither a key nor the application determines the partition.
    pub(crate) fn is_free(&self, partitions: u32) -> bool {
        !matches!(self.placing, Placing::Named(_)) && !self.is_keyed(partitions)
    }
}

/// All loads of a topic, in order of their producers.
pub(crate) fn placers(config: &Config, topic: TopicIndex) -> impl Iterator<Item = Placer<'_>> {
    let producers = (0_u16..).map(ProducerIndex).zip(&config.producers);
    producers.flat_map(move |(index, producer)| {
        let loads = producer.loads.iter().filter(move |it| it.topic == topic);
        loads.map(move |load| Placer {
            producer: index,
            placing: Placing::of(producer, load),
            load,
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kafka::version::KafkaVersion;
    use crate::sim::config::KeyChoice;

    fn keys(keys: &[&str]) -> KeyConfig {
        KeyConfig {
            keys: keys.iter().map(|key| key.as_bytes().to_vec()).collect(),
            choice: KeyChoice::Uniform,
            explicit_partition: None,
        }
    }

    #[test]
    fn keys_determine_the_partition_unless_the_partitioner_ignores_them() {
        let mut settings = PartitionerSettings::defaults(KafkaVersion::DEFAULT);
        assert!(Placing::Java(&settings).is_decided_by(&keys(&["a"]), 6));
        settings.ignore_keys = true;
        assert!(!Placing::Java(&settings).is_decided_by(&keys(&["a"]), 6));
        let random = Placing::Librdkafka(RdkafkaPartitioner::Random);
        assert!(!random.is_decided_by(&keys(&["a"]), 6));
    }

    #[test]
    fn a_null_key_is_a_key_for_partitioners_of_librdkafka_without_random_in_their_name() {
        let decides = |partitioner| Placing::Librdkafka(partitioner).is_decided_by(&keys(&[]), 6);
        assert!(decides(RdkafkaPartitioner::Murmur2));
        assert!(!decides(RdkafkaPartitioner::Murmur2Random));
    }
}
