//! The measures by which two runs are compared, such as records lost or p99 latency, each with its
//! unit, its better direction and the smallest difference that matters.

use crate::text::number;

/// A value before and after.
pub(in crate::insight) type Pair = [Option<f64>; 2];

/// Values that differ by a smaller share of the larger one count as equal.
const NOISE: f64 = 0.02;
/// The same for a p99, which depends on few records, and for the records beyond a limit.
const LATENCY_NOISE: f64 = 0.1;
/// The same for acknowledged records, which depend on how many are pending.
const ACKED_NOISE: f64 = 0.05;
/// Up to this max/mean, a topic counts as even.
const EVEN: f64 = 1.25;

#[derive(Clone, Copy, PartialEq)]
enum Unit {
    Count,
    Bytes,
    Ratio,
    Share,
    PerSecond,
    /// Seconds after the end of the run. No value means never.
    Forecast,
    Seconds,
    /// Seconds since the start. No value means that it has not happened.
    Time,
}

const LESS: Option<bool> = Some(false);
const MORE: Option<bool> = Some(true);
const NEUTRAL: Option<bool> = None;

/// A row is the key in JSON, the label, the unit, the better direction and the least difference.
macro_rules! measures {
    ($($(#[$doc:meta])* $name:ident $key:literal $label:literal $unit:ident $better:ident
        $least:literal;)*) => {
        /// A value of a run so far, most important first.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub(crate) enum Measure {
            $($(#[$doc])* $name,)*
        }

        impl Measure {
            pub(crate) const ALL: &[Self] = &[$(Self::$name),*];

            pub(crate) const fn key(self) -> &'static str {
                [$($key),*][self as usize]
            }

            pub(crate) const fn label(self) -> &'static str {
                [$($label),*][self as usize]
            }

            const fn unit(self) -> Unit {
                [$(Unit::$unit),*][self as usize]
            }

            pub(crate) const fn is_more_better(self) -> Option<bool> {
                [$($better),*][self as usize]
            }

            const fn least_difference(self) -> f64 {
                [$($least),*][self as usize]
            }
        }
    };
}

