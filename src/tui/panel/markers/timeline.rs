//! The default view of the dashboard's transaction markers pane: transactions on a time axis, with
//! a lane for each producer, coordinator and partition.
//!
//! ```text
//! a           IB●╌╌╌╌ paused ╌╌╌╌AF╌╌╌╌╌╌✗··  fenced, epoch 0
//! b                              IB●COMMIT··  idle, epoch 3
//! coordinator IB━━━━━━ open ━━━━━PAIBPC·····  CompleteCommit
//! fares-2      ●░░░░░ LSO<HW ░░░░A·●COMMIT··  LSO=HW 44
//!             0s──────────20s───────────40s─
//! ```

mod row;
mod strip;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::{Markers, NONE};
use crate::compact::SortedSet;
use crate::insight::transaction_history::{Activity, LANES_MAX};
use crate::sim::view::TransactionView;
use crate::tui::panel::{Panel, list};
use crate::tui::render::layout::below;
use crate::tui::render::scene::Scene;
use crate::tui::state::model::Extent;
use crate::tui::state::pane::Pane;
use crate::tui::style::shorten::Shortener;
use crate::tui::style::text;
use crate::tui::widget::chart::TimeAxis;
use crate::tui::widget::legend;
use row::{Row, Subject};
use strip::{Scale, Symbol};

const NAME_CELLS_MAX: u16 = 24;
/// Cells that a legend with the usual symbols takes.
const LEGEND_CELLS: u16 = 115;
/// With this many rows to spare, the offset view is shown as well.
const OFFSETS_ROWS_MIN: u16 = 10;

/// Up to this many partitions ask for a row with their LSO lag.
const LAG_ROWS_WANTED: usize = 3;

/// The rows that the lanes so far, the axis and the legend need.
pub(crate) fn rows(scene: &Scene<'_>) -> usize {
    let history = scene.session.insight().transaction_history();
    let lag_rows = Some(history.partitions.len())
        .filter(|&it| it <= LAG_ROWS_WANTED)
        .unwrap_or(0);
    match history.producers.len() {
        0 => 0,
        producers => {
            producers
                + history.coordinators.len().max(1)
                + history.partitions.len().max(1)
                + lag_rows
                + 3
        }
    }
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
}

impl<'a> Timeline<'a> {
    pub(crate) fn read(scene: &'a Scene<'a>, area: Rect) -> Self {
        let groups = row::groups(scene);
        let lanes = groups.iter().map(Vec::len).sum::<usize>() as u16;
        let partitions = groups[2].len() as u16;
        let is_full = scene.session.insight().transaction_history().is_full();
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
        let mut footer = Vec::new();
        if take(is_full.into()) > 0 {
            let note = format!("limited to {LANES_MAX} lanes of each kind");
            footer.push(Line::styled(note, scene.theme().styles.text.dim));
        }
        page += take(lanes - page);
        axis_height += take(1);
        let has_lag_rows = take(partitions) == partitions;
        let mut rows = Vec::new();
        for row in row::arrange(groups, page.into()) {
            let (subject, lane) = (row.subject, row.lane);
            rows.push(row);
            if has_lag_rows && let Subject::Partition(partition) = subject {
                rows.push(Row {
                    subject: Subject::Lag(partition),
                    name: "  LSO lag".to_owned(),
                    lane,
                });
                page += 1;
            }
        }
        if spare >= OFFSETS_ROWS_MIN {
            let height = spare - 2;
            let offsets = Markers::read(scene, Rect { height, ..area }).lines;
            if offsets.len() <= height.into() {
                let heading = Line::styled("By offset", scene.theme().styles.text.heading);
                footer.extend([Line::default(), heading].into_iter().chain(offsets));
            }
        }
        Self {
            scene,
            transactions: super::transactions(scene),
            rows,
            page,
            axis_height,
            legend_height,
            footer,
        }
    }

