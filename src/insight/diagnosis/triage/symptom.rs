//! The measurable problems of a run, their amounts, and how serious each kind is.

use crate::insight::Insight;
use crate::insight::comparison::{Measure, Summary};
use crate::insight::diagnosis::warning::{Subject, Warning, WarningKind};
use crate::insight::measurement::accounts::unfinished::STUCK;
use crate::insight::measurement::ending::Ending;
use crate::insight::measurement::hazard::Hazard;
use crate::insight::observation::events::message::count;
use crate::insight::observation::metrics::reading::{Spread, of_topic};
use crate::sim::Simulation;
use crate::sim::config::Pacing;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;

/// A measurable problem in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Symptom {
    /// The number of records with one kind of harm.
    Records(Measure),
    /// The number of records that the accounts count as never sent.
    Unsent,
    /// The number of records that have been pending for [`STUCK`] at the end.
    Stuck,
    /// The number of late records, except those of a service that causes the delay of others.
    Late,
    /// The number of records that were late before `send()`.
    Backlogged,
    /// The amount of a hazard with which the run ends.
    Ending(Hazard),
    /// The number of failed expectations.
    Expectations,
    /// The seconds for which warnings of one kind held, at least one for each. For skewed
    /// partitions, the percentage by which the fullest exceeds the mean;
    /// for skipped offsets, their number; for blocked readers, their longest wait.
    Warning(WarningKind),
}

/// The kind of a symptom. Earlier classes describe a problem better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Class {
    /// Acknowledged records are gone, or will never be read.
    Loss,
    /// Records are stored twice or out of order.
    Integrity,
    /// Records did not reach the log.
    Delivery,
    /// The records of a key are not where their readers expect them.
    Keys,
    /// Consumers cannot read.
    Blocked,
    /// Records arrive or are read late.
    Delay,
    /// A hazard or bottleneck that may not have harmed a record yet.
    Risk,
    Expectation,
    /// It only accompanies another problem, or wastes resources.
    Sign,
}

impl Symptom {
    /// The symptoms that are counted for each producer, in the order
    /// in which they describe a stall.
    pub(crate) const STALLS: [Self; 4] = [Self::Unsent, Self::Stuck, Self::Late, Self::Backlogged];

    pub(crate) fn class(self) -> Class {
        use WarningKind as Kind;
        match self {
            Self::Records(Measure::Lost) => Class::Loss,
            Self::Records(Measure::Duplicated | Measure::Reordered) => Class::Integrity,
            Self::Records(_) | Self::Unsent | Self::Stuck => Class::Delivery,
            Self::Ending(Hazard::MovedKeys) => Class::Keys,
            Self::Ending(Hazard::FillingDisk | Hazard::RisingReplicaLag) => Class::Risk,
            Self::Late | Self::Backlogged | Self::Ending(_) => Class::Delay,
            Self::Expectations => Class::Expectation,
            Self::Warning(kind) => match kind {
                Kind::OffsetsSkipped | Kind::MarkerSkipped => Class::Loss,
                Kind::SourceDuplicates | Kind::RepeatedRecords => Class::Integrity,
                Kind::SplitKeys
                | Kind::OutOfOrderReads
                | Kind::MixedHashing
                | Kind::MixedSerializers
                | Kind::NotCoPartitioned
                | Kind::SaltedCompacted => Class::Keys,
                Kind::ReadersWaitForTransaction
                | Kind::ConsumersLockedOut
                | Kind::NoGroupCoordinator
                | Kind::PollIntervalExceeded
                | Kind::RebalanceStalls
                | Kind::RepeatedRebalances => Class::Blocked,
                Kind::LagGrows => Class::Delay,
                Kind::PartitionsOffline
                | Kind::UnderMinIsr
                | Kind::SkewedPartitions
                | Kind::StickySkew
                | Kind::UnusedPartitions
                | Kind::Throttled
                | Kind::ReassignmentStalled
                | Kind::HandoverLossRisk => Class::Risk,
                // These conditions of hosts, sockets and logins have causes of their own.
                _ if !kind.definition().cause.is_empty() => Class::Risk,
                _ => Class::Sign,
            },
        }
    }

    /// Whether it hits the records that happen to be in flight. Any fault can trigger that, so only
    /// the setting that allows it matters.
    pub(crate) const fn is_left_to_chance(self) -> bool {
        matches!(
            self,
            Self::Records(Measure::Lost | Measure::Duplicated | Measure::Reordered)
        )
    }

    /// The symptom whose problem this one joins, however small it is. Unsent records belong to
    /// refused calls, so that a longer `max.block.ms` does not look like a cure.
    pub(super) const fn always_joins(self) -> Option<Self> {
        match self {
            Self::Unsent => Some(Self::Records(Measure::Refused)),
            _ => None,
        }
    }

