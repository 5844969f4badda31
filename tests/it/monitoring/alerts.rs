//! Tests Prometheus alerting rules in a run, the `query` command, and `kdrill alerts`.

mod naming;
mod undecided;

use kdrill::session::{Memory, Session};

use crate::support::sandbox::Sandbox;
use crate::support::{open_text, rejection, report_of, run_text, seconds};

const CLUSTER: &str = r#"# Does a stopped broker page?
    [scenario]
    format = 1
    title = "A stopped broker"
    duration = "100s"
    [cluster]
    brokers = 3
    [[topic]]
    name = "orders"
    partitions = 3
    replication-factor = 3
    [[producer]]
    name = "app"
    load = [{ topic = "orders", rate = 10 }]
    [[timeline]]
    at = "20s"
    do = "broker stop 2"
"#;

const RULES: &str = r#"
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
spec:
  groups:
    - name: kafka
      rules:
        - record: cluster:urp
          expr: sum(kafka_server_replicamanager_underreplicatedpartitions)
        - alert: UnderReplicated
          expr: cluster:urp > 0
          for: 30s
          annotations: { summary: "{{ $value }} partitions" }
        - alert: Watchdog
          expr: vector(1)
        - alert: NoContainer
          expr: absent(container_last_seen)
        - alert: Hidden
          expr: (no_such_series or vector(0)) > 0
        - alert: Wave
          expr: sin(up) > 0
        - alert: OtherJob
          expr: up{job="elsewhere"} == 0
"#;

fn with_alert(expr: &str) -> String {
    format!("{CLUSTER}[[alert]]\nname = 'Down'\nexpr = '{expr}'\nfor = '30s'\n")
}

fn sandbox() -> Sandbox {
    let sandbox = Sandbox::of("import/java");
    sandbox.write("stop.toml", CLUSTER);
    sandbox.write("rules.yml", RULES);
    sandbox
}

fn pages(session: &Session) -> Vec<f64> {
    let pages = session.rehearsal().expect("it has alerts").pages().iter();
    pages.map(|it| it.fired.as_seconds()).collect()
}

#[test]
fn an_expression_fires_on_the_scrape_grid_and_again_after_a_rewind() {
    let mut session = open_text(&with_alert("up == 0"), Memory::Snapshots);
    let _ = session.advance_to(session.end(), u64::MAX);
    // The first scrape after the stop at 20 s is at 30 s, and `for` adds 30 s.
    assert_eq!(pages(&session), [60.0]);
    let report = report_of(&session);
    session.rewind_to(seconds(45.0));
    assert!(pages(&session).is_empty());
    let mut fork = session.clone();
    fork.command("broker start 2").unwrap();
    for branch in [&mut session, &mut fork] {
        let _ = branch.advance_to(branch.end(), u64::MAX);
    }
    assert_eq!(report_of(&session), report);
    assert!(pages(&fork).is_empty());
}

#[test]
fn rules_do_not_change_a_run() {
    let digests = [CLUSTER, &with_alert("up == 0")].map(|it| run_text(it).digest());
    assert_eq!(digests[0], digests[1]);
}

#[test]
fn an_alert_that_could_never_fire_is_an_error() {
    assert!(rejection(&with_alert("no_such_series > 0")).contains("unknown series"));
    assert!(rejection(&with_alert("sin(up) > 0")).contains("`sin` is not supported"));
}

#[test]
fn a_run_names_every_rule_that_cannot_fire() {
    sandbox()
        .run("run stop.toml --rules rules.yml --headless", 0)
        .has("alert UnderReplicated is firing: 3 partitions")
        .has("rule NoContainer is not evaluated")
        .has("rule Hidden is not evaluated")
        .has("rule Wave is not evaluated")
        .has("rule OtherJob finds no series");
}

#[test]
fn a_query_has_the_history_of_a_metric_that_no_rule_uses() {
    let mut session = open_text(CLUSTER, Memory::Snapshots);
    let _ = session.advance_to(seconds(50.0), u64::MAX);
    let mut first_value = |expr: &str| {
        let table = session.command(&format!("query {expr}")).unwrap();
        let row = table.lines().nth(1).unwrap();
        row.split_whitespace().next().unwrap().to_owned()
    };
    // Scrapes at 0, 15, 30 and 45 s; the broker is down in the last two.
    assert_eq!(first_value("max(count_over_time(up[5m]))"), "4");
    assert_eq!(
        first_value("min(sum_over_time(up{instance=~\".*2.*\"}[5m]))"),
        "2"
    );
    assert!(
        session
            .command("query --chart sum(up)")
            .unwrap()
            .contains('█')
    );
    assert!(session.command("query no_such_series").is_err());
}

