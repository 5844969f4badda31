//! Broker, topic and partition metrics.

use super::{jmx, millis, rate, served, value};
use crate::insight::metrics::reading::{Reading, Spread, of_topic};
use crate::sim::ids::TopicIndex;
use crate::sim::view::{BrokerView, GroupView, PartitionView};

table! {
    BROKER: BrokerView;
    /// A broker metric.
    released BrokerFigure {
        LeaderCount "LeaderCount" Count
            "Partitions led by the broker, excluding internal topics."
            => jmx("kafka_server_replicamanager_leadercount", |_, it| Some(it.leaders.into()));
        Requests "kdrill-requests" Count
            "Pending requests, including those in purgatory."
            => value(|_, it| Some(it.requests.into()));
        DiskBacklogMs "kdrill-disk-backlog-ms" Milliseconds
            "Time the disk needs to finish its queued writes."
            => value(|_, it| Some(millis(it.disk_backlog)));
        BytesAppended "kdrill-bytes-appended" Bytes
            "Total bytes appended, as leader and as follower."
            => value(|_, it| Some(it.bytes_appended as f64));
        AppendRate "kdrill-append-rate" BytesPerSecond
            "Bytes appended over the last second."
            => rate(|_, it| Some(it.bytes_appended as f64));
        ProduceRequests "kdrill-produce-requests" Count
            "Total Produce requests completed."
            => value(|_, it| Some(it.produce_requests as f64));
        ThrottledMs "kdrill-throttled-ms" Milliseconds
            "Total quota throttle time imposed on producers."
            => value(|_, it| Some(millis(it.throttled)));
    }
    added {
        "ProducerIdCount" Count
            "Producer ids that the broker remembers, summed over its replicas."
            => jmx("kafka_server_replicamanager_produceridcount", |run, it| {
                Some(run.simulation.producer_id_count(it.index) as f64)
            });
        "RequestQueueSize" Count
            "Requests that wait for a request handler."
            => jmx("kafka_network_requestchannel_requestqueuesize", |run, it| {
                Some(run.simulation.handlers(it.index).queue_size as f64)
            });
        "RequestHandlerAvgIdlePercent" Ratio
            "Share of the last second in which request handlers were idle, from 0 to 1."
            => rate(|run, it| Some(run.simulation.handlers(it.index).idle_seconds));
        "kdrill-request-queue-ms" Milliseconds
            "Time that the newest queued request still waits for a request handler."
            => value(|run, it| Some(millis(run.simulation.handlers(it.index).queue_time)));
        "kdrill-disk-used-bytes" Bytes
            "Bytes in the log directory, including `disk-used`."
            => value(|run, it| Some(run.simulation.disk_used(it.index) as f64));
        "kdrill-disk-used-ratio" Ratio
            "Share of `disk-size` in use."
            => value(|run, it| run.simulation.disk_share(it.index));
        "kdrill-heap-used-ratio" Ratio
            "Live data as a share of `heap-size`."
            => value(|run, it| run.simulation.heap_share(it.index));
        "kdrill-network-utilization" Ratio
            "Recent share of `host-bandwidth` in use, in the busier direction."
            => value(|run, it| Some(run.simulation.broker_utilization(it.index).min(1.0)));
    }
}

