//! Tests the options with which CI gates a change: `--seeds` and `--strict` of `run`, and `lint`.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

use serde_json::{Value, json};

use crate::support::sandbox::{SECRET, Sandbox};

/// With `acks=1`, the crash loses a record only if one is on its way to the followers. At this
/// rate, some seeds have no such record at any instant that is tried.
const GATE: &str = r#"
scenario.duration = "16s"
cluster.brokers = 3
topic = [{ name = "orders", replication-factor = 3 }]
producer = [{ name = "shop", config = { acks = "1", linger.ms = 0 }, load = [{ topic = "orders", rate = 40, arrival = "poisson" }] }]
timeline = [{ at = "2s", do = "broker kill leader:orders-0 --for 11s" }]
expect = [{ no = ["lost"] }]
"#;
const SEEDS: u64 = 12;

fn gate() -> Sandbox {
    let sandbox = Sandbox::empty();
    sandbox.write("gate.toml", GATE);
    sandbox
}

/// The seeds that fail and the others, each in a process of its own.
fn single_runs(sandbox: &Sandbox) -> (Vec<u64>, Vec<u64>) {
    (1..=SEEDS).partition(|seed| {
        let line = format!("gate.toml -q --replay-budget 0 --seed {seed}");
        sandbox.command(&line).output().unwrap().status.code() == Some(1)
    })
}

#[test]
fn a_check_fails_with_the_seeds_that_fail_alone_and_says_how_to_replay_the_first() {
    let sandbox = gate();
    let (failing, lucky) = single_runs(&sandbox);
    assert!(!failing.is_empty() && !lucky.is_empty(), "{failing:?}");

    let check = format!("run gate.toml --seeds {SEEDS} --replay-budget 0 --set linger.ms=0");
    let report = sandbox.run(&format!("{check} --format json"), 1).json();
    assert_eq!(report["seeds"]["failed"], json!(failing));
    assert_eq!(report["seed"], failing[0]);

    let replay = report["seeds"]["replay"].as_str().unwrap();
    let again = format!("{} --format json", replay.strip_prefix("kdrill ").unwrap());
    assert_eq!(sandbox.run(&again, 1).json()["digest"], report["digest"]);

    let summary = format!("{} of {SEEDS} seeds failed", failing.len());
    sandbox
        .run(&format!("{check} -q"), 1)
        .has(&summary)
        .has(replay);
    sandbox
        .run(&format!("{check} --format junit"), 1)
        .has(&format!("<failure message=\"{summary}\""));

    // Chance is no pass.
    assert_eq!(report["seeds"]["inconclusive"], json!(lucky));
    sandbox
        .run(&format!("gate.toml -q --seed {}", lucky[0]), 3)
        .has("which lacks acks=all");
}

#[test]
fn a_strict_check_fails_on_a_caveat_in_every_format() {
    let sandbox = gate();
    let check = "gate.toml --set acks=all --set \
                 \"expect=[{metric='producer.shop.kdrill-oldest-batch-age-ms', below=1000}]\"";
    sandbox.run(&format!("{check} -q"), 0);

    let strict = format!("{check} --strict");
    sandbox
        .run(&format!("{strict} -q"), 1)
        .has("The check fails, because --strict counts a caveat")
        .has("checks only the last sample");
    sandbox
        .run(&format!("{strict} --format junit"), 1)
        .has("failures=\"1\"");
    sandbox
        .run(&format!("{strict} --format junit -o report.xml"), 1)
        .has("the check failed; the report is in report.xml");
    sandbox
        .run(&format!("{strict} --format csv"), 1)
        .has("--strict fails on a caveat");
    sandbox.run(&format!("{strict} --seeds 1"), 1);
}

#[test]
fn a_folder_is_checked_with_every_seed_and_a_safe_producer_passes_a_strict_check() {
    let sandbox = gate();
    sandbox.write("safe.toml", GATE.replace("acks = \"1\"", "acks = \"all\""));
    let line = format!("run . --seeds {SEEDS} --replay-budget 0 -q");
    sandbox.run(&line, 1).has("2 scenarios: 1 held, 1 failed");

    let report = sandbox
        .run("safe.toml --seeds 4 --strict --format json", 0)
        .json();
    assert_eq!(report["seeds"]["failed"], json!([]));
    assert_eq!(report["failed_by_strict"], false);
    assert_eq!(report["seeds"]["is_evenly_paced"], false);

    sandbox.write(
        "even.toml",
        sandbox
            .read("safe.toml")
            .replace(", arrival = \"poisson\"", ""),
    );
    sandbox
        .run("even.toml --seeds 2 -q", 0)
        .has("at the same times with every seed");
}

