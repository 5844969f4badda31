//! The settings of a producer's client, and the questions that apply to both libraries.

use std::sync::Arc;

use super::FIRST_CLIENT_ID;
use crate::kafka::compression::{Codec, Writer};
use crate::kafka::config::catalog::Component;
use crate::kafka::config::{java, rdkafka};
use crate::kafka::rdkafka_partitioner::{Choice, KeyHash};
use crate::kafka::settings::{Acks, JavaProducerSettings, RdkafkaProducerSettings, RequiredAcks};
use crate::kafka::transport::ClientTransport;
use crate::sim::time::SimSpan;

/// Which client library, with its effective configuration.
#[derive(Clone, Debug, PartialEq)]
pub enum ClientConfig {
    /// Apache Kafka's Java client. All instances of one `[[producer]]` share the settings.
    Java(Arc<JavaProducerSettings>),
    /// librdkafka.
    Rdkafka(Box<RdkafkaProducerSettings>),
}

impl ClientConfig {
    /// The hash function with which it maps keys to partitions.
    pub(crate) const fn key_hash(&self) -> KeyHash {
        match self {
            Self::Java(_) => KeyHash::Murmur2,
            Self::Rdkafka(settings) => settings.partitioner.key_hash(),
        }
    }

    /// The partition of every record with this key; `None` if the key alone does not decide.
    pub(crate) fn partition_of_key(&self, key: &[u8], partitions: u32) -> Option<u32> {
        match self {
            Self::Java(settings) => settings.partitioner.partition_of(key, partitions),
            Self::Rdkafka(settings) => match settings.partitioner.choice(Some(key), partitions) {
                Choice::Partition(number) => Some(number),
                Choice::Free => None,
            },
        }
    }

    /// `batch.size`, in bytes.
    pub(crate) fn batch_size(&self) -> u32 {
        match self {
            Self::Java(it) => it.batch_size,
            Self::Rdkafka(it) => it.batch_size_bytes,
        }
    }

    /// `None` without transactions.
    pub(crate) fn transaction_timeout_ms(&self) -> Option<u64> {
        self.transactional_id().map(|_| match self {
            Self::Java(it) => it.transaction_timeout_ms,
            Self::Rdkafka(it) => it.transaction_timeout_ms,
        })
    }

    pub(crate) fn retries(&self) -> u32 {
        match self {
            Self::Java(it) => it.retries,
            Self::Rdkafka(it) => it.retries,
        }
    }

    pub(crate) fn component(&self) -> Component {
        match self {
            Self::Java(_) => Component::Producer,
            Self::Rdkafka(_) => Component::Librdkafka,
        }
    }

    /// `client.id`, as the first client of a process has it.
    pub(crate) fn client_id(&self) -> &str {
        match self {
            Self::Java(settings) => settings.client_id.as_deref().unwrap_or(FIRST_CLIENT_ID),
            Self::Rdkafka(settings) => &settings.client_id,
        }
    }

    pub(crate) fn transport(&self) -> ClientTransport {
        match self {
            Self::Java(settings) => settings.transport,
            Self::Rdkafka(settings) => settings.transport,
        }
    }

    /// The same client with this configuration, if it accepts it.
    pub fn with(&self, given: &[(String, String)]) -> Option<Self> {
        match self {
            Self::Java(settings) => {
                let (settings, _) = java::validate(settings.version, given).ok()?;
                Some(Self::Java(Arc::new(settings)))
            }
            Self::Rdkafka(settings) => {
                let settings = rdkafka::change(settings, given).ok()?;
                Some(Self::Rdkafka(Box::new(settings)))
            }
        }
    }

    /// The `acks` setting; `None` for a value that brokers reject.
    pub fn acks(&self) -> Option<Acks> {
        match self {
            Self::Java(settings) => Some(settings.acks),
            Self::Rdkafka(settings) => match settings.acks {
                RequiredAcks::Valid(acks) => Some(acks),
                RequiredAcks::Refused(_) => None,
            },
        }
    }

    pub(crate) fn is_idempotent(&self) -> bool {
        match self {
            Self::Java(settings) => settings.idempotence,
            Self::Rdkafka(settings) => settings.idempotence.is_on(),
        }
    }

    pub(crate) fn linger(&self) -> SimSpan {
        match self {
            Self::Java(settings) => SimSpan::from_millis(settings.linger_ms),
            Self::Rdkafka(settings) => SimSpan::from_nanos(settings.linger_us * 1_000),
        }
    }

    /// How long a record may wait for its acknowledgement; `None` if there is no limit.
    pub(crate) fn delivery_timeout(&self) -> Option<SimSpan> {
        match self {
            Self::Java(settings) => Some(SimSpan::from_millis(settings.delivery_timeout_ms)),
            Self::Rdkafka(settings) => settings.message_timeout_ms.map(SimSpan::from_millis),
        }
    }

    /// The maximum number of requests in flight per connection.
    pub(crate) fn max_in_flight(&self) -> u32 {
        match self {
            Self::Java(settings) => settings.max_in_flight,
            Self::Rdkafka(settings) => settings.max_in_flight,
        }
    }

    /// Whether a partition's next batch waits for a retry without idempotence. With one request in
    /// flight the Java client mutes the partition, but librdkafka has already built the next
    /// request.
    pub(crate) fn mutes_partitions(&self) -> bool {
        self.java().is_some_and(|it| it.max_in_flight == 1)
    }

    /// `transactional.id`, if there is one.
    pub fn transactional_id(&self) -> Option<&str> {
        match self {
            Self::Java(settings) => settings.transactional_id.as_deref(),
            Self::Rdkafka(settings) => settings.transactional_id.as_deref(),
        }
    }

    /// The codec that it compresses batches with.
    pub(crate) fn codec(&self) -> Codec {
        match self {
            Self::Java(settings) => Codec {
                compression: settings.compression,
                writer: Writer::Java,
            },
            Self::Rdkafka(settings) => Codec {
                compression: settings.compression,
                writer: Writer::Librdkafka,
            },
        }
    }

    /// The Java client's settings, if it is one.
    pub fn java(&self) -> Option<&JavaProducerSettings> {
        match self {
            Self::Java(settings) => Some(settings),
            Self::Rdkafka(_) => None,
        }
    }

    /// librdkafka's settings, if it is one.
    pub fn rdkafka(&self) -> Option<&RdkafkaProducerSettings> {
        match self {
            Self::Java(_) => None,
            Self::Rdkafka(settings) => Some(settings),
        }
    }
}
