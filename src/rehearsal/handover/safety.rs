//! Whether a value protects records and access better or worse than the healthy one.

use std::cmp::Ordering;

use super::effects::Effect;
use super::state::State;
use crate::compact::SortedSet;
use crate::kafka::acl::{self, Acl, AclOperation, PatternType, Permission};
use crate::sim::command::property::{Property, PropertyOwner, Value};
use crate::sim::config::{Config, Peer};
use crate::sim::ids::BrokerIndex;

/// `Less` if `value` gives weaker durability than the healthy one; `None` if it has no bearing.
pub(super) fn compare(property: &Property, value: &Value, healthy: &State) -> Option<Ordering> {
    match (property, value, healthy.get(property)) {
        (_, Value::Brokers(now), Value::Brokers(before)) => {
            Some(now.len().cmp(&before.len())).filter(|it| it.is_ne())
        }
        // A default of the brokers is compared with what topics inherit, or else with the least
        // protected topic.
        (
            Property::Setting(PropertyOwner::Cluster | PropertyOwner::Host(Peer::Broker(_)), key),
            _,
            Value::Unset,
        ) => {
            let key = key.trim_start_matches("log.");
            let topics = healthy.properties(healthy).filter(
                |it| matches!(it, Property::Setting(PropertyOwner::Topic(_), own) if own == key),
            );
            let (inherited, own): (Vec<_>, Vec<_>) =
                topics.partition(|it| *healthy.own(it) == Value::Unset);
            let rank_of = |it: &Property| rank(key, healthy.get(it));
            let before = inherited.into_iter().filter_map(rank_of).max();
            let before = before.or(own.into_iter().filter_map(rank_of).min());
            let now = rank(key, value)?;
            Some(before.map_or(
                if now == 0 {
                    Ordering::Less
                } else {
                    Ordering::Greater
                },
                |it| now.cmp(&it),
            ))
            .filter(|it| it.is_ne())
        }
        (Property::Setting(owner, key), _, before) => {
            Some(rank_at(*owner, key, value)?.cmp(&rank_at(*owner, key, before)?))
        }
        _ => None,
    }
}

/// Whether the replicas `now` are in fewer racks than those `before`.
pub(super) fn has_fewer_racks(
    now: &[BrokerIndex],
    before: &[BrokerIndex],
    config: &Config,
) -> bool {
    let racks = |brokers: &[BrokerIndex]| {
        let racks = brokers.iter().map(|it| &config.brokers[it.index()].rack);
        racks.collect::<SortedSet<_>>().len()
    };
    racks(now) < racks(before)
}

/// Whether an effect leaves a property safer than it found it.
pub(super) fn improves(effect: &Effect) -> bool {
    match (&effect.property, &effect.before, &effect.after) {
        (_, Value::Brokers(before), Value::Brokers(after)) => before.len() < after.len(),
        (Property::Setting(owner, key), before @ Value::Text(_), after) => {
            rank_at(*owner, key, before).is_some_and(|it| Some(it) < rank_at(*owner, key, after))
        }
        _ => false,
    }
}

/// [`rank`], for which a broker's setting that is not set has Kafka's default.
fn rank_at(owner: PropertyOwner, key: &str, value: &Value) -> Option<u64> {
    let is_of_brokers = matches!(
        owner,
        PropertyOwner::Cluster | PropertyOwner::Host(Peer::Broker(_))
    );
    if !is_of_brokers {
        return rank(key, value);
    }

    let key = key.trim_start_matches("log.");
    let default = match key {
        _ if *value != Value::Unset => return rank(key, value),
        "transaction.partition.verification.enable" => "true",
        "unclean.leader.election.enable" => "false",
        "min.insync.replicas" => "1",
        "retention.ms" => "604800000",
        "retention.bytes" => "-1",
        _ => return None,
    };
    rank(key, &Value::Text(default.to_owned()))
}

