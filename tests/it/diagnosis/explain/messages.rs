//! Tests that `kdrill explain` recognizes error messages as clients, bindings and frameworks print
//! them.

use super::{causes, column, explained, kdrill};
use crate::support::tier::Tier;

/// The first error's id, and a message.
const MESSAGES: &[(&str, &str)] = &[
    (
        "batch-expired",
        "org.springframework.kafka.core.KafkaProducerException: Failed to send; nested exception is org.apache.kafka.common.errors.TimeoutException: Expiring 3 record(s) for a-1:120000 ms has passed since batch creation",
    ),
    (
        "no-metadata",
        "kafka.errors.KafkaTimeoutError: KafkaTimeoutError: Failed to update metadata after 60.0 secs.",
    ),
    (
        "no-metadata",
        r#"{"level":"ERROR","stack":"o.s.KafkaException: Send failed\n\tat a.B.c(B.java:1)\nCaused by: TimeoutException: Topic a not\npresent in metadata after 60000 ms."}"#,
    ),
    (
        "no-metadata",
        "Topic a not pres\r\n   ent in \u{1b}[1;31mmetadata\u{1b}[0m after 60000 ms.",
    ),
    (
        "message-timed-out",
        r#"KafkaError{code=_MSG_TIMED_OUT,val=-192,str="Local: Message timed out"}"#,
    ),
    ("message-timed-out", "Delivery failed: Local_MsgTimedOut"),
    (
        "message-timed-out",
        "Message production error: MessageTimedOut (Local: Message timed out)",
    ),
    (
        "message-timed-out",
        "code: -192, type: 'ERR__MSG_TIMED_OUT'",
    ),
    (
        "sasl-failed",
        "aiokafka - Unable connect to b: [Error 58] SaslAuthenticationFailed",
    ),
    (
        "tls-failed",
        "SSL handshake failed: certificate verify failed (after 2ms in state SSL_HANDSHAKE, 1 identical error(s) suppressed)",
    ),
    (
        "connection-refused",
        "ERROR:pykafka.connection:Failed to connect to b:9092",
    ),
    (
        "topic-unavailable",
        "BrokerNotAvailableError: Could not find the leader",
    ),
    (
        "transaction-call-timeout",
        "Transactional API operation (commit_transaction (begin)) timed out (_TIMED_OUT)",
    ),
    ("queue-full", "BufferError: Local: Queue full"),
    ("queue-full", "got kafka.ErrQueueFull"),
    ("queue-full", "RD_KAFKA_RESP_ERR__QUEUE_FULL"),
    ("too-large", "Rdkafka::RdkafkaError: msg_size_too_large"),
    (
        "too-large",
        "kafka server: Message was too large, server rejected it to avoid allocation error",
    ),
    (
        "too-large-for-client",
        "org.apache.kafka.connect.errors.ConnectException: Unrecoverable exception from producer send callback\nCaused by: org.apache.kafka.common.errors.RecordTooLargeException: The message is 2000000 bytes when serialized which is larger than 1048576, which is the value of the max.request.size configuration.",
    ),
    (
        "request-unanswered",
        "%5|1724150765.721|REQTMOUT|rdkafka#producer-2| [thrd:b:9092/1]: b:9092/1: Timed out ProduceRequest in flight (after 991ms, timeout #2)",
    ),
    (
        "request-unanswered",
        "retrying (9 attempts left). Error: REQUEST_TIMED_OUT. Error Message: Disconnected from node 2 due to timeout",
    ),
    (
        "request-timed-out",
        "RdKafka\\Exception: Broker: Request timed out",
    ),
    (
        "connection-refused",
        "%3|1.2|FAIL|rdkafka#producer-1| [thrd:b:9092/1]: b:9092/1: Connect to ipv4#10.0.0.1:9092 failed: Connection refused (after 0ms in state CONNECT)",
    ),
    (
        "connection-timeout",
        "%3|1.2|FAIL|rdkafka#producer-1| [thrd:b:9092/1]: b:9092/1: Connect to ipv4#10.0.0.1:9092 failed: Connection timed out (after 9ms in state CONNECT)",
    ),
    (
        "protocol-mismatch",
        "b:9093/bootstrap: Disconnected while requesting ApiVersion: might be caused by incorrect security.protocol configuration (connecting to a SSL listener?)",
    ),
    (
        "no-brokers",
        "kafka: client has run out of available brokers to talk to (Is your cluster reachable?)",
    ),
    (
        "no-brokers",
        "kafka.errors.NoBrokersAvailable: NoBrokersAvailable",
    ),
    (
        "unresolvable",
        "KafkaJSConnectionError: Connection error: getaddrinfo ENOTFOUND kafka",
    ),
    (
        "not-leader",
        "KafkaJSProtocolError: This server is not the leader for that topic-partition",
    ),
    (
        "not-leader",
        "org.apache.kafka.common.errors.NotLeaderForPartitionException",
    ),
    (
        "topic-unavailable",
        "Error while fetching metadata with correlation id 3 : {a=LEADER_NOT_AVAILABLE}",
    ),
    (
        "topic-unavailable",
        "TimeoutException: Topic a not present in metadata after 60000 ms.\nCaused by: org.apache.kafka.common.errors.UnknownTopicOrPartitionException: This server does not host this topic-partition.",
    ),
    (
        "cluster-denied",
        "KafkaException: Cannot execute transactional method because we are in an error state\n\tat o.a.k.TransactionManager.maybeFailWithError(TransactionManager.java:1)\nCaused by: org.apache.kafka.common.errors.ClusterAuthorizationException: Cluster authorization failed.",
    ),
    (
        "old-epoch",
        "org.apache.kafka.streams.errors.TaskMigratedException: Error encountered sending record to topic a for task 0_1 due to:\norg.apache.kafka.common.errors.InvalidProducerEpochException: Producer attempted to produce with an old epoch.",
    ),
    (
        "fenced",
        "FlinkKafkaException: Failed to send data to Kafka: Producer attempted an operation with an old epoch. Either there is a newer producer with the same transactionalId, or the producer's transaction has been expired by the broker.",
    ),
    (
        "poll-interval",
        "org.apache.kafka.clients.consumer.CommitFailedException: Commit cannot be completed since the group has already rebalanced and assigned the partitions to another member. This means that the time between subsequent calls to poll() was longer than the configured max.poll.interval.ms",
    ),
    (
        "out-of-memory",
        "ERROR Exception when handling request (kafka.server.KafkaRequestHandler)\njava.lang.OutOfMemoryError: Java heap space",
    ),
    (
        "not-enough-replicas-after-append",
        "[20] Not Enough Replicas After Append: the message was written to the log, but with fewer in-sync replicas than required.",
    ),
    (
        "too-many-connects",
        "SaslAuthenticationException: Too many connects",
    ),
    (
        "open-files",
        "WARN [Producer clientId=shop] Error connecting to node b:9092 (id: 2 rack: null)\njava.net.SocketException: Too many open files",
    ),
    (
        "unresolvable",
        "WARN [Producer clientId=shop] Error connecting to node b:9092 (id: 2 rack: null)\njava.net.UnknownHostException: b",
    ),
    (
        "connect-failed",
        "Error connecting to node b:9092 (id: 2 rack: null)",
    ),
    (
        "unsupported-format",
        "kafka server: The requested operation is not supported by the message format version",
    ),
    (
        "unknown-server-error",
        "kafka.errors.UnknownError: [Error -1] UnknownError",
    ),
    (
        "unsupported-compression",
        "UnsupportedCompressionTypeException",
    ),
    (
        "not-leader",
        "kafka server: Replica information not available, one or more brokers are down",
    ),
    (
        "request-timed-out",
        "produce failed: REQUEST_TIMED_OUT: The request timed out.",
    ),
    ("invalid-timestamp", "[Error 32] InvalidTimestampError"),
    (
        "larger-than-segment",
        "[18] Record List Too Large: a message batch in a produce request exceeds the maximum configured segment size",
    ),
    (
        "circuit-open",
        "kafka: Failed to produce message to topic a: circuit breaker is open",
    ),
    ("left-group", "CommitFailedException"),
    ("timeout", "org.apache.kafka.common.errors.TimeoutException"),
];

