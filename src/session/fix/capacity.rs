//! Fits the remedies for the capacity of disks, heaps, request handlers and networks.

use super::draft::{Draft, MIB, ample};
use super::durability::{assign, extended, replicas};
use super::operations;
use crate::command::units::{byte_rate, show_byte_rate};
use crate::insight::warning::Subject;
use crate::remedy::Remedy;
use crate::sim::config::environment::{BrokerHost, Capacity, ClientIndex};
use crate::sim::ids::BrokerIndex;
use crate::sim::time::SimTime;
use crate::sim::view::PartitionView;

/// The bytes per second that the busiest broker appends, if every load is at its peak.
fn disk_load(draft: &Draft<'_>) -> f64 {
    let mut loads = vec![0.0; draft.config.brokers.len()];
    for topic in draft.config.topic_indices() {
        let lists = draft.existing(topic).map_or(&[][..], |it| &it.replicas);
        let bytes = draft.inflow(topic).bytes / lists.len() as f64;
        for broker in lists.iter().flatten() {
            loads[broker.index()] += bytes;
        }
    }
    loads.into_iter().fold(0.0, f64::max)
}

/// A rate for `need`, which is at least twice a limit that seemed enough.
pub(super) fn raised(limit: u64, need: f64) -> u64 {
    if limit < need as u64 {
        ample(need)
    } else {
        2 * limit
    }
}

/// Raises a limit of the brokers' hosts, where it is lower.
fn raise(
    draft: &mut Draft<'_>,
    key: &str,
    value: u64,
    text: &str,
    of: fn(BrokerHost) -> Option<u64>,
) {
    let environment = &draft.run.spec.scenario.setup.environment;
    draft.hosts(key, text, |broker| {
        of(environment.broker(broker)).is_some_and(|it| it < value)
    });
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
    let views = draft.run.insight.partitions();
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
    let Some(Subject::Broker(broker)) = draft.mechanism.subject() else {
        return;
    };
    let is_slowed = draft
        .causes
        .iter()
        .any(|it| it.repair() == Remedy::RepairDisk);
    let Some(limit) = draft.config.brokers[broker.index()]
        .append_rate
        .filter(|_| !is_slowed)
    else {
        return;
    };
    let rate = show_byte_rate(raised(limit, disk_load(draft)));
    draft.hosts("append-rate", &rate, |it| it == broker);
}

pub(super) fn more_bandwidth(draft: &mut Draft<'_>) {
    let environment = draft.run.simulation.environment();
    let busiest = draft
        .services
        .iter()
        .map(|it| it.demand.bytes)
        .fold(0.0, f64::max);
    match draft.mechanism.subject() {
        Some(Subject::Broker(broker)) => {
            if let Some(limit) = environment.broker(broker).bandwidth {
                let rate = raised(limit, disk_load(draft));
                raise(draft, "host-bandwidth", rate, &show_byte_rate(rate), |it| {
                    it.bandwidth
                });
            }
        }
        Some(_) => {
            for service in draft.services.clone() {
                if let Some(limit) = environment
                    .client(ClientIndex::Producer(service.first))
                    .bandwidth
                {
                    draft.set(
                        &format!("producer.{}", service.name),
                        "host-bandwidth",
                        show_byte_rate(raised(limit, busiest)),
                    );
                }
            }
        }
        None => {
            let rate = show_byte_rate(ample(busiest));
            for number in 1..=draft.document().count("link") {
                let old = draft
                    .document()
                    .text("link", &number.to_string(), "bandwidth");
                if old
                    .and_then(|it| byte_rate(&it).ok())
                    .is_some_and(|it| it < ample(busiest))
                {
                    draft.set(&format!("link.{number}"), "bandwidth", &rate);
                }
            }
            draft.advise();
            if draft
                .config
                .link
                .bandwidth
                .is_some_and(|it| it < ample(busiest))
            {
                draft.set("cluster.link", "bandwidth", &rate);
            }
        }
    }
}

/// The smallest limited disk or heap.
fn smallest(draft: &Draft<'_>, of: fn(BrokerHost) -> Capacity) -> Option<Capacity> {
    let environment = &draft.run.spec.scenario.setup.environment;
    let all = draft
        .config
        .broker_indices()
        .map(|it| of(environment.broker(it)));
    all.filter(|it| it.size.is_some())
        .min_by_key(|it| it.size.map(|size| size.saturating_sub(it.used)))
}

pub(super) fn larger_disk(draft: &mut Draft<'_>) {
    if let Some(Capacity {
        size: Some(size),
        used,
    }) = smallest(draft, |it| it.disk)
    {
        let need = used as f64 + disk_load(draft) * draft.run.end().as_seconds();
        let megabytes = ample(need.max(size as f64) / 1e6);
        raise(
            draft,
            "disk-size",
            megabytes * 1_000_000,
            &format!("{megabytes}MB"),
            |it| it.disk.size,
        );
    }
}

pub(super) fn larger_heap(draft: &mut Draft<'_>) {
    if let Some(size) = smallest(draft, |it| it.heap).and_then(|it| it.size) {
        raise(
            draft,
            "heap-size",
            2 * size,
            &format!("{}MiB", 2 * size.div_ceil(MIB)),
            |it| it.heap.size,
        );
    }
}
