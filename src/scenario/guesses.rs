//! The values of a scenario that `kdrill new` has marked as guessed, and that nobody has confirmed
//! since, by removing the mark or by overriding the value.

use super::secrets::redact_override;
use super::shape::written;
use super::sources::Sources;
use super::tree::{Entry, Node, SourceId, Span, Table, Value};

/// It begins the comment on the line of such a value. On a line of its own, it names a guess that
/// has no value, up to a semicolon.
pub(crate) const MARK: &str = "# guessed";

struct Guess<'a> {
    key: &'a str,
    /// `None` for a list or a table, and if the key has several values.
    value: Option<String>,
}

/// Each guessed key once, such as `partitions=12`.
pub(super) fn of(document: &Table, sources: &Sources) -> Vec<String> {
    if !sources.texts().any(|text| text.contains(MARK)) {
        return Vec::new();
    }
    let mut guesses = Vec::new();
    collect(document, sources, &mut guesses);
    let shown = |guess: Guess<'_>| match guess.value {
        Some(value) => redact_override(&format!("{}={value}", guess.key)),
        None => guess.key.to_owned(),
    };
    let mut all: Vec<_> = guesses.into_iter().map(shown).collect();
    for (source, text) in (0..).map(SourceId).zip(sources.texts()) {
        let prefix = format!("\n{MARK}: ");
        for (offset, _) in text.match_indices(&prefix) {
            let mut parts = text[offset + prefix.len()..].split([';', '\r', '\n']);
            let name = redact_override(parts.next().unwrap_or_default());
            let mark = Span::new(source, &(offset..offset));
            // A value in the same file can be the translated default of a Python client.
            let value = setting(document, mark, &name).filter(|it| it.span.source != source);
            if value.is_none() && !all.contains(&name) {
                all.push(name);
            }
        }
    }
    all
}

/// The value of `config.KEY` in the table that contains `mark`, such as one `[[producer]]`.
fn setting<'a>(document: &'a Table, mark: Span, name: &str) -> Option<&'a Node> {
    let key = name.strip_prefix("config.")?;
    let nodes = document.entries.iter().map(|it| &it.node);
    let nodes = nodes.flat_map(|it| it.as_array().unwrap_or(std::slice::from_ref(it)));
    let last_key_before = |table: &&Table| {
        let spans = table.entries.iter().map(|it| it.key_span);
        let before = spans.filter(|it| it.source == mark.source && it.start < mark.start);
        before.map(|it| it.start).max()
    };
    let table = nodes
        .filter_map(Node::as_table)
        .max_by_key(last_key_before)?;
    table.get("config")?.as_table()?.get(key)
}

fn collect<'a>(table: &Table, sources: &'a Sources, guesses: &mut Vec<Guess<'a>>) {
    for entry in &table.entries {
        match (marked(entry, sources), &entry.node.value) {
            (Some(guess), _) => match guesses.iter_mut().find(|it| it.key == guess.key) {
                Some(known) => drop(known.value.take_if(|it| Some(&*it) != guess.value.as_ref())),
                None => guesses.push(guess),
            },
            (None, Value::Table(table)) => collect(table, sources, guesses),
            (None, Value::Array(items)) => {
                for table in items.iter().filter_map(|it| it.as_table()) {
                    collect(table, sources, guesses);
                }
            }
            (None, _) => {}
        }
    }
}

/// The entry, if it is the whole value of a marked line.
fn marked<'a>(entry: &Entry, sources: &'a Sources) -> Option<Guess<'a>> {
    let span = entry.node.span;
    let (before, after) = sources
        .text(span.source)
        .split_at(sources.range(span).start);
    let key = before
        .rsplit('\n')
        .next()?
        .trim_end()
        .strip_suffix('=')?
        .trim();
    (!key.contains('=') && after.lines().next()?.contains(MARK)).then_some(())?;
    let value = match &entry.node.value {
        Value::Table(table)
            if table
                .entries
                .first()
                .is_some_and(|it| it.node.span.source != span.source) =>
        {
            return None;
        }
        Value::Table(_) | Value::Array(_) => None,
        value => Some(written(value)),
    };
    Some(Guess { key, value })
}
