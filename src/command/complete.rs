//! Tab completion for the command prompt: subcommands, flags and names from the current run.

use std::ops::Range;

use clap::{Arg, CommandFactory};
use strum::VariantNames;

use crate::kafka::api::Api;
use crate::kafka::config::{ConfigKey, broker, topic};
use crate::kafka::error::ErrorCode;

use super::faults::RACK;
use super::grammar::Line;
use super::names::Names;
use super::roles::{COORDINATOR, FOLLOWERS, LEADER, TXN_COORDINATOR};
use super::setting::{self, ClientVersion};
use super::tools::dump_log::LOG_DIR;
use super::words;

/// The maximum number of completions offered.
pub(crate) const COMPLETIONS_MAX: usize = 200;
/// The supported values of `kafka-configs.sh --entity-type`.
const ENTITY_TYPES: [&str; 4] = ["topics", "brokers", "clients", "users"];

/// One completion candidate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Completion {
    /// The text to insert.
    pub text: String,
    /// A description of the candidate; may be empty.
    pub help: String,
    /// The byte range of the line that `text` replaces.
    pub(crate) replace: Range<usize>,
}

/// The completions at `cursor`, a byte offset into the line, in grammar order.
pub fn complete(line: &str, cursor: usize, names: &Names) -> Vec<Completion> {
    let cursor = (0..=cursor.min(line.len()))
        .rev()
        .find(|at| line.is_char_boundary(*at));
    let before = &line[..cursor.unwrap_or(0)];
    let Ok(words) = words::split(before) else {
        return Vec::new();
    };
    let (done, begun) = match words.split_last() {
        Some((last, rest)) if last.range.end == before.len() => (rest, Some(last)),
        _ => (&words[..], None),
    };
    let replace = begun.map_or(before.len()..before.len(), |word| word.range.clone());
    let begun = begun.map_or("", |word| word.text.as_str());
    let done: Vec<&str> = done.iter().map(|word| word.text.as_str()).collect();
    let mut offers = offers(&done, begun, names);
    offers.retain(|(text, _)| text.starts_with(begun));
    offers.truncate(COMPLETIONS_MAX);
    offers
        .into_iter()
        .map(|(text, help)| Completion {
            text,
            help,
            replace: replace.clone(),
        })
        .collect()
}

/// Every word that can follow the words in `done`, with its help text.
fn offers(done: &[&str], begun: &str, names: &Names) -> Vec<(String, String)> {
    let mut definition = Line::command();
    let mut rest = done;
    while definition.has_subcommands() {
        let Some((first, after)) = rest.split_first() else {
            let commands = definition.get_subcommands();
            let shown = commands.filter(|command| !command.is_hide_set());
            return shown.map(named).collect();
        };
        // `--bootstrap-server HOST:PORT` may stand before a tool's verb.
        if let (true, [_value, after @ ..]) = (first.starts_with("--"), after) {
            rest = after;
            continue;
        }
        let Some(inner) = definition.find_subcommand(first).cloned() else {
            return Vec::new();
        };
        definition = inner;
        rest = after;
    }
    let flag = |word: &str| {
        let name = word.strip_prefix("--")?;
        definition
            .get_arguments()
            .find(|arg| arg.get_long() == Some(name))
    };
    let takes_value = |arg: &&Arg| arg.get_action().takes_values();
    let last = rest.last().and_then(|word| flag(word));
    if let Some(arg) = last.filter(takes_value) {
        return values(arg, (rest.last().copied(), begun), names);
    }
    if let ["deploy", name, ..] = done {
        return super::deploy::offers(name, names);
    }
    let mut positionals = definition.get_positionals();
    let mut used = 0;
    let mut words = rest.iter();
    while let Some(word) = words.next() {
        match flag(word) {
            Some(arg) => {
                if takes_value(&arg) {
                    words.next(); // Its value.
                }
            }
            None => used += 1,
        }
    }
    let mut offers = positionals
        .nth(used)
        .map(|arg| values(arg, (rest.last().copied(), begun), names))
        .unwrap_or_default();
    let shown = definition.get_arguments().filter(|arg| !arg.is_hide_set());
    let unused = shown.filter_map(|arg| {
        let long = format!("--{}", arg.get_long()?);
        (!rest.contains(&long.as_str())).then(|| (long, help(arg.get_help())))
    });
    offers.extend(unused);
    offers
}

fn named(command: &clap::Command) -> (String, String) {
    (command.get_name().to_owned(), help(command.get_about()))
}

fn help(text: Option<&clap::builder::StyledStr>) -> String {
    text.map(ToString::to_string).unwrap_or_default()
}

