//! All partitions of a cluster, and which of them may have changed.
//!
//! Every mutable access counts as a change, so views and fetch sessions can skip idle partitions
//! without relying on anyone to report what they changed.

use std::ops::{Deref, Index, IndexMut};

use crate::sim::log::partition::Partition;

#[derive(Clone, Debug, Default)]
pub(crate) struct Partitions {
    all: Vec<Partition>,
    /// By partition: the version at its last change.
    versions: Vec<u64>,
    version: u64,
    /// The indices of the partitions changed since version `drained`.
    changed: Vec<u32>,
    drained: u64,
}

impl Partitions {
    pub(super) fn new(all: Vec<Partition>) -> Self {
        Self {
            versions: vec![0; all.len()],
            all,
            ..Self::default()
        }
    }

    pub(super) fn push(&mut self, partition: Partition) {
        self.all.push(partition);
        self.versions.push(0);
        self.touch(self.all.len() - 1);
    }

    /// Grows with every change.
    pub(crate) const fn version(&self) -> u64 {
        self.version
    }

    /// The indices of the partitions changed after this version.
    pub(crate) fn changed_since(&self, version: u64) -> impl Iterator<Item = usize> {
        const CHUNK: usize = 64;
        let chunks = (0..).step_by(CHUNK).zip(self.versions.chunks(CHUNK));
        // Versions stay below 2⁶³, so the sign of the difference compares many at once.
        let signs = move |chunk: &[u64]| {
            chunk
                .iter()
                .fold(0, |all, it| all | version.wrapping_sub(*it))
                >> 63
        };
        chunks
            .filter(move |(_, chunk)| signs(chunk) != 0)
            .flat_map(|(first, chunk)| (first..).zip(chunk))
            .filter_map(move |(index, &it)| (it > version).then_some(index))
    }

    /// The partitions changed since the last call.
    #[inline]
    pub(super) fn drain_changed(&mut self) -> impl Iterator<Item = (usize, &Partition)> {
        self.drained = self.version;
        let indexes = self.changed.drain(..).map(|it| it as usize);
        indexes.map(|index| (index, &self.all[index]))
    }

    /// Access that does not count as a change. It is for the followers' progress, which neither
    /// views nor consumers see.
    #[inline]
    pub(super) fn untracked(&mut self, index: usize) -> &mut Partition {
        &mut self.all[index]
    }

    #[inline]
    pub(super) fn prefetch_version(&self, index: usize) {
        crate::sim::cache::prefetch_at(&self.versions, index);
    }

    #[inline]
    pub(super) fn touch(&mut self, index: usize) {
        self.version += 1;
        if std::mem::replace(&mut self.versions[index], self.version) <= self.drained {
            self.changed.push(index as u32);
        }
    }
}

impl Deref for Partitions {
    type Target = [Partition];

    #[inline]
    fn deref(&self) -> &[Partition] {
        &self.all
    }
}

impl Index<usize> for Partitions {
    type Output = Partition;

    #[inline]
    fn index(&self, index: usize) -> &Partition {
        &self.all[index]
    }
}

impl IndexMut<usize> for Partitions {
    #[inline]
    fn index_mut(&mut self, index: usize) -> &mut Partition {
        self.touch(index);
        &mut self.all[index]
    }
}
