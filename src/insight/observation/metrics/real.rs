//! Decides which metrics have no value when real Kafka clients (`kdrill serve`) replace simulated
//! ones, because only the client could measure them.

use super::Metric;
use super::registry::Needs;
use super::subject::Subject;
use crate::sim::Simulation;
use crate::sim::config::{Config, Peer};
use crate::sim::ids::ProducerIndex;

impl Metric {
    /// Whether only the client of this producer knows the value, and no broker.
    pub(crate) fn needs_client(self, producer: ProducerIndex, config: &Config) -> bool {
        let needs = self.definition().needs;
        let needs_producers = matches!(needs, Needs::Producers | Needs::KeyHistory);
        match self.subject {
            Subject::ProducerLedger(it) => it == producer && needs_producers,
            subject => needs_producers || subject.client(config) == Some(Peer::Producer(producer)),
        }
    }

    /// Whether only the real members of a group know the value.
    pub(super) fn needs_real_member(self, simulation: &Simulation) -> bool {
        match (self.subject, self.subject.client(simulation.config())) {
            (Subject::Group(group), _) if self.definition().needs == Needs::Members => {
                simulation.has_real_members(group)
            }
            (_, Some(Peer::Group(group))) => simulation.has_real_members(group),
            _ => false,
        }
    }
}
