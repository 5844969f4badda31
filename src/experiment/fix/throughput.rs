//! Fits the remedies for throughput: quotas, compression, batching and the use of the client.

use super::draft::{Draft, HEADROOM, Service, ample, services_of, setting};
use super::durability::{has_idempotence, replicas};
use super::size::Unit;
use crate::explain::client::IN_FLIGHT;
use crate::insight::diagnosis::triage::Class;
use crate::insight::diagnosis::warning::Subject;
use crate::insight::diagnosis::why::{Mechanism, RequestLimit};
use crate::insight::measurement::obstacle;
use crate::insight::observation::names;
use crate::kafka::settings::CompressionType;
use crate::scenario::{quoted, set_value};
use crate::sim::command::property::PRODUCER_BYTE_RATE;
use crate::sim::config::{
    AwaitAcks, ClientConfig, LoadConfig, Peer, Polling, Rate, TransactionEnd, ValueConfig,
};
use crate::sim::time::{SimSpan, SimTime};

const BATCH_BYTES: u32 = 131_072;
/// The Java client's default `batch.size`.
const SMALL_BATCH_BYTES: u32 = 16_384;
/// The brokers' default `socket.receive.buffer.bytes`.
const WINDOW_BYTES: f64 = 102_400.0;
const LINGER: SimSpan = SimSpan::from_millis(20);

pub(super) fn raise_quota(draft: &mut Draft<'_>) {
    let config = draft.config;
    let quota_of =
        |it: &Service<'_>| obstacle::quota_among(&config.quotas, it.first, draft.run.simulation());
    let applying: Vec<_> = draft.services.iter().filter_map(quota_of).collect();

    for (number, quota) in (1..)
        .zip(&config.quotas)
        .filter(|(_, it)| applying.contains(it))
    {
        let path = format!("quota.{number}.producer-byte-rate");
        draft.put(path.clone(), quota.producer_byte_rate);
        draft.show_quota(quota.producer_byte_rate);
        draft.size(path, Unit::BytesPerSecond, quota.producer_byte_rate as f64);
    }
}

impl Draft<'_> {
    /// Names the last change, which is a quota of this many bytes per second.
    fn show_quota(&mut self, rate: u64) {
        self.show(PRODUCER_BYTE_RATE, format!("{PRODUCER_BYTE_RATE}="));
        if let Some(shown) = self.fix.shown.last_mut() {
            shown.set_value(&rate.to_string());
        }
    }
}

/// Leaves a service that delays others a tenth of the brokers' disk or network capacity. A client
/// can use ten seconds of its quota in one burst, which then takes the brokers a second.
pub(super) fn add_quota(draft: &mut Draft<'_>) {
    let config = draft.config;
    let [service] = draft.services[..] else {
        return;
    };
    let simulation = draft.run.simulation();
    if draft
        .part
        .producers()
        .any(|it| names::service_of(simulation, it) == service.name)
    {
        return;
    }
    let limits = config.broker_indices().flat_map(|it| {
        [
            config.brokers[it.index()].append_rate,
            simulation.config().broker_host(it).bandwidth,
        ]
    });
    let Some(capacity) = limits.flatten().min() else {
        return;
    };
    let copies = draft
        .topics
        .iter()
        .filter_map(|&it| draft.existing(it))
        .map(replicas)
        .max();
    let rate = ample(capacity as f64 / 10.0 / HEADROOM / f64::from(copies.unwrap_or(1)));
    own_quota(draft, service, rate);
}

fn own_quota<'a>(draft: &mut Draft<'a>, service: Service<'a>, rate: u64) {
    draft.services = vec![service];
    draft.clients(|_| setting(true, "client.id", set_value(service.name)));
    draft.append(
        "quota",
        &format!(
            "{{client-id={},producer-byte-rate=\"{rate}B/s\"}}",
            quoted(service.name)
        ),
    );
    draft.show_quota(rate);
}

/// Takes the heaviest of the services that have one `client.id` out of their quota.
pub(super) fn separate_quota(draft: &mut Draft<'_>) {
    let Some(Subject::Producer(throttled)) = draft.mechanism.subject() else {
        return;
    };
    let sharing = services_of(
        draft.run,
        obstacle::with_client_id_of(throttled, draft.run.simulation()),
    );
    let need = |it: &Service<'_>| ample(it.demand.bytes * it.instances as f64);
    if let Some(&heaviest) = sharing
        .iter()
        .max_by_key(|it| need(it))
        .filter(|_| sharing.len() > 1)
    {
        own_quota(draft, heaviest, need(&heaviest));
    }
}

/// Lowers a constant rate to a little below what was acknowledged. That shortens delays, but
/// delivers no record that failed or stayed unsent.
pub(super) fn lower_rate(draft: &mut Draft<'_>) {
    let ([service], []) = (&draft.services[..], draft.causes) else {
        return;
    };
    if draft.class <= Class::Delivery {
        return draft.advise();
    }
    let acked = draft
        .run
        .simulation()
        .producer_totals(service.first)
        .records_acked as f64;
    let rate = acked
        / draft
            .run
            .now()
            .since(service.config.start)
            .as_seconds()
            .max(1.0);
    let is_only = service.config.loads.len() == 1;
    draft.loads(|_, load| {
        let Rate::Steps(steps) = &load.rate else {
            return None;
        };
        let is_constant = steps.iter().all(|it| it.from == SimTime::ZERO);
        setting(
            is_only && is_constant && load.replay.is_none() && rate >= 2.0,
            "rate",
            ample(0.7 * rate),
        )
    });
    draft.advise();
}

