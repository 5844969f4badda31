//! Tests that advice fits the user's client, and that capacity answers state their assumptions.

use serde_json::json;

use crate::support::sandbox::Sandbox;

/// The settings of all causes.
fn proposed(arguments: &str) -> String {
    let answer = Sandbox::of("remedies")
        .run(&format!("explain {arguments} --format json"), 0)
        .json();
    let causes = answer["errors"][0]["causes"].as_array().expect("a list");
    causes.iter().map(|it| it["set"].to_string()).collect()
}

#[test]
fn explain_proposes_only_what_the_file_allows_and_needs() {
    let expired = "'Expiring 4 record(s) for orders-1:30001 ms has passed since batch creation'";
    for (message, file, setting) in [
        ("REQUEST_TIMED_OUT", "short.properties", "90000"),
        ("REQUEST_TIMED_OUT", "old.py", "idempotence"),
        (expired, "tuned.properties", "131072"),
        (expired, "tuned.properties", "linger.ms=20"),
        (expired, "tuned.properties", "600000"),
        (expired, "librdkafka.properties", "131072"),
    ] {
        assert!(proposed(message).contains(setting), "{setting}");
        let fitted = proposed(&format!("{message} --properties {file}"));
        assert!(!fitted.contains(setting), "{file}: {fitted}");
    }
    assert!(!proposed(&expired.replace("30001", "900001")).contains("600000"));
}

#[test]
fn explain_proposes_nothing_that_the_client_refuses() {
    let old =
        "Expiring 1 record(s) for a-0: 30012 ms has passed since batch creation plus linger time";
    for (message, accepted, refused) in [
        (
            "pyspark NoOffsetForPartitionException",
            "startingOffsets",
            "kafka.auto.offset.reset",
        ),
        (
            "kafka-python 2.0.2 KafkaConsumer: Connection reset by peer after idle",
            "connections_max_idle_ms=180000, request_timeout_ms=170000",
            "connections.max.idle.ms=",
        ),
        (old, "request.timeout.ms=", "delivery.timeout.ms="),
    ] {
        let printed = Sandbox::empty()
            .run(&format!("explain '{message}'"), 0)
            .has(accepted);
        let mut advice = printed.out.lines().filter(|it| !it.contains("--set"));
        assert!(advice.all(|it| !it.contains(refused)), "{}", printed.out);
    }
}

#[test]
fn a_python_client_that_does_not_start_is_refused_but_its_scenario_opens() {
    let sandbox = Sandbox::of("remedies");
    sandbox
        .run("lint idempotent.py --version 2.0.2", 2)
        .has("has no `enable_idempotence`");
    let several = "max_in_flight_requests_per_connection=5, acks";
    sandbox.write(
        "idempotent.py",
        sandbox.read("idempotent.py").replace("acks", several),
    );
    sandbox.run("lint idempotent.py", 2).has("per_connection=1");
    sandbox.run("lint idempotent.py --version 3.0", 0);
    sandbox
        .run("python.toml --headless --until 1s", 0)
        .has("DOES NOT START");
}

#[test]
fn a_scenario_can_set_the_expiry_of_a_python_client_without_a_delivery_timeout() {
    let sandbox = Sandbox::of("remedies");
    sandbox.write(
        "idempotent.py",
        "from aiokafka import AIOKafkaProducer\nAIOKafkaProducer(acks=1)\n",
    );
    let printed = sandbox
        .run(
            "python.toml --headless --until 1s --set delivery.timeout.ms=90000",
            0,
        )
        .has("aiokafka");
    assert!(!(printed.out + &printed.err).contains("DOES NOT START"));
}

#[test]
fn runs_of_keyless_records_are_a_problem_only_for_consumers() {
    let sandbox = Sandbox::empty();
    let quiet = "scenario = { title = 'Quiet', duration = '25s' }
        cluster = { brokers = 3 }
        topic = [{ name = 't', partitions = 3 }]
        producer = [{ name = 'app', load = [{ topic = 't', rate = 5, value = { bytes = 10 } }] }]";
    sandbox.write("run.toml", quiet);
    sandbox
        .run("run.toml --headless", 0)
        .has("sticky-skew")
        .has("No change is needed");
    sandbox.write(
        "run.toml",
        format!("{quiet}\nconsumer = [{{ group = 'g', topic = 't', members = 3 }}]"),
    );
    let report = sandbox
        .run("run.toml --headless --format json", 0)
        .has("distinct keys")
        .json();
    let why = report["answer"]["why"].to_string();
    assert_eq!(why.matches("is skewed").count(), 1, "{why}");
}

#[test]
fn an_answer_about_capacity_names_its_guesses_and_unlimited_resources() {
    let sandbox = Sandbox::of("answers");
    sandbox.write(
        "size.toml",
        sandbox.read("size.toml").replace("= 24", "= 24 # guessed"),
    );
    let all = json!(["disks", "network-interfaces", "cpus"]);
    let light = "size.toml --set rate=20";
    let limits = "--set cluster.append-rate=1GB/s --set cluster.host-bandwidth=1GB/s";
    for (line, code, unlimited) in [
        (format!("run {light}"), 0, &json!(null)),
        ("run size.toml".to_owned(), 0, &all),
        (
            format!("sweep {light} --vary linger.ms=1,2"),
            0,
            &json!(null),
        ),
        (
            format!("sweep {light} --find cluster.brokers=1..2"),
            0,
            &all,
        ),
        (
            format!("sweep {light} {limits} --vary cluster.brokers=1,2"),
            0,
            &json!(["cpus"]),
        ),
        (
            format!("diff size.toml {light} --b cluster.brokers=1"),
            1,
            &all,
        ),
    ] {
        let line = format!("{line} --set producer.web.count=2");
        let report = sandbox.run(&format!("{line} --format json"), code).json();
        assert_eq!(report["unlimited"], *unlimited, "{line}");
        assert_eq!(report["guesses"], json!(["partitions=24"]), "{line}");
        let text = sandbox
            .run(&format!("{line} --format text"), code)
            .has("Guessed")
            .out;
        assert_eq!(text.contains("Assumed"), !unlimited.is_null(), "{line}");
    }
}
