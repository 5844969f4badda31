//! Tests of the wire server's record validation: null keys in compacted topics, and timestamp
//! rules. Error codes are Kafka's numbers.

use kafka_protocol::messages::produce_response::PartitionProduceResponse;
use kafka_protocol::records::{RecordBatchDecoder, TimestampType};

use super::client::{Cluster, timed_request};
use crate::wire::context::unix_time;

const NOT_LEADER_OR_FOLLOWER: i16 = 6;
const INVALID_TIMESTAMP: i16 = 32;
const INVALID_RECORD: i16 = 87;
const HOUR_MS: i64 = 3_600_000;
const KEY: Option<&str> = Some("k");

fn now() -> i64 {
    unix_time().as_millis() as i64
}

/// A cluster in which `t` is created anew with this setting.
fn cluster_with(setting: &str) -> Cluster {
    let mut cluster = Cluster::new();
    cluster.command("kafka-topics.sh --delete --topic t");
    let create = "kafka-topics.sh --create --topic t --replica-assignment 1:2:3";
    cluster.command(&format!("{create} --config {setting}"));
    cluster.until(|it| it.fetch(1, 0, 0).error_code == 0);
    cluster
}

fn send(cluster: &mut Cluster, records: &[(Option<&str>, i64)]) -> PartitionProduceResponse {
    let mut response = cluster.call(&mut cluster.connect(1), 9, &timed_request(records));
    response.responses.remove(0).partition_responses.remove(0)
}

/// The error code, and the indexes of the records that the response names.
fn verdict(cluster: &mut Cluster, records: &[(Option<&str>, i64)]) -> (i16, Vec<i32>) {
    let response = send(cluster, records);
    let named = response.record_errors.iter().map(|it| it.batch_index);
    (response.error_code, named.collect())
}

#[test]
fn a_compacted_topic_rejects_a_batch_with_a_null_key() {
    for policy in ["compact", "compact,delete"] {
        let mut cluster = cluster_with(&format!("cleanup.policy={policy}"));
        let now = now();
        let mixed = [(KEY, now), (None, now), (None, now)];
        assert_eq!(verdict(&mut cluster, &mixed), (INVALID_RECORD, vec![1, 2]));
        let both = [(KEY, now * 1_000), (None, now)];
        assert_eq!(
            verdict(&mut cluster, &both),
            (INVALID_TIMESTAMP, vec![0, 1])
        );
        let empty = send(&mut cluster, &[(Some(""), now)]);
        assert_eq!((empty.error_code, empty.base_offset), (0, 0));
    }
}

#[test]
fn only_a_leader_validates_records() {
    let mut cluster = Cluster::new();
    let request = timed_request(&[(None, now() * 1_000)]);
    let errors = [1, 2].map(|it| cluster.produce(&mut cluster.connect(it), &request).0);
    assert_eq!(errors, [INVALID_TIMESTAMP, NOT_LEADER_OR_FOLLOWER]);
    // The second error is retriable.
    let note = "a broker rejected a batch for `t` with INVALID_TIMESTAMP";
    assert_eq!(cluster.notes(), [note]);
}

#[test]
fn a_response_names_a_limited_number_of_records() {
    let mut cluster = cluster_with("cleanup.policy=compact");
    let (error, named) = verdict(&mut cluster, &vec![(None, 0); 10_001]);
    assert_eq!((error, named.len()), (INVALID_RECORD, 10_000));
}

#[test]
fn a_timestamp_may_be_an_hour_ahead_and_of_any_age_by_default() {
    let mut cluster = Cluster::new();
    let now = now();
    let ahead = [(None, now), (None, now + 2 * HOUR_MS), (None, now)];
    assert_eq!(verdict(&mut cluster, &ahead), (INVALID_TIMESTAMP, vec![1]));
    let allowed = send(&mut cluster, &[(None, now + HOUR_MS / 2), (None, 5)]);
    assert_eq!((allowed.base_offset, allowed.log_append_time_ms), (0, -1));
}

#[test]
fn a_topic_can_limit_the_age_of_a_timestamp() {
    let setting = format!("message.timestamp.before.max.ms={HOUR_MS}");
    let mut cluster = cluster_with(&setting);
    let now = now();
    // -1 stands for no timestamp.
    let records = [now, now - 2 * HOUR_MS, -1].map(|it| (None, it));
    assert_eq!(
        verdict(&mut cluster, &records),
        (INVALID_TIMESTAMP, vec![1])
    );
}

#[test]
fn log_append_time_replaces_the_timestamps() {
    let mut cluster = cluster_with("message.timestamp.type=LogAppendTime");
    let before = now();
    let stamp = send(&mut cluster, &[(None, before * 1_000), (None, 5)]).log_append_time_ms;
    assert!((before..=now()).contains(&stamp), "{stamp}");
    let mut bytes = cluster.fetch(1, 0, 0).records.unwrap();
    // Consumers take the header's highest timestamp, which the decoder does not return.
    assert_eq!(bytes[35..43], stamp.to_be_bytes());
    let batch = RecordBatchDecoder::decode(&mut bytes).unwrap();
    assert_eq!(batch.records[1].timestamp_type, TimestampType::LogAppend);
    let mut stream = cluster.connect(1);
    assert_eq!(cluster.search(&mut stream, stamp), (0, stamp));
    assert_eq!(cluster.search(&mut stream, stamp + 1), (-1, -1));
}
