//! The measures of the Delivery row: which records count as offered, and which of them arrived.

use super::RunSummary;
use crate::compact::{SortedMap, SortedSet};
use crate::insight::comparison::Measure;
use crate::insight::comparison::summary::Subject;
use crate::insight::delivery::{Delivery, FinalFigures, simulated};
use crate::insight::trend::Trend;
use crate::insight::triage::{Symptom, SymptomPart};
use crate::insight::{Insight, names, warning};
use crate::sim::Simulation;
use crate::sim::config::Polling;
use crate::sim::ids::ProducerIndex;

/// The most simulated producers with which a copy of the run is continued for the summary. For a
/// fleet that ends during a failover, that would take as long as the run.
const FOLLOWED_PRODUCERS_MAX: usize = 100;

impl Delivery {
    /// Adds a producer's records that have a result, and `missing` ones that will get none.
    pub(crate) fn add(&mut self, producer: ProducerIndex, missing: u64, insight: &Insight) {
        let tally = insight.ledger().of(producer);
        let completed = tally.acknowledged() + tally.failed() + tally.abandoned() + tally.refused;
        let gone = tally.acknowledged_lost + insight.aborted().of(producer);
        self.offered += completed + missing;
        self.delivered += tally.acknowledged().saturating_sub(gone);
    }
}

impl RunSummary {
    pub(crate) fn into_final_figures(self) -> FinalFigures {
        let findings = self.triage.findings.iter();
        let unsent = findings.filter(|it| it.symptom == Symptom::Unsent);
        let parts = unsent.flat_map(|it| &it.parts);
        let problems = parts.filter(|it| !it.is_minor() && !it.is_intended);

        let backlogs = self.triage.amounts.ending.backlogs.values();
        FinalFigures {
            stalled: problems.flat_map(SymptomPart::producers).collect(),
            trends: backlogs.map(|it| (it.subject, it.trend)).collect(),
            deliveries: self.deliveries,
        }
    }

    /// The pending records that are not seen to settle, of each producer that is behind. A rising
    /// backlog and unpolled reports never settle. A copy of the run follows late records.
    fn unsettled(
        &self,
        simulation: &Simulation,
        insight: &Insight,
    ) -> SortedMap<ProducerIndex, u64> {
        let ending = &self.triage.amounts.ending;
        let is_fleet = simulated(simulation).count() > FOLLOWED_PRODUCERS_MAX;
        let mut unsettled = SortedMap::new();
        let mut followed = Vec::new();
        for producer in simulated(simulation) {
            let latency = insight.latency().by_record.producer(producer);
            let is_late = latency.is_some_and(|it| it.overdue.is_some());
            let trend = ending.trend(warning::Subject::Producer(producer));
            let is_open = matches!(trend, Trend::Rising(_)) || (is_late && is_fleet);

            if is_open || never_polls(producer, simulation, insight) {
                unsettled.insert(producer, simulation.records_pending(producer).unwrap_or(0));
            } else if is_late {
                followed.push(producer);
            }
        }

        let judge = insight.judge();
        unsettled.extend(judge.undelivered(&followed, simulation, insight.ledger()));
        unsettled
    }

    pub(super) fn add_delivery(&mut self, simulation: &Simulation, insight: &Insight) {
        let unsettled = self.unsettled(simulation, insight);
        let stalls = self
            .triage
            .findings
            .iter()
            .filter(|it| it.symptom == Symptom::Unsent);
        let stalls = stalls.flat_map(|it| &it.parts).filter(|it| !it.is_minor());
        let stalled: SortedSet<_> = stalls.flat_map(SymptomPart::producers).collect();

        let mut total = Delivery::default();
        let mut services = SortedMap::<&str, Delivery>::new();
        for producer in simulated(simulation) {
            let unsent = simulation.records_unsent(producer);
            let missed = unsent.skipped + unsent.postponed;
            let is_stalled = stalled.contains(&producer);
            let is_by_choice =
                !is_stalled && simulation.config().producers[producer.index()].waits_for_results();
            let skipped = if is_by_choice { missed } else { 0 };
            // A record that is on time on its way to `send()` is pending too.
            let is_behind = is_stalled || unsettled.contains_key(&producer);
            let never_sent = if is_behind { unsent.total() } else { missed } - skipped;
            let pending = unsettled.get(&producer).copied().unwrap_or(0);
            let counts = [
                (Measure::NeverSent, never_sent),
                (Measure::Skipped, skipped),
                (Measure::Unsettled, pending),
            ];
            self.measures.count(&Subject::Producer(producer), &counts);

            let service = services
                .entry(names::service_of(simulation, producer))
                .or_default();
            service.never_sent += never_sent;
            service.unsettled += pending;
            for delivery in [service, &mut total] {
                delivery.add(producer, never_sent + pending, insight);
            }
            if simulation.is_unpaced(producer) {
                let seconds = active_seconds(producer, simulation, insight);
                let acknowledged = insight.ledger().of(producer).acknowledged();
                self.set(Measure::Throughput, Some(acknowledged as f64 / seconds));
            }
        }

        let at_risk = records_at_risk(simulation, insight, &|_| true);
        let counts = [
            (Measure::AtRisk, at_risk),
            (Measure::Deleted, simulation.records_deleted()),
        ];
        self.measures.count(&Subject::Cluster, &counts);
        if at_risk > 0 {
            for (&name, service) in services.iter_mut() {
                let is_own = |it| names::service_of(simulation, it) == name;
                let at_risk = records_at_risk(simulation, insight, &is_own).min(service.delivered);
                service.delivered -= at_risk;
                service.unsettled += at_risk;
                total.delivered -= at_risk;
            }
        }

        self.set(Measure::Offered, Some(total.offered as f64));
        self.set(Measure::Delivered, total.share());
        if services.len() > 1 {
            for (&name, service) in &services {
                let share = service.share();
                self.measures
                    .add(&Subject::Named(name.into()), Measure::LeastDelivered, share);
            }
        }
        let services = services.into_iter();
        self.deliveries = services.map(|(name, it)| (name.to_owned(), it)).collect();
    }
}

fn never_polls(producer: ProducerIndex, simulation: &Simulation, insight: &Insight) -> bool {
    let view = insight.producers().get(producer.index());
    let loads = &simulation.config().producers[producer.index()].loads;
    view.and_then(|it| it.queue)
        .is_some_and(|it| it.reported > 0)
        && loads.iter().any(|it| it.polling == Polling::Never)
        && simulation.producer_totals(producer).records_acked == 0
}

fn records_at_risk(
    simulation: &Simulation,
    insight: &Insight,
    counts: &dyn Fn(ProducerIndex) -> bool,
) -> u64 {
    simulation
        .partitions()
        .map(|it| insight.ledger().at_risk(simulation, it, counts))
        .sum()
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
