//! `kdrill explain`: recognizes Kafka errors and symptoms in a report, stack trace or log, and
//! lists their likely causes.

mod input;
mod offer;
mod prompt;
mod text;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::atomic::AtomicBool;

use clap::{Args, ValueEnum};
use serde::Serialize;

use super::options::client_file::ClientFileOptions;
use super::{print, refuse, rendered, symptoms};
use crate::explain::client::Library;
use crate::explain::{self, Diagnosis, Settings, Symptom};
use crate::import::config::{Imported, Selection};
use crate::kafka::config::catalog::Component;
use crate::kafka::version::KafkaVersion;
use crate::os::Exit;
use crate::os::input::FileKind;
use crate::os::progress::loading;
use crate::scenario::open_producer_file;
use crate::secrets;
use crate::sim::config::ClientConfig;
use crate::text::strings::{escaped_json, escaped_lines};

use input::Input;
use offer::Offer;

/// Find the likely causes of an error message, log or symptom.
#[derive(Args)]
#[command(after_help = "Exit codes: 0 recognized, 1 not recognized, 2 invalid usage or input.")]
pub(crate) struct ExplainArgs {
    /// The message or symptom, or files that contain it; - is standard input.
    #[arg(value_name = "MESSAGE|FILE", allow_negative_numbers = true)]
    input: Vec<String>,
    /// The client's configuration, in any format that `lint` reads, to narrow the causes.
    #[arg(long, value_name = "FILE")]
    properties: Option<PathBuf>,
    /// Explain every error and symptom found, not only the first ones.
    #[arg(long)]
    all: bool,
    /// Output format.
    #[arg(long, value_name = "FORMAT", value_enum, default_value_t = Format::Text)]
    format: Format,
    #[command(flatten, next_help_heading = "Reading --properties")]
    client: ClientFileOptions,
}

#[derive(Clone, Copy, ValueEnum)]
enum Format {
    /// Human-readable text.
    Text,
    /// Machine-readable JSON, with every error.
    Json,
}

#[derive(Serialize)]
struct Explanation {
    recognized: bool,
    /// Whether the whole input is a symptom's identifier, so that the symptom is no guess.
    #[serde(skip)]
    is_identifier: bool,
    /// The recognized errors and symptoms, with the root error first.
    errors: Vec<Diagnosis>,
    /// Symptoms that also match, and are not explained.
    other_symptoms: Vec<Symptom>,
    /// How the configuration file was read.
    notes: Vec<String>,
}

impl ExplainArgs {
    pub(crate) fn run(&self) -> Result<ExitCode, Exit> {
        let (exit, offer) = self.explain()?;
        prompt::choose(offer, exit)
    }

    /// Prints the explanation. Text output also yields the scenarios to offer.
    fn explain(&self) -> Result<(Exit, Option<Offer>), Exit> {
        let stdin = Path::new("-");
        if self.properties.as_deref() == Some(stdin) && self.input.iter().all(|it| it == "-") {
            return Err(refuse(
                "error: standard input cannot hold both the message and --properties",
            ));
        }
        let mut input = Input::read(&self.input).map_err(refuse)?;
        let mut notes = Vec::new();
        let (settings, file) = match &self.properties {
            Some(path) => (self.settings(path, &mut notes)?, text_of(path)),
            None => (Vec::new(), String::new()),
        };
        let text = std::mem::take(&mut input.text);
        let is_identifier = explain::symptom_title(text.trim()).is_some();
        let symptoms_max = if self.all { usize::MAX } else { 1 };
        let scan = move || explain::recognize(&text, symptoms_max);
        let mut found =
            loading("the log", &AtomicBool::new(false), scan).ok_or(Exit::Interrupted)?;
        for finding in &mut found.detections {
            finding.add_platforms_of(&file);
        }
        let is_read = self.properties.is_none() || !settings.is_empty();
        let mut errors = Diagnosis::all(&found.detections, is_read.then_some(&settings));
        for error in &mut errors {
            (error.file, error.line) = input.locate(error.line);
        }
        let explanation = Explanation {
            recognized: !errors.is_empty(),
            is_identifier,
            errors,
            other_symptoms: found.others,
            notes,
        };
        let text = match self.format {
            Format::Text if explanation.recognized => {
                escaped_lines(&text::explanation(&explanation, self.all))
            }
            Format::Text => symptoms::not_recognized(&self.input, &explanation.other_symptoms),
            Format::Json => {
                let json = serde_json::to_string_pretty(&explanation).unwrap_or_default();
                json.lines().map(|it| escaped_json(it) + "\n").collect()
            }
        };
        let exit = if explanation.recognized {
            Exit::Held
        } else {
            Exit::Failed
        };
        let exit = exit.merge(print(&text));
        let is_offered = exit == Exit::Held && matches!(self.format, Format::Text);
        let first = explanation.errors.first().filter(|_| is_offered);
        Ok((exit, first.and_then(|it| Offer::new(it, settings))))
    }

