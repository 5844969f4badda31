//! Tests that `kdrill explain` does not answer for the wrong client, system or symptom, and marks
//! what it only guesses.

use serde_json::Value;

use super::{NO_METADATA, causes, column, explained, kdrill};

fn first(text: &str) -> Value {
    explained(text).remove(0)
}

#[test]
fn a_consumer_error_has_no_stored_verdict_and_no_producer_cause() {
    let frames =
        "Broker: Request timed out\n\tat org.apache.kafka.KafkaConsumer.poll(KafkaConsumer.java:1)";
    for (text, cause) in [
        (
            "ConsumeException: Broker: Message size too large",
            "fetch-size-limit",
        ),
        (
            "kafka: error while consuming a/0: REQUEST_TIMED_OUT",
            "slow-broker",
        ),
        (
            "kafka.(*Reader).FetchMessage: context deadline exceeded",
            "no-new-records",
        ),
        (frames, "slow-broker"),
        (
            "errors.SerializationException: Error deserializing key/value for partition a-0",
            "serializer",
        ),
    ] {
        let error = first(text);
        assert!(error["stored"].is_null(), "{text}");
        assert_eq!(causes(&error, "id")[0], cause, "{text}");
    }
    let down =
        "[Consumer clientId=a] Connection to node 1 (b/10.0.0.1:9092) could not be established";
    let (_, output) = kdrill(&["explain", down], b"");
    assert!(output.contains("A broker crashed") && !output.contains("enable.idempotence"));
}

#[test]
fn a_send_error_that_mentions_a_consumer_is_still_a_producer_error() {
    for text in [
        &format!("[Consumer clientId=a] {NO_METADATA}"),
        "kafka consumer: ProduceException: Broker: Message size too large",
        "Broker: Message size too large, topic: kafka.consumer.events",
    ] {
        assert_eq!(first(text)["stored"]["answer"], "no", "{text}");
    }
}

#[test]
fn java_settings_are_omitted_or_marked_in_a_fix_for_another_client() {
    for (client, is_set, is_noted) in [
        ("brod", false, true),
        ("some client", true, true),
        ("kafka-clients", true, false),
    ] {
        let cause = &first(&format!("{client}: NOT_LEADER_OR_FOLLOWER"))["causes"][0];
        assert_eq!(cause["set"][0] == "retries=2147483647", is_set, "{client}");
        let note = cause["set_note"].as_str().unwrap_or_default();
        assert_eq!(note.contains("Java client"), is_noted, "{client}");
    }
    let (_, output) = kdrill(&["explain", "rskafka: MESSAGE_TOO_LARGE"], b"");
    assert!(output.contains("Java client's, not rskafka's"), "{output}");
    let full = first("[output:kafka:kafka.0] internal queue is full, retrying in one second");
    assert_eq!(full["ruled_out"][0]["id"], "never-polls");
}

#[test]
fn a_symptom_in_an_unknown_error_or_a_later_sentence_is_marked_uncertain() {
    for (text, is_unsure) in [
        ("kafka error: some records were dropped", true),
        ("Some Kafka records were dropped. We run six pods.", false),
        ("We run six pods. Some Kafka records were dropped.", true),
        (
            "Some Kafka records were dropped.\n12:00:01 ERROR the flux has stalled",
            true,
        ),
        (
            "There is no kafka error, but some records were dropped",
            false,
        ),
    ] {
        let error = first(text);
        assert_eq!(error["id"], "missing-records", "{text}");
        assert_eq!(error["by_class"], is_unsure, "{text}");
    }
}

#[test]
fn the_closest_symptoms_include_the_one_beside_a_negated_one() {
    for (text, id) in [
        (
            "consumer lag is zero but the messages never arrive",
            "nothing-arrives",
        ),
        ("duplicates: none. missing records: lots", "missing-records"),
        (
            "zero duplicates, but the producer is slow",
            "low-throughput",
        ),
        ("consumer lag is negative", "negative-lag"),
        (
            "all messages go to the same partition 0",
            "uneven-partitions",
        ),
    ] {
        let title = &first(id)["title"];
        let (_, output) = kdrill(&["explain", text], b"");
        let (closest, _) = output.split_once("This is a guess").unwrap();
        assert!(closest.contains(title.as_str().unwrap()), "{output}");
    }
}

