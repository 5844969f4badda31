//! Fits the remedies for the capacity of disks, heaps, request handlers and networks.

use super::draft::{Draft, MIB};
use super::durability::{assign, extended, replicas};
use super::operations;
use super::size::Unit;
use crate::command::units::{byte_rate, duration, show_duration};
use crate::insight::diagnosis::warning::Subject;
use crate::insight::diagnosis::why::Mechanism;
use crate::remedy::Remedy;
use crate::sim::config::host::ClientIndex;
use crate::sim::config::{LinkConfig, Peer};
use crate::sim::ids::BrokerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::PartitionView;

/// Raises a capacity of the brokers that have as little of it as the mechanism's broker, or else
/// as the one with the least.
fn raise_brokers(
    draft: &mut Draft<'_>,
    key: &str,
    unit: Unit,
    of: &dyn Fn(BrokerIndex) -> Option<u64>,
) {
    let least = match draft.mechanism.subject() {
        Some(Subject::Broker(broker)) => of(broker),
        _ => draft.config.broker_indices().filter_map(of).min(),
    };
    if let Some(least) = least {
        for table in draft.host_tables(key, |it| of(it) == Some(least)) {
            draft.raise(&table, key, unit, least as f64);
        }
    }
}

pub(super) fn replica_buffers(draft: &mut Draft<'_>) {
    draft.brokers("replica.socket.receive.buffer.bytes", -1);
    draft.brokers("socket.send.buffer.bytes", -1);
}

pub(super) fn more_handlers(draft: &mut Draft<'_>) {
    let threads = draft.config.brokers[0].settings.requests.num_io_threads;
    draft.brokers("num.io.threads", (2 * threads).max(8));
}

/// Elects the preferred leaders, or else reassigns a topic of which one broker leads at least twice
/// its share.
pub(super) fn spread_leaders(draft: &mut Draft<'_>) {
    let views = draft.run.insight().partitions();
    let is_displaced = |it: &PartitionView| {
        it.replicas
            .first()
            .is_some_and(|first| it.leader != Some(*first) && it.isr.contains(first))
    };
    if views.iter().any(is_displaced) {
        // As soon as the brokers that were down have had time to catch up.
        let ends = draft
            .run
            .applied_faults()
            .into_iter()
            .filter_map(|it| Some(it.at + it.duration()? + operations::CATCH_UP));
        let line = "kafka-leader-election.sh --election-type preferred --all-topic-partitions";
        draft.append(
            "timeline",
            &operations::entry(ends.max().unwrap_or(SimTime::from_millis(1_000)), line),
        );
        return draft.show("election", line.to_owned());
    }
    if !draft.causes.is_empty() {
        return;
    }
    let config = draft.config;
    let with_leaders = draft.document().tables_having("topic", "leaders");
    for index in draft.topics.clone() {
        let Some(topic) = draft.existing(index) else {
            continue;
        };
        let led = |broker| {
            topic
                .replicas
                .iter()
                .filter(|it| it.first() == Some(&broker))
                .count()
        };
        let share = topic.replicas.len().div_ceil(config.brokers.len());
        if config.broker_indices().all(|it| led(it) < 2 * share) {
            continue;
        }
        let leaders =
            (0..topic.replicas.len()).map(|it| BrokerIndex((it % config.brokers.len()) as u16));
        let table = format!("topic.{}", config.topics[index.index()].name);
        if with_leaders.contains(&table) {
            let ids: Vec<_> = leaders.map(|it| config.brokers[it.index()].id).collect();
            draft.put(format!("{table}.leaders"), format!("{ids:?}"));
        } else {
            assign(
                draft,
                index,
                leaders.map(|it| extended(config, vec![it], replicas(topic))),
            );
        }
        draft.show("leaders", "leaders on all brokers".to_owned());
    }
}

pub(super) fn faster_disks(draft: &mut Draft<'_>) {
    let brokers = &draft.config.brokers;
    if draft
        .causes
        .iter()
        .all(|it| it.repair() != Remedy::RepairDisk)
    {
        raise_brokers(draft, "append-rate", Unit::BytesPerSecond, &|it| {
            brokers[it.index()].append_rate
        });
    }
}

