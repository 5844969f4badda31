//! Chooses the steps of a demo's story, with the time and the importance of each.

use std::cmp::Reverse;

use super::cause::Cause;
use super::steps::{self, Harm, Step};
use super::{GAP, SETTLED, Story, events, goes_on_after, history, is_start_up, tracks};
use crate::compact::Sort;
use crate::experiment::replay::findings::PROBLEMS_MAX;
use crate::experiment::replay::problem::TestedProblem;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::Symptom;
use crate::insight::measurement::history::History;
use crate::insight::measurement::impact::Period;
use crate::session::Session;
use crate::session::faults::triggers::{Kind, Trigger};
use crate::sim::time::{SimSpan, SimTime};

/// After the trigger with this index, each is less important than the one before.
const TRIGGERS_FIRST: usize = 4;
/// The most episodes that get captions.
const EPISODES_MAX: usize = 3;
/// The most kinds of harm of one problem that do.
const HARMS_MAX: usize = 3;
/// A lesser harm to fewer records than this is among the first captions to be left out.
const RECORDS_SLIGHT: u64 = 10;
/// Without a fault, a delay this long before a harm is taken for its first effect.
const BUILD_UP: SimSpan = SimSpan::from_seconds(30);

/// A step at a time, before its caption is written.
pub(super) struct Beat<'a> {
    pub(super) at: SimTime,
    pub(super) step: Step<'a>,
    /// If there is too much to read, the greatest is left out first.
    pub(super) rank: usize,
}

/// The periods in which any track has an impact, each with its worst.
fn episodes(history: &History) -> Vec<Period> {
    let periods = tracks(history).into_iter().flat_map(|it| it.periods.all());
    let mut periods: Vec<_> = periods.copied().filter(|it| !is_start_up(it)).collect();
    periods.stable_sort_by_key(|it| it.from);

    let mut episodes: Vec<Period> = Vec::new();
    for period in periods {
        match episodes.last_mut() {
            Some(last) if period.from <= last.to + GAP.times(2) => {
                last.to = last.to.max(period.to);
                last.impact = last.impact.max(period.impact);
            }
            _ => episodes.push(period),
        }
    }
    episodes
}

impl Story {
    /// The steps from `from` on, in no order.
    pub(super) fn beats<'a>(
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

        let (standing, later): (Vec<_>, Vec<_>) = triggers
            .iter()
            .partition(|it| it.at == SimTime::ZERO && it.end.is_none());
        let opening = Step::Opening {
            limit: standing.into_iter().find(|it| self.is_cause(it)),
            is_healthy: from + GAP < first_impact,
        };
        let mut beats = vec![Beat {
            at: from,
            step: opening,
            rank: 0,
        }];

