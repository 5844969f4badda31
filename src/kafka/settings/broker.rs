//! The effective settings of a Kafka broker, including its controller role and coordinators.

use super::topic::TopicSettings;
use crate::kafka::listeners::Listeners;
use crate::kafka::transport::BrokerTransport;

/// The effective settings of one broker.
///
/// Source: `AbstractKafkaConfig` and the `*Config` classes that it gathers.
#[derive(Clone, Debug, PartialEq)]
pub struct BrokerSettings {
    /// `num.partitions` of a topic that is created without a number.
    pub(crate) num_partitions: u32,
    /// `default.replication.factor`.
    pub(crate) default_replication_factor: u16,
    /// `auto.create.topics.enable`.
    pub(crate) auto_create_topics: bool,
    /// `controlled.shutdown.enable`: a stopping broker hands its leaderships over first.
    pub controlled_shutdown: bool,
    /// `num.recovery.threads.per.data.dir`, at least 1.
    pub(crate) recovery_threads: u64,
    /// The ports and security protocols that it offers to clients.
    pub(crate) listeners: Listeners,
    /// Its socket buffers and session lifetime.
    pub(crate) transport: BrokerTransport,
    /// How requests are taken and served.
    pub requests: RequestSettings,
    /// How followers replicate.
    pub replication: ReplicationSettings,
    /// How the controller watches brokers and elects leaders.
    pub(crate) controller: ControllerSettings,
    /// How transactions are coordinated.
    pub transactions: TransactionSettings,
    /// How consumer groups are coordinated.
    pub groups: GroupSettings,
    /// `log.retention.check.interval.ms`: how often old segments are looked for.
    pub(crate) retention_check_interval_ms: u64,
    /// The defaults for topic configuration.
    pub topic_defaults: TopicSettings,
}

/// How a broker takes and serves requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestSettings {
    /// `num.io.threads`.
    pub(crate) num_io_threads: u32,
    /// `queued.max.requests`.
    pub(crate) queued_max_requests: u32,
    /// `request.timeout.ms` of the broker as a client.
    pub request_timeout_ms: u64,
    /// `connections.max.idle.ms`.
    pub connections_max_idle_ms: u64,
    /// `quota.window.num`.
    pub(crate) quota_window_num: u32,
    /// `quota.window.size.seconds`.
    pub(crate) quota_window_size_seconds: u32,
}

/// How followers replicate from their leaders.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicationSettings {
    /// `replica.lag.time.max.ms`: a follower that lags for longer leaves the ISR.
    pub lag_time_max_ms: u64,
    /// `replica.fetch.wait.max.ms`: how long an empty fetch waits for data.
    pub(crate) fetch_wait_max_ms: u64,
    /// `replica.fetch.max.bytes` of one partition.
    pub(crate) fetch_max_bytes: u32,
    /// `replica.fetch.response.max.bytes`.
    pub(crate) fetch_response_max_bytes: u32,
    /// `replica.fetch.backoff.ms`.
    pub(crate) fetch_backoff_ms: u64,
}

/// How the controller watches brokers and elects leaders.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ControllerSettings {
    /// `broker.heartbeat.interval.ms`.
    pub(crate) broker_heartbeat_interval_ms: u64,
    /// `broker.session.timeout.ms`: a broker silent for longer is fenced.
    pub(crate) broker_session_timeout_ms: u64,
    /// `auto.leader.rebalance.enable`: leadership returns to preferred replicas.
    pub(crate) auto_leader_rebalance: bool,
    /// `leader.imbalance.check.interval.seconds`.
    pub(crate) leader_imbalance_check_interval_seconds: u64,
    /// `unclean.leader.election.interval.ms` (internal).
    pub(crate) unclean_leader_election_interval_ms: u64,
    /// `controller.quorum.append.linger.ms`.
    pub(crate) append_linger_ms: u64,
    /// `controller.quorum.election.timeout.ms`.
    pub(crate) election_timeout_ms: u64,
    /// `controller.quorum.fetch.timeout.ms`.
    pub(crate) fetch_timeout_ms: u64,
}

/// How transactions are coordinated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransactionSettings {
    /// `transaction.state.log.num.partitions`.
    pub(crate) state_log_num_partitions: u32,
    /// `transaction.state.log.replication.factor`.
    pub(crate) state_log_replication_factor: u16,
    /// `transaction.state.log.min.isr`.
    pub(crate) state_log_min_isr: u32,
    /// `transaction.max.timeout.ms`: the longest `transaction.timeout.ms` of a producer.
    pub(crate) max_timeout_ms: u64,
    /// `transactional.id.expiration.ms`.
    pub(crate) id_expiration_ms: u64,
    /// `transaction.abort.timed.out.transaction.cleanup.interval.ms`: how often overdue
    /// transactions are looked for.
    pub(crate) abort_timed_out_interval_ms: u64,
    /// `transaction.partition.verification.enable` (KIP-890).
    pub(crate) partition_verification: bool,
    /// `add.partitions.to.txn.retry.backoff.ms` within the broker.
    pub(crate) add_partitions_retry_backoff_ms: u64,
    /// `add.partitions.to.txn.retry.backoff.max.ms` within the broker.
    pub(crate) add_partitions_retry_backoff_max_ms: u64,
    /// `producer.id.expiration.ms`.
    pub(crate) producer_id_expiration_ms: u64,
    /// `producer.id.expiration.check.interval.ms` (internal).
    pub(crate) producer_id_expiration_check_interval_ms: u64,
}

/// How consumer groups are coordinated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GroupSettings {
    /// `offsets.topic.num.partitions`.
    pub(crate) offsets_num_partitions: u32,
    /// `offsets.topic.replication.factor`.
    pub(crate) offsets_replication_factor: u16,
    /// `group.initial.rebalance.delay.ms`.
    pub(crate) initial_rebalance_delay_ms: u64,
}
