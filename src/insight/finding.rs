//! Problems with sockets, hosts, addresses, logins, threads, disks and heaps.
//!
//! Each finding is a warning, and also a link in `why` chains.

mod about;

use super::events::symptom::client_name;
use super::names;
use super::warning::{Scope, Subject};
use crate::sim::Simulation;
use crate::sim::config::DURATION_MAX;
use crate::sim::environment::ClientIndex;
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex};
use crate::sim::symptom::{Seen, SymptomKind};
use crate::sim::time::{SimSpan, SimTime};
use crate::text::number::{bytes, count, percent};

/// How long a symptom counts after it was last seen.
const RECENT: SimSpan = SimSpan::from_seconds(10);
/// The same for symptoms that a client notices only after a default timeout.
const TIMEOUT: SimSpan = SimSpan::from_seconds(30);
/// The share of time from which a closed TCP window is the limit.
const WINDOW_BOUND: f64 = 0.5;
/// The share from which a thread or an interface is saturated, or a disk or heap nearly full.
pub(crate) const SATURATED: f64 = 0.85;
/// A wait for a request handler that is worth a warning.
const QUEUE_TIME_LONG: SimSpan = SimSpan::from_millis(20);
/// Clients of one application from which it churns.
const CLIENTS_MANY: u64 = 100;

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum Finding {
    AuthenticationFailing,
    AuthorizationFailing,
    AddressUnreachable,
    IdleConnectionsDropped,
    LateRequests,
    SlowCallbacks,
    CompressionBound,
    HostBandwidthBound,
    SocketBufferBound,
    ClientChurn,
    ConsumersLockedOut,
    FetchBufferBound,
    DiskFull,
    DiskFilling,
    HeapPressure,
    HandlersSaturated,
    BrokerBandwidthBound,
    ReplicationBufferBound,
}

/// What is said about a finding wherever it occurs.
pub(crate) struct About {
    pub(crate) scope: Scope,
    /// What fits behind a count.
    pub(crate) summary: &'static str,
    #[cfg_attr(
        not(test),
        expect(dead_code, reason = "only the generated reference shows it")
    )]
    pub(crate) trigger: &'static str,
    #[cfg_attr(
        not(test),
        expect(dead_code, reason = "only the generated reference shows it")
    )]
    pub(crate) fix: &'static str,
    /// The beginnings of the command lines that can cause it.
    pub(crate) commands: &'static [&'static str],
    /// Its cause if no such command was given.
    pub(crate) cause: &'static str,
}

/// A finding that holds now.
pub(crate) struct Observed {
    pub(crate) at: Option<SimTime>,
    pub(crate) text: String,
}

impl Finding {
    /// The findings that hold for a subject, most telling first.
    pub(crate) fn all(subject: Subject, simulation: &Simulation) -> impl Iterator<Item = Self> {
        let all = <Self as strum::VariantArray>::VARIANTS.iter().copied();
        all.filter(move |finding| finding.observe(subject, simulation).is_some())
    }

    pub(crate) fn observe(self, subject: Subject, simulation: &Simulation) -> Option<Observed> {
        match subject {
            Subject::Producer(producer) => self.of_producer(producer, simulation),
            Subject::Group(group) => self.of_group(group, simulation),
            Subject::Broker(broker) => self
                .of_broker(broker, simulation)
                .map(|text| Observed { at: None, text }),
            Subject::Topic(_) | Subject::Run => None,
        }
    }

    fn of_producer(self, producer: ProducerIndex, simulation: &Simulation) -> Option<Observed> {
        let (client, name) = (
            ClientIndex::Producer(producer),
            names::producer(simulation.config(), producer),
        );
        let symptom = |kind, within| recent(simulation, (kind, client), within);
        let text = match self {
            Self::AuthenticationFailing => {
                let stuck = simulation.has_lost_producer_id_request(producer).then(|| Observed {
                    at: None,
                    text: format!("{name} lost its InitProducerId request to a failed authentication, and sends nothing until it is restarted"),
                });
                return symptom(SymptomKind::AuthenticationFailed, RECENT).or(stuck);
            }
            Self::AuthorizationFailing => return symptom(SymptomKind::AuthorizationFailed, RECENT),
            Self::AddressUnreachable => {
                // A client whose constructor failed makes no further attempt.
                let has_no_client = simulation.has_failed_to_construct(producer);
                let within = if has_no_client { DURATION_MAX } else { RECENT };
                return symptom(SymptomKind::ConnectFailed, within);
            }
            Self::IdleConnectionsDropped => {
                return symptom(SymptomKind::ConnectionDropped, TIMEOUT);
            }
            Self::LateRequests => {
                // Sequence numbers make a late batch harmless, except in a transaction.
                let config = &simulation.config().producers[producer.index()].client;
                let is_safe = config.is_idempotent() && config.transactional_id().is_none();
                return symptom(SymptomKind::LateRequest, RECENT).filter(|_| !is_safe);
            }
            Self::SlowCallbacks => {
                let share = saturated(simulation.thread_shares(producer).callbacks)?;
                format!(
                    "{name} spends {share} of the time in delivery callbacks, which limits its rate and looks like a slow broker"
                )
            }
            Self::CompressionBound => {
                let share = saturated(simulation.thread_shares(producer).compression)?;
                format!("{name} spends {share} of its sending time on compression")
            }
            Self::HostBandwidthBound => {
                let share = saturated(simulation.client_utilization(client))?;
                format!("the host of {name} uses {share} of its network bandwidth")
            }
            Self::SocketBufferBound => window_bound(simulation, client)?,
            Self::ClientChurn => {
                let clients =
                    Some(simulation.clients_created(producer)).filter(|&it| it >= CLIENTS_MANY)?;
                format!(
                    "{name} has created {} clients; each idempotent one leaves a producer id in the brokers' heaps",
                    count(clients)
                )
            }
            _ => return None,
        };
        Some(Observed { at: None, text })
    }

