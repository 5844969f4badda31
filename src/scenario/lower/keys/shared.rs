//! Caches generated record keys while a scenario loads, so that loads with the same numbered key
//! distribution share one copy.

use std::sync::Arc;

use super::{NUMBER, partitions};
use crate::compact::{SortedMap, SortedSet};
use crate::scenario::lower::World;
use crate::scenario::read::Fields;
use crate::sim::config::{ClientConfig, KeyConfig};
use crate::sim::ids::TopicIndex;

/// By description: the keys, and the topics that they are used for.
pub(in crate::scenario::lower) type SharedKeys =
    SortedMap<String, (Arc<KeyConfig>, SortedSet<TopicIndex>)>;

/// The keys of a load. Two loads of one topic never share them, because each is counted apart.
pub(in crate::scenario::lower) fn keys(
    world: &mut World<'_>,
    load: &Fields<'_>,
    topic: TopicIndex,
    client: &ClientConfig,
) -> Arc<KeyConfig> {
    let description = description(load);
    if let Some((keys, topics)) = description.as_ref().and_then(|it| world.keys.get_mut(it))
        && topics.insert(topic)
    {
        return Arc::clone(keys);
    }
    let mut keys =
        partitions::keys(world, load, topic, client).unwrap_or_else(|| super::keys(world, load));
    keys.explicit_partition = load.whole("partition");
    let keys = Arc::new(keys);
    if let Some(description) = description.filter(|_| !keys.keys.is_empty()) {
        let shared = || (Arc::clone(&keys), SortedSet::from_iter([topic]));
        world.keys.entry(description).or_insert_with(shared);
    }
    keys
}

/// The cache key for plain numbered keys: every setting that they depend on.
fn description(load: &Fields<'_>) -> Option<String> {
    let key = load.table("key")?;
    let format = key.text("format");
    let is_plain = ![
        "weighted",
        "file",
        "file-format",
        "null-marker",
        "sub-keys",
        "salt",
    ]
    .iter()
    .any(|it| key.has(it))
        && !load.has("partition")
        && !load.has("partition-weights")
        && format.is_none_or(|it| !it.replace(NUMBER, "").contains(['{', '}']));
    let counts = ["uniform", "cycle", "count"].map(|it| key.whole::<u32>(it));
    is_plain.then(|| format!("{:?}", (counts, key.number("zipf"), format, key.text("as"))))
}
