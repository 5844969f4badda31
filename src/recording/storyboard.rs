//! The pace of an automatic recording: a script of speeds and pauses for a list of captions.
//!
//! The clock stops at each caption. The time between two captions or events gets screen time in
//! proportion to its square root, and passes fastest in the middle. Lengths in `f64` are seconds of
//! the recording.

use std::ops::Range;

use super::script::Action;
use crate::compact::Sort;
use crate::sim::fact::Fact;
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::cue::{self, What};
use crate::tui::panel::what_if::lesson_outcome;
use crate::tui::scene::Scene;
use crate::tui::state::pace::Speed;
use crate::tui::state::pacing;

/// The maximum total reading time of the captions generated from alerts and events.
const GENERATED_MAX: f64 = 60.0;
/// Events closer together than this fraction of the run count as one.
const EVENT_SPACING: u64 = 12;
/// Clients have connected, and groups have formed, by this time.
pub(super) const STARTED: SimTime = SimTime::from_seconds(5);

/// A caption to stop at.
#[derive(Clone)]
pub(super) struct Stop {
    pub(super) at: SimTime,
    pub(super) text: String,
    /// Whether the clock stands still until it has been read.
    pub(super) is_key: bool,
}

impl Stop {
    pub(super) const fn new(at: SimTime, text: String) -> Self {
        Self {
            at,
            text,
            is_key: false,
        }
    }

    pub(super) fn reading_time(&self) -> f64 {
        pacing::reading_time(&self.text)
    }
}

pub(super) struct Storyboard {
    pub(super) stops: Vec<Stop>,
    /// Times to slow down at, in order.
    pub(super) events: Vec<SimTime>,
    pub(super) end: SimTime,
    pub(super) fps: f64,
}

impl Storyboard {
    /// The longest script of at most `target`, unless the captions need more, with its length. Its
    /// pauses grow until it lasts for `least`.
    pub(super) fn fitted(&self, target: f64, least: f64) -> (Vec<Action>, f64) {
        // Speeds are powers of two, so the scale cannot be solved for.
        let mut scale = 100.0;
        while target < self.script(scale, 0.0).1 && 1e-4 < scale {
            scale *= 0.95;
        }

        let missing = (least - self.script(scale, 0.0).1).max(0.0);
        self.script(scale, missing / self.stops.len() as f64)
    }

    pub(super) fn reading_time(&self) -> f64 {
        self.stops.iter().map(Stop::reading_time).sum()
    }

    /// The captions since `from` of a scene at the end of the recording, with those of `findings`.
    pub(super) fn of(scene: &Scene<'_>, from: SimTime, findings: Vec<Stop>, fps: u32) -> Self {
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
        if stops.iter().chain(&findings).all(|it| from < it.at) {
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
                format!("Against the example as written, {text}"),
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
