//! The read-only methods of [`Simulation`]: snapshots and metrics of clients, brokers, partitions
//! and keys, for the dashboard, tools and reports.

use std::borrow::Cow;

use crate::compact::{Sort, SortedSet};
use crate::kafka::metric_name::{
    ConsumerMetric, ProducerMetric, ProducerNodeMetric, ProducerTopicMetric,
};
use crate::kafka::quota::Quota;
use crate::kafka::settings::TopicSettings;
use crate::kafka::transactions_command::TransactionsAnswer;
use crate::sim::command::{
    AbortTransaction, ElectionType, GroupScope, ResetOffsets, TransactionsInquiry,
};
use crate::sim::config::LoadConfig;
use crate::sim::fact::latency::RecordState;
use crate::sim::fact::{Node, SkippedMarker};
use crate::sim::ids::{
    BrokerIndex, ConsumerIndex, GroupIndex, PartitionIndex, ProducerIndex, TopicIndex,
    TopicPartition,
};
use crate::sim::log::batches::LogBatch;
use crate::sim::log::transactions::producer_states::Fate;
use crate::sim::producer::Producer;
use crate::sim::simulation::Simulation;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::tracking::coverage::{Covered, Skipped};
use crate::sim::tracking::key_places::KeyHistory;
use crate::sim::tracking::read_order::GroupReads;
use crate::sim::tracking::records::{KeyId, Noted};
use crate::sim::view::{
    BrokerRole, BrokerView, ConsumerView, ElectionOutcome, GroupView, KeyCount, ProducerTotals,
    ProducerView, RdkafkaFigure, TransactionView, TransactionalClientView, TransactionalEntry,
};
use crate::sim::workload::KeyTally;
use std::sync::Arc;

impl Simulation {
    /// A snapshot of one producer.
    pub fn producer(&self, producer: ProducerIndex) -> ProducerView {
        self.producers[producer.index()].view(&self.network, self.now)
    }

    /// A producer's totals, which are cheaper than a full snapshot.
    pub fn producer_totals(&self, producer: ProducerIndex) -> ProducerTotals {
        self.producers[producer.index()].totals(self.now)
    }

    /// A background producer's share of the records that brokers have appended for its service.
    pub(crate) fn appended_in_background(&self, producer: ProducerIndex) -> f64 {
        let service = self.focus().service_of(producer);
        service.map_or(0.0, |it| self.cluster.appended_in_background(it.first()))
    }

    /// The number of records accepted more than `age` ago that have no outcome yet.
    pub fn records_waiting_over(&self, age: SimSpan) -> u64 {
        let counted = self.exact_producers().filter(|it| self.focus().counts(*it));
        counted.map(|it| self.records_waiting(it, age)).sum()
    }

    /// The number of one producer's records older than `age` that have no outcome yet.
    pub(crate) fn records_waiting(&self, producer: ProducerIndex, age: SimSpan) -> u64 {
        let mut records = 0;
        let long_queues = self.waiting_records(producer, |it| {
            if it.state == RecordState::Pending && age < it.latency {
                records += u64::from(it.records);
            }
        });
        for queue in long_queues.iter().filter(|it| it.is_pending) {
            records += queue.count(&|latency| age < latency);
        }
        records
    }

    /// The number of one producer's records from `time` or earlier that have no outcome yet.
    pub(crate) fn records_waiting_since(&self, producer: ProducerIndex, time: SimTime) -> u64 {
        self.producers[producer.index()].records_waiting_since(time)
    }

    /// Whether records wait in a producer's client or application.
    pub(crate) fn has_backlog(&self, producer: ProducerIndex) -> bool {
        self.records_waiting_since(producer, SimTime::NEVER) > 0
            || self.records_unsent(producer).total() > 0
    }

    /// A snapshot of one consumer.
    pub fn consumer(&self, consumer: ConsumerIndex) -> ConsumerView {
        self.consumers[consumer.index()].view(self.now)
    }

    /// A metric of a consumer's client as it would report it now.
    pub(crate) fn consumer_metric(
        &self,
        consumer: ConsumerIndex,
        metric: ConsumerMetric,
    ) -> Option<f64> {
        // A rewind can remove a member that scaling added.
        self.consumers
            .get(consumer.index())?
            .metric(metric, self.now)
    }

