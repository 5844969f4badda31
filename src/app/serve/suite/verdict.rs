//! Decides whether an application survived a run of the suite.
//!
//! It survives if all of its records are there, or if it reports that some are not. No report
//! excuses an acknowledged loss, a duplicate or a wrong order, because it cannot know of those.

use clap::ValueEnum;
use serde::Serialize;

use super::account::{Account, has_stopped};
use super::aim;
use super::baseline::Baseline;
use super::copies::possible_copies;
use super::defect::{Defect, Kind, Stop, cause_of};
use super::trial::{Ending, Observed, ending, in_topic};
use crate::command::units::show_duration;
use crate::compact::SortedMap;
use crate::insight::observation::ledger::Tally;
use crate::insight::observation::outcome::RecordOutcome::{
    AcknowledgedLoss, Duplicate, Reorder, Repeat,
};
use crate::os::Exit;
use crate::sim::time::SimSpan;
use crate::text::number;
use crate::text::strings::escaped;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Allowed {
    /// Records that are stored more than once.
    Duplicates,
    /// Records of one key that a retry has put out of order.
    Reordering,
    /// An exit with an error after a routine fault, or a death by a signal.
    Stopping,
}

/// What fails a run, beside harm to its records.
#[derive(Clone, Copy, Default)]
pub(super) struct Rules<'a> {
    pub(super) allowed: &'a [Allowed],
    /// Whether the application should keep running during the fault.
    pub(super) is_routine: bool,
    pub(super) requires_success: bool,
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
    /// Unless the verdict is [`Verdict::Failed`], at most that the application stopped.
    pub(super) findings: Vec<Defect>,
}

impl Judgement {
    /// Whether the application exited with an error, and that does not fail the run.
    pub(super) fn is_stopped(&self) -> bool {
        self.verdict == Verdict::Survived && !self.findings.is_empty()
    }

    pub(super) fn new(verdict: Verdict, summary: impl Into<String>) -> Self {
        Self {
            verdict,
            summary: summary.into(),
            findings: Vec::new(),
        }
    }
}

pub(super) fn judge(run: &Observed, baseline: &Baseline<'_>, rules: Rules<'_>) -> Judgement {
    let inconclusive = |reason: String| Judgement::new(Verdict::Inconclusive, reason);
    if let Some(reason) = obstacle(run, baseline) {
        return inconclusive(reason);
    }
    let (mut findings, tolerated): (Vec<_>, Vec<_>) = unknowable(run, baseline)
        .into_iter()
        .partition(|finding| !is_allowed(finding.kind, rules.allowed));
    let account = Account::of(run, baseline);
    findings.extend(account.findings);
    let of_ending = |kind| Defect {
        summary: ending(run.ending),
        ..Defect::new(kind, 0, &[], run)
    };
    if let Ending::Hung(_) = run.ending {
        let mut hang = of_ending(Kind::Hang);
        hang.explanation.push_str(&progress(run, baseline));
        findings.push(hang);
    }
    let failed = run.expectations.iter().filter(|it| it.held == Some(false));
    findings.extend(failed.map(|expected| Defect {
        summary: format!("not as expected: {}", escaped(&expected.name)),
        explanation: format!("Observed: {}", escaped(&expected.description)),
        ..Defect::new(Kind::Expectation, 0, &[], run)
    }));
    let stop = has_stopped(run, baseline).then(|| stop_of(run, rules));
    let has_failed = !findings.is_empty() || stop.is_some_and(|it| it != Stop::Tolerated);
    findings.extend(stop.map(|it| Defect {
        summary: format!("stopped: {}", ending(run.ending)),
        ..of_ending(Kind::Stopped(it))
    }));
    if has_failed {
        let harms = findings.len() - usize::from(stop.is_some());
        let all: Vec<_> = findings
            .iter()
            .take(harms.max(1))
            .map(|it| it.summary.as_str())
            .collect();
        let hint = Some(&findings[0].hint)
            .filter(|it| !it.is_empty())
            .map(|it| format!("; {it}"));
        return Judgement {
            verdict: Verdict::Failed,
            summary: format!("{}{}", all.join(", "), hint.unwrap_or_default()),
            findings,
        };
    }
    let copies =
        possible_copies(run, baseline).filter(|_| !rules.allowed.contains(&Allowed::Duplicates));
    if let Some(reason) = doubt(run, baseline, account.report.is_some())
        .or(account.doubt)
        .or(copies)
    {
        return inconclusive(reason);
    }
    let stall = || format!("longest stall {}", number::span(run.traffic.longest_stall));
    let mut summary = vec![account.report.unwrap_or_else(stall)];
    summary.extend(
        tolerated
            .iter()
            .map(|finding| format!("{} (allowed)", finding.summary)),
    );
    summary.extend(account.caveats);
    summary.extend(caveats(run, baseline));
    Judgement {
        verdict: Verdict::Survived,
        summary: summary.join("; "),
        findings,
    }
}

