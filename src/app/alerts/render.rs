//! Renders the coverage report of `kdrill alerts` as text and as JUnit XML.

use quick_junit::{TestCaseStatus, TestSuite};

use super::coverage::{Coverage, Incident, Page, RuleResult};
use crate::compact::{SortedMap, SortedSet};
use crate::report::junit::{document, failure, skipped, test_case};
use crate::text::number::count;
use crate::text::strings::{append, escaped};
use crate::text::wrap;

const COLUMNS: usize = 80;
const LABELS: &str = "If your targets have these labels, add";
const OWN_NAMES: &str = "If your exporter has its own name for a metric, a recording rule can \
    supply it: put your name in `record` and kdrill's in `expr`, and add that file with --rules.";

pub(super) fn text(coverage: &Coverage) -> String {
    let mut text = String::new();
    for incident in &coverage.incidents {
        line(
            &mut text,
            0,
            &format!("{}: {}", incident.scenario, incident.title),
        );
        let width = incident.alerts.iter().map(|it| it.alert.len()).max();
        for page in &incident.alerts {
            let name = escaped(&page.alert);
            let width = width.unwrap_or(0);
            append(
                &mut text,
                format_args!("  {name:width$}  {}\n", timing(page)),
            );
        }
        if !incident.undecided.is_empty() {
            line(&mut text, 2, &undecided(incident, coverage));
        } else if incident.alerts.is_empty() {
            line(&mut text, 2, &format!("NOT CAUGHT {}", missed(incident)));
        }
        if !incident.pending.is_empty() {
            line(
                &mut text,
                2,
                &format!("still pending: {}", joined(&incident.pending)),
            );
        }
    }
    let rules = || coverage.rules.iter();
    let noisy = rules().filter(|it| !it.fires_when_healthy.is_empty());
    let noisy: Vec<_> = noisy
        .map(|it| format!("{}: {}", it.name, noise(it, coverage)))
        .collect();
    let problems = |is_evaluated: bool| -> Vec<String> {
        let rules = rules().filter(|it| it.is_evaluated == is_evaluated);
        rules
            .filter_map(|it| Some(format!("{}: {}", it.name, it.problem.as_ref()?)))
            .collect()
    };
    section(&mut text, "Rules that are not evaluated", &problems(false));
    if rules().any(|it| it.lacks_series) {
        text.push('\n');
        line(&mut text, 0, OWN_NAMES);
    }
    section(&mut text, "Rules without data", &problems(true));
    section(&mut text, LABELS, &label_flags(coverage));
    section(&mut text, "Rules that are undecided", &doubts(coverage));
    let unfit: Vec<_> = coverage
        .skipped
        .iter()
        .map(|it| it.reason.clone())
        .collect();
    section(&mut text, "Skipped", &unfit);
    section(&mut text, "Notes", &coverage.notes);
    section(&mut text, "Rules that fire on a healthy run", &noisy);
    if !coverage.missed.is_empty() {
        section(
            &mut text,
            "Incidents that no rule caught",
            &[joined(&coverage.missed)],
        );
    }
    text.push('\n');
    line(&mut text, 0, &summary(coverage, noisy.len()));
    text.trim_start().to_owned()
}

/// The undecided rules, without those that the sections on their problems list.
fn doubts(coverage: &Coverage) -> Vec<String> {
    let doubt = |rule: &RuleResult| {
        let reason = rule.undecided.as_ref().or(rule.incident_doubt.as_ref())?;
        Some(format!("{}: {reason}", rule.name))
    };
    let unlisted = coverage.rules.iter().filter(|it| it.problem.is_none());
    unlisted.filter_map(doubt).collect()
}

/// For each label, the value that the most rules ask for.
fn label_flags(coverage: &Coverage) -> Vec<String> {
    let mut wishes = SortedMap::<&str, SortedMap<&str, usize>>::new();
    for rule in &coverage.rules {
        let labels: SortedSet<_> = rule.labels.iter().collect();
        for (name, value) in labels.iter().filter_map(|it| it.split_once('=')) {
            *wishes.entry(name).or_default().entry(value).or_default() += 1;
        }
    }
    let flags = wishes.iter().filter_map(|(name, values)| {
        let (value, _) = values.iter().max_by_key(|(_, rules)| **rules)?;
        Some(format!("--label {name}={value}"))
    });
    flags.collect()
}

