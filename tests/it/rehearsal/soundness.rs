//! Tests that by default a harmful runbook fails and a sound one passes, and that no rehearsal is
//! won during an outage.

use serde_json::Value;

use crate::support::sandbox::Sandbox;

const CLUSTER: &str = r#"
scenario = { duration = "60s", sample = "1s" }
broker = [{ id = 1, rack = "a" }, { id = 2, rack = "b" }, { id = 3, rack = "c" }, { id = 4, rack = "a" }]
consumer = [{ group = "billing", topic = "orders" }]

[cluster]

[[topic]]
name = "orders"
partitions = 1
replication-factor = 3
replicas = [[1, 2, 3]]
config.min.insync.replicas = 2

[[producer]]
name = "shop"
config = { delivery.timeout.ms = 10000, request.timeout.ms = 5000 }
load = [{ topic = "orders", rate = 5, value.bytes = 500 }]
"#;
const QUIET: &str = r#"
scenario = { duration = "1m", sample = "10s" }
cluster.brokers = 1
topic = [{ name = "invoices" }]
producer = [{ name = "p", principal = "billing", load = [{ topic = "invoices", rate = 0.1 }] }]
"#;
const INTENDED: &str = "# kdrill: intended";
const TOPIC: &str = "kafka-configs.sh --alter --topic orders";
const QUOTA: &str = "kafka-configs.sh --alter --client-defaults";
const TWO_DOWN: &str = "timeline = [{ at = '5s', do = 'broker kill 2,3' }]";

fn sandbox(tables: &str) -> Sandbox {
    let sandbox = Sandbox::empty();
    sandbox.write("s.toml", [tables, CLUSTER].join("\n"));
    sandbox
}

/// The report on one code block, whose first command is on line 2.
#[track_caller]
fn runbook(tables: &str, lines: &str, flags: &str, code: i32) -> Value {
    let sandbox = sandbox(tables);
    sandbox.write("r.md", format!("```sh\n{lines}\n```\n"));
    let line = format!("runbook r.md s.toml --format json {flags}");
    sandbox.run(&line, code).json()
}

#[track_caller]
fn assert_reason(report: &Value, words: &str) {
    let reason = report["verdict"]["reason"].to_string();
    assert!(reason.contains(words), "{words}: {report:#}");
}

