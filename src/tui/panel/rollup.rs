//! The summary table of the dashboard's producers view, and the value cells that other tables
//! share. Only visible rows are formatted.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::tui::panel::{Panel, list};
use crate::tui::state::listing::Listing;
use crate::tui::state::scroll::Extent;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use crate::tui::widget::table::{Column, Table, total_cells};

#[derive(Debug)]
pub(super) struct Rollup<'a> {
    pub(super) theme: &'a Theme,
    /// The first holds names and grows into spare width. Those that do not fit are left out.
    pub(super) columns: &'static [Column],
    pub(super) visible: Vec<Vec<Span<'static>>>,
    /// The number of rows that pass the filter.
    pub(super) rows: usize,
    pub(super) listing: Listing,
    pub(super) value: String,
}

/// A formatted value: dim if zero, flagged if alarming.
pub(super) fn cell(
    theme: &Theme,
    value: f64,
    show: fn(f64) -> String,
    is_alarming: bool,
) -> Span<'static> {
    if is_alarming {
        Span::styled(
            format!("{}{}", theme.glyphs.alert, show(value)),
            theme.styles.tone.warn,
        )
    } else if value > 0.0 {
        Span::styled(show(value), theme.styles.text.plain)
    } else {
        Span::styled(show(value), theme.styles.text.dim)
    }
}

pub(super) fn no_value(theme: &Theme) -> Span<'static> {
    Span::styled(theme.glyphs.none, theme.styles.text.dim)
}

impl Panel for Rollup<'_> {
    fn value(&self, _width: u16) -> Line<'static> {
        Span::styled(self.value.clone(), self.theme.styles.text.dim).into()
    }

    fn extent(&self, area: Rect) -> Extent {
        list(self.rows, area.height.saturating_sub(1))
    }

    fn listing(&self) -> Listing {
        self.listing.clone()
    }

    fn height(&self, area: Rect) -> u16 {
        self.extent(area).lines.max(1).saturating_add(1)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let mut columns = self.columns.to_vec();
        let longest = text::widest(self.visible.iter().map(|row| &*row[0].content));
        let wanted = longest.max(columns[0].cells);
        columns[0].cells = wanted.min(area.width / 4).max(columns[0].cells);
        while columns.len() > 1 && total_cells(&columns) > area.width {
            columns.pop();
        }
        let spare = area.width.saturating_sub(total_cells(&columns));
        columns[0].cells = wanted.min(columns[0].cells + spare);
        Table::new(self.theme, &columns, &self.visible).render(area, buffer);
        if self.rows == 0 {
            text::put(
                buffer,
                area,
                (0, 1),
                "no matching rows",
                self.theme.styles.text.dim,
            );
        }
    }
}
