//! Updates the dashboard's end card: opening it, choosing a suggestion, and leaving it.

use super::{Task, dashboard};
use crate::command::screen::Moment;
use crate::session::Session;
use crate::tui::state::end_card::{CardState, EndCard, Step};
use crate::tui::state::footer::Trouble;
use crate::tui::state::front_end::Origin;
use crate::tui::state::model::{Layer, Model};
use crate::tui::state::msg::parts::CardMsg;
use crate::tui::state::msg::{Effect, Msg};
use crate::tui::state::pace::Motion;
use crate::tui::state::playback::Life;
use crate::tui::state::scroll::Scroll;
use crate::tui::state::seek::Target;

/// The card's meaning of an input, while it is open.
pub(super) fn claim(model: &Model, msg: &Msg) -> Option<CardMsg> {
    if !model.is_at_end_card() {
        return None;
    }
    Some(match msg {
        Msg::Scroll(Scroll::Up) => CardMsg::Select(-1),
        Msg::Scroll(Scroll::Down) => CardMsg::Select(1),
        Msg::EndCard if model.end_card()?.is_folded => CardMsg::Unfold,
        Msg::Close | Msg::EndCard => CardMsg::Close,
        Msg::Open => CardMsg::Choose,
        Msg::Runbook => CardMsg::Replay,
        _ => return None,
    })
}

/// Closes the card before an input that moves or changes the run, or needs the card's keys.
pub(super) fn dismiss(model: &mut Model, msg: &Msg) {
    let dismisses = matches!(
        msg,
        Msg::Seek(_)
            | Msg::StopSeek
            | Msg::TogglePause
            | Msg::Step
            | Msg::StepBack
            | Msg::NextCaption
            | Msg::Jump(_)
            | Msg::Offer(_)
            | Msg::Restart
            | Msg::Fork
            | Msg::OpenPrompt
            | Msg::Tour
            | Msg::Controls
            | Msg::Menu
            | Msg::Undo
    );
    if dismisses {
        model.end_card = CardState::Closed;
    }
}

pub(super) fn update(model: &mut Model, message: CardMsg, session: &Session) -> Option<Task> {
    match message {
        CardMsg::OpenAtEnd => model.front_end.opens_end_card = true,
        CardMsg::Ended => {
            let is_undisturbed =
                model.layer == Layer::None && model.dialog.is_none() && model.tour.is_none();
            let opens = model.front_end.opens_end_card && obstacle(model).is_none();
            return (opens && is_undisturbed).then_some(Task::OpenEndCard(true));
        }
        CardMsg::Show(card) => {
            clear_notice(model);
            model.end_card = CardState::Open(card);
        }
        CardMsg::Select(steps) => {
            let card = open(model)?;
            card.selected = card
                .selected
                .saturating_add_signed(steps)
                .min(card.choices.len() - 1);
        }
        CardMsg::Unfold => open(model)?.is_folded = false,
        CardMsg::Choose => {
            let card = model.end_card()?;
            return match card.choices[card.selected].step.clone() {
                Step::Try(_) => Some(Task::TrySuggestion),
                Step::Open(name) => Some(Task::Effect(Effect::Open(name))),
                Step::Picker => leave(model, session),
            };
        }
        CardMsg::Trying => {
            let card = open(model)?;
            card.is_trying = true;
            card.is_folded = false;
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
            model.end_card = CardState::Closed;
            return Some(Task::ReplayFromStart);
        }
        CardMsg::Close => model.end_card = CardState::Closed,
    }
    None
}

fn open(model: &mut Model) -> Option<&mut EndCard> {
    match &mut model.end_card {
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

pub(super) fn request(model: &mut Model) -> Option<Task> {
    if let Some(reason) = obstacle(model) {
        return dashboard::update(model, Msg::Refused(Trouble::new(reason)));
    }
    if model.is_replaying() && matches!(model.playback.pace.motion, Motion::Seeking(_)) {
        return None;
    }
    model.dialog = None;
    if model.playback.life == Life::Over {
        return Some(Task::OpenEndCard(false));
    }
    model.end_card = CardState::Wanted;
    dashboard::update(model, Msg::Seek(Target::Moment(Moment::End)))
}

/// Asks first if the user would lose commands or a rehearsal.
pub(super) fn leave(model: &mut Model, session: &Session) -> Option<Task> {
    if !model.is_plain_run() && model.front_end.origin != Origin::Picker {
        let text = "this run was not started from the picker";
        return dashboard::update(model, Msg::Refused(Trouble::new(text)));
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
    if !model.footer.is_save_unread {
        model.footer.notice = None;
    }
}
