//! Gathers what the log view knows of a partition, from the engine, the ledger and the consumer
//! groups, and judges how interesting each partition is. Nothing here reads a whole log.

use std::borrow::Cow;
use std::ops::Range;

use crate::compact::{SortedMap, SortedSet};
use crate::insight::measurement::accounts::Health;
use crate::insight::observation::ledger::sites::{Cut, PartitionSites, Site, SiteKind};
use crate::insight::observation::ledger::{Ledger, Tally};
use crate::sim::Simulation;
use crate::sim::ids::{GroupIndex, PartitionIndex};
use crate::sim::simulation::blocker::Blocker;
use crate::sim::time::SimTime;
use crate::sim::view::log::{LogView, ReplicaView};
use crate::sim::view::{GroupPartitionView, GroupView, PartitionView};
use crate::tui::scene::Scene;

/// A log of at most this many offsets is shown record by record.
pub(super) const SHORT_LOG: u64 = 24;
/// Failed records are looked for among this many of a log's last offsets.
const FAILED_OFFSETS_MAX: u64 = 512;

/// Why a partition is worth showing, in rising order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Interest {
    Empty,
    Records,
    Transactions,
    UnderReplicated,
    /// Records were compacted away, aborted or deduplicated, or truncated without a loss.
    Filtered,
    /// It cannot be written or read to its end.
    Blocked,
    /// Records were duplicated, reordered, skipped or stored despite an error.
    Irregular,
    Lost,
}

/// What the partitions of one frame share.
pub(super) struct Cluster<'a> {
    pub(super) scene: &'a Scene<'a>,
    pub(super) partitions: Cow<'a, [PartitionView]>,
    groups: Cow<'a, [GroupView]>,
    /// The input records that consume-transform-produce applications sent to a topic again, at
    /// the first of its partitions that has records.
    pub(super) reprocessed: SortedMap<PartitionIndex, u64>,
    /// Whether the ledger has counted a record as lost, or as stored without an acknowledgement.
    has_unlocated_harm: bool,
}

impl<'a> Cluster<'a> {
    pub(super) fn read(scene: &'a Scene<'a>) -> Self {
        let simulation = scene.session.simulation();
        let insight = scene.session.insight();
        let config = scene.config();
        let (partitions, groups): (Cow<'_, [PartitionView]>, _) = if scene.is_fleet() {
            (insight.partitions().into(), insight.groups().into())
        } else {
            let partitions = simulation.partitions();
            let groups = config.group_indices().map(|group| simulation.group(group));
            let partitions = partitions.map(|index| simulation.partition_state(index));
            (partitions.collect(), groups.collect())
        };
        let mut reprocessed = SortedMap::new();
        for group in config.group_indices() {
            let totals = simulation.source_totals(group);
            if let Some(totals) = totals.filter(|totals| totals.duplicates > 0)
                && let Some(source) = simulation.sources_of(group).next()
                && let Some(load) = config.producers[source.producer.index()].loads.first()
                && let Some(view) = partitions
                    .iter()
                    .find(|it| it.topic == load.topic && it.records_in > 0)
            {
                *reprocessed.entry(view.index).or_default() += totals.duplicates;
            }
        }
        let total = insight.ledger().total();
        Self {
            scene,
            partitions,
            groups,
            reprocessed,
            has_unlocated_harm: total.acknowledged_lost + stored_unacknowledged(&total) > 0,
        }
    }

    /// In a fleet, this reads only the sampled view and the sites, and so does not see every harm.
    pub(super) fn interest(&self, view: &PartitionView) -> Interest {
        let simulation = self.scene.session.simulation();
        let index = view.index;
        let ledger = self.scene.session.insight().ledger();
        let sites = ledger.sites_of(index);
        let is_small = !self.scene.is_fleet();
        let tally = if is_small && (sites.is_some() || self.has_unlocated_harm) {
            ledger.of_partition(index)
        } else {
            Tally::default()
        };
        let is_skipped = |group: &GroupView| simulation.skipped(group.index, index).total() > 0;
        let offsets = view.log_end_offset - view.log_start_offset;
        let is_unstable = view.last_stable_offset < view.high_watermark;
        let unsummed = sites.filter(|_| !is_small);
        let is_harm = |site: &Site| site.kind != SiteKind::Deduplicated;
        if tally.acknowledged_lost > 0
            || (self.has_unlocated_harm && unsummed.is_some_and(|known| !known.cuts.is_empty()))
        {
            Interest::Lost
        } else if unsummed.is_some_and(|known| known.sites.iter().any(is_harm))
            || tally.duplicated + tally.reordered + stored_unacknowledged(&tally) > 0
            || self.reprocessed.contains_key(&index)
            || (is_small && offsets <= SHORT_LOG && repeats_a_value(simulation, index))
            || (is_small && self.groups.iter().any(is_skipped))
        {
            Interest::Irregular
        } else if !Health::of(view).is_writable()
            || (is_unstable && self.blocker(index).is_some_and(|open| open.is_hanging))
        {
            Interest::Blocked
        } else if sites.is_some() || view.records_kept < offsets {
            Interest::Filtered
        } else if view.records_in == 0 {
            Interest::Empty
        } else if view.isr.len() < view.replicas.len() {
            Interest::UnderReplicated
        } else if is_small && simulation.has_transactions(index) {
            Interest::Transactions
        } else {
            Interest::Records
        }
    }

