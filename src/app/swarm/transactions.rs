//! The transaction checks of `kdrill swarm`: atomicity, no double commits, one owner per epoch, and
//! no dirty `read_committed` reads.
//!
//! Coordinator decisions are collected during the run, and outcomes are read from the logs. The
//! transaction state of leaders and consumers is not used to derive outcomes.

use super::delivery::is_durable;
use super::drive::Observed;
use super::exemption::{Coverage, Exemption};
use super::invariant::{Broken, Invariant, violation};
use crate::compact::{SortedMap, SortedSet};
use crate::kafka::settings::IsolationLevel;
use crate::kafka::transaction::{ProducerIdAndEpoch, TransactionResult};
use crate::sim::Simulation;
use crate::sim::config::Config;
use crate::sim::fact::{Acknowledged, Consumed, Fact, Stamped};

use crate::sim::ids::{PartitionIndex, ProducerIndex};
use crate::sim::time::SimTime;
use crate::sim::view::{Content, LogBatch, PartitionView};

/// A transaction that its coordinator has decided.
#[derive(Clone, Debug)]
struct Decision {
    at: SimTime,
    transactional_id: String,
    /// The producer id, and the epoch of its markers.
    producer: ProducerIdAndEpoch,
    result: TransactionResult,
    partitions: Vec<PartitionIndex>,
}

/// Observations of transactions so far.
#[derive(Clone, Debug, Default)]
pub(super) struct TransactionWatch {
    decisions: Vec<Decision>,
    /// When a marker was last written at each offset.
    markers: SortedMap<(PartitionIndex, u64), SimTime>,
    /// Reads by `read_committed` consumers.
    consumed: Vec<Consumed>,
    /// The client that was assigned each producer id and epoch.
    owners: SortedMap<ProducerIdAndEpoch, ProducerIndex>,
    /// Producer ids and epochs assigned to two clients.
    shared: Vec<(ProducerIdAndEpoch, ProducerIndex, ProducerIndex)>,
    /// Acknowledged batches of transactional producers.
    acknowledged: Vec<Acknowledged>,
}

impl TransactionWatch {
    /// Records decisions, markers and producer id assignments.
    pub(super) fn observe_fact(&mut self, stamped: &Stamped) {
        match &stamped.fact {
            Fact::TransactionChanged {
                transactional_id,
                state,
                producer_id,
                epoch,
                partitions,
            } => {
                if let Some(result) = state.prepared() {
                    self.decisions.push(Decision {
                        at: stamped.at,
                        transactional_id: transactional_id.to_string(),
                        producer: (*producer_id, *epoch),
                        result,
                        partitions: partitions.clone(),
                    });
                }
            }
            Fact::MarkerWritten {
                partition, offset, ..
            } => {
                self.markers.insert((*partition, *offset), stamped.at);
            }
            Fact::ProducerIdAssigned {
                producer,
                producer_id,
                epoch,
            } => {
                let owned = (*producer_id, *epoch);
                let before = self.owners.insert(owned, *producer);
                if let Some(before) = before.filter(|before| before != producer) {
                    self.shared.push((owned, before, *producer));
                }
            }
            _ => {}
        }
    }

    /// Records an acknowledgement if its producer is transactional.
    pub(super) fn note_acknowledged(&mut self, acknowledged: &Acknowledged, config: &Config) {
        if id_of(config, acknowledged.producer).is_some() {
            self.acknowledged.push(*acknowledged);
        }
    }

    /// Whether the transaction of an acknowledged record was aborted.
    pub(super) fn is_aborted(&self, config: &Config, record: (ProducerIndex, usize, u64)) -> bool {
        let (producer, index, ordinal) = record;
        let is_it = |batch: &&Acknowledged| {
            let ordinals = batch.first_ordinal..batch.first_ordinal + u64::from(batch.records);
            batch.producer == producer
                && batch.partition.index() == index
                && ordinals.contains(&ordinal)
        };
        let Some(batch) = self.acknowledged.iter().find(is_it) else {
            return false;
        };
        let mut decisions = self.decisions.iter();
        let next = decisions.find(|decision| {
            batch.at <= decision.at
                && id_of(config, producer) == Some(decision.transactional_id.as_str())
        });
        next.is_some_and(|decision| decision.result == TransactionResult::Abort)
    }

    /// Records a read if its consumer uses `read_committed`.
    pub(super) fn note_consumed(&mut self, consumed: &Consumed, simulation: &Simulation) {
        let consumer = &simulation.config().consumers[consumed.consumer.index()];
        if consumer.settings.fetch.isolation == IsolationLevel::ReadCommitted {
            self.consumed.push(*consumed);
        }
    }
}

