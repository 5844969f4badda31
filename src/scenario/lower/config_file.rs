//! Imports real client and broker configuration files, for a scenario's `config-file` key and for
//! `kdrill lint` and `kdrill new`.
//!
//! Diagnostics never point into the file itself. They point into a copy that holds only the
//! settings that were read, on their original lines and with secrets masked.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::compact::{Sort, push_new};
use crate::import::config::{self, Imported, Selection};
use crate::import::document::Entry;
use crate::insight::verdict::caveat::{Caveat, CaveatKind};
use crate::kafka::config::catalog::Component;
use crate::kafka::config::{Note, NoteKind, java, nearest, rdkafka};
use crate::kafka::rdkafka_version::RdkafkaVersion;
use crate::kafka::version::KafkaVersion;
use crate::os::input::FileKind;
use crate::scenario::problem::{Diagnostics, Paint, Problem, Problems};
use crate::scenario::read::Fields;
use crate::scenario::render;
use crate::scenario::shape::CONFIG_KEYS_MAX;
use crate::scenario::sources::{Location, Sources};
use crate::scenario::tree::{Node, SourceId, Span};
use crate::sim::config::ClientConfig;
use crate::sim::time::SimTime;
use crate::text::strings::{escaped, listed};

use super::World;
use super::settings::{Setting, Settings};

/// Adds the settings of a table's `config-file`, if it has one.
pub(super) fn import(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    selection: &Selection,
    settings: &mut Settings,
) -> Option<Imported> {
    let path = fields.text("config-file")?;
    let span = fields.span_of("config-file");
    let option = |name| fields.text(name).map(str::to_owned);
    let selection = Selection {
        format: option("config-format"),
        profile: option("config-profile"),
        section: option("config-section"),
        ..selection.clone()
    };
    let source = world
        .sources
        .follow(world.home(span), path, FileKind::Import);
    let imported = source
        .and_then(|source| read(world.sources, source, &selection, settings))
        .map_err(|problem| world.problem(problem.at(span, "")))
        .ok()?;
    let is_expected = imported.format == "properties"
        && imported.component == selection.client.unwrap_or(selection.role);
    let client = if imported.component == Component::Librdkafka {
        ", for librdkafka"
    } else {
        ""
    };
    let about = |note: &String| Problem::new(format!("{path}: {note}"));
    let summary = format!("read as {}{client}", imported.format);
    let summary = (!is_expected).then(|| about(&summary).routine());
    // Not an error, because stored scenarios may have such a client.
    if let Some(why) = &imported.refusal {
        world
            .diagnostics
            .note(about(&format!("the real client DOES NOT START: {why}")));
    }
    for note in summary.into_iter().chain(imported.notes.iter().map(about)) {
        world.diagnostics.note(note);
    }
    if let Some(caveat) = caveat(path, &imported, fields) {
        push_new(&mut world.file_caveats, caveat);
    }
    let keys = imported.settings.iter().map(|it| it.key.clone());
    settings.without_effect = keys
        .filter(|key| !imported.component.simulates(key))
        .collect();
    Some(imported)
}

/// The caveat for a file whose settings the run does not test, unless the table sets them itself.
fn caveat(path: &str, imported: &Imported, fields: &Fields<'_>) -> Option<Caveat> {
    let inline = fields.node("config").and_then(Node::as_table);
    let is_open = |key: &&str| {
        let is_inline = inline.is_some_and(|table| table.entry(key).is_some());
        let has_stand_in = imported.settings.iter().any(|it| it.key == *key);
        imported.component.needs_value(key) && !is_inline && !has_stand_in
    };
    let unknown = imported.unknown.iter().map(String::as_str);
    let open: Vec<_> = unknown.filter(is_open).collect();

    let (summary, detail) = match &imported.refusal {
        Some(why) => (format!("no client starts with {path}"), why.as_str()),
        None if open.is_empty() => return None,
        None => (
            format!("{path} gives no value for {}", listed(&open, "and")),
            "the run uses the default; give your value in the table's `config`",
        ),
    };
    Some(Caveat::new(CaveatKind::ConfigNotApplied, &summary, detail).decisive_from(SimTime::ZERO))
}

