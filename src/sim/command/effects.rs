//! What each command does: the one model of a fault. A fault changes a [`Property`], and lasts
//! until a later command restores it, be that a typed one or the end of `--for`.
//!
//! No match here has a wildcard arm, so a new command does not compile without its effects.

#![deny(clippy::wildcard_enum_match_arm)]

use super::deploy::Deploy;
use super::operation::Validity;
use super::property::{
    CALLBACK_TIME, PRODUCER_BYTE_RATE, Property, PropertyOwner, RATE, RECORD_SIZE,
    RECORDS_PER_CLIENT, Value, java_name,
};
use super::{BrokerFault, Command, ConsumerFault, LinkFault, ProducerFault, Reassign};
use crate::sim::config::{Config, Peer};
use crate::sim::ids::{BrokerIndex, ConsumerIndex, GroupIndex, ProducerIndex};
use crate::sim::time::{SimSpan, SimTime};

#[derive(Clone, Debug, Default)]
pub(crate) struct Effects {
    /// Those whose property and value do not depend on the cluster's state.
    pub(crate) assignments: Vec<Assignment>,
    /// The commands with which `--for` restores them.
    pub(crate) undo: Vec<Command>,
    /// Whether it restarts a process or closes connections, which can do harm by itself.
    interrupts: bool,
}

/// Gives a property a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Assignment {
    pub(crate) property: Property,
    pub(crate) aspect: Aspect,
    pub(crate) value: Value,
}

/// A link, disk or group can have several faults at once, which end separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Aspect {
    Whole,
    Cut,
    Refusal,
    Delay,
    Loss,
    Connections,
    /// Of a link or a disk.
    Throughput,
    Space,
    Member(ConsumerIndex),
}

impl Assignment {
    pub(crate) fn applies_to(&self, property: &Property, aspect: Aspect) -> bool {
        (self.aspect == Aspect::Whole || self.aspect == aspect) && self.property.includes(property)
    }

    /// Whether it gives a producer a lower rate than the scenario does at that time.
    pub(crate) fn sheds_load(&self, scenario: &Config, at: SimTime) -> bool {
        let values = (&self.value, self.property.configured(scenario, at));
        matches!(values, (&Value::Rate(rate), Some(Value::Rate(usual))) if rate < usual)
    }

    /// Whether the value is the one that the scenario has at that time without any command.
    pub(crate) fn is_healthy(&self, scenario: &Config, at: SimTime) -> bool {
        match self.property.configured(scenario, at) {
            Some(configured) => self.value == configured,
            None if self.value == Value::Unset => true,
            None => self.property.inherited(scenario).as_ref() == Some(&self.value),
        }
    }
}

impl Command {
    pub(crate) fn effects(&self, config: &Config) -> Effects {
        let mut effects = Effects::default();
        effects.command(self, config);
        effects
    }
}

impl Effects {
    /// Whether the command does nothing but clear faults and quotas.
    pub(crate) fn only_clears(&self) -> bool {
        let clears = |it: &Assignment| {
            it.value == Value::Unset
                && !matches!(it.property, Property::Setting(..) | Property::Partitions(_))
        };
        !self.interrupts && !self.assignments.is_empty() && self.assignments.iter().all(clears)
    }

    fn set(&mut self, property: Property, value: Value) {
        self.set_aspect(property, Aspect::Whole, value);
    }

    fn set_aspect(&mut self, property: Property, aspect: Aspect, value: Value) {
        self.assignments.push(Assignment {
            property,
            aspect,
            value,
        });
    }

    fn set_key(&mut self, part: PropertyOwner, key: &str, value: Value) {
        self.set(Property::Setting(part, key.to_owned()), value);
    }

    fn set_keys(&mut self, part: PropertyOwner, changes: &[(String, Option<String>)]) {
        for (key, value) in changes {
            self.set_key(part, java_name(key), Value::of_setting(key, value.as_ref()));
        }
    }

