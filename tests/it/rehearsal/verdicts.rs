//! Tests a runbook's verdict and findings, and the price of keeping records from being sent.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

use serde_json::Value;

use crate::support::sandbox::Sandbox;

const CLUSTER: &str = r#"
scenario = { title = "Shop", duration = "400s", sample = "1s" }
cluster = { brokers = 3 }
topic = [{ name = "orders", partitions = 2, replication-factor = 3, config.min.insync.replicas = 2 }]
producer = [{ name = "shop", load = [{ topic = "orders", rate = 10, value.bytes = 2000 }] }]
consumer = [{ group = "billing", topic = "orders", rate = 20, config.metadata.max.age.ms = 90000 }]
"#;
/// A release slows the group down, and a rollback repairs that.
const INCIDENT: &str = r#"
timeline = [{ at = "5s", do = "deploy billing rate=2" }]
alert = [{ name = "Page", expr = "vector(time() % 3600) >= 40" }]
prometheus = { scrape-interval = "5s", evaluation-interval = "5s" }
victory = [
  { metric = "consumer.billing.kdrill-unread", below = 30, for = "10s" },
  { name = "orders flow", metric = "producer.shop.kdrill-records-acked", increase-over = "10s", above = 50 },
]

[rehearsal]
briefing = "b"
cause = "c"
objective = { share = "99%", within = "2s" }
solution = ["at page+10s rollback billing"]
"#;
const GROW: &str = "kafka-topics.sh --alter --topic orders --partitions 6";
const RESTART_SHOP: &str = "kubectl rollout restart deploy/shop";
const STOP_SHOP: &str = "kubectl scale deploy/shop --replicas=0";
const START_SHOP: &str = "kubectl scale deploy/shop --replicas=1";
const RESET: &str =
    "kafka-consumer-groups.sh --reset-offsets --group billing --all-topics --to-current --execute";

fn sandbox(tables: &str) -> Sandbox {
    let sandbox = Sandbox::empty();
    sandbox.write("s.toml", [CLUSTER, tables].concat());
    sandbox
}

/// The report on one code block, whose first command is on line 2.
#[track_caller]
fn runbook(tables: &str, lines: &[&str], flags: &str, code: i32) -> Value {
    let sandbox = sandbox(tables);
    sandbox.write("r.md", format!("```sh\n{}\n```\n", lines.join("\n")));
    let report = sandbox
        .run(&format!("runbook r.md s.toml --format json {flags}"), code)
        .json();

    let result = ["passed", "failed", "", "open"][code as usize];
    assert_eq!(report["verdict"]["result"], result);
    report
}

fn reason(report: &Value) -> &str {
    report["verdict"]["reason"].as_str().unwrap()
}

/// The debrief of these lines, each of which follows its seconds after the page.
fn attempt(tables: &str, lines: &[(u32, &str)]) -> Value {
    let sandbox = sandbox(tables);
    let script = lines.iter().map(|(at, it)| format!("at page+{at}s {it}"));
    sandbox.write("a.txt", script.collect::<Vec<_>>().join("\n"));
    let line = "rehearse s.toml --mode operator --script a.txt --format json";
    let output = sandbox.command(line).output().unwrap();
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"))
}

#[test]
fn records_that_are_skipped_after_the_last_line_fail_the_line_that_added_partitions() {
    let report = runbook("", &["logs shop", GROW, RESTART_SHOP], "", 1);
    let skipped = &report["summary"]["consumers"]["offsets_skipped"];
    assert_eq!(
        reason(&report),
        format!("group billing skipped {skipped} records of the new partitions (line 3)")
    );

    let consumers_first = [
        GROW,
        "kubectl rollout restart deploy/billing",
        "kubectl rollout status deploy/billing",
        RESTART_SHOP,
    ];
    runbook("", &consumers_first, "--strict", 0);

    let earliest = "--strict --set consumer.billing.config.auto.offset.reset=earliest";
    let late = runbook("", &[GROW, RESTART_SHOP], earliest, 0);
    assert!(
        late["remarks"].to_string().contains("affects consumers"),
        "{late:#}"
    );
}

