//! `Run`: a simulation session paired with its dashboard state. It routes input messages, performs
//! their effects on the session and draws frames, without a terminal, so the event loop and the
//! tests drive the same code.

mod before;
mod chart;
mod complete;
mod console;
mod controls;
mod end_card;
mod fork;
mod learning;
mod live;
mod navigate;
mod pacing;
mod prompt;
mod rehearsing;
mod runbook;
mod save;
mod skip;
#[cfg(test)]
mod tests;
mod undo;
mod watch;
mod what_if;

use std::sync::atomic::AtomicBool;
use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use tokio::time::Instant;

use crate::command::prompt::table::RehearsalCommand;
use crate::command::screen::Branch;
use crate::os::Paint;
use crate::os::progress::{ProgressLine, supervise};
use crate::rehearsal::debrief::Debrief;
use crate::rehearsal::{Mode, Verdict};
use crate::report::summary::summarized;
use crate::scenario::Scenario;
use crate::session::{Memory, Session};
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::frontend::input::signals;
use crate::tui::keys::keymap::{self, Context};
use crate::tui::render::scene::{Scene, ask_for_series};
use crate::tui::render::{cue, draw};
use crate::tui::state::dialog::Dialog;
use crate::tui::state::input::InputMsg;
use crate::tui::state::model::{Layer, Model, Notice, Origin, RunFacts};
use crate::tui::state::msg::{Advanced, Effect, Life, Msg, Sought, Trouble};
use crate::tui::state::pace::{Motion, Speed};
use crate::tui::state::pacing::Pacing;
use crate::tui::state::seek::{self, Target, Wait};
use crate::tui::state::settings::{Settings, Switch};
use crate::tui::state::update::end_card::CardMsg;
use crate::tui::state::update::front_end::FrontEndMsg;
use crate::tui::state::update::lesson::LessonMsg;
use crate::tui::state::update::rehearsal::RehearsalMsg;
use crate::tui::state::update::what_if::WhatIfMsg;
use crate::tui::state::update::{Message, Task};

/// The simulated time between checks for new series to sample, when advancing without drawing.
const UNSEEN_STEP: SimSpan = SimSpan::from_millis(100);
/// Real time that the engine may take of one frame; the rest is for keys and drawing.
const SLICE_TIME: Duration = Duration::from_millis(40);
const BUSY_STEP: SimSpan = SimSpan::from_millis(1);

/// Opens a scenario by name, for a restart or the picker. The error is the text to show.
pub type Loader<'a> = dyn Fn(&str) -> Result<Scenario, String> + 'a;

/// Whether a frame may be drawn before the engine has reached the frame's target time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Patience {
    /// Advance as far as the frame's real-time budget allows, to stay interactive.
    #[default]
    Frame,
    /// Always reach the target, however long that takes, for non-interactive use.
    Whole,
}

/// A simulation session and its dashboard state.
#[derive(Clone, Debug)]
pub struct Run {
    /// The state of the screen.
    pub model: Model,
    /// The session; in a forked run, the focused branch.
    pub session: Session,
    /// The other branch of a fork, or the run before a what-if.
    pub other: Option<Session>,
    /// Whether frames have a real-time budget.
    pub patience: Patience,
    /// Frames do not advance past this time, so that a script can act exactly there.
    pub horizon: SimTime,
}

impl Run {
    /// Creates the initial dashboard state for a session.
    pub fn new(mut session: Session, settings: Settings, speed: Speed, origin: Origin) -> Self {
        let facts = RunFacts {
            length: session.end().since(SimTime::ZERO),
            producers: session.scenario().config.producers.len(),
        };
        ask_for_series(&mut session);
        let mut run = Self {
            model: Model::new(settings, facts, origin),
            session,
            other: None,
            patience: Patience::default(),
            horizon: SimTime::NEVER,
        };
        run.send(FrontEndMsg::Speed(speed));
        run.send(RehearsalMsg::Begin);
        run.open_view();
        run.open_checklist();
        run.share_secrets();
        run
    }

    /// Copies the session's known secrets to the prompt, which masks them.
    pub(crate) fn share_secrets(&mut self) {
        let secrets = self.session.secrets().clone();
        self.send(FrontEndMsg::Secrets(secrets));
    }

