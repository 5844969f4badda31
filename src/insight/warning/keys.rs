//! Warning checks for keys that are split over partitions or consumed out of order. They apply to
//! topics whose records are tracked individually.

use super::{Checkup, Verdict};
use crate::insight::events::message::count;
use crate::insight::names;
use crate::sim::ids::{GroupIndex, TopicIndex};

/// Records of one key are on several partitions.
pub(super) fn split_keys(topic: TopicIndex, checkup: &Checkup<'_>) -> Option<Verdict> {
    let (key, history) = checkup.simulation.first_split_key(topic)?;
    let spans = history.spans.iter();
    let numbers: Vec<u32> = spans.map(|span| span.partition.name().number).collect();
    let others = match checkup.simulation.split_keys(topic).unwrap_or(1) {
        0 | 1 => String::new(),
        2 => ", and one more key is split".to_owned(),
        count => format!(", and {} more keys are split", count - 1),
    };
    Some(Verdict::Raised(format!(
        "key {} of topic {} has records on partitions {}{others}: per-key ordering is lost",
        names::key(key),
        names::topic(checkup.config(), topic),
        names::numbers(&numbers),
    )))
}

/// A group consumed a record after a newer one with the same key.
pub(super) fn out_of_order_reads(group: GroupIndex, checkup: &Checkup<'_>) -> Option<Verdict> {
    let reads = checkup.simulation.reads_out_of_order(group)?;
    let first = reads.first?;
    let config = checkup.config();
    Some(Verdict::Raised(format!(
        "group {} consumed {} of {} out of order, starting with key {}: its records on {} \
         arrived after newer ones on partition {}",
        names::group(config, group),
        count(reads.records, "record"),
        count(reads.keys, "key"),
        names::key(checkup.simulation.key_of(first.key)),
        names::partition(config, first.partition),
        first.overtaken_on.name().number,
    )))
}
