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
use crate::scenario::Scenario;
use crate::session::{Memory, Session};
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::cue;
use crate::tui::keys::bindings::Context;
use crate::tui::keys::keymap;
use crate::tui::render::draw;
use crate::tui::scene::{Scene, ask_for_series};
use crate::tui::state::dialog::Dialog;
use crate::tui::state::footer::{Notice, Trouble};
use crate::tui::state::front_end::Origin;
use crate::tui::state::model::{Layer, Model};
use crate::tui::state::msg::parts::{CardMsg, FrontEndMsg, LessonMsg, RehearsalMsg, WhatIfMsg};
use crate::tui::state::msg::{Advanced, Effect, Msg, Sought};
use crate::tui::state::pace::{Motion, Speed};
use crate::tui::state::pacing::Pacing;
use crate::tui::state::playback::Life;
use crate::tui::state::seek::{self, Target, Wait};
use crate::tui::state::settings::{Settings, Switch};
use crate::tui::state::update::Task;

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
    /// The what-ifs before the current one, the latest last.
    earlier: Vec<what_if::Earlier>,
    /// Whether frames have a real-time budget.
    pub patience: Patience,
    /// Frames do not advance past this time, so that a script can act exactly there.
    pub(crate) horizon: SimTime,
}

impl Run {
    /// Creates the initial dashboard state for a session.
    pub fn new(session: Session, settings: Settings, speed: Speed, origin: Origin) -> Self {
        Self::of(Model::new(&session, settings, speed, origin), session)
    }

    /// Opens a session with a new model.
    pub(crate) fn of(model: Model, mut session: Session) -> Self {
        ask_for_series(&mut session);
        let mut run = Self {
            model,
            session,
            other: None,
            earlier: Vec::new(),
            patience: Patience::default(),
            horizon: SimTime::NEVER,
        };
        run.send(RehearsalMsg::Begin);
        run.open_view();
        run.share_secrets();
        run
    }

    /// Copies the session's known secrets to the prompt, which masks them.
    pub(crate) fn share_secrets(&mut self) {
        let secrets = self.session.secrets().clone();
        self.send(FrontEndMsg::Secrets(secrets));
    }

