//! Which harm describes a problem, and which of two problems is worse.

use std::cmp::Reverse;

use super::{Amounts, Class, Problem, ProblemHarm, Symptom, SymptomPart};
use crate::compact::Sort;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::warning::WarningKind;
use crate::insight::diagnosis::why::Mechanism;
use crate::insight::measurement::accounts::thresholds::{IN_HAND_MAX, STALL};
use crate::sim::command::Command;

/// A client's duplicates rank with a shortfall of this many times as many records.
const DWARFS: u64 = 100;

/// Greater is worse. The fields decide in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Severity {
    is_loss: bool,
    fails_expectation: bool,
    level: Level,
    records: u64,
}

/// The kinds of harm, the worst last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Level {
    None,
    /// The work that a process had in hand when it ended.
    Unfinished,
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
        let level = match (symptom, symptom.class()) {
            (_, Class::Loss) => Level::Loss,
            _ if part.cause.has(Mechanism::Hanging) => Level::Loss,
            _ if part.cause.has(Mechanism::HeldRecords) => Level::Failure,
            (Symptom::Records(Measure::Reordered), _) => Level::Shortfall,
            (Symptom::Records(Measure::Failed | Measure::Refused), _) | (_, Class::Integrity) => {
                Level::Failure
            }
            // A process that was stopped on purpose is not expected to send.
            (Symptom::Unsent | Symptom::Stuck, _)
                if part.cause.mechanisms().eq([Mechanism::Stopped]) =>
            {
                Level::None
            }
            (_, Class::Delivery | Class::Keys) => Level::Shortfall,
            (_, Class::Blocked | Class::Delay) => Level::Delay,
            (_, Class::Risk | Class::Expectation | Class::Sign) => Level::None,
        };
        Self {
            is_loss: level == Level::Loss,
            fails_expectation: part.fails_expectation(),
            level,
            records: if level == Level::None { 0 } else { records },
        }
    }

    /// The rank of duplicates in a run whose largest shortfall has this many records.
    fn beside(mut self, shortfall: u64) -> Self {
        if self.records <= shortfall / DWARFS {
            self.level = self.level.min(Level::Shortfall);
        }
        self
    }
}

impl ProblemHarm {
    /// A warning's amount is a time, so its measure gives the records.
    fn severity(&self, amounts: &Amounts) -> Severity {
        let records = match (self.symptom, self.symptom.measure()) {
            (Symptom::Warning(_), Some(measure)) => amounts.total(measure),
            _ => self.main().amount,
        };
        self.with_records(records)
    }

    fn with_records(&self, records: u64) -> Severity {
        let mut severity = Severity::of(self.symptom, self.main(), records);
        if self.symptom == Symptom::Records(Measure::Abandoned) && self.amount <= IN_HAND_MAX {
            severity.level = Level::Unfinished;
        }
        severity
    }

    /// Whether it counts records that a running producer did not deliver.
    pub(crate) fn is_undelivered(&self) -> bool {
        self.symptom.class() == Class::Delivery && Level::Unfinished < self.level()
    }

    /// Whether it needs a fault to strike at the right instant, so that any change can hide it.
    pub(crate) fn depends_on_timing(&self) -> bool {
        self.symptom.is_left_to_chance() || self.main().cause.has(Mechanism::Hanging)
    }

    /// What a crash finds in flight depends on the instant, so it describes a problem last.
    fn level(&self) -> Level {
        match (self.symptom, self.main().cause.command()) {
            (
                Symptom::Records(Measure::Abandoned | Measure::Aborted),
                Some((_, Command::Producer(..))),
            ) if !self.main().cause.has(Mechanism::HeldRecords) => Level::Unfinished,
            _ => self.with_records(0).level,
        }
    }
}

/// Puts the worst first, among the problems and among the harms of each.
pub(super) fn sort(problems: &mut [Problem], amounts: &Amounts) {
    for problem in &mut *problems {
        // A rebalance does not describe a lag that was growing before it.
        let mut harms = problem.harms.iter();
        let lag = harms.find(|it| it.symptom == Symptom::Warning(WarningKind::LagGrows));
        let lag = lag.map(|it| it.main().first + STALL);
        problem.harms.stable_sort_by_key(|it| {
            let follows_lag = it.symptom == Symptom::Warning(WarningKind::RebalanceStalls)
                && lag.is_some_and(|lag| lag < it.main().first);
            Reverse((
                it.level() == Level::Loss,
                it.main().fails_expectation(),
                it.level(),
                !follows_lag,
            ))
        });
    }

    let harms = problems.iter().flat_map(|it| &it.harms);
    let shortfalls = harms
        .map(|it| it.severity(amounts))
        .filter(|it| it.level == Level::Shortfall);
    let shortfall = shortfalls.map(|it| it.records).max().unwrap_or(0);
    let severity = |harm: &ProblemHarm| match harm.symptom {
        Symptom::Records(Measure::Duplicated) => harm.severity(amounts).beside(shortfall),
        _ => harm.severity(amounts),
    };
    problems.stable_sort_by_cached_key(|problem| {
        let worst = problem.harms.iter().map(severity).max();
        Reverse((worst, severity(problem.lead())))
    });
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::diagnosis::triage::size::Size;
    use crate::insight::diagnosis::why::{Explanation, Link};

    const LOST: Symptom = Symptom::Records(Measure::Lost);
    const FAILED: Symptom = Symptom::Records(Measure::Failed);
    const LAG: Symptom = Symptom::Warning(WarningKind::LagGrows);

    fn part(root: Mechanism) -> SymptomPart {
        let link = Link::new(None, String::new());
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
    fn a_hundred_times_as_many_unsent_records_outrank_duplicates() {
        let any = part(Mechanism::Failover);
        let unsent = Severity::of(Symptom::Unsent, &any, 1_000);
        let duplicates =
            |records| Severity::of(Symptom::Records(Measure::Duplicated), &any, records);
        assert!(duplicates(10).beside(1_000) < unsent && unsent < duplicates(11).beside(1_000));
    }

    #[test]
    fn the_kind_of_harm_ranks_before_its_amount() {
        let any = part(Mechanism::Failover);
        let worst_first = [
            Severity::of(LOST, &any, 2),
            Severity::of(LAG, &part(Mechanism::Hanging), 1),
            Severity::of(Symptom::Late, &expected(Mechanism::Failover), 1),
            Severity::of(
                Symptom::Records(Measure::Abandoned),
                &part(Mechanism::HeldRecords),
                40,
            ),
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
}
