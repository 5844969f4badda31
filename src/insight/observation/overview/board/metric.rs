//! The tables and values of the on-call panes, and the `PromQL` expression behind each value.

use strum::VariantArray;

use crate::insight::observation::monitor::Setup;

const JAVA: &str = "kafka_producer_producer_metrics";
const OFFSET: &str = "kafka_topic_partition_current_offset";
const LEADER: &str = "kafka_topic_partition_leader";
/// Profiles differ only in the capitals of these four.
const UNDER_MIN_ISR: &str = "kafka_cluster_partition_underminisr";
const LSO_LAG: &str = "kafka_cluster_partition_laststableoffsetlag";
const UNDER_REPLICATED: &str = "kafka_server_replicamanager_underreplicatedpartitions";
const OFFLINE: &str = "kafka_controller_kafkacontroller_offlinepartitionscount";

/// One of the four panes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, VariantArray)]
pub(crate) enum Table {
    Fill,
    Wait,
    Partitions,
    Transactions,
}

impl Table {
    /// Whether its rows are producers; otherwise they are partitions.
    pub(crate) const fn is_of_producers(self) -> bool {
        matches!(self, Self::Fill | Self::Wait)
    }
}

/// A value for each producer, or from [`BoardMetric::Replicas`] on for each partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, VariantArray)]
pub(crate) enum BoardMetric {
    Up,
    /// The used share of `buffer.memory`, or of the nearer of librdkafka's two queue limits.
    Fill,
    UsedBytes,
    /// Only librdkafka reports it.
    Messages,
    /// Only the Java client reports this and the next.
    WaitRatio,
    WaitingThreads,
    Replicas,
    Isr,
    UnderMinIsr,
    Leader,
    HighWatermark,
    /// Offsets per second between the last two scrapes.
    Rate,
    /// The lag of the group that is furthest behind.
    Lag,
    LsoLag,
    Lso,
    /// This and the next are totals of the cluster, which include internal topics.
    UnderReplicated,
    Offline,
    /// The brokers that lead a partition but whose scrape failed, and which the totals lack.
    UnscrapedLeaders,
}

impl BoardMetric {
    pub(super) fn is_of_producer(self) -> bool {
        self < Self::Replicas
    }

    /// An expression that has no result for a target that is down.
    pub(super) fn expression(self, setup: &Setup) -> String {
        let interval_ms = setup.scrape_interval.as_millis();
        let spelled = |name| {
            let mut names = setup.naming.metric_names();
            names
                .find(|it| it.eq_ignore_ascii_case(name))
                .unwrap_or(name)
        };
        let lso_lag = format!("max by (topic, partition) ({})", spelled(LSO_LAG));
        let total = format!("{JAVA}_buffer_total_bytes");
        let available = format!("{JAVA}_buffer_available_bytes");
        match self {
            Self::Up => "label_replace(up{instance=~\"producer-.+\"}, \"producer\", \"$1\", \
                         \"instance\", \"producer-(.+):[0-9]+\")"
                .to_owned(),
            Self::Fill => format!(
                "1 - {available} / {total} or librdkafka_msg_cnt / (librdkafka_msg_max > 0) > \
                 librdkafka_msg_size / librdkafka_msg_size_max or librdkafka_msg_size / \
                 librdkafka_msg_size_max"
            ),
            Self::UsedBytes => format!("{total} - {available} or librdkafka_msg_size"),
            Self::Messages => "librdkafka_msg_cnt".to_owned(),
            Self::WaitRatio => format!("{JAVA}_bufferpool_wait_ratio"),
            Self::WaitingThreads => format!("{JAVA}_waiting_threads"),
            Self::Replicas => "kafka_topic_partition_replicas".to_owned(),
            Self::Isr => "kafka_topic_partition_in_sync_replica".to_owned(),
            Self::UnderMinIsr => format!(
                "max by (topic, partition) ({}) and on (topic, partition) {OFFSET}",
                spelled(UNDER_MIN_ISR)
            ),
            Self::Leader => LEADER.to_owned(),
            Self::HighWatermark => OFFSET.to_owned(),
            // A truncated log would look like a counter reset, and so like a burst.
            Self::Rate => format!(
                "irate({OFFSET}[{}ms]) and {OFFSET} >= {OFFSET} offset {interval_ms}ms",
                2 * interval_ms
            ),
            // The lag is -1 without a committed offset.
            Self::Lag => "kafka_consumergroup_lag >= 0".to_owned(),
            Self::LsoLag => format!("{lso_lag} and on (topic, partition) {OFFSET}"),
            Self::Lso => format!("{OFFSET} - on (topic, partition) {lso_lag}"),
            Self::UnderReplicated => format!("sum({})", spelled(UNDER_REPLICATED)),
            Self::Offline => format!("sum({})", spelled(OFFLINE)),
            Self::UnscrapedLeaders => format!(
                "count(label_replace(up{{instance!~\"(producer|consumer)-.+\"}} == 0, \"id\", \
                 \"$1\", \"instance\", \".*kafka-([0-9]+):9404\") and on (id) \
                 count_values(\"id\", {LEADER}))"
            ),
        }
    }
}
