//! The metric registry's tables for brokers, topics and partitions.

use super::server::is_under_replicated;
use super::{
    Attribute, attribute, count, gauge, growing, jmx, millis, rate, renamed, served, served_gauge,
    value,
};
use crate::insight::observation::metrics::reading::{Reading, Spread, of_topic};
use crate::sim::ids::TopicIndex;
use crate::sim::simulation::monitoring::{LeaderState, Voter};
use crate::sim::view::{BrokerView, GroupView, PartitionView};

table! {
    BROKER: BrokerView;
    /// A broker metric.
    enum BrokerMetric;

    "LeaderCount" Count
        "Partitions led by the broker according to the controller, excluding internal topics."
        => jmx("kafka_server_replicamanager_leadercount", |_, it| Some(it.leaders.into()));
    Requests "kdrill-requests" Count
        "Pending requests, including those in purgatory."
        => value(|_, it| Some(it.requests.into()));
    DiskBacklogMs "kdrill-disk-backlog-ms" Milliseconds
        "Time the disk needs to finish its queued writes."
        => value(|_, it| Some(millis(it.disk_backlog)));
    "kdrill-bytes-appended" Bytes
        "Total bytes appended, as leader and as follower."
        => value(|_, it| Some(it.bytes_appended as f64));
    AppendRate "kdrill-append-rate" BytesPerSecond
        "Bytes appended over the last second."
        => rate(|_, it| Some(it.bytes_appended as f64));
    "kdrill-produce-requests" Count
        "Total Produce requests completed."
        => value(|_, it| Some(it.produce_requests as f64));
    "kdrill-throttled-ms" Milliseconds
        "Total quota throttle time imposed on producers."
        => value(|_, it| Some(millis(it.throttled)));
    "ProducerIdCount" Count
        "Producer ids that the broker remembers, summed over its replicas."
        => served_gauge("server_ReplicaManager_ProducerIdCount", |run, it| {
            Some(run.simulation.producer_id_count(it.index) as f64)
        });
    "RequestQueueSize" Count
        "Requests that wait for a request handler."
        => served_gauge("network_RequestChannel_RequestQueueSize", |run, it| {
            Some(run.simulation.handlers(it.index).queue_size as f64)
        });
    "RequestHandlerAvgIdlePercent" Ratio
        "Share of the last second in which request handlers were idle, from 0 to 1."
        => rate(|run, it| Some(run.simulation.handlers(it.index).idle_seconds));
    "kdrill-request-queue-ms" Milliseconds
        "Time that the newest queued request still waits for a request handler."
        => value(|run, it| Some(millis(run.simulation.handlers(it.index).queue_time)));
    "kdrill-disk-used-bytes" Bytes
        "Bytes in the log directory, including `disk-used` and the file of `disk full`."
        => growing(value(|run, it| Some(run.simulation.volume_used(it.index) as f64)));
    "kdrill-disk-used-ratio" Ratio
        "Share of `disk-size` in use."
        => growing(value(|run, it| {
            let size = run.simulation.disk_size(it.index)?;
            Some(run.simulation.volume_used(it.index) as f64 / size as f64)
        }));
    "kdrill-disk-busy-seconds" Seconds
        "Total time that the disk has spent writing; at 1 GB/s if it has no limit."
        => value(|run, it| Some(run.simulation.disk_busy_time(it.index).as_seconds()));
    "kdrill-heap-used-bytes" Bytes
        "Live data in a heap that has a `heap-size`."
        => value(|run, it| Some(run.simulation.heap_bytes(it.index)?.0 as f64));
    "kdrill-heap-size-bytes" Bytes
        "`heap-size`."
        => value(|run, it| Some(run.simulation.heap_bytes(it.index)?.1 as f64));
    "kdrill-heap-used-ratio" Ratio
        "Live data as a share of `heap-size`."
        => value(|run, it| run.simulation.heap_share(it.index));
    "kdrill-network-utilization" Ratio
        "Recent share of `host-bandwidth` in use, in the busier direction."
        => value(|run, it| Some(run.simulation.broker_utilization(it.index).min(1.0)));
    "kdrill-disk-size-bytes" Bytes
        "`disk-size`."
        => value(|run, it| Some(run.simulation.disk_size(it.index)? as f64));
    "kdrill-disk-free-bytes" Bytes
        "Bytes of `disk-size` not in use; 0 after `disk full`."
        => value(|run, it| {
            let size = run.simulation.disk_size(it.index)?;
            let free = size.saturating_sub(run.simulation.volume_used(it.index));
            Some(if run.simulation.is_disk_full(it.index) { 0.0 } else { free as f64 })
        });
    "kdrill-up" Count
        "0 while the process is dead or paused, and has none of the metrics below; otherwise 1."
        => value(|run, it| Some(run.simulation.broker_state_code(it.index).is_some().into()));
    "BrokerState" Count
        "1 while starting, 3 while running, 6 during a controlled shutdown."
        => gauge("server_KafkaServer_BrokerState", |run, it| {
            run.simulation.broker_state_code(it.index).map(f64::from)
        });
    "broker_info" Count
        "1 while the broker is unfenced, and so listed in metadata."
        => super::exported("kafka_broker_info", |run, it| {
            let unfenced = &run.simulation.controller_image(Voter::Active)?.unfenced;
            unfenced[it.index.index()].then_some(1.0)
        });
    "kdrill-own-leader-count" Count
        "`LeaderCount` as the broker itself reports it, including `__transaction_state`."
        => renamed("server_ReplicaManager_LeaderCount", |run, it| led(run, it, |_| true));
    "PartitionCount" Count
        "Replicas on the broker."
        => gauge("server_ReplicaManager_PartitionCount", |run, it| {
            run.simulation.meters(it.index)?;
            Some(run.simulation.replica_states(it.index).count() as f64)
        });
    "UnderReplicatedPartitions" Count
        "Partitions that the broker leads and whose ISR lacks a replica."
        => gauge("server_ReplicaManager_UnderReplicatedPartitions", |run, it| {
            led(run, it, is_under_replicated)
        });
    "UnderMinIsrPartitionCount" Count
        "Partitions that it leads and whose ISR is smaller than `min.insync.replicas`."
        => gauge("server_ReplicaManager_UnderMinIsrPartitionCount", |run, it| {
            led(run, it, |it| it.isr < it.min_isr)
        });
    "AtMinIsrPartitionCount" Count
        "Partitions that it leads and whose ISR has exactly `min.insync.replicas` members."
        => gauge("server_ReplicaManager_AtMinIsrPartitionCount", |run, it| {
            led(run, it, |it| it.isr == it.min_isr)
        });
    "ReassigningPartitions" Count
        "Partitions that it leads and that are being reassigned."
        => gauge("server_ReplicaManager_ReassigningPartitions", |run, it| {
            led(run, it, |it| it.is_reassigning)
        });
    "IsrShrinksPerSec" PerSecond
        "ISR shrinks that it requested over the last second. Fencing does not count."
        => rate(|run, it| Some(run.simulation.meters(it.index)?.isr_shrinks as f64));
    "IsrShrinksPerSec.Count" Count
        "The same since the process started."
        => count("server_ReplicaManager_IsrShrinksPerSec", |run, it| {
            Some(run.simulation.meters(it.index)?.isr_shrinks as f64)
        });
    "IsrExpandsPerSec" PerSecond
        "ISR expansions that it requested over the last second."
        => rate(|run, it| Some(run.simulation.meters(it.index)?.isr_expands as f64));
    "IsrExpandsPerSec.Count" Count
        "The same since the process started."
        => count("server_ReplicaManager_IsrExpandsPerSec", |run, it| {
            Some(run.simulation.meters(it.index)?.isr_expands as f64)
        });
    "MaxLag" Records
        "Largest lag behind a leader's high watermark, as of the last fetch response."
        => gauge("server_ReplicaFetcherManager_MaxLag", |run, it| {
            Some(run.simulation.max_fetcher_lag(it.index)? as f64)
        });
    "OfflineLogDirectoryCount" Count
        "1 between the failure of the log directory and the end of the process; otherwise 0."
        => gauge("log_LogManager_OfflineLogDirectoryCount", |run, it| {
            run.simulation.meters(it.index)?;
            Some(run.simulation.has_offline_log_directory(it.index).into())
        });
    "RequestHandlerAvgIdlePercent.MeanRate" Ratio
        "Idle share of the request handlers since the process started."
        => attribute(HANDLERS_IDLE, Attribute::MeanRate, |run, it| {
            let (seconds, idle) = run.simulation.handlers_idle(it.index)?;
            (seconds > 0.0).then(|| idle / seconds)
        });
    "RequestHandlerAvgIdlePercent.OneMinuteRate" Ratio
        "The same as a one-minute moving average."
        => attribute(HANDLERS_IDLE, Attribute::OneMinuteRate, |run, it| {
            run.simulation.meters(it.index)?.recent_idle
        });
    "RequestHandlerAvgIdlePercent.Count" Nanoseconds
        "Idle time of the average request handler since the process started."
        => count(HANDLERS_IDLE, |run, it| {
            Some((run.simulation.handlers_idle(it.index)?.1 * 1e9).round())
        });
    "ReplicationBytesInPerSec" BytesPerSecond
        "Bytes fetched from leaders over the last second."
        => rate(|run, it| Some(run.simulation.meters(it.index)?.replication_bytes_in as f64));
    "ReplicationBytesInPerSec.Count" Bytes
        "The same since the process started."
        => count("server_BrokerTopicMetrics_ReplicationBytesInPerSec", |run, it| {
            Some(run.simulation.meters(it.index)?.replication_bytes_in as f64)
        });
    "ReplicationBytesOutPerSec" BytesPerSecond
        "Bytes sent to followers over the last second."
        => rate(|run, it| Some(run.simulation.meters(it.index)?.replication_bytes_out as f64));
    "ReplicationBytesOutPerSec.Count" Bytes
        "The same since the process started."
        => count("server_BrokerTopicMetrics_ReplicationBytesOutPerSec", |run, it| {
            Some(run.simulation.meters(it.index)?.replication_bytes_out as f64)
        });
}

