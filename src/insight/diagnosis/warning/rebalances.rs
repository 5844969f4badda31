//! The warning for a consumer group that restarts keep rebalancing, as in a rolling deploy.

use std::collections::VecDeque;

use super::{Checked, Checkup};
use crate::compact::SortedSet;
use crate::insight::observation::message::Message;
use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::fact::{Fact, Stamped};
use crate::sim::ids::{ConsumerIndex, GroupIndex};
use crate::sim::time::{SimSpan, SimTime};

const WINDOW: SimSpan = SimSpan::from_seconds(120);
const RESTARTS_MIN: usize = 2;
const REBALANCES_MIN: usize = 3;

/// The restarts and completed rebalances of the last [`WINDOW`].
#[derive(Clone, Debug, Default)]
pub(super) struct RebalanceEvidence {
    started: SortedSet<ConsumerIndex>,
    restarts: VecDeque<(SimTime, ConsumerIndex)>,
    formed: SortedSet<GroupIndex>,
    rebalances: VecDeque<(SimTime, GroupIndex)>,
}

impl RebalanceEvidence {
    pub(super) fn observe(&mut self, stamped: &Stamped) {
        match stamped.fact {
            Fact::ConsumerStarted { consumer } if !self.started.insert(consumer) => {
                push(&mut self.restarts, stamped.at, consumer);
            }
            Fact::GroupStable { group, .. } if !self.formed.insert(group) => {
                push(&mut self.rebalances, stamped.at, group);
            }
            _ => {}
        }
    }
}

fn push<T>(recent: &mut VecDeque<(SimTime, T)>, at: SimTime, item: T) {
    while recent
        .front()
        .is_some_and(|(first, _)| *first + WINDOW < at)
    {
        recent.pop_front();
    }
    recent.push_back((at, item));
}

fn within<T: Copy>(recent: &VecDeque<(SimTime, T)>, now: SimTime) -> impl Iterator<Item = T> {
    let items = recent.iter().filter(move |(at, _)| now <= *at + WINDOW);
    items.map(|(_, item)| *item)
}

/// Why restarts rebalance a group: one of its members is dynamic, or returns too late.
pub(in crate::insight) fn reason(simulation: &Simulation, group: GroupIndex) -> String {
    let consumers = &simulation.config().consumers;
    let timeouts = simulation
        .members_of(group)
        .map(|it| consumers[it.index()].settings.session_timeout_ms);
    if simulation
        .members_of(group)
        .any(|it| simulation.instance_id(it).is_none())
    {
        return "a member without group.instance.id rebalances the group when it leaves and when \
                it returns"
            .to_owned();
    }
    format!(
        "a static member must return within session.timeout.ms ({})",
        timeouts.min().unwrap_or(0)
    )
}

pub(super) fn repeated_rebalances(group: GroupIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let evidence = &checkup.evidence.rebalances;
    let config = checkup.config();
    let restarts = within(&evidence.restarts, checkup.now())
        .filter(|it| config.consumers[it.index()].group == group)
        .count();
    let rebalances = within(&evidence.rebalances, checkup.now())
        .filter(|it| *it == group)
        .count();
    if restarts < RESTARTS_MIN || rebalances < REBALANCES_MIN {
        return None;
    }
    let headline = format!(
        "group `{}` rebalanced {rebalances} times for {restarts} restarts within {} s",
        names::group(config, group),
        WINDOW.as_seconds()
    );
    let detail = format!(": {}", reason(checkup.simulation, group));
    Some(Checked::Raised(Message::new(headline).and(detail)))
}
