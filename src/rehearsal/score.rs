//! Computes the deductions from a rehearsal's score, and its error budget.
//!
//! A win scores [`FULL`] points, less deductions for hints, missed requirements, error budget used
//! and time to mitigate. A loss scores 0.

use serde::Serialize;

use crate::insight::observation::events::message;
use crate::insight::observation::ledger::Account;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::number;

use super::playbook::Objective;

/// Points of a perfect win.
pub(crate) const FULL: u32 = 100;
/// Points deducted for each hint.
const HINT: u32 = 5;
/// Points deducted for each requirement whose time limit expired.
const MISSED: u32 = 10;
/// Points deducted for using the whole error budget. Exceeding it costs no more.
const BUDGET: u32 = 20;
/// Points deducted for mitigating only at the deadline.
const TIME: u32 = 20;

/// The error budget of a service level objective, and its use.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Budget {
    /// Records that the application wanted to send.
    pub records: u64,
    /// Records that were refused, failed, lost, abandoned or late, or that the operator kept from
    /// being sent.
    pub bad: u64,
    /// The number of bad records that the objective allows.
    pub allowed: f64,
}

impl Budget {
    /// The budget of `account`, of which `late` records were acknowledged too late, or have waited
    /// for too long already.
    pub(super) fn of(objective: Objective, account: &Account, late: u64) -> Self {
        let tally = &account.tally;
        let records = account.sent + tally.refused;
        let lost = tally.acknowledged_lost + tally.abandoned_absent;
        let bad = tally.refused + tally.failed() + lost + late;
        Self::new(objective, records, bad)
    }

    fn new(objective: Objective, records: u64, bad: u64) -> Self {
        let share_bad = f64::from(1_000_000 - objective.share_ppm.min(1_000_000)) / 1e6;
        Self {
            records,
            bad,
            allowed: records as f64 * share_bad,
        }
    }

    /// This budget with the records that the operator has kept from being sent, all of them bad.
    pub(crate) fn with_unsent(self, objective: Objective, unsent: u64) -> Self {
        Self::new(objective, self.records + unsent, self.bad + unsent)
    }

    /// The fraction of the budget used; above 1 if it is exceeded.
    pub(crate) fn used(&self) -> f64 {
        if self.bad == 0 {
            return 0.0;
        }
        self.bad as f64 / self.allowed.max(f64::MIN_POSITIVE)
    }
}

/// The inputs from which deductions are computed.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) struct Costs {
    /// The number of hints taken.
    pub(super) hints: u32,
    /// The number of requirements whose time limit expired.
    pub(super) missed: u32,
    /// The error budget, if the scenario has an objective.
    pub(super) budget: Option<Budget>,
    /// The times of the first page, the mitigation and the deadline.
    pub(super) times: Option<(SimTime, SimTime, SimTime)>,
}

/// One deduction from the score.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Item {
    /// The reason for the deduction.
    pub what: String,
    /// The points deducted.
    pub points: u32,
}

/// The score of a win with these deductions.
pub(super) fn of_win(deductions: &[Item]) -> u32 {
    FULL.saturating_sub(deductions.iter().map(|it| it.points).sum())
}

/// The deductions for hints, missed requirements, the error budget and time.
pub(super) fn deductions(costs: &Costs) -> Vec<Item> {
    let mut deductions = Vec::new();
    let mut cost = |what: String, points: u32| {
        if 0 < points {
            deductions.push(Item { what, points });
        }
    };
    let counted = |count: u32, what| message::count(u64::from(count), what);
    cost(counted(costs.hints, "hint"), costs.hints * HINT);
    let missed = counted(costs.missed, "missed requirement");
    cost(missed, costs.missed * MISSED);
    if let Some(budget) = costs.budget {
        let used = budget.used();
        let points = (used.min(1.0) * f64::from(BUDGET)).ceil() as u32;
        cost(
            format!("{:.0}% of the error budget used", used * 100.0),
            points,
        );
    }
    if let Some((page, mitigated, deadline)) = costs.times {
        let share = |span: SimSpan| {
            let whole = deadline.since(page).as_seconds();
            if whole <= 0.0 {
                0.0
            } else {
                span.as_seconds() / whole
            }
        };
        let taken = mitigated.since(page);
        let points = (share(taken).min(1.0) * f64::from(TIME)).round() as u32;
        let taken = number::seconds(taken.as_seconds());
        cost(format!("{taken} from page to mitigation"), points);
    }
    deductions
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::observation::ledger::Tally;

    #[test]
    fn the_error_budget_counts_lost_failed_refused_and_late_records() {
        let tally = Tally {
            acknowledged_present: 9_000,
            acknowledged_lost: 1,
            failed_absent: 2,
            refused: 3,
            ..Tally::default()
        };
        let objective = Objective {
            share_ppm: 999_000,
            within: SimSpan::from_seconds(2),
        };
        let budget = Budget::of(objective, &Account::new(tally, 9_997), 4);
        assert_eq!((budget.records, budget.bad), (10_000, 10));
        assert!((budget.used() - 1.0).abs() < 1e-9);
    }

    #[test]
    fn the_score_of_a_win_drops_with_hints_misses_and_time() {
        assert_eq!(deductions(&Costs::default()), []);
        assert_eq!(of_win(&[]), FULL);
        let page = SimTime::from_seconds(10);
        let slow = deductions(&Costs {
            hints: 2,
            missed: 1,
            times: Some((page, SimTime::from_seconds(60), SimTime::from_seconds(110))),
            ..Costs::default()
        });
        assert_eq!(of_win(&slow), FULL - 2 * HINT - MISSED - TIME / 2);
        let worst = deductions(&Costs {
            hints: 40,
            ..Costs::default()
        });
        assert_eq!(of_win(&worst), 0);
    }
}
