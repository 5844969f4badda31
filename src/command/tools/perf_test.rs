//! Simulates `kafka-producer-perf-test.sh` (`ProducerPerformance`): throughput and latency reports.
//!
//! Simplification: a record's latency starts when it enters its batch, so time that `send()` blocks
//! is missing. The records of a batch are assumed to enter it at the load's rate.

use std::sync::Arc;

use super::writer::{Records, Trial, described};
use crate::command::parse::{Parsed, Resolver};
use crate::command::problem::Problem;
use crate::command::reply::Reply;
use crate::compact::SortedMap;
use crate::sim::command::tool::{Report, ToolProducer};
use crate::sim::config::{
    Arrival, AtEnd, AwaitAcks, KeyChoice, KeyConfig, LoadConfig, OnFailed, OnRefused, Pacing,
    Polling, RATE_MAX, Rate, RateStep, ValueConfig,
};
use crate::sim::fact::Acknowledged;
use crate::sim::ids::TopicIndex;
use crate::sim::time::{SimSpan, SimTime};

const USAGE: &str = "usage: kafka-producer-perf-test.sh --topic TOPIC --num-records N \
                     --record-size BYTES --throughput N|-1 [--command-property KEY=VALUE…]";
/// The largest `--record-size`: a broker's default `socket.request.max.bytes`.
const RECORD_BYTES_MAX: u32 = 100 << 20;
/// The maximum number of exceptions printed.
const ERRORS_MAX: u64 = 10;
/// `ProducerPerformance` fills values with 26 letters: log2(26) of every 8 bits.
const COMPRESSES_TO_PPM: u32 = 587_555;
const NANOS_PER_MILLI: u64 = 1_000_000;

/// Flags of `ProducerPerformance`.
#[derive(Debug, clap::Args)]
pub(crate) struct KafkaProducerPerfTest {
    /// Brokers to connect to first; one of them must be reachable
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    /// Topic name
    #[arg(long, value_name = "TOPIC")]
    topic: String,
    /// Records to send
    #[arg(long, value_name = "N")]
    num_records: u64,
    /// Size of each value
    #[arg(long, value_name = "BYTES")]
    record_size: u32,
    /// Records per second, or -1 for no limit
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    throughput: f64,
    /// Producer properties, such as `acks=1 linger.ms=10`
    #[arg(long, alias = "producer-props", value_name = "KEY=VALUE", num_args = 0..)]
    command_property: Vec<String>,
    /// Time between progress lines
    #[arg(long, value_name = "MS", default_value_t = 5_000)]
    reporting_interval: u32,
    #[arg(long, hide = true)]
    print_metrics: bool,
}

impl Resolver<'_> {
    pub(super) fn kafka_producer_perf_test(
        &self,
        tool: &KafkaProducerPerfTest,
    ) -> Result<Parsed, Problem> {
        let is_paced = (0.001..=RATE_MAX as f64).contains(&tool.throughput);
        let flaw = match tool {
            _ if tool.num_records == 0 => Some("--num-records must be greater than 0".to_owned()),
            _ if !(1..=RECORD_BYTES_MAX).contains(&tool.record_size) => Some(format!(
                "--record-size must be from 1 to {RECORD_BYTES_MAX}"
            )),
            _ if tool.reporting_interval == 0 => {
                Some("--reporting-interval must be greater than 0".to_owned())
            }
            _ if is_paced || tool.throughput < 0.0 => None,
            _ => Some(format!(
                "--throughput must be -1, or from 0.001 to {RATE_MAX}"
            )),
        };
        if let Some(flaw) = flaw {
            return Err(self.end(&flaw, USAGE));
        }
        let rate = if is_paced {
            Rate::Steps(vec![RateStep {
                from: SimTime::ZERO,
                micro_records_per_second: (tool.throughput * 1e6) as u64,
                ramp: SimSpan::ZERO,
            }])
        } else {
            Rate::Max
        };
        let load = load(tool, self.topic_to_write(&tool.topic)?, rate);
        let mut properties = self.properties(&tool.command_property)?;
        let client_id = properties.entry("client.id".to_owned());
        client_id.or_insert_with(|| "perf-producer-client".to_owned());
        let report = Report::Performance {
            interval: SimSpan::from_millis(tool.reporting_interval.into()),
            prints_metrics: tool.print_metrics,
        };
        self.produce(
            report,
            &tool.topic,
            properties,
            Records::Generated(Box::new(load)),
        )
    }
}

