//! Root-cause analysis of hot partitions, and of keys that are split over several partitions.

use super::{Cause, Context, Effect, Link, Mechanism};
use crate::insight::Insight;
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::measurement::obstacle;
use crate::insight::measurement::skew::load::{Reason, TopicLoad};
use crate::insight::measurement::skew::{self, sticky};
use crate::insight::observation::metrics::reading::of_topic;
use crate::insight::observation::names;
use crate::insight::observation::placing::placers;
use crate::kafka::settings::PartitionerClass;
use crate::sim::Simulation;
use crate::sim::command::Command;
use crate::sim::config::Peer;
use crate::sim::ids::{PartitionIndex, TopicIndex};
use crate::sim::view::ProcessState;

impl Insight {
    /// The load of a topic at the last sample; `None` with too few records to judge.
    pub(crate) fn topic_load(
        &self,
        simulation: &Simulation,
        topic: TopicIndex,
    ) -> Option<TopicLoad> {
        let partitions = of_topic(self.partitions(), topic);
        TopicLoad::of(
            simulation,
            self.sampler().traffic(),
            partitions,
            self.groups(),
        )
    }
}

impl Context<'_> {
    /// The hot partitions of a topic, hottest first.
    pub(super) fn hot_partitions(self, topic: TopicIndex) -> Vec<PartitionIndex> {
        let load = self.insight.topic_load(self.simulation, topic);
        let hot = load.into_iter().flat_map(|load| load.hot);
        hot.map(|hot| hot.partition).collect()
    }

    pub(super) fn skewed(self, partition: PartitionIndex) -> (Link, Cause) {
        let name = names::partition(self.config(), partition);
        let load = self
            .insight
            .topic_load(self.simulation, partition.name().topic);
        let text = load.and_then(|load| {
            let factor = load.hot(partition)?.factor;
            let window = load.window_text();
            Some(format!(
                "{name} received {factor:.2} times the mean {window}"
            ))
        });
        let text = text.unwrap_or_else(|| {
            format!(
                "{name} received {:.2} times the mean since the start",
                self.load_factor(partition)
            )
        });
        (Link::now(text), Cause::Effect(Effect::Favored(partition)))
    }

    /// A partition's records so far, over the mean of its topic.
    pub(super) fn load_factor(self, partition: PartitionIndex) -> f64 {
        let all = of_topic(self.insight.partitions(), partition.name().topic);
        let total: u64 = all.iter().map(|it| it.records_in).sum();
        self.simulation.partition_state(partition).records_in as f64 * all.len() as f64
            / total.max(1) as f64
    }

    pub(super) fn round_robin(self, topic: TopicIndex) -> Cause {
        let mut clients = placers(self.config(), topic)
            .filter_map(|it| self.simulation.client_settings(it.producer).java());
        let client = clients.find(|it| {
            it.partitioner.class == PartitionerClass::RoundRobin && it.version.round_robin_skips()
        });
        client.map_or(Cause::Unknown, |it| {
            let text = format!(
                "the RoundRobinPartitioner of client {} skips a partition for each new batch",
                it.version
            );
            Cause::setting(Mechanism::Partitioner, text)
        })
    }

    /// Why producers choose a hot partition.
    pub(super) fn favored(self, partition: PartitionIndex) -> (Link, Cause) {
        let simulation = self.simulation;
        let topic = partition.name().topic;
        let partitions = of_topic(self.insight.partitions(), topic);
        let sticky = sticky::find(simulation, partitions, self.insight.groups());
        if let Some((_, message)) = sticky.filter(|it| it.0 == partition) {
            return (Link::now(message.text), Cause::Unknown);
        }
        let reason = Reason::of(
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
        let cause = match reason.cause {
            skew::Cause::SlowBroker(_) | skew::Cause::SlowLink(_) | skew::Cause::SlowOthers => {
                let mut views =
                    placers(self.config(), topic).map(|it| simulation.producer(it.producer));
                let first = views.find_map(|it| {
                    Some((
                        it.index,
                        obstacle::first(&it, simulation).filter(|it| !it.brokers.is_empty())?,
                    ))
                });
                let cause = first.map(|(producer, it)| self.obstacle_cause(producer, &it));
                cause
                    .filter(|it| {
                        !matches!(
                            it,
                            Cause::Effect(Effect::Load(_) | Effect::FollowerBehind(_, None))
                        )
                    })
                    .unwrap_or(Cause::Unknown)
            }
            skew::Cause::Chance => self.round_robin(topic),
            skew::Cause::Hashing => self.mixed_hashing(topic),
            _ => self.rate_change(is_concentrated),
        };
        let link = match &reason.cause {
            // The skew may be more recent than the counts of the keys.
            skew::Cause::HotKey { key, .. } => {
                let name = names::partition(self.config(), partition);
                let brief = format!("the hot key {key} goes to {name}");
                Link::now(reason.text + " so far").briefly(brief)
            }
            _ => Link::now(reason.text),
        };
        (link, cause)
    }

    fn mixed_hashing(self, topic: TopicIndex) -> Cause {
        let kind = WarningKind::MixedHashing;
        let subject = Subject::Topic(topic);
        let warning = self.warning(kind, subject);
        warning.map_or(Cause::Unknown, |_| {
            Cause::Effect(Effect::Warned(kind, subject))
        })
    }

    /// Two ways in which the running producers of a topic place its keys.
    pub(super) fn mixed_methods(self, topic: TopicIndex) -> Option<String> {
        let simulation = self.simulation;
        let keyed = placers(self.config(), topic).filter(|it| {
            it.first_key().is_some()
                && simulation.producer(it.producer).state != ProcessState::NotStarted
        });
        let mut methods = keyed.map(|it| {
            let name = names::service_of(simulation, it.producer);
            (name, it.current(simulation).placing.method(it.first_key()))
        });
        let (first, one) = methods.next()?;
        let (second, other) = methods.find(|it| it.1 != one)?;
        Some(format!(
            "`{first}` places keys by {one}, and `{second}` by {other}"
        ))
    }

    /// Why keys of a topic have changed their partition.
    pub(super) fn keys_moved(self, topic: TopicIndex) -> Cause {
        let growth = self.caused_by(|it| it.growth().is_some_and(|(grown, _)| grown == topic));
        growth
            .or_else(|| self.mixed_hashing(topic))
            .or_else(|| self.partitioner_change(topic))
            .or_else(|| {
                let text = "the producers do not choose the partition by the key alone";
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
