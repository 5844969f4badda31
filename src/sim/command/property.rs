//! The properties of a cluster and its clients that a command can change, and their values.

use std::mem::discriminant;

use super::operation::{Address, Credential};
use crate::kafka::acl::Acl;
use crate::kafka::config::broker::dynamic::synonym;
use crate::kafka::config::catalog::Component;
use crate::kafka::config::shown;
use crate::kafka::quota::QuotaEntity;
use crate::sim::config::{Config, Peer, Rate};
use crate::sim::ids::{BrokerIndex, GroupIndex, TopicIndex, TopicPartition};
use crate::sim::time::{SimSpan, SimTime};

/// The keys of `deploy` that are not client settings.
pub(crate) const RATE: &str = "rate";
pub(crate) const CALLBACK_TIME: &str = "callback-time";
pub(crate) const RECORDS_PER_CLIENT: &str = "records-per-client";
pub(crate) const RECORD_SIZE: &str = "record-size";
pub(crate) const PRODUCER_BYTE_RATE: &str = "producer_byte_rate";

/// What a property belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum PropertyOwner {
    Cluster,
    Host(Peer),
    Topic(TopicIndex),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Property {
    // These have a value only during a fault. Causes come before the processes that they stop.
    Disk(BrokerIndex),
    RequestTime(BrokerIndex),
    Link(Peer, Peer),
    IdleTimeout(Peer, Peer),
    Address(Address, Peer),
    Credential(Credential),
    Scrapes(Peer),
    /// A hanging transaction, by its first offset.
    Hanging(TopicPartition, u64),
    Process(Peer),

    /// The running members of a group.
    Members(GroupIndex),
    Setting(PropertyOwner, String),
    Quota(QuotaEntity, &'static str),
    Acl(Acl),
    /// The partition count of a topic that exists.
    Partitions(TopicIndex),
    /// The assignment once any reassignment has finished.
    Replicas(TopicPartition),
    DiskSize(BrokerIndex),
    Heap(BrokerIndex),
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Value {
    #[default]
    Unset,
    /// An ACL exists.
    Set,
    /// A Kafka setting, without secrets.
    Text(String),
    Number(u64),
    /// Millionths of records per second.
    Rate(u64),
    Span(SimSpan),
    Brokers(Vec<BrokerIndex>),
    Stopped,
    Hung,
    Slow,
    Broken,
}

impl Value {
    pub(crate) const fn is_fault(&self) -> bool {
        matches!(self, Self::Stopped | Self::Hung | Self::Slow | Self::Broken)
    }

    pub(crate) fn when(self, holds: bool) -> Self {
        if holds { self } else { Self::Unset }
    }

    pub(crate) fn of_setting(key: &str, value: Option<&String>) -> Self {
        value.map_or(Self::Unset, |it| Self::Text(shown(key, it).to_owned()))
    }

    pub(crate) fn of_members(count: usize) -> Self {
        if count == 0 {
            Self::Stopped
        } else {
            Self::Number(count as u64)
        }
    }

    pub(crate) fn of_stored_quota(bits: u64) -> Self {
        Self::Text(f64::from_bits(bits).to_string())
    }
}

/// Whether a command about the link between `named` affects the link between `ends`.
pub(crate) fn joins(named: (Peer, Peer), ends: (Peer, Peer)) -> bool {
    let (a, b) = named;
    (a.includes(ends.0) && b.includes(ends.1)) || (a.includes(ends.1) && b.includes(ends.0))
}

/// The name that both clients accept for one of librdkafka's settings.
pub(super) fn java_name(key: &str) -> &str {
    match key {
        "request.required.acks" => "acks",
        "message.send.max.retries" => "retries",
        "message.timeout.ms" => "delivery.timeout.ms",
        _ => key,
    }
}

impl Property {
    /// Whether it is `other`, or a wildcard that includes it.
    pub(crate) fn includes(&self, other: &Self) -> bool {
        match (self, other) {
            (&Self::Link(a, b), &Self::Link(c, d))
            | (&Self::IdleTimeout(a, b), &Self::IdleTimeout(c, d)) => joins((a, b), (c, d)),
            (Self::Address(address, clients), Self::Address(other, client)) => {
                address == other && clients.includes(*client)
            }
            (
                Self::Credential(
                    all @ (Credential::Sasl(None) | Credential::ClientCertificate(None)),
                ),
                Self::Credential(other),
            ) => discriminant(all) == discriminant(other),
            _ => self == other,
        }
    }

    /// The value that a scenario gives to a setting of a producer or topic at one time.
    pub(super) fn configured(&self, config: &Config, at: SimTime) -> Option<Value> {
        let Self::Setting(part, key) = self else {
            return None;
        };
        let given = match *part {
            PropertyOwner::Host(Peer::Producer(producer)) if key == RATE => {
                let mut total = 0;
                for load in &config.producers.get(producer.index())?.loads {
                    let Rate::Steps(steps) = &load.rate else {
                        return None;
                    };
                    total += steps
                        .iter()
                        .rfind(|it| it.from <= at)?
                        .micro_records_per_second;
                }
                return Some(Value::Rate(total));
            }
            PropertyOwner::Host(Peer::Producer(producer)) => {
                &config.producers.get(producer.index())?.given
            }
            PropertyOwner::Topic(topic) => {
                &config.topics.get(topic.index())?.existing.as_ref()?.given
            }
            PropertyOwner::Host(_) | PropertyOwner::Cluster => return None,
        };
        let (_, value) = given.iter().find(|(name, _)| java_name(name) == key)?;
        Some(Value::of_setting(key, Some(value)))
    }

    /// The value of a setting without an override: its default, or the brokers' static value.
    pub(super) fn inherited(&self, config: &Config) -> Option<Value> {
        let Self::Setting(owner, key) = self else {
            return None;
        };
        let of_broker = |index: usize, name: &str| {
            let given = &config.brokers.get(index)?.given;
            let value = Component::Broker.number_or_text(config.kafka, given, name);
            Some(value)
        };

        let value = match *owner {
            PropertyOwner::Host(Peer::Producer(producer)) => {
                let client = &config.producers.get(producer.index())?.client;
                let version = client.java().map_or(config.kafka, |it| it.version);
                client.component().number_or_text(version, &[], key)
            }
            PropertyOwner::Host(Peer::Broker(broker)) => of_broker(broker.index(), key)?,
            PropertyOwner::Cluster => of_broker(0, key)?,
            PropertyOwner::Topic(_) => of_broker(0, synonym(key)?.name)?,
            PropertyOwner::Host(_) => return None,
        };
        let text = value.map_or_else(|text| text, |number| number.to_string());
        Some(Value::Text(text))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_star_joins_every_pair_in_either_direction() {
        let trips = Peer::Producer(crate::sim::ids::ProducerIndex(0));
        let ends = (trips, Peer::Broker(BrokerIndex(1)));
        assert!(joins((trips, Peer::Any), ends));
        assert!(joins((Peer::Any, trips), ends));
        assert!(!joins((trips, Peer::Controller), ends));
    }
}
