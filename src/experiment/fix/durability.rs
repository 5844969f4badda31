//! Fits the remedies for lost, duplicated and reordered records, and for missing replicas.

use super::draft::{Draft, Service, setting};
use super::target::{Kind, Target};
use crate::compact::SortedSet;
use crate::kafka::settings::Acks;
use crate::remedy::Remedy;
use crate::session::faults::Fault;
use crate::sim::config::{AtEnd, Config, ExistingTopic, Peer};
use crate::sim::ids::{BrokerIndex, TopicIndex};

const MIN_ISR: &str = "config.min.insync.replicas";
/// The default of `retries` in both clients.
const RETRIES: u32 = i32::MAX.cast_unsigned();
/// The brokers' default, in milliseconds.
const PRODUCER_ID_EXPIRATION: u64 = 86_400_000;

pub(super) fn replicas(topic: &ExistingTopic) -> u32 {
    topic.replicas.first().map_or(0, Vec::len) as u32
}

pub(super) fn acks_all(draft: &mut Draft<'_>) {
    draft.clients(|client| setting(client.acks() != Some(Acks::All), "acks", "all"));
}

pub(super) fn has_idempotence(service: &Service<'_>) -> bool {
    service.client.library.key("enable.idempotence").is_some()
}

/// Enables idempotence, with the settings that it requires.
pub(super) fn idempotence(draft: &mut Draft<'_>) {
    let all = draft.services.clone();
    draft
        .services
        .retain(|it| !it.config.client.is_idempotent() && has_idempotence(it));
    acks_all(draft);
    for service in std::mem::replace(&mut draft.services, all) {
        draft.client(service, "enable.idempotence", "true");
        for needed in service.client.for_idempotence() {
            draft.client(service, needed.name, needed.value);
        }
    }
}

pub(super) fn upgrade_client(draft: &mut Draft<'_>) {
    if !draft.services.iter().all(has_idempotence) {
        draft.advise();
    }
}

pub(super) fn retry(draft: &mut Draft<'_>) {
    draft.clients(|client| setting(client.retries() < RETRIES, "retries", RETRIES));
}

pub(super) fn two_in_sync(draft: &mut Draft<'_>) {
    let has_brokers = draft.config.brokers.len() > 1;
    draft.topics(|it| {
        setting(
            has_brokers && it.settings.min_insync_replicas < 2,
            MIN_ISR,
            2,
        )
    });
}

/// No number of replicas outlasts the loss of every broker at once.
fn stops_all(fault: &Fault, brokers: usize) -> bool {
    fault.repair() == Remedy::RestoreBroker && !fault.is_roll() && brokers <= fault.steps().len()
}

/// Three replicas, or one more than `min.insync.replicas`, as far as there are brokers.
pub(super) fn replicate(draft: &mut Draft<'_>) {
    let config = draft.config;
    let brokers = config.brokers.len() as u32;
    if brokers > 1
        && draft
            .causes
            .iter()
            .any(|it| stops_all(it, config.brokers.len()))
    {
        return;
    }

    let listing = draft.document().tables_having("topic", "replicas");
    for index in draft.topics.clone() {
        let Some(topic) = draft.existing(index) else {
            continue;
        };
        let factor = (topic.settings.min_insync_replicas + 1).max(3).min(brokers);
        if factor <= replicas(topic) {
            continue;
        }
        draft.topic(index, "replication-factor", factor);
        if listing.contains(&format!("topic.{}", config.topics[index.index()].name)) {
            assign(
                draft,
                index,
                topic
                    .replicas
                    .iter()
                    .map(|it| extended(config, it.clone(), factor)),
            );
        }
    }
    replicate_created_topics(draft);
}

