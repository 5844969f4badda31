//! Judges one fix against all harms of its problem, by comparing its replay with the original run.

use super::{FixVerdict, Score, Trial, table};
use crate::compact::SortedSet;
use crate::experiment::effects;
use crate::experiment::fix::Fix;
use crate::experiment::replay::causes::{RECORDS_FEW, SEEDS_MAX};
use crate::experiment::replay::outcome::ReplayOutcome;
use crate::experiment::replay::{Priority, Replayer, Skipped, Variation};
use crate::insight::comparison::{Change, Measure, changes};
use crate::insight::diagnosis::triage::{Class, Problem, ProblemHarm, Symptom, SymptomPart};
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::measurement::hazard::Hazard;
use crate::insight::measurement::trend::Trend;
use crate::insight::observation::names;
use crate::insight::verdict::expect::judge::Outcome as Judged;
use crate::remedy::Approach;
use crate::scenario::Source;
use crate::session::faults::behind;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;

/// The largest share of its problem that a fix may leave.
pub(crate) const EFFECT: f64 = 0.75;
/// The same for a cure.
pub(super) const CURED: f64 = 0.05;
/// The same for the cure of growing lag, which takes time to turn around.
pub(super) const LAG_CURED: f64 = 0.2;
/// In thousandths: what a fix leaves of a delay when its gain is beyond doubt.
const CLEAR_GAIN_LEFT: u64 = 200;
/// A harm is worse if it has grown by over 1/N.
const WORSE_PARTS: u64 = 10;
/// A problem lasts until the end if it is still there in the last 1/N of the run.
const LAST_PARTS: u64 = 10;

