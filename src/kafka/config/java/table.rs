//! The table of a Java producer's configuration keys.
//!
//! Invariants: keys are in the order in which the client defines and checks them; validators and
//! defaults, including those of earlier versions, are from `ProducerConfig`.

use super::super::class_names::{BYTE_ARRAY_SERIALIZER, DEFAULT_PARTITIONER};
use super::super::definition::{
    AT_LEAST_0, AT_LEAST_1, ConfigKey, DefaultValue, Valid, ValueKind, key, long_ms,
};

use ValueKind::{Boolean, Class, Int, List, Long, String};

/// The keys that the client defines before those of security.
pub(super) const DELIVERY: &[ConfigKey] = &[
    key(
        "bootstrap.servers",
        List,
        "",
        "Bootstrap brokers, as host:port.",
    )
    .valid(Valid::DistinctItemsNotEmpty)
    .required()
    .checked(),
    key(
        "client.dns.lookup",
        String,
        "use_all_dns_ips",
        "DNS lookup mode for broker hostnames.",
    )
    .valid(Valid::OneOf(&[
        "use_all_dns_ips",
        "resolve_canonical_bootstrap_servers_only",
    ]))
    .ignored(),
    key(
        "buffer.memory",
        Long,
        "33554432",
        "Total bytes for queued and in-flight batches.",
    )
    .valid(AT_LEAST_0),
    key(
        "retries",
        Int,
        "2147483647",
        "Maximum retries after a retriable error.",
    )
    .valid(Valid::Between(0, 2_147_483_647)),
    key(
        "acks",
        String,
        "all",
        "Required acknowledgements: none (0), leader (1) or all ISR.",
    )
    .valid(Valid::OneOf(&["all", "-1", "0", "1"]))
    .before(3, 0, DefaultValue::Text("1")),
    key(
        "compression.type",
        String,
        "none",
        "Batch compression codec.",
    )
    .valid(Valid::OneOf(&["none", "gzip", "snappy", "lz4", "zstd"])),
    key(
        "compression.gzip.level",
        Int,
        "-1",
        "Compression level for gzip; -1 uses its default.",
    )
    .valid(Valid::GzipLevel)
    .since(3, 8),
    key(
        "compression.lz4.level",
        Int,
        "9",
        "Compression level for LZ4.",
    )
    .valid(Valid::Between(1, 17))
    .since(3, 8),
    key(
        "compression.zstd.level",
        Int,
        "3",
        "Compression level for Zstandard.",
    )
    .valid(Valid::Between(-131_072, 22))
    .since(3, 8),
    key(
        "batch.size",
        Int,
        "16384",
        "Bytes allocated per batch, and its usual size limit.",
    )
    .valid(AT_LEAST_0),
    key(
        "partitioner.adaptive.partitioning.enable",
        Boolean,
        "true",
        "Send more null-key records to partitions with short queues.",
    )
    .since(3, 3),
    long_ms(
        "partitioner.availability.timeout.ms",
        "0",
        "Time before an unavailable broker's partitions are avoided; 0 disables it.",
    )
    .since(3, 3),
    key(
        "partitioner.ignore.keys",
        Boolean,
        "false",
        "Ignore keys when choosing a partition.",
    )
    .since(3, 3),
    long_ms(
        "linger.ms",
        "5",
        "Time to wait for more records before sending a batch.",
    )
    .before(4, 0, DefaultValue::Text("0")),
    key(
        "delivery.timeout.ms",
        Int,
        "120000",
        "Delivery timeout from batch creation, including retries.",
    )
    .valid(AT_LEAST_0),
    key(
        "client.id",
        String,
        "",
        "Client id for logs, metrics and quotas.",
    ),
    key(
        "send.buffer.bytes",
        Int,
        "131072",
        "Socket send buffer size; -1 uses the OS default.",
    )
    .valid(Valid::AtLeast(-1)),
    key(
        "receive.buffer.bytes",
        Int,
        "32768",
        "Socket receive buffer size; -1 uses the OS default.",
    )
    .valid(Valid::AtLeast(-1))
    .ignored(),
    key(
        "max.request.size",
        Int,
        "1048576",
        "Maximum request and record size in bytes.",
    )
    .valid(AT_LEAST_0),
    long_ms("reconnect.backoff.ms", "50", "Initial reconnect backoff."),
    long_ms(
        "reconnect.backoff.max.ms",
        "1000",
        "Maximum reconnect backoff.",
    ),
    long_ms("retry.backoff.ms", "100", "Initial retry backoff."),
    long_ms("retry.backoff.max.ms", "1000", "Maximum retry backoff.").since(3, 7),
    key(
        "enable.metrics.push",
        Boolean,
        "true",
        "Push client metrics to the cluster.",
    )
    .since(3, 7)
    .ignored(),
    long_ms(
        "max.block.ms",
        "60000",
        "Maximum time send() and transactional calls may block.",
    ),
    key(
        "request.timeout.ms",
        Int,
        "30000",
        "Time to wait for a response before disconnecting.",
    )
    .valid(AT_LEAST_0),
    long_ms(
        "metadata.max.age.ms",
        "300000",
        "Metadata refresh interval.",
    ),
    key(
        "metadata.max.idle.ms",
        Long,
        "300000",
        "Time to cache metadata for an idle topic.",
    )
    .valid(Valid::AtLeast(5000))
    .since(2, 5),
    long_ms(
        "metrics.sample.window.ms",
        "30000",
        "Duration of one metric sample.",
    ),
    key(
        "metrics.num.samples",
        Int,
        "2",
        "Number of samples per metric.",
    )
    .valid(AT_LEAST_1),
    key(
        "metrics.recording.level",
        String,
        "INFO",
        "Metrics recording level.",
    )
    .valid(Valid::OneOf(&["INFO", "DEBUG", "TRACE"]))
    .ignored(),
    key(
        "metric.reporters",
        List,
        "org.apache.kafka.common.metrics.JmxReporter",
        "Metrics reporter classes.",
    )
    .valid(Valid::DistinctItems)
    .ignored(),
    key(
        "max.in.flight.requests.per.connection",
        Int,
        "5",
        "Maximum in-flight requests per connection.",
    )
    .valid(AT_LEAST_1),
    key(
        "key.serializer",
        Class,
        BYTE_ARRAY_SERIALIZER,
        "Key serializer class.",
    )
    .required()
    .checked(),
    key(
        "value.serializer",
        Class,
        BYTE_ARRAY_SERIALIZER,
        "Value serializer class.",
    )
    .required()
    .checked(),
    key(
        "socket.connection.setup.timeout.ms",
        Long,
        "10000",
        "Initial connection setup timeout.",
    )
    .since(2, 7),
    key(
        "socket.connection.setup.timeout.max.ms",
        Long,
        "30000",
        "Maximum connection setup timeout.",
    )
    .since(2, 7)
    .before(2, 8, DefaultValue::Text("127000")),
    key(
        "connections.max.idle.ms",
        Long,
        "540000",
        "Idle connection timeout.",
    ),
    key(
        "partitioner.class",
        Class,
        "",
        "Partitioner class; by default keys are hashed and null keys are sticky.",
    )
    .null()
    .before(3, 3, DefaultValue::Text(DEFAULT_PARTITIONER)),
    key("interceptor.classes", List, "", "Interceptor classes.")
        .valid(Valid::DistinctItems)
        .ignored(),
    long_ms(
        "bootstrap.resolve.timeout.ms",
        "0",
        "DNS resolution timeout for bootstrap servers.",
    )
    .since(4, 4)
    .ignored(),
    key(
        "metadata.cluster.check.enable",
        Boolean,
        "true",
        "Reject responses from a different cluster.",
    )
    .since(4, 4)
    .ignored(),
    key("client.rack", String, "", "Client rack.").since(4, 4),
    key(
        "partitioner.rack.aware",
        Boolean,
        "false",
        "Prefer leaders in the client's rack.",
    )
    .since(4, 4),
    key(
        "buffer.memory.allocation.strategy",
        String,
        "full",
        "Batch memory allocation strategy (internal).",
    )
    .valid(Valid::OneOfIgnoringCase(&["FULL", "INCREMENTAL"]))
    .since(4, 4)
    .ignored(),
];

