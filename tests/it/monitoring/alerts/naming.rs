//! Tests alert rules under every metric naming profile, and with a team's own names and labels.

use kdrill::app::placement::{open_rehearsal, own_cluster};
use kdrill::rehearsal::{Mode, Verdict};
use kdrill::scenario::{Scenario, Source};
use kdrill::session::{Memory, Session};

use super::{CLUSTER, sandbox, with_alert};
use crate::support::plays::incidents;
use crate::support::sandbox::Sandbox;
use crate::support::{rejection, seconds};

const PROFILES: [&str; 4] = ["jmx", "kdrill", "strimzi", "wikimedia"];
const MIXED_CASE: &str = "kafka_server_ReplicaManager_UnderReplicatedPartitions > 0";

fn open(incident: &str, profile: &str) -> Scenario {
    let source = Source::Embedded(incident.to_owned());
    let set = [format!("prometheus.naming={profile}")];
    open_rehearsal(&source, None, &set).unwrap_or_else(|it| panic!("{profile}: {it}"))
}

fn with_rule(expr: &str) -> Sandbox {
    let sandbox = sandbox();
    let rules = format!("groups: [{{name: g, rules: [{{alert: Ours, expr: '{expr}'}}]}}]");
    sandbox.write("ours.yml", rules);
    sandbox
}

#[test]
fn every_series_of_an_incident_exists_in_every_profile() {
    let name = regex::Regex::new(r"\b(?:librd)?kafka_\w+").unwrap();
    for incident in incidents() {
        for profile in PROFILES {
            let scenario = open(&incident, profile);
            // Its alerts, steps, hints and solution.
            let playbook = format!("{:?}", scenario.playbook).replace("\\n", " ");
            let mut session = Session::open(scenario, Memory::ForwardsOnly);
            let names: std::collections::BTreeSet<_> =
                name.find_iter(&playbook).map(|it| it.as_str()).collect();
            assert!(!names.is_empty(), "{incident}");
            for name in names {
                let answer = session.command(&format!("query {name}"));
                assert!(answer.is_ok(), "{incident}, {profile}: {answer:?}");
            }
        }
    }
}

#[test]
fn a_rule_file_selects_the_naming_profile_and_scenario_alerts_still_fire() {
    let sandbox = with_rule(MIXED_CASE);
    sandbox.write("own.toml", with_alert(&MIXED_CASE.to_lowercase()));
    let report = sandbox.run("alerts ours.yml own.toml", 0);
    report.has("Ours after").has("wikimedia naming profile");
    let run = sandbox.run("run own.toml --rules ours.yml --headless", 0);
    run.has("alert Ours is firing").has("alert Down is firing");
}

#[test]
fn a_file_that_states_a_profile_must_use_its_names() {
    let text = with_alert(&MIXED_CASE.to_lowercase()) + "[prometheus]\nnaming = 'wikimedia'";
    assert!(rejection(&text).contains("unknown series"));
}

#[test]
fn an_unscoped_job_label_applies_to_the_brokers_in_every_profile() {
    let sandbox = with_rule(r#"count(up{job="kafka"} == 1) < 3"#);
    for profile in PROFILES {
        let line = format!("alerts ours.yml stop.toml --label job=kafka --naming {profile}");
        // The first scrape after the stop at 20 s is at 30 s.
        sandbox.run(&line, 0).has("Ours after 10s");
    }
}

#[test]
fn other_targets_keep_their_job_unless_a_label_names_them() {
    let labels =
        r#"prometheus.labels=["job=kafka", "producer:job=shop", "producer:env=test", "env=prod"]"#;
    let mut session = Session::open(sandbox().open("stop.toml", &[labels]), Memory::ForwardsOnly);
    let _ = session.advance_to(seconds(1.0), u64::MAX);
    for (selector, count) in [
        (r#"up{job="kafka",env="prod"}"#, "3"),
        (r#"up{job="kafka-controller"}"#, "3"),
        (r#"up{job="shop",env="test"}"#, "1"),
        (r#"kafka_brokers{job="kafka-exporter"}"#, "1"),
        (
            r#"kafka_controller_kafkacontroller_activecontrollercount{job="kafka"}"#,
            "3",
        ),
    ] {
        let table = session
            .command(&format!("query count({selector})"))
            .unwrap();
        let value = table
            .lines()
            .nth(1)
            .and_then(|it| it.split_whitespace().next());
        assert_eq!(value, Some(count), "{selector}: {table}");
    }
    let refused = sandbox().run("run stop.toml --label broker:job=kafka", 2);
    refused.has("expected kafka-broker");
}

#[test]
fn the_report_says_how_to_supply_a_teams_own_name() {
    let sandbox = with_rule("our_missing_replicas > 0");
    sandbox
        .run("alerts ours.yml stop.toml", 3)
        .has("a recording rule can supply it");
    let record =
        "record: our_missing_replicas, expr: kafka_server_replicamanager_underreplicatedpartitions";
    sandbox.write(
        "names.yml",
        format!("groups: [{{name: g, rules: [{{{record}}}]}}]"),
    );
    let report = sandbox.run("alerts ours.yml stop.toml --rules names.yml", 0);
    assert!(!report.has("Ours after").out.contains("recording rule"));
}

#[test]
fn an_incident_pages_on_a_cluster_that_is_scraped_once_a_minute() {
    let sandbox = sandbox();
    let (cluster, _timeline) = CLUSTER.split_once("[[timeline]]").unwrap();
    let more = "[[consumer]]\ngroup = 'g'\ntopic = 'orders'\n[prometheus]\nscrape-interval = '1m'";
    sandbox.write("ours.toml", format!("{cluster}{more}"));
    let incident = Source::Embedded("one-lagging-reader".to_owned());
    let scenario = own_cluster::open(&incident, &sandbox.path("ours.toml"), Some(1), &[]).unwrap();
    let mut session = Session::open(scenario, Memory::ForwardsOnly);
    session.play(&[]).unwrap();
    assert!(!session.rehearsal().unwrap().pages().is_empty());
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "80 plays"]
    fn every_incident_pages_identically_and_is_won_in_every_naming_profile() {
        for incident in incidents() {
            let pages = PROFILES.map(|profile| {
                let scenario = open(&incident, profile);
                let mut session = Session::open(scenario.clone(), Memory::ForwardsOnly);
                session.set_mode(Mode::Operator);
                let played = session.play(&scenario.playbook.solution.lines);
                let is_won = matches!(session.verdict(), Verdict::Won { .. });
                assert!(played.is_ok() && is_won, "{incident}, {profile}");
                let first = session.rehearsal().unwrap().pages()[0];
                (first.alert, first.fired)
            });
            assert_eq!(pages, [pages[0]; 4], "{incident}");
        }
    }
}
