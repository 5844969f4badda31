//! Tests the exported broker, controller and group metrics, naming profiles and Prometheus service
//! discovery.

use std::collections::BTreeSet;

use kdrill::report::serve::Exporter;
use serde_json::Value;

use crate::diagnosis::expectations::run;
use crate::monitoring::metrics_endpoint::get;
use crate::support::{assert_kept, complaint, embedded, printed, run_to, seconds};

/// Broker 1 leads partition 0 and follows partition 1. Each gets ten batches of 75 bytes a second.
const CLUSTER: &str = "
scenario = { title = 't', duration = '100s' }
cluster = { brokers = 3 }
topic = [{ name = 't', partitions = 2, replicas = [[1, 2], [2, 1]] }]
producer = [{ name = 'p', load = [
  { topic = 't', partition = 0, rate = 10, value.bytes = 7 },
  { topic = 't', partition = 1, rate = 10, value.bytes = 7 },
] }]
consumer = [{ group = 'g', topic = 't' }]";
/// Broker 1 is down from 10 s to 15 s.
const RESTART: &str = "rolling-restart --until 20s --format openmetrics";

#[test]
fn health_metrics_follow_a_restart() {
    assert_kept(&run(
        CLUSTER,
        "timeline = [{ at = '10s', do = 'broker stop 1' }, { at = '50s', do = 'broker start 1' }]
        expect = [
          { metric = 'broker.1.BytesInPerSec', at = '9s', equals = 750 },
          { metric = 'broker.1.kdrill-up', at = '30s', equals = 0 },
          { metric = 'broker.2.UnderReplicatedPartitions', at = '30s', equals = 2 },
          { metric = 'broker.2.topic.t.MessagesInPerSec', at = '30s', equals = 20 },
          { metric = 'replica.2.t.*.UnderReplicated', across = 'sum', at = '30s', equals = 2 },
          { metric = 'topic.t.0.in_sync_replica', at = '30s', equals = 1 },
          { metric = 'controller.FencedBrokerCount', at = '30s', equals = 1 },
          { metric = 'broker.1.BrokerState', at = '51s', equals = 1 },
          { metric = 'broker.1.BytesInPerSec.Count', equals = 0 },
          { metric = 'broker.2.UnderReplicatedPartitions', equals = 0 },
          { metric = 'broker.2.IsrExpandsPerSec.Count', equals = 2 },
          { metric = 'controller.PreferredReplicaImbalanceCount', equals = 1 },
        ]",
    ));
}

/// Offsets are committed every 5 s, so the lag is 40 s of records and up to 5 s more.
#[test]
fn the_lag_of_a_dead_consumer_grows() {
    assert_kept(&run(
        CLUSTER,
        "timeline = [{ at = '60s', do = 'consumer crash g/1' }]
        expect = [{ metric = 'consumer.g.topic.t.0.lag', between = [399, 451] }]",
    ));
}

/// Each request takes 20 ms longer in its handler.
#[test]
fn a_slow_broker_shows_in_its_request_times() {
    assert_kept(&run(
        CLUSTER,
        "timeline = [{ at = '1s', do = 'broker slow 1 20ms' }]
        expect = [
          { metric = 'broker.1.Produce.LocalTimeMs.50thPercentile', equals = 20 },
          { metric = 'broker.2.Produce.LocalTimeMs.50thPercentile', equals = 0 },
        ]",
    ));
}

#[test]
fn a_dead_broker_exports_no_leader_count() {
    let text = printed(&format!("{RESTART} --metric broker.1.LeaderCount"));
    let has = |time: &str| {
        let mut lines = text.lines().filter(|it| it.contains("broker=\"1\""));
        lines.any(|it| it.contains("_leadercount{") && it.ends_with(time))
    };
    assert_eq!(["05.000", "12.000", "20.000"].map(has), [true, false, true]);
}

#[test]
fn a_profile_backfills_every_target_with_types_and_labels() {
    let text = printed(&format!(
        "{RESTART} --naming strimzi --label namespace=prod"
    ));
    assert!(text.contains("# TYPE kafka_server_brokertopicmetrics_bytesin counter\n"));
    assert!(text.contains("\nkafka_server_brokertopicmetrics_bytesin_total{"));
    assert!(text.contains("namespace=\"prod\"") && !text.contains("namespace=\"kafka\""));
    let series = text.lines().filter(|it| !it.starts_with('#'));
    let samples: Vec<_> = series
        .map(|it| (it.split('}').next(), it.rsplit(' ').next()))
        .collect();
    assert_eq!(samples.iter().collect::<BTreeSet<_>>().len(), samples.len());
}

#[test]
fn bad_profiles_and_labels_are_refused() {
    assert!(complaint("zombie --naming datadog").contains("values: kdrill, strimzi"));
    assert!(complaint("zombie --label env").contains("NAME=VALUE"));
    assert!(complaint("zombie --label 1a=b").contains("invalid label name"));
    assert!(complaint("zombie --label topic=b").contains("tells series apart"));
}

#[test]
fn a_dead_brokers_target_is_listed_and_fails() {
    let exporter = Exporter::bind(([127, 0, 0, 1], 0).into()).unwrap();
    exporter.publish(&run_to(embedded("rolling-restart"), seconds(12.0)));
    let response = get(exporter.address(), "/targets");
    let targets: Value = serde_json::from_str(response.split_once("\r\n\r\n").unwrap().1).unwrap();
    assert_eq!(targets[0]["targets"][0], "kdrill");
    let page = |index: usize| {
        let path = targets[index]["labels"]["__metrics_path__"].as_str();
        get(exporter.address(), path.unwrap())
    };
    assert!(page(0).starts_with("HTTP/1.1 503"));
    assert!(page(1).contains("kafka_server_kafkaserver_brokerstate{broker=\"2\"} 3\n"));
    let all = get(exporter.address(), "/metrics");
    let count = |name| all.lines().filter(|it| it.starts_with(name)).count();
    assert_eq!(count("kafka_server_replicamanager_leadercount"), 2);
    assert_eq!(
        count("kafka_server_replicamanager_underreplicatedpartitions"),
        2
    );
}

/// A commit takes at least one round trip of 20 ms. With a pause of a second between them, at least
/// five fit into 10 s, and they cannot take longer than the run.
#[test]
fn a_java_producer_reports_its_transaction_times_and_logins() {
    assert_kept(&run(
        "scenario = { title = 't', duration = '10s' }
        cluster = { brokers = 3, link.rtt = '20ms' }
        topic = [{ name = 't', partitions = 1 }]
        producer = [{ name = 'p', config.transactional.id = 'p', load = [
          { topic = 't', rate = 10, transaction.every = '1s' },
        ] }]",
        "expect = [
          { metric = 'producer.p.txn-commit-time-ns-total', above = 1e8 },
          { metric = 'producer.p.txn-commit-time-ns-total', below = 1e10 },
          { metric = 'producer.p.txn-init-time-ns-total', above = 2e7 },
          { metric = 'producer.p.txn-abort-time-ns-total', equals = 0 },
          { metric = 'producer.p.failed-authentication-total', equals = 0 },
          { metric = 'producer.p.successful-authentication-total', above = 0 },
        ]",
    ));
}
