//! Runs a `kdrill learn` challenge on the dashboard: the learner predicts an outcome, watches the
//! run, tunes settings to meet the goals, and reads the explanation.

use crossterm::event::{KeyCode, KeyEvent};

use super::rehearsing::failed;
use super::{Run, restart};
use crate::command::screen::Moment;
use crate::os::Paint;
use crate::session::{self, Memory, Session};
use crate::tui::keys::keymap::{self, Context};
use crate::tui::panel;
use crate::tui::state::lesson::{Lesson, Page, Phase};
use crate::tui::state::model::{Layer, Origin, Sheet};
use crate::tui::state::msg::{Effect, Msg};
use crate::tui::state::pace::{Motion, Speed};
use crate::tui::state::seek::Target;
use crate::tui::state::update::update;
use crate::tui::state::view::action::Action;

/// The unchanged run is shown in about this many real seconds, or in real time if it is shorter.
const WATCH_SECONDS: f64 = 20.0;
/// Enter, which leads to the next step.
const PROCEED: Msg = Action::Open.msg();

/// Shows the story and the question, if the run is a lesson.
pub(super) fn begin(run: &mut Run) {
    let Some(lesson) = run.model.lesson() else {
        return;
    };
    let factor = run.session.end().as_seconds() / WATCH_SECONDS;
    run.model.pace.speed = lesson.speed.unwrap_or(Speed::nearest(factor.max(1.0)));
    run.model.view_mut().hides_captions = true;
    show(run, Page::Question);
}

/// The message of a key that means something else in a lesson.
pub(super) fn meaning(run: &Run, key: &KeyEvent) -> Option<Msg> {
    let (model, lesson) = (&run.model, run.model.lesson()?);
    let on_dashboard = || keymap::lookup(Context::Dashboard, Some(model), key);
    match (model.page(), key.code) {
        (Some(Page::Question), KeyCode::Char(digit @ '1'..='9')) => {
            Some(Msg::Jump(digit as u8 - b'0'))
        }
        (Some(_), KeyCode::Enter) => Some(PROCEED),
        (Some(_), _) if lesson.phase >= Phase::Solving => {
            let passed = [
                Action::Controls.msg(),
                Msg::Hint,
                Msg::Restart,
                Msg::OpenPrompt,
            ];
            on_dashboard().filter(|it| passed.contains(it))
        }
        _ if matches!(model.layer, Layer::Sheet(Sheet::Hint(_))) => {
            on_dashboard().filter(|it| *it == Msg::Hint)
        }
        _ => None,
    }
}

/// Handles a message of the lesson; `None` leaves it to the dashboard.
pub(super) fn handle(run: &mut Run, msg: &Msg) -> Option<Vec<Effect>> {
    let (phase, page) = (run.model.lesson()?.phase, run.model.page());
    let is_proceeding = *msg == PROCEED && (page.is_some() || run.model.enter_proceeds());
    let is_tuning = *msg == Action::Controls.msg();
    let answer = match (msg, phase) {
        (Msg::Jump(number), Phase::Predicting) if !is_proceeding => predict(run, (*number).into()),
        (Msg::Close, Phase::Predicting) if page.is_some() => predict(run, 0),
        (_, Phase::Predicting) if is_proceeding => predict(run, 0),
        (Msg::Hint, _) => hint(run),
        (Msg::OpenBriefing, _) => briefing(run),
        (_, Phase::Watching) if is_tuning => Some(failed("watch first; Enter skips to the end")),
        (_, Phase::Solved) if *msg == Action::CopyStep.msg() => next(run),
        _ if is_tuning && page.is_some() => {
            run.model.layer = Layer::None;
            return None;
        }
        _ if is_proceeding => proceed(run),
        _ if *msg == Action::Pin.msg() && run.model.dialog().is_some() => next_producer(run),
        (Msg::Accept, _) if run.model.dialog().is_some() && run.model.enter_proceeds() => {
            run.model.view_mut().dialog = None;
            proceed(run)
        }
        _ => return None,
    };
    run.model.notice = None;
    Some(answer.map_or_else(Vec::new, |it| update(&mut run.model, it)))
}

/// Runs a lesson's prompt command; `None` if the line is something else.
pub(super) fn command(run: &mut Run, line: &str) -> Option<Msg> {
    let answer = match (line.trim(), run.model.lesson()?.phase) {
        ("next", _) => next(run),
        ("briefing", _) => briefing(run),
        (choice, Phase::Predicting) => {
            let refusal = predict(run, choice.parse().unwrap_or(0));
            return Some(refusal.unwrap_or(Msg::Answered(Ok("watching the run".to_owned()))));
        }
        ("check", _) => check(run),
        ("hint", _) => hint(run),
        ("restart", _) => {
            run.model.prompt.clear();
            // A lesson loads its own scenario.
            Some(restart(run, &|name| Err(name.to_owned())))
        }
        _ => return None,
    };
    Some(answer.unwrap_or(Msg::StopSeek))
}

/// Judges the prediction when the run ends, unless an overlay is open.
pub(super) fn ended(run: &mut Run) {
    let is_watching = (run.model.lesson()).is_some_and(|it| it.phase == Phase::Watching);
    if is_watching && run.model.layer == Layer::None {
        let _none = reveal(run).map(|it| update(&mut run.model, it));
    }
}

