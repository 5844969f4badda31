//! Drives the dashboard for `kdrill record`. For each frame it advances simulated time, presses the
//! script's keys, and draws the screen.

mod frames;
mod on_call;
mod session;

use frames::Badge;

use std::cell::RefCell;
use std::collections::VecDeque;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use ratatui::layout::Rect;

use super::auto;
use super::journal::Journal;
use super::screen::Shown;
use super::script::Action;
use super::spec::{RecordingSpec, Wishes};
use crate::command::prompt::table::Line;
use crate::os::Exit;
use crate::os::interrupt::{self, Interrupted};
use crate::scenario::Scenario;
use crate::session::Session;
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::cue::News;
use crate::tui::keys::keymap::Context;
use crate::tui::state::front_end::Origin;
use crate::tui::state::model::Layer;
use crate::tui::state::msg::parts::FrontEndMsg;
use crate::tui::state::msg::{Effect, Msg};
use crate::tui::state::pace::Motion;
use crate::tui::state::playback::Life;
use crate::tui::state::sheet::Sheet;
use crate::tui::{Patience, Run};

/// How long viewers get to read a presenter's pause or a tool's output.
const READING: SimSpan = SimSpan::from_seconds(2);
/// How long a typed command stays at the prompt before Enter is pressed.
const BEFORE_ENTER: SimSpan = SimSpan::from_millis(600);
/// A recording that outlasts its script by this much, and by a third, gets a note.
const IDLE_MICROS: u64 = 10_000_000;

/// A queue of actions.
#[derive(Default)]
struct Track {
    actions: VecDeque<Action>,
    /// The recording time at which the first action began to wait.
    waits_since_micros: Option<u64>,
}

impl Track {
    /// Takes the first action, unless it has to wait.
    fn next(&mut self, now: SimTime, at_micros: u64) -> Option<Action> {
        let since = *self.waits_since_micros.get_or_insert(at_micros);
        match self.actions.front() {
            Some(Action::At(at)) if now < SimTime::ZERO + *at => None,
            Some(Action::Wait(span)) if at_micros - since < span.as_nanos() / 1_000 => None,
            _ => {
                self.waits_since_micros = None;
                self.actions.pop_front()
            }
        }
    }
}

/// How far a recording has come.
#[derive(Clone, Copy)]
struct Reached {
    micros: u64,
    /// The latest simulated time that was shown.
    time: SimTime,
}

/// The source of a recording's pacing.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Style {
    Scripted,
    Auto,
    /// The journal is an attempt at a rehearsal.
    Attempt,
    /// The script is a saved session.
    Session,
}

/// A dashboard run that is being recorded.
pub(super) struct Director {
    run: Run,
    /// The scenario to load on a restart.
    pub(super) scenario: Scenario,
    /// What the next restarts load instead.
    loads: RefCell<VecDeque<Result<Scenario, String>>>,
    /// The run with a demo's change, at time zero.
    second_run: Option<Box<Session>>,
    area: Rect,
    shown: Shown,
    pub(super) badge: Badge,
    /// The caption of the last marker.
    caption: Option<String>,
    /// The recording time of the last key or marker.
    eventful_micros: u64,
    /// Where the work of the next input is interrupted.
    interruption: Option<SimTime>,
    /// Why the recording is not what was asked for.
    flaw: Option<&'static str>,
    script: Track,
    /// Actions that the director adds itself: typing the journal, and resuming after a presenter's
    /// pause. Simulated time and the script wait for them.
    aside: Track,
    before_micros: u64,
    to: SimTime,
    journal: Journal,
    news: News,
    has_left: bool,
    style: Style,
    /// The last frame with actions to perform. `None` without a key script, or with `--to`.
    scripted: Option<Reached>,
}

impl Director {
    /// Opens the run and advances it to the first frame, unless it is interrupted first.
    pub(super) fn new(
        mut session: Session,
        mut journal: Journal,
        spec: &RecordingSpec,
        interrupted: &AtomicBool,
    ) -> Self {
        spec.script.teach(session.secrets());
        let mut run = Run::new(
            session,
            spec.settings.clone(),
            spec.speed,
            Origin::CommandLine,
        );
        run.patience = Patience::Whole;
        // This script has no header, so it cannot ask for `direct-controls`.
        if spec.script.actions().next().is_some() {
            run.send(FrontEndMsg::UseIndirectControls);
        }
        let unseen = journal.partition_point(|(at, _)| *at < SimTime::ZERO + spec.from);
        for (at, line) in journal.drain(..unseen) {
            run.go_showing_progress(at, interrupted);
            let _nobody_reads = run.session.command(&line);
        }
        run.go_showing_progress(SimTime::ZERO + spec.from, interrupted);
        let narrates = !run.session.playbook().steps.is_empty();
        if narrates
            || spec
                .script
                .actions()
                .any(|action| matches!(action, Action::Say(_)))
        {
            run.send(FrontEndMsg::Caption(String::new()));
        }
        Self::of(run, journal, spec)
    }

