//! The remedies from which proposed fixes are built, such as `acks=all` or a longer delivery
//! timeout. Each sets the corresponding keys of the Java client, librdkafka, topics or brokers.

use std::fmt::Display;

use super::Draft;
use crate::insight::placing::family::{can_divide, weighted_list};
use crate::kafka::rdkafka_partitioner::RdkafkaPartitioner;
use crate::kafka::settings::{Acks, CleanupPolicy, CompressionType, PartitionerClass};
use crate::sim::command::Command;
use crate::sim::command::operation::Step;
use crate::sim::config::focus::Service;
use crate::sim::config::{
    AtEnd, AwaitAcks, ClientConfig, ExistingTopic, KeyChoice, LoadConfig, Polling, ValueConfig,
};
use crate::sim::time::SimSpan;

const IN_FLIGHT: &str = "max.in.flight.requests.per.connection";
/// The default of `retries` in both clients.
const RETRIES: u32 = i32::MAX.cast_unsigned();
/// The defaults of the brokers' settings, in milliseconds.
const TRANSACTION_MAX_TIMEOUT: u64 = 900_000;
const PRODUCER_ID_EXPIRATION: u64 = 86_400_000;
const TRANSACTIONAL_ID_EXPIRATION: u64 = 604_800_000;

type Setting = Option<(&'static str, String)>;

fn setting(is_needed: bool, key: &'static str, value: impl Display) -> Setting {
    is_needed.then(|| (key, value.to_string()))
}

impl Draft<'_> {
    fn clients(&mut self, change: impl Fn(&ClientConfig) -> Setting) {
        for (name, producer) in self.services.clone() {
            if let Some((key, value)) = change(&producer.client) {
                // Under another alias, the old value would stay beside the new one.
                let given = producer.client.component().given(&producer.given, key);
                let key = given.map_or(key, |(alias, _)| alias);
                self.set(("producer", name), &format!("config.{key}"), value);
            }
        }
    }

    fn loads(&mut self, change: impl Fn(&ClientConfig, &LoadConfig) -> Setting) {
        for (name, producer) in self.services.clone() {
            for (number, load) in (1..).zip(&producer.loads) {
                let change = change(&producer.client, load);
                if let Some((key, value)) = change.filter(|_| self.topics.contains(&load.topic)) {
                    self.set(("producer", name), &format!("load.{number}.{key}"), value);
                }
            }
        }
    }

    fn topics(&mut self, change: impl Fn(&ExistingTopic) -> Setting) {
        let setup = self.setup;
        for index in self.topics.clone() {
            if let Some(topic) = setup.config.topics.get(index.index())
                && let Some((path, value)) = topic.existing.as_ref().and_then(&change)
            {
                self.set(("topic", &topic.name), path, value);
            }
        }
    }

    fn brokers(&mut self, key: &str, value: impl Display) {
        self.set(("cluster", ""), &format!("config.{key}"), value);
    }

    /// A timeout in milliseconds that outlasts the problem: at least twice `limit`, in whole 10 s.
    fn outlasting(&self) -> impl Fn(u64) -> u64 + use<> {
        let duration = self.duration.as_millis();
        move |limit| (limit + limit.max(duration + 5_000)).next_multiple_of(10_000)
    }
}

fn replicas(topic: &ExistingTopic) -> u32 {
    topic.replicas.first().map_or(0, Vec::len) as u32
}

fn retries(client: &ClientConfig) -> u32 {
    match client {
        ClientConfig::Java(settings) => settings.retries,
        ClientConfig::Rdkafka(settings) => settings.retries,
    }
}

/// In milliseconds; `None` without transactions.
fn transaction_timeout(client: &ClientConfig) -> Option<u64> {
    client.transactional_id().map(|_| match client {
        ClientConfig::Java(settings) => settings.transaction_timeout_ms,
        ClientConfig::Rdkafka(settings) => settings.transaction_timeout_ms,
    })
}

// === Durability ===

pub(super) fn acks_all(draft: &mut Draft<'_>) {
    draft.clients(|client| setting(client.acks() != Some(Acks::All), "acks", "all"));
}

pub(super) fn clean_elections(draft: &mut Draft<'_>) {
    let key = "config.unclean.leader.election.enable";
    draft.topics(|topic| setting(topic.settings.unclean_leader_election, key, false));
}

