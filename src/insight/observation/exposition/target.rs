//! The scrape targets of the simulated Prometheus (brokers, controllers, clients and exporters):
//! whether each is up, its target labels, and the subjects that it reports.

use super::{Family, Profile, Role};
use crate::insight::observation::metrics::inventory;
use crate::insight::observation::metrics::reading::Reading;
use crate::insight::observation::metrics::registry::Scope;
use crate::insight::observation::metrics::subject::{Statistics, Subject};
use crate::insight::observation::names;
use crate::kafka::metric_name::ProducerTopicMetric;
use crate::kafka::rdkafka_metric::RdkafkaTopicMetric;
use crate::sim::Simulation;
use crate::sim::config::{Config, Peer};
use crate::sim::fact::Node;
use crate::sim::ids::{BrokerIndex, ConsumerIndex, ProducerIndex, TopicPartition};
use crate::sim::simulation::health::MOUNT_POINT;
use crate::sim::simulation::monitoring::{Meters, Voter};
use crate::sim::view::{ProcessState, RdkafkaFigure};

/// The name of the cluster in Strimzi's examples.
const CLUSTER: &str = "my-cluster";

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr, strum::VariantNames)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum Target {
    #[strum(serialize = "kafka-broker")]
    Broker(BrokerIndex),
    /// A dedicated controller; the first is active. With kdrill's own names, the whole quorum.
    #[strum(serialize = "kafka-controller")]
    Controller(u16),
    Producer(ProducerIndex),
    Consumer(ConsumerIndex),
    KafkaExporter,
    Burrow,
    /// A broker's disk. The kubelet reports only one that has a size.
    #[strum(serialize = "node")]
    Disk(BrokerIndex),
    #[strum(serialize = "kdrill")]
    Simulator,
}

