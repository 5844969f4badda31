//! Presents the results of `kdrill sweep` as heat maps: live on the terminal, or as an SVG image.
//!
//! The last axis runs across, and all others down. The first layer shows the expectations, and each
//! further one a metric's median.

use std::sync::atomic::{AtomicBool, Ordering};

use super::cell::{self, Cell};
use super::measures;
use super::plan::{Plan, Run};
use super::report::Report;
use super::results::MEASURES;
use super::runner::Runner;
use super::search::SearchState;
use crate::recording::screenshot::{Background, svg};
use crate::scenario::Scenario;
use crate::text::number;
use crate::text::strings::escaped;
use crate::tui::frontend::heat_map::{
    self, Cursor, Detail, Heat, Layer, Layout, Source, Status, Tile,
};
use crate::tui::state::settings::Settings;

const PICTURE_TILES_MAX: usize = 5_000;
const PICTURE_COLUMNS_MAX: usize = 200;

#[derive(Clone, Copy)]
enum Shown {
    Expectations,
    /// An index into the plan's metrics.
    Metric(usize),
    /// An index into [`MEASURES`].
    Measure(usize),
}

/// The summary's measures get layers if there is nothing else to show.
fn layers(plan: &Plan) -> Vec<Shown> {
    let mut layers = Vec::from_iter(plan.spec.has_expectations.then_some(Shown::Expectations));
    layers.extend((0..plan.spec.metrics.len()).map(Shown::Metric));
    if layers.is_empty() {
        layers.extend((0..measures::COMMON).map(Shown::Measure));
    }
    layers
}

fn layout(plan: &Plan) -> Layout {
    let axis = |axis: &super::plan::Axis| heat_map::Axis {
        name: plan.heading(&axis.path),
        labels: axis.values.iter().map(|it| escaped(&it.label)).collect(),
    };
    let mut down: Vec<_> = plan.axes.iter().map(axis).collect();
    let across = if down.len() > 1 { down.pop() } else { None };
    Layout {
        name: escaped(&plan.spec.scenario),
        title: escaped(&plan.spec.title),
        down,
        across,
        layers: layers(plan).len(),
    }
}

fn layer(Report { plan, results }: Report<'_>, index: usize) -> Layer {
    let (name, scale) = match (layers(plan)[index], &plan.find) {
        (Shown::Metric(metric), _) => {
            let extremes = results.extremes.get(&metric);
            let scale = extremes.map_or_else(Default::default, |it| [it.0, it.1].map(cell::amount));
            let heading = cell::metric_heading(&plan.spec.metrics[metric]);
            (format!("Median of {heading}"), Some(scale))
        }
        (Shown::Measure(column), _) => {
            let measure = MEASURES[column];
            let ends = |&(min, max): &(f64, f64)| [min, max].map(|it| measure.text(Some(it)));
            (
                measure.label().to_owned(),
                Some(results.extremes.get(&column).map(ends).unwrap_or_default()),
            )
        }
        (Shown::Expectations, Some(find)) => {
            let ends = [0, find.range.last()].map(|at| find.range.value_at(at).label);
            (
                format!("Boundary of {}", plan.heading(&find.path)),
                Some(ends),
            )
        }
        (Shown::Expectations, None) => ("Seeds whose expectations held".to_owned(), None),
    };
    Layer { name, scale }
}

