//! A cluster as a list of properties that can be compared: processes, settings, replicas, access
//! and infrastructure faults.

use crate::compact::{SortedMap, SortedSet};
use crate::insight::Insight;
use crate::kafka::acl;
use crate::kafka::quota::QuotaName;
use crate::kafka::settings::{Acks, IsolationLevel};
use crate::sim::Simulation;
use crate::sim::command::operation::{Address, Credential, Validity};
use crate::sim::command::property::{
    CALLBACK_TIME, PRODUCER_BYTE_RATE, Property, PropertyOwner, RATE, RECORD_SIZE,
    RECORDS_PER_CLIENT, Value,
};
use crate::sim::command::{Command, LinkFault};
use crate::sim::config::host::ClientIndex;
use crate::sim::config::{Config, LoadConfig, Peer, ValueConfig};
use crate::sim::fact::{BrokerState, LinkState};
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex, TopicIndex, TopicPartition};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;

/// The Java client's default `connections.max.idle.ms`. A longer idle timeout is no fault.
const CLIENT_IDLE: SimSpan = SimSpan::from_seconds(540);

impl Value {
    pub(super) fn of_idle_timeout(timeout: Option<SimSpan>) -> Self {
        Self::Broken.when(timeout.is_some_and(|it| it < CLIENT_IDLE))
    }
}

impl Property {
    pub(super) const fn part(&self) -> PropertyOwner {
        match *self {
            Self::Disk(it)
            | Self::RequestTime(it)
            | Self::DiskSize(it)
            | Self::Heap(it)
            | Self::Address(Address::Advertised(it), _)
            | Self::Credential(Credential::BrokerCertificate(it)) => {
                PropertyOwner::Host(Peer::Broker(it))
            }
            Self::Process(it) | Self::Scrapes(it) => PropertyOwner::Host(it),
            Self::Members(it) => PropertyOwner::Host(Peer::Group(it)),
            Self::Setting(part, _) => part,
            Self::Partitions(topic)
            | Self::Hanging(TopicPartition { topic, .. }, _)
            | Self::Replicas(TopicPartition { topic, .. }) => PropertyOwner::Topic(topic),
            _ => PropertyOwner::Cluster,
        }
    }

    /// The team that owns a fault of this kind.
    pub(crate) const fn owner(&self) -> &'static str {
        match self {
            Self::Disk(_) | Self::DiskSize(_) => "storage",
            Self::Link(..) | Self::IdleTimeout(..) | Self::Address(Address::Bootstrap, _) => {
                "network"
            }
            Self::Credential(_) | Self::Acl(_) => "security",
            Self::Members(_)
            | Self::Process(Peer::Producer(_) | Peer::Group(_))
            | Self::Setting(PropertyOwner::Host(Peer::Producer(_) | Peer::Group(_)), _) => {
                "application"
            }
            _ => "platform",
        }
    }

    /// The brokers, producers and groups that it applies to.
    pub(crate) fn hosts(&self, simulation: &Simulation) -> Vec<Peer> {
        let config = simulation.config();
        let clients = |applies: &dyn Fn(ClientIndex) -> bool| {
            let mut hosts: Vec<_> = ClientIndex::all(config)
                .filter(|&it| applies(it))
                .map(|it| whole(it.peer(config)))
                .collect();
            hosts.dedup();
            hosts
        };
        let is_user = |client, name: &str| {
            simulation
                .config()
                .principal(client)
                .is_some_and(|it| acl::principal(&it) == acl::principal(name))
        };
        let brokers = || {
            config
                .broker_indices()
                .map(Peer::Broker)
                .collect::<Vec<_>>()
        };
        match (self, self.part()) {
            (Self::Link(Peer::Any, Peer::Any) | Self::IdleTimeout(Peer::Any, Peer::Any), _) => {
                [clients(&|_| true), brokers()].concat()
            }
            (&Self::Link(a, b) | &Self::IdleTimeout(a, b), _) => [b, a]
                .into_iter()
                .filter(|it| *it != Peer::Any)
                .map(whole)
                .collect(),
            (Self::Address(Address::Bootstrap, of), _) => {
                clients(&|it| of.includes(it.peer(config)))
            }
            (Self::Credential(Credential::Sasl(name) | Credential::ClientCertificate(name)), _) => {
                clients(&|it| name.as_ref().is_none_or(|name| is_user(it, name)))
            }
            (Self::Acl(acl), _) => {
                clients(&|it| acl.principal == acl::ANY_USER || is_user(it, &acl.principal))
            }
            (Self::Quota(entity, _), _) => clients(&|client| {
                let id = match client {
                    ClientIndex::Producer(it) => simulation.client_settings(it).client_id(),
                    ClientIndex::Consumer(it) => simulation.consumer_client_id(it),
                };
                !matches!(&entity.client_id, Some(QuotaName::Of(it)) if it != id)
                    && !matches!(&entity.user, Some(QuotaName::Of(it)) if !is_user(client, it))
            }),
            (_, PropertyOwner::Host(host)) => vec![host],
            (_, PropertyOwner::Topic(topic)) => {
                clients(&|it| topics_of(whole(it.peer(config)), config).contains(&topic))
            }
            (_, PropertyOwner::Cluster) => brokers(),
        }
    }
}