/// The candidate values of an argument, chosen by its clap id.
fn values(
    arg: &Arg,
    (before, begun): (Option<&str>, &str),
    names: &Names,
) -> Vec<(String, String)> {
    let plain = |text: String| (text, String::new());
    let brokers = || labelled(names.brokers(), "broker").chain(roles(begun, names));
    let producers = || labelled(names.producers(), "producer");
    let groups = || labelled(names.groups(), "consumer group");
    let members = || labelled(names.members().take(COMPLETIONS_MAX), "consumer");
    match arg.get_id().as_str() {
        "broker" | "to" => brokers().collect(),
        "brokers" | "owner" => brokers().chain(racks(names)).collect(),
        "address" => [plain("bootstrap".to_owned())]
            .into_iter()
            .chain(brokers())
            .chain(racks(names))
            .collect(),
        "application" | "client" | "from" | "principal" => producers().chain(groups()).collect(),
        "api" => Api::VARIANTS
            .iter()
            .map(|name| plain((*name).to_owned()))
            .collect(),
        "producer" => producers().collect(),
        "process" => brokers().chain(producers()).collect(),
        "group" => groups().collect(),
        "consumer" => groups().chain(members()).collect(),
        "a" | "b" => {
            let others = [
                ("controller", "the controller quorum"),
                ("*", "all endpoints"),
            ];
            let others = others.map(|(text, help)| (text.to_owned(), help.to_owned()));
            producers()
                .chain(groups())
                .chain(brokers())
                .chain(racks(names))
                .chain(others)
                .collect()
        }
        "key" => names.keys().map(str::to_owned).map(plain).collect(),
        "transactional_id" => names
            .transactional_ids()
            .iter()
            .map(|id| (id.clone(), "transactional id".to_owned()))
            .collect(),
        "topic" => names.topics().map(str::to_owned).map(plain).collect(),
        "partition" => partitions("", begun, names),
        "files" => folders(begun, names),
        "error" => ErrorCode::ALL
            .iter()
            .map(|error| (error.name().to_owned(), error.default_message().to_owned()))
            .collect(),
        "broker_setting" => broker::dynamic::keys().map(to_be_set).collect(),
        "topic_setting" => topic::table().map(to_be_set).collect(),
        "entity_type" => ENTITY_TYPES.map(str::to_owned).map(plain).into(),
        "setting" => setting::keys(before.and_then(|name| client(name, names)))
            .into_iter()
            .map(|(key, help)| (format!("{key}="), help))
            .collect(),
        _ => Vec::new(),
    }
}

fn labelled(
    names: impl Iterator<Item = impl ToString>,
    label: &'static str,
) -> impl Iterator<Item = (String, String)> {
    names.map(|name| (name.to_string(), label.to_owned()))
}

fn racks(names: &Names) -> impl Iterator<Item = (String, String)> {
    names
        .racks()
        .map(|name| (format!("{RACK}{name}"), "rack".to_owned()))
}

/// The roles that start with `begun`. None are offered before a letter is typed.
fn roles(begun: &str, names: &Names) -> Vec<(String, String)> {
    let mut offers = Vec::new();
    for role in [LEADER, FOLLOWERS] {
        if begun.starts_with(role) || role.starts_with(begun) {
            offers.extend(partitions(role, begun, names));
        }
    }
    let groups = names.groups().map(|name| format!("{COORDINATOR}{name}"));
    offers.extend(labelled(groups, "group coordinator"));
    let ids = names.transactional_ids().iter();
    let ids = ids.flat_map(|id| [COORDINATOR, TXN_COORDINATOR].map(|role| format!("{role}{id}")));
    offers.extend(labelled(ids, "transaction coordinator"));
    offers.retain(|_| !begun.is_empty());
    offers
}

fn client(name: &str, names: &Names) -> Option<ClientVersion> {
    let (client, _) = names.client(names.producer(name)?)?;
    Some(client)
}

fn to_be_set(key: &ConfigKey) -> (String, String) {
    (format!("{}=", key.name), key.help.to_owned())
}

/// The partition names, each prefixed with `before`, that start with `begun`.
fn partitions(before: &str, begun: &str, names: &Names) -> Vec<(String, String)> {
    let all = names.partitions().map(|name| format!("{before}{name}"));
    all.filter(|text| text.starts_with(begun))
        .take(COMPLETIONS_MAX)
        .map(|text| (text, String::new()))
        .collect()
}

/// Partition directories: bare names (the leader's replica), or per-broker paths after a `/`.
fn folders(begun: &str, names: &Names) -> Vec<(String, String)> {
    if !begun.starts_with('/') {
        return partitions("", begun, names);
    }
    let disks = names.brokers().map(|id| format!("{LOG_DIR}{id}/"));
    disks
        .filter(|disk| disk.starts_with(begun) || begun.starts_with(disk))
        .flat_map(|disk| partitions(&disk, begun, names))
        .collect()
}
