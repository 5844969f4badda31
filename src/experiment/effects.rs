//! The effects of a change, in the order of the before-and-after table: the problem that it
//! addressed, new harm to records, its largest price, and the rest. Reports and the end card show
//! these rows.

use std::cell::LazyCell;

use crate::compact::Sort;
use crate::insight::comparison::{Change, Measure, Summary, brief_changes, fix_changes};
use crate::insight::diagnosis::triage::{Amounts, Symptom};
use crate::insight::diagnosis::warning::WarningKind;
use crate::insight::measurement::hazard::Hazard;
use crate::insight::verdict::expect::judge::gauge::Gauge;
use crate::session::Session;
use crate::text::number;
use crate::text::strings::escaped;

/// The ways in which an offered record is not delivered.
const UNDELIVERED: [Measure; 7] = [
    Measure::Failed,
    Measure::Refused,
    Measure::Dropped,
    Measure::Abandoned,
    Measure::Unsent,
    Measure::NeverSent,
    Measure::Unsettled,
];
/// An effect is large from this ratio between its two values on.
const LARGE: f64 = 1.5;
/// Below this ratio, any change of timing can alter how many records another fault leaves unsent.
const CHANCE: f64 = 1.1;

/// Readers wait for less than this at every commit of some applications.
pub(super) const BLOCKED_SECONDS: f64 = 5.0;
/// The rescued records can make this many times their own number late, because they take time too.
const RESCUED_MARGIN: f64 = 1.25;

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
    /// The only producer, topic or group that it is about, escaped.
    pub(crate) subject: Option<String>,
    /// Whether the change costs this.
    pub(crate) is_worse: bool,
    /// Whether its value has moved the wrong way, if only because more records got through.
    pub(crate) is_adverse: bool,
    pub(crate) role: Role,
}

/// In the order of the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Role {
    Aim,
    /// Records fare worse. This is never left out.
    Harm,
    Price,
    /// A further gain in a measure of the problem.
    Gain,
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
            Blocked, BufferFull, Commits, Consumed, Delivered, Lag, LagGrowth, Pending,
            ReadersBlocked, Requests, Skew, Written,
        };
        let measure = change.measure();
        let amounts = change
            .values()
            .filter(|_| measure != Some(BufferFull))
            .unwrap_or_default();
        Self {
            label: match measure {
                Some(Blocked | Measure::SendBlocked) => format!("send() {}", change.label()),
                _ => change.label(),
            },
            shown: change.phrases(),
            amounts,
            measure,
            subject: change.subject.as_deref().map(escaped),
            is_worse: change.is_worse(),
            is_adverse: change.is_worse(),
            role: match measure {
                Some(it) if change.is_worse() && it.is_harm() => Role::Harm,
                Some(BufferFull | Pending | Consumed | Commits | LagGrowth) => Role::Detail,
                Some(Blocked) if change.is_better() => Role::Detail,
                Some(Delivered) if change.is_worse() => Role::Detail,
                Some(Delivered) => Role::Gain,
                Some(Measure::Throughput) if change.is_better() => Role::Gain,
                Some(Lag | Requests | Written | Skew) if !is_large(amounts) => Role::Detail,
                Some(ReadersBlocked) if !changes_wait(amounts) => Role::Detail,
                _ => Role::Other,
            },
        }
    }

    pub(super) const fn aim(label: String, shown: [String; 2], amounts: [Option<f64>; 2]) -> Self {
        Self {
            label,
            shown,
            amounts,
            measure: None,
            subject: None,
            is_worse: false,
            is_adverse: false,
            role: Role::Aim,
        }
    }

    /// `lost 144 → 0`.
    pub(crate) fn text(&self, arrow: &str) -> String {
        format!("{} {} {arrow} {}", self.label, self.shown[0], self.shown[1])
    }
}

fn is_large(amounts: [Option<f64>; 2]) -> bool {
    exceeds(amounts, LARGE)
}

/// Whether the readers' longest waits, in seconds, differ by more than the wait for one commit, or
/// by a large ratio.
fn changes_wait(amounts: [Option<f64>; 2]) -> bool {
    let [Some(before), Some(after)] = amounts else {
        return false;
    };
    BLOCKED_SECONDS <= (after - before).abs()
        || (is_large(amounts) && BLOCKED_SECONDS <= before.max(after))
}

/// Whether the larger amount is at least `ratio` times the smaller.
fn exceeds(amounts: [Option<f64>; 2], ratio: f64) -> bool {
    matches!(amounts, [Some(a), Some(b)] if ratio * a.min(b) <= a.max(b))
}

