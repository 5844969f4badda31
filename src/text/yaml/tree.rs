//! Parses YAML into trees with line numbers. Scalars stay text, mappings stay as they are written,
//! with repeated keys and `<<`, and aliases share their node.
//!
//! The loader of the `saphyr` crate copies what an alias refers to, and limits the number of copied
//! nodes but not their bytes: a file of 201 KB with 20,000 aliases of one text takes it 1.9 GB. It
//! also keeps only the last value of a repeated key, which would hide an `acks` from `lint`.

use std::rc::Rc;

use saphyr_parser::{Event, Parser, ScalarStyle, StrInput};

use super::reindented;
use crate::compact::SortedMap;

/// The maximum size of a text with its aliases expanded.
pub(crate) const BYTES_MAX: usize = 32 << 20;
/// The fixed size that each node counts towards that limit, besides its text.
pub(crate) const NODE_BYTES: usize = 32;
/// The maximum nesting depth.
pub(crate) const DEPTH_MAX: usize = 64;

#[derive(Clone)]
pub(crate) struct Node {
    /// For a block scalar, the line below its indicator, where the text begins.
    pub(crate) line: usize,
    /// Its size with aliases expanded.
    pub(crate) bytes: usize,
    /// Levels from this node down, through aliases.
    pub(crate) height: usize,
    pub(crate) content: Content,
}

#[derive(Clone)]
pub(crate) enum Content {
    Scalar(Rc<str>, Style),
    List(Rc<[Node]>),
    Map(Rc<[Entry]>),
}

/// How a scalar is written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Style {
    Plain,
    Quoted,
    Block,
}

#[derive(Clone)]
pub(crate) struct Entry {
    pub(crate) key: Rc<str>,
    pub(crate) line: usize,
    pub(crate) value: Node,
}

impl Entry {
    /// The mappings that this entry merges into its own; `None` unless its key is `<<`.
    pub(crate) fn merged(&self) -> Option<&[Node]> {
        (&*self.key == "<<").then(|| match &self.value.content {
            Content::List(items) => &items[..],
            _ => std::slice::from_ref(&self.value),
        })
    }
}

pub(crate) struct Error {
    pub(crate) line: usize,
    pub(crate) kind: ErrorKind,
}

pub(crate) enum ErrorKind {
    Syntax(String),
    /// A list or mapping is used as a key.
    ComplexKey,
    /// Beyond [`DEPTH_MAX`].
    TooDeep,
    /// Beyond [`BYTES_MAX`].
    TooLarge,
}

fn invalid<T>(line: usize, why: &str) -> Result<T, Error> {
    let kind = ErrorKind::Syntax(why.to_owned());
    Err(Error { line, kind })
}

/// The root of each document. The parser buffers a whole bracketed collection before its nodes can
/// be counted, so the caller must limit the commas and brackets of the text.
pub(crate) fn documents(text: &str) -> Result<Vec<Node>, Error> {
    // The parser would take a NUL for the end of the file.
    if let Some(at) = text.find('\0') {
        let line = text[..at].matches('\n').count() + 1;
        return invalid(line, "a NUL character; save the file as UTF-8");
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
    fn next(&mut self) -> Result<(Event<'a>, usize), Error> {
        match self.parser.next_event() {
            Some(Ok((event, span))) => Ok((event, span.start.line())),
            Some(Err(it)) => invalid(it.marker().line(), it.info()),
            None => invalid(1, "it ends early"),
        }
    }

    fn node(&mut self, (event, mut line): (Event<'a>, usize), depth: usize) -> Result<Node, Error> {
        let before = self.bytes;
        self.grow(NODE_BYTES, depth, line)?;
        let (content, anchor) = match event {
            Event::Scalar(text, style, anchor, _) => {
                self.grow(text.len(), depth, line)?;
                let style = match style {
                    ScalarStyle::Plain => Style::Plain,
                    ScalarStyle::SingleQuoted | ScalarStyle::DoubleQuoted => Style::Quoted,
                    ScalarStyle::Literal | ScalarStyle::Folded => Style::Block,
                };
                line += usize::from(style == Style::Block);
                (Content::Scalar(text.into(), style), anchor)
            }
            Event::SequenceStart(anchor, _) => (Content::List(self.list(depth + 1)?), anchor),
            Event::MappingStart(anchor, _) => (Content::Map(self.map(depth + 1)?), anchor),
            Event::Alias(anchor) => {
                let Some(node) = self.anchors.get(&anchor).cloned() else {
                    return invalid(line, "an anchor contains its own alias");
                };
                self.grow(node.bytes, depth + node.height, line)?;
                return Ok(node);
            }
            _ => return invalid(line, "expected a value"),
        };
        let below = match &content {
            Content::List(items) => items.iter().map(|it| it.height).max(),
            Content::Map(entries) => entries.iter().map(|it| it.value.height).max(),
            Content::Scalar(..) => None,
        };
        let node = Node {
            line,
            bytes: self.bytes - before,
            height: below.unwrap_or(0) + 1,
            content,
        };
        if anchor != 0 {
            self.anchors.insert(anchor, node.clone());
        }
        Ok(node)
    }

    fn grow(&mut self, bytes: usize, depth: usize, line: usize) -> Result<(), Error> {
        self.bytes += bytes;
        let kind = if depth > DEPTH_MAX {
            ErrorKind::TooDeep
        } else if self.bytes > BYTES_MAX {
            ErrorKind::TooLarge
        } else {
            return Ok(());
        };
        Err(Error { line, kind })
    }

    fn list(&mut self, depth: usize) -> Result<Rc<[Node]>, Error> {
        let mut items = Vec::new();
        loop {
            match self.next()? {
                (Event::SequenceEnd, _) => return Ok(items.into()),
                event => items.push(self.node(event, depth)?),
            }
        }
    }

    fn map(&mut self, depth: usize) -> Result<Rc<[Entry]>, Error> {
        let mut entries = Vec::new();
        loop {
            let (key, line) = match self.next()? {
                (Event::MappingEnd, _) => return Ok(entries.into()),
                event @ (_, line) => (self.node(event, depth)?, line),
            };
            let Content::Scalar(key, _) = key.content else {
                let kind = ErrorKind::ComplexKey;
                return Err(Error { line, kind });
            };
            let event = self.next()?;
            let value = self.node(event, depth)?;
            entries.push(Entry { key, line, value });
        }
    }
}
