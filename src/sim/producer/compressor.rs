//! Compression model of both producer clients: estimates a batch's size while it fills, and
//! computes its compressed size when it closes.

use std::sync::Arc;

use crate::compact::SortedSet;
use crate::kafka::compression::{Codec, Curve, Estimate, RatioEstimate};
use crate::kafka::settings::CompressionType;
use crate::kafka::size::BATCH_OVERHEAD;
use crate::sim::Sparse;
use crate::sim::config::{Call, Config};
use crate::sim::ids::{ProducerIndex, TopicIndex};
use crate::sim::workload::payload;

/// Compression state by topic. Empty without a codec.
#[derive(Clone, Debug, Default)]
pub(crate) struct Compressor {
    /// By topic, for those that the producer sends to.
    topics: Sparse<Topic>,
}

#[derive(Clone, Debug)]
struct Topic {
    codec: CompressionType,
    ratio: RatioEstimate,
    curve: Arc<Curve>,
}

impl Compressor {
    /// How a producer with this codec compresses what it sends to each topic.
    pub fn new(config: &Config, me: ProducerIndex, codec: Codec) -> Self {
        if codec.compression.codec == CompressionType::None {
            return Self::default();
        }
        let topic = |index| {
            Some(Topic {
                codec: codec.compression.codec,
                ratio: RatioEstimate::INITIAL,
                curve: payload::curve(config, me, TopicIndex(index), codec)?,
            })
        };
        let producer = &config.producers[me.index()];
        let scripted = producer.script.iter().filter_map(|step| match &step.call {
            Call::Produce(record) => Some(record.topic),
            _ => None,
        });
        let used: SortedSet<_> = producer
            .loads
            .iter()
            .map(|it| it.topic)
            .chain(scripted)
            .collect();
        let mut topics = Sparse::default();
        for index in used {
            if let Some(topic) = topic(index.0) {
                topics.get_or_insert_with(index.index(), || topic);
            }
        }
        Self { topics }
    }

    /// Inherits the ratios of an earlier client in the same process, because
    /// `CompressionRatioEstimator` is static.
    pub fn follow(&mut self, earlier: &Self) {
        for (index, topic) in self.topics.iter_mut() {
            if let Some(earlier) = earlier.topics.get(index)
                && topic.codec == earlier.codec
            {
                topic.ratio = earlier.ratio;
            }
        }
    }

    /// The size estimate for a batch opened now.
    #[inline]
    pub fn estimate(&self, topic: TopicIndex) -> Estimate {
        self.topic(topic)
            .map_or(Estimate::EXACT, |topic| topic.ratio.estimate())
    }

    /// Returns the compressed size of a batch of `plain` bytes, both with the header, and updates
    /// the topic's ratio estimate.
    pub fn close(&mut self, topic: TopicIndex, plain: u32) -> u32 {
        let Some(topic) = self.topics.get_mut(topic.index()) else {
            return plain;
        };
        let records = plain.saturating_sub(BATCH_OVERHEAD);
        let compressed = topic.curve.compressed(records);
        topic.ratio.learn(compressed as f32 / records.max(1) as f32);
        BATCH_OVERHEAD.saturating_add(compressed)
    }

    /// Resets the topic's estimate to no compression, after a broker rejected a batch as too large
    /// (`CompressionRatioEstimator.resetEstimation`).
    pub fn forget(&mut self, topic: TopicIndex) {
        if let Some(topic) = self.topics.get_mut(topic.index()) {
            topic.ratio = RatioEstimate::INITIAL;
        }
    }

    /// Like [`Self::close`], without updating the estimate.
    pub fn compressed(&self, topic: TopicIndex, plain: u32) -> u32 {
        self.topic(topic).map_or(plain, |topic| {
            let records = plain.saturating_sub(BATCH_OVERHEAD);
            BATCH_OVERHEAD.saturating_add(topic.curve.compressed(records))
        })
    }

    fn topic(&self, topic: TopicIndex) -> Option<&Topic> {
        self.topics.get(topic.index())
    }
}
