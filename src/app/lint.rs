//! `kdrill lint`: validates a producer configuration and explains it for a given load.
//!
//! The file is parsed like a scenario's `config-file`, so errors and notes match the client's.

mod java;
mod rdkafka;
mod retries;
mod review;

use serde::Serialize;

use crate::app::options::client_file::{LintFormat, LintOptions};
use crate::app::{catalog, refuse, rendered};
use crate::explain::client::Configured;
use crate::kafka::settings::TopicSettings;
use crate::os::Exit;
use crate::remedy::Remedy;
use crate::scenario::check::is_scenario;
use crate::scenario::open_producer_file;
use crate::text::number::{bytes, seconds};
use crate::text::strings::escaped;

use review::Review;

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

/// Prints the risks to data and the settings that the client silently changes, explains the rest,
/// and ends with notes on how the file was read.
pub fn explain(options: &LintOptions) -> Exit {
    if is_scenario(&options.file) && options.client.selection().section.is_none() {
        let file = escaped(&options.file.to_string_lossy());
        let command = format!("kdrill check {}", shell_words::quote(&file));
        return refuse(format!(
            "error: {file} is a scenario; `{command}` checks it"
        ));
    }

    let version = options.client.version.as_deref();
    let file = match open_producer_file(&options.file, &options.client.selection(), version) {
        Ok(file) => file,
        Err(problems) => return refuse(rendered(&problems)),
    };
    let review = Review::of(&file, options);
    let text = match options.format {
        LintFormat::Text => review.text(),
        LintFormat::Json => review.json(),
    };
    let exit = if options.is_strict {
        review.exit()
    } else {
        Exit::Held
    };
    exit.merge(catalog::print(&text))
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
