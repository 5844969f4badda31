//! Tests of `DeleteRecords`, elections, configurations, ACLs and the notes about unsupported
//! protocols. The error codes are those that Kafka 4.3.1 returned for the same requests.

use kafka_protocol::messages as m;
use kafka_protocol::messages::create_acls_request::AclCreation;
use kafka_protocol::messages::delete_acls_request::DeleteAclsFilter;
use kafka_protocol::messages::delete_records_request::{
    DeleteRecordsPartition, DeleteRecordsTopic,
};
use kafka_protocol::messages::describe_configs_request::DescribeConfigsResource;
use kafka_protocol::messages::elect_leaders_request::TopicPartitions;
use kafka_protocol::messages::{alter_configs_request, incremental_alter_configs_request};

use super::client::{Cluster, PLAIN, produce_request, records, topic};
use crate::sim::time::SimSpan;
use crate::wire::context::text;

/// A resource type and name.
type Resource = (i8, &'static str);
const TOPIC: Resource = (2, "t");
const BROKER: Resource = (4, "1");
const ALL_BROKERS: Resource = (4, "");

const SET: i8 = 0;
const DELETE: i8 = 1;
const APPEND: i8 = 2;
const SUBTRACT: i8 = 3;

fn send(cluster: &mut Cluster, values: &[&str]) -> i16 {
    let request = produce_request(-1, values, PLAIN, None);
    cluster.produce(&mut cluster.connect(1), &request).0
}

/// Deletes records of `t`, and returns the error code and the low watermark.
pub(super) fn delete_records(cluster: &mut Cluster, broker: i32, offset: i64) -> (i16, i64) {
    let partitions = vec![DeleteRecordsPartition::default().with_offset(offset)];
    let wanted = DeleteRecordsTopic::default().with_name(topic());
    let request =
        m::DeleteRecordsRequest::default().with_topics(vec![wanted.with_partitions(partitions)]);
    let response = cluster.call(&mut cluster.connect(broker), 2, &request);
    let result = &response.topics[0].partitions[0];
    (result.error_code, result.low_watermark)
}

fn alter(cluster: &mut Cluster, resource: Resource, edits: &[(i8, &str, &str)]) -> i16 {
    use incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
    let edits = edits.iter().map(|&(operation, key, value)| {
        AlterableConfig::default()
            .with_name(text(key))
            .with_config_operation(operation)
            .with_value(Some(text(value)))
    });
    let resource = AlterConfigsResource::default()
        .with_resource_type(resource.0)
        .with_resource_name(text(resource.1))
        .with_configs(edits.collect());
    let request = m::IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
    cluster.call(&mut cluster.connect(1), 1, &request).responses[0].error_code
}

fn replace(cluster: &mut Cluster, resource: Resource, (key, value): (&str, &str)) -> i16 {
    use alter_configs_request::{AlterConfigsResource, AlterableConfig};
    let config = AlterableConfig::default().with_name(text(key));
    let resource = AlterConfigsResource::default()
        .with_resource_type(resource.0)
        .with_resource_name(text(resource.1))
        .with_configs(vec![config.with_value(Some(text(value)))]);
    let request = m::AlterConfigsRequest::default().with_resources(vec![resource]);
    cluster.call(&mut cluster.connect(1), 2, &request).responses[0].error_code
}

/// The keys and values that are described with this `ConfigSource`.
fn described(cluster: &mut Cluster, resource: Resource, source: i8) -> Vec<String> {
    let resource = DescribeConfigsResource::default()
        .with_resource_type(resource.0)
        .with_resource_name(text(resource.1));
    let request = m::DescribeConfigsRequest::default().with_resources(vec![resource]);
    let response = cluster.call(&mut cluster.connect(1), 4, &request);
    let configs = response.results[0].configs.iter();
    let own = configs.filter(|it| it.config_source == source);
    own.map(|it| format!("{}={}", &*it.name, it.value.as_deref().unwrap_or("null")))
        .collect()
}

#[test]
fn deleted_records_are_out_of_range_also_inside_a_batch() {
    let mut cluster = Cluster::new();
    send(&mut cluster, &["a", "b"]);
    send(&mut cluster, &["c", "d"]);
    for (broker, offset, expected) in [
        (2, 3, (6, -1)),
        (1, 5, (1, -1)),
        (1, -2, (1, -1)),
        (1, 3, (0, 3)),
        (1, 1, (0, 3)),
    ] {
        assert_eq!(delete_records(&mut cluster, broker, offset), expected);
    }
    assert_eq!(cluster.fetch(1, 2, 0).error_code, 1);
    // A consumer skips the start of the batch itself.
    let data = cluster.fetch(1, 3, 0);
    assert_eq!(data.log_start_offset, 3);
    assert_eq!(records(&data), ["2 c", "3 d"]);
    let mut stream = cluster.connect(1);
    assert_eq!(cluster.search(&mut stream, -2).0, 3);
    assert_eq!(cluster.search(&mut stream, 0).0, 3);
    assert_eq!(delete_records(&mut cluster, 1, -1), (0, 4));
    alter(&mut cluster, TOPIC, &[(SET, "cleanup.policy", "compact")]);
    assert_eq!(delete_records(&mut cluster, 1, -1), (44, -1));
}

#[test]
fn a_truncation_below_the_log_start_lowers_it() {
    let mut cluster = Cluster::new();
    send(&mut cluster, &["a"]);
    send(&mut cluster, &["b"]);
    assert_eq!(delete_records(&mut cluster, 1, -1), (0, 2));
    for line in ["broker kill ID --lose-tail 1", "broker start ID"] {
        for id in ["1", "2", "3"] {
            cluster.command(&line.replace("ID", id));
        }
        cluster.skip(SimSpan::from_seconds(30));
    }
    let view = cluster.session.simulation().partition_views().remove(0);
    assert_eq!((view.log_start_offset, view.log_end_offset), (1, 1));
}

/// The error code of a preferred election for a partition of `t`.
fn elect(cluster: &mut Cluster, number: i32) -> i16 {
    let named = TopicPartitions::default().with_topic(topic());
    let named = vec![named.with_partitions(vec![number])];
    let request = m::ElectLeadersRequest::default().with_topic_partitions(Some(named));
    let response = cluster.call(&mut cluster.connect(2), 2, &request);
    response.replica_election_results[0].partition_result[0].error_code
}

#[test]
fn an_election_returns_a_partition_to_its_preferred_leader() {
    let mut cluster = Cluster::new();
    assert_eq!([0, 3].map(|it| elect(&mut cluster, it)), [84, 3]);
    cluster.command("broker kill 1");
    cluster.skip(SimSpan::from_seconds(15));
    assert_eq!(elect(&mut cluster, 0), 80);
    cluster.command("broker start 1");
    cluster.skip(SimSpan::from_seconds(15));
    cluster.until(|it| it.try_connect(1).is_ok());
    assert_eq!(send(&mut cluster, &["a"]), 6);
    assert_eq!(elect(&mut cluster, 0), 0);
    assert_eq!(send(&mut cluster, &["a"]), 0);
}

#[test]
fn a_list_config_supports_append_and_subtract_and_alter_configs_resets_it() {
    let mut cluster = Cluster::new();
    for (operation, value, error, after) in [
        (APPEND, "compact,delete", 0, "delete,compact"),
        (APPEND, "shred", 40, "delete,compact"),
        (SUBTRACT, "delete", 0, "compact"),
    ] {
        let edit = (operation, "cleanup.policy", value);
        assert_eq!(alter(&mut cluster, TOPIC, &[edit]), error);
        let expected = [format!("cleanup.policy={after}")];
        assert_eq!(described(&mut cluster, TOPIC, 1), expected);
    }
    assert_eq!(send(&mut cluster, &["no key"]), 87);
    let notes = cluster.notes().join("\n");
    assert!(
        notes.contains("does not start or stop compaction"),
        "{notes}"
    );
    let twice = [(SET, "retention.ms", "1"), (DELETE, "retention.ms", "")];
    assert_eq!(alter(&mut cluster, TOPIC, &twice), 42);
    assert_eq!(replace(&mut cluster, TOPIC, ("retention.ms", "70000")), 0);
    assert_eq!(described(&mut cluster, TOPIC, 1), ["retention.ms=70000"]);
    assert_eq!(send(&mut cluster, &["no key"]), 0);
}

#[test]
fn a_broker_configuration_applies_to_its_topics() {
    let mut cluster = Cluster::new();
    let large = "x".repeat(200);
    for (resource, source) in [(BROKER, 2), (ALL_BROKERS, 3)] {
        let limit = |operation| [(operation, "message.max.bytes", "100")];
        assert_eq!(alter(&mut cluster, resource, &limit(SET)), 0);
        let own = described(&mut cluster, resource, source);
        assert!(own.contains(&"message.max.bytes=100".to_owned()), "{own:?}");
        assert_eq!(send(&mut cluster, &[&large]), 10);
        assert_eq!(alter(&mut cluster, resource, &limit(DELETE)), 0);
        assert_eq!(send(&mut cluster, &[&large]), 0);
    }
    for (resource, key, value, error) in [
        (BROKER, "num.partitions", "9", 42),
        (BROKER, "num.io.threads", "100", 42),
        (BROKER, "min.insync.replicas", "1", 40),
        ((4, "2"), "log.roll.ms", "70000", 42),
        // That would remove the `min.insync.replicas` of the cluster.
        (ALL_BROKERS, "log.roll.ms", "70000", 40),
    ] {
        assert_eq!(
            replace(&mut cluster, resource, (key, value)),
            error,
            "{key}"
        );
    }
}

#[test]
fn an_acl_denies_writes_until_it_is_deleted() {
    // Denies `User:*` Write on the topics that begin with `t`.
    let denial = AclCreation::default()
        .with_resource_type(2)
        .with_resource_name(text("t"))
        .with_resource_pattern_type(4)
        .with_principal(text("User:*"))
        .with_host(text("*"))
        .with_operation(4)
        .with_permission_type(2);
    let create = |cluster: &mut Cluster, acl: AclCreation| {
        let request = m::CreateAclsRequest::default().with_creations(vec![acl]);
        cluster.call(&mut cluster.connect(1), 3, &request).results[0].error_code
    };
    assert_eq!(create(&mut Cluster::new(), denial.clone()), 54);

    let allowed = "[[acl]]\nprincipal = '*'\ntopic = '*'\noperations = ['All']\n";
    let mut cluster = Cluster::with(allowed, 1 << 30);
    assert_eq!(
        create(&mut cluster, denial.clone().with_principal(text("a"))),
        42
    );
    assert_eq!(send(&mut cluster, &["a"]), 0);
    assert_eq!(create(&mut cluster, denial), 0);
    assert_eq!(send(&mut cluster, &["b"]), 29);
    for (name, patterns) in [("trips", 2), ("orders", 1)] {
        let covering = m::DescribeAclsRequest::default()
            .with_resource_type_filter(2)
            .with_resource_name_filter(Some(text(name)))
            .with_pattern_type_filter(2)
            .with_principal_filter(None)
            .with_host_filter(None)
            .with_operation(1)
            .with_permission_type(1);
        let response = cluster.call(&mut cluster.connect(1), 3, &covering);
        assert_eq!(response.resources.len(), patterns);
    }
    let denials = DeleteAclsFilter::default()
        .with_resource_type_filter(1)
        .with_resource_name_filter(None)
        .with_pattern_type_filter(1)
        .with_principal_filter(None)
        .with_host_filter(None)
        .with_operation(1)
        .with_permission_type(2);
    let request = m::DeleteAclsRequest::default().with_filters(vec![denials]);
    let response = cluster.call(&mut cluster.connect(1), 3, &request);
    assert_eq!(response.filter_results[0].matching_acls.len(), 1);
    assert_eq!(send(&mut cluster, &["b"]), 0);
}

#[test]
fn sasl_and_the_new_group_protocols_get_a_note_with_the_remedy() {
    let mut cluster = Cluster::new();
    let mut stream = cluster.connect(1);
    let handshake = m::SaslHandshakeRequest::default().with_mechanism(text("PLAIN"));
    assert_eq!(cluster.call(&mut stream, 1, &handshake).error_code, 34);
    assert!(cluster.notes()[0].contains("security.protocol=PLAINTEXT"));
    let heartbeat = m::ConsumerGroupHeartbeatRequest::default();
    assert_eq!(cluster.call(&mut stream, 1, &heartbeat).error_code, 35);
    assert!(cluster.notes()[0].contains("group.protocol=classic"));
    let heartbeat = m::ShareGroupHeartbeatRequest::default();
    assert_eq!(cluster.call(&mut stream, 1, &heartbeat).error_code, 35);
    assert!(cluster.notes()[0].contains("share group"));
}
