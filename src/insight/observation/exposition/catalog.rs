//! The Prometheus series names and labels of each naming profile (kdrill, Strimzi, JMX exporter,
//! Wikimedia), derived from the metric registry.

use std::sync::LazyLock;

use strum::VariantArray;

use super::Profile;
use crate::compact::Sort;
use crate::insight::observation::metrics::Metric;
use crate::insight::observation::metrics::registry::{Attribute, Definition, Origin, Scope};
use crate::insight::observation::metrics::subject::Subject;
use crate::sim::config::Config;

/// Registry metrics that other exporters have too: role, scope, registry name and series name.
type Alias = (Role, Scope, &'static str, &'static str);

const DISK_SIZE: &str = "kdrill-disk-size-bytes";
const DISK_FREE: &str = "kdrill-disk-free-bytes";
const KUBELET: [Alias; 3] = [
    disk(DISK_SIZE, "kubelet_volume_stats_capacity_bytes"),
    disk(DISK_FREE, "kubelet_volume_stats_available_bytes"),
    disk("kdrill-disk-used-bytes", "kubelet_volume_stats_used_bytes"),
];
const NODE_EXPORTER: [Alias; 4] = [
    disk(DISK_SIZE, "node_filesystem_size_bytes"),
    disk(DISK_FREE, "node_filesystem_avail_bytes"),
    disk(
        "kdrill-disk-busy-seconds",
        "node_disk_io_time_seconds_total",
    ),
    disk("kdrill-bytes-appended", "node_disk_written_bytes_total"),
];
const HEAP_USED: &str = "kdrill-heap-used-bytes";
const HEAP_SIZE: &str = "kdrill-heap-size-bytes";
/// The JMX exporter's names from version 1.0, and before it.
const JVM: [Alias; 4] = [
    (
        Role::Server,
        Scope::Broker,
        HEAP_USED,
        "jvm_memory_used_bytes",
    ),
    (
        Role::Server,
        Scope::Broker,
        HEAP_SIZE,
        "jvm_memory_max_bytes",
    ),
    (
        Role::Server,
        Scope::Broker,
        HEAP_USED,
        "jvm_memory_bytes_used",
    ),
    (
        Role::Server,
        Scope::Broker,
        HEAP_SIZE,
        "jvm_memory_bytes_max",
    ),
];
const BURROW: [Alias; 2] = [
    (
        Role::Burrow,
        Scope::Partition,
        "current_offset",
        "kafka_burrow_topic_partition_offset",
    ),
    (
        Role::Burrow,
        Scope::GroupPartition,
        "current_offset",
        "kafka_burrow_partition_current_offset",
    ),
];
/// The exporter rules of Confluent for Kubernetes give this name to the ordinary handlers' idle
/// share. Only brokers with `ZooKeeper` had a control plane pool of their own.
const CONTROL_PLANE_IDLE: Alias = (
    Role::Server,
    Scope::Broker,
    "RequestHandlerAvgIdlePercent.OneMinuteRate",
    "kafka_server_kafkarequesthandlerpool_controlplanerequesthandleravgidlepercent",
);
/// Metadata responses list the unfenced brokers.
const BROKERS: Alias = (
    Role::KafkaExporter,
    Scope::Controller,
    "ActiveBrokerCount",
    "kafka_brokers",
);

const fn disk(name: &'static str, series: &'static str) -> Alias {
    (Role::Disk, Scope::Broker, name, series)
}

/// The kind of process that reports a family.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Role {
    /// Brokers and controllers.
    Server,
    Producer,
    Consumer,
    KafkaExporter,
    Burrow,
    /// The kubelet or the node exporter.
    Disk,
    /// kdrill itself, for metrics that no real process has.
    Simulator,
}

/// The `TYPE` of a family.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Gauge,
    Counter,
    Untyped,
}

/// One registry metric under one series name.
#[derive(Debug)]
pub(crate) struct Family {
    pub(crate) name: String,
    pub(crate) kind: Kind,
    pub(crate) role: Role,
    pub(crate) scope: Scope,
    index: usize,
}

impl Family {
    pub(crate) fn metric(&self, subject: Subject) -> Metric {
        self.scope.metric(subject, self.index)
    }

    pub(crate) fn definition(&self) -> &'static Definition {
        &self.scope.definitions()[self.index]
    }

    /// The labels of one series, without those of its target.
    pub(crate) fn labels(
        &self,
        profile: Profile,
        subject: Subject,
        config: &Config,
    ) -> Vec<(&'static str, String)> {
        let mut labels = self.metric(subject).labels(config);
        if profile == Profile::Kdrill {
            return labels;
        }
        labels.retain(|(name, _)| match self.role {
            Role::Server | Role::Disk => *name != "broker",
            Role::Producer | Role::Consumer => !["client_id", "producer", "member"].contains(name),
            Role::KafkaExporter | Role::Burrow | Role::Simulator => true,
        });
        for (name, _) in &mut labels {
            match *name {
                "clientId" if profile == Profile::Jmx => *name = "clientid",
                "consumergroup" if self.role == Role::Burrow => *name = "group",
                _ => {}
            }
        }
        match self.scope {
            Scope::Java | Scope::JavaTopic | Scope::JavaNode => {
                labels.push(("client_type", "producer".to_owned()));
            }
            Scope::Broker if matches!(self.definition().name, HEAP_USED | HEAP_SIZE) => {
                labels.push(("area", "heap".to_owned()));
            }
            Scope::Member => labels.push(("client_type", "consumer".to_owned())),
            _ => {}
        }
        labels
    }
}

