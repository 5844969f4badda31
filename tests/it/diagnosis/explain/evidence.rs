//! Tests that the client, framework, service, surrounding lines and configuration change what
//! `kdrill explain` says.

use serde_json::{Value, json};

use super::{EXPIRED, NO_METADATA, causes, column, explained, kdrill, with_file};

const TOO_LARGE: &str = "The message is 2000000 bytes when serialized which is larger than 1048576";
const FLUSH: &str = "WorkerSourceTask timed out while waiting for producer to flush outstanding";
const KAFKA_GO_REFUSED: &str =
    "kafka.(*Client).Produce: dial tcp 127.0.0.1:9092: connect: connection refused";

fn first(text: &str) -> Value {
    explained(text).remove(0)
}

fn platforms(error: &Value) -> Vec<&str> {
    column(error["platforms"].as_array().expect("a list"), "id")
}

fn cause<'a>(error: &'a Value, id: &str) -> &'a Value {
    let mut causes = error["causes"].as_array().expect("a list").iter();
    causes.find(|it| it["id"] == id).expect(id)
}

#[test]
fn platforms_are_recognized_in_messages_stack_frames_and_files() {
    let frames = format!("{TOO_LARGE}\n\tat org.apache.flink.A.b(A.java:1)");
    let table: [(&str, &[&str]); 7] = [
        (EXPIRED, &[]),
        (&frames, &["flink", "java"]),
        (KAFKA_GO_REFUSED, &["kafka-go"]),
        (
            "[19] Not Enough Replicas: the number of in-sync replicas is lower than the configured minimum",
            &["kafka-go"],
        ),
        (
            "Confluent.Kafka.ProduceException: Local: Queue full",
            &["confluent-dotnet", "librdkafka"],
        ),
        (
            "kafka server: Message was too large, server rejected it",
            &["sarama"],
        ),
        (
            "KafkaJSConnectionError: a.servicebus.windows.net:9093",
            &["event-hubs", "kafkajs"],
        ),
    ];
    for (text, expected) in table {
        assert_eq!(platforms(&first(text)), expected, "{text}");
    }
    let spring = "# not for MSK\nspring.kafka.bootstrap-servers=pkc-1.aws.confluent.cloud:9092";
    assert_eq!(
        platforms(&with_file(EXPIRED, spring)),
        ["confluent-cloud", "spring-boot", "java"]
    );
    // The message's own client wins over the file's.
    let error = with_file(KAFKA_GO_REFUSED, "spring.kafka.producer.acks=1");
    assert_eq!(platforms(&error), ["kafka-go"]);
    let beats = "output.kafka:\n  hosts: [\"b:9092\"]\n";
    assert_eq!(
        platforms(&with_file("MESSAGE_TOO_LARGE", beats)),
        ["beats", "sarama"]
    );
}

#[test]
fn a_topics_name_is_no_sign_of_a_platform() {
    let java = "org.apache.kafka.common.errors.TimeoutException: \
        Topic filebeat not present in metadata after 60000 ms.";
    assert_eq!(platforms(&first(java)), ["java"]);
    let native = "Delivery failed for topic flink-input: Local: Message timed out";
    assert_eq!(platforms(&first(native)), ["librdkafka"]);
}

#[test]
fn the_platform_and_the_surrounding_lines_decide_the_first_cause() {
    for (text, expected) in [
        ("BufferError: Local: Queue full", "never-polls"),
        (
            "Confluent.Kafka.ProduceException: Local: Queue full",
            "burst",
        ),
        ("ClusterAuthorizationException", "idempotent-acl"),
        ("ClusterAuthorizationException on MSK", "iam-idempotent"),
        (
            "sasl.mechanism = AWS_MSK_IAM\nTopicAuthorizationException",
            "iam-policy",
        ),
        (KAFKA_GO_REFUSED, "advertised-address"),
        (&format!("Event Hubs: {FLUSH} 1 messages"), "idle-drop"),
        (&format!("{FLUSH} 1 messages"), "connect-prefix"),
        (&format!("{FLUSH} 52000 messages"), "overload"),
        ("NoBrokersAvailable with zk:2181", "not-a-broker"),
        (
            "InvalidConfigurationException: Forbidden; error code: 403",
            "schema-registry",
        ),
        (
            "SslAuthenticationException\nCaused by: No subject alternative names present",
            "certificate-name",
        ),
        (
            "SslAuthenticationException\nCaused by: CertificateExpiredException",
            "certificate",
        ),
    ] {
        assert_eq!(causes(&first(text), "id")[0], expected, "{text}");
    }
    assert_eq!(
        causes(&first("TopicAuthorizationException"), "id")[..2],
        ["write-acl", "topic-missing"]
    );
}

