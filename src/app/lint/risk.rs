//! The kinds of risk to data, and the settings that decide them.

use clap::ValueEnum;
use serde::Serialize;

use crate::import::config::Imported;
use crate::kafka::config::catalog::Component;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ValueEnum, strum::IntoStaticStr)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub(super) enum Risk {
    /// Without acks=all, an acknowledged record can be lost.
    Loss,
    /// Without idempotence, a retry can duplicate or reorder records.
    Duplicates,
    /// The retries run out before the delivery timeout.
    Retries,
    /// Records expire before a crashed broker is replaced.
    Timeout,
    /// A send fails instead of waiting for metadata or memory.
    Blocking,
    /// Records exceed a size limit.
    Size,
}

impl Risk {
    /// The Java names of the settings that decide it, its own setting first.
    const fn keys(self) -> &'static [&'static str] {
        match self {
            // A client that does not give `acks` can derive it from idempotence, and the reverse.
            Self::Loss => &["acks", "enable.idempotence"],
            Self::Duplicates => &["enable.idempotence", "acks"],
            Self::Retries => &["retries"],
            Self::Timeout => &["delivery.timeout.ms"],
            Self::Blocking => &["max.block.ms"],
            Self::Size => &[],
        }
    }

    /// Whether a value of `key` can bring this risk about.
    pub(super) fn depends_on(self, key: &str) -> bool {
        let others: &[&str] = match self {
            // These can turn the Java client's idempotence off.
            Self::Duplicates => &["acks", "retries", "max.in.flight.requests.per.connection"],
            _ => &[],
        };
        let mut keys = self.keys().first().into_iter().chain(others);
        keys.any(|it| is_same(it, key))
    }

    /// Whether it may come only from a default that stands in for an unresolved value.
    pub(super) fn is_open(self, file: &Imported) -> bool {
        let is_given = |key: &&str| {
            let mut given = file.settings.iter().filter(|it| it.entry.is_some());
            given.any(|it| is_same(key, &it.key))
        };
        let is_unresolved = |key: &&str| file.unknown.iter().any(|it| is_same(key, it));
        !self.keys().first().is_some_and(is_given) && self.keys().iter().any(is_unresolved)
    }
}

/// librdkafka has several names for most of these keys.
fn is_same(java_name: &str, key: &str) -> bool {
    let property = |name| Component::Librdkafka.find(name).map(|it| it.name);
    java_name == key || property(key).is_some_and(|it| property(java_name) == Some(it))
}
