//! The history that the dashboard draws: levels at every sample, each with the impact that it had
//! at that time.
//!
//! Invariants:
//! - It depends only on the samples, so it is the same whether a run plays, pauses or seeks.
//! - No later sample changes an impact, and no verdict does.
//! - Start-up, a routine commit and a catch-up burst have no impact.

mod changing;
mod groups;
mod partitions;
mod producers;

use std::cmp::Reverse;
use std::collections::VecDeque;

use crate::compact::SortedMap;
use crate::insight::measurement::accounts::{
    Accounts, Health, PartitionAccount, ProducerAccount, simulated,
};
use crate::insight::measurement::condition::SATURATED;
use crate::insight::measurement::impact::{Impact, Periods, Point, Tick, Track};
use crate::insight::measurement::trend::recorder::Curves;
use crate::insight::measurement::trend::{Calm, Trend};
use crate::insight::observation::metrics::sampler::traffic::Traffic;
use crate::insight::observation::transaction_history::TransactionHistory;
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::time::{SimSpan, SimTime};
pub(crate) use changing::{Changing, Level};
use groups::Unreplicated;
use partitions::Delayed;
pub(crate) use partitions::{PartitionHistory, is_available};
pub(crate) use producers::ProducerHistory;

/// The time that counts as the present.
const RECENT: SimSpan = SimSpan::from_seconds(1);
/// The buckets of one level of the whole run.
const BUCKETS: usize = 4_096;
/// The buckets of all producers together, and the least for one.
const PRODUCER_BUCKETS_TOTAL: usize = 32_768;
const PRODUCER_BUCKETS_MIN: usize = 64;
/// While records are delayed or harmed, less throughput than these shares of the offered rate is a
/// cost or a problem.
const THROUGHPUT_COST: f64 = 0.9;
const THROUGHPUT_PROBLEM: f64 = 0.1;
/// A broker that has just returned has begun to catch up after this long.
const CATCH_UP_START: SimSpan = SimSpan::from_seconds(10);
/// The used share at which a disk is about to fail.
const DISK_PROBLEM: f64 = 0.98;

/// What a sample is read from.
#[derive(Clone, Copy)]
pub(crate) struct Sources<'a> {
    pub(crate) accounts: Accounts<'a>,
    pub(crate) curves: &'a Curves,
    pub(crate) traffic: &'a Traffic,
    pub(crate) transactions: &'a TransactionHistory,
    pub(crate) calm: Calm,
    /// Whether a command has been applied since the start.
    pub(crate) is_disturbed: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct History {
    /// Acknowledged records per second, over the second before each sample.
    pub(crate) acked: Track,
    /// The records per second that were due in the last second.
    pub(crate) offered: f64,
    /// The highest rate that was both offered and acknowledged, which leaves out catch-up bursts.
    pub(crate) sustained: f64,
    /// Newly harmed records per second. While records are only late, it is zero with a cost.
    pub(crate) harmed: Track,
    /// The sum of all producers' accounts, and the worst impact of one.
    pub(crate) account: ProducerAccount,
    pub(crate) account_impact: Impact,
    /// The seconds of the slowest record that has just completed or still waits.
    pub(crate) latency: Track,
    /// The records that the worst consumer group has yet to process. Its series has the longest
    /// backlog of any group in seconds of that group's traffic, so that groups can be compared.
    pub(crate) unread: Track,
    /// The most that any group has had.
    pub(crate) most_unread: Point,
    /// The part of them that is above a stalled high watermark.
    pub(crate) unreadable: u64,
    /// The offsets that groups have passed over without reading them.
    pub(crate) skipped: u64,
    /// The input records that consume-transform-produce loads have written twice.
    pub(crate) repeated: u64,
    /// The least share of a partition's replicas that is in sync.
    pub(crate) replicas: Track,
    /// The partition that lacks the most replicas, or else has the fewest.
    pub(crate) weakest: Option<PartitionAccount>,
    /// The fewest in-sync replicas of a partition that lacked some, and how many it should have.
    pub(crate) least_in_sync: Option<(usize, usize)>,
    /// A running broker whose replicas lack more and more records.
    pub(crate) broker_behind: Option<BrokerIndex>,
    /// What that broker lacked at the last sample.
    backlog: f32,
    /// The used share of the fullest disk.
    pub(crate) disk: Track,
    pub(crate) producers: SortedMap<ProducerIndex, ProducerHistory>,
    pub(crate) partitions: PartitionHistory,
    unreplicated: Unreplicated,
    /// The samples of the last second, and the one before them.
    recent: VecDeque<Totals>,
    /// The records that were deleted, skipped or repeated by the last sample.
    gone: u64,
}

/// The sums of all producers at one sample.
#[derive(Clone, Copy, Debug, Default)]
struct Totals {
    at: SimTime,
    acked: u64,
    due: u64,
    latency: Point,
    is_late: bool,
    /// The records that were harmed since the previous sample.
    harmed: Point,
}

