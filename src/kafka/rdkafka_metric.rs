//! The names, units and descriptions of the fields in a librdkafka producer's statistics JSON.
//!
//! Invariant: a name is the JSON path relative to its object: the client, or an entry of `brokers`,
//! `topics` or a topic's `partitions`.
//!
//! Simplifications: metrics that are constant here or describe memory are left out (`simple_cnt`,
//! `metadata_cache_cnt`, `buf_grow`, `zbuf_grow`, `rxpartial`), and those of consumers.
//!
//! Source: `STATISTICS.md`, `rd_kafka_stats_emit_all`.

use strum::VariantArray;

use super::metric_name::{MetricKind, MetricUnit};

/// Declares one group: variant, name, kind, unit, help.
macro_rules! metrics {
    ($(#[$meta:meta])* $group:ident
        { $($variant:ident $name:literal $kind:ident $unit:ident $help:literal)+ }
        windows { $($window:ident $window_name:literal $window_unit:ident $window_help:literal)* }
    ) => {
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum $group {
            $(#[doc = concat!("`", $name, "`: ", $help)] $variant,)+
            $(#[doc = concat!("`", $window_name, ".*`: ", $window_help)] $window(WindowField),)*
        }

        impl $group {
            /// Every metric of the group, a window with every field.
            pub fn all() -> impl Iterator<Item = Self> {
                let windows: &[fn(WindowField) -> Self] = &[$(Self::$window,)*];
                let fields = windows.iter().flat_map(|window| {
                    WindowField::VARIANTS.iter().map(move |&field| window(field))
                });
                [$(Self::$variant,)+].into_iter().chain(fields)
            }

            /// The path within its object.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)+
                    $(Self::$window(field) => match field {
                        WindowField::Min => concat!($window_name, ".min"),
                        WindowField::Max => concat!($window_name, ".max"),
                        WindowField::Avg => concat!($window_name, ".avg"),
                        WindowField::Sum => concat!($window_name, ".sum"),
                        WindowField::Cnt => concat!($window_name, ".cnt"),
                        WindowField::Stddev => concat!($window_name, ".stddev"),
                        WindowField::P50 => concat!($window_name, ".p50"),
                        WindowField::P75 => concat!($window_name, ".p75"),
                        WindowField::P90 => concat!($window_name, ".p90"),
                        WindowField::P95 => concat!($window_name, ".p95"),
                        WindowField::P99 => concat!($window_name, ".p99"),
                        WindowField::P9999 => concat!($window_name, ".p99_99"),
                    },)*
                }
            }

            /// The metric of this path.
            pub fn from_name(name: &str) -> Option<Self> {
                Self::all().find(|metric| metric.name() == name)
            }

            /// A window's sum and count grow during each statistics interval.
            pub(crate) const fn kind(self) -> MetricKind {
                match self {
                    $(Self::$variant => MetricKind::$kind,)+
                    $(Self::$window(WindowField::Sum | WindowField::Cnt) => MetricKind::Total,
                    Self::$window(_) => MetricKind::Gauge,)*
                }
            }

            /// The metric's unit.
            pub(crate) const fn unit(self) -> MetricUnit {
                match self {
                    $(Self::$variant => MetricUnit::$unit,)+
                    $(Self::$window(WindowField::Cnt) => MetricUnit::Count,
                    Self::$window(_) => MetricUnit::$window_unit,)*
                }
            }

            /// A one-sentence description.
            pub(crate) const fn help(self) -> &'static str {
                match self {
                    $(Self::$variant => $help,)+
                    $(Self::$window(_) => $window_help,)*
                }
            }
        }
    };
}

/// One metric of a window.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, VariantArray)]
pub enum WindowField {
    /// The smallest value, 0 for none.
    Min,
    /// The largest value.
    Max,
    /// The mean.
    Avg,
    /// The sum.
    Sum,
    /// The number of values.
    Cnt,
    /// The standard deviation.
    Stddev,
    /// The median.
    P50,
    /// The 75th percentile.
    P75,
    /// The 90th percentile.
    P90,
    /// The 95th percentile.
    P95,
    /// The 99th percentile.
    P99,
    /// The 99.99th percentile.
    P9999,
}

metrics! {
    /// A metric of the whole client.
    RdkafkaMetric {
    MsgCnt "msg_cnt" Gauge Records
        "Messages queued, in flight, or with a delivery report waiting for poll()."
    MsgSize "msg_size" Gauge Bytes
        "Value bytes of the messages in `msg_cnt`."
    MsgMax "msg_max" Gauge Records
        "queue.buffering.max.messages; 0 is no limit."
    MsgSizeMax "msg_size_max" Gauge Bytes
        "queue.buffering.max.kbytes, in bytes."
    Replyq "replyq" Gauge Count
        "Operations that wait for poll()."
    Tx "tx" Total Count
        "Requests written to all brokers."
    TxBytes "tx_bytes" Total Bytes
        "Bytes written to all brokers."
    Rx "rx" Total Count
        "Responses read from all brokers."
    RxBytes "rx_bytes" Total Bytes
        "Bytes read from all brokers."
    Txmsgs "txmsgs" Total Records
        "Messages sent; a retried message counts again."
    TxmsgBytes "txmsg_bytes" Total Bytes
        "Key and value bytes sent."
    Age "age" Total Microseconds
        "Time since the client was created."
    EosIdempStateage "eos.idemp_stateage" Gauge Milliseconds
        "Time since the last idempotence state change."
    EosProducerId "eos.producer_id" Gauge Count
        "The producer id, -1 before it is assigned."
    EosProducerEpoch "eos.producer_epoch" Gauge Count
        "The producer epoch, -1 before it is assigned."
    EosEpochCnt "eos.epoch_cnt" Total Count
        "Producer id or epoch assignments."
    FatalCnt "fatal.cnt" Total Count
        "Fatal errors."
    }
    windows {}
}