    fn of(run: Run, journal: Journal, spec: &RecordingSpec) -> Self {
        let end = run.session.end();
        let mut news = News::default();
        news.take(&run.scene());

        Self {
            journal,
            news,
            scenario: run.session.scenario().clone(),
            run,
            loads: RefCell::default(),
            second_run: None,
            badge: Badge::default(),
            caption: None,
            eventful_micros: 0,
            interruption: None,
            flaw: None,
            area: Rect::new(0, 0, spec.size.0, spec.size.1),
            shown: Shown::default(),
            script: Track {
                actions: spec.script.actions().cloned().collect(),
                waits_since_micros: None,
            },
            aside: Track::default(),
            before_micros: 0,
            to: spec.to.map_or(end, |it| SimTime::ZERO + it).min(end),
            has_left: false,
            style: Style::Scripted,
            scripted: spec
                .script
                .actions()
                .next()
                .filter(|_| spec.to.is_none())
                .map(|_| Reached {
                    micros: 0,
                    time: SimTime::ZERO,
                }),
        }
    }

    /// Replaces the script with one that is paced by a dry run.
    pub(super) fn automate(&mut self, spec: &RecordingSpec, wishes: &Wishes) -> Result<(), Exit> {
        self.run.horizon = self.to;
        let plan = auto::plan(&mut self.run, spec, wishes)?;
        self.script.actions = plan.actions.into();
        self.second_run = plan.second_run.map(Box::new);
        self.to = plan.end;
        self.style = Style::Auto;
        // The script has its own pauses.
        self.run.send(FrontEndMsg::StopPresenting);
        Ok(())
    }

    /// Brings the run to `at_micros` of the recording. If the last frame `was_still`, its layout
    /// holds.
    fn advance(&mut self, at_micros: u64, was_still: bool) {
        let elapsed = Duration::from_micros(at_micros - self.before_micros);
        self.before_micros = at_micros;
        let was_moving = self.run.is_moving();
        let from = self.run.session.now();
        match self.style {
            _ if elapsed.is_zero() => {}
            Style::Session => self.pass_in_session(elapsed),
            _ => self.pass(elapsed),
        }
        if !was_still {
            self.run.measure(self.area);
        }
        // The user saw where the run stopped, however soon the next key followed.
        let has_moved = was_moving || from != self.run.session.now();
        if self.style == Style::Session && has_moved && !self.run.is_moving() {
            return;
        }
        let is_acting = !self.script.actions.is_empty() || !self.journal.is_empty();
        self.act(at_micros);
        if let Some(reached) = self.scripted.as_mut().filter(|_| is_acting) {
            reached.micros = at_micros;
            reached.time = reached.time.max(self.run.session.now());
        }
    }

    /// What the user should know about the finished recording.
    pub(super) fn note(&self) -> Option<String> {
        self.flaw
            .map(str::to_owned)
            .or_else(|| self.left_over())
            .or_else(|| self.overrun())
    }

    /// A note about the script's actions that were not performed, if there are any.
    fn left_over(&self) -> Option<String> {
        let count = self.script.actions.len();
        (count > 0).then(|| match self.script.actions.front() {
            Some(Action::At(at)) => format!(
                "the recording ends at {} while the script is waiting for {at}",
                self.run.session.now()
            ),
            _ => format!("the recording ends before the last {count} actions of the script"),
        })
    }

    /// A suggestion of `--to`, if the recording went on long after its script.
    fn overrun(&self) -> Option<String> {
        let Reached { micros, time } = self.scripted?;
        let idle = self.before_micros - micros;
        let to = time.as_millis() / 1_000 + 1;
        (idle >= IDLE_MICROS.max(micros / 3) && SimTime::from_seconds(to) < self.to).then(|| {
            format!(
                "the recording goes on for {} s after the key script ends; \
                 `--to {to}s` stops it there",
                idle / 1_000_000
            )
        })
    }

    /// Advances by one frame, but no further than the time of the next action or command.
    fn pass(&mut self, elapsed: Duration) {
        let scripted = match self.script.actions.front() {
            Some(Action::At(at)) => SimTime::ZERO + *at,
            _ => SimTime::NEVER,
        };
        let typed = self.journal.front().map_or(SimTime::NEVER, |(at, _)| *at);
        self.run.horizon = self.to.min(scripted).min(typed);
        if !self.aside.actions.is_empty()
            || !self.run.is_moving()
            || self.run.horizon <= self.run.session.now()
        {
            return;
        }
        self.tell(Msg::Frame(elapsed));
        if self.style == Style::Auto {
            // The measured speed would flicker in the header at each change of speed.
            self.run.model.playback.pace.forget();
        }
        // Only a presenter's mark or a debrief pauses a run by itself, and no user is there to
        // resume it.
        if self.style != Style::Attempt
            && !self.run.is_moving()
            && self.run.model.playback.life == Life::Going
        {
            self.aside.actions.push_back(Action::Wait(READING));
            if self.run.model.layer == Layer::Sheet(Sheet::Debrief) {
                self.aside.actions.push_back(Action::Read);
            }
            self.aside.actions.push_back(Action::Tell(Msg::TogglePause));
        }
    }

