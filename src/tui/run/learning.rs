//! The parts of a `kdrill learn` challenge that run a simulation or use files: judging the
//! prediction, checking the goals and loading the next challenge.

use crossterm::event::{KeyCode, KeyEvent};

use super::{Run, refused};
use crate::os::Paint;
use crate::session::{self, Memory, Session};
use crate::tui::keys::bindings::Context;
use crate::tui::keys::keymap;
use crate::tui::panel;
use crate::tui::state::front_end::{Files, FrontEnd, Origin};
use crate::tui::state::lesson::{Lesson, Page, Phase};
use crate::tui::state::model::{Layer, Model};
use crate::tui::state::msg::Msg;
use crate::tui::state::msg::parts::{FrontEndMsg, LessonMsg};
use crate::tui::state::pace::Speed;
use crate::tui::state::sheet::Sheet;

/// The message of a key that means something else in a lesson.
pub(super) fn meaning(run: &Run, key: &KeyEvent) -> Option<Msg> {
    let model = &run.model;
    let lesson = run.model.lesson()?;
    let on_dashboard = || keymap::input_of(Context::Dashboard, Some(model), key);
    match (model.page(), key.code) {
        (Some(Page::Question), KeyCode::Char(digit @ '1'..='9')) => {
            Some(Msg::Jump(digit as u8 - b'0'))
        }
        (Some(_), KeyCode::Enter) => Some(Msg::Open),
        (Some(_), _) if lesson.phase >= Phase::Solving => {
            let passed = [Msg::Controls, Msg::Hint, Msg::Restart, Msg::OpenPrompt];
            on_dashboard().filter(|it| passed.contains(it))
        }
        _ if matches!(model.layer, Layer::Sheet(Sheet::Hint(_))) => {
            on_dashboard().filter(|it| *it == Msg::Hint)
        }
        _ => None,
    }
}

/// Shows the unanswered question again once the prompt has closed.
pub(super) fn settle(run: &mut Run) {
    let model = &run.model;
    let is_asked = model
        .lesson()
        .is_some_and(|it| it.phase == Phase::Predicting);
    if is_asked && model.layer == Layer::None && !model.is_plain_mode() {
        let notice = model.footer.notice.clone();
        run.send(LessonMsg::Briefing);
        if let Some(notice) = notice {
            run.notify(notice);
        }
    }
}

/// Plays the unchanged run, to see which of the choices came true.
pub(super) fn judge(run: &Run) -> Option<Msg> {
    let (scenario, challenge) = match run.model.lesson()?.entry().open(Paint::Plain) {
        Ok(opened) => opened,
        Err(text) => return Some(Msg::NotRestarted(text)),
    };
    Some(match session::challenge::outcome(&scenario, &challenge) {
        Ok((choices, _)) => LessonMsg::Judged(choices).into(),
        Err(_interrupted) => refused("interrupted"),
    })
}

/// Checks the goals, and saves the progress if all of them hold.
pub(super) fn assess(run: &Run) -> Option<Msg> {
    let lesson = run.model.lesson()?;
    let Ok(assessment) = run.session.assess(run.session.challenge()?) else {
        return Some(refused("interrupted"));
    };
    let warning = assessment
        .is_solved()
        .then(|| lesson.progress.record(&lesson.entry().name));
    Some(LessonMsg::Assessed(Box::new(assessment), warning.flatten()).into())
}

pub(super) fn hints(run: &Run) -> Option<Msg> {
    let challenge = run.session.challenge()?;
    let lesson = run.model.lesson()?;
    Some(Msg::Hinted(panel::lesson::hints(
        challenge,
        lesson.hints_shown,
    )))
}

/// Replaces the run by that of the next challenge.
pub(super) fn next(run: &mut Run) -> Option<Msg> {
    let lesson = run.model.lesson()?;
    let Some(index) = lesson.next() else {
        return Some(if lesson.entry().is_solved {
            Msg::Answered(Ok("you have solved the whole course".to_owned()))
        } else {
            refused("there is no other exercise left")
        });
    };
    let (scenario, _) = match lesson.entries[index].open(Paint::Plain) {
        Ok(opened) => opened,
        Err(text) => return Some(Msg::NotRestarted(text)),
    };
    let entries = lesson.entries.clone();
    let progress = lesson.progress.clone();
    let session = Session::open(scenario, Memory::Snapshots);
    let model = Model {
        lesson: Some(Lesson::new(entries, index, progress, lesson.speed)),
        front_end: FrontEnd {
            files: Files::Current,
            ..run.model.front_end.clone()
        },
        ..Model::new(
            &session,
            run.model.preferences(),
            Speed::REAL,
            Origin::CommandLine,
        )
    };
    let before = std::mem::replace(run, Run::of(model, session).briefed());
    run.session.inherit_from(&before.session);
    run.patience = before.patience;
    let mut prompt = before.model.prompt;
    prompt.clear();
    run.send(FrontEndMsg::Prompt(Box::new(prompt)));
    run.share_secrets();
    None
}
