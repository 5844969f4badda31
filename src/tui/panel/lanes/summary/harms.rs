//! The harmed records so far, by outcome, for the summary's lane and the figures of a demo.

use std::cmp::Reverse;

use crate::compact::Sort;
use crate::insight::comparison::Measure;
use crate::insight::measurement::accounts::ProducerAccount;
use crate::insight::measurement::history::History;
use crate::insight::measurement::impact::Impact;
use crate::text::number;
use crate::tui::scene::Scene;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    Measured(Measure),
    /// They wait in the application.
    Queued,
    /// A consumer group has passed over them.
    Skipped,
    /// The run has ended without their result.
    Pending,
    Late,
}

impl Outcome {
    pub(crate) fn label(self) -> String {
        match self {
            Self::Measured(measure) => measure.label().to_string(),
            Self::Queued => "not yet sent".to_owned(),
            Self::Skipped => "skipped".to_owned(),
            Self::Pending => "pending".to_owned(),
            Self::Late => "late".to_owned(),
        }
    }
}

pub(crate) struct Harms {
    /// The lost records first, and then the most frequent. No count is zero.
    pub(crate) counts: Vec<(Outcome, u64)>,
    pub(crate) impact: Impact,
    /// The sum of all producers' accounts.
    pub(super) total: ProducerAccount,
}

impl Harms {
    pub(crate) fn read(scene: &Scene<'_>, history: &History) -> Self {
        let session = scene.session;
        let (total, impact) = total_account(scene, history);
        let late = history.producers.values().map(|it| it.late).sum();
        let backlogged = history.producers.values().map(|it| it.backlogged).sum();
        let deleted = session.simulation().records_deleted();
        // Until the run ends, a pending record is only late, and a queued one can still be sent.
        let (pending, queued) = if session.is_over() {
            (total.unsettled, 0)
        } else {
            (0, total.queued)
        };
        let is_gone = deleted + history.skipped + history.repeated + pending > 0;

        let mut measured = [
            (Measure::Lost, total.lost),
            (Measure::Failed, total.failed),
            (Measure::NeverSent, total.never_sent - queued),
            (Measure::Refused, total.refusals),
            (Measure::Abandoned, total.abandoned),
            (Measure::Duplicated, total.duplicated),
            (Measure::Repeated, history.repeated),
            (Measure::Reordered, total.reordered),
            (Measure::Deleted, deleted),
            (Measure::Aborted, total.aborted),
            (Measure::AtRisk, total.at_risk),
        ];
        measured.stable_sort_by_key(|&(measure, count)| (measure != Measure::Lost, Reverse(count)));
        let measured = measured.map(|(measure, count)| (Outcome::Measured(measure), count));
        let others = [
            (Outcome::Skipped, history.skipped),
            (Outcome::Pending, pending),
            (Outcome::Queued, queued),
            (Outcome::Late, late),
            (Outcome::Measured(Measure::Backlogged), backlogged),
        ];

        let counts = measured.into_iter().chain(others);
        Self {
            counts: counts.filter(|&(_, count)| count > 0).collect(),
            impact: impact.max(Impact::of(is_gone, late + backlogged > 0)),
            total,
        }
    }

    /// Such as `9 lost`.
    pub(super) fn clauses(&self) -> Vec<String> {
        let clause = |&(outcome, count): &(Outcome, u64)| {
            format!("{} {}", number::count(count), outcome.label())
        };
        self.counts.iter().map(clause).collect()
    }
}

/// The sum of all producers' accounts, and the worst impact of one. A fleet has those of the last
/// sample until it ends.
fn total_account(scene: &Scene<'_>, history: &History) -> (ProducerAccount, Impact) {
    let session = scene.session;
    if scene.is_fleet() && !session.is_over() {
        return (history.account, history.account_impact);
    }

    let mut total = ProducerAccount::default();
    let mut impact = Impact::None;
    for producer in session.simulation().exact_producers() {
        let account = session.accounts().producer(producer);
        impact = impact.max(account.impact());
        total += account;
    }
    (total, impact)
}
