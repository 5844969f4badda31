//! Simulates `kafka-configs.sh --describe` for all entities of a type, or all keys (`--all`).

use super::output::{describe_topic, entry, synonyms, topic_synonyms};
use super::{ERROR, KafkaConfigs, NOT_TOGETHER, named, quotas};
use crate::command::names::Names;
use crate::command::parse::Resolver;
use crate::command::problem::Problem;
use crate::command::reply::Reply;
use crate::command::tools::common::{all_topics, broker_id, existing_topics, listed_brokers};
use crate::command::tools::properties;
use crate::command::tools::query::Query;
use crate::compact::{Sort, SortedSet};
use crate::kafka::config::catalog::Component;
use crate::kafka::config::{DefaultValue, topic};
use crate::kafka::quota::{QuotaEntity, QuotaName};
use crate::sim::Simulation;
use crate::sim::command::operation::Verb;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::config::{Config, Peer};
use crate::sim::ids::{BrokerIndex, GroupIndex, TopicIndex};
use crate::text::strings::escaped;

const STATIC: &str = "STATIC_BROKER_CONFIG";
/// The defaults of the topic keys that the simulation does not read.
const OTHER_TOPIC_DEFAULTS: [(&str, &str); 7] = [
    ("local.retention.bytes", "-2"),
    ("local.retention.ms", "-2"),
    ("remote.log.copy.disable", "false"),
    ("remote.log.delete.on.disable", "false"),
    ("remote.storage.enable", "false"),
    ("segment.index.bytes", "10485760"),
    ("segment.jitter.ms", "0"),
];

pub(super) enum Listing {
    /// The overrides of every topic.
    Topics,
    /// Every key of one topic, or of all.
    TopicKeys(Option<TopicIndex>),
    BrokerKeys(Option<BrokerIndex>),
    /// User and client id.
    Quotas(Part, Part),
    Groups,
    /// An entity type that has no configuration in the simulation.
    Nothing(String),
}

/// A filter on the user or the client id of a quota entity.
pub(super) enum Part {
    Absent,
    Any,
    Is(QuotaName),
}

impl Part {
    fn selects(&self, name: Option<&QuotaName>) -> bool {
        match self {
            Self::Absent => name.is_none(),
            Self::Any => name.is_some(),
            Self::Is(wanted) => name == Some(wanted),
        }
    }

    fn flags(&self, kind: &str) -> String {
        match self {
            Self::Absent => String::new(),
            Self::Any => format!(" --entity-type {kind}s"),
            Self::Is(QuotaName::Default) => format!(" --{kind}-defaults"),
            Self::Is(QuotaName::Of(name)) => format!(" --{kind} {}", shell_words::quote(name)),
        }
    }
}

impl Resolver<'_> {
    /// `None` if the flags name one entity and ask for its overrides.
    pub(super) fn config_listing(&self, tool: &KafkaConfigs) -> Result<Option<Listing>, Problem> {
        let types: Vec<&str> = tool.entity_type.iter().map(String::as_str).collect();
        let is_unnamed = tool.entity_name.len() < types.len() && !tool.entity_default;
        let topic = tool.topic.as_ref();
        let broker = tool.broker.as_ref();
        let name = tool.entity_name.first();
        let has_quota_flag = tool.user.is_some()
            || tool.client.is_some()
            || tool.user_defaults
            || tool.client_defaults;
        let is_of_quotas = types.iter().all(|it| ["users", "clients"].contains(it));
        let short =
            usize::from(topic.is_some()) + usize::from(broker.is_some() || tool.broker_defaults);
        if short + types.len() + usize::from(has_quota_flag) > 1 && (short > 0 || !is_of_quotas) {
            return Err(self.misused(NOT_TOGETHER));
        }
        Ok(Some(match types[..] {
            _ if tool.all && (types == ["topics"] || topic.is_some()) => {
                let name = topic.or(name);
                Listing::TopicKeys(name.map(|it| self.topic_of_configs(it)).transpose()?)
            }
            _ if tool.all && !tool.entity_default && (types == ["brokers"] || broker.is_some()) => {
                Listing::BrokerKeys(broker.or(name).map(|it| self.broker(it)).transpose()?)
            }
            _ if !is_unnamed => return Ok(None),
            ["topics"] => Listing::Topics,
            ["groups"] => Listing::Groups,
            [kind @ ("ips" | "client-metrics")] => Listing::Nothing(kind.to_owned()),
            ["broker-loggers"] => {
                let message = "An entity name must be specified with --describe of broker-loggers";
                return Err(self.misused(message));
            }
            _ if is_of_quotas => {
                let part = |kind: &str, short: Option<QuotaName>| {
                    let at = types.iter().position(|it| *it == kind);
                    let long = at.and_then(|at| tool.entity_name.get(at)).cloned();
                    let unnamed = if at.is_some() {
                        Part::Any
                    } else {
                        Part::Absent
                    };
                    long.map(QuotaName::Of).or(short).map_or(unnamed, Part::Is)
                };
                Listing::Quotas(
                    part("users", named(tool.user.as_ref(), tool.user_defaults)),
                    part("clients", named(tool.client.as_ref(), tool.client_defaults)),
                )
            }
            _ => return Ok(None),
        }))
    }
}

