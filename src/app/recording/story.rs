//! The captions of a demo for a scenario that has none: the healthy start, what starts the
//! incident, each step of its effects, the recovery and the result.
//!
//! The lanes' history decides when a caption appears, and the tested findings give the causes. A
//! caption stays while time passes, so only the result quotes what the lanes count.

mod cause;
mod events;
mod opening;
pub(super) mod outcome;
mod steps;

use std::cmp::Reverse;

use super::storyboard::Stop;
use crate::compact::Sort;
use crate::insight::comparison::Measure;
use crate::insight::history::{History, Impact, Period, Track};
use crate::insight::triage::Symptom;
use crate::insight::warning::Subject;
use crate::os::interrupt::Interrupted;
use crate::session::Session;
use crate::session::faults::triggers::{Kind, Trigger};
use crate::session::key_moment::KeyMoment;
use crate::session::replay::findings::{Findings, PROBLEMS_MAX};
use crate::session::replay::problem::TestedProblem;
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::render::scene::Scene;
use crate::tui::state::model::Model;
use crate::tui::state::zoom::TimeWindow;
use cause::Cause;
use steps::{Harm, Step};

/// The reading time of all captions, alone and before a second run.
const READING_MAX: f64 = 70.0;
const READING_MAX_BEFORE_FIX: f64 = 50.0;
const STARTED: SimTime = SimTime::from_seconds(5);
/// A lane shows a new state plainly after this long.
const SETTLED: SimSpan = SimSpan::from_millis(1_200);
/// Impacts that are closer together belong to one episode.
const GAP: SimSpan = SimSpan::from_seconds(3);
/// The least healthy time that a shortened demo keeps on either side of its incident.
const MARGIN: SimSpan = SimSpan::from_seconds(10);
/// The most services that a caption names.
const SERVICES_MAX: usize = 3;
/// The most episodes that get captions.
const EPISODES_MAX: usize = 3;
/// The most kinds of harm of one problem that do.
const HARMS_MAX: usize = 2;
/// A further harm to fewer records than this is among the first captions to be left out.
const RECORDS_SLIGHT: u64 = 10;
/// Without a fault, a delay this long before a harm is taken for its first effect.
const BUILD_UP: SimSpan = SimSpan::from_seconds(30);

pub(super) struct Story {
    /// With only the problems that are told.
    pub(super) findings: Findings,
    /// A clause on the first command that was refused.
    refusal: Option<String>,
}

/// A step at a time, before its caption is written.
struct Beat<'a> {
    at: SimTime,
    step: Step<'a>,
    /// If there is too much to read, the greatest is left out first.
    rank: usize,
}

/// The tracks in which records are delayed or harmed.
const fn tracks(history: &History) -> [&Track; 4] {
    [
        &history.acked,
        &history.harmed,
        &history.latency,
        &history.unread,
    ]
}

fn history(session: &Session) -> Option<&History> {
    session.insight().lanes.as_deref()
}

/// Whether a period is only the delay of clients that connect, and of groups that form.
fn is_start_up(period: &Period) -> bool {
    period.impact == Impact::Cost && period.to <= STARTED
}

/// The periods in which any track has an impact, each with its worst.
fn episodes(history: &History) -> Vec<Period> {
    let periods = tracks(history).into_iter().flat_map(|it| it.periods.all());
    let mut periods: Vec<_> = periods.copied().filter(|it| !is_start_up(it)).collect();
    periods.stable_sort_by_key(|it| it.from);

    let mut episodes: Vec<Period> = Vec::new();
    for period in periods {
        match episodes.last_mut() {
            Some(last) if period.from <= last.to + GAP => {
                last.to = last.to.max(period.to);
                last.impact = last.impact.max(period.impact);
            }
            _ => episodes.push(period),
        }
    }
    episodes
}

