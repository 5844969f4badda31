//! Renders the results of `PromQL` queries typed at the prompt, as text tables and bar charts.

use crate::compact::{Sort, SortedSet};
use crate::promql::{Labels, Matrix};
use crate::sim::time::{SimSpan, SimTime};
use crate::text::clock::Clock;
use crate::text::columns::Columns;
use crate::text::number;
use crate::text::strings::{append, escaped};

const ROWS_MAX: usize = 500;
const CHARTS_MAX: usize = 8;
const CHART_ROWS: usize = 5;
const CHART_COLUMNS: usize = 60;
/// Eighths of a cell.
const BLOCKS: [char; 9] = [' ', '▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
const EMPTY: &str = "empty result\n";

pub(super) fn line(text: &str) -> String {
    format!("{}\n", escaped(text))
}

pub(super) fn value(value: f64) -> String {
    if value != 0.0 && value.abs() < 0.001 {
        return format!("{value:.2e}");
    }
    let text = format!("{:.3}", value + 0.0);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

pub(super) fn footer(now: SimTime, interval: SimSpan, since: SimTime, clock: Clock) -> String {
    let interval = number::span(interval);
    let at = clock.short_time(now);
    match since {
        SimTime::ZERO => format!("\nat {at}, scraped every {interval}\n"),
        _ => format!(
            "\nat {at}, scraped every {interval} from {}\n",
            clock.short_time(since)
        ),
    }
}

/// The names of the labels that tell the series apart. Of labels that always go together, such as
/// `instance` and `pod`, only the one with the shortest values is kept.
fn distinguishing<'a>(series: &[&'a Labels]) -> Vec<&'a str> {
    let names: SortedSet<_> = series
        .iter()
        .flat_map(|it| it.iter().map(|it| it.0))
        .collect();
    let mut names = Vec::from_iter(names);
    let length = |name: &&str| {
        series
            .iter()
            .filter_map(|it| it.get(name))
            .map(str::len)
            .sum::<usize>()
    };
    names.stable_sort_by_key(length);
    let count = |names: [&str; 2]| {
        let values = series.iter().map(|it| names.map(|name| it.get(name)));
        values.collect::<SortedSet<_>>().len()
    };
    let mut kept: Vec<&str> = Vec::new();
    for name in names {
        let distinct = count([name, name]);
        let repeats =
            |other: &&str| count([other, other]) == distinct && count([name, other]) == distinct;
        if distinct > 1 && !kept.iter().any(repeats) {
            kept.push(name);
        }
    }
    kept.stable_sort_by_key(|name| (*name == "partition", *name));
    kept
}

/// One row per series. The labels that all of them share follow it.
pub(super) fn table(vector: &[(Labels, f64)], history: &Matrix) -> String {
    let Some((first, _)) = vector.first() else {
        return EMPTY.to_owned();
    };
    let all: Vec<_> = vector.iter().map(|it| &it.0).collect();
    let names = distinguishing(&all);
    let times: SortedSet<_> = history
        .iter()
        .flat_map(|it| it.1.iter().map(|it| it.0))
        .collect();
    let headings = names.iter().copied().chain(["VALUE", "TREND"]);
    let mut rows = vec![headings.map(escaped).collect::<Vec<_>>()];
    for (labels, current) in vector.iter().take(ROWS_MAX) {
        let found = history.binary_search_by(|it| it.0.cmp(labels));
        let points = found.map_or(&[][..], |index| &history[index].1);
        let level = scale(points, 1).2;
        let at = |time: &i64| points.iter().find(|it| it.0 == *time);
        let trend = times
            .iter()
            .map(|it| BLOCKS[at(it).map_or(0, |it| level(it.1))]);
        let cells = names
            .iter()
            .map(|name| escaped(labels.get(name).unwrap_or("")));
        rows.push(cells.chain([value(*current), trend.collect()]).collect());
    }
    let columns = Columns::by_display_width(&rows);
    let mut text = String::new();
    for row in &rows {
        text.extend([columns.line(row, "  ").trim_end(), "\n"]);
    }
    if vector.len() > ROWS_MAX {
        append(
            &mut text,
            format_args!("and {} more series\n", vector.len() - ROWS_MAX),
        );
    }
    let shared = first
        .iter()
        .filter(|(name, value)| all.iter().all(|it| it.get(name) == Some(value)));
    let shared: Vec<_> = shared
        .map(|(name, value)| format!("{name}={value}"))
        .collect();
    if !shared.is_empty() {
        text.push('\n');
        text += &crate::text::wrap::wrapped(&escaped(&shared.join(" ")), 72);
        text = format!("{}\n", text.trim_end());
    }
    text
}

