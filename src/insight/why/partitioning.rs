//! Root-cause analysis of hot partitions, and of keys that are split over several partitions.

use super::{Cause, Context, Effect, Link};
use crate::compact::Sort;
use crate::insight::metrics::metric::{Metric, PartitionFigure};
use crate::insight::metrics::reading::of_topic;
use crate::insight::placing::placers;
use crate::insight::skew::{self, FLAG_FACTOR};
use crate::insight::warning::{Subject, WarningKind, sticky};
use crate::insight::{names, obstacle};
use crate::sim::command::Command;
use crate::sim::config::Peer;
use crate::sim::ids::{PartitionIndex, TopicIndex};
use crate::sim::view::PartitionView;

impl Context<'_> {
    /// The partitions that the dashboard flags, for their record count or their present rate.
    pub(super) fn hot_partitions(self, topic: TopicIndex) -> Vec<PartitionIndex> {
        let partitions = of_topic(self.insight.partitions(), topic);
        let sticky = sticky::find(self.simulation, partitions, self.insight.groups());
        let mut hot = Vec::from_iter(sticky.map(|(partition, _)| partition));
        for (_, factors) in self.over_mean(partitions) {
            let mut ranked: Vec<_> = partitions.iter().zip(factors).collect();
            ranked.stable_sort_by(|one, other| other.1.total_cmp(&one.1));
            for (partition, factor) in ranked {
                if FLAG_FACTOR < factor && !hot.contains(&partition.index) {
                    hot.push(partition.index);
                }
            }
        }
        hot
    }

    /// For each measure of load, every partition's value divided by the mean.
    fn over_mean(self, partitions: &[PartitionView]) -> [(&'static str, Vec<f64>); 3] {
        let rate = |view: &PartitionView, metric| {
            let series = self
                .insight
                .series(Metric::Partition(view.name(), metric))?;
            Some(series.buckets().next_back()?.last)
        };
        let recent =
            |view: &PartitionView| self.insight.sampler().traffic().recent().rates(view.index);
        let factors = |value: &dyn Fn(&PartitionView) -> Option<f64>| {
            let values: Vec<_> = partitions
                .iter()
                .map(|it| value(it).unwrap_or(0.0))
                .collect();
            let mean = values.iter().sum::<f64>() / values.len() as f64;
            values.iter().map(|value| value / mean).collect()
        };
        let records =
            |it: &_| rate(it, PartitionFigure::RecordsInRate).or_else(|| Some(recent(it)?.records));
        let bytes =
            |it: &_| rate(it, PartitionFigure::BytesInRate).or_else(|| Some(recent(it)?.bytes));
        [
            ("record count", factors(&|it| Some(it.records_in as f64))),
            ("record rate", factors(&records)),
            ("byte rate", factors(&bytes)),
        ]
    }

    pub(super) fn skewed(self, partition: PartitionIndex) -> (Link, Cause) {
        let partitions = of_topic(self.insight.partitions(), partition.name().topic);
        let index = partitions.iter().position(|it| it.index == partition);
        let all = self
            .over_mean(partitions)
            .map(|(measure, factors)| (measure, index.map_or(0.0, |index| factors[index])));
        let (measure, factor) = *all.iter().find(|it| FLAG_FACTOR < it.1).unwrap_or(&all[0]);
        let name = names::partition(self.config(), partition);
        let text = format!("{name} has {factor:.2} times the mean {measure}");
        (Link::now(text), Cause::Effect(Effect::Favored(partition)))
    }

    /// Why producers choose a hot partition.
    pub(super) fn favored(self, partition: PartitionIndex) -> (Link, Cause) {
        let (simulation, topic) = (self.simulation, partition.name().topic);
        let partitions = of_topic(self.insight.partitions(), topic);
        let sticky = sticky::find(simulation, partitions, self.insight.groups());
        if let Some((_, text)) = sticky.filter(|it| it.0 == partition) {
            return (Link::now(text), Cause::Unknown);
        }
        let reason = skew::cause(
            simulation,
            partitions,
            &simulation.partition_state(partition),
        );
        let is_concentrated = |peer| {
            placers(self.config(), topic).any(|it| {
                let keys = it.load.keys.keys.len();
                peer == Peer::Producer(it.producer) && (1..partitions.len()).contains(&keys)
            })
        };
        let cause = match reason {
            skew::Cause::SlowBroker(_) | skew::Cause::SlowLink(_) | skew::Cause::SlowOthers => {
                let mut views =
                    placers(self.config(), topic).map(|it| simulation.producer(it.producer));
                let first = views.find_map(|it| {
                    Some((
                        it.index,
                        obstacle::first(&it, simulation).filter(|it| !it.brokers.is_empty())?,
                    ))
                });
                first.map_or(Cause::Unknown, |(producer, it)| {
                    self.obstacle_cause(producer, &it)
                })
            }
            skew::Cause::Hashing => self.mixed_hashing(topic),
            _ => self.rate_change(is_concentrated),
        };
        (Link::now(reason.text_for(topic, simulation)), cause)
    }

    fn mixed_hashing(self, topic: TopicIndex) -> Cause {
        let (kind, subject) = (WarningKind::MixedHashing, Subject::Topic(topic));
        let warning = self.warning(kind, subject);
        warning.map_or(Cause::Unknown, |_| {
            Cause::Effect(Effect::Warned(kind, subject))
        })
    }

    /// Why keys of a topic have changed their partition.
    pub(super) fn keys_moved(self, topic: TopicIndex) -> Cause {
        let growth = self.caused_by(|it| it.growth().is_some_and(|(grown, _)| grown == topic));
        growth
            .or_else(|| self.mixed_hashing(topic))
            .or_else(|| self.partitioner_change(topic))
            .or_else(|| {
                let text = "its producers do not choose the partition by the key alone";
                Cause::Root(Link::now(text.to_owned()))
            })
    }

    /// The command that set the partitioner of a topic's producer, or else its newest producer.
    pub(super) fn partitioner_change(self, topic: TopicIndex) -> Cause {
        let set = self.caused_by(|command| {
            matches!(command, Command::SetClient { producer, key, .. }
                if key.starts_with("partitioner") && self.writes_to(*producer, topic))
        });
        let producers = placers(self.config(), topic).map(|it| it.producer);
        let newest = producers.max_by_key(|it| self.config().producers[it.index()].start);
        set.or_else(|| newest.map_or(Cause::Unknown, |it| self.arrival(it)))
    }
}
