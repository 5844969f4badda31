//! A debrief as Markdown.

use crate::text::strings::{append, escaped};

use super::{Debrief, DeedLine, Moment};
use crate::rehearsal::Review;
use crate::rehearsal::clock::Clock;

/// Warnings that are told at most.
const WARNINGS_TOLD: usize = 12;

/// The whole debrief.
pub(in crate::rehearsal) fn markdown(debrief: &Debrief, review: Option<&Review>) -> String {
    let mut text = String::new();
    let name = escaped(&debrief.scenario).replace('`', "'");
    let clock = review.map_or(Clock(None), |it| it.wording.clock);
    let verdict = review.map_or(&debrief.verdict_text, |it| &it.wording.verdict);
    let title = literal(&debrief.title);
    append(
        &mut text,
        format_args!("# Debrief: {title}\n\n{}\n", literal(verdict)),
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
    times(debrief, clock, &mut text);
    told(debrief, review, clock, &mut text);
    if let Some(review) = review {
        left_behind(review, &mut text);
    }
    damage(debrief, &mut text);
    if let Some(count @ 1..) = debrief.budget.and(review).map(|it| it.unavoidable) {
        let why = "are not counted: the reference solution has as many";
        append(
            &mut text,
            format_args!("The first {count} bad records {why}.\n"),
        );
    }
    deeds(
        review.map_or(&debrief.deeds, |it| &it.inputs),
        clock,
        &mut text,
    );
    let chains = review.map_or(&debrief.chains, |it| &it.wording.chains);
    cause(debrief, chains, clock, &mut text);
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
        Some(false) if diagnosis.is_near => append(
            text,
            format_args!("\nDiagnosis: {named} (near). The cause was {cause}.\n"),
        ),
        Some(false) => append(
            text,
            format_args!("\nDiagnosis: {named}. The cause was {cause}.\n"),
        ),
        None if diagnosis.named.is_some() => append(text, format_args!("\nDiagnosis: {named}.\n")),
        None => {}
    }
    if let Some(command) = &review.replay {
        append(text, format_args!("\nReplay: {}\n", code(command)));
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

/// A moment, and how long after the page it was.
fn since_page(debrief: &Debrief, clock: Clock, value: Option<f64>) -> String {
    match (value, debrief.times.page) {
        (Some(value), Some(page)) => {
            format!(
                "{} ({:+.1} s after the page)",
                clock.show(value),
                value - page
            )
        }
        (Some(value), None) => clock.show(value),
        (None, _) => "never".to_owned(),
    }
}

fn times(debrief: &Debrief, clock: Clock, text: &mut String) {
    let times = &debrief.times;
    let page = times.page.map_or_else(
        || "never".to_owned(),
        |page| {
            let since = page - times.begins;
            format!(
                "{} ({since:.1} s after the incident began)",
                clock.show(page)
            )
        },
    );
    text.push_str("\n## Response times\n\n");
    let lines = [
        ("Time to page", page),
        ("Time to detect", since_page(debrief, clock, times.detect)),
        (
            "Time to mitigate",
            since_page(debrief, clock, times.mitigate),
        ),
        ("Deadline", clock.show(times.deadline)),
    ];
    for (what, value) in lines {
        append(text, format_args!("- {what}: {value}\n"));
    }
    for page in &debrief.pages {
        let resolved = page.resolved.map_or_else(
            || "still firing".to_owned(),
            |at| format!("resolved at {}", clock.show(at)),
        );
        append(
            text,
            format_args!(
                "- Alert {}: fired at {}, {resolved}\n",
                literal(&page.alert),
                clock.show(page.fired)
            ),
        );
    }
}

/// What had to be reached, and what the playbook asked for.
fn told(debrief: &Debrief, review: Option<&Review>, clock: Clock, text: &mut String) {
    text.push_str("\n## Goals\n\n");
    for (index, goal) in debrief.goals.iter().enumerate() {
        let mark = if goal.is_reached { "x" } else { " " };
        append(text, format_args!("- [{mark}] {}", literal(&goal.name)));
        let condition = review.and_then(|it| it.wording.conditions.get(index));
        if let Some((condition, seen)) = condition.zip(goal.seen).filter(|_| !goal.is_reached) {
            append(
                text,
                format_args!(
                    " (needs {}; last value: {})",
                    literal(condition),
                    figure(seen)
                ),
            );
        }
        text.push('\n');
    }
    for (index, asked) in debrief.requirements.iter().enumerate() {
        let step = review.and_then(|it| it.steps.get(index));
        let is_complete = step.map_or(asked.done.is_some(), |it| it.is_complete);
        let mark = if is_complete { "x" } else { " " };
        let when = match (asked.done.map(|it| clock.show(it)), asked.is_missed) {
            (Some(done), _) if !is_complete => {
                format!("tried at {done}, but the goals were not met")
            }
            (Some(done), false) => format!("done at {done}"),
            (Some(done), true) => format!("done too late, at {done}"),
            (None, true) => "missed".to_owned(),
            (None, false) => "not done".to_owned(),
        };
        let say = step
            .map(|it| it.say.trim_end_matches('.'))
            .filter(|it| !it.is_empty());
        let what = literal(say.unwrap_or(&asked.what));
        let command = step.and_then(|it| it.command.as_deref());
        let command = command.map_or_else(String::new, |it| format!(": {}", code(it)));
        append(
            text,
            format_args!("- [{mark}] playbook: {what}, {when}{command}\n"),
        );
    }
}

fn code(line: &str) -> String {
    format!("`{}`", escaped(line).replace('`', "'"))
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

fn deeds(deeds: &[DeedLine], clock: Clock, text: &mut String) {
    text.push_str("\n## Operator actions\n\n");
    if deeds.is_empty() {
        text.push_str("Nothing.\n");
    }
    for deed in deeds {
        let (at, line) = (clock.show(deed.at), code(&deed.line));
        append(text, format_args!("- {at}: {line} ({})\n", deed.kind));
    }
}

fn left_behind(review: &Review, text: &mut String) {
    text.push_str("\n## Left behind\n\n");
    if review.left_behind.is_empty() {
        text.push_str("Nothing.\n");
    }
    for line in &review.left_behind {
        append(text, format_args!("- {}\n", literal(line)));
    }
}

fn cause(debrief: &Debrief, chains: &[Vec<String>], clock: Clock, text: &mut String) {
    text.push_str("\n## Root cause\n\n");
    if !debrief.faults.is_empty() {
        text.push_str("Timeline of faults and routine changes:\n\n");
    }
    moments(&debrief.faults, usize::MAX, clock, text);
    if !debrief.warnings.is_empty() {
        text.push_str("\nWarnings, by time first raised:\n\n");
        moments(&debrief.warnings, WARNINGS_TOLD, clock, text);
    }
    if !chains.is_empty() {
        text.push_str("\nCausal chain when the last alert fired:\n\n");
    }
    for chain in chains {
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

fn moments(moments: &[Moment], most: usize, clock: Clock, text: &mut String) {
    for moment in moments.iter().take(most) {
        append(
            text,
            format_args!("- {}: {}\n", clock.show(moment.at), literal(&moment.text)),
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