#[test]
fn another_systems_error_in_a_handler_is_refused_or_marked() {
    for text in [
        "kafka consumer failed: pq: password authentication failed for user app",
        "KafkaJS eachMessage error: connect ECONNREFUSED 127.0.0.1:5432",
        "kafka consumer error: duplicate key value violates unique constraint",
    ] {
        assert_eq!(column(&explained(text), "id"), [""; 0], "{text}");
    }
    let in_library = "org.apache.kafka.connect.errors.ConnectException: Bulk request failed\n\
        Caused by: java.net.UnknownHostException: search\n\
        \tat org.elasticsearch.client.RestClient.performRequest(RestClient.java:907)";
    assert_eq!(first(in_library)["assumes_kafka"], true);
    let refused = "KafkaJS error: connect ECONNREFUSED 10.0.0.1:7000";
    assert_eq!(first(refused)["assumes_kafka"], false);
    let in_handler = refused.replace("error", "eachMessage error");
    assert_eq!(first(&in_handler)["assumes_kafka"], true);
}

#[test]
fn a_generic_error_after_a_client_name_and_code_is_assumed_to_be_from_kafka() {
    let error = first(&format!(
        "With sarama:\n{}Connection refused",
        "x := y\n".repeat(20)
    ));
    assert_eq!(error["id"], "connection-refused");
    assert_eq!(error["assumes_kafka"], true);
}

#[test]
fn the_end_of_an_error_message_changes_its_title_or_stored_verdict() {
    let retrying = first("Sending batch to Kafka failed. Will retry after a delay.");
    assert_eq!(
        retrying["title"],
        "A send failed, and the client is retrying it"
    );
    let appended = first("not enough in-sync replicas after appending");
    assert_eq!(appended["stored"]["answer"], "maybe");
}

#[test]
fn a_cause_that_its_message_identifies_is_not_listed_for_another_message() {
    let error = first("ConfigException: Invalid value 2 for configuration acks");
    assert!(!causes(&error, "id").contains(&"binder-ambiguous"));
}

#[test]
fn a_wrapped_or_reworded_failure_leads_to_its_own_cause() {
    let registry = "org.apache.kafka.common.errors.SerializationException: Error registering Avro \
        schema: {\"type\":\"record\",\"name\":\"Order\",\"fields\":[]}\n\
        Caused by: java.net.ConnectException: Connection refused";
    for (text, cause) in [
        (registry, "schema-registry"),
        (
            "Timeout expired after 60000ms while awaiting InitProducerId",
            "transaction-log-missing",
        ),
        (
            "ConfigException: No resolvable bootstrap urls given in bootstrap.servers",
            "bootstrap-name",
        ),
        (
            "kafka.log java.lang.OutOfMemoryError: Map failed",
            "map-count",
        ),
        (
            "my producer can't send messages larger than 1MB",
            "topic-size-limit",
        ),
        (
            "we lost messages after a broker restart with acks=all",
            "log-lost",
        ),
    ] {
        assert_eq!(first(text)["causes"][0]["id"], cause, "{text}");
    }
}

#[test]
fn merely_mentioning_a_topic_or_acls_does_not_match_wrong_topic_or_acls_ignored() {
    for text in [
        "Our Kafka job writes to another topic, but nothing arrives",
        "I deleted the wrong topic in Kafka",
        "Kafka ACLs are ignored, my user still cannot write",
        "The Kafka producer cannot write without ACLs",
    ] {
        let found = explained(text);
        let is_wrong = |id: &&str| ["wrong-topic", "acls-ignored"].contains(id);
        assert_eq!(
            column(&found, "id").into_iter().find(is_wrong),
            None,
            "{text}"
        );
    }
}

