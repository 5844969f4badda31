//! Sizes a fix by replays: raises its capacities until they are enough, and then takes back what it
//! does not need.

use std::sync::Arc;

use super::verdict::{CURED, LAG_CURED, producers};
use super::{FixVerdict, Score, Trial};
use crate::experiment::fix::Fix;
use crate::experiment::fix::limits::relaxation;
use crate::experiment::fix::size::{FIRST_STEP, Rate};
use crate::experiment::replay::Replayer;
use crate::experiment::replay::play::Cutoff;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{
    Amounts, Class, Problem, ProblemHarm, Symptom, SymptomPart,
};
use crate::insight::diagnosis::why::Mechanism;
use crate::insight::observation::names;
use crate::session::Session;

/// The highest step that is tried, at 256 times the scenario's value.
const STEP_MAX: u32 = 4 * FIRST_STEP;
/// The factors above a buffer's peak use that are tried in turn. Samples can miss the peak.
const BUFFER_MARGINS: [f64; 3] = [1.32, 2.0, 4.0];
/// The most times that a setting is taken further.
const STRENGTHENINGS_MAX: usize = 2;
/// The most subjects that a fix is tried without.
const SUBJECTS_MAX: usize = 8;
/// Four times a capacity that is still the limit reduces the harm, or raises the throughput, by at
/// least this factor.
const PROGRESS: f64 = 1.25;
/// The factor by which the harm that two equally good fixes leave can differ.
const NOISE: f64 = 1.1;

impl Score {
    /// Whether a higher capacity is worth trying. Throughput counts only while the harm remains,
    /// since a load without a rate limit uses any capacity.
    fn improves_on(self, earlier: Self, is_cure: bool) -> bool {
        self.unmet < earlier.unmet
            || PROGRESS * (self.left as f64) < earlier.left as f64
            || (earlier.is_behind && !self.is_behind)
            || (!is_cure && PROGRESS * earlier.throughput < self.throughput)
    }
}

impl Trial {
    /// The kinds of harm that it leaves. A warning, such as a nearly full buffer, is none.
    fn harms_left(&self) -> usize {
        let is_warning = |it: &Symptom| matches!(it, Symptom::Warning(_));
        self.leaves.iter().filter(|it| !is_warning(&it.0)).count()
    }

    /// Whether it does what a larger fix does. Unless a limit of the user's decides, every record
    /// that the larger one delivers counts, and so does every delay that it cures.
    fn is_as_good_as(&self, larger: &Self, harm: &ProblemHarm) -> bool {
        let has_limit = harm.main().fails_expectation() && !larger.misses_limit;
        let is_cure_enough =
            larger.is_cure && (has_limit || Class::Delivery < harm.symptom.class());
        self.verdict == FixVerdict::Helps
            && self.score.unmet <= larger.score.unmet
            && self.score.is_behind <= larger.score.is_behind
            && self.added_harms() <= larger.added_harms()
            && larger.is_cure <= self.is_cure
            && (has_limit || self.harms_left() <= larger.harms_left())
            && (is_cure_enough || self.score.left as f64 <= NOISE * larger.score.left as f64)
    }
}

