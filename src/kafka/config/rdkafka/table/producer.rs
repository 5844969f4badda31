//! The tables of librdkafka's producer properties and topic properties.

use super::super::super::super::rdkafka_partitioner::RdkafkaPartitioner;
use super::super::super::definition::Valid;
use super::super::property::{Property, Standing};

const CODECS: &[&str] = &["none", "gzip", "snappy", "lz4", "zstd"];
/// The partitioners' names.
const PARTITIONERS: [&str; 7] = {
    let mut names = [""; 7];
    let mut at = 0;
    while at < names.len() {
        names[at] = RdkafkaPartitioner::ALL[at].name();
        at += 1;
    }
    names
};

/// Properties of a producer.
pub(in super::super) const PRODUCER: &[Property] = &[
    Property::optional(
        "transactional.id",
        "Identifies a transactional producer across restarts.",
    )
    .producer(),
    Property::integer(
        "transaction.timeout.ms",
        (1000, 2_147_483_647),
        "60000",
        "Time before the coordinator aborts an open transaction.",
    )
    .producer(),
    Property::flag(
        "enable.idempotence",
        "false",
        "Prevent duplicates and reordering on retry.",
    )
    .producer(),
    Property::flag(
        "enable.gapless.guarantee",
        "false",
        "Treat a gap in the message sequence as fatal.",
    )
    .producer()
    .standing(Standing::Experimental),
    Property::integer(
        "queue.buffering.max.messages",
        (0, 2_147_483_647),
        "100000",
        "Maximum queued messages; 0 is unlimited.",
    )
    .producer(),
    Property::integer(
        "queue.buffering.max.kbytes",
        (1, 2_147_483_647),
        "1048576",
        "Maximum kilobytes of queued values.",
    )
    .producer(),
    Property::float(
        "queue.buffering.max.ms",
        (0.0, 900_000.0),
        "5",
        "Time to wait for more records before sending a batch.",
    )
    .producer()
    .alias(&["linger.ms"]),
    Property::integer(
        "message.send.max.retries",
        (0, 2_147_483_647),
        "2147483647",
        "Maximum retries after a retriable error.",
    )
    .producer()
    .alias(&["retries"]),
    Property::integer(
        "retry.backoff.ms",
        (1, 300_000),
        "100",
        "Initial retry backoff.",
    ),
    Property::integer(
        "retry.backoff.max.ms",
        (1, 300_000),
        "1000",
        "Maximum retry backoff.",
    ),
    Property::integer(
        "queue.buffering.backpressure.threshold",
        (1, 1_000_000),
        "1",
        "Unsent requests per broker at which batching pauses.",
    )
    .producer(),
    Property::word(
        "compression.codec",
        CODECS,
        "none",
        "Batch compression codec.",
    )
    .producer()
    .alias(&["compression.type"]),
    Property::integer(
        "batch.num.messages",
        (1, 1_000_000),
        "10000",
        "Maximum messages per batch.",
    )
    .producer(),
    Property::integer(
        "batch.size",
        (1, 2_147_483_647),
        "1000000",
        "Maximum batch size in bytes.",
    )
    .producer(),
    Property::flag(
        "delivery.report.only.error",
        "false",
        "Emit delivery reports only for failures.",
    )
    .producer(),
    Property::integer(
        "sticky.partitioning.linger.ms",
        (0, 900_000),
        "10",
        "Time null-key messages stick to a partition; defaults to twice linger.ms.",
    )
    .producer(),
    Property::word(
        "client.dns.lookup",
        &[
            "use_all_dns_ips",
            "resolve_canonical_bootstrap_servers_only",
        ],
        "use_all_dns_ips",
        "DNS lookup mode for broker hostnames.",
    )
    .ignored(),
    Property::flag(
        "enable.metrics.push",
        "true",
        "Push client metrics to the cluster.",
    )
    .ignored(),
];

/// Properties of the default topic configuration.
pub(in super::super) const TOPIC: &[Property] = &[
    Property::integer(
        "request.required.acks",
        (-1, 1000),
        "-1",
        "Required acknowledgements: none (0), leader (1) or all ISR (-1).",
    )
    .producer()
    .topic()
    .alias(&["acks"]),
    Property::integer(
        "request.timeout.ms",
        (1, 900_000),
        "30000",
        "Time the leader waits for replica acknowledgements.",
    )
    .producer()
    .topic(),
    Property::integer(
        "message.timeout.ms",
        (0, 2_147_483_647),
        "300000",
        "Delivery timeout, including retries; 0 is unlimited.",
    )
    .producer()
    .topic()
    .alias(&["delivery.timeout.ms"]),
    Property::word(
        "queuing.strategy",
        &["fifo", "lifo"],
        "fifo",
        "Queue order: fifo or lifo.",
    )
    .producer()
    .topic()
    .standing(Standing::DeprecatedAndExperimental)
    .ignored(),
    Property::flag("produce.offset.report", "false", "Has no effect.")
        .producer()
        .topic()
        .deprecated(),
    Property::text(
        "partitioner",
        "consistent_random",
        "Partitioner that assigns messages to partitions.",
    )
    .producer()
    .topic()
    .valid(Valid::OneOf(&PARTITIONERS)),
    Property::integer(
        "compression.level",
        (-1, 12),
        "-1",
        "Compression level; -1 uses the codec's default.",
    )
    .producer()
    .topic(),
    Property::flag(
        "auto.commit.enable",
        "true",
        "Commit offsets automatically.",
    )
    .consumer()
    .topic()
    .standing(Standing::Deprecated),
    Property::word(
        "auto.offset.reset",
        &[
            "smallest",
            "earliest",
            "beginning",
            "largest",
            "latest",
            "end",
            "error",
        ],
        "largest",
        "Start position when there is no valid committed offset.",
    )
    .consumer()
    .topic(),
    Property::text(
        "offset.store.path",
        ".",
        "Path for file-based offset storage.",
    )
    .consumer()
    .topic()
    .standing(Standing::Deprecated),
    Property::integer(
        "offset.store.sync.interval.ms",
        (-1, 86_400_000),
        "-1",
        "Fsync interval of the offset file.",
    )
    .consumer()
    .topic()
    .standing(Standing::Deprecated),
    Property::integer(
        "consume.callback.max.messages",
        (0, 1_000_000),
        "0",
        "Maximum messages per consume callback call.",
    )
    .consumer()
    .topic(),
];
