//! The record ledger's totals by outcome, and the check that they add up to the records sent.

use super::cause::DuplicateCause;

/// Record counts by outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// Acknowledged, and in a log.
    pub acknowledged_present: u64,
    /// Acknowledged, but in no log.
    pub acknowledged_lost: u64,
    /// Acknowledged with `acks=0`, and not seen in a log yet.
    pub(crate) unconfirmed: u64,
    /// Failed, but in a log.
    pub failed_present: u64,
    /// Failed, and in no log.
    pub failed_absent: u64,
    /// In a log, but the process exited before the delivery result.
    pub(crate) abandoned_present: u64,
    /// In no log, and the process exited before the delivery result.
    pub(crate) abandoned_absent: u64,
    /// Refused by `send()` and given up: they never got an ordinal.
    pub refused: u64,
    /// Copies in a log beyond the first, including records that the application resent.
    pub duplicated: u64,
    /// `duplicated` by cause, in the order of [`DuplicateCause::ALL`].
    pub(crate) duplicated_by: [u64; DuplicateCause::COUNT],
    /// Records that were appended after a later record of the same producer.
    pub reordered: u64,
    /// Records that had an update after the ledger had reduced them to totals.
    pub late: u64,
}

impl Tally {
    pub(crate) fn plus(self, other: Self) -> Self {
        Self {
            acknowledged_present: self.acknowledged_present + other.acknowledged_present,
            acknowledged_lost: self.acknowledged_lost + other.acknowledged_lost,
            unconfirmed: self.unconfirmed + other.unconfirmed,
            failed_present: self.failed_present + other.failed_present,
            failed_absent: self.failed_absent + other.failed_absent,
            abandoned_present: self.abandoned_present + other.abandoned_present,
            abandoned_absent: self.abandoned_absent + other.abandoned_absent,
            refused: self.refused + other.refused,
            duplicated: self.duplicated + other.duplicated,
            reordered: self.reordered + other.reordered,
            late: self.late + other.late,
            duplicated_by: std::array::from_fn(|it| {
                self.duplicated_by[it] + other.duplicated_by[it]
            }),
        }
    }

    /// Acknowledged records, whether in a log or not.
    pub fn acknowledged(&self) -> u64 {
        self.acknowledged_present + self.acknowledged_lost + self.unconfirmed
    }

    /// Failed records, whether in a log or not.
    pub fn failed(&self) -> u64 {
        self.failed_present + self.failed_absent
    }

    /// Records that had no delivery result when their process exited.
    pub fn abandoned(&self) -> u64 {
        self.abandoned_present + self.abandoned_absent
    }

    /// Adds `other` to every sum.
    pub fn add(&mut self, other: &Self) {
        self.replace(&Self::default(), other);
    }

    /// Subtracts `old` from every sum and adds `new`.
    pub fn replace(&mut self, old: &Self, new: &Self) {
        let mut old = *old;
        let mut new = *new;
        for ((sum, old), new) in self.sums().zip(old.sums()).zip(new.sums()) {
            *sum = (*sum + *new).saturating_sub(*old);
        }
    }

    /// The number of duplicates with this cause.
    pub const fn duplicated_by(&self, cause: DuplicateCause) -> u64 {
        self.duplicated_by[cause.index()]
    }

    fn sums(&mut self) -> impl Iterator<Item = &mut u64> {
        let totals = [
            &mut self.acknowledged_present,
            &mut self.acknowledged_lost,
            &mut self.unconfirmed,
            &mut self.failed_present,
            &mut self.failed_absent,
            &mut self.abandoned_present,
            &mut self.abandoned_absent,
            &mut self.refused,
            &mut self.duplicated,
            &mut self.reordered,
            &mut self.late,
        ];
        totals.into_iter().chain(&mut self.duplicated_by)
    }
}

/// A tally, with the number of records sent and pending.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Account {
    /// The outcomes of the records.
    pub tally: Tally,
    /// Records that the accumulators accepted.
    pub sent: u64,
    /// Records that are neither acknowledged nor failed nor abandoned yet.
    pub under_way: u64,
}

impl Account {
    /// The account of `tally` against `sent` records.
    pub fn new(tally: Tally, sent: u64) -> Self {
        let done = tally.acknowledged() + tally.failed() + tally.abandoned();
        Self {
            tally,
            sent,
            under_way: sent.saturating_sub(done),
        }
    }

    /// A description of the mismatch, if the outcomes and pending records do not add up to `sent`.
    pub fn imbalance(&self) -> Option<String> {
        let done = self.tally.acknowledged() + self.tally.failed() + self.tally.abandoned();
        (done + self.under_way != self.sent).then(|| {
            format!(
                "{} records were sent, but {} acknowledged + {} failed + {} abandoned + {} \
                 pending = {}",
                self.sent,
                self.tally.acknowledged(),
                self.tally.failed(),
                self.tally.abandoned(),
                self.under_way,
                done + self.under_way,
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_account_with_pending_records_has_no_imbalance() {
        let tally = Tally {
            acknowledged_present: 7,
            failed_absent: 2,
            ..Tally::default()
        };
        let account = Account::new(tally, 10);
        assert_eq!(account.under_way, 1);
        assert_eq!(account.imbalance(), None);
    }

    #[test]
    fn more_outcomes_than_sent_records_give_an_imbalance_message() {
        let tally = Tally {
            acknowledged_present: 7,
            failed_absent: 4,
            ..Tally::default()
        };
        let message = Account::new(tally, 10).imbalance().unwrap();
        assert_eq!(
            message,
            "10 records were sent, but 7 acknowledged + 4 failed + 0 abandoned + 0 pending = 11"
        );
    }
}
