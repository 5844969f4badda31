//! Tests generated producer loads that use transactions, and what their threads wait for.

use kdrill::insight::observation::events::message::sentence;
use kdrill::session::Session;
use kdrill::sim::ids::{ProducerIndex, TopicIndex, TopicPartition};

use crate::support::{run_to_end, written};

/// Runs three brokers, a topic `events` with one partition, and the given client; `rest` adds
/// faults.
fn world(client: &str, rest: &str) -> Session {
    run_to_end(written(&format!(
        r#"# What becomes of it?
        [scenario]
        format = 1
        title = "transactions of a load"
        duration = "30s"
        seed = 1
        [cluster]
        brokers = 3
        link = {{ rtt = "1ms", bandwidth = "10Gbit/s" }}
        [[topic]]
        name = "events"
        partitions = 1
        replication-factor = 3
        history = "records"
        [[producer]]
        name = "app"
        {client}
        {rest}"#
    )))
}

fn lines(session: &Session) -> Vec<String> {
    let simulation = session.simulation();
    let topic = TopicIndex(0);
    let number = 0;
    let index = simulation.find_partition(TopicPartition { topic, number });
    index.map_or_else(Vec::new, |index| simulation.log_lines(index))
}

fn happenings(session: &Session) -> Vec<String> {
    let config = session.simulation().config();
    let entries = session.insight().log().entries();
    entries
        .map(|entry| sentence(&entry.first.fact, config))
        .collect()
}

#[test]
fn two_loads_share_transactions_and_the_last_one_commits() {
    let session = world(
        r#"config.transactional.id = "events""#,
        r#"[[producer.load]]
        topic = "events"
        rate = 100
        value = { bytes = 10 }
        records = 5
        transaction = { records = 8 }
        [[producer.load]]
        topic = "events"
        rate = 10
        value = { bytes = 10 }
        records = 7"#,
    );
    let lines = lines(&session);
    let committed = lines.iter().filter(|line| line.ends_with("committed"));
    let commits = lines.iter().filter(|line| line.contains("COMMIT"));
    assert_eq!((committed.count(), commits.count()), (12, 2), "{lines:?}");
    assert!(
        happenings(&session)
            .iter()
            .all(|said| !said.contains("limit"))
    );
}

#[test]
fn a_load_that_flushes_at_its_end_resends_failed_records_until_acknowledged() {
    let session = world(
        "config.linger.ms = 1000",
        r#"[[producer.load]]
        topic = "events"
        rate = 100
        value = { bytes = 10 }
        records = 25
        await = { every = 10 }
        on-failed = "resend"
        at-end = "flush"
        [[timeline]]
        at = "2050ms"
        do = "inject TOPIC_AUTHORIZATION_FAILED --partition events-0 --count 1""#,
    );
    let tally = session.insight().ledger().of(ProducerIndex(0));
    assert_eq!((tally.failed_absent, tally.acknowledged_present), (5, 25));
}

#[test]
fn lost_sequence_numbers_are_fatal_for_a_transactional_client_before_2_5() {
    let lost = |version: &str| {
        let session = world(
            &format!(
                r#"version = "{version}"
                config.enable.idempotence = true
                config.transactional.id = "events"
                config.request.timeout.ms = 1000
                config.delivery.timeout.ms = 2000"#
            ),
            r#"[[producer.load]]
            topic = "events"
            rate = 100
            value = { bytes = 10 }
            records = 300
            transaction = { records = 100 }
            [[timeline]]
            at = "1500ms"
            do = "inject NOT_ENOUGH_REPLICAS --partition events-0 --count 300""#,
        );
        let said = happenings(&session);
        let fatal = said
            .iter()
            .filter(|said| said.contains("isn't safe to continue"));
        fatal.count()
    };
    assert!(lost("2.4") > 0);
    assert_eq!(lost("2.5"), 0);
}

/// A record of a producer that is paused, and then fenced by its successor.
const TAKEN_OVER: &str = r#"[[producer.script]]
at = "0s"
do = "init_transactions"
[[producer.script]]
at = "1s"
do = "begin_transaction"
[[producer.script]]
at = "1s"
do = "produce events key=trip-1 value=1 await=true"
[[producer]]
name = "heir"
start = "20s"
config.transactional.id = "events"
[[producer.script]]
at = "20s"
do = "init_transactions"
[[consumer]]
group = "readers"
topic = "events"
isolation = "read_committed"
config.auto.offset.reset = "earliest"
[[timeline]]
at = "2s"
do = "producer pause app""#;

#[test]
fn the_trace_of_an_aborted_record_says_why_its_transaction_was_aborted() {
    let mut session = world(r#"config.transactional.id = "events""#, TAKEN_OVER);
    let story = session.command("follow trip-1").unwrap_or_default();
    let why = "transaction events aborted: another producer initialized the same transactional.id \
               (PrepareAbort, producer id 0, epoch 1)";
    assert!(story.contains(why), "{story}");
    let seen = "hidden from read_committed consumers: ABORT marker 0/1 at offset 1";
    assert!(story.contains(seen), "{story}");
}

#[test]
fn a_warning_names_the_transaction_that_blocks_read_committed_consumers() {
    let session = world(r#"config.transactional.id = "events""#, TAKEN_OVER);
    let warnings = session.insight().warnings().all();
    let waits = warnings
        .iter()
        .find(|w| w.kind.name() == "readers-wait-for-transaction");
    assert_eq!(
        waits.map(|warning| warning.text.as_str()),
        Some(
            "group `readers` is blocked on events-0 at last stable offset 0 (high watermark 1) by \
             transaction `events`, opened at 1.009s by `app`, which is paused; \
             it times out at 61.009s (transaction.timeout.ms)"
        )
    );
}
