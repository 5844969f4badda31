//! Tests that `kdrill alerts` reports a rule it cannot fully evaluate as undecided, not as a catch,
//! a miss or a false alarm.

use serde_json::Value;

use super::sandbox;
use crate::support::sandbox::Sandbox;

/// Rules that kdrill cannot evaluate, or for which it lacks a series or a label.
const DOUBTFUL: [&str; 12] = [
    "our_metric > 0",
    "sin(up) > 0",
    "our_metric > 0 or up > 1",
    "absent(our_metric) or up > 1",
    r#"up{env="prod"} == 0"#,
    r#"absent(up{env="prod"})"#,
    "absent(librdkafka_msg_cnt)",
    r#"up == 0 unless on () up{env="prod"}"#,
    r#"(sum(up{env="prod"}) or vector(0)) < 3"#,
    "sum(up) < sum(up offset 1h)",
    "prod:up == 0",
    "prod:absent == 1",
];

/// `r.yml` has an alert `A0`, `A1` and so on for each expression.
fn with_alerts(exprs: &[&str]) -> Sandbox {
    let alerts = exprs.iter().enumerate();
    let alerts = alerts.map(|(index, expr)| format!("{{alert: A{index}, expr: '{expr}'}}"));
    let records = [
        r#"{record: "prod:up", expr: 'up{env="prod"}'}"#,
        r#"{record: "prod:absent", expr: 'absent(prod:up)'}"#,
        "{record: unused, expr: our_metric}",
    ];
    let rules: Vec<_> = alerts.chain(records.map(str::to_owned)).collect();
    let sandbox = sandbox();
    // The brackets close under their key, as PyYAML allows.
    let rules = rules.join(",\n");
    sandbox.write(
        "r.yml",
        format!("groups:\n- name: g\n  rules: [\n{rules}\n  ]\n"),
    );
    sandbox
}

fn is_empty(list: &Value) -> bool {
    list.as_array().expect("a list").is_empty()
}

#[test]
fn a_doubtful_rule_neither_catches_nor_misses_nor_raises_a_false_alarm() {
    let sandbox = with_alerts(&DOUBTFUL);
    let report = sandbox
        .run("alerts r.yml stop.toml --format json", 3)
        .json();
    assert!(report["passed"] == false && is_empty(&report["missed"]));
    assert_eq!(report["undecided"][0], "stop");
    let incident = &report["incidents"][0];
    assert!(is_empty(&incident["alerts"]), "{incident}");
    assert_eq!(
        incident["undecided"].as_array().unwrap().len(),
        DOUBTFUL.len()
    );
    for rule in report["rules"].as_array().unwrap() {
        assert!(is_empty(&rule["fires_when_healthy"]), "{rule}");
    }
    let text = sandbox.run("alerts r.yml stop.toml", 3);
    let text = text
        .has("Caught 0 of 1 incidents with the rules that could be tested")
        .has("No tested rule fired (0 of");
    assert!(!text.out.contains("NOT CAUGHT"));
    let junit = sandbox.run("alerts r.yml stop.toml --format junit", 3);
    assert!(!junit.has("No tested rule fired").out.contains("<failure"));
}

#[test]
fn a_range_longer_than_the_scraped_history_is_noted_in_the_report() {
    // Two samples are there only at the start of a run.
    let sandbox = with_alerts(&[
        "count_over_time(up[1h]) == 2",
        "avg_over_time(up[1h]) < 0.9",
    ]);
    let report = sandbox.run("alerts r.yml stop.toml", 3);
    report
        .has("its range of 1h reaches back")
        .has("its average of 1h reaches back");
}

#[test]
fn an_average_catches_an_incident_only_if_it_fires_with_a_full_range() {
    let sandbox = with_alerts(&["avg_over_time(up[10m]) < 0.7"]);
    sandbox
        .run("alerts r.yml stop.toml", 0)
        .has("A0 averages over 10m");

    // An outage of 60 s is three quarters of the first 80 s, but a tenth of 10 minutes.
    let outage = r#"--set 'timeline.1.do="broker stop 2 --for 60s"'"#;
    sandbox
        .run(&format!("alerts r.yml stop.toml {outage}"), 3)
        .has("its average of 10m reaches back");
}

