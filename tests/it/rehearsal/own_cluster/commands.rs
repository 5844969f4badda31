//! Tests `--on` in the subcommands other than `rehearse`.

use kdrill::scenario::{Scenario, Source};

use super::own_cluster;
use crate::support::sandbox::{SECRET, Sandbox};

/// Four brokers and a light load. Its second expectation describes its own timeline.
const OURS: &str = r#"
scenario = { format = 1, title = "Ours", duration = "60s", sample = "1s" }
cluster = { brokers = 4 }
topic = [{ name = "bookings", partitions = 4, replication-factor = 3, config.min.insync.replicas = 2 }]
timeline = [{ at = "30s", do = "link cut app 1" }]
narration = [{ say = "Our own caption." }]
expect = [
    { name = "nothing fails", metric = "ledger.records-failed", equals = 0 },
    { name = "our link is cut", event = "command-applied", first-at = "30s", within = "1s" },
]

[[producer]]
name = "app"
load = [{ topic = "bookings", rate = 4, key.cycle = 100 }]
"#;

/// An incident that is quick to fit.
const CRASH: &str = r#"
scenario = { format = 1, title = "A crash", duration = "70s" }
cluster = { brokers = 2 }
topic = [{ name = "t", partitions = 1, replication-factor = 2 }]
producer = [{ name = "shop", load = [{ topic = "t", rate = 1 }] }]
timeline = [{ at = "5s", do = "broker kill 2" }]
prometheus = { scrape-interval = "5s", evaluation-interval = "5s" }
alert = [{ name = "Down", expr = "up == 0" }]
victory = [{ metric = "broker.*.kdrill-up", equals = 1 }]
rehearsal = { briefing = "Go.", cause = "A crash.", solution = ["at page+1s broker start 2"] }
portable = { needs = ["acks-all"] }
"#;

fn sandbox() -> Sandbox {
    let sandbox = Sandbox::empty();
    sandbox.write("ours.toml", OURS);
    sandbox.write("crash.toml", CRASH);
    sandbox
}

fn shown(sandbox: &Sandbox, arguments: &str) -> Scenario {
    let text = sandbox.run(&format!("show {arguments}"), 0).out;
    sandbox.write("shown.toml", text);
    sandbox.open("shown.toml", &[])
}

#[test]
fn show_run_and_diff_use_the_incident_that_rehearse_plays() {
    let sandbox = sandbox();
    let incident = sandbox.path("crash.toml");
    let ours = sandbox.path("ours.toml");
    let set = ["producer.app.config.linger.ms=40".to_owned()];
    let mut faults = Vec::new();
    for seed in 1..=3 {
        let rehearsed = own_cluster::open(&Source::Path(incident.clone()), &ours, Some(seed), &set);
        let rehearsed = rehearsed.unwrap().config.clone();
        let arguments = format!("crash.toml --on ours.toml --seed {seed} --set {}", set[0]);
        assert_eq!(shown(&sandbox, &arguments).config, rehearsed);
        let digest = |line: &str| {
            let line = format!("{line} --format json --replay-budget 0");
            sandbox.run(&line, 0).json()["digest"].clone()
        };
        assert_eq!(digest(&arguments), digest("run shown.toml"));
        assert_eq!(
            shown(&sandbox, &format!("{arguments} --merged")).config,
            rehearsed
        );
        faults.push(rehearsed.timeline.clone());
    }
    assert!(faults.iter().any(|it| *it != faults[0]));
    sandbox
        .run(
            "diff crash.toml --on ours.toml --b producer.app.config.acks=1",
            1,
        )
        .has("crash-on-ours");
    let secret = format!("--set producer.app.config.ssl.key.password={SECRET}");
    sandbox.run(&format!("show crash.toml --on ours.toml {secret}"), 0);
}

#[test]
fn shot_and_record_name_the_cluster_and_keep_their_inputs() {
    let sandbox = sandbox();
    sandbox
        .run("shot crash.toml --on ours.toml --at 8s", 0)
        .has("crash-on-ours");
    sandbox
        .run("record crash.toml --on ours.toml --to 1s --fps 5", 0)
        .has("crash-on-ours");
    for input in ["crash.toml", "ours.toml"] {
        sandbox
            .run(
                &format!("shot crash.toml --on ours.toml --format txt -o {input}"),
                2,
            )
            .has("would be overwritten");
    }
}

#[test]
fn a_setting_that_avoids_the_incident_can_be_tried() {
    sandbox()
        .run(
            "run crash.toml --on ours.toml --set producer.app.config.acks=1",
            0,
        )
        .has("without your overrides; with them, it needs a producer with acks=all")
        .has("crash-on-ours: A crash");
}

