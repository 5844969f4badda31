//! Tests the record ledger: each record's outcome, the causes of duplicates, and record traces.

use kdrill::insight::observation::ledger::{Audit, DuplicateCause};
use kdrill::report::{Format, Report};
use kdrill::session::Session;
use kdrill::sim::ids::ProducerIndex;

/// Five keys in turn, ten records a second for five seconds, to one partition on one broker.
fn written(client: &str, more: &str) -> Session {
    let text = format!(
        r#"# What became of every record?
[scenario]
format = 1
title = "One partition"
duration = "30s"

[cluster]
brokers = 1

[[topic]]
name = "events"
history = "records"

[[producer]]
name = "trips"
trace = ["key-2"]
{client}

[[producer.load]]
topic = "events"
rate = 10
records = 50
key = {{ cycle = 5, format = "key-{{n}}" }}
value = {{ bytes = 100 }}
{more}
"#
    );
    crate::support::run_to_end(crate::support::written(&text))
}

const PLAIN: &str = "config.enable.idempotence = false
config.acks = 1
config.request.timeout.ms = 1000
config.delivery.timeout.ms = 10000";

const IDEMPOTENT: &str = "config.request.timeout.ms = 1000
config.delivery.timeout.ms = 10000";

/// A response is lost, so the client cannot know that the record was written.
const SWALLOWED: &str = "[[timeline]]\nat = \"2s\"\ndo = \"responses swallow 1\"";

fn by(session: &Session, cause: DuplicateCause) -> u64 {
    session.insight().ledger().total().duplicated_by(cause)
}

#[test]
fn a_lost_response_causes_duplicates_that_the_ledger_attributes_to_a_timeout() {
    let session = written(PLAIN, SWALLOWED);
    let total = session.insight().ledger().total();
    assert!(total.duplicated > 0);
    assert_eq!(by(&session, DuplicateCause::Timeout), total.duplicated);
    assert_eq!(total.acknowledged_present, 50);
    assert_eq!(session.insight().audit(), &Audit::Agrees(1));
}

#[test]
fn the_leader_deduplicates_the_retry_of_an_idempotent_producer() {
    let mut session = written(IDEMPOTENT, SWALLOWED);
    assert_eq!(session.insight().ledger().total().duplicated, 0);
    let keys = (1..=5).map(|n| format!("follow key-{n}"));
    let stories: Vec<String> = keys
        .map(|line| session.command(&line).unwrap_or_default())
        .collect();
    let retold = stories.iter().find(|story| story.contains("attempt 2"));
    let story = retold.expect("one record was sent twice");
    assert!(
        story.contains("queued for retry: REQUEST_TIMED_OUT"),
        "{story}"
    );
    assert!(story.contains("broker 1 already has it"), "{story}");
    assert!(story.contains("stored at offset"), "{story}");
}

#[test]
fn an_application_resend_of_a_failed_but_written_record_is_a_duplicate() {
    let client = "config.request.timeout.ms = 1500\nconfig.delivery.timeout.ms = 2000";
    let hangs = "on-failed = \"resend\"
[[timeline]]
at = \"2s\"
do = \"broker pause 1\"
[[timeline]]
at = \"5s\"
do = \"broker resume 1\"
[[expect]]
name = \"some are ambiguous\"
metric = \"ledger.trips.records-failed-present\"
above = 0
[[expect]]
metric = \"ledger.records-duplicated-by-application\"
above = 0
[[expect]]
metric = \"ledger.records-under-way\"
equals = 0";
    let session = written(client, hangs);
    crate::support::assert_kept(&session);
    let total = session.insight().ledger().of(ProducerIndex(0));
    assert!(by(&session, DuplicateCause::Application) <= total.failed_present);
}

#[test]
fn every_record_is_in_exactly_one_class() {
    let cut = "[[timeline]]\nat = \"2s\"\ndo = \"link cut trips *\"";
    let session = written(PLAIN, cut);
    let account = session.insight().account(session.simulation());
    let tally = &account.tally;
    let classes = [
        tally.acknowledged_present,
        tally.acknowledged_lost,
        tally.failed_absent,
        tally.failed_present,
        account.under_way,
    ];
    assert_eq!(classes.iter().sum::<u64>(), account.sent, "{classes:?}");
    assert!(tally.failed_absent > 0);
}

#[test]
fn the_report_lists_duplicate_causes_and_the_steps_of_traced_records() {
    let session = written(PLAIN, SWALLOWED);
    let report = Report::of(&session);
    let fates = &report.ledger.producers["trips"];
    assert_eq!(fates.duplicated["by-timeout"], fates.records_duplicated);
    let stories = &report.keys["events"].stories["key-2"];
    assert_eq!(stories.len(), 10);
    assert!(
        stories
            .iter()
            .all(|story| story.fate.starts_with("acknowledged"))
    );
    assert_eq!(stories[0].steps[0].text, "accepted by send()");
    let text = report.render(Format::Text);
    assert!(text.contains("  resent after a timeout"), "{text}");
}

#[test]
fn follow_fails_for_an_unsent_key_or_a_record_number_out_of_range() {
    let mut session = written(PLAIN, "");
    let missing = session
        .command("follow rider-9")
        .expect_err("nobody sent it");
    assert_eq!(
        missing.message,
        "no record with key rider-9 has been sent yet"
    );
    assert!(session.journal().is_empty());
    let story = session
        .command("follow key-3 --record 2")
        .expect("it was sent");
    assert!(
        story.starts_with("key-3: 10 records\nrecord 2  "),
        "{story}"
    );
    let beyond = session
        .command("follow key-3 --record 11")
        .expect_err("there are ten");
    assert_eq!(beyond.message, "key-3 has 10 records so far");
}

#[test]
fn records_that_fail_during_the_final_flush_are_resent_after_it() {
    let client = "config.request.timeout.ms = 1500\nconfig.delivery.timeout.ms = 2000";
    let hangs = "on-failed = \"resend\"
at-end = \"flush\"
[[timeline]]
at = \"4.8s\"
do = \"broker pause 1\"
[[timeline]]
at = \"9s\"
do = \"broker resume 1\"
[[expect]]
metric = \"producer.trips.kdrill-spilled-records\"
equals = 0
[[expect]]
metric = \"ledger.records-sent\"
above = 50";
    crate::support::assert_kept(&written(client, hangs));
}

#[test]
fn a_crash_abandons_messages_that_expired_without_a_partition_and_were_never_polled() {
    let session = crate::support::run_text(
        r#"
        scenario = { format = 1, title = "Never polled", duration = "20s" }
        cluster.brokers = 1
        topic = [{ name = "t", partitions = 1, replication-factor = 1 }]
        timeline = [{ at = "0s", do = "link cut p *" }, { at = "10s", do = "producer crash p" }]
        [[producer]]
        name = "p"
        client = "librdkafka"
        config."message.timeout.ms" = 2000
        load = [{ topic = "t", rate = 10, records = 20, poll = "never", value.bytes = 10 }]
        "#,
    );
    let totals = Report::of(&session).totals;
    assert_eq!((totals.records_sent, totals.records_abandoned), (20, 20));
}
