//! Updates the stage of a rehearsal on the dashboard: its briefing, finished actions, the question
//! for the diagnosis, and the debrief.

use super::dashboard;
use crate::command::screen::pane::Pane;
use crate::rehearsal::Verdict;
use crate::session::Session;
use crate::tui::state::console::Kind;
use crate::tui::state::footer::Notice;
use crate::tui::state::model::{Layer, Model};
use crate::tui::state::msg::Msg;
use crate::tui::state::msg::parts::RehearsalMsg;
use crate::tui::state::pace::Motion;
use crate::tui::state::rehearsal::Rehearsing;
use crate::tui::state::sheet::Sheet;

/// Whether an input inspects a pane.
pub(super) const fn is_inspection(msg: &Msg) -> bool {
    matches!(
        msg,
        Msg::Focus(_)
            | Msg::FocusNext
            | Msg::FocusPrevious
            | Msg::Expand
            | Msg::Open
            | Msg::NextView
            | Msg::NextLog
            | Msg::PreviousLog
            | Msg::OpenCard
            | Msg::OpenFilter
            | Msg::Preset(_)
    )
}

pub(super) fn update(model: &mut Model, message: RehearsalMsg, session: &Session) {
    match message {
        RehearsalMsg::Begin => {
            if !session.playbook().victory.is_empty() || session.maintenance().is_some() {
                model.rehearsal.stage = Rehearsing::UnderWay;
                model.panes.shared = Pane::Expectations;
                model.rehearsal.is_on_call = session.is_on_call();
            }
        }
        RehearsalMsg::Brief if model.rehearsal.stage == Rehearsing::UnderWay => {
            model.rehearsal.stage = Rehearsing::Briefing;
            model.playback.pace.motion = Motion::Paused;
            model.open(Sheet::Briefing);
        }
        RehearsalMsg::Brief => {}
        RehearsalMsg::Forget => model.rehearsal.debrief = None,
        RehearsalMsg::Finished { news, total } => {
            model.rehearsal.announced = total;
            let is_free = model.footer.notice.is_none() && model.layer == Layer::None;
            if !news.is_empty() && is_free && !model.shows_console() {
                model.footer.notice = Some(Notice::Done(news.join("; ")));
            }
        }
        RehearsalMsg::AwaitDiagnosis => {
            let is_due =
                model.rehearsal.stage == Rehearsing::UnderWay && session.awaits_diagnosis();
            let has_prompted = &mut model.rehearsal.has_prompted_for_diagnosis;
            if !std::mem::replace(has_prompted, is_due) && is_due {
                prompt_for_diagnosis(model, session);
            }
        }
        RehearsalMsg::Decided(review) => {
            model.rehearsal.debrief = review.map(|it| *it);
            model.rehearsal.is_on_call = session.is_on_call();
            if let Some(console) = &mut model.console {
                console.is_enlarged = false;
                console.resumes_prompt = false;
            }
            model.rehearsal.stage = Rehearsing::Decided;
            dashboard::pause(model);
            model.open(Sheet::Debrief);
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
    let Some(console) = &mut model.console else {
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
