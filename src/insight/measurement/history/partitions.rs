//! The history of partitions: when they were unavailable, hot or not read, and when their records
//! were delayed or harmed. A partition that was always healthy takes no memory.

use crate::compact::{SortedMap, SortedSet};
use crate::insight::measurement::accounts::thresholds::STALL;
use crate::insight::measurement::accounts::{Accounts, PartitionAccount};
use crate::insight::measurement::impact::{Impact, Periods, Tick};
use crate::insight::measurement::skew::load::{SUSTAINED_FACTOR, TopicLoad};
use crate::insight::observation::ledger::Tally;
use crate::insight::observation::metrics::reading::of_topic;
use crate::insight::observation::metrics::sampler::traffic::Traffic;
use crate::insight::observation::placing::placers;
use crate::sim::Simulation;
use crate::sim::ids::{GroupIndex, PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{GroupView, PartitionView};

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
    pub(crate) hot: SortedMap<PartitionIndex, (HotPeak, Periods)>,
    /// When a group that is behind did not read each, and the last such group.
    pub(crate) unread: SortedMap<PartitionIndex, (GroupIndex, Periods)>,
    /// For each group that is behind: its position in the partitions that have records for it, and
    /// since when it has stood there.
    positions: SortedMap<GroupIndex, SortedMap<PartitionIndex, (Option<u64>, SimTime)>>,
    keys: SortedMap<TopicIndex, KeyShares>,
    harmed: u64,
}

/// A partition at its hottest.
#[derive(Clone, Debug, Default)]
pub(crate) struct HotPeak {
    /// Its load, divided by the mean of its topic.
    pub(crate) factor: f64,
    /// The key that had most of its records, if one had.
    pub(crate) key: Option<Vec<u8>>,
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

    /// Those with a period of any kind, some of them more than once.
    pub(super) fn affected(&self) -> impl Iterator<Item = PartitionIndex> {
        let harmed = self.delays.keys().chain(self.harms.keys());
        harmed
            .chain(self.hot.keys())
            .chain(self.unread.keys())
            .copied()
    }

    /// `impact` is that of the group's whole backlog. Without one, a pause is routine.
    pub(super) fn sample_reading(&mut self, group: &GroupView, impact: Impact, tick: Tick) {
        let earlier = self.positions.remove(&group.index).unwrap_or_default();
        if impact == Impact::None {
            return;
        }
        let mut positions = SortedMap::new();
        let waiting = group.partitions.iter();
        for view in waiting.filter(|it| it.unread().or(it.lag()) > Some(0)) {
            let offset = view.position.or(view.committed);
            let same = earlier.get(&view.partition).filter(|it| it.0 == offset);
            let since = same.map_or(tick.now, |it| it.1);
            positions.insert(view.partition, (offset, since));
            if STALL <= tick.now.since(since) {
                let new = || (group.index, Periods::default());
                let (reader, periods) = self.unread.entry(view.partition).or_insert_with(new);
                *reader = group.index;
                periods.note(tick, Impact::Cost);
            }
        }
        self.positions.insert(group.index, positions);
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
            let (_, keyed) = simulation.keys_sent(topic);
            let records = keyed.max(partitions.iter().map(|it| it.records_in).sum());
            let keys = self.keys.entry(topic).or_default();
            if keyed > 0 && keys.records + KEY_RECORDS_MIN <= records {
                let hottest = simulation.hottest_keys(topic, KEYS_MAX).into_iter();
                keys.end_window(records, hottest.map(|it| (it.key, it.records)).collect());
            }

            let load = TopicLoad::of(simulation, traffic, partitions, &views.groups);
            for hot in load.iter().flat_map(|it| &it.hot) {
                self.note_hot(hot.partition, partitions, simulation, traffic);
            }
        }
    }

    /// A partition is judged over several seconds, so it counts only while the latest of them
    /// agrees. Its factor is that of this second, like the rates on the screen.
    fn note_hot(
        &mut self,
        partition: PartitionIndex,
        all: &[PartitionView],
        simulation: &Simulation,
        traffic: &Traffic,
    ) {
        let recent = traffic.recent();
        let rate = |it| recent.rates(it).map_or(0.0, |it| it.records);
        let share = rate(partition) / all.iter().map(|it| rate(it.index)).sum::<f64>();
        let factor = share * all.len() as f64;
        if factor.is_nan() || factor < SUSTAINED_FACTOR {
            return;
        }

        // The shares of an outage, and of the catch-up after it, are not those of the keys.
        let (from, now) = recent.times();
        let mut delays = all.iter().filter_map(|it| self.delays.get(&it.index));
        let is_disturbed = delays.any(|it| it.since(from - STALL) != Impact::None);
        let known = self.hot.get(&partition).map(|it| it.0.factor);
        let peak = known
            .is_none_or(|it| it < factor && !is_disturbed)
            .then(|| {
                let name = partition.name();
                let hottest = simulation.hottest_keys_of(name.topic, name.number, 1).pop();
                let is_most = |key: &Vec<u8>| self.key_share(name.topic, key) > Some(share / 2.0);
                let key = hottest.map(|it| it.key).filter(is_most);
                HotPeak { factor, key }
            });
        let (known, periods) = self.hot.entry(partition).or_default();
        if let Some(peak) = peak {
            *known = peak;
        }
        let sample = now.since(from);
        for now in [from, now] {
            periods.note(Tick { now, sample }, Impact::Cost);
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
