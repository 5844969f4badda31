//! What the accounts and the end of a finished run show, by service, group and broker. A runbook's
//! run is compared with others in these terms.

use crate::compact::SortedMap;
use crate::insight::diagnosis::warning::Subject;
use crate::insight::measurement::accounts::simulated;
use crate::insight::measurement::accounts::thresholds::{Traffic, is_remarkable};
use crate::insight::measurement::hazard::Hazard;
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::os::interrupt::Interrupted;
use crate::report::summary::SummaryTable;
use crate::session::Session;
use crate::sim::Simulation;
use crate::sim::config::Peer;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;

/// The time in which a change shows its effect: the controller has fenced a dead broker by then.
pub(super) const SETTLING: SimSpan = SimSpan::from_seconds(15);
pub(super) const JUDGING: &str = "judging the harm";

/// A count of a service's or a group's account.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Damage {
    Lost,
    Skipped,
    /// Failed, or refused and dropped.
    Failed,
    /// Apart from the times at which the operator had stopped the producer.
    NeverSent,
    /// In the buffer of a producer that has exited.
    Abandoned,
}

/// What is wrong with a service, group or broker at the end of a run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Trouble {
    Stopped,
    Failing,
    Behind,
    FillingDisk,
    MovedKeys,
}

/// The counts above zero, by the name of who has them.
pub(super) type Damages = SortedMap<(String, Damage), u64>;
/// A clause for each trouble, by the name of who has it.
type Troubles = SortedMap<(String, Trouble), String>;

pub(super) struct Run {
    pub(super) session: Session,
    pub(super) damages: Damages,
    pub(super) troubles: Troubles,
    /// The counts shortly before the end.
    earlier: Damages,
}

impl Damage {
    pub(super) fn text(self, name: &str, records: u64) -> String {
        let text = count(records, "record");
        match self {
            Self::Lost => format!("`{name}` lost {}", count(records, "acknowledged record")),
            Self::Skipped => format!("group `{name}` skipped {text}"),
            Self::Failed => format!("`{name}` had {text} failed or refused"),
            Self::NeverSent => format!("`{name}` was held up, and never sent {text}"),
            Self::Abandoned => format!("`{name}` exited with {text} in its buffer"),
        }
    }
}

impl Run {
    /// Continues a session to `end`, and finishes it there.
    pub(super) fn of(mut session: Session, end: SimTime) -> Result<Self, Interrupted> {
        let before = SimTime::ZERO + end.since(SimTime::ZERO + SETTLING);
        session.run_to(JUDGING, before.max(session.now()))?;
        let earlier = damages(&session);
        session.run_to(JUDGING, end.max(session.now()))?;
        session.finish();

        let damages = damages(&session);
        let mut troubles = troubles(&session);
        for (key @ (service, damage), &records) in &damages {
            if *damage == Damage::Failed && earlier.get(key) < Some(&records) {
                let text = damage.text(service, records) + ", and still fails at the end";
                troubles.insert((service.clone(), Trouble::Failing), text);
            }
        }
        Ok(Self {
            session,
            damages,
            troubles,
            earlier,
        })
    }

    /// Whether a count still rises at the end.
    pub(super) fn is_rising(&self, key: &(String, Damage)) -> bool {
        let [earlier, last] = [&self.earlier, &self.damages].map(|it| *it.get(key).unwrap_or(&0));
        is_remarkable(last.saturating_sub(earlier), earlier)
    }

    pub(super) fn summary(&self) -> SummaryTable {
        SummaryTable::of(&self.session, &self.session.run_summary())
    }
}

/// The producers of applications, and not those of Kafka's tools.
fn applications(simulation: &Simulation) -> impl Iterator<Item = ProducerIndex> {
    simulated(simulation).filter(|&it| simulation.config().tool_producers().all(|tool| tool != it))
}

