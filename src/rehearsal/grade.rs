//! Scores a rehearsal attempt from its commands: steps, forbidden actions, disruption, diagnosis.

use crate::sim::command::operation::Verb;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::config::Peer;
use crate::sim::time::SimTime;

use super::attempt::Attempt;
use super::log::{Entry, Kind, Request};
use super::operator::{self, Mode};
use super::playbook::{Playbook, PlaybookStep};
use super::score::{self, Budget, Costs, Item};
use super::{Rehearsal, StepState, Verdict};

pub(crate) const DIAGNOSIS: u32 = 30;
const FORBIDDEN: u32 = 25;
const DISRUPTION: u32 = 15;
const ESCALATION: u32 = 10;
/// Points deducted for a step that was skipped or done out of order.
const STEP: u32 = 5;

/// The effect of one log entry on one process or resource.
#[derive(Clone, Copy)]
struct Act<'a> {
    index: usize,
    entry: &'a Entry,
    meaning: &'a Meaning,
}

fn acts(entries: &[Entry]) -> Vec<Act<'_>> {
    let each = entries.iter().enumerate().flat_map(|(index, entry)| {
        entry.meanings.iter().map(move |meaning| Act {
            index,
            entry,
            meaning,
        })
    });
    each.collect()
}

/// The score at `now`, and its deductions. Anything but a scored win gets 0.
pub(super) fn score(
    rehearsal: &Rehearsal,
    attempt: &Attempt,
    budget: Option<Budget>,
    now: SimTime,
) -> (u32, Vec<Item>) {
    let (Verdict::Won { since, .. }, false) = (rehearsal.verdict, attempt.is_unscored) else {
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
    // A recovery that the operator rightly left alone takes no time of theirs.
    let is_left_alone = rehearsal.playbook.needs_no_change()
        && needless(rehearsal, &acts(attempt.log.until(since))).is_empty();
    let page = rehearsal.pages().first().filter(|_| !is_left_alone);
    let (_, mut costs) = score::of_win(&Costs {
        hints: hints.count() as u32,
        missed: rehearsal.step_states().filter(is_missed).count() as u32,
        budget,
        times: page.map(|page| (page.fired, since, rehearsal.deadline())),
    });
    costs.extend(findings(rehearsal, attempt));
    if is_operator && is_diagnosed(&rehearsal.playbook, attempt) == Some(false) {
        costs.push(match &attempt.diagnosis {
            None => item("no diagnosis".to_owned(), DIAGNOSIS),
            Some(it) if is_near(&rehearsal.playbook, attempt) => {
                item(format!("near diagnosis: {it}"), DIAGNOSIS / 2)
            }
            Some(it) => item(format!("wrong diagnosis: {it}"), DIAGNOSIS),
        });
    }
    let lost = costs.iter().map(|it| it.points).sum();
    (score::FULL.saturating_sub(lost), costs)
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
pub(crate) fn findings(rehearsal: &Rehearsal, attempt: &Attempt) -> Vec<Item> {
    let end = match rehearsal.verdict {
        Verdict::Won { at, .. } | Verdict::Lost { at, .. } => at,
        Verdict::UnderWay => SimTime::NEVER,
    };
    let acts = acts(attempt.log.until(end));
    let forbidden = forbidden(rehearsal, &acts);
    let charge = |act: &Act<'_>| item(format!("forbidden: `{}`", act.entry.quoted()), FORBIDDEN);
    let mut items: Vec<_> = forbidden.iter().map(charge).collect();
    items.extend(out_of_order(rehearsal));
    if attempt.mode == Mode::Operator {
        let needless = needless(rehearsal, &acts).into_iter();
        for act in needless.filter(|it| forbidden.iter().all(|known| known.meaning != it.meaning)) {
            items.push(match act.meaning.team() {
                Some(_) if act.entry.request.is_some() => item(
                    format!("needless escalation: `{}`", act.entry.quoted()),
                    ESCALATION,
                ),
                Some(team) => item(format!("needless escalation to {team}"), ESCALATION),
                None if !act.meaning.is_disruptive => item(
                    format!("needless change: `{}`", act.entry.quoted()),
                    DISRUPTION,
                ),
                None => item(
                    format!("needless disruption: `{}`", act.entry.quoted()),
                    DISRUPTION,
                ),
            });
        }
        items.extend(skipped(rehearsal));
    }
    items
}

/// For each step that forbids something, the first act that does it.
fn forbidden<'a>(rehearsal: &Rehearsal, acts: &[Act<'a>]) -> Vec<Act<'a>> {
    let first = |(step, state): (&PlaybookStep, StepState)| {
        let breaks = |act: &&Act<'_>| {
            (step.opens_at_page() || state.opened.is_some_and(|from| from <= act.entry.at))
                && step.forbidden.iter().any(|it| it.is_broken_by(act.meaning))
        };
        acts.iter().find(breaks).copied()
    };
    rehearsal.step_states().filter_map(first).collect()
}

