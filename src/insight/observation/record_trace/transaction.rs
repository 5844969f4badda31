//! The transaction part of a record trace: whether the record's transaction committed, aborted or
//! is still open, and so whether `read_committed` consumers see it.

use crate::insight::observation::names;
use crate::kafka::transaction::{ProducerIdAndEpoch, TransactionResult};
use crate::sim::Simulation;
use crate::sim::ids::PartitionIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{EndedBy, EntryKind, TransactionStep, TransactionView};

/// The outcome of the transaction of a record in a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Outcome {
    /// The time and reason of the decision; `None` while it is open, or if no longer known.
    pub(crate) decided: Option<(SimTime, String)>,
    /// A description of the record's visibility to `read_committed` consumers.
    pub(crate) visibility: String,
}

/// The outcome of the record at `offset`, appended at `appended`; `None` if it is in no
/// transaction, or in one that the log no longer tracks.
pub(crate) fn outcome(
    simulation: &Simulation,
    partition: PartitionIndex,
    (offset, appended): (u64, SimTime),
) -> Option<Outcome> {
    let entries = simulation.transactional_entries(partition);
    let is_here = |kind: EntryKind, first: u64| match kind {
        EntryKind::Records { records, .. } => (first..first + u64::from(records)).contains(&offset),
        EntryKind::Marker(_) => false,
    };
    let (producer_id, _) = entries
        .iter()
        .find(|entry| is_here(entry.what, entry.offset))?
        .producer;
    let marker = entries.iter().find_map(|entry| match entry.what {
        EntryKind::Marker(result) if entry.offset > offset && entry.producer.0 == producer_id => {
            Some((entry.offset, result, entry.producer))
        }
        _ => None,
    });
    let ids = simulation.transactions();
    let id = ids.iter().find(|id| has_producer_id(id, producer_id));
    let decision = id.and_then(|id| decision(id, producer_id, appended));
    Some(Outcome {
        decided: id.zip(decision).map(|(id, step)| (step.at, why(id, step))),
        visibility: match marker {
            Some((at, result, by)) => visibility_after_marker(result, at, by),
            None => visibility_while_open(id, decision),
        },
    })
}

fn has_producer_id(id: &TransactionView, producer_id: i64) -> bool {
    let mut steps = id.steps.iter();
    id.producer.0 == producer_id || steps.any(|step| step.producer.0 == producer_id)
}

/// The first commit or abort decision for this producer id at or after a time.
fn decision(id: &TransactionView, producer_id: i64, after: SimTime) -> Option<&TransactionStep> {
    id.steps.iter().find(|step| {
        step.at >= after && step.producer.0 == producer_id && step.state.prepared().is_some()
    })
}

fn why(id: &TransactionView, step: &TransactionStep) -> String {
    let end = match step.state.prepared() {
        Some(TransactionResult::Commit) => "committed",
        _ => "aborted",
    };
    let (producer_id, epoch) = step.producer;
    let because = match step.ended_by {
        Some(EndedBy::Owner) => " by its producer".to_owned(),
        Some(EndedBy::NewOwner) => {
            ": another producer initialized the same transactional.id".to_owned()
        }
        Some(EndedBy::Timeout) => {
            format!(": transaction.timeout.ms ({}) expired", id.timeout_ms)
        }
        None => String::new(),
    };
    format!(
        "transaction {} {end}{because} ({}, producer id {producer_id}, epoch {epoch})",
        names::shown(&id.transactional_id),
        step.state.name(),
    )
}

fn visibility_after_marker(
    result: TransactionResult,
    at: u64,
    (producer_id, epoch): ProducerIdAndEpoch,
) -> String {
    let readers = match result {
        TransactionResult::Commit => "visible to all consumers",
        TransactionResult::Abort => "hidden from read_committed consumers",
    };
    format!(
        "{readers}: {} marker {producer_id}/{epoch} at offset {at}",
        result.name()
    )
}

fn visibility_while_open(
    id: Option<&TransactionView>,
    decision: Option<&TransactionStep>,
) -> String {
    if decision.is_some() {
        return "transaction marker not written yet".to_owned();
    }
    let open = id.filter(|id| !id.state.is_settled());
    match open.and_then(|id| Some((id, id.started?))) {
        Some((id, started)) => format!(
            "in open transaction {}, which times out at {:.3} s",
            names::shown(&id.transactional_id),
            (started + SimSpan::from_millis(id.timeout_ms)).as_seconds(),
        ),
        None => "in a hanging transaction that no coordinator tracks".to_owned(),
    }
}