/// The cause that must be first, and a text with words that suggest another.
const NEAR_MISSES: &str = "\
    registry-url-missing ConfigException: Missing required configuration \"schema.registry.url\" which has no default value.
    schema-registry SerializationException: Error serializing Avro message Caused by: java.net.ConnectException: Connection refused
    listener-open Kafka SASL authentication not working: clients can connect without a password
    listener-open Kafka SSL is not working, traffic is still plaintext in Wireshark
    configuration ConfigException: Invalid value 1 for configuration acks: Expected value to be a string, but it was a java.lang.Integer
    jvm-native Kafka Streams crashes with SIGSEGV in librocksdbjni.so on Alpine
    jvm-native Kafka broker JVM crashes with SIGSEGV in libzstd-jni
    advertised-address Our producer with schema.registry.url=http://registry:8081 cannot connect to Kafka
    separate-transactions Spring Kafka transactions not working: database is not rolled back when the send fails
    empty-polls Kafka consumer poll does not throw an exception when the broker is down
    bootstrap-format KafkaJS cannot connect, brokers: ['http://kafka:9092']
    bootstrap-format kafka-python NoBrokersAvailable with bootstrap_servers='https://kafka.example.com:9092'
    ipv6-localhost rdkafka#producer-1| b:9092/1: Connect to ipv6#[2001:db8::1]:9092 failed: Network is unreachable
    line-delimiter KafkaException: No key separator found on line number 1: 'hello'
    synchronous-send Our Kafka producer is 3 times slower than the consumer
    stream-time Kafka Streams windowed aggregation with suppress emits nothing
    request-size-limit InvalidReceiveException: Invalid receive (size = 115343500 larger than 104857600)
    schema-id-unknown SchemaRegistryException: Schema 42 not found; error code: 40403
    damaged-batch Kafka records are corrupted on disk after a power loss
    empty-polls My Kafka consumer does not report any error when the broker is down, poll just returns empty
    jdk-too-old Kafka java.lang.NoSuchMethodError: java.nio.ByteBuffer.flip()Ljava/nio/ByteBuffer;
    serialized-twice Kafka values are garbled since we changed the Docker image
    used-after-close Our librdkafka producer has a segfault, the Java one works
    jvm-native Our Java producer has a segfault
    log-recovery Kafka broker startup takes 30 minutes after a crash
    many-segments A Kafka broker takes a long time to shut down
    slow-broker Our Kafka broker has high CPU usage
    database-transaction Kafka consumer: the database transaction is not rolled back when my listener throws
    topic-missing The Kafka producer results in a timeout after 60 sec
    used-after-close The Kafka producer segfaults after a few hours, with confluent-kafka-go
    many-segments Our Kafka broker hangs on shutdown
    sink-skips Our MongoDB sink connector loses messages from Kafka
    sink-buffers The Kafka S3 sink connector's memory keeps growing
    busy-poll I thought it was a memory leak, but the Kafka producer has high CPU usage
    token-source Failed to construct kafka producer: LoginException: javax.net.ssl.SSLHandshakeException: PKIX path building failed
    broker-jaas Could not find a 'KafkaServer' or 'sasl_plaintext.KafkaServer' entry in the JAAS configuration
    batch-timeout kafka-go is fine locally, but in production every write takes 1 second
    long-linger Kafka producer latency is high but CPU is low
    source-rereads The Kafka Connect source connector writes duplicates. We also run a sink connector.
    synchronous-send Sending messages to the Kafka broker is slow
    already-bytes The Kafka producer crashed: Object of type bytes is not JSON serializable
    metadata-old Adding new partitions to a topic is ignored by the producer
    charset Binary values are corrupted after going through Kafka, the image has EF BF BD bytes";

mod slow {
    use super::*;

    #[test]
    #[ignore = "a process for each text"]
    fn the_whole_text_decides_the_first_cause() {
        for line in NEAR_MISSES.lines() {
            let (cause, text) = line.trim().split_once(' ').unwrap();
            assert_eq!(first(text)["causes"][0]["id"], cause, "{text}");
        }
        let on_windows = explained("Kafka consumer on Windows gives no output");
        assert!(!column(&on_windows, "id").contains(&"window-silent"));
        assert_ne!(
            first("My Kafka consumer is 3 times slower")["id"],
            "duplicates"
        );
        let crash = first("Kafka broker JVM crashes with SIGSEGV in libzstd-jni");
        assert_eq!(crash["stored"]["answer"], "maybe");
    }
}

#[test]
fn a_further_error_is_listed_without_a_link_to_the_first() {
    let log = "02:10 RecordTooLargeException: The message is 1200345 bytes when serialized which is \
               larger than 1048576, which is the value of the max.request.size configuration.\n\
               11:14 TimeoutException: Expiring 14 record(s) for parcels-2:120001 ms has passed \
               since batch creation";
    let (_, output) = kdrill(&["explain", log], b"");
    assert!(
        output.contains("Also found; --all explains them:\n-  A batch expired"),
        "{output}"
    );
}

#[test]
fn only_an_unknown_server_proves_that_the_broker_has_no_principal() {
    for (unknown, is_proved) in [("Server", true), ("Client", false)] {
        let log = format!(
            "KafkaException: Failed to construct kafka producer\n\
             Caused by: LoginException: {unknown} not found in Kerberos database"
        );
        let cause = &first(&log)["causes"][0]["id"];
        assert_eq!(cause == "kerberos-service", is_proved, "{unknown}: {cause}");
    }
}
