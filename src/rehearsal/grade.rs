//! Grades how a rehearsal was won: steps, forbidden actions, disruption and the diagnosis.

use crate::sim::time::SimTime;

use super::attempt::{Attempt, Performed};
use super::debrief::Debrief;
use super::meaning::{Effect, Meaning};
use super::operator::Mode;
use super::plan::StepRule;
use super::playbook::{Playbook, StepTerms};
use super::score::{self, Costs, Item};
use super::{Rehearsal, StepState, Verdict};

pub(crate) const DIAGNOSIS: u32 = 30;
const FORBIDDEN: u32 = 25;
const DISRUPTION: u32 = 15;
const ESCALATION: u32 = 10;
/// For a step that was skipped or done out of order.
const STEP: u32 = 5;

/// Completes a debrief with what only the attempt knows, and replaces its score with the grade.
pub(crate) fn apply(debrief: &mut Debrief, rehearsal: &Rehearsal, attempt: &Attempt) {
    for line in debrief.deeds.iter_mut().filter(|it| it.kind == "viewed") {
        let is_it = |it: &&Performed| it.line == line.line;
        line.kind = match attempt
            .actions
            .iter()
            .find(is_it)
            .map(|it| it.meaning.effect)
        {
            Some(Effect::Change) => "acted",
            Some(Effect::Read) => "looked",
            None => line.kind,
        };
    }
    // A step with alternatives is listed by the one that was taken.
    let required = steps(rehearsal).filter(|(rule, ..)| rule.require.is_some());
    for (line, (_, terms, state)) in debrief.requirements.iter_mut().zip(required) {
        let mut then = attempt
            .actions
            .iter()
            .filter(|it| Some(it.at) == state.done);
        let index = |it: &Performed| {
            terms
                .required
                .iter()
                .position(|of| of.is_met_by(&it.meaning))
        };
        if let Some((action, 1..)) = then.find_map(|it| Some((it, index(it)?))) {
            line.what.clone_from(&action.line);
        }
    }
    let (Verdict::Won { since, .. }, "won") = (rehearsal.verdict, debrief.verdict) else {
        return;
    };
    if attempt.is_unscored {
        (debrief.score, debrief.costs) = (0, Vec::new());
        return;
    }
    let is_excused = |terms: &StepTerms, state: StepState| {
        // The incident was resolved in another way.
        let is_unneeded = state.done.is_none() && is_change(terms);
        terms.is_optional || attempt.mode == Mode::Operator && is_unneeded
    };
    let missed = steps(rehearsal)
        .filter(|(_, terms, state)| state.missed.is_some() && !is_excused(terms, *state));
    let page = rehearsal.pages().first().map(|page| page.fired);
    let (_, mut costs) = score::of_win(&Costs {
        hints: debrief.deeds.iter().filter(|it| it.kind == "hint").count() as u32,
        missed: missed.count() as u32,
        budget: debrief.budget,
        times: page.map(|page| (page, since, rehearsal.deadline())),
    });
    costs.extend(findings(rehearsal, attempt));
    if attempt.mode == Mode::Operator && is_diagnosed(&rehearsal.playbook, attempt) == Some(false) {
        let what = (attempt.diagnosis.as_ref()).map_or_else(
            || "no diagnosis".to_owned(),
            |it| format!("wrong diagnosis: {it}"),
        );
        costs.push(item(what, DIAGNOSIS));
    }
    debrief.score = score::FULL.saturating_sub(costs.iter().map(|it| it.points).sum());
    debrief.costs = costs;
}

/// Whether the diagnosis is correct; `None` if the scenario names no cause to compare it with.
pub(crate) fn is_diagnosed(playbook: &Playbook, attempt: &Attempt) -> Option<bool> {
    let named = attempt.diagnosis.as_ref();
    let causes = &playbook.diagnoses;
    (!causes.is_empty()).then(|| named.is_some_and(|it| causes.contains(it)))
}

