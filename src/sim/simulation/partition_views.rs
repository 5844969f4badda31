//! Builds read-only views of partitions, which combine the log, the controller's metadata and
//! producers' queues.

use crate::kafka::hash::coordinator_partition;
use crate::sim::ids::{
    BrokerIndex, GroupIndex, PartitionIndex, ProducerIndex, TopicIndex, TopicPartition,
};
use crate::sim::simulation::Simulation;
use crate::sim::time::SimTime;
use crate::sim::view::PartitionView;
use crate::sim::view::queues::{PartitionQueue, Queued};

impl PartitionView {
    pub(super) fn empty(index: PartitionIndex) -> Self {
        Self {
            index,
            topic: index.name().topic,
            number: index.name().number,
            leader: None,
            leader_epoch: 0,
            office: None,
            isr: Vec::new(),
            min_isr: 0,
            elr: Vec::new(),
            last_known_leader: None,
            replicas: Vec::new(),
            adding: Vec::new(),
            removing: Vec::new(),
            log_start_offset: 0,
            log_end_offset: 0,
            high_watermark: 0,
            last_stable_offset: 0,
            records_in: 0,
            records_kept: 0,
            bytes_in: 0,
            queued_batches: 0,
            queued_bytes: 0,
        }
    }
}

impl Simulation {
    /// A snapshot of one partition.
    pub fn partition(&self, index: PartitionIndex) -> PartitionView {
        let mut view = self.partition_state(index);
        self.for_each_queued(|partition, queued| {
            if partition.index() == index.index() {
                view.queued_batches += queued.batches;
                view.queued_bytes += queued.bytes;
            }
        });
        view
    }

    /// Snapshots of all partitions, which scans each producer's queues only once.
    pub fn partition_views(&self) -> Vec<PartitionView> {
        let mut totals = vec![Queued::default(); self.partition_count()];
        self.for_each_queued(|partition, queued| totals[partition.index()].add(queued));
        let view = |index: PartitionIndex| PartitionView {
            queued_batches: totals[index.index()].batches,
            queued_bytes: totals[index.index()].bytes,
            ..self.partition_state(index)
        };
        self.partitions().map(view).collect()
    }

    /// A partition's snapshot without the producers' queued batches, which are costly to count.
    pub(crate) fn partition_state(&self, index: PartitionIndex) -> PartitionView {
        let mut view = PartitionView::empty(index);
        self.update_assignment(&mut view);
        self.update_partition(&mut view);
        view
    }

    /// The partitions of a topic as Kafka's tools describe them. The topic may be internal.
    pub(crate) fn described_partitions(&self, topic: TopicIndex) -> Vec<PartitionView> {
        let names = (0..).map(|number| TopicPartition { topic, number });
        names.map_while(|it| self.described_partition(it)).collect()
    }

    /// The partition of `__consumer_offsets` whose leader coordinates a group.
    pub(crate) fn offsets_partition_of(&self, group: GroupIndex) -> Option<PartitionView> {
        let topic = TopicIndex::CONSUMER_OFFSETS;
        let name = &self.config.groups.get(group.index())?.name;
        let number = coordinator_partition(name, self.config.internal_partitions(topic));
        self.described_partition(TopicPartition { topic, number })
    }

    /// A partition of `__consumer_offsets` has only replicas, and no valid index.
    pub(crate) fn described_partition(&self, name: TopicPartition) -> Option<PartitionView> {
        if let Some(index) = self.cluster.find(name) {
            return Some(self.partition_state(index));
        }
        let (replicas, leader) = self.cluster.offsets_partition(name)?;
        let is_in_sync = |it: &_| self.cluster.is_unfenced(*it);
        let defaults = self.cluster.log_defaults(&self.config, leader);
        let own = self
            .cluster
            .topic_configs(name.topic)
            .get("min.insync.replicas");
        let own = own.and_then(|it| it.parse().ok());
        Some(PartitionView {
            leader,
            isr: replicas.iter().copied().filter(is_in_sync).collect(),
            min_isr: own.unwrap_or(defaults.min_insync_replicas) as usize,
            replicas: replicas.to_vec(),
            ..PartitionView::empty(PartitionIndex::new(u32::MAX, name))
        })
    }

