//! `kdrill record --auto`: plans a demo from a dry run.
//!
//! A demo plays the incident through its recovery. If a change helps, it then plays the run again
//! with that change, below the first on the same time axis, and ends on their comparison. Lengths
//! in `f64` are seconds of the recording.

use super::fix::{Change, Wanted};
use super::request::Request;
use super::script::Action;
use super::story::{self, Story};
use super::storyboard::{Stop, Storyboard};
use crate::app::refuse;
use crate::insight::comparison::Measure;
use crate::os::interrupt::Interrupted;
use crate::os::{Exit, interrupt, print_error};
use crate::session::Session;
use crate::session::effects::{self, Aim, MeasuredChange, Role};
use crate::sim::time::{SimSpan, SimTime};
use crate::text::strings::escaped;
use crate::tui::panel::{caption, lanes};
use crate::tui::render::scene::Scene;
use crate::tui::run::Run;
use crate::tui::state::demo::Demo;
use crate::tui::state::update::front_end::FrontEndMsg;
use crate::tui::state::update::panes::PanesMsg;
use crate::tui::state::zoom::TimeWindow;

const LENGTH_MIN: f64 = 30.0;
/// 90 s, less a debrief and the last frame.
const LENGTH_MAX: f64 = 83.0;
/// The target length is the reading time plus this.
const WATCHING: f64 = 12.0;
/// The screen time in which the second run plays.
const REPLAYING: f64 = 8.0;
/// The most effects below the last caption.
const EFFECTS_MAX: usize = 4;
const CAPTION_LINES_MIN: u16 = 2;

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

/// Plans the demo from the run's current time to its horizon, and prepares the dashboard for it.
pub(super) fn plan(run: &mut Run, request: &Request, fix: Option<&Wanted>) -> Result<Plan, Exit> {
    let named = fix.map(|it| it.named(run)).transpose().map_err(refuse)?;
    let is_whole = request.from == SimSpan::ZERO && request.to.is_none();
    let from = run.session.now();
    run.go_to_data();

    let mut first = run.session.clone();
    first.run_to("planning", run.horizon)?;
    first.play_unchanged_lesson()?;
    for caveat in first.refused_commands() {
        print_error(&format!(
            "warning: {}: {}",
            escaped(&caveat.summary),
            escaped(&caveat.detail)
        ));
    }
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

    let mut window = TimeWindow {
        from: SimTime::ZERO,
        to: first.now(),
    };
    if story.is_some() && is_whole {
        window = story::window(&first, second.as_ref().map(|it| &it.played));
        run.go_to(window.from);
        run.go_to_data();
    }
    let aim = story
        .as_ref()
        .map_or_else(|| first.problems(), Story::symptoms);
    for session in std::iter::once(&mut first).chain(second.as_mut().map(|it| &mut it.played)) {
        story::seek(session, window.to)?;
    }

    let start = run.session.now();
    let from = from.max(window.from);
    let told = story.map(|it| it.captions(&run.model, &first, from, second.is_some()));
    let scene = Scene::new(&run.model, &first);
    let told = told.transpose()?.unwrap_or_default();
    let mut board = Storyboard::of(&scene, from, told, request.fps);
    for stop in &mut board.stops {
        stop.at = stop.at.max(start);
    }
    interrupt::check()?;

    let mut demo = Demo {
        window,
        caption_lines: CAPTION_LINES_MIN,
        differences: None,
        pairs_partition: false,
        second_run: "",
        effects: Vec::new(),
    };
    let mut second_run = None;
    let mut ending = (Vec::new(), 0.0);
    if let Some(mut second) = second {
        let aim = Aim {
            promised: second.change.promised,
            problems: &aim,
        };
        let effects = effects_of([&first, &second.played], aim);
        let closing = second
            .change
            .closing(&run.model, [&first, &second.played], &effects);
        demo.caption_lines = 1 + caption::lines_of(&closing, request.size.0);
        demo.second_run = second.change.second_run;
        demo.pairs_partition = effects.iter().any(|it| it.measure == Some(Measure::Skew));
        ending = second.script(&board, start, closing, effects);

        // The first run of a lesson about a fix takes the place of its own state before.
        run.session.set_before(None);
        run.send(FrontEndMsg::Demo(Box::new(demo.clone())));
        second.played.set_before(Some(first));
        let scene = Scene::new(&run.model, &second.played).beside(None);
        demo.differences = Some(lanes::differences(&scene));
        second_run = Some(second.fresh);
    }

    let actions = script(&board, ending);
    for action in &actions {
        if let Action::Say(text) = action {
            let lines = caption::lines_of(text, request.size.0);
            demo.caption_lines = demo.caption_lines.max(lines);
        }
    }
    run.send(FrontEndMsg::Demo(Box::new(demo)));
    Ok(Plan {
        actions,
        second_run,
        end: window.to,
    })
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

/// The main effects of a change, as the end card has them if the runs are over.
fn effects_of(runs: [&Session; 2], aim: Aim<'_>) -> Vec<MeasuredChange> {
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
    // The most important detail would stand in for the lag.
    if all.first().is_some_and(|it| it.role == Role::Detail) {
        return Vec::new();
    }
    effects::chosen(&all, EFFECTS_MAX).to_vec()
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
        let (playing, length) = replay.fitted(REPLAYING.max(replay.reading_time()) + 1.0, 0.0);
        actions.extend(playing);
        actions.push(Action::Compare(effects));
        // The effects take time to read too.
        let (reading, pause) = comparison.fitted(0.0, comparison.reading_time() + 2.0);
        actions.extend(reading);
        (actions, length + pause)
    }
}
