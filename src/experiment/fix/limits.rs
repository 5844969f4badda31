//! The limits that may hold a producer back without a fault, each with the change that relaxes it.
//! Replays decide which of them binds.

use super::draft::{Draft, Service, services_of};
use super::{Fix, capacity};
use crate::insight::diagnosis::triage::{Class, ProblemHarm};
use crate::insight::diagnosis::warning::{Subject, WarningKind as Kind};
use crate::insight::diagnosis::why::{self, Explanation, Mechanism};
use crate::insight::observation::names;
use crate::remedy::Remedy;
use crate::session::Session;
use crate::sim::ids::ProducerIndex;
use crate::text::number;

/// A link with this many times the bandwidth that all producers need is no suspect.
const LINK_SPARE: f64 = 4.0;

#[derive(Clone, Debug)]
pub(crate) struct Limit {
    pub(crate) mechanism: Mechanism,
    pub(crate) relaxation: Fix,
    /// What that change is, as the subject of a sentence.
    pub(crate) relaxed: &'static str,
    /// The link of a chain that states the limit.
    pub(crate) statement: String,
}

/// The remedy that relaxes a kind of limit, and what a sentence calls that; `None` for any other
/// mechanism.
pub(crate) const fn relaxation(mechanism: Mechanism) -> Option<(Remedy, &'static str)> {
    Some(match mechanism {
        Mechanism::LinkSaturated
        | Mechanism::ReplicationSaturated
        | Mechanism::Condition(Kind::HostBandwidthBound | Kind::BrokerBandwidthBound, _) => {
            (Remedy::MoreBandwidth, "four times the bandwidth")
        }
        Mechanism::Condition(Kind::DiskBound, _) => {
            (Remedy::FasterDisks, "four times the disk rate")
        }
        Mechanism::Condition(Kind::Throttled, _) => (Remedy::RaiseQuota, "four times the quota"),
        Mechanism::Condition(Kind::SocketBufferBound, _) => {
            (Remedy::SocketBuffers, "a larger TCP window")
        }
        Mechanism::Condition(Kind::ReplicationBufferBound, _) => {
            (Remedy::ReplicaBuffers, "a larger TCP window")
        }
        Mechanism::Condition(Kind::HandlersSaturated, _) => {
            (Remedy::MoreHandlers, "a larger pool of request handlers")
        }
        Mechanism::Synchronous => (Remedy::Asynchronous, "sending asynchronously"),
        Mechanism::RoundTrips => (Remedy::MoveCloser, "a quarter of the round trip"),
        _ => return None,
    })
}

/// Whether a mechanism is only a consequence of some limit, or the load that meets it.
const fn is_consequence(mechanism: Mechanism) -> bool {
    matches!(
        mechanism,
        Mechanism::Overload(_)
            | Mechanism::SlowFollower
            | Mechanism::Condition(Kind::BufferBound | Kind::BatchesExpiring, _)
    )
}

/// Whether a chain blames nothing but the load and a limit that it meets.
pub(crate) fn is_about_limit(cause: &Explanation) -> bool {
    let mut mechanisms = cause.mechanisms();
    !cause.is_fault() && mechanisms.all(|it| is_consequence(it) || relaxation(it).is_some())
}