#[test]
fn a_disconnect_at_metadata_suggests_sasl_and_at_api_versions_suggests_tls() {
    for (request, expected) in [
        ("METADATA", "sasl-missing"),
        ("API_VERSIONS", "tls-missing"),
    ] {
        let error = first(&format!(
            "INFO [Producer clientId=a] Node -1 disconnected.\n\
             INFO [Producer clientId=a] Cancelled in-flight {request} request with correlation id 4 due to node -1 being disconnected\n\
             WARN [Producer clientId=a] Bootstrap broker b:9092 (id: -1 rack: null) disconnected"
        ));
        assert_eq!(causes(&error, "id")[0], expected);
        assert_eq!(error["stored"]["answer"], "no");
    }
    let produce = first("Cancelled in-flight PRODUCE request with correlation id 4 due to node 1");
    assert_eq!(produce["stored"]["answer"], "maybe");
}

#[test]
fn the_failing_address_is_compared_with_the_file() {
    let file = "bootstrap.servers=a.example.com:9092";
    for (node, expected) in [
        ("1 (a.example.com/10.0.0.1:9092)", "broker-down"),
        ("1 (/10.0.0.1:9092)", "broker-down"),
        ("1 (kafka/10.0.0.1:9092)", "advertised-address"),
        ("-1 (a.example.com/10.0.0.1:9092)", "bootstrap-unreachable"),
        ("-1 (localhost/127.0.0.1:9092)", "settings-not-applied"),
    ] {
        let message = format!("Connection to node {node} could not be established.");
        assert_eq!(
            causes(&with_file(&message, file), "id")[0],
            expected,
            "{node}"
        );
    }
}

#[test]
fn a_setting_that_the_error_contradicts_rules_nothing_out() {
    let error = with_file("NOT_ENOUGH_REPLICAS", "acks=1");
    assert!(
        error["conflicts"][0]
            .as_str()
            .expect("text")
            .contains("acks=1")
    );
    assert_eq!(
        causes(&error, "id")[..2],
        ["replicas-down", "min-isr-too-high"]
    );
    assert_eq!(
        with_file("NOT_ENOUGH_REPLICAS", "acks=all")["conflicts"],
        json!([])
    );
    let error = with_file(&NO_METADATA.replace("60000", "500"), "max.block.ms=60000");
    assert_eq!(causes(&error, "id")[0], "short-block");
}

#[test]
fn a_topics_settings_in_the_file_are_evidence() {
    let file = "spring.cloud.stream.kafka.bindings.out.producer:\n  configuration.acks: all\n  \
        topic.properties.min.insync.replicas: 4\n";
    let error = with_file("NOT_ENOUGH_REPLICAS", file);
    assert_eq!(causes(&error, "id")[0], "min-isr-too-high");
}

#[test]
fn a_fix_is_spelled_for_the_client() {
    for (client, expected) in [
        ("", "max.request.size=BYTES"),
        (
            "WorkerSourceTask",
            "producer.override.max.request.size=BYTES",
        ),
        ("Flink", "'properties.max.request.size' = 'BYTES'"),
        ("confluent_kafka", "message.max.bytes=BYTES"),
        ("Confluent.Kafka", "MessageMaxBytes = BYTES"),
        ("aiokafka", "max_request_size=BYTES"),
        ("sarama", "config.Producer.MaxMessageBytes = BYTES"),
    ] {
        let error = first(&format!("{client} {TOO_LARGE}"));
        assert_eq!(error["causes"][0]["set"], json!([expected]));
    }
    let error = first("franz-go: CLUSTER_AUTHORIZATION_FAILED");
    assert_eq!(
        error["causes"][0]["set"],
        json!(["kgo.DisableIdempotentWrite()"])
    );
    let error = first(&format!("KafkaJS {TOO_LARGE}"));
    let unknown = &error["causes"][0];
    assert_eq!(unknown["set"], json!([]));
    assert!(
        unknown["set_note"]
            .as_str()
            .expect("text")
            .contains("The Java client")
    );
    let error = first("Spring Boot: CommitFailedException");
    assert_eq!(
        error["causes"][0]["set"][0],
        "spring.kafka.consumer.properties.max.poll.records=100"
    );
}

