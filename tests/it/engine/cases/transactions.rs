//! Reproduces public Kafka incident reports about transactions, markers and consumers.

use std::fmt::Write as _;
use std::ops::RangeInclusive;

use kdrill::kafka::transaction::TransactionState;
use kdrill::session::Session;
use kdrill::sim::Simulation;
use kdrill::sim::fact::Fact;
use kdrill::sim::fact::event_batch::EventBatch;
use kdrill::sim::ids::{GroupIndex, ProducerIndex, TopicIndex, TopicPartition};
use kdrill::sim::time::SimTime;
use kdrill::sim::view::PartitionView;

use crate::support::{run_to, run_to_end, seconds, written};

/// A scenario with three brokers and a topic `fares` of `partitions`; `rest` adds clients and
/// faults.
fn world((seconds, partitions): (u32, u32), rest: &str) -> String {
    format!(
        r#"# What does the report say?
        [scenario]
        format = 1
        title = "case"
        duration = "{seconds}s"
        seed = 1
        [cluster]
        brokers = 3
        link = {{ rtt = "1ms", bandwidth = "10Gbit/s" }}
        next-producer-id = 4001
        config.group.initial.rebalance.delay.ms = 0
        [[topic]]
        name = "fares"
        partitions = {partitions}
        replication-factor = 3
        {rest}"#
    )
}

/// A producer whose script makes these calls, each at its second.
fn script(name: &str, id: &str, calls: &[(f64, &str)]) -> String {
    let mut text = format!(
        "[[producer]]\nname = \"{name}\"\nconfig.transactional.id = \"{id}\"\nstart = \"{}s\"\n",
        calls[0].0
    );
    for (at, call) in calls {
        let _written = write!(
            text,
            "[[producer.script]]\nat = \"{at}s\"\ndo = \"{call}\"\n"
        );
    }
    text
}

/// A producer that sends `records` in transactions of `each` records.
fn load(name: &str, (records, each): (u32, u32)) -> String {
    format!(
        r#"[[producer]]
        name = "{name}"
        config.transactional.id = "{name}"
        [[producer.load]]
        topic = "fares"
        rate = 500
        value = {{ bytes = 10 }}
        records = {records}
        transaction = {{ records = {each} }}
        "#
    )
}

fn reader(group: &str, isolation: &str) -> String {
    format!(
        r#"[[consumer]]
        group = "{group}"
        topic = "fares"
        config.auto.offset.reset = "earliest"
        config.auto.commit.interval.ms = 1000
        isolation = "{isolation}"
        "#
    )
}

fn partition(session: &Session, number: u32) -> PartitionView {
    let topic = TopicIndex(0);
    let simulation = session.simulation();
    let index = simulation.find_partition(TopicPartition { topic, number });
    simulation.partition(index.expect("it is there"))
}

fn lag(session: &Session, group: u16) -> Option<u64> {
    session.simulation().group(GroupIndex(group)).lag()
}

/// All facts of a run.
fn facts(text: &str) -> Vec<Fact> {
    let config = &written(text).config;
    let mut simulation = Simulation::new(std::sync::Arc::clone(config));
    let _ended = simulation.advance_to(simulation.end(), u64::MAX);
    let mut output = EventBatch::default();
    simulation.drain(&mut output);
    output
        .facts
        .into_iter()
        .map(|stamped| stamped.fact)
        .collect()
}

// === Commit markers take offsets
// https://github.com/risingwavelabs/risingwave/issues/24717

#[test]
fn every_transaction_takes_one_more_offset_in_every_partition_that_it_touches() {
    let end = |rest: &str| {
        let session = run_to_end(written(&world((20, 1), rest)));
        partition(&session, 0).log_end_offset
    };
    assert_eq!(end(&load("one", (1, 1))), 2);
    assert_eq!(end(&load("hundred", (100, 100))), 101);
    let mixed = load("ones", (77, 1)) + &load("twos", (22, 2));
    assert_eq!(end(&mixed), 99 + 88);
    assert_eq!(end(&load("two", (2, 1))), 4);
}

