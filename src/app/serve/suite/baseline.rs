//! What healthy runs show about an application: how many records it writes, and what identifies
//! them.

use super::aim::is_streams_internal;
use super::output::Statements;
use super::trial::Observed;
use crate::compact::SortedMap;
use crate::insight::observation::real_clients::{ContentId, repeats};

/// Among fewer records, keys can differ by chance.
const UNIQUE_KEYS_MIN: usize = 5;

pub(super) struct Baseline<'a> {
    pub(super) runs: &'a [Observed],
    pub(super) topics: SortedMap<&'a str, Topic<'a>>,
    /// Whether the application aborts transactions when nothing is wrong.
    pub(super) aborts: bool,
}

pub(super) struct Topic<'a> {
    pub(super) identity: Identity,
    /// The number of records, if the healthy runs agree on it.
    pub(super) count: Option<u64>,
    /// The records, if they agree on those too.
    records: Option<&'a [ContentId]>,
}

/// What no two records of a topic have in common in a healthy run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Identity {
    Key,
    /// The key and value together.
    Bytes,
    /// Equal records are normal.
    None,
}

impl Identity {
    /// The part of a record that identifies it.
    pub(super) const fn of(self, record: &ContentId) -> ContentId {
        match (self, record.key) {
            (Self::Key, Some(_)) => ContentId {
                value: None,
                ..*record
            },
            _ => *record,
        }
    }
}

impl Topic<'_> {
    /// Whether a record that is sent again can have another value, and no key shows it.
    pub(super) fn can_hide_copies(&self) -> bool {
        self.identity != Identity::Key && self.records.is_none()
    }

    /// The copies among sorted `records` that healthy runs do not have.
    pub(super) fn copies(&self, records: &[ContentId]) -> u64 {
        let equal = records.chunk_by(|a, b| self.identity.of(a) == self.identity.of(b));
        let copies = equal.map(|equal| match (self.identity, self.records) {
            (Identity::None, None) => 0,
            (Identity::None, Some(healthy)) => {
                let normal = healthy.partition_point(|it| *it <= equal[0])
                    - healthy.partition_point(|it| *it < equal[0]);
                equal.len().saturating_sub(normal.max(1))
            }
            _ => equal.len() - 1,
        });
        copies.sum::<usize>() as u64
    }
}

impl<'a> Baseline<'a> {
    /// `runs` are healthy, and a single one agrees with nothing.
    pub(super) fn of(runs: &'a [Observed]) -> Self {
        let topic = |name: &'a String| {
            let first = runs[0].readable(name);
            let all = |holds: &dyn Fn(&[ContentId]) -> bool| {
                runs.iter().all(|run| holds(run.readable(name)))
            };
            let has_unique_keys = |records: &[ContentId]| {
                records.len() >= UNIQUE_KEYS_MIN
                    && records
                        .windows(2)
                        .all(|it| it[0].key.is_some() && it[0].key != it[1].key)
            };
            let identity = if all(&has_unique_keys) {
                Identity::Key
            } else if all(&|it| repeats(it) == 0) {
                Identity::Bytes
            } else {
                Identity::None
            };
            let is_counted = runs.len() > 1 && all(&|it| it.len() == first.len());
            let topic = Topic {
                identity,
                count: is_counted.then_some(first.len() as u64),
                records: (is_counted && all(&|it| it == first)).then_some(first),
            };
            (name.as_str(), topic)
        };
        let names = runs.iter().flat_map(|run| run.traffic.topics.keys());
        Self {
            runs,
            topics: names
                .filter(|name| !is_streams_internal(name))
                .map(topic)
                .collect(),
            aborts: runs.iter().any(|run| run.contents.aborted.found > 0),
        }
    }

    pub(super) const fn healthy(&self) -> &'a Observed {
        &self.runs[0]
    }

    /// The names of the topics with this property.
    pub(super) fn names(&self, has: impl Fn(&Topic<'_>) -> bool) -> Vec<&'a str> {
        self.topics
            .iter()
            .filter(|(_, topic)| has(topic))
            .map(|(name, _)| *name)
            .collect()
    }

    /// Whether the healthy runs agree on the number of records in every topic.
    pub(super) fn is_counted(&self) -> bool {
        self.topics.values().all(|it| it.count.is_some())
    }

    /// The topics whose number of records neither the healthy runs nor `stated` give.
    pub(super) fn uncounted(&self, stated: &Statements) -> Vec<&'a str> {
        let mut names = self.names(|it| it.count.is_none());
        names.retain(|it| !covers(stated, it));
        names
    }

    /// The topics in which a copy cannot be told from a new record.
    pub(super) fn topics_with_unchecked_repeats(&self) -> Vec<&str> {
        self.names(|it| it.identity == Identity::None && it.records.is_none())
    }

    /// The records in one topic or in all, without the copies that healthy runs do not have.
    pub(super) fn stored(&self, run: &Observed, only: Option<&str>) -> u64 {
        let topics = self
            .topics
            .iter()
            .filter(|(name, _)| only.is_none_or(|only| only == **name));
        topics
            .map(|(name, topic)| run.readable(name).len() as u64 - topic.copies(run.readable(name)))
            .sum()
    }
}

/// Whether the application has stated a number that includes this topic.
pub(super) fn covers(stated: &Statements, topic: &str) -> bool {
    stated
        .keys()
        .any(|name| name.as_deref().is_none_or(|name| name == topic))
}