fn show(run: &mut Run, page: Page) -> Option<Msg> {
    run.model.settings.lesson.as_mut()?.page = page;
    let _none = update(&mut run.model, Msg::StopSeek);
    run.model.view_mut().dialog = None;
    run.model.open(Sheet::Briefing);
    None
}

fn briefing(run: &mut Run) -> Option<Msg> {
    match run.model.lesson()?.phase {
        Phase::Predicting | Phase::Watching => show(run, Page::Question),
        Phase::Solving | Phase::Solved => show(run, Page::Goals),
    }
}

/// Takes the choice with this number, from 1, and starts the run.
fn predict(run: &mut Run, number: usize) -> Option<Msg> {
    let count = run.session.challenge()?.choices.len();
    if !(1..=count).contains(&number) {
        return Some(failed(&format!("predict first: choose 1 to {count}")));
    }
    let lesson = run.model.settings.lesson.as_mut()?;
    (lesson.prediction, lesson.phase) = (number - 1, Phase::Watching);
    run.model.view_mut().hides_captions = false;
    run.model.layer = Layer::None;
    run.model.pace.motion = Motion::Running;
    None
}

/// Opens the controls of the following producer, whichever pane has the focus.
fn next_producer(run: &mut Run) -> Option<Msg> {
    let index = (run.model.producer + 1) % run.model.producers.max(1);
    run.model.pin(index);
    run.open_controls(None, "").err().map(Msg::Refused)
}

fn proceed(run: &mut Run) -> Option<Msg> {
    let lesson = run.model.lesson()?;
    match (run.model.page(), lesson.phase) {
        (Some(Page::Assessment), _) if lesson.assessment.is_solved() => {
            show(run, Page::Explanation)
        }
        (Some(Page::Explanation), _) => next(run),
        (Some(_), Phase::Watching) => {
            run.model.layer = Layer::None;
            Some(Msg::TogglePause)
        }
        (Some(_), _) => Some(Msg::Close),
        (None, Phase::Watching) if !run.session.is_over() => {
            Some(Msg::Seek(Target::Moment(Moment::End)))
        }
        (None, _) => check(run),
    }
}

/// Says whether the prediction was right, and sets the task.
fn reveal(run: &mut Run) -> Option<Msg> {
    let (scenario, challenge) = match run.model.lesson()?.entry().open(Paint::Plain) {
        Ok(opened) => opened,
        Err(text) => return Some(Msg::NotRestarted(text)),
    };
    let Ok((choices, _)) = session::challenge::outcome(&scenario, &challenge) else {
        return Some(failed("interrupted"));
    };
    let lesson = run.model.settings.lesson.as_mut()?;
    (lesson.choices, lesson.phase) = (choices, Phase::Solving);
    // The captions describe the unchanged run.
    run.model.view_mut().hides_captions = true;
    show(run, Page::Goals)
}

fn check(run: &mut Run) -> Option<Msg> {
    if run.model.lesson()?.phase == Phase::Watching {
        return reveal(run);
    }
    let Ok(assessment) = run.session.assess(run.session.challenge()?) else {
        return Some(failed("interrupted"));
    };
    let lesson = run.model.settings.lesson.as_mut()?;
    if assessment.is_solved() {
        lesson.phase = Phase::Solved;
        lesson.entries[lesson.current].is_solved = true;
        lesson.warning = lesson.progress.record(&lesson.entry().name);
    }
    lesson.assessment = assessment;
    show(run, Page::Assessment)
}

fn hint(run: &mut Run) -> Option<Msg> {
    let lesson = run.model.settings.lesson.as_mut()?;
    if lesson.phase < Phase::Solving {
        return Some(failed("hints come after you have watched the run"));
    }
    lesson.hints_shown += 1;
    let challenge = run.session.challenge()?;
    Some(Msg::Hinted(panel::lesson::hints(
        challenge,
        lesson.hints_shown,
    )))
}

/// Replaces the run by that of the next challenge.
fn next(run: &mut Run) -> Option<Msg> {
    let lesson = run.model.lesson()?;
    let Some(index) = lesson.next() else {
        return Some(if lesson.entry().is_solved {
            Msg::Answered(Ok("you have solved the whole course".to_owned()))
        } else {
            failed("there is no other challenge left")
        });
    };
    let (scenario, _) = match lesson.entries[index].open(Paint::Plain) {
        Ok(opened) => opened,
        Err(text) => return Some(Msg::NotRestarted(text)),
    };
    let mut settings = run.model.settings.clone();
    let (entries, progress) = (lesson.entries.clone(), lesson.progress.clone());
    settings.lesson = Some(Lesson::new(entries, index, progress, lesson.speed));
    let session = Session::open(scenario, Memory::Snapshots);
    let before = std::mem::replace(
        run,
        Run::new(session, settings, Speed::REAL, Origin::CommandLine).briefed(),
    );
    run.session.inherit_from(&before.session);
    (run.patience, run.model.prompt) = (before.patience, before.model.prompt);
    run.model.prompt.clear();
    run.share_secrets();
    None
}
