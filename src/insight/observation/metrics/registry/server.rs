//! The metric registry's tables for broker requests, topics, quotas, replicas and the controller.

use super::{
    Attribute, Definition, MetricUnit, Origin, Scope, cluster, count, define, gauge, growing, rate,
    renamed,
};
use crate::insight::observation::metrics::reading::Reading;
use crate::insight::observation::metrics::subject::Subject;
use crate::kafka::quota::QuotaSensor;
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::simulation::monitoring::{
    LeaderState, Meters, ReplicaState, Timer, Traffic, Voter,
};

table! {
    TRAFFIC: Traffic;
    "MessagesInPerSec" RecordsPerSecond
        "Records that producers wrote to this leader over the last second."
        => rate(|_, it| Some(it.messages_in as f64));
    "MessagesInPerSec.Count" Records
        "The same since the process started."
        => count("server_BrokerTopicMetrics_MessagesInPerSec", |_, it| {
            Some(it.messages_in as f64)
        });
    "BytesInPerSec" BytesPerSecond
        "Bytes that producers wrote to this leader over the last second."
        => rate(|_, it| Some(it.bytes_in as f64));
    "BytesInPerSec.Count" Bytes
        "The same since the process started."
        => count("server_BrokerTopicMetrics_BytesInPerSec", |_, it| Some(it.bytes_in as f64));
    "BytesOutPerSec" BytesPerSecond
        "Bytes sent to consumers over the last second."
        => rate(|_, it| Some(it.bytes_out as f64));
    "BytesOutPerSec.Count" Bytes
        "The same since the process started."
        => count("server_BrokerTopicMetrics_BytesOutPerSec", |_, it| Some(it.bytes_out as f64));
    "TotalProduceRequestsPerSec" PerSecond
        "Batches received over the last second."
        => rate(|_, it| Some(it.produce_requests as f64));
    "TotalProduceRequestsPerSec.Count" Count
        "The same since the process started."
        => count("server_BrokerTopicMetrics_TotalProduceRequestsPerSec", |_, it| {
            Some(it.produce_requests as f64)
        });
    "FailedProduceRequestsPerSec" PerSecond
        "Batches refused over the last second, except for leadership, size and storage errors."
        => rate(|_, it| Some(it.failed_produce_requests as f64));
    "FailedProduceRequestsPerSec.Count" Count
        "The same since the process started."
        => count("server_BrokerTopicMetrics_FailedProduceRequestsPerSec", |_, it| {
            Some(it.failed_produce_requests as f64)
        });
}

table! {
    QUOTA: QuotaSensor;
    "byte-rate" BytesPerSecond
        "Produced bytes that count towards the producer's quota; absent without a quota."
        => gauge("server_Produce_byte_rate", |run, it| {
            it.byte_rate(run.simulation.now().as_millis())
        });
    "throttle-time" Milliseconds
        "Mean throttle time of the requests that this quota has recently throttled."
        => gauge("server_Produce_throttle_time", |run, it| {
            Some(it.throttle_time_ms(run.simulation.now().as_millis()))
        });
}

// The renamed ones would be counted twice, together with the partition's metric of the same name.
table! {
    REPLICA: ReplicaState;
    "UnderReplicated" Count
        "1 at the leader if the ISR lacks a replica; otherwise 0."
        => gauge("cluster_Partition_UnderReplicated", |_, it| {
            Some(it.leader.is_some_and(is_under_replicated).into())
        });
    "UnderMinIsr" Count
        "1 at the leader if the ISR is smaller than `min.insync.replicas`; otherwise 0."
        => gauge("cluster_Partition_UnderMinIsr", |_, it| {
            Some(it.leader.is_some_and(|it| it.isr < it.min_isr).into())
        });
    "AtMinIsr" Count
        "1 at the leader if the ISR has exactly `min.insync.replicas` members; otherwise 0."
        => gauge("cluster_Partition_AtMinIsr", |_, it| {
            Some(it.leader.is_some_and(|it| it.isr == it.min_isr).into())
        });
    "ReplicasCount" Count
        "Replication factor at the leader; 0 at followers."
        => gauge("cluster_Partition_ReplicasCount", |_, it| {
            Some(it.leader.map_or(0, |it| it.replication_factor) as f64)
        });
    "Size" Bytes
        "Size of the replica's log."
        => growing(gauge("log_Log_Size", |run, it| Some(run.simulation.replica_bytes(it) as f64)));
    "InSyncReplicasCount" Count
        "Size of the ISR at the leader; 0 at followers."
        => renamed("cluster_Partition_InSyncReplicasCount", |_, it| {
            Some(it.leader.map_or(0, |it| it.isr) as f64)
        });
    "LastStableOffsetLag" Count
        "The replica's high watermark minus the last stable offset."
        => renamed("cluster_Partition_LastStableOffsetLag", |_, it| {
            Some(it.last_stable_offset_lag as f64)
        });
    "LogStartOffset" Count
        "First retained offset."
        => growing(renamed("log_Log_LogStartOffset", |_, it| Some(it.start_offset as f64)));
    "LogEndOffset" Count
        "Next offset that the replica will write."
        => growing(renamed("log_Log_LogEndOffset", |_, it| Some(it.end_offset as f64)));
}

