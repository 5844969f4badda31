//! Detects infrastructure problems of clients and brokers: failed authentication, unreachable
//! addresses, TCP windows, and saturated threads, networks, disks and heaps.
//!
//! Each condition is a warning, and also a link in `why` chains.

use crate::insight::observation::events::symptom::client_name;
use crate::insight::observation::message::Message;
use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::command::operation::Credential;
use crate::sim::config::DURATION_MAX;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::symptom::{Detail, Seen, SymptomKind};
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::text::number::{bytes, count, moment, percent};

/// How long a symptom counts after it was last seen.
pub(crate) const RECENT: SimSpan = SimSpan::from_seconds(10);
/// The same for symptoms that a client notices only after a default timeout.
const TIMEOUT: SimSpan = SimSpan::from_seconds(30);
/// The text of an older symptom gives its time, since the cause may be gone.
const CURRENT: SimSpan = SimSpan::from_seconds(2);
/// A connection is window-bound if its TCP window is closed for this share of the time.
const WINDOW_BOUND: f64 = 0.5;
/// The utilization at which a thread or interface is saturated, or a disk or heap nearly full.
pub(crate) const SATURATED: f64 = 0.85;
/// The request queue time that raises a warning.
const QUEUE_TIME_LONG: SimSpan = SimSpan::from_millis(20);
/// The number of clients created by one application that counts as churn.
const CLIENTS_MANY: u64 = 100;

/// A condition that holds now.
pub(crate) struct Observed {
    pub(crate) at: Option<SimTime>,
    pub(crate) message: Message,
    /// The symptom on which the condition is based, if any.
    pub(crate) seen: Option<Seen>,
}

impl Observed {
    fn now(message: impl Into<Message>) -> Self {
        Self {
            at: None,
            message: message.into(),
            seen: None,
        }
    }
}

/// The first condition that stops or slows a producer, in the order of the warnings.
pub(in crate::insight) fn holding_up(
    producer: ProducerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let checks = [
        authentication_failing,
        authorization_failing,
        address_unreachable,
        idle_connections_dropped,
        slow_callbacks,
        compression_bound,
        host_bandwidth_bound,
        socket_buffer_bound,
        protocol_mismatch,
        transactional_id_expired,
    ];
    checks.iter().find_map(|check| check(producer, simulation))
}

/// The first condition that slows a running broker, in the order of the warnings.
pub(in crate::insight) fn overloading(
    broker: BrokerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let checks = [
        heap_pressure,
        handlers_saturated,
        broker_bandwidth_bound,
        replication_buffer_bound,
    ];
    checks.iter().find_map(|check| check(broker, simulation))
}

pub(in crate::insight) fn authentication_failing(
    producer: ProducerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let kind = SymptomKind::AuthenticationFailed;
    let client = ClientIndex::Producer(producer);
    let failing = recent(simulation, kind, client, RECENT).map(with_expired_certificate);
    let is_stuck = simulation.has_lost_producer_id_request(producer)
        && protocol_mismatch(producer, simulation).is_none();
    if failing.is_some() || !is_stuck {
        return failing;
    }
    let name = names::producer(simulation.config(), producer);
    let seen = simulation.symptoms(kind, Some(client));
    Some(Observed {
        at: None,
        message: Message::new(format!(
            "`{name}` lost its InitProducerId request to a failed authentication, and sends \
             nothing until it is restarted"
        )),
        seen: seen.max_by_key(|it| it.last).cloned(),
    })
}

/// Adds the reason for a failed TLS handshake, which the client's exception does not give.
fn with_expired_certificate(mut observed: Observed) -> Observed {
    if let Some(seen) = &observed.seen
        && let Detail::AuthenticationFailed { credential, .. } = &seen.symptom.detail
    {
        observed.message.text.push_str(match credential {
            Credential::BrokerCertificate(_) => "; the broker's certificate expired",
            Credential::ClientCertificate(_) => "; the client's certificate expired",
            Credential::Sasl(_) => "",
        });
    }
    observed
}

pub(in crate::insight) fn protocol_mismatch(
    producer: ProducerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let client = ClientIndex::Producer(producer);
    recent(simulation, SymptomKind::ProtocolMismatch, client, RECENT)
}

pub(in crate::insight) fn authorization_failing(
    producer: ProducerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let client = ClientIndex::Producer(producer);
    recent(simulation, SymptomKind::AuthorizationFailed, client, RECENT)
}

