//! The `Result` of a report's opening: what happened to the records, and to the expectations.

use super::{Report, harms, latency, timeline};
use crate::experiment::replay::findings::Findings;
use crate::experiment::replay::problem::TestedProblem;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::Symptom;
use crate::insight::measurement::accounts::thresholds::is_remarkable;
use crate::insight::observation::events::message::count;
use crate::insight::observation::monitor::and_more;
use crate::insight::verdict::caveat::{Caveat, CaveatKind};
use crate::insight::verdict::expect::judge::Outcome;
use crate::text::clock::Clock;
use crate::text::number::{self, plural};
use crate::text::strings::{capitalized, escaped};

/// The most warnings that are named.
const WARNINGS_MAX: usize = 3;

/// The result below a summary. `headline` is that of the `main` problem.
pub(super) fn text(report: &Report, headline: &str, main: Option<&TestedProblem>) -> String {
    let mut harms = main.iter().flat_map(|it| &it.problem.harms);
    let error = harms.find_map(|it| report.findings.error_of(it.symptom, &it.whole()));

    let mut sentences = of_check(report);
    sentences.extend(unmet(report).or_else(|| held(report)));
    sentences.extend(headline.strip_suffix('.').map(str::to_owned));
    sentences.extend(error.map(|(name, _)| format!("The main error was {name}")));
    sentences.extend(aftermath(report));
    match report
        .caveats
        .iter()
        .filter(|it| it.is_about_verdict())
        .count()
    {
        0 => {}
        1 => sentences.push("A verdict may mislead; see the caveat".to_owned()),
        _ => sentences.push("Some verdicts may mislead; see the caveats".to_owned()),
    }
    sentences.extend(conclusions(report));
    if sentences.is_empty()
        && let Some(Symptom::Warning(kind)) = main.map(|it| it.lead().symptom)
    {
        sentences.push(format!("Some {}", kind.definition().summary));
    }
    if sentences.is_empty() {
        let reason = if main.is_some() {
            "The run has a problem"
        } else if !report.summary.is_clear() {
            "Not every row of the summary is clear"
        } else if report.findings.intended().is_some() {
            "Unfinished transactional work was discarded, which is no problem"
        } else if report.ended {
            "The scenario has no expectations"
        } else {
            "There is no problem so far"
        };
        sentences.push(reason.to_owned());
    }
    sentences.join(". ") + "."
}

/// The result for JSON and the end card, which is complete without a summary.
pub(super) fn with_counts(report: &Report, has_circumstances: bool) -> String {
    let harms = harm_counts(report);
    let warned = report
        .findings
        .symptoms
        .iter()
        .filter_map(|it| match it.finding.symptom {
            Symptom::Warning(kind) => Some(format!("`{}`", kind.name())),
            _ => None,
        });
    let mut warnings: Vec<_> = warned.collect();
    let mut sentences = vec![records(report, &harms)];
    if harms.is_empty() && !warnings.is_empty() {
        let more = format!("{} more", warnings.len().saturating_sub(WARNINGS_MAX));
        if warnings.len() > WARNINGS_MAX {
            warnings.splice(WARNINGS_MAX.., [more]);
        }
        let noun = plural(warnings.len() as u64, "warning was", "warnings were");
        sentences.push(format!("The {noun} {}", harms::joined(&warnings)));
    }
    match unmet(report) {
        Some(unmet) => sentences.insert(0, unmet),
        None => sentences.extend(held(report)),
    }
    sentences.splice(..0, of_check(report));

    sentences.extend(circumstances(report).filter(|_| has_circumstances));
    sentences.extend(aftermath(report));
    sentences.extend(latency::sentences(&report.services));
    let leads = report.findings.problems.iter().map(TestedProblem::lead);
    let hazards = leads.filter(|it| matches!(it.symptom, Symptom::Ending(_)));
    sentences.extend(hazards.map(|it| capitalized(&harms::clause(it.symptom, it.amount))));
    sentences.extend(first_caveat(report, Caveat::is_about_verdict));
    sentences.extend(conclusions(report));
    sentences.join(". ") + "."
}

