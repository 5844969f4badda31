//! The transaction markers pane for scripts: their calls on an axis by event, with a row for each
//! producer, coordinator and partition. The transactions of loads have `lanes` instead.
//!
//! ```text
//! a            init begin ●╌╌ paused ╌╌╌ABORT FENCED╌╌╌╌╌╌╌error··  fenced by b, epoch 0
//! b                                     init···begin ●COMMIT······  idle, epoch 3
//! txn.id fares ·····━━━━━━━━ open ━━━━━━ABORT··━━━━━━━COMMIT······  committed, epoch 3
//! fares-2           ●░░░ readers wait ░░ABORT··●░░░░░░COMMIT······  not blocked
//!              0.1s─1s──────────────────31.1s──33s────34s──41s────  not to scale
//! ```

mod blocker;
mod coordinator;
pub(in crate::tui::panel) mod lanes;
mod row;
mod scale;
mod strip;
mod symbol;

use std::cell::OnceCell;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use crate::command::screen::pane::Pane;
use crate::compact::SortedSet;
use crate::insight::observation::transaction_history::LANES_MAX;
use crate::sim::view::TransactionView;
use crate::tui::layout::below;
use crate::tui::panel::partition_log::LogPane;
use crate::tui::panel::{Panel, events, list};
use crate::tui::scene::Scene;
use crate::tui::state::scroll::Extent;
use crate::tui::state::steady::Part;
use crate::tui::style::shorten::Shortener;
use crate::tui::style::text;
use crate::tui::widget::legend;
use crate::tui::widget::time_axis::{Mark, MarkKind};
use row::{Row, Subject};
use scale::Scale;
use strip::Bins;
use symbol::Symbol;

const NAME_CELLS_MAX: u16 = 24;
/// Cells that a legend with the usual symbols takes.
const LEGEND_CELLS: u16 = 100;
/// With this many rows to spare, the log view is shown as well.
const OFFSETS_ROWS_MIN: u16 = 10;

/// The lines of the axis, the legend and the note on what blocks consumers.
pub(crate) const MARGIN_LINES: usize = 4;