    /// What happened to the records of a stall, such as `40 records late`.
    pub(crate) fn stall_text(self, records: u64) -> Option<String> {
        let what = match self {
            Self::Stuck => "stuck: pending for over 5 s at the end",
            Self::Late => "late",
            Self::Backlogged => "late before send()",
            Self::Unsent => "due, but never sent",
            _ => return None,
        };
        Some(format!("{} {what}", count(records, "record")))
    }

    /// The least amount with which a run can still end. It is zero for an amount that can fall, as
    /// when a backlog drains or a log is truncated.
    pub(crate) fn lower_bound(self, simulation: &Simulation, insight: &Insight) -> u64 {
        let producers = simulation.exact_producers();
        let failed = |it| {
            let sent = simulation.producer_totals(it).records_sent;
            insight.ledger().account_of(it, sent).tally.failed()
        };
        let refused = |it| simulation.producer_totals(it).records_refused;
        let unsent = |it| insight.accounts(simulation).producer(it).never_sent;
        let never_catches_up = |it: &ProducerIndex| {
            let own = &simulation.config().producers[it.index()];
            !own.waits_for_results() && own.loads.iter().all(|it| it.pacing == Pacing::Closed)
        };
        match self {
            Self::Records(Measure::Failed) => producers.map(failed).sum(),
            Self::Records(Measure::Refused) => producers.map(refused).sum(),
            Self::Unsent => producers.filter(never_catches_up).map(unsent).sum(),
            Self::Warning(kind) if kind.is_timed() => {
                let warnings = insight.warnings().all().iter();
                let of_kind = warnings.filter(|it| it.kind == kind);
                of_kind.map(|it| it.history.held.as_seconds() as u64).sum()
            }
            _ => 0,
        }
    }

    /// The measure of a comparison that shows it.
    pub(crate) const fn measure(self) -> Option<Measure> {
        use WarningKind as Kind;
        Some(match self {
            Self::Records(measure) => measure,
            Self::Unsent => Measure::Unsent,
            Self::Late => Measure::Late,
            Self::Backlogged => Measure::Backlogged,
            Self::Warning(Kind::SkewedPartitions | Kind::StickySkew | Kind::UnusedPartitions) => {
                Measure::Skew
            }
            Self::Warning(Kind::SourceDuplicates) => Measure::Repeated,
            Self::Warning(Kind::SplitKeys | Kind::MixedHashing) => Measure::SplitKeys,
            Self::Warning(Kind::OutOfOrderReads) => Measure::OutOfOrder,
            Self::Warning(Kind::TinyBatches) => Measure::Requests,
            Self::Ending(Hazard::RisingLag)
            | Self::Warning(
                Kind::LagGrows
                | Kind::ReadersWaitForTransaction
                | Kind::ConsumersLockedOut
                | Kind::PollIntervalExceeded
                | Kind::RebalanceStalls
                | Kind::RepeatedRebalances,
            ) => Measure::PeakLag,
            Self::Stuck | Self::Expectations | Self::Warning(_) | Self::Ending(_) => return None,
        })
    }
}

impl WarningKind {
    /// Whether its amount is the time for which it held.
    pub(crate) const fn is_timed(self) -> bool {
        !matches!(
            self,
            Self::SkewedPartitions | Self::OffsetsSkipped | Self::ReadersWaitForTransaction
        )
    }
}

/// The amounts of [`Symptom::STALLS`] of one producer.
#[derive(Clone, Copy, Debug)]
pub(super) struct Stalls {
    pub(super) producer: ProducerIndex,
    unsent: u64,
    stuck: u64,
    pub(super) late: u64,
    backlogged: u64,
    /// The longest wait of its late records.
    late_max: SimSpan,
    /// The longest waits of its late and its backlogged records, beyond the limit for those.
    late_excess: SimSpan,
    backlog_excess: SimSpan,
}

impl Stalls {
    /// How far its longest wait exceeded the limit. Unsent records have none.
    pub(super) const fn excess(&self, symptom: Symptom) -> SimSpan {
        match symptom {
            Symptom::Late => self.late_excess,
            Symptom::Backlogged => self.backlog_excess,
            Symptom::Stuck => STUCK,
            _ => SimSpan::ZERO,
        }
    }

    pub(super) const fn of(&self, symptom: Symptom) -> u64 {
        match symptom {
            Symptom::Unsent => self.unsent,
            Symptom::Stuck => self.stuck,
            Symptom::Late => self.late,
            Symptom::Backlogged => self.backlogged,
            _ => 0,
        }
    }
}

