//! What two branches of a run differ in: a figure a column, a row for each branch and one for the
//! difference; on a small screen the differences alone, in one line. And a row under each pane.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::command::screen::Branch;
use crate::insight::expect::judge::Outcome;
use crate::insight::metrics::metric::{Metric, OwnFigure};
use crate::sim::fact::BrokerState;
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::time::SimSpan;
use crate::sim::view::{GroupView, ProducerTotals};
use crate::text::number;
use crate::tui::pane::Pane;
use crate::tui::scene::Scene;
use crate::tui::text;
use crate::tui::theme::Theme;

/// Lines of the table.
const TABLE_LINES: u16 = 4;
/// From this height of a terminal on there is room for the table.
const HEIGHT_TABLE: u16 = 44;
/// Cells of the rows' names.
const LABEL_CELLS: u16 = 8;
/// Cells of one figure.
const CELLS: u16 = 13;
/// Time over which the share of waiting is taken.
const WAIT_SPAN: SimSpan = SimSpan::from_seconds(1);

/// Lines that the differences take of a terminal of this height.
pub const fn lines(height: u16) -> u16 {
    if height >= HEIGHT_TABLE {
        TABLE_LINES
    } else {
        1
    }
}

/// One figure of a branch.
#[derive(Clone, Copy, Debug)]
struct Figure {
    name: &'static str,
    value: Option<f64>,
    show: fn(f64) -> String,
}

/// The figures of both branches.
#[derive(Debug)]
pub struct Difference<'a> {
    theme: &'a Theme,
    focus: Branch,
    a: Vec<Figure>,
    b: Vec<Figure>,
}

impl<'a> Difference<'a> {
    /// The differences now; nothing where there is one branch only.
    pub fn read(scene: &'a Scene<'a>) -> Option<Self> {
        Self::in_figures(scene, figures)
    }

    fn in_figures(
        scene: &'a Scene<'a>,
        figures: impl Fn(&Scene<'_>) -> Vec<Figure>,
    ) -> Option<Self> {
        let focus = scene.branch?;
        let other = figures(&scene.other()?);
        let own = figures(scene);
        let (a, b) = match focus {
            Branch::A => (own, other),
            Branch::B => (other, own),
        };
        Some(Self {
            theme: scene.theme(),
            focus,
            a,
            b,
        })
    }

    /// How a figure changes from A to B, in words, and whether it does.
    fn change(&self, place: usize) -> (String, bool) {
        let (Some(a), Some(b)) = (self.a[place].value, self.b[place].value) else {
            return (String::new(), false);
        };
        let by = (self.a[place].show)((b - a).abs());
        // What is too small to be seen is no difference to look at.
        if by == (self.a[place].show)(0.0) {
            return ("=".to_owned(), false);
        }
        let sign = if b < a { "-" } else { "+" };
        (format!("{sign}{by}"), true)
    }

    fn change_style(&self, is_changed: bool) -> Style {
        if is_changed {
            self.theme.styles.text.strong
        } else {
            self.theme.styles.text.dim
        }
    }

    /// `B-A  sent +66  acknowledged +66  …`, as many as fit.
    fn line(&self, width: u16) -> Line<'static> {
        let styles = self.theme.styles;
        let mut spans = vec![Span::styled(" B-A", styles.text.accent)];
        let mut used = 4;
        for place in 0..self.a.len() {
            let (change, is_changed) = self.change(place);
            let name = format!("  {} ", self.a[place].name);
            used += text::width(&name) + text::width(&change);
            if used > width {
                break;
            }
            spans.push(Span::styled(name, styles.text.dim));
            spans.push(Span::styled(change, self.change_style(is_changed)));
        }
        Line::from(spans)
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
        let columns = area.width.saturating_sub(LABEL_CELLS + 1) / CELLS;
        for place in 0..self.a.len().min(usize::from(columns)) {
            let column = Rect {
                x: area.x + LABEL_CELLS + place as u16 * CELLS,
                width: CELLS,
                ..area
            };

            let (change, is_changed) = self.change(place);
            let cells = [
                (self.a[place].name.to_owned(), styles.text.heading),
                (self.a[place].shown(), styles.text.plain),
                (self.b[place].shown(), styles.text.plain),
                (change, self.change_style(is_changed)),
            ];
            for (row, (words, style)) in (0..).zip(cells) {
                text::put_right(buffer, column, row, &words, style);
            }
        }
    }
}

