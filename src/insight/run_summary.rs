//! The measures of a finished run, which `run`, `diff` and `sweep` all show. They need no replay.

mod delivery;
mod rows;

use crate::insight::Insight;
use crate::insight::comparison::summary::Subject;
use crate::insight::comparison::{Measure, Summary};
use crate::insight::diagnosis::triage::Triage;
use crate::insight::diagnosis::warning;
use crate::insight::measurement::accounts::{PartitionAccount, simulated};
use crate::insight::measurement::delay::{self, ServiceLatency};
use crate::insight::measurement::trend::Trend;
use crate::sim::Simulation;
use crate::sim::ids::GroupIndex;
use crate::sim::view::batches::BatchTotals;
pub(crate) use rows::RowKind;

pub(crate) struct RunSummary {
    /// The measures of a run so far, and those of a finished run. The triage changes none.
    pub(crate) measures: Summary,
    pub(crate) triage: Triage,
    pub(crate) services: Vec<ServiceLatency>,
    /// The group whose lag the summary shows.
    pub(crate) worst_group: Option<GroupIndex>,
}

fn ratio(part: u64, whole: u64) -> Option<f64> {
    (whole > 0).then(|| part as f64 / whole as f64)
}

impl RunSummary {
    pub(crate) fn of(simulation: &Simulation, insight: &Insight) -> Self {
        Self::with(Triage::of(simulation, insight, None), simulation, insight)
    }

    pub(crate) fn with(triage: Triage, simulation: &Simulation, insight: &Insight) -> Self {
        let services = delay::by_service(simulation, &insight.latency().by_record);
        let mut summary = Self {
            measures: triage.amounts.summary.clone().with_services(&services),
            services,
            triage,
            worst_group: None,
        };
        summary.add_cluster(simulation, insight);
        summary.add_delivery(simulation, insight);
        summary.add_median();
        summary.add_clients(simulation, insight);
        summary.add_groups(simulation, insight);
        summary
    }

    /// `None` if it was not measured.
    pub(crate) fn value(&self, measure: Measure) -> Option<f64> {
        match measure {
            Measure::Lag | Measure::PeakLag => self.measures.of_group(measure, self.worst_group?),
            _ if self.measures.has(measure) => self.measures.value(measure),
            _ => None,
        }
    }

    pub(crate) fn count(&self, measure: Measure) -> u64 {
        self.value(measure).unwrap_or(0.0) as u64
    }

    fn set(&mut self, measure: Measure, value: Option<f64>) {
        self.measures.add(&Subject::Cluster, measure, value);
    }

    /// The p50 is that of the service with the highest p99.
    fn add_median(&mut self) {
        let measured = self.services.iter().filter(|it| it.records > 0);
        let slowest = measured.rev().max_by_key(|it| it.quantiles[2]);
        let median = slowest.map(|it| it.quantiles[0].as_seconds());
        self.set(Measure::Median, median);
    }

    fn add_clients(&mut self, simulation: &Simulation, insight: &Insight) {
        let config = simulation.config();
        let mut batches = BatchTotals::default();
        let mut cross_rack_bytes = 0;
        let mut has_racks = false;
        for producer in simulated(simulation) {
            let totals = simulation.producer_totals(producer);
            let configured = &config.producers[producer.index()];
            batches.add(simulation.batch_totals(producer));
            cross_rack_bytes += totals.cross_rack_bytes;
            has_racks |= configured.rack.is_some()
                || configured.given.iter().any(|(key, _)| key == "client.rack");

            if let Some(curves) = insight.curves.producers.get(&producer) {
                // A buffer can be full between two samples.
                let load = insight.sampler().pressure().loads.get(producer.index());
                let was_full = load.is_some_and(|it| it.first_full.is_some());
                let fill = if was_full {
                    1.0
                } else {
                    curves.fill.whole().max.into()
                };
                let blocked = insight.accounts(simulation).blocked(producer);
                let subject = &Subject::Producer(producer);
                self.measures.add(subject, Measure::PeakFill, Some(fill));
                self.measures
                    .add(subject, Measure::SendBlocked, Some(blocked.as_seconds()));
            }
        }

        let requests = ratio(self.count(Measure::Requests), simulation.now().as_nanos());
        self.set(Measure::RequestRate, requests.map(|it| 1e9 * it));
        self.set(Measure::BatchSize, ratio(batches.bytes, batches.batches));
        self.set(
            Measure::Compression,
            ratio(batches.bytes, batches.uncompressed_bytes),
        );
        if has_racks && config.brokers.iter().any(|it| it.rack.is_some()) {
            self.set(
                Measure::CrossRack,
                ratio(cross_rack_bytes, batches.request_bytes),
            );
        }
    }

    fn add_cluster(&mut self, simulation: &Simulation, insight: &Insight) {
        let curves = &insight.curves;
        for topic in simulation.config().topic_indices() {
            let moved = curves.keys.shares.get(&topic).copied().unwrap_or(0.0);
            self.measures
                .add(&Subject::Topic(topic), Measure::MovedKeys, Some(moved));
        }

        let partitions = insight.partitions().iter();
        let lacking = partitions.filter(|it| PartitionAccount::of(it, simulation).lacks_replicas());

        self.set(Measure::UnderReplicated, Some(lacking.count() as f64));
        self.set(
            Measure::SmallestIsr,
            curves.smallest_isr.map(|(size, _)| size as f64),
        );

        if RowKind::Transactions.exists(simulation, insight) {
            self.set(
                Measure::ReadersBlocked,
                Some(curves.readers_blocked.whole().max.into()),
            );
            for measure in [Measure::Commits, Measure::Aborts, Measure::Timeouts] {
                if !self.measures.has(measure) {
                    self.set(measure, Some(0.0));
                }
            }
        }

        let disks = &self.triage.amounts.ending.disks;
        if let Some(&first) = disks.first() {
            self.set(
                Measure::DiskUsed,
                disks.iter().map(|it| it.share).reduce(f64::max),
            );
            self.set(Measure::DiskFull, first.seconds_left);
        }
    }

    /// Lag is that of the worst group: one whose lag rises, has stalled or has not settled, or else
    /// the one that was behind by the most seconds of its own traffic. A group outside the focus is
    /// chosen before one in it only if its lag rises.
    fn add_groups(&mut self, simulation: &Simulation, insight: &Insight) {
        for group in insight.groups() {
            let skipped = (
                Measure::OffsetsSkipped,
                insight.accounts(simulation).offsets_skipped(group),
            );
            self.measures
                .count(&Subject::Group(group.index), &[skipped]);
        }

        let trend = |group| {
            self.triage
                .amounts
                .ending
                .trend(warning::Subject::Group(group))
        };
        let groups = insight
            .groups()
            .iter()
            .zip(insight.accounts(simulation).groups);

        let worst = groups.rev().max_by_key(|(view, account)| {
            let trend = trend(view.index);
            let seconds = account.backlog.whole().max / account.backlog.notable_level();
            (
                matches!(trend, Trend::Rising(_)),
                simulation.focus().has_group(view.index),
                account.waits.stall.is_some(),
                trend != Trend::Steady,
                seconds as u64,
                account.peak_lag,
                account.lag,
            )
        });
        let Some((view, account)) = worst else {
            return;
        };

        let growth = match trend(view.index) {
            Trend::Rising(rise) => rise.growth.into(),
            _ => 0.0,
        };
        self.worst_group = Some(view.index);
        self.set(Measure::LagGrowth, account.joined_at.map(|_| growth));
    }
}
