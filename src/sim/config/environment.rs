//! Hosts, middleboxes, principals and ACLs of a simulated cluster: the configuration that the
//! released [`Config`] cannot hold. Everything absent has its default.

use crate::compact::SortedMap;
use crate::kafka::acl::Acl;
use crate::kafka::config::catalog::Component;
use crate::kafka::transport::ClientTransport;
use crate::sim::config::{Config, Peer};
use crate::sim::ids::{BrokerIndex, ConsumerIndex, ProducerIndex};
use crate::sim::time::SimSpan;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Environment {
    pub(crate) brokers: SortedMap<BrokerIndex, BrokerHost>,
    pub(crate) clients: SortedMap<ClientIndex, ClientHost>,
    /// Middleboxes between clients and brokers; the last entry that matches a link applies.
    pub(crate) idle_timeouts: Vec<(Peer, Peer, SimSpan)>,
    /// The initial ACLs, if brokers have an authorizer.
    pub(crate) acls: Option<Vec<Acl>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Hash, Eq, PartialOrd, Ord)]
pub(crate) enum ClientIndex {
    Producer(ProducerIndex),
    Consumer(ConsumerIndex),
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct BrokerHost {
    /// Bytes per second in each direction, over all of its links.
    pub(crate) bandwidth: Option<u64>,
    pub(crate) disk: Capacity,
    pub(crate) heap: Capacity,
    /// Bytes per second that one thread recovers after an unclean shutdown.
    pub(crate) recovery_rate: Option<u64>,
}

/// A disk or a heap, in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Capacity {
    /// `None` never fills.
    pub(crate) size: Option<u64>,
    /// What is in use before the run.
    pub(crate) used: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ClientHost {
    /// Bytes per second in each direction, over all of its links.
    pub(crate) bandwidth: Option<u64>,
    pub(crate) principal: Option<String>,
    /// A consumer's transport. A producer's follows from its current configuration.
    pub(crate) transport: Option<ClientTransport>,
    /// A consumer's properties, which a deploy starts from.
    pub(crate) given: Vec<(String, String)>,
    /// By position in `ProducerConfig::loads`.
    pub(crate) loads: SortedMap<usize, LoadWork>,
}

/// An application's behaviour around `send()`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct LoadWork {
    /// Per record.
    pub(crate) callback_time: SimSpan,
    /// Records after which it closes its client and creates another.
    pub(crate) records_per_client: Option<u32>,
    pub(crate) on_failed: Option<FailedSend>,
}

/// Reactions to a failed send that the released `OnFailed` has no variant for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FailedSend {
    /// The process ends without `flush()` or `close()`.
    Exit,
    /// The record is given up, and a source commits past it.
    Skip,
}

impl Environment {
    pub(crate) fn broker(&self, broker: BrokerIndex) -> BrokerHost {
        self.brokers.get(&broker).copied().unwrap_or_default()
    }

    pub(crate) fn client(&self, client: ClientIndex) -> ClientHost {
        self.clients.get(&client).cloned().unwrap_or_default()
    }

    /// A client's principal at the start of the run, without `User:`; `None` if it is anonymous.
    pub(crate) fn principal(&self, config: &Config, client: ClientIndex) -> Option<String> {
        let own = match client {
            ClientIndex::Producer(it) => &config.producers[it.index()].name,
            ClientIndex::Consumer(it) => {
                &config.groups[config.consumers[it.index()].group.index()].name
            }
        };
        let logs_in = self.transport(config, client).is_authenticated();
        let name = self
            .client(client)
            .principal
            .or_else(|| logs_in.then(|| own.clone()))?;
        Some(name.strip_prefix("User:").unwrap_or(&name).to_owned())
    }

    /// A client's transport at the start of the run.
    pub(crate) fn transport(&self, config: &Config, client: ClientIndex) -> ClientTransport {
        match client {
            ClientIndex::Producer(producer) => {
                let producer = &config.producers[producer.index()];
                ClientTransport::of(producer.client.component(), &producer.given)
            }
            ClientIndex::Consumer(_) => {
                let given = self.clients.get(&client).and_then(|host| host.transport);
                given.unwrap_or_else(|| ClientTransport::of(Component::Consumer, &[]))
            }
        }
    }
}

impl ClientIndex {
    /// Consumers, then producers, so that clones come last.
    pub(crate) fn all(config: &Config) -> impl Iterator<Item = Self> + use<> {
        let consumers = (0..config.consumers.len() as u16).map(ConsumerIndex);
        let producers = config.producer_indices();
        consumers
            .map(Self::Consumer)
            .chain(producers.map(Self::Producer))
    }

    /// The client as a link endpoint.
    pub(crate) fn peer(self, config: &Config) -> Peer {
        match self {
            Self::Producer(producer) => Peer::Producer(producer),
            Self::Consumer(consumer) => {
                let consumer = &config.consumers[consumer.index()];
                Peer::Member(consumer.group, consumer.number)
            }
        }
    }
}

impl Peer {
    /// Whether this endpoint of a command or override stands for `end`.
    pub(crate) fn includes(self, end: Self) -> bool {
        match (self, end) {
            (Self::Any, _) => true,
            (Self::Group(group), Self::Member(of, _)) => group == of,
            _ => self == end,
        }
    }
}
