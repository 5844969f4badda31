//! Builds the dashboard's action menu: the fault and repair commands available for a broker, link,
//! partition, topic, producer or consumer group.

use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::config::{Config, Peer};
use crate::sim::fact::{BrokerState, LinkState};
use crate::sim::ids::{BrokerIndex, GroupIndex, PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::view::ProcessState;
use crate::tui::keys::line_edit::LineEdit;

pub(super) const BOOTSTRAP: &str = "--bootstrap-server localhost:9092";

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Menu {
    pub(crate) title: String,
    pub(crate) entries: Vec<Entry>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Entry {
    pub(crate) label: String,
    pub(crate) choice: Choice,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Choice {
    /// Runs this line as if it were typed.
    Command(String),
    Open(Target),
    Controls(ProducerIndex),
}

/// The subject of a menu.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Target {
    /// Lists the other targets.
    All,
    Broker(BrokerIndex),
    /// A producer's link to one broker, or its links to all.
    Link(ProducerIndex, Option<BrokerIndex>),
    Topic(TopicIndex),
    Partition(PartitionIndex),
    /// A half-open range of producer indexes.
    Producers(u16, u16),
    Group(GroupIndex),
    Member(GroupIndex, u16),
}

impl Target {
    const fn producer(index: ProducerIndex) -> Self {
        Self::Producers(index.0, index.0 + 1)
    }

    fn name(self, config: &Config) -> String {
        let producer = |it| names::producer(config, it);
        match self {
            Self::All => "choose a target".to_owned(),
            Self::Broker(it) => format!("broker {}", names::broker(config, it)),
            Self::Link(from, Some(to)) => {
                format!(
                    "link from {} to broker {}",
                    producer(from),
                    names::broker(config, to)
                )
            }
            Self::Link(from, None) => format!("all links of {}", producer(from)),
            Self::Topic(it) => format!("topic {}", names::topic(config, it)),
            Self::Partition(it) => format!("partition {}", names::partition(config, it)),
            Self::Producers(from, to) if to - from > 1 => "choose a producer".to_owned(),
            Self::Producers(index, _) => format!("producer {}", producer(ProducerIndex(index))),
            Self::Group(it) => format!("group {}", names::group(config, it)),
            Self::Member(group, number) => {
                format!("member {}/{number}", names::group(config, group))
            }
        }
    }
}

impl Menu {
    pub(crate) fn matching(&self, search: &LineEdit) -> impl Iterator<Item = &Entry> {
        self.entries
            .iter()
            .filter(|it| search.is_found_in(&it.label))
    }

    /// Puts the repair of each dead or paused broker first, and marks those brokers.
    pub(crate) fn lead_with_repairs(&mut self, simulation: &Simulation) {
        let mut repairs = Vec::new();
        for entry in &mut self.entries {
            let Choice::Open(Target::Broker(broker)) = entry.choice else {
                continue;
            };
            let (state, label, verb) = match simulation.check_answers(broker) {
                Ok(()) => continue,
                Err(_) if simulation.is_broker_down(broker) => ("down", "Start", "start"),
                Err(_) => ("paused", "Resume", "resume"),
            };
            let id = names::broker(simulation.config(), broker);
            entry.label = format!("{}, {state}", entry.label);
            repairs.push(Entry {
                label: format!("{label} broker {id}"),
                choice: Choice::Command(format!("broker {verb} {id}")),
            });
        }
        self.entries.splice(..0, repairs);
    }

    /// The menu now. Repairs come first where something is broken, unless `is_blind` hides that.
    pub(crate) fn of(
        target: Target,
        simulation: &Simulation,
        followed: Option<ProducerIndex>,
        is_blind: bool,
    ) -> Self {
        let mut builder = Builder {
            simulation,
            followed,
            is_blind,
            entries: Vec::new(),
        };
        match target {
            Target::All => builder.targets(),
            Target::Broker(it) => builder.broker(it),
            Target::Link(from, to) => builder.link(from, to),
            Target::Topic(it) => builder.topic(it),
            Target::Partition(it) => builder.partition(it),
            Target::Producers(from, to) if to - from > 1 => {
                builder.open((from..to).map(ProducerIndex).map(Target::producer));
            }
            Target::Producers(index, _) => builder.producer(ProducerIndex(index)),
            Target::Group(it) => builder.group(it, None),
            Target::Member(it, number) => builder.group(it, Some(number)),
        }
        Self {
            title: target.name(simulation.config()),
            entries: builder.entries,
        }
    }
}

struct Builder<'a> {
    simulation: &'a Simulation,
    /// The producer whose links are offered.
    followed: Option<ProducerIndex>,
    is_blind: bool,
    entries: Vec<Entry>,
}

impl Builder<'_> {
    /// Adds commands in which `{}` stands for `subject`.
    fn add(&mut self, subject: &str, commands: &[(&str, &str)]) {
        self.entries
            .extend(commands.iter().map(|(label, command)| Entry {
                label: (*label).to_owned(),
                choice: Choice::Command(command.replace("{}", subject)),
            }));
    }

    fn open(&mut self, targets: impl IntoIterator<Item = Target>) {
        let config = self.simulation.config();
        self.entries.extend(targets.into_iter().map(|target| Entry {
            label: target.name(config),
            choice: Choice::Open(target),
        }));
    }

    fn targets(&mut self) {
        let config = self.simulation.config();
        let followed = self.followed;
        self.open(config.broker_indices().map(Target::Broker));
        self.open(followed.map(Target::producer));
        self.open(followed.map(|it| Target::Link(it, None)));
        let exists = |it: &TopicIndex| self.simulation.partitions_of(*it) > 0;
        let topics: Vec<_> = config.topic_indices().filter(exists).collect();
        self.open(topics.into_iter().map(Target::Topic));
        self.open(config.group_indices().map(Target::Group));
        let others = config.producer_indices().filter(|&it| Some(it) != followed);
        self.open(others.map(Target::producer));
    }

    fn broker(&mut self, broker: BrokerIndex) {
        let id = names::broker(self.simulation.config(), broker);
        let is_running = self.simulation.check_answers(broker).is_ok();
        match self.simulation.broker(broker).state {
            BrokerState::Paused => self.add(
                &id,
                &[("Resume", "broker resume {}"), ("Kill", "broker kill {}")],
            ),
            // A paused broker that the controller has fenced looks like a dead one.
            BrokerState::Fenced if !is_running => {
                self.add(
                    &id,
                    &[
                        ("Start", "broker start {}"),
                        ("Resume after a pause", "broker resume {}"),
                    ],
                );
            }
            BrokerState::Dead => self.add(&id, &[("Start", "broker start {}")]),
            _ => self.add(&id, BROKER_FAULTS),
        }
        self.add(&id, BROKER_REPAIRS);
        self.open(self.followed.map(|it| Target::Link(it, Some(broker))));
    }

    fn link(&mut self, producer: ProducerIndex, broker: Option<BrokerIndex>) {
        let config = self.simulation.config();
        let other = broker.map_or("*".to_owned(), |it| names::broker(config, it));
        let ends = format!("{} {other}", names::producer(config, producer));
        let state = |it| {
            self.simulation
                .link_state(Peer::Producer(producer), Peer::Broker(it))
        };
        let mut brokers = config
            .broker_indices()
            .filter(|&it| broker.is_none_or(|one| one == it));
        let is_broken = !self.is_blind && brokers.any(|it| state(it) != LinkState::Up);
        let heal = &[("Restore", "link heal {}")][..];
        for commands in if is_broken {
            [heal, LINK_FAULTS]
        } else {
            [LINK_FAULTS, heal]
        } {
            self.add(&ends, commands);
        }
        if broker.is_none() {
            self.open(
                config
                    .broker_indices()
                    .map(|it| Target::Link(producer, Some(it))),
            );
        }
    }

    fn topic(&mut self, topic: TopicIndex) {
        let simulation = self.simulation;
        let name = names::topic(self.simulation.config(), topic);
        let doubled = 2 * simulation.partitions_of(topic);
        let grow =
            format!("kafka-topics.sh {BOOTSTRAP} --alter --topic {{}} --partitions {doubled}");
        self.add(name, &[("Double the partitions", &grow)]);
        let partitions = simulation
            .partitions()
            .filter(|it| it.name().topic == topic);
        self.open(partitions.map(Target::Partition));
    }

    fn partition(&mut self, partition: PartitionIndex) {
        let config = self.simulation.config();
        let view = self.simulation.partition_state(partition);
        for &replica in &view.replicas {
            let id = names::broker(config, replica);
            let (label, command) = match self.simulation.check_answers(replica) {
                Err(_) => (format!("Start broker {id}"), "broker start {}"),
                Ok(()) if view.leader == Some(replica) => {
                    (format!("Kill the leader, broker {id}"), "broker kill {}")
                }
                Ok(()) => (format!("Kill a follower, broker {id}"), "broker kill {}"),
            };
            self.add(&id, &[(&label, command)]);
        }
        let election = format!(
            "kafka-leader-election.sh {BOOTSTRAP} --topic {} --partition {} --election-type {{}}",
            names::topic(config, view.topic),
            view.number
        );
        match view.leader {
            Some(_) => self.add("preferred", &[("Elect the preferred leader", &election)]),
            None => self.add("unclean", &[("Elect an unclean leader", &election)]),
        }
        self.add(&names::partition(config, partition), PARTITION_FAULTS);
        self.open(view.replicas.iter().copied().map(Target::Broker));
        let link = self.followed.zip(view.leader);
        self.open(link.map(|(from, to)| Target::Link(from, Some(to))));
    }

    fn producer(&mut self, producer: ProducerIndex) {
        let name = names::producer(self.simulation.config(), producer);
        self.entries.push(Entry {
            label: "Change its settings".to_owned(),
            choice: Choice::Controls(producer),
        });
        match self.simulation.producer(producer).state {
            ProcessState::NotStarted => {}
            ProcessState::Running => self.add(name, PRODUCER_FAULTS),
            ProcessState::Paused => self.add(
                name,
                &[
                    ("Resume", "producer resume {}"),
                    ("Crash", "producer crash {}"),
                ],
            ),
            ProcessState::Closed | ProcessState::Exited => {
                self.add(name, &[("Restart", "producer restart {}")]);
            }
        }
        self.open([Target::Link(producer, None)]);
        let brokers = self.simulation.config().broker_indices();
        self.open(brokers.map(|it| Target::Link(producer, Some(it))));
    }

    fn group(&mut self, group: GroupIndex, member: Option<u16>) {
        let name = names::group(self.simulation.config(), group);
        if let Some(number) = member {
            self.add(&format!("{name}/{number}"), CONSUMER_ACTIONS);
            return self.open([Target::Group(group)]);
        }
        let members = self.simulation.members_of(group).count() as u16;
        self.add(name, CONSUMER_ACTIONS);
        self.add(
            name,
            &[(
                "Add a member",
                &format!("deploy {{}} replicas={}", members + 1),
            )],
        );
        self.open((1..=members).map(|number| Target::Member(group, number)));
    }
}

