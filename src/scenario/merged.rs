//! Flattens a scenario into one TOML document, with `extends` and `set` entries applied.

use std::sync::Arc;

use toml::{Table, Value};

use crate::sim::config::{ClientConfig, OnFailed};

use super::problem::{Diagnostics, Problems};
use super::sources::Sources;
use super::{Scenario, Source, extend, secrets, set, tree};

/// The scenario as TOML, with secrets masked. The settings of each producer's `config-file`
/// replace the reference to it; other paths stay as they are written.
pub(crate) fn text(scenario: &Scenario) -> String {
    let mut root = document_with(&scenario.origin.source, &overrides(scenario));
    if scenario.lesson_changed_from().is_some() {
        // In one file, they would claim to describe the changed run.
        root.remove("lesson");
        if scenario.narration.iter().any(|it| it.is_of_lesson) {
            root.remove("narration");
        }
    }
    let producers = root.get_mut("producer").and_then(Value::as_array_mut);
    for producer in producers.into_iter().flatten() {
        if let Some(producer) = producer.as_table_mut() {
            inline_config_file(producer, scenario);
        }
    }
    secrets::redact_toml(&root.to_string())
}

/// The scenario's `--set` and `--seed`, as values of `set`.
pub(super) fn overrides(scenario: &Scenario) -> Vec<String> {
    let overrides = &scenario.origin.overrides;
    let seed = overrides.seed.map(|it| format!("scenario.seed={it}"));
    overrides.set.iter().cloned().chain(seed).collect()
}

fn inline_config_file(table: &mut Table, scenario: &Scenario) {
    if !table.contains_key("config-file") {
        return;
    }
    let name = table.get("name").and_then(Value::as_str).unwrap_or("");
    let names = [name.to_owned(), format!("{name}-1")];
    let config = &scenario.config;
    let named = |name: &String| {
        let mut indices = config.producer_indices();
        indices.find(|it| config.producers[it.index()].name == *name)
    };
    let Some(index) = names.iter().find_map(named) else {
        return;
    };
    let producer = &config.producers[index.index()];
    table.retain(|key, _| !key.starts_with("config-"));
    let (client, version) = match &producer.client {
        ClientConfig::Java(settings) => ("java", settings.version.to_string()),
        ClientConfig::Rdkafka(settings) => ("librdkafka", settings.version.to_string()),
    };
    let given = producer.given.iter();
    let given = given.map(|(key, value)| (key.clone(), value.as_str().into()));
    // A Kafka Connect configuration also sets the default of `on-failed`.
    let loads = table.get_mut("load").and_then(Value::as_array_mut);
    for (load, own) in loads.into_iter().flatten().zip(&producer.loads) {
        if let (Some(load), OnFailed::Exit) = (load.as_table_mut(), own.on_failed) {
            load.insert("on-failed".into(), "exit".into());
        }
    }
    table.insert("client".into(), client.into());
    table.insert("version".into(), version.into());
    table.insert("config".into(), Value::Table(given.collect()));
}

/// A scenario that is known to load, merged with those that it extends.
pub(super) fn document(source: &Source) -> Table {
    document_with(source, &[])
}

/// [`document`] with values of `--set`.
pub(super) fn document_with(source: &Source, values: &[String]) -> Table {
    let mut sources = Sources::default();
    let mut diagnostics = Diagnostics::default();
    let Ok(main) = sources.open(source.clone()) else {
        return Table::new();
    };
    let mut whole = extend::read(&mut sources, main, &mut diagnostics);
    for value in values {
        set::apply(&mut whole.table, value, &mut sources, &mut diagnostics);
    }
    plain_table(&whole.table)
}

/// [`document`] for a part of a scenario: fails unless its files can be read, and have only known
/// keys and values of the right types.
pub(crate) fn checked_document(source: &Source) -> Result<Table, Problems> {
    let mut sources = Sources::default();
    let mut diagnostics = Diagnostics::default();
    let mut table = Table::new();
    match sources.open(source.clone()) {
        Ok(main) => {
            let whole = extend::read(&mut sources, main, &mut diagnostics);
            super::shape_of_torn(
                &whole,
                tree::Span::new(main, &(0..0)),
                &sources,
                &mut diagnostics,
            );
            table = plain_table(&whole.table);
        }
        Err(problem) => diagnostics.problem(problem),
    }
    diagnostics.finish(&Arc::new(sources)).map(|_notes| table)
}

/// Tables are merged key by key; any other value of `upper` replaces that of `lower`.
pub(super) fn overlay(lower: &mut Table, upper: Table) {
    for (key, value) in upper {
        match (lower.get_mut(&key), value) {
            (Some(Value::Table(lower)), Value::Table(upper)) => overlay(lower, upper),
            (_, value) => drop(lower.insert(key, value)),
        }
    }
}

fn plain_table(table: &tree::Table) -> Table {
    let entries = table.entries.iter();
    let entries = entries.map(|it| (it.key.clone(), plain(&it.node.value)));
    entries.collect()
}

pub(super) fn plain(value: &tree::Value) -> Value {
    match value {
        tree::Value::Text(text) | tree::Value::Datetime(text) => text.as_str().into(),
        tree::Value::Integer(it) => {
            Value::Integer(it.and_then(|it| it.try_into().ok()).unwrap_or(i64::MAX))
        }
        tree::Value::Float(text) => Value::Float(text.parse().unwrap_or(f64::NAN)),
        tree::Value::Boolean(flag) => Value::Boolean(*flag),
        tree::Value::Array(items) => {
            Value::Array(items.iter().map(|it| plain(&it.value)).collect())
        }
        tree::Value::Table(table) => Value::Table(plain_table(table)),
    }
}