#[test]
fn seeds_that_stop_before_their_verdict_are_inconclusive() {
    let sandbox = gate();
    sandbox
        .run("gate.toml --seeds 3 --until 1s -q", 3)
        .has("0 held, 0 failed, 3 inconclusive");
    sandbox
        .run("gate.toml --seeds 3 --set expect=[] -q", 0)
        .has("nothing is checked");
    sandbox.run("gate.toml --strict --set expect=[] -q", 1);
}

#[test]
fn the_outputs_of_a_single_run_are_refused_with_several_seeds() {
    for option in ["--format csv", "--trace t.jsonl", "--logs logs"] {
        gate()
            .run(&format!("gate.toml --seeds 2 {option}"), 2)
            .has("choose the run with --seed");
    }
    gate().run("gate.toml --seeds 0", 2);
}

fn lint(settings: &str, options: &str, code: i32) -> Value {
    let sandbox = Sandbox::empty();
    sandbox.write("p.properties", settings.replace(' ', "\n"));
    sandbox.run(&format!("lint p.properties {options}"), code);
    let line = format!("lint p.properties --format json {options}");
    sandbox.run(&line, code).json()
}

#[test]
fn lint_fails_for_each_risk_to_data_and_for_nothing_else() {
    let with_secret = format!("acks=all ssl.key.password={SECRET}");
    #[rustfmt::skip]
    let cases: [(&str, &str, &[&str]); 12] = [
        ("delivery.timeout.ms=5000 request.timeout.ms=1000", "", &["timeout"]),
        ("delivery.timeout.ms=12000 request.timeout.ms=1000", "", &[]),
        ("acks=1 retries=3", "", &["guarantees", "retries"]),
        ("acks=0", "", &["guarantees"]),
        ("enable.idempotence=false", "", &["guarantees"]),
        ("retries=3", "", &["retries"]),
        ("acks=all", "--client librdkafka", &["guarantees"]),
        ("max.request.size=20971520", "--value-bytes 5MB", &["size"]),
        ("max.request.size=1000", "--value-bytes 2000", &["size"]),
        ("max.request.size=20971520 linger.ms=500 schema.registry.url=x", "", &[]),
        ("enable.idempotence=true", "--client librdkafka", &[]),
        (&with_secret, "", &[]),
    ];
    for (settings, options, expected) in cases {
        let report = lint(settings, options, (!expected.is_empty()).into());
        let risks = report["risks"].as_array().unwrap().iter();
        let topics: Vec<_> = risks.map(|it| it["topic"].as_str().unwrap()).collect();
        assert_eq!(topics, expected, "{settings}");
    }

    let open = lint("linger.ms=5 acks=${ACKS}", "", 3);
    assert_eq!(open["undecided"], json!(["acks"]));
    lint(
        "group.id=g auto.offset.reset=earliest bootstrap.servers=a:1",
        "",
        3,
    );
    lint("group.id=g auto.offset.reset=earliest acks=all", "", 0);
}

#[test]
fn lint_faults_the_delivery_timeout_that_a_crash_outlasts() {
    let sandbox = gate();
    for (timeout, code) in [(5_000, 1), (11_200, 0)] {
        let settings = format!("request.timeout.ms=1000 delivery.timeout.ms={timeout}");
        lint(&settings, "", code);

        let set = settings.replace(' ', " --set ");
        let expectation = r#"--set 'expect.1={no=["failed"]}' --set duration=30s"#;
        let line = format!("gate.toml --seeds 6 --set acks=all --set {set} {expectation}");
        sandbox.run(&format!("{line} --replay-budget 0"), code);
    }
}

