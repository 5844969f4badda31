//! The result of `kdrill lint`, as text and as JSON.

use serde::Serialize;
use serde_json::json;

use super::{LintArgs, Meaning, java, meaning, rdkafka};
use crate::explain::client::{Configured, Library};
use crate::kafka::config::catalog::Component;
use crate::os::Exit;
use crate::scenario::ProducerFile;
use crate::sim::config::ClientConfig;
use crate::text::strings::{append, escaped, escaped_json};
use crate::text::wrap::labelled;

/// The columns of a paragraph, to the right of its label.
const TEXT_COLUMNS: std::ops::Range<usize> = 13..99;
/// The settings that decide whether there is a risk, by their Java names.
const DECISIVE_KEYS: [&str; 5] = [
    "acks",
    "enable.idempotence",
    "retries",
    "max.in.flight.requests.per.connection",
    "delivery.timeout.ms",
];

#[derive(Serialize)]
pub(super) struct Review<'a> {
    format: u32,
    file: String,
    client: String,
    records_per_second: u64,
    value_bytes: u32,
    partitions: u32,
    risks: Vec<Meaning>,
    /// The decisive settings whose values are placeholders that the file does not resolve.
    undecided: Vec<&'a str>,
    /// Whether the file has several keys that only a consumer reads, and none of a producer's.
    is_for_consumer: bool,
    /// The rendered notes on settings that the client changes, ignores or warns of.
    warnings: &'a [String],
    explanations: Vec<Meaning>,
    /// The rendered notes on how the file was read.
    notes: &'a [String],
}

impl<'a> Review<'a> {
    pub(super) fn of(file: &'a ProducerFile, args: &LintArgs) -> Self {
        let configured = Configured {
            library: Library::of(&file.client, file.imported.python),
            given: &file.imported.pairs(),
        };
        let meanings = match &file.client {
            ClientConfig::Java(settings) => {
                java::meanings(settings, file.imported.python, configured, args)
            }
            ClientConfig::Rdkafka(settings) => rdkafka::meanings(settings, configured, args),
        };
        let meanings = meanings.into_iter().chain([origin(file)]);
        let (risks, explanations) = meanings.partition(|it| it.is_risk);

        let (warnings, notes) = file.notes.split_at(file.warnings);
        let unknown = file.imported.unknown.iter().map(String::as_str);
        Self {
            format: 1,
            file: args.file.to_string_lossy().into_owned(),
            client: file.client_name(),
            records_per_second: args.rate,
            value_bytes: args.value_bytes,
            partitions: args.partitions,
            risks,
            undecided: unknown.filter(|it| is_decisive(it)).collect(),
            is_for_consumer: file.imported.is_for_consumer(),
            warnings,
            explanations,
            notes,
        }
    }

    /// The exit code with `--strict`.
    pub(super) const fn exit(&self) -> Exit {
        if self.is_for_consumer {
            Exit::Inconclusive
        } else if !self.risks.is_empty() {
            Exit::Failed
        } else if !self.undecided.is_empty() {
            Exit::Inconclusive
        } else {
            Exit::Held
        }
    }

    pub(super) fn json(&self) -> String {
        let text = format!("{:#}", json!(self));
        text.lines().map(|it| escaped_json(it) + "\n").collect()
    }

    pub(super) fn text(&self) -> String {
        let mut text = format!(
            "{} with {}, for {} records/s with values of {} bytes to {} partitions:\n\n",
            escaped(&self.file),
            self.client,
            self.records_per_second,
            self.value_bytes,
            self.partitions,
        );
        let write = |text: &mut String, meanings: &[Meaning]| {
            for meaning in meanings {
                labelled(text, meaning.topic, TEXT_COLUMNS, &meaning.text);
            }
        };

        let count = match self.exit() {
            Exit::Held => "none in these settings".to_owned(),
            Exit::Inconclusive => "unknown".to_owned(),
            _ => self.risks.len().to_string(),
        };
        append(&mut text, format_args!("Risks to data: {count}\n"));
        if self.is_for_consumer {
            let why = "this seems to be a consumer's file. Everything below describes a producer \
                       with default settings.";
            labelled(&mut text, "undecided", TEXT_COLUMNS, why);
        }
        write(&mut text, &self.risks);
        if !self.undecided.is_empty() {
            let keys = self.undecided.join(", ");
            let why =
                format!("the file does not give the value of {keys}, so the default is used.");
            labelled(&mut text, "undecided", TEXT_COLUMNS, &why);
        }
        for warning in self.warnings {
            append(&mut text, format_args!("\n{}\n", warning.trim_end()));
        }

        text.push_str("\nBehaviour\n");
        write(&mut text, &self.explanations);
        if !self.notes.is_empty() {
            text.push('\n');
        }
        for note in self.notes {
            append(&mut text, format_args!("{}\n", note.trim_end()));
        }
        text
    }
}

/// librdkafka has all these keys too, and further aliases of them.
fn is_decisive(key: &str) -> bool {
    let property = |name| Component::Librdkafka.find(name).map(|it| it.name);
    DECISIVE_KEYS
        .iter()
        .any(|&it| property(it) == property(key))
}

/// The paragraph that tells the file's own settings from the defaults.
fn origin(file: &ProducerFile) -> Meaning {
    let imported = &file.imported;
    let own = imported
        .settings
        .iter()
        .filter(|it| it.entry.is_some() && imported.component.simulates(&it.key));
    let own: Vec<_> = own
        .map(|it| escaped(&format!("{}={}", it.key, it.value)))
        .collect();
    let sets = if own.is_empty() {
        "no simulated key, so every value above is a default".to_owned()
    } else {
        format!("{}. All other values above are defaults", own.join(", "))
    };
    meaning(
        "file",
        format!("read as {}. It sets {sets}.", imported.format),
    )
}