    /// Updates the model with a message that leads to no task.
    pub(crate) fn send(&mut self, msg: impl Into<Msg>) {
        let task = self.model.update(msg.into(), &self.session);
        assert!(task.is_none(), "this message needs `Run::dispatch`");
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
    pub(crate) fn set_beside(&mut self, mut other: Session) {
        ask_for_series(&mut other);
        self.other = Some(other);
        self.send(WhatIfMsg::Forked(Branch::A));
    }

    /// Whether the rehearsal has been won or lost.
    pub(crate) fn is_decided(&self) -> bool {
        self.model.rehearsal.debrief.is_some() || self.session.verdict() != Verdict::UnderWay
    }

    /// The rehearsal's review, for use on exit. An undecided rehearsal is given up first.
    pub fn debrief(&mut self) -> Option<Debrief> {
        self.model.rehearsal.debrief.clone().or_else(|| {
            self.session.give_up();
            // An interruption leaves the comparison out.
            let _progress = supervise(
                "comparing the attempt",
                crate::os::interrupt::ENDING_FLAG.get().cloned(),
            );
            self.session.at_verdict()?.compared_debrief()
        })
    }

    /// Whether the run is playing or seeking.
    pub fn is_moving(&self) -> bool {
        self.model.playback.life == Life::Going && self.model.playback.pace.motion != Motion::Paused
    }

    /// Whether slow work is spread over frames, or was in the session that is being rendered.
    fn is_interactive(&self) -> bool {
        self.patience == Patience::Frame || self.model.front_end.is_attended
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
    pub fn input_of(&self, key: &KeyEvent) -> Option<Msg> {
        // Without bracketed paste, a pasted line feed arrives as Ctrl+J.
        let is_line_feed = self.model.layer == Layer::Prompt
            && *key == KeyEvent::new(KeyCode::Char('j'), KeyModifiers::CONTROL);
        self.model
            .dialog()
            .and_then(|_| Dialog::meaning(key))
            .or_else(|| end_card::meaning(self, key))
            .or_else(|| learning::meaning(self, key))
            .or_else(|| keymap::input_of(self.context(), Some(&self.model), key))
            .or(is_line_feed.then_some(Msg::Accept))
    }

    /// Applies an input and performs its effects on the session. Returns the effects that need the
    /// terminal or the user's files.
    pub fn handle(&mut self, msg: Msg, load: &Loader<'_>) -> Vec<Effect> {
        self.follow();
        let was_going = self.model.playback.life == Life::Going;
        let was_replaying = self.model.is_replaying();
        let mut effects = Vec::new();
        for task in self.model.receive(msg, &self.session) {
            effects.extend(perform(self, load, task));
        }
        let has_replayed = was_replaying || self.model.is_replaying();
        what_if::settle(self);
        end_card::settle(self);
        learning::settle(self);
        if was_going && self.model.playback.life == Life::Over {
            effects.extend(self.dispatch(LessonMsg::Ended.into(), load));
            if !has_replayed && self.model.end_card().is_none() {
                effects.extend(self.dispatch(CardMsg::Ended.into(), load));
            }
        }
        effects
    }

    /// Updates the model, and performs the task that follows.
    fn dispatch(&mut self, msg: Msg, load: &Loader<'_>) -> Option<Effect> {
        let task = self.model.update(msg, &self.session)?;
        perform(self, load, task)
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

/// Performs a task, and gives its result to the model. Returns any effect for the front end.
fn perform(run: &mut Run, load: &Loader<'_>, task: Task) -> Option<Effect> {
    let concludes = matches!(
        task,
        Task::Advance(_)
            | Task::Step
            | Task::StepBack
            | Task::Seek(_)
            | Task::Fork
            | Task::Flip
            | Task::Acknowledge
            | Task::Hint
            | Task::Complete(_)
            | Task::Why(_)
            | Task::Restart
    );
    let result = match task {
        Task::Advance(elapsed) => advance(run, elapsed),
        Task::Step => step(run),
        Task::StepBack => step_back(run),
        Task::Seek(target) => seek_target(run, target),
        Task::Fork => fork::split(run),
        Task::Flip => fork::flip(run),
        Task::Acknowledge => rehearsing::command(&mut run.session, RehearsalCommand::Acknowledge),
        Task::Hint => rehearsing::command(&mut run.session, RehearsalCommand::Hint),
        Task::Complete(line) => Msg::Completed(complete::complete(run, &line)),
        Task::Why(_) if run.model.is_secret(&run.session) => refused("hidden until the debrief"),
        Task::Why(question) => match run.explain_selection() {
            Some(sheet) => sheet.into(),
            None => Msg::Explained(run.explain_pane(question)),
        },
        Task::Restart => restart(run, load),
        Task::Effect(effect) => return Some(effect),
        Task::Copy => return Some(copy(run)),
        Task::Command(line) => {
            run_command(run, &line, load);
            return Some(Effect::Remember(line));
        }
        Task::RecordInspection => {
            let pane = run.model.panes.focus.name();
            run.session.viewed(&format!("pane: {pane}"));
            return None;
        }
        Task::Save => save::request(run, None),
        Task::NextView => run.next_view()?.into(),
        Task::OpenEvent(key) => run.event_sheet(key)?.into(),
        Task::TryEdits => controls::try_edits(run, load)?.into(),
        Task::AcceptOffer(index) => what_if::accept(run, index),
        Task::Undo => undo::last_change(run),
        Task::UndoWhatIf => what_if::undo(run),
        Task::ListDifferences => what_if::list_differences(run),
        Task::OpenEndCard(is_unasked) => end_card::open(run, is_unasked),
        Task::TrySuggestion => end_card::try_selected(run)?,
        Task::ReplayFromStart => end_card::replay(run),
        Task::SkipToCaption => skip::to_next_caption(run),
        Task::JudgePrediction => learning::judge(run)?,
        Task::AssessGoals => learning::assess(run)?,
        Task::ShowLessonHints => learning::hints(run)?,
        Task::NextChallenge => learning::next(run)?,
    };
    run.send(result);
    if concludes {
        rehearsing::conclude(run);
    }
    None
}

/// Runs a line as if it were typed at the prompt or the console.
fn run_command(run: &mut Run, line: &str, load: &Loader<'_>) {
    run.session.attach_prompt();
    let commands = run.session.command_log().schedule().to_vec();
    if run.model.is_at_console() {
        run.enter(line, load);
    } else {
        let result = prompt::execute(run, line);
        run.dispatch(result, load);
        run.begin_watch();
    }
    if run.session.command_log().schedule() != commands {
        what_if::after_command(run);
    }
    rehearsing::conclude(run);
}

/// Goes to the next event of either branch.
fn step(run: &mut Run) -> Msg {
    let next = fork::next_at(run);
    Msg::Advanced(move_session(run, |session| {
        let _reached = session.advance_to(next, u64::MAX);
    }))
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
    let stop = if run.model.front_end.is_attended {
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
    let target = pacing.map_or(run.model.playback.pace.target(from, elapsed), |it| it.at);
    let target = target.min(run.horizon.max(from));
    let presents = run.model.settings.presenter == Switch::On
        && run.model.playback.pace.motion == Motion::Running;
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
            if let Some(checklist) = run.model.checklist.clone() {
                run.open_checklist(&checklist);
            }
            ask_for_series(&mut run.session);
            let same = !before.is_edited_in(run.session.scenario());
            if what_if::follow_edit(run, &before) {
                run.send(RehearsalMsg::Forget);
            }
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
