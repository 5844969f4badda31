//! Finds possible secrets in scenario text, for diagnostics and saved sessions.
//!
//! A value is visible only under a scenario field or a harmless Kafka key. Text with syntax errors
//! is also checked line by line, because it may be another kind of file altogether.

use std::ops::{Bound, Range};
use std::sync::LazyLock;

use toml::de::DeTable;

use crate::command::units;
use crate::compact::SortedSet;
use crate::kafka::config::catalog::Component;
use crate::kafka::config::secrets::{is_plausible_key, suggests_secret};
use crate::kafka::config::{MASK, is_secret, shown};
use crate::secrets::masked;
use crate::text::pattern::is_in;

use super::fields::{Kind, ROOT};
use super::shape::written;
use super::tree::{Node, SourceId, Table, Value, from_toml, with_strings};

const COMMAND_FIELDS: &[&str] = &["do", "solution", "trap", "require"];

/// Field names under which YAML files often hold credentials.
const AMBIGUOUS_FIELDS: &[&str] = &["key", "value", "user", "config"];

static FIELDS: LazyLock<SortedSet<&str>> = LazyLock::new(|| {
    let mut names = SortedSet::new();
    let mut pending = vec![Kind::Table(&ROOT)];
    while let Some(kind) = pending.pop() {
        match kind {
            Kind::Table(spec) | Kind::Tables(spec, _) => {
                names.extend(spec.fields.iter().map(|field| field.name));
                pending.extend(spec.fields.iter().map(|field| field.kind));
            }
            Kind::List(inner) => pending.push(*inner),
            Kind::Either(kinds) => pending.extend(kinds),
            _ => {}
        }
    }
    names
});

/// Whether a word is a field name, an index, or a field name with one typo.
fn is_field(word: &str) -> bool {
    let is_typo = |prefix: &str| {
        FIELDS
            .range::<str, _>((Bound::Included(prefix), Bound::Unbounded))
            .take_while(|field| field.starts_with(prefix))
            .filter(|field| field.len().abs_diff(word.len()) <= 1)
            .any(|field| strsim::osa_distance(field, word) == 1)
    };
    FIELDS.contains(word) || word.parse::<u16>().is_ok() || word.get(..2).is_some_and(is_typo)
}

/// The Kafka key in a path that lacks `config.`, such as `linger.ms` in `producer.linger.ms`.
fn misplaced_key(mut path: &str) -> &str {
    while is_secret(path)
        && let Some((table, rest)) = path.split_once('.')
        && is_field(table)
    {
        path = rest;
    }
    path
}

/// The harmless Kafka key of several words that a path ends in, such as `linger.ms` in
/// `producer.trips.linger.ms`.
fn harmless_key(path: &str) -> Option<&str> {
    let mut ends = std::iter::successors(Some(path), |end| Some(end.split_once('.')?.1));
    ends.find(|end| end.contains('.') && !is_secret(end))
        .filter(|_| !suggests_secret(path))
}

/// The replacement for the value at a dotted path, if it needs one.
fn replacement(path: &str, value: &str) -> Option<String> {
    let field = path.rsplit('.').next().unwrap_or_default();
    let is_call = ["produce ", "send_offsets", "init_", "commit_", "abort_"]
        .iter()
        .any(|call| value.starts_with(call));
    let safe = match path.split_once("config.") {
        Some((_, key)) => shown(key, value).to_owned(),
        None if super::timing::is_time(field, value) && !suggests_secret(path) => return None,
        None if !path.split('.').all(is_field) => shown(misplaced_key(path), value).to_owned(),
        None if field == "set" && value.contains('=') => redact_override(value),
        None if matches!(field, "variables" | "aliases") => masked(value),
        None if COMMAND_FIELDS.contains(&field) && !is_call => masked(value),
        None => return None,
    };
    (safe != value).then_some(safe)
}

/// The range of each secret value in a tree, with its replacement.
type Edits = Vec<(Range<usize>, String)>;

