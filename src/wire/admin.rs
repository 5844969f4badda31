//! Handles the `CreateTopics`, `CreatePartitions` and `DeleteTopics` requests of real clients, by
//! applying the same engine commands as the prompt.

use kafka_protocol::ResponseError;
use kafka_protocol::messages::create_partitions_request::CreatePartitionsTopic;
use kafka_protocol::messages::create_partitions_response::CreatePartitionsTopicResult;
use kafka_protocol::messages::create_topics_request::CreatableTopic;
use kafka_protocol::messages::create_topics_response::CreatableTopicResult;
use kafka_protocol::messages::delete_topics_response::DeletableTopicResult;
use kafka_protocol::messages::{
    CreatePartitionsRequest, CreatePartitionsResponse, CreateTopicsRequest, CreateTopicsResponse,
    DeleteTopicsRequest, DeleteTopicsResponse,
};
use kafka_protocol::protocol::StrBytes;
use uuid::Uuid;

use super::configs;
use super::context::{Code, Context, Plan, repeated, text};
use crate::kafka::config;
use crate::kafka::error::ErrorCode;
use crate::sim::command::{Command, IfNeedless, Layout, NewTopic};
use crate::sim::ids::BrokerIndex;

/// An error, with the controller's message if it has one.
#[derive(Clone)]
pub(super) struct Refusal(Code, Option<String>);

impl From<Code> for Refusal {
    fn from(code: Code) -> Self {
        Self(code, None)
    }
}

pub(super) fn refusal(error: impl Into<Code>, message: impl Into<String>) -> Refusal {
    Refusal(error.into(), Some(message.into()))
}

/// The error code and message of a response.
pub(super) fn status<T>(result: &Result<T, Refusal>) -> (i16, Option<StrBytes>) {
    match result {
        Ok(_) => (0, None),
        Err(Refusal(code, message)) => (code.0, message.as_deref().map(text)),
    }
}

pub(super) fn check_controller(context: &Context<'_>) -> Result<(), Refusal> {
    let quorum = context.simulation().quorum();
    quorum
        .map(drop)
        .map_err(|why| refusal(ErrorCode::RequestTimedOut, why))
}

fn layout(context: &Context<'_>, topic: &CreatableTopic) -> Result<Layout, Refusal> {
    if topic.assignments.is_empty() {
        let partitions = topic.num_partitions;
        let factor = topic.replication_factor;
        if partitions == 0 || partitions < -1 {
            let why = "The number of partitions must be positive, or -1 for the default.";
            return Err(refusal(ResponseError::InvalidPartitions, why));
        }
        if factor == 0 || factor < -1 {
            let why = "The replication factor must be positive, or -1 for the default.";
            return Err(refusal(ResponseError::InvalidReplicationFactor, why));
        }
        return Ok(Layout::Counted {
            partitions: u32::try_from(partitions).ok(),
            factor: u16::try_from(factor).ok(),
        });
    }
    if (topic.num_partitions, topic.replication_factor) != (-1, -1) {
        let why = "With a replica assignment, the partition count and the factor must be -1.";
        return Err(refusal(ResponseError::InvalidRequest, why));
    }
    let placed = (0..topic.assignments.len() as i32).map(|number| {
        let own = topic
            .assignments
            .iter()
            .find(|it| it.partition_index == number)?;
        let replicas = own.broker_ids.iter().map(|it| context.broker_index(it.0));
        let replicas: Vec<BrokerIndex> = replicas.collect::<Option<_>>()?;
        let is_distinct = (0..replicas.len()).all(|it| !replicas[..it].contains(&replicas[it]));
        let is_even = replicas.len() == topic.assignments[0].broker_ids.len();
        (is_distinct && is_even && !replicas.is_empty()).then_some(replicas)
    });
    placed
        .collect::<Option<_>>()
        .map(Layout::Placed)
        .ok_or_else(|| {
            let why = "Each partition from 0 on needs the same number of distinct, known brokers.";
            refusal(ResponseError::InvalidReplicaAssignment, why)
        })
}

