//! Fits the remedies that outlast or shorten an outage, from its length and the producers' rates.

use super::draft::{Draft, Service, setting};
use super::size::Unit;
use crate::explain::client::Library;
use crate::insight::diagnosis::warning::WarningKind;
use crate::insight::diagnosis::why::Mechanism;
use crate::remedy::Remedy;
use crate::sim::command::{Command, LinkFault};
use crate::sim::config::ClientConfig;
use crate::sim::fact::Fact;
use crate::sim::time::SimTime;

/// The time in which a client reconnects and drains its backlog, at least.
const RECOVERY_MS: u64 = 10_000;
/// The default `request.timeout.ms`.
const REQUEST_TIMEOUT_MS: u64 = 30_000;
/// The longest wait of Linux between two retransmissions.
const RETRANSMISSION_MS_MAX: u64 = 120_000;
/// Twice the default `broker.heartbeat.interval.ms`.
const BROKER_SESSION_MS: u64 = 4_000;
/// A third of the default request timeout and of the default `replica.lag.time.max.ms`.
const IMPATIENT_MS: u64 = 10_000;

/// The milliseconds of the longest fault and the recovery from it, in whole 10 s. Without a known
/// end, the fault lasts as long as its victims were late.
pub(super) fn outage_ms(draft: &Draft<'_>) -> u64 {
    let part = draft.part;
    let latencies = &draft.run.insight().latency().by_record;
    let last = part
        .producers()
        .filter_map(|it| latencies.producer(it)?.last_late)
        .fold(part.last, SimTime::max);
    let lengths = draft
        .causes
        .iter()
        .map(|it| it.duration().unwrap_or_else(|| last.since(it.at)));
    let length = lengths
        .max()
        .unwrap_or_else(|| last.since(part.first))
        .as_millis();
    let recovery = RECOVERY_MS
        .max(length / 10)
        .max(length.min(backoff_ms_max(draft)));
    (length + recovery).next_multiple_of(10_000)
}

/// TCP's backoff can double a cut, until a request times out and the client reconnects.
fn backoff_ms_max(draft: &Draft<'_>) -> u64 {
    let mut commands = draft
        .causes
        .iter()
        .filter(|it| it.duration().is_some())
        .flat_map(|it| it.steps());
    let has_one_timeout = |service: &Service<'_>| match service.client.library {
        Library::Python(it) => it.expires_with_request(),
        _ => false,
    };
    if !commands.any(|it| matches!(it, Command::Link(_, _, LinkFault::Cut))) {
        0
    } else if draft.services.iter().any(has_one_timeout) {
        RETRANSMISSION_MS_MAX
    } else {
        REQUEST_TIMEOUT_MS
    }
}

/// Raises the delivery timeout, with the buffer and the transaction timeout that this needs.
pub(super) fn outlast_outage(draft: &mut Draft<'_>) {
    let outage = outage_ms(draft);
    let cap = draft.config.brokers[0].settings.transactions.max_timeout_ms;
    let longer = |client: &ClientConfig| {
        let timeout = client.delivery_timeout()?.as_millis();
        let longer = if timeout < outage {
            outage
        } else {
            2 * timeout
        };
        Some(longer.min(client.transactional_id().map_or(i32::MAX as u64, |_| cap)))
    };
    draft.clients(|client| {
        setting(
            client.delivery_timeout()?.as_millis() < longer(client)?,
            client
                .java()
                .map_or("message.timeout.ms", |_| "delivery.timeout.ms"),
            longer(client)?,
        )
    });
    draft.clients(|client| {
        setting(
            client.transaction_timeout_ms()? < longer(client)?,
            "transaction.timeout.ms",
            longer(client)?,
        )
    });
    larger_buffer(draft);
}

/// A load without a rate limit fills any buffer, unless it has a number of records.
pub(super) fn larger_buffer(draft: &mut Draft<'_>) {
    for service in draft.services.clone() {
        let is_endless = service
            .config
            .loads
            .iter()
            .any(|it| it.records_max.is_none());
        if is_endless && draft.run.simulation().is_unpaced(service.first) {
            continue;
        }

        let limits = match &service.config.client {
            ClientConfig::Java(it) => vec![("buffer.memory", Unit::Bytes, Some(it.buffer_memory))],
            ClientConfig::Rdkafka(it) => vec![
                (
                    "queue.buffering.max.messages",
                    Unit::Messages,
                    it.queue.messages_max.map(u64::from),
                ),
                (
                    "queue.buffering.max.kbytes",
                    Unit::Kibibytes,
                    Some(it.queue.value_bytes_max / 1_024),
                ),
            ],
        };
        for (key, unit, configured) in limits {
            if let Some(configured) = configured.filter(|&it| it < unit.buffer_max())
                && let Some(path) = draft.client(service, key, &configured.to_string())
            {
                draft.size(path, unit, configured as f64);
            }
        }
    }
}