impl Session {
    /// The limits that may cause a harm. The one that its chain names comes first. It is empty if
    /// that one cannot be relaxed, since no replay could then be compared with it.
    pub(in crate::experiment) fn suspect_limits(&self, harm: &ProblemHarm) -> Vec<Limit> {
        let part = harm.whole();
        let class = harm.symptom.class();
        let is_slow =
            matches!(class, Class::Delivery | Class::Delay) && is_about_limit(&part.cause);
        let Some(victim) = part
            .producers()
            .next()
            .filter(|_| is_slow && !self.is_live())
        else {
            return Vec::new();
        };

        let named = part
            .cause
            .mechanisms()
            .rfind(|&it| relaxation(it).is_some());
        let waits = why::own_waiting(victim, self.simulation()).is_some();
        let others = [
            Mechanism::LinkSaturated,
            Mechanism::ReplicationSaturated,
            Mechanism::Condition(Kind::HostBandwidthBound, Subject::Producer(victim)),
            Mechanism::Condition(Kind::BrokerBandwidthBound, Subject::Run),
            Mechanism::Condition(Kind::DiskBound, Subject::Run),
            Mechanism::Condition(Kind::Throttled, Subject::Producer(victim)),
            if waits {
                Mechanism::Synchronous
            } else {
                Mechanism::RoundTrips
            },
            Mechanism::Condition(Kind::HandlersSaturated, Subject::Run),
        ];

        // A shorter round trip also relaxes a TCP window, so it is no rival of that.
        let is_window = named
            .and_then(relaxation)
            .is_some_and(|it| matches!(it.0, Remedy::SocketBuffers | Remedy::ReplicaBuffers));
        let others = others
            .into_iter()
            .filter(|&it| !(is_window && it == Mechanism::RoundTrips));

        let mut limits: Vec<Limit> = Vec::new();
        for mechanism in named.into_iter().chain(others) {
            let draft = Draft::new(self, &part, class, &[], mechanism);
            match Limit::of(draft, victim, Some(mechanism) == named) {
                Some(new)
                    if limits
                        .iter()
                        .all(|it| it.relaxation.changes != new.relaxation.changes) =>
                {
                    limits.push(new);
                }
                None if Some(mechanism) == named => return Vec::new(),
                _ => {}
            }
        }
        limits
    }

    /// A chain with the limit that replays have found, and with the load that meets it.
    pub(in crate::experiment) fn with_limit(
        &self,
        cause: &Explanation,
        limit: &Limit,
        victim: ProducerIndex,
    ) -> Explanation {
        let mut mechanisms = cause.mechanisms();
        let named = mechanisms.find_map(|it| match it {
            Mechanism::Overload(producer) => Some(producer),
            _ => None,
        });
        if cause.has(limit.mechanism) {
            let mut cause = cause.clone();
            if let Some(producer) = named {
                cause.restate(
                    Mechanism::Overload(producer),
                    &self.load_text(producer, victim, limit),
                );
            }
            return cause;
        }

        let mut links = vec![(limit.mechanism, limit.statement.clone())];
        if limit.mechanism != Mechanism::Synchronous {
            let services = services_of(self, self.simulation().exact_producers());
            let heaviest = services.iter().max_by_key(|it| bytes_of(it) as u64);
            let producer = heaviest
                .filter(|_| limit.shared().is_some())
                .map_or(victim, |it| it.first);
            links.push((
                Mechanism::Overload(producer),
                self.load_text(producer, victim, limit),
            ));
        }
        cause.replaced_from(
            |it| {
                relaxation(it).is_some()
                    || matches!(it, Mechanism::Overload(_) | Mechanism::SlowFollower)
            },
            links,
        )
    }

    fn load_text(&self, producer: ProducerIndex, victim: ProducerIndex, limit: &Limit) -> String {
        let simulation = self.simulation();
        let [name, victim] = [producer, victim].map(|it| names::service_of(simulation, it));
        let instances = simulation
            .exact_producers()
            .filter(|&it| names::service_of(simulation, it) == name);
        let rate: f64 = instances
            .map(|it| self.insight().demand(simulation, it, None).records)
            .sum();
        let load = if simulation.is_unpaced(producer) {
            "has no rate limit".to_owned()
        } else {
            format!(
                "offers up to {} records/s",
                number::count(rate.ceil() as u64)
            )
        };
        match limit.shared().filter(|_| name != victim) {
            Some(shared) => {
                format!("`{name}` {load}, and saturates {shared} that `{victim}` shares")
            }
            None => format!("`{name}` {load}"),
        }
    }
}