impl Widget for &Difference<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        let area = area.intersection(buffer.area);
        if area.height >= TABLE_LINES {
            self.table(area, buffer);
        } else if !area.is_empty() {
            text::put_line(buffer, area, 0, &self.line(area.width));
        }
    }
}

/// The row under a pane: its main figure in both branches, where there are two.
pub fn row(scene: &Scene<'_>, pane: Pane, width: u16) -> Option<Line<'static>> {
    let both = Difference::in_figures(scene, |scene| vec![of_pane(scene, pane)])?;
    let mut line = both.line(width);
    line.spans[0].content = "B-A".into();
    let values = format!("  A {}, B {}", both.a[0].shown(), both.b[0].shown());
    if line.width() + values.len() <= usize::from(width) {
        line.push_span(Span::styled(values, scene.theme().styles.text.dim));
    }
    Some(line)
}

impl Figure {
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

/// What a branch has come to, the most telling first.
fn figures(scene: &Scene<'_>) -> Vec<Figure> {
    vec![
        of_pane(scene, Pane::Ledger),
        of_pane(scene, Pane::Fill),
        Figure::count("failed", total(scene, |of| of.records_failed)),
        Figure::count("refused", total(scene, |of| of.records_refused)),
        of_pane(scene, Pane::Wait),
        Figure::count("sent", total(scene, |of| of.records_sent)),
        of_pane(scene, Pane::Warnings),
        of_pane(scene, Pane::Partitions),
    ]
}

/// The main figure of a pane.
fn of_pane(scene: &Scene<'_>, pane: Pane) -> Figure {
    let (simulation, insight) = (scene.session.simulation(), scene.session.insight());
    match pane {
        Pane::Fill => Figure {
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
        Pane::Wait => Figure {
            name: "true wait",
            show: number::ratio,
            value: scene.producer().and_then(|producer| {
                scene.recent(Metric::own(producer, OwnFigure::TrueWaitShare), WAIT_SPAN)
            }),
        },
        Pane::Partitions => Figure::count("appended", appended(scene)),
        Pane::Markers if insight.groups().is_empty() => {
            let views = simulation.partition_views();
            Figure::count(
                "behind the LSO",
                views
                    .iter()
                    .map(|view| view.high_watermark.saturating_sub(view.last_stable_offset))
                    .sum(),
            )
        }
        Pane::Markers => Figure::count(
            "lag",
            insight.groups().iter().filter_map(GroupView::lag).sum(),
        ),
        Pane::Cluster => {
            let brokers = (0..scene.config().brokers.len())
                .map(|place| simulation.broker(BrokerIndex(place as u16)));
            Figure::count(
                "running",
                brokers
                    .filter(|view| view.state == BrokerState::Running)
                    .count() as u64,
            )
        }
        Pane::Warnings => Figure::count("warnings", insight.warnings().active().count() as u64),
        Pane::Events => Figure::count("events", insight.log().seen()),
        Pane::Expectations => Figure::count(
            "held",
            insight
                .judgements()
                .iter()
                .filter(|one| one.outcome == Outcome::Held)
                .count() as u64,
        ),
        Pane::Ledger => Figure::count("acked", total(scene, |of| of.records_acked)),
    }
}

fn total(scene: &Scene<'_>, of: fn(&ProducerTotals) -> u64) -> u64 {
    let producers = (0..scene.config().producers.len()).map(|place| ProducerIndex(place as u16));
    producers
        .map(|producer| of(&scene.session.simulation().producer_totals(producer)))
        .sum()
}

/// Records in all logs.
fn appended(scene: &Scene<'_>) -> u64 {
    // Not those of the last sample: they would be behind what is acknowledged.
    let partitions = scene.session.simulation().partition_views();
    let records = partitions.iter().map(|partition| partition.records_in);
    records.sum()
}