measures! {
    /// Acknowledged records that no log holds.
    Lost "records_lost_acknowledged" "lost" Count LESS 1.0;
    Failed "records_failed" "failed" Count LESS 1.0;
    /// Refused `send()` calls, including those that the application repeated.
    Refused "refusals" "refused" Count LESS 1.0;
    /// Records that the application gave up after a refusal.
    Dropped "records_refused" "dropped" Count LESS 1.0;
    Abandoned "records_abandoned" "abandoned" Count LESS 1.0;
    /// Acknowledged records whose transaction was aborted.
    Aborted "records_aborted_acknowledged" "aborted" Count LESS 1.0;
    Duplicated "records_duplicated" "duplicated" Count LESS 1.0;
    Reordered "records_reordered" "reordered" Count LESS 1.0;
    /// Records that `source` loads sent again, outside aborted transactions.
    Repeated "source_duplicates" "sent again" Count LESS 1.0;
    /// Records consumed after a later record with the same key.
    OutOfOrder "out_of_order_reads" "read out of order" Count LESS 1.0;
    /// Keys with records on more than one partition.
    SplitKeys "split_keys" "split keys" Count LESS 1.0;
    Hanging "transactions_hanging" "hanging transactions" Count LESS 1.0;
    Timeouts "transactions_timed_out" "transaction timeouts" Count LESS 1.0;
    /// Transactions aborted by their owner or its successor.
    Aborts "transactions_aborted" "aborts by producers" Count LESS 1.0;
    /// When a buffer or queue was first full.
    BufferFull "buffer_full_seconds" "buffer full" Time MORE 0.1;
    /// Records that a load's rate called for, and that `send()` has not accepted or dropped.
    Unsent "records_unsent" "unsent" Count LESS 10.0;
    /// Records of open loads that were late before `send()` was called.
    Backlogged "records_late_before_send" "late before send()" Count LESS 1.0;
    /// The longest wait of those records.
    BacklogWait "wait_before_send_max_seconds" "wait before send()" Seconds LESS 0.1;
    /// Thread time spent waiting for buffer space.
    Blocked "blocked_seconds" "blocked" Seconds LESS 0.001;
    /// Records of a topic's fullest partition over the mean.
    Skew "max_over_mean" "max/mean" Ratio LESS 0.05;
    /// The lag in a group's account.
    Lag "lag" "lag" Count LESS 100.0;
    /// The largest lag so far.
    PeakLag "lag_peak" "peak lag" Count LESS 100.0;
    /// The longest time that a transaction was open, or has been so far.
    OpenTime "transaction_longest_seconds" "longest transaction" Seconds LESS 1.0;
    Acked "records_acked" "acked" Count MORE 1.0;
    /// A service's p99 of the time from `send()` to a record's result, or to now if it has none.
    Latency "latency_p99_seconds" "p99" Seconds LESS 0.002;
    /// The same for each of its instances, which the lists of changes in JSON have.
    InstanceLatency "latency_p99_seconds" "p99" Seconds LESS 0.002;
    /// Records that were acknowledged late, or are pending and already late.
    Late "records_late" "late" Count LESS 1.0;
    /// Records without a delivery result.
    Pending "records_under_way" "pending" Count LESS 100.0;
    /// Neutral, because it includes duplicates.
    Consumed "records_consumed" "consumed" Count NEUTRAL 1.0;
    Rebalances "rebalances" "rebalances" Count LESS 1.0;
    Commits "transactions_committed" "commits" Count NEUTRAL 1.0;
    /// Produce requests that brokers have handled.
    Requests "produce_requests" "requests" Count NEUTRAL 1.0;
    /// Bytes appended by leaders and followers.
    Written "bytes_written" "written" Bytes NEUTRAL 1.0;

    // Only the summary of a finished run has the rest.
    /// Records that were due or passed to `send()`, without the pending ones that settle.
    Offered "records_offered" "offered" Count NEUTRAL 1.0;
    /// The share of those that was acknowledged, and is not lost, at risk or aborted.
    Delivered "delivered_share" "delivered" Share MORE 0.0;
    /// The same for the worst of several services.
    LeastDelivered "delivered_share_min" "worst service" Share MORE 0.0;
    /// The unsent records that count as offered, and those that an application skipped by choice.
    NeverSent "records_never_sent" "never sent" Count LESS 1.0;
    Skipped "records_skipped" "skipped while the application waited" Count LESS 1.0;
    /// Pending records that were not seen to settle.
    Unsettled "records_unsettled" "still pending" Count LESS 1.0;
    /// Acknowledged records that are not known to be lost, but may be.
    AtRisk "records_at_risk" "possibly lost" Count LESS 1.0;
    /// The ledger does not count these as lost.
    Deleted "records_deleted" "deleted with a topic" Count LESS 1.0;
    /// The acknowledged records of the loads at `rate = "max"`.
    Throughput "records_per_second" "records/s" PerSecond MORE 0.0;
    Median "latency_p50_seconds" "p50" Seconds LESS 0.002;
    PeakFill "buffer_peak_share" "peak fill" Share LESS 0.0;
    /// Thread time spent waiting for buffer space or, after start-up, for metadata.
    SendBlocked "send_blocked_seconds" "blocked" Seconds LESS 0.001;
    BatchSize "batch_bytes_mean" "batch" Bytes NEUTRAL 1.0;
    RequestRate "requests_per_second" "requests/s" PerSecond NEUTRAL 0.0;
    /// The size of batches over their size before compression.
    Compression "compression_ratio" "compression ratio" Ratio LESS 0.01;
    MovedKeys "moved_keys_share" "keys that move" Share LESS 0.0;
    CrossRack "cross_rack_share" "cross-rack" Share LESS 0.0;
    /// The longest time that an open transaction held a last stable offset.
    ReadersBlocked "readers_blocked_seconds" "readers blocked" Seconds LESS 0.1;
    /// Offsets that groups passed over without reading them.
    OffsetsSkipped "offsets_skipped" "offsets skipped" Count LESS 1.0;
    /// The growth of a rising lag.
    LagGrowth "lag_growth_per_second" "lag growth/s" PerSecond LESS 0.0;
    SmallestIsr "isr_min" "smallest ISR" Count MORE 1.0;
    UnderReplicated "partitions_under_replicated" "under-replicated" Count LESS 1.0;
    DiskUsed "disk_used_share" "fullest disk" Share LESS 0.0;
    DiskFull "disk_full_in_seconds" "full in" Forecast MORE 1.0;
}

impl Measure {
    /// From here on, measures count the brokers' work, which matters less than an expectation.
    pub(in crate::insight) const FIRST_VOLUME: Self = Self::Requests;

    /// Whether it counts records that are missing, repeated or misplaced.
    pub(crate) fn is_harm(self) -> bool {
        self <= Self::SplitKeys
            || matches!(
                self,
                Self::Unsent | Self::NeverSent | Self::Unsettled | Self::OffsetsSkipped
            )
    }

