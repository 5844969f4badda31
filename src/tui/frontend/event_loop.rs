//! The dashboard's event loop. It awaits input, translates it into a message, updates the model,
//! performs the effects and draws a frame. Everything but the wait is synchronous.

use std::collections::VecDeque;
use std::io;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crossterm::event::{KeyEvent, MouseEvent, MouseEventKind};
use ratatui::buffer::Buffer;
use tokio::time::Instant;

use crate::command::prompt::table::Line;
use crate::scenario::library;
use crate::session::{Memory, Session};
use crate::sim::time::SimTime;
use crate::tui::frontend::input::{FRAME, Input, Inputs, signals};
use crate::tui::frontend::launch::{Exit, Launch, Outcome, Start};
use crate::tui::frontend::picker::{self, Activity, Choice, Completed, Picker};
use crate::tui::frontend::terminal::Screen;
use crate::tui::frontend::visit::Visit;
use crate::tui::keys::key::Key;
use crate::tui::keys::mouse::{self, Grip};
use crate::tui::run::{Loader, Run};
use crate::tui::state::footer::Notice;
use crate::tui::state::front_end::Origin;
use crate::tui::state::lesson::Progress;
use crate::tui::state::msg::parts::{CardMsg, FrontEndMsg};
use crate::tui::state::msg::{Effect, Msg};
use crate::tui::state::pace::Motion;
use crate::tui::state::rehearsal::Rehearsing;
use crate::tui::state::settings::{Settings, Switch};
use crate::wire::ServeFrame;

/// Real time passes in multiples of this, so that the times of a saved session are short.
const TICK: Duration = Duration::from_millis(10);

/// What the picker of the `kdrill` program has beside the list of scenarios.
pub(crate) struct Library<'a> {
    /// Opens a built-in scenario, without the overrides of the first run.
    pub(crate) load: &'a Loader<'a>,
    /// Where finished scenarios are recorded.
    pub(crate) progress: Progress,
    /// Reads what the user has completed by now.
    pub(crate) completed: fn() -> Completed,
    /// The activity that the user returns from.
    pub(crate) previous: Option<Activity>,
}

/// The moment at which the first run opens, paused.
pub(crate) struct Cue {
    pub(crate) at: SimTime,
    pub(crate) notice: String,
}

/// Shows the dashboard until the user quits.
pub fn dashboard(start: Start, launch: Launch<'_>) -> io::Result<Outcome> {
    browse(start, launch, None, None, None).map(|(outcome, _)| outcome)
}

/// Whether a signal has asked the program to end since the last dashboard was opened.
pub(crate) fn is_ending() -> bool {
    crate::os::interrupt::ENDING_FLAG
        .get()
        .is_some_and(|flag| flag.load(Ordering::Relaxed))
}

