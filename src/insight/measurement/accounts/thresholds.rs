//! The thresholds for late and unsent records. They answer three questions, from the first to the
//! last: whether records count as unsent, whether a share is worth a remark, and whether it is a
//! problem. `docs/reference/rules.md` states them for users.

use crate::sim::time::SimSpan;

/// The ordinary waits of an application for its own results are excused below 1/N of its rate.
/// Such an application never reaches its schedule exactly, even on a healthy cluster.
pub(crate) const OWN_WAITS_PARTS: u64 = 4;

/// Over 1/N of a service's records is worth a remark. A clean restart misses less.
const REMARK_PARTS: u64 = 100;

/// A wait of this much beyond the limit for late records is a problem for a single record.
pub(crate) const STALL: SimSpan = SimSpan::from_seconds(2);
/// Shorter waits and unsent records are a problem from a tenth of a run's traffic. Whatever the
/// run's length, that is between these many seconds of traffic, and at least the least share.
const SHARE: f64 = 0.1;
const SECONDS_MIN: f64 = 1.0;
const SECONDS_MAX: f64 = 5.0;
const SHARE_MIN: f64 = 0.01;
const RECORDS_MIN: u64 = 10;

/// Any process can have this many records in hand when it ends.
pub(crate) const IN_HAND_MAX: u64 = 5;

/// The fill from which a buffer has a cost.
pub(crate) const FILL_COST: f64 = 0.5;
/// Consumers that are this many seconds behind have a cost, or a problem.
pub(crate) const WAIT_COST: f32 = 5.0;
pub(crate) const WAIT_PROBLEM: f32 = 20.0;

/// Whether this many records are worth a remark beside those that were `sent`.
pub(crate) const fn is_remarkable(records: u64, sent: u64) -> bool {
    sent < REMARK_PARTS * records
}

/// The records that one producer was due to send.
#[derive(Clone, Copy)]
pub(crate) struct Traffic {
    pub(crate) records: u64,
    pub(crate) duration: SimSpan,
}

impl Traffic {
    /// For late or unsent records. `excess` is the longest wait beyond the limit for late records.
    pub(crate) fn is_minor(self, records: u64, excess: SimSpan) -> bool {
        let run = self.duration.as_seconds();
        let share = ((SHARE * run).clamp(SECONDS_MIN, SECONDS_MAX) / run).max(SHARE_MIN);
        excess < STALL && (records < RECORDS_MIN || (records as f64) < share * self.records as f64)
    }

    /// For unsent records. A stall counts only for as long as it has kept records from being sent.
    pub(crate) fn is_minor_unsent(self, records: u64, excess: SimSpan) -> bool {
        let share = records as f64 / self.records.max(1) as f64;
        let held_up = SimSpan::from_nanos((share * self.duration.as_nanos() as f64) as u64);
        self.is_minor(records, excess.min(held_up))
    }

    /// For the estimated share of one cause in a stall, beside the `largest` share.
    pub(crate) fn is_minor_share(self, records: u64, largest: u64) -> bool {
        (records as f64) < SHARE * largest as f64 && self.is_minor(records, SimSpan::ZERO)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn traffic(rate: u64, seconds: u64) -> Traffic {
        Traffic {
            records: rate * seconds,
            duration: SimSpan::from_seconds(seconds),
        }
    }

    #[test]
    fn short_delays_are_a_problem_from_a_share_of_the_traffic() {
        for (rate, seconds, least) in [
            // One second, a tenth, five seconds, a hundredth and ten records.
            (100, 4, 100),
            (100, 30, 300),
            (100, 200, 500),
            (100, 3_600, 3_600),
            (1, 30, 10),
        ] {
            let is_minor = |records| traffic(rate, seconds).is_minor(records, SimSpan::ZERO);
            assert!(
                is_minor(least - 1) && !is_minor(least),
                "{rate}/s for {seconds} s"
            );
        }
    }

    #[test]
    fn a_stall_of_two_seconds_is_a_problem_for_one_record() {
        let is_minor = |millis| traffic(1_000, 600).is_minor(1, SimSpan::from_millis(millis));
        assert!(is_minor(1_999) && !is_minor(2_000));
    }

    #[test]
    fn a_stall_makes_two_seconds_of_unsent_traffic_a_problem() {
        let is_minor = |records| traffic(128, 512).is_minor_unsent(records, STALL.times(5));
        assert!(is_minor(255) && !is_minor(256));
    }

    #[test]
    fn over_a_hundredth_is_worth_a_remark() {
        assert!(!is_remarkable(10, 1_000) && is_remarkable(11, 1_000) && !is_remarkable(0, 0));
    }
}
