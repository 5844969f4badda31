//! The size and CPU cost of recompression at the leader, for topics whose `compression.type`
//! differs from the producer's codec.
//!
//! Source: `LogValidator.validateMessagesAndAssignOffsets`. A batch with the topic's codec is
//! stored unchanged, whatever its level. The request handler decompresses any other and, unless the
//! topic is `uncompressed`, recompresses it before the write.
//!
//! Simplification: validating the records of an unchanged batch takes no time.

use std::sync::Arc;

use crate::kafka::compression::{Codec, Curve, Writer, compression_time_ns, decompression_time_ns};
use crate::kafka::settings::{Compression, CompressionType, StoredCompression};
use crate::kafka::size::BATCH_OVERHEAD;
use crate::sim::cluster::Cluster;
use crate::sim::config::Config;
use crate::sim::ids::{BrokerIndex, ProducerIndex, TopicIndex};
use crate::sim::protocol::request::{Part, RequestId};
use crate::sim::runtime::context::Context;
use crate::sim::time::SimSpan;
use crate::sim::workload::payload;

/// A cache of compression curves, filled on first use.
#[derive(Clone, Debug, Default)]
pub(crate) struct Recompression {
    curves: Vec<CodecCurve>,
}

/// The curve for one producer's batches in one topic's codec.
#[derive(Clone, Debug)]
struct CodecCurve {
    from: (ProducerIndex, TopicIndex),
    compression: Compression,
    /// `None` if the payload is unknown; batches then keep their uncompressed size.
    curve: Option<Arc<Curve>>,
}

impl Cluster {
    /// Computes the stored size of the request's batches for partitions that this broker leads.
    /// Returns their total bytes and the recompression time.
    pub(crate) fn recompress(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        id: RequestId,
    ) -> (u64, SimSpan) {
        let producer = ctx.requests.get(id).channel.producer;
        let mut bytes = 0;
        let mut took = SimSpan::ZERO;
        for part in &mut ctx.requests.get_mut(id).parts {
            let partition = &self.partitions[part.partition.index()];
            if !partition.leads(at) {
                continue;
            }
            if let StoredCompression::With(compression) = partition.settings.compression
                && compression.codec != part.codec
            {
                let from = (producer, partition.topic);
                let stored = self
                    .recompression
                    .stored(ctx.config, from, compression, part);
                part.stored_bytes = stored;
                took += recompression_time(compression.codec, part);
            }
            bytes += u64::from(part.stored_bytes);
        }
        (bytes, took)
    }
}

fn recompression_time(to: CompressionType, part: &Part) -> SimSpan {
    let plain = u64::from(part.plain_bytes);
    let nanos = decompression_time_ns(part.codec, plain) + compression_time_ns(to, plain);
    SimSpan::from_nanos(nanos)
}

impl Recompression {
    /// Bytes of a batch in the topic's codec, including the header.
    fn stored(
        &mut self,
        config: &Config,
        from: (ProducerIndex, TopicIndex),
        compression: Compression,
        part: &Part,
    ) -> u32 {
        if compression.codec == CompressionType::None {
            return part.plain_bytes;
        }
        let curve = self.curve(config, from, compression);
        curve.map_or(part.plain_bytes, |curve| {
            let records = part.plain_bytes.saturating_sub(BATCH_OVERHEAD);
            BATCH_OVERHEAD.saturating_add(curve.compressed(records))
        })
    }

    fn curve(
        &mut self,
        config: &Config,
        from: (ProducerIndex, TopicIndex),
        compression: Compression,
    ) -> Option<&Curve> {
        let is_it = |curves: &CodecCurve| curves.from == from && curves.compression == compression;
        let index = self.curves.iter().position(is_it).unwrap_or_else(|| {
            let codec = Codec {
                compression,
                writer: Writer::Java,
            };
            self.curves.push(CodecCurve {
                from,
                compression,
                curve: payload::curve(config, from.0, from.1, codec),
            });
            self.curves.len() - 1
        });
        self.curves[index].curve.as_deref()
    }
}
