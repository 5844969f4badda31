//! Handles real clients' Metadata and `DescribeCluster` requests, and automatic topic creation.

use std::collections::BTreeSet;

use kafka_protocol::ResponseError;
use kafka_protocol::messages::describe_cluster_response::DescribeClusterBroker;
use kafka_protocol::messages::metadata_request::MetadataRequestTopic;
use kafka_protocol::messages::metadata_response::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_protocol::messages::{
    BrokerId, DescribeClusterRequest, DescribeClusterResponse, MetadataRequest, MetadataResponse,
};

use super::context::{Code, Context, Note, Plan, text};
use crate::command::tools::topics::create::{INTERNAL, flaw};
use crate::kafka::acl::AclOperation;
use crate::kafka::error::ErrorCode;
use crate::sim::external::{ExternalRequest, Image};
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicIndex};

const CLUSTER_ID: &str = "kdrill-simulated-kafka";

pub(super) fn metadata(
    context: &mut Context<'_>,
    request: MetadataRequest,
) -> Plan<MetadataResponse> {
    let simulation = context.simulation();
    let creates = request.allow_auto_topic_creation
        && simulation.config().brokers[context.broker.index()]
            .settings
            .auto_create_topics;
    // In version 0, an empty list stands for all topics.
    let named = request
        .topics
        .filter(|it| context.version > 0 || !it.is_empty());
    let is_all = named.is_none();
    let mut named = named.unwrap_or_else(|| {
        let all = simulation.config().topic_indices();
        let name = |it| MetadataRequestTopic::default().with_name(Some(context.topic_name(it)));
        all.filter(|it| simulation.partitions_of(*it) > 0)
            .map(name)
            .collect()
    });
    let mut seen = BTreeSet::new();
    named.retain(|it| seen.insert((it.name.clone(), it.topic_id)));
    let found: Vec<_> = named.iter().map(|it| find(context, it, creates)).collect();
    let topics: Vec<_> = found.iter().flatten().copied().collect();
    let mut missing = topics.clone();
    missing.retain(|it| context.simulation().partitions_of(*it) == 0);
    Plan::new(ExternalRequest::Metadata(topics), move |context, done| {
        for topic in missing {
            note_if_created(context, topic);
        }
        let Some(image) = &done.image else {
            return MetadataResponse::default();
        };
        let topics = named.into_iter().zip(found).filter_map(|(named, found)| {
            let found = found.and_then(|it| match image.topic(it).partitions.len() {
                _ if done.denied_topics.contains(&it) => {
                    Err(ErrorCode::TopicAuthorizationFailed.into())
                }
                0 => Err(ErrorCode::UnknownTopicOrPartition.into()),
                _ => Ok(it),
            });
            match found {
                Ok(topic) if request.include_topic_authorized_operations => Some(
                    describe(context, image, topic)
                        .with_topic_authorized_operations(authorized_operations(context, topic)),
                ),
                Ok(topic) => Some(describe(context, image, topic)),
                Err(_) if is_all => None,
                Err(error) => {
                    let topic = MetadataResponseTopic::default().with_error_code(error.0);
                    Some(topic.with_name(named.name).with_topic_id(named.topic_id))
                }
            }
        });
        let broker = |it| {
            let (host, port) = context.address(it);
            MetadataResponseBroker::default()
                .with_node_id(context.broker_id(it))
                .with_host(host)
                .with_port(port)
                .with_rack(context.rack(it))
        };
        MetadataResponse::default()
            .with_brokers(unfenced(image).map(broker).collect())
            .with_cluster_id(Some(text(CLUSTER_ID)))
            .with_controller_id(controller(context, image))
            .with_topics(topics.collect())
    })
}

