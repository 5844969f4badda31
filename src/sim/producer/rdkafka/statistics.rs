//! The counters and windows behind librdkafka's statistics (`statistics.interval.ms`).
//!
//! Counters and gauges are read live. Windows are those of the latest emit, which is all that a
//! dashboard gets, and every emit resets them. Without `statistics.interval.ms` they are emitted
//! every second.
//!
//! Source: `rd_kafka_stats_emit_all`.

use crate::kafka::rdkafka_window::{RdkafkaWindow, RdkafkaWindowFigures};
use crate::sim::Sparse;
use crate::sim::cache::{prefetch, prefetch_from};
use crate::sim::protocol::request::ApiKey;
use crate::sim::time::{SimSpan, SimTime};

/// The emit interval when `statistics.interval.ms` is 0.
pub(crate) const EMIT_BY_DEFAULT: SimSpan = SimSpan::from_seconds(1);

/// A rolling window, and its summary at the latest emit.
#[derive(Clone, Debug, Default)]
#[repr(C, align(64))]
pub(crate) struct Window {
    open: RdkafkaWindow,
    emitted: RdkafkaWindowFigures,
}

impl Window {
    /// Takes one value.
    #[inline]
    pub fn add(&mut self, value: u64) {
        self.open.add(value);
    }

    /// The summary at the latest emit.
    pub(crate) fn emitted(&self) -> &RdkafkaWindowFigures {
        &self.emitted
    }

    fn emit(&mut self) {
        self.emitted = self.open.figures();
        self.open.reset();
    }
}

/// Counts of one broker's connection.
#[derive(Clone, Debug, Default)]
#[repr(C, align(64))]
pub(crate) struct BrokerStatistics {
    /// `wakeups`: how often the thread woke.
    pub(crate) wakeups: u64,
    /// `tx`, `txbytes`: requests written, and their bytes.
    pub(crate) tx: (u64, u64),
    /// `rx`, `rxbytes`.
    pub(crate) rx: (u64, u64),
    /// When the last request was written.
    pub(crate) last_tx: Option<SimTime>,
    /// When the last response was read.
    pub(crate) last_rx: Option<SimTime>,
    /// `req.*`: requests written, indexed by [`api_index`].
    pub requests: [u64; 5],
    /// `rxcorriderrs`: responses to requests that had already timed out.
    pub(crate) rx_unmatched: u64,
    /// `req_timeouts`.
    pub(crate) request_timeouts: u64,
    /// `connects`: connection attempts.
    pub(crate) connects: u64,
    /// `disconnects`: connections that ended.
    pub(crate) disconnects: u64,
    /// `int_latency` in µs: from `produce()` until the request is built, one sample per message.
    pub(crate) int_latency: Window,
    /// `outbuf_latency` in µs: from queueing a request until it is written, one sample per request.
    pub(crate) outbuf_latency: Window,
    /// `rtt` in µs.
    pub(crate) rtt: Window,
    /// `throttle` in ms. The client only counts it: it goes on sending.
    pub(crate) throttle: Window,
    /// Since when the connection is in its state.
    pub(crate) state_since: SimTime,
}

/// Counts of one topic.
#[derive(Clone, Debug, Default)]
pub(crate) struct TopicStatistics {
    /// `batchsize` in bytes.
    pub batch_size: Window,
    /// `batchcnt` in messages.
    pub(crate) batch_count: Window,
}

/// Counts of the whole client.
#[derive(Clone, Debug, Default)]
pub(crate) struct Statistics {
    /// By broker.
    pub brokers: Vec<BrokerStatistics>,
    /// By topic.
    pub(crate) topics: Sparse<TopicStatistics>,
    /// `txmsgs`, `txmsg_bytes`: messages put into requests, keys and values only.
    pub messages: (u64, u64),
    /// Messages that `produce()` refused with `_QUEUE_FULL`.
    pub(crate) queue_full: u64,
    /// When windows are emitted next.
    pub(crate) emit_at: SimTime,
    interval: SimSpan,
}

impl Statistics {
    /// Nothing counted yet.
    pub fn new(brokers: usize, interval_ms: Option<u64>, now: SimTime) -> Self {
        let interval = interval_ms.map_or(EMIT_BY_DEFAULT, SimSpan::from_millis);
        Self {
            brokers: vec![BrokerStatistics::default(); brokers],
            emit_at: now + interval,
            interval,
            ..Self::default()
        }
    }

    /// Emits what is due.
    pub fn run(&mut self, now: SimTime) {
        if now < self.emit_at {
            return;
        }
        self.emit_at = now + self.interval;
        for broker in &mut self.brokers {
            broker.int_latency.emit();
            broker.outbuf_latency.emit();
            broker.rtt.emit();
            broker.throttle.emit();
        }
        for topic in self.topics.values_mut() {
            topic.batch_size.emit();
            topic.batch_count.emit();
        }
    }
}

impl BrokerStatistics {
    pub(super) fn prefetch(&self) {
        prefetch_from(&self.wakeups, 128);
        for window in [&self.int_latency, &self.outbuf_latency, &self.rtt] {
            prefetch(window);
            prefetch(&window.emitted);
        }
    }

    /// Counts a request that was written after waiting for `waited`.
    pub fn written(&mut self, api: ApiKey, bytes: u32, (now, waited): (SimTime, SimSpan)) {
        self.tx = (self.tx.0 + 1, self.tx.1 + u64::from(bytes));
        self.requests[api_index(api)] += 1;
        self.outbuf_latency.add(micros(waited));
        self.last_tx = Some(now);
    }

    /// Counts a response and its round-trip time.
    pub fn read(&mut self, bytes: u32, (now, round_trip): (SimTime, SimSpan)) {
        self.rx = (self.rx.0 + 1, self.rx.1 + u64::from(bytes));
        self.rtt.add(micros(round_trip));
        self.last_rx = Some(now);
    }
}

/// An API's index in [`BrokerStatistics::requests`].
pub(crate) const fn api_index(api: ApiKey) -> usize {
    match api {
        ApiKey::ApiVersions => 0,
        ApiKey::Metadata => 1,
        ApiKey::InitProducerId => 2,
        ApiKey::Produce => 3,
        ApiKey::Transactional => 4,
    }
}

/// Whole microseconds.
pub const fn micros(span: SimSpan) -> u64 {
    span.as_nanos() / 1_000
}
