//! A runbook or an attempt is judged by the harm that it does, and not by its commands.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

use serde_json::Value;

use crate::support::sandbox::Sandbox;

const CLUSTER: &str = r#"
scenario = { title = "Shop", duration = "300s", sample = "1s" }
cluster = { brokers = 3, disk-size = "100MB" }
topic = [{ name = "orders", partitions = 3, replication-factor = 3, config.min.insync.replicas = 2 }]
consumer = [{ group = "billing", topic = "orders" }]

[[producer]]
name = "shop"
config = { delivery.timeout.ms = 10000, request.timeout.ms = 5000 }
load = [{ topic = "orders", rate = 5, value.bytes = 500 }]
"#;
/// The cut heals after 30 s, which wins the incident.
const INCIDENT: &str = r#"
timeline = [{ at = "5s", do = "link cut shop 2 --for 30s" }]
alert = [{ name = "Page", expr = "vector(time() % 3600) >= 20" }]
prometheus = { scrape-interval = "5s", evaluation-interval = "5s" }
victory = [{ metric = "producer.shop.kdrill-longest-wait-ms", below = 1000, for = "10s" }]
"#;
const NO_FAILURE: &str = "expect = [{ no = ['failed', 'refused'] }]";
const ROLLING: &str = "for n in 1 2 3; do broker restart $n; sleep 40; done";
const TOO_LARGE: &str = "topic config orders max.message.bytes=100";

fn sandbox(tables: &str) -> Sandbox {
    let sandbox = Sandbox::empty();
    sandbox.write("s.toml", [tables, CLUSTER].join("\n"));
    sandbox
}

fn with_solution(line: &str) -> String {
    format!("{INCIDENT}rehearsal = {{ briefing = 'b', cause = 'c', solution = ['{line}'] }}")
}

