//! Maps the producer, broker, topic and group names in commands to simulation indexes and back.

use crate::compact::{Sort, SortedMap, SortedSet};
use crate::kafka::transport;
use crate::sim::Simulation;
use crate::sim::command::deploy::Target;
use crate::sim::command::operation::Operation;
use crate::sim::config::{ClientConfig, Config, PARTITIONS_MAX, Peer};
use crate::sim::ids::{
    BrokerIndex, ConsumerIndex, GroupIndex, ProducerIndex, TopicIndex, TopicPartition,
};

use super::setting::ClientVersion;

/// The names of a run's producers, brokers, topics, partitions and consumer groups.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Names {
    producers: Vec<ProducerNames>,
    brokers: Vec<u32>,
    topics: Vec<TopicNames>,
    /// The partition counts of [`TopicIndex::INTERNAL`].
    internal: [u32; 2],
    groups: Vec<GroupNames>,
    /// Traced keys that are text.
    keys: Vec<String>,
    /// Sorted and deduplicated.
    transactional_ids: Vec<String>,
    /// The brokers and producers in each rack.
    racks: SortedMap<String, Vec<Peer>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct GroupNames {
    name: String,
    /// In the order of their numbers, which is also that of their indexes.
    members: Vec<ConsumerIndex>,
}

