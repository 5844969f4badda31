//! Handles the dashboard messages that change only the view, not the run: focus, scrolling, zoom,
//! sorting, presets and overlays.

use clap::ValueEnum;

use crate::command::prompt::Mode;
use crate::tui::state::listing::Listing;
use crate::tui::state::model::{Detail, Layer, Model, Notice, Rehearsing, Sheet};
use crate::tui::state::msg::{Msg, Scroll};
use crate::tui::state::pane::Pane;
use crate::tui::state::preset::Preset;
use crate::tui::state::settings::{Setting, cycle, word};
use crate::tui::state::tour;
use crate::tui::state::view::{Help, LogMove};
use crate::tui::state::zoom::Zoom;

pub(super) fn update(model: &mut Model, msg: &Msg) {
    if let Some(step) = log_move(model, msg) {
        return model.view_mut().move_log(step);
    }
    let whole = model.view().axis_span.unwrap_or(model.run);
    match *msg {
        Msg::Help => model.open(Sheet::Help),
        Msg::HelpOn(ref text) => {
            model.open(Sheet::Help);
            model.search.set(text);
        }
        Msg::FocusNext => move_focus(model, 1),
        Msg::FocusPrevious => move_focus(model, -1),
        Msg::Focus(pane) => model.focus_on(pane),
        Msg::Expand => {
            model.detail = match model.detail {
                Detail::Dashboard => Detail::Expanded,
                Detail::Expanded => Detail::Dashboard,
            };
        }
        Msg::ZoomIn => zoom_to(model, model.zoom.closer(whole)),
        Msg::ZoomOut => zoom_to(model, model.zoom.wider(whole)),
        Msg::Scroll(by) => scroll(model, by),
        Msg::ProducerNext => model.pin((model.producer + 1) % model.producers.max(1)),
        Msg::ProducerPrevious => {
            let producers = model.producers.max(1);
            model.pin((model.producer + producers - 1) % producers);
        }

        Msg::OpenFilter => open_filter(model),
        Msg::Sort => {
            let pane = model.focus.index();
            model.orders[pane] = model.orders[pane].next(model.listing.columns().len());
            model.scroll[pane] = 0;
            model.view_mut().selected = None;
        }
        Msg::Reverse => {
            let order = &mut model.orders[model.focus.index()];
            *order = order.reversed();
        }
        Msg::Preset(Preset::Overview) if !model.view().scenario_rows.is_empty() => {
            toggle_overview(model);
        }
        Msg::Preset(preset) => model.change(|settings| {
            settings.preset = if settings.preset == preset {
                Preset::Overview
            } else {
                preset
            };
        }),
        Msg::OpenSettings => model.layer = Layer::Settings(Setting::Theme),
        Msg::ValueNext => cycle_selected(model, 1),
        Msg::ValuePrevious => cycle_selected(model, -1),
        Msg::Turn(setting) => {
            model.change(|settings| settings.turn(setting, 1));
            let name = word(&setting);
            let value = model.settings.get(setting);
            model.notice = Some(Notice::Done(format!("{name} {value}")));
        }
        Msg::Tour => tour::begin(model),
        Msg::OpenCard => model.open(Sheet::Card),
        Msg::OpenBriefing => match model.rehearsing {
            Rehearsing::Not => {}
            Rehearsing::Briefing | Rehearsing::UnderWay => model.open(Sheet::Briefing),
            Rehearsing::Decided => model.open(Sheet::Debrief),
        },
        _ => {}
    }
}

/// What a key does to the log view, while that has the focus.
fn log_move(model: &Model, msg: &Msg) -> Option<LogMove> {
    let view = model.view();
    match msg {
        _ if !view.is_reading_log(model.focus) || view.front_end == Some(Mode::Plain) => None,
        Msg::ZoomIn => Some(LogMove::ZoomIn),
        Msg::ZoomOut => Some(LogMove::ZoomOut),
        Msg::ProducerPrevious => Some(LogMove::Left),
        Msg::ProducerNext => Some(LogMove::Right),
        _ => None,
    }
}

