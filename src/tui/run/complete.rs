//! Tab completion at the dashboard's prompt: commands, names, metric paths and producer settings.
//! Settings are listed with their values and descriptions.

use super::{Run, chart};
use crate::command;
use crate::command::prompt::{self, Arguments, Mode};
use crate::compact::SortedSet;
use crate::insight::observation::metrics::inventory;
use crate::rehearsal::operator::TEAMS;
use crate::session::Session;
use crate::shell;
use crate::sim::ids::ProducerIndex;
use crate::tui::keys::line_edit::LineEdit;
use crate::tui::state::dialog::controls;
use crate::tui::state::msg::parts::FrontEndMsg;
use crate::tui::state::prompt::Completion;

/// The completions of the last word of `line`.
pub(super) fn complete(run: &mut Run, line: &str) -> Completion {
    let session = &run.session;
    let followed = run.scene().producer();
    let mut completion = candidates(session, line, &run.modes());
    let mut notes = Vec::new();
    if let Some(producer) = producer_of(session, line, followed) {
        let start = line.rfind(' ').map_or(0, |at| at + 1);
        let begun = &line[start..];
        if let Some((key, value)) = begun.split_once('=') {
            notes = values(session, producer, key, value);
            completion.words.clear();
        } else {
            notes = keys(
                session,
                producer,
                begun,
                &completion.words,
                line.starts_with("set producer "),
            );
            if line.starts_with("what-if ") {
                notes.extend(what_if_keys(session, producer, begun));
            }
        }
        let new = notes
            .iter()
            .map(|it| &it.0)
            .filter(|it| !completion.words.contains(it));
        let new: Vec<_> = new.cloned().collect();
        if !new.is_empty() {
            completion.start = start;
            completion.words.extend(new);
        }
    }
    run.send(FrontEndMsg::CompletionNotes(notes));
    completion
}

/// The producer whose settings the last word of `set`, `deploy` or `what-if` is about.
fn producer_of(
    session: &Session,
    line: &str,
    followed: Option<ProducerIndex>,
) -> Option<ProducerIndex> {
    let (before, _) = line.rsplit_once(' ').filter(|_| !session.is_on_call())?;
    let named = |name| session.names().producer(name);
    let takes_settings = |verb| {
        verb == "set"
            || prompt::word(verb).is_some_and(|it| it.arguments == Arguments::ProducerSettings)
    };
    match before.split_whitespace().collect::<Vec<_>>()[..] {
        ["set", "producer"] => None,
        ["set", "producer", name, ..] | ["deploy", name, ..] => named(name),
        [verb, name, ..] if takes_settings(verb) && !name.contains('=') => named(name),
        [verb, ..] if takes_settings(verb) => followed,
        _ => None,
    }
}

/// `KEY=`, with its value and meaning. `set producer` takes only the keys that it has `offered`.
fn keys(
    session: &Session,
    producer: ProducerIndex,
    begun: &str,
    offered: &[String],
    is_client_only: bool,
) -> Vec<(String, String)> {
    let all = command::producer_keys(producer, session.names()).into_iter();
    let main = controls::list(session, producer, &LineEdit::default());
    let note = |(key, help): (&str, &str)| {
        let word = format!("{key}=");
        let value = match main.iter().find(|it| it.key == key) {
            Some(control) => control.value(session, producer),
            None => controls::client_value(session, producer, key),
        };
        let fits = key.starts_with(begun) && (!is_client_only || offered.contains(&word));
        fits.then(|| (word, format!("{value:<10} {help}")))
    };
    all.filter_map(note).collect()
}

/// `NAME=` of the controls that only `what-if` takes, with their values and meanings.
fn what_if_keys(session: &Session, producer: ProducerIndex, begun: &str) -> Vec<(String, String)> {
    let all = controls::list(session, producer, &LineEdit::default()).into_iter();
    let fitting = all.filter(|it| !it.is_deployable() && it.name.starts_with(begun));
    let note = |it: controls::Control| {
        let value = it.value(session, producer);
        (
            format!("{}=", it.name),
            format!("{value:<10} {}", it.meaning),
        )
    };
    fitting.map(note).collect()
}

/// `KEY=VALUE` for the current value and the sensible ones.
fn values(
    session: &Session,
    producer: ProducerIndex,
    key: &str,
    begun: &str,
) -> Vec<(String, String)> {
    let mut search = LineEdit::default();
    search.set(key);
    let found = controls::list(session, producer, &search);
    let Some(control) = found.into_iter().find(|it| it.key == key || it.name == key) else {
        return Vec::new();
    };
    let current = control.value(session, producer);
    let mut values = control.scale.values(&current);
    let now = values
        .iter()
        .position(|it| it == control.scale.canonical(&current));
    values.rotate_left(now.unwrap_or(0));
    let note = |(index, value): (usize, &String)| {
        let now = if index == 0 && now.is_some() {
            ", the current value"
        } else {
            ""
        };
        (
            format!("{key}={value}"),
            format!("{}{now}", control.scale.shown(value)),
        )
    };
    let fitting = values
        .iter()
        .enumerate()
        .filter(|it| it.1.starts_with(begun));
    fitting.map(note).collect()
}