fn id_of(config: &Config, producer: ProducerIndex) -> Option<&str> {
    config.producers[producer.index()].client.transactional_id()
}

/// The transaction outcome of a batch, according to the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    /// The batch is not transactional.
    None,
    /// No marker has been written yet.
    Open,
    /// The marker at this offset ends it.
    Ended(TransactionResult, u64),
}

/// The data batches of a log, in order, with their outcomes.
fn outcomes(run: &Observed, partition: PartitionIndex) -> Vec<(LogBatch, Outcome)> {
    let mut open: SortedMap<i64, Vec<usize>> = SortedMap::new();
    let mut found: Vec<(LogBatch, Outcome)> = Vec::new();
    for batch in &run.logs[&partition] {
        let producer_id = batch.stamp.producer_id;
        match batch.stamp.content {
            Content::Plain => found.push((*batch, Outcome::None)),
            Content::Transactional => {
                open.entry(producer_id).or_default().push(found.len());
                found.push((*batch, Outcome::Open));
            }
            Content::Marker(result, _) => {
                for index in open.remove(&producer_id).unwrap_or_default() {
                    found[index].1 = Outcome::Ended(result, batch.base_offset);
                }
            }
        }
    }
    found
}

/// The offsets visible at an isolation level once all transactions have ended.
pub(super) fn visible(
    run: &Observed,
    partition: PartitionIndex,
    isolation: IsolationLevel,
) -> Vec<u64> {
    let is_seen = |outcome| match isolation {
        IsolationLevel::ReadUncommitted => true,
        IsolationLevel::ReadCommitted => {
            matches!(
                outcome,
                Outcome::None | Outcome::Ended(TransactionResult::Commit, _)
            )
        }
    };
    outcomes(run, partition)
        .into_iter()
        .filter(|(_, outcome)| is_seen(*outcome))
        .flat_map(|(batch, _)| batch.base_offset..batch.end_offset())
        .collect()
}

/// Violations of the invariants that apply with or without recovery.
pub(super) fn check(run: &Observed, coverage: &mut Coverage) -> Vec<Broken> {
    let mut broken = Vec::new();
    for view in &run.partitions {
        let found = outcomes(run, view.index);
        broken.extend(owned_by_one(run, view, &found));
        broken.extend(committed_once(run, view, &found));
        let partial_except = |exempt: &SortedSet<i64>| {
            atomic(run, view, exempt).or_else(|| commit_epoch(run, view, &found, exempt))
        };
        let skipped = &run.watch.partition(view.index).skipped_markers;
        let partial = partial_except(skipped);
        let is_exempt = !skipped.is_empty() && partial.is_none();
        coverage.count(
            Exemption::SkippedMarker,
            is_exempt && partial_except(&SortedSet::new()).is_some(),
        );
        broken.extend(coverage.waive(Exemption::LostMarker, may_lack_markers(run, view), partial));
        let is_truncated = run.watch.partition(view.index).is_truncated;
        let dirty_read = read_too_early(run, view, &found);
        broken.extend(coverage.waive(Exemption::TruncatedLog, is_truncated, dirty_read));
    }
    let shared = run.watch.transactions.shared.first();
    broken.extend(shared.map(|(owned, before, after)| {
        let text = format!(
            "{} and {} were both assigned {}",
            name_of(run, *before),
            name_of(run, *after),
            show(*owned)
        );
        violation(Invariant::OneOwnerPerEpoch, text)
    }));
    broken
}

/// Whether the coordinator has an unfinished transaction for a producer's transactional id.
pub(super) fn is_open(run: &Observed, producer: ProducerIndex) -> bool {
    let own = id_of(run.simulation.config(), producer);
    run.simulation
        .transactions()
        .iter()
        .any(|id| own == Some(&*id.transactional_id) && !id.state.is_settled())
}

/// After recovery no transaction is open, at its coordinator or in a log. `stuck` lists the
/// producers under [`Exemption::OutOfSequence`].
pub(super) fn unfinished(
    run: &Observed,
    stuck: &[ProducerIndex],
    coverage: &mut Coverage,
) -> Vec<Broken> {
    let simulation = &run.simulation;
    let mut texts = Vec::new();
    for id in simulation.transactions() {
        let name = &*id.transactional_id;
        let is_stuck = stuck
            .iter()
            .any(|producer| id_of(simulation.config(), *producer) == Some(name));
        let open = (!id.state.is_settled() && !is_stuck)
            .then(|| format!("transaction {name} is still in state {}", id.state.name()));
        texts.extend(coverage.waive(Exemption::LostMarker, run.watch.is_state_lost, open));
    }
    for view in &run.partitions {
        let stable = view.last_stable_offset;
        let end = view.high_watermark;
        let is_stuck = run
            .data_batches(view.index)
            .any(|batch| batch.base_offset == stable && stuck.contains(&batch.producer));
        let open = (stable < end && !is_stuck).then(|| {
            let name = simulation.partition_name(view.index);
            format!("{name}: the last stable offset {stable} is below the high watermark {end}")
        });
        let open = coverage.waive(Exemption::SkippedMarker, is_open_by_skip(run, view), open);
        texts.extend(coverage.waive(Exemption::LostMarker, may_lack_markers(run, view), open));
    }
    texts
        .into_iter()
        .map(|text| violation(Invariant::TransactionsEnd, text))
        .collect()
}

