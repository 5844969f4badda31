//! The metric registry: one entry per metric, with its name, unit, description, reader and
//! Prometheus name.
//!
//! To add a metric, add an entry to a table in one of the submodules. Paths, wildcards,
//! expectations, alerts, exports and `kdrill metrics` follow from it.
//!
//! If code refers to a metric, begin its entry with a variant's name. Read a JMX metric with
//! `gauge` or `count` and its name, from which every naming profile derives its series.

/// Declares a table of metrics whose readers take a `$view`. An entry is
/// `NAME UNIT DESCRIPTION => READER;`, and `needs` with a [`Needs`] can follow its unit.
///
/// An entry that the code refers to begins with its variant in the table's `enum`. That table must
/// be the first of its scope, because the discriminant is the metric's index.
macro_rules! table {
    ($table:ident: $view:ty;
        $(#[$doc:meta])+ enum $type:ident;
        $($($variant:ident)? $name:literal $unit:ident $(needs $needs:ident)?
            $help:literal => $reader:expr;)+
    ) => {
        table! { $table: $view; $($name $unit $(needs $needs)? $help => $reader;)+ }

        $(#[$doc])+
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum $type {
            $($(#[doc = concat!($help)] $variant = super::position($table, $name),)?)+
        }
    };
    ($table:ident: $view:ty;
        $($name:literal $unit:ident $(needs $needs:ident)? $help:literal => $reader:expr;)+
    ) => {
        pub(super) const $table: &[super::Entry<$view>] = &[$(super::Entry {
            about: ($name, super::MetricUnit::$unit, $help),
            needs: [$(super::Needs::$needs,)? super::Needs::Nothing][0],
            reader: $reader,
        },)+];
    };
}

pub(super) mod cluster;
pub(crate) mod consumer;
mod exporter;
mod ledger;
pub(super) mod producer;
mod scope;
mod server;
mod transaction;

use std::sync::LazyLock;

use strum::VariantArray;

use super::latency::windowed::Percentile;
use super::reading::Reading;
use super::subject::Subject;
use crate::kafka::metric_name::{MetricKind, MetricUnit};
use crate::sim::Simulation;
use crate::sim::config::Config;
use crate::sim::ids::BrokerIndex;
use crate::sim::time::SimSpan;

pub(crate) use scope::Scope;

/// Definitions by scope.
static REGISTRY: LazyLock<Vec<Vec<Definition>>> =
    LazyLock::new(|| Scope::VARIANTS.iter().map(|scope| scope.build()).collect());

/// One metric of one subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Metric {
    pub(crate) subject: Subject,
    pub(crate) scope: Scope,
    /// Position among the definitions of the scope.
    pub(super) index: usize,
}

impl Metric {
    pub(crate) fn definition(self) -> &'static Definition {
        &self.scope.definitions()[self.index]
    }

    /// Whether the value needs only one reading, not an interval.
    pub(crate) fn is_instant(self) -> bool {
        self.definition().is_instant()
    }

    /// The full path, such as `producer.trips.record-send-rate`.
    pub(crate) fn path(self, config: &Config) -> String {
        let subject = self.subject.segments(config).join(".");
        format!("{subject}.{}", self.definition().name)
    }

    /// The Prometheus labels in kdrill's own naming profile.
    pub(crate) fn labels(self, config: &Config) -> Vec<(&'static str, String)> {
        let mut labels = self.subject.labels(config);
        let definition = self.definition();
        match (definition.origin, labels.as_mut_slice()) {
            (Origin::KafkaExporter(_), [(name @ "group", _), ..]) => *name = "consumergroup",
            (Origin::KafkaExporter(_), [("broker", id)]) => {
                labels = vec![("address", format!("broker-{id}:9092")), ("id", id.clone())];
            }
            _ => {}
        }
        let fixed = definition.labels.iter();
        labels.extend(fixed.map(|&(name, value)| (name, value.to_owned())));
        labels
    }

    /// The broker that must be serving for this metric to be exported. A path such as
    /// `broker.N.LeaderCount` still has a value while the broker is down.
    pub(crate) fn exporting_broker(self) -> Option<BrokerIndex> {
        match self.subject {
            Subject::Broker(it) if self.definition().is_served => Some(it),
            _ => None,
        }
    }

    /// [`Metric::read`], unless the broker that would export it does not serve.
    pub(crate) fn read_exported(self, reading: &Reading<'_>) -> Option<f64> {
        self.read(reading)
            .filter(|_| self.is_exported(reading.simulation))
    }

    pub(crate) fn is_exported(self, simulation: &Simulation) -> bool {
        self.exporting_broker()
            .is_none_or(|it| simulation.is_serving(it))
    }

    /// The reader's current value, before any [`Derivation`].
    pub(crate) fn read(self, reading: &Reading<'_>) -> Option<f64> {
        let simulation = reading.simulation;
        let config = reading.simulation.config();
        let real = simulation.external_producer();
        if self.subject.background(simulation).is_some()
            || real.is_some_and(|it| {
                self.needs_client(it, config) || self.needs_real_member(simulation)
            })
        {
            return None;
        }
        (self.definition().read)(reading, self.subject)
    }
}

/// Whether a mean over the run describes the metric of this name in a producer's report. A counter
/// has no useful mean, and neither has a client's rate, whose window fills for 30 s.
pub(crate) fn has_useful_mean(name: &str) -> bool {
    use Scope::{Java, Producer, Rdkafka, RdkafkaBroker, RdkafkaTopic};
    // The name of a broker's or topic's statistic begins with that object.
    let is_named = |it: &&Definition| {
        let object = name.strip_suffix(it.name);
        object.is_some_and(|it| it.is_empty() || it.ends_with('.'))
    };
    let scopes = [Java, Producer, Rdkafka, RdkafkaBroker, RdkafkaTopic];
    let definition = scopes.iter().flat_map(|it| it.definitions()).find(is_named);
    let kind = definition.and_then(|it| it.kind);
    !matches!(kind, Some(MetricKind::Total | MetricKind::Rate))
}

/// Name, unit and description.
type About = (&'static str, MetricUnit, &'static str);
type Read<V> = fn(&Reading<'_>, &V) -> Option<f64>;
type ReadSubject = dyn Fn(&Reading<'_>, Subject) -> Option<f64> + Send + Sync;

/// The registry entry of one metric.
pub(crate) struct Definition {
    pub(crate) name: &'static str,
    pub(crate) unit: MetricUnit,
    /// Declared for the metrics of clients, and for the counters of producers.
    pub(crate) kind: Option<MetricKind>,
    /// Whether it is a broker's count, or the position or size of a log.
    grows: bool,
    pub(crate) description: &'static str,
    pub(crate) prometheus: String,
    /// Labels that distinguish it from other metrics with the same Prometheus name.
    pub(crate) labels: Vec<(&'static str, &'static str)>,
    pub(crate) origin: Origin,
    /// Whether `/metrics` serves it even if it is not sampled.
    pub(crate) is_served: bool,
    pub(crate) needs: Needs,
    pub(crate) percentile: Option<Percentile>,
    pub(super) derivation: Derivation,
    read: Box<ReadSubject>,
}

impl Definition {
    /// A metric with the defaults of its scope.
    fn new(
        scope: Scope,
        (name, unit, description): About,
        read: impl Fn(&Reading<'_>, Subject) -> Option<f64> + Send + Sync + 'static,
    ) -> Self {
        Self {
            name,
            unit,
            kind: None,
            grows: false,
            description,
            prometheus: scope.prometheus_name(name),
            labels: Vec::new(),
            origin: Origin::Other,
            is_served: scope.is_served(),
            needs: Needs::Nothing,
            percentile: None,
            derivation: Derivation::None,
            read: Box::new(read),
        }
    }

    /// Also takes the Prometheus name from `origin`.
    fn with_origin(self, origin: Origin) -> Self {
        let prometheus = match origin {
            Origin::Bean(bean, attribute) => attribute.suffixed(bean).to_lowercase(),
            Origin::KafkaExporter(name) => name.to_owned(),
            Origin::Other => self.prometheus,
        };
        Self {
            prometheus,
            origin,
            ..self
        }
    }

    /// Whether the value needs only one reading, and so no sampling.
    pub(crate) fn is_instant(&self) -> bool {
        self.derivation == Derivation::None
    }
}

/// What a metric of a topic, a group or the ledger needs beyond the state of the brokers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Needs {
    Nothing,
    /// The state of the producers' clients.
    Producers,
    /// The key of each record, which only simulated producers and a record history provide.
    KeyHistory,
    /// The state of the clients in the group.
    Members,
}

/// Where a real cluster's monitoring gets a metric from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// An attribute of a broker's or controller's `MBean`, `DOMAIN_TYPE_NAME` without `kafka.`.
    Bean(&'static str, Attribute),
    /// The series of `kafka_exporter` with this name.
    KafkaExporter(&'static str),
    /// A client, or only the simulator.
    Other,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Attribute {
    Value,
    Count,
    MeanRate,
    OneMinuteRate,
    Percentile,
}

impl Attribute {
    /// The name under the JMX exporter's example rules for Kafka, which Strimzi uses.
    pub(crate) fn suffixed(self, bean: &str) -> String {
        let without = |suffix| bean.strip_suffix(suffix).unwrap_or(bean);
        match self {
            Self::Value | Self::Percentile => format!("kafka_{bean}"),
            Self::Count if bean.ends_with("PerSec") => format!("kafka_{}_total", without("PerSec")),
            Self::Count => format!("kafka_{bean}_count_total"),
            Self::MeanRate => format!("kafka_{}_percent", without("Percent")),
            // Those rules leave it out; this is the name in Confluent's.
            Self::OneMinuteRate => format!("kafka_{bean}_total"),
        }
    }
}

/// How a sample is computed from the reader's values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Derivation {
    None,
    /// The increase of a counter per second, over the last second.
    PerSecond,
    /// The increase of a time in ns since the previous sample, as a share of all threads' time.
    ThreadShare,
}

/// A row of a `table!`.
struct Entry<V> {
    about: About,
    needs: Needs,
    reader: Reader<V>,
}

/// The index of the entry with this name.
const fn position<V>(table: &[Entry<V>], name: &str) -> isize {
    let mut index = 0;
    while !is_equal(table[index].about.0.as_bytes(), name.as_bytes()) {
        index += 1;
    }
    index.cast_signed()
}

/// `==`, which constants cannot use.
const fn is_equal(one: &[u8], other: &[u8]) -> bool {
    match (one, other) {
        ([a, one @ ..], [b, other @ ..]) => *a == *b && is_equal(one, other),
        _ => one.is_empty() && other.is_empty(),
    }
}

/// How an entry is read and exported.
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
struct Reader<V> {
    read: Read<V>,
    kind: Option<MetricKind>,
    grows: bool,
    percentile: Option<Percentile>,
    derivation: Derivation,
    origin: Origin,
    /// Whether its Prometheus name is its scope's default, whatever its origin.
    is_renamed: bool,
    prometheus: Option<&'static str>,
    is_served: bool,
}

const fn value<V>(read: Read<V>) -> Reader<V> {
    derived(Derivation::None, read)
}

/// A counter.
const fn total<V>(read: Read<V>) -> Reader<V> {
    Reader {
        kind: Some(MetricKind::Total),
        ..value(read)
    }
}

/// For a metric that healthy traffic keeps raising.
const fn growing<V>(mut reader: Reader<V>) -> Reader<V> {
    reader.grows = true;
    reader
}

/// The metric is the rate of the counter that `read` returns.
const fn rate<V>(read: Read<V>) -> Reader<V> {
    derived(Derivation::PerSecond, read)
}

const fn derived<V>(derivation: Derivation, read: Read<V>) -> Reader<V> {
    Reader {
        read,
        kind: None,
        grows: false,
        percentile: None,
        derivation,
        origin: Origin::Other,
        is_renamed: false,
        prometheus: None,
        is_served: false,
    }
}

/// Like [`value`], and always served at `/metrics`.
const fn served<V>(read: Read<V>) -> Reader<V> {
    Reader {
        is_served: true,
        ..value(read)
    }
}

/// Like [`served`], under the JMX exporter's name for a broker metric.
const fn jmx<V>(prometheus: &'static str, read: Read<V>) -> Reader<V> {
    Reader {
        prometheus: Some(prometheus),
        ..served(read)
    }
}

const fn attribute<V>(bean: &'static str, attribute: Attribute, read: Read<V>) -> Reader<V> {
    Reader {
        origin: Origin::Bean(bean, attribute),
        ..value(read)
    }
}

/// The `Value` of an `MBean`.
const fn gauge<V>(bean: &'static str, read: Read<V>) -> Reader<V> {
    attribute(bean, Attribute::Value, read)
}

/// The `Count` of an `MBean`.
const fn count<V>(bean: &'static str, read: Read<V>) -> Reader<V> {
    growing(attribute(bean, Attribute::Count, read))
}

/// Like [`gauge`], and always served at `/metrics`.
const fn served_gauge<V>(bean: &'static str, read: Read<V>) -> Reader<V> {
    Reader {
        is_served: true,
        ..gauge(bean, read)
    }
}

/// Like [`gauge`], but with the scope's default name in kdrill's own profile, where another metric
/// has the `MBean`'s name.
const fn renamed<V>(bean: &'static str, read: Read<V>) -> Reader<V> {
    Reader {
        is_renamed: true,
        ..gauge(bean, read)
    }
}

/// A series of `kafka_exporter`.
const fn exported<V>(name: &'static str, read: Read<V>) -> Reader<V> {
    Reader {
        origin: Origin::KafkaExporter(name),
        ..value(read)
    }
}

/// The definitions of a table. `call` finds the subject's view and passes it to a reader.
fn define<V: 'static>(
    scope: Scope,
    table: &[Entry<V>],
    call: impl Fn(Read<V>, &Reading<'_>, Subject) -> Option<f64> + Copy + Send + Sync + 'static,
) -> Vec<Definition> {
    let define = |entry: &Entry<V>| {
        let Reader {
            read,
            kind,
            grows,
            percentile,
            derivation,
            origin,
            is_renamed,
            prometheus,
            is_served,
        } = entry.reader;
        let mut default = Definition::new(scope, entry.about, move |run, it| call(read, run, it));
        if !is_renamed {
            default = default.with_origin(origin);
        }
        Definition {
            prometheus: prometheus.map_or(default.prometheus, str::to_owned),
            origin,
            is_served: is_served || default.is_served,
            needs: entry.needs,
            kind,
            grows,
            percentile,
            derivation,
            ..default
        }
    };
    table.iter().map(define).collect()
}

fn millis(span: SimSpan) -> f64 {
    span.as_nanos() as f64 / 1e6
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn prometheus_names_are_unique_within_a_scope() {
        for scope in Scope::VARIANTS {
            let mut names = BTreeSet::new();
            for definition in scope.definitions() {
                let series = (&definition.prometheus, &definition.labels);
                assert!(names.insert(series), "{}", definition.name);
            }
        }
    }
}
