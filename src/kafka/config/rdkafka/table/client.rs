//! The table of librdkafka's general properties: client identity, metadata, sockets and logging.

use super::super::property::Property;

/// The values of `builtin.features`.
const FEATURES: &[&str] = &[
    "gzip",
    "snappy",
    "ssl",
    "sasl",
    "regex",
    "lz4",
    "sasl_gssapi",
    "sasl_plain",
    "sasl_scram",
    "plugins",
    "zstd",
    "sasl_oauthbearer",
    "http",
    "oidc",
];
/// The values of `debug`.
const DEBUG_CONTEXTS: &[&str] = &[
    "generic",
    "broker",
    "topic",
    "metadata",
    "feature",
    "queue",
    "msg",
    "protocol",
    "cgrp",
    "security",
    "fetch",
    "interceptor",
    "plugin",
    "consumer",
    "admin",
    "eos",
    "mock",
    "assignor",
    "conf",
    "telemetry",
    "all",
];

/// Properties of the client itself.
pub(in super::super) const CLIENT: &[Property] = &[
    Property::words("builtin.features", FEATURES, "Required built-in features.").ignored(),
    Property::text(
        "client.id",
        "rdkafka",
        "Client id for logs, metrics and quotas.",
    ),
    Property::optional(
        "metadata.broker.list",
        "Bootstrap brokers, as host or host:port.",
    )
    .checked()
    .alias(&["bootstrap.servers"]),
    Property::integer(
        "message.max.bytes",
        (1000, 1_000_000_000),
        "1000000",
        "Maximum message size; also limits batch size.",
    ),
    Property::integer(
        "message.copy.max.bytes",
        (0, 1_000_000_000),
        "65535",
        "Maximum size of a message copied into the request buffer.",
    )
    .ignored(),
    Property::integer(
        "receive.message.max.bytes",
        (1000, 2_147_483_647),
        "100000000",
        "Maximum response size.",
    )
    .ignored(),
    Property::integer(
        "max.in.flight.requests.per.connection",
        (1, 1_000_000),
        "1000000",
        "Maximum in-flight requests per connection.",
    )
    .alias(&["max.in.flight"]),
    Property::word(
        "metadata.recovery.strategy",
        &["none", "rebootstrap"],
        "rebootstrap",
        "Recovery strategy when no known broker is reachable.",
    ),
    Property::integer(
        "metadata.recovery.rebootstrap.trigger.ms",
        (0, 2_147_483_647),
        "300000",
        "Time without metadata before the client rebootstraps.",
    ),
    Property::integer(
        "topic.metadata.refresh.interval.ms",
        (-1, 3_600_000),
        "300000",
        "Metadata refresh interval; -1 refreshes only on demand.",
    ),
    Property::integer(
        "metadata.max.age.ms",
        (1, 86_400_000),
        "900000",
        "Metadata cache lifetime; defaults to three refresh intervals.",
    )
    .ignored(),
    Property::integer(
        "topic.metadata.refresh.fast.interval.ms",
        (1, 60_000),
        "100",
        "Initial metadata refresh interval after losing a leader.",
    ),
    Property::integer(
        "topic.metadata.refresh.fast.cnt",
        (0, 1000),
        "10",
        "Has no effect.",
    )
    .deprecated(),
    Property::flag(
        "topic.metadata.refresh.sparse",
        "true",
        "Request metadata only for topics in use.",
    )
    .ignored(),
    Property::integer(
        "topic.metadata.propagation.max.ms",
        (0, 3_600_000),
        "30000",
        "Time to wait for an unknown topic to appear in metadata.",
    ),
    Property::optional("topic.blacklist", "Topic patterns to ignore in metadata.").ignored(),
    Property::words("debug", DEBUG_CONTEXTS, "Debug contexts to log.").ignored(),
    Property::integer(
        "socket.timeout.ms",
        (10, 300_000),
        "60000",
        "Request timeout.",
    ),
    Property::integer(
        "socket.blocking.max.ms",
        (1, 60_000),
        "1000",
        "Has no effect.",
    )
    .deprecated(),
    Property::integer(
        "socket.send.buffer.bytes",
        (0, 100_000_000),
        "0",
        "Socket send buffer size; 0 uses the OS default.",
    ),
    Property::integer(
        "socket.receive.buffer.bytes",
        (0, 100_000_000),
        "0",
        "Socket receive buffer size; 0 uses the OS default.",
    )
    .ignored(),
    Property::flag("socket.keepalive.enable", "false", "Enable TCP keepalive.").ignored(),
    Property::flag("socket.nagle.disable", "true", "Disable Nagle's algorithm.").ignored(),
    Property::integer(
        "socket.max.fails",
        (0, 1_000_000),
        "1",
        "Request failures before disconnecting; 0 is unlimited.",
    ),
    Property::integer(
        "broker.address.ttl",
        (0, 86_400_000),
        "1000",
        "DNS cache lifetime for broker addresses.",
    )
    .ignored(),
    Property::word(
        "broker.address.family",
        &["any", "v4", "v6"],
        "any",
        "Allowed IP address families.",
    )
    .ignored(),
    Property::integer(
        "socket.connection.setup.timeout.ms",
        (1000, 2_147_483_647),
        "30000",
        "Connection setup timeout.",
    ),
    Property::integer(
        "connections.max.idle.ms",
        (0, 2_147_483_647),
        "0",
        "Idle connection timeout; 0 disables it.",
    ),
    Property::integer(
        "reconnect.backoff.jitter.ms",
        (0, 3_600_000),
        "0",
        "Has no effect.",
    )
    .deprecated(),
    Property::integer(
        "reconnect.backoff.ms",
        (0, 3_600_000),
        "100",
        "Initial reconnect backoff.",
    ),
    Property::integer(
        "reconnect.backoff.max.ms",
        (0, 3_600_000),
        "10000",
        "Maximum reconnect backoff.",
    ),
    Property::integer(
        "statistics.interval.ms",
        (0, 86_400_000),
        "0",
        "Statistics interval; 0 disables statistics.",
    ),
    Property::integer(
        "enabled_events",
        (0, 2_147_483_647),
        "0",
        "Event types delivered through the event API.",
    )
    .ignored(),
    Property::integer("log_level", (0, 7), "6", "Log level.").ignored(),
    Property::flag("log.queue", "false", "Queue log messages for polling.").ignored(),
    Property::flag(
        "log.thread.name",
        "true",
        "Include the thread name in log messages.",
    )
    .ignored(),
    Property::flag(
        "enable.random.seed",
        "true",
        "Seed the random number generator at startup.",
    )
    .ignored(),
    Property::flag("log.connection.close", "true", "Log broker disconnects.").ignored(),
    Property::integer(
        "internal.termination.signal",
        (0, 128),
        "0",
        "Signal used to stop client threads quickly.",
    )
    .ignored(),
    Property::flag("api.version.request", "true", "Send ApiVersions requests.").deprecated(),
    Property::integer(
        "api.version.request.timeout.ms",
        (1, 300_000),
        "10000",
        "ApiVersions request timeout.",
    ),
    Property::integer(
        "api.version.fallback.ms",
        (0, 604_800_000),
        "0",
        "Time to use the fallback version after ApiVersions fails.",
    )
    .deprecated(),
    Property::text(
        "broker.version.fallback",
        "0.10.0",
        "Broker version assumed when ApiVersions fails.",
    )
    .deprecated(),
    Property::flag(
        "allow.auto.create.topics",
        "true",
        "Allow automatic topic creation.",
    )
    .ignored(),
    Property::flag(
        "enable_sasl_queue",
        "false",
        "Use a separate queue for SASL refresh callbacks.",
    )
    .ignored(),
    Property::flag(
        "enable.sparse.connections",
        "true",
        "Connect to brokers only when needed.",
    )
    .ignored(),
    Property::integer(
        "metadata.request.timeout.ms",
        (10, 900_000),
        "10",
        "Has no effect.",
    )
    .deprecated(),
    Property::text(
        "client.software.name",
        "librdkafka",
        "Client software name reported to brokers.",
    )
    .ignored(),
    Property::optional(
        "client.software.version",
        "Client software version reported to brokers.",
    )
    .ignored(),
    Property::integer(
        "test.mock.num.brokers",
        (0, 10_000),
        "0",
        "Number of mock brokers.",
    )
    .ignored(),
    Property::integer(
        "test.mock.broker.rtt",
        (0, 3_600_000),
        "0",
        "Round-trip time to mock brokers.",
    )
    .ignored(),
];