/// Whether a log has open transactions, and only those of producer ids with a skipped marker.
fn is_open_by_skip(run: &Observed, view: &PartitionView) -> bool {
    let skipped = &run.watch.partition(view.index).skipped_markers;
    let mut open = outcomes(run, view.index);
    open.retain(|(_, outcome)| *outcome == Outcome::Open);
    !open.is_empty()
        && open
            .iter()
            .all(|(it, _)| skipped.contains(&it.stamp.producer_id))
}

/// The records of a partition that a skipped marker can hide or reveal: those of its producer id,
/// and all behind the last stable offset.
pub(super) fn affected_by_skips(run: &Observed, view: &PartitionView) -> usize {
    let skipped = &run.watch.partition(view.index).skipped_markers;
    let is_blocked = is_open_by_skip(run, view);
    let affected = run.data_batches(view.index).filter(|batch| {
        skipped.contains(&batch.stamp.producer_id)
            || (is_blocked && batch.base_offset >= view.last_stable_offset)
    });
    affected.map(|batch| batch.records as usize).sum()
}

/// Whether the log may have lost a marker, or a coordinator its decision.
fn may_lack_markers(run: &Observed, view: &PartitionView) -> bool {
    run.watch.is_state_lost || (run.is_shortened(view) && !is_durable(run, view))
}

/// A log's markers match the decisions, in order. A marker may repeat, because a new coordinator
/// resends it. The producer ids in `exempt` are not checked.
fn atomic(run: &Observed, view: &PartitionView, exempt: &SortedSet<i64>) -> Option<Broken> {
    let mut markers: SortedMap<i64, Vec<(i16, TransactionResult)>> = SortedMap::new();
    for batch in &run.logs[&view.index] {
        if let Content::Marker(result, _) = batch.stamp.content {
            let of_id = markers.entry(batch.stamp.producer_id).or_default();
            of_id.push((batch.stamp.epoch, result));
        }
    }
    let mut decided: SortedMap<i64, Vec<(i16, TransactionResult)>> = SortedMap::new();
    for decision in &run.watch.transactions.decisions {
        if decision.partitions.contains(&view.index) {
            let (producer_id, epoch) = decision.producer;
            let of_id = decided.entry(producer_id).or_default();
            of_id.push((epoch, decision.result));
        }
    }
    let ids: SortedSet<i64> = markers.keys().chain(decided.keys()).copied().collect();
    let nothing = Vec::new();
    ids.into_iter()
        .filter(|id| !exempt.contains(id))
        .find_map(|id| {
            let markers = markers.get(&id).unwrap_or(&nothing);
            let decided = decided.get(&id).unwrap_or(&nothing);
            (!repeats(markers, decided)).then(|| {
                let text = format!(
                    "{}: producer id {id} has decisions {decided:?} but markers {markers:?}",
                    run.simulation.partition_name(view.index),
                );
                violation(Invariant::Atomicity, text)
            })
        })
}

/// Whether `long` is `short` with each element once or more often in a row.
fn repeats<T: PartialEq>(long: &[T], short: &[T]) -> bool {
    // The lengths of the prefixes of `short` that the part of `long` read so far can match.
    let mut reached = SortedSet::from_iter([0]);
    for element in long {
        let again = reached
            .iter()
            .filter(|&&at| at > 0 && short[at - 1] == *element);
        let next = reached
            .iter()
            .filter(|&&at| short.get(at) == Some(element))
            .map(|at| at + 1);
        reached = again.copied().chain(next).collect();
    }
    reached.contains(&short.len())
}

