//! Finds the records of a run that are absent. One that a broker saw is followed by its identity,
//! also into a dead-letter topic. Totals add only those that never arrived.

use super::baseline::{Baseline, Identity, covers};
use super::defect::{Basis, Defect, Kind};
use super::letters::Letters;
use super::trial::{Observed, in_topic};
use crate::compact::{SortedMap, SortedSet};
use crate::insight::observation::outcome::RecordOutcome;
use crate::insight::observation::outcome::RecordOutcome::{Aborted, OpenTransaction, Unwritten};
use crate::insight::observation::real_clients::ContentId;

#[derive(Debug, Default)]
pub(super) struct Absence<'a> {
    /// The records that were never acknowledged, and that nothing accounts for.
    pub(super) findings: Vec<Defect>,
    /// By dead-letter topic, the records that were found there.
    pub(super) dead_letters: SortedMap<&'a str, u64>,
    /// The absent records that a stated count leaves out.
    pub(super) admitted: u64,
    /// Rejected records without a unique key, which may have been sent again with another value.
    pub(super) untraced: u64,
}

impl<'a> Absence<'a> {
    pub(super) fn of(run: &Observed, baseline: &Baseline<'_>, letters: &Letters<'a>) -> Self {
        let mut absence = Self::default();
        let stated = &run.output.statements;
        // What is absent according to the statements, beyond the acknowledged losses.
        let mut denied: SortedMap<Option<&str>, u64> = SortedMap::new();
        for (topic, count) in stated.iter().rev() {
            let topic = topic.as_deref();
            let of_single_topics: u64 = denied.values().filter(|_| topic.is_none()).sum();
            denied.insert(
                topic,
                count.saturating_sub(
                    baseline.stored(run, topic) + lost(run, topic) + of_single_topics,
                ),
            );
        }
        for &name in baseline.topics.keys() {
            for mut finding in absence.follow_topic(name, run, baseline, letters) {
                if covers(stated, name) {
                    let statement = denied.contains_key(&Some(name)).then_some(name);
                    let left = denied.entry(statement).or_default();
                    let claimed = finding.records.min(*left);
                    *left -= claimed;
                    absence.admitted += finding.records - claimed;
                    finding =
                        Defect::new(finding.kind, claimed, &[name], run).based_on(Basis::Statement);
                }
                absence.findings.push(finding);
            }
        }
        for (topic, count) in denied {
            absence.findings.push(
                Defect::new(Kind::Missing, count, topic.as_slice(), run).based_on(Basis::Statement),
            );
        }
        absence.findings.retain(|it| it.records > 0);

        absence
    }

    pub(super) fn count(&self) -> u64 {
        self.findings.iter().map(|it| it.records).sum()
    }

    fn follow_topic(
        &mut self,
        name: &str,
        run: &Observed,
        baseline: &Baseline<'_>,
        letters: &Letters<'a>,
    ) -> Vec<Defect> {
        let topic = &baseline.topics[name];
        let records = &run.contents.records;
        let stored = baseline.stored(run, Some(name)) + lost(run, Some(name));
        let mut shortfall = topic.count.map(|count| count.saturating_sub(stored));
        let mut known: SortedSet<_> = run
            .readable(name)
            .iter()
            .map(|it| topic.identity.of(it))
            .collect();
        let places = letters.places(topic.identity);
        let aborted = if baseline.aborts {
            &[][..]
        } else {
            &records.aborted
        };
        let mut findings = Vec::new();
        let lists: [(RecordOutcome, &[ContentId]); 3] = [
            (Unwritten, &records.unwritten),
            (OpenTransaction, &records.left_open),
            (Aborted, aborted),
        ];
        for (outcome, list) in lists {
            let mut absent = 0;
            for record in in_topic(list, name)
                .iter()
                .filter(|it| known.insert(topic.identity.of(it)))
            {
                let is_short = shortfall != Some(0);
                shortfall = shortfall.map(|it| it.saturating_sub(1));
                match places.get(&topic.identity.of(record)) {
                    Some(other) => *self.dead_letters.entry(other).or_default() += 1,
                    None if is_short || topic.identity == Identity::Key => absent += 1,
                    // A transaction that is redone computes its records again.
                    None => {
                        self.untraced += u64::from(
                            outcome == Unwritten && !covers(&run.output.statements, name),
                        );
                    }
                }
            }
            findings.push(
                Defect::new(Kind::Records(outcome), absent, &[name], run).based_on(Basis::Brokers),
            );
        }
        findings.extend(shortfall.map(|count| {
            Defect::new(Kind::Missing, count, &[name], run).based_on(Basis::HealthyRuns)
        }));
        findings
    }
}

/// The acknowledged records that one topic or all have lost.
pub(super) fn lost(run: &Observed, only: Option<&str>) -> u64 {
    let topics = run
        .topics
        .iter()
        .filter(|(name, _)| only.is_none_or(|only| only == *name));
    topics.map(|(_, topic)| topic.tally.acknowledged_lost).sum()
}
