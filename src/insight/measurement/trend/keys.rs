//! The share of each topic's keys that a new partition count or partitioner puts elsewhere. It
//! follows from the settings, so it needs neither tracked records nor a metadata refresh.

use std::sync::Arc;

use crate::compact::SortedMap;
use crate::insight::observation::placing::{Placer, Placing};
use crate::sim::Simulation;
use crate::sim::config::Config;
use crate::sim::ids::TopicIndex;
use crate::sim::view::PartitionView;

/// The most keys of a load that are placed.
const KEYS_MAX: usize = 10_000;

#[derive(Clone, Debug, Default)]
pub(crate) struct KeyMoves {
    /// The configuration at the first review. A deploy replaces that of the run.
    original: Option<Arc<Config>>,
    /// The partition count of each topic when it got its first record.
    first_counts: SortedMap<TopicIndex, u32>,
    /// The largest share so far, for the topics where it is above zero.
    pub(crate) shares: SortedMap<TopicIndex, f64>,
}

impl KeyMoves {
    /// `partitions` are all those of one topic, which has records.
    pub(super) fn note_written(&mut self, partitions: &[PartitionView]) {
        self.first_counts
            .entry(partitions[0].topic)
            .or_insert(partitions.len() as u32);
    }

    pub(super) fn review(&mut self, simulation: &Simulation) {
        let config = self
            .original
            .get_or_insert_with(|| Arc::clone(simulation.shared_config()));
        let mut reviewed = Vec::new();
        // By topic: the keys that move, and all keys of the loads that are placed anew.
        let mut counts: SortedMap<_, (f64, f64)> = SortedMap::new();
        for (producer, configured) in config.producer_indices().zip(&config.producers) {
            for load in &configured.loads {
                let Some(&first_count) = self.first_counts.get(&load.topic) else {
                    continue;
                };
                let placing = Placing::of(configured, load);
                let current = Placer {
                    producer,
                    placing,
                    load,
                }
                .current(simulation)
                .placing;
                let count = simulation.partitions_of(load.topic);
                let case = (load.topic, Arc::as_ptr(&load.keys), placing, current);
                let is_unchanged = count == first_count && current == placing;
                if count == 0 || is_unchanged || reviewed.contains(&case) {
                    continue;
                }
                reviewed.push(case);

                let keys = &load.keys.keys[..load.keys.keys.len().min(KEYS_MAX)];
                let moves = |key: &&Vec<u8>| {
                    let before = placing.place(Some(key), first_count);
                    before.is_some() && count > 1 && before != current.place(Some(key), count)
                };
                let share = keys.iter().filter(moves).count() as f64 / keys.len().max(1) as f64;
                let own = load.keys.keys.len() as f64;
                let (moved, all) = counts.entry(load.topic).or_default();
                *moved += share * own;
                *all += own;
            }
        }
        for (&topic, &(moved, all)) in counts.iter().filter(|it| it.1.0 > 0.0) {
            let share = self.shares.entry(topic).or_default();
            *share = share.max(moved / all);
        }
    }
}
