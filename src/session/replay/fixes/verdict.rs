//! Judges one fix by comparing its replay with the original run.

use super::{FixVerdict, Trial, UNDELIVERED};
use crate::insight::Outcome as Judged;
use crate::insight::comparison::{Change, Measure, changes};
use crate::insight::expectation::{Bound, Check};
use crate::insight::hazard::Hazard;
use crate::insight::trend::Trend;
use crate::insight::triage::{Class, Finding, Symptom, SymptomPart};
use crate::insight::warning::{Subject, WarningKind};
use crate::remedy::Approach;
use crate::scenario::Source;
use crate::session::faults::{addressed, behind};
use crate::session::fix::Fix;
use crate::session::replay::causes::{RECORDS_FEW, SEEDS_MAX};
use crate::session::replay::outcome::ReplayOutcome;
use crate::session::replay::{Priority, Replayer, Skipped, Variation};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;

/// The largest share of its problem that a fix may leave.
pub(crate) const EFFECT: f64 = 0.75;
/// The same for a cure.
pub(super) const CURED: f64 = 0.05;
/// The same for the cure of growing lag, which takes time to turn around.
const LAG_CURED: f64 = 0.2;
/// In thousandths: what a fix leaves of a delay when its gain is beyond doubt.
const CLEAR_GAIN_LEFT: u64 = 200;
/// A problem lasts until the end if it is still there in the last 1/N of the run.
const LAST_PARTS: u64 = 10;

