//! Tests importing configuration files in which a framework, such as Spring Cloud Stream or Kafka
//! Connect, decides which settings reach the client.

use kdrill::kafka::settings::{Acks, CompressionType};

use super::agreed;
use crate::support::sandbox::Sandbox;

#[test]
fn the_topic_object_of_a_librdkafka_binding_belongs_to_its_producer() {
    let global = r#"{ "metadata.broker.list": "a:9092", "queue.buffering.max.messages": 50000 }"#;
    for text in [
        r#"{"kafka": {"producer": {"rdkafkaConf": G, "topicConf": {"request.required.acks": "1"}}}}"#,
        r#"{"globalConfig": G, "topicConfig": {"acks": 1}}"#,
        r#"{"kafka": {"config": G, "topic": {"acks": 1}}}"#,
        r#"{"orders": {"conf": G, "default_topic_conf": {"acks": 1}}}"#,
    ] {
        let (client, _) = agreed("client.json", &text.replace('G', global));
        let queue = client.rdkafka().unwrap().queue.messages_max;
        assert_eq!((client.acks(), queue), (Some(Acks::Leader), Some(50_000)));
    }
}

const BINDING: &str = "
spring.cloud.stream:
  bindings.orders-out-0.destination: orders
  kafka:
    binder:
      brokers: a:9092
      producer-properties: { linger.ms: 40 }
    bindings.orders-out-0.producer:
      compression-type: LZ4
      bufferSize: 65536
      batch-timeout: 7
";

#[test]
fn a_stream_binding_has_its_own_names_which_the_binders_properties_override() {
    let (client, _) = agreed("stream.yml", BINDING);
    let it = client.java().unwrap();
    assert_eq!(
        (it.compression.codec, it.batch_size, it.linger_ms, it.acks),
        (CompressionType::Lz4, 65_536, 40, Acks::Leader)
    );
    let text = BINDING.replace(
        "producer-properties: { linger.ms: 40 }",
        "required-acks: all",
    );
    let (client, _) = agreed("stream.yml", &text);
    let it = client.java().unwrap();
    assert_eq!((it.linger_ms, it.acks), (7, Acks::All));
    let sandbox = Sandbox::of("import");
    sandbox
        .pipe(BINDING, "new --properties -", 0)
        .has("topic = \"orders\"");
    sandbox
        .pipe(BINDING, "lint - --section default", 3)
        .has("batches of 16.0 KiB");
}

#[test]
fn transaction_settings_replace_bindings_only_if_the_binder_has_an_id_prefix() {
    let transaction = "
spring.cloud.stream.kafka.binder.transaction:
  producer.configuration: { retries: 2, linger.ms: 25 }
";
    let text = format!("{BINDING}{transaction}  transaction-id-prefix: orders-\n");
    let (client, _) = agreed("stream.yml", &text);
    let it = client.java().unwrap();
    assert_eq!(
        (
            it.retries,
            it.linger_ms,
            it.batch_size,
            client.transactional_id()
        ),
        (2, 25, 16_384, Some("orders-0"))
    );
    let (client, _) = agreed("stream.yml", &format!("{BINDING}{transaction}"));
    assert_eq!(client.java().unwrap().linger_ms, 40);
}

#[test]
fn a_source_connector_without_overrides_has_the_producer_of_connect() {
    for (name, text) in [
        (
            "c.json",
            r#"{"name": "c", "config": {"connector.class": "a.PostgresConnector"}}"#,
        ),
        ("c.properties", "name=c\nconnector.class=FileStreamSource\n"),
        (
            "c.yaml",
            "kind: KafkaConnector\nspec:\n  class: a.MySqlConnector\n",
        ),
    ] {
        let (client, _) = agreed(name, text);
        let it = client.java().unwrap();
        assert_eq!(
            (it.idempotence, it.max_in_flight, it.delivery_timeout_ms),
            (false, 1, 2_147_483_647)
        );
    }
    Sandbox::of("import")
        .pipe("connector.class=a.S3SinkConnector", "lint -", 2)
        .has("no producer settings");
}

#[test]
fn a_misspelled_variable_does_not_reach_the_producer_of_connect() {
    let text = "CONNECT_OFFSET_STORAGE_TOPIC=o\nCONNECT_PRODUCER_BATCH_SIZE=100\n\
                CONNECT_PRODUCER_LINGERMS=40\n";
    let (client, printed) = agreed("connect.env", text);
    let it = client.java().unwrap();
    assert_eq!((it.batch_size, it.linger_ms), (100, 5));
    printed.has("write CONNECT_PRODUCER_LINGER_MS");
}

#[test]
fn lint_says_when_it_assumes_the_java_client() {
    let (_, printed) = agreed("app.yml", "kafka:\n  brokers: a:9092\n  required_acks: 1\n");
    printed.has("the Java client and its defaults are assumed");
}

#[test]
fn a_stored_scenario_that_names_the_topic_object_still_opens() {
    let sandbox = crate::support::sandbox::Sandbox::of("import");
    let text = r#"{"kafka": {"producer": {"rdkafkaConf": {"metadata.broker.list": "a:9092"},
        "topicConf": {"request.required.acks": "1"}}}}"#;
    sandbox.write("client.json", text);
    for section in ["default", "topic"] {
        let section = format!("producer.p.config-section={section}");
        let loaded = sandbox.open(
            "base.toml",
            &["producer.p.config-file=client.json", &section],
        );
        assert_eq!(loaded.config.producers[0].client.acks(), Some(Acks::Leader));
    }
}

#[test]
fn a_connect_task_stops_at_a_failed_send_unless_it_tolerates_errors() {
    let sandbox = Sandbox::of("import");
    // Each record exceeds `max.request.size`.
    let exits = |new: &str, set: &str| {
        let load = "--rate 10 --value-bytes 2000000";
        sandbox.run(
            &format!("new --properties c.properties {load} {new} -o c.toml"),
            0,
        );
        let short = "--set scenario.duration=2s --set timeline=[] --set expect=[]";
        let run = format!("run c.toml --headless --format json {short} {set}");
        let report = sandbox.run(&run, 0).json();
        std::fs::remove_file(sandbox.path("c.toml")).unwrap();
        report["warnings"]
            .to_string()
            .contains("exited-on-failed-send")
    };
    let connector = "connector.class=FileStreamSource\n";
    for new in ["", "--inline"] {
        sandbox.write("c.properties", connector);
        assert!(exits(new, ""));
        assert!(!exits(new, "--set producer.app.load.1.on-failed=count"));
        sandbox.write("c.properties", format!("{connector}errors.tolerance=all"));
        assert!(!exits(&format!("{new} --version 3.2"), ""));
        assert!(exits(&format!("{new} --version 3.1"), ""));
    }
}