pub(super) fn compress(draft: &mut Draft<'_>) {
    // Generated values are random unless the load says how they compress.
    let is_compressible = |load: &LoadConfig| {
        load.compresses_to_ppm.is_some() || matches!(load.values, ValueConfig::Sample(_))
    };
    draft
        .services
        .retain(|it| it.config.loads.iter().any(is_compressible));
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

/// As large as the topic's limit and a quarter of the buffer allow. A distant client also needs
/// the TCP window for them.
pub(super) fn larger_batches(draft: &mut Draft<'_>) {
    let topics = || draft.topics.iter().filter_map(|&it| draft.existing(it));
    let limit = topics()
        .map(|it| it.settings.max_message_bytes / 2)
        .min()
        .unwrap_or(BATCH_BYTES);
    let partitions = topics()
        .map(|it| it.replicas.len() as u64)
        .sum::<u64>()
        .max(1);
    let simulation = draft.run.simulation();
    let exceeds_window = draft.services.iter().any(|it| {
        let links = draft.config.broker_indices().filter_map(|broker| {
            simulation.link_quality(Peer::Producer(it.first), Peer::Broker(broker))
        });
        links
            .map(|(round_trip, _)| round_trip.as_seconds())
            .any(|seconds| WINDOW_BYTES < seconds * it.demand.bytes)
    });
    if exceeds_window {
        socket_buffers(draft);
    }
    // Lingering slows an application that waits for each record, and a commit ends every batch.
    draft.services.retain(|service| {
        let mut transactions = service.config.loads.iter().filter_map(|it| it.transaction);
        !awaits_acks(service)
            && !transactions.any(|it| matches!(it.ends, TransactionEnd::Records(..=2)))
    });
    draft.clients(|client| setting(client.linger() < LINGER, "linger.ms", LINGER.as_millis()));
    draft.clients(|client| {
        let fitting = client
            .java()
            .map_or(u64::MAX, |it| it.buffer_memory / 4 / partitions);
        let wanted = BATCH_BYTES
            .max(client.batch_size().saturating_mul(2))
            .min(limit);
        let size = 1 << fitting.min(wanted.into()).checked_ilog2()?;
        setting(client.batch_size() < size, "batch.size", size)
    });
    larger_requests(draft);
}

pub(super) fn larger_requests(draft: &mut Draft<'_>) {
    let run = draft.run;
    draft.each_service(|it| {
        let limit = RequestLimit::of(it.first, run.simulation(), run.insight());
        setting(true, limit.key, limit.raised?)
    });
}

pub(super) fn smaller_batches(draft: &mut Draft<'_>) {
    let partitions: u64 = draft
        .topics
        .iter()
        .map(|&it| u64::from(draft.run.simulation().partitions_of(it)))
        .sum();
    draft.clients(|client| {
        let java = client.java()?;
        let is_crowded = java.buffer_memory < 2 * partitions * u64::from(java.batch_size);
        setting(
            is_crowded && SMALL_BATCH_BYTES < java.batch_size,
            "batch.size",
            SMALL_BATCH_BYTES,
        )
    });
}

pub(super) fn more_in_flight(draft: &mut Draft<'_>) {
    draft.services.retain(has_idempotence);
    draft.clients(|client| setting(client.max_in_flight() < 5, IN_FLIGHT, 5));
}

/// The default for a long linger time, and otherwise none.
pub(super) fn no_linger(draft: &mut Draft<'_>) {
    // A commit does not wait for `linger.ms`.
    if draft.mechanism == Mechanism::Synchronous {
        draft.services.retain(awaits_acks);
    }
    draft.clients(|client| {
        setting(
            client.linger() > SimSpan::ZERO,
            "linger.ms",
            if LINGER < client.linger() { 5 } else { 0 },
        )
    });
}

fn awaits_acks(service: &Service<'_>) -> bool {
    service
        .config
        .loads
        .iter()
        .any(|it| it.await_acks != AwaitAcks::None)
}

pub(super) fn asynchronous(draft: &mut Draft<'_>) {
    draft.loads(|_, load| setting(load.await_acks != AwaitAcks::None, "await", "none"));
}

pub(super) fn poll(draft: &mut Draft<'_>) {
    draft.loads(|client, load| {
        let is_rare = load.polling != Polling::Interval(SimSpan::from_millis(10));
        setting(client.rdkafka().is_some() && is_rare, "poll", "10ms")
    });
}

pub(super) fn fast_callbacks(draft: &mut Draft<'_>) {
    draft.loads(|_, _| setting(true, "callback-time", "1us"));
}

/// Leaves the TCP window to the operating system at both ends.
pub(super) fn socket_buffers(draft: &mut Draft<'_>) {
    draft.each_service(|it| {
        let (key, automatic) = match it.config.client {
            ClientConfig::Java(_) => ("send.buffer.bytes", -1),
            ClientConfig::Rdkafka(_) => ("socket.send.buffer.bytes", 0),
        };
        setting(it.client.value(key).ok()? > 0.0, key, automatic)
    });
    draft.brokers("socket.receive.buffer.bytes", -1);
}

pub(super) fn share_producer(draft: &mut Draft<'_>) {
    let producers = &draft.run.scenario().config.producers;
    draft
        .services
        .retain(|it| producers[it.first.index()].churns_clients());
    draft.loads(|_, _| setting(true, "records-per-client", 1_000_000_000));
}
