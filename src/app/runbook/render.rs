//! Renders the report of `kdrill runbook` as text and as JUnit XML.

use quick_junit::{TestCaseStatus, TestSuite};
use strum::VariantArray;

use super::finding::{Decision, Finding, Severity};
use super::report::{Incident, Played, Report, Status};
use super::verdict::line_numbers;
use crate::compact::push_new;
use crate::insight::verdict::expect::judge::Outcome;
use crate::rehearsal::handover::Handover;
use crate::report::junit::{document, failure, skipped, test_case};

use crate::report::summary::Style;
use crate::shell::GUARD_WARNING;

use crate::text::strings::{append, capitalized, escaped, one_line};
use crate::text::wrap;

const COLUMNS: usize = 80;
/// Columns before a command: its line number and its status.
const MARGIN: usize = 20;

/// The most findings that the opening for a terminal lists.
const FINDINGS_MAX: usize = 3;

/// About one screen: the verdict, the summary and what to change.
pub(super) fn brief(report: &Report, more: &str) -> String {
    let mut text = head(report);
    paragraph(&mut text, 0, &verdict_line(report));
    text.extend(["\n", &report.effects.summary.brief_text(Style::default())]);
    text += &changes(report, FINDINGS_MAX);
    text.push('\n');
    paragraph(&mut text, 0, &format!("{} {more}", command_counts(report)));
    text
}

fn verdict_line(report: &Report) -> String {
    let verdict = &report.verdict;
    let has_warning = report
        .findings
        .iter()
        .any(|it| it.severity == Severity::Warning);
    let link = if verdict.result == Decision::Passed && has_warning {
        "but"
    } else {
        "because"
    };
    format!("Verdict: {}, {link} {}.", verdict.result, verdict.reason)
}

/// The first findings, each below the command that it is about.
fn changes(report: &Report, shown_max: usize) -> String {
    let mut text = match report.findings.first().map(|it| it.severity) {
        None => return String::new(),
        Some(Severity::Note) => "\n".to_owned(),
        Some(_) => "\nWhat to change\n".to_owned(),
    };

    let mut groups: Vec<Vec<&Finding>> = Vec::new();
    for finding in report.findings.iter().take(shown_max) {
        let is_of_line =
            |group: &&mut Vec<&Finding>| group[0].line.is_some() && group[0].line == finding.line;
        match groups.iter_mut().find(is_of_line) {
            Some(group) => group.push(finding),
            None => groups.push(vec![finding]),
        }
    }

    text.extend(groups.iter().map(|it| item(it, report)));
    if let Some(more @ 1..) = report.findings.len().checked_sub(shown_max) {
        append(&mut text, format_args!("- and {more} more\n"));
    }
    text
}

/// The findings about one line, or a single one without a line.
fn item(findings: &[&Finding], report: &Report) -> String {
    let mut text = String::new();
    let line = report
        .lines
        .iter()
        .find(|it| Some(it.line) == findings[0].line);
    if let Some(line) = line {
        let heading = shown(&format!(
            "- Line {}: {}",
            line.line,
            one_line(&line.command)
        ));
        let is_long = heading.chars().count() > COLUMNS;
        text.extend(heading.chars().take(COLUMNS - usize::from(is_long)));
        text.push_str(if is_long { "…\n" } else { "\n" });
    }

    let mut given = Vec::new();
    let mut undos = Vec::new();
    for finding in findings {
        let advice = finding.advice.as_deref().filter(|it| !given.contains(it));
        given.extend(advice);
        let sentences = format!(
            "{}: {}. {}",
            finding.severity,
            finding.text,
            capitalized(advice.unwrap_or_default())
        );
        let label = if line.is_some() { "" } else { "- " };
        wrap::labelled(&mut text, label, 2..COLUMNS, &shown(&sentences));
        finding.undo.iter().for_each(|it| push_new(&mut undos, it));
    }

    // A command stays on one line, so that it can be copied.
    for command in undos {
        append(&mut text, format_args!("  Undo: {}\n", shown(command)));
    }
    text
}

fn head(report: &Report) -> String {
    let start = match (&report.page, &report.incident) {
        (Some(alert), _) => format!("after the page {alert}"),
        (None, Some(_)) => "without a page".to_owned(),
        (None, None) => "as planned maintenance".to_owned(),
    };
    let mut text = String::new();
    let title = (report.title != report.scenario).then(|| format!(" ({})", report.title));
    let head = format!(
        "{} against {}{}, seed {}, {} mode, from {:.0} s, {start}",
        report.runbook,
        report.scenario,
        title.unwrap_or_default(),
        report.seed,
        report.mode,
        report.start_seconds
    );
    paragraph(&mut text, 0, &head);
    if let Some(host) = &report.assumed_host {
        let note = format!(
            "Lines without a host ran on the faulty broker, {host}. \
             `--set shell.host=HOST` chooses another."
        );
        paragraph(&mut text, 0, &note);
    }
    text + "\n"
}

