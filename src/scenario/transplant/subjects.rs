//! Finds the names in one string of an incident: a command, a metric path or prose.

use crate::command::mentions::{Mention, NameKind, in_command, in_prose};
use crate::command::words;
use crate::insight::observation::metrics::pattern::expand;
use crate::sim::config::Config;
use crate::text::pattern::{is_in, pattern};

/// The names in `text`, the value of `key`, and whether the rest of it may have further names.
pub(super) fn find(key: &str, text: &str, config: &Config) -> (Vec<Mention>, bool) {
    let time = pattern!("^ *at +[^ ]+ +").find(text);
    let start = time.map_or(0, |it| it.end());
    let verb = text[start..].split(' ').next().unwrap_or_default();
    let is_command = is_in(key, "do solution trap require forbid");
    if key == "about" || is_command && is_in(verb, "logs status df du iostat escalate") {
        return (broker_operands(text), true);
    }
    let parsed = match key {
        "metric" => in_path(text, config),
        _ if is_command => in_command(text, start..text.len()),
        _ => None,
    };
    parsed.map_or_else(|| (in_prose(text), true), |found| (found, false))
}

/// The names in a metric path, which has the segments of any metric that it matches.
fn in_path(path: &str, config: &Config) -> Option<Vec<Mention>> {
    let metric = *expand(path, config).ok()?.first()?;
    let mut found = Vec::new();
    let mut start = 0;
    let mut expected = None;
    for segment in metric.subject.segments(config) {
        let rest = path.get(start..)?;
        let is_literal = rest.starts_with(&format!("{segment}."));
        let end = start
            + if is_literal {
                segment.len()
            } else {
                rest.find('.')?
            };
        let range = start..end;
        found.extend(expected.map(|kind| Mention { kind, range }));
        start = end + 1;
        expected = match (expected, segment.as_str()) {
            (None, "producer" | "consumer" | "ledger") => Some(NameKind::Client),
            (None, "broker" | "node" | "replica") => Some(NameKind::Broker),
            (None, "txn") => Some(NameKind::TransactionalId),
            (None, "topic") => Some(NameKind::Topic),
            (Some(NameKind::Broker), _) if path.starts_with("replica.") => Some(NameKind::Topic),
            (Some(NameKind::Topic), _) => Some(NameKind::Partition),
            _ => None,
        };
    }
    Some(found)
}

/// The operands of a host command that are broker ids, as in `logs --tail 5 3`.
fn broker_operands(line: &str) -> Vec<Mention> {
    let mut found = Vec::new();
    let mut is_count = false;
    let words = words::split(line).into_iter().flatten();
    for word in words.take_while(|it| it.text != "|") {
        if !is_count && word.text.parse::<u32>().is_ok() {
            let kind = NameKind::Broker;
            let range = word.range;
            found.push(Mention { kind, range });
        }
        is_count = is_in(&word.text, "-n --tail");
    }
    found
}
