//! Rewrites the names in an incident's commands, metric paths and prose to those of the scenario
//! that it is applied to.
//!
//! Commands and metric paths are parsed, and each name is mapped by its kind. In prose and host
//! commands, names are also replaced after a word that identifies them, as in `topic orders`.

use toml::Value;

use crate::command::mentions::{Mention, NameKind};
use crate::sim::config::ClientConfig;

use super::roles::Roles;
use super::subjects;
use super::victims::{Host, Victims};

pub(super) struct Rewriter<'a> {
    roles: &'a Roles,
    host: &'a Host,
    victims: &'a Victims,
    /// Each name of the incident, and its replacement.
    names: Vec<(NameKind, String, String)>,
    /// The same for text that is not parsed.
    phrases: Vec<(String, String)>,
}

impl<'a> Rewriter<'a> {
    pub(super) fn new(roles: &'a Roles, host: &'a Host, victims: &'a Victims) -> Self {
        let config = &host.loaded.config;
        let old = &roles.producer;
        let new = &config.producers[victims.producer.index()];
        let topic = &config.topics[victims.topic.index()].name;
        let mut names = Vec::new();
        let mut add = |kind, from: Option<&str>, to: Option<&str>| {
            names.extend(
                from.zip(to)
                    .map(|(a, b)| (kind, a.to_owned(), b.to_owned())),
            );
        };
        add(NameKind::Client, Some(&old.name), Some(&new.name));
        let group = victims.group.map(|it| &*config.groups[it.index()].name);
        add(NameKind::Client, roles.group.as_deref(), group);
        add(NameKind::Topic, Some(&roles.topic), Some(topic));
        let [from, to] = [&old.client, &new.client].map(ClientConfig::client_id);
        add(NameKind::ClientId, Some(from), Some(to));
        let [from, to] = [&old.client, &new.client].map(ClientConfig::transactional_id);
        add(NameKind::TransactionalId, from, to);
        let principal = host.principal(victims.producer);
        let principal = principal.as_deref().or(Some("ANONYMOUS"));
        add(NameKind::Principal, roles.principal.as_deref(), principal);
        let rack = &config.brokers[victims.brokers[0].index()].rack;
        add(NameKind::Rack, roles.rack.as_deref(), rack.as_deref());
        let mut phrases = Vec::new();
        if let Some(from) = roles.partition {
            let from = from.to_string();
            let to = victims.partition.to_string();
            phrases.extend(["", "topic "].map(|it| {
                (
                    format!("{it}{}-{from}", roles.topic),
                    format!("{it}{topic}-{to}"),
                )
            }));
            names.push((NameKind::Partition, from, to));
        }
        let brokers = roles.brokers.iter().copied().chain(roles.other_brokers());
        for (from, to) in brokers.zip(&victims.brokers) {
            let to = config.brokers[to.index()].id;
            names.push((NameKind::Broker, from.to_string(), to.to_string()));
        }
        for (kind, from, to) in &names {
            phrases.extend(in_words(*kind, from).zip(in_words(*kind, to)));
        }
        Self {
            roles,
            host,
            victims,
            names,
            phrases,
        }
    }

    pub(super) fn rewrite(&self, root: &mut Value) {
        each_text(root, "", &|_, text| replaced(text, &self.roles.replace));
        omit(root, "", &|key, text| self.is_omitted(key, text));
        // The host's other producers may be idle. The age has no value while a quiet producer's
        // buffer is empty.
        let producer = &self.host.loaded.config.producers[self.victims.producer.index()];
        let metrics = [
            ("producer.*", format!("producer.{}", producer.name)),
            (
                "kdrill-oldest-batch-age-ms",
                "kdrill-longest-wait-ms".into(),
            ),
        ];
        let metrics = metrics.map(|(from, to)| (from.to_owned(), to));
        let whole = |kind, text: &str| self.name(kind, text).unwrap_or(text).to_owned();
        each_text(root, "", &|key, text| match key {
            "topic" => whole(NameKind::Topic, text),
            "transactional.id" => whole(NameKind::TransactionalId, text),
            "team" | "diagnosis" | "level" => text.to_owned(),
            "metric" => replaced(&self.mapped(key, text), &metrics),
            _ => self.mapped(key, &self.filled(text)),
        });
    }

    /// Whether the text needs something that has no role, or more brokers than the host has.
    fn is_omitted(&self, key: &str, text: &str) -> bool {
        let filled = self.filled(text);
        let (found, is_prose) = subjects::find(key, &filled, &self.roles.config);
        let others: Vec<_> = self
            .roles
            .other_brokers()
            .map(|it| it.to_string())
            .collect();
        let is_lacking = |it: &Mention| match (it.kind, &filled[it.range.clone()]) {
            (NameKind::Broker, id) => others.iter().any(|other| other == id),
            (NameKind::ListedBroker, id) => self.name(it.kind, id).is_none(),
            _ => false,
        };
        let phrases = others.iter().flat_map(|it| in_words(NameKind::Broker, it));
        mentions(text, &self.roles.omitted)
            || self.roles.has_other_client(&filled, &found, is_prose)
            || found.iter().any(is_lacking)
            || is_prose && mentions(text, &phrases.collect::<Vec<_>>())
    }

    /// The replacement of a name. Ids and principals are often named after their client.
    fn name(&self, kind: NameKind, name: &str) -> Option<&str> {
        let find = |kind, name: &str| self.names.iter().find(|it| it.0 == kind && it.1 == name);
        let found = match kind {
            NameKind::ListedBroker => find(NameKind::Broker, name),
            NameKind::Broker | NameKind::Rack | NameKind::Topic | NameKind::Partition => {
                find(kind, name)
            }
            _ => {
                let merged = self.roles.merged.iter().find(|it| it.0 == name);
                let role = merged.map_or(name, |it| &it.1);
                find(kind, name)
                    .or_else(|| find(kind, role))
                    .or_else(|| find(NameKind::Client, role))
            }
        };
        found.map(|(.., to)| to.as_str())
    }

