//! The captions of an automatic recording, and the script of speeds and pauses that plays them.
//!
//! The time between two captions gets screen time in proportion to its square root, and at least
//! what the first takes to read. The clock stands still only where slow motion does not leave that
//! time. Lengths in `f64` are seconds of the recording at its usual pace.

use super::script::Action;
use crate::compact::Sort;
use crate::report::timeline::{Row, Timeline};
use crate::sim::fact::Fact;
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::cue::{self, What};
use crate::tui::panel::what_if::lesson_outcome;
use crate::tui::scene::Scene;
use crate::tui::state::pace::Speed;
use crate::tui::state::pacing::reading_time;
use crate::tui::style::clock::RunClock;
use crate::tui::style::theme::Charset;

/// Alerts and events get captions while all together take less than this to read.
const GENERATED_MAX: f64 = 30.0;
/// Events closer together than this fraction of the run count as one.
const EVENT_SPACING: u64 = 12;
/// Rows closer together than this fraction of the run share a caption, up to a number of them.
const ROW_SPACING: u64 = 60;
const ROWS_MAX: usize = 3;
/// Clients have connected, and groups have formed, by this time.
pub(super) const STARTED: SimTime = SimTime::from_seconds(5);
/// The slowest speed at which the lanes are still seen to move.
const SLOWEST: f64 = 0.125;
/// The most screen time between two captions, unless the first takes longer to read.
const GAP_MAX: f64 = 12.0;
/// The pause at a scenario's key caption.
const KEY_PAUSE: f64 = 2.0;

/// A caption, and the time at which it appears.
pub(super) struct Stop {
    pub(super) at: SimTime,
    text: String,
    pub(super) reading: f64,
    /// For how long the clock stands still at least.
    pause: f64,
}

impl Stop {
    pub(super) fn new(at: SimTime, text: String) -> Self {
        Self {
            at,
            reading: reading_time(&text),
            text,
            pause: 0.0,
        }
    }
}

/// The captions since `from` of a scene at the end of the recording: the scenario's own, or the
/// rows of its `timeline`. Without either, they are its alerts and events.
pub(super) fn stops(scene: &Scene<'_>, from: SimTime, timeline: Option<&Timeline>) -> Vec<Stop> {
    let session = scene.session;
    let scenario = session.scenario();
    let own = session.captions().map(|(at, it)| Stop {
        pause: if it.is_key { KEY_PAUSE } else { 0.0 },
        ..Stop::new(at, it.say.clone())
    });
    let mut stops: Vec<_> = own.collect();
    let rows = timeline.map_or(&[][..], |it| &it.rows);
    add_rows(&mut stops, scene, from, rows);

    let earlier = stops
        .drain(..stops.partition_point(|it| it.at < from))
        .next_back();
    if stops.first().is_none_or(|it| from < it.at) {
        let opening = match scenario.asks() {
            "" if !scenario.is_blind() => &scenario.title,
            question => question,
        };
        let opening = earlier.map_or(opening.to_owned(), |it| it.text);
        stops.insert(0, Stop::new(from, opening));
    }
    if rows.is_empty() {
        add_cues(&mut stops, scene, from);
    }
    if let Some(outcome) = lesson_outcome(session, scene.theme()) {
        let text = format!("Against the example as written, {outcome}");
        stops.push(Stop::new(scene.now(), text));
    }
    stops.stable_sort_by_key(|stop| stop.at);
    stops
}

/// Rows that share a caption appear at the time of the last.
fn add_rows(stops: &mut Vec<Stop>, scene: &Scene<'_>, from: SimTime, mut rows: &[Row]) {
    let clock = RunClock::of(scene.session);
    let is_ascii = scene.theme().charset == Charset::Ascii;
    let spacing = SimSpan::from_nanos(scene.now().since(from).as_nanos() / ROW_SPACING);
    let line = |row: &Row| format!("{} {}", clock.tenths(row.at), row.caption(is_ascii));

    while let [first, ..] = rows {
        let near = rows.iter().take_while(|it| it.at <= first.at + spacing);
        let together;
        (together, rows) = rows.split_at(near.take(ROWS_MAX).count());
        let lines: Vec<_> = together.iter().map(line).collect();
        stops.push(Stop::new(together[together.len() - 1].at, lines.join("\n")));
    }
}