impl Replayer<'_> {
    /// Replays a fix without judging it; `None` if the scenario rejects it.
    fn measure(&mut self, fix: Fix) -> Option<Trial> {
        let replayed = self.replay(&self.variation(&fix));
        let mut trial = Trial::untested(fix);
        let outcome = match replayed {
            Ok(outcome) => outcome,
            Err(Skipped::Budget) => return Some(trial),
            Err(Skipped::Invalid) => return None,
        };
        let original = self.original();
        trial.changes = changes(&original.amounts.summary, &outcome.amounts.summary);
        let relieved = self
            .triage
            .findings
            .iter()
            .filter(|it| 2 * outcome.amount(it.symptom) <= it.amount);
        trial.relieved = relieved.map(|it| it.symptom).collect();
        Some(trial)
    }

    pub(crate) fn trial(&mut self, finding: &Finding, fix: Fix) -> Option<Trial> {
        let variation = self.variation(&fix);
        let mut trial = self.measure(fix)?;
        let Some(after) = self.known(&variation) else {
            return Some(trial);
        };
        let before = self.original();
        let symptom = finding.symptom;
        let amount = after.amount(symptom);
        let victims: Vec<_> = addressed(finding)
            .flat_map(SymptomPart::producers)
            .collect();
        let left = share_left(finding, &victims, &before, &after);
        trial.amount = Some(amount);
        trial.left = (1e3 * left).ceil() as u64;
        trial.stuck = after.amounts.stuck(&victims);
        trial.is_cure = is_cure(finding, left, &before, &after);
        // The expectations of a lesson or a library incident describe its fault.
        let scenario = self.run.loaded();
        if !scenario.has_lesson_expectations()
            && !matches!(scenario.origin.source, Source::Embedded(_))
        {
            trial.failed_expectations =
                [&before, &after].map(|it| it.amount(Symptom::Expectations));
            trial.broken = self.broken_goal(&after, symptom);
        }
        trial.verdict = if EFFECT < left {
            FixVerdict::NoEffect
        } else if self.stays_behind(finding, &trial, &after)
            || after.stalls_a_move(&before)
            || is_postponed(symptom, &victims, &before, &after)
        {
            FixVerdict::Postpones
        } else if trial.broken.is_some() || after.loses_more(&before) || is_harmful(symptom, &trial)
        {
            FixVerdict::Harmful
        } else if self.with_priority(Priority::Extra, |it| it.is_chance(finding, &trial))
            == Some(true)
        {
            FixVerdict::Inconclusive
        } else {
            FixVerdict::Helps
        };
        Some(trial)
    }

    /// Whether the victims end a replay with a backlog that does not drain.
    fn stays_behind(&self, finding: &Finding, trial: &Trial, after: &ReplayOutcome) -> bool {
        let main = finding.main();
        let ending = &after.amounts.ending;
        if let Symptom::Ending(_) = finding.symptom {
            // A producer that falls behind instead has only taken the backlog over.
            let original = &self.triage.amounts.ending;
            let mut behind = ending.threats(Hazard::RisingBacklog);
            return ending.trend(main.victims[0]).persists()
                || behind.any(|it| !original.trend(it.subject).persists());
        }

        let end = self.run.now();
        let last_part = SimTime::from_nanos(end.as_nanos() - end.as_nanos() / LAST_PARTS);
        let trends = || {
            main.producers()
                .map(|it| ending.trend(Subject::Producer(it)))
        };
        let waits = trial
            .fix
            .remedies
            .iter()
            .any(|it| it.approach() == Approach::Wait);
        let grows = last_part <= main.last && trends().any(Trend::persists);
        let drains = trends().any(|it| matches!(it, Trend::Draining(_)))
            && behind(&self.faults, finding)
                .iter()
                .all(|it| it.is_over(end));
        matches!(finding.symptom.class(), Class::Delivery | Class::Delay)
            && (grows || (waits && trial.stuck > 0 && !drains))
    }

    /// Whether other seeds explain a trial's gain; `None` if the budget does not cover them.
    fn is_chance(&mut self, finding: &Finding, trial: &Trial) -> Option<bool> {
        let symptom = finding.symptom;
        // No seed shortens a delay by this much.
        if symptom.class() == Class::Delay && trial.left <= CLEAR_GAIN_LEFT {
            return Some(false);
        }
        if !trial.is_cure {
            return Some(!self.noise(symptom)?.is_exceeded_by(trial.amount?));
        }
        if RECORDS_FEW <= finding.amount || !symptom.is_left_to_chance() {
            return Some(false);
        }
        // Any change shifts the timing, so the cure must recur on a seed that has the harm too.
        for seed in 1..=SEEDS_MAX {
            let without = self.amount(&Variation::seed(seed), symptom)?;
            if without > 0 {
                return Some(
                    without
                        <= self.amount(
                            &Variation {
                                seed,
                                ..self.variation(&trial.fix)
                            },
                            symptom,
                        )?,
                );
            }
        }
        None
    }

    /// An expectation that only the fix fails. One that requires an event or a high value may
    /// describe the harm, as does one that also fails without a fault. Curing the harm fails those.
    fn broken_goal(&self, after: &ReplayOutcome, symptom: Symptom) -> Option<String> {
        let fails = |outcome: &ReplayOutcome, index: usize| {
            outcome
                .judgements
                .get(index)
                .is_some_and(|it| it.outcome == Judged::Failed)
        };
        let mut specs = self.run.loaded().specs.iter().enumerate();
        let (_, spec) = specs.find(|&(index, spec)| {
            let is_limit = match &spec.expectation.check {
                Check::No(_) => true,
                Check::Event(it) => it.at_least == 0,
                Check::Metric(it) => matches!(it.bound, Bound::Below(_)),
                Check::Log { .. } => false,
            };
            let mut unfixed = self
                .outcomes
                .iter()
                .filter(|(it, _)| it.seed == 0 && it.overrides.is_empty());
            (is_limit || symptom.class() >= Class::Expectation)
                && fails(after, index)
                && !unfixed.any(|(_, it)| fails(it, index))
        })?;
        Some(spec.expectation.name.clone())
    }
}

/// The share of a problem that a replay still has. Delays count by their length too.
fn share_left(
    finding: &Finding,
    victims: &[ProducerIndex],
    before: &ReplayOutcome,
    after: &ReplayOutcome,
) -> f64 {
    let symptom = finding.symptom;
    let target = addressed(finding)
        .map(|it| it.amount)
        .sum::<u64>()
        .min(finding.amount);
    let saved = match symptom {
        // A faster group can pass more records on to another one.
        Symptom::Ending(hazard) if symptom.has_separate_victims() => {
            let threats = after.amounts.ending.threats(hazard);
            let own =
                threats.filter(|it| addressed(finding).any(|part| part.victims == [it.subject]));
            target.saturating_sub(own.map(|it| it.amount).sum())
        }
        _ => finding.amount.saturating_sub(after.amount(symptom)),
    };
    let left = 1.0 - saved.min(target) as f64 / target.max(1) as f64;
    match [before, after].map(|it| it.amounts.longest_delay(symptom, victims).as_seconds()) {
        [was, is] if was > 0.0 => left * is / was,
        _ => left,
    }
}

