//! What the player of a runbook waits for. It checks no more than the runbook does.

use crate::insight::accounts::simulated;
use crate::rehearsal::log::{Entry, Kind};
use crate::session::Session;
use crate::sim::Simulation;
use crate::sim::command::operation::Verb;
use crate::sim::fact::BrokerState;
use crate::sim::time::SimSpan;

/// The time in which a change shows its effect: the controller has fenced a dead broker by then.
pub(super) const SETTLING: SimSpan = SimSpan::from_seconds(15);

/// A condition, and the longest wait for it.
pub(super) struct Wait {
    pub(super) until: fn(&Session) -> bool,
    pub(super) limit: SimSpan,
}

/// Before each step. A broker has then been started, but need not have caught up.
pub(super) const OWN_ACTIONS: Wait = Wait {
    until: |session| session.in_progress().all(|it| it.team().is_some()),
    limit: SimSpan::from_seconds(120),
};
const ALL_ACTIONS: Wait = Wait {
    until: |session| session.in_progress().next().is_none(),
    limit: SimSpan::from_seconds(300),
};
const BROKERS: Wait = Wait {
    until: |session| have_brokers_started(session.simulation()),
    limit: SimSpan::from_seconds(120),
};
const REPLICAS: Wait = Wait {
    until: |session| {
        have_brokers_started(session.simulation()) && have_replicas_caught_up(session.simulation())
    },
    limit: SimSpan::from_seconds(120),
};

/// Until no record is late, or Kafka's default `delivery.timeout.ms` has failed it.
const RECORDS: Wait = Wait {
    until: |session| {
        let latencies = &session.insight().latency().by_record;
        let mut all = simulated(session.simulation()).filter_map(|it| latencies.producer(it));
        all.all(|it| it.overdue.is_none())
    },
    limit: SimSpan::from_seconds(120),
};

/// Until each broker that is up leads the partitions that prefer it. The limit allows for its start
/// and for Kafka's default `leader.imbalance.check.interval.seconds`.
pub(super) const PREFERRED_LEADERS: Wait = Wait {
    until: |session| {
        session.insight().partitions().iter().all(|partition| {
            partition.replicas.first().is_none_or(|&it| {
                partition.leader == Some(it) || session.simulation().stays_down(it)
            })
        })
    },
    limit: SimSpan::from_seconds(120 + 300),
};

/// After the last command of a runbook without an incident to resolve.
pub(super) const AFTER_MAINTENANCE: [Wait; 4] = [
    ALL_ACTIONS,
    Wait {
        until: |_| false,
        limit: SETTLING,
    },
    REPLICAS,
    RECORDS,
];

/// The waits of a `watch` that has made these reads. Before any change, it only inspects.
pub(super) fn of_watch(session: &Session, reads: &[Entry]) -> &'static [Wait] {
    let has_acted = session
        .command_log()
        .entries()
        .iter()
        .any(|it| it.kind == Kind::Change);
    let shows_replicas = reads.iter().flat_map(|it| &it.meanings).any(|it| {
        matches!(
            it.verb,
            Verb::DescribeTopics | Verb::ListReassignments | Verb::VerifyReassignment | Verb::Query
        )
    });
    match session.watch() {
        Some(watch) if has_acted && watch.follows_from.is_none() => {
            if shows_replicas {
                &[ALL_ACTIONS, REPLICAS]
            } else {
                &[ALL_ACTIONS, BROKERS]
            }
        }
        _ => &[],
    }
}

fn have_brokers_started(simulation: &Simulation) -> bool {
    let mut states = simulation
        .config()
        .broker_indices()
        .map(|it| simulation.broker(it).state);
    simulation.brokers_to_roll() == 0
        && !states.any(|it| matches!(it, BrokerState::Starting | BrokerState::ShuttingDown))
}

/// Whether each replica on a running broker is in sync.
fn have_replicas_caught_up(simulation: &Simulation) -> bool {
    simulation.partition_views().iter().all(|partition| {
        let mut behind = partition
            .replicas
            .iter()
            .filter(|it| !partition.isr.contains(it));
        behind.all(|&it| simulation.broker(it).state != BrokerState::Running)
    })
}
