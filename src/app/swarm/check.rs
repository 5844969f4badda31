//! Checks every invariant of `kdrill swarm` on a finished run.
//!
//! Checks read the logs, delivery results and configuration, not the engine's own bookkeeping.

use super::audit::{Outcome, ProducerAudit};
use super::drive::Observed;
use super::exemption::{Coverage, Exemption};
use super::invariant::{Broken, Invariant, violation};
use super::{consumers, delivery, sources, transactions};
use crate::insight::observation::ledger::{Audit, DuplicateCause};
use crate::sim::Simulation;
use crate::sim::config::{AtEnd, Peer};
use crate::sim::fact::{BrokerState, LinkState};
use crate::sim::ids::ProducerIndex;
use crate::sim::view::{PartitionView, ProcessState, ThreadState};

/// How a run ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// All loads and faults end long before the run does.
    Healed,
    /// Unknown: recovery is checked only if the cluster is healthy at the end.
    Open,
}

/// All violations in a run, the most basic first, and the exemption counts.
pub(super) fn check(run: &Observed, ending: Ending) -> (Vec<Broken>, Coverage) {
    let mut coverage = Coverage::default();
    let mut broken = run.watch.broken.clone();
    broken.extend(run.partitions.iter().filter_map(|view| offsets(run, view)));
    broken.extend(transactions::check(run, &mut coverage));
    for producer in run.producers.iter().map(|view| view.index) {
        broken.extend(conservation(run, producer));
        broken.extend(callbacks(run, producer));
        broken.extend(delivery::check(run, producer, &mut coverage));
    }
    if ending == Ending::Healed || looks_healed(&run.simulation) {
        broken.extend(after_recovery(run, &mut coverage));
    }
    broken.extend(ledger(run));
    (broken, coverage)
}

fn after_recovery(run: &Observed, coverage: &mut Coverage) -> Vec<Broken> {
    let healed = run
        .partitions
        .iter()
        .filter_map(|view| healed(&run.simulation, view));
    let mut broken: Vec<Broken> = healed.collect();
    let mut stuck = Vec::new();
    for producer in run.producers.iter().map(|view| view.index) {
        let undrained = drained(run, producer);
        let is_unfinished = undrained.is_some() || transactions::is_open(run, producer);
        if coverage.count(
            Exemption::OutOfSequence,
            is_unfinished && is_out_of_sequence(run, producer),
        ) {
            stuck.push(producer);
        } else {
            broken.extend(undrained);
        }
    }
    broken.extend(transactions::unfinished(run, &stuck, coverage));
    for group in &run.groups {
        // Offsets of a transaction that the coordinator has forgotten stay pending.
        let is_source = run.simulation.source_totals(group.index).is_some();
        let unfinished = consumers::unfinished(run, group, &stuck, coverage);
        broken.extend(coverage.waive(
            Exemption::LostMarker,
            is_source && run.watch.is_state_lost,
            unfinished,
        ));
        if stuck.is_empty() {
            broken.extend(sources::miscopied(run, group.index, coverage));
        }
    }
    broken
}

/// Whether a log lost records of a Java producer that uses transaction version 1. Its next batch
/// is out of sequence. If that happens during a commit, the client aborts without an epoch bump and
/// fails again (`TransactionManager.maybeTransitionToErrorState`).
fn is_out_of_sequence(run: &Observed, producer: ProducerIndex) -> bool {
    delivery::is_java_transaction_v1(run, producer)
        && run.audit.of(producer).count(Outcome::AcknowledgedLost) > 0
}

/// Whether every load ends by itself, all brokers run and no link is down.
fn looks_healed(simulation: &Simulation) -> bool {
    let config = simulation.config();
    let mut loads = config.producers.iter().flat_map(|producer| &producer.loads);
    loads.all(|load| load.records_max.is_some())
        && config
            .broker_indices()
            .all(|b| simulation.broker(b).state == BrokerState::Running)
        && simulation.link_state(Peer::Any, Peer::Any) == LinkState::Up
}

