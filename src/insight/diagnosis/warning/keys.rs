//! Warning checks for keys: split over partitions, serialized or placed inconsistently, consumed
//! out of order, or sent twice.

use super::{Checked, Checkup};
use crate::insight::measurement::skew;
use crate::insight::observation::events::message::count;
use crate::insight::observation::message::Message;
use crate::insight::observation::placing::Placer;
use crate::insight::observation::placing::family::deserialized;
use crate::insight::observation::placing::key_map::{
    KeyScope, KeyStatus, Placements, join, keyed_loads,
};
use crate::insight::observation::{names, repeats};
use crate::sim::ids::{GroupIndex, TopicIndex};
use crate::text::number;

/// Records of one key are on several partitions.
pub(super) fn split_keys(topic: TopicIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (key, history) = checkup.simulation.first_split_key(topic)?;
    let spans = history.spans.iter();
    let numbers: Vec<u32> = spans.map(|span| span.partition.name().number).collect();
    let others = match checkup.simulation.split_keys(topic).unwrap_or(1) {
        0 | 1 => String::new(),
        2 => ", and one more key is split".to_owned(),
        count => format!(", and {} more keys are split", number::count(count - 1)),
    };
    let headline = format!(
        "key {} of topic `{}` has records on partitions {}{others}",
        names::key(key),
        names::topic(checkup.config(), topic),
        names::numbers(&numbers)
    );
    let detail = ": per-key ordering is lost";
    Some(Checked::Raised(Message::new(headline).and(detail)))
}

/// A group consumed a record after a newer one with the same key.
pub(super) fn out_of_order_reads(group: GroupIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let reads = checkup.simulation.reads_out_of_order(group)?;
    let first = reads.first?;
    let config = checkup.config();
    let headline = format!(
        "group `{}` consumed {} of {} out of order, starting with key {}",
        names::group(config, group),
        count(reads.records, "record"),
        count(reads.keys, "key"),
        names::key(checkup.simulation.key_of(first.key))
    );
    let detail = format!(
        ": its records on {} arrived after newer ones on partition {}",
        names::partition(config, first.partition),
        first.overtaken_on.name().number
    );
    Some(Checked::Raised(Message::new(headline).and(detail)))
}

/// The first sampled key with this status, as the key map shows it. Without a topic, those of a
/// join are examined.
fn key_with(
    is_match: fn(KeyStatus) -> bool,
    topic: Option<TopicIndex>,
    checkup: &Checkup<'_>,
) -> Option<String> {
    let scope = KeyScope {
        simulation: checkup.simulation,
        original: checkup.config(),
        topic,
        is_secret: false,
        is_fleet: false,
    };
    let rows = Placements::read(scope, &|_| true).rows;
    let row = rows.iter().find(|it| is_match(it.status))?;
    Some(skew::shown(&row.name))
}

pub(super) fn mixed_serializers(topic: TopicIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    checkup.occasionally(|| {
        let config = checkup.config();
        let serializer = |load: &Placer<'_>| Some(deserialized(load.first_key()?).0);
        let mut loads = keyed_loads(config, topic);
        let one = loads.next()?;
        let other = loads.find(|it| serializer(it) != serializer(&one))?;
        let key = key_with(
            |it| matches!(it, KeyStatus::Serialized(_)),
            Some(topic),
            checkup,
        )?;
        let headline = format!(
            "producers `{}` and `{}` use different serializers for key {key} of topic `{}`",
            names::producer(config, one.producer),
            names::producer(config, other.producer),
            names::topic(config, topic)
        );
        let detail = ", so Kafka partitions and compacts it as different keys";
        Some(Message::new(headline).and(detail))
    })
}

pub(super) fn not_co_partitioned(group: GroupIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let config = checkup.config();
    let member = checkup.simulation.members_of(group).next()?;
    if config.consumers[member.index()].topics.len() < 2 {
        return None;
    }
    checkup.occasionally(|| {
        let (_, topics) = join(config).filter(|(reader, _)| *reader == group)?;
        let key = key_with(|it| it == KeyStatus::Unaligned, None, checkup)?;
        let [one, other] = topics.map(|it| names::topic(config, it));
        let headline = format!("topics `{one}` and `{other}` are not co-partitioned");
        let detail = format!(
            ": their producers put key {key} on different partitions, so a join in group `{}` \
                 would miss it",
            names::group(config, group)
        );
        Some(Message::new(headline).and(detail))
    })
}

pub(super) fn salted_compacted(topic: TopicIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    if !checkup
        .simulation
        .topic_settings(topic)?
        .cleanup_policy
        .compacts()
    {
        return None;
    }
    checkup.occasionally(|| {
        let key = key_with(
            |it| matches!(it, KeyStatus::Salted(_)),
            Some(topic),
            checkup,
        )?;
        let headline = format!(
            "key {key} of compacted topic `{}` is salted",
            names::topic(checkup.config(), topic)
        );
        let detail = ": compaction keeps a value for each salt, and readers cannot tell which is \
                      the latest";
        Some(Message::new(headline).and(detail))
    })
}

pub(super) fn repeated_records(checkup: &Checkup<'_>) -> Option<Checked> {
    checkup.occasionally(|| {
        let config = checkup.config();
        // Only scripted records have a value to compare.
        if config.producers.iter().all(|it| it.script.is_empty()) {
            return None;
        }
        let mut all = checkup.partitions.iter().flat_map(|it| {
            repeats::find(
                checkup.simulation,
                it.index,
                it.log_start_offset..it.last_stable_offset,
            )
        });
        let repeat = all.find(|it| it.has_value && it.is_new_session)?;
        let headline = format!(
            "producer `{}` sent key {} with a value that {} already had at offset {}",
            names::producer(config, repeat.producer),
            skew::shown(repeat.key),
            names::partition(config, repeat.partition),
            repeat.original
        );
        let detail = ": idempotence does not cover another instance or a restart";
        Some(Message::new(headline).and(detail))
    })
}
