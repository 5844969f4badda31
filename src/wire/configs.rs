//! Handles the `DescribeConfigs` requests of real clients, for topics and brokers.

use kafka_protocol::ResponseError;
use kafka_protocol::messages::create_topics_response::CreatableTopicConfigs;
use kafka_protocol::messages::describe_configs_request::DescribeConfigsResource;
use kafka_protocol::messages::describe_configs_response::{
    DescribeConfigsResourceResult, DescribeConfigsResult, DescribeConfigsSynonym,
};
use kafka_protocol::messages::{DescribeConfigsRequest, DescribeConfigsResponse};
use kafka_protocol::protocol::StrBytes;

use super::admin::{Refusal, refusal, status};
use super::context::{Context, Plan, text};
use crate::command::tools::configs::output::{Synonym, synonyms};
use crate::kafka::config::broker::dynamic::{self, Level};
use crate::kafka::config::catalog::Component;
use crate::kafka::config::{self, ConfigKey, DefaultValue, MASK, secrets};
use crate::sim::ids::{BrokerIndex, TopicIndex};

/// Resource types.
const TOPIC: i8 = 2;
const BROKER: i8 = 4;
/// `ConfigSource`, from 1.
const SOURCES: [&str; 5] = [
    "DYNAMIC_TOPIC_CONFIG",
    "DYNAMIC_BROKER_CONFIG",
    "DYNAMIC_DEFAULT_BROKER_CONFIG",
    "STATIC_BROKER_CONFIG",
    "DEFAULT_CONFIG",
];
/// `ConfigType`, from 1.
const TYPES: [&str; 9] = [
    "boolean", "string", "int", "short", "long", "double", "list", "class", "password",
];

/// The owner of a configuration.
#[derive(Clone, Copy)]
pub(super) enum Resource {
    Topic(TopicIndex),
    /// The broker that got the request; `None` is the default of the cluster.
    Broker(Option<BrokerIndex>),
}

impl Resource {
    pub(super) fn find(context: &mut Context<'_>, kind: i8, name: &str) -> Result<Self, Refusal> {
        let own_id = context.broker_id(context.broker).0;
        let why = match kind {
            TOPIC => return Ok(Self::Topic(context.described_topic(name)?)),
            BROKER if name.is_empty() => return Ok(Self::Broker(None)),
            BROKER if name.parse() == Ok(own_id) => return Ok(Self::Broker(Some(context.broker))),
            BROKER => format!("Unexpected broker id, expected {own_id}, but received {name}"),
            _ => "kdrill has configurations only for topics and brokers.".to_owned(),
        };
        Err(refusal(ResponseError::InvalidRequest, why))
    }

    pub(super) const fn component(self) -> Component {
        match self {
            Self::Topic(_) => Component::Topic,
            Self::Broker(_) => Component::Broker,
        }
    }

    /// The keys that were set dynamically for it.
    pub(super) fn overrides<'a>(self, context: &'a Context<'_>) -> &'a Level {
        match self {
            Self::Topic(topic) => context.simulation().topic_configs(topic),
            Self::Broker(broker) => context.simulation().broker_configs(broker),
        }
    }
}

/// A key with its values from all sources, the effective one first.
type Entry<'a> = (&'static ConfigKey, Vec<Synonym<'a>>);

fn source(name: &str) -> i8 {
    SOURCES
        .iter()
        .position(|it| *it == name)
        .map_or(0, |it| it as i8 + 1)
}

/// A secret is null, as in Kafka.
fn shown(key: &str, value: &str) -> Option<StrBytes> {
    (secrets::shown(key, value) != MASK).then(|| text(value))
}

/// Every key of a topic with these overrides.
fn topic_entries<'a>(
    context: &'a Context<'_>,
    own: impl Fn(&str) -> Option<&'a str>,
) -> impl Iterator<Item = Entry<'a>> {
    let simulation = context.simulation();
    let kafka = simulation.config().kafka;
    let keys = config::topic::table().filter(move |key| config::topic::exists_in(kafka, key.name));
    keys.map(move |key| {
        let mut values = Vec::from_iter(own(key.name).map(|it| (SOURCES[0], key.name, it)));
        let of_broker = dynamic::synonym(key.name).into_iter();
        values.extend(of_broker.flat_map(|it| synonyms(it.name, context.broker, simulation)));
        // A broker synonym may have another unit, so the topic key's default is used.
        values.retain(|it| it.0 != SOURCES[4]);
        if let DefaultValue::Text(default) = key.default(simulation.config().kafka) {
            values.push((SOURCES[4], key.name, default));
        }
        (key, values)
    })
}