table! {
    TOPIC: TopicIndex;
    /// A topic metric.
    released TopicFigure {
        RecordsIn "kdrill-records-in" Records
            "Total records appended."
            => value(|run, &topic| Some(sum(run, topic, |it| it.records_in)));
        BytesIn "kdrill-bytes-in" Bytes
            "Total bytes appended."
            => value(|run, &topic| Some(sum(run, topic, |it| it.bytes_in)));
        RecordsInRate "kdrill-records-in-rate" RecordsPerSecond
            "Records appended over the last second."
            => rate(|run, &topic| Some(sum(run, topic, |it| it.records_in)));
        BytesInRate "kdrill-bytes-in-rate" BytesPerSecond
            "Bytes appended over the last second."
            => rate(|run, &topic| Some(sum(run, topic, |it| it.bytes_in)));
        QueuedBatches "kdrill-queued-batches" Count
            "Batches that producers have buffered for the topic."
            => value(|run, &topic| Some(sum(run, topic, |it| it.queued_batches.into())));
        QueuedBytes "kdrill-queued-bytes" Bytes
            "Bytes that producers have buffered for the topic."
            => value(|run, &topic| Some(sum(run, topic, |it| it.queued_bytes)));
        MaxOverMean "kdrill-max-over-mean" Ratio
            "Skew: records of the largest partition divided by the mean."
            => value(|run, &it| Some(Spread::of(of_topic(run.partitions, it))?.max_over_mean));
        Cv "kdrill-cv" Ratio
            "Skew: coefficient of variation of the partitions' record counts."
            => value(|run, &it| Some(Spread::of(of_topic(run.partitions, it))?.cv));
        TopKeyShare "kdrill-top-key-share" Ratio
            "The hottest key's share of all keyed records sent."
            => value(|run, &topic| {
                let (_, keyed) = run.simulation.keys_sent(topic);
                let hottest = run.simulation.hottest_keys(topic, 1);
                Some(hottest.first()?.records as f64 / keyed.max(1) as f64)
            });
        SplitKeys "kdrill-split-keys" Count
            "Keys written to more than one partition (needs record history)."
            => value(|run, &topic| Some(run.simulation.split_keys(topic)? as f64));
        KeysKeptSplit "kdrill-keys-kept-split" Count
            "Keys with retained records in more than one partition (needs record history)."
            => value(|run, &topic| Some(run.simulation.keys_kept_split(topic)? as f64));
        RecordsKept "kdrill-records-kept" Records
            "Records currently retained."
            => value(|run, &topic| Some(sum(run, topic, |it| it.records_kept)));
    }
    added {}
}

table! {
    PARTITION: PartitionView;
    /// A partition metric.
    released PartitionFigure {
        RecordsIn "kdrill-records-in" Records
            "Total records appended."
            => value(|_, it| Some(it.records_in as f64));
        BytesIn "kdrill-bytes-in" Bytes
            "Total bytes appended."
            => value(|_, it| Some(it.bytes_in as f64));
        RecordsInRate "kdrill-records-in-rate" RecordsPerSecond
            "Records appended over the last second."
            => rate(|_, it| Some(it.records_in as f64));
        BytesInRate "kdrill-bytes-in-rate" BytesPerSecond
            "Bytes appended over the last second."
            => rate(|_, it| Some(it.bytes_in as f64));
        QueuedBatches "kdrill-queued-batches" Count
            "Batches that producers have buffered for the partition."
            => value(|_, it| Some(it.queued_batches.into()));
        QueuedBytes "kdrill-queued-bytes" Bytes
            "Bytes that producers have buffered for the partition."
            => value(|_, it| Some(it.queued_bytes as f64));
        LogStartOffset "LogStartOffset" Count
            "First retained offset."
            => jmx("kafka_log_log_logstartoffset", |_, it| Some(it.log_start_offset as f64));
        LogEndOffset "LogEndOffset" Count
            "Next offset that the leader will write."
            => jmx("kafka_log_log_logendoffset", |_, it| Some(it.log_end_offset as f64));
        HighWatermark "kdrill-high-watermark" Count
            "High watermark: the first offset that consumers cannot read yet."
            => value(|_, it| Some(it.high_watermark as f64));
        Lag "kdrill-lag" Records
            "Largest lag of any consumer group in the partition."
            => value(|run, it| {
                let lag = |group: &GroupView| {
                    let all = &group.partitions;
                    all[all.binary_search_by_key(&it.name(), |it| it.partition.name()).ok()?].lag()
                };
                Some(run.groups.iter().filter_map(lag).max()? as f64)
            });
        InSyncReplicas "InSyncReplicasCount" Count
            "Size of the ISR."
            => jmx("kafka_cluster_partition_insyncreplicascount", |_, it| {
                Some(it.isr.len() as f64)
            });
        RecordsKept "kdrill-records-kept" Records
            "Records currently retained."
            => value(|_, it| Some(it.records_kept as f64));
    }
    added {
        "kdrill-last-stable-offset" Count
            "Last stable offset (LSO): the first offset that read_committed consumers cannot read."
            => served(|_, it| Some(it.last_stable_offset as f64));
        "LastStableOffsetLag" Count
            "High watermark minus last stable offset."
            => jmx("kafka_cluster_partition_laststableoffsetlag", |_, it| {
                Some(it.high_watermark.saturating_sub(it.last_stable_offset) as f64)
            });
    }
}

fn sum(run: &Reading<'_>, topic: TopicIndex, count: impl Fn(&PartitionView) -> u64) -> f64 {
    of_topic(run.partitions, topic)
        .iter()
        .map(count)
        .sum::<u64>() as f64
}