impl Query for Listing {
    fn meaning(&self, config: &Config) -> Meaning {
        let all = Meaning::read(Verb::DescribeConfigs);
        let name = |part: &Part| match part {
            Part::Is(name) => Some(name.clone()),
            Part::Absent | Part::Any => None,
        };
        match self {
            Self::TopicKeys(topic) => all.topics(topic.as_slice(), config),
            Self::BrokerKeys(broker) => all.on(broker.map(Peer::Broker)),
            Self::Quotas(user, client) => all.quota(&QuotaEntity {
                user: name(user),
                client_id: name(client),
            }),
            Self::Topics | Self::Groups | Self::Nothing(_) => all,
        }
    }

    fn line(&self, names: &Names) -> String {
        super::describe_line(&match self {
            Self::Topics => " --entity-type topics".to_owned(),
            Self::TopicKeys(None) => " --entity-type topics --all".to_owned(),
            Self::TopicKeys(Some(it)) => format!(" --topic {} --all", names.topic_name(*it)),
            Self::BrokerKeys(None) => " --entity-type brokers --all".to_owned(),
            Self::BrokerKeys(Some(it)) => format!(" --broker {} --all", names.broker_name(*it)),
            Self::Quotas(user, client) => user.flags("user") + &client.flags("client"),
            Self::Groups => " --entity-type groups".to_owned(),
            Self::Nothing(kind) => format!(" --entity-type {kind}"),
        })
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        let topics = existing_topics(simulation);
        let mut stderr = String::new();
        let stdout = match self {
            Self::Topics => {
                let all = all_topics(simulation);
                all.map(|it| describe_topic(it, simulation)).collect()
            }
            Self::TopicKeys(Some(it)) => topic_keys(*it, simulation),
            Self::TopicKeys(None) => topics.map(|it| topic_keys(it, simulation)).collect(),
            Self::BrokerKeys(only) => {
                let brokers = only.map_or_else(|| listed_brokers(simulation), |it| vec![it]);
                let texts = brokers.into_iter().map(|it| broker_keys(it, simulation));
                stderr += "# kdrill: keys that are neither simulated nor set are omitted\n";
                texts.collect::<Result<_, _>>()?
            }
            Self::Quotas(user, client) => quotas::describe(
                |it| user.selects(it.user.as_ref()) && client.selects(it.client_id.as_ref()),
                simulation,
            ),
            Self::Groups => {
                let groups = (0..).map(GroupIndex).zip(&simulation.config().groups);
                let known = groups.filter(|(it, _)| simulation.is_group_known(*it));
                let line =
                    |name: &str| format!("Dynamic configs for group {} are:\n", escaped(name));
                known.map(|(_, group)| line(&group.name)).collect()
            }
            Self::Nothing(_) => String::new(),
        };
        Ok(Reply::new(stdout, stderr))
    }
}

fn topic_keys(topic: TopicIndex, simulation: &Simulation) -> String {
    let config = simulation.config();
    let name = config.topic_name(topic);
    let mut text = format!("All configs for topic {name} are:\n");
    let mut keys: Vec<_> = topic::table().collect();
    keys.retain(|key| topic::exists_in(config.kafka, key.name));
    keys.stable_sort_by_key(|key| key.name);
    for key in keys {
        let all = topic_synonyms(key.name, topic, simulation);
        let other = OTHER_TOPIC_DEFAULTS.iter().find(|it| it.0 == key.name);
        let default = match key.default(config.kafka) {
            DefaultValue::Text(text) => Some(text),
            _ => other.map(|it| it.1),
        };
        // A broker can configure these two in hours or minutes.
        let converted = simulation
            .topic_settings(topic)
            .and_then(|it| match key.name {
                "retention.ms" => {
                    Some(it.retention_ms.map_or("-1".to_owned(), |ms| ms.to_string()))
                }
                "segment.ms" => Some(it.segment_ms.to_string()),
                _ => None,
            });
        let effective = all.first().map(|&(.., value)| value);
        if let Some(value) = converted.as_deref().or(effective).or(default) {
            entry(&mut text, key.name, value, &all);
        }
    }
    text
}

fn broker_keys(broker: BrokerIndex, simulation: &Simulation) -> Result<String, String> {
    let checked = simulation.check_answers(broker);
    checked.map_err(|why| format!("{ERROR}{why}"))?;
    let id = broker_id(simulation, broker);
    let mut text = format!("All configs for broker {id} are:\n");
    let keys: SortedSet<_> = Component::Broker.keys().map(|(name, _)| name).collect();
    let file = properties::of(simulation, broker);
    for key in keys {
        let mut all = synonyms(key, broker, simulation);
        if let Some(value) = file.get(if key == "broker.id" { "node.id" } else { key }) {
            all.retain(|it| it.0 != STATIC);
            let dynamic = all.iter().filter(|it| it.0 != "DEFAULT_CONFIG").count();
            all.insert(dynamic, (STATIC, key, value));
        }
        if let Some((.., value)) = all.first() {
            entry(&mut text, key, value, &all);
        }
    }
    Ok(crate::text::strings::escaped_lines(&text))
}