#[test]
fn a_frameworks_spelling_reaches_its_producer_when_it_is_imported() {
    for (framework, rest) in [
        ("Spring Boot", ""),
        ("Spring Cloud Stream", ""),
        ("Kafka Connect", ""),
        ("Kafka Streams", "application.id=a"),
        (
            "Quarkus",
            "mp.messaging.outgoing.a.connector=smallrye-kafka",
        ),
    ] {
        let message = NO_METADATA.replace("60000", "500");
        let error = first(&format!("{framework}: {message}"));
        let line = cause(&error, "short-block")["set"][0]
            .as_str()
            .expect("text");
        // The proposed default would not show that the line was read.
        let line = line.replace("60000", "10000");
        let error = with_file(NO_METADATA, &format!("{rest}\n{line}"));
        assert_eq!(error["settings"][0]["conflicts_with"], 10_000, "{line}");
    }
}

#[test]
fn three_causes_are_shown_in_full_unless_all_are_asked_for() {
    let error = first(EXPIRED);
    let titles = causes(&error, "title");
    for (arguments, detailed) in [
        (&["explain", EXPIRED][..], 3),
        (&["explain", "--all", EXPIRED], titles.len()),
    ] {
        let (_, text) = kdrill(arguments, b"");
        assert_eq!(text.matches("\n   Fix ").count(), detailed, "{text}");
        assert!(
            titles[..detailed].iter().all(|it| text.contains(it)),
            "{text}"
        );
    }
}

#[test]
fn the_details_of_an_error_count_when_the_title_names_it_too() {
    let line = "%3|1.2|ERROR|rdkafka#producer-1| b:9092/1: Receive failed: Connection reset by \
                peer (after 600003ms in state UP)";
    let report = format!("Connection reset by peer in our producer\n{line}");
    assert_eq!(causes(&first(&report), "id")[0], "idle-close");
}

/// The platforms, and the causes with their reasons.
fn answer(text: &str) -> [Value; 2] {
    let first = explained(text).remove(0);
    [first["platforms"].clone(), first["causes"].clone()]
}

#[test]
fn a_stated_absence_of_keys_or_commits_counts_as_evidence_for_a_cause() {
    for (text, id) in [
        (
            "Kafka partitions are uneven. We don't use a key.",
            "sticky-partitioner",
        ),
        (
            "Kafka lag keeps growing, offsets are not committed",
            "no-commits",
        ),
    ] {
        let [_, causes] = answer(text);
        assert_eq!(causes[0]["id"], id, "{text}");
        assert!(causes[0]["reason"].is_string(), "{text}");
    }
}

#[test]
fn a_description_with_two_clients_assumes_neither() {
    let [platforms, _] = answer("Compared to kafka-go, Sarama has high latency");
    assert_eq!(platforms, Value::Array(Vec::new()));
}

#[test]
fn a_client_name_that_contains_another_clients_name_is_detected_as_librdkafka() {
    for name in [
        "confluent-kafka-python",
        "confluent-kafka-go",
        "node-rdkafka",
    ] {
        let [platforms, _] = answer(&format!("With {name}, messages are lost"));
        assert_eq!(platforms[1]["id"], "librdkafka", "{name}");
    }
}

#[test]
fn a_sink_connector_gets_no_producers_tuning() {
    let [platforms, causes] = answer("Our Kafka Connect S3 sink is slow");
    assert_eq!(platforms[0]["id"], "connect-sink");
    let ids = column(causes.as_array().unwrap(), "id");
    assert_eq!(ids[0], "sink-target");
    assert!(!ids.contains(&"long-linger"), "{ids:?}");
    let error =
        explained("WorkerSinkTask{id=a-0} SslAuthenticationException: PKIX path building failed")
            .remove(0);
    assert!(error["stored"].is_null());
    let setting = error["causes"][0]["set"][0].as_str().unwrap();
    assert!(setting.starts_with("consumer.override."), "{setting}");
    // Flink's sink is a producer.
    let [_, causes] = answer("Our Flink Kafka sink connector is slow");
    assert_ne!(causes[0]["id"], "sink-target");
}
