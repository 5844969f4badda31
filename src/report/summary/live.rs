//! The summary of a run that is still going, cheap enough for every frame of the dashboard.
//!
//! Harmed records are totals. Everything else is current, so that a recovery shows.

use std::cell::LazyCell;
use std::cmp::Reverse;

use strum::VariantArray;

use super::Mark;
use super::clients::{FILL_COST, LATENCY_SCALE, UNMARKED_DELAY, WAIT_COST, WAIT_SCALE};
use super::cluster::moving_text;
use crate::compact::Sort;
use crate::insight::accounts::{Accounts, Health, PartitionAccount, ProducerAccount, simulated};
use crate::insight::comparison::Measure;
use crate::insight::condition::SATURATED;
use crate::insight::curve::{Bucket, Curve};
use crate::insight::load_scale::scheduled_rate;
use crate::insight::run_summary::RowKind;
use crate::insight::transaction_history::routine_wait;
use crate::insight::trend::Trend;
use crate::insight::warning::WarningKind;
use crate::insight::{Insight, names};
use crate::session::Session;
use crate::sim::Simulation;
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::time::SimSpan;
use crate::text::number;

/// The time that counts as the present.
const RECENT: SimSpan = SimSpan::from_seconds(1);
/// How far back the latency of a slow load is looked for.
const IDLE_MAX: SimSpan = SimSpan::from_seconds(10);
/// Below this delivered share, records that were never sent or were abandoned are a problem.
const DELIVERED_MIN: f64 = 0.99;
/// The acknowledgements that fill a bar, as a multiple of the offered rate. That rate then lies in
/// the middle of a level, so noise stays flat.
const HEADROOM: f32 = 1.7;

#[derive(Clone, Debug)]
pub(crate) struct Status {
    pub(crate) mark: Mark,
    /// The main value with its name, in a few cells.
    pub(crate) brief: String,
    /// Clauses in falling importance. Not escaped.
    pub(crate) text: String,
}

/// A row's history.
#[derive(Clone, Copy)]
pub(crate) struct Trace<'a> {
    pub(crate) curve: &'a Curve,
    pub(crate) level: fn(&Curve, Bucket) -> f32,
    /// The level of a full bar.
    pub(crate) top: f32,
}

impl<'a> Trace<'a> {
    fn of_peaks(curve: &'a Curve, least_scale: f32) -> Self {
        Self {
            curve,
            // A level of zero is drawn too, as the lowest bar.
            level: |_, bucket| bucket.max.max(f32::MIN_POSITIVE),
            top: curve.whole().max.max(least_scale),
        }
    }
}

type LiveRow<'a> = (Status, Option<Trace<'a>>);

/// The rows of a run. The panes already show its batches and partitions.
pub(crate) fn kinds(session: &Session) -> impl Iterator<Item = RowKind> {
    RowKind::VARIANTS.iter().copied().filter(|it| {
        !matches!(it, RowKind::Batches | RowKind::Partitions)
            && it.exists(session.simulation(), session.insight())
    })
}

pub(crate) fn row(session: &Session, kind: RowKind) -> LiveRow<'_> {
    let run = Run {
        simulation: session.simulation(),
        insight: session.insight(),
        accounts: session.accounts(),
    };
    let (row, name) = match kind {
        RowKind::Delivery => (run.delivery(), "delivered"),
        RowKind::Latency => (run.latency(), "latency"),
        RowKind::Buffer => (run.buffer(), "buffer"),
        RowKind::Transactions => (Some(run.transactions()), ""),
        RowKind::Consumers => (run.consumers(), "lag"),
        RowKind::Replicas => (run.replicas(), "replicas"),
        RowKind::Disks => (Some(run.disks()), ""),
        RowKind::Batches | RowKind::Partitions => (None, ""),
    };
    row.unwrap_or_else(|| {
        let status = Status {
            mark: Mark::Unknown,
            brief: name.to_owned(),
            text: "not measured so far".to_owned(),
        };
        (status, None)
    })
}

impl Mark {
    /// This mark if the condition holds, and otherwise `Ok`.
    const fn when(self, holds: bool) -> Self {
        if holds { self } else { Self::Ok }
    }