/// How far a run came, which tells a stuck send from a slow run or a stuck shutdown.
fn progress(run: &Observed, baseline: &Baseline<'_>) -> String {
    let Some(last) = run.traffic.last_ack else {
        return String::new();
    };
    format!(
        " Its last acknowledgement was at {}. Records stored: {}, and {} in a healthy run.",
        number::seconds(last.as_seconds()),
        number::count(baseline.stored(run, None)),
        number::count(baseline.stored(baseline.healthy(), None))
    )
}

/// Why the run says nothing about the application.
fn obstacle(run: &Observed, baseline: &Baseline<'_>) -> Option<String> {
    let aimed_at = run.traffic.victims.as_ref().map(|it| it.topic.as_str());
    if run.traffic.trigger.is_some() && aimed_at.is_none() {
        return Some(format!("the fault never started: {}", ending(run.ending)));
    }
    if run.ending == Ending::LeftRunning {
        return Some(ending(run.ending));
    }
    let is_harmed = |name: &&str| {
        run.topics
            .get(*name)
            .is_some_and(|it| it.tally.acknowledged_lost + it.tally.duplicated > 0)
    };
    let seed = aim::seeds(baseline.healthy())
        .into_iter()
        .filter(|it| Some(*it) != aimed_at)
        .find(is_harmed)?;
    Some(format!(
        "the fault lost or duplicated its seed data in {seed}. Write that first or with \
         idempotence, or test its producer with --topic"
    ))
}

fn stop_of(run: &Observed, rules: Rules<'_>) -> Stop {
    match run.ending.signal() {
        _ if rules.requires_success => Stop::Unsuccessful,
        _ if rules.allowed.contains(&Allowed::Stopping) => Stop::Tolerated,
        Some(_) => Stop::Signal,
        None if rules.is_routine => Stop::Routine,
        None => Stop::Tolerated,
    }
}

/// [`judge`] for a team's fault, whose first step need not be a test by itself.
pub(super) fn judge_every_step(
    run: &Observed,
    baseline: &Baseline<'_>,
    rules: Rules<'_>,
) -> Judgement {
    let judgement = judge(run, baseline, rules);
    match (judgement.verdict, run.late_step) {
        (Verdict::Survived, Some(at)) => Judgement::new(Verdict::Inconclusive, late(at)),
        _ => judgement,
    }
}

/// What may be wrong with a run that survived, but cannot be checked.
fn caveats(run: &Observed, baseline: &Baseline<'_>) -> Vec<String> {
    let mut caveats = Vec::new();
    let moves_keys = run.topics.iter().any(|(name, topic)| {
        let before = baseline.healthy().topics.get(name);
        run.traffic.topics[name].is_keyed
            && before.is_some_and(|it| it.partitions < topic.partitions)
    });
    if moves_keys {
        caveats.push("keys can move, and their order is not checked".to_owned());
    }

    caveats.extend(run.late_step.map(late));
    caveats
}

/// The message for a step that came after the application's last record.
fn late(at: SimSpan) -> String {
    format!("it finished before the step at {}", show_duration(at))
}

fn is_allowed(kind: Kind, allowed: &[Allowed]) -> bool {
    match kind {
        Kind::Records(Duplicate | Repeat) => allowed.contains(&Allowed::Duplicates),
        Kind::Records(Reorder) => allowed.contains(&Allowed::Reordering),
        _ => false,
    }
}

/// The harm that an application cannot know of. Each finding has the topics with the same cause.
fn unknowable(run: &Observed, baseline: &Baseline<'_>) -> Vec<Defect> {
    let copies = baseline
        .topics
        .iter()
        .map(|(name, topic)| ((*name).to_owned(), topic.copies(run.readable(name))));
    // Only the records themselves show whether those out of order share a key.
    let reordered = run.topics.iter().map(|(name, topic)| {
        let within_keys = in_topic(&run.contents.records.overtaken, name).len() as u64;
        (name.clone(), topic.tally.reordered.min(within_keys))
    });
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
        (Kind::Records(Repeat), copies.collect()),
        (Kind::Records(Reorder), reordered.collect()),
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
            |(records, topics): &(u64, Vec<&str>)| Defect::new(*kind, *records, topics, run);
        findings.extend(by_cause.values().map(finding));
    }
    findings
}

/// Why a run without findings proves too little.
fn doubt(run: &Observed, baseline: &Baseline<'_>, is_reported: bool) -> Option<String> {
    let is_partial = !baseline.uncounted(&run.output.statements).is_empty();
    let contents = &run.contents;
    let counts = [&contents.unwritten, &contents.left_open];
    let absent_gap = counts.into_iter().find_map(|count| count.gap.as_ref());
    let gap = contents
        .repeated
        .gap
        .as_ref()
        .or(absent_gap.filter(|_| is_partial && !is_reported));
    let undecided = run.expectations.iter().find(|it| it.held.is_none());
    if let Some(miss) = &run.miss {
        Some(format!("the fault was not tested: {}", escaped(miss)))
    } else if let Some(gap) = gap {
        Some(format!("the records cannot be compared, because {gap}"))
    } else if run.topics.values().any(|topic| topic.tally.late > 0) {
        Some("the ledger no longer tracked some old records".to_owned())
    } else {
        undecided.map(|it| escaped(&format!("{}: {}", it.name, it.description)))
    }
}
