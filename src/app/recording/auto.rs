//! `kdrill record --auto`: generates the recording's script of speeds and pauses from a dry run.
//!
//! The clock stops at each caption. The time between two captions or events gets screen time in
//! proportion to its square root, and passes fastest in the middle. Lengths in `f64` are seconds of
//! the recording.

use std::ops::Range;

use super::findings::{DryRun, Stop};
use super::fix::{self, Change, Wanted};
use super::script::Action;
use crate::app::refuse;
use crate::compact::Sort;
use crate::os::{Exit, interrupt, print_error};
use crate::sim::fact::Fact;
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::panel::what_if::lesson_outcome;
use crate::tui::render::cue::{self, What};
use crate::tui::render::scene::Scene;
use crate::tui::run::Run;
use crate::tui::state::pace::Speed;
use crate::tui::state::pacing;

const LENGTH_MIN: f64 = 30.0;
/// 90 s, less a debrief and the last frame.
const LENGTH_MAX: f64 = 83.0;
/// The target length is the reading time plus this.
const WATCHING: f64 = 15.0;
/// The maximum total reading time of the captions generated from alerts and events.
const GENERATED_MAX: f64 = 60.0;
/// Events closer together than this fraction of the run count as one.
const EVENT_SPACING: u64 = 12;

/// Clients have connected by this time.
const STARTED: SimTime = SimTime::from_seconds(4);
/// With a fix: the screen time for playing up to the key moment, and for reading the comparison.
const REPLAYING: f64 = 3.0;
const COMPARING: SimSpan = SimSpan::from_seconds(4);

impl Stop {
    fn reading_time(&self) -> f64 {
        pacing::reading_time(&self.text)
    }
}

struct Storyboard {
    stops: Vec<Stop>,
    /// Times to slow down at, in order.
    events: Vec<SimTime>,
    end: SimTime,
    fps: f64,
}

/// The script for a recording from the run's current time to its horizon. It also has the captions
/// since `from`.
pub(super) fn script(
    run: &Run,
    from: SimTime,
    fps: u32,
    fix: Option<&Wanted>,
) -> Result<Vec<Action>, Exit> {
    let start = run.session.now();
    let named = fix.map(|it| it.named(run)).transpose().map_err(refuse)?;
    let dry = DryRun::to(run.horizon, &run.session)?;
    let choice = named
        .map(|it| it.map_or_else(|| fix::tested(&dry), Ok))
        .transpose();
    let scene = Scene::new(&run.model, &dry.session);
    let mut board = Storyboard::of(&scene, from, dry.captions(from)?, fps);
    interrupt::check()?;
    for stop in &mut board.stops {
        stop.at = stop.at.max(start);
    }
    let mut actions = Vec::from_iter(dry.tells_findings().then_some(Action::Show(dry.key)));
    actions.extend(match choice.map_err(refuse)? {
        Some(change) => board.with_fix(change, start, &dry),
        None => board.whole(),
    });
    Ok(actions)
}

impl Storyboard {
    fn whole(&self) -> Vec<Action> {
        let reading = self.reading_time();
        let target = (reading + WATCHING)
            .clamp(LENGTH_MIN + 5.0, LENGTH_MAX)
            .max(reading + 5.0);
        let scale = self.scale_for(target);
        let length = self.script(scale, 0.0).1;
        if LENGTH_MAX + 5.0 < length {
            print_error(
                "note: the captions need more than 90 s; select a part with --from and --to",
            );
        }
        self.script(
            scale,
            (LENGTH_MIN - length).max(0.0) / self.stops.len() as f64,
        )
        .0
    }

    /// Plays from `start` to the last problem, then with a change to the key moment, and compares
    /// the two runs.
    fn with_fix(mut self, change: Change, start: SimTime, dry: &DryRun) -> Vec<Action> {
        let key = dry.key.at.min(change.end).max(start);
        let play = |board: &Self| {
            board
                .script(board.scale_for(board.reading_time() + REPLAYING), 0.0)
                .0
        };
        let problems = self
            .stops
            .iter()
            .filter(|it| it.is_key && dry.tells_findings());
        let last = problems
            .map(|it| it.at.min(change.end))
            .fold(key, SimTime::max);
        self.end = last;
        self.stops.retain(|it| it.at <= last);
        if !self.stops.iter().any(|it| it.is_key) {
            self.stops
                .push(Stop::key(key, "This is the moment to compare.".to_owned()));
        }
        // The change is announced beside the problem, and stays while the run is played again.
        let mut actions = play(&self);
        let pause = pacing::pause(&change.caption, false, REPLAYING);
        actions.extend([
            Action::Say(change.caption),
            Action::Wait(SimSpan::from_millis((pause * 1e3) as u64)),
        ]);
        actions.push(Action::Try(
            change.choice.clone(),
            start,
            dry.session.problems(),
        ));
        // A change that adds clients or partitions resets the panes.
        actions.extend(dry.tells_findings().then_some(Action::Show(dry.key)));
        let scale = REPLAYING / key.since(start).as_seconds().sqrt();
        self.travel(start..key, scale, &mut actions);
        let moment = if last == key {
            "The same moment as before"
        } else {
            "The moment of the main problem"
        };
        self.end = key;
        self.stops = vec![Stop::key(key, format!("{moment}, with that change."))];
        actions.extend(play(&self));
        actions.extend([Action::Compare(change.choice), Action::Wait(COMPARING)]);
        actions
    }

    fn reading_time(&self) -> f64 {
        self.stops.iter().map(Stop::reading_time).sum()
    }