fn search(path: &str, table: &Table, found: &mut Edits) {
    for entry in &table.entries {
        let path = format!("{path}.{}", entry.key);
        search_value(path.trim_start_matches('.'), &entry.node, found);
    }
}

fn search_value(path: &str, node: &Node, found: &mut Edits) {
    match &node.value {
        Value::Table(table) => search(path, table, found),
        Value::Array(items) if node.is_array_of_tables() || replacement(path, "0").is_none() => {
            for item in items {
                search_value(path, item, found);
            }
        }
        Value::Boolean(_) => {}
        value if is_harmless_quantity(path, &written(value)) => {}
        _ => found.extend(
            replacement(path, node.as_text().unwrap_or("0")).map(|safe| (node.span.range(), safe)),
        ),
    }
}

/// Whether a value is a short number or quantity under a name that suggests no secret.
fn is_harmless_quantity(path: &str, value: &str) -> bool {
    /// An account number or token is longer.
    const CHARS_MAX: usize = 10;
    const SECRET_WORDS: &str = "pin pass pwd pw key apikey auth otp code cvv account id";

    let is_quantity = value.parse::<f64>().is_ok_and(f64::is_finite)
        || units::duration(value).is_ok()
        || units::size(value).is_ok()
        || units::byte_rate(value).is_ok()
        || units::record_rate(value).is_ok()
        || units::share(value).is_ok();
    // The `key` of a load describes record keys.
    let name = path.to_ascii_lowercase().replace("load.key.", "");
    let mut words = name.split(['.', '-', '_']);
    is_quantity
        && value.len() <= CHARS_MAX
        && !suggests_secret(name.split_once("config.").map_or(&name, |(_, key)| key))
        && !words.any(|it| is_in(it, SECRET_WORDS))
}

/// Where a parsed text holds secrets.
pub(super) fn in_tree(table: &Table, text: &str) -> Vec<Range<usize>> {
    let mut edits = Vec::new();
    search("", table, &mut edits);
    let narrowed = edits.into_iter().map(|(range, safe)| {
        // A command keeps the words before its secret.
        let kept = safe.split(MASK).next().unwrap_or_default();
        let offset = text.get(range.clone()).and_then(|it| it.find(kept));
        range.start + offset.map_or(0, |at| at + kept.len())..range.end
    });
    narrowed.chain(in_comments(text)).collect()
}

/// Comments on a line that names a credential, such as a setting that was commented out.
fn in_comments(text: &str) -> impl Iterator<Item = Range<usize>> {
    lines(text).filter_map(|(start, line)| {
        let is_outside_strings = |at: &usize| line[..*at].matches('"').count().is_multiple_of(2);
        let at = line
            .match_indices('#')
            .map(|(at, _)| at)
            .take(8)
            .find(is_outside_strings)?;
        let key = line
            .split_once("config.")
            .and_then(|(_, rest)| rest.split_once('='));
        let is_setting = key.is_some_and(|(key, _)| is_secret(key.trim_matches([' ', '"'])));
        (is_setting || suggests_secret(line)).then_some(start + at + 1..start + line.len())
    })
}

fn lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    text.split_inclusive('\n').scan(0, |next, line| {
        Some((std::mem::replace(next, *next + line.len()), line.trim_end()))
    })
}

/// Where a text with syntax errors may hold secrets.
pub(super) fn in_lines(text: &str) -> Vec<Range<usize>> {
    let ranges = lines(text).map(|(start, line)| start + visible_bytes(line)..start + line.len());
    ranges.filter(|range| !range.is_empty()).collect()
}