#[test]
fn a_trailing_commit_marker_leaves_a_read_committed_consumer_no_lag() {
    let rest = load("hundred", (100, 100)) + &reader("new", "read_committed");
    let session = run_to_end(written(&world((20, 1), &rest)));
    assert_eq!(lag(&session, 0), Some(0));
}

#[test]
fn a_transaction_in_three_partitions_ends_in_three_markers() {
    let calls = [
        (0.0, "init_transactions"),
        (1.0, "begin_transaction"),
        (1.0, "produce fares key=a value=1 partition=0 await=true"),
        (1.0, "produce fares key=b value=1 partition=1 await=true"),
        (1.0, "produce fares key=c value=1 partition=2 await=true"),
        (2.0, "commit_transaction"),
    ];
    let facts = facts(&world((5, 3), &script("app", "fares", &calls)));
    let markers = facts
        .iter()
        .filter(|fact| matches!(fact, Fact::MarkerWritten { .. }));
    assert_eq!(markers.count(), 3);
}

// === A partition holds only aborted records
// https://github.com/spring-projects/spring-kafka/issues/2590

/// One record that is aborted at 2 s, and one that is committed at 6 s.
const ABORTED: [(f64, &str); 7] = [
    (0.0, "init_transactions"),
    (1.0, "begin_transaction"),
    (1.0, "produce fares key=a value=1 await=true"),
    (2.0, "abort_transaction"),
    (5.0, "begin_transaction"),
    (5.0, "produce fares key=a value=2 await=true"),
    (6.0, "commit_transaction"),
];

#[test]
fn a_read_committed_consumer_skips_an_aborted_record_and_advances_its_position() {
    let rest = script("app", "fares", &ABORTED) + &reader("timelines", "read_committed");
    let text = world((10, 1), &rest);
    let session = run_to(written(&text), seconds(4.5));
    let view = partition(&session, 0);
    assert_eq!((view.last_stable_offset, view.log_end_offset), (2, 2));
    let group = session.simulation().group(GroupIndex(0));
    assert_eq!(group.partitions[0].position, Some(2));
    let consumed = |moment: SimTime| {
        let session = run_to(written(&text), moment);
        let consumer = kdrill::sim::ids::ConsumerIndex(0);
        session.simulation().consumer(consumer).totals.records
    };
    assert_eq!([4.5, 10.0].map(seconds).map(consumed), [0, 1]);
    let session = run_to_end(written(&text));
    assert_eq!(lag(&session, 0), Some(0));
}

// === Lag during an open transaction
// https://github.com/softwaremill/klag-exporter/issues/104

/// 199 records and their marker; then 1,463 records in a transaction that is open until 15 s.
fn open_transaction_case(moment: f64) -> Session {
    let rest = r#"[[producer]]
        name = "first"
        config.transactional.id = "first"
        [[producer.load]]
        topic = "fares"
        rate = 500
        value = { bytes = 10 }
        records = 199
        transaction = { records = 199 }
        [[producer]]
        name = "second"
        config.transactional.id = "second"
        start = "5s"
        config.transaction.timeout.ms = 60000
        [[producer.load]]
        topic = "fares"
        rate = 1000
        value = { bytes = 10 }
        records = 2000
        transaction = { records = 1463 }
        "#;
    let readers = reader("committed", "read_committed") + &reader("all", "read_uncommitted");
    let pause = r#"[[timeline]]
        at = "6.45s"
        do = "rate second 0"
        [[timeline]]
        at = "15s"
        do = "rate second 1000"
        "#;
    let text = world((30, 1), &(rest.to_owned() + &readers + pause));
    run_to(written(&text), seconds(moment))
}

#[test]
fn an_open_transaction_counts_as_lag_only_for_a_read_committed_consumer() {
    let session = open_transaction_case(14.0);
    let view = partition(&session, 0);
    assert_eq!(view.last_stable_offset, 200);
    let open = view.high_watermark - 200;
    assert!(open > 1_300, "{open} offsets are open");
    let group = session.simulation().group(GroupIndex(0));
    assert_eq!(group.partitions[0].position, Some(200));
    assert_eq!((lag(&session, 0), lag(&session, 1)), (Some(open), Some(0)));
}

