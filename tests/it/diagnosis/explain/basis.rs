//! Tests that `kdrill explain` gives one diagnosis, and says what it rests on.

use super::{EXPIRED, NO_METADATA, causes, explained, kdrill};

/// The cause that a log shows, or `-`, and its lines between ` | `. The labels are a model's.
const LOGS: &str = "\
    - Node -1 disconnected. | Connection to node -1 (k/10.0.0.5:9092) could not be established. | Bootstrap broker k:9092 (id: -1 rack: null) disconnected
    - Got error produce response on a-0. Error: NETWORK_EXCEPTION | Expiring 4 record(s) for a-0:120001 ms has passed since batch creation
    - Error while fetching metadata: {a=UNKNOWN_TOPIC_OR_PARTITION} | Topic a not present in metadata after 60000 ms
    - Got error produce response on a-0. Error: NOT_ENOUGH_REPLICAS | Expiring 4 record(s) for a-0:120001 ms has passed since batch creation
    - Local: Queue full | Local: Message timed out
    - 1/1 brokers are down | Local: Message timed out
    - ProducerFencedException: There is a newer producer with the same transactionalId
    - OutOfOrderSequenceException: The broker received an out of order sequence number
    - SslAuthenticationException: SSL handshake failed | Node -1 disconnected.
    - SaslAuthenticationException: Authentication failed | Node -1 disconnected.
    - TopicAuthorizationException: Not authorized to access topics: [a]
    - Broker: Message size too large
    - consumer poll timeout has expired | CommitFailedException
    untrusted-ca Node -1 disconnected. | SslAuthenticationException: PKIX path building failed
    certificate-name SslAuthenticationException: No subject alternative names present
    client-size-limit RecordTooLargeException: The message is 2000088 bytes when serialized which is larger than 1048576, which is the value of the max.request.size configuration.
    timeout-above-cap The transaction timeout is larger than the maximum value allowed by the broker
    null-key InvalidRecordException: Compacted topic cannot accept message without key in topic partition a-0
    idempotence-conflict ConfigException: Must set acks to all in order to use the idempotent producer.
    http-client InvalidReceiveException: Invalid receive (size = 1195725856 larger than 104857600)";

#[test]
fn a_log_gets_one_diagnosis_that_is_certain_only_if_its_words_show_the_cause() {
    for row in LOGS.lines() {
        let (cause, lines) = row.trim().split_once(' ').expect("two columns");
        let lines: Vec<_> = lines
            .split(" | ")
            .map(|it| format!("10:00:01 WARN kafka {it}"))
            .collect();
        let log = lines.join("\n");
        let first = explained(&log).remove(0);
        let shown = if first["basis"] == "message" {
            causes(&first, "id")[0]
        } else {
            "-"
        };
        assert_eq!(shown, cause, "{log}");
        assert!(
            causes(&first, "shown_by").iter().all(|it| log.contains(it)),
            "{log}"
        );
        let (_, text) = kdrill(&["explain", "-"], log.as_bytes());
        assert_eq!(text.matches("\n1. ").count(), 1, "{text}");
        assert_eq!(text.contains("The message shows"), cause != "-", "{text}");
    }
}

#[test]
fn a_sentence_beside_an_error_does_not_reorder_its_causes() {
    for (sentence, error) in [
        ("Load is tiny, nowhere near high load.", EXPIRED),
        ("We don't use gunicorn.", NO_METADATA),
        ("No broker was killed.", NO_METADATA),
    ] {
        let [bare, told] = [explained(error), explained(&format!("{sentence} {error}"))];
        assert_eq!(causes(&told[0], "id"), causes(&bare[0], "id"), "{sentence}");
    }
}

#[test]
fn an_ambiguous_sentence_gets_a_choice_of_symptoms_and_no_fix() {
    let (_, text) = kdrill(
        &[
            "explain",
            "Kafka messages on a single partition have the wrong ordering.",
        ],
        b"",
    );
    let (choice, causes) = text.split_once("\n1. ").expect("causes");
    for id in ["wrong-order", "uneven-partitions"] {
        assert!(choice.contains(&format!("kdrill explain {id}")), "{text}");
    }
    assert!(!causes.contains("Fix "), "{text}");
}

#[test]
fn another_librarys_log_entry_is_not_the_cause() {
    let log = format!(
        "10:00:01 WARN exporter: x509: certificate signed by unknown authority\n\
         10:00:02 ERROR kafka {NO_METADATA}"
    );
    assert_eq!(super::column(&explained(&log), "id"), ["no-metadata"]);
}