#[test]
fn a_race_for_new_partitions_is_open_even_if_the_group_wins_it() {
    // The group refreshes its metadata after 90 s, and the producer only after 300 s.
    let report = runbook("", &[GROW], "", 3);
    assert_eq!(report["summary"]["consumers"]["offsets_skipped"], 0);
    assert!(
        reason(&report).contains("skips records if a producer finds"),
        "{report:#}"
    );
}

#[test]
fn a_risk_is_named_with_its_line_and_fails_only_a_strict_test() {
    let plan =
        r#"'{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[3,2,1]}]}'"#;
    let reassign = format!("kafka-reassign-partitions.sh --reassignment-json-file {plan}");
    let throttled = format!("{reassign} --execute --throttle 1000000");
    for (line, risk) in [
        (
            "kafka-topics.sh --create --topic t --replication-factor 1",
            "no spare replica",
        ),
        (
            "ssh kafka-1 pkill -9 -f kafka.Kafka; broker start 1",
            "broker 1 was killed",
        ),
    ] {
        for (flags, code, field) in [("", 0, "remarks"), ("--strict", 1, "harm")] {
            let report = runbook("", &[line], flags, code);
            assert!(report[field][0].to_string().contains(risk), "{report:#}");
            assert!(reason(&report).contains("(line 2)"), "{report:#}");
        }
    }

    let verify = format!("{reassign} --verify");
    for lines in [
        &[throttled.as_str(), "sleep 20", &verify][..],
        &["kafka-topics.sh --create --topic t --replication-factor 3"],
        &["ssh kafka-1 pkill -f kafka.Kafka; broker start 1"],
        &[STOP_SHOP, "sleep 10", START_SHOP],
    ] {
        runbook("", lines, "--strict", 0);
    }
}