#[test]
fn lint_accepts_only_the_risks_that_are_allowed() {
    for (settings, allowed, code) in [
        ("enable.idempotence=false", "duplicates", 0),
        ("acks=1", "duplicates", 1),
        ("acks=1", "loss", 1),
        ("acks=1", "loss,duplicates", 0),
        ("acks=0", "loss", 0),
        ("acks=1 retries=3", "loss,duplicates", 1),
        ("acks=${ACKS}", "loss", 3),
        ("acks=${ACKS}", "loss,duplicates", 0),
    ] {
        lint(settings, &format!("--allow {allowed}"), code);
    }
    let report = lint("acks=0", "--allow loss --strict", 0);
    assert_eq!(report["allowed"][0]["kinds"], json!(["loss"]));
}

#[test]
fn a_risk_that_rests_on_an_assumed_load_fails_only_a_strict_lint() {
    // 32 MiB hold 30,720 records of 1 KiB, which last 3 s at the assumed 10,000 a second.
    for (settings, given) in [
        ("max.block.ms=100", "--rate 10000"),
        ("max.request.size=1000", "--value-bytes 1024"),
    ] {
        let report = lint(settings, "", 0);
        assert_eq!(report["advice"].as_array().unwrap().len(), 1);
        lint(settings, "--strict", 1);
        lint(settings, given, 1);
    }
}

#[test]
fn a_default_in_place_of_an_unresolved_value_is_no_known_risk() {
    for (settings, options, code) in [
        ("enable.idempotence=${ON}", "--client librdkafka", 3),
        ("enable.idempotence=${ON} acks=1", "--client librdkafka", 1),
        ("mp.messaging.outgoing.a.acks=${ACKS}", "", 3),
        ("max.block.ms=${WAIT}", "", 3),
        ("linger.ms=${LINGER}", "", 0),
    ] {
        lint(settings, options, code);
    }
}

#[test]
fn lint_judges_every_producer_of_a_file_unless_one_is_chosen() {
    let settings = "mp.messaging.outgoing.a.acks=all mp.messaging.outgoing.b.acks=0";
    let report = lint(settings, "", 1);
    assert_eq!(report["risks"], json!([]));
    assert_eq!(report["other_sections"][0]["section"], "b");
    lint(settings, "--section a", 0);
}

#[test]
fn lint_tells_a_brokers_file_with_a_stray_key_from_a_producers() {
    let sandbox = Sandbox::empty();
    let broker = "node.id=1\nlog.dirs=/data\nnum.partitions=6\nmax.request.size=9999999";
    sandbox.write("a.properties", broker);
    sandbox
        .run("lint a.properties", 2)
        .has("A broker ignores max.request.size");
    sandbox.write(
        "a.properties",
        format!("{broker}\nacks=1\nlinger.ms=5\nbatch.size=9"),
    );
    sandbox
        .run("lint a.properties", 2)
        .has("a broker's configuration");

    sandbox.write(
        "b.properties",
        "min.insync.replicas=2\nnum.partitions=6\nacks=all",
    );
    sandbox
        .run("lint b.properties", 0)
        .has("Risks to data: none");
}

#[test]
fn a_comment_after_a_value_is_named_as_the_mistake() {
    let sandbox = Sandbox::empty();
    sandbox.write("p.properties", "linger.ms=20  # fuller batches");
    sandbox
        .run("lint p.properties", 2)
        .has("a comment needs its own line");
    sandbox.write("server.properties", "node.id=1\nnum.partitions=6 # six");
    sandbox
        .run("new --describe server.properties", 0)
        .has("a comment needs its own line");
}

#[test]
fn a_protocol_mismatch_is_answered_with_a_suitable_port_before_a_weaker_protocol() {
    let sandbox = Sandbox::empty();
    for (listeners, hint) in [
        ("PLAINTEXT://:9092,SSL://:9094", "use port 9094"),
        ("PLAINTEXT://:9092", "security.protocol = \"PLAINTEXT\""),
    ] {
        let text = format!(
            "scenario.duration = '1s'
             cluster = {{ brokers = 1, config.listeners = '{listeners}' }}
             topic = [{{ name = 'orders' }}]
             [[producer]]
             name = 'shop'
             load = [{{ topic = 'orders', rate = 1, value.bytes = 100 }}]
             config = {{ bootstrap.servers = 'kafka-1:9092', security.protocol = 'SSL' }}"
        );
        sandbox.write("tls.toml", text);
        sandbox.run("check tls.toml", 0).has(hint);
    }
}
