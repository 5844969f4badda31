//! Parses `logs [NAME] [--tail N] [--follow]`, which prints a simulated process's log.

use super::pipe::{self, Grep};
use super::words::{self, Word};
use super::{COMPLETIONS_MAX, Names, Problem};
use crate::sim::config::Peer;
use crate::text::strings::nearest;

/// Placeholders for an empty log and for dropped lines.
pub(crate) const NO_LINES: &str = "-- no lines --";
pub(crate) const OMITTED: &str =
    "-- older lines are omitted; `kdrill run --logs DIR` writes all --";
const USAGE: &str = "usage: logs [NAME] [--tail N] [--follow]; `logs` lists the names";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LogsCommand {
    /// `None` lists the sources, unless there is an option.
    pub(crate) source: Option<Peer>,
    pub(crate) tail: Option<usize>,
    pub(crate) follows: bool,
    pub(crate) greps: Vec<Grep>,
}

/// Parses a line that starts with `logs`.
pub(crate) fn parse(line: &str, names: &Names) -> Result<LogsCommand, Problem> {
    let (line, greps) = pipe::split(line)?;
    let words = words::split(line).map_err(|it| Problem::new("unclosed quote", it.range))?;
    let mut command = LogsCommand {
        greps,
        ..LogsCommand::default()
    };
    let mut words = words.iter().skip(1);
    let mut name = Vec::new();
    while let Some(word) = words.next() {
        let problem = |text: &str| Problem::new(text, word.range.clone()).hint(USAGE);
        let count = match word.text.as_str() {
            "-f" | "--follow" => {
                command.follows = true;
                continue;
            }
            "-n" | "--tail" => words.next().map_or("", |it| &it.text),
            text if text.starts_with("--tail=") => &text["--tail=".len()..],
            text if text.starts_with('-') && names.peer(text).is_none() => {
                return Err(problem(&format!("unknown option `{text}`")));
            }
            _ => {
                name.push(word);
                continue;
            }
        };
        let count = count
            .parse()
            .map_err(|_| problem("`--tail` requires a number of lines"))?;
        command.tail = Some(count);
    }
    if !name.is_empty() {
        command.source = Some(source(&name, names)?);
    } else if command.follows || command.tail.is_some() {
        command.source = Some(Peer::Any);
    }
    Ok(command)
}

fn source(words: &[&Word], names: &Names) -> Result<Peer, Problem> {
    let texts: Vec<_> = words.iter().map(|it| it.text.as_str()).collect();
    let broker = |id| names.broker(id).map(Peer::Broker);
    let member = |name| {
        names
            .member(name)
            .map(|it| Peer::Member(it.group, it.number))
    };
    let found = match texts[..] {
        ["broker", id] => broker(id),
        ["producer", name] => names.producer(name).map(Peer::Producer),
        ["consumer" | "group", name] => names.group(name).map(Peer::Group).or_else(|| member(name)),
        [name] => names
            .peer(name)
            .or_else(|| broker(name.strip_prefix("broker-")?))
            .or_else(|| broker(name.strip_prefix("kafka-")?))
            .or((name == "all").then_some(Peer::Any)),
        _ => None,
    };
    found.ok_or_else(|| {
        let name = texts.join(" ");
        let known = sources(names).collect::<Vec<_>>();
        let range = words[0].range.start..words[words.len() - 1].range.end;
        let near = nearest(&name, known.iter().map(String::as_str)).filter(|_| words.len() == 1);
        Problem::new(format!("no process named `{name}`"), range).maybe(near, || USAGE.to_owned())
    })
}

fn sources(names: &Names) -> impl Iterator<Item = String> {
    let brokers = names.brokers().map(|id| format!("broker-{id}"));
    let clients = names.producers().chain(names.groups()).map(str::to_owned);
    let fixed = ["all", "controller"].map(str::to_owned);
    fixed
        .into_iter()
        .chain(brokers)
        .chain(clients)
        .chain(names.members())
}

/// The start offset of the last word of a `logs` line, and its completions.
pub(crate) fn complete(line: &str, names: &Names) -> Option<(usize, Vec<String>)> {
    let start = line.rfind(' ')? + 1;
    let (before, begun) = line.split_at(start);
    let words: Vec<String> = match before.split_whitespace().collect::<Vec<_>>()[..] {
        ["logs", .., "-n" | "--tail"] => Vec::new(),
        ["logs", ..] if before.contains('|') => Vec::new(),
        ["logs", ..] if begun.starts_with('-') => vec!["--follow".into(), "--tail".into()],
        ["logs", .., "broker"] => names.brokers().map(|it| it.to_string()).collect(),
        ["logs", .., "producer"] => names.producers().map(str::to_owned).collect(),
        ["logs", .., "consumer" | "group"] => names
            .groups()
            .map(str::to_owned)
            .chain(names.members())
            .collect(),
        ["logs", ..] => sources(names).collect(),
        _ => return None,
    };
    let fitting = words.into_iter().filter(|it| it.starts_with(begun));
    Some((start, fitting.take(COMPLETIONS_MAX).collect()))
}
