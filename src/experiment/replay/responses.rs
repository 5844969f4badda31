//! Tries what an operator could have done early in an incident. The remedy that leaves less harm
//! leads, late records included.

use super::actions::{Action, Credit, Response};
use super::fixes::{FixVerdict, Trial};
use super::problem::TestedProblem;
use super::toll::Scale;
use super::{ESSENTIAL_EVENTS, Replayer};
use crate::experiment::fix::responses::{self, Moment};
use crate::insight::diagnosis::triage::Class;
use crate::session::faults::given::Given;

/// A setting that prevents the next incident too keeps the lead, unless a response leaves less than
/// this share of its harm.
const LEAD: f64 = 0.9;

impl Replayer<'_> {
    pub(super) fn try_responses(&mut self, tested: &mut TestedProblem, response: &Response) {
        let lead = tested.lead();
        let causes = tested
            .faults
            .iter()
            .filter(|it| !response.has(&it.commands[0]));
        let causes: Vec<_> = causes.collect();
        let harms = tested.problem.harms.iter();
        let last = harms.map(|it| it.whole().last).max();
        let Some(moment) = Moment::of(self.run, &causes).filter(|it| {
            Some(it.at) < last
                && (Class::Delivery..=Class::Delay).contains(&lead.symptom.class())
                && !self.run.is_live()
        }) else {
            return;
        };

        let own = best_commands(response);
        let fixes = responses::proposals(self.run, moment, &own, &causes, lead);
        self.essential = ESSENTIAL_EVENTS;
        self.replay_all(fixes.iter().map(|it| self.variation(it)).collect());

        let actual = self.original();
        let scale = Scale {
            unaided: &actual,
            actual: &actual,
            lead: Some(lead),
            symptoms: &[],
        };
        let trials = fixes
            .into_iter()
            .filter_map(|it| self.probe(&tested.problem, lead, it));
        let trials: Vec<_> = trials
            .filter(|it| it.verdict == FixVerdict::Helps)
            .collect();
        let harm = |trial: &Trial| {
            let outcome = self.known(&self.variation(&trial.fix));
            outcome.map_or(f64::INFINITY, |it| scale.harm(&it))
        };
        let Some(best) = trials
            .into_iter()
            .min_by(|a, b| harm(a).total_cmp(&harm(b)))
        else {
            return;
        };

        let rival = tested.tested_fix().filter(|it| !it.fix.is_last_resort());
        let is_second = rival.is_some_and(|it| LEAD * harm(it) <= harm(&best));
        tested.trials.insert(is_second.into(), best);
    }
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
