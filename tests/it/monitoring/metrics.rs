//! Tests the transaction, last stable offset and latency metrics in expectations, alerts, exports
//! and `kdrill metrics`.

use crate::diagnosis::expectations::{ZOMBIE, run};
use crate::support::sandbox::Sandbox;
use crate::support::{assert_kept, printed};

/// The first owner writes offset 40 at 1 s and stalls. The second aborts that at 31 s (41), then
/// writes 42 at 33 s and commits at 34 s (43). Each step takes less than 0.3 s.
#[test]
fn transaction_metrics_follow_a_fenced_producer() {
    assert_kept(&run(
        ZOMBIE,
        "expect = [
          { metric = 'topic.fares.2.kdrill-last-stable-offset', at = '21s', equals = 40 },
          { metric = 'topic.fares.2.LastStableOffsetLag', at = '21s', equals = 1 },
          { metric = 'txn.fares.kdrill-open', at = '21s', equals = 1 },
          { metric = 'txn.fares.kdrill-partitions', at = '21s', equals = 1 },
          { metric = 'txn.fares.kdrill-open-time-ms', at = '21s', between = [19700, 20000] },
          { metric = 'txn.fares.kdrill-commits', at = '32s', equals = 0 },
          { metric = 'txn.fares.kdrill-commit-rate', at = '34.5s', equals = 1 },
          { metric = 'txn.fares.kdrill-last-duration-ms', between = [700, 1300] },
          { metric = 'txn.*.kdrill-commits', across = 'sum', equals = 1 },
          { metric = 'txn.fares.kdrill-aborts', equals = 1 },
          { metric = 'txn.fares.kdrill-open', equals = 0 },
          { metric = 'txn.fares.kdrill-producer-id', equals = 4001 },
          { metric = 'txn.fares.kdrill-producer-epoch', equals = 3 },
          { metric = 'topic.fares.2.kdrill-last-stable-offset', equals = 44 },
        ]",
    ));
}

/// A batch takes 5 ms of linger and a 40 ms round trip, plus up to 2 ms for the broker and
/// rounding. The batch sent within 0.1 s after the pause begins waits 2 s longer, within 1%.
#[test]
fn recent_latency_recovers_and_the_maximum_does_not() {
    assert_kept(&run(
        "scenario = { title = 't', duration = '30s' }
        cluster = { brokers = 1, link.rtt = '40ms' }
        topic = [{ name = 't', partitions = 1, replication-factor = 1 }]
        producer = [{ name = 'p', load = [{ topic = 't', rate = 10 }] }]
        timeline = [{ at = '10s', do = 'broker pause 1' }, { at = '12s', do = 'broker resume 1' }]",
        "expect = [
          { metric = 'producer.p.kdrill-ack-latency-p50-ms', between = [44, 47] },
          { metric = 'producer.p.kdrill-ack-latency-max-ms', between = [1900, 2070] },
          { metric = 'producer.p.kdrill-ack-latency-recent-p99-ms', at = '14s', above = 1900 },
          { metric = 'producer.p.kdrill-ack-latency-recent-p99-ms', between = [44, 47] },
        ]",
    ));
}

#[test]
fn an_alert_fires_for_any_matching_partition() {
    let session = run(
        ZOMBIE,
        "[[alert]]
        name = 'Blocked'
        metric = 'topic.fares.*.LastStableOffsetLag'
        above = 0
        for = '10s'",
    );
    let pages = session.rehearsal().unwrap().pages().iter();
    let times = pages.map(|it| [it.fired, it.resolved.unwrap()].map(|at| at.as_millis() / 1000));
    assert_eq!(times.collect::<Vec<_>>(), [[1 + 10, 31]]);
}

#[test]
fn added_metrics_are_exported() {
    let export = |format| printed(&format!("zombie --metric txn.* --format {format}"));
    assert!(export("csv").contains("zombie,txn.fares.kdrill-aborts,40,40.1,1,1,1,1"));
    let series = r#"kdrill_txn_aborts{scenario="zombie",transactional_id="fares"} 1 "#;
    assert!(export("openmetrics").contains(series));
}

#[test]
fn the_metrics_command_lists_templates_or_the_paths_of_a_scenario() {
    let sandbox = Sandbox::of("release-0.1");
    sandbox
        .run("metrics", 0)
        .has("producer.NAME.msg_cnt records");
    let listed = sandbox
        .run("metrics zombie", 0)
        .has("txn.fares.kdrill-open-time-ms ms");
    assert!(!listed.out.contains("msg_cnt"));
    sandbox.run("metrics zombi", 2).has("zombie");
}

/// A metric that Kafka lacks is named after its scope, and one of Kafka's after its JMX bean.
#[test]
fn the_metrics_command_prints_prometheus_names() {
    let sandbox = Sandbox::of("release-0.1");
    sandbox
        .run("metrics", 0)
        .has("Records accepted by send(). Prometheus: kdrill_ledger_records_sent")
        .has("Prometheus: kafka_server_replicamanager_leadercount");
    sandbox
        .run("metrics zombie", 0)
        .has("Prometheus: kdrill_txn_aborts");
}