pub(super) fn two_in_sync(draft: &mut Draft<'_>) {
    draft.topics(|topic| {
        let is_low = topic.settings.min_insync_replicas < 2 && replicas(topic) >= 2;
        setting(is_low, "config.min.insync.replicas", 2)
    });
}

/// Three replicas, or one more than `min.insync.replicas`, as far as there are brokers.
pub(super) fn replicate(draft: &mut Draft<'_>) {
    if draft.is_client_fault {
        return;
    }
    let brokers = draft.setup.config.brokers.len() as u32;
    draft.topics(|topic| {
        let factor = (topic.settings.min_insync_replicas + 1).max(3).min(brokers);
        setting(replicas(topic) < factor, "replication-factor", factor)
    });
}

pub(super) fn tolerate_one_replica(draft: &mut Draft<'_>) {
    if draft.is_client_fault {
        return;
    }
    draft.fix.caveat = Some("fewer replicas then hold an acknowledged record");
    draft.topics(|topic| {
        let minimum = replicas(topic).saturating_sub(1).max(1);
        let is_high = topic.settings.min_insync_replicas > minimum;
        setting(is_high, "config.min.insync.replicas", minimum)
    });
}

pub(super) fn flush(draft: &mut Draft<'_>) {
    draft.loads(|_, load| setting(load.at_end == AtEnd::Exit, "at-end", "close"));
}

// === Duplicates and order ===

/// Enables idempotence, with the settings that it requires.
pub(super) fn idempotence(draft: &mut Draft<'_>) {
    draft
        .services
        .retain(|(_, producer)| !producer.client.is_idempotent());
    acks_all(draft);
    draft.clients(|_| setting(true, "enable.idempotence", true));
    draft.clients(|client| setting(retries(client) == 0, "retries", RETRIES));
    // librdkafka lowers the limit by itself, unless it is given.
    draft.services.retain(|(_, producer)| {
        let component = producer.client.component();
        component.given(&producer.given, IN_FLIGHT).is_some()
    });
    draft.clients(|client| setting(client.max_in_flight() > 5, IN_FLIGHT, 5));
}

/// This keeps the order only in the Java client.
pub(super) fn one_in_flight(draft: &mut Draft<'_>) {
    draft.clients(|client| {
        setting(
            client.java().is_some() && !client.mutes_partitions(),
            IN_FLIGHT,
            1,
        )
    });
}

pub(super) fn keep_producer_ids(draft: &mut Draft<'_>) {
    draft.brokers("producer.id.expiration.ms", PRODUCER_ID_EXPIRATION);
}

// === Timeouts ===

pub(super) fn retry(draft: &mut Draft<'_>) {
    draft.clients(|client| setting(retries(client) < RETRIES, "retries", RETRIES));
}

/// Raises the delivery timeout, and `transaction.timeout.ms` to match.
pub(super) fn longer_delivery(draft: &mut Draft<'_>) {
    let outlasting = draft.outlasting();
    // The first failure ends a transactional producer, so the outage may be longer than it seems.
    let least = |client: &ClientConfig| client.transactional_id().map_or(0, |_| 60_000);
    let longer = |client: &ClientConfig| {
        Some(outlasting(client.delivery_timeout()?.as_millis()).max(least(client)))
    };
    draft.clients(|client| {
        let key = client
            .java()
            .map_or("message.timeout.ms", |_| "delivery.timeout.ms");
        setting(true, key, longer(client)?)
    });
    draft.clients(|client| {
        let longer = longer(client)?.min(TRANSACTION_MAX_TIMEOUT);
        setting(
            transaction_timeout(client)? < longer,
            "transaction.timeout.ms",
            longer,
        )
    });
}

pub(super) fn longer_block(draft: &mut Draft<'_>) {
    let outlasting = draft.outlasting();
    draft.clients(|client| {
        setting(
            true,
            "max.block.ms",
            outlasting(client.java()?.max_block_ms),
        )
    });
}

pub(super) fn close_idle(draft: &mut Draft<'_>) {
    let middleboxes = draft.setup.environment.idle_timeouts.iter();
    if let Some(timeout) = middleboxes.map(|&(_, _, timeout)| timeout).min() {
        draft.clients(|_| setting(true, "connections.max.idle.ms", timeout.as_millis() / 2));
    }
}

// === Transactions ===

pub(super) fn longer_transactions(draft: &mut Draft<'_>) {
    if !draft.has_timed_out {
        return;
    }
    let outlasting = draft.outlasting();
    draft.clients(|client| {
        let timeout = transaction_timeout(client)?;
        let longer = outlasting(timeout).clamp(60_000, TRANSACTION_MAX_TIMEOUT);
        setting(timeout < longer, "transaction.timeout.ms", longer)
    });
}