/// A member's group, or else the host itself.
pub(super) const fn whole(host: Peer) -> Peer {
    match host {
        Peer::Member(group, _) => Peer::Group(group),
        _ => host,
    }
}

/// The topics that a producer writes or a group reads, with repetitions.
pub(crate) fn topics_of(host: Peer, config: &Config) -> Vec<TopicIndex> {
    match host {
        Peer::Producer(it) => config.producers[it.index()].topics().collect(),
        Peer::Group(group) => config
            .consumers
            .iter()
            .filter(|it| it.group == group)
            .flat_map(|it| it.topics.iter().copied())
            .collect(),
        _ => Vec::new(),
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct State {
    pub(super) at: SimTime,
    /// None is [`Value::Unset`].
    values: SortedMap<Property, Value>,
    /// The topic settings among them that are the brokers' defaults.
    inherited: SortedSet<Property>,
}

impl State {
    pub(crate) fn of(simulation: &Simulation, insight: &Insight) -> Self {
        let config = simulation.config();
        let mut state = Self {
            at: simulation.now(),
            ..Self::default()
        };
        state.add_settings(PropertyOwner::Cluster, simulation.broker_configs(None));
        config
            .broker_indices()
            .for_each(|it| state.add_broker(it, simulation));
        config
            .topic_indices()
            .for_each(|it| state.add_topic(it, simulation));
        simulation
            .exact_producers()
            .for_each(|it| state.add_producer(it, simulation));
        config
            .group_indices()
            .for_each(|it| state.add_group(it, simulation));
        state.add_access(simulation);
        for (_, step) in insight.applied_commands() {
            state.add_network(step, simulation);
        }
        state
    }

    /// The cluster before an incident.
    /// An earlier slowdown is part of its setup, but an outage is not.
    pub(crate) fn healthy(simulation: &Simulation, insight: &Insight, begins: SimTime) -> Self {
        let mut state = Self::of(simulation, insight);
        state
            .values
            .retain(|_, it| !it.is_fault() || (*it == Value::Slow && simulation.now() < begins));
        state
    }

    pub(super) fn get(&self, property: &Property) -> &Value {
        self.values.get(property).unwrap_or(&Value::Unset)
    }

    /// Whether the producer existed then. Every producer has an effective `acks`.
    pub(super) fn has_producer(&self, producer: ProducerIndex) -> bool {
        let owner = PropertyOwner::Host(Peer::Producer(producer));
        self.values
            .contains_key(&Property::Setting(owner, "acks".to_owned()))
    }

    /// [`Self::get`] without inherited values.
    pub(super) fn own(&self, property: &Property) -> &Value {
        if self.inherited.contains(property) {
            &Value::Unset
        } else {
            self.get(property)
        }
    }

    pub(super) fn set(&mut self, property: Property, value: Value) {
        self.inherited.remove(&property);
        if value == Value::Unset {
            self.values.remove(&property);
        } else {
            self.values.insert(property, value);
        }
    }

    /// The properties that have a value here or in `other`.
    pub(super) fn properties<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a Property> {
        self.values.keys().chain(
            other
                .values
                .keys()
                .filter(|it| !self.values.contains_key(it)),
        )
    }

    fn set_key(&mut self, part: PropertyOwner, key: &str, value: Value) {
        self.set(Property::Setting(part, key.to_owned()), value);
    }

    fn add_settings<'a>(
        &mut self,
        part: PropertyOwner,
        all: impl IntoIterator<Item = (&'a String, &'a String)>,
    ) {
        for (key, value) in all {
            self.set_key(part, key, Value::of_setting(key, Some(value)));
        }
    }

    /// Adds the value in effect of a setting that protects records, even if it is a default.
    fn add_effective(&mut self, part: PropertyOwner, key: &str, value: &dyn ToString) {
        let property = Property::Setting(part, key.to_owned());
        if matches!(part, PropertyOwner::Topic(_)) && !self.values.contains_key(&property) {
            self.inherited.insert(property.clone());
        }
        self.values.insert(property, Value::Text(value.to_string()));
    }

    fn add_broker(&mut self, broker: BrokerIndex, simulation: &Simulation) {
        let host = Peer::Broker(broker);
        let view = simulation.broker(broker);
        let configured = &simulation.config().brokers[broker.index()];
        let process = if simulation.is_stopping_or_down(broker) {
            Value::Stopped
        } else {
            Value::Hung.when(view.state == BrokerState::Paused)
        };
        let is_slow = simulation
            .disk_rate(broker)
            .is_some_and(|it| it < configured.append_rate.unwrap_or(u64::MAX));
        let disk = if simulation.is_disk_full(broker) {
            Value::Broken
        } else {
            Value::Slow.when(is_slow)
        };
        self.set(Property::Process(host), process);
        self.set(Property::Disk(broker), disk);
        self.set(
            Property::RequestTime(broker),
            Value::Slow.when(view.request_time > configured.request_time),
        );
        self.set(
            Property::DiskSize(broker),
            simulation
                .disk_size(broker)
                .map_or(Value::Unset, Value::Number),
        );
        self.set(
            Property::Heap(broker),
            simulation
                .heap_bytes(broker)
                .map_or(Value::Unset, |(_, size)| Value::Number(size)),
        );
        self.add_settings(
            PropertyOwner::Host(host),
            simulation.broker_configs(Some(broker)),
        );
        self.add_credential(&[Credential::BrokerCertificate(broker)], simulation);
    }

    fn add_topic(&mut self, topic: TopicIndex, simulation: &Simulation) {
        let Some(settings) = simulation.topic_settings(topic) else {
            return;
        };
        let part = PropertyOwner::Topic(topic);
        let limit = |it: Option<u64>| it.map_or(-1, i128::from);
        self.add_settings(part, simulation.topic_configs(topic));
        self.add_effective(part, "min.insync.replicas", &settings.min_insync_replicas);
        self.add_effective(
            part,
            "unclean.leader.election.enable",
            &settings.unclean_leader_election,
        );
        self.add_effective(part, "retention.ms", &limit(settings.retention_ms));
        self.add_effective(part, "retention.bytes", &limit(settings.retention_bytes));
        if settings.cleanup_policy.compacts() {
            self.add_effective(part, "delete.retention.ms", &settings.delete_retention_ms);
        }
        self.set(
            Property::Partitions(topic),
            Value::Number(simulation.partitions_of(topic).into()),
        );
        for mut view in simulation.described_partitions(topic) {
            let hangs = simulation
                .blocker(view.index)
                .is_some_and(|it| it.is_hanging);
            self.set(
                Property::Hanging(view.name(), view.last_stable_offset),
                Value::Broken.when(hangs),
            );
            view.replicas.retain(|it| !view.removing.contains(it));
            self.set(
                Property::Replicas(view.name()),
                Value::Brokers(view.replicas),
            );
        }
    }

    fn add_client(&mut self, part: PropertyOwner, client: ClientIndex, simulation: &Simulation) {
        let template = simulation.template(client, usize::MAX);
        for (key, value) in template.properties() {
            self.set_key(part, &key, Value::Text(value));
        }
        self.set_key(
            part,
            RATE,
            template
                .rate_at(simulation.now())
                .map_or(Value::Unset, Value::Rate),
        );
        if let Some(work) = template.work() {
            self.set_key(
                part,
                CALLBACK_TIME,
                Value::Span(work.callback_time).when(work.callback_time > SimSpan::ZERO),
            );
            self.set_key(
                part,
                RECORDS_PER_CLIENT,
                work.records_per_client
                    .map_or(Value::Unset, |it| Value::Number(it.into())),
            );
        }
    }

    fn add_producer(&mut self, producer: ProducerIndex, simulation: &Simulation) {
        let host = Peer::Producer(producer);
        let part = PropertyOwner::Host(host);
        let client = simulation.client_settings(producer);
        let process = match simulation.producer(producer).state {
            ProcessState::Exited => Value::Stopped,
            ProcessState::Paused => Value::Hung,
            _ => Value::Broken.when(simulation.is_client_unusable(producer)),
        };
        let acks = match client.acks() {
            Some(Acks::None) => "0",
            Some(Acks::Leader) => "1",
            _ => "all",
        };
        self.set(Property::Process(host), process);
        self.add_client(part, ClientIndex::Producer(producer), simulation);
        self.add_effective(part, "acks", &acks);
        self.add_effective(part, "enable.idempotence", &client.is_idempotent());
        self.add_effective(part, "retries", &client.retries());
        self.add_effective(
            part,
            "delivery.timeout.ms",
            &client.delivery_timeout().map_or(0, SimSpan::as_millis),
        );
        if let Some(&LoadConfig {
            values: ValueConfig::Fixed(bytes),
            ..
        }) = simulation.config().producers[producer.index()]
            .loads
            .first()
        {
            self.set_key(part, RECORD_SIZE, Value::Number(bytes.into()));
        }
    }

    fn add_group(&mut self, group: GroupIndex, simulation: &Simulation) {
        let Some(first) = simulation.members_of(group).next() else {
            return;
        };
        let host = Peer::Group(group);
        let states = || {
            simulation
                .members_of(group)
                .map(|it| simulation.consumer(it).state)
        };
        let isolation = match simulation.config().consumers[first.index()]
            .settings
            .fetch
            .isolation
        {
            IsolationLevel::ReadCommitted => "read_committed",
            IsolationLevel::ReadUncommitted => "read_uncommitted",
        };
        self.set(
            Property::Members(group),
            Value::of_members(
                states()
                    .filter(|it| !matches!(it, ProcessState::Exited | ProcessState::Closed))
                    .count(),
            ),
        );
        self.set(
            Property::Process(host),
            Value::Hung.when(states().any(|it| it == ProcessState::Paused)),
        );
        self.add_client(
            PropertyOwner::Host(host),
            ClientIndex::Consumer(first),
            simulation,
        );
        self.add_effective(PropertyOwner::Host(host), "isolation.level", &isolation);
    }

    fn add_access(&mut self, simulation: &Simulation) {
        for quota in simulation.quotas() {
            self.set(
                Property::Quota(quota.entity.clone(), PRODUCER_BYTE_RATE),
                Value::Number(quota.producer_byte_rate),
            );
        }
        for ((entity, key), &bits) in simulation.stored_quotas() {
            self.set(
                Property::Quota(entity.clone(), key),
                Value::of_stored_quota(bits),
            );
        }
        for acl in simulation.authorizer().iter().flat_map(|it| it.acls.iter()) {
            self.set(Property::Acl(acl.clone()), Value::Set);
        }
        for principal in simulation.expired_principals() {
            for kind in [Credential::Sasl, Credential::ClientCertificate] {
                self.add_credential(&[kind(Some(principal.to_owned())), kind(None)], simulation);
            }
        }
    }

    /// `names` are a credential, followed by the wildcards that cover it.
    fn add_credential(&mut self, names: &[Credential], simulation: &Simulation) {
        let is_expired = matches!(
            simulation.credential_change(names),
            Some((Validity::Expired, _))
        );
        self.set(
            Property::Credential(names[0].clone()),
            Value::Broken.when(is_expired),
        );
    }

    /// Reads the part of the network that a command has named. A fleet has too many links to list.
    fn add_network(&mut self, command: &Command, simulation: &Simulation) {
        match *command {
            Command::Link(a, b, fault) if !matches!(fault, LinkFault::Heal | LinkFault::Reset) => {
                let value = match simulation.link_state(a, b) {
                    LinkState::Up => Value::Unset,
                    LinkState::Degraded => Value::Slow,
                    LinkState::Cut | LinkState::Refusing => Value::Broken,
                };
                self.set(Property::Link(a, b), value);
            }
            Command::IdleTimeout(a, b, _) => self.set(
                Property::IdleTimeout(a, b),
                Value::of_idle_timeout(simulation.idle_timeout(a)),
            ),
            Command::Address(address, clients, Some(_)) => self.set(
                Property::Address(address, clients),
                Value::Broken.when(simulation.address_fault(clients, address).is_some()),
            ),
            Command::FailScrapes(host) => self.set(
                Property::Scrapes(host),
                Value::Broken.when(simulation.fails_scrapes(host)),
            ),
            _ => {}
        }
    }
}
