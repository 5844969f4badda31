//! The `PromQL` engine's hash table from 64-bit label hashes to dense indexes. It cannot be
//! iterated, so results never depend on hash order.

#[derive(Clone, Debug, Default)]
pub(super) struct Index {
    /// The key at each position.
    keys: Vec<u64>,
    /// Open addressing: a position plus one, or zero. The length is a power of two.
    slots: Vec<u32>,
}

impl Index {
    pub(super) fn get(&self, key: u64) -> Option<usize> {
        let slot = self.slots.get(self.probe(key))?;
        (*slot as usize).checked_sub(1)
    }

    /// Returns the key's position and whether it is new. New keys count up from zero.
    pub(super) fn insert(&mut self, key: u64) -> (usize, bool) {
        if self.keys.len() * 2 >= self.slots.len() {
            self.slots = vec![0; (self.slots.len() * 4).max(16)];
            for position in 0..self.keys.len() {
                let slot = self.probe(self.keys[position]);
                self.slots[slot] = position as u32 + 1;
            }
        }
        let slot = self.probe(key);
        let is_new = self.slots[slot] == 0;
        if is_new {
            self.keys.push(key);
            self.slots[slot] = self.keys.len() as u32;
        }
        (self.slots[slot] as usize - 1, is_new)
    }

    /// The slot that holds `key`, or the free one where it belongs.
    fn probe(&self, key: u64) -> usize {
        let mask = self.slots.len().saturating_sub(1);
        let mut slot = key as usize & mask;
        while let Some(&taken @ 1..) = self.slots.get(slot)
            && self.keys[taken as usize - 1] != key
        {
            slot = (slot + 1) & mask;
        }
        slot
    }
}

impl FromIterator<u64> for Index {
    fn from_iter<I: IntoIterator<Item = u64>>(keys: I) -> Self {
        let mut index = Self::default();
        for key in keys {
            index.insert(key);
        }
        index
    }
}
