//! The record ledger: tracks whether each produced record was acknowledged, failed or abandoned,
//! and whether it was lost, duplicated or reordered in the partition log.
//!
//! A record is identified by producer, partition and ordinal (its position among that pair's
//! records). Acknowledged, failed and abandoned ordinals are interval sets. Copies in the log are a
//! signed count, so appends and truncations from different brokers can arrive in any order.
//!
//! Invariants:
//! - A healthy run of any length takes two counters per producer and partition.
//! - `sent = acknowledged + failed + abandoned + pending`; see `Account::imbalance`.
//! - An entry that exceeds `RUNS_MAX` intervals settles its older half: it keeps only totals. A
//!   later result for a settled ordinal is taken at face value, and counted in [`Tally::late`].
//!
//! Simplification: with `acks=0`, an acknowledged record that is in no log may still be in flight.
//! It counts as unconfirmed until the log has a later record of its producer, and then as lost.

mod aborted;
mod audit;
mod cause;
mod entry;
mod inspect;
mod pending;
mod prefix;
mod resent;
pub(crate) mod sites;
mod tally;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use crate::compact::Sort;
use crate::kafka::settings::{Acks, RequiredAcks};
use crate::sim::config::{ClientConfig, Config};
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::{Appended, Fact, Flow, UnassignedEnd};
use crate::sim::ids::{PartitionIndex, ProducerIndex};
use crate::sim::time::SimTime;
use crate::sim::trace::{Trace, TraceStep};
use crate::sim::{Cuts, Simulation, Sparse, cache};

pub(crate) use aborted::Aborted;
pub use audit::Audit;
pub use cause::DuplicateCause;
pub(crate) use tally::Account;
pub use tally::Tally;

use cause::Identity;
use entry::{Confirmation, Entry};
use pending::Pending;
use prefix::Prefix;
use resent::Resent;
use sites::{SiteKind, Sites};

const PREFETCH_PRODUCERS_MIN: usize = 128;

/// The records of one producer in one partition.
#[derive(Clone, Copy, Debug)]
enum Records {
    /// All records were appended and acknowledged in order, so two counters suffice.
    InOrder(Prefix),
    /// The index of their [`Entry`].
    Entered(u32),
}

impl Default for Records {
    fn default() -> Self {
        Self::InOrder(Prefix::default())
    }
}

/// The outcome of every record of a run.
#[derive(Clone, Debug, Default)]
pub struct Ledger {
    entries: Vec<Entry>,
    /// By entry: the updates since the last count.
    pending: Vec<Pending>,
    /// By partition: the time of the latest append.
    last_appends: Vec<SimTime>,
    /// By partition and producer.
    records: Vec<Sparse<Records, 0>>,
    /// Entries that changed since they were last counted.
    changed: Vec<u32>,
    /// By producer: whether a leader confirms its records.
    confirmation: Vec<Confirmation>,
    /// By producer: its idempotence and epoch bumps.
    identities: Vec<Identity>,
    /// The records that applications resent.
    resent: Resent,
    sites: Sites,
    /// By producer: the sum over its entries, and its refused records.
    tallies: Vec<Tally>,
    total: Tally,
    /// For the partitions that real clients write to: whether every batch had a producer id.
    sequenced: BTreeMap<(ProducerIndex, PartitionIndex), bool>,
}

impl Ledger {
    /// An empty ledger for a run.
    pub fn new(config: &Config) -> Self {
        let mut ledger = Self::default();
        for producer in &config.producers {
            ledger.add_producer(&producer.client);
        }
        ledger
    }

    /// Adds a producer with this client configuration.
    pub(crate) fn add_producer(&mut self, client: &ClientConfig) {
        self.confirmation.push(confirmation(client));
        self.identities.push(Identity::new(client.is_idempotent()));
        self.tallies.push(Tally::default());
    }