/// Gives each service its own `transactional.id`. Skipped if the timeline has a producer fault: a
/// shared id is then meant to fence the old instance.
pub(super) fn unique_transactional_id(draft: &mut Draft<'_>) {
    let setup = draft.setup;
    let mut steps = setup
        .timeline
        .iter()
        .flat_map(|(_, operation)| &operation.steps);
    if steps.any(|step| matches!(step, Step::Command(Command::Producer(..)))) {
        return;
    }
    draft.fix.caveat = Some("the producers must then work on different input");
    let id_of = |service: &Service| {
        setup.config.producers[service.first().index()]
            .client
            .transactional_id()
    };
    let ids: Vec<_> = draft
        .services
        .iter()
        .filter_map(|(_, it)| it.client.transactional_id())
        .collect();
    for service in setup.focus.services() {
        let users = setup
            .focus
            .services()
            .iter()
            .filter(|other| id_of(other) == id_of(service));
        if let Some(id) = id_of(service).filter(|id| ids.contains(id) && users.count() > 1) {
            let unique_id = toml_value(&format!("{id}-{}", service.name));
            draft.set(
                ("producer", &service.name),
                "config.transactional.id",
                unique_id,
            );
        }
    }
}

/// Quoted unless it is a plain word.
fn toml_value(text: &str) -> String {
    let is_plain = text
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || "._-".contains(c));
    if is_plain {
        text.to_owned()
    } else {
        format!("{text:?}")
    }
}

pub(super) fn keep_transactional_ids(draft: &mut Draft<'_>) {
    draft.brokers(
        "transactional.id.expiration.ms",
        TRANSACTIONAL_ID_EXPIRATION,
    );
}

// === Throughput ===

pub(super) fn compress(draft: &mut Draft<'_>) {
    // Generated values are random unless the load says how they compress.
    let is_compressible = |load: &LoadConfig| {
        load.compresses_to_ppm.is_some() || matches!(load.values, ValueConfig::Sample(_))
    };
    draft
        .services
        .retain(|(_, producer)| producer.loads.iter().any(is_compressible));
    draft.clients(|client| {
        let is_other = client.codec().compression.codec != CompressionType::Lz4;
        setting(is_other, "compression.type", "lz4")
    });
}

pub(super) fn no_compression(draft: &mut Draft<'_>) {
    draft.clients(|_| setting(true, "compression.type", "none"));
}

pub(super) fn keep_codec(draft: &mut Draft<'_>) {
    draft.topics(|_| setting(true, "config.compression.type", "producer"));
}

/// Four times the capacity, and at least the default.
pub(super) fn larger_buffer(draft: &mut Draft<'_>) {
    draft.clients(|client| match client {
        ClientConfig::Java(java) => setting(
            true,
            "buffer.memory",
            (java.buffer_memory * 4).max(32 << 20),
        ),
        ClientConfig::Rdkafka(rdkafka) => {
            let messages = u64::from(rdkafka.queue.messages_max?);
            setting(
                true,
                "queue.buffering.max.messages",
                (messages * 4).max(100_000),
            )
        }
    });
}

pub(super) fn poll(draft: &mut Draft<'_>) {
    draft.loads(|client, load| {
        let is_rare = client.rdkafka().is_some() && load.polling != Polling::Calls(1);
        setting(is_rare, "poll", "10ms")
    });
}

pub(super) fn asynchronous(draft: &mut Draft<'_>) {
    draft.fix.caveat = Some("errors then arrive in callbacks");
    draft.loads(|_, load| setting(load.await_acks != AwaitAcks::None, "await", "none"));
}

pub(super) fn linger(draft: &mut Draft<'_>) {
    draft.clients(|client| setting(client.linger() < SimSpan::from_millis(20), "linger.ms", 20));
}

pub(super) fn no_linger(draft: &mut Draft<'_>) {
    draft.clients(|client| setting(client.linger() > SimSpan::ZERO, "linger.ms", 0));
}

pub(super) fn fast_callbacks(draft: &mut Draft<'_>) {
    draft.fix.caveat = Some("another thread must then do the callback's work");
    draft.loads(|_, _| setting(true, "callback-time", "1us"));
}