#[test]
fn alerts_reports_pages_noise_and_unusable_rules() {
    let sandbox = sandbox();
    // Only a rule that reads a series can be a false alarm.
    sandbox.write(
        "rules.yml",
        sandbox.read("rules.yml").replace("vector(1)", "count(up)"),
    );
    let report = sandbox
        .run("alerts rules.yml stop.toml --format json", 1)
        .json();
    let alerts = report["incidents"][0]["alerts"].as_array().unwrap();
    assert_eq!(alerts.len(), 1, "{alerts:?}");
    assert_eq!(alerts[0]["alert"], "UnderReplicated");
    // It fires at 60 s, as above, and the fault is at 20 s.
    assert_eq!(alerts[0]["seconds_after_fault"], 40.0);
    sandbox
        .run("alerts rules.yml stop.toml", 1)
        .has("Watchdog: in stop")
        .has("NoContainer: unknown series")
        .has("OtherJob: no series matches");
    let junit = sandbox.run("alerts rules.yml stop.toml --format junit", 1);
    junit.has("fires without a fault").has("<skipped");
    sandbox.run("alerts stop.toml stop.toml", 2);
}

#[test]
fn an_incident_runs_long_enough_for_a_slow_rule_unless_max_time_cuts_it() {
    let sandbox = sandbox();
    let rule = "groups: [{name: g, rules: [{alert: Down, expr: up == 0, for: 10m}]}]";
    sandbox.write("slow.yml", rule);
    // Pending from the scrape at 30 s, which is 10 s after the fault.
    sandbox
        .run("alerts slow.yml stop.toml", 0)
        .has("after 10m10s");
    let cut_short = sandbox.run("alerts slow.yml stop.toml --max-time 5m", 3);
    cut_short.has("raise --max-time").has("still pending: Down");
}

#[test]
fn max_time_does_not_shorten_a_scenario() {
    let sandbox = sandbox();
    let rule = "groups: [{name: g, rules: [{alert: Down, expr: up == 0, for: 30s}]}]";
    sandbox.write("quick.yml", rule);
    sandbox
        .run("alerts quick.yml stop.toml --max-time 1s", 0)
        .has("after 40s");
    sandbox.run("alerts --help", 0).has("shorten");
}

#[test]
fn a_refused_command_excuses_a_silent_rule_only_if_no_fault_was_applied() {
    let sandbox = sandbox();
    let rule = "groups: [{name: g, rules: [{alert: Never, expr: up == 2}]}]";
    sandbox.write("never.yml", rule);
    // Broker 1 is running, so it cannot be started.
    let refused = "broker start 1";
    sandbox.write("none.toml", CLUSTER.replace("broker stop 2", refused));
    let both = format!("{CLUSTER}[[timeline]]\nat = '30s'\ndo = '{refused}'\n");
    sandbox.write("both.toml", both);
    sandbox.run("alerts never.yml stop.toml", 1);
    sandbox
        .run("alerts never.yml both.toml", 1)
        .has("was refused");
    sandbox
        .run("alerts never.yml none.toml", 3)
        .has("was refused");
}

#[test]
fn a_range_of_one_scrape_interval_is_silent_and_reported() {
    let sandbox = sandbox();
    let rule =
        |name, range| format!("{{alert: {name}, expr: 'delta(kafka_brokers[{range}]) < 0'}}");
    let short = rule("Short", "15s");
    let long = rule("Long", "30s");
    sandbox.write(
        "r.yml",
        format!("groups: [{{name: g, rules: [{short}, {long}]}}]"),
    );
    let report = sandbox
        .run("alerts r.yml stop.toml --format json", 0)
        .json();
    let [long, short] = [0, 1].map(|it| &report["rules"][it]);
    assert!(
        long["caught"][0] == "stop" && long["problem"].is_null(),
        "{long}"
    );
    assert!(short["caught"][0].is_null(), "{short}");
    assert!(
        short["problem"]
            .as_str()
            .unwrap()
            .contains("needs two samples")
    );
    let run = sandbox.run("run stop.toml --rules r.yml --headless", 0);
    run.has("rule Short needs two samples of kafka_brokers");
}

