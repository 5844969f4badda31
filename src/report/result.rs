//! The `Result` of a report's opening: what happened to the records, and to the expectations.

use super::details::Details;
use super::replays::capitalized;
use super::{Report, latency};
use crate::insight::caveat::CaveatKind;
use crate::insight::comparison::Measure;
use crate::insight::events::message::count;
use crate::insight::monitor::and_more;
use crate::insight::triage::{Class, Finding, Symptom};
use crate::session::replay::findings::Findings;
use crate::sim::time::SimTime;
use crate::text::number;
use crate::text::strings::{escaped, listed};

/// The most warnings that are named.
const WARNINGS_MAX: usize = 3;

/// The result below a summary, which has the figures.
pub(super) fn text(report: &Report, details: &Details) -> String {
    let main = details
        .findings
        .leading()
        .find_map(|it| match it.finding.symptom {
            Symptom::Expectations => None,
            Symptom::Warning(kind) => {
                let [first, last] =
                    [it.finding.main().first, it.finding.main().last].map(SimTime::as_seconds);
                Some(format!(
                    "from {first:.0} s to {last:.0} s, {}",
                    kind.definition().summary
                ))
            }
            _ => Some(details.replays(it).share(None)),
        });

    let mut sentences = Vec::from_iter(unmet(report).or_else(|| held(report)));
    sentences.extend(main.as_deref().map(capitalized));
    sentences.extend(main_error(&details.findings));
    sentences.extend(conclusions(report, details));
    if sentences.is_empty() {
        let reason = if !details.summary.is_clear() {
            "Not every row of the summary is clear"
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
    let harms = harms(details);
    let warned = details
        .findings
        .problems
        .iter()
        .filter_map(|it| match it.finding.symptom {
            Symptom::Warning(kind) => Some(kind.name()),
            _ => None,
        });
    let mut warnings: Vec<_> = warned.collect();
    let mut sentences = vec![records(report, details, &harms)];
    if harms.is_empty() && !warnings.is_empty() {
        let more = format!("{} more", warnings.len().saturating_sub(WARNINGS_MAX));
        if warnings.len() > WARNINGS_MAX {
            warnings.splice(WARNINGS_MAX.., [more.as_str()]);
        }
        sentences.push(format!("Warned of {}", listed(&warnings, "and")));
    }
    match unmet(report) {
        Some(unmet) => sentences.insert(0, unmet),
        None => sentences.extend(held(report)),
    }

    sentences.extend(circumstances(details).filter(|_| has_circumstances));
    sentences.extend(latency::sentences(&details.services));
    let hazards = details
        .findings
        .leading()
        .filter(|it| matches!(it.finding.symptom, Symptom::Ending(_)));
    sentences.extend(hazards.map(|it| capitalized(&details.replays(it).share(None))));
    sentences.extend(conclusions(report, details));
    sentences.join(". ") + "."
}

/// The sentences on what the run leaves open, or else that it needs no change.
fn conclusions(report: &Report, details: &Details) -> Vec<String> {
    let is_troubled = details.findings.leading().next().is_some();
    let mut sentences = Vec::new();
    if !is_troubled {
        sentences.extend(details.own_waiting.as_deref().map(escaped));
    }
    sentences.extend(details.summary.conclusions());
    sentences.extend(untested(details));
    if !is_troubled && harms(details).is_empty() && is_conclusive(report, details) {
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
    let is_troubled = details.findings.leading().next().is_some();
    let at_risk = details.summary.count(Measure::AtRisk);
    let mut records = vec![format!(
        "{} acknowledged",
        count(report.totals.records_acked, "record")
    )];
    // Brokers cannot see the records that a real client drops.
    if harms.is_empty() && details.real_clients.is_none() && at_risk == 0 {
        let is_delayed = details
            .services
            .iter()
            .any(|it| it.late.records + it.backlog.records > 0);
        let clause = if is_delayed
            || !details.summary.is_clear()
            || details
                .findings
                .leading()
                .any(|it| !matches!(it.finding.symptom.class(), Class::Risk | Class::Sign))
        {
            "none failed or lost"
        } else {
            "none harmed"
        };
        records.push(clause.to_owned());
    }
    records.extend(harms.iter().cloned());
    if at_risk > 0 {
        records.push(format!("{} possibly lost", number::count(at_risk)));
    }
    for measure in [Measure::NeverSent, Measure::Skipped] {
        let unsent = details.summary.count(measure);
        if unsent > 0 && (is_troubled || unsent * 100 > report.totals.records_sent) {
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
        && details.real_clients.is_none()
        && details.summary.is_clear()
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
    let caveats = || details.caveats.iter();
    let commands: Vec<_> = caveats().filter(|it| it.is_about_command()).collect();
    let commands = commands
        .first()
        .map(|first| and_more(&first.summary, commands.len()));
    let left_out = caveats()
        .filter(|it| it.kind == CaveatKind::ExpectationLeftOut)
        .count() as u64;
    let left_out = (left_out > 0).then(|| format!("{} left out", count(left_out, "expectation")));
    let on_latency: Vec<_> = caveats()
        .filter(|it| it.kind == CaveatKind::LatencyByBatch)
        .collect();
    let on_latency = on_latency
        .first()
        .map(|first| and_more(&first.summary, on_latency.len()));
    on_latency.into_iter().chain(left_out).chain(commands)
}

/// When a buffer filled, the error of the worst problem, and how far consumers fell behind.
fn circumstances(details: &Details) -> impl Iterator<Item = String> {
    let findings = &details.findings;
    let full = findings
        .buffer_full
        .filter(|_| findings.leading().next().is_some())
        .map(|it| format!("A producer's buffer was first full at {it:.1} s"));
    let peak_lag = details.summary.count(Measure::PeakLag);
    let is_lagging = peak_lag > 0
        && findings
            .problems
            .iter()
            .any(|it| it.finding.symptom.measure() == Some(Measure::PeakLag));
    let lag = is_lagging.then(|| format!("Consumer lag peaked at {}", count(peak_lag, "record")));
    full.into_iter().chain(main_error(findings)).chain(lag)
}

fn main_error(findings: &Findings) -> Option<String> {
    findings
        .problems
        .iter()
        .find_map(|it| error_of(&it.finding, findings))
}

/// The error of a finding's main part, and when it first occurred.
fn error_of(finding: &Finding, findings: &Findings) -> Option<String> {
    let all = findings.diagnoses.iter().map(|it| &it.harm);
    let own = all.filter(|it| {
        Symptom::Records(it.harm.measure()) == finding.symptom
            && finding
                .main()
                .producers()
                .any(|victim| it.producers.contains(&victim))
    });
    let harm = own.clone().rev().max_by_key(|it| it.records)?.harm;
    let first = own.filter(|it| it.harm == harm).map(|it| it.first).min()?;
    Some(format!(
        "The main error was {}, from {:.1} s",
        harm.error()?.name(),
        first.as_seconds()
    ))
}

fn harms(details: &Details) -> Vec<String> {
    let mut harms = Vec::new();

    for problem in &details.findings.problems {
        if let Symptom::Records(measure) = problem.finding.symptom {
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
