//! What a fact can be about, named as the paths of metrics begin: `producer.trips`,
//! `consumer.timelines`, `broker.2`, `topic.events`, `topic.events.3`, `txn.payouts`.

use crate::insight::metrics::inventory;
use crate::insight::names;
use crate::sim::config::Config;
use crate::text::strings::{escaped, nearest};

/// Entities that a message lists at most.
const LISTED_MAX: usize = 12;

/// Whether a run has this entity; in words what may be meant where it has not.
pub fn check(entity: &str, config: &Config) -> Result<(), String> {
    let known = all(config);
    if known.iter().any(|name| name == entity) {
        return Ok(());
    }
    let names = || known.iter().map(String::as_str);
    let bare = names().find(|name| name.split_once('.').is_some_and(|(_, own)| own == entity));
    let hint = if let Some(near) = bare.or_else(|| nearest(entity, names())) {
        format!("did you mean `{near}`?")
    } else {
        let first: Vec<&str> = names().take(LISTED_MAX).collect();
        format!("known entities include {}", first.join(", "))
    };
    Err(format!("unknown entity `{}`\n\n{hint}", escaped(entity)))
}

fn all(config: &Config) -> Vec<String> {
    let mut all = Vec::new();
    for producer in &config.producers {
        all.push(format!("producer.{}", producer.name));
        let id = producer.client.transactional_id();
        all.extend(id.map(|id| format!("txn.{}", escaped(id))));
    }
    all.extend(config.groups.iter().map(|g| format!("consumer.{}", g.name)));
    all.extend(config.brokers.iter().map(|b| format!("broker.{}", b.id)));
    all.extend(config.topics.iter().map(|t| format!("topic.{}", t.name)));
    for partition in inventory::partitions(config) {
        let topic = names::topic(config, partition.topic);
        all.push(format!("topic.{topic}.{}", partition.number));
    }
    all
}
