//! Reproduces public Kafka incident reports about partitioning in the Java client.

use std::collections::BTreeMap;

use crate::support::{run_to, seconds, written};
use kdrill::session::Session;
use kdrill::sim::Simulation;
use kdrill::sim::fact::event_batch::EventBatch;
use kdrill::sim::fact::{Acknowledged, Flow};
use kdrill::sim::ids::{BrokerIndex, ProducerIndex};

const APP: ProducerIndex = ProducerIndex(0);
const ROUND_ROBIN: &str =
    "config.partitioner.class = \"org.apache.kafka.clients.producer.RoundRobinPartitioner\"";
const NOT_ADAPTIVE: &str = "config.partitioner.adaptive.partitioning.enable = false";

/// A scenario with a broker for each configuration in `brokers`, and a topic whose partitions they
/// lead in turn.
fn world(kafka: &str, brokers: &[&str], partitions: usize, rest: &str) -> String {
    let broker = |(place, special): (usize, &&str)| {
        let id = place + 1;
        format!("[[broker]]\nid = {id}\n{special}\n")
    };
    let all: String = brokers.iter().enumerate().map(broker).collect();
    let leaders: Vec<usize> = (0..partitions).map(|p| 1 + p % brokers.len()).collect();
    format!(
        r#"# What does the report say?
        [scenario]
        format = 1
        title = "case"
        duration = "120s"
        seed = 1
        kafka = "{kafka}"
        [cluster]
        link = {{ rtt = "0.2ms", bandwidth = "10Gbit/s" }}
        {all}
        [[topic]]
        name = "events"
        partitions = {partitions}
        replication-factor = 1
        leaders = {leaders:?}
        {rest}"#
    )
}

/// One keyless producer under a steady load.
fn app(config: &str, rate: u32, records: u32, value_bytes: u32) -> String {
    format!(
        r#"
        [[producer]]
        name = "app"
        {config}
        [[producer.load]]
        topic = "events"
        rate = {rate}
        records = {records}
        value = {{ bytes = {value_bytes} }}
        "#
    )
}

fn records(session: &Session) -> Vec<u64> {
    let views = session.simulation().partition_views();
    views.iter().map(|view| view.records_in).collect()
}

fn shares(session: &Session) -> Vec<f64> {
    let records = records(session);
    let sum = records.iter().sum::<u64>() as f64;
    records
        .iter()
        .map(|&records| records as f64 / sum)
        .collect()
}

// === One slow broker takes the whole queue
// https://github.com/confluentinc/librdkafka/issues/2677

/// Broker 5 takes 200 records/s of 1,024 bytes.
fn slow_broker_case(config: &str) -> Session {
    let slow = "append-rate = \"208KB/s\"";
    let load = app(config, 10_000, 1_000_000, 1024);
    run_to(
        written(&world("4.3", &["", "", "", "", slow], 5, &load)),
        seconds(60.0),
    )
}

#[test]
fn round_robin_over_five_partitions_falls_to_five_times_the_slowest_ones_rate() {
    let session = slow_broker_case(ROUND_ROBIN);
    let views = session.simulation().partition_views();
    let queued: u64 = views.iter().map(|view| view.queued_bytes).sum();
    assert!(views[4].queued_bytes * 100 > queued * 95);
    let sent = session.simulation().producer(APP).totals.records_sent;
    // The pool is full after 32 MiB / (2,000 - 200) records/s; from then on 1,000 records/s.
    let full_after = 2048.0 * 15.0 / 1800.0;
    let expected = 10_000.0 * full_after + 1_000.0 * (60.0 - full_after);
    let off = sent as f64 / expected - 1.0;
    assert!(off.abs() < 0.05, "{sent} records, expected {expected}");
}

#[test]
fn adaptive_partitioning_keeps_full_throughput_despite_a_slow_broker() {
    let session = slow_broker_case("");
    let view = session.simulation().producer(APP);
    assert!(view.totals.records_sent > 599_000);
    assert!(view.buffer.written_bytes < 1 << 20);
}

// === KIP-794 benchmark: one broker is 20 ms slower
// https://github.com/apache/kafka/pull/12049

/// The distribution of record latencies. Each record has its batch's latency.
struct Waits {
    /// Record counts by latency in milliseconds.
    by_wait: BTreeMap<u64, u64>,
    records: u64,
}

impl Waits {
    fn mean(&self) -> f64 {
        let sum: u64 = self
            .by_wait
            .iter()
            .map(|(wait, records)| wait * records)
            .sum();
        sum as f64 / self.records as f64
    }

    /// The wait that this share of all records does not exceed.
    fn quantile(&self, share: f64) -> u64 {
        let mut passed = 0;
        let wanted = (self.records as f64 * share) as u64;
        let found = self.by_wait.iter().find(|(_, records)| {
            passed += *records;
            passed >= wanted
        });
        found.map_or(0, |(wait, _)| *wait)
    }
}

