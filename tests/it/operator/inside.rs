//! Tests the tools that inspect a cluster's internals: log segment dumps, the controller quorum and
//! feature levels.

use kdrill::command::complete;

use super::{Desk, SHOP};
use crate::configs_tool::recorded;

const DUMP: &str = "kafka-dump-log.sh --files";

fn brokers_control() -> Desk {
    Desk::of(&SHOP.replace("cluster.", "cluster.controllers = [1, 2, 3]\ncluster."))
}

#[test]
fn the_disk_of_a_dead_broker_stays_as_it_was() {
    let mut desk = Desk::shop("");
    let line = format!("{DUMP} /tmp/kafka-logs-2/events-0");
    let before = desk.types("broker kill 2").reads(&line);
    assert!(before.contains("baseOffset: 0 "));
    assert_eq!(desk.waits(2.0).reads(&line), before);
}

#[test]
fn a_log_of_sums_ends_like_one_of_batches_and_says_what_it_lacks() {
    let whole = SHOP.replace("partitions =", "history = 'batches'\npartitions =");
    let [sums, whole] =
        [SHOP, &whole].map(|it| Desk::of(it).waits(9.0).reads(&format!("{DUMP} events-0")));
    assert!(sums.contains("# kdrill: earlier batches are not stored"));
    assert_eq!(sums.lines().last(), whole.lines().last());
}

#[test]
fn a_long_dump_shows_its_end() {
    let mut desk = Desk::shop("trace = ['key-1']");
    desk.types("rate shop 3000").waits(4.0).sees(
        &format!("{DUMP} events-0 --print-data-log"),
        "batches omitted",
    );
}

#[test]
fn batches_are_stored_as_their_topic_says() {
    let mut desk = Desk::shop("");
    desk.types("topic config events compression.type=zstd")
        .waits(1.0)
        .sees(&format!("{DUMP} events-0"), "compresscodec: zstd");
}

#[test]
fn a_segment_that_was_never_rolled_is_no_file() {
    Desk::shop("").is_refused(&format!("{DUMP} events-0/7.log"), "NoSuchFileException");
}

#[test]
fn tab_knows_folders_dynamic_keys_and_verbs_behind_an_address() {
    let desk = Desk::shop("");
    let first = |line: &str| complete(line, line.len(), desk.0.names()).remove(0).text;
    assert_eq!(
        first(&format!("{DUMP} /v")),
        "/var/lib/kafka/kafka-logs-1/events-0"
    );
    assert_eq!(first("broker config 1 mess"), "message.max.bytes=");
    assert_eq!(
        first("kafka-features.sh --bootstrap-server b:1 "),
        "describe"
    );
}

#[test]
fn quorum_and_features_are_as_recorded_but_for_ids_epochs_and_offsets() {
    let shared = |text: &str| -> Vec<String> {
        let is_own = |line: &str| {
            ["ClusterId:", "Epoch:", "HighWatermark:"]
                .iter()
                .any(|it| line.contains(it))
        };
        text.lines()
            .map(|line| {
                line.trim_end_matches(|c| is_own(line) && c != ' ')
                    .to_owned()
            })
            .collect()
    };
    for (line, real) in ["101-quorum-status", "102-features"].map(recorded) {
        assert_eq!(shared(&brokers_control().reads(&line)), shared(&real));
    }
}

#[test]
fn the_quorum_has_no_leader_and_then_another_one() {
    let mut desk = brokers_control();
    let line = "kafka-metadata-quorum.sh describe --status";
    desk.types("broker kill 1")
        .is_refused(line, "no controller");
    desk.waits(5.0)
        .sees(line, "LeaderId:               2\nLeaderEpoch:            2");
}

#[test]
fn brokers_observe_controllers_that_are_machines_of_their_own() {
    let text = Desk::shop("").reads("kafka-metadata-quorum.sh describe --replication");
    assert_eq!(
        ["Leader", "Follower", "Observer"].map(|it| text.matches(it).count()),
        [1, 2, 3]
    );
}