pub(in crate::insight) fn address_unreachable(
    producer: ProducerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    // A client whose constructor failed makes no further attempt.
    let has_no_client = simulation.has_failed_to_construct(producer);
    let within = if has_no_client { DURATION_MAX } else { RECENT };
    let client = ClientIndex::Producer(producer);
    recent(simulation, SymptomKind::ConnectFailed, client, within)
}

pub(in crate::insight) fn idle_connections_dropped(
    producer: ProducerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let client = ClientIndex::Producer(producer);
    recent(simulation, SymptomKind::ConnectionDropped, client, TIMEOUT)
}

pub(in crate::insight) fn late_requests(
    producer: ProducerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    // Sequence numbers make a late batch harmless, except in a transaction.
    let config = simulation.client_settings(producer);
    let is_safe = config.is_idempotent() && config.transactional_id().is_none();
    let client = ClientIndex::Producer(producer);
    recent(simulation, SymptomKind::LateRequest, client, RECENT).filter(|_| !is_safe)
}

pub(in crate::insight) fn transactional_id_expired(
    producer: ProducerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let id = simulation.client_settings(producer).transactional_id()?;
    let (at, after) = simulation.id_expiry(id)?;
    let headline = format!(
        "transactional.id `{}` of producer `{}` has expired (transactional.id.expiration.ms={})",
        names::shown(id),
        names::producer(simulation.config(), producer),
        after.as_millis()
    );
    let detail = ": the coordinator rejects its producer id";
    let message = Message::new(headline).and(detail);
    Some(Observed {
        at: Some(at),
        ..Observed::now(message)
    })
}

pub(in crate::insight) fn slow_callbacks(
    producer: ProducerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let share = saturated(simulation.thread_shares(producer).callbacks)?;
    let name = names::producer(simulation.config(), producer);
    let headline = format!("`{name}` spends {share} of the time in delivery callbacks");
    let detail = ", which limits its rate and looks like a slow broker";
    Some(Observed::now(Message::new(headline).and(detail)))
}

pub(in crate::insight) fn compression_bound(
    producer: ProducerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let share = saturated(simulation.thread_shares(producer).compression)?;
    let name = names::producer(simulation.config(), producer);
    Some(Observed::now(format!(
        "`{name}` spends {share} of its sending time on compression"
    )))
}

pub(in crate::insight) fn host_bandwidth_bound(
    producer: ProducerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let share = saturated(simulation.client_utilization(ClientIndex::Producer(producer)))?;
    let name = names::producer(simulation.config(), producer);
    Some(Observed::now(format!(
        "the host of `{name}` uses {share} of its network bandwidth"
    )))
}

pub(in crate::insight) fn socket_buffer_bound(
    producer: ProducerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    window_bound(simulation, ClientIndex::Producer(producer))
}

pub(in crate::insight) fn client_churn(
    producer: ProducerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let clients = Some(simulation.clients_created(producer)).filter(|&it| it >= CLIENTS_MANY)?;
    let name = names::producer(simulation.config(), producer);
    let headline = format!("`{name}` has created {} clients", count(clients));
    let mut brokers = simulation.config().broker_indices();
    let has_limit = brokers.any(|it| simulation.heap_share(it).is_some());
    let settings = simulation.client_settings(producer);
    let detail = if has_limit && settings.is_idempotent() && settings.transactional_id().is_none() {
        "; each leaves a producer id in the brokers' heaps"
    } else {
        "; each must connect and fetch metadata before it sends"
    };
    Some(Observed::now(Message::new(headline).because(detail)))
}

pub(in crate::insight) fn consumers_locked_out(
    group: GroupIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let kinds = [
        SymptomKind::AuthenticationFailed,
        SymptomKind::AuthorizationFailed,
        SymptomKind::ConnectFailed,
        SymptomKind::ConnectionDropped,
    ];
    let mut members = simulation.members_of(group).map(ClientIndex::Consumer);
    members.find_map(|member| {
        let mut kinds = kinds.into_iter();
        // A mismatch recurs at every attempt, so it is over once it is no longer recent.
        recent(simulation, SymptomKind::ProtocolMismatch, member, RECENT)
            .or_else(|| kinds.find_map(|kind| recent(simulation, kind, member, TIMEOUT)))
    })
}

pub(in crate::insight) fn fetch_buffer_bound(
    group: GroupIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let mut members = simulation.members_of(group).map(ClientIndex::Consumer);
    members.find_map(|member| window_bound(simulation, member))
}

