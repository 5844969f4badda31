//! `kdrill record --auto`: plans a demo from a dry run.
//!
//! A demo plays the run, with the rows of its timeline as captions unless it has its own. If a
//! change helps, it then plays the run again with that change, below the first on the same time
//! axis, and ends on their figures. Lengths in `f64` are seconds of the recording.

use super::figures::Figures;
use super::fix::Change;
use super::script::Action;
use super::spec::{RecordingSpec, Wishes};
use super::storyboard::{self, Stop, Storyboard};
use super::window;
use crate::compact::SortedMap;
use crate::experiment::effects::{self, Aim, Role};
use crate::experiment::replay::findings::Findings;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::Symptom;
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::os::interrupt::Interrupted;
use crate::os::{Exit, interrupt, print_error};
use crate::report::timeline::{Kind, Timeline};
use crate::session::Session;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::strings::escaped;
use crate::tui::panel::{caption, lanes};
use crate::tui::run::Run;
use crate::tui::scene::Scene;
use crate::tui::state::demo::Demo;
use crate::tui::state::msg::parts::{FrontEndMsg, PanesMsg};
use crate::tui::state::zoom::TimeWindow;

/// The length of a demo without its last frame, unless its captions need more.
const LENGTH: f64 = 43.0;
/// A longer demo gets a note.
const LENGTH_MAX: f64 = 90.0;
/// The screen time in which the second run plays.
const REPLAYING: f64 = 10.0;
/// The longest pause at the end of the second run. Its caption mostly repeats the one before.
const CLOSING_MAX: f64 = 7.0;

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

/// Prints why the requested fix cannot be played.
fn refuse(problem: impl AsRef<str>) -> Exit {
    print_error(problem.as_ref());
    Exit::Usage
}

