//! The rule for what is too small to be a problem. A harmed record never is, and neither is the
//! harm behind a failed expectation. `docs/reference/rules.md` states the rule for users.

use crate::insight::diagnosis::warning::WarningKind;
use crate::insight::measurement::accounts::thresholds::STALL;
use crate::sim::time::SimSpan;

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

    #[test]
    fn a_queue_is_short_below_a_hundred_records_and_two_seconds() {
        let is_short = |records, millis| is_short_queue(records, SimSpan::from_millis(millis));
        assert!(is_short(99.0, 1_999) && !is_short(100.0, 0) && !is_short(1.0, 2_000));
    }
}
