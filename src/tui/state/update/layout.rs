//! Stores the sizes that the renderer has measured, which limit scrolling and selection.

use ratatui::layout::{Rect, Size};

use crate::sim::time::SimSpan;
use crate::tui::state::listing::Listing;
use crate::tui::state::model::{Extent, Model};
use crate::tui::state::view::selection::RowKey;

pub(crate) enum LayoutMsg {
    /// The size of the terminal, on which the other measurements depend.
    Area(Rect),
    Content {
        /// The length of the whole time axis.
        axis_span: SimSpan,
        /// The number of views of the focused pane.
        views: usize,
        /// The inside of the console, if it is shown.
        console: Option<Size>,
        overlay: Extent,
        /// Cells by which the overlay can scroll sideways.
        overlay_left_max: u16,
        /// The focused pane and the row on each of its lines, if it is shown.
        focused: Option<(Extent, Listing, Vec<RowKey>)>,
    },
}

pub(super) fn update(model: &mut Model, message: LayoutMsg) {
    match message {
        LayoutMsg::Area(area) => model.area = area,
        LayoutMsg::Content {
            axis_span,
            views,
            console,
            overlay,
            overlay_left_max,
            focused,
        } => {
            let view = model.view_mut();
            view.axis_span = Some(axis_span);
            view.views = views;
            view.sheet_left_max = overlay_left_max;
            if let Some((console, size)) = view.console.as_mut().zip(console) {
                console.measure(size);
            }
            model.layer_extent = overlay;
            if model.view().is_watching {
                model.sheet_scroll = model.sheet_scroll.min(overlay.scroll_max());
            }
            if let Some((extent, listing, rows)) = focused {
                model.extents[model.focus.index()] = extent;
                model.listing = listing;
                model.view_mut().rows = rows;
                model.reveal_selection();
            }
        }
    }
}
