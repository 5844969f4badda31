//! Tests that what a report rules out is no evidence, for a cause or for a client.

use serde_json::Value;

use super::{column, explained};

const NO_METADATA: &str = "KafkaTimeoutError: Failed to update metadata after 60.0 secs.";
const MISSING: &str = "Kafka records go missing.";
const NOTHING: &str = "Nothing arrives in Kafka.";
const SLOW: &str = "The Kafka producer is slow.";

/// The platforms, and the causes with their reasons.
fn answer(text: &str) -> [Value; 2] {
    let first = explained(text).remove(0);
    [first["platforms"].clone(), first["causes"].clone()]
}

#[test]
fn an_unrelated_negation_near_the_evidence_does_not_cancel_it() {
    for sentence in [
        "We don't use Docker but gunicorn.",
        "We don't use Docker, we use gunicorn.",
        "It doesn't run under gunicorn.",
        "We already use gunicorn.",
        "After adding gunicorn it fails, and a restart does not help.",
        "We do not have\ngunicorn: 4 workers",
    ] {
        let [_, causes] = answer(&format!("{NO_METADATA} {sentence}"));
        assert_eq!(causes[0]["id"], "forked-producer", "{sentence}");
    }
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
fn an_error_that_did_not_occur_is_not_explained() {
    let found = explained(&format!(
        "There is no RecordTooLargeException, only {NO_METADATA}"
    ));
    assert_eq!(column(&found, "id"), ["no-metadata"]);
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

mod slow {
    use super::*;

    #[test]
    #[ignore = "a process for each text"]
    fn a_stated_circumstance_changes_the_explanation_and_a_negated_one_does_not() {
        let cases: [(&str, &str, &[&str]); 8] = [
            (
                NO_METADATA,
                "We use gunicorn.",
                &[
                    "We don't use gunicorn.",
                    "We don’t use uwsgi, celery or gunicorn.",
                    "Gunicorn is not involved.",
                ],
            ),
            (
                "Local: Message timed out.",
                "It is intermittent.",
                &["It is not intermittent.", "It isn't intermittent."],
            ),
            (
                MISSING,
                "The brokers restarted.",
                &[
                    "The brokers did not restart.",
                    "The brokers never restarted or crashed.",
                    "There was no broker restart.",
                    "Broker restarts: none.",
                    "We ruled out disks and broker restarts.",
                ],
            ),
            (
                NOTHING,
                "We are running in Docker.",
                &[
                    "We are not running in Docker or Kubernetes.",
                    "We run without Docker.",
                ],
            ),
            (
                SLOW,
                "We have a quota.",
                &[
                    "It is not a quota.",
                    "Quotas are not configured.",
                    "We ruled out quotas.",
                    "Raising the quota did not help.",
                ],
            ),
            (SLOW, "We call flush.", &["We never call .get() or flush."]),
            (
                "MESSAGE_TOO_LARGE",
                "We use Sarama.",
                &["We don't use Sarama.", "We migrated from Sarama."],
            ),
            (
                "The Java producer gets MESSAGE_TOO_LARGE.",
                "So does kafka-python.",
                &[
                    "But kafka-python works fine.",
                    "We replaced kafka-python.",
                    "We never had this with kafka-python.",
                ],
            ),
        ];
        for (problem, circumstance, denials) in cases {
            let with = |sentence: &str| answer(&format!("{problem} {sentence}"));
            let plain = answer(problem);
            assert_ne!(with(circumstance), plain, "{circumstance}");
            for denial in denials {
                assert_eq!(with(denial), plain, "{denial}");
            }
        }
    }
}
