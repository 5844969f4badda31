//! Tests of the `kdrill serve` wire protocol over loopback sockets: API versions, produce, fetch,
//! groups, transactions and admin requests. Error codes are Kafka's numbers.

mod admin;
mod client;
mod coordinators;
mod faults;
mod groups;
mod malformed;
mod reports;
mod timeline;
mod validation;
mod verdicts;

use std::net::TcpStream;

use bytes::Bytes;
use kafka_protocol::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use kafka_protocol::messages::describe_configs_request::DescribeConfigsResource;
use kafka_protocol::messages::incremental_alter_configs_request::{
    AlterConfigsResource, AlterableConfig,
};
use kafka_protocol::messages::join_group_request::JoinGroupRequestProtocol;
use kafka_protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use kafka_protocol::messages::metadata_request::MetadataRequestTopic;
use kafka_protocol::messages::offset_commit_request::{
    OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use kafka_protocol::messages::sync_group_request::SyncGroupRequestAssignment;
use kafka_protocol::messages::{self as m, ApiKey};
use kafka_protocol::protocol::{Message, Request};

use super::context::text;
use crate::insight::observation::real_clients::Gauge;
use crate::sim::time::SimSpan;
use client::{
    Cluster, PLAIN, fetch_request, frame, produce_request, records, timed_request, topic,
};

/// A connection to the coordinator of a group (0) or transactional id (1).
fn coordinator(cluster: &mut Cluster, key_type: i8, key: &str) -> TcpStream {
    let request = m::FindCoordinatorRequest::default().with_key(text(key));
    let found = cluster.call(&mut cluster.connect(1), 3, &request.with_key_type(key_type));
    cluster.connect(found.node_id.0)
}

#[test]
fn every_advertised_version_gets_a_response_that_decodes() {
    fn each<Q: Request + Default>(
        cluster: &mut Cluster,
        left: &mut Vec<m::api_versions_response::ApiVersion>,
    ) {
        let api = left.remove(left.iter().position(|it| it.api_key == Q::KEY).unwrap());
        let mut stream = cluster.connect(1);
        for version in api.min_version.max(Q::VERSIONS.min)..=api.max_version {
            cluster.call(&mut stream, version, &Q::default());
        }
    }
    let mut cluster = Cluster::new();
    let versions = cluster.call(
        &mut cluster.connect(1),
        3,
        &m::ApiVersionsRequest::default(),
    );
    let mut left = versions.api_keys;
    macro_rules! all {
        ($($request:ident)+) => { $(each::<m::$request>(&mut cluster, &mut left);)+ };
    }
    all!(
        FetchRequest ListOffsetsRequest MetadataRequest OffsetCommitRequest OffsetFetchRequest
        FindCoordinatorRequest JoinGroupRequest HeartbeatRequest LeaveGroupRequest SyncGroupRequest
        ApiVersionsRequest CreateTopicsRequest DeleteTopicsRequest InitProducerIdRequest
        OffsetForLeaderEpochRequest AddPartitionsToTxnRequest AddOffsetsToTxnRequest EndTxnRequest
        TxnOffsetCommitRequest DescribeConfigsRequest CreatePartitionsRequest DescribeClusterRequest
        IncrementalAlterConfigsRequest GetTelemetrySubscriptionsRequest PushTelemetryRequest
        ListGroupsRequest DescribeGroupsRequest DeleteGroupsRequest OffsetDeleteRequest
        DeleteRecordsRequest ElectLeadersRequest AlterConfigsRequest CreateAclsRequest
        DescribeAclsRequest DeleteAclsRequest SaslHandshakeRequest ConsumerGroupHeartbeatRequest
        ShareGroupHeartbeatRequest
    );
    // An empty Produce has `acks=0`, and gets no response.
    assert_eq!(left.len(), 1);
    assert_eq!(left[0].api_key, ApiKey::Produce as i16);
    let mut stream = cluster.connect(1);
    for (offset, version) in (0..).zip(m::ProduceRequest::VERSIONS.min..=left[0].max_version) {
        let response = cluster.call(
            &mut stream,
            version,
            &produce_request(1, &["a"], PLAIN, None),
        );
        assert_eq!(
            response.responses[0].partition_responses[0].base_offset,
            offset
        );
    }
}

#[test]
fn a_newer_api_versions_request_gets_the_ranges_in_version_0() {
    let mut cluster = Cluster::new();
    let mut request = frame(4, &m::ApiVersionsRequest::default());
    request[7] = 99;
    let mut stream = cluster.connect(1);
    cluster.write(&mut stream, &request);
    let response = cluster.receive::<m::ApiVersionsRequest>(&mut stream, 0);
    assert_eq!(response.error_code, 35);
    assert!(
        response
            .api_keys
            .iter()
            .any(|it| (it.api_key, it.max_version) == (18, 4))
    );
}

#[test]
fn a_waiting_fetch_gets_the_records_of_a_later_produce() {
    let mut cluster = Cluster::new();
    let mut consumer = cluster.connect(1);
    let mut producer = cluster.connect(1);
    let waiting = fetch_request(0)
        .with_min_bytes(1)
        .with_max_wait_ms(i32::MAX);
    cluster.write(&mut consumer, &frame(12, &waiting));
    cluster.step();
    let request = produce_request(-1, &["a", "b"], PLAIN, None);
    assert_eq!(cluster.produce(&mut producer, &request), (0, 0));
    let response = cluster.receive::<m::FetchRequest>(&mut consumer, 12);
    assert_eq!(
        records(&response.responses[0].partitions[0]),
        ["0 a", "1 b"]
    );
    // An equal batch on the same connection is no retry.
    assert_eq!(cluster.produce(&mut producer, &request), (0, 2));
    assert_eq!(records(&cluster.fetch(1, 2, 0)), ["2 a", "3 b"]);
    let tally = cluster.tally();
    assert_eq!((tally.acknowledged_present, tally.duplicated), (4, 0));
}

#[test]
fn acks_0_gets_no_response_and_does_not_block_the_next_request() {
    let mut cluster = Cluster::new();
    let mut stream = cluster.connect(1);
    cluster.write(
        &mut stream,
        &frame(9, &produce_request(0, &["a"], PLAIN, None)),
    );
    assert_eq!(
        cluster.produce(&mut stream, &produce_request(1, &["b"], PLAIN, None)),
        (0, 1)
    );
}

#[test]
fn an_aborted_transaction_is_listed_for_read_committed() {
    let mut cluster = Cluster::new();
    let mut coordinator = coordinator(&mut cluster, 1, "tx");
    let mut leader = cluster.connect(1);
    let init = m::InitProducerIdRequest::default().with_transaction_timeout_ms(60_000);
    let given = cluster.call(
        &mut coordinator,
        5,
        &init.with_transactional_id(Some(text("tx").into())),
    );
    let mut epoch = given.producer_epoch;
    for (value, is_committed) in [("a", false), ("b", true)] {
        let request = produce_request(-1, &[value], (given.producer_id.0, epoch, 0), Some("tx"));
        let response = cluster.call(&mut leader, 12, &request);
        let offset = response.responses[0].partition_responses[0].base_offset;
        assert_eq!(cluster.fetch(1, 0, 1).last_stable_offset, offset);
        let end = m::EndTxnRequest::default()
            .with_transactional_id(text("tx").into())
            .with_producer_id(given.producer_id)
            .with_producer_epoch(epoch)
            .with_committed(is_committed);
        epoch = cluster.call(&mut coordinator, 5, &end).producer_epoch;
        cluster.skip(SimSpan::from_seconds(1));
    }
    let data = cluster.fetch(1, 0, 1);
    assert_eq!(records(&data), ["0 a", "1 abort", "2 b", "3 commit"]);
    let aborted = data.aborted_transactions.unwrap();
    let aborted: Vec<_> = aborted
        .iter()
        .map(|it| (it.producer_id, it.first_offset))
        .collect();
    assert_eq!(aborted, [(given.producer_id, 0)]);
}

#[test]
fn a_group_passes_opaque_bytes_and_keeps_offsets() {
    let mut cluster = Cluster::new();
    let mut stream = coordinator(&mut cluster, 0, "g");
    let protocol = JoinGroupRequestProtocol::default().with_name(text("own"));
    let join = m::JoinGroupRequest::default()
        .with_group_id(text("g").into())
        .with_session_timeout_ms(30_000)
        .with_rebalance_timeout_ms(30_000)
        .with_protocol_type(text("workers"))
        .with_protocols(vec![
            protocol.with_metadata(Bytes::from_static(b"\xff hello")),
        ]);
    let first = cluster.call(&mut stream, 9, &join);
    assert_eq!(first.error_code, 79);
    let joined = cluster.call(
        &mut stream,
        9,
        &join.clone().with_member_id(first.member_id),
    );
    assert_eq!(
        (&joined.leader, joined.generation_id),
        (&joined.member_id, 1)
    );
    assert_eq!(&joined.members[0].metadata[..], b"\xff hello");
    let other = join.with_protocol_type(text("consumer"));
    assert_eq!(cluster.call(&mut stream, 9, &other).error_code, 23);

    let own = SyncGroupRequestAssignment::default().with_member_id(joined.member_id.clone());
    let sync = m::SyncGroupRequest::default()
        .with_group_id(text("g").into())
        .with_member_id(joined.member_id.clone())
        .with_generation_id(1)
        .with_assignments(vec![own.with_assignment(Bytes::from_static(b"work"))]);
    assert_eq!(&cluster.call(&mut stream, 5, &sync).assignment[..], b"work");

    let partition = OffsetCommitRequestPartition::default()
        .with_committed_offset(7)
        .with_committed_leader_epoch(0)
        .with_committed_metadata(Some(text("hello")));
    let partitions = vec![partition];
    let offsets = OffsetCommitRequestTopic::default().with_name(topic());
    let commit = m::OffsetCommitRequest::default()
        .with_group_id(text("g").into())
        .with_member_id(joined.member_id)
        .with_topics(vec![offsets.with_partitions(partitions)]);
    for (generation, error) in [(0, 22), (1, 0)] {
        let commit = commit
            .clone()
            .with_generation_id_or_member_epoch(generation);
        assert_eq!(
            cluster.call(&mut stream, 8, &commit).topics[0].partitions[0].error_code,
            error
        );
    }
    let all = m::OffsetFetchRequest::default().with_group_id(text("g").into());
    let fetched = cluster.call(&mut stream, 7, &all.with_topics(None));
    let fetched = &fetched.topics[0].partitions[0];
    assert_eq!(
        (fetched.committed_offset, fetched.committed_leader_epoch),
        (7, 0)
    );
    assert_eq!(fetched.metadata, Some(text("hello")));
    let summary = &cluster.report()["consumers"]["g"];
    assert!(summary["generation"] == 1 && summary["records_consumed"].is_null());
}

#[test]
fn a_rebalance_timeout_of_zero_does_not_stop_time() {
    let mut cluster = Cluster::new();
    let mut stream = coordinator(&mut cluster, 0, "g");
    let join = m::JoinGroupRequest::default()
        .with_group_id(text("g").into())
        .with_session_timeout_ms(30_000)
        .with_rebalance_timeout_ms(0)
        .with_protocol_type(text("consumer"))
        .with_protocols(vec![JoinGroupRequestProtocol::default()]);
    let absent = join.clone().with_group_instance_id(Some(text("a")));
    let absent = cluster.call(&mut stream, 5, &absent);
    let other = cluster.call(&mut stream, 3, &join);
    let leave = m::LeaveGroupRequest::default().with_group_id(text("g").into());
    cluster.call(&mut stream, 0, &leave.with_member_id(other.member_id));
    cluster.skip(SimSpan::from_seconds(1));
    assert_eq!((absent.error_code, other.error_code), (0, 0));
}

#[test]
fn topics_are_created_described_and_refused_as_by_kafka() {
    let mut cluster = Cluster::new();
    let mut stream = cluster.connect(2);
    let new = |name: &str, factor, key: &str| {
        let config = CreatableTopicConfig::default().with_name(text(key));
        CreatableTopic::default()
            .with_name(text(name).into())
            .with_num_partitions(4)
            .with_replication_factor(factor)
            .with_configs(vec![config.with_value(Some(text("2")))])
    };
    let key = "min.insync.replicas";
    let topics = [
        ("a", 3, key),
        ("t", 3, key),
        ("b", 4, key),
        ("c", 3, "x"),
        ("d e", 3, key),
    ];
    let request = m::CreateTopicsRequest::default()
        .with_topics(topics.map(|it| new(it.0, it.1, it.2)).into());
    let created = cluster.call(&mut stream, 7, &request).topics;
    assert_eq!(
        created.iter().map(|it| it.error_code).collect::<Vec<_>>(),
        [0, 36, 38, 40, 17]
    );

    let named =
        ["a", "b"].map(|it| MetadataRequestTopic::default().with_name(Some(text(it).into())));
    let request = m::MetadataRequest::default().with_topics(Some(named.into()));
    let topics = cluster
        .call(
            &mut stream,
            12,
            &request.with_allow_auto_topic_creation(false),
        )
        .topics;
    assert_eq!(
        (topics[0].partitions.len(), topics[0].topic_id),
        (4, created[0].topic_id)
    );
    assert_eq!(topics[1].error_code, 3);

    let resource = DescribeConfigsResource::default().with_resource_type(2);
    let resources = vec![resource.with_resource_name(text("a"))];
    let request = m::DescribeConfigsRequest::default().with_resources(resources);
    let configs = cluster
        .call(&mut stream, 4, &request)
        .results
        .remove(0)
        .configs;
    let own: Vec<_> = configs.iter().filter(|it| it.config_source == 1).collect();
    assert_eq!(
        (own.len(), &*own[0].name, own[0].value.as_deref()),
        (1, key, Some("2"))
    );
}

#[test]
fn an_altered_topic_configuration_applies_to_the_next_batch() {
    let mut cluster = Cluster::new();
    let mut stream = cluster.connect(1);
    let large = produce_request(1, &[&"x".repeat(200)], PLAIN, None);
    // The operation and value, then the errors of the change and of a batch over 200 bytes.
    for (operation, value, errors) in [
        (0, "many", (40, 0)),
        (2, "100", (40, 0)),
        (0, "100", (0, 10)),
        (1, "", (0, 0)),
    ] {
        let change = AlterableConfig::default()
            .with_name(text("max.message.bytes"))
            .with_config_operation(operation)
            .with_value(Some(text(value)));
        let resource = AlterConfigsResource::default()
            .with_resource_type(2)
            .with_resource_name(text("t"))
            .with_configs(vec![change]);
        let request = m::IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
        let altered = cluster.call(&mut stream, 1, &request).responses[0].error_code;
        assert_eq!((altered, cluster.produce(&mut stream, &large).0), errors);
    }
}

#[test]
fn only_an_auto_created_topic_gets_a_note() {
    let mut cluster = Cluster::new();
    for (name, creates, count) in [
        ("t", true, 0),
        ("u", false, 0),
        ("u", true, 1),
        ("u", true, 0),
    ] {
        let wanted = MetadataRequestTopic::default().with_name(Some(text(name).into()));
        let request = m::MetadataRequest::default().with_topics(Some(vec![wanted]));
        let request = request.with_allow_auto_topic_creation(creates);
        cluster.call(&mut cluster.connect(1), 12, &request);
        // Kafka's defaults are one partition and one replica.
        let note = "auto-created topic `u` (partitions: 1, replication factor: 1)";
        assert_eq!(cluster.notes(), vec![note; count]);
    }
}

#[test]
fn records_beyond_the_limit_on_memory_are_out_of_range() {
    // A batch counts 61 + 1,009 + 300 bytes, so two fit.
    let mut cluster = Cluster::with("", 3_000);
    let mut stream = cluster.connect(1);
    for letter in ["a", "b", "c"] {
        cluster.produce(
            &mut stream,
            &produce_request(-1, &[&letter.repeat(1_000)], PLAIN, None),
        );
    }
    assert_eq!(cluster.fetch(1, 0, 0).error_code, 1);
    assert_eq!(records(&cluster.fetch(1, 1, 0)).len(), 2);
    let earliest = vec![ListOffsetsPartition::default().with_timestamp(-2)];
    let topics = vec![
        ListOffsetsTopic::default()
            .with_name(topic())
            .with_partitions(earliest),
    ];
    let response = cluster.call(
        &mut stream,
        6,
        &m::ListOffsetsRequest::default().with_topics(topics),
    );
    assert_eq!(response.topics[0].partitions[0].offset, 1);
}

#[test]
fn a_search_by_time_finds_a_record_inside_a_batch() {
    let mut cluster = Cluster::new();
    let mut stream = cluster.connect(1);
    let request = timed_request(&[1_000, 4_000, 3_000].map(|it| (None, it)));
    assert_eq!(cluster.produce(&mut stream, &request), (0, 0));
    // -3 asks for the highest timestamp.
    let expected = [
        (0, (0, 1_000)),
        (1_001, (1, 4_000)),
        (-3, (1, 4_000)),
        (4_001, (-1, -1)),
    ];
    for (time, found) in expected {
        assert_eq!(cluster.search(&mut stream, time), found, "{time}");
    }
}

#[test]
fn pushed_telemetry_sets_the_gauges_until_it_expires() {
    let nested = |field: u8, body: &[u8]| {
        let length = [0x80 | body.len() as u8, (body.len() >> 7) as u8];
        [&[field << 3 | 2], &length[..], body].concat()
    };
    let metric = |name: &str, value: f64| {
        let point = [&[4 << 3 | 1], &value.to_le_bytes()[..]].concat();
        let name = nested(1, format!("org.apache.kafka.producer.{name}").as_bytes());
        nested(2, &[name, nested(5, &nested(1, &point))].concat())
    };
    let metrics = [
        metric("buffer.total.bytes", 400.0),
        metric("buffer.available.bytes", 100.0),
        metric("bufferpool.wait.ratio", f64::NAN),
    ];
    let data = nested(1, &nested(2, &metrics.concat()));
    let mut cluster = Cluster::new();
    let push = m::PushTelemetryRequest::default().with_metrics(data.into());
    cluster.call(&mut cluster.connect(1), 0, &push);
    let value = |cluster: &Cluster, gauge| cluster.session.real_clients().unwrap().value(gauge);
    assert_eq!(value(&cluster, Gauge::BufferFill), Some(0.75));
    assert_eq!(value(&cluster, Gauge::WaitRatio), None);
    cluster.skip(SimSpan::from_seconds(2));
    assert_eq!(value(&cluster, Gauge::BufferFill), None);
}