/// The peak bytes per second of all instances of a service.
fn bytes_of(service: &Service<'_>) -> f64 {
    service.demand.bytes * service.instances as f64
}

impl Limit {
    /// `None` if the scenario lacks this limit, or has plenty of it and no chain names it.
    fn of(draft: Draft<'_>, victim: ProducerIndex, is_named: bool) -> Option<Self> {
        let Draft { run, mechanism, .. } = draft;
        let (remedy, relaxed) = relaxation(mechanism)?;
        let links = capacity::links(&draft);
        let relaxation = draft.complete(remedy).filter(Fix::can_be_replayed)?;

        let name = names::service_of(run.simulation(), victim);
        let saturated = |what: &str| {
            Some(format!(
                "{what} saturated at {}",
                relaxation.configured_capacity()?
            ))
        };
        let statement = match mechanism {
            Mechanism::LinkSaturated | Mechanism::ReplicationSaturated => {
                let services = services_of(run, run.simulation().exact_producers());
                let need: f64 = services.iter().map(bytes_of).sum();
                let least = links.iter().filter_map(|it| it.bandwidth).min()?;
                if LINK_SPARE * need < least as f64 && !is_named {
                    return None;
                }
                saturated(match mechanism {
                    Mechanism::LinkSaturated => "the links to the brokers are",
                    _ => "the links between the brokers are",
                })?
            }
            Mechanism::Condition(Kind::HostBandwidthBound, _) => {
                saturated(&format!("the network interface of `{name}` is"))?
            }
            Mechanism::Condition(Kind::BrokerBandwidthBound, _) => {
                saturated("the brokers' network interfaces are")?
            }
            Mechanism::Condition(Kind::DiskBound, _) => saturated("the brokers' disks are")?,
            Mechanism::Condition(Kind::Throttled, _) => {
                format!(
                    "brokers throttle `{name}` to its producer_byte_rate quota of {}",
                    relaxation.configured_capacity()?
                )
            }
            Mechanism::Condition(Kind::HandlersSaturated, _) => {
                "requests arrive faster than the brokers' request handlers complete them".to_owned()
            }
            Mechanism::RoundTrips => {
                let rtt = links.iter().map(|it| it.latency.times(2)).max()?;
                format!(
                    "round trips of {} limit what each connection carries",
                    number::span(rtt)
                )
            }
            Mechanism::Synchronous => why::own_waiting(victim, run.simulation())?,
            _ => "a connection carries one TCP window in each round trip".to_owned(),
        };
        Some(Self {
            mechanism,
            relaxation,
            relaxed,
            statement,
        })
    }

    /// Its name in JSON.
    pub(crate) const fn name(&self) -> &'static str {
        match self.mechanism {
            Mechanism::LinkSaturated => "link",
            Mechanism::ReplicationSaturated => "replication-link",
            Mechanism::Condition(Kind::HostBandwidthBound, _) => "host-interface",
            Mechanism::Condition(Kind::BrokerBandwidthBound, _) => "broker-interface",
            Mechanism::Condition(Kind::DiskBound, _) => "disk",
            Mechanism::Condition(Kind::Throttled, _) => "quota",
            Mechanism::Condition(Kind::HandlersSaturated, _) => "request-handlers",
            Mechanism::Condition(..) => "tcp-window",
            Mechanism::RoundTrips => "round-trip",
            _ => "synchronous-send",
        }
    }

    /// The resource, if all producers share it.
    pub(crate) const fn shared(&self) -> Option<&'static str> {
        match self.mechanism {
            Mechanism::Condition(Kind::DiskBound, _) => Some("the disks"),
            Mechanism::Condition(Kind::HandlersSaturated, _) => Some("the request handlers"),
            Mechanism::ReplicationSaturated
            | Mechanism::Condition(Kind::BrokerBandwidthBound, _) => Some("the network"),
            _ => None,
        }
    }
}