metrics! {
    /// A metric of one of `brokers`.
    RdkafkaBrokerMetric {
    Stateage "stateage" Gauge Microseconds
        "Time since the last connection state change."
    OutbufCnt "outbuf_cnt" Gauge Count
        "Requests waiting to be sent."
    OutbufMsgCnt "outbuf_msg_cnt" Gauge Records
        "Messages in requests waiting to be sent."
    WaitrespCnt "waitresp_cnt" Gauge Count
        "Requests in flight."
    WaitrespMsgCnt "waitresp_msg_cnt" Gauge Records
        "Messages in flight."
    Tx "tx" Total Count
        "Requests written."
    Txbytes "txbytes" Total Bytes
        "Bytes written."
    Txretries "txretries" Total Count
        "Request retries; always 0, because messages are retried instead."
    Txidle "txidle" Gauge Microseconds
        "Time since a request was written, -1 before the first."
    ReqTimeouts "req_timeouts" Total Count
        "Requests that timed out."
    Rx "rx" Total Count
        "Responses read."
    Rxbytes "rxbytes" Total Bytes
        "Bytes read."
    Rxcorriderrs "rxcorriderrs" Total Count
        "Responses with an unknown correlation id, usually after a timeout."
    Rxidle "rxidle" Gauge Microseconds
        "Time since a response was read, -1 before the first."
    ReqProduce "req.Produce" Total Count
        "Produce requests written."
    ReqMetadata "req.Metadata" Total Count
        "Metadata requests written."
    ReqApiVersion "req.ApiVersion" Total Count
        "ApiVersions requests written."
    ReqInitProducerId "req.InitProducerId" Total Count
        "InitProducerId requests written."
    Wakeups "wakeups" Total Count
        "Broker thread wakeups."
    Connects "connects" Total Count
        "Connection attempts."
    Disconnects "disconnects" Total Count
        "Disconnects and failed connection attempts."
    }
    windows {
    IntLatency "int_latency" Microseconds
        "Time in the producer queue, per message."
    OutbufLatency "outbuf_latency" Microseconds
        "Time in the output queue, per request."
    Rtt "rtt" Microseconds
        "Round-trip time, per request of any type."
    Throttle "throttle" Milliseconds
        "Broker throttle time, per response that reports it."
    }
}

metrics! {
    /// A metric of one of `topics`.
    RdkafkaTopicMetric {
    Age "age" Total Milliseconds
        "Time since the topic was first used."
    MetadataAge "metadata_age" Gauge Milliseconds
        "Age of the topic's metadata."
    }
    windows {
    Batchsize "batchsize" Bytes
        "Bytes of a batch with its header."
    Batchcnt "batchcnt" Records
        "Messages in a batch."
    }
}

metrics! {
    /// A metric of one of a topic's `partitions`.
    RdkafkaPartitionMetric {
    LeaderEpoch "leader_epoch" Gauge Count
        "The leader's epoch, as the client knows it."
    MsgqCnt "msgq_cnt" Gauge Records
        "Messages in the partition queue, not yet moved to the broker thread."
    MsgqBytes "msgq_bytes" Gauge Bytes
        "Key and value bytes in the partition queue."
    XmitMsgqCnt "xmit_msgq_cnt" Gauge Records
        "Always 0, as in librdkafka."
    XmitMsgqBytes "xmit_msgq_bytes" Gauge Bytes
        "Always 0, as in librdkafka."
    Msgs "msgs" Total Records
        "Total messages queued for the partition."
    Txmsgs "txmsgs" Total Records
        "Messages sent."
    Txbytes "txbytes" Total Bytes
        "Key and value bytes sent."
    MsgsInflight "msgs_inflight" Gauge Records
        "Messages in flight."
    NextAckSeq "next_ack_seq" Total Count
        "Next sequence number expected to be acknowledged."
    NextErrSeq "next_err_seq" Total Count
        "Next sequence number expected in an error."
    AckedMsgid "acked_msgid" Total Count
        "Number of the last acknowledged message, from 1; 0 for none."
    }
    windows {}
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_metric_is_found_by_its_statistics_path() {
        for metric in RdkafkaMetric::all() {
            assert_eq!(RdkafkaMetric::from_name(metric.name()), Some(metric));
        }
        for metric in RdkafkaBrokerMetric::all() {
            assert_eq!(RdkafkaBrokerMetric::from_name(metric.name()), Some(metric));
        }
        for metric in RdkafkaTopicMetric::all() {
            assert_eq!(RdkafkaTopicMetric::from_name(metric.name()), Some(metric));
        }
        for metric in RdkafkaPartitionMetric::all() {
            assert_eq!(
                RdkafkaPartitionMetric::from_name(metric.name()),
                Some(metric)
            );
        }
    }

    #[test]
    fn a_window_has_the_fields_of_the_statistics() {
        let rtt = RdkafkaBrokerMetric::Rtt(WindowField::P9999);
        assert_eq!(rtt.name(), "rtt.p99_99");
        let count = RdkafkaTopicMetric::Batchcnt(WindowField::Cnt);
        assert_eq!(
            (count.name(), count.unit()),
            ("batchcnt.cnt", MetricUnit::Count)
        );
    }
}
