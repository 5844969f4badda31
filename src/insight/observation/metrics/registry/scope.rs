//! Scopes of the metric registry. A scope, such as broker or partition, groups the metrics that
//! share a kind of subject, a path prefix and a Prometheus prefix.

use super::{
    Definition, Metric, Needs, REGISTRY, cluster, consumer, define, exporter, ledger, producer,
    server, transaction,
};
use crate::insight::observation::metrics::subject::{Statistics, Subject};
use crate::kafka::metric_name::{
    ConsumerMetric, ProducerMetric, ProducerNodeMetric, ProducerTopicMetric,
};
use crate::kafka::rdkafka_metric::{
    RdkafkaBrokerMetric, RdkafkaMetric, RdkafkaPartitionMetric, RdkafkaTopicMetric,
};
use crate::sim::view::RdkafkaFigure;

/// Scopes with few subjects come first, because long lists are cut off at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::VariantArray)]
pub(crate) enum Scope {
    Ledger,
    Broker,
    Java,
    Rdkafka,
    Producer,
    ProducerLedger,
    Transaction,
    Group,
    GroupClient,
    Member,
    Topic,
    Partition,
    JavaTopic,
    JavaNode,
    RdkafkaTopic,
    RdkafkaBroker,
    RdkafkaPartition,
    Controller,
    BrokerTopic,
    GroupTopic,
    GroupPartition,
    Replica,
    Quota,
}

