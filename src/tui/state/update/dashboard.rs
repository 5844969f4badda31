//! Applies the released [`Msg`] to the dashboard itself: playback, layers, and the replies of the
//! session.

mod typing;
mod view;

use std::time::Duration;

use crate::command::screen::Moment;
use crate::insight::diagnosis::why::{self, Question};
use crate::sim::ids::ProducerIndex;
use crate::tui::state::model::{Detail, Layer, Model, Notice, Origin, Rehearsing, Seek, Sheet};
use crate::tui::state::msg::{Advanced, Branched, Effect, Life, Msg, Sought};
use crate::tui::state::pace::{Motion, Pace, Speed};
use crate::tui::state::pane::Pane;
use crate::tui::state::seek::Target;
use crate::tui::state::steady::Steady;
use crate::tui::state::tour;

use typing::type_in;

pub(super) fn update(model: &mut Model, msg: Msg) -> Option<Effect> {
    if is_key(&msg) {
        model.notice = None;
    }
    match msg {
        Msg::Quit => cancel_or_quit(model),
        Msg::Close => close(model),
        Msg::OpenPrompt => {
            open_prompt(model);
            None
        }
        Msg::TogglePause
        | Msg::Step
        | Msg::StepBack
        | Msg::Slower
        | Msg::Faster
        | Msg::RealTime => set_pace(model, &msg),
        Msg::Seek(target) => {
            pause(model);
            Some(Effect::Seek(target))
        }
        Msg::StopSeek => {
            pause(model);
            None
        }
        Msg::AskWhy => Some(Effect::Why(question(model))),
        Msg::Jump(number) => jump(model, number),
        Msg::Restart => Some(Effect::Restart),
        Msg::Save => Some(Effect::Save),
        Msg::Copy => Some(Effect::Copy),
        Msg::Acknowledge => Some(Effect::Acknowledge),
        Msg::Hint => Some(Effect::Hint),
        Msg::Fork => Some(Effect::Fork),
        Msg::Flip => Some(Effect::Flip),
        Msg::Redraw | Msg::Resized => Some(Effect::Clear),
        Msg::Suspend => Some(Effect::Suspend),
        Msg::Edit(_)
        | Msg::Paste(_)
        | Msg::Accept
        | Msg::HistoryOlder
        | Msg::HistoryNewer
        | Msg::Complete => type_in(model, msg),
        Msg::Frame(elapsed) => frame(model, elapsed),
        _ if !is_key(&msg) => {
            handle_response(model, msg);
            None
        }
        _ => {
            view::update(model, &msg);
            None
        }
    }
}

/// Whether the message is user input, which dismisses the current notice.
pub(super) fn is_key(msg: &Msg) -> bool {
    !matches!(
        msg,
        Msg::Frame(_)
            | Msg::Advanced(_)
            | Msg::Sought(_)
            | Msg::Branched(_)
            | Msg::Resized
            | Msg::Answered(_)
            | Msg::Completed(_)
            | Msg::Explained(_)
            | Msg::Restarted(_)
            | Msg::NotRestarted(_)
            | Msg::Cued(_)
            | Msg::Decided
            | Msg::Hinted(_)
            | Msg::Refused(_)
    )
}

/// Ctrl+C discards what is being typed, or closes an empty input. Elsewhere it quits.
fn cancel_or_quit(model: &mut Model) -> Option<Effect> {
    let prompt = &mut model.prompt;
    match model.layer {
        Layer::Prompt if !prompt.line.is_empty() || !prompt.earlier().is_empty() => {
            prompt.clear();
            None
        }
        Layer::Prompt | Layer::Filter | Layer::Search(_) => close(model),
        Layer::None | Layer::Sheet(_) | Layer::Settings(_) | Layer::Leave => Some(Effect::Quit),
    }
}

