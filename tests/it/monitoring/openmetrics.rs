//! Tests `--format openmetrics`: series with the real exporters' names, timestamped by the
//! simulated clock.

use std::collections::BTreeSet;
use std::process::Command;

use crate::support::{complaint, printed};

/// The `OpenMetrics` output of a library scenario, with one extra metric.
fn exposed(scenario: &str, metric: &str) -> String {
    let output = Command::new(env!("CARGO_BIN_EXE_kdrill"))
        .args(["run", scenario, "--until", "20s", "--format", "openmetrics"])
        .args(["--metric", metric])
        .output()
        .expect("it runs");
    String::from_utf8(output.stdout).expect("text")
}

#[test]
fn a_producers_metric_has_the_name_and_labels_of_the_jmx_exporter() {
    let text = exposed(
        "full-buffer",
        "producer.trips.topic.events.record-error-rate",
    );
    let wait = "kafka_producer_producer_metrics_bufferpool_wait_ratio{scenario=\"full-buffer\",\
                client_id=\"producer-1\",producer=\"trips\"} 0 1767225600.000\n";
    assert!(text.contains(wait));
    assert!(text.contains("kafka_producer_producer_topic_metrics_record_error_rate{"));
}

#[test]
fn librdkafkas_statistics_have_their_own_path_as_name() {
    let text = exposed("queue-full", "producer.polls.node.1.rtt.avg");
    let sample = "librdkafka_broker_rtt_avg{scenario=\"queue-full\",client_id=\"rdkafka\",\
                  producer=\"polls\",broker=\"1\"}";
    assert!(text.contains(sample));
}

#[test]
fn each_metric_family_is_declared_once_and_the_output_ends_with_eof() {
    let text = exposed("full-buffer", "broker.1.LeaderCount");
    let families: Vec<&str> = text
        .lines()
        .filter_map(|line| line.strip_prefix("# TYPE "))
        .collect();
    let once: BTreeSet<&&str> = families.iter().collect();
    assert_eq!(once.len(), families.len());
    assert!(text.contains("kafka_server_replicamanager_leadercount{"));
    assert!(text.ends_with("# EOF\n"));
}

#[test]
fn an_unknown_metric_is_rejected_with_the_closest_name_as_a_suggestion() {
    let output = Command::new(env!("CARGO_BIN_EXE_kdrill"))
        .args(["run", "full-buffer", "--format", "csv", "--metric"])
        .arg("producer.trips.record-eror-rate")
        .output()
        .expect("it runs");
    let said = String::from_utf8(output.stderr).expect("text");
    assert_eq!(output.status.code(), Some(2));
    assert!(said.contains("did you mean `record-error-rate`?"), "{said}");
}

#[test]
fn a_wildcard_metric_path_exports_the_metric_of_every_partition() {
    let rows = printed("full-buffer --until 1s --format csv --metric topic.*.LogEndOffset");
    assert_eq!(rows.matches("LogEndOffset,1,").count(), 12);
}

#[test]
fn a_pattern_that_fits_nothing_is_an_error() {
    assert!(complaint("full-buffer --metric *.nothing").contains("no metric matches"));
}

#[test]
fn two_runs_of_one_name_are_two_series() {
    let text = printed("full-buffer full-buffer --until 1s --format openmetrics");
    assert!(text.contains("scenario=\"full-buffer#2\""));
}

#[test]
fn the_last_sample_of_a_long_run_has_the_timestamp_of_the_runs_end() {
    let text = printed("zombie --until 410s --format openmetrics");
    assert!(text.ends_with(" 1767226010.000\n# EOF\n"));
}