    /// For consumers that are this many seconds behind.
    fn of_wait(seconds: f32) -> Self {
        Self::Problem
            .when(WAIT_SCALE <= seconds)
            .max(Self::Cost.when(WAIT_COST <= seconds))
    }
}

#[derive(Clone, Copy)]
struct Run<'a> {
    simulation: &'a Simulation,
    insight: &'a Insight,
    accounts: Accounts<'a>,
}

impl<'a> Run<'a> {
    /// `` in `name` ``, if there are several producers.
    fn place(self, producer: ProducerIndex) -> String {
        match self.simulation.config().producers.len() {
            1 => String::new(),
            _ => format!(" in `{}`", names::service_of(self.simulation, producer)),
        }
    }

    /// The records per second that a producer's schedule has at most.
    fn scheduled(self, producer: ProducerIndex) -> f64 {
        let loads = self.simulation.config().producers[producer.index()]
            .loads
            .iter();
        loads.filter_map(|it| scheduled_rate(it, false)).sum()
    }

    /// The count of each kind of harm.
    fn harms(self, total: ProducerAccount) -> [(Measure, u64); 11] {
        [
            (Measure::Lost, total.lost),
            (Measure::Failed, total.failed),
            (Measure::NeverSent, total.never_sent),
            (Measure::Refused, total.refusals),
            (Measure::Abandoned, total.abandoned),
            (Measure::Duplicated, total.duplicated),
            (Measure::Reordered, total.reordered),
            (Measure::Deleted, self.simulation.records_deleted()),
            (Measure::Aborted, total.aborted),
            (Measure::AtRisk, total.at_risk),
            (Measure::Unsettled, total.unsettled),
        ]
    }

    fn delivery(self) -> Option<LiveRow<'a>> {
        let services = self.accounts.services();
        let mut total = ProducerAccount::default();
        for &(_, account) in services.values() {
            total += account;
        }
        let share = total.delivery().share()?;
        let shares = services
            .values()
            .filter_map(|&(first, it)| Some((first, it.delivery().share()?)));
        let (worst, least) = shares.min_by(|one, other| one.1.total_cmp(&other.1))?;

        total += self.accounts.sum(self.simulation.external_producer());
        let mut counts = self.harms(total);
        counts.stable_sort_by_key(|&(measure, count)| (measure != Measure::Lost, Reverse(count)));
        let harms = counts.iter().filter(|(_, count)| *count > 0);
        let is_problem = harms.clone().any(|(measure, _)| match measure {
            Measure::NeverSent | Measure::Abandoned => least < DELIVERED_MIN,
            Measure::Aborted | Measure::Unsettled | Measure::AtRisk => least < 0.5,
            _ => true,
        });
        let mut clauses: Vec<_> = harms
            .map(|(measure, count)| format!("{} {}", number::count(*count), measure.label()))
            .collect();

        let delivered = Measure::Delivered.text(Some(share));
        let brief = match clauses.first() {
            Some(harm) if share >= 1.0 || total.lost > 0 => harm.clone(),
            _ => format!("delivered {delivered}"),
        };
        let mark = Mark::Problem
            .when(is_problem)
            .max(Mark::Cost.when(!clauses.is_empty()));
        clauses.insert(0, delivered);
        if least < share {
            clauses.push(Measure::Delivered.text(Some(least)) + &self.place(worst));
        }

