//! `kdrill record --auto`: generates the recording's script of speeds and pauses from a dry run.
//!
//! The clock stops at each caption. The time between two captions or events gets screen time in
//! proportion to its square root, and passes fastest in the middle. Lengths in `f64` are seconds of
//! the recording.

use super::script::Action;
use crate::compact::Sort;
use crate::os::print_error;
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::panel::what_if::lesson_outcome;
use crate::tui::render::cue::{self, What};
use crate::tui::render::scene::Scene;
use crate::tui::state::pace::Speed;

const LENGTH_MIN: f64 = 30.0;
/// 90 s, less a debrief and the last frame.
const LENGTH_MAX: f64 = 83.0;
/// The target length is the reading time plus this.
const WATCHING: f64 = 15.0;
const CHARACTERS_PER_SECOND: f64 = 18.0;
/// The shortest pause at a caption. The key caption pauses for its whole reading time.
const PAUSE_MIN: f64 = 1.5;
/// The maximum total reading time of the captions generated from alerts and events.
const GENERATED_MAX: f64 = 60.0;
/// Events closer together than this fraction of the run count as one.
const EVENT_SPACING: u64 = 12;

/// A caption to stop at.
struct Stop {
    at: SimTime,
    text: String,
    is_key: bool,
}

impl Stop {
    fn reading_time(&self) -> f64 {
        (1.0 + self.text.chars().count() as f64 / CHARACTERS_PER_SECOND).max(3.0)
    }
}

struct Storyboard {
    stops: Vec<Stop>,
    /// Times to slow down at, in order.
    events: Vec<SimTime>,
    end: SimTime,
    fps: f64,
}

/// The script for a recording from `from` to the current time of `scene`.
pub(super) fn script(scene: &Scene<'_>, from: SimTime, fps: u32) -> Vec<Action> {
    let board = Storyboard::of(scene, from, fps);
    let reading: f64 = board.stops.iter().map(Stop::reading_time).sum();
    let target = (reading + WATCHING)
        .clamp(LENGTH_MIN + 5.0, LENGTH_MAX)
        .max(reading + 5.0);
    // Speeds are powers of two, so the length cannot be solved for.
    let mut scale = 100.0;
    while target < board.script(scale, 0.0).1 && 1e-4 < scale {
        scale *= 0.95;
    }
    let length = board.script(scale, 0.0).1;
    if LENGTH_MAX + 5.0 < length {
        print_error("note: the captions need more than 90 s; select a part with --from and --to");
    }
    board
        .script(
            scale,
            (LENGTH_MIN - length).max(0.0) / board.stops.len() as f64,
        )
        .0
}

impl Storyboard {
    fn of(scene: &Scene<'_>, from: SimTime, fps: u32) -> Self {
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
        let generated = |at, text| Stop {
            at,
            text,
            is_key: false,
        };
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
                generated(from, earlier.map_or(opening.to_owned(), |it| it.text)),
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
            if is_event {
                if scenario.is_blind() || events.last().is_some_and(|&it| cue.at <= it + spacing) {
                    continue;
                }
                events.push(cue.at);
            }
            let has_time = stops.iter().map(Stop::reading_time).sum::<f64>() < GENERATED_MAX;
            if has_time && !(is_event && session.is_narrated() && cue.at < narrated_until) {
                stops.push(generated(cue.at, cue.words(scene)));
            }
        }
        let outcome = lesson_outcome(session, scene.theme());
        stops.extend(outcome.map(|text| generated(scene.now(), text)));
        stops.stable_sort_by_key(|stop| stop.at);
        Self {
            stops,
            events,
            end: scene.now(),
            fps: fps.into(),
        }
    }

    /// A script and its length. `scale` is the screen time for a gap of one simulated second, and
    /// `padding` is added to each pause.
    fn script(&self, scale: f64, padding: f64) -> (Vec<Action>, f64) {
        let whole_frames = |seconds: f64| (seconds * self.fps).ceil() / self.fps;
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
                for (span, speed) in legs(to.since(now), scale) {
                    now += span;
                    moving += whole_frames(span.as_seconds() / speed.factor());
                    motion.extend([Action::Play(speed), Action::At(now.since(SimTime::ZERO))]);
                }
            }
            let unread = stop.reading_time() - if stop.is_key { 0.0 } else { moving };
            let pause = whole_frames(unread.max(PAUSE_MIN) + padding);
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
