//! Simulates `kcat` (formerly `kafkacat`): parses its flags, selects the mode, and implements `-P`.

mod consume;
mod metadata;

use super::writer::{Records, Trial, described};
use crate::command::parse::{Parsed, Resolver};
use crate::command::problem::Problem;
use crate::compact::SortedMap;
use crate::sim::command::tool::Report;
use crate::sim::config::{AwaitAcks, ScriptRecord};

const USAGE: &str = "usage: kcat -L [-t TOPIC] | -C -t TOPIC [-p N] [-o OFFSET] [-e] | \
                     -P -t TOPIC | -Q -t TOPIC:N:TIME";
const NO_BROKER: &str = "Local: Broker transport failure";

/// Flags of kcat 1.7.
#[derive(Debug, clap::Args)]
#[expect(clippy::struct_excessive_bools, reason = "the flags of the real tool")]
pub(crate) struct Kcat {
    /// Brokers to connect to first; one of them must be reachable
    #[arg(short = 'b', value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    /// List metadata
    #[arg(short = 'L')]
    list: bool,
    /// Consume
    #[arg(short = 'C')]
    consume: bool,
    /// Produce the lines of standard input
    #[arg(short = 'P')]
    produce: bool,
    /// Query offsets by timestamp
    #[arg(short = 'Q')]
    query: bool,
    /// Topic name; with `-Q`, TOPIC:N:TIME, where -1 is the end and -2 the beginning
    #[arg(short = 't', value_name = "TOPIC")]
    topic: Vec<String>,
    /// Partition number
    #[arg(short = 'p', value_name = "N", allow_negative_numbers = true)]
    number: Option<i32>,
    /// `beginning` (the default), `end`, an offset, -N from the end, or s@TIME
    #[arg(short = 'o', value_name = "OFFSET", allow_hyphen_values = true)]
    offset: Option<String>,
    /// Exit after this many records
    #[arg(short = 'c', value_name = "N")]
    count: Option<u64>,
    /// Exit at the end of the partitions
    #[arg(short = 'e')]
    exits: bool,
    /// Omit informational lines
    #[arg(short = 'q')]
    quiet: bool,
    /// Output format, such as `%t %p %o %T %k %s\n`
    #[arg(short = 'f', value_name = "FORMAT", allow_hyphen_values = true)]
    format: Option<String>,
    /// Print JSON
    #[arg(short = 'J')]
    json: bool,
    /// Print null as NULL; produce empty keys and values as null
    #[arg(short = 'Z')]
    nulls: bool,
    /// Delimiter between key and value
    #[arg(short = 'K', value_name = "TEXT", allow_hyphen_values = true)]
    key_delimiter: Option<String>,
    /// Delimiter between records
    #[arg(
        short = 'D',
        value_name = "TEXT",
        default_value = "\\n",
        allow_hyphen_values = true
    )]
    delimiter: String,
    /// The key of all produced records
    #[arg(short = 'k', value_name = "KEY")]
    fixed_key: Option<String>,
    /// Compression codec
    #[arg(short = 'z', value_name = "CODEC")]
    codec: Option<String>,
    /// A librdkafka property
    #[arg(short = 'X', value_name = "KEY=VALUE", num_args = 0..)]
    property: Vec<String>,
    #[arg(long, value_name = "TEXT", hide = true, allow_hyphen_values = true)]
    stdin: Option<String>,
}

impl Resolver<'_> {
    pub(super) fn kcat(&self, tool: &Kcat) -> Result<Parsed, Problem> {
        let modes = [tool.list, tool.consume, tool.produce, tool.query];
        if modes.iter().filter(|&&it| it).count() > 1 {
            return Err(self.end(
                "% ERROR: Do not mix modes: use one of -L, -C, -P and -Q",
                USAGE,
            ));
        }
        let mut properties = self.properties(&tool.property)?;
        // `topic.` selects librdkafka's topic configuration, except in the names that start so.
        properties = properties
            .into_iter()
            .map(|(key, value)| match key.strip_prefix("topic.") {
                Some(rest) if !rest.starts_with("metadata.") => (rest.to_owned(), value),
                _ => (key, value),
            })
            .collect();
        if tool.query {
            return Ok(self.kcat_offsets(&tool.topic)?.into());
        }
        let topic = tool.topic.last();
        if tool.list {
            let topic = topic.cloned();
            let is_json = tool.json;
            return Ok(metadata::List { topic, is_json }.into());
        }
        let topic = topic.ok_or_else(|| self.end("% ERROR: -t <topic> missing", USAGE))?;
        if tool.produce || (!tool.consume && tool.stdin.is_some()) {
            return self.kcat_produce(tool, topic, properties);
        }
        Ok(self.kcat_consume(tool, topic, &properties)?.into())
    }

    fn kcat_produce(
        &self,
        tool: &Kcat,
        name: &str,
        mut properties: SortedMap<String, String>,
    ) -> Result<Parsed, Problem> {
        let topic = self.topic_to_write(name)?;
        properties.extend(
            tool.codec
                .clone()
                .map(|it| ("compression.codec".to_owned(), it)),
        );
        let delimiter = unescaped(&tool.delimiter);
        if delimiter.is_empty() {
            return Err(self.end("-D needs a delimiter", USAGE));
        }
        let key_delimiter = tool.key_delimiter.as_deref().map(unescaped);
        let bytes =
            |text: &str| (!tool.nulls || !text.is_empty()).then(|| text.as_bytes().to_vec());
        let lines = self.input(tool.stdin.as_ref())?.split(&delimiter);
        let records = lines.filter(|it| !it.is_empty()).map(|line| {
            let split = key_delimiter.as_deref().and_then(|it| line.split_once(it));
            let (key, value) =
                split.map_or((tool.fixed_key.as_deref(), line), |it| (Some(it.0), it.1));
            ScriptRecord {
                topic,
                key: key.and_then(bytes),
                value: bytes(value),
                partition: tool.partition(),
                await_ack: AwaitAcks::None,
            }
        });
        let records = records.take(tool.count.map_or(usize::MAX, |it| it as usize));
        self.produce(
            Report::Kcat,
            name,
            properties,
            Records::Listed(records.collect()),
        )
    }
}

impl Kcat {
    /// The partition from `-p`; -1 means any.
    fn partition(&self) -> Option<u32> {
        self.number.and_then(|it| it.try_into().ok())
    }
}

/// Replaces the escapes of delimiters and formats.
fn unescaped(text: &str) -> String {
    text.replace("\\n", "\n")
        .replace("\\t", "\t")
        .replace("\\r", "\r")
}

pub(super) fn report(trial: &Trial) -> String {
    let lines = trial.failures.iter().map(|failure| {
        let line = format!(
            "% Delivery failed for message: {}\n",
            described(&failure.exception)
        );
        line.repeat(failure.records as usize)
    });
    lines.collect()
}