#[test]
fn committing_an_open_transaction_clears_the_lag_at_both_isolation_levels() {
    let session = open_transaction_case(30.0);
    let view = partition(&session, 0);
    assert_eq!(view.last_stable_offset, view.high_watermark);
    assert_eq!((lag(&session, 0), lag(&session, 1)), (Some(0), Some(0)));
}

// === `CONCURRENT_TRANSACTIONS` backoff limits throughput
// https://github.com/apache/kafka/pull/3377

/// Back-to-back transactions per second under transaction version 1, with a broker request time of
/// 5 ms.
fn back_to_back_case(client: &str, backoff_ms: u32, each: u32) -> f64 {
    let text = world(
        (21, 1),
        &format!(
            r#"[[producer]]
            name = "app"
            {client}
            config.transactional.id = "fares"
            config.retry.backoff.ms = {backoff_ms}
            [[producer.load]]
            topic = "fares"
            rate = 100000
            value = {{ bytes = 10 }}
            transaction = {{ records = {each} }}
            "#
        ),
    );
    let facts = facts(&text);
    let commits = facts.iter().filter(|fact| {
        matches!(
            fact,
            Fact::TransactionChanged {
                state: TransactionState::PrepareCommit,
                ..
            }
        )
    });
    commits.count() as f64 / 20.0
}

#[test]
fn retry_backoff_limits_the_rate_of_back_to_back_java_transactions() {
    // A transaction's first `AddPartitionsToTxn` is retried after at most 20 ms (KAFKA-5477).
    let [slow, quick] = [100, 1].map(|backoff_ms| back_to_back_case(JAVA, backoff_ms, 1));
    assert!(
        (30.0..=50.0).contains(&slow),
        "{slow} transactions a second"
    );
    assert!(
        (75.0..=250.0).contains(&quick),
        "{quick} transactions a second"
    );
}

#[test]
fn librdkafkas_back_to_back_transaction_rate_does_not_depend_on_retry_backoff() {
    let [slow, quick] = [100, 1].map(|backoff_ms| back_to_back_case(LIBRDKAFKA, backoff_ms, 1));
    assert!((slow - quick).abs() < 1.0, "{slow} and {quick} a second");
    assert!(
        (15.0..=50.0).contains(&slow),
        "{slow} transactions a second"
    );
}

#[test]
fn transactions_of_1000_records_exceed_1000_records_a_second_despite_the_backoff() {
    let records_per_second = back_to_back_case(JAVA, 100, 1_000) * 1_000.0;
    assert!(
        records_per_second > 1_000.0,
        "{records_per_second} records a second"
    );
}

// === Two services share a `transactional.id`
// https://github.com/xtdb/xtdb/issues/5446

/// Two instances of a service for a minute, each of which builds another client a second after it
/// was fenced.
fn shared_id_case(client: &str, ids: [&str; 2]) -> Vec<Fact> {
    let instance = |name: &str, start: &str, id: &str| {
        format!(
            r#"[[producer]]
            name = "{name}"
            start = "{start}"
            {client}
            config.transactional.id = "{id}"
            [[producer.load]]
            topic = "fares"
            rate = 100
            value = {{ bytes = 10 }}
            transaction = {{ every = "200ms" }}
            on-fenced = {{ rebuild-after = "1s" }}
            "#
        )
    };
    let rest = instance("a", "0s", ids[0]) + &instance("b", "1s", ids[1]);
    facts(&world((61, 1), &rest))
}

const JAVA: &str = "version = \"3.9\"";
const LIBRDKAFKA: &str = "client = \"librdkafka\"";
/// Turns in 61 s. Each takes the second until the rebuild, and up to one transaction of 200 ms.
const TURNS: RangeInclusive<usize> = 50..=62;

#[test]
fn producers_that_share_a_transactional_id_fence_each_other_about_once_a_second() {
    for client in [JAVA, LIBRDKAFKA] {
        let facts = shared_id_case(client, ["fares", "fares"]);
        they_take_turns(&facts);
    }
}

