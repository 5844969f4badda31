//! Decides whether an application survived a run of the suite.
//!
//! It survives if all of its records are there, or if it reports that some are not. No report
//! excuses an acknowledged loss, a duplicate or a wrong order, because it cannot know of those.

use std::cmp::Reverse;

use clap::ValueEnum;
use serde::Serialize;

use super::baseline::{Baseline, Basis, Difference};
use super::finding::{Finding, Kind, cause_of};
use super::trial::{Ending, Observed};
use crate::command::units::show_duration;
use crate::compact::{Sort, SortedMap};
use crate::insight::ledger::Tally;
use crate::insight::outcome::RecordOutcome::{
    Aborted, AcknowledgedLoss, Duplicate, OpenTransaction, Reorder, Repeat, Unwritten,
};
use crate::os::Exit;
use crate::sim::time::SimSpan;
use crate::text::number::{self, count};
use crate::text::strings::escaped;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Allowed {
    /// Records that are stored more than once.
    Duplicates,
    /// Records that a retry has put out of order.
    Reordering,
}

/// From best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Verdict {
    Skipped,
    Survived,
    Inconclusive,
    Failed,
}

impl Verdict {
    pub(super) const fn exit(self) -> Exit {
        match self {
            Self::Survived => Exit::Held,
            Self::Skipped | Self::Inconclusive => Exit::Inconclusive,
            Self::Failed => Exit::Failed,
        }
    }
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct Judgement {
    pub(super) verdict: Verdict,
    pub(super) summary: String,
    /// Empty unless the verdict is [`Verdict::Failed`].
    pub(super) findings: Vec<Finding>,
}

impl Judgement {
    pub(super) fn new(verdict: Verdict, summary: impl Into<String>) -> Self {
        Self {
            verdict,
            summary: summary.into(),
            findings: Vec::new(),
        }
    }
}

pub(super) fn judge(run: &Observed, baseline: &Baseline<'_>, allowed: &[Allowed]) -> Judgement {
    let inconclusive = |reason: String| Judgement::new(Verdict::Inconclusive, reason);
    if run.traffic.trigger.is_some() && run.traffic.victims.is_none() {
        return inconclusive(format!("the fault never started: {}", ending(run.ending)));
    }
    if run.ending == Ending::LeftRunning {
        return inconclusive(ending(run.ending));
    }
    let difference = baseline.compare(run);
    let (mut findings, tolerated): (Vec<_>, Vec<_>) = unknowable(run, &difference)
        .into_iter()
        .partition(|finding| !is_allowed(finding.kind, allowed));
    // Without all records, a comparison would take the others for missing.
    let is_complete = run.contents.repeated.gap.is_none();
    let absent = absent(run, baseline, is_complete.then_some(&difference));
    let absent_count = absent.iter().map(|finding| finding.records).sum();
    let report = report(run, &difference, absent_count);
    let dead_letters =
        possible_dead_letters(&difference, absent_count).filter(|_| report.is_none());
    if let Ending::Hung(_) = run.ending {
        findings.push(Finding {
            summary: ending(run.ending),
            ..Finding::new(Kind::Hang, 0, &[], run)
        });
    } else if report.is_none() && dead_letters.is_none() && run.ending != Ending::Down {
        findings.extend(absent);
    }
    let failed = run.expectations.iter().filter(|it| it.held == Some(false));
    findings.extend(failed.map(|expected| Finding {
        summary: format!("not as expected: {}", escaped(&expected.name)),
        explanation: format!("Observed: {}", escaped(&expected.observed)),
        ..Finding::new(Kind::Expectation, 0, &[], run)
    }));
    if let Some(first) = findings.first() {
        let all: Vec<_> = findings
            .iter()
            .map(|finding| finding.summary.as_str())
            .collect();
        let hint = (!first.hint.is_empty()).then(|| format!("; {}", first.hint));
        return Judgement {
            verdict: Verdict::Failed,
            summary: format!("{}{}", all.join(", "), hint.unwrap_or_default()),
            findings,
        };
    }
    if let Some(reason) = doubt(run, &difference, report.is_some()).or(dead_letters) {
        return inconclusive(reason);
    }
    let stall = || format!("longest stall {}", number::span(run.traffic.longest_stall));
    let mut summary = vec![report.unwrap_or_else(stall)];
    summary.extend(
        tolerated
            .iter()
            .map(|finding| format!("{} (allowed)", finding.summary)),
    );
    summary.extend(caveats(run, baseline, &difference));
    Judgement::new(Verdict::Survived, summary.join("; "))
}

/// [`judge`] for a team's fault, whose first step need not be a test by itself.
pub(super) fn judge_every_step(
    run: &Observed,
    baseline: &Baseline<'_>,
    allowed: &[Allowed],
) -> Judgement {
    let judgement = judge(run, baseline, allowed);
    match (judgement.verdict, run.late_step) {
        (Verdict::Survived, Some(at)) => Judgement::new(Verdict::Inconclusive, late(at)),
        _ => judgement,
    }
}

/// What may be wrong with a run that survived, but cannot be checked.
fn caveats(run: &Observed, baseline: &Baseline<'_>, difference: &Difference) -> Vec<String> {
    let surplus = |(topic, more): &(String, u64)| {
        format!(
            "{} more in {topic} than when healthy, which may be duplicates",
            count(*more)
        )
    };
    let mut caveats: Vec<_> = difference.surplus.iter().map(surplus).collect();
    let moves_keys = run.topics.iter().any(|(name, topic)| {
        let before = baseline.healthy.topics.get(name);
        run.traffic.topics[name].is_keyed
            && before.is_some_and(|it| it.partitions < topic.partitions)
    });
    if moves_keys {
        caveats.push("keys can move, and their order is not checked".to_owned());
    }
    if run.ending == Ending::Down {
        caveats.push("it was left down, so unsent records do not count".to_owned());
    }
    caveats.extend(run.late_step.map(late));
    caveats
}

/// The message for a step that came after the application's last record.
fn late(at: SimSpan) -> String {
    format!("it finished before the step at {}", show_duration(at))
}

pub(super) fn ending(ending: Ending) -> String {
    match ending {
        Ending::Exited(status) => match status.code() {
            Some(code) => format!("it exited with {code}"),
            None => format!("it ended by {status}"),
        },
        Ending::LeftRunning => {
            "the command exited, but its child processes were still connected".to_owned()
        }
        Ending::Hung(limit) => format!("still running after {} s", limit.as_secs_f64().round()),
        Ending::Down => "the fault left it paused or dead".to_owned(),
    }
}

fn is_allowed(kind: Kind, allowed: &[Allowed]) -> bool {
    match kind {
        Kind::Records(Duplicate | Repeat) => allowed.contains(&Allowed::Duplicates),
        Kind::Records(Reorder) => allowed.contains(&Allowed::Reordering),
        _ => false,
    }
}

/// The harm that an application cannot know of. Each finding has the topics with the same cause.
fn unknowable(run: &Observed, difference: &Difference) -> Vec<Finding> {
    let of_ledger = |count: fn(&Tally) -> u64| {
        let topics = run.topics.iter();
        topics
            .map(|(name, topic)| (name.clone(), count(&topic.tally)))
            .collect()
    };
    let all: [(_, Vec<_>); 4] = [
        (
            Kind::Records(AcknowledgedLoss),
            of_ledger(|tally| tally.acknowledged_lost),
        ),
        (
            Kind::Records(Duplicate),
            of_ledger(|tally| tally.duplicated),
        ),
        (Kind::Records(Repeat), difference.repeats.clone()),
        (Kind::Records(Reorder), of_ledger(|tally| tally.reordered)),
    ];
    let mut findings = Vec::new();
    for (kind, counts) in &all {
        let mut by_cause = SortedMap::<_, (u64, Vec<&str>)>::new();
        for (topic, count) in counts.iter().filter(|(_, count)| *count > 0) {
            let (records, topics) = by_cause
                .entry(cause_of(*kind, Some(topic), run))
                .or_default();
            *records += count;
            topics.push(topic);
        }
        let finding =
            |(records, topics): &(u64, Vec<&str>)| Finding::new(*kind, *records, topics, run);
        findings.extend(by_cause.values().map(finding));
    }
    findings
}

/// The records that are absent and were never acknowledged. Where their number is known, what the
/// brokers saw only explains it: the application may have sent a failed record with another value.
fn absent(
    run: &Observed,
    baseline: &Baseline<'_>,
    difference: Option<&Difference>,
) -> Vec<Finding> {
    let mut missing = difference.map_or(Vec::new(), |difference| difference.missing.clone());
    missing.stable_sort_by_key(|(_, count, _)| Reverse(*count));
    let topics: Vec<_> = missing
        .iter()
        .filter_map(|(topic, ..)| topic.as_deref())
        .collect();
    let total: u64 = missing.iter().map(|(_, count, _)| count).sum();
    let lost = run
        .topics
        .values()
        .map(|topic| topic.tally.acknowledged_lost)
        .sum();
    let mut unexplained = total.saturating_sub(lost);
    let is_partial = difference.is_none_or(|difference| difference.is_partial);
    let contents = &run.contents;
    let mut seen = vec![
        (Kind::Records(Unwritten), contents.unwritten.found),
        (Kind::Records(OpenTransaction), contents.left_open.found),
    ];
    seen.extend((!baseline.aborts).then_some((Kind::Records(Aborted), contents.aborted.found)));
    let mut findings = Vec::new();
    for (kind, found) in seen {
        let counted = found.min(unexplained);
        unexplained -= counted;
        if is_partial && counted < found {
            findings.push(Finding::new(kind, found, &[], run).based_on(Basis::Brokers));
        } else if counted > 0 {
            findings.push(Finding::new(kind, counted, &topics, run));
        }
    }
    if let Some((.., basis)) = missing.first().filter(|_| unexplained > 0) {
        findings.push(Finding::new(Kind::Missing, unexplained, &topics, run).based_on(*basis));
    }
    findings
}

/// How the application reported a failure, if it did.
fn report(run: &Observed, difference: &Difference, absent: u64) -> Option<String> {
    if matches!(run.ending, Ending::Exited(status) if !status.success()) {
        let records = match absent + difference.admitted {
            0 => "no record is known to be missing".to_owned(),
            absent => format!("{} not stored", count(absent)),
        };
        return Some(format!("reported: {}; {records}", ending(run.ending)));
    }
    let diverted: u64 = difference.diverted.iter().map(|(_, count)| count).sum();
    match difference.diverted.first() {
        Some((topic, _)) if absent <= diverted => Some(format!(
            "reported: {} written to {}",
            count(diverted),
            escaped(topic)
        )),
        _ if absent == 0 && difference.admitted > 0 => Some(format!(
            "reported: it stated a lower count; {} not stored",
            count(difference.admitted)
        )),
        _ => None,
    }
}

/// The doubt if another topic of the healthy runs has gained as many records as are absent.
fn possible_dead_letters(difference: &Difference, absent: u64) -> Option<String> {
    let is_stated = difference
        .missing
        .iter()
        .any(|(.., basis)| *basis == Basis::Statement);
    let (topic, more) = difference
        .surplus
        .iter()
        .find(|(_, more)| absent <= *more)?;
    (absent > 0 && !is_stated).then(|| {
        format!(
            "{} not stored, but {} has {} more than when healthy. If those are dead letters, print \
             `kdrill: delivered N`",
            count(absent),
            escaped(topic),
            count(*more)
        )
    })
}

/// Why a run without findings proves too little.
fn doubt(run: &Observed, difference: &Difference, is_reported: bool) -> Option<String> {
    let contents = &run.contents;
    let counts = [&contents.unwritten, &contents.left_open];
    let absent_gap = counts.into_iter().find_map(|count| count.gap.as_ref());
    let gap = contents
        .repeated
        .gap
        .as_ref()
        .or(absent_gap.filter(|_| difference.is_partial && !is_reported));
    let undecided = run.expectations.iter().find(|it| it.held.is_none());
    if let Some(miss) = &run.miss {
        Some(format!("the fault was not tested: {}", escaped(miss)))
    } else if let Some(gap) = gap {
        Some(format!("the records cannot be compared, because {gap}"))
    } else if run.topics.values().any(|topic| topic.tally.late > 0) {
        Some("the ledger no longer tracked some old records".to_owned())
    } else {
        undecided.map(|it| escaped(&format!("{}: {}", it.name, it.observed)))
    }
}