/// Plans the demo from the run's current time to its horizon, and prepares the dashboard for it.
pub(super) fn plan(run: &mut Run, spec: &RecordingSpec, wishes: &Wishes) -> Result<Plan, Exit> {
    let named = wishes.fix.as_ref().map(|it| it.named(run));
    let named = named.transpose().map_err(refuse)?;
    let is_whole = spec.from == SimSpan::ZERO && spec.to.is_none();
    let from = run.session.now();
    run.go_to_data();

    let mut first = dry_run(run)?;
    let (timeline, change) = examine(run, &first, named, is_whole)?;
    let mut second = change.map(|it| Second::play(it, run)).transpose()?;
    let problems = first.problems();

    let mut window = TimeWindow {
        from: SimTime::ZERO,
        to: first.now(),
    };
    if let Some(timeline) = timeline.as_ref().filter(|_| is_whole) {
        let times = timeline.rows.iter().map(|it| it.at).collect();
        window = window::of(&first, second.as_ref().map(|it| &it.played), times);
        run.go_to(window.from);
        run.go_to_data();
    }
    for session in std::iter::once(&mut first).chain(second.as_mut().map(|it| &mut it.played)) {
        if window.to != session.now() {
            session.approach(window.to);
            session.run_to("planning", window.to)?;
        }
    }

    let scene = Scene::new(&run.model, &first);
    let mut stops = storyboard::stops(&scene, from.max(window.from), timeline.as_ref());
    if timeline.is_some() && second.is_none() {
        stops.push(Stop::new(window.to, Figures::read(&scene).caption()));
    }
    let board = Storyboard {
        stops,
        start: run.session.now(),
        end: window.to,
        fps: spec.fps.into(),
        pace: wishes.pace,
    };
    interrupt::check()?;

    let mut demo = Demo::of_one_run(window, problems.into_iter().any(is_of_transactions));
    let rows = timeline.iter().flat_map(|it| &it.rows);
    demo.actions = rows
        .filter(|it| it.kind == Kind::Action)
        .map(|it| it.at)
        .collect();
    let (second_run, (ending, ending_length)) = match second {
        Some(second) => {
            let (fresh, ending) = second.compare(first, run, &board, (&mut demo, spec.size.0));
            (Some(fresh), ending)
        }
        None => (None, (Vec::new(), 0.0)),
    };
    let (mut actions, length) = board.fitted(LENGTH - ending_length);
    if LENGTH_MAX * wishes.pace < length + ending_length {
        print_error("note: the demo lasts over 90 s; use --speed, or --from and --to");
    }
    actions.extend(ending);

    for action in &actions {
        if let Action::Say(text) = action {
            let lines = caption::demo_lines_of(text, spec.size.0);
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

/// The timeline, unless the run has its own captions or keeps its cause, and the change to play.
/// `named` is the result of `--fix`. The panes follow the victim of the first problem.
#[expect(
    clippy::option_option,
    reason = "`--fix` may leave the choice to the replays"
)]
fn examine(
    run: &mut Run,
    first: &Session,
    named: Option<Option<Change>>,
    is_whole: bool,
) -> Result<(Option<Timeline>, Option<Change>), Exit> {
    let is_secret = !first.playbook().victory.is_empty() || first.scenario().is_blind();
    let is_told = first.is_narrated() || is_secret;
    let wants_fix = match &named {
        Some(change) => change.is_none(),
        None => is_whole && !is_secret && (!is_told || first.captions_second_run()),
    };
    let is_asked = named.is_some();
    let mut change = named.flatten();
    if is_told && !wants_fix {
        return Ok((None, change));
    }

    let summary = first.run_summary();
    let findings = if wants_fix {
        Findings::keeping_commands(first, &summary)
    } else {
        Findings::without_fixes(first, &summary)
    };
    change = change.or_else(|| Change::tested(&findings, run));
    if is_told {
        return match change {
            None if is_asked => Err(refuse(Change::none_helps(first))),
            change => Ok((None, change)),
        };
    }

    let lead = findings.problems.first();
    let lead = lead.map(|it| first.moment_of(it.lead()));
    if let Some(it) =
        lead.filter(|it| matches!(it.victim, Subject::Producer(_) | Subject::Topic(_)))
    {
        run.send(PanesMsg::Problem(it));
    }
    Ok((Some(Timeline::told(first, &summary, &findings)), change))
}

/// Whether the transaction markers show a symptom.
const fn is_of_transactions(symptom: Symptom) -> bool {
    use WarningKind::{ReadersWaitForTransaction, TransactionTimedOut};
    matches!(
        symptom,
        Symptom::Records(Measure::Aborted)
            | Symptom::Warning(ReadersWaitForTransaction | TransactionTimedOut)
    )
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

    /// Notes in `demo` which lanes differ from those of `first`. Returns the run at time zero, and
    /// its script with the length of that.
    fn compare(
        mut self,
        first: Session,
        run: &mut Run,
        board: &Storyboard,
        (demo, width): (&mut Demo, u16),
    ) -> (Session, (Vec<Action>, f64)) {
        let runs = [&first, &self.played];
        let [before, after] = runs.map(|it| Figures::read(&Scene::new(&run.model, it)));
        let problems = first.problems();
        let aim = Aim {
            promised: self.change.promised,
            problems: &problems,
        };
        let mut effects = if runs.iter().all(|it| it.is_over()) {
            effects::at_end(runs, aim)
        } else {
            effects::between(runs, aim)
        };
        effects.retain(|it| it.role != Role::Aim || !first.lesson().measures.is_empty());
        let changes = before.changes(&after, &effects, run.model.theme.glyphs.arrow);
        let script = self.script(board, self.change.closing(&changes, width));
        let [was_hot, is_hot] = runs.map(|it| {
            let mut lanes = it.insight().lanes.iter();
            lanes.any(|it| !it.partitions.hot.is_empty())
        });
        demo.pairs_partition = was_hot != is_hot;
        demo.second_run = self.change.second_run;

        // The first run of a lesson about a fix takes the place of its own state before.
        run.session.set_before(None);
        demo.differences = Some(SortedMap::new());
        run.send(FrontEndMsg::Demo(Box::new(demo.clone())));
        self.played.set_before(Some(first));
        let scene = Scene::new(&run.model, &self.played).beside(None);
        demo.differences = Some(lanes::differences(&scene, before.differs_in_harm(&after)));
        (self.fresh, script)
    }

    /// Announces the change, plays the run again, and ends on the comparison.
    fn script(&self, first: &Storyboard, closing: String) -> (Vec<Action>, f64) {
        let own = self.played.second_run_captions();
        let mut stops: Vec<_> = own.map(|(at, it)| Stop::new(at, it.say.clone())).collect();
        if stops.first().is_none_or(|it| first.start < it.at) {
            stops.insert(0, Stop::new(first.start, self.change.caption.clone()));
        }
        let mut closing = Stop::new(first.end, closing);
        closing.reading = closing.reading.min(CLOSING_MAX);
        let target = REPLAYING + closing.reading;
        stops.push(closing);

        let (mut actions, length) = Storyboard { stops, ..*first }.fitted(target);
        actions.insert(0, Action::PlayAgain(first.start));
        (actions, length)
    }
}
