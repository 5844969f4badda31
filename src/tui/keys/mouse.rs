//! Mouse handling of the dashboard: click to focus a pane, wheel to scroll, drag the timeline to
//! seek. Every mouse action has a keyboard equivalent.

use crossterm::event::{KeyModifiers, MouseButton, MouseEvent, MouseEventKind};
use ratatui::layout::{Position, Rect};

use crate::command::screen::Moment;
use crate::tui::layout::lanes;
use crate::tui::render::plan::Plan;
use crate::tui::scene::Scene;
use crate::tui::state::model::Layer;
use crate::tui::state::msg::Msg;
use crate::tui::state::scroll::Scroll;
use crate::tui::state::seek::Target;
use crate::tui::state::zoom::TimeWindow;

/// The element being dragged with the left button.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Grip {
    /// Nothing.
    #[default]
    Free,
    /// The timeline's playhead, which follows the pointer even off the timeline.
    Timeline,
}

impl Grip {
    /// Translates a mouse event into messages.
    pub fn meaning(&mut self, event: MouseEvent, scene: &Scene<'_>) -> Vec<Msg> {
        // Shift belongs to the terminal: it selects text.
        if event.modifiers.contains(KeyModifiers::SHIFT) {
            return Vec::new();
        }
        if scene.model.layer != Layer::None {
            return Vec::from_iter(wheel(event));
        }
        let plan = Plan::of(scene.model.area, scene);
        let at = Position::new(event.column, event.row);
        let timeline = lanes::axis(scene.summary());
        let window = scene.window();
        match event.kind {
            MouseEventKind::Down(MouseButton::Left) if timeline.contains(at) => {
                *self = Self::Timeline;
                vec![seek(timeline, at, window)]
            }
            MouseEventKind::Drag(MouseButton::Left) if *self == Self::Timeline => {
                vec![seek(timeline, at, window)]
            }
            MouseEventKind::Down(MouseButton::Left)
            | MouseEventKind::ScrollUp
            | MouseEventKind::ScrollDown => {
                *self = Self::Free;
                let mut messages = focus(&plan, at, scene);
                messages.extend(wheel(event));
                messages
            }
            _ => Vec::new(),
        }
    }
}

/// The scroll message for a wheel event.
pub(crate) fn wheel(event: MouseEvent) -> Option<Msg> {
    match event.kind {
        MouseEventKind::ScrollUp => Some(Msg::Scroll(Scroll::Up)),
        MouseEventKind::ScrollDown => Some(Msg::Scroll(Scroll::Down)),
        _ => None,
    }
}

fn seek(timeline: Rect, at: Position, window: TimeWindow) -> Msg {
    let time = window.start_of(
        at.x.saturating_sub(timeline.x),
        timeline.width.saturating_sub(1),
    );
    Msg::Seek(Target::Moment(Moment::At(time)))
}

fn focus(plan: &Plan, at: Position, scene: &Scene<'_>) -> Vec<Msg> {
    if plan.console.contains(at) {
        return vec![Msg::OpenPrompt];
    }
    // A border shared by two panes belongs to the lower one, whose title is on it.
    let own = plan.dashboard.slots.iter().map(|it| (it, None));
    let other = plan
        .beside
        .iter()
        .map(|it| (it, scene.branch.map(|_| Msg::Flip)));
    let under = own.chain(other).filter(|it| it.0.outline.contains(at));
    let chosen = under.max_by_key(|it| it.0.outline.y).into_iter();
    let messages = chosen.flat_map(|(slot, flip)| [flip, Some(Msg::Focus(scene.shown(slot)))]);
    messages.flatten().collect()
}