/// 122,880 records of 512 bytes at 2,048/s beside a broker that takes 20 ms a request: waits, and
/// the share of the records that arrived within 60 s.
fn kip_794_case(config: &str) -> (Waits, f64) {
    let load = app(config, 2048, 122_880, 512);
    let text = world("4.3", &["request-time = \"20ms\"", "", ""], 3, &load);
    let mut simulation = Simulation::new(written(&text).config.clone());
    let mut waits = Waits {
        by_wait: BTreeMap::new(),
        records: 0,
    };
    let mut in_time = 0;
    for second in 1..=120 {
        let _ = simulation.advance_to(seconds(f64::from(second)), u64::MAX);
        let mut output = EventBatch::default();
        simulation.drain(&mut output);
        let acknowledged = output.flows.iter().filter_map(|flow| match flow {
            Flow::Acknowledged(batch) => Some(batch),
            _ => None,
        });
        for Acknowledged {
            created,
            at,
            records,
            ..
        } in acknowledged
        {
            let records = u64::from(*records);
            *waits
                .by_wait
                .entry(at.since(*created).as_millis())
                .or_default() += records;
            waits.records += records;
            in_time += if second <= 60 { records } else { 0 };
        }
    }
    assert_eq!(waits.records, 122_880);
    (waits, in_time as f64 / 122_880.0)
}

/// The reported one-third share for the slow broker without adaptive partitioning comes from a
/// draft: the released client switches partitions only after a full batch. A 4.3.1 client on a
/// virtual clock sends it 47.9%, 40.3% and 39.5% (by bytes, adaptive, available); here 48.4%, 39.9%
/// and 40.1%.
#[test]
fn kip_794_partitioning_cuts_latency_with_a_slow_broker_and_adaptive_cuts_it_most() {
    let (old, old_arrived) = kip_794_case("version = \"3.2\"");
    let (by_bytes, by_bytes_arrived) =
        kip_794_case(&format!("config.linger.ms = 0\n{NOT_ADAPTIVE}"));
    let (adaptive, adaptive_arrived) = kip_794_case("config.linger.ms = 0");
    let timeout = "config.linger.ms = 0\nconfig.partitioner.availability.timeout.ms = 5";
    let (available, available_arrived) = kip_794_case(timeout);
    assert!(old_arrived < 0.9, "{old_arrived}");
    for arrived in [by_bytes_arrived, adaptive_arrived, available_arrived] {
        assert!(0.99 < arrived, "{arrived}");
    }
    let means = [&old, &by_bytes, &adaptive, &available].map(Waits::mean);
    assert!(means[0] > 20.0 * means[1], "{means:?}");
    assert!(means[1] > 1.05 * means[2], "{means:?}");
    // Availability adds next to nothing: the broker is never late for long.
    assert!(means[3] < 1.05 * means[2], "{means:?}");
    let p99 = [&old, &adaptive].map(|waits| waits.quantile(0.99));
    assert!(p99[0] > 5_000 && p99[0] > 50 * p99[1], "{p99:?}");
    let p999 = [&by_bytes, &adaptive].map(|waits| waits.quantile(0.999));
    assert!(p999[0] >= p999[1], "{p999:?}");
}

// === Sticky partitioning skews to 45/5/48/2%
// https://insightshub.app/blog/kafka-sticky-partitioner-bug

/// Two brokers of four take ten times as long as the others.
fn sticky_skew_case(config: &str, rate: u32) -> Session {
    let slow = "request-time = \"10ms\"";
    let fast = "request-time = \"1ms\"";
    let load = app(config, rate, 1_000_000, 512);
    run_to(
        written(&world("4.3", &[slow, fast, slow, fast], 4, &load)),
        seconds(60.0),
    )
}

#[test]
fn the_sticky_partitioner_before_3_3_sends_most_records_to_slow_brokers() {
    let session = sticky_skew_case("version = \"3.2\"", 3_000);
    let requests: Vec<_> = (0..4)
        .map(|broker| {
            session
                .simulation()
                .broker(BrokerIndex(broker))
                .produce_requests
        })
        .collect();
    let least = requests.iter().min();
    let most = requests.iter().max();
    assert!(
        most.unwrap_or(&0) * 10 < least.unwrap_or(&0) * 11,
        "{requests:?}"
    );
    let shares = shares(&session);
    assert!(shares[0] + shares[2] > 0.8, "{shares:?}");
    assert!(
        (shares[0] + shares[2]) / (shares[1] + shares[3]) > 5.0,
        "{shares:?}"
    );
}

#[test]
fn the_uniform_sticky_partitioner_spreads_records_evenly_despite_slow_brokers() {
    for share in shares(&sticky_skew_case(NOT_ADAPTIVE, 5_000)) {
        assert!((share - 0.25).abs() < 0.02, "{share}");
    }
}

// === An empty key is pinned or spread
// https://github.com/confluentinc/librdkafka/issues/4510

#[test]
fn an_empty_key_is_pinned_to_partition_nine_of_twelve() {
    let load = app("", 12_000, 12_000, 100) + "key = [\"\"]\n";
    let session = run_to(
        written(&world("4.3", &["", "", ""], 12, &load)),
        seconds(5.0),
    );
    assert_eq!(records(&session)[9], 12_000);
}

