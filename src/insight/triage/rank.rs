//! Which problem accounts for a symptom, and which of two problems is worse.

use super::{Class, Finding, Symptom, SymptomPart};
use crate::insight::comparison::Measure;
use crate::insight::why::Mechanism;

/// Greater is worse. The fields decide in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Severity {
    fails_expectation: bool,
    harm: Harm,
    records: u64,
}

/// The kinds of harm, the worst last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Harm {
    None,
    /// Records are written or read late.
    Delay,
    /// Records are not where readers expect them, or did not arrive although no error was reported.
    Shortfall,
    /// Records failed, were refused, or are stored twice.
    Failure,
    /// Acknowledged records are gone, or can never be read.
    Loss,
}

impl Severity {
    pub(super) fn of(symptom: Symptom, part: &SymptomPart, records: u64) -> Self {
        let harm = match (symptom, symptom.class()) {
            (_, Class::Loss) => Harm::Loss,
            _ if part.cause.has(Mechanism::Hanging) => Harm::Loss,
            (Symptom::Records(Measure::Reordered), _) => Harm::Shortfall,
            (Symptom::Records(Measure::Failed | Measure::Refused), _) | (_, Class::Integrity) => {
                Harm::Failure
            }
            // A process that was stopped on purpose is not expected to send.
            (Symptom::Unsent | Symptom::Stuck, _)
                if part.cause.mechanisms().eq([Mechanism::Stopped]) =>
            {
                Harm::None
            }
            (_, Class::Delivery | Class::Keys) => Harm::Shortfall,
            (_, Class::Blocked | Class::Delay) => Harm::Delay,
            (_, Class::Risk | Class::Expectation | Class::Sign) => Harm::None,
        };
        Self {
            fails_expectation: part.fails_expectation(),
            harm,
            records: if harm == Harm::None { 0 } else { records },
        }
    }
}

impl Finding {
    /// Whether a less severe finding with the same root belongs to this problem. A fault only
    /// triggers loss and duplicates, so their fix differs from that of failures.
    pub(crate) fn subsumes(&self, lesser: &Self) -> bool {
        let [own, other] = [self, lesser].map(|it| it.symptom.class());
        let has_own_fix = own.min(other) <= Class::Integrity && other <= Class::Delivery;
        !has_own_fix && !lesser.main().fails_expectation()
    }

    /// Whether this problem accounts for a part of a symptom of the same or a later class.
    pub(crate) fn covers(&self, symptom: Symptom, part: &SymptomPart) -> bool {
        let main = self.main();
        let own_class = self.symptom.class();
        let shares_victim = part.victims.iter().any(|it| main.victims.contains(it));
        // Its explanation would not say why the expectation has failed.
        if part.fails_expectation()
            && !main.fails_expectation()
            && !(own_class == Class::Delivery && shares_victim)
        {
            return false;
        }
        // A client's rising backlog and its other delays at that time are one problem.
        if [symptom, self.symptom]
            .iter()
            .any(|it| matches!(it, Symptom::Ending(_)))
            && symptom.class() == Class::Delay
            && matches!(own_class, Class::Delivery | Class::Blocked | Class::Delay)
            && self.parts.iter().any(|it| {
                it.victims.contains(&part.victims[0])
                    && part.first <= it.last
                    && it.first <= part.last
            })
        {
            return true;
        }
        // A process that has ended by itself did so at an error.
        let is_effect = |it| {
            main.cause.has(it)
                || (it == Mechanism::Stopped && matches!(self.symptom, Symptom::Records(_)))
        };
        let is_related = main.cause.has_root_of(&part.cause)
            || (part.cause.command().is_none()
                && part.cause.mechanisms().next_back().is_none_or(is_effect));
        match symptom.class() {
            Class::Sign => self.symptom != Symptom::Expectations,
            Class::Loss | Class::Expectation => false,
            // Keys that are misplaced also skew their partitions.
            Class::Keys | Class::Risk if own_class == Class::Keys => {
                is_related || symptom.class() == Class::Keys || part.victims == main.victims
            }
            Class::Delay | Class::Risk => is_related,
            // Between other classes, the severity decides which one describes the problem.
            class => is_related && class == own_class,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::triage::Role;
    use crate::insight::triage::size::Size;
    use crate::insight::warning::WarningKind;
    use crate::insight::why::{Explanation, Link};

    const LOST: Symptom = Symptom::Records(Measure::Lost);
    const FAILED: Symptom = Symptom::Records(Measure::Failed);
    const LAG: Symptom = Symptom::Warning(WarningKind::LagGrows);

    fn part(root: Mechanism) -> SymptomPart {
        let link = Link {
            at: None,
            text: String::new(),
        };
        SymptomPart {
            cause: Explanation::default().after(root, link),
            ..SymptomPart::default()
        }
    }

    fn expected(root: Mechanism) -> SymptomPart {
        SymptomPart {
            size: Size::FailsExpectation,
            ..part(root)
        }
    }

    #[test]
    fn the_kind_of_harm_ranks_before_its_amount() {
        let any = part(Mechanism::Failover);
        let worst_first = [
            Severity::of(Symptom::Late, &expected(Mechanism::Failover), 1),
            Severity::of(LOST, &any, 2),
            Severity::of(LAG, &part(Mechanism::Hanging), 1),
            Severity::of(Symptom::Records(Measure::Refused), &any, 30),
            Severity::of(Symptom::Records(Measure::Duplicated), &any, 20),
            Severity::of(FAILED, &any, 10),
            Severity::of(Symptom::Unsent, &any, 1_000),
            Severity::of(Symptom::Records(Measure::Reordered), &any, 900),
            Severity::of(LAG, &any, 2_000_000),
            Severity::of(Symptom::Late, &any, 1_000_000),
            Severity::of(Symptom::Unsent, &part(Mechanism::Stopped), 9_000_000),
        ];
        assert!(worst_first.is_sorted_by(|a, b| a > b), "{worst_first:#?}");
    }

    #[test]
    fn a_problem_covers_the_lesser_symptoms_of_its_root() {
        let same = part(Mechanism::SharedId);
        let other = part(Mechanism::Linger);
        for (first, later, its_part, is_covered) in [
            (FAILED, Symptom::Records(Measure::Aborted), &same, true),
            (FAILED, Symptom::Late, &same, true),
            (FAILED, LAG, &same, true),
            (FAILED, Symptom::Unsent, &part(Mechanism::Stopped), true),
            (FAILED, Symptom::Unsent, &other, false),
            (FAILED, Symptom::Late, &other, false),
            (LOST, FAILED, &same, false),
            (LOST, Symptom::Late, &same, true),
            (LOST, Symptom::Late, &expected(Mechanism::SharedId), false),
        ] {
            let problem = Finding {
                symptom: first,
                amount: 1,
                role: Role::Problem,
                parts: vec![same.clone()],
                main: 0,
                notes: Vec::new(),
            };
            assert_eq!(
                problem.covers(later, its_part),
                is_covered,
                "{first:?}, {later:?}"
            );
        }
    }
}