/// Shows the dashboard until the user quits, or chooses an activity for the caller to start.
pub(crate) fn browse<'a>(
    start: Start,
    launch: Launch<'a>,
    server: Option<ServeFrame<'_>>,
    library: Option<Library<'a>>,
    cue: Option<Cue>,
) -> io::Result<(Outcome, Option<Activity>)> {
    let stage = match start {
        Start::Picker => {
            let mut picker = open_picker(&launch, library.as_ref());
            if let Some(activity) = library.as_ref().and_then(|library| library.previous) {
                picker.select(activity.name());
            }
            Stage::Pick(picker)
        }
        Start::Run(session) => Stage::Run(match cue {
            Some(cue) => open_at(*session, cue, &launch),
            None => welcome(*session, Origin::CommandLine, &launch),
        }),
        Start::Pair(both) => {
            let [a, b] = *both;
            let mut run = launch.open(a, Origin::CommandLine);
            run.set_beside(b);
            Stage::Run(run)
        }
    };
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime.block_on(async {
        // Install the signal handlers first, so that a signal cannot leave the terminal raw.
        let inputs = Inputs::open()?;
        let screen = Screen::enter()?;
        App {
            screen,
            visit: Visit::default(),
            stage,
            library,
            activity: None,
            launch,
            server: server.map(|serve| serve as ServeFrame<'_>),
            clock: None,
            drawn: None,
            grip: Grip::Free,
            drag: None,
            typed_ahead: VecDeque::new(),
        }
        .run_loop(inputs)
        .await
    })
}

fn open_at(session: Session, cue: Cue, launch: &Launch<'_>) -> Box<Run> {
    let mut run = launch.open(session, Origin::CommandLine);
    run.go_to(cue.at);
    run.send(FrontEndMsg::Motion(Motion::Paused));
    run.notify(Notice::Done(cue.notice));
    run
}

fn open_picker(launch: &Launch<'_>, library: Option<&Library<'_>>) -> Box<Picker> {
    let mut picker = Picker::new(launch.settings.looks());
    if let Some(library) = library {
        picker.show_progress((library.completed)());
    }
    Box::new(picker)
}

/// Opens a run, with hints on first use, except in rehearsals, lessons, live or presenter mode.
fn welcome(session: Session, origin: Origin, launch: &Launch<'_>) -> Box<Run> {
    let mut run = launch.open(session, origin);
    run.open_console();
    let has_time = run.model.rehearsal.stage == Rehearsing::Not
        && run.model.lesson().is_none()
        && !run.session.is_live()
        && launch.settings.presenter == Switch::Off;
    if has_time && launch.state.take_tour() {
        run.send(FrontEndMsg::Hints);
    }
    run
}

/// The screen that is shown.
enum Stage {
    Pick(Box<Picker>),
    Run(Box<Run>),
}

/// When the screen was drawn last, and whether anything changed since.
#[derive(Clone, Copy, Debug)]
struct Drawn {
    at: Instant,
    is_stale: bool,
}

struct App<'a> {
    screen: Screen,
    stage: Stage,
    visit: Visit,
    launch: Launch<'a>,
    library: Option<Library<'a>>,
    /// What the user has chosen in the picker, which ends the loop.
    activity: Option<Activity>,
    /// Set when real clients are connected. The server then advances the run instead of the pace.
    server: Option<ServeFrame<'a>>,
    /// When the last frame began, while simulated time passes.
    clock: Option<Instant>,
    drawn: Option<Drawn>,
    grip: Grip,
    /// The latest drag event. Only one is handled per frame, because seeking is slow.
    drag: Option<MouseEvent>,
    /// Input that arrived during a long command.
    typed_ahead: VecDeque<Input>,
}