#[test]
fn a_suggested_label_is_of_kafka_and_costs_no_rule_its_series() {
    let under_replicated = "kafka_server_replicamanager_underreplicatedpartitions";
    let of_job = format!(r#"{under_replicated}{{job="events"}} > 0"#);
    let of_env = |env| format!(r#"{under_replicated}{{env="{env}"}} > 0"#);
    let [prod, test] = ["prod", "test"].map(of_env);
    let cases: [(&[&str], &[&str]); 6] = [
        (&[r#"up{job="kafka"} == 0"#], &["job=kafka"]),
        (&[&of_job], &["job=events"]),
        (&[r#"up{job="mail"} == 0"#, r#"up{app="db"} == 0"#], &[]),
        (&[r#"up{job="kafka-connect",env="prod"} == 0"#], &[]),
        (&[r#"up{job="kafka-broker"} == 0"#, &of_job], &[]),
        (&[&prod, &test, &prod], &["env=prod"]),
    ];
    for (exprs, expected) in cases {
        let alerts = sandbox();
        let rules = exprs.iter().map(|it| format!("{{alert: A, expr: '{it}'}}"));
        let rules = rules.collect::<Vec<_>>().join(", ");
        alerts.write("r.yml", format!("groups: [{{name: g, rules: [{rules}]}}]"));
        let mut command = alerts.command("alerts r.yml stop.toml --naming jmx");
        let text = String::from_utf8(command.output().unwrap().stdout).unwrap();
        let flags = text.lines().filter_map(|it| it.strip_prefix("  --label "));
        assert!(text.contains("Rules without data"), "{text}");
        assert_eq!(flags.collect::<Vec<_>>(), expected, "{text}");
    }
}

#[test]
fn a_label_cannot_have_two_values() {
    let sandbox = with_alerts(&["up == 0"]);
    let line = "alerts r.yml stop.toml --label job=a";
    sandbox
        .run(&format!("{line} --label job=b"), 2)
        .has("cannot be both `a` and `b`");
    sandbox.run(&format!("{line} --label job=a --label producer:job=b"), 0);
}

#[test]
fn rules_that_were_evaluated_in_full_can_miss_an_incident() {
    let sandbox = with_alerts(&[
        "up > 1",
        // The scenario has no such client.
        "librdkafka_msg_cnt > 0",
        "kafka_brokers > 3 or kafka_brokers_total > 3",
    ]);
    sandbox.run("alerts r.yml stop.toml", 1).has("NOT CAUGHT");
}

#[test]
fn an_undecided_rule_stays_undecided_on_healthy_runs_when_the_incident_is_caught() {
    let sandbox = with_alerts(&["up == 0 or our_metric > 0", "our_metric > 0"]);
    let report = sandbox.run("alerts r.yml stop.toml", 0);
    report
        .has("Caught 1 of 1")
        .has("healthy runs: 0; 2 undecided");
}

#[test]
fn a_metric_name_that_differs_in_underscores_and_case_matches_with_a_note() {
    let name = "kafka_server_Replica_manager_under_replicated_partitions";
    let sandbox = with_alerts(&[&format!("{name} > 0")]);
    let note = format!("A0 reads `{name}` as");
    // The first scrape after the stop at 20 s is at 30 s.
    sandbox
        .run("alerts r.yml stop.toml", 0)
        .has("A0 after 10s")
        .has(&note);
    let run = sandbox.run("run stop.toml --rules r.yml --headless", 0);
    run.has("alert A0 is firing").has(&note);
}

#[test]
fn a_doubtful_false_alarm_is_undecided_although_the_incident_is_caught() {
    let sandbox = with_alerts(&["up == 0", r#"absent(up{env="prod"})"#]);
    sandbox
        .run("alerts r.yml stop.toml", 3)
        .has("Caught 1 of 1");
}

#[test]
fn an_expectation_on_a_rule_that_was_not_evaluated_is_inconclusive() {
    let sandbox = with_alerts(&["our_metric > 0", "up > 1"]);
    for (keys, code) in [
        ("count.exactly=0", 3),
        ("message='A0'", 3),
        ("message='A1',count.exactly=0", 0),
        ("message='A1'", 1),
    ] {
        let expect =
            format!("extends = 'stop.toml'\nexpect = [{{ event = 'alert-firing', {keys} }}]");
        sandbox.write("quiet.toml", expect);
        sandbox.run("run quiet.toml --rules r.yml --headless", code);
    }
}

#[test]
fn an_alert_table_may_test_for_the_absence_of_an_unknown_series() {
    let sandbox = sandbox();
    let alert = "extends = 'stop.toml'\nalert = [{ name = 'A', expr = 'absent(ours) or up == 0' }]";
    sandbox.write("own.toml", alert);
    sandbox.run("check own.toml", 0);
}