    #[expect(clippy::too_many_lines, reason = "one exhaustive match")]
    fn command(&mut self, command: &Command, config: &Config) {
        match *command {
            Command::Broker(broker, fault) => self.broker(broker, fault),
            Command::KillCoordinator(ref kill) => {
                if let Some(broker) = kill.found {
                    self.broker(broker, BrokerFault::Stop);
                }
            }
            Command::Link(a, b, fault) => {
                self.assignments.push(of_link(a, b, fault));
                self.interrupts = fault == LinkFault::Reset;
                self.undo.push(Command::RevertLink(a, b, fault));
            }
            Command::Producer(producer, fault) => self.producer(producer, fault),
            Command::Group(group, fault) => self.consumers(group, None, fault),
            Command::Consumer(member, fault) => {
                if let Some(consumer) = config.consumers.get(member.index()) {
                    self.consumers(consumer.group, Some(member), fault);
                }
            }
            Command::SetClient {
                producer,
                ref key,
                ref value,
            } => {
                self.deploy(&Deploy::of_setting(producer, key, value));
            }
            Command::SetRate {
                producer,
                micro_records_per_second: rate,
            } => {
                let part = PropertyOwner::Host(Peer::Producer(producer));
                self.set_key(part, RATE, Value::Rate(rate));
                self.undo.push(Command::RevertRate(producer));
            }
            Command::SetConsumerRate {
                group,
                micro_records_per_second: rate,
            } => {
                self.set_key(
                    PropertyOwner::Host(Peer::Group(group)),
                    RATE,
                    Value::Rate(rate),
                );
            }
            Command::SetQuota {
                ref entity,
                producer_byte_rate,
            } => {
                let value = producer_byte_rate.map_or(Value::Unset, Value::Number);
                self.set(Property::Quota(entity.clone(), PRODUCER_BYTE_RATE), value);
            }
            Command::SetTopic { topic, ref changes } => {
                self.set_keys(PropertyOwner::Topic(topic), changes);
            }
            Command::SetBroker {
                broker,
                ref changes,
            } => {
                let part = broker.map_or(PropertyOwner::Cluster, |it| {
                    PropertyOwner::Host(Peer::Broker(it))
                });
                self.set_keys(part, changes);
            }
            Command::Reassign(Reassign::Execute { ref plan, .. }) => {
                for placement in plan {
                    let replicas = Value::Brokers(placement.replicas.clone());
                    self.set(Property::Replicas(placement.partition), replicas);
                }
            }
            Command::DeleteTopic(ref name, _) => {
                let topics = config.topic_indices();
                for topic in topics.filter(|&it| config.topic_name(it) == name) {
                    self.set(Property::Partitions(topic), Value::Unset);
                }
            }
            Command::AddPartitions { .. }
            | Command::PlacePartitions { .. }
            | Command::CreateTopic(_) => {
                if let Some((topic, count)) = command.growth() {
                    self.set(Property::Partitions(topic), Value::Number(count.into()));
                }
            }
            Command::Deploy(ref deploy) => self.deploy(deploy),
            Command::StartWhenDown(broker) => self.broker(broker, BrokerFault::Start),
            Command::RestartBroker(broker) => {
                self.broker(broker, BrokerFault::Start);
                self.interrupts = true;
            }
            Command::RestartInTurn(_) => self.interrupts = true,
            Command::RevertLink(a, b, fault) => self.assignments.push(Assignment {
                value: Value::Unset,
                ..of_link(a, b, fault)
            }),
            Command::RevertDiskRate(broker) => {
                self.set_aspect(Property::Disk(broker), Aspect::Throughput, Value::Unset);
            }
            Command::ResizeDisk(it, bytes) => {
                self.set(Property::DiskSize(it), Value::Number(bytes));
            }
            Command::ResizeHeap(it, bytes) => self.set(Property::Heap(it), Value::Number(bytes)),
            Command::IdleTimeout(a, b, timeout) => {
                let value = timeout.map_or(Value::Unset, Value::Span);
                self.set(Property::IdleTimeout(a, b), value);
                self.undo.push(Command::RevertIdleTimeout(a, b));
            }
            Command::RevertIdleTimeout(a, b) => self.set(Property::IdleTimeout(a, b), Value::Unset),
            Command::Address(address, clients, None) => {
                self.set(Property::Address(address, clients), Value::Unset);
            }
            Command::Address(address, clients, Some(_)) => {
                self.set(Property::Address(address, clients), Value::Broken);
                self.undo.push(Command::Address(address, clients, None));
            }
            Command::HealScrapes(host) => self.set(Property::Scrapes(host), Value::Unset),
            Command::FailScrapes(host) => {
                self.set(Property::Scrapes(host), Value::Broken);
                self.undo.push(Command::HealScrapes(host));
            }
            Command::Credential(ref it, Validity::Valid) => {
                self.set(Property::Credential(it.clone()), Value::Unset);
            }
            Command::Credential(ref it, Validity::Expired) => {
                self.set(Property::Credential(it.clone()), Value::Broken);
                self.undo
                    .push(Command::Credential(it.clone(), Validity::Valid));
            }
            Command::AddAcls(ref acls) => {
                for acl in acls {
                    self.set(Property::Acl(acl.clone()), Value::Set);
                }
            }
            Command::StoreQuota(ref entity, key, bits) => {
                let value = bits.map_or(Value::Unset, Value::of_stored_quota);
                self.set(Property::Quota(entity.clone(), key), value);
            }
            // The first four depend on the state, and no command restores what the others do.
            Command::AbortTransaction(_)
            | Command::RemoveAcls(_)
            | Command::Deferred(_)
            | Command::Reassign(Reassign::Verify { .. } | Reassign::Cancel { .. })
            | Command::SwallowResponses { .. }
            | Command::Inject { .. }
            | Command::ElectLeaders { .. }
            | Command::ResetOffsets(_)
            | Command::DeleteOffsets { .. }
            | Command::DeleteGroup(_)
            | Command::ForceTerminate(_)
            | Command::CloneProducer { .. }
            | Command::Inquire(_)
            | Command::Follow { .. }
            | Command::Roll(_)
            | Command::RevertRate(_)
            | Command::DelayRequest(_)
            | Command::Produce(_)
            | Command::ResetGroups(_) => {}
        }
    }

