//! Updates the dashboard's end card: opening it, choosing a suggestion, and leaving it.

use super::{Message, Task, dashboard, forward};
use crate::command::screen::Moment;
use crate::session::Session;
use crate::tui::state::end_card::{CardState, Comparison, EndCard, Step};
use crate::tui::state::model::{Layer, Model, Origin};
use crate::tui::state::msg::{Effect, Life, Msg, Scroll, Trouble};
use crate::tui::state::pace::Motion;
use crate::tui::state::seek::Target;
use crate::tui::state::view::action::Action;

pub(crate) enum CardMsg {
    /// Open the card by itself whenever the run plays to its end.
    OpenAtEnd,
    /// The run has just played to its end.
    Ended,
    /// The user asks for the card.
    Request,
    Show(Box<EndCard>),
    /// Move the selection by this many choices.
    Select(isize),
    Choose,
    /// The selected suggestion is replaying.
    Trying,
    Compared(Option<Comparison>),
    /// Play the shown run again from its start.
    Replay,
    Close,
    /// Return to the picker.
    Leave,
}

/// The card's meaning of an input, while it is open.
pub(super) fn claim(model: &Model, message: &Message) -> Option<CardMsg> {
    if !model.is_at_end_card() {
        return None;
    }
    Some(match message {
        Message::Dashboard(Msg::Scroll(Scroll::Up)) => CardMsg::Select(-1),
        Message::Dashboard(Msg::Scroll(Scroll::Down)) => CardMsg::Select(1),
        Message::Dashboard(Msg::Close) | Message::Action(Action::EndCard) => CardMsg::Close,
        Message::Action(Action::Open) => CardMsg::Choose,
        Message::Action(Action::Runbook) => CardMsg::Replay,
        _ => return None,
    })
}

/// Closes the card before an input that moves or changes the run, or needs the card's keys.
pub(super) fn dismiss(model: &mut Model, message: &Message) {
    let dismisses = match message {
        Message::Dashboard(msg) => matches!(
            msg,
            Msg::Seek(_)
                | Msg::StopSeek
                | Msg::TogglePause
                | Msg::Step
                | Msg::StepBack
                | Msg::Jump(_)
                | Msg::Restart
                | Msg::Fork
                | Msg::OpenPrompt
                | Msg::Tour
        ),
        Message::Action(action) => {
            use Action::{Controls, Menu, NextCaption, Undo};
            matches!(action, Controls | Menu | NextCaption | Undo) || action.offer().is_some()
        }
        _ => false,
    };
    if dismisses {
        model.view_mut().end_card = CardState::Closed;
    }
}

pub(super) fn update(model: &mut Model, message: CardMsg, session: &Session) -> Option<Task> {
    match message {
        CardMsg::OpenAtEnd => model.view_mut().opens_end_card = true,
        CardMsg::Ended => {
            let is_undisturbed =
                model.layer == Layer::None && model.view().dialog.is_none() && model.tour.is_none();
            let opens = model.view().opens_end_card && obstacle(model).is_none();
            return (opens && is_undisturbed).then_some(Task::OpenEndCard);
        }
        CardMsg::Request => return request(model),
        CardMsg::Show(card) => {
            clear_notice(model);
            model.view_mut().end_card = CardState::Open(card);
        }
        CardMsg::Select(steps) => {
            let card = open(model)?;
            card.selected = card
                .selected
                .saturating_add_signed(steps)
                .min(card.choices.len() - 1);
        }
        CardMsg::Choose => {
            let card = model.end_card()?;
            return match card.choices[card.selected].step.clone() {
                Step::Try(_) => Some(Task::TrySuggestion),
                Step::Open(name) => {
                    model.view_mut().next_scenario = Some(name);
                    Some(Task::Effect(Effect::ToPicker))
                }
                Step::Picker => leave(model, session),
            };
        }
        CardMsg::Trying => {
            let card = open(model)?;
            card.is_trying = true;
            card.comparison = None;
        }
        CardMsg::Compared(comparison) => {
            clear_notice(model);
            let card = open(model)?;
            if let Some(tried) = comparison.as_ref().and_then(|it| it.choice) {
                // A second Enter must not leave the run.
                let has_next = card
                    .choices
                    .get(tried + 1)
                    .is_some_and(|it| matches!(it.step, Step::Try(_)));
                card.selected = tried + usize::from(has_next);
            }
            card.is_trying = false;
            card.comparison = comparison;
        }
        CardMsg::Replay => {
            model.view_mut().end_card = CardState::Closed;
            return Some(Task::ReplayFromStart);
        }
        CardMsg::Close => model.view_mut().end_card = CardState::Closed,
        CardMsg::Leave => return leave(model, session),
    }
    None
}

fn open(model: &mut Model) -> Option<&mut EndCard> {
    match &mut model.view_mut().end_card {
        CardState::Open(card) => Some(card),
        CardState::Closed | CardState::Wanted => None,
    }
}

/// The reason that the run has no end card now, if any.
fn obstacle(model: &Model) -> Option<&'static str> {
    if !model.is_plain_run() {
        return Some("rehearsals, exercises and live runs have no result dialog");
    }
    model
        .fork
        .map(|_| "a forked run has no result dialog; `drop a` or `drop b` first")
}

fn request(model: &mut Model) -> Option<Task> {
    if let Some(reason) = obstacle(model) {
        return forward(model, Msg::Refused(Trouble::new(reason)));
    }
    if model.is_replaying() && matches!(model.pace.motion, Motion::Seeking(_)) {
        return None;
    }
    model.view_mut().dialog = None;
    if model.life == Life::Over {
        return Some(Task::OpenEndCard);
    }
    model.view_mut().end_card = CardState::Wanted;
    forward(model, Msg::Seek(Target::Moment(Moment::End)))
}

/// Asks first if the user would lose commands or a rehearsal.
fn leave(model: &mut Model, session: &Session) -> Option<Task> {
    if !model.is_plain_run() && model.origin != Origin::Picker {
        let text = "this run was not started from the picker";
        return forward(model, Msg::Refused(Trouble::new(text)));
    }
    if model.is_plain_run() && session.journal().is_empty() {
        return Some(Task::Effect(Effect::ToPicker));
    }
    dashboard::pause(model);
    model.layer = Layer::Leave;
    None
}

/// Makes room for the card's keys. The result of a save stays until the next key.
fn clear_notice(model: &mut Model) {
    if !model.view().is_save_unread {
        model.notice = None;
    }
}
