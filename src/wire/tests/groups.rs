//! Tests of the requests that list, describe and delete groups and their offsets. The error codes
//! are those that Kafka 4.3.1 returned for the same requests.

use std::net::TcpStream;

use bytes::{Buf, Bytes};
use kafka_protocol::messages as m;
use kafka_protocol::messages::describe_groups_response::DescribedGroup;
use kafka_protocol::messages::join_group_request::JoinGroupRequestProtocol;
use kafka_protocol::messages::metadata_request::MetadataRequestTopic;
use kafka_protocol::messages::offset_commit_request::{
    OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use kafka_protocol::messages::offset_delete_request::{
    OffsetDeleteRequestPartition, OffsetDeleteRequestTopic,
};
use kafka_protocol::messages::offset_fetch_request::OffsetFetchRequestGroup;
use kafka_protocol::messages::offset_fetch_response::OffsetFetchResponsePartition;
use kafka_protocol::messages::sync_group_request::SyncGroupRequestAssignment;
use kafka_protocol::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use kafka_protocol::protocol::{Decodable, StrBytes};

use super::client::{Cluster, fetch_request, topic};
use super::coordinator;
use crate::sim::time::SimSpan;
use crate::wire::context::text;

/// Version 0 of a subscription to `t`.
const SUBSCRIPTION: &[u8] = b"\0\0\0\0\0\x01\0\x01t\xff\xff\xff\xff";

fn group() -> m::GroupId {
    text("g").into()
}

/// Makes `g` stable with one member, and returns its id.
fn join(cluster: &mut Cluster, stream: &mut TcpStream, protocol_type: &str) -> StrBytes {
    let protocol = JoinGroupRequestProtocol::default().with_name(text("range"));
    let join = m::JoinGroupRequest::default()
        .with_group_id(group())
        .with_session_timeout_ms(30_000)
        .with_rebalance_timeout_ms(30_000)
        .with_protocol_type(text(protocol_type))
        .with_protocols(vec![protocol.with_metadata(SUBSCRIPTION.into())]);
    let member = cluster.call(stream, 3, &join).member_id;
    let own = SyncGroupRequestAssignment::default().with_member_id(member.clone());
    let sync = m::SyncGroupRequest::default()
        .with_group_id(group())
        .with_member_id(member.clone())
        .with_generation_id(1)
        .with_assignments(vec![own.with_assignment(Bytes::from_static(b"work"))]);
    assert_eq!(cluster.call(stream, 3, &sync).error_code, 0);
    member
}

fn commit_without_joining(cluster: &mut Cluster, stream: &mut TcpStream) {
    let partition = OffsetCommitRequestPartition::default().with_committed_offset(7);
    let offsets = OffsetCommitRequestTopic::default().with_name(topic());
    let commit = m::OffsetCommitRequest::default()
        .with_group_id(group())
        .with_topics(vec![offsets.with_partitions(vec![partition])]);
    let response = cluster.call(stream, 8, &commit);
    assert_eq!(response.topics[0].partitions[0].error_code, 0);
}

fn committed(cluster: &mut Cluster, stream: &mut TcpStream) -> Vec<OffsetFetchResponsePartition> {
    let all = m::OffsetFetchRequest::default().with_group_id(group());
    let topics = cluster.call(stream, 7, &all.with_topics(None)).topics;
    topics.into_iter().flat_map(|it| it.partitions).collect()
}

fn describe(cluster: &mut Cluster, stream: &mut TcpStream, version: i16) -> DescribedGroup {
    let request = m::DescribeGroupsRequest::default().with_groups(vec![group()]);
    cluster.call(stream, version, &request).groups.remove(0)
}

fn delete(cluster: &mut Cluster, stream: &mut TcpStream) -> i16 {
    let request = m::DeleteGroupsRequest::default().with_groups_names(vec![group()]);
    cluster.call(stream, 2, &request).results[0].error_code
}

/// The error of the request, and that of its partition of `t`.
fn delete_offset(cluster: &mut Cluster, stream: &mut TcpStream, number: i32) -> (i16, Option<i16>) {
    let partition = OffsetDeleteRequestPartition::default().with_partition_index(number);
    let offsets = OffsetDeleteRequestTopic::default().with_name(topic());
    let request = m::OffsetDeleteRequest::default()
        .with_group_id(group())
        .with_topics(vec![offsets.with_partitions(vec![partition])]);
    let response = cluster.call(stream, 0, &request);
    let own = response
        .topics
        .first()
        .map(|it| it.partitions[0].error_code);
    (response.error_code, own)
}

/// The protocol type of each group that any broker lists in this state.
fn list(cluster: &mut Cluster, state: &str) -> Vec<String> {
    let request = m::ListGroupsRequest::default().with_states_filter(vec![text(state)]);
    let listed = (1..=3).flat_map(|id| cluster.call(&mut cluster.connect(id), 5, &request).groups);
    listed.map(|it| it.protocol_type.to_string()).collect()
}

#[test]
fn a_group_is_described_and_can_be_deleted_once_it_is_empty() {
    let mut cluster = Cluster::new();
    let mut stream = coordinator(&mut cluster, 0, "g");
    let member = join(&mut cluster, &mut stream, "consumer");
    let stable = describe(&mut cluster, &mut stream, 6);
    assert_eq!(
        [&*stable.group_state, &stable.protocol_data],
        ["Stable", "range"]
    );
    let own = &stable.members[0];
    assert_eq!((&own.member_id, &*own.client_id), (&member, "test"));
    assert_eq!(own.member_metadata, SUBSCRIPTION);
    assert_eq!(own.member_assignment, "work");
    assert_eq!(list(&mut cluster, "stable"), ["consumer"]);
    assert!(list(&mut cluster, "Empty").is_empty());
    assert_eq!(delete(&mut cluster, &mut stream), 68);
    assert_eq!(delete_offset(&mut cluster, &mut stream, 0), (0, Some(86)));

    let leave = m::LeaveGroupRequest::default().with_group_id(group());
    cluster.call(&mut stream, 2, &leave.with_member_id(member));
    assert_eq!(list(&mut cluster, "Empty"), ["consumer"]);
    assert_eq!(delete(&mut cluster, &mut stream), 0);
    assert!(list(&mut cluster, "Empty").is_empty());
    assert_eq!(delete(&mut cluster, &mut stream), 69);
    assert_eq!(delete_offset(&mut cluster, &mut stream, 0), (69, None));
    for (version, error) in [(5, 0), (6, 69)] {
        let dead = describe(&mut cluster, &mut stream, version);
        assert_eq!((dead.error_code, &*dead.group_state), (error, "Dead"));
    }
}

#[test]
fn only_the_coordinator_describes_a_group() {
    let mut cluster = Cluster::new();
    let mut stream = coordinator(&mut cluster, 0, "g");
    commit_without_joining(&mut cluster, &mut stream);
    let mut errors = [1, 2, 3].map(|id| {
        let mut stream = cluster.connect(id);
        describe(&mut cluster, &mut stream, 6).error_code
    });
    errors.sort_unstable();
    assert_eq!(errors, [0, 16, 16]);
}

#[test]
fn a_group_outlives_its_deleted_offsets() {
    let mut cluster = Cluster::new();
    let mut stream = coordinator(&mut cluster, 0, "g");
    commit_without_joining(&mut cluster, &mut stream);
    assert_eq!(delete_offset(&mut cluster, &mut stream, 7), (0, Some(3)));
    assert_eq!(committed(&mut cluster, &mut stream).len(), 1);
    assert_eq!(delete_offset(&mut cluster, &mut stream, 0), (0, Some(0)));
    assert!(committed(&mut cluster, &mut stream).is_empty());
    assert_eq!(list(&mut cluster, "Empty"), [""]);
    join(&mut cluster, &mut stream, "connect");
    assert_eq!(delete_offset(&mut cluster, &mut stream, 0), (68, None));
}

#[test]
fn a_simulated_member_has_an_assignment_that_clients_can_read() {
    let mut cluster = Cluster::with("[[consumer]]\ngroup = 'g'\ntopic = 't'\n", 1 << 30);
    cluster.skip(SimSpan::from_seconds(10));
    let mut stream = coordinator(&mut cluster, 0, "g");
    let mut described = describe(&mut cluster, &mut stream, 6);
    assert_eq!(&*described.protocol_type, "consumer");
    let mut bytes = described.members.remove(0).member_assignment;
    let version = bytes.get_i16();
    let assignment = m::ConsumerProtocolAssignment::decode(&mut bytes, version).unwrap();
    let own = &assignment.assigned_partitions[0];
    assert_eq!((&own.topic, &own.partitions), (&topic(), &vec![0]));
}

#[test]
fn a_transaction_commits_the_metadata_and_leader_epoch_of_an_offset() {
    let mut cluster = Cluster::new();
    let mut transactions = coordinator(&mut cluster, 1, "tx");
    let init = m::InitProducerIdRequest::default()
        .with_transactional_id(Some(text("tx").into()))
        .with_transaction_timeout_ms(60_000);
    let given = cluster.call(&mut transactions, 4, &init);
    let partition = TxnOffsetCommitRequestPartition::default()
        .with_committed_offset(7)
        .with_committed_leader_epoch(0)
        .with_committed_metadata(Some(text("hello")));
    let offsets = TxnOffsetCommitRequestTopic::default().with_name(topic());
    let commit = m::TxnOffsetCommitRequest::default()
        .with_transactional_id(text("tx").into())
        .with_group_id(group())
        .with_producer_id(given.producer_id)
        .with_producer_epoch(given.producer_epoch)
        .with_topics(vec![offsets.with_partitions(vec![partition])]);
    let mut stream = coordinator(&mut cluster, 0, "g");
    let response = cluster.call(&mut stream, 5, &commit);
    assert_eq!(response.topics[0].partitions[0].error_code, 0);
    let end = m::EndTxnRequest::default()
        .with_transactional_id(text("tx").into())
        .with_producer_id(given.producer_id)
        .with_producer_epoch(given.producer_epoch)
        .with_committed(true);
    assert_eq!(cluster.call(&mut transactions, 5, &end).error_code, 0);
    cluster.skip(SimSpan::from_seconds(1));
    let stored = committed(&mut cluster, &mut stream).remove(0);
    assert_eq!(
        (stored.committed_leader_epoch, stored.metadata),
        (0, Some(text("hello")))
    );
}

#[test]
fn the_offsets_topic_is_listed_and_empty_once_a_group_has_existed() {
    let mut cluster = Cluster::new();
    let mut stream = coordinator(&mut cluster, 0, "g");
    let name = m::TopicName(text("__consumer_offsets"));
    let named = MetadataRequestTopic::default().with_name(Some(name.clone()));
    let request = m::MetadataRequest::default().with_topics(Some(vec![named]));
    let response = cluster.call(&mut stream, 12, &request);
    assert_eq!(response.topics[0].error_code, 3);
    commit_without_joining(&mut cluster, &mut stream);
    assert_eq!(delete(&mut cluster, &mut stream), 0);
    let all = cluster.call(&mut stream, 12, &request.with_topics(None));
    let internal: Vec<_> = all.topics.iter().filter(|it| it.is_internal).collect();
    assert_eq!(internal.len(), 1);
    assert_eq!(internal[0].name, Some(name.clone()));
    assert_eq!(internal[0].partitions.len(), 50);
    let mut fetch = fetch_request(0).with_min_bytes(1).with_max_wait_ms(100);
    fetch.topics[0].topic = name;
    let data = &cluster.call(&mut stream, 12, &fetch).responses[0].partitions[0];
    assert_eq!((data.error_code, data.high_watermark), (0, 0));
}

#[test]
fn a_batched_request_has_for_each_group_the_answer_of_a_single_one() {
    let mut cluster = Cluster::new();
    let mut stream = coordinator(&mut cluster, 0, "g");
    commit_without_joining(&mut cluster, &mut stream);
    let names = ["a", "g", "", "b"].map(text);

    let find = m::FindCoordinatorRequest::default();
    let batch = find.clone().with_coordinator_keys(names.to_vec());
    let coordinators = cluster.call(&mut stream, 4, &batch).coordinators;
    let fetch = m::OffsetFetchRequest::default();
    let all_of = |name: &StrBytes| {
        let group = OffsetFetchRequestGroup::default().with_topics(None);
        group.with_group_id(name.clone().into())
    };
    let batch = fetch
        .clone()
        .with_groups(names.iter().map(all_of).collect());
    let groups = cluster.call(&mut stream, 8, &batch).groups;

    for (index, name) in names.iter().enumerate() {
        let single = cluster.call(&mut stream, 3, &find.clone().with_key(name.clone()));
        let found = &coordinators[index];
        assert_eq!((&found.key, found.node_id), (name, single.node_id));
        assert_eq!(
            (found.port, found.error_code),
            (single.port, single.error_code)
        );

        let single = fetch.clone().with_group_id(name.clone().into());
        let single = cluster.call(&mut stream, 7, &single.with_topics(None));
        let group = &groups[index];
        assert_eq!(
            (&group.group_id.0, group.error_code),
            (name, single.error_code)
        );
        assert_eq!(group.topics.len(), single.topics.len());
    }
    assert_eq!(groups[1].topics[0].partitions[0].committed_offset, 7);
}

#[test]
fn a_topic_is_fetched_and_deleted_by_its_id() {
    let mut cluster = Cluster::new();
    let mut stream = cluster.connect(1);
    let all = m::MetadataRequest::default().with_topics(None);
    let id = cluster.call(&mut stream, 12, &all).topics[0].topic_id;
    let mut fetch = fetch_request(0);
    fetch.topics[0].topic_id = id;
    let topic = m::delete_topics_request::DeleteTopicState::default().with_topic_id(id);
    let request = m::DeleteTopicsRequest::default().with_topics(vec![topic]);
    for error in [0, kafka_protocol::ResponseError::UnknownTopicId.code()] {
        let fetched = &cluster.call(&mut stream, 13, &fetch).responses[0];
        assert_eq!(
            (fetched.topic_id, fetched.partitions[0].error_code),
            (id, error)
        );
        let response = cluster.call(&mut stream, 6, &request);
        assert_eq!(response.responses[0].error_code, error);
        cluster.skip(SimSpan::from_seconds(1));
    }
}
