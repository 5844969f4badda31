//! Tests that importing an unsupported file format or client library names it, and suggests an
//! alternative.

use super::agreed;
use crate::support::sandbox::Sandbox;

const LOG: &str = "`ProducerConfig values:` block";

/// A file's name and text, what the refusal names, and what it advises.
const FORMATS: &[[&str; 4]] = &[
    [
        "a.conf",
        "akka.kafka.producer {\n  acks = \"1\"\n}",
        "HOCON is not read",
        LOG,
    ],
    [
        "a.conf",
        "kafka = {\n  linger.ms = 5\n  password = S3CRET\n}",
        "HOCON is not read",
        LOG,
    ],
    [
        "a.conf",
        "kafka: {\n  \"linger.ms\" = 5\n}",
        "HOCON is not read",
        LOG,
    ],
    [
        "a.conf",
        "output { kafka { acks => \"1\" } }",
        "Logstash configuration is not read",
        LOG,
    ],
    [
        "a.conf",
        "[[outputs.kafka]]\nbrokers = [\"a\"]",
        "Telegraf",
        "librdkafka with acks=1",
    ],
    [
        "a.conf",
        "[OUTPUT]\n  Name kafka\n  Brokers a",
        "Fluent Bit",
        "--client librdkafka",
    ],
    [
        "p.go",
        "package main\nfunc f() { return &kafka.ConfigMap{\n\"acks\": \"1\"} }",
        "Go source",
        "--client librdkafka",
    ],
    [
        "p.go",
        "config := sarama.NewConfig()",
        "Sarama is not",
        "partitioner=fnv1a_random",
    ],
    [
        "p.go",
        "client, err := kgo.NewClient()",
        "franz-go is not",
        "Java with compression.type=snappy",
    ],
    [
        "p.go",
        "w := &kafka.Writer{}",
        "kafka-go is not",
        "acks=0, linger.ms=1000",
    ],
    [
        "p.ts",
        "import { Kafka } from 'kafkajs'",
        "KafkaJS is not",
        "retries=5",
    ],
    [
        "p.js",
        "const k = require('@confluentinc/kafka-javascript').KafkaJS",
        "JavaScript",
        "--client librdkafka",
    ],
    [
        "P.java",
        "props.put(\"ssl.key.password\", \"S3CRET\");",
        "Java",
        LOG,
    ],
    ["P.kt", "package shop\nval acks = 1", "Kotlin", LOG],
    [
        "P.scala",
        "import org.apache.kafka._\nval acks = 1",
        "Scala",
        LOG,
    ],
    [
        "P.cs",
        "using Confluent.Kafka;\nvar c = 1;",
        "C#",
        "--client librdkafka",
    ],
    [
        "p.rs",
        "use rdkafka::ClientConfig;",
        "Rust",
        "--client librdkafka",
    ],
    [
        "p.rb",
        "require 'kafka'\nacks = 1",
        "Ruby",
        "only the Java client and librdkafka",
    ],
];

#[test]
fn an_unsupported_format_is_named_in_a_file_and_in_a_pipe() {
    let sandbox = Sandbox::of("import");
    for [name, text, what, advice] in FORMATS {
        sandbox.write(name, text);
        for line in [format!("lint {name}"), format!("new --properties {name}")] {
            sandbox.run(&line, 2).has(what).has(advice);
        }
        let line = format!("run base.toml --until 1s --set producer.p.config-file={name}");
        sandbox.run(&line, 2).has(what);
        sandbox.pipe(text, "lint -", 2).has(what).has(advice);
    }
}

#[test]
fn a_conf_file_with_properties_is_still_read() {
    let text = "# func () {\nacks=1\nclient.id=${NAME:shop}\n";
    assert!(agreed("producer.conf", text).0.java().is_some());
    let sandbox = Sandbox::of("import");
    sandbox.pipe("extra {\nacks=1", "lint - --config-format properties", 1);
}

#[test]
fn the_configuration_of_another_client_is_never_explained_as_javas() {
    let sandbox = Sandbox::of("import");
    for (name, text, what) in [
        (
            "a.yaml",
            "exporters:\n  kafka:\n    brokers: [a]",
            "OpenTelemetry Collector",
        ),
        (
            "a.yaml",
            "spec.config.exporters:\n  kafka/spans: { brokers: [a] }",
            "with acks=1",
        ),
        (
            "a.yml",
            "output.kafka:\n  hosts: [a]\n  required_acks: 1",
            "Filebeat",
        ),
        (
            "a.yml",
            "sinks:\n  out: { type: kafka, bootstrap_servers: a }",
            "Vector",
        ),
        (
            "a.yml",
            "kafka:\n  brokers: a\n  sarama: { required_acks: 1 }",
            "Sarama",
        ),
        (
            "a.json",
            r#"{"brokers": ["a"], "retry": {"initialRetryTime": 1}}"#,
            "KafkaJS",
        ),
        (
            "a.properties",
            "a->b.enabled=true\nb.producer.linger.ms=9",
            "MirrorMaker 2",
        ),
        ("empty.env", "", "no producer settings"),
        ("empty.properties", "# acks=1\n", "no producer settings"),
    ] {
        sandbox.write(name, text);
        for command in ["lint", "new --properties"] {
            assert_eq!(
                sandbox.run(&format!("{command} {name}"), 2).has(what).out,
                ""
            );
        }
        let line = format!("run base.toml --until 1s --set producer.p.config-file={name}");
        sandbox.run(&line, 2).has(what);
    }
}

#[test]
fn another_client_in_a_manifest_does_not_hide_the_supported_one() {
    let text = "exporters:\n  kafka: { brokers: [a] }\n---\nspring.kafka.producer.acks: 1\n";
    agreed("all.yaml", text)
        .1
        .has("acks=1:")
        .has("OpenTelemetry Collector");
}

#[test]
fn the_stand_in_for_a_named_library_is_a_valid_configuration() {
    let sandbox = Sandbox::of("import");
    for library in ["sarama", "franz-go", "kafka-go", "kafkajs"] {
        let advice = sandbox.run(&format!("new --client {library}"), 2).err;
        let (_, nearest) = advice.split_once("nearest simulated client is ").unwrap();
        let (client, settings) = nearest.split_once(" with ").unwrap();
        let settings = settings.split_once(". ").unwrap().0;
        sandbox.write("p.properties", settings.replace(", ", "\n"));
        let printed = sandbox.lint(&format!("p.properties --client {client}"));
        assert!(!printed.out.contains("not simulated"), "{}", printed.out);
        let all = printed.out.split_once("It sets").unwrap().1;
        assert!(settings.split(", ").all(|it| all.contains(it)), "{all}");
        let line = format!("run base.toml --set producer.p.client={library}");
        sandbox.run(&line, 2).has(settings);
    }
}