impl Profile {
    /// The profile's families, ordered by role and scope.
    pub(crate) fn catalog(self) -> &'static [Family] {
        static ALL: LazyLock<Vec<Vec<Family>>> =
            LazyLock::new(|| Profile::VARIANTS.iter().map(|it| it.build()).collect());
        &ALL[self as usize]
    }

    /// The families that real processes report.
    pub(crate) fn real_families(self) -> Vec<&'static Family> {
        let all = self.catalog().iter();
        all.filter(|it| it.role != Role::Simulator).collect()
    }

    /// The series names that `other` lacks, each with its name for the same metric.
    pub(crate) fn renamed_in(self, other: Self) -> Vec<(String, String)> {
        let renamed = |family: &Family| {
            let same = other.catalog().iter();
            let mut same = same.filter(|it| {
                (it.role, it.scope, it.index) == (family.role, family.scope, family.index)
            });
            let first = same.next()?;
            let is_shared = first.name == family.name || same.any(|it| it.name == family.name);
            (!is_shared).then(|| (family.name.clone(), first.name.clone()))
        };
        self.catalog().iter().filter_map(renamed).collect()
    }

    fn build(self) -> Vec<Family> {
        let mut aliases = vec![BROKERS];
        match self {
            Self::Kdrill => {}
            Self::Strimzi => aliases.extend(KUBELET),
            Self::Jmx | Self::Wikimedia => aliases.extend(NODE_EXPORTER.into_iter().chain(BURROW)),
        }
        aliases.extend((self == Self::Jmx).then_some(CONTROL_PLANE_IDLE));
        aliases.extend(JVM.into_iter().filter(|_| self != Self::Kdrill));
        let mut families = Vec::new();
        for &scope in Scope::VARIANTS {
            for (index, definition) in scope.definitions().iter().enumerate() {
                let mut add = |role, (name, kind)| {
                    families.push(Family {
                        name,
                        kind,
                        role,
                        scope,
                        index,
                    });
                };
                if let Some(role) = self
                    .role(scope, definition)
                    .filter(|_| definition.is_instant())
                {
                    self.names(role, definition).for_each(|it| add(role, it));
                }
                for alias in aliases
                    .iter()
                    .filter(|it| (it.1, it.2) == (scope, definition.name))
                {
                    let is_counter = alias.3.ends_with("_total");
                    let kind = if is_counter {
                        Kind::Counter
                    } else {
                        Kind::Gauge
                    };
                    add(alias.0, (alias.3.to_owned(), kind));
                }
            }
        }
        families.stable_sort_by_key(|it| (it.role, it.scope));
        families
    }

    /// The process that reports a metric; `None` if another metric has its name in this profile.
    pub(crate) fn role(self, scope: Scope, definition: &Definition) -> Option<Role> {
        let is_simulator_metric = definition.prometheus.starts_with(super::SIMULATOR_PREFIX);
        Some(match (scope, definition.origin) {
            (_, Origin::Bean(..)) => Role::Server,
            (_, Origin::KafkaExporter(_)) => Role::KafkaExporter,
            (Scope::GroupClient, _) => return None,
            (Scope::Member, _) => Role::Consumer,
            _ if is_simulator_metric => Role::Simulator,
            // The controller's view of leaders and partitions stands in for the brokers' own.
            (Scope::Broker | Scope::Partition, _) if self != Self::Kdrill => return None,
            (Scope::Broker, _) => Role::Server,
            (Scope::Partition, _) => Role::Simulator,
            _ => Role::Producer,
        })
    }

    fn names(self, role: Role, definition: &Definition) -> impl Iterator<Item = (String, Kind)> {
        let kdrill_name = &definition.prometheus;
        let name = match definition.origin {
            Origin::Bean(bean, attribute) => self.bean_name(bean, attribute, kdrill_name),
            Origin::KafkaExporter(_) | Origin::Other => Some((kdrill_name.clone(), Kind::Gauge)),
        };
        // From version 1.0 the JMX exporter removes `_total` from the name of a gauge.
        let is_client = matches!(role, Role::Producer | Role::Consumer);
        let is_cut = self == Self::Jmx && is_client && kdrill_name.starts_with("kafka_");
        let cut = kdrill_name.strip_suffix("_total").filter(|_| is_cut);
        name.into_iter()
            .chain(cut.map(|it| (it.to_owned(), Kind::Gauge)))
    }

    fn bean_name(
        self,
        bean: &str,
        attribute: Attribute,
        kdrill_name: &str,
    ) -> Option<(String, Kind)> {
        let suffixed = attribute.suffixed(bean);
        let kind = match attribute {
            Attribute::Count => Kind::Counter,
            _ => Kind::Gauge,
        };
        Some(match (self, attribute) {
            (Self::Kdrill, _) => (kdrill_name.to_owned(), Kind::Gauge),
            (Self::Jmx, Attribute::MeanRate)
            | (Self::Strimzi | Self::Wikimedia, Attribute::OneMinuteRate) => return None,
            (Self::Strimzi, _) | (Self::Jmx, Attribute::OneMinuteRate) => {
                (suffixed.to_lowercase(), kind)
            }
            (Self::Wikimedia, _) => (suffixed.replace("kafka_log_Log_", "kafka_log_"), kind),
            (Self::Jmx, _) => {
                // Confluent's rules give a type only to the metrics of a partition.
                let is_typed = bean.starts_with("cluster_") || bean.starts_with("log_Log_");
                let kind = if is_typed { kind } else { Kind::Untyped };
                (format!("kafka_{bean}").to_lowercase(), kind)
            }
        })
    }
}