    /// The producer and the consumer that a file configures. It must have at least one, unless it
    /// is for a client whose settings cannot be imported.
    fn settings(&self, path: &Path, notes: &mut Vec<String>) -> Result<Vec<Settings>, Exit> {
        let selection = self.client.selection();
        let as_consumer = Selection {
            role: Component::Consumer,
            client: None,
            ..selection.clone()
        };
        let consumer = Imported::open(path, &as_consumer);
        let mut all = Vec::from_iter(consumer.as_ref().map(|it| {
            given(
                it,
                Library::JavaConsumer(it.version.unwrap_or(KafkaVersion::DEFAULT)),
            )
        }));
        let is_producer = Imported::open(path, &selection).is_some();
        if !is_producer && let Some(client) = explain::unread_client(&text_of(path)) {
            notes.push(format!("it is for {client}, whose settings are not read"));
            return Ok(Vec::new());
        }
        let (client, imported) = match consumer {
            Some(consumer) if !is_producer => ("a consumer".to_owned(), consumer),
            _ => {
                let file = open_producer_file(path, &selection, self.client.version.as_deref())
                    .map_err(|problems| refuse(rendered(&problems)))?;
                let library = Library::of(&file.client, file.imported.python);
                all.push(effective(given(&file.imported, library), &file.client));
                (file.client_name(), file.imported)
            }
        };
        notes.push(format!(
            "read as {}, for {client}; unset keys have their defaults",
            imported.format
        ));
        notes.extend(imported.notes);
        Ok(all)
    }
}

/// Empty if the file cannot be read, which importing it reports.
fn text_of(path: &Path) -> String {
    crate::os::input::read(path, FileKind::Import).unwrap_or_default()
}

fn given(imported: &Imported, library: Library) -> Settings {
    let settings = imported.settings.iter().chain(&imported.topic_settings);
    Settings {
        library,
        given: imported.pairs(),
        component: imported.component,
        version: imported.version.unwrap_or(KafkaVersion::DEFAULT),
        pairs: settings
            .map(|it| (it.key.clone(), secrets::masked(&it.value)))
            .collect(),
    }
}

/// Adds the values that a producer derives from its other settings.
fn effective(mut settings: Settings, client: &ClientConfig) -> Settings {
    let (timeout_ms, is_idempotent) = match client {
        ClientConfig::Java(it) => {
            settings.version = it.version;
            (it.delivery_timeout_ms, it.idempotence)
        }
        ClientConfig::Rdkafka(it) => (it.message_timeout_ms.unwrap_or(0), it.idempotence.is_on()),
    };
    settings.pairs.extend([
        ("delivery.timeout.ms".to_owned(), timeout_ms.to_string()),
        ("enable.idempotence".to_owned(), is_idempotent.to_string()),
    ]);
    settings
}
