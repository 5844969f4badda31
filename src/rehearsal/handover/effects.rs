//! The properties of a cluster that a command changes.

use std::mem::discriminant;

use super::state::{
    CALLBACK_TIME, PRODUCER_BYTE_RATE, Part, Property, RATE, RECORD_SIZE, RECORDS_PER_CLIENT,
    State, Value,
};
use crate::sim::command::deploy::Deploy;
use crate::sim::command::operation::{Credential, Step, Validity};
use crate::sim::command::{
    AbortTransaction, BrokerFault, Command, ConsumerFault, LinkFault, ProducerFault, Reassign,
};
use crate::sim::config::{Config, Peer};
use crate::sim::ids::{BrokerIndex, GroupIndex};
use crate::sim::time::SimSpan;

/// The part of a key that marks a replication throttle, on brokers and topics.
pub(super) const THROTTLED: &str = "replication.throttled";

#[derive(Clone, Debug)]
pub(crate) struct Effect {
    pub(crate) property: Property,
    pub(crate) before: Value,
    /// The intended value. A rollback is assumed to restore the healthy one.
    pub(crate) after: Value,
}

/// The effects of a step on `state`. Some may leave a value as it is.
pub(super) fn of(step: &Step, state: &State, healthy: &State, config: &Config) -> Vec<Effect> {
    let mut effects = Effects {
        state,
        healthy,
        config,
        all: Vec::new(),
    };
    effects.step(step);
    effects.all
}

struct Effects<'a> {
    state: &'a State,
    healthy: &'a State,
    config: &'a Config,
    all: Vec<Effect>,
}

