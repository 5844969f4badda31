//! Tries what an operator could have done early in an incident, or left undone. The remedy that
//! leaves less harm leads, late records included.

use super::Replayer;
use super::actions::{Action, Credit, Response};
use super::fixes::{FixVerdict, Trial};
use super::play::Cutoff;
use super::problem::TestedProblem;
use super::toll::{Figure, Scale};
use crate::experiment::fix::Fix;
use crate::experiment::fix::responses::{self, Moment};
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{Class, Problem, ProblemHarm};
use crate::remedy::Approach;
use crate::session::faults::given::Given;
use crate::session::faults::{self, Fault};

/// A setting that prevents the next incident too keeps the lead, unless a response leaves less than
/// this share of its harm.
const LEAD: f64 = 0.9;

impl Replayer<'_> {
    /// Only the worst problem is tried without the harmful actions, because each of the others may
    /// have a fix for just its own.
    pub(super) fn try_responses(&mut self, problems: &mut [TestedProblem], response: &Response) {
        let mut fix = responses::without(self.run, self.harmful(response));
        for tested in problems.iter_mut().take(self.fixed_problems) {
            let fix = fix.take();
            self.about(tested.lead().symptom, |it| {
                it.respond_to(tested, response, fix);
            });
        }
        if let Some(worst) = problems.first_mut().filter(|_| self.fixed_problems > 0) {
            self.spare_actions(worst, response);
        }
    }

    /// In a large run, the response to the main problem's cause is tried first. If that is a cure,
    /// a setting is replayed only for as long as it can still take the lead.
    pub(super) fn rival(&mut self) -> Option<Cutoff> {
        let problem = self.triage.problems.first()?;
        let lead = problem.lead();
        if !(self.fixed_problems > 0 && self.purse.is_for_large_run() && self.can_respond(lead)) {
            return None;
        }
        let causes = faults::behind(&self.faults, lead);
        let moment = Moment::of(self.run, &causes).filter(|it| it.at < lead.whole().last)?;
        let fixes = responses::proposals(self.run, moment, &[], &causes, lead);
        let actual = self.original();
        let scale = Scale::of_run(&actual, lead);
        let best = self.least_harmful(problem, fixes, scale)?;
        best.is_final()
            .then(|| scale.beyond(self.harm(&best, scale) / LEAD))
    }

    /// A replay keeps the run's actions, which can spoil a fix. So the best fixes are also tried
    /// without the harmful actions, and those that prevent the incident without any.
    fn spare_actions(&mut self, tested: &mut TestedProblem, response: &Response) -> Option<()> {
        let lead = tested.lead();
        let actual = self.original();
        let scale = Scale::of_run(&actual, lead);
        let best = tested.trials.first().filter(|_| self.can_respond(lead))?;
        let is_helpful = best.verdict == FixVerdict::Helps;
        let least = if is_helpful {
            self.harm(best, scale)
        } else {
            scale.harm(&actual)
        };
        if is_helpful && prices(best) == 0 && least <= (1.0 - LEAD) * scale.harm(&actual) {
            return None;
        }

        let harmful = self.harmful(response);
        let felt = self.faults_of(response, Action::affects_clients);
        let mut fixes = Vec::new();
        let candidates = tested.trials.iter().filter(|it| {
            it.verdict != FixVerdict::Inconclusive
                && it.fix.omitted.is_empty()
                && !it.fix.is_last_resort()
        });
        for Trial { fix, .. } in candidates.take(2) {
            fixes.extend(responses::sparing(self.run, fix, &harmful));
            if fix.approach() != Approach::Response && felt != harmful {
                fixes.extend(responses::sparing(self.run, fix, &felt));
            }
        }
        let mut trial = self.least_harmful(&tested.problem, fixes, scale)?;
        // The changes must add something to leaving the actions out.
        let mut bare = self.variation(&trial.fix);
        bare.overrides.clear();
        let bare = self.replay(&bare).ok()?;
        let whole = self.known(&self.variation(&trial.fix))?;
        let missed = scale.effect(Figure::Missed, [&bare, &whole]);
        if LEAD * scale.harm(&bare) <= scale.harm(&whole) && !missed.is_some_and(|it| it.is_gain())
        {
            let alone = Vec::from_iter(responses::without(self.run, harmful));
            trial = self.least_harmful(&tested.problem, alone, scale)?;
        }
        let harm = self.harm(&trial, scale);
        let leaves_less = (trial.score.left as f64) < LEAD * best.score.left as f64;
        let is_better = leaves_less && harm < LEAD * least && prices(&trial) <= prices(best);
        let is_cheaper = LEAD * harm <= least && prices(&trial) < prices(best);
        (is_better || is_cheaper || !is_helpful).then(|| {
            tested.trials.retain(|it| it.fix != trial.fix);
            tested.trials.insert(0, trial);
        })
    }

    fn can_respond(&self, lead: &ProblemHarm) -> bool {
        (Class::Delivery..=Class::Delay).contains(&lead.symptom.class()) && !self.run.is_live()
    }

    fn harm(&self, trial: &Trial, scale: Scale<'_>) -> f64 {
        let outcome = self.known(&self.variation(&trial.fix));
        outcome.map_or(f64::INFINITY, |it| scale.harm(&it))
    }

    /// The trial that leaves the least harm, of those that help.
    fn least_harmful(
        &mut self,
        problem: &Problem,
        fixes: Vec<Fix>,
        scale: Scale<'_>,
    ) -> Option<Trial> {
        self.purse.renew();
        self.replay_all(fixes.iter().map(|it| self.variation(it)).collect());
        let trials = fixes
            .into_iter()
            .filter_map(|it| self.probe(problem, problem.lead(), it));
        let trials: Vec<_> = trials
            .filter(|it| it.verdict == FixVerdict::Helps)
            .collect();
        trials
            .into_iter()
            .min_by(|a, b| self.harm(a, scale).total_cmp(&self.harm(b, scale)))
    }

    fn respond_to(&mut self, tested: &mut TestedProblem, response: &Response, other: Option<Fix>) {
        let lead = tested.lead();
        if !self.can_respond(lead) {
            return;
        }
        let causes = tested
            .faults
            .iter()
            .filter(|it| !response.has(&it.commands[0]));
        let causes: Vec<_> = causes.collect();
        let harms = tested.problem.harms.iter();
        let last = harms.map(|it| it.whole().last).max();
        let moment = Moment::of(self.run, &causes).filter(|it| Some(it.at) < last);

        let own = best_commands(response);
        let sooner = moment.map(|it| responses::proposals(self.run, it, &own, &causes, lead));
        let mut fixes = sooner.unwrap_or_default();
        fixes.extend(other);

        let actual = self.original();
        let scale = Scale::of_run(&actual, lead);
        let Some(best) = self.least_harmful(&tested.problem, fixes.clone(), scale) else {
            // Otherwise a spent budget would read as if nothing could be done.
            if tested.trials.is_empty() && tested.advice.is_empty() {
                let trials = fixes
                    .into_iter()
                    .filter_map(|it| self.probe(&tested.problem, lead, it));
                let untested = trials.filter(|it| it.verdict == FixVerdict::Untested);
                tested.trials = untested.collect();
            }
            return;
        };

        if tested
            .trials
            .iter()
            .any(|it| it.fix.overrides() == best.fix.overrides())
        {
            return;
        }
        let rival = tested.tested_fix().filter(|it| !it.fix.is_last_resort());
        let is_second =
            rival.is_some_and(|it| LEAD * self.harm(it, scale) <= self.harm(&best, scale));
        tested.trials.insert(is_second.into(), best);
    }

    /// The commands of the actions that have made the incident worse.
    fn harmful(&self, response: &Response) -> Vec<Fault> {
        let figure = response.total.map_or(Figure::Missed, |it| it.figure);
        self.faults_of(response, |it| it.costs(figure))
    }

    fn faults_of(&self, response: &Response, is_wanted: impl Fn(&Action) -> bool) -> Vec<Fault> {
        let actions = response.actions.iter().filter(|it| is_wanted(it));
        let mut faults = self.faults.clone();
        faults.retain(|fault| actions.clone().any(|it| it.has(&fault.commands[0])));
        faults
    }
}

/// The number of figures in which a trial is worse for records or their readers.
fn prices(trial: &Trial) -> usize {
    let worse = trial.table.iter().filter(|it| it.is_worse);
    let is_felt =
        |it: &Measure| it.is_harm() || matches!(it, Measure::ReadersBlocked | Measure::PeakLag);
    worse.filter_map(|it| it.measure).filter(is_felt).count()
}

/// The commands of the action that saved most, after those that it needed.
fn best_commands(response: &Response) -> Vec<&Given> {
    let figure = response.total.map(|it| it.figure);
    let saved =
        |action: &Action| Some(action.gain().filter(|it| Some(it.figure) == figure)?.size() as u64);
    let all = response.actions.iter().rev();
    let Some(best) = all
        .filter(|it| saved(it).is_some())
        .max_by_key(|it| saved(it))
    else {
        return Vec::new();
    };
    let needed = response
        .actions
        .iter()
        .filter(|it| it.credit == Credit::Needed && it.at() <= best.at());
    needed.chain([best]).flat_map(|it| &it.commands).collect()
}
