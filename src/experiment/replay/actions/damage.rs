//! Decides which action lists a damage that several have a part in.

use super::{Action, Credit, Hindsight};
use crate::compact::Sort;
use crate::experiment::effects::measures_of;
use crate::experiment::replay::problem::TestedProblem;
use crate::experiment::replay::toll::{Effect, Scale};
use crate::sim::time::SimTime;

pub(super) fn assign(actions: &mut [Action], problems: &[TestedProblem], scale: Scale<'_>) {
    for problem in problems {
        charge_cause(actions, problem);
    }
    list_once(actions, problems, scale);
}

fn causes(action: &Action, problem: &TestedProblem) -> bool {
    let fault = problem.faults.first();
    fault.is_some_and(|it| action.has(&it.commands[0]))
}

/// Damage can show only after a later action, as when a consumer starts at an offset that was
/// reset. It goes to the action at which the problem's chain of causes ends, and not to an earlier
/// one that has only made that possible.
fn charge_cause(actions: &mut [Action], problem: &TestedProblem) {
    let is_cause = |it: &Action| causes(it, problem) && matches!(it.credit, Credit::Effects(_));
    let Some(index) = actions.iter().position(is_cause) else {
        return;
    };
    let measure = measures_of(problem.lead().symptom).next();
    let is_own = |it: &mut Effect| {
        it.figure.is_damage()
            && !it.is_gain()
            && measure.is_some()
            && it.figure.measure() == measure
    };
    for earlier in &mut actions[..index] {
        if let (Credit::Effects(effects), Some(Hindsight::Overturned(alone))) =
            (&mut earlier.credit, &mut earlier.hindsight)
            && !alone.iter_mut().any(is_own)
            && !effects.iter_mut().all(is_own)
        {
            effects.retain_mut(|it| !is_own(it));
        }
    }
    let mut credits = actions[index..]
        .iter_mut()
        .filter_map(|it| match &mut it.credit {
            Credit::Effects(effects) => Some(effects),
            _ => None,
        });
    if let Some(own) = credits.next()
        && !own.iter_mut().any(is_own)
    {
        own.extend(credits.find_map(|it| it.extract_if(.., is_own).next()));
    }
}

/// Damage that takes two actions is missing from the run without either. It stays with the one that
/// causes a problem, or else the later, so that the rows never add up to more than the run has.
fn list_once(actions: &mut [Action], problems: &[TestedProblem], scale: Scale<'_>) {
    let mut order: Vec<_> = actions.iter_mut().rev().collect();
    order.stable_sort_by_key(|action| !problems.iter().any(|it| causes(action, it)));
    let mut listed: Vec<(Effect, SimTime)> = Vec::new();
    for action in order {
        let at = action.at();
        let Credit::Effects(effects) = &mut action.credit else {
            continue;
        };
        let first = effects.first().copied();
        let mut owner = None;
        effects.retain(|effect| {
            if effect.is_gain() || !effect.figure.is_damage() {
                return true;
            }
            let mut others = listed.iter().filter(|it| it.0.figure == effect.figure);
            let taken: f64 = others.clone().map(|it| it.0.size()).sum();
            let left = scale.value(effect.figure, scale.actual) - taken;
            if let Some(other) = others.next().filter(|_| left < effect.size() / 2.0) {
                owner = Some(other.1);
                return false;
            }
            listed.push((*effect, at));
            true
        });

        // A hindsight qualifies the first effect.
        if effects.first().copied() != first {
            action.hindsight = None;
        }
        if let Some(at) = owner.filter(|_| effects.is_empty()) {
            action.credit = Credit::CountedWith(at);
        }
    }
}
