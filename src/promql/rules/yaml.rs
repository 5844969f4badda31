//! Reads YAML as Prometheus does: a repeated key is an error, and `<<` merges mappings.

use super::{Parsed, fail};
use crate::compact::SortedSet;
use crate::text::yaml::tree::{
    self, BYTES_MAX, Content, DEPTH_MAX, Entry, ErrorKind, NODE_BYTES, Node, Style,
};

const EXPECTED_TEXT: &str = "expected text; quote a value that starts with `{` or `[`";

impl Node {
    fn is_null(&self) -> bool {
        matches!(&self.content, Content::Scalar(text, Style::Plain)
            if matches!(&**text, "" | "~" | "null" | "Null" | "NULL"))
    }

    /// The value under `key`, unless it is null.
    pub(in crate::promql) fn get(&self, key: &str) -> Option<&Node> {
        let entry = self.entries().ok()?.iter().find(|it| &*it.key == key)?;
        Some(&entry.value).filter(|it| !it.is_null())
    }

    pub(in crate::promql) fn text(&self) -> Parsed<&str> {
        match &self.content {
            _ if self.is_null() => Ok(""),
            Content::Scalar(text, _) => Ok(text),
            _ => fail(self.line, EXPECTED_TEXT),
        }
    }

    /// The items under `key`; none if it is missing.
    pub(in crate::promql) fn list(&self, key: &str) -> Parsed<&[Node]> {
        match self.get(key).map(|node| (&node.content, node.line)) {
            None => Ok(&[]),
            Some((Content::List(items), _)) => Ok(items),
            Some((_, line)) => fail(line, format!("`{key}` must be a list")),
        }
    }

    pub(in crate::promql) fn entries(&self) -> Parsed<&[Entry]> {
        match &self.content {
            _ if self.is_null() => Ok(&[]),
            Content::Map(entries) => Ok(entries),
            Content::Scalar(..) => fail(self.line, "expected keys and values, found text"),
            Content::List(_) => fail(self.line, "expected keys and values, found a list"),
        }
    }

    pub(super) fn check_keys(&self, known: &[&str]) -> Parsed<()> {
        let unknown = self.entries()?.iter().find(|it| !known.contains(&&*it.key));
        unknown.map_or(Ok(()), |Entry { key, line, .. }| {
            fail(
                *line,
                format!("unknown key `{key}`; expected {}", known.join(", ")),
            )
        })
    }
}

pub(in crate::promql) fn documents(text: &str) -> Parsed<Vec<Node>> {
    let bracketed = text.matches([',', '[', '{']).count();
    if text.len().max(bracketed * NODE_BYTES) > BYTES_MAX {
        return fail(1, "the file is too large");
    }
    let documents = tree::documents(text).or_else(|error| {
        let message = match error.kind {
            ErrorKind::Syntax(why) => format!("invalid YAML: {why}"),
            ErrorKind::ComplexKey => EXPECTED_TEXT.to_owned(),
            ErrorKind::TooDeep => format!("the YAML is nested deeper than {DEPTH_MAX} levels"),
            ErrorKind::TooLarge => {
                "the file is too large, counting what its aliases repeat".to_owned()
            }
        };
        fail(error.line, message)
    })?;
    documents.iter().map(resolved).collect()
}

/// The tree with each key once in its mapping, and without `<<`.
fn resolved(node: &Node) -> Parsed<Node> {
    let content = match &node.content {
        Content::Scalar(..) => return Ok(node.clone()),
        Content::List(items) => Content::List(items.iter().map(resolved).collect::<Parsed<_>>()?),
        Content::Map(entries) => Content::Map(resolved_entries(entries)?.into()),
    };
    Ok(Node { content, ..*node })
}

fn resolved_entries(written: &[Entry]) -> Parsed<Vec<Entry>> {
    let mut entries = Vec::with_capacity(written.len());
    let mut keys = SortedSet::new();
    for entry in written.iter().filter(|it| it.merged().is_none()) {
        if !keys.insert(entry.key.clone()) {
            return fail(entry.line, format!("key `{}` is repeated", entry.key));
        }
        entries.push(Entry {
            key: entry.key.clone(),
            line: entry.line,
            value: resolved(&entry.value)?,
        });
    }
    // A mapping's own keys win over merged ones, and earlier merges over later ones.
    for merged in written.iter().filter_map(Entry::merged).flatten() {
        let merged = resolved(merged)?;
        let inherited = merged.entries()?.iter();
        entries.extend(inherited.filter(|it| keys.insert(it.key.clone())).cloned());
    }
    Ok(entries)
}
