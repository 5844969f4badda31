//! Computes the areas of one dashboard frame: pane slots, console, captions and, in a forked run,
//! both branches and the summary of their differences.
//!
//! The lanes of two branches are paired. An expanded pane without lanes shows the branches side by
//! side, if there is room.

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

/// From this width on, there are two panes side by side.
const WIDTH_PANES: u16 = 100;
/// The time axis and the lane of faults, above an expanded pane.
const AXIS_LINES: u16 = 2;
/// The lines of a producer's controls, which take the place of the captions.
const TUNER_LINES: u16 = 2;

/// The areas of all parts of one frame.
#[derive(Debug)]
pub struct Plan {
    /// Header, body and footer; its slots are those of the branch in focus.
    pub(crate) dashboard: Dashboard,
    /// The slots of the other run, where both are shown.
    pub beside: Vec<Slot>,
    /// A line above each branch, A's first, where both are shown.
    pub(crate) captions: Option<[Rect; 2]>,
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
        let doubled = scene
            .doubled_pane()
            .and_then(|it| halve(&mut dashboard, it));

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
        let plan = Self {
            dashboard,
            beside: Vec::from_iter(doubled),
            captions: None,
            difference,
            band,
            lesson,
            console,
        };
        match model.fork.filter(|_| scene.is_comparison()) {
            Some(focus) if scene.is_expanded() && !scene.shows_lanes(model.panes.focus) => {
                plan.with_branches(model, focus)
            }
            _ => plan,
        }
    }

    /// The slot of the focused pane.
    pub(crate) fn focused(&self, model: &Model) -> Option<&Slot> {
        self.dashboard
            .slots
            .iter()
            .find(|slot| slot.panes.contains(&model.panes.focus))
    }

    fn with_branches(mut self, model: &Model, focus: Branch) -> Self {
        let [body, _] = layout::with_console(self.dashboard.body, self.console.height);
        let body = layout::below(body, AXIS_LINES + 1);
        if body.width < WIDTH_PANES {
            return self;
        }
        let left = Rect {
            width: body.width / 2,
            ..body
        };
        let halves = [left, layout::right_of(body, left.width)];
        let focused_half = match focus {
            Branch::A => 0,
            Branch::B => 1,
        };
        let slots = |half| expanded(model, layout::below(half, 1));
        self.dashboard.slots = slots(halves[focused_half]);
        self.beside = slots(halves[1 - focused_half]);
        self.captions = Some(halves.map(|half| Rect { height: 1, ..half }));
        self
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

/// Leaves a pane the lower half of its slot, and returns the upper half.
fn halve(dashboard: &mut Dashboard, pane: Pane) -> Option<Slot> {
    let slot = dashboard
        .slots
        .iter_mut()
        .find(|it| it.panes == pane.alone())?;
    let upper;
    [upper, slot.outline] = layout::rows(slot.outline, slot.outline.height.div_ceil(2));
    Some(Slot {
        outline: upper,
        panes: slot.panes,
    })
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
        _ if scene.is_expanded() => expanded(model, layout::below(body, AXIS_LINES)),
        _ if model.is_on_call() => layout::on_call::slots(body, model.settings.preset, usage),
        Some(rows) => overview::own_slots(body, rows, wants, usage),
        None => overview::slots(body, wants, usage),
    }
}

fn expanded(model: &Model, body: Rect) -> Vec<Slot> {
    vec![Slot {
        outline: body,
        panes: model.panes.focus.alone(),
    }]
}
