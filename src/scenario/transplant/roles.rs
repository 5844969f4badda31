//! Determines, from `[portable]` and its defaults, which of an incident's producer, topic, group
//! and brokers are replaced when it is applied to another scenario.

use std::sync::Arc;

use toml::{Table, Value};

use crate::command::mentions::{Mention, NameKind};
use crate::scenario::Scenario;
use crate::sim::config::{Config, LoadConfig, ProducerConfig};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;
use crate::text::strings::escaped;

use super::needs::Need;
use super::phrases::mentions;
use super::{items, subjects, table, victims};

#[derive(Clone)]
pub(super) struct Roles {
    /// The incident's own cluster and clients.
    pub(super) config: Arc<Config>,
    pub(super) producer: ProducerConfig,
    pub(super) principal: Option<String>,
    pub(super) topic: String,
    pub(super) partition: Option<i64>,
    pub(super) group: Option<String>,
    pub(super) brokers: Vec<u32>,
    pub(super) rack: Option<String>,
    pub(super) needs: Vec<Need>,
    pub(super) brings: Vec<String>,
    pub(super) replace: Vec<(String, String)>,
    /// The texts of `without`.
    pub(super) omitted: Vec<String>,
    /// The producers and groups that have no role.
    pub(super) other_clients: Vec<String>,
    /// Further clients, each with the client whose role it shares.
    pub(super) merged: Vec<(String, String)>,
    /// Records per second at the start.
    pub(super) producer_rate: f64,
    pub(super) topic_rate: f64,
}

impl Roles {
    pub(super) fn of(incident: &Scenario, document: &Table) -> Result<Self, String> {
        let config = &incident.config;
        let portable = table(document, "portable");
        let text = |key| portable.get(key).and_then(Value::as_str);
        let brings = texts(&portable, "brings");
        let index = config
            .producers
            .iter()
            .position(|it| match text("producer") {
                Some(name) => it.name == name,
                None => !brings.contains(&it.name),
            });
        let index = index.ok_or_else(|| unknown("producer", text("producer")))?;
        let producer = &config.producers[index];
        let topic = match text("topic") {
            Some(name) => config.topics.iter().position(|it| it.name == name),
            None => producer.loads.first().map(|it| it.topic.index()),
        };
        let topic = topic.ok_or_else(|| unknown("topic", text("topic")))?;
        let running = config
            .producers
            .iter()
            .filter(|it| it.start == SimTime::ZERO);
        let loads = running.flat_map(|it| &it.loads);
        let needs = texts(&portable, "needs");
        let needs: Vec<_> = needs.iter().filter_map(|it| Need::named(it)).collect();
        let mut roles = Self {
            config: Arc::clone(&incident.config),
            producer: producer.clone(),
            principal: victims::principal(incident, ProducerIndex(index as u16)),
            topic: config.topics[topic].name.clone(),
            partition: portable.get("partition").and_then(Value::as_integer),
            group: group(incident, document, &needs)?,
            brokers: Vec::new(),
            rack: text("rack").map(str::to_owned),
            needs,
            brings,
            replace: pairs(&portable)?,
            omitted: texts(&portable, "without"),
            other_clients: Vec::new(),
            merged: Vec::new(),
            producer_rate: producer.loads.iter().map(LoadConfig::first_rate).sum(),
            topic_rate: loads
                .filter(|it| it.topic.index() == topic)
                .map(LoadConfig::first_rate)
                .sum(),
        };
        roles.other_clients = roles.clients_without_role()?;
        roles.brokers = roles.named_brokers(document);
        Ok(roles)
    }

