//! Groups the parts of all symptoms into problems: one for each root cause, with all its harms.
//!
//! Invariant: a part belongs to at most one problem.

#[cfg(test)]
mod tests;

use std::mem::discriminant;

use super::{Class, Finding, Role, Symptom, SymptomPart};
use crate::insight::diagnosis::warning::Subject;
use crate::insight::diagnosis::why::Mechanism;
use crate::remedy::Remedy;
use crate::remedy::repair::repair_of;
use crate::sim::time::SimTime;

/// Without a command of its own, less than 1/N of a victim's symptom is no problem.
const PARTS: u64 = 10;

/// A root cause with all its harms.
#[derive(Clone, Debug)]
pub(crate) struct Problem {
    /// Never empty, with one for each symptom. The first describes the problem.
    pub(crate) harms: Vec<ProblemHarm>,
}

/// One problem's share of a symptom.
#[derive(Clone, Debug)]
pub(crate) struct ProblemHarm {
    pub(crate) symptom: Symptom,
    /// That of its parts, and of the negligible parts with the same victims.
    pub(crate) amount: u64,
    /// Never empty. The worst comes first.
    pub(crate) parts: Vec<SymptomPart>,
    /// The index of the first part in the symptom's [`Finding`].
    pub(crate) index: usize,
}

/// Why a part belongs to a problem, the strongest reason last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Tie {
    /// It is another view of the state that the problem has put its victims in.
    Accompanies,
    /// Its chain ends at a link of the problem's chain.
    Follows,
    SharesRoot,
}

impl ProblemHarm {
    /// The harm of a single part.
    pub(crate) fn of(finding: &Finding, index: usize) -> Self {
        let part = &finding.parts[index];
        Self {
            symptom: finding.symptom,
            amount: part.amount,
            parts: vec![part.clone()],
            index,
        }
    }

    pub(crate) fn main(&self) -> &SymptomPart {
        &self.parts[0]
    }

    /// The main part with the victims and the period of all.
    pub(crate) fn whole(&self) -> SymptomPart {
        let mut whole = self.main().clone();
        self.parts[1..].iter().for_each(|it| whole.absorb(it));
        whole
    }

    pub(crate) fn shares_victim(&self, part: &SymptomPart) -> bool {
        self.parts.iter().any(|it| it.shares_victim(part))
    }

    fn has_victims_of(&self, part: &SymptomPart) -> bool {
        let is_own = |victim| self.parts.iter().any(|it| it.victims.contains(victim));
        !part.victims.is_empty() && part.victims.iter().all(is_own)
    }
}

impl Problem {
    pub(crate) fn lead(&self) -> &ProblemHarm {
        &self.harms[0]
    }

    pub(crate) fn add(&mut self, harm: ProblemHarm) {
        match self.harms.iter_mut().find(|it| it.symptom == harm.symptom) {
            Some(known) => {
                known.amount += harm.amount;
                known.parts.extend(harm.parts);
            }
            None => self.harms.push(harm),
        }
    }

    pub(crate) fn shares_victim(&self, part: &SymptomPart) -> bool {
        self.harms.iter().any(|it| it.shares_victim(part))
    }

    /// Whether a common command is enough to make a part belong to it. A fault only triggers loss
    /// and duplicates. Their root is a setting, so their fix differs from that of failures.
    pub(crate) fn admits(&self, symptom: Symptom, part: &SymptomPart) -> bool {
        let lead = self.lead();
        match [lead.symptom.class(), symptom.class()] {
            _ if lead.symptom == symptom => true,
            [Class::Expectation, _] | [_, Class::Expectation | Class::Loss] => false,
            [own, Class::Integrity] => own == Class::Integrity,
            [Class::Loss | Class::Integrity, other] => {
                Class::Delivery < other
                    && part.fails_expectation() <= lead.main().fails_expectation()
            }
            _ => true,
        }
    }

    /// Whether a part belongs to it however small that is.
    fn takes_any_amount(&self, symptom: Symptom, part: &SymptomPart) -> bool {
        let mut harms = self.harms.iter();
        harms.any(|it| symptom.always_joins() == Some(it.symptom) && it.shares_victim(part))
    }

    fn tie(&self, symptom: Symptom, part: &SymptomPart) -> Option<Tie> {
        let lead = self.lead();
        if !self.admits(symptom, part) {
            return None;
        }
        if symptom == lead.symptom && symptom.is_left_to_chance() {
            let setting = |it: &SymptomPart| it.cause.mechanisms().next();
            return (setting(part) == setting(lead.main())).then_some(Tie::SharesRoot);
        }

        let ties = lead.parts.iter().map(|own| {
            if shares_root((lead.symptom, own), (symptom, part)) {
                return Some(Tie::SharesRoot);
            }
            follows((lead.symptom, own), (symptom, part)).then_some(Tie::Follows)
        });
        let accompanies = self.is_accompanied_by(symptom, part);
        ties.max()?.or(accompanies.then_some(Tie::Accompanies))
    }

    fn is_accompanied_by(&self, symptom: Symptom, part: &SymptomPart) -> bool {
        let lead = self.lead();
        match [lead.symptom.class(), symptom.class()] {
            [_, Class::Sign] => self.shares_victim(part) || part.producers().next().is_none(),
            // Misplaced keys are also read out of order, and skew their partitions.
            [Class::Keys, Class::Keys] => !are_strangers(lead.main(), part),
            [Class::Keys, Class::Risk] => lead.shares_victim(part),
            // A rising backlog is the other side of a client's delays at that time.
            [
                Class::Delivery | Class::Blocked | Class::Delay,
                Class::Delay,
            ] => {
                let is_ending = |it| matches!(it, Symptom::Ending(_));
                let harms = self.harms.iter();
                let backlogs = harms.filter(|it| is_ending(it.symptom) || is_ending(symptom));
                backlogs.flat_map(|it| &it.parts).any(|own| {
                    own.shares_victim(part) && part.first <= own.last && own.first <= part.last
                })
            }
            _ => false,
        }
    }
}

