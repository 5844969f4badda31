//! Tests static consumer group membership. `tests/conformance/static_members.rs` compares the
//! protocol with real Kafka.

use crate::support::{assert_kept, rejection, run_text, why_warnings};

/// Three members with this configuration. Each is down for 10 s, from 10 s, 30 s and 50 s.
fn deploy(config: &str, expect: &str) -> String {
    let steps = (1..=3).map(|member| {
        let at = member * 20 - 10;
        format!(
            "{{ at = \"{at}s\", do = \"consumer close readers/{member}\" }}, \
             {{ at = \"{}s\", do = \"consumer restart readers/{member}\" }}",
            at + 10
        )
    });
    format!(
        r#"
        scenario = {{ title = "deploy", duration = "70s" }}
        cluster = {{ brokers = 1 }}
        topic = [{{ name = "orders", partitions = 6, replication-factor = 1 }}]
        producer = [{{ name = "app", load = [{{ topic = "orders", rate = 1 }}] }}]
        timeline = [{}]
        [[consumer]]
        group = "readers"
        topic = "orders"
        members = 3
        {config}
        {expect}"#,
        steps.collect::<Vec<_>>().join(", ")
    )
}

fn generation(number: u32) -> String {
    format!("[[expect]]\nmetric = \"consumer.readers.kdrill-generation\"\nequals = {number}")
}

const STATIC: &str = "config.group.instance.id = \"pod\"";

#[test]
fn members_of_one_table_get_distinct_ids_and_restart_without_a_warning() {
    let mut session = run_text(&deploy(STATIC, &generation(1)));
    assert_kept(&session);
    assert_eq!(session.insight().warnings().all().len(), 0);
    let line = "kafka-consumer-groups.sh --describe --group readers --members";
    let output = session.command(line).unwrap();
    for member in 1..=3 {
        assert!(output.contains(&format!(" pod-{member} ")), "{output}");
        assert!(
            output.contains(&format!(" consumer-readers-pod-{member} ")),
            "{output}"
        );
    }
}

#[test]
fn a_dynamic_deploy_is_explained_by_the_missing_instance_id() {
    // 1 + 3 members × (leave + join).
    let session = run_text(&deploy("", &generation(7)));
    assert_kept(&session);
    let why = why_warnings(&session);
    assert!(why.contains("without group.instance.id"), "{why}");
    assert_eq!(
        why.lines().count(),
        3,
        "the chain ends at the command: {why}"
    );
}

#[test]
fn a_session_shorter_than_the_restart_rebalances_twice_per_member() {
    let config =
        format!("{STATIC}\nconfig.session.timeout.ms = 6000\nconfig.heartbeat.interval.ms = 1000");
    let session = run_text(&deploy(&config, &generation(7)));
    assert_kept(&session);
    let why = why_warnings(&session);
    assert!(why.contains("within session.timeout.ms (6000)"), "{why}");
}

#[test]
fn a_client_before_2_3_ignores_the_instance_id() {
    let config = format!("{STATIC}\nversion = \"2.2\"");
    assert_kept(&run_text(&deploy(&config, &generation(7))));
}

#[test]
fn a_client_before_2_3_ignores_a_deployed_instance_id() {
    let text = deploy("version = \"2.2\"", &generation(8)).replace(
        "timeline = [",
        "timeline = [{ at = \"5s\", do = \"deploy readers group.instance.id=pod\" }, ",
    );
    assert_kept(&run_text(&text));
}

#[test]
fn a_restarted_leader_notices_new_partitions_from_3_2() {
    // Member 1 is the leader. Without the subscriptions it never asks for a rebalance (KIP-814).
    for (version, generations) in [("3.1", 1), ("3.2", 2)] {
        let config =
            format!("{STATIC}\nversion = \"{version}\"\nconfig.metadata.max.age.ms = 1000");
        let text = deploy(&config, &generation(generations)).replace(
            "timeline = [",
            "timeline = [{ at = \"62s\", \
             do = \"kafka-topics.sh --alter --topic orders --partitions 9\" }, ",
        );
        assert_kept(&run_text(&text));
    }
}

#[test]
fn an_instance_id_must_be_a_legal_name() {
    let why = rejection(&deploy("config.group.instance.id = \"pod 1\"", ""));
    assert!(why.contains("invalid `group.instance.id`"), "{why}");
}

/// A fault at 2 s, a broker session of 9 s and two initial delays of 3 s end long before
/// the rebalance timeout of 300 s.
#[test]
fn a_first_rebalance_begins_again_when_its_coordinator_moves() {
    let faults = (1..=3).flat_map(|it| [format!("stop {it}"), format!("kill {it}")]);
    for (fault, config) in faults.flat_map(|it| [(it.clone(), ""), (it, STATIC)]) {
        assert_kept(&run_text(&format!(
            r#"
            scenario = {{ title = "early fault", duration = "30s" }}
            cluster = {{ brokers = 3 }}
            topic = [{{ name = "orders", partitions = 3, replication-factor = 3 }}]
            producer = [{{ name = "app", load = [{{ topic = "orders", rate = 1 }}] }}]
            timeline = [{{ at = "2s", do = "broker {fault}" }}]
            [[consumer]]
            group = "readers"
            topic = "orders"
            members = 2
            {config}
            [[expect]]
            metric = "consumer.readers.kdrill-generation"
            above = 0"#
        )));
    }
}

/// Heartbeats are 3 s apart, so the connection to the coordinator is idle when it closes. Commits
/// are 5 s apart, so a group that still commits lags by about 5 records, and one that does not by
/// about 100.
#[test]
fn members_find_the_next_coordinator_after_a_crash() {
    for broker in 1..=3 {
        assert_kept(&run_text(&format!(
            r#"
            scenario = {{ title = "crash", duration = "120s" }}
            cluster = {{ brokers = 3 }}
            topic = [{{ name = "orders", partitions = 3, replication-factor = 3 }}]
            producer = [{{ name = "app", load = [{{ topic = "orders", rate = 1 }}] }}]
            consumer = [{{ group = "readers", topic = "orders", members = 2 }}]
            timeline = [{{ at = "20s", do = "broker kill {broker}" }}]
            [[expect]]
            metric = "consumer.readers.kdrill-generation"
            equals = 1
            [[expect]]
            metric = "consumer.readers.kdrill-lag"
            below = 20"#
        )));
    }
}
