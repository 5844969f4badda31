//! Updates a `kdrill learn` challenge: the learner predicts an outcome, watches the run, tunes
//! settings to meet the goals, and reads the explanation.

use super::dialog::{self, DialogMsg};
use super::{Message, Task, dashboard, forward};
use crate::command::screen::Moment;
use crate::session::Session;
use crate::session::challenge::{Assessment, Check};
use crate::tui::state::lesson::{Page, Phase};
use crate::tui::state::model::{Layer, Model, Sheet};
use crate::tui::state::msg::{Msg, Trouble};
use crate::tui::state::pace::{Motion, Speed};
use crate::tui::state::seek::Target;
use crate::tui::state::view::action::Action;

/// The unchanged run is shown in about this many real seconds, or in real time if it is shorter.
const WATCH_SECONDS: f64 = 20.0;

pub(crate) enum LessonMsg {
    /// Show the story and the question.
    Begin,
    /// Take the choice with this number, from 1, and start the run.
    Predict(usize),
    /// Go on to the next step.
    Proceed,
    Briefing,
    Hint,
    OpenControls,
    /// Open the controls of the following producer, whichever pane has the focus.
    NextProducer,
    Check,
    NextChallenge,
    /// The run has just ended.
    Ended,
    /// The result of each choice in the unchanged run.
    Judged(Vec<Check>),
    /// The result of a check, and any warning from saving the progress.
    Assessed(Assessment, Option<String>),
}

/// The lesson's meaning of an input, if it differs from the dashboard's.
pub(super) fn claim(model: &Model, message: &Message) -> Option<LessonMsg> {
    use Message::{Action as Key, Dashboard};
    let phase = model.lesson()?.phase;
    let has_page = model.page().is_some();
    let has_dialog = model.dialog().is_some();
    Some(match (message, phase) {
        (Dashboard(Msg::Jump(number)), Phase::Predicting) => LessonMsg::Predict((*number).into()),
        (Key(_), Phase::Predicting) => LessonMsg::Predict(0),
        (Dashboard(Msg::Close), Phase::Predicting) if has_page => LessonMsg::Predict(0),
        (Dashboard(Msg::Hint), _) => LessonMsg::Hint,
        (Dashboard(Msg::OpenBriefing), _) => LessonMsg::Briefing,
        (Key(Action::Controls), _) if has_page || phase == Phase::Watching => {
            LessonMsg::OpenControls
        }
        (Key(Action::CopyStep), Phase::Solved) => LessonMsg::NextChallenge,
        (Key(Action::Open), _) if has_page || model.enter_proceeds() => LessonMsg::Proceed,
        (Key(Action::Pin), _) if has_dialog => LessonMsg::NextProducer,
        (Dashboard(Msg::Accept), _) if has_dialog && model.enter_proceeds() => LessonMsg::Proceed,
        _ => return None,
    })
}

pub(super) fn update(model: &mut Model, message: LessonMsg, session: &Session) -> Option<Task> {
    let lesson = model.settings.lesson.as_mut()?;
    let phase = lesson.phase;
    match message {
        LessonMsg::Begin => {
            let factor = session.end().as_seconds() / WATCH_SECONDS;
            model.pace.speed = lesson.speed.unwrap_or(Speed::nearest(factor.max(1.0)));
            model.view_mut().hides_captions = true;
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
            model.pin((model.producer + 1) % model.producers.max(1));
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
            model.view_mut().hides_captions = true;
            show(model, Page::Goals)
        }
        LessonMsg::Assessed(assessment, warning) => {
            if assessment.is_solved() {
                lesson.phase = Phase::Solved;
                lesson.warning = warning;
                lesson.entries[lesson.current].is_solved = true;
            }
            lesson.assessment = assessment;
            show(model, Page::Assessment)
        }
    }
}

fn show(model: &mut Model, page: Page) -> Option<Task> {
    model.settings.lesson.as_mut()?.page = page;
    dashboard::update(model, Msg::StopSeek);
    model.view_mut().dialog = None;
    model.open(Sheet::Briefing);
    None
}

fn predict(model: &mut Model, number: usize, session: &Session) -> Option<Task> {
    let count = session.challenge()?.choices.len();
    if !(1..=count).contains(&number) {
        return refuse(model, &format!("predict first: choose 1 to {count}"));
    }
    let lesson = model.settings.lesson.as_mut()?;
    lesson.prediction = number - 1;
    lesson.phase = Phase::Watching;
    model.view_mut().hides_captions = false;
    model.pace.motion = Motion::Running;
    if std::mem::replace(&mut model.layer, Layer::None) == Layer::Prompt {
        return forward(model, Msg::Answered(Ok("watching the run".to_owned())));
    }
    None
}

fn proceed(model: &mut Model, session: &Session) -> Option<Task> {
    if model.dialog().is_some() {
        model.view_mut().dialog = None;
    }
    let lesson = model.lesson()?;
    match (model.page(), lesson.phase) {
        (Some(Page::Assessment), _) if lesson.assessment.is_solved() => {
            show(model, Page::Explanation)
        }
        (Some(Page::Explanation), _) => Some(Task::NextChallenge),
        (Some(_), Phase::Watching) => {
            model.layer = Layer::None;
            forward(model, Msg::TogglePause)
        }
        (Some(_), _) => forward(model, Msg::Close),
        (None, Phase::Watching) if !session.is_over() => {
            forward(model, Msg::Seek(Target::Moment(Moment::End)))
        }
        (None, _) => update(model, LessonMsg::Check, session),
    }
}

fn refuse(model: &mut Model, text: &str) -> Option<Task> {
    forward(model, Msg::Refused(Trouble::new(text)))
}
