//! Applies the messages that no other part takes: playback, layers, and the replies of the session.

mod typing;
mod view;

use std::time::Duration;

use super::Task;
use crate::command::screen::Moment;
use crate::command::screen::pane::Pane;
use crate::insight::diagnosis::why::{self, Question};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;
use crate::tui::state::footer::Notice;
use crate::tui::state::front_end::Origin;
use crate::tui::state::model::{Layer, Model};
use crate::tui::state::msg::{Advanced, Branched, Effect, Msg, Sought};
use crate::tui::state::pace::{Motion, Pace, Speed};
use crate::tui::state::panes::Detail;
use crate::tui::state::playback::{Life, Seek};
use crate::tui::state::rehearsal::Rehearsing;
use crate::tui::state::seek::Target;
use crate::tui::state::sheet::Sheet;
use crate::tui::state::steady::Steady;
use crate::tui::state::tour;

use typing::type_in;

pub(super) fn update(model: &mut Model, msg: Msg) -> Option<Task> {
    if is_key(&msg) {
        model.footer.notice = None;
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
            Some(Task::Seek(target))
        }
        Msg::StopSeek => {
            pause(model);
            None
        }
        Msg::SeekBack | Msg::AlwaysSeekBack => Some(seek_by_step(model, Moment::Earlier)),
        Msg::SeekAhead | Msg::AlwaysSeekAhead => Some(seek_by_step(model, Moment::Later)),
        Msg::NextCaption => Some(Task::SkipToCaption),
        Msg::NextView => Some(Task::NextView),
        Msg::Differences => Some(Task::ListDifferences),
        Msg::Undo if model.has_direct_controls() => Some(Task::Undo),
        Msg::Undo => Some(Task::UndoWhatIf),
        Msg::Offer(index) => (index < model.sheet.offers.len()).then(|| {
            model.layer = Layer::None;
            Task::AcceptOffer(index)
        }),
        Msg::AskWhy => Some(Task::Why(question(model))),
        Msg::Jump(number) => jump(model, number),
        Msg::Restart => Some(Task::Restart),
        Msg::Save => Some(Task::Save),
        Msg::Copy => Some(Task::Copy),
        Msg::Acknowledge => Some(Task::Acknowledge),
        Msg::Hint => Some(Task::Hint),
        Msg::Fork => Some(Task::Fork),
        Msg::Flip => Some(Task::Flip),
        Msg::Redraw | Msg::Resized => Some(Task::Effect(Effect::Clear)),
        Msg::Suspend => Some(Task::Effect(Effect::Suspend)),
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
            | Msg::Printed(_)
            | Msg::Completed(_)
            | Msg::Explained(_)
            | Msg::Restarted(_)
            | Msg::NotRestarted(_)
            | Msg::Cued(_)
            | Msg::Hinted(_)
            | Msg::Refused(_)
    )
}

/// Ctrl+C discards what is being typed, or closes an empty input. Elsewhere it quits.
fn cancel_or_quit(model: &mut Model) -> Option<Task> {
    let prompt = &mut model.prompt;
    match model.layer {
        Layer::Prompt if !prompt.line.is_empty() || !prompt.earlier().is_empty() => {
            prompt.clear();
            None
        }
        Layer::Prompt | Layer::Filter | Layer::Search(_) => close(model),
        Layer::None | Layer::Sheet(_) | Layer::Settings(_) | Layer::Leave => {
            Some(Task::Effect(Effect::Quit))
        }
    }
}