/// The configuration in a `CreateTopics` response.
pub(super) fn of_new_topic(
    context: &Context<'_>,
    given: &[(String, String)],
) -> Vec<CreatableTopicConfigs> {
    let own = |name: &str| {
        given
            .iter()
            .rfind(|it| it.0 == name)
            .map(|it| it.1.as_str())
    };
    let config = |(key, values): Entry<'_>| {
        let &(from, _, value) = values.first()?;
        let config = CreatableTopicConfigs::default().with_name(text(key.name));
        Some(
            config
                .with_value(shown(key.name, value))
                .with_config_source(source(from)),
        )
    };
    topic_entries(context, own).filter_map(config).collect()
}

/// Every key of the broker itself. The defaults of topics have a value even if they are not set.
fn broker_entries<'a>(context: &'a Context<'_>) -> impl Iterator<Item = Entry<'a>> {
    let simulation = context.simulation();
    Component::Broker.keys().map(move |(_, key)| {
        let mut values = synonyms(key.name, context.broker, simulation);
        let is_synonym =
            |it: &&ConfigKey| dynamic::synonym(it.name).is_some_and(|it| it.name == key.name);
        let is_unset = values.is_empty() && key.name.starts_with("log.");
        if let Some(of_topic) = config::topic::table().filter(|_| is_unset).find(is_synonym)
            && let DefaultValue::Text(default) = of_topic.default(simulation.config().kafka)
        {
            values.push((SOURCES[4], key.name, default));
        }
        (key, values)
    })
}

/// Keys without a value are left out.
fn configs(
    context: &mut Context<'_>,
    resource: &DescribeConfigsResource,
    includes_synonyms: bool,
) -> Result<Vec<DescribeConfigsResourceResult>, Refusal> {
    let owner = Resource::find(context, resource.resource_type, &resource.resource_name)?;
    let own = |key: &str| owner.overrides(context).get(key).map(String::as_str);
    let entries: Vec<_> = match owner {
        Resource::Topic(_) => topic_entries(context, own).collect(),
        Resource::Broker(Some(_)) => broker_entries(context).collect(),
        Resource::Broker(None) => {
            let entry =
                |key: &'static ConfigKey| Some((key, vec![(SOURCES[2], key.name, own(key.name)?)]));
            dynamic::keys().filter_map(entry).collect()
        }
    };
    let is_static = |key: &ConfigKey| {
        matches!(owner, Resource::Broker(_)) && dynamic::keys().all(|it| it.name != key.name)
    };
    let synonym = |&(from, name, value): &Synonym<'_>| {
        let synonym = DescribeConfigsSynonym::default().with_name(text(name));
        synonym
            .with_value(shown(name, value))
            .with_source(source(from))
    };
    let wanted = resource.configuration_keys.as_deref().unwrap_or_default();
    let result = |(key, values): Entry<'_>| {
        let is_wanted = wanted.is_empty() || wanted.iter().any(|it| it.as_str() == key.name);
        let &(from, _, value) = values.first().filter(|_| is_wanted)?;
        let synonyms = values.iter().filter(|_| includes_synonyms).map(synonym);
        let kind = TYPES.iter().position(|it| *it == key.kind.name());
        Some(
            DescribeConfigsResourceResult::default()
                .with_name(text(key.name))
                .with_value(shown(key.name, value))
                .with_read_only(is_static(key))
                .with_is_sensitive(shown(key.name, value).is_none())
                .with_config_source(source(from))
                .with_config_type(kind.map_or(0, |it| it as i8 + 1))
                .with_synonyms(synonyms.collect()),
        )
    };
    Ok(entries.into_iter().filter_map(result).collect())
}

pub(super) fn describe(
    _: &mut Context<'_>,
    request: DescribeConfigsRequest,
) -> Plan<DescribeConfigsResponse> {
    Plan::read(move |context| {
        let results = request.resources.into_iter().map(|resource| {
            let configs = configs(context, &resource, request.include_synonyms);
            let mut result = DescribeConfigsResult::default();
            (result.error_code, result.error_message) = status(&configs);
            result
                .with_resource_type(resource.resource_type)
                .with_resource_name(resource.resource_name)
                .with_configs(configs.unwrap_or_default())
        });
        DescribeConfigsResponse::default().with_results(results.collect())
    })
}
