//! The dashboard's four main panes in operator (on-call) mode: buffer fill, wait ratio, partitions
//! and transactions, as tables of a [`Board`]'s scraped metrics.
//!
//! Invariant: the scene serves only to build a pane. A pane holds only the board and UI
//! state, so it cannot read the simulation.

mod columns;
pub(in crate::tui) mod lanes;

use std::borrow::Cow;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use super::{Panel, highlight, list};
use crate::command::screen::pane::Pane;
use crate::insight::observation::overview::board::{Board, BoardMetric, Table};
use crate::text::number;
use crate::tui::layout::{below, right_of};
use crate::tui::scene::Scene;
use crate::tui::state::listing::{Listing, Order};
use crate::tui::state::scroll::Extent;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use crate::tui::widget::table::{self, Column, total_cells};
use columns::{Cell, Spec};

/// Names are shortened to no fewer cells than this.
const NAME_CELLS_MIN: u16 = 9;
const TEXT_CELLS_MAX: u16 = 24;
/// Optional columns leave this many cells to the notes.
const NOTE_CELLS: u16 = 18;
/// From this height on, a long table leaves a third of the pane to the lanes of one row.
const CHARTED_HEIGHT_MIN: u16 = 16;
/// The maximum number of rows that plain mode prints.
const PLAIN_ROWS_MAX: u16 = 50;

#[derive(Debug)]
pub(in crate::tui) struct BoardPane<'a> {
    board: &'a Board,
    table: Table,
    spec: &'static Spec,
    /// The rows that pass the filter, in the order shown.
    rows: Cow<'a, [usize]>,
    scroll: u16,
    /// The row of the selected producer, and whether it is pinned.
    selected: Option<(usize, bool)>,
    theme: &'a Theme,
}

/// The pane, if it shows a table of the board.
pub(in crate::tui) fn read<'a>(
    scene: &'a Scene<'a>,
    pane: Pane,
    area: Rect,
) -> Option<BoardPane<'a>> {
    let (board, table) = scene.table(pane)?;
    let spec = Spec::of(table);
    let order = scene.model.panes[pane].order;
    let count = board.len(table);
    let sorted_by = order.column.and_then(|it| Some(spec.metrics().nth(it)?.1));
    let mut rows: Cow<'_, [usize]> =
        if order == Order::default() && count > rows_fitting(area).into() {
            board.worst_first(table).into()
        } else {
            let value = |row| {
                sorted_by
                    .and_then(|it| board.value(it, row))
                    .unwrap_or(-1.0)
            };
            let values: Vec<f64> = (0..count).map(value).collect();
            let order = Order {
                column: Some(0),
                ..order
            };
            order.places(&values, &[("", |it| *it)]).into()
        };
    if let Some(filter) = scene.filter(pane) {
        rows.to_mut()
            .retain(|&row| filter.is_found_in(&board.name(table, row)));
    }
    let selected = scene.producer_row().filter(|_| table.is_of_producers());
    Some(BoardPane {
        board,
        table,
        spec,
        rows,
        scroll: scene.model.panes[pane].scroll,
        selected: selected.map(|row| (row, scene.model.panes.is_pinned())),
        theme: scene.theme(),
    })
}

/// The rows that fit below the headings.
const fn rows_fitting(area: Rect) -> u16 {
    if area.height < CHARTED_HEIGHT_MIN {
        area.height.saturating_sub(1)
    } else {
        area.height - area.height / 3 - 2
    }
}

