//! Builds the cluster's state at time zero: all brokers up, all replicas in sync, metadata applied
//! and the first timers scheduled.

use std::sync::Arc;

use crate::compact::{Sort, SortedMap};
use crate::kafka::settings::TopicSettings;
use crate::sim::cluster::background::Background;
use crate::sim::cluster::broker::cleaner::CLEANER_BACKOFF;
use crate::sim::cluster::broker::dynamic::Dynamic;
use crate::sim::cluster::broker::fetch_session::FetchSessions;
use crate::sim::cluster::broker::quotas::Quotas;
use crate::sim::cluster::broker::recompression::Recompression;
use crate::sim::cluster::broker::replication::FetcherState;
use crate::sim::cluster::broker::retention::RETENTION_DELAY;
use crate::sim::cluster::broker::roll::Roll;
use crate::sim::cluster::broker::{Broker, heap, idle};
use crate::sim::cluster::controller::Controller;
use crate::sim::cluster::controller::configs::TopicConfigs;
use crate::sim::cluster::controller::quorum::Quorum;
use crate::sim::cluster::group::{Group, OffsetsTopic};
use crate::sim::cluster::partitions::Partitions;
use crate::sim::cluster::transaction::{Transactions, lay_out_state_log, schedule_scans};
use crate::sim::cluster::{Cluster, Event};
use crate::sim::config::{Config, ExistingTopic, HistoryDetail, TopicConfig};
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicIndex, TopicPartition};
use crate::sim::log::partition::{Partition, Source};
use crate::sim::protocol::metadata::{Image, PartitionImage, TopicImage};
use crate::sim::runtime::queue::{EventQueue, Rank};
use crate::sim::time::{SimSpan, SimTime};

/// The partitions of all topics, each topic's metadata, and the partitions that each has or would
/// get on creation.
fn lay_out_topics(
    config: &Config,
) -> (Vec<Partition>, Vec<TopicImage>, Vec<Arc<[PartitionIndex]>>) {
    let mut partitions = Vec::new();
    let mut topics = Vec::new();
    let mut laid_out = Vec::new();
    for (topic_index, topic) in config.topics.iter().enumerate() {
        let index = TopicIndex(topic_index as u16);
        let is_used = topic_index < config.first_topics().len();
        let would_be = auto_created(config, topic).filter(|_| is_used);
        let first = partitions.len() as u32;
        if let Some(layout) = topic.existing.as_ref().or(would_be.as_ref()) {
            partitions.extend(lay_out(config, index, layout));
        }
        let ids = indexes(index, first..partitions.len() as u32);
        topics.push(TopicImage {
            partitions: if topic.existing.is_some() {
                Arc::clone(&ids)
            } else {
                Arc::default()
            },
            deletions: 0,
        });
        laid_out.push(ids);
    }
    (partitions, topics, laid_out)
}

impl Cluster {
    /// The configured cluster, with its first timers in the queue.
    pub fn new(config: &Config, queue: &mut EventQueue<Event>) -> Self {
        let (mut partitions, topics, laid_out) = lay_out_topics(config);
        let of_topics = partitions.len();
        partitions.extend(lay_out_state_log(config));
        for partition in &mut partitions {
            partition.has_strict_min_isr = config.kafka.has_strict_min_isr();
        }
        let state_log = partitions.len() - of_topics;
        let transactions = Transactions::new(of_topics, state_log);
        let image = Arc::new(Image {
            version: 1,
            partitions: partitions
                .iter()
                .map(|partition| PartitionImage::new(partition.isr.clone()))
                .collect(),
            unfenced: vec![true; config.brokers.len()],
            topics,
        });
        let mut brokers = new_brokers(config, &image);
        let all = laid_out.iter().flat_map(|ids| ids.iter());
        for &index in all.chain(transactions.state_log()) {
            for replica in &partitions[index.index()].replicas {
                brokers[replica.broker.index()].replica_of.push(index);
            }
        }
        schedule(&brokers, queue);
        schedule_upkeep(&partitions, (&brokers, state_log), queue);
        let quorum = Quorum::new(&config.controllers, brokers.len(), config.seed);
        quorum.schedule(queue);
        let mut cluster = Self {
            idle_check_at: idle::schedule_check(&brokers, queue, SimTime::ZERO),
            controller: Controller::new(config, session_check_period(&brokers), image),
            fetchers: fetchers(&partitions, brokers.len()),
            has_exit_causes: brokers.iter().any(Broker::may_exit),
            fetch_sessions: FetchSessions::default(),
            brokers,
            partitions: Partitions::new(partitions),
            topics: laid_out,
            groups: config.groups.iter().map(|_| Group::new()).collect(),
            quotas: Quotas::new(config),
            recompression: Recompression::default(),
            transactions,
            quorum,
            deleted: SortedMap::new(),
            deleted_real: Vec::new(),
            records_deleted: 0,
            topic_configs: Arc::new(TopicConfigs::new(config)),
            offsets_topic: OffsetsTopic::new(config),
            dynamic: Dynamic::new(config),
            roll: Roll::default(),
            background: Background::new(config, queue),
            has_new_bulks: 0,
        };
        for topic in config.topic_indices() {
            cluster.list_throttled_replicas(config, topic);
        }
        cluster
    }

    /// Resizes for the producers and topics that commands have added to `config`.
    pub(crate) fn make_room(&mut self, config: &Config) {
        let producers = config.producers.len();
        let topics = config.topics.len();
        self.quotas.make_room(producers);
        self.topics.resize(topics, Arc::default());
        Arc::make_mut(&mut self.topic_configs).reserve(topics);
        self.controller.reserve_topics(topics);
    }
}

