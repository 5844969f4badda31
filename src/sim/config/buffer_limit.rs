//! A configuration check that rejects producers whose buffered backlog could exhaust the
//! simulator's own memory.

use super::{AwaitAcks, ClientConfig, Config, LoadConfig, RATE_MAX, Rate, ValueConfig};
use crate::sim::command::Command;

/// The most batches that one Java producer may be able to buffer.
const BUFFERED_BATCHES_MAX: u64 = 2_000_000;
/// librdkafka queues single messages, which take far less memory than a batch.
const QUEUED_MESSAGES_MAX: u64 = 20_000_000;

impl Config {
    /// Fails if a buffer is beyond the limit and its load could fill it that far within the run.
    /// The timeline counts, followed by `typed`.
    pub(crate) fn check_buffer_limit<'a>(
        &'a self,
        typed: impl IntoIterator<Item = &'a Command>,
    ) -> Result<(), String> {
        let seconds = self.duration.as_seconds();
        let mut states: Vec<_> = self
            .producers
            .iter()
            .map(|it| (it.client.clone(), it.given.clone(), None))
            .collect();
        let check = |index: usize, client: &ClientConfig, rate: Option<f64>| {
            let producer = &self.producers[index];
            for load in producer
                .loads
                .iter()
                .filter(|it| it.await_acks == AwaitAcks::None)
            {
                let records = ((rate.unwrap_or_else(|| peak_rate(load)) * seconds) as u64)
                    .min(load.records_max.unwrap_or(u64::MAX));
                check_load(client, load, records).map_err(|why| {
                    format!(
                        "producer `{}` could buffer {why}, the rate or the duration",
                        producer.name
                    )
                })?;
            }
            Ok::<(), String>(())
        };
        for (index, (client, ..)) in states.iter().enumerate() {
            check(index, client, None)?;
        }
        // A burst ends, so the caller passes those that it wants checked.
        let lasting = self.timeline.iter().filter_map(|(_, it)| it.command());
        for command in lasting.chain(typed) {
            let (Command::SetRate { producer, .. } | Command::SetClient { producer, .. }) = command
            else {
                continue;
            };
            let (client, given, rate) = &mut states[producer.index()];
            match command {
                Command::SetRate {
                    micro_records_per_second,
                    ..
                } => *rate = Some(*micro_records_per_second as f64 / 1e6),
                Command::SetClient { key, value, .. }
                    if key.contains("buffer") || key == "batch.size" =>
                {
                    given.retain(|(known, _)| known != key);
                    given.push((key.clone(), value.clone()));
                    if let Some(changed) = client.with(given) {
                        *client = changed;
                    }
                }
                _ => continue,
            }
            check(producer.index(), client, *rate)?;
        }
        Ok(())
    }
}

/// Records per second.
pub(crate) fn peak_rate(load: &LoadConfig) -> f64 {
    match &load.rate {
        Rate::Max => RATE_MAX as f64,
        Rate::Steps(steps) => {
            steps
                .iter()
                .map(|it| it.micro_records_per_second)
                .max()
                .unwrap_or(0) as f64
                / 1e6
        }
    }
}

fn check_load(client: &ClientConfig, load: &LoadConfig, records: u64) -> Result<(), String> {
    /// The smallest record and batch headers, in bytes.
    const HEADERS: (u64, u64) = (7, 61);
    let value_bytes = match &load.values {
        ValueConfig::Null => 0,
        ValueConfig::Fixed(bytes) | ValueConfig::Uniform(_, bytes) => u64::from(*bytes),
        ValueConfig::Sample(values) => values.first().map_or(0, |it| it.len() as u64),
    };
    let (count, limit, what, key) = match client {
        ClientConfig::Java(settings) => {
            let record = value_bytes + HEADERS.0;
            let batch = u64::from(settings.batch_size).max(record + HEADERS.1);
            (
                (settings.buffer_memory / batch).min(records / ((batch - HEADERS.1) / record)),
                BUFFERED_BATCHES_MAX,
                "batches",
                "buffer.memory",
            )
        }
        ClientConfig::Rdkafka(settings) => {
            let capacity = settings
                .queue
                .messages_max
                .map_or(u64::MAX, u64::from)
                .min(settings.queue.value_bytes_max / value_bytes.max(1));
            (
                capacity.min(records),
                QUEUED_MESSAGES_MAX,
                "messages",
                "queue.buffering.max.messages",
            )
        }
    };
    (count <= limit)
        .then_some(())
        .ok_or_else(|| format!("{count} {what}, and the limit is {limit}; lower {key}"))
}
