//! Computes the areas of one dashboard frame: pane slots, console, captions and, in a forked run,
//! both branches and the summary of their differences.
//!
//! The lanes of two branches are paired. An expanded pane without lanes is drawn for both, one
//! above the other.

mod wants;

use ratatui::layout::Rect;

use crate::command::screen::Branch;
use crate::command::screen::pane::Pane;
use crate::command::screen::view::View;
use crate::tui::layout::overview::{self, Usage};
use crate::tui::layout::{self, Dashboard, Slot, Wants};
use crate::tui::panel::{caption, end_card, lesson, timeline, what_if};
use crate::tui::scene::Scene;
use crate::tui::state::model::Model;

/// The time axis and the lane of faults, above an expanded pane.
const AXIS_LINES: u16 = 2;
/// The lines of a producer's controls, which take the place of the captions.
const TUNER_LINES: u16 = 2;

/// The areas of all parts of one frame.
#[derive(Debug)]
pub struct Plan {
    /// Header, body and footer; its slots are those of the branch in focus.
    pub(crate) dashboard: Dashboard,
    /// The slot of the other run, where a pane is drawn for both.
    pub beside: Option<Slot>,
    /// The comparison of two branches, or of a what-if with the previous run; otherwise empty.
    pub(crate) difference: Rect,
    /// Captions and the big clock, or the end card; empty where there are none.
    pub(crate) band: Rect,
    /// The task and keys of a lesson; otherwise empty.
    pub(crate) lesson: Rect,
    /// The outline of the console, whose top line is the panes' bottom line; empty if it is hidden.
    pub(crate) console: Rect,
}

impl Plan {
    /// The plan for a terminal of this size.
    pub fn of(area: Rect, scene: &Scene<'_>) -> Self {
        let model = scene.model;
        let usage = scene.usage();
        let wants = (scene.wants(), usage);

        // The end card takes the place of the captions and of the what-if's table.
        let card = end_card::height(scene, area);
        let is_compared = (model.what_if.is_some() || model.fork.is_some()) && card == 0;
        let differences = u16::from(is_compared) * what_if::height(area);
        let task = lesson::band(scene, area.width.saturating_sub(1)).len() as u16;
        let has_free_line = differences + task == 0 && !usage.content.has_playbook;
        let captions = match scene.demo() {
            Some(demo) => demo.caption_lines,
            None => band_lines(scene, area, card, has_free_line),
        };

        let upper = Rect {
            // Without keys, the footer falls outside the screen.
            height: (area.height + u16::from(!scene.has_keys()))
                .saturating_sub(differences + captions + task),
            ..area
        };
        let mut console = Rect::ZERO;
        let mut dashboard = layout::with_header(upper, |body| {
            let panes;
            [panes, console] = layout::with_console(body, console_lines(model, body.height));
            shown(scene, panes, wants)
        });
        let mut panes = dashboard.slots.iter().map(|slot| scene.shown(slot));
        scene.set_shows_events(
            panes.any(|it| it == Pane::Events || scene.pane_view(it) == View::Activity),
        );
        scene.set_summary(layout::lanes::summary(dashboard.body, &dashboard.slots));
        let beside = halve(&mut dashboard, scene);

        let mut above_footer = |height: u16| {
            let taken = Rect {
                height,
                ..dashboard.footer
            };
            dashboard.footer.y = taken.bottom();
            taken
        };
        let difference = above_footer(differences);
        let band = above_footer(captions);
        let lesson = above_footer(task);
        Self {
            dashboard,
            beside,
            difference,
            band,
            lesson,
            console,
        }
    }

    /// The slot of the focused pane.
    pub(crate) fn focused(&self, model: &Model) -> Option<&Slot> {
        self.dashboard
            .slots
            .iter()
            .find(|slot| slot.panes.contains(&model.panes.focus))
    }
}

/// The height of the band: that of an open end `card` or of a timeline, or else of the captions.
fn band_lines(scene: &Scene<'_>, area: Rect, card: u16, has_free_line: bool) -> u16 {
    let model = scene.model;
    let card = card.max(timeline::band(scene, area).len() as u16);
    let mut lines = if card > 0 {
        card
    } else if model.hides_captions() {
        caption::lines(model, area.width)
    } else {
        caption::height(model, scene.session, area.width)
    };

    // The overview has a line for the last event.
    if scene.is_default_layout() && has_free_line {
        lines = lines.max(1);
    }
    if model.is_tuning() {
        lines = lines.max(TUNER_LINES);
    }
    lines
}

/// Divides the slot of a doubled pane, and returns the half of the other run. The earlier run or
/// branch A is on top.
fn halve(dashboard: &mut Dashboard, scene: &Scene<'_>) -> Option<Slot> {
    let panes = scene.doubled_pane()?.alone();
    let slot = dashboard.slots.iter_mut().find(|it| it.panes == panes)?;
    let mut halves = layout::rows(slot.outline, slot.outline.height.div_ceil(2));
    halves.rotate_left((scene.branch == Some(Branch::A)).into());
    let outline;
    [outline, slot.outline] = halves;
    Some(Slot { outline, panes })
}

/// The height of the console's outline in a body of this height; 0 hides it.
fn console_lines(model: &Model, body: u16) -> u16 {
    match model.console() {
        Some(console) if console.is_enlarged && model.is_at_console() => body,
        _ if model.shows_console() => body / 3,
        _ => 0,
    }
}

/// The slots to draw: the overview's, a preset's, or the whole body for an expanded pane.
fn shown(scene: &Scene<'_>, body: Rect, (wants, usage): (Wants, Usage)) -> Vec<Slot> {
    let model = scene.model;
    match scene.rows() {
        _ if body.is_empty() => Vec::new(),
        _ if scene.is_expanded() => vec![Slot {
            outline: layout::below(body, AXIS_LINES),
            panes: model.panes.focus.alone(),
        }],
        _ if model.is_on_call() => layout::on_call::slots(body, model.settings.preset, usage),
        Some(rows) => overview::own_slots(body, rows, wants, usage),
        None => overview::slots(body, wants, usage),
    }
}
