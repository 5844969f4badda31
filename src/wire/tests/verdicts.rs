//! Tests of how expectations such as no loss or no duplicates are judged for real clients once the
//! cluster has settled, however long the clients stay connected.

use std::net::TcpStream;

use kafka_protocol::messages::{DeleteTopicsRequest, EndTxnRequest, InitProducerIdRequest};

use super::admin::delete_records;
use super::client::{Cluster, PLAIN, frame, produce_request, records, request_of};
use super::coordinator;
use crate::insight::verdict::expect::judge::Outcome;
use crate::insight::verdict::expect::judge::Outcome::{Failed, Held, Inconclusive};
use crate::session::live::faults::Miss;
use crate::sim::time::{SimSpan, SimTime};
use crate::wire::context::text;

const OUTCOMES: [&str; 7] = [
    "acknowledged-loss",
    "duplicate",
    "reorder",
    "unwritten",
    "open-transaction",
    "aborted",
    "repeat",
];

/// Runs `application`, and asserts which outcome expectations fail.
fn assert_fails(expected: &[&str], application: impl Fn(&mut Cluster)) {
    assert_outcomes(expected, &[], application);
}

/// The `unpromised` ones must be inconclusive.
fn assert_outcomes(expected: &[&str], unpromised: &[&str], application: impl Fn(&mut Cluster)) {
    let expect = OUTCOMES
        .map(|it| format!("[[expect]]\nno = ['{it}']\n"))
        .concat();
    // A transaction times out after 10 s, and an election takes 9 s.
    for linger in [0, 40] {
        let mut cluster = Cluster::with(&expect, 1 << 30);
        application(&mut cluster);
        cluster.skip(SimSpan::from_seconds(linger));
        let session = cluster.settled();
        for (name, judgement) in OUTCOMES.iter().zip(session.insight().judgements()) {
            let outcome = match Outcome::of(!expected.contains(name)) {
                Held if unpromised.contains(name) => Inconclusive,
                outcome => outcome,
            };
            assert_eq!(
                judgement.outcome, outcome,
                "after {linger} s: {judgement:?}"
            );
        }
    }
}

/// Sends one plain record with this timestamp, and returns the error code.
fn send(cluster: &mut Cluster, broker: i32, (value, timestamp): (&str, i64)) -> i16 {
    let request = request_of(1, [(None, value, timestamp)].into_iter(), PLAIN, None);
    cluster.produce(&mut cluster.connect(broker), &request).0
}

fn init(cluster: &mut Cluster, stream: &mut TcpStream, id: Option<&str>) -> (i64, i16) {
    let request = InitProducerIdRequest::default().with_transaction_timeout_ms(10_000);
    let given = cluster.call(
        stream,
        4,
        &request.with_transactional_id(id.map(|it| text(it).into())),
    );
    (given.producer_id.0, given.producer_epoch)
}

/// A new instance writes a record in a transaction, and commits it, aborts it or does neither.
fn transact(cluster: &mut Cluster, value: &str, commits: Option<bool>) {
    let mut coordinator = coordinator(cluster, 1, "tx");
    let mut producer = (-1, -1);
    cluster.until(|cluster| {
        producer = init(cluster, &mut coordinator, Some("tx"));
        producer.0 >= 0
    });
    let request = produce_request(-1, &[value], (producer.0, producer.1, 0), Some("tx"));
    let response = cluster.call(&mut cluster.connect(1), 12, &request);
    assert_eq!(response.responses[0].partition_responses[0].error_code, 0);
    if let Some(commits) = commits {
        let end = EndTxnRequest::default().with_transactional_id(text("tx").into());
        let end = end
            .with_producer_id(producer.0.into())
            .with_producer_epoch(producer.1);
        assert_eq!(
            cluster
                .call(&mut coordinator, 5, &end.with_committed(commits))
                .error_code,
            0
        );
    }
}

#[test]
fn unreplicated_records_are_lost_even_if_the_app_ends_before_the_election() {
    assert_outcomes(
        &["acknowledged-loss"],
        &["duplicate", "reorder"],
        |cluster| {
            cluster.command("link cut 1 2");
            cluster.command("link cut 1 3");
            send(cluster, 1, ("a", 1));
            cluster.command("broker kill 1");
        },
    );
}

