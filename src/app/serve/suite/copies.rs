//! Finds runs in which duplicates cannot be ruled out, because their records have no unique keys.

use super::account::has_stopped;
use super::baseline::{Baseline, Identity, covers};
use super::trial::Observed;
use crate::text::number::count;

/// The doubt if the log has more records than expected, and no key shows whether they are copies.
pub(super) fn possible_copies(run: &Observed, baseline: &Baseline<'_>) -> Option<String> {
    let observation = beyond_statement(run, baseline).or_else(|| beyond_healthy(run, baseline))?;
    Some(format!(
        "{observation}. Unique keys would show whether the others are copies"
    ))
}

/// Only for the fault's topic, since others may get dead letters, or heartbeats of a longer run.
fn beyond_healthy(run: &Observed, baseline: &Baseline<'_>) -> Option<String> {
    let name = run.traffic.victims.as_ref()?.topic.as_str();
    let usual = baseline
        .topics
        .get(name)
        .filter(|it| it.can_hide_copies())?
        .count?;
    let stored = baseline.stored(run, Some(name));
    (usual < stored && !covers(&run.output.statements, name)).then(|| {
        format!(
            "healthy runs write {}, but {} are stored",
            count(usual),
            count(stored)
        )
    })
}

/// An application that stopped has no final count. After a lower count than usual, further records
/// are failed sends that were stored.
fn beyond_statement(run: &Observed, baseline: &Baseline<'_>) -> Option<String> {
    (!has_stopped(run, baseline)).then_some(())?;
    let unkeyed = baseline.names(|it| it.identity != Identity::Key);
    run.output.statements.iter().find_map(|(topic, &stated)| {
        let topic = topic.as_deref();
        let stored = baseline.stored(run, topic);
        let is_unkeyed = unkeyed
            .iter()
            .any(|name| topic.is_none_or(|it| it == *name));
        let are_failed_sends =
            baseline.is_counted() && stored <= baseline.stored(baseline.healthy(), topic);
        (stated < stored && is_unkeyed && !are_failed_sends).then(|| {
            format!(
                "it stated {}, but {} are stored",
                count(stated),
                count(stored)
            )
        })
    })
}
