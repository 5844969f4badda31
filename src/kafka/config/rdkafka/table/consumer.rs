//! The table of librdkafka's consumer properties, which a producer warns about and ignores.

use super::super::property::{Property, Standing};

/// Consumer properties, and `client.rack`, which librdkafka lists among them.
pub(in super::super) const CONSUMER: &[Property] = &[
    Property::optional("group.id", "Consumer group id.").consumer(),
    Property::optional(
        "group.instance.id",
        "Instance id for static group membership.",
    )
    .consumer(),
    Property::text(
        "partition.assignment.strategy",
        "range,roundrobin",
        "Partition assignors, in order of preference.",
    )
    .consumer(),
    Property::integer(
        "session.timeout.ms",
        (1, 3_600_000),
        "45000",
        "Time without a heartbeat before a member is removed.",
    )
    .consumer(),
    Property::integer(
        "heartbeat.interval.ms",
        (1, 3_600_000),
        "3000",
        "Interval between group heartbeats.",
    )
    .consumer(),
    Property::text("group.protocol.type", "consumer", "Group protocol type.").consumer(),
    Property::word(
        "group.protocol",
        &["classic", "consumer"],
        "classic",
        "Group protocol: classic or consumer.",
    )
    .consumer(),
    Property::optional(
        "group.remote.assignor",
        "Server-side assignor for the consumer protocol.",
    )
    .consumer(),
    Property::integer(
        "coordinator.query.interval.ms",
        (1, 3_600_000),
        "600000",
        "Interval between coordinator lookups.",
    )
    .consumer(),
    Property::integer(
        "max.poll.interval.ms",
        (1, 86_400_000),
        "300000",
        "Maximum time between poll() calls.",
    )
    .consumer(),
    Property::flag(
        "enable.auto.commit",
        "true",
        "Commit offsets automatically.",
    )
    .consumer(),
    Property::integer(
        "auto.commit.interval.ms",
        (0, 86_400_000),
        "5000",
        "Interval between automatic offset commits.",
    )
    .consumer(),
    Property::flag(
        "enable.auto.offset.store",
        "true",
        "Store the last consumed offset automatically.",
    )
    .consumer(),
    Property::integer(
        "queued.min.messages",
        (1, 10_000_000),
        "100000",
        "Minimum messages to prefetch.",
    )
    .consumer(),
    Property::integer(
        "queued.max.messages.kbytes",
        (1, 2_097_151),
        "65536",
        "Maximum kilobytes to prefetch.",
    )
    .consumer(),
    Property::integer(
        "fetch.wait.max.ms",
        (0, 300_000),
        "500",
        "Maximum time a fetch waits for fetch.min.bytes.",
    )
    .consumer(),
    Property::integer(
        "fetch.queue.backoff.ms",
        (0, 300_000),
        "1000",
        "Fetch backoff when the local queue is full.",
    )
    .consumer(),
    Property::integer(
        "fetch.message.max.bytes",
        (1, 1_000_000_000),
        "1048576",
        "Maximum bytes per partition in a fetch response.",
    )
    .consumer()
    .alias(&["max.partition.fetch.bytes"]),
    Property::integer(
        "fetch.max.bytes",
        (0, 2_147_483_135),
        "52428800",
        "Maximum bytes in a fetch response.",
    )
    .consumer(),
    Property::integer(
        "fetch.min.bytes",
        (0, 2_147_483_647),
        "1",
        "Minimum bytes in a fetch response.",
    )
    .consumer(),
    Property::integer(
        "fetch.error.backoff.ms",
        (0, 300_000),
        "500",
        "Fetch backoff after an error.",
    )
    .consumer(),
    Property::word(
        "offset.store.method",
        &["none", "file", "broker"],
        "broker",
        "Offset storage method.",
    )
    .consumer()
    .standing(Standing::Deprecated),
    Property::word(
        "isolation.level",
        &["read_uncommitted", "read_committed"],
        "read_committed",
        "Whether uncommitted transactional records are consumed.",
    )
    .consumer(),
    Property::flag(
        "enable.partition.eof",
        "false",
        "Emit an event at the end of a partition.",
    )
    .consumer(),
    Property::flag("check.crcs", "false", "Verify the CRC of consumed records.").consumer(),
    Property::text(
        "client.rack",
        "",
        "Client rack, for fetching from a nearby replica.",
    )
    .ignored(),
    Property::integer(
        "max.poll.records",
        (1, 2_147_483_647),
        "500",
        "Maximum records returned by one poll().",
    )
    .consumer(),
    Property::text(
        "share.acknowledgement.mode",
        "implicit",
        "Share group acknowledgement mode.",
    )
    .consumer(),
];
