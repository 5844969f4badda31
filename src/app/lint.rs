//! `kdrill lint`: validates a producer configuration and explains it for a given load.
//!
//! The file is parsed like a scenario's `config-file`, so errors and notes match the client's.

mod java;
mod rdkafka;
mod retries;
mod review;
mod risk;

use std::path::PathBuf;

use clap::{Args, ValueEnum};
use serde::Serialize;

use super::options::client_file::{ClientFileOptions, rate, value_bytes};
use super::options::{Defaulted, DefaultedParser};
use super::{print, refuse, rendered};
use crate::explain::client::Configured;
use crate::import::config::{Change, Notation, Position, Selection};
use crate::kafka::settings::{Acks, TopicSettings};
use crate::os::{Exit, is_scenario};
use crate::remedy::Remedy;
use crate::remedy::typical::Typical;
use crate::scenario::{ProducerFile, open_producer_file};
use crate::text::number::{bytes, seconds};
use crate::text::strings::{escaped, listed};

use review::Review;
use risk::Risk;

/// Validate a producer configuration, and explain its guarantees.
#[derive(Args)]
#[command(
    after_help = "Exit codes: 0 no risk to data, 1 a risk to data, 2 invalid usage or \
    configuration, 3 the file leaves a decisive setting open."
)]
pub(crate) struct LintArgs {
    /// Properties, YAML, JSON, an env file, Python or a client's log; - is standard input.
    #[arg(value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    client: ClientFileOptions,
    /// Records per second, such as 500 or 10k.
    #[arg(long, value_name = "N", default_value = "10000", value_parser = DefaultedParser(rate))]
    rate: Defaulted<u64>,
    /// Size of a record's value, such as 200 or 1KiB.
    #[arg(long, value_name = "BYTES", default_value = "1024")]
    #[arg(value_parser = DefaultedParser(value_bytes))]
    value_bytes: Defaulted<u32>,
    /// Number of partitions that the producer writes to.
    #[arg(long, value_name = "N", default_value_t = 12, value_parser = clap::value_parser!(u32).range(1..))]
    partitions: u32,
    /// Accept these risks as deliberate choices.
    #[arg(long, value_name = "RISK", value_delimiter = ',')]
    allow: Vec<Risk>,
    /// Also fail for a risk that rests on the default of --rate or --value-bytes.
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
    /// How records can be lost, rejected, duplicated or reordered because of it.
    #[serde(rename = "kinds", skip_serializing_if = "Vec::is_empty")]
    risks: Vec<Risk>,
    /// The settings that remove those risks.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    changes: Vec<Change>,
    /// The flag whose default the risks rest on.
    #[serde(skip)]
    assumed: Option<&'static str>,
}

/// The producer under review.
#[derive(Clone, Copy)]
struct Client<'a> {
    configured: Configured<'a>,
    notation: &'a Notation,
}

impl LintArgs {
    /// Prints the risks to data and the settings that the client silently changes, explains the
    /// rest, and ends with notes on how the file was read.
    pub(crate) fn run(&self) -> Result<Exit, Exit> {
        let selection = self.client.selection();
        if is_scenario(&self.file) && selection.section.is_none() {
            let file = escaped(&self.file.to_string_lossy());
            let command = format!("kdrill check {}", shell_words::quote(&file));
            return Err(refuse(format!(
                "error: {file} is a scenario; `{command}` checks it"
            )));
        }

        let file = self.open(&selection)?;
        let mut others = Vec::new();
        if selection.section.is_none() {
            for name in file.imported.sections.iter().skip(1) {
                let selection = Selection {
                    section: Some(name.clone()),
                    ..selection.clone()
                };
                others.push((name.as_str(), self.open(&selection)?));
            }
        }

        let review = Review::of(&file, &others, self);
        let text = match self.format {
            Format::Text => review.text(),
            Format::Json => review.json(),
        };
        Ok(review.exit().merge(print(&text)))
    }

    fn open(&self, selection: &Selection) -> Result<ProducerFile, Exit> {
        let version = self.client.version.as_deref();
        open_producer_file(&self.file, selection, version).map_err(|it| refuse(rendered(&it)))
    }
}

fn meaning(topic: &'static str, text: String) -> Meaning {
    Meaning {
        topic,
        text,
        risks: Vec::new(),
        changes: Vec::new(),
        assumed: None,
    }
}

/// A paragraph with the label of its risk.
fn risk(kind: Risk, text: String) -> Meaning {
    Meaning {
        risks: vec![kind],
        ..meaning(kind.into(), text)
    }
}

