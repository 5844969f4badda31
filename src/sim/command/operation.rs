//! [`Operation`], the internal form of every command line, shared by the parser, the engine and the
//! debrief: a list of resolved commands with an optional `--for` duration.

mod classify;
pub(crate) mod meaning;

use std::any::TypeId;
use std::hash::{Hash, Hasher};
use std::mem::Discriminant;

use crate::kafka::api::Api;
use crate::sim::Simulation;
use crate::sim::command::deploy::{self, Deploy};
use crate::sim::command::tool::{Report, ToolProducer};
use crate::sim::command::{BrokerFault, Command, LinkFault, TransactionsInquiry};
use crate::sim::config::{Config, Peer};
use crate::sim::ids::{BrokerIndex, GroupIndex};
use crate::sim::time::SimSpan;

use meaning::{Effect, Meaning};

/// How long an operator waits for a broker to start.
pub(crate) const BROKER_START: SimSpan = SimSpan::from_seconds(20);

/// One command line, resolved to commands that are applied at the same instant.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Operation {
    /// The text as typed, which parses to this operation again. Empty for a single command
    /// that has a canonical line.
    pub(crate) line: String,
    pub(crate) commands: Vec<Command>,
    /// `--for`: the commands that succeeded are reverted after this long.
    pub(crate) duration: Option<SimSpan>,
}

#[derive(Clone, Debug)]
pub struct Deferred {
    /// Parses the operation's line against the cluster as it is then. It must be a pure function.
    pub(crate) resolve: fn(&str, &Simulation) -> Result<Operation, String>,
    /// The clients at the ends of its links.
    pub(crate) clients: Vec<Peer>,
}

/// The operation's line decides what it does.
impl PartialEq for Deferred {
    fn eq(&self, other: &Self) -> bool {
        self.clients == other.clients
    }
}

impl Eq for Deferred {}

impl Hash for Deferred {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.clients.hash(state);
    }
}

/// What a command does. A playbook matches commands that have the same verb.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verb {
    StartBroker,
    StopBroker,
    RestartBroker,
    StopClient,
    RestartClient,
    CloneProducer,
    Deploy,
    ResizeDisk,
    ResizeHeap,
    Credentials(Validity),
    Certificate(Validity),
    Escalate,
    // Changes by Kafka's tools.
    AlterConfigs,
    CreateTopic,
    DeleteTopic,
    AddPartitions,
    ElectLeaders,
    Reassign,
    VerifyReassignment,
    CancelReassignment,
    AbortTransaction,
    ForceTerminate,
    ResetOffsets,
    DeleteOffsets,
    DeleteGroup,
    AddAcls,
    RemoveAcls,
    Produce(Discriminant<Report>),
    // Reads by Kafka's tools.
    ListTopics,
    DescribeTopics,
    DescribeConfigs,
    ListGroups,
    DescribeGroups,
    PlanReset,
    GetOffsets,
    ListReassignments,
    GenerateReassignment,
    Transactions(Discriminant<TransactionsInquiry>),
    DumpLog,
    ConsoleConsume,
    DescribeQuorum,
    DescribeFeatures,
    /// Any other, by the type that implements it.
    Tool(TypeId),
    // Other reads.
    Logs,
    Query,
    Status,
    /// `kubectl get events`.
    Events,
    DiskUsage,
    DiskLoad,
    Wait,
    Diagnose,
    // Only in a simulator.
    Follow,
    Broker(Discriminant<BrokerFault>),
    KillCoordinator,
    PauseClient,
    ResumeClient,
    Link(Discriminant<LinkFault>),
    IdleTimeout,
    Address(Option<AddressFault>),
    FailScrapes,
    HealScrapes,
    DelayRequest,
    SwallowResponses,
    Inject,
    Deferred,
}

/// Holds the next matching request in the network.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct RequestDelay {
    pub(crate) api: Api,
    pub(crate) from: Peer,
    pub(crate) to: Peer,
    pub(crate) by: SimSpan,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Address {
    /// Every entry of `bootstrap.servers`.
    Bootstrap,
    /// A broker's advertised address, which clients get from metadata.
    Advertised(BrokerIndex),
}

impl Address {
    /// Whether a broker advertises an address at which nothing listens. Logs show `localhost`.
    pub(crate) fn is_wrong(self, fault: Option<AddressFault>) -> bool {
        self != Self::Bootstrap && fault == Some(AddressFault::Refused)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum AddressFault {
    /// Nothing listens there.
    Refused,
    /// Connection attempts get no response.
    Dropped,
    /// The host name does not resolve.
    Unresolvable,
}

/// Something that authentication checks. A principal of `None` means all of them.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Credential {
    Sasl(Option<String>),
    ClientCertificate(Option<String>),
    BrokerCertificate(BrokerIndex),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Validity {
    Valid,
    Expired,
}

impl From<Command> for Operation {
    fn from(command: Command) -> Self {
        Self {
            line: String::new(),
            commands: vec![command],
            duration: None,
        }
    }
}

impl Operation {
    /// The command, if the operation is a single one without a duration.
    pub(crate) fn command(&self) -> Option<&Command> {
        match (self.commands.as_slice(), self.duration) {
            ([command], None) => Some(command),
            _ => None,
        }
    }

    /// The `rate` command, if the operation is one with `--for`.
    pub(crate) fn burst(&self) -> Option<&Command> {
        match (self.commands.as_slice(), self.duration) {
            ([it @ Command::SetRate { .. }], Some(_)) => Some(it),
            _ => None,
        }
    }

    pub(crate) fn deferred(&self) -> Option<&Deferred> {
        match self.commands.first()? {
            Command::Deferred(deferred) => Some(deferred),
            _ => None,
        }
    }

    /// One meaning for each process or resource that it affects.
    pub(crate) fn meanings(&self, config: &Config) -> Vec<Meaning> {
        let commands = self.commands.iter();
        commands.flat_map(|it| it.meanings(config)).collect()
    }

    /// The time an operator needs to carry it out; `None` if no operator can.
    pub(crate) fn delay(&self, config: &Config) -> Option<SimSpan> {
        let longest = |longest: SimSpan, meaning: &Meaning| match meaning.effect {
            Effect::Read => (meaning.verb != Verb::Follow).then_some(longest),
            Effect::Change(delay) => Some(longest.max(delay)),
            Effect::Fault => None,
        };
        let delay = self
            .meanings(config)
            .iter()
            .try_fold(SimSpan::ZERO, longest);
        delay.filter(|_| self.duration.is_none())
    }

    /// The producer that it starts, if it is a tool that produces.
    pub(crate) fn tool_producer(&self) -> Option<&ToolProducer> {
        match self.commands.first()? {
            Command::Produce(tool) => Some(tool),
            _ => None,
        }
    }

    /// The group that it scales, and the number of members that it asks for.
    pub(crate) fn member_count(&self) -> Option<(GroupIndex, u16)> {
        match self.commands.first()? {
            Command::Deploy(Deploy {
                target: deploy::Target::Group(group),
                application,
                ..
            }) => Some((*group, application.members?)),
            _ => None,
        }
    }

    /// Its deploys, and its `set producer` in the form of one.
    pub(crate) fn client_changes(&self) -> Vec<Deploy> {
        let deploy = |command: &Command| match command {
            Command::Deploy(deploy) => Some(deploy.clone()),
            Command::SetClient {
                producer,
                key,
                value,
            } => Some(Deploy::of_setting(*producer, key, value)),
            _ => None,
        };
        self.commands.iter().filter_map(deploy).collect()
    }
}
