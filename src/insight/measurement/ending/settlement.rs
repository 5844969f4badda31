//! Settles the records whose outcome is open at the end of a run.

use super::Ending;
use crate::insight::measurement::accounts::{Accounts, Settlement, simulated, unfinished};
use crate::insight::measurement::trend::Trend;
use crate::insight::observation::subject::Subject;
use crate::sim::config::Polling;
use crate::sim::ids::ProducerIndex;

/// The most simulated producers with which a copy of the run is continued for this. For a fleet
/// that ends during a failover, that would take as long as the run.
const FOLLOWED_PRODUCERS_MAX: usize = 100;

impl Ending {
    /// A rising backlog and unpolled reports never settle. A copy of the run follows late records.
    pub(crate) fn settle(&self, accounts: Accounts<'_>) -> Settlement {
        let Accounts {
            simulation, ledger, ..
        } = accounts;
        let is_fleet = simulated(simulation).count() > FOLLOWED_PRODUCERS_MAX;
        let mut settlement = Settlement::default();
        let mut late = Vec::new();
        for producer in simulated(simulation) {
            let latency = accounts.latencies.producer(producer);
            let is_late = latency.is_some_and(|it| it.overdue.is_some());
            let is_rising = matches!(self.trend(Subject::Producer(producer)), Trend::Rising(_));

            if is_rising || (is_late && is_fleet) || never_polls(producer, accounts) {
                let pending = simulation.records_pending(producer).unwrap_or(0);
                settlement.unsettled.insert(producer, pending);
            } else if is_late {
                late.push(producer);
            }
        }

        settlement.followed = unfinished::follow(&late, simulation, ledger);
        for work in &settlement.followed {
            settlement
                .unsettled
                .insert(work.producer, work.undelivered());
        }
        for partition in simulation.partitions() {
            ledger.for_each_at_risk(simulation, partition, |producer, records| {
                *settlement.at_risk.entry(producer).or_default() += records;
            });
        }
        settlement
    }
}

fn never_polls(producer: ProducerIndex, accounts: Accounts<'_>) -> bool {
    let simulation = accounts.simulation;
    let view = accounts.views.producers.get(producer.index());
    let loads = &simulation.config().producers[producer.index()].loads;
    view.and_then(|it| it.queue)
        .is_some_and(|it| it.reported > 0)
        && loads.iter().any(|it| it.polling == Polling::Never)
        && simulation.producer_totals(producer).records_acked == 0
}