#[track_caller]
fn runbook(tables: &str, lines: &str, flags: &str, code: i32) -> Value {
    let sandbox = sandbox(tables);
    sandbox.write("r.md", format!("```sh\n{lines}\n```\n"));
    let line = format!("runbook r.md s.toml --format json {flags}");
    sandbox.run(&line, code).json()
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

fn handover_points(lines: &[(u32, &str)]) -> u64 {
    let debrief = attempt(INCIDENT, lines);
    let rows = debrief["handover"].as_array().unwrap().iter();
    rows.map(|it| it["points"].as_u64().unwrap()).sum()
}

#[test]
fn maintenance_fails_by_an_outage_a_loss_or_the_trouble_that_it_leaves() {
    for (lines, harm) in [
        (
            "kubectl delete pod -l app=kafka",
            "3 partitions went offline",
        ),
        (
            "broker restart 1\nbroker restart 2",
            "fell below min.insync",
        ),
        (
            "topic config orders min.insync.replicas=3\nbroker restart 1",
            "fell below min.insync",
        ),
        (
            "kafka-topics.sh --delete --topic orders",
            "was deleted with",
        ),
        ("topic config orders retention.ms=1000", "cleanup deletes"),
        (TOO_LARGE, "still fails at the end"),
        ("kubectl scale deploy/shop --replicas=0", "is left stopped"),
        (
            "kubectl scale deploy/billing --replicas=0",
            "further behind",
        ),
        ("broker stop 3", "broker 3 is left down"),
    ] {
        let report = runbook("", lines, "", 1);
        assert!(report["harm"].to_string().contains(harm), "{report:#}");
    }
}

#[test]
fn careful_maintenance_passes_with_its_summary_and_handover() {
    for lines in [
        ROLLING,
        "synced() {\n  while true; do\n    n=$(kafka-topics.sh --describe --under-replicated-partitions | wc -l)\n    \
         if [ $n -eq 0 ]; then return; fi\n    sleep 5\n  done\n}\n\
         for n in 1 2 3; do broker restart $n; sleep 10; synced; done",
        "kubectl rollout restart deploy/shop",
        "topic config orders segment.ms=600000",
    ] {
        let report = runbook(NO_FAILURE, lines, "--strict", 0);
        assert_eq!(report["summary"]["delivery"]["records_failed"], 0);
        assert_eq!(report["expectations"][0]["outcome"], "held");
        assert_eq!(report["handover"][0]["points"], 0, "{report:#}");
    }
}

#[test]
fn records_that_failed_for_a_time_break_an_expectation() {
    let lines = format!("{TOO_LARGE}\nsleep 5\ntopic config orders max.message.bytes=1048588");
    let report = runbook(NO_FAILURE, &lines, "", 1);
    assert_eq!(report["expectations"][0]["is_caused_by_runbook"], true);
}

#[test]
fn harm_that_happens_anyway_or_with_the_solution_is_not_the_runbooks() {
    let report = runbook(&[INCIDENT, NO_FAILURE].concat(), "logs shop", "--strict", 0);
    assert_eq!(report["expectations"][0]["outcome"], "failed");

    let all = "broker restart *";
    let solution = with_solution(&format!("at page+30s {all}"));
    runbook(INCIDENT, all, "--pause 30s", 1);
    runbook(&solution, all, "--pause 30s", 0);
}

#[test]
fn an_unplayed_line_leaves_the_result_open_only_if_it_could_change_something() {
    for (line, code) in [
        ("ping <broker-ip>", 0),
        ("kubectl port-forward svc/prometheus 9090:9090", 0),
        ("docker start <broker>", 3),
        ("./drain.sh", 3),
        ("./drain.sh # kdrill: skip", 0),
    ] {
        runbook("", &format!("{line}\nlogs shop"), "", code);
    }
    // The script may be the wait that makes the restarts safe.
    runbook("", "broker restart 1\n./wait.sh\nbroker restart 2", "", 3);
    runbook("", "broker restart 1\nbroker restart 2\n./wait.sh", "", 1);
}

#[test]
fn a_disruption_costs_the_same_however_it_is_typed() {
    let each = |times: [u32; 3]| {
        let commands = ["broker restart 1", "broker restart 2", "broker restart 3"];
        handover_points(&times.into_iter().zip(commands).collect::<Vec<_>>())
    };
    assert_eq!(each([30, 70, 110]), 15);
    assert_eq!(handover_points(&[(30, ROLLING)]), 15);

    // 30, and 10 each for all partitions below their minimum and offline.
    assert_eq!(each([30, 31, 32]), 50);
    assert_eq!(handover_points(&[(30, "broker restart *")]), 50);
    assert_eq!(each([30, 31, 110]), 40);
}

#[test]
fn starting_dead_brokers_together_is_free() {
    let incident = INCIDENT.replace("link cut shop 2 --for 30s", "broker kill 1,2");
    let debrief = attempt(&incident, &[(1, "broker restart 1,2")]);
    assert_eq!(debrief["verdict"], "won");
    assert_eq!(debrief["mistakes"], serde_json::json!([]));
    assert_eq!(debrief["summary"]["delivery"]["mark"], "problem");
}

#[test]
fn an_alternative_with_the_same_effect_is_no_mistake() {
    let by_size = with_solution("at page+1s topic config orders retention.bytes=1000");
    let unverified = "transaction.partition.verification.enable";
    let earlier = format!(
        "\"link cut shop 2 --for 30s\" }}, {{ at = \"0s\", do = \"broker config * {unverified}=false\", routine = true"
    );
    let full_disk = "kubelet_volume_stats_used_bytes > 20000";
    for (incident, line) in [
        (by_size, "topic config orders retention.ms=1000"),
        (
            INCIDENT.replace("\"link cut shop 2 --for 30s\"", &earlier),
            &format!("kafka-configs.sh --alter --broker-defaults --delete-config {unverified}"),
        ),
        (
            INCIDENT.replace("vector(time() % 3600) >= 20", full_disk),
            "escalate storage kafka-1",
        ),
    ] {
        let debrief = attempt(&incident, &[(1, line)]);
        assert_eq!(debrief["mistakes"], serde_json::json!([]), "{line}");
    }

    for line in [
        "topic config orders retention.ms=60000",
        "escalate storage kafka-1",
    ] {
        assert!(
            attempt(INCIDENT, &[(1, line)])["mistakes"][0].is_string(),
            "{line}"
        );
    }
}

#[test]
fn a_faulty_quota_can_be_raised_in_stages() {
    let quota = |it| {
        format!("kafka-configs.sh --alter --client-defaults --add-config producer_byte_rate={it}")
    };
    let incident = INCIDENT.replace("link cut shop 2 --for 30s", &quota(100));
    let debrief = attempt(&incident, &[(1, &quota(100_000)), (5, &quota(900_000))]);
    assert_eq!(debrief["mistakes"], serde_json::json!([]));
}

#[test]
fn a_team_claims_only_a_repair_that_took_effect() {
    let reply = |faults: &str| {
        let incident = INCIDENT.replace("link cut shop 2 --for 30s", faults);
        let lines = [(1, "escalate platform"), (100, "logs shop")];
        attempt(&incident, &lines)["replies"].to_string()
    };
    assert!(reply("broker kill 2").contains("We have repaired that"));

    let again = "broker kill 2\" }, { at = \"85s\", do = \"broker kill 2";
    assert!(reply(again).contains("it has not worked so far"));
}

#[test]
fn a_solution_can_inspect_a_brokers_disk_by_its_id() {
    let debrief = attempt(INCIDENT, &[(1, "df 2"), (2, "iostat 2"), (3, "du 2")]);
    assert_eq!(debrief["failures"], serde_json::json!([]));
}

#[test]
fn a_sleep_lasts_its_whole_time_although_the_incident_is_won_meanwhile() {
    let report = runbook(INCIDENT, "sleep 200\ndate", "", 0);
    let [sleep, date] = [0, 1].map(|it| report["lines"][it]["at_seconds"].as_f64().unwrap());
    assert!(report["incident"]["resolved_seconds"].as_f64().unwrap() < sleep + 60.0);
    // Two seconds pass between the commands of a block.
    assert_eq!((date - sleep) as u64, 200 + 2);
}

#[test]
fn a_restart_that_hides_a_fault_until_the_leaders_return_resolves_nothing() {
    let lasting = INCIDENT.replace("link cut shop 2 --for 30s", "link delay shop 2 2s");
    let flags = "--set duration=600s --set key.uniform=100";
    let hidden = runbook(&lasting, "broker restart 2", flags, 1);
    assert!(
        hidden["incident"]["text"]
            .to_string()
            .contains("broken again"),
        "{hidden:#}"
    );

    runbook(
        &lasting,
        "broker restart 2\nescalate network broker 2",
        flags,
        0,
    );
}

#[test]
fn a_runbook_that_passes_still_names_its_costs_and_untested_settings() {
    for (lines, remark) in [
        (
            "kubectl scale deploy/shop --replicas=0\nsleep 90\nkubectl scale deploy/shop --replicas=1",
            "kept from sending",
        ),
        (
            "kafka-configs.sh --alter --broker-defaults --add-config log.cleaner.threads=2",
            "`log.cleaner.threads` is not simulated",
        ),
        (ROLLING, "[]"),
    ] {
        let remarks = runbook("", lines, "", 0)["remarks"].to_string();
        assert!(remarks.contains(remark), "{lines}: {remarks}");
    }
}

#[test]
fn killing_a_broker_that_could_shut_down_costs_a_disruption() {
    let [stopped, killed] = ["systemctl stop kafka", "pkill -9 -f kafka.Kafka"]
        .map(|it| handover_points(&[(1, &format!("ssh kafka-2 {it}"))]));
    assert_eq!(killed, stopped + 15);
}
