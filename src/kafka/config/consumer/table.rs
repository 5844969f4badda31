//! The table of a Java consumer's configuration keys.
//!
//! Invariants: keys are in the order in which the client defines and checks them; validators and
//! defaults, including those of earlier versions, are from `ConsumerConfig`.

use super::super::definition::{
    AT_LEAST_0, AT_LEAST_1, ConfigKey, DefaultValue, Valid, ValueKind, key,
};

use ValueKind::{Boolean, Int, List, Long, String};

/// The keys that the client defines before those of security.
pub(super) const CONSUMER: &[ConfigKey] = &[
    key("bootstrap.servers", List, "", "Bootstrap brokers, as host:port.").valid(Valid::DistinctItemsNotEmpty).required().checked(),
    key("client.dns.lookup", String, "use_all_dns_ips", "DNS lookup mode for broker hostnames.").valid(Valid::OneOf(&["use_all_dns_ips","resolve_canonical_bootstrap_servers_only"])).ignored(),
    key("group.id", String, "", "Consumer group id.").null(),
    key("group.instance.id", String, "", "Instance id for static group membership.").null().valid(Valid::NonEmpty).since(2, 3),
    key("session.timeout.ms", Int, "45000", "Time without a heartbeat before a member is removed.").before(3, 0, DefaultValue::Text("10000")),
    key("heartbeat.interval.ms", Int, "3000", "Interval between group heartbeats."),
    key("partition.assignment.strategy", List, "org.apache.kafka.clients.consumer.RangeAssignor,org.apache.kafka.clients.consumer.CooperativeStickyAssignor", "Partition assignors, in order of preference.").valid(Valid::DistinctItems).before(3, 0, DefaultValue::Text("org.apache.kafka.clients.consumer.RangeAssignor")),
    key("metadata.max.age.ms", Long, "300000", "Metadata refresh interval, which delays discovery of new partitions.").valid(AT_LEAST_0),
    key("enable.auto.commit", Boolean, "true", "Commit offsets automatically."),
    key("auto.commit.interval.ms", Int, "5000", "Interval between automatic offset commits.").valid(AT_LEAST_0),
    key("client.id", String, "", "Client id for logs, metrics and quotas."),
    key("client.rack", String, "", "Client rack, for fetching from a nearby replica.").since(2, 4).ignored(),
    key("max.partition.fetch.bytes", Int, "1048576", "Maximum bytes per partition in a fetch response.").valid(AT_LEAST_0),
    key("send.buffer.bytes", Int, "131072", "Socket send buffer size; -1 uses the OS default.").valid(Valid::AtLeast(-1)).ignored(),
    key("receive.buffer.bytes", Int, "65536", "Socket receive buffer size; -1 uses the OS default.").valid(Valid::AtLeast(-1)),
    key("fetch.min.bytes", Int, "1", "Minimum bytes in a fetch response.").valid(AT_LEAST_0),
    key("fetch.max.bytes", Int, "52428800", "Maximum bytes in a fetch response.").valid(AT_LEAST_0),
    key("fetch.max.wait.ms", Int, "500", "Maximum time a fetch waits for fetch.min.bytes.").valid(AT_LEAST_0),
    key("reconnect.backoff.ms", Long, "50", "Initial reconnect backoff.").valid(AT_LEAST_0),
    key("reconnect.backoff.max.ms", Long, "1000", "Maximum reconnect backoff.").valid(AT_LEAST_0),
    key("retry.backoff.ms", Long, "100", "Initial retry backoff.").valid(AT_LEAST_0),
    key("retry.backoff.max.ms", Long, "1000", "Maximum retry backoff.").valid(AT_LEAST_0).since(3, 7),
    key("enable.metrics.push", Boolean, "true", "Push client metrics to the cluster.").since(3, 7).ignored(),
    key("auto.offset.reset", String, "latest", "Start position without a committed offset: earliest, latest or none."),
    key("check.crcs", Boolean, "true", "Verify the CRC of consumed records.").ignored(),
    key("metrics.sample.window.ms", Long, "30000", "Duration of one metric sample.").valid(AT_LEAST_0),
    key("metrics.num.samples", Int, "2", "Number of samples per metric.").valid(AT_LEAST_1),
    key("metrics.recording.level", String, "INFO", "Metrics recording level.").valid(Valid::OneOf(&["INFO","DEBUG","TRACE"])).ignored(),
    key("metric.reporters", List, "org.apache.kafka.common.metrics.JmxReporter", "Metrics reporter classes.").valid(Valid::DistinctItems).ignored(),
    key("key.deserializer", String, "", "Key deserializer class.").required().checked(),
    key("value.deserializer", String, "", "Value deserializer class.").required().checked(),
    key("request.timeout.ms", Int, "30000", "Request timeout.").valid(AT_LEAST_0),
    key("default.api.timeout.ms", Int, "60000", "Default timeout for client calls.").valid(AT_LEAST_0).since(2, 0).ignored(),
    key("socket.connection.setup.timeout.ms", Long, "10000", "Initial connection setup timeout.").since(2, 7),
    key("socket.connection.setup.timeout.max.ms", Long, "30000", "Maximum connection setup timeout.").since(2, 7),
    key("connections.max.idle.ms", Long, "540000", "Idle connection timeout.").ignored(),
    key("interceptor.classes", List, "", "Interceptor classes.").valid(Valid::DistinctItems).ignored(),
    key("max.poll.records", Int, "500", "Maximum records returned by one poll().").valid(AT_LEAST_1),
    key("max.poll.interval.ms", Int, "300000", "Maximum time between poll() calls.").valid(AT_LEAST_1),
    key("exclude.internal.topics", Boolean, "true", "Exclude internal topics from pattern subscriptions.").ignored(),
    key("isolation.level", String, "read_uncommitted", "Whether uncommitted transactional records are consumed.").valid(Valid::OneOf(&["read_committed","read_uncommitted"])),
    key("allow.auto.create.topics", Boolean, "true", "Allow automatic topic creation.").since(2, 3),
    key("group.protocol", String, "classic", "Group protocol: classic or consumer.").valid(Valid::OneOfIgnoringCase(&["CONSUMER","CLASSIC"])).since(3, 7),
    key("group.remote.assignor", String, "", "Server-side assignor for the consumer protocol.").null().since(3, 7).ignored(),
    key("metadata.recovery.strategy", String, "rebootstrap", "Recovery strategy when no known broker is reachable.").valid(Valid::OneOfIgnoringCase(&["NONE","REBOOTSTRAP"])).since(3, 8).ignored(),
    key("metadata.recovery.rebootstrap.trigger.ms", Long, "300000", "Time without metadata before the client rebootstraps.").valid(AT_LEAST_0).since(4, 0).ignored(),
    key("config.providers", List, "", "Configuration provider names.").valid(Valid::DistinctItems).since(4, 2).ignored(),
];
