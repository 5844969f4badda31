//! Validates the entity names by which an event trace is filtered. They are the prefixes of metric
//! paths: `producer.trips`, `consumer.timelines`, `broker.2`, `topic.events`, `topic.events.3`,
//! `txn.payouts`.

use crate::insight::observation::metrics::inventory;
use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::config::{Config, ProducerConfig};
use crate::text::strings::{escaped, nearest};

/// The most entities that an error message lists.
const LISTED_MAX: usize = 12;

/// Checks that a run has this entity. The error message suggests alternatives.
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

/// Refuses a client in the background, whose trace would be empty.
pub(crate) fn check_exact(entity: &str, simulation: &Simulation) -> Result<(), String> {
    let config = simulation.config();
    let focus = simulation.focus();
    let producers = config
        .producer_indices()
        .filter(|it| !focus.has_producer(*it));
    let producers = producers.flat_map(|it| of_producer(&config.producers[it.index()]));
    let groups = config.group_indices().filter(|it| !focus.has_group(*it));
    let groups = groups.map(|it| format!("consumer.{}", config.groups[it.index()].name));
    if producers.chain(groups).any(|it| it == entity) {
        return Err(format!(
            "`{}` is not simulated, because it is outside the focus",
            escaped(entity)
        ));
    }
    Ok(())
}

fn of_producer(producer: &ProducerConfig) -> impl Iterator<Item = String> {
    let id = producer.client.transactional_id();
    let transactions = id.map(|id| format!("txn.{}", escaped(id)));
    std::iter::once(format!("producer.{}", producer.name)).chain(transactions)
}

fn all(config: &Config) -> Vec<String> {
    let mut all: Vec<String> = config.producers.iter().flat_map(of_producer).collect();
    all.extend(config.groups.iter().map(|g| format!("consumer.{}", g.name)));
    all.extend(config.brokers.iter().map(|b| format!("broker.{}", b.id)));
    all.extend(config.topics.iter().map(|t| format!("topic.{}", t.name)));
    for partition in inventory::partitions(config) {
        let topic = names::topic(config, partition.topic);
        all.push(format!("topic.{topic}.{}", partition.number));
    }
    all
}
