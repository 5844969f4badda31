//! A debrief as Markdown.

use crate::text::strings::{append, escaped};

use super::{Debrief, Moment};
use crate::rehearsal::Review;

/// Warnings that are told at most.
const WARNINGS_TOLD: usize = 12;

/// The whole debrief.
pub(in crate::rehearsal) fn markdown(debrief: &Debrief, review: Option<&Review>) -> String {
    let mut text = String::new();
    let name = escaped(&debrief.scenario).replace('`', "'");
    let title = literal(&debrief.title);
    append(
        &mut text,
        format_args!("# Debrief: {title}\n\n{}\n", literal(&debrief.verdict_text)),
    );
    let score = match review {
        Some(review) if !review.is_scored => "Unscored practice: the run was rewound".to_owned(),
        _ => format!(
            "Score: {} of {}",
            debrief.score,
            crate::rehearsal::score::FULL
        ),
    };
    let mode = review.map_or_else(String::new, |it| format!(", {} mode", it.mode));
    let seed = debrief.seed;
    append(
        &mut text,
        format_args!("\nScenario `{name}`, seed {seed}{mode}. {score}.\n"),
    );
    for item in &debrief.costs {
        append(
            &mut text,
            format_args!("- −{}: {}\n", item.points, literal(&item.what)),
        );
    }
    if let Some(review) = review {
        assessment(review, &mut text);
        comparison(review, &mut text);
    }
    times(debrief, &mut text);
    told(debrief, &mut text);
    damage(debrief, &mut text);
    deeds(debrief, &mut text);
    cause(debrief, &mut text);
    text
}

fn assessment(review: &Review, text: &mut String) {
    // The mistakes of a scored win are among its costs.
    if review.debrief.costs.is_empty() {
        for mistake in &review.mistakes {
            append(text, format_args!("- {}\n", literal(mistake)));
        }
    }
    let diagnosis = &review.diagnosis;
    let named = literal(diagnosis.named.as_deref().unwrap_or("none"));
    let cause = literal(&diagnosis.accepted.join(" or "));
    match diagnosis.is_correct {
        Some(true) => append(text, format_args!("\nDiagnosis: {named} (correct).\n")),
        Some(false) => append(
            text,
            format_args!("\nDiagnosis: {named}. The cause was {cause}.\n"),
        ),
        None if diagnosis.named.is_some() => append(text, format_args!("\nDiagnosis: {named}.\n")),
        None => {}
    }
}

fn comparison(review: &Review, text: &mut String) {
    if review.comparison.len() < 2 {
        return;
    }
    let header = [
        "", "Result", "Score", "Recovery", "Failed", "Lost", "Dupl.", "Late",
    ];
    let mut rows = vec![header.map(str::to_owned)];
    for (index, run) in review.comparison.iter().enumerate() {
        let is_scored = index > 0 || review.is_scored;
        rows.push([
            run.run.to_owned(),
            run.verdict.to_owned(),
            if is_scored {
                run.score.to_string()
            } else {
                "none".to_owned()
            },
            run.recovery
                .map_or_else(|| "never".to_owned(), |it| format!("{it:.0} s")),
            run.failed.to_string(),
            run.lost.to_string(),
            run.duplicated.to_string(),
            run.delayed.to_string(),
        ]);
    }
    let width = |column: usize| rows.iter().map(|row| row[column].len()).max().unwrap_or(0);
    let widths: [usize; 8] = std::array::from_fn(width);
    rows.insert(1, widths.map(|width| "-".repeat(width)));
    text.push_str("\n## Comparison\n\n");
    for row in rows {
        for (cell, width) in row.iter().zip(widths) {
            append(text, format_args!("|{cell:width$}"));
        }
        text.push_str("|\n");
    }
    text.push_str("\nRecovery counts from the page, and records up to each run's result.\n");
}

fn seconds(value: f64) -> String {
    format!("{value:.1} s")
}

/// A moment, and how long after the page it was.
fn since_page(debrief: &Debrief, value: Option<f64>) -> String {
    match (value, debrief.times.page) {
        (Some(value), Some(page)) => {
            format!("{} ({:+.1} s after the page)", seconds(value), value - page)
        }
        (Some(value), None) => seconds(value),
        (None, _) => "never".to_owned(),
    }
}

fn times(debrief: &Debrief, text: &mut String) {
    let times = &debrief.times;
    let page = times.page.map_or_else(
        || "never".to_owned(),
        |page| {
            let since = page - times.begins;
            format!("{} ({since:.1} s after the incident began)", seconds(page))
        },
    );
    text.push_str("\n## Response times\n\n");
    let lines = [
        ("Time to page", page),
        ("Time to detect", since_page(debrief, times.detect)),
        ("Time to mitigate", since_page(debrief, times.mitigate)),
        ("Deadline", seconds(times.deadline)),
    ];
    for (what, value) in lines {
        append(text, format_args!("- {what}: {value}\n"));
    }
    for page in &debrief.pages {
        let resolved = page.resolved.map_or_else(
            || "still firing".to_owned(),
            |at| format!("resolved at {}", seconds(at)),
        );
        append(
            text,
            format_args!(
                "- Alert {}: fired at {}, {resolved}\n",
                literal(&page.alert),
                seconds(page.fired)
            ),
        );
    }
}