    /// Notes a batch of the real clients, which all count as one `producer`. The leader keeps the
    /// order within a producer id, and there is none between ids.
    pub(crate) fn note_real_batch(
        &mut self,
        key: (ProducerIndex, PartitionIndex),
        has_producer_id: bool,
    ) {
        *self.sequenced.entry(key).or_insert(true) &= has_producer_id;
    }

    pub(crate) fn observe_batch(&mut self, batch: &EventBatch) {
        self.begin_batch(batch);
        self.take(&batch.flows);
        self.count();
    }

    /// Processes a batch except for its flows, which go to [`Ledger::take`] and [`Ledger::count`].
    pub(in crate::insight) fn begin_batch(&mut self, batch: &EventBatch) {
        for stamped in &batch.facts {
            if let Fact::ProducerIdAssigned {
                producer, epoch, ..
            } = stamped.fact
                && epoch > 0
            {
                self.identity(producer).bump(stamped.at);
            }
            self.sites.observe(&stamped.fact, stamped.at);
        }
        for trace in &batch.traces {
            self.fold_trace(trace);
        }
        if batch.cuts == Cuts::Some {
            self.cut(&batch.flows);
        }
    }

    /// Processes flows alone, including any truncations.
    #[cfg(test)]
    fn fold(&mut self, flows: &[Flow]) {
        self.cut(flows);
        self.take(flows);
        self.count();
    }

    /// Applies truncations, which must precede the other flows of their batch.
    fn cut(&mut self, flows: &[Flow]) {
        for flow in flows {
            if let Flow::Truncated {
                producer,
                partition,
                first_ordinal,
                records,
            } = *flow
            {
                let index = self.entry_index(producer, partition);
                self.resent.touch(index, first_ordinal, u64::from(records));
                let (entry, pending) = self.entry(producer, partition);
                pending.truncate(entry, first_ordinal, u64::from(records));
            }
        }
    }

    /// Processes some or all flows of a batch. Their order across entities does not matter: appends
    /// are applied in time order.
    pub fn take(&mut self, flows: &[Flow]) {
        self.prefetch(flows);
        let is_in_order = self.is_in_order(flows);
        if !is_in_order {
            self.sort_and_append(flows);
        }
        for flow in flows {
            match flow {
                Flow::Appended(appended) if is_in_order => self.append(appended),
                flow => self.fold_outcome(flow),
            }
        }
    }

    /// Prefetches the state of all these batches into the CPU cache, so that the misses overlap.
    fn prefetch(&self, flows: &[Flow]) {
        if self.tallies.len() < PREFETCH_PRODUCERS_MIN {
            return;
        }
        let keys = flows.iter().filter_map(|flow| match flow {
            Flow::Appended(it) => Some((it.partition.index(), it.producer.index())),
            Flow::Acknowledged(it) => Some((it.partition.index(), it.producer.index())),
            _ => None,
        });
        keys.clone()
            .for_each(|it| cache::prefetch_at(&self.records, it.0));
        keys.filter_map(|it| self.records.get(it.0)?.get(it.1))
            .for_each(cache::prefetch);
    }

    /// One producer's totals.
    pub fn of(&self, producer: ProducerIndex) -> Tally {
        self.tallies
            .get(producer.index())
            .copied()
            .unwrap_or_default()
    }

    /// The totals of all producers in one partition. Refused records have no partition.
    pub fn of_partition(&self, partition: PartitionIndex) -> Tally {
        self.of_producers_in(partition, |_| true)
    }

    /// [`Ledger::of_partition`] for the producers that `counts` selects.
    pub(crate) fn of_producers_in(
        &self,
        partition: PartitionIndex,
        counts: impl Fn(ProducerIndex) -> bool,
    ) -> Tally {
        let mut sum = Tally::default();
        for (producer, records) in self
            .records_of(partition)
            .filter(|(producer, _)| counts(*producer))
        {
            match records {
                Records::InOrder(prefix) => sum.add(&prefix.tally(self.confirmation_of(producer))),
                Records::Entered(index) => sum.add(self.entries[index as usize].tally()),
            }
        }
        sum
    }

