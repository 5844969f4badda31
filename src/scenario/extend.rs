//! Scenario inheritance: follows a file's `extends` chain and merges each file over its base.
//!
//! Tables merge by key, and the child wins. Arrays of tables merge by the key that the field table
//! names (`name`, `id`, `between`), or else the child's array replaces the parent's. The child's
//! `set` lines apply last, and change single values as `--set` does.

use super::changes::{Ancestry, LessonFile};
use super::document::Document;
use super::fields::{Kind, Merge, ROOT, TableSpec};
use super::parse::{Parsed, parse};
use super::problem::{Diagnostics, Problem};
use super::relocate::Relocation;
use super::secrets;
use super::sources::{Location, Sources};
use super::tree::{Entry, Node, SourceId, Span, Table, Value};
use crate::compact::{Sort, SortedMap};
use crate::os::input::FileKind;

/// The maximum number of files in an `extends` chain.
pub(crate) const EXTENDS_DEPTH_MAX: usize = 8;

/// A tree with everything that it inherits.
pub(crate) struct Whole {
    pub(crate) table: Table,
    /// The spans of syntax errors, and of `extends` values that could not be resolved.
    pub(crate) torn: Vec<Span>,
    pub(super) ancestry: Ancestry,
}

/// One file of a chain of `extends`.
struct Link {
    source: SourceId,
    table: Table,
    /// Its `set` lines.
    sets: Vec<String>,
}

/// Reads a file and those that it extends, and merges them.
pub(crate) fn read(sources: &mut Sources, first: SourceId, diagnostics: &mut Diagnostics) -> Whole {
    let mut chain: Vec<Link> = Vec::new();
    let mut torn = Vec::new();
    let mut next = Some(first);
    while let Some(source) = next.take() {
        let parsed: Parsed = parse(sources, source, &ROOT, diagnostics);
        hide_secrets(sources, source, &parsed);
        torn.extend(parsed.torn);
        let mut table = parsed.table;
        duplicates(&table, diagnostics);
        let mut sets = take_sets(&mut table);
        // Overrides resolve paths from the first file, which may be in another folder.
        if let Location::File(path) = sources.location(source)
            && source != first
        {
            let relocation = Relocation {
                from: Some(&path),
                to: None,
            };
            sets = sets.iter().map(|set| relocation.set(set)).collect();
        }
        let extends = take_extends(&mut table, diagnostics);
        chain.push(Link {
            source,
            table,
            sets,
        });
        if let Some(entry) = extends {
            let path = entry.node.as_text().unwrap_or("").to_owned();
            match parent(sources, source, &path, &chain) {
                Ok(parent) => next = Some(parent),
                Err(problem) => {
                    torn.push(entry.node.span);
                    diagnostics.problem(problem.at(entry.node.span, ""));
                }
            }
        }
    }
    let (table, ancestry) = merge_chain(chain, sources, diagnostics);
    Whole {
        table,
        torn,
        ancestry,
    }
}

/// Merges each file over those that it extends, which follow it in `chain`.
fn merge_chain(
    chain: Vec<Link>,
    sources: &mut Sources,
    diagnostics: &mut Diagnostics,
) -> (Table, Ancestry) {
    let mut merged = Table::default();
    let mut ancestry = Ancestry::default();
    for link in chain.into_iter().rev() {
        let is_lesson = link.table.get("lesson").is_some();
        let is_built_in = matches!(sources.location(link.source), Location::Library(_));
        let is_first = merged.entries.is_empty();
        let is_base = is_first || is_lesson || is_built_in || is_own_scenario(&link.table);
        if is_base {
            // A lesson's suggestions are not meant for another scenario.
            merged.remove("lesson");
        }
        merge(&ROOT, &mut merged, link.table);
        for set in &link.sets {
            super::set::apply(&mut merged, set, sources, diagnostics);
        }
        if is_base {
            ancestry.base = Document(merged.clone());
        }
        if is_lesson || is_built_in {
            ancestry.lesson = is_lesson.then(|| LessonFile {
                source: sources.source(link.source),
                document: ancestry.base.clone(),
                texts: link.source..sources.next_id(),
            });
        }
    }
    (merged, ancestry)
}

/// Whether a file has a subject of its own. Otherwise it only changes the scenario that it extends,
/// as a saved run does.
fn is_own_scenario(table: &Table) -> bool {
    let scenario = table.get("scenario").and_then(Node::as_table);
    // A saved run can clear the expectations.
    let expectations = table.get("expect").and_then(Node::as_array);
    scenario.is_some_and(|it| it.get("title").or(it.get("blind")).is_some())
        || expectations.is_some_and(|it| !it.is_empty())
        || ["narration", "challenge", "victory"]
            .iter()
            .any(|key| table.get(key).is_some())
}

/// Registers a file's secrets, so that diagnostics mask them.
fn hide_secrets(sources: &mut Sources, source: SourceId, parsed: &Parsed) {
    let text = sources.text(source);
    let mut found = secrets::in_tree(&parsed.table, text);
    if !parsed.torn.is_empty() {
        found.extend(secrets::in_lines(text));
    }
    sources.hide(source, found);
}

