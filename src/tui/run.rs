//! `Run`: a simulation session paired with its dashboard state. It routes input messages, performs
//! their effects on the session and draws frames, without a terminal, so the event loop and the
//! tests drive the same code.

mod compat;
mod complete;
mod console;
mod dialog;
mod fork;
mod learning;
mod live;
mod logs;
mod navigate;
mod rehearsing;
mod runbook;
mod view_command;
mod watch;
mod what_if;

use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use tokio::time::Instant;

use crate::command::screen::{self, Branch, ScreenCommand};
use crate::command::{self, CommandProblem};
use crate::insight::why::with_diagnoses;
use crate::os::Paint;
use crate::os::progress::{ProgressLine, supervise};
use crate::rehearsal::{Mode, Review, Verdict};
use crate::scenario::Loaded;
use crate::secrets::{Secrets, Syntax};
use crate::session::operator::wait_time;
use crate::session::{Memory, Session};
use crate::shell;
use crate::sim::Progress;
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::frontend::input::signals;
use crate::tui::keys::keymap::{self, Context};
use crate::tui::render::cue;
use crate::tui::render::draw;
use crate::tui::render::scene::{Scene, ask_for_series, is_secret};
use crate::tui::state::dialog::Dialog;
use crate::tui::state::model::{Layer, Model, Notice, Origin, RunFacts};
use crate::tui::state::msg::{Advanced, Effect, Life, Msg, Sought, Trouble};
use crate::tui::state::pace::{Motion, Speed};
use crate::tui::state::seek::{self, Target, Wait};
use crate::tui::state::settings::{Settings, Switch};
use crate::tui::state::update::update;
use crate::tui::state::view::action::Action;

pub use compat::Load;

/// The simulated time between checks for new series to sample, when advancing without drawing.
const UNSEEN_STEP: SimSpan = SimSpan::from_millis(100);
/// Real time that the engine may take of one frame; the rest is for keys and drawing.
const SLICE_TIME: Duration = Duration::from_millis(40);
/// Real time that `wait` may take before anything is drawn.
const WAIT_AT_ONCE: Duration = Duration::from_millis(500);
const BUSY_STEP: SimSpan = SimSpan::from_millis(1);

