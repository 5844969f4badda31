//! The history of partitions: when they were unavailable, and when their records were delayed or
//! harmed. A partition that was always healthy takes no memory.

use crate::compact::{SortedMap, SortedSet};
use crate::insight::measurement::accounts::{Accounts, PartitionAccount};
use crate::insight::measurement::impact::{Impact, Periods, Tick};
use crate::insight::measurement::skew::load::TopicLoad;
use crate::insight::observation::ledger::Tally;
use crate::insight::observation::metrics::reading::of_topic;
use crate::insight::observation::metrics::sampler::traffic::Traffic;
use crate::insight::observation::placing::placers;
use crate::sim::Simulation;
use crate::sim::ids::{PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::time::SimSpan;
use crate::sim::view::PartitionView;

/// A partition is delayed if the records of at least 1/N of its writers are. The cut link of one
/// instance in a fleet is that instance's problem.
const WRITERS_PARTS: usize = 4;
/// Hot partitions and keys are followed in this many topics.
const TOPICS_MAX: usize = 16;
/// The keys of a topic whose recent shares are measured.
const KEYS_MAX: usize = 8;
/// A key's share is measured over a second, or for as long as this many records take.
const KEY_RECORDS_MIN: u64 = 200;

#[derive(Clone, Debug, Default)]
pub(crate) struct PartitionHistory {
    /// When each was unavailable or its records were delayed.
    pub(crate) delays: SortedMap<PartitionIndex, Periods>,
    /// The records of each that were lost, failed, duplicated or reordered, and when.
    pub(crate) harms: SortedMap<PartitionIndex, (u64, Periods)>,
    /// Those that have been hot at some time.
    pub(crate) hot: SortedSet<PartitionIndex>,
    keys: SortedMap<TopicIndex, KeyShares>,
    harmed: u64,
}

#[derive(Clone, Debug, Default)]
struct KeyShares {
    /// The records of the topic and of its hottest keys, at the start of the current window.
    records: u64,
    counts: Vec<(Vec<u8>, u64)>,
    /// Each key's share of the records in the last complete window.
    shares: Vec<(Vec<u8>, f64)>,
}

/// A producer whose records are delayed.
pub(super) struct Delayed {
    pub(super) producer: ProducerIndex,
    pub(super) impact: Impact,
    /// The age at which a record counts as delayed.
    pub(super) limit: SimSpan,
}

/// Whether a partition can take writes with `acks=all`. It cannot from the moment of a crash, or of
/// its leader's pause, even if no controller has noticed that.
pub(crate) fn is_available(view: &PartitionView, simulation: &Simulation) -> bool {
    PartitionAccount::of(view, simulation).health.is_writable()
        && view.leader.is_some_and(|it| simulation.is_serving(it))
}

impl PartitionHistory {
    /// A key's share of its topic's latest records, once that has been measured.
    pub(crate) fn key_share(&self, topic: TopicIndex, key: &[u8]) -> Option<f64> {
        let mut shares = self.keys.get(&topic)?.shares.iter();
        shares.find(|(it, _)| it == key).map(|&(_, share)| share)
    }

    pub(super) fn sample(
        &mut self,
        accounts: Accounts<'_>,
        traffic: &Traffic,
        delayed: &[Delayed],
        tick: Tick,
    ) {
        let simulation = accounts.simulation;
        let mut impacts = delays(simulation, traffic, delayed);
        for view in &accounts.views.partitions {
            if !is_available(view, simulation) {
                impacts.insert(view.index, Impact::Problem);
            }
        }
        for (&partition, &impact) in &impacts {
            self.delays.entry(partition).or_default().note(tick, impact);
        }

        self.sample_harm(accounts, tick);
        if traffic.recent().times().1 == tick.now {
            self.sample_skew(accounts, traffic);
        }
    }

    fn sample_harm(&mut self, accounts: Accounts<'_>, tick: Tick) {
        let harmed = |it: Tally| it.acknowledged_lost + it.failed() + it.duplicated + it.reordered;
        let total = harmed(accounts.ledger.total());
        if std::mem::replace(&mut self.harmed, total) == total {
            return;
        }

        for view in &accounts.views.partitions {
            let records = harmed(accounts.ledger.of_partition(view.index));
            if records > self.harms.get(&view.index).map_or(0, |it| it.0) {
                let (known, periods) = self.harms.entry(view.index).or_default();
                *known = records;
                periods.note(tick, Impact::Problem);
            }
        }
    }

    fn sample_skew(&mut self, accounts: Accounts<'_>, traffic: &Traffic) {
        let simulation = accounts.simulation;
        let views = accounts.views;
        let topics = simulation.config().topic_indices();
        let topics = topics.filter(|&it| simulation.focus().has_topic(it));
        for topic in topics.take(TOPICS_MAX) {
            let partitions = of_topic(&views.partitions, topic);
            if partitions.len() < 2 {
                continue;
            }
            if let Some(load) = TopicLoad::of(simulation, traffic, partitions, &views.groups) {
                self.hot.extend(load.hot.iter().map(|it| it.partition));
            }

            let (_, keyed) = simulation.keys_sent(topic);
            let records = keyed.max(partitions.iter().map(|it| it.records_in).sum());
            let keys = self.keys.entry(topic).or_default();
            if keyed > 0 && keys.records + KEY_RECORDS_MIN <= records {
                let hottest = simulation.hottest_keys(topic, KEYS_MAX).into_iter();
                keys.end_window(records, hottest.map(|it| (it.key, it.records)).collect());
            }
        }
    }
}

impl KeyShares {
    fn end_window(&mut self, records: u64, counts: Vec<(Vec<u8>, u64)>) {
        // A key that was not among the hottest had at most as many records as the last of them.
        let unlisted = self.counts.get(KEYS_MAX - 1).map_or(0, |it| it.1);
        let share = |(key, count): &(Vec<u8>, u64)| {
            let known = self.counts.iter().find(|(it, _)| it == key);
            let added = count.saturating_sub(known.map_or(unlisted, |it| it.1));
            let share = added as f64 / (records - self.records) as f64;
            (key.clone(), share.min(1.0))
        };
        self.shares = counts.iter().map(share).collect();
        self.records = records;
        self.counts = counts;
    }
}

/// The partitions whose records are delayed. That is a problem once none arrives.
fn delays(
    simulation: &Simulation,
    traffic: &Traffic,
    delayed: &[Delayed],
) -> SortedMap<PartitionIndex, Impact> {
    let mut waiting = SortedMap::<PartitionIndex, (usize, Impact)>::new();
    for it in delayed {
        let mut own = SortedSet::new();
        simulation.for_each_overdue(it.producer, simulation.now() - it.limit, |partition| {
            own.insert(partition);
        });
        for &partition in &own {
            let (producers, worst) = waiting.entry(partition).or_default();
            *producers += 1;
            *worst = it.impact.max(*worst);
        }
    }

    let mut writers = SortedMap::new();
    let mut impacts = SortedMap::new();
    for (&partition, &(producers, worst)) in &waiting {
        let topic = partition.name().topic;
        let count = || placers(simulation.config(), topic).count();
        if *writers.entry(topic).or_insert_with(count) <= WRITERS_PARTS * producers {
            let rates = traffic.recent().rates(partition);
            let is_idle = rates.is_none_or(|it| it.records == 0.0);
            impacts.insert(partition, if is_idle { worst } else { Impact::Cost });
        }
    }
    impacts
}