pub(in crate::insight) fn disk_full(
    broker: BrokerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    simulation.is_disk_full(broker).then(|| {
        let name = names::broker(simulation.config(), broker);
        Observed::now(format!(
            "the disk of broker {name} is full, so it cannot run"
        ))
    })
}

pub(in crate::insight) fn disk_filling(
    broker: BrokerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let size = simulation
        .disk_size(broker)
        .filter(|_| !simulation.is_disk_full(broker))?;
    let share = saturated(simulation.disk_share(broker)?)?;
    let name = names::broker(simulation.config(), broker);
    Some(Observed::now(format!(
        "broker {name} uses {share} of its {} disk, and halts when that is full",
        bytes(size)
    )))
}

pub(in crate::insight) fn heap_pressure(
    broker: BrokerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let share = saturated(simulation.heap_share(broker)?)?;
    let ids = count(simulation.producer_id_count(broker));
    let name = names::broker(simulation.config(), broker);
    Some(Observed::now(format!(
        "live data fills {share} of the heap of broker {name}, which remembers {ids} producer ids"
    )))
}

pub(in crate::insight) fn handlers_saturated(
    broker: BrokerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let handlers =
        Some(simulation.handlers(broker)).filter(|it| it.queue_time >= QUEUE_TIME_LONG)?;
    let waiting = handlers.queue_size;
    let millis = handlers.queue_time.as_millis();
    let name = names::broker(simulation.config(), broker);
    Some(Observed::now(format!(
        "requests wait up to {millis} ms for a handler on broker {name}, in a queue of {waiting} \
         (num.io.threads={})",
        handlers.threads
    )))
}

pub(in crate::insight) fn broker_bandwidth_bound(
    broker: BrokerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let share = saturated(simulation.broker_utilization(broker))?;
    let name = names::broker(simulation.config(), broker);
    Some(Observed::now(format!(
        "broker {name} uses {share} of its network bandwidth"
    )))
}

pub(in crate::insight) fn replication_buffer_bound(
    broker: BrokerIndex,
    simulation: &Simulation,
) -> Option<Observed> {
    let (leader, share) = most_bound(simulation, |it| {
        simulation.replication_window_closed_share(it, broker)
    })?;
    let name = names::broker(simulation.config(), broker);
    Some(Observed::now(format!(
        "replication from broker {leader} to broker {name} waits for the TCP window {share} of \
         the time"
    )))
}

/// A share as a percentage, if it counts as saturated.
fn saturated(share: f64) -> Option<String> {
    (share >= SATURATED).then(|| percent(share.min(1.0)))
}

fn recent(
    simulation: &Simulation,
    kind: SymptomKind,
    client: ClientIndex,
    within: SimSpan,
) -> Option<Observed> {
    let seen: &Seen = simulation
        .symptoms(kind, Some(client))
        .filter(|seen| !seen.is_resolved)
        .max_by_key(|seen| seen.last)?;
    let is_old = CURRENT < simulation.now().since(seen.last);
    let times = match (seen.count, is_old.then(|| moment(seen.last))) {
        (..=1, None) => String::new(),
        (..=1, Some(at)) => format!(" (at {at})"),
        (times, None) => format!(" ({} times)", count(times)),
        (times, Some(at)) => format!(" ({} times, last at {at})", count(times)),
    };
    (simulation.now().since(seen.last) <= within).then(|| Observed {
        at: Some(seen.last),
        message: seen.symptom.message(simulation.config()).and(times),
        seen: Some(seen.clone()),
    })
}

fn window_bound(simulation: &Simulation, client: ClientIndex) -> Option<Observed> {
    let (broker, share) = most_bound(simulation, |it| simulation.window_closed_share(client, it))?;
    let client = client_name(client, simulation.config());
    Some(Observed::now(format!(
        "the connection between `{client}` and broker {broker} waits for the TCP window {share} of \
         the time"
    )))
}

/// The id of the broker with the highest share, and that share, if the window limits it.
fn most_bound(
    simulation: &Simulation,
    share: impl Fn(BrokerIndex) -> f64,
) -> Option<(String, String)> {
    let brokers = simulation.config().broker_indices();
    let (broker, share) = brokers
        .map(|it| (it, share(it)))
        .max_by(|a, b| a.1.total_cmp(&b.1))?;
    (share >= WINDOW_BOUND).then(|| {
        (
            names::broker(simulation.config(), broker),
            percent(share.min(1.0)),
        )
    })
}