fn load(tool: &KafkaProducerPerfTest, topic: TopicIndex, rate: Rate) -> LoadConfig {
    LoadConfig {
        topic,
        replay: None,
        // The throttler catches up after `send()` has blocked.
        pacing: if rate == Rate::Max {
            Pacing::Closed
        } else {
            Pacing::Open
        },
        rate,
        arrival: Arrival::Constant,
        threads: 1,
        keys: Arc::new(KeyConfig {
            keys: Vec::new(),
            choice: KeyChoice::Uniform,
            explicit_partition: None,
        }),
        values: ValueConfig::Fixed(tool.record_size),
        compresses_to_ppm: Some(COMPRESSES_TO_PPM),
        await_acks: AwaitAcks::None,
        polling: Polling::Never,
        on_refused: OnRefused::Drop,
        on_failed: OnFailed::Count,
        throttle: None,
        records_max: Some(tool.num_records),
        at_end: AtEnd::Close,
        transaction: None,
        callback_time: SimSpan::ZERO,
        records_per_client: None,
    }
}

/// A histogram: record count by latency in milliseconds.
#[derive(Default)]
struct Latencies(SortedMap<u64, u64>);

impl Latencies {
    /// Adds a batch's records; `pace` is the time between two records, in nanoseconds.
    fn add(&mut self, batch: &Acknowledged, pace: u64) {
        let records = u64::from(batch.records);
        let chunk = (NANOS_PER_MILLI / pace).max(1);
        for first in (0..records).step_by(chunk as usize) {
            let sent = batch.created + SimSpan::from_nanos(first.saturating_mul(pace));
            let latency = batch.at.since(sent.min(batch.drained)).as_millis();
            *self.0.entry(latency).or_default() += chunk.min(records - first);
        }
    }

    fn count(&self) -> u64 {
        self.0.values().sum()
    }

    /// NaN without records, as in Kafka.
    fn mean(&self) -> f64 {
        let total: u64 = self.0.iter().map(|(ms, records)| ms * records).sum();
        total as f64 / self.count() as f64
    }

    fn max(&self) -> f64 {
        self.0.keys().next_back().map_or(0.0, |&it| it as f64)
    }

    fn percentile(&self, per_mille: u64) -> u64 {
        let rank = self.count() * per_mille / 1000;
        let mut below = 0;
        let found = self.0.iter().find(|(_, records)| {
            below += **records;
            below > rank
        });
        found.map_or(0, |(ms, _)| *ms)
    }

    /// Records and megabytes per second.
    fn rates(&self, span: SimSpan, record_bytes: u32) -> (f64, f64) {
        let records = self.count() as f64 * 1000.0 / span.as_millis().max(1) as f64;
        (
            records,
            records * f64::from(record_bytes) / f64::from(1 << 20),
        )
    }
}

pub(super) fn report(tool: &ToolProducer, trial: &Trial, interval: SimSpan) -> Reply {
    let bytes = tool
        .load
        .as_ref()
        .and_then(|it| it.values.fixed())
        .unwrap_or(0);
    let micro_rate = match tool.load.as_ref().map(|it| &it.rate) {
        Some(Rate::Steps(steps)) => steps[0].micro_records_per_second,
        _ => RATE_MAX * 1_000_000,
    };
    let pace = 1_000_000_000_000_000 / micro_rate;
    let mut reply = errors(trial);
    let mut all = Latencies::default();
    let mut window = Latencies::default();
    let mut since = trial.started;
    for batch in &trial.acknowledged {
        all.add(batch, pace);
        window.add(batch, pace);
        if batch.at.since(since) >= interval {
            let (records, megabytes) = window.rates(batch.at.since(since), bytes);
            let count = window.count();
            let mean = window.mean();
            let max = window.max();
            reply.print(&format!(
                "{count} records sent, {records:.1} records/sec ({megabytes:.2} MB/sec), \
                     {mean:.1} ms avg latency, {max:.1} ms max latency.\n"
            ));
            window = Latencies::default();
            since = batch.at;
        }
    }
    if trial.has_exited {
        let (records, megabytes) = all.rates(trial.ended.since(trial.started), bytes);
        let count = all.count();
        let mean = all.mean();
        let max = all.max();
        let [p50, p95, p99, p999] = [500, 950, 990, 999].map(|it| all.percentile(it));
        reply.print(&format!(
            "{count} records sent, {records:.6} records/sec ({megabytes:.2} MB/sec), \
                 {mean:.2} ms avg latency, {max:.2} ms max latency, {p50} ms 50th, {p95} ms 95th, \
                 {p99} ms 99th, {p999} ms 99.9th.\n"
        ));
    }
    reply
}

/// The exception of each failed record, up to a limit.
fn errors(trial: &Trial) -> Reply {
    let failures = trial.failures.iter();
    let each = failures.flat_map(|it| (0..it.records).map(|_| described(&it.exception) + "\n"));
    let mut reply = Reply::from(each.take(ERRORS_MAX as usize).collect::<String>());
    let total: u64 = trial.failures.iter().map(|it| it.records).sum();
    if total > ERRORS_MAX {
        reply.stderr += "# kdrill: further errors are omitted\n";
    }
    reply
}
