//! Tests `kdrill rehearse --on`, which applies the library's incidents to a user's imported
//! cluster.

mod commands;
mod mapping;

use std::collections::BTreeSet;

use kdrill::app::placement::own_cluster;
use kdrill::rehearsal::Verdict;
use kdrill::rehearsal::script::ScriptLine;
use kdrill::scenario::{Scenario, Source};
use kdrill::session::{Memory, Session};

use crate::library::guides::example_file;
use crate::support::plays::incidents;
use crate::support::sandbox::Sandbox;

/// A transactional Java producer and a group; four brokers, two replicas, both required.
const SPRING: &str = "--properties application.yml --describe topics.txt groups.txt";
/// librdkafka without a group; four brokers, three replicas, two required.
const RDKAFKA: &str = "--client librdkafka --describe strimzi.yaml";
/// The same cluster with the default Java producer and a group.
const JAVA: &str = "--describe strimzi.yaml groups.txt";

/// Imports `ours.toml`, with a load and sampling that keep the tests quick.
fn imported(inputs: &str, change: impl FnOnce(String) -> String) -> Sandbox {
    let sandbox = Sandbox::of("import");
    let text = sandbox.run(&format!("new {inputs}"), 0).out;
    let text = text.replace("rate = 1000 ", "rate = 10 ");
    let text = text.replace("every = \"100ms\"", "every = \"1s\"");
    let text = text.replace("[scenario]\n", "[scenario]\nsample = \"1s\"\n");
    sandbox.write("ours.toml", change(text));
    sandbox
}

fn on(sandbox: &Sandbox, incident: &str, seed: u64) -> Result<Scenario, String> {
    let incident = Source::Embedded(incident.to_owned());
    own_cluster::open(&incident, &sandbox.path("ours.toml"), Some(seed), &[])
}

fn wins(scenario: &Scenario, lines: &[ScriptLine]) -> bool {
    let mut session = Session::open(scenario.clone(), Memory::ForwardsOnly);
    session.play(lines).expect("valid commands");
    matches!(session.verdict(), Verdict::Won { .. })
}