    /// A rehearsal does not reveal that the transaction hangs.
    fn blocker(&self, index: PartitionIndex) -> Option<Blocker> {
        let mut blocker = self.scene.session.simulation().blocker(index)?;
        blocker.is_hanging &= !self.scene.is_secret();
        Some(blocker)
    }
}

/// Whether a log without transactions has two records with the same key and value.
fn repeats_a_value(simulation: &Simulation, index: PartitionIndex) -> bool {
    let records = simulation.log_records(index);
    let mut contents = records.filter_map(|(_, producer, ordinal)| {
        let record = simulation.noted_record(index, (producer, ordinal))?;
        record.key.zip(record.value)
    });
    let mut seen = SortedSet::new();
    !simulation.has_transactions(index) && contents.any(|content| !seen.insert(content))
}

/// The records in a log that failed, or whose process ended before their delivery result.
fn stored_unacknowledged(tally: &Tally) -> u64 {
    tally.failed_present + tally.abandoned_present
}

/// One consumer group in one partition.
pub(super) struct Reader {
    pub(super) group: GroupIndex,
    pub(super) progress: GroupPartitionView,
    /// The offset at which its input begins.
    pub(super) first: u64,
    pub(super) skipped: Vec<Range<u64>>,
    /// The number of records that it read before they were truncated.
    pub(super) read_and_cut: u64,
}

/// One partition.
pub(super) struct Log<'a> {
    pub(super) cluster: &'a Cluster<'a>,
    pub(super) scene: &'a Scene<'a>,
    pub(super) partition: LogView<'a>,
    pub(super) view: PartitionView,
    pub(super) tally: Tally,
    /// The irregular offsets that retention has not deleted, oldest first within each kind.
    pub(super) sites: Vec<Site>,
    pub(super) cuts: Vec<&'a Cut>,
    pub(super) last_abort: Option<u64>,
    pub(super) unclean_epoch: Option<u32>,
    pub(super) blocker: Option<Blocker>,
    pub(super) readers: Vec<Reader>,
    pub(super) is_selected: bool,
}

impl<'a> Log<'a> {
    pub(super) fn read(cluster: &'a Cluster<'a>, index: PartitionIndex) -> Self {
        let scene = cluster.scene;
        let simulation = scene.session.simulation();
        let ledger = scene.session.insight().ledger();
        let partition = simulation.log_view(index);
        let view = simulation.partition_state(index);
        let known = ledger.sites_of(index);
        let created = created(simulation, index);
        let is_current = |offsets: &Range<u64>, at: SimTime| {
            created <= at && view.log_start_offset < offsets.end
        };
        let sites = known.iter().flat_map(|known| &known.sites);
        let sites = sites.filter(|site| is_current(&site.offsets, site.at));
        let cuts = known.into_iter().flat_map(|known| &known.cuts);
        let tally = ledger.of_partition(index);
        let mut sites: Vec<_> = sites.cloned().collect();
        if stored_unacknowledged(&tally) > 0 {
            sites.extend(unacknowledged(ledger, index, partition));
        }
        let readers = cluster.groups.iter();
        Self {
            cluster,
            scene,
            partition,
            tally,
            sites,
            cuts: cuts
                .filter(|cut| is_current(&cut.offsets, cut.at))
                .collect(),
            last_abort: known.and_then(|known| known.last_abort),
            unclean_epoch: known.and_then(|known| known.unclean_epoch),
            blocker: cluster.blocker(index),
            readers: readers
                .filter_map(|group| reader(scene, group, &view, known))
                .collect(),
            view,
            is_selected: false,
        }
    }