/// What blocks readers, how each id finds its coordinator, and whether lanes are left out.
fn notes(scene: &Scene<'_>, ids: &[TransactionView], width: u16) -> Vec<Line<'static>> {
    let theme = scene.theme();
    let blocked = Symbol::Stalled.appearance(theme);
    let mark = (blocked.glyph, blocked.style);
    let marked = |note: String| text::marked(mark, &note, theme.styles.text.plain, width);
    let mut lines = blocker::note(scene).map_or_else(Vec::new, marked);
    lines.extend(coordinator::notes(scene, ids, width));
    if scene.session.insight().transaction_history().is_full() {
        lines.push(
            theme
                .dim(format!("limited to {LANES_MAX} lanes of each kind"))
                .into(),
        );
    }
    lines
}

/// The latest exception and the log view, as far as they fit into an area of this size.
fn details(scene: &Scene<'_>, Rect { width, height, .. }: Rect) -> Vec<Line<'static>> {
    let mut lines = events::latest_exception(scene, None, width, height);
    let spare = height - lines.len() as u16;
    if spare >= OFFSETS_ROWS_MIN {
        let heading = Line::styled("By offset", scene.theme().styles.text.heading);
        lines.extend([Line::default(), heading]);
        lines.extend(LogPane::read(scene, Rect::new(0, 0, width, spare - 2)).lines);
    }
    lines
}

#[derive(Debug)]
pub(crate) struct Timeline<'a> {
    scene: &'a Scene<'a>,
    transactions: Vec<TransactionView>,
    rows: Vec<Row<'a>>,
    /// How many rows are visible at once.
    page: u16,
    axis_height: u16,
    legend_height: u16,
    /// Lines below the legend.
    footer: Vec<Line<'static>>,
    /// The size of what is left below them.
    spare: Rect,
    details: OnceCell<Vec<Line<'static>>>,
}

impl<'a> Timeline<'a> {
    pub(crate) fn read(scene: &'a Scene<'a>, area: Rect) -> Self {
        let groups = row::groups(scene);
        let transactions = super::transactions(scene);
        let lanes = groups.iter().map(Vec::len).sum::<usize>() as u16;
        // Rows are handed out in order of importance.
        let mut spare = area.height;
        let mut take = |wanted: u16| {
            let taken = wanted.min(spare);
            spare -= taken;
            taken
        };
        let mut page = take(lanes.min(3));
        let mut axis_height = take(1);
        let mut legend_height = take(1);
        page += take(lanes.min(6) - page);
        legend_height += take((LEGEND_CELLS / area.width.max(1)).min(3));
        let mut footer = notes(scene, &transactions, area.width);
        footer.truncate(take(footer.len() as u16).into());
        page += take(lanes - page);
        axis_height += take(1);
        let rows = row::arrange(scene, groups, page.into());
        Self {
            scene,
            transactions,
            rows,
            page,
            axis_height,
            legend_height,
            footer,
            spare: Rect::new(0, 0, area.width, spare),
            details: OnceCell::new(),
        }
    }

    /// Only drawing needs them.
    fn details(&self) -> &[Line<'static>] {
        self.details.get_or_init(|| details(self.scene, self.spare))
    }

    /// Draws the axis, a legend of the glyphs on screen, and the footer. The legend may take the
    /// second row of the axis, and has the most important glyphs first if it still does not fit.
    fn draw_below(
        &self,
        scale: &Scale,
        symbols: &SortedSet<Symbol>,
        area: Rect,
        buffer: &mut Buffer,
    ) {
        let scene = self.scene;
        let theme = self.scene.theme();
        let window = scene.window();
        let is_shown = |mark: &Mark| {
            mark.kind != MarkKind::Harm && (window.from..=window.to).contains(&mark.at)
        };
        let marks: Vec<_> = scene.marks.iter().copied().filter(is_shown).collect();
        let kinds = [
            (MarkKind::Fault, "fault or command"),
            (MarkKind::Page, "page"),
            (MarkKind::Step, "step"),
        ];
        let of_marks = kinds
            .into_iter()
            .filter(|(kind, _)| marks.iter().any(|mark| mark.kind == *kind))
            .map(|(kind, name)| (kind.look(theme).0, name, kind.look(theme).1));
        let of_lanes = symbols.iter().map(|symbol| symbol.appearance(theme));
        let mut keys: Vec<_> = of_lanes
            .map(|key| (key.glyph, key.name, key.style))
            .collect();
        let of_lanes = keys.len();
        keys.extend(of_marks);
        let mut lines = legend::keys(theme, area.width, keys.clone());
        let is_crowded = lines.len() > self.legend_height.into();
        let axis_height = if is_crowded {
            self.axis_height.min(1)
        } else {
            self.axis_height
        };
        let end = self.axis_height + self.legend_height;
        if lines.len() > usize::from(end - axis_height) {
            keys[..of_lanes].reverse();
            lines = legend::keys(theme, area.width, keys);
        }
        let [_, plot, status] = self.columns(Rect {
            height: axis_height.min(area.height),
            ..area
        });
        if !plot.is_empty() {
            scale.draw(scene, &marks, plot, buffer);
        }
        if !scale.is_linear() {
            let at = (0, axis_height.saturating_sub(1));
            text::put(buffer, status, at, "not to scale", theme.styles.text.dim);
        }
        for (y, line) in (axis_height..end).zip(&lines) {
            text::put_line(buffer, area, y, line);
        }
        for (y, line) in (end..area.height).zip(self.footer.iter().chain(self.details())) {
            text::put_line_cut(buffer, area, y, line, theme.glyphs.ellipsis);
        }
    }

    /// The columns of names, lanes and status.
    fn columns(&self, area: Rect) -> [Rect; 3] {
        let widest = text::widest(self.rows.iter().map(|row| row.name.as_str()));
        let names = widest
            .min(area.width / 4)
            .clamp(9, NAME_CELLS_MAX)
            .min(area.width / 3);
        let status = match area.width {
            0..56 => 0,
            56..100 => 17,
            width => width / 4,
        };
        let column = |x: u16, width| Rect {
            x: area.x + x,
            width,
            ..area
        };
        [
            column(0, names),
            column(names + 1, area.width.saturating_sub(names + 1 + status)),
            column(area.width - status + 1, status.saturating_sub(1)),
        ]
    }
}

impl Panel for Timeline<'_> {
    fn value(&self, width: u16) -> Line<'static> {
        let mut title = super::title(self.scene, &self.transactions);
        let fits = |it: &Span<'_>| title.width() + it.width() <= width.into();
        let version = super::version(self.scene).filter(fits);
        title.spans.splice(..0, version);
        title
    }

    fn extent(&self, _area: Rect) -> Extent {
        list(self.rows.len(), self.page)
    }

    fn height(&self, _area: Rect) -> u16 {
        if self.rows.is_empty() {
            return 1;
        }
        let below = self.footer.len() + self.details().len();
        self.page + self.axis_height + self.legend_height + below as u16
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let scene = self.scene;
        let area = area.intersection(buffer.area);
        let theme = scene.theme();
        let styles = theme.styles.text;
        let ellipsis = theme.glyphs.ellipsis;
        if self.rows.is_empty() || area.is_empty() {
            let note = match scene.filter(Pane::Markers) {
                Some(_) => "no lane matches the filter",
                None => "no transactions yet",
            };
            text::put(buffer, area, (0, 0), note, styles.dim);
            return;
        }
        let [names, plot, status] = self.columns(area);
        let bins = Bins {
            window: scene.window(),
            now: scene.now(),
            count: plot.width,
        };
        let all = self.rows.iter().map(|row| row.name.as_str());
        let shortener = Shortener::of(all, names.width, ellipsis);
        let hidden = self.extent(area).scroll_max();
        let first = scene.model.panes[Pane::Markers].scroll.min(hidden);
        let mut symbols = SortedSet::new();
        let visible = self.rows[first.into()..].iter().take(self.page.into());
        let strip = |row: &Row<'_>| row.strip(scene, &self.transactions, bins);
        let strips: Vec<_> = visible.clone().map(strip).collect();
        let scale = Scale::fitting(&strips, bins);
        for (y, (row, strip)) in (0..).zip(visible.zip(&strips)) {
            let style = match row.subject {
                Subject::Producer(_) => styles.strong,
                Subject::Coordinator(_) => styles.accent,
                Subject::Partition(_) => styles.plain,
            };
            let line = strip.line((&scale.columns, scale.detail), theme, &mut symbols);
            text::put(
                buffer,
                names,
                (0, y),
                &shortener.fit(&row.name, names.width),
                style,
            );
            text::put_line(buffer, plot, y, &line);
            if status.width > 0 {
                let line = row.status_line(scene, &self.transactions, status.width);
                text::put_line_cut(buffer, status, y, &line, ellipsis);
            }
        }
        if first < hidden {
            let more = format!("{}{} more", theme.glyphs.more_below, hidden - first);
            text::put(buffer, names, (0, self.page), &more, styles.dim);
        }
        // The state at the end of a lane changes with every frame, so the legend only grows.
        let symbols = scene.remembering(Part::Legend, |seen: &mut SortedSet<Symbol>, _| {
            seen.extend(symbols.iter().copied());
            seen.clone()
        });
        self.draw_below(&scale, &symbols, below(area, self.page), buffer);
    }
}