/// Opens the file that `from` extends; fails on a cycle or a chain that is too deep.
fn parent(
    sources: &mut Sources,
    from: SourceId,
    path: &str,
    chain: &[Link],
) -> Result<SourceId, Problem> {
    let parent = sources.follow(from, path, FileKind::Scenario)?;
    let mut names: Vec<&str> = chain.iter().map(|link| sources.path(link.source)).collect();
    names.push(sources.path(parent));
    let names = names.join(" → ");
    if chain.iter().any(|link| link.source == parent) {
        return Err(Problem::new("circular `extends`").hint(names));
    }
    if chain.len() >= EXTENDS_DEPTH_MAX {
        let title = format!("`extends` is deeper than {EXTENDS_DEPTH_MAX} files");
        return Err(Problem::new(title).hint(names));
    }
    Ok(parent)
}

/// Takes `extends` out of a tree: from its top, or from `[scenario]`.
fn take_extends(table: &mut Table, diagnostics: &mut Diagnostics) -> Option<Entry> {
    let is_text = |entry: &Entry| entry.node.as_text().is_some();
    let take = |table: &mut Table| {
        table
            .entry("extends")
            .is_some_and(is_text)
            .then(|| table.remove("extends"))
            .flatten()
    };
    let top = take(table);
    let inner = match table.get_mut("scenario").map(|node| &mut node.value) {
        Some(Value::Table(scenario)) => take(scenario),
        _ => None,
    };
    if let (Some(top), Some(inner)) = (&top, &inner) {
        diagnostics.problem(
            Problem::new("`extends` is set twice")
                .at(inner.key_span, "remove one of them")
                .at(top.key_span, "also set here"),
        );
    }
    top.or(inner)
}

/// Removes the `set` lines from a tree. Anything but a list of strings stays, to be rejected later.
fn take_sets(table: &mut Table) -> Vec<String> {
    let texts = |node: &Node| -> Option<Vec<String>> {
        let items = node.as_array()?.iter();
        items
            .map(|item| item.as_text().map(str::to_owned))
            .collect()
    };
    let sets = table.get("set").and_then(texts);
    if sets.is_some() {
        table.remove("set");
    }
    sets.unwrap_or_default()
}

/// Merges a child table over its parent.
pub(crate) fn merge(spec: &'static TableSpec, parent: &mut Table, child: Table) {
    for entry in child.entries {
        let kind = spec.field(&entry.key).map(|field| &field.kind);
        let Some(old) = parent.get_mut(&entry.key) else {
            parent.entries.push(entry);
            continue;
        };
        match (kind, &mut old.value, entry.node.value) {
            (Some(Kind::Table(inner)), Value::Table(old_table), Value::Table(new)) => {
                merge(inner, old_table, new);
                old.span = entry.node.span;
            }
            (Some(Kind::Kafka), Value::Table(old_table), Value::Table(new)) => {
                new.entries
                    .into_iter()
                    .for_each(|entry| old_table.put(entry));
            }
            (
                Some(Kind::Tables(inner, Merge::By(key))),
                Value::Array(old_items),
                Value::Array(new_items),
            ) => merge_items(inner, key, old_items, new_items),
            (_, _, value) => {
                let node = Node {
                    span: entry.node.span,
                    value,
                };
                parent.put(Entry {
                    key: entry.key,
                    key_span: entry.key_span,
                    node,
                });
            }
        }
    }
}

fn merge_items(
    spec: &'static TableSpec,
    key: &str,
    old_items: &mut Vec<Node>,
    new_items: Vec<Node>,
) {
    let inherited = old_items.len();
    for item in new_items {
        let identity = identity(&item, key);
        let same = old_items[..inherited]
            .iter_mut()
            .find(|old| identity.is_some() && self::identity(old, key) == identity);
        match (same.map(|old| (&mut old.value, &mut old.span)), item.value) {
            (Some((Value::Table(old), span)), Value::Table(new)) => {
                merge(spec, old, new);
                *span = item.span;
            }
            (_, value) => old_items.push(Node {
                span: item.span,
                value,
            }),
        }
    }
}

/// The identity by which array items are merged; a link's endpoints are unordered.
fn identity(item: &Node, key: &str) -> Option<String> {
    match &item.as_table()?.get(key)?.value {
        Value::Text(text) => Some(text.clone()),
        Value::Integer(Some(number)) => Some(number.to_string()),
        Value::Array(items) => {
            let mut ends: Vec<String> = items
                .iter()
                .map(|item| super::shape::written(&item.value))
                .collect();
            ends.stable_sort();
            Some(ends.join(" – "))
        }
        _ => None,
    }
}

/// Reports array items of one file that have the same identity.
fn duplicates(table: &Table, diagnostics: &mut Diagnostics) {
    for field in ROOT.fields {
        let Kind::Tables(_, Merge::By(key)) = field.kind else {
            continue;
        };
        let items = table
            .get(field.name)
            .and_then(Node::as_array)
            .unwrap_or(&[]);
        let mut seen: SortedMap<String, Span> = SortedMap::new();
        for item in items {
            let (Some(identity), Some(node)) = (
                identity(item, key),
                item.as_table().and_then(|table| table.get(key)),
            ) else {
                continue;
            };
            match seen.get(&identity) {
                Some(first) => diagnostics.problem(
                    Problem::new(format!("duplicate [[{}]] `{identity}`", field.name))
                        .at(node.span, "duplicate")
                        .at(*first, "first defined here"),
                ),
                None => {
                    seen.insert(identity, node.span);
                }
            }
        }
    }
}
