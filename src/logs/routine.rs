//! Generates routine log lines and harmless warnings, so that the operator of an incident variant
//! has realistic noise to search through.
//!
//! Time is divided into slots. The seed determines a time, a process and a kind of line for each.
//! The session stops at that time, so a line is written only if it is true then.

use super::{Logs, peer};
use crate::kafka::hash::{murmur2, to_positive};
use crate::sim::Simulation;
use crate::sim::config::Peer;
use crate::sim::fact::LinkState;
use crate::sim::fact::log_event::{ControllerEvent, LogEntry, LogEvent, Process, Routine};
use crate::sim::ids::{BrokerIndex, ConsumerIndex, ProducerIndex};
use crate::sim::simulation::monitoring::Voter;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;

const SLOT_MS: u64 = 200;
/// The default of `controller.performance.sample.period.ms`.
pub(super) const CONTROLLER_PERIOD_MS: u64 = 60_000;
/// A client counts as connected once it has logged nothing but routine lines for this long.
const SETTLED: SimSpan = SimSpan::from_seconds(10);

#[derive(Clone, Copy)]
enum Purpose {
    Moment,
    Process,
    Kind,
    Subject,
    Number,
}

struct Slot<'a> {
    number: u64,
    simulation: &'a Simulation,
}

impl Logs {
    /// When [`Logs::routine`] must be called next.
    pub(crate) const fn next_routine(&self) -> SimTime {
        self.next_routine
    }

    /// The routine entry for the current time, if any. It is returned only once.
    pub(crate) fn routine(&mut self, simulation: &Simulation) -> Option<LogEntry> {
        let at = simulation.now();
        if at < self.next_routine {
            return None;
        }
        let number = at.as_millis() / SLOT_MS;
        let [slot, next] = [number, number + 1].map(|number| Slot { number, simulation });
        self.next_routine = next.moment();
        let (process, event) = match number {
            0 => return None,
            _ if (number * SLOT_MS).is_multiple_of(CONTROLLER_PERIOD_MS) => slot.controller()?,
            _ => {
                let process = slot.process()?;
                let eventful_at = self
                    .tail(process)
                    .map_or(SimTime::ZERO, |it| it.eventful_at);
                let routine = slot.routine(process, eventful_at + SETTLED <= at)?;
                let number = slot.draw(Purpose::Number);
                (process, LogEvent::Routine(routine, number))
            }
        };
        Some(LogEntry {
            at,
            process,
            client: None,
            event,
        })
    }
}

impl Slot<'_> {
    fn draw(&self, purpose: Purpose) -> u32 {
        let words = [self.simulation.config().seed, self.number, purpose as u64];
        to_positive(murmur2(words.map(u64::to_le_bytes).as_flattened()))
    }

    fn index(&self, purpose: Purpose, count: usize) -> Option<usize> {
        (self.draw(purpose) as usize).checked_rem(count)
    }

    fn moment(&self) -> SimTime {
        let offset = u64::from(self.draw(Purpose::Moment)) % SLOT_MS;
        SimTime::from_millis(self.number * SLOT_MS + offset)
    }

    /// Picks among the scenario's initial processes, so that new ones do not shift other lines.
    fn process(&self) -> Option<Process> {
        let config = self.simulation.config();
        let brokers = config.brokers.len();
        let clients = brokers + config.first_producers().len();
        let index = self.index(Purpose::Process, clients + config.first_consumers().len())?;
        Some(if index < brokers {
            Process::Broker(BrokerIndex(index as u16))
        } else if index < clients {
            Process::Producer(ProducerIndex((index - brokers) as _))
        } else {
            Process::Consumer(ConsumerIndex((index - clients) as u16))
        })
    }

    fn controller(&self) -> Option<(Process, LogEvent)> {
        let simulation = self.simulation;
        let voters = &simulation.config().controllers;
        let node = voters.iter().copied().find(|&it| {
            simulation.is_active_controller(Voter::Broker(it)) && simulation.is_serving(it)
        });
        let event = ControllerEvent::Performance(self.draw(Purpose::Number));
        (voters.is_empty() || node.is_some())
            .then_some((Process::Controller, LogEvent::Controller(node, event)))
    }

    fn routine(&self, process: Process, is_settled: bool) -> Option<Routine> {
        let simulation = self.simulation;
        let config = self.simulation.config();
        let reaches = |&broker: &BrokerIndex| {
            let link = simulation.link_state(peer(config, process), Peer::Broker(broker));
            is_settled && simulation.is_serving(broker) && link == LinkState::Up
        };
        let kind = self.draw(Purpose::Kind) % 12;
        let (state, routine) = match process {
            Process::Broker(me) if simulation.is_serving(me) => {
                let other = BrokerIndex(self.index(Purpose::Subject, config.brokers.len())? as u16);
                return match kind {
                    0 | 1 => Some(Routine::ClientGone),
                    2..=4 => Some(Routine::RepeatedFetch),
                    5 | 6 if other != me && reaches(&other) => Some(Routine::IdlePeer(other)),
                    _ => None,
                };
            }
            Process::Controller | Process::Broker(_) => return None,
            Process::Producer(me) => (simulation.producer(me).state, None),
            Process::Consumer(me) => {
                let view = simulation.consumer(me);
                let assigned = self.index(Purpose::Subject, view.assigned.len());
                let routine = assigned.map(|it| &view.assigned[it]).and_then(|it| {
                    let offset = it.position?;
                    if kind < 10 {
                        return Some(Routine::Position(it.partition, offset));
                    }
                    let leader = simulation.partition_state(it.partition).leader;
                    leader.filter(reaches).map(Routine::FetchSessionEvicted)
                });
                (view.state, routine)
            }
        };
        (state == ProcessState::Running).then(|| match kind {
            0 => Routine::SpansDropped,
            1 | 2 => Routine::FlagsRefreshed,
            _ => routine.unwrap_or(Routine::HealthCheck),
        })
    }
}