/// The time axis of a demo of finished runs. It leaves out a healthy start or end that would take
/// up most of it.
pub(super) fn window(first: &Session, second: Option<&Session>) -> TimeWindow {
    let mut times = Vec::new();
    for session in std::iter::once(first).chain(second) {
        let triggers = session.triggers().into_iter();
        let triggers = triggers.filter(|it| it.at > SimTime::ZERO);
        times.extend(triggers.flat_map(|it| [it.at, it.end.unwrap_or(it.at)]));
        times.extend(session.key_moment().map(|it| it.at));

        let all = history(session).into_iter().flat_map(|it| {
            let tracks = tracks(it).into_iter().chain([&it.replicas, &it.disk]);
            tracks.flat_map(|it| it.periods.all())
        });
        let all = all.filter(|it| !is_start_up(it));
        times.extend(all.flat_map(|it| [it.from, it.to]));
    }

    let end = first.now();
    let incident = times.iter().min().zip(times.iter().max());
    let whole = TimeWindow {
        from: SimTime::ZERO,
        to: end,
    };
    incident.map_or(whole, |(&from, &to)| framed(from, to.min(end), end))
}

/// An incident with a margin on each side, unless that saves less than the incident lasts.
fn framed(from: SimTime, to: SimTime, end: SimTime) -> TimeWindow {
    let length = to.since(from);
    let margin = MARGIN.max(SimSpan::from_nanos(length.as_nanos() / 4));
    let slack = length + margin.times(3);
    let whole_seconds = |at: SimTime| SimTime::from_seconds(at.as_millis() / 1_000);

    TimeWindow {
        from: if slack < from.since(SimTime::ZERO) {
            whole_seconds(from - margin)
        } else {
            SimTime::ZERO
        },
        to: if slack < end.since(to) {
            whole_seconds(to + margin)
        } else {
            end
        },
    }
}

/// Moves a run to a time in its past or future.
pub(super) fn seek(session: &mut Session, at: SimTime) -> Result<(), Interrupted> {
    if at != session.now() {
        session.approach(at);
        session.run_to("planning", at)?;
    }
    Ok(())
}

impl Story {
    /// `None` for a run that has its own captions, or whose incident keeps its cause.
    pub(super) fn of(finished: &Session) -> Option<Self> {
        let is_told = finished.is_narrated()
            || !finished.playbook().victory.is_empty()
            || finished.scenario().is_blind();
        if is_told {
            return None;
        }

        // A standing warning would only distract from an incident.
        let mut findings = Findings::keeping_commands(finished);
        let problems = &mut findings.problems;
        let has_lane = |it: &TestedProblem| {
            let mut harms = it.problem.harms.iter();
            !it.faults.is_empty() || harms.any(|it| !outcome::has_no_lane(it.symptom))
        };
        problems.truncate(PROBLEMS_MAX);
        if problems.iter().any(has_lane) {
            problems.retain(has_lane);
        }
        let refusal = finished.refused_commands().next().map(|it| it.summary);
        Some(Self { findings, refusal })
    }

    /// The symptoms of its problems, those of the worst first.
    pub(super) fn symptoms(&self) -> Vec<Symptom> {
        let problems = self.findings.problems.iter();
        let harms = problems.flat_map(|it| &it.problem.harms);
        harms.map(|it| it.symptom).collect()
    }

    /// What the panes follow: the victim of the first problem, and the first buffer to fill. The
    /// summary's lanes are enough for a consumer group or a broker.
    pub(super) fn subjects(&self, finished: &Session) -> Vec<KeyMoment> {
        let lead = self.findings.problems.first();
        let lead = lead.map(|it| finished.moment_of(it.lead()));
        let lead = lead.filter(|it| matches!(it.victim, Subject::Producer(_) | Subject::Topic(_)));

        let whole = Period {
            from: SimTime::ZERO,
            to: finished.now(),
            impact: Impact::Problem,
        };
        let full = history(finished).and_then(|it| steps::first_full(it, whole));
        let full = full.map(|(period, producer)| KeyMoment {
            at: period.from,
            symptom: Some(Symptom::Unsent),
            victim: Subject::Producer(producer),
        });
        lead.into_iter().chain(full).collect()
    }