const HANDLERS_IDLE: &str = "server_KafkaRequestHandlerPool_RequestHandlerAvgIdlePercent";

/// The number of partitions that a broker believes it leads and for which `counts` holds.
fn led(run: &Reading<'_>, broker: &BrokerView, counts: fn(LeaderState) -> bool) -> Option<f64> {
    run.simulation.meters(broker.index)?;
    let replicas = run.simulation.replica_states(broker.index);
    Some(replicas.filter(|it| it.leader.is_some_and(counts)).count() as f64)
}

table! {
    TOPIC: TopicIndex;

    "kdrill-records-in" Records
        "Total records appended, including transaction markers."
        => value(|run, &topic| Some(sum(run, topic, |it| it.records_in)));
    "kdrill-bytes-in" Bytes
        "Total bytes appended."
        => value(|run, &topic| Some(sum(run, topic, |it| it.bytes_in)));
    "kdrill-records-in-rate" RecordsPerSecond
        "Records appended over the last second, including transaction markers."
        => rate(|run, &topic| Some(sum(run, topic, |it| it.records_in)));
    "kdrill-bytes-in-rate" BytesPerSecond
        "Bytes appended over the last second."
        => rate(|run, &topic| Some(sum(run, topic, |it| it.bytes_in)));
    "kdrill-queued-batches" Count
        "Batches that producers have buffered for the topic."
        => value(|run, &topic| Some(sum(run, topic, |it| it.queued_batches.into())));
    "kdrill-queued-bytes" Bytes needs Producers
        "Bytes that producers have buffered for the topic."
        => value(|run, &topic| Some(sum(run, topic, |it| it.queued_bytes)));
    "kdrill-max-over-mean" Ratio
        "Skew: records of the largest partition divided by the mean."
        => value(|run, &it| Some(Spread::of(of_topic(run.partitions, it))?.max_over_mean));
    "kdrill-cv" Ratio
        "Skew: coefficient of variation of the partitions' record counts."
        => value(|run, &it| Some(Spread::of(of_topic(run.partitions, it))?.cv));
    "kdrill-top-key-share" Ratio needs Producers
        "The hottest key's share of all keyed records sent."
        => value(|run, &topic| {
            let (_, keyed) = run.simulation.keys_sent(topic);
            let hottest = run.simulation.hottest_keys(topic, 1);
            Some(hottest.first()?.records as f64 / keyed.max(1) as f64)
        });
    "kdrill-split-keys" Count needs KeyHistory
        "Keys written to more than one partition (needs record history)."
        => value(|run, &topic| Some(run.simulation.split_keys(topic)? as f64));
    "kdrill-keys-kept-split" Count needs KeyHistory
        "Keys with retained records in more than one partition (needs record history)."
        => value(|run, &topic| Some(run.simulation.keys_kept_split(topic)? as f64));
    "kdrill-records-kept" Records
        "Records currently retained."
        => value(|run, &topic| Some(sum(run, topic, |it| it.records_kept)));
}

