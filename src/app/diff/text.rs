//! Renders the report of `kdrill diff` as text: 80 columns, largest differences first.

use serde_json::Value;
use strum::VariantArray;

use crate::compact::Sort;
use crate::insight::comparison::Change;
use crate::insight::observation::metrics::registry::has_useful_mean;
use crate::insight::run_summary::RowKind;
use crate::insight::verdict::caveat::Caveat;
use crate::report::summary::{Style, SummaryTable};
use crate::session::assumptions::Assumptions;
use crate::text::number::signed_count;
use crate::text::strings::{append, escaped};
use crate::text::wrap::labelled;

use super::Side;
use super::differences::{Comparison, leaf};

/// The width of the name column.
const NAME: usize = 34;
/// The width of a value column.
const VALUE: usize = 14;
/// The maximum line width.
const COLUMNS: usize = 80;
/// The maximum number of metrics listed for one producer.
const METRICS_MAX: usize = 12;
/// The smallest change in a metric's mean that is listed, as a share of the larger value.
const CHANGE_MIN: f64 = 0.01;
/// The maximum number of rows in the other tables, such as that of partitions.
const LINES_MAX: usize = 12;

/// One value in both runs.
struct Row {
    name: String,
    a: String,
    b: String,
    /// A and B, if both are numbers.
    numbers: Option<(f64, f64)>,
}

/// The summaries, the changes and the caveats.
pub(super) fn opening(
    comparison: &Comparison,
    summaries: &[SummaryTable; 2],
    changes: &[Change],
    caveats: &[Vec<Caveat>; 2],
    assumptions: &Assumptions,
) -> String {
    let mut text = String::new();
    for (letter, side) in [("A", &comparison.a), ("B", &comparison.b)] {
        head(&mut text, letter, side);
    }
    text += &assumptions.text();
    summary(&mut text, summaries);
    if !changes.is_empty() {
        text.push_str("\nChanges from A to B\n");
    }
    for change in changes {
        let [before, after] = change.phrases();
        let values = format!(" {before} → {after}");
        let label = cut(
            &change.label(),
            COLUMNS.saturating_sub(values.chars().count() + 2),
        );
        append(&mut text, format_args!("  {label}{values}\n"));
    }
    if caveats.iter().any(|it| !it.is_empty()) {
        text.push_str("\nCaveats\n");
    }
    for (label, caveats) in ["  A", "  B"].into_iter().zip(caveats) {
        for caveat in caveats {
            labelled(&mut text, label, 5..COLUMNS, &caveat.text());
        }
    }
    text
}

/// Where the runs diverge, and each value that differs. If `is_brief`, only whether nothing does,
/// and the expectations.
pub(super) fn details(
    comparison: &Comparison,
    summaries: &[SummaryTable; 2],
    is_brief: bool,
) -> String {
    let mut text = String::new();
    if is_brief && !comparison.is_same() {
        expectations(&mut text, &comparison.figures);
        return text;
    }

    // The digest does not cover background flows.
    if comparison.is_same() && summaries[0].json() != summaries[1].json() {
        return text + "\nThe runs have the same events, and differ only in their summaries.\n";
    }
    parting(&mut text, comparison);
    if comparison.is_same() {
        return text;
    }
    let figures = &comparison.figures;
    table(&mut text, "Records", rows(&figures["totals"]), LINES_MAX);
    for (name, of_producer) in entries(&figures["producers"]) {
        let mut of_metrics: Vec<Row> = entries(&of_producer["metrics"])
            .filter(|(metric, _)| has_useful_mean(metric))
            .filter_map(|(metric, stats)| mean(metric, stats))
            .collect();
        of_metrics.stable_sort_by(|one, other| weight(other).total_cmp(&weight(one)));
        let heading = format!("Producer {}: metric means", escaped(name));
        table(&mut text, &heading, of_metrics, METRICS_MAX);
        let heading = format!("Producer {}: errors", escaped(name));
        table(&mut text, &heading, rows(&of_producer["errors"]), LINES_MAX);
    }
    for (name, fields) in entries(&figures["topics"]) {
        let of_topic = ["records_in", "max_over_mean", "cv"];
        let rows = of_topic
            .into_iter()
            .filter_map(|field| row(field, &fields[field]));
        let heading = format!("Topic {}", escaped(name));
        table(&mut text, &heading, rows.collect(), LINES_MAX);
    }
    let mut of_partitions: Vec<Row> = entries(&figures["partitions"])
        .filter_map(|(name, fields)| named(name, &fields["records_in"]))
        .collect();
    of_partitions.stable_sort_by(|one, other| weight(other).total_cmp(&weight(one)));
    table(&mut text, "Records in", of_partitions, LINES_MAX);
    for (name, fields) in entries(&figures["consumers"]) {
        let heading = format!("Consumer group {}", escaped(name));
        table(&mut text, &heading, rows(fields), LINES_MAX);
    }
    expectations(&mut text, figures);
    warnings(&mut text, comparison);
    text
}