/// What had to be reached, and what the playbook asked for.
fn told(debrief: &Debrief, text: &mut String) {
    text.push_str("\n## Goals\n\n");
    for goal in &debrief.goals {
        let mark = if goal.is_reached { "x" } else { " " };
        append(text, format_args!("- [{mark}] {}", literal(&goal.name)));
        match goal.seen {
            Some(seen) => append(text, format_args!(" (last value: {})\n", figure(seen))),
            None => text.push('\n'),
        }
    }
    for asked in &debrief.requirements {
        let mark = if asked.done.is_some() { "x" } else { " " };
        let when = match (asked.done, asked.is_missed) {
            (Some(done), false) => format!("done at {}", seconds(done)),
            (Some(done), true) => format!("done too late, at {}", seconds(done)),
            (None, true) => "missed".to_owned(),
            (None, false) => "not done".to_owned(),
        };
        let what = literal(&asked.what);
        append(text, format_args!("- [{mark}] playbook: {what}, {when}\n"));
    }
}

fn figure(value: f64) -> String {
    if value.fract() == 0.0 {
        format!("{value:.0}")
    } else {
        format!("{value:.3}")
    }
}

fn damage(debrief: &Debrief, text: &mut String) {
    let records = &debrief.records;
    text.push_str("\n## Records\n\n| Outcome | Records |\n|---|---|\n");
    let lines = [
        ("sent", records.sent),
        ("acknowledged", records.acknowledged),
        ("acknowledged but lost", records.lost),
        ("abandoned at exit", records.abandoned),
        ("duplicated", records.duplicated),
        ("out of order", records.reordered),
        ("delayed", records.delayed),
        ("refused by send()", records.refused),
        ("failed", records.failed),
        ("pending", records.under_way),
    ];
    for (what, count) in lines {
        append(text, format_args!("| {what} | {count} |\n"));
    }
    if let Some(budget) = &debrief.budget {
        append(
            text,
            format_args!(
                "\nError budget: {} of {} records were bad, {:.0} allowed ({:.0}% used).\n",
                budget.bad,
                budget.records,
                budget.allowed,
                budget.used() * 100.0
            ),
        );
    }
}

fn deeds(debrief: &Debrief, text: &mut String) {
    text.push_str("\n## Operator actions\n\n");
    if debrief.deeds.is_empty() {
        text.push_str("Nothing.\n");
    }
    for deed in &debrief.deeds {
        append(
            text,
            format_args!(
                "- {}: `{}` ({})\n",
                seconds(deed.at),
                escaped(&deed.line).replace('`', "'"),
                deed.kind
            ),
        );
    }
}

fn cause(debrief: &Debrief, text: &mut String) {
    text.push_str("\n## Root cause\n\n");
    moments(&debrief.faults, usize::MAX, text);
    if !debrief.warnings.is_empty() {
        text.push_str("\nWarnings, by time first raised:\n\n");
        moments(&debrief.warnings, WARNINGS_TOLD, text);
    }
    if !debrief.chains.is_empty() {
        text.push_str("\nCausal chain when the last alert fired:\n\n");
    }
    for chain in &debrief.chains {
        for (place, link) in chain.iter().enumerate() {
            let sign = if place == 0 { "- " } else { "  ← " };
            append(text, format_args!("{sign}{}\n", literal(link)));
        }
    }
    if !debrief.cause.is_empty() {
        text.push('\n');
        for line in debrief.cause.lines() {
            append(text, format_args!("{}\n", literal(line)));
        }
    }
    commands("Reference solution", &debrief.solution, text);
    commands("Common fix that does not work", &debrief.trap, text);
}

fn commands(title: &str, lines: &[String], text: &mut String) {
    if lines.is_empty() {
        return;
    }
    append(text, format_args!("\n## {title}\n\n```text\n"));
    for line in lines {
        append(text, format_args!("{}\n", escaped(line)));
    }
    text.push_str("```\n");
}

fn moments(moments: &[Moment], most: usize, text: &mut String) {
    for moment in moments.iter().take(most) {
        append(
            text,
            format_args!("- {}: {}\n", seconds(moment.at), literal(&moment.text)),
        );
    }
    if most < moments.len() {
        append(text, format_args!("- and {} more\n", moments.len() - most));
    }
}

/// Text that Markdown renders as written: no HTML, links, emphasis or headings. Simple code spans
/// stay code.
fn literal(text: &str) -> String {
    let text = escaped(text);
    let has_code = text.matches('`').count().is_multiple_of(2) && !text.contains("``");
    let is_word = |c: Option<char>| c.is_some_and(char::is_alphanumeric);
    let (mut markdown, mut in_code) = (String::new(), false);
    for (at, c) in text.char_indices() {
        let (before, after) = (&text[..at], &text[at + c.len_utf8()..]);
        match c {
            '`' if has_code => {
                in_code = !in_code;
                markdown.push(c);
            }
            _ if in_code => markdown.push(c),
            '<' => markdown.push_str("&lt;"),
            '>' => markdown.push_str("&gt;"),
            '&' => markdown.push_str("&amp;"),
            '_' if is_word(before.chars().next_back()) && is_word(after.chars().next()) => {
                markdown.push(c);
            }
            ']' if after.starts_with(['(', '[', ':']) => markdown.extend(['\\', c]),
            '#' if before.trim_end().is_empty() => markdown.extend(['\\', c]),
            '\\' | '`' | '*' | '_' | '~' | '|' => markdown.extend(['\\', c]),
            _ => markdown.push(c),
        }
    }
    markdown
}