    /// Each producer's records in a partition's log, as far as they have a delivery result.
    pub(crate) fn stored_by_producer(
        &self,
        partition: PartitionIndex,
    ) -> impl Iterator<Item = (ProducerIndex, u64)> {
        self.records_of(partition).map(|(producer, records)| {
            let tally = match records {
                Records::InOrder(prefix) => prefix.tally(self.confirmation_of(producer)),
                Records::Entered(index) => *self.entries[index as usize].tally(),
            };
            let stored = tally.acknowledged_present + tally.failed_present;
            (producer, stored + tally.abandoned_present)
        })
    }

    fn records_of(
        &self,
        partition: PartitionIndex,
    ) -> impl Iterator<Item = (ProducerIndex, Records)> {
        let all = self
            .records
            .get(partition.index())
            .into_iter()
            .flat_map(Sparse::iter);
        all.map(|(producer, records)| (ProducerIndex(producer as u16), *records))
    }

    pub(crate) fn bytes_copied(&self) -> usize {
        let records = self
            .records
            .iter()
            .map(|it| size_of_val(it) + size_of_val(it.values()));
        records.sum::<usize>() + self.entries.len() * size_of::<Entry>() * 3 / 2
    }

    /// The totals over all producers.
    pub fn total(&self) -> Tally {
        self.total
    }

    /// The account of all producers, given how many records their accumulators accepted.
    pub fn account(&self, records_sent: u64) -> Account {
        Account::new(self.total, records_sent)
    }

    /// The account of the producers that the run's totals count, given what each has sent.
    pub(crate) fn counted(
        &self,
        simulation: &Simulation,
        sent: impl Fn(ProducerIndex) -> u64,
    ) -> Account {
        let focus = simulation.focus();
        let counted = simulation.exact_producers().filter(|it| focus.counts(*it));
        let tally = if focus.counts_all() {
            self.total
        } else {
            counted
                .clone()
                .map(|it| self.of(it))
                .fold(Tally::default(), Tally::plus)
        };
        Account::new(tally, counted.map(sent).sum())
    }

    /// One producer's account, given how many records its accumulator accepted.
    pub fn account_of(&self, producer: ProducerIndex, records_sent: u64) -> Account {
        Account::new(self.of(producer), records_sent)
    }

    /// The account of these producers. Their pending records are counted by the clients themselves,
    /// so a record that vanishes leaves an [imbalance](Account::imbalance).
    pub(crate) fn checked_account(
        &self,
        simulation: &Simulation,
        producers: impl Iterator<Item = ProducerIndex>,
    ) -> Account {
        let mut sum = Account::new(Tally::default(), 0);
        for producer in producers {
            let account =
                self.account_of(producer, simulation.producer_totals(producer).records_sent);
            sum.tally = sum.tally.plus(account.tally);
            sum.sent += account.sent;
            sum.under_way += simulation
                .records_pending(producer)
                .unwrap_or(account.under_way);
        }
        sum
    }

    #[cold]
    fn sort_and_append(&mut self, flows: &[Flow]) {
        let mut sorted: Vec<&Appended> = appends(flows).collect();
        sorted
            .stable_sort_by_key(|appended| (appended.at, appended.partition, appended.base_offset));
        for appended in sorted {
            self.append(appended);
        }
    }

    /// Whether each partition's appends are in time order.
    fn is_in_order(&mut self, flows: &[Flow]) -> bool {
        let mut in_order = true;
        for appended in appends(flows) {
            let index = appended.partition.index();
            if self.last_appends.len() <= index {
                self.last_appends.resize(index + 1, SimTime::ZERO);
            }
            let last = &mut self.last_appends[index];
            in_order &= *last <= appended.at;
            *last = appended.at.max(*last);
        }
        in_order
    }