        let mut relevant = triggers.to_vec();
        relevant.retain(|it| self.acquittal(it, &all).is_none());
        for (index, trigger) in later.iter().enumerate() {
            self.add_trigger(&mut beats, trigger, index, &all);
        }
        for (index, episode) in episodes.iter().enumerate() {
            for (at, step, rank) in steps::of_episode(played, *episode, &relevant) {
                // Without its recovery, the last caption would stay over a healthy picture.
                let is_recovery = matches!(step, Step::Recovery { .. });
                let rank = rank + if is_recovery { 0 } else { 2 * index };
                beats.push(Beat { at, step, rank });
            }
        }
        for (index, problem) in problems.iter().enumerate() {
            self.add_problem(&mut beats, played, problem, &all, 2 + index);
            let recovery = events::early_recovery(played, problem.lead(), &all);
            beats.extend(recovery.map(|(at, clause)| Beat {
                at,
                step: Step::Event(clause),
                rank: 1 + index,
            }));
        }
        add_events(&mut beats, played);
        beats
    }

    /// Whether a replay ties a problem to a trigger.
    fn is_cause(&self, trigger: &Trigger) -> bool {
        let mut faults = self.findings.problems.iter().flat_map(|it| &it.faults);
        faults.any(|it| it.at == trigger.at)
    }

    /// A sentence for a fault that has no part in any episode, by its time or by the replays.
    fn acquittal(&self, trigger: &Trigger, episodes: &[Period]) -> Option<&'static str> {
        let is_suspect = self.is_cause(trigger) || episodes.iter().any(|it| starts(trigger, it));
        if trigger.kind != Kind::Fault || is_suspect || episodes.is_empty() {
            return None;
        }

        let end = trigger.end.unwrap_or(SimTime::NEVER);
        let is_apart = |it: &Period| it.to < trigger.at || end < it.from - GAP;
        let problems = &self.findings.problems;
        if episodes.iter().all(is_apart) {
            Some("No record is delayed by it.")
        } else {
            let is_cleared = (1..PROBLEMS_MAX).contains(&problems.len())
                && problems.iter().all(TestedProblem::has_no_other_fault);
            is_cleared.then_some("It is not the cause of what follows.")
        }
    }

    /// Adds the trigger with this index.
    fn add_trigger<'a>(
        &self,
        beats: &mut Vec<Beat<'a>>,
        trigger: &'a Trigger,
        index: usize,
        episodes: &[Period],
    ) {
        let rank = match trigger.kind {
            Kind::Relief => 6,
            _ if self.is_cause(trigger) || episodes.iter().any(|it| starts(trigger, it)) => 1,
            _ => 4,
        };
        let acquittal = self.acquittal(trigger, episodes);
        beats.push(Beat {
            at: trigger.at,
            step: Step::Trigger { trigger, acquittal },
            // Of many, the first stand for the others.
            rank: rank + index.saturating_sub(TRIGGERS_FIRST),
        });

        if episodes.is_empty() && trigger.kind != Kind::Relief {
            beats.push(Beat {
                at: trigger.at + GAP,
                step: Step::Unharmed,
                rank: 5 + index,
            });
        }
    }

    /// Adds a problem's harm to records, the problem itself if no step shows it, and why it arises.
    /// That follows the first of its effects.
    fn add_problem<'a>(
        &self,
        beats: &mut Vec<Beat<'a>>,
        played: &Session,
        problem: &'a TestedProblem,
        episodes: &[Period],
        rank: usize,
    ) {
        let beat = |at, step| Beat { at, step, rank };
        let lead = problem.lead();
        let trigger = problem.faults.iter().map(|it| it.at).min();
        let during = trigger.unwrap_or(lead.main().first - BUILD_UP)..=lead.main().last + GAP;
        let is_of_records = matches!(lead.symptom, Symptom::Records(_));
        let is_derived = is_of_records && lead.main().cause.mechanisms().count() > 1;
        let first_effect = |beats: &[Beat<'_>]| {
            // The root of a longer chain explains the delay that precedes the harm.
            let is_effect = |step: &Step<'_>| {
                step.shows(lead.symptom) || (is_derived && matches!(step, Step::Delay))
            };
            let effects = beats.iter().filter(|it| is_effect(&it.step));
            effects
                .map(|it| it.at)
                .filter(|at| during.contains(at))
                .min()
        };
        let is_delay_first = first_effect(beats).is_some_and(|at| at < lead.main().first);
        let is_split = is_derived || (is_of_records && is_delay_first);

        let harms = problem.problem.harms.iter();
        let harms = harms.filter(|it| matches!(it.symptom, Symptom::Records(_) | Symptom::Unsent));
        let most = harms.clone().map(|it| it.whole().amount).max().unwrap_or(0);
        let first_link = lead.main().cause.links().first().map(|it| &it.text);
        for harm in harms.take(HARMS_MAX) {
            let part = harm.whole();
            let has_reason = if harm.symptom == lead.symptom {
                is_split
            } else {
                let own = harm.main().cause.links().first().map(|it| &it.text);
                harm.symptom != Symptom::Unsent && own != first_link
            };
            let at = steps::within(part.first..=part.last, SETTLED.times(2));
            let step = Step::Harm(Harm {
                symptom: harm.symptom,
                victim: played.moment_of(harm).victim,
                error: self.findings.error_of(harm.symptom, &part).map(|it| it.0),
                cause: has_reason.then_some(&harm.main().cause),
                span: goes_on_after(episodes, part.last).then(|| part.last.since(part.first)),
                earlier_cause: earlier_cause(beats, problem, at),
            });
            let is_slight = part.amount < RECORDS_SLIGHT && part.amount < most;
            let is_further = harm.symptom != lead.symptom;
            let rank = rank + usize::from(is_further) + 3 * usize::from(is_slight);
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
            is_split,
            has_trigger: earlier.any(|it| matches!(it.step, Step::Trigger { .. })),
            untold: shown.is_none().then_some(lead.symptom),
        };
        let since = cause.since().filter(|it| during.contains(it));
        beats.push(beat(at.max(since.unwrap_or(at)), Step::Cause(cause)));
    }
}

/// The start of a problem's fault, if replays have cleared a later trigger that precedes `at`.
fn earlier_cause(beats: &[Beat<'_>], problem: &TestedProblem, at: SimTime) -> Option<SimTime> {
    let triggers = beats.iter().filter(|it| it.at <= at);
    let triggers = triggers.filter(|it| matches!(it.step, Step::Trigger { .. }));
    let last = triggers.map(|it| it.at).max()?;

    let own = problem.faults.iter().map(|it| it.at).max()?;
    (SimTime::ZERO < own && own < last && problem.has_no_other_fault()).then_some(own)
}

fn starts(trigger: &Trigger, episode: &Period) -> bool {
    (trigger.at..trigger.at + GAP).contains(&episode.from)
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

    let mut events = events::halted_brokers(played);
    events.retain(|it| !is_told(it.0, is_trigger));
    events.extend(events::removed_member(played));
    events.extend(events::expired_transaction(played).filter(|it| !is_told(it.0, is_abort)));
    beats.extend(events.into_iter().map(|(at, clause)| Beat {
        at,
        step: Step::Event(clause),
        rank: 2,
    }));
}
