//! Describing configurations, and altering those of topics.

use kafka_protocol::ResponseError;
use kafka_protocol::messages::describe_configs_request::DescribeConfigsResource;
use kafka_protocol::messages::describe_configs_response::{
    DescribeConfigsResourceResult, DescribeConfigsResult,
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
use crate::command::tools::configs::output::{synonyms, topic_synonyms};
use crate::kafka::config::{self, DefaultValue, secrets};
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
/// The operations of `IncrementalAlterConfigs` that do not edit a list.
const SET: i8 = 0;
const DELETE: i8 = 1;

/// Every key of a topic, or the broker keys that give topics their defaults. Those hold no secrets.
fn configs(
    context: &mut Context<'_>,
    resource: &DescribeConfigsResource,
) -> Result<Vec<DescribeConfigsResourceResult>, Refusal> {
    let name = &resource.resource_name;
    let topic = match resource.resource_type {
        TOPIC => Some(context.existing_topic(name)?),
        BROKER if name.parse() == Ok(context.broker_id(context.broker).0) => None,
        _ => {
            let why = "kdrill describes topics, and each broker itself.";
            return Err(refusal(ResponseError::InvalidRequest, why));
        }
    };
    let (simulation, wanted) = (context.simulation(), &resource.configuration_keys);
    let entries = config::topic::table().filter_map(|key| {
        let (name, mut values) = if let Some(topic) = topic {
            (key.name, topic_synonyms(key.name, topic, simulation))
        } else {
            let name = config::broker::dynamic::synonym(key.name)?.name;
            (name, synonyms(name, context.broker, simulation))
        };
        // A broker key with another name can have another unit, so the topic's default stands.
        values.retain(|it| it.0 != SOURCES[4] || topic.is_none());
        if let DefaultValue::Text(default) = key.default(simulation.config().kafka) {
            values.push((SOURCES[4], name, default));
        }
        let (source, _, value) = values.first()?;
        let entry = DescribeConfigsResourceResult::default()
            .with_name(text(name))
            .with_value(Some(text(value)))
            .with_config_source(SOURCES.iter().position(|it| it == source)? as i8 + 1);
        let is_wanted = |keys: &Vec<StrBytes>| keys.is_empty() || keys.contains(&entry.name);
        wanted.as_ref().is_none_or(is_wanted).then_some(entry)
    });
    Ok(entries.collect())
}

pub(super) fn describe(
    _: &mut Context<'_>,
    request: DescribeConfigsRequest,
) -> Plan<DescribeConfigsResponse> {
    Plan::read(move |context| {
        let results = request.resources.into_iter().map(|resource| {
            let (configs, mut result) = (
                configs(context, &resource),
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