impl Scope {
    #[inline]
    pub(crate) fn definitions(self) -> &'static [Definition] {
        &REGISTRY[self as usize]
    }

    /// Whether this scope has a metric of that name that needs the history of keys.
    pub(crate) fn needs_key_history(self, name: &str) -> bool {
        let mut all = self.definitions().iter();
        all.any(|it| it.name == name && it.needs == Needs::KeyHistory)
    }

    /// Every metric of this scope for one subject.
    pub(crate) fn metrics(self, subject: Subject) -> impl Iterator<Item = Metric> + Clone {
        (0..self.definitions().len()).map(move |index| self.metric(subject, index))
    }

    pub(crate) const fn metric(self, subject: Subject, index: usize) -> Metric {
        Metric {
            subject,
            scope: self,
            index,
        }
    }

    /// The title and the path template.
    pub(crate) const fn heading(self) -> (&'static str, &'static str) {
        match self {
            Self::Ledger => ("Record ledger", "ledger"),
            Self::Broker => ("Broker", "broker.N"),
            Self::Java => ("Java producer", "producer.NAME"),
            Self::Rdkafka => ("librdkafka producer", "producer.NAME"),
            Self::Producer => ("Producer, measured by kdrill", "producer.NAME"),
            Self::ProducerLedger => ("Record ledger by producer", "ledger.NAME"),
            Self::Transaction => ("Transactions", "txn.ID"),
            Self::Group => ("Consumer group", "consumer.GROUP"),
            Self::GroupClient => ("Consumer clients of a group", "consumer.GROUP"),
            Self::Member => ("Consumer client", "consumer.GROUP.N"),
            Self::Topic => ("Topic", "topic.T"),
            Self::Partition => ("Partition", "topic.T.P"),
            Self::JavaTopic => ("Java producer by topic", "producer.NAME.topic.T"),
            Self::JavaNode => ("Java producer by node", "producer.NAME.node.N"),
            Self::RdkafkaTopic => ("librdkafka by topic", "producer.NAME.topic.T"),
            Self::RdkafkaBroker => ("librdkafka by broker", "producer.NAME.node.N"),
            Self::RdkafkaPartition => ("librdkafka by partition", "producer.NAME.topic.T.P"),
            Self::Controller => ("Controller", "controller"),
            Self::BrokerTopic => ("Broker by topic", "broker.N.topic.T"),
            Self::GroupTopic => ("Consumer group by topic", "consumer.GROUP.topic.T"),
            Self::GroupPartition => ("Consumer group by partition", "consumer.GROUP.topic.T.P"),
            Self::Replica => ("Replica", "replica.N.T.P"),
            Self::Quota => ("Broker by producer quota", "broker.N.producer.NAME"),
        }
    }

    /// Java clients' metrics follow the JMX exporter's default pattern with lower-case names.
    pub(super) fn prometheus_name(self, name: &str) -> String {
        let prefix = match self {
            Self::Ledger => "kdrill_ledger",
            Self::Broker => "kdrill_broker",
            Self::Java => "kafka_producer_producer_metrics",
            Self::Rdkafka => "librdkafka",
            Self::Producer => "kdrill_producer",
            Self::ProducerLedger => "kdrill_producer_ledger",
            Self::Transaction => "kdrill_txn",
            Self::Group => "kdrill_group",
            Self::GroupClient | Self::Member => consumer::prometheus_prefix(name),
            Self::Topic => "kdrill_topic",
            Self::Partition => "kdrill_partition",
            Self::JavaTopic => "kafka_producer_producer_topic_metrics",
            Self::JavaNode => "kafka_producer_producer_node_metrics",
            Self::RdkafkaTopic => "librdkafka_topic",
            Self::RdkafkaBroker => "librdkafka_broker",
            Self::RdkafkaPartition => "librdkafka_partition",
            Self::Controller => "kdrill_controller",
            Self::BrokerTopic => "kdrill_broker_topic",
            Self::GroupTopic | Self::GroupPartition => "kafka_consumergroup",
            Self::Replica => "kdrill_replica",
            Self::Quota => "kdrill_quota",
        };
        let name = name.trim_start_matches("kdrill-").replace(['-', '.'], "_");
        format!("{prefix}_{}", name.to_lowercase())
    }

    /// Whether `/metrics` serves all of its metrics without `--metric`.
    pub(super) const fn is_served(self) -> bool {
        !matches!(
            self,
            Self::Broker
                | Self::Producer
                | Self::ProducerLedger
                | Self::Transaction
                | Self::Group
                | Self::GroupClient
                | Self::Topic
                | Self::Partition
                | Self::Controller
                | Self::BrokerTopic
                | Self::GroupTopic
                | Self::GroupPartition
                | Self::Replica
                | Self::Quota
        )
    }

    /// Connects the scope's table to the views that its readers take.
    #[expect(clippy::too_many_lines, reason = "one exhaustive match")]
    pub(super) fn build(self) -> Vec<Definition> {
        // The tables of client metrics are in `kafka`, because the simulated clients record them.
        macro_rules! client {
            ($all:expr, |$run:ident, $metric:ident, $subject:pat_param| $read:expr) => {
                IntoIterator::into_iter($all)
                    .map(|$metric| {
                        let about = ($metric.name(), $metric.unit(), $metric.help());
                        Definition {
                            kind: Some($metric.kind()),
                            ..Definition::new(self, about, move |$run, subject| match subject {
                                $subject => $read,
                                _ => None,
                            })
                        }
                    })
                    .collect()
            };
        }
        macro_rules! view {
            ($table:expr, |$run:ident, $subject:pat_param| $view:expr) => {
                define(self, $table, |read, $run, subject| match subject {
                    $subject => read($run, $view),
                    _ => None,
                })
            };
        }
        match self {
            Self::Ledger | Self::ProducerLedger => ledger::definitions(self),
            Self::Broker => server::broker_definitions(),
            Self::BrokerTopic => view!(server::TRAFFIC, |run, Subject::BrokerTopic(it, topic)| {
                run.simulation.meters(it)?.topic(topic)?
            }),
            Self::Quota => view!(server::QUOTA, |run, Subject::Quota(it, producer)| {
                run.simulation.quota_sensor((it, producer))?
            }),
            Self::Replica => define(self, server::REPLICA, |read, run, subject| match subject {
                Subject::Replica(it, name) => read(run, &run.simulation.replica_state(it, name)?),
                _ => None,
            }),
            Self::Controller => view!(server::CONTROLLER, |run, Subject::Controller(it)| {
                run.simulation.controller_image(it)?;
                &it
            }),
            Self::GroupTopic => define(self, exporter::GROUP_TOPIC, |read, run, it| match it {
                Subject::GroupTopic(group, topic) => read(run, &(group, topic)),
                _ => None,
            }),
            Self::GroupPartition => {
                define(self, exporter::GROUP_PARTITION, |read, run, it| match it {
                    Subject::GroupPartition(group, name) => read(run, &(group, name)),
                    _ => None,
                })
            }
            Self::Topic => joined([cluster::TOPIC, exporter::TOPIC], |table| {
                view!(table, |run, Subject::Topic(topic)| {
                    run.simulation.config().topics.get(topic.index())?;
                    &topic
                })
            }),
            Self::Partition => joined([cluster::PARTITION, exporter::PARTITION], |table| {
                view!(table, |run, Subject::Partition(name)| {
                    run.partition(name)?
                })
            }),
            Self::Producer => view!(producer::PRODUCER, |run, Subject::Producer(producer)| {
                run.producers.get(producer.index())?
            }),
            Self::Transaction => view!(
                transaction::TRANSACTION,
                |run, Subject::Transaction(owner)| {
                    let owner = run.simulation.config().producers.get(owner.index())?;
                    run.transactions.of(owner.client.transactional_id()?)
                }
            ),
            Self::Group => joined([consumer::GROUP, exporter::GROUP], |table| {
                view!(table, |run, Subject::Group(group)| {
                    run.groups.get(group.index())?
                })
            }),
            Self::GroupClient => client!(
                ConsumerMetric::ALL,
                |run, metric, Subject::GroupClient(group)| {
                    consumer::combined(run, group, *metric)
                }
            ),
            Self::Member => client!(ConsumerMetric::ALL, |run, metric, Subject::Member(it)| {
                run.simulation.consumer_metric(it, *metric)
            }),
            Self::Java => {
                let mut all: Vec<_> =
                    client!(ProducerMetric::ALL, |run, metric, Subject::Producer(it)| {
                        run.simulation.producer_metric(run.existing(it)?, *metric)
                    });
                all.extend(view!(producer::JAVA, |run, Subject::Producer(it)| {
                    // They exist while the client's other metrics do.
                    let other = ProducerMetric::BufferTotalBytes;
                    run.simulation.producer_metric(run.existing(it)?, other)?;
                    &it
                }));
                all
            }
            Self::JavaTopic => {
                client!(
                    ProducerTopicMetric::ALL,
                    |run, metric, Subject::JavaTopic(it, topic)| {
                        run.simulation
                            .topic_metric(run.existing(it)?, topic, *metric)
                    }
                )
            }
            Self::JavaNode => client!(
                ProducerNodeMetric::ALL,
                |run, metric, Subject::JavaNode(it, node)| {
                    run.simulation.node_metric(run.existing(it)?, node, *metric)
                }
            ),
            Self::Rdkafka => client!(
                RdkafkaMetric::all(),
                |run, metric, Subject::Rdkafka(it, _)| {
                    run.statistic(it, RdkafkaFigure::Client(metric))
                }
            ),
            Self::RdkafkaTopic => client!(RdkafkaTopicMetric::all(), |run,
                                                                      metric,
                                                                      Subject::Rdkafka(
                it,
                Statistics::Topic(topic),
            )| {
                run.statistic(it, RdkafkaFigure::Topic(topic, metric))
            }),
            Self::RdkafkaBroker => client!(RdkafkaBrokerMetric::all(), |run,
                                                                        metric,
                                                                        Subject::Rdkafka(
                it,
                Statistics::Broker(broker),
            )| {
                run.statistic(it, RdkafkaFigure::Broker(broker, metric))
            }),
            Self::RdkafkaPartition => client!(RdkafkaPartitionMetric::all(), |run,
                                                                              metric,
                                                                              Subject::Rdkafka(
                it,
                Statistics::Partition(name),
            )| {
                run.statistic(it, RdkafkaFigure::Partition(name, metric))
            }),
        }
    }
}

fn joined<T>(tables: [T; 2], define: impl Fn(T) -> Vec<Definition>) -> Vec<Definition> {
    tables.into_iter().flat_map(define).collect()
}