    /// Updates the model with a message that leads to no task.
    pub(crate) fn send(&mut self, message: impl Into<Message>) {
        let tasks = self.model.update(message.into(), &self.session);
        assert!(tasks.is_empty(), "this message needs `Run::dispatch`");
    }

    /// Shows a notice until the next key.
    pub(crate) fn notify(&mut self, notice: Notice) {
        self.send(FrontEndMsg::Notice(notice));
    }

    /// Opens the briefing of a rehearsal or the question of a lesson, for interactive use.
    #[must_use]
    pub fn briefed(mut self) -> Self {
        self.send(RehearsalMsg::Brief);
        self.send(LessonMsg::Begin);
        self
    }

    /// Puts another run beside this one, as its branch B.
    pub fn set_beside(&mut self, mut other: Session) {
        ask_for_series(&mut other);
        self.other = Some(other);
        self.send(WhatIfMsg::Forked(Branch::A));
    }

    /// Whether the rehearsal has been won or lost.
    pub fn is_decided(&self) -> bool {
        self.model.debrief.is_some() || self.session.verdict() != Verdict::UnderWay
    }

    /// The rehearsal's review, for use on exit. An undecided rehearsal is given up first.
    pub fn debrief(&mut self) -> Option<Debrief> {
        self.model.view().shift.review.clone().or_else(|| {
            self.session.give_up();
            // An interruption leaves the comparison out.
            let _progress = supervise("comparing the attempt", signals::ENDING_FLAG.get().cloned());
            let then = self.session.at_verdict()?;
            Some(summarized(then.compared_debrief()?, &then))
        })
    }

    /// Whether the run is playing or seeking.
    pub fn is_moving(&self) -> bool {
        self.model.life == Life::Going && self.model.pace.motion != Motion::Paused
    }

    /// Whether slow work is spread over frames, or was in the session that is being rendered.
    fn is_interactive(&self) -> bool {
        self.patience == Patience::Frame || self.model.view().is_attended
    }

    /// Whether characters go into the prompt, a filter or a search.
    pub(crate) fn is_typing(&self) -> bool {
        self.context().types()
    }

    fn context(&self) -> Context {
        match self.model.dialog() {
            Some(dialog) if dialog.is_searching => Context::Filter,
            _ => Context::of(&self.model.layer),
        }
    }

    /// Maps a key to an input in the current state.
    pub fn input_of(&self, key: &KeyEvent) -> Option<InputMsg> {
        // Without bracketed paste, a pasted line feed arrives as Ctrl+J.
        let is_line_feed = self.model.layer == Layer::Prompt
            && *key == KeyEvent::new(KeyCode::Char('j'), KeyModifiers::CONTROL);
        self.model
            .dialog()
            .and_then(|_| Dialog::meaning(key).map(InputMsg::Msg))
            .or_else(|| end_card::meaning(self, key))
            .or_else(|| learning::meaning(self, key))
            .or_else(|| keymap::input_of(self.context(), Some(&self.model), key))
            .or(is_line_feed.then_some(Msg::Accept.into()))
    }

    /// Applies an input and performs its effects on the session. Returns the effects that need the
    /// terminal or the user's files.
    pub fn handle(&mut self, input: impl Into<InputMsg>, load: &Loader<'_>) -> Vec<Effect> {
        self.follow();
        let was_going = self.model.life == Life::Going;
        let was_replaying = self.model.is_replaying();
        let mut effects = self.dispatch(Message::Input(input.into()), load);
        let has_replayed = was_replaying || self.model.is_replaying();
        what_if::settle(self);
        end_card::settle(self);
        learning::settle(self);
        if was_going && self.model.life == Life::Over {
            effects.extend(self.dispatch(LessonMsg::Ended.into(), load));
            if !has_replayed && self.model.end_card().is_none() {
                effects.extend(self.dispatch(CardMsg::Ended.into(), load));
            }
        }
        effects
    }

