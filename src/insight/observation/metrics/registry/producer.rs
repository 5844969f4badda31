//! The metric registry's tables for producers: metrics that kdrill measures itself, and Java client
//! metrics that are read from the connections or have the names of older clients.

use super::{Derivation, Metric, MetricUnit, Reader, derived, millis, rate, total, value};
use crate::insight::observation::metrics::latency::windowed::{Percentile, Period, Population};
use crate::insight::observation::metrics::reading::Reading;
use crate::insight::observation::metrics::subject::Subject;
use crate::kafka::metric_name::{MetricKind, ProducerMetric};
use crate::sim::config::host::ClientIndex;
use crate::sim::ids::ProducerIndex;
use crate::sim::view::{ProducerView, ThreadState, ThreadView};

/// The reader of a latency percentile. `/metrics` always serves those of the whole run.
macro_rules! percentile {
    ($population:ident, $period:ident, $quantile:literal) => {{
        const PERCENTILE: Percentile = Percentile {
            population: Population::$population,
            period: Period::$period,
            quantile: $quantile,
        };
        Reader {
            percentile: Some(PERCENTILE),
            is_served: matches!(PERCENTILE.period, Period::Run),
            ..value(|run, it: &ProducerView| latency_ms(run, it.index, PERCENTILE))
        }
    }};
}

table! {
    JAVA: ProducerIndex;
    "failed-authentication-total" Count
        "Connections whose authentication failed."
        => total(|run, &it| Some(run.simulation.logins(it).authentication.failed as f64));
    "successful-authentication-total" Count
        "Connections that authenticated or needed no authentication."
        => total(|run, &it| Some(run.simulation.logins(it).authentication.successful as f64));
    "failed-reauthentication-total" Count
        "Failed re-authentications."
        => total(|run, &it| Some(run.simulation.logins(it).reauthentication.failed as f64));
    "successful-reauthentication-total" Count
        "Successful re-authentications."
        => total(|run, &it| {
            Some(run.simulation.logins(it).reauthentication.successful as f64)
        });
    "io-waittime-total" Nanoseconds
        "The name of `io-wait-time-ns-total` in clients before 4.0."
        => total(|run, &it| Some(run.simulation.legacy_io_wait(it)?.as_nanos() as f64));
    "iotime-total" Nanoseconds
        "The name of `io-time-ns-total` in clients before 4.0."
        => total(|run, &it| run.simulation.legacy_io_wait(it).map(|_| 0.0));
    "bufferpool-wait-time-total" Nanoseconds
        "The name of `bufferpool-wait-time-ns-total` in clients before 4.0."
        => total(|run, &it| {
            if run.simulation.client_settings(it).java()?.version.at_least(4, 0) {
                return None;
            }
            run.simulation.producer_metric(it, ProducerMetric::BufferpoolWaitTimeNsTotal)
        });
}