        let scheduled = self.scheduled(worst);
        let trace = self.insight.curves.producers.get(&worst).map(|it| Trace {
            curve: &it.fill,
            level: Curve::rate,
            top: HEADROOM
                * it.backlog
                    .rate(it.backlog.whole())
                    .max(scheduled as f32)
                    .max(1.0),
        });
        let text = clauses.join("; ");
        Some((Status { mark, brief, text }, trace))
    }

    /// The slowest record that has just completed or still waits.
    fn latency(self) -> Option<LiveRow<'a>> {
        let now = self.simulation.now();
        let of_producer = |producer| {
            let latency = self.insight.latency().by_record.producer(producer)?;
            let series = latency.slowest.as_ref()?;
            let buckets = |span: SimSpan| span.as_nanos().div_ceil(series.bucket_span().as_nanos());
            let latest = series.buckets().rev().take(buckets(IDLE_MAX) as usize);
            let recent = latest
                .skip_while(|it| it.is_empty())
                .take(buckets(RECENT) as usize);
            let millis = recent.fold(0.0, |max, it| it.max.max(max));
            let slowest = SimSpan::from_micros((millis * 1e3) as u64);

            let is_late = latency.last_late.is_some_and(|it| now.since(it) < RECENT);
            let is_paced = !self.simulation.is_unpaced(producer);
            let is_long =
                self.simulation.client_settings(producer).linger() + UNMARKED_DELAY < slowest;
            let mark = Mark::Problem
                .when(is_late && is_paced && is_long)
                .max(Mark::Cost.when(is_late || is_long));
            Some((mark, slowest, producer))
        };
        let (mark, slowest, producer) = simulated(self.simulation).filter_map(of_producer).max()?;

        let value = number::span(slowest);
        let (brief, text) = if slowest == SimSpan::ZERO {
            ("latency: idle".to_owned(), "no recent record".to_owned())
        } else {
            let place = self.place(producer);
            (
                format!("latency {value}"),
                format!("now up to {value}{place}"),
            )
        };
        let curve = self.insight.curves.latency(producer);
        let trace = curve.map(|it| Trace::of_peaks(it, LATENCY_SCALE));
        Some((Status { mark, brief, text }, trace))
    }

    /// The buffer that has been fullest.
    fn buffer(self) -> Option<LiveRow<'a>> {
        let curves = &self.insight.curves.producers;
        let peaks = simulated(self.simulation)
            .filter_map(|it| Some((it, curves.get(&it)?.fill.whole().max)));
        let (producer, peak) = peaks.max_by(|one, other| one.1.total_cmp(&other.1))?;
        let curves = curves.get(&producer)?;
        let load = self
            .insight
            .sampler()
            .pressure()
            .loads
            .get(producer.index())?;

        let waits = simulated(self.simulation).map(|it| self.accounts.blocked(it));
        let blocked = waits.fold(SimSpan::ZERO, |sum, it| sum + it);
        let text = if blocked > SimSpan::ZERO {
            format!("blocked for {} so far", number::span(blocked))
        } else {
            format!(
                "peak {}; never blocked",
                Measure::PeakFill.text(Some(peak.into()))
            )
        };
        let is_blocked = load.wait_ratio > 0.0 && !self.simulation.is_unpaced(producer);
        let status = Status {
            mark: Mark::Problem
                .when(is_blocked)
                .max(Mark::Cost.when(FILL_COST <= load.fill)),
            brief: format!("buffer {}", number::share(load.fill)),
            text,
        };
        Some((status, Some(Trace::of_peaks(&curves.fill, 1.0))))
    }

    fn transactions(self) -> LiveRow<'a> {
        let curve = &self.insight.curves.readers_blocked;
        let wait = number::seconds(curve.last().into());
        let routine = routine_wait(self.simulation.config()).as_seconds();
        let excess = if routine < curve.last().into() {
            curve.last()
        } else {
            0.0
        };
        let status = Status {
            mark: Mark::of_wait(excess),
            brief: format!("blocked {wait}"),
            text: format!("readers blocked for {wait}"),
        };
        (status, Some(Trace::of_peaks(curve, WAIT_SCALE)))
    }

    /// The group with the worst mark, or else the one with the most lag.
    fn consumers(self) -> Option<LiveRow<'a>> {
        let groups = self.insight.groups().iter().zip(self.accounts.groups);
        let mut warnings = self.insight.warnings().all().iter();
        let has_skips = warnings.any(|it| it.kind() == Some(WarningKind::OffsetsSkipped));
        let calm = LazyCell::new(|| self.insight.calm(self.simulation));
        let now = self.simulation.now();
        let judged = groups.filter_map(|(view, account)| {
            let curve = &account.backlog;
            let is_stalled = account
                .waits
                .stall
                .is_some_and(|it| now.since(it.until) < RECENT);
            let seconds = curve.last() / curve.notable_level();
            let is_rising = seconds > 1.0 && curve.rise(*calm, 1.0).is_some();
            let skipped = if has_skips {
                self.accounts.offsets_skipped(view)
            } else {
                0
            };
            let is_problem = is_rising || is_stalled || skipped > 0;
            let mark = Mark::of_wait(seconds).max(Mark::Problem.when(is_problem));
            Some((
                (mark, skipped, self.accounts.lag(view)?),
                is_rising,
                view.index,
                curve,
            ))
        });
        let ((mark, skipped, lag), is_rising, group, curve) = judged.max_by_key(|it| it.0)?;

        let lag = number::count(lag);
        let name = names::group(self.simulation.config(), group);
        let unreadable = self
            .accounts
            .most_unreadable()
            .map_or(0, |(records, _)| records);
        let mark = mark.max(Mark::Cost.when(unreadable > 0));
        let brief = match skipped {
            0 if is_rising => format!("lag {lag}, rising"),
            0 => format!("lag {lag}"),
            _ => format!("{} skipped", number::count(skipped)),
        };
        let text = match unreadable {
            0 => format!("{brief} in `{name}`"),
            records => format!("{brief}; {} unreadable", number::count(records)),
        };
        let status = Status { mark, brief, text };
        let trace = Trace::of_peaks(curve, WAIT_SCALE * curve.notable_level());
        Some((status, Some(trace)))
    }

    /// The partition that lacks the most replicas, or else those that are being moved, or else the
    /// one that has the fewest replicas.
    fn replicas(self) -> Option<LiveRow<'a>> {
        let curve = &self.insight.curves.in_sync;
        let partitions = self.insight.partitions().iter();
        let account = |view| PartitionAccount::of(view, self.simulation);
        let weakest = if curve.last() < 1.0 {
            let accounts = partitions.clone().map(account);
            accounts.min_by_key(|it| (Reverse(it.health), it.in_sync))
        } else {
            partitions
                .clone()
                .min_by_key(|it| it.isr.len())
                .map(account)
        }?;

        let PartitionAccount {
            in_sync, replicas, ..
        } = weakest;
        let mut status = Status {
            mark: Mark::Problem
                .when(!weakest.health.is_writable())
                .max(Mark::Cost.when(weakest.lacks_replicas())),
            brief: format!("replicas {in_sync}/{replicas}"),
            text: format!("{in_sync} of {replicas} in sync"),
        };
        let moving = partitions.filter(|it| Health::of(it) == Health::Moving);
        let moving = moving_text(moving, self.simulation).filter(|_| status.mark == Mark::Ok);
        let state = if moving.is_some() { "moving; " } else { "" };
        if let Some(text) = moving {
            status = Status {
                mark: Mark::Cost,
                brief: "replicas moving".to_owned(),
                text,
            };
        }
        if status.mark != Mark::Ok
            && let Some(broker) = self.broker_behind()
        {
            let name = names::broker(self.simulation.config(), broker);
            status.mark = Mark::Problem;
            status.text = format!("{state}broker {name} falls behind; {}", status.text);
        }

        let trace = Trace {
            curve,
            level: |_, bucket| bucket.min,
            top: 1.0,
        };
        Some((status, Some(trace)))
    }

    /// The first running broker whose replicas lack more and more records.
    fn broker_behind(self) -> Option<BrokerIndex> {
        let calm = self.insight.calm(self.simulation);
        let brokers = self.simulation.config().broker_indices();
        let mut backlogs = brokers.zip(&self.insight.curves.brokers);
        let (broker, _) = backlogs.find(|&(broker, curves)| {
            self.simulation.is_serving(broker)
                && matches!(curves.backlog.trend(calm), Trend::Rising(_))
        })?;
        Some(broker)
    }

    fn disks(self) -> LiveRow<'a> {
        let curve = &self.insight.curves.disk;
        let used = f64::from(curve.last());
        let mut warnings = self.insight.warnings().active();
        let is_filling = warnings.any(|it| {
            matches!(
                it.kind(),
                Some(WarningKind::DiskFilling | WarningKind::DiskFull)
            )
        });
        let status = Status {
            mark: Mark::Problem
                .when(is_filling)
                .max(Mark::Cost.when(SATURATED <= used)),
            brief: format!("disk {}", number::share(used)),
            text: format!("the fullest at {}", number::share(used)),
        };
        (status, Some(Trace::of_peaks(curve, 1.0)))
    }
}
