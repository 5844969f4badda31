//! The focus of a run: which clients are simulated exactly, record by record, and which are
//! approximated as background flows.
//!
//! A service is the producers of one `[[producer]]` table. Services and consumer groups are exact
//! or in the background as a whole.

use std::ops::Range;
use std::sync::Arc;

use crate::sim::command::Command;
use crate::sim::command::operation::Operation;
use crate::sim::command::operation::meaning::{Meaning, Subject, Target};
use crate::sim::config::host::ClientIndex;
use crate::sim::config::{Config, HistoryDetail, Peer, ProducerConfig, Rate};
use crate::sim::ids::{ConsumerIndex, GroupIndex, ProducerIndex, TopicIndex};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Service {
    pub(crate) name: String,
    /// The indexes of its producers; never empty.
    pub(crate) producers: Range<u16>,
}

impl Service {
    #[inline]
    pub(crate) const fn first(&self) -> ProducerIndex {
        ProducerIndex(self.producers.start)
    }

    pub(crate) fn topics<'a>(
        &self,
        config: &'a Config,
    ) -> impl Iterator<Item = TopicIndex> + use<'a> {
        let loads = config.producers[self.first().index()].loads.iter();
        loads.map(|it| it.topic)
    }
}

/// The default is a run in which everything is exact.
#[derive(Clone, Debug, Default)]
pub(crate) struct Focus {
    /// In the order of their producers.
    services: Arc<[Service]>,
    /// The services and groups that `[scenario] focus` names.
    named: Arc<[String]>,
    /// By producer, group and topic: whether it is in the background, or gets records from there.
    /// Those that commands add have no entry, and are exact.
    producers: Arc<[bool]>,
    groups: Arc<[bool]>,
    topics: Arc<[bool]>,
    /// By producer: whether `[rehearsal] services` leaves it out. Empty without that key.
    uncounted: Arc<[bool]>,
}

/// Equal if they give the same run, however they are written.
impl PartialEq for Focus {
    fn eq(&self, other: &Self) -> bool {
        let is_same = (&self.producers, &self.groups) == (&other.producers, &other.groups);
        (is_same || !self.is_partial() && !other.is_partial()) && self.uncounted == other.uncounted
    }
}

impl Focus {
    /// These services, all of them exact.
    pub(crate) fn exact(services: Vec<Service>) -> Self {
        Self {
            services: services.into(),
            ..Self::default()
        }
    }

    /// Whether any client is in the background.
    pub(crate) fn is_partial(&self) -> bool {
        self.producers.contains(&true) || self.groups.contains(&true)
    }

    pub(crate) fn services(&self) -> &[Service] {
        &self.services
    }

    pub(crate) fn named(&self) -> &[String] {
        &self.named
    }

    /// `None` for a clone or a tool.
    pub(crate) fn service_of(&self, producer: ProducerIndex) -> Option<&Service> {
        self.services.get(self.position_of(producer))
    }

    fn position_of(&self, producer: ProducerIndex) -> usize {
        self.services
            .partition_point(|it| it.producers.end <= producer.0)
    }

    #[inline]
    pub(crate) fn has_producer(&self, producer: ProducerIndex) -> bool {
        self.producers.get(producer.index()) != Some(&true)
    }

    #[inline]
    pub(crate) fn has_group(&self, group: GroupIndex) -> bool {
        self.groups.get(group.index()) != Some(&true)
    }

    pub(crate) fn has_consumer(&self, consumer: ConsumerIndex, config: &Config) -> bool {
        let member = config.consumers.get(consumer.index());
        member.is_none_or(|it| self.has_group(it.group))
    }

    /// Lets the totals of a rehearsal count only these services, and what commands add.
    pub(crate) fn count_only(&mut self, names: &[String]) {
        let of = |it: &Service| std::iter::repeat_n(!names.contains(&it.name), it.producers.len());
        self.uncounted = self.services.iter().flat_map(of).collect();
    }

