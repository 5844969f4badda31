//! Recognizes dead letters: records that repeat the value or unique key of another topic's record.

use super::aim::is_streams_internal;
use super::baseline::{Baseline, Identity};
use super::trial::{Observed, in_topic};
use crate::compact::{SortedMap, SortedSet};
use crate::insight::observation::real_clients::ContentId;
use crate::text::number::count;
use crate::text::strings::escaped;

/// The dead letters of a run, and the records that may be some.
#[derive(Default)]
pub(super) struct Letters<'a> {
    pub(super) matched: Vec<Letter<'a>>,
    unmatched: Vec<Unmatched<'a>>,
}

pub(super) struct Letter<'a> {
    /// The dead-letter topic.
    pub(super) topic: &'a str,
    /// At most one record of each topic, such as an input and its rejected output.
    pub(super) originals: Vec<ContentId>,
}

/// A topic's records that match no other record, beyond their number in healthy runs.
#[derive(Clone, Copy)]
pub(super) struct Unmatched<'a> {
    pub(super) topic: &'a str,
    pub(super) records: u64,
    /// Whether healthy runs do not write the topic.
    pub(super) is_new: bool,
}

/// The records of one topic that the brokers saw, by the checksum of one field.
struct Index {
    field: fn(&ContentId) -> Option<u64>,
    originals: SortedMap<u64, ContentId>,
    healthy: SortedSet<u64>,
}

impl Index {
    /// `None` if the field repeats in the healthy run, and so identifies no record.
    fn of(
        field: fn(&ContentId) -> Option<u64>,
        topic: &str,
        run: &Observed,
        healthy: &Observed,
    ) -> Option<Self> {
        let mut unique = SortedSet::new();
        let mut fields = healthy.readable(topic).iter().filter_map(field);
        fields.all(|it| unique.insert(it)).then_some(())?;
        let records = &run.contents.records;
        // Of records that share the field, the last stays: an absent one is the likelier original.
        let lists = [
            &records.readable,
            &records.aborted,
            &records.left_open,
            &records.unwritten,
        ];
        let seen = lists.into_iter().flat_map(|it| in_topic(it, topic));
        Some(Self {
            field,
            originals: seen.filter_map(|it| Some((field(it)?, *it))).collect(),
            healthy: unique,
        })
    }

    /// A topic that shares the field with this one in a healthy run is its input or another output,
    /// and has the record whether or not this one does.
    fn is_shared_with(&self, healthy: &[ContentId]) -> bool {
        healthy
            .iter()
            .filter_map(self.field)
            .any(|it| self.healthy.contains(&it))
    }

    fn original_of(&self, letter: &ContentId) -> Option<ContentId> {
        self.originals.get(&(self.field)(letter)?).copied()
    }
}

impl<'a> Letters<'a> {
    pub(super) fn of(run: &'a Observed, baseline: &Baseline<'_>) -> Self {
        if run.topics.len() < 2 {
            return Self::default();
        }
        let healthy = baseline.healthy();
        let mut indexes = Vec::new();
        for (name, topic) in &baseline.topics {
            let by_identity: fn(&ContentId) -> Option<u64> = match topic.identity {
                // A tombstone does not keep the record.
                Identity::Key => |it| it.value.and(it.key),
                _ => |it| Some(it.key?.rotate_left(1) ^ it.value?),
            };
            indexes.extend(Index::of(by_identity, name, run, healthy));
            indexes.extend(Index::of(|it| it.value, name, run, healthy));
        }
        let mut letters = Self::default();
        for topic in run.topics.keys().filter(|it| !is_streams_internal(it)) {
            let usable: Vec<_> = indexes
                .iter()
                .filter(|it| !it.is_shared_with(healthy.readable(topic)))
                .collect();
            let mut unmatched: u64 = 0;
            for record in run.readable(topic) {
                let originals = usable.iter().filter_map(|it| it.original_of(record));
                let mut originals: Vec<_> =
                    originals.filter(|it| it.topic != record.topic).collect();
                originals.dedup_by_key(|it| it.topic);
                if originals.is_empty() {
                    unmatched += 1;
                } else {
                    letters.matched.push(Letter { topic, originals });
                }
            }
            let known = baseline.topics.get(topic.as_str());
            let usual = known.map_or(Some(0), |it| {
                Some(it.count? + it.copies(run.readable(topic)))
            });
            letters.unmatched.extend(usual.map(|usual| Unmatched {
                topic,
                records: unmatched.saturating_sub(usual),
                is_new: known.is_none(),
            }));
        }
        letters
    }

    /// The dead-letter topic of each original, by its identity.
    pub(super) fn places(&self, identity: Identity) -> SortedMap<ContentId, &'a str> {
        let mut places = SortedMap::new();
        for letter in &self.matched {
            places.extend(
                letter
                    .originals
                    .iter()
                    .map(|it| (identity.of(it), letter.topic)),
            );
        }
        places
    }

    /// A topic with a dead letter that repeats only a committed input, whose outputs are unknown.
    pub(super) fn of_input(&self, run: &Observed) -> Option<&'a str> {
        let is_input = |it| run.contents.records.consumed.binary_search(it).is_ok();
        let letter = self
            .matched
            .iter()
            .find(|it| it.originals.iter().all(is_input))?;
        Some(letter.topic)
    }

    /// A topic with enough unmatched records to hold `absent` ones; a new topic if possible.
    pub(super) fn candidate(&self, absent: u64) -> Option<Unmatched<'a>> {
        let enough = self.unmatched.iter().filter(|it| absent <= it.records);
        enough.min_by_key(|it| (!it.is_new, it.records)).copied()
    }
}

impl Unmatched<'_> {
    /// The summary of a run in which these may or may not be the `absent` records.
    pub(super) fn doubt(self, absent: &str) -> String {
        format!(
            "{absent}, unless the {} more in {} are their dead letters",
            count(self.records),
            escaped(self.topic)
        )
    }
}