/// Higher is safer.
fn rank(key: &str, value: &Value) -> Option<u64> {
    let Value::Text(text) = value else {
        return None;
    };
    let is = |word: &str| text.eq_ignore_ascii_case(word);
    match key {
        "delivery.timeout.ms" if is("0") => Some(u64::MAX),
        "acks" | "retention.ms" | "retention.bytes" if is("all") || is("-1") => Some(u64::MAX),
        "acks"
        | "retention.ms"
        | "retention.bytes"
        | "delete.retention.ms"
        | "retries"
        | "delivery.timeout.ms"
        | "min.insync.replicas" => text.parse().ok(),
        "enable.idempotence" | "transaction.partition.verification.enable" => {
            Some(is("true").into())
        }
        "unclean.leader.election.enable" => Some(is("false").into()),
        "isolation.level" => Some(is("read_committed").into()),
        _ => None,
    }
}

/// Whether a topic's or broker's setting decides which records are deleted.
pub(super) fn is_cleanup(key: &str) -> bool {
    matches!(
        key.trim_start_matches("log."),
        "retention.ms" | "retention.bytes" | "cleanup.policy"
    )
}

/// Whether two properties are the same, or the limits by age and by size of one retention.
pub(super) fn has_same_effect(one: &Property, other: &Property) -> bool {
    let is_retention = |it: &Property| matches!(it, Property::Setting(_, key) if is_cleanup(key) && key.contains("retention"));
    one == other || (one.part() == other.part() && is_retention(one) && is_retention(other))
}

/// Whether an ACL with this value lifts a denial, or allows more than one client needs to produce
/// or consume.
pub(super) fn widens_access(acl: &Acl, value: &Value) -> bool {
    use AclOperation::{All, Alter, AlterConfigs, ClusterAction, Delete};
    let is_broad = acl.principal == acl::ANY_USER
        || acl.pattern.name == "*"
        || acl.pattern.kind == PatternType::Prefixed
        || matches!(
            acl.operation,
            All | Alter | AlterConfigs | ClusterAction | Delete
        );
    match acl.permission {
        Permission::Allow => *value == Value::Set && is_broad,
        Permission::Deny => *value == Value::Unset,
    }
}

/// Whether a `security.protocol` lacks the authentication or encryption of the one before.
pub(super) fn drops_security(value: &Value, before: &Value) -> bool {
    let has =
        |value: &Value, part| matches!(value, Value::Text(it) if it.to_uppercase().contains(part));
    ["SASL", "SSL"]
        .into_iter()
        .any(|it| has(before, it) && !has(value, it))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(value: &str) -> Value {
        Value::Text(value.into())
    }

    #[test]
    fn a_setting_improves_only_towards_its_safer_value() {
        let is_safer = |key: &str, before, after| {
            improves(&Effect {
                property: Property::Setting(PropertyOwner::Cluster, key.into()),
                before: text(before),
                after: text(after),
            })
        };
        for (key, weak, safe) in [
            ("acks", "0", "1"),
            ("acks", "1", "-1"),
            ("retention.ms", "604800000", "-1"),
            ("delivery.timeout.ms", "300000", "0"),
            ("min.insync.replicas", "1", "2"),
            ("enable.idempotence", "false", "TRUE"),
            ("unclean.leader.election.enable", "true", "false"),
            ("isolation.level", "read_uncommitted", "read_committed"),
        ] {
            assert!(
                is_safer(key, weak, safe) && !is_safer(key, safe, weak),
                "{key}"
            );
        }
        assert!(!is_safer("acks", "-1", "all") && !is_safer("linger.ms", "0", "5"));
    }

    #[test]
    fn a_protocol_must_keep_both_authentication_and_encryption() {
        for (before, after, drops) in [
            ("SASL_SSL", "SSL", true),
            ("SSL", "SASL_PLAINTEXT", true),
            ("SSL", "sasl_ssl", false),
            ("PLAINTEXT", "SSL", false),
        ] {
            assert_eq!(
                drops_security(&text(after), &text(before)),
                drops,
                "{before}, {after}"
            );
        }
    }
}
