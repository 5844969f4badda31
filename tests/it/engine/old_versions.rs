//! Tests brokers before Kafka 4.0, and client or broker versions older than any that is modelled.

use kdrill::kafka::transaction::TransactionVersion;
use kdrill::kafka::version::KafkaVersion;

use crate::support::sandbox::Sandbox;
use crate::support::{assert_kept, rejection, run_text};

#[test]
fn an_older_version_runs_as_the_oldest_with_a_note() {
    let sandbox = Sandbox::of("import");
    let run = |set: &str| sandbox.run(&format!("run base.toml --headless --set {set}"), 0);
    run("scenario.kafka=2.8.0").has("broker version 2.8.0 is not simulated; using 3.3.0");
    run("producer.p.version=1.1.1").has("Java client 1.1.1 is not simulated; using 2.1.0");
    run("producer.p.version=1.9.2 --set producer.p.client=librdkafka")
        .has("librdkafka 1.9.2 is not simulated; using 2.12.0");

    let loaded = sandbox.open("base.toml", &["scenario.kafka=2.8.2"]);
    assert_eq!(loaded.config.kafka, KafkaVersion::new(3, 3, 0));
    assert_eq!(loaded.config.transactions.version, TransactionVersion::One);
    let client = loaded.config.producers[0].client.java().unwrap();
    assert_eq!(client.version, KafkaVersion::new(2, 8, 2));
}

#[test]
fn lint_and_new_accept_older_clients() {
    let sandbox = Sandbox::of("import");
    sandbox.write("p.properties", "linger.ms=5\n");
    for (flags, note) in [
        (
            "--version 0.11",
            "Java client 0.11.0 is not simulated; using 2.1.0",
        ),
        (
            "--client librdkafka --version 1.9",
            "librdkafka 1.9.0 is not simulated; using 2.12.0",
        ),
    ] {
        sandbox.lint(&format!("p.properties {flags}")).has(note);
        sandbox
            .run(&format!("new --properties p.properties {flags}"), 0)
            .has(note);
    }
    sandbox
        .run("lint p.properties --version 9.0", 2)
        .has("unsupported Java client version");
}

#[test]
fn new_takes_the_broker_version_from_a_manifest() {
    let sandbox = Sandbox::of("import");
    let new = |version| {
        let manifest =
            format!("kind: Kafka\nspec:\n  kafka:\n    replicas: 3\n    version: {version}\n");
        sandbox.pipe(manifest, "new --describe -", 0)
    };
    new("3.7.1").has("kafka = \"3.7.1\"");
    new("2.8.1")
        .has("kafka = \"3.3.0\"")
        .has("broker version 2.8.1 is not simulated");
}

#[test]
fn features_of_newer_brokers_are_rejected_or_noted() {
    let sandbox = Sandbox::of("import");
    let run = |set: &str, code| {
        let old = "run base.toml --headless --set scenario.kafka=3.5.2";
        sandbox.run(&format!("{old} --set cluster.{set}"), code)
    };
    run("transaction-version=2", 2).has("Kafka 3.5.2 has no transaction version 2");
    run("moved-leader=named", 2).has("requires 3.7 or later");
    run("config.transaction.partition.verification.enable=true", 0)
        .has("ignored by a 3.5.2 broker; added in 3.6");
}

#[test]
fn enabling_unclean_election_takes_effect_by_itself_from_3_9() {
    // Only broker 2 is alive, and it is out of sync. The controller checks every 300 s.
    for (kafka, elections) in [("3.8", false), ("3.9", true)] {
        let session = run_text(&format!(
            r#"
            scenario = {{ title = "unclean", duration = "310s", kafka = "{kafka}", sample = "1s" }}
            cluster = {{ brokers = 3 }}
            topic = [{{ name = "t", replicas = [[1, 2]] }}]
            producer = [{{ name = "idle" }}]
            timeline = [
                {{ at = "1s", do = "broker stop 2" }},
                {{ at = "10s", do = "broker stop 1" }},
                {{ at = "20s", do = "broker start 2" }},
                {{ at = "40s", do = "kafka-configs.sh --alter --topic t --add-config unclean.leader.election.enable=true" }},
            ]"#
        ));
        assert_kept(&session);
        let leader = session.simulation().partition_views()[0].leader;
        assert_eq!(leader.is_some(), elections, "{kafka}");
    }
}

#[test]
fn the_minimum_segment_size_rose_in_4_0_for_brokers_and_in_4_1_for_topics() {
    let scenario = |kafka: &str, broker: u32, topic: u32| {
        format!(
            "scenario = {{ title = 't', duration = '1s', kafka = '{kafka}' }}
            cluster.brokers = 1
            cluster.config.log.segment.bytes = {broker}
            topic = [{{ name = 't', config.segment.bytes = {topic} }}]
            producer = [{{ name = 'p', load = [{{ topic = 't', rate = 10 }}] }}]"
        )
    };
    let mib = 1 << 20;
    run_text(&scenario("3.9", 14, 2_000));
    run_text(&scenario("4.0", mib, 14));
    for text in [scenario("4.0", 14, mib), scenario("4.1", mib, 14)] {
        assert!(rejection(&text).contains("at least 1048576"));
    }
}

/// A cut fills the buffer. `tests/fixtures/played/buffers` compares the messages with real clients.
#[test]
fn a_full_buffer_has_one_cause_and_its_released_metrics_in_every_version() {
    let sandbox = Sandbox::of("played/buffers");
    for version in ["2.5", "2.6", "3.9", "4.0"] {
        let run = format!("run no-memory-2.5.toml --set \"producer.app.version='{version}'\"");
        sandbox
            .run(&format!("{run} --headless --replay-budget 0"), 0)
            .has("▼ link cut app *")
            .has("← buffer.memory of `app` is full");

        let csv = format!("{run} --format csv --metric producer.app.buffer*-total");
        let csv = sandbox.run(&csv, 0).out;
        let last = |name: &str| {
            let row = csv.lines().rfind(|it| it.contains(name))?;
            row.split(',').nth(4)?.parse::<f64>().ok()
        };
        // From 4.85 s to the end at 12 s, three calls wait for their 2 s.
        assert_eq!(last("buffer-exhausted-total"), Some(3.0), "{version}");
        assert_eq!(
            last("bufferpool-wait-time-ns-total"),
            Some(6e9),
            "{version}"
        );
        let old_name = (version != "4.0").then_some(6e9);
        assert_eq!(last("bufferpool-wait-time-total"), old_name, "{version}");
    }
}
