//! Records the curves from which a run's summary is drawn and its end is judged.

use super::curve::Curve;
use super::keys::KeyMoves;
use crate::compact::SortedMap;
use crate::insight::ledger::Ledger;
use crate::insight::metrics::latency::by_record::RecordLatencies;
use crate::insight::metrics::reading::Reading;
use crate::insight::metrics::registry::consumer::total_unread;
use crate::sim::Simulation;
use crate::sim::config::Config;
use crate::sim::fact::BlockedOn;
use crate::sim::ids::{ProducerIndex, TopicIndex};
use crate::sim::simulation::sample::Views;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{ConsumerView, LoopState, PartitionView, ProcessState, ThreadState};

/// The buckets of all clients' backlogs, and the limits for one of them.
const BUCKETS_TOTAL: usize = 16_384;
const BUCKETS_MIN: usize = 32;
const BUCKETS_MAX: usize = 512;
/// The buckets of a curve that is only drawn.
const BUCKETS_DRAWN: usize = 160;
/// A first rebalance takes 3 s, or 6 s with several members.
const JOIN_TIME: SimSpan = SimSpan::from_seconds(10);
/// The time between two visits to all partitions, unless the metadata changes.
const CLUSTER_INTERVAL: SimSpan = SimSpan::from_seconds(1);

