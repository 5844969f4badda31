//! Broker-side authorization: checks each request against the ACLs that it needs.
//!
//! Source: `KafkaApis`, `AuthHelper`.

use std::sync::Arc;

use crate::kafka::acl::{AclOperation, CLUSTER, ResourceType};
use crate::kafka::error::ErrorCode;
use crate::kafka::message;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::Exception;
use crate::sim::fact::log_event::{BrokerEvent, Denial};
use crate::sim::fact::symptom::Detail;
use crate::sim::ids::{BrokerIndex, GroupIndex, TopicIndex};
use crate::sim::protocol::consumer::{CallId, ConsumerRequest};
use crate::sim::protocol::request::{ApiKey, RequestId};
use crate::sim::protocol::transaction::{CoordinatorKey, TxnAsk};
use crate::sim::runtime::context::Context;

use AclOperation::{Describe, Read, Write};

#[derive(Clone, Copy)]
enum Resource<'a> {
    Topic(TopicIndex),
    Group(GroupIndex),
    TransactionalId(&'a str),
}

/// Checks one client's request at one broker.
struct Check<'a, 'c> {
    ctx: &'a mut Context<'c>,
    ends: (ClientIndex, BrokerIndex),
}

impl Check<'_, '_> {
    fn require(
        &mut self,
        operation: AclOperation,
        resource: Resource<'_>,
    ) -> Result<(), ErrorCode> {
        let config = self.ctx.config;
        let (kind, name, error) = match resource {
            Resource::Topic(it) => (
                ResourceType::Topic,
                &*config.topics[it.index()].name,
                ErrorCode::TopicAuthorizationFailed,
            ),
            Resource::Group(it) => (
                ResourceType::Group,
                &*config.groups[it.index()].name,
                ErrorCode::GroupAuthorizationFailed,
            ),
            Resource::TransactionalId(id) => (
                ResourceType::TransactionalId,
                id,
                ErrorCode::TransactionalIdAuthorizationFailed,
            ),
        };
        let access = &*self.ctx.access;
        if access.allows(self.ends.0, operation, (kind, name)) {
            return Ok(());
        }
        let principal = access.principal(self.ends.0);
        let authorizer = access.authorizer.as_ref();
        let denial = Arc::new(Denial {
            principal: Arc::clone(principal),
            operation,
            resource: (kind, name.to_owned()),
            rule: authorizer.and_then(|it| it.denying(principal, operation, (kind, name)).cloned()),
        });
        self.ctx
            .log_broker(self.ends.1, BrokerEvent::Denied(Arc::clone(&denial)));
        self.ctx
            .symptom(self.ends, Detail::AuthorizationFailed(denial));
        Err(error)
    }

    fn idempotence(&mut self) -> Result<(), ErrorCode> {
        let access = &*self.ctx.access;
        let principal = access.principal(self.ends.0);
        if access
            .authorizer
            .as_ref()
            .is_none_or(|it| it.allows_idempotence(principal))
        {
            return Ok(());
        }
        let denial = Arc::new(Denial {
            principal: Arc::clone(principal),
            operation: AclOperation::IdempotentWrite,
            resource: (ResourceType::Cluster, CLUSTER.to_owned()),
            rule: None,
        });
        self.ctx
            .symptom(self.ends, Detail::AuthorizationFailed(denial));
        Err(ErrorCode::ClusterAuthorizationFailed)
    }

    fn external_call(&mut self, request: &ConsumerRequest) -> Result<(), ErrorCode> {
        match request {
            ConsumerRequest::Fetch(fetch) => {
                let mut topics = fetch.parts.iter().map(|it| it.partition.name().topic);
                topics.try_for_each(|it| self.require(Read, Resource::Topic(it)))
            }
            ConsumerRequest::Committed(group, _) => self.require(Describe, Resource::Group(*group)),
            ConsumerRequest::Join(join) => self.require(Read, Resource::Group(join.group)),
            ConsumerRequest::Sync(identity, _)
            | ConsumerRequest::Heartbeat(identity)
            | ConsumerRequest::Leave(identity, _)
            | ConsumerRequest::Commit(identity, _) => {
                self.require(Read, Resource::Group(identity.group))
            }
            _ => Ok(()),
        }
    }