fn offsets(run: &Observed, view: &PartitionView) -> Option<Broken> {
    let name = run.simulation.partition_name(view.index);
    let mut expected = view.log_start_offset;
    for batch in &run.logs[&view.index] {
        if batch.base_offset != expected {
            let offset = batch.base_offset;
            let text = format!("{name}: expected offset {expected}, found {offset}");
            return Some(violation(Invariant::OffsetsGapless, text));
        }
        expected = batch.end_offset();
    }
    (expected != view.log_end_offset).then(|| {
        let text = format!(
            "{name}: the log end offset is {}, but the last batch ends at {expected}",
            view.log_end_offset
        );
        violation(Invariant::OffsetsGapless, text)
    })
}

fn conservation(run: &Observed, producer: ProducerIndex) -> Option<Broken> {
    let audit = run.audit.of(producer);
    let name = &run.config(producer).name;
    let contradicted = audit
        .records()
        .find(|(_, _, record)| record.outcome() == Outcome::Contradicted);
    let text = if let Some((partition, ordinal, record)) = contradicted {
        format!("{name}: record {ordinal} of partition {partition} has several results: {record:?}")
    } else {
        let sent = run.simulation.producer_totals(producer).records_sent;
        // Records without any event yet are also pending.
        let ended = audit.ended();
        if ended <= sent {
            return None;
        }
        format!("{name}: {sent} records were sent, but {ended} completed")
    };
    Some(violation(Invariant::Conservation, text))
}

fn callbacks(run: &Observed, producer: ProducerIndex) -> Option<Broken> {
    let audit = run.audit.of(producer);
    let producer_config = run.config(producer);
    let watch = &run.watch.producers[producer.index()];
    let failed = audit.count(Outcome::FailedAbsent)
        + audit.count(Outcome::FailedPresent)
        + audit.failed_unassigned;
    if failed != watch.failed_callbacks {
        let text = format!(
            "{}: callbacks reported {} errors, but {failed} records failed",
            producer_config.name, watch.failed_callbacks
        );
        return Some(violation(Invariant::ToldOnce, text));
    }
    let mut loads = producer_config.loads.iter();
    let is_counted = loads
        .clone()
        .all(|load| !load.on_failed.keeps_record() && load.records_max.is_some());
    let is_simple = is_counted && producer_config.script.is_empty() && !watch.is_restarted;
    let view = &run.producers[producer.index()];
    let is_done = view
        .threads
        .iter()
        .all(|thread| thread.state == ThreadState::Done);
    if !is_simple || !is_done {
        return None;
    }
    let meant = loads.try_fold(0, |sum, load| Some(sum + load.records_max?))?;
    let sent = run.simulation.producer_totals(producer).records_sent;
    (sent + audit.refused != meant).then(|| {
        let text = format!(
            "{}: {sent} records sent and {} refused, expected {meant} in total",
            producer_config.name, audit.refused
        );
        violation(Invariant::ToldOnce, text)
    })
}

/// The producer has no pending records, and its application has finished.
fn drained(run: &Observed, producer: ProducerIndex) -> Option<Broken> {
    let name = &run.config(producer).name;
    let view = &run.producers[producer.index()];
    let ended = run.audit.of(producer).ended();
    let pending = view.totals.records_sent.saturating_sub(ended);
    if pending > 0 {
        let sent = view.totals.records_sent;
        let text = format!("{name}: {pending} of {sent} records are still pending");
        return Some(violation(Invariant::Drained, text));
    }
    if matches!(view.state, ProcessState::Exited | ProcessState::Closed) {
        return None;
    }
    // An application that has closed its client cannot resend failed records.
    let mut loads = run.config(producer).loads.iter();
    if loads.any(|load| matches!(load.at_end, AtEnd::Close | AtEnd::Exit)) {
        return None;
    }
    // A source waits for more records until the run ends.
    if sources::has_source(run, producer) {
        return None;
    }
    let held: u64 = view.threads.iter().map(|t| t.spilled + t.outside).sum();
    let busy = view.threads.iter().find(|t| t.state != ThreadState::Done);
    let text = match (held, busy) {
        (0, None) => return None,
        (0, Some(thread)) => format!("{name}: a thread is still busy: {:?}", thread.state),
        (held, _) => format!("{name}: the application still holds {held} records"),
    };
    Some(violation(Invariant::ApplicationsDone, text))
}

