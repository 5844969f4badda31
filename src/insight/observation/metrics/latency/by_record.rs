//! The latency that records experience, from the call of `send()` to its result, and which of them
//! were late. Records that failed or still wait count at their age.

use super::unmeasured::Unmeasured;
use super::windowed::{Period, Windowed, micros};
use crate::insight::observation::metrics::series::Series;
use crate::kafka::histogram::Union;
use crate::sim::fact::BlockedOn;
use crate::sim::fact::latency::{RecordLatency, RecordState};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{ProducerView, ThreadState};
use crate::sim::{LongQueue, Simulation};

/// The buckets of all producers' charts, and the limits for one chart.
const BUCKETS_TOTAL: usize = 32_768;
const BUCKETS_MIN: usize = 40;
const BUCKETS_MAX: usize = 2_048;

/// By producer.
#[derive(Clone, Debug, Default)]
pub(crate) struct RecordLatencies(Vec<ProducerLatency>);

#[derive(Clone, Debug, Default)]
pub(crate) struct ProducerLatency {
    /// These three cover the records that have a result.
    completed: Windowed,
    pub(crate) late: Late,
    max: SimSpan,
    /// The records that reached `send()` late, and their longest wait since the last sample.
    pub(crate) backlog: Late,
    interval_backlog: SimSpan,
    /// The highest latency since the last sample, and whether a record was late.
    interval_max: SimSpan,
    is_interval_late: bool,
    /// For each sample, the highest latency in milliseconds of a record that has just completed or
    /// still waits, or its wait before `send()`.
    pub(crate) slowest: Option<Series>,
    /// That latency at the last sample.
    pub(crate) latest: SimSpan,
    /// The age at the last sample of the oldest waiting record, if that was late.
    pub(crate) overdue: Option<SimSpan>,
    /// The last sample at which a record was late, and the highest latency at such a sample.
    pub(crate) last_late: Option<SimTime>,
    pub(crate) peak: SimSpan,
    unmeasured: Option<Box<Unmeasured>>,
}

/// Records that were acknowledged late, or are pending and already late.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Late {
    pub(crate) records: u64,
    /// The part of them that is pending.
    pub(crate) pending: u64,
    /// Their highest latency.
    pub(crate) max: SimSpan,
}

impl Late {
    fn of(group: &RecordLatency) -> Self {
        let records = group.records.into();
        Self {
            records,
            pending: if group.state == RecordState::Pending {
                records
            } else {
                0
            },
            max: group.latency,
        }
    }

    pub(crate) fn add(&mut self, other: Self) {
        self.records += other.records;
        self.pending += other.pending;
        self.max = self.max.max(other.max);
    }
}

/// The latencies of some producers' records.
#[derive(Debug, Default)]
pub(crate) struct Distribution<'a> {
    histogram: Union<'a>,
    /// Waiting records that are not in the histogram, and their number.
    long_queues: Vec<LongQueue<'a>>,
    queued: u64,
    /// The other fields cover the whole run, whatever the [`Period`].
    pub(crate) max: SimSpan,
    pub(crate) late: Late,
    /// The records of open loads that were late before `send()`. They can be late after it too.
    pub(crate) backlog: Late,
}

impl<'a> Distribution<'a> {
    pub(crate) fn records(&self) -> u64 {
        self.histogram.count() + self.queued
    }

    /// The number of records with at least this latency.
    pub(crate) fn count_from(&self, least: SimSpan) -> u64 {
        let queued = self
            .long_queues
            .iter()
            .map(|it| it.count(&|age| least <= age));
        self.histogram.count_from(micros(least)) + queued.sum::<u64>()
    }

    /// `None` without records.
    pub(crate) fn quantile(&self, quantile: f64) -> Option<SimSpan> {
        let max = micros(self.max);
        let at_least = |least| {
            if max < least {
                return 0;
            }
            let is_old = |age| least <= micros(age);
            self.long_queues.iter().map(|it| it.count(&is_old)).sum()
        };
        let value = self
            .histogram
            .quantile_with(quantile, self.queued, &at_least)?;
        Some(SimSpan::from_micros(value.min(max)))
    }

    fn add_queue(&mut self, queue: LongQueue<'a>) {
        let total = queue.total();
        self.queued += total.records;
        self.max = self.max.max(total.age_max);
        let records = queue.late.records;
        self.late.add(Late {
            records,
            pending: if queue.is_pending { records } else { 0 },
            max: queue.late.age_max,
        });
        self.long_queues.push(queue);
    }
}

impl RecordLatencies {
    pub(super) fn add_producer(&mut self) {
        self.0.push(ProducerLatency::default());
    }

    pub(crate) fn producer(&self, producer: ProducerIndex) -> Option<&ProducerLatency> {
        self.0.get(producer.index())
    }

    /// Counts the unmeasured records of these producers from now on.
    pub(crate) fn count_unmeasured(&mut self, producers: impl Iterator<Item = ProducerIndex>) {
        for index in producers {
            if let Some(producer) = self.0.get_mut(index.index()) {
                producer.unmeasured.get_or_insert_default();
            }
        }
    }

    pub(crate) fn unmeasured(&self, producer: ProducerIndex) -> Option<&Unmeasured> {
        self.producer(producer)?.unmeasured.as_deref()
    }