    /// Updates the model, and performs the tasks that follow.
    fn dispatch(&mut self, message: Message, load: &Loader<'_>) -> Vec<Effect> {
        let mut effects = Vec::new();
        for task in self.model.update(message, &self.session) {
            let result = match task {
                Task::Effect(effect) => {
                    effects.extend(perform(self, load, effect));
                    None
                }
                Task::RecordInspection => {
                    let pane = self.model.focus.name();
                    self.session.viewed(&format!("pane: {pane}"));
                    None
                }
                Task::NextView => self.next_view().map(Message::from),
                Task::OpenEvent(key) => self.event_sheet(key).map(Message::from),
                Task::TryEdits => controls::try_edits(self, load).map(Message::from),
                Task::AcceptOffer(index) => Some(what_if::accept(self, index).into()),
                Task::Undo => Some(undo::last_change(self)),
                Task::UndoWhatIf => Some(what_if::undo(self).into()),
                Task::ListDifferences => Some(what_if::list_differences(self)),
                Task::OpenEndCard => {
                    end_card::open(self);
                    None
                }
                Task::TrySuggestion => end_card::try_selected(self).map(Message::from),
                Task::ReplayFromStart => {
                    end_card::replay(self);
                    None
                }
                Task::SkipToCaption => Some(skip::to_next_caption(self).into()),
                Task::JudgePrediction => learning::judge(self),
                Task::AssessGoals => learning::assess(self),
                Task::ShowLessonHints => learning::hints(self).map(Message::from),
                Task::NextChallenge => learning::next(self).map(Message::from),
            };
            if let Some(result) = result {
                self.send(result);
            }
        }
        effects
    }

    /// The scene for drawing the current state.
    pub fn scene(&self) -> Scene<'_> {
        Scene::new(&self.model, &self.session).beside(self.other.as_ref())
    }

    /// Advances to `at` without drawing, sampling the same series as playback would.
    pub fn go_to(&mut self, at: SimTime) {
        self.go_while(at, |_| true);
    }

    /// [`Run::go_to`] with a progress bar on standard error, until interrupted.
    pub(crate) fn go_showing_progress(&mut self, at: SimTime, interrupted: &AtomicBool) {
        let name = self.session.shown_name();
        let mut progress = ProgressLine::new(name, at.min(self.session.end()));
        self.go_while(at, |now| progress.continues(now, interrupted));
    }

    fn go_while(&mut self, at: SimTime, mut continues: impl FnMut(SimTime) -> bool) {
        while self.session.now() < at.min(self.session.end()) && continues(self.session.now()) {
            let next = (self.session.now() + UNSEEN_STEP).min(at);
            let arrived = move_session(self, |session| {
                let _reached = session.advance_to(next, u64::MAX);
            });
            self.send(Msg::Advanced(arrived));
        }
    }

    /// Records the scroll extents for a screen of this size.
    pub fn measure(&mut self, area: Rect) {
        self.follow();
        draw::measure(&mut self.model, (&self.session, self.other.as_ref()), area);
    }

    /// Draws a frame, and returns the cursor position if it is visible.
    pub fn draw(&self, buffer: &mut Buffer) -> Option<Position> {
        draw::draw(buffer, &self.model, (&self.session, self.other.as_ref()))
    }
}

