//! Tests of a `kdrill serve` report: the counts for real clients, and the values left unknown.

use kafka_protocol::messages::metadata_request::MetadataRequestTopic;
use kafka_protocol::messages::{FindCoordinatorRequest, MetadataRequest};
use serde_json::json;

use super::client::{Cluster, PLAIN, produce_request};
use crate::sim::time::SimSpan;
use crate::wire::context::text;

fn send(cluster: &mut Cluster, broker: i32, values: &[&str]) -> i16 {
    let request = produce_request(-1, values, PLAIN, None);
    cluster.produce(&mut cluster.connect(broker), &request).0
}

#[test]
fn errors_are_counted_and_a_deleted_topic_keeps_its_appended_records() {
    let mut cluster = Cluster::new();
    assert_eq!(send(&mut cluster, 1, &["a", "b"]), 0);
    assert_eq!(send(&mut cluster, 2, &["c"]), 6);
    cluster.command("kafka-topics.sh --delete --topic t");
    let real = &cluster.report()["real_clients"];
    assert_eq!(real["records_appended"], 2);
    assert_eq!(
        real["batches_rejected"],
        json!({ "NOT_LEADER_OR_FOLLOWER": 1 })
    );
}

#[test]
fn commands_inside_the_application_and_expectations_about_keys_do_not_apply() {
    let more = r#"
        [[producer.load]]
        topic = "t"
        rate = 1
        [[timeline]]
        at = "0s"
        do = "rate app 5"
        [[expect]]
        name = "keys"
        metric = "topic.t.kdrill-top-key-share"
        below = 1"#;
    let mut cluster = Cluster::with(more, 1 << 30);
    for line in [
        "rate app 9",
        "set producer app linger.ms=9",
        "producer crash app",
    ] {
        let refusal = cluster.session.command(line).unwrap_err().to_string();
        assert!(refusal.contains("real application"), "{refusal}");
    }
    assert_eq!(
        cluster.report()["real_clients"]["not_applicable"],
        json!(["keys", "the command at 0.000s: rate app 5"])
    );
}

#[test]
fn an_expectation_about_the_end_waits_for_the_whole_timeline() {
    let more = r#"
        [[timeline]]
        at = "20s"
        do = "broker kill 3"
        [[expect]]
        metric = "topic.t.kdrill-records-in"
        at = "60s"
        equals = 1"#;
    for (seconds, held) in [(1, None), (21, Some(true))] {
        let mut cluster = Cluster::with(more, 1 << 30);
        send(&mut cluster, 1, &["a"]);
        cluster.skip(SimSpan::from_seconds(seconds));
        let expected = &cluster.report()["expectations"][0];
        assert_eq!(expected["held"].as_bool(), held, "{expected}");
        let observed = expected["observed"].as_str().unwrap();
        assert_eq!(observed.ends_with("at the scenario's end"), held.is_none());
    }
}

#[test]
fn the_summary_forecasts_the_disks_and_says_what_brokers_cannot_see() {
    let mut cluster = Cluster::with("[[broker]]\nid = 1\ndisk-size = '100MB'", 1 << 30);
    for number in 0..40 {
        let value = format!("{number:010000}");
        assert_eq!(send(&mut cluster, 1, &[value.as_str()]), 0);
        cluster.skip(SimSpan::from_seconds(1));
    }

    let summary = &cluster.report()["summary"];
    for row in ["delivery", "latency", "buffer"] {
        assert_eq!(summary[row]["mark"], "unknown", "{summary}");
    }
    // 100 MB last 10,000 s at 10 kB/s. One record more or less in 10 s changes that by a tenth.
    let seconds = summary["disks"]["disk_full_in_seconds"].as_f64();
    let is_near = |it: f64| (8_900.0..11_200.0).contains(&it);
    assert!(seconds.is_some_and(is_near), "{summary}");
}

#[test]
fn the_cause_of_a_hot_partition_is_unknown() {
    let mut cluster = Cluster::new();
    cluster.command("kafka-topics.sh --alter --topic t --partitions 3");
    // A spread counts from 1 MiB for each partition.
    for letter in ["a", "b", "c", "d"] {
        let value = letter.repeat(9_000);
        assert_eq!(send(&mut cluster, 1, &[value.as_str(); 100]), 0);
    }
    assert_eq!(cluster.report()["topics"]["t"]["skew"]["cause"], "unknown");
}

#[test]
fn counts_that_only_a_client_knows_are_null() {
    let mut cluster = Cluster::new();
    assert_eq!(send(&mut cluster, 1, &["a"]), 0);
    let report = cluster.report();
    assert_eq!(report["totals"]["records_acked"], 1);
    for pointer in [
        "/totals/records_failed",
        "/totals/refusals",
        "/ledger/all/records_abandoned_present",
        "/ledger/producers/app/records_failed_absent",
        "/partitions/t-0/queued_bytes",
    ] {
        assert_eq!(report.pointer(pointer), Some(&json!(null)), "{pointer}");
    }
}

#[test]
fn repeated_metadata_creates_a_topic_once_and_find_coordinator_creates_no_group() {
    let mut cluster = Cluster::new();
    let mut stream = cluster.connect(1);
    let topic = MetadataRequestTopic::default().with_name(Some(text("new").into()));
    let metadata = MetadataRequest::default().with_topics(Some(vec![topic]));
    for _ in 0..3 {
        cluster.call(&mut stream, 9, &metadata);
    }
    let coordinator = FindCoordinatorRequest::default().with_key(text("unused"));
    cluster.call(&mut stream, 3, &coordinator);
    let report = cluster.report();
    assert_eq!(report["consumers"], json!({}));
    let creations = report.to_string().matches("created automatically").count();
    assert_eq!(creations, 1, "{report}");
}
