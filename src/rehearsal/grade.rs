//! Scores a rehearsal attempt: its handover, escalations, steps, diagnosis, time and error budget.

use super::attempt::Attempt;
use super::log::{Entry, Kind};
use super::operator::{self, Mode};
use super::playbook::{Playbook, PlaybookStep};
use super::score::{self, Budget, Costs, Item};
use super::{Rehearsal, StepState, Verdict};
use crate::rehearsal::handover::Handover;
use crate::sim::time::SimTime;

pub(crate) const DIAGNOSIS: u32 = 30;
const ESCALATION: u32 = 10;
/// Points deducted for a step that was skipped or done out of order.
const STEP: u32 = 5;

/// The score at `now`, and its deductions. Anything but a scored win gets 0.
pub(super) fn score(
    rehearsal: &Rehearsal,
    attempt: &Attempt,
    handover: &Handover,
    budget: Option<Budget>,
    now: SimTime,
) -> (u32, Vec<Item>) {
    let (Verdict::Won { since, .. }, false) = (
        rehearsal.verdict_after(attempt.log.until(now)),
        attempt.is_unscored,
    ) else {
        return (0, Vec::new());
    };
    let is_operator = attempt.mode == Mode::Operator;
    let is_missed = |(step, state): &(&PlaybookStep, StepState)| {
        // The incident was resolved in another way.
        let is_unneeded = is_operator && state.done.is_none() && step.requires_change();
        state.missed.is_some() && !step.is_optional && !is_unneeded
    };
    let entries = attempt.log.until(now).iter();
    let hints = entries.filter(|it| matches!(it.kind, Kind::Hint(_)));
    // If the solution changes nothing, the time of the recovery is not the operator's.
    let solution = &rehearsal.playbook.solution;
    let page = rehearsal
        .pages()
        .first()
        .filter(|_| solution.meanings.is_empty() || !solution.changes.is_empty());
    let mut costs = score::deductions(&Costs {
        hints: hints.count() as u32,
        missed: rehearsal.step_states().filter(is_missed).count() as u32,
        budget,
        times: page.map(|page| (page.fired, since, rehearsal.deadline())),
    });
    costs.extend(findings(rehearsal, attempt, handover));
    if is_operator && is_diagnosed(&rehearsal.playbook, attempt) == Some(false) {
        costs.push(match &attempt.diagnosis {
            None => item("no diagnosis".to_owned(), DIAGNOSIS),
            Some(it) if is_near(&rehearsal.playbook, attempt) => {
                item(format!("near diagnosis: {it}"), DIAGNOSIS / 2)
            }
            Some(it) => item(format!("wrong diagnosis: {it}"), DIAGNOSIS),
        });
    }
    (score::of_win(&costs), costs)
}

/// Whether the diagnosis is correct; `None` if the scenario names no cause to compare it with.
pub(crate) fn is_diagnosed(playbook: &Playbook, attempt: &Attempt) -> Option<bool> {
    let named = attempt.diagnosis.as_ref();
    let causes = &playbook.diagnoses;
    (!causes.is_empty()).then(|| named.is_some_and(|it| causes.contains(it)))
}

/// Whether the diagnosis is wrong, but related to a correct one.
pub(super) fn is_near(playbook: &Playbook, attempt: &Attempt) -> bool {
    let is_related = |named: &String| {
        playbook
            .diagnoses
            .iter()
            .any(|it| operator::is_near(named, it))
    };
    is_diagnosed(playbook, attempt) == Some(false)
        && attempt.diagnosis.as_ref().is_some_and(is_related)
}

/// The mistakes of an attempt, whether it was won or not.
pub(crate) fn findings(rehearsal: &Rehearsal, attempt: &Attempt, handover: &Handover) -> Vec<Item> {
    let end = match rehearsal.verdict {
        Verdict::Won { at, .. } | Verdict::Lost { at, .. } => at,
        Verdict::UnderWay => SimTime::NEVER,
    };
    let mut items = handover.costs();
    items.extend(out_of_order(rehearsal));
    if attempt.mode == Mode::Operator {
        for entry in attempt
            .log
            .until(end)
            .iter()
            .filter(|it| it.meanings.iter().any(|it| it.is_disruptive))
        {
            let what = match (entry.team(), entry.request) {
                (None, _) => continue,
                (_, Some(_)) => format!("needless escalation: `{}`", entry.quoted()),
                (Some(team), None) => format!("needless escalation to {team}"),
            };
            items.push(item(what, ESCALATION));
        }
        items.extend(skipped(rehearsal));
    }
    items
}

/// For each step that forbids something, the index of the first entry that does it.
pub(crate) fn forbidden(rehearsal: &Rehearsal, entries: &[Entry]) -> Vec<usize> {
    let first = |(step, state): (&PlaybookStep, StepState)| {
        entries.iter().position(|entry| {
            (step.opens_at_page() || state.opened.is_some_and(|from| from <= entry.at))
                && step
                    .forbidden
                    .iter()
                    .any(|it| entry.meanings.iter().any(|typed| it.is_broken_by(typed)))
        })
    };
    rehearsal.step_states().filter_map(first).collect()
}

/// Inspections that the playbook asks for and that were never made.
fn skipped(rehearsal: &Rehearsal) -> impl Iterator<Item = Item> {
    rehearsal
        .step_states()
        .filter(|(step, state)| state.opened.is_some() || step.opens_at_page())
        .filter(|(_, state)| state.done.is_none() && state.missed.is_none())
        .filter(|(step, _)| !step.is_optional && step.needs_command())
        .map(|(step, _)| item(format!("skipped: {}", step.say), STEP))
}

/// Changes that were made before the step that they come after. Inspections may be in any order.
fn out_of_order(rehearsal: &Rehearsal) -> impl Iterator<Item = Item> {
    rehearsal.step_states().filter_map(|(step, state)| {
        let earlier = step.after?;
        let is_early = state.done? < rehearsal.step(earlier).done?;
        let earlier = &rehearsal.playbook.steps[earlier];
        let matters =
            step.requires_change() && !earlier.is_optional && !earlier.required().is_empty();
        (is_early && matters).then(|| item(format!("out of order: {}", step.say), STEP))
    })
}

const fn item(what: String, points: u32) -> Item {
    Item { what, points }
}
