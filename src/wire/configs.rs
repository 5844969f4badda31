//! Handles the `DescribeConfigs` (topics and brokers) and `IncrementalAlterConfigs` (topics only)
//! requests of real clients.

use kafka_protocol::ResponseError;
use kafka_protocol::messages::create_topics_response::CreatableTopicConfigs;
use kafka_protocol::messages::describe_configs_request::DescribeConfigsResource;
use kafka_protocol::messages::describe_configs_response::{
    DescribeConfigsResourceResult, DescribeConfigsResult, DescribeConfigsSynonym,
};
use kafka_protocol::messages::incremental_alter_configs_request::AlterConfigsResource;
use kafka_protocol::messages::incremental_alter_configs_response::AlterConfigsResourceResponse;
use kafka_protocol::messages::{
    DescribeConfigsRequest, DescribeConfigsResponse, IncrementalAlterConfigsRequest,
    IncrementalAlterConfigsResponse,
};
use kafka_protocol::protocol::StrBytes;

use super::admin::{Refusal, check_controller, refusal, status};
use super::context::{Context, Plan, text};
use crate::command::tools::configs::output::{Synonym, synonyms};
use crate::kafka::config::{self, ConfigKey, DefaultValue, MASK, secrets};
use crate::sim::command::Command;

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
/// The operations of `IncrementalAlterConfigs` that do not edit a list.
const SET: i8 = 0;
const DELETE: i8 = 1;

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
    config::topic::table().map(move |key| {
        let mut values = Vec::from_iter(own(key.name).map(|it| (SOURCES[0], key.name, it)));
        let of_broker = config::broker::dynamic::synonym(key.name).into_iter();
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
    config::broker::table().map(move |key| {
        let mut values = synonyms(key.name, context.broker, simulation);
        let is_synonym = |it: &&ConfigKey| {
            config::broker::dynamic::synonym(it.name).is_some_and(|it| it.name == key.name)
        };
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
    let name = &resource.resource_name;
    let entries: Vec<_> = match resource.resource_type {
        TOPIC => {
            let topic = context.existing_topic(name)?;
            let own = context.simulation().topic_configs(topic);
            topic_entries(context, |key| own.get(key).map(String::as_str)).collect()
        }
        BROKER if name.parse() == Ok(context.broker_id(context.broker).0) => {
            broker_entries(context).collect()
        }
        _ => {
            let why = "kdrill describes topics, and each broker itself.";
            return Err(refusal(ResponseError::InvalidRequest, why));
        }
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
            let (configs, mut result) = (
                configs(context, &resource, request.include_synonyms),
                DescribeConfigsResult::default(),
            );
            (result.error_code, result.error_message) = status(&configs);
            result
                .with_resource_type(resource.resource_type)
                .with_resource_name(resource.resource_name)
                .with_configs(configs.unwrap_or_default())
        });
        DescribeConfigsResponse::default().with_results(results.collect())
    })
}

fn alteration(
    context: &mut Context<'_>,
    resource: &AlterConfigsResource,
) -> Result<Command, Refusal> {
    check_controller(context)?;
    let invalid = |why: &str| refusal(ResponseError::InvalidRequest, why);
    if resource.resource_type != TOPIC {
        return Err(invalid("kdrill alters only topics."));
    }
    let topic = context.existing_topic(&resource.resource_name)?;
    let mut changes = Vec::new();
    for change in &resource.configs {
        let value = match (change.config_operation, &change.value) {
            (SET, Some(value)) => Some(secrets::shown(&change.name, value).to_owned()),
            (DELETE, _) => None,
            _ => return Err(invalid("kdrill only sets a value or deletes it.")),
        };
        changes.push((change.name.to_string(), value));
    }
    if let Some(key) = config::topic::fixed_key(&changes) {
        return Err(invalid(&format!("kdrill cannot change {key}.")));
    }
    let cluster = context.simulation().config();
    let defaults = &cluster.brokers[0].settings.topic_defaults;
    config::topic::altered(cluster.kafka, defaults, defaults, &changes)
        .map_err(|problems| refusal(ResponseError::InvalidConfig, problems[0].text.clone()))?;
    Ok(Command::SetTopic { topic, changes })
}

pub(super) fn alter(
    _: &mut Context<'_>,
    request: IncrementalAlterConfigsRequest,
) -> Plan<IncrementalAlterConfigsResponse> {
    Plan::read(move |context| {
        let results = request.resources.into_iter().map(|resource| {
            let command = alteration(context, &resource);
            let mut result = AlterConfigsResourceResponse::default()
                .with_resource_type(resource.resource_type)
                .with_resource_name(resource.resource_name);
            (result.error_code, result.error_message) = status(&command);
            if let (Ok(command), false) = (command, request.validate_only) {
                context.session.apply_live(command);
            }
            result
        });
        IncrementalAlterConfigsResponse::default().with_responses(results.collect())
    })
}
