//! Tracks host-level state for the simulated shell's tools: the start, exit and restart history of
//! each broker and client process, and each broker's disk write rate.

mod audit;

use std::cmp::Reverse;
use std::collections::VecDeque;
use std::sync::Arc;

use crate::compact::{Sort, SortedMap};
use crate::sim::Simulation;
use crate::sim::command::{Command, ConsumerFault, ProducerFault};
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::log_event::{BrokerEvent, LogEvent, Process};
use crate::sim::fact::symptom::SymptomKind;
use crate::sim::fact::{BrokerState, Fact, Stamped};
use crate::sim::ids::BrokerIndex;
use crate::sim::time::{SimSpan, SimTime};

/// The minimum interval between disk counter readings, and the number of readings kept.
const READING_INTERVAL: SimSpan = SimSpan::from_seconds(1);
const READINGS_MAX: usize = 6;

/// How a process ended. At equal times, a later variant takes precedence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Exit {
    Killed,
    Stopped,
    Failed,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Life {
    /// When a deploy last replaced the process, which resets the other fields.
    pub(crate) created: SimTime,
    pub(crate) started: SimTime,
    pub(crate) restarts: u32,
    /// When the process before this one started.
    pub(crate) previous_start: SimTime,
    /// The last time that a process ended, and how.
    pub(crate) last_exit: Option<(SimTime, Exit)>,
    pub(crate) is_down: bool,
}

impl Life {
    pub(crate) fn new(created: SimTime) -> Self {
        Self {
            created,
            started: created,
            previous_start: created,
            ..Self::default()
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Processes {
    pub(crate) audit: audit::Audit,
    /// Only processes that have exited at least once.
    lives: Arc<SortedMap<Process, Life>>,
    /// The bytes that each broker had written, oldest first.
    readings: VecDeque<(SimTime, Arc<[u64]>)>,
}

impl Processes {
    pub(crate) fn life(&self, process: Process) -> Life {
        self.lives.get(&process).copied().unwrap_or_default()
    }

    /// Bytes per second that a broker has written in the last few seconds.
    pub(crate) fn write_rate(&self, broker: BrokerIndex, simulation: &Simulation) -> f64 {
        let now = simulation.now();
        let Some((at, bytes)) = self.readings.front().filter(|it| it.0 < now) else {
            return 0.0;
        };
        let written = simulation.disk_written(broker);
        written.saturating_sub(bytes[broker.index()]) as f64 / now.since(*at).as_seconds()
    }

    pub(super) fn observe(&mut self, batch: &EventBatch, simulation: &Simulation) {
        let mut changes: Vec<_> = batch
            .facts
            .iter()
            .filter_map(|it| Some((it.at, of_client(it, &batch.facts)?)))
            .chain(of_brokers(batch))
            .collect();
        // At equal times, a process exits before its successor starts.
        changes.stable_sort_by_key(|(at, (_, exit))| (*at, Reverse(*exit)));
        self.audit.observe(batch);
        for (at, change) in changes {
            self.change(at, change, simulation);
        }
        self.read_disks(simulation);
    }

    fn change(&mut self, at: SimTime, (process, exit): Change, simulation: &Simulation) {
        let mut life = self.life(process);
        if exit.is_none() && !life.is_down {
            return;
        }
        let is_replaced = self
            .audit
            .replaces(process, (life.started, at), simulation.config());
        let exit = exit.map(|it| if is_replaced { Exit::Stopped } else { it });
        if exit.is_none() || !life.is_down {
            audit::push(&mut self.audit.processes, at, (process, exit));
        }
        match exit {
            None if is_replaced => life = Life::new(at),
            None => {
                life.previous_start = life.started;
                life.started = at;
                life.restarts += 1;
            }
            Some(exit) => life.last_exit = life.last_exit.max(Some((at, exit))),
        }
        life.is_down = exit.is_some();
        Arc::make_mut(&mut self.lives).insert(process, life);
    }

    /// Reads the disk counters only at sample times, so that time slicing has no effect.
    fn read_disks(&mut self, simulation: &Simulation) {
        let now = simulation.now();
        let config = simulation.config();
        let last = self.readings.back();
        if last.is_none_or(|it| it.0 + READING_INTERVAL <= now)
            && now.as_nanos().is_multiple_of(config.sample.as_nanos())
        {
            let brokers = config.broker_indices();
            let bytes = brokers.map(|it| simulation.disk_written(it)).collect();
            if self.readings.len() == READINGS_MAX {
                self.readings.pop_front();
            }
            self.readings.push_back((now, bytes));
        }
    }
}

/// A process, and how it ended; `None` if it started.
type Change = (Process, Option<Exit>);

fn of_client(stamped: &Stamped, events: &[Stamped]) -> Option<Change> {
    let was_killed = || {
        let first = events.partition_point(|it| it.at < stamped.at);
        let facts = events[first..].iter();
        let mut together = facts.take_while(|it| it.at == stamped.at);
        together.any(|it| matches!(&it.fact, Fact::CommandApplied(command) if kills(command)))
    };
    let exit = |otherwise| {
        Some(if was_killed() {
            Exit::Killed
        } else {
            otherwise
        })
    };
    Some(match stamped.fact {
        Fact::ClientStarted { producer, .. } => (Process::Producer(producer), None),
        Fact::ApplicationExited { producer, .. } => {
            (Process::Producer(producer), exit(Exit::Failed))
        }
        Fact::ConsumerStarted { consumer } => (Process::Consumer(consumer), None),
        Fact::ConsumerExited { consumer } => (Process::Consumer(consumer), exit(Exit::Stopped)),
        Fact::ConsumerFailed { consumer, .. } => (Process::Consumer(consumer), Some(Exit::Failed)),
        _ => return None,
    })
}

const fn kills(command: &Command) -> bool {
    use ConsumerFault::{Crash, Restart};
    matches!(
        command,
        Command::Producer(_, ProducerFault::Crash | ProducerFault::Restart)
            | Command::Consumer(_, Crash | Restart)
            | Command::Group(_, Crash | Restart)
    )
}

fn of_brokers(batch: &EventBatch) -> impl Iterator<Item = (SimTime, Change)> {
    batch.log.iter().filter_map(move |entry| {
        let (Process::Broker(index), LogEvent::Broker(event)) = (entry.process, &entry.event)
        else {
            return None;
        };
        let is_pause = |it: &Stamped| {
            let paused = BrokerState::Paused;
            matches!(it.fact, Fact::BrokerChanged { broker, state }
                if (it.at, broker, state) == (entry.at, index, paused))
        };
        let is_fatal = |it: &Stamped| {
            use SymptomKind::{LogDirectoryFailed, OutOfMemory};
            it.fact.symptom().is_some_and(|symptom| {
                (it.at, symptom.broker) == (entry.at, index)
                    && matches!(symptom.kind, LogDirectoryFailed | OutOfMemory)
            })
        };
        let exit = match event {
            BrokerEvent::Starting { .. } => None,
            BrokerEvent::Stopped => Some(Exit::Stopped),
            BrokerEvent::Silenced if batch.facts.iter().any(is_pause) => return None,
            BrokerEvent::Silenced if batch.facts.iter().any(is_fatal) => Some(Exit::Failed),
            BrokerEvent::Silenced => Some(Exit::Killed),
            _ => return None,
        };
        Some((entry.at, (entry.process, exit)))
    })
}
