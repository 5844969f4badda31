//! Decides which metrics have no value when real Kafka clients (`kdrill serve`) replace simulated
//! ones, because only the client could measure them.

use super::MetricId;
use super::metric::{GroupFigure, Metric, TopicFigure};
use super::subject::Subject;
use crate::insight::observation::ledger::LedgerField;
use crate::sim::Simulation;
use crate::sim::config::{Config, Peer};
use crate::sim::ids::ProducerIndex;

impl MetricId {
    /// Whether only the client of this producer knows the value, and no broker.
    pub(crate) fn needs_client(self, producer: ProducerIndex, config: &Config) -> bool {
        use LedgerField::{Acked, AckedPresent, Duplicated, LostAcknowledged, Reordered};
        use TopicFigure::{KeysKeptSplit, QueuedBytes, SplitKeys, TopKeyShare};
        match self.released() {
            Some(Metric::LedgerOf(other, _)) if other != producer => false,
            Some(Metric::Ledger(field) | Metric::LedgerOf(_, field)) => !matches!(
                field,
                Acked | AckedPresent | LostAcknowledged | Duplicated | Reordered
            ),
            Some(
                Metric::Topic(_, QueuedBytes | TopKeyShare | SplitKeys | KeysKeptSplit)
                | Metric::Group(_, GroupFigure::OutOfOrderReads | GroupFigure::OutOfOrderKeys),
            ) => true,
            None if self.subject == Subject::Ledger => true,
            _ => self.subject.client(config) == Some(Peer::Producer(producer)),
        }
    }

    /// Whether only the real members of a group know the value.
    pub(super) fn needs_real_member(self, simulation: &Simulation) -> bool {
        use GroupFigure::{BufferedRecords, ConsumeRate, RecordsConsumed};
        match (self.released(), self.subject.client(simulation.config())) {
            (Some(Metric::Group(group, RecordsConsumed | ConsumeRate | BufferedRecords)), _)
            | (_, Some(Peer::Group(group))) => simulation.has_real_members(group),
            _ => false,
        }
    }
}
