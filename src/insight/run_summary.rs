//! The figures of a finished run, which `run`, `diff` and `sweep` all show. They need no replay.

use super::comparison::summary::Subject;
use super::comparison::{Measure, Summary};
use super::delay::{self, ServiceLatency};
use super::trend::Trend;
use super::trend::recorder::{in_sync, replication_factor};
use super::triage::{Symptom, SymptomPart, Triage};
use super::{Insight, judge, names, warning, why};
use crate::compact::{SortedMap, SortedSet};
use crate::sim::Simulation;
use crate::sim::config::Polling;
use crate::sim::ids::{GroupIndex, ProducerIndex};
use crate::sim::view::batches::BatchTotals;

/// A row of the summary. The scenario decides which rows exist, and its outcome never does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr, strum::VariantArray)]
pub(crate) enum RowKind {
    Delivery,
    Latency,
    Buffer,
    Batches,
    Partitions,
    Transactions,
    Consumers,
    Replicas,
    Disks,
}

impl RowKind {
    pub(crate) fn exists(self, simulation: &Simulation, insight: &Insight) -> bool {
        let config = simulation.config();
        match self {
            Self::Transactions => {
                config
                    .producer_indices()
                    .any(|it| names::transactional_id(config, it).is_some())
                    || insight.transactions.all().next().is_some()
            }
            Self::Consumers => !config.groups.is_empty(),
            Self::Disks => config
                .broker_indices()
                .any(|it| simulation.disk_size(it).is_some()),
            _ => true,
        }
    }

    /// The measures that it shows whatever their values.
    pub(crate) const fn measures(self) -> &'static [Measure] {
        use Measure as M;
        match self {
            Self::Delivery => &[M::Delivered, M::LeastDelivered, M::Offered, M::Throughput],
            Self::Latency => &[M::Median, M::Latency],
            Self::Buffer => &[M::PeakFill, M::SendBlocked],
            Self::Batches => &[M::BatchSize, M::RequestRate, M::Compression, M::Written],
            Self::Partitions => &[M::Skew, M::MovedKeys, M::CrossRack],
            Self::Transactions => &[M::Commits, M::Aborts, M::Timeouts, M::ReadersBlocked],
            Self::Consumers => &[M::PeakLag, M::Lag, M::LagGrowth],
            Self::Replicas => &[M::SmallestIsr, M::UnderReplicated],
            Self::Disks => &[M::DiskUsed, M::DiskFull],
        }
    }

    /// The counts that it shows unless they are zero.
    pub(crate) const fn counts(self) -> &'static [Measure] {
        use Measure as M;
        match self {
            Self::Delivery => &[
                M::Lost,
                M::Failed,
                M::NeverSent,
                M::Refused,
                M::Abandoned,
                M::Aborted,
                M::Duplicated,
                M::Reordered,
                M::Repeated,
                M::Deleted,
                M::AtRisk,
                M::Unsettled,
                M::Skipped,
            ],
            Self::Latency => &[M::Late, M::Backlogged],
            Self::Partitions => &[M::SplitKeys],
            Self::Transactions => &[M::Hanging],
            Self::Consumers => &[M::OffsetsSkipped, M::OutOfOrder],
            Self::Buffer | Self::Batches | Self::Replicas | Self::Disks => &[],
        }
    }
}

pub(crate) struct RunSummary {
    /// The triage's summary with the measures of a finished run. Latency is by service.
    pub(crate) figures: Summary,
    pub(crate) triage: Triage,
    pub(crate) services: Vec<ServiceLatency>,
    /// The group whose lag the figures give.
    pub(crate) worst_group: Option<GroupIndex>,
}

/// The records of a service, or of all of them.
#[derive(Clone, Copy, Default)]
struct Delivery {
    offered: u64,
    delivered: u64,
}

fn ratio(part: u64, whole: u64) -> Option<f64> {
    (whole > 0).then(|| part as f64 / whole as f64)
}

