//! The definitions of the topic keys that kdrill models. Brokers share some of them.

use crate::kafka::config::definition::{
    AT_LEAST_0, AT_LEAST_1, ConfigKey, Valid, ValueKind, key, long_ms,
};
use ValueKind::{Boolean, Double, Int, List, Long, String as Text};

/// The largest number of milliseconds, where a default means "never".
pub(in crate::kafka::config) const FOREVER_MS: &str = "9223372036854775807";

pub(in crate::kafka::config) const CODECS: Valid =
    Valid::OneOf(&["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"]);

// Keys that a broker has under the same name.
pub(in crate::kafka::config) const GZIP_LEVEL: ConfigKey = key(
    "compression.gzip.level",
    Int,
    "-1",
    "Compression level for gzip.",
)
.valid(Valid::GzipLevel)
.since(3, 8);
pub(in crate::kafka::config) const LZ4_LEVEL: ConfigKey = key(
    "compression.lz4.level",
    Int,
    "9",
    "Compression level for LZ4.",
)
.valid(Valid::Between(1, 17))
.since(3, 8);
pub(in crate::kafka::config) const ZSTD_LEVEL: ConfigKey = key(
    "compression.zstd.level",
    Int,
    "3",
    "Compression level for Zstandard.",
)
.valid(Valid::Between(-131_072, 22))
.since(3, 8);

/// The keys that list a topic's throttled replicas: as leaders, and as followers.
pub(crate) const THROTTLED_REPLICAS: [&str; 2] = [
    "leader.replication.throttled.replicas",
    "follower.replication.throttled.replicas",
];

pub(super) const KEYS: &[ConfigKey] = &[
    key(
        THROTTLED_REPLICAS[0],
        Text,
        "",
        "Replicas to throttle as leaders: PARTITION:BROKER,… or *.",
    ),
    key(
        THROTTLED_REPLICAS[1],
        Text,
        "",
        "Replicas to throttle as followers: PARTITION:BROKER,… or *.",
    ),
    key(
        "segment.bytes",
        Int,
        "1073741824",
        "Size at which a log segment rolls.",
    )
    .valid(Valid::AtLeast(1_048_576))
    .valid_before(4, 1, Valid::AtLeast(14)),
    key(
        "segment.ms",
        Long,
        "604800000",
        "Age at which a log segment rolls.",
    )
    .valid(AT_LEAST_1),
    key(
        "flush.messages",
        Long,
        FOREVER_MS,
        "Records between log flushes.",
    )
    .valid(AT_LEAST_1)
    .ignored(),
    long_ms("flush.ms", FOREVER_MS, "Time between log flushes.").ignored(),
    key(
        "retention.bytes",
        Long,
        "-1",
        "Retention size per partition; -1 is unlimited.",
    ),
    key(
        "retention.ms",
        Long,
        "604800000",
        "Retention time; -1 is unlimited.",
    )
    .valid(Valid::AtLeast(-1)),
    key(
        "max.message.bytes",
        Int,
        "1048588",
        "Maximum record batch size in bytes.",
    )
    .valid(AT_LEAST_0),
    key(
        "index.interval.bytes",
        Int,
        "4096",
        "Bytes between offset index entries.",
    )
    .valid(AT_LEAST_0)
    .ignored(),
    long_ms(
        "delete.retention.ms",
        "86400000",
        "Tombstone retention time after compaction.",
    ),
    long_ms(
        "min.compaction.lag.ms",
        "0",
        "Minimum time before a record can be compacted.",
    ),
    key(
        "max.compaction.lag.ms",
        Long,
        FOREVER_MS,
        "Maximum time before a record is eligible for compaction.",
    )
    .valid(AT_LEAST_1),
    long_ms(
        "file.delete.delay.ms",
        "60000",
        "Delay before a deleted segment is removed from disk.",
    )
    .ignored(),
    key(
        "min.cleanable.dirty.ratio",
        Double,
        "0.5",
        "Dirty ratio that triggers compaction.",
    )
    .valid(Valid::BetweenDoubles(0.0, 1.0)),
    key(
        "cleanup.policy",
        List,
        "delete",
        "Cleanup policy: delete, compact or both.",
    )
    .valid(Valid::ItemsOf(&["compact", "delete"])),
    key(
        "unclean.leader.election.enable",
        Boolean,
        "false",
        "Allow an out-of-sync replica to become leader, risking data loss.",
    ),
    key(
        "min.insync.replicas",
        Int,
        "1",
        "Minimum ISR size for acks=all writes.",
    )
    .valid(AT_LEAST_1),
    key(
        "compression.type",
        Text,
        "producer",
        "Codec of stored batches; producer keeps the original codec.",
    )
    .valid(CODECS),
    GZIP_LEVEL,
    LZ4_LEVEL,
    ZSTD_LEVEL,
    key(
        "preallocate",
        Boolean,
        "false",
        "Preallocate segment files.",
    )
    .ignored(),
    key(
        "message.timestamp.type",
        Text,
        "CreateTime",
        "Timestamp type: CreateTime or LogAppendTime.",
    )
    .valid(Valid::OneOf(&["CreateTime", "LogAppendTime"]))
    .ignored(),
    long_ms(
        "message.timestamp.before.max.ms",
        FOREVER_MS,
        "Maximum time a record timestamp may be behind the broker clock.",
    )
    .ignored(),
    long_ms(
        "message.timestamp.after.max.ms",
        "3600000",
        "Maximum time a record timestamp may be ahead of the broker clock.",
    )
    .ignored(),
];