/// Checks that a COMMIT marker has the epoch of its records (version 1) or the next one (version
/// 2).
fn commit_epoch(
    run: &Observed,
    view: &PartitionView,
    found: &[(LogBatch, Outcome)],
    exempt: &SortedSet<i64>,
) -> Option<Broken> {
    let markers: SortedMap<u64, i16> = run.logs[&view.index]
        .iter()
        .map(|batch| (batch.base_offset, batch.stamp.epoch))
        .collect();
    found.iter().find_map(|(batch, outcome)| {
        let Outcome::Ended(TransactionResult::Commit, offset) = *outcome else {
            return None;
        };
        let of_marker = *markers.get(&offset)?;
        let is_its_own = [batch.stamp.epoch, batch.stamp.epoch.saturating_add(1)];
        (!is_its_own.contains(&of_marker) && !exempt.contains(&batch.stamp.producer_id)).then(
            || {
                let text = format!(
                    "{}: COMMIT at offset {offset} (epoch {of_marker}) ends offset {} (epoch {})",
                    run.simulation.partition_name(view.index),
                    batch.base_offset,
                    batch.stamp.epoch
                );
                violation(Invariant::Atomicity, text)
            },
        )
    })
}

/// Checks that all records with one producer id and epoch come from one client.
fn owned_by_one(
    run: &Observed,
    view: &PartitionView,
    found: &[(LogBatch, Outcome)],
) -> Option<Broken> {
    let mut owners = SortedMap::new();
    found.iter().find_map(|(batch, _)| {
        let owned = (batch.stamp.producer_id, batch.stamp.epoch);
        let first = *owners.entry(owned).or_insert(batch.producer);
        (batch.stamp.producer_id >= 0 && first != batch.producer).then(|| {
            let text = format!(
                "{}: {} and {} both wrote as {}",
                run.simulation.partition_name(view.index),
                name_of(run, first),
                name_of(run, batch.producer),
                show(owned)
            );
            violation(Invariant::OneOwnerPerEpoch, text)
        })
    })
}

/// No record appears twice in committed transactions.
fn committed_once(
    run: &Observed,
    view: &PartitionView,
    found: &[(LogBatch, Outcome)],
) -> Option<Broken> {
    let mut seen = SortedSet::new();
    let committed = found
        .iter()
        .filter(|(_, outcome)| matches!(outcome, Outcome::Ended(TransactionResult::Commit, _)));
    for (batch, _) in committed {
        let ordinals = batch.first_ordinal..batch.first_ordinal + u64::from(batch.records);
        for ordinal in ordinals {
            if !seen.insert((batch.producer, ordinal)) {
                let text = format!(
                    "{}: record {ordinal} of {} is committed twice, again at offset {}",
                    run.simulation.partition_name(view.index),
                    name_of(run, batch.producer),
                    batch.base_offset
                );
                return Some(violation(Invariant::CommittedOnce, text));
            }
        }
    }
    None
}

/// Finds a `read_committed` read of an aborted or still open transaction.
fn read_too_early(
    run: &Observed,
    view: &PartitionView,
    found: &[(LogBatch, Outcome)],
) -> Option<Broken> {
    let watch = &run.watch.transactions;
    let reads = watch.consumed.iter().filter(|c| c.partition == view.index);
    for consumed in reads {
        let first = found.partition_point(|(batch, _)| batch.end_offset() <= consumed.from_offset);
        let within = found[first..]
            .iter()
            .take_while(|(batch, _)| batch.base_offset < consumed.to_offset);
        for (batch, outcome) in within {
            let decided = match *outcome {
                Outcome::None => continue,
                Outcome::Ended(TransactionResult::Commit, offset) => {
                    watch.markers.get(&(view.index, offset))
                }
                Outcome::Open | Outcome::Ended(TransactionResult::Abort, _) => None,
            };
            if decided.is_none_or(|at| *at > consumed.at) {
                let text = format!(
                    "{}: at {} a read_committed consumer read offset {}, whose transaction is \
                     {outcome:?} (decided at {decided:?})",
                    run.simulation.partition_name(view.index),
                    consumed.at,
                    batch.base_offset.max(consumed.from_offset),
                );
                return Some(violation(Invariant::OnlyCommittedRead, text));
            }
        }
    }
    None
}

fn name_of(run: &Observed, producer: ProducerIndex) -> &str {
    &run.config(producer).name
}

fn show((producer_id, epoch): ProducerIdAndEpoch) -> String {
    format!("producer id {producer_id}, epoch {epoch}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn transaction_markers_may_repeat_but_not_be_missing_or_different() {
        let decided = ["commit", "commit", "abort"];
        assert!(repeats(&["commit", "commit", "abort"], &decided));
        assert!(repeats(
            &["commit", "commit", "commit", "abort", "abort"],
            &decided
        ));
        assert!(!repeats(&["commit", "abort"], &decided));
        assert!(!repeats(&["commit", "commit"], &decided));
        assert!(!repeats(&["commit", "commit", "abort", "commit"], &decided));
        assert!(repeats::<&str>(&[], &[]));
    }
}
