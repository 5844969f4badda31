//! Tests that simulated faults (dead or paused brokers, quotas, truncation, lost responses) affect
//! real clients' sockets as they would with Kafka.

use std::io::Write;

use kafka_protocol::messages::InitProducerIdRequest;

use super::client::{Cluster, PLAIN, frame, produce_request, records, request_of};
use crate::sim::time::SimSpan;

/// Longer than a broker's session of 9 s.
const ELECTION: SimSpan = SimSpan::from_seconds(12);
/// The default `retry.backoff.ms`.
const BACKOFF: SimSpan = SimSpan::from_millis(100);

#[test]
fn a_dead_broker_closes_its_connections_and_its_port_until_it_is_back() {
    let mut cluster = Cluster::new();
    let mut stream = cluster.connect(1);
    cluster.produce(&mut stream, &produce_request(1, &["a"], PLAIN, None));
    cluster.command("broker kill 1");
    assert_eq!(cluster.read(&mut stream, 1), None);
    cluster.until(|it| it.try_connect(1).is_err());
    cluster.command("broker start 1");
    cluster.skip(ELECTION);
    cluster.until(|it| it.try_connect(1).is_ok());
}

#[test]
fn a_paused_or_cut_broker_stops_reading() {
    for fault in ["broker pause 1", "link cut app 1"] {
        let mut cluster = Cluster::new();
        let mut stream = cluster.connect(1);
        cluster.command(fault);
        let request = frame(9, &produce_request(1, &[&"x".repeat(500_000)], PLAIN, None));
        let mut written = 0;
        for _ in 0..200 {
            written += stream
                .write(&request[written % request.len()..])
                .unwrap_or(0);
            cluster.step();
        }
        // A reading broker takes up to 100 MB here. A kernel's send buffer holds about 4 MB.
        assert!(written < 10_000_000, "{fault}: {written}");
        assert_eq!(cluster.tally().acknowledged(), 0);
    }
}

#[test]
fn a_quota_mutes_the_connection_for_the_throttle_time() {
    let quota = "[[quota]]\nclient-id = 'test'\nproducer-byte-rate = '10000B/s'\n";
    let mut cluster = Cluster::with(quota, 1 << 30);
    let mut stream = cluster.connect(1);
    let large = produce_request(1, &[&"x".repeat(150_000)], PLAIN, None);
    let throttle_ms = cluster.call(&mut stream, 9, &large).throttle_time_ms;
    // 150 kB take 15 s at this rate, of which the quota's window allows 10 s.
    assert_eq!(throttle_ms / 1_000, 5);
    let muted = cluster.session.now();
    cluster.produce(&mut stream, &produce_request(1, &["a"], PLAIN, None));
    let waited = cluster.session.now().since(muted);
    assert!(waited > SimSpan::from_seconds(4), "{waited:?}");
}

#[test]
fn real_clients_have_the_principal_of_the_producers_login() {
    let more = "config.security.protocol = 'SASL_PLAINTEXT'\nconfig.sasl.mechanism = 'PLAIN'\n\
        [[acl]]\nprincipal = 'app'\noperations = ['Write']\ntopic = 't'\n";
    let mut cluster = Cluster::with(more, 1 << 30);
    let mut stream = cluster.connect(1);
    let request = produce_request(1, &["a"], PLAIN, None);
    assert_eq!(cluster.produce(&mut stream, &request).0, 0);
    cluster.command("kafka-acls.sh --remove --force --topic t");
    assert_eq!(cluster.produce(&mut stream, &request).0, 29);
}

#[test]
fn a_truncated_record_is_lost_and_never_fetched() {
    let mut cluster = Cluster::new();
    let mut stream = cluster.connect(1);
    cluster.produce(&mut stream, &produce_request(-1, &["kept"], PLAIN, None));
    cluster.command("link cut 1 2");
    cluster.command("link cut 1 3");
    assert_eq!(
        cluster.produce(&mut stream, &produce_request(1, &["lost"], PLAIN, None)),
        (0, 1)
    );
    cluster.command("broker kill 1");
    cluster.skip(ELECTION);
    let request = produce_request(1, &["new"], PLAIN, None);
    assert_eq!(cluster.produce(&mut cluster.connect(3), &request).0, 6);
    assert_eq!(cluster.produce(&mut cluster.connect(2), &request), (0, 1));
    cluster.skip(SimSpan::from_seconds(1));
    assert_eq!(records(&cluster.fetch(2, 0, 0)), ["0 kept", "1 new"]);
    assert_eq!(cluster.tally().acknowledged_lost, 1);
}