/// Opens a scenario by name, for a restart or the picker. The error is the text to show.
pub(crate) type Loader<'a> = dyn Fn(&str) -> Result<Loaded, String> + 'a;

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
#[derive(Debug)]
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
        let mut model = Model::new(settings, facts, origin);
        model.pace.speed = speed;
        ask_for_series(&mut session);
        rehearsing::prepare(&mut model, &session);
        let mut run = Self {
            model,
            session,
            other: None,
            patience: Patience::default(),
            horizon: SimTime::NEVER,
        };
        run.open_view();
        run.open_checklist();
        run.share_secrets();
        run
    }

    /// Copies the session's known secrets to the prompt, which masks them.
    pub(super) fn share_secrets(&mut self) {
        self.model.prompt.secrets = self.session.secrets().clone();
    }

    /// Opens the briefing of a rehearsal or the question of a lesson, for interactive use.
    #[must_use]
    pub fn briefed(mut self) -> Self {
        rehearsing::brief(&mut self.model);
        learning::begin(&mut self);
        self
    }

    /// Puts another run beside this one, as its branch B.
    pub fn set_beside(&mut self, mut other: Session) {
        ask_for_series(&mut other);
        self.other = Some(other);
        self.model.fork = Some(Branch::A);
    }

    /// Whether the rehearsal has been won or lost.
    pub fn is_decided(&self) -> bool {
        self.model.debrief.is_some() || self.session.verdict() != Verdict::UnderWay
    }

    /// The rehearsal's review, for use on exit. An undecided rehearsal is given up first.
    pub fn review(&mut self) -> Option<Review> {
        self.model.view_mut().shift.review.take().or_else(|| {
            self.session.give_up();
            // An interruption leaves the comparison out.
            let _progress = supervise("comparing the attempt", signals::ENDING_FLAG.get().cloned());
            self.session.at_verdict()?.review()
        })
    }

    /// Whether the run is playing or seeking.
    pub fn is_moving(&self) -> bool {
        self.model.life == Life::Going && self.model.pace.motion != Motion::Paused
    }

    /// Maps a key to a message in the current state.
    pub fn meaning(&self, key: &KeyEvent) -> Option<Msg> {
        // Without bracketed paste, a pasted line feed arrives as Ctrl+J.
        let is_line_feed = self.model.layer == Layer::Prompt
            && *key == KeyEvent::new(KeyCode::Char('j'), KeyModifiers::CONTROL);
        let dialog = self.model.dialog();
        let context = match dialog {
            Some(dialog) if dialog.is_searching => Context::Filter,
            _ => Context::of(&self.model.layer),
        };
        dialog
            .and_then(|_| Dialog::meaning(key))
            .or_else(|| learning::meaning(self, key))
            .or_else(|| keymap::lookup(context, Some(&self.model), key))
            .or(is_line_feed.then_some(Msg::Accept))
    }

    /// Applies a message and performs its effects on the session. Returns the effects that need the
    /// terminal or the user's files.
    pub(crate) fn handle(&mut self, msg: Msg, load: &Loader<'_>) -> Vec<Effect> {
        self.follow();
        let was_going = self.model.life == Life::Going;
        let effects = learning::handle(self, &msg)
            .or_else(|| self.in_console(&msg))
            .or_else(|| self.in_dialog(&msg))
            .unwrap_or_else(|| self.on_dashboard(msg));
        let effects = effects.into_iter();
        let left = effects
            .filter_map(|effect| perform(self, load, effect))
            .collect();
        what_if::settle(self);
        if was_going && self.model.life == Life::Over {
            learning::ended(self);
        }
        left
    }

    fn on_dashboard(&mut self, msg: Msg) -> Vec<Effect> {
        let is_look = rehearsing::is_look(&msg);
        let msg = Action::of(&msg).map_or(Some(msg), |action| self.act(action));
        let effects = msg.map_or_else(Vec::new, |msg| update(&mut self.model, msg));
        if is_look {
            self.session
                .viewed(&format!("pane: {}", self.model.focus.name()));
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
            let arrived = moved(self, |session| {
                let _reached = session.advance_to(next, u64::MAX);
            });
            let _none = update(&mut self.model, Msg::Advanced(arrived));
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
    let mut left = None;
    let outcome = match effect {
        Effect::Advance(elapsed) => advance(run, elapsed),
        Effect::Step => {
            let next = fork::next_at(run);
            Msg::Advanced(moved(run, |session| {
                let _reached = session.advance_to(next, u64::MAX);
            }))
        }
        Effect::StepBack => step_back(run),
        Effect::Seek(target) => sought(run, target),
        Effect::Save => save(&run.session, None),
        Effect::Fork => split(run),
        Effect::Flip => fork::flip(run),
        Effect::Command(line) if run.model.is_at_console() => {
            run.enter(&line);
            rehearsing::conclude(run);
            return Some(Effect::Remember(line));
        }
        Effect::Command(line) => {
            left = Some(Effect::Remember(line.clone()));
            typed(run, line)
        }
        Effect::Acknowledge => rehearsing::acknowledge(&mut run.session),
        Effect::Hint => rehearsing::hint(&mut run.session),
        Effect::Complete(line) => Msg::Completed(complete::complete(run, &line)),
        Effect::Why(_) if is_secret(&run.model, &run.session) => {
            rehearsing::failed("hidden until the debrief")
        }
        Effect::Why(question) => {
            if run.explain_selection().is_some() {
                return None;
            }
            let (simulation, insight) = (run.session.simulation(), run.session.insight());
            let chains = with_diagnoses(question, simulation, insight);
            what_if::offer(run, &chains, question.producer());
            Msg::Explained(chains)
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
    // An outcome message produces no further effects.
    let _none = update(&mut run.model, outcome);
    if left.is_some() {
        run.begin_watch();
    }
    rehearsing::conclude(run);
    left
}

/// Runs a line of the prompt, or the runbook's command that it names.
fn typed(run: &mut Run, line: String) -> Msg {
    let line = match run.runbook_command(&line) {
        Some(Ok(answer)) => return answer,
        Some(Err(step)) => step,
        None => line,
    };
    let outcome = match run.session.secrets().learn(&line, Syntax::Command) {
        Ok(()) => learning::command(run, &line)
            .or_else(|| rehearsing::command(run, &line))
            .unwrap_or_else(|| command(run, &line)),
        Err(error) => rehearsing::failed(&String::from(error)),
    };
    run.share_secrets();
    let outcome = masked(outcome, &line, &run.model.prompt.secrets);
    if run.session.partial_output().is_none() {
        run.model.tick_command(&line, &outcome);
    }
    outcome
}

/// The outcome of a command without credentials, since an error may quote the command.
fn masked(mut outcome: Msg, line: &str, secrets: &Secrets) -> Msg {
    if let Msg::Answered(Err(trouble)) | Msg::Refused(trouble) = &mut outcome {
        for text in std::iter::once(&mut trouble.text).chain(&mut trouble.hint) {
            *text = secrets.mask_error(text, line);
        }
    }
    outcome
}

fn split(run: &mut Run) -> Msg {
    if let Some(refusal) = run.refuse_if_live("fork") {
        return refusal;
    }
    if run.model.is_on_call() {
        return rehearsing::failed(
            "forking is only available in practice mode or after the debrief",
        );
    }
    fork::split(run)
}

fn copy(run: &mut Run) -> Effect {
    let text = draw::copied(&run.scene());
    // Terminals do not confirm an OSC 52 copy.
    let words = format!(
        "copied {} lines to the clipboard (requires OSC 52)",
        text.lines().count()
    );
    run.model.notice = Some(Notice::Done(words));
    run.announce(&[]);
    Effect::Clipboard(text)
}

/// Executes a typed line: dashboard commands here, all others in the session.
fn command(run: &mut Run, line: &str) -> Msg {
    let trouble = |problem: CommandProblem| Trouble {
        text: problem.message,
        hint: problem.hint,
    };
    let is_single = !line.contains('\n');
    if is_single && let Some(outcome) = what_if::command(run, line) {
        return outcome;
    }
    if is_single && let Some(answer) = view_command::run(run, line) {
        return Msg::Answered(answer);
    }
    if shell::input::is_plain_logs(line, run.session.names())
        && let Some(Ok(logs)) = command::logs::parse(line, run.session.names())
        && logs.follows
    {
        return Msg::Answered(Ok(run.logs_command(logs)));
    }
    // Run a long wait as a seek, to show progress. Not in the console, which it would pause.
    if let Some(Ok(span)) = wait_time(line)
        && run.patience == Patience::Frame
        && !run.model.is_at_console()
        && run.session.replay_time(span) > WAIT_AT_ONCE
    {
        return sought(run, Target::Moment(screen::Moment::Later(span)));
    }
    match screen::parse(line).filter(|_| is_single) {
        Some(Ok(ScreenCommand::Goto(moment))) => sought(run, Target::Moment(moment)),
        Some(Ok(ScreenCommand::Save(file))) => save(&run.session, file.as_deref()),
        Some(Ok(ScreenCommand::Fork)) => split(run),
        Some(Ok(ScreenCommand::Help(words))) => Msg::HelpOn(words),
        Some(Ok(ScreenCommand::Drop(branch))) => fork::drop_branch(run, branch),
        Some(Err(problem)) => Msg::Answered(Err(trouble(problem))),
        None => Msg::Answered(give(run, line).map_err(|problem| {
            match screen::meant(line, run.session.names()) {
                Some(verb) => Trouble {
                    hint: Some(format!("did you mean `{verb}`?")),
                    ..trouble(problem)
                },
                None => trouble(problem),
            }
        })),
    }
}

/// Hands an input to the session, and returns what to show.
fn give(run: &mut Run, text: &str) -> Result<String, CommandProblem> {
    let result = run.session.command(text);
    // Process the command's immediate events, so that they show in a paused run too.
    moved(run, |session| {
        let _reached = session.advance_to(session.now(), u64::MAX);
    });
    let is_watched = run.session.watch().is_some();
    match (result, run.session.partial_output()) {
        // Left at the prompt, the input would invite repeating the commands that did run.
        (Err(_), Some(output)) => Ok(output.to_owned()),
        (Err(problem), None) if is_watched => Ok(format!("error: {problem}\n")),
        (Ok(output), _) if output.is_empty() && is_watched => Ok(watch::NO_OUTPUT.to_owned()),
        (Ok(output), _) if is_watched => Ok(format!("{}\n", output.trim_end())),
        (Ok(output), _) if output.is_empty() && run.session.exit_status() != 0 => Ok(format!(
            "no output; exit status {}",
            run.session.exit_status()
        )),
        (Ok(output), _) if output.is_empty() && text.contains('|') && !text.contains('>') => {
            Ok("no output".to_owned())
        }
        (result, _) => result,
    }
}

/// Writes the run as a scenario.
fn save(session: &Session, file: Option<&Path>) -> Msg {
    let saved = session.save(file);
    let words = |path: PathBuf| format!("saved: replay with `kdrill run {}`", path.display());
    Msg::Answered(
        saved
            .map(words)
            .map_err(|error| Trouble::new(error.to_string())),
    )
}

/// Goes back one event. Where finding it would freeze the screen, seeks [`BUSY_STEP`] back instead.
fn step_back(run: &mut Run) -> Msg {
    let now = run.session.now();
    if run.patience == Patience::Frame && run.session.is_slow_to_step_back() {
        return seek_to(run, SimTime::ZERO + now.since(SimTime::ZERO + BUSY_STEP));
    }
    Msg::Advanced(moved(run, Session::step_back))
}

fn sought(run: &mut Run, target: Target) -> Msg {
    match seek::moment(&run.session, target, &run.scene().marks) {
        Ok(to) => seek_to(run, to),
        Err(trouble) => Msg::Answered(Err(trouble)),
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
    let mut gone = Ok(());
    let way = moved(run, |session| gone = seek::go(session, to, wait));
    view_command::backfill(run, view_command::REPLAY_TIME_SEEKING);
    match gone {
        Ok(()) => Msg::Sought(Sought {
            way,
            to,
            words: seek::words(&run.session, to),
        }),
        Err(trouble) => Msg::Answered(Err(trouble)),
    }
}

/// Advances the session by one frame at the current pace, within the frame's real-time budget.
/// Presenter mode advances in steps, and pauses at the first cue.
fn advance(run: &mut Run, elapsed: Duration) -> Msg {
    let from = run.session.now();
    let target = run
        .model
        .pace
        .target(from, elapsed)
        .min(run.horizon.max(from));
    let presents =
        run.model.settings.presenter == Switch::On && run.model.pace.motion == Motion::Running;
    let (began, patience) = (Instant::now(), run.patience);
    let is_late = || patience == Patience::Frame && SLICE_TIME <= began.elapsed();
    loop {
        let stop = if presents {
            next_step(run.session.now()).min(target)
        } else {
            target
        };
        let way = moved(run, |session| {
            while session.advance_slice(stop) == Progress::BudgetSpent && !is_late() {}
        });
        let advanced = Msg::Advanced(Advanced {
            from,
            elapsed,
            ..way
        });
        if !presents || way.life == Life::Over {
            return advanced;
        }
        let scene = run.scene();
        if let Some(text) = cue::pause_text(&scene, from) {
            return Msg::Cued(text);
        }
        if target <= way.to || is_late() {
            return advanced;
        }
    }
}

/// The next multiple of [`UNSEEN_STEP`], so that a pause at a round time is exact.
pub(super) fn next_step(now: SimTime) -> SimTime {
    SimTime::ZERO + UNSEEN_STEP.times(now.as_nanos() / UNSEEN_STEP.as_nanos() + 1)
}

/// Moves the session, brings the other branch and the view along, and returns the time range.
fn moved(run: &mut Run, movement: impl FnOnce(&mut Session)) -> Advanced {
    let from = run.session.now();
    let partitions = run.session.simulation().partition_count();
    movement(&mut run.session);
    fork::follow(run);
    if run.session.simulation().partition_count() != partitions {
        ask_for_series(&mut run.session);
    }
    run.model.producers = run.session.simulation().config().producers.len();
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
        Ok(scenario) => {
            let before =
                std::mem::replace(&mut run.session, Session::open(scenario, Memory::Snapshots));
            run.session.inherit_from(&before);
            let has_console = run.model.console().is_some();
            if before.attempt().alias.is_some() {
                run.session.hide_name();
            }
            if before.mode() == Mode::Operator {
                // The operator has seen this incident already.
                let _is_paged = run.session.go_on_call();
                run.session.unscore();
            }
            run.other = None;
            run.model.view_mut().what_if = None;
            run.model.view_mut().dialog = None;
            run.open_checklist();
            ask_for_series(&mut run.session);
            let same = before.scenario().text == run.session.scenario().text;
            run.model.run = run.session.end().since(SimTime::ZERO);
            run.model.producers = run.session.scenario().config.producers.len();
            if same {
                for metric in &run.model.view().charted {
                    // The previous session sampled these within the same limit.
                    let _tracked = run.session.track(*metric);
                }
            } else {
                // Indices into the previous scenario may now name something else.
                run.model.change(Settings::reset_view);
                run.model.producer = 0;
                run.open_view();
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
            Msg::Restarted(format!("restarted with {what}{dropped}"))
        }
        Err(text) => Msg::NotRestarted(text),
    }
}
