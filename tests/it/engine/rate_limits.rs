//! Tests that work which is queued at a disk or link speeds up when its limit rises or ends.

use kdrill::session::Memory;
use kdrill::sim::time::SimSpan;

use crate::support::{assert_kept, open_text, run_text};

fn scenario(client: &str, handlers: u32, timeline: &str) -> String {
    format!(
        "scenario = {{ title = 't', duration = '10s' }}
        cluster = {{ brokers = 3, config.num.io.threads = {handlers} }}
        topic = [{{ name = 't', partitions = 6, replication-factor = 3 }}]
        consumer = [{{ group = 'g', topic = 't' }}]
        timeline = [{timeline}]
        expect = [
          {{ metric = 'producer.*.kdrill-record-latency-max-ms', across = 'max', between = [950, 1200] }},
          {{ metric = 'ledger.records-acked', above = 5900 }},
          {{ metric = 'consumer.g.kdrill-records-consumed', above = 4100 }},
          {{ no = ['reorder', 'duplicate'] }},
        ]
        [[producer]]
        name = 'app'
        count = 3
        client = '{client}'
        load = [{{ topic = 't', rate = 200, key.uniform = 100, value.bytes = 1000 }}]"
    )
}

/// Each limit stops all work for 1 s. The backlog of 600 kB then takes 30 ms at 20 MB/s, or 0.1 s
/// as librdkafka's single-record requests, and the run still delivers nearly all of its 6,000
/// records. The group joins after 3 s, and so reads about 4,200.
#[test]
fn a_limit_of_one_second_delays_records_by_one_second() {
    for timeline in [
        "{ at = '5s', do = 'disk slow 2 1B/s --for 1s' }",
        "{ at = '5s', do = 'disk slow 2 1B/s' }, { at = '6s', do = 'disk heal 2' }",
        "{ at = '5s', do = 'disk slow 2 1B/s' }, { at = '6s', do = 'disk slow 2 20MB/s' }",
        "{ at = '5s', do = 'link limit app-1 2 1B/s --for 1s' }",
        "{ at = '5s', do = 'link limit 1 2 1B/s' }, { at = '6s', do = 'link heal 1 2' }",
        "{ at = '5s', do = 'link limit * 2 1B/s' }, { at = '6s', do = 'link limit * 2 20MB/s' }",
    ] {
        for (client, handlers) in [("java", 1), ("java", 8), ("librdkafka", 8)] {
            let text = scenario(client, handlers, timeline);
            let whole = run_text(&text);
            assert_kept(&whole);
            let mut sliced = open_text(&text, Memory::Snapshots);
            while !sliced.is_over() {
                let _ = sliced.advance_to(sliced.now() + SimSpan::from_micros(7_777), u64::MAX);
            }
            assert_eq!(sliced.digest(), whole.digest(), "{text}");
        }
    }
}

/// Of 100 kB, 20 kB pass in 2 s at 10 kB/s, and the other 80 kB in 2 s at 40 kB/s.
#[test]
fn the_rest_of_a_write_takes_its_time_at_the_new_rate() {
    for limit in ["disk slow 1", "link limit app 1"] {
        assert_kept(&run_text(&format!(
            "scenario = {{ title = 't', duration = '15s' }}
            cluster.brokers = 1
            topic = [{{ name = 't' }}]
            timeline = [{{ at = '0s', do = '{limit} 10000B/s' }}, {{ at = '2s', do = '{limit} 40000B/s' }}]
            producer = [{{ name = 'app', load = [{{ topic = 't', rate = 1000, records = 1, value.bytes = 100000 }}] }}]
            expect = [{{ metric = 'producer.app.kdrill-record-latency-max-ms', between = [4000, 4100] }}]"
        )));
    }
}

/// The background service writes 1,000 records/s, so 9,000 means that it went on after the limit.
#[test]
fn background_flows_recover_with_the_disk() {
    assert_kept(&run_text(
        "scenario = { title = 't', duration = '10s', focus = ['app'] }
        cluster.brokers = 1
        topic = [{ name = 't' }, { name = 'u' }]
        timeline = [{ at = '3s', do = 'disk slow 1 1B/s --for 1s' }]
        producer = [
          { name = 'app', load = [{ topic = 't', rate = 100 }] },
          { name = 'other', load = [{ topic = 'u', rate = 1000 }] },
        ]
        expect = [{ metric = 'topic.u.0.LogEndOffset', above = 9000 }]",
    ));
}

/// A request of 10 kB needs 10 s on the link, so each connection times out with its requests unsent.
/// They are still in their sockets when the limit ends, and then reach the broker at once.
#[test]
fn the_backlog_of_a_closed_connection_speeds_up_too() {
    assert_kept(&run_text(
        "scenario = { title = 't', duration = '10s' }
        cluster.brokers = 1
        topic = [{ name = 't', partitions = 1 }]
        timeline = [{ at = '0s', do = 'link limit app 1 1000B/s --for 8s' }]
        expect = [
          { metric = 'producer.app.kdrill-records-failed', between = [2, 2] },
          { metric = 'topic.t.0.LogEndOffset', between = [2, 2] },
        ]
        [[producer]]
        name = 'app'
        config = { acks = 1, retries = 0, request.timeout.ms = 3000 }
        load = [{ topic = 't', rate = 100, records = 2, value.bytes = 10000 }]",
    ));
}