fn tile(report: Report<'_>, index: usize, layer: usize) -> Tile {
    let plan = report.plan;
    let cell = report.cell(index);
    let runs = cell.summary.runs;
    let seeds = plan.spec.seeds;
    let (heat, text) = match (layers(plan)[layer], cell.state()) {
        (_, Some(SearchState::Needs(_))) => (Heat::Pending, String::new()),
        _ if cell.summary.invalid.is_some() => (Heat::Invalid, "invalid".to_owned()),
        _ if runs == 0 => (Heat::Pending, String::new()),
        _ if runs < seeds => (Heat::Pending, format!("{runs}/{seeds}")),
        (Shown::Metric(metric), _) => metric_tile(
            report,
            metric,
            cell.summary.metrics[metric].map(|it| it.median),
        ),
        (Shown::Measure(column), _) => {
            let spread = cell.summary.measures[column];
            let (heat, _) = metric_tile(report, column, measures::value(column, spread));
            (heat, measures::text(column, spread))
        }
        (Shown::Expectations, Some(SearchState::Everywhere)) => (Heat::Good, "always".to_owned()),
        (Shown::Expectations, Some(SearchState::Nowhere)) => (Heat::Bad, "never".to_owned()),
        (Shown::Expectations, Some(&SearchState::Boundary { holds, fails })) => {
            boundary_tile(&cell, holds, fails)
        }
        (Shown::Expectations, None) => {
            let heat = match cell.summary.held {
                0 => Heat::Bad,
                held if held == runs => Heat::Good,
                _ => Heat::Mixed,
            };
            (
                heat,
                cell::percent(cell.summary.share(plan).unwrap_or_default()),
            )
        }
    };
    Tile { heat, text }
}

fn metric_tile(report: Report<'_>, metric: usize, value: Option<f64>) -> (Heat, String) {
    let extremes = report.results.extremes.get(&metric);
    let Some((value, (min, max))) = value.zip(extremes) else {
        return (Heat::Invalid, "no value".to_owned());
    };
    let text = match value {
        large @ 9_999.5.. => number::short(large),
        small => cell::amount(small),
    };
    let share = if min < max {
        (value - min) / (max - min)
    } else {
        0.0
    };
    (Heat::Level(share), text)
}

fn boundary_tile(cell: &Cell<'_>, holds: u64, fails: u64) -> (Heat, String) {
    let Some((find, search)) = &cell.search else {
        return (Heat::Pending, String::new());
    };
    let value = find.range.rounded_at(holds).map(|it| it.replace(' ', ""));
    let value = value.unwrap_or_else(|| find.range.value_at(holds).label);
    let sign = if fails < holds { ">=" } else { "<=" };
    let doubt = if search.is_monotonic() { "" } else { "?" };
    let share = holds as f64 / find.range.last() as f64;
    (Heat::Level(share), format!("{sign}{value}{doubt}"))
}

/// Refuses a picture that would be too large to read.
pub(super) fn check_picture(plan: &Plan) -> Result<(), String> {
    let tiles = plan.cells() * layers(plan).len();
    let columns = layout(plan).columns();
    if tiles <= PICTURE_TILES_MAX && columns <= PICTURE_COLUMNS_MAX {
        return Ok(());
    }
    Err(format!(
        "error: the SVG would have {tiles} tiles in {columns} columns; the limits are \
         {PICTURE_TILES_MAX} and {PICTURE_COLUMNS_MAX}\n\nuse --format csv or json"
    ))
}

/// All layers, one below the other.
pub(super) fn picture(report: Report<'_>, settings: &Settings) -> String {
    let layout = layout(report.plan);
    let maps = (0..layout.layers).map(|index| {
        let tiles = (0..report.plan.cells()).map(|cell| tile(report, cell, index));
        (layer(report, index), tiles.collect())
    });
    let maps: Vec<_> = maps.collect();
    let buffer = heat_map::poster(&layout, &report.size(), &maps, &settings.looks());
    let background = Background::wanted_by(settings.theme).unwrap_or_default();
    svg::render(
        &buffer,
        &format!("kdrill: sweep of {}", layout.name),
        background,
    )
}

/// A running sweep, as the data source of the terminal's heat map.
pub(super) struct Live<'a> {
    runner: &'a Runner,
    /// Set early only if the results file cannot be written.
    stop: &'a AtomicBool,
    layout: Layout,
}

impl<'a> Live<'a> {
    pub(super) fn new(runner: &'a Runner, stop: &'a AtomicBool) -> Self {
        let layout = layout(&runner.subject.plan);
        Self {
            runner,
            stop,
            layout,
        }
    }