/// The sentences on failed records that are in the log, and on what the actions saved.
fn aftermath(report: &Report) -> impl Iterator<Item = String> {
    let written = report.failed_but_written;
    let written = (written > 0).then(|| {
        let verb = plural(
            written,
            "is in the log, so resending duplicates it",
            "are in the log, so resending duplicates them",
        );
        format!("{} {verb}", count(written, "failed record"))
    });
    // A lesson draws its own conclusion.
    let is_told = report.lesson.conclusion.is_none() && !report.timeline.rows.is_empty();
    let response = timeline::without_response(&report.findings.response).filter(|_| is_told);
    let coarse = report.findings.is_coarse.then(|| {
        "The replays use a coarse copy of this large run; `--replay-budget unlimited` makes them \
         exact"
            .to_owned()
    });
    written.into_iter().chain(response).chain(coarse)
}

/// The sentences on what `--strict` and `--seeds` add to the verdict.
fn of_check(report: &Report) -> Vec<String> {
    let mut sentences = Vec::new();
    if let Some(first) = report.caveats.first().filter(|_| report.is_strict)
        && report.verdict_of_expectations() != Outcome::Failed
    {
        let caveats = and_more(&first.summary, report.caveats.len());
        sentences.push(format!(
            "The check fails, because --strict counts a caveat: {caveats}"
        ));
    }
    if let Some(seeds) = report
        .seeds
        .as_ref()
        .filter(|_| !report.expectations.is_empty())
    {
        sentences.push(format!("{}; this is seed {}", seeds.summary(), report.seed));
    }
    sentences
}

/// The sentences on what the run leaves open, or else that it needs no change.
fn conclusions(report: &Report) -> Vec<String> {
    let is_troubled = !report.findings.problems.is_empty();
    let mut sentences = Vec::new();
    if !is_troubled {
        sentences.extend(report.own_waiting.as_deref().map(escaped));
    }
    let continuation = report.findings.outlook.continuation.as_ref();
    let has_longer_run =
        !report.outlook.is_empty() && continuation.is_some_and(|it| !it.problems.is_empty());
    sentences.extend(report.summary.conclusions(has_longer_run));
    sentences.extend_from_slice(&report.outlook);
    sentences.extend(untested(report));
    if !is_troubled && harm_counts(report).is_empty() && is_conclusive(report) {
        // A crash or a restart can miss too few records for a problem.
        let unsent = report.summary.count(Measure::NeverSent);
        sentences
            .extend((unsent > 0).then(|| capitalized(&harms::clause(Symptom::Unsent, unsent))));
        if report.timeline.rows.is_empty() {
            sentences.push("No change is needed".to_owned());
        }
    }
    sentences
}

fn held(report: &Report) -> Option<String> {
    let total = report.expectations.len() as u64;
    (total > 0).then(|| format!("{} held", count(total, "expectation")))
}

/// What happened to the records.
fn records(report: &Report, harms: &[String]) -> String {
    let is_troubled = !report.findings.problems.is_empty();
    let at_risk = report.summary.count(Measure::AtRisk);
    let mut records = vec![format!(
        "{} acknowledged",
        count(report.totals.records_acked, "record")
    )];
    // Brokers cannot see the records that a real client drops.
    if harms.is_empty() && report.real_clients.is_none() && at_risk == 0 {
        records.push("none failed, lost or duplicated".to_owned());
    }
    records.extend(harms.iter().cloned());
    if at_risk > 0 {
        records.push(format!("{} possibly lost", number::count(at_risk)));
    }
    for measure in [Measure::NeverSent, Measure::Skipped] {
        let unsent = report.summary.count(measure);
        if unsent > 0 && (is_troubled || is_remarkable(unsent, report.totals.records_sent)) {
            records.push(format!("{} {}", number::count(unsent), measure.label()));
        }
    }
    if is_troubled && report.totals.records_under_way > 0 {
        records.push(format!(
            "{} pending",
            number::count(report.totals.records_under_way)
        ));
    }
    records.join(", ")
}

