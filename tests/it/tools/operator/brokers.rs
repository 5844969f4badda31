//! Tests dynamic configuration changes of brokers and topics in a running simulation.

use super::Desk;

#[test]
fn a_brokers_message_max_bytes_applies_only_to_the_partitions_it_leads() {
    let mut desk = Desk::shop("");
    desk.types("broker config 2 message.max.bytes=100")
        .waits(6.0);
    let partitions = desk.0.insight().partitions().iter();
    let goes_on: Vec<bool> = partitions.map(|it| it.log_end_offset > 80).collect();
    assert_eq!(goes_on, [true, false, true]);
}

#[test]
fn a_change_takes_effect_when_the_metadata_reaches_the_broker() {
    let mut desk = Desk::shop_on("controller.quorum.append.linger.ms = 500", "");
    desk.types("broker config * message.max.bytes=100");
    assert_eq!(desk.waits(0.49).tally("shop").failed(), 0);
    assert!(desk.waits(0.1).tally("shop").failed() > 0);
}

#[test]
fn a_topics_max_message_bytes_overrides_the_brokers_message_max_bytes() {
    let mut desk = Desk::shop("");
    desk.types("topic config events max.message.bytes=1048588");
    desk.types("broker config * message.max.bytes=100");
    assert_eq!(desk.waits(2.0).tally("shop").failed(), 0);
}

#[test]
fn deleting_a_dynamic_broker_config_restores_the_static_value() {
    let mut desk = Desk::shop("");
    desk.types("broker config 1 message.max.bytes=100")
        .waits(1.0);
    desk.types("kafka-configs.sh --alter --broker 1 --delete-config message.max.bytes");
    let failed = desk.waits(1.0).tally("shop").failed();
    assert_eq!(desk.waits(2.0).tally("shop").failed(), failed);
}

#[test]
fn describing_a_broker_config_lists_dynamic_static_and_default_synonyms() {
    let mut desk = Desk::shop_on("num.io.threads = 6", "");
    desk.types("broker config 1 num.io.threads=12").sees(
        "kafka-configs.sh --describe --broker 1",
        "  num.io.threads=12 sensitive=false synonyms={DYNAMIC_BROKER_CONFIG:num.io.threads=12, \
         STATIC_BROKER_CONFIG:num.io.threads=6, DEFAULT_CONFIG:num.io.threads=8}",
    );
}

#[test]
fn a_higher_throttle_ends_a_move_that_crawled() {
    let mut desk = Desk::of(
        &super::SHOP
            .replace("factor = 3", "factor = 1")
            .replace("200", "90000"),
    );
    let plan = r#"'{"version":1,"partitions":[{"topic":"events","partition":0,"replicas":[2]}]}'"#;
    desk.types(&format!(
        "kafka-reassign-partitions.sh --execute --throttle 10 --reassignment-json-file {plan}"
    ));
    assert_eq!(desk.waits(5.0).0.simulation().moving_partitions().len(), 1);
    for side in ["1 leader", "1 follower", "2 leader", "2 follower"] {
        desk.types(&format!(
            "broker config {side}.replication.throttled.rate=90000000"
        ));
    }
    assert_eq!(desk.waits(5.0).0.simulation().moving_partitions(), []);
}

#[test]
fn raising_num_io_threads_to_more_than_double_is_rejected() {
    Desk::shop("").is_refused(
        "broker config 1 num.io.threads=17",
        "double the current value 8",
    );
}

#[test]
fn a_per_broker_min_insync_replicas_is_rejected_while_elr_is_enabled() {
    Desk::shop("").is_refused(
        "broker config 1 min.insync.replicas=2",
        "while ELR is enabled",
    );
}

#[test]
fn a_dead_broker_cannot_be_configured() {
    Desk::shop("")
        .types("broker kill 1")
        .is_refused("broker config 1 num.io.threads=9", "Timed out");
}
