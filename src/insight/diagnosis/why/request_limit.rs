//! The client setting that caps the size of a backlogged producer's requests.

use std::fmt;

use crate::insight::Insight;
use crate::sim::Simulation;
use crate::sim::config::ClientConfig;
use crate::sim::ids::ProducerIndex;

/// librdkafka's default `batch.num.messages`.
const BATCH_MESSAGES: u64 = 10_000;
/// The largest power of two below the brokers' default `socket.request.max.bytes`.
const REQUEST_BYTES_MAX: u64 = 64 << 20;

/// It is displayed as `key=value`.
pub(crate) struct RequestLimit {
    pub(crate) key: &'static str,
    value: u64,
    /// A value at which `batch.size` becomes the limit; `None` if it already is.
    pub(crate) raised: Option<u64>,
}

impl RequestLimit {
    pub(crate) fn of(producer: ProducerIndex, simulation: &Simulation, insight: &Insight) -> Self {
        let config = simulation.config();
        let client = simulation.client_settings(producer);
        let batch = u64::from(client.batch_size());
        let limit = |key, value: u32, raised| Self {
            key,
            value: value.into(),
            raised: Some(raised),
        };
        match client {
            // A request has one batch for each partition that its broker leads.
            ClientConfig::Java(java) => {
                let topics = config.producers[producer.index()].topics();
                let partitions: u32 = topics.map(|it| simulation.partitions_of(it)).sum();
                let led = u64::from(partitions).div_ceil(config.brokers.len() as u64);
                let need = (led * batch).min(REQUEST_BYTES_MAX);
                if led > 1 && u64::from(java.max_request_size) < need {
                    return limit(
                        "max.request.size",
                        java.max_request_size,
                        need.next_power_of_two(),
                    );
                }
            }
            // A request has one batch.
            ClientConfig::Rdkafka(it) => {
                let record =
                    (insight.demand(simulation, producer, None).mean_bytes() as u64).max(1);
                let bytes = batch.min(it.message_max_bytes.into());
                if u64::from(it.batch_messages_max) * record < bytes {
                    let messages = batch.div_ceil(record).next_multiple_of(BATCH_MESSAGES);
                    return limit("batch.num.messages", it.batch_messages_max, messages);
                }
                if bytes < batch {
                    return limit("message.max.bytes", it.message_max_bytes, batch);
                }
            }
        }
        Self {
            key: "batch.size",
            value: batch,
            raised: None,
        }
    }
}

impl fmt::Display for RequestLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.key, self.value)
    }
}
