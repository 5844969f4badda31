//! `kdrill lint`: validates a producer configuration and explains it for a given load.
//!
//! The file is parsed like a scenario's `config-file`, so errors and notes match the client's.

mod java;
mod rdkafka;
mod retries;
mod review;

use std::path::PathBuf;

use clap::{Args, ValueEnum};
use serde::Serialize;

use super::options::client_file::{ClientFileOptions, rate, value_bytes};
use super::{print, refuse, rendered};
use crate::explain::client::Configured;
use crate::kafka::settings::TopicSettings;
use crate::os::{Exit, is_scenario};
use crate::remedy::Remedy;
use crate::scenario::open_producer_file;
use crate::text::number::{bytes, seconds};
use crate::text::strings::escaped;

use review::Review;

/// Validate a producer configuration, and explain its guarantees.
#[derive(Args)]
pub(crate) struct LintArgs {
    /// Properties, YAML, JSON, an env file, Python or a client's log; - is standard input.
    #[arg(value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    client: ClientFileOptions,
    /// Records per second, such as 500 or 10k.
    #[arg(long, value_name = "N", default_value_t = 10_000, value_parser = rate)]
    rate: u64,
    /// Size of a record's value, such as 200 or 1KiB.
    #[arg(long, value_name = "BYTES", default_value_t = 1_024, value_parser = value_bytes)]
    value_bytes: u32,
    /// Number of partitions that the producer writes to.
    #[arg(long, value_name = "N", default_value_t = 12, value_parser = clap::value_parser!(u32).range(1..))]
    partitions: u32,
    /// Exit with 1 if the settings put records at risk, and with 3 if the file leaves that open.
    #[arg(long = "strict")]
    is_strict: bool,
    /// Output format.
    #[arg(id = "output-format", long = "format", value_name = "FORMAT")]
    #[arg(value_enum, default_value_t)]
    format: Format,
}

#[derive(Clone, Copy, Debug, Default, ValueEnum)]
enum Format {
    #[default]
    Text,
    Json,
}

/// One paragraph of the explanation.
#[derive(Serialize)]
struct Meaning {
    /// The label, in a word or two.
    topic: &'static str,
    text: String,
    /// Whether records can be lost, rejected, duplicated or reordered because of it.
    #[serde(skip)]
    is_risk: bool,
}

impl LintArgs {
    /// Prints the risks to data and the settings that the client silently changes, explains the
    /// rest, and ends with notes on how the file was read.
    pub(crate) fn run(&self) -> Exit {
        if is_scenario(&self.file) && self.client.selection().section.is_none() {
            let file = escaped(&self.file.to_string_lossy());
            let command = format!("kdrill check {}", shell_words::quote(&file));
            return refuse(format!(
                "error: {file} is a scenario; `{command}` checks it"
            ));
        }

        let version = self.client.version.as_deref();
        let file = match open_producer_file(&self.file, &self.client.selection(), version) {
            Ok(file) => file,
            Err(problems) => return refuse(rendered(&problems)),
        };
        let review = Review::of(&file, self);
        let text = match self.format {
            Format::Text => review.text(),
            Format::Json => review.json(),
        };
        let exit = if self.is_strict {
            review.exit()
        } else {
            Exit::Held
        };
        exit.merge(print(&text))
    }
}

fn meaning(topic: &'static str, text: String) -> Meaning {
    Meaning {
        topic,
        text,
        is_risk: false,
    }
}

fn risk(topic: &'static str, text: String) -> Meaning {
    Meaning {
        is_risk: true,
        ..meaning(topic, text)
    }
}

/// The settings of a remedy that the client lacks, as its file would have them.
fn missing_settings(remedy: Remedy, client: Configured<'_>) -> Option<String> {
    let settings = client.fit(&remedy.settings())?;
    let spelled = settings.iter().filter_map(|it| client.library.spell(it));
    spelled.reduce(|all, next| format!("{all} {next}"))
}

/// What acknowledgements and retries guarantee. Anything but idempotence is a risk, since that
/// needs `acks=all`.
fn guarantees(text: String, is_idempotent: bool, client: Configured<'_>) -> Meaning {
    if is_idempotent {
        return meaning("guarantees", text);
    }
    let advice = match missing_settings(Remedy::Idempotence, client) {
        Some(settings) => format!("Set {settings}."),
        None => Remedy::UpgradeClient.plain_advice(),
    };
    risk("guarantees", format!("{text} {advice}"))
}

/// The size limits that a record of `record_bytes` meets. `key` names the client's own `limit`.
fn record_size(record_bytes: u32, (key, limit): (&str, u32)) -> Option<Meaning> {
    let broker_limit = TopicSettings::defaults().max_message_bytes;
    let [record, own, default] = [record_bytes, limit, broker_limit].map(|it| bytes(it.into()));
    let of_topic = format!("the topic's max.message.bytes, which is {default} by default");

    let text = match (limit < record_bytes, broker_limit < record_bytes) {
        (true, true) => format!(
            "the client rejects every record of {record}, because {key} is {own}. Raise that, and \
             also {of_topic}."
        ),
        (true, false) => format!(
            "the client rejects every record of {record}, because {key} is {own}. Raise that."
        ),
        (false, true) => format!(
            "a broker rejects every record of {record}, after any compression, unless you raise \
             {of_topic}."
        ),
        (false, false) => {
            let text = format!("{key} is {own}, but a broker rejects a batch above {of_topic}.");
            return (broker_limit < limit).then(|| meaning("size", text));
        }
    };
    Some(risk("size", text))
}

/// Formats a configured timeout.
fn span(milliseconds: u64) -> String {
    if milliseconds >= u64::MAX / 2 {
        return "unlimited".to_owned();
    }
    seconds(milliseconds as f64 / 1e3)
}