/// The producers whose clients are simulated.
pub(crate) fn simulated(simulation: &Simulation) -> impl Iterator<Item = ProducerIndex> {
    simulation
        .exact_producers()
        .filter(|&it| simulation.external_producer() != Some(it))
}

impl RunSummary {
    pub(crate) fn of(simulation: &Simulation, insight: &Insight) -> Self {
        let triage = Triage::of(simulation, insight, None);
        let mut summary = Self {
            figures: triage.amounts.summary.clone(),
            services: delay::by_service(simulation, &insight.latency().by_record),
            triage,
            worst_group: None,
        };
        summary.add_cluster(simulation, insight);
        summary.add_delivery(simulation, insight);
        summary.add_latency();
        summary.add_clients(simulation, insight);
        summary.add_groups(simulation, insight);
        summary
    }

    /// `None` if it was not measured.
    pub(crate) fn value(&self, measure: Measure) -> Option<f64> {
        self.figures
            .has(measure)
            .then(|| self.figures.value(measure))?
    }

    pub(crate) fn count(&self, measure: Measure) -> u64 {
        self.value(measure).unwrap_or(0.0) as u64
    }

    fn set(&mut self, measure: Measure, value: Option<f64>) {
        self.figures.add(&Subject::Cluster, measure, value);
    }

    /// The pending records that are not seen to settle, of each producer that is behind. A rising
    /// backlog and unpolled reports never settle. A copy of the run follows late records, unless
    /// the run has just changed: its end is then undecided, whatever the copy would find.
    fn unsettled(
        &self,
        simulation: &Simulation,
        insight: &Insight,
    ) -> SortedMap<ProducerIndex, u64> {
        let ending = &self.triage.amounts.ending;
        let rises = |&it: &_| {
            matches!(
                ending.trend(warning::Subject::Producer(it)),
                Trend::Rising(_)
            )
        };
        let never_polls = |producer: &ProducerIndex| {
            let queue = insight
                .producers()
                .get(producer.index())
                .and_then(|it| it.queue);
            let loads = &simulation.config().producers[producer.index()].loads;
            queue.is_some_and(|it| it.reported > 0)
                && loads.iter().any(|it| it.polling == Polling::Never)
                && simulation.producer_totals(*producer).records_acked == 0
        };
        let (mut waiting, mut late): (Vec<_>, Vec<_>) =
            simulated(simulation).partition(|it| rises(it) || never_polls(it));
        let latencies = &insight.latency().by_record;
        late.retain(|&producer| {
            latencies
                .producer(producer)
                .is_some_and(|it| it.overdue.is_some())
        });

        if ending.has_just_changed {
            waiting.append(&mut late);
        }

        let mut unsettled = judge::undelivered(&late, simulation, insight.ledger());
        for producer in waiting {
            unsettled.insert(producer, simulation.records_pending(producer).unwrap_or(0));
        }
        unsettled
    }

    fn add_delivery(&mut self, simulation: &Simulation, insight: &Insight) {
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
            let is_by_choice = !is_stalled && why::own_waiting(producer, simulation).is_some();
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
            self.figures.count(&Subject::Producer(producer), &counts);

            let tally = insight.ledger().of(producer);
            let completed =
                tally.acknowledged() + tally.failed() + tally.abandoned() + tally.refused;
            let gone = tally.acknowledged_lost + insight.aborted().of(producer);
            let service = services
                .entry(names::service_of(simulation, producer))
                .or_default();
            for delivery in [service, &mut total] {
                delivery.offered += completed + never_sent + pending;
                delivery.delivered += tally.acknowledged().saturating_sub(gone);
            }
            if simulation.is_unpaced(producer) {
                let seconds = active_seconds(producer, simulation, insight);
                self.set(
                    Measure::Throughput,
                    Some(tally.acknowledged() as f64 / seconds),
                );
            }
        }

