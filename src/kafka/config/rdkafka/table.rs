//! The table of librdkafka's configuration properties.
//!
//! Invariants: properties are in librdkafka's own order, with topic properties last; ranges and
//! defaults are those of a producer.
//!
//! Simplification: every release uses the table of 2.16. The properties added after 2.12 concern
//! only consumers and authentication.

mod client;
mod consumer;
mod producer;
mod security;

pub(super) use client::CLIENT;
pub(super) use consumer::CONSUMER;
pub(super) use producer::{PRODUCER, TOPIC};
pub(super) use security::SECURITY;

/// Callback and object properties, which need dedicated setter functions.
pub(super) const WITH_SETTERS: &[&str] = &[
    "error_cb",
    "throttle_cb",
    "stats_cb",
    "log_cb",
    "background_event_cb",
    "socket_cb",
    "connect_cb",
    "closesocket_cb",
    "open_cb",
    "resolve_cb",
    "opaque",
    "default_topic_conf",
    "ssl_key",
    "ssl_certificate",
    "ssl_ca",
    "ssl_engine_callback_data",
    "ssl.certificate.verify_cb",
    "oauthbearer_token_refresh_cb",
    "consume_cb",
    "rebalance_cb",
    "offset_commit_cb",
    "dr_cb",
    "dr_msg_cb",
    "partitioner_cb",
    "msg_order_cmp",
];

/// Java client keys, each with a hint about its librdkafka equivalent.
pub(super) const JAVA_KEYS: &[(&str, &str)] = &[
    (
        "buffer.memory",
        "librdkafka limits its queue by queue.buffering.max.messages and queue.buffering.max.kbytes",
    ),
    (
        "max.block.ms",
        "librdkafka does not block by default: a full queue returns _QUEUE_FULL",
    ),
    ("max.request.size", "librdkafka uses message.max.bytes"),
    (
        "partitioner.class",
        "librdkafka uses partitioner, such as murmur2_random",
    ),
    (
        "partitioner.ignore.keys",
        "librdkafka uses partitioner=random",
    ),
    (
        "key.serializer",
        "librdkafka takes bytes: there are no serializers",
    ),
    (
        "value.serializer",
        "librdkafka takes bytes: there are no serializers",
    ),
    (
        "compression.gzip.level",
        "librdkafka uses compression.level",
    ),
    ("compression.lz4.level", "librdkafka uses compression.level"),
    (
        "compression.zstd.level",
        "librdkafka uses compression.level",
    ),
    (
        "socket.connection.setup.timeout.max.ms",
        "librdkafka has only socket.connection.setup.timeout.ms",
    ),
    (
        "send.buffer.bytes",
        "librdkafka uses socket.send.buffer.bytes",
    ),
    (
        "receive.buffer.bytes",
        "librdkafka uses socket.receive.buffer.bytes",
    ),
    (
        "metadata.max.idle.ms",
        "librdkafka expires topic metadata after metadata.max.age.ms",
    ),
];
