//! Compares the two branches of a forked run on the dashboard: a table of outcomes, or one line on
//! a small screen. Each pane also gets a row that compares its main value.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::command::screen::Branch;
use crate::command::screen::pane::Pane;
use crate::experiment::effects::{self, Aim, MeasuredChange};
use crate::insight::comparison::{Change, brief_changes};
use crate::insight::observation::metrics::{Metric, OwnMetric};
use crate::insight::verdict::expect::judge::Outcome;
use crate::sim::fact::BrokerState;
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::time::SimSpan;
use crate::sim::view::ProducerTotals;
use crate::text::number;
use crate::tui::panel::before_after::ROWS_MAX;
use crate::tui::scene::Scene;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

/// Lines of the table.
const TABLE_LINES: u16 = 4;
/// From this height of a terminal on there is room for the table.
const HEIGHT_TABLE: u16 = 44;
/// Cells of the rows' names.
const LABEL_CELLS: u16 = 8;
/// Cells between two columns.
const GAP: u16 = 3;
/// The most cells of a change's label, which may hold a long name.
const NAME_CELLS: u16 = 44;
/// The span over which the true wait ratio is averaged.
const WAIT_SPAN: SimSpan = SimSpan::from_seconds(1);

/// The height of the comparison in a terminal of this height.
pub const fn lines(height: u16) -> u16 {
    if height >= HEIGHT_TABLE {
        TABLE_LINES
    } else {
        1
    }
}

/// One compared value of a branch.
#[derive(Clone, Copy, Debug)]
struct ComparedValue {
    name: &'static str,
    value: Option<f64>,
    show: fn(f64) -> String,
}

/// The changes from branch A to branch B.
#[derive(Debug)]
pub(crate) struct Difference<'a> {
    theme: &'a Theme,
    focus: Branch,
    changes: Vec<Change>,
    effects: Vec<MeasuredChange>,
    is_over: bool,
}

impl<'a> Difference<'a> {
    /// The current differences; `None` if the run is not forked.
    pub fn read(scene: &'a Scene<'a>) -> Option<Self> {
        let runs = of_both(scene, |it| it.session)?;
        let changes = brief_changes(&runs[0].summary(), &runs[1].summary());
        Some(Self {
            theme: scene.theme(),
            focus: scene.branch?,
            effects: effects::of_changes(changes.clone(), runs, Aim::default()),
            is_over: scene.session.is_over(),
            changes,
        })
    }

    /// `A → B   lost 144 → 0`, and the other rows of a what-if's table if they fit.
    fn line(&self, width: u16) -> Line<'static> {
        let theme = self.theme;
        let label = format!(" A {} B", theme.glyphs.arrow);
        let mut line = Line::from(Span::styled(label, theme.styles.text.accent));
        if self.effects.is_empty() {
            let so_far = if self.is_over { "" } else { " so far" };
            line.push_span(theme.dim(format!("   no difference{so_far}")));
        }
        for effect in effects::chosen(&self.effects, ROWS_MAX) {
            let mut effect = effect.clone();
            effect.label = text::fit(&effect.label, NAME_CELLS, theme.glyphs.ellipsis).into_owned();
            let span = theme.plain(format!("   {}", effect.text(theme.glyphs.arrow)));
            if 1 < line.spans.len() && line.width() + span.width() > width.into() {
                break;
            }
            line.push_span(span);
        }
        line
    }

    fn table(&self, area: Rect, buffer: &mut Buffer) {
        let styles = self.theme.styles;
        let mark = |branch: Branch| {
            let mark = if branch == self.focus {
                self.theme.glyphs.selected
            } else {
                " "
            };
            format!("{mark} {}", branch.name())
        };
        let names = [mark(Branch::A), mark(Branch::B), "  B-A".to_owned()];
        for (row, name) in (1..).zip(&names) {
            text::put(buffer, area, (1, row), name, styles.text.accent);
        }
        let mut x = area.x + LABEL_CELLS;
        for change in &self.changes {
            let [a, b] = change.shown();
            let cells = [
                (label(change, self.theme), styles.text.heading),
                (a, styles.text.plain),
                (b, styles.text.plain),
                (change.difference(), styles.text.strong),
            ];
            let width = cells
                .iter()
                .fold(0, |most, (cell, _)| most.max(text::width(cell)));
            let width = width.saturating_add(GAP);
            if width >= area.right().saturating_sub(x) {
                break;
            }
            for (row, (cell, style)) in (0..).zip(cells) {
                text::put_right(buffer, Rect { x, width, ..area }, row, &cell, style);
            }
            x += width;
        }
    }
}

impl Widget for &Difference<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        let area = area.intersection(buffer.area);
        if area.height >= TABLE_LINES && !self.changes.is_empty() {
            self.table(area, buffer);
        } else if !area.is_empty() {
            text::put_line(buffer, area, 0, &self.line(area.width));
        }
    }
}

