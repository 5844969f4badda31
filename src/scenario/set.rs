//! Applies `--set path=value`, a command-line override of one value in a scenario.
//!
//! The path is a TOML key (`producer.trips.config.linger.ms`); where the file has several tables of
//! a kind, the next part is the name, id or number (from 1) of one. The value is parsed as TOML, or
//! else taken as a string: `2MiB/s` needs no quotes. A short name can stand for the path.

use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::fields::{Kind, Merge, ROOT, TableSpec};
use super::parse::flatten_in;
use super::problem::{Diagnostics, Problem};
use super::read::table_spec;
use super::sources::Sources;
use super::tree::{Entry, Node, SourceId, Span, Table, Value, node};
use super::{secrets, short_name};
use crate::kafka::config::catalog::Component;
use crate::text::strings::{listed, nearest};

/// The file name that diagnostics show for an override.
pub(crate) const SHOWN_AS: &str = "--set";
/// The most full paths that are suggested for a Kafka property.
const SUGGESTIONS_MAX: usize = 4;

pub(crate) struct Part {
    pub(crate) text: String,
    pub(crate) span: Span,
}

/// Applies one override to a tree, and returns it with its full path. Errors point into its text.
pub(crate) fn apply(
    root: &mut Table,
    set: &str,
    sources: &mut Sources,
    diagnostics: &mut Diagnostics,
) -> String {
    let (name, value) = set.split_once('=').unwrap_or_default();
    let mut paths = short_name::full_paths(root, name.trim());
    // Unless its value is the array of topics, `topic` is the one that clients use.
    if name.trim() == "topic" && !value.trim_start().starts_with('[') {
        let tables = short_name::tables_with_field(root, "topic");
        paths.extend(tables.iter().map(|it| format!("{it}.topic")));
    }

    if paths.is_empty()
        && let Some(key) = misspelled_property(name.trim())
    {
        let problem = Problem::of_path(format!("unknown key `{}` in --set", name.trim()));
        diagnostics.problem(problem.hint(format!("did you mean `{key}`?")));
        return set.to_owned();
    }

    let full = match &paths[..] {
        [] => set.to_owned(),
        [path] => format!("{path}={value}"),
        paths => {
            let problem = Problem::of_path(format!("the path `{}` is ambiguous", name.trim()));
            diagnostics.problem(problem.hint(did_you_mean(paths.iter().cloned())));
            return set.to_owned();
        }
    };
    apply_full(root, &full, sources, diagnostics);
    full
}

/// The Kafka property that a name resembles, unless the name contains one or begins a full path.
fn misspelled_property(name: &str) -> Option<&'static str> {
    let (first, rest) = name.split_once('.')?;
    if ROOT.field(first).is_some() {
        return None;
    }

    let components = [
        Component::Producer,
        Component::Librdkafka,
        Component::Consumer,
        Component::Topic,
        Component::Broker,
    ];
    let keys = components.into_iter().flat_map(Component::keys);
    let keys: Vec<_> = keys.map(|(key, _)| key).collect();
    // In `shop.linger.ms`, only the path before the property is wrong.
    let has_property = |path: &str| keys.contains(&path);
    if has_property(name) || has_property(rest) {
        return None;
    }
    nearest(name, keys)
}

fn did_you_mean(paths: impl Iterator<Item = String>) -> String {
    let paths: Vec<_> = paths
        .take(SUGGESTIONS_MAX)
        .map(|path| format!("`{path}`"))
        .collect();
    let paths: Vec<&str> = paths.iter().map(String::as_str).collect();
    format!("did you mean {}?", listed(&paths, "or"))
}

