//! The hosts of brokers and clients, and a client's identity on the network.

use crate::kafka::transport::{BrokerTransport, ClientTransport};
use crate::sim::config::{Config, Peer};
use crate::sim::ids::{BrokerIndex, ConsumerIndex, ProducerIndex};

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
    /// As written. See [`Config::principal`].
    pub(crate) principal: Option<String>,
}

impl Config {
    pub(crate) fn broker_host(&self, broker: BrokerIndex) -> BrokerHost {
        self.brokers[broker.index()].host
    }

    #[inline]
    pub(crate) fn broker_transport(&self, broker: BrokerIndex) -> BrokerTransport {
        self.brokers[broker.index()].settings.transport
    }

    pub(crate) fn client_host(&self, client: ClientIndex) -> &ClientHost {
        match client {
            ClientIndex::Producer(it) => &self.producers[it.index()].host,
            ClientIndex::Consumer(it) => &self.consumers[it.index()].host,
        }
    }

    /// A client's principal, without `User:`; `None` if it is anonymous.
    pub(crate) fn principal(&self, client: ClientIndex) -> Option<String> {
        let own = match client {
            ClientIndex::Producer(it) => &self.producers[it.index()].name,
            ClientIndex::Consumer(it) => {
                &self.groups[self.consumers[it.index()].group.index()].name
            }
        };
        let written = self.client_host(client).principal.as_ref();
        let name = written.or_else(|| self.transport(client).is_authenticated().then_some(own))?;
        Some(name.strip_prefix("User:").unwrap_or(name).to_owned())
    }

    /// A client's transport, as its properties configure it.
    pub(crate) fn transport(&self, client: ClientIndex) -> ClientTransport {
        match client {
            ClientIndex::Producer(it) => self.producers[it.index()].client.transport(),
            ClientIndex::Consumer(it) => self.consumers[it.index()].settings.transport,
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
