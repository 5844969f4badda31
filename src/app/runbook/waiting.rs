//! What the player of a runbook waits for. It checks no more than the runbook does.

use super::run::{SETTLING, Trouble, threats};
use crate::insight::measurement::accounts::simulated;
use crate::kafka::settings::OffsetReset;
use crate::os::interrupt::Interrupted;
use crate::rehearsal::log::{Entry, Kind};
use crate::session::Session;
use crate::session::until::Stride;
use crate::sim::Simulation;
use crate::sim::command::operation::Verb;
use crate::sim::fact::BrokerState;
use crate::sim::ids::GroupIndex;
use crate::sim::time::{SimSpan, SimTime};

const STRIDE: SimSpan = SimSpan::from_seconds(1);

/// A condition, and the longest wait for it.
pub(super) struct Wait {
    pub(super) until: fn(&Session) -> bool,
    pub(super) limit: SimSpan,
}

/// The ways in which a runbook's run lets time pass.
pub(super) trait Waiting {
    fn wait_for(
        &mut self,
        latest: SimTime,
        is_met: impl Fn(&Session) -> bool,
    ) -> Result<(), Interrupted>;
    fn pass(&mut self, span: SimSpan) -> Result<(), Interrupted>;
    fn wait_until(&mut self, wait: &Wait) -> Result<(), Interrupted>;
}

impl Waiting for Session {
    fn wait_for(
        &mut self,
        latest: SimTime,
        is_met: impl Fn(&Session) -> bool,
    ) -> Result<(), Interrupted> {
        let stride = Stride::Every(self.scenario().config.sample.min(STRIDE));
        self.advance_until("playing", latest, stride, &is_met)
    }

    fn pass(&mut self, span: SimSpan) -> Result<(), Interrupted> {
        let left = self.end().since(self.now());
        self.wait_for(self.now() + span.min(left), |_| false)
    }

    fn wait_until(&mut self, wait: &Wait) -> Result<(), Interrupted> {
        self.wait_for(self.now() + wait.limit, wait.until)
    }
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

/// Until the reassignments of planned maintenance have finished.
const MOVES: Wait = Wait {
    until: |session| session.simulation().moving_partitions().is_empty(),
    limit: SimSpan::from_seconds(1_200),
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

/// Until each group has found the added partitions in which it can skip or has yet to read records.
/// The limit allows for twice Kafka's default `metadata.max.age.ms`.
pub(super) const NEW_PARTITIONS: Wait = Wait {
    until: |session| unaware_groups(session).next().is_none(),
    limit: SimSpan::from_seconds(2 * 300),
};

/// A backlog may rise for a time after the runbook, as a group's does while a producer drains.
pub(super) const BACKLOGS: Wait = Wait {
    until: |session| threats(session).keys().all(|it| it.1 != Trouble::Behind),
    limit: SimSpan::from_seconds(120),
};

/// After the last command of a runbook without an incident to resolve.
pub(super) const AFTER_MAINTENANCE: [Wait; 5] = [
    ALL_ACTIONS,
    Wait {
        until: |_| false,
        limit: SETTLING,
    },
    MOVES,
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

/// The running groups that have no position in an added partition, each with whether it will begin
/// at the end. One that begins at the start counts only once the partition has records.
pub(super) fn unaware_groups(session: &Session) -> impl Iterator<Item = (GroupIndex, bool)> {
    let simulation = session.simulation();
    let config = simulation.config();
    session.insight().groups().iter().filter_map(move |group| {
        let member = simulation.members_of(group.index).next()?;
        let skips = config.consumers[member.index()].settings.offset_reset == OffsetReset::Latest;
        let is_unaware = group.partitions.iter().any(|it| {
            let name = it.partition.name();
            config.has_grown(name.topic, name.number + 1)
                && simulation.covered_by(group.index, it.partition).is_none()
                && (skips || it.high_watermark > 0)
        });
        let is_simulated = group.members > 0 && simulation.focus().has_group(group.index);
        (is_unaware && is_simulated).then_some((group.index, skips))
    })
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