#[derive(Clone, Debug, Default)]
pub(crate) struct ProducerCurves {
    /// Pending and unsent records. Its traffic is the records that were due.
    pub(crate) backlog: Curve,
    /// The used share of the buffer. Its traffic is the acknowledged records.
    pub(crate) fill: Curve,
    /// The thread time that `send()` has waited for metadata, in whole samples.
    pub(crate) metadata_wait: SimSpan,
    /// The last sample before which a record was acknowledged.
    pub(crate) last_ack: SimTime,
    /// The records that were skipped before the last command, which are no backlog.
    skipped_before: u64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct GroupCurves {
    /// Records that are written but not processed. Unlike lag, it does not depend on commits.
    pub(crate) backlog: Curve,
    pub(crate) peak_lag: Option<u64>,
    /// When a simulated member or a background flow first had its positions, or time to get them.
    pub(crate) joined_at: Option<SimTime>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct BrokerCurves {
    /// The records that its replicas lack. Its traffic is what their leaders have appended.
    pub(crate) backlog: Curve,
    missing: u64,
    appended: u64,
    /// Whether it has had a replica of a topic in use, or has coordinated a group.
    pub(crate) has_served: bool,
}

/// The cluster's levels at the last visit to its partitions.
#[derive(Clone, Copy, Debug, Default)]
struct ClusterLevels {
    in_sync: f32,
    disk: f32,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Curves {
    /// Those in focus.
    pub(crate) producers: SortedMap<ProducerIndex, ProducerCurves>,
    pub(crate) groups: Vec<GroupCurves>,
    pub(crate) brokers: Vec<BrokerCurves>,
    /// With `disk-size`: each topic's appended bytes per second, once in [`CLUSTER_INTERVAL`].
    pub(crate) topics: SortedMap<TopicIndex, Curve>,
    /// The seconds of the slowest record.
    pub(crate) latency: Curve,
    /// The seconds for which an open transaction has held a last stable offset.
    pub(crate) readers_blocked: Curve,
    /// The least share of a partition's replicas that is in sync.
    pub(crate) in_sync: Curve,
    /// The used share of the fullest disk.
    pub(crate) disk: Curve,
    /// The fewest in-sync replicas that a partition has had, and its topic.
    pub(crate) smallest_isr: Option<(usize, TopicIndex)>,
    /// Since when some partition has been under-replicated without a break.
    pub(crate) under_replicated_since: Option<SimTime>,
    pub(crate) keys: KeyMoves,
    levels: ClusterLevels,
    /// By configured topic: whether a client writes or reads it.
    is_used: Vec<bool>,
    capacity: usize,
    last_command: SimTime,
    metadata_version: u64,
    next_visit: SimTime,
}

/// The replicas that are in the ISR, and whose broker runs.
pub(crate) fn in_sync(view: &PartitionView, simulation: &Simulation) -> usize {
    view.isr
        .iter()
        .filter(|&&it| !simulation.is_broker_down(it))
        .count()
}

/// The replicas that a partition should have in sync, which leaves out those still being added.
pub(crate) const fn replication_factor(view: &PartitionView) -> usize {
    view.replicas.len() - view.adding.len()
}

/// Whether a member's start-up is over. Until then, it is not known where it will begin to read.
fn has_joined(member: &ConsumerView, simulation: &Simulation) -> bool {
    let is_overdue = |start| JOIN_TIME <= simulation.now().since(start);
    let has_positions =
        !member.assigned.is_empty() && member.assigned.iter().all(|it| it.position.is_some());
    member.state != ProcessState::NotStarted
        && (has_positions || simulation.deployed_at(member.index).is_some_and(is_overdue))
}

impl Curves {
    pub(crate) fn new(config: &Config) -> Self {
        let clients = config.producers.len() + config.groups.len();
        let capacity = (BUCKETS_TOTAL / clients.max(1)).clamp(BUCKETS_MIN, BUCKETS_MAX);
        let drawn = || Curve::new(config.sample, BUCKETS_DRAWN);
        let broker = BrokerCurves {
            backlog: Curve::new(config.sample, capacity.min(BUCKETS_DRAWN)),
            ..BrokerCurves::default()
        };

        let mut is_used = vec![false; config.topics.len()];
        let written = config
            .producers
            .iter()
            .flat_map(|it| &it.loads)
            .map(|it| &it.topic);
        for topic in written.chain(config.consumers.iter().flat_map(|it| &it.topics)) {
            is_used[topic.index()] = true;
        }

        Self {
            brokers: vec![broker; config.brokers.len()],
            latency: drawn(),
            readers_blocked: drawn(),
            in_sync: drawn(),
            disk: drawn(),
            is_used,
            capacity,
            ..Self::default()
        }
    }

    pub(crate) fn sample_producers(
        &mut self,
        reading: &Reading<'_>,
        ledger: &Ledger,
        latencies: &RecordLatencies,
        last_command: SimTime,
    ) {
        let simulation = reading.simulation;
        let config = simulation.config();
        let mut slowest = 0.0_f64;
        for producer in simulation.exact_producers() {
            let view = &reading.producers[producer.index()];
            let curves = self
                .producers
                .entry(producer)
                .or_insert_with(|| ProducerCurves {
                    backlog: Curve::new(config.sample, self.capacity),
                    fill: Curve::new(config.sample, self.capacity.min(BUCKETS_DRAWN)),
                    ..ProducerCurves::default()
                });

            // What an application skips for its own waits is judged by its share instead.
            let unsent = simulation.records_unsent(producer);
            let skipped = unsent.skipped + unsent.postponed;
            if self.last_command < last_command
                || config.producers[producer.index()].waits_for_results()
            {
                curves.skipped_before = skipped;
            }
            let account = ledger.account_of(producer, view.totals.records_sent);
            let backlog = account.under_way + account.tally.unconfirmed + unsent.total()
                - curves.skipped_before.min(skipped);
            curves
                .backlog
                .push(backlog as f32, account.sent + unsent.total());
            if curves.fill.total < view.totals.records_acked {
                curves.last_ack = simulation.now();
            }
            curves
                .fill
                .push(view.fill().0 as f32, view.totals.records_acked);

            for thread in &view.threads {
                if let ThreadState::Blocked {
                    on: BlockedOn::Metadata { .. },
                    since,
                } = thread.state
                    && simulation
                        .latency_limit(producer)
                        .is_exceeded(since, simulation.now())
                {
                    curves.metadata_wait += config.sample;
                }
            }
            let millis = latencies
                .producer(producer)
                .and_then(|it| it.slowest.as_ref()?.last());
            slowest = slowest.max(millis.unwrap_or(0.0));
        }
        self.latency.push(slowest as f32 / 1e3, 0);
    }

    pub(crate) fn sample_groups(&mut self, reading: &Reading<'_>, views: &Views) {
        let simulation = reading.simulation;
        self.groups.resize_with(views.groups.len(), || GroupCurves {
            backlog: Curve::new(simulation.config().sample, self.capacity),
            ..GroupCurves::default()
        });

        for (view, curves) in views.groups.iter().zip(&mut self.groups) {
            if let Some(coordinator) = view.coordinator {
                self.brokers[coordinator.index()].has_served = true;
            }

            let mut backlog = 0.0;
            for member in simulation.members_of(view.index) {
                let member = &views.consumers[member.index()];
                if curves.joined_at.is_none() && has_joined(member, simulation) {
                    curves.joined_at = Some(simulation.now());
                }
                if let (LoopState::Processing { until }, Some(rate)) =
                    (member.application, member.rate)
                    && until < SimTime::NEVER
                {
                    backlog += until.since(simulation.now()).as_seconds() * rate;
                }
            }

            if let Some(unread) = simulation.unread_in_background(view.index) {
                curves.joined_at.get_or_insert(simulation.now());
                backlog = unread as f64;
            } else if curves.joined_at.is_some() {
                backlog += total_unread(reading, view) as f64;
            }
            let written = view.partitions.iter().map(|it| it.high_watermark).sum();
            curves.peak_lag = curves.peak_lag.max(view.lag());
            curves.backlog.push(backlog as f32, written);
        }
    }

    /// Completes a sample.
    pub(crate) fn sample_cluster(
        &mut self,
        simulation: &Simulation,
        views: &Views,
        last_command: SimTime,
    ) {
        let now = simulation.now();
        let version = simulation.metadata_version();
        let has_changed = self.metadata_version != version || self.last_command != last_command;
        self.metadata_version = version;
        self.last_command = last_command;

        let is_due = self.next_visit <= now;
        if is_due || has_changed {
            self.visit_partitions(simulation, &views.partitions);
        }
        if is_due {
            self.next_visit = now + CLUSTER_INTERVAL;
            self.visit_disks(simulation, &views.partitions);
        }
        if has_changed {
            self.keys.review(simulation);
        }

        // An idle partition can stay blocked, so all are visited while any is.
        let blocked = |view: &PartitionView| {
            let is_open = view.last_stable_offset < view.high_watermark;
            is_open.then(|| now.since(simulation.opened_at(view.index, view.last_stable_offset)))
        };
        let longest = if is_due || self.readers_blocked.last() > 0.0 {
            views.partitions.iter().filter_map(blocked).max()
        } else {
            views
                .changed
                .iter()
                .filter_map(|&it| blocked(&views.partitions[it as usize]))
                .max()
        };
        self.readers_blocked
            .push(longest.unwrap_or_default().as_seconds() as f32, 0);

        self.in_sync.push(self.levels.in_sync, 0);
        self.disk.push(self.levels.disk, 0);
        for broker in &mut self.brokers {
            broker.backlog.push(broker.missing as f32, broker.appended);
        }
    }

    fn visit_partitions(&mut self, simulation: &Simulation, partitions: &[PartitionView]) {
        for broker in &mut self.brokers {
            broker.missing = 0;
            broker.appended = 0;
        }
        self.levels.in_sync = 1.0;

        for topic in partitions.chunk_by(|one, other| one.topic == other.topic) {
            let has_records = topic.iter().any(|it| it.records_in > 0);
            let is_used = has_records || self.is_used.get(topic[0].topic.index()) == Some(&true);
            if has_records {
                self.keys.note_written(topic);
            }
            for view in topic {
                self.visit_partition(simulation, view, is_used);
            }
        }

        let since = self.under_replicated_since.unwrap_or(simulation.now());
        self.under_replicated_since = (self.levels.in_sync < 1.0).then_some(since);
    }

    fn visit_partition(&mut self, simulation: &Simulation, view: &PartitionView, is_used: bool) {
        let in_sync = in_sync(view, simulation);
        let share = in_sync as f32 / replication_factor(view) as f32;
        self.levels.in_sync = self.levels.in_sync.min(share);
        if self.smallest_isr.is_none_or(|(least, _)| in_sync < least) {
            self.smallest_isr = Some((in_sync, view.topic));
        }

        for replica in &view.replicas {
            let broker = &mut self.brokers[replica.index()];
            broker.appended += view.records_in;
            broker.has_served |= is_used;
        }
        if view.high_watermark < view.log_end_offset || in_sync < view.replicas.len() {
            for (replica, end) in simulation.replica_ends(view.index) {
                self.brokers[replica.index()].missing += view.log_end_offset.saturating_sub(end);
            }
        }
    }

    fn visit_disks(&mut self, simulation: &Simulation, partitions: &[PartitionView]) {
        let config = simulation.config();
        let shares = config
            .broker_indices()
            .filter_map(|it| simulation.disk_share(it));
        let Some(fullest) = shares.reduce(f64::max) else {
            return;
        };
        self.levels.disk = fullest as f32;

        let interval = CLUSTER_INTERVAL
            .as_nanos()
            .next_multiple_of(config.sample.as_nanos());
        let new = || {
            Curve::new(
                SimSpan::from_nanos(interval),
                self.capacity.min(BUCKETS_DRAWN),
            )
        };
        for topic in partitions.chunk_by(|one, other| one.topic == other.topic) {
            let curve = self.topics.entry(topic[0].topic).or_insert_with(new);
            let total: u64 = topic.iter().map(|it| it.bytes_in).sum();
            curve.push_traffic(total);
        }
    }

    /// The approximate bytes that a clone copies.
    pub(crate) fn bytes(&self) -> usize {
        let producers = self
            .producers
            .values()
            .flat_map(|it| [&it.backlog, &it.fill]);
        let groups = self.groups.iter().map(|it| &it.backlog);
        let brokers = self.brokers.iter().map(|it| &it.backlog);
        let all = producers
            .chain(groups)
            .chain(brokers)
            .chain(self.topics.values());
        all.map(Curve::bytes).sum()
    }
}