/// The lowest and highest value of a chart `rows` high, and a function from a value to its height
/// in eighths of a cell.
fn scale(points: &[(i64, f64)], rows: usize) -> (f64, f64, impl Fn(f64) -> usize) {
    let finite = || points.iter().map(|it| it.1).filter(|it| it.is_finite());
    let low = finite().fold(0.0, f64::min);
    let high = finite().fold(0.0, f64::max);
    let steps = (rows * 8 - 1) as f64;
    // The lowest value is still visible, unlike a gap.
    let level = move |value: f64| match (value.is_finite(), high > low) {
        (false, _) => 0,
        (true, false) => 1,
        (true, true) => 1 + ((value - low) / (high - low) * steps).round() as usize,
    };
    (low, high, level)
}

/// One chart per series, all over the same time.
pub(super) fn charts(history: &Matrix, show_time: &dyn Fn(i64) -> String) -> String {
    let times: SortedSet<_> = history
        .iter()
        .flat_map(|it| it.1.iter().map(|it| it.0))
        .collect();
    let times = Vec::from_iter(times);
    let (Some(&from), Some(&to)) = (times.first(), times.last()) else {
        return EMPTY.to_owned();
    };
    let step = times.windows(2).map(|it| it[1] - it[0]).min().unwrap_or(1);
    let names = distinguishing(&history.iter().map(|it| &it.0).collect::<Vec<_>>());
    let mut text = String::new();
    for (labels, points) in history.iter().take(CHARTS_MAX) {
        let title = names
            .iter()
            .map(|it| format!("{it}={}", labels.get(it).unwrap_or("")));
        let title = title.collect::<Vec<_>>().join(" ");
        text += &line(if title.is_empty() {
            labels.name().unwrap_or("value")
        } else {
            &title
        });
        let (low, high, level) = scale(points, CHART_ROWS);
        let height = |column: usize| {
            let time = |column| from + (to + step - from) * column as i64 / CHART_COLUMNS as i64;
            let covers = |it: &&(i64, f64)| it.0 < time(column + 1) && time(column) < it.0 + step;
            points
                .iter()
                .filter(covers)
                .map(|it| level(it.1))
                .max()
                .unwrap_or(0)
        };
        let heights: Vec<_> = (0..CHART_COLUMNS).map(height).collect();
        for row in (0..CHART_ROWS).rev() {
            let label = match row {
                0 => number::short(low),
                _ if row == CHART_ROWS - 1 && high > low => number::short(high),
                _ => String::new(),
            };
            let cells = heights
                .iter()
                .map(|it| BLOCKS[it.saturating_sub(row * 8).min(8)]);
            append(
                &mut text,
                format_args!("{label:>8} |{}\n", cells.collect::<String>().trim_end()),
            );
        }
        let [from, to] = [from, to].map(show_time);
        append(&mut text, format_args!("{:10}{from:30}{to:>30}\n", ""));
    }
    if history.len() > CHARTS_MAX {
        let more = history.len() - CHARTS_MAX;
        append(
            &mut text,
            format_args!("and {more} more series; narrow it with topk or sum\n"),
        );
    }
    text
}