    fn clients_without_role(&self) -> Result<Vec<String>, String> {
        let config = &self.config;
        let is_producer = |name: &&String| config.producers.iter().any(|it| it.name == **name);
        if let Some(name) = self.brings.iter().find(|name| !is_producer(name)) {
            return Err(unknown("producer", Some(name)));
        }
        let producers = config.producers.iter().map(|it| &it.name);
        let clients = producers.chain(config.groups.iter().map(|it| &it.name));
        let mut kept = vec![&self.producer.name, &self.topic];
        kept.extend(self.brings.iter().chain(&self.group));
        Ok(clients.filter(|it| !kept.contains(it)).cloned().collect())
    }

    /// `brokers`, or else those that the timeline's remaining commands aim at.
    fn named_brokers(&self, document: &Table) -> Vec<u32> {
        let portable = table(document, "portable");
        if portable.contains_key("brokers") {
            let ids = items(&portable, "brokers").iter();
            return ids
                .filter_map(|it| it.as_integer()?.try_into().ok())
                .collect();
        }
        let mut named = Vec::new();
        for command in column(document, "timeline", "do") {
            let (found, is_prose) = subjects::find("do", command, &self.config);
            if mentions(command, &self.omitted) || self.has_other_client(command, &found, is_prose)
            {
                continue;
            }
            for broker in found.into_iter().filter(|it| it.kind == NameKind::Broker) {
                named.extend(
                    command[broker.range]
                        .parse::<u32>()
                        .ok()
                        .filter(|it| !named.contains(it)),
                );
            }
        }
        named
    }

    /// The ids of the brokers that have no role.
    pub(super) fn other_brokers(&self) -> impl Iterator<Item = u32> {
        let ids = self.config.brokers.iter().map(|it| it.id);
        ids.filter(|it| !self.brokers.contains(it))
    }

    /// Whether `text` has the name of a client without a role, also as that of its topic or id.
    pub(super) fn has_other_client(&self, text: &str, found: &[Mention], is_prose: bool) -> bool {
        let mut names = found.iter().map(|it| &text[it.range.clone()]);
        names.any(|name| self.other_clients.iter().any(|it| it == name))
            || is_prose && mentions(text, &self.other_clients)
    }
}

fn unknown(kind: &str, name: Option<&str>) -> String {
    match name {
        Some(name) => format!(
            "its [portable] table names an unknown {kind}, `{}`",
            escaped(name)
        ),
        None => format!("it needs `{kind}` in a [portable] table"),
    }
}

pub(super) fn texts(table: &Table, key: &str) -> Vec<String> {
    let texts = items(table, key).iter().filter_map(Value::as_str);
    texts.map(str::to_owned).collect()
}

fn pairs(portable: &Table) -> Result<Vec<(String, String)>, String> {
    let pair = |it: &Value| match it.as_array().map(Vec::as_slice) {
        Some([Value::String(from), Value::String(to)]) if !from.is_empty() => {
            Ok((from.clone(), to.clone()))
        }
        _ => Err("`replace` in its [portable] table takes pairs of texts".to_owned()),
    };
    items(portable, "replace").iter().map(pair).collect()
}

/// The values of one key in a list of tables.
pub(super) fn column<'a>(
    document: &'a Table,
    list: &str,
    key: &'a str,
) -> impl Iterator<Item = &'a str> {
    let items = items(document, list).iter();
    items.filter_map(move |it| it.get(key)?.as_str())
}

fn group(incident: &Scenario, document: &Table, needs: &[Need]) -> Result<Option<String>, String> {
    let mut names = incident.config.groups.iter().map(|it| it.name.clone());
    let portable = table(document, "portable");
    if let Some(name) = portable.get("group").and_then(Value::as_str) {
        let found = names.find(|it| it == name);
        return found.map(Some).ok_or_else(|| unknown("group", Some(name)));
    }
    let without = texts(&portable, "without");
    let is_needed = |name: &String| {
        let prefix = format!("consumer.{name}.");
        needs.contains(&Need::ReadCommitted)
            || column(document, "victory", "metric").any(|it| it.starts_with(&prefix))
    };
    Ok(names.find(|it| is_needed(it) && !without.contains(it)))
}