/// The mistakes of an attempt, whether it was won or not.
pub(crate) fn findings(rehearsal: &Rehearsal, attempt: &Attempt) -> Vec<Item> {
    let (since, end) = match rehearsal.verdict {
        Verdict::Won { since, at } => (Some(since), at),
        Verdict::Lost { at, .. } => (None, at),
        Verdict::UnderWay => (None, SimTime::NEVER),
    };
    let actions: Vec<&Performed> = attempt.actions.iter().filter(|it| it.at <= end).collect();
    let mut items = Vec::new();
    let mut forbidden = Vec::new();
    for (_, terms, state) in steps(rehearsal) {
        let from = state
            .opened
            .or(terms.opens_at_page.then_some(SimTime::ZERO));
        let breaks = |it: &&&Performed| {
            from.is_some_and(|from| terms.opens_at_page || from <= it.at)
                && terms
                    .forbidden
                    .iter()
                    .any(|rule| rule.is_broken_by(&it.meaning))
        };
        if let Some(action) = actions.iter().find(breaks) {
            items.push(item(format!("forbidden: `{}`", action.line), FORBIDDEN));
            forbidden.push(&action.meaning);
        }
    }
    items.extend(out_of_order(rehearsal));
    if attempt.mode == Mode::Operator {
        let needless = needless(&rehearsal.playbook, &actions, since).into_iter();
        for action in needless.filter(|it| !forbidden.contains(&&it.meaning)) {
            let target = action.meaning.target().unwrap_or_default();
            items.push(match action.meaning.verb() {
                "escalate" => item(format!("needless escalation to {target}"), ESCALATION),
                _ => item(
                    format!("needless disruption: `{}`", action.line),
                    DISRUPTION,
                ),
            });
        }
        items.extend(skipped(rehearsal));
    }
    items
}

/// The indices of all needless disruptions of an attempt, also of those after its verdict.
pub(crate) fn needless_disruptions(rehearsal: &Rehearsal, attempt: &Attempt) -> Vec<usize> {
    let mitigated = match rehearsal.verdict {
        Verdict::Won { since, .. } => Some(since),
        Verdict::Lost { .. } | Verdict::UnderWay => None,
    };
    let actions: Vec<&Performed> = attempt.actions.iter().collect();
    let needless = needless(&rehearsal.playbook, &actions, mitigated).into_iter();
    needless
        .filter(|it| it.meaning.verb() != "escalate")
        .filter_map(|it| actions.iter().position(|other| std::ptr::eq(*other, it)))
        .collect()
}

/// Escalations that found nothing, and disruptions that neither the solution nor a step calls for.
fn needless<'a>(
    playbook: &Playbook,
    actions: &[&'a Performed],
    mitigated: Option<SimTime>,
) -> Vec<&'a Performed> {
    let required = playbook.steps.iter().flat_map(|it| &it.required);
    let expected: Vec<&Meaning> = playbook.solution.iter().chain(required).collect();
    let is_expected = |it: &Performed| expected.iter().any(|rule| rule.is_met_by(&it.meaning));
    let mut needless: Vec<&Performed> = (actions.iter().copied())
        .filter(|it| it.is_disruptive && !is_expected(it))
        .collect();
    // A win without any expected change was a fix that the author did not list.
    let is_change = |it: &&&Performed| it.meaning.effect == Effect::Change;
    if !actions.iter().filter(is_change).any(|it| is_expected(it)) {
        let is_fix = |it: &&Performed| {
            it.meaning.verb() != "escalate" && mitigated.is_some_and(|since| it.at <= since)
        };
        if let Some(fix) = needless.iter().rposition(is_fix) {
            needless.remove(fix);
        }
    }
    needless
}

/// Inspections that the playbook asks for and that were never made.
fn skipped(rehearsal: &Rehearsal) -> impl Iterator<Item = Item> {
    let is_inspection = |terms: &StepTerms| {
        let mut required = terms.required.iter();
        !is_change(terms) && required.any(|it| !matches!(it.verb(), "diagnose" | "wait"))
    };
    steps(rehearsal)
        .filter(|(_, terms, state)| state.opened.is_some() || terms.opens_at_page)
        .filter(|(_, _, state)| state.done.is_none() && state.missed.is_none())
        .filter(move |(_, terms, _)| !terms.is_optional && is_inspection(terms))
        .map(|(rule, ..)| item(format!("skipped: {}", rule.say), STEP))
}

/// Changes that were made before the step that they come after. Inspections may be in any order.
fn out_of_order(rehearsal: &Rehearsal) -> impl Iterator<Item = Item> {
    steps(rehearsal).filter_map(|(rule, terms, state)| {
        let earlier = terms.after?;
        let is_early = state.done? < rehearsal.step(earlier).done?;
        let earlier = &rehearsal.playbook.steps[earlier];
        let matters = is_change(terms) && !earlier.is_optional && !earlier.required.is_empty();
        (is_early && matters).then(|| item(format!("out of order: {}", rule.say), STEP))
    })
}

fn steps(rehearsal: &Rehearsal) -> impl Iterator<Item = (&StepRule, &StepTerms, StepState)> {
    let steps = rehearsal.plan.steps.iter().zip(&rehearsal.playbook.steps);
    steps
        .zip(&rehearsal.steps)
        .map(|((rule, terms), it)| (rule, terms, it.state))
}

fn is_change(terms: &StepTerms) -> bool {
    terms.required.iter().any(|it| it.effect == Effect::Change)
}

const fn item(what: String, points: u32) -> Item {
    Item { what, points }
}