/// A member of a group, found by its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MemberName {
    /// The member's consumer group.
    pub group: GroupIndex,
    /// The member's number within the group, from 1.
    pub number: u16,
    /// The member's index among the consumers of all groups.
    pub consumer: ConsumerIndex,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct ProducerNames {
    name: String,
    client: ClientVersion,
    /// The client properties as supplied, which `set producer` changes.
    given: Vec<(String, String)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct TopicNames {
    name: String,
    /// The current partition count.
    partitions: u32,
}

impl Names {
    /// The names of a run.
    pub fn of(config: &Config) -> Self {
        let client = |client: &ClientConfig| match client {
            ClientConfig::Java(settings) => ClientVersion::Java(settings.version),
            ClientConfig::Rdkafka(settings) => ClientVersion::Rdkafka(settings.version),
        };
        let topics = config.topic_indices().map(|topic| TopicNames {
            name: config.topics[topic.index()].name.clone(),
            partitions: config.partitions_of(topic),
        });
        Self {
            producers: config
                .producers
                .iter()
                .map(|producer| ProducerNames {
                    name: producer.name.clone(),
                    client: client(&producer.client),
                    given: producer.given.clone(),
                })
                .collect(),
            brokers: config.brokers.iter().map(|broker| broker.id).collect(),
            topics: topics.collect(),
            internal: TopicIndex::INTERNAL.map(|it| config.internal_partitions(it.0)),
            groups: group_names(config),
            keys: traced_keys(config),
            transactional_ids: transactional_ids(config),
            racks: racks(config),
        }
    }

    /// The names of a run as it is now.
    pub(super) fn current(simulation: &Simulation) -> Self {
        let config = simulation.config();
        let mut names = Self::of(config);
        names.follow_clients(simulation);
        for topic in config.topic_indices() {
            names.set_partitions(topic, simulation.partitions_of(topic));
        }
        names
    }

    /// Takes a topic to exist, with as many partitions as it can ever have.
    pub(super) fn assume_topic(&mut self, name: &str) {
        let partitions = PARTITIONS_MAX;
        if let Some(topic) = self.topic(name) {
            self.set_partitions(topic, partitions);
        } else {
            let name = name.to_owned();
            self.topics.push(TopicNames { name, partitions });
        }
    }

    pub(super) fn assume_group(&mut self, name: &str) {
        if self.group(name).is_none() {
            let name = name.to_owned();
            let members = Vec::new();
            self.groups.push(GroupNames { name, members });
        }
    }

    pub(super) fn add_transactional_ids<'a>(&mut self, ids: impl IntoIterator<Item = &'a str>) {
        for id in ids {
            let known = &mut self.transactional_ids;
            if let Err(index) = known.binary_search_by(|other| other.as_str().cmp(id)) {
                known.insert(index, id.to_owned());
            }
        }
    }

    pub(super) fn has_transactional_id(&self, id: &str) -> bool {
        self.transactional_ids.iter().any(|known| known == id)
    }

    pub(crate) fn racks(&self) -> impl Iterator<Item = &str> {
        self.racks.keys().map(String::as_str)
    }

    pub(crate) fn rack(&self, name: &str) -> Option<&[Peer]> {
        self.racks.get(name).map(Vec::as_slice)
    }

    /// Every link endpoint that is one machine.
    pub(crate) fn hosts(&self) -> impl Iterator<Item = Peer> {
        let brokers = (0..self.brokers.len() as u16).map(|it| Peer::Broker(BrokerIndex(it)));
        let producers =
            (0..self.producers.len() as u16).map(|it| Peer::Producer(ProducerIndex(it)));
        let members = (0..).zip(&self.groups).flat_map(|(group, names)| {
            (1..=names.members.len() as u16).map(move |it| Peer::Member(GroupIndex(group), it))
        });
        brokers
            .chain([Peer::Controller])
            .chain(producers)
            .chain(members)
    }

    /// The producers' `transactional.id` values, sorted and deduplicated.
    pub(crate) fn transactional_ids(&self) -> &[String] {
        &self.transactional_ids
    }

    /// The traced record keys that are valid UTF-8.
    pub fn keys(&self) -> impl Iterator<Item = &str> {
        self.keys.iter().map(String::as_str)
    }

    /// The names of a run, with the partitions that its timeline adds.
    pub(crate) fn planned(config: &Config) -> Self {
        let mut names = Self::of(config);
        for topic in config.topic_indices() {
            names.set_partitions(topic, config.partitions_planned(topic));
        }
        names
    }

    /// A topic's current partition count; 0 if the topic does not exist.
    pub(crate) fn partitions_of(&self, topic: TopicIndex) -> u32 {
        let topic = self.topics.get(topic.index());
        topic.map_or(0, |topic| topic.partitions)
    }

    /// Updates a topic's current partition count.
    pub(crate) fn set_partitions(&mut self, topic: TopicIndex, partitions: u32) {
        if let Some(topic) = self.topics.get_mut(topic.index()) {
            topic.partitions = partitions.min(PARTITIONS_MAX);
        }
    }

    #[cfg(test)]
    pub(crate) fn for_tests(producers: &[&str], brokers: &[u32], topics: &[(&str, u32)]) -> Self {
        let mut names = Self {
            brokers: brokers.to_vec(),
            ..Self::default()
        };
        for (name, partitions) in topics {
            let name = (*name).to_owned();
            names.topics.push(TopicNames {
                name,
                partitions: *partitions,
            });
        }
        let producer = |name: &&str| ProducerNames {
            name: (*name).to_owned(),
            client: ClientVersion::Java(crate::kafka::version::KafkaVersion::DEFAULT),
            given: Vec::new(),
        };
        names.producers = producers.iter().map(producer).collect();
        names
    }

    #[cfg(test)]
    pub(crate) fn with_transactional_ids(mut self, ids: &[&str]) -> Self {
        self.transactional_ids = ids.iter().map(|&id| id.to_owned()).collect();
        self
    }

    /// Adds consumer groups, each given as a name and a member count.
    #[cfg(test)]
    pub(crate) fn with_groups(mut self, groups: &[(&str, u16)]) -> Self {
        let mut first = 0;
        for (name, members) in groups {
            let name = (*name).to_owned();
            self.groups.push(GroupNames {
                name,
                members: (first..first + members).map(ConsumerIndex).collect(),
            });
            first += members;
        }
        self
    }

    /// The producer with this name.
    pub fn producer(&self, name: &str) -> Option<ProducerIndex> {
        let at = self
            .producers
            .iter()
            .position(|producer| producer.name == name)?;
        Some(ProducerIndex(at as u16))
    }

    /// The broker with this id, as written.
    pub fn broker(&self, id: &str) -> Option<BrokerIndex> {
        let id = id.parse::<u32>().ok()?;
        let at = self.brokers.iter().position(|known| *known == id)?;
        Some(BrokerIndex(at as u16))
    }

    /// The topic with this name.
    pub fn topic(&self, name: &str) -> Option<TopicIndex> {
        let at = self.topics.iter().position(|known| known.name == name)?;
        Some(TopicIndex(at as u16))
    }

    /// The partition with this name: `events-3`.
    pub fn partition(&self, name: &str) -> Option<TopicPartition> {
        let (topic, number) = name.rsplit_once('-')?;
        let topic = self.topic(topic)?;
        let number = number
            .parse::<u32>()
            .ok()
            .filter(|number| *number < self.topics[topic.index()].partitions)?;
        Some(TopicPartition { topic, number })
    }

    /// Resolves a link endpoint: a producer, broker id, group, group member, `controller` or `*`.
    pub(crate) fn peer(&self, name: &str) -> Option<Peer> {
        match name {
            "*" => Some(Peer::Any),
            "controller" => Some(Peer::Controller),
            _ => self
                .producer(name)
                .map(Peer::Producer)
                .or_else(|| self.broker(name).map(Peer::Broker))
                .or_else(|| self.group(name).map(Peer::Group))
                .or_else(|| self.member(name).map(|m| Peer::Member(m.group, m.number))),
        }
    }

    /// The consumer group with this name.
    pub fn group(&self, name: &str) -> Option<GroupIndex> {
        let at = self.groups.iter().position(|group| group.name == name)?;
        Some(GroupIndex(at as u16))
    }

    /// The member of a group with this name: `timelines/2`.
    pub fn member(&self, name: &str) -> Option<MemberName> {
        let (group, number) = name.rsplit_once('/')?;
        let group = self.group(group)?;
        let number = number.parse::<u16>().ok()?;
        let members = &self.groups[group.index()].members;
        Some(MemberName {
            group,
            number,
            consumer: *members.get(usize::from(number.checked_sub(1)?))?,
        })
    }

    /// All consumer groups, in the order of the scenario.
    pub fn groups(&self) -> impl Iterator<Item = &str> {
        self.groups.iter().map(|group| group.name.as_str())
    }

    /// All members of all groups: `timelines/1`.
    pub fn members(&self) -> impl Iterator<Item = String> {
        self.groups
            .iter()
            .flat_map(|group| (1..=group.members.len()).map(move |n| format!("{}/{n}", group.name)))
    }

    /// A group's name.
    pub(crate) fn group_name(&self, group: GroupIndex) -> &str {
        self.groups
            .get(group.index())
            .map_or("?", |group| group.name.as_str())
    }

    /// A member's name.
    pub(crate) fn consumer_name(&self, consumer: ConsumerIndex) -> String {
        let name = self.groups.iter().find_map(|group| {
            let index = group.members.binary_search(&consumer).ok()?;
            Some(format!("{}/{}", group.name, index + 1))
        });
        name.unwrap_or_else(|| "?".to_owned())
    }

    /// All producers, in the order of the scenario.
    pub fn producers(&self) -> impl Iterator<Item = &str> {
        self.producers.iter().map(|producer| producer.name.as_str())
    }

    /// All broker ids.
    pub(crate) fn brokers(&self) -> impl Iterator<Item = u32> {
        self.brokers.iter().copied()
    }

    /// All topics, existing or not.
    pub(crate) fn topics(&self) -> impl Iterator<Item = &str> {
        self.topics.iter().map(|topic| topic.name.as_str())
    }

    /// The names of all topics, groups and producers.
    pub(crate) fn all(&self) -> Vec<&str> {
        let names = self.topics().chain(self.groups());
        names.chain(self.producers()).collect()
    }

    /// All partitions by name.
    pub fn partitions(&self) -> impl Iterator<Item = String> {
        self.topics
            .iter()
            .flat_map(|topic| (0..topic.partitions).map(move |n| format!("{}-{n}", topic.name)))
    }

    /// A producer's name.
    pub(crate) fn producer_name(&self, producer: ProducerIndex) -> &str {
        self.producers
            .get(producer.index())
            .map_or("?", |producer| &producer.name)
    }

    /// A producer's client version, and its properties as supplied.
    pub fn client(&self, producer: ProducerIndex) -> Option<(ClientVersion, &[(String, String)])> {
        let producer = self.producers.get(producer.index())?;
        Some((producer.client, &producer.given))
    }

    /// Replaces the placeholder transactional id of real clients with their own ids.
    pub(crate) fn follow_real_ids(&mut self, simulation: &Simulation) {
        if let Some(real) = simulation.external_producer() {
            let name = &self.producers[real.index()].name;
            self.transactional_ids.retain(|id| id != name);
        }
        self.add_transactional_ids(simulation.real_transactional_ids());
    }

    /// Takes the producers' current properties, and real clients' transactional ids, from a run.
    pub(crate) fn follow_clients(&mut self, simulation: &Simulation) {
        self.follow_real_ids(simulation);
        for (index, producer) in (0..).map(ProducerIndex).zip(&mut self.producers) {
            simulation
                .client_properties(index)
                .clone_into(&mut producer.given);
        }
    }

    /// Takes the properties and transactional ids that an action gives to producers.
    pub(crate) fn follow_operation(&mut self, action: &Operation) {
        for deploy in action.client_changes() {
            let Target::Producers(producers) = &deploy.target else {
                continue;
            };
            for index in producers {
                let producer = &mut self.producers[index.index()];
                deploy.change(producer.client.component(), &mut producer.given);
                let id = transport::text(&producer.given, "transactional.id");
                self.transactional_ids.extend(id.map(str::to_owned));
            }
            self.transactional_ids.stable_sort();
            self.transactional_ids.dedup();
        }
    }

    /// A broker's id, as written.
    pub(crate) fn broker_name(&self, broker: BrokerIndex) -> String {
        self.brokers
            .get(broker.index())
            .map_or_else(|| "?".to_owned(), u32::to_string)
    }

    /// A topic's name.
    pub(crate) fn topic_name(&self, topic: TopicIndex) -> &str {
        let own = self.topics.get(topic.index());
        own.map_or_else(|| topic.internal_name().unwrap_or("?"), |it| &it.name)
    }

    /// The internal topics that the cluster has, with their names and partition counts.
    pub(crate) fn internal_topics(&self) -> impl Iterator<Item = (TopicIndex, &str, u32)> {
        let all = TopicIndex::INTERNAL.into_iter().zip(self.internal);
        all.filter(|it| it.1 > 0)
            .map(|((topic, name), count)| (topic, name, count))
    }

    /// Like [`Names::partition`], for the tools that also act on internal topics.
    pub(crate) fn admin_partition(&self, topic: &str, number: u64) -> Option<TopicPartition> {
        match self.internal_topics().find(|it| it.1 == topic) {
            Some((topic, _, count)) => {
                let number = u32::try_from(number).ok().filter(|&it| it < count)?;
                Some(TopicPartition { topic, number })
            }
            None => self.partition(&format!("{topic}-{number}")),
        }
    }

    /// A partition's name.
    pub fn partition_name(&self, partition: TopicPartition) -> String {
        format!("{}-{}", self.topic_name(partition.topic), partition.number)
    }

    /// One end of a link, as written.
    pub(crate) fn peer_name(&self, peer: Peer) -> String {
        match peer {
            Peer::Any => "*".to_owned(),
            Peer::Controller => "controller".to_owned(),
            Peer::Producer(producer) => self.producer_name(producer).to_owned(),
            Peer::Broker(broker) => self.broker_name(broker),
            Peer::Group(group) => self.group_name(group).to_owned(),
            Peer::Member(group, number) => format!("{}/{number}", self.group_name(group)),
        }
    }
}

