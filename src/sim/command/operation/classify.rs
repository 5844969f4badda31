//! Classifies each [`Command`] for playbooks and operator mode.

use std::mem::discriminant;

use crate::kafka::acl::ResourceType;
use crate::sim::command::deploy::Deploy;
use crate::sim::command::property::RATE;
use crate::sim::command::{
    BrokerFault, Command, ConsumerFault, ElectionType, GroupsInquiry, HangingScope, Inquiry,
    Inspection, ProducerFault, Reassign, TransactionsInquiry,
};
use crate::sim::config::{Config, Peer};
use crate::sim::ids::BrokerIndex;
use crate::sim::time::SimSpan;

use super::meaning::{Meaning, Subject, Target, Value};
use super::{Address, BROKER_START, Credential, Validity, Verb};

/// How long an operator waits for a client to start, and for a change to roll out.
const CLIENT_START: SimSpan = SimSpan::from_seconds(10);
const ROLLOUT: SimSpan = SimSpan::from_seconds(30);
/// The setting that a rollback changes, which no other deploy has.
pub(super) const REVISION: &str = "revision";

impl Command {
    /// Its verb, subjects, operator delay and disruptiveness, for each process or resource that it
    /// affects.
    #[expect(clippy::too_many_lines, reason = "one exhaustive match")]
    pub(crate) fn meanings(&self, config: &Config) -> Vec<Meaning> {
        let host = |broker: &BrokerIndex| [Peer::Broker(*broker)];
        let rate =
            |rate: &u64| Meaning::fault(Verb::Deploy).setting(RATE, Some(Value::Number(*rate)));
        let id = |id: &String| Subject::Resource(ResourceType::TransactionalId, id.clone());
        let alter_configs = Meaning::change(Verb::AlterConfigs);
        let meaning = match self {
            Self::Inquire(inquiry) => of_inquiry(inquiry, config),
            Self::Follow { key, .. } => {
                Meaning::read(Verb::Follow).target(Target::Name(key.clone()))
            }
            Self::Broker(broker, fault) => of_broker(*fault).on([Peer::Broker(*broker)]),
            Self::KillCoordinator(kill) => {
                Meaning::fault(Verb::KillCoordinator).with(id(&kill.transactional_id))
            }
            Self::Link(from, _, fault) => {
                Meaning::fault(Verb::Link(discriminant(fault))).on([*from])
            }
            Self::SwallowResponses { broker, .. } => {
                Meaning::fault(Verb::SwallowResponses).on([Peer::Broker(*broker)])
            }
            Self::Inject { partition, .. } => {
                Meaning::fault(Verb::Inject).partition(*partition, config)
            }
            Self::Producer(producer, fault) => match fault {
                ProducerFault::Pause => Meaning::fault(Verb::PauseClient),
                ProducerFault::Resume => Meaning::fault(Verb::ResumeClient),
                ProducerFault::Crash => Meaning::change(Verb::StopClient),
                ProducerFault::Restart => Meaning::delayed(Verb::RestartClient, CLIENT_START),
            }
            .on([Peer::Producer(*producer)]),
            Self::CloneProducer { original, .. } => {
                Meaning::change(Verb::CloneProducer).on([Peer::Producer(*original)])
            }
            Self::Consumer(consumer, fault) => {
                let member = config.consumers.get(consumer.index());
                of_consumer(*fault).on(member.map(|it| Peer::Member(it.group, it.number)))
            }
            Self::Group(group, fault) => of_consumer(*fault).on([Peer::Group(*group)]),
            Self::SetClient {
                producer,
                key,
                value,
            } => Meaning::delayed(Verb::Deploy, ROLLOUT)
                .on([Peer::Producer(*producer)])
                .setting(key, (!value.is_empty()).then(|| Value::Text(value.clone()))),
            Self::SetRate {
                producer,
                micro_records_per_second,
            } => rate(micro_records_per_second).on([Peer::Producer(*producer)]),
            Self::SetConsumerRate {
                group,
                micro_records_per_second,
            } => rate(micro_records_per_second).on([Peer::Group(*group)]),
            Self::SetBroker { broker, changes } => {
                alter_configs.on(broker.map(Peer::Broker)).settings(changes)
            }
            Self::SetTopic { topic, changes } => {
                alter_configs.topics(&[*topic], config).settings(changes)
            }
            Self::SetQuota {
                entity,
                producer_byte_rate,
            } => alter_configs
                .quota(entity)
                .setting("producer_byte_rate", producer_byte_rate.map(Value::Number)),
            Self::CreateTopic(new) => Meaning::change(Verb::CreateTopic).topic_named(&new.name),
            Self::DeleteTopic(name, _) => Meaning::destructive(Verb::DeleteTopic).topic_named(name),
            Self::AddPartitions { topic, .. } | Self::PlacePartitions { topic, .. } => {
                Meaning::destructive(Verb::AddPartitions).topics(&[*topic], config)
            }
            Self::ElectLeaders {
                election,
                partition,
            } => {
                let mut all =
                    Meaning::change(Verb::ElectLeaders).with(Subject::Election(*election));
                all.is_disruptive = *election == ElectionType::Unclean;
                match *partition {
                    Some(partition) => all.partition(partition, config),
                    None => all,
                }
            }
            Self::Reassign(Reassign::Execute { .. }) => Meaning::destructive(Verb::Reassign),
            Self::Reassign(Reassign::Verify { .. }) => Meaning::change(Verb::VerifyReassignment),
            Self::Reassign(Reassign::Cancel { .. }) => Meaning::change(Verb::CancelReassignment),
            Self::AbortTransaction(abort) => {
                Meaning::destructive(Verb::AbortTransaction).partition(abort.partition, config)
            }
            Self::ForceTerminate(name) => Meaning::destructive(Verb::ForceTerminate).with(id(name)),
            Self::ResetOffsets(reset) => Meaning::destructive(Verb::ResetOffsets)
                .on([Peer::Group(reset.group)])
                .scope(&reset.scope, config),
            Self::DeleteOffsets { group, scope } => Meaning::destructive(Verb::DeleteOffsets)
                .on([Peer::Group(*group)])
                .scope(scope, config),
            Self::DeleteGroup(group) => {
                Meaning::destructive(Verb::DeleteGroup).on([Peer::Group(*group)])
            }
            Self::RestartBroker(it) | Self::RestartInTurn(it) => {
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
            | Self::StartWhenDown(_)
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

fn of_broker(fault: BrokerFault) -> Meaning {
    match fault {
        BrokerFault::Start => Meaning::delayed(Verb::StartBroker, BROKER_START),
        BrokerFault::Stop
        | BrokerFault::Kill {
            lose_tail_records: 0,
        } => Meaning::change(Verb::StopBroker),
        BrokerFault::Kill { .. } => Meaning::fault(Verb::StopBroker),
        _ => Meaning::fault(Verb::Broker(discriminant(&fault))),
    }
}

const fn of_consumer(fault: ConsumerFault) -> Meaning {
    match fault {
        ConsumerFault::Pause => Meaning::fault(Verb::PauseClient),
        ConsumerFault::Resume => Meaning::fault(Verb::ResumeClient),
        ConsumerFault::Crash | ConsumerFault::Close => Meaning::change(Verb::StopClient),
        ConsumerFault::Restart => Meaning::delayed(Verb::RestartClient, CLIENT_START),
    }
}

fn of_inquiry(inquiry: &Inquiry, config: &Config) -> Meaning {
    let configs = Meaning::read(Verb::DescribeConfigs);
    match inquiry {
        Inquiry::ListTopics => Meaning::read(Verb::ListTopics),
        Inquiry::DescribeTopics(topic) | Inquiry::FilterTopics(topic, _) => {
            Meaning::read(Verb::DescribeTopics).topics(topic.as_slice(), config)
        }
        Inquiry::DescribeTopicConfigs(topic) => configs.topics(&[*topic], config),
        Inquiry::DescribeQuotas(entity) => configs.quota(entity),
        Inquiry::DescribeBrokerConfigs(brokers) => {
            configs.on(brokers.iter().flatten().copied().map(Peer::Broker))
        }
        Inquiry::Groups(GroupsInquiry::List) => Meaning::read(Verb::ListGroups),
        Inquiry::Groups(GroupsInquiry::Describe(group, _)) => {
            Meaning::read(Verb::DescribeGroups).on(group.map(Peer::Group))
        }
        Inquiry::Groups(GroupsInquiry::PlanReset(reset, _)) => Meaning::read(Verb::PlanReset)
            .on([Peer::Group(reset.group)])
            .scope(&reset.scope, config),
        Inquiry::Transactions(inquiry) => of_transactions(inquiry, config),
        Inquiry::ListReassignments => Meaning::read(Verb::ListReassignments),
        Inquiry::ProposeMoves { .. } => Meaning::read(Verb::GenerateReassignment),
        Inquiry::Offsets(_) => Meaning::read(Verb::GetOffsets),
        Inquiry::Inspect(Inspection::DumpLog(..)) => Meaning::read(Verb::DumpLog),
        Inquiry::Inspect(Inspection::Features) => Meaning::read(Verb::DescribeFeatures),
        Inquiry::Inspect(Inspection::QuorumStatus | Inspection::QuorumReplication) => {
            Meaning::read(Verb::DescribeQuorum)
        }
    }
}

fn of_transactions(inquiry: &TransactionsInquiry, config: &Config) -> Meaning {
    let meaning = Meaning::read(Verb::Transactions(discriminant(inquiry)));
    match *inquiry {
        TransactionsInquiry::List { .. } | TransactionsInquiry::Describe(_) => meaning,
        TransactionsInquiry::DescribeProducers { partition, broker } => meaning
            .on(broker.map(Peer::Broker))
            .partition(partition, config),
        TransactionsInquiry::FindHanging { scope, .. } => match scope {
            HangingScope::Broker(broker) => meaning.on([Peer::Broker(broker)]),
            HangingScope::Topic(topic, broker) => meaning
                .on(broker.map(Peer::Broker))
                .topics(&[topic], config),
            HangingScope::Partition(partition) => meaning.partition(partition, config),
        },
    }
}