fn read(
    sources: &mut Sources,
    source: SourceId,
    selection: &Selection,
    settings: &mut Settings,
) -> Result<Imported, Problem> {
    let name = sources.path(source).to_owned();
    let text = sources.text(source).to_owned();
    let mut files = vec![source];
    let mut unreadable = None;
    let imported = config::read((&name, &text), selection, &mut |profile| {
        let Location::File(path) = sources.location(source) else {
            return None;
        };
        let file = sources
            .read(
                Location::File(profile_file(&path, profile)?),
                FileKind::Import,
            )
            .map_err(|problem| unreadable = Some(problem))
            .ok()?;
        files.push(file);
        Some((sources.path(file).to_owned(), sources.text(file).to_owned()))
    });
    unreadable.map_or(Ok(()), Err)?;
    let imported = imported.map_err(|why| Problem::new(format!("{name}: {why}")))?;
    if imported.settings.len() > CONFIG_KEYS_MAX {
        return Err(Problem::new(format!(
            "{name}: too many configuration keys (limit: {CONFIG_KEYS_MAX})"
        )));
    }
    let mut spans = vec![None; imported.settings.len()];
    for (index, file) in files.into_iter().enumerate() {
        sources.check_capacity()?;
        let entries = imported
            .settings
            .iter()
            .zip(&mut spans)
            .filter_map(|(it, span)| {
                Some((it.entry.as_ref().filter(|it| it.file == index)?, span))
            });
        add_masked_copy(sources, file, entries.collect());
    }
    for (setting, spans) in imported.settings.iter().zip(spans) {
        let key = setting.key.clone();
        let value = setting.value.clone();
        let (key_span, span) = spans.unwrap_or_else(|| {
            let span = Span::new(
                sources.give("the framework's default", format!("{key}={value}")),
                &(0..key.len()),
            );
            (span, span)
        });
        settings.put(Setting {
            key,
            value,
            key_span,
            span,
        });
    }
    Ok(imported)
}

/// `application-prod.yml` beside `application.yml`, or `appsettings.Production.json`.
fn profile_file(path: &Path, profile: &str) -> Option<PathBuf> {
    let stem = path
        .file_stem()
        .filter(|_| !profile.contains(['/', '\\']))?
        .display();
    let names = [
        ("-", "properties"),
        ("-", "yml"),
        ("-", "yaml"),
        (".", "json"),
    ]
    .map(|(separator, extension)| format!("{stem}{separator}{profile}.{extension}"));
    names
        .into_iter()
        .map(|name| path.with_file_name(name))
        .find(|path| path.is_file())
}

/// The spans of a key and of its whole setting.
type Places = Option<(Span, Span)>;

fn add_masked_copy(sources: &mut Sources, file: SourceId, mut entries: Vec<(&Entry, &mut Places)>) {
    entries.stable_sort_by_key(|(entry, _)| entry.line);
    let bare = |text: &str| text.replace([' ', '\t', '=', ':', '"', '\'', ','], "");
    let mut lines = sources.text(file).lines();
    let mut copy = String::new();
    let mut number = 0;
    let mut ranges = Vec::new();
    for (entry, _) in &entries {
        let original = entry
            .line
            .checked_sub(number + 1)
            .and_then(|skipped| lines.nth(skipped))
            .unwrap_or_default()
            .trim();
        if entry.line == number {
            copy.push_str("  ");
        }
        copy.extend((number.max(1)..entry.line).map(|_| '\n'));
        number = entry.line;
        let rebuilt = escaped(&format!("{}={}", entry.key, entry.value));
        // The user's own line is quoted if it holds nothing but this setting.
        let is_same =
            original.len() > entry.value.len() && bare(&rebuilt).ends_with(&bare(original));
        let line = if is_same { original } else { &rebuilt };
        let start = copy.len();
        let key_bytes = line.find(['=', ':', ' ']).unwrap_or(line.len());
        ranges.push((start..start + key_bytes, start..start + line.len()));
        copy.push_str(line);
    }
    let path = sources.path(file).to_owned();
    let copy = sources.give(&path, copy);
    for ((_, spans), (key, whole)) in entries.into_iter().zip(ranges) {
        *spans = Some((Span::new(copy, &key), Span::new(copy, &whole)));
    }
}

/// A producer's configuration file, validated as its client would.
pub(crate) struct ProducerFile {
    pub(crate) imported: Imported,
    pub(crate) client: ClientConfig,
    /// Rendered notes.
    pub(crate) notes: Vec<String>,
    /// How many of the first notes report a setting that the client changes, ignores or warns of.
    pub(crate) warnings: usize,
}

impl ProducerFile {
    pub(crate) fn version(&self) -> String {
        match &self.client {
            ClientConfig::Java(settings) => settings.version.to_string(),
            ClientConfig::Rdkafka(settings) => settings.version.to_string(),
        }
    }

    pub(crate) fn client_name(&self) -> String {
        if let Some(python) = self.imported.python {
            return format!("{python} (simulated by the Java client)");
        }
        match &self.client {
            ClientConfig::Java(settings) => format!("the Java client {}", settings.version),
            ClientConfig::Rdkafka(settings) => format!("librdkafka {}", settings.version),
        }
    }
}