/// Handles `Esc`: closes the top layer or, with nothing open, offers to return to the picker.
fn close(model: &mut Model) -> Option<Task> {
    match std::mem::replace(&mut model.layer, Layer::None) {
        Layer::Prompt => model.prompt.clear(),
        Layer::Filter => {
            model.panes.filter.take();
        }
        Layer::Search(sheet) => {
            model.sheet.rewind();
            model.layer = Layer::Sheet(sheet);
        }
        Layer::None if model.tour.is_some() => tour::end(model),
        Layer::None if model.panes.can_go_up() => model.go_up(),
        Layer::None if model.panes.detail == Detail::Expanded => {
            model.panes.detail = Detail::Dashboard;
        }
        Layer::None if !model.panes.filter.is_empty() => {
            model.panes.filter.take();
        }
        Layer::None if model.front_end.origin == Origin::Picker => model.layer = Layer::Leave,
        Layer::Sheet(Sheet::Briefing) if model.rehearsal.stage == Rehearsing::Briefing => {
            model.rehearsal.stage = Rehearsing::UnderWay;
            model.playback.pace.motion = Motion::Running;
            model.playback.pace.forget();
        }
        Layer::None | Layer::Sheet(_) | Layer::Settings(_) | Layer::Leave => {}
    }
    None
}

fn set_pace(model: &mut Model, msg: &Msg) -> Option<Task> {
    match msg {
        Msg::TogglePause => {
            if let Some(tour) = &mut model.tour {
                tour.was_running = false;
            }
            model.playback.pace.motion = match model.playback.pace.motion {
                Motion::Running | Motion::Seeking(_) => Motion::Paused,
                Motion::Paused => Motion::Running,
            };
            model.playback.seek = None;
            model.playback.pace.forget();
        }
        Msg::Step => {
            pause(model);
            return Some(Task::Step);
        }
        Msg::StepBack => {
            pause(model);
            return Some(Task::StepBack);
        }
        Msg::Slower => set_speed(model, model.playback.pace.speed.slower()),
        Msg::Faster => set_speed(model, model.playback.pace.speed.faster()),
        _ => set_speed(model, Speed::REAL),
    }
    None
}

fn set_speed(model: &mut Model, speed: Speed) {
    model.playback.pacing = None;
    model.playback.pace.speed = speed;
    model.playback.pace.forget();
}

/// Moves by a round step of about one column of the time axis.
fn seek_by_step(model: &mut Model, moment: fn(SimSpan) -> Moment) -> Task {
    let whole = model.panes.axis_span.unwrap_or(model.playback.length);
    pause(model);
    Task::Seek(Target::Moment(moment(model.panes.zoom.step(whole))))
}

/// Seeks to a numbered event of the open why explanation. Does nothing in other sheets.
fn jump(model: &mut Model, number: u8) -> Option<Task> {
    let Layer::Sheet(Sheet::Why(chains)) = &model.layer else {
        return None;
    };
    let times = why::moments(chains);
    let named = times.get(usize::from(number).wrapping_sub(1)).copied();
    named.map(|at| {
        model.layer = Layer::None;
        pause(model);
        Task::Seek(Target::Moment(Moment::At(at)))
    })
}

/// The why question for the focused pane.
fn question(model: &Model) -> Question {
    match model.panes.focus {
        Pane::Fill | Pane::Wait => {
            let last = model.panes.producers.saturating_sub(1);
            Question::Producer(ProducerIndex(model.panes.producer.min(last) as u16))
        }
        Pane::Partitions | Pane::Ledger => Question::Partitions,
        Pane::Markers => Question::Transactions,
        Pane::Cluster => Question::Cluster,
        Pane::Warnings | Pane::Expectations => Question::Warnings,
        Pane::Events => Question::Events,
    }
}

fn frame(model: &mut Model, elapsed: Duration) -> Option<Task> {
    if model.playback.life == Life::Over || model.playback.pace.motion == Motion::Paused {
        return None;
    }
    Some(Task::Advance(elapsed))
}

fn advance(model: &mut Model, advanced: Advanced) {
    model.playback.life = advanced.life;
    if model.playback.pace.motion == Motion::Running && !advanced.elapsed.is_zero() {
        model.panes.steady.play(advanced.elapsed, advanced.to);
    } else if advanced.from != advanced.to {
        model.panes.steady = Steady::default();
    }
    if !advanced.elapsed.is_zero() {
        model
            .playback
            .pace
            .record(advanced.elapsed, advanced.to.since(advanced.from));
    }
    if let Some(seek) = &mut model.playback.seek {
        seek.spent += advanced.elapsed;
    }
    let has_arrived =
        matches!(model.playback.pace.motion, Motion::Seeking(to) if to <= advanced.to);
    if has_arrived && let Some(seek) = model.playback.seek.take() {
        model.footer.notice = Some(Notice::Done(seek.words));
    }
    if has_arrived || advanced.life == Life::Over {
        pause(model);
    }
}

