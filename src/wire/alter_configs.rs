//! Handles the `AlterConfigs` and `IncrementalAlterConfigs` requests of real clients, for topics
//! and brokers, with the checks and commands of the prompt's `kafka-configs.sh`.

use kafka_protocol::ResponseError;
use kafka_protocol::messages::{
    AlterConfigsRequest, AlterConfigsResponse, IncrementalAlterConfigsRequest,
    IncrementalAlterConfigsResponse, alter_configs_response, incremental_alter_configs_response,
};

use super::Note;
use super::admin::{Refusal, check_controller, refusal, status};
use super::configs::Resource;
use super::context::{Context, Plan, repeated};
use crate::kafka::config::topic::THROTTLED_REPLICAS;
use crate::kafka::config::{self, ConfigKey, DefaultValue, ValueKind, secrets};
use crate::sim::command::Command;

/// The operations of `IncrementalAlterConfigs`.
const SET: i8 = 0;
const DELETE: i8 = 1;
const APPEND: i8 = 2;
const SUBTRACT: i8 = 3;

/// A key, an operation and its operand.
type Edit<'a> = (&'a str, i8, Option<&'a str>);

fn invalid(why: impl Into<String>) -> Refusal {
    refusal(ResponseError::InvalidRequest, why)
}

fn items(list: &str) -> impl Iterator<Item = &str> {
    list.split(',').map(str::trim).filter(|it| !it.is_empty())
}

/// The list that `APPEND` and `SUBTRACT` edit: the resource's own, or else the key's default.
fn current_list<'a>(
    context: &'a Context<'_>,
    resource: Resource,
    name: &str,
) -> Result<Vec<&'a str>, Refusal> {
    let key = resource.component().find(name);
    let is_list =
        |key: &&ConfigKey| key.kind == ValueKind::List || THROTTLED_REPLICAS.contains(&key.name);
    let key = key.filter(is_list).ok_or_else(|| {
        let why = format!("Can't append to or subtract from {name}, which is not a list.");
        refusal(ResponseError::InvalidConfig, why)
    })?;
    let default = match key.default(context.simulation().config().kafka) {
        DefaultValue::Text(default) => default,
        _ => "",
    };
    let own = resource.overrides(context).get(name);
    Ok(items(own.map_or(default, String::as_str)).collect())
}

/// A key's value after an edit; `None` if it is deleted.
fn edited(
    context: &Context<'_>,
    resource: Resource,
    (name, operation, operand): Edit<'_>,
) -> Result<Option<String>, Refusal> {
    let value = match (operation, operand) {
        (DELETE, _) => return Ok(None),
        (_, None) => return Err(invalid(format!("Null value not supported for : {name}"))),
        (SET, Some(value)) => value.to_owned(),
        (APPEND, Some(added)) => {
            let mut list = current_list(context, resource, name)?;
            for item in items(added) {
                if !list.contains(&item) {
                    list.push(item);
                }
            }
            list.join(",")
        }
        (SUBTRACT, Some(removed)) => {
            let mut list = current_list(context, resource, name)?;
            list.retain(|item| items(removed).all(|it| it != *item));
            list.join(",")
        }
        _ => return Err(invalid(format!("Unknown operation {operation}"))),
    };
    Ok(Some(secrets::shown(name, &value).to_owned()))
}

