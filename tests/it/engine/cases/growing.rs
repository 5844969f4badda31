//! Reproduces public Kafka incident reports about added partitions and log compaction.

use std::sync::Arc;

use crate::support::{run_to_end, seconds, written};
use kdrill::scenario::Scenario;
use kdrill::session::Session;
use kdrill::sim::Simulation;
use kdrill::sim::fact::Fact;
use kdrill::sim::fact::event_batch::EventBatch;
use kdrill::sim::ids::{GroupIndex, PartitionIndex, TopicIndex};
use kdrill::sim::time::SimTime;

const EVENTS: TopicIndex = TopicIndex(0);

// === Adding partitions moves keys and breaks their order
// https://stackoverflow.com/questions/39608714

/// Every key is sent once before the topic grows and once after its producer knows.
fn grown_topic_case(from: u32, to: u32) -> Session {
    run_to_end(written(&format!(
        r#"# How many keys move?
        [scenario]
        format = 1
        title = "grown topic"
        duration = "10s"
        [cluster]
        brokers = 3
        [[topic]]
        name = "events"
        partitions = {from}
        history = "records"
        [[producer]]
        name = "app"
        config.metadata.max.age.ms = 4000
        [[producer.load]]
        topic = "events"
        rate = 5000
        key = {{ cycle = {KEYS}, format = "user-{{n}}" }}
        value = {{ bytes = 10 }}
        [[timeline]]
        at = "3s"
        do = "kafka-topics.sh --alter --topic events --partitions {to}"
        "#
    )))
}

const KEYS: u64 = 20_000;

fn share_moved(session: &Session) -> f64 {
    let split = session
        .simulation()
        .split_keys(EVENTS)
        .expect("records are kept");
    split as f64 / KEYS as f64
}

#[test]
fn adding_partitions_moves_the_expected_share_of_keys() {
    for (from, to, expected) in [(4, 8, 0.5), (3, 4, 0.75), (10, 12, 0.83)] {
        let moved = share_moved(&grown_topic_case(from, to));
        assert!((moved - expected).abs() < 0.01, "{from} to {to}: {moved}");
    }
}

#[test]
fn growing_from_4_to_8_partitions_moves_a_key_from_p_to_p_plus_4() {
    let session = grown_topic_case(4, 8);
    let mut moved = 0;
    for n in 1..=KEYS {
        let key = format!("user-{n}");
        let history = session.simulation().key_history(EVENTS, key.as_bytes());
        let spans = &history.expect("every key was sent").spans;
        if let [before, after] = spans.as_slice() {
            let number = |index: PartitionIndex| index.name().number;
            assert_eq!(
                number(after.partition),
                number(before.partition) + 4,
                "{key}"
            );
            moved += 1;
        }
    }
    assert!(moved > 9_000, "{moved}");
}

/// Old partitions have a backlog of a minute when the producer begins to write to new ones, which
/// another member reads at once; a minute later the backlog is read.
fn run_lagging_consumer(rate_of_old: &str) -> Session {
    run_to_end(written(&format!(
        r#"# Whose events are overtaken?
        [scenario]
        format = 1
        title = "grown topic"
        duration = "140s"
        [cluster]
        brokers = 3
        [[topic]]
        name = "events"
        partitions = 4
        history = "records"
        [[producer]]
        name = "app"
        start = "10s"
        config.metadata.max.age.ms = 60000
        [[producer.load]]
        topic = "events"
        rate = 500
        key = {{ uniform = {KEYS}, format = "user-{{n}}" }}
        value = {{ bytes = 10 }}
        [[consumer]]
        name = "old"
        group = "views"
        topic = "events"
        {rate_of_old}
        config.auto.offset.reset = "earliest"
        config.metadata.max.age.ms = 61000
        config.max.poll.records = 1
        [[consumer]]
        name = "new"
        group = "views"
        topic = "events"
        start = "62s"
        config.auto.offset.reset = "earliest"
        [[timeline]]
        at = "60s"
        do = "kafka-topics.sh --alter --topic events --partitions 8"
        [[timeline]]
        at = "130s"
        do = "consumer rate views 1000000"
        "#
    )))
}

/// Keys that moved, with an event in the last minute before and one in the first minute after.
fn written_on_both_sides(session: &Session) -> usize {
    let keys = (1..=KEYS).map(|n| format!("user-{n}"));
    let is_on_both_sides = |key: &String| {
        let history = session.simulation().key_history(EVENTS, key.as_bytes());
        match history.map(|history| history.spans.as_slice()) {
            Some([old, new]) => old.last_at >= seconds(10.0) && new.first_at <= seconds(130.0),
            _ => false,
        }
    };
    keys.filter(is_on_both_sides).count()
}

fn overtaken(session: &Session) -> u64 {
    let reads = session.simulation().reads_out_of_order(GroupIndex(0));
    reads.expect("records are kept").keys
}

#[test]
fn adding_partitions_reorders_moved_keys_for_a_lagging_consumer() {
    let session = run_lagging_consumer("rate = 1");
    let expected = written_on_both_sides(&session);
    let found = overtaken(&session);
    assert!(expected > 4_000, "{expected}");
    let off = found as f64 / expected as f64 - 1.0;
    assert!(off.abs() < 0.01, "{found} of {expected}");
}

#[test]
fn adding_partitions_reorders_no_key_without_consumer_lag() {
    let session = run_lagging_consumer("");
    assert!(written_on_both_sides(&session) > 4_000);
    assert_eq!(overtaken(&session), 0);
}

