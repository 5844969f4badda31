//! The delivered share of a service's records, which the summary shows and a limit judges.

use super::trend::Trend;
use super::warning::Subject;
use crate::compact::SortedMap;
use crate::sim::Simulation;
use crate::sim::ids::ProducerIndex;

/// An application that waits for its own results may miss 1/N of its rate.
pub(crate) const OWN_WAITS_PARTS: u64 = 4;

/// The records of a service, or of all of them.
#[derive(Clone, Copy, Default)]
pub(crate) struct Delivery {
    pub(crate) offered: u64,
    pub(crate) delivered: u64,
    /// Two parts of the undelivered records: those that never reached `send()`, and those that are
    /// pending or at risk.
    pub(crate) never_sent: u64,
    pub(crate) unsettled: u64,
}

impl Delivery {
    /// `None` without any record.
    pub(crate) fn share(self) -> Option<f64> {
        (self.offered > 0).then(|| self.delivered as f64 / self.offered as f64)
    }
}

/// What the judge needs of a finished run's summary.
pub(crate) struct FinalFigures {
    /// By service.
    pub(crate) deliveries: SortedMap<String, Delivery>,
    /// The producers whose unsent records are a problem, the worst first.
    pub(crate) stalled: Vec<ProducerIndex>,
    /// The backlogs that do not end steady.
    pub(crate) trends: SortedMap<Subject, Trend>,
}

/// The producers whose clients are simulated.
pub(crate) fn simulated(simulation: &Simulation) -> impl Iterator<Item = ProducerIndex> {
    simulation
        .exact_producers()
        .filter(|&it| simulation.external_producer() != Some(it))
}