/// How much of the beginning of an unparsed line is safe to show.
fn visible_bytes(line: &str) -> usize {
    if line
        .trim_matches([' ', '[', ']'])
        .split('.')
        .all(|word| word.is_empty() || FIELDS.contains(word))
    {
        return line.len();
    }
    if let Some(visible) = visible_in_yaml(line) {
        return visible;
    }
    let mut start = 0;
    for part in line.split_inclusive('=').filter(|part| part.ends_with('=')) {
        let key = part.trim_end_matches(['=', ' ']);
        let key = if start == 0 {
            key.trim()
        } else {
            key.rsplit([' ', ',', '{']).next().unwrap_or_default()
        };
        let key = key.replace(['"', '\''], "");
        let end = start + part.len();
        if replacement(&key, line[end..].split('=').next().unwrap_or("")).is_some()
            || replacement(&key, "0").is_some()
        {
            return if is_plausible_key(&key) {
                line.len() - line[end..].trim_start().len()
            } else {
                start
            };
        }
        start = end;
    }
    if start == 0 || suggests_secret(&line[start..]) {
        start
    } else {
        line.len()
    }
}

/// [`visible_bytes`] of a `key: value` line; `None` for other lines.
fn visible_in_yaml(line: &str) -> Option<usize> {
    let (key, value) = line.split_once(": ")?;
    let key = key.trim().trim_matches(['"', '\'']);
    let is_known = !is_secret(misplaced_key(key))
        || (FIELDS.contains(key) && !AMBIGUOUS_FIELDS.contains(&key));
    let is_single_value = !value.contains(['=', '@', '?', '{', '#']) && !value.contains(": ");
    let is_safe =
        is_known && is_single_value && !suggests_secret(value) && replacement(key, value).is_none();
    is_plausible_key(key).then(|| line.len() - if is_safe { 0 } else { value.len() })
}

/// Valid TOML without its secret values.
fn redact_values(text: &str) -> Option<String> {
    let table = from_toml(DeTable::parse(text).ok()?.get_ref(), SourceId(0));
    let mut edits = Vec::new();
    search("", &table, &mut edits);
    Some(with_strings(text, edits))
}

/// A scenario's text without its secrets. It gives the same run.
pub(super) fn redact_toml(text: &str) -> String {
    let mut text = redact_values(text).unwrap_or_default();
    for range in in_comments(&text).collect::<Vec<_>>().into_iter().rev() {
        text.replace_range(range, MASK);
    }
    text
}

/// `--set PATH=VALUE` without its secrets. It gives the same run.
pub(crate) fn redact_override(set: &str) -> String {
    let Some((path, value)) = set.split_once('=') else {
        return masked(set);
    };
    let plain = path.replace(['"', '\'', ' '], "");
    // The path also holds the user's names for producers and topics, so only its end counts.
    let field = plain.rsplit('.').next().unwrap_or_default();
    let key = match plain.rsplit_once(".config.") {
        Some((_, key)) if !FIELDS.contains(key) || key == "key" => format!("config.{key}"),
        None if plain.starts_with("config.") => plain.clone(),
        // A property's short name can end in a field's name, as `ssl.keystore.key` does.
        None if is_field(field) && is_property(&plain) => format!("config.{plain}"),
        _ if field == "config" && !value.contains('{') => return format!("{path}={MASK}"),
        _ if field == "set" => "unknown".to_owned(),
        _ => harmless_key(&plain).map_or_else(|| field.to_owned(), |key| format!("config.{key}")),
    };
    let safe = match redact_values(&format!("{key}={value}")) {
        Some(text) => text.get(key.len() + 1..).unwrap_or(MASK).to_owned(),
        None if value.contains('{')
            && visible_bytes(&format!("{key}={value}")) <= key.len() + value.len() =>
        {
            MASK.to_owned()
        }
        None => replacement(&key, value).unwrap_or_else(|| value.to_owned()),
    };
    format!("{path}={safe}")
}

fn is_property(name: &str) -> bool {
    use Component::{Broker, Consumer, Librdkafka, Producer, Topic};
    [Broker, Consumer, Librdkafka, Producer, Topic]
        .iter()
        .any(|it| it.find(name).is_some())
}

/// The part of `--set PATH=VALUE` that diagnostics must hide.
pub(super) fn in_override(set: &str) -> Option<Range<usize>> {
    let safe = redact_override(set);
    let ((start, _), _) = set
        .char_indices()
        .zip(safe.chars())
        .find(|((_, a), b)| a != b)?;
    Some(start..set.len())
}