        if self.count(Measure::AtRisk) > 0 {
            for (&name, service) in services.iter_mut() {
                let is_own = |it| names::service_of(simulation, it) == name;
                let at_risk = records_at_risk(simulation, insight, &is_own).min(service.delivered);
                service.delivered -= at_risk;
                total.delivered -= at_risk;
            }
        }

        self.set(Measure::Offered, Some(total.offered as f64));
        self.set(Measure::Delivered, ratio(total.delivered, total.offered));
        if services.len() > 1 {
            for (&name, service) in &services {
                let share = ratio(service.delivered, service.offered);
                self.figures
                    .add(&Subject::Named(name.into()), Measure::LeastDelivered, share);
            }
        }
    }

    /// The p50 is that of the service with the highest p99.
    fn add_latency(&mut self) {
        self.figures.clear(Measure::Latency);
        let measured = self.services.iter().filter(|it| it.records > 0);
        for service in measured.clone() {
            let subject = Subject::Named(service.name.as_str().into());
            self.figures.add(
                &subject,
                Measure::Latency,
                Some(service.quantiles[2].as_seconds()),
            );
        }

        let slowest = measured.rev().max_by_key(|it| it.quantiles[2]);
        let median = slowest.map(|it| it.quantiles[0].as_seconds());
        self.set(Measure::Median, median);
        if median.is_none() {
            self.set(Measure::Latency, None);
        }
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
                let blocked = totals.true_wait + curves.metadata_wait;
                let subject = &Subject::Producer(producer);
                self.figures.add(subject, Measure::PeakFill, Some(fill));
                self.figures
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
            self.figures
                .add(&Subject::Topic(topic), Measure::MovedKeys, Some(moved));
        }

        let partitions = insight.partitions().iter();
        let lacking = partitions.filter(|it| in_sync(it, simulation) < replication_factor(it));

        let counts = [
            (Measure::UnderReplicated, lacking.count() as u64),
            (
                Measure::AtRisk,
                records_at_risk(simulation, insight, &|_| true),
            ),
            (Measure::Deleted, simulation.records_deleted()),
        ];
        self.figures.count(&Subject::Cluster, &counts);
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
                if !self.figures.has(measure) {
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

    /// Lag is that of the worst group: one whose lag rises or has not settled, or else the one that
    /// was behind by the most seconds of its own traffic.
    fn add_groups(&mut self, simulation: &Simulation, insight: &Insight) {
        for group in insight.groups() {
            let skipped = group
                .partitions
                .iter()
                .map(|it| simulation.skipped(group.index, it.partition).total());
            self.figures.count(
                &Subject::Group(group.index),
                &[(Measure::OffsetsSkipped, skipped.sum())],
            );
        }

        let trend = |group| {
            self.triage
                .amounts
                .ending
                .trend(warning::Subject::Group(group))
        };
        let groups = insight.groups().iter().zip(&insight.curves.groups);

        let worst = groups.rev().max_by_key(|(view, curves)| {
            let trend = trend(view.index);
            let seconds = curves.backlog.whole().max / curves.backlog.notable_level();
            (
                matches!(trend, Trend::Rising(_)),
                trend != Trend::Steady,
                seconds as u64,
                curves.peak_lag,
                view.lag(),
            )
        });
        let growth = worst.map(|(view, _)| match trend(view.index) {
            Trend::Rising(rise) => rise.growth.into(),
            _ => 0.0,
        });

        self.figures.clear(Measure::Lag);
        self.figures.clear(Measure::PeakLag);
        if let Some((view, curves)) = worst {
            self.worst_group = Some(view.index);
            self.set(Measure::Lag, view.lag().map(|it| it as f64));
            self.set(
                Measure::PeakLag,
                curves
                    .peak_lag
                    .map(|it| it.max(view.lag().unwrap_or(0)) as f64),
            );
            self.set(Measure::LagGrowth, curves.joined_at.and(growth));
        }
    }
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