/// For a Java client that has dropped its metadata during a fault.
pub(super) fn keep_metadata(draft: &mut Draft<'_>) {
    let mut entries = draft.run.insight().log().entries();
    let has_dropped = entries.any(|entry| {
        matches!(entry.first.fact, Fact::Rebootstrapped { producer }
            if draft.part.producers().any(|it| it == producer))
    });
    let has_moved = draft
        .causes
        .iter()
        .any(|it| it.repair() == Remedy::CorrectAddress);

    if has_dropped && !draft.causes.is_empty() && !has_moved {
        draft.clients(|client| {
            setting(
                client.java().is_some(),
                "metadata.recovery.strategy",
                "none",
            )
        });
    }
}

pub(super) fn longer_block(draft: &mut Draft<'_>) {
    // Without a fault, `send()` only waits for its first metadata.
    let outage = if draft.causes.is_empty() {
        RECOVERY_MS
    } else {
        outage_ms(draft)
    };
    let exists = draft
        .topics
        .iter()
        .all(|&it| draft.run.simulation().partitions_of(it) > 0);
    draft.clients(|client| {
        setting(
            exists && client.java()?.max_block_ms < outage,
            "max.block.ms",
            outage,
        )
    });
}

/// For calls that have waited in vain during a fault.
pub(super) fn fail_fast(draft: &mut Draft<'_>) {
    let has_refusals = |it: &Service<'_>| {
        it.config.client.java().is_some()
            && draft
                .run
                .simulation()
                .producer_totals(it.first)
                .records_refused
                > 0
    };
    if !draft.causes.is_empty() && draft.services.iter().any(has_refusals) {
        draft.advise();
    }
}

pub(super) fn shorter_requests(draft: &mut Draft<'_>) {
    draft.clients(|client| match client {
        ClientConfig::Java(it) => setting(
            IMPATIENT_MS < it.request_timeout_ms,
            "request.timeout.ms",
            IMPATIENT_MS,
        ),
        ClientConfig::Rdkafka(it) => setting(
            IMPATIENT_MS < it.connections.socket_timeout_ms,
            "socket.timeout.ms",
            IMPATIENT_MS,
        ),
    });
}

pub(super) fn faster_failover(draft: &mut Draft<'_>) {
    let controller = &draft.config.brokers[0].settings.controller;
    let timeout = BROKER_SESSION_MS.max(2 * controller.broker_heartbeat_interval_ms);
    // Waiting for the failover is safer than hurrying it.
    let can_wait = draft.part.cause.has_condition(WarningKind::BatchesExpiring)
        || draft.part.cause.has_condition(WarningKind::BufferBound);
    if timeout < controller.broker_session_timeout_ms
        && draft.config.brokers.len() > 1
        && !can_wait
        && !is_ailing(draft)
    {
        draft.brokers("broker.session.timeout.ms", timeout);
    }
}

pub(super) fn faster_isr_shrink(draft: &mut Draft<'_>) {
    let lag = draft.config.brokers[0].settings.replication.lag_time_max_ms;
    if IMPATIENT_MS < lag
        && !draft.causes.is_empty()
        && !is_ailing(draft)
        && !draft.part.cause.has(Mechanism::Failover)
    {
        draft.brokers("replica.lag.time.max.ms", IMPATIENT_MS);
    }
}

pub(super) fn close_idle(draft: &mut Draft<'_>) {
    let config = &draft.run.scenario().config;
    let commands = config.timeline.iter().flat_map(|(_, it)| &it.commands);
    let added = commands.filter_map(|command| match *command {
        Command::IdleTimeout(_, _, timeout) => timeout,
        _ => None,
    });
    let configured = config.idle_timeouts.iter().map(|&(_, _, timeout)| timeout);
    if let Some(timeout) = configured.chain(added).min() {
        let key = "connections.max.idle.ms";
        let idle = timeout.as_millis() / 2;
        draft.each_service(|it| setting(it.client.value(key).ok()? > idle as f64, key, idle));
    }
}

/// Whether a broker is slow or pauses. Giving up on it sooner would make it flap.
pub(super) fn is_ailing(draft: &Draft<'_>) -> bool {
    draft
        .causes
        .iter()
        .any(|it| matches!(it.repair(), Remedy::RepairBroker | Remedy::RepairDisk))
}
