//! Tests the controller's and brokers' rules across Kafka releases.

use crate::support::sandbox::Sandbox;
use crate::support::{assert_kept, run_text};

#[test]
fn the_periodic_election_restores_the_leaders_of_internal_topics() {
    for kafka in ["3.7", "4.3"] {
        assert_kept(&run_text(&format!(
            "scenario = {{ title = 't', duration = '35s', kafka = '{kafka}' }}
            cluster = {{ brokers = 3, config.leader.imbalance.check.interval.seconds = 30 }}
            topic = [{{ name = 't', replication-factor = 3 }}]
            consumer = [{{ group = 'g', topic = 't' }}]
            timeline = [{{ at = '5s', do = 'broker stop 2' }}, {{ at = '12s', do = 'broker start 2' }}]
            expect = [
              {{ metric = 'controller.PreferredReplicaImbalanceCount', at = '29s', above = 0 }},
              {{ metric = 'controller.PreferredReplicaImbalanceCount', equals = 0 }},
              {{ metric = 'txn.app.kdrill-aborts', equals = 0 }},
            ]
            [[producer]]
            name = 'app'
            config.transactional.id = 'app'
            load = [{{ topic = 't', rate = 5, transaction.every = '1s' }}]"
        )));
    }
}

/// Broker 2 is down and stays a replica. The move is complete when broker 3 has left the ISR.
#[test]
fn a_move_waits_for_the_replicas_that_its_release_requires() {
    for (kafka, replicas, in_sync) in [
        ("3.7", "1,2,4", 2),
        ("3.8", "1,2,4", 3),
        ("4.2", "1,2,4", 3),
        ("4.3", "1,2,4", 2),
        ("3.7", "1,2", 1),
        ("4.2", "1,2", 2),
        ("4.3", "1,2", 2),
    ] {
        let plan =
            format!(r#"{{"partitions":[{{"topic":"t","partition":0,"replicas":[{replicas}]}}]}}"#);
        assert_kept(&run_text(&format!(
            "scenario = {{ title = 't', duration = '15s', kafka = '{kafka}' }}
            cluster.brokers = 4
            topic = [{{ name = 't', replicas = [[1, 2, 3]] }}]
            producer = [{{ name = 'app', load = [{{ topic = 't', rate = 5 }}] }}]
            timeline = [
              {{ at = '1s', do = 'broker stop 2' }},
              {{ at = '8s', do = '''kafka-reassign-partitions.sh --reassignment-json-file '{plan}' --execute''' }},
            ]
            expect = [{{ metric = 'topic.t.0.InSyncReplicasCount', equals = {in_sync} }}]"
        )));
    }
}

#[test]
fn a_topic_key_of_another_release_is_refused_but_a_stored_one_only_noted() {
    for (kafka, key, is_known) in [
        ("3.9", "message.timestamp.difference.max.ms", true),
        ("4.0", "message.timestamp.difference.max.ms", false),
        ("3.7", "compression.gzip.level", false),
        ("3.8", "compression.gzip.level", true),
    ] {
        let sandbox = Sandbox::empty();
        sandbox.write(
            "s.toml",
            format!(
                "scenario = {{ title = 't', duration = '3s', kafka = '{kafka}' }}
            cluster.brokers = 1
            topic = [{{ name = 't', config.{key} = 5 }}]
            producer = [{{ name = 'app', load = [{{ topic = 't', rate = 5 }}] }}]
            timeline = [
              {{ at = '1s', do = 'kafka-configs.sh --alter --topic t --add-config {key}=6' }},
              {{ at = '2s', do = 'kafka-topics.sh --create --topic u --config {key}=6' }},
            ]"
            ),
        );
        let printed = sandbox.run("run s.toml --format json", 0);
        let caveats = printed.json()["caveats"].to_string();
        let refusals = caveats.matches("Unknown topic config name").count();
        assert_eq!(refusals, if is_known { 0 } else { 2 }, "{kafka}: {caveats}");
        assert_eq!(
            printed.err.contains("rejects a request"),
            !is_known,
            "{}",
            printed.err
        );
    }
}