fn apply_full(root: &mut Table, set: &str, sources: &mut Sources, diagnostics: &mut Diagnostics) {
    if let Err(problem) = sources.check_capacity() {
        return diagnostics.problem(problem);
    }
    let source = sources.give(SHOWN_AS, set.to_owned());
    let secret = secrets::in_override(set);
    sources.hide(source, secret.into_iter().collect());
    let Some((path, value)) = set.split_once('=') else {
        let span = Span::new(source, &(0..set.len()));
        let problem = Problem::new("missing '=' in --set").at(span, "expected path=value");
        return diagnostics.problem(problem.hint("--set producer.trips.config.linger.ms=20"));
    };
    let Some(parts) = parts(path, source) else {
        let span = Span::new(source, &(0..path.len()));
        let problem = Problem::of_path("invalid path in --set");
        return diagnostics.problem(problem.at(span, "expected dot-separated keys"));
    };
    let node = value_node(value, path.len() + 1, source);
    // `put` leaves an unknown last key to the validation of its table.
    let is_stray = node.as_table().is_none() && ends_in_unknown_key(&parts);
    if let Some(problem) = is_stray.then(|| misplaced(root, &parts)).flatten() {
        return diagnostics.problem(problem);
    }

    let has_tables = node.as_table().is_some() || node.is_array_of_tables();
    if let Err(problem) = put(&ROOT, root, &parts, node) {
        let specific = misplaced(root, &parts).or_else(|| without_client(path, source));
        diagnostics.problem(specific.unwrap_or(problem));
    } else if has_tables {
        flatten_in(&ROOT, root);
    }
}

/// The error for a property of a client that none of the scenario's producers uses.
fn without_client(key: &str, source: SourceId) -> Option<Problem> {
    let client = match [Component::Producer, Component::Librdkafka].map(|it| it.find(key)) {
        [Some(_), None] => "java",
        [None, Some(_)] => "librdkafka",
        _ => return None,
    };
    let problem = Problem::of_path(format!("no producer has the property `{key}`"));
    let label = format!("it needs a producer with client = \"{client}\"");
    Some(problem.at(Span::new(source, &(0..key.len())), label))
}

/// Whether a path such as `acks` or `producer.trips.acks` names no field of its table.
fn ends_in_unknown_key(parts: &[Part]) -> bool {
    match parts {
        [key] => ROOT.field(&key.text).is_none(),
        [table, name, key] if name.text != "config" => matches!(
            ROOT.field(&table.text).map(|field| &field.kind),
            Some(Kind::Tables(spec, _)) if spec.field(&key.text).is_none()
        ),
        _ => false,
    }
}

/// The error for a path that ends in a Kafka property, but lacks parts of the way to it.
fn misplaced(root: &Table, parts: &[Part]) -> Option<Problem> {
    (0..parts.len()).find_map(|start| {
        let (before, property) = parts.split_at(start);
        let words: Vec<&str> = property.iter().map(|part| part.text.as_str()).collect();
        let key = words.join(".");
        let mut tables = short_name::config_tables(root, &key);
        let is_in = |table: &str, part: &Part| table.split('.').any(|word| word == part.text);
        tables.retain(|table| before.iter().all(|part| is_in(table, part)));
        let paths = tables.iter().map(|table| format!("{table}.{key}"));
        let span = Span {
            end: parts.last()?.span.end,
            ..parts.first()?.span
        };
        (!tables.is_empty()).then(|| {
            Problem::of_path(format!("the Kafka property `{key}` needs its full path"))
                .at(span, "incomplete path")
                .hint(did_you_mean(paths))
        })
    })
}

/// The parts of a dotted key, as TOML reads them.
pub(crate) fn parts(path: &str, source: SourceId) -> Option<Vec<Part>> {
    let text = format!("{path}=0");
    let document = DeTable::parse(&text).ok()?;
    let mut parts = Vec::new();
    let mut table = document.get_ref();
    loop {
        let (key, value) = table.iter().next()?;
        let span = Span::new(source, &key.span());
        parts.push(Part {
            text: key.get_ref().to_string(),
            span,
        });
        match value.get_ref() {
            DeValue::Table(inner) => table = inner,
            _ => return Some(parts),
        }
    }
}

/// A text as the value of a `--set`, quoted unless it is a plain word or number.
pub(crate) fn set_value(text: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    if text.chars().all(is_plain) {
        text.to_owned()
    } else {
        super::tree::quoted(text)
    }
}

