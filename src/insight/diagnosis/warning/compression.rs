//! Warning checks for compression that saves nothing, and for recompression by brokers.

use super::{Checked, Checkup};
use crate::insight::observation::message::Message;
use crate::insight::observation::names;
use crate::kafka::metric_name::ProducerMetric;
use crate::kafka::settings::{CompressionType, StoredCompression};
use crate::sim::ids::{ProducerIndex, TopicIndex};
use crate::sim::view::ProcessState;

/// The compression ratio at or above which compression is useless.
const INEFFECTIVE_RATIO: f64 = 0.95;
/// Compressing fewer records costs nothing worth a warning.
const RECORDS_MIN: u64 = 100;

/// A producer compresses, but its batches hardly shrink.
pub(super) fn compressed_in_vain(
    producer: ProducerIndex,
    checkup: &Checkup<'_>,
) -> Option<Checked> {
    let (view, _, name) = checkup.producer(producer)?;
    let codec = checkup.client(producer).java()?.compression.codec;
    // During a restart, the metric is the old client's and the codec the next one's.
    if checkup.simulation.restart(producer).is_some() {
        return Some(Checked::Unsure);
    }
    let metric = ProducerMetric::CompressionRateAvg;
    let rate = checkup.simulation.producer_metric(producer, metric);
    match rate {
        _ if codec == CompressionType::None || view.totals.records_sent < RECORDS_MIN => None,
        None => Some(Checked::Unsure),
        Some(rate) if rate < INEFFECTIVE_RATIO => None,
        Some(rate) => Some(Checked::Raised(
            Message::new(format!(
                "producer `{name}` gains little from {}",
                codec.name()
            ))
            .and(format!(
                ": batches have {:.0}% of their original size; values are incompressible or \
                 batches are too small",
                rate * 100.0
            )),
        )),
    }
}

/// A topic's leaders recompress batches, because its codec differs from a producer's.
pub(super) fn compressed_twice(topic: TopicIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let mut partitions = checkup.partitions_of(topic);
    if partitions.all(|partition| partition.records_in == 0) {
        return None;
    }
    let settings = checkup.simulation.topic_settings(topic);
    let Some(StoredCompression::With(stored)) = settings.map(|topic| topic.compression) else {
        return None;
    };
    let config = checkup.config();
    let mut senders =
        config
            .producer_indices()
            .zip(&config.producers)
            .filter_map(|(index, producer)| {
                let sent = checkup.client(index).codec().compression.codec;
                let writes = producer.loads.iter().any(|load| load.topic == topic);
                let state = checkup.producers.get(index.index())?.state;
                let is_up = matches!(state, ProcessState::Running | ProcessState::Paused);
                (writes && is_up && sent != stored.codec).then_some((producer, sent))
            });
    let (producer, sent) = senders.next()?;
    let kind = match stored.codec {
        CompressionType::None => "uncompressed",
        codec => codec.name(),
    };
    let headline = format!(
        "brokers recompress every batch from producer `{}` for topic `{}`",
        producer.name,
        names::topic(config, topic)
    );
    let detail = format!(
        ": the producer has compression.type={}, the topic {kind}",
        sent.name()
    );
    Some(Checked::Raised(Message::new(headline).and(detail)))
}
