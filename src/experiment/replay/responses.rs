//! Tries what an operator could have done early in an incident, or left undone. The remedy that
//! leaves less harm leads, late records included.

use super::actions::{Action, Credit, Response};
use super::fixes::{FixVerdict, Trial};
use super::problem::TestedProblem;
use super::toll::{Figure, Scale};
use super::{ESSENTIAL_EVENTS, Replayer};
use crate::experiment::fix::Fix;
use crate::experiment::fix::responses::{self, Moment};
use crate::insight::diagnosis::triage::Class;
use crate::session::faults::Fault;
use crate::session::faults::given::Given;

/// A setting that prevents the next incident too keeps the lead, unless a response leaves less than
/// this share of its harm.
const LEAD: f64 = 0.9;

impl Replayer<'_> {
    /// Only the worst problem is tried without the harmful actions, because each of the others may
    /// have a fix for just its own.
    pub(super) fn try_responses(&mut self, problems: &mut [TestedProblem], response: &Response) {
        let mut fix = responses::without(self.run, self.harmful(response));
        for tested in problems.iter_mut().take(self.fixed_problems) {
            self.respond_to(tested, response, fix.take());
        }
    }

    fn respond_to(&mut self, tested: &mut TestedProblem, response: &Response, other: Option<Fix>) {
        let lead = tested.lead();
        if !(Class::Delivery..=Class::Delay).contains(&lead.symptom.class()) || self.run.is_live() {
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

        if tested
            .trials
            .iter()
            .any(|it| it.fix.overrides() == best.fix.overrides())
        {
            return;
        }
        let rival = tested.tested_fix().filter(|it| !it.fix.is_last_resort());
        let is_second = rival.is_some_and(|it| LEAD * harm(it) <= harm(&best));
        tested.trials.insert(is_second.into(), best);
    }

    /// The commands of the actions that have made the incident worse.
    fn harmful(&self, response: &Response) -> Vec<Fault> {
        let figure = response.total.map_or(Figure::Missed, |it| it.figure);
        let actions = response.actions.iter().filter(|it| it.costs(figure));
        let mut faults = self.faults.clone();
        faults.retain(|fault| actions.clone().any(|it| it.has(&fault.commands[0])));
        faults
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