/// Appends the figures of both summaries, whether or not they differ.
fn summary(text: &mut String, summaries: &[SummaryTable; 2]) {
    append(
        text,
        format_args!("\n{:40}{:>VALUE$}  {:>VALUE$}\n", "Summary", "A", "B"),
    );
    for &kind in RowKind::VARIANTS {
        let rows = summaries
            .each_ref()
            .map(|table| table.rows.iter().find(|it| it.kind == kind));
        let values = || rows.iter().flatten().flat_map(|it| &it.values);
        let measures = kind
            .measures()
            .iter()
            .filter(|&it| values().any(|(measure, _)| measure == it));
        let counts = kind
            .counts()
            .iter()
            .filter(|&it| values().any(|(measure, value)| measure == it && *value > Some(0.0)));

        let mut name: &str = kind.into();
        let mut marks = rows.map(|row| Some(row?.mark?.symbol(Style::default())));
        for &measure in measures.chain(counts) {
            let [a, b] =
                rows.map(|row| row.map_or("-".to_owned(), |it| measure.text(it.value(measure))));
            let [mark_a, mark_b] = std::mem::take(&mut marks).map(|it| it.unwrap_or(' '));
            let name = std::mem::take(&mut name);
            let label = measure.label();
            let line = format!("  {name:13}{label:25}{a:>VALUE$} {mark_a}{b:>VALUE$} {mark_b}");
            text.extend([line.trim_end(), "\n"]);
        }

        let subjects = rows.map(|row| row?.subject.as_deref());
        if subjects != [None, None] {
            let [a, b] = subjects.map(|it| cut(&escaped(it.unwrap_or("-")), VALUE - 1));
            let label = "measured in";
            append(
                text,
                format_args!("{:15}{label:25}{a:>VALUE$}  {b:>VALUE$}\n", ""),
            );
        }
    }
}

fn head(text: &mut String, letter: &str, side: &Side) {
    let report = &side.report;
    let line = format!(
        "{letter}  {}, seed {}, {:.3} s, digest {}",
        escaped(&report.scenario),
        report.seed,
        report.simulated_seconds,
        report.digest
    );
    append(text, format_args!("{line}\n"));
    for change in &side.changes {
        append(text, format_args!("   {}\n", escaped(change)));
    }
}

fn parting(text: &mut String, comparison: &Comparison) {
    let Some(parting) = &comparison.parting else {
        text.push_str(if comparison.is_same() {
            "\nThe runs are identical.\n"
        } else {
            "\nThe runs have the same events, but their expectations have other results.\n"
        });
        return;
    };
    if parting.at.as_nanos() == 0 && parting.a.is_empty() && parting.b.is_empty() {
        text.push_str("\nThe runs differ from the start.\n");
        return;
    }
    let at = parting.at.as_seconds();
    append(text, format_args!("\nThe runs diverge at {at:.3} s"));
    if parting.a.is_empty() && parting.b.is_empty() {
        text.push_str(": batch flow differs.\n");
        return;
    }
    text.push_str(".\n");
    for (letter, sentences) in [("A", &parting.a), ("B", &parting.b)] {
        for sentence in sentences {
            let line = format!("  {letter}: {}", escaped(sentence));
            append(text, format_args!("{}\n", cut(&line, COLUMNS)));
        }
        if sentences.is_empty() {
            append(text, format_args!("  {letter}: no event\n"));
        }
    }
}

/// Appends the expectations whose outcomes differ, and those that only one run has.
fn expectations(text: &mut String, figures: &Value) {
    let of_both = entries(&figures["expectations"]);
    let held = |name: &str, fields: &Value| {
        let (a, b) = leaf(&fields["held"])?;
        let word = |held: &Value| match held {
            Value::Bool(true) => "held",
            Value::Bool(false) => "failed",
            _ => "open",
        };
        Some(Row {
            name: name.to_owned(),
            a: word(a).to_owned(),
            b: word(b).to_owned(),
            numbers: None,
        })
    };
    let rows = of_both.filter_map(|(name, fields)| held(name, fields));
    table(text, "Expectations", rows.collect(), usize::MAX);
}

