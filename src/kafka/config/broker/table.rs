//! The table of broker configuration keys, including those of the controller and coordinators.

use super::super::definition::{
    AT_LEAST_0, AT_LEAST_1, ConfigKey, DefaultValue, Valid, ValueKind, key, long_ms,
};
use super::super::topic::{CODECS, FOREVER_MS, GZIP_LEVEL, LZ4_LEVEL, ZSTD_LEVEL};

use ValueKind::{Boolean, Double, Int, List, Long, Short, String};

/// A positive number of something.
const fn count(name: &'static str, default: &'static str, help: &'static str) -> ConfigKey {
    key(name, Int, default, help).valid(AT_LEAST_1)
}

/// Milliseconds as a 32-bit number, from 1.
const fn int_ms(name: &'static str, default: &'static str, help: &'static str) -> ConfigKey {
    key(name, Int, default, help).valid(AT_LEAST_1)
}

/// A replication factor.
const fn factor(name: &'static str, default: &'static str, help: &'static str) -> ConfigKey {
    key(name, Short, default, help).valid(AT_LEAST_1)
}

pub(super) const KEYS: &[ConfigKey] = &[
    // Topic creation.
    count(
        "num.partitions",
        "1",
        "Default partition count for new topics.",
    ),
    factor(
        "default.replication.factor",
        "1",
        "Default replication factor for new topics.",
    ),
    key(
        "auto.create.topics.enable",
        Boolean,
        "true",
        "Allow automatic topic creation.",
    ),
    key("broker.rack", String, "", "Broker rack.").null(),
    // Requests.
    count("num.network.threads", "3", "Network threads per listener.").ignored(),
    count("num.io.threads", "8", "Request handler threads."),
    count(
        "queued.max.requests",
        "500",
        "Maximum queued requests before network threads block.",
    ),
    key(
        "queued.max.request.bytes",
        Long,
        "-1",
        "Maximum bytes of queued requests; -1 is unlimited.",
    )
    .ignored(),
    count(
        "socket.request.max.bytes",
        "104857600",
        "Maximum request size.",
    )
    .ignored(),
    int_ms(
        "request.timeout.ms",
        "30000",
        "Inter-broker request timeout.",
    ),
    key(
        "connections.max.idle.ms",
        Long,
        "600000",
        "Idle connection timeout.",
    ),
    key(
        "socket.send.buffer.bytes",
        Int,
        "102400",
        "Listener send buffer size; -1 uses the OS default.",
    ),
    key(
        "socket.receive.buffer.bytes",
        Int,
        "102400",
        "Listener receive buffer size; -1 uses the OS default.",
    ),
    key(
        "replica.socket.receive.buffer.bytes",
        Int,
        "65536",
        "Replica fetcher receive buffer size; -1 uses the OS default.",
    ),
    // Security.
    key(
        "listeners",
        String,
        "",
        "Listener names and addresses; clients need one's protocol.",
    ),
    key(
        "advertised.listeners",
        String,
        "",
        "Listener addresses for clients; only ports matter.",
    ),
    key(
        "listener.security.protocol.map",
        String,
        "",
        "The protocol of each listener name.",
    ),
    key(
        "controller.listener.names",
        String,
        "",
        "Listeners that clients cannot use.",
    ),
    key(
        "inter.broker.listener.name",
        String,
        "",
        "The listener that clients use last.",
    ),
    key(
        "connections.max.reauth.ms",
        Long,
        "0",
        "SASL session lifetime; 0 is unlimited.",
    ),
    key(
        "connection.failed.authentication.delay.ms",
        Int,
        "100",
        "Delay before a failed authentication is reported.",
    )
    .valid(AT_LEAST_0),
    key(
        "authorizer.class.name",
        String,
        "",
        "Enables ACLs; every class acts as StandardAuthorizer.",
    ),
    key(
        "super.users",
        String,
        "",
        "Principals that need no ACLs, separated by semicolons.",
    ),
    key(
        "allow.everyone.if.no.acl.found",
        Boolean,
        "false",
        "Allow access to resources without any ACL.",
    ),
    // Quotas.
    count("quota.window.num", "11", "Number of quota samples."),
    count(
        "quota.window.size.seconds",
        "1",
        "Duration of one quota sample.",
    ),
    // Replication.
    long_ms(
        "replica.lag.time.max.ms",
        "30000",
        "Time a follower may lag before removal from the ISR.",
    ),
    int_ms(
        "replica.fetch.wait.max.ms",
        "500",
        "Maximum time a follower fetch waits for data.",
    ),
    key(
        "replica.fetch.min.bytes",
        Int,
        "1",
        "Minimum bytes in a follower fetch response.",
    )
    .ignored(),
    key(
        "replica.fetch.max.bytes",
        Int,
        "1048576",
        "Maximum bytes per partition in a follower fetch response.",
    )
    .valid(AT_LEAST_0),
    key(
        "replica.fetch.response.max.bytes",
        Int,
        "10485760",
        "Maximum bytes in a follower fetch response.",
    )
    .valid(AT_LEAST_0),
    key(
        "replica.fetch.backoff.ms",
        Int,
        "1000",
        "Follower fetch backoff after an error.",
    )
    .valid(AT_LEAST_0),
    count(
        "num.replica.fetchers",
        "1",
        "Replica fetcher threads per source broker.",
    )
    .ignored(),
    key(
        "replica.high.watermark.checkpoint.interval.ms",
        Long,
        "5000",
        "High watermark checkpoint interval.",
    )
    .ignored(),
    // Liveness and leadership.
    int_ms(
        "broker.heartbeat.interval.ms",
        "2000",
        "Interval between broker heartbeats.",
    ),
    int_ms(
        "broker.session.timeout.ms",
        "9000",
        "Time without a heartbeat before a broker is fenced.",
    ),
    key(
        "controlled.shutdown.enable",
        Boolean,
        "true",
        "Transfer leadership before shutting down.",
    ),
    key(
        "auto.leader.rebalance.enable",
        Boolean,
        "true",
        "Return leadership to preferred replicas automatically.",
    ),
    key(
        "leader.imbalance.check.interval.seconds",
        Long,
        "300",
        "Interval between leader imbalance checks.",
    )
    .valid(AT_LEAST_1),
    long_ms(
        "unclean.leader.election.interval.ms",
        "300000",
        "Interval between unclean election checks (internal).",
    ),
    key(
        "controller.quorum.append.linger.ms",
        Int,
        "25",
        "Time the controller batches metadata writes.",
    )
    .valid(AT_LEAST_0),
    int_ms(
        "controller.quorum.election.timeout.ms",
        "1000",
        "Controller election timeout.",
    ),
    int_ms(
        "controller.quorum.fetch.timeout.ms",
        "2000",
        "Time without a quorum fetch before a controller election.",
    ),
    key(
        "metadata.max.idle.interval.ms",
        Int,
        "500",
        "Interval between no-op metadata records.",
    )
    .valid(AT_LEAST_0)
    .ignored(),
    // Transactions.
    count(
        "transaction.state.log.num.partitions",
        "50",
        "Partition count of __transaction_state.",
    ),
    factor(
        "transaction.state.log.replication.factor",
        "3",
        "Replication factor of __transaction_state.",
    ),
    count(
        "transaction.state.log.min.isr",
        "2",
        "Minimum ISR size of __transaction_state.",
    ),
    count(
        "transaction.state.log.segment.bytes",
        "104857600",
        "Segment size of __transaction_state.",
    )
    .ignored(),
    count(
        "transaction.state.log.load.buffer.size",
        "5242880",
        "Read buffer size for loading __transaction_state.",
    )
    .ignored(),
    int_ms(
        "transaction.max.timeout.ms",
        "900000",
        "Maximum transaction.timeout.ms a producer may request.",
    ),
    int_ms(
        "transactional.id.expiration.ms",
        "604800000",
        "Time before an idle transactional id expires.",
    ),
    int_ms(
        "transaction.abort.timed.out.transaction.cleanup.interval.ms",
        "10000",
        "Interval between checks for timed-out transactions.",
    ),
    int_ms(
        "transaction.remove.expired.transaction.cleanup.interval.ms",
        "3600000",
        "Interval between checks for expired transactional ids.",
    )
    .ignored(),
    key(
        "transaction.partition.verification.enable",
        Boolean,
        "true",
        "Verify that a partition is in the transaction before appending.",
    )
    .since(3, 6),
    int_ms(
        "add.partitions.to.txn.retry.backoff.ms",
        "20",
        "Initial AddPartitionsToTxn retry backoff.",
    ),
    int_ms(
        "add.partitions.to.txn.retry.backoff.max.ms",
        "100",
        "Maximum AddPartitionsToTxn retry backoff.",
    ),
    int_ms(
        "producer.id.expiration.ms",
        "86400000",
        "Time before an idle producer id expires.",
    )
    .since(3, 4),
    int_ms(
        "producer.id.expiration.check.interval.ms",
        "600000",
        "Interval between checks for expired producer ids (internal).",
    ),
    key(
        "transaction.two.phase.commit.enable",
        Boolean,
        "false",
        "Allow two-phase commit with an external coordinator.",
    )
    .since(4, 1)
    .ignored(),
    // Groups.
    count(
        "offsets.topic.num.partitions",
        "50",
        "Partition count of __consumer_offsets.",
    ),
    factor(
        "offsets.topic.replication.factor",
        "3",
        "Replication factor of __consumer_offsets.",
    ),
    key(
        "group.initial.rebalance.delay.ms",
        Int,
        "3000",
        "Delay before a new group's first rebalance.",
    ),
    // Defaults for topic configuration.
    count(
        "min.insync.replicas",
        "1",
        "Minimum ISR size for acks=all writes.",
    ),
    key(
        "unclean.leader.election.enable",
        Boolean,
        "false",
        "Allow an out-of-sync replica to become leader, risking data loss.",
    ),
    key(
        "message.max.bytes",
        Int,
        "1048588",
        "Maximum record batch size in bytes.",
    )
    .valid(AT_LEAST_0),
    key(
        "log.cleanup.policy",
        List,
        "delete",
        "Cleanup policy: delete, compact or both.",
    )
    .valid(Valid::ItemsOf(&["compact", "delete"])),
    key(
        "log.retention.hours",
        Int,
        "168",
        "Retention time in hours.",
    ),
    key(
        "log.retention.minutes",
        Int,
        "",
        "Retention time in minutes; overrides log.retention.hours.",
    )
    .null(),
    key(
        "log.retention.ms",
        Long,
        "",
        "Retention time in ms; overrides minutes and hours; -1 is unlimited.",
    )
    .null(),
    key(
        "log.retention.bytes",
        Long,
        "-1",
        "Retention size per partition; -1 is unlimited.",
    ),
    key(
        "log.segment.bytes",
        Int,
        "1073741824",
        "Size at which a log segment rolls.",
    )
    .valid(Valid::AtLeast(1_048_576))
    .valid_before(4, 0, Valid::AtLeast(14)),
    key(
        "log.roll.hours",
        Int,
        "168",
        "Age in hours at which a log segment rolls.",
    )
    .valid(AT_LEAST_1),
    key(
        "log.roll.ms",
        Long,
        "",
        "Age in ms at which a log segment rolls; overrides log.roll.hours.",
    )
    .null(),
    key(
        "log.message.timestamp.type",
        String,
        "CreateTime",
        "Timestamp type: CreateTime or LogAppendTime.",
    )
    .valid(Valid::OneOf(&["CreateTime", "LogAppendTime"]))
    .ignored(),
    long_ms(
        "log.message.timestamp.before.max.ms",
        FOREVER_MS,
        "Maximum time a record timestamp may be behind the broker clock.",
    )
    .ignored(),
    long_ms(
        "log.message.timestamp.after.max.ms",
        "3600000",
        "Maximum time a record timestamp may be ahead of the broker clock.",
    )
    .before(4, 0, DefaultValue::Text(FOREVER_MS))
    .ignored(),
    key(
        "log.cleaner.min.cleanable.ratio",
        Double,
        "0.5",
        "Dirty ratio that triggers compaction.",
    )
    .valid(Valid::BetweenDoubles(0.0, 1.0)),
    long_ms(
        "log.cleaner.delete.retention.ms",
        "86400000",
        "Tombstone retention time after compaction.",
    ),
    long_ms(
        "log.cleaner.min.compaction.lag.ms",
        "0",
        "Minimum time before a record can be compacted.",
    ),
    long_ms(
        "log.cleaner.max.compaction.lag.ms",
        FOREVER_MS,
        "Maximum time before a record is eligible for compaction.",
    )
    .valid(AT_LEAST_1),
    long_ms(
        "log.retention.check.interval.ms",
        "300000",
        "Interval between retention checks.",
    )
    .valid(AT_LEAST_1),
    key("log.cleaner.threads", Int, "1", "Log cleaner threads.")
        .valid(AT_LEAST_0)
        .ignored(),
    long_ms(
        "log.cleaner.backoff.ms",
        "15000",
        "Log cleaner backoff when there is nothing to compact.",
    )
    .ignored(),
    key(
        "log.cleaner.dedupe.buffer.size",
        Long,
        "134217728",
        "Log cleaner deduplication buffer size.",
    )
    .ignored(),
    key(
        "num.recovery.threads.per.data.dir",
        Int,
        "2",
        "Log recovery threads per data directory.",
    )
    .before(4, 0, DefaultValue::Text("1"))
    .valid(AT_LEAST_1),
    key(
        "compression.type",
        String,
        "producer",
        "Codec of stored batches; producer keeps the original codec.",
    )
    .valid(CODECS),
    GZIP_LEVEL,
    LZ4_LEVEL,
    ZSTD_LEVEL,
];