/// The whole report. Its verdict is not wrapped, so that a script finds it on one line.
pub(super) fn text(report: &Report, shows_output: bool) -> String {
    let mut text = head(report) + &shown(&verdict_line(report)) + "\n";
    let mut section = None;
    for line in &report.lines {
        if section.replace(&line.section) != Some(&line.section) {
            text.push('\n');
            paragraph(&mut text, 0, line.section.as_deref().unwrap_or_default());
        }
        let status = line.status.to_string();
        let status = match line.status {
            _ if !report.is_failure(line) => status,
            Status::Worked => "HARMFUL".to_owned(),
            _ => status.to_uppercase(),
        };
        let mut margin = format!("{:4}  {status}", line.line);
        for part in line.command.lines() {
            let margin = std::mem::take(&mut margin);
            append(&mut text, format_args!("{margin:MARGIN$}{}\n", shown(part)));
        }
        for note in notes(line, report).iter().flat_map(|it| it.lines()) {
            paragraph(&mut text, MARGIN + 2, note);
        }
        for part in line.output.lines().filter(|_| shows_output) {
            append(&mut text, format_args!("      | {}\n", shown(part)));
        }
    }
    text.extend(["\n", &effects(report), "\n", &handover(report)]);
    text += &changes(report, usize::MAX);
    text.push('\n');
    paragraph(&mut text, 0, &command_counts(report));
    let needless = report.lines.iter().filter(|it| it.is_needless_disruption);
    let needless: Vec<_> = needless.map(|it| format!("line {}", it.line)).collect();
    // The purpose of maintenance is unknown.
    if !needless.is_empty() && report.incident.is_some() {
        let lines = needless.join(", ");
        paragraph(&mut text, 0, &format!("Needless disruptions: {lines}."));
    }
    let verdict = report
        .incident
        .as_ref()
        .map_or_else(|| "none; this is planned maintenance".to_owned(), verdict);
    paragraph(&mut text, 0, &format!("Incident: {verdict}."));
    paragraph(&mut text, 0, &format!("Harm: {}.", harm(report)));
    text + &unplayed(report)
}

fn command_counts(report: &Report) -> String {
    let counts = Status::VARIANTS.iter().filter_map(|&status| {
        let count = report.lines.iter().filter(|it| it.status == status).count();
        (count > 0).then(|| format!("{count} {status}"))
    });
    format!("Commands: {}.", counts.collect::<Vec<_>>().join(", "))
}

/// The summary, and the user's expectations.
fn effects(report: &Report) -> String {
    let mut text = "Summary\n".to_owned() + &report.effects.summary.text(Style::default());
    let expectations = &report.effects.expectations;
    if !expectations.is_empty() {
        text.push_str("\nExpectations\n");
    }

    for checked in expectations {
        let label = format!("  {:14}", checked.outcome.word());
        let mut words = format!("{}: {}", checked.name, checked.observed);
        if checked.outcome != Outcome::Held && !checked.is_caused_by_runbook {
            words.push_str(" (it does not hold without the runbook either)");
        }
        wrap::labelled(&mut text, &label, label.len()..COLUMNS, &shown(&words));
    }
    text
}

fn harm(report: &Report) -> String {
    let found = report.harm.join("; ");
    let unplayed = report.lines.iter().find(|it| it.may_hide_change());
    let remarks = &report.remarks;

    match (report.safety(), unplayed.map(|it| it.line)) {
        (Outcome::Held, _) if remarks.is_empty() => "none".to_owned(),
        (Outcome::Held, _) => format!("none that fails this test, but {}", remarks.join("; ")),
        (Outcome::Failed, _) => found,
        (_, None) => format!("undecided, because {found}"),
        (_, Some(line)) if found.is_empty() => format!(
            "none so far, but line {line} was not played, and might do some. \
             To leave a line out, end it with `# kdrill: skip`"
        ),
        (_, Some(line)) => {
            format!("{found}; but line {line} was not played, and might prevent that")
        }
    }
}

