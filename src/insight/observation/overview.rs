//! The overview shown during an on-call drill: the history of a few fixed `PromQL` queries over
//! exported metrics, such as send errors, consumer lag and brokers down.

pub(crate) mod board;

use std::sync::LazyLock;

use crate::compact::SortedSet;
use crate::insight::observation::exposition::Naming;
use crate::insight::observation::metrics::reading::Reading;
use crate::insight::observation::monitor::{Monitor, Setup};
use crate::kafka::metric_name::MetricUnit::{
    self, Bytes, BytesPerSecond, Count, Milliseconds, PerSecond, Records,
};
use crate::promql::{Labels, Query, Store, Value};
use crate::sim::time::{SimSpan, SimTime};
use board::{Board, Tool};

const INTERVAL: SimSpan = SimSpan::from_seconds(2);
/// Longer than the window of any query.
const RETENTION_MS: i64 = 20_000;

/// How the series of a query become one value, and which of them is named beside it.
#[derive(Clone, Copy, Debug)]
enum Combine {
    /// The sum, and the largest series.
    Sum,
    /// The sum alone.
    Total,
    /// The largest series.
    Max,
}

/// Title, unit, combination and query, in kdrill's own naming profile.
const SIGNALS: [(&str, MetricUnit, Combine, &str); 13] = [
    (
        "records sent/s",
        PerSecond,
        Combine::Total,
        "rate(kafka_producer_producer_metrics_record_send_total[10s]) \
         or rate(librdkafka_txmsgs[10s])",
    ),
    (
        "send errors/s",
        PerSecond,
        Combine::Sum,
        "rate(kafka_producer_producer_metrics_record_error_total[10s])",
    ),
    (
        "retries/s",
        PerSecond,
        Combine::Sum,
        "rate(kafka_producer_producer_metrics_record_retry_total[10s]) \
         or rate(librdkafka_broker_txretries[10s])",
    ),
    (
        "request latency",
        Milliseconds,
        Combine::Max,
        "kafka_producer_producer_metrics_request_latency_avg or librdkafka_broker_rtt_avg / 1000",
    ),
    (
        "queue time",
        Milliseconds,
        Combine::Max,
        "kafka_producer_producer_metrics_record_queue_time_avg",
    ),
    (
        "buffer used",
        Bytes,
        Combine::Max,
        "kafka_producer_producer_metrics_buffer_total_bytes \
         - kafka_producer_producer_metrics_buffer_available_bytes or librdkafka_msg_size",
    ),
    (
        "consumer lag",
        Records,
        Combine::Sum,
        "sum by (consumergroup) (clamp_min(kafka_consumergroup_lag, 0))",
    ),
    (
        "consumed/s",
        PerSecond,
        Combine::Total,
        "rate(kafka_consumer_consumer_fetch_manager_metrics_records_consumed_total[10s])",
    ),
    (
        "brokers down",
        Count,
        Combine::Sum,
        "1 - up{job=\"kafka-broker\"}",
    ),
    (
        "clients down",
        Count,
        Combine::Sum,
        "1 - up{job=~\"producer|consumer\"}",
    ),
    (
        "under-replicated",
        Count,
        Combine::Total,
        "kafka_server_replicamanager_underreplicatedpartitions",
    ),
    (
        "offline",
        Count,
        Combine::Total,
        "kafka_controller_kafkacontroller_offlinepartitionscount",
    ),
    (
        "bytes in",
        BytesPerSecond,
        Combine::Total,
        "rate(kafka_server_brokertopicmetrics_bytesin_total{topic=\"\"}[10s])",
    ),
];

/// The parsed queries, and the metrics that they select.
static QUERIES: LazyLock<(Vec<Query>, SortedSet<String>)> = LazyLock::new(|| {
    let parse = |it: &(_, _, _, &str)| Query::parse(it.3).expect("a valid built-in query");
    let queries: Vec<Query> = SIGNALS.iter().map(parse).collect();
    let setup = Setup::default();
    let names = queries.iter().flat_map(|it| setup.inputs(it)).collect();
    (queries, names)
});