fn racks(config: &Config) -> SortedMap<String, Vec<Peer>> {
    let brokers = config.broker_indices().map(Peer::Broker);
    let producers = config.producer_indices().map(Peer::Producer);
    let brokers = config.brokers.iter().map(|it| &it.rack).zip(brokers);
    let producers = config.producers.iter().map(|it| &it.rack).zip(producers);
    let mut racks = SortedMap::<String, Vec<Peer>>::new();
    for (rack, host) in brokers.chain(producers) {
        if let Some(rack) = rack {
            racks.entry(rack.clone()).or_default().push(host);
        }
    }
    racks
}

fn traced_keys(config: &Config) -> Vec<String> {
    let traced = config.producers.iter().flat_map(|producer| &producer.trace);
    let texts = traced.filter_map(|key| String::from_utf8(key.clone()).ok());
    Vec::from_iter(texts.collect::<SortedSet<_>>())
}

fn transactional_ids(config: &Config) -> Vec<String> {
    let producers = config.producers.iter();
    let ids = producers.filter_map(|producer| producer.client.transactional_id());
    Vec::from_iter(ids.map(str::to_owned).collect::<SortedSet<_>>())
}

fn group_names(config: &Config) -> Vec<GroupNames> {
    let names = config.groups.iter().map(|group| GroupNames {
        name: group.name.clone(),
        members: Vec::new(),
    });
    let mut groups: Vec<_> = names.collect();
    for (index, consumer) in (0..).map(ConsumerIndex).zip(&config.consumers) {
        groups[consumer.group.index()].members.push(index);
    }
    groups
}