    fn transactional(&mut self, request: &TxnAsk) -> Result<(), ErrorCode> {
        let id = match request {
            TxnAsk::FindCoordinator(CoordinatorKey::Transaction(id)) => {
                return self.require(Describe, Resource::TransactionalId(id));
            }
            TxnAsk::FindCoordinator(CoordinatorKey::Group(group)) => {
                return self.require(Describe, Resource::Group(*group));
            }
            TxnAsk::Produce(transactional_id, _)
            | TxnAsk::InitProducerId {
                transactional_id, ..
            } => transactional_id,
            TxnAsk::AddPartitions(owner, _)
            | TxnAsk::AddOffsets(owner, _)
            | TxnAsk::CommitOffsets { owner, .. }
            | TxnAsk::EndTxn { owner, .. } => &owner.transactional_id,
        };
        self.require(Write, Resource::TransactionalId(id))?;
        match request {
            TxnAsk::AddPartitions(_, partitions) => partitions
                .iter()
                .try_for_each(|it| self.require(Write, Resource::Topic(it.name().topic))),
            TxnAsk::AddOffsets(_, group) | TxnAsk::CommitOffsets { group, .. } => {
                self.require(Read, Resource::Group(*group))
            }
            _ => Ok(()),
        }
    }
}

/// Marks the batches and topics of a producer's request that are denied. Fails if the whole
/// request is.
#[cold]
pub(super) fn request(ctx: &mut Context<'_>, id: RequestId) -> Result<(), ErrorCode> {
    let request = ctx.requests.get(id).clone();
    let ends = (
        ClientIndex::Producer(request.channel.producer),
        request.broker,
    );
    let mut check = Check { ctx, ends };
    let transactional = request
        .transaction
        .map_or(Ok(()), |it| check.transactional(&it.ask));
    match request.api {
        ApiKey::ApiVersions => {
            if let Some((_, call)) = request.external.and_then(|it| it.call) {
                check.external_call(&call)?;
            }
        }
        ApiKey::Transactional => transactional?,
        ApiKey::InitProducerId => check.idempotence()?,
        ApiKey::Metadata => {
            let mut topics = request.topics;
            topics.retain(|&topic| check.require(Describe, Resource::Topic(topic)).is_err());
            check.ctx.requests.get_mut(id).denied_topics = topics;
        }
        ApiKey::Produce => {
            for (index, part) in request.parts.iter().enumerate() {
                let topic = Resource::Topic(part.partition.name().topic);
                let verdict = transactional.and_then(|()| check.require(Write, topic));
                check.ctx.requests.get_mut(id).parts[index].error = verdict.err();
            }
        }
    }
    Ok(())
}

/// The exception that `poll()` throws if a consumer's request is denied.
#[cold]
pub(super) fn call(ctx: &mut Context<'_>, id: CallId) -> Option<Arc<Exception>> {
    let call = ctx.calls.get(id)?;
    let ends = (
        ClientIndex::Consumer(call.wire.consumer),
        call.wire.broker(),
    );
    let config = ctx.config;
    let consumer = &config.consumers[call.wire.consumer.index()];
    let topics = || {
        consumer
            .topics
            .iter()
            .map(|&it| Resource::Topic(it))
            .collect()
    };
    let group = vec![Resource::Group(consumer.group)];
    let (operation, resources) = match call.request {
        ConsumerRequest::Connect | ConsumerRequest::ApiVersions | ConsumerRequest::Leave(..) => {
            return None;
        }
        ConsumerRequest::Metadata(..) | ConsumerRequest::ListOffsets(..) => (Describe, topics()),
        ConsumerRequest::Fetch(_) => (Read, topics()),
        ConsumerRequest::FindCoordinator(_) | ConsumerRequest::Committed(..) => (Describe, group),
        ConsumerRequest::Join(_)
        | ConsumerRequest::Sync(..)
        | ConsumerRequest::Heartbeat(_)
        | ConsumerRequest::Commit(..) => (Read, group),
    };
    let mut check = Check { ctx, ends };
    resources.into_iter().find_map(|resource| {
        let error = check.require(operation, resource).err()?;
        let text = match resource {
            Resource::Topic(topic) => {
                message::topic_not_authorized(&config.topics[topic.index()].name)
            }
            _ => format!(
                "Not authorized to access group: {}",
                config.groups[consumer.group.index()].name
            ),
        };
        Some(Exception::shared(error.exception(), text))
    })
}
