//! The rule for what is too small to be a problem. A harmed record never is, and neither is the
//! harm behind a failed expectation. `docs/reference/rules.md` states the rule for users.

use crate::insight::delivery::OWN_WAITS_PARTS;
use crate::insight::warning::WarningKind;
use crate::sim::time::SimSpan;

/// A wait of this much beyond the limit for late records is a problem for a single record.
const STALL: SimSpan = SimSpan::from_seconds(2);
/// Shorter waits and unsent records are a problem from a tenth of a run's traffic. Whatever the
/// run's length, that is between these many seconds of traffic, and at least the least share.
const SHARE: f64 = 0.1;
const SECONDS_MIN: f64 = 1.0;
const SECONDS_MAX: f64 = 5.0;
const SHARE_MIN: f64 = 0.01;
const RECORDS_MIN: u64 = 10;
/// At a utilization of 80%, a queue practically never reaches this length by chance.
const QUEUE_RECORDS: f32 = 100.0;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Size {
    /// Too small to be a problem.
    Minor,
    #[default]
    Notable,
    /// A failed expectation is about it, so any amount is too much.
    FailsExpectation,
}

impl Size {
    pub(super) const fn minor_if(is_minor: bool) -> Self {
        if is_minor { Self::Minor } else { Self::Notable }
    }
}

/// The records that one producer was due to send.
#[derive(Clone, Copy)]
pub(super) struct Traffic {
    pub(super) records: u64,
    pub(super) duration: SimSpan,
}

impl Traffic {
    /// For late or unsent records. `excess` is the longest wait beyond the limit for late records.
    pub(super) fn is_minor(self, records: u64, excess: SimSpan) -> bool {
        let run = self.duration.as_seconds();
        let share = ((SHARE * run).clamp(SECONDS_MIN, SECONDS_MAX) / run).max(SHARE_MIN);
        excess < STALL && (records < RECORDS_MIN || (records as f64) < share * self.records as f64)
    }

    /// The time in which this many records were due.
    pub(super) fn time_of(self, records: u64) -> SimSpan {
        let share = records as f64 / self.records.max(1) as f64;
        SimSpan::from_nanos((share * self.duration.as_nanos() as f64) as u64)
    }

    /// For the estimated share of one cause in a stall, beside the `largest` share.
    pub(super) fn is_minor_share(self, records: u64, largest: u64) -> bool {
        (records as f64) < SHARE * largest as f64 && self.is_minor(records, SimSpan::ZERO)
    }

    /// For records that are unsent because the application awaits acknowledgements or commits.
    pub(super) const fn is_minor_wait(self, unsent: u64) -> bool {
        unsent * OWN_WAITS_PARTS < self.records
    }
}

/// Whether a producer's peak backlog is no more than random arrivals leave on a busy resource.
pub(super) fn is_short_queue(records: f32, excess: SimSpan) -> bool {
    records < QUEUE_RECORDS && excess < STALL
}

/// Whether a warning is no problem by itself. It `lasts` if it holds at the end, or for half the
/// run.
pub(super) const fn is_minor_warning(kind: WarningKind, lasts: bool) -> bool {
    use WarningKind as Kind;
    match kind {
        // Tuning hints, and risks whose harm would show in the ledger or as lag.
        Kind::TinyBatches
        | Kind::CompressedInVain
        | Kind::CompressedTwice
        | Kind::MoreMembersThanPartitions
        | Kind::MetricLies
        | Kind::RepeatedRebalances
        | Kind::ReorderingRisk
        | Kind::HandoverLossRisk => true,
        // A bottleneck that has passed matters only through its late and unsent records.
        Kind::Throttled
        | Kind::LingerBound
        | Kind::BufferFilling
        | Kind::BufferBound
        | Kind::QueueFull
        | Kind::MetadataBlocked
        | Kind::NoGroupCoordinator
        | Kind::DiskBound
        | Kind::HandlersSaturated
        | Kind::SlowCallbacks
        | Kind::CompressionBound
        | Kind::HostBandwidthBound
        | Kind::BrokerBandwidthBound
        | Kind::SocketBufferBound
        | Kind::FetchBufferBound
        | Kind::ReplicationBufferBound => !lasts,
        _ => false,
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
    fn an_applications_own_waits_may_cost_a_quarter_of_its_rate() {
        assert!(traffic(20, 30).is_minor_wait(149) && !traffic(20, 30).is_minor_wait(150));
    }
}
