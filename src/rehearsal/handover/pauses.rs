//! Counts the records that the operator keeps from being sent, by stopping a producer or by
//! lowering its rate.

use super::effects::Effect;
use super::state::State;
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::rehearsal::log::Entry;
use crate::sim::Simulation;
use crate::sim::command::property::{Property, PropertyOwner, RATE, Value};
use crate::sim::config::host::ClientIndex;
use crate::sim::config::{Config, Peer};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;
use crate::text::number;

/// A stop and a start within this time are an ordinary restart. A deploy takes as long.
const RESTART_MAX: SimSpan = SimSpan::from_seconds(30);

/// How a command holds back a producer.
#[derive(Clone, Copy, Debug)]
pub(super) enum Limit {
    /// With the producer's unsent records when the command was given.
    Stop { unsent_before: u64 },
    /// With the earlier rate, in millionths of a record per second.
    Rate { usual: u64 },
}

/// A time in which one command has held back one producer.
#[derive(Clone, Copy, Debug)]
pub(super) struct Pause {
    /// The command's index in the log.
    pub(super) entry: usize,
    pub(super) producer: ProducerIndex,
    limit: Limit,
    /// When the command takes effect.
    from: SimTime,
    span: SimSpan,
    records: f64,
    pub(super) is_over: bool,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Pauses(pub(super) Vec<Pause>);

impl Limit {
    pub(super) fn of(effect: &Effect, simulation: &Simulation) -> Option<(ProducerIndex, Self)> {
        let PropertyOwner::Host(Peer::Producer(producer)) = effect.property.part() else {
            return None;
        };
        let limit = match (&effect.property, &effect.before, &effect.after) {
            (Property::Process(_), Value::Unset, Value::Stopped | Value::Hung) => Self::Stop {
                unsent_before: simulation.records_unsent(producer).total(),
            },
            (Property::Setting(_, key), &Value::Rate(usual), &Value::Rate(now))
                if key == RATE && now < usual =>
            {
                Self::Rate { usual }
            }
            _ => return None,
        };
        Some((producer, limit))
    }
}

impl Pause {
    fn sample(&mut self, simulation: &Simulation) {
        let now = simulation.now();
        let interval = now.since(self.from + self.span);
        self.span = now.since(self.from);

        match self.limit {
            Limit::Stop { unsent_before } => {
                let unsent = simulation.records_unsent(self.producer).total();
                let state = simulation.producer(self.producer).state;
                self.records = unsent.saturating_sub(unsent_before) as f64;
                self.is_over = !matches!(state, ProcessState::Exited | ProcessState::Paused);
            }
            Limit::Rate { usual } => {
                let template =
                    simulation.template(ClientIndex::Producer(self.producer), usize::MAX);
                let missing = usual.saturating_sub(template.rate_at(now).unwrap_or(usual));
                self.records += missing as f64 / 1e6 * interval.as_seconds();
                self.is_over = missing == 0;
            }
        }
    }

    /// The property that its command has changed.
    pub(super) fn property(&self) -> Property {
        let host = Peer::Producer(self.producer);
        match self.limit {
            Limit::Stop { .. } => Property::Process(host),
            Limit::Rate { .. } => Property::Setting(PropertyOwner::Host(host), RATE.to_owned()),
        }
    }

    /// The records that count against the operator: none during an ordinary restart.
    pub(super) fn withheld(&self) -> u64 {
        let is_stop = matches!(self.limit, Limit::Stop { .. });
        if is_stop && self.is_over && self.span <= RESTART_MAX {
            return 0;
        }
        self.records as u64
    }

    pub(super) fn text(&self, config: &Config) -> String {
        let state = match self.limit {
            Limit::Stop { .. } => "stopped",
            Limit::Rate { .. } => "slowed down",
        };
        format!(
            "producer {} was kept from sending {} while it was {state} for {}",
            names::producer(config, self.producer),
            count(self.withheld(), "record"),
            number::span(SimSpan::from_seconds(self.span.as_millis() / 1_000))
        )
    }
}

impl Pauses {
    pub(crate) fn holds_back(&self, producer: ProducerIndex) -> bool {
        self.0
            .iter()
            .any(|it| it.producer == producer && !it.is_over)
    }

    /// Takes the command with this log index. A producer that the operator has added is left out.
    pub(super) fn add(&mut self, index: usize, entry: &Entry, healthy: &State) {
        if entry.team().is_some() {
            return;
        }

        let limits = entry.impact.limits.iter();
        for &(producer, limit) in limits.filter(|it| healthy.has_producer(it.0)) {
            self.0.push(Pause {
                entry: index,
                producer,
                limit,
                from: entry.done_at().unwrap_or(entry.at),
                span: SimSpan::ZERO,
                records: 0.0,
                is_over: false,
            });
        }
    }

    pub(super) fn sample(&mut self, simulation: &Simulation) {
        for pause in &mut self.0 {
            if !pause.is_over && pause.from < simulation.now() {
                pause.sample(simulation);
            }
        }
    }

    /// The records that a producer has missed while the operator had stopped it, excused or not.
    pub(crate) fn missed_while_stopped(&self, producer: ProducerIndex) -> u64 {
        let stops = self
            .0
            .iter()
            .filter(|it| matches!(it.limit, Limit::Stop { .. }));
        let own = stops.filter(|it| it.producer == producer);
        own.map(|it| it.records as u64).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn withheld(limit: Limit, millis: u64, is_over: bool) -> u64 {
        let pause = Pause {
            entry: 0,
            producer: ProducerIndex(0),
            limit,
            from: SimTime::ZERO,
            span: SimSpan::from_millis(millis),
            records: 7.0,
            is_over,
        };
        pause.withheld()
    }

    #[test]
    fn only_a_stop_that_ends_within_thirty_seconds_is_a_restart() {
        let stop = Limit::Stop { unsent_before: 0 };
        assert_eq!(withheld(stop, 30_000, true), 0);
        assert_eq!(withheld(stop, 30_001, true), 7);
        assert_eq!(withheld(stop, 1_000, false), 7);
        assert_eq!(withheld(Limit::Rate { usual: 1 }, 1_000, true), 7);
    }
}
