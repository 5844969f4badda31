//! The link of a causal chain for producers that share a transactional id.

use super::{Cause, Context, Link};
use crate::insight::observation::names::{self, transactional_id};
use crate::insight::observation::transaction_history::Activity;
use crate::sim::ids::ProducerIndex;
use crate::sim::view::ProcessState;

impl Context<'_> {
    /// Another producer with the same transactional id, if one of the two has been fenced.
    pub(super) fn id_shared_with(self, producer: ProducerIndex) -> Option<ProducerIndex> {
        let lanes = &self.insight.transaction_history().producers;
        let was_fenced = |it| {
            lanes
                .get(&it)
                .is_some_and(|lane| lane.last(Activity::Fenced).is_some())
        };
        self.others_with_id(producer)
            .find(|&other| was_fenced(producer) || was_fenced(other))
    }

    /// The other producers that have started with this one's transactional id.
    pub(super) fn others_with_id(
        self,
        producer: ProducerIndex,
    ) -> impl Iterator<Item = ProducerIndex> {
        let config = self.config();
        let id = transactional_id(config, producer);
        let all = id.into_iter().flat_map(|_| config.producer_indices());
        all.filter(move |&other| {
            other != producer
                && transactional_id(config, other) == id
                && self.simulation.producer(other).state != ProcessState::NotStarted
        })
    }

    pub(super) fn shared_id(self, producer: ProducerIndex) -> (Link, Cause) {
        let config = self.config();
        let any = self.others_with_id(producer).next();
        let other = self.id_shared_with(producer).or(any).unwrap_or(producer);
        let text = format!(
            "{} and {} fence each other, because both have transactional.id={}",
            names::producer(config, producer),
            names::producer(config, other),
            names::shown(transactional_id(config, producer).unwrap_or("")),
        );
        let newer = std::cmp::max_by_key(producer, other, |it| {
            (config.producers[it.index()].start, *it)
        });
        (Link::now(text), self.arrival(newer))
    }
}