/// The same for the topics that the brokers create. Their settings apply only to new topics, so a
/// real cluster needs a reassignment instead.
fn replicate_created_topics(draft: &mut Draft<'_>) {
    let config = draft.config;
    let settings = &config.brokers[0].settings;
    let least = config.brokers.len().min(3) as u16;
    let created = draft
        .topics
        .iter()
        .filter(|&&it| draft.existing(it).is_none());
    let created: Vec<_> = created.map(|&it| config.topic_name(it)).collect();
    let mut services = draft.services.iter();
    let has_transactions = services.any(|it| it.config.client.transactional_id().is_some());
    let has_groups = !draft.groups.is_empty()
        || draft
            .part
            .producers()
            .any(|it| draft.run.consumes(Peer::Producer(it)));
    for (topics, key, factor) in [
        (
            &created[..],
            "default.replication.factor",
            settings.default_replication_factor,
        ),
        (
            &["__consumer_offsets"][..usize::from(has_groups)],
            "offsets.topic.replication.factor",
            settings.groups.offsets_replication_factor,
        ),
        (
            &["__transaction_state"][..usize::from(has_transactions)],
            "transaction.state.log.replication.factor",
            settings.transactions.state_log_replication_factor,
        ),
    ] {
        for topic in topics.iter().filter(|_| factor < least) {
            draft.put(format!("cluster.config.{key}"), least);
            let text = format!("replication-factor={least}");
            draft.show_on(
                Target::named(Kind::Topic, topic),
                "replication-factor",
                text,
            );
        }
    }
}

/// Adds the next brokers to a replica list, those of its least used racks first.
pub(super) fn extended(
    config: &Config,
    mut list: Vec<BrokerIndex>,
    length: u32,
) -> Vec<BrokerIndex> {
    let rack = |broker: BrokerIndex| &config.brokers[broker.index()].rack;
    for _ in list.len()..length as usize {
        let free = config.broker_indices().filter(|it| !list.contains(it));
        let next = free.min_by_key(|&broker| {
            (
                list.iter().filter(|&&it| rack(it) == rack(broker)).count(),
                Some(&broker) < list.last(),
            )
        });
        list.extend(next);
    }
    list
}

/// Lists the replicas of each partition.
pub(super) fn assign(
    draft: &mut Draft<'_>,
    topic: TopicIndex,
    lists: impl Iterator<Item = Vec<BrokerIndex>>,
) {
    let config = draft.config;
    let ids: Vec<Vec<_>> = lists
        .map(|list| {
            list.iter()
                .map(|it| config.brokers[it.index()].id)
                .collect()
        })
        .collect();
    draft.put(
        format!("topic.{}.replicas", config.topics[topic.index()].name),
        format!("{ids:?}").replace(' ', ""),
    );
}

pub(super) fn spread_racks(draft: &mut Draft<'_>) {
    let config = draft.config;
    let racks = |list: &[BrokerIndex]| {
        list.iter()
            .map(|it| &config.brokers[it.index()].rack)
            .collect::<SortedSet<_>>()
            .len()
    };
    let spread = |list: &Vec<_>| extended(config, list[..1].to_vec(), list.len() as u32);
    for index in draft.topics.clone() {
        if let Some(topic) = draft.existing(index)
            && topic
                .replicas
                .iter()
                .any(|it| racks(it) < racks(&spread(it)))
        {
            assign(draft, index, topic.replicas.iter().map(spread));
            draft.show("replicas", "replicas in different racks".to_owned());
        }
    }
}

pub(super) fn tolerate_one_failure(draft: &mut Draft<'_>) {
    draft.topics(|it| {
        setting(
            (3..=it.settings.min_insync_replicas).contains(&replicas(it)),
            MIN_ISR,
            replicas(it).saturating_sub(1),
        )
    });
}

pub(super) fn one_in_sync(draft: &mut Draft<'_>) {
    draft.topics(|it| setting(it.settings.min_insync_replicas > 1, MIN_ISR, 1));
}

pub(super) fn clean_elections(draft: &mut Draft<'_>) {
    let key = "config.unclean.leader.election.enable";
    draft.topics(|topic| setting(topic.settings.unclean_leader_election, key, false));
}

pub(super) fn keep_producer_ids(draft: &mut Draft<'_>) {
    draft.brokers("producer.id.expiration.ms", PRODUCER_ID_EXPIRATION);
}

pub(super) fn flush(draft: &mut Draft<'_>) {
    draft.loads(|_, load| setting(load.at_end == AtEnd::Exit, "at-end", "close"));
    if draft.causes.is_empty() {
        draft.advise();
    }
}