// === A consumer starts new partitions at `latest`
// https://github.com/IBM/sarama/issues/1739

/// The partitions double at 10 s; each client sees that after its own metadata age.
fn new_partitions_case(reset: &str, (producer_ms, consumer_ms): (u32, u32)) -> Arc<Scenario> {
    written(&format!(
        r#"# What is never read?
        [scenario]
        format = 1
        title = "new partitions"
        duration = "400s"
        [cluster]
        brokers = 3
        [[topic]]
        name = "events"
        partitions = 8
        [[producer]]
        name = "app"
        start = "7s"
        config.metadata.max.age.ms = {producer_ms}
        config.partitioner.class = "org.apache.kafka.clients.producer.RoundRobinPartitioner"
        [[producer.load]]
        topic = "events"
        rate = 1600
        value = {{ bytes = 10 }}
        [[consumer]]
        name = "alerts"
        group = "alerts"
        topic = "events"
        config.auto.offset.reset = "{reset}"
        config.metadata.max.age.ms = {consumer_ms}
        [[timeline]]
        at = "10s"
        do = "kafka-topics.sh --alter --topic events --partitions 16"
        "#
    ))
}

/// The records written before the group discovered the new partitions.
#[derive(Default)]
struct Discovery {
    /// Records in old partitions before the group's starting offset.
    skipped_old: u64,
    /// Records in new partitions before the group's starting offset.
    skipped_new: u64,
    /// Records in new partitions when the group began reading them, to within 0.1 s.
    written_new: u64,
}

fn discovery(scenario: &Scenario) -> Discovery {
    let mut simulation = Simulation::new(scenario.config.clone());
    let mut found = Discovery::default();
    let mut output = EventBatch::default();
    for tenth in 1..=4_000 {
        let _ = simulation.advance_to(SimTime::from_millis(100 * tenth), u64::MAX);
        simulation.drain(&mut output);
        for stamped in &output.facts {
            let Fact::OffsetReset {
                partition, offset, ..
            } = stamped.fact
            else {
                continue;
            };
            if partition.name().number < 8 {
                found.skipped_old += offset;
                continue;
            }
            found.skipped_new += offset;
            found.written_new += simulation.partition(partition).records_in;
        }
    }
    found
}

const MINUTE_AND_SIX: (u32, u32) = (63_000, 370_000);

#[test]
fn a_consumer_at_latest_skips_records_in_new_partitions_that_it_discovers_late() {
    let found = discovery(&new_partitions_case("latest", MINUTE_AND_SIX));
    let off = found.skipped_new as f64 / 240_000.0 - 1.0;
    assert!(off.abs() < 0.01, "{}", found.skipped_new);
    assert_eq!(found.skipped_old, 0);
}

// === Compaction skips the active segment
// https://inoio.de/blog/2024/03/05/kafka-compaction-tuning/

/// A tenth of everything in the report: segments of 107,374,182 bytes, 10,000 keys, records of
/// 957 bytes on disk, and a stop 38.6 MB into the third segment.
fn compaction_case(segment_bytes: u64) -> Session {
    run_to_end(written(&format!(
        r#"# What is left after compaction?
        [scenario]
        format = 1
        title = "compaction"
        duration = "35s"
        [cluster]
        brokers = 1
        [[topic]]
        name = "events"
        partitions = 1
        config.cleanup.policy = "compact"
        config.segment.bytes = {segment_bytes}
        config.min.cleanable.dirty.ratio = 0.01
        [[producer]]
        name = "app"
        [[producer.load]]
        topic = "events"
        rate = 10000
        key = {{ uniform = 10000, format = "key-{{n}}" }}
        value = {{ bytes = 936 }}
        records = 264700
        at-end = "flush"
        "#
    )))
}

#[test]
fn a_compacted_log_keeps_the_keys_of_closed_segments_and_all_of_the_active_one() {
    let session = compaction_case(107_374_182);
    let simulation = session.simulation();
    let partition = simulation.partition(simulation.partitions().next().expect("there is one"));
    assert_eq!(partition.log_end_offset, 264_700);
    let kept = partition.records_kept as f64;
    assert!((kept / 50_300.0 - 1.0).abs() < 0.05, "{kept}");
    // The offset range suggests over five times as many records as remain.
    assert!(partition.log_end_offset - partition.log_start_offset > 5 * partition.records_kept);
}

#[test]
fn smaller_segments_let_compaction_keep_fewer_records() {
    let session = compaction_case(10_485_760);
    let simulation = session.simulation();
    let partition = simulation.partition(simulation.partitions().next().expect("there is one"));
    assert!(
        partition.records_kept <= 21_000,
        "{}",
        partition.records_kept
    );
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "a further variation of the case"]
    fn a_consumer_at_earliest_skips_nothing_in_new_partitions_that_it_discovers_late() {
        let found = discovery(&new_partitions_case("earliest", MINUTE_AND_SIX));
        let off = found.written_new as f64 / 240_000.0 - 1.0;
        assert!(off.abs() < 0.01, "{}", found.written_new);
        assert_eq!((found.skipped_old, found.skipped_new), (0, 0));
    }

    #[test]
    #[ignore = "a further variation of the case"]
    fn a_consumer_that_discovers_new_partitions_first_loses_none() {
        let found = discovery(&new_partitions_case("latest", (363_000, 70_000)));
        assert_eq!((found.skipped_old, found.skipped_new), (0, 0));
    }
}
