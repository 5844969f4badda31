//! Simulates `kafka-console-producer.sh`: sends lines of standard input as records, and reports
//! failures (`ConsoleProducer`, `LineMessageReader`).

use super::writer::{Records, Trial, described};
use crate::command::parse::{Parsed, Resolver};
use crate::command::problem::{Kind, Problem};
use crate::compact::SortedMap;
use crate::sim::command::tool::{Report, ToolProducer};
use crate::sim::config::{AwaitAcks, Call, ScriptRecord};
use crate::sim::ids::TopicIndex;
use crate::text::strings::{append, escaped};

const READER_PROPERTIES: [&str; 4] = ["ignore.error", "key.separator", "null.marker", "parse.key"];

/// Flags of `ConsoleProducer`.
#[derive(Debug, clap::Args)]
pub(crate) struct KafkaConsoleProducer {
    /// Brokers to connect to first; one of them must be reachable
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    /// Topic name
    #[arg(long, value_name = "TOPIC")]
    topic: String,
    /// A producer property, such as `acks=1`
    #[arg(long, alias = "producer-property", value_name = "KEY=VALUE", num_args = 0..)]
    command_property: Vec<String>,
    /// Such as `parse.key=true` or `key.separator=:`
    #[arg(long, alias = "property", value_name = "KEY=VALUE", num_args = 0..)]
    reader_property: Vec<String>,
    /// Wait for each record's acknowledgment
    #[arg(long)]
    sync: bool,
    /// `acks`; -1 by default
    #[arg(long, value_name = "ACKS", allow_negative_numbers = true)]
    request_required_acks: Option<String>,
    /// `request.timeout.ms`; 1500 by default
    #[arg(long, value_name = "MS")]
    request_timeout_ms: Option<String>,
    /// `retries`; 3 by default
    #[arg(long, value_name = "N")]
    message_send_max_retries: Option<String>,
    /// `retry.backoff.ms`
    #[arg(long, value_name = "MS")]
    retry_backoff_ms: Option<String>,
    /// `linger.ms`; 1000 by default
    #[arg(long, value_name = "MS")]
    timeout: Option<String>,
    /// `max.block.ms`
    #[arg(long, value_name = "MS")]
    max_block_ms: Option<String>,
    /// `compression.type`
    #[arg(long, value_name = "CODEC", num_args = 0..=1, default_missing_value = "gzip")]
    compression_codec: Option<String>,
    /// `batch.size`
    #[arg(long, alias = "max-partition-memory-bytes", value_name = "BYTES")]
    batch_size: Option<String>,
    #[arg(long, value_name = "BYTES", hide = true)]
    max_memory_bytes: Option<String>,
    #[arg(long, value_name = "MS", hide = true)]
    metadata_expiry_ms: Option<String>,
    #[arg(long, value_name = "BYTES", hide = true)]
    socket_buffer_size: Option<String>,
    #[arg(long, value_name = "TEXT", hide = true, allow_hyphen_values = true)]
    stdin: Option<String>,
}

impl KafkaConsoleProducer {
    /// Applies flags and defaults: a flag overrides a property, which overrides the tool's default.
    fn configure(&self, properties: &mut SortedMap<String, String>) {
        let flags = [
            ("acks", &self.request_required_acks, Some("-1")),
            ("request.timeout.ms", &self.request_timeout_ms, Some("1500")),
            ("retries", &self.message_send_max_retries, Some("3")),
            ("linger.ms", &self.timeout, Some("1000")),
            (
                "send.buffer.bytes",
                &self.socket_buffer_size,
                Some("102400"),
            ),
            ("client.id", &None, Some("console-producer")),
            ("retry.backoff.ms", &self.retry_backoff_ms, None),
            ("max.block.ms", &self.max_block_ms, None),
            ("compression.type", &self.compression_codec, None),
            ("batch.size", &self.batch_size, None),
            ("buffer.memory", &self.max_memory_bytes, None),
            ("metadata.max.age.ms", &self.metadata_expiry_ms, None),
        ];
        for (key, flag, default) in flags {
            let default = default.filter(|_| !properties.contains_key(key));
            if let Some(value) = flag.as_deref().or(default) {
                properties.insert(key.to_owned(), value.to_owned());
            }
        }
    }
}

