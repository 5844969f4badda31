//! Tests that what `kdrill new` guesses reaches the report of its scenario.

use crate::support::sandbox::Sandbox;

fn imported(protocol: &str) -> Sandbox {
    let sandbox = Sandbox::empty();
    sandbox.write(
        "application.properties",
        "spring.kafka.bootstrap-servers=kafka:9092\nspring.kafka.producer.retries=10\n",
    );
    sandbox.write(
        "compose.yml",
        format!(
            "services:\n  kafka:\n    image: confluentinc/cp-kafka:7.5.0\n    environment:\n      \
             KAFKA_NODE_ID: 1\n      KAFKA_LISTENERS: {protocol}://:9092\n"
        ),
    );
    sandbox.run(
        "new --properties application.properties --describe compose.yml --rate 20 -o ours.toml",
        0,
    );
    sandbox
}

#[test]
fn a_guess_is_reported_until_it_is_overridden_or_confirmed() {
    let sandbox = imported("PLAINTEXT");
    let guesses = |more: &str| {
        sandbox
            .run(&format!("run ours.toml --format json{more}"), 0)
            .json()["guesses"]
            .to_string()
    };
    assert!(guesses("").contains("version=4.3.0"), "{}", guesses(""));
    assert!(
        !guesses("").contains("client="),
        "Spring uses the Java client"
    );
    assert!(!guesses(" --set producer.app.version=4.3.0").contains("version="));
    sandbox
        .run("run ours.toml", 0)
        .has("Guessed link.rtt=1ms")
        .has("round-robin replicas");
    sandbox.write(
        "ours.toml",
        sandbox.read("ours.toml").replace("# guessed", "#"),
    );
    assert_eq!(guesses(""), "null");
}

#[test]
fn a_run_that_stores_nothing_does_not_pass() {
    let sandbox = imported("SSL");
    sandbox.run("run ours.toml", 1).has("FAILED min-delivered");
    sandbox
        .run(r#"run ours.toml --set 'expect=[{no=["lost"]}]'"#, 3)
        .has("no record was stored");
    sandbox
        .run("full-buffer --on ours.toml", 2)
        .has("a producer that delivers records");
}

#[test]
fn a_topic_without_listed_configs_has_a_guessed_minimum_isr() {
    let sandbox = Sandbox::empty();
    let listing = [
        "Metadata for all topics (from broker 1: a:9092/1):",
        " 2 brokers:",
        "  broker 1 at a:9092",
        "  broker 2 at b:9092",
        " 1 topics:",
        r#"  topic "orders" with 1 partitions:"#,
        "    partition 0, leader 1, replicas: 1,2, isrs: 1,2",
    ];
    sandbox.write("kcat.txt", listing.join("\n"));
    sandbox.run("new --describe kcat.txt --rate 20 -o ours.toml", 0);
    sandbox
        .run("run ours.toml", 0)
        .has("config.min.insync.replicas=1");
}

#[test]
fn a_value_that_the_inputs_leave_open_is_a_guess_until_it_is_set() {
    const TOPIC: &str = "apiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaTopic\n\
        metadata: { name: t }\nspec: { partitions: 3, replicas: 3 }\n";
    const BROKER: &str = "node.id=1\nlog.dirs=/data\nmessage.max.bytes=${MAX}\n";
    const PYTHON: &str = "from kafka import KafkaProducer\nKafkaProducer(linger_ms=5)\n";
    for (input, text, guess, set) in [
        (
            "--describe t.yaml",
            TOPIC,
            "min.insync.replicas",
            "cluster.config.min.insync.replicas=2",
        ),
        (
            "--describe server.properties",
            BROKER,
            "message.max.bytes",
            "cluster.config.message.max.bytes=99999",
        ),
        (
            "--properties p.properties",
            "acks=${ACKS}\nlinger.ms=5\n",
            "config.acks",
            "acks=all",
        ),
        (
            "--properties p.py",
            PYTHON,
            "version=2.3.0",
            "producer.app.version=3.0.0",
        ),
        (
            "--inline --properties p.py",
            "from kafka import KafkaProducer\nKafkaProducer(acks=os.environ['A'], linger_ms=5)\n",
            "config.acks",
            "acks=all",
        ),
    ] {
        let sandbox = Sandbox::empty();
        sandbox.write(input.rsplit_once(' ').unwrap().1, text);
        sandbox.run(&format!("new {input} --rate 5 -o s.toml"), 0);
        let guesses = |flags: &str| {
            let line = format!("run s.toml --format json --set expect=[] --until 1s {flags}");
            sandbox.run(&line, 0).json()["guesses"].to_string()
        };
        assert!(guesses("").contains(guess), "{input}");
        assert!(!guesses(&format!("--set {set}")).contains(guess), "{input}");
    }
}

#[test]
fn a_setting_confirms_only_the_guess_of_its_own_producer() {
    let sandbox = Sandbox::empty();
    sandbox.write("a.properties", "acks=${ACKS}\nlinger.ms=5\n");
    sandbox.write("b.properties", "acks=${ACKS}\nlinger.ms=9\n");
    sandbox.run(
        "new --properties a.properties --properties b.properties --rate 5 -o s.toml",
        0,
    );
    sandbox.write(
        "child.toml",
        "extends = 's.toml'\n[[producer]]\nname = 'a'\nconfig.acks = 1",
    );
    for (arguments, is_guessed) in [
        ("s.toml --set producer.a.config.acks=1", true),
        ("s.toml --set producer.b.config.acks=1", true),
        ("child.toml", true),
        ("child.toml --set producer.b.config.acks=1", false),
    ] {
        let line = format!("run {arguments} --format json --set expect=[] --until 1s");
        let guesses = sandbox.run(&line, 0).json()["guesses"].to_string();
        assert_eq!(guesses.contains("config.acks"), is_guessed, "{arguments}");
    }
}