/// All differences between two runs so far.
pub(crate) fn between(runs: [&Session; 2], aim: Aim<'_>) -> Vec<MeasuredChange> {
    of_changes(
        brief_changes(&runs[0].summary(), &runs[1].summary()),
        runs,
        aim,
    )
}

/// [`between`] for two finished runs, by the measures of their summaries.
pub(crate) fn at_end(runs: [&Session; 2], aim: Aim<'_>) -> Vec<MeasuredChange> {
    let [before, after] = runs.map(|it| it.run_summary().measures);
    as_in_summary(of_changes(fix_changes(&before, &after, &[]), runs, aim))
}

/// [`between`] for a caller that has the [`brief_changes`] of the runs.
pub(crate) fn of_changes(
    mut changes: Vec<Change>,
    runs: [&Session; 2],
    aim: Aim<'_>,
) -> Vec<MeasuredChange> {
    let lead = of_lesson(runs, aim.promised, &mut changes);
    let amounts = LazyCell::new(|| runs.map(|it| Amounts::new(it.simulation(), it.insight())));
    let of_both = |symptom| amounts.each_ref().map(|it| it.of(symptom));
    let is_lesson = !runs[0].lesson().measures.is_empty();
    ordered(&changes, lead, aim.problems, &of_both, is_lesson)
}

/// The effects of a replayed fix on these symptoms. Its expectations are reported apart.
pub(super) fn of_replay(
    [before, after]: [&Summary; 2],
    amounts: [&Amounts; 2],
    symptoms: &[Symptom],
    victims: &[&str],
) -> Vec<MeasuredChange> {
    let of_both = |symptom| amounts.map(|it| it.of(symptom));
    let changes = fix_changes(before, after, victims);
    as_in_summary(ordered(&changes, None, symptoms, &of_both, true))
}

/// Rounds the values as the summary of a finished run does.
fn as_in_summary(mut effects: Vec<MeasuredChange>) -> Vec<MeasuredChange> {
    for effect in &mut effects {
        if let (Some(measure), [Some(_), Some(_)]) = (effect.measure, effect.amounts) {
            effect.shown = effect.amounts.map(|it| measure.text(it));
        }
    }
    effects
}

/// The effects that get one of `rows` rows. A detail gets one only if there is nothing else.
pub(crate) fn chosen(effects: &[MeasuredChange], rows: usize) -> &[MeasuredChange] {
    let main = effects.partition_point(|it| it.role < Role::Detail);
    &effects[..main.max(1).min(rows).min(effects.len())]
}

/// The measures that show a symptom, the most telling first.
pub(super) fn measures_of(symptom: Symptom) -> impl Iterator<Item = Measure> {
    let first = match symptom {
        Symptom::Unsent => Some(Measure::NeverSent),
        Symptom::Stuck | Symptom::Ending(Hazard::RisingBacklog) => Some(Measure::Unsettled),
        Symptom::Late => Some(Measure::Latency),
        Symptom::Ending(Hazard::RisingLag) => Some(Measure::Lag),
        Symptom::Ending(Hazard::MovedKeys) => Some(Measure::MovedKeys),
        Symptom::Warning(WarningKind::BufferBound) => Some(Measure::SendBlocked),
        Symptom::Warning(WarningKind::OffsetsSkipped) => Some(Measure::OffsetsSkipped),
        Symptom::Warning(WarningKind::ReadersWaitForTransaction) => Some(Measure::ReadersBlocked),
        _ => None,
    };
    // Only a finished run has measured the growth.
    let growth = (symptom == Symptom::Ending(Hazard::RisingLag)).then_some(Measure::LagGrowth);
    growth.into_iter().chain(first).chain(symptom.measure())
}

