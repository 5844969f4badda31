//! Configuration import: flattens YAML and JSON files to dotted keys with values.

use jsonc_parser::ast::Value;
use jsonc_parser::common::Ranged;
use jsonc_parser::{CollectOptions, ParseOptions};

use crate::compact::SortedSet;
use crate::import::pattern;
use crate::text::yaml::tree::{self, Content, Entry, ErrorKind, Node, Style};

use super::{ENTRIES_MAX, Entries, Form, Written, joined, too_deep, too_large};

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
    let documents = tree::documents(&text).map_err(|tree::Error { line, kind }| match kind {
        ErrorKind::Syntax(why) => format!("line {line}: invalid YAML: {why}"),
        ErrorKind::ComplexKey => format!("line {line}: a YAML key must be text"),
        ErrorKind::TooDeep => too_deep(),
        ErrorKind::TooLarge => too_large(),
    })?;
    for document in &documents {
        flatten(document, ("", ""), &|_| true, out)?;
        out.document += 1;
    }
    Ok(())
}

/// Adds the values below `path` whose whole keys are wanted. A key may be repeated, as it is in the
/// branches of a template. `name` is the last key in the path.
fn flatten(
    node: &Node,
    (path, name): (&str, &str),
    is_wanted: &dyn Fn(&str) -> bool,
    out: &mut Entries,
) -> Result<(), String> {
    match &node.content {
        Content::Scalar(text, Style::Plain) if matches!(&**text, "" | "~" | "null") => Ok(()),
        Content::Scalar(..) if !is_wanted(path) => Ok(()),
        Content::Scalar(text, style) => {
            let line = node.line - usize::from(*style == Style::Block);
            let written = Written::new(name, Form::Yaml);
            out.push(path, text.trim_end_matches('\n'), line, written)
        }
        Content::List(items) => items.iter().enumerate().try_for_each(|(index, item)| {
            flatten(
                item,
                (&child(path, &index.to_string())?, name),
                is_wanted,
                out,
            )
        }),
        Content::Map(entries) => {
            let mut own = SortedSet::new();
            for entry in entries.iter().filter(|it| it.merged().is_none()) {
                let path = child(path, &entry.key)?;
                flatten(&entry.value, (&path, &entry.key), is_wanted, out)?;
                own.insert(&*entry.key);
            }
            // A mapping's own keys win over merged ones, and earlier merges over later ones.
            let is_inherited = |whole: &str| {
                let key = whole[path.len()..].trim_start_matches('.');
                let mut parents = key.match_indices('.').map(|(at, _)| &key[..at]);
                !own.contains(key) && !parents.any(|it| own.contains(it)) && is_wanted(whole)
            };
            let merged = entries.iter().filter_map(Entry::merged).flatten();
            let mappings = merged.filter(|it| matches!(it.content, Content::Map(_)));
            mappings
                .rev()
                .try_for_each(|it| flatten(it, (path, name), &is_inherited, out))
        }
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
    let mut pending = Vec::from_iter(parsed.value.as_ref().map(|it| (String::new(), "", it)));
    while let Some((path, name, value)) = pending.pop() {
        let written = Written::new(name, Form::Json);
        let line = line_ends.partition_point(|end| *end < value.start()) + 1;
        match value {
            Value::Object(object) => {
                for it in object.properties.iter().rev() {
                    let name = it.name.as_str();
                    pending.push((child(&path, name)?, name, &it.value));
                }
            }
            Value::Array(array) => {
                for (index, it) in array.elements.iter().enumerate().rev() {
                    pending.push((child(&path, &index.to_string())?, name, it));
                }
            }
            Value::StringLit(string) => out.push(&path, &string.value, line, written)?,
            Value::NumberLit(_) | Value::BooleanLit(_) => {
                out.push(&path, value.text(text), line, written)?;
            }
            Value::NullKeyword(_) => {}
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each value as `document:line key=value`.
    fn flattened(text: &str) -> Vec<String> {
        let mut out = Entries::default();
        yaml(text, &mut out).unwrap();
        let entries = out.list.iter();
        entries
            .map(|it| format!("{}:{} {}={}", it.document, it.line, it.key, it.value))
            .collect()
    }

    #[test]
    fn own_keys_hide_merged_ones_however_they_are_nested() {
        let text = "a: &a {linger: {ms: 1}, acks: 1}\nb: &b {acks: 0}\n\
                    c:\n  <<: [*a, *b]\n  linger.ms: 5\n";
        assert_eq!(
            flattened(text)[3..],
            ["0:5 c.linger.ms=5", "0:2 c.acks=0", "0:1 c.acks=1"]
        );
    }

    #[test]
    fn a_template_may_repeat_a_key_and_merge_a_placeholder() {
        let text = "{{ if .a }}\nacks: 1\n{{ else }}\nacks: NULL\n{{ end }}\n\
                    <<: {{ .more }}\n---\nnone: ~\nfile: |\n  text\n";
        assert_eq!(
            flattened(text),
            ["0:2 acks=1", "0:4 acks=NULL", "1:9 file=text"]
        );
    }
}