#[test]
fn the_builtin_rules_have_enough_samples_at_the_default_interval_of_prometheus() {
    let line = "alerts builtin stop.toml --set prometheus.scrape-interval=1m";
    let report = sandbox().run(line, 0).out;
    assert!(!report.contains("samples"), "{report}");
}

#[test]
fn a_rule_that_exceeds_a_limit_is_reported_once_and_the_run_goes_on() {
    let sandbox = sandbox();
    let copy = |digit| format!(r#"label_replace(r, "a", "${{1}}{digit}", "a", "(.*)")"#);
    let expr = format!("{} or {} or vector(1)", copy(0), copy(1));
    sandbox.write(
        "r.yml",
        format!("groups: [{{name: g, rules: [{{record: r, expr: '{expr}'}}]}}]"),
    );
    let trace = sandbox
        .run("run stop.toml --until 6m --rules r.yml --trace -", 0)
        .out;
    let problems: Vec<_> = trace
        .lines()
        .filter(|it| it.contains("rule-problem"))
        .collect();
    assert_eq!(problems.len(), 1, "{problems:?}");
    assert!(problems[0].contains("limit of 100000 recorded series"));
}

#[test]
fn the_builtin_rules_catch_a_quota_and_a_hanging_transaction() {
    let report = sandbox().run("alerts builtin slow-reports stuck-payroll --format json", 0);
    let report = report.json();
    let mut rules = report["rules"].as_array().unwrap().iter();
    assert!(rules.all(|it| it["is_evaluated"] == true));
}

#[test]
fn every_query_of_the_grafana_dashboard_can_be_evaluated() {
    let text = include_str!("../../../monitoring/grafana-dashboard.json");
    let dashboard: serde_json::Value = serde_json::from_str(text).unwrap();
    let transactional = "transaction = { records = 5 } }]\nconfig.transactional.id = 'app'";
    let scenario = CLUSTER.replace("rate = 10 }]", &format!("rate = 10, {transactional}"));
    let mut session = open_text(&scenario, Memory::Snapshots);
    let _ = session.advance_to(seconds(31.0), u64::MAX);
    for panel in dashboard["panels"].as_array().unwrap() {
        let targets = panel["targets"].as_array().unwrap().iter();
        let query = |it: &serde_json::Value| format!("query {}", it["expr"].as_str().unwrap());
        let tables: Vec<_> = targets
            .map(|it| session.command(&query(it)).unwrap())
            .collect();
        assert!(tables[0].contains("VALUE"), "{}", tables[0]);
    }
    // From version 1.0, the JMX exporter removes `_total`.
    for (at, _) in text.match_indices("_total[") {
        let name = text[..at].rsplit('(').next().unwrap();
        assert!(text.contains(&format!("({name}[")), "{name}");
    }
}

#[test]
fn logs_are_exported_per_process() {
    let sandbox = sandbox();
    sandbox.run("run stop.toml --logs out", 0);
    assert!(sandbox.read("out/broker-2.log").contains("INFO"));
    sandbox.run("run stop.toml stop.toml --logs out", 2);
}

#[test]
fn a_trace_has_each_rule_event_once_and_in_order() {
    let sandbox = sandbox();
    sandbox.write("down.toml", with_alert("up == 0"));
    let trace = sandbox.run("run down.toml down.toml --until 60s --trace -", 0);
    let events: Vec<serde_json::Value> = trace
        .out
        .lines()
        .map(|it| serde_json::from_str(it).unwrap())
        .collect();
    // The alert fires at 60 s, the last moment of each run.
    for run in events.chunks(events.len() / 2) {
        let (last, earlier) = run.split_last().unwrap();
        assert!(last["kind"] == "alert-firing" && last["rule"] == "Down");
        assert!(earlier.iter().all(|it| it["kind"] != "alert-firing"));
    }
}

#[test]
fn a_rule_for_a_filling_disk_catches_the_full_one_and_is_otherwise_quiet() {
    let sandbox = Sandbox::empty();
    let expr = "1 - node_filesystem_avail_bytes / node_filesystem_size_bytes > 0.7";
    sandbox.write(
        "r.yml",
        format!("groups: [{{ name: g, rules: [{{ alert: Disk, expr: {expr} }}] }}]"),
    );
    sandbox
        .run("alerts r.yml missing-replica", 0)
        .has("Caught 1 of 1");
}