/// Switches between the overview and the scenario's own panes.
fn toggle_overview(model: &mut Model) {
    let is_overview =
        model.settings.preset == Preset::Overview && model.settings.scenario_rows().is_none();
    model.view_mut().hides_scenario_rows = !is_overview;
    model.change(|settings| settings.preset = Preset::Overview);
    if !is_overview {
        let key = model
            .settings
            .keymap
            .label_of(Msg::Preset(Preset::Overview));
        model.notice = Some(Notice::Done(format!(
            "{key} returns to the scenario's panes"
        )));
    }
}

fn move_focus(model: &mut Model, steps: isize) {
    let panes = model
        .on_call_panes()
        .unwrap_or_else(|| model.settings.panes());
    if let Some(pane) = cycle(&panes, &model.focus, steps) {
        model.focus_on(*pane);
    }
}

/// Opens the search of the open sheet, or else the filter of the focused pane, or of the events if
/// that pane has no rows.
fn open_filter(model: &mut Model) {
    if let Layer::Sheet(sheet) = &model.layer {
        model.layer = Layer::Search(sheet.clone());
        return;
    }
    if model.listing == Listing::None {
        model.focus_on(Pane::Events);
    }
    if model.filtered != model.focus {
        model.filter.take();
        model.filtered = model.focus;
    }
    model.layer = Layer::Filter;
}

fn cycle_selected(model: &mut Model, steps: isize) {
    if let Layer::Settings(setting) = model.layer {
        model.change(|settings| settings.turn(setting, steps));
    }
}

fn zoom_to(model: &mut Model, zoom: Zoom) {
    model.zoom = zoom;
    model.notice = Some(Notice::Done(format!("time axis: {}", zoom.name())));
}

fn scroll(model: &mut Model, by: Scroll) {
    let pane = model.focus;
    if model.layer == Layer::None && !model.view().rows.is_empty() {
        model.view_mut().log_moves.clear();
        model.select(if pane == Pane::Events {
            reversed(by)
        } else {
            by
        });
        return;
    }
    let is_down = matches!(by, Scroll::Down | Scroll::PageDown);
    let is_first_page = model.view().help == Help::MainKeys && model.search.is_empty();
    if model.layer == Layer::Sheet(Sheet::Help) && is_first_page && is_down {
        model.view_mut().help = Help::All;
        return;
    }
    let extent = model.extents[pane.index()];
    let layer_extent = model.layer_extent;
    let (offset, extent, by) = match &mut model.layer {
        Layer::Settings(setting) => {
            let steps = if by == Scroll::Up { -1 } else { 1 };
            *setting = *cycle(Setting::value_variants(), setting, steps).unwrap_or(setting);
            return;
        }
        Layer::Sheet(_) | Layer::Search(_) => (&mut model.sheet_scroll, layer_extent, by),
        // Events are counted up from the newest.
        _ if pane == Pane::Events => (&mut model.scroll[pane.index()], extent, reversed(by)),
        _ => (&mut model.scroll[pane.index()], extent, by),
    };
    let page = extent.visible.saturating_sub(1).max(1);
    let from = (*offset).min(extent.scroll_max());
    let to = match by {
        Scroll::Up => from.saturating_sub(1),
        Scroll::Down => from.saturating_add(1),
        Scroll::PageUp => from.saturating_sub(page),
        Scroll::PageDown => from.saturating_add(page),
    };
    *offset = to.min(extent.scroll_max());
}

const fn reversed(by: Scroll) -> Scroll {
    match by {
        Scroll::Up => Scroll::Down,
        Scroll::Down => Scroll::Up,
        Scroll::PageUp => Scroll::PageDown,
        Scroll::PageDown => Scroll::PageUp,
    }
}