    /// The captions from `from` to the present of `played`, which is the end of the demo.
    pub(super) fn captions(
        &self,
        model: &Model,
        played: &Session,
        from: SimTime,
        has_change: bool,
    ) -> Result<Vec<Stop>, Interrupted> {
        let triggers = played.triggers();
        let mut beats = self.beats(played, &triggers, from);
        beats.retain(|it| (from..played.now()).contains(&it.at));
        beats.stable_sort_by_key(|it| it.at);

        let mut then = played.clone();
        let mut stops = Vec::new();
        let mut said = Vec::new();
        let sample = played.simulation().config().sample;
        for beat in beats {
            let samples = beat.at.as_nanos().div_ceil(sample.as_nanos());
            let at = played.now().min(SimTime::ZERO + sample.times(samples));
            seek(&mut then, at)?;
            // Only a new trigger makes the same caption news again.
            if matches!(beat.step, Step::Trigger { .. }) {
                said.clear();
            }
            let text = beat.step.caption(&Scene::new(model, &then));
            if let Some(text) = text.filter(|it| !said.contains(it)) {
                said.push(text.clone());
                stops.push((beat.rank, Stop::new(at, text)));
            }
        }
        let result = outcome::result(&Scene::new(model, played), self, has_change);
        stops.push((0, Stop::new(played.now(), result)));

        let budget = if has_change {
            READING_MAX_BEFORE_FIX
        } else {
            READING_MAX
        };
        stops.dedup_by(|next, stop| next.1.text == stop.1.text);
        while stops.iter().map(|(_, it)| it.reading_time()).sum::<f64>() > budget
            && let Some(index) = (0..stops.len()).max_by_key(|&it| stops[it].0)
        {
            stops.remove(index);
        }
        Ok(stops.into_iter().map(|(_, stop)| stop).collect())
    }

    fn beats<'a>(
        &'a self,
        played: &Session,
        triggers: &'a [Trigger],
        from: SimTime,
    ) -> Vec<Beat<'a>> {
        let problems = &self.findings.problems;
        let all = history(played).map_or_else(Vec::new, episodes);
        let first_impact = all.first().map_or(SimTime::NEVER, |it| it.from);
        let mut episodes = all.clone();
        episodes.stable_sort_by_key(|it| Reverse((it.impact, it.to.since(it.from))));
        episodes.truncate(EPISODES_MAX);

        let is_cause = |trigger: &Trigger| {
            let mut faults = problems.iter().flat_map(|it| &it.faults);
            faults.any(|it| it.at == trigger.at)
        };
        let (standing, later): (Vec<_>, Vec<_>) = triggers
            .iter()
            .partition(|it| it.at == SimTime::ZERO && it.end.is_none());
        let opening = Step::Opening {
            limit: standing.into_iter().find(|it| is_cause(it)),
            is_healthy: from + GAP < first_impact,
        };
        let mut beats = vec![Beat {
            at: from,
            step: opening,
            rank: 0,
        }];

        for (index, trigger) in later.iter().enumerate() {
            add_trigger(&mut beats, trigger, index, is_cause(trigger), &all);
        }
        for (index, episode) in episodes.iter().enumerate() {
            let steps = steps::of_episode(played, *episode, triggers);
            beats.extend(steps.into_iter().map(|(at, step, rank)| Beat {
                at,
                step,
                rank: rank + 2 * index,
            }));
        }
        for (index, problem) in problems.iter().enumerate() {
            self.add_problem(&mut beats, played, problem, 2 + index);
        }
        add_events(&mut beats, played);
        beats
    }

    /// Adds a problem's harm to records, the problem itself if no step shows it, and why it arises.
    /// That follows the first of its effects.
    fn add_problem<'a>(
        &self,
        beats: &mut Vec<Beat<'a>>,
        played: &Session,
        problem: &'a TestedProblem,
        rank: usize,
    ) {
        let beat = |at, step| Beat { at, step, rank };
        let lead = problem.lead();
        let trigger = problem.faults.iter().map(|it| it.at).min();
        let during = trigger.unwrap_or(lead.main().first - BUILD_UP)..=lead.main().last + GAP;
        let first_effect = |beats: &[Beat<'_>]| {
            let effects = beats.iter().filter(|it| it.step.shows(lead.symptom));
            effects
                .map(|it| it.at)
                .filter(|at| during.contains(at))
                .min()
        };
        let is_delay_first = first_effect(beats).is_some_and(|at| at < lead.main().first);
        let precedes_harm = is_delay_first && matches!(lead.symptom, Symptom::Records(_));

        let harms = problem.problem.harms.iter();
        let harms = harms.filter(|it| matches!(it.symptom, Symptom::Records(_) | Symptom::Unsent));
        for harm in harms.take(HARMS_MAX) {
            let part = harm.whole();
            let has_reason = if harm.symptom == lead.symptom {
                precedes_harm
            } else {
                harm.symptom != Symptom::Unsent
            };
            let step = Step::Harm(Harm {
                symptom: harm.symptom,
                victim: played.moment_of(harm).victim,
                error: self.findings.error_of(harm.symptom, &part).map(|it| it.0),
                cause: has_reason.then_some(&harm.main().cause),
            });
            let at = steps::within(part.first..=part.last, SETTLED.times(2));
            let is_slight = harm.symptom != lead.symptom && part.amount < RECORDS_SLIGHT;
            let rank = rank + 3 * usize::from(is_slight);
            beats.push(Beat { at, step, rank });
        }

        let key = played.moment_of(lead);
        let shown = first_effect(beats);
        if shown.is_none() {
            beats.push(beat(key.at, Step::Problem(key)));
        }
        let at = shown.unwrap_or(key.at);
        // A cause is not told without its effect.
        for effect in beats.iter_mut().filter(|it| it.at == at) {
            effect.rank = effect.rank.min(rank);
        }
        let mut earlier = beats.iter().filter(|it| it.at <= at);
        let cause = Cause {
            problem,
            precedes_harm,
            has_trigger: earlier.any(|it| matches!(it.step, Step::Trigger { .. })),
        };
        let since = cause.since().filter(|it| during.contains(it));
        beats.push(beat(at.max(since.unwrap_or(at)), Step::Cause(cause)));
    }
}