pub(super) fn damages(session: &Session) -> Damages {
    let accounts = session.accounts();
    let mut damages = Damages::new();
    let mut add = |host, damage, records| {
        if records > 0 {
            *damages.entry((owner(host, session), damage)).or_default() += records;
        }
    };

    for producer in applications(session.simulation()) {
        let host = Peer::Producer(producer);
        let account = accounts.producer(producer);
        let stopped = session
            .rehearsal()
            .map_or(0, |it| it.pauses.missed_while_stopped(producer));
        let never_sent = account.never_sent.saturating_sub(stopped);

        add(host, Damage::Lost, account.lost);
        add(host, Damage::Failed, account.failed + account.dropped);

        // An ordinary restart of a broker or a producer costs a moment of traffic.
        let traffic = Traffic {
            records: account.sent + account.never_sent,
            duration: session.now().since(SimTime::ZERO),
        };
        for (damage, records) in [
            (Damage::NeverSent, never_sent),
            (Damage::Abandoned, account.abandoned),
        ] {
            if !traffic.is_minor(records, SimSpan::ZERO) {
                add(host, damage, records);
            }
        }
    }
    for group in session.insight().groups() {
        add(
            Peer::Group(group.index),
            Damage::Skipped,
            accounts.offsets_skipped(group),
        );
    }
    damages
}

/// The service, group or broker that a host belongs to.
pub(super) fn owner(host: Peer, session: &Session) -> String {
    match host {
        Peer::Producer(it) => names::service_of(session.simulation(), it).to_owned(),
        _ => session.names().peer_name(host),
    }
}

/// The backlogs that rise, the disks that fill and the keys that move.
pub(super) fn threats(session: &Session) -> Troubles {
    let threats = session
        .insight()
        .ending(session.simulation())
        .into_owned()
        .threats;
    let troubles = threats.into_iter().filter_map(|threat| {
        let host = match threat.subject {
            Subject::Producer(it) => Peer::Producer(it),
            Subject::Group(it) => Peer::Group(it),
            Subject::Broker(it) => Peer::Broker(it),
            Subject::Topic(it) => {
                let name = format!("topic {}", session.simulation().config().topic_name(it));
                return Some(((name, Trouble::MovedKeys), threat.text));
            }
            Subject::Run => return None,
        };
        let trouble = match threat.hazard {
            Hazard::FillingDisk => Trouble::FillingDisk,
            _ => Trouble::Behind,
        };
        Some(((owner(host, session), trouble), threat.text))
    });
    troubles.collect()
}

/// The [`threats`], the clients that are stopped, and the brokers that are down with replicas.
fn troubles(session: &Session) -> Troubles {
    let simulation = session.simulation();
    let mut troubles = threats(session);

    let mut has_instance = SortedMap::<&str, bool>::new();
    for producer in applications(simulation) {
        let service = names::service_of(simulation, producer);
        *has_instance.entry(service).or_default() |=
            simulation.producer(producer).state != ProcessState::Exited;
    }
    for (service, _) in has_instance.into_iter().filter(|&(_, runs)| !runs) {
        let text = format!("`{service}` is left stopped");
        troubles.insert((service.to_owned(), Trouble::Stopped), text);
    }

    for group in simulation.config().group_indices() {
        let mut states = simulation
            .members_of(group)
            .map(|it| simulation.consumer(it).state)
            .peekable();
        if states.peek().is_some()
            && states.all(|it| matches!(it, ProcessState::Exited | ProcessState::Closed))
        {
            let name = owner(Peer::Group(group), session);
            let text = format!("group `{name}` is left without a running member");
            troubles.insert((name, Trouble::Stopped), text);
        }
    }

    let partitions = session.insight().partitions();
    for broker in simulation.config().broker_indices() {
        let has_replicas = partitions.iter().any(|it| it.replicas.contains(&broker));
        if has_replicas && simulation.is_stopping_or_down(broker) {
            let id = owner(Peer::Broker(broker), session);
            let text = format!("broker {id} is left down, and still has replicas");
            troubles.insert((id, Trouble::Stopped), text);
        }
    }
    troubles
}