const BROKER_FAULTS: &[(&str, &str)] = &[
    ("Kill", "broker kill {}"),
    ("Kill for 30 s", "broker kill {} --for 30s"),
    ("Shut down cleanly", "broker stop {}"),
    ("Restart", "broker restart {}"),
    ("Pause for 20 s", "broker pause {} --for 20s"),
    ("Slow its requests", "broker slow {} 100ms"),
    ("Slow its disk", "disk slow {} 512KiB/s"),
    ("Fill its disk", "disk full {}"),
    ("Cut it off the network", "link cut {} *"),
];
const BROKER_REPAIRS: &[(&str, &str)] = &[
    ("Restore its request speed", "broker slow {} 0ms"),
    ("Restore its disk", "disk heal {}"),
    ("Restore its network", "link heal {} *"),
];
const LINK_FAULTS: &[(&str, &str)] = &[
    ("Cut: drop all packets", "link cut {}"),
    ("Cut for 30 s", "link cut {} --for 30s"),
    ("Refuse connections", "link refuse {}"),
    ("Reset connections once", "link reset {}"),
    ("Add latency", "link delay {} 100ms"),
    ("Limit bandwidth", "link limit {} 1MiB/s"),
];
const PARTITION_FAULTS: &[(&str, &str)] = &[
    (
        "Reject batches, retriably",
        "inject NOT_ENOUGH_REPLICAS --partition {} --count 5",
    ),
    (
        "Reject a batch for good",
        "inject INVALID_RECORD --partition {}",
    ),
];
const PRODUCER_FAULTS: &[(&str, &str)] = &[
    ("Pause", "producer pause {}"),
    ("Crash", "producer crash {}"),
    ("Restart without flushing", "producer restart {}"),
    ("Start a second instance", "producer clone {}"),
];
const CONSUMER_ACTIONS: &[(&str, &str)] = &[
    ("Pause", "consumer pause {}"),
    ("Resume", "consumer resume {}"),
    ("Crash", "consumer crash {}"),
    ("Close cleanly", "consumer close {}"),
    ("Restart", "consumer restart {}"),
    ("Cut it off the network", "link cut {} *"),
    ("Restore its network", "link heal {} *"),
];
