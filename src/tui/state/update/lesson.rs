//! Updates a `kdrill learn` challenge: the learner predicts an outcome, watches the run, tunes
//! settings to meet the goals, and reads the explanation.

use super::dialog;
use super::{Task, dashboard};
use crate::command::screen::Moment;
use crate::session::Session;
use crate::tui::state::footer::Trouble;
use crate::tui::state::lesson::{Page, Phase};
use crate::tui::state::model::{Layer, Model};
use crate::tui::state::msg::Msg;
use crate::tui::state::msg::parts::{DialogMsg, LessonMsg};
use crate::tui::state::pace::{Motion, Speed};
use crate::tui::state::seek::Target;
use crate::tui::state::settings::Switch;
use crate::tui::state::sheet::Sheet;

/// The unchanged run is shown in about this many real seconds, or in real time if it is shorter.
const WATCH_SECONDS: f64 = 20.0;

/// The lesson's meaning of an input, if it differs from the dashboard's.
pub(super) fn claim(model: &Model, msg: &Msg) -> Option<LessonMsg> {
    let phase = model.lesson()?.phase;
    let has_page = model.page().is_some();
    let has_dialog = model.dialog().is_some();
    Some(match (msg, phase) {
        (Msg::Jump(number), Phase::Predicting) => LessonMsg::Predict((*number).into()),
        (Msg::Open | Msg::ScrollLeft | Msg::ScrollRight, Phase::Predicting) => {
            LessonMsg::Predict(0)
        }
        (Msg::Close, Phase::Predicting) if has_page => LessonMsg::Predict(0),
        (Msg::Hint, _) => LessonMsg::Hint,
        (Msg::OpenBriefing, _) => LessonMsg::Briefing,
        (Msg::Controls, _) if has_page || phase == Phase::Watching => LessonMsg::OpenControls,
        (Msg::CopyStep, Phase::Solved) => LessonMsg::NextChallenge,
        (Msg::Open, _) if has_page || model.enter_proceeds() => LessonMsg::Proceed,
        (Msg::Pin, _) if has_dialog => LessonMsg::NextProducer,
        (Msg::Accept, _) if has_dialog && model.enter_proceeds() => LessonMsg::Proceed,
        _ => return None,
    })
}

pub(super) fn update(model: &mut Model, message: LessonMsg, session: &Session) -> Option<Task> {
    let lesson = model.lesson.as_mut()?;
    let phase = lesson.phase;
    match message {
        LessonMsg::Begin => {
            let factor = session.end().as_seconds() / WATCH_SECONDS;
            model.playback.pace.speed = lesson.speed.unwrap_or(Speed::nearest(factor.max(1.0)));
            model.settings.captions = Switch::Off;
            show(model, Page::Question)
        }
        LessonMsg::Predict(number) => predict(model, number, session),
        LessonMsg::Proceed => proceed(model, session),
        LessonMsg::Briefing if phase < Phase::Solving => show(model, Page::Question),
        LessonMsg::Briefing => show(model, Page::Goals),
        LessonMsg::Hint if phase < Phase::Solving => {
            refuse(model, "hints come after you have watched the run")
        }
        LessonMsg::Hint => {
            lesson.hints_shown += 1;
            Some(Task::ShowLessonHints)
        }
        LessonMsg::OpenControls if phase == Phase::Watching => {
            refuse(model, "watch first; Enter skips to the end")
        }
        LessonMsg::OpenControls => {
            model.layer = Layer::None;
            dialog::update(model, DialogMsg::OpenControls(String::new()), session)
        }
        LessonMsg::NextProducer => {
            model.panes.pin_next();
            dialog::update(model, DialogMsg::OpenControls(String::new()), session)
        }
        LessonMsg::Check if phase == Phase::Watching => Some(Task::JudgePrediction),
        LessonMsg::Check => Some(Task::AssessGoals),
        LessonMsg::NextChallenge => Some(Task::NextChallenge),
        LessonMsg::Ended => (phase == Phase::Watching && model.layer == Layer::None)
            .then_some(Task::JudgePrediction),
        LessonMsg::Judged(choices) => {
            lesson.choices = choices;
            lesson.phase = Phase::Solving;
            // The captions describe the unchanged run.
            model.settings.captions = Switch::Off;
            show(model, Page::Goals)
        }
        LessonMsg::Assessed(assessment, warning) => {
            if assessment.is_solved() {
                lesson.phase = Phase::Solved;
                lesson.warning = warning;
                lesson.entries[lesson.current].is_solved = true;
            }
            lesson.assessment = *assessment;
            show(model, Page::Assessment)
        }
    }
}

fn show(model: &mut Model, page: Page) -> Option<Task> {
    model.lesson.as_mut()?.page = page;
    dashboard::update(model, Msg::StopSeek);
    model.dialog = None;
    model.open(Sheet::Briefing);
    None
}

fn predict(model: &mut Model, number: usize, session: &Session) -> Option<Task> {
    let count = session.challenge()?.choices.len();
    if !(1..=count).contains(&number) {
        return refuse(model, &format!("predict first: choose 1 to {count}"));
    }
    let lesson = model.lesson.as_mut()?;
    lesson.prediction = number - 1;
    lesson.phase = Phase::Watching;
    model.settings.captions = Switch::On;
    model.playback.pace.motion = Motion::Running;
    if std::mem::replace(&mut model.layer, Layer::None) == Layer::Prompt {
        return dashboard::update(model, Msg::Answered(Ok("watching the run".to_owned())));
    }
    None
}

fn proceed(model: &mut Model, session: &Session) -> Option<Task> {
    if model.dialog().is_some() {
        model.dialog = None;
    }
    let lesson = model.lesson()?;
    match (model.page(), lesson.phase) {
        (Some(Page::Assessment), _) if lesson.assessment.is_solved() => {
            show(model, Page::Explanation)
        }
        (Some(Page::Explanation), _) => Some(Task::NextChallenge),
        (Some(_), Phase::Watching) => {
            model.layer = Layer::None;
            dashboard::update(model, Msg::TogglePause)
        }
        (Some(_), _) => dashboard::update(model, Msg::Close),
        (None, Phase::Watching) if !session.is_over() => {
            dashboard::update(model, Msg::Seek(Target::Moment(Moment::End)))
        }
        (None, _) => update(model, LessonMsg::Check, session),
    }
}

fn refuse(model: &mut Model, text: &str) -> Option<Task> {
    dashboard::update(model, Msg::Refused(Trouble::new(text)))
}