/// Adds the trigger with this index. `is_cause` is whether a replay ties a problem to it.
fn add_trigger<'a>(
    beats: &mut Vec<Beat<'a>>,
    trigger: &'a Trigger,
    index: usize,
    is_cause: bool,
    episodes: &[Period],
) {
    let starts = |it: &Period| (trigger.at..trigger.at + GAP).contains(&it.from);
    let rank = match trigger.kind {
        Kind::Relief => 6,
        _ if is_cause || episodes.iter().any(starts) => 1,
        _ => 4,
    };
    let end = trigger.end.unwrap_or(SimTime::NEVER);
    let is_apart = |it: &Period| it.to < trigger.at || end < it.from - GAP;
    let is_harmless = trigger.kind == Kind::Fault
        && !is_cause
        && !episodes.is_empty()
        && episodes.iter().all(is_apart);

    beats.push(Beat {
        at: trigger.at,
        step: Step::Trigger {
            trigger,
            is_harmless,
        },
        // Of many, the first stand for the others.
        rank: rank + index.saturating_sub(2),
    });
    if episodes.is_empty() && trigger.kind != Kind::Relief {
        beats.push(Beat {
            at: trigger.at + GAP,
            step: Step::Unharmed,
            rank: 5 + index,
        });
    }
}

/// Adds what Kafka does by itself, unless a caption at that time tells it already.
fn add_events(beats: &mut Vec<Beat<'_>>, played: &Session) {
    let is_told = |at: SimTime, tells: fn(&Step<'_>) -> bool| {
        let mut near = beats
            .iter()
            .filter(|it| (at - GAP..=at + GAP).contains(&it.at));
        near.any(|it| tells(&it.step))
    };
    let is_abort = |step: &Step<'_>| match step {
        Step::Harm(harm) => harm.symptom == Symptom::Records(Measure::Aborted),
        _ => false,
    };
    let is_trigger = |step: &Step<'_>| matches!(step, Step::Trigger { .. });

    let events = [
        events::removed_member(played),
        events::halted_broker(played).filter(|it| !is_told(it.0, is_trigger)),
        events::expired_transaction(played).filter(|it| !is_told(it.0, is_abort)),
    ];
    beats.extend(events.into_iter().flatten().map(|(at, clause)| Beat {
        at,
        step: Step::Event(clause),
        rank: 2,
    }));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_healthy_stretch_is_left_out_only_if_it_dwarfs_the_incident() {
        // An incident of 20 s has margins of 10 s, and a slack of 20 s + 3 × 10 s.
        for (incident, end, expected) in [
            ([15, 35], 60, [0, 60]),
            ([15, 35], 85, [0, 85]),
            ([15, 35], 86, [0, 45]),
            ([50, 70], 100, [0, 100]),
            ([51, 71], 1_800, [41, 81]),
            // Longer ones have a quarter of their length.
            ([600, 800], 1_800, [550, 850]),
        ] {
            let [from, to] = incident.map(SimTime::from_seconds);
            let window = framed(from, to, SimTime::from_seconds(end));
            assert_eq!(
                [window.from, window.to],
                expected.map(SimTime::from_seconds)
            );
        }
    }
}