    /// Queues the typing of the journal's next command, if it is due.
    fn take_journal(&mut self) {
        let now = self.run.session.now();
        let Some((_, line)) = self.journal.front().filter(|(at, _)| *at <= now) else {
            return;
        };
        let actions = &mut self.aside.actions;
        actions.push_back(Action::Tell(Msg::OpenPrompt));
        actions.extend(line.chars().map(Action::Type));
        actions.extend([
            Action::Wait(BEFORE_ENTER),
            Action::Tell(Msg::Accept),
            Action::Read,
        ]);
        self.journal.pop_front();
    }

    fn tell(&mut self, msg: Msg) {
        let _supervision = self.interruption.take().map(|at| {
            interrupt::supervise(move |status| (status.now < at).then_some(()).ok_or(Interrupted))
        });
        let load = |_: &str| {
            self.loads
                .borrow_mut()
                .pop_front()
                .unwrap_or_else(|| Ok(self.scenario.clone()))
        };
        let left = self.run.handle(msg, &load);
        self.has_left |= left.iter().any(|effect| match effect {
            Effect::Remember(line) => self.run.parse(line) == Line::Quit,
            effect => matches!(effect, Effect::Quit | Effect::ToPicker | Effect::Open(_)),
        });
    }

    fn press(&mut self, key: &KeyEvent) {
        self.eventful_micros = self.before_micros;
        self.badge
            .press(key.into(), self.run.is_typing(), self.before_micros);
        if let Some(input) = self.run.input_of(key) {
            self.tell(input);
        }
        self.run.measure(self.area);
    }

    /// Performs actions until one has to wait.
    fn act(&mut self, at_micros: u64) {
        loop {
            // A script that is typing a line finishes it first.
            let types = Context::of(&self.run.model.layer).types()
                && !matches!(self.script.actions.front(), None | Some(Action::At(_)));
            if self.aside.actions.is_empty() && self.style == Style::Attempt {
                self.take_attempt();
            } else if self.aside.actions.is_empty() && !types {
                self.take_journal();
            }
            let track = if self.aside.actions.is_empty() {
                &mut self.script
            } else {
                &mut self.aside
            };
            let Some(action) = track.next(self.run.session.now(), at_micros) else {
                return;
            };
            if action == Action::Read && self.run.model.layer != Layer::None {
                track.actions.push_front(Action::Tell(Msg::Close));
                track.actions.push_front(Action::Wait(READING));
            }
            let ends_frame = if self.style == Style::Session {
                self.prepare_in_session(&action)
            } else {
                matches!(action, Action::Type(_))
            };
            self.perform(action);
            if ends_frame {
                return;
            }
        }
    }

    fn perform(&mut self, action: Action) {
        match action {
            Action::Type(c) => self.press(&KeyEvent::new(KeyCode::Char(c), KeyModifiers::NONE)),
            Action::Press(key) => self.press(&key),
            Action::Tell(msg) => self.tell(msg),
            Action::Say(words) => {
                let caption = self.run.session.secrets().mask(&words);
                self.run.send(FrontEndMsg::Caption(caption));
            }
            Action::Resume(speed) => self.resume(speed),
            Action::Pause => self.run.send(FrontEndMsg::Motion(Motion::Paused)),
            Action::Play(speed) => self.run.send(FrontEndMsg::Play(speed)),
            Action::Prompt(text) => self.run.send(FrontEndMsg::Input(text)),
            Action::Reply(reply) => self.run.answer(reply),
            Action::Interrupt(at) => self.interruption = Some(SimTime::ZERO + at),
            Action::Digest(saved) if saved != self.run.session.digest() => {
                self.flaw = Some("the recorded run differs from that of the session");
            }
            Action::PlayAgain(at) => {
                if let Some(session) = self.second_run.take() {
                    self.run.play_again(*session, at);
                }
            }
            Action::At(_) | Action::Wait(_) | Action::Read | Action::Digest(_) => {}
        }
    }

    /// Whether no further frame could show anything new.
    fn is_done(&self) -> bool {
        if self.style == Style::Session {
            return self.has_left || self.is_session_over();
        }
        let is_there = self.to <= self.run.session.now();
        let moves = self.run.is_moving() && !is_there;
        let acts = match self.script.actions.front() {
            None => false,
            Some(Action::At(at)) => moves || SimTime::ZERO + *at <= self.run.session.now(),
            Some(_) => true,
        };
        self.has_left || (!moves && !acts && self.aside.actions.is_empty())
    }
}

#[cfg(test)]
mod tests;