impl Replayer<'_> {
    /// Tries a fix with the largest buffers, and raises its rate for as long as that gains
    /// something. Without a replay, it keeps its proposed values.
    pub(super) fn attempt(
        &mut self,
        problem: &Problem,
        harm: &ProblemHarm,
        fix: &Fix,
    ) -> Option<Trial> {
        let largest = self.probe(problem, harm, fix.with_largest_buffers());
        let mut best = largest
            .filter(|it| it.verdict != FixVerdict::Untested)
            .or_else(|| self.probe(problem, harm, fix.clone()))?;

        let original = Score {
            left: 1_000,
            unmet: self.original().unmet(),
            is_behind: false,
            throughput: 1.0,
        };
        let mut is_rising =
            best.verdict != FixVerdict::Untested && best.score.improves_on(original, false);
        while let Some(&rate) = best.fix.rates().first()
            && is_rising
            && rate.step < STEP_MAX
            && !(best.is_final() && best.score.unmet == 0)
            && !self.meets_other_limit(problem, &best)
        {
            let next = self.probe(
                problem,
                harm,
                best.fix.with_rate(rate, rate.step + FIRST_STEP),
            );
            let next = next.filter(|it| {
                let has_turned =
                    it.verdict == FixVerdict::Helps && best.verdict != FixVerdict::Helps;
                it.verdict != FixVerdict::Untested
                    && (has_turned || it.score.improves_on(best.score, best.is_cure))
            });
            is_rising = next.is_some();
            best = next.unwrap_or(best);
        }

        // A setting that gains something, but not enough, may only be too timid.
        for _ in 0..STRENGTHENINGS_MAX {
            let gains = best.has_effect || best.score.improves_on(original, false);
            let is_open = gains && !best.is_final() && best.verdict != FixVerdict::Untested;
            let next = best.fix.stronger().filter(|_| is_open);
            match next.and_then(|it| self.probe(problem, harm, it)) {
                Some(next) if next.verdict != FixVerdict::Untested && next.rank() < best.rank() => {
                    best = next;
                }
                _ => break,
            }
        }
        Some(self.checked_for_chance(harm, best))
    }

    /// Whether the victims of a replay are held up by something that its fix does not address. The
    /// round trip does not count, because a chain also names that for a limit which it has missed.
    fn meets_other_limit(&self, problem: &Problem, trial: &Trial) -> bool {
        let outcome = self.known(&self.variation(&trial.fix));
        let mut leftovers = outcome.iter().flat_map(|it| &it.leftovers);
        leftovers
            .find(|it| problem.shares_victim(&it.harm))
            .is_some_and(|left| {
                let mechanisms = left.harm.cause.mechanisms();
                let mut limits = mechanisms
                    .filter(|&it| it != Mechanism::RoundTrips)
                    .filter_map(relaxation);
                limits
                    .next_back()
                    .is_some_and(|(remedy, _)| !trial.fix.remedies.contains(&remedy))
            })
    }

    /// Makes a fix that helps as small as it can be, with a margin. Only the best fix is worth
    /// the replays for more than its buffers.
    pub(super) fn minimize(
        &mut self,
        problem: &Problem,
        harm: &ProblemHarm,
        trial: &mut Trial,
        is_best: bool,
    ) {
        let mut search = Search {
            larger: trial.clone(),
            replayer: self,
            problem,
            harm,
            trial,
        };
        // One replay cannot show that a protection against such harm is unnecessary.
        let can_spare = is_best && !harm.depends_on_timing();
        if can_spare {
            search.spare_remedies();
        }
        search.shrink_buffers();
        if can_spare {
            search.spare_bystanders();
        }
        if is_best {
            for rate in search.trial.fix.rates() {
                search.lower(rate);
            }
        }
    }
}

/// The search for the smallest form of a fix.
struct Search<'a, 'run> {
    replayer: &'a mut Replayer<'run>,
    problem: &'a Problem,
    harm: &'a ProblemHarm,
    /// The trial that it began with, and the smallest one that is as good.
    larger: Trial,
    trial: &'a mut Trial,
}

impl Search<'_, '_> {
    /// The trial of a smaller fix, if that is enough.
    fn enough(&mut self, fix: Fix) -> Option<Trial> {
        let Self { problem, harm, .. } = *self;
        let cutoff = self.cutoff();
        let trial = self
            .replayer
            .with_cutoff(cutoff, |it| it.probe(problem, harm, fix))?;
        trial
            .is_as_good_as(&self.larger, self.harm)
            .then_some(trial)
    }