/// Handles `Esc`: closes the top layer or, with nothing open, offers to return to the picker.
fn close(model: &mut Model) -> Option<Effect> {
    match std::mem::replace(&mut model.layer, Layer::None) {
        Layer::Prompt => model.prompt.clear(),
        Layer::Filter => {
            model.filter.take();
        }
        Layer::Search(sheet) => {
            let title = model.view_mut().sheet_title.take();
            let is_watching = model.view().is_watching;
            model.open(sheet);
            model.view_mut().sheet_title = title;
            model.view_mut().is_watching = is_watching;
        }
        Layer::None if model.tour.is_some() => tour::end(model),
        Layer::None if model.can_go_up() => model.go_up(),
        Layer::None if model.detail == Detail::Expanded => model.detail = Detail::Dashboard,
        Layer::None if !model.filter.is_empty() => {
            model.filter.take();
        }
        Layer::None if model.origin == Origin::Picker => model.layer = Layer::Leave,
        Layer::Sheet(Sheet::Briefing) if model.rehearsing == Rehearsing::Briefing => {
            model.rehearsing = Rehearsing::UnderWay;
            model.pace.motion = Motion::Running;
            model.pace.forget();
        }
        Layer::None | Layer::Sheet(_) | Layer::Settings(_) | Layer::Leave => {}
    }
    None
}

fn set_pace(model: &mut Model, msg: &Msg) -> Option<Effect> {
    match msg {
        Msg::TogglePause => {
            if let Some(before) = &mut model.view_mut().before_tour {
                before.was_running = false;
            }
            model.pace.motion = match model.pace.motion {
                Motion::Running | Motion::Seeking(_) => Motion::Paused,
                Motion::Paused => Motion::Running,
            };
            model.seek = None;
            model.pace.forget();
        }
        Msg::Step => {
            pause(model);
            return Some(Effect::Step);
        }
        Msg::StepBack => {
            pause(model);
            return Some(Effect::StepBack);
        }
        Msg::Slower => set_speed(model, model.pace.speed.slower()),
        Msg::Faster => set_speed(model, model.pace.speed.faster()),
        _ => set_speed(model, Speed::REAL),
    }
    None
}

fn set_speed(model: &mut Model, speed: Speed) {
    model.view_mut().pacing = None;
    model.pace.speed = speed;
    model.pace.forget();
}

/// Seeks to a numbered event of the open why explanation. Does nothing in other sheets.
fn jump(model: &mut Model, number: u8) -> Option<Effect> {
    let Layer::Sheet(Sheet::Why(chains)) = &model.layer else {
        return None;
    };
    let times = why::moments(chains);
    let named = times.get(usize::from(number).wrapping_sub(1)).copied();
    named.map(|at| {
        model.layer = Layer::None;
        pause(model);
        Effect::Seek(Target::Moment(Moment::At(at)))
    })
}

/// The why question for the focused pane.
fn question(model: &Model) -> Question {
    match model.focus {
        Pane::Fill | Pane::Wait => {
            let last = model.producers.saturating_sub(1);
            Question::Producer(ProducerIndex(model.producer.min(last) as u16))
        }
        Pane::Partitions | Pane::Ledger => Question::Partitions,
        Pane::Markers => Question::Transactions,
        Pane::Cluster => Question::Cluster,
        Pane::Warnings | Pane::Expectations => Question::Warnings,
        Pane::Events => Question::Events,
    }
}

fn frame(model: &mut Model, elapsed: Duration) -> Option<Effect> {
    if model.life == Life::Over || model.pace.motion == Motion::Paused {
        return None;
    }
    Some(Effect::Advance(elapsed))
}

fn advance(model: &mut Model, advanced: Advanced) {
    model.life = advanced.life;
    if model.pace.motion == Motion::Running && !advanced.elapsed.is_zero() {
        model.view_mut().steady.play(advanced.elapsed, advanced.to);
    } else if advanced.from != advanced.to {
        model.view_mut().steady = Steady::default();
    }
    if !advanced.elapsed.is_zero() {
        model
            .pace
            .record(advanced.elapsed, advanced.to.since(advanced.from));
    }
    if let Some(seek) = &mut model.seek {
        seek.spent += advanced.elapsed;
    }
    let has_arrived = matches!(model.pace.motion, Motion::Seeking(to) if to <= advanced.to);
    if has_arrived && let Some(seek) = model.seek.take() {
        model.notice = Some(Notice::Done(seek.words));
    }
    if has_arrived || advanced.life == Life::Over {
        pause(model);
    }
}