/// Whether a run without a problem has shown that there is none. A lesson draws its own conclusion.
fn is_conclusive(report: &Report) -> bool {
    report.ended
        && report.totals.records_acked > 0
        && unmet(report).is_none()
        && untested(report).next().is_none()
        && !report.caveats.iter().any(Caveat::is_about_verdict)
        && report.real_clients.is_none()
        && report.summary.is_clear()
        && report.outlook.is_empty()
        && report.findings.intended().is_none()
        && report.lesson.conclusion.is_none()
}

/// The sentence on failed expectations, or else on inconclusive ones.
fn unmet(report: &Report) -> Option<String> {
    let total = report.expectations.len() as u64;
    [(Some(false), "failed"), (None, "inconclusive")]
        .into_iter()
        .find_map(|(held, word)| {
            let mut unmet = report.expectations.iter().filter(|it| it.held == held);
            let first = unmet.next()?;
            let name = escaped(&first.name);
            let circumstance = first.circumstance.as_ref().map(|it| format!(" ({it})"));
            let number = unmet.count() + 1;
            let all = count(total, "expectation");
            Some(format!(
                "{number} of {all} {word}: \"{name}\"{}{}",
                circumstance.unwrap_or_default(),
                if number > 1 { " and more" } else { "" }
            ))
        })
}

/// Sentences on the commands and expectations that the run did not test.
fn untested(report: &Report) -> impl Iterator<Item = String> {
    let caveats = report.caveats.iter();
    let left_out = caveats
        .filter(|it| it.kind == CaveatKind::ExpectationLeftOut)
        .count() as u64;
    let left_out = (left_out > 0).then(|| format!("{} left out", count(left_out, "expectation")));
    left_out
        .into_iter()
        .chain(first_caveat(report, Caveat::is_about_command))
}

/// The first caveat of some kinds, and how many follow it.
fn first_caveat(report: &Report, is_wanted: fn(&Caveat) -> bool) -> Option<String> {
    let all: Vec<_> = report.caveats.iter().filter(|it| is_wanted(it)).collect();
    Some(and_more(&all.first()?.summary, all.len()))
}

/// When a buffer filled, the error of the worst problem, and how far consumers fell behind.
fn circumstances(report: &Report) -> impl Iterator<Item = String> {
    let findings = &report.findings;
    let clock = report.timeline.clock;
    let full = findings
        .buffer_full
        .filter(|_| !findings.problems.is_empty())
        .map(|it| format!("A producer's buffer was first full at {}", clock.show(it)));
    let peak_lag = report.summary.count(Measure::PeakLag);
    let is_lagging = peak_lag > 0
        && findings
            .symptoms
            .iter()
            .any(|it| it.finding.symptom.measure() == Some(Measure::PeakLag));
    let lag = is_lagging.then(|| format!("Consumer lag peaked at {}", count(peak_lag, "record")));
    full.into_iter()
        .chain(main_error(findings, clock))
        .chain(lag)
}

fn main_error(findings: &Findings, clock: Clock) -> Option<String> {
    let mut harms = findings.problems.iter().flat_map(|it| &it.problem.harms);
    let mut others = findings.symptoms.iter().map(|it| &it.finding);
    let (name, first) = harms
        .find_map(|it| findings.error_of(it.symptom, &it.whole()))
        .or_else(|| others.find_map(|it| findings.error_of(it.symptom, it.main())))?;
    Some(format!(
        "The main error was {name}, from {}",
        clock.at(first)
    ))
}

fn harm_counts(report: &Report) -> Vec<String> {
    let mut harms = Vec::new();

    for tested in &report.findings.symptoms {
        if let Symptom::Records(measure) = tested.finding.symptom {
            let amount = report.summary.count(measure);
            harms.push(match measure {
                Measure::Refused => format!("{} refused", count(amount, "send() call")),
                _ => format!("{} {}", number::count(amount), measure.label()),
            });
        }
    }
    if let deleted @ 1.. = report.summary.count(Measure::Deleted) {
        harms.push(format!("{} deleted with a topic", number::count(deleted)));
    }
    if let skipped @ 1.. = report.summary.count(Measure::OffsetsSkipped) {
        harms.push(format!("{} skipped by consumers", count(skipped, "offset")));
    }
    harms
}