#[test]
fn a_rejected_record_is_unwritten_unless_it_is_sent_again() {
    assert_fails(&["unwritten"], |cluster| {
        assert_eq!(send(cluster, 2, ("a", 1)), 6);
    });
    assert_fails(&[], |cluster| {
        send(cluster, 2, ("a", 1));
        send(cluster, 1, ("b", 2));
        // The application has put it into a new batch, with a new timestamp.
        let again = [(None, "a", 3), (None, "c", 4)].into_iter();
        cluster.produce(&mut cluster.connect(1), &request_of(1, again, PLAIN, None));
    });
    assert_fails(&["unwritten"], |cluster| {
        let mut request = produce_request(1, &["a"], PLAIN, None);
        request.topic_data[0].partition_data[0].index = 7;
        assert_eq!(cluster.produce(&mut cluster.connect(1), &request).0, 3);
    });
}

#[test]
fn a_retry_behind_a_record_of_another_producer_id_is_in_order() {
    assert_fails(&[], |cluster| {
        let mut stream = cluster.connect(1);
        let [a, b] = [(); 2].map(|()| init(cluster, &mut stream, None));
        for (broker, value, (id, epoch)) in [(2, "a", a), (1, "b", b), (1, "a", a)] {
            let request = produce_request(-1, &[value], (id, epoch, 0), None);
            cluster.produce(&mut cluster.connect(broker), &request);
        }
    });
}

#[test]
fn a_retry_behind_a_later_record_is_reordered() {
    assert_fails(&["reorder"], |cluster| {
        for (broker, record) in [(2, ("a", 1)), (1, ("b", 2)), (1, ("a", 1))] {
            send(cluster, broker, record);
        }
    });
}

#[test]
fn an_equal_value_sent_twice_counts_as_a_repeat_not_a_duplicate() {
    assert_fails(&["repeat"], |cluster| {
        send(cluster, 1, ("a", 1));
        send(cluster, 1, ("a", 2));
    });
}

#[test]
fn records_are_compared_although_the_test_deletes_its_topic() {
    for (second, expected) in [("a", &["repeat"][..]), ("b", &[])] {
        assert_fails(expected, |cluster| {
            send(cluster, 1, ("a", 1));
            send(cluster, 1, (second, 2));
            cluster.skip(SimSpan::from_seconds(1));
            let request = DeleteTopicsRequest::default().with_topic_names(vec![text("t").into()]);
            let response = cluster.call(&mut cluster.connect(1), 4, &request);
            assert_eq!(response.responses[0].error_code, 0);
        });
    }
}

#[test]
fn deleted_records_are_not_lost_and_are_still_compared() {
    for (second, expected) in [("a", &["repeat"][..]), ("b", &[])] {
        assert_fails(expected, |cluster| {
            send(cluster, 1, ("a", 1));
            cluster.skip(SimSpan::from_seconds(1));
            assert_eq!(delete_records(cluster, 1, -1), (0, 1));
            send(cluster, 1, (second, 2));
        });
    }
}

#[test]
fn a_transaction_is_left_open_unless_it_is_ended_or_redone() {
    assert_fails(&["open-transaction"], |cluster| {
        transact(cluster, "a", None);
    });
    assert_fails(&["aborted"], |cluster| transact(cluster, "a", Some(false)));
    for first in [None, Some(false)] {
        assert_fails(&[], |cluster| {
            transact(cluster, "a", first);
            transact(cluster, "a", Some(true));
        });
    }
    assert_fails(&["open-transaction"], |cluster| {
        transact(cluster, "a", None);
        transact(cluster, "b", Some(true));
    });
}

#[test]
fn a_retry_under_a_new_epoch_or_producer_id_is_a_duplicate() {
    for (is_new_id, retry) in [
        (false, &["b", "c"][..]),
        (true, &["b", "c"]),
        (false, &["c", "a"]),
    ] {
        assert_fails(&["duplicate"], |cluster| {
            let mut stream = cluster.connect(1);
            let first = init(cluster, &mut stream, None).0;
            let second = init(cluster, &mut stream, None).0;
            cluster.command("responses swallow 1 --count 1");
            cluster.write(
                &mut stream,
                &frame(9, &produce_request(-1, &["a", "b"], (first, 0, 0), None)),
            );
            cluster.until(|it| it.fetch(1, 0, 0).high_watermark == 2);
            cluster.skip(SimSpan::from_millis(100));
            let (id, epoch) = if is_new_id { (second, 0) } else { (first, 1) };
            let mut stream = cluster.connect(1);
            assert_eq!(
                cluster.produce(
                    &mut stream,
                    &produce_request(-1, retry, (id, epoch, 0), None)
                ),
                (0, 2)
            );
            // The sequence goes on behind the whole batch, even if the store has cut it.
            assert_eq!(
                cluster.produce(
                    &mut stream,
                    &produce_request(-1, &["d"], (id, epoch, 2), None)
                ),
                (0, 4)
            );
            assert_eq!(records(&cluster.fetch(1, 0, 0)).len(), 5);
            assert_eq!(cluster.tally().duplicated, 1);
        });
    }
}