impl Effects<'_> {
    fn add(&mut self, property: Property, after: Value) {
        let before = self.state.get(&property).clone();
        self.all.push(Effect {
            property,
            before,
            after,
        });
    }

    fn set(&mut self, part: Part, key: &str, after: Value) {
        self.add(Property::Setting(part, key.to_owned()), after);
    }

    fn settings(&mut self, part: Part, changes: &[(String, Option<String>)]) {
        for (key, value) in changes {
            self.set(part, key, Value::of_setting(key, value.as_ref()));
        }
    }

    /// Gives `after` to each selected property that has or had a value.
    fn each(&mut self, is_selected: impl Fn(&Property) -> bool, after: &Value) {
        for property in self
            .state
            .properties(self.healthy)
            .filter(|it| is_selected(it))
        {
            self.add(property.clone(), after.clone());
        }
    }

    fn step(&mut self, step: &Step) {
        match *step {
            Step::Command(ref command) => self.command(command),
            Step::Restart(it) | Step::Start(it) => self.broker(it, BrokerFault::Start),
            Step::ResizeDisk(it, bytes) => self.add(Property::DiskSize(it), Value::Number(bytes)),
            Step::ResizeHeap(it, bytes) => self.add(Property::Heap(it), Value::Number(bytes)),
            Step::IdleTimeout(a, b, timeout) => {
                self.add(Property::IdleTimeout(a, b), Value::of_idle_timeout(timeout));
            }
            Step::Address(address, clients, fault) => self.add(
                Property::Address(address, clients),
                Value::Broken.when(fault.is_some()),
            ),
            Step::FailScrapes(it) => self.add(Property::Scrapes(it), Value::Broken),
            Step::HealScrapes(it) => self.add(Property::Scrapes(it), Value::Unset),
            Step::Credential(ref named, validity) => {
                let after = Value::Broken.when(validity == Validity::Expired);
                if matches!(
                    named,
                    Credential::Sasl(None) | Credential::ClientCertificate(None)
                ) {
                    let is_covered = |it: &Credential| discriminant(it) == discriminant(named);
                    self.each(
                        |it| matches!(it, Property::Credential(it) if is_covered(it)),
                        &after,
                    );
                }
                self.add(Property::Credential(named.clone()), after);
            }
            Step::AddAcls(ref acls) => acls
                .iter()
                .for_each(|it| self.add(Property::Acl(it.clone()), Value::Set)),
            Step::RemoveAcls(ref filter) => self.each(
                |it| matches!(it, Property::Acl(acl) if filter.selects(acl)),
                &Value::Unset,
            ),
            Step::StoreQuota(ref entity, key, bits) => self.add(
                Property::Quota(entity.clone(), key),
                bits.map_or(Value::Unset, Value::of_stored_quota),
            ),
            Step::Deploy(ref deploy) => self.deploy(deploy),
            _ => {}
        }
    }

    fn command(&mut self, command: &Command) {
        match *command {
            Command::Broker(broker, fault) => self.broker(broker, fault),
            Command::Link(a, b, fault) => match fault {
                LinkFault::Heal | LinkFault::Reset => self.add(Property::Link(a, b), Value::Unset),
                LinkFault::Cut | LinkFault::Refuse => self.add(Property::Link(a, b), Value::Broken),
                _ => self.add(Property::Link(a, b), Value::Slow),
            },
            Command::Producer(producer, fault) => {
                let after = match fault {
                    ProducerFault::Crash => Value::Stopped,
                    _ => Value::Hung.when(fault == ProducerFault::Pause),
                };
                self.add(Property::Process(Peer::Producer(producer)), after);
            }
            Command::Group(group, fault) => self.members(group, fault, u64::MAX),
            Command::Consumer(member, fault) => {
                if let Some(member) = self.config.consumers.get(member.index()) {
                    self.members(member.group, fault, 1);
                }
            }
            Command::SetClient {
                producer,
                ref key,
                ref value,
            } => self.deploy(&Deploy::of_setting(producer, key, value)),
            Command::SetRate {
                producer,
                micro_records_per_second: rate,
            } => self.set(
                Part::Host(Peer::Producer(producer)),
                RATE,
                Value::Rate(rate),
            ),
            Command::SetConsumerRate {
                group,
                micro_records_per_second: rate,
            } => self.set(Part::Host(Peer::Group(group)), RATE, Value::Rate(rate)),
            _ => self.admin(command),
        }
    }

    /// The commands of Kafka's tools.
    fn admin(&mut self, command: &Command) {
        match *command {
            Command::SetQuota {
                ref entity,
                producer_byte_rate: rate,
            } => self.add(
                Property::Quota(entity.clone(), PRODUCER_BYTE_RATE),
                rate.map_or(Value::Unset, Value::Number),
            ),
            Command::SetTopic { topic, ref changes } => self.settings(Part::Topic(topic), changes),
            Command::SetBroker {
                broker,
                ref changes,
            } => self.settings(
                broker.map_or(Part::Cluster, |it| Part::Host(Peer::Broker(it))),
                changes,
            ),
            Command::Reassign(Reassign::Execute { ref plan, .. }) => {
                for it in plan {
                    self.add(
                        Property::Replicas(it.partition),
                        Value::Brokers(it.replicas.clone()),
                    );
                }
            }
            Command::AbortTransaction(AbortTransaction { partition, .. }) => self.each(
                |it| matches!(*it, Property::Hanging(own, _) if own == partition),
                &Value::Unset,
            ),
            Command::DeleteTopic(ref name, _) => {
                for topic in self
                    .config
                    .topic_indices()
                    .filter(|&it| self.config.topic_name(it) == name)
                {
                    self.add(Property::Partitions(topic), Value::Unset);
                }
            }
            _ => {
                if let Some((topic, partitions)) = command.growth() {
                    self.add(
                        Property::Partitions(topic),
                        Value::Number(partitions.into()),
                    );
                }
            }
        }
    }

    fn broker(&mut self, broker: BrokerIndex, fault: BrokerFault) {
        let process = Property::Process(Peer::Broker(broker));
        match fault {
            BrokerFault::Kill { .. } | BrokerFault::Stop => self.add(process, Value::Stopped),
            BrokerFault::Pause => self.add(process, Value::Hung),
            BrokerFault::Start | BrokerFault::Resume => self.add(process, Value::Unset),
            BrokerFault::DiskRate(rate) => {
                self.add(Property::Disk(broker), Value::Slow.when(rate.is_some()));
            }
            BrokerFault::DiskFull => self.add(Property::Disk(broker), Value::Broken),
            BrokerFault::DiskHeal => self.add(Property::Disk(broker), Value::Unset),
            BrokerFault::Slow(by) => self.add(
                Property::RequestTime(broker),
                Value::Slow.when(by > SimSpan::ZERO),
            ),
            BrokerFault::Fence => {}
        }
    }

    /// A fault of up to `count` members of a group.
    fn members(&mut self, group: GroupIndex, fault: ConsumerFault, count: u64) {
        let property = Property::Members(group);
        let [running, usual] = [self.state, self.healthy].map(|it| match *it.get(&property) {
            Value::Number(members) => members,
            _ => 0,
        });
        let after = match fault {
            ConsumerFault::Crash | ConsumerFault::Close => running.saturating_sub(count),
            ConsumerFault::Restart => running.saturating_add(count).min(usual).max(running),
            ConsumerFault::Pause | ConsumerFault::Resume => running,
        };
        self.add(property, Value::of_members(after as usize));
        self.add(
            Property::Process(Peer::Group(group)),
            Value::Hung.when(fault == ConsumerFault::Pause),
        );
    }

    fn deploy(&mut self, deploy: &Deploy) {
        let changes = deploy.application;
        for host in deploy.target.hosts() {
            let part = Part::Host(host);
            if let (Peer::Group(group), Some(count)) = (host, changes.members) {
                self.add(Property::Members(group), Value::of_members(count.into()));
            }
            if !deploy.only_scales() {
                self.add(Property::Process(host), Value::Unset);
            }
            if deploy.rollback.is_some() {
                for property in self
                    .state
                    .properties(self.healthy)
                    .filter(|it| matches!(it, Property::Setting(of, _) if *of == part))
                {
                    self.add(property.clone(), self.healthy.get(property).clone());
                }
                continue;
            }
            for (key, value) in &deploy.settings {
                self.set(part, java_name(key), Value::of_setting(key, value.as_ref()));
            }
            for (key, after) in [
                (RATE, changes.rate.map(Value::Rate)),
                (
                    RECORD_SIZE,
                    changes.record_size.map(|it| Value::Number(it.into())),
                ),
                (
                    CALLBACK_TIME,
                    changes
                        .callback_time
                        .map(|it| Value::Span(it).when(it > SimSpan::ZERO)),
                ),
                (
                    RECORDS_PER_CLIENT,
                    changes
                        .records_per_client
                        .map(|it| Value::Number(it.into()).when(it > 0)),
                ),
            ] {
                if let Some(after) = after {
                    self.set(part, key, after);
                }
            }
        }
    }
}

/// The name that both clients accept for one of librdkafka's settings.
fn java_name(key: &str) -> &str {
    match key {
        "request.required.acks" => "acks",
        "message.send.max.retries" => "retries",
        "message.timeout.ms" => "delivery.timeout.ms",
        _ => key,
    }
}