fn value_node(text: &str, offset: usize, source: SourceId) -> Node {
    let span = Span::new(source, &(offset..offset + text.len()));
    let value = match DeValue::parse(text.trim()) {
        Ok(value) => without_spans(&value, span),
        Err(_) => Value::Text(text.trim().to_owned()),
    };
    Node { span, value }
}

/// Converts a TOML value, giving all its parts the span `span`.
fn without_spans(value: &Spanned<DeValue<'_>>, span: Span) -> Value {
    fn move_to(node: &mut Node, span: Span) {
        node.span = span;
        match &mut node.value {
            Value::Array(items) => items.iter_mut().for_each(|item| move_to(item, span)),
            Value::Table(table) => {
                for entry in &mut table.entries {
                    entry.key_span = span;
                    move_to(&mut entry.node, span);
                }
            }
            _ => {}
        }
    }
    let mut moved = node(value, span.source);
    move_to(&mut moved, span);
    moved.value
}

pub(crate) fn put(
    spec: &'static TableSpec,
    table: &mut Table,
    parts: &[Part],
    node: Node,
) -> Result<(), Problem> {
    let Some((first, rest)) = parts.split_first() else {
        return Ok(());
    };
    if rest.is_empty() {
        let entry = Entry {
            key: first.text.clone(),
            key_span: first.span,
            node,
        };
        table.put(entry);
        return Ok(());
    }
    match spec.field(&first.text).map(|field| &field.kind) {
        Some(Kind::Kafka) => {
            let name: Vec<&str> = rest.iter().map(|part| part.text.as_str()).collect();
            let key_span = Span {
                end: rest[rest.len() - 1].span.end,
                ..rest[0].span
            };
            let entry = Entry {
                key: name.join("."),
                key_span,
                node,
            };
            table_inside(table, first).put(entry);
            Ok(())
        }
        Some(Kind::Tables(inner, merge)) => put_in_item(inner, *merge, (table, first), rest, node),
        Some(kind) => match table_spec(kind) {
            Some(inner) => put(inner, table_inside(table, first), rest, node),
            None => Err(Problem::new(format!("`{}` is not a table", first.text))
                .at(rest[0].span, "unexpected nested key")),
        },
        None => {
            let near = nearest(&first.text, spec.names());
            Err(
                Problem::unknown(format!("key `{}` in {}", first.text, spec.name))
                    .at(first.span, "unknown key")
                    .maybe(near),
            )
        }
    }
}

/// The table under a key, created if the key has none.
fn table_inside<'a>(table: &'a mut Table, part: &Part) -> &'a mut Table {
    let is_table = table
        .get(&part.text)
        .is_some_and(|node| node.as_table().is_some());
    if !is_table {
        let node = Node {
            span: part.span,
            value: Value::Table(Table::default()),
        };
        table.put(Entry {
            key: part.text.clone(),
            key_span: part.span,
            node,
        });
    }
    let at = table
        .entries
        .iter()
        .position(|entry| entry.key == part.text)
        .unwrap_or(0);
    match &mut table.entries[at].node.value {
        Value::Table(inner) => inner,
        _ => unreachable!("a table stands behind `{}`", part.text),
    }
}