    pub(crate) fn observe(&mut self, groups: &[RecordLatency]) {
        for group in groups {
            let Some(producer) = self.0.get_mut(group.producer.index()) else {
                continue;
            };
            if let Some(unmeasured) = &mut producer.unmeasured {
                unmeasured.observe(group);
            }
            if group.state == RecordState::Backlogged {
                producer.backlog.add(Late::of(group));
                producer.interval_backlog = producer.interval_backlog.max(group.latency);
                continue;
            }
            producer.completed.add(group.latency, group.records);
            producer.interval_max = producer.interval_max.max(group.latency);
            if group.is_late {
                producer.late.add(Late::of(group));
                producer.is_interval_late = true;
            }
        }
    }

    pub(crate) fn sample(&mut self, simulation: &Simulation, views: &[ProducerView]) {
        let now = simulation.now();
        let buckets = BUCKETS_TOTAL / simulation.exact_producers().count().max(1);
        let new_series = || {
            Series::new(
                now,
                simulation.config().sample,
                buckets.clamp(BUCKETS_MIN, BUCKETS_MAX),
            )
        };
        for index in simulation.exact_producers() {
            let Some(producer) = self.0.get_mut(index.index()) else {
                continue;
            };
            let completed = std::mem::take(&mut producer.interval_max);
            let waiting = oldest_age(&views[index.index()], simulation);
            let backlog = simulation
                .backlogged_records(index)
                .map(|it| it.latency)
                .fold(std::mem::take(&mut producer.interval_backlog), SimSpan::max);
            let slowest = completed.max(waiting.unwrap_or_default()).max(backlog);
            producer.latest = slowest;
            producer.max = producer.max.max(completed);
            producer.overdue = waiting.filter(|&age| is_late(age, index, simulation));
            if std::mem::take(&mut producer.is_interval_late)
                || producer.overdue.is_some()
                || backlog > SimSpan::ZERO
            {
                producer.last_late = Some(now);
                producer.peak = producer.peak.max(slowest);
            }
            if let Some(unmeasured) = &mut producer.unmeasured {
                let late = (producer.last_late == Some(now)).then_some(slowest);
                unmeasured.sample(&views[index.index()], late.unwrap_or_default(), simulation);
            }
            let millis = (slowest > SimSpan::ZERO).then(|| slowest.as_seconds() * 1e3);
            producer.slowest.get_or_insert_with(new_series).push(millis);
        }
    }

    /// Finds the overdue records at the end of a run, which can lie between two samples.
    pub(crate) fn read_end(&mut self, simulation: &Simulation, views: &[ProducerView]) {
        for index in simulation.exact_producers() {
            if let Some(producer) = self.0.get_mut(index.index()) {
                let waiting = oldest_age(&views[index.index()], simulation);
                producer.overdue = waiting.filter(|&age| is_late(age, index, simulation));
            }
        }
    }

    pub(super) fn roll(&mut self) {
        for producer in &mut self.0 {
            producer.completed.roll();
            if let Some(unmeasured) = &mut producer.unmeasured {
                unmeasured.roll();
            }
        }
    }

    /// The records that completed in `period`, and those that wait now.
    pub(crate) fn read<'a>(
        &'a self,
        simulation: &'a Simulation,
        producers: impl IntoIterator<Item = ProducerIndex>,
        period: Period,
    ) -> Distribution<'a> {
        let mut all = Distribution::default();
        for index in producers {
            let Some(producer) = self.producer(index) else {
                continue;
            };
            all.histogram.include(producer.completed.over(period));
            all.max = all.max.max(producer.max).max(producer.interval_max);
            all.late.add(producer.late);
            all.backlog.add(producer.backlog);
            for group in simulation.backlogged_records(index) {
                all.backlog.add(Late::of(&group));
            }
            let long_queues = simulation.waiting_records(index, |group| {
                all.histogram.add(micros(group.latency), group.records);
                all.max = all.max.max(group.latency);
                if group.is_late {
                    all.late.add(Late::of(&group));
                }
            });
            for queue in long_queues {
                all.add_queue(queue);
            }
        }
        all
    }

    pub(super) fn bytes(&self) -> usize {
        let of = |it: &ProducerLatency| {
            it.completed.bytes()
                + it.unmeasured.as_deref().map_or(0, Unmeasured::bytes)
                + it.slowest.as_ref().map_or(0, Series::bytes_copied)
        };
        self.0.iter().map(of).sum::<usize>() + size_of_val(self.0.as_slice())
    }
}

fn is_late(age: SimSpan, producer: ProducerIndex, simulation: &Simulation) -> bool {
    let now = simulation.now();
    simulation
        .latency_limit(producer)
        .is_exceeded(now - age, now)
}

/// The age of the oldest record that is queued, in flight or in a blocked `send()`.
fn oldest_age(view: &ProducerView, simulation: &Simulation) -> Option<SimSpan> {
    // A batch that has expired in flight stays in the buffer, but its records wait no longer.
    let timeout = || simulation.client_settings(view.index).delivery_timeout();
    if view
        .oldest_age()
        .is_some_and(|age| timeout().is_some_and(|it| it < age))
    {
        let mut oldest = None;
        let visit = |group: RecordLatency| oldest = oldest.max(Some(group.latency));
        let queues = simulation.waiting_records(view.index, visit);
        return queues.iter().map(|it| it.total().age_max).max().max(oldest);
    }

    let now = simulation.now();
    let blocked = view.threads.iter().filter_map(|thread| match thread.state {
        ThreadState::Blocked {
            on: BlockedOn::Memory { .. } | BlockedOn::Metadata { .. } | BlockedOn::Room,
            since,
        } => Some(now.since(since)),
        _ => None,
    });
    blocked.max().max(view.oldest_age())
}