fn check_spellings(tier: Tier) {
    let mut wrong = Vec::new();
    for (id, text) in tier.select(MESSAGES, 4) {
        let found = explained(text);
        if column(&found, "id").first() != Some(id) {
            wrong.push(format!("{:?}, not {id}: {text}", column(&found, "id")));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn sampled_spellings_are_recognized() {
    check_spellings(Tier::Sample);
}

#[test]
fn errors_of_other_software_are_not_recognized() {
    for text in [
        "java.util.concurrent.TimeoutException",
        "kafka-listener-1 java.util.concurrent.TimeoutException: null\n\tat org.apache.kafka.X.y(X.java:1)",
        "java.sql.SQLTransientConnectionException: HikariPool-1 - Connection is not available, request timed out after 30000ms.",
        "org.apache.kafka.connect.errors.ConnectException: java.sql.SQLException: Connection refused",
        "Could not connect to broker URL: tcp://localhost:61616. Reason: java.net.ConnectException: Connection refused",
        "UnavailableException: Not enough replicas available for query at consistency QUORUM",
        "org.apache.iceberg.exceptions.CommitFailedException: metadata changed",
        "asyncio.queues.QueueFull",
        "HTTP 400 INVALID_REQUEST",
        "Service: Amazon S3; Status Code: 403; Error Code: 403 Forbidden",
        "SQL state [72000]; error code [1013]",
        "kafka: security.protocol=SASL_SSL, topic __transaction_state",
    ] {
        assert_eq!(column(&explained(text), "id"), [""; 0], "{text}");
    }
    let (code, text) = kdrill(&["explain", "all", "is", "well"], b"");
    assert!(code == 1 && text.starts_with("Not recognized"), "{text}");
}

#[test]
fn the_node_and_address_in_a_connection_error_decide_its_first_cause() {
    for (node, cause) in [
        ("2 (b/10.0.0.2:9092)", "broker-down"),
        ("2 (localhost/127.0.0.1:9092)", "advertised-address"),
        ("-1 (localhost/127.0.0.1:9092)", "bootstrap-unreachable"),
    ] {
        let found = explained(&format!(
            "Connection to node {node} could not be established."
        ));
        assert_eq!(causes(&found[0], "id")[0], cause);
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "a process for each message"]
    fn the_other_spellings_are_recognized() {
        check_spellings(Tier::Rest);
    }
}
