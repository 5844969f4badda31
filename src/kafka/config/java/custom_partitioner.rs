//! The example custom partitioners that a Java producer may name in `partitioner.class`, and the
//! producer properties that their `configure()` reads.
//!
//! Invariant: each key applies only to its class, and is otherwise ignored.

use std::collections::BTreeSet;

use super::super::super::custom_partitioner::CustomPartitioner;
use super::super::super::version::KafkaVersion;
use super::super::definition::{ConfigKey, Valid, ValueKind};
use super::super::values::Values;
use super::super::{ConfigError, ConfigProblem, RaisedIn};

const HOT_KEY_SPREAD: &str = "com.example.HotKeySpread";
const VIP_ROUTING: &str = "com.example.VipRouting";
const CRC32: &str = "com.example.Crc32";

/// An example partitioner class, with its configuration keys.
pub(crate) struct CustomClass {
    /// The name in `partitioner.class`.
    pub name: &'static str,
    /// Its keys in the producer's configuration.
    pub keys: &'static [ConfigKey],
}

/// All example partitioner classes.
pub(crate) const CUSTOM_CLASSES: &[CustomClass] = &[
    // Spreads the records of hot keys over several partitions.
    CustomClass {
        name: HOT_KEY_SPREAD,
        keys: &[
            ConfigKey::new(
                "hot.keys",
                ValueKind::List,
                "",
                "Hot keys to spread over several partitions.",
            )
            .valid(Valid::DistinctItemsNotEmpty)
            .required(),
            ConfigKey::new(
                "hot.keys.spread",
                ValueKind::Int,
                "4",
                "Number of partitions per hot key.",
            )
            .valid(Valid::AtLeast(1)),
        ],
    },
    // Reserves the last partitions of a topic for listed keys.
    CustomClass {
        name: VIP_ROUTING,
        keys: &[
            ConfigKey::new(
                "vip.keys",
                ValueKind::List,
                "",
                "Keys that use the reserved partitions.",
            )
            .valid(Valid::DistinctItemsNotEmpty)
            .required(),
            ConfigKey::new(
                "vip.partitions",
                ValueKind::Int,
                "1",
                "Number of reserved partitions.",
            )
            .valid(Valid::AtLeast(1)),
        ],
    },
    // Hashes keys as librdkafka's consistent_random does.
    CustomClass {
        name: CRC32,
        keys: &[],
    },
];

/// The class with this name.
pub(super) fn find(name: &str) -> Option<&'static CustomClass> {
    CUSTOM_CLASSES.iter().find(|class| class.name == name)
}

/// Instantiates a class as the producer's constructor does, or returns `configure()`'s errors.
pub(super) fn configure(
    class: &'static CustomClass,
    version: KafkaVersion,
    pairs: &[(String, String)],
) -> Result<CustomPartitioner, Vec<ConfigProblem>> {
    let (values, mut problems) = Values::read(class.keys.iter(), version, pairs);
    for key in class.keys {
        if key.is_required() && !values.is_set(key.name) {
            let name = key.name;
            let text =
                format!("Missing required configuration \"{name}\" which has no default value.");
            problems.push(ConfigProblem::new(super::PARTITIONER_CLASS, text));
        }
    }
    for problem in &mut problems {
        if let ConfigError::Exception { raised_in, .. } = &mut problem.error {
            *raised_in = RaisedIn::Constructor;
        }
    }
    if !problems.is_empty() {
        return Err(problems);
    }
    let keys = |name: &str| -> BTreeSet<Vec<u8>> {
        let items = values.list(name).iter();
        items.map(|item| item.as_bytes().to_vec()).collect()
    };
    let count = |name| values.unsigned::<u32>(name).unwrap_or(1).max(1);
    Ok(match class.name {
        HOT_KEY_SPREAD => CustomPartitioner::HotKeySpread {
            hot_keys: keys("hot.keys"),
            spread: count("hot.keys.spread"),
        },
        VIP_ROUTING => CustomPartitioner::VipRouting {
            vip_keys: keys("vip.keys"),
            reserved: count("vip.partitions"),
        },
        _ => CustomPartitioner::Crc32,
    })
}
