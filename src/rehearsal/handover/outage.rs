//! Watches for outages of the operator's own making: partitions that are offline or below
//! `min.insync.replicas`, and would not be without the operator's commands.

use super::state::State;
use crate::compact::push_new;
use crate::insight::Insight;
use crate::rehearsal::Rehearsal;
use crate::rehearsal::log::Entry;
use crate::rehearsal::playbook::Playbook;
use crate::sim::Simulation;
use crate::sim::command::operation::Verb;
use crate::sim::command::property::{Property, PropertyOwner, Value};
use crate::sim::config::Peer;
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::PartitionView;
use crate::text::number;

pub(super) const MIN_ISR: &str = "min.insync.replicas";
/// A broker that runs, but is not in sync this long after its restart, has another fault.
const CATCH_UP: SimSpan = SimSpan::from_seconds(120);
/// The further points for all partitions below their minimum, and again for all offline.
const SHARE_POINTS: usize = 10;

/// All outages of an attempt together.
#[derive(Clone, Debug, Default)]
pub(crate) struct Outage {
    /// The log indexes of the commands that began or widened it.
    pub(super) entries: Vec<usize>,
    span: SimSpan,
    /// The most partitions at one time that were below their minimum, offline, and in the cluster.
    below_minimum: usize,
    offline: usize,
    partitions: usize,
}

impl Outage {
    /// The points beyond those of the smallest outage.
    pub(super) const fn surcharge(&self) -> u32 {
        (SHARE_POINTS * (self.below_minimum + self.offline) / self.partitions) as u32
    }

    pub(super) fn text(&self) -> String {
        let state = match self.offline {
            0 => format!("fell below {MIN_ISR}"),
            all if all == self.below_minimum => "went offline".to_owned(),
            some => format!("fell below {MIN_ISR} and {some} went offline"),
        };
        format!(
            "{} of {} partitions {state}, in an outage of {}",
            self.below_minimum,
            self.partitions,
            number::span(self.span)
        )
    }
}

/// A broker that was in sync when the operator stopped it, and has not been since.
#[derive(Clone, Copy, Debug)]
struct Stop {
    entry: usize,
    broker: BrokerIndex,
    /// When the command has taken effect.
    done: SimTime,
    /// Whether the broker had a fault, or the playbook calls for the stop.
    is_needed: bool,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct OutageWatch {
    stops: Vec<Stop>,
    /// The log index and the owner of each needless change of `min.insync.replicas`.
    minimums: Vec<(usize, PropertyOwner)>,
    pub(super) outage: Outage,
}

/// What a sample is judged by.
#[derive(Clone, Copy)]
struct Cluster<'a> {
    simulation: &'a Simulation,
    partitions: &'a [PartitionView],
    healthy: &'a State,
    playbook: &'a Playbook,
}

impl Rehearsal {
    /// Takes a sample of outages and pauses, and the commands of the `interval` before it.
    pub(in crate::rehearsal) fn watch_operator(
        &mut self,
        entries: &[Entry],
        interval: SimSpan,
        simulation: &Simulation,
        insight: &Insight,
    ) {
        let Some(healthy) = &self.healthy else {
            return;
        };
        let cluster = Cluster {
            simulation,
            partitions: insight.partitions(),
            healthy,
            playbook: &self.playbook,
        };

        for (index, entry) in (self.taken..).zip(entries) {
            self.outages.add(index, entry, cluster);
            self.pauses.add(index, entry, healthy);
        }
        self.outages.sample(interval, cluster);
        self.pauses.sample(simulation);
    }
}