impl App<'_> {
    async fn run_loop(mut self, mut inputs: Inputs) -> io::Result<(Outcome, Option<Activity>)> {
        self.begin_visit();
        // Draw a first frame before any slow work.
        self.draw()?;
        loop {
            let input = match self.typed_ahead.pop_front() {
                Some(input) => input,
                None => inputs.next(self.next_frame()).await,
            };
            if let Some(exit) = self.take(input)? {
                let activity = self.activity;
                let outcome = self.leave(exit);
                if activity.is_some() {
                    // Preparing a rehearsal can take seconds.
                    signals::restore_defaults();
                }
                return Ok((outcome, activity));
            }
            self.draw_if_due()?;
        }
    }

    fn leave(self, exit: Exit) -> Outcome {
        let (run, last_frame) = match self.stage {
            Stage::Pick(_) => (None, None),
            Stage::Run(run) => {
                self.launch.close(&run);
                let last_frame = (run.model.settings.leave_last_frame == Switch::On).then(|| {
                    let mut area = self.screen.area();
                    let mut frame = Buffer::empty(area);
                    run.draw(&mut frame);
                    // Drop the footer: its keys no longer work, and the shell prompt needs a line.
                    area.height = area.height.saturating_sub(1);
                    frame.resize(area);
                    frame
                });
                (Some(run), last_frame)
            }
        };
        Outcome {
            exit,
            run,
            last_frame,
        }
    }

    fn settings(&self) -> &Settings {
        match &self.stage {
            Stage::Run(run) => &run.model.settings,
            Stage::Pick(_) => &self.launch.settings,
        }
    }

    /// When the next frame or check of the files is due; `None` if only input can change anything.
    fn next_frame(&self) -> Option<Instant> {
        let drawn = self.drawn?;
        if self.server.is_some() {
            return Some(drawn.at);
        }
        let wanted = drawn.is_stale || self.is_moving();
        wanted.then(|| drawn.at + FRAME).or(self.visit.file_check)
    }

    fn is_moving(&self) -> bool {
        matches!(&self.stage, Stage::Run(run) if run.is_moving())
    }

    fn take(&mut self, input: Input) -> io::Result<Option<Exit>> {
        match input {
            Input::Key(key) => match self.input_of(&key) {
                Some(input) => self.apply_from(input, Some(Key::from(&key))),
                None => Ok(None),
            },
            Input::Mouse(event) if matches!(event.kind, MouseEventKind::Drag(_)) => {
                self.drag = Some(event);
                self.mark_stale();
                Ok(None)
            }
            Input::Mouse(event) => self.handle_mouse(event).map(|()| None),
            Input::Paste(text) => self.apply(Msg::Paste(text)),
            Input::Resized => self.apply(Msg::Resized),
            Input::Frame => self.frame(),
            Input::Suspended => self.apply(Msg::Suspend),
            Input::Continued => {
                self.clock = None;
                self.screen.retake()?;
                self.mark_stale();
                Ok(None)
            }
            Input::Ended(signal) => Ok(Some(Exit::Signal(signal))),
            Input::Lost => Ok(Some(Exit::Signal(signals::HANG_UP))),
        }
    }

    fn input_of(&self, key: &KeyEvent) -> Option<Msg> {
        match &self.stage {
            Stage::Pick(_) => Picker::meaning(key),
            Stage::Run(run) => run.input_of(key),
        }
    }

    fn handle_mouse(&mut self, event: MouseEvent) -> io::Result<()> {
        let messages = match &self.stage {
            Stage::Pick(_) => Vec::from_iter(mouse::wheel(event)),
            Stage::Run(run) => self.grip.meaning(event, &run.scene()),
        };
        messages
            .into_iter()
            .try_for_each(|msg| self.apply(msg).map(|_never_leaves| ()))
    }

    /// Advances simulated time by one frame.
    fn frame(&mut self) -> io::Result<Option<Exit>> {
        if let (Some(server), Stage::Run(run)) = (&mut self.server, &mut self.stage) {
            run.serve(*server, FRAME);
            self.mark_stale();
            return Ok(None);
        }
        if let Stage::Run(run) = &mut self.stage
            && self.visit.check_files(run)
        {
            self.mark_stale();
        }
        if !self.is_moving() {
            self.clock = None;
            return Ok(None);
        }
        let now = Instant::now();
        let before = self.clock.unwrap_or(now - FRAME);
        let elapsed = TICK * (now - before).div_duration_f64(TICK) as u32;
        self.clock = Some(before + elapsed);
        self.apply(Msg::Frame(elapsed))
    }

    fn apply(&mut self, msg: Msg) -> io::Result<Option<Exit>> {
        self.apply_from(msg, None)
    }

    fn apply_from(&mut self, msg: Msg, key: Option<Key>) -> io::Result<Option<Exit>> {
        self.mark_stale();
        match &mut self.stage {
            Stage::Pick(picker) => {
                let choice = picker::update(picker, msg);
                self.choose(choice)
            }
            Stage::Run(run) => {
                let (effects, meanwhile) = self.visit.handle(run, msg, key, &self.launch);
                self.typed_ahead.extend(meanwhile.inputs);
                run.look_ahead();
                (self.launch.observer)(run);
                if meanwhile.has_drawn {
                    // The run does not make up for the real time that the command took.
                    self.clock = None;
                    self.screen.clear()?;
                }

                if let Some(library) = &self.library {
                    self.visit.record_end(run, &library.progress);
                }
                // The next key may come before the next frame.
                run.measure(self.screen.area());
                self.perform(effects)
            }
        }
    }

    fn mark_stale(&mut self) {
        if let Some(drawn) = &mut self.drawn {
            drawn.is_stale = true;
        }
    }

    fn choose(&mut self, choice: Choice) -> io::Result<Option<Exit>> {
        match choice {
            Choice::None => Ok(None),
            Choice::Quit => Ok(Some(Exit::Quit)),
            Choice::Suspend => self.suspend(),
            Choice::Clear => self.screen.clear().map(|()| None),
            Choice::Run(name) => {
                if let Stage::Pick(picker) = &self.stage {
                    self.activity = picker.activity();
                }
                if self.activity.is_some() {
                    return Ok(Some(Exit::Quit));
                }
                self.open_from_picker(&name);
                Ok(None)
            }
        }
    }

    /// Replaces the picker by a run, or shows in the picker why that is not possible.
    fn open_from_picker(&mut self, name: &str) {
        let Stage::Pick(picker) = &mut self.stage else {
            return;
        };
        let variant = picker.variant().cloned();
        match variant.map_or_else(|| (self.launch.load)(name), Ok) {
            Ok(scenario) => {
                let session = Session::open(scenario, Memory::Snapshots);
                self.stage = Stage::Run(welcome(session, Origin::Picker, &self.launch));
                self.begin_visit();
            }
            Err(text) => picker.trouble = Some(text),
        }
    }

    fn begin_visit(&mut self) {
        self.clock = None;
        if let Stage::Run(run) = &mut self.stage {
            run.send(FrontEndMsg::Attend);

            if self.library.is_some() {
                run.send(CardMsg::OpenAtEnd);
            }
            if self.launch.paces_lessons && run.other.is_none() {
                run.pace_lesson();
            }
            self.visit = Visit::of(run);
        }
    }

    fn suspend(&mut self) -> io::Result<Option<Exit>> {
        self.screen.suspend()?;
        self.clock = None;
        Ok(None)
    }

    /// Performs, in order, the effects that need the terminal or the user's files.
    fn perform(&mut self, effects: Vec<Effect>) -> io::Result<Option<Exit>> {
        for effect in effects {
            match (effect, &mut self.stage) {
                (Effect::Quit, _) => return Ok(Some(Exit::Quit)),
                (Effect::Clear, _) => self.screen.clear()?,
                (Effect::Suspend, _) => {
                    self.suspend()?;
                }
                (Effect::ToPicker, _) => self.leave_run(None),
                (Effect::Open(name), _) => self.leave_run(Some(&name)),
                (Effect::Clipboard(text), _) => self.screen.copy(&text)?,
                (Effect::Remember(line), Stage::Run(run)) => {
                    let parsed = run.parse(&line);
                    if parsed == Line::Quit {
                        return Ok(Some(Exit::Quit));
                    }
                    self.launch.remember(run, &line);
                    if let Line::Open(name) = parsed
                        && self.library.is_some()
                        && library::find(&name).is_ok()
                    {
                        self.leave_run(Some(&name));
                    }
                }
                (Effect::Keep(setting), Stage::Run(run)) => {
                    let reply = self.launch.save_setting(run, setting);
                    self.visit.answer(run, reply);
                }
                (Effect::Remember(_) | Effect::Keep(_), Stage::Pick(_)) => {}
            }
        }
        Ok(None)
    }

    /// Leaves the run for the library scenario `next`, or else for the picker.
    fn leave_run(&mut self, next: Option<&str>) {
        if let Stage::Run(run) = &self.stage {
            self.launch.settings = run.model.preferences();
        }
        if let Some(library) = &self.library {
            self.launch.load = library.load;
        }
        let mut picker = open_picker(&self.launch, self.library.as_ref());
        if let Stage::Run(run) = &self.stage {
            self.launch.close(run);
            picker.return_from(&run.session.scenario().name);
        }
        self.stage = Stage::Pick(picker);
        self.visit = Visit::default();
        if let Some(name) = next {
            self.open_from_picker(name);
        }
    }

    fn draw_if_due(&mut self) -> io::Result<()> {
        let due = self
            .drawn
            .is_none_or(|drawn| drawn.is_stale && drawn.at.elapsed() >= FRAME);
        if due { self.draw() } else { Ok(()) }
    }

    fn draw(&mut self) -> io::Result<()> {
        if let Some(drag) = self.drag.take() {
            self.handle_mouse(drag)?;
        }
        self.screen.listen_to_mouse(self.settings().mouse)?;
        if let Stage::Run(run) = &mut self.stage {
            if run.model.area != self.screen.area() {
                run.measure(self.screen.area());
            }
            self.launch.publish(run);
        }
        let stage = &self.stage;
        self.screen.draw(|buffer| match stage {
            Stage::Pick(picker) => picker::draw(buffer, picker),
            Stage::Run(run) => run.draw(buffer),
        })?;
        // A frame's time includes the engine's, or a slow run would idle between frames.
        let began = self.clock.filter(|_| self.is_moving());
        let began = began.filter(|began| self.drawn.is_some_and(|it| it.at < *began));
        self.drawn = Some(Drawn {
            at: began.unwrap_or_else(Instant::now),
            is_stale: false,
        });
        Ok(())
    }
}