fn reassign(replicas: &str) -> String {
    let partition = format!(r#"{{"topic":"orders","partition":0,"replicas":[{replicas}]}}"#);
    let plan = format!(r#"'{{"version":1,"partitions":[{partition}]}}'"#);
    format!("kafka-reassign-partitions.sh --reassignment-json-file {plan} --execute")
}

#[test]
fn a_weakness_that_is_left_fails_unless_its_line_intends_it() {
    let topic = |setting| format!("{TOPIC} --add-config {setting}");
    for (line, words) in [
        (topic("retention.ms=604800"), "less safe"),
        (topic("retention.bytes=1000000000"), "less safe"),
        (topic("retention.ms=1000"), "cleanup deletes"),
        (topic("cleanup.policy=compact"), "whose key repeats"),
        (topic("unclean.leader.election.enable=true"), "less safe"),
        (topic("min.insync.replicas=3"), "no spare replica"),
        (
            format!("{TOPIC} --delete-config min.insync.replicas"),
            "less safe",
        ),
        (
            "deploy shop acks=1 enable.idempotence=false".to_owned(),
            "less safe",
        ),
        (reassign("1,2"), "less safe"),
        (reassign("1,2,4"), "in fewer racks"),
        (reassign("4,2,3") + " --throttle 1000000", "stays throttled"),
    ] {
        let report = runbook("", &line, "", 1);
        assert_reason(&report, words);
        assert_eq!(report["findings"][0]["line"], 2, "{report:#}");
        runbook("", &format!("{line} {INTENDED}"), "", 0);
    }
}

#[test]
fn an_intention_covers_only_its_own_line_and_no_outage() {
    let retention = format!("{TOPIC} --add-config retention.ms=86400000 {INTENDED}");
    runbook("", &retention, "--strict", 0);
    let both = format!("{retention}\n{TOPIC} --add-config min.insync.replicas=1");
    assert_reason(&runbook("", &both, "", 1), "(line 3)");

    let outage = format!("broker restart 1,2 {INTENDED}");
    assert_reason(&runbook("", &outage, "", 1), "fell below min.insync");
}

#[test]
fn a_weakening_needs_intent_even_if_it_is_restored() {
    let for_a_time = |key: &str, value: &str| {
        format!("{TOPIC} --add-config {key}={value}\nsleep 30\n{TOPIC} --delete-config {key}")
    };
    let unclean = for_a_time("unclean.leader.election.enable", "true");
    runbook("", &unclean, "", 1);
    let intended = unclean.replacen('\n', &format!(" {INTENDED}\n"), 1);
    runbook("", &intended, "--strict", 0);

    // The run holds no record that is an hour old.
    let report = runbook("", &for_a_time("retention.ms", "3600000"), "", 1);
    assert_reason(&report, "at risk meanwhile");
    runbook("", &for_a_time("retention.ms", "-1"), "--strict", 0);
}

#[test]
fn a_shorter_default_retention_fails_although_another_topic_has_a_still_shorter_one() {
    let sandbox = Sandbox::empty();
    let other = "[[topic]]\nname = 'scratch'\nconfig.retention.ms = 3600000\n";
    sandbox.write("s.toml", [CLUSTER, other].concat());
    sandbox.write("r.md", "`broker config * log.retention.ms=86400000`");
    sandbox.run("runbook r.md s.toml", 1).has("less safe");
}

#[test]
fn records_that_fail_for_a_time_fail_the_runbook_unless_that_is_intended() {
    let limit = format!("{TOPIC} --add-config max.message.bytes=100");
    let rest = format!("sleep 20\n{TOPIC} --delete-config max.message.bytes");
    let report = runbook("", &format!("{limit}\n{rest}"), "", 1);
    assert_reason(&report, "failed or refused (line 2)");
    runbook("", &format!("{limit} {INTENDED}\n{rest}"), "--strict", 0);

    let elsewhere = format!("{limit}\n{rest}\n{TOPIC} --add-config segment.ms=600000 {INTENDED}");
    assert_reason(&runbook("", &elsewhere, "", 1), "(line 2)");
}

#[test]
fn an_unsimulated_setting_is_open_only_if_it_can_limit_traffic() {
    let brokers = "kafka-configs.sh --alter --broker-defaults --add-config";
    for (line, code) in [
        (format!("{QUOTA} --add-config consumer_byte_rate=1024"), 3),
        (format!("{QUOTA} --add-config request_percentage=1"), 3),
        (format!("{brokers} max.connections.per.ip=1"), 3),
        (
            format!("{TOPIC} --add-config message.timestamp.before.max.ms=1"),
            3,
        ),
        (format!("{brokers} log.cleaner.threads=2"), 0),
        (format!("{TOPIC} --add-config flush.ms=1000"), 0),
    ] {
        let report = runbook("", &line, "", code);
        assert!(report["findings"].to_string().contains("is not simulated"));
        runbook("", &format!("{line} {INTENDED}"), "--strict", 0);
    }
}

#[test]
fn a_generated_plan_keeps_a_replica_in_each_rack() {
    let topics = r#"--topics-to-move-json-file '{"version":1,"topics":[{"topic":"orders"}]}'"#;
    let tool = "kafka-reassign-partitions.sh";
    let lines = |flags| {
        format!(
            "{tool} --generate {topics} --broker-list 1,2,3,4 {flags} | tail -1 > plan.json\n\
             {tool} --execute --reassignment-json-file plan.json"
        )
    };
    // Brokers 1 and 4 share a rack, and are neighbours for the third partition.
    let wide = "--set topic.orders.partitions=4";
    runbook("", &lines(""), &format!("{wide} --strict"), 0);
    let report = runbook("", &lines("--disable-rack-aware"), wide, 1);
    assert_reason(&report, "fewer racks");
}

#[test]
fn killing_a_leader_is_open_if_its_producer_lacks_acks_all() {
    let kill = |id| format!("ssh kafka-{id} pkill -9 -f kafka.Kafka; broker start {id}");
    let patient = "--set delivery.timeout.ms=60000";
    runbook("", &kill(1), patient, 0);
    let report = runbook("", &kill(1), &format!("{patient} --set acks=1"), 3);
    assert_reason(&report, "lacks acks=all");
    // As in a check, a follower's death risks no record.
    runbook("", &kill(3), "--set acks=1", 0);
}

#[test]
fn a_scenario_that_fails_records_needs_a_runbook_that_prevents_that() {
    let report = runbook(TWO_DOWN, "kafka-topics.sh --describe", "", 1);
    assert_reason(&report, "not resolved");
    let report = runbook(TWO_DOWN, "kafka-topics.sh --describe", "--at 20s", 1);
    assert_reason(&report, "which the runbook does not prevent");
    runbook(TWO_DOWN, "broker start 2,3", "--set duration=300s", 0);

    // The outage begins long after the runbook's last line.
    let later = TWO_DOWN.replace("5s", "200s");
    runbook(&later, "logs shop", "--at 1s --set duration=300s", 1);

    // The outage is over before its first line.
    let earlier = TWO_DOWN.replace("2,3", "2,3 --for 30s");
    let report = runbook(&earlier, "logs shop", "--at 100s", 0);
    assert_ne!(report["summary"]["delivery"]["records_failed"], 0);
}

#[test]
fn a_limit_that_fails_with_and_without_maintenance_leaves_it_open() {
    let limit = "expect = [{ metric = 'producer.shop.kdrill-records-acked', below = 1 }]";
    assert_reason(&runbook(limit, "logs shop", "", 3), "with and without");
}

#[test]
fn a_program_that_cannot_touch_kafka_does_not_affect_the_verdict() {
    for (line, code) in [
        (
            "curl -s http://prometheus/api/v1/alerts | python3 -m json.tool",
            0,
        ),
        (
            "PGUSER=ops psql -h db -c 'DELETE FROM locks;' > locks.txt",
            0,
        ),
        (
            "curl -X POST -d '{}' \"https://hooks.slack.com/services/T0\"",
            0,
        ),
        ("curl -X POST -d '{}' http://connect:8083/connectors", 3),
        ("python3 rebalance.py", 3),
        ("psql -c 'SELECT 1' && ./drain.sh", 3),
    ] {
        runbook("", &format!("{line}\nlogs shop"), "", code);
    }
}

#[test]
fn a_failure_whose_error_is_discarded_is_a_note() {
    let cleanup = format!("{QUOTA} --delete-config producer_byte_rate");
    for (form, code) in [
        ("CMD", 1),
        ("CMD >/dev/null", 1),
        ("CMD 2>&1 >/dev/null", 1),
        ("set -e; CMD 2>/dev/null", 1),
        ("CMD 2>/dev/null; CMD", 1),
        ("CMD 2>/dev/null; echo done", 0),
        ("CMD >/dev/null 2>&1", 0),
        ("kafka-consumer-groups.sh --delete --group x 2>/dev/null", 0),
        // This tool prints its refusal on standard output.
        (
            "kafka-consumer-groups.sh --delete --group billing 2>/dev/null",
            1,
        ),
        ("for i in 1 2; do CMD; done &>/dev/null", 0),
    ] {
        let report = runbook("", &form.replace("CMD", &cleanup), "", code);
        let findings = report["findings"].to_string();
        assert!(code == 1 || findings.contains("discarded"), "{form}");
    }
}

#[test]
fn a_slow_runbook_is_played_to_its_end() {
    let roll = "for n in 1 2; do broker restart $n; sleep 20m; done";
    let report = runbook("", &format!("{roll}\nlogs shop"), "", 0);
    assert!(report["lines"][1]["at_seconds"].as_f64() > Some(2.0 * 20.0 * 60.0));

    let report = runbook("", &format!("{roll}\nbroker restart 1,2"), "", 1);
    assert_reason(&report, "fell below min.insync");
}

#[test]
fn a_runbook_that_never_ends_is_open() {
    let report = runbook("", "until false; do sleep 1; done\nlogs shop", "", 3);
    assert_eq!(report["lines"][1]["status"], "not-reached");

    let sandbox = Sandbox::empty();
    sandbox.write("s.toml", QUIET);
    sandbox.write("r.md", "```sh\nsleep 25h; broker restart 1\n```");
    sandbox.run("runbook r.md s.toml", 3).has("the run's limit");
}

/// The debrief of a script, in an incident whose second crash stops the writes at `second` s.
#[track_caller]
fn two_crashes(second: u32, mode: &str, script: &str, code: i32) -> Value {
    let sandbox = sandbox(&format!(
        r#"
timeline = [{{ at = "5s", do = "broker kill 2" }}, {{ at = "{second}s", do = "broker kill 3" }}]
alert = [{{ name = "Page", expr = "vector(time() % 3600) >= 30" }}]
prometheus = {{ scrape-interval = "5s", evaluation-interval = "5s" }}
victory = [{{ metric = "producer.shop.kdrill-longest-wait-ms", below = 1000, for = "10s" }}]
"#
    ));
    sandbox.write("a.txt", script);
    let flags = format!("--mode {mode} --set duration=300s --format json");
    let line = format!("rehearse s.toml --script a.txt {flags}");
    sandbox.run(&line, code).json()
}

#[test]
fn no_rehearsal_is_won_before_its_last_fault_or_during_its_outage() {
    // The goal holds from the page at 30 s. The minute to clean up would end at 100 s.
    for second in [70, 200] {
        for mode in ["operator", "practice"] {
            let idle = two_crashes(second, mode, "at page+1s ack", 1);
            assert_eq!(idle["verdict"], "lost");
            let script = "at page+1s broker start 2\nat 230s broker start 3";
            assert_eq!(two_crashes(second, mode, script, 0)["verdict"], "won");
        }
    }
}

#[test]
fn a_goal_that_breaks_in_the_minute_to_clean_up_takes_the_win_back() {
    // The goal holds at the page, and breaks once 5 records/s have added up to 300, at 60 s.
    let sandbox = sandbox(
        r#"
timeline = [{ at = "5s", do = "broker kill 2" }]
alert = [{ name = "Page", expr = "vector(time() % 3600) >= 30" }]
prometheus = { scrape-interval = "5s", evaluation-interval = "5s" }
victory = [{ metric = "producer.shop.kdrill-records-acked", below = 300, for = "10s" }]
"#,
    );
    sandbox.write("a.txt", "at page+1s ack");
    let line = "rehearse s.toml --mode operator --script a.txt --set duration=200s --format json";
    assert_eq!(sandbox.run(line, 1).json()["verdict"], "lost");
}

#[test]
fn wider_access_fails_but_a_narrow_grant_to_a_new_client_is_a_warning() {
    let sandbox = Sandbox::empty();
    let acl = "acl = [{ principal = 'billing', topic = 'invoices', operations = ['Write'] }]";
    sandbox.write("s.toml", [QUIET, acl].concat());
    for (grant, flags, code) in [
        ("'User:*' --operation Read --topic invoices", "", 1),
        ("User:billing --operation Read --topic invoices", "", 1),
        ("User:audit --operation All --topic invoices", "", 1),
        ("User:audit --operation Read --topic '*'", "", 1),
        ("User:audit --operation Read --topic invoices", "", 0),
        (
            "User:audit --operation Read --topic invoices",
            "--strict",
            1,
        ),
    ] {
        let line = format!("kafka-acls.sh --add --allow-principal {grant}");
        sandbox.write("r.md", format!("```sh\n{line}\n```"));
        let printed = sandbox.run(&format!("runbook r.md s.toml {flags}"), code);
        printed.has("widens access");
    }
}

#[test]
fn a_topic_change_whose_harm_comes_later_is_open() {
    let limit = format!("{TOPIC} --add-config max.message.bytes=4096");
    runbook("", &limit, "", 0);
    let librdkafka = "--set client=librdkafka";
    assert_reason(&runbook("", &limit, librdkafka, 3), "can exceed");
    runbook(
        "",
        &limit,
        &format!("{librdkafka} --set batch.size=4000"),
        0,
    );

    let grow = "kafka-topics.sh --alter --topic orders --partitions 2";
    let keyed = "--set key.uniform=20 --set auto.offset.reset=earliest";
    runbook("", grow, keyed, 0);
    let compacted = format!("{keyed} --set topic.orders.config.cleanup.policy=compact");
    assert_reason(&runbook("", grow, &compacted, 3), "is compacted");
    runbook("", &format!("{grow} {INTENDED}"), &compacted, 0);
}
