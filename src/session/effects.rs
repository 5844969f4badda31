//! The effects of a change, in the order of the before-and-after table: the problem that it
//! addressed, new harm to records, its largest price, and the rest.

use super::Session;
use crate::compact::Sort;
use crate::insight::comparison::{Change, Measure, brief_changes};
use crate::insight::judge::gauge::Gauge;
use crate::insight::triage::{Amounts, Symptom};
use crate::insight::warning::WarningKind;
use crate::text::number;
use crate::text::strings::escaped;

/// An effect is large from this ratio between its two values on.
const LARGE: f64 = 1.5;

/// A value in two runs.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct MeasuredChange {
    /// Escaped for a terminal.
    pub(crate) label: String,
    /// With their units.
    pub(crate) shown: [String; 2],
    /// `None` for what has no size, such as a time or a verdict.
    pub(crate) amounts: [Option<f64>; 2],
    pub(crate) measure: Option<Measure>,
    pub(crate) is_worse: bool,
    pub(crate) role: Role,
}

/// In the order of the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Role {
    Aim,
    /// Records fare worse. This is never left out.
    Harm,
    Price,
    Other,
    /// It is small, or mostly follows from another effect.
    Detail,
}

/// What a change may have addressed.
#[derive(Clone, Copy, Default)]
pub(crate) struct Aim<'a> {
    /// The index of the lesson's measure that a suggestion names. It is always listed.
    pub(crate) promised: Option<usize>,
    /// Those of the first run, the worst first.
    pub(crate) problems: &'a [Symptom],
}

impl MeasuredChange {
    fn of(change: &Change) -> Self {
        use Measure::{
            Blocked, BufferFull, Commits, Consumed, Lag, Pending, Requests, Skew, Written,
        };
        let measure = change.measure();
        let amounts = change
            .values()
            .filter(|_| measure != Some(BufferFull))
            .unwrap_or_default();
        Self {
            label: change.label(),
            shown: change.phrases(),
            amounts,
            measure,
            is_worse: change.is_worse(),
            role: match measure {
                Some(it) if change.is_worse() && it.is_harm() => Role::Harm,
                Some(BufferFull | Pending | Consumed | Commits) => Role::Detail,
                Some(Blocked) if change.is_better() => Role::Detail,
                Some(Lag | Requests | Written) if !is_large(amounts) => Role::Detail,
                Some(Skew) if change.is_better() && !is_large(amounts) => Role::Detail,
                _ => Role::Other,
            },
        }
    }

    const fn aim(label: String, shown: [String; 2], amounts: [Option<f64>; 2]) -> Self {
        Self {
            label,
            shown,
            amounts,
            measure: None,
            is_worse: false,
            role: Role::Aim,
        }
    }

    /// `lost 144 → 0`.
    pub(crate) fn text(&self, arrow: &str) -> String {
        format!("{} {} {arrow} {}", self.label, self.shown[0], self.shown[1])
    }
}

fn is_large(amounts: [Option<f64>; 2]) -> bool {
    matches!(amounts, [Some(a), Some(b)] if LARGE * a.min(b) <= a.max(b))
}

/// All differences between two runs so far.
pub(crate) fn between(runs: [&Session; 2], aim: Aim<'_>) -> Vec<MeasuredChange> {
    of_changes(
        brief_changes(&runs[0].summary(), &runs[1].summary()),
        runs,
        aim,
    )
}

/// [`between`] for a caller that has the [`brief_changes`] of the runs.
pub(crate) fn of_changes(
    mut changes: Vec<Change>,
    runs: [&Session; 2],
    aim: Aim<'_>,
) -> Vec<MeasuredChange> {
    let mut lead = of_lesson(runs, aim.promised, &mut changes);
    let mut take_gain = |is_wanted: &dyn Fn(&MeasuredChange) -> bool| {
        let index = changes
            .iter()
            .position(|it| it.is_better() && is_wanted(&MeasuredChange::of(it)))?;
        Some(MeasuredChange {
            role: Role::Aim,
            ..MeasuredChange::of(&changes.remove(index))
        })
    };
    for &problem in aim.problems {
        lead = lead
            .or_else(|| take_gain(&|it| it.measure == problem.measure()))
            .or_else(|| of_symptom(runs, problem));
    }
    lead = lead.or_else(|| take_gain(&|it| it.role == Role::Other));
    let mut effects: Vec<_> = lead
        .into_iter()
        .chain(changes.iter().map(MeasuredChange::of))
        .collect();
    // The expectations of a lesson describe its fault.
    for effect in &mut effects {
        if effect.role == Role::Other
            && effect.measure.is_none()
            && !runs[0].lesson().measures.is_empty()
        {
            effect.role = Role::Detail;
        }
    }
    let prices = effects
        .iter_mut()
        .filter(|it| it.is_worse && it.role == Role::Other);
    if let Some(price) = prices.min_by_key(|it| !is_large(it.amounts)) {
        price.role = Role::Price;
    }
    effects.stable_sort_by_key(|it| it.role);
    effects
}

/// A measure of the lesson in both runs. A change that repeats its values is removed.
fn of_lesson(
    runs: [&Session; 2],
    promised: Option<usize>,
    changes: &mut Vec<Change>,
) -> Option<MeasuredChange> {
    let [before, after] = runs.map(|run| run.insight().gauges.get(promised.unwrap_or(0)));
    let gauges = [before?, after?];
    let label = escaped(gauges[0].label());
    let mut effect = MeasuredChange::aim(label, gauges.map(Gauge::shown), gauges.map(Gauge::value));
    if gauges[1].is_incomplete(runs[1].now(), runs[1].end())
        || (promised.is_none() && effect.shown[0] == effect.shown[1])
    {
        return None;
    }
    let mut same = (0..changes.len()).filter(|&it| changes[it].values() == Some(effect.amounts));
    // If several have these values, there is no telling which is the same measure.
    if let (Some(index), None) = (same.next(), same.next()) {
        effect.is_worse = changes.remove(index).is_worse();
    }
    Some(effect)
}

/// A symptom that no measure shows, if it has at least halved.
fn of_symptom(runs: [&Session; 2], symptom: Symptom) -> Option<MeasuredChange> {
    let (label, unit) = match symptom {
        Symptom::Stuck => ("stuck".to_owned(), ""),
        Symptom::Warning(WarningKind::OffsetsSkipped) => ("offsets skipped".to_owned(), ""),
        Symptom::Warning(WarningKind::ReadersWaitForTransaction) => {
            ("readers blocked".to_owned(), " s")
        }
        Symptom::Warning(kind) if kind.is_timed() => (format!("time with {}", kind.name()), " s"),
        _ => return None,
    };
    let amounts = runs.map(|run| Amounts::new(run.simulation(), run.insight()).of(symptom));
    let shown = amounts.map(|it| number::count(it) + unit);
    (0 < amounts[0] && 2 * amounts[1] <= amounts[0])
        .then(|| MeasuredChange::aim(label, shown, amounts.map(|it| Some(it as f64))))
}
