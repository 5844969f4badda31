//! The closing figures of a demo. Each is a value that the lanes show for the whole run.

use crate::compact::Sort;
use crate::experiment::effects::{MeasuredChange, Role};
use crate::insight::comparison::Measure;
use crate::insight::measurement::impact::{Impact, Track};
use crate::insight::observation::events::message::count;
use crate::text::number;
use crate::text::strings::listed;
use crate::tui::panel::lanes::summary::harms::{Harms, Outcome};
use crate::tui::scene::Scene;

/// Any change of timing can alter a figure by up to this factor.
const CHANCE: f64 = 1.1;
/// Pending records that are less than 1/N of another harm only show where the run was cut off.
const PENDING_PARTS: u64 = 100;
/// A backlog of fewer seconds of its traffic is too flat to see.
const BEHIND_MIN: f64 = 1.0;

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Records(Outcome),
    Latency,
    Unread,
    ReadersWait,
}

/// What a run has cost.
pub(super) struct Figures(Vec<Figure>);

struct Figure {
    kind: Kind,
    amount: f64,
    /// Whether its lane has a colour.
    is_notable: bool,
}

impl Kind {
    fn label(self) -> String {
        match self {
            Self::Records(outcome) => outcome.label(),
            Self::Latency => "peak latency".to_owned(),
            Self::Unread => "peak unread".to_owned(),
            Self::ReadersWait => "readers' wait".to_owned(),
        }
    }

    fn show(self, amount: f64) -> String {
        match self {
            Self::Records(_) | Self::Unread => number::signed_count(amount),
            Self::Latency | Self::ReadersWait => number::latency(amount),
        }
    }
}

impl Figures {
    pub(super) fn read(scene: &Scene<'_>) -> Self {
        let Some(history) = scene.history() else {
            return Self(Vec::new());
        };
        let figure = |kind, amount, is_notable| Figure {
            kind,
            amount,
            is_notable,
        };
        let has_impact = |track: &Track| track.periods.worst() != Impact::None;
        let counts = Harms::read(scene, history).counts;
        let most = counts.iter().map(|it| it.1).max().unwrap_or(0);
        let counts = counts.iter().map(|&(it, count)| {
            let is_notable = it != Outcome::Pending || most <= PENDING_PARTS * count;
            figure(Kind::Records(it), count as f64, is_notable)
        });
        let transactions = scene.session.insight().transaction_history();
        let wait = transactions.longest_wait(scene.now()).as_seconds();
        let peaks = [
            figure(Kind::ReadersWait, wait, wait > 0.0),
            figure(
                Kind::Latency,
                history.most_latency().value,
                has_impact(&history.latency),
            ),
            figure(
                Kind::Unread,
                history.most_unread.value,
                has_impact(&history.unread) && BEHIND_MIN <= history.unread.series.total().max,
            ),
        ];
        Self(counts.chain(peaks).collect())
    }

    fn notable(&self) -> impl Iterator<Item = &Figure> {
        self.0.iter().filter(|it| it.is_notable)
    }

    fn amount(&self, kind: Kind) -> f64 {
        let found = self.0.iter().find(|it| it.kind == kind);
        found.map_or(0.0, |it| it.amount)
    }

    /// The last caption of a single run.
    pub(super) fn caption(&self) -> String {
        let clause = |it: &Figure| {
            let amount = it.kind.show(it.amount);
            match it.kind {
                Kind::Records(outcome) => {
                    format!("{} {}", count(it.amount as u64, "record"), outcome.label())
                }
                Kind::Latency => format!("a latency of up to {amount}"),
                Kind::Unread => format!("a peak of {amount} unread records"),
                Kind::ReadersWait => format!("readers waiting for up to {amount}"),
            }
        };
        let clauses: Vec<_> = self.notable().map(clause).collect();
        let clauses: Vec<_> = clauses.iter().map(String::as_str).collect();
        let is_harmed = self.notable().any(|it| matches!(it.kind, Kind::Records(_)));
        match (listed(&clauses, "and"), is_harmed) {
            (all, true) => format!("Result: {all}."),
            _ if clauses.is_empty() => "Result: no record was harmed or late.".to_owned(),
            (all, false) => format!("Result: no record was harmed, with {all}."),
        }
    }

    /// The kinds that either run has, and that differ by more than chance.
    fn differing(&self, after: &Self) -> Vec<Kind> {
        let mut kinds = Vec::new();
        for Figure { kind, .. } in self.notable().chain(after.notable()) {
            let [old, new] = [self, after].map(|it| it.amount(*kind));
            if CHANCE * old.min(new) < old.max(new) && !kinds.contains(kind) {
                kinds.push(*kind);
            }
        }
        kinds
    }

    pub(super) fn differs_in_harm(&self, after: &Self) -> bool {
        let mut kinds = self.differing(after).into_iter();
        kinds.any(|it| matches!(it, Kind::Records(_)))
    }

    /// A clause for each figure that differs, the gains first. Of the measured `effects`, a
    /// lesson's own measure leads. Last come a price that no figure has and the harms that remain.
    pub(super) fn changes(
        &self,
        after: &Self,
        effects: &[MeasuredChange],
        arrow: &str,
    ) -> Vec<String> {
        let aim = effects
            .iter()
            .find(|it| it.role == Role::Aim && it.measure.is_none());
        let price = effects
            .iter()
            .find(|it| it.role == Role::Price && !it.measure.is_some_and(has_figure));
        let row =
            |it: &MeasuredChange| (it.is_adverse, it.label.replace('`', ""), it.shown.clone());

        let mut rows = Vec::new();
        for kind in self.differing(after) {
            let amounts = [self, after].map(|it| it.amount(kind));
            if aim.is_none_or(|it| it.amounts != amounts.map(Some)) {
                rows.push((
                    amounts[0] < amounts[1],
                    kind.label(),
                    amounts.map(|it| kind.show(it)),
                ));
            }
        }
        rows.stable_sort_by_key(|it| it.0);
        let rows = aim.map(row).into_iter().chain(rows).chain(price.map(row));
        let clause = |(is_worse, label, [old, new]): (bool, String, [String; 2])| {
            if is_worse {
                format!("{label} {old} {arrow} {new} (worse)")
            } else {
                format!("{label} {old} {arrow} `{new}`")
            }
        };
        let mut clauses: Vec<_> = rows.map(clause).collect();
        if !clauses.is_empty() {
            let differing = self.differing(after);
            let harms = after
                .notable()
                .filter(|it| matches!(it.kind, Kind::Records(_)));
            let left = harms.filter(|it| !differing.contains(&it.kind));
            clauses.extend(
                left.map(|it| format!("{} still {}", it.kind.label(), it.kind.show(it.amount))),
            );
        }
        clauses
    }
}

/// Whether a figure stands for this measure of a report, which counts in another way.
const fn has_figure(measure: Measure) -> bool {
    use Measure::{BacklogWait, Backlogged, Lag, Late, Latency, PeakLag, ReadersBlocked};
    matches!(
        measure,
        Late | Backlogged | BacklogWait | Latency | Lag | PeakLag | ReadersBlocked
    )
}