    /// The scale of a script of at most this length. Speeds are powers of two, so it cannot be
    /// solved for.
    fn scale_for(&self, length: f64) -> f64 {
        let mut scale = 100.0;
        while length < self.script(scale, 0.0).1 && 1e-4 < scale {
            scale *= 0.95;
        }
        scale
    }

    fn of(scene: &Scene<'_>, from: SimTime, findings: Vec<Stop>, fps: u32) -> Self {
        let session = scene.session;
        let scenario = scene.session.scenario();
        let mut stops: Vec<Stop> = session
            .captions()
            .map(|(at, it)| Stop {
                at,
                text: it.say.clone(),
                is_key: it.is_key,
            })
            .collect();

        let earlier = stops
            .drain(..stops.partition_point(|it| it.at < from))
            .next_back();
        if stops.first().is_none_or(|first| from < first.at) {
            let opening = match scenario.asks() {
                "" if !scenario.is_blind() => &scenario.title,
                question => question,
            };
            stops.insert(
                0,
                Stop::new(from, earlier.map_or(opening.to_owned(), |it| it.text)),
            );
        }
        let spacing = SimSpan::from_nanos(scene.now().since(from).as_nanos() / EVENT_SPACING);
        let changed = session
            .lesson_changed_since()
            .filter(|_| session.are_captions_outdated());
        let narrated_until = changed.unwrap_or(SimTime::NEVER);
        let mut events: Vec<SimTime> = Vec::new();
        for cue in cue::so_far(scene).iter().filter(|cue| from <= cue.at) {
            let is_event = matches!(cue.what, What::Fact(_));
            // Clients that connect and the end of the run are no news.
            match cue.what {
                What::Fact(Fact::CommandApplied(_)) => {}
                What::Fact(fact) if cue.at < STARTED || *fact == Fact::Ended => continue,
                _ => {}
            }
            if is_event {
                if scenario.is_blind() || events.last().is_some_and(|&it| cue.at <= it + spacing) {
                    continue;
                }
                events.push(cue.at);
            }
            let has_time = stops
                .iter()
                .chain(&findings)
                .map(Stop::reading_time)
                .sum::<f64>()
                < GENERATED_MAX
                && (findings.is_empty() || !is_event);
            if has_time && !(is_event && session.is_narrated() && cue.at < narrated_until) {
                stops.push(Stop::new(cue.at, cue.words(scene)));
            }
        }
        stops.extend(findings);
        let outcome = lesson_outcome(session, scene.theme());
        stops.extend(outcome.map(|text| {
            Stop::new(
                scene.now(),
                format!("Against the lesson as written, {text}"),
            )
        }));
        stops.stable_sort_by_key(|stop| stop.at);
        Self {
            stops,
            events,
            end: scene.now(),
            fps: fps.into(),
        }
    }

    fn whole_frames(&self, seconds: f64) -> f64 {
        (seconds * self.fps).ceil() / self.fps
    }

    /// Appends the actions that play a gap, and returns their screen time.
    fn travel(&self, gap: Range<SimTime>, scale: f64, actions: &mut Vec<Action>) -> f64 {
        let mut now = gap.start;
        let mut seconds = 0.0;
        for (span, speed) in legs(gap.end.since(now), scale) {
            now += span;
            seconds += self.whole_frames(span.as_seconds() / speed.factor());
            actions.extend([Action::Play(speed), Action::At(now.since(SimTime::ZERO))]);
        }
        seconds
    }

    /// A script and its length. `scale` is the screen time for a gap of one simulated second, and
    /// `padding` is added to each pause.
    fn script(&self, scale: f64, padding: f64) -> (Vec<Action>, f64) {
        let mut actions = Vec::new();
        let mut length = 0.0;
        for (index, stop) in self.stops.iter().enumerate() {
            let next = self.stops.get(index + 1).map_or(self.end, |next| next.at);
            let events = self
                .events
                .iter()
                .copied()
                .filter(|at| (stop.at..next).contains(at));
            let mut motion = Vec::new();
            let mut moving = 0.0;
            let mut now = stop.at;
            for to in events.chain([next]) {
                moving += self.travel(now..to, scale, &mut motion);
                now = now.max(to);
            }
            let pause = self.whole_frames(pacing::pause(&stop.text, stop.is_key, moving) + padding);
            actions.extend([
                Action::Say(stop.text.clone()),
                Action::Pause,
                Action::Wait(SimSpan::from_millis((pause * 1e3) as u64)),
            ]);
            actions.extend(motion);
            length += pause + moving;
        }
        (actions, length)
    }
}

/// Divides the gap between two events into parts of constant speed.
fn legs(gap: SimSpan, scale: f64) -> impl Iterator<Item = (SimSpan, Speed)> {
    let seconds = scale * gap.as_seconds().sqrt();
    // With a tenth of the gap in a quarter of the time, each edge is four times slower.
    let (edge, middle_share) = if seconds < 2.0 {
        (0, 1.0)
    } else {
        (gap.as_nanos() / 10, 0.5)
    };
    [
        (edge, 0.25),
        (gap.as_nanos() - 2 * edge, middle_share),
        (edge, 0.25),
    ]
    .into_iter()
    .filter(|&(nanos, _)| nanos > 0)
    .map(move |(nanos, share)| {
        let span = SimSpan::from_nanos(nanos);
        let power = libm::log2(span.as_seconds() / (seconds * share)).round();
        (span, Speed::Power(power.clamp(-4.0, 24.0) as i8))
    })
}
