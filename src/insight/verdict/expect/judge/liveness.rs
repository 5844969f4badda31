//! Distinguishes a metric that has nothing to measure from one whose subject is dead or stalled.

use crate::compact::SortedMap;
use crate::insight::measurement::accounts::unfinished::Waiting;
use crate::insight::observation::events::log::{exception_of, producer_of};
use crate::insight::observation::metrics::subject::Subject;
use crate::sim::Simulation;
use crate::sim::config::Peer;
use crate::sim::fact::{BrokerState, Stamped};
use crate::sim::ids::{ConsumerIndex, GroupIndex, ProducerIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;

/// The shortest window of a metric. A shorter wait cannot be why it has no value.
const WINDOW_MIN: SimSpan = SimSpan::from_seconds(1);

#[derive(Clone, Debug, Default)]
pub(super) struct Liveness {
    /// When each producer last gave its application an error.
    last_errors: SortedMap<ProducerIndex, SimTime>,
}

impl Liveness {
    pub(super) fn observe(&mut self, stamped: &Stamped) {
        if let Some(producer) = exception_of(&stamped.fact).and_then(|_| producer_of(&stamped.fact))
        {
            self.last_errors.insert(producer, stamped.at);
        }
    }

    /// Whether a metric of `subject` has had no value `since` then only for lack of work.
    pub(super) fn is_idle(
        &self,
        subject: Subject,
        since: SimTime,
        simulation: &Simulation,
    ) -> bool {
        let is_well = |producer| self.is_producer_well(producer, since, simulation);
        match (subject, subject.client(simulation.config())) {
            (_, Some(Peer::Producer(producer))) => is_well(producer),
            (
                Subject::Broker(broker)
                | Subject::BrokerTopic(broker, _)
                | Subject::Quota(broker, _),
                _,
            ) => {
                simulation.broker(broker).state == BrokerState::Running
                    && simulation.exact_producers().all(is_well)
            }
            (Subject::Topic(_), _) => simulation.exact_producers().all(is_well),
            // A member that was closed has handed its partitions to the others.
            (Subject::Member(member), Some(Peer::Group(group))) => {
                matches!(
                    simulation.consumer(member).state,
                    ProcessState::Running | ProcessState::Closed
                ) && is_consuming(group, simulation)
            }
            (
                Subject::Group(group)
                | Subject::GroupTopic(group, _)
                | Subject::GroupPartition(group, _),
                _,
            )
            | (_, Some(Peer::Group(group))) => is_consuming(group, simulation),
            _ => false,
        }
    }

    /// Whether a producer runs or has finished its work, without a stall or an error `since` then.
    fn is_producer_well(
        &self,
        producer: ProducerIndex,
        since: SimTime,
        simulation: &Simulation,
    ) -> bool {
        let view = simulation.producer(producer);
        let left_undone =
            simulation.records_unsent(producer).total() + view.totals.records_abandoned;
        let overdue =
            simulation.now() - (simulation.client_settings(producer).linger() + WINDOW_MIN);
        (view.state == ProcessState::Running || left_undone == 0)
            && self
                .last_errors
                .get(&producer)
                .is_none_or(|&at| at <= since)
            && Waiting::since(overdue, producer, simulation) == Waiting::default()
    }
}

fn is_consuming(group: GroupIndex, simulation: &Simulation) -> bool {
    let all = (0..).map(ConsumerIndex).zip(&simulation.config().consumers);
    let mut members = all.filter(|(_, it)| it.group == group);
    simulation.group(group).members > 0
        && members.any(|(index, _)| simulation.consumer(index).state == ProcessState::Running)
}