impl OutageWatch {
    /// Takes the command with this log index.
    fn add(&mut self, index: usize, entry: &Entry, cluster: Cluster<'_>) {
        if entry.team().is_some() {
            return;
        }

        let impact = &entry.impact;
        let is_called_for = |meaning| cluster.playbook.calls_for_on_healthy(meaning);
        for meaning in &entry.meanings {
            let stops = matches!(meaning.verb, Verb::StopBroker | Verb::RestartBroker);
            for host in meaning.hosts().filter(|_| stops) {
                if let Peer::Broker(broker) = host
                    && !impact.out_of_sync.contains(&broker)
                    && !impact.faults.contains(&Property::Process(host))
                {
                    self.stops.push(Stop {
                        entry: index,
                        broker,
                        done: entry.done_at().unwrap_or(entry.at),
                        is_needed: is_called_for(meaning)
                            || impact.was_faulty(host, cluster.simulation),
                    });
                }
            }
        }

        for effect in impact.changes() {
            if let Property::Setting(owner, key) = &effect.property
                && key == MIN_ISR
                && !entry.meanings.iter().any(is_called_for)
            {
                self.minimums.push((index, *owner));
            }
        }
    }

    fn sample(&mut self, interval: SimSpan, cluster: Cluster<'_>) {
        self.stops.retain(|it| !cluster.is_back(it));
        if self.stops.is_empty() && self.minimums.is_empty() {
            return;
        }

        let mut below_minimum = 0;
        let mut offline = 0;
        for partition in cluster.partitions {
            let mut in_sync = partition.isr.clone();
            in_sync.retain(|&it| cluster.simulation.is_serving(it));
            if let Some(entry) = self.culprit(partition, &in_sync, cluster) {
                push_new(&mut self.outage.entries, entry);
                below_minimum += 1;
                offline += usize::from(in_sync.is_empty());
            }
        }

        if below_minimum > 0 {
            let outage = &mut self.outage;
            outage.span += interval;
            outage.below_minimum = outage.below_minimum.max(below_minimum);
            outage.offline = outage.offline.max(offline);
            outage.partitions = outage.partitions.max(cluster.partitions.len());
        }
    }

    /// The last of the commands without which a partition would be online, or have its minimum.
    fn culprit(
        &self,
        partition: &PartitionView,
        in_sync: &[BrokerIndex],
        cluster: Cluster<'_>,
    ) -> Option<usize> {
        if partition.min_isr <= in_sync.len() {
            return None;
        }

        let is_missing = |stop: &&Stop| {
            partition.replicas.contains(&stop.broker)
                && !partition.adding.contains(&stop.broker)
                && !in_sync.contains(&stop.broker)
        };
        let mut stops: Vec<_> = self.stops.iter().filter(is_missing).collect();
        let is_allowed = stops.len() <= cluster.playbook.brokers_down_max();
        if is_allowed && stops.iter().all(|it| it.is_needed) {
            stops.clear();
        }

        let owners = [
            PropertyOwner::Topic(partition.topic),
            PropertyOwner::Cluster,
        ];
        let change = self.minimums.iter().rfind(|it| owners.contains(&it.1));
        let usual = cluster.usual_minimum(partition.topic);
        let raise = change.zip(usual.filter(|&it| it < partition.min_isr));
        let minimum = raise.map_or(partition.min_isr, |(_, usual)| usual);

        let is_offline = in_sync.is_empty() && !stops.is_empty();
        let entries = stops.iter().map(|it| it.entry);
        let last = entries.chain(raise.map(|(&(entry, _), _)| entry)).max();
        last.filter(|_| is_offline || minimum <= in_sync.len() + stops.len())
    }
}

impl Cluster<'_> {
    fn is_back(self, stop: &Stop) -> bool {
        let now = self.simulation.now();
        let is_behind = |partition: &PartitionView| {
            partition.replicas.contains(&stop.broker) && !partition.isr.contains(&stop.broker)
        };
        stop.done < now
            && !self.simulation.is_stopping_or_down(stop.broker)
            && (stop.done + CATCH_UP < now || !self.partitions.iter().any(is_behind))
    }

    fn usual_minimum(self, topic: TopicIndex) -> Option<usize> {
        let property = Property::Setting(PropertyOwner::Topic(topic), MIN_ISR.to_owned());
        match self.healthy.get(&property) {
            Value::Text(it) => it.parse().ok(),
            _ => None,
        }
    }
}