/// Pauses the run, and cancels any seek.
pub(super) fn pause(model: &mut Model) {
    model.pace.motion = Motion::Paused;
    model.pace.forget();
    model.seek = None;
}

/// The prompt replaces whatever is open. After a briefing, the rehearsal begins.
fn open_prompt(model: &mut Model) {
    if matches!(model.layer, Layer::Sheet(_)) {
        close(model);
    }
    if let Some(console) = model.console_mut() {
        console.resumes_prompt = false;
    }
    model.forget_copied_step();
    model.layer = Layer::Prompt;
}

fn close_prompt(model: &mut Model) {
    if model.layer == Layer::Prompt {
        model.prompt.clear();
        model.layer = Layer::None;
    }
}

/// Updates the model after a fork, or after a branch was dropped or focused.
fn branch(model: &mut Model, branched: Branched) {
    close_prompt(model);
    model.fork = branched.focus;
    model.life = branched.life;
    model.run = branched.length;
    model.producers = branched.producers;
    model.notice = Some(Notice::Done(branched.words));
    if branched.life == Life::Over {
        pause(model);
    }
}

/// Records the start of a seek. If it has not arrived, later frames continue it.
fn seek(model: &mut Model, sought: Sought) {
    close_prompt(model);
    model.pace.motion = Motion::Seeking(sought.to);
    model.seek = Some(Seek {
        from: sought.way.to,
        spent: Duration::ZERO,
        words: sought.words,
    });
    advance(model, sought.way);
}

fn handle_response(model: &mut Model, msg: Msg) {
    match msg {
        Msg::Advanced(advanced) => advance(model, advanced),
        Msg::Branched(branched) => branch(model, branched),
        Msg::Sought(sought) => seek(model, sought),
        // Multi-line output opens a sheet.
        Msg::Answered(Ok(output)) if output.contains('\n') => model.open(Sheet::Output(output)),
        Msg::Answered(Ok(mut message)) => {
            model.prompt.clear();
            // A tool that prints nothing has succeeded.
            if message.is_empty() {
                message.push_str("done");
            }
            model.layer = Layer::None;
            model.notice = Some(Notice::Done(message));
        }
        Msg::Answered(Err(error)) if model.layer == Layer::Prompt => {
            model.prompt.trouble = Some(error);
        }
        Msg::Answered(Err(error)) => model.notice = Some(Notice::Failed(error)),
        Msg::Completed(completion) => model.prompt.complete(&completion),
        Msg::Explained(chains) => model.open(Sheet::Why(chains)),
        Msg::Restarted(message) => restart(model, message),
        Msg::NotRestarted(text) => model.open(Sheet::Problems(text)),
        Msg::Decided => {
            model.rehearsing = Rehearsing::Decided;
            pause(model);
            model.open(Sheet::Debrief);
        }
        Msg::Refused(error) => {
            model.prompt.clear();
            if model.layer == Layer::Prompt {
                model.layer = Layer::None;
            }
            model.notice = Some(Notice::Failed(error));
        }
        Msg::Hinted(text) => model.open(Sheet::Hint(text)),
        Msg::Cued(caption) => {
            pause(model);
            let key = model.settings.keymap.label_of(Msg::TogglePause);
            model.notice = Some(Notice::Done(format!(
                "{key} resumes from this mark: {caption}"
            )));
        }
        _ => {}
    }
}

/// Resets the model for a restarted run, keeping the focus, zoom and speed.
fn restart(model: &mut Model, message: String) {
    // A run that was over starts moving again; one that was paused stays so.
    let motion = match model.life {
        Life::Over => Motion::Running,
        Life::Going if model.seek.is_some() => Motion::Paused,
        Life::Going => model.pace.motion,
    };
    model.seek = None;
    model.fork = None;
    model.pace = Pace::new(motion, model.pace.speed);
    model.life = Life::Going;
    model.layer = Layer::None;
    model.prompt.clear();
    if model.rehearsing == Rehearsing::Decided {
        model.rehearsing = Rehearsing::UnderWay;
    }
    model.scroll = [0; crate::tui::state::pane::PANES];
    model.notice = Some(Notice::Done(message));
}