table! {
    PRODUCER: ProducerView;
    /// A producer metric that kdrill measures itself.
    enum OwnMetric;

    TrueWaitShare "true-wait-share" Ratio
        "Share of application thread time spent waiting for buffer space since the last sample."
        => derived(Derivation::ThreadShare, |_, it| {
            Some(it.totals.true_wait.as_nanos() as f64)
        });
    TrueBufferpoolWaitRatio "true-bufferpool-wait-ratio" Ratio
        "bufferpool-wait-ratio including waits that have not ended (Java only)."
        => value(|run, it| run.simulation.true_wait_ratio(it.index));
    OpenBytes "kdrill-open-bytes" Bytes
        "Buffer memory in batches that still accept records."
        => value(|_, it| Some(it.buffer.open_bytes as f64));
    ReadyBytes "kdrill-ready-bytes" Bytes
        "Buffer memory in batches waiting to be drained."
        => value(|_, it| Some(it.buffer.ready_bytes as f64));
    InFlightBytes "kdrill-in-flight-bytes" Bytes
        "Buffer memory in batches in flight."
        => value(|_, it| Some(it.buffer.in_flight_bytes as f64));
    RetryingBytes "kdrill-retrying-bytes" Bytes
        "Buffer memory in batches waiting for a retry."
        => value(|_, it| Some(it.buffer.retrying_bytes as f64));
    WrittenBytes "kdrill-written-bytes" Bytes
        "Bytes written to buffered batches, excluding their unused capacity."
        => value(|_, it| Some(it.buffer.written_bytes as f64));
    "kdrill-batches" Count
        "Batches in the accumulator, including those in flight."
        => value(|_, it| Some(it.buffer.batches.into()));
    "kdrill-buffered-records" Records
        "Records in the accumulator or the librdkafka queue."
        => value(|_, it| Some(it.queue.map_or(it.buffer.records, |q| q.messages) as f64));
    OldestBatchAgeMs "kdrill-oldest-batch-age-ms" Milliseconds
        "Age of the oldest buffered batch or message."
        => value(|_, it| {
            it.queue.map_or(it.buffer.oldest_batch_age, |q| q.oldest_age).map(millis)
        });
    BlockedThreads "kdrill-blocked-threads" Count
        "Application threads blocked by the client."
        => value(|_, it| {
            Some(sum(it, |thread| matches!(thread.state, ThreadState::Blocked { .. }).into()))
        });
    "kdrill-outside-records" Records
        "Records of open-loop loads that have arrived but not yet reached send()."
        => value(|_, it| Some(sum(it, |thread| thread.outside)));
    "kdrill-spilled-records" Records
        "Records in the application's spill queue."
        => value(|_, it| Some(sum(it, |thread| thread.spilled)));
    LoopRate "kdrill-loop-rate" RecordsPerSecond
        "Records accepted by send() over the last second."
        => rate(|_, it| Some(it.totals.records_sent as f64));
    "kdrill-rate-asked" RecordsPerSecond
        "The application's target send rate."
        => value(|_, it| Some(it.rate_asked));
    AckRate "kdrill-ack-rate" RecordsPerSecond
        "Records acknowledged over the last second."
        => rate(|_, it| Some(it.totals.records_acked as f64));
    "kdrill-records-sent" Records
        "Total records accepted by send()."
        => total(|_, it| Some(it.totals.records_sent as f64));
    "kdrill-records-acked" Records
        "Total records acknowledged."
        => total(|_, it| Some(it.totals.records_acked as f64));
    RecordsFailed "kdrill-records-failed" Records
        "Total records whose callback reported an error."
        => total(|_, it| Some(it.totals.records_failed as f64));
    Refusals "kdrill-refusals" Count
        "Total send() calls refused; every attempt counts."
        => total(|_, it| Some(it.totals.records_refused as f64));
    QueueFull "kdrill-queue-full" Count
        "Total produce() calls that failed with `_QUEUE_FULL` (librdkafka only)."
        => total(|_, it| Some(it.queue?.full as f64));
    InFlightMessages "kdrill-in-flight-messages" Records
        "Messages in flight (librdkafka only)."
        => value(|_, it| Some(it.queue?.in_flight as f64));
    ReportedMessages "kdrill-reported-messages" Records
        "Messages whose delivery report is waiting for poll() (librdkafka only)."
        => value(|_, it| Some(it.queue?.reported as f64));
    "kdrill-cross-rack-bytes" Bytes
        "Total Produce request bytes sent to other racks, including retries; 0 without racks."
        => total(|_, it| Some(it.totals.cross_rack_bytes as f64));
    "kdrill-request-rate" PerSecond
        "Requests over the last second (Java only). request-rate reads low for its first 30 s."
        => rate(|run, it| {
            run.simulation.producer_metric(it.index, ProducerMetric::RequestTotal)
        });
    "kdrill-failed-authentications" Count
        "Connections of the current client whose authentication failed, in either library."
        => total(|run, it| Some(run.simulation.logins(it.index).authentication.failed as f64));
    "kdrill-longest-wait-ms" Milliseconds
        "Age of the oldest unacknowledged record; 0 if there is none."
        => value(|_, it| {
            let age = it.queue.map_or(it.buffer.oldest_batch_age, |q| q.oldest_age);
            Some(age.map_or(0.0, millis))
        });
    "kdrill-clients-created" Count
        "Total clients that the application has created."
        => total(|run, it| Some(run.simulation.clients_created(it.index) as f64));
    "kdrill-callback-time-share" Ratio
        "Recent share of time spent in delivery callbacks."
        => value(|run, it| Some(run.simulation.thread_shares(it.index).callbacks.min(1.0)));
    "kdrill-compression-time-share" Ratio
        "Recent share of time that each compressing thread spent on compression."
        => value(|run, it| Some(run.simulation.thread_shares(it.index).compression.min(1.0)));
    "kdrill-network-utilization" Ratio
        "Recent share of `host-bandwidth` in use."
        => value(|run, it| {
            Some(run.simulation.client_utilization(ClientIndex::Producer(it.index)).min(1.0))
        });
    "kdrill-ack-latency-p50-ms" Milliseconds
        "Median send-to-ack latency of all batches."
        => percentile!(Batches, Run, 0.5);
    "kdrill-ack-latency-p95-ms" Milliseconds
        "95th percentile send-to-ack latency of all batches."
        => percentile!(Batches, Run, 0.95);
    "kdrill-ack-latency-p99-ms" Milliseconds
        "99th percentile send-to-ack latency of all batches."
        => percentile!(Batches, Run, 0.99);
    "kdrill-ack-latency-p999-ms" Milliseconds
        "99.9th percentile send-to-ack latency of all batches."
        => percentile!(Batches, Run, 0.999);
    "kdrill-ack-latency-max-ms" Milliseconds
        "Maximum send-to-ack latency of all batches."
        => percentile!(Batches, Run, 1.0);
    "kdrill-ack-latency-recent-p50-ms" Milliseconds
        "Median send-to-ack latency of batches in the last 5 to 10 s."
        => percentile!(Batches, Recent, 0.5);
    "kdrill-ack-latency-recent-p95-ms" Milliseconds
        "95th percentile send-to-ack latency of batches in the last 5 to 10 s."
        => percentile!(Batches, Recent, 0.95);
    "kdrill-ack-latency-recent-p99-ms" Milliseconds
        "99th percentile send-to-ack latency of batches in the last 5 to 10 s."
        => percentile!(Batches, Recent, 0.99);
    "kdrill-record-latency-p50-ms" Milliseconds
        "Median latency of all records."
        => percentile!(Records, Run, 0.5);
    "kdrill-record-latency-p95-ms" Milliseconds
        "95th percentile latency of all records."
        => percentile!(Records, Run, 0.95);
    "kdrill-record-latency-p99-ms" Milliseconds
        "99th percentile latency of all records."
        => percentile!(Records, Run, 0.99);
    "kdrill-record-latency-p999-ms" Milliseconds
        "99.9th percentile latency of all records."
        => percentile!(Records, Run, 0.999);
    "kdrill-record-latency-max-ms" Milliseconds
        "Maximum latency of all records."
        => percentile!(Records, Run, 1.0);
    "kdrill-record-latency-recent-p50-ms" Milliseconds
        "Median latency of records in the last 5 to 10 s."
        => percentile!(Records, Recent, 0.5);
    "kdrill-record-latency-recent-p95-ms" Milliseconds
        "95th percentile latency of records in the last 5 to 10 s."
        => percentile!(Records, Recent, 0.95);
    "kdrill-record-latency-recent-p99-ms" Milliseconds
        "99th percentile latency of records in the last 5 to 10 s."
        => percentile!(Records, Recent, 0.99);
    "kdrill-records-late" Records
        "Records that were acknowledged late, or are pending and already late."
        => total(|run, it| {
            let latency = run.latency.by_record.read(run.simulation, [it.index], Period::Run);
            Some(latency.late.records as f64)
        });
}