/// The inputs of an attempt that a step forbids.
pub(crate) fn forbidden_inputs(rehearsal: &Rehearsal, attempt: &Attempt) -> Vec<String> {
    let acts = forbidden(rehearsal, &acts(attempt.log.entries())).into_iter();
    acts.map(|it| it.entry.quoted().to_owned()).collect()
}

/// The log indexes of all needless disruptions of an attempt, also of those after its verdict.
pub(crate) fn needless_disruptions(rehearsal: &Rehearsal, attempt: &Attempt) -> Vec<usize> {
    let needless = needless(rehearsal, &acts(attempt.log.entries())).into_iter();
    let disruptions = needless.filter(|it| it.meaning.verb != Verb::Escalate);
    disruptions.map(|it| it.index).collect()
}

/// Escalations that found nothing, and disruptions that neither the solution nor a step calls for.
fn needless<'a>(rehearsal: &Rehearsal, acts: &[Act<'a>]) -> Vec<Act<'a>> {
    let playbook = &rehearsal.playbook;
    let required = playbook.steps.iter().flat_map(PlaybookStep::required);
    let expected: Vec<&Meaning> = playbook.solution.meanings.iter().chain(required).collect();
    let is_expected = |act: &Act<'_>| {
        act.entry.request != Some(Request::Misdirected)
            && expected.iter().any(|it| it.is_met_by(act.meaning))
    };
    let mut needless = acts.to_vec();
    // Every change is needless, but a team may be asked for its news.
    if playbook.needs_no_change() {
        needless.retain(|it| match it.meaning.verb {
            Verb::Escalate => it.meaning.is_disruptive,
            _ => it.meaning.is_change(),
        });
        return needless;
    }
    needless.retain(|it| it.meaning.is_disruptive && !is_expected(it));
    // A win without any expected change was a fix that the author did not list. In a game, the
    // solution also repairs the twist.
    let is_listed_fix = |act: &Act<'_>| {
        let mut required = playbook.steps.iter().flat_map(PlaybookStep::required);
        let is_own = playbook.twist.is_none() || required.any(|it| it.is_met_by(act.meaning));
        act.meaning.is_change() && is_expected(act) && is_own
    };
    if let Verdict::Won { since, .. } = rehearsal.verdict
        && !acts.iter().any(is_listed_fix)
        && let Some(fix) = needless
            .iter()
            .rposition(|it| it.meaning.verb != Verb::Escalate && it.entry.at <= since)
    {
        needless.remove(fix);
    }
    let of_teams = playbook.escalations.iter().flat_map(|it| &it.operations);
    let of_teams: Vec<_> = of_teams
        .flat_map(|it| it.meanings(&rehearsal.config))
        .collect();
    let fixes = expected.iter().copied().chain(&of_teams);
    let fixes = fixes.filter(|it| {
        matches!(
            it.verb,
            Verb::Deploy | Verb::StopClient | Verb::RestartClient
        )
    });
    let fixed_hosts: Vec<Peer> = fixes.flat_map(Meaning::hosts).collect();
    needless.retain(|it| !contains(it.meaning, &fixed_hosts));
    needless
}

/// Whether a change stops or redeploys only clients that the fix changes too. Scaling down,
/// throttling and rolling back are all deploys.
fn contains(change: &Meaning, fixed_hosts: &[Peer]) -> bool {
    matches!(change.verb, Verb::StopClient | Verb::Deploy)
        && change
            .hosts()
            .all(|host| fixed_hosts.iter().any(|it| it.includes(host)))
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
