//! Configuration import: flattens YAML and JSON files to dotted keys with values.

use std::ops::Range;

use jsonc_parser::ast::Value;
use jsonc_parser::common::Ranged;
use jsonc_parser::{CollectOptions, ParseOptions};
use saphyr_parser::{Event, Parser, ScalarStyle, StrInput};

use crate::compact::{SortedMap, SortedSet};
use crate::import::pattern;
use crate::text::yaml::reindented;

use super::{ENTRIES_MAX, Entries, deeper, joined};

/// The maximum length of a flattened key.
const KEY_BYTES_MAX: usize = 1_024;

fn check_size(text: &str) -> Result<(), String> {
    // Both parsers buffer a whole bracketed collection before its values can be counted.
    if text.matches([',', '[', '{']).count() > 2 * ENTRIES_MAX {
        return Err(format!("it has more than {ENTRIES_MAX} values"));
    }
    Ok(())
}

fn child(path: &str, key: &str) -> Result<String, String> {
    Some(joined(path, key))
        .filter(|path| path.len() <= KEY_BYTES_MAX)
        .ok_or_else(|| format!("a key is longer than {KEY_BYTES_MAX} bytes"))
}

pub(super) fn yaml(text: &str, out: &mut Entries) -> Result<(), String> {
    check_size(text)?;
    // Helm, Jinja and Maven placeholders are not YAML until they are filled in.
    let text = pattern!(r"(?m)^[ \t]*\{[{%].*[}%]\}[ \t]*$").replace_all(text, "");
    let text = pattern!(r"(?m)([:-] +)((?:\{\{.*\}\}|@[a-zA-Z0-9._-]+@)[^ \n]*)")
        .replace_all(&text, |found: &regex::Captures<'_>| {
            format!("{}'{}'", &found[1], found[2].replace('\'', "''"))
        });
    let text = reindented(&text);
    let mut reader = Yaml {
        parser: Parser::new_from_str(&text),
        anchors: SortedMap::new(),
        out,
    };
    loop {
        match reader.next()? {
            (Event::StreamEnd, _) => return Ok(()),
            (Event::DocumentEnd, _) => reader.out.document += 1,
            event => reader.node(event, "", 0)?,
        }
    }
}

struct Yaml<'a> {
    parser: Parser<'a, StrInput<'a>>,
    /// The length of each anchor's path, and the entries below it.
    anchors: SortedMap<usize, (usize, Range<usize>)>,
    out: &'a mut Entries,
}

impl<'a> Yaml<'a> {
    fn next(&mut self) -> Result<(Event<'a>, usize), String> {
        let next = self
            .parser
            .next_event()
            .ok_or("invalid YAML: it ends early")?;
        let (event, span) = next.map_err(|error| {
            format!(
                "line {}: invalid YAML: {}",
                error.marker().line(),
                error.info()
            )
        })?;
        Ok((event, span.start.line()))
    }

    fn node(
        &mut self,
        (event, line): (Event<'a>, usize),
        path: &str,
        depth: usize,
    ) -> Result<(), String> {
        let first = self.out.list.len();
        let anchor = match event {
            Event::Scalar(value, style, anchor, _) => {
                if style != ScalarStyle::Plain || !matches!(&*value, "" | "~" | "null") {
                    self.out.push(path, value.trim_end_matches('\n'), line)?;
                }
                anchor
            }
            Event::MappingStart(anchor, _) => {
                self.mapping(path, deeper(depth)?)?;
                anchor
            }
            Event::SequenceStart(anchor, _) => {
                for index in 0_usize.. {
                    match self.next()? {
                        (Event::SequenceEnd, _) => break,
                        item => {
                            self.node(item, &child(path, &index.to_string())?, deeper(depth)?)?;
                        }
                    }
                }
                anchor
            }
            Event::Alias(anchor) => return self.copy(anchor, path, |_| true),
            _ => return Ok(()),
        };
        self.anchors
            .insert(anchor, (path.len(), first..self.out.list.len()));
        Ok(())
    }

    fn mapping(&mut self, path: &str, depth: usize) -> Result<(), String> {
        let mut own = SortedSet::new();
        let mut merged = Vec::new();
        loop {
            let key = match self.next()? {
                (Event::MappingEnd, _) => break,
                (Event::Scalar(key, ..), _) => key,
                (_, line) => return Err(format!("line {line}: a YAML key must be text")),
            };
            match self.next()? {
                (Event::Alias(anchor), _) if key == "<<" => merged.push(anchor),
                (Event::SequenceStart(..), _) if key == "<<" => {
                    while let (Event::Alias(anchor), _) = self.next()? {
                        merged.push(anchor);
                    }
                }
                value => self.node(value, &child(path, &key)?, depth)?,
            }
            own.insert(key);
        }
        // A mapping's own keys win over merged ones, and earlier merges over later ones.
        let is_free = |key: &str| {
            !own.contains(key)
                && !key
                    .match_indices('.')
                    .any(|(at, _)| own.contains(&key[..at]))
        };
        merged
            .into_iter()
            .rev()
            .try_for_each(|anchor| self.copy(anchor, path, is_free))
    }

    fn copy(
        &mut self,
        anchor: usize,
        path: &str,
        is_wanted: impl Fn(&str) -> bool,
    ) -> Result<(), String> {
        let (prefix, range) = self.anchors.get(&anchor).cloned().unwrap_or_default();
        for index in range {
            let entry = self.out.list[index].clone();
            match entry.key[prefix..].trim_start_matches('.') {
                "" => self.out.push(path, &entry.value, entry.line)?,
                key if is_wanted(key) => {
                    self.out
                        .push(&child(path, key)?, &entry.value, entry.line)?;
                }
                _ => {}
            }
        }
        Ok(())
    }
}

/// Allows comments and trailing commas, as .NET does.
pub(super) fn json(text: &str, out: &mut Entries) -> Result<(), String> {
    check_size(text)?;
    let options = ParseOptions {
        allow_missing_commas: false,
        ..ParseOptions::default()
    };
    let parsed = jsonc_parser::parse_to_ast(text, &CollectOptions::default(), &options).map_err(
        |error| {
            format!(
                "line {}: invalid JSON: {}",
                error.line_display(),
                error.kind()
            )
        },
    )?;
    let line_ends: Vec<_> = memchr::memchr_iter(b'\n', text.as_bytes()).collect();
    let mut pending = Vec::from_iter(parsed.value.as_ref().map(|root| (String::new(), root)));
    while let Some((path, value)) = pending.pop() {
        let line = line_ends.partition_point(|end| *end < value.start()) + 1;
        match value {
            Value::Object(object) => {
                for it in object.properties.iter().rev() {
                    pending.push((child(&path, it.name.as_str())?, &it.value));
                }
            }
            Value::Array(array) => {
                for (index, it) in array.elements.iter().enumerate().rev() {
                    pending.push((child(&path, &index.to_string())?, it));
                }
            }
            Value::StringLit(string) => out.push(&path, &string.value, line)?,
            Value::NumberLit(_) | Value::BooleanLit(_) => {
                out.push(&path, value.text(text), line)?;
            }
            Value::NullKeyword(_) => {}
        }
    }
    Ok(())
}