/// The keys that the client defines after those of security.
pub(super) const TRANSACTIONS: &[ConfigKey] = &[
    key(
        "enable.idempotence",
        Boolean,
        "true",
        "Prevent duplicates and reordering on retry.",
    )
    .before(3, 0, DefaultValue::Text("false")),
    key(
        "transaction.timeout.ms",
        Int,
        "60000",
        "Time before the coordinator aborts an open transaction.",
    ),
    key(
        "transaction.two.phase.commit.enable",
        Boolean,
        "false",
        "Allow two-phase commit with an external coordinator.",
    )
    .since(4, 1)
    .checked(),
    key(
        "transactional.id",
        String,
        "",
        "Identifies a transactional producer across restarts.",
    )
    .null()
    .valid(Valid::NonEmpty),
    key(
        "metadata.recovery.strategy",
        String,
        "rebootstrap",
        "Recovery strategy when no known broker is reachable.",
    )
    .valid(Valid::OneOfIgnoringCase(&["REBOOTSTRAP", "NONE"]))
    .since(3, 8)
    .before(4, 0, DefaultValue::Text("none")),
    long_ms(
        "metadata.recovery.rebootstrap.trigger.ms",
        "300000",
        "Time without metadata before the client rebootstraps.",
    )
    .since(4, 0),
    key(
        "config.providers",
        List,
        "",
        "Configuration provider names.",
    )
    .valid(Valid::DistinctItems)
    .since(4, 2)
    .ignored(),
];