#[test]
fn a_maintenance_report_has_its_verdict_on_one_line_and_no_game_terms() {
    let sandbox = sandbox(r#"timeline = [{ at = "5s", do = "link cut shop * --for 20s" }]"#);
    sandbox.write(
        "r.md",
        "```sh\nfor n in 1; do\n  topic config orders retention.ms=1000\ndone\n```",
    );
    let printed = sandbox
        .run("runbook r.md s.toml", 1)
        .has("a problem without the runbook too");

    let verdict = printed
        .out
        .lines()
        .find(|it| it.starts_with("Verdict: failed, because "));
    assert!(
        verdict.is_some_and(|it| it.contains("(line 2)") && it.ends_with('.')),
        "{}",
        printed.out
    );
    for term in ["points", "victory", "the incident", "\\n"] {
        assert!(!printed.out.contains(term), "{term}:\n{}", printed.out);
    }
}

#[test]
fn a_refused_reset_fails_unless_a_retry_succeeds() {
    let stop = "kubectl scale deploy/billing --replicas=0";
    let start = "kubectl scale deploy/billing --replicas=1";
    let guarded = format!("{RESET} || exit 1");
    let report = runbook("", &[&guarded, "logs shop"], "", 1);
    assert_eq!(report["lines"][0]["status"], "failed");
    assert_eq!(report["lines"][1]["status"], "worked");

    runbook("", &[RESET, stop, "sleep 5", RESET, start], "--strict", 0);
    let retries = format!("while {RESET} | grep Error; do {stop}; sleep 5; done");
    runbook("", &[&retries, start], "--strict", 0);

    for lines in [
        [stop, "sleep 5", &guarded, start],
        ["set -e", stop, RESET, start],
    ] {
        let report = runbook("", &lines, "--strict", 0);
        assert!(report["findings"].to_string().contains("guards nothing"));
    }
}

#[test]
fn exit_and_set_e_end_their_block() {
    let outage = "broker stop 1,2";
    for (lines, code) in [
        (["set -e", "false", outage], 1),
        (["true", "true && exit 0", outage], 0),
    ] {
        let report = runbook("", &lines, "", code);
        assert_eq!(report["lines"][2]["status"], "skipped");
        assert_eq!(report["harm"], serde_json::json!([]));
    }

    let retry = format!("for i in 1 2; do kafka-topics.sh --list && break; done || {STOP_SHOP}");
    runbook("", &[&retry, "exit", "false", "logs shop"], "--strict", 0);
}

#[test]
fn unsupported_host_commands_leave_the_result_open_only_if_they_change_something() {
    let reads = [
        "docker system df",
        "ssh kafka-1 systemctl is-enabled kafka",
        "ssh kafka-1 ip addr",
        "ssh kafka-1 sudo iptables -L -n",
        "ssh kafka-1 find /var/log -name '*.gz'",
        "kubectl debug node/a -it --image=alpine",
        "kafka-console-producer.sh --topic orders",
        "logs shop",
    ];
    runbook("", &reads, "", 0);

    for change in [
        "docker system prune",
        "ssh kafka-1 systemctl disable kafka",
        "ssh kafka-1 ip link set eth0 down",
        "ssh kafka-1 sudo iptables -A INPUT -j DROP",
        "ssh kafka-1 find /var/log -delete",
        "kafka-console-consumer.sh --topic orders --group billing",
    ] {
        runbook("", &[change, "logs shop"], "", 3);
    }
}

#[test]
fn holding_back_a_healthy_producer_uses_the_error_budget() {
    let rollback = (10, "rollback billing");
    let reference = attempt(INCIDENT, &[rollback]);
    assert_eq!(reference["budget"]["bad"], 0);

    // Stopped from 5 s until 10 s after the start at 55 s, or at half its rate for 60 s.
    for (first, second, seconds) in [
        ((5, STOP_SHOP), (55, START_SHOP), 60),
        ((5, "deploy shop rate=5"), (65, "deploy shop rate=10"), 30),
    ] {
        let debrief = attempt(INCIDENT, &[first, rollback, second]);
        assert_eq!(
            debrief["handover"][0]["kind"], "unsent-records",
            "{debrief:#}"
        );
        assert!(debrief["score"].as_u64() < reference["score"].as_u64());

        // The pause is measured to one sample, which is a second of traffic.
        let bad = debrief["budget"]["bad"].as_u64().unwrap();
        assert!(bad.abs_diff(10 * seconds) <= 10, "{bad}");
    }

    let restart = attempt(INCIDENT, &[(5, STOP_SHOP), rollback, (15, START_SHOP)]);
    assert_eq!(restart["budget"]["bad"], 0);
    assert!(restart["score"].as_u64() < reference["score"].as_u64());
}

#[test]
fn a_pause_is_free_if_records_are_skipped_without_it() {
    let paused = [
        STOP_SHOP,
        GROW,
        "kubectl rollout restart deploy/billing",
        "sleep 40",
        START_SHOP,
    ];
    let needless = runbook("", &paused, "--strict", 1);
    assert!(
        reason(&needless).contains("kept from sending"),
        "{needless:#}"
    );

    // Without the pause, a producer that refreshes every second finds the partitions first.
    let eager = "--strict --set producer.shop.config.metadata.max.age.ms=1000";
    let report = runbook("", &paused, eager, 0);
    assert!(
        report["handover"].to_string().contains("protection"),
        "{report:#}"
    );
}

#[test]
fn stopping_the_culprit_is_free_unless_it_rules_out_a_goal() {
    let flood = r#"{ name = "job", start = "5s", load = [{ topic = "orders", rate = 30 }] }, "#;
    let with_job = |goal: &str| {
        let incident = INCIDENT
            .replace("deploy billing rate=2", "rate job 40")
            .replace("victory = [", &format!("victory = [{goal}"))
            .replace("rollback billing", "rate job 1");
        let sandbox = sandbox(&incident);
        let text = sandbox
            .read("s.toml")
            .replace("producer = [", &format!("producer = [{flood}"));
        sandbox.write("s.toml", text);
        sandbox.write("a.txt", "at page+1s kubectl scale deploy/job --replicas=0");
        sandbox
    };
    let line = "rehearse s.toml --mode operator --script a.txt";

    let printed = with_job("").run(line, 0).has("none (containment)");
    assert!(!printed.out.contains("error budget"), "{}", printed.out);

    let goal = r#"{ name = "job writes", metric = "producer.job.kdrill-records-acked", increase-over = "10s", above = 1 },"#;
    let printed = with_job(goal).run(line, 1).has("rules out the win");
    let opening = printed.out.split("## Summary").next().unwrap();
    assert!(opening.contains("Goal not met: job writes") && !printed.out.contains("containment"));
}

#[test]
fn a_replay_finds_the_line_that_does_the_harm() {
    let lines = [
        "topic config orders segment.ms=600000",
        "topic config orders max.message.bytes=100",
        "broker restart 1",
    ];
    let finding = &runbook("", &lines, "", 1)["findings"][0];
    assert_eq!(finding["line"], 3);
    assert!(
        finding["undo"]
            .to_string()
            .contains("--delete-config max.message.bytes")
    );
}

#[test]
fn a_recovery_that_comes_from_rejecting_records_excuses_nothing() {
    let incident = INCIDENT.replace("above = 50", "above = -1");
    let debrief = attempt(
        &incident,
        &[(1, "topic config orders max.message.bytes=100")],
    );
    assert_eq!(debrief["verdict"], "won");
    assert_eq!(debrief["handover"][0]["points"], 15, "{debrief:#}");
}

#[test]
fn a_new_partitioner_is_a_warning_about_moved_keys() {
    let keyed = "--set producer.shop.load.1.key.uniform=50";
    let report = runbook("", &["deploy shop partitioner.ignore.keys=true"], keyed, 0);
    assert!(reason(&report).contains("of the keys move"), "{report:#}");
    runbook(
        "",
        &["deploy shop linger.ms=10"],
        &format!("{keyed} --strict"),
        0,
    );
}

#[test]
fn one_groups_skipped_records_do_not_hide_another_groups() {
    // Nothing reads `orders` for `billing`, so its reset skips records. `audit` skips others,
    // because a stop has left it behind a retention that the runbook does not change.
    let sandbox = Sandbox::empty();
    let topic = r#"{ name = "log", partitions = 1, config = { retention.ms = 5000, segment.ms = 1000 } }, "#;
    let text = CLUSTER
        .replace(
            "brokers = 3",
            "brokers = 3, config.log.retention.check.interval.ms = 1000",
        )
        .replace("topic = [", &format!("topic = [{topic}"))
        .replace("load = [", r#"load = [{ topic = "log", rate = 10 }, "#)
        .replace(
            "consumer = [",
            r#"consumer = [{ group = "audit", topic = "log" }, "#,
        );
    sandbox.write("s.toml", text);
    let lines = [
        "kubectl scale deploy/billing deploy/audit --replicas=0",
        "sleep 40",
        &RESET.replace("--to-current", "--to-latest"),
        "kubectl scale deploy/billing deploy/audit --replicas=1",
    ];
    sandbox.write("r.md", format!("```sh\n{}\n```\n", lines.join("\n")));

    let report = sandbox.run("runbook r.md s.toml --format json", 1).json();
    let harm = report["harm"].as_array().unwrap();
    for group in ["billing", "audit"] {
        let own = harm.iter().filter(|it| it.to_string().contains(group));
        assert_eq!(own.count(), 1, "{harm:#?}");
    }
}

#[test]
fn an_incident_begins_with_its_first_fault_and_not_with_a_routine_change() {
    let routine = r#"timeline = [{ at = "1s", do = "rate shop 11", routine = true }, "#;
    let debrief = attempt(
        &INCIDENT.replace("timeline = [", routine),
        &[(10, "rollback billing")],
    );
    assert_eq!(debrief["times"]["begins"], 5.0);
}
