//! The metric registry: one entry per metric, with its name, unit, description, reader and
//! Prometheus name.
//!
//! To add a metric, add an entry to the `added` block of a table in one of the submodules. Paths,
//! wildcards, expectations, alerts, exports, `kdrill metrics` and the reference follow from it.

/// Declares a table of metrics whose readers take a `$view`. An entry is
/// `NAME UNIT DESCRIPTION => READER;`. The `released` block also declares a public, exhaustive
/// enum, so it never changes.
macro_rules! table {
    ($table:ident: $view:ty;
        $($(#[$doc:meta])* released $type:ident {
            $($variant:ident $name:literal $unit:ident $help:literal => $reader:expr;)+
        })?
        added { $($new_name:literal $new_unit:ident $new_help:literal => $new_reader:expr;)* }
    ) => {
        pub(super) const $table: &[super::Entry<$view>] = &[
            $($(super::Entry {
                about: ($name, super::MetricUnit::$unit, $help),
                is_released: true,
                reader: $reader,
            },)+)?
            $(super::Entry {
                about: ($new_name, super::MetricUnit::$new_unit, $new_help),
                is_released: false,
                reader: $new_reader,
            },)*
        ];

        $(
            $(#[$doc])*
            #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
            pub enum $type {
                $(#[doc = concat!("`", $name, "`: ", $help)] $variant,)+
            }

            impl $type {
                /// Every variant, in declaration order.
                pub const ALL: &[Self] = &[$(Self::$variant,)+];

                /// The last part of the metric's path.
                pub const fn name(self) -> &'static str {
                    match self { $(Self::$variant => $name,)+ }
                }

                /// The variant with this name.
                pub fn from_name(name: &str) -> Option<Self> {
                    Self::ALL.iter().copied().find(|metric| metric.name() == name)
                }
            }
        )?
    };
}

pub(super) mod cluster;
pub(super) mod consumer;
mod ledger;
pub(super) mod producer;
mod scope;
mod transaction;

use std::sync::LazyLock;

use strum::VariantArray;

use super::reading::Reading;
use super::subject::Subject;
use crate::kafka::metric_name::MetricUnit;
use crate::sim::config::Config;
use crate::sim::time::SimSpan;

pub(crate) use scope::Scope;

/// Definitions by scope. Within a scope, the released ones come first, in the order of their enum.
static REGISTRY: LazyLock<Vec<Vec<Definition>>> =
    LazyLock::new(|| Scope::VARIANTS.iter().map(|scope| scope.build()).collect());

/// One metric of one subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct MetricId {
    pub(crate) subject: Subject,
    pub(crate) scope: Scope,
    /// Position among the definitions of the scope.
    pub(super) index: usize,
}

impl MetricId {
    pub(crate) fn definition(self) -> &'static Definition {
        &self.scope.definitions()[self.index]
    }

    /// The full path, such as `producer.trips.record-send-rate`.
    pub(crate) fn path(self, config: &Config) -> String {
        let subject = self.subject.segments(config).join(".");
        format!("{subject}.{}", self.definition().name)
    }

    /// The reader's current value, before any [`Derivation`].
    pub(crate) fn read(self, reading: &Reading<'_>) -> Option<f64> {
        (self.definition().read)(reading, self.subject)
    }
}

/// Name, unit and description.
type About = (&'static str, MetricUnit, &'static str);
type Read<V> = fn(&Reading<'_>, &V) -> Option<f64>;
type ReadSubject = dyn Fn(&Reading<'_>, Subject) -> Option<f64> + Send + Sync;

/// Everything about one metric.
pub(crate) struct Definition {
    pub(crate) name: &'static str,
    pub(crate) unit: MetricUnit,
    pub(crate) description: &'static str,
    pub(crate) prometheus: String,
    /// Whether `/metrics` serves it even if it is not sampled.
    pub(crate) is_served: bool,
    /// Whether [`super::metric::Metric`] can name it.
    pub(crate) is_released: bool,
    pub(super) derivation: Derivation,
    read: Box<ReadSubject>,
}

impl Definition {
    /// A released metric with the defaults of its scope.
    fn new(
        scope: Scope,
        (name, unit, description): About,
        read: impl Fn(&Reading<'_>, Subject) -> Option<f64> + Send + Sync + 'static,
    ) -> Self {
        Self {
            name,
            unit,
            description,
            prometheus: scope.prometheus_name(name),
            is_served: scope.is_served(),
            is_released: true,
            derivation: Derivation::None,
            read: Box::new(read),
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
    is_released: bool,
    reader: Reader<V>,
}

/// How an entry is read and exported.
struct Reader<V> {
    read: Read<V>,
    derivation: Derivation,
    prometheus: Option<&'static str>,
    is_served: bool,
}

/// The metric is what `read` returns.
const fn value<V>(read: Read<V>) -> Reader<V> {
    derived(Derivation::None, read)
}

/// The metric is the rate of the counter that `read` returns.
const fn rate<V>(read: Read<V>) -> Reader<V> {
    derived(Derivation::PerSecond, read)
}

const fn derived<V>(derivation: Derivation, read: Read<V>) -> Reader<V> {
    Reader {
        read,
        derivation,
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

/// The definitions of a table. `call` finds the subject's view and passes it to a reader.
fn define<V: 'static>(
    scope: Scope,
    table: &[Entry<V>],
    call: impl Fn(Read<V>, &Reading<'_>, Subject) -> Option<f64> + Copy + Send + Sync + 'static,
) -> Vec<Definition> {
    let define = |entry: &Entry<V>| {
        let Reader {
            read,
            derivation,
            prometheus,
            is_served,
        } = entry.reader;
        let default = Definition::new(scope, entry.about, move |run, it| call(read, run, it));
        Definition {
            prometheus: prometheus.map_or(default.prometheus, str::to_owned),
            is_served: is_served || default.is_served,
            is_released: entry.is_released,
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
                assert!(names.insert(&definition.prometheus), "{}", definition.name);
            }
        }
    }
}
