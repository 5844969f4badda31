//! Formats the output of the simulated `kafka-configs.sh` (`ConfigCommand`) for topics and brokers.
//!
//! Simplification: the synonyms of a topic's keys come from the first broker, where the real tool
//! queries any broker.

use crate::command::reply::Reply;
use crate::kafka::config::broker::{self, dynamic};
use crate::kafka::config::{DefaultValue, MASK};
use crate::kafka::quota::QuotaName;
use crate::sim::Simulation;
use crate::sim::command::Command;
use crate::sim::config::Config;
use crate::sim::ids::{BrokerIndex, TopicIndex};

use super::ERROR;
use crate::text::strings::append;

/// The tool's "Completed updating" message for a change; `None` for other commands.
pub(crate) fn completed(command: &Command, config: &Config) -> Option<String> {
    let of = match command {
        Command::SetTopic { topic, .. } => {
            format!("config for topic {}", config.topic_name(*topic))
        }
        Command::SetBroker { broker, .. } => match broker {
            Some(broker) => format!("config for broker {}", config.brokers[broker.index()].id),
            None => "default config for brokers in the cluster".to_owned(),
        },
        Command::SetQuota { entity, .. } => {
            let (kind, name) = match (&entity.user, &entity.client_id) {
                (Some(name), _) => ("user", name),
                (None, Some(name)) => ("client", name),
                (None, None) => return None,
            };
            match name {
                QuotaName::Of(name) => format!("config for {kind} {name}"),
                QuotaName::Default => format!("default config for {kind}s in the cluster"),
            }
        }
        _ => return None,
    };
    Some(format!("Completed updating {of}."))
}

/// The output or error of `--alter` for a topic or for brokers.
pub(crate) fn altered(command: &Command, simulation: &Simulation) -> Result<Reply, String> {
    let checked = simulation.check_admin(command);
    checked.map_err(|text| format!("{ERROR}{text}"))?;
    let mut reply =
        Reply::confirmation(completed(command, simulation.config()).unwrap_or_default());
    if let Command::SetTopic {
        topic: TopicIndex::CONSUMER_OFFSETS,
        ..
    } = command
    {
        reply.add_line("# kdrill: __consumer_offsets has no log, so its settings have no effect");
    }
    Ok(reply)
}

/// The output of `--describe` for a topic.
pub(crate) fn describe_topic(topic: TopicIndex, simulation: &Simulation) -> String {
    let name = simulation.config().topic_name(topic);
    if simulation.partitions_of(topic) == 0 && topic.internal_name().is_none() {
        return format!("The topic '{name}' doesn't exist and doesn't have dynamic config.\n");
    }
    let mut text = format!("Dynamic configs for topic {name} are:\n");
    for (key, value) in simulation.topic_configs(topic) {
        let all = topic_synonyms(key, topic, simulation);
        entry(&mut text, key, value, &all);
    }
    text
}

/// The output of `--describe` for brokers and the cluster default. An unresponsive broker is an
/// error if it is the only one requested, and is omitted otherwise.
pub(crate) fn describe_brokers(
    brokers: &[Option<BrokerIndex>],
    simulation: &Simulation,
) -> Result<String, String> {
    let mut text = String::new();
    for &broker in brokers {
        match broker.map(|broker| (broker, simulation.check_answers(broker))) {
            None => text.push_str("Default configs for brokers in the cluster are:\n"),
            Some((_, Err(why))) if brokers.len() == 1 => return Err(format!("{ERROR}{why}")),
            Some((_, Err(_))) => continue,
            Some((broker, Ok(()))) => {
                let id = simulation.config().brokers[broker.index()].id;
                append(
                    &mut text,
                    format_args!("Dynamic configs for broker {id} are:\n"),
                );
            }
        }
        for (key, value) in simulation.broker_configs(broker) {
            let all = match broker {
                Some(broker) => synonyms(key, broker, simulation),
                None => vec![("DYNAMIC_DEFAULT_BROKER_CONFIG", &**key, &**value)],
            };
            entry(&mut text, key, value, &all);
        }
    }
    Ok(text)
}

/// A configuration synonym: source, key and value.
pub(crate) type Synonym<'a> = (&'static str, &'a str, &'a str);

pub(super) fn entry(text: &mut String, key: &str, value: &str, synonyms: &[Synonym<'_>]) {
    let written = |(source, key, value): &Synonym<'_>| format!("{source}:{key}={value}");
    let synonyms = synonyms.iter().map(written).collect::<Vec<_>>().join(", ");
    append(
        text,
        format_args!(
            "  {key}={value} sensitive={} synonyms={{{synonyms}}}\n",
            value == MASK
        ),
    );
}

/// The synonyms of a topic configuration key, highest precedence first.
pub(crate) fn topic_synonyms<'a>(
    key: &'a str,
    topic: TopicIndex,
    simulation: &'a Simulation,
) -> Vec<Synonym<'a>> {
    let own = simulation.topic_configs(topic).get(key);
    let mut all = Vec::from_iter(own.map(|it| ("DYNAMIC_TOPIC_CONFIG", key, it.as_str())));
    if let Some(of_broker) = dynamic::synonym(key) {
        all.extend(synonyms(of_broker.name, BrokerIndex(0), simulation));
    }
    all
}

/// The synonyms of a broker configuration key, highest precedence first.
pub(crate) fn synonyms<'a>(
    key: &'a str,
    at: BrokerIndex,
    simulation: &'a Simulation,
) -> Vec<Synonym<'a>> {
    let config = simulation.config();
    let set = |level| {
        simulation
            .broker_configs(level)
            .get(key)
            .map(String::as_str)
    };
    let mut file = config.brokers[at.index()].given.iter();
    let in_file = file.find_map(|(name, value)| (name == key).then_some(value.as_str()));
    let default = match broker::find(key).map(|key| key.default(config.kafka)) {
        Some(DefaultValue::Text(text)) => Some(text),
        _ => None,
    };
    let sources = [
        ("DYNAMIC_BROKER_CONFIG", set(Some(at))),
        ("DYNAMIC_DEFAULT_BROKER_CONFIG", set(None)),
        ("STATIC_BROKER_CONFIG", in_file),
        ("DEFAULT_CONFIG", default),
    ];
    sources
        .into_iter()
        .filter_map(|(source, value)| Some((source, key, value?)))
        .collect()
}
