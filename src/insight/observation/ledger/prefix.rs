//! The record ledger's fast path: two counters for a producer and partition whose records have all
//! been appended once and acknowledged in order, as in a healthy run.

use super::cause::Identity;
use super::entry::{Confirmation, Entry};
use super::pending::Pending;
use super::tally::Tally;
use crate::insight::observation::interval::CountMap;
use crate::sim::time::SimTime;

/// The ordinals below which every record is in the log, and is acknowledged.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Prefix {
    appended: u64,
    acknowledged: u64,
}

impl Prefix {
    /// The prefix after a batch is appended; `None` unless it is the next one.
    pub(super) fn appended(self, (first, records): (u64, u64)) -> Option<Self> {
        let appended = first.saturating_add(records);
        (first == self.appended).then_some(Self { appended, ..self })
    }

    /// The prefix after a batch is acknowledged; `None` unless it is the next one.
    pub(super) fn acknowledged(self, (first, records): (u64, u64)) -> Option<Self> {
        let acknowledged = first.saturating_add(records);
        (first == self.acknowledged).then_some(Self {
            acknowledged,
            ..self
        })
    }

    /// Updates a tally from `before` to this prefix.
    pub(super) fn recount(self, before: Self, confirmation: Confirmation, tally: &mut Tally) {
        let present = |it: Self| it.acknowledged.min(it.appended);
        let absent = |it: Self| it.acknowledged - present(it);
        tally.acknowledged_present += present(self) - present(before);
        let missing = match confirmation {
            Confirmation::ByLeader => &mut tally.acknowledged_lost,
            Confirmation::Unconfirmed => &mut tally.unconfirmed,
        };
        *missing = *missing + absent(self) - absent(before);
    }

    pub(super) fn tally(self, confirmation: Confirmation) -> Tally {
        let mut tally = Tally::default();
        self.recount(Self::default(), confirmation, &mut tally);
        tally
    }

    /// The number of copies of each record in the log.
    pub(super) fn present(self) -> CountMap {
        let mut present = CountMap::default();
        present.add(0, self.appended, 1);
        present
    }

    /// Moves the records to a new entry.
    pub(super) fn enter(self, entry: &mut Entry) -> Pending {
        let mut pending = Pending::default();
        pending.append(
            entry,
            (0, self.appended),
            SimTime::ZERO,
            &Identity::default(),
        );
        pending.acknowledge(entry, 0, self.acknowledged);
        pending.enter(entry);
        entry.recount();
        pending
    }
}
