//! Handles the dashboard messages that change only the view, not the run: focus, scrolling, zoom,
//! sorting, presets and overlays.

use clap::ValueEnum;

use crate::command::screen::pane::Pane;
use crate::command::screen::preset::Preset;
use crate::tui::state::footer::Notice;
use crate::tui::state::listing::Listing;
use crate::tui::state::model::{Layer, Model};
use crate::tui::state::msg::Msg;
use crate::tui::state::panes::{Detail, LogMove};
use crate::tui::state::rehearsal::Rehearsing;
use crate::tui::state::scroll::Scroll;
use crate::tui::state::settings::{Setting, Switch, cycle, word};
use crate::tui::state::sheet::{Help, Sheet};
use crate::tui::state::tour;
use crate::tui::state::zoom::Zoom;
use crate::tui::style::output::SIDEWAYS_CELLS;

pub(super) fn update(model: &mut Model, msg: &Msg) {
    if let Some(step) = log_move(model, msg) {
        return model.panes.move_log(step);
    }
    let whole = model.panes.axis_span.unwrap_or(model.playback.length);
    match *msg {
        Msg::Help => model.open(Sheet::Help),
        Msg::HelpOn(ref text) => {
            model.open(Sheet::Help);
            model.sheet.search.set(text);
        }
        Msg::FocusNext => move_focus(model, 1),
        Msg::FocusPrevious => move_focus(model, -1),
        Msg::Focus(pane) => model.focus_on(pane),
        Msg::Expand => {
            model.panes.detail = match model.panes.detail {
                Detail::Dashboard => Detail::Expanded,
                Detail::Expanded => Detail::Dashboard,
            };
        }
        Msg::ZoomIn => zoom_to(model, model.panes.zoom.closer(whole)),
        Msg::ZoomOut => zoom_to(model, model.panes.zoom.wider(whole)),
        Msg::Scroll(by) => scroll(model, by),
        Msg::ScrollLeft => model.sheet.left = model.sheet.left.saturating_sub(SIDEWAYS_CELLS),
        Msg::ScrollRight => {
            let left = model.sheet.left.saturating_add(SIDEWAYS_CELLS);
            model.sheet.left = left.min(model.sheet.left_max);
        }
        Msg::ProducerNext | Msg::PinNext => model.panes.pin_next(),
        Msg::ProducerPrevious | Msg::PinPrevious => model.panes.pin_previous(),
        Msg::Pin => toggle_pin(model),
        Msg::Captions if model.hides_captions() => model.settings.captions = Switch::On,
        Msg::Captions => model.settings.captions = Switch::Off,
        Msg::OpenFilter => open_filter(model),
        Msg::Sort => model.panes.cycle_order(),
        Msg::Reverse => {
            let order = &mut model.panes.focused_mut().order;
            *order = order.reversed();
        }
        Msg::Preset(Preset::Overview) if !model.panes.layout.rows.is_empty() => {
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
            model.footer.notice = Some(Notice::Done(format!("{name} {value}")));
        }
        Msg::Tour => tour::begin(model),
        Msg::OpenCard => model.open(Sheet::Card),
        Msg::OpenBriefing => match model.rehearsal.stage {
            Rehearsing::Not => {}
            Rehearsing::Briefing | Rehearsing::UnderWay => model.open(Sheet::Briefing),
            Rehearsing::Decided => model.open(Sheet::Debrief),
        },
        _ => {}
    }
}

/// What a key does to the log view, while that has the focus.
fn log_move(model: &Model, msg: &Msg) -> Option<LogMove> {
    match msg {
        _ if !model.panes.is_reading_log() || model.is_plain_mode() => None,
        Msg::ZoomIn => Some(LogMove::ZoomIn),
        Msg::ZoomOut => Some(LogMove::ZoomOut),
        Msg::ProducerPrevious | Msg::PinPrevious => Some(LogMove::Left),
        Msg::ProducerNext | Msg::PinNext => Some(LogMove::Right),
        _ => None,
    }
}

fn toggle_pin(model: &mut Model) {
    let panes = &mut model.panes;
    if panes.is_pinned() {
        panes.followed = Some(panes.producer);
        let notice = "following the producer under most pressure";
        model.footer.notice = Some(Notice::Done(notice.to_owned()));
    } else {
        panes.pin(panes.producer);
    }
}

/// Switches between the overview and the scenario's own panes.
fn toggle_overview(model: &mut Model) {
    let is_overview = model.settings.preset == Preset::Overview && model.scenario_rows().is_none();
    model.panes.layout.is_hidden = !is_overview;
    model.change(|settings| settings.preset = Preset::Overview);
    if !is_overview {
        let key = model
            .settings
            .keymap
            .label_of(&Msg::Preset(Preset::Overview));
        model.footer.notice = Some(Notice::Done(format!(
            "{key} returns to the scenario's panes"
        )));
    }
}

fn move_focus(model: &mut Model, steps: isize) {
    let panes = model
        .on_call_panes()
        .unwrap_or_else(|| model.laid_out_panes());
    if let Some(pane) = cycle(&panes, &model.panes.focus, steps) {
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
    if model.panes.listing == Listing::None {
        model.focus_on(Pane::Events);
    }
    if model.panes.filtered != model.panes.focus {
        model.panes.filter.take();
        model.panes.filtered = model.panes.focus;
    }
    model.layer = Layer::Filter;
}

fn cycle_selected(model: &mut Model, steps: isize) {
    if let Layer::Settings(setting) = model.layer {
        model.change(|settings| settings.turn(setting, steps));
    }
}

fn zoom_to(model: &mut Model, zoom: Zoom) {
    model.panes.zoom = zoom;
    model.footer.notice = Some(Notice::Done(format!("time axis: {}", zoom.name())));
}

fn scroll(model: &mut Model, by: Scroll) {
    let pane = model.panes.focus;
    if model.layer == Layer::None && !model.panes.rows.is_empty() {
        model.panes.log_moves.clear();
        model.panes.select(if pane == Pane::Events {
            reversed(by)
        } else {
            by
        });
        return;
    }
    let is_down = matches!(by, Scroll::Down | Scroll::PageDown);
    let is_first_page = model.sheet.help == Help::MainKeys && model.sheet.search.is_empty();
    if model.layer == Layer::Sheet(Sheet::Help) && is_first_page && is_down {
        model.sheet.help = Help::All;
        return;
    }
    let extent = model.panes[pane].extent;
    let layer_extent = model.sheet.extent;
    let (offset, extent, by) = match &mut model.layer {
        Layer::Settings(setting) => {
            let steps = if by == Scroll::Up { -1 } else { 1 };
            *setting = *cycle(Setting::value_variants(), setting, steps).unwrap_or(setting);
            return;
        }
        Layer::Sheet(_) | Layer::Search(_) => (&mut model.sheet.scroll, layer_extent, by),
        // Events are counted up from the newest.
        _ if pane == Pane::Events => (&mut model.panes[pane].scroll, extent, reversed(by)),
        _ => (&mut model.panes[pane].scroll, extent, by),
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