fn summary(coverage: &Coverage, noisy_rules: usize) -> String {
    let rules = || coverage.rules.iter();
    let undecided_rules = match rules().filter(|rule| rule.undecided.is_some()).count() {
        0 => String::new(),
        count => format!("; {count} undecided"),
    };
    let incidents = coverage.incidents.len();
    let caught = incidents - coverage.undecided.len() - coverage.missed.len();
    let rules_used = if coverage.undecided.is_empty() {
        ""
    } else {
        " with the rules that could be tested"
    };
    let incidents = format!("Caught {caught} of {incidents} incidents{rules_used}");
    let unfit = match coverage.skipped.len() {
        0 => String::new(),
        count => format!("; {count} more skipped"),
    };
    format!(
        "{incidents}{unfit}. Evaluated {} of {} rules with the {} naming profile. Rules that fire in {} \
         healthy runs: {noisy_rules}{undecided_rules}.",
        rules().filter(|rule| rule.is_evaluated).count(),
        coverage.rules.len(),
        coverage.naming,
        coverage.healthy_runs,
    )
}

pub(super) fn junit(coverage: &Coverage) -> String {
    let mut incidents = TestSuite::new("incidents");
    incidents.add_test_cases(coverage.incidents.iter().map(|incident| {
        let status = match incident.alerts.len() {
            0 if !incident.undecided.is_empty() => skipped(&undecided(incident, coverage)),
            0 => failure(&format!("not caught {}", missed(incident))),
            _ => TestCaseStatus::success(),
        };
        let pages = incident.alerts.iter();
        let pages: Vec<_> = pages
            .map(|it| format!("{} {}", it.alert, timing(it)))
            .collect();
        let mut case = test_case("incidents", &incident.scenario, status);
        case.set_system_out(pages.join("\n"));
        case
    }));
    let unfit = coverage.skipped.iter();
    incidents
        .add_test_cases(unfit.map(|it| test_case("incidents", &it.scenario, skipped(&it.reason))));
    let mut rules = TestSuite::new("rules");
    rules.add_test_cases(coverage.rules.iter().map(|rule| {
        let status = match (&rule.undecided, &rule.problem) {
            _ if !rule.fires_when_healthy.is_empty() => {
                failure(&format!("fires without a fault {}", noise(rule, coverage)))
            }
            (Some(reason), _) => skipped(&format!("undecided: {reason}")),
            (None, Some(problem)) => skipped(problem),
            (None, None) => TestCaseStatus::success(),
        };
        test_case("rules", &rule.name, status)
    }));
    document("kdrill alerts", vec![incidents, rules])
}

fn timing(page: &Page) -> String {
    let after = minutes(page.seconds_after_fault);
    let failed = count(page.records_failed);
    format!("after {after}, {failed} records failed")
}

fn missed(incident: &Incident) -> String {
    let length = minutes(incident.simulated_seconds - incident.fault_seconds);
    format!(
        "in {length}, {} records failed",
        count(incident.records_failed)
    )
}

fn undecided(incident: &Incident, coverage: &Coverage) -> String {
    if let Some(reason) = &incident.untested {
        return format!("No rule was tested: {reason}");
    }
    let all = coverage.rules.iter().filter(|it| it.is_alert).count();
    let tested = all.saturating_sub(incident.undecided.len());
    format!(
        "No tested rule fired ({tested} of {all} tested) {}",
        missed(incident)
    )
}

fn noise(rule: &RuleResult, coverage: &Coverage) -> String {
    match rule.fires_when_healthy.len() {
        runs @ 2.. if runs == coverage.healthy_runs => format!("in all {runs} scenarios"),
        _ => format!("in {}", joined(&rule.fires_when_healthy)),
    }
}

/// Formats a duration as Prometheus does, such as `2m30s`.
fn minutes(seconds: f64) -> String {
    match (seconds.round() as u64 / 60, seconds.round() as u64 % 60) {
        (0, seconds) => format!("{seconds}s"),
        (minutes, 0) => format!("{minutes}m"),
        (minutes, seconds) => format!("{minutes}m{seconds}s"),
    }
}

fn joined<'a>(names: impl IntoIterator<Item = &'a String>) -> String {
    names
        .into_iter()
        .map(String::as_str)
        .collect::<Vec<_>>()
        .join(", ")
}

fn section(text: &mut String, heading: &str, items: &[String]) {
    if !items.is_empty() {
        append(text, format_args!("\n{heading}\n"));
        for item in items {
            line(text, 2, item);
        }
    }
}

/// Appends wrapped text. Continuation lines get twice the indentation.
fn line(text: &mut String, indent: usize, words: &str) {
    for (index, line) in wrap::lines(&escaped(words), COLUMNS - 2 * indent)
        .iter()
        .enumerate()
    {
        let indent = if index == 0 { indent } else { 2 * indent };
        append(text, format_args!("{:indent$}{line}\n", ""));
    }
}