table! {
    PARTITION: PartitionView;
    /// A partition metric.
    enum PartitionMetric;

    "kdrill-records-in" Records
        "Total records appended, including transaction markers."
        => value(|_, it| Some(it.records_in as f64));
    "kdrill-bytes-in" Bytes
        "Total bytes appended."
        => value(|_, it| Some(it.bytes_in as f64));
    RecordsInRate "kdrill-records-in-rate" RecordsPerSecond
        "Records appended over the last second, including transaction markers."
        => rate(|_, it| Some(it.records_in as f64));
    BytesInRate "kdrill-bytes-in-rate" BytesPerSecond
        "Bytes appended over the last second."
        => rate(|_, it| Some(it.bytes_in as f64));
    "kdrill-queued-batches" Count
        "Batches that producers have buffered for the partition."
        => value(|_, it| Some(it.queued_batches.into()));
    QueuedBytes "kdrill-queued-bytes" Bytes
        "Bytes that producers have buffered for the partition."
        => value(|_, it| Some(it.queued_bytes as f64));
    "LogStartOffset" Count
        "First retained offset."
        => growing(jmx("kafka_log_log_logstartoffset", |_, it| Some(it.log_start_offset as f64)));
    "LogEndOffset" Count
        "Next offset that the leader will write."
        => growing(jmx("kafka_log_log_logendoffset", |_, it| Some(it.log_end_offset as f64)));
    "kdrill-high-watermark" Count
        "High watermark: the first offset that consumers cannot read yet."
        => growing(value(|_, it| Some(it.high_watermark as f64)));
    "kdrill-lag" Records
        "Largest lag of any consumer group in the partition."
        => value(|run, it| {
            let lag = |group: &GroupView| {
                let all = &group.partitions;
                let index = all.binary_search_by_key(&it.name(), |it| it.partition.name());
                run.lag(group.index, &all[index.ok()?])
            };
            Some(run.groups.iter().filter_map(lag).max()? as f64)
        });
    "InSyncReplicasCount" Count
        "Size of the ISR."
        => jmx("kafka_cluster_partition_insyncreplicascount", |_, it| {
            Some(it.isr.len() as f64)
        });
    "kdrill-records-kept" Records
        "Records currently retained."
        => value(|_, it| Some(it.records_kept as f64));
    "kdrill-last-stable-offset" Count
        "Last stable offset (LSO): the first offset that read_committed consumers cannot read."
        => growing(served(|_, it| Some(it.last_stable_offset as f64)));
    "LastStableOffsetLag" Count
        "High watermark minus last stable offset."
        => jmx("kafka_cluster_partition_laststableoffsetlag", |_, it| {
            Some(it.high_watermark.saturating_sub(it.last_stable_offset) as f64)
        });
}

fn sum(run: &Reading<'_>, topic: TopicIndex, of: impl Fn(&PartitionView) -> u64) -> f64 {
    of_topic(run.partitions, topic).iter().map(of).sum::<u64>() as f64
}