/// Adds the alerts, and the events that the scenario's own captions do not cover.
fn add_cues(stops: &mut Vec<Stop>, scene: &Scene<'_>, from: SimTime) {
    let session = scene.session;
    let spacing = SimSpan::from_nanos(scene.now().since(from).as_nanos() / EVENT_SPACING);
    let changed = session.lesson_changed_since();
    let changed = changed.filter(|_| session.are_captions_outdated());
    let is_narrated = |at| session.is_narrated() && changed.is_none_or(|it| at < it);

    let mut last_event = None;
    for cue in cue::so_far(scene).iter().filter(|cue| from <= cue.at) {
        if let What::Fact(fact) = cue.what {
            let is_news = matches!(fact, Fact::CommandApplied(_))
                || (STARTED <= cue.at && cue.is_notable(scene));
            let is_near = last_event.is_some_and(|it| cue.at <= it + spacing);
            if !is_news || is_near || is_narrated(cue.at) || session.scenario().is_blind() {
                continue;
            }
            last_event = Some(cue.at);
        }
        if stops.iter().map(|it| it.reading).sum::<f64>() < GENERATED_MAX {
            stops.push(Stop::new(cue.at, cue.words(scene)));
        }
    }
}

pub(super) struct Storyboard {
    /// In time order.
    pub(super) stops: Vec<Stop>,
    pub(super) start: SimTime,
    pub(super) end: SimTime,
    pub(super) fps: f64,
    /// How many times faster than usual it plays.
    pub(super) pace: f64,
}

impl Storyboard {
    /// The script, and its length. That is `target`, unless the captions need more, or there is
    /// too little to see.
    pub(super) fn fitted(&self, target: f64) -> (Vec<Action>, f64) {
        let total = |scale| self.parts(scale).map(|it| it.2).sum::<f64>();
        let mut scale = 100.0;
        while target < total(scale) && 1e-4 < scale {
            scale *= 0.99;
        }

        let mut actions = Vec::new();
        for (stop, gap, length) in self.parts(scale) {
            let moving = (length - stop.pause).min(gap.as_seconds() / SLOWEST);
            actions.push(Action::Say(stop.text.clone()));
            if moving < length {
                let frames = ((length - moving) / self.pace * self.fps).ceil();
                let pause = SimSpan::from_millis((1e3 * frames / self.fps) as u64);
                actions.extend([Action::Pause, Action::Wait(pause)]);
            }
            let mut now = stop.at.max(self.start);
            for (span, speed) in legs(gap, moving / self.pace) {
                now += span;
                actions.extend([Action::Play(speed), Action::At(now.since(SimTime::ZERO))]);
            }
        }
        (actions, total(scale))
    }

    /// Each stop with the simulated time and the screen time until the next. `scale` is the screen
    /// time for a gap of one second.
    fn parts(&self, scale: f64) -> impl Iterator<Item = (&Stop, SimSpan, f64)> {
        let ends = self.stops.iter().skip(1).map(|it| it.at).chain([self.end]);
        self.stops.iter().zip(ends).map(move |(stop, end)| {
            let gap = end.since(stop.at.max(self.start));
            let seconds = gap.as_seconds();
            let share = seconds.min(scale * seconds.sqrt()).min(GAP_MAX);
            (stop, gap, stop.reading.max(stop.pause + share))
        })
    }
}

/// The parts of constant speed that play a gap in this many seconds. Speeds are powers of two, so
/// it takes the two beside the mean, the slower first.
fn legs(gap: SimSpan, seconds: f64) -> impl Iterator<Item = (SimSpan, Speed)> {
    let power = libm::log2(gap.as_seconds() / seconds)
        .floor()
        .clamp(-4.0, 24.0) as i8;
    let [slow, fast] = [power, power + 1].map(Speed::Power);
    // first / slow + (gap − first) / (2 × slow) = seconds
    let first = 2.0 * slow.factor() * seconds - gap.as_seconds();
    let first = SimSpan::from_nanos((first * 1e9) as u64).min(gap);
    let rest = SimSpan::from_nanos(gap.as_nanos() - first.as_nanos());
    [(first, slow), (rest, fast)]
        .into_iter()
        .filter(|it| it.0 > SimSpan::ZERO)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_legs_of_a_gap_take_the_time_that_it_was_given() {
        for (millis, seconds) in [(30_000, 10.0), (800, 3.2), (1_200_000, 7.0), (8_000, 4.0)] {
            let gap = SimSpan::from_millis(millis);
            let time = |(span, speed): (SimSpan, Speed)| span.as_seconds() / speed.factor();
            let taken: f64 = legs(gap, seconds).map(time).sum();
            assert!((taken - seconds).abs() < 1e-6, "{gap} in {taken} s");
            let nanos: u64 = legs(gap, seconds).map(|it| it.0.as_nanos()).sum();
            assert_eq!(nanos, gap.as_nanos());
        }
        assert_eq!(legs(SimSpan::ZERO, 0.0).count(), 0);
    }
}
