//! Parses the YAML of Prometheus rule files into trees with line numbers. Scalars stay text, and
//! aliases share their node.

use std::rc::Rc;

use saphyr_parser::{Event, Parser, ScalarStyle, StrInput};

use super::{Parsed, fail};
use crate::compact::{SortedMap, SortedSet};
use crate::text::yaml::reindented;

/// The maximum size of a file, both before and after its aliases are expanded.
const BYTES_MAX: usize = 32 << 20;
/// The fixed size that each node counts towards that limit, besides its text.
const NODE_BYTES: usize = 32;
const DEPTH_MAX: usize = 64;

#[derive(Clone)]
pub(in crate::promql) struct Node {
    pub(super) line: usize,
    /// Its size with aliases expanded.
    pub(super) bytes: usize,
    /// Levels from this node down, through aliases.
    height: usize,
    content: Content,
}

#[derive(Clone)]
enum Content {
    Null,
    Text(Rc<str>),
    List(Rc<[Node]>),
    Map(Rc<[Entry]>),
}

#[derive(Clone)]
pub(in crate::promql) struct Entry {
    pub(in crate::promql) key: String,
    pub(super) line: usize,
    pub(in crate::promql) value: Node,
}

impl Node {
    /// The value under `key`, unless it is null.
    pub(in crate::promql) fn get(&self, key: &str) -> Option<&Node> {
        let entry = self.entries().ok()?.iter().find(|it| it.key == key)?;
        Some(&entry.value).filter(|it| !matches!(it.content, Content::Null))
    }

    pub(in crate::promql) fn text(&self) -> Parsed<&str> {
        match &self.content {
            Content::Null => Ok(""),
            Content::Text(text) => Ok(text),
            _ => fail(
                self.line,
                "expected text; quote a value that starts with `{` or `[`",
            ),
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
            Content::Null => Ok(&[]),
            Content::Map(entries) => Ok(entries),
            Content::Text(_) => fail(self.line, "expected keys and values, found text"),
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
    // The parser buffers a whole bracketed collection before its nodes can be counted.
    if text
        .len()
        .max(text.matches([',', '[', '{']).count() * NODE_BYTES)
        > BYTES_MAX
    {
        return fail(1, "the file is too large");
    }
    // The parser would take a NUL for the end of the file.
    if let Some(at) = text.find('\0') {
        let line = text[..at].matches('\n').count() + 1;
        return fail(
            line,
            "invalid YAML: a NUL character; save the file as UTF-8",
        );
    }
    let text = reindented(text);
    let mut reader = Reader {
        parser: Parser::new_from_str(&text),
        anchors: SortedMap::new(),
        bytes: 0,
    };
    let mut documents = Vec::new();
    loop {
        match reader.next()? {
            (Event::StreamEnd, _) => return Ok(documents),
            (Event::DocumentStart(..), _) => {
                let event = reader.next()?;
                documents.push(reader.node(event, 0)?);
            }
            _ => {}
        }
    }
}

struct Reader<'a> {
    parser: Parser<'a, StrInput<'a>>,
    anchors: SortedMap<usize, Node>,
    /// The expanded size so far.
    bytes: usize,
}

impl<'a> Reader<'a> {
    fn next(&mut self) -> Parsed<(Event<'a>, usize)> {
        match self.parser.next_event() {
            Some(Ok((event, span))) => Ok((event, span.start.line())),
            Some(Err(it)) => fail(it.marker().line(), format!("invalid YAML: {}", it.info())),
            None => fail(1, "invalid YAML: it ends early"),
        }
    }

    fn node(&mut self, (event, mut line): (Event<'a>, usize), depth: usize) -> Parsed<Node> {
        let before = self.bytes;
        self.grow(NODE_BYTES, depth, line)?;
        let (content, anchor) = match event {
            Event::Scalar(text, style, anchor, _) => {
                self.grow(text.len(), depth, line)?;
                // The text of a block scalar begins below its indicator.
                line += usize::from(matches!(style, ScalarStyle::Literal | ScalarStyle::Folded));
                let is_null = style == ScalarStyle::Plain
                    && matches!(&*text, "" | "~" | "null" | "Null" | "NULL");
                (
                    if is_null {
                        Content::Null
                    } else {
                        Content::Text(text.into())
                    },
                    anchor,
                )
            }
            Event::SequenceStart(anchor, _) => {
                let mut items = Vec::new();
                loop {
                    match self.next()? {
                        (Event::SequenceEnd, _) => break (Content::List(items.into()), anchor),
                        event => items.push(self.node(event, depth + 1)?),
                    }
                }
            }
            Event::MappingStart(anchor, _) => (Content::Map(self.map(depth + 1)?.into()), anchor),
            Event::Alias(anchor) => {
                let Some(node) = self.anchors.get(&anchor).cloned() else {
                    return fail(line, "invalid YAML: an anchor contains its own alias");
                };
                self.grow(node.bytes, depth + node.height, line)?;
                return Ok(node);
            }
            _ => return fail(line, "invalid YAML: expected a value"),
        };
        let below = match &content {
            Content::List(items) => items.iter().map(|it| it.height).max(),
            Content::Map(entries) => entries.iter().map(|it| it.value.height).max(),
            _ => None,
        };
        let height = below.unwrap_or(0) + 1;
        let node = Node {
            line,
            bytes: self.bytes - before,
            height,
            content,
        };
        if anchor != 0 {
            self.anchors.insert(anchor, node.clone());
        }
        Ok(node)
    }

    fn grow(&mut self, bytes: usize, depth: usize, line: usize) -> Parsed<()> {
        self.bytes += bytes;
        if depth > DEPTH_MAX {
            return fail(
                line,
                format!("the YAML is nested deeper than {DEPTH_MAX} levels"),
            );
        }
        if self.bytes > BYTES_MAX {
            return fail(
                line,
                "the file is too large, counting what its aliases repeat",
            );
        }
        Ok(())
    }

    fn map(&mut self, depth: usize) -> Parsed<Vec<Entry>> {
        let mut entries = Vec::new();
        let mut merged = Vec::new();
        let mut keys = SortedSet::new();
        loop {
            let (key, line) = match self.next()? {
                (Event::MappingEnd, _) => break,
                event @ (_, line) => (self.node(event, depth)?.text()?.to_owned(), line),
            };
            let event = self.next()?;
            let value = self.node(event, depth)?;
            if key == "<<" {
                match &value.content {
                    Content::List(items) => merged.extend_from_slice(items),
                    _ => merged.push(value),
                }
            } else if keys.insert(key.clone()) {
                entries.push(Entry { key, line, value });
            } else {
                return fail(line, format!("key `{key}` is repeated"));
            }
        }
        // A mapping's own keys win over merged ones, and earlier merges over later ones.
        for node in &merged {
            let free = node
                .entries()?
                .iter()
                .filter(|it| keys.insert(it.key.clone()));
            entries.extend(free.cloned());
        }
        Ok(entries)
    }
}