impl Replayer<'_> {
    /// Replays a fix for one harm of a problem; `None` if the scenario or a cutoff rejects it.
    pub(crate) fn trial(
        &mut self,
        problem: &Problem,
        harm: &ProblemHarm,
        fix: Fix,
    ) -> Option<Trial> {
        let trial = self.probe(problem, harm, fix)?;
        Some(self.checked_for_chance(harm, trial))
    }

    pub(super) fn checked_for_chance(&mut self, harm: &ProblemHarm, mut trial: Trial) -> Trial {
        if trial.verdict == FixVerdict::Helps
            && self.with_priority(Priority::Extra, |it| it.is_chance(harm, &trial)) == Some(true)
        {
            trial.verdict = FixVerdict::Inconclusive;
        }
        trial
    }

    /// [`Replayer::trial`] without the replays of other seeds.
    pub(crate) fn probe(
        &mut self,
        problem: &Problem,
        harm: &ProblemHarm,
        fix: Fix,
    ) -> Option<Trial> {
        let symptom = harm.symptom;
        let replayed = self.replay(&self.variation(&fix));
        let mut trial = Trial::untested(fix, symptom);
        let after = match replayed {
            Ok(outcome) => outcome,
            Err(Skipped::Budget) => return Some(trial),
            Err(Skipped::Rejected) => return None,
        };
        let before = self.original_for(after.is_coarse);
        let pair = Pair {
            problem,
            before: &before,
            after: &after,
        };

        let left = pair.share_left(harm);
        let victims = harm.whole().victims;
        pair.measure(&mut trial, &self.names_of(&victims));
        trial.table = table::of(&trial.effects, [&before, &after], self.run);
        trial.has_effect = left <= EFFECT;
        trial.is_cure = pair.is_cure(harm, left);
        trial.score = Score {
            left: (1e3 * left.max(pair.share_undelivered(harm))).ceil() as u64,
            unmet: 0,
            is_behind: victims
                .iter()
                .any(|&it| after.amounts.ending.trend(it).persists()),
            throughput: after.completed(&victims) / before.completed(&victims).max(1.0),
        };

        // The expectations of a lesson or a library incident describe its fault.
        let scenario = self.run.scenario();
        let mut breaks_limit = false;
        if !scenario.has_lesson_expectations()
            && !matches!(scenario.origin.source, Source::Embedded(_))
        {
            let [failed, failing] = [&before, &after].map(|it| it.amount(Symptom::Expectations));
            let broken = self.broken_goal(&after, symptom);
            breaks_limit = broken.is_some_and(|it| before.judgements[it].outcome == Judged::Held);
            // That nothing fails is said only if a check would find the same.
            if failing > 0 || after.is_decided {
                trial.failed_expectations = [failed, failing];
            }
            trial.broken = broken.map(|it| scenario.expectations[it].name.clone());
            trial.misses_limit =
                broken.is_some() || (harm.main().fails_expectation() && failed <= failing);
            trial.score.unmet = after.unmet();
        }

        trial.verdict = if pair.only_renames(harm) {
            FixVerdict::NoEffect
        } else if !trial.has_effect {
            let has_moved = trial
                .effects
                .iter()
                .any(|it| it.role < effects::Role::Detail);
            without_benefit(harm.amount, pair.remainder(harm), has_moved)
        } else if self.stays_behind(harm, &trial, &after)
            || after.stalls_a_move(&before)
            || pair.is_postponed(harm)
            || (trial.fix.omitted.is_empty() && pair.disk_fills_later())
        {
            FixVerdict::Postpones
        } else if breaks_limit || after.loses_more(&before) || is_harmful(symptom, &trial) {
            FixVerdict::Harmful
        } else {
            FixVerdict::Helps
        };
        Some(trial)
    }

    /// The names under which a comparison measures these victims.
    fn names_of(&self, victims: &[Subject]) -> Vec<&str> {
        let simulation = self.run.simulation();
        let of = |victim: &Subject| match *victim {
            Subject::Producer(it) => vec![
                names::service_of(simulation, it),
                names::producer(simulation.config(), it),
            ],
            Subject::Group(it) => vec![names::group(simulation.config(), it)],
            _ => Vec::new(),
        };
        victims.iter().flat_map(of).collect()
    }

    /// Whether the victims end a replay with a backlog that does not drain.
    fn stays_behind(&self, harm: &ProblemHarm, trial: &Trial, after: &ReplayOutcome) -> bool {
        let main = harm.main();
        let ending = &after.amounts.ending;
        if let Symptom::Ending(_) = harm.symptom {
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
        let grows = last_part <= harm.whole().last && trends().any(Trend::persists);
        let drains = trends().any(|it| matches!(it, Trend::Draining(_)))
            && behind(&self.faults, harm).iter().all(|it| it.is_over(end));
        // A load without a rate limit always has a full buffer, which is fine if that is delivered.
        let mut paced = producers(harm);
        paced.retain(|&it| !self.run.simulation().is_unpaced(it));
        matches!(harm.symptom.class(), Class::Delivery | Class::Delay)
            && (grows || (waits && after.amounts.stuck(&paced) > 0 && !drains))
    }

    /// Whether other seeds explain a trial's gain; `None` if the budget does not cover them.
    fn is_chance(&mut self, harm: &ProblemHarm, trial: &Trial) -> Option<bool> {
        let symptom = harm.symptom;
        // No seed shortens a delay by this much.
        if symptom.class() == Class::Delay && trial.score.left <= CLEAR_GAIN_LEFT {
            return Some(false);
        }
        if !trial.is_cure {
            return Some(!self.noise(symptom)?.is_exceeded_by(trial.amount?));
        }
        if RECORDS_FEW <= harm.amount || !symptom.is_left_to_chance() {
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

    /// The index of an expectation that only the fix fails, preferably one that held. One that
    /// requires an event or a high value may describe the harm, as does one that also fails without
    /// a fault. Curing the harm fails those.
    fn broken_goal(&self, after: &ReplayOutcome, symptom: Symptom) -> Option<usize> {
        let fails = |outcome: &ReplayOutcome, index: usize| {
            outcome
                .judgements
                .get(index)
                .is_some_and(|it| it.outcome == Judged::Failed)
        };
        let specs = self.run.scenario().expectations.iter().enumerate();
        let broken = specs.filter(|&(index, spec)| {
            let mut unfixed = self
                .outcomes
                .iter()
                .filter(|(it, _)| it.only_omits_faults());
            (!spec.may_describe_harm() || symptom.class() >= Class::Expectation)
                && fails(after, index)
                && !unfixed.any(|(_, it)| fails(it, index))
        });
        let original = self.original();
        let (index, _) =
            broken.min_by_key(|&(it, _)| original.judgements[it].outcome != Judged::Held)?;
        Some(index)
    }
}

/// A problem in the original run and in the replay of a fix.
#[derive(Clone, Copy)]
struct Pair<'a> {
    problem: &'a Problem,
    before: &'a ReplayOutcome,
    after: &'a ReplayOutcome,
}

/// The producers among the victims of a harm, ascending.
pub(super) fn producers(harm: &ProblemHarm) -> Vec<ProducerIndex> {
    let all: SortedSet<_> = harm.parts.iter().flat_map(SymptomPart::producers).collect();
    all.into_iter().collect()
}

impl Pair<'_> {
    fn remainder(self, harm: &ProblemHarm) -> u64 {
        self.after.remainder(harm, self.before)
    }

    /// Fills in what a trial reports. Its gains are those of the subjects with these `names`.
    fn measure(self, trial: &mut Trial, names: &[&str]) {
        let Self {
            problem,
            before,
            after,
        } = self;
        let others = problem.harms.iter().map(|it| it.symptom);
        let symptoms: Vec<_> = [trial.symptom].into_iter().chain(others).collect();
        trial.amount = Some(after.amount(trial.symptom));
        trial.changes = changes(&before.amounts.summary, &after.amounts.summary);
        if !before.is_decided || !after.is_decided {
            trial.changes.retain(|it| it.values().is_some());
        }
        trial.effects = effects::of_replay(
            [&before.measures, &after.measures],
            [&before.amounts, &after.amounts],
            &symptoms,
            names,
        );
        trial.unrolled = if before.unrolled == 0 {
            after.unrolled
        } else {
            0
        };

        let victims = producers(problem.lead());
        let is_others = |measure| {
            let [was, is] = [before, after].map(|it| it.measures.sum_of(measure, &victims));
            is <= was && before.measures.value(measure) > Some(was)
        };
        let harms = trial
            .effects
            .iter()
            .filter(|it| it.role == effects::Role::Harm);
        let mut measures = harms.filter_map(|it| it.measure).peekable();
        trial.worsens_other_problem =
            !victims.is_empty() && measures.peek().is_some() && measures.all(is_others);

        let findings = before.findings.iter();
        let relieved = findings.filter(|it| 2 * after.amount(it.symptom) <= it.amount);
        trial.relieved = relieved.map(|it| it.symptom).collect();
        let left = problem.harms.iter().filter(|it| self.leaves(it));
        trial.leaves = left.map(|it| (it.symptom, self.remainder(it))).collect();
    }

    /// Whether enough of a harm remains to be a problem.
    fn leaves(self, harm: &ProblemHarm) -> bool {
        let mut parts = self.after.parts(harm.symptom);
        self.remainder(harm) > 0
            && parts.any(|it| !it.is_minor() && !it.is_intended && harm.shares_victim(it))
    }

    /// The share of a harm that remains. Delays count by their length too.
    fn share_left(self, harm: &ProblemHarm) -> f64 {
        let left = self.remainder(harm).min(harm.amount) as f64 / harm.amount.max(1) as f64;
        let longest = |it: &ReplayOutcome| it.amounts.longest_delay(harm.symptom, &producers(harm));
        match [self.before, self.after].map(|it| longest(it).as_seconds()) {
            [was, is] if was > 0.0 => left * is / was,
            _ => left,
        }
    }

    /// The share of all the problem's undelivered records that stay so in any way, such as failed,
    /// unsent or pending. It is 0 if the harm is not about such records.
    fn share_undelivered(self, harm: &ProblemHarm) -> f64 {
        if !harm.is_undelivered() {
            return 0.0;
        }
        let harms = self.problem.harms.iter().filter(|it| it.is_undelivered());
        let victims: SortedSet<_> = harms.clone().flat_map(producers).collect();
        let victims: Vec<_> = victims.into_iter().collect();
        let [before, after] = [self.before, self.after].map(|it| it.undelivered(&victims));
        let own: u64 = harms.clone().map(|it| it.amount).sum();

        // If other causes leave more undelivered, their chance variation would decide.
        let left = if 2.0 * (own as f64) < before {
            harms.map(|it| self.remainder(it)).sum::<u64>() as f64 / own as f64
        } else {
            1.0 - (before - after) / before.min(own as f64)
        };
        if before > 0.0 {
            left.clamp(0.0, 1.0)
        } else {
            0.0
        }
    }

    /// Whether little is left of a harm and of the problem's undelivered records, and no lag rises.
    fn is_cure(self, harm: &ProblemHarm, left: f64) -> bool {
        let main = harm.main();
        let continues = self.after.findings.iter().any(|it| {
            let is_harm = match it.symptom {
                Symptom::Records(Measure::Failed | Measure::Refused) => {
                    self.problem.harms.iter().any(ProblemHarm::is_undelivered)
                }
                Symptom::Ending(Hazard::RisingLag) => true,
                _ => false,
            };
            is_harm && it.symptom != harm.symptom && it.main().cause.has_root_of(&main.cause)
        });
        let is_little = match harm.symptom {
            symptom if symptom.class() == Class::Loss => self.remainder(harm) == 0,
            // The user's own limit says how much delay is acceptable.
            symptom if symptom.class() >= Class::Blocked && main.fails_expectation() => {
                self.after.amount(Symptom::Expectations) < self.before.amount(Symptom::Expectations)
            }
            Symptom::Warning(WarningKind::LagGrows) => left <= LAG_CURED,
            _ => left <= CURED,
        };
        is_little && !continues && self.share_undelivered(harm) <= CURED
    }

    /// Whether the records of refused calls now go unsent instead, and the client holds no more.
    fn only_renames(self, harm: &ProblemHarm) -> bool {
        let victims = producers(harm);
        let [was, is] = [self.before, self.after].map(|it| {
            [Measure::Acked, Measure::Unsettled]
                .map(|measure| it.measures.sum_of(measure, &victims))
        });
        let slack = CURED * self.before.undelivered(&victims);
        harm.symptom == Symptom::Records(Measure::Refused)
            && self.remainder(harm) < harm.amount
            && was
                .iter()
                .zip(is)
                .all(|(was, is)| (is - was).abs() <= slack)
            && 1.0 - CURED < self.share_undelivered(harm)
    }

    /// Whether a disk that was full is still filling up. After a rollback, that is a problem of
    /// its own.
    fn disk_fills_later(self) -> bool {
        let full = Symptom::Warning(WarningKind::DiskFull);
        let mut filling = self.after.amounts.ending.threats(Hazard::FillingDisk);
        self.after.amount(full) < self.before.amount(full) && filling.next().is_some()
    }

    /// Whether most of the harm that a fix prevents comes later, or in another form.
    fn is_postponed(self, harm: &ProblemHarm) -> bool {
        let Self { before, after, .. } = self;
        let increase =
            |measure| after.amounts.total(measure) as f64 - before.amounts.total(measure) as f64;
        let saved = harm.amount.saturating_sub(self.remainder(harm)) as f64;
        let victims = harm.whole().victims;
        let gained = after.completed(&victims) - before.completed(&victims);
        let ends_with = |hazard| {
            let mut threats = after.amounts.ending.threats(hazard);
            threats.any(|it| victims.contains(&it.subject))
        };

        match harm.symptom {
            Symptom::Records(Measure::Aborted)
            | Symptom::Warning(WarningKind::TransactionTimedOut) => {
                increase(Measure::Commits) < 0.0 || after.amounts.total(Measure::Commits) == 0
            }
            Symptom::Late => {
                2.0 * increase(Measure::Backlogged).max(increase(Measure::Unsent)) >= saved
            }
            // The application's own queue has only moved into the client.
            Symptom::Unsent if RECORDS_FEW as f64 <= saved && gained < (1.0 - EFFECT) * saved => {
                true
            }
            Symptom::Warning(WarningKind::LagGrows) => ends_with(Hazard::RisingLag),
            Symptom::Warning(WarningKind::DiskFilling) => ends_with(Hazard::FillingDisk),
            _ => EFFECT < self.share_undelivered(harm),
        }
    }
}

/// The verdict on a fix that leaves most of a harm, or more than there was.
const fn without_benefit(amount: u64, remainder: u64, has_moved: bool) -> FixVerdict {
    if !has_moved {
        FixVerdict::NoEffect
    } else if amount + amount / WORSE_PARTS < remainder {
        FixVerdict::Harmful
    } else {
        FixVerdict::Insufficient
    }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fix_has_no_effect_only_if_no_figure_moves() {
        for (remainder, has_moved, verdict) in [
            (100, false, FixVerdict::NoEffect),
            (80, true, FixVerdict::Insufficient),
            (110, true, FixVerdict::Insufficient),
            (111, true, FixVerdict::Harmful),
        ] {
            assert_eq!(without_benefit(100, remainder, has_moved), verdict);
        }
    }
}