fn new_brokers(config: &Config, image: &Arc<Image>) -> Vec<Broker> {
    config
        .brokers
        .iter()
        .map(|it| Broker::new(it, image.clone()))
        .collect()
}

/// Schedules the transaction scans, heap check and log cleaner, each only if it is needed.
fn schedule_upkeep(
    partitions: &[Partition],
    (brokers, state_log): (&[Broker], usize),
    queue: &mut EventQueue<Event>,
) {
    if state_log > 0 {
        schedule_scans(queue, brokers);
    }
    if brokers.iter().any(|broker| broker.heap.size.is_some()) {
        queue.push(
            SimTime::ZERO + heap::HEAP_CHECK_INTERVAL,
            Rank::CONTROLLER,
            Event::HeapCheck,
        );
    }
    let mut partitions = partitions.iter();
    if partitions.any(|partition| partition.compaction.is_some()) {
        let first = SimTime::ZERO + CLEANER_BACKOFF;
        queue.push(first, Rank::CONTROLLER, Event::LogCleaner);
    }
}

/// The layout with which brokers would auto-create a topic that does not exist.
fn auto_created(config: &Config, topic: &TopicConfig) -> Option<ExistingTopic> {
    let settings = &config.brokers.first()?.settings;
    if topic.existing.is_some() || !settings.auto_create_topics {
        return None;
    }
    let count = settings.num_partitions;
    let factor = settings.default_replication_factor;
    let brokers = config.brokers.len() as u32;
    let replicas = (0..count)
        .map(|number| {
            (0..u32::from(factor).min(brokers))
                .map(|position| BrokerIndex(((number + position) % brokers) as u16))
                .collect()
        })
        .collect();
    Some(ExistingTopic {
        replicas,
        start_offsets: vec![0; count as usize],
        settings: TopicSettings::clone(&settings.topic_defaults),
        given: Vec::new(),
        history: HistoryDetail::Sums,
        initial_leaders: None,
    })
}

fn lay_out(
    config: &Config,
    topic: TopicIndex,
    layout: &ExistingTopic,
) -> impl Iterator<Item = Partition> {
    let leaders = layout.initial_leaders.as_ref();
    // Background topics get bulks, which have no individual records to track.
    let history = if config.focus.has_topic(topic) {
        layout.history
    } else {
        HistoryDetail::Sums
    };
    layout
        .replicas
        .iter()
        .enumerate()
        .map(move |(number, replicas)| {
            let start_offset = layout.start_offsets.get(number).copied().unwrap_or(0);
            let topic_partition = (topic, number as u32);
            // A new partition is led by the first replica it is given.
            let mut isr = replicas.clone();
            isr.stable_sort_by_key(|broker| {
                leaders.is_some_and(|leaders| leaders[number] != *broker)
            });
            let mut partition = Partition::new(
                topic_partition,
                &layout.settings,
                &isr,
                start_offset,
                history,
            );
            partition
                .replicas
                .stable_sort_by_key(|replica| replicas.iter().position(|it| *it == replica.broker));
            partition
        })
}

/// The initial fetchers, each with a fetch parked at its leader.
fn fetchers(partitions: &[Partition], brokers: usize) -> Vec<FetcherState> {
    let mut fetchers = vec![FetcherState::default(); brokers * brokers];
    for replica in partitions.iter().flat_map(|p| &p.replicas) {
        if let Source::Fetching(leader, _) = replica.source {
            let fetcher_index = replica.broker.index() * brokers + leader.index();
            fetchers[fetcher_index] = FetcherState::parked();
        }
    }
    fetchers
}

/// The delay before the first check for expired broker sessions.
fn session_check_period(brokers: &[Broker]) -> SimSpan {
    let settings = brokers.first().map(|broker| &broker.settings.controller);
    let session_ms = settings.map_or(0, |settings| settings.broker_session_timeout_ms);
    SimSpan::from_millis((session_ms / 8).max(1))
}

fn schedule(brokers: &[Broker], queue: &mut EventQueue<Event>) {
    let Some(first) = brokers.first() else { return };
    let settings = &first.settings.controller;
    let rebalance = SimSpan::from_seconds(settings.leader_imbalance_check_interval_seconds.max(1));
    let unclean = SimSpan::from_millis(settings.unclean_leader_election_interval_ms.max(1));
    let expiration = first.settings.transactions;
    let expiration = SimSpan::from_millis(expiration.producer_id_expiration_check_interval_ms);
    for (delay, event) in [
        (session_check_period(brokers), Event::SessionCheck),
        (rebalance, Event::LeaderRebalance),
        (unclean, Event::UncleanElection),
        (RETENTION_DELAY, Event::LogRetention),
        (expiration, Event::ProducerIdExpiration),
    ] {
        queue.push(SimTime::ZERO + delay, Rank::CONTROLLER, event);
    }
    for (at, broker) in (0..).map(BrokerIndex).zip(brokers) {
        broker.schedule_tasks(queue, at, SimTime::ZERO);
    }
}

/// The indices of a topic's partitions, which occupy this range of the partition list.
fn indexes(topic: TopicIndex, range: std::ops::Range<u32>) -> Arc<[PartitionIndex]> {
    let index = |(partition_index, number)| {
        PartitionIndex::new(partition_index, TopicPartition { topic, number })
    };
    range.zip(0..).map(index).collect()
}
