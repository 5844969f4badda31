//! Tests that `kdrill explain` leads from a short report to its cause, also when it does not
//! mention Kafka.

use super::{causes, column, explained, kdrill};
use crate::support::tier::Tier;

/// A cause that must be among the first three, and a report.
const REPORTS: &str = "\
    never-polls Why does my loop end with 'queue full'?
    certificate-name CertificateException: No name matching b-1.internal found
    client-certificate remote error: tls: certificate required
    key-file java.io.IOException: Invalid keystore format
    kerberos-service GSS initiate failed: Server not found in Kerberos database (7)
    token-source Failed to acquire SASL OAUTHBEARER token: no response
    principal-changed Cannot change principals during re-authentication from IAM.a: IAM.b
    feature-not-built Unsupported value \"SSL\" for configuration property \"security.protocol\": OpenSSL not available at build time
    codec-missing Invalid value \"zstd\" for configuration property \"compression.type\"
    native-library ImportError: cimpl.so: undefined symbol: rd_kafka_purge
    cgo main.go:9:2: undefined: kafka.ConfigMap
    python-package ModuleNotFoundError: No module named 'kafka.vendor.six.moves'
    idempotence-conflict `acks` must be set to `all` when `enable.idempotence` is true
    foreign-setting No such configuration property: \"sasl.jaas.config\"
    not-bytes TypeError: a bytes-like object is required, not 'list'
    record-shape Invalid message without value for topic \"a\": {}
    partition-missing Sending fails with Unrecognized partition 4 for topic a
    schema-unregistered RestClientException: Subject 'a-value' not found.; error code: 40401
    not-transactional IllegalStateException: Producer factory does not support transactions
    transaction-log-missing Invalid transition attempted from state INITIALIZING to state IN_TRANSACTION
    request-size-limit Cancelled in-flight PRODUCE request with correlation id 9 due to node 1 being disconnected
    emitter-unthrottled SRMSG00034: Insufficient downstream requests to emit item
    still-retrying The producer doesn't throw when the broker is down
    no-response The offset is always -1 in the delivery report
    old-format Headers are missing from the records
    serialized-twice Our messages have extra quotes
    partitioner-decides Sarama ignores the partition that I set
    aborted-read The transaction is not rolled back
    producer-per-record Everything is written to partition 0
    request-context In our HTTP service, Produce fails with context canceled
    tls-missing See https://github.com/a/b: ECONNRESET from Confluent Cloud
    group-id-unset InvalidGroupIdException
    assignors-differ JoinGroup failed: INCONSISTENT_GROUP_PROTOCOL
    not-assigned IllegalStateException: No current assignment for partition a-0
    topic-recreated Partition a-0's offset was changed from 9 to 1, some data may have been missed
    brod-producer {:error, {:producer_not_found, \"a\"}}
    undelivered-buffer Kafka::BufferOverflow: Cannot produce to a
    untrusted-ca TLS client: generated CLIENT ALERT: Fatal - Unknown CA
    offsets-committed auto.offset.reset has no effect
    small-fetches max.poll.records is ignored
    active-segment Old messages are not deleted
    advertised-address Each flush takes 60 seconds
    short-wait Flush returned with error code -185
    few-retries We lost messages during a leader election
    whole-event How can Logstash send the raw message to Kafka?
    connect-converter The connector adds extra schema fields to each message
    connect-decimal Debezium writes our decimal column as letters
    line-delimiter kcat splits my message in two
    topic-routing Records go to the wrong topic
    authorizer-off Kafka's ACLs are not enforced
    authorizer-off My client can write to the topic without ACLs
    open-files rdkafka#producer-9: Failed to resolve 'b:9092': Too many open files
    metadata-old After I added partitions, produce() gives Local: Unknown partition
    acks-value Broker: Invalid required acks value
    registry-url-missing Failed to construct kafka producer, since we use KafkaAvroSerializer
    serializer-instance Invalid value a for configuration key.serializer: Expected a Class instance or class name
    callback-setting Property \"partitioner_cb\" must be set through dedicated .._set_..() function
    bootstrap-format Broker name \"kafka://b:9092\" parse error: unsupported protocol \"KAFKA\"
    schema-per-record IllegalStateException: Too many schema objects created for a-value!
    logging-loop With our KafkaAppender, we get: Failed to update metadata after 60000 ms
    freed-too-early Our librdkafka producer has a segmentation fault
    connect-producer-settings Compression has no effect in Kafka Connect
    key-not-passed The producer ignores the key, and the topic has the key as null
    forked-producer Failed to join internal main thread: Connection timed out (was process forked?)
    transaction-log-missing Number of alive brokers '1' does not meet the required replication factor '3' for the transactions state topic
    untrusted-ca Failed to verify broker certificate: unable to get issuer certificate
    http-client InvalidReceiveException: Invalid receive (size = 1195725856 larger than 104857600)
    jdk-too-new UnsupportedOperationException: getSubject is supported only if a security manager is allowed
    call-order No transaction is in process; run in a transaction started by a listener container when consuming a record
    settings-not-applied Our Spring Kafka producer connects to localhost:9092 instead of kafka:29092
    settings-elsewhere The producer settings in application.yml have no effect";

/// The cause for which the client's source raises a message, and that message.
const RAISED: &str = "\
    class-removed ConfigException: Class org.apache.kafka.clients.producer.internals.DefaultPartitioner could not be found.
    ssl-settings InvalidConfigurationException: SSL trust store password cannot be specified for PEM format.
    jaas-syntax IllegalArgumentException: Value not specified for key 'password' in JAAS config
    token-url-not-allowed ConfigException: https://idp.example.com/token is not allowed. Update system property 'org.apache.kafka.sasl.oauthbearer.allowed.urls'
    topic-unset IllegalArgumentException: Topic cannot be null.
    create-acl ConnectException: Task failed to create new topic (name=orders, numPartitions=3, replicationFactor=3). Ensure that the task is authorized to create topics or that the topic exists and restart the task
    override-policy ConnectException: Client Config Overrides not allowed [max.request.size]
    field-missing DataException: Field does not exist: id
    registry-credentials ConfigException: Failed to access Avro data from topic orders : Unauthorized; error code: 401
    subject-strategy SerializationException: In configuration key.subject.name.strategy = io.confluent.kafka.serializers.subject.RecordNameStrategy, the message key must only be a record schema
    serializer-unconfigured InvalidConfigurationException: You must configure() before serialize() or use serializer constructor with SchemaRegistryClient
    serializer-configured-twice IllegalStateException: JsonSerializer must be configured with property setters, or via configuration properties; not both
    binder-ambiguous IllegalStateException: A default binder has been requested, but there is more than one binder available for 'org.springframework.cloud.stream.messaging.DirectWithAttributesChannel' : kafka,rabbit, and no default binder has been set.
    channel-shared SRMSG00073: Invalid configuration, the following channel names cannot be used for both incoming and outgoing: [orders]
    upsert-table org.apache.flink.table.api.ValidationException: 'upsert-kafka' tables require to define a PRIMARY KEY constraint.
    address-protocol %4|1700000000.123|BROKER|rdkafka#producer-1| [thrd:app]: Broker name \"SASL_SSL://b1:9092\" parse error: protocol \"SASL_SSL\" does not match security.protocol setting \"plaintext\"
    mechanism-name Kafka::SaslScramError: SCRAM mechanism SCRAM-SHA-512 is not supported.
    registry-address ValueError: Missing required configuration property url
    registry-login USER_INFO source configured without basic.auth.user.info
    serializer-option ValueError: use.deprecated.format is no longer supported
    serializer-arguments TypeError: SerializationContext cannot be None
    avro-producer-schema confluent_kafka.avro.serializer.KeySerializerError: Avro schema required for key
    go-setting-type Failed to create producer: go.delivery.reports expects type bool, not string
    timestamp-type System.ArgumentException: Timestamp must be either Timestamp.Default, or Timestamp.CreateTime.
    python-extra RuntimeError: GSSAPI lib not found!
    login-incomplete KafkaJSSASLAuthenticationError: SASL Plain: Invalid username or password
    retry-limit-set kafkajs: Limiting retries for the idempotent producer may invalidate EoS guarantees
    sasl-needs-tls ArgumentError: SASL authentication requires that SSL is configured
    output-failing [warn]: #0 [out_kafka] failed to write data into buffer by buffer overflow action=:throw_exception
    fluentd-plugin [error]: config error error_class=Fluent::NotFoundPluginError error=\"Unknown output plugin 'kafka2'.\"
    raw-key-missing [2026/03/02 10:00:01] [error] [output:kafka:kafka.0] missing raw_log_key
    topic-field-missing filebeat kafka: Dropping event: no topic could be selected
    export-unsplit Exporting failed. Dropping data. error exporting to topic \"otlp_logs\": MESSAGE_TOO_LARGE";

fn check_short_reports(tier: Tier) {
    let is_missed = |row: &&str| {
        let (cause, text) = row.trim().split_once(' ').expect("two columns");
        let has_cause = |it| causes(it, "id").iter().take(3).any(|it| *it == cause);
        !explained(text).first().is_some_and(has_cause)
    };
    let reports = tier.select(REPORTS.lines(), 4);
    assert_eq!(
        reports.into_iter().filter(is_missed).collect::<Vec<_>>(),
        [""; 0]
    );
}

#[test]
fn sampled_short_reports_have_their_cause_among_the_first_three() {
    check_short_reports(Tier::Sample);
}

#[test]
fn generic_phrases_in_a_long_log_or_about_other_software_match_no_error() {
    let log = "INFO served a page\n".repeat(20) + "ERROR certificate has expired";
    for text in [
        &log,
        "git push: Authentication failed",
        "I did not receive your message",
        "the disk partition is slow",
    ] {
        assert_eq!(column(&explained(text), "id"), [""; 0], "{text}");
    }
}

#[test]
fn a_vaguer_log_line_leaves_the_first_cause_only_possible() {
    let text = "[Producer clientId=a] Node 1 disconnected.\n\
         [Producer clientId=a] Got error produce response on a-0. Error: NETWORK_EXCEPTION";
    assert_eq!(causes(&explained(text)[0], "verdict")[0], "possible");
}

#[test]
fn an_explanation_says_when_it_only_assumes_that_an_error_is_from_kafka() {
    for (text, is_assumed) in [
        ("Authentication failed", true),
        ("kafka: Authentication failed", false),
        ("SaslAuthenticationException: Authentication failed", false),
    ] {
        assert_eq!(explained(text)[0]["assumes_kafka"], is_assumed, "{text}");
        let (_, output) = kdrill(&["explain", text], b"");
        assert_eq!(output.contains("\nAssumed "), is_assumed, "{output}");
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "a process for each report"]
    fn the_other_short_reports_have_their_cause_among_the_first_three() {
        check_short_reports(Tier::Rest);
    }

    #[test]
    #[ignore = "a process for each message"]
    fn a_message_that_names_its_cause_has_it_first() {
        for row in RAISED.lines() {
            let (cause, text) = row.trim().split_once(' ').expect("two columns");
            assert_eq!(causes(&explained(text)[0], "id")[0], cause, "{text}");
        }
    }
}