impl Resolver<'_> {
    pub(super) fn kafka_console_producer(
        &self,
        tool: &KafkaConsoleProducer,
    ) -> Result<Parsed, Problem> {
        let reader = self.known_properties(&tool.reader_property, &READER_PROPERTIES)?;
        let mut properties = self.properties(&tool.command_property)?;
        tool.configure(&mut properties);
        let topic = self.topic_to_write(&tool.topic)?;
        let lines = self.input(tool.stdin.as_ref())?.lines().zip(1..);
        let mut records = lines
            .map(|(line, number)| {
                record(topic, line, &reader).ok_or_else(|| {
                    let message = format!(
                        "org.apache.kafka.common.KafkaException: No key separator found on line \
                         number {number}: '{line}'"
                    );
                    Problem::new(message, 0..self.place.end)
                })
            })
            .collect::<Result<Vec<_>, _>>()?;
        for record in records.iter_mut().filter(|_| tool.sync) {
            record.await_ack = AwaitAcks::Every(1);
        }
        self.produce(
            Report::Console,
            &tool.topic,
            properties,
            Records::Listed(records),
        )
    }

    /// The piped standard input; interactive input is not supported.
    pub(super) fn input<'a>(&self, stdin: Option<&'a String>) -> Result<&'a str, Problem> {
        let hint = "pipe the records into the tool, as in `echo test | …`";
        let missing = || {
            self.end(
                "there is no input, and records cannot be typed one by one",
                hint,
            )
            .of_kind(Kind::Unsupported)
        };
        stdin.map(String::as_str).ok_or_else(missing)
    }
}

/// `None` if the line lacks a required key separator.
fn record(
    topic: TopicIndex,
    line: &str,
    reader: &SortedMap<String, String>,
) -> Option<ScriptRecord> {
    let is_on = |key: &str| {
        reader
            .get(key)
            .is_some_and(|it| it.trim().eq_ignore_ascii_case("true"))
    };
    let separator = reader.get("key.separator").map_or("\t", String::as_str);
    let (key, value) = match line.split_once(separator) {
        Some((key, value)) if is_on("parse.key") => (Some(key), value),
        None if is_on("parse.key") && !is_on("ignore.error") => return None,
        _ => (None, line),
    };
    let bytes = |text: &str| {
        let is_null = reader.get("null.marker").is_some_and(|it| it == text);
        (!is_null).then(|| text.as_bytes().to_vec())
    };
    Some(ScriptRecord {
        topic,
        key: key.and_then(bytes),
        value: bytes(value),
        partition: None,
        await_ack: AwaitAcks::None,
    })
}

/// The `ErrorLoggingCallback` message for each failed record.
pub(super) fn report(tool: &ToolProducer, trial: &Trial) -> String {
    let size = |bytes: Option<&Vec<u8>>| {
        bytes.map_or("null".to_owned(), |it| format!("{} bytes", it.len()))
    };
    let mut text = String::new();
    for failure in &trial.failures {
        for at in 0..failure.records as usize {
            let call = failure.calls.get(at).and_then(|&it| tool.script.get(it));
            let (key, value) = match call.map(|it| &it.call) {
                Some(Call::Produce(record)) => (record.key.as_ref(), record.value.as_ref()),
                _ => (None, None),
            };
            append(
                &mut text,
                format_args!(
                    "ERROR Error when sending message to topic {} with key: {}, value: {} with \
                     error:\n{}\n",
                    escaped(&tool.topic.1),
                    size(key),
                    size(value),
                    described(&failure.exception)
                ),
            );
        }
    }
    text
}
