//! `Scene` queries on which producers, topics and transactions the panes have to show.

use super::Scene;
use crate::sim::ids::TopicIndex;

/// From this many producers on, they are shown together before any one of them.
pub(crate) const FLEET_MIN: usize = 8;
/// More topics than this are no comparison.
pub(crate) const COMPARED_TOPICS_MAX: usize = 8;

impl Scene<'_> {
    /// Whether pane 3 shows a few topics side by side.
    pub(crate) fn compares_topics(&self) -> bool {
        let topics = self.initial_config().topics.len();
        self.topic().is_none() && (2..=COMPARED_TOPICS_MAX).contains(&topics)
    }

    /// Whether transactions come from a load or a real client, and not only from scripts.
    pub(crate) fn has_routine_transactions(&self) -> bool {
        let config = self.config();
        let mut loads = config.producers.iter().flat_map(|it| &it.loads);
        config.is_transactional()
            && (self.session.is_live() || loads.any(|it| it.transaction.is_some()))
    }

    /// The topic that the load pane is limited to, if it exists at this time.
    pub(crate) fn topic(&self) -> Option<TopicIndex> {
        let topic = self.model.panes.topic;
        topic.filter(|it| it.index() < self.config().topics.len())
    }
}