impl History {
    /// An empty history whose first sample is at `now`.
    pub(crate) fn new(now: SimTime, sample: SimSpan) -> Self {
        let track = || Track::new(Tick { now, sample }, BUCKETS);
        Self {
            acked: track(),
            offered: 0.0,
            sustained: 0.0,
            harmed: track(),
            account: ProducerAccount::default(),
            account_impact: Impact::None,
            latency: track(),
            unread: track(),
            most_unread: Point::default(),
            unreadable: 0,
            skipped: 0,
            repeated: 0,
            replicas: track(),
            weakest: None,
            least_in_sync: None,
            broker_behind: None,
            backlog: 0.0,
            disk: track(),
            producers: SortedMap::new(),
            partitions: PartitionHistory::default(),
            unreplicated: Unreplicated::default(),
            recent: VecDeque::new(),
            gone: 0,
        }
    }

    /// The worst impact in the last second.
    pub(crate) fn current(&self, periods: &Periods) -> Impact {
        let first = self.recent.get(1).or(self.recent.front());
        first.map_or(Impact::None, |it| periods.since(it.at))
    }

    pub(crate) const fn tracks(&self) -> [&Track; 6] {
        [
            &self.acked,
            &self.harmed,
            &self.latency,
            &self.unread,
            &self.replicas,
            &self.disk,
        ]
    }

    /// The slowest record so far.
    pub(crate) fn most_latency(&self) -> Point {
        let highest = Point::new(self.latency.series.total().max.max(0.0), Impact::None);
        self.latency.peak.unwrap_or(highest)
    }

    /// The slowest record of the last second.
    pub(crate) fn current_latency(&self) -> Point {
        let latencies = self.recent.iter().skip(1).map(|it| it.latency);
        latencies.fold(Point::default(), Point::worse)
    }

    pub(crate) fn sample(&mut self, sources: Sources<'_>) {
        let simulation = sources.accounts.simulation;
        let tick = Tick {
            now: simulation.now(),
            sample: simulation.config().sample,
        };

        let (totals, delayed) = self.sample_producers(sources, tick);
        self.recent.push_back(totals);
        while self.recent.len() > 2 && RECENT <= tick.now.since(self.recent[1].at) {
            self.recent.pop_front();
        }

        self.latency.push(tick, totals.latency);
        self.sample_groups(sources, tick);
        self.sample_harm(totals, sources, tick);
        self.sample_throughput(totals, sources, tick);
        self.sample_cluster(sources, tick);
        self.partitions
            .sample(sources.accounts, sources.traffic, &delayed, tick);
    }

    fn sample_producers(&mut self, sources: Sources<'_>, tick: Tick) -> (Totals, Vec<Delayed>) {
        let accounts = sources.accounts;
        let simulation = accounts.simulation;
        let buckets = PRODUCER_BUCKETS_TOTAL / simulation.exact_producers().count().max(1);
        let new = || ProducerHistory::new(tick, buckets.clamp(PRODUCER_BUCKETS_MIN, BUCKETS));
        let mut totals = Totals {
            at: tick.now,
            ..Totals::default()
        };
        let mut delayed = Vec::new();
        let is_last = simulation.end() < tick.now + tick.sample;
        let counts_waiting = is_last || sources.traffic.recent().times().1 == tick.now;
        self.account = ProducerAccount::default();
        self.account_impact = Impact::None;

        for producer in simulation.exact_producers() {
            let history = self.producers.entry(producer).or_insert_with(new);
            let sample = history.sample(producer, accounts, tick, sources.is_disturbed);
            history.sample_late(producer, accounts, counts_waiting);
            self.account += sample.account;
            self.account_impact = self.account_impact.max(sample.account.impact());
            totals.latency = totals.latency.worse(sample.latency);
            totals.is_late |= sample.is_late;
            totals.harmed.value += sample.harmed.value;
            totals.harmed.impact = totals.harmed.impact.max(sample.harmed.impact);
            if sample.latency.impact != Impact::None {
                delayed.push(Delayed {
                    producer,
                    impact: sample.latency.impact,
                    limit: sample.delay_limit,
                });
            }
        }

        let unsent = simulated(simulation).map(|it| simulation.records_unsent(it).total());
        totals.acked = self.account.acknowledged;
        totals.due = self.account.sent + self.account.dropped + unsent.sum::<u64>();
        (totals, delayed)
    }

    fn sample_harm(&mut self, totals: Totals, sources: Sources<'_>, tick: Tick) {
        let gone = self.skipped + self.repeated + sources.accounts.simulation.records_deleted();
        let added = gone.saturating_sub(std::mem::replace(&mut self.gone, gone));

        let rate = (totals.harmed.value + added as f64) / tick.sample.as_seconds();
        let impact = totals
            .harmed
            .impact
            .max(Impact::of(added > 0, totals.is_late));
        self.harmed.push(tick, Point::new(rate, impact));
    }