fn creation(context: &mut Context<'_>, topic: &CreatableTopic) -> Result<NewTopic, Refusal> {
    check_controller(context)?;
    let name = topic.name.to_string();
    if context.existing_topic(&name).is_ok() {
        let why = format!("Topic '{name}' already exists.");
        return Err(refusal(ErrorCode::TopicAlreadyExists, why));
    }
    if let Some(null) = topic.configs.iter().find(|it| it.value.is_none()) {
        let why = format!(
            "Null value not supported for topic configs: {}",
            &*null.name
        );
        return Err(refusal(ResponseError::InvalidConfig, why));
    }
    let given = topic.configs.iter();
    let given = given.filter_map(|it| Some((it.name.to_string(), it.value.as_ref()?.to_string())));
    let given = given.collect::<Vec<_>>();
    let config = context.simulation().config();
    let defaults = &config.brokers[0].settings;
    config::topic::validate(config.kafka, &defaults.topic_defaults, &given)
        .map_err(|problems| refusal(ResponseError::InvalidConfig, problems[0].text.clone()))?;
    config::topic::check_release(config.kafka, given.iter().map(|(key, _)| key))
        .map_err(|text| refusal(ResponseError::InvalidConfig, text))?;
    let layout = layout(context, topic)?;
    let error = match layout {
        _ if context.simulation().colliding_topic(&name).is_some() => {
            ResponseError::InvalidTopicException
        }
        Layout::Counted { factor, .. }
            if usize::from(factor.unwrap_or(defaults.default_replication_factor))
                > config.brokers.len() =>
        {
            ResponseError::InvalidReplicationFactor
        }
        _ => ResponseError::InvalidRequest,
    };
    let new = NewTopic {
        topic: context.reserve_topic(&name)?,
        name,
        layout,
        given,
        if_needless: IfNeedless::Fail,
    };
    let checked = context
        .simulation()
        .check_admin(&Command::CreateTopic(new.clone()));
    checked.map(|()| new).map_err(|why| refusal(error, why))
}

pub(super) fn create_topics(
    _: &mut Context<'_>,
    request: CreateTopicsRequest,
) -> Plan<CreateTopicsResponse> {
    Plan::read(move |context| {
        let twice = repeated(request.topics.iter().map(|it| it.name.clone()));
        let topics = request.topics.into_iter().map(|topic| {
            let new = if twice.contains(&topic.name) {
                Err(refusal(
                    ResponseError::InvalidRequest,
                    "Duplicate topic name.",
                ))
            } else {
                creation(context, &topic)
            };
            let mut result = CreatableTopicResult::default().with_name(topic.name);
            (result.error_code, result.error_message) = status(&new);
            let Ok(new) = new else {
                return result;
            };
            let (partitions, factor) = context.simulation().layout_counts(&new.layout);
            result.num_partitions = partitions as i32;
            result.replication_factor = factor as i16;
            result.configs = Some(configs::of_new_topic(context, &new.given));
            if !request.validate_only {
                let index = new.topic;
                context.session.apply_live(Command::CreateTopic(new));
                result.topic_id = context.topic_id(index);
            }
            result
        });
        CreateTopicsResponse::default().with_topics(topics.collect())
    })
}

fn growth(context: &mut Context<'_>, wanted: &CreatePartitionsTopic) -> Result<Command, Refusal> {
    check_controller(context)?;
    let topic = context.existing_topic(&wanted.name)?;
    let partitions = wanted.count.max(0) as u32;
    if wanted.assignments.as_ref().is_some_and(|it| !it.is_empty()) {
        let why = "kdrill places new partitions itself.";
        return Err(refusal(ResponseError::InvalidReplicaAssignment, why));
    }
    let checked = context.simulation().check_growth(topic, partitions);
    checked.map_err(|why| refusal(ResponseError::InvalidPartitions, why))?;
    Ok(Command::AddPartitions { topic, partitions })
}

pub(super) fn create_partitions(
    _: &mut Context<'_>,
    request: CreatePartitionsRequest,
) -> Plan<CreatePartitionsResponse> {
    Plan::read(move |context| {
        let results = request.topics.into_iter().map(|topic| {
            let command = growth(context, &topic);
            let mut result = CreatePartitionsTopicResult::default().with_name(topic.name);
            (result.error_code, result.error_message) = status(&command);
            if let (Ok(command), false) = (command, request.validate_only) {
                context.session.apply_live(command);
            }
            result
        });
        CreatePartitionsResponse::default().with_results(results.collect())
    })
}

fn delete(context: &mut Context<'_>, name: &str) -> Result<(), Refusal> {
    check_controller(context)?;
    let topic = context.existing_topic(name)?;
    let command = Command::DeleteTopic(name.to_owned(), IfNeedless::Fail);
    let checked = context.simulation().check_admin(&command);
    checked.map_err(|why| refusal(ResponseError::TopicDeletionDisabled, why))?;
    let shared = &mut *context.shared;
    shared
        .deleted
        .add_logs(context.session, &shared.store, Some(topic));
    context.session.apply_live(command);
    Ok(())
}

pub(super) fn delete_topics(
    _: &mut Context<'_>,
    request: DeleteTopicsRequest,
) -> Plan<DeleteTopicsResponse> {
    Plan::read(move |context| {
        let named = request
            .topic_names
            .into_iter()
            .map(|it| (Some(it), Uuid::nil()));
        let topics = request.topics.into_iter().map(|it| (it.name, it.topic_id));
        let results = named.chain(topics).map(|(name, id)| {
            let name = name.or_else(|| Some(context.topic_name(context.topic_with_id(id)?)));
            let deleted = match &name {
                Some(name) => delete(context, name),
                None => Err(Code::from(ResponseError::UnknownTopicId).into()),
            };
            let mut result = DeletableTopicResult::default().with_topic_id(id);
            (result.error_code, result.error_message) = status(&deleted);
            result.with_name(name)
        });
        DeleteTopicsResponse::default().with_responses(results.collect())
    })
}
