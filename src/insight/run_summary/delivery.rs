//! The measures of the Delivery row, from the producers' accounts.

use super::RunSummary;
use crate::insight::Insight;
use crate::insight::comparison::Measure;
use crate::insight::comparison::summary::Subject;
use crate::insight::measurement::accounts::{ProducerAccount, simulated};
use crate::sim::Simulation;
use crate::sim::ids::ProducerIndex;

impl RunSummary {
    pub(super) fn add_delivery(&mut self, simulation: &Simulation, insight: &Insight) {
        let accounts = insight.accounts(simulation);
        let mut total = ProducerAccount::default();
        for producer in simulated(simulation) {
            let account = accounts.producer(producer);
            total += account;
            let counts = [
                (Measure::NeverSent, account.never_sent),
                (Measure::Skipped, account.skipped),
                (Measure::Unsettled, account.unsettled),
            ];
            self.measures.count(&Subject::Producer(producer), &counts);

            if simulation.is_unpaced(producer) {
                let seconds = active_seconds(producer, simulation, insight);
                self.set(
                    Measure::Throughput,
                    Some(account.acknowledged as f64 / seconds),
                );
            }
        }

        // The records of real clients can be at risk too.
        let at_risk = accounts.sum(simulation.external_producer()).at_risk + total.at_risk;
        let counts = [
            (Measure::AtRisk, at_risk),
            (Measure::Deleted, simulation.records_deleted()),
            (Measure::Offered, total.delivery().offered),
        ];
        self.measures.count(&Subject::Cluster, &counts);
        self.set(Measure::Delivered, total.delivery().share());

        let services = accounts.services();
        if services.len() > 1 {
            for (&name, (_, account)) in &services {
                let share = account.delivery().share();
                self.measures
                    .add(&Subject::Named(name.into()), Measure::LeastDelivered, share);
            }
        }
    }
}

/// The time from a producer's start to the end of the run, or to its last acknowledgement if it
/// has sent all its records.
fn active_seconds(producer: ProducerIndex, simulation: &Simulation, insight: &Insight) -> f64 {
    let config = simulation.config();
    let is_done = !simulation.has_unscheduled_work(producer)
        && simulation.records_pending(producer) == Some(0);
    let end = match insight.curves.producers.get(&producer) {
        Some(curves) if is_done => curves.last_ack,
        _ => simulation.now(),
    };
    end.since(config.producers[producer.index()].start)
        .max(config.sample)
        .as_seconds()
}