#[test]
fn a_file_in_an_override_is_found_beside_the_cluster() {
    let sandbox = sandbox();
    std::fs::create_dir(sandbox.path("team")).unwrap();
    sandbox.write("team/ours.toml", OURS);
    sandbox.write("team/next.properties", "linger.ms=77");
    let set = "--set producer.app.config-file=next.properties";
    sandbox
        .run(
            &format!("show crash.toml --on team/ours.toml --merged {set}"),
            0,
        )
        .has(r#""linger.ms" = "77""#);
}

#[test]
fn a_lesson_moves_its_faults_and_nothing_that_describes_them() {
    let sandbox = sandbox();
    let text = sandbox.run("show unclean --on ours.toml --seed 1", 0).out;
    let moved: toml::Table = text.parse().unwrap();
    let commands = moved["timeline"].as_array().unwrap().iter();
    let words: Vec<Vec<_>> = commands
        .map(|it| it["do"].as_str().unwrap().split(' ').collect())
        .collect();
    // The broker that is cut off from two others is the one that is then killed.
    assert_eq!([words[0][2], words[1][2]], [words[2][2]; 2]);
    assert!(words[0][3] != words[1][3] && words[..2].iter().all(|it| it[2] != it[3]));
    assert_eq!(moved["narration"].as_array().map(Vec::len), Some(0));
    let report = sandbox.run(
        "five-minutes-cut --on ours.toml --format json --replay-budget 0",
        1,
    );
    let report = report.has("only the timeline").json();
    assert_eq!(report["title"], "The faults of five-minutes-cut, on ours");
    let expectations = report["expectations"].as_array().unwrap();
    assert_eq!(expectations.len(), 1);
    assert_eq!(expectations[0]["name"], "nothing fails");
}

#[test]
fn a_scenario_that_cannot_move_is_refused_or_skipped_with_the_reason() {
    let sandbox = sandbox();
    for (line, reason) in [
        ("run hot-key", "has no fault to move"),
        ("shot zombie", "script"),
        ("show grow-3-to-4", "already has 4 partition"),
        (
            "record fighting-replicas",
            "it needs a transactional producer",
        ),
        (
            "diff crash.toml hot-key",
            "`hot-key` does not apply to ours.toml",
        ),
        ("sweep expired-credentials", "SASL"),
        ("alerts builtin hot-key zombie", "`zombie` does not apply"),
        ("run unclean --variant 2", "only a rehearsal has variants"),
        ("run", "need a scenario"),
    ] {
        let printed = sandbox.run(&format!("{line} --on ours.toml"), 2);
        assert_eq!(printed.has(reason).out, "");
    }
    let several = "crash.toml hot-key --on ours.toml --format json";
    let report = sandbox.run(&format!("run {several}"), 0);
    let report = report.has("skipped: `hot-key` does not apply").json();
    assert_eq!(report["runs"].as_array().map(Vec::len), Some(1));
    let junit = sandbox.run(&format!("run {}", several.replace("json", "junit")), 0);
    junit
        .has("<skipped message=\"`hot-key` does not apply")
        .has("errors=\"0\"");
    let rules = "groups: [{ name: ours, rules: [{ alert: Gone, expr: up == 0 }] }]";
    sandbox.write("rules.yml", rules);
    let report = sandbox
        .run(&format!("alerts rules.yml {several}"), 0)
        .json();
    assert_eq!(report["incidents"][0]["scenario"], "crash-on-ours");
    assert_eq!(report["incidents"][0]["alerts"][0]["alert"], "Gone");
    assert_eq!(report["skipped"][0]["scenario"], "hot-key");
}

#[test]
fn sweep_results_belong_to_one_cluster_in_any_folder() {
    let first = sandbox();
    let second = sandbox();
    let sweep = "sweep crash.toml --on ours.toml --vary topic.bookings.config.min.insync.replicas=2,3 \
        --set producer.app.config.delivery.timeout.ms=31000";
    first.run(&format!("{sweep} --shard 1/2 --results 1.jsonl"), 0);
    second.run(&format!("{sweep} --shard 2/2 --results 2.jsonl"), 0);
    second.write("1.jsonl", first.read("1.jsonl"));
    let report = second.run("merge 1.jsonl 2.jsonl --format json", 0).json();
    // Two replicas are left, which is enough only for min.insync.replicas=2.
    assert_eq!(report["cells"][0]["status"], "held");
    assert_eq!(report["cells"][1]["status"], "failed");
    second.write("ours.toml", OURS.replace("rate = 4", "rate = 5"));
    second
        .run(&format!("{sweep} --shard 2/2 --results 2.jsonl"), 2)
        .has("files differ");
    second.run(&format!("{sweep} --shard 2/2 --results 3.jsonl"), 0);
    second.run("merge 1.jsonl 3.jsonl", 2).has("files differ");
}
