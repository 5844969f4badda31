//! An upper limit on a producer's latency is unproved if the records that were not delivered could
//! break it. A p99 allows 1% of the records to be slow, failed, refused or unsent, all together.
//!
//! A limit on one of the client's own queue-time metrics is conclusive only if half of the recent
//! records were measured. Records that were never sent do not affect a limit on request metrics.

use crate::insight::observation::metrics::Metric;
use crate::insight::observation::metrics::latency::by_record::RecordLatencies;
use crate::insight::observation::metrics::latency::unmeasured::Missing;
use crate::insight::observation::metrics::latency::windowed::{Period, Population};
use crate::insight::verdict::expect::expectation::Bound;
use crate::kafka::metric_name::MetricUnit;
use crate::sim::Simulation;
use crate::sim::config::{Config, Peer};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;
use crate::sim::view::MemberStage;
use crate::text::number;

#[derive(Clone, Debug)]
pub(in crate::insight::verdict::expect::judge) struct LatencyBound {
    pub(crate) producer: ProducerIndex,
    pub(super) limit: SimSpan,
    allowance: Allowance,
    period: Period,
    /// Whether the metric itself counts the records that are slow and not acknowledged.
    is_by_record: bool,
    /// The counts at the last sample, and at the last one at which missing records broke it.
    pub(super) last: Counts,
    pub(super) unproved: Option<Counts>,
}

/// How many records may exceed the limit.
#[derive(Clone, Copy, Debug)]
enum Allowance {
    AboveQuantile(f64),
    /// The metric counts late records, so the limit is the producer's own.
    LateRecords(u64),
}

#[derive(Clone, Copy, Debug, Default)]
pub(in crate::insight::verdict::expect::judge) struct Counts {
    pub(crate) missing: Missing,
    /// How many records could be missing without breaking the limit.
    pub(crate) headroom: u64,
    /// The records that are late, and still wait.
    pub(crate) waiting: u64,
}

impl LatencyBound {
    /// Empty unless `bound` is an upper limit on latencies of producers.
    pub(crate) fn all(metrics: &[Metric], bound: Bound, config: &Config) -> Vec<Self> {
        metrics
            .iter()
            .filter_map(|&it| Self::of(it, bound, config))
            .collect()
    }

    fn of(metric: Metric, bound: Bound, config: &Config) -> Option<Self> {
        let definition = metric.definition();
        let name = definition.name;
        let Peer::Producer(producer) = metric.subject.client(config)? else {
            return None;
        };
        let (Bound::Below(limit) | Bound::Between(_, limit) | Bound::Equals(limit)) = bound else {
            return None;
        };
        let counts_late = name == "kdrill-records-late";
        let micros = match definition.unit {
            _ if counts_late && bound.holds(0.0) => 0.0,
            _ if !metric.is_record_latency() => return None,
            MetricUnit::Milliseconds => limit * 1e3,
            MetricUnit::Microseconds => limit,
            _ => return None,
        };
        let percentile = definition.percentile;
        // A client's own metrics make no statement on a share of the records.
        let quantile = percentile.map_or(0.5, |it| it.quantile);
        Some(Self {
            producer,
            limit: SimSpan::from_nanos((micros * 1e3) as u64),
            allowance: match bound {
                _ if !counts_late => Allowance::AboveQuantile(quantile),
                Bound::Below(_) => Allowance::LateRecords((limit.ceil() - 1.0) as u64),
                _ => Allowance::LateRecords(limit as u64),
            },
            period: match percentile {
                Some(it) => it.period,
                None if counts_late => Period::Run,
                None => Period::Recent,
            },
            is_by_record: percentile.is_some_and(|it| it.population == Population::Records),
            last: Counts::default(),
            unproved: None,
        })
    }

    /// Whether the producer has no work, because other members read all partitions of its source.
    pub(crate) fn is_spare(&self, simulation: &Simulation) -> bool {
        let consumer = simulation.source_consumer(self.producer);
        consumer.is_some_and(|it| it.stage == MemberStage::Stable && it.assigned.is_empty())
    }

    /// Call this at each sample that counts for the expectation.
    pub(crate) fn sample(&mut self, latencies: &RecordLatencies, simulation: &Simulation) {
        let Some(unmeasured) = latencies.unmeasured(self.producer) else {
            return;
        };
        if let Allowance::LateRecords(_) = self.allowance {
            self.limit = simulation.latency_limit(self.producer).latency;
        }
        let measured = latencies.read(simulation, [self.producer], self.period);
        let counted_from = self.is_by_record.then_some(self.limit);
        let mut missing = unmeasured.missing(self.period, self.limit, counted_from);
        let mut waiting = measured.late.pending;
        for group in simulation.backlogged_records(self.producer) {
            if self.limit <= group.latency {
                missing.unsent += u64::from(group.records);
            } else {
                waiting += u64::from(group.records);
            }
        }
        let headroom = match self.allowance {
            Allowance::AboveQuantile(quantile) => {
                let slow = counted_from.map_or(0, |it| measured.count_from(it));
                Counts::headroom(quantile, measured.records(), slow, missing)
            }
            Allowance::LateRecords(allowed) => {
                // The metric has counted them.
                waiting -= measured.late.pending;
                allowed.saturating_sub(measured.late.records)
            }
        };
        self.last = Counts {
            missing,
            headroom,
            waiting,
        };
        if !self.last.allows(0) {
            self.unproved = Some(self.last);
        }
    }
}

impl Counts {
    /// How many more records may exceed a limit on this quantile, if `slow` measured ones do.
    pub(crate) fn headroom(quantile: f64, measured: u64, slow: u64, missing: Missing) -> u64 {
        let all = measured + missing.unsent + missing.stalled;
        let needed = (quantile * all as f64).ceil() as u64;
        all.saturating_sub(needed + slow)
    }

    /// Whether the limit holds if all missing records and this many `more` break it.
    pub(super) const fn allows(self, more: u64) -> bool {
        let missing = self.missing;
        missing.unsent + missing.undelivered + missing.sent_late + more <= self.headroom
    }

    /// Why the missing records leave the limit unproved, if they do, and what to do about it. A
    /// stall that has not ended may last for any time.
    pub(crate) fn reason(self, owner: &str) -> Option<String> {
        let missing = self.missing;
        if self.allows(missing.stalled) {
            return None;
        }

        let unsent = missing.unsent + missing.stalled;
        let kinds = [
            (unsent, "not sent when due"),
            (missing.undelivered, "not acknowledged"),
            (missing.sent_late, "held up before send()"),
        ];
        let found = kinds.iter().filter(|(records, _)| *records > 0);
        let texts: Vec<_> = found
            .map(|(records, kind)| format!("{} {kind}", number::count(*records)))
            .collect();
        let remedy = if missing.undelivered < unsent.max(missing.sent_late) {
            "raise the limit above the stall, or check `min-delivered` instead"
        } else {
            "check `min-delivered` instead, which counts them"
        };
        Some(format!(
            "records of {owner} could break the limit, which allows {} more: {}; {remedy}",
            number::count(self.headroom),
            texts.join(", ")
        ))
    }
}