    fn append(&mut self, appended: &Appended) {
        let range = (appended.first_ordinal, u64::from(appended.records));
        if self.extend(appended.producer, appended.partition, |it| {
            it.appended(range)
        }) {
            return;
        }
        let index = self.entry_index(appended.producer, appended.partition);
        if self.resent.touch(index, range.0, range.1) {
            let kind = SiteKind::Duplicate(DuplicateCause::Application);
            for ordinal in self.resent.copies(&self.entries, index, range) {
                self.sites
                    .note_appended(appended, ordinal..ordinal + 1, kind);
            }
        }
        let entry = &mut self.entries[index as usize];
        let sequenced = self.sequenced.get(&(appended.producer, appended.partition));
        entry.is_sequenced = sequenced == Some(&true);
        let no_identity = Identity::default();
        let identity = self.identities.get(appended.producer.index());
        let identity = identity.unwrap_or(&no_identity);
        let pending = &mut self.pending[index as usize];
        if let Some(irregular) = pending.append(entry, range, appended.at, identity) {
            for (ordinals, kind) in irregular {
                self.sites.note_appended(appended, ordinals, kind);
            }
        }
    }

    fn fold_trace(&mut self, trace: &Trace) {
        let end = trace.first_ordinal.saturating_add(u64::from(trace.records));
        match trace.step {
            TraceStep::Retried { error } => {
                let (entry, _) = self.entry(trace.producer, trace.partition);
                entry
                    .retries
                    .note(trace.at, (trace.first_ordinal, end), error);
            }
            TraceStep::SentAgain { partition, ordinal } => {
                let old = (self.entry_index(trace.producer, partition), ordinal);
                let new = self.entry_index(trace.producer, trace.partition);
                self.resent.note(old, (new, trace.first_ordinal));
            }
            TraceStep::Truncated { from_offset } => self.sites.note_truncated(trace, from_offset),
            TraceStep::Recognised { base_offset, .. } => {
                let offsets = base_offset..base_offset + u64::from(trace.records);
                self.sites
                    .note(trace.partition, offsets, SiteKind::Deduplicated, trace.at);
            }
            _ => {}
        }
    }

    /// A deploy can change `enable.idempotence`, which decides the cause of a duplicate.
    pub(in crate::insight) fn follow_idempotence(&mut self, simulation: &Simulation) {
        for producer in simulation.exact_producers() {
            let is_idempotent = simulation.client_settings(producer).is_idempotent();
            self.identity(producer).is_idempotent = is_idempotent;
        }
    }

    fn identity(&mut self, producer: ProducerIndex) -> &mut Identity {
        if self.identities.len() <= producer.index() {
            self.identities
                .resize(producer.index() + 1, Identity::default());
        }
        &mut self.identities[producer.index()]
    }

    fn fold_outcome(&mut self, flow: &Flow) {
        match *flow {
            Flow::Appended(_) | Flow::Truncated { .. } | Flow::Consumed(_) => {}
            Flow::Acknowledged(ref batch) => {
                let range = (batch.first_ordinal, u64::from(batch.records));
                if !self.extend(batch.producer, batch.partition, |it| it.acknowledged(range)) {
                    let (entry, pending) = self.entry(batch.producer, batch.partition);
                    pending.acknowledge(entry, range.0, range.1);
                }
            }
            Flow::Failed {
                producer,
                partition,
                first_ordinal,
                records,
            } => {
                let (entry, _) = self.entry(producer, partition);
                entry.fail(first_ordinal, u64::from(records));
            }
            Flow::Abandoned {
                producer,
                partition,
                first_ordinal,
                records,
            } => {
                let (entry, _) = self.entry(producer, partition);
                entry.abandon(first_ordinal, u64::from(records));
            }
            Flow::Refused {
                producer, records, ..
            } => self.count_unpartitioned(producer, |tally| tally.refused += u64::from(records)),
            Flow::Unassigned {
                producer,
                records,
                end,
                ..
            } => self.count_unpartitioned(producer, |tally| match end {
                UnassignedEnd::Failed => tally.failed_absent += u64::from(records),
                UnassignedEnd::Abandoned => tally.abandoned_absent += u64::from(records),
            }),
        }
    }

