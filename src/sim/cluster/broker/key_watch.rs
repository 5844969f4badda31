//! Record keys at the leader: tracks the partitions to which each key is appended (in topics with
//! `history = "records"`), and detects null keys for compacted topics.

use std::sync::Arc;

use crate::sim::fact::Fact;
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::protocol::request::Part;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::queue::Rank;
use crate::sim::tracking::key_places::KeyPosition;

/// Records the position of each key in a batch, and reports keys found on several partitions.
pub(crate) fn remember_keys(
    ctx: &mut Context<'_>,
    (at, base_offset): (BrokerIndex, u64),
    producer: ProducerIndex,
    part: &Part,
) {
    let partition = part.partition;
    let topic = partition.name().topic;
    if !ctx.records.notes(topic) {
        return;
    }
    for record_index in 0..u64::from(part.records) {
        let noted = ctx
            .records
            .find(producer, partition, part.first_ordinal + record_index);
        let Some(id) = noted.and_then(|noted| noted.key) else {
            continue;
        };
        let position = KeyPosition {
            partition,
            offset: base_offset + record_index,
            at: ctx.now,
        };
        ctx.read_order
            .append(partition, (position.offset, id), ctx.now);
        let key = Arc::clone(ctx.records.key(id));
        if let Some(partitions) = ctx.key_places.append((id, &key), position) {
            let partitions = partitions.iter().map(|index| index.name().number).collect();
            let fact = Fact::KeySplit {
                topic,
                key,
                partitions,
            };
            ctx.fact(Rank::broker(at), fact);
        }
    }
}

/// Whether a batch has a record without a key, for which a compacted topic rejects the whole batch
/// (`LogValidator`).
pub(crate) fn lacks_key(ctx: &Context<'_>, producer: ProducerIndex, part: &Part) -> bool {
    let mut ordinals = part.first_ordinal..part.first_ordinal + u64::from(part.records);
    ordinals.any(|ordinal| {
        let noted = ctx.records.find(producer, part.partition, ordinal);
        noted.is_some_and(|noted| noted.key.is_none())
    })
}
