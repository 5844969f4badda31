//! The result of `kdrill lint`, as text and as JSON.

use clap::ValueEnum;
use serde::Serialize;
use serde_json::json;

use super::{Client, LintArgs, Meaning, Risk, java, meaning, rdkafka};
use crate::compact::push_new;
use crate::explain::client::{Configured, Library};
use crate::os::Exit;
use crate::scenario::ProducerFile;
use crate::sim::config::ClientConfig;
use crate::text::strings::{append, escaped, escaped_json};
use crate::text::wrap::labelled;

/// The columns of a paragraph, to the right of its label.
const TEXT_COLUMNS: std::ops::Range<usize> = 13..99;

#[derive(Serialize)]
pub(super) struct Review<'a> {
    format: u32,
    file: String,
    client: String,
    records_per_second: u64,
    value_bytes: u32,
    partitions: u32,
    #[serde(flatten)]
    findings: Findings<'a>,
    /// The file's other producers.
    other_sections: Vec<OtherSection<'a>>,
    /// The rendered notes on settings that the client changes, ignores or warns of.
    warnings: &'a [String],
    explanations: Vec<Meaning>,
    /// The rendered notes on how the file was read.
    notes: &'a [String],
}

#[derive(Serialize)]
struct OtherSection<'a> {
    section: &'a str,
    #[serde(flatten)]
    findings: Findings<'a>,
}

/// What speaks against one producer.
#[derive(Default, Serialize)]
struct Findings<'a> {
    risks: Vec<Meaning>,
    /// The risks that rest on an assumed load.
    advice: Vec<Meaning>,
    /// The risks that `--allow` accepts.
    allowed: Vec<Meaning>,
    /// The decisive settings whose values are placeholders that the file does not resolve.
    undecided: Vec<&'a str>,
    /// Whether the file has several keys that only a consumer reads, and none of a producer's.
    is_for_consumer: bool,
}

impl<'a> Findings<'a> {
    /// Also returns the paragraphs that are no finding.
    fn of(file: &'a ProducerFile, args: &LintArgs) -> (Self, Vec<Meaning>) {
        let imported = &file.imported;
        let is_forbidden = |risk: &Risk| !args.allow.contains(risk);
        let forbidden = Risk::value_variants().iter().copied().filter(is_forbidden);
        let unknown = imported.unknown.iter().map(String::as_str);
        let undecided = unknown.filter(|key| forbidden.clone().any(|it| it.depends_on(key)));
        let mut findings = Self {
            is_for_consumer: imported.is_for_consumer(),
            ..Self::default()
        };
        undecided.for_each(|key| push_new(&mut findings.undecided, key));

        let mut others = Vec::new();
        for mut meaning in meanings(file, args) {
            meaning.risks.retain(|it| !it.is_open(imported));
            if meaning.risks.is_empty() {
                others.push(meaning);
            } else if !meaning.risks.iter().any(is_forbidden) {
                findings.allowed.push(meaning);
            } else if meaning.assumed.is_some() && !args.is_strict {
                findings.advice.push(meaning);
            } else {
                findings.risks.push(meaning);
            }
        }
        (findings, others)
    }

    const fn exit(&self) -> Exit {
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

    /// `place` follows the first heading.
    fn write(&self, text: &mut String, place: &str) {
        let count = match self.exit() {
            Exit::Held if self.allowed.is_empty() => "none in these settings".to_owned(),
            Exit::Held => "only those allowed".to_owned(),
            Exit::Inconclusive => "unknown".to_owned(),
            _ => self.risks.len().to_string(),
        };
        append(text, format_args!("Risks to data{place}: {count}\n"));
        if self.is_for_consumer {
            let why = "this seems to be a consumer's file. Everything below describes a producer \
                       with default settings.";
            labelled(text, "undecided", TEXT_COLUMNS, why);
        }
        for risk in &self.risks {
            let names: Vec<&str> = risk.risks.iter().map(Into::into).collect();
            let choice = format!("If that is deliberate, add --allow {}.", names.join(","));
            labelled(text, risk.topic, TEXT_COLUMNS, &risk.text);
            labelled(text, "", TEXT_COLUMNS, &choice);
        }
        if !self.undecided.is_empty() {
            let keys = self.undecided.join(", ");
            let why =
                format!("the file does not give the value of {keys}, so the default is used.");
            labelled(text, "undecided", TEXT_COLUMNS, &why);
        }

        for advice in &self.advice {
            let flag = advice.assumed.unwrap_or_default();
            append(text, format_args!("\nAdvice, since {flag} is assumed\n"));
            labelled(text, advice.topic, TEXT_COLUMNS, &advice.text);
        }
        write_section(text, "Allowed", &self.allowed);
    }
}

impl<'a> Review<'a> {
    /// `others` are the further producers of the same file, by name.
    pub(super) fn of(
        file: &'a ProducerFile,
        others: &'a [(&'a str, ProducerFile)],
        args: &LintArgs,
    ) -> Self {
        let (findings, mut explanations) = Findings::of(file, args);
        explanations.push(origin(file));
        let others = others.iter().map(|(section, file)| OtherSection {
            section,
            findings: Findings::of(file, args).0,
        });

        let (warnings, notes) = file.notes.split_at(file.warnings);
        Self {
            format: 1,
            file: args.file.to_string_lossy().into_owned(),
            client: file.client_name(),
            records_per_second: args.rate.value,
            value_bytes: args.value_bytes.value,
            partitions: args.partitions,
            findings,
            other_sections: others.filter(|it| !it.findings.is_for_consumer).collect(),
            warnings,
            explanations,
            notes,
        }
    }

    pub(super) fn exit(&self) -> Exit {
        let others = self.other_sections.iter().map(|it| it.findings.exit());
        others.fold(self.findings.exit(), Exit::merge)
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
        self.findings.write(&mut text, "");
        for other in &self.other_sections {
            text.push('\n');
            let place = format!(" in section `{}`", escaped(other.section));
            other.findings.write(&mut text, &place);
        }
        for warning in self.warnings {
            append(&mut text, format_args!("\n{}\n", warning.trim_end()));
        }

        write_section(&mut text, "Behaviour", &self.explanations);
        if !self.notes.is_empty() {
            text.push('\n');
        }
        for note in self.notes {
            append(&mut text, format_args!("{}\n", note.trim_end()));
        }
        text
    }
}

fn meanings(file: &ProducerFile, args: &LintArgs) -> Vec<Meaning> {
    let python = file.imported.python;
    let client = Client {
        configured: Configured {
            library: Library::of(&file.client, python),
            given: &file.imported.pairs(),
        },
        notation: &file.imported.notation,
    };
    match &file.client {
        ClientConfig::Java(settings) => java::meanings(settings, python, client, args),
        ClientConfig::Rdkafka(settings) => rdkafka::meanings(settings, client, args),
    }
}

fn write_section(text: &mut String, heading: &str, meanings: &[Meaning]) {
    if !meanings.is_empty() {
        append(text, format_args!("\n{heading}\n"));
    }
    for meaning in meanings {
        labelled(text, meaning.topic, TEXT_COLUMNS, &meaning.text);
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
