//! Counts how often each key was sent to a topic, for finding hot keys. All loads with the same
//! keys share one tally, because every record updates it.

use std::sync::Arc;

use crate::compact::SortedMap;
use crate::sim::config::{Config, KeyConfig};
use crate::sim::ids::TopicIndex;

/// The most keys of one load that are counted; a load with more counts none.
pub(crate) const COUNTED_KEYS_MAX: usize = 65_536;

/// A tally's index in [`KeyTallies`].
pub(crate) type TallyId = u32;

/// All key tallies of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyTallies {
    all: Vec<KeyTally>,
    by_topic: SortedMap<TopicIndex, Vec<TallyId>>,
}

/// How often each of some keys was sent to one topic.
#[derive(Clone, Debug)]
pub(crate) struct KeyTally {
    /// The destination topic.
    pub topic: TopicIndex,
    /// The keys that are counted.
    pub keys: Arc<KeyConfig>,
    /// By key: records sent. Empty for more than [`COUNTED_KEYS_MAX`] keys.
    pub records: Vec<u64>,
}

impl KeyTallies {
    /// Empty tallies, and the tally id of each load of each producer.
    pub fn new(config: &Config) -> (Self, Vec<Vec<TallyId>>) {
        let mut tallies = Self::default();
        let mut ids = Vec::new();
        for producer in &config.producers {
            let loads = producer.loads.iter();
            ids.push(
                loads
                    .map(|load| tallies.find(load.topic, &load.keys))
                    .collect(),
            );
        }
        (tallies, ids)
    }

    pub(super) fn find(&mut self, topic: TopicIndex, keys: &Arc<KeyConfig>) -> TallyId {
        let ids = self.by_topic.entry(topic).or_default();
        let is_it = |id: &TallyId| Arc::ptr_eq(&self.all[*id as usize].keys, keys);
        ids.iter().copied().find(is_it).unwrap_or_else(|| {
            let id = self.all.len() as TallyId;
            let is_counted = keys.keys.len() <= COUNTED_KEYS_MAX;
            self.all.push(KeyTally {
                topic,
                keys: Arc::clone(keys),
                records: vec![0; if is_counted { keys.keys.len() } else { 0 }],
            });
            ids.push(id);
            id
        })
    }

    /// A tally's record counts by key, for updating.
    #[inline]
    pub(crate) fn records_mut(&mut self, id: TallyId) -> &mut [u64] {
        &mut self.all[id as usize].records
    }

    pub(crate) fn prefetch(&self, id: TallyId, key: u32) {
        crate::sim::cache::prefetch_at(&self.all[id as usize].records, key as usize);
    }

    pub(crate) fn bytes(&self) -> usize {
        self.all.iter().map(|it| size_of_val(&*it.records)).sum()
    }

    /// The tallies of a topic.
    pub(crate) fn of_topic(&self, topic: TopicIndex) -> impl Iterator<Item = &KeyTally> {
        let ids = self.by_topic.get(&topic).into_iter().flatten();
        ids.map(|&id| &self.all[id as usize])
    }
}

impl KeyTally {
    /// The indices of up to `most` keys that were sent most often, hottest first.
    pub(crate) fn hottest(&self, most: usize) -> Vec<usize> {
        let hottest_first = |&key: &usize| (std::cmp::Reverse(self.records[key]), key);
        // Once `most` keys have `floor` records or more, a later key must have more than that.
        let mut order = Vec::new();
        let mut floor = 0;
        for (key, &records) in self.records.iter().enumerate() {
            if records > floor {
                order.push(key);
                if order.len() > most.saturating_mul(2) {
                    let (_, first_cut, _) = order.select_nth_unstable_by_key(most, hottest_first);
                    floor = self.records[*first_cut];
                    order.truncate(most);
                }
            }
        }
        order.sort_unstable_by_key(hottest_first);
        order.truncate(most);
        order
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::config::KeyChoice;

    #[test]
    fn hottest_lists_keys_by_descending_count_and_omits_unsent_keys() {
        let keys = KeyConfig {
            keys: vec![b"a".to_vec(), b"b".to_vec(), b"c".to_vec(), b"d".to_vec()],
            choice: KeyChoice::Uniform,
            explicit_partition: None,
        };
        let tally = KeyTally {
            topic: TopicIndex(0),
            keys: Arc::new(keys),
            records: vec![3, 9, 0, 9],
        };
        assert_eq!(tally.hottest(1), [1]);
        assert_eq!(tally.hottest(2), [1, 3]);
        assert_eq!(tally.hottest(9), [1, 3, 0]);
    }
}
