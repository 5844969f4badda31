//! The delivery checks of `kdrill swarm`, record by record: a producer's records are not lost,
//! duplicated or reordered where Kafka guarantees that.

use super::audit::{Outcome, Record};
use super::drive::Observed;
use super::exemption::{Coverage, Exemption};
use super::invariant::{Broken, Invariant, violation};
use crate::compact::{SortedMap, SortedSet};
use crate::insight::observation::ledger::DuplicateCause;
use crate::kafka::settings::Acks;
use crate::kafka::transaction::TransactionVersion;
use crate::sim::config::ClientConfig;
use crate::sim::ids::ProducerIndex;
use crate::sim::view::{LogBatch, PartitionView};

/// The records of one producer in one partition.
struct Delivery<'a> {
    run: &'a Observed,
    producer: ProducerIndex,
    client: &'a ClientConfig,
    partition: &'a PartitionView,
    records: &'a [Record],
}

pub(super) fn check(
    run: &Observed,
    producer: ProducerIndex,
    coverage: &mut Coverage,
) -> Vec<Broken> {
    let mut violations = Vec::new();
    for partition in &run.partitions {
        let delivery = Delivery {
            run,
            producer,
            client: &run.config(producer).client,
            partition,
            records: run.audit.of(producer).in_partition(partition.index),
        };
        violations.extend(delivery.duplicates_and_order(coverage));
        violations.extend(delivery.loss(coverage));
    }
    violations.extend(unexplained_duplicates(run, producer));
    violations
}

impl Delivery<'_> {
    fn violation(&self, invariant: Invariant, text: &str) -> Broken {
        let producer = &self.run.config(self.producer).name;
        let partition = self.run.simulation.partition_name(self.partition.index);
        violation(invariant, format!("{producer}, {partition}: {text}"))
    }

    fn batches(&self) -> impl Iterator<Item = &LogBatch> {
        let batches = self.run.data_batches(self.partition.index);
        batches.filter(|batch| batch.producer == self.producer)
    }

    fn loss(&self, coverage: &mut Coverage) -> Option<Broken> {
        if self.client.acks() != Some(Acks::All) {
            return None;
        }
        let run = self.run;
        let is_durable = is_durable(run, self.partition);
        let is_transactional = self.client.transactional_id().is_some();
        let acks_implicitly =
            matches!(self.client, ClientConfig::Rdkafka(_)) && self.client.is_idempotent();
        // When a batch fails during a commit, the client reuses its sequence numbers without an
        // epoch bump (`TransactionManager.handleFailedBatch`). If the batch was written after all,
        // the leader treats the next one as its duplicate.
        let reuses_sequences = is_java_transaction_v1(run, self.producer);
        let mut reusable = 0_u64;
        let mut lost = Vec::new();
        for (ordinal, record) in (0_u64..).zip(self.records) {
            reusable += u64::from(record.outcome() == Outcome::FailedPresent);
            if !record.is_acknowledged() {
                continue;
            }
            let is_lost = record.outcome() == Outcome::AcknowledgedLost;
            let is_aborted = || {
                let record = (self.producer, self.partition.index.index(), ordinal);
                run.watch
                    .transactions
                    .is_aborted(run.simulation.config(), record)
            };
            let is_implicit = || !record.was_appended && self.was_skipped(ordinal);
            if coverage.count(Exemption::NotDurable, is_lost && !is_durable)
                || is_transactional
                    && coverage.count(Exemption::AbortedTransaction, is_lost && is_aborted())
                || acks_implicitly
                    && coverage.count(Exemption::ImplicitAck, is_lost && is_implicit())
            {
                continue;
            }
            let is_reused = is_lost && !record.was_appended && reusable > 0;
            if reuses_sequences && coverage.count(Exemption::SequenceReuse, is_reused) {
                reusable -= 1;
            } else if is_lost {
                lost.push(ordinal);
            }
        }
        let first = lost.first()?;
        let count = lost.len();
        let text = format!("acknowledged record {first} is not in the log ({count} lost)");
        Some(self.violation(Invariant::AcknowledgedStays, &text))
    }

    /// Whether the leader rejected a record and accepted a later one, which librdkafka treats as
    /// an acknowledgement of both (`rd_kafka_dr_implicit_ack`). A leader accepts any first sequence
    /// from a producer that it does not know, or claims not to know.
    fn was_skipped(&self, ordinal: u64) -> bool {
        let watch = self.run.watch.partition(self.partition.index);
        let mut epochs = SortedSet::new();
        let has_retried = self.run.watch.producers[self.producer.index()].retries > 0;
        (watch.injected_errors > 0 || has_retried)
            && self.batches().any(|batch| {
                let is_first = epochs.insert((batch.stamp.producer_id, batch.stamp.epoch));
                let skipped = u64::try_from(batch.stamp.base_sequence).unwrap_or(0);
                let is_in_gap = is_first && batch.first_ordinal <= ordinal + skipped;
                ordinal < batch.first_ordinal && (is_in_gap || watch.injected_unknown_producer > 0)
            })
    }

    /// Sequence numbers prevent duplicates and reordering within one producer epoch only.
    fn duplicates_and_order(&self, coverage: &mut Coverage) -> Vec<Broken> {
        let watch = &self.run.watch.producers[self.producer.index()];
        let is_idempotent = self.client.is_idempotent();
        let is_serial = self.client.mutes_partitions() && self.client.acks() != Some(Acks::None);
        let mut last_copy = SortedMap::new();
        let mut highest = 0;
        let mut highest_by_epoch = SortedMap::new();
        let mut found = SortedMap::new();
        for batch in self.batches() {
            let epoch = (batch.stamp.producer_id, batch.stamp.epoch);
            let highest_in_epoch = highest_by_epoch.entry(epoch).or_insert(0);
            for (offset, ordinal) in
                (batch.base_offset..batch.end_offset()).zip(batch.first_ordinal..)
            {
                let is_acknowledged = self
                    .records
                    .get(ordinal as usize)
                    .is_some_and(|record| record.is_acknowledged());
                let (mut violated, spans_epochs) = match last_copy.insert(ordinal, epoch) {
                    Some(_) if watch.retries == 0 => (Some(Invariant::TwiceOnlyIfRetried), false),
                    Some(earlier) if is_idempotent => {
                        (Some(Invariant::AtMostOnce), earlier != epoch)
                    }
                    None if is_acknowledged && (is_serial || is_idempotent) => {
                        highest = ordinal.max(highest);
                        *highest_in_epoch = ordinal.max(*highest_in_epoch);
                        let violated = (ordinal < highest).then_some(Invariant::OrderKept);
                        (violated, !is_serial && ordinal == *highest_in_epoch)
                    }
                    _ => (None, false),
                };
                if is_idempotent {
                    violated = coverage.waive(
                        Exemption::EpochBump,
                        spans_epochs && watch.bumps > 0,
                        violated,
                    );
                }
                if let Some(invariant) = violated {
                    found.entry(invariant).or_insert((ordinal, offset, highest));
                }
            }
        }
        let describe = |(invariant, (ordinal, offset, highest))| {
            let text = if invariant == Invariant::OrderKept {
                format!("record {ordinal} at offset {offset} follows record {highest}")
            } else {
                format!("record {ordinal} is duplicated at offset {offset}")
            };
            self.violation(invariant, &text)
        };
        found.into_iter().map(describe).collect()
    }
}