fn ordered(
    changes: &[Change],
    lead: Option<MeasuredChange>,
    symptoms: &[Symptom],
    amounts: &dyn Fn(Symptom) -> [u64; 2],
    hides_expectations: bool,
) -> Vec<MeasuredChange> {
    let mut effects: Vec<_> = changes.iter().map(MeasuredChange::of).collect();
    excuse_false_prices(&mut effects);
    let gain_in = |measure| {
        let mut all = changes.iter();
        all.position(|it| it.is_better() && it.measure() == Some(measure))
    };
    let gain_for = |&symptom: &Symptom| measures_of(symptom).find_map(gain_in);
    for index in symptoms.iter().filter_map(gain_for) {
        effects[index].role = Role::Gain;
    }

    // More records take more requests and bytes. A share of 100% says that all are rescued.
    let share = gain_in(Measure::Delivered);
    let whole = share.filter(|&it| effects[it].amounts[1] == Some(1.0));
    let is_implied = |measure: Measure| match measure {
        Measure::Acked | Measure::Requests | Measure::Written => {
            share.or(gain_in(Measure::Throughput)).is_some()
        }
        _ => whole.is_some() && UNDELIVERED.contains(&measure),
    };
    for effect in effects.iter_mut().filter(|it| !it.is_worse) {
        // The expectations of a lesson describe its fault.
        if effect.measure.map_or(hides_expectations, is_implied) {
            effect.role = Role::Detail;
        }
    }

    let lead = lead.or_else(|| {
        symptoms.iter().find_map(|symptom| {
            let index = match (gain_for(symptom), whole) {
                (Some(own), Some(whole)) if effects[own].role == Role::Detail => whole,
                (Some(own), _) => own,
                (None, _) => {
                    let [before, after] = amounts(*symptom);
                    let is_relieved = 0 < before && 2 * after <= before;
                    return of_symptom(*symptom, [before, after]).filter(|_| is_relieved);
                }
            };
            Some(effects.remove(index))
        })
    });
    let lead = lead.or_else(|| {
        let is_gain = |&it: &usize| changes[it].is_better() && effects[it].role < Role::Detail;
        let index = (0..effects.len()).find(is_gain)?;
        Some(effects.remove(index))
    });
    effects.extend(lead.map(|it| MeasuredChange {
        role: Role::Aim,
        ..it
    }));

    let prices = effects
        .iter_mut()
        .filter(|it| it.is_worse && it.role == Role::Other);
    if let Some(price) = prices.min_by_key(|it| !is_large(it.amounts)) {
        price.role = Role::Price;
    }
    effects.stable_sort_by_key(|it| it.role);
    effects
}

/// Unmarks what is no price: the lateness and lag of the records that a change rescues, and what
/// varies with timing.
fn excuse_false_prices(effects: &mut [MeasuredChange]) {
    use Measure as M;
    let increase = |measures: &[Measure]| -> f64 {
        let own = effects.iter().filter(|it| {
            it.measure
                .is_some_and(|measure| measures.contains(&measure))
        });
        own.filter_map(|it| Some(it.amounts[1]? - it.amounts[0]?))
            .sum()
    };
    let rescued = increase(&[M::Acked]).max(-increase(&UNDELIVERED));
    let is_rescue =
        rescued > 0.0 && increase(&[M::Late, M::Backlogged]) <= RESCUED_MARGIN * rescued;
    let is_later = increase(&[M::Late]) > 0.0;
    let is_faster = increase(&[M::Latency]) < 0.0;
    let has_higher_peak = increase(&[M::PeakLag]) > 0.0;

    for effect in effects.iter_mut().filter(|it| it.is_worse) {
        let role = match effect.measure {
            Some(M::Late) if is_faster => Role::Detail,
            Some(M::Late | M::Backlogged | M::BacklogWait) if is_rescue => Role::Detail,
            // Records that were refused at once had no latency.
            Some(M::Latency) if is_rescue && effect.amounts[0] == Some(0.0) => Role::Detail,
            Some(M::Latency) if is_rescue && is_later => Role::Other,
            Some(M::Lag | M::PeakLag) if rescued > 0.0 => Role::Detail,
            // The last lag depends on when the group last committed.
            Some(M::Lag) if !has_higher_peak => Role::Detail,
            Some(M::Unsent | M::NeverSent) if !exceeds(effect.amounts, CHANCE) => Role::Detail,
            _ => continue,
        };
        effect.role = role;
        effect.is_worse = false;
    }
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
        effect.is_adverse = effect.is_worse;
    }
    Some(effect)
}

/// The row of a symptom that no measure shows.
pub(super) fn of_symptom(symptom: Symptom, amounts: [u64; 2]) -> Option<MeasuredChange> {
    let (label, unit) = match symptom {
        Symptom::Stuck => ("records still pending".to_owned(), ""),
        Symptom::Warning(WarningKind::OffsetsSkipped) => ("offsets skipped".to_owned(), ""),
        Symptom::Warning(WarningKind::ReadersWaitForTransaction) => {
            ("warning of blocked readers".to_owned(), " s")
        }
        Symptom::Warning(kind) if kind.is_timed() => (format!("warning `{}`", kind.name()), " s"),
        Symptom::Ending(hazard @ (Hazard::RisingBacklog | Hazard::RisingReplicaLag)) => {
            (<&str>::from(hazard).to_owned(), "")
        }
        _ => return None,
    };
    let shown = amounts.map(|it| number::count(it) + unit);
    let amounts = amounts.map(|it| Some(it as f64));
    Some(MeasuredChange::aim(label, shown, amounts))
}
