//! Commands that [`Command`] cannot express: new faults, faults on a rack, and temporary faults.

use crate::kafka::acl::{Acl, AclFilter};
use crate::kafka::api::Api;
use crate::kafka::quota::QuotaEntity;
use crate::sim::command::{BrokerFault, Command, ConsumerFault, LinkFault, ProducerFault};
use crate::sim::config::Peer;
use crate::sim::deploy::Deploy;
use crate::sim::ids::BrokerIndex;

use crate::sim::time::SimSpan;
use crate::sim::tool::{GroupReset, ToolProducer};

/// One command line, resolved to steps that are applied at the same instant.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Operation {
    /// The words as typed, which parse to this operation again.
    pub(crate) line: String,
    pub(crate) steps: Vec<Step>,
    /// `--for`: the steps that succeeded are reverted after this long.
    pub(crate) duration: Option<SimSpan>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    Command(Command),
    /// A controlled shutdown, if the broker is running, and a start.
    Restart(BrokerIndex),
    /// Starts a broker, as soon as it has stopped.
    Start(BrokerIndex),
    /// Clears one fault of a link and keeps the others.
    RevertLink(Peer, Peer, LinkFault),
    /// Returns a disk to its configured `append-rate`.
    RevertDiskRate(BrokerIndex),
    ResizeDisk(BrokerIndex, u64),
    ResizeHeap(BrokerIndex, u64),
    DelayRequest(RequestDelay),
    /// Sets or removes the middlebox between two endpoints.
    IdleTimeout(Peer, Peer, Option<SimSpan>),
    /// Returns a link to its configured middlebox.
    RevertIdleTimeout(Peer, Peer),
    /// Breaks or restores an address, for the clients that the peer stands for.
    Address(Address, Peer, Option<AddressFault>),
    Credential(Credential, Validity),
    AddAcls(Vec<Acl>),
    RemoveAcls(AclFilter),
    Deploy(Deploy),
    Produce(Box<ToolProducer>),
    ResetGroups(GroupReset),
    /// Sets a quota that is not simulated to the bits of an `f64`, or deletes it.
    StoreQuota(QuotaEntity, &'static str, Option<u64>),
}

/// Holds the next matching request in the network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RequestDelay {
    pub(crate) api: Api,
    pub(crate) from: Peer,
    pub(crate) to: Peer,
    pub(crate) by: SimSpan,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Address {
    /// Every entry of `bootstrap.servers`.
    Bootstrap,
    /// What metadata says about a broker.
    Advertised(BrokerIndex),
}

impl Address {
    /// Whether a broker advertises an address at which nothing listens. Logs show `localhost`.
    pub(crate) fn is_wrong(self, fault: Option<AddressFault>) -> bool {
        self != Self::Bootstrap && fault == Some(AddressFault::Refused)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AddressFault {
    /// Nothing listens there.
    Refused,
    /// Connection attempts get no response.
    Dropped,
    /// The host name does not resolve.
    Unresolvable,
}

/// Something that authentication checks. A principal of `None` means all of them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Credential {
    Sasl(Option<String>),
    ClientCertificate(Option<String>),
    BrokerCertificate(BrokerIndex),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Validity {
    Valid,
    Expired,
}

impl Step {
    /// The steps that undo this one; none if it has no lasting effect.
    pub(crate) fn reverse(&self) -> Vec<Self> {
        match *self {
            Self::Command(ref command) => reverse(command),
            Self::IdleTimeout(a, b, _) => vec![Self::RevertIdleTimeout(a, b)],
            Self::Address(address, clients, Some(_)) => vec![Self::Address(address, clients, None)],
            Self::Credential(ref credential, Validity::Expired) => {
                vec![Self::Credential(credential.clone(), Validity::Valid)]
            }
            _ => Vec::new(),
        }
    }
}

fn reverse(command: &Command) -> Vec<Step> {
    let consumer = |fault| match fault {
        ConsumerFault::Pause => ConsumerFault::Resume,
        _ => ConsumerFault::Restart,
    };
    let command = match *command {
        Command::Broker(broker, fault) => match fault {
            BrokerFault::Kill { .. } | BrokerFault::Stop => return vec![Step::Start(broker)],
            BrokerFault::DiskRate(_) => return vec![Step::RevertDiskRate(broker)],
            BrokerFault::DiskFull => {
                let heal = Command::Broker(broker, BrokerFault::DiskHeal);
                return vec![Step::Command(heal), Step::Start(broker)];
            }
            BrokerFault::Pause => Command::Broker(broker, BrokerFault::Resume),
            BrokerFault::Slow(_) => Command::Broker(broker, BrokerFault::Slow(SimSpan::ZERO)),
            _ => return Vec::new(),
        },
        Command::KillCoordinator(ref kill) => {
            return kill.found.map(Step::Start).into_iter().collect();
        }
        Command::Link(a, b, fault) => return vec![Step::RevertLink(a, b, fault)],
        Command::Producer(producer, ProducerFault::Pause) => {
            Command::Producer(producer, ProducerFault::Resume)
        }
        Command::Producer(producer, ProducerFault::Crash) => {
            Command::Producer(producer, ProducerFault::Restart)
        }
        Command::Consumer(member, fault) => Command::Consumer(member, consumer(fault)),
        Command::Group(group, fault) => Command::Group(group, consumer(fault)),
        _ => return Vec::new(),
    };
    vec![Step::Command(command)]
}
