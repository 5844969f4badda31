//! [`Operation`], the internal form of every command line, shared by the parser, the engine and the
//! debrief: a list of resolved steps with an optional `--for` duration.

mod command;
pub(crate) mod meaning;

use std::any::TypeId;
use std::mem::{Discriminant, discriminant};

use crate::kafka::acl::{Acl, AclFilter};
use crate::kafka::api::Api;
use crate::kafka::quota::QuotaEntity;
use crate::sim::Simulation;
use crate::sim::command::deploy::{self, Deploy};
use crate::sim::command::property::RATE;
use crate::sim::command::tool::{GroupReset, Report, ToolProducer};
use crate::sim::command::{BrokerFault, Command, LinkFault, TransactionsInquiry};
use crate::sim::config::{Config, Peer};
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex};
use crate::sim::time::{SimSpan, SimTime};

use meaning::{Effect, Meaning, Subject, Target, Value};

/// How long an operator waits for a broker to start, a client to start, and a change to roll out.
pub(crate) const BROKER_START: SimSpan = SimSpan::from_seconds(20);
const CLIENT_START: SimSpan = SimSpan::from_seconds(10);
const ROLLOUT: SimSpan = SimSpan::from_seconds(30);
/// The setting that a rollback changes, which no other deploy has.
const REVISION: &str = "revision";

/// One command line, resolved to steps that are applied at the same instant.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Operation {
    /// The text as typed, which parses to this operation again. Empty for a single [`Command`],
    /// which has a canonical line.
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
    /// Adds a broker to the rolling restart that follows a change of its heap.
    Roll(BrokerIndex),
    /// A [`Step::Restart`] that waits for earlier ones of its kind, and for every ISR to be full.
    RestartInTurn(BrokerIndex),
    /// Ends a producer's burst, and returns it to its previous rate.
    RevertRate(ProducerIndex),
    DelayRequest(RequestDelay),
    /// Sets or removes the middlebox between two endpoints.
    IdleTimeout(Peer, Peer, Option<SimSpan>),
    /// Returns a link to its configured middlebox.
    RevertIdleTimeout(Peer, Peer),
    /// Breaks or restores an address, for the clients that the peer stands for.
    Address(Address, Peer, Option<AddressFault>),
    /// Breaks the metrics endpoint of a broker or a producer.
    FailScrapes(Peer),
    HealScrapes(Peer),
    Credential(Credential, Validity),
    AddAcls(Vec<Acl>),
    RemoveAcls(AclFilter),
    Deploy(Deploy),
    Produce(Box<ToolProducer>),
    ResetGroups(GroupReset),
    /// Sets a quota that is not simulated to the bits of an `f64`, or deletes it.
    StoreQuota(QuotaEntity, &'static str, Option<u64>),
    /// The only step of a line whose names are resolved when it is due.
    Deferred(Deferred),
}

#[derive(Clone, Debug)]
pub(crate) struct Deferred {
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
    /// A broker's advertised address, which clients get from metadata.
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
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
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

impl From<Command> for Operation {
    fn from(command: Command) -> Self {
        Self {
            line: String::new(),
            steps: vec![Step::Command(command)],
            duration: None,
        }
    }
}

impl Operation {
    /// The command, if the operation is a single one without a duration.
    pub(crate) fn command(&self) -> Option<&Command> {
        match (self.steps.as_slice(), self.duration) {
            ([Step::Command(command)], None) => Some(command),
            _ => None,
        }
    }

    /// The `rate` command, if the operation is one with `--for`.
    pub(crate) fn burst(&self) -> Option<&Command> {
        match (self.steps.as_slice(), self.duration) {
            ([Step::Command(it @ Command::SetRate { .. })], Some(_)) => Some(it),
            _ => None,
        }
    }

    pub(crate) fn deferred(&self) -> Option<&Deferred> {
        match self.steps.first()? {
            Step::Deferred(deferred) => Some(deferred),
            _ => None,
        }
    }

    /// One meaning for each process or resource that it affects.
    pub(crate) fn meanings(&self, config: &Config) -> Vec<Meaning> {
        let steps = self.steps.iter();
        steps.flat_map(|it| it.meanings(config)).collect()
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
        match self.steps.first()? {
            Step::Produce(tool) => Some(tool),
            _ => None,
        }
    }

    /// The group that it scales, and the number of members that it asks for.
    pub(crate) fn member_count(&self) -> Option<(GroupIndex, u16)> {
        match self.steps.first()? {
            Step::Deploy(Deploy {
                target: deploy::Target::Group(group),
                application,
                ..
            }) => Some((*group, application.members?)),
            _ => None,
        }
    }

