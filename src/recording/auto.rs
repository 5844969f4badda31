//! `kdrill record --auto`: plans a demo from a dry run.
//!
//! A demo plays the incident through its recovery. If a change helps, it then plays the run again
//! with that change, below the first on the same time axis, and ends on their comparison. Lengths
//! in `f64` are seconds of the recording.

use super::fix::{Change, Wanted};
use super::script::Action;
use super::spec::RecordingSpec;
use super::story::{self, Story};
use super::storyboard::{Stop, Storyboard};
use crate::experiment::effects::{self, Aim, MeasuredChange, Role};
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::Symptom;
use crate::os::interrupt::Interrupted;
use crate::os::{Exit, interrupt, print_error};
use crate::session::Session;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::strings::escaped;
use crate::tui::panel::{caption, lanes};
use crate::tui::run::Run;
use crate::tui::scene::Scene;
use crate::tui::state::demo::Demo;
use crate::tui::state::model::Model;
use crate::tui::state::msg::parts::{FrontEndMsg, PanesMsg};
use crate::tui::state::pacing::reading_time;
use crate::tui::state::zoom::TimeWindow;

const LENGTH_MIN: f64 = 30.0;
/// 90 s, less a debrief and the last frame.
const LENGTH_MAX: f64 = 83.0;
/// The target length is the reading time plus this.
const WATCHING: f64 = 12.0;
/// The screen time in which the second run plays.
const REPLAYING: f64 = 8.0;
/// What its announcement may add to that.
const SLACK: f64 = 1.0;
/// The time to read the effects.
const EFFECTS_READING: f64 = 2.0;
/// The most effects below the last caption.
const EFFECTS_MAX: usize = 4;

pub(super) struct Plan {
    pub(super) actions: Vec<Action>,
    /// The run with the change, at time zero.
    pub(super) second_run: Option<Session>,
    /// The simulated time at which each run ends.
    pub(super) end: SimTime,
}

/// What is known of the run with a change.
struct Second {
    change: Change,
    /// At time zero, and at the end of the demo.
    fresh: Session,
    played: Session,
}

/// The last frame of a demo with a change.
struct Closing {
    caption: String,
    effects: Vec<MeasuredChange>,
}

/// Prints why the requested fix cannot be played.
fn refuse(problem: impl AsRef<str>) -> Exit {
    print_error(problem.as_ref());
    Exit::Usage
}

/// Plans the demo from the run's current time to its horizon, and prepares the dashboard for it.
pub(super) fn plan(
    run: &mut Run,
    spec: &RecordingSpec,
    fix: Option<&Wanted>,
) -> Result<Plan, Exit> {
    let named = fix.map(|it| it.named(run)).transpose().map_err(refuse)?;
    let is_whole = spec.from == SimSpan::ZERO && spec.to.is_none();
    let from = run.session.now();
    run.go_to_data();

    let mut first = dry_run(run)?;
    let story = Story::of(&first);
    let change = match (named, &story) {
        (Some(Some(change)), _) => Some(change),
        (None, Some(story)) if is_whole => Change::tested(&story.findings, run),
        (Some(None), Some(story)) => Change::tested(&story.findings, run),
        (Some(None), None) => Some(Change::tested_or_refused(&first, run).map_err(refuse)?),
        (None, _) => None,
    };
    for subject in story.iter().flat_map(|it| it.subjects(&first)) {
        run.send(PanesMsg::Problem(subject));
    }
    let mut second = change.map(|it| Second::play(it, run)).transpose()?;

    let aim = story
        .as_ref()
        .map_or_else(|| first.problems(), Story::symptoms);
    let window = frame(
        run,
        &mut first,
        second.as_mut(),
        story.is_some() && is_whole,
    )?;

    let start = run.session.now();
    let from = from.max(window.from);
    let second = second.map(|it| {
        let closing = it.closing(&run.model, &first, &aim);
        (it, closing)
    });
    let length = second.as_ref().map(|(it, closing)| it.length(closing));
    let told = story.map(|it| it.captions(&run.model, &first, from, length));
    let scene = Scene::new(&run.model, &first);
    let told = told.transpose()?.unwrap_or_default();
    let mut board = Storyboard::of(&scene, from, told, spec.fps);
    for stop in &mut board.stops {
        stop.at = stop.at.max(start);
    }
    interrupt::check()?;

    let needs_markers = aim.iter().any(|&it| story::is_of_transactions(it));
    let mut demo = Demo::of_one_run(window, needs_markers);
    let (second_run, ending) = match second {
        Some((second, Closing { caption, effects })) => {
            demo.caption_lines = 1 + caption::demo_lines_of(&caption, spec.size.0);
            demo.pairs_partition = effects.iter().any(|it| it.measure == Some(Measure::Skew));
            let ending = second.script(&board, start, caption, effects);
            (Some(second.compare(first, run, &mut demo)), ending)
        }
        None => (None, (Vec::new(), 0.0)),
    };

    let actions = script(&board, ending);
    demo.caption_lines = demo
        .caption_lines
        .max(longest_caption(&actions, spec.size.0));
    run.send(FrontEndMsg::Demo(Box::new(demo)));
    Ok(Plan {
        actions,
        second_run,
        end: window.to,
    })
}