#[derive(Clone, Debug)]
pub(crate) struct Overview {
    store: Store,
    next_scrape: SimTime,
    signals: Vec<Signal>,
    pub(crate) board: Board,
}

/// The history of one query.
#[derive(Clone, Debug)]
pub(crate) struct Signal {
    pub(crate) title: &'static str,
    pub(crate) unit: MetricUnit,
    /// One for each [`INTERVAL`] from time zero; NaN where there was no series.
    values: Vec<f32>,
    /// The process or group with the largest value now, among several.
    pub(crate) largest: Option<String>,
}

impl Signal {
    /// The value that was current at this time.
    pub(crate) fn at(&self, time: SimTime) -> Option<f64> {
        let value = self
            .values
            .get((time.as_nanos() / INTERVAL.as_nanos()) as usize);
        value.filter(|it| it.is_finite()).map(|it| f64::from(*it))
    }

    /// The highest value that was current between these times.
    pub(crate) fn peak(&self, from: SimTime, to: SimTime) -> Option<f64> {
        let index = |time: SimTime| time.as_nanos() / INTERVAL.as_nanos();
        let times = (index(from)..=index(to)).map(|it| SimTime::ZERO + INTERVAL.times(it));
        times.filter_map(|it| self.at(it)).reduce(f64::max)
    }
}

impl Overview {
    /// An empty overview. Makes `monitor` scrape the metrics that the board needs.
    pub(in crate::insight) fn new(monitor: &mut Monitor) -> Self {
        let signal = |&(title, unit, ..): &(_, _, _, _)| Signal {
            title,
            unit,
            values: Vec::new(),
            largest: None,
        };
        Self {
            board: Board::new(monitor),
            store: Store::default(),
            next_scrape: SimTime::ZERO,
            signals: SIGNALS.iter().map(signal).collect(),
        }
    }

    pub(in crate::insight) fn sample(&mut self, run: &Reading<'_>, monitor: &Monitor) {
        let now = run.simulation.now();
        self.board.sample(now, monitor, Tool::new(run.simulation));
        if self.next_scrape <= now {
            let is_selected = |name: &str| QUERIES.1.contains(name);
            self.record(now, Naming::default().scrape(run, &is_selected));
        }
    }

    /// The signals that have had a value.
    pub(crate) fn signals(&self) -> impl Iterator<Item = &Signal> {
        self.signals
            .iter()
            .filter(|it| it.values.iter().any(|value| value.is_finite()))
    }

    fn record(&mut self, now: SimTime, series: Vec<(Labels, f64)>) {
        let at_ms = now.as_millis() as i64;
        let index = now.as_nanos() / INTERVAL.as_nanos();
        self.next_scrape = SimTime::ZERO + INTERVAL.times(index + 1);
        self.store.scrape(at_ms, series);
        self.store.retain_since(at_ms - RETENTION_MS);
        for ((signal, query), spec) in self.signals.iter_mut().zip(&QUERIES.0).zip(&SIGNALS) {
            let Ok(Value::Vector(mut vector)) = query.eval(&self.store, at_ms) else {
                continue;
            };
            vector.retain(|it| it.1.is_finite());
            let largest = vector.iter().max_by(|a, b| a.1.total_cmp(&b.1));
            let value = largest.map_or(f64::NAN, |largest| match spec.2 {
                Combine::Max => largest.1,
                Combine::Sum | Combine::Total => vector.iter().map(|it| it.1).sum(),
            });
            signal.values.resize(index as usize + 1, value as f32);
            let is_named = vector.len() > 1 && !matches!(spec.2, Combine::Total);
            signal.largest = largest
                .filter(|it| is_named && it.1 > 0.0)
                .and_then(|it| name(&it.0));
        }
    }
}

fn name(labels: &Labels) -> Option<String> {
    let from_labels = labels
        .get("consumergroup")
        .or_else(|| labels.get("producer"));
    let host = || Some(labels.get("instance")?.rsplit_once(':')?.0);
    from_labels.or_else(host).map(str::to_owned)
}