/// A value of branch A and of branch B; `None` without a fork.
fn of_both<'a, T>(scene: &Scene<'a>, read: impl Fn(&Scene<'a>) -> T) -> Option<[T; 2]> {
    let focus = scene.branch?;
    let other = scene.other()?;
    Some(match focus {
        Branch::A => [read(scene), read(&other)],
        Branch::B => [read(&other), read(scene)],
    })
}

fn label(change: &Change, theme: &Theme) -> String {
    text::fit(&change.label(), NAME_CELLS, theme.glyphs.ellipsis).into_owned()
}

/// The row under a pane that compares its main value in both branches; `None` without a fork.
pub fn row(scene: &Scene<'_>, pane: Pane, width: u16) -> Option<Line<'static>> {
    let [a, b] = of_both(scene, |scene| of_pane(scene, pane))?;
    let styles = scene.theme().styles.text;
    let change = match a.value.zip(b.value).map(|(a, b)| b - a) {
        None => Span::raw(""),
        // A difference that rounding hides is too small to show.
        Some(by) if (a.show)(by.abs()) == (a.show)(0.0) => Span::styled("=", styles.dim),
        Some(by) => {
            let sign = if by < 0.0 { "-" } else { "+" };
            Span::styled(format!("{sign}{}", (a.show)(by.abs())), styles.strong)
        }
    };
    let mut line = Line::from(Span::styled("B-A", styles.accent));
    let name = Span::styled(format!("  {} ", a.name), styles.dim);
    let values = Span::styled(format!("  A {}, B {}", a.shown(), b.shown()), styles.dim);
    for part in [Line::from(vec![name, change]), Line::from(values)] {
        if line.width() + part.width() > width.into() {
            break;
        }
        line.extend(part);
    }
    Some(line)
}

impl ComparedValue {
    fn count(name: &'static str, value: u64) -> Self {
        Self {
            name,
            value: Some(value as f64),
            show: |value| number::count(value as u64),
        }
    }

    fn shown(self) -> String {
        self.value.map_or("-".to_owned(), self.show)
    }
}

/// The main value of a pane.
fn of_pane(scene: &Scene<'_>, pane: Pane) -> ComparedValue {
    let simulation = scene.session.simulation();
    let insight = scene.session.insight();
    match pane {
        Pane::Fill => ComparedValue {
            name: "buffered",
            show: number::bytes_f64,
            value: scene.producer().map(|producer| {
                let view = scene.view(producer);
                match view.queue {
                    Some(queue) => queue.value_bytes as f64,
                    None => (view.buffer.total_bytes - view.buffer.available_bytes) as f64,
                }
            }),
        },
        Pane::Wait => ComparedValue {
            name: "true wait",
            show: number::ratio,
            value: scene.producer().and_then(|producer| {
                scene.recent(Metric::own(producer, OwnMetric::TrueWaitShare), WAIT_SPAN)
            }),
        },
        Pane::Partitions => ComparedValue::count("appended", appended(scene)),
        Pane::Markers if insight.groups().is_empty() && !scene.config().is_transactional() => {
            ComparedValue::count("lost", insight.ledger().total().acknowledged_lost)
        }
        Pane::Markers if insight.groups().is_empty() => {
            let views = simulation.partition_views();
            ComparedValue::count(
                "behind the LSO",
                views
                    .iter()
                    .map(|view| view.high_watermark.saturating_sub(view.last_stable_offset))
                    .sum(),
            )
        }
        Pane::Markers => ComparedValue::count(
            "lag",
            insight
                .groups()
                .iter()
                .filter_map(|it| insight.accounts(simulation).lag(it))
                .sum(),
        ),
        Pane::Cluster => {
            let brokers = (0..scene.config().brokers.len())
                .map(|index| simulation.broker(BrokerIndex(index as u16)));
            ComparedValue::count(
                "running",
                brokers
                    .filter(|view| view.state == BrokerState::Running)
                    .count() as u64,
            )
        }
        Pane::Warnings => {
            ComparedValue::count("warnings", insight.warnings().active().count() as u64)
        }
        Pane::Events => ComparedValue::count("events", insight.log().seen()),
        Pane::Expectations => ComparedValue::count(
            "held",
            insight
                .judgements()
                .iter()
                .filter(|one| one.outcome == Outcome::Held)
                .count() as u64,
        ),
        Pane::Ledger => ComparedValue::count("acked", total(scene, |of| of.records_acked)),
    }
}

fn total(scene: &Scene<'_>, of: fn(&ProducerTotals) -> u64) -> u64 {
    let producers = (0..scene.config().producers.len()).map(|index| ProducerIndex(index as u16));
    producers
        .map(|producer| of(&scene.session.simulation().producer_totals(producer)))
        .sum()
}

/// Records in all logs.
fn appended(scene: &Scene<'_>) -> u64 {
    // Read live values: the last sample could be behind the acknowledged count.
    let partitions = scene.session.simulation().partition_views();
    let records = partitions.iter().map(|partition| partition.records_in);
    records.sum()
}
