//! Tests the tools that inspect a cluster's internals: log segment dumps, the controller quorum and
//! feature levels.

use kdrill::command::complete;

use super::{Desk, SHOP};
use crate::tools::configs_tool::recorded;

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
fn a_dump_with_sums_history_has_the_same_last_batch_and_notes_omitted_ones() {
    let whole = SHOP.replace("partitions =", "history = 'batches'\npartitions =");
    let [sums, whole] =
        [SHOP, &whole].map(|it| Desk::of(it).waits(9.0).reads(&format!("{DUMP} events-0")));
    assert!(sums.contains("# kdrill: earlier batches are not stored"));
    assert_eq!(sums.lines().last(), whole.lines().last());
}

#[test]
fn a_long_log_dump_says_that_batches_are_omitted() {
    let mut desk = Desk::shop("trace = ['key-1']");
    desk.types("rate shop 3000").waits(4.0).sees(
        &format!("{DUMP} events-0 --print-data-log"),
        "batches omitted",
    );
}

#[test]
fn batches_are_stored_with_the_topics_compression_type() {
    let mut desk = Desk::shop("");
    desk.types("topic config events compression.type=zstd")
        .waits(1.0)
        .sees(&format!("{DUMP} events-0"), "compresscodec: zstd");
}

#[test]
fn dumping_a_nonexistent_segment_fails_with_no_such_file_exception() {
    Desk::shop("").is_refused(&format!("{DUMP} events-0/7.log"), "NoSuchFileException");
}

#[test]
fn tab_completes_log_directories_dynamic_configs_and_tool_subcommands() {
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
        // The recorded cluster ran on one host, with the port 49090 plus each node's id.
        let real = (1..=3).fold(real, |text, id| {
            text.replace(&format!("127.0.0.1:4909{id}"), &format!("broker-{id}:9093"))
        });
        assert_eq!(shared(&brokers_control().reads(&line)), shared(&real));
    }
}

#[test]
fn killing_the_quorum_leader_fails_describe_until_a_new_leader_is_elected() {
    let mut desk = brokers_control();
    let line = "kafka-metadata-quorum.sh describe --status";
    desk.types("broker kill 1")
        .is_refused(line, "no controller");
    desk.waits(5.0)
        .sees(line, "LeaderId:               2\nLeaderEpoch:            2");
}

#[test]
fn brokers_are_quorum_observers_when_controllers_are_dedicated() {
    let text = Desk::shop("").reads("kafka-metadata-quorum.sh describe --replication");
    assert_eq!(
        ["Leader", "Follower", "Observer"].map(|it| text.matches(it).count()),
        [1, 2, 3]
    );
}
