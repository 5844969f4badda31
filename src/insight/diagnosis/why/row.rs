//! Root-cause analysis of the selected row of a dashboard table: a producer, topic, broker, group,
//! warning or event.

use std::ops::Range;

use super::{CHAINS_MAX, Chain, Context, Effect, add_diagnoses};
use crate::insight::Insight;
use crate::insight::diagnosis::warning::{Subject, Warning};
use crate::insight::observation::metrics::reading::of_topic;
use crate::sim::Simulation;
use crate::sim::fact::Fact;
use crate::sim::ids::{BrokerIndex, GroupIndex, PartitionIndex, ProducerIndex, TopicIndex};

pub(crate) enum About<'a> {
    Producers(Range<u16>),
    /// A topic, or one of its partitions.
    Topic(TopicIndex, Option<PartitionIndex>),
    Broker(BrokerIndex),
    Group(GroupIndex),
    Warning(&'a Warning),
    Event(&'a Fact),
}

/// The causal chains of a row; none if it is healthy.
pub(crate) fn explain(about: About<'_>, simulation: &Simulation, insight: &Insight) -> Vec<Chain> {
    let context = Context {
        simulation,
        insight,
    };
    let mut chains = match about {
        About::Producers(range) => context.producer_chains(range),
        About::Topic(topic, only) => context.topic_chains(topic, only),
        About::Broker(broker) => context.chains(context.of_broker(broker)),
        About::Group(group) => context.chains(vec![Effect::GroupBehind(group)]),
        About::Warning(it) => {
            let mut chains = context.chains(context.of_warning(it));
            add_diagnoses(&mut chains, simulation, insight, |producer| {
                it.subject == Subject::Producer(producer) || it.subject == Subject::Run
            });
            chains
        }
        About::Event(fact) => context.chains(context.of_fact(fact)),
    };
    chains.truncate(CHAINS_MAX);
    chains
}

impl Context<'_> {
    fn producer_chains(self, range: Range<u16>) -> Vec<Chain> {
        let producers = range.clone().map(ProducerIndex);
        let effects = producers.flat_map(|it| self.of_producer(it));
        let mut chains = self.chains(effects.collect());
        add_diagnoses(&mut chains, self.simulation, self.insight, |it| {
            range.contains(&it.0)
        });
        chains
    }

    fn topic_chains(self, topic: TopicIndex, only: Option<PartitionIndex>) -> Vec<Chain> {
        let views = self.simulation.partition_views();
        let views = of_topic(&views, topic);
        let is_selected = |partition| only.is_none_or(|it| it == partition);
        let mut effects = Vec::new();
        let mut has_queue = false;
        for view in views.iter().filter(|view| is_selected(view.index)) {
            // It explains this partition's queue, whatever else holds up the producers.
            let outage = only.and_then(|it| self.leader_unavailable(it));
            effects.extend(outage);
            effects.extend(self.of_replicas(view.index));
            for effect in view.replicas.iter().flat_map(|it| self.of_broker(*it)) {
                if !effects.contains(&effect) {
                    effects.push(effect);
                }
            }
            if view.last_stable_offset < view.high_watermark {
                effects.push(Effect::OpenTransaction(view.index));
            }
            has_queue |= view.queued_batches > 0 && outage.is_none();
        }
        for (index, producer) in (0..).zip(&self.config().producers) {
            if has_queue && producer.loads.iter().any(|load| load.topic == topic) {
                effects.extend(self.of_producer(ProducerIndex(index)));
            }
        }
        let hot = self.hot_partitions(topic).into_iter();
        effects.splice(..0, hot.filter(|&it| is_selected(it)).map(Effect::Skewed));
        effects.extend(self.of_warnings(|it| only.is_none() && it == Subject::Topic(topic)));
        self.chains(effects)
    }
}