/// Continues the path inside one item of an array of tables.
fn put_in_item(
    spec: &'static TableSpec,
    merge: Merge,
    (table, key): (&mut Table, &Part),
    rest: &[Part],
    node: Node,
) -> Result<(), Problem> {
    if let (Merge::By("name"), [name], Value::Table(own)) = (merge, rest, &node.value)
        && own.entries.is_empty()
        && spec.field(&name.text).is_none()
    {
        add_item(table, key, name);
        return Ok(());
    }
    // `quota.N={…}` replaces a numbered table, or adds one after the last.
    let items = table
        .get(&key.text)
        .and_then(Node::as_array)
        .unwrap_or_default();
    if let (Merge::Replace, [number], Value::Table(_)) = (merge, rest, &node.value)
        && let Ok(number @ 1..) = number.text.parse::<usize>()
        && number <= items.len() + 1
    {
        let span = node.span;
        let mut items = items.to_vec();
        items.splice(number - 1..number.min(items.len()), [node]);
        let value = Value::Array(items);
        table.put(Entry {
            key: key.text.clone(),
            key_span: key.span,
            node: Node { span, value },
        });
        return Ok(());
    }
    let none = || {
        Problem::of_path(format!("the scenario has no [[{}]]", key.text))
            .at(key.span, "not defined")
    };
    let Some(Value::Array(items)) = table.get_mut(&key.text).map(|node| &mut node.value) else {
        return Err(none());
    };
    let names: Vec<String> = items
        .iter()
        .enumerate()
        .map(|(at, item)| name_of(item, at, merge))
        .collect();
    // A name can hold dots: the longest one that the path begins with wins.
    let found = (1..rest.len()).rev().find_map(|taken| {
        let text: Vec<&str> = rest[..taken]
            .iter()
            .map(|part| part.text.as_str())
            .collect();
        let text = text.join(".");
        let at = names
            .iter()
            .position(|name| *name == text)
            .or_else(|| only_of_group(items, &text))?;
        Some((at, taken))
    });
    let (at, taken) = match found {
        Some(found) => found,
        None if items.len() == 1 && spec.field(&rest[0].text).is_some() => (0, 0),
        None => return Err(no_item(key, rest, &names)),
    };
    match items.get_mut(at).map(|item| &mut item.value) {
        Some(Value::Table(inner)) => put(spec, inner, &rest[taken..], node),
        _ => Err(none()),
    }
}

/// The error for a path that does not continue inside one of the tables with these `names`.
fn no_item(key: &Part, rest: &[Part], names: &[String]) -> Problem {
    let name = &rest[0];
    if rest.len() == 1 && names.contains(&name.text) {
        let path = format!("{}.{}", key.text, set_value(&name.text));
        return Problem::of_path(format!("only the keys of `{path}` can be set"))
            .at(name.span, "a whole table")
            .hint(format!("write {path}.KEY=VALUE"));
    }

    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    Problem::of_path(format!("unknown {} `{}`", key.text, name.text))
        .at(name.span, "not defined")
        .maybe(nearest(&name.text, names.iter().copied()))
        .hint(format!("available: {}", listed(&names, "and")))
}

/// The position of the `[[consumer]]` table of a group, if it has exactly one.
fn only_of_group(items: &[Node], group: &str) -> Option<usize> {
    let group_of = |at: usize| items[at].as_table()?.get("group")?.as_text();
    let mut own = (0..items.len()).filter(|&at| group_of(at) == Some(group));
    own.next().filter(|_| own.next().is_none())
}

/// `producer.NAME={}` adds a table with that name, unless there is one.
fn add_item(table: &mut Table, key: &Part, name: &Part) {
    let entry = |key: &str, value| Entry {
        key: key.to_owned(),
        key_span: name.span,
        node: Node {
            span: name.span,
            value,
        },
    };
    if table.get(&key.text).is_none() {
        table.put(entry(&key.text, Value::Array(Vec::new())));
    }
    let is_it = |item: &Node| name_of(item, 0, Merge::By("name")) == name.text;
    if let Some(Value::Array(items)) = table.get_mut(&key.text).map(|node| &mut node.value)
        && !items.iter().any(is_it)
    {
        let mut item = Table::default();
        item.put(entry("name", Value::Text(name.text.clone())));
        items.push(entry("", Value::Table(item)).node);
    }
}

pub(super) fn name_of(item: &Node, at: usize, merge: Merge) -> String {
    let key = match merge {
        Merge::By(key) => item.as_table().and_then(|table| table.get(key)),
        Merge::Replace => None,
    };
    // Links are identified by a pair of endpoints, so they are selected by position.
    key.filter(|node| node.as_array().is_none()).map_or_else(
        || (at + 1).to_string(),
        |node| super::shape::written(&node.value),
    )
}