// === Rack-aware partitioning
// https://github.com/apache/kafka/pull/19850

/// Two brokers in each of two racks, twelve partitions.
fn rack_aware_case(rest: &str) -> String {
    let racks = [
        "rack = \"rack0\"",
        "rack = \"rack0\"",
        "rack = \"rack1\"",
        "rack = \"rack1\"",
    ];
    world("4.4", &racks, 12, rest)
}

/// Whether a partition is led in `rack0`.
fn is_led_in_rack0(partition: usize) -> bool {
    partition % 4 < 2
}

fn aware(rack: &str) -> String {
    format!("config.client.rack = \"{rack}\"\nconfig.partitioner.rack.aware = true")
}

#[test]
fn keyless_records_stay_in_the_rack_and_fall_back_where_it_is_unknown() {
    let tiny = |rack| app(&aware(rack), 10_000, 100_000, 1);
    let at_home = records(&run_to(
        written(&rack_aware_case(&tiny("rack0"))),
        seconds(12.0),
    ));
    assert_eq!(at_home.iter().sum::<u64>(), 100_000);
    for (partition, records) in at_home.iter().enumerate() {
        assert_eq!(*records > 0, is_led_in_rack0(partition), "{at_home:?}");
    }
    let unknown = records(&run_to(
        written(&rack_aware_case(&tiny("rack9"))),
        seconds(12.0),
    ));
    assert!(unknown.iter().all(|&records| records > 0), "{unknown:?}");
}

#[test]
fn rack_aware_partitioning_spreads_records_evenly_within_the_rack() {
    let load = app(&aware("rack0"), 10_000, 300_000, 1_000);
    let shares = shares(&run_to(written(&rack_aware_case(&load)), seconds(35.0)));
    for (_, share) in shares
        .iter()
        .enumerate()
        .filter(|(p, _)| is_led_in_rack0(*p))
    {
        assert!((share - 1.0 / 6.0).abs() < 0.02, "{shares:?}");
    }
}

#[test]
fn rack_aware_partitioning_uses_other_racks_when_the_local_leaders_die() {
    let kill = |id| format!("[[timeline]]\nat = \"5s\"\ndo = \"broker kill {id}\"\n");
    let load = app(&aware("rack0"), 5_000, 1_000_000, 100);
    let text = rack_aware_case(&(load + &kill(1) + &kill(2)));
    let records = records(&run_to(written(&text), seconds(40.0)));
    let away = records
        .iter()
        .enumerate()
        .filter(|(p, _)| !is_led_in_rack0(*p));
    assert!(
        away.clone().all(|(_, &records)| records > 5_000),
        "{records:?}"
    );
}

#[test]
fn rack_aware_partitioning_does_not_affect_keyed_records() {
    let keyed = |config: &str| {
        let load = app(config, 10_000, 50_000, 100) + "key = { uniform = 5000 }\n";
        records(&run_to(written(&rack_aware_case(&load)), seconds(8.0)))
    };
    assert_eq!(keyed(&aware("rack0")), keyed(""));
}

#[test]
fn rack_aware_partitioning_triples_the_load_of_a_rack_with_triple_the_clients() {
    let clients = |rack: &str, count: u32| {
        app(&aware(rack), 1_000, 20_000, 500)
            .replace("\"app\"", &format!("\"{rack}\"\n        count = {count}"))
    };
    let text = rack_aware_case(&(clients("rack0", 9) + &clients("rack1", 3)));
    let records = records(&run_to(written(&text), seconds(25.0)));
    let of_rack0 = records
        .iter()
        .enumerate()
        .filter(|(p, _)| is_led_in_rack0(*p));
    let of_rack0: u64 = of_rack0.map(|(_, records)| records).sum();
    let ratio = of_rack0 as f64 / (records.iter().sum::<u64>() - of_rack0) as f64;
    assert!((ratio - 3.0).abs() < 0.3, "{ratio}");
}

// === `flush()` under a long linger
// https://github.com/confluentinc/confluent-kafka-dotnet/issues/1670

#[test]
fn flush_of_the_java_client_does_not_wait_for_linger() {
    let script = |flush: &str| {
        format!(
            r#"
            [[producer]]
            name = "app"
            config.linger.ms = 20000
            [[producer.script]]
            at = "1s"
            do = 'produce events value=warm-up'
            [[producer.script]]
            at = "30s"
            do = 'produce events value=hello partition=0'
            {flush}
            "#
        )
    };
    let acked = |text: &str, at: f64| {
        let session = run_to(written(&world("4.3", &[""], 1, text)), seconds(at));
        session.simulation().producer(APP).totals.records_acked
    };
    let flush = "[[producer.script]]\nat = \"30.001s\"\ndo = 'flush'\n";
    assert_eq!(acked(&script(flush), 30.011), 2);
    assert_eq!(acked(&script(""), 49.9), 1);
    assert_eq!(acked(&script(""), 50.1), 2);
}