    fn lag_line(&self, row: &Row<'_>, scale: Scale) -> Line<'static> {
        let Some(lag) = &row.lane.lag else {
            return Line::default();
        };
        let theme = self.scene.theme();
        let levels = theme.glyphs.levels;
        let columns = lag.columns(scale.window.from, scale.window.to, scale.cells.into());
        let bars = columns.iter().map(|bucket| {
            let level = (bucket.max / lag.total().max * levels.len() as f64).ceil() as usize;
            level.checked_sub(1).map_or(" ", |level| levels[level])
        });
        Line::styled(bars.collect::<String>(), theme.styles.tone.warn)
    }

    /// As much of a row's status as fits.
    fn status(&self, row: &Row<'_>, width: u16) -> Line<'static> {
        let mut items = row.status(self.scene, &self.transactions).into_iter();
        let mut line: Line<'_> = items.next().into_iter().collect();
        for item in items {
            if line.width() + 2 + item.width() > width.into() {
                break;
            }
            line.extend([Span::styled(", ", item.style), item]);
        }
        line
    }

    /// Explains the symbols on screen; the most important first if not all fit.
    fn draw_legend(&self, mut symbols: SortedSet<Symbol>, area: Rect, buffer: &mut Buffer) {
        let theme = self.scene.theme();
        symbols.remove(&Symbol::One(Activity::Idle));
        let keys = symbols.iter().map(|symbol| symbol.appearance(theme));
        let mut lines = legend::keys(theme, area.width, keys.clone());
        if lines.len() > self.legend_height.into() {
            lines = legend::keys(theme, area.width, keys.rev());
        }
        for (y, line) in (0..self.legend_height).zip(&lines) {
            text::put_line(buffer, area, y, line);
        }
        for (y, line) in (self.legend_height..area.height).zip(&self.footer) {
            text::put_line_cut(buffer, area, y, line, theme.glyphs.ellipsis);
        }
    }

    fn cells(&self, row: &Row<'_>, scale: Scale) -> Vec<Option<Symbol>> {
        let has_lag_row = matches!(
            self.rows.last().map(|row| row.subject),
            Some(Subject::Lag(_))
        );
        let shown = |symbol| match symbol {
            Symbol::One(Activity::Stalled) => Symbol::One(Activity::Unstable),
            other => other,
        };
        // The pause may be the fault that a blind rehearsal asks for.
        let hidden = self.scene.is_secret().then_some(Activity::Paused);
        let cells = strip::layout(row.lane, scale, has_lag_row, hidden);
        cells.into_iter().map(|cell| cell.map(shown)).collect()
    }

    /// The columns of names, lanes and status.
    fn columns(&self, area: Rect) -> [Rect; 3] {
        let widest = text::widest(self.rows.iter().map(|row| row.name.as_str()));
        let names = widest.clamp(9, NAME_CELLS_MAX).min(area.width / 3);
        let status = match area.width {
            0..56 => 0,
            56..100 => 16,
            width => width * 3 / 10,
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
    fn value(&self, _width: u16) -> Line<'static> {
        let is_transactional = self.scene.config().is_transactional();
        let counts = is_transactional.then(|| super::counts(self.scene, &self.transactions));
        super::title(self.scene.theme(), counts)
    }

    fn extent(&self, _area: Rect) -> Extent {
        list(self.rows.len(), self.page)
    }

    fn height(&self, _area: Rect) -> u16 {
        if self.rows.is_empty() {
            return 1;
        }
        self.page + self.axis_height + self.legend_height + self.footer.len() as u16
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let (scene, area) = (self.scene, area.intersection(buffer.area));
        let theme = scene.theme();
        let (styles, ellipsis) = (theme.styles.text, theme.glyphs.ellipsis);
        if self.rows.is_empty() || area.is_empty() {
            let note = match scene.filter(Pane::Markers) {
                _ if !scene.config().is_transactional() => NONE,
                Some(_) => "no lane matches the filter",
                None => "no transactions yet",
            };
            text::put(buffer, area, (0, 0), note, styles.dim);
            return;
        }
        let [names, plot, status] = self.columns(area);
        let window = scene.window();
        let scale = Scale {
            window,
            now: scene.now(),
            cells: plot.width,
        };
        let all = self.rows.iter().map(|row| row.name.as_str());
        let shortener = Shortener::of(all, names.width, ellipsis);
        let hidden = self.extent(area).scroll_max();
        let first = scene.model.scroll[Pane::Markers.index()].min(hidden);
        let mut symbols = SortedSet::new();
        for (y, row) in (0..self.page).zip(&self.rows[first.into()..]) {
            let style = match row.subject {
                Subject::Producer(_) => styles.strong,
                Subject::Coordinator(_) => styles.accent,
                Subject::Partition(_) => styles.plain,
                Subject::Lag(_) => styles.dim,
            };
            let line = if let Subject::Lag(_) = row.subject {
                self.lag_line(row, scale)
            } else {
                let cells = self.cells(row, scale);
                symbols.extend(cells.iter().flatten().copied());
                strip::line(&cells, theme)
            };
            text::put(
                buffer,
                names,
                (0, y),
                &shortener.fit(&row.name, names.width),
                style,
            );
            text::put_line(buffer, plot, y, &line);
            if status.width > 0 {
                text::put_line_cut(buffer, status, y, &self.status(row, status.width), ellipsis);
            }
        }
        if first < hidden {
            let more = format!("{}{} more", theme.glyphs.more_below, hidden - first);
            text::put(buffer, names, (0, self.page), &more, styles.dim);
        }
        let axis = Rect {
            height: self.axis_height,
            ..below(plot, self.page)
        };
        let marks = &scene.marks;
        TimeAxis {
            theme,
            window,
            marks,
        }
        .draw(axis.intersection(area), buffer);
        self.draw_legend(symbols, below(area, self.page + self.axis_height), buffer);
    }
}
