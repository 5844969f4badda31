//! `kdrill lint`: validates a producer configuration and explains it for a given load.
//!
//! The file is parsed like a scenario's `config-file`, so errors and notes match the client's.

mod compat;
mod java;
mod rdkafka;
mod retries;

use crate::app::import_options::LintOptions;
use crate::app::{catalog, refuse, rendered};
use crate::explain::client::{Configured, Library};
use crate::os::Exit;
use crate::scenario::check::is_scenario;
use crate::scenario::{ProducerFile, open_producer_file};
use crate::sim::config::ClientConfig;
use crate::text::number::{bytes, seconds};
use crate::text::strings::{append, escaped};
use crate::text::wrap::labelled;

pub use compat::{Request, run};

/// One paragraph of the explanation.
struct Meaning {
    /// The label, in a word or two.
    topic: &'static str,
    text: String,
}

/// The columns of a paragraph, to the right of its label.
const TEXT_COLUMNS: std::ops::Range<usize> = 13..99;

/// Prints the settings that the client refuses or silently changes, explains the rest, and ends
/// with notes on how the file was read.
pub fn explain(options: &LintOptions) -> Exit {
    if is_scenario(&options.file) && options.client.selection().section.is_none() {
        let file = escaped(&options.file.to_string_lossy());
        let command = format!("kdrill check {}", shell_words::quote(&file));
        return refuse(format!(
            "error: {file} is a scenario; `{command}` checks it"
        ));
    }

    match open_producer_file(
        &options.file,
        &options.client.selection(),
        options.client.version.as_deref(),
    ) {
        Ok(file) => catalog::print(&text(&file, options)),
        Err(problems) => refuse(rendered(&problems)),
    }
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

fn text(file: &ProducerFile, options: &LintOptions) -> String {
    let client = file.client_name();
    let configured = Configured {
        library: Library::of(&file.client, file.imported.python),
        given: &file.imported.pairs(),
    };
    let meanings = match &file.client {
        ClientConfig::Java(settings) => {
            java::meanings(settings, file.imported.python, configured, options)
        }
        ClientConfig::Rdkafka(settings) => rdkafka::meanings(settings, configured, options),
    };
    let mut text = String::new();
    let (warnings, notes) = file.notes.split_at(file.warnings);
    for note in warnings {
        text.push_str(note.trim_end());
        text.push_str("\n\n");
    }
    append(
        &mut text,
        format_args!(
            "{} with {client}, for {} records/s with values of {} bytes to {} partitions:\n\n",
            escaped(&options.file.to_string_lossy()),
            options.rate,
            options.value_bytes,
            options.partitions,
        ),
    );
    for meaning in meanings.into_iter().chain([origin(file)]) {
        labelled(&mut text, meaning.topic, TEXT_COLUMNS, &meaning.text);
    }
    if !notes.is_empty() {
        text.push('\n');
    }
    for note in notes {
        append(&mut text, format_args!("{}\n", note.trim_end()));
    }
    text
}

fn meaning(topic: &'static str, text: String) -> Meaning {
    Meaning { topic, text }
}

/// Formats a configured timeout.
fn span(milliseconds: u64) -> String {
    if milliseconds >= u64::MAX / 2 {
        return "unlimited".to_owned();
    }
    seconds(milliseconds as f64 / 1e3)
}