impl Metric {
    /// The same percentile by record, if this one counts batches.
    pub(crate) fn by_record(self) -> Option<Self> {
        let wanted = Percentile {
            population: Population::Records,
            ..self.definition().percentile?
        };
        let mut all = self.scope.metrics(self.subject);
        all.find(|&it| it != self && it.definition().percentile == Some(wanted))
    }

    /// The nearest percentile of the last seconds, if this one covers the whole run.
    pub(crate) fn recent(self) -> Option<Self> {
        let own = self.definition().percentile?;
        let wanted = Percentile {
            period: Period::Recent,
            quantile: own.quantile.min(0.99),
            ..own
        };
        let mut all = self.scope.metrics(self.subject);
        all.find(|&it| it != self && it.definition().percentile == Some(wanted))
    }

    /// The counter of which this is the Java client's rate.
    pub(crate) fn total(self) -> Option<Self> {
        let definition = self.definition();
        let stem = definition.name.strip_suffix("-rate")?;
        let mut all = self.scope.metrics(self.subject);
        all.find(|it| it.definition().name.strip_suffix("-total") == Some(stem))
            .filter(|_| definition.kind == Some(MetricKind::Rate))
    }

    /// Whether it is a count of the ledger, or a counter since the start of the run.
    pub(crate) fn is_count(self) -> bool {
        matches!(self.subject, Subject::Ledger | Subject::ProducerLedger(_))
            || self.definition().kind == Some(MetricKind::Total)
    }

    /// Whether it describes the present, and not the run so far.
    pub(crate) fn is_gauge(self) -> bool {
        !self.accumulates() && self.recent().is_none()
    }

    /// Whether it is a count, or the position or size of a log.
    pub(crate) fn accumulates(self) -> bool {
        self.is_count() || self.definition().grows
    }

    /// Whether it is the Java client's own measure of its waits for `buffer.memory`.
    pub(crate) fn is_buffer_wait(self) -> bool {
        self.definition().name.starts_with("bufferpool-wait")
    }

    /// Whether it is a latency of records or batches, which those that are held up could raise.
    /// The time of a request does not depend on them.
    pub(crate) fn is_record_latency(self) -> bool {
        let definition = self.definition();
        let mut queues = ["record-queue-time-", "int_latency."].iter();
        definition.percentile.is_some() || queues.any(|it| definition.name.starts_with(it))
    }

    /// The producer, if this is one of its latencies or waiting times.
    pub(crate) fn timed_producer(self) -> Option<ProducerIndex> {
        match (self.subject, self.definition().unit) {
            (Subject::Producer(it), MetricUnit::Milliseconds) => Some(it),
            _ => None,
        }
    }
}

fn sum(producer: &ProducerView, count: impl Fn(&ThreadView) -> u64) -> f64 {
    producer.threads.iter().map(count).sum::<u64>() as f64
}

fn latency_ms(run: &Reading<'_>, producer: ProducerIndex, of: Percentile) -> Option<f64> {
    let latency = run.latency;
    if of.population == Population::Batches {
        return latency.quantile_ms(producer, of.period, of.quantile);
    }
    let records = latency
        .by_record
        .read(run.simulation, [producer], of.period);
    records.quantile(of.quantile).map(millis)
}