/// A part with its symptom.
type Observed<'a> = (Symptom, &'a SymptomPart);

/// Whether both are about one kind of subject, such as producers, and have none in common.
fn are_strangers(one: &SymptomPart, other: &SymptomPart) -> bool {
    let kind = |it: &SymptomPart| it.victims.first().map(discriminant);
    kind(one) == kind(other) && !one.shares_victim(other)
}

fn shares_root((own_symptom, own): Observed<'_>, (symptom, part): Observed<'_>) -> bool {
    let is_same_symptom = own_symptom == symptom;
    match [own, part].map(|it| it.cause.command().map(|(_, step)| repair_of(step))) {
        // Each group has its own members, so only a command can slow two of them.
        [None, None]
            if symptom.class() == Class::Delay
                && matches!(part.victims[..], [Subject::Group(_)])
                && are_strangers(own, part) =>
        {
            false
        }
        _ if own.cause.has_root_of(&part.cause) => true,
        [None, None] => is_same_symptom && matches!(symptom, Symptom::Warning(_)),
        // Faults of one kind, as in a rolling restart, have one fix. Each setting has its own.
        [one, other] => {
            is_same_symptom
                && one == other
                && one != Some(Remedy::RollBack)
                && own.shares_victim(part)
        }
    }
}

fn follows((own_symptom, own): Observed<'_>, (symptom, part): Observed<'_>) -> bool {
    match part.cause.mechanisms().next_back() {
        _ if part.cause.command().is_some() => false,
        None => Class::Delivery < symptom.class() || !are_strangers(own, part),
        _ if are_strangers(own, part) => false,
        // A process that has ended by itself did so at an error.
        Some(Mechanism::Stopped) if matches!(own_symptom, Symptom::Records(_)) => true,
        Some(root) => own.cause.has(root),
    }
}

/// Whether the last of the findings has too little in this part for a problem of its own.
fn is_negligible(
    part: &SymptomPart,
    findings: &[Finding],
    has_problem: bool,
    now: SimTime,
) -> bool {
    let [earlier @ .., finding] = findings else {
        return true;
    };
    let dwarfs = |it: &SymptomPart| {
        !it.is_intended
            && !it.is_minor()
            && it.shares_victim(part)
            && part.amount * PARTS < it.amount
    };

    match finding.symptom.class() {
        _ if part.fails_expectation() => false,
        _ if part.cause.command().is_none() && finding.parts.iter().any(dwarfs) => true,
        // Beside a real problem, a risk that has passed is negligible.
        Class::Risk => has_problem && part.last < now,
        // A process that was stopped on purpose is not expected to make progress.
        Class::Sign if has_problem && part.cause.has(Mechanism::Stopped) => true,
        Class::Sign => earlier.iter().any(|it| it.role == Role::Intended),
        Class::Expectation => {
            let mut parts = earlier.iter().flat_map(|it| &it.parts);
            parts.any(SymptomPart::fails_expectation)
        }
        _ => false,
    }
}

/// The problems of findings that are in the order of their classes. Both the problems and their
/// harms are in the order in which they were found.
pub(super) fn group(findings: &[Finding], now: SimTime) -> Vec<Problem> {
    let mut problems: Vec<Problem> = Vec::new();
    for (position, finding) in findings.iter().enumerate() {
        let mut negligible = Vec::new();
        for index in finding.worst_first() {
            let part = &finding.parts[index];
            if part.is_intended {
                continue;
            }

            let has_problem = !problems.is_empty();
            let tied = problems.iter_mut().filter_map(|it| {
                let closeness = (it.tie(finding.symptom, part)?, it.shares_victim(part));
                Some((closeness, it))
            });
            match tied.max_by_key(|(closeness, _)| *closeness) {
                Some((_, problem))
                    if !part.is_minor() || problem.takes_any_amount(finding.symptom, part) =>
                {
                    problem.add(ProblemHarm::of(finding, index));
                }
                _ if part.is_minor() => negligible.push(part),
                _ if is_negligible(part, &findings[..=position], has_problem, now) => {
                    negligible.push(part);
                }
                _ => problems.push(Problem {
                    harms: vec![ProblemHarm::of(finding, index)],
                }),
            }
        }
        complete_amounts(&mut problems, finding, &negligible);
    }
    problems
}

/// Adds each negligible part to the first harm that has all its victims, so that the amounts agree
/// with the summary's.
fn complete_amounts(problems: &mut [Problem], finding: &Finding, negligible: &[&SymptomPart]) {
    let all = problems.iter_mut().flat_map(|it| &mut it.harms);
    let mut harms: Vec<_> = all.filter(|it| it.symptom == finding.symptom).collect();
    for part in negligible {
        if let Some(harm) = harms.iter_mut().find(|it| it.has_victims_of(part)) {
            harm.amount += part.amount;
        }
    }

    // Rounded shares need not add up to the whole.
    let sum: u64 = finding.parts.iter().map(|it| it.amount).sum();
    for harm in harms {
        if sum <= harm.amount || finding.amount < harm.amount {
            harm.amount = finding.amount;
        }
    }
}