    /// Whether a consumer group's coordinator knows it.
    pub(crate) fn is_group_known(&self, index: GroupIndex) -> bool {
        self.cluster.is_group_known(index)
    }

    /// The offsets that a reset would write, or why it is refused.
    pub(crate) fn plan_reset(
        &self,
        reset: &ResetOffsets,
    ) -> Result<Vec<(PartitionIndex, u64)>, Cow<'static, str>> {
        self.cluster.plan_reset(&self.config, reset)
    }

    /// Fails if a member subscribes to the topic, which forbids deleting its offsets.
    pub(crate) fn check_delete_offsets(
        &self,
        index: GroupIndex,
        topic: TopicIndex,
    ) -> Result<(), Cow<'static, str>> {
        self.cluster.check_delete_offsets(index, topic)
    }

    /// Fails unless the group exists and is empty.
    pub(crate) fn check_delete_group(&self, index: GroupIndex) -> Result<(), Cow<'static, str>> {
        self.cluster.check_delete_group(index)
    }

    /// The partitions of a group that an action is about, in the order of topics and numbers.
    pub(crate) fn partitions_in_scope(
        &self,
        index: GroupIndex,
        scope: &GroupScope,
    ) -> Vec<PartitionIndex> {
        self.cluster.partitions_in_scope(index, scope)
    }

    /// Every transactional id that coordinators know, in the order of their names.
    pub fn transactions(&self) -> Vec<TransactionView> {
        self.cluster.transaction_views()
    }

    /// Each skipped marker whose records are still in the log, with their present state there.
    pub(crate) fn skipped_markers(&self) -> impl Iterator<Item = (&SkippedMarker, Fate)> {
        self.cluster.skipped_markers()
    }

    /// The result of a `kafka-transactions.sh` query, or its error message.
    pub(crate) fn transactions_answer(
        &self,
        inquiry: &TransactionsInquiry,
    ) -> Result<TransactionsAnswer, String> {
        let here = (&*self.config, self.now);
        self.cluster.transactions_answer(inquiry, here)
    }

    /// The number of transactions open in a partition that no coordinator lists; 0 while any
    /// coordinator is unavailable.
    pub fn hanging_transactions(&self) -> usize {
        self.cluster.hanging_transactions()
    }

    /// Checks that `kafka-transactions.sh abort` would succeed. The error is the tool's message.
    pub(crate) fn check_abort(&self, abort: &AbortTransaction) -> Result<(), Cow<'static, str>> {
        self.cluster.check_abort(abort, &self.config)
    }

    /// Checks that `kafka-transactions.sh forceTerminateTransaction` would succeed.
    pub(crate) fn check_termination(
        &self,
        transactional_id: &str,
    ) -> Result<(), Cow<'static, str>> {
        self.cluster.check_termination(transactional_id)
    }

    /// A snapshot of one broker.
    pub fn broker(&self, index: BrokerIndex) -> BrokerView {
        let broker = self.cluster.broker(index);
        BrokerView {
            index,
            state: self.cluster.state_of(index),
            leaders: self.cluster.leader_count(index),
            requests: broker.requests_in_progress(),
            disk_backlog: broker.disk_backlog(self.now),
            request_time: broker.time_of_a_request(),
            bytes_appended: broker.bytes_appended(),
            produce_requests: broker.produce_responses(),
            throttled: broker.throttled(),
            role: if self.cluster.active_controller() == Some(index) {
                BrokerRole::ActiveController
            } else {
                BrokerRole::Broker
            },
        }
    }

    /// Whether a broker's process has ended, whether or not the controller has fenced it.
    pub(crate) fn is_broker_down(&self, index: BrokerIndex) -> bool {
        let broker = self.cluster.broker(index);
        broker.is_stopping_or_down() && !broker.is_serving()
    }

    /// The offsets of a partition that a group has passed over without reading them.
    pub(crate) fn skipped(&self, group: GroupIndex, partition: PartitionIndex) -> Skipped<'_> {
        let name = partition.name();
        let is_added = self.config().has_grown(name.topic, name.number + 1);
        let covered = self.covered_by(group, partition);
        covered.map_or_else(Skipped::default, |covered| Skipped {
            at_start: if is_added { covered.first } else { 0 },
            later: covered.skipped,
            gaps: &covered.gaps,
        })
    }

    /// The offsets that a group has passed over without reading them, in all its partitions.
    pub(crate) fn offsets_skipped(&self, group: &GroupView) -> u64 {
        let partitions = group.partitions.iter();
        partitions
            .map(|it| self.skipped(group.index, it.partition).total())
            .sum()
    }

    /// What a group has read of a partition; `None` before its first position there.
    pub(crate) fn covered_by(&self, group: GroupIndex, index: PartitionIndex) -> Option<&Covered> {
        self.coverage.of(group).get(&index.name())
    }

    /// The transactional batches and markers of a partition that are remembered, in order.
    pub fn transactional_entries(&self, index: PartitionIndex) -> Vec<TransactionalEntry> {
        let states = self.cluster.partition(index).transactions();
        states.map_or_else(Vec::new, |states| states.entries().collect())
    }

    /// Each transactional client's own view of its state.
    pub(crate) fn transactional_clients(&self) -> Vec<TransactionalClientView> {
        let producers = self.producers.iter();
        producers.filter_map(Producer::transaction_view).collect()
    }

    /// Whether a partition has ever received transactional records.
    pub(crate) fn has_transactions(&self, index: PartitionIndex) -> bool {
        self.cluster.partition(index).transactions().is_some()
    }

    /// Every partition, in order of topics and numbers.
    pub fn partitions(&self) -> impl Iterator<Item = PartitionIndex> {
        let topics = self.cluster.topics().iter();
        topics.flat_map(|partitions| partitions.iter().copied())
    }

    /// The partition of this name, if it exists.
    pub fn find_partition(&self, name: TopicPartition) -> Option<PartitionIndex> {
        self.cluster.find(name)
    }

    /// The outcomes of an operator's election, if it ran now.
    pub(crate) fn plan_election(
        &self,
        election: ElectionType,
        partition: Option<TopicPartition>,
    ) -> Vec<(TopicPartition, ElectionOutcome)> {
        self.cluster.plan_election(election, partition)
    }

    /// The partitions with a reassignment in progress.
    pub fn moving_partitions(&self) -> Vec<PartitionIndex> {
        self.cluster.moves().collect()
    }

    /// A topic's partition count at the controller; 0 if it does not exist.
    pub(crate) fn partitions_of(&self, topic: TopicIndex) -> u32 {
        let image = self.cluster.controller().image();
        image.topic(topic).partitions.len() as u32
    }

    /// Checks that a topic can grow to `partitions`. The error is the message of Kafka's tool.
    pub fn check_growth(&self, topic: TopicIndex, partitions: u32) -> Result<(), String> {
        self.cluster.check_growth(&self.config, topic, partitions)
    }

    /// Checks a manual replica assignment that adds partitions to a topic.
    pub(crate) fn check_placement(
        &self,
        topic: TopicIndex,
        replicas: &[Vec<BrokerIndex>],
    ) -> Result<(), String> {
        self.cluster.check_placement(&self.config, topic, replicas)
    }

    /// The configuration of a topic that exists.
    pub(crate) fn topic_settings(&self, topic: TopicIndex) -> Option<&TopicSettings> {
        let image = self.cluster.controller().image();
        let first = image.topic(topic).partitions.first()?;
        Some(&self.cluster.partition(*first).settings)
    }

    /// The quotas of clients, in the order in which they were given.
    pub(crate) fn quotas(&self) -> &[Quota] {
        self.cluster.quotas()
    }

    /// How many partitions there are.
    pub fn partition_count(&self) -> usize {
        self.cluster.partitions().len()
    }

    /// A partition's name, as in `events-3`.
    pub fn partition_name(&self, index: PartitionIndex) -> String {
        self.config.partition_name(index.name())
    }

    /// The keys that were sent most often to a topic, over all producers.
    pub(crate) fn hottest_keys(&self, topic: TopicIndex, most: usize) -> Vec<KeyCount> {
        self.hottest_keys_where(topic, most, |_| true)
    }

    /// The keys that were sent most often to the partition `number` of a topic, by those producers
    /// that send all records of a key there; others may send the same key elsewhere.
    pub(crate) fn hottest_keys_of(
        &self,
        topic: TopicIndex,
        number: u32,
        most: usize,
    ) -> Vec<KeyCount> {
        self.hottest_keys_where(topic, most, |partition| partition == Some(number))
    }

    fn hottest_keys_where(
        &self,
        topic: TopicIndex,
        most: usize,
        counts: impl Fn(Option<u32>) -> bool,
    ) -> Vec<KeyCount> {
        let partitions = self.cluster.topics()[topic.index()].len() as u32;
        let mut all: Vec<KeyCount> = Vec::new();
        for tally in self.key_tallies.of_topic(topic) {
            for key_index in tally.hottest(most) {
                let key = &tally.keys.keys[key_index];
                let records = tally.records[key_index];
                let partition = self.partition_of_key(tally, key, partitions);
                if !counts(partition) {
                    continue;
                }
                match all.iter_mut().find(|count| count.key == *key) {
                    Some(count) => {
                        count.records += records;
                        count.partition = count.partition.filter(|one| Some(*one) == partition);
                    }
                    None => all.push(KeyCount {
                        key: key.clone(),
                        partition,
                        records,
                    }),
                }
            }
        }
        all.stable_sort_by(|a, b| b.records.cmp(&a.records).then_with(|| a.key.cmp(&b.key)));
        all.truncate(most);
        all
    }

    /// The number of keys sent to a topic, and of their records, over all producers. Loads with too
    /// many keys to count are left out.
    pub(crate) fn keys_sent(&self, topic: TopicIndex) -> (u64, u64) {
        let tallies = self.key_tallies.of_topic(topic);
        let records = tallies.flat_map(|tally| &tally.records);
        records
            .filter(|&&records| records > 0)
            .fold((0, 0), |(keys, sum), records| (keys + 1, sum + records))
    }

    /// A partition's topic and the records that were appended to it, which is cheaper than a view.
    pub fn records_in(&self, index: PartitionIndex) -> (TopicIndex, u64) {
        let partition = self.cluster.partition(index);
        (partition.topic, partition.log.records_in())
    }

    /// The partition to which all producers of this tally send a key; `None` if they differ, or one
    /// sends it to several.
    fn partition_of_key(&self, tally: &KeyTally, key: &[u8], partitions: u32) -> Option<u32> {
        if tally.keys.explicit_partition.is_some() {
            return tally.keys.explicit_partition;
        }
        let draws_from =
            |load: &LoadConfig| load.topic == tally.topic && Arc::ptr_eq(&load.keys, &tally.keys);
        let producers = self.config.producers.iter().zip(&self.producers);
        let mut indexes = producers
            .filter(|(config, _)| config.loads.iter().any(draws_from))
            .map(|(_, producer)| producer.partition_of_key(key, partitions));
        let first = indexes.next()?;
        first.filter(|_| indexes.all(|other| other == first))
    }

    /// A metric as the client would report it now; `None` where it would report NaN.
    #[inline]
    pub fn producer_metric(&self, producer: ProducerIndex, metric: ProducerMetric) -> Option<f64> {
        self.producers[producer.index()].metric(metric, self.now)
    }

    /// `bufferpool-wait-ratio` as it would read if every unfinished wait ended now.
    pub(crate) fn true_wait_ratio(&self, producer: ProducerIndex) -> Option<f64> {
        self.producers[producer.index()].true_wait_ratio(self.now)
    }

    /// A client's metric of one topic.
    pub(crate) fn topic_metric(
        &self,
        producer: ProducerIndex,
        topic: TopicIndex,
        metric: ProducerTopicMetric,
    ) -> Option<f64> {
        self.producers[producer.index()].topic_metric(topic, metric, self.now)
    }

    /// A client's metric of one connection.
    pub(crate) fn node_metric(
        &self,
        producer: ProducerIndex,
        node: Node,
        metric: ProducerNodeMetric,
    ) -> Option<f64> {
        self.producers[producer.index()].node_metric(node, metric, self.now)
    }

    /// A value of librdkafka's statistics; `None` for another client, or if it does not know the
    /// broker, topic or partition yet.
    #[inline]
    pub fn rdkafka_figure(&self, producer: ProducerIndex, figure: RdkafkaFigure) -> Option<f64> {
        self.producers[producer.index()].rdkafka_figure(&self.requests, figure, self.now)
    }

    /// The number of a topic's keys with records on more than one partition; `None` unless its
    /// records are tracked.
    pub fn split_keys(&self, topic: TopicIndex) -> Option<u64> {
        let notes = self.records.notes(topic);
        notes.then(|| self.key_places.split_keys(topic))
    }

    /// The number of keys with records on more than one partition, over all topics.
    pub fn split_keys_in_all(&self) -> u64 {
        let topics = (0..self.config.topics.len()).map(|index| TopicIndex(index as u16));
        topics.map(|topic| self.key_places.split_keys(topic)).sum()
    }

    /// The number of a topic's keys whose retained records are on more than one partition; `None`
    /// unless its records are tracked.
    pub(crate) fn keys_kept_split(&self, topic: TopicIndex) -> Option<u64> {
        if !self.records.notes(topic) {
            return None;
        }
        let mut kept: SortedSet<(KeyId, PartitionIndex)> = SortedSet::new();
        for &index in self.cluster.topics()[topic.index()].iter() {
            let partition = self.cluster.partition(index);
            let clean = partition.clean_records().iter();
            let clean = clean.map(|record| (record.producer, record.ordinal));
            let dirty = partition.log.batches().flat_map(|batch| {
                let ordinals = batch.first_ordinal..batch.first_ordinal + u64::from(batch.records);
                ordinals.map(move |ordinal| (batch.producer, ordinal))
            });
            let dirty = dirty.filter(|(producer, _)| *producer != ProducerIndex::NOBODY);
            for (producer, ordinal) in clean.chain(dirty) {
                let noted = self.records.find(producer, index, ordinal);
                kept.extend(noted.and_then(|noted| noted.key).map(|key| (key, index)));
            }
        }
        let keys: Vec<KeyId> = kept.into_iter().map(|(key, _)| key).collect();
        let chunks = keys.chunk_by(|one, other| one == other);
        Some(chunks.filter(|chunk| chunk.len() > 1).count() as u64)
    }

    /// The key of a topic that was first found on two partitions, and where it is now.
    pub(crate) fn first_split_key(&self, topic: TopicIndex) -> Option<(&[u8], &KeyHistory)> {
        let (id, history) = self.key_places.first_split(topic)?;
        Some((self.records.key(id), history))
    }

    /// The bytes of a tracked key.
    pub fn key_of(&self, id: KeyId) -> &[u8] {
        self.records.key(id)
    }

    /// A group's out-of-order reads; `None` unless it reads a topic whose records are tracked.
    pub fn reads_out_of_order(&self, group: GroupIndex) -> Option<&GroupReads> {
        self.read_order.of_group(group)
    }

    /// Records that groups read out of order, over all of them.
    pub(crate) fn reads_out_of_order_in_all(&self) -> u64 {
        self.read_order.late_reads()
    }

    /// Where a key's records are in a topic, if it has any there.
    pub fn key_history(&self, topic: TopicIndex, key: &[u8]) -> Option<&KeyHistory> {
        self.key_places.history(topic, self.records.find_key(key)?)
    }

    /// The keys that producers trace, in order.
    pub(crate) fn traced_keys(&self) -> &[Vec<u8>] {
        self.key_places.traced()
    }

    /// A partition's kept records, one line each: the offset, then the key if tracked or else the
    /// producer and ordinal, then any transaction outcome. Markers read like `41 ABORT 4001/1`,
    /// with their producer id and epoch.
    pub fn log_lines(&self, index: PartitionIndex) -> Vec<String> {
        let partition = self.cluster.partition(index);
        let clean = partition.clean_records().iter().map(|record| {
            let identity = (record.producer, record.ordinal);
            self.log_line(index, record.offset, identity)
        });
        let batches = partition.log.batches();
        let of_batch = |batch: LogBatch| {
            let first = batch.first_ordinal;
            let producer = batch.producer;
            let offsets = batch.base_offset..batch.end_offset();
            let records = offsets.zip(first..);
            records.map(move |(offset, ordinal)| self.log_line(index, offset, (producer, ordinal)))
        };
        clean.chain(batches.flat_map(of_batch)).collect()
    }

    /// Each replica's log end offset, in assignment order.
    pub(crate) fn replica_ends(&self, index: PartitionIndex) -> Vec<(BrokerIndex, u64)> {
        let replicas = self.cluster.partition(index).replicas.iter();
        replicas
            .map(|replica| (replica.broker, replica.end_offset))
            .collect()
    }

    /// A key's tracked records, ordered by producer, partition and ordinal, with the times at which
    /// their clients accepted them.
    pub fn records_of_key(&self, key: &[u8]) -> Vec<(ProducerIndex, PartitionIndex, u64, SimTime)> {
        let Some(id) = self.records.find_key(key) else {
            return Vec::new();
        };
        let records = self.records.records_of(id);
        let named = records.filter_map(|(producer, partition_index, ordinal, noted)| {
            let known = self.cluster.partitions().get(partition_index)?;
            let topic = known.topic;
            let number = known.number;
            let partition = self.cluster.find(TopicPartition { topic, number })?;
            Some((producer, partition, ordinal, noted.at))
        });
        named.collect()
    }

    /// Whether a topic's records are tracked individually (`history = "records"`).
    pub(crate) fn remembers_records(&self, topic: TopicIndex) -> bool {
        self.records.notes(topic)
    }

    /// A partition's kept batches, oldest first, including transaction markers but not the records
    /// that survived compaction.
    pub fn log_batches(&self, index: PartitionIndex) -> impl Iterator<Item = &LogBatch> {
        self.cluster.partition(index).log.batches_by_reference()
    }

    /// The offset of each tracked record in the log, with the time at which its client accepted it.
    pub(crate) fn record_moments(
        &self,
        index: PartitionIndex,
    ) -> impl Iterator<Item = (u64, SimTime)> + '_ {
        let records = self.log_records(index);
        records.filter_map(move |(offset, producer, ordinal)| {
            let noted = self.records.find(producer, index, ordinal)?;
            Some((offset, noted.at))
        })
    }

    /// The records of a partition's log, as far as they are remembered: offset, producer, ordinal.
    /// Transaction markers are not among them.
    pub(crate) fn log_records(
        &self,
        index: PartitionIndex,
    ) -> impl Iterator<Item = (u64, ProducerIndex, u64)> + '_ {
        let records = self.cluster.partition(index).records_from(0);
        records.filter(|(_, producer, _)| *producer != ProducerIndex::NOBODY)
    }

    fn log_line(
        &self,
        partition: PartitionIndex,
        offset: u64,
        (producer, ordinal): (ProducerIndex, u64),
    ) -> String {
        let states = self.cluster.partition(partition).transactions();
        if let Some(marker) = states.and_then(|states| states.marker_at(offset)) {
            let (producer_id, epoch) = marker.producer;
            return format!("{offset} {} {producer_id}/{epoch}", marker.result.name());
        }
        let line = self.data_line(partition, offset, (producer, ordinal));
        match states.and_then(|states| states.fate(offset)) {
            None => line,
            Some((_, Fate::Open)) => format!("{line} open"),
            Some((_, Fate::Committed)) => format!("{line} committed"),
            Some((_, Fate::Aborted)) => format!("{line} aborted"),
        }
    }

    fn data_line(
        &self,
        partition: PartitionIndex,
        offset: u64,
        (producer, ordinal): (ProducerIndex, u64),
    ) -> String {
        match self.records.find(producer, partition, ordinal) {
            Some(Noted { key: Some(key), .. }) => {
                let key = String::from_utf8_lossy(self.records.key(key));
                format!("{offset} {key}")
            }
            Some(Noted { key: None, .. }) => format!("{offset} null"),
            None => {
                let producer = self.config.producers.get(producer.index());
                let name = producer.map_or("?", |producer| &producer.name);
                format!("{offset} {name}#{ordinal}")
            }
        }
    }
}
