//! Runs one simulation of `kdrill swarm` in random slices, and collects the observations that the
//! invariant checks read.

use std::sync::Arc;

use super::audit::RecordAudit;
use super::invariant::{Broken, Invariant};
use super::rng::{Random, Stream};
use super::watch::Watch;
use crate::compact::SortedMap;
use crate::insight::observation::ledger::Ledger;
use crate::sim::config::{Config, HistoryDetail, ProducerConfig};
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::ids::{PartitionIndex, ProducerIndex};
use crate::sim::time::SimSpan;
use crate::sim::view::{Content, GroupView, LogBatch, PartitionView, ProducerView};
use crate::sim::{Progress, Simulation};

/// A finished run. Checks read the copied views and logs, which tests can corrupt.
#[derive(Clone, Debug)]
pub(super) struct Observed {
    pub(super) simulation: Simulation,
    pub(super) audit: RecordAudit,
    pub(super) watch: Watch,
    pub(super) ledger: Ledger,
    pub(super) partitions: Vec<PartitionView>,
    pub(super) logs: SortedMap<PartitionIndex, Vec<LogBatch>>,
    pub(super) producers: Vec<ProducerView>,
    pub(super) groups: Vec<GroupView>,
    pub(super) digest: u64,
}

impl Observed {
    pub(super) fn config(&self, producer: ProducerIndex) -> &ProducerConfig {
        &self.simulation.config().producers[producer.index()]
    }

    /// Whether truncation or retention removed records from the partition's log.
    pub(super) fn is_shortened(&self, view: &PartitionView) -> bool {
        let watch = self.watch.partition(view.index);
        watch.is_truncated || view.log_start_offset != watch.start_offset
    }

    /// The batches of a log, without transaction markers.
    pub(super) fn data_batches(
        &self,
        partition: PartitionIndex,
    ) -> impl Iterator<Item = &LogBatch> {
        self.logs[&partition]
            .iter()
            .filter(|batch| !matches!(batch.stamp.content, Content::Marker(..)))
    }
}

/// Makes logs keep every batch, because summarized history cannot be checked.
fn with_batch_history(config: &Config) -> Arc<Config> {
    let mut config = config.clone();
    let topics = config.topics.iter_mut();
    for topic in topics.filter_map(|topic| topic.existing.as_mut()) {
        if topic.history == HistoryDetail::Sums {
            topic.history = HistoryDetail::Batches;
        }
    }
    Arc::new(config)
}

/// Runs to the end in slices from a nanosecond to a second and a half.
pub(super) fn observe(config: &Config, seed: u64) -> Observed {
    let mut rng = Random::new(seed, Stream::Slices);
    let config = &with_batch_history(config);
    let mut simulation = Simulation::new(Arc::clone(config));
    let mut audit = RecordAudit::new(config.producers.len());
    let mut watch = Watch::new(&simulation);
    let mut ledger = Ledger::new(config);
    let mut batch = EventBatch::default();
    loop {
        let digits = rng.between(0, 30);
        let slice = SimSpan::from_nanos(rng.between(1, 1 << digits).saturating_add(1 << digits));
        let budget = if rng.chance(20) {
            rng.between(1, 500)
        } else {
            u64::MAX
        };
        // Mix in large slices so that the run finishes quickly.
        let slice = if rng.chance(60) {
            slice + SimSpan::from_millis(rng.between(50, 1_500))
        } else {
            slice
        };
        let advance = simulation.advance_to(simulation.now() + slice, budget);
        simulation.drain(&mut batch);
        audit.observe(&batch.flows);
        ledger.observe_batch(&batch);
        watch.observe(&batch, &simulation);
        if advance.progress == Progress::Ended {
            break;
        }
    }
    audit.read_logs(&simulation);
    let log = |index| (index, simulation.log_batches(index).copied().collect());
    let producer = |index| simulation.producer(index);
    let group = |index| simulation.group(index);
    Observed {
        partitions: simulation.partition_views(),
        logs: simulation.partitions().map(log).collect(),
        producers: simulation
            .config()
            .producer_indices()
            .map(producer)
            .collect(),
        groups: config.group_indices().map(group).collect(),
        digest: simulation.digest(),
        simulation,
        audit,
        watch,
        ledger,
    }
}

/// Running in one step must give the same digest.
pub(super) fn replay(config: &Config, run: &Observed) -> Option<Broken> {
    let mut simulation = Simulation::new(Arc::new(config.clone()));
    let _ended = simulation.advance_to(simulation.end(), u64::MAX);
    let sliced = run.digest;
    let whole = simulation.digest();
    (sliced != whole).then(|| Broken {
        invariant: Invariant::SameDigest,
        text: format!("digest {sliced:016x} when run in slices, {whole:016x} in one step"),
    })
}
