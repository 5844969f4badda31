//! Updates the stage of a rehearsal on the dashboard: its briefing, finished actions, the question
//! for the diagnosis, and the debrief.

use super::{Message, dashboard};
use crate::rehearsal::Verdict;
use crate::rehearsal::debrief::Debrief;
use crate::session::Session;
use crate::tui::state::console::Kind;
use crate::tui::state::model::{Layer, Model, Notice, Rehearsing, Sheet};
use crate::tui::state::msg::Msg;
use crate::tui::state::pace::Motion;
use crate::tui::state::pane::Pane;
use crate::tui::state::view::action::Action;

pub(crate) enum RehearsalMsg {
    /// Make the run a rehearsal, if its scenario has victory conditions.
    Begin,
    /// Open the briefing, and pause until it is closed.
    Brief,
    /// Of the `total` delayed actions that have finished, these are new.
    Finished {
        news: Vec<String>,
        total: usize,
    },
    /// Ask for the diagnosis once, if the session waits for it.
    AwaitDiagnosis,
    Decided(Option<Box<Debrief>>),
}

/// Whether an input inspects a pane.
pub(super) fn is_inspection(message: &Message) -> bool {
    use Msg::{Expand, Focus, FocusNext, FocusPrevious, OpenCard, OpenFilter, Preset};
    matches!(
        message,
        Message::Action(Action::Open | Action::NextView | Action::NextLog | Action::PreviousLog)
            | Message::Dashboard(
                Focus(_) | FocusNext | FocusPrevious | Expand | OpenCard | OpenFilter | Preset(_)
            )
    )
}

pub(super) fn update(model: &mut Model, message: RehearsalMsg, session: &Session) {
    match message {
        RehearsalMsg::Begin => {
            if !session.playbook().victory.is_empty() || session.maintenance().is_some() {
                model.rehearsing = Rehearsing::UnderWay;
                model.shared = Pane::Expectations;
                model.view_mut().shift.is_on_call = session.is_on_call();
            }
        }
        RehearsalMsg::Brief if model.rehearsing == Rehearsing::UnderWay => {
            model.rehearsing = Rehearsing::Briefing;
            model.pace.motion = Motion::Paused;
            model.open(Sheet::Briefing);
        }
        RehearsalMsg::Brief => {}
        RehearsalMsg::Finished { news, total } => {
            model.view_mut().shift.announced = total;
            let is_free = model.notice.is_none() && model.layer == Layer::None;
            if !news.is_empty() && is_free && !model.shows_console() {
                model.notice = Some(Notice::Done(news.join("; ")));
            }
        }
        RehearsalMsg::AwaitDiagnosis => {
            let is_due = model.rehearsing == Rehearsing::UnderWay && session.awaits_diagnosis();
            let has_prompted = &mut model.view_mut().shift.has_prompted_for_diagnosis;
            if !std::mem::replace(has_prompted, is_due) && is_due {
                prompt_for_diagnosis(model, session);
            }
        }
        RehearsalMsg::Decided(review) => {
            model.debrief = review.as_deref().cloned();
            model.view_mut().shift.review = review.map(|it| *it);
            model.view_mut().shift.is_on_call = session.is_on_call();
            if let Some(console) = model.console_mut() {
                console.is_enlarged = false;
                console.resumes_prompt = false;
            }
            dashboard::update(model, Msg::Decided);
        }
    }
}

/// Pauses, and lists the causes.
fn prompt_for_diagnosis(model: &mut Model, session: &Session) {
    let question = match session.verdict() {
        Verdict::Won { .. } => "The service has recovered. What was the cause?",
        _ => "Time is up. What was the cause?",
    };
    let causes = session.causes_table();
    dashboard::update(model, Msg::StopSeek);
    let Some(console) = model.console_mut() else {
        let sheet = Sheet::Output(format!("{question}\n{causes}"));
        return model.open_titled("Diagnosis".to_owned(), sheet);
    };
    console.return_to_end();
    console.push(Kind::Output, causes);
    console.push(Kind::Page, format!("{question} Type `diagnose CAUSE`."));
    console.is_enlarged = true;
    console.resumes_prompt = false;
    model.layer = Layer::Prompt;
}