/// Leaves the TCP window to the operating system at both ends.
pub(super) fn socket_buffers(draft: &mut Draft<'_>) {
    draft.clients(|client| match client {
        ClientConfig::Java(_) => setting(true, "send.buffer.bytes", -1),
        ClientConfig::Rdkafka(_) => setting(true, "socket.send.buffer.bytes", 0),
    });
    draft.brokers("socket.receive.buffer.bytes", -1);
}

// === Records and keys ===

/// Raises size limits to fit the largest value: the next whole MiB, or 4 MiB for a script.
pub(super) fn larger_records(draft: &mut Draft<'_>) {
    const MIB: u32 = 1 << 20;
    let loads = draft
        .services
        .iter()
        .flat_map(|(_, producer)| &producer.loads);
    let largest = loads.map(|load| match &load.values {
        ValueConfig::Null => 0,
        ValueConfig::Fixed(bytes) | ValueConfig::Uniform(_, bytes) => *bytes,
        ValueConfig::Sample(values) => values.iter().map(|it| it.len() as u32).max().unwrap_or(0),
    });
    let limit = largest
        .max()
        .map_or(4 * MIB, |bytes| (bytes + 1_024).next_multiple_of(MIB));
    draft.clients(|client| match client {
        ClientConfig::Java(it) => setting(it.max_request_size < limit, "max.request.size", limit),
        ClientConfig::Rdkafka(it) => {
            setting(it.message_max_bytes < limit, "message.max.bytes", limit)
        }
    });
    draft.topics(|topic| {
        setting(
            topic.settings.max_message_bytes < limit,
            "config.max.message.bytes",
            limit,
        )
    });
}

pub(super) fn keys(draft: &mut Draft<'_>) {
    draft.loads(|_, load| setting(load.keys.keys.is_empty(), "key", "{uniform=1000}"));
}

pub(super) fn no_compaction(draft: &mut Draft<'_>) {
    draft.fix.caveat = Some("the topic then deletes records by age, not by key");
    draft.topics(|topic| {
        let is_compacted = topic.settings.cleanup_policy != CleanupPolicy::Delete;
        setting(is_compacted, "config.cleanup.policy", "delete")
    });
}

/// Salts the heaviest keys, or all of very few. A salt would leave stale values in a compacted
/// topic, defeat a custom partitioner's routing, and change nothing beside an explicit partition.
pub(super) fn salt(draft: &mut Draft<'_>) {
    const HOTTEST: usize = 3;
    draft.fix.caveat = Some("the records of a salted key lose their order");
    let config = &draft.setup.config;
    draft.topics.retain(|topic| {
        let existing = config
            .topics
            .get(topic.index())
            .and_then(|it| it.existing.as_ref());
        existing.is_none_or(|it| !it.settings.cleanup_policy.compacts())
    });
    draft.loads(|client, load| {
        let keys = &load.keys;
        let is_routed = keys.explicit_partition.is_some()
            || client
                .java()
                .is_some_and(|it| matches!(it.partitioner.class, PartitionerClass::Custom(_)));
        let salt = format!("{{hottest={},over=8}}", keys.keys.len().min(HOTTEST));
        if matches!(keys.choice, KeyChoice::Weighted(_)) {
            return setting(!is_routed, "key.salt", salt);
        }
        let is_few = keys.keys.len() <= HOTTEST && !keys.keys.iter().any(Vec::is_empty);
        let key = format!("{{weighted=[{}],salt={salt}}}", weighted_list(keys)?);
        setting(!is_routed && is_few && can_divide(keys), "key", key)
    });
}

/// Lets the partitioner spread the records that have an empty key, or none.
pub(super) fn spread_keyless(draft: &mut Draft<'_>) {
    let is_empty = |load: &LoadConfig| load.keys.keys.iter().all(Vec::is_empty);
    draft
        .services
        .retain(|(_, producer)| producer.loads.iter().any(is_empty));
    draft.loads(|_, load| setting(is_empty(load) && !load.keys.keys.is_empty(), "key", "none"));
    draft.clients(|client| {
        let partitioner = client.rdkafka()?.partitioner;
        let random = format!("{}_random", partitioner.name());
        setting(partitioner.hash(None).is_some(), "partitioner", random)
    });
}

pub(super) fn murmur2(draft: &mut Draft<'_>) {
    draft.clients(|client| {
        let is_other = client.rdkafka()?.partitioner != RdkafkaPartitioner::Murmur2Random;
        setting(is_other, "partitioner", "murmur2_random")
    });
}