/// Checks the incidents that get one of `seeds` when seeds 1 to 3 are dealt out in turn. Exactly
/// those of `unfit` must not apply, each for a reason that has the given words.
fn check_library(sandbox: &Sandbox, seeds: &[u64], unfit: &[(&str, &str)]) {
    let incidents = incidents().into_iter().zip((1..=3).cycle());
    let mut problems = Vec::new();
    for (name, seed) in incidents.filter(|(_, seed)| seeds.contains(seed)) {
        let mut unfit = unfit.iter().chain(&[("two-addresses", "`kdrill keys`")]);
        // 10 KiB/s do not fill a default buffer.
        let too_quiet = name.starts_with("waiting-").then_some("fires no alert");
        let reason = unfit.find(|it| it.0 == name).map(|it| it.1).or(too_quiet);
        match (on(sandbox, &name, seed), reason) {
            (Ok(scenario), None) => {
                let solution = &scenario.playbook.solution.lines;
                if !wins(&scenario, solution) || wins(&scenario, &[]) {
                    problems.push(format!("{name} has the wrong outcome"));
                }
            }
            (Ok(_), Some(_)) => problems.push(format!("{name} applies")),
            (Err(message), Some(reason)) if message.contains(reason) => {}
            (Err(message), _) => problems.push(message),
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

fn check_a_transactional_producer(seeds: &[u64]) {
    let sandbox = imported(SPRING, |text| {
        text.replace("members = 2", "members = 2\nisolation = \"read_committed\"")
    });
    check_library(
        &sandbox,
        seeds,
        &[
            ("failed-checkouts", "authenticates with SASL"),
            ("failed-invoices", "an authorizer"),
            ("thin-replicas", "two racks"),
            ("double-orders", "a producer without a transactional.id"),
            ("rejected-writes", "more replicas than min.insync.replicas"),
            // Known limits: the trial rejects these on a single, quiet transactional producer.
            ("frozen-settlement", "fires no alert"),
            ("slow-receipts", "fires no alert"),
            ("stuck-payroll", "does not restore service"),
        ],
    );
}

fn check_librdkafka(seeds: &[u64]) {
    check_library(
        &imported(RDKAFKA, |text| text),
        seeds,
        &[
            ("fighting-replicas", "a transactional producer"),
            ("frozen-settlement", "a transactional producer"),
            ("late-cache", "a consumer group"),
            ("slow-receipts", "a Java producer"),
            ("waiting-sends", "a Java producer"),
            ("failed-checkouts", "authenticates with SASL"),
            ("failed-invoices", "an authorizer"),
            ("thin-replicas", "two racks"),
            ("one-lagging-reader", "a consumer group"),
            ("stuck-payroll", "a read_committed consumer group"),
        ],
    );
}

fn check_racks_acls_and_a_naming_profile(seeds: &[u64]) {
    let sasl = "config.security.protocol = 'SASL_SSL'\nconfig.sasl.mechanism = 'PLAIN'\n";
    let more = r#"
        [[acl]]
        principal = "app"
        operations = ["Write"]
        topic = "orders"
        [[acl]]
        principal = "*"
        operations = ["Describe", "Read"]
        topic = "orders"
        [[acl]]
        principal = "*"
        operations = ["Read"]
        group = "billing"
        [prometheus]
        naming = "wikimedia""#;
    let sandbox = imported(JAVA, |mut text| {
        for id in 0..4 {
            text = text.replace(
                &format!("id = {id} "),
                &format!("rack = 'r{id}'\nid = {id} "),
            );
        }
        text.replace("name = \"app\"\n", &format!("name = \"app\"\n{sasl}")) + more
    });
    check_library(
        &sandbox,
        seeds,
        &[
            ("fighting-replicas", "a transactional producer"),
            ("frozen-settlement", "a transactional producer"),
            ("stuck-payroll", "a read_committed consumer group"),
            // A known limit: the trial rejects it for this quiet producer.
            ("double-orders", "without any action"),
        ],
    );
}

#[test]
fn a_third_of_the_incidents_apply_to_a_transactional_cluster_or_say_why_not() {
    check_a_transactional_producer(&[1]);
}

#[test]
fn the_seed_picks_the_victims_and_the_cluster_stays_as_it_is() {
    let alert = "[[alert]]\nname = \"Ours\"\nexpr = \"up == 0\"\n";
    let sandbox = imported(SPRING, |text| text + alert);
    let ours = sandbox.open("ours.toml", &[]);
    let mut faults = BTreeSet::new();
    for seed in [1, 2, 3, 4, 1] {
        let scenario = on(&sandbox, "slow-acks", seed).unwrap();
        assert_eq!(scenario.config.brokers, ours.config.brokers);
        assert_eq!(scenario.config.topics, ours.config.topics);
        assert_eq!(scenario.config.producers, ours.config.producers);
        let alerts = &scenario.playbook.alerts;
        assert!(alerts.iter().any(|it| it.name == "Ours"));
        assert!(scenario.expectations.is_empty());
        assert_eq!(scenario.config.timeline.len(), 1);
        faults.insert((format!("{:?}", scenario.config.timeline), seed));
    }
    assert_eq!(faults.len(), 4, "a seed gives the same fault again");
    let brokers = faults
        .iter()
        .filter_map(|it| it.0.split("BrokerIndex").nth(1)?.get(..3));
    assert!(brokers.collect::<BTreeSet<_>>().len() > 1, "{faults:?}");
}

#[test]
fn rehearse_on_a_cluster_plays_or_picks_an_incident_or_says_why_it_cannot() {
    let sandbox = imported(RDKAFKA, |text| text);
    sandbox.write("fix.txt", "at page+5s escalate storage");
    let line = "rehearse slow-acks --on ours.toml --script fix.txt";
    let options = "--mode operator --rules builtin --set cluster.link.rtt=5ms --format json";
    let debrief = sandbox.run(&format!("{line} {options}"), 0).json();
    assert_eq!(debrief["scenario"], "slow-acks-on-ours");
    sandbox.run(&format!("{line} --debrief ours.toml"), 2);
    sandbox.run("rehearse --on ours.toml --level 1 --seed 5", 1);
    sandbox
        .run("rehearse fighting-replicas --on ours.toml", 2)
        .has("it needs a transactional producer; ours.toml has none");
    sandbox
        .run(
            "rehearse slow-acks --on ours.toml --set producer.app.start=60s",
            2,
        )
        .has("it needs a producer with a steady load");
    sandbox.run("rehearse slow-acks --on missing.toml", 2);
    sandbox.run("rehearse slow-acks --on topics.txt", 2);
    sandbox
        .run("rehearse slow-acks --on .", 2)
        .has("regular file");
}

#[test]
fn an_incident_without_roles_applies_only_if_its_solution_restores_service() {
    let sandbox = imported(JAVA, |text| text);
    let night = &example_file("night.toml");
    sandbox.write("night.toml", night);
    sandbox
        .run("rehearse night.toml --on ours.toml", 1)
        .has("app");
    let line = "rehearse night.toml --on ours.toml --set rehearsal.solution=";
    sandbox
        .run(&format!("{line}\"['at page+1s logs app']\""), 2)
        .has("its solution does not restore service there");
    sandbox.write(
        "night.toml",
        format!("{night}\n[portable]\nproducer = \"nobody\""),
    );
    sandbox
        .run("rehearse night.toml --on ours.toml", 2)
        .has("unknown producer, `nobody`");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "a large grid"]
    fn each_incident_applies_to_each_cluster_or_says_why_not() {
        check_a_transactional_producer(&[2, 3]);
        check_librdkafka(&[1, 2, 3]);
        check_racks_acls_and_a_naming_profile(&[1, 2, 3]);
    }
}