/// Pauses the run, and cancels any seek.
pub(super) fn pause(model: &mut Model) {
    model.playback.pace.motion = Motion::Paused;
    model.playback.pace.forget();
    model.playback.seek = None;
}

/// The prompt replaces whatever is open. After a briefing, the rehearsal begins.
fn open_prompt(model: &mut Model) {
    if matches!(model.layer, Layer::Sheet(_)) {
        close(model);
    }
    if let Some(console) = &mut model.console {
        console.resumes_prompt = false;
    }
    if let Some(checklist) = &mut model.checklist {
        checklist.copied = None;
    }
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
    model.playback.life = branched.life;
    model.playback.length = branched.length;
    model.panes.producers = branched.producers;
    model.footer.notice = Some(Notice::Done(branched.words));
    if branched.life == Life::Over {
        pause(model);
    }
}

/// Records the start of a seek. If it has not arrived, later frames continue it.
fn seek(model: &mut Model, sought: Sought) {
    close_prompt(model);
    model.playback.pace.motion = Motion::Seeking(sought.to);
    model.playback.seek = Some(Seek {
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
        // A tool that prints nothing has succeeded.
        Msg::Printed(output) if output.is_empty() => confirm(model, "done".to_owned()),
        Msg::Printed(output) => model.open(Sheet::Output(output)),
        Msg::Answered(Ok(text)) => confirm(model, text),
        Msg::Answered(Err(error)) if model.layer == Layer::Prompt => {
            model.prompt.trouble = Some(error);
        }
        Msg::Answered(Err(error)) => model.footer.notice = Some(Notice::Failed(error)),
        Msg::Completed(completion) => model.prompt.complete(&completion),
        Msg::Explained(chains) => model.open(Sheet::Why(chains)),
        Msg::Restarted(message) => restart(model, message),
        Msg::NotRestarted(text) => model.open(Sheet::Problems(text)),
        Msg::Refused(error) => {
            model.prompt.clear();
            if model.layer == Layer::Prompt {
                model.layer = Layer::None;
            }
            model.footer.notice = Some(Notice::Failed(error));
        }
        Msg::Hinted(text) => model.open(Sheet::Hint(text)),
        Msg::Cued(caption) => {
            pause(model);
            let key = model.settings.keymap.label_of(&Msg::TogglePause);
            model.footer.notice = Some(Notice::Done(format!(
                "{key} resumes from this mark: {caption}"
            )));
        }
        _ => {}
    }
}

fn confirm(model: &mut Model, text: String) {
    model.prompt.clear();
    model.layer = Layer::None;
    model.footer.notice = Some(Notice::Done(text));
}

/// Resets the model for a restarted run, keeping the focus, zoom and speed.
fn restart(model: &mut Model, message: String) {
    // A run that was over starts moving again; one that was paused stays so.
    let motion = match model.playback.life {
        Life::Over => Motion::Running,
        Life::Going if model.playback.seek.is_some() => Motion::Paused,
        Life::Going => model.playback.pace.motion,
    };
    model.playback.seek = None;
    model.fork = None;
    model.playback.pace = Pace::new(motion, model.playback.pace.speed);
    model.playback.life = Life::Going;
    model.layer = Layer::None;
    model.prompt.clear();
    if model.rehearsal.stage == Rehearsing::Decided {
        model.rehearsal.stage = Rehearsing::UnderWay;
    }
    for pane in Pane::ALL {
        model.panes[pane].scroll = 0;
    }
    model.footer.notice = Some(Notice::Done(message));
}
