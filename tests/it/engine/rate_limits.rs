//! Tests work that is queued at a slow disk or link, and that it speeds up when the limit rises.

use kdrill::session::Memory;
use kdrill::sim::time::SimSpan;

use crate::support::sandbox::Sandbox;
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

/// One producer sends 100 kB/s in records of 1 kB for 30 s, over a link with these keys.
fn on_link(link: &str, producer: &str) -> String {
    format!(
        "scenario = {{ title = 't', duration = '30s' }}
        cluster = {{ brokers = 1, link = {{ {link} }} }}
        topic = [{{ name = 't', partitions = 1 }}]
        [[producer]]
        name = 'app'
        load = [{{ topic = 't', rate = 100, value.bytes = 1000 }}]
        {producer}"
    )
}

const SLOW: &str = "bandwidth = '10kB/s'";
const NO_RETRIES: &str = "config = { acks = 1, retries = 0, request.timeout.ms = 3000 }";
const EXPIRING: &str =
    "config = { acks = 1, request.timeout.ms = 3000, delivery.timeout.ms = 9000 }";
const RDKAFKA_EXPIRING: &str = "client = 'librdkafka'\nconfig.message.timeout.ms = 5000";

/// 30 s at 10 kB/s carry fewer than 300 records, however many connections time out.
#[test]
fn reconnecting_adds_no_bandwidth() {
    for producer in [NO_RETRIES, EXPIRING, RDKAFKA_EXPIRING] {
        let text = on_link(SLOW, producer)
            + "\n[[expect]]\nmetric = 'topic.t.0.LogEndOffset'\nbetween = [1, 300]\n\
               [[expect]]\nmetric = 'producer.app.kdrill-records-failed'\nabove = 0";
        let whole = run_text(&text);
        assert_kept(&whole);

        let mut sliced = open_text(&text, Memory::Snapshots);
        while !sliced.is_over() {
            let _ = sliced.advance_to(sliced.now() + SimSpan::from_micros(7_777), u64::MAX);
        }
        assert_eq!(sliced.digest(), whole.digest(), "{text}");
    }
}

#[test]
fn failures_name_the_limit_of_the_client_and_a_link_only_if_it_is_saturated() {
    // Five requests of 16 kB in 2 s are 40 kB/s, so the round trip is the limit.
    let far = "bandwidth = '1MB/s', rtt = '2s'";
    let sandbox = Sandbox::empty();
    for (link, producer, limit) in [
        (SLOW, NO_RETRIES, "(retries=0)"),
        (SLOW, EXPIRING, "delivery.timeout.ms=9000 is up"),
        (SLOW, RDKAFKA_EXPIRING, "message.timeout.ms=5000 is up"),
        (far, EXPIRING, "delivery.timeout.ms=9000 is up"),
    ] {
        sandbox.write("link.toml", on_link(link, producer));
        let run = "run link.toml --headless --replay-budget 0";
        let report = sandbox.run(run, 0).out;
        let (answer, _) = report.split_once("  Fix ").expect(&report);
        assert!(answer.contains(limit), "{answer}");
        assert_eq!(answer.contains("saturated"), link == SLOW, "{answer}");
    }
}
