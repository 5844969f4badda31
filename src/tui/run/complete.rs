//! Tab completion at the dashboard's prompt: commands, names, metric paths and producer settings.
//! Settings are listed with their values and descriptions.

use super::{Run, rehearsing, view_command};
use crate::command::{self, screen};
use crate::session::Session;
use crate::shell;
use crate::sim::ids::ProducerIndex;
use crate::tui::keys::line_edit::LineEdit;
use crate::tui::state::dialog::controls;
use crate::tui::state::msg::Completion;

/// The completions of the last word of `line`.
pub(super) fn complete(run: &mut Run, line: &str) -> Completion {
    let (session, followed) = (&run.session, run.scene().producer());
    let mut completion = words(session, line);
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
    run.model.view_mut().completion_notes = notes;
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
    match before.split_whitespace().collect::<Vec<_>>()[..] {
        ["set", "producer"] => None,
        ["set", "producer", name, ..] | ["deploy", name, ..] => named(name),
        ["set" | "what-if", name, ..] if !name.contains('=') => named(name),
        ["set" | "what-if", ..] => followed,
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
    let Some(control) = found.into_iter().find(|it| it.key == key) else {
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
fn words(session: &Session, line: &str) -> Completion {
    if let Some(paths) = view_command::complete(session, line) {
        return paths;
    }
    if let Some(arguments) = rehearsing::complete_argument(session, line) {
        return arguments;
    }
    if let Some(names) = view_command::complete_query(session, line) {
        return names;
    }
    if let Some((start, words)) = command::logs::complete(line, session.names()) {
        return Completion { start, words };
    }
    let offers = command::complete(line, line.len(), session.names());
    let (begun, of_screen) = screen::complete(line);
    let start = offers.first().map(|offer| offer.replace.start);
    let is_real = |offer: &command::Completion| {
        let line = format!("{}{}", &line[..offer.replace.start], offer.text);
        !session.is_on_call()
            || !command::is_simulator_only(&line.split_whitespace().collect::<Vec<_>>())
    };
    let words = offers.into_iter().filter(is_real).map(|offer| offer.text);
    let mut words: Vec<_> = words
        .chain(of_screen)
        .chain(shell::complete(line))
        .collect();
    for word in rehearsing::complete(session, line) {
        if !words.contains(&word) {
            words.push(word);
        }
    }
    Completion {
        start: start.unwrap_or(begun),
        words,
    }
}