impl Meaning {
    /// Adds those of the `wanted` settings that the client needs and takes, as its file would have
    /// them.
    fn advising(self, wanted: &[Typical<'_>], client: Client<'_>) -> Self {
        let library = client.configured.library;
        let fitted = client.configured.fit(wanted).unwrap_or_default();
        let changes = fitted.iter().filter_map(|setting| {
            let (name, value) = setting.split_once('=')?;
            let key = library.key(name)?;
            Some(client.notation.change(library.component(), &key, value))
        });
        self.changing(changes.collect())
    }

    fn changing(mut self, changes: Vec<Change>) -> Self {
        self.changes = changes;

        let all: Vec<_> = self.changes.iter().map(instruction).collect();
        let all: Vec<_> = all.iter().map(String::as_str).collect();
        if !all.is_empty() {
            self.text = format!("{} Set {}.", self.text, listed(&all, "and"));
        }
        self
    }
}

fn instruction(change: &Change) -> String {
    let text = escaped(&change.text);
    let (relation, line, in_profile) = match change.position {
        Position::Anywhere => return format!("`{text}` (new)"),
        Position::TopLevel => return format!("`{text}` (new, at the top level)"),
        Position::Instead { line, in_profile } => ("in", line, in_profile),
        Position::Beside { line, in_profile } => ("new, beside", line, in_profile),
    };
    let file = if in_profile {
        " of the profile's file"
    } else {
        ""
    };
    format!("`{text}` ({relation} line {line}{file})")
}

/// What acknowledgements and retries guarantee. Anything but idempotence has `risks`, since that
/// needs `acks=all`.
fn guarantees(text: String, risks: Vec<Risk>, client: Client<'_>) -> Meaning {
    let mut meaning = Meaning {
        risks,
        ..meaning("guarantees", text)
    };
    if meaning.risks.is_empty() {
        return meaning;
    }
    if client
        .configured
        .library
        .key("enable.idempotence")
        .is_none()
    {
        meaning.text = format!("{} {}", meaning.text, Remedy::UpgradeClient.plain_advice());
    }
    meaning.advising(&Remedy::Idempotence.settings(), client)
}

/// The risks of a producer that is not idempotent. `acks` is `None` if brokers refuse its value.
fn without_idempotence(acks: Option<Acks>, retries: u32) -> Vec<Risk> {
    match (acks, retries) {
        (Some(Acks::All), 0) => vec![Risk::Retries],
        (Some(Acks::All), _) => vec![Risk::Duplicates],
        (Some(Acks::Leader), 1..) => vec![Risk::Loss, Risk::Duplicates],
        _ => vec![Risk::Loss],
    }
}

/// The size limits that a record of `record_bytes` meets. `key` names the client's own `limit`.
fn record_size(
    record_bytes: u32,
    (key, limit): (&str, u32),
    client: Client<'_>,
    args: &LintArgs,
) -> Option<Meaning> {
    let broker_limit = TopicSettings::defaults().max_message_bytes;
    let [record, own, default] = [record_bytes, limit, broker_limit].map(|it| bytes(it.into()));
    let of_topic = format!("the topic's max.message.bytes, which is {default} by default");

    let text = match (limit < record_bytes, broker_limit < record_bytes) {
        (true, true) => format!(
            "the client rejects every record of {record}, because {key} is {own}. Raise that, and \
             also {of_topic}."
        ),
        (true, false) => {
            format!("the client rejects every record of {record}, because {key} is {own}.")
        }
        (false, true) => format!(
            "a broker rejects every record of {record}, after any compression, unless you raise \
             {of_topic}."
        ),
        (false, false) => {
            let text = format!("{key} is {own}, but a broker rejects a batch above {of_topic}.");
            return (broker_limit < limit).then(|| meaning("size", text));
        }
    };

    let found = Meaning {
        assumed: (!args.value_bytes.is_given).then_some("--value-bytes"),
        ..risk(Risk::Size, text)
    };
    let enough = (record_bytes + 1).next_power_of_two().to_string();
    let wanted = (limit < record_bytes).then(|| Typical::exactly("max.request.size", &enough));
    Some(found.advising(wanted.as_slice(), client))
}

/// Formats a configured timeout.
fn span(milliseconds: u64) -> String {
    if milliseconds >= u64::MAX / 2 {
        return "unlimited".to_owned();
    }
    seconds(milliseconds as f64 / 1e3)
}