/// Whether little of a problem is left, in this form or as failures or growing lag.
fn is_cure(finding: &Finding, left: f64, before: &ReplayOutcome, after: &ReplayOutcome) -> bool {
    let main = finding.main();
    let continues = after.findings.iter().any(|it| {
        let is_harm = match it.symptom {
            Symptom::Records(Measure::Failed | Measure::Refused) => {
                finding.symptom.class() == Class::Delivery
            }
            Symptom::Ending(Hazard::RisingLag) => true,
            _ => false,
        };
        is_harm && it.symptom != finding.symptom && it.main().cause.has_root_of(&main.cause)
    });
    let is_little = match finding.symptom {
        symptom if symptom.class() == Class::Loss => after.amount(symptom) == 0,
        // The user's own limit says how much delay is acceptable.
        symptom if symptom.class() >= Class::Blocked && main.fails_expectation() => {
            after.amount(Symptom::Expectations) < before.amount(Symptom::Expectations)
        }
        Symptom::Warning(WarningKind::LagGrows) => left <= LAG_CURED,
        _ => left <= CURED,
    };
    is_little && !continues
}

/// Whether a fix adds harm that is worse than the symptom.
fn is_harmful(symptom: Symptom, trial: &Trial) -> bool {
    trial
        .regressions()
        .filter_map(Change::measure)
        .any(|measure| match measure {
            Measure::Hanging => true,
            Measure::Failed
            | Measure::Dropped
            | Measure::Refused
            | Measure::Duplicated
            | Measure::Reordered => symptom.class() > Class::Delivery,
            _ => false,
        })
}

/// Whether most of the records that a fix saves are undelivered or late in another way.
fn is_postponed(
    symptom: Symptom,
    victims: &[ProducerIndex],
    before: &ReplayOutcome,
    after: &ReplayOutcome,
) -> bool {
    let saved = before.amount(symptom) as f64 - after.amount(symptom) as f64;
    let increase =
        |measure| after.amounts.total(measure) as f64 - before.amounts.total(measure) as f64;
    // The records that happen to be in flight at the end vary by chance.
    let is_backlog = after.amount(Symptom::Stuck) > 0
        || 2.0 * increase(Measure::Pending) > before.amounts.total(Measure::Pending) as f64;
    let counted = UNDELIVERED
        .into_iter()
        .filter(|&it| is_backlog || it != Measure::Pending);
    let undelivered: f64 = counted.map(increase).sum();
    // An aborted record is acknowledged, but not delivered.
    let delivered =
        after.acked(victims) as f64 - before.acked(victims) as f64 - increase(Measure::Aborted);
    match symptom {
        Symptom::Records(Measure::Aborted) | Symptom::Warning(WarningKind::TransactionTimedOut) => {
            increase(Measure::Commits) < 0.0 || after.amounts.total(Measure::Commits) == 0
        }
        Symptom::Records(failure @ (Measure::Failed | Measure::Refused | Measure::Abandoned)) => {
            let failure = increase(if failure == Measure::Refused {
                Measure::Dropped
            } else {
                failure
            });
            undelivered >= failure / 2.0 && delivered <= -failure / 2.0
        }
        Symptom::Unsent | Symptom::Stuck => 2.0 * delivered < saved,
        Symptom::Late => {
            2.0 * increase(Measure::Backlogged).max(increase(Measure::Unsent)) >= saved
        }
        Symptom::Warning(WarningKind::LagGrows) => {
            after.amount(Symptom::Ending(Hazard::RisingLag)) > 0
        }
        _ => false,
    }
}