impl BoardPane<'_> {
    /// A line for each of the worst rows, for plain mode.
    pub(in crate::tui) fn lines(&self) -> Vec<String> {
        let line = |&row: &usize| {
            let cells = self.spec.columns.iter().filter_map(|&(heading, cell)| {
                Some(format!("{heading} {}", self.cell(cell, row)?.0))
            });
            let cells: Vec<_> = cells.chain(self.note(row).map(str::to_owned)).collect();
            format!("{}: {}", self.name(row), cells.join(", "))
        };
        let worst = self.board.worst_first(self.table);
        let mut lines: Vec<_> = worst.iter().take(PLAIN_ROWS_MAX.into()).map(line).collect();
        if worst.len() > lines.len() {
            lines.push(format!("and {} more", worst.len() - lines.len()));
        }
        lines
    }

    /// The text of the Sources sheet: where the values come from, with the `query` for each.
    pub(in crate::tui) fn sources(&self) -> String {
        let query =
            |(heading, metric)| format!("{heading}: query {}", self.board.expression(metric));
        let queries = self.spec.metrics().map(query);
        let paragraphs: Vec<_> = [self.spec.about.to_owned()]
            .into_iter()
            .chain(queries)
            .collect();
        paragraphs.join("\n\n")
    }

    fn name(&self, row: usize) -> String {
        text::visible(&self.board.name(self.table, row)).into_owned()
    }

    fn span(&self, cell: Cell, row: usize) -> Span<'static> {
        let styles = self.theme.styles;
        let glyphs = self.theme.glyphs;
        match self.cell(cell, row) {
            None => Span::styled(glyphs.none, styles.text.dim),
            Some((text, true))
                if matches!(cell, Cell::Metric(BoardMetric::Isr))
                    && self.board.is_under_min_isr(row) =>
            {
                Span::styled(format!("{}{text}", glyphs.failed), styles.tone.bad)
            }
            Some((text, true)) => Span::styled(format!("{}{text}", glyphs.alert), styles.tone.warn),
            Some((text, false)) => Span::styled(text, styles.text.plain),
        }
    }

    /// Draws the columns that fit, and returns their width. A number is never cut: names are
    /// shortened, and then whole columns are left out.
    fn draw_table(&self, rows: &[usize], area: Rect, buffer: &mut Buffer) -> u16 {
        let name = |&row: &usize| vec![Span::styled(self.name(row), self.theme.styles.text.plain)];
        let mut lines: Vec<_> = rows.iter().map(name).collect();
        let names = text::widest(lines.iter().map(|it| &*it[0].content)).min(area.width / 2);
        let subject = if self.table.is_of_producers() {
            "producer"
        } else {
            "partition"
        };
        // `2 of 5` replaces the first heading, because a narrow title has no room for it.
        let share = (rows.len() < self.rows.len())
            .then(|| format!("{} of {}", rows.len(), self.rows.len()));
        let least = share.as_deref().map_or(0, text::width).max(NAME_CELLS_MIN);
        let mut columns = vec![Column::words(
            share.as_ref().map_or(subject, |_| ""),
            names.max(least),
        )];
        for (index, &(heading, cell)) in self.spec.columns.iter().enumerate() {
            let spans: Vec<_> = rows.iter().map(|&row| self.span(cell, row)).collect();
            let cells = text::widest(spans.iter().map(|it| &*it.content).chain([heading]));
            let column = match cell {
                Cell::Group | Cell::TransactionalId | Cell::State => {
                    Column::words(heading, cells.min(TEXT_CELLS_MAX))
                }
                _ => Column::numbers(heading, cells),
            };
            if index >= self.spec.essential {
                if rows.iter().all(|&row| self.cell(cell, row).is_none()) {
                    continue;
                }
                if total_cells(&columns) + 1 + column.cells + NOTE_CELLS > area.width {
                    break;
                }
            }
            columns.push(column);
            for (line, span) in lines.iter_mut().zip(spans) {
                line.push(span);
            }
        }
        let excess = total_cells(&columns).saturating_sub(area.width);
        columns[0].cells = columns[0].cells.saturating_sub(excess).max(least);
        table::Table::new(self.theme, &columns, &lines).render(area, buffer);
        let style = self.theme.styles.text.accent;
        text::put(buffer, area, (0, 0), &share.unwrap_or_default(), style);
        total_cells(&columns)
    }

    /// The title's parts: the selected producer, or totals over all rows.
    fn summary(&self) -> Vec<String> {
        let board = self.board;
        let transactions = self.board.transactions();
        let count = |count: usize, what| format!("{} {what}", number::count(count as u64));
        let mut parts = match (self.table, self.selected) {
            (_, Some((row, is_pinned))) => {
                let pinned = is_pinned.then(|| "pinned".to_owned());
                [self.name(row)].into_iter().chain(pinned).collect()
            }
            _ if !board.has_metadata() => vec!["no data".to_owned()],
            (Table::Partitions, _) => [
                (board.total(BoardMetric::Offline), "offline"),
                (
                    board.total(BoardMetric::UnderReplicated),
                    "under-replicated",
                ),
            ]
            .into_iter()
            .filter(|it| it.0 > 0)
            .map(|it| count(it.0, it.1))
            .collect(),
            (Table::Transactions, _) if transactions.listed == 0 => vec!["none listed".to_owned()],
            (Table::Transactions, _) => vec![
                count(transactions.ongoing, "ongoing"),
                count(transactions.listed, "listed"),
            ],
            (Table::Fill | Table::Wait, None) => Vec::new(),
        };
        // It comes first, because a narrow title must not show incomplete totals without it.
        let unscraped = board.total(BoardMetric::UnscrapedLeaders);
        if unscraped > 0 && !self.table.is_of_producers() {
            let brokers = if unscraped == 1 { "broker" } else { "brokers" };
            parts.insert(0, format!("no data from {}", count(unscraped, brokers)));
        }
        parts
    }
}

impl Panel for BoardPane<'_> {
    fn value(&self, width: u16) -> Line<'static> {
        let mut parts = self.summary();
        while text::width(&parts.join(", ")) > width {
            parts.pop();
        }
        Span::styled(parts.join(", "), self.theme.styles.text.dim).into()
    }

    fn extent(&self, area: Rect) -> Extent {
        list(self.rows.len(), rows_fitting(area))
    }

    fn height(&self, area: Rect) -> u16 {
        self.extent(area).lines.min(rows_fitting(area)) + 1
    }

    fn listing(&self) -> Listing {
        Listing::Table(self.spec.metrics().map(|it| it.0).collect())
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let extent = self.extent(area);
        let area = area.intersection(buffer.area);
        let first = usize::from(self.scroll.min(extent.scroll_max()));
        let rows = &self.rows[first..self.rows.len().min(first + usize::from(extent.visible))];
        if rows.is_empty() {
            let has_rows = self.board.len(self.table) > 0;
            let text = if has_rows {
                "no matching rows"
            } else {
                "no data"
            };
            text::put(buffer, area, (0, 0), text, self.theme.styles.text.dim);
            return;
        }
        let width = self.draw_table(rows, area, buffer);
        let selected = self.selected.map(|it| it.0);
        for (line, &row) in below(area, 1).rows().zip(rows) {
            let note = self.theme.dim(self.note(row).unwrap_or_default()).into();
            let ellipsis = self.theme.glyphs.ellipsis;
            text::put_line_cut(buffer, right_of(line, width + 1), 0, &note, ellipsis);
            if selected == Some(row) && self.board.len(self.table) > 1 {
                let width = width.min(line.width);
                highlight(buffer, self.theme, Rect { width, ..line });
            }
        }
    }
}