    fn sample_throughput(&mut self, totals: Totals, sources: Sources<'_>, tick: Tick) {
        let first = self.recent[0];
        let seconds = totals.at.since(first.at).max(tick.sample).as_seconds();
        let acked = totals.acked.saturating_sub(first.acked) as f64 / seconds;
        self.offered = totals.due.saturating_sub(first.due) as f64 / seconds;
        // A real client's records count as due when they arrive, so late ones are a catch-up.
        let is_catch_up = sources.accounts.simulation.external_producer().is_some()
            && self.current_latency().impact != Impact::None
            && self.sustained > 0.0;
        if RECENT.as_seconds() <= seconds && !is_catch_up {
            self.sustained = self.sustained.max(acked.min(self.offered));
        }

        // A shortfall that delays no record is noise, or the time that a batch takes.
        let is_affected = totals.latency.impact.max(totals.harmed.impact) != Impact::None;
        let impact = Impact::of(
            acked <= THROUGHPUT_PROBLEM * self.offered,
            acked < THROUGHPUT_COST * self.offered,
        );
        self.acked
            .push(tick, Point::new(acked, impact.when(is_affected)));
    }

    fn sample_groups(&mut self, sources: Sources<'_>, tick: Tick) {
        let accounts = sources.accounts;
        let views = accounts.views;
        if !views.groups.is_empty() {
            self.unreplicated.sample(&views.partitions, tick.now);
        }

        let mut worst = (Point::default(), 0.0);
        let mut longest = 0.0_f64;
        self.skipped = 0;
        self.repeated = 0;
        self.unreadable = 0;
        for (view, account) in views.groups.iter().zip(accounts.groups) {
            self.skipped += accounts.offsets_skipped(view);
            let source = accounts.simulation.source_totals(view.index);
            self.repeated += source.map_or(0, |it| it.duplicates);
            let unreadable = self.unreplicated.unreadable(view, tick.now);
            let unread = groups::unread(view, account, unreadable, sources);
            self.partitions.sample_reading(view, unread.impact, tick);
            let seconds = unread.value / f64::from(account.backlog.notable_level());
            longest = longest.max(seconds);
            if self.most_unread.value < unread.value {
                self.most_unread = unread;
            }

            // Of affected groups, the worst is the one that is furthest behind in time.
            let size = if unread.impact == Impact::None {
                unread.value
            } else {
                seconds
            };
            if (worst.0.impact, worst.1) < (unread.impact, size) {
                worst = (unread, size);
                self.unreadable = unreadable;
            }
        }
        self.unread.push_with_height(tick, worst.0, longest);
    }

    fn sample_cluster(&mut self, sources: Sources<'_>, tick: Tick) {
        let simulation = sources.accounts.simulation;
        let partitions = sources.accounts.views.partitions.iter();
        let accounts = partitions.map(|it| PartitionAccount::of(it, simulation));
        self.weakest = accounts.min_by_key(|it| (Reverse(it.health), it.in_sync));

        let health = self.weakest.map_or(Health::InSync, |it| it.health);
        let mut brokers = simulation
            .config()
            .broker_indices()
            .zip(&sources.curves.brokers);
        let behind = brokers.find(|&(broker, curves)| {
            let is_rising = CATCH_UP_START < sources.calm.undisturbed
                && matches!(curves.backlog.trend(sources.calm), Trend::Rising(_));
            // A trend near its threshold comes and goes, so only a fall ends it.
            let persists =
                self.broker_behind == Some(broker) && self.backlog <= curves.backlog.last();
            health != Health::InSync && simulation.is_serving(broker) && (is_rising || persists)
        });
        self.broker_behind = behind.map(|(broker, _)| broker);
        self.backlog = behind.map_or(0.0, |(_, curves)| curves.backlog.last());

        if let Some(it) = self.weakest.filter(|it| it.lacks_replicas()) {
            let counts = (it.in_sync, it.replicas);
            self.least_in_sync = Some(self.least_in_sync.map_or(counts, |it| it.min(counts)));
        }
        let share = self
            .weakest
            .map_or(1.0, |it| it.in_sync as f64 / it.replicas.max(1) as f64);
        let is_problem = !health.is_writable() || self.broker_behind.is_some();
        let impact = Impact::of(is_problem, health != Health::InSync);
        self.replicas.push(tick, Point::new(share, impact));

        let used = f64::from(sources.curves.disk.last());
        let impact = Impact::of(DISK_PROBLEM <= used, SATURATED <= used);
        self.disk.push(tick, Point::new(used, impact));
    }

    /// The approximate bytes that a clone copies.
    pub(crate) fn bytes_copied(&self) -> usize {
        let fills = self.producers.values().map(|it| &it.fill);
        let all = self.tracks().into_iter().chain(fills);
        all.map(|it| it.series.bytes_copied()).sum::<usize>()
            + self.partitions.delays.len() * size_of::<(u64, Periods)>()
    }
}
