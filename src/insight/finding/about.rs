//! The scope, trigger, fix and cause of each finding.

use super::{About, Finding};
use crate::insight::warning::Scope;

impl Finding {
    #[expect(clippy::too_many_lines, reason = "one exhaustive match")]
    pub(crate) const fn about(self) -> About {
        match self {
            Self::AuthenticationFailing => About {
                scope: Scope::Producers,
                summary: "producers cannot authenticate",
                trigger: "A TLS or SASL handshake failed in the last 10 s, or a Java producer is \
                    stuck without a producer id after one.",
                fix: "Renew the credentials or certificate. Restart an idempotent Java \
                    producer that started while they were invalid.",
                commands: &["credentials expire", "certificate expire"],
                cause: "the client's credentials or a certificate are invalid",
            },
            Self::AuthorizationFailing => About {
                scope: Scope::Producers,
                summary: "producers are denied by ACLs",
                trigger: "A broker denied a request in the last 10 s.",
                fix: "Add the missing ACL with `kafka-acls.sh --add`.",
                commands: &["kafka-acls"],
                cause: "no ACL allows the request",
            },
            Self::AddressUnreachable => About {
                scope: Scope::Producers,
                summary: "producers cannot reach an address",
                trigger: "A bootstrap or advertised address failed in the last 10 s.",
                fix: "Correct `bootstrap.servers`, `advertised.listeners` or DNS.",
                commands: &["address refuse", "address drop", "dns fail"],
                cause: "the address is wrong",
            },
            Self::IdleConnectionsDropped => About {
                scope: Scope::Producers,
                summary: "producers lose idle connections",
                trigger: "A middlebox dropped a request on an idle connection in the last 30 s.",
                fix: "Set `connections.max.idle.ms` and `metadata.max.age.ms` below the \
                    middlebox's timeout.",
                commands: &["link idle-timeout"],
                cause: "the link's idle-timeout is shorter than the client's \
                    connections.max.idle.ms",
            },
            Self::LateRequests => About {
                scope: Scope::Producers,
                summary: "producers have requests that outlived their connection",
                trigger: "A request of a non-idempotent or transactional producer arrived on a \
                    replaced connection in the last 10 s.",
                fix: "Set `enable.idempotence=true`, so that the broker rejects duplicate and \
                    reordered batches.",
                commands: &["request delay"],
                cause: "the network held the request for longer than the client's timeout",
            },
            Self::SlowCallbacks => About {
                scope: Scope::Producers,
                summary: "producers are held up by their callbacks",
                trigger: "Delivery callbacks take at least 85% of the time.",
                fix: "Move slow work from the callback to another thread.",
                commands: &[],
                cause: "callbacks run one at a time, each for the load's callback-time",
            },
            Self::CompressionBound => About {
                scope: Scope::Producers,
                summary: "producers are limited by compression",
                trigger: "The threads that compress spend at least 85% of their time on it.",
                fix: "Use lz4 or zstd instead of gzip, or more sending threads.",
                commands: &[],
                cause: "the codec in compression.type is too slow for this rate",
            },
            Self::HostBandwidthBound => About {
                scope: Scope::Producers,
                summary: "producers saturate their network interface",
                trigger: "A producer uses at least 85% of its `host-bandwidth`.",
                fix: "Enable compression, or spread the load over more hosts.",
                commands: &[],
                cause: "all connections of a host share its host-bandwidth",
            },
            Self::SocketBufferBound => About {
                scope: Scope::Producers,
                summary: "producers are limited by socket buffers",
                trigger: "A producer's connection waits for its TCP window at least half of the \
                    time.",
                fix: "Set the client's `send.buffer.bytes` and the broker's \
                    `socket.receive.buffer.bytes` to -1, or above bandwidth × round-trip \
                    time.",
                commands: &[],
                cause: "a connection carries one window per round trip: the smaller of the \
                    client's send buffer and the broker's socket.receive.buffer.bytes",
            },
            Self::ClientChurn => About {
                scope: Scope::Producers,
                summary: "producers keep creating clients",
                trigger: "An application has created at least 100 clients.",
                fix: "Share one long-lived producer.",
                commands: &[],
                cause: "the load replaces its client after records-per-client records",
            },
            Self::ConsumersLockedOut => About {
                scope: Scope::Groups,
                summary: "groups cannot reach or use the cluster",
                trigger: "A member had an address, idle connection, authentication or \
                    authorization failure in the last 30 s.",
                fix: "Fix the cause in the message, and restart members that have exited.",
                commands: &[
                    "credentials expire",
                    "certificate expire",
                    "kafka-acls",
                    "address refuse",
                    "address drop",
                    "dns fail",
                    "link idle-timeout",
                ],
                cause: "the scenario's ACLs or links exclude the consumer",
            },
            Self::FetchBufferBound => About {
                scope: Scope::Groups,
                summary: "groups are limited by socket buffers",
                trigger: "Fetch responses wait for the TCP window at least half of the time.",
                fix: "Raise the consumer's `receive.buffer.bytes` and the broker's \
                    `socket.send.buffer.bytes`.",
                commands: &[],
                cause: "a connection carries one window per round trip: the smaller of the \
                    consumer's receive.buffer.bytes and the broker's \
                    socket.send.buffer.bytes",
            },
            Self::DiskFull => About {
                scope: Scope::Brokers,
                summary: "brokers have a full disk",
                trigger: "A write to a broker's log directory failed.",
                fix: "Free or add space (`disk heal`, `disk resize`), then start the broker.",
                commands: &[],
                cause: "producers wrote more than retention deleted",
            },
            Self::DiskFilling => About {
                scope: Scope::Brokers,
                summary: "brokers are running out of disk space",
                trigger: "At least 85% of `disk-size` is in use.",
                fix: "Lower `retention.ms` or `retention.bytes`, move partitions, or enlarge \
                    the disk.",
                commands: &[],
                cause: "producers write more than retention deletes",
            },
            Self::HeapPressure => About {
                scope: Scope::Brokers,
                summary: "brokers are running out of heap",
                trigger: "Live data takes at least 85% of `heap-size`.",
                fix: "Stop creating producers, and lower `producer.id.expiration.ms` or raise \
                    the heap.",
                commands: &[],
                cause: "brokers keep each producer id until producer.id.expiration.ms",
            },
            Self::HandlersSaturated => About {
                scope: Scope::Brokers,
                summary: "brokers have no idle request handler",
                trigger: "A request waits at least 20 ms for a request handler.",
                fix: "Send fewer, larger requests, remove what slows them, or raise \
                    `num.io.threads`.",
                commands: &[],
                cause: "requests arrive faster than the handlers complete them",
            },
            Self::BrokerBandwidthBound => About {
                scope: Scope::Brokers,
                summary: "brokers saturate their network interface",
                trigger: "A broker uses at least 85% of its `host-bandwidth` in one direction.",
                fix: "Enable compression, or spread partitions over more brokers.",
                commands: &[],
                cause: "producers, followers and consumers share the broker's host-bandwidth",
            },
            Self::ReplicationBufferBound => About {
                scope: Scope::Brokers,
                summary: "followers are limited by socket buffers",
                trigger: "A follower's fetch responses wait for the TCP window at least half of \
                    the time.",
                fix: "Raise `replica.socket.receive.buffer.bytes` and \
                    `socket.send.buffer.bytes`.",
                commands: &[],
                cause: "a connection carries one window per round trip: the smaller of \
                    replica.socket.receive.buffer.bytes and socket.send.buffer.bytes",
            },
        }
    }
}