/// Performs an effect on the session and updates the model. Returns any effect for the front end.
fn perform(run: &mut Run, load: &Loader<'_>, effect: Effect) -> Option<Effect> {
    let result = match effect {
        Effect::Advance(elapsed) => advance(run, elapsed),
        Effect::Step => {
            let next = fork::next_at(run);
            Msg::Advanced(move_session(run, |session| {
                let _reached = session.advance_to(next, u64::MAX);
            }))
        }
        Effect::StepBack => step_back(run),
        Effect::Seek(target) => seek_target(run, target),
        Effect::Save => {
            let result = save::request(run, None);
            run.send(result);
            return None;
        }
        Effect::Fork => fork::split(run),
        Effect::Flip => fork::flip(run),
        Effect::Command(line) => {
            run.session.attach_prompt();
            let commands = run.session.journal().to_vec();
            if run.model.is_at_console() {
                run.enter(&line, load);
            } else {
                let result = prompt::execute(run, &line);
                run.dispatch(result, load);
                run.begin_watch();
            }
            if run.session.journal() != commands {
                what_if::after_command(run);
            }
            rehearsing::conclude(run);
            return Some(Effect::Remember(line));
        }
        Effect::Acknowledge => rehearsing::command(&mut run.session, RehearsalCommand::Acknowledge),
        Effect::Hint => rehearsing::command(&mut run.session, RehearsalCommand::Hint),
        Effect::Complete(line) => Msg::Completed(complete::complete(run, &line)),
        Effect::Why(_) if run.model.is_secret(&run.session) => refused("hidden until the debrief"),
        Effect::Why(question) => {
            if run.explain_selection().is_some() {
                return None;
            }
            Msg::Explained(run.explain_pane(question))
        }
        Effect::Restart => restart(run, load),
        Effect::Copy => return Some(copy(run)),
        Effect::Quit
        | Effect::ToPicker
        | Effect::Suspend
        | Effect::Clear
        | Effect::Clipboard(_)
        | Effect::Remember(_)
        | Effect::Keep(_) => return Some(effect),
    };
    run.send(result);
    rehearsing::conclude(run);
    None
}

/// A refusal with this error text.
fn refused(text: impl Into<String>) -> Msg {
    Msg::Refused(Trouble::new(text))
}

fn copy(run: &mut Run) -> Effect {
    let text = draw::copied(&run.scene());
    // Terminals do not confirm an OSC 52 copy.
    let message = format!(
        "copied {} lines to the clipboard (requires OSC 52)",
        text.lines().count()
    );
    run.notify(Notice::Done(message));
    run.announce(&[]);
    Effect::Clipboard(text)
}

/// Goes back one event. Where finding it would freeze the screen, seeks [`BUSY_STEP`] back instead.
fn step_back(run: &mut Run) -> Msg {
    let now = run.session.now();
    if run.is_interactive() && run.session.is_slow_to_step_back() {
        return seek_to(run, SimTime::ZERO + now.since(SimTime::ZERO + BUSY_STEP));
    }
    Msg::Advanced(move_session(run, Session::step_back))
}

fn seek_target(run: &mut Run, target: Target) -> Msg {
    match seek::moment(&run.session, target, &run.scene().marks) {
        Ok(to) => seek_to(run, to),
        Err(error) => Msg::Answered(Err(error)),
    }
}

/// Seeks to `to`. A slow seek continues over the following frames.
fn seek_to(run: &mut Run, to: SimTime) -> Msg {
    if let Some(refusal) = run.refuse_if_live("rewind or skip") {
        return refusal;
    }
    let wait = match run.patience {
        Patience::Frame => Wait::Short,
        Patience::Whole => Wait::Long,
    };
    let mut result = Ok(());
    // A saved session can have a key that was pressed during the seek.
    let stop = if run.model.view().is_attended {
        to.min(run.horizon)
    } else {
        to
    };
    let movement = move_session(run, |session| result = seek::go(session, stop, wait));
    chart::backfill(run, chart::REPLAY_TIME_SEEKING);
    match result {
        Ok(()) => Msg::Sought(Sought {
            way: movement,
            to,
            words: seek::words(&run.session, to),
        }),
        Err(error) => Msg::Answered(Err(error)),
    }
}

/// Advances the session by one frame at the current pace, within the frame's real-time budget.
/// Presenter mode and paced lessons advance in steps, and stop at the first cue or caption.
fn advance(run: &mut Run, elapsed: Duration) -> Msg {
    let from = run.session.now();
    let pacing = pacing::next(run, elapsed);
    let captions = run.session.captions().count();
    let target = pacing.map_or(run.model.pace.target(from, elapsed), |it| it.at);
    let target = target.min(run.horizon.max(from));
    let presents =
        run.model.settings.presenter == Switch::On && run.model.pace.motion == Motion::Running;
    let began = Instant::now();
    let patience = run.patience;
    let is_late = || patience == Patience::Frame && SLICE_TIME <= began.elapsed();
    loop {
        let stop = if presents || pacing.is_some() {
            next_step(run.session.now()).min(target)
        } else {
            target
        };
        let movement = move_session(run, |session| session.advance_for_frame(stop, &is_late));
        let advanced = Msg::Advanced(Advanced {
            from,
            elapsed,
            ..movement
        });
        if let Some(pacing) = pacing {
            run.send(FrontEndMsg::Pacing(Pacing {
                at: movement.to,
                ..pacing
            }));
            if captions < run.session.captions().count() || movement.life == Life::Over {
                return advanced;
            }
        } else if !presents || movement.life == Life::Over {
            return advanced;
        } else if let Some(text) = cue::pause_text(&run.scene(), from) {
            return Msg::Cued(text);
        }
        if target <= movement.to || is_late() {
            return advanced;
        }
    }
}