    pub(super) fn simulation(&self) -> &'a Simulation {
        self.scene.session.simulation()
    }

    /// The offsets that the log has, and those that a replica, truncation or reader adds to them.
    pub(super) fn bounds(&self) -> Range<u64> {
        let skipped = self.readers.iter().flat_map(|reader| &reader.skipped);
        let start = skipped.fold(self.view.log_start_offset, |start, gap| {
            start.min(gap.start)
        });
        let replicas = self.partition.replicas();
        let ends = replicas.map(|replica| replica.end_offset);
        let ends = ends.chain(self.cuts.iter().map(|cut| cut.offsets.end));
        start..ends.fold(self.view.log_end_offset, u64::max)
    }

    /// Whether a replica has, or may have had, records that the log lacks.
    pub(super) fn has_diverged(&self) -> bool {
        let sites = self
            .scene
            .session
            .insight()
            .ledger()
            .sites_of(self.view.index);
        let mut replicas = self.partition.replicas();
        sites.is_some_and(|known| !known.cuts.is_empty())
            || replicas.any(|replica| !replica.tail().is_empty())
            || self.simulation().deletions_of(self.view.topic) > 0
    }

    /// The leader's replica, or without one the replica that has most of the log.
    pub(super) fn fullest(&self) -> Option<ReplicaView> {
        let partition = self.partition;
        let replicas = partition.replicas().rev();
        replicas.max_by_key(|replica| (replica.is_leader, replica.shared_end))
    }

    /// The acknowledged records that were lost with these truncated offsets, if that is known.
    pub(super) fn lost_in(&self, offsets: &Range<u64>) -> Option<u64> {
        let mut cuts = self.cuts.iter();
        let cut = cuts.rfind(|cut| cut.offsets.start == offsets.start)?;
        let ledger = self.scene.session.insight().ledger();
        ledger.lost_in(self.view.index, cut, offsets.end)
    }

    /// The end of the offsets that the log cleaner has compacted.
    pub(super) fn cleaned_end(&self) -> u64 {
        if self.partition.is_compacted() {
            self.partition.oldest_remembered()
        } else {
            self.view.log_start_offset
        }
    }
}

/// A time that separates the events of a partition from those of a deleted one of its name.
fn created(simulation: &Simulation, index: PartitionIndex) -> SimTime {
    if simulation.deletions_of(index.name().topic) == 0 {
        return SimTime::ZERO;
    }
    simulation
        .log_view(index)
        .first_append()
        .unwrap_or(simulation.now())
}

fn reader(
    scene: &Scene<'_>,
    group: &GroupView,
    view: &PartitionView,
    sites: Option<&PartitionSites>,
) -> Option<Reader> {
    let simulation = scene.session.simulation();
    let index = view.index;
    let partitions = &group.partitions;
    let found = partitions.binary_search_by_key(&index.name(), |view| view.partition.name());
    let consumers = &scene.config().consumers;
    let read = sites
        .into_iter()
        .flat_map(|sites| sites.read_and_cut.iter());
    let read = read.filter(|(consumer, _)| {
        consumers
            .get(consumer.index())
            .is_some_and(|consumer| consumer.group == group.index)
    });
    Some(Reader {
        group: group.index,
        progress: partitions[found.ok()?],
        first: simulation
            .covered_by(group.index, index)
            .map_or(0, |covered| covered.first),
        skipped: simulation.skipped(group.index, index).ranges().collect(),
        read_and_cut: read.map(|(_, offsets)| length(offsets)).sum(),
    })
}

/// The last kept batches whose producer has no successful delivery result for them.
fn unacknowledged(ledger: &Ledger, index: PartitionIndex, partition: LogView<'_>) -> Vec<Site> {
    let from = partition.end_offset().saturating_sub(FAILED_OFFSETS_MAX);
    let mut sites: Vec<Site> = Vec::new();
    let mut seen = SortedSet::new();
    for batch in partition.batches_from(from) {
        let ordinals = batch.first_ordinal..batch.first_ordinal + u64::from(batch.records);
        if !ledger.is_unacknowledged((batch.producer, index), &ordinals) {
            continue;
        }

        // A further copy of a record is a duplicate, which has a site of its own.
        let records = (batch.base_offset..).zip(ordinals);
        for (offset, _) in records.filter(|&(_, ordinal)| seen.insert((batch.producer, ordinal))) {
            match sites.last_mut() {
                Some(last) if last.offsets.end == offset => last.offsets.end += 1,
                _ => sites.push(Site {
                    offsets: offset..offset + 1,
                    kind: SiteKind::Unacknowledged,
                    at: batch.appended,
                }),
            }
        }
    }
    sites
}

/// The number of offsets in a range; 0 if it ends before it starts.
pub(super) const fn length(offsets: &Range<u64>) -> u64 {
    offsets.end.saturating_sub(offsets.start)
}

pub(super) const fn overlap(one: &Range<u64>, other: &Range<u64>) -> bool {
    one.start < other.end && other.start < one.end
}
