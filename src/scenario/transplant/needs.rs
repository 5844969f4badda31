//! Requirements (`[portable] needs`) that a producer and partition of another scenario must meet
//! for an incident to be applied to them, such as acks=all or SASL.

use strum::VariantArray;

use crate::kafka::settings::{Acks, IsolationLevel};
use crate::sim::ids::{GroupIndex, ProducerIndex};

use super::victims::{Host, PartitionLoad};

/// The words of `[portable] needs`, in the order of [`Need`].
pub(crate) const NEED_NAMES: &[&str] = &[
    "java",
    "librdkafka",
    "transactional",
    "not-transactional",
    "acks-all",
    "sasl",
    "authorizer",
    "replicated",
    "spare-replica",
    "min-isr",
    "racks",
    "group",
    "read-committed",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, VariantArray)]
pub(super) enum Need {
    Java,
    Librdkafka,
    Transactional,
    NotTransactional,
    AcksAll,
    Sasl,
    Authorizer,
    Replicated,
    SpareReplica,
    MinIsr,
    Racks,
    Group,
    ReadCommitted,
}

impl Need {
    pub(super) fn named(name: &str) -> Option<Self> {
        let index = NEED_NAMES
            .iter()
            .position(|it| it.eq_ignore_ascii_case(name));
        Self::VARIANTS.get(index?).copied()
    }

    /// Completes "it needs …".
    pub(super) const fn text(self) -> &'static str {
        match self {
            Self::Java => "a Java producer",
            Self::Librdkafka => "a librdkafka producer",
            Self::Transactional => "a transactional producer",
            Self::NotTransactional => "a producer without a transactional.id",
            Self::AcksAll => "a producer with acks=all",
            Self::Sasl => "a producer that authenticates with SASL",
            Self::Authorizer => "an authorizer ([[acl]] tables or authorizer.class.name)",
            Self::Replicated => "traffic to a topic with at least two replicas",
            Self::SpareReplica => "traffic to a topic with more replicas than min.insync.replicas",
            Self::MinIsr => "traffic to a topic with min.insync.replicas of at least 2",
            Self::Racks => "brokers in at least two racks",
            Self::Group => "a consumer group on a topic with traffic",
            Self::ReadCommitted => "a read_committed consumer group on a topic with traffic",
        }
    }

    pub(super) fn is_met(self, host: &Host, producer: ProducerIndex, at: &PartitionLoad) -> bool {
        let config = &host.loaded.config;
        let producer = &config.producers[producer.index()];
        let client = &producer.client;
        match self {
            Self::Java => client.java().is_some(),
            Self::Librdkafka => client.java().is_none(),
            Self::Transactional => client.transactional_id().is_some(),
            Self::NotTransactional => client.transactional_id().is_none(),
            Self::AcksAll => client.acks() == Some(Acks::All),
            Self::Sasl => client.transport().sasl.is_some(),
            Self::Authorizer => host.loaded.config.acls.is_some(),
            Self::Replicated => at.replicas.len() > 1,
            Self::SpareReplica => at.replicas.len() > at.min_isr,
            Self::MinIsr => at.min_isr > 1,
            Self::Racks => {
                let rack = &config.brokers[at.replicas[0].index()].rack;
                rack.is_some() && config.brokers.iter().any(|it| it.rack != *rack)
            }
            Self::Group | Self::ReadCommitted => !groups(host, at, &[self]).is_empty(),
        }
    }
}

/// The groups that consume a partition and meet the needs.
pub(super) fn groups(host: &Host, at: &PartitionLoad, needs: &[Need]) -> Vec<GroupIndex> {
    let members = host.loaded.config.consumers.iter().filter(|it| {
        it.topics.contains(&at.topic)
            && (it.settings.fetch.isolation == IsolationLevel::ReadCommitted
                || !needs.contains(&Need::ReadCommitted))
    });
    let mut groups: Vec<_> = members.map(|it| it.group).collect();
    groups.dedup();
    groups
}