/// Duplicates with no known cause, or attributed to producer state expiry, which generated
/// scenarios never reach.
fn unexplained_duplicates(run: &Observed, producer: ProducerIndex) -> Option<Broken> {
    let tally = run.ledger.of(producer);
    let causes = [DuplicateCause::Unknown, DuplicateCause::StateExpired];
    let cause = causes
        .into_iter()
        .find(|cause| tally.duplicated_by(*cause) > 0)?;
    let name = &run.config(producer).name;
    let count = tally.duplicated_by(cause);
    let text = format!("{name}: {count} unexpected duplicates ({})", cause.words());
    Some(violation(Invariant::DuplicatesNamed, text))
}

/// Whether the partition must keep every committed record.
pub(super) fn is_durable(run: &Observed, view: &PartitionView) -> bool {
    let settings = run.simulation.topic_settings(view.topic);
    let is_safe = settings.is_some_and(|settings| {
        settings.min_insync_replicas >= 2 && !settings.unclean_leader_election
    });
    let watch = run.watch.partition(view.index);
    let is_whole = view.log_start_offset == watch.start_offset;
    is_safe && view.replicas.len() >= 2 && is_whole && !watch.may_lose_records
}

/// Whether a producer is a transactional Java client that uses transaction version 1.
pub(super) fn is_java_transaction_v1(run: &Observed, producer: ProducerIndex) -> bool {
    let client = &run.config(producer).client;
    let ClientConfig::Java(java) = client else {
        return false;
    };
    let version = run.simulation.config().transactions.version;
    client.transactional_id().is_some()
        && version.of_client(java.version) == TransactionVersion::One
}
