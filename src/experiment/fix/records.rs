//! Fits the remedies for record sizes, keys and partitioners.

use super::draft::{Draft, MIB, Service, services_of, setting};
use crate::insight::diagnosis::warning::WarningKind;
use crate::insight::diagnosis::why::Mechanism;
use crate::insight::observation::placing::family::{
    Form, can_divide, deserialized, families, weighted_list,
};
use crate::insight::observation::placing::key_map::keyed_loads;
use crate::insight::observation::placing::placers;
use crate::kafka::rdkafka_partitioner::RdkafkaPartitioner;
use crate::kafka::settings::PartitionerClass;
use crate::sim::config::{ClientConfig, KeyChoice, LoadConfig};

const REFRESH_MS: f64 = 5_000.0;
/// Stands in for the keys that an application would have.
const MANY_KEYS: &str = "{uniform=100000}";

/// Raises every limit on the way of the largest record to the next whole MiB.
pub(super) fn larger_records(draft: &mut Draft<'_>) {
    let largest = draft
        .services
        .iter()
        .map(|it| it.demand.largest)
        .max()
        .unwrap_or(0);
    let need = u64::from(largest) + 1_024;
    let limit = need.next_multiple_of(MIB);
    let raise = |old: u32, key| setting(u64::from(old) < need, key, limit);
    draft.clients(|client| match client {
        ClientConfig::Java(it) => raise(it.max_request_size, "max.request.size"),
        ClientConfig::Rdkafka(it) => raise(it.message_max_bytes, "message.max.bytes"),
    });
    draft.clients(|client| {
        setting(
            client.java()?.buffer_memory < 2 * need,
            "buffer.memory",
            4 * limit,
        )
    });
    draft.topics(|it| raise(it.settings.max_message_bytes, "config.max.message.bytes"));
    draft.topics(|it| raise(it.settings.segment_bytes, "config.segment.bytes"));
}

/// The topic's limit, rounded down to one digit with a margin for the batch header.
pub(super) fn fit_batches(draft: &mut Draft<'_>) {
    let limits = draft
        .topics
        .iter()
        .filter_map(|&it| draft.run.simulation().topic_settings(it));
    let Some(limit) = limits
        .map(|it| it.max_message_bytes.min(it.segment_bytes))
        .min()
    else {
        return;
    };
    let most = (limit - limit / 50).max(1);
    let size = most - most % 10_u32.pow(most.ilog10());
    draft.clients(|client| setting(size < client.batch_size(), "batch.size", size));
}

pub(super) fn entity_keys(draft: &mut Draft<'_>) {
    draft.loads(|_, load| setting(load.keys.keys.is_empty(), "key", MANY_KEYS));
}

/// It has no values, because it deletes records. A topic that also gets keys is compacted for a
/// reason.
pub(super) fn no_compaction(draft: &mut Draft<'_>) {
    let is_keyless = |&topic: &_| keyed_loads(draft.config, topic).next().is_none();
    if draft.topics.iter().any(is_keyless) {
        draft.advise();
    }
}

pub(super) fn distinct_keys(draft: &mut Draft<'_>) {
    let config = draft.config;
    let is_sticky = draft.part.cause.has_condition(WarningKind::StickySkew);
    draft.loads(|_, load| {
        let is_few = match load.keys.keys.len() {
            0 => is_sticky,
            keys => keys < 4 * config.partitions_of(load.topic) as usize,
        };
        setting(
            is_few && load.keys.explicit_partition.is_none(),
            "key",
            MANY_KEYS,
        )
    });
    if draft
        .services
        .iter()
        .flat_map(|it| &it.config.loads)
        .any(|it| it.keys.explicit_partition.is_some())
    {
        draft.advise();
    }
}

/// Salts the heaviest keys, or all of very few. A salt would leave stale values in a compacted
/// topic, defeat a custom partitioner's routing, and change nothing beside an explicit partition.
pub(super) fn salt(draft: &mut Draft<'_>) {
    const HOTTEST: usize = 3;
    let config = draft.config;
    draft.topics.retain(|topic| {
        let existing = config
            .topics
            .get(topic.index())
            .and_then(|it| it.existing.as_ref());
        existing.is_none_or(|it| !it.settings.cleanup_policy.compacts())
    });
    let most = draft
        .topics
        .iter()
        .map(|&it| config.partitions_of(it))
        .max();
    let over = (2 * most.unwrap_or(0)).clamp(8, 64);
    draft.loads(|client, load| {
        let keys = &load.keys;
        let is_routed = keys.explicit_partition.is_some()
            || client
                .java()
                .is_some_and(|it| matches!(it.partitioner.class, PartitionerClass::Custom(_)));
        let salt = format!("{{hottest={},over={over}}}", keys.keys.len().min(HOTTEST));
        if matches!(keys.choice, KeyChoice::Weighted(_)) {
            return setting(!is_routed, "key.salt", salt);
        }
        let is_few = keys.keys.len() <= HOTTEST && !keys.keys.iter().any(Vec::is_empty);
        let key = format!("{{weighted=[{}],salt={salt}}}", weighted_list(keys)?);
        setting(!is_routed && is_few && can_divide(keys), "key", key)
    });
    for shown in &mut draft.fix.shown {
        shown.note = Some(format!("{over} salts for each hot key"));
    }
}

