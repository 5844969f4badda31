//! An expanded pane that has details of the displayed instant below its lanes.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Line;

use crate::tui::layout::below;
use crate::tui::panel::Panel;
use crate::tui::state::listing::Listing;
use crate::tui::state::scroll::Extent;

/// The details leave the lanes at least this many of five rows.
const LANE_FIFTHS: u16 = 2;

#[derive(Debug)]
pub(in crate::tui::panel) struct Detailed<'a> {
    pub(in crate::tui::panel) lanes: Box<dyn Panel + 'a>,
    pub(in crate::tui::panel) details: Box<dyn Panel + 'a>,
    /// As [`Self::divide`] gives them.
    pub(in crate::tui::panel) areas: [Rect; 2],
}

impl Detailed<'_> {
    /// The areas of the lanes, and of details that can fill this many `lines`.
    pub(in crate::tui::panel) fn divide(area: Rect, lines: u16) -> [Rect; 2] {
        let spare = area.height.saturating_sub(lines.saturating_add(1));
        let height = spare.max(area.height * LANE_FIFTHS / 5);
        [Rect { height, ..area }, below(area, height + 1)]
    }
}

impl Panel for Detailed<'_> {
    fn value(&self, width: u16) -> Line<'static> {
        self.lanes.value(width)
    }

    fn extent(&self, _area: Rect) -> Extent {
        match self.details.extent(self.areas[1]) {
            extent if extent.lines == 0 => self.lanes.extent(self.areas[0]),
            extent => extent,
        }
    }

    fn listing(&self) -> Listing {
        self.details.listing()
    }

    fn draw(&self, _area: Rect, buffer: &mut Buffer) {
        self.lanes.draw(self.areas[0], buffer);
        self.details.draw(self.areas[1], buffer);
    }
}
