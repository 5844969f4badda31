//! The cluster's part of the engine configuration: brokers, links and cluster-wide settings.

use crate::kafka::settings::BrokerSettings;
use crate::kafka::transaction::TransactionVersion;
use crate::sim::config::host::BrokerHost;
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex};
use crate::sim::time::SimSpan;

/// One broker.
#[derive(Clone, Debug, PartialEq)]
pub struct BrokerConfig {
    /// Kafka's node id.
    pub id: u32,
    /// `broker.rack`.
    pub rack: Option<String>,
    /// The disk's write rate in bytes per second, shared by leader and follower writes; `None` is
    /// unlimited.
    pub append_rate: Option<u64>,
    /// The handler time per Produce request, excluding the disk write.
    pub(crate) request_time: SimSpan,
    pub(crate) host: BrokerHost,
    /// The effective broker configuration.
    pub settings: BrokerSettings,
    /// The properties as written: its `server.properties`.
    pub(crate) given: Vec<(String, String)>,
}

/// A symmetric network link between two machines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkConfig {
    /// One-way latency; at least [`LATENCY_MIN`].
    pub latency: SimSpan,
    /// Upper bound of a uniform extra delay per message.
    pub(crate) jitter: SimSpan,
    /// Bytes per second in each direction; `None` is unlimited.
    pub(crate) bandwidth: Option<u64>,
    /// The share of messages that lose a packet, in parts per million. TCP retransmits it, which
    /// delays the stream by 200 ms, doubling with each further loss.
    pub(crate) loss_ppm: u32,
}

/// A link that differs from the default.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LinkOverride {
    /// One end.
    pub a: Peer,
    /// The other end.
    pub b: Peer,
    /// The properties of the link between them.
    pub link: LinkConfig,
}

/// One end, or all possible ends, of a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Peer {
    /// One producer.
    Producer(ProducerIndex),
    /// One broker.
    Broker(BrokerIndex),
    /// The controller quorum.
    Controller,
    /// Every endpoint (`*`).
    Any,
    /// All members of a consumer group.
    Group(GroupIndex),
    /// One member of a consumer group, by its number there, from 1.
    Member(GroupIndex, u16),
}

/// Whether a `NOT_LEADER_OR_FOLLOWER` response names the current leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MovedLeader {
    /// It includes the leader and its epoch, as from Kafka 3.7 (KIP-951).
    Named,
    /// It does not, so the client must refresh its metadata.
    Unnamed,
}

/// Cluster-wide transaction settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransactionConfig {
    /// `transaction.version`, a finalized feature.
    pub version: TransactionVersion,
    /// The first producer id that the controller allocates.
    pub(crate) next_producer_id: i64,
}
