//! Derives a real cluster's traffic per partition from two outputs of `kafka-get-offsets.sh`.

use crate::compact::SortedMap;
use crate::import::pattern;
use crate::sim::config::PARTITIONS_MAX;
use crate::text::strings::abridged;

use super::{Cluster, each_line, number};

/// End offsets by topic and partition.
pub(crate) type Offsets = SortedMap<(String, u32), u64>;
/// Records that were written in the interval, by topic and partition.
pub(crate) type Traffic = SortedMap<String, SortedMap<u32, u64>>;

pub(crate) fn parse(text: &str) -> Result<Offsets, String> {
    let mut offsets = Offsets::new();
    let found = each_line(text, |line| {
        let Some(found) = pattern!(r"^([A-Za-z0-9._-]+):([0-9]+):([0-9]+)$").captures(line.trim())
        else {
            return Ok(false);
        };
        if offsets.len() >= PARTITIONS_MAX as usize {
            return Err(format!("a cluster has at most {PARTITIONS_MAX} partitions"));
        }
        let offset: i64 = found[3]
            .parse()
            .map_err(|_overflow| "the offset is too large")?;
        match offsets.insert(
            (found[1].to_owned(), number(&found[2], "the partition")?),
            offset as u64,
        ) {
            Some(_) => Err(format!(
                "{}-{} is listed twice; put each output in its own file",
                &found[1], &found[2]
            )),
            None => Ok(true),
        }
    })?;
    found.then_some(offsets).ok_or_else(|| {
        "expected TOPIC:PARTITION:OFFSET lines, as `kafka-get-offsets.sh` prints them".to_owned()
    })
}

pub(crate) fn traffic(
    cluster: &mut Cluster,
    before: &Offsets,
    after: &Offsets,
) -> Result<Traffic, String> {
    let mut traffic = Traffic::new();
    let mut unmatched = Vec::new();
    for key @ (topic, partition) in after
        .keys()
        .chain(before.keys().filter(|key| !after.contains_key(key)))
    {
        if topic.starts_with("__") {
            continue;
        }
        cluster.mention(topic, *partition)?;
        let (Some(first), Some(last)) = (before.get(key), after.get(key)) else {
            unmatched.push(format!("{topic}-{partition}"));
            continue;
        };
        let records = last.checked_sub(*first).ok_or_else(|| {
            format!(
                "the offset of {topic}-{partition} falls from {first} to {last}; give the \
             earlier file first"
            )
        })?;
        traffic
            .entry(topic.clone())
            .or_default()
            .insert(*partition, records);
    }
    if !unmatched.is_empty() {
        cluster.notes.push(format!(
            "no traffic for partitions in only one offsets file: {}",
            abridged(&unmatched)
        ));
    }
    traffic.retain(|_, partitions| partitions.values().any(|records| *records > 0));
    if traffic.is_empty() {
        return Err("no offset differs between the two files".to_owned());
    }
    Ok(traffic)
}