/// The lines that were not played, by status, and the options that would play some of them.
fn unplayed(report: &Report) -> String {
    let mut text = String::new();
    let statuses = [
        Status::NeedsValue,
        Status::Unsupported,
        Status::Outdated,
        Status::NotReached,
    ];
    let groups = statuses.into_iter().filter_map(|status| {
        let lines = line_numbers(report.lines.iter().filter(|it| it.status == status))?;
        Some(format!("{lines} ({status})"))
    });
    if let Some(groups) = groups.reduce(|all, next| format!("{all}; {next}")) {
        paragraph(&mut text, 0, &format!("Not played: {groups}."));
    }
    if let Some(flags) = report.missing_flags() {
        paragraph(&mut text, 0, &flags);
    }
    text
}

pub(super) fn junit(report: &Report) -> String {
    let joined = |message: &str| escaped(&message.replace('\n', "; "));
    let name = escaped(&report.runbook);
    let mut suite = TestSuite::new(format!("{name} against {}", escaped(&report.scenario)));
    suite.add_test_cases(report.lines.iter().map(|line| {
        let message = format!("{}: {}", line.status, notes(line, report).join("; "));
        let status = match line.status {
            _ if report.is_failure(line) => failure(&joined(&message)),
            Status::Worked => TestCaseStatus::success(),
            _ => skipped(&joined(&message)),
        };
        let command = line.command.replace("\\\n", " ");
        let command = command.split_whitespace().collect::<Vec<_>>().join(" ");
        let title = format!("line {}: {}", line.line, escaped(&command));
        let mut case = test_case(&name, &title, status);
        let output: Vec<_> = line.output.lines().map(shown).collect();
        case.set_system_out(output.join("\n"));
        case.extra.insert("file".into(), name.as_str().into());
        case.extra
            .insert("line".into(), line.line.to_string().into());
        case
    }));
    suite.add_test_cases(report.incident.iter().map(|incident| {
        let status = if incident.is_resolved {
            TestCaseStatus::success()
        } else if incident.undecided.is_some() {
            skipped(&joined(&verdict(incident)))
        } else {
            failure(&joined(&verdict(incident)))
        };
        let mut case = test_case(&name, "the incident is resolved", status);
        case.set_system_out(handover(report));
        case
    }));

    let status = match report.safety() {
        Outcome::Held => TestCaseStatus::success(),
        Outcome::Failed => failure(&joined(&harm(report))),
        _ => skipped(&joined(&harm(report))),
    };
    let mut case = test_case(&name, "the runbook does no harm", status);
    case.set_system_out(
        [
            shown(&verdict_line(report)),
            effects(report),
            handover(report),
        ]
        .join("\n"),
    );
    suite.add_test_case(case);
    document("kdrill runbook", vec![suite])
}

fn notes(line: &Played, report: &Report) -> Vec<String> {
    let mistake = line.mistake.map(|it| {
        if it.is_needless() && report.incident.is_some() {
            format!("{it}: resolving the incident does not require it")
        } else if it.is_needless() {
            "see the handover".to_owned()
        } else {
            format!("{it}: see the handover")
        }
    });
    let guard = line
        .has_blind_guard
        .then(|| format!("warning: {GUARD_WARNING}"));
    line.message
        .clone()
        .into_iter()
        .chain(guard)
        .chain(mistake)
        .collect()
}

fn handover(report: &Report) -> String {
    let handover = &report.handover;
    let mut text = "Handover\n".to_owned();
    if handover.rows().is_empty() {
        let same = match report.incident {
            Some(_) => Handover::EMPTY,
            None => "The cluster is as it was before the runbook.",
        };
        paragraph(&mut text, 2, same);
    }
    for row in handover.rows() {
        wrap::labelled(&mut text, "- ", 2..COLUMNS, &shown(&row.cells()[0]));
        // A command stays on one line, so that it can be copied.
        row.details()
            .for_each(|it| append(&mut text, format_args!("    {}\n", shown(&it))));
    }
    text
}

fn verdict(incident: &Incident) -> String {
    let text = match &incident.undecided {
        Some(_) => format!("{} (an unplayed line might resolve it)", incident.text),
        None => incident.text.clone(),
    };
    if incident.unmet_goals.is_empty() {
        return text;
    }
    let goals = incident.unmet_goals.join("; ");
    format!("{text}. Goals not met: {goals}")
}

fn shown(line: &str) -> String {
    escaped(line.replace('\t', "  ").trim_end())
}

fn paragraph(text: &mut String, indent: usize, words: &str) {
    wrap::labelled(text, "", indent..COLUMNS, &shown(words));
}