    fn broker(&mut self, broker: BrokerIndex, fault: BrokerFault) {
        let process = Property::Process(Peer::Broker(broker));
        let disk = Property::Disk(broker);
        let command = |fault| Command::Broker(broker, fault);
        match fault {
            BrokerFault::Kill { .. } | BrokerFault::Stop => {
                self.set(process, Value::Stopped);
                self.undo.push(Command::StartWhenDown(broker));
            }
            BrokerFault::Pause => {
                self.set(process, Value::Hung);
                self.undo.push(command(BrokerFault::Resume));
            }
            BrokerFault::Start | BrokerFault::Resume => self.set(process, Value::Unset),
            BrokerFault::DiskRate(rate) => {
                self.set_aspect(disk, Aspect::Throughput, Value::Slow.when(rate.is_some()));
                self.undo.push(Command::RevertDiskRate(broker));
            }
            BrokerFault::DiskFull => {
                self.set_aspect(disk, Aspect::Space, Value::Broken);
                self.undo = vec![
                    command(BrokerFault::DiskHeal),
                    Command::StartWhenDown(broker),
                ];
            }
            BrokerFault::DiskHeal => self.set(disk, Value::Unset),
            BrokerFault::Slow(by) => {
                let value = Value::Slow.when(by > SimSpan::ZERO);
                self.set(Property::RequestTime(broker), value);
                self.undo.push(command(BrokerFault::Slow(SimSpan::ZERO)));
            }
            BrokerFault::Fence => self.interrupts = true,
        }
    }

    fn producer(&mut self, producer: ProducerIndex, fault: ProducerFault) {
        let process = Property::Process(Peer::Producer(producer));
        let command = |fault| Command::Producer(producer, fault);
        self.interrupts = fault == ProducerFault::Restart;
        match fault {
            ProducerFault::Pause => {
                self.set(process, Value::Hung);
                self.undo.push(command(ProducerFault::Resume));
            }
            ProducerFault::Crash => {
                self.set(process, Value::Stopped);
                self.undo.push(command(ProducerFault::Restart));
            }
            ProducerFault::Resume | ProducerFault::Restart => self.set(process, Value::Unset),
        }
    }

    /// One member of a group, or all.
    fn consumers(
        &mut self,
        group: GroupIndex,
        member: Option<ConsumerIndex>,
        fault: ConsumerFault,
    ) {
        let command = |fault| match member {
            Some(member) => Command::Consumer(member, fault),
            None => Command::Group(group, fault),
        };
        self.interrupts = fault == ConsumerFault::Restart;
        let value = match fault {
            ConsumerFault::Pause => {
                self.undo.push(command(ConsumerFault::Resume));
                Value::Hung
            }
            ConsumerFault::Crash | ConsumerFault::Close => {
                self.undo.push(command(ConsumerFault::Restart));
                Value::Stopped
            }
            ConsumerFault::Resume | ConsumerFault::Restart => Value::Unset,
        };
        let aspect = member.map_or(Aspect::Whole, Aspect::Member);
        self.set_aspect(Property::Process(Peer::Group(group)), aspect, value);
    }

    /// The settings that a rollback restores depend on the state.
    fn deploy(&mut self, deploy: &Deploy) {
        let changes = deploy.application;
        let number = |it: u32| Value::Number(it.into());
        let callback_time = changes
            .callback_time
            .map(|it| Value::Span(it).when(it > SimSpan::ZERO));
        let records_per_client = changes.records_per_client.map(|it| number(it).when(it > 0));
        self.interrupts = true;
        for host in deploy.target.hosts() {
            if let (Peer::Group(group), Some(count)) = (host, changes.members) {
                self.set(Property::Members(group), Value::of_members(count.into()));
            }
            if !deploy.only_scales() {
                self.set(Property::Process(host), Value::Unset);
            }
            self.set_keys(PropertyOwner::Host(host), &deploy.settings);
            for (key, value) in [
                (RATE, changes.rate.map(Value::Rate)),
                (RECORD_SIZE, changes.record_size.map(number)),
                (CALLBACK_TIME, callback_time.clone()),
                (RECORDS_PER_CLIENT, records_per_client.clone()),
            ] {
                if let Some(value) = value {
                    self.set_key(PropertyOwner::Host(host), key, value);
                }
            }
        }
    }
}

fn of_link(a: Peer, b: Peer, fault: LinkFault) -> Assignment {
    let property = Property::Link(a, b);
    let assign = |aspect, value| Assignment {
        property,
        aspect,
        value,
    };
    match fault {
        LinkFault::Heal => assign(Aspect::Whole, Value::Unset),
        LinkFault::Reset => assign(Aspect::Connections, Value::Unset),
        LinkFault::Cut => assign(Aspect::Cut, Value::Broken),
        LinkFault::Refuse => assign(Aspect::Refusal, Value::Broken),
        LinkFault::Delay(by) => assign(Aspect::Delay, Value::Slow.when(by > SimSpan::ZERO)),
        LinkFault::Limit(rate) => assign(Aspect::Throughput, Value::Slow.when(rate.is_some())),
        LinkFault::Loss(share) => assign(Aspect::Loss, Value::Slow.when(share > 0)),
    }
}