impl Target {
    /// The `TARGET` to which a user's label can be scoped. It is also the default `job`.
    pub(super) fn kind(self) -> &'static str {
        self.into()
    }

    /// Every target, and whether a scrape of it succeeds. Clients appear when they first start.
    pub(crate) fn all(profile: Profile, run: &Reading<'_>) -> Vec<(Self, bool)> {
        let simulation = run.simulation;
        let config = run.simulation.config();
        let responds = |it| {
            simulation.broker_state_code(it).is_some()
                && !simulation.fails_scrapes(Peer::Broker(it))
        };
        let mut all: Vec<_> = config
            .broker_indices()
            .map(|it| (Self::Broker(it), responds(it)))
            .collect();
        let controllers = match profile {
            Profile::Kdrill => 1,
            _ if config.controllers.is_empty() => 3,
            _ => 0,
        };
        all.extend((0..controllers).map(|it| (Self::Controller(it), true)));
        for view in run.producers.iter().take(config.producers.len()) {
            let is_up = matches!(view.state, ProcessState::Running | ProcessState::Closed)
                && !simulation.fails_scrapes(Peer::Producer(view.index));
            // Nothing scrapes a command-line tool.
            let has_started = view.state != ProcessState::NotStarted && !config.is_tool(view.index);
            all.extend(has_started.then_some((Self::Producer(view.index), is_up)));
        }
        for view in run
            .consumers
            .iter()
            .filter(|it| it.state != ProcessState::NotStarted)
            // Service discovery drops a member that is scaled away.
            .filter(|it| simulation.deployed_at(it.index).is_some())
        {
            all.push((
                Self::Consumer(view.index),
                view.state == ProcessState::Running,
            ));
        }
        all.push((Self::KafkaExporter, true));
        if matches!(profile, Profile::Jmx | Profile::Wikimedia) {
            all.push((Self::Burrow, true));
        }
        if profile != Profile::Kdrill {
            let disks = config
                .broker_indices()
                .filter(|&it| profile != Profile::Strimzi || simulation.disk_size(it).is_some());
            all.extend(disks.map(|it| (Self::Disk(it), true)));
        }
        all.push((Self::Simulator, true));
        all
    }

    pub(crate) const fn role(self) -> Role {
        match self {
            Self::Broker(_) | Self::Controller(_) => Role::Server,
            Self::Producer(_) => Role::Producer,
            Self::Consumer(_) => Role::Consumer,
            Self::KafkaExporter => Role::KafkaExporter,
            Self::Burrow => Role::Burrow,
            Self::Disk(_) => Role::Disk,
            Self::Simulator => Role::Simulator,
        }
    }

    /// Reads those of `families`, which are in catalog order, that this target reports.
    pub(crate) fn read(
        self,
        profile: Profile,
        families: &[&'static Family],
        run: &Reading<'_>,
    ) -> Vec<(&'static Family, Subject, f64)> {
        let mut values = Vec::new();
        let first = families.partition_point(|it| it.role < self.role());
        let after = families.partition_point(|it| it.role <= self.role());
        for same in families[first..after].chunk_by(|a, b| a.scope == b.scope) {
            for subject in self.subjects(profile, same[0].scope, run) {
                for &family in same {
                    let value = family.metric(subject).read_exported(run);
                    // Burrow has no series for a partition without a committed offset.
                    if let Some(value) = value.filter(|&it| self != Self::Burrow || it >= 0.0) {
                        values.push((family, subject, value));
                    }
                }
            }
        }
        values
    }

    fn subjects(self, profile: Profile, scope: Scope, run: &Reading<'_>) -> Vec<Subject> {
        let simulation = run.simulation;
        let config = run.simulation.config();
        match (self, scope) {
            (Self::Broker(it) | Self::Disk(it), Scope::Broker) => vec![Subject::Broker(it)],
            (Self::Broker(it), Scope::BrokerTopic) => {
                let topics = simulation.meters(it).into_iter().flat_map(Meters::topics);
                topics
                    .map(|topic| Subject::BrokerTopic(it, topic))
                    .collect()
            }
            (Self::Broker(it), Scope::Quota) => {
                let holders = simulation.quota_holders(it).into_iter();
                holders.map(|holder| Subject::Quota(it, holder)).collect()
            }
            (Self::Broker(it), Scope::Replica) => {
                let replicas = simulation.replicas_of(it).iter();
                replicas
                    .map(|index| Subject::Replica(it, index.name()))
                    .collect()
            }
            (Self::Broker(it), Scope::Controller)
                if profile != Profile::Kdrill && config.controllers.contains(&it) =>
            {
                vec![Subject::Controller(Voter::Broker(it))]
            }
            (Self::Controller(1..), Scope::Controller) => vec![Subject::Controller(Voter::Standby)],
            (Self::Controller(_), Scope::Controller) => vec![Subject::Controller(Voter::Active)],
            (Self::Broker(_) | Self::Controller(_), _) => Vec::new(),
            (Self::Producer(it), _) => of_producer(it, scope, simulation),
            (Self::Consumer(it), _) => vec![Subject::Member(it)],
            (_, Scope::Partition) => {
                let partitions = run.partitions.iter();
                partitions.map(|it| Subject::Partition(it.name())).collect()
            }
            (_, Scope::GroupTopic | Scope::GroupPartition) => of_groups(scope, run),
            _ => inventory::subjects(scope, config).collect(),
        }
    }

    pub(super) fn labels(
        self,
        profile: Profile,
        simulation: &Simulation,
    ) -> Vec<(&'static str, String)> {
        let config = simulation.config();
        let (mut host, port) = self.address(config);
        let mut labels = Vec::new();
        let mut add = |name, value: &str| labels.push((name, value.to_owned()));
        let is_in_cluster = matches!(self.role(), Role::Server | Role::KafkaExporter);
        match profile {
            Profile::Kdrill => {}
            Profile::Strimzi => {
                add("namespace", "kafka");
                if let Self::Disk(it) = self {
                    let id = names::broker(config, it);
                    add(
                        "persistentvolumeclaim",
                        &format!("data-0-{CLUSTER}-kafka-{id}"),
                    );
                } else {
                    if is_in_cluster {
                        host = format!("{CLUSTER}-{host}");
                        self.strimzi_labels(config, &mut add);
                    }
                    add("pod", &host);
                    add("kubernetes_pod_name", &host);
                }
            }
            Profile::Jmx | Profile::Wikimedia => {
                add("kafka_cluster", CLUSTER);
                if profile == Profile::Jmx {
                    add("env", "dev");
                    add("hostname", &host);
                }
                match self {
                    Self::Burrow => add("cluster", CLUSTER),
                    Self::Disk(_) => add("mountpoint", MOUNT_POINT),
                    _ => {}
                }
            }
        }
        match self {
            // In kdrill's profile, these are labels of each series, not of the target.
            _ if profile == Profile::Kdrill => {}
            Self::Producer(it) => {
                add("producer", names::producer(config, it));
                add("client_id", config.producers[it.index()].client.client_id());
            }
            Self::Consumer(it) => {
                add("member", &names::consumer(config, it));
                add("client_id", simulation.consumer_client_id(it));
            }
            _ => {}
        }
        let job = match (profile, self) {
            (Profile::Strimzi, Self::Disk(_)) => "kubelet",
            (Profile::Strimzi, _) if is_in_cluster => "kafka/kafka-resources-metrics",
            (Profile::Wikimedia, Self::Broker(_) | Self::Controller(_)) => "jmx_kafka",
            _ => self.kind(),
        };
        add("job", job);
        add("instance", &format!("{host}:{port}"));
        labels
    }

    fn strimzi_labels(self, config: &Config, add: &mut impl FnMut(&'static str, &str)) {
        add("strimzi_io_cluster", CLUSTER);
        add("strimzi_io_kind", "Kafka");
        let (is_broker, is_controller) = match self {
            Self::Broker(it) => (true, config.controllers.contains(&it)),
            Self::Controller(_) => (false, true),
            _ => return add("strimzi_io_name", &format!("{CLUSTER}-kafka-exporter")),
        };
        add("strimzi_io_name", &format!("{CLUSTER}-kafka"));
        add("strimzi_io_broker_role", &is_broker.to_string());
        add("strimzi_io_controller_role", &is_controller.to_string());
        add("container", "kafka");
    }

    /// The target's host and port. Dedicated controllers have the ids after the brokers'.
    fn address(self, config: &Config) -> (String, u16) {
        let broker = |it| format!("kafka-{}", names::broker(config, it));
        match self {
            Self::Broker(it) => (broker(it), 9404),
            Self::Controller(it) => {
                let last = config.brokers.iter().map(|it| u64::from(it.id)).max();
                let id = last.unwrap_or(0) + 1 + u64::from(it);
                (format!("controller-{id}"), 9404)
            }
            Self::Producer(it) => {
                let name = names::producer(config, it);
                (format!("producer-{name}"), 9404)
            }
            Self::Consumer(it) => {
                let consumer = &config.consumers[it.index()];
                let group = names::group(config, consumer.group);
                let number = consumer.number;
                (format!("consumer-{group}-{number}"), 9404)
            }
            Self::KafkaExporter => ("kafka-exporter".to_owned(), 9308),
            Self::Burrow => ("burrow".to_owned(), 8000),
            Self::Disk(it) => (broker(it), 9100),
            Self::Simulator => ("kdrill".to_owned(), 9464),
        }
    }
}

/// A client has metrics only for the topics that it has used.
fn of_producer(it: ProducerIndex, scope: Scope, simulation: &Simulation) -> Vec<Subject> {
    let config = simulation.config();
    let is_java = config.producers[it.index()].client.java().is_some();
    let used = config.topic_indices().filter(|&topic| {
        let value = if is_java {
            simulation.topic_metric(it, topic, ProducerTopicMetric::RecordSendTotal)
        } else {
            simulation.rdkafka_figure(it, RdkafkaFigure::Topic(topic, RdkafkaTopicMetric::Age))
        };
        value.is_some()
    });
    let statistics = |object| Subject::Rdkafka(it, object);
    match (scope, is_java) {
        (Scope::Java, true) => vec![Subject::Producer(it)],
        (Scope::JavaTopic, true) => used.map(|topic| Subject::JavaTopic(it, topic)).collect(),
        (Scope::JavaNode, true) => {
            let nodes = config.broker_indices().map(Node::Broker);
            nodes.map(|node| Subject::JavaNode(it, node)).collect()
        }
        (Scope::Rdkafka, false) => vec![statistics(Statistics::Client)],
        (Scope::RdkafkaTopic, false) => used.map(Statistics::Topic).map(statistics).collect(),
        (Scope::RdkafkaBroker, false) => config
            .broker_indices()
            .map(Statistics::Broker)
            .map(statistics)
            .collect(),
        (Scope::RdkafkaPartition, false) => {
            let partitions = used.flat_map(|topic| {
                let numbers = 0..simulation.partitions_of(topic);
                numbers.map(move |number| TopicPartition { topic, number })
            });
            partitions
                .map(Statistics::Partition)
                .map(statistics)
                .collect()
        }
        _ => Vec::new(),
    }
}

/// The topics in which groups have committed offsets, or their partitions.
fn of_groups(scope: Scope, run: &Reading<'_>) -> Vec<Subject> {
    let mut subjects = Vec::new();
    for group in run.groups {
        let topics = group
            .partitions
            .chunk_by(|a, b| a.partition.name().topic == b.partition.name().topic);
        for partitions in topics.filter(|all| all.iter().any(|it| it.committed.is_some())) {
            let names = partitions.iter().map(|it| it.partition.name());
            if scope == Scope::GroupTopic {
                subjects.extend(
                    names
                        .take(1)
                        .map(|it| Subject::GroupTopic(group.index, it.topic)),
                );
            } else {
                subjects.extend(names.map(|it| Subject::GroupPartition(group.index, it)));
            }
        }
    }
    subjects
}
