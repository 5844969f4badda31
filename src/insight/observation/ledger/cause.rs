//! Determines for the record ledger why a record was duplicated in a partition log.
//!
//! The cause is the error of the last retry before the copy was appended. A leader deduplicates an
//! idempotent producer's batches, so there a copy means that the client bumped its epoch in
//! between, or that the leader's producer state expired.

use crate::kafka::error::ErrorCode;
use crate::sim::time::SimTime;

/// The maximum retries kept per entry. Duplicates from older ones have an unknown cause.
const RETRIES_MAX: usize = 1_024;
/// The maximum epoch bumps kept per producer.
const BUMPS_MAX: usize = 1_024;

/// The cause of a duplicate record in a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum DuplicateCause {
    /// A retry after a request timed out, at the client or in purgatory.
    Timeout,
    /// A retry after a lost connection.
    Disconnect,
    /// A retry after another broker error.
    BrokerError,
    /// A retry under a bumped epoch, which the leader cannot match with the first copy.
    EpochBump,
    /// The leader had lost the idempotent producer's state.
    StateExpired,
    /// The application resent it as a new record after its callback reported an error.
    Application,
    /// No retry is on record.
    Unknown,
}

impl DuplicateCause {
    /// All causes.
    pub const ALL: [Self; 7] = [
        Self::Timeout,
        Self::Disconnect,
        Self::BrokerError,
        Self::EpochBump,
        Self::StateExpired,
        Self::Application,
        Self::Unknown,
    ];
    /// The number of causes.
    pub const COUNT: usize = Self::ALL.len();

    /// The index in [`DuplicateCause::ALL`].
    pub const fn index(self) -> usize {
        self as usize
    }

    /// The name in reports, and after `records-duplicated-` in metric paths.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Timeout => "by-timeout",
            Self::Disconnect => "by-disconnect",
            Self::BrokerError => "by-error",
            Self::EpochBump => "by-epoch-bump",
            Self::StateExpired => "by-state-expiry",
            Self::Application => "by-application",
            Self::Unknown => "by-unknown",
        }
    }

    /// A phrase that follows "sent again".
    pub const fn words(self) -> &'static str {
        match self {
            Self::Timeout => "after a timeout",
            Self::Disconnect => "after a disconnect",
            Self::BrokerError => "after a broker error",
            Self::EpochBump => "after an epoch bump",
            Self::StateExpired => "after producer state expired",
            Self::Application => "by the application",
            Self::Unknown => "for an unknown reason",
        }
    }

    pub(crate) const fn of_retry(error: ErrorCode) -> Self {
        match error {
            ErrorCode::RequestTimedOut => Self::Timeout,
            ErrorCode::NetworkException => Self::Disconnect,
            _ => Self::BrokerError,
        }
    }
}

/// The idempotence state of one producer.
#[derive(Clone, Debug, Default)]
pub(super) struct Identity {
    /// Whether leaders deduplicate the producer's batches.
    pub(super) is_idempotent: bool,
    /// The times of the client's epoch bumps.
    bumps: Vec<SimTime>,
}

impl Identity {
    pub(super) fn new(is_idempotent: bool) -> Self {
        Self {
            is_idempotent,
            bumps: Vec::new(),
        }
    }

    pub(super) fn bump(&mut self, at: SimTime) {
        if self.bumps.len() >= BUMPS_MAX {
            self.bumps.remove(0);
        }
        self.bumps.push(at);
    }

    fn bumped_within(&self, from: SimTime, to: SimTime) -> bool {
        self.bumps.iter().any(|&at| from <= at && at <= to)
    }
}

/// The retries of one producer in one partition.
#[derive(Clone, Debug, Default)]
pub(super) struct Retries {
    /// In time order.
    all: Vec<Retry>,
}

#[derive(Clone, Copy, Debug)]
struct Retry {
    at: SimTime,
    start: u64,
    end: u64,
    error: ErrorCode,
}

impl Retries {
    /// Records that the client will retry the ordinals `start..end` after `error`.
    pub(super) fn note(&mut self, at: SimTime, (start, end): (u64, u64), error: ErrorCode) {
        if self.all.len() >= RETRIES_MAX {
            self.all.drain(..RETRIES_MAX / 2);
        }
        self.all.push(Retry {
            at,
            start,
            end,
            error,
        });
    }

    /// The cause of the copy of `ordinal` that was appended at `at`.
    pub(super) fn cause(&self, ordinal: u64, at: SimTime, identity: &Identity) -> DuplicateCause {
        let of_record =
            |retry: &&Retry| retry.at <= at && retry.start <= ordinal && ordinal < retry.end;
        let mut retries = self.all.iter().filter(of_record);
        let Some(first) = retries.next() else {
            return DuplicateCause::Unknown;
        };
        let last = retries.next_back().unwrap_or(first);
        if !identity.is_idempotent {
            DuplicateCause::of_retry(last.error)
        } else if identity.bumped_within(first.at, at) {
            DuplicateCause::EpochBump
        } else {
            DuplicateCause::StateExpired
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds(seconds: u64) -> SimTime {
        SimTime::from_seconds(seconds)
    }

    fn retried() -> Retries {
        let mut retries = Retries::default();
        retries.note(seconds(2), (0, 10), ErrorCode::RequestTimedOut);
        retries.note(seconds(4), (0, 10), ErrorCode::NetworkException);
        retries
    }

    #[test]
    fn a_duplicate_has_the_cause_of_the_last_retry_before_it() {
        let retries = retried();
        let plain = Identity::default();
        let cause = |ordinal, at| retries.cause(ordinal, seconds(at), &plain);
        assert_eq!(cause(3, 1), DuplicateCause::Unknown);
        assert_eq!(cause(3, 3), DuplicateCause::Timeout);
        assert_eq!(cause(3, 5), DuplicateCause::Disconnect);
        assert_eq!(cause(10, 5), DuplicateCause::Unknown);
    }

    #[test]
    fn an_idempotent_duplicate_is_caused_by_an_epoch_bump_or_expired_state() {
        let mut identity = Identity::new(true);
        let forgot = DuplicateCause::StateExpired;
        assert_eq!(retried().cause(3, seconds(5), &identity), forgot);
        identity.bump(seconds(1));
        assert_eq!(retried().cause(3, seconds(5), &identity), forgot);
        identity.bump(seconds(3));
        assert_eq!(
            retried().cause(3, seconds(5), &identity),
            DuplicateCause::EpochBump
        );
    }

    #[test]
    fn every_cause_has_a_distinct_index_and_name() {
        for (index, cause) in DuplicateCause::ALL.into_iter().enumerate() {
            assert_eq!(cause.index(), index);
            assert!(cause.name().starts_with("by-"));
        }
    }
}
