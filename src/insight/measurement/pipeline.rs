//! The data of the dashboard's flow view: the path of one producer's records from `send()` to the
//! partition leaders, and the obstacles that delay them.

use crate::insight::measurement::obstacle::{self, Bottleneck, Obstacle, Route, Urgency};
use crate::insight::observation::events::message::count;
use crate::sim::Simulation;
use crate::sim::ids::{PartitionIndex, ProducerIndex};
use crate::sim::time::SimTime;
use crate::sim::view::{PartitionView, ProducerView};

#[derive(Debug)]
pub(crate) struct Pipeline {
    pub(crate) view: ProducerView,
    /// Offline partitions first, then by broker. Only flagged obstacles are kept.
    pub(crate) routes: Vec<Route>,
    /// The worst first.
    pub(crate) bottlenecks: Vec<Bottleneck>,
    /// The maximum in-flight requests per connection.
    pub(crate) in_flight_max: u32,
    /// A queue whose oldest record is older than this is backed up.
    pub(crate) overdue: SimTime,
}

impl Pipeline {
    pub(crate) fn of(producer: ProducerIndex, simulation: &Simulation) -> Self {
        let view = simulation.producer(producer);
        let mut routes = obstacle::routes(&view, simulation);
        let bottlenecks = obstacle::ranked(&view, &routes, simulation);
        for route in &mut routes {
            route
                .obstacle
                .take_if(|_| route.urgency == Urgency::Unflagged);
        }
        Self {
            view,
            routes,
            bottlenecks,
            in_flight_max: simulation.client_settings(producer).max_in_flight(),
            overdue: obstacle::overdue(producer, simulation),
        }
    }

    /// The fault that would delay a route's records, even if none is queued now.
    pub(crate) fn fault_on(&self, route: &Route, simulation: &Simulation) -> Option<Obstacle> {
        let partitions: Vec<_> = route.queues.iter().map(|it| it.partition).collect();
        obstacle::at_leader(&self.view, route.leader?, &partitions, simulation)
    }
}

/// By partition index: a producer whose queue for that partition is backed up.
pub(crate) struct Backlogs(Vec<Option<ProducerIndex>>);

impl Backlogs {
    /// Reads the queues of those `producers` that had an overdue record in their last sample.
    pub(crate) fn of(producers: &[ProducerView], simulation: &Simulation) -> Self {
        let mut waiting = vec![None; simulation.partition_count()];
        for view in producers {
            obstacle::for_each_backed_up(view, simulation, |partition| {
                waiting[partition.index()].get_or_insert(view.index);
            });
        }
        Self(waiting)
    }

    pub(crate) fn producer(&self, partition: PartitionIndex) -> Option<ProducerIndex> {
        *self.0.get(partition.index())?
    }

    pub(crate) fn has(&self, partition: &PartitionView) -> bool {
        self.producer(partition.index).is_some()
    }

    /// The fault behind a partition's backlog, if it has both.
    pub(crate) fn fault(
        &self,
        partition: &PartitionView,
        simulation: &Simulation,
    ) -> Option<Obstacle> {
        let view = simulation.producer(self.producer(partition.index)?);
        obstacle::at_leader(&view, partition.leader?, &[partition.index], simulation)
    }
}

/// Describes what a producer's pending restart waits for, if it has one.
pub(crate) fn restart_text(simulation: &Simulation, view: &ProducerView) -> Option<String> {
    simulation.restart(view.index)?;
    let records = view.queue.map_or(view.buffer.records, |it| it.messages);
    Some(format!(
        "closing: waiting for {}; the new client starts after that",
        count(records, "record")
    ))
}