#[test]
fn records_that_were_not_kept_or_cannot_be_told_apart_are_inconclusive() {
    let expect = "[[expect]]\nno = ['repeat']\n[[expect]]\nno = ['unwritten']";
    // One batch and its overhead take under 400 bytes.
    for (stored_max, expected) in [
        (400, [Inconclusive, Inconclusive]),
        (1 << 30, [Failed, Inconclusive]),
    ] {
        let mut cluster = Cluster::with(expect, stored_max);
        for (broker, timestamp) in [(1, 1), (1, 2), (2, 3)] {
            send(&mut cluster, broker, ("a", timestamp));
        }
        let session = cluster.settled();
        let found: Vec<_> = session
            .insight()
            .judgements()
            .iter()
            .map(|it| it.outcome)
            .collect();
        assert_eq!(found, expected);
    }
}

#[test]
fn expectations_that_brokers_cannot_observe_are_split_off_as_not_applicable() {
    let expect = "[[expect]]\nno = ['split-key', 'repeat', 'failed-present', 'out-of-order-read']";
    let mut cluster = Cluster::with(expect, 1 << 30);
    send(&mut cluster, 1, ("a", 1));
    send(&mut cluster, 1, ("a", 2));
    let session = cluster.settled();
    let judgement = &session.insight().judgements()[0];
    assert_eq!((&*judgement.name, judgement.outcome), ("no repeat", Failed));
    assert_eq!(
        session.not_applicable(),
        ["no split-key, failed-present or out-of-order-read"]
    );
}

#[test]
fn a_rate_ends_with_the_last_record() {
    let expect = "[[expect]]\nmetric = 'topic.t.kdrill-records-in-rate'\nfrom = '1s'\nreduce = 'min'\nabove = 0";
    for linger in [0, 40] {
        let mut cluster = Cluster::with(expect, 1 << 30);
        for timestamp in 0..10 {
            send(&mut cluster, 1, ("a", timestamp));
            cluster.skip(SimSpan::from_millis(200));
        }
        cluster.skip(SimSpan::from_seconds(linger));
        assert_eq!(cluster.settled().insight().judgements()[0].outcome, Held);
    }
}

#[test]
fn a_fault_is_missed_unless_it_affects_the_application_while_it_is_active() {
    let others =
        "[[topic]]\nname = 'u'\n[[producer]]\nname = 'other'\nload = [{ topic = 'u', rate = 1 }]";
    for (at, fault, misses) in [
        (0, "broker kill 3", false),
        (0, "link delay app 1 5ms", false),
        (
            0,
            "inject NOT_ENOUGH_REPLICAS --partition t-0 --count 1",
            false,
        ),
        (20, "broker kill 3", true),
        (0, "link heal app 1", true),
        (0, "link cut app 2", true),
        (0, "request delay EndTxn 5s", true),
        (0, "link cut other *", true),
        (0, "producer crash other", true),
        (
            0,
            "inject NOT_ENOUGH_REPLICAS --partition u-0 --count 1",
            true,
        ),
        (0, "kafka-topics.sh --alter --topic u --partitions 2", true),
        (0, "rate app 5", true),
    ] {
        let timeline = format!("{others}\n[[timeline]]\nat = '{at}s'\ndo = '{fault}'");
        let mut cluster = Cluster::with(&timeline, 1 << 30);
        send(&mut cluster, 1, ("a", 1));
        let session = cluster.settled();
        let miss = match at {
            0 => Miss::All,
            _ => Miss::Late(SimSpan::from_seconds(at)),
        };
        assert_eq!(session.missed_faults(), misses.then_some(miss), "{fault}");
        assert_eq!(session.real_clients().unwrap().refusal, None, "{fault}");
    }
}

#[test]
fn a_refused_fault_and_a_pending_revert_are_noticed() {
    let step = |line| format!("[[timeline]]\nat = '0s'\ndo = '{line}'\n");
    let mut cluster = Cluster::with(
        &(step("broker kill 3 --for 50s") + &step("broker resume 2")),
        1 << 30,
    );
    send(&mut cluster, 1, ("a", 1));
    let next = cluster.session.simulation().next_timeline_command();
    assert_eq!(next.map(SimTime::as_millis), Some(50_000));
    assert!(cluster.settled().real_clients().unwrap().refusal.is_some());
}
