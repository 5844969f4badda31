//! `partition-weights`: generated keys that give each partition its share of a load.

use crate::insight::observation::placing::Placing;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::scenario::shape::number;
use crate::sim::config::{ClientConfig, KeyConfig};
use crate::sim::ids::TopicIndex;

use super::{World, choice_by};

/// The average number of keys generated per partition; one gets none with probability e^-32.
const KEYS_PER_PARTITION: usize = 32;

/// The load's keys, if it has partition weights that can be met.
pub(in crate::scenario::lower) fn keys(
    world: &mut World<'_>,
    load: &Fields<'_>,
    topic: TopicIndex,
    client: &ClientConfig,
) -> Option<KeyConfig> {
    let span = load.node("partition-weights")?.span;
    let weights: Vec<_> = load
        .items("partition-weights")
        .iter()
        .filter_map(|it| number(&it.value))
        .collect();
    let partitions = world.topics[topic.index()]
        .existing
        .as_ref()
        .map_or(0, |it| it.replicas.len());
    let conflict = ["key", "partition", "replay"]
        .into_iter()
        .find(|key| load.has(key));
    let problem = conflict
        .map(|key| format!("`partition-weights` cannot be combined with `{key}`"))
        .or_else(|| {
            (weights.len() != partitions).then(|| {
                format!(
                    "`partition-weights` has {} entries for {partitions} partitions",
                    weights.len()
                )
            })
        });
    if let Some(title) = problem {
        world.problem(Problem::new(title).at(span, ""));
        return None;
    }
    let count = partitions * KEYS_PER_PARTITION;
    world.take_entries(count, span).then_some(())?;
    let mut buckets = vec![Vec::new(); partitions];
    let generated = || (1..=count).map(|n| format!("key-{n}").into_bytes());
    for key in generated() {
        if let Some(partition) = Placing::of_client(client).place(Some(&key), partitions as u32) {
            buckets[partition as usize].push(key);
        }
    }
    if buckets
        .iter()
        .zip(&weights)
        .any(|(keys, weight)| keys.is_empty() && *weight > 0.0)
    {
        let note = Problem::new(
            "`partition-weights` has no effect: the partitioner does not reach every partition by key",
        );
        world.diagnostics.note(note.at(span, ""));
        return Some(KeyConfig {
            keys: generated().collect(),
            ..super::none()
        });
    }
    let shares = buckets
        .iter()
        .zip(weights)
        .flat_map(|(keys, weight)| vec![weight / keys.len() as f64; keys.len()]);
    Some(KeyConfig {
        choice: choice_by(world, shares.collect(), span),
        keys: buckets.concat(),
        explicit_partition: None,
    })
}
