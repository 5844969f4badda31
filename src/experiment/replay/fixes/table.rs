//! The before-and-after table of a trial: its aim, every harm that either run has, and its price.

use super::verdict::EFFECT;
use crate::experiment::effects::{MeasuredChange, Role, measures_of, of_symptom};
use crate::experiment::replay::outcome::ReplayOutcome;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{Class, Symptom};
use crate::insight::diagnosis::warning::WarningKind;
use crate::insight::measurement::hazard::Hazard;
use crate::insight::observation::names;
use crate::session::Session;
use crate::sim::time::SimTime;
use crate::text::number;

/// `effects` are all the differences between the runs.
pub(super) fn of(
    effects: &[MeasuredChange],
    runs: [&ReplayOutcome; 2],
    run: &Session,
) -> Vec<MeasuredChange> {
    let with_role =
        |is_wanted: fn(Role) -> bool| effects.iter().filter(move |it| is_wanted(it.role)).cloned();
    let mut rows: Vec<_> = with_role(|it| it <= Role::Harm).collect();
    let mut prices: Vec<_> = with_role(|it| it == Role::Price).collect();
    // No record is due from a clone that a fix does without.
    let config = run.simulation().config();
    for (clone, _) in config.clones() {
        let name = Some(names::producer(config, clone));
        prices.retain(|it| it.measure != Some(Measure::Acked) || it.subject.as_deref() != name);
    }

    let [before, after] = runs.map(harms);
    let mut measures = of_missed([&before, &after], &rows, effects);
    let others = before.iter().chain(&after).filter(|&&it| !is_missed(it));
    measures.extend(others.clone().copied().filter_map(measure_of));
    // More records can be late although their wait is much shorter.
    let ratio = |measure| {
        let [before, after] = effects
            .iter()
            .find(|it| it.measure == Some(measure))?
            .amounts;
        Some(after? / before?)
    };
    if ratio(Measure::Late) > Some(1.0) && ratio(Measure::Latency).is_some_and(|it| it <= EFFECT) {
        measures.push(Measure::Latency);
    }

    for measure in measures {
        let is_own = |it: &MeasuredChange| it.measure == Some(measure);
        if !rows.iter().chain(&prices).any(is_own) {
            let changed = effects.iter().find(|it| is_own(it)).cloned();
            rows.extend(changed.or_else(|| of_totals(measure, runs)));
        }
    }
    for &symptom in others.filter(|&&it| measure_of(it).is_none()) {
        let row = of_symptom(symptom, runs.map(|it| it.amount(symptom)));
        let row = row.filter(|row| rows.iter().all(|it| it.label != row.label));
        rows.extend(row.map(|it| MeasuredChange {
            role: Role::Other,
            ..it
        }));
    }
    rows.extend(of_disk(runs, run));
    rows.extend(prices);
    if rows.is_empty() {
        rows.extend(effects.first().cloned());
    }
    if runs[1].is_coarse {
        rows.iter_mut().for_each(roughen);
    }
    rows
}

/// Marks the values of a coarse copy, and rounds its counts.
fn roughen(row: &mut MeasuredChange) {
    for (shown, amount) in row.shown.iter_mut().zip(row.amounts) {
        if let Some(amount) = amount.filter(|&it| it > 0.0) {
            if let Some(measure) = row.measure.filter(|it| it.is_count()) {
                *shown = measure.text(Some(number::rough(amount as u64) as f64));
            }
            shown.insert_str(0, number::ABOUT);
        }
    }
}

fn is_missed(symptom: Symptom) -> bool {
    symptom.class() == Class::Delivery || symptom == Symptom::Ending(Hazard::RisingBacklog)
}

/// The measures for missed records. The delivered share stands for several ways of missing them,
/// beside the worst one that is left.
fn of_missed(
    harms: [&[Symptom]; 2],
    rows: &[MeasuredChange],
    effects: &[MeasuredChange],
) -> Vec<Measure> {
    let [before, after] =
        harms.map(|all| -> Vec<_> { all.iter().copied().filter(|&it| is_missed(it)).collect() });
    let is_share = |it: &MeasuredChange| it.measure == Some(Measure::Delivered);
    let first = match before[..] {
        [only] if after.len() <= 1 && !rows.iter().any(is_share) => measure_of(only),
        [] if after.len() <= 1 => None,
        _ => Some(Measure::Delivered),
    };
    let left = after.first().copied().and_then(measure_of);
    let share = effects.iter().any(is_share).then_some(Measure::Delivered);
    first.into_iter().chain(left).chain(share).collect()
}

/// The symptoms that harm the records of a run, or their readers.
fn harms(run: &ReplayOutcome) -> Vec<Symptom> {
    let findings = run.findings.iter().filter(|it| {
        it.symptom.class() <= Class::Delay
            && it.parts.iter().any(|it| !it.is_minor() && !it.is_intended)
    });
    findings.map(|it| it.symptom).collect()
}

fn measure_of(symptom: Symptom) -> Option<Measure> {
    match symptom {
        Symptom::Late => Some(Measure::Late),
        _ => measures_of(symptom).next(),
    }
}

/// A measure that the fix does not change much.
fn of_totals(measure: Measure, runs: [&ReplayOutcome; 2]) -> Option<MeasuredChange> {
    let amounts = runs.map(|it| it.measures.value(measure));
    let shown = amounts.map(|it| measure.text(it));
    amounts
        .iter()
        .any(|&it| it > Some(0.0))
        .then(|| MeasuredChange {
            measure: Some(measure),
            role: Role::Other,
            ..MeasuredChange::aim(measure.label().to_owned(), shown, amounts)
        })
}

/// When the first disk is full, if that happens in either run or after it.
fn of_disk(runs: [&ReplayOutcome; 2], run: &Session) -> Option<MeasuredChange> {
    let seconds = runs.map(|it| {
        let full = it
            .parts(Symptom::Warning(WarningKind::DiskFull))
            .map(|it| it.first)
            .min();
        let left = it
            .amounts
            .ending
            .disks
            .first()
            .and_then(|it| it.seconds_left);
        full.map(SimTime::as_seconds)
            .or(left.map(|it| run.now().as_seconds() + it))
    });
    let shown = seconds.map(|it| it.map_or_else(|| "never".to_owned(), number::forecast));
    let is_full = runs
        .iter()
        .any(|it| it.amount(Symptom::Warning(WarningKind::DiskFull)) > 0);
    (is_full && shown[0] != shown[1]).then(|| MeasuredChange {
        role: Role::Other,
        is_worse: seconds[1].is_some_and(|it| seconds[0].is_none_or(|before| it < before)),
        ..MeasuredChange::aim("disk full after".to_owned(), shown, [None; 2])
    })
}
