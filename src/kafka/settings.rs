//! The effective settings of Kafka clients, brokers and topics, typed and ready for the engine.
//!
//! Invariants: a value is what the real component runs with after its own adjustments (idempotence
//! silently off, a raised delivery timeout, a constant backoff …); `config` derives it from what
//! the user wrote. Times are milliseconds unless a name says otherwise. Nothing implements
//! `Default`: defaults depend on the version.

mod broker;
mod consumer;
mod producer;
mod rdkafka_producer;
mod topic;

pub(crate) use broker::{
    BrokerSettings, ControllerSettings, GroupSettings, ReplicationSettings, RequestSettings,
    TransactionSettings,
};
pub(crate) use consumer::{
    Assignor, ConsumerSettings, FetchSettings, IsolationLevel, OffsetReset, TopicCreation,
};
pub use producer::{
    Acks, Compression, CompressionType, JavaProducerSettings, PartitionerClass, RecoveryStrategy,
};
pub(crate) use producer::{MetadataSettings, MetricsSettings, PartitionerSettings};
pub use rdkafka_producer::{
    DeliveryReports, MissingTopics, RdkafkaIdempotence, RdkafkaProducerSettings,
};
pub(crate) use rdkafka_producer::{
    QueuingStrategy, RdkafkaConnectionSettings, RdkafkaMetadataSettings, RdkafkaQueueSettings,
    RequiredAcks,
};
pub use topic::TopicSettings;
pub(crate) use topic::{CleanupPolicy, StoredCompression, TimestampType};
