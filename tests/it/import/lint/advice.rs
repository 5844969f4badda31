//! Tests that the settings which `lint` advises remove a risk when they are written into the file.

use serde_json::Value;

use crate::support::sandbox::Sandbox;

/// A file of each format with a risk, and one of the changes that it needs.
#[rustfmt::skip]
const FILES: [(&str, &str, &str); 28] = [
    ("p.properties", "acks=1\nOWN_KEY=x", "enable.idempotence=true"),
    ("p.properties", "acks=1\nretries=0", "enable.idempotence=true"),
    ("p.properties", "enable.idempotence=false\nmax.in.flight.requests.per.connection=10", "max.in.flight.requests.per.connection=5"),
    ("p.properties", "request.timeout.ms=1000\ndelivery.timeout.ms=5000\nmax.block.ms=0", "max.block.ms=60000"),
    ("r.conf", "request.required.acks=1\nmessage.send.max.retries=2", "request.required.acks=all"),
    ("p.ini", "[kafka]\nbootstrap.servers=a:1\nacks=1\n[db]\nhost=x", "enable.idempotence=true"),
    ("boot.properties", "spring.kafka.producer.acks=1", "spring.kafka.producer.properties.enable.idempotence=true"),
    ("boot.yml", "spring:\n  kafka:\n    producer:\n      acks: 1", "properties.enable.idempotence: true"),
    ("boot.env", "SPRING_KAFKA_PRODUCER_ACKS=1", "SPRING_KAFKA_PRODUCER_PROPERTIES_ENABLE_IDEMPOTENCE=true"),
    ("binder.yml", "spring:\n  cloud:\n    stream:\n      kafka:\n        binder:\n          required-acks: 1", "required-acks: all"),
    ("quarkus.properties", "mp.messaging.outgoing.orders.connector=smallrye-kafka", "mp.messaging.connector.smallrye-kafka.acks=all"),
    ("quarkus.properties", "mp.messaging.outgoing.orders.acks=0", "mp.messaging.outgoing.orders.acks=all"),
    ("worker.properties", "offset.storage.topic=o\nbootstrap.servers=a:1", "producer.enable.idempotence=true"),
    ("source.properties", "connector.class=a.Source\nenable.idempotence=true", "producer.override.enable.idempotence=true"),
    ("source.properties", "connector.class=a.Source\nproducer.enable.idempotence=true", "producer.override.enable.idempotence=true"),
    ("source.json", "{\n\"name\": \"s\",\n\"config\": {\n\"connector.class\": \"a.Source\",\n\"tasks.max\": 1\n}}", "\"producer.override.enable.idempotence\": true"),
    ("source.yml", "kind: KafkaConnector\nspec:\n  class: a.Source\n  config:\n    file: x", "producer.override.enable.idempotence: true"),
    ("worker.env", "CONNECT_OFFSET_STORAGE_TOPIC=o\nCONNECT_BOOTSTRAP_SERVERS=a:1", "CONNECT_PRODUCER_ENABLE_IDEMPOTENCE=true"),
    ("streams.properties", "application.id=totals\nacks=1", "producer.enable.idempotence=true"),
    ("shop.env", "export KAFKA_PRODUCER_ACKS=1", "export KAFKA_PRODUCER_ENABLE_IDEMPOTENCE=true"),
    ("compose.yml", "services:\n  shop:\n    environment:\n      KAFKA_ACKS: 1", "KAFKA_ENABLE_IDEMPOTENCE: \"true\""),
    ("compose.yml", "services:\n  shop:\n    environment:\n      - KAFKA_ACKS=1", "- KAFKA_ENABLE_IDEMPOTENCE=true"),
    ("pod.yaml", "spec:\n  containers:\n  - env:\n    - {name: KAFKA_ACKS, value: '1'}", "- {name: KAFKA_ENABLE_IDEMPOTENCE, value: \"true\"}"),
    ("own.yml", "kafka:\n  bootstrap-servers: a:1\n  acks: 1", "enable-idempotence: true"),
    ("appsettings.json", "{\"Kafka\": {\"Producer\": {\n\"Acks\": \"Leader\",\n\"LingerMs\": 5\n}}}", "\"EnableIdempotence\": true"),
    ("confluent.py", "producer = Producer({\n    'bootstrap.servers': 'a:1',\n})", "'enable.idempotence': True"),
    ("python.py", "from kafka import KafkaProducer\np = KafkaProducer(\n    acks=1,\n)", "acks='all'"),
    ("aio.py", "p = AIOKafkaProducer(\n    bootstrap_servers='a:1',\n)", "enable_idempotence=True"),
];

fn changes(report: &Value) -> Vec<&Value> {
    let risks = report["risks"].as_array().expect("a list").iter();
    risks
        .flat_map(|it| it["changes"].as_array().expect("changes"))
        .collect()
}

/// The text with each change where its position says, indented and ended as that line is.
fn changed(text: &str, changes: &[&Value]) -> String {
    let setting = |change: &Value| change["text"].as_str().expect("text").to_owned();
    let mut lines = Vec::new();
    for (number, line) in (1..).zip(text.lines()) {
        let here = changes.iter().filter(|it| it["line"] == number);
        let indentation = &line[..line.len() - line.trim_start().len()];
        let comma = if line.ends_with(',') { "," } else { "" };
        if here.clone().all(|it| it["position"] == "beside") {
            lines.push(line.to_owned());
        }
        lines.extend(here.map(|it| format!("{indentation}{}{comma}", setting(it))));
    }
    let others = changes.iter().filter(|it| it["line"].is_null());
    lines.extend(others.map(|it| setting(it)));
    lines.join("\n")
}

#[test]
fn the_advice_removes_the_risk_in_every_format() {
    let sandbox = Sandbox::empty();
    for (name, text, expected) in FILES {
        sandbox.write(name, text);
        let report = sandbox.run(&format!("lint {name} --format json"), 1).json();
        let changes = changes(&report);
        assert!(
            changes.iter().any(|it| it["text"] == expected),
            "{text}\n{changes:#?}"
        );
        sandbox.run(&format!("lint {name}"), 1).has(expected);

        sandbox.write(name, changed(text, &changes));
        sandbox.run(&format!("lint {name}"), 0);
    }
}

#[test]
fn a_producer_key_without_its_prefix_is_named_among_any_number_of_other_keys() {
    let sandbox = Sandbox::empty();
    let others = ('a'..='z').map(|it| format!("own.{it}=x\n"));
    let others: String = others.collect();
    for (framework, prefix) in [
        ("connector.class=a.Source", "producer.override."),
        ("offset.storage.topic=o\nbootstrap.servers=a:1", "producer."),
        (
            "spring.kafka.producer.acks=1",
            "spring.kafka.producer.properties.",
        ),
        (
            "mp.messaging.outgoing.o.connector=smallrye-kafka",
            "mp.messaging.connector.smallrye-kafka.",
        ),
    ] {
        let text = format!("{framework}\n{others}enable.idempotence=true");
        let line = text.lines().count();
        sandbox.write("p.properties", text);
        sandbox
            .run("lint p.properties", 1)
            .has(&format!("line {line}: `enable.idempotence` does not reach"))
            .has(&format!("write {prefix}enable.idempotence"));
    }
}