pub(super) fn more_bandwidth(draft: &mut Draft<'_>) {
    let config = &draft.run.scenario().config;
    let key = "host-bandwidth";
    match draft.mechanism.subject() {
        Some(Subject::Broker(_) | Subject::Run) => {
            raise_brokers(draft, key, Unit::BitsPerSecond, &|it| {
                Some(8 * config.broker_host(it).bandwidth?)
            });
        }
        Some(_) => {
            for service in draft.services.clone() {
                if let Some(bytes) = config
                    .client_host(ClientIndex::Producer(service.first))
                    .bandwidth
                {
                    let table = format!("producer.{}", service.name);
                    draft.raise(&table, key, Unit::BitsPerSecond, 8.0 * bytes as f64);
                }
            }
        }
        None => widen_links(draft),
    }
}

/// The links of the draft's services to the brokers, or those between the brokers.
pub(super) fn links(draft: &Draft<'_>) -> Vec<LinkConfig> {
    let config = draft.config;
    let brokers = || config.broker_indices().map(Peer::Broker);
    let hosts: Vec<_> = match draft.mechanism {
        Mechanism::ReplicationSaturated => brokers().collect(),
        _ => draft
            .services
            .iter()
            .map(|it| Peer::Producer(it.first))
            .collect(),
    };
    let ends = hosts
        .into_iter()
        .flat_map(|host| brokers().map(move |broker| (host, broker)));
    ends.filter(|(one, other)| one != other)
        .map(|it| config.link_between(it))
        .collect()
}

/// Raises the bandwidth of the narrowest of these links, unless a command has limited one.
fn widen_links(draft: &mut Draft<'_>) {
    draft.advise();
    let is_limited = draft.part.cause.is_fault()
        && draft
            .causes
            .iter()
            .any(|it| it.repair() == Remedy::RepairNetwork);
    let Some(least) = links(draft)
        .iter()
        .filter_map(|it| it.bandwidth)
        .min()
        .filter(|_| !is_limited)
    else {
        return;
    };

    for (table, bandwidth) in link_tables(
        draft,
        "bandwidth",
        |it| byte_rate(it).ok(),
        draft.config.link.bandwidth,
    ) {
        if bandwidth == least {
            draft.raise(&table, "bandwidth", Unit::BitsPerSecond, 8.0 * least as f64);
        }
    }
}

/// Divides every round trip by four.
pub(super) fn move_closer(draft: &mut Draft<'_>) {
    let default = draft.config.link.latency.times(2);
    for (table, rtt) in link_tables(draft, "rtt", |it| duration(it).ok(), Some(default)) {
        let micros = (rtt.as_nanos() / 4_000).max(2);
        draft.set(&table, "rtt", show_duration(SimSpan::from_micros(micros)));
    }
}

/// The tables of links that have a property, with its value. The default link is the last.
fn link_tables<T>(
    draft: &Draft<'_>,
    key: &str,
    parse: fn(&str) -> Option<T>,
    default: Option<T>,
) -> Vec<(String, T)> {
    let document = draft.document();
    let own = (1..=document.count("link")).filter_map(|number| {
        let value = parse(&document.text("link", &number.to_string(), key)?)?;
        Some((format!("link.{number}"), value))
    });
    own.chain(default.map(|it| ("cluster.link".to_owned(), it)))
        .collect()
}

pub(super) fn larger_disk(draft: &mut Draft<'_>) {
    let config = &draft.run.scenario().config;
    raise_brokers(draft, "disk-size", Unit::DiskBytes, &|it| {
        config.broker_host(it).disk.size
    });
}

/// Twice the smallest heap. The least that lasts for one run would say nothing about the next.
pub(super) fn larger_heap(draft: &mut Draft<'_>) {
    let config = &draft.run.scenario().config;
    let size_of = |it| config.broker_host(it).heap.size;
    let Some(size) = draft.config.broker_indices().filter_map(size_of).min() else {
        return;
    };
    for table in draft.host_tables("heap-size", |it| {
        size_of(it).is_some_and(|own| own < 2 * size)
    }) {
        draft.set(
            &table,
            "heap-size",
            format!("{}MiB", 2 * size.div_ceil(MIB)),
        );
    }
}