    fn with<T>(&self, read: impl FnOnce(Report<'_>) -> T) -> T {
        let results = self.runner.results();
        read(Report {
            plan: &self.runner.subject.plan,
            results: &results,
        })
    }

    /// The run that Enter opens: at first, the first seed that failed.
    fn run(&self, cell: &Cell<'_>, cursor: Cursor) -> Run {
        let failing = cell.failing_point();
        let summary = cell.summary_at(failing.at);
        let point = if summary.invalid.is_some() {
            cell.point
        } else {
            failing
        };
        let first = summary.first_failure.unwrap_or(0);
        let seeds = self.runner.subject.plan.spec.seeds;
        (point, (first + cursor.seed % seeds) % seeds)
    }

    /// The scenario of the selected run, unless it is invalid.
    pub(super) fn scenario(&self, cursor: Cursor) -> Option<Scenario> {
        let run = self.with(|report| self.run(&report.cell(cursor.cell), cursor));
        self.runner.subject.open(run).ok()
    }
}

impl Source for Live<'_> {
    fn layout(&self) -> &Layout {
        &self.layout
    }

    fn layer(&self, layer: usize) -> Layer {
        self.with(|report| self::layer(report, layer))
    }

    fn tile(&self, cell: usize, layer: usize) -> Tile {
        self.with(|report| tile(report, cell, layer))
    }

    fn status(&self) -> Status {
        let all = self.runner.subject.plan.runs(self.runner.shard);
        if self.runner.is_complete() {
            return self.with(|report| Status::Done(report.size()));
        }
        if self.stop.load(Ordering::Relaxed) {
            return Status::Done("stopped: the results file cannot be written".to_owned());
        }
        Status::Running(self.runner.results().runs, all)
    }

    fn detail(&self, cursor: Cursor) -> Detail {
        self.with(|report| {
            let plan = report.plan;
            let cell = report.cell(cursor.cell);
            let (point, nth) = self.run(&cell, cursor);
            let mut opens = format!("seed {}", plan.seed(nth));
            if let Some(find) = &plan.find {
                opens = format!("{opens} at {}", find.range.value_at(point.at).text);
            }
            let is_invalid = cell.summary_at(point.at).invalid.is_some();
            Detail {
                name: cell.name(),
                opens: (!is_invalid).then_some(opens),
                lines: detail_lines(plan, &cell),
            }
        })
    }
}

fn detail_lines(plan: &Plan, cell: &Cell<'_>) -> Vec<(String, String)> {
    let summary = &cell.summary;
    let line = |name: &str, text: String| (name.to_owned(), text);
    let mut lines = Vec::new();
    if let Some((find, _)) = &cell.search {
        lines.push(line(
            &format!("holds for {}", plan.heading(&find.path)),
            cell.result(),
        ));
        lines.extend(Some(line("", cell.note())).filter(|it| !it.1.is_empty()));
        lines.extend(cell.warning().map(|it| line("", it)));
    } else if let Some(problem) = &summary.invalid {
        return vec![line("invalid:", problem.clone())];
    } else if summary.runs == 0 {
        return vec![line("", "not run yet".to_owned())];
    } else if plan.spec.has_expectations {
        lines.push(line("held:", cell.result()));
        let failures = summary.failures.iter();
        lines.extend(
            failures.map(|(name, seeds)| line(&format!("not held in {seeds}:"), name.clone())),
        );
    }
    let metrics = plan.spec.metrics.iter().zip(&summary.metrics);
    lines.extend(
        metrics.map(|(metric, it)| (cell::metric_heading(metric) + ":", cell::spread(*it))),
    );
    let shown = measures::shown(plan, cell.results).into_iter();
    let shown: Vec<_> = shown
        .map(|it| {
            format!(
                "{} {}",
                MEASURES[it].label(),
                measures::text(it, summary.measures[it])
            )
        })
        .collect();
    lines.extend(shown.chunks(4).map(|it| line("", it.join(", "))));
    lines
}
