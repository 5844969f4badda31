//! Tests `kdrill lint`, which explains and checks real client configuration files.

mod advice;
mod claims;

use std::fs;
use std::process::{Command, Output};

/// The output of `kdrill lint` for a file with these lines.
fn lint(lines: &str, arguments: &[&str]) -> Output {
    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join("client.properties"), lines).expect("it is written");
    Command::new(env!("CARGO_BIN_EXE_kdrill"))
        .args(["lint", "client.properties"])
        .args(arguments)
        .current_dir(folder.path())
        .output()
        .expect("it runs")
}

fn said(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[test]
fn an_empty_java_configuration_is_explained_by_its_defaults() {
    insta::assert_snapshot!(said(&lint("", &["--client", "java"])));
}

#[test]
fn an_empty_librdkafka_configuration_is_explained_by_its_defaults() {
    insta::assert_snapshot!(said(&lint("", &["--client", "librdkafka"])));
}

#[test]
fn an_invalid_configuration_is_rejected_with_the_clients_own_error_message() {
    let output = lint("max.in.flight.requests.per.connection=10\n", &[]);
    let words = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(2));
    assert!(
        words.contains("must be set to at most 5. Current value is 10"),
        "{words}"
    );
}

#[test]
fn a_mistyped_key_and_a_secret_are_named_and_hidden() {
    let output = lint("lingerms=3\nsasl.jaas.config=top secret\n", &[]);
    let words = said(&output);
    assert!(words.contains("did you mean linger.ms?"), "{words}");
    assert!(!words.contains("top secret"), "{words}");
}

#[test]
fn many_partitions_with_large_batches_take_more_than_the_pool_has() {
    let output = lint("batch.size=1000000\n", &["--partitions", "100"]);
    assert!(said(&output).contains("Open batches alone use most of the pool"));
}

#[test]
fn a_file_that_is_not_there_is_said_to_be_missing() {
    let output = Command::new(env!("CARGO_BIN_EXE_kdrill"))
        .args(["lint", "nowhere.properties"])
        .output()
        .expect("it runs");
    assert_eq!(output.status.code(), Some(2));
    let words = String::from_utf8_lossy(&output.stderr);
    assert!(words.contains("cannot read nowhere.properties"), "{words}");
}

#[test]
fn a_yaml_list_may_close_its_bracket_at_the_indentation_of_its_key() {
    let sandbox = crate::support::sandbox::Sandbox::of("runbook");
    let text = "services:\n  shop:\n    command: [\n      serve\n    ]\n    environment:\n      \
        KAFKA_PRODUCER_LINGER_MS: 20\n";
    sandbox.write("good.yml", text);
    sandbox.lint("good.yml").has("linger.ms=20");
    sandbox.write("bad.yml", format!("{text}      A: b: c\n"));
    let line = text.lines().count() + 1;
    sandbox
        .run("lint bad.yml", 2)
        .has(&format!("line {line}: invalid YAML"));
}

#[test]
fn findings_come_first_and_harmless_keys_take_one_line_each() {
    let file = "bootstrap.servers=a:1\nschema.registry.url=b\nclient.dns.lookup=use_all_dns_ips\n\
        auto.register.schemas=false\nacks=1\nretries=3\nlingerms=4\n";
    let text = said(&lint(file, &[]));
    let positions = [
        "guarantees",
        "retries=3 allows 4 attempts",
        "did you mean linger.ms?",
        "idempotence is disabled",
        "\nbuffer ",
        "\nnote: unknown keys, ignored by the client: schema.registry.url, auto.register.schemas\n",
        "\nnote: accepted, but not simulated: bootstrap.servers, client.dns.lookup\n",
    ]
    .map(|it| text.find(it).expect(it));
    assert!(positions.is_sorted(), "{text}");
    let spring = "spring.application.name=a\nspring.kafka.producer.acks=all\n\
        spring.kafka.producer.linger-ms=3\n";
    let text = said(&lint(spring, &[]));
    let (findings, _) = text.split_once("Behaviour").unwrap();
    assert!(findings.contains("does not reach the client"), "{text}");
}

#[test]
fn the_section_with_producer_settings_is_preferred_to_a_connection_block() {
    let sandbox = crate::support::sandbox::Sandbox::of("import");
    let dotnet = r#"{"Kafka": {
        "Clusters": {"Main": {"SecurityProtocol": "SaslSsl", "SaslMechanism": "Plain"}},
        "Producers": {"Receipts": {"Acks": "Leader", "MessageCompressionType": "Gzip"}}}}"#;
    let yaml = "reader:\n  bootstrap-servers: a:1\nwriter:\n  bootstrap-servers: a:1\n  acks: 1\n";
    let compose = "services:\n  ui:\n    environment:\n      KAFKA_BOOTSTRAP_SERVERS: a:1\n  \
        shop:\n    environment:\n      KAFKA_BOOTSTRAP_SERVERS: a:1\n      KAFKA_ACKS: 1\n";
    for (name, text) in [("a.json", dotnet), ("b.yml", yaml), ("c.yml", compose)] {
        sandbox.write(name, text);
        sandbox.lint(name).has("acks=1:");
    }
    let scenario = sandbox.run("new --properties a.json --inline", 0);
    let scenario = scenario.has("gzip").out;
    assert_eq!(scenario.matches("\n[[producer]]").count(), 1);
    // Stored scenarios may name the other sections.
    sandbox.lint("a.json --section receipts-message");
    sandbox.lint("b.yml --section reader").has("acks=all:");
}