fn find(
    context: &mut Context<'_>,
    topic: &MetadataRequestTopic,
    creates: bool,
) -> Result<TopicIndex, Code> {
    match &topic.name {
        Some(name) if topic.topic_id.is_nil() && creates => context.reserve_topic(name),
        Some(name)
            if topic.topic_id.is_nil()
                && flaw(name).is_some()
                && !INTERNAL.contains(&name.as_str()) =>
        {
            Err(ErrorCode::InvalidTopicException.into())
        }
        Some(name) if topic.topic_id.is_nil() => context.existing_topic(name),
        _ => (context.topic_with_id(topic.topic_id)).ok_or(ResponseError::UnknownTopicId.into()),
    }
}

/// Notes an auto-created topic: it is often a misspelling, which the scenario's faults may miss.
fn note_if_created(context: &mut Context<'_>, topic: TopicIndex) {
    let simulation = context.simulation();
    let first = simulation.metadata().partitions_of(topic).next();
    if let Some(first) = first {
        let text = format!(
            "auto-created topic `{}` (partitions: {}, replication factor: {})",
            simulation.config().topics[topic.index()].name,
            simulation.partitions_of(topic),
            simulation.partition_log(first).assignment().count()
        );
        context.shared.note(Note {
            text,
            is_problem: false,
        });
    }
}

/// One bit for each operation that the clients may perform on a topic, by its code.
fn authorized_operations(context: &Context<'_>, topic: TopicIndex) -> i32 {
    use AclOperation::{
        Alter, AlterConfigs, Create, Delete, Describe, DescribeConfigs, Read, Write,
    };
    let codes = (3..).zip([Read, Write, Create, Delete, Alter, Describe]);
    let codes = codes.chain((10..).zip([DescribeConfigs, AlterConfigs]));
    let allowed = codes.filter(|it| context.simulation().allows_real_clients(it.1, topic));
    allowed.fold(0, |bits, (code, _)| bits | 1 << code)
}

fn unfenced(image: &Image) -> impl Iterator<Item = BrokerIndex> {
    let brokers = (0..).map(BrokerIndex).zip(&image.unfenced);
    brokers.filter(|it| *it.1).map(|it| it.0)
}

/// The controller id to report. KRaft names any live broker, which forwards admin requests.
fn controller(context: &Context<'_>, image: &Image) -> BrokerId {
    let own = unfenced(image).find(|it| *it == context.broker);
    let broker = own.or_else(|| unfenced(image).next());
    broker.map_or(BrokerId(-1), |it| context.broker_id(it))
}

fn describe(context: &Context<'_>, image: &Image, topic: TopicIndex) -> MetadataResponseTopic {
    let id = |broker| context.broker_id(broker);
    let partition = |index: PartitionIndex| {
        let state = image.partition(index);
        let replicas = || context.simulation().partition_log(index).assignment();
        let offline = replicas().filter(|it| !image.unfenced[it.index()]);
        MetadataResponsePartition::default()
            .with_error_code(
                state
                    .leader
                    .map_or(ErrorCode::LeaderNotAvailable as i16, |_| 0),
            )
            .with_partition_index(index.name().number as i32)
            .with_leader_id(state.leader.map_or(BrokerId(-1), id))
            .with_leader_epoch(state.epoch as i32)
            .with_replica_nodes(replicas().map(id).collect())
            .with_isr_nodes(state.isr.iter().copied().map(id).collect())
            .with_offline_replicas(offline.map(id).collect())
    };
    MetadataResponseTopic::default()
        .with_name(Some(context.topic_name(topic)))
        .with_topic_id(context.topic_id(topic))
        .with_partitions(image.partitions_of(topic).map(partition).collect())
}

pub(super) fn describe_cluster(
    _: &mut Context<'_>,
    _: DescribeClusterRequest,
) -> Plan<DescribeClusterResponse> {
    Plan::read(|context| {
        let image = context.simulation().metadata();
        let broker = |it| {
            let (host, port) = context.address(it);
            DescribeClusterBroker::default()
                .with_broker_id(context.broker_id(it))
                .with_host(host)
                .with_port(port)
                .with_rack(context.rack(it))
        };
        DescribeClusterResponse::default()
            .with_cluster_id(text(CLUSTER_ID))
            .with_controller_id(controller(context, image))
            .with_brokers(unfenced(image).map(broker).collect())
    })
}
