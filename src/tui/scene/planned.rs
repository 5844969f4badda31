//! `Scene` queries on the scenario as written, by which panes and columns get a size that does not
//! change during a run.

use super::Scene;
use crate::sim::config::Config;
use crate::sim::ids::TopicIndex;

impl<'a> Scene<'a> {
    /// The configuration before any command.
    pub(crate) fn initial_config(&self) -> &'a Config {
        &self.session.scenario().config
    }

    /// The partitions of one topic or of all. Those that the timeline will add count from the
    /// start, unless that would reveal a rehearsal's fault.
    pub(crate) fn planned_partitions(&self, topic: Option<TopicIndex>) -> usize {
        let config = self.initial_config();
        let count = |topic| match self.session.rehearsal() {
            Some(_) => config.partitions_of(topic) as usize,
            None => config.partitions_planned(topic) as usize,
        };
        topic.map_or_else(|| config.topic_indices().map(count).sum(), count)
    }

    /// The width of the longest partition name, of one topic or of all.
    pub(crate) fn partition_name_cells(&self, topic: Option<TopicIndex>) -> u16 {
        let config = self.config();
        let width = |topic| {
            let last = self.planned_partitions(Some(topic)).saturating_sub(1);
            config.topic_name(topic).len() + "-0".len() + last.max(1).ilog10() as usize
        };
        let widest = || self.initial_config().topic_indices().map(width).max();
        topic.map(width).or_else(widest).unwrap_or(0) as u16
    }
}
