//! Renders the report of `kdrill runbook` as text and as JUnit XML.

use quick_junit::{TestCaseStatus, TestSuite};
use strum::VariantArray;

use super::report::{Incident, Played, Report, Status};
use crate::compact::push_new;
use crate::insight::expect::judge::Outcome;
use crate::rehearsal::handover::Handover;
use crate::report::junit::{document, failure, skipped, test_case};
use crate::report::summary::Style;
use crate::text::strings::{append, escaped};
use crate::text::wrap;

const COLUMNS: usize = 80;
/// Columns before a command: its line number and its status.
const MARGIN: usize = 20;

pub(super) fn text(report: &Report, shows_output: bool) -> String {
    let start = match &report.page {
        Some(alert) => format!("after the page {alert}"),
        None => "without a page".to_owned(),
    };
    let mut text = String::new();
    let head = format!(
        "{} against {} ({}), seed {}, {} mode, from {:.0} s, {start}",
        report.runbook,
        report.scenario,
        report.title,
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
    let counts = Status::VARIANTS.iter().filter_map(|&status| {
        let count = report.lines.iter().filter(|it| it.status == status).count();
        (count > 0).then(|| format!("{count} {status}"))
    });
    text.push('\n');
    let counts = counts.collect::<Vec<_>>().join(", ");
    paragraph(&mut text, 0, &format!("Commands: {counts}."));
    let needless = report.lines.iter().filter(|it| it.is_needless_disruption);
    let needless: Vec<_> = needless.map(|it| format!("line {}", it.line)).collect();
    // The purpose of maintenance is unknown.
    if !needless.is_empty() && report.incident.is_some() {
        let lines = needless.join(", ");
        paragraph(&mut text, 0, &format!("Needless disruptions: {lines}."));
    }
    let verdict = report.incident.as_ref().map_or_else(
        || "not judged, because the scenario has no [[victory]]".to_owned(),
        verdict,
    );
    paragraph(&mut text, 0, &format!("Incident: {verdict}."));
    paragraph(&mut text, 0, &format!("Harm: {}.", harm(report)));
    text + &unplayed(report)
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
    let mut remarks = report.effects.remarks.clone();
    if report.lines.iter().any(|it| it.mistake.is_some()) {
        remarks.push("the handover has changes that cost points".to_owned());
    }
    if report.handover.has_open_fault() && report.incident.as_ref().is_some_and(|it| it.is_resolved)
    {
        remarks.push("a fault is neither repaired nor handed over".to_owned());
    }

    match (report.safety(), unplayed.map(|it| it.line)) {
        (Outcome::Held, _) if remarks.is_empty() => "none".to_owned(),
        (Outcome::Held, _) => format!("none that fails this test, but {}", remarks.join("; ")),
        (Outcome::Failed, _) => found,
        (_, None) => "undecided, because an expectation is inconclusive".to_owned(),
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
    let numbers = |is_listed: &dyn Fn(&Played) -> bool| {
        let listed = report.lines.iter().filter(|it| is_listed(it));
        match &listed.map(|it| it.line.to_string()).collect::<Vec<_>>()[..] {
            [] => None,
            [one] => Some(format!("line {one}")),
            all => Some(format!("lines {}", all.join(", "))),
        }
    };
    let mut text = String::new();
    let statuses = [
        Status::NeedsValue,
        Status::Unsupported,
        Status::Outdated,
        Status::NotReached,
    ];
    let groups = statuses.into_iter().filter_map(|status| {
        Some(format!(
            "{} ({status})",
            numbers(&|it| it.status == status)?
        ))
    });
    if let Some(groups) = groups.reduce(|all, next| format!("{all}; {next}")) {
        paragraph(&mut text, 0, &format!("Not played: {groups}."));
    }
    if let Some(lines) = numbers(&|it| !it.flags.is_empty()) {
        let mut flags = Vec::new();
        for flag in report.lines.iter().flat_map(|it| &it.flags) {
            push_new(&mut flags, flag.as_str());
        }
        paragraph(
            &mut text,
            0,
            &format!("To play {lines}, add {}", flags.join(" ")),
        );
    }
    text
}

pub(super) fn junit(report: &Report) -> String {
    let one_line = |message: &str| escaped(&message.replace('\n', "; "));
    let name = escaped(&report.runbook);
    let mut suite = TestSuite::new(format!("{name} against {}", escaped(&report.scenario)));
    suite.add_test_cases(report.lines.iter().map(|line| {
        let message = format!("{}: {}", line.status, notes(line, report).join("; "));
        let status = match line.status {
            _ if report.is_failure(line) => failure(&one_line(&message)),
            Status::Worked => TestCaseStatus::success(),
            _ => skipped(&one_line(&message)),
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
            skipped(&one_line(&verdict(incident)))
        } else {
            failure(&one_line(&verdict(incident)))
        };
        let mut case = test_case(&name, "the incident is resolved", status);
        case.set_system_out(handover(report));
        case
    }));

    let status = match report.safety() {
        Outcome::Held => TestCaseStatus::success(),
        Outcome::Failed => failure(&one_line(&harm(report))),
        _ => skipped(&one_line(&harm(report))),
    };
    let mut case = test_case(&name, "the runbook does no harm", status);
    case.set_system_out([effects(report), handover(report)].join("\n"));
    suite.add_test_case(case);
    document("kdrill runbook", vec![suite])
}

fn notes(line: &Played, report: &Report) -> Vec<String> {
    let mistake = line.mistake.map(|it| {
        if it.is_needless() && report.incident.is_some() {
            format!("{it}: resolving the incident does not require it")
        } else {
            format!("{it}: see the handover")
        }
    });
    line.message.clone().into_iter().chain(mistake).collect()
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
