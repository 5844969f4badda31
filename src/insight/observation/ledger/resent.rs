//! The ledger's tracking of records that the application resent after a delivery error, which
//! idempotence does not deduplicate. A record and its replacements form a group, and each member in
//! a log beyond the first is a duplicate.

use super::entry::Entry;
use crate::compact::SortedMap;

/// The maximum number of groups. Further duplicates by the application are not counted.
const GROUPS_MAX: usize = 200_000;

/// All groups of a run.
#[derive(Clone, Debug, Default)]
pub(super) struct Resent {
    groups: Vec<Group>,
    /// By entry: the group of each ordinal that is a member of one.
    members: Vec<SortedMap<u64, u32>>,
    /// Groups to recount.
    dirty: Vec<u32>,
}

/// One record and its replacements.
#[derive(Clone, Debug, Default)]
struct Group {
    /// Entry and ordinal of each, in the order in which they were sent.
    members: Vec<(u32, u64)>,
    /// Duplicates counted so far, and in which entry.
    counted: (u32, u64),
}

impl Resent {
    /// Records that `new` was sent as a replacement for `old`.
    pub(super) fn note(&mut self, old: (u32, u64), new: (u32, u64)) {
        let known = self.members.get(old.0 as usize);
        let known = known.and_then(|members| members.get(&old.1)).copied();
        let group = match known {
            Some(group) => group,
            None if self.groups.len() >= GROUPS_MAX => return,
            None => {
                let group = self.groups.len() as u32;
                self.groups.push(Group::default());
                self.join(old, group);
                group
            }
        };
        self.join(new, group);
        self.dirty.push(group);
    }

    /// Marks the groups of appended or truncated records for a recount. Returns whether the entry
    /// has members of any group.
    pub(super) fn touch(&mut self, entry: u32, first: u64, records: u64) -> bool {
        if let Some(members) = self.members.get(entry as usize)
            && !members.is_empty()
        {
            let range = first..first.saturating_add(records);
            self.dirty
                .extend(members.range(range).map(|(_, group)| *group));
            return true;
        }
        false
    }

    /// The ordinals of a batch that is being appended for which a log has another group member.
    #[cold]
    pub(super) fn copies(
        &self,
        entries: &[Entry],
        entry: u32,
        (first, records): (u64, u64),
    ) -> Vec<u64> {
        let members = self.members[entry as usize].range(first..first.saturating_add(records));
        let copies = members.filter(|&(&ordinal, &group)| {
            let mut others = self.groups[group as usize].members.iter();
            others.any(|&(of, at)| {
                (of, at) != (entry, ordinal) && entries[of as usize].is_present(at)
            })
        });
        copies.map(|(ordinal, _)| *ordinal).collect()
    }

    /// Recounts the marked groups. Returns the entries whose counts changed.
    pub(super) fn count(&mut self, entries: &mut [Entry]) -> Vec<u32> {
        let mut changed = Vec::new();
        for index in std::mem::take(&mut self.dirty) {
            let group = &mut self.groups[index as usize];
            let members = group
                .members
                .iter()
                .map(|&(entry, ordinal)| (&entries[entry as usize], ordinal));
            if members.clone().any(|(entry, at)| entry.is_settled(at)) {
                // Settled records keep their count.
                continue;
            }
            let present = members.filter(|&(entry, at)| entry.is_present(at)).count();
            let duplicates = (present as u64).saturating_sub(1);
            let at = group.members.last().map_or(0, |member| member.0);
            let (before_at, before) = std::mem::replace(&mut group.counted, (at, duplicates));
            if (before_at, before) == (at, duplicates) {
                continue;
            }
            entries[before_at as usize].resent -= before.min(entries[before_at as usize].resent);
            entries[at as usize].resent += duplicates;
            changed.extend([before_at, at]);
        }
        changed
    }

    /// The members that are not in a log and have a successor. `None` if some were not followed.
    pub(super) fn replaced(&self, entries: &[Entry]) -> Option<u64> {
        let mut replaced = 0;
        for group in &self.groups {
            for &(entry, ordinal) in group.members.iter().rev().skip(1) {
                let entry = Some(&entries[entry as usize]).filter(|it| !it.is_settled(ordinal))?;
                replaced += u64::from(!entry.is_present(ordinal));
            }
        }
        (self.groups.len() < GROUPS_MAX).then_some(replaced)
    }

    fn join(&mut self, (entry, ordinal): (u32, u64), group: u32) {
        if self.members.len() <= entry as usize {
            self.members.resize_with(entry as usize + 1, SortedMap::new);
        }
        self.members[entry as usize].insert(ordinal, group);
        self.groups[group as usize].members.push((entry, ordinal));
    }
}