#[test]
fn a_retry_after_a_lost_response_is_a_duplicate_unless_it_is_idempotent() {
    // KafkaJS gives each attempt a new timestamp.
    for (is_idempotent, later) in [(false, 0), (false, 300), (true, 0), (true, 300)] {
        let duplicates = i64::from(!is_idempotent);
        let mut cluster = Cluster::new();
        let mut stream = cluster.connect(1);
        let init = InitProducerIdRequest::default().with_transactional_id(None);
        let id = cluster.call(&mut stream, 4, &init).producer_id.0;
        let producer = if is_idempotent { (id, 0, 0) } else { PLAIN };
        let request = |at| request_of(-1, [(None, "a", at)].into_iter(), producer, None);
        cluster.command("responses swallow 1 --count 1");
        cluster.write(&mut stream, &frame(9, &request(0)));
        cluster.until(|it| it.fetch(1, 0, 0).high_watermark == 1);
        cluster.skip(BACKOFF);
        assert_eq!(
            cluster.produce(&mut cluster.connect(1), &request(later)),
            (0, duplicates)
        );
        let tally = cluster.tally();
        assert_eq!(
            (tally.acknowledged_present, tally.duplicated as i64),
            (1, duplicates)
        );
    }
}

#[test]
fn an_application_that_repeats_a_value_has_no_duplicates() {
    for is_idempotent in [false, true] {
        let mut cluster = Cluster::new();
        let mut stream = cluster.connect(1);
        let init = InitProducerIdRequest::default().with_transactional_id(None);
        let id = cluster.call(&mut stream, 4, &init).producer_id.0;
        let request = |it: i32| {
            let producer = if is_idempotent { (id, 0, it) } else { PLAIN };
            request_of(-1, [(None, "a", it.into())].into_iter(), producer, None)
        };
        cluster.produce(&mut stream, &request(0));
        cluster.command("responses swallow 1 --count 1");
        cluster.write(&mut stream, &frame(9, &request(1)));
        cluster.until(|it| it.fetch(1, 0, 0).high_watermark == 2);
        cluster.skip(BACKOFF);
        assert_eq!(
            cluster.produce(&mut cluster.connect(1), &request(2)),
            (0, 2)
        );
        let tally = cluster.tally();
        assert_eq!((tally.acknowledged_present, tally.duplicated), (2, 0));
    }
}

#[test]
fn a_retry_that_is_batched_anew_counts_its_duplicates() {
    retry_as(&[&["a", "b", "c"], &["d", "e"], &["f"]]);
    retry_as(&[&["a", "b", "e"], &["c", "d", "f"]]);
    retry_as(&[&["e", "d", "a", "f", "c", "b"]]);
}

/// Sends these batches after `a b` and `c d` were appended without a response.
fn retry_as(batches: &[&[&str]]) {
    let mut cluster = Cluster::new();
    let mut streams = [cluster.connect(1), cluster.connect(1)];
    let request = |values: &[&str]| produce_request(1, values, PLAIN, None);
    cluster.command("responses swallow 1 --count 2");
    cluster.write(&mut streams[0], &frame(9, &request(&["a", "b"])));
    cluster.until(|it| it.fetch(1, 0, 0).high_watermark == 2);
    cluster.write(&mut streams[1], &frame(9, &request(&["c", "d"])));
    cluster.until(|it| it.fetch(1, 0, 0).high_watermark == 4);
    cluster.skip(SimSpan::from_millis(100));
    let mut stream = cluster.connect(1);
    let mut offset = 4;
    for values in batches {
        assert_eq!(cluster.produce(&mut stream, &request(values)), (0, offset));
        offset += values.len() as i64;
    }
    cluster.skip(SimSpan::from_seconds(1));
    let read = records(&cluster.fetch(1, 0, 0));
    let sent = [&["a", "b", "c", "d"], &batches.concat()[..]].concat();
    let sent: Vec<_> = (0..)
        .zip(sent)
        .map(|it| format!("{} {}", it.0, it.1))
        .collect();
    assert_eq!(read, sent);
    let tally = cluster.tally();
    assert_eq!((tally.acknowledged(), tally.duplicated), (6, 4));
}

#[test]
fn the_timeline_starts_at_the_first_record() {
    let timeline = "[[timeline]]\nat = \"20s\"\ndo = \"broker kill 3\"\n";
    let mut cluster = Cluster::with(timeline, 1 << 30);
    cluster.skip(SimSpan::from_seconds(100));
    cluster.produce(
        &mut cluster.connect(1),
        &produce_request(1, &["a"], PLAIN, None),
    );
    let start = cluster.session.simulation().timeline_start().unwrap();
    assert!(start.as_seconds() >= 100.0);
    cluster.step();
    assert!(cluster.try_connect(3).is_ok());
    cluster.skip(SimSpan::from_seconds(20));
    cluster.until(|it| it.try_connect(3).is_err());
    assert_eq!(cluster.session.simulation().next_timeline_command(), None);
}
