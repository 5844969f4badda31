//! Records the curves from which a run's summary is drawn and its end is judged.

use std::sync::Arc;

use super::keys::KeyMoves;
use crate::compact::SortedMap;
use crate::insight::measurement::accounts::thresholds::STALL;
use crate::insight::measurement::accounts::{GroupAccount, PartitionAccount, READING_INTERVAL};
use crate::insight::measurement::curve::Curve;
use crate::insight::measurement::impact::Periods;
use crate::insight::observation::ledger::Ledger;
use crate::insight::observation::metrics::latency::by_record::RecordLatencies;
use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::config::Config;
use crate::sim::ids::{GroupIndex, ProducerIndex, TopicIndex};
use crate::sim::simulation::sample::Views;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{PartitionView, ProducerView};

/// The buckets of all clients' backlogs, and the limits for one of them.
const BUCKETS_TOTAL: usize = 16_384;
const BUCKETS_MIN: usize = 32;
const BUCKETS_MAX: usize = 512;
/// The buckets of a curve that is only drawn.
const BUCKETS_DRAWN: usize = 160;
/// The time between two visits to all partitions, unless the metadata changes.
const CLUSTER_INTERVAL: SimSpan = SimSpan::from_seconds(1);

#[derive(Clone, Debug, Default)]
pub(crate) struct ProducerCurves {
    /// Pending and unsent records at each reading. Its traffic is the records that were due.
    pub(crate) backlog: Curve,
    /// The used share of the buffer. Its traffic is the acknowledged records.
    pub(crate) fill: Curve,
    pub(crate) peak: Buffered,
    /// The last sample before which a record was acknowledged.
    pub(crate) last_ack: SimTime,
    /// When its records were late, failed or went unsent.
    pub(crate) trouble: Periods,
    /// The most records that a reading has found to be failed, unsent, duplicated or reordered.
    harmed: u64,
    /// When that last rose.
    pub(crate) harmed_at: SimTime,
    /// The records that were skipped before the last command, which are no backlog.
    skipped_before: u64,
    /// The index of its service in [`Curves::latencies`].
    service: usize,
}

/// The use of a Java client's buffer, or of librdkafka's queue. Only that counts messages.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Buffered {
    pub(crate) bytes: u64,
    pub(crate) messages: u64,
}

impl Buffered {
    fn raise_to(&mut self, view: &ProducerView) {
        let pooled = view
            .buffer
            .total_bytes
            .saturating_sub(view.buffer.available_bytes);
        self.bytes = self
            .bytes
            .max(view.queue.map_or(pooled, |it| it.value_bytes));
        self.messages = self.messages.max(view.queue.map_or(0, |it| it.messages));
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct BrokerCurves {
    /// The records that its replicas lack. Its traffic is what their leaders have appended.
    pub(crate) backlog: Curve,
    missing: u64,
    appended: u64,
    /// Whether it has had a replica of a topic in use, or has coordinated a group.
    pub(crate) has_served: bool,
    /// The most bytes per second that it has appended in a [`CLUSTER_INTERVAL`].
    pub(crate) peak_byte_rate: f64,
    /// Its appended bytes at the last visit, and the time of that.
    written: (u64, SimTime),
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
    pub(crate) brokers: Vec<BrokerCurves>,
    /// With `disk-size`: each topic's appended bytes per second, once in [`CLUSTER_INTERVAL`].
    pub(crate) topics: SortedMap<TopicIndex, Curve>,
    /// For each service in focus: its name, and the seconds of its slowest record.
    latencies: Vec<(Arc<str>, Curve)>,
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
    /// The time of the last command at the last sample, and at the last reading.
    last_command: SimTime,
    backlogs_since: SimTime,
    metadata_version: u64,
    next_visit: SimTime,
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
            readers_blocked: drawn(),
            in_sync: drawn(),
            disk: drawn(),
            is_used,
            capacity,
            ..Self::default()
        }
    }

    /// The seconds of a service's slowest record.
    pub(crate) fn latency(&self, producer: ProducerIndex) -> Option<&Curve> {
        let (_, curve) = &self.latencies[self.producers.get(&producer)?.service];
        Some(curve)
    }

    /// An empty account. A group outside the focus is read only at samples.
    pub(crate) fn new_account(&self, group: GroupIndex, simulation: &Simulation) -> GroupAccount {
        let interval = if simulation.focus().has_group(group) {
            READING_INTERVAL
        } else {
            simulation.config().sample
        };
        GroupAccount::new(Curve::new(interval, self.capacity))
    }

