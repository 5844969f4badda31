//! Tells whether a file configures a broker, a producer or a consumer. They share many keys, so
//! the exclusive ones decide.

use crate::import::document::Entry;
use crate::kafka::config::catalog::Component;
use crate::text::pattern::is_in;

use super::Imported;
use super::layout::Binding;
use super::names::{self, normalized};

pub(in crate::import) fn is_client_key(key: &str) -> bool {
    [
        Component::Producer,
        Component::Consumer,
        Component::Librdkafka,
    ]
    .iter()
    .any(|it| it.accepts(key))
}

/// How many keys only a broker has.
pub(super) fn broker_keys(entries: &[&Entry]) -> usize {
    let keys = entries.iter().map(|entry| normalized(&entry.key));
    keys.filter(|key| {
        let key = ["spec.kafka.config.", "kafka.cfg.", "kafka."]
            .iter()
            .find_map(|prefix| key.strip_prefix(prefix))
            .unwrap_or(key);
        !matches!(key, "port" | "host.name" | "log.dir")
            && Component::Broker.find(key).is_some()
            && !is_client_key(key)
    })
    .count()
}

/// Whether the entries configure `role`.
pub(super) fn configures(role: Component, entries: &[&Entry], bindings: &[Binding<'_>]) -> bool {
    if role == Component::Broker {
        return broker_keys(entries) > 0 || bindings.iter().all(|it| role.accepts(it.key));
    }
    let is_known = |key: &str| {
        role.accepts(key)
            || key == names::CONNECTOR
            || (role == Component::Producer && Component::Librdkafka.accepts(key))
    };
    let known = || bindings.iter().filter(|it| is_known(it.key));
    let own = known().filter(|it| !Component::Broker.accepts(it.key));
    // A few stray keys do not make a broker's file a client's.
    let has_id = entries
        .iter()
        .any(|it| is_in(&normalized(&it.key), "broker.id node.id"));
    let broker_keys_max = match own.count() {
        0 => 1,
        _ if has_id => 2,
        own => 2 * own,
    };
    known().next().is_some() && broker_keys(entries) <= broker_keys_max
}

impl Imported {
    /// Whether it has several keys that only a consumer reads, and none of a producer's.
    pub(crate) fn is_for_consumer(&self) -> bool {
        let only_of = |own: Component, other: Component| {
            let keys = self.settings.iter().map(|it| it.key.as_str());
            keys.filter(|it| own.accepts(it) && !other.accepts(it))
                .count()
        };
        only_of(Component::Consumer, Component::Producer) >= 2
            && only_of(Component::Producer, Component::Consumer) == 0
    }
}