    /// Ends the replay of a smaller fix once it has left more of the harm than the larger one.
    /// `None` if a limit of the user's decides, or other problems have the same symptom.
    fn cutoff(&self) -> Option<Cutoff> {
        let ProblemHarm {
            symptom, amount, ..
        } = *self.harm;
        if self.harm.main().fails_expectation() || amount < self.replayer.triage.amounts.of(symptom)
        {
            return None;
        }
        let is_lag = symptom.measure() == Some(Measure::PeakLag);
        let cured = if is_lag { LAG_CURED } else { CURED };
        let most = cured.max(NOISE * self.larger.score.left as f64 / 1e3);
        let victims = producers(self.harm);
        let longest = self
            .replayer
            .triage
            .amounts
            .longest_delay(symptom, &victims);
        let share = move |records: f64| (records / amount.max(1) as f64).min(1.0);

        Some(Arc::new(move |replay: &Session| {
            let simulation = replay.simulation();
            let insight = replay.insight();
            if symptom != Symptom::Late {
                return most < share(symptom.lower_bound(simulation, insight) as f64);
            }
            let amounts = Amounts::new(simulation, insight);
            let delay = amounts.longest_delay(symptom, &victims).as_seconds();
            let late = amounts.summary.sum_of(Measure::Late, &victims);
            most * longest.as_seconds() < share(late) * delay
        }))
    }

    /// Takes a smaller fix if it is enough, and returns whether it was.
    fn adopt(&mut self, fix: Fix) -> bool {
        self.enough(fix).map(|it| *self.trial = it).is_some()
    }

    fn shrink_buffers(&mut self) -> Option<()> {
        let fix = self.trial.fix.clone();
        let outcome = self.replayer.known(&self.replayer.variation(&fix))?;
        for margin in BUFFER_MARGINS {
            if self.adopt(fix.with_buffers_for(&outcome.peaks, margin)?) {
                break;
            }
        }
        Some(())
    }

    /// Leaves out each remedy that a later one has made unnecessary.
    fn spare_remedies(&mut self) {
        for index in (0..self.trial.fix.joined_count()).rev() {
            if let Some(fix) = self.trial.fix.without_joined(index) {
                self.adopt(fix);
            }
        }
    }

    /// Leaves out each service, topic or link that the fix can do without.
    fn spare_bystanders(&mut self) {
        let run = self.replayer.run;
        let harmed = self
            .problem
            .harms
            .iter()
            .flat_map(|it| &it.parts)
            .flat_map(SymptomPart::producers);
        let victims: Vec<_> = harmed
            .map(|it| format!("producer.{}", names::service_of(run.simulation(), it)))
            .collect();

        // Every producer of a skewed or lagging topic has a share in that.
        if victims.is_empty() {
            return;
        }

        let subjects = self.trial.fix.subjects(&run.scenario().document);
        for table in subjects
            .iter()
            .filter(|it| !victims.contains(it))
            .take(SUBJECTS_MAX)
        {
            self.adopt(self.trial.fix.without_subject(table));
        }
    }

    /// Bisects for the least step that is enough, and takes the next one.
    fn lower(&mut self, rate: Rate) {
        let mut too_low = 0;
        let mut least = rate.step;
        while too_low + 1 < least {
            let step = too_low.midpoint(least);
            match self.enough(self.trial.fix.with_rate(rate, step)) {
                Some(_) => least = step,
                None => too_low = step,
            }
        }
        if !self.adopt(self.trial.fix.with_margin(rate, least)) {
            self.adopt(self.trial.fix.with_rate(rate, least));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Score;

    #[test]
    fn a_capacity_rises_further_only_after_a_gain() {
        let score = |left, unmet, throughput| Score {
            left,
            unmet,
            is_behind: false,
            throughput,
        };
        for (later, is_cure, expected) in [
            (score(1_000, 0, 1.0), false, true),
            (score(799, 1, 1.0), false, true),
            (score(800, 1, 1.25), false, false),
            (score(1_000, 1, 1.26), false, true),
            (score(1_000, 1, 4.0), true, false),
        ] {
            let earlier = score(1_000, 1, 1.0);
            assert_eq!(later.improves_on(earlier, is_cure), expected, "{later:?}");
        }
    }
}
