//! Parses a scenario file's TOML into a tree with source spans, and reports syntax errors.

use toml::de::DeTable;

use crate::kafka::config::secrets::suggests_secret;
use crate::kafka::config::{MASK, is_secret};
use crate::scenario::key_hints;
use crate::text::pattern::pattern;

use super::fields::{Kind, TableSpec};
use super::problem::{Diagnostics, PROBLEMS_MAX, Problem};
use super::sources::Sources;
use super::tree::{Entry, Node, SourceId, Span, Table, Value, from_toml};

/// A text longer than this gets its first syntax error only: the parser keeps a copy of each.
const RECOVER_BYTES_MAX: usize = 256 * 1024;

pub(crate) struct Parsed {
    pub(crate) table: Table,
    /// The spans of syntax errors; empty when the file is well-formed.
    pub(crate) torn: Vec<Span>,
}

/// Parses one text; dotted Kafka names come back as one key each.
pub(crate) fn parse(
    sources: &Sources,
    source: SourceId,
    spec: &'static TableSpec,
    diagnostics: &mut Diagnostics,
) -> Parsed {
    let text = sources.text(source);
    let (table, errors) = if text.len() > RECOVER_BYTES_MAX {
        match DeTable::parse(text) {
            Ok(table) => (Some(table), Vec::new()),
            Err(error) => (None, vec![error]),
        }
    } else {
        let (table, errors) = DeTable::parse_recoverable(text);
        (Some(table), errors)
    };
    let mut torn = Vec::new();
    // One mistake causes several errors, and locating each takes a pass over the text.
    for error in errors.into_iter().take(4 * PROBLEMS_MAX) {
        let range = error.span().unwrap_or(0..0);
        let range = range.start.min(text.len())..range.end.clamp(range.start, text.len());
        let span = Span::new(source, &range);
        if torn
            .last()
            .is_some_and(|last| line_of(text, *last) == line_of(text, span))
        {
            continue; // One slip often makes several errors in its line.
        }
        torn.push(span);
        diagnostics.problem(syntax(error.message(), span, text));
    }
    let mut tree = table
        .map(|table| from_toml(table.get_ref(), source))
        .unwrap_or_default();
    flatten_in(spec, &mut tree);
    Parsed { table: tree, torn }
}

fn syntax(message: &str, span: Span, text: &str) -> Problem {
    let problem = Problem::new(format!("invalid TOML: {message}")).at(span, "");
    let line = text.lines().nth(line_of(text, span)).unwrap_or("");
    let is_clash = message.contains("dotted key") || message.contains("duplicate key");
    if is_clash && line.trim_start().starts_with("config.") {
        let (key, value) = line.trim().split_once('=').unwrap_or((line.trim(), " …"));
        let name = key.trim().trim_start_matches("config.");
        let value = if is_secret(name) {
            &format!(" {MASK}")
        } else {
            value
        };
        return problem.hint(format!(
            "quote a Kafka property when one name is a prefix of another: config.\"{name}\" \
             ={value}"
        ));
    }
    let value = line.rsplit('=').next().unwrap_or_default().trim();
    let written = [text.get(span.range()).unwrap_or_default(), value];
    if let Some(number) = written.into_iter().find_map(key_hints::in_digits)
        && !suggests_secret(line)
    {
        return problem.hint(format!("write the number in digits alone: {number}"));
    }
    if message.contains("must be quoted") {
        return problem.hint("quote strings, durations, sizes and names: \"5ms\"");
    }
    problem
}

/// The zero-based line on which a span starts.
pub(crate) fn line_of(text: &str, span: Span) -> usize {
    let before = text.get(..span.start as usize).unwrap_or(text);
    before.matches('\n').count()
}

/// Flattens nested Kafka `config` tables to one entry per dotted name, such as `linger.ms`.
pub(super) fn flatten_in(spec: &'static TableSpec, table: &mut Table) {
    for entry in &mut table.entries {
        let Some(field) = spec.field(&entry.key) else {
            continue;
        };
        match (&field.kind, &mut entry.node.value) {
            (Kind::Kafka, Value::Table(config)) => {
                let mut flat = Table::default();
                flatten("", None, std::mem::take(config), &mut flat);
                *config = flat;
            }
            (Kind::Table(inner), Value::Table(table)) => flatten_in(inner, table),
            (Kind::Tables(inner, _), Value::Array(items)) => {
                for item in items {
                    if let Value::Table(table) = &mut item.value {
                        flatten_in(inner, table);
                    }
                }
            }
            _ => {}
        }
    }
}

fn flatten(prefix: &str, start: Option<Span>, table: Table, flat: &mut Table) {
    for entry in table.entries {
        let key = match prefix {
            "" => entry.key,
            _ => format!("{prefix}.{}", entry.key),
        };
        let first = start.unwrap_or(entry.key_span);
        // A dotted key is underlined from its first part to its last, where they share a line.
        let key_span = Span {
            start: first.start,
            ..entry.key_span
        };
        match entry.node {
            Node {
                value: Value::Table(inner),
                ..
            } => {
                flatten(&key, Some(first), inner, flat);
            }
            node => flat.entries.push(Entry {
                key,
                key_span,
                node,
            }),
        }
    }
}

/// The leading comment of a file, without a line that only names it: the question that it answers.
pub(crate) fn question(text: &str) -> String {
    let is_blank = |line: &&str| line.is_empty();
    let lines = text
        .lines()
        .map(str::trim)
        .filter(|line| !is_directive(line) && !pattern!(r"^# *\S+\.toml$").is_match(line));
    lines
        .skip_while(is_blank)
        .map_while(|line| line.strip_prefix('#'))
        .map(str::trim)
        .skip_while(is_blank)
        .take_while(|line| !line.is_empty())
        .collect::<Vec<_>>()
        .join(" ")
}

/// Whether a comment is addressed to an editor or a shell, such as `#:schema kdrill.json`.
fn is_directive(line: &str) -> bool {
    const STARTS: [&str; 8] = [
        "!/",
        ":schema",
        ":tombi",
        "$schema",
        "-*-",
        "vim:",
        "taplo:",
        "yaml-language-server:",
    ];
    let comment = line.strip_prefix('#').unwrap_or_default().trim_start();
    STARTS.iter().any(|start| comment.starts_with(start))
}