    /// Counts records that never had a partition, and so have no entry.
    fn count_unpartitioned(&mut self, producer: ProducerIndex, count: impl Fn(&mut Tally)) {
        if let Some(tally) = self.tallies.get_mut(producer.index()) {
            count(tally);
            count(&mut self.total);
        }
    }

    /// The entry of a producer in a partition. Creates it if necessary, and marks it as changed.
    fn entry(
        &mut self,
        producer: ProducerIndex,
        partition: PartitionIndex,
    ) -> (&mut Entry, &mut Pending) {
        let index = self.entry_index(producer, partition) as usize;
        (&mut self.entries[index], &mut self.pending[index])
    }

    fn confirmation_of(&self, producer: ProducerIndex) -> Confirmation {
        let confirmation = self.confirmation.get(producer.index()).copied();
        confirmation.unwrap_or(Confirmation::ByLeader)
    }

    #[inline]
    fn records_mut(&mut self, producer: ProducerIndex, partition: PartitionIndex) -> &mut Records {
        if self.tallies.len() <= producer.index() {
            self.tallies.resize(producer.index() + 1, Tally::default());
        }
        if self.records.len() <= partition.index() {
            self.records
                .resize_with(partition.index() + 1, Sparse::default);
        }
        &mut self.records[partition.index()][producer.index()]
    }

    /// Counts a batch without an entry if it continues an in-order prefix. Returns whether it did.
    #[inline]
    fn extend(
        &mut self,
        producer: ProducerIndex,
        partition: PartitionIndex,
        continued: impl Fn(Prefix) -> Option<Prefix>,
    ) -> bool {
        let Records::InOrder(prefix) = self.records_mut(producer, partition) else {
            return false;
        };
        let Some(after) = continued(*prefix) else {
            return false;
        };
        let before = std::mem::replace(prefix, after);
        let confirmation = self.confirmation_of(producer);
        for tally in [&mut self.tallies[producer.index()], &mut self.total] {
            after.recount(before, confirmation, tally);
        }
        true
    }

    /// Like [`Ledger::entry`], but returns the entry's index.
    fn entry_index(&mut self, producer: ProducerIndex, partition: PartitionIndex) -> u32 {
        let next = self.entries.len() as u32;
        let index = match *self.records_mut(producer, partition) {
            Records::Entered(index) => index,
            Records::InOrder(prefix) => {
                *self.records_mut(producer, partition) = Records::Entered(next);
                let mut entry = Entry::new(producer, self.confirmation_of(producer));
                self.pending.push(prefix.enter(&mut entry));
                self.entries.push(entry);
                next
            }
        };
        let pending = &mut self.pending[index as usize];
        if !pending.is_changed {
            pending.is_changed = true;
            self.changed.push(index);
        }
        index
    }

    /// Recounts the changed entries, which brings the totals up to date.
    pub fn count(&mut self) {
        for &index in &self.changed {
            self.pending[index as usize].enter(&mut self.entries[index as usize]);
        }
        let resent = self.resent.count(&mut self.entries);
        self.changed.extend(resent);
        for index in self.changed.drain(..) {
            let entry = &mut self.entries[index as usize];
            let before = *entry.tally();
            entry.recount();
            let tally = &mut self.tallies[entry.producer.index()];
            tally.replace(&before, entry.tally());
            self.total.replace(&before, entry.tally());
        }
    }
}

fn appends(flows: &[Flow]) -> impl Iterator<Item = &Appended> {
    flows.iter().filter_map(|flow| match flow {
        Flow::Appended(appended) => Some(appended),
        _ => None,
    })
}

fn confirmation(client: &ClientConfig) -> Confirmation {
    match client {
        ClientConfig::Java(settings) if settings.acks == Acks::None => Confirmation::Unconfirmed,
        ClientConfig::Rdkafka(settings) if settings.acks == RequiredAcks::Valid(Acks::None) => {
            Confirmation::Unconfirmed
        }
        ClientConfig::Java(_) | ClientConfig::Rdkafka(_) => Confirmation::ByLeader,
    }
}