fn they_take_turns(facts: &[Fact]) {
    let inits: Vec<(ProducerIndex, i64, i16)> = facts
        .iter()
        .filter_map(|fact| match *fact {
            Fact::ProducerIdAssigned {
                producer,
                producer_id,
                epoch,
            } => Some((producer, producer_id, epoch)),
            _ => None,
        })
        .collect();
    assert!(
        TURNS.contains(&inits.len()),
        "{} inits in a minute",
        inits.len()
    );
    for pair in inits.windows(2) {
        let (one, id, before) = pair[0];
        let (other, same, after) = pair[1];
        assert_ne!(one, other, "they take turns");
        assert_eq!(id, same);
        assert!(after > before, "epoch {before}, then {after}");
    }
}

#[test]
fn producers_with_distinct_transactional_ids_are_not_fenced() {
    for client in [JAVA, LIBRDKAFKA] {
        let facts = shared_id_case(client, ["fares-a", "fares-b"]);
        let inits = facts
            .iter()
            .filter(|fact| matches!(fact, Fact::ProducerIdAssigned { .. }));
        assert_eq!(inits.count(), 2, "{client}");
        let thrown = facts
            .iter()
            .any(|fact| matches!(fact, Fact::TransactionCallFailed { .. }));
        assert!(!thrown, "{client}");
    }
}

#[test]
fn a_fenced_librdkafka_producer_fails_with_the_fenced_error() {
    let facts = shared_id_case(LIBRDKAFKA, ["fares", "fares"]);
    let mut fenced = 0;
    for fact in &facts {
        if let Fact::ClientFailed { exception, .. } = fact {
            assert_eq!(exception.class.name(), "_FENCED");
            fenced += 1;
        }
    }
    // Every turn but the first fences a client.
    assert!(TURNS.contains(&(fenced + 1)), "{fenced} times in a minute");
}

// === A `transactional.id` expires
// https://github.com/micronaut-projects/micronaut-kafka/issues/542

/// A transaction after `idle` seconds, where ids expire after 70 minutes (1/144 of seven days);
/// then another by the same client, or by a new one.
fn idle_id_case(idle: u32, replaced: &str) -> Vec<Option<String>> {
    let after = f64::from(idle);
    let mut calls = vec![
        (0.0, "init_transactions"),
        (after, "begin_transaction"),
        (after, "produce fares key=a value=1 await=true"),
        (after + 1.0, "commit_transaction"),
    ];
    if replaced == "replace" {
        calls.push((after + 2.0, "new_producer"));
        calls.push((after + 2.0, "init_transactions"));
    } else {
        calls.push((after + 2.0, "abort_transaction"));
    }
    calls.push((after + 3.0, "begin_transaction"));
    calls.push((after + 3.0, "produce fares key=a value=2 await=true"));
    calls.push((after + 4.0, "commit_transaction"));
    let world = world((idle + 10, 1), &script("app", "fares", &calls));
    let short = "config.transactional.id.expiration.ms = 4200000\n\
                 config.transaction.remove.expired.transaction.cleanup.interval.ms = 600000\n\
                 [[topic]]";
    let commits = [3, calls.len() as u32 - 1];
    let facts = facts(&world.replacen("[[topic]]", short, 1));
    let returned = facts.iter().filter_map(|fact| match fact {
        Fact::CallReturned {
            call, exception, ..
        } if commits.contains(call) => Some(
            exception
                .as_ref()
                .map(|exception| exception.class.name().to_owned()),
        ),
        _ => None,
    });
    returned.collect()
}

#[test]
fn a_transactional_id_idle_for_just_under_its_expiration_still_commits() {
    assert_eq!(idle_id_case(4_100, "keep"), [None, None]);
}

#[test]
fn an_expired_transactional_id_fails_every_commit_until_the_producer_is_replaced() {
    // The next scan for expired ids comes within ten minutes.
    let [kept, replaced] = ["keep", "replace"].map(|client| idle_id_case(4_900, client));
    assert!(kept.iter().all(Option::is_some), "{kept:?}");
    assert!(
        replaced[0].is_some() && replaced[1].is_none(),
        "{replaced:?}"
    );
}
