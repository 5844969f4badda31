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

use super::acls::authorized_operations;
use super::context::{Code, Context, Note, Plan, text};
use crate::command::tools::topics::create::{INTERNAL, flaw};
use crate::kafka::acl::{AclOperation, CLUSTER, ResourceType};
use crate::kafka::error::ErrorCode;
use crate::sim::external::{ExternalRequest, Image};
use crate::sim::ids::{BrokerIndex, TopicIndex};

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
            .chain(simulation.internal_topics())
            .map(name)
            .collect()
    });
    let mut seen = BTreeSet::new();
    named.retain(|it| seen.insert((it.name.clone(), it.topic_id)));
    let found: Vec<_> = named.iter().map(|it| find(context, it, creates)).collect();
    let mut topics: Vec<_> = found.iter().flatten().copied().collect();
    topics.retain(|it| it.internal_name().is_none());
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
            let found = found.and_then(|it| describe(context, (image, &done.denied_topics), it));
            match found {
                Ok(mut topic) => {
                    if request.include_topic_authorized_operations
                        && let Some(name) = &topic.name
                    {
                        topic.topic_authorized_operations =
                            authorized_operations(context, (ResourceType::Topic, name));
                    }
                    Some(topic)
                }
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
        Some(name) if topic.topic_id.is_nil() => match name.as_str() {
            name if INTERNAL.contains(&name) => context.described_topic(name),
            name if creates => context.reserve_topic(name),
            name if flaw(name).is_some() => Err(ErrorCode::InvalidTopicException.into()),
            name => context.existing_topic(name),
        },
        _ => context
            .topic_with_id(topic.topic_id)
            .ok_or(ResponseError::UnknownTopicId.into()),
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

/// A topic as this broker knows it. An internal topic is described as the controller knows it.
fn describe(
    context: &Context<'_>,
    (image, denied): (&Image, &[TopicIndex]),
    topic: TopicIndex,
) -> Result<MetadataResponseTopic, Code> {
    let simulation = context.simulation();
    let ids = |brokers: &[BrokerIndex]| brokers.iter().map(|it| context.broker_id(*it)).collect();
    let partition = |number: u32, leader: Option<_>, epoch: u32, [replicas, isr]: [&[_]; 2]| {
        let mut offline: Vec<BrokerIndex> = replicas.to_vec();
        offline.retain(|it| !image.unfenced[it.index()]);
        MetadataResponsePartition::default()
            .with_error_code(leader.map_or(ErrorCode::LeaderNotAvailable as i16, |_| 0))
            .with_partition_index(number as i32)
            .with_leader_id(leader.map_or(BrokerId(-1), |it| context.broker_id(it)))
            .with_leader_epoch(epoch as i32)
            .with_replica_nodes(ids(replicas))
            .with_isr_nodes(ids(isr))
            .with_offline_replicas(ids(&offline))
    };
    let (is_denied, partitions): (_, Vec<_>) = if let Some(name) = topic.internal_name() {
        let resource = (ResourceType::Topic, name);
        let views = simulation.described_partitions(topic).into_iter();
        let partitions = views.map(|it| {
            partition(
                it.number,
                it.leader,
                it.leader_epoch,
                [&it.replicas, &it.isr],
            )
        });
        let is_allowed = simulation.allows_real_clients(AclOperation::Describe, resource);
        (!is_allowed, partitions.collect())
    } else {
        let partitions = image.partitions_of(topic).map(|index| {
            let state = image.partition(index);
            let replicas: Vec<_> = simulation.partition_log(index).assignment().collect();
            partition(
                index.name().number,
                state.leader,
                state.epoch,
                [&replicas, &state.isr],
            )
        });
        (denied.contains(&topic), partitions.collect())
    };
    if is_denied {
        return Err(ErrorCode::TopicAuthorizationFailed.into());
    }
    if partitions.is_empty() {
        return Err(ErrorCode::UnknownTopicOrPartition.into());
    }
    Ok(MetadataResponseTopic::default()
        .with_name(Some(context.topic_name(topic)))
        .with_topic_id(context.topic_id(topic))
        .with_is_internal(topic.internal_name().is_some())
        .with_partitions(partitions))
}

pub(super) fn describe_cluster(
    _: &mut Context<'_>,
    request: DescribeClusterRequest,
) -> Plan<DescribeClusterResponse> {
    Plan::read(move |context| {
        let image = context.simulation().metadata();
        let broker = |it| {
            let (host, port) = context.address(it);
            DescribeClusterBroker::default()
                .with_broker_id(context.broker_id(it))
                .with_host(host)
                .with_port(port)
                .with_rack(context.rack(it))
        };
        let mut response = DescribeClusterResponse::default();
        if request.include_cluster_authorized_operations {
            response.cluster_authorized_operations =
                authorized_operations(context, (ResourceType::Cluster, CLUSTER));
        }
        response
            .with_cluster_id(text(CLUSTER_ID))
            .with_controller_id(controller(context, image))
            .with_brokers(unfenced(image).map(broker).collect())
    })
}