impl Imported {
    /// Reads any client's file outside a scenario, without validating its values.
    pub(crate) fn open(path: &Path, selection: &Selection) -> Option<Self> {
        let mut sources = Sources::default();
        let source = sources.read(Location::File(path.to_owned()), FileKind::Import);
        let imported = read(
            &mut sources,
            source.ok()?,
            selection,
            &mut Settings::default(),
        );
        imported.ok()
    }
}

/// Reads a producer's file outside any scenario.
pub(crate) fn open_producer_file(
    path: &Path,
    selection: &Selection,
    version: Option<&str>,
) -> Result<ProducerFile, Problems> {
    let mut sources = Sources::default();
    let mut diagnostics = Diagnostics::default();
    let mut settings = Settings::default();
    let mut remarks = Vec::new();
    let read = sources
        .read(Location::File(path.to_owned()), FileKind::Import)
        .and_then(|source| {
            let imported = read(&mut sources, source, selection, &mut settings)?;
            let about = |text: &String| Problem::new(format!("{}: {text}", path.display()));
            if let Some(why) = &imported.refusal {
                return Err(about(why).hint("for another release, give --version"));
            }
            let (warnings, others) = imported.notes.split_at(imported.warnings);
            for note in warnings {
                diagnostics.note(about(note));
            }
            remarks.extend(others.iter().map(about));
            let version = version
                .map(str::parse::<KafkaVersion>)
                .transpose()
                .map_err(|error| Problem::new(error.to_string()))?;
            let unset = Span::new(
                sources.give("the client's defaults", String::new()),
                &(0..0),
            );
            let client = validate(
                imported.component,
                version
                    .filter(|_| !imported.takes_release(selection))
                    .or(imported.version),
                &settings,
                unset,
                (&mut diagnostics, &mut remarks),
            )?;
            Ok(client.map(|client| (imported, client)))
        });
    let read = read
        .map_err(|problem| diagnostics.problem(problem))
        .ok()
        .flatten();
    let sources = Arc::new(sources);
    let notes = diagnostics.finish(&sources)?;
    let (imported, client) = read.ok_or_else(|| Problems::unexplained(&sources))?;
    Ok(ProducerFile {
        imported,
        client,
        warnings: notes.len(),
        notes: notes
            .iter()
            .chain(&remarks)
            .map(|note| render::note(note, &sources, Paint::Plain))
            .collect(),
    })
}

/// Replaces the notes about harmless keys with one remark for each kind, and returns the others.
fn summarize(mut notes: Vec<Note>, client: Component, remarks: &mut Vec<Problem>) -> Vec<Note> {
    let kinds = [
        (NoteKind::Unknown, "unknown keys, ignored by the client"),
        (NoteKind::NotModelled, "accepted, but not simulated"),
    ];
    for (kind, text) in kinds {
        // An unknown key that resembles a known one is likely a mistake.
        let is_harmless = |note: &mut Note| match note.kind {
            other if other != kind => false,
            NoteKind::Unknown => nearest(&note.key, client.keys().map(|it| it.1)).is_none(),
            _ => !client.simulates(&note.key),
        };
        let keys: Vec<_> = notes.extract_if(.., is_harmless).map(|it| it.key).collect();
        if !keys.is_empty() {
            remarks.push(Problem::new(format!("{text}: {}", keys.join(", "))));
        }
    }
    notes
}

fn validate(
    component: Component,
    version: Option<KafkaVersion>,
    settings: &Settings,
    unset: Span,
    (diagnostics, remarks): (&mut Diagnostics, &mut Vec<Problem>),
) -> Result<Option<ClientConfig>, Problem> {
    if component == Component::Librdkafka {
        let version = version.map_or(RdkafkaVersion::DEFAULT, |it| {
            super::version::nearest_rdkafka(it, None, diagnostics)
        });
        super::dialect::check_rdkafka(version)?;
        let checked = rdkafka::validate(version, &settings.pairs());
        let checked = checked.map(|(it, notes)| (it, summarize(notes, component, remarks)));
        let checked = settings.report(checked, unset, diagnostics);
        return Ok(checked.map(|it| ClientConfig::Rdkafka(Box::new(it))));
    }
    let version = version.unwrap_or(KafkaVersion::DEFAULT);
    let version = super::version::nearest_java(version, None, diagnostics);
    super::dialect::check_java(version)?;
    let checked = java::validate(version, &settings.pairs());
    let checked = checked.map(|(it, notes)| (it, summarize(notes, component, remarks)));
    let checked = settings.report(checked, unset, diagnostics);
    Ok(checked.map(|it| ClientConfig::Java(Arc::new(it))))
}
