//! Forecasts when each broker's disk is full, from its topics' recent traffic and their retention.
//!
//! After two repeating bursts, the forecast uses the mean rate over whole cycles. Real clients are
//! assumed to keep their present rate.

use super::{Hazard, Threat};
use crate::compact::{Sort, SortedMap};
use crate::insight::measurement::curve::{Bucket, parts};
use crate::insight::measurement::trend::recorder::Curves;
use crate::insight::observation::metrics::reading::of_topic;
use crate::insight::observation::names;
use crate::insight::observation::placing::placers;
use crate::insight::observation::subject::Subject;
use crate::sim::Simulation;
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicIndex};
use crate::sim::time::SimSpan;
use crate::sim::view::PartitionView;
use crate::text::number;

/// A disk that is full within this many seconds, which are 30 days, is a problem.
const HORIZON: f64 = 30.0 * 86_400.0;

#[derive(Clone, Copy, Debug)]
pub(crate) struct DiskForecast {
    pub(crate) broker: BrokerIndex,
    /// The used share now, and the most that retention lets it reach.
    pub(crate) share: f64,
    pub(crate) final_share: f64,
    /// `None` if it never fills.
    pub(crate) seconds_left: Option<f64>,
}

/// How one replica will grow.
#[derive(Clone, Copy)]
struct Growth {
    bytes_per_second: f64,
    /// Its largest size in bytes, which may be infinite.
    limit: f64,
}

impl DiskForecast {
    pub(super) fn threat(&self, simulation: &Simulation) -> Option<Threat> {
        let seconds = self.seconds_left.filter(|&it| 0.0 < it && it < HORIZON)?;
        Some(Threat {
            hazard: Hazard::FillingDisk,
            subject: Subject::Broker(self.broker),
            amount: 1,
            since: simulation.now(),
            text: format!(
                "at this rate, the disk of broker {} is full {} after the end of the run",
                names::broker(simulation.config(), self.broker),
                number::forecast(seconds)
            ),
        })
    }
}

/// The disk that fills first comes first, and otherwise the fullest.
pub(super) fn forecasts(
    simulation: &Simulation,
    partitions: &[PartitionView],
    curves: &Curves,
    unchanged: SimSpan,
) -> Vec<DiskForecast> {
    let mut growths = SortedMap::new();
    for (&topic, curve) in &curves.topics {
        // A burst that is over is not in both of the last quarters. The time since the last change
        // shows a late surge.
        let half = simulation.now().as_seconds() / 2.0;
        let [third, fourth] = parts(curve.recent(half)).map(|it| curve.rate(it));
        let present = curve.rate(Bucket::of(curve.recent(half.min(unchanged.as_seconds()))));
        let rate = curve
            .periodic_rate(unchanged)
            .unwrap_or(third.min(fourth).max(present));
        add_growths(&mut growths, topic, rate.into(), simulation, partitions);
    }

    let brokers = simulation.config().broker_indices();
    let mut all: Vec<_> = brokers
        .filter_map(|it| forecast(it, &growths, simulation))
        .collect();
    all.stable_sort_by(|one, other| {
        let left = |it: &DiskForecast| it.seconds_left.unwrap_or(f64::INFINITY);
        left(one)
            .total_cmp(&left(other))
            .then(other.share.total_cmp(&one.share))
    });
    all
}

/// Divides a topic's bytes per second among its partitions as they have been divided so far.
fn add_growths(
    growths: &mut SortedMap<PartitionIndex, Growth>,
    topic: TopicIndex,
    topic_rate: f64,
    simulation: &Simulation,
    partitions: &[PartitionView],
) {
    let config = simulation.config();
    let partitions = of_topic(partitions, topic);
    let Some(settings) = simulation.topic_settings(topic) else {
        return;
    };
    let bytes: u64 = partitions.iter().map(|it| it.bytes_in).sum();
    let records: u64 = partitions.iter().map(|it| it.records_in).sum();
    let loads = || placers(config, topic).map(|it| it.load);
    // Real clients have no known end, and each of their records may have had a key of its own.
    let (records_max, keys) = match simulation.external_producer() {
        Some(_) => (None, records),
        None => (
            loads().map(|it| it.records_max).sum::<Option<u64>>(),
            loads().map(|it| it.keys.keys.len()).max().unwrap_or(0) as u64,
        ),
    };
    let check_interval_ms = config.brokers[0].settings.retention_check_interval_ms;

    for view in partitions.iter().filter(|it| it.bytes_in > 0) {
        let bytes_per_second = topic_rate * view.bytes_in as f64 / bytes as f64;
        let written_in = |millis: u64| bytes_per_second * millis as f64 / 1e3;
        let share_of = |count: u64| view.bytes_in as f64 * count as f64 / records as f64;
        // Only a closed segment is deleted or compacted.
        let segment = f64::from(settings.segment_bytes).min(written_in(settings.segment_ms));

        let mut limit = records_max.map_or(f64::INFINITY, share_of);
        if settings.cleanup_policy.deletes() {
            let kept = [
                settings.retention_ms.map(written_in),
                settings.retention_bytes.map(|it| it as f64),
            ];
            let kept = kept.into_iter().flatten().fold(f64::INFINITY, f64::min);
            limit = limit.min(kept + segment + written_in(check_interval_ms));
        }
        if settings.cleanup_policy.compacts() {
            let kept = share_of(keys) / (1.0 - settings.min_cleanable_dirty_ratio);
            limit = limit.min(kept + segment + written_in(settings.min_compaction_lag_ms));
        }
        growths.insert(
            view.index,
            Growth {
                bytes_per_second,
                limit,
            },
        );
    }
}

fn forecast(
    broker: BrokerIndex,
    growths: &SortedMap<PartitionIndex, Growth>,
    simulation: &Simulation,
) -> Option<DiskForecast> {
    let size = simulation.disk_size(broker)? as f64;
    let used = simulation.volume_used(broker) as f64;

    // Each replica's seconds until it stops growing, and its rate.
    let mut replicas = Vec::new();
    for (partition, bytes) in simulation.replica_sizes(broker) {
        if let Some(growth) = growths
            .get(&partition)
            .filter(|it| it.bytes_per_second > 0.0)
        {
            let rate = growth.bytes_per_second;
            replicas.push(((growth.limit - bytes as f64).max(0.0) / rate, rate));
        }
    }
    replicas.stable_sort_by(|(one, _), (other, _)| one.total_cmp(other));

    let mut free = (size - used).max(0.0);
    let mut total_rate: f64 = replicas.iter().map(|(_, rate)| rate).sum();
    let mut seconds_left = simulation.is_disk_full(broker).then_some(0.0);
    for (seconds, rate) in replicas {
        if free <= seconds * total_rate {
            seconds_left.get_or_insert(free / total_rate);
            free = 0.0;
            break;
        }
        free -= seconds * rate;
        total_rate -= rate;
    }

    Some(DiskForecast {
        broker,
        share: (used / size).min(1.0),
        final_share: 1.0 - free / size,
        seconds_left,
    })
}