/// Lets the partitioner spread the records that have an empty key or none, or the only key of a
/// topic that is not compacted.
pub(super) fn spread_keyless(draft: &mut Draft<'_>) {
    let config = draft.config;
    let is_constant = |load: &LoadConfig| {
        let existing = config.topics[load.topic.index()].existing.as_ref();
        load.keys.keys.len() == 1
            && load.keys.explicit_partition.is_none()
            && existing.is_none_or(|it| !it.settings.cleanup_policy.compacts())
            && placers(config, load.topic).all(|it| it.load.keys.keys == load.keys.keys)
    };
    let is_empty =
        |load: &LoadConfig| load.keys.keys.iter().all(Vec::is_empty) || is_constant(load);
    draft
        .services
        .retain(|it| it.config.loads.iter().any(is_empty));
    draft.loads(|_, load| setting(is_empty(load) && !load.keys.keys.is_empty(), "key", "none"));
    draft.clients(|client| {
        let partitioner = client.rdkafka()?.partitioner;
        let random = format!("{}_random", partitioner.name());
        setting(partitioner.hash(None).is_some(), "partitioner", random)
    });
}

pub(super) fn same_hash(draft: &mut Draft<'_>) {
    if draft.services.len() < 2 {
        return;
    }
    draft.clients(|client| {
        let is_other = client.rdkafka()?.partitioner != RdkafkaPartitioner::Murmur2Random;
        setting(is_other, "partitioner", "murmur2_random")
    });
}

pub(super) fn no_salt(draft: &mut Draft<'_>) {
    draft.loads(|_, load| {
        let is_salted = families(&load.keys.keys).any(|it| it.form == Form::Salted);
        setting(
            is_salted,
            "key",
            format!("{{weighted=[{}]}}", weighted_list(&load.keys)?),
        )
    });
    draft.advise();
}

/// Adopts the serializer of the first service.
pub(super) fn same_serializer(draft: &mut Draft<'_>) {
    let serializer = |load: &LoadConfig| Some(deserialized(load.keys.keys.first()?).0);
    let first = draft
        .services
        .iter()
        .flat_map(|it| &it.config.loads)
        .find_map(serializer);
    draft.loads(|_, load| setting(serializer(load)? != first?, "key.as", first?.name()));
}

pub(super) fn adaptive_partitioner(draft: &mut Draft<'_>) {
    if !draft.part.cause.has(Mechanism::Partitioner) {
        return;
    }
    // A slow broker's other clients need no change.
    if draft.part.producers().next().is_some() {
        draft.services = services_of(draft.run, draft.part.producers());
    }
    for service in draft.services.clone() {
        let Some(java) = service.config.client.java() else {
            continue;
        };
        if !java.version.at_least(3, 3) {
            draft.set(&format!("producer.{}", service.name), "version", "3.9");
        }
        remove_partitioner(draft, service);
    }
    draft.advise();
}

pub(super) fn default_partitioner(draft: &mut Draft<'_>) {
    if draft
        .part
        .cause
        .has_condition(WarningKind::UnusedPartitions)
    {
        for service in draft.services.clone() {
            remove_partitioner(draft, service);
        }
    }
}

fn remove_partitioner(draft: &mut Draft<'_>, service: Service<'_>) {
    let mut sets = draft.run.scenario().origin.overrides.set.clone();
    let known = sets.len();
    // With keys, the default partitioner would place the records differently.
    if service
        .config
        .loads
        .iter()
        .all(|it| it.keys.keys.is_empty())
        && draft
            .run
            .remove_partitioner((service.first, service.name), &mut sets)
            .is_ok()
        && let Some((path, value)) = sets.get(known).and_then(|it| it.split_once('='))
    {
        draft.put(path.to_owned(), value);
        draft.show("partitioner.class", "no partitioner.class".to_owned());
    }
}

pub(super) fn any_rack(draft: &mut Draft<'_>) {
    draft.clients(|it| {
        setting(
            it.java()?.partitioner.preferred_rack.is_some(),
            "partitioner.rack.aware",
            false,
        )
    });
}

pub(super) fn refresh_metadata(draft: &mut Draft<'_>) {
    let has_grown = draft.topics.iter().any(|&it| {
        draft
            .config
            .has_grown(it, draft.run.simulation().partitions_of(it))
    });
    draft.each_service(|it| {
        let key = match it.config.client {
            ClientConfig::Java(_) => "metadata.max.age.ms",
            ClientConfig::Rdkafka(_) => "topic.metadata.refresh.interval.ms",
        };
        setting(
            has_grown && REFRESH_MS < it.client.value(key).ok()?,
            key,
            REFRESH_MS,
        )
    });
}