    /// Whether the table of a fix can show it. The summary of a finished run has better forms of
    /// some earlier measures.
    pub(crate) fn shows_fix(self) -> bool {
        match self {
            Self::Unsent
            | Self::Blocked
            | Self::OpenTime
            | Self::Pending
            | Self::InstanceLatency => false,
            Self::Delivered
            | Self::Throughput
            | Self::NeverSent
            | Self::Unsettled
            | Self::SendBlocked
            | Self::MovedKeys
            | Self::ReadersBlocked
            | Self::LagGrowth
            | Self::OffsetsSkipped => true,
            _ => self < Self::Offered,
        }
    }

    /// What a sentence calls it.
    pub(crate) fn noun(self) -> String {
        let noun = match self {
            Self::Refused => "refused send() calls",
            Self::NeverSent => "unsent records",
            Self::Unsettled => "pending records",
            Self::Repeated => "repeated records",
            Self::OutOfOrder => "reads out of order",
            Self::Backlogged => "records that are late before send()",
            Self::BacklogWait => "the wait before send()",
            Self::Blocked | Self::SendBlocked => "the time blocked in send()",
            Self::ReadersBlocked => "the readers' longest wait",
            Self::Skew => "the skew",
            Self::Latency => "p99 latency",
            Self::Delivered => "the delivered share",
            Self::Throughput => "the records per second",
            Self::OffsetsSkipped => "skipped offsets",
            Self::Written => "the bytes written",
            Self::Unsent | Self::Acked | Self::Late => return format!("{} records", self.label()),
            _ if self <= Self::Reordered => return format!("{} records", self.label()),
            _ => self.label(),
        };
        noun.to_owned()
    }

    pub(crate) fn is_count(self) -> bool {
        self.unit() == Unit::Count
    }

    /// A value of a finished run. Short times keep the digits by which settings differ.
    pub(crate) fn text(self, value: Option<f64>) -> String {
        match (value, self.unit()) {
            (Some(..=0.0), Unit::Seconds) => "0 s".to_owned(),
            (Some(value @ ..0.009_95), Unit::Seconds) => format!("{:.1} ms", 1e3 * value),
            (Some(value @ 0.999_5..100.0), Unit::Seconds) => format!("{value:.1} s"),
            _ => self.show(value, true),
        }
    }

    pub(in crate::insight) fn show(self, value: Option<f64>, is_final: bool) -> String {
        match (value, self.unit()) {
            (None, Unit::Time | Unit::Forecast) if is_final => "never".to_owned(),
            (None, Unit::Time) => "not yet".to_owned(),
            (None, _) => "-".to_owned(),
            (Some(value), Unit::Count) => number::signed_count(value),
            (Some(value), Unit::Bytes) => number::bytes_f64(value),
            (Some(value), Unit::Ratio) => number::ratio(value),
            (Some(value), Unit::Share) => number::share(value),
            (Some(value), Unit::PerSecond) => number::per_second(value),
            (Some(value), Unit::Forecast) => number::forecast(value),
            (Some(value), Unit::Seconds) => number::seconds(value),
            (Some(value), Unit::Time) => format!("{value:.1} s"),
        }
    }

    /// The value of the whole run, given those of two of its parts.
    pub(in crate::insight) fn combine(self, one: f64, other: f64) -> f64 {
        match self {
            Self::BufferFull | Self::Delivered | Self::LeastDelivered => one.min(other),
            Self::Skew
            | Self::PeakLag
            | Self::OpenTime
            | Self::BacklogWait
            | Self::Latency
            | Self::InstanceLatency
            | Self::PeakFill
            | Self::MovedKeys
            | Self::DiskUsed => one.max(other),
            _ => one + other,
        }
    }

    /// After minus before; 0 if they cannot be compared.
    pub(in crate::insight) fn increase(self, pair: Pair) -> f64 {
        match (pair, self.unit()) {
            ([Some(before), Some(after)], _) => after - before,
            ([Some(_), None], Unit::Time) => f64::INFINITY,
            ([None, Some(_)], Unit::Time) => f64::NEG_INFINITY,
            _ => 0.0,
        }
    }

    pub(in crate::insight) fn is_significant(self, pair: Pair) -> bool {
        let larger = pair.into_iter().flatten().fold(0.0, f64::max);
        let noise = match self {
            Self::Skew if larger <= EVEN => return false,
            Self::Latency
            | Self::InstanceLatency
            | Self::Late
            | Self::Backlogged
            | Self::BacklogWait => LATENCY_NOISE,
            Self::Acked | Self::Throughput => ACKED_NOISE,
            _ => NOISE,
        };
        self.increase(pair).abs() >= self.least_difference().max(noise * larger)
    }
}