/// Appends the warnings that only one of the runs raised.
fn warnings(text: &mut String, comparison: &Comparison) {
    let of_a = &comparison.a.report.warnings;
    let of_b = &comparison.b.report.warnings;
    for (letter, own, others) in [("A", of_a, of_b), ("B", of_b, of_a)] {
        let only: Vec<_> = own
            .iter()
            .filter(|warning| others.iter().all(|it| it.name != warning.name))
            .collect();
        if only.is_empty() {
            continue;
        }
        append(text, format_args!("\nWarnings in {letter} only\n"));
        for warning in only {
            let line = format!("  {}: {}", warning.name, escaped(&warning.text));
            append(text, format_args!("{}\n", cut(&line, COLUMNS)));
        }
    }
}

fn entries(value: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let fields = value.as_object().into_iter().flatten();
    fields.map(|(key, value)| (key.as_str(), value))
}

/// A row for each leaf directly below `value`.
fn rows(value: &Value) -> Vec<Row> {
    entries(value)
        .filter_map(|(name, value)| row(name, value))
        .collect()
}

fn row(name: &str, value: &Value) -> Option<Row> {
    let (a, b) = leaf(value)?;
    Some(Row {
        name: name.replace('_', " "),
        a: shown(a),
        b: shown(b),
        numbers: a.as_f64().zip(b.as_f64()),
    })
}

/// Like [`row`], but keeps the underscores of a name that comes from the scenario.
fn named(name: &str, value: &Value) -> Option<Row> {
    let name = name.to_owned();
    row("", value).map(|row| Row { name, ..row })
}

/// The row for a metric's mean, unless it changes by less than [`CHANGE_MIN`].
fn mean(metric: &str, stats: &Value) -> Option<Row> {
    let is_small = |(a, b): (f64, f64)| (b - a).abs() < CHANGE_MIN * a.abs().max(b.abs());
    named(metric, &stats["mean"]).filter(|row| !row.numbers.is_some_and(is_small))
}

/// The sort key of a row: the change as a share of the larger value, at the table's precision.
fn weight(row: &Row) -> f64 {
    row.numbers.map_or(1.0, |(a, b)| {
        let larger = a.abs().max(b.abs());
        let scale = f64::from(10_u32.pow(decimals(larger).into()));
        (b - a).abs() / ((larger * scale).round() / scale).max(f64::MIN_POSITIVE)
    })
}

fn table(text: &mut String, heading: &str, rows: Vec<Row>, most: usize) {
    if rows.is_empty() {
        return;
    }
    let line = |name: &str, a: &str, b: &str, by: &str| {
        let line = format!("  {name:NAME$}{a:>VALUE$}{b:>VALUE$}{by:>VALUE$}");
        format!("{}\n", line.trim_end())
    };
    text.extend(["\n", heading, "\n", &line("", "A", "B", "B - A")]);
    let left = rows.len().saturating_sub(most);
    for row in rows.into_iter().take(most) {
        let by = match row.numbers.map(|(a, b)| b - a) {
            Some(by) => format!("{}{}", if by > 0.0 { "+" } else { "" }, number(by)),
            None => String::new(),
        };
        let name = cut(&escaped(&row.name), NAME - 1);
        text.push_str(&line(&name, &row.a, &row.b, &by));
    }
    if left > 0 {
        append(
            text,
            format_args!("  and {left} more: --format json lists all\n"),
        );
    }
}

fn shown(value: &Value) -> String {
    match value {
        Value::Null => "-".to_owned(),
        Value::String(text) => cut(&escaped(text), VALUE - 1),
        Value::Number(_) => value.as_f64().map_or_else(String::new, number),
        other => cut(&escaped(&other.to_string()), VALUE - 1),
    }
}

/// Formats a number with fewer decimals the larger it is. Whole numbers get thousands separators.
fn number(value: f64) -> String {
    match usize::from(decimals(value)) {
        0 => signed_count(value),
        digits => format!("{value:.digits$}"),
    }
}

fn decimals(value: f64) -> u8 {
    match value.abs() {
        size if size.fract() == 0.0 || size >= 10_000.0 => 0,
        100.0.. => 1,
        _ => 4,
    }
}

fn cut(text: &str, most: usize) -> String {
    if text.chars().count() <= most {
        return text.to_owned();
    }
    let kept: String = text.chars().take(most.saturating_sub(1)).collect();
    format!("{kept}…")
}
