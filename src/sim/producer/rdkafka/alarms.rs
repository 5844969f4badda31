//! The wake-up times of librdkafka's broker threads. Threads that sleep until an event, as most do,
//! are not listed.

use smallvec::SmallVec;

use crate::sim::ids::BrokerIndex;
use crate::sim::time::SimTime;

#[derive(Clone, Debug, Default)]
pub(super) struct Alarms(SmallVec<[(BrokerIndex, SimTime); 6]>);

impl Alarms {
    pub(super) fn set(&mut self, broker: BrokerIndex, at: SimTime) {
        match self.0.iter().position(|it| it.0 == broker) {
            Some(index) if at == SimTime::NEVER => drop(self.0.swap_remove(index)),
            Some(index) => self.0[index].1 = at,
            None if at == SimTime::NEVER => {}
            None => self.0.push((broker, at)),
        }
    }

    /// Sets an alarm unless there is an earlier one.
    pub(super) fn set_by(&mut self, broker: BrokerIndex, at: SimTime) {
        if self.0.iter().all(|it| it.0 != broker || at < it.1) {
            self.set(broker, at);
        }
    }

    /// The first thread from `from` on that is due, and the earliest alarm of those before it.
    pub(super) fn next_due(&self, from: u16, now: SimTime) -> (Option<BrokerIndex>, SimTime) {
        let alarms = self.0.as_slice();
        let mut due = u16::MAX;
        let mut earliest = SimTime::NEVER;
        for &(broker, at) in alarms.iter().filter(|(broker, _)| from <= broker.0) {
            earliest = earliest.min(at);
            if at <= now {
                due = due.min(broker.0);
            }
        }
        if due == u16::MAX {
            return (None, earliest);
        }
        let before = alarms
            .iter()
            .filter(|(broker, _)| (from..due).contains(&broker.0));
        let earliest = before.fold(SimTime::NEVER, |earliest, (_, at)| earliest.min(*at));
        (Some(BrokerIndex(due)), earliest)
    }

    pub(super) fn of(&self, broker: BrokerIndex) -> SimTime {
        let found = self.0.iter().find(|it| it.0 == broker);
        found.map_or(SimTime::NEVER, |it| it.1)
    }
}