/// The next multiple of [`UNSEEN_STEP`], so that a pause at a round time is exact.
pub(super) fn next_step(now: SimTime) -> SimTime {
    SimTime::ZERO + UNSEEN_STEP.times(now.as_nanos() / UNSEEN_STEP.as_nanos() + 1)
}

/// Moves the session, brings the other branch and the view along, and returns the time range.
fn move_session(run: &mut Run, movement: impl FnOnce(&mut Session)) -> Advanced {
    let from = run.session.now();
    let partitions = run.session.simulation().partition_count();
    let restores_snapshot = run.session.is_sample_stale();
    movement(&mut run.session);
    fork::follow(run);
    run.follow_before();
    if restores_snapshot {
        chart::backfill(run, chart::REPLAY_TIME_SEEKING);
    }
    if run.session.is_over() && run.other.is_none() && !run.session.lesson().measures.is_empty() {
        // An interruption leaves the comparison out.
        let _interrupted = run.session.play_unchanged_lesson();
    }
    if run.session.simulation().partition_count() != partitions {
        ask_for_series(&mut run.session);
    }
    run.follow();
    run.renew_watch();
    Advanced {
        from,
        to: run.session.now(),
        elapsed: Duration::ZERO,
        life: life(&run.session),
    }
}

fn life(session: &Session) -> Life {
    if session.is_over() {
        Life::Over
    } else {
        Life::Going
    }
}

fn restart(run: &mut Run, load: &Loader<'_>) -> Msg {
    if let Some(refusal) = run.refuse_if_live("restart") {
        return refusal;
    }
    let name = run.session.scenario().name.clone();
    let loaded = match run.model.lesson() {
        Some(lesson) => lesson.entry().open(Paint::Plain).map(|it| it.0),
        None => load(&name),
    };
    match loaded {
        Ok(scenario)
            if run.session.is_edited_in(&scenario)
                && run.model.is_plain_run()
                && run.model.what_if_obstacle(&run.session).is_none()
                && scenario.playbook.victory.is_empty() =>
        {
            what_if::reload(run, scenario)
        }
        Ok(scenario) => {
            let next = match run.session.maintenance() {
                Some(begins) => Session::for_stepping(scenario, begins, run.session.mode()),
                None => Ok(Session::open(scenario, Memory::Snapshots)),
            };
            let Ok(next) = next else {
                return refused("the restart was interrupted");
            };
            let before = std::mem::replace(&mut run.session, next);
            run.session.inherit_from(&before);
            let has_console = run.model.console().is_some();
            if before.attempt().alias.is_some() {
                run.session.hide_name();
            }
            if before.mode() == Mode::Operator && before.maintenance().is_none() {
                // The operator has seen this incident already.
                let _is_paged = run.session.go_on_call();
                run.session.unscore();
            }
            run.other = None;
            run.open_checklist();
            ask_for_series(&mut run.session);
            let same = !before.is_edited_in(run.session.scenario());
            what_if::follow_edit(run, &before);
            if has_console {
                run.open_console();
            }
            let what = if same {
                "the same scenario"
            } else {
                "the changed scenario"
            };
            let dropped = before
                .what_if_label(None)
                .map_or("", |_| ", without the what-if");
            let text = format!("restarted with {what}{dropped}");
            Msg::Restarted(match before.overridden_edit(run.session.scenario()) {
                Some(flag) => format!("{text}, but {flag}"),
                None => text,
            })
        }
        Err(text) => Msg::NotRestarted(text),
    }
}