/// The amount of every symptom in a run so far.
#[derive(Clone, Debug)]
pub(crate) struct Amounts {
    pub(crate) summary: Summary,
    pub(crate) ending: Ending,
    pub(super) stalls: Vec<Stalls>,
    /// The kind and amount of each warning.
    pub(super) warnings: Vec<(WarningKind, u64)>,
    failed_expectations: u64,
}

impl Amounts {
    pub(crate) fn new(simulation: &Simulation, insight: &Insight) -> Self {
        let amount = |warning: &Warning| match (warning.kind, warning.subject) {
            (WarningKind::SkewedPartitions, Subject::Topic(topic)) => {
                let spread = Spread::of(of_topic(insight.partitions(), topic));
                spread.map_or(0, |it| (100.0 * (it.max_over_mean - 1.0)).round() as u64)
            }
            (WarningKind::OffsetsSkipped, Subject::Group(group)) => insight
                .accounts(simulation)
                .offsets_skipped(&simulation.group(group)),
            // The waits for regular commits would outweigh one long stall.
            (WarningKind::ReadersWaitForTransaction, _) => {
                let lengths = warning
                    .history
                    .periods
                    .iter()
                    .map(|it| it.last.since(it.first));
                lengths.max().unwrap_or_default().as_seconds() as u64
            }
            _ => warning.history.held.as_seconds() as u64,
        };
        let stalls = simulation.exact_producers().map(|producer| {
            let latency = insight.record_latency(simulation, [producer]);
            let limit = simulation.client_settings(producer).linger() + STUCK;
            let timely = simulation.latency_limit(producer).latency.as_nanos();
            let excess =
                |wait: SimSpan| SimSpan::from_nanos(wait.as_nanos().saturating_sub(timely));
            Stalls {
                producer,
                unsent: insight.accounts(simulation).producer(producer).never_sent,
                stuck: if latency.late.pending > 0 {
                    simulation.records_waiting(producer, limit)
                } else {
                    0
                },
                late: latency.late.records,
                backlogged: latency.backlog.records,
                late_max: latency.late.max,
                late_excess: excess(latency.late.max),
                backlog_excess: excess(latency.backlog.max),
            }
        });
        Self {
            summary: Summary::of(simulation, insight).with_instances(simulation, insight),
            ending: insight.ending(simulation).into_owned(),
            stalls: stalls.collect(),
            warnings: insight
                .warnings()
                .all()
                .iter()
                .map(|it| (it.kind, amount(it).max(1)))
                .collect(),
            failed_expectations: insight
                .judgements()
                .iter()
                .filter(|it| it.fails_as_written())
                .count() as u64,
        }
    }

    /// How far the longest wait of these producers exceeded its limit; zero unless the symptom is a
    /// delay of records.
    pub(crate) fn longest_delay(&self, symptom: Symptom, victims: &[ProducerIndex]) -> SimSpan {
        let is_delay = symptom.class() == Class::Delay;
        let own = self
            .stalls
            .iter()
            .filter(|it| is_delay && victims.contains(&it.producer));
        own.map(|it| it.excess(symptom)).max().unwrap_or_default()
    }

    /// The longest wait of some producers' late records.
    pub(crate) fn longest_wait(&self, is_own: impl Fn(ProducerIndex) -> bool) -> Option<SimSpan> {
        let own = self.stalls.iter().filter(|it| is_own(it.producer));
        own.map(|it| it.late_max).max()
    }

    pub(crate) fn stuck(&self, victims: &[ProducerIndex]) -> u64 {
        let own = self
            .stalls
            .iter()
            .filter(|it| victims.contains(&it.producer));
        own.map(|it| it.stuck).sum()
    }

    pub(crate) fn total(&self, measure: Measure) -> u64 {
        self.summary.value(measure).unwrap_or(0.0) as u64
    }

    pub(crate) fn of(&self, symptom: Symptom) -> u64 {
        match symptom {
            Symptom::Records(measure) => self.total(measure),
            Symptom::Unsent | Symptom::Stuck | Symptom::Late | Symptom::Backlogged => {
                self.stalls.iter().map(|it| it.of(symptom)).sum()
            }
            Symptom::Ending(hazard) => self.ending.amount(hazard),
            Symptom::Expectations => self.failed_expectations,
            Symptom::Warning(kind) => {
                let amounts = self
                    .warnings
                    .iter()
                    .filter_map(|&(other, amount)| (other == kind).then_some(amount));
                match kind {
                    WarningKind::SkewedPartitions => amounts.max().unwrap_or(0),
                    _ => amounts.sum(),
                }
            }
        }
    }
}
