//! Tests the diagnosis of partition skew in warnings and reports.

use crate::support::{run_to_end, written};
use kdrill::report::Report;
use kdrill::session::Session;

/// A run with this topic and these producers.
fn run(rest: &str) -> Session {
    run_to_end(written(&format!(
        r#"# Who gets how much?
        [scenario]
        format = 1
        title = "test"
        duration = "12s"
        seed = 1
        [cluster]
        brokers = 3
        link = {{ rtt = "1ms", bandwidth = "1Gbit/s" }}
        {rest}
        "#
    )))
}

fn topic(partitions: u32) -> String {
    format!("[[topic]]\nname = \"events\"\npartitions = {partitions}\nreplication-factor = 1\n")
}

fn producer(name: &str, load: &str) -> String {
    format!(
        "[[producer]]\nname = \"{name}\"\n[[producer.load]]\ntopic = \"events\"\nrate = 1000\n\
         value = {{ bytes = 100 }}\n{load}\n"
    )
}

/// The cause that the report gives for the topic's skew.
fn cause(session: &Session) -> Option<&'static str> {
    let report = Report::of(session);
    report.topics["events"].skew.as_ref().map(|skew| skew.cause)
}

fn warning(session: &Session, name: &str) -> Option<String> {
    let all = session.insight().warnings().all();
    let found = all.iter().find(|warning| warning.kind.name() == name);
    found.map(|warning| warning.text.clone())
}

#[test]
fn skew_is_attributed_to_a_key_with_most_records_of_its_partition() {
    let load = "key = { zipf = 1.5, count = 1000 }";
    let session = run(&(topic(12) + &producer("a", load)));
    assert_eq!(cause(&session), Some("hot-key"));
    let report = Report::of(&session);
    let hottest = &report.topics["events"].hottest_keys[0];
    assert_eq!(hottest.key, "key-1");
    assert!((hottest.share - 0.39).abs() < 0.02, "{}", hottest.share);
}

#[test]
fn skew_is_attributed_to_having_fewer_keys_than_partitions() {
    let session = run(&(topic(12) + &producer("a", "key = { uniform = 3 }")));
    assert_eq!(cause(&session), Some("few-keys"));
}

#[test]
fn skew_is_attributed_to_a_hot_key_even_if_two_clients_hash_it_differently() {
    let load = "key = [{ key = \"acme\", weight = 30 }, \"a\", \"b\", \"c\", \"d\", \"e\", \"f\"]";
    let rest = "[[producer.load]]\ntopic = \"events\"\nrate = 1000\nkey = { cycle = 500 }\n";
    let librdkafka = producer("b", load).replace(
        "[[producer.load]]",
        "client = \"librdkafka\"\n[[producer.load]]",
    );
    let both = producer("a", &(load.to_owned() + "\n" + rest)) + &librdkafka;
    let session = run(&(topic(24) + &both));
    assert_eq!(cause(&session), Some("hot-key"));
    assert!(warning(&session, "mixed-hashing").is_some());
}

#[test]
fn skew_is_attributed_to_a_partition_that_the_application_sets_explicitly() {
    let session = run(&(topic(6) + &producer("a", "partition = 4")));
    assert_eq!(cause(&session), Some("named-partition"));
}

#[test]
fn skew_is_attributed_to_null_keys_with_librdkafkas_murmur2_partitioner() {
    let rdkafka = producer("a", "").replace(
        "[[producer.load]]",
        "client = \"librdkafka\"\nconfig.partitioner = \"murmur2\"\n[[producer.load]]",
    );
    assert_eq!(cause(&run(&(topic(6) + &rdkafka))), Some("null-key"));
}

#[test]
fn sticky_partitioner_skew_is_attributed_to_a_slow_broker_only_if_one_is_slow() {
    let brokers =
        "[[broker]]\nid = 1\nrequest-time = \"40ms\"\n[[broker]]\nid = 2\n[[broker]]\nid = 3\n";
    let ignoring = |slow: &str| {
        let load = "key = { uniform = 2 }\n";
        let old = producer("a", load).replace(
            "[[producer.load]]",
            "version = \"3.2\"\nconfig.partitioner.class = \
             \"org.apache.kafka.clients.producer.UniformStickyPartitioner\"\n[[producer.load]]",
        );
        let topic = topic(3) + "leaders = [1, 2, 3]\n";
        run(&(slow.to_owned() + &topic + &old.replace("rate = 1000", "rate = 4000")))
    };
    assert_eq!(cause(&ignoring(brokers)), Some("slow-broker"));
    assert_ne!(cause(&ignoring("")), Some("slow-broker"));
}

#[test]
fn no_skew_is_reported_for_evenly_spread_keys_or_few_records() {
    let load = "key = { cycle = 5000 }";
    assert_eq!(cause(&run(&(topic(6) + &producer("a", load)))), None);
    let few = "records = 50\nkey = { uniform = 1 }";
    assert_eq!(cause(&run(&(topic(6) + &producer("a", few)))), None);
}

#[test]
fn a_second_producer_that_ignores_keys_raises_the_mixed_hashing_warning() {
    let load = "key = { uniform = 100, format = \"user-{n}\" }";
    let ignoring = producer("b", load).replace(
        "[[producer.load]]",
        "config.partitioner.ignore.keys = true\n[[producer.load]]",
    );
    let mixed = run(&(topic(6) + &producer("a", load) + &ignoring));
    assert_eq!(
        warning(&mixed, "mixed-hashing").as_deref(),
        Some(
            "key user-1 of topic `events` is on several partitions: producer `a` maps it to \
             partition 2, producer `b` maps it to any partition; per-key ordering is lost"
        )
    );
    let late = ignoring.replacen("[[producer.load]]", "start = \"6s\"\n[[producer.load]]", 1);
    let late = run(&(topic(6) + &producer("a", load) + &late));
    let mut warnings = late.insight().warnings().all().iter();
    let raised = warnings
        .find(|it| it.kind.name() == "mixed-hashing")
        .unwrap();
    assert!(raised.first.as_seconds() >= 6.0);
    let alike = run(&(topic(6) + &producer("a", load) + &producer("b", load)));
    assert_eq!(warning(&alike, "mixed-hashing"), None);
}

#[test]
fn scripted_producers_also_raise_the_mixed_hashing_warning() {
    let scripted = |name: &str, settings: &str| {
        format!(
            "[[producer]]\nname = \"{name}\"\n{settings}\n\
             script = [{{ at = \"1s\", do = \"produce events key=user-1\" }}]\n"
        )
    };
    let warned = |settings| {
        let producers = scripted("a", "") + &scripted("b", settings);
        warning(&run(&(topic(6) + &producers)), "mixed-hashing")
    };
    let text = warned("config.partitioner.ignore.keys = true").unwrap();
    assert!(text.contains("producer `b` maps it to any"), "{text}");
    assert_eq!(warned(""), None);
}

#[test]
fn evenness_is_over_all_partitions_of_a_large_topic() {
    let session = run(&(topic(3_000) + &producer("a", "partition = 2500")));
    let report = Report::of(&session);
    assert_eq!(report.topics["events"].max_over_mean.get(), Some(3_000.0));
    assert_eq!(report.partitions["events-2500"].share.get(), Some(1.0));
}