/// A copy of the run at its horizon. It warns of each command that did nothing.
fn dry_run(run: &Run) -> Result<Session, Interrupted> {
    let mut session = run.session.clone();
    session.run_to("planning", run.horizon)?;
    session.play_unchanged_lesson()?;

    for caveat in session.refused_commands() {
        let [summary, detail] = [&caveat.summary, &caveat.detail].map(|it| escaped(it));
        print_error(&format!("warning: {summary}: {detail}"));
    }
    Ok(session)
}

/// Chooses the time axis. Moves the dashboard's run to its start, and the played ones to its end.
fn frame(
    run: &mut Run,
    first: &mut Session,
    second: Option<&mut Second>,
    may_trim: bool,
) -> Result<TimeWindow, Interrupted> {
    let second = second.map(|it| &mut it.played);
    let mut window = TimeWindow {
        from: SimTime::ZERO,
        to: first.now(),
    };
    if may_trim {
        window = story::window::of(first, second.as_deref());
        run.go_to(window.from);
        run.go_to_data();
    }

    for session in std::iter::once(first).chain(second) {
        story::seek(session, window.to)?;
    }
    Ok(window)
}

/// In lines on a screen of this width.
fn longest_caption(actions: &[Action], width: u16) -> u16 {
    let lines = |action: &Action| match action {
        Action::Say(text) => caption::demo_lines_of(text, width),
        _ => 0,
    };
    actions.iter().map(lines).max().unwrap_or(0)
}

/// The script of the first run, followed by an `ending` of some length.
fn script(board: &Storyboard, (ending, ending_length): (Vec<Action>, f64)) -> Vec<Action> {
    let reading = board.reading_time();
    let target = (reading + WATCHING + ending_length).clamp(LENGTH_MIN + 5.0, LENGTH_MAX);
    let target = (target - ending_length).max(reading + 3.0);

    let (mut actions, length) = board.fitted(target, LENGTH_MIN - ending_length);
    if LENGTH_MAX + 5.0 < length + ending_length {
        print_error("note: the captions need more than 90 s; select a part with --from and --to");
    }
    actions.extend(ending);
    actions
}

impl Second {
    fn play(change: Change, run: &Run) -> Result<Self, Interrupted> {
        let mut fresh = change.session.clone();
        run.equip(&mut fresh);
        let mut played = fresh.clone();
        played.run_to("planning", run.horizon)?;
        Ok(Self {
            change,
            fresh,
            played,
        })
    }

    /// With the main effects of the change, as the end card has them if the runs are over.
    fn closing(&self, model: &Model, first: &Session, problems: &[Symptom]) -> Closing {
        let runs = [first, &self.played];
        let aim = Aim {
            promised: self.change.promised,
            problems,
        };
        let mut all = if runs.iter().all(|it| it.is_over()) {
            effects::at_end(runs, aim)
        } else {
            effects::between(runs, aim)
        };

        // No lane shows the requests, or the lag of committed offsets.
        all.retain(|it| match it.measure {
            Some(Measure::Requests) => it.role == Role::Aim,
            measure => !matches!(measure, Some(Measure::Lag | Measure::PeakLag)),
        });
        all.retain(|it| it.role != Role::Detail);
        all.truncate(EFFECTS_MAX);
        Closing {
            caption: self.change.closing(model, runs, &all),
            effects: all,
        }
    }

    /// About the length of its script.
    fn length(&self, closing: &Closing) -> f64 {
        let playing = REPLAYING.max(reading_time(&self.change.caption));
        playing + SLACK + reading_time(&closing.caption) + EFFECTS_READING
    }

    /// Notes in `demo` which lanes differ from those of `first`, and returns the run at time zero.
    fn compare(mut self, first: Session, run: &mut Run, demo: &mut Demo) -> Session {
        demo.second_run = self.change.second_run;
        // The first run of a lesson about a fix takes the place of its own state before.
        run.session.set_before(None);
        run.send(FrontEndMsg::Demo(Box::new(demo.clone())));

        self.played.set_before(Some(first));
        let scene = Scene::new(&run.model, &self.played).beside(None);
        demo.differences = Some(lanes::differences(&scene));
        self.fresh
    }

    /// Announces the change, plays the run again from `start`, and ends on the comparison.
    fn script(
        &self,
        first: &Storyboard,
        start: SimTime,
        closing: String,
        effects: Vec<MeasuredChange>,
    ) -> (Vec<Action>, f64) {
        let replay = Storyboard {
            stops: vec![Stop::new(start, self.change.caption.clone())],
            events: first.stops.iter().map(|it| it.at).collect(),
            end: self.played.now(),
            fps: first.fps,
        };
        let comparison = Storyboard {
            stops: vec![Stop::new(replay.end, closing)],
            events: Vec::new(),
            ..replay
        };

        let mut actions = vec![Action::PlayAgain(start)];
        let (playing, length) = replay.fitted(REPLAYING.max(replay.reading_time()) + SLACK, 0.0);
        actions.extend(playing);
        actions.push(Action::Compare(effects));
        let (reading, pause) = comparison.fitted(0.0, comparison.reading_time() + EFFECTS_READING);
        actions.extend(reading);
        (actions, length + pause)
    }
}
