//! Validates a scenario's broker and client versions. A version older than the oldest simulated one
//! runs as that one, with a note.

use crate::kafka::rdkafka_version::RdkafkaVersion;
use crate::kafka::version::KafkaVersion;
use crate::scenario::problem::{Diagnostics, Problem};
use crate::scenario::read::Fields;
use crate::scenario::tree::Span;

use super::World;

/// Sets the brokers' version and the default version of Java clients.
pub(super) fn brokers(world: &mut World<'_>, scenario: &Fields<'_>) {
    let asked = world.kafka;
    let span = scenario.span_of("kafka");
    let oldest = KafkaVersion::OLDEST_BROKER;
    let newest = KafkaVersion::NEWEST;
    world.java = asked.max(KafkaVersion::OLDEST_CLIENT);
    if asked < oldest {
        world.kafka = oldest;
        let note = Problem::new(format!(
            "broker version {asked} is not simulated; using {oldest} in KRaft mode"
        ));
        let label = format!("Java clients default to {}", world.java);
        world.diagnostics.note(note.at(span, label));
    } else if !asked.is_supported_broker() {
        let problem = Problem::new(format!("unsupported broker version {asked}"));
        world.problem(problem.at(span, format!("expected at most {newest}")));
    }
}

/// Rejects `[cluster]` keys that ask for a feature of newer brokers.
pub(super) fn check_features(world: &mut World<'_>, root: Fields<'_>) {
    let Some(cluster) = root.table("cluster") else {
        return;
    };
    let version_2 = cluster.whole::<u8>("transaction-version") == Some(2);
    let hints = cluster.text("moved-leader") == Some("named");
    for (key, is_asked, what, (major, minor)) in [
        (
            "transaction-version",
            version_2,
            "transaction version 2",
            (4, 0),
        ),
        ("moved-leader", hints, "leader hints", (3, 7)),
    ] {
        if is_asked && !world.kafka.at_least(major, minor) {
            let problem = Problem::new(format!("Kafka {} has no {what}", world.kafka));
            let label = format!("requires {major}.{minor} or later");
            let hint = "remove this key, or raise `kafka` in [scenario]";
            world.problem(problem.at(cluster.span_of(key), label).hint(hint));
        }
    }
}

pub(super) fn nearest_java(
    asked: KafkaVersion,
    span: Option<Span>,
    diagnostics: &mut Diagnostics,
) -> KafkaVersion {
    let oldest = KafkaVersion::OLDEST_CLIENT;
    nearest("Java client", asked, oldest, span, diagnostics)
}

pub(super) fn nearest_rdkafka(
    asked: KafkaVersion,
    span: Option<Span>,
    diagnostics: &mut Diagnostics,
) -> RdkafkaVersion {
    let asked = RdkafkaVersion::new(asked.major, asked.minor, asked.patch);
    let oldest = RdkafkaVersion::OLDEST;
    nearest("librdkafka", asked, oldest, span, diagnostics)
}

fn nearest<V: Ord + std::fmt::Display>(
    what: &str,
    asked: V,
    oldest: V,
    span: Option<Span>,
    diagnostics: &mut Diagnostics,
) -> V {
    if asked < oldest {
        let note = Problem::new(format!("{what} {asked} is not simulated; using {oldest}"));
        diagnostics.note(match span {
            Some(span) => note.at(span, "defaults and behaviour may differ"),
            None => note,
        });
    }
    asked.max(oldest)
}
