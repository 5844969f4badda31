//! The panel of every view that is a list of styled lines, such as the warnings or the events.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::{Panel, list};
use crate::tui::state::listing::Listing;
use crate::tui::state::scroll::Extent;
use crate::tui::style::text;

/// Lines that are laid out for the pane's area already.
#[derive(Debug)]
pub(super) struct TextPane {
    pub(super) value: Line<'static>,
    /// Replaces a value that is too wide for the title.
    pub(super) short_value: Option<Line<'static>>,
    /// The lines from the first visible one on.
    pub(super) lines: Vec<Line<'static>>,
    /// The number of lines through which the pane scrolls.
    pub(super) length: usize,
    pub(super) listing: Listing,
    /// Ends a line that is too wide. Wrapped text needs none.
    pub(super) ellipsis: &'static str,
}

impl TextPane {
    /// One page of a list of `length` lines, which can be filtered.
    pub(super) fn page(
        value: impl Into<Line<'static>>,
        lines: Vec<Line<'static>>,
        length: usize,
    ) -> Self {
        Self {
            value: value.into(),
            short_value: None,
            lines,
            length,
            listing: Listing::Lines,
            ellipsis: "",
        }
    }

    /// All lines of a list, scrolled to `first` or as near to it as `area` allows.
    pub(super) fn scrolled(
        value: impl Into<Line<'static>>,
        mut lines: Vec<Line<'static>>,
        first: usize,
        area: Rect,
    ) -> Self {
        let length = lines.len();
        lines.drain(..first.min(list(length, area.height).scroll_max().into()));
        Self::page(value, lines, length)
    }

    /// The same without a filter.
    pub(super) fn unfiltered(self) -> Self {
        Self {
            listing: Listing::None,
            ..self
        }
    }
}

impl Panel for TextPane {
    fn value(&self, width: u16) -> Line<'static> {
        let short = self.short_value.as_ref();
        let short = short.filter(|_| self.value.width() > width.into());
        short.unwrap_or(&self.value).clone()
    }

    fn extent(&self, area: Rect) -> Extent {
        list(self.length, area.height)
    }

    fn listing(&self) -> Listing {
        self.listing.clone()
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        for (row, line) in (0..area.height).zip(&self.lines) {
            text::put_line_cut(buffer, area, row, line, self.ellipsis);
        }
    }
}