    fn mapped(&self, key: &str, text: &str) -> String {
        let (found, is_prose) = subjects::find(key, text, &self.roles.config);
        let phrases = if is_prose { &self.phrases[..] } else { &[] };
        let is_of_topic = |partition: &Mention| {
            let start = partition.range.start;
            let end = partition.range.end;
            let topics = found.iter().filter(|it| it.kind == NameKind::Topic);
            let nearest = topics.min_by_key(|it| {
                it.range
                    .end
                    .abs_diff(start)
                    .min(it.range.start.abs_diff(end))
            });
            nearest.is_none_or(|it| text[it.range.clone()] == self.roles.topic)
        };
        let mut mapped = String::new();
        let mut done = 0;
        for mention in &found {
            if let Some(name) = self.name(mention.kind, &text[mention.range.clone()])
                && let Some(before) = text.get(done..mention.range.start)
                && (mention.kind != NameKind::Partition || is_of_topic(mention))
            {
                mapped.extend([&replaced(before, phrases), name]);
                done = mention.range.end;
            }
        }
        mapped + &replaced(&text[done..], phrases)
    }

    /// Evaluates placeholders such as `{rate*0.5}`. Other braces stay.
    fn filled(&self, text: &str) -> String {
        let mut parts = text.split('{');
        let mut filled = parts.next().unwrap_or("").to_owned();
        for part in parts {
            let split = part.split_once('}');
            if let Some((value, rest)) = split.and_then(|it| Some((self.product(it.0)?, it.1))) {
                filled.extend([&(value.ceil() as u64).to_string(), rest]);
            } else {
                filled.extend(["{", part]);
            }
        }
        filled
    }

    fn product(&self, text: &str) -> Option<f64> {
        let mut has_name = false;
        let mut factor = |it: &str| {
            let measured = self.host.measure(self.victims, it.trim());
            has_name |= measured.is_some();
            measured.or_else(|| it.trim().parse().ok())
        };
        let (above, below) = text.split_once('/').unwrap_or((text, "1"));
        let above: f64 = above.split('*').map(&mut factor).product::<Option<_>>()?;
        let quotient = above / factor(below)?;
        has_name.then_some(quotient)
    }
}

/// The ways in which prose, queries and host commands write a name.
fn in_words(kind: NameKind, name: &str) -> impl Iterator<Item = String> {
    let prefixes: &[&str] = match kind {
        NameKind::Broker | NameKind::ListedBroker => &[
            "broker ", "Broker ", "broker-", "broker.", "kafka-", "logs ",
        ],
        NameKind::Rack => &["rack:", "rack ", "Rack "],
        NameKind::Client => &[""],
        NameKind::ClientId => &["client.id ", "client.id=", "client_id=\""],
        NameKind::TransactionalId => &["transactional.id ", "transactional.id="],
        NameKind::Principal => &["User:"],
        NameKind::Topic => &["topic ", "--topic ", "topic.", "topic=\"", "produce "],
        NameKind::Partition => &["--partition ", "partition="],
    };
    prefixes.iter().map(move |it| format!("{it}{name}"))
}

fn is_word(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_' || c == '-'
}

/// Whether `phrase` occurs at `at` without being part of a longer word.
fn stands_at(text: &str, at: usize, phrase: &str) -> bool {
    let rest = text[at..].strip_prefix(phrase);
    rest.is_some_and(|it| !it.starts_with(is_word)) && !text[..at].ends_with(is_word)
}

pub(super) fn mentions(text: &str, phrases: &[String]) -> bool {
    let mut starts = text.char_indices();
    starts.any(|(at, _)| phrases.iter().any(|it| stands_at(text, at, it)))
}

/// Replaces all phrases at once, so that a replacement is never replaced again. The longest wins.
pub(super) fn replaced(text: &str, pairs: &[(String, String)]) -> String {
    let mut result = String::new();
    let mut at = 0;
    while let Some(next) = text[at..].chars().next() {
        let found = pairs.iter().filter(|it| stands_at(text, at, &it.0));
        if let Some((from, to)) = found.max_by_key(|it| it.0.len()) {
            result.push_str(to);
            at += from.len().max(1);
        } else {
            result.push(next);
            at += next.len_utf8();
        }
    }
    result
}

/// `change` gets each string with the key that it belongs to.
pub(super) fn each_text(value: &mut Value, key: &str, change: &dyn Fn(&str, &str) -> String) {
    match value {
        Value::String(text) => *text = change(key, text),
        Value::Array(items) => items.iter_mut().for_each(|it| each_text(it, key, change)),
        Value::Table(table) => table
            .iter_mut()
            .for_each(|(key, it)| each_text(it, key, change)),
        _ => {}
    }
}

/// Removes the list entries that have an omitted string. Returns whether `value` itself has one,
/// or is a list of commands that has none left.
fn omit(value: &mut Value, key: &str, is_omitted: &dyn Fn(&str, &str) -> bool) -> bool {
    match value {
        Value::String(text) => is_omitted(key, text),
        Value::Array(items) => {
            let had_any = !items.is_empty();
            items.retain_mut(|it| !omit(it, key, is_omitted));
            had_any && items.is_empty()
        }
        Value::Table(table) => {
            let mut is_affected = false;
            for (key, it) in table {
                is_affected |= omit(it, key, is_omitted) && key != "hints";
            }
            is_affected
        }
        _ => false,
    }
}
