//! Tests creating and deleting topics under running clients.

use super::{BILLING, Desk, SHOP};

const BY_HAND: &str = "auto.create.topics.enable = false";
const CREATE: &str = "kafka-topics.sh --create --topic";
const DELETE: &str = "kafka-topics.sh --delete --topic events";
const CLIENTS: [&str; 2] = ["client = 'java'", "client = 'librdkafka'"];

#[test]
fn a_topic_created_with_a_replica_assignment_has_those_replicas() {
    let mut desk = Desk::shop("");
    desk.types(&format!("{CREATE} audit --replica-assignment 3:1"));
    desk.sees(
        "kafka-topics.sh --describe --topic audit",
        "Leader: 3\tReplicas: 3,1\tIsr: 3,1",
    );
}

#[test]
fn names_that_differ_in_periods_and_underscores_collide() {
    let mut desk = Desk::shop("");
    desk.types(&format!("{CREATE} a.b"))
        .is_refused(&format!("{CREATE} a_b"), "collides");
}

#[test]
fn creating_a_topic_fails_without_a_controller() {
    let mut desk = Desk::of(&SHOP.replace("cluster.", "cluster.controllers = [1]\ncluster."));
    desk.types("broker kill 1")
        .is_refused(&format!("{CREATE} audit"), "no controller");
}

#[test]
fn producers_of_a_deleted_topic_get_no_acks_until_it_is_recreated() {
    for client in CLIENTS {
        let mut desk = Desk::shop_on(BY_HAND, client);
        let before = desk.types(DELETE).waits(1.0).tally("shop").acknowledged();
        assert_eq!(desk.waits(3.0).tally("shop").acknowledged(), before);
        desk.types(&format!(
            "{CREATE} events --partitions 4 --replication-factor 3"
        ));
        assert!(
            desk.waits(5.0).tally("shop").acknowledged() > before + 350,
            "{client}"
        );
    }
}

#[test]
fn a_running_producer_brings_a_deleted_topic_back_with_one_partition() {
    for client in CLIENTS {
        let mut desk = Desk::shop(client);
        desk.types(DELETE).waits(5.0).sees(
            "kafka-topics.sh --describe",
            "PartitionCount: 1\tReplicationFactor: 1",
        );
        assert!(
            desk.0.insight().partitions()[0].high_watermark > 350,
            "{client}"
        );
    }
}

#[test]
fn a_group_loses_its_offsets_with_the_topic() {
    let mut desk = Desk::shop_on(BY_HAND, BILLING);
    desk.waits(12.0).types(DELETE).waits(12.0);
    assert!(desk.0.insight().groups()[0].partitions.is_empty());
}

#[test]
fn a_group_goes_on_reading_a_topic_that_came_back() {
    let mut desk = Desk::shop(BILLING);
    desk.waits(12.0).types(DELETE).waits(20.0);
    assert!(desk.0.insight().groups()[0].partitions[0].position > Some(1_800));
}

#[test]
fn a_transaction_ends_without_the_markers_of_a_deleted_topic() {
    let mut desk = Desk::shop_on(
        BY_HAND,
        r#"[[producer]]
        name = "till"
        config.transactional.id = "till"
        script = [{ at = "0s", do = "init_transactions" }, { at = "0s", do = "begin_transaction" },
            { at = "0s", do = "produce events value=v" }, { at = "3s", do = "commit_transaction" }]"#,
    );
    desk.types(DELETE)
        .waits(4.0)
        .sees("kafka-transactions.sh list", "CompleteCommit");
}
