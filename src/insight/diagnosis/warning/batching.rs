//! Warnings about producers whose throughput is limited by tiny batches or by `linger.ms`.

use super::evidence::{Counts, SECONDS};
use super::{Checked, Checkup, quota};
use crate::insight::observation::message::Message;
use crate::insight::observation::names::linger_setting;
use crate::sim::config::ClientConfig;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;
use crate::sim::view::ThreadState;
use crate::text::number;

/// A batch with fewer records than this is tiny.
const TINY_RECORDS: f64 = 2.0;
/// A batch of this size is not tiny, however few records it has.
const TINY_BYTES: f64 = 8_192.0;
/// The rate of tiny batches at which they burden the cluster.
const TINY_BATCHES_PER_SECOND: f64 = 1_000.0;
/// The share of time at which a wait counts as the bottleneck.
const BOUND_SHARE: f64 = 0.5;
/// The names of [`Batches::stages`].
const STAGES: [&str; 4] = [
    "queueing in the client",
    "the network round trip",
    "the leader's request handler and disk",
    "replication for acks=all",
];

/// The batches that were acknowledged in the last [`SECONDS`]. Times are means, in seconds.
struct Batches {
    per_second: f64,
    records: f64,
    bytes: f64,
    latency: f64,
    /// The part of the latency that is due to `linger.ms`.
    lingered: f64,
    /// The rest of it: in the client, in the network, until the append and in replication.
    stages: [f64; 4],
    /// Whether the application's threads mostly wait for acknowledgements.
    is_awaited: bool,
}

impl Batches {
    /// If no batch was acknowledged, returns the check's result as the error.
    fn of(producer: ProducerIndex, checkup: &Checkup<'_>) -> Result<Self, Option<Checked>> {
        let evidence = checkup.evidence.of(producer).ok_or(None)?;
        let (before, latest) = evidence.over(SECONDS).ok_or(None)?;
        let grown = |count: fn(&Counts) -> u64| (count(latest) - count(before)) as f64;
        let in_acks = grown(|it| it.samples_in_acks) / grown(|it| it.samples).max(1.0);
        let batches = grown(|it| it.batches_acked);
        if batches == 0.0 {
            // A batch can linger for longer than the window.
            let lingers = BOUND_SHARE <= in_acks && evidence.progress.stall(latest.at).is_none();
            return Err(lingers.then_some(Checked::Unsure));
        }
        let [queued, network, append, replication] = std::array::from_fn(|stage| {
            (latest.stages[stage].as_seconds() - before.stages[stage].as_seconds()) / batches
        });
        let latency = queued + network + append + replication;
        let records = grown(|it| it.records_acked) / batches;
        let bytes = grown(|it| it.bytes_acked) / batches;
        let client = checkup.client(producer);
        let is_full = is_too_large(client, 2.0 * records, 2.0 * bytes);
        let linger = if is_full {
            SimSpan::ZERO
        } else {
            client.linger()
        };
        let lingered = queued.min(linger.as_seconds());
        let per_second = batches / latest.at.since(before.at).as_seconds().max(latency);
        Ok(Self {
            per_second,
            records,
            bytes,
            latency,
            lingered,
            stages: [queued - lingered, network, append, replication],
            // Samples alone could coincide with the sends of a slow, regular load.
            is_awaited: BOUND_SHARE <= in_acks && BOUND_SHARE <= per_second * latency,
        })
    }

    /// Describes the largest part of the wait.
    fn longest_wait(&self, producer: ProducerIndex, checkup: &Checkup<'_>) -> String {
        let linger = linger_setting(checkup.client(producer));
        let mut parts = vec![(self.lingered, linger.as_str())];
        if quota::is_throttled(producer, checkup) {
            // A throttle delays the next request, in the client or at the broker.
            parts.push((
                self.latency - self.lingered,
                "throttling for producer_byte_rate",
            ));
        } else {
            parts.extend(self.stages.into_iter().zip(STAGES));
        }
        let longest = parts.into_iter().max_by(|a, b| a.0.total_cmp(&b.0));
        let (seconds, part) = longest.unwrap_or_default();
        format!(
            "{part} takes {:.0}% of each {} wait",
            100.0 * seconds / self.latency,
            number::span(SimSpan::from_nanos((self.latency * 1e9).round() as u64)),
        )
    }
}

/// Whether a batch of this size would exceed `batch.size` or `batch.num.messages`.
fn is_too_large(client: &ClientConfig, records: f64, bytes: f64) -> bool {
    match client {
        ClientConfig::Java(it) => f64::from(it.batch_size) < bytes,
        ClientConfig::Rdkafka(it) => {
            f64::from(it.batch_messages_max) < records || f64::from(it.batch_size_bytes) < bytes
        }
    }
}

/// Batches hold hardly more than one record, and that limits the producer or loads the brokers.
pub(super) fn tiny_batches(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (view, _, name) = checkup.producer(producer)?;
    // The window outlasts the application's last send.
    let has_script = !checkup.config().producers[producer.index()]
        .script
        .is_empty();
    if (view.rate_asked == 0.0 && !has_script)
        || view.threads.iter().all(|it| it.state == ThreadState::Done)
    {
        return None;
    }
    let batches = match Batches::of(producer, checkup) {
        Ok(batches) if TINY_RECORDS <= batches.records => return None,
        Ok(batches) => batches,
        Err(checked) => return checked,
    };
    let records = batches.records;
    if batches.is_awaited {
        let headline = format!(
            "producer `{name}` sends {records:.1} records per batch because it waits for every \
             acknowledgement, which limits it to {}",
            super::records_per_second(batches.per_second * records)
        );
        let detail = format!("; {}", batches.longest_wait(producer, checkup));
        return Some(Checked::Raised(Message::new(headline).and(detail)));
    }
    if batches.per_second < TINY_BATCHES_PER_SECOND || TINY_BYTES <= batches.bytes {
        return None;
    }
    Some(Checked::raised(format!(
        "producer `{name}` loads the brokers with {:.0} batches/s of {records:.1} records",
        batches.per_second
    )))
}

/// The application waits for batches that wait for more of its records.
pub(super) fn linger_bound(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (_, _, name) = checkup.producer(producer)?;
    match Batches::of(producer, checkup) {
        Ok(it) if it.is_awaited && BOUND_SHARE * it.latency < it.lingered => {
            Some(Checked::raised(format!(
                "producer `{name}` waits for batches that linger ({})",
                linger_setting(checkup.client(producer))
            )))
        }
        Ok(_) => None,
        Err(checked) => checked,
    }
}
