//! Draws one dashboard frame: the header, the panes or one expanded pane, the console, overlays and
//! the footer. Drawing changes no state but the cache in `state::steady`.

mod console;
pub(crate) mod dialog;
mod menu;
mod overlay;
mod slot;
mod tuner;

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::widgets::Widget;

use crate::session::Session;
use crate::sim::time::SimTime;
use crate::tui::layout::{self, Slot};
use crate::tui::panel::footer::Footer;
use crate::tui::panel::{self, caption, header};
use crate::tui::render::plan::Plan;
use crate::tui::scene::Scene;
use crate::tui::state::model::Model;
use crate::tui::state::msg::parts::LayoutMsg;
use crate::tui::state::scroll::Extent;
use crate::tui::style::text;
use crate::tui::widget::frame::{Grid, inside};

use overlay::Overlay;

/// A session, and its other branch if the run is forked.
pub(crate) type Branches<'a> = (&'a Session, Option<&'a Session>);

/// Draws one frame into the whole of `buffer`, and returns the cursor position if it is visible.
pub fn draw(buffer: &mut Buffer, model: &Model, branches: Branches<'_>) -> Option<Position> {
    let area = buffer.area;
    let cursor = if layout::is_large_enough(area) {
        let scene = Scene::new(model, branches.0).beside(branches.1);
        draw_scene(buffer, area, &scene)
    } else {
        draw_too_small(buffer, area, model);
        None
    };
    model.theme.finish(buffer);
    cursor
}

fn draw_scene(buffer: &mut Buffer, area: Rect, scene: &Scene<'_>) -> Option<Position> {
    let other = scene.other();
    let plan = Plan::of(area, scene);
    let dashboard = &plan.dashboard;
    header::draw(scene, dashboard.header, buffer);
    let focused = if scene.model.is_at_console() {
        Some(plan.console)
    } else {
        // A highlighted border would cut through lanes that belong together.
        let has_border = |_: &&Slot| {
            !scene.shows_lanes(scene.model.panes.focus)
                && scene.doubled_pane().is_none()
                && scene.demo().is_none()
        };
        plan.focused(scene.model)
            .filter(has_border)
            .map(|slot| slot.outline)
    };
    let summary = scene.summary();
    let doubled = plan.beside.as_ref();
    let others = [
        plan.console,
        summary,
        doubled.map_or(Rect::ZERO, |it| it.outline),
    ];
    draw_slots(buffer, &dashboard.slots, &others, focused, scene);
    let cost = (!summary.is_empty()).then(|| panel::lanes::summary::draw(scene, summary, buffer));
    if plan.console.is_empty() {
        slot::draw_bottom(buffer, &dashboard.slots, cost.flatten(), scene);
    }
    if let Some((other, doubled)) = other.as_ref().zip(doubled) {
        slot::draw(buffer, doubled, other);
    }
    console::draw(buffer, plan.console, scene.model);
    let band = layout::right_of(plan.difference, 1);
    for (row, line) in (0..).zip(panel::what_if::lines(scene, band)) {
        text::put_line_cut(buffer, band, row, &line, scene.theme().glyphs.ellipsis);
    }
    let timeline = panel::timeline::band(scene, area);
    match scene.model.end_card() {
        _ if scene.model.is_tuning() => {}
        _ if !timeline.is_empty() => panel::timeline::draw(scene, &timeline, plan.band, buffer),
        Some(_) => panel::end_card::draw(scene, plan.band, buffer),
        None => caption::draw(scene, plan.band, buffer),
    }
    let task = layout::right_of(plan.lesson, 1);
    for (row, line) in (0..).zip(panel::lesson::band(scene, task.width)) {
        text::put_line_cut(buffer, task, row, &line, scene.theme().glyphs.ellipsis);
    }
    dialog::draw(scene, &plan, buffer);
    if let Some(overlay) = Overlay::read(scene, dashboard.body) {
        overlay.draw(scene.theme(), buffer);
    }
    let footer = Footer { model: scene.model };
    if !panel::footer::draw_hint(scene.model, scene.now(), dashboard.footer, buffer) {
        (&footer).render(dashboard.footer, buffer);
    }
    footer.cursor(dashboard.footer)
}

/// Draws the panes of one branch, and the borders of the `others` beside them.
fn draw_slots(
    buffer: &mut Buffer,
    slots: &[Slot],
    others: &[Rect],
    focused: Option<Rect>,
    scene: &Scene<'_>,
) {
    let outlines: Vec<Rect> = slots
        .iter()
        .map(|slot| slot.outline)
        .chain(others.iter().copied())
        .collect();
    Grid::new(scene.theme(), &outlines, focused).render(buffer.area, buffer);
    for slot in slots {
        slot::draw(buffer, slot, scene);
    }
}

/// Records in `model` what can be scrolled, filtered and sorted on a screen of this size.
pub fn measure(model: &mut Model, branches: Branches<'_>, area: Rect) {
    model.update(LayoutMsg::Area(area).into(), branches.0);
    if !layout::is_large_enough(area) {
        return;
    }
    let scene = Scene::new(model, branches.0).beside(branches.1);
    let plan = Plan::of(area, &scene);
    let overlay = Overlay::read(&scene, plan.dashboard.body);
    let focused = plan.focused(model).map(|slot| {
        let content = inside(slot.outline);
        let (panel, rows) = panel::read_rows(&scene, model.panes.focus, content);
        (panel.extent(content), panel.listing(), rows)
    });
    let measured = LayoutMsg::Content {
        axis_span: scene.axis_end().since(SimTime::ZERO),
        views: scene.views(model.panes.focus).count(),
        console: (!plan.console.is_empty()).then(|| inside(plan.console).as_size()),
        overlay_left_max: overlay.as_ref().map_or(0, Overlay::left_max),
        overlay: overlay.map_or_else(Extent::default, |overlay| overlay.extent()),
        focused,
    };
    model.update(measured.into(), branches.0);
}

/// The full text of the open overlay, if any, laid out for `body`.
pub fn overlay_text(scene: &Scene<'_>, body: Rect) -> Option<String> {
    Overlay::read(scene, body).map(|overlay| overlay.text())
}

/// The text for the clipboard: the open overlay, the console's last output, the open dialog, or
/// else the focused pane as drawn.
pub fn copied(scene: &Scene<'_>) -> String {
    let plan = Plan::of(scene.model.area, scene);
    let pane = || {
        let slot = plan.focused(scene.model)?;
        let mut buffer = Buffer::empty(slot.outline);
        draw_slots(&mut buffer, std::slice::from_ref(slot), &[], None, scene);
        scene.theme().finish(&mut buffer);
        Some(text::of_buffer(&buffer))
    };
    let console = scene
        .model
        .console()
        .filter(|_| scene.model.is_at_console());
    overlay_text(scene, plan.dashboard.body)
        .or_else(|| Some(console?.last_output()?.to_owned()))
        .or_else(|| dialog::text(scene, plan.dashboard.body.width))
        .or_else(pane)
        .unwrap_or_default()
}

/// Shows the minimum size in a terminal that is too small.
fn draw_too_small(buffer: &mut Buffer, area: Rect, model: &Model) {
    let text = format!(
        "kdrill needs {} columns and {} rows; this terminal has {} and {}. The run \
         continues; q quits.",
        layout::WIDTH_MIN,
        layout::HEIGHT_MIN,
        area.width,
        area.height,
    );
    let style = model.theme.styles.text.plain;
    for (row, line) in (0..area.height).zip(text::wrap(&text, area.width)) {
        text::put(buffer, area, (0, row), &line, style);
    }
}