table! {
    CONTROLLER: Voter;
    "ActiveControllerCount" Count
        "1 while a controller is active; otherwise 0."
        => gauge("controller_KafkaController_ActiveControllerCount", |run, &it| {
            Some(run.simulation.is_active_controller(it).into())
        });
    "OfflinePartitionsCount" Count
        "Partitions without a leader."
        => gauge("controller_KafkaController_OfflinePartitionsCount", |run, &it| {
            partitions(run, it, |_, leader| leader.is_none())
        });
    "PreferredReplicaImbalanceCount" Count
        "Partitions that their preferred replica does not lead."
        => gauge("controller_KafkaController_PreferredReplicaImbalanceCount", |run, &it| {
            partitions(run, it, |it, leader| leader != run.simulation.preferred_leader(it))
        });
    "GlobalPartitionCount" Count
        "Partitions in the cluster."
        => gauge("controller_KafkaController_GlobalPartitionCount", |run, &it| {
            partitions(run, it, |_, _| true)
        });
    "GlobalTopicCount" Count
        "Topics in the cluster."
        => gauge("controller_KafkaController_GlobalTopicCount", |run, &it| {
            partitions(run, it, |it, _| it.name().number == 0)
        });
    "ActiveBrokerCount" Count
        "Unfenced brokers."
        => gauge("controller_KafkaController_ActiveBrokerCount", |run, &it| {
            let unfenced = &run.simulation.controller_image(it)?.unfenced;
            Some(unfenced.iter().filter(|&&it| it).count() as f64)
        });
    "FencedBrokerCount" Count
        "Fenced brokers."
        => gauge("controller_KafkaController_FencedBrokerCount", |run, &it| {
            let unfenced = &run.simulation.controller_image(it)?.unfenced;
            Some(unfenced.iter().filter(|&&it| !it).count() as f64)
        });
    "UncleanLeaderElectionsPerSec" PerSecond
        "Elections of a replica that was neither in sync nor eligible, over the last second."
        => rate(|run, &it| Some(run.simulation.unclean_elections(it) as f64));
    "UncleanLeaderElectionsPerSec.Count" Count
        "The same in total."
        => count("controller_ControllerStats_UncleanLeaderElectionsPerSec", |run, &it| {
            Some(run.simulation.unclean_elections(it) as f64)
        });
}

pub(super) const fn is_under_replicated(leader: LeaderState) -> bool {
    leader.isr < leader.replication_factor
}

/// The number of partitions in a controller's metadata for which `counts` holds, given the leader.
fn partitions(
    run: &Reading<'_>,
    voter: Voter,
    counts: impl Fn(PartitionIndex, Option<BrokerIndex>) -> bool,
) -> Option<f64> {
    let image = run.simulation.controller_image(voter)?;
    let all = run.simulation.partitions_in(image);
    Some(
        all.filter(|&it| counts(it, image.partition(it).leader))
            .count() as f64,
    )
}

/// Everything under `broker.N`.
pub(super) fn broker_definitions() -> Vec<Definition> {
    let mut all = define(Scope::Broker, cluster::BROKER, |read, run, it| match it {
        Subject::Broker(it) => read(run, &run.simulation.broker(it)),
        _ => None,
    });
    all.extend(define(Scope::Broker, TRAFFIC, |read, run, it| match it {
        Subject::Broker(it) => read(run, &run.simulation.meters(it)?.all_topics()),
        _ => None,
    }));
    all.extend(request_times());
    let max_lag = all.iter_mut().filter(|it| it.name == "MaxLag");
    max_lag.for_each(|it| it.labels.push(("clientId", "Replica")));
    all
}

/// `RequestMetrics` of Produce requests: a count and percentiles for each timer.
fn request_times() -> Vec<Definition> {
    macro_rules! timer {
        ($name:literal, $field:ident, $help:literal) => {
            timer!($name, $field, $help, "50" "95" "99" "999")
        };
        ($name:literal, $field:ident, $help:literal, $($digits:literal)+) => {{
            let bean = concat!("network_RequestMetrics_", $name);
            let of: fn(&Meters) -> &Timer = |it| &it.$field;
            let count = concat!("Produce.", $name, ".Count");
            [$(
                request_time(
                    (concat!("Produce.", $name, ".", $digits, "thPercentile"), $help),
                    (bean, of),
                    Some(concat!("0.", $digits)),
                ),
            )+ request_time((count, "Requests measured."), (bean, of), None)]
        }};
    }
    let timers = [
        timer!(
            "TotalTimeMs",
            total_time,
            "Time from reading a request to its response."
        ),
        timer!(
            "RequestQueueTimeMs",
            queue_time,
            "Time waiting for a request handler."
        ),
        timer!(
            "LocalTimeMs",
            local_time,
            "Time in the request handler, including the disk."
        ),
        timer!("RemoteTimeMs", remote_time, "Time waiting for followers."),
    ];
    timers.into_iter().flatten().collect()
}

fn request_time(
    (name, help): (&'static str, &'static str),
    (bean, timer): (&'static str, fn(&Meters) -> &Timer),
    quantile: Option<&'static str>,
) -> Definition {
    let share: Option<f64> = quantile.and_then(|it| it.parse().ok());
    let (unit, attribute) = match quantile {
        Some(_) => (MetricUnit::Milliseconds, Attribute::Percentile),
        None => (MetricUnit::Count, Attribute::Count),
    };
    let definition = Definition::new(Scope::Broker, (name, unit, help), move |run, subject| {
        let Subject::Broker(broker) = subject else {
            return None;
        };
        let timer = timer(run.simulation.meters(broker)?);
        Some(share.map_or(timer.count as f64, |it| timer.quantile(it)))
    });
    let quantile = quantile.map(|it| ("quantile", it));
    Definition {
        labels: [("request", "Produce")]
            .into_iter()
            .chain(quantile)
            .collect(),

        ..definition.with_origin(Origin::Bean(bean, attribute))
    }
}
