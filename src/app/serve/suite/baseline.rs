//! What healthy runs show about an application, and how the records of another run differ from it.

use super::aim::is_streams_internal;
use super::output::Statements;
use super::trial::Observed;
use crate::compact::SortedMap;
use crate::insight::real_clients::repeats;

/// How far the healthy runs agree about a topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Agreement {
    Nothing,
    Count,
    /// The keys and values too, in any order.
    Contents,
}

pub(super) struct Baseline<'a> {
    pub(super) healthy: &'a Observed,
    topics: SortedMap<&'a str, Topic<'a>>,
    /// Whether the application aborts transactions when nothing is wrong.
    pub(super) aborts: bool,
}

struct Topic<'a> {
    records: &'a [u64],
    agreement: Agreement,
    /// Whether equal records are normal.
    has_repeats: bool,
}

/// The source of the number of records that a run should have stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Basis {
    Statement,
    HealthyRuns,
    /// Their number is unknown, but a broker received records that are not readable.
    Brokers,
}

/// The result of [`Baseline::compare`].
#[derive(Debug, Default)]
pub(super) struct Difference {
    /// The records that are absent, by topic. `None` stands for all topics.
    pub(super) missing: Vec<(Option<String>, u64, Basis)>,
    /// Whether the number of records is unknown for a topic, so that only the brokers' own
    /// observations can show a loss.
    pub(super) is_partial: bool,
    /// The extra copies of a record, by topic.
    pub(super) repeats: Vec<(String, u64)>,
    /// The records beyond the healthy runs' number that are not copies, by topic.
    pub(super) surplus: Vec<(String, u64)>,
    /// The records in topics that healthy runs do not write, such as dead letters.
    pub(super) diverted: Vec<(String, u64)>,
    /// How many fewer records the application says it delivered than in a healthy run.
    pub(super) admitted: u64,
}

impl<'a> Baseline<'a> {
    /// `runs` are healthy, and a single one agrees with nothing.
    pub(super) fn of(runs: &'a [Observed]) -> Self {
        let healthy = &runs[0];
        let topic = |name: &'a String| {
            let records = healthy.readable(name);
            let agrees = |other: &Observed| match other.readable(name) {
                other if other == records => Agreement::Contents,
                other if other.len() == records.len() => Agreement::Count,
                _ => Agreement::Nothing,
            };
            let topic = Topic {
                records,
                agreement: runs[1..]
                    .iter()
                    .map(agrees)
                    .min()
                    .unwrap_or(Agreement::Nothing),
                has_repeats: runs.iter().any(|run| repeats(run.readable(name)) > 0),
            };
            (name.as_str(), topic)
        };
        let names = runs.iter().flat_map(|run| run.traffic.topics.keys());
        Self {
            healthy,
            topics: names
                .filter(|name| !is_streams_internal(name))
                .map(topic)
                .collect(),
            aborts: runs.iter().any(|run| run.contents.aborted.found > 0),
        }
    }

    /// Each topic with its number of records and its agreement.
    pub(super) fn topics(&self) -> impl Iterator<Item = (&str, u64, Agreement)> {
        let topics = self.topics.iter();
        topics.map(|(name, topic)| (*name, topic.records.len() as u64, topic.agreement))
    }

    /// The topics in which a copy cannot be told from a new record.
    pub(super) fn topics_with_unchecked_repeats(&self) -> Vec<&str> {
        let topics = self.topics.iter();
        let unchecked =
            topics.filter(|(_, it)| it.has_repeats && it.agreement < Agreement::Contents);
        unchecked.map(|(name, _)| *name).collect()
    }

    /// The records in one topic or in all, without the copies that healthy runs do not have.
    pub(super) fn stored(&self, run: &Observed, only: Option<&str>) -> u64 {
        let topics = self.topics.iter();
        let topics = topics.filter(|(name, _)| only.is_none_or(|only| only == **name));
        let count = |(name, topic): (&&str, &Topic<'_>)| {
            let records = run.readable(name);
            records.len() as u64
                - if topic.has_repeats {
                    0
                } else {
                    repeats(records)
                }
        };
        topics.map(count).sum()
    }

    pub(super) fn compare(&self, run: &Observed) -> Difference {
        let mut difference = Difference::default();
        let stated = &run.output.statements;
        for (topic, &count) in stated {
            let missing = count.saturating_sub(self.stored(run, topic.as_deref()));
            if topic.is_some() || difference.missing.is_empty() {
                difference
                    .missing
                    .push((topic.clone(), missing, Basis::Statement));
            }
        }
        // A total includes what is missing from single topics.
        if let [(None, total, _), topics @ ..] = &mut difference.missing[..] {
            *total = total.saturating_sub(topics.iter().map(|(_, missing, _)| missing).sum());
        }
        for (&name, topic) in &self.topics {
            let records = run.readable(name);
            let expected = topic.records.len() as u64;
            let stored = self.stored(run, Some(name));
            let (missing, copies) = match topic.agreement {
                Agreement::Contents => differing(topic.records, records),
                _ if topic.has_repeats => (expected.saturating_sub(stored), 0),
                _ => (expected.saturating_sub(stored), repeats(records)),
            };
            difference.repeats.push((name.to_owned(), copies));
            if topic.agreement == Agreement::Nothing {
                difference.is_partial |= !covers(stated, name);
                continue;
            }
            let surplus = (records.len() as u64).saturating_sub(expected + copies);
            difference.surplus.push((name.to_owned(), surplus));
            // Other values in the same number are no loss: they can depend on time or offsets.
            let missing = missing.min(expected.saturating_sub(records.len() as u64 - copies));
            if covers(stated, name) {
                difference.admitted += missing;
            } else {
                difference
                    .missing
                    .push((Some(name.to_owned()), missing, Basis::HealthyRuns));
            }
        }
        for name in run.traffic.topics.keys() {
            if !self.topics.contains_key(name.as_str()) && !is_streams_internal(name) {
                difference
                    .diverted
                    .push((name.clone(), run.readable(name).len() as u64));
            }
        }
        difference.missing.retain(|(_, count, _)| *count > 0);
        for counts in [
            &mut difference.repeats,
            &mut difference.surplus,
            &mut difference.diverted,
        ] {
            counts.retain(|(_, count)| *count > 0);
        }
        difference
    }
}

/// Whether the application has stated a number that includes this topic.
pub(super) fn covers(stated: &Statements, topic: &str) -> bool {
    stated
        .keys()
        .any(|name| name.as_deref().is_none_or(|name| name == topic))
}

/// How many of the `expected` records are absent, and how many copies there are beyond the expected
/// ones. Both lists are sorted.
fn differing(expected: &[u64], records: &[u64]) -> (u64, u64) {
    let mut present = 0;
    let mut copies = 0;
    for equal in records.chunk_by(|a, b| a == b) {
        let first = expected.partition_point(|record| *record < equal[0]);
        let wanted = expected[first..].partition_point(|record| *record == equal[0]);
        present += equal.len().min(wanted);
        copies += equal.len().saturating_sub(wanted.max(1));
    }
    ((expected.len() - present) as u64, copies as u64)
}
