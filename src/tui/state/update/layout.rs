//! Stores the sizes that the renderer has measured, which limit scrolling and selection.

use crate::tui::state::model::Model;
use crate::tui::state::msg::parts::LayoutMsg;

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
            model.panes.axis_span = Some(axis_span);
            model.panes.views = views;
            model.sheet.left_max = overlay_left_max;
            if let Some((console, size)) = model.console.as_mut().zip(console) {
                console.measure(size);
            }
            model.sheet.extent = overlay;
            if model.sheet.is_watching {
                model.sheet.scroll = model.sheet.scroll.min(overlay.scroll_max());
            }
            if let Some((extent, listing, rows)) = focused {
                model.panes.focused_mut().extent = extent;
                model.panes.listing = listing;
                model.panes.rows = rows;
                model.panes.reveal_selection();
            }
        }
    }
}