/// A partition has its leader and all its replicas again, and everything is committed.
fn healed(simulation: &Simulation, view: &PartitionView) -> Option<Broken> {
    let name = simulation.partition_name(view.index);
    let text = if view.leader.is_none() {
        format!("{name} has no leader")
    } else if view.isr.len() != view.replicas.len() {
        format!(
            "{name}: {} of {} replicas are in sync",
            view.isr.len(),
            view.replicas.len()
        )
    } else if view.high_watermark != view.log_end_offset {
        format!(
            "{name}: the high watermark is {} but the log end offset is {}",
            view.high_watermark, view.log_end_offset
        )
    } else {
        return None;
    };
    Some(violation(Invariant::ClusterHealed, text))
}

/// Compares the ledger's interval sums with the audit's record-by-record counts.
fn ledger(run: &Observed) -> Option<Broken> {
    for index in run.simulation.config().producer_indices() {
        let audit = run.audit.of(index);
        let tally = run.ledger.of(index);
        let counts = [
            (
                "acknowledged and present",
                audit.count(Outcome::AcknowledgedPresent),
                tally.acknowledged_present,
            ),
            (
                "acknowledged and lost",
                audit.count(Outcome::AcknowledgedLost),
                tally.acknowledged_lost + tally.unconfirmed,
            ),
            (
                "failed and present",
                audit.count(Outcome::FailedPresent),
                tally.failed_present,
            ),
            (
                "abandoned and present",
                audit.count(Outcome::AbandonedPresent),
                tally.abandoned_present,
            ),
            (
                "failed and absent",
                audit.count(Outcome::FailedAbsent) + audit.failed_unassigned,
                tally.failed_absent,
            ),
            (
                "abandoned and absent",
                audit.count(Outcome::AbandonedAbsent) + audit.abandoned_unassigned,
                tally.abandoned_absent,
            ),
            (
                "duplicates",
                audit.duplicates(),
                tally.duplicated - tally.duplicated_by(DuplicateCause::Application),
            ),
            ("refused", audit.refused, tally.refused),
        ];
        let differs = counts
            .into_iter()
            .find(|(_, seen, reported)| seen != reported);
        if let Some((what, seen, reported)) = differs {
            let name = &run.config(index).name;
            let text =
                format!("{name}: {seen} records are {what}, but the ledger reports {reported}");
            return Some(violation(Invariant::LedgerAgrees, text));
        }
    }
    match run.ledger.audit(&run.simulation) {
        Audit::Differs(text) => Some(violation(Invariant::LedgerAgrees, text)),
        Audit::NothingSeen | Audit::Agrees(_) => None,
    }
}

/// The key of duplicates in [`super::Verdict::fates`], as results files store it.
pub(super) const DUPLICATES_KEY: &str = "copies too many";

/// Record counts by outcome.
pub(super) fn summary(audit: &ProducerAudit) -> [(&'static str, u64); 6] {
    [
        ("acknowledged", audit.count(Outcome::AcknowledgedPresent)),
        (
            "acknowledged and lost",
            audit.count(Outcome::AcknowledgedLost),
        ),
        (
            "failed",
            audit.count(Outcome::FailedAbsent) + audit.failed_unassigned,
        ),
        ("failed but present", audit.count(Outcome::FailedPresent)),
        (DUPLICATES_KEY, audit.duplicates()),
        ("refused", audit.refused),
    ]
}