    fn of_producer(
        &mut self,
        producer: ProducerIndex,
        simulation: &Simulation,
    ) -> &mut ProducerCurves {
        self.producers.entry(producer).or_insert_with(|| {
            let drawn = Curve::new(simulation.config().sample, self.capacity.min(BUCKETS_DRAWN));
            let name = names::service_of(simulation, producer);
            let known = self.latencies.iter().rposition(|(it, _)| **it == *name);
            let service = known.unwrap_or_else(|| {
                // A service that a command adds was idle before.
                let first = self.latencies.first().map(|(_, it)| it.zeroed());
                let curve = first.unwrap_or_else(|| drawn.clone());
                self.latencies.push((name.into(), curve));
                self.latencies.len() - 1
            });

            ProducerCurves {
                backlog: Curve::new(READING_INTERVAL, self.capacity),
                fill: drawn,
                service,
                ..ProducerCurves::default()
            }
        })
    }

    /// Takes a reading of each producer's backlog.
    pub(crate) fn read_backlogs(
        &mut self,
        simulation: &Simulation,
        ledger: &Ledger,
        last_command: SimTime,
    ) {
        let has_changed = std::mem::replace(&mut self.backlogs_since, last_command) < last_command;
        for producer in simulation.exact_producers() {
            let curves = self.of_producer(producer, simulation);

            // What an application skips for its own waits is judged by its share instead.
            let unsent = simulation.records_unsent(producer);
            if has_changed || simulation.config().producers[producer.index()].waits_for_results() {
                curves.skipped_before = unsent.missed();
            }
            let sent = simulation.producer_totals(producer).records_sent;
            let account = ledger.account_of(producer, sent);
            let backlog = account.under_way + account.tally.unconfirmed + unsent.total()
                - curves.skipped_before.min(unsent.missed());
            curves.backlog.push(backlog as f32, sent + unsent.total());

            let tally = account.tally;
            let missed = tally.failed() + tally.refused + tally.abandoned() + unsent.stalled();
            let harmed = missed + tally.duplicated + tally.reordered;
            if curves.harmed < harmed {
                curves.harmed = harmed;
                curves.harmed_at = simulation.now();
                curves.trouble.note_trouble(simulation.now());
            }
        }
    }

    pub(crate) fn sample_producers(
        &mut self,
        simulation: &Simulation,
        views: &Views,
        latencies: &RecordLatencies,
    ) {
        let mut slowest = vec![0.0_f64; self.latencies.len()];
        for producer in simulation.exact_producers() {
            let view = &views.producers[producer.index()];
            let curves = self.of_producer(producer, simulation);
            if curves.fill.total < view.totals.records_acked {
                curves
                    .trouble
                    .note_ack(curves.last_ack, curves.harmed_at, simulation.now());
                curves.last_ack = simulation.now();
            }
            curves.peak.raise_to(view);
            curves
                .fill
                .push(view.fill().0 as f32, view.totals.records_acked);

            // Without a rate limit, records are late even while the producer gets on.
            let now = simulation.now();
            let latency = latencies.producer(producer);
            if latency.is_some_and(|it| it.last_late == Some(now))
                && (!simulation.is_unpaced(producer) || STALL < now.since(curves.last_ack))
            {
                curves.trouble.note_trouble(now);
            }

            let millis = latency.and_then(|it| it.slowest.as_ref()?.last());
            slowest.resize(slowest.len().max(curves.service + 1), 0.0);
            slowest[curves.service] = slowest[curves.service].max(millis.unwrap_or(0.0));
        }

        for ((_, curve), millis) in self.latencies.iter_mut().zip(slowest) {
            curve.push(millis as f32 / 1e3, 0);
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

        for coordinator in views.groups.iter().filter_map(|it| it.coordinator) {
            self.brokers[coordinator.index()].has_served = true;
        }

        let is_due = self.next_visit <= now;
        if is_due || has_changed {
            self.visit_partitions(simulation, &views.partitions);
        }
        if is_due {
            self.next_visit = now + CLUSTER_INTERVAL;
            self.visit_disks(simulation, &views.partitions);
            for (index, broker) in simulation.config().broker_indices().zip(&mut self.brokers) {
                let bytes = simulation.broker(index).bytes_appended;
                let (before, since) = std::mem::replace(&mut broker.written, (bytes, now));
                let seconds = now.since(since).max(CLUSTER_INTERVAL).as_seconds();
                let rate = bytes.saturating_sub(before) as f64 / seconds;
                broker.peak_byte_rate = broker.peak_byte_rate.max(rate);
            }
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
        let PartitionAccount {
            in_sync, replicas, ..
        } = PartitionAccount::of(view, simulation);
        let share = in_sync as f32 / replicas as f32;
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
        let latencies = self.latencies.iter().map(|(_, it)| it);
        let brokers = self.brokers.iter().map(|it| &it.backlog);
        let all = producers
            .chain(latencies)
            .chain(brokers)
            .chain(self.topics.values());
        all.map(Curve::bytes).sum()
    }
}