/// Commands, names and paths.
fn candidates(session: &Session, line: &str, modes: &[Mode]) -> Completion {
    let start = line.trim_end_matches(|c: char| !c.is_whitespace()).len();
    let (before, begun) = line.split_at(start);
    if let Some(completion) = arguments(session, line, before) {
        return completion;
    }
    let offers = command::complete(line, line.len(), session.names());
    let start = offers.first().map_or(start, |offer| offer.replace.start);
    let is_real = |offer: &command::Completion| {
        let line = format!("{}{}", &line[..offer.replace.start], offer.text);
        !session.is_on_call()
            || !command::is_simulator_only(&line.split_whitespace().collect::<Vec<_>>())
    };
    let of_cluster = offers.into_iter().filter(is_real).map(|offer| offer.text);
    let of_prompt =
        prompt::names(modes).filter(|name| before.trim().is_empty() && name.starts_with(begun));
    let words = of_cluster.chain(of_prompt.map(str::to_owned));
    let words = words.chain(shell::complete(line)).collect();
    Completion { start, words }
}

/// Completes an argument of a prompt word or of the main `kubectl` commands. `before` is the line
/// without its last word.
fn arguments(session: &Session, line: &str, before: &str) -> Option<Completion> {
    let names = session.names();
    let config = session.simulation().config();
    let owned = |words: &[&str]| words.iter().map(|it| (*it).to_owned()).collect();
    let clients = || names.producers().chain(names.groups());
    let start = before.len();
    let begun = &line[before.len()..];
    let typed: Vec<_> = before.split_whitespace().collect();
    let mut words: Vec<String> = match (prompt::word(before).map(|it| it.arguments), &typed[..]) {
        (Some(Arguments::Fixed(words)), [_]) => owned(words),
        (Some(Arguments::MetricPaths), _) => {
            let metrics =
                inventory::select(config, |_| true).filter(|it| chart::is_visible(*it, session));
            let paths = metrics.map(|it| it.path(config)).chain(["off".to_owned()]);
            return Some(complete_path(paths, line, begun, '.'));
        }
        (Some(Arguments::SeriesNames), _) => {
            let mut parts = line.rsplit(|c: char| !c.is_alphanumeric() && c != '_');
            return Some(complete_path(
                session.query_names(),
                line,
                parts.next()?,
                '_',
            ));
        }
        (Some(Arguments::LogSources), _) => {
            let (start, words) = command::logs::complete(line, names)?;
            return Some(Completion { start, words });
        }
        (Some(Arguments::Teams), [_]) => owned(&TEAMS),
        (Some(Arguments::Teams), [_, _]) => {
            let brokers = names.brokers().map(|id| format!("kafka-{id}"));
            brokers.chain(clients().map(str::to_owned)).collect()
        }
        (Some(Arguments::Causes), [_]) => session
            .causes()
            .iter()
            .map(|(name, _)| (*name).to_owned())
            .collect(),
        (_, ["kubectl"]) => owned(&[
            "delete", "describe", "get", "logs", "rollout", "scale", "set",
        ]),
        (_, ["kubectl", "get"]) => owned(&["deployments", "events", "pods"]),
        (_, ["kubectl", "rollout"]) => owned(&["history", "restart", "status", "undo"]),
        (_, ["kubectl", "rollout", _]) => clients().map(|it| format!("deploy/{it}")).collect(),
        _ => return None,
    };
    words.retain(|word| word.starts_with(begun));
    Some(Completion { start, words })
}

/// Completes a path up to the first segment that is ambiguous.
fn complete_path(
    paths: impl Iterator<Item = String>,
    line: &str,
    begun: &str,
    separator: char,
) -> Completion {
    let paths: Vec<_> = paths.filter(|it| it.starts_with(begun)).collect();
    let mut known = begun.len();
    loop {
        let segment_end = |path: &str| {
            path[known..]
                .find(separator)
                .map_or(path.len(), |at| known + at + 1)
        };
        let words: SortedSet<_> = paths.iter().map(|it| &it[..segment_end(it)]).collect();
        match words.first() {
            Some(only) if words.len() == 1 && only.ends_with(separator) => known = only.len(),
            _ => {
                let words = words.into_iter().map(str::to_owned).collect();
                return Completion {
                    start: line.len() - begun.len(),
                    words,
                };
            }
        }
    }
}