    fn of_group(self, group: GroupIndex, simulation: &Simulation) -> Option<Observed> {
        let mut members = simulation.members_of(group).map(ClientIndex::Consumer);
        let kinds = [
            SymptomKind::AuthenticationFailed,
            SymptomKind::AuthorizationFailed,
            SymptomKind::ConnectFailed,
            SymptomKind::ConnectionDropped,
        ];
        match self {
            Self::ConsumersLockedOut => members.find_map(|member| {
                kinds
                    .iter()
                    .find_map(|&kind| recent(simulation, (kind, member), TIMEOUT))
            }),
            Self::FetchBufferBound => members
                .find_map(|member| window_bound(simulation, member))
                .map(|text| Observed { at: None, text }),
            _ => None,
        }
    }

    fn of_broker(self, broker: BrokerIndex, simulation: &Simulation) -> Option<String> {
        let name = || names::broker(simulation.config(), broker);
        Some(match self {
            Self::DiskFull if simulation.is_disk_full(broker) => {
                format!("the disk of broker {} is full, so it cannot run", name())
            }
            Self::DiskFilling if !simulation.is_disk_full(broker) => {
                let size = simulation.disk_size(broker)?;
                let share = saturated(simulation.disk_share(broker)?)?;
                format!(
                    "broker {} uses {share} of its {} disk, and halts when that is full",
                    name(),
                    bytes(size)
                )
            }
            Self::HeapPressure => {
                let share = saturated(simulation.heap_share(broker)?)?;
                let ids = count(simulation.producer_id_count(broker));
                format!(
                    "live data fills {share} of the heap of broker {}, which remembers {ids} producer ids",
                    name()
                )
            }
            Self::HandlersSaturated => {
                let handlers = Some(simulation.handlers(broker))
                    .filter(|it| it.queue_time >= QUEUE_TIME_LONG)?;
                let (waiting, millis) = (handlers.queue_size, handlers.queue_time.as_millis());
                format!(
                    "requests wait up to {millis} ms for a handler on broker {}, in a queue of {waiting} (num.io.threads={})",
                    name(),
                    handlers.threads
                )
            }
            Self::BrokerBandwidthBound => {
                let share = saturated(simulation.broker_utilization(broker))?;
                format!("broker {} uses {share} of its network bandwidth", name())
            }
            Self::ReplicationBufferBound => {
                let (leader, share) = most_bound(simulation, |it| {
                    simulation.replication_window_closed_share(it, broker)
                })?;
                format!(
                    "replication from broker {leader} to broker {} waits for the TCP window {share} of the time",
                    name()
                )
            }
            _ => return None,
        })
    }
}

/// A share as a percentage, if it counts as saturated.
fn saturated(share: f64) -> Option<String> {
    (share >= SATURATED).then(|| percent(share.min(1.0)))
}

fn recent(
    simulation: &Simulation,
    (kind, client): (SymptomKind, ClientIndex),
    within: SimSpan,
) -> Option<Observed> {
    let seen: &Seen = simulation
        .symptoms(kind, Some(client))
        .filter(|seen| !seen.is_resolved)
        .max_by_key(|seen| seen.last)?;
    let times = if seen.count > 1 {
        format!(" ({} times)", count(seen.count))
    } else {
        String::new()
    };
    (simulation.now().since(seen.last) <= within).then(|| Observed {
        at: Some(seen.last),
        text: seen.symptom.text(simulation.config()) + &times,
    })
}

fn window_bound(simulation: &Simulation, client: ClientIndex) -> Option<String> {
    let (broker, share) = most_bound(simulation, |it| simulation.window_closed_share(client, it))?;
    let client = client_name(client, simulation.config());
    Some(format!(
        "the connection between {client} and broker {broker} waits for the TCP window {share} of the time"
    ))
}

/// The id of the broker with the highest share, and that share, if the window limits it.
fn most_bound(
    simulation: &Simulation,
    share: impl Fn(BrokerIndex) -> f64,
) -> Option<(String, String)> {
    let brokers = (0..simulation.config().brokers.len() as u16).map(BrokerIndex);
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