    pub(crate) fn counts_all(&self) -> bool {
        self.uncounted.is_empty()
    }

    pub(crate) fn counts(&self, producer: ProducerIndex) -> bool {
        self.uncounted.get(producer.index()) != Some(&true)
    }

    /// Whether only exact producers write to the topic.
    pub(crate) fn has_topic(&self, topic: TopicIndex) -> bool {
        self.topics.get(topic.index()) != Some(&true)
    }

    /// The exact producers, in order.
    pub(crate) fn producers(&self, config: &Config) -> impl Iterator<Item = ProducerIndex> + Clone {
        let exact = self.services.iter();
        let exact = exact.filter(|it| self.has_producer(it.first()));
        let added = self.services.last().map_or(0, |it| it.producers.end);
        exact
            .flat_map(|it| it.producers.clone())
            .chain(added..config.producers.len() as u16)
            .map(ProducerIndex)
    }

    pub(crate) fn background_services(&self) -> impl Iterator<Item = &Service> {
        let all = self.services.iter();
        all.filter(|it| !self.has_producer(it.first()))
    }

    /// The names of the services, then of the groups, that are exact or that are not.
    pub(crate) fn names<'a>(&'a self, is_exact: bool, config: &'a Config) -> [Vec<&'a str>; 2] {
        let services = self
            .services
            .iter()
            .filter(|it| self.has_producer(it.first()) == is_exact);
        let groups = config
            .group_indices()
            .filter(|it| self.has_group(*it) == is_exact);
        [
            services.map(|it| it.name.as_str()).collect(),
            groups
                .map(|it| config.groups[it.index()].name.as_str())
                .collect(),
        ]
    }

    /// The name of the host's service or group, if that is in the background.
    pub(crate) fn background_name<'a>(&'a self, host: Peer, config: &'a Config) -> Option<&'a str> {
        match host {
            Peer::Producer(it) if !self.has_producer(it) => Some(&self.service_of(it)?.name),
            Peer::Group(it) | Peer::Member(it, _) if !self.has_group(it) => {
                Some(&config.groups[it.index()].name)
            }
            _ => None,
        }
    }
}

impl Config {
    /// Keeps exact the `named` services and groups, those of `hosts` and of the timeline, the
    /// clients that no flow can represent, and all that the exact ones depend on.
    pub(crate) fn set_focus(&mut self, named: Vec<String>, hosts: &[Peer]) {
        let focus = &self.focus;
        let is_named = |name: &String| named.contains(name);
        let mut services: Vec<_> = focus
            .services
            .iter()
            .map(|it| is_named(&it.name) || needs_client(&self.producers[it.first().index()]))
            .collect();
        let mut groups: Vec<_> = self.groups.iter().map(|it| is_named(&it.name)).collect();
        let sources = self.sources.iter().flat_map(|it| {
            let member = ClientIndex::Consumer(it.consumer).peer(self);
            [Peer::Producer(it.producer), member]
        });
        let timeline = self.clients_named(self.timeline.iter().map(|it| &it.1));
        for host in hosts.iter().copied().chain(sources).chain(timeline) {
            match host {
                Peer::Producer(it) => {
                    if let Some(is_exact) = services.get_mut(focus.position_of(it)) {
                        *is_exact = true;
                    }
                }
                Peer::Group(it) | Peer::Member(it, _) => groups[it.index()] = true,
                Peer::Broker(_) | Peer::Controller | Peer::Any => {}
            }
        }
        while add_dependencies(self, &focus.services, &mut services, &mut groups) {}

        let mut producers = Vec::new();
        let mut topics = vec![false; self.first_topics().len()];
        for (service, is_exact) in focus.services.iter().zip(services) {
            producers.resize(service.producers.end.into(), !is_exact);
            for topic in service.topics(self) {
                topics[topic.index()] |= !is_exact;
            }
        }
        self.focus = Focus {
            services: Arc::clone(&focus.services),
            named: named.into(),
            producers: producers.into(),
            groups: groups.iter().map(|is_exact| !is_exact).collect(),
            topics: topics.into(),
            uncounted: Arc::clone(&focus.uncounted),
        };
    }