/// Validates the edits, and turns them into a command.
fn alteration<'a>(
    context: &Context<'_>,
    resource: Resource,
    edits: impl Iterator<Item = Edit<'a>> + Clone,
) -> Result<Command, Refusal> {
    check_controller(context)?;
    if !repeated(edits.clone().map(|it| it.0)).is_empty() {
        return Err(invalid("Error due to duplicate config keys"));
    }
    let changes = edits.map(|edit| Ok((edit.0.to_owned(), edited(context, resource, edit)?)));
    let changes = changes.collect::<Result<Vec<_>, Refusal>>()?;
    let simulation = context.simulation();
    match resource {
        Resource::Topic(topic) => {
            let cluster = simulation.config();
            let defaults = &cluster.brokers[0].settings.topic_defaults;
            config::topic::altered(cluster.kafka, defaults, defaults, &changes).map_err(
                |problems| refusal(ResponseError::InvalidConfig, problems[0].text.clone()),
            )?;
            let set = changes
                .iter()
                .filter_map(|(key, value)| value.as_ref().and(Some(key)));
            config::topic::check_release(cluster.kafka, set)
                .map_err(|text| refusal(ResponseError::InvalidConfig, text))?;
            Ok(Command::SetTopic { topic, changes })
        }
        Resource::Broker(broker) => {
            config::broker::dynamic::check(&changes).map_err(|problem| invalid(problem.text))?;
            let checked = simulation.check_broker_changes(broker, &changes);
            checked.map_err(|(error, why)| refusal(error, why))?;
            Ok(Command::SetBroker { broker, changes })
        }
    }
}

/// Runs the command. It changes which records a topic accepts, but not whether the cleaner runs.
fn apply(context: &mut Context<'_>, command: Command) {
    let Command::SetTopic { topic, .. } = command else {
        context.session.apply_live(command);
        return;
    };
    let was_compacted = context.simulation().is_compacted(topic);
    context.session.apply_live(command);
    if context.simulation().is_compacted(topic) != was_compacted {
        let text = format!(
            "a client changed cleanup.policy of {}, which does not start or stop compaction here",
            &*context.topic_name(topic).0
        );
        let is_problem = false;
        context.shared.note(Note { text, is_problem });
    }
}

pub(super) fn incremental(
    _: &mut Context<'_>,
    request: IncrementalAlterConfigsRequest,
) -> Plan<IncrementalAlterConfigsResponse> {
    use incremental_alter_configs_response::AlterConfigsResourceResponse;
    Plan::read(move |context| {
        let results = request.resources.into_iter().map(|wanted| {
            let edits = wanted.configs.iter();
            let edits = edits.map(|it| (&*it.name, it.config_operation, it.value.as_deref()));
            let command = Resource::find(context, wanted.resource_type, &wanted.resource_name)
                .and_then(|resource| alteration(context, resource, edits));
            let mut result = AlterConfigsResourceResponse::default()
                .with_resource_type(wanted.resource_type)
                .with_resource_name(wanted.resource_name);
            (result.error_code, result.error_message) = status(&command);
            if let (Ok(command), false) = (command, request.validate_only) {
                apply(context, command);
            }
            result
        });
        IncrementalAlterConfigsResponse::default().with_responses(results.collect())
    })
}

/// `AlterConfigs` also deletes every override that it does not list.
pub(super) fn replace(
    _: &mut Context<'_>,
    request: AlterConfigsRequest,
) -> Plan<AlterConfigsResponse> {
    use alter_configs_response::AlterConfigsResourceResponse;
    Plan::read(move |context| {
        let results = request.resources.into_iter().map(|wanted| {
            let resource = Resource::find(context, wanted.resource_type, &wanted.resource_name);
            let command = resource.and_then(|resource| {
                let set = wanted
                    .configs
                    .iter()
                    .map(|it| (&*it.name, SET, it.value.as_deref()));
                let known = resource.overrides(context).keys().map(String::as_str);
                let unlisted = known.filter(|name| set.clone().all(|it| it.0 != *name));
                let edits = set.clone().chain(unlisted.map(|name| (name, DELETE, None)));
                alteration(context, resource, edits)
            });
            let mut result = AlterConfigsResourceResponse::default()
                .with_resource_type(wanted.resource_type)
                .with_resource_name(wanted.resource_name);
            (result.error_code, result.error_message) = status(&command);
            if let (Ok(command), false) = (command, request.validate_only) {
                apply(context, command);
            }
            result
        });
        AlterConfigsResponse::default().with_responses(results.collect())
    })
}
