//! The `Result` of a report's opening: what happened to the records, and to the expectations.

use super::details::Details;
use super::{Report, harms, latency};
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::Symptom;
use crate::insight::measurement::accounts::thresholds::is_remarkable;
use crate::insight::observation::events::message::count;
use crate::insight::observation::monitor::and_more;
use crate::insight::verdict::caveat::{Caveat, CaveatKind};
use crate::insight::verdict::expect::judge::Outcome;
use crate::session::replay::findings::Findings;
use crate::session::replay::problem::TestedProblem;
use crate::text::number::{self, plural};
use crate::text::strings::{capitalized, escaped};

/// The most warnings that are named.
const WARNINGS_MAX: usize = 3;

/// The result below a summary. `headline` is that of the `main` problem.
pub(super) fn text(
    report: &Report,
    details: &Details,
    headline: &str,
    main: Option<&TestedProblem>,
) -> String {
    let mut harms = main.iter().flat_map(|it| &it.problem.harms);
    let error = harms.find_map(|it| details.findings.error_of(it.symptom, &it.whole()));

    let mut sentences = of_check(report, details);
    sentences.extend(unmet(report).or_else(|| held(report)));
    sentences.extend(headline.strip_suffix('.').map(str::to_owned));
    sentences.extend(error.map(|(name, _)| format!("The main error was {name}")));
    match details
        .caveats
        .iter()
        .filter(|it| it.is_about_verdict())
        .count()
    {
        0 => {}
        1 => sentences.push("A verdict may mislead; see the caveat".to_owned()),
        _ => sentences.push("Some verdicts may mislead; see the caveats".to_owned()),
    }
    sentences.extend(conclusions(report, details));
    if sentences.is_empty()
        && let Some(Symptom::Warning(kind)) = main.map(|it| it.lead().symptom)
    {
        sentences.push(format!("Some {}", kind.definition().summary));
    }
    if sentences.is_empty() {
        let reason = if main.is_some() {
            "The run has a problem"
        } else if !details.summary.is_clear() {
            "Not every row of the summary is clear"
        } else if details.findings.intended().is_some() {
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
pub(super) fn with_counts(report: &Report, details: &Details, has_circumstances: bool) -> String {
    let harms = harm_counts(details);
    let warned = details
        .findings
        .symptoms
        .iter()
        .filter_map(|it| match it.finding.symptom {
            Symptom::Warning(kind) => Some(format!("`{}`", kind.name())),
            _ => None,
        });
    let mut warnings: Vec<_> = warned.collect();
    let mut sentences = vec![records(report, details, &harms)];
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
    sentences.splice(..0, of_check(report, details));

    sentences.extend(circumstances(details).filter(|_| has_circumstances));
    sentences.extend(latency::sentences(&details.services));
    let leads = details.findings.problems.iter().map(TestedProblem::lead);
    let hazards = leads.filter(|it| matches!(it.symptom, Symptom::Ending(_)));
    sentences.extend(hazards.map(|it| capitalized(&harms::clause(it.symptom, it.amount))));
    sentences.extend(first_caveat(details, Caveat::is_about_verdict));
    sentences.extend(conclusions(report, details));
    sentences.join(". ") + "."
}

/// The sentences on what `--strict` and `--seeds` add to the verdict.
fn of_check(report: &Report, details: &Details) -> Vec<String> {
    let mut sentences = Vec::new();
    if let Some(first) = details.caveats.first().filter(|_| details.is_strict)
        && report.verdict() != Outcome::Failed
    {
        let caveats = and_more(&first.summary, details.caveats.len());
        sentences.push(format!(
            "The check fails, because --strict counts a caveat: {caveats}"
        ));
    }
    if let Some(seeds) = details
        .seeds
        .as_ref()
        .filter(|_| !report.expectations.is_empty())
    {
        sentences.push(format!("{}; this is seed {}", seeds.summary(), report.seed));
    }
    sentences
}

/// The sentences on what the run leaves open, or else that it needs no change.
fn conclusions(report: &Report, details: &Details) -> Vec<String> {
    let is_troubled = !details.findings.problems.is_empty();
    let mut sentences = Vec::new();
    if !is_troubled {
        sentences.extend(details.own_waiting.as_deref().map(escaped));
    }
    let continuation = details.findings.outlook.continuation.as_ref();
    let has_longer_run =
        !details.outlook.is_empty() && continuation.is_some_and(|it| !it.problems.is_empty());
    sentences.extend(details.summary.conclusions(has_longer_run));
    sentences.extend_from_slice(&details.outlook);
    sentences.extend(untested(details));
    if !is_troubled && harm_counts(details).is_empty() && is_conclusive(report, details) {
        sentences.push("No change is needed".to_owned());
    }
    sentences
}

fn held(report: &Report) -> Option<String> {
    let total = report.expectations.len() as u64;
    (total > 0).then(|| format!("{} held", count(total, "expectation")))
}

/// What happened to the records.
fn records(report: &Report, details: &Details, harms: &[String]) -> String {
    let is_troubled = !details.findings.problems.is_empty();
    let at_risk = details.summary.count(Measure::AtRisk);
    let mut records = vec![format!(
        "{} acknowledged",
        count(report.totals.records_acked, "record")
    )];
    // Brokers cannot see the records that a real client drops.
    if harms.is_empty() && details.real_clients.is_none() && at_risk == 0 {
        records.push("none failed, lost or duplicated".to_owned());
    }
    records.extend(harms.iter().cloned());
    if at_risk > 0 {
        records.push(format!("{} possibly lost", number::count(at_risk)));
    }
    for measure in [Measure::NeverSent, Measure::Skipped] {
        let unsent = details.summary.count(measure);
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
fn is_conclusive(report: &Report, details: &Details) -> bool {
    report.ended
        && report.totals.records_acked > 0
        && unmet(report).is_none()
        && untested(details).next().is_none()
        && !details.caveats.iter().any(Caveat::is_about_verdict)
        && details.real_clients.is_none()
        && details.summary.is_clear()
        && details.outlook.is_empty()
        && details.findings.intended().is_none()
        && details.conclusion.is_none()
}

/// The sentence on failed expectations, or else on inconclusive ones.
fn unmet(report: &Report) -> Option<String> {
    let total = report.expectations.len() as u64;
    [(Some(false), "failed"), (None, "inconclusive")]
        .into_iter()
        .find_map(|(held, word)| {
            let mut unmet = report.expectations.iter().filter(|it| it.held == held);
            let name = escaped(&unmet.next()?.name);
            let number = unmet.count() + 1;
            let all = count(total, "expectation");
            Some(format!(
                "{number} of {all} {word}: \"{name}\"{}",
                if number > 1 { " and more" } else { "" }
            ))
        })
}

/// Sentences on the commands and expectations that the run did not test.
fn untested(details: &Details) -> impl Iterator<Item = String> {
    let caveats = details.caveats.iter();
    let left_out = caveats
        .filter(|it| it.kind == CaveatKind::ExpectationLeftOut)
        .count() as u64;
    let left_out = (left_out > 0).then(|| format!("{} left out", count(left_out, "expectation")));
    left_out
        .into_iter()
        .chain(first_caveat(details, Caveat::is_about_command))
}

/// The first caveat of some kinds, and how many follow it.
fn first_caveat(details: &Details, is_wanted: fn(&Caveat) -> bool) -> Option<String> {
    let all: Vec<_> = details.caveats.iter().filter(|it| is_wanted(it)).collect();
    Some(and_more(&all.first()?.summary, all.len()))
}

/// When a buffer filled, the error of the worst problem, and how far consumers fell behind.
fn circumstances(details: &Details) -> impl Iterator<Item = String> {
    let findings = &details.findings;
    let full = findings
        .buffer_full
        .filter(|_| !findings.problems.is_empty())
        .map(|it| format!("A producer's buffer was first full at {it:.1} s"));
    let peak_lag = details.summary.count(Measure::PeakLag);
    let is_lagging = peak_lag > 0
        && findings
            .symptoms
            .iter()
            .any(|it| it.finding.symptom.measure() == Some(Measure::PeakLag));
    let lag = is_lagging.then(|| format!("Consumer lag peaked at {}", count(peak_lag, "record")));
    full.into_iter().chain(main_error(findings)).chain(lag)
}

fn main_error(findings: &Findings) -> Option<String> {
    let mut harms = findings.problems.iter().flat_map(|it| &it.problem.harms);
    let mut others = findings.symptoms.iter().map(|it| &it.finding);
    let (name, first) = harms
        .find_map(|it| findings.error_of(it.symptom, &it.whole()))
        .or_else(|| others.find_map(|it| findings.error_of(it.symptom, it.main())))?;
    Some(format!(
        "The main error was {name}, from {:.1} s",
        first.as_seconds()
    ))
}

fn harm_counts(details: &Details) -> Vec<String> {
    let mut harms = Vec::new();

    for tested in &details.findings.symptoms {
        if let Symptom::Records(measure) = tested.finding.symptom {
            let amount = details.summary.count(measure);
            harms.push(match measure {
                Measure::Refused => format!("{} refused", count(amount, "send() call")),
                _ => format!("{} {}", number::count(amount), measure.label()),
            });
        }
    }
    if let deleted @ 1.. = details.summary.count(Measure::Deleted) {
        harms.push(format!("{} deleted with a topic", number::count(deleted)));
    }
    if let skipped @ 1.. = details.summary.count(Measure::OffsetsSkipped) {
        harms.push(format!("{} skipped by consumers", count(skipped, "offset")));
    }
    harms
}