    /// When a running leader last gave up a partition to which a producer was writing, and which.
    pub(crate) fn last_handover(
        &self,
        producer: ProducerIndex,
    ) -> Option<(SimTime, PartitionIndex)> {
        self.cluster.controller().last_handover(producer)
    }

    /// Whether requests still wait for a `min.insync.replicas` that has been lowered since.
    pub(crate) fn is_stalled(&self, partition: PartitionIndex) -> bool {
        self.cluster.partition(partition).is_stalled()
    }

    pub(crate) fn group_coordinator(&self, group: GroupIndex) -> Option<BrokerIndex> {
        self.cluster.coordinator_of(&self.config, group)
    }

    pub(crate) fn transaction_coordinator(&self, transactional_id: &str) -> Option<BrokerIndex> {
        self.cluster.transaction_leader(transactional_id)
    }

    /// Fails if the group has no coordinator, which a tool needs to describe or change it.
    pub(crate) fn check_coordinator(&self, group: GroupIndex) -> Result<(), String> {
        let checked = self.cluster.check_coordinator(&self.config, group);
        checked.map_err(|why| format!("Error: {why}"))
    }

    /// The internal topics that brokers have created by now.
    pub(crate) fn internal_topics(&self) -> impl Iterator<Item = TopicIndex> {
        let offsets = self.cluster.offsets_partitions().next().map(|it| it.topic);
        let has_state_log = self.cluster.shows_state_log();
        offsets
            .into_iter()
            .chain(has_state_log.then_some(TopicIndex::TRANSACTION_STATE))
    }

    /// A partition's leader in the controller's metadata.
    pub(crate) fn leader_of(&self, partition: PartitionIndex) -> Option<BrokerIndex> {
        let image = self.cluster.controller().image();
        image.partition(partition).leader
    }

    /// One producer's queue for each partition that it has sent to.
    pub(crate) fn partition_queues(&self, producer: ProducerIndex) -> Vec<PartitionQueue> {
        let mut queues = self.producers[producer.index()].partition_queues();
        for queue in &mut queues {
            queue.leader = self.leader_of(queue.partition);
        }
        queues
    }

    /// Visits the partitions for which a producer still has a record from before `time`.
    pub(crate) fn for_each_overdue(
        &self,
        producer: ProducerIndex,
        time: SimTime,
        visit: impl FnMut(PartitionIndex),
    ) {
        self.producers[producer.index()].for_each_overdue(time, visit);
    }

    pub(super) fn for_each_queued(&self, mut add: impl FnMut(PartitionIndex, Queued)) {
        for producer in self.exact_producers() {
            self.producers[producer.index()].for_each_queued(&mut add);
        }
        self.cluster
            .for_each_background_backlog(|partition, bytes| {
                add(partition, Queued::one_batch(bytes));
            });
    }

    /// Updates the fields that come from the controller's metadata.
    pub(super) fn update_assignment(&self, view: &mut PartitionView) {
        let state = self.cluster.controller().image().partition(view.index);
        view.leader = state.leader;
        view.leader_epoch = state.epoch;
        view.isr.clone_from(&state.isr);
        view.elr.clone_from(&state.elr);
        view.last_known_leader = state.last_known_leader;
    }

    /// Updates the fields that come from the partition's log and leader.
    pub(super) fn update_partition(&self, view: &mut PartitionView) {
        let partition = self.cluster.partition(view.index);
        view.topic = partition.topic;
        view.number = partition.number;
        view.office = partition.serving;
        view.min_isr = partition.effective_min_isr();
        view.replicas.clear();
        view.replicas.extend(partition.assignment());
        view.adding = partition.adding().into();
        view.removing = partition.removing().into();
        view.log_start_offset = partition.log.start_offset();
        view.log_end_offset = partition.log.end_offset();
        view.high_watermark = partition.high_watermark;
        view.last_stable_offset = partition.last_stable_offset();
        view.records_in = partition.log.records_in();
        view.records_kept = partition.records_kept();
        view.bytes_in = partition.log.bytes_in();
    }
}