    /// Its deploys, and its `set producer` in the form of one.
    pub(crate) fn client_changes(&self) -> Vec<Deploy> {
        let deploy = |step: &Step| match step {
            Step::Deploy(deploy) => Some(deploy.clone()),
            Step::Command(Command::SetClient {
                producer,
                key,
                value,
            }) => Some(Deploy::of_setting(*producer, key, value)),
            _ => None,
        };
        self.steps.iter().filter_map(deploy).collect()
    }
}

/// The part of a timeline that `Config::timeline` can hold.
pub(crate) fn commands_of(timeline: &[(SimTime, Operation)]) -> Vec<(SimTime, Command)> {
    let entries = timeline.iter();
    entries
        .filter_map(|(at, operation)| Some((*at, operation.command()?.clone())))
        .collect()
}

impl Step {
    /// Classifies the step: its verb, subjects, operator delay and disruptiveness.
    pub(crate) fn meanings(&self, config: &Config) -> Vec<Meaning> {
        let host = |broker: &BrokerIndex| [Peer::Broker(*broker)];
        let meaning = match self {
            Self::Command(command) => command::meaning(command, config),
            Self::Restart(it) | Self::RestartInTurn(it) => {
                Meaning::delayed(Verb::RestartBroker, BROKER_START).on(host(it))
            }
            Self::ResizeDisk(it, _) => Meaning::delayed(Verb::ResizeDisk, ROLLOUT).on(host(it)),
            Self::ResizeHeap(it, _) => Meaning::delayed(Verb::ResizeHeap, ROLLOUT).on(host(it)),
            Self::Deferred(_) => Meaning::fault(Verb::Deferred),
            Self::DelayRequest(_) => Meaning::fault(Verb::DelayRequest),
            Self::IdleTimeout(from, ..) => Meaning::fault(Verb::IdleTimeout).on([*from]),
            Self::Address(address, _, fault) => {
                Meaning::fault(Verb::Address(*fault)).target(match *address {
                    Address::Bootstrap => Target::Bootstrap,
                    Address::Advertised(broker) => Target::Host(Peer::Broker(broker)),
                })
            }
            Self::FailScrapes(it) => Meaning::fault(Verb::FailScrapes).on([*it]),
            Self::HealScrapes(it) => Meaning::fault(Verb::HealScrapes).on([*it]),
            Self::Credential(credential, validity) => of_credential(credential, *validity),
            Self::AddAcls(acls) => acls
                .iter()
                .flat_map(|acl| {
                    let resource =
                        Subject::Resource(acl.pattern.resource, acl.pattern.name.clone());
                    [
                        resource,
                        Subject::Grantee(acl.principal.clone(), acl.permission),
                    ]
                })
                .fold(Meaning::change(Verb::AddAcls), Meaning::with),
            Self::RemoveAcls(filter) => filter
                .patterns
                .iter()
                .flat_map(|pattern| {
                    let entries = pattern.entries.iter();
                    let grantees = entries.map(|it| Subject::Grantee(it.0.clone(), it.2));
                    grantees.chain([Subject::Resource(pattern.resource, pattern.name.clone())])
                })
                .fold(Meaning::destructive(Verb::RemoveAcls), Meaning::with),
            Self::Deploy(deploy) => of_deploy(deploy),
            Self::Produce(tool) => Meaning::change(Verb::Produce(discriminant(&tool.report)))
                .topic_named(&tool.topic.1),
            Self::StoreQuota(entity, key, bits) => Meaning::change(Verb::AlterConfigs)
                .quota(entity)
                .setting(key, bits.map(Value::Number)),
            Self::ResetGroups(reset) => {
                let any = Meaning::destructive(Verb::ResetOffsets).scope(&reset.scope, config);
                let groups = reset.groups.iter();
                return groups
                    .map(|it| any.clone().on([Peer::Group(*it)]))
                    .collect();
            }
            // A roll is part of a heap's change. The others end a `--for`, and are never typed.
            Self::Roll(_)
            | Self::Start(_)
            | Self::RevertLink(..)
            | Self::RevertDiskRate(_)
            | Self::RevertRate(_)
            | Self::RevertIdleTimeout(..) => return Vec::new(),
        };
        vec![meaning]
    }
}

fn of_credential(credential: &Credential, validity: Validity) -> Meaning {
    let principal = |name: &Option<String>| name.clone().map(Target::Name);
    let (verb, owner) = match credential {
        Credential::Sasl(name) => (Verb::Credentials(validity), principal(name)),
        Credential::ClientCertificate(name) => (Verb::Certificate(validity), principal(name)),
        Credential::BrokerCertificate(broker) => (
            Verb::Certificate(validity),
            Some(Target::Host(Peer::Broker(*broker))),
        ),
    };
    let meaning = match validity {
        Validity::Valid => Meaning::delayed(verb, ROLLOUT),
        Validity::Expired => Meaning::fault(verb),
    };
    owner.into_iter().fold(meaning, Meaning::target)
}

fn of_deploy(deploy: &Deploy) -> Meaning {
    let changes = deploy.application;
    let scales_to = changes.members.filter(|_| deploy.only_scales());
    let delay = match scales_to {
        Some(0) => SimSpan::ZERO,
        Some(_) => CLIENT_START,
        None => ROLLOUT,
    };
    let mut meaning = Meaning::delayed(Verb::Deploy, delay)
        .on(deploy.target.hosts())
        .settings(&deploy.settings);
    meaning.scales_to = scales_to;
    if deploy.rollback.is_some() {
        return meaning.setting(REVISION, None);
    }
    for (key, amount) in [
        (RATE, changes.rate),
        ("record-size", changes.record_size.map(u64::from)),
        ("compresses-to", changes.compresses_to_ppm.map(u64::from)),
        (
            "callback-time",
            changes.callback_time.map(SimSpan::as_nanos),
        ),
        (
            "records-per-client",
            changes.records_per_client.map(u64::from),
        ),
        ("members", changes.members.map(u64::from)),
    ] {
        if let Some(amount) = amount {
            meaning = meaning.setting(key, Some(Value::Number(amount)));
        }
    }
    meaning
}