    /// The clients that these operations name: as hosts, or by a principal or client id that only
    /// one service has.
    pub(crate) fn clients_named<'a>(
        &self,
        operations: impl Iterator<Item = &'a Operation>,
    ) -> Vec<Peer> {
        let only = |has: &dyn Fn(ProducerIndex) -> bool| {
            let mut owners = self
                .focus
                .services
                .iter()
                .map(Service::first)
                .filter(|it| has(*it));
            owners.next().filter(|_| owners.next().is_none())
        };
        let mut hosts = Vec::new();
        for command in operations.flat_map(|it| &it.commands) {
            hosts.extend(command.endpoints());
            for subject in command.meanings(self).iter().flat_map(Meaning::subjects) {
                hosts.extend(match subject {
                    Subject::Target(Target::Host(host)) => Some(*host),
                    Subject::Target(Target::Name(name))
                    | Subject::Grantee(name, _)
                    | Subject::User(name) => {
                        let user = name.strip_prefix("User:").unwrap_or(name);
                        let principal = |it| self.principal(ClientIndex::Producer(it));
                        only(&|it| principal(it).is_some_and(|own| own == user)).map(Peer::Producer)
                    }
                    Subject::ClientId(id) => {
                        only(&|it| self.producers[it.index()].client.client_id() == id)
                            .map(Peer::Producer)
                    }
                    _ => None,
                });
            }
        }
        hosts
    }
}

impl Command {
    /// Both ends of a network fault. Its meaning has at most one, and the command that ends it
    /// has none.
    pub(crate) fn endpoints(&self) -> Vec<Peer> {
        match *self {
            Self::Link(a, b, _) | Self::IdleTimeout(a, b, _) => vec![a, b],
            Self::DelayRequest(delay) => vec![delay.from, delay.to],
            Self::Address(_, clients, _) => vec![clients],
            Self::Deferred(ref deferred) => deferred.clients.clone(),
            _ => Vec::new(),
        }
    }
}

/// Whether what it sends is decided record by record, and not by a rate.
fn needs_client(producer: &ProducerConfig) -> bool {
    let mut loads = producer.loads.iter();
    !producer.script.is_empty()
        || !producer.trace.is_empty()
        || loads.any(|it| it.replay.is_some() || it.rate == Rate::Max)
}

/// Marks the consumers of exact services as exact, and the other producers of a topic whose
/// records an exact client needs one by one. Returns whether it marked any.
fn add_dependencies(
    config: &Config,
    all: &[Service],
    services: &mut [bool],
    groups: &mut [bool],
) -> bool {
    let mut is_written = vec![false; config.topics.len()];
    let mut is_used = is_written.clone();
    for (service, _) in all.iter().zip(&*services).filter(|it| *it.1) {
        let producer = &config.producers[service.first().index()];
        for topic in producer.topics() {
            is_written[topic.index()] = true;
            is_used[topic.index()] = true;
        }
        for topic in producer.loads.iter().filter_map(|it| it.replay) {
            is_used[topic.index()] = true;
        }
    }
    let mut has_changed = false;
    for member in &config.consumers {
        let is_exact = &mut groups[member.group.index()];
        if *is_exact || member.topics.iter().any(|it| is_written[it.index()]) {
            has_changed |= !std::mem::replace(is_exact, true);
            member
                .topics
                .iter()
                .for_each(|it| is_used[it.index()] = true);
        }
    }
    let needs_records = |topic: TopicIndex| {
        let existing = config.topics[topic.index()].existing.as_ref();
        is_used[topic.index()] && existing.is_some_and(|it| it.history != HistoryDetail::Sums)
    };
    for (service, is_exact) in all.iter().zip(services) {
        if service.topics(config).any(needs_records) {
            has_changed |= !std::mem::replace(is_exact, true);
        }
    }
    has_changed
}
